// SPDX-License-Identifier: Apache-2.0
//! Rewrites of attributes, digraphs and irregular declarations.

use crate::attributes::{LayoutAttribute, Mode, gnu_spelling};
use crate::error::ParseError;
use crate::text::without_comments;

use super::{BracketContext, OpenBracket, Scanner, Token, is_word};

impl Scanner<'_> {
    pub(super) fn digraph_or_punctuation(&mut self, byte: u8) -> Result<(), ParseError> {
        let meaning = match &[byte, self.peek(1)] {
            b"<%" => b'{',
            b"%>" => b'}',
            b"<:" => b'[',
            b":>" => b']',
            _ => return self.punctuation(byte),
        };
        self.overwrite(self.at, self.at + 2, &[meaning]);
        self.punctuation(meaning)?;
        self.at += 1;
        Ok(())
    }

    /// Records and blanks the C23 attribute `[[..]]` at the cursor.
    pub(super) fn standard_attribute(&mut self) -> Result<(), ParseError> {
        let (start, mut at, mut depth) = (self.at, self.at + 1, 1);
        while depth > 0 {
            match self.src.get(at) {
                None => return Self::reject(start, "'[' is never closed", "is the file complete?"),
                Some(b'"') => at = self.end_of_literal(at, b'"')? - 1,
                Some(b'[') => depth += 1,
                Some(b']') => depth -= 1,
                Some(_) => {}
            }
            at += 1;
        }
        self.attribute(start, start, at)
    }

    /// Records and blanks the attribute `start..end`, whose list begins at `list`.
    pub(super) fn attribute(
        &mut self,
        start: usize,
        list: usize,
        end: usize,
    ) -> Result<(), ParseError> {
        if let Some(mut found) =
            LayoutAttribute::read(&gnu_spelling(without_comments(&self.src[list..end])))
        {
            // After a closing brace, gcc ignores some attributes in the standard syntax.
            found.other |= list == start && matches!(self.previous, Token::Other(b'}', _));
            if let Some(operand) = &mut found.operand {
                *operand += Self::offset(list);
                self.parse_operand(*operand as usize)?;
            }
            if let Some(Mode::UnparsedVector(name)) = &mut found.mode {
                *name += Self::offset(list);
                self.parse_operand(*name as usize)?;
            }
            self.layout_attributes.push((Self::offset(start), found));
        }
        self.blank(start, end);
        self.attributes.push((start, end));
        self.at = end;
        Ok(())
    }

    /// Registers the operand of the attribute whose name is at the offset `name` to be parsed
    /// separately, like an operand of `typeof`.
    pub(super) fn parse_operand(&mut self, name: usize) -> Result<(), ParseError> {
        let open = name + self.word_at(name).len();
        self.typeofs.extend(self.group(open)?.map(|close| (name, open, close)));
        Ok(())
    }

    pub(super) fn word_at(&self, at: usize) -> &[u8] {
        self.src[at..].split(|byte| !is_word(*byte)).next().unwrap_or_default()
    }

    fn follows_record(&self) -> bool {
        matches!(self.previous, Token::Other(b'}', _))
            && self.closed.is_some_and(|open| open.what == BracketContext::Record)
    }

    /// Whether the token at the cursor may start a declaration.
    pub(super) fn starts_declaration(&self) -> bool {
        matches!(self.previous, Token::Start | Token::Other(b';' | b'{' | b'}' | b':', _))
            && !self.follows_record()
    }

    /// Moves `typedef` before the other specifiers.
    pub(super) fn typedef(&mut self, start: usize, end: usize) {
        self.typedef_at = Some(self.open.len());
        let first = Self::offset(self.declaration);
        if !self.starts_declaration() && self.edits.replace(first, first, "typedef ") {
            self.edits.replace(Self::offset(start), Self::offset(end), "");
        }
    }

    /// Handles the bracket at the cursor, which closes `open`, and inserts what the grammar needs
    /// there: a missing `;` after the last member, the `=` of an obsolete designator, or
    /// parentheses around an assigned compound literal or `_Generic`.
    pub(super) fn close(&mut self, open: OpenBracket) {
        let at = Self::offset(self.at);
        let assigns = match self.src[self.at + 1..].trim_ascii_start() {
            [b'=' | b'!' | b'<' | b'>', b'=', ..] => false,
            [b'=', ..] | [b'<' | b'>', b'<' | b'>', b'=', ..] => true,
            [operator, b'=', ..] => b"+-*/%&|^".contains(operator),
            _ => false,
        };
        match open.what {
            BracketContext::Record if !matches!(self.previous, Token::Other(b';' | b'{', _)) => {
                self.edits.replace(at, at, ";");
            }
            BracketContext::Body if assigns => self.parenthesise(open.preceding),
            BracketContext::Other if self.is_obsolete_designator(open) => {
                self.edits.replace(at, at + 1, "]=");
            }
            BracketContext::Other if assigns => {
                if let Some(before) =
                    self.base[..open.at].trim_ascii_end().strip_suffix(b"_Generic")
                    && !before.last().is_some_and(|byte| is_word(*byte))
                {
                    self.parenthesise(before.len());
                }
            }
            _ => {}
        }
        (self.declaration, self.closed) = (open.declaration, Some(open));
    }

    /// Whether the cursor ends the `[1]` of GNU's `{[1] 2}`, which has no `=`.
    fn is_obsolete_designator(&self, open: OpenBracket) -> bool {
        self.src[self.at] == b']'
            && self.open.last().is_some_and(|outer| outer.bracket == b'{')
            && matches!(self.base[..open.at].trim_ascii_end().last(), Some(b'{' | b','))
            && !matches!(self.src.get(self.next_token(self.at + 1)), Some(b'=' | b'[' | b'.'))
    }

    /// Puts parentheses around the text from `start` through the cursor. The grammar accepts an
    /// assignment to a compound literal or a generic selection only in parentheses.
    fn parenthesise(&mut self, start: usize) {
        let (start, end) = (Self::offset(start), Self::offset(self.at + 1));
        self.edits.replace(start, start, "(");
        self.edits.replace(end, end, ")");
    }

    /// At a semicolon, blanks an empty member.
    pub(super) fn end_of_declaration(&mut self) {
        if self.open.last().is_some_and(|open| open.what == BracketContext::Record)
            && matches!(self.previous, Token::Other(b';' | b'{', _))
        {
            self.blank(self.at, self.at + 1);
        }
    }

    /// Blanks the stars of `char *f(a) int a; {..}`, where `start..end` is the name `f`: the
    /// grammar lacks K&R definitions that return pointers. The builder of the syntax tree reads the
    /// stars from the source.
    pub(super) fn old_style_result(&mut self, start: usize, end: usize) -> Result<(), ParseError> {
        let Some(close) = self.group(end)? else { return Ok(()) };
        let next = self.word_at(self.next_token(close));
        // Attributes, assembler labels and clauses may follow a prototype.
        let is_specifier = !next.is_empty() && !next.starts_with(b"__") && next != b"asm";
        if is_specifier || self.typedefs.contains(next) {
            let is_in_gap =
                |at: &usize| self.src[*at] == b'*' || self.src[*at].is_ascii_whitespace();
            for star in (0..start).rev().take_while(is_in_gap).filter(|&at| self.src[at] == b'*') {
                self.edits.replace(Self::offset(star), Self::offset(star + 1), " ");
            }
        }
        Ok(())
    }
}
