// SPDX-License-Identifier: Apache-2.0
//! Where a run stops saying anything about proofs, since it may have left a member array unnoticed.
//!
//! See [`cfa::MemberPointers`].

use cfa::{Check, Fault, ObjectOp, Op};

/// Watches the operations that one run completes.
#[derive(Default)]
pub(super) struct Derivations {
    /// Whether the run has chosen from which array a pointer is derived.
    has_chosen: bool,
}

impl Derivations {
    /// Whether the run may have passed the guard `op` only by such a choice. A guard that holds for all choices is not open.
    pub(super) fn may_hide_fault(&mut self, op: &Op, is_open: impl FnOnce() -> bool) -> bool {
        self.has_chosen |= op.chooses_derivation();
        let is_guard = matches!(
            op.as_object(),
            Some(ObjectOp::Check(Check::Guard { fault: Fault::OutOfBoundsWrite, .. }))
        );
        self.has_chosen && is_guard && is_open()
    }
}
