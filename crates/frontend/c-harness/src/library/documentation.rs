// SPDX-License-Identifier: Apache-2.0
//! What the text of a header permits: null pointers and other [liberties](Liberty) in its comments, and its macros.
//!
//! The preprocessor drops both, so this reads the files as they are written. The result is a guess: it
//! only widens a proof, or leads to a question.

mod liberties;
mod prose;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use c_syntax::{Token, tokenize};

pub(super) use self::liberties::Liberty;

/// The operators that may fail. Two member accesses may too, since a member may be null.
const FALLIBLE: &[&str] = &["[", "+", "-", "*", "/", "%", "<<", ">>", "++", "--", "+=", "-=", "*="];

/// What the files of a library say, apart from their code.
#[derive(Default)]
pub struct Documentation {
    /// The functions, each with the position of an optional parameter.
    parameters: BTreeSet<(String, usize)>,
    /// The names of the optional members.
    members: BTreeSet<String>,
    /// The liberties in the comments on each function, and on each type of a function.
    pub(super) liberties: BTreeMap<String, BTreeSet<Liberty>>,
    /// Those in the comments on each structure and its members, by its name.
    pub(super) liberties_of_records: BTreeMap<String, BTreeSet<Liberty>>,
    /// The public macros with parameters whose own code may fail.
    pub(super) macros: Vec<String>,
}

impl Documentation {
    /// Reads the `texts` of files that are not preprocessed, each with whether it is a public header.
    pub fn read(texts: impl IntoIterator<Item = (String, bool)>) -> Self {
        let mut found = Self::default();
        for (text, is_public) in texts {
            let file = File { text: &text, tokens: tokenize(&text) };
            let directives = file.tokens.iter().filter(|it| is_public && it.text.starts_with('#'));
            found.macros.extend(directives.filter_map(|it| fallible_macro(it.text)));
            for declaration in file.split(0..file.tokens.len(), ";") {
                found.read_function(&file, declaration.clone());
                found.read_records(&file, declaration);
            }
        }
        found
    }

    /// Whether the parameter of a `function` at a position may be null.
    pub(super) fn permits_null(&self, function: &str, at: usize) -> bool {
        self.parameters.contains(&(function.into(), at))
    }

    pub(super) fn optional_members(&self) -> impl Iterator<Item = &str> {
        self.members.iter().map(String::as_str)
    }

    fn read_function(&mut self, file: &File<'_>, declaration: Range<usize>) {
        let comment = file.around(&declaration);
        // Macros and attributes look like the function, and no function has their names.
        let head = declaration.take_while(|&at| file.word(at) != "{");
        for open in head.filter(|&at| at > 0 && file.word(at) == "(") {
            let parameters = file.split(open + 1..file.closing(open), ",");
            let optional = file.optional(&parameters, &comment).into_iter();
            self.parameters.extend(optional.map(|at| (file.word(open - 1).into(), at)));
            // The name of a type of function pointers is in parentheses.
            let name = file.word(open - if file.word(open - 1) == ")" { 2 } else { 1 });
            let own = parameters.iter().map(|it| file.around(it)).chain([comment.clone()]);
            self.liberties
                .entry(name.into())
                .or_default()
                .extend(own.flat_map(|it| Liberty::all_in(&it)));
        }
    }

    fn read_records(&mut self, file: &File<'_>, declaration: Range<usize>) {
        for open in declaration.clone().filter(|&at| file.opens_record(at)) {
            let members = file.split(open + 1..file.closing(open), ";");
            for at in file.optional(&members, &file.around(&declaration)) {
                let declarators = file.split(members[at].clone(), ",");
                self.members.extend(declarators.iter().map(|it| file.name(it).into()));
            }
            let is_named = file.word(declaration.start) == "typedef";
            let name = file.word(if is_named { declaration.end - 1 } else { open - 1 });
            let comments = members.iter().chain([&declaration]).map(|it| file.around(it));
            let found = comments.flat_map(|it| Liberty::all_in(&it));
            self.liberties_of_records.entry(name.into()).or_default().extend(found);
        }
    }
}

/// The name of the macro that a `directive` defines, if it has parameters and an operation that may fail.
fn fallible_macro(directive: &str) -> Option<String> {
    let tokens = tokenize(&directive[1..]);
    let [define, name, open, rest @ ..] = &tokens[..] else { return None };
    let has_parameters = open.text == "(" && open.start == name.start + name.text.len();
    let body = Vec::from_iter(rest.iter().map(|it| it.text).skip_while(|it| *it != ")"));
    // A star before a closing parenthesis belongs to a type.
    let may_fail = body
        .array_windows()
        .any(|[it, next]| FALLIBLE.contains(it) && *next != ")" || ["++", "--"].contains(it))
        || body.iter().filter(|it| **it == "->").count() > 1;
    (define.text == "define" && has_parameters && may_fail).then(|| name.text.into())
}

/// A text with its tokens, to which all positions and ranges refer.
struct File<'t> {
    text: &'t str,
    tokens: Vec<Token<'t>>,
}

impl<'t> File<'t> {
    fn word(&self, at: usize) -> &'t str {
        self.tokens.get(at).map_or("", |it| it.text)
    }

    fn opens_record(&self, at: usize) -> bool {
        self.word(at) == "{"
            && (at.saturating_sub(2)..at).any(|it| matches!(self.word(it), "struct" | "union"))
    }

    /// The bracket that closes the one at `open`, or the end of the file.
    fn closing(&self, open: usize) -> usize {
        let mut depth = 0;
        let closes = |&at: &usize| {
            match self.word(at) {
                "(" | "[" | "{" => depth += 1,
                ")" | "]" | "}" => depth -= 1,
                _ => {}
            }
            depth == 0
        };
        (open..self.tokens.len()).find(closes).unwrap_or(self.tokens.len())
    }

    /// The declarations in a `range`. Each ends before a `separator`, or with the body of a function.
    fn split(&self, range: Range<usize>, separator: &str) -> Vec<Range<usize>> {
        let (mut parts, mut start, mut at) = (Vec::new(), range.start, range.start);
        while at < range.end {
            let (word, before) = (self.word(at), self.word(at.wrapping_sub(1)));
            let is_linkage = word == "{" && before.starts_with('"');
            if word == separator {
                parts.push(start..at);
                start = at + 1;
            } else if is_linkage || word == "}" || word.starts_with('#') && at == start {
                start = at + 1;
            } else if matches!(word, "(" | "[" | "{") {
                at = self.closing(at);
                if word == "{" && before == ")" {
                    parts.push(start..at);
                    start = at + 1;
                }
            }
            at += 1;
        }
        parts.extend((start < range.end).then_some(start..range.end));
        parts
    }

    /// The name that the `declaration` of a parameter or member declares.
    fn name(&self, declaration: &Range<usize>) -> &'t str {
        let ends = |&at: &usize| match self.word(at) {
            "(" => self.word(at + 1) != "*",
            word => matches!(word, ")" | "[" | ":"),
        };
        let last = declaration.clone().take_while(|at| !ends(at)).last();
        last.map_or("", |at| self.word(at))
    }

    /// The comments before the token `at`: that which ends the line of the previous token, and the others.
    fn gap(&self, at: usize) -> (&'t str, &'t str) {
        let previous = self.tokens.get(at.wrapping_sub(1));
        let start = previous.map_or(0, |it| it.start + it.text.len());
        let gap = &self.text[start..self.tokens.get(at).map_or(self.text.len(), |it| it.start)];
        let end = match gap.split_once('\n').filter(|_| previous.is_some()) {
            Some((line, _)) if line.trim_start().starts_with("/*") => gap.find("*/").unwrap_or(0),
            Some((line, _)) => line.len(),
            None => 0,
        };
        gap.split_at(end)
    }

    /// The comments above a `declaration`, and at the end of its last line.
    fn around(&self, declaration: &Range<usize>) -> String {
        let (above, end) = (self.gap(declaration.start).1, declaration.end);
        let after = if matches!(self.word(end), "," | ";") { self.gap(end + 1).0 } else { "" };
        format!("{above} . {after}")
    }

    /// The positions of the `declarations` that are optional by their own comments or by a `common` one.
    fn optional(&self, declarations: &[Range<usize>], common: &str) -> BTreeSet<usize> {
        let names = Vec::from_iter(declarations.iter().map(|it| self.name(it)));
        let mut found = prose::optional(common, &names, None);
        for (at, declaration) in declarations.iter().enumerate() {
            let (line, rest) = self.gap(declaration.end);
            let own = format!("{} . {line}{rest}", self.around(declaration));
            found.extend(prose::optional(&own, &names, Some(at)));
        }
        found
    }
}
