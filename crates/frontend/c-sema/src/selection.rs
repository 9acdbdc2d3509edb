// SPDX-License-Identifier: Apache-2.0
//! Generic selection (C17 6.5.1.1) and `__builtin_choose_expr`.

use c_syntax::ast::{Binary, Expr, ExprRef, Qualifiers, Query, TypeName, Unary};
use c_syntax::tokenize;

use crate::analyser::Analyser;
use crate::compatibility::are_compatible;
use crate::layout::non_atomic;
use crate::model::{UnitModel, WrittenType};
use crate::spelling::{Rank, Spelling};
use crate::types::Type;

/// The depth of operands up to which ranks are computed, which bounds the recursion.
const MAX_DEPTH: u32 = 200;

impl<'a> Analyser<'_, 'a> {
    /// Analyses the generic selection `at`.
    pub(crate) fn generic(
        &mut self,
        at: ExprRef,
        control: ExprRef,
        associations: &[(Option<TypeName<'a>>, ExprRef)],
    ) {
        self.unevaluated(control);
        let (first, mut resolved) = (self.operands.len(), Vec::new());
        for (name, value) in associations {
            resolved.push((name.as_ref().map(|name| self.type_name(name)), *value));
            self.expression(*value);
        }
        self.operands.truncate(first);
        match selected(self.model(), control, &resolved) {
            Some(value) => self.select(at, value),
            None => self.set_type(at, Type::Unknown("value of _Generic with these types")),
        }
    }
}

/// The expression that a generic selection selects, if that is known.
fn selected(
    cx: UnitModel<'_>,
    control: ExprRef,
    associations: &[(Option<WrittenType>, ExprRef)],
) -> Option<ExprRef> {
    let WrittenType { ty, spelling: own } = controlling_type(cx, control)?;
    let is_type = cx.ast().controlling_types.contains(&control);
    let qualifiers = if is_type { own.qualifiers() } else { Qualifiers::default() };
    let mut candidates = Vec::new();
    for (written, value) in associations {
        let matches = written.as_ref().and_then(|other| {
            if other.spelling.qualifiers() != qualifiers {
                return Some(false);
            }
            are_compatible((&ty, &own), (&other.ty, &other.spelling), cx.machine())
        });
        match matches {
            Some(true) => return Some(*value),
            Some(false) => {}
            None => candidates.push(*value),
        }
    }
    // In a valid program, exactly one association applies.
    let [value] = candidates[..] else { return None };
    Some(value)
}

/// The type of `control`, the controlling operand of `_Generic`, as it is compared with the
/// associations; `None` if unknown. A type as the operand (C2y) keeps its qualifiers and does not
/// decay.
fn controlling_type(cx: UnitModel<'_>, control: ExprRef) -> Option<WrittenType> {
    if cx.ast().controlling_types.contains(&control) {
        let WrittenType { ty, spelling } = cx.written_type(control)?;
        // The parser drops `restrict`, which a pointer type would keep here.
        let may_be_restricted = matches!(ty, Type::Pointer(_))
            && (tokenize(cx.text()).iter().any(|token| token.text == "restrict")
                || ["__restrict", "__restrict__"].iter().any(|word| cx.mentions(control, word)));
        let written = WrittenType { ty: ty.clone(), spelling: spelling.clone() };
        return (!may_be_restricted).then_some(written);
    }
    let control = cx.chosen(control);
    if cx.has_bit_field_type(control) {
        return None;
    }
    let ty = non_atomic(&cx.type_of(control), cx.records()).decayed();
    let spelling = match ty {
        Type::Pointer(_) => cx.spelling_of(control).rvalue(),
        _ => Spelling::basic(rank_of(cx, control, 0)),
    };
    Some(WrittenType { ty, spelling })
}

/// The `Rank` of the type of the arithmetic expression `at`, by which `_Generic` tells `long` from
/// `long long`, for example; `None` if unknown. `depth` is the current depth of recursion.
fn rank_of(cx: UnitModel<'_>, at: ExprRef, depth: u32) -> Option<Rank> {
    use Binary::{Add, BitAnd, BitOr, BitXor, Div, Mul, Rem, Shl, Shr, Sub};
    if depth > MAX_DEPTH || cx.has_bit_field_type(at) {
        return None;
    }
    let expr = cx.ast().expr(at);
    let promoted = |operand| Some(rank_of(cx, operand, depth + 1)?.max(Rank::Int));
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
        _ => cx.spelling_of(at).rank(),
    }
}
