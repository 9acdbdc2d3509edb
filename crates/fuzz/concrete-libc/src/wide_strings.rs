// SPDX-License-Identifier: Apache-2.0
//! The functions of `<wchar.h>` on strings and arrays. Sizes and positions count wide characters.

use cfa_vm::Address;
use libc::{EINVAL, ENOMEM};

use crate::call::{Call, MINUS_ONE, Outcome, error};
use crate::characters::convert_wide;
use crate::host;
use crate::library::{Definition, Parameters, function};
use crate::strings::UNBOUNDED;

/// The type `wchar_t` of the simulated library. `WIDE_SIZE` is its size in bytes.
type Wide = i32;
pub(crate) const WIDE_SIZE: u64 = 4;
/// The work of reading one character, in instructions.
const CHARACTER_WORK: u64 = 4;

pub(crate) const FUNCTIONS: &[Definition] = &[
    wide("wmemcpy wmemmove", |call| copy_array(call).map(|_| call.argument(0))),
    wide("wmempcpy", copy_array),
    wide("wmemset", wmemset),
    wide("wmemcmp", wmemcmp),
    wide("wmemchr", |call| {
        let ([array, _, count], wanted) = (call.arguments(), call.int(1));
        let position = call.find_wide(array, count, |character| character == wanted)?;
        Ok(if position < count { element(array, position) } else { 0 })
    }),
    wide("wcslen", |call| call.wide_length(call.argument(0), UNBOUNDED)),
    wide("wcsnlen", |call| call.wide_length(call.argument(0), call.argument(1))),
    wide("wcscpy", |call| copy_string(call, 0, UNBOUNDED).map(|_| call.argument(0))),
    wide("wcpcpy", |call| copy_string(call, 0, UNBOUNDED)),
    wide("wcsncpy", |call| copy_padded(call).map(|_| call.argument(0))),
    wide("wcpncpy", copy_padded),
    wide("wcscat", |call| append(call, UNBOUNDED)),
    wide("wcsncat", |call| append(call, call.argument(2))),
    wide("wcsdup", wcsdup).null_on_error().may_fail(ENOMEM),
    wide("wcscmp wcscoll", |call| compare(call, UNBOUNDED)),
    wide("wcsncmp", |call| compare(call, call.argument(2))),
    wide("wcscasecmp", |call| compare_ignoring_case(call, UNBOUNDED)),
    wide("wcsncasecmp", |call| compare_ignoring_case(call, call.argument(2))),
    wide("wcschr", |call| {
        let end = find_character(call)?;
        Ok(if call.wide_at(end, 0)? == call.int(1) { end } else { 0 })
    }),
    wide("wcschrnul", find_character),
    wide("wcsrchr", wcsrchr),
    wide("wcsstr wcswcs", wcsstr),
    wide("wcsspn", |call| span(call, call.argument(0), true)),
    wide("wcscspn", |call| span(call, call.argument(0), false)),
    wide("wcspbrk", |call| {
        let end = element(call.argument(0), span(call, call.argument(0), false)?);
        Ok(if call.wide_at(end, 0)? == 0 { 0 } else { end })
    }),
    wide("wcstok", wcstok).null_on_error(),
    wide("wcswidth", wcswidth),
];

const fn wide(names: &'static str, run: fn(&mut Call<'_>) -> Outcome) -> Definition {
    function(names, run).taking(Parameters::Wide)
}

fn in_bytes(count: u64) -> u64 {
    count.saturating_mul(WIDE_SIZE)
}

fn element(array: Address, position: u64) -> Address {
    array.wrapping_add(in_bytes(position))
}

impl Call<'_> {
    fn wide_at(&mut self, array: Address, position: u64) -> Outcome<Wide> {
        self.machine.charge(CHARACTER_WORK);
        Ok(self.load(element(array, position), WIDE_SIZE as usize)? as Wide)
    }

    /// The position of the first character that `is_end` accepts, but at most `limit`.
    fn find_wide(&mut self, array: Address, limit: u64, is_end: impl Fn(Wide) -> bool) -> Outcome {
        let mut position = 0;
        while position < limit && !is_end(self.wide_at(array, position)?) {
            position += 1;
        }
        Ok(position)
    }

    pub(crate) fn wide_length(&mut self, text: Address, limit: u64) -> Outcome {
        self.find_wide(text, limit, |character| character == 0)
    }

    /// At most `limit` characters of a wide string, without its terminator.
    pub(crate) fn wide_string(&mut self, text: Address, limit: u64) -> Outcome<Vec<Wide>> {
        let length = self.wide_length(text, limit)?;
        (0..length).map(|position| self.wide_at(text, position)).collect()
    }
}

/// Copies an array of wide characters. Returns the address after the copy.
fn copy_array(call: &mut Call<'_>) -> Outcome {
    let [to, from, count] = call.arguments();
    call.copy(to, from, in_bytes(count))?;
    Ok(element(to, count))
}

fn wmemset(call: &mut Call<'_>) -> Outcome {
    let [to, character, count] = call.arguments();
    let (elements, _) = call.machine.memory.bytes_mut(to, in_bytes(count))?.as_chunks_mut();
    elements.fill((character as Wide).to_le_bytes());
    Ok(to)
}

fn wmemcmp(call: &mut Call<'_>) -> Outcome {
    let [left, right, count] = call.arguments();
    for position in 0..count {
        let order = call.wide_at(left, position)?.cmp(&call.wide_at(right, position)?);
        if order.is_ne() {
            return Ok(order as i64 as u64);
        }
    }
    Ok(0)
}

/// Copies at most `limit` characters of the second argument to a position in the first, and adds a
/// terminator. Returns the address of the terminator.
fn copy_string(call: &mut Call<'_>, position: u64, limit: u64) -> Outcome {
    let (to, from) = (element(call.argument(0), position), call.argument(1));
    let length = call.wide_length(from, limit)?;
    copy_and_pad(call, to, length, length + 1)
}

/// Implements `wcpncpy`: copies at most `n` wide characters and pads with zeros. Returns the
/// address after the last copied character.
fn copy_padded(call: &mut Call<'_>) -> Outcome {
    let [to, from, count] = call.arguments();
    let length = call.wide_length(from, count)?;
    copy_and_pad(call, to, length, count)
}

/// Writes `count` characters: the first `length` of the second argument, and then zeros. Returns the address
/// at which the zeros start.
fn copy_and_pad(call: &mut Call<'_>, to: Address, length: u64, count: u64) -> Outcome {
    call.machine.memory.bytes_mut(to, in_bytes(count))?;
    call.copy(to, call.argument(1), in_bytes(length))?;
    call.machine.memory.fill(element(to, length), 0, in_bytes(count - length))?;
    Ok(element(to, length))
}

fn append(call: &mut Call<'_>, limit: u64) -> Outcome {
    let length = call.wide_length(call.argument(0), UNBOUNDED)?;
    copy_string(call, length, limit)?;
    Ok(call.argument(0))
}

fn wcsdup(call: &mut Call<'_>) -> Outcome {
    let text = call.argument(0);
    let size = in_bytes(call.wide_length(text, UNBOUNDED)? + 1);
    let block = call.allocate(size)?;
    call.copy(block, text, size)?;
    Ok(block)
}

/// The first folded characters in which two strings differ; zeros if the strings are equal.
fn first_difference(call: &mut Call<'_>, limit: u64, fold: fn(Wide) -> Wide) -> Outcome<[Wide; 2]> {
    for position in 0..limit {
        let left = fold(call.wide_at(call.argument(0), position)?);
        let right = fold(call.wide_at(call.argument(1), position)?);
        if left != right || left == 0 {
            return Ok([left, right]);
        }
    }
    Ok([0, 0])
}

fn compare(call: &mut Call<'_>, limit: u64) -> Outcome {
    let [left, right] = first_difference(call, limit, |character| character)?;
    Ok(left.cmp(&right) as i64 as u64)
}

fn compare_ignoring_case(call: &mut Call<'_>, limit: u64) -> Outcome {
    let fold = |character| convert_wide(character as u64, u8::to_ascii_lowercase) as Wide;
    let [left, right] = first_difference(call, limit, fold)?;
    Ok(left.wrapping_sub(right) as u64)
}

/// The address of the first occurrence of a character in a string, or else of the terminator.
fn find_character(call: &mut Call<'_>) -> Outcome {
    let (text, wanted) = (call.argument(0), call.int(1));
    let position =
        call.find_wide(text, UNBOUNDED, |character| character == wanted || character == 0)?;
    Ok(element(text, position))
}

fn wcsrchr(call: &mut Call<'_>) -> Outcome {
    let mut text = call.wide_string(call.argument(0), UNBOUNDED)?;
    text.push(0);
    let position = text.iter().rposition(|&character| character == call.int(1));
    Ok(position.map_or(0, |position| element(call.argument(0), position as u64)))
}

fn wcsstr(call: &mut Call<'_>) -> Outcome {
    let text = call.wide_string(call.argument(0), UNBOUNDED)?;
    let word = call.wide_string(call.argument(1), UNBOUNDED)?;
    let position = (0..=text.len()).find(|&start| text[start..].starts_with(&word));
    Ok(position.map_or(0, |position| element(call.argument(0), position as u64)))
}

/// The number of characters at the start of a text that are, or are not, in the second argument.
fn span(call: &mut Call<'_>, text: Address, are_in_set: bool) -> Outcome {
    let set = call.wide_string(call.argument(1), UNBOUNDED)?;
    let is_end = |character| character == 0 || set.contains(&character) != are_in_set;
    call.find_wide(text, UNBOUNDED, is_end)
}

fn wcstok(call: &mut Call<'_>) -> Outcome {
    let [text, _, state] = call.arguments();
    let start = if text == 0 { call.load(state, 8)? } else { text };
    if start == 0 {
        return error(EINVAL);
    }
    let token = element(start, span(call, start, true)?);
    let end = element(token, span(call, token, false)?);
    if call.wide_at(end, 0)? == 0 {
        call.store(state, 8, 0)?;
    } else {
        call.store(end, WIDE_SIZE as usize, 0)?;
        call.store(state, 8, element(end, 1))?;
    }
    Ok(if end == token { 0 } else { token })
}

/// Implements `wcswidth` for the locale "C", in which each printable character takes one column.
/// Returns -1 if a character is not printable.
fn wcswidth(call: &mut Call<'_>) -> Outcome {
    let [text, limit] = call.arguments();
    let printable =
        call.find_wide(text, limit, |character| host::columns(character as u32) != 1)?;
    let is_all = printable == limit || call.wide_at(text, printable)? == 0;
    Ok(if is_all { printable } else { MINUS_ONE })
}
