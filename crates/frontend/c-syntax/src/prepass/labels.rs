// SPDX-License-Identifier: Apache-2.0
//! GNU labels as values and local labels: rewrites `goto *p;` to `return p;` and `&&label` to
//! `& label`, and records and blanks `__label__ a;`.

use super::{ParseError, Scanner, Token, is_word};

/// The local labels of a block, and its source range.
#[derive(Clone, Debug)]
pub(crate) struct LocalLabels {
    pub(crate) start: u32,
    pub(crate) end: u32,
    pub(crate) names: Vec<String>,
}

impl Scanner<'_> {
    /// The offset and the value of the first byte from `from` on that is not white space. Comments
    /// are not skipped.
    fn next_byte(&self, from: usize) -> Option<(usize, u8)> {
        let at =
            from + self.src[from..].iter().take_while(|byte| byte.is_ascii_whitespace()).count();
        Some((at, *self.src.get(at)?))
    }

    /// Rewrites the `goto *` of a computed goto, which the grammar lacks, to `return`, so that its
    /// operand parses as an expression. `start..end` is the keyword.
    pub(super) fn computed_goto(&mut self, start: usize, end: usize) {
        if let Some((star, b'*')) = self.next_byte(end) {
            self.edits.replace(Self::offset(start), Self::offset(star + 1), "return ");
            self.at = star + 1;
        }
    }

    /// Whether the `&&` at the cursor is the unary label-address operator.
    pub(super) fn is_label_address(&self) -> bool {
        let expected = match self.previous {
            Token::Other(byte, _) => b"(,={?:[;&|!".contains(&byte),
            word @ Token::Word(..) => self.is_word(word, &[b"return", b"goto", b"case"]),
            Token::Start => false,
        };
        let name = self
            .next_byte(self.at + 2)
            .is_some_and(|(_, byte)| is_word(byte) && !byte.is_ascii_digit());
        self.peek(1) == b'&' && expected && name
    }

    /// Records and blanks a GNU declaration of local labels, `__label__ a, b;`, whose keyword is at
    /// `start..end`.
    pub(super) fn local_labels(&mut self, start: usize, end: usize) -> Result<(), ParseError> {
        let Some(length) = self.src[end..].iter().position(|byte| *byte == b';') else {
            return Self::reject(
                start,
                "an unterminated '__label__' declaration",
                "is the file complete?",
            );
        };
        let text = String::from_utf8_lossy(&self.src[end..end + length]).into_owned();
        let names: Vec<String> = text.split(',').map(|name| name.trim().to_owned()).collect();
        let plain = names.iter().all(|name| !name.is_empty() && name.bytes().all(is_word));
        let Some(open) = self.open.last().filter(|open| open.bracket == b'{' && plain) else {
            return Self::reject(
                start,
                "a misplaced '__label__' declaration",
                "this is not standard C",
            );
        };
        self.labels.push(LocalLabels { start: Self::offset(open.at), end: u32::MAX, names });
        self.blank(start, end + length + 1);
        self.at = end + length + 1;
        Ok(())
    }

    /// Closes the scope of the local labels of the block opened at `open`.
    pub(super) fn block_ends(&mut self, open: usize) {
        let (start, end) = (Self::offset(open), Self::offset(self.at));
        self.labels
            .iter_mut()
            .filter(|labels| labels.start == start)
            .for_each(|labels| labels.end = end);
    }
}
