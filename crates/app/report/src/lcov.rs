// SPDX-License-Identifier: Apache-2.0
//! Line and function coverage as a tracefile of LCOV.
//!
//! `lcov` merges a tracefile with one from gcov only if both name a file by the same absolute path,
//! and if each function with a reached line is listed, at the line of its name. The last line of a
//! function is left out, since only lcov 2 reads it; that version derives the line, with a warning.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use c_syntax::{Token, tokenize};
use cfa::{CheckedModule, Span};
use plain_text::one_line;

/// The coverage of one source file.
#[derive(Clone, Debug, Default)]
pub struct FileCoverage {
    /// The count of each line with code.
    pub lines: BTreeMap<u32, usize>,
    /// The count of each function, by the line of its name and that name. The line is among `lines`.
    pub functions: BTreeMap<(u32, String), usize>,
}

impl FileCoverage {
    /// The number of lines whose count is not 0.
    pub fn reached_lines(&self) -> usize {
        self.lines.values().filter(|&&count| count > 0).count()
    }

    /// The record of a tracefile for the source file at `path`.
    pub fn record(&self, path: &Path) -> String {
        // genhtml opens the file, so the bytes of its name stay.
        let name = plain_text::from_os(absolute(path)).replace(char::is_control, "?");
        let mut text = format!("TN:\nSF:{}\n", name);
        for (line, name) in self.functions.keys() {
            text += &format!("FN:{line},{}\n", one_line(name));
        }
        for ((_, name), count) in &self.functions {
            text += &format!("FNDA:{count},{}\n", one_line(name));
        }
        let entered = self.functions.values().filter(|&&count| count > 0).count();
        text += &format!("FNF:{}\nFNH:{entered}\n", self.functions.len());
        for (line, count) in &self.lines {
            text += &format!("DA:{line},{count}\n");
        }
        text + &format!("LF:{}\nLH:{}\nend_of_record\n", self.lines.len(), self.reached_lines())
    }
}

/// The span of a function's `name` within its `definition`; `None` for a generated function.
pub fn name_span(checked: &CheckedModule, name: &str, definition: Span) -> Option<Span> {
    let tokens = tokenize(checked.text(definition));
    // The tag of the result type may have the same name.
    let is_declarator =
        |pair: &&[Token<'_>]| pair[0].text == name && matches!(pair[1].text, "(" | ")");
    let start = definition.start + tokens.windows(2).find(is_declarator)?[0].start as u32;
    Some(Span { start, end: start + name.len() as u32, ..definition })
}

/// The absolute path without `..`. Like `lcov`, this follows no symbolic links.
fn absolute(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for component in std::env::current_dir().unwrap_or_default().join(path).components() {
        if component == Component::ParentDir {
            result.pop();
        } else {
            result.push(component);
        }
    }
    result
}
