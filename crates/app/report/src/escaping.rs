// SPDX-License-Identifier: Apache-2.0
//! Prepares [lossless text](plain_text), such as names of files and source code, for readers.

use std::borrow::Cow;

use itertools::Itertools;
use plain_text::{for_terminal, one_line, readable};
use serde_json::Value;

/// Makes each of the `lines` one line that controls no terminal. Tabs stay.
pub(crate) fn escape_lines(lines: &mut [String]) {
    for line in lines {
        if !line.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
            *line = line.split('\t').map(one_line).join("\t");
        }
        if let Cow::Owned(defused) = for_terminal(line) {
            *line = defused;
        }
    }
}

/// A line of source `code` for a terminal, with as many characters. The renderer of diagnostics
/// has its own symbols for the control characters of ASCII.
pub(crate) fn code_line(code: &str) -> String {
    let is_active = |c: char| !c.is_ascii() && one_line(c.encode_utf8(&mut [0; 4])).is_ascii();
    readable(code).replace(is_active, "\u{fffd}")
}

/// `value` with [readable] strings and keys.
pub(crate) fn readable_json(mut value: Value) -> Value {
    make_readable(&mut value);
    value
}

fn make_readable(value: &mut Value) {
    match value {
        Value::String(text) if !text.is_ascii() => *text = readable(text).into_owned(),
        Value::Array(elements) => elements.iter_mut().for_each(make_readable),
        Value::Object(members) => {
            members.values_mut().for_each(make_readable);
            if !members.keys().all(|key| key.is_ascii()) {
                let all = std::mem::take(members).into_iter();
                members.extend(all.map(|(key, value)| (readable(&key).into_owned(), value)));
            }
        }
        _ => {}
    }
}
