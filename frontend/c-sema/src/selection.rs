// SPDX-License-Identifier: Apache-2.0
//! Generic selection (C17 6.5.1.1) and `__builtin_choose_expr`.

use c_syntax::ast::{Binary, Expr, ExprRef, Qualifiers, Query, TypeName, Unary};

use crate::compatibility::are_compatible;
use crate::environment::Evaluator;
use crate::layout::non_atomic;
use crate::qualification::Qualifications;
use crate::qualifiers::{Qualification, Rank};
use crate::types::Type;

/// The depth of operands up to which ranks are computed, which bounds the recursion.
const MAX_DEPTH: u32 = 200;

/// Resolves the expressions that stand for one of their operands.
pub trait Selection<'a>: Evaluator<'a> {
    /// The operand that `_Generic` or `__builtin_choose_expr` selects; any other expression is
    /// returned as it is.
    fn chosen(&mut self, at: ExprRef) -> ExprRef {
        if let Some(value) = self.selected(at) {
            return self.chosen(value);
        }
        if let Expr::Call(callee, args) = self.ast().expr(at)
            && let (Expr::Ident("__builtin_choose_expr"), [cond, yes, no]) =
                (self.ast().expr(*callee), &args[..])
            && let Some(cond) = self.constant_value(*cond)
        {
            return self.chosen(if cond != 0 { *yes } else { *no });
        }
        at
    }

    /// The expression that a generic selection selects, if that is known.
    fn selected(&mut self, at: ExprRef) -> Option<ExprRef> {
        let Expr::Generic(control, associations) = self.ast().expr(at) else { return None };
        let control = self.chosen(*control);
        let ty = self.type_of(control).decayed();
        let ty = non_atomic(&ty, self.records()).clone();
        if self.is_bit_field(control) {
            return None;
        }
        let own = match ty {
            Type::Pointer(_) => self.qualification(control).rvalue(),
            _ => Qualification::Basic(Qualifiers::default(), rank_of(self, control, 0)),
        };
        let mut candidates = Vec::new();
        for (name, value) in associations {
            let matches = name.as_ref().and_then(|name| {
                let (other, theirs) = self.full_type(name);
                if theirs.top() != Qualifiers::default() {
                    return Some(false);
                }
                are_compatible((&ty, &own), (&other, &theirs), self.machine())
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
        self.remember_qualification(at, self.qualification(value));
        Some(value)
    }

    /// Whether an expression has the type of a bit-field.
    fn is_bit_field(&mut self, at: ExprRef) -> bool {
        match *self.ast().expr(at) {
            Expr::Member { .. } => self.bit_field(at).is_some(),
            Expr::Assign(_, target, _) | Expr::Update { target, .. } => self.is_bit_field(target),
            _ => false,
        }
    }

    /// The value of `_Maxof` or `_Minof` for a type, if it is an integer type of up to 64 bits.
    fn limit_of(&self, query: Query, ty: &Type) -> Option<i128> {
        let range = match ty {
            Type::Bool => cfa::IntTy { bits: 1, signed: false },
            _ => ty.integer().filter(|range| range.bits <= 64)?,
        };
        Some(if query == Query::Max { range.max() } else { range.min() })
    }

    /// The type and the qualifiers of a type name that is not evaluated.
    fn full_type(&mut self, name: &'a TypeName<'a>) -> (Type, Qualification) {
        (self.unevaluated_type(name), self.type_qualification(name))
    }
}

impl<'a, T: Evaluator<'a>> Selection<'a> for T {}

/// The rank of an arithmetic expression.
fn rank_of<'a>(cx: &mut impl Evaluator<'a>, at: ExprRef, depth: u32) -> Option<Rank> {
    use Binary::{Add, BitAnd, BitOr, BitXor, Div, Mul, Rem, Shl, Shr, Sub};
    if depth > MAX_DEPTH || cx.is_bit_field(at) {
        return None;
    }
    let expr = cx.ast().expr(at);
    let mut promoted = |operand| Some(rank_of(cx, operand, depth + 1)?.max(Rank::Int));
    match *expr {
        Expr::Number(text) => {
            [Rank::Int, Rank::Long, Rank::LongLong].get(text.matches(['l', 'L']).count()).copied()
        }
        Expr::Unary(Unary::Plus | Unary::Neg | Unary::BitNot, operand)
        | Expr::Binary(Shl | Shr, operand, _) => promoted(operand),
        Expr::Binary(Add | Sub | Mul | Div | Rem | BitAnd | BitOr | BitXor, left, right)
        | Expr::Cond(_, Some(left), right) => Some(promoted(left)?.max(promoted(right)?)),
        // A type that is wider than its rank implies is the first of that width.
        Expr::Binary(..)
        | Expr::Unary(Unary::Not, _)
        | Expr::SizeofType(_)
        | Expr::SizeofValue(_) => Some(Rank::Int),
        Expr::Char(text) if text.starts_with('\'') || text.starts_with("u8") => Some(Rank::Int),
        Expr::Query(Query::Count, _) => Some(Rank::Int),
        _ => cx.qualification(at).rank(),
    }
}
