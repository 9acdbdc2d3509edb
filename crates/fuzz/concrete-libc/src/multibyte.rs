// SPDX-License-Identifier: Apache-2.0
//! Conversions between multibyte and wide characters in the locale "C", where each character has one byte
//! and no conversion has a state.

use std::ops::RangeInclusive;

use cfa_vm::Address;
use libc::EILSEQ;

use crate::call::{Call, Errno, MINUS_ONE, Outcome, unsupported};
use crate::host;
use crate::library::{Definition, function};
use crate::strings::UNBOUNDED;
use crate::wide_strings::WIDE_SIZE;

/// The result of `mbrtowc` for too few bytes.
const INCOMPLETE: u64 = -2i64 as u64;
/// The characters that glibc converts to no bytes at all.
const LANGUAGE_TAGS: RangeInclusive<u64> = 0xe_0000..=0xe_007f;
/// The work for one character, in instructions.
const CHARACTER_WORK: u64 = 20;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("__ctype_get_mb_cur_max", |_| Ok(1)),
    function("mbsinit", |_| Ok(1)),
    function("btowc", |call| {
        Ok(u8::try_from(call.int(0)).ok().and_then(host::widen).map_or(MINUS_ONE, u64::from))
    }),
    function(
        "wctob",
        |call| Ok(host::narrow(call.argument(0) as u32).map_or(MINUS_ONE, u64::from)),
    ),
    function("mbrtowc mbrtoc32", |call| decode(call, call.arguments(), INCOMPLETE)),
    function("mbtowc", |call| decode(call, call.arguments(), MINUS_ONE)),
    function("mbrlen __mbrlen", |call| {
        decode(call, [0, call.argument(0), call.argument(1)], INCOMPLETE)
    }),
    function("mblen", |call| decode(call, [0, call.argument(0), call.argument(1)], MINUS_ONE)),
    function("wcrtomb c32rtomb", |call| if call.argument(0) == 0 { Ok(1) } else { encode(call) }),
    function("wctomb", |call| if call.argument(0) == 0 { Ok(0) } else { encode(call) }),
    function("mbstowcs", |call| {
        WIDENING.convert(call, &mut call.argument(1), UNBOUNDED, call.argument(2))
    }),
    function("wcstombs", |call| {
        NARROWING.convert(call, &mut call.argument(1), UNBOUNDED, call.argument(2))
    }),
    function("mbsrtowcs", |call| WIDENING.resume(call, UNBOUNDED, call.argument(2))),
    function("wcsrtombs", |call| NARROWING.resume(call, UNBOUNDED, call.argument(2))),
    function("mbsnrtowcs", |call| WIDENING.resume(call, call.argument(2), call.argument(3))),
    function("wcsnrtombs", |call| NARROWING.resume(call, call.argument(2), call.argument(3))),
];

fn widen(byte: u64) -> Outcome {
    Ok(host::widen(byte as u8).ok_or(Errno(EILSEQ))?.into())
}

fn narrow(character: u64) -> Outcome {
    if LANGUAGE_TAGS.contains(&character) {
        return unsupported("the conversion of a language tag of Unicode");
    }
    Ok(host::narrow(character as u32).ok_or(Errno(EILSEQ))?.into())
}

fn decode(call: &mut Call<'_>, [result, text, size]: [u64; 3], if_empty: u64) -> Outcome {
    if text == 0 {
        return Ok(0);
    } else if size == 0 {
        // glibc's `mbtowc` and `mblen` recognise the terminator before they look at the size.
        let is_terminator = call.machine.memory.stored(text).first() == Some(&0);
        if if_empty == INCOMPLETE || !is_terminator {
            return Ok(if_empty);
        }
    }
    let character = widen(call.load(text, 1)?)?;
    call.store_if_wanted(result, 4, character)?;
    Ok((character != 0).into())
}

fn encode(call: &mut Call<'_>) -> Outcome {
    call.store(call.argument(0), 1, narrow(call.argument(1))?)?;
    Ok(1)
}

/// A direction of string conversion: from multibyte to wide characters, or the reverse.
struct Direction {
    /// The size in bytes of one character before the conversion.
    source_size: u64,
    target_size: u64,
    convert_character: fn(u64) -> Outcome,
}

const WIDENING: Direction =
    Direction { source_size: 1, target_size: WIDE_SIZE, convert_character: widen };
const NARROWING: Direction =
    Direction { source_size: WIDE_SIZE, target_size: 1, convert_character: narrow };

impl Direction {
    /// Converts at most `limit` characters from `source` into the call's first argument, which is
    /// either null or a buffer of `room` characters. Advances `source`, or sets it to null after
    /// the terminator. Returns the number of characters without the terminator.
    fn convert(&self, call: &mut Call<'_>, source: &mut Address, limit: u64, room: u64) -> Outcome {
        let target = call.argument(0);
        let limit = if target == 0 { limit } else { limit.min(room) };
        let mut converted = Vec::new();
        let mut convert_all = || {
            for count in 0..limit {
                call.machine.charge(CHARACTER_WORK);
                let character =
                    (self.convert_character)(call.load(*source, self.source_size as usize)?)?;
                converted.extend_from_slice(&character.to_le_bytes()[..self.target_size as usize]);
                if character == 0 {
                    *source = 0;
                    return Ok(count);
                }
                *source += self.source_size;
            }
            Ok(limit)
        };
        let result = convert_all();
        // The characters before an invalid one are stored too.
        if target != 0 {
            call.machine.memory.write(target, &converted)?;
        }
        result
    }

    /// Converts a string as `mbsrtowcs` and `wcsrtombs` do: the second argument points to the
    /// source pointer, which is updated unless the destination is null.
    fn resume(&self, call: &mut Call<'_>, limit: u64, room: u64) -> Outcome {
        let [target, source_pointer] = call.arguments();
        let mut source = call.load(source_pointer, 8)?;
        let result = self.convert(call, &mut source, limit, room);
        if target != 0 {
            call.store(source_pointer, 8, source)?;
        }
        result
    }
}

impl Call<'_> {
    /// At most `limit` characters of a wide string, as bytes.
    pub(crate) fn narrowed_string(&mut self, address: Address, limit: u64) -> Outcome<Vec<u8>> {
        let characters = self.wide_string(address, limit)?;
        characters.into_iter().map(|character| Ok(narrow(character as u64)? as u8)).collect()
    }
}
