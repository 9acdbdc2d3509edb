// SPDX-License-Identifier: Apache-2.0
//! The builtins that construct or permute multiword values, and `div`, which returns a structure.

use c_expand::{Val, places};
use c_sema::layout::find_member;
use c_sema::types::{FunctionType, Type};
use c_syntax::ast::{Binary, Expr};

use crate::caller::or_unsupported;
use crate::names::DIVISIONS;
use crate::{Call, Caller};

const INFINITY: u128 = 0x7fff_8000_0000_0000_0000;
const QUIET: u128 = 1 << 62;

/// Expands a call of one of these builtins; `None` for other functions.
pub(crate) fn builtin(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let Call { name, args, .. } = *call;
    let result = match (name.strip_prefix("__builtin_")?, args) {
        ("infl" | "huge_vall", []) => Some(c_arith::extended_constant(out, INFINITY)),
        ("nanl", [payload]) if matches!(call.ast.expr(*payload), Expr::Str("\"\"")) => {
            Some(c_arith::extended_constant(out, INFINITY | QUIET))
        }
        ("complex", [_, _]) => {
            let values = out.values(&[]);
            let element = Some(values[0].ty()).filter(Type::is_float);
            element.map(|ty| c_arith::value_of_elements(out, values, &Type::Complex(ty.into())))
        }
        ("shuffle", _) => {
            let values = out.values(&[]);
            c_arith::shuffle(out, values)
        }
        _ => return None,
    };
    Some(or_unsupported(out, name, result))
}

/// Expands `div` and its relatives, which return a structure with quotient and remainder.
pub(crate) fn division(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    if !DIVISIONS.contains(&call.name) || call.args.len() != 2 {
        return None;
    }
    let FunctionType { ret, params, .. } = call.declared.as_ref()?;
    let (&Type::Record(index), [Type::Int(_), Type::Int(_)]) = (ret, &params[..]) else {
        return None;
    };
    let [quotient, remainder] = ["quot", "rem"].map(|name| {
        let (bit, member) = find_member(out.records(), index, name)?;
        (member.width.is_none() && member.ty.integer().is_some())
            .then(|| (bit / 8, member.ty.clone()))
    });
    let results = [(Binary::Div, quotient?), (Binary::Rem, remainder?)];
    let whole = places::temporary_place(out, ret);
    let [left, right] = out.values(params).try_into().ok()?;
    out.call_site(call.name);
    for (op, (offset, ty)) in results {
        let value = out.arithmetic(op, left.clone(), right.clone());
        let (value, place) = (out.scalar(value, &ty), whole.offset(out.exprs(), offset));
        places::store_at(out, &place, value);
    }
    Some(Val::Aggregate(whole, ret.clone()))
}
