// SPDX-License-Identifier: Apache-2.0
//! Characters and wide characters in the locale "C", where each has one byte.

use std::ffi::CStr;

use cfa::Fault;
use cfa_vm::{Address, Stop};
use libc::EILSEQ;

use crate::call::{Call, MINUS_ONE, Outcome, error};
use crate::host;
use crate::library::{Definition, function};

const CLASSES: &str = "the pointer to the table of classes";
const LOWER_CASE: &str = "the pointer to the table of `tolower`";
const UPPER_CASE: &str = "the pointer to the table of `toupper`";

/// The bits of the classes in glibc's table, on a little-endian machine.
const UPPER: u16 = 0x100;
const LOWER: u16 = 0x200;
const ALPHA: u16 = 0x400;
const DIGIT: u16 = 0x800;
const XDIGIT: u16 = 0x1000;
const SPACE: u16 = 0x2000;
const PRINT: u16 = 0x4000;
const GRAPH: u16 = 0x8000;
const BLANK: u16 = 0x1;
const CNTRL: u16 = 0x2;
const PUNCT: u16 = 0x4;
const ALNUM: u16 = 0x8;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("__ctype_b_loc", |call| Ok(call.static_object(CLASSES, 8)?)),
    function("__ctype_tolower_loc", |call| Ok(call.static_object(LOWER_CASE, 8)?)),
    function("__ctype_toupper_loc", |call| Ok(call.static_object(UPPER_CASE, 8)?)),
    function("isupper", |call| classify(call, UPPER)),
    function("islower", |call| classify(call, LOWER)),
    function("isalpha", |call| classify(call, ALPHA)),
    function("isdigit", |call| classify(call, DIGIT)),
    function("isxdigit", |call| classify(call, XDIGIT)),
    function("isspace", |call| classify(call, SPACE)),
    function("isprint", |call| classify(call, PRINT)),
    function("isgraph", |call| classify(call, GRAPH)),
    function("isblank", |call| classify(call, BLANK)),
    function("iscntrl", |call| classify(call, CNTRL)),
    function("ispunct", |call| classify(call, PUNCT)),
    function("isalnum", |call| classify(call, ALNUM)),
    function("isascii", |call| Ok((0..128).contains(&call.int(0)).into())),
    function("toascii", |call| Ok(call.argument(0) & 127)),
    function("tolower", |call| convert(call, u8::to_ascii_lowercase)),
    function("toupper", |call| convert(call, u8::to_ascii_uppercase)),
    function("iswupper", |call| classify_wide(call, c"upper")),
    function("iswlower", |call| classify_wide(call, c"lower")),
    function("iswalpha", |call| classify_wide(call, c"alpha")),
    function("iswdigit", |call| classify_wide(call, c"digit")),
    function("iswxdigit", |call| classify_wide(call, c"xdigit")),
    function("iswspace", |call| classify_wide(call, c"space")),
    function("iswprint", |call| classify_wide(call, c"print")),
    function("iswgraph", |call| classify_wide(call, c"graph")),
    function("iswblank", |call| classify_wide(call, c"blank")),
    function("iswcntrl", |call| classify_wide(call, c"cntrl")),
    function("iswpunct", |call| classify_wide(call, c"punct")),
    function("iswalnum", |call| classify_wide(call, c"alnum")),
    function("towlower", |call| Ok(convert_wide(call.argument(0), u8::to_ascii_lowercase))),
    function("towupper", |call| Ok(convert_wide(call.argument(0), u8::to_ascii_uppercase))),
    function("wcwidth", |call| Ok(host::columns(call.argument(0) as u32) as u64)),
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
    function("mbrlen", |call| decode(call, [0, call.argument(0), call.argument(1)], INCOMPLETE)),
    function("mblen", |call| decode(call, [0, call.argument(0), call.argument(1)], MINUS_ONE)),
    function("wcrtomb", |call| if call.argument(0) == 0 { Ok(1) } else { encode(call) }),
    function("wctomb", |call| if call.argument(0) == 0 { Ok(0) } else { encode(call) }),
    function("mbstowcs", mbstowcs),
    function("wcstombs", wcstombs),
    function("wcscpy", |call| copy_wide_string(call, 0)),
    function("wcscat", |call| {
        let length = call.wide_string(call.argument(0), u64::MAX)?.len();
        copy_wide_string(call, length as u64)
    }),
    function("wcscmp", |call| {
        let left = call.wide_string(call.argument(0), u64::MAX)?.into_iter().map(|it| it as i32);
        let right = call.wide_string(call.argument(1), u64::MAX)?.into_iter().map(|it| it as i32);
        Ok(left.chain([0]).cmp(right.chain([0])) as i64 as u64)
    }),
    function("wcschr", |call| {
        let text = call.wide_string(call.argument(0), u64::MAX)?;
        let position = text.into_iter().chain([0]).position(|it| it == call.argument(1) as u32);
        Ok(position.map_or(0, |position| call.argument(0) + 4 * position as u64))
    }),
    function("wcslen", |call| Ok(call.wide_string(call.argument(0), u64::MAX)?.len() as u64)),
];

/// The result of `mbrtowc` for too few bytes.
const INCOMPLETE: u64 = -2i64 as u64;

pub(crate) fn is_space(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t'..=b'\r')
}

/// The bits of all classes of a character.
fn classes(character: i32) -> u16 {
    let Ok(byte) = u8::try_from(character) else { return 0 };
    let tests = [
        (UPPER, byte.is_ascii_uppercase()),
        (LOWER, byte.is_ascii_lowercase()),
        (ALPHA, byte.is_ascii_alphabetic()),
        (DIGIT, byte.is_ascii_digit()),
        (XDIGIT, byte.is_ascii_hexdigit()),
        (SPACE, is_space(byte)),
        (PRINT, byte.is_ascii_graphic() || byte == b' '),
        (GRAPH, byte.is_ascii_graphic()),
        (BLANK, byte == b' ' || byte == b'\t'),
        (CNTRL, byte.is_ascii_control()),
        (PUNCT, byte.is_ascii_punctuation()),
        (ALNUM, byte.is_ascii_alphanumeric()),
    ];
    tests.into_iter().filter(|&(_, holds)| holds).map(|(bit, _)| bit).sum()
}

/// The entry of a table of conversions. Of the negative characters, only `EOF` stays negative.
fn converted(character: i32, conversion: fn(&u8) -> u8) -> i32 {
    if character == -1 { -1 } else { conversion(&(character as u8)).into() }
}

fn classify(call: &mut Call<'_>, class: u16) -> Outcome {
    let character = call.int(0);
    if !(-128..=255).contains(&character) {
        return call.violate(Fault::Precondition, &format!("the operand is {character}"));
    }
    Ok((classes(character) & class).into())
}

fn convert(call: &mut Call<'_>, conversion: fn(&u8) -> u8) -> Outcome {
    let character = call.int(0);
    if !(-128..=255).contains(&character) {
        call.machine.survive(Fault::Precondition, |_| format!("the operand is {character}"));
        return Ok(character as u64);
    }
    Ok(converted(character, conversion) as u64)
}

fn classify_wide(call: &mut Call<'_>, class: &CStr) -> Outcome {
    Ok(host::is_in_class(call.argument(0) as u32, class).into())
}

fn convert_wide(character: u64, conversion: fn(&u8) -> u8) -> u64 {
    u8::try_from(character).map_or(character, |byte| conversion(&byte).into())
}

fn decode(call: &mut Call<'_>, [result, text, size]: [u64; 3], if_empty: u64) -> Outcome {
    if text == 0 {
        return Ok(0);
    } else if size == 0 {
        return Ok(if_empty);
    }
    let Some(character) = host::widen(call.load(text, 1)? as u8) else { return error(EILSEQ) };
    call.store_if_wanted(result, 4, character.into())?;
    Ok((character != 0).into())
}

fn encode(call: &mut Call<'_>) -> Outcome {
    let Some(byte) = host::narrow(call.argument(1) as u32) else { return error(EILSEQ) };
    call.store(call.argument(0), 1, byte.into())?;
    Ok(1)
}

/// Copies the second argument with its terminator to a position in the first.
fn copy_wide_string(call: &mut Call<'_>, position: u64) -> Outcome {
    let [to, from] = call.arguments();
    let length = call.wide_string(from, u64::MAX)?.len() as u64;
    call.machine.memory.copy(to + 4 * position, from, 4 * (length + 1))?;
    Ok(to)
}

fn mbstowcs(call: &mut Call<'_>) -> Outcome {
    let [to, from, size] = call.arguments();
    let text = call.bounded_string(from, if to == 0 { u64::MAX } else { size })?;
    let Some(characters) = text.iter().map(|&byte| host::widen(byte)).collect::<Option<Vec<_>>>()
    else {
        return error(EILSEQ);
    };
    if to != 0 {
        let stored = characters.iter().chain(&[0]).take(size as usize);
        call.machine.memory.write(to, &Vec::from_iter(stored.flat_map(|it| it.to_le_bytes())))?;
    }
    Ok(characters.len() as u64)
}

fn wcstombs(call: &mut Call<'_>) -> Outcome {
    let [to, from, size] = call.arguments();
    let bytes = call.narrowed_string(from, if to == 0 { u64::MAX } else { size })?;
    if to != 0 {
        call.machine
            .memory
            .write(to, &Vec::from_iter(bytes.iter().copied().chain([0]).take(size as usize)))?;
    }
    Ok(bytes.len() as u64)
}

impl Call<'_> {
    /// Creates the tables behind the macros of `<ctype.h>`. They have entries from -128 to 255.
    pub(crate) fn create_character_tables(&mut self) -> Result<(), Stop> {
        let conversions =
            |conversion| (-128..=255).flat_map(move |it| converted(it, conversion).to_le_bytes());
        let tables: [(_, Vec<u8>); 3] = [
            (CLASSES, (-128..=255).flat_map(|it| classes(it).to_le_bytes()).collect()),
            (LOWER_CASE, conversions(u8::to_ascii_lowercase).collect()),
            (UPPER_CASE, conversions(u8::to_ascii_uppercase).collect()),
        ];
        for (name, bytes) in tables {
            let table = self.create("a table of <ctype.h>", bytes.len() as u64)?;
            self.machine.memory.write(table, &bytes)?;
            self.machine.memory.protect(table);
            let pointer = self.static_object(name, 8)?;
            self.store(pointer, 8, table + bytes.len() as u64 / 3)?;
        }
        Ok(())
    }

    /// At most `limit` characters of a wide string.
    fn wide_string(&mut self, address: Address, limit: u64) -> Result<Vec<u32>, Stop> {
        let mut characters = Vec::new();
        for position in 0..limit {
            match self.load(address + 4 * position, 4)? {
                0 => break,
                character => characters.push(character as u32),
            }
        }
        self.machine.charge(4 * characters.len() as u64);
        Ok(characters)
    }

    /// The same as bytes.
    pub(crate) fn narrowed_string(&mut self, address: Address, limit: u64) -> Outcome<Vec<u8>> {
        let bytes =
            self.wide_string(address, limit)?.into_iter().map(host::narrow).collect::<Option<_>>();
        bytes.map_or(error(EILSEQ), Ok)
    }
}
