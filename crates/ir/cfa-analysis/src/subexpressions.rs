// SPDX-License-Identifier: Apache-2.0
//! Finds the expressions that contain certain others, and the addresses within an expression.

use cfa::{ExprId, ExprKind, Exprs, ObjectId, PointerExpr};
use fixedbitset::FixedBitSet;
use rustc_hash::FxHashSet;

/// The indices of the expressions that are or contain one for which `is_wanted` holds.
pub fn expressions_containing(exprs: &Exprs, is_wanted: impl Fn(ExprId) -> bool) -> FixedBitSet {
    let mut found = FixedBitSet::with_capacity(exprs.len());
    for id in exprs.ids() {
        if exprs.operands(id).any(|operand| found.contains(operand.index())) || is_wanted(id) {
            found.insert(id.index());
        }
    }
    found
}

/// The objects whose addresses occur in an expression. An object may be listed several times.
pub(crate) fn objects_in(exprs: &Exprs, expr: ExprId) -> Vec<ObjectId> {
    let mut objects = Vec::new();
    for_each_object(exprs, expr, &mut FxHashSet::default(), &mut |object| objects.push(object));
    objects
}

/// Visits the objects whose addresses occur in an expression, outside the parts that were `seen`.
pub(crate) fn for_each_object(
    exprs: &Exprs,
    expr: ExprId,
    seen: &mut FxHashSet<ExprId>,
    visit: &mut impl FnMut(ObjectId),
) {
    match exprs.get(expr).kind {
        ExprKind::Pointer(PointerExpr::Address(object, _)) => visit(object),
        ExprKind::Const(_) | ExprKind::Var(_) => {}
        _ => {
            if seen.insert(expr) {
                for operand in exprs.operands(expr) {
                    for_each_object(exprs, operand, seen, visit);
                }
            }
        }
    }
}
