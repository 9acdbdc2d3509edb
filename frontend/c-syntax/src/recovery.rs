// SPDX-License-Identifier: Apache-2.0
//! Parsing that defers the syntax errors in function bodies, and whose result can be kept.

use std::sync::Arc;

use crate::ast::{Ast, Range};
use crate::error::ParseError;
use crate::lazy_parsing::Skipped;
use crate::parse::{Parsed, parse};
use crate::{builder, prepass};

/// The most bodies with syntax errors in a file. Each costs another parse.
const MAX_ERRORS: usize = 64;

/// The concrete syntax tree of a file. Unlike an [`Ast`] it does not borrow the text, so it can be
/// kept beside the text, and [spare a second parse](Skipped::reusing).
pub struct ParseTree {
    parsed: Parsed,
    /// One for each function body that was read as empty.
    errors: Vec<ParseError>,
    /// The declarations that were not parsed, in ascending order.
    skipped_declarations: Vec<Range>,
    has_skipped_bodies: bool,
}

impl ParseTree {
    /// Whether nothing was skipped other than parts of these ranges, which are ascending.
    pub(crate) fn lacks_only(&self, unused: &[Range]) -> bool {
        let is_unused = |&(start, end): &Range| {
            let enclosing = unused.get(unused.partition_point(|range| range.1 < end));
            enclosing.is_some_and(|range| range.0 <= start)
        };
        !self.has_skipped_bodies && self.skipped_declarations.iter().all(is_unused)
    }
}

/// Parses a file, deferring the syntax errors in function bodies. A skipped body counts as one.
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
        let ast = builder::build(Ast::default(), &tree.parsed, text)?;
        return Ok((Ast { errors: tree.errors.clone(), ..ast }, tree));
    }
    let mut errors = Vec::from_iter(
        skipped.bodies.iter().map(|body| ParseError::new(body.0, "a skipped body", "parse it")),
    );
    let has_skipped_bodies = !errors.is_empty();
    let most = errors.len() + MAX_ERRORS;
    loop {
        let attempt = parse(text, &skipped, &[], 0)
            .and_then(|parsed| Ok((builder::build(Ast::default(), &parsed, text)?, parsed)));
        let error = match attempt {
            Ok((ast, parsed)) => {
                let ast = Ast { errors: errors.clone(), ..ast };
                let skipped_declarations = skipped.declarations;
                let tree = ParseTree { parsed, errors, skipped_declarations, has_skipped_bodies };
                return Ok((ast, Arc::new(tree)));
            }
            Err(error) => error,
        };
        let bodies = prepass::scan(text, &skipped.declarations)?.bodies;
        match bodies.into_iter().find(|body| (body.0..body.1).contains(&error.at)) {
            Some(body) if errors.len() < most && !skipped.bodies.contains(&body) => {
                skipped.bodies.push(body)
            }
            _ => return Err(error),
        }
        errors.push(error);
    }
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
        assert_eq!((ast.items.len(), ast.errors.len()), (2, 1));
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
