// SPDX-License-Identifier: Apache-2.0
//! The outcome of each check, reported as soon as it is known.
//!
//! A user-given unwinding bound ends the executions that exceed it, so no engine sees what follows.
//! Until such a bound is proved sufficient, the proof of a check that may follow it is reported as
//! [`Reason::Bounded`]. Likewise, no search sees the effects of a thread or handler that an
//! unsupported construct starts. Until that is proved unreachable, a check that may follow it, or that
//! lies in a function which such code may call, is proved only by a pass of abstract interpretation
//! that has allowed for them. No engine sees what an unsupported construct in a loop with a contract
//! does to later iterations and after the loop.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{CheckedModule, Fault, Mark, PointId, Property};
use cfa_analysis::{CallGraph, Interference, entry_points};
use cpa_core::{Check, CheckId, CheckKind, Outcome, Reason, Verdict};

use crate::Observer;
use crate::paths::Paths;
use crate::threads;

pub(crate) struct Decisions<'a> {
    /// Whether the program is a unit test without input from outside. It expects the calls of the C library to succeed, so only its runs violate checks.
    pub(crate) has_only_own_inputs: bool,
    pub(crate) checked: &'a CheckedModule,
    pub(crate) checks: &'a [Check],
    observer: &'a dyn Observer,
    pub(crate) outcomes: BTreeMap<CheckId, Outcome>,
    /// The checks whose targets were reached or proved unreachable.
    settled: BTreeSet<CheckId>,
    /// The targets that were proved unreachable.
    pub(crate) proved_targets: BTreeSet<PointId>,
    /// The checks that keep dependent proofs from being reported until they are proved themselves.
    /// In order: unsupported constructs with lasting effects, such as starting a thread; unwinding
    /// bounds; and other unsupported constructs in or after loops with contracts.
    obstacles: Vec<Check>,
    /// For each point, the index of the first of the `obstacles` that the point depends on. Empty
    /// if there are no obstacles.
    dependent: Vec<Option<usize>>,
    /// What threads and handlers may do, if passes of abstract interpretation can allow for that.
    interference: Option<Interference>,
    /// The checks whose proofs hold whatever threads and handlers do.
    independent: BTreeSet<CheckId>,
    /// The proofs that were not reported because of the obstacles.
    withheld: Vec<(Check, Outcome)>,
    /// The proofs that are withdrawn while an open check blocks them.
    pub(crate) blocked: BTreeMap<CheckId, Outcome>,
    /// The first unsupported construct that an execution has reached.
    pub(crate) obstacle: Option<Reason>,
    /// Whether all proofs allow for the threads of the library, so that their start is no obstacle.
    pub(crate) covers_threads: bool,
}

impl<'a> Decisions<'a> {
    pub(crate) fn new(
        checked: &'a CheckedModule,
        checks: &'a [Check],
        covers_threads: bool,
        observer: &'a dyn Observer,
    ) -> Self {
        let is_covered = |check: &Check| covers_threads && threads::is_spawn(check);
        let mut obstacles = obstacles(checked);
        obstacles.retain(|check| !is_covered(check));
        obstacles.extend(after_cut_loops(checked, checks));
        let skipped = |check: &Check| (check.id, Outcome::unknown(Reason::Skipped));
        let has_loop_contracts = Mark::IterationStart.points(checked).next().is_some();
        let mut interference = None;
        if obstacles.iter().any(is_start) && !has_loop_contracts {
            interference = Some(Interference::new(checked));
        }
        let mut decisions = Self {
            has_only_own_inputs: false,
            covers_threads,
            interference,
            independent: BTreeSet::new(),
            checked,
            checks,
            observer,
            outcomes: checks.iter().map(skipped).collect(),
            settled: BTreeSet::new(),
            proved_targets: BTreeSet::new(),
            dependent: dependent(checked, &obstacles),
            obstacles,
            withheld: Vec::new(),
            blocked: BTreeMap::new(),
            obstacle: None,
        };
        let spawns = Vec::from_iter(checks.iter().filter(|check| is_covered(check)));
        decisions.settled.extend(spawns.iter().map(|check| check.id));
        decisions.report(&spawns, &Outcome::proof());
        decisions
    }

    pub(crate) fn is_settled(&self, check: &Check) -> bool {
        self.settled.contains(&check.id)
    }

    /// Whether all proofs allow for `construct`, although the module marks it as unsupported.
    pub(crate) fn covers(&self, construct: &cfa::Construct) -> bool {
        self.covers_threads && *construct == cfa::Construct::Spawn
    }

    pub(crate) fn settled_count(&self) -> usize {
        self.settled.len()
    }

    /// Notes that the stage which has run last has reached the targets of `checks`, or excluded them.
    fn settle(&mut self, checks: &[&Check]) {
        self.settled.extend(checks.iter().map(|check| check.id));
        self.observer.settled(checks);
    }

    /// The checks that are not settled.
    pub(crate) fn open(&self) -> impl Iterator<Item = &'a Check> {
        self.checks.iter().filter(|check| !self.is_settled(check))
    }

    /// Whether a check lies in a function that may run as a thread or handler, without a call.
    pub(crate) fn is_concurrent(&self, check: &Check) -> bool {
        let Some(interference) = &self.interference else { return false };
        let mut points = check.targets.iter().chain(&check.tests);
        self.obstacles.iter().any(is_start)
            && points.any(|&point| interference.is_concurrent(self.checked.flow.func(point)))
    }

    /// Whether code that runs at any time may call `longjmp`. Only the floor of abstract interpretation allows for that.
    pub(crate) fn may_jump_at_any_time(&self) -> bool {
        self.interference.as_ref().is_some_and(Interference::may_jump)
            && self.obstacles.iter().any(is_start)
    }

    /// Stores `outcome` for each of `checks` and notifies the observer, without settling the checks
    /// or considering obstacles.
    pub(crate) fn report(&mut self, checks: &[&Check], outcome: &Outcome) {
        if !checks.is_empty() {
            self.observer.decided(checks, outcome);
            self.outcomes.extend(checks.iter().map(|check| (check.id, outcome.clone())));
        }
    }

    /// Records a counterexample that ends at a target of `check`. If the check stands for a
    /// limitation of the verifier, the counterexample becomes the reason why the check is unknown.
    pub(crate) fn reached(&mut self, check: &Check, violation: &Outcome) {
        self.settle(&[check]);
        let of_test =
            || self.has_only_own_inputs.then(|| Reason::Unconfirmed(UNEXPECTED_BY_TEST.into()));
        let Some(reason) = limitation_reached(self.checked, check).or_else(of_test) else {
            self.give_up_doubt(check);
            return self.report(&[check], violation);
        };
        if let CheckKind::Unsupported(_) = check.kind {
            self.obstacle.get_or_insert_with(|| reason.clone());
        }
        self.report(&[check], &Outcome::unknown(reason));
    }

    /// If a `violated` check is an overflow of the stack, ends the search for the check that it may overflow there.
    fn give_up_doubt(&mut self, violated: &Check) {
        let is_doubt = |other: &&Check| {
            other.span == violated.span && other.kind == CheckKind::Fault(Fault::UnboundedStack)
        };
        let is_overflow = violated.kind == CheckKind::Fault(Fault::StackOverflow);
        let doubt = is_overflow.then(|| self.open().find(is_doubt)).flatten();
        if let Some(doubt) = doubt
            && let Some(reason) = limitation_reached(self.checked, doubt)
        {
            self.settle(&[doubt]);
            self.report(&[doubt], &Outcome::unknown(reason));
        }
    }

    /// Records that a test case fails a check, whatever was known about the check before.
    pub(crate) fn refuted(&mut self, check: &Check, violation: &Outcome) {
        self.settle(&[check]);
        self.blocked.remove(&check.id);
        self.withheld.retain(|(other, _)| other.id != check.id);
        self.give_up_doubt(check);
        self.report(&[check], violation);
    }

    /// Settles `checks`, whose targets are unreachable, and reports `proof` for those that depend
    /// on no remaining obstacle. If an obstacle is among `checks`, proofs that were withheld are
    /// reconsidered.
    pub(crate) fn proved(&mut self, checks: &[&Check], proof: &Outcome) {
        self.settle(checks);
        self.proved_targets.extend(checks.iter().flat_map(|check| &check.targets));
        let open = self.obstacles.len();
        self.obstacles.retain(|it| checks.iter().all(|check| check.targets != it.targets));
        if self.obstacles.len() < open {
            self.dependent = dependent(self.checked, &self.obstacles);
            for (check, proof) in std::mem::take(&mut self.withheld) {
                self.report_proof(&[&check], &proof);
            }
        }
        self.report_proof(checks, proof);
    }

    /// Records checks whose proofs hold whatever threads and handlers do.
    pub(crate) fn note_independent(&mut self, checks: Vec<CheckId>) {
        if self.interference.is_none() {
            return;
        }
        self.independent.extend(checks);
        let released =
            self.withheld.extract_if(.., |(check, _)| self.independent.contains(&check.id));
        for (check, proof) in Vec::from_iter(released) {
            self.report_proof(&[&check], &proof);
        }
    }

    fn report_proof(&mut self, checks: &[&Check], proof: &Outcome) {
        let only_starts = self.interference.is_some() && self.obstacles.iter().all(is_start);
        let mut independent = Vec::new();
        for &check in checks {
            if only_starts && self.independent.contains(&check.id) {
                independent.push(check);
                continue;
            }
            let points = check.targets.iter().chain(&check.tests);
            let Some(index) = points.filter_map(|point| *self.dependent.get(point.index())?).min()
            else {
                independent.push(check);
                continue;
            };
            let Check { kind, span, .. } = &self.obstacles[index];
            let place = self.checked.location(*span).to_string();
            let reason = match kind {
                CheckKind::Unsupported(construct) => {
                    Reason::Unsupported { construct: construct.clone(), place }
                }
                _ => Reason::Bounded(place),
            };
            self.report(&[check], &Outcome::unknown(reason).assuming(proof.assumptions().to_vec()));
            self.withheld.push((check.clone(), proof.clone()));
        }
        self.report(&independent, proof);
    }
}

/// Why a check of a unit test is open although an engine reaches its failure.
const UNEXPECTED_BY_TEST: &str =
    "it needs a call of the C library to fail, or to do what the unit test does not expect";

/// Why a check is unknown when an execution reaches its target; `None` if that is a violation.
pub(crate) fn limitation_reached(checked: &CheckedModule, check: &Check) -> Option<Reason> {
    let (construct, place) = (check.limitation(checked)?, checked.location(check.span).to_string());
    Some(if is_bound(check) {
        Reason::BoundExceeded(place)
    } else {
        Reason::Unsupported { construct, place }
    })
}

pub(crate) fn is_limitation(check: &Check) -> bool {
    check.kind.limitation().is_some()
}

pub(crate) fn is_bound(check: &Check) -> bool {
    check.kind == CheckKind::Fault(Fault::UnwindingBound)
}

/// Whether `check` belongs to an unsupported construct that lets functions of the program run at
/// any later time, such as the installation of a handler, and whose interference the memory domain
/// takes into account.
fn is_start(check: &Check) -> bool {
    matches!(&check.kind, CheckKind::Unsupported(construct) if Interference::is_start(construct))
}

/// The checks that may invalidate proofs of later code if they are reachable: unsupported
/// constructs with lasting effects, such as starting a thread, followed by unwinding bounds.
fn obstacles(checked: &CheckedModule) -> Vec<Check> {
    if !checked.options.faults.contains(&Fault::UnwindingBound)
        && !checked.unsupported.iter().any(|(construct, ..)| construct.may_interfere())
    {
        return Vec::new();
    }
    let faults = [Fault::UnwindingBound].into_iter().collect();
    let mut found = Check::all(checked, &Property { faults, ..Property::default() });
    found.retain(|check| match &check.kind {
        CheckKind::Unsupported(construct) => construct.may_interfere(),
        _ => is_bound(check) && !check.targets.is_empty(),
    });
    found.sort_by_key(is_bound);
    found
}

/// Whether `check` belongs to an unsupported construct whose effects all take place at once.
fn is_momentary(check: &Check) -> bool {
    matches!(&check.kind, CheckKind::Unsupported(construct) if !construct.may_interfere())
}

/// The `checks` of unsupported constructs whose effects all take place at once, and that may follow
/// the start of a loop with a contract.
fn after_cut_loops(checked: &CheckedModule, checks: &[Check]) -> Vec<Check> {
    let starts = Vec::from_iter(Mark::IterationStart.points(checked));
    if starts.is_empty() {
        return Vec::new();
    }
    let after = Paths::new(checked, |_| true).following(starts);
    let follows = |check: &Check| check.tests.iter().any(|&test| after.of(test).is_some());
    checks.iter().filter(|check| is_momentary(check) && follows(check)).cloned().collect()
}

/// The points of the functions that code outside the program may call, and of their callees.
fn callable_from_outside(checked: &CheckedModule) -> impl Iterator<Item = PointId> {
    let callable = CallGraph::of_checked(checked).reachable(entry_points(&checked.module));
    let mut is_callable = vec![false; checked.module.funcs.len()];
    callable.iter().for_each(|func| is_callable[func.index()] = true);
    checked.flow.points().filter(move |&point| is_callable[checked.flow.func(point).index()])
}

/// For each point, the index of the first of the `obstacles` that the point depends on. A point
/// depends on an obstacle if an interprocedural path leads there from the obstacle's test, or if a
/// thread or handler may execute the point. For a construct whose effects all take place at once,
/// only the paths through [`cfa::cut_edges`] count: engines cover the others.
fn dependent(checked: &CheckedModule, obstacles: &[Check]) -> Vec<Option<usize>> {
    let Some(first) = obstacles.first() else { return Vec::new() };
    let starts = obstacles
        .iter()
        .enumerate()
        .flat_map(|(index, obstacle)| obstacle.tests.iter().map(move |&test| (test, index)));
    let (momentary, lasting): (Vec<_>, Vec<_>) =
        starts.partition(|&(_, index)| is_momentary(&obstacles[index]));
    let paths = Paths::new(checked, |_| true);
    let after_momentary = paths.following(momentary);
    let heads = cfa::cut_edges(&checked.marks)
        .into_iter()
        .filter_map(|(end, head)| Some((head, after_momentary.of(end)?)));
    let after = paths.following(lasting.into_iter().chain(heads));
    // An unsupported construct beyond a bound may lead anywhere.

    let anywhere = (checked.unsupported.iter())
        .filter_map(|&(_, point, _)| after.of(point))
        .filter(|&index| is_bound(&obstacles[index]))
        .min();
    let mut found = Vec::from_iter(checked.flow.points().map(|point| after.of(point).or(anywhere)));
    if !is_bound(first) && !is_momentary(first) {
        callable_from_outside(checked).for_each(|point| found[point.index()] = Some(0));
    }
    found
}

/// Attaches to `outcome` the descriptions of the front end's assumptions, for the report. They
/// apply whichever engine has answered; a proof also gets the assumptions about allocation.
pub(crate) fn under_assumptions(checked: &CheckedModule, outcome: Outcome) -> Outcome {
    let mut assumptions = checked.assumptions.clone();
    if *outcome.verdict() == Verdict::True {
        assumptions.extend(checked.allocation_assumptions());
        assumptions.extend(checked.module.has_threads().then(|| threads::ORDER.into()));
    }
    outcome.assuming(assumptions)
}
