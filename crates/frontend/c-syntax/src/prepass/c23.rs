// SPDX-License-Identifier: Apache-2.0
//! Rewrites of the declarations of C23 that the grammar lacks.

use crate::ast::Range;

use super::{BracketContext, Scanner, Token, is_word};

/// The fixed underlying type of an enumeration.
#[derive(Clone, Debug)]
pub(crate) struct UnderlyingType {
    /// The offset of the keyword `enum`.
    pub(crate) keyword: u32,
    /// The specifiers and qualifiers of the underlying type.
    pub(crate) words: Vec<Range>,
}

impl Scanner<'_> {
    /// Records and blanks the `: T` of `enum e : T`, if the colon at the cursor starts one. Returns
    /// whether it does.
    pub(super) fn underlying_type(&mut self) -> bool {
        let keyword = match (self.before[0], self.previous) {
            (_, word @ Token::Word(start, _)) | (word @ Token::Word(start, _), Token::Word(..))
                if self.is_word(word, &[b"enum"]) =>
            {
                Self::offset(start)
            }
            _ => return false,
        };
        let (mut words, mut at) = (Vec::new(), self.next_token(self.at + 1));
        while self.src.get(at).is_some_and(|byte| is_word(*byte)) {
            let end = at + self.word_at(at).len();
            words.push((Self::offset(at), Self::offset(end)));
            at = self.next_token(self.group(end).ok().flatten().unwrap_or(end));
        }
        // Among members, `enum e : width;` is a bit-field.
        let is_member = self.open.last().is_some_and(|open| open.what == BracketContext::Record);
        let is_complete = match self.src.get(at) {
            Some(b'{') => true,
            Some(b';') => !is_member,
            _ => false,
        };
        if !is_complete || words.is_empty() {
            return false;
        }
        self.underlying_types.push(UnderlyingType { keyword, words });
        self.blank(self.at, at);
        self.at = at;
        true
    }
}
