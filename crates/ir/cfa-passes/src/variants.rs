// SPDX-License-Identifier: Apache-2.0
//! Pointers to unrelated structures that share a union.
//!
//! ```c
//! value->as.text = text;
//! value->as.list->next = 0;     // the block is a text, whatever its size
//! ```
//!
//! The memory domain follows only the executions that use such a pointer as the structure as which it was stored. Other
//! analyses know no variants, and may prove that the access is within bounds. So each load of a variant gets a
//! [reservation](Fault::is_reservation), which only an analysis that tracks variants can prove.

use cfa::{Builder, Check, Fault, Module, Op, Operands};

/// Inserts a guard for [`Fault::OtherVariant`] after each load of a variant.
pub(crate) fn guard_loads(module: &mut Module) {
    for at in 0..module.graph.edges.len() {
        let edge = &module.graph.edges[at];
        if let Op::Load { var, .. } = edge.op
            && let Some(variant) = module.members.accessed_by(edge).and_then(|it| it.variant)
        {
            Builder::after(module, at, |code| {
                let guard = Check::Guard {
                    fault: Fault::OtherVariant,
                    span: code.span,
                    cond: code.module.exprs.truth_const(true),
                    operands: Operands::Variant { pointer: code.module.read(var), variant },
                    is_fatal: false,
                };
                code.emit(guard.into());
            });
        }
    }
}
