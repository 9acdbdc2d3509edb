// SPDX-License-Identifier: Apache-2.0
//! The dictionaries of libFuzzer and AFL++: one token a line, as `name="value"` or `"value"`.
//!
//! ```
//! use test_case::dictionary;
//!
//! let tokens = dictionary::parse("# GIF\nmagic@1=\"GIF8\\x39a\"\n\"\\\"\"").unwrap();
//! assert_eq!(dictionary::print(&tokens), "\"GIF89a\"\n\"\\\"\"\n");
//! ```

use crate::Bytes;

/// The error for a line of a fuzzer dictionary that cannot be parsed as a token.
#[derive(Debug, thiserror::Error)]
#[error("expected name=\"value\" or \"value\", with the escapes \\\\, \\\" and \\xAB")]
pub struct MalformedLine {
    /// The line number, counted from 1.
    pub line: usize,
}

/// Parses the [lossless text](plain_text) of a dictionary in the format of libFuzzer and AFL++ into its tokens.
///
/// # Errors
/// At the first line that is neither a token nor empty nor a comment.
pub fn parse(text: &str) -> Result<Vec<Bytes>, MalformedLine> {
    let text = plain_text::encode(text);
    let lines = (1..).zip(text.split(|&byte| byte == b'\n').map(<[u8]>::trim_ascii));
    let tokens = lines.filter(|(_, text)| !text.is_empty() && !text.starts_with(b"#"));
    tokens.map(|(line, text)| token(text).ok_or(MalformedLine { line })).collect()
}

fn token(line: &[u8]) -> Option<Bytes> {
    let start = line.iter().position(|&byte| byte == b'"')?;
    let (mut rest, mut token) = (line[start + 1..].strip_suffix(b"\"")?, Vec::new());
    loop {
        let (byte, tail) = match rest {
            [] => return Some(token.into()),
            [b'\\', escaped @ (b'\\' | b'"'), tail @ ..] => (*escaped, tail),
            [b'\\', b'x', high, low, tail @ ..] => {
                let digit = |digit: &u8| char::from(*digit).to_digit(16);
                ((digit(high)? * 16 + digit(low)?) as u8, tail)
            }
            [b'\\', ..] => return None,
            [byte, tail @ ..] => (*byte, tail),
        };
        token.push(byte);
        rest = tail;
    }
}

/// Formats `tokens` as a dictionary file for libFuzzer and AFL++.
pub fn print(tokens: &[Bytes]) -> String {
    let escape = |&byte: &u8| match byte {
        b'\\' | b'"' => format!("\\{}", char::from(byte)),
        b' '..=b'~' => char::from(byte).to_string(),
        _ => format!("\\x{byte:02x}"),
    };
    tokens
        .iter()
        .map(|token| format!("\"{}\"\n", String::from_iter(token.iter().map(escape))))
        .collect()
}
