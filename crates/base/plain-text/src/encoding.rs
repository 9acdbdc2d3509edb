// SPDX-License-Identifier: Apache-2.0
//! Lossless conversion between bytes and text.
//!
//! C sources and paths need not be UTF-8, and gcc copies the bytes of narrow literals unchanged. As in PEP
//! 383 (von Löwis, 2009), each undecodable byte becomes an escape character. Rust strings cannot
//! hold surrogates, so the escapes are U+10FF80 to U+10FFFF of the last private-use plane; where
//! these occur in the input, their own bytes are escaped.

use std::borrow::Cow;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::PathBuf;

const ESCAPES: u32 = 0x10_FF00;

/// Decodes bytes as UTF-8 without loss: each invalid byte becomes a reserved
/// escape character. [`encode`] is the inverse.
pub fn decode(bytes: &[u8]) -> String {
    if bytes.is_ascii() {
        return str::from_utf8(bytes).expect("ASCII is UTF-8").to_owned();
    }
    let escape = |byte: u8| char::from_u32(ESCAPES + u32::from(byte)).expect("a scalar value");
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        if chunk.valid().is_ascii() {
            text.push_str(chunk.valid());
        } else {
            for c in chunk.valid().chars() {
                match escaped_byte(c) {
                    Some(_) => text.extend(c.encode_utf8(&mut [0; 4]).bytes().map(escape)),
                    None => text.push(c),
                }
            }
        }
        text.extend(chunk.invalid().iter().copied().map(escape));
    }
    text
}

/// Encodes text as UTF-8, but turns the escape characters of `decode` back into the bytes that they
/// stand for.
pub fn encode(text: &str) -> Vec<u8> {
    if text.is_ascii() {
        return text.into();
    }
    let mut bytes = Vec::with_capacity(text.len());
    for c in text.chars() {
        match escaped_byte(c) {
            Some(byte) => bytes.push(byte),
            None => bytes.extend(c.encode_utf8(&mut [0; 4]).bytes()),
        }
    }
    bytes
}

/// The non-ASCII byte for which `decode` uses `c` as an escape character; `None` for an ordinary
/// character.
fn escaped_byte(c: char) -> Option<u8> {
    u8::try_from(u32::from(c).checked_sub(ESCAPES)?).ok().filter(|byte| !byte.is_ascii())
}

/// The lossless text of a path or an argument.
pub fn from_os(name: impl AsRef<OsStr>) -> String {
    decode(name.as_ref().as_bytes())
}

/// The argument for which lossless `text` stands.
pub fn to_os(text: impl AsRef<str>) -> OsString {
    OsString::from_vec(encode(text.as_ref()))
}

/// The path for which lossless `text` stands.
pub fn to_path(text: impl AsRef<str>) -> PathBuf {
    to_os(text).into()
}

/// Lossless `text` for a reader: each escape character becomes the letter that its byte is in
/// Latin-1. The number of characters stays the same.
pub fn readable(text: &str) -> Cow<'_, str> {
    if text.is_ascii() || !text.chars().any(|c| escaped_byte(c).is_some()) {
        return text.into();
    }
    text.chars().map(|c| escaped_byte(c).map_or(c, char::from)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn round_trip(before: Vec<u8>, after: Vec<u8>) {
            let bytes = [&before, "é\u{10FFB0}".as_bytes(), &after].concat();
            assert_eq!(encode(&decode(&bytes)), bytes);
            assert_eq!(to_path(from_os(OsStr::from_bytes(&bytes))).as_os_str().as_bytes(), bytes);
        }
    }

    #[test]
    fn latin_1_and_utf_8_read_alike() {
        assert_eq!(readable(&decode(b"M\xfcller, M\xc3\xbcller")), "Müller, Müller");
    }
}
