// SPDX-License-Identifier: Apache-2.0
//! Finds the expressions that contain certain others, in one sweep over all of them.

use cfa::{ExprId, Exprs};
use fixedbitset::FixedBitSet;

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
