// SPDX-License-Identifier: Apache-2.0
//! Source locations and line tables.

use std::fmt;

use plain_text::{from_c_string, one_line};

/// A source location.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Location {
    /// The name of the file, as [lossless text](plain_text).
    pub file: String,
    /// The line, from 1.
    pub line: u32,
    /// The column in characters, from 1.
    pub column: u32,
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", one_line(&self.file), self.line, self.column)
    }
}

/// Where the lines of a text start, and which lines of which files they come from.
#[derive(Clone, Debug)]
pub struct LineTable {
    starts: Vec<u32>,
    /// The offsets of the bytes that do not begin a character.
    continuations: Vec<u32>,
    /// For each line marker: the next line's 0-based index, its presumed number and its file.
    markers: Vec<(usize, u32, Option<String>)>,
}

impl LineTable {
    /// Indexes the lines of `text`. If `line_markers` is set, markers such as `# 12 "a.c"`
    /// determine the file names and line numbers.
    pub fn new(text: &str, line_markers: bool) -> Self {
        let ends = text.bytes().enumerate().filter(|(_, byte)| *byte == b'\n');
        let starts = std::iter::once(0)
            .chain(
                ends.map(|(at, _)| u32::try_from(at + 1).expect("sources are shorter than 4 GiB")),
            )
            .collect();
        let mut current = None;
        let marked = |(line, text): (usize, &str)| {
            let (number, file) = line_marker(text)?;
            current = file.or(current.take());
            Some((line + 1, number, current.clone()))
        };
        let markers = if line_markers {
            text.lines().enumerate().filter_map(marked).collect()
        } else {
            Vec::new()
        };
        let mut continuations = Vec::new();
        if !text.is_ascii() {
            let offsets = 0..text.len() as u32;
            continuations.extend(offsets.filter(|&at| !text.is_char_boundary(at as usize)));
        }
        Self { starts, continuations, markers }
    }

    /// Line and column of a byte, both from 1, and the file if a line marker tells it. The column
    /// is that of the text, which the expansion of macros may have changed.
    pub fn place(&self, at: u32) -> (Option<&str>, u32, u32) {
        let line = self.starts.partition_point(|start| *start <= at) - 1;
        let index = |at: u32| at - self.continuations.partition_point(|&it| it <= at) as u32;
        let column = index(at) - index(self.starts[line]) + 1;
        let number = |line: usize| u32::try_from(line).expect("fewer lines than bytes");
        let marker = self.markers.partition_point(|(first, ..)| *first <= line);
        match marker.checked_sub(1).map(|marker| &self.markers[marker]) {
            Some((first, there, file)) => {
                (file.as_deref(), there.saturating_add(number(line - first)), column)
            }
            None => (None, number(line + 1), column),
        }
    }

    /// The location of a byte offset in the named source.
    pub fn location(&self, name: &str, at: u32) -> Location {
        let (file, line, column) = self.place(at);
        Location { file: file.unwrap_or(name).to_owned(), line, column }
    }
}

/// Number and file of a line marker: `# 12 "a.c" 2`, `#line 12 "a.c"`, `#line 12`.
fn line_marker(line: &str) -> Option<(u32, Option<String>)> {
    let rest = line.trim_start().strip_prefix('#')?.trim_start();
    let rest = rest.strip_prefix("line").unwrap_or(rest).trim_start();
    let Some((number, rest)) = rest.trim_end().split_once(char::is_whitespace) else {
        return Some((rest.trim_end().parse().ok()?, None));
    };
    let name = rest.trim_start().strip_prefix('"')?;
    let name = &name[..name.rfind('"')?];
    Some((number.parse().ok()?, Some(from_c_string(name))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_count_characters() {
        let text = plain_text::decode(b"\xb0\n\xb0\xc3\xa9x");
        let at = text.find('x').unwrap();
        assert_eq!(LineTable::new(&text, false).place(at as u32), (None, 2, 3));
    }

    #[test]
    fn line_markers_are_followed() {
        let text = "# 1 \"a.c\"\n# 1 \"/usr/include/x.h\" 1 3\nint x;\n\n# 2 \"a.c\" 2\nint y;\n  int z;\n";
        let at = |part: &str| u32::try_from(text.find(part).unwrap()).unwrap();
        let place = |part: &str, markers| {
            LineTable::new(text, markers).location("a.i", at(part)).to_string()
        };
        assert_eq!(place("int x", true), "/usr/include/x.h:1:1");
        assert_eq!(place("int y", true), "a.c:2:1");
        assert_eq!(place("int z", true), "a.c:3:3");
        assert_eq!(place("int z", false), "a.i:7:3");
    }
}
