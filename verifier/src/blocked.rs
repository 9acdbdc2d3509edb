// SPDX-License-Identifier: Apache-2.0
//! Proofs that an open check blocks: of code that is dead only because every execution that leads to
//! it fails that check, and by searches that have not seen the effect of an access on the way.
//! Dead code after a call of a skipped function is blocked too. What a search proves after a violation
//! counts as dead code until an execution is found that gets there. An open check also blocks those
//! that it may hide in another operand of its expression.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use algo_absint::{Feasible, PassResult};
use cfa::{Edge, Fault, FuncId, NodeId, Op, Operands, Program, Span};
use cpa_core::{Check, CheckId, CheckKind, Cx, Outcome, Reason, Verdict};
use steps::Steps;

use crate::paths::{Labels, Paths};
use crate::search::Run;
use crate::unsequenced::hiding_checks;
use crate::vacuity::goal_kind;
use crate::{AlarmCause, Error, Until, Verifier};

/// The most work for the search whether executions get to the proved checks after a violation.
const DEAD_CODE_STEPS: Steps = Steps::giga(2);

/// Why the real program may go on from a location to code that is dead in the analysis. Of several
/// causes, the least is reported.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    /// A violation may cut off just the values that lead to the code.
    Violation,
    /// An unsupported call may keep a pointer, as `fmemopen` does, and write through it at any time.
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

impl<'a> Run<'a> {
    /// Withdraws the proofs that an open check blocks, and restores those that it no longer does.
    /// It follows each pass of abstract interpretation, since a run may be abandoned at any time.
    /// Returns the checks that are blocked only because none of their tests is among the `live`
    /// locations, which an execution is known to reach.
    pub(crate) fn block(&mut self, live: &BTreeSet<NodeId>) -> Vec<&'a Check> {
        let program = self.decisions.program;
        let (proved, open) = self.proved_and_open();
        let blockers = self.blockers(&open);
        let paths = Paths::new(program, |node| self.may_reach(node));
        let after_blocker = paths.following(blockers.iter().map(|blocker| (blocker.node, blocker)));
        let continuations = match self.feasible() {
            Some(feasible) => continuations(program, feasible, &open),
            None => Vec::new(),
        };
        let hiding = hiding_checks(program, &proved, &open);
        let cut_off = paths.following_within(continuations, |node| !self.may_reach(node));
        let after_access = self.after_unknown_accesses(&paths, &open);
        let results = Vec::from_iter(self.facts.results::<PassResult>());
        let is_left =
            |node: &&NodeId| results.iter().all(|pass| pass.feasible.reaches(program, **node));
        let interpreted =
            BTreeSet::<CheckId>::from_iter(self.passes.proved.iter().map(|check| check.id));
        let (mut doubtful, mut places) = (Vec::new(), BTreeMap::new());
        self.unreachable.clear();
        for check in proved {
            let earlier = check.tests.iter().filter_map(|&test| after_blocker.of(test));
            let earlier = earlier.min_by_key(|blocker| blocker.cause);
            let searched = Vec::from_iter(check.targets.iter().filter(is_left));
            let blocked_at = if self.passes.dead.contains(&check.id) {
                let direct = check.tests.iter().find_map(|&test| cut_off.of(test));
                match (direct, earlier) {
                    (Some(failing), _) => Some(failing.span),
                    (None, Some(blocker)) if blocker.cause == Cause::Undecided => {
                        hiding.get(&check.id).map(|other| other.span)
                    }
                    (None, Some(blocker)) => Some(blocker.span),
                    (None, None) => {
                        self.unreachable.insert(check.id);
                        None
                    }
                }
            } else if let Some(other) = hiding.get(&check.id) {
                Some(other.span)
            } else if interpreted.contains(&check.id)
                || searched.is_empty() && check.tests.iter().any(|test| is_left(&test))
            {
                // Abstract interpretation allows for unknown accesses, and does not find the code dead.
                None
            } else if let Some(access) = searched.iter().find_map(|&&node| after_access.of(node)) {
                Some(access.span)
            } else if let Some(&Blocker { cause: Cause::Violation, span, .. }) = earlier
                && !check.targets.is_empty()
                && check.kind.limitation().is_none()
                && !check.tests.iter().any(|test| live.contains(test))
            {
                doubtful.push(check);
                Some(span)
            } else {
                None
            };
            if let Some(span) = blocked_at {
                let place = places
                    .entry((span.file, span.start))
                    .or_insert_with(|| program.location(self.users_span(span)).to_string());
                let outcome = Outcome::unknown(Reason::Blocked(place.clone()));
                let current = &self.decisions.outcomes[&check.id];
                if *current != outcome {
                    self.decisions.blocked.entry(check.id).or_insert_with(|| current.clone());
                    self.decisions.report(&[check], &outcome);
                }
            } else if let Some(proof) = self.decisions.blocked.remove(&check.id) {
                self.decisions.report(&[check], &proof);
            }
        }
        self.verifier.observer.interpreted(&self.unreachable, &self.passes.alarms, &self.facts);
        doubtful
    }

    /// Blocks proofs for the last time. If there is time, a search then looks for executions that get
    /// to the checks which a violation may cut off, and so restores their proofs.
    pub(crate) fn block_at_the_end(&mut self, cx: &Cx) -> Result<(), Error> {
        let doubtful = self.block(&BTreeSet::new());
        if doubtful.is_empty()
            || self.verifier.until == Until::FirstViolation
            || cx.check().is_err()
        {
            return Ok(());
        }
        let mut tests: BTreeSet<NodeId> =
            doubtful.iter().flat_map(|check| &check.tests).copied().collect();
        tests.retain(|test| !self.decisions.proved_targets.contains(test));

        let verifier = Verifier {
            self_check: None,
            incremental: None,
            skipped_functions: Vec::new(),
            ..self.verifier.clone()
        };
        let goals = tests.iter().map(|&test| vec![test]).collect();
        let outcomes = verifier.reach(
            &cx.share(DEAD_CODE_STEPS),
            &self.meter,
            self.decisions.program,
            goals,
            &self.facts,
        )?;
        let live = std::iter::zip(tests, outcomes)
            .filter(|(_, outcome)| matches!(outcome.verdict(), Verdict::False(_)));
        self.block(&live.map(|(test, _)| test).collect());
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

    /// Whether an execution may go on after an unsupported construct.
    fn is_passed(&self, check: &Check) -> bool {
        let program = self.decisions.program;
        let mut edges =
            check.targets.iter().flat_map(|&node| &program.node(node).leaving).peekable();
        edges.peek().is_none()
            || edges.any(|&edge| self.feasible().is_none_or(|it| it.contains(edge)))
    }

    /// For a span in a library model, that of a call by the user which may lead there.
    fn users_span(&self, span: Span) -> Span {
        let program = self.decisions.program;
        if program.is_users(span) {
            return span;
        }
        let own = program.edges.iter().filter(|edge| edge.span == span);
        let mut models = BTreeSet::from_iter(own.map(|edge| program.node(edge.src).func));
        loop {
            let known = models.len();
            for edge in program.edges.iter().filter(|edge| self.may_reach(edge.src)) {
                if matches!(edge.op, Op::Call { callee, .. } if models.contains(&callee)) {
                    if program.is_users(edge.span) {
                        return edge.span;
                    }
                    models.insert(program.node(edge.src).func);
                }
            }
            if models.len() == known {
                return span;
            }
        }
    }

    /// The blockers among the `open` checks and the calls, in the order of their causes.
    fn blockers(&self, open: &[&Check]) -> Vec<Blocker> {
        let program = self.decisions.program;
        let passed = program.guards.iter().filter(|guard| !guard.is_fatal);
        let passed: BTreeSet<NodeId> = passed.filter_map(|guard| guard.target).collect();
        let mut found = Vec::new();
        for check in open {
            let cause = match (&check.kind, self.decisions.outcomes[&check.id].verdict()) {
                (CheckKind::Unsupported(_), _) if self.is_passed(check) => Cause::Unsupported,
                // Only undefined behaviour leads to it, such as a call through an uninitialised pointer.
                (CheckKind::Unsupported(_), _) => Cause::Undecided,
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
            let cause = self.passes.alarms.get(&check.id).map(|alarm| alarm.cause);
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
        let accesses = open.iter().filter(|check| is_access(check) && is_unknown(check));
        paths.following(
            accesses.flat_map(|&check| check.tests.iter().map(move |&test| (test, check))),
        )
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
    let (ir, mut exits_by_head) = (&program.derivation, BTreeMap::new());
    let mut failing = BTreeMap::new();
    for (guard, edge) in ir.guards.iter().filter(|(guard, _)| guard.is_fatal) {
        let Some(&check) = guard.target.and_then(|target| by_target.get(&target)) else { continue };
        failing.extend(guard.target.map(|target| (program.node(target).func, check)));
        let checked = ir.module.graph.edges.get(*edge);
        let next = checked.and_then(|edge| ir.nodes[edge.dst.index()]);
        found.extend(next.map(|node| (node, check)));
        // A large loop has thousands of guards.
        if let Some(test) = guard.node
            && let Some(around) = program.loops.around(test).next()
        {
            let exits = exits_by_head.entry(around.head);
            let exits = exits.or_insert_with(|| dead_exits(program, feasible, test));
            found.extend(exits.iter().map(|&node| (node, check)));
        }
    }
    found.extend(dead_returns(program, feasible, &failing));
    found
}

/// The locations after the calls that executions enter and never leave, each with a check that may fail
/// during the call. `failing` has one for each function that has any.
fn dead_returns<'c>(
    program: &Program,
    feasible: &Feasible,
    failing: &BTreeMap<FuncId, &'c Check>,
) -> Vec<(NodeId, &'c Check)> {
    let mut calls: BTreeMap<FuncId, Vec<&Edge>> = BTreeMap::new();
    for edge in program.edges.iter().filter(|edge| feasible.reaches(program, edge.src)) {
        if let Op::Call { callee, .. } = edge.op {
            calls.entry(callee).or_default().push(edge);
        }
    }
    let mut pending = VecDeque::from_iter(failing.iter().map(|(&func, &check)| (func, check)));
    let mut found = Vec::new();
    while let Some((func, check)) = pending.pop_front() {
        for call in calls.remove(&func).unwrap_or_default() {
            if !feasible.reaches(program, call.dst) {
                found.push((call.dst, check));
            }
            pending.push_back((program.node(call.src).func, check));
        }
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
