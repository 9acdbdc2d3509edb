// SPDX-License-Identifier: Apache-2.0
//! Patches that apply to a file as it is stored. All texts are [lossless](plain_text).

use plain_text::c_string;
use similar::TextDiff;

/// The UTF-8 byte order mark.
const MARK: &str = "\u{feff}";

/// The `edited` text of a file with the byte order mark and the CRLF of its `stored` contents.
pub fn in_form_of(stored: &str, edited: &str) -> String {
    let mark = if stored.starts_with(MARK) { MARK } else { "" };
    let lines = stored.matches('\n').count();
    match lines > 0 && stored.matches("\r\n").count() == lines {
        true => mark.to_owned() + &edited.replace("\r\n", "\n").replace('\n', "\r\n"),
        false => mark.to_owned() + edited,
    }
}

/// A unified diff of the file `name`, to be applied with `patch -p1`.
pub fn unified_diff(name: &str, old: &str, new: &str) -> String {
    let path = |side: &str| {
        let needs_quotes = name.contains(|c: char| c <= ' ' || "\"\\\x7f".contains(c));
        let path = format!("{side}/{name}");
        if needs_quotes { c_string(&path) } else { path }
    };
    // For `patch`, a carriage return ends no line.
    let [old, new] = [old, new].map(|text| Vec::from_iter(text.split_inclusive('\n')));
    let diff = TextDiff::configure().newline_terminated(true).diff_slices(&old, &new);
    diff.unified_diff().header(&path("a"), &path("b")).to_string()
}
