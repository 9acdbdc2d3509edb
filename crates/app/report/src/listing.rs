// SPDX-License-Identifier: Apache-2.0
//! The lines of code of one version of a program, as the user wrote them. A baseline refers to them by their rows.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;

use baseline::{Line, Site};
use cfa::{CheckedModule, Location, Span};
use itertools::Itertools;

use crate::source::{Excerpt, tokens};

const OPERATORS: [&str; 21] = [
    "->", "++", "--", "<<", ">>", "<=", ">=", "==", "!=", "&&", "||", "+=", "-=", "*=", "/=", "%=",
    "&=", "|=", "^=", "<<=", ">>=",
];

/// The lines of some files that have code, with an index.
#[derive(Clone, Default)]
pub struct Listing {
    /// The lines, file by file.
    pub lines: Vec<Line>,
    /// The name in `lines` for each spelling of a file in a [`Location`].
    names: HashMap<String, Arc<str>>,
    rows: HashMap<(Arc<str>, u32), usize>,
}

impl Listing {
    /// Adds the file that locations call `spelling`, unless another spelling has the same `name`.
    pub fn add_file(&mut self, spelling: &str, name: &str, text: &str) {
        let is_known = self.names.values().any(|known| **known == *name);
        self.names.insert(spelling.into(), name.into());
        if is_known {
            return;
        }
        let mut is_in_comment = false;
        for (number, mut line) in (1..).zip(text.lines()) {
            if is_in_comment {
                let Some((_, rest)) = line.split_once("*/") else { continue };
                line = rest;
            }
            let tokens = with_operators(line);
            is_in_comment = opens_comment(&line[tokens.last().map_or(0, |last| last.end)..]);
            if !tokens.is_empty() {
                self.add_line(spelling, number, line, tokens);
            }
        }
    }

    fn add_line(&mut self, spelling: &str, number: u32, text: &str, tokens: Vec<Range<usize>>) {
        let name = self.names.entry(spelling.into()).or_insert_with(|| spelling.into());
        self.rows.insert((Arc::clone(name), number), self.lines.len());
        let tokens = tokens.into_iter().map(|token| &text[token]);
        self.lines.push(Line::new(Arc::clone(name), number, tokens));
    }

    /// Appends the lines of the `operations` that no file has, such as those of a generated harness. Marks the lines
    /// of the functions of `checked`.
    pub fn complete<'e>(
        &mut self,
        checked: &CheckedModule,
        operations: impl Iterator<Item = &'e Excerpt>,
    ) {
        let missing = operations.filter(|it| self.row(&it.location).is_none());
        for operation in missing.sorted_by_key(|it| &it.location) {
            if self.row(&operation.location).is_none() {
                let Excerpt { location, line, .. } = operation;
                self.add_line(&location.file, location.line, line, with_operators(line));
            }
        }
        let defined =
            checked.module.funcs.iter().filter(|it| it.body.is_some() && checked.is_users(it.span));
        for function in defined {
            for (index, row) in
                self.rows_of_function(checked, function.span).into_iter().enumerate()
            {
                self.lines[row].is_in_function = true;
                self.lines[row].starts_function |= index == 0;
            }
        }
    }

    /// The rows of the function with this `span`, its first row first, and some repeatedly. Its body may have lines of
    /// other files, such as the actions of a grammar.
    pub fn rows_of_function(&self, checked: &CheckedModule, span: Span) -> Vec<usize> {
        let (mut rows, mut offset) = (Vec::from_iter(self.rows_of(checked, span)), span.start);
        let (table, source) =
            (&checked.lines[span.file as usize], &checked.sources[span.file as usize]);
        for line in checked.text(span).split_inclusive('\n') {
            if !line.trim().is_empty() && !line.starts_with('#') {
                let (file, number, _) = table.place(offset);
                rows.extend(self.row_of_line(file.unwrap_or(&source.name), number));
            }
            offset += line.len() as u32;
        }
        rows
    }

    /// The names of the files, some of them repeatedly.
    pub fn files(&self) -> impl Iterator<Item = &str> {
        self.names.values().map(|name| &**name)
    }

    /// The row of the line at `location`, if the line is listed.
    pub fn row(&self, location: &Location) -> Option<usize> {
        self.row_of_line(&location.file, location.line)
    }

    /// The row of the line with a `number` in the file that locations call `spelling`.
    pub fn row_of_line(&self, spelling: &str, number: u32) -> Option<usize> {
        self.rows.get(&(Arc::clone(self.names.get(spelling)?), number)).copied()
    }

    /// The rows from the start of `span` to its end; only the first if the span ends in another file.
    pub fn rows_of(&self, checked: &CheckedModule, span: Span) -> Range<usize> {
        let row = |start| self.row(&checked.location(Span { start, ..span }));
        let Some(first) = row(span.start) else { return 0..0 };
        let last = row(span.end.saturating_sub(1).max(span.start));
        let last = last.filter(|&last| self.lines[last].file == self.lines[first].file);
        first..last.unwrap_or(first).max(first) + 1
    }

    /// Where the check of an `operation` with this `rule` is, if its line is listed.
    pub fn site<'r>(&self, operation: &Excerpt, rule: &'r str) -> Option<Site<'r>> {
        let (row, all) = (self.row(&operation.location)?, with_operators(&operation.line));
        // The line may start with the end of a comment.
        let skipped = all.len().saturating_sub(self.lines[row].tokens().count());
        let index = |byte| all.partition_point(|token| token.start < byte).saturating_sub(skipped);
        Some(Site { row, tokens: [operation.range.start, operation.range.end].map(index), rule })
    }
}

/// Whether a comment is open at the end of `tail`, which has only comments and spaces.
fn opens_comment(mut tail: &str) -> bool {
    while let Some(comment) = tail.trim_start().strip_prefix("/*") {
        let Some((_, rest)) = comment.split_once("*/") else { return true };
        tail = rest;
    }
    false
}

/// The tokens of a line, in which an operator of several characters is one.
pub(crate) fn with_operators(text: &str) -> Vec<Range<usize>> {
    let merge = |first: Range<usize>, second: Range<usize>| {
        let both = first.start..second.end;
        let is_operator = OPERATORS.contains(&&text[both.clone()]);
        if is_operator { Ok(both) } else { Err((first, second)) }
    };
    tokens(text, 0..text.len()).into_iter().coalesce(merge).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_and_spacing_are_left_out() {
        let mut listing = Listing::default();
        listing.add_file(
            "./a.c",
            "a.c",
            "a+=1; /* it's\n\nx; */ f(\"/* \"); // end\n  /* one */ /* two\n*/",
        );
        listing.add_file("a.c", "a.c", "again");
        let lines = Vec::from_iter(listing.lines.iter().map(|it| (it.number, &*it.text)));
        assert_eq!(lines, [(1, "a += 1 ;"), (3, "f ( \"/*\\x20\" ) ;")]);
        assert_eq!(listing.row_of_line("a.c", 3), Some(1));
    }
}
