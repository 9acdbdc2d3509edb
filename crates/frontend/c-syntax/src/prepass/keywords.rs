// SPDX-License-Identifier: Apache-2.0
//! Rewrites triggered by keywords and identifiers: GNU extensions, builtins and new statements.

use crate::contracts::ClauseKind;
use crate::error::ParseError;
use crate::text::continues_identifier;

use super::{Scanner, Token, is_word, switches};

/// The length of the comment with which a text starts.
fn comment_length(text: &[u8]) -> Option<usize> {
    match text {
        [b'/', b'*', rest @ ..] => Some(rest.windows(2).position(|pair| pair == b"*/")? + 4),
        [b'/', b'/', ..] => Some(text.iter().take_while(|byte| **byte != b'\n').count()),
        _ => None,
    }
}

impl Scanner<'_> {
    /// The offset of the first token from `at` on, skipping white space, comments and directives.
    /// gcc puts line markers even around the expansions of system macros.
    pub(super) fn next_token(&self, mut at: usize) -> usize {
        loop {
            at += match &self.src[at..] {
                [b'\n', b'#', rest @ ..] => 2 + rest.iter().take_while(|c| **c != b'\n').count(),
                [byte, ..] if byte.is_ascii_whitespace() => 1,
                rest => match comment_length(rest) {
                    Some(length) => length,
                    None => return at,
                },
            };
        }
    }

    /// The end of the parenthesised group that follows `from`, if any.
    pub(super) fn group(&self, from: usize) -> Result<Option<usize>, ParseError> {
        let mut at = self.next_token(from);
        if self.src.get(at) != Some(&b'(') {
            return Ok(None);
        }
        let mut open = 0u32;
        loop {
            match self.src.get(at) {
                None => {
                    return Self::reject(
                        from,
                        "a parenthesis that is not closed",
                        "is the file complete?",
                    );
                }
                Some(b'(') => open += 1,
                Some(b')') if open == 1 => return Ok(Some(at + 1)),
                Some(b')') => open -= 1,
                // A digit separator.
                Some(b'\'') if self.src[at - 1].is_ascii_digit() && self.src[at - 2] != b'u' => {}
                Some(quote @ (b'"' | b'\'')) => {
                    at = self.end_of_literal(at, *quote)?;
                    continue;
                }
                Some(b'/') => {
                    at += comment_length(&self.src[at..]).unwrap_or(1);
                    continue;
                }
                Some(_) => {}
            }
            at += 1;
        }
    }

    pub(super) fn word(&mut self) -> Result<(), ParseError> {
        let start = self.at;
        while continues_identifier(&self.src[self.at..]) {
            if self.peek(0) == b'\\' {
                self.base[self.at] = b'_';
            }
            self.at += 1;
        }
        let end = self.at;
        let src = self.src;
        if self.starts_declaration() {
            self.declaration = start;
        }
        // The grammar lacks labels before declarations of types.
        if let Token::Other(b':', colon) = self.previous
            && matches!(&src[start..end], b"typedef" | b"struct" | b"union" | b"enum")
        {
            self.edits.replace(Self::offset(colon + 1), Self::offset(colon + 1), ";");
        }
        match &src[start..end] {
            b"__attribute__" | b"__attribute" => {
                if let Some(close) = self.group(end)? {
                    self.attribute(start, end, close)?;
                }
                return Ok(());
            }
            b"__volatile" | b"__volatile__" => self.overwrite(start, end, b"volatile"),
            b"__const" | b"__const__" => self.overwrite(start, end, b"const"),
            // The grammar reserves Microsoft's keywords.
            b"__uptr" | b"__sptr" | b"_unaligned" | b"__unaligned" | b"__based" | b"__leave" => {
                self.base[start] = b'x'
            }
            // Unlike the grammar's, GNU's operator accepts expressions.
            b"__alignof__" | b"__alignof" | b"_Alignof" | b"alignof" | b"_Countof" | b"_Maxof"
            | b"_Minof" => self.overwrite(start, end, b"sizeof"),
            // What is in the program memory of an AVR is constant. The syntax tree takes the name from the source.
            b"__flash" => self.overwrite(start, end, b"const"),
            b"__extension__" | b"__restrict" | b"__restrict__" | b"restrict" => {
                self.blank(start, end);
                return Ok(());
            }
            b"_Thread_local" => self.overwrite(start, end, b"__thread"),
            // The grammar lacks these keywords. The syntax tree takes their names from the source.
            b"_Complex" | b"__complex__" | b"__complex" => {
                self.overwrite(start, end, b"restrict");
                return Ok(());
            }
            b"__real__" | b"__real" | b"__imag__" | b"__imag" => {
                if src[..start].ends_with(b"/") {
                    self.edits.replace(Self::offset(start), Self::offset(start), " ");
                }
                self.overwrite(start, end, b"*");
                self.push(Token::Other(b'*', start));
                return Ok(());
            }
            b"_Noreturn" | b"_Nonnull" | b"_Nullable" | b"_Null_unspecified" => {
                self.blank(start, end);
                self.attributes.push((start, end));
                return Ok(());
            }
            b"__signed" | b"__signed__" => self.overwrite(start, end, b"signed"),
            b"_Bool" => self.overwrite(start, end, b"bool"),
            b"__builtin_offsetof" | b"offsetof" if self.names_part_of_member(end)? => {
                self.types_as_arguments(start, end)?;
            }
            b"__builtin_offsetof" => self.overwrite(start, end, b"offsetof"),
            b"__int128" => self.overwrite(start, end, b"int"),
            word if switches::has_body(word) => self.with_body.push(start),
            word if word.starts_with(b"__CPROVER_")
                && let Some(kind) =
                    ClauseKind::ALL.into_iter().find(|kind| kind.keyword().as_bytes() == word) =>
            {
                return self.clause(kind, start, end);
            }
            b"goto" => self.computed_goto(start, end),
            b"break" | b"continue" if !self.word_at(self.next_token(end)).is_empty() => {
                self.overwrite(start, end, b"goto")
            }
            b"_Defer" => {
                _ = self.edits.replace(Self::offset(start), Self::offset(end), "while (0)")
            }
            b"inline" | b"__inline" | b"__inline__" if self.follows_asm() => {
                self.blank(start, end);
                return Ok(());
            }
            b"__label__" => return self.local_labels(start, end),
            b"typedef" => self.typedef(start, end),
            // Without a declarator, the specifier `_Atomic(T)` means the same as the qualifier.
            b"_Atomic" if self.unwrap_words(end)? => {}
            b"typeof" | b"__typeof" | b"__typeof__" | b"typeof_unqual" | b"__typeof_unqual__"
            | b"_Atomic" | b"_BitInt" => {
                if let Some(close) = self.group(end)? {
                    self.typeofs.push((start, end, close));
                    self.overwrite(start, close, b"int");
                    self.at = close;
                }
            }
            // Before C23, a program may declare these names.
            word @ b"static_assert"
                if !self.starts_declaration() || self.declared_keywords.contains(word) =>
            {
                self.declared_keywords.insert(word.to_vec());
            }
            word @ (b"constexpr" | b"thread_local")
                if self.declared_keywords.contains(word) || self.ends_declarator(end) =>
            {
                self.declared_keywords.insert(word.to_vec());
                self.base[start] = b'x';
            }
            // The declaration `int _[(condition, "message")];` may stand wherever an assertion may.
            b"_Static_assert" | b"static_assert" => {
                self.overwrite(start, end, b"int _[");
                self.assertions.push(self.open.len());
            }
            b"__builtin_va_arg" | b"__builtin_convertvector" | b"__builtin_types_compatible_p" => {
                self.types_as_arguments(start, end)?
            }
            b"asm" | b"__asm" | b"__asm__" if self.is_asm_label() => {
                if let Some(close) = self.group(end)? {
                    self.blank(start, close);
                    self.attributes.push((start, close));
                    self.at = close;
                }
                return Ok(());
            }
            b"asm" | b"__asm" | b"__asm__" | b"_Alignas" | b"alignas" => {}
            _ if self.open.is_empty() && matches!(self.previous, Token::Other(b'*', _)) => {
                self.old_style_result(start, end)?
            }
            _ => {}
        }
        self.push(Token::Word(start, end));
        Ok(())
    }

    /// Whether the word before `end` is followed by what may follow a declared name, but no specifier.
    fn ends_declarator(&self, end: usize) -> bool {
        self.src.get(self.next_token(end)).is_some_and(|next| b"=;,)(:".contains(next))
    }

    /// Removes the parentheses after `from` if they contain only words; returns whether it did.
    fn unwrap_words(&mut self, from: usize) -> Result<bool, ParseError> {
        let Some(close) = self.group(from)? else { return Ok(false) };
        let open = self.next_token(from);
        let plain = self.src[open + 1..close - 1]
            .iter()
            .all(|byte| is_word(*byte) || byte.is_ascii_whitespace());
        if plain {
            self.blank(open, open + 1);
            self.blank(close - 1, close);
        }
        Ok(plain)
    }

    /// Wraps the type arguments of a builtin in `sizeof`.
    fn types_as_arguments(&mut self, start: usize, end: usize) -> Result<(), ParseError> {
        let Some(close) = self.group(end)? else { return Ok(()) };
        let open = self.next_token(end);
        let mut depth = 0u32;
        let mut comma = None;
        for (at, byte) in (open..).zip(&self.src[open..close]) {
            match byte {
                b'(' | b'[' | b'{' => depth += 1,
                b')' | b']' | b'}' => depth -= 1,
                b',' if depth == 1 => comma = comma.or(Some(at)),
                _ => {}
            }
        }
        let Some(comma) = comma else { return Ok(()) };
        let mut wrap = |from: usize, to: usize| {
            self.edits.replace(Self::offset(from), Self::offset(from), "sizeof(");
            self.edits.replace(Self::offset(to), Self::offset(to), ")");
        };
        let name = &self.src[start..end];
        if name != b"__builtin_va_arg" && name != b"__builtin_convertvector" {
            wrap(open + 1, comma);
        }
        if !name.ends_with(b"offsetof") {
            wrap(comma + 1, close - 1);
        }
        Ok(())
    }

    /// Whether an `offsetof` has a nested member designator, which the grammar lacks.
    fn names_part_of_member(&self, end: usize) -> Result<bool, ParseError> {
        let Some(close) = self.group(end)? else { return Ok(false) };
        let Some(comma) = self.src[end..close].iter().rposition(|byte| *byte == b',') else {
            return Ok(false);
        };
        Ok(self.src[end + comma..close].iter().any(|byte| matches!(byte, b'.' | b'[')))
    }

    /// Whether the cursor is among the qualifiers of an `asm` statement.
    fn follows_asm(&self) -> bool {
        let keywords: [&[u8]; 3] = [b"asm", b"__asm", b"__asm__"];
        [self.previous, self.before[0]].into_iter().any(|token| self.is_word(token, &keywords))
    }

    /// Whether an `asm` here is the label of a declaration and not a statement.
    fn is_asm_label(&self) -> bool {
        match self.previous {
            Token::Word(start, end) => {
                !matches!(&self.src[start..end], b"else" | b"do" | b"_Defer")
            }
            Token::Other(b')', _) => self.open.iter().all(|open| open.bracket != b'{'),
            Token::Other(b']', _) => true,
            Token::Other(..) | Token::Start => false,
        }
    }
}
