// SPDX-License-Identifier: Apache-2.0
//! The bounds that an octagon analysis has found, as candidate invariants.

use std::collections::BTreeMap;

use cfa::{NodeId, Program};
use cpa_core::{Arg, Bound, Handle, LoopBounds, State};
use cpa_octagon::OctagonCpa;

use super::invariant_export::at_heads;

/// The octagonal hull of the states at each loop head.
pub(super) fn loop_bounds(program: &Program, arg: &Arg, handle: Handle<OctagonCpa>) -> LoopBounds {
    let join = |(head, states): (NodeId, Vec<&State>)| {
        let bounds = states.iter().map(|state| state.get(handle).upper_bounds(program));
        let hull = bounds.map(BTreeMap::from_iter).reduce(|mut hull, next| {
            hull.retain(|terms, _| next.contains_key(terms));
            hull.iter_mut().for_each(|(terms, most)| *most = next[terms].max(*most));
            hull
        });
        (head, hull.into_iter().flatten().map(|(terms, most)| Bound { terms, most }).collect())
    };
    at_heads(program, arg).into_iter().map(join).collect()
}
