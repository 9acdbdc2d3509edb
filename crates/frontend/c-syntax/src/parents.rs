// SPDX-License-Identifier: Apache-2.0
//! The operands of an expression, and the expression of an operand.

use crate::ast::{Ast, Expr, ExprRef};

impl Expr<'_> {
    /// The direct operands that may be evaluated, in source order. Those of `sizeof` and of assembly are not among
    /// them, and neither are the statements of a statement expression.
    pub fn operands(&self) -> impl Iterator<Item = ExprRef> {
        let (mut listed, mut items, mut associations) = (&[][..], &[][..], &[][..]);
        match self {
            Expr::Comma(parts) | Expr::Call(_, parts) => listed = parts,
            Expr::Init(own) => items = own,
            Expr::Generic(_, own) => associations = own,
            _ => {}
        }
        let fixed = match *self {
            Expr::Unary(_, only)
            | Expr::Update { target: only, .. }
            | Expr::Call(only, _)
            | Expr::Cast(_, only)
            | Expr::Member { object: only, .. }
            | Expr::Compound(_, only) => [Some(only), None, None],
            Expr::Binary(_, left, right)
            | Expr::Assign(_, left, right)
            | Expr::Index(left, right) => [Some(left), Some(right), None],
            Expr::Cond(condition, yes, no) => [Some(condition), yes, Some(no)],
            _ => [None; 3],
        };
        (fixed.into_iter().flatten())
            .chain(listed.iter().copied())
            .chain(items.iter().map(|item| item.value))
            .chain(associations.iter().map(|&(_, value)| value))
    }
}

/// For each expression of a unit, the one of whose [operands](Expr::operands) it is.
pub struct Parents(Vec<Option<ExprRef>>);

impl Parents {
    /// The table for all expressions of `ast`.
    pub fn of(ast: &Ast<'_>) -> Self {
        let mut parents = vec![None; ast.exprs.len()];
        for (index, (expr, _)) in (0..).zip(&ast.exprs) {
            expr.operands().for_each(|operand| parents[operand.0 as usize] = Some(ExprRef(index)));
        }
        Parents(parents)
    }

    /// The parent of `at`; `None` for a full expression.
    pub fn get(&self, at: ExprRef) -> Option<ExprRef> {
        self.0[at.0 as usize]
    }
}
