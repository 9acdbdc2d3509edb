// SPDX-License-Identifier: Apache-2.0
//! The form of `#embed` that gcc leaves in preprocessed text (GCC manual, "Binary Resource
//! Inclusion").

use std::fmt::Write;

const DIRECTIVE: &str = "#embed \".\" __gnu__::__base64__(";

/// Replaces each `#embed` directive that gcc leaves in preprocessed text by the list of its bytes.
/// Line numbers stay the same. A malformed directive is kept, and is reported by the parser.
pub fn expand_embedded_data(text: String) -> String {
    if !text.contains(DIRECTIVE) {
        return text;
    }
    let (mut result, mut done) = (String::new(), 0);
    for (start, _) in text.match_indices(DIRECTIVE) {
        let starts_line = start == 0 || text[..start].ends_with('\n');
        if let Some((operand, _)) = text[start + DIRECTIVE.len()..].split_once(')')
            && let Some(bytes) = decode(operand).filter(|bytes| starts_line && !bytes.is_empty())
        {
            result.push_str(&text[done..start]);
            for byte in bytes {
                write!(result, "{byte},").expect("writing to a string succeeds");
            }
            result.pop();
            result.extend(operand.matches('\n'));
            done = start + DIRECTIVE.len() + operand.len() + 1;
        }
    }
    result + &text[done..]
}

/// The bytes of string literals in base64 (RFC 4648).
fn decode(literals: &str) -> Option<Vec<u8>> {
    let (mut bytes, mut buffer, mut bits) = (Vec::new(), 0u32, 0);
    for character in literals.bytes() {
        let digit = match character {
            b'A'..=b'Z' => character - b'A',
            b'a'..=b'z' => character - b'a' + 26,
            b'0'..=b'9' => character - b'0' + 52,
            b'+' => 62,
            b'/' => 63,
            b'=' | b'"' | b'\\' | b' ' | b'\r' | b'\n' => continue,
            _ => return None,
        };
        buffer = buffer << 6 | u32::from(digit);
        bits += 6;
        if bits >= 8 {
            bits -= 8;
            bytes.push((buffer >> bits) as u8);
        }
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directives_become_lists_on_the_same_lines() {
        let text = format!("{{ 1,\n{DIRECTIVE} \\\n\"AP8r\" \\\n\"/w==\")\n,2 }}");
        assert_eq!(expand_embedded_data(text), "{ 1,\n0,255,43,255\n\n\n,2 }");
    }

    #[test]
    fn other_text_is_kept() {
        for text in [format!("{DIRECTIVE}\"A?\")"), format!("// {DIRECTIVE}\"AAAA\")")] {
            assert_eq!(expand_embedded_data(text.clone()), text);
        }
    }
}
