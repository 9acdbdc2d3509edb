// SPDX-License-Identifier: Apache-2.0
//! Edits of C text, for programs that are printed for a person or for another tool.

use std::cmp::Reverse;
use std::ops::Range;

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

/// Text to insert before and after a range.
#[derive(Clone, Debug)]
pub struct Wrapper {
    /// The range in bytes.
    pub range: Range<usize>,
    /// The text to insert before the range.
    pub open: String,
    /// The text to insert after the range.
    pub close: String,
}

/// The edits that insert the opening and closing texts of `wrappers`, sorted by offset. The ranges
/// must be properly nested. Of the wrappers around the same range, the earlier ones are further
/// out.
pub fn wrapping<'w>(wrappers: impl IntoIterator<Item = &'w Wrapper>) -> Vec<Edit> {
    let mut wrappers = Vec::from_iter(wrappers);
    wrappers.sort_by_key(|wrapper| (wrapper.range.start, Reverse(wrapper.range.end)));
    let insert = |at, text: &String| Edit { at, replaced: 0, text: text.clone() };
    let closing = wrappers.iter().rev().filter(|wrapper| !wrapper.close.is_empty());
    let closing = closing.map(|wrapper| insert(wrapper.range.end, &wrapper.close));
    let opening = wrappers.iter().map(|wrapper| insert(wrapper.range.start, &wrapper.open));
    let mut edits = Vec::from_iter(closing.chain(opening));
    edits.sort_by_key(|edit| edit.at);
    edits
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
