// SPDX-License-Identifier: Apache-2.0
//! Edits of C text, for programs that are printed for a person or for another tool.

/// Replaces `replaced` bytes at offset `at` with `text`.
#[derive(Clone, Debug)]
pub struct Edit {
    /// The offset in bytes.
    pub at: usize,
    /// The number of bytes that are removed; 0 for an insertion.
    pub replaced: usize,
    /// The new text.
    pub text: String,
}

/// A text after edits that do not overlap. Those at one offset are made in the given order.
pub fn applied(text: &str, mut edits: Vec<Edit>) -> String {
    edits.sort_by_key(|edit| edit.at);
    let mut result = String::new();
    let mut done = 0;
    for edit in edits {
        result.push_str(&text[done..edit.at]);
        result.push_str(&edit.text);
        done = edit.at + edit.replaced;
    }
    result + &text[done..]
}
