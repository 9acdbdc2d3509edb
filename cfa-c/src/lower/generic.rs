// SPDX-License-Identifier: Apache-2.0
//! Type compatibility (C17 6.2.7) and generic selection (6.5.1.1).
//!
//! A [`Type`] gives the representation, and a [`Qualification`] the rest. The latter is partial, so
//! compatibility is three-valued: `None` stands for unknown.

use crate::ast::{Binary, Expr, ExprRef, Qualifiers, TypeName, Unary};
use crate::qualifiers::{Qualification, Rank};
use crate::types::Type;

use super::{Binding, Lower};

fn both(left: Option<bool>, right: Option<bool>) -> Option<bool> {
    if left == Some(false) || right == Some(false) { Some(false) } else { left.and(right) }
}

fn rank(qualification: &Qualification) -> Option<Rank> {
    if let Qualification::Basic(_, rank) = qualification { *rank } else { None }
}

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
                let unqualified = theirs.top() == Qualifiers::default();
                both(Some(unqualified), self.are_compatible((&ty, &own), (&other, &theirs)))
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
            _ => rank(&self.qualification(at)),
        }
    }

    /// Whether two types are compatible, apart from their top-level qualifiers.
    pub(super) fn are_compatible(
        &self,
        (left, ours): (&Type, &Qualification),
        (right, theirs): (&Type, &Qualification),
    ) -> Option<bool> {
        let ranks = rank(ours).zip(rank(theirs));
        let (ours, theirs) = (ours.target(), theirs.target());
        match (left, right) {
            (Type::Unknown(_) | Type::VaList | Type::Vla(..), _)
            | (_, Type::Unknown(_) | Type::VaList | Type::Vla(..))
            | (Type::Function(_), Type::Function(_)) => None,
            (Type::Pointer(left), Type::Pointer(right)) => {
                let known = [&ours, &theirs]
                    .iter()
                    .all(|one| !matches!(one, Qualification::Basic(_, None)));
                both(
                    known.then(|| ours.top() == theirs.top()),
                    self.are_compatible((left, &ours), (right, &theirs)),
                )
            }
            (Type::Array(left, n), Type::Array(right, m)) => both(
                Some(n.zip(*m).is_none_or(|(n, m)| n == m)),
                self.are_compatible((left, &ours), (right, &theirs)),
            ),
            _ if left != right => Some(false),
            (Type::Int(ty), _) => {
                let (ours, theirs) = ranks.filter(|&(a, b)| a.min(b) > Rank::NonInteger)?;
                let distinct = match (ty.bits, self.machine.long_bits()) {
                    (8, _) => Rank::PlainChar,
                    (32, 32) => Rank::Long,
                    (64, 64) => Rank::LongLong,
                    _ => return Some(true),
                };
                Some((ours == distinct) == (theirs == distinct))
            }
            // `_Float32` is not `float`.
            (Type::Float(..), _) => ranks.map(|_| true),
            // The ranks of their elements are not tracked.
            (Type::Complex(_) | Type::Vector(..), _) => None,
            _ => Some(true),
        }
    }
}
