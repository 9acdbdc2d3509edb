// SPDX-License-Identifier: Apache-2.0
//! Checks of pointers that are compared, moved or converted, whether or not they are accessed.

use cfa::{Check, ExprId, Fault};

use crate::ast::{Binary, Range};
use crate::lower::{Lower, Val};

impl Lower<'_> {
    /// Emits the checks that two pointers which are subtracted or ordered point into the same
    /// object (C17 6.5.6p9, 6.5.8p5), and that ordered pointers have not wrapped around.
    pub(super) fn check_relation(&mut self, op: Binary, pointers: [ExprId; 2], range: Range) {
        let is_order = matches!(op, Binary::Lt | Binary::Le | Binary::Gt | Binary::Ge);
        if pointers.iter().all(|&pointer| self.exprs.as_const(pointer).is_some()) {
            return;
        }
        if (is_order || op == Binary::Sub) && self.is_checked(Fault::UnrelatedPointers) {
            self.check(Check::SameObject(pointers), range);
        }
        if is_order && self.is_checked(Fault::PointerWraparound) {
            pointers.into_iter().for_each(|pointer| self.check(Check::NoWrap(pointer), range));
        }
    }

    /// Emits the check that the `result` of pointer arithmetic lies within its object or one past
    /// the end (C17 6.5.6p8).
    pub(in crate::lower) fn check_in_bounds(&mut self, result: &Val, range: Range) {
        if let Val::Int(pointer, _) = *result
            && self.is_checked(Fault::PointerLeavesObject)
        {
            self.check(Check::InBounds(pointer), range);
        }
    }
}
