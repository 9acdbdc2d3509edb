// SPDX-License-Identifier: Apache-2.0
//! Proofs that an open check blocks: of code that is dead only because every execution that leads to
//! it fails that check, and by searches that have not seen the effect of an access on the way.
//! Dead code after a call of a skipped function is blocked too.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use algo_absint::Feasible;
use cfa::{Fault, NodeId, Op, Operands, Program, Span};
use cpa_core::{Check, CheckId, CheckKind, Cx, Outcome, Reason, Verdict};

use crate::paths::{Labels, Paths};
use crate::run::targets;
use crate::search::Run;
use crate::vacuity::goal_kind;
use crate::{AlarmCause, Error, Until, Verifier};

/// The most time for the search whether executions get to the proved checks after a violation.
const DEAD_CODE_TIME: Duration = Duration::from_secs(2);

/// Why the real program may go on from a location to code that is dead in the analysis. Of several
/// causes, the least is reported.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    /// A violation may cut off just the values that lead to the code.
    Violation,
    /// An unsupported call may keep a pointer, as `setbuf` does, and write through it at any time.
    Unsupported,
    /// The effects of a function are left out.
    Skipped,
    /// A check may fail. What follows it is not blocked, but only proved instead of unreachable.
    Undecided,
}

/// An operation with such a cause.
#[derive(Clone, Copy)]
struct Blocker {
    cause: Cause,
    node: NodeId,
    span: Span,
}

/// The locations at which `checks` are tested, each with its check.
fn tests_of<'c>(checks: &[&'c Check]) -> Vec<(NodeId, &'c Check)> {
    checks.iter().flat_map(|&check| check.tests.iter().map(move |&test| (test, check))).collect()
}

impl<'a> Run<'a> {
    /// Withdraws the proofs that an open check blocks, and restores those that it no longer does.
    /// It follows each pass of abstract interpretation, since a run may be abandoned at any time.
    pub(crate) fn block(&mut self) {
        let program = self.decisions.program;
        let (proved, open) = self.proved_and_open();
        let blockers = self.blockers(&open);
        let paths = Paths::new(program, |node| self.may_reach(node));
        let after_blocker = paths.following(blockers.iter().map(|blocker| (blocker.node, blocker)));
        let continuations = match self.feasible() {
            Some(feasible) => continuations(program, feasible, &open),
            None => Vec::new(),
        };
        let cut_off = paths.following_within(continuations, |node| !self.may_reach(node));
        let after_access = self.after_unknown_accesses(&paths, &open);
        // Abstract interpretation allows for such accesses.
        let unaffected = targets(&self.passes.proved);
        self.unreachable.clear();
        for check in proved {
            let blocked_at = if self.dead.contains(&check.id) {
                let direct = check.tests.iter().find_map(|&test| cut_off.of(test));
                let earlier = check.tests.iter().filter_map(|&test| after_blocker.of(test));
                match (direct, earlier.min_by_key(|blocker| blocker.cause)) {
                    (Some(failing), _) => Some(failing.span),
                    (None, Some(blocker)) if blocker.cause == Cause::Undecided => None,
                    (None, Some(blocker)) => Some(blocker.span),
                    (None, None) => {
                        self.unreachable.insert(check.id);
                        None
                    }
                }
            } else {
                let mut searched = check.targets.iter().filter(|node| !unaffected.contains(*node));
                searched.find_map(|&node| after_access.of(node)).map(|access| access.span)
            };
            if let Some(span) = blocked_at {
                let outcome = Outcome::unknown(Reason::Blocked(program.location(span).to_string()));
                let current = &self.decisions.outcomes[&check.id];
                if *current != outcome {
                    self.decisions.blocked.entry(check.id).or_insert_with(|| current.clone());
                    self.decisions.report(&[check], &outcome);
                }
            } else if let Some(proof) = self.decisions.blocked.remove(&check.id) {
                self.decisions.report(&[check], &proof);
            }
        }
        self.verifier.observer.interpreted(&self.unreachable, &self.alarms);
    }

    /// Adds to the dead checks those that a search has proved after a violation, if no execution gets
    /// to them. One for which that is not decided in time stays proved.
    pub(crate) fn find_dead_after_violations(&mut self, cx: &Cx) -> Result<(), Error> {
        if self.verifier.until == Until::FirstViolation || cx.check().is_err() {
            return Ok(());
        }
        let program = self.decisions.program;
        let (mut searched, open) = self.proved_and_open();
        let mut violations = self.blockers(&open);
        violations.retain(|blocker| blocker.cause == Cause::Violation);
        if violations.is_empty() {
            return Ok(());
        }
        let paths = Paths::new(program, |node| self.may_reach(node));
        let after_violation = paths.following(violations.iter().map(|blocker| (blocker.node, ())));
        let interpreted: BTreeSet<CheckId> =
            self.passes.proved.iter().map(|check| check.id).collect();
        searched.retain(|check| {
            !self.dead.contains(&check.id)
                && !interpreted.contains(&check.id)
                && !check.targets.is_empty()
                && check.kind.limitation().is_none()
                && check.tests.iter().any(|&test| after_violation.of(test).is_some())
        });
        let mut tests: BTreeSet<NodeId> =
            searched.iter().flat_map(|check| &check.tests).copied().collect();
        tests.retain(|test| !self.decisions.proved_targets.contains(test));

        let time = cx.remaining().map_or(DEAD_CODE_TIME, |left| DEAD_CODE_TIME.min(left / 2));
        let mut verifier =
            Verifier { self_check: None, skipped_functions: Vec::new(), ..self.verifier.clone() };
        verifier.config.time_cpu = Some(time);
        if verifier.config.time_wall.is_some() {
            verifier.config.time_wall = cx.remaining();
        }
        let goals = tests.iter().map(|&test| vec![test]).collect();
        let outcomes = verifier.reach(program, goals, &self.facts, cx.cancel_token())?;
        let live: BTreeSet<NodeId> = std::iter::zip(tests, outcomes)
            .filter(|(_, outcome)| *outcome.verdict() != Verdict::True)
            .map(|(test, _)| test)
            .collect();
        searched.retain(|check| !check.tests.iter().any(|test| live.contains(test)));
        self.dead.extend(searched.iter().map(|check| check.id));
        Ok(())
    }

    /// The checks that have a proof, even a withdrawn one, and the others except coverage goals.
    fn proved_and_open(&self) -> (Vec<&'a Check>, Vec<&'a Check>) {
        let checks: &'a [Check] = self.decisions.checks;
        let (proved, mut open): (Vec<&Check>, Vec<&Check>) = checks.iter().partition(|check| {
            *self.decisions.outcomes[&check.id].verdict() == Verdict::True
                || self.decisions.blocked.contains_key(&check.id)
        });
        let goal = goal_kind();
        open.retain(|check| check.kind != goal);
        (proved, open)
    }

    /// Whether abstract interpretation has not excluded a location.
    fn may_reach(&self, node: NodeId) -> bool {
        self.feasible().is_none_or(|feasible| feasible.reaches(self.decisions.program, node))
    }

    /// The blockers among the `open` checks and the calls, in the order of their causes.
    fn blockers(&self, open: &[&Check]) -> Vec<Blocker> {
        let program = self.decisions.program;
        let passed = program.guards.iter().filter(|guard| !guard.is_fatal);
        let passed: BTreeSet<NodeId> = passed.filter_map(|guard| guard.target).collect();
        let mut found = Vec::new();
        for check in open {
            let cause = match (&check.kind, self.decisions.outcomes[&check.id].verdict()) {
                (CheckKind::Unsupported(_), _) => Cause::Unsupported,
                _ if check.targets.iter().all(|target| passed.contains(target)) => continue,
                (_, Verdict::False(_)) => Cause::Violation,
                _ => Cause::Undecided,
            };
            found.extend(check.tests.iter().map(|&node| Blocker { cause, node, span: check.span }));
        }
        let skipped: BTreeSet<&str> =
            self.verifier.skipped_functions.iter().map(String::as_str).collect();
        for &(ref name, node, span) in &program.calls {
            if skipped.contains(&**name) && self.may_reach(node) {
                found.push(Blocker { cause: Cause::Skipped, node, span });
            }
        }
        found.sort_by_key(|blocker| blocker.cause);
        found
    }

    /// What follows the `open` checks of accesses whose object may be unknown. A search ignores what
    /// they do to other objects.
    fn after_unknown_accesses(&self, paths: &Paths<'_>, open: &[&'a Check]) -> Labels<&'a Check> {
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
        let mut accesses = open.to_vec();
        accesses.retain(|check| is_access(check) && is_unknown(check));
        paths.following(tests_of(&accesses))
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
    let ir = &program.derivation;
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
    // If its condition is a false constant, a branch on a ghost variable leads on from the failure.
    for &target in check.targets.iter().filter(|&&target| feasible.reaches(program, target)) {
        if let [edge] = program.node(target).leaving[..]
            && let Op::Assign { var, .. } = program.edge(edge).op
            && program.vars[var.index()].ghost
        {
            let branches = &program.node(program.edge(edge).dst).leaving;
            found.extend(branches.iter().map(|&branch| program.edge(branch).dst));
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
