// SPDX-License-Identifier: Apache-2.0
//! The operations that initialise an object with static storage duration (C17 6.7.9p4).

use cfa::{ExprId, Exprs, Object, Op, Scope, Var};

/// The operations of a static initialiser, with an unsupported operation in place of each one that
/// a compiler does not evaluate. GCC and clang accept more than C does, such as `"abc"[1]`.
pub fn static_initialiser(
    ops: impl Iterator<Item = Op>,
    exprs: &Exprs,
    vars: &[Var],
    objects: &[Object],
) -> Vec<Op> {
    let is_static =
        |value| exprs.vars(value).iter().all(|var| vars[var.index()].scope == Scope::Global);
    let is_within_object = |address: ExprId, bits: u32| {
        let Some((object, offset)) = exprs.as_address(address) else { return false };
        let end = u64::try_from(offset).map(|offset| offset + u64::from(bits / 8));
        end.is_ok_and(|end| end <= objects[object.index()].size)
    };
    let checked = |op: Op| {
        let is_constant = match op {
            Op::Assign { value, .. } | Op::Store { value, .. } => is_static(value),
            Op::Load { var, addr, .. } => is_within_object(addr, vars[var.index()].ty.bits),
            Op::Assume { .. } | Op::Call { .. } | Op::Alloc { .. } => false,
            _ => true,
        };
        if is_constant {
            op
        } else {
            Op::Unsupported { construct: "initialiser that is not constant".into() }
        }
    };
    ops.filter(|op| *op != Op::Skip).map(checked).collect()
}
