// SPDX-License-Identifier: Apache-2.0
//! Parsing that confines a syntax error to its function body, and whose result can be kept.

use std::sync::Arc;

use rustc_hash::FxHashSet;

use crate::ast::{Ast, Expr, ExprRef, Item, Range, Stmt, StmtRef, Unparsed};
use crate::error::ParseError;
use crate::lazy_parsing::Skipped;
use crate::parse::{Parsed, parse};
use crate::text::identifier_at;
use crate::{builder, prepass};

/// The most bodies with syntax errors in a file. Each costs another parse.
const MAX_ERRORS: usize = 64;

/// The concrete syntax tree of a file. Unlike an [`Ast`] it does not borrow the text, so it can be
/// kept beside the text, and [spare a second parse](Skipped::reusing).
pub struct ParseTree {
    parsed: Parsed,
    /// The function bodies that were read as empty because of an error.
    errors: Vec<(Range, ParseError)>,
    /// The declarations that were not parsed, in ascending order.
    skipped_declarations: Vec<Range>,
    /// The function bodies that were read as empty because they seem to be unused.
    skipped_bodies: Vec<Range>,
}

impl ParseTree {
    /// Whether nothing was skipped other than parts of these ranges, which are ascending.
    pub(crate) fn lacks_only(&self, unused: &[Range]) -> bool {
        let is_unused = |&(start, end): &Range| {
            let enclosing = unused.get(unused.partition_point(|range| range.1 < end));
            enclosing.is_some_and(|range| range.0 <= start)
        };
        self.skipped_bodies.is_empty() && self.skipped_declarations.iter().all(is_unused)
    }

    /// Marks the function bodies that were read as empty in `ast`, which was built from this tree.
    /// A body with a syntax error gets a `Stmt::Unparsed` unless it has contract clauses; all
    /// others get an entry in `ast.errors`.
    fn mark_empty_bodies<'a>(&self, ast: &mut Ast<'a>, text: &'a str) {
        for body in &self.skipped_bodies {
            ast.errors.push(ParseError::new(body.0, "a skipped body", "parse it"));
        }
        for &((start, end), ref error) in &self.errors {
            let body = ast.items.iter().find_map(|item| match *item {
                Item::Function { body, .. } if ast.stmt_range(body).0 == start => Some(body),
                _ => None,
            });
            // No compiler reports a mistake in a contract.
            let has_clause =
                ast.clauses.iter().any(|clause| (start..end).contains(&clause.range.0));
            match body {
                Some(body) if !has_clause => mark_unparsed(ast, text, body, error.clone()),
                _ => ast.errors.push(error.clone()),
            }
        }
    }
}

/// Puts a [`Stmt::Unparsed`] with `error` and all words of the body's text into the empty `body`.
/// Words in strings count too, since inline assembly may name functions there.
fn mark_unparsed<'a>(ast: &mut Ast<'a>, text: &'a str, body: StmtRef, error: ParseError) {
    let word_at =
        |at: u32| if text.is_char_boundary(at as usize) { identifier_at(text, at) } else { "" };
    let (mut at, end) = ast.stmt_range(body);
    let (mut words, mut seen) = (Vec::new(), FxHashSet::default());
    while at < end {
        let word = word_at(at);
        let next = at + word.len().max(1) as u32;
        if !word.is_empty() && seen.insert(word) {
            words.push(ExprRef(ast.exprs.len() as u32));
            ast.exprs.push((Expr::Ident(word), (at, next)));
        }
        at = next;
    }
    let place = (error.at, error.at + word_at(error.at).len() as u32);
    ast.stmts[body.0 as usize].0 = Stmt::Block(vec![StmtRef(ast.stmts.len() as u32)]);
    ast.stmts.push((Stmt::Unparsed(Box::new(Unparsed { error, words })), place));
}

/// Parses a file. A function body with a syntax error gets a [`Stmt::Unparsed`], and a skipped one
/// an entry in [`Ast::errors`].
/// Returns the abstract syntax tree, and the tree from which it was built.
///
/// # Errors
///
/// A syntax error outside function bodies, or too many within them.
pub fn parse_with_recovery(
    text: &str,
    mut skipped: Skipped,
) -> Result<(Ast<'_>, Arc<ParseTree>), ParseError> {
    if let Some(tree) = skipped.tree {
        let mut ast = builder::build(Ast::default(), &tree.parsed, text)?;
        tree.mark_empty_bodies(&mut ast, text);
        return Ok((ast, tree));
    }
    let (skipped_bodies, mut errors) = (skipped.bodies.clone(), Vec::new());
    loop {
        let mut error = match parse_strictly(text, &skipped) {
            Ok((mut ast, parsed)) => {
                let skipped_declarations = skipped.declarations;
                let tree = ParseTree { parsed, errors, skipped_declarations, skipped_bodies };
                tree.mark_empty_bodies(&mut ast, text);
                return Ok((ast, Arc::new(tree)));
            }
            Err(error) if errors.len() == MAX_ERRORS => return Err(error),
            Err(error) => error,
        };
        let Some(body) = responsible_body(text, &skipped, error.at) else { return Err(error) };
        if !(body.0..body.1).contains(&error.at) {
            error = ParseError::new(body.0, "syntax error in this body", "does it compile?");
        }
        skipped.bodies.push(body);
        errors.push((body, error));
    }
}

fn parse_strictly<'a>(text: &'a str, skipped: &Skipped) -> Result<(Ast<'a>, Parsed), ParseError> {
    let parsed = parse(text, skipped, &[], 0)?;
    Ok((builder::build(Ast::default(), &parsed, text)?, parsed))
}

/// The function body that causes the error at an offset. tree-sitter's own recovery may move an
/// error to the head of the function, or behind its end.
fn responsible_body(text: &str, skipped: &Skipped, at: u32) -> Option<Range> {
    let mut bodies = prepass::scan(text, &skipped.declarations).ok()?.bodies;
    bodies.retain(|body| !skipped.bodies.contains(body));
    let (before, after) = bodies.split_at(bodies.partition_point(|body| body.1 <= at));
    if let Some(&enclosing) = after.first().filter(|body| body.0 <= at) {
        return Some(enclosing);
    }
    after.first().into_iter().chain(before.last()).copied().find(|&body| {
        let mut without_body = skipped.clone();
        without_body.bodies.push(body);
        parse_strictly(text, &without_body).err().is_none_or(|error| error.at > at.max(body.1))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "int a(void); int b(void); int c(void) { return +; }";
    const FIRST: Range = (0, 12);
    const SECOND: Range = (13, 25);

    #[test]
    fn a_kept_tree_spares_the_second_parse_and_keeps_its_errors() {
        let (_, kept) = parse_with_recovery(TEXT, Skipped::new(vec![FIRST])).unwrap();
        let skipped = Skipped::new(vec![(FIRST.0, SECOND.1)]).reusing(Some(kept.clone()));
        let (ast, used) = parse_with_recovery(TEXT, skipped).unwrap();
        assert!(Arc::ptr_eq(&kept, &used));
        let unparsed = ast.stmts.iter().filter(|(stmt, _)| matches!(stmt, Stmt::Unparsed(_)));
        assert_eq!((ast.items.len(), unparsed.count()), (2, 1));
    }

    #[test]
    fn a_tree_that_lacks_a_wanted_declaration_is_not_reused() {
        let (_, kept) = parse_with_recovery(TEXT, Skipped::new(vec![FIRST])).unwrap();
        for unused in [vec![], vec![SECOND]] {
            let skipped = Skipped::new(unused).reusing(Some(kept.clone()));
            assert!(parse_with_recovery(TEXT, skipped).unwrap().0.declares_function("a"));
        }
    }
}
