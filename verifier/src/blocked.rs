// SPDX-License-Identifier: Apache-2.0
//! Proofs that an open check blocks: of code that is dead only because every execution that leads to
//! it fails that check, and by searches that have not seen the effect of an access on the way.
//! Dead code after a call of a skipped function is blocked too.

use std::collections::{BTreeMap, BTreeSet};

use algo_absint::Feasible;
use cfa::{Construct, Fault, NodeId, Op, Operands, Program, Property};
use cpa_core::{Check, CheckKind, Outcome, Reason, Verdict};
use itertools::Itertools;

use crate::AlarmCause;
use crate::decisions::following;
use crate::search::Run;
use crate::vacuity::goal_kind;

impl Run<'_> {
    /// Withdraws the proofs that an open check blocks, and restores those that it no longer does.
    /// It follows each pass of abstract interpretation, since a run may be abandoned at any time.
    pub(crate) fn block(&mut self) {
        let (program, checks) = (self.decisions.program, self.decisions.checks);
        let (proved, mut open): (Vec<&Check>, Vec<&Check>) = checks.iter().partition(|check| {
            *self.decisions.outcomes[&check.id].verdict() == Verdict::True
                || self.decisions.blocked.contains_key(&check.id)
        });
        let goal = goal_kind();
        open.retain(|check| check.kind != goal);
        let dead = match &self.feasible {
            Some(feasible) => cut_off(program, feasible, &open),
            None => BTreeMap::new(),
        };
        // A violation may also cut off just the values that lead to some code.
        let undecided = self.fatal_checks(&open);
        let mut violations = undecided.clone();
        violations.retain(|check| {
            matches!(self.decisions.outcomes[&check.id].verdict(), Verdict::False(_))
        });
        // An unsupported call may keep a pointer, as `setbuf` does, and write through it at any time.
        let unsupported =
            open.iter().filter(|check| matches!(check.kind, CheckKind::Unsupported(_)));
        let unsupported: Vec<Check> = unsupported.map(|&check| check.clone()).collect();
        let after_unsupported = following(program, &unsupported);
        let after_violation = following(program, &violations);
        let accesses = self.unknown_accesses(&open);
        let after_access = following(program, &accesses);
        let skipped = self.skipped_calls();
        let after_skipped = following(program, &skipped);
        let place = |check: &Check| program.location(check.span).to_string();
        // Abstract interpretation and local proofs have no stages, and allow for such accesses.
        let unstaged = self.searches.iter().filter(|search| search.stages.is_empty());
        let proofs = unstaged.filter(|search| search.found_by.is_some());
        let unaffected: BTreeSet<NodeId> =
            proofs.flat_map(|search| &search.targets).copied().collect();
        for check in proved {
            let is_dead = self.dead.contains(&check.id);
            let blocker = if is_dead {
                let violation = check.tests.iter().find_map(|test| after_violation.get(test));
                let direct = check.tests.iter().find_map(|test| dead.get(test).copied());
                let call = check.tests.iter().find_map(|test| after_unsupported.get(test));
                direct
                    .or(violation.map(|&index| &violations[index]))
                    .or(call.map(|&index| &unsupported[index]))
            } else {
                let mut searched = check.targets.iter().filter(|node| !unaffected.contains(*node));
                searched.find_map(|node| after_access.get(node)).map(|&index| &accesses[index])
            };
            let mut reason = blocker.map(|blocker| Reason::Blocked(place(blocker)));
            if reason.is_none()
                && is_dead
                && check.kind.limitation().is_none()
                && let Some(&index) = check.tests.iter().find_map(|test| after_skipped.get(test))
            {
                let effect = Construct::from("the effect of a skipped function");
                let construct = Construct::Interfering(Box::new(effect));
                reason = Some(Reason::Unsupported { construct, place: place(&skipped[index]) });
            }
            if let Some(reason) = reason {
                let proof = &self.decisions.outcomes[&check.id];
                self.decisions.blocked.entry(check.id).or_insert_with(|| proof.clone());
                self.decisions.report(&[check], &Outcome::unknown(reason));
            } else if let Some(proof) = self.decisions.blocked.remove(&check.id) {
                self.decisions.report(&[check], &proof);
            }
        }
        // If an undecided check fails, the real program may go on to dead code. That is only proved.
        let after_undecided = following(program, &undecided);
        let is_unreachable = |check: &&Check| {
            self.dead.contains(&check.id)
                && !check.tests.iter().any(|test| after_undecided.contains_key(test))
        };
        self.unreachable = checks.iter().filter(is_unreachable).map(|check| check.id).collect();
        self.verifier.observer.interpreted(&self.unreachable, &self.alarms);
    }

    /// The `open` checks at which an execution ends if it fails them.
    fn fatal_checks(&self, open: &[&Check]) -> Vec<Check> {
        let passed = self.decisions.program.guards.iter().filter(|guard| !guard.is_fatal);
        let passed: BTreeSet<NodeId> = passed.filter_map(|guard| guard.target).collect();
        let is_fatal = |check: &&Check| {
            !matches!(check.kind, CheckKind::Unsupported(_))
                && !check.targets.iter().all(|target| passed.contains(target))
        };
        open.iter().copied().filter(is_fatal).cloned().collect()
    }

    /// The calls of skipped functions that may be reached, each as a check that is tested at the call.
    fn skipped_calls(&self) -> Vec<Check> {
        let (program, functions) = (self.decisions.program, &self.verifier.skipped_functions);
        let Some(feasible) = &self.feasible else { return Vec::new() };
        if functions.is_empty() {
            return Vec::new();
        }
        let property = Property { calls: functions.clone(), ..Property::default() };
        let mut calls = Check::all(program, &property);
        calls.retain(|call| matches!(call.kind, CheckKind::Call(_)));
        for call in &mut calls {
            let sites = call.targets.iter().copied();
            call.tests = sites.filter(|&site| feasible.reaches(program, site)).collect();
        }
        calls
    }

    /// The `open` checks of accesses whose object may be unknown. A search ignores what they do to
    /// other objects.
    fn unknown_accesses(&self, open: &[&Check]) -> Vec<Check> {
        let guards = self.decisions.program.guards.iter();
        let of_accesses = guards.filter(|guard| matches!(guard.operands, Operands::Access { .. }));
        let targets: BTreeSet<NodeId> = of_accesses.filter_map(|guard| guard.target).collect();
        let is_unknown = |check: &Check| {
            let cause = self.alarms.get(&check.id).map(|alarm| alarm.cause);
            match (&check.kind, self.decisions.outcomes[&check.id].verdict()) {
                (CheckKind::Fault(Fault::UnknownPointer), _) => {
                    self.decisions.is_settled(check) || !matches!(cause, Some(AlarmCause::Null))
                }
                // The address depends on where objects are placed.
                (CheckKind::Fault(_), Verdict::Unknown(Reason::Unconfirmed(_))) => true,
                _ => false,
            }
        };
        let is_access = |check: &Check| check.targets.iter().any(|node| targets.contains(node));
        open.iter()
            .copied()
            .filter(|check| is_access(check) && is_unknown(check))
            .cloned()
            .collect()
    }
}

/// The locations at which executions would go on if they passed one of the `open` checks that may
/// end them, each with that check.
fn continuations<'c>(
    program: &Program,
    feasible: &Feasible,
    open: &[&'c Check],
) -> Vec<(NodeId, &'c Check)> {
    let (mut found, mut by_target) = (Vec::new(), BTreeMap::new());
    for &check in open {
        for &target in check.targets.iter().filter(|&&target| feasible.reaches(program, target)) {
            by_target.insert(target, check);
            if let CheckKind::Call(_) = check.kind {
                let next = past_assertion(program, feasible, check);
                found.extend(next.into_iter().map(|node| (node, check)));
            }
        }
    }
    let Some(ir) = &program.uninstrumented else { return found };
    for (guard, edge) in ir.guards.iter().filter(|(guard, _)| guard.is_fatal) {
        let Some(&check) = guard.target.and_then(|target| by_target.get(&target)) else { continue };
        let checked = ir.module.graph.edges.get(*edge);
        let next = checked.and_then(|edge| ir.nodes[edge.dst.index()]);
        let exits = guard.node.into_iter().flat_map(|test| dead_exits(program, feasible, test));
        found.extend(next.into_iter().chain(exits).map(|node| (node, check)));
    }
    found
}

/// The locations that follow an assertion if it holds, and the dead exits of the loop around it.
fn past_assertion(program: &Program, feasible: &Feasible, check: &Check) -> BTreeSet<NodeId> {
    let mut found = BTreeSet::new();
    for &test in check.tests.iter().filter(|&&test| feasible.reaches(program, test)) {
        let next = program.node(test).leaving.iter().map(|&edge| program.edge(edge).dst);
        found.extend(next.filter(|node| !check.tests.contains(node)));
        found.extend(dead_exits(program, feasible, test));
    }
    found
}

/// The dead locations that follow one of the `open` checks, each with that check.
fn cut_off<'c>(
    program: &Program,
    feasible: &Feasible,
    open: &[&'c Check],
) -> BTreeMap<NodeId, &'c Check> {
    let (mut found, mut waiting) = (BTreeMap::new(), continuations(program, feasible, open));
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
