// SPDX-License-Identifier: Apache-2.0
//! Code that is dead only because every execution that leads to it fails a check on the way.

use std::collections::{BTreeMap, BTreeSet};

use algo_absint::Feasible;
use cfa::{NodeId, Op, Program};
use cpa_core::{Check, CheckKind, Outcome, Reason, Verdict};
use itertools::Itertools;

use crate::search::Run;

impl Run<'_> {
    /// Withdraws the proofs of the dead checks that a violated or undecided check cuts off.
    pub(crate) fn block(&mut self, checks: &[Check]) {
        let (program, Some(feasible)) = (self.decisions.program, &self.feasible) else { return };
        let outcomes = &self.decisions.outcomes;
        let (proved, open): (Vec<_>, Vec<_>) =
            checks.iter().partition(|check| *outcomes[&check.id].verdict() == Verdict::True);
        let blockers = cut_off(program, feasible, &open);
        for check in proved.into_iter().filter(|check| self.unreachable.contains(&check.id)) {
            if let Some(blocker) = check.tests.iter().find_map(|test| blockers.get(test)) {
                let place = program.location(blocker.span).to_string();
                self.decisions.report(&[check], &Outcome::unknown(Reason::Blocked(place)));
            }
        }
    }
}

/// The dead locations that follow one of the `open` checks, each with that check.
fn cut_off<'c>(
    program: &Program,
    feasible: &Feasible,
    open: &[&'c Check],
) -> BTreeMap<NodeId, &'c Check> {
    let mut found = BTreeMap::new();
    let Some(ir) = &program.uninstrumented else { return found };
    let is_fatal =
        |check: &Check| matches!(check.kind, CheckKind::Fault(fault) if fault.is_fatal());
    let mut by_target = BTreeMap::new();
    for &check in open.iter().filter(|check| is_fatal(check)) {
        by_target.extend(check.targets.iter().map(|&target| (target, check)));
    }
    let mut waiting = Vec::new();
    for (guard, edge) in &ir.guards {
        let Some(target) = guard.target.filter(|&it| feasible.reaches(program, it)) else {
            continue;
        };
        let Some(&check) = by_target.get(&target) else { continue };
        let checked = ir.module.graph.edges.get(*edge);
        let next = checked.and_then(|edge| ir.nodes[edge.dst.index()]);
        let exits = guard.node.into_iter().flat_map(|test| dead_exits(program, feasible, test));
        waiting.extend(next.into_iter().chain(exits).map(|node| (node, check)));
    }
    let returns = program.edges.iter().filter_map(|edge| match edge.op {
        Op::Call { callee, .. } if feasible.reaches(program, edge.src) => {
            Some((program.func(callee).body?.exit, edge.dst))
        }
        _ => None,
    });
    let returns = returns.into_group_map();
    while let Some((node, check)) = waiting.pop() {
        if feasible.reaches(program, node) || found.contains_key(&node) {
            continue;
        }
        found.insert(node, check);
        waiting.extend(returns.get(&node).into_iter().flatten().map(|&site| (site, check)));
        for edge in program.node(node).leaving.iter().map(|&edge| program.edge(edge)) {
            waiting.push((edge.dst, check));
            if let Op::Call { callee, .. } = edge.op {
                waiting.extend(program.func(callee).body.map(|body| (body.entry, check)));
            }
        }
    }
    found
}

/// The exits of the innermost loop around a location, if no execution goes on after one of them.
fn dead_exits(program: &Program, feasible: &Feasible, node: NodeId) -> BTreeSet<NodeId> {
    let Some(around) = program.loops.around(node).next() else { return BTreeSet::new() };
    let leaving = around.body.iter().flat_map(|&node| &program.node(node).leaving);
    let mut exits = BTreeSet::from_iter(leaving.map(|&edge| program.edge(edge).dst));
    exits.retain(|exit| around.body.binary_search(exit).is_err());
    exits.retain(|&exit| !program.node(exit).leaving.is_empty());
    if exits.iter().any(|&exit| feasible.reaches(program, exit)) {
        exits.clear();
    }
    exits
}
