// SPDX-License-Identifier: Apache-2.0
//! A file that is open in the editor, and where the places of the saved file are in its buffer.
//!
//! The verifier reads the disk. The buffer may have unsaved changes, and the editor may have decoded
//! the file in another way than we do. Lines therefore correspond if their ASCII characters agree.

use std::cell::OnceCell;
use std::collections::HashMap;
use std::path::Path;

use lsp_types::{Position, Range, Uri};
use similar::{Algorithm, DiffTag};

use crate::places;

pub(crate) struct Document {
    pub(crate) uri: Uri,
    /// The lines on the disk, to which the results refer.
    saved: Vec<String>,
    /// The lines in the editor.
    buffer: Vec<String>,
    /// The line of the buffer for each saved line that is still there. Lines count from 0.
    moved: OnceCell<HashMap<usize, usize>>,
}

impl Document {
    /// A document without unsaved changes.
    pub(crate) fn new(uri: Uri, saved: Vec<String>) -> Self {
        Self { uri, buffer: saved.clone(), saved, moved: OnceCell::new() }
    }

    /// Replaces the text of the buffer.
    pub(crate) fn edit(&mut self, text: &str) {
        (self.buffer, self.moved) = (places::split(text), OnceCell::new());
    }

    /// Reads the `file` of the document again. Returns whether it has changed.
    pub(crate) fn reload(&mut self, file: &Path) -> bool {
        self.moved.take();
        let before = std::mem::replace(&mut self.saved, places::lines(file));
        before != self.saved
    }

    /// Whether the buffer has no unsaved changes.
    pub(crate) fn is_saved(&self) -> bool {
        ascii(&self.saved) == ascii(&self.buffer)
    }

    /// A line of the buffer; `None` if there are unsaved changes, to which no values apply.
    pub(crate) fn saved_line(&self, number: u32) -> Option<&str> {
        self.buffer.get(number as usize).filter(|_| self.is_saved()).map(String::as_str)
    }

    /// Where a `range` within a saved line is in the buffer; `None` if that line has been edited.
    pub(crate) fn locate(&self, range: Range) -> Option<Range> {
        let moved = self.moved.get_or_init(|| {
            let (old, new) = (ascii(&self.saved), ascii(&self.buffer));
            let steps = similar::capture_diff_slices(Algorithm::Myers, &old, &new);
            let kept = steps.iter().filter(|step| step.tag() == DiffTag::Equal);
            kept.flat_map(|step| step.old_range().zip(step.new_range())).collect()
        });
        let number = range.start.line as usize;
        let &line = moved.get(&number)?;
        let (old, new) = (&self.saved[number], &self.buffer[line]);
        let position = |at: Position| Position::new(line as u32, column(old, at.character, new));
        Some(Range::new(position(range.start), position(range.end)))
    }
}

fn ascii(lines: &[String]) -> Vec<String> {
    lines.iter().map(|line| line.chars().filter(char::is_ascii).collect()).collect()
}

/// The column of `new` for a column of `old`, in code units. Both have the same ASCII characters.
fn column(old: &str, units: u32, new: &str) -> u32 {
    if old == new {
        return units;
    }
    let before = old.bytes().take(places::byte_of(old, units)).filter(u8::is_ascii).count();
    let mut anchors = new.encode_utf16().zip(0..).filter(|&(unit, _)| unit < 0x80);
    anchors.nth(before).map_or(places::units_of(new, usize::MAX), |(_, column)| column)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(saved: &str, buffer: &str) -> Document {
        let mut document = Document::new("file:///p.c".parse().unwrap(), places::split(saved));
        document.edit(buffer);
        document
    }

    fn range(line: u32, start: u32, end: u32) -> Range {
        Range::new(Position::new(line, start), Position::new(line, end))
    }

    #[test]
    fn places_follow_unsaved_changes() {
        let document = document("a = 1;\nb = 2;\n", "// new\n\na = 1;\nb = 3;\n");
        assert_eq!(document.locate(range(0, 2, 3)), Some(range(2, 2, 3)));
        assert_eq!((document.locate(range(1, 2, 3)), document.saved_line(0)), (None, None));
    }

    #[test]
    fn another_decoding_is_no_change() {
        let document = document("/* ¤¢ */ t[i];", "\u{feff}/* あ😀 */ t[i];\r\n");
        assert!(document.is_saved());
        assert_eq!(document.locate(range(0, 9, 13)), Some(range(0, 11, 15)));
    }
}
