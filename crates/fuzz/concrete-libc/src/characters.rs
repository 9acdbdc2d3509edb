// SPDX-License-Identifier: Apache-2.0
//! `<ctype.h>` and `<wctype.h>` in the locale "C".

use std::ffi::CStr;

use cfa_vm::Stop;

use crate::call::{Call, Outcome, unsupported};
use crate::host;
use crate::library::Parameters::Int;
use crate::library::{Definition, function};

const CLASSES: &str = "the pointer to the table of classes";
const LOWER_CASE: &str = "the pointer to the table of `tolower`";
const UPPER_CASE: &str = "the pointer to the table of `toupper`";

/// The bit for `isupper` in glibc's table of character classes, on a little-endian machine. The
/// constants that follow are the bits of the other classes.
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

/// The names that `wctype` and `wctrans` know. A descriptor is a position in its list, counted from 1.
const CLASS_NAMES: [&CStr; 12] = [
    c"upper", c"lower", c"alpha", c"digit", c"xdigit", c"space", c"print", c"graph", c"blank",
    c"cntrl", c"punct", c"alnum",
];
const MAPPING_NAMES: [&CStr; 2] = [c"tolower", c"toupper"];

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("__ctype_b_loc", |call| Ok(call.static_object(CLASSES, 8)?)),
    function("__ctype_tolower_loc", |call| Ok(call.static_object(LOWER_CASE, 8)?)),
    function("__ctype_toupper_loc", |call| Ok(call.static_object(UPPER_CASE, 8)?)),
    function("isupper", |call| classify(call, UPPER)).taking(Int),
    function("islower", |call| classify(call, LOWER)).taking(Int),
    function("isalpha", |call| classify(call, ALPHA)).taking(Int),
    function("isdigit", |call| classify(call, DIGIT)).taking(Int),
    function("isxdigit", |call| classify(call, XDIGIT)).taking(Int),
    function("isspace", |call| classify(call, SPACE)).taking(Int),
    function("isprint", |call| classify(call, PRINT)).taking(Int),
    function("isgraph", |call| classify(call, GRAPH)).taking(Int),
    function("isblank", |call| classify(call, BLANK)).taking(Int),
    function("iscntrl", |call| classify(call, CNTRL)).taking(Int),
    function("ispunct", |call| classify(call, PUNCT)).taking(Int),
    function("isalnum", |call| classify(call, ALNUM)).taking(Int),
    function("isascii", |call| Ok((0..128).contains(&call.int(0)).into())),
    function("toascii", |call| Ok(call.argument(0) & 127)),
    function("tolower", |call| convert(call, u8::to_ascii_lowercase)).taking(Int).tolerant(),
    function("toupper", |call| convert(call, u8::to_ascii_uppercase)).taking(Int).tolerant(),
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
    function("wctype", |call| descriptor_of(call, &CLASS_NAMES)),
    function("wctrans", |call| descriptor_of(call, &MAPPING_NAMES)),
    function("iswctype", |call| match call.argument(1) as usize {
        0 => Ok(0),
        class if class <= CLASS_NAMES.len() => classify_wide(call, CLASS_NAMES[class - 1]),
        _ => unsupported("a class that does not come from 'wctype'"),
    }),
    function("towctrans", |call| match call.argument(1) {
        0 => Ok(call.argument(0)),
        1 => Ok(convert_wide(call.argument(0), u8::to_ascii_lowercase)),
        2 => Ok(convert_wide(call.argument(0), u8::to_ascii_uppercase)),
        _ => unsupported("a mapping that does not come from 'wctrans'"),
    }),
];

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

/// The entry for `character` in the `tolower` or `toupper` table that `conversion` defines. `EOF`
/// maps to itself, and other negative values are treated as unsigned bytes.
fn converted(character: i32, conversion: fn(&u8) -> u8) -> i32 {
    if character == -1 { -1 } else { conversion(&(character as u8)).into() }
}

fn classify(call: &mut Call<'_>, class: u16) -> Outcome {
    Ok((classes(call.int(0)) & class).into())
}

fn convert(call: &mut Call<'_>, conversion: fn(&u8) -> u8) -> Outcome {
    let character = call.int(0);
    if !(-128..=255).contains(&character) {
        return Ok(character as u64);
    }
    Ok(converted(character, conversion) as u64)
}

fn classify_wide(call: &mut Call<'_>, class: &CStr) -> Outcome {
    Ok(host::is_in_class(call.argument(0) as u32, class).into())
}

pub(crate) fn convert_wide(character: u64, conversion: fn(&u8) -> u8) -> u64 {
    u8::try_from(character).map_or(character, |byte| conversion(&byte).into())
}

/// Implements `wctype` and `wctrans`: the position in `names`, counted from 1, of the string in the
/// first argument; 0 if the name is unknown.
fn descriptor_of(call: &mut Call<'_>, names: &[&CStr]) -> Outcome {
    let wanted = call.string(call.argument(0))?;
    let position = names.iter().position(|name| name.to_bytes() == wanted);
    Ok(position.map_or(0, |position| position as u64 + 1))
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
}
