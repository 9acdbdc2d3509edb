// SPDX-License-Identifier: Apache-2.0
//! A translation unit, its contracts, and the edits that are made to it.

use std::ops::Range;

use c_syntax::ast::{Ast, Item, Storage};
use c_syntax::error::{LoadError, ParseError};
use c_syntax::tokens::Token;
use cfa::Source;
use cfa::location::LineTable;

use crate::clauses::Group;
use crate::predicates::Predicates;
use crate::tokens::{self, Tokens};

/// The name in a declaration or definition of a function at file scope.
#[derive(Clone, Copy)]
pub(crate) struct FunctionName<'t> {
    pub(crate) name: &'t str,
    pub(crate) offset: usize,
    /// The index of the item, and of the declarator in it.
    pub(crate) item: usize,
    pub(crate) declarator: usize,
}

fn function_names<'t>(ast: &Ast<'t>) -> Vec<FunctionName<'t>> {
    let mut names = Vec::new();
    for (item, content) in ast.items.iter().enumerate() {
        let declarators = match content {
            Item::Function { declarator, .. } => vec![declarator],
            Item::Decl(decl) if decl.storage == Storage::Typedef => continue,
            Item::Decl(decl) => decl.items.iter().map(|it| &it.0).collect(),
        };
        for (declarator, it) in declarators.into_iter().enumerate() {
            if let Some((name, (offset, _))) = it.name().filter(|_| it.is_function()) {
                names.push(FunctionName { name, offset: offset as usize, item, declarator });
            }
        }
    }
    names
}

/// Text for an offset of a source.
pub(crate) struct Insertion {
    pub(crate) offset: usize,
    pub(crate) text: String,
}

pub(crate) struct Unit<'t> {
    source: &'t Source,
    line_markers: bool,
    lines: LineTable,
    /// The text without its contracts, with its tokens and its syntax tree.
    pub(crate) plain: &'t str,
    pub(crate) tokens: Vec<Token<'t>>,
    pub(crate) ast: Ast<'t>,
    pub(crate) functions: Vec<FunctionName<'t>>,
    pub(crate) groups: Vec<Group<'t>>,
    /// The functions that clauses can use as pointer predicates.
    pub(crate) predicates: Predicates<'t>,
    /// Replacements; those at one offset are made in their order.
    edits: Vec<(Range<usize>, String)>,
    /// The functions that follow the text.
    pub(crate) appendix: String,
    /// Whether a frame condition is checked.
    pub(crate) has_frames: bool,
    /// Whether a loop has a contract without `assigns`.
    pub(crate) has_inferred_frames: bool,
    /// Whether the code that clauses run counts its steps.
    pub(crate) counts_steps: bool,
}

impl<'t> Unit<'t> {
    pub(crate) fn new(
        source: &'t Source,
        plain: &'t str,
        groups: Vec<Group<'t>>,
        line_markers: bool,
    ) -> Result<Self, LoadError> {
        let ast = c_syntax::parse_with_recovery(plain, Default::default());
        let ast = ast.map_err(|error| error.locate(source, line_markers))?;
        Ok(Self {
            source,
            line_markers,
            lines: LineTable::new(plain, line_markers),
            plain,
            tokens: tokens::tokenize(plain),
            functions: function_names(&ast),
            ast,
            groups,
            predicates: Predicates::new(),
            edits: Vec::new(),
            appendix: String::new(),
            has_frames: false,
            has_inferred_frames: false,
            counts_steps: false,
        })
    }

    pub(crate) fn locate(&self, error: ParseError) -> LoadError {
        error.locate(self.source, self.line_markers)
    }

    /// The index of the first token at or after an offset.
    pub(crate) fn token_at(&self, offset: usize) -> usize {
        self.tokens.partition_point(|token| token.start < offset)
    }

    /// The tokens of a node of the syntax tree, with the parentheses that its range cuts off.
    pub(crate) fn tokens_of(&self, (start, end): c_syntax::ast::Range) -> &Tokens<'t> {
        let (mut first, mut last) = (self.token_at(start as usize), self.token_at(end as usize));
        let (mut depth, mut least) = (0, 0);
        for token in &self.tokens[first..last] {
            depth += tokens::nesting(token);
            least = least.min(depth);
        }
        first -= least.unsigned_abs() as usize;
        last += (depth - least) as usize;
        &self.tokens[first..last]
    }

    pub(crate) fn location(&self, offset: usize) -> cfa::Location {
        self.lines.location(&self.source.name, offset as u32)
    }

    /// Text after which what follows has the location of an offset.
    pub(crate) fn marker(&self, offset: usize) -> String {
        let cfa::Location { file, line, column } = self.location(offset);
        let file = file.replace('\\', "\\\\").replace('"', "\\\"");
        format!("\n# {line} \"{file}\"\n{}", " ".repeat(column as usize - 1))
    }

    pub(crate) fn replace(&mut self, range: Range<usize>, text: &str) {
        let text = format!("{text}{}", self.marker(range.end));
        self.edits.push((range, text));
    }

    pub(crate) fn insert(&mut self, offset: usize, text: &str) {
        self.replace(offset..offset, text);
    }

    /// The source, with its contracts and with more text. Line markers keep its locations.
    pub(crate) fn source_with(&self, mut insertions: Vec<Insertion>) -> Source {
        insertions.sort_by_key(|insertion| insertion.offset);
        let (mut text, mut done) = (String::new(), 0);
        for insertion in insertions {
            text += &self.source.text[done..insertion.offset];
            text += &insertion.text;
            text += &self.marker(insertion.offset);
            done = insertion.offset;
        }
        text += &self.source.text[done..];
        Source { name: self.source.name.clone(), text }
    }

    /// The edited text.
    pub(crate) fn finish(mut self) -> String {
        self.edits.sort_by_key(|(range, _)| (range.start, range.end));
        let (mut text, mut done) = (String::new(), 0);
        for (range, new) in &self.edits {
            text.extend([&self.plain[done..range.start], new]);
            done = range.end;
        }
        text + &self.plain[done..] + &self.appendix + "\n"
    }
}
