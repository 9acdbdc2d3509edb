// SPDX-License-Identifier: Apache-2.0
//! `getopt` and `getopt_long`, as the manual of glibc describes them: by default, the operands move behind
//! the options.

use std::ops::Range;

use cfa_vm::Address;

use crate::call::{Call, MINUS_ONE, Outcome, unsupported};
use crate::library::{Definition, function};
use crate::messages::print_line;
use crate::observations::CommandOption;

/// The size of `struct option`.
const LONG_OPTION_SIZE: u64 = 32;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("getopt", |call| next_option(call, Syntax::Short)),
    function("__posix_getopt", |call| next_option(call, Syntax::Posix)),
    function("getopt_long", |call| next_option(call, Syntax::Long)),
    function("getopt_long_only", |call| next_option(call, Syntax::LongWithOneDash)),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Syntax {
    Posix,
    Short,
    Long,
    LongWithOneDash,
}

/// The state that `getopt` keeps from call to call.
#[derive(Clone, Default)]
pub(crate) struct Scanner {
    /// The value of `optind`, or 0 before the first call.
    index: u64,
    /// The next letter in a group such as `-abc`; 0 if no group has begun.
    pub(crate) next_letter: Address,
    /// The indices in `argv` of the non-option arguments that `getopt` has skipped, and will move
    /// behind the options that follow them.
    operands: Range<u64>,
}

/// Whether an option has a value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Value {
    None,
    Required,
    Optional,
}

/// A `struct option`.
struct LongOption {
    name: Vec<u8>,
    value: Value,
    flag: Address,
    code: u64,
}

/// The state of one call of `getopt` or one of its variants.
struct Parser<'c, 'a> {
    call: &'c mut Call<'a>,
    scanner: Scanner,
    count: u64,
    vector: Address,
    /// The `optstring` of `getopt`, without a leading `+` or `-`.
    letters: Vec<u8>,
}

fn next_option(call: &mut Call<'_>, syntax: Syntax) -> Outcome {
    let (count, vector, mut letters) =
        (call.int(0).max(0) as u64, call.argument(1), call.string_argument(2)?);
    let order = letters.first().copied().filter(|first| b"+-".contains(first));
    letters.drain(..usize::from(order.is_some()));
    let is_posix = syntax == Syntax::Posix || call.find_variable(b"POSIXLY_CORRECT")?.is_some();

    let mut scanner = call.libc.scanner.clone();
    let index =
        call.variable("optind", 4)?.map_or(scanner.index, |index| (index as i32).max(0) as u64);
    if index > count.max(1) {
        return unsupported("a call of 'getopt' with 'optind' beyond its arguments");
    }
    if index == 0 || scanner.index == 0 {
        scanner = Scanner { operands: index.max(1)..index.max(1), ..Scanner::default() };
    }
    scanner.index = index.max(1);
    call.set_variable("optarg", 8, 0)?;
    let mut parser = Parser { call, scanner, count, vector, letters };
    if parser.call.libc.observations.is_detailed && parser.scanner.index == 1 {
        parser.record_options(syntax)?;
    }
    let result = parser.parse(syntax, order.or(is_posix.then_some(b'+')))?;
    let Parser { call, scanner, .. } = parser;
    call.set_variable("optind", 4, scanner.index)?;
    call.libc.scanner = scanner;
    Ok(result)
}

impl Parser<'_, '_> {
    fn argument(&mut self, index: u64) -> Outcome {
        Ok(self.call.load(self.vector + 8 * index, 8)?)
    }

    fn text(&mut self, index: u64) -> Outcome<Vec<u8>> {
        let address = self.argument(index)?;
        Ok(self.call.string(address)?.to_vec())
    }

    fn is_operand(&mut self, index: u64) -> Outcome<bool> {
        Ok(!matches!(self.text(index)?[..], [b'-', _, ..]))
    }

    /// The next argument, which is consumed.
    fn take_argument(&mut self) -> Outcome<Option<Address>> {
        if self.scanner.index >= self.count {
            return Ok(None);
        }
        self.scanner.index += 1;
        self.argument(self.scanner.index - 1).map(Some)
    }

    /// Moves the skipped operands to just before the current argument.
    fn move_operands(&mut self) -> Outcome<()> {
        let (index, Range { start, end }) = (self.scanner.index, self.scanner.operands.clone());
        let (start, end) = (start.min(index), end.min(index));
        if start < end && end < index {
            let pointers =
                self.call.machine.memory.bytes_mut(self.vector + 8 * start, 8 * (index - start))?;
            pointers.rotate_left(8 * (end - start) as usize);
        }
        self.scanner.operands = index - (end - start)..index;
        Ok(())
    }

    /// Parses the next option. `order` is `+` if the first operand ends the options, and `-` if
    /// operands are returned in place.
    fn parse(&mut self, syntax: Syntax, order: Option<u8>) -> Outcome {
        if self.scanner.next_letter != 0 && self.call.load(self.scanner.next_letter, 1)? != 0 {
            return self.short_option();
        }
        self.move_operands()?;
        while order.is_none()
            && self.scanner.index < self.count
            && self.is_operand(self.scanner.index)?
        {
            self.scanner.index += 1;
            self.scanner.operands.end += 1;
        }
        let index = self.scanner.index;
        if index >= self.count || self.text(index)? == b"--" {
            self.scanner.index += u64::from(index < self.count);
            self.move_operands()?;
            self.scanner.index = self.scanner.operands.start;
            return Ok(MINUS_ONE);
        } else if self.is_operand(index)? {
            if order == Some(b'+') {
                return Ok(MINUS_ONE);
            }
            let operand = self.take_argument()?.unwrap_or(0);
            self.call.set_variable("optarg", 8, operand)?;
            return Ok(1);
        }
        let (text, address) = (self.text(index)?, self.argument(index)?);
        let has_two_dashes = text[1] == b'-';
        let may_be_long = match syntax {
            Syntax::Posix | Syntax::Short => false,
            Syntax::Long => has_two_dashes,
            Syntax::LongWithOneDash => text.len() > 2 || !self.letters.contains(&text[1]),
        };
        if may_be_long && self.call.argument(3) != 0 {
            let dashes = 1 + usize::from(has_two_dashes);
            let may_be_short = !has_two_dashes && self.letters.contains(&text[1]);
            let start = address + dashes as u64;
            if let Some(result) =
                self.long_option(syntax, text.split_at(dashes), start, may_be_short)?
            {
                return Ok(result);
            }
        }
        self.scanner.next_letter = address + 1;
        self.short_option()
    }

    /// Prints a `message` unless the program has silenced that, sets `optopt` to `code`, and returns the result of
    /// `getopt` for a bad option: `':'` if the option `lacks_value` and the option string starts with a colon, and otherwise `'?'`.
    fn reject(&mut self, code: u64, lacks_value: bool, message: &[&[u8]]) -> Outcome {
        if !self.letters.starts_with(b":") && self.call.variable("opterr", 4)? != Some(0) {
            let name = if self.argument(0)? == 0 { b"(null)".to_vec() } else { self.text(0)? };
            print_line(self.call, vec![name, message.concat()], None)?;
        }
        self.call.set_variable("optopt", 4, code)?;
        Ok(if lacks_value && self.letters.starts_with(b":") { b':' } else { b'?' }.into())
    }

    fn value_of_letter(&self, letter: u8) -> Option<Value> {
        let position =
            self.letters.iter().position(|&own| own == letter && !b":;".contains(&letter))?;
        Some(match self.letters[position + 1..] {
            [b':', b':', ..] => Value::Optional,
            [b':', ..] => Value::Required,
            _ => Value::None,
        })
    }

    fn short_option(&mut self) -> Outcome {
        let letter = self.call.load(self.scanner.next_letter, 1)? as u8;
        let (code, rest) = (letter as i8 as u64, self.scanner.next_letter + 1);
        let (is_last, value) = (self.call.load(rest, 1)? == 0, self.value_of_letter(letter));
        self.scanner.next_letter = rest;
        if is_last || matches!(value, Some(Value::Required | Value::Optional)) {
            self.scanner.next_letter = 0;
            self.scanner.index += 1;
        }
        let argument = match value {
            None => return self.reject(code, false, &[b"invalid option -- '", &[letter], b"'"]),
            Some(Value::None) => 0,
            Some(_) if !is_last => rest,
            Some(Value::Optional) => 0,
            Some(Value::Required) => match self.take_argument()? {
                Some(argument) => argument,
                None => {
                    return self.reject(
                        code,
                        true,
                        &[b"option requires an argument -- '", &[letter], b"'"],
                    );
                }
            },
        };
        self.call.set_variable("optarg", 8, argument)?;
        Ok(code)
    }

    fn long_options(&mut self) -> Outcome<Vec<LongOption>> {
        let (mut options, mut address) = (Vec::new(), self.call.argument(3));
        while let name @ 1.. = self.call.load(address, 8)? {
            let value = match self.call.load(address + 8, 4)? {
                0 => Value::None,
                1 => Value::Required,
                _ => Value::Optional,
            };
            let (flag, code) = (self.call.load(address + 16, 8)?, self.call.load(address + 24, 4)?);
            options.push(LongOption { name: self.call.string(name)?.to_vec(), value, flag, code });
            address += LONG_OPTION_SIZE;
        }
        self.call.machine.charge(30 * options.len() as u64);
        Ok(options)
    }

    /// Parses the long option `text` after its `dashes`, of the form `name` or `name=value`, which is stored at
    /// `address`. `None` if the text is a group of short options.
    fn long_option(
        &mut self,
        syntax: Syntax,
        (dashes, text): (&[u8], &[u8]),
        address: Address,
        may_be_short: bool,
    ) -> Outcome<Option<u64>> {
        let name = text.split(|&byte| byte == b'=').next().unwrap_or_default();
        let options = self.long_options()?;
        let mut candidates =
            options.iter().enumerate().filter(|(_, option)| option.name.starts_with(name));
        let exact = candidates.clone().find(|(_, option)| option.name == name);
        let first = candidates.next();
        if first.is_none() && may_be_short {
            return Ok(None);
        }
        self.scanner.index += 1;
        self.scanner.next_letter = 0;
        let meaning = |option: &LongOption| (option.value, option.flag, option.code);
        let Some((position, option)) = exact.or(first) else {
            return self
                .reject(0, false, &[b"unrecognized option '", dashes, text, b"'"])
                .map(Some);
        };
        let is_rival = |other: &&LongOption| {
            exact.is_none()
                && (syntax == Syntax::LongWithOneDash || meaning(other) != meaning(option))
        };
        let rivals = Vec::from_iter(candidates.map(|(_, other)| other).filter(is_rival));
        if !rivals.is_empty() {
            let mut message =
                vec![&b"option '"[..], dashes, text, b"' is ambiguous; possibilities:"];
            for rival in [option].into_iter().chain(rivals) {
                message.extend([b" '", dashes, &rival.name, b"'"]);
            }
            return self.reject(0, false, &message).map(Some);
        }

        let about = |fault| [&b"option '"[..], dashes, &option.name, fault];
        let argument = match (option.value, name.len() < text.len()) {
            (Value::None, true) => {
                return self
                    .reject(option.code, false, &about(b"' doesn't allow an argument"))
                    .map(Some);
            }
            (_, true) => address + name.len() as u64 + 1,
            (Value::Required, false) => match self.take_argument()? {
                Some(argument) => argument,
                None => {
                    return self
                        .reject(option.code, true, &about(b"' requires an argument"))
                        .map(Some);
                }
            },
            (_, false) => 0,
        };
        self.call.set_variable("optarg", 8, argument)?;
        self.call.store_if_wanted(self.call.argument(4), 4, position as u64)?;
        self.call.store_if_wanted(option.flag, 4, option.code)?;
        Ok(Some(if option.flag == 0 { option.code } else { 0 }))
    }

    /// Records the options that the program accepts.
    fn record_options(&mut self, syntax: Syntax) -> Outcome<()> {
        let short = |&letter: &u8| Some((vec![b'-', letter], self.value_of_letter(letter)?));
        let mut options = Vec::from_iter(self.letters.iter().filter_map(short));
        if matches!(syntax, Syntax::Long | Syntax::LongWithOneDash) && self.call.argument(3) != 0 {
            // The program may never use a table that is malformed.
            let long = self.long_options().unwrap_or_default().into_iter();
            options.extend(long.map(|option| ([b"--", &option.name[..]].concat(), option.value)));
        }
        for (name, value) in options {
            let option = || CommandOption { name: name.into(), takes_value: value != Value::None };
            self.call.libc.observations.note(|it| &mut it.options, option);
        }
        Ok(())
    }
}
