// SPDX-License-Identifier: Apache-2.0
//! Finds the stores of unspecified padding that no load can observe, which are nearly all.
//!
//! Fields are too coarse for that, since one `memset` merges all those of a class. So the offsets of
//! each store are compared with those of each load.

use cfa::{ExprId, ExprKind, HavocOrigin, Op, VarId};
use numeric::Congruence;
use rustc_hash::{FxHashMap, FxHashSet};

use super::Input;
use super::points_to::PointsTo;

/// The bytes that an access may touch within an object.
#[derive(Clone, Copy, PartialEq)]
struct Footprint {
    start: Congruence,
    bytes: u32,
}

impl Footprint {
    /// The points-to class and the footprint of an access of `bits` bits at `addr`; `None` if the
    /// address has no object.
    fn of(found: &mut PointsTo<'_>, addr: ExprId, bits: u32) -> Option<(usize, Self)> {
        let target = found.target(addr);
        let start = target.at.unwrap_or(Congruence::TOP);
        Some((target.class?, Self { start, bytes: bits / 8 }))
    }

    fn overlaps(self, other: Self) -> bool {
        let distance = other.start + -self.start;
        (1 - i128::from(other.bytes)..self.bytes.into()).any(|bytes| distance.contains(bytes))
    }
}

/// The indices of the edges that havoc and store padding bytes which no load can read. Such edges
/// can be removed.
pub(super) fn unobserved(input: &Input<'_>, found: &mut PointsTo<'_>) -> Vec<usize> {
    let module = input.module;
    let mut havocs: FxHashMap<VarId, usize> = FxHashMap::default();
    for &(at, edge) in &input.edges {
        if let Op::Havoc { var, origin: HavocOrigin::Padding } = edge.op {
            havocs.insert(var, at);
        }
    }
    if havocs.is_empty() || !found.converged {
        return Vec::new();
    }
    let mut loads: FxHashMap<usize, Vec<Footprint>> = FxHashMap::default();
    for &(_, edge) in &input.edges {
        let Op::Load { var, addr, .. } = edge.op else { continue };
        let bits = module.vars[var.index()].ty.bits;
        if found.wild && found.is_unknown(addr) {
            return Vec::new();
        }
        if let Some((class, footprint)) = Footprint::of(found, addr, bits) {
            let known = loads.entry(class).or_default();
            if !known.contains(&footprint) {
                known.push(footprint);
            }
        }
    }
    let (mut dead, mut observed) = (Vec::new(), FxHashSet::default());
    for &(at, edge) in &input.edges {
        let Op::Store { addr, value, .. } = edge.op else { continue };
        let value = module.exprs.get(value);
        if let ExprKind::Var(var) = value.kind
            && let Some(&havoc) = havocs.get(&var)
        {
            let is_loaded = |(class, store): (usize, Footprint)| {
                loads.get(&class).is_some_and(|all| all.iter().any(|load| load.overlaps(store)))
            };
            if Footprint::of(found, addr, value.ty.bits).is_some_and(is_loaded) {
                observed.insert(havoc);
            } else {
                dead.push((at, havoc));
            }
        }
    }
    dead.retain(|(_, havoc)| !observed.contains(havoc));
    dead.into_iter().flat_map(|(store, havoc)| [store, havoc]).collect()
}
