// SPDX-License-Identifier: Apache-2.0
//! Values and types of numeric, character and string literals (C11 6.4.4, 6.4.5).

use c_syntax::strings::{characters, spliced, string};
use cfa::ir::{FloatTy, IntTy};
use cfa::{MachineModel, Options};
use rustc_apfloat::Float;
use rustc_apfloat::ieee::{Double, Single, X87DoubleExtended};

use crate::types::{Type, bit_precise, int};

/// A numeric literal: an integer, or the bits of a floating-point value.
#[derive(Clone, PartialEq, Debug)]
pub enum Number {
    /// An integer constant.
    Int(i128, IntTy),
    /// A constant with the suffix `wb` or `uwb`.
    BitPrecise(i128, Type),
    /// The bits of a floating constant.
    Float(i128, Type),
    /// GNU's imaginary constant, such as `2.0i`.
    Imaginary(Box<Number>),
}

/// The value and type of a numeric literal; `None` if it is malformed or too large.
pub fn number(text: &str, machine: MachineModel) -> Option<Number> {
    // Large tables mostly consist of these.
    if let (Ok(small), [b'0'] | [b'1'..=b'9', ..]) = (text.parse::<i16>(), text.as_bytes()) {
        return Some(Number::Int(small.into(), IntTy { bits: machine.int_bits, signed: true }));
    }
    let lower = text.replace('\'', "").to_ascii_lowercase();
    if let Some((before, after)) = lower.split_once(['i', 'j']) {
        let is_suffix = after.chars().all(|c| matches!(c, 'f' | 'l' | 'u'));
        let real = is_suffix.then(|| number(&format!("{before}{after}"), machine))??;
        return Some(Number::Imaginary(real.into()));
    }
    let (digits, radix) = if let Some(hex) = lower.strip_prefix("0x") {
        (hex, 16)
    } else if let Some(binary) = lower.strip_prefix("0b") {
        (binary, 2)
    } else if let Some(octal) = lower.strip_prefix("0o") {
        (octal, 8)
    } else {
        (lower.as_str(), 10)
    };
    let is_float = digits.contains('.') || digits.contains(if radix == 16 { 'p' } else { 'e' });
    if is_float {
        return float(&lower, machine);
    }
    let end = digits.find(|c: char| !c.is_digit(radix)).unwrap_or(digits.len());
    let (digits, suffix) = digits.split_at(end);
    // A leading zero means octal.
    let radix = if radix == 10 && digits.len() > 1 && digits.starts_with('0') { 8 } else { radix };
    let value = i128::try_from(u128::from_str_radix(digits, radix).ok()?).ok()?;
    let (unsigned, longs) = match suffix {
        "" => (false, 0),
        "u" => (true, 0),
        "l" => (false, 1),
        "ul" | "lu" => (true, 1),
        "ll" => (false, 2),
        "ull" | "llu" => (true, 2),
        "wb" | "uwb" | "wbu" => {
            let signed = suffix == "wb";
            let bits = (128 - value.leading_zeros()).max(1) + u32::from(signed);
            return Some(Number::BitPrecise(value, bit_precise(bits.into(), signed, machine)));
        }
        _ => return None,
    };
    let widths = match longs {
        0 => vec![machine.int_bits, machine.long_bits, 64],
        1 => vec![machine.long_bits, 64],
        _ => vec![64],
    };
    for bits in widths {
        let signed = IntTy { bits, signed: true };
        if !unsigned && value <= signed.max() {
            return Some(Number::Int(value, signed));
        }
        let other = IntTy { bits, signed: false };
        // Decimal constants without `u` never become unsigned.
        if (unsigned || radix != 10) && value <= other.max() {
            return Some(Number::Int(value, other));
        }
    }
    // gcc takes a decimal constant that is too large for `long long` as unsigned if it fits into 64
    // bits (with a warning); on 64-bit machines it has __int128, unlike clang.
    None
}

/// A floating constant, rounded to nearest, ties to even.
fn float(text: &str, machine: MachineModel) -> Option<Number> {
    fn parse<F: Float>(text: &str) -> Option<u128> {
        text.parse().ok().map(F::to_bits)
    }
    let body = text.trim_end_matches(['f', 'l']);
    // The parser accepts an exponent without digits.
    if !body.ends_with(|c: char| c.is_ascii_digit() || c == '.') {
        return None;
    }
    let ty = match &text[body.len()..] {
        "f" => Type::of_format(FloatTy::F32, machine),
        "" if machine.has_single_constants => Type::of_format(FloatTy::F32, machine),
        "" => Type::double(machine),
        "l" => Type::long_double(machine),
        _ => return None,
    };
    let bits = match ty {
        Type::Float(4, _) => parse::<Single>(body),
        Type::Float(8, _) => parse::<Double>(body),
        Type::Float(..) => parse::<X87DoubleExtended>(body),
        _ => None,
    };
    Some(Number::Float(bits?.cast_signed(), ty))
}

/// The value and type of a character constant: `int`, unless it has an encoding prefix.
pub fn character(text: &str, machine: MachineModel) -> Option<(i128, Type)> {
    let text = spliced(text);
    let open = text.find('\'')?;
    let body = text.get(open + 1..text.len().checked_sub(1)?)?;
    let ty = match &text[..open] {
        "" => Type::int(machine),
        "L" => Type::Int(machine.wchar),
        "u8" => int(8, false),
        "u" => int(16, false),
        "U" => int(32, false),
        _ => return None,
    };
    let wide = open > 0;
    let bits = match &ty {
        Type::Int(ty) if wide => ty.bits,
        _ => 8,
    };
    let units = characters(body, bits)?;
    let value = match (units.as_slice(), wide) {
        ([unit], true) => match ty {
            Type::Int(ty) => ty.wrap(*unit),
            _ => return None,
        },
        // A plain character constant has the value of a `char` converted to `int`.
        ([unit], false) => machine.plain_char().wrap(*unit),
        // gcc concatenates the bytes of a multi-character constant such as 'ab'.
        (units, false) if units.len() as u32 <= machine.int_bits / 8 && !units.is_empty() => {
            machine.int().wrap(units.iter().fold(0, |value, unit| value * 256 + (unit & 255)))
        }
        _ => return None,
    };
    Some((value, ty))
}

/// The code units of a string as a literal for messages.
pub fn quoted(units: &[i128], character: IntTy) -> String {
    let shown = if character.bits == 8 {
        String::from_utf8_lossy(&Vec::from_iter(units.iter().map(|&unit| unit as u8))).into_owned()
    } else {
        let of_unit = |unit: &i128| u32::try_from(*unit).ok().and_then(char::from_u32);
        units.iter().map(|unit| of_unit(unit).unwrap_or('\u{fffd}')).collect()
    };
    format!("\"{}\"", shown.escape_debug())
}

/// The bytes of some code units in address order.
pub fn bytes_of(units: &[i128], character: IntTy, machine: MachineModel) -> Vec<u8> {
    let width = character.bits as usize / 8;
    let mut bytes =
        Vec::from_iter(units.iter().flat_map(|unit| unit.to_le_bytes().into_iter().take(width)));
    if machine.big_endian {
        bytes.chunks_mut(width).for_each(<[u8]>::reverse);
    }
    bytes
}

/// Decodes the string literal `text` like [`string`], with the target's plain `char` and `wchar_t`.
/// Returns the code units, without the terminator, and their type.
pub fn string_of(text: &str, options: &Options) -> Option<(Vec<i128>, IntTy)> {
    let machine = options.machine;
    let (units, ty) = string(text, machine.wchar)?;
    let ty =
        if ty.bits == 8 && !is_unsigned_text(text, options) { machine.plain_char() } else { ty };
    Some((units.into_iter().map(|unit| ty.wrap(unit)).collect(), ty))
}

/// Whether a string literal has the prefix `u8`, and that means `unsigned char` as in C23.
pub(crate) fn is_unsigned_text(text: &str, options: &Options) -> bool {
    options.dialect.is_c23()
        && options.dialect.is_at_least(13, 19)
        && string(text, options.machine.wchar).is_some_and(|(_, ty)| ty.bits == 8 && !ty.signed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(text: &str, machine: MachineModel) -> String {
        match number(text, machine) {
            Some(Number::Int(value, ty)) => {
                format!("{value}:{}{}", if ty.signed { 'i' } else { 'u' }, ty.bits)
            }
            Some(Number::Float(_, Type::Float(size, _))) => format!("float{size}"),
            other => format!("{other:?}"),
        }
    }

    #[test]
    fn integer_constants_have_the_types_of_the_standard() {
        let table = [
            ("0", "0:i32", "0:i32"),
            ("2147483647", "2147483647:i32", "2147483647:i32"),
            ("2147483648", "2147483648:i64", "2147483648:i64"),
            ("4294967295", "4294967295:i64", "4294967295:i64"),
            ("0x7fffffff", "2147483647:i32", "2147483647:i32"),
            ("0x80000000", "2147483648:u32", "2147483648:u32"),
            ("0xFFFFFFFF", "4294967295:u32", "4294967295:u32"),
            ("0x100000000", "4294967296:i64", "4294967296:i64"),
            ("0xffffffffffffffff", "18446744073709551615:u64", "18446744073709551615:u64"),
            ("017", "15:i32", "15:i32"),
            ("037777777777", "4294967295:u32", "4294967295:u32"),
            ("0b101", "5:i32", "5:i32"),
            ("1u", "1:u32", "1:u32"),
            ("4294967296u", "4294967296:u64", "4294967296:u64"),
            ("1l", "1:i32", "1:i64"),
            ("2147483648L", "2147483648:i64", "2147483648:i64"),
            ("0x80000000l", "2147483648:u32", "2147483648:i64"),
            ("1UL", "1:u32", "1:u64"),
            ("1lu", "1:u32", "1:u64"),
            ("4294967296ul", "4294967296:u64", "4294967296:u64"),
            ("1ll", "1:i64", "1:i64"),
            ("1uLL", "1:u64", "1:u64"),
            ("0x1e", "30:i32", "30:i32"),
            ("1e3", "float8", "float8"),
            ("1.5f", "float4", "float4"),
            ("0x1p3", "float8", "float8"),
            ("1.0L", "float12", "float16"),
            ("08", "None", "None"),
            ("9223372036854775808", "None", "None"),
        ];
        for (text, ilp32, lp64) in table {
            assert_eq!(shown(text, MachineModel::ILP32), ilp32, "{text} on ILP32");
            assert_eq!(shown(text, MachineModel::LP64), lp64, "{text} on LP64");
        }
    }

    #[test]
    fn floating_point_constants_are_rounded_once() {
        let bits = |text: &str| match number(text, MachineModel::LP64) {
            Some(Number::Float(bits, _)) => bits,
            other => panic!("{text}: {other:?}"),
        };
        let table = [
            ("1.5", i128::from(1.5f64.to_bits())),
            (".5", i128::from(0.5f64.to_bits())),
            ("1.", i128::from(1f64.to_bits())),
            ("1.e2", i128::from(100f64.to_bits())),
            ("0.1f", i128::from(0.1f32.to_bits())),
            ("1E-45f", 1),
            ("1e400", i128::from(f64::INFINITY.to_bits())),
            ("4.9e-324", 1),
            ("16777217.0f", i128::from(16_777_216f32.to_bits())),
            // Just above the midpoint of two floats: double rounding would round down.
            ("1.00000005960464478f", i128::from(1.000_000_1f32.to_bits())),
            ("0x1p3", i128::from(8f64.to_bits())),
            ("0x1.8p-1", i128::from(0.75f64.to_bits())),
            ("0X.8P+1F", i128::from(1f32.to_bits())),
            ("0x1.fffffep127f", i128::from(f32::MAX.to_bits())),
            ("0x1.ffffffp127f", i128::from(f32::INFINITY.to_bits())),
            ("0x1p-149f", 1),
            ("0x1p-150f", 0),
            ("0x1.000001p-150f", 1),
            ("0x1p-1074", 1),
            (
                "0x1.0000010000000000000000000000000000000001p0f",
                i128::from(1.000_000_1f32.to_bits()),
            ),
            ("0x1.0000010000000000000000000000000000000000p0f", i128::from(1f32.to_bits())),
            ("0x0.0p0", 0),
        ];
        for (text, value) in table {
            assert_eq!(bits(text), value, "{text}");
        }
        for text in ["1.0ff", "1e", "0x1.8", "1.0df", "1.2.3"] {
            assert_eq!(number(text, MachineModel::LP64), None, "{text}");
        }
    }

    #[test]
    fn character_constants_are_signed() {
        let table = [
            ("'a'", 97),
            ("'\\0'", 0),
            ("'\\n'", 10),
            ("'\\xff'", -1),
            ("'\\377'", -1),
            ("'\\''", 39),
            ("'ab'", 24930),
            ("L'a'", 97),
        ];
        for (text, value) in table {
            assert_eq!(
                character(text, MachineModel::LP64).map(|found| found.0),
                Some(value),
                "{text}"
            );
        }
        assert_eq!(character("''", MachineModel::LP64), None);
    }

    #[test]
    fn universal_character_names() {
        let value = |text: &str| character(text, MachineModel::LP64).map(|found| found.0);
        assert_eq!(value("u'\\u00e4'"), Some(228));
        assert_eq!(value("U'\\U0001F600'"), Some(0x1f600));
        assert_eq!(value("L'\\xffffffff'"), Some(-1));
        assert_eq!(value("u'\\U0001F600'"), None);
        // Two bytes of UTF-8.
        assert_eq!(value("'\\u00e4'"), Some(0xc3a4));
        assert_eq!(value("'\\400'"), None);
    }

    #[test]
    fn strings_have_characters() {
        let shown = |text: &str| string(text, IntTy::INT).map(|(units, ty)| (units, ty.bits));
        assert_eq!(shown("\"abc\""), Some((vec![97, 98, 99], 8)));
        assert_eq!(shown("\"a\\n\" /* \" */ \"b\""), Some((vec![97, 10, 98], 8)));
        assert_eq!(shown("\"\\x1\" \"2\\\\\""), Some((vec![1, 50, 92], 8)));
        assert_eq!(shown("\"a\\\nb\\x\\\n41\""), Some((vec![97, 98, 65], 8)));
        assert_eq!(shown("u8\"\\u00e4\""), Some((vec![0xc3, 0xa4], 8)));
        assert_eq!(shown("L\"caf\\xe9\" \"!\""), Some((vec![99, 97, 102, 0xe9, 33], 32)));
        assert_eq!(
            shown("u\"\\U0001F600\" u\"\u{20ac}\""),
            Some((vec![0xd83d, 0xde00, 0x20ac], 16))
        );
        assert_eq!(shown("U\"\\U0001F600\""), Some((vec![0x1f600], 32)));
        assert_eq!(shown("u\"a\" L\"b\""), None);
        assert_eq!(shown("\"\\q\""), None);
    }
}
