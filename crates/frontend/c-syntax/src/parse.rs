// SPDX-License-Identifier: Apache-2.0
//! The parser driver: reparses until the tree-sitter tree is consistent with the typedefs in scope.

use tree_sitter::{InputEdit, Parser, Point};

use crate::annotations::Annotation;
use crate::attributes::LayoutAttribute;
use crate::contracts::Clause;
use crate::error::ParseError;
use crate::grammar::GRAMMAR;
use crate::lazy_parsing::Skipped;
use crate::prepass::{self, LocalLabels, UnderlyingType};
use crate::repair;
use crate::text::Text;
use crate::tree::Tree;

/// The maximum nesting depth, which bounds recursion in the lowering.
pub(crate) const NESTING_LIMIT: u32 = 1000;

/// The maximum number of times that a file is parsed while misparses, such as a cast taken for an
/// expression, are repaired. Real programs need two.
const MAX_ITERATIONS: u32 = 12;

/// A parsed source file.
pub(crate) struct Parsed {
    pub(crate) tree: Tree,
    pub(crate) text: Text,
    pub(crate) layout_attributes: Vec<(u32, LayoutAttribute)>,
    pub(crate) packs: Vec<(u32, Option<u64>)>,
    pub(crate) links: Vec<(u32, Annotation)>,
    pub(crate) labels: Vec<LocalLabels>,
    pub(crate) underlying_types: Vec<UnderlyingType>,
    pub(crate) clauses: Vec<Clause>,
    /// The operands of `typeof`, parsed as operands of `sizeof` at the same offsets.
    pub(crate) typeofs: Option<Box<Parsed>>,
}

/// Parses `source`, without its `skipped` parts, into a concrete syntax tree, repairing misparses
/// and parsing again until none is left. `known` has predeclared typedef names, and `depth` is the
/// nesting depth of `typeof`.
pub(crate) fn parse<'s>(
    source: &'s str,
    skipped: &Skipped,
    known: &[&'s str],
    depth: u32,
) -> Result<Parsed, ParseError> {
    let mut prepass = prepass::scan(source, &skipped.declarations)?;
    let mut edits = prepass.edits;
    for &(start, end) in &skipped.bodies {
        edits.replace(start, end, &format!("{{{}}}", " ".repeat((end - start) as usize - 2)));
        prepass.typeofs.retain(|(at, ..)| !(start as usize..end as usize).contains(at));
    }
    let contents = skipped.bodies.iter().map(|&(start, end)| (start + 1, end - 1));
    let mut ignored = Vec::from_iter(contents.chain(skipped.declarations.iter().copied()));
    ignored.sort_unstable();
    prepass::specifiers::rewrite(&prepass.base, &ignored, known, &mut edits);
    let mut parser = Parser::new();
    parser.set_language(&GRAMMAR.language).expect("the grammar fits this tree-sitter");
    let mut previous: Option<(tree_sitter::Tree, Text)> = None;
    for _ in 0..MAX_ITERATIONS {
        let text = Text::new(&prepass.base, &edits);
        let reusable =
            previous.take().and_then(|(tree, old)| edited(tree, &old.bytes, &text.bytes));
        let raw = parser.parse(&text.bytes, reusable.as_ref()).expect("no cancellation is set");
        let tree = Tree::new(&raw);
        let before = edits.changes();
        let names = repair::check(&tree, &text, source, known, depth > 0, &mut edits)?;
        if edits.changes() == before {
            let prepass::Prepass {
                layout_attributes,
                packs,
                typeofs,
                links,
                labels,
                underlying_types,
                clauses,
                ..
            } = prepass;
            // On failure the types stay unknown, which matters only if such a value is used.
            let inner = fragments(source, &typeofs).filter(|_| depth < 8);
            let typeofs = inner
                .and_then(|inner| parse(&inner, &Skipped::default(), &names, depth + 1).ok())
                .map(Box::new);
            return Ok(Parsed {
                tree,
                text,
                layout_attributes,
                packs,
                links,
                labels,
                underlying_types,
                clauses,
                typeofs,
            });
        }
        previous = Some((raw, text));
    }
    Err(ParseError::new(
        0,
        "an unresolved ambiguity between types and expressions",
        "simplify parentheses around names",
    ))
}

/// The tree of the `old` text, with the lines marked that differ in the `new` one, so that only those
/// are parsed again. `None` if it has errors or the lines do not correspond.
fn edited(mut tree: tree_sitter::Tree, old: &[u8], new: &[u8]) -> Option<tree_sitter::Tree> {
    let [old, new] = [old, new].map(|text| Vec::from_iter(text.split(|&byte| byte == b'\n')));
    if old.len() != new.len() || tree.root_node().has_error() {
        return None;
    }
    let mut start = 0;
    for (row, (old, new)) in old.into_iter().zip(new).enumerate() {
        if old != new {
            tree.edit(&InputEdit {
                start_byte: start,
                old_end_byte: start + old.len(),
                new_end_byte: start + new.len(),
                start_position: Point::new(row, 0),
                old_end_position: Point::new(row, old.len()),
                new_end_position: Point::new(row, new.len()),
            });
        }
        start += new.len() + 1;
    }
    Some(tree)
}

/// A text in which to parse the operands of `typeofs`: each `typeof(..)` becomes `sizeof(..);` at
/// the same offset, and all else is blank. Both operators accept an expression or a type. `None` if
/// the list is empty.
fn fragments(source: &str, typeofs: &[(usize, usize, usize)]) -> Option<String> {
    let last_close = typeofs.iter().map(|&(.., close)| close).max()?;
    let mut text = vec![b' '; last_close + 1];
    for (start, end, close) in typeofs {
        text[*start..*start + 6].copy_from_slice(b"sizeof");
        text[*end..*close].copy_from_slice(&source.as_bytes()[*end..*close]);
        text[*close] = b';';
    }
    Some(String::from_utf8(text).expect("whole tokens are copied"))
}
