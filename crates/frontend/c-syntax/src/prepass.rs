// SPDX-License-Identifier: Apache-2.0
//! A lexical pre-pass that rewrites GNU and legacy C into the subset that tree-sitter-c parses.
//!
//! Blanked in place, preserving offsets: comments, line markers and pragmas, `__attribute__((..))`,
//! `__extension__`, qualifiers in GNU spelling, `_Complex`, asm labels of declarations, underlying
//! types of enumerations, the items of long lists of literals.
//! Rewritten: static assertions to array declarations, `typeof(..)` and `_BitInt(..)` to `int`,
//! `_Countof` to `sizeof`, `_Bool` to `bool`, `(T)` to `(int)`,
//! `case 1 ... 5` to `case 1 || 5`; the syntax tree reads the original text from the source.
//! Inserted: an empty statement between a label and `}`, names of unnamed bit-fields,
//! `sizeof` around types that are arguments, braces around bodies of
//! `switch` and around case labels that are branches. `specifiers` then works on the tokens of the result.

mod c23;
mod contracts;
mod declarations;
mod keywords;
mod labels;
mod quantifiers;
pub(crate) mod specifiers;
mod switches;

use rustc_hash::FxHashSet;

use crate::annotations::{self, Annotation};
use crate::attributes::LayoutAttribute;
use crate::contracts::Clause;
use crate::error::ParseError;
use crate::literal_lists;
use crate::promises::Promise;
use crate::text::{Edits, continues_identifier};
use crate::tokens::tokenize;

pub(crate) use c23::UnderlyingType;
pub(crate) use labels::LocalLabels;

/// The alignment limit after a pragma that is not understood.
const UNKNOWN_PACKING: Option<u64> = Some(0);

/// A run of blanks that is skipped at once. The text for the operands of `typeof` is nearly all blank.
const BLANKS: [u8; 16] = [b' '; 16];

/// The result of the pre-pass, a scan that hides or rewrites the constructs which the tree-sitter
/// grammar lacks and records their meaning.
pub(crate) struct Prepass {
    /// The source after the rewrites that preserve offsets, such as the blanking of comments and
    /// attributes.
    pub(crate) base: Vec<u8>,
    /// The insertions and replacements that are still to be applied to `base`.
    pub(crate) edits: Edits,
    /// Attributes that change the size or layout of types, by their offsets.
    pub(crate) layout_attributes: Vec<(u32, LayoutAttribute)>,
    /// The alignment limits of `#pragma pack` in bytes, by offset; 0 for an unparsable pragma.
    pub(crate) packs: Vec<(u32, Option<u64>)>,
    /// For each operand that is parsed separately, as that of `typeof` is, the offsets (start of
    /// the keyword, end of the keyword, end of the closing parenthesis).
    pub(crate) typeofs: Vec<(usize, usize, usize)>,
    /// The attributes, assembler labels and pragmas that affect the program, each with its source
    /// offset.
    pub(crate) links: Vec<(u32, Annotation)>,
    /// The `__label__` declarations.
    pub(crate) labels: Vec<LocalLabels>,
    /// The fixed underlying types of enumerations.
    pub(crate) underlying_types: Vec<UnderlyingType>,
    /// The clauses of contracts, without their operands.
    pub(crate) clauses: Vec<Clause>,
    /// The ranges of function bodies.
    pub(crate) bodies: Vec<(u32, u32)>,
}

/// Runs the pre-pass, which prepares `source` for the tree-sitter grammar. The ascending ranges
/// `unused` are treated as blank.
pub(crate) fn scan(source: &str, unused: &[(u32, u32)]) -> Result<Prepass, ParseError> {
    let mut scanner = Scanner {
        src: source.as_bytes(),
        base: source.as_bytes().to_vec(),
        edits: Edits::default(),
        layout_attributes: Vec::new(),
        packs: Vec::new(),
        pushed: Vec::new(),
        assertions: Vec::new(),
        typeofs: Vec::new(),
        attributes: Vec::new(),
        labels: Vec::new(),
        clauses: Vec::new(),
        bodies: Vec::new(),
        underlying_types: Vec::new(),
        with_body: Vec::new(),
        typedefs: FxHashSet::default(),
        typedef_at: None,
        declaration: 0,
        closed: None,
        declared_keywords: FxHashSet::default(),
        at: 0,
        open: Vec::new(),
        before: [Token::Start; 2],
        previous: Token::Start,
    };
    scanner.run(unused)?;
    quantifiers::rewrite(source, &mut scanner.base, &mut scanner.edits);
    switches::put_braces(&scanner.base, &scanner.with_body, &mut scanner.edits);
    let links = annotations::read(source, &scanner.attributes);
    for (_, link) in &links {
        if let Annotation::Promise(Promise::Assume(name)) = *link {
            scanner.parse_operand(name as usize)?;
        }
    }
    let Scanner {
        base,
        edits,
        layout_attributes,
        packs,
        typeofs,
        labels,
        clauses,
        bodies,
        underlying_types,
        ..
    } = scanner;
    Ok(Prepass {
        base,
        edits,
        layout_attributes,
        packs,
        typeofs,
        links,
        labels,
        underlying_types,
        clauses,
        bodies,
    })
}

#[derive(Clone, Copy, PartialEq)]
enum Token {
    /// The start of a file-scope declaration.
    Start,
    Word(usize, usize),
    Other(u8, usize),
}

/// An unclosed bracket.
#[derive(Clone, Copy)]
struct OpenBracket {
    bracket: u8,
    at: usize,
    what: BracketContext,
    /// The offset of the enclosing declaration or statement.
    declaration: usize,
    /// The offset of the preceding group, which is the type of a compound literal.
    preceding: usize,
}

#[derive(Clone, Copy, PartialEq)]
enum BracketContext {
    Body,
    Record,
    Other,
}

struct Scanner<'s> {
    src: &'s [u8],
    base: Vec<u8>,
    edits: Edits,
    layout_attributes: Vec<(u32, LayoutAttribute)>,
    packs: Vec<(u32, Option<u64>)>,
    /// The stack of `#pragma pack(push)`.
    pushed: Vec<Option<u64>>,
    /// The bracket depths of the static assertions that have not ended.
    assertions: Vec<usize>,
    at: usize,
    typeofs: Vec<(usize, usize, usize)>,
    /// The ranges of attributes, assembler labels and pragmas.
    attributes: Vec<(usize, usize)>,
    labels: Vec<LocalLabels>,
    clauses: Vec<Clause>,
    bodies: Vec<(u32, u32)>,
    underlying_types: Vec<UnderlyingType>,
    /// The offsets of statements that have a substatement.
    with_body: Vec<usize>,
    /// The names that plain typedefs have declared so far, anywhere.
    typedefs: FxHashSet<Vec<u8>>,
    /// The bracket depth of the current `typedef`.
    typedef_at: Option<usize>,
    /// The offset of the current declaration or statement.
    declaration: usize,
    /// The bracket that was closed last.
    closed: Option<OpenBracket>,
    /// The keywords of C23 that the program has declared as names.
    declared_keywords: FxHashSet<Vec<u8>>,
    /// The stack of unclosed brackets.
    open: Vec<OpenBracket>,
    /// The token before the cursor. `before` has the two tokens before that, the most recent first.
    previous: Token,
    before: [Token; 2],
}

fn directive_name(text: &str) -> &str {
    text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next().unwrap_or("")
}

/// Whether a directive, given without its `#`, needs no preprocessor: a pragma, line marker or
/// no-op.
pub(crate) fn is_passive_directive(text: &str) -> bool {
    let name = directive_name(text);
    matches!(name, "line" | "pragma" | "ident" | "sccs")
        || name.bytes().all(|byte| byte.is_ascii_digit())
}

/// The end of the string or character literal at `start`; `None` if it is unterminated on its line.
pub(crate) fn literal_end(text: &[u8], start: usize) -> Option<usize> {
    let quote = text[start];
    let mut at = start + 1;
    loop {
        match text.get(at)? {
            b'\\' => at += 2,
            b'\n' => return None,
            byte if *byte == quote => return Some(at + 1),
            _ => at += 1,
        }
    }
}

fn is_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_' || byte == b'$'
}

impl Scanner<'_> {
    fn peek(&self, ahead: usize) -> u8 {
        self.src.get(self.at + ahead).copied().unwrap_or(0)
    }

    fn blank(&mut self, start: usize, end: usize) {
        for byte in &mut self.base[start..end] {
            if *byte != b'\n' {
                *byte = b' ';
            }
        }
    }

    fn overwrite(&mut self, start: usize, end: usize, text: &[u8]) {
        self.blank(start, end);
        self.base[start..start + text.len()].copy_from_slice(text);
    }

    fn reject<T>(at: usize, construct: &str, advice: &str) -> Result<T, ParseError> {
        Err(ParseError::new(Self::offset(at), construct, advice))
    }

    fn run(&mut self, unused: &[(u32, u32)]) -> Result<(), ParseError> {
        let (mut line_start, mut unused) = (true, unused.iter().peekable());
        while self.at < self.src.len() {
            if let Some(&(_, end)) = unused.next_if(|range| range.0 as usize <= self.at) {
                let end = self.at.max(end as usize);
                self.base[self.at..end].fill(b' ');
                self.at = end;
                continue;
            }
            let byte = self.src[self.at];
            match byte {
                b'\n' => {
                    line_start = true;
                    self.at += 1;
                    continue;
                }
                b' ' if self.src[self.at..].starts_with(&BLANKS) => {
                    self.at += BLANKS.len();
                    continue;
                }
                b' ' | b'\t' | b'\r' | 0x0b | 0x0c => {
                    if byte >= 0x0b && byte != b'\r' {
                        self.base[self.at] = b' ';
                    }
                    self.at += 1;
                    continue;
                }
                b'\\'
                    if self.peek(1) == b'\n'
                        || (self.peek(1) == b'\r' && self.peek(2) == b'\n') =>
                {
                    self.blank(self.at, self.at + 1);
                    self.at += 1;
                    continue;
                }
                0 => {
                    let advice = "this is not a C source text; if it is UTF-16, save it as UTF-8";
                    return Self::reject(self.at, "a zero byte", advice);
                }
                b'/' if matches!(self.peek(1), b'/' | b'*') => {
                    self.comment()?;
                    continue;
                }
                b'#' if line_start => {
                    self.directive()?;
                    continue;
                }
                b'"' | b'\'' => self.literal(byte)?,
                _ if byte.is_ascii_digit() || (byte == b'.' && self.peek(1).is_ascii_digit()) => {
                    self.number()
                }
                _ if continues_identifier(&self.src[self.at..]) => self.word()?,
                b'[' if self.peek(1) == b'[' => self.standard_attribute()?,
                _ => self.digraph_or_punctuation(byte)?,
            }
            line_start = false;
        }
        match self.open.last() {
            Some(open) => {
                let construct = format!("'{}' is never closed", char::from(open.bracket));
                Self::reject(open.at, &construct, "is the file complete?")
            }
            None => Ok(()),
        }
    }

    fn comment(&mut self) -> Result<(), ParseError> {
        let start = self.at;
        if self.peek(1) == b'/' {
            while self.at < self.src.len() && self.src[self.at] != b'\n' {
                let continued = self.src[self.at] == b'\\'
                    && (self.peek(1) == b'\n' || (self.peek(1) == b'\r' && self.peek(2) == b'\n'));
                self.at += if !continued {
                    1
                } else if self.peek(1) == b'\n' {
                    2
                } else {
                    3
                };
            }
        } else {
            self.at += 2;
            while !(self.peek(0) == b'*' && self.peek(1) == b'/') {
                if self.at >= self.src.len() {
                    return Self::reject(start, "an unterminated comment", "is the file complete?");
                }
                self.at += 1;
            }
            self.at += 2;
        }
        self.blank(start, self.at.min(self.src.len()));
        Ok(())
    }

    fn directive(&mut self) -> Result<(), ParseError> {
        let start = self.at;
        let mut end = start;
        while end < self.src.len() && self.src[end] != b'\n' {
            end +=
                if self.src[end] == b'\\' && self.src.get(end + 1) == Some(&b'\n') { 2 } else { 1 };
        }
        let end = end.min(self.src.len());
        let text = String::from_utf8_lossy(&self.src[start + 1..end]);
        let name = directive_name(text.trim_start());
        if !is_passive_directive(text.trim_start()) {
            return Self::reject(
                start,
                &format!("the preprocessor directive '#{name}'"),
                "preprocess the program first, for example with 'gcc -E -P'",
            );
        }
        if name == "pragma" {
            self.attributes.push((start, end));
            let tokens = Vec::from_iter(tokenize(&text).iter().map(|token| token.text));
            match tokens[..] {
                [_, "pack", ref operands @ ..] => {
                    let limit = self.pack(operands);
                    self.packs.push((Self::offset(start), limit));
                }
                // Clang has these as well, and gcc ignores them.
                [_, "options", "align", ..] | [_, "align", ..] => {
                    self.packs.push((Self::offset(start), UNKNOWN_PACKING));
                }
                _ => {}
            }
        }
        self.blank(start, end);
        self.at = end;
        Ok(())
    }

    /// Interprets the `tokens` that follow `#pragma pack`, including `push` and `pop`. Returns the
    /// new alignment limit in bytes: `None` for no limit, and `UNKNOWN_PACKING` if the pragma is
    /// not understood.
    fn pack(&mut self, tokens: &[&str]) -> Option<u64> {
        let now = self.packs.last().and_then(|(_, limit)| *limit);
        let ["(", inside @ .., ")"] = tokens else { return UNKNOWN_PACKING };
        let mut limit = now;
        for operand in inside.split(|token| *token == ",") {
            let word = match *operand {
                [] => "",
                [word] => word,
                _ => return UNKNOWN_PACKING,
            };
            limit = match (word, word.parse::<u64>()) {
                ("" | "0", _) => None,
                ("push", _) => {
                    self.pushed.push(now);
                    limit
                }
                ("pop", _) => self.pushed.pop().unwrap_or(now),
                (_, Ok(number @ (1 | 2 | 4 | 8 | 16))) => Some(number),
                _ => return UNKNOWN_PACKING,
            };
        }
        limit
    }

    fn literal(&mut self, quote: u8) -> Result<(), ParseError> {
        let start = self.at;
        self.at = self.end_of_literal(start, quote)?;
        // The grammar lacks `\x{..}` and `\u{..}`, but takes any other letter after a backslash.
        for at in start..self.at {
            if let [b'\\', b'x' | b'u', b'{', ..] = self.src[at..self.at] {
                self.base[at + 1] = b'o';
            }
        }
        self.push(Token::Other(quote, start));
        Ok(())
    }

    fn end_of_literal(&self, start: usize, quote: u8) -> Result<usize, ParseError> {
        let what = if quote == b'"' { "a string" } else { "a character constant" };
        let error =
            || Self::reject(start, &format!("{what} that does not end"), "is the file complete?");
        literal_end(self.src, start).map_or_else(error, Ok)
    }

    fn number(&mut self) {
        let start = self.at;
        // tree-sitter-c makes an adjacent sign part of the literal, and reads `-1[p]` as `(-1)[p]`.
        if matches!(self.previous, Token::Other(b'+' | b'-', sign) if sign + 1 == start) {
            self.edits.replace(Self::offset(start), Self::offset(start), " ");
        }
        while is_word(self.peek(0))
            || self.peek(0) == b'.'
            || (matches!(self.peek(0), b'+' | b'-')
                && matches!(self.src[self.at - 1], b'e' | b'E' | b'p' | b'P')
                && !(self.src[start] == b'0'
                    && matches!(self.src.get(start + 1), Some(b'x' | b'X'))
                    && matches!(self.src[self.at - 1], b'e' | b'E')))
        {
            self.at += 1;
            // A digit separator.
            if self.peek(0) == b'\'' && self.peek(1).is_ascii_hexdigit() {
                self.base[self.at] = b'0';
                self.at += 1;
            }
        }
        // The grammar lacks the prefix of octal constants.
        if let [b'0', prefix @ (b'o' | b'O'), ..] = &mut self.base[start..self.at] {
            *prefix = b'0';
        }
        // The grammar lacks the suffix of imaginary constants.
        for byte in &mut self.base[start..self.at] {
            if b"iIjJ".contains(byte) {
                *byte = b'L';
            }
        }
        self.push(Token::Other(b'0', start));
    }

    fn push(&mut self, token: Token) {
        self.before = [self.previous, self.before[0]];
        self.previous = token;
    }

    fn is_word(&self, token: Token, words: &[&[u8]]) -> bool {
        matches!(token, Token::Word(start, end) if words.contains(&&self.src[start..end]) || words.contains(&self.base[start..end].trim_ascii_end()))
    }

    fn punctuation(&mut self, byte: u8) -> Result<(), ParseError> {
        let mut token = Token::Other(byte, self.at);
        match byte {
            b'(' | b'[' | b'{' => {
                let what = if byte == b'{' { self.inside() } else { BracketContext::Other };
                let (declaration, preceding) =
                    (self.declaration, self.closed.map_or(0, |open| open.at));
                self.open.push(OpenBracket {
                    bracket: byte,
                    at: self.at,
                    what,
                    declaration,
                    preceding,
                });
                if matches!(self.previous, Token::Other(b'=', _))
                    && let Some(end) = literal_lists::closing_brace(self.src, self.at)
                {
                    self.blank(self.at + 1, end);
                    self.at = end - 1;
                }
            }
            b')' | b']' | b'}' => {
                let wanted = match byte {
                    b')' => b'(',
                    b']' => b'[',
                    _ => b'{',
                };
                let closed = self.open.pop();
                if closed.map(|open| open.bracket) != Some(wanted) {
                    let construct =
                        format!("'{}' without a matching opening bracket", char::from(byte));
                    return Self::reject(self.at, &construct, "this is not complete C");
                }
                closed.into_iter().for_each(|open| self.close(open));
                if byte == b')' {
                    self.type_in_parentheses();
                }
                if byte == b'}' && !self.labels.is_empty() {
                    self.block_ends(closed.map_or(0, |open| open.at));
                }
                if self.open.is_empty()
                    && let Some(open) = closed.filter(|open| open.what == BracketContext::Body)
                {
                    self.bodies.push((Self::offset(open.at), Self::offset(self.at + 1)));
                    token = Token::Start;
                }
            }
            b';' => {
                if self.assertions.pop_if(|depth| *depth == self.open.len()).is_some() {
                    self.edits.replace(Self::offset(self.at), Self::offset(self.at), "]");
                }
                self.end_of_declaration();
                self.end_of_typedef();
                if self.open.is_empty() {
                    token = Token::Start;
                }
            }
            b',' => self.typedef_name(),
            b'&' if self.is_label_address() => {
                self.overwrite(self.at, self.at + 2, b"&");
                self.at += 1;
            }
            b':' if self.underlying_type() => return Ok(()),
            b':' if self.is_unnamed_bit_field() => {
                let at = Self::offset(self.at);
                self.edits.replace(at, at, " unnamed ");
            }
            b'.' if self.src[self.at..].starts_with(b"...") => {
                if self.open.last().is_some_and(|open| open.bracket == b'{') {
                    // Directly within braces, `...` can only be a case range.
                    self.overwrite(self.at, self.at + 3, b"||");
                }
                self.at += 2;
            }
            b'+' | b'-' | b'*' | b'/' | b'%' | b'=' | b'<' | b'>' | b'!' | b'&' | b'|' | b'^'
            | b'~' | b'?' | b':' | b'.' => {}
            _ => {
                return Self::reject(self.at, "a stray character", "this is not C source text");
            }
        }
        if byte == b'}'
            && let Token::Other(b':', colon) = self.previous
        {
            let at = Self::offset(colon + 1);
            self.edits.replace(at, at, ";");
        }
        self.push(token);
        self.at += 1;
        Ok(())
    }

    /// Classifies the opening brace at the cursor.
    fn inside(&self) -> BracketContext {
        let record: [&[u8]; 2] = [b"struct", b"union"];
        match self.previous {
            Token::Other(b')', _) | Token::Start => BracketContext::Body,
            word @ Token::Word(..)
                if self.is_word(word, &record) || self.is_word(self.before[0], &record) =>
            {
                BracketContext::Record
            }
            _ => BracketContext::Other,
        }
    }

    /// Whether the colon at the cursor starts an unnamed bit-field, which the grammar lacks.
    fn is_unnamed_bit_field(&self) -> bool {
        if self.open.last().is_none_or(|open| open.what != BracketContext::Record) {
            return false;
        }
        let words: [&[u8]; 10] = [
            b"int",
            b"unsigned",
            b"signed",
            b"__signed__",
            b"long",
            b"short",
            b"char",
            b"_Bool",
            b"const",
            b"volatile",
        ];
        match self.previous {
            Token::Other(b',' | b'}', _) => true,
            word @ Token::Word(..) if self.is_word(word, &words) => true,
            // The only word is the type.
            Token::Word(start, end) => match self.before[0] {
                Token::Other(b';' | b'{', _) => true,
                before if self.is_word(before, &[b"const", b"volatile"]) => {
                    let word = &self.src[start..end];
                    word == b"bool" || self.typedefs.contains(word)
                }
                before => self.is_word(before, &[b"struct", b"union", b"enum"]),
            },
            _ => false,
        }
    }

    /// Records the name declared by a typedef, at a comma or semicolon.
    fn typedef_name(&mut self) {
        if self.typedef_at == Some(self.open.len())
            && let Token::Word(start, end) = self.previous
        {
            self.typedefs.insert(self.src[start..end].to_owned());
        }
    }

    fn end_of_typedef(&mut self) {
        self.typedef_name();
        if self.typedef_at == Some(self.open.len()) {
            self.typedef_at = None;
        }
    }

    /// Rewrites `(T)` to `(int)` for a typedef name, so that it cannot parse as an expression.
    /// `repair` retracts the edit where the name is shadowed.
    fn type_in_parentheses(&mut self) {
        let [Token::Other(b'(', _), before] = self.before else { return };
        let Token::Word(start, end) = self.previous else { return };
        let may_precede = match before {
            Token::Word(..) => self.is_word(before, &[b"sizeof", b"return", b"case"]),
            Token::Other(byte, _) => !matches!(byte, b'"' | b'\'' | b'0'),
            Token::Start => false,
        };
        if may_precede && self.typedefs.contains(&self.src[start..end]) {
            self.edits.replace(Self::offset(start), Self::offset(end), "int");
        }
    }

    fn offset(at: usize) -> u32 {
        u32::try_from(at).expect("checked by the caller")
    }
}
