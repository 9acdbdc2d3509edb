// SPDX-License-Identifier: Apache-2.0
//! Expressions with bit-fields on whose types gcc and clang disagree.

use c_syntax::ast::{Binary, Expr, ExprRef, Unary};

use crate::environment::Evaluator;

/// Recognises such expressions in the current scope.
pub trait BitFields<'a>: Evaluator<'a> {
    /// Whether an expression has the type of a bit-field.
    fn is_bit_field(&mut self, at: ExprRef) -> bool {
        match *self.ast().expr(at) {
            Expr::Member { .. } => self.bit_field(at).is_some(),
            Expr::Assign(_, target, _) | Expr::Update { target, .. } => self.is_bit_field(target),
            _ => false,
        }
    }

    /// Whether an operator in a chain has a compiler-dependent result on a wide bit-field (C11
    /// 6.3.1.1): gcc computes in the width of the field, clang in the declared type. They differ if
    /// the result may exceed the field or the other operand is negative.
    fn computes_with_wide_field(&mut self, at: ExprRef) -> bool {
        let mut next = at;
        while let Expr::Binary(op, left, right) = self.ast().expr(next) {
            let more_bits = matches!(op, Binary::Add | Binary::Sub | Binary::Mul | Binary::Shl);
            let matters =
                |other: &Expr<'_>| more_bits || !matches!(other, Expr::Number(_) | Expr::Char(_));
            let (left_matters, right_matters) =
                (matters(self.ast().expr(*right)), matters(self.ast().expr(*left)));
            let decides = !matches!(op, Binary::Shr | Binary::And | Binary::Or);
            if decides
                && (left_matters && self.is_wide_field(*left)
                    || right_matters && *op != Binary::Shl && self.is_wide_field(*right))
            {
                return true;
            }
            next = *left;
        }
        false
    }

    /// The corresponding check for `left op= right`, whose result is truncated.
    fn updates_with_wide_field(&mut self, op: Binary, left: ExprRef, right: ExprRef) -> bool {
        matches!(op, Binary::Div | Binary::Rem)
            && !matches!(self.ast().expr(right), Expr::Number(_))
            && (self.is_wide_field(left) || self.is_wide_field(right))
    }

    /// Whether an expression may be a bit-field wider than `int` and narrower than its declared
    /// type.
    fn is_wide_field(&mut self, at: ExprRef) -> bool {
        if !self.tables().wide_fields {
            return false;
        }
        match self.ast().expr(at) {
            Expr::Member { .. } => self.bit_field(at).is_some_and(|(width, ty)| {
                width > self.machine().int_bits
                    && ty.storage(self.machine()).is_some_and(|storage| width < storage.bits)
            }),
            Expr::Comma(parts) => parts.last().is_some_and(|last| self.is_wide_field(*last)),
            Expr::Cond(cond, yes, no) => {
                self.is_wide_field(yes.unwrap_or(*cond)) || self.is_wide_field(*no)
            }
            Expr::Assign(_, target, _)
            | Expr::Update { target, .. }
            | Expr::Unary(Unary::Plus, target) => self.is_wide_field(*target),
            Expr::Binary(
                Binary::BitAnd | Binary::BitOr | Binary::BitXor | Binary::Div | Binary::Rem,
                left,
                right,
            ) => self.is_wide_field(*left) || self.is_wide_field(*right),
            Expr::Binary(Binary::Shr, left, _) => self.is_wide_field(*left),
            _ => false,
        }
    }
}

impl<'a, T: Evaluator<'a>> BitFields<'a> for T {}
