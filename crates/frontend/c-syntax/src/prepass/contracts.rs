// SPDX-License-Identifier: Apache-2.0
//! The clauses of contracts, as constructs that the grammar has in their places.
//!
//! That of a function becomes `__attribute__(((x)))`, and that of a loop `while (x)`. The targets
//! `a; c: b` become `a, c, b, 0`.

use crate::contracts::{Clause, ClauseKind};
use crate::error::ParseError;
use crate::tokens::tokenize;

use super::{Scanner, Token};

impl Scanner<'_> {
    /// Records the contract clause whose keyword is at `start..end`, and rewrites it to syntax that
    /// the grammar accepts.
    pub(super) fn clause(
        &mut self,
        kind: ClauseKind,
        start: usize,
        end: usize,
    ) -> Result<(), ParseError> {
        let Some(close) = self.group(end)? else {
            let construct = format!("{} without its operand", kind.keyword());
            return Self::reject(start, &construct, "put that in parentheses");
        };
        self.check_place(kind, start)?;
        let (range, is_in_function) =
            ((Self::offset(start), Self::offset(close)), !self.open.is_empty());
        self.clauses.push(Clause { kind, range, is_in_function, operands: Vec::new() });
        let open = self.next_token(end);
        let last = self.separators(kind, start, open + 1..close - 1)?;
        if !self.may_have_contract() {
            self.blank(start, close);
            self.at = close;
            return Ok(());
        }
        let (keyword, depth) = if is_in_function { ("while", 1) } else { ("__attribute__", 3) };
        self.overwrite(start, end, keyword.as_bytes());
        self.with_body.extend(is_in_function.then_some(start));
        let open = Self::offset(open);
        self.edits.replace(open, open + 1, &"(".repeat(depth));
        self.edits.replace(range.1 - 1, range.1, &(last.to_owned() + &")".repeat(depth)));
        self.push(Token::Word(start, end));
        Ok(())
    }

    fn check_place(&self, kind: ClauseKind, start: usize) -> Result<(), ParseError> {
        if self.open.last().is_some_and(|open| open.bracket != b'{') {
            return Self::reject(
                start,
                "a contract within a declarator",
                "attach it to a function",
            );
        }
        if self.clauses.last().is_some_and(|outer| Self::offset(start) < outer.range.1) {
            return Self::reject(start, "a contract within a clause", "remove it");
        }
        let advice = match (kind, self.open.is_empty()) {
            (ClauseKind::Invariant | ClauseKind::Decreases, true) => {
                "put it before the body of a loop"
            }
            (ClauseKind::Requires | ClauseKind::Ensures | ClauseKind::Frees, false) => {
                "put it after the parameters of a function at file scope"
            }
            _ => return Ok(()),
        };
        Self::reject(start, &format!("{} in this place", kind.keyword()), advice)
    }

    /// Whether the cursor follows `do`, or parentheses other than those that end a `do` statement.
    fn may_have_contract(&self) -> bool {
        let ends_do = self.closed.is_some_and(|condition| {
            let (before, body) = self.base.split_at(condition.preceding);
            let keyword = before.trim_ascii_end().rsplit(|&byte| !super::is_word(byte)).next();
            body.starts_with(b"{") && keyword == Some(b"do")
        });
        self.is_word(self.previous, &[b"do"])
            || matches!(self.previous, Token::Other(b')', _)) && !ends_do
    }

    /// Turns the `;` and `:` between the targets of a clause into commas, so that the `operand`
    /// parses as one expression. Returns the text to append: a final dummy `0` for a list of
    /// targets, and nothing for other clauses. Errors are reported at `start`.
    fn separators(
        &mut self,
        kind: ClauseKind,
        start: usize,
        operand: std::ops::Range<usize>,
    ) -> Result<&'static str, ParseError> {
        let text = String::from_utf8_lossy(&self.src[operand.clone()]);
        let (mut depth, mut questions, mut last, mut has_semicolon) = (0, 0, "", false);
        for token in tokenize(&text) {
            match token.text {
                "(" | "[" | "{" => depth += 1,
                ")" | "]" | "}" => depth -= 1,
                _ if depth > 0 => {}
                "?" => questions += 1,
                ":" if questions > 0 => questions -= 1,
                ";" if !kind.has_targets() => has_semicolon = true,
                // A group of targets may be empty.
                ";" if matches!(last, "" | ";") => self.base[operand.start + token.start] = b' ',
                ";" | ":" if kind.has_targets() => self.base[operand.start + token.start] = b',',
                _ => {}
            }
            last = token.text;
        }
        match (kind.has_targets(), last) {
            (true, ",") => Self::reject(start, "an empty target", "remove its comma"),
            (true, "" | ";" | ":") => Ok("0"),
            (true, _) => Ok(", 0"),
            (false, _) if last.is_empty() || has_semicolon => {
                let construct = format!("{} without an expression", kind.keyword());
                Self::reject(start, &construct, "give it one")
            }
            (false, _) => Ok(""),
        }
    }
}
