// SPDX-License-Identifier: Apache-2.0
//! Generic selection (C17 6.5.1.1) and `__builtin_choose_expr`.

use c_syntax::ast::{Binary, Expr, ExprRef, Qualifiers, TypeName, Unary};

use crate::bit_fields::BitFields;
use crate::compatibility::are_compatible;
use crate::environment::Evaluator;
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
        Expr::Char(text) if text.starts_with('\'') => Some(Rank::Int),
        Expr::Ident(name) if cx.is_enumerator(name) => Some(Rank::Int),
        _ => cx.qualification(at).rank(),
    }
}
