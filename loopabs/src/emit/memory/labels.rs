// SPDX-License-Identifier: Apache-2.0
//! Labels in a loop. Memory abstraction prints the body once, so jumps within the body keep their meaning.

use c_syntax::ast::{Ast, Expr, Range, Stmt};
use cfa::{LoopSite, Program};

/// Fails unless only the loop itself can jump to its labels.
pub(super) fn check(program: &Program, statement: &LoopSite, ast: &Ast<'_>) -> Result<(), String> {
    if !statement.syntax.labels {
        return Ok(());
    }
    let [whole, function] =
        [statement.span, program.func(statement.func).span].map(|span| (span.start, span.end));
    let statements_in = |outer| ast.stmts.iter().filter(move |(_, range)| encloses(outer, *range));
    let defines = |label| {
        statements_in(whole).any(|(stmt, _)| matches!(stmt, Stmt::Labeled(own, _) if *own == label))
    };
    let has_own_switch = |case| {
        statements_in(whole)
            .any(|(stmt, range)| matches!(stmt, Stmt::Switch(..)) && encloses(*range, case))
    };
    let by_statement = statements_in(function).any(|(stmt, range)| match *stmt {
        Stmt::Goto(label) => !encloses(whole, *range) && defines(label),
        Stmt::Case(..) => encloses(whole, *range) && !has_own_switch(*range),
        Stmt::Jump { is_named, .. } => is_named,
        Stmt::Unparsed(_) | Stmt::Unsupported(_) => true,
        _ => false,
    });
    let mut exprs = ast.exprs.iter().filter(|(_, range)| encloses(function, *range));
    let by_expression = exprs.any(|(expr, _)| match expr {
        Expr::LabelAddress(label) => defines(*label),
        Expr::Assembly(assembly) => assembly.has_labels,
        _ => false,
    });
    if by_statement || by_expression {
        return Err("a jump may lead into the loop".to_owned());
    }
    Ok(())
}

fn encloses(outer: Range, inner: Range) -> bool {
    outer.0 <= inner.0 && inner.1 <= outer.1
}
