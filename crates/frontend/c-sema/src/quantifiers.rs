// SPDX-License-Identifier: Apache-2.0
//! The variable and the bounds of CBMC's `__CPROVER_forall { T x; low <= x && x < high ==> e }`, and
//! of its dual.

use c_syntax::ast::{Ast, Binary, Decl, Expr, ExprRef, Stmt, Unary};

use crate::model::{DeclarationId, UnitModel};

/// The bounds on a quantified variable that the quantifier's body starts with, as in
/// `0 <= i && i < n ==> p`.
pub struct Bounds {
    /// The lower bounds of the variable, in source order.
    pub starts: Vec<ExprRef>,
    /// The first comparison of the variable with an upper bound, and the truth value that the
    /// comparison has while the variable is within that bound.
    pub limit: Option<(ExprRef, bool)>,
}

/// The declaration and the body in the block of a quantifier.
pub fn parts<'a>(ast: &'a Ast<'a>, block: ExprRef) -> Option<(&'a Decl<'a>, ExprRef)> {
    let Expr::Block(stmts) = ast.expr(block) else { return None };
    let (Stmt::Decl(decl), &Stmt::Expr(body)) =
        (ast.stmt(*stmts.first()?), ast.stmt(*stmts.get(1)?))
    else {
        return None;
    };
    if let Expr::Block(only) = ast.expr(body)
        && let [only] = only[..]
        && let Stmt::Expr(inner) = *ast.stmt(only)
    {
        return Some((decl, inner));
    }
    Some((decl, body))
}

/// Extracts the bounds of the quantified `variable` from the comparisons at the start of `body`,
/// such as `0 <= i && i < n`. `is_universal` distinguishes `forall` from `exists`.
pub fn bounds(
    unit: UnitModel<'_>,
    variable: DeclarationId,
    body: ExprRef,
    is_universal: bool,
) -> Bounds {
    let (ast, declaration) = (unit.ast(), unit.declaration(variable));
    // The parts of the body, each with the truth that it has for the values that matter.
    let mut open = vec![match *ast.expr(body) {
        Expr::Cond(premise, None, conclusion)
            if is_universal && unit.is_implication(premise, conclusion) =>
        {
            (premise, true)
        }
        _ => (body, !is_universal),
    }];
    let mut found = Bounds { starts: Vec::new(), limit: None };
    while let Some((part, truth)) = open.pop() {
        let (less, greater) = match (ast.expr(part), truth) {
            (&Expr::Binary(Binary::And, left, right), true)
            | (&Expr::Binary(Binary::Or, left, right), false) => {
                open.extend([(right, truth), (left, truth)]);
                continue;
            }
            (&Expr::Unary(Unary::Not, inner), _) => {
                open.push((inner, !truth));
                continue;
            }
            (&Expr::Binary(Binary::Lt | Binary::Le, less, greater), true)
            | (&Expr::Binary(Binary::Gt | Binary::Ge, greater, less), true)
            | (&Expr::Binary(Binary::Lt | Binary::Le, greater, less), false)
            | (&Expr::Binary(Binary::Gt | Binary::Ge, less, greater), false) => (less, greater),
            _ => break,
        };
        let is_bound = |own, other| {
            unit.resolve(own) == Some(variable) && !unit.mentions(other, declaration.name)
        };
        if is_bound(less, greater) {
            found.limit.get_or_insert((part, truth));
        } else if is_bound(greater, less)
            && (unit.type_of(less) == declaration.ty || matches!(ast.expr(less), Expr::Number("0")))
        {
            found.starts.push(less);
        }
    }
    found
}
