// SPDX-License-Identifier: Apache-2.0
//! Splits a file into entries and an entry into tokens, and gives errors their positions.

use std::fmt;

/// A position in a file of specifications.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Position {
    /// The name of the file.
    pub file: String,
    /// The line, counted from 1.
    pub line: usize,
    /// The column, in characters, counted from 1.
    pub column: usize,
}

impl fmt::Display for Position {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}:{}:{}", plain_text::one_line(&self.file), self.line, self.column)
    }
}

/// A mistake in a file of specifications.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{position}: {message}")]
pub struct Error {
    /// The position of the mistake.
    pub position: Position,
    /// What is wrong, and what to write instead.
    pub message: String,
}

/// The text of one entry: a line that starts in column 1, and the indented lines after it.
#[derive(Clone, Copy)]
pub(crate) struct Source<'a> {
    pub(crate) file: &'a str,
    pub(crate) line: usize,
    pub(crate) text: &'a str,
}

/// Splits a file into the texts of its entries.
pub(crate) fn sources<'a>(file: &'a str, text: &'a str) -> Vec<Source<'a>> {
    let mut starts = Vec::new();
    let mut offset = 0;
    for (index, line) in text.split_inclusive('\n').enumerate() {
        let content = line.trim_start();
        let is_blank = content.is_empty() || content.starts_with('#');
        if !is_blank && (content.len() == line.len() || starts.is_empty()) {
            starts.push((index + 1, offset));
        }
        offset += line.len();
    }
    let ends = starts.iter().skip(1).map(|&(_, start)| start).chain([text.len()]);
    let ranges = starts.iter().zip(ends);
    ranges.map(|(&(line, start), end)| Source { file, line, text: &text[start..end] }).collect()
}

/// The operators of several characters. Longer symbols precede their prefixes.
const SYMBOLS: [&str; 9] = ["...", "->", "..", "==", "!=", "<=", ">=", "&&", "||"];

/// The maximum number of tokens in one entry, which bounds the depth of the parser's recursion and
/// of the expressions that it returns.
const MAX_TOKENS: usize = 2000;

/// Bounds the nesting of parentheses and braces.
const MAX_DEPTH: usize = 32;

/// Whether a token is an identifier or a keyword.
pub(crate) fn is_word(token: &str) -> bool {
    token.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
}

/// The tokens of a text with their offsets, without comments.
pub(crate) fn tokens(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut rest = text;
    std::iter::from_fn(move || {
        rest = rest.trim_start();
        while rest.starts_with('#') {
            rest = rest.split_once('\n').map_or("", |(_, after)| after).trim_start();
        }
        let first = rest.chars().next()?;
        let is_part = |character: char| character.is_ascii_alphanumeric() || character == '_';
        let length = if is_part(first) {
            rest.find(|character| !is_part(character)).unwrap_or(rest.len())
        } else if first == '"' {
            rest[1..].find(['"', '\n']).map_or(rest.len(), |end| end + 2)
        } else {
            let symbol = SYMBOLS.iter().find(|symbol| rest.starts_with(**symbol));
            symbol.map_or(first.len_utf8(), |symbol| symbol.len())
        };
        let token = (text.len() - rest.len(), &rest[..length]);
        rest = &rest[length..];
        Some(token)
    })
}

/// A cursor over the tokens of one entry.
pub(crate) struct Parser<'a> {
    source: Source<'a>,
    tokens: Vec<(usize, &'a str)>,
    /// The index of the next token.
    pub(crate) next: usize,
    /// The parameters of the head, once it is parsed.
    pub(crate) parameters: Vec<String>,
    depth: usize,
}

impl<'a> Parser<'a> {
    pub(crate) fn new(source: Source<'a>) -> Result<Self, Error> {
        let tokens = tokens(source.text).collect();
        let parser = Parser { source, tokens, next: 0, parameters: Vec::new(), depth: 0 };
        if parser.tokens.len() > MAX_TOKENS {
            return Err(parser.error(format!("an entry may have at most {MAX_TOKENS} tokens")));
        }
        Ok(parser)
    }

    /// The token `distance` after the next one; empty at the end of the entry.
    pub(crate) fn ahead(&self, distance: usize) -> &'a str {
        self.tokens.get(self.next + distance).map_or("", |&(_, token)| token)
    }

    pub(crate) fn peek(&self) -> &'a str {
        self.ahead(0)
    }

    /// Skips the next token if it is `token`.
    pub(crate) fn eat(&mut self, token: &str) -> bool {
        let is_next = self.peek() == token;
        self.next += usize::from(is_next);
        is_next
    }

    /// Skips `keyword` if it is the next token and a name or `(*` follows; returns whether it did.
    /// Otherwise the word is the name of a parameter.
    pub(crate) fn eat_before_name(&mut self, keyword: &str) -> bool {
        let is_name = is_word(self.ahead(1)) && self.ahead(1) != "if";
        let is_pointee = (self.ahead(1), self.ahead(2)) == ("(", "*");
        (is_name || is_pointee) && self.eat(keyword)
    }

    pub(crate) fn expect(&mut self, token: &str) -> Result<(), Error> {
        if self.eat(token) { Ok(()) } else { Err(self.expected(&format!("'{token}'"))) }
    }

    /// Parses a word; `what` describes it for the error.
    pub(crate) fn word(&mut self, what: &str) -> Result<&'a str, Error> {
        let word = self.peek();
        if !is_word(word) {
            return Err(self.expected(what));
        }
        self.next += 1;
        Ok(word)
    }

    /// Runs `parse` one nesting level deeper, and fails if that exceeds `MAX_DEPTH`. Consumes no
    /// brackets itself.
    pub(crate) fn nested<T>(
        &mut self,
        parse: impl FnOnce(&mut Self) -> Result<T, Error>,
    ) -> Result<T, Error> {
        if self.depth == MAX_DEPTH {
            return Err(self.error(format!("at most {MAX_DEPTH} levels may be nested")));
        }
        self.depth += 1;
        let parsed = parse(self);
        self.depth -= 1;
        parsed
    }

    /// The source text from the token with index `start` up to the current position, on one line.
    pub(crate) fn text_from(&self, start: usize) -> String {
        let mut text = String::new();
        let mut end = self.tokens[start].0;
        for &(offset, token) in &self.tokens[start..self.next] {
            if offset > end {
                text.push(' ');
            }
            text += token;
            end = offset + token.len();
        }
        text
    }

    /// The position of the token `index`, or the end of the last token.
    pub(crate) fn position(&self, index: usize) -> Position {
        let end = self.tokens.last().map_or(0, |(offset, token)| offset + token.len());
        let offset = self.tokens.get(index).map_or(end, |&(offset, _)| offset);
        let before = &self.source.text[..offset];
        Position {
            file: self.source.file.to_owned(),
            line: self.source.line + before.matches('\n').count(),
            column: before.chars().rev().take_while(|&character| character != '\n').count() + 1,
        }
    }

    pub(crate) fn error_at(&self, index: usize, message: impl Into<String>) -> Error {
        Error { position: self.position(index), message: message.into() }
    }

    /// An error at the next token.
    pub(crate) fn error(&self, message: impl Into<String>) -> Error {
        self.error_at(self.next, message)
    }

    pub(crate) fn expected(&self, what: &str) -> Error {
        match self.peek() {
            "" => self.error(format!(
                "expected {what}, but the entry ends; indent the lines that continue it"
            )),
            token => self.error(format!("expected {what}, but found '{}'", token.trim_end())),
        }
    }
}
