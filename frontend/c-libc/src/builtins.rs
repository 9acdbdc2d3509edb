// SPDX-License-Identifier: Apache-2.0
//! The builtins that construct or permute multiword values.

use c_expand::Val;
use c_sema::types::Type;
use c_syntax::ast::Expr;

use crate::caller::or_unsupported;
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
