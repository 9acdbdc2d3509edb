// SPDX-License-Identifier: Apache-2.0
//! Encodes the result of an external octagon analysis (Miné, 2006) as candidates.

use cfa::ir::CmpOp;
use cfa_smt::Encoding;
use cpa_core::{Bound, LoopBounds};
use cpa_predicate::Manager;
use smt::{BvBin, TermId};

use crate::inductiveness::Candidates;
use crate::observable::Observable;
use crate::system::TransitionSystem;
use crate::terms::compare;

/// The candidates of each cut point, given constraints by loop head. Constraints that the types of
/// their variables cannot express are dropped.
pub fn encode_bounds(system: &TransitionSystem, bounds: &LoopBounds) -> Candidates {
    let manager = &mut *system.manager.borrow_mut();
    let lists = system.cutpoints.iter().map(|point| bounds.get(&point.head).into_iter().flatten());
    lists.map(|list| list.filter_map(|bound| encode(manager, bound)).collect()).collect()
}

/// Encodes the octagonal constraint `bound` as a comparison with its first variable alone on one
/// side. `None` if the variables differ in type or the constant does not fit the type.
fn encode(manager: &mut Manager, bound: &Bound) -> Option<TermId> {
    let (&(var, negated), others) = bound.terms.split_first()?;
    let x = Observable::of_var(manager, var);
    let limit =
        Some(if negated { -bound.most } else { bound.most }).filter(|&c| x.ty.wrap(c) == c)?;
    let mut limit = manager.encoder.constant(&mut manager.terms, limit, x.ty);
    for &(var, sign) in others {
        let y = Some(Observable::of_var(manager, var)).filter(|y| y.ty == x.ty)?.term;
        limit = match (manager.encoder.encoding(), sign == negated) {
            (Encoding::Integer, true) => manager.terms.int_sub(limit, y),
            (Encoding::Integer, false) => manager.terms.int_add(limit, y),
            (Encoding::Bitvector, true) => manager.terms.bv_bin(BvBin::Sub, limit, y),
            (Encoding::Bitvector, false) => manager.terms.bv_bin(BvBin::Add, limit, y),
        };
    }
    let (left, right) = if negated { (limit, x.term) } else { (x.term, limit) };
    Some(compare(manager, CmpOp::Le, x.ty, left, right))
}
