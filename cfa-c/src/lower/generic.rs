// SPDX-License-Identifier: Apache-2.0
//! Generic selection (C17 6.5.1.1).

use c_sema::compatibility::are_compatible;

use crate::ast::{Binary, Expr, ExprRef, Qualifiers, TypeName, Unary};
use crate::qualifiers::{Qualification, Rank};
use crate::types::Type;

use super::{Binding, Lower};

impl<'a> Lower<'a> {
    /// The expression that a generic selection selects, if that is known.
    pub(super) fn selected(&mut self, at: ExprRef) -> Option<ExprRef> {
        let Expr::Generic(control, associations) = self.ast().expr(at) else { return None };
        let control = self.chosen(*control);
        let ty = self.type_of(control).decayed();
        if self.is_bit_field(control) {
            return None;
        }
        let own = match ty {
            Type::Pointer(_) => self.qualification(control).rvalue(),
            _ => Qualification::Basic(Qualifiers::default(), self.rank_of(control, 0)),
        };
        let mut candidates = Vec::new();
        for (name, value) in associations {
            let matches = name.as_ref().and_then(|name| {
                let (other, theirs) = self.full_type(name);
                if theirs.top() != Qualifiers::default() {
                    return Some(false);
                }
                are_compatible((&ty, &own), (&other, &theirs), self.machine)
            });
            match matches {
                Some(true) => {
                    candidates = vec![*value];
                    break;
                }
                Some(false) => {}
                None => candidates.push(*value),
            }
        }
        // In a valid program, exactly one association applies.
        let [value] = candidates[..] else { return None };
        self.type_of(value);
        self.qualifications.insert((self.file, at.0), self.qualification(value));
        Some(value)
    }

    /// Whether an expression has the type of a bit-field, on which compilers disagree.
    fn is_bit_field(&mut self, at: ExprRef) -> bool {
        match *self.ast().expr(at) {
            Expr::Member { .. } => self.unevaluated(|lower| lower.lvalue(at)).bits.is_some(),
            Expr::Assign(_, target, _) | Expr::Update { target, .. } => self.is_bit_field(target),
            _ => false,
        }
    }

    pub(super) fn full_type(&mut self, name: &'a TypeName<'a>) -> (Type, Qualification) {
        (self.unevaluated(|lower| lower.sized_type(name)), self.type_qualification(name))
    }

    /// The rank of an arithmetic expression.
    fn rank_of(&mut self, at: ExprRef, depth: u32) -> Option<Rank> {
        use Binary::{Add, BitAnd, BitOr, BitXor, Div, Mul, Rem, Shl, Shr, Sub};
        if depth > super::DEPTH_LIMIT || self.is_bit_field(at) {
            return None;
        }
        let expr = self.ast().expr(at);
        let mut promoted = |operand| Some(self.rank_of(operand, depth + 1)?.max(Rank::Int));
        match *expr {
            Expr::Number(text) => [Rank::Int, Rank::Long, Rank::LongLong]
                .get(text.matches(['l', 'L']).count())
                .copied(),
            Expr::Unary(Unary::Plus | Unary::Neg | Unary::BitNot, operand)
            | Expr::Binary(Shl | Shr, operand, _) => promoted(operand),
            Expr::Binary(Add | Sub | Mul | Div | Rem | BitAnd | BitOr | BitXor, left, right)
            | Expr::Cond(_, Some(left), right) => Some(promoted(left)?.max(promoted(right)?)),
            // A type that is wider than its rank implies is the first of that width.
            Expr::Binary(..)
            | Expr::Unary(Unary::Not, _)
            | Expr::SizeofType(_)
            | Expr::SizeofValue(_) => Some(Rank::Int),
            Expr::Char(text) if text.starts_with('\'') => Some(Rank::Int),
            Expr::Ident(name) if matches!(self.lookup(name), Some(Binding::Const(..))) => {
                Some(Rank::Int)
            }
            _ => self.qualification(at).rank(),
        }
    }
}
