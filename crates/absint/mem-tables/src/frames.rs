// SPDX-License-Identifier: Apache-2.0
//! The ghost code by which a module tracks the frames of contracts.

use cfa::{Module, ObjectOp, Op, Query, VarId};
use cfa_analysis::CallGraph;
use fixedbitset::FixedBitSet;
use rustc_hash::FxHashSet;

/// Where frames begin, and where objects are compared with them.
pub struct FrameTables {
    /// The edges that allocate a *marker*: an object that is freed as soon as its address is known.
    pub markers: FixedBitSet,
    /// The functions that may allocate a marker, directly or indirectly.
    pub begins_frame: FixedBitSet,
    /// The variables that get the answer to a [`Query::Object`].
    pub object_addresses: FxHashSet<VarId>,
}

impl FrameTables {
    pub(crate) fn new(module: &Module, calls: &CallGraph, edges: &[usize]) -> Self {
        let (all, leaving) = (&module.graph.edges, module.graph.leaving());
        let next = |at: usize| match *leaving.of(all[at].dst.index()) {
            [only] => Some(only as usize),
            _ => None,
        };
        let queried = |at: usize| match all[at].op.as_object() {
            Some(&ObjectOp::Query { var, query: Query::Object, .. }) => Some(var),
            _ => None,
        };
        let is_marker = |&at: &usize| {
            let release = next(at).filter(|&query| queried(query).is_some()).and_then(next);
            matches!(all[at].op, Op::Alloc { .. })
                && release.is_some_and(|release| matches!(all[release].op, Op::Free { .. }))
        };
        let markers = FixedBitSet::from_iter(edges.iter().copied().filter(is_marker));
        Self {
            begins_frame: crate::bit_set(
                calls.reaching(markers.ones().map(|at| module.func_of(at))),
            ),
            object_addresses: edges.iter().filter_map(|&at| queried(at)).collect(),
            markers,
        }
    }
}
