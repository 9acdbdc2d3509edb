// SPDX-License-Identifier: Apache-2.0
//! Text within C, XML and CSV.

use std::borrow::Cow;

use crate::{decode, encode, one_line, readable};

/// `text` within one line of a C comment of either form. It neither ends the comment nor joins the
/// next line to it.
pub fn c_comment(text: &str) -> String {
    let text = one_line(text).replace("*/", "*\\/").replace("/*", "/\\*").replace("??/", "?\\?/");
    if text.trim_end().ends_with('\\') { text + "." } else { text }
}

/// A string literal of C with the bytes of lossless `text`, as `#line` takes it.
pub fn c_string(text: &str) -> String {
    let mut literal = String::from('"');
    for byte in encode(text) {
        match byte {
            b'"' | b'\\' => literal.extend(['\\', byte.into()]),
            // Two question marks would begin a trigraph.
            b'?' if literal.ends_with('?') => literal += "\\?",
            b' '..=b'~' => literal.push(byte.into()),
            _ => literal += &format!("\\{byte:03o}"),
        }
    }
    literal + "\""
}

/// The lossless text between the quotation marks of a line marker or of a [`c_string`]. Compilers
/// escape the backslash, the quotation mark, line breaks and tabs, and other bytes in octal.
pub fn from_c_string(body: &str) -> String {
    if !body.contains('\\') {
        return body.into();
    }
    let (escaped, mut bytes) = (encode(body), Vec::new());
    let mut rest = &escaped[..];
    loop {
        let (byte, tail) = match *rest {
            [] => return decode(&bytes),
            [b'\\', high @ b'0'..=b'3', middle @ b'0'..=b'7', low @ b'0'..=b'7', ref tail @ ..] => {
                ((high & 7) << 6 | (middle & 7) << 3 | low & 7, tail)
            }
            [b'\\', b'n', ref tail @ ..] => (b'\n', tail),
            [b'\\', b't', ref tail @ ..] => (b'\t', tail),
            [b'\\', byte @ (b'\\' | b'"' | b'?'), ref tail @ ..] | [byte, ref tail @ ..] => {
                (byte, tail)
            }
        };
        bytes.push(byte);
        rest = tail;
    }
}

/// `text` without the characters that XML 1.0 forbids even as references. The writer of the
/// document still has to escape markup.
pub fn xml_characters(text: &str) -> Cow<'_, str> {
    let is_forbidden = |c: char| c < ' ' && !"\t\n\r".contains(c) || "\u{fffe}\u{ffff}".contains(c);
    let text = readable(text);
    if text.contains(is_forbidden) { text.replace(is_forbidden, "\u{fffd}").into() } else { text }
}

/// `text` as a cell that a spreadsheet does not take for a formula. The writer of the table still
/// has to quote it.
pub fn csv_cell(text: &str) -> Cow<'_, str> {
    let is_formula = text.starts_with(['\t', '\r'])
        || text.trim_start().starts_with(['=', '+', '-', '@']) && text.parse::<f64>().is_err();
    if is_formula { format!("'{}", readable(text)).into() } else { readable(text) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_within_c() {
        assert_eq!(c_comment("a*/*/b\n\\ "), "a*\\/\\*\\/b\\n\\ .");
        assert_eq!(c_string(&crate::decode(b"\"\\\n\xfc1??/")), r#""\"\\\012\3741?\?/""#);
    }

    proptest::proptest! {
        #[test]
        fn a_string_literal_is_read_back(bytes: Vec<u8>) {
            let literal = c_string(&decode(&bytes));
            assert_eq!(encode(&from_c_string(&literal[1..literal.len() - 1])), bytes);
        }
    }

    #[test]
    fn text_stays_within_xml_and_csv() {
        assert_eq!(xml_characters("a\x1b\n<\u{ffff}"), "a\u{fffd}\n<\u{fffd}");
        let cells = ["=1+1", " @a", "-1+x", "-1.5", "a=b"].map(csv_cell);
        assert_eq!(cells, ["'=1+1", "' @a", "'-1+x", "-1.5", "a=b"]);
    }
}
