// SPDX-License-Identifier: Apache-2.0
//! Named constants (C23 6.6): objects declared with `constexpr`, and their members.

use c_syntax::annotations::Annotation;
use c_syntax::ast::{Declarator, Expr, ExprRef};

use crate::environment::Evaluator;
use crate::initialisers::{Step, walk};
use crate::layout::{find_member, size_align};
use crate::types::Type;

/// A `constexpr` object.
pub struct NamedConstant {
    ty: Type,
    /// The scalars with explicit initialisers, other than bit-fields and members of unions.
    scalars: Vec<Scalar>,
}

struct Scalar {
    offset: u64,
    bits: i128,
}

/// Records the value of an object that has just been declared, if it is `constexpr`.
pub fn define<'a>(
    cx: &mut impl Evaluator<'a>,
    declarator: &Declarator<'a>,
    ty: &Type,
    init: Option<ExprRef>,
) {
    let (Some((name, (at, _))), Some(init)) = (declarator.name(), init) else { return };
    let links = cx.ast().annotations.get(&at);
    // The elements of an array are no constants.
    if links.is_none_or(|links| !links.contains(&Annotation::Constexpr))
        || matches!(ty, Type::Array(..))
    {
        return;
    }
    let mut scalars: Vec<Scalar> = Vec::new();
    walk(cx, ty, init, &mut |cx, part, step, value| {
        if part.bits.is_some() {
            return;
        }
        let size = size_align(&part.ty, cx.records(), cx.machine()).map_or(0, |(size, _)| size);
        scalars.retain(|scalar| !(part.offset..part.offset + size).contains(&scalar.offset));
        let bits = match step {
            _ if !part.unions.is_empty() || !part.is_placed => None,
            Step::Value => cx.converted_constant(value, &part.ty),
            Step::Constant(bits) => Some(bits),
            Step::Clear | Step::Repeat | Step::Unsupported(_) => None,
        };
        scalars.extend(bits.map(|bits| Scalar { offset: part.offset, bits }));
    });
    cx.innermost().constants.insert(name, NamedConstant { ty: ty.clone(), scalars });
}

/// The bits and the scalar type of an expression, if it is a named constant with a recorded value.
pub fn value<'a>(cx: &impl Evaluator<'a>, at: ExprRef) -> Option<(i128, Type)> {
    let (constant, offset, ty) = part(cx, at)?;
    ty.storage(cx.machine())?;
    let scalar = constant.scalars.iter().find(|scalar| scalar.offset == offset)?;
    Some((scalar.bits, ty))
}

/// The object that an expression is a part of, with the offset and the type of the part.
fn part<'c, 'a: 'c, C: Evaluator<'a>>(
    cx: &'c C,
    at: ExprRef,
) -> Option<(&'c NamedConstant, u64, Type)> {
    match *cx.ast().expr(at) {
        Expr::Ident(name) if cx.scopes().iter().any(|scope| !scope.constants.is_empty()) => {
            let constant = cx.scope_of(name)?.constants.get(name)?;
            Some((constant, 0, constant.ty.clone()))
        }
        Expr::Member { object, field, arrow: false } => {
            let (constant, offset, Type::Record(index)) = part(cx, object)? else { return None };
            let (bit, member) = find_member(cx.records(), index, field)?;
            member.width.is_none().then(|| (constant, offset + bit / 8, member.ty.clone()))
        }
        _ => None,
    }
}
