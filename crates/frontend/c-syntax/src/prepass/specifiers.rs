// SPDX-License-Identifier: Apache-2.0
//! The lists of specifiers that the grammar lacks, and the places where it expects none.
//!
//! | Source | Parsed text |
//! |---|---|
//! | `static x;`, `f() {}` | `static int x;`, `int f() {}` |
//! | `unsigned static int x;` | `restrict static int x;` |
//! | `static enum { A };` | `enum { A };` |
//! | `(static int){0}` | `(restrict int){0}` |
//! | `f(int n; int a[n], int n)` | `f(int n, int a[n], int n)` |
//! | `if (int x = f(); x > 0)` | `for (int x = f();;) if (x > 0)` |
//! | `_Generic(int, ..)` | `_Generic(sizeof(int), ..)` |
//!
//! The builder recognises each form by the original words. Typedef names have no scopes here.

use std::ops::Range;

use rustc_hash::FxHashSet;

use crate::repair::BUILTIN_TYPES;
use crate::text::Edits;
use crate::tokens::{Token, is_word, tokenize_without};

/// The names that the grammar takes for types without a declaration.
const PRIMITIVE_TYPES: &str = "bool size_t ssize_t ptrdiff_t intptr_t uintptr_t nullptr_t \
    max_align_t int8_t int16_t int32_t int64_t uint8_t uint16_t uint32_t uint64_t char8_t char16_t \
    char32_t";

/// A qualifier that takes the place of a specifier where the grammar has none of that kind.
const PLACEHOLDER: &str = "restrict";

/// The kinds of keywords among the specifiers of a declaration.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Specifier {
    /// `int`, `double` and the like.
    BasicType,
    /// A keyword for the signedness or width of a type, such as `unsigned` or `long`.
    Modifier,
    /// `struct`, `union` or `enum`.
    Tag,
    /// A storage class or `inline`.
    Storage,
    Qualifier,
    /// `_Alignas`, which has an operand.
    Alignment,
}

impl Specifier {
    fn of(word: &str) -> Option<Self> {
        Some(match word {
            "void" | "char" | "int" | "float" | "double" => Self::BasicType,
            "signed" | "unsigned" | "short" | "long" => Self::Modifier,
            "struct" | "union" | "enum" => Self::Tag,
            "typedef" | "extern" | "static" | "auto" | "register" | "thread_local" | "__thread"
            | "inline" | "__inline" | "__inline__" => Self::Storage,
            "const" | "constexpr" | "volatile" | "restrict" | "_Atomic" => Self::Qualifier,
            "alignas" | "_Alignas" => Self::Alignment,
            _ => return None,
        })
    }

    fn is_part_of_type(self) -> bool {
        matches!(self, Self::BasicType | Self::Modifier | Self::Tag)
    }
}

/// Whether a keyword may directly precede an expression.
fn precedes_expression(word: &str) -> bool {
    matches!(word, "sizeof" | "return" | "case" | "else" | "do")
}

fn is_identifier(word: &str) -> bool {
    word.starts_with(|first: char| is_word(first) && !first.is_ascii_digit())
        && Specifier::of(word).is_none()
        && !precedes_expression(word)
        && !matches!(word, "if" | "switch" | "while" | "for" | "break" | "continue")
        && !matches!(word, "asm" | "__asm" | "__asm__")
}

/// Adds the `edits` that make declaration specifiers acceptable to the grammar, such as an explicit
/// `int` for an implicit one. `base` is the scanned text, of which the ascending ranges `skipped`
/// are ignored. `known` holds predeclared typedef names.
pub(crate) fn rewrite(base: &[u8], skipped: &[(u32, u32)], known: &[&str], edits: &mut Edits) {
    let text = str::from_utf8(base).expect("the scanner replaces whole characters");
    let predeclared = BUILTIN_TYPES.into_iter().chain(PRIMITIVE_TYPES.split(' '));
    let mut rewriter = Rewriter {
        tokens: tokenize_without(text, skipped),
        type_names: predeclared.chain(known.iter().copied()).collect(),
        open: Vec::new(),
        is_in_initialiser: false,
        edits,
    };
    rewriter.run();
}

/// Rewrites lists of declaration specifiers for the grammar. Positions are indices of tokens.
struct Rewriter<'t, 'e> {
    tokens: Vec<Token<'t>>,
    /// The names that have been declared as types so far, in any scope.
    type_names: FxHashSet<&'t str>,
    /// The positions of the unclosed parentheses and braces.
    open: Vec<usize>,
    /// Whether the current token follows the `=` of a declaration at file scope.
    is_in_initialiser: bool,
    edits: &'e mut Edits,
}

impl<'t> Rewriter<'t, '_> {
    fn run(&mut self) {
        let mut may_start_list = true;
        let mut end_of_list = 0;
        for at in 0..self.tokens.len() {
            let word = self.text(at);
            if may_start_list && (at >= end_of_list || self.before(at, 1) == "(") {
                end_of_list = end_of_list.max(self.specifiers(at));
            }
            may_start_list = matches!(word, ";" | "," | ":" | "(" | "{");
            match word {
                "{" => self.open.push(at),
                "(" => {
                    self.parenthesis(at);
                    self.open.push(at);
                }
                "}" => may_start_list = self.open.pop().is_some_and(|open| !self.is_of_tag(open)),
                ")" => {
                    // The parameter declarations of a K&R definition may follow.
                    let keyword = self.open.pop().map_or("", |open| self.before(open, 1));
                    may_start_list = self.is_at_file_scope()
                        && Specifier::of(keyword) != Some(Specifier::Alignment);
                }
                "=" | ";" if self.open.is_empty() => self.is_in_initialiser = word == "=",
                "typedef" => self.record_type_names(at),
                _ => {}
            }
        }
    }

    /// The text of a token; empty beyond the end.
    fn text(&self, at: usize) -> &'t str {
        self.tokens.get(at).map_or("", |token| token.text)
    }

    /// The text of an earlier token; empty before the start.
    fn before(&self, at: usize, distance: usize) -> &'t str {
        at.checked_sub(distance).map_or("", |earlier| self.text(earlier))
    }

    fn is_at_file_scope(&self) -> bool {
        self.open.is_empty() && !self.is_in_initialiser
    }

    /// Whether an opening brace is that of a structure, union or enumeration.
    fn is_of_tag(&self, brace: usize) -> bool {
        (1..=2).any(|distance| Specifier::of(self.before(brace, distance)) == Some(Specifier::Tag))
    }

    /// The position after a token, or after the whole group if it is `(` or `{`.
    fn skip(&self, at: usize) -> usize {
        let mut depth = 0;
        for next in at..self.tokens.len() {
            match self.text(next) {
                "(" | "{" => depth += 1,
                ")" | "}" => depth -= 1,
                _ => {}
            }
            if depth <= 0 {
                return next + 1;
            }
        }
        self.tokens.len()
    }

    /// The positions of a token in a range, outside nested groups.
    fn find(&self, wanted: &str, within: Range<usize>) -> Vec<usize> {
        let outer = std::iter::successors(Some(within.start), |&at| Some(self.skip(at)));
        outer.take_while(|&at| at < within.end).filter(|&at| self.text(at) == wanted).collect()
    }

    fn replace(&mut self, at: usize, text: &str) {
        let token = self.tokens[at];
        self.edits.replace(token.start as u32, (token.start + token.text.len()) as u32, text);
    }

    fn insert_before(&mut self, at: usize, text: &str) {
        let start = self.tokens[at].start as u32;
        self.edits.replace(start, start, text);
    }

    /// Records the first new identifier of each declarator after the keyword `typedef`.
    fn record_type_names(&mut self, keyword: usize) {
        let (mut at, mut depth, mut expects_name) = (keyword, 0, true);
        loop {
            match self.text(at) {
                "" | ";" => return,
                "{" => at = self.skip(at) - 1,
                "(" => depth += 1,
                ")" => depth -= 1,
                "," if depth == 0 => expects_name = true,
                _ if Specifier::of(self.before(at, 1)) == Some(Specifier::Tag) => {}
                name if expects_name && is_identifier(name) => {
                    expects_name = !self.type_names.insert(name);
                }
                _ => {}
            }
            at += 1;
        }
    }

    /// The adjacent specifier keywords from a position on, and the position after them.
    fn keywords(&self, mut at: usize) -> (Vec<(usize, Specifier)>, usize) {
        let mut found = Vec::new();
        while let Some(kind) = Specifier::of(self.text(at)) {
            found.push((at, kind));
            at = if kind == Specifier::Alignment { self.skip(at + 1) } else { at + 1 };
        }
        (found, at)
    }

    /// Rewrites the list of specifiers that may start at a position. Returns where its keywords end.
    fn specifiers(&mut self, start: usize) -> usize {
        let (keywords, end) = self.keywords(start);
        let starts_item =
            self.is_at_file_scope() && matches!(self.before(start, 1), "" | ";" | "}");
        if let [others @ .., (tag, Specifier::Tag)] = &keywords[..] {
            if !others.is_empty() && self.declares_only_tag(*tag) {
                for useless in start..*tag {
                    self.replace(useless, "");
                }
            }
        } else if keywords.iter().any(|(_, kind)| kind.is_part_of_type()) {
            self.hide_separated_modifiers(&keywords);
        } else if (starts_item || !keywords.is_empty()) && self.starts_declarator(end) {
            self.insert_before(end, " int ");
        }
        end
    }

    /// Whether `struct`, `union` or `enum` starts a type that neither has a declarator nor is an
    /// anonymous member.
    fn declares_only_tag(&self, keyword: usize) -> bool {
        let after_name = keyword + 1 + usize::from(is_identifier(self.text(keyword + 1)));
        if self.text(after_name) == "{" {
            let is_member = self.open.last().is_some_and(|&open| self.is_of_tag(open));
            !is_member && self.text(self.skip(after_name)) == ";"
        } else {
            self.open.is_empty() && self.text(after_name) == ";"
        }
    }

    /// Whether a declarator, which may be empty, starts where a type is expected.
    fn starts_declarator(&self, at: usize) -> bool {
        match (self.text(at), self.text(at + 1)) {
            ("*" | "(" | ")" | ",", _) => true,
            (name, "=") => is_identifier(name),
            (name, ";" | "," | "[" | "(" | ")" | ":") => {
                is_identifier(name) && !self.type_names.contains(name)
            }
            _ => false,
        }
    }

    /// If other specifiers separate the keywords of a type, as in `unsigned static int`, keeps one
    /// keyword and replaces the other signs and widths by a placeholder qualifier, so that the
    /// grammar accepts them.
    fn hide_separated_modifiers(&mut self, keywords: &[(usize, Specifier)]) {
        let parts = || keywords.iter().filter(|(_, kind)| kind.is_part_of_type());
        if parts().zip(parts().skip(1)).all(|(one, next)| one.0 + 1 == next.0) {
            return;
        }
        let kept = parts().find(|(_, kind)| *kind == Specifier::BasicType).or(parts().next_back());
        for part @ &(at, kind) in parts() {
            if kind == Specifier::Modifier && Some(part) != kept {
                self.replace(at, PLACEHOLDER);
            }
        }
    }

    /// Rewrites what the grammar lacks in the parentheses at the position `open`, if they start
    /// with a type: a declaration in `if` or `switch`, a type in `_Generic`, a storage class in a
    /// compound literal, or forward declarations of parameters.
    fn parenthesis(&mut self, open: usize) {
        let first = self.text(open + 1);
        if Specifier::of(first).is_none() && !self.type_names.contains(first) {
            return;
        }
        let inside = open + 1..self.skip(open) - 1;
        match self.before(open, 1) {
            "for" => {}
            "if" | "switch" => self.selection_header(open - 1, inside),
            "_Generic" => {
                if let Some(&comma) = self.find(",", inside).first() {
                    self.insert_before(open + 1, "sizeof(");
                    self.insert_before(comma, ")");
                }
            }
            _ if self.is_compound_literal(open, inside.end) => {
                for class in ["static", "register", "thread_local", "__thread"] {
                    for at in self.find(class, inside.clone()) {
                        self.replace(at, PLACEHOLDER);
                    }
                }
            }
            _ => {
                for end_of_forward_declaration in self.find(";", inside) {
                    self.replace(end_of_forward_declaration, ",");
                }
            }
        }
    }

    /// Whether the parentheses at two positions enclose the type of a compound literal.
    fn is_compound_literal(&self, open: usize, close: usize) -> bool {
        self.text(close + 1) == "{"
            && !self.is_at_file_scope()
            && !is_identifier(self.before(open, 1))
    }

    /// Rewrites C2y's `if (T x = v; c)` to `for (T x = v;;) if (c)`, which the grammar accepts, and
    /// likewise for `switch`. `header` has the positions between the parentheses; one without a
    /// declaration is left alone.
    fn selection_header(&mut self, keyword: usize, header: Range<usize>) {
        let second = self.text(header.start + 1);
        let may_declare = second.starts_with(is_word) || matches!(second, "*" | "(" | "{");
        let selection = self.text(keyword);
        if let Some(&semicolon) = self.find(";", header.clone()).first() {
            self.replace(semicolon, &format!(";;) {selection} ("));
        } else if may_declare && !self.find("=", header.clone()).is_empty() {
            // The builder puts the declared name in place of the 0.
            self.insert_before(header.end, &format!(";;) {selection} (0"));
        } else {
            return;
        }
        self.replace(keyword, "for");
    }
}
