// SPDX-License-Identifier: Apache-2.0
//! Lossless conversion between the bytes of a source file and its text.
//!
//! C sources need not be UTF-8, and gcc copies the bytes of narrow literals unchanged. As in PEP
//! 383 (von Löwis, 2009), each undecodable byte becomes an escape character. Rust strings cannot
//! hold surrogates, so the escapes are U+10FF80 to U+10FFFF of the last private-use plane; where
//! these occur in the input, their own bytes are escaped.

const ESCAPES: u32 = 0x10_FF00;

/// Decodes the bytes of a source file as UTF-8 without loss: each invalid byte becomes a reserved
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
pub(crate) fn escaped_byte(c: char) -> Option<u8> {
    u8::try_from(u32::from(c).checked_sub(ESCAPES)?).ok().filter(|byte| !byte.is_ascii())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::location::LineTable;

    proptest::proptest! {
        #[test]
        fn round_trip(before: Vec<u8>, after: Vec<u8>) {
            let bytes = [&before, "é\u{10FFB0}".as_bytes(), &after].concat();
            assert_eq!(encode(&decode(&bytes)), bytes);
        }
    }

    #[test]
    fn columns_count_the_bytes_of_the_file() {
        let text = decode(b"\xb0\n\xb0\xc3\xa9x");
        let at = text.find('x').unwrap();
        assert_eq!(LineTable::new(&text, false).place(at as u32), (None, 2, 4));
    }
}
