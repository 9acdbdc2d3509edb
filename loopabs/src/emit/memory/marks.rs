// SPDX-License-Identifier: Apache-2.0
//! Marks the stores of terminators, so that invariants and summaries can name one that is not the
//! last byte of its object.
//!
//! `line[n] = 0` becomes `(la_mark(&(line[n])), line[n] = 0)`. A mark is only a hint: the byte is
//! read again wherever it is used.

use std::collections::BTreeSet;

use c_syntax::ast::{Expr, ExprRef};
use c_syntax::edit::Wrapper;
use cfa::{Op, Program, Span};

use super::stores::{exprs_within, spelling};
use super::{semantic_model, syntax_trees};

/// The function that remembers the place of a terminator.
pub(crate) const MARK: &str = "la_mark";
/// The function that yields the offset of a remembered terminator at or after a pointer.
pub(crate) const TERMINATOR: &str = "la_terminator";

/// For each file, the calls of [`MARK`] around the assignments of 0 to a character.
pub(crate) fn of_all_files(program: &Program) -> Vec<Vec<Wrapper>> {
    let exprs = &program.checked.module.exprs;
    let stores = program.checked.replay_graph.edges.iter().filter(|edge| {
        matches!(edge.op, Op::Store { value, .. }
            if exprs.ty(value).bits == 8 && exprs.as_const(value) == Some(0))
    });
    let stores = stores.filter(|edge| program.is_users(edge.span));
    let stores = BTreeSet::from_iter(stores.map(|edge| {
        let Span { file, start, end } = edge.span;
        (file as usize, (start, end))
    }));
    let (trees, unparsed) = (syntax_trees(program), Default::default());
    let model = semantic_model(program, &trees, &unparsed);
    let mut marks = vec![Vec::new(); trees.len()];
    for (file, range) in stores {
        let Some(Some(ast)) = trees.get(file) else { continue };
        let unit = model.unit(file, ast);
        // The lvalue is evaluated twice. A member has no mark, as it may be a bit-field.
        let is_plain = |at: ExprRef| {
            let mut parts = exprs_within(unit, ast.expr_range(at)).map(|part| ast.expr(part));
            !matches!(ast.expr(at), Expr::Member { .. } | Expr::Ident(_))
                && parts.all(|part| {
                    !matches!(
                        part,
                        Expr::Assign(..) | Expr::Update { .. } | Expr::Call(..) | Expr::Other(_)
                    )
                })
                && !spelling(unit, at).contains('{')
        };
        for at in exprs_within(unit, range).filter(|&at| ast.expr_range(at) == range) {
            if let Expr::Assign(_, target, _) = *ast.expr(at)
                && is_plain(target)
            {
                marks[file].push(Wrapper {
                    range: range.0 as usize..range.1 as usize,
                    open: format!("({MARK}(&({})), ", spelling(unit, target)),
                    close: ")".to_owned(),
                });
            }
        }
    }
    marks
}
