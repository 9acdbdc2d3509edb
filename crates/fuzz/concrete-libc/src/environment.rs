// SPDX-License-Identifier: Apache-2.0
//! Environment variables, and the locale, which is always "C".

use cfa_vm::{Address, Stop};
use libc::EINVAL;

use crate::call::{Call, Outcome, error, unsupported};
use crate::host;
use crate::library::{Definition, function};

const ENVIRON: [&str; 2] = ["environ", "__environ"];

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("getenv secure_getenv", getenv),
    function("setenv", setenv),
    function("putenv", |call| {
        let text = call.string_argument(0)?;
        match text.iter().position(|&byte| byte == b'=') {
            Some(end) => call.replace_variable(&text[..end], Some(call.argument(0))),
            None => call.replace_variable(&text, None),
        }
    }),
    function("unsetenv", |call| {
        let name = name_argument(call)?;
        call.replace_variable(&name, None)
    }),
    function("clearenv", |call| Ok(call.set_environment(0).map(|()| 0)?)),
    function("setlocale", setlocale),
    function("localeconv", localeconv),
    function("nl_langinfo", |call| match host::language_item(call.int(0)) {
        Some(text) => Ok(call.constant_string(&text)?),
        None => unsupported("this item of 'nl_langinfo'"),
    }),
];

impl Call<'_> {
    pub(crate) fn set_environment(&mut self, vector: Address) -> Result<(), Stop> {
        self.libc.environment = vector;
        ENVIRON.into_iter().try_for_each(|name| self.set_variable(name, 8, vector))
    }

    /// The strings of the environment.
    fn variables(&mut self) -> Result<Vec<Address>, Stop> {
        let declared = self.variable(ENVIRON[0], 8)?.or(self.variable(ENVIRON[1], 8)?);
        let (vector, mut strings) = (declared.unwrap_or(self.libc.environment), Vec::new());
        while vector != 0
            && let string @ 1.. = self.load(vector + 8 * strings.len() as u64, 8)?
        {
            strings.push(string);
        }
        Ok(strings)
    }

    fn has_name(&mut self, string: Address, name: &[u8]) -> Result<bool, Stop> {
        Ok(self.bounded_string(string, name.len() as u64 + 1)?.strip_suffix(b"=") == Some(name))
    }

    /// The address of the string `NAME=VALUE`.
    pub(crate) fn find_variable(&mut self, name: &[u8]) -> Result<Option<Address>, Stop> {
        for string in self.variables()? {
            if self.has_name(string, name)? {
                return Ok(Some(string));
            }
        }
        Ok(None)
    }

    /// The value of the variable `name`.
    pub(crate) fn value_of_variable(&mut self, name: &[u8]) -> Result<Option<Vec<u8>>, Stop> {
        let Some(string) = self.find_variable(name)? else { return Ok(None) };
        Ok(Some(self.string(string)?[name.len() + 1..].to_vec()))
    }

    /// Replaces the entry of the environment variable `name` by the `NAME=VALUE` string at `new`,
    /// or appends that string if the variable is unset. `None` removes all its entries.
    fn replace_variable(&mut self, name: &[u8], new: Option<Address>) -> Outcome {
        let (mut strings, mut positions) = (self.variables()?, Vec::new());
        for (position, &string) in strings.iter().enumerate() {
            if self.has_name(string, name)? {
                positions.push(position);
            }
        }
        match (new, positions.first()) {
            (Some(new), Some(&first)) => strings[first] = new,
            (Some(new), None) => strings.push(new),
            (None, _) => positions.iter().rev().for_each(|&position| _ = strings.remove(position)),
        }
        let vector = self.create("the environment", 8 * (strings.len() as u64 + 1))?;
        self.store_words(vector, &strings)?;
        self.set_environment(vector)?;
        Ok(0)
    }
}

fn getenv(call: &mut Call<'_>) -> Outcome {
    let name = call.string_argument(0)?;
    let Some(string) = call.find_variable(&name)? else {
        call.libc.observations.note(|it| &mut it.missing_variables, || name.into());
        return Ok(0);
    };
    Ok(string + name.len() as u64 + 1)
}

fn name_argument(call: &mut Call<'_>) -> Outcome<Vec<u8>> {
    let name = if call.argument(0) == 0 { Vec::new() } else { call.string_argument(0)? };
    if name.is_empty() || name.contains(&b'=') { error(EINVAL) } else { Ok(name) }
}

fn setenv(call: &mut Call<'_>) -> Outcome {
    let (name, value) = (name_argument(call)?, call.string_argument(1)?);
    if call.int(2) == 0 && call.find_variable(&name)?.is_some() {
        return Ok(0);
    }
    let text = [&name[..], b"=", &value].concat();
    if let Some(&(_, known)) = call.libc.assignments.iter().find(|(earlier, _)| *earlier == text) {
        return call.replace_variable(&name, Some(known));
    }
    let string = call.create_string("a string from the environment", &text)?;
    call.libc.assignments.push((text, string));
    call.replace_variable(&name, Some(string))
}

/// Implements `setlocale` on a system that has only the locale "C".
fn setlocale(call: &mut Call<'_>) -> Outcome {
    let mut name = if call.argument(1) == 0 { b"C".to_vec() } else { call.string_argument(1)? };
    for variable in [&b"LC_ALL"[..], b"LANG"] {
        if name.is_empty() {
            name = call.value_of_variable(variable)?.unwrap_or_default();
        }
    }
    let is_known = matches!(&name[..], b"" | b"C" | b"POSIX");
    Ok(if is_known { call.constant_string(b"C")? } else { 0 })
}

/// Implements `localeconv` for the locale "C". Of the 10 strings of the `struct lconv`, only the
/// decimal point is not empty; its 14 numbers are `CHAR_MAX`.
fn localeconv(call: &mut Call<'_>) -> Outcome {
    let (address, mut strings) =
        (call.static_object("the result of `localeconv`", 96)?, [call.constant_string(b"")?; 10]);
    strings[0] = call.constant_string(b".")?;
    call.store_words(address, &strings)?;
    call.machine.memory.fill(address + 80, i8::MAX as u8, 14)?;
    Ok(address)
}
