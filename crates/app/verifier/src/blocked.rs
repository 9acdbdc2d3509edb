// SPDX-License-Identifier: Apache-2.0
//! Proofs that an open check blocks: of code that is dead only because every execution that leads to
//! it fails that check, and by searches that have not seen the effect of an access on the way.
//! Dead code after a call of a skipped function is blocked too. What a search proves after a violation,
//! even a possible one, counts as dead code until an execution is found that gets there. After any
//! other open check it is blocked if a search finds it dead. An open check also blocks those that it
//! may hide in another operand of its expression.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};

use algo_absint::{PassResult, Reachable};
use cfa::{
    CheckedModule, Fault, FlowGraph, FuncId, Link, LinkKind, NodeId, Op, PointId, Span, Subject,
};
use cpa_core::{Check, CheckId, CheckKind, Cx, Outcome, Reason, Stop, Verdict};
use itertools::Itertools;
use steps::Steps;

use crate::paths::{Labels, Paths};
use crate::run::Run;
use crate::unsequenced::hiding_checks;
use crate::vacuity::goal_kind;
use crate::{AlarmCause, DeadCode, Error, Until, Verifier};

/// The step budget of the search that decides whether executions reach the proved checks that
/// follow a violation.
const DEAD_CODE_STEPS: Steps = Steps::giga(2);
/// The search for dead code among proved checks gets the steps so far divided by this number, but
/// at least `LEAST_DEAD_CODE_STEPS`.
const DEAD_CODE_PART: u32 = 2;
const LEAST_DEAD_CODE_STEPS: Steps = Steps::mega(200);

/// Why the real program may go on from a point to code that is dead in the analysis. Of several
/// causes, the least is reported.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    /// A violated check ends executions in the analysis, and these may be exactly the executions
    /// that would reach the code.
    Violation,
    /// An unsupported call may keep a pointer, as `fmemopen` does, and write through it at any time.
    Unsupported,
    /// The called function is missing, or skipped because of `--undefined-functions skip`, so the
    /// analysis lacks its effects.
    Skipped,
    /// A check may fail. What follows it is not blocked, but only proved instead of unreachable.
    Undecided,
}

/// An operation after which the real program may reach code that is dead in the analysis.
#[derive(Clone, Copy)]
struct Blocker {
    cause: Cause,
    point: PointId,
    span: Span,
    /// Whether it is a check that some execution of the model fails, so that all of them may.
    has_failed: bool,
}

impl<'a> Run<'a> {
    /// Withdraws the proofs that an open check blocks, and restores the proofs that are no longer
    /// blocked. Called after each pass of abstract interpretation, since a run may be abandoned at
    /// any time. `live` holds the points that an execution is known to reach. Returns the checks
    /// that are blocked only because none of their tests is in `live`.
    pub(crate) fn block(&mut self, live: &BTreeSet<PointId>) -> Vec<&'a Check> {
        let checked = self.decisions.checked;
        let (proved, open) = self.proved_and_open();
        let blockers = self.blockers(&open);
        let paths = Paths::new(checked, |point| self.may_reach(point));
        let after_blocker =
            paths.following(blockers.iter().map(|blocker| (blocker.point, blocker)));
        let failed = blockers.iter().filter(|blocker| blocker.has_failed);
        let after_failure = paths.following(failed.map(|blocker| (blocker.point, blocker.span)));
        let continuations = match self.reachable() {
            Some(reachable) => continuations(checked, reachable, &open),
            None => Vec::new(),
        };
        let interpreted =
            BTreeSet::<CheckId>::from_iter(self.interpreted.proved.iter().map(|check| check.id));
        let hiding = self.hiding(&proved, &open, &interpreted);
        let cut_off = paths.following_within(continuations, |point| !self.may_reach(point));
        let after_access = self.after_unknown_accesses(&paths, &open);
        let results = Vec::from_iter(self.facts.results::<PassResult>());
        let is_left = |point: &&PointId| results.iter().all(|pass| pass.reachable.reaches(**point));
        // A proof that did not rest on dead code stays when a later pass finds that code dead.
        let was_proved_live = |check: &Check| {
            results.iter().any(|pass| {
                let is_reached = |&point: &PointId| pass.reachable.reaches(point);
                check.tests.iter().any(is_reached) && !check.targets.iter().any(is_reached)
            })
        };
        let (mut doubtful, mut places) = (Vec::new(), BTreeMap::new());
        self.dead.clear();
        for check in proved {
            let earlier = check.tests.iter().filter_map(|&test| after_blocker.of(test));
            let earlier = earlier.min_by_key(|blocker| blocker.cause);
            let searched = Vec::from_iter(check.targets.iter().filter(is_left));
            let blocked_at = if self.interpreted.dead.contains(&check.id) {
                let direct = check.tests.iter().find_map(|&test| cut_off.of(test));
                // A call that violates its precondition may have any effect.
                let follows_failure = match direct {
                    Some(failing) => failing.kind != CheckKind::Fault(Fault::Precondition),
                    None => earlier.is_some_and(|blocker| blocker.cause == Cause::Violation),
                };
                match (direct, earlier) {
                    _ if follows_failure && was_proved_live(check) => {
                        hiding.get(&check.id).map(|other| other.span)
                    }
                    (Some(failing), _) => Some(failing.span),
                    (None, Some(blocker)) if blocker.cause == Cause::Undecided => {
                        let hider = hiding.get(&check.id);
                        if hider.is_none() {
                            self.dead.insert(check.id, DeadCode::IfChecksHold);
                        }
                        hider.map(|other| other.span)
                    }
                    (None, Some(blocker)) => Some(blocker.span),
                    (None, None) => {
                        self.dead.insert(check.id, DeadCode::Unreachable);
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
            } else if let Some(access) = searched.iter().find_map(|&&point| after_access.of(point))
            {
                Some(access.span)
            } else if let Some(span) = check.tests.iter().find_map(|&test| after_failure.of(test))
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
                self.withdraw_proof(check, span, &mut places);
            } else if let Some(proof) = self.decisions.blocked.remove(&check.id) {
                self.decisions.report(&[check], &proof);
            }
        }
        self.verifier.observer.interpreted(&self.dead, &self.interpreted.alarms, &self.facts);
        doubtful
    }

    /// Reports a proved `check` as blocked at `span`. `places` keeps the texts of such spans.
    fn withdraw_proof(&mut self, check: &Check, span: Span, places: &mut BTreeMap<Span, String>) {
        let checked = self.decisions.checked;
        let place = places
            .entry(span)
            .or_insert_with(|| checked.location(self.users_span(span)).to_string());
        let outcome = Outcome::unknown(Reason::Blocked(place.clone()));
        let current = &self.decisions.outcomes[&check.id];
        if *current != outcome {
            self.decisions.blocked.entry(check.id).or_insert_with(|| current.clone());
            self.decisions.report(&[check], &outcome);
        }
    }

    /// Maps each `proved` check to an `open` one that may hide its failure in another operand. Only the
    /// proofs of the `interpreted` checks may cover another order of evaluation.
    fn hiding(
        &self,
        proved: &[&'a Check],
        open: &[&'a Check],
        interpreted: &BTreeSet<CheckId>,
    ) -> BTreeMap<CheckId, &'a Check> {
        let checked = self.decisions.checked;
        let (interpreted, others): (Vec<&Check>, Vec<&Check>) =
            proved.iter().partition(|check| interpreted.contains(&check.id));
        let is_covered = |index| self.reachable().is_some_and(|it| it.covers_both_orders(index));
        let mut hiding = hiding_checks(checked, &others, open, |_| false);
        // Such a check may fail in the other order, in which it hides further ones.
        let hidden = others.iter().filter(|check| hiding.contains_key(&check.id));
        let open = Vec::from_iter(open.iter().chain(hidden).copied());
        hiding.extend(hiding_checks(checked, &interpreted, &open, is_covered));
        hiding
    }

    /// Makes the final decision on which proved checks are reported as blocked. If there is time,
    /// searches for executions that reach the checks which a violation may cut off, and restores
    /// the proofs of those that are reached.
    pub(crate) fn block_at_the_end(&mut self, cx: &Cx) -> Result<(), Error> {
        let doubtful = self.block(&BTreeSet::new());
        if doubtful.is_empty()
            || self.verifier.until == Until::FirstViolation
            || cx.check().is_err()
        {
            return Ok(());
        }
        let mut tests: BTreeSet<PointId> =
            doubtful.iter().flat_map(|check| &check.tests).copied().collect();
        tests.retain(|test| !self.decisions.proved_targets.contains(test));

        let program = self.program();
        let locations = BTreeSet::from_iter(tests.iter().filter_map(|&test| program.locate(test)));
        let goals = locations.iter().map(|&location| vec![location]).collect();
        let outcomes = self.search_goals(&cx.share(DEAD_CODE_STEPS), goals)?;
        let live = std::iter::zip(locations, outcomes)
            .filter(|(_, outcome)| matches!(outcome.verdict(), Verdict::False(_)));
        let live = BTreeSet::from_iter(live.map(|(location, _)| location));
        tests.retain(|&test| program.locate(test).is_some_and(|location| live.contains(&location)));
        self.block(&tests);
        Ok(())
    }

    /// Finds the checks that a search has proved only because no execution gets to them. A search does
    /// not tell why a check holds, so this takes another, short one. Such a check is blocked if it follows
    /// an open one, which may end all executions. Returns the limit of the run, if it has cut that search short.
    pub(crate) fn search_dead_code(&mut self, cx: &Cx) -> Result<Option<Stop>, Error> {
        let Some(program) = self.loaded.built_program() else { return Ok(None) };
        if !self.verifier.finds_dead_code {
            return Ok(None);
        }
        let interpreted = BTreeSet::from_iter(self.interpreted.proved.iter().map(|check| check.id));
        let searched = self.decisions.checks.iter().filter(|check| {
            self.decisions.outcomes[&check.id].is_proof()
                && !interpreted.contains(&check.id)
                && check.kind.limitation().is_none()
                && check.kind != goal_kind()
                && !self.decisions.is_concurrent(check)
        });
        let searched = Vec::from_iter(searched);
        if let Err(limit) = cx.check() {
            return Ok((!searched.is_empty()).then_some(limit));
        }
        // An operation may be executed on a path that bypasses its guard.
        let checked = self.decisions.checked;
        let mut operations: HashMap<Span, Vec<PointId>> =
            searched.iter().map(|check| (check.span, Vec::new())).collect();
        for link in checked.flow.links().iter().filter(|link| link.kind != LinkKind::Skip) {
            if let Some(points) = operations.get_mut(&checked.edge(link.edge).span) {
                points.push(link.src);
            }
        }
        let goal = |check: &&Check| {
            let points = check.tests.iter().chain(&operations[&check.span]);
            points.filter_map(|&point| program.locate(point)).unique().collect()
        };
        let steps = (cx.steps() / DEAD_CODE_PART).clamp(LEAST_DEAD_CODE_STEPS, DEAD_CODE_STEPS);
        let outcomes = self.search_goals(&cx.share(steps), searched.iter().map(goal).collect())?;
        let mut blockers = self.blockers(&self.proved_and_open().1);
        blockers.retain(|blocker| blocker.cause == Cause::Undecided);
        let after_open = Paths::new(checked, |point| self.may_reach(point))
            .following(blockers.iter().map(|blocker| (blocker.point, blocker.span)));
        let mut places = BTreeMap::new();
        for (check, _) in searched.iter().zip(&outcomes).filter(|(_, it)| it.is_proof()) {
            match check.tests.iter().find_map(|&test| after_open.of(test)) {
                Some(span) => self.withdraw_proof(check, span, &mut places),
                None => _ = self.dead.insert(check.id, DeadCode::IfChecksHold),
            }
        }
        let is_open = |outcome: &Outcome| matches!(outcome.verdict(), Verdict::Unknown(_));
        Ok(cx.check().err().filter(|_| outcomes.iter().any(is_open)))
    }

    /// Runs a reachability search for each set of locations in `goals`. Each outcome is a proof
    /// that none of the locations is reachable, an execution that reaches one, or unknown.
    fn search_goals(&self, cx: &Cx, goals: Vec<Vec<NodeId>>) -> Result<Vec<Outcome>, Error> {
        let verifier = Verifier {
            self_check: None,
            incremental: None,
            testing: None,
            skipped_functions: Vec::new(),
            ..self.verifier.clone()
        };
        verifier.reach(cx, &self.meter, self.loaded, goals, &self.facts)
    }

    /// Splits the checks into those with a proof, even a withdrawn one, and the rest. Coverage
    /// goals are left out of the rest.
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

    /// Whether abstract interpretation has not excluded a point.
    fn may_reach(&self, point: PointId) -> bool {
        self.reachable().is_none_or(|reachable| reachable.reaches(point))
    }

    /// Whether an execution may go on after an unsupported construct.
    fn is_passed(&self, check: &Check) -> bool {
        let flow = &self.decisions.checked.flow;
        let mut links = check.targets.iter().flat_map(|&target| flow.leaving(target));
        links.any(|link| self.reachable().is_none_or(|reachable| reachable.takes(link)))
    }

    /// Maps a `span` in a library model to the span of a call in the user's code that may lead
    /// there.
    fn users_span(&self, span: Span) -> Span {
        let checked = self.decisions.checked;
        if checked.is_users(span) {
            return span;
        }
        let own = checked.flow.links().iter().filter(|link| checked.edge(link.edge).span == span);
        let mut models = BTreeSet::from_iter(own.map(|link| checked.flow.func(link.src)));
        loop {
            let known = models.len();
            for (link, callee) in checked.flow.calls() {
                if self.may_reach(link.src) && models.contains(&callee) {
                    let call = checked.edge(link.edge).span;
                    if checked.is_users(call) {
                        return call;
                    }
                    models.insert(checked.flow.func(link.src));
                }
            }
            if models.len() == known {
                return span;
            }
        }
    }

    /// The blockers among the `open` checks and the calls, in the order of their causes.
    fn blockers(&self, open: &[&Check]) -> Vec<Blocker> {
        let checked = self.decisions.checked;
        let passed = checked.guards.iter().filter(|guard| !guard.is_fatal);
        let passed: BTreeSet<PointId> = passed.filter_map(|guard| guard.target).collect();
        let mut found = Vec::new();
        for check in open {
            let verdict = self.decisions.outcomes[&check.id].verdict();
            let cause = match (&check.kind, verdict) {
                (CheckKind::Unsupported(_), _) if self.is_passed(check) => Cause::Unsupported,
                // Only undefined behaviour leads to it, such as a call through an uninitialised pointer.
                (CheckKind::Unsupported(_), _) => Cause::Undecided,
                (CheckKind::Fault(Fault::MissingCode), _) => Cause::Skipped,
                _ if check.targets.iter().all(|target| passed.contains(target)) => continue,
                (_, Verdict::False(_)) => Cause::Violation,
                _ => Cause::Undecided,
            };
            let has_failed = cause == Cause::Violation
                || cause == Cause::Undecided && self.possible.contains_key(&check.id);
            let blocker = |&point| Blocker { cause, point, span: check.span, has_failed };
            found.extend(check.tests.iter().map(blocker));
        }
        let skipped: BTreeSet<&str> =
            self.verifier.skipped_functions.iter().map(String::as_str).collect();
        for &(ref name, point, span) in &checked.calls {
            if skipped.contains(&**name) && self.may_reach(point) {
                found.push(Blocker { cause: Cause::Skipped, point, span, has_failed: false });
            }
        }
        found.sort_by_key(|blocker| blocker.cause);
        found
    }

    /// The points that follow an `open` check of an access whose object may be unknown, each
    /// labelled with that check. A search ignores what such accesses do to other objects.
    fn after_unknown_accesses(&self, paths: &Paths<'_>, open: &[&'a Check]) -> Labels<&'a Check> {
        let guards = self.decisions.checked.guards.iter();
        let of_accesses = guards.filter(|guard| guard.subject == Subject::Access);
        let targets: BTreeSet<PointId> = of_accesses.filter_map(|guard| guard.target).collect();
        let is_unknown = |check: &Check| {
            let cause = self.interpreted.alarms.get(&check.id).map(|alarm| alarm.cause);
            match (&check.kind, self.decisions.outcomes[&check.id].verdict()) {
                (CheckKind::Fault(Fault::UnknownPointer), _) => {
                    self.decisions.is_settled(check) || !matches!(cause, Some(AlarmCause::Null))
                }
                // The address depends on where objects are placed.
                (CheckKind::Fault(_), Verdict::Unknown(Reason::Unconfirmed(_))) => true,
                _ => false,
            }
        };
        let is_access = |check: &Check| check.targets.iter().any(|point| targets.contains(point));
        let accesses = open.iter().filter(|check| is_access(check) && is_unknown(check));
        paths.following(
            accesses.flat_map(|&check| check.tests.iter().map(move |&test| (test, check))),
        )
    }
}

/// The points at which executions would go on if they passed one of the `open` checks that may
/// end them, each with that check.
fn continuations<'c>(
    checked: &CheckedModule,
    reachable: &Reachable,
    open: &[&'c Check],
) -> Vec<(PointId, &'c Check)> {
    let exits = DeadExits::new(&checked.flow, reachable);
    let (mut found, mut by_target) = (Vec::new(), BTreeMap::new());
    for &check in open {
        for &target in check.targets.iter().filter(|&&target| reachable.reaches(target)) {
            by_target.insert(target, check);
            if let CheckKind::Call(_) = check.kind {
                let next = past_assertion(checked, reachable, &exits, check);
                found.extend(next.into_iter().map(|point| (point, check)));
            }
        }
    }
    let mut failing = BTreeMap::new();
    for guard in checked.guards.iter().filter(|guard| guard.is_fatal) {
        let Some(&check) = guard.target.and_then(|target| by_target.get(&target)) else { continue };
        failing.insert(checked.module.func_of(guard.edge.index()), check);
        found.push((checked.edge(guard.edge).dst.into(), check));
        if let Some(test) = guard.test {
            found.extend(exits.around(test).map(|exit| (exit, check)));
        }
    }
    found.extend(dead_returns(checked, reachable, &failing));
    found
}

/// The points after the calls that executions enter and never leave, each with a check that may
/// fail during the call. `failing` maps each function with checks that may fail to one of these
/// checks.
fn dead_returns<'c>(
    checked: &CheckedModule,
    reachable: &Reachable,
    failing: &BTreeMap<FuncId, &'c Check>,
) -> Vec<(PointId, &'c Check)> {
    let mut calls: BTreeMap<FuncId, Vec<&Link>> = BTreeMap::new();
    for (link, callee) in checked.flow.calls().filter(|(link, _)| reachable.reaches(link.src)) {
        calls.entry(callee).or_default().push(link);
    }
    let mut pending = VecDeque::from_iter(failing.iter().map(|(&func, &check)| (func, check)));
    let mut found = Vec::new();
    while let Some((func, check)) = pending.pop_front() {
        for call in calls.remove(&func).unwrap_or_default() {
            if !reachable.reaches(call.dst) {
                found.push((call.dst, check));
            }
            pending.push_back((checked.flow.func(call.src), check));
        }
    }
    found
}

/// The points at which execution would continue if the assertion `check` held: its successors and,
/// if they are all unreachable, the exits of the enclosing loop.
fn past_assertion(
    checked: &CheckedModule,
    reachable: &Reachable,
    exits: &DeadExits<'_>,
    check: &Check,
) -> BTreeSet<PointId> {
    let flow = &checked.flow;
    let leaving = |point| flow.leaving(flow.after_skips(point));
    let tests = Vec::from_iter(check.tests.iter().map(|&test| flow.after_skips(test)));
    let mut found = BTreeSet::new();
    for &test in check.tests.iter().filter(|&&test| reachable.reaches(test)) {
        let next = leaving(test).map(|link| link.dst);
        found.extend(next.filter(|&point| !tests.contains(&flow.after_skips(point))));
        found.extend(exits.around(test));
    }
    // If its condition is a false constant, a branch on a ghost variable leads on from the failure.
    for &target in check.targets.iter().filter(|&&target| reachable.reaches(target)) {
        if let Ok(link) = leaving(target).exactly_one()
            && let Op::Assign { var, .. } = checked.edge(link.edge).op
            && checked.var(var).ghost
        {
            found.extend(leaving(link.dst).map(|branch| branch.dst));
        }
    }
    found
}

/// For each loop that no execution leaves according to abstract interpretation, its exit points.
struct DeadExits<'m> {
    flow: &'m FlowGraph,
    by_head: BTreeMap<PointId, BTreeSet<PointId>>,
}

impl<'m> DeadExits<'m> {
    fn new(flow: &'m FlowGraph, reachable: &Reachable) -> Self {
        let mut by_head = BTreeMap::<PointId, BTreeSet<PointId>>::new();
        for link in flow.links() {
            let is_left = |&head: &PointId| !flow.loops_around(link.dst).contains(&head);
            for head in flow.loops_around(link.src).take_while(is_left) {
                if flow.leaving(flow.after_skips(link.dst)).len() > 0 {
                    by_head.entry(head).or_default().insert(link.dst);
                }
            }
        }
        let is_live = |&exit: &PointId| reachable.reaches(flow.after_skips(exit));
        by_head.retain(|_, exits| !exits.iter().any(is_live));
        Self { flow, by_head }
    }

    /// The exits of the innermost loop around a point, if all of them are dead.
    fn around(&self, point: PointId) -> impl Iterator<Item = PointId> {
        let head = self.flow.loops_around(point).next();
        head.and_then(|head| self.by_head.get(&head)).into_iter().flatten().copied()
    }
}
