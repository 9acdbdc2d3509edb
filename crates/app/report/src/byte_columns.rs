// SPDX-License-Identifier: Apache-2.0
//! Columns in bytes of the file, as `--json` states them.

use std::cell::RefCell;
use std::collections::HashMap;

use cfa::Location;
use plain_text::encode;

use crate::source::{Excerpt, text_on_disk};

/// The column in bytes at which an excerpt starts.
pub(crate) fn of_excerpt(at: &Excerpt) -> u32 {
    widened(&at.line, at.location.column)
}

/// Converts the columns of locations, for which it reads their files.
#[derive(Default)]
pub(crate) struct ByteColumns {
    /// The lines of each file that are not ASCII, by their numbers.
    files: RefCell<HashMap<String, HashMap<u32, String>>>,
}

impl ByteColumns {
    pub(crate) fn of(&self, at: &Location) -> u32 {
        let mut files = self.files.borrow_mut();
        let lines = files.entry(at.file.clone()).or_insert_with(|| {
            let text = text_on_disk(&at.file).unwrap_or_default();
            let wide = (1..).zip(text.lines()).filter(|(_, line)| !line.is_ascii());
            wide.map(|(number, line)| (number, line.to_owned())).collect()
        });
        lines.get(&at.line).map_or(at.column, |line| widened(line, at.column))
    }
}

/// The column in bytes for a `column` in characters of a `line`.
fn widened(line: &str, column: u32) -> u32 {
    let before = line.chars().take((column as usize).saturating_sub(1));
    let further = |c: char| encode(c.encode_utf8(&mut [0; 4])).len() as u32 - 1;
    column + before.filter(|c| !c.is_ascii()).map(further).sum::<u32>()
}
