// SPDX-License-Identifier: Apache-2.0
//! Finds a choice at the start of a program whose branches never meet.
//!
//! Such a program is two programs, as is a test driver that selects one of its tests. The slice for the checks of
//! one branch lacks the other, so each gets the engines that suit it. Only the grouping of checks depends on this.

use cfa::{HavocOrigin, NodeId, Op, Program, reachable};
use cpa_core::Check;

/// A branch with fewer locations of its own is a test of an input, and no program.
const MIN_LOCATIONS: usize = 8;

/// The checks of the larger branch and the others, if no check can fail in both branches and each has one.
pub(super) fn checks_by_branch<'c>(
    program: &Program,
    checks: &[&'c Check],
) -> Option<[Vec<&'c Check>; 2]> {
    let starts = first_choice(program)?;
    let leaving = |node| program.node(node).leaving.iter().map(|&edge| program.edge(edge));
    let [one, other] =
        starts.map(|start| reachable([start], |it| leaving(it).map(|edge| edge.dst)));
    let mut shared = one.intersection(&other).flat_map(|&node| leaving(node));
    if !shared.all(|edge| matches!(edge.op, Op::Skip | Op::Assign { .. })) {
        return None;
    }
    let followers = |node| leaving(node).flat_map(|edge| program.followers(edge));
    let mut branches = starts.map(|start| reachable([start], followers));
    branches.sort_by_key(|locations| std::cmp::Reverse(locations.len()));
    let [larger, smaller] = &branches;
    let is_in = |branch: usize, check: &Check| {
        check.locations(program).any(|target| branches[branch].contains(&target))
    };
    let (first, rest): (Vec<&Check>, Vec<&Check>) =
        checks.iter().partition(|check| is_in(0, check));
    let are_independent = smaller.difference(larger).count() >= MIN_LOCATIONS
        && !first.is_empty()
        && !first.iter().any(|check| is_in(1, check))
        && rest.iter().any(|check| is_in(1, check));
    are_independent.then_some([first, rest])
}

/// The successors of the first branch of the entry function, if that branch follows an input.
fn first_choice(program: &Program) -> Option<[NodeId; 2]> {
    let (mut node, mut has_input) = (program.entry, false);
    while !program.loops.is_head(node) {
        match program.node(node).leaving[..] {
            [only] => {
                let edge = program.edge(only);
                has_input |=
                    matches!(edge.op, Op::Havoc { origin: HavocOrigin::Nondet { .. }, .. });
                node = edge.dst;
            }
            [yes, no] if has_input => return Some([yes, no].map(|edge| program.edge(edge).dst)),
            _ => break,
        }
    }
    None
}
