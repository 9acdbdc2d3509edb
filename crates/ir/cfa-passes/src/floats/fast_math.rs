// SPDX-License-Identifier: Apache-2.0
//! Floating-point operations under `-ffast-math`.
//!
//! The compiler may then turn `(a + b) - a` into `b`, and `isnan(a)` into 0. No bound on the error is documented (*Using the GNU
//! Compiler Collection*, version 12, section 3.11). So each operation on a floating-point variable has an unmodelled result, and
//! only copies keep their values. A check that does not depend on such a result is decided as usual.

use cfa::{ExprId, ExprKind, Exprs, HavocOrigin, Module, Op};

use crate::havoc::{Rewrite, rewrite_with_havocs};

/// Replaces the results of floating-point operations by unmodelled values, as `-ffast-math`
/// requires. Returns the text of the assumption, if there are any such operations.
pub(crate) fn havoc_results(module: &mut Module) -> Option<String> {
    let is_float = Vec::from_iter(module.vars.iter().map(|var| var.float.is_some()));
    // Negation, `fabs` and `isnan` are operations on the bits of such a variable.
    let is_operation = |exprs: &Exprs, id| {
        let is_float_variable = |operand| match exprs.get(operand).kind {
            ExprKind::Var(var) => is_float.get(var.index()) == Some(&true),
            _ => false,
        };
        exprs.get(id).kind.is_float() || exprs.operands(id).any(is_float_variable)
    };
    let edges = Vec::from_iter(0..module.graph.edges.len());
    let mut has_changed = false;
    rewrite_with_havocs(module, &edges, is_operation, |rewrite, op: &mut Op| {
        has_changed = true;
        for operand in op.operands_mut() {
            *operand = without_operations(rewrite, *operand, &is_operation);
        }
    });
    has_changed.then(|| "-ffast-math does not change the values of constant expressions".into())
}

/// An expression with a havocked variable in place of each outermost part that `is_operation`.
fn without_operations(
    rewrite: &mut Rewrite<'_>,
    id: ExprId,
    is_operation: &impl Fn(&Exprs, ExprId) -> bool,
) -> ExprId {
    if let Some(&known) = rewrite.rewritten.get(&(id, true)) {
        return known;
    }
    let exprs = &rewrite.module.exprs;
    let result = if is_operation(exprs, id) {
        let (ty, is_truth) = (exprs.ty(id), exprs.is_truth(id));
        let what = "a floating-point result under -ffast-math".into();
        let any = rewrite.arbitrary("inexact", ty, HavocOrigin::Unmodelled { what });
        if is_truth { rewrite.module.exprs.equals(any, 0) } else { any }
    } else {
        let old = Vec::from_iter(exprs.operands(id));
        let new = old.iter().map(|&operand| without_operations(rewrite, operand, is_operation));
        let new = Vec::from_iter(new);
        if new == old { id } else { rewrite.module.exprs.with_operands(id, &new) }
    };
    rewrite.rewritten.insert((id, true), result);
    result
}
