// SPDX-License-Identifier: Apache-2.0
//! Generated C, which quotes parts of a unit and knows where each of its own parts comes from.
//!
//! A template is a string, so that `format!` composes it. Every second line of it is a directive that
//! one of [`marker`], [`quote`], [`quote_statements`] and [`standing_for`] has returned.

use c_syntax::ast::Range;
use c_syntax::{Token, tokenize};
use cfa::{LineTable, Source};
use itertools::Itertools;

/// A template directive that gives the following code the location of a range of the unit.
pub(crate) fn marker((start, end): Range) -> String {
    format!("\nmarker {start} {end} \n")
}

/// A template directive that copies the tokens in a range of the unit.
pub(crate) fn quote((start, end): Range) -> String {
    format!("\nquote {start} {end} \n")
}

/// Like [`quote`], with a location marker for each statement.
pub(crate) fn quote_statements((start, end): Range) -> String {
    format!("\nstatements {start} {end} \n")
}

/// A template directive that writes the generated `name` in place of a range of the unit.
pub(crate) fn standing_for((start, end): Range, name: &str) -> String {
    format!("\nname {start} {end} {name}\n")
}

/// The text of a C expression that is lowered to an unsupported edge with the description `what`.
pub(crate) fn unsupported(what: &str) -> String {
    format!("(__cpa_unsupported(\"{what}\"), 0)")
}

/// The tokens in a range of a text, without directives. Their offsets are those in the text.
pub(crate) fn tokens(text: &str, (start, end): Range) -> impl Iterator<Item = Token<'_>> {
    let all = tokenize(&text[start as usize..end as usize]).into_iter();
    let code = all.filter(|token| !token.text.starts_with('#'));
    code.map(move |token| Token { start: token.start + start as usize, ..token })
}

/// Joins `tokens` into one line, with a space between tokens that are not adjacent in the source.
pub(crate) fn spelling<'t>(tokens: impl Iterator<Item = Token<'t>>) -> String {
    let (mut text, mut end) = (String::new(), None);
    for token in tokens {
        if end.is_some_and(|end| end != token.start) {
            text.push(' ');
        }
        text += token.text;
        end = Some(token.start + token.text.len());
    }
    text
}

/// A piece of generated code: either a token that is copied from the unit, or the generated text
/// between two such tokens.
struct Part {
    offset: u32,
    /// The range of the unit for which the part stands.
    origin: Range,
    is_quoted: bool,
}

/// Where the parts of generated code come from, in ascending order.
#[derive(Default)]
pub(crate) struct Origins(Vec<Part>);

impl Origins {
    fn part(&self, at: u32) -> Option<&Part> {
        self.0[..self.0.partition_point(|part| part.offset <= at)].last()
    }

    /// Maps a byte range of generated code to the range of the original unit that the code stands
    /// for. Any other range is returned unchanged.
    pub(crate) fn of(&self, (start, end): Range) -> Range {
        match (self.part(start), self.part(end.saturating_sub(1).max(start))) {
            (Some(first), Some(last)) => (first.origin.0, last.origin.1.max(first.origin.1)),
            _ => (start, end),
        }
    }

    /// The offset at which the user wrote the token at the offset `at`: that of the original for a
    /// copied token, and `at` itself outside generated code. `None` for a generated token.
    pub(crate) fn written_at(&self, at: u32) -> Option<u32> {
        self.part(at).map_or(Some(at), |part| part.is_quoted.then_some(part.origin.0))
    }
}

/// Writes templates as C with line markers.
pub(crate) struct Writer<'s> {
    source: &'s Source,
    lines: LineTable,
    /// The code so far, which is to follow the text of the source.
    pub(crate) text: String,
    pub(crate) origins: Origins,
    /// The range of the last marker.
    place: Range,
}

impl<'s> Writer<'s> {
    pub(crate) fn new(source: &'s Source, line_markers: bool) -> Self {
        let lines = LineTable::new(&source.text, line_markers);
        Self { source, lines, text: String::new(), origins: Origins::default(), place: (0, 0) }
    }

    pub(crate) fn write(&mut self, template: &str) {
        let mut lines = template.split('\n');
        while let Some(code) = lines.next() {
            self.generated(self.place, code);
            let directive = lines.next().and_then(|line| {
                let (kind, start, end, name) = line.split(' ').collect_tuple()?;
                Some((kind, (start.parse().ok()?, end.parse().ok()?), name))
            });
            match directive {
                Some(("marker", range, _)) => self.marker(range),
                Some(("name", range, name)) => self.generated(range, &format!(" {name} ")),
                Some((kind, range, _)) => self.quote(range, kind == "statements"),
                None => {}
            }
        }
    }

    /// Writes C that has line markers of its own, and stands for nothing in the unit.
    pub(crate) fn write_library(&mut self, code: &str) {
        self.generated((0, 0), &format!("\n{code}"));
    }

    fn generated(&mut self, origin: Range, code: &str) {
        self.part(origin, code, false);
    }

    fn part(&mut self, origin: Range, code: &str, is_quoted: bool) {
        if !code.is_empty() {
            let offset = (self.source.text.len() + self.text.len()) as u32;
            self.origins.0.push(Part { offset, origin, is_quoted });
            self.text += code;
        }
    }

    fn marker(&mut self, range: Range) {
        let cfa::Location { file, line, column } = self.lines.location(&self.source.name, range.0);
        let file = plain_text::c_string(&file);
        self.text += &format!("\n# {line} {file}\n{}", " ".repeat(column as usize - 1));
        self.place = range;
    }

    fn quote(&mut self, range: Range, marks_statements: bool) {
        let (mut end, mut starts_statement) = (range.0, marks_statements);
        for token in tokens(&self.source.text, range) {
            let origin = (token.start as u32, (token.start + token.text.len()) as u32);
            if starts_statement {
                self.marker(origin);
            } else if origin.0 != end {
                self.text.push(' ');
            }
            self.part(origin, token.text, true);
            (end, starts_statement) = (origin.1, marks_statements && token.text == ";");
        }
    }
}
