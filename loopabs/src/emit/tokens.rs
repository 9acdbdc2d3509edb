// SPDX-License-Identifier: Apache-2.0
//! The token-level structure of loops.
//!
//! The front end sees only preprocessed text with attributes and pragmas blanked. Editing a file as
//! the user wrote it needs all of its tokens.

use std::collections::BTreeSet;
use std::ops::Range;

use c_syntax::{Token, tokenize};

/// The byte ranges of the parts of a loop statement. A missing clause is an empty range. In a loop
/// of `goto`, `step` is the text up to the label of the head, and `body` is the rest.
#[derive(Clone, Debug)]
pub(super) struct Clauses {
    /// The statement with the optimisation hints that precede it.
    pub(super) whole: Range<usize>,
    /// The offset of the loop's keyword; `None` for a loop of `goto`.
    pub(super) keyword: Option<usize>,
    /// The end of the last token before the body.
    pub(super) header_end: usize,
    pub(super) init: Range<usize>,
    pub(super) cond: Range<usize>,
    pub(super) step: Range<usize>,
    pub(super) body: Range<usize>,
}

/// A tokenized file, without comments and line markers.
pub(crate) struct File<'t> {
    pub(super) text: &'t str,
    pub(super) tokens: Vec<Token<'t>>,
    spellings: BTreeSet<&'t str>,
}

impl<'t> File<'t> {
    pub(crate) fn new(text: &'t str) -> Self {
        let tokens = tokenize(text);
        let spellings = tokens.iter().map(|token| token.text).collect();
        Self { text, tokens, spellings }
    }

    pub(crate) fn mentions(&self, name: &str) -> bool {
        self.spellings.contains(name)
    }

    /// The index of the first token at or after an offset.
    pub(super) fn index_at(&self, offset: usize) -> usize {
        self.tokens.partition_point(|token| token.start < offset)
    }

    pub(crate) fn within(&self, bytes: &Range<usize>) -> &[Token<'t>] {
        &self.tokens[self.index_at(bytes.start)..self.index_at(bytes.end)]
    }

    /// The spelling of a token; empty beyond the ends of the file.
    fn at(&self, index: usize) -> &'t str {
        self.tokens.get(index).map_or("", |token| token.text)
    }

    /// The first token at or after `from` that is `stop` outside brackets, or an unmatched closing
    /// bracket.
    fn find(&self, from: usize, stop: &str) -> Option<usize> {
        let mut depth = 0;
        (from..self.tokens.len()).find(|index| {
            match self.at(*index) {
                "(" | "[" | "{" => depth += 1,
                ")" | "]" | "}" => depth -= 1,
                _ => {}
            }
            depth < 0 || (depth == 0 && self.at(*index) == stop)
        })
    }

    /// The index after the bracket that closes the one at `open`.
    fn after_group(&self, open: usize) -> Option<usize> {
        Some(self.find(open + 1, "")? + 1)
    }

    /// The index after the statement that begins at `start`.
    fn after_statement(&self, start: usize) -> Option<usize> {
        match self.at(start) {
            "{" => self.after_group(start),
            "while" | "for" | "switch" => self.after_statement(self.after_group(start + 1)?),
            "if" => {
                let end = self.after_statement(self.after_group(start + 1)?)?;
                if self.at(end) == "else" { self.after_statement(end + 1) } else { Some(end) }
            }
            "do" => Some(self.find(self.after_statement(start + 1)?, ";")? + 1),
            "case" | "default" => self.after_statement(self.find(start, ":")? + 1),
            directive if directive.starts_with('#') => self.after_statement(start + 1),
            _ if self.at(start + 1) == ":" => self.after_statement(start + 2),
            _ => Some(self.find(start, ";")? + 1),
        }
    }

    /// The parts of a loop of `goto` with the text `whole`, whose head has its label before the offset
    /// `after_label`.
    pub(super) fn goto_clauses(&self, whole: Range<usize>, after_label: usize) -> Option<Clauses> {
        let colon = self.within(&(whole.start..after_label)).last().filter(|it| it.text == ":")?;
        let header_end = colon.start + colon.text.len();
        Some(Clauses {
            keyword: None,
            header_end,
            init: 0..0,
            cond: 0..0,
            step: whole.start..header_end,
            body: after_label..whole.end,
            whole,
        })
    }

    /// The clauses of the loop whose keyword has the given index.
    pub(super) fn clauses(&self, keyword: usize) -> Option<Clauses> {
        let bytes = |indices: Range<usize>| {
            let tokens = self.tokens.get(indices)?;
            Some(tokens.last().map_or(0..0, |last| tokens[0].start..last.start + last.text.len()))
        };
        let end = self.after_statement(keyword)?;
        let (mut init, mut step) = (0..0, 0..0);
        let (mut cond, body) = if self.at(keyword) == "do" {
            let tail = self.after_statement(keyword + 1)?;
            (tail + 2..end - 2, keyword + 1..tail)
        } else {
            let body = self.after_group(keyword + 1)?;
            (keyword + 2..body - 1, body..end)
        };
        if self.at(keyword) == "for" {
            init = cond.start..self.find(cond.start, ";")?;
            step = self.find(init.end + 1, ";")? + 1..cond.end;
            cond = init.end + 1..step.start - 1;
        }
        let hints =
            self.tokens[..keyword].iter().rev().take_while(|token| token.is_loop_hint()).count();
        let whole = bytes(keyword - hints..end)?;
        Some(Clauses {
            whole,
            keyword: Some(self.tokens[keyword].start),
            header_end: bytes(keyword..body.start)?.end,
            init: bytes(init)?,
            cond: bytes(cond)?,
            step: bytes(step)?,
            body: bytes(body)?,
        })
    }
}

/// Whether two texts differ at most in white space, comments and line markers.
pub fn same_tokens(one: &str, other: &str) -> bool {
    tokenize(one).iter().map(|token| token.text).eq(tokenize(other).iter().map(|token| token.text))
}
