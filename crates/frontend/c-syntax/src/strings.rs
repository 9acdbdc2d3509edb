// SPDX-License-Identifier: Apache-2.0
//! The code units of string literals and character constants (C11 6.4.4.4, 6.4.5).

use cfa::ir::IntTy;

/// Value and length of the escape sequence after a backslash.
fn escape(text: &[u8]) -> Option<(i128, usize)> {
    let simple = |value: i128| Some((value, 1));
    match text.first()? {
        b'n' => simple(10),
        b't' => simple(9),
        b'r' => simple(13),
        b'a' => simple(7),
        b'b' => simple(8),
        b'f' => simple(12),
        b'v' => simple(11),
        b'e' | b'E' => simple(27),
        // Compilers only warn about the punctuation that needs no backslash.
        c if c.is_ascii_punctuation() => simple(i128::from(*c)),
        b'x' | b'o' if text.get(1) == Some(&b'{') => {
            let (value, length) = delimited(text)?;
            Some((value.into(), length))
        }
        b'x' => {
            let digits = text[1..].iter().take_while(|c| c.is_ascii_hexdigit()).count();
            let value =
                i128::from_str_radix(std::str::from_utf8(&text[1..=digits]).ok()?, 16).ok()?;
            Some((value, digits + 1))
        }
        b'0'..=b'7' => {
            let digits = text.iter().take(3).take_while(|c| (b'0'..=b'7').contains(c)).count();
            let value = i128::from_str_radix(std::str::from_utf8(&text[..digits]).ok()?, 8).ok()?;
            Some((value, digits))
        }
        _ => None,
    }
}

/// Value and length of `x{..}`, `o{..}` or `u{..}` after a backslash (C2y).
fn delimited(text: &[u8]) -> Option<(u32, usize)> {
    let close = text.iter().position(|&byte| byte == b'}')?;
    let radix = if text[0] == b'o' { 8 } else { 16 };
    let value = u32::from_str_radix(str::from_utf8(&text[2..close]).ok()?, radix).ok()?;
    Some((value, close + 1))
}

/// The code units and element type of a possibly concatenated string literal, without the
/// terminator. Returns `None` for mixed encodings and unknown escape sequences.
pub fn string(text: &str, wchar: IntTy) -> Option<(Vec<i128>, IntTy)> {
    let text = spliced(text);
    let mut parts = Vec::new();
    let mut kind = "";
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        if let Some(comment) = rest.strip_prefix("/*") {
            rest = comment.split_once("*/")?.1.trim_start();
            continue;
        }
        // A comment or line marker between adjacent literals.
        if rest.starts_with("//") || rest.starts_with('#') {
            rest = rest.split_once('\n')?.1.trim_start();
            continue;
        }
        let (prefix, body) = rest.split_once('"')?;
        let length = end_of_string(body)?;
        match prefix.trim_end() {
            "" => {}
            prefix @ ("u8" | "L" | "u" | "U") if kind.is_empty() || kind == prefix => kind = prefix,
            _ => return None,
        }
        parts.push(&body[..length]);
        rest = body[length + 1..].trim_start();
    }
    let ty = match kind {
        "" => IntTy { bits: 8, signed: true },
        "u8" => IntTy { bits: 8, signed: false },
        "L" => wchar,
        "u" => IntTy { bits: 16, signed: false },
        _ => IntTy { bits: 32, signed: false },
    };
    let mut units = Vec::new();
    for part in parts {
        units.extend(characters(part, ty.bits)?);
    }
    Some((units.into_iter().map(|unit| ty.wrap(unit)).collect(), ty))
}

/// The text without line splices (C11 5.1.1.2).
pub fn spliced(text: &str) -> std::borrow::Cow<'_, str> {
    if text.contains("\\\n") || text.contains("\\\r\n") {
        return text.replace("\\\r\n", "").replace("\\\n", "").into();
    }
    text.into()
}

/// The offset of the first unescaped `"` in `text`, which starts just after the opening quote of a
/// string literal.
pub(crate) fn end_of_string(text: &str) -> Option<usize> {
    let mut escaped = false;
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            _ if escaped => escaped = false,
            b'\\' => escaped = true,
            b'"' => return Some(at),
            _ => {}
        }
    }
    None
}

/// Encodes the body of a literal as code units of width `bits`: UTF-8, UTF-16 or UTF-32.
pub fn characters(text: &str, bits: u32) -> Option<Vec<i128>> {
    let mut units = Vec::new();
    let add = |units: &mut Vec<i128>, c: char| match bits {
        8 => units.extend(c.encode_utf8(&mut [0; 4]).bytes().map(i128::from)),
        16 => units.extend(c.encode_utf16(&mut [0; 2]).iter().copied().map(i128::from)),
        _ => units.push(i128::from(u32::from(c))),
    };
    let mut at = 0;
    while at < text.len() {
        let plain = text[at..].split('\\').next()?;
        if !plain.is_empty() {
            let bytes = plain_text::encode(plain);
            match bits {
                8 => units.extend(bytes.into_iter().map(i128::from)),
                // gcc rejects wide literals that are not UTF-8.
                _ => str::from_utf8(&bytes).ok()?.chars().for_each(|c| add(&mut units, c)),
            }
            at += plain.len();
            continue;
        }
        let rest = text.as_bytes().get(at + 1..)?;
        let (value, length) = match rest.first()? {
            b'u' if rest.get(1) == Some(&b'{') => {
                let (value, length) = delimited(rest)?;
                add(&mut units, char::from_u32(value)?);
                at += 1 + length;
                continue;
            }
            first @ (b'u' | b'U') => {
                let digits = if *first == b'u' { 4 } else { 8 };
                let digits = text.get(at + 2..at + 2 + digits)?;
                add(&mut units, char::from_u32(u32::from_str_radix(digits, 16).ok()?)?);
                at += 2 + digits.len();
                continue;
            }
            _ => escape(rest)?,
        };
        // The escape must fit into one code unit.
        if value >= 1 << bits {
            return None;
        }
        units.push(value);
        at += 1 + length;
    }
    Some(units)
}
