// SPDX-License-Identifier: Apache-2.0
//! The portfolio: the engines that search one group of checks, and what their results mean.
//!
//! Each engine is a job of the search stage. It has its own copy of the facts, which it exchanges with
//! those of the portfolio at the end of each of its quanta.
//!
//! A violation drops the targets of its check: incremental engines go on, and each other engine starts
//! again at its next turn.

use std::collections::{BTreeSet, VecDeque};

use algo_interleavings::MemoryModel;
use cfa::{Program, Slice};
use cpa_core::{Assurance, Counterexample, Cx, Outcome, Reason, Stop, Verdict};
use steps::Steps;

use super::possible::Collected;
use super::worker::{Message, Worker};
use super::{Problem, portfolio_steps};
use crate::config::Technique;
use crate::decisions::under_assumptions;
use crate::queue::{Account, Event, Job, JobId, JobResult};
use crate::run::{Run, targets};
use crate::schedule::{Kind, Stage};
use crate::{Error, SearchReport};

/// After a violation, the engines get as many steps again as they have had, and at least these,
/// before the program is sliced for the remaining checks.
const SLICING_DELAY: Steps = Steps::mega(250);
/// The slice for the remaining checks replaces the analysed program if the slice has less than this
/// percentage of the program's operations.
const SMALLER_SLICE: usize = 75;

/// Why a portfolio has ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Ending {
    /// No target is open, all engines have given up, or a limit is reached.
    Finished,
    /// A counterexample of the slice is not a counterexample of the whole program.
    Spurious,
    /// The checks that are still open depend on much less of the program.
    SmallerSlice,
    /// An unsupported construct has turned out to be reachable.
    Obstructed,
}

/// What a proof covers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Coverage {
    /// The proof covers only some targets. An unsupported construct may still affect a check that
    /// has no targets.
    Targets,
    /// The proof covers the whole remaining problem, including the checks that have no targets.
    Program,
}

/// One search by a list of engines.
pub(super) struct Portfolio {
    pub(super) problem: Problem,
    slice: Option<Slice>,
    /// Whether there is only one engine, which runs to its end and reports whatever stops it.
    is_single: bool,
    errors: Vec<Error>,
    /// The number of targets that were no longer open when proofs were last collected.
    closed: usize,
    pub(super) collected: Collected,
    /// The steps of the engines at which the program is sliced for the open checks.
    slice_at: Option<Steps>,
    /// Why the portfolio ends; set as soon as no engine is to continue.
    pub(super) ending: Option<Ending>,
    result: SearchReport,
}

impl Portfolio {
    /// Makes the `engines` the jobs of the search stage.
    pub(super) fn new(
        run: &mut Run<'_>,
        problem: Problem,
        slice: Option<Slice>,
        engines: Vec<Stage>,
    ) -> Self {
        if let Some(Slice { branches, steps, .. }) = &slice {
            run.log(format!("The slice leaves out {branches} branches and {steps} other steps"));
        }
        let is_single = engines.len() == 1;
        for (account, engine) in Account::of_engines(&engines).into_iter().zip(engines) {
            let mut job = Job::new(engine, account);
            job.has_partial_results =
                is_single || job.stage.config.algorithm == Technique::Schedules;
            run.queue[Kind::Search].jobs.push(job);
        }
        let cancelled = Outcome::unknown(Reason::Stopped(Stop::Cancelled));
        Self {
            slice,
            is_single,
            errors: Vec::new(),
            closed: 0,
            collected: Collected::default(),
            slice_at: None,
            ending: None,
            result: SearchReport::new(problem.facts.open(), cancelled),
            problem,
        }
    }

    /// The engine whose turn it is, which is started if necessary. `cx` has the share of the search.
    pub(super) fn next_engine(&self, run: &mut Run<'_>, cx: &Cx) -> Result<Option<JobId>, Error> {
        let Some(id) = run.queue.next_job(Kind::Search) else { return Ok(None) };
        let Job { stage, account, .. } = &mut run.queue[id];
        if !account.is_in_slice() {
            account.start_slice();
            // The log grows with the logarithm of the time.
            if account.slices.is_power_of_two() {
                let text = format!("Starting stage {}, {account}", stage.name);
                run.log(text);
            }
        }
        if !run.queue[id].is_alive() {
            let stage = run.queue[id].stage.clone();
            let cores =
                if self.is_single && stage.time_slice.is_none() { run.queue.cores } else { 1 };
            let problem = self.problem.for_stage();
            run.queue[id].facts = problem.facts.clone();
            let worker = Worker { cores, stage, problem, verifier: run.verifier.clone() };
            run.queue.start(cx, id, move |job| worker.search(job))?;
        }
        Ok(Some(id))
    }

    /// Takes over the `event` of an engine, and tells the engine what the others have found.
    pub(super) fn commit(&mut self, run: &mut Run<'_>, id: JobId, event: Event) {
        let awaits_obstacle = run.decisions.obstacle.is_none() && !self.is_single;
        let event = event.into_message::<Message>();
        // The engine may not know yet that the target is closed.
        let reached = violation(&event).map(|found| found.end(self.problem.original()));
        let is_new = reached.is_some_and(|target| self.problem.facts.is_open(target));
        if let Some(error) = violation(&event).and_then(|run| self.problem.contradiction_by(run)) {
            self.errors.push(error);
            self.ending = Some(Ending::Finished);
        }
        if let Ok(Message::Violation { dropped, .. }) = &event {
            self.problem.facts.drop_targets(dropped.iter().copied());
        }
        let job = &mut run.queue[id];
        self.problem.facts.absorb(&job.facts);
        job.facts.absorb(&self.problem.facts);
        if job.status.is_confirming && job.is_alive() {
            job.account.prolong_slice();
        }
        if job.account.is_converging() {
            job.account.reward();
        }
        match event {
            Ok(Message::Violation { outcome, .. })
                if is_new && self.ending != Some(Ending::Finished) =>
            {
                job.account.prolong_slice();
                self.record_violation(run, id, outcome);
                self.restart_engines(run, Some(id));
            }
            Ok(Message::Spurious) => _ = self.ending.get_or_insert(Ending::Spurious),
            Err(Event::Ended(result)) => self.end_engine(run, id, *result),
            Ok(Message::Violation { .. })
            | Err(Event::Progress | Event::PassResult { .. } | Event::Message(_)) => {}
        }
        // An engine that has proved all targets is about to end, with its report and its invariants.
        if run.queue[id].account.is_in_slice() && self.is_proved() {
            self.record_proofs(run, Outcome::proof(), Coverage::Targets);
        } else {
            self.collect_proofs(run);
        }
        if awaits_obstacle && run.decisions.obstacle.is_some() {
            self.ending.get_or_insert(Ending::Obstructed);
        }
    }

    /// Whether all targets are proved unreachable.
    fn is_proved(&self) -> bool {
        self.result.targets.iter().all(|&target| self.problem.facts.is_unreachable(target))
    }

    /// Closes the targets of the checks that another stage, the `finder`, has settled.
    pub(super) fn withdraw_settled_checks(&mut self, run: &mut Run<'_>, finder: Kind) {
        let (original, facts, decisions) =
            (self.problem.original(), &self.problem.facts, &run.decisions);
        let (mut proved, closed) = (facts.open(), facts.closed());
        // Several points may share a location.
        for &point in self.problem.checks.iter().flat_map(|check| &check.targets) {
            if !decisions.proved_targets.contains(&point)
                && let Some(target) = original.locate(point)
            {
                proved.remove(&target);
            }
        }
        facts.prove(proved);
        let open =
            Vec::from_iter(self.problem.checks.iter().filter(|it| !decisions.is_settled(it)));
        let violated = &facts.open() - &targets(original, &open);
        facts.drop_targets(violated.iter().copied());
        if facts.closed() == closed || self.ending.is_some() {
            return;
        }
        if facts.open().is_empty() {
            if self.is_proved() && open.is_empty() {
                self.result.outcome = Outcome::proof();
                self.result.found_by = Some(run.queue[finder].stage.name.clone());
            }
            (self.closed, self.ending) = (facts.closed(), Some(Ending::SmallerSlice));
        } else if !violated.is_empty() {
            self.restart_engines(run, None);
        }
    }

    fn record_violation(&mut self, run: &mut Run<'_>, finder: JobId, outcome: Outcome) {
        let Verdict::False(found) = outcome.verdict() else {
            unreachable!("callers pass violations")
        };
        let (original, checks) = (self.problem.original(), &self.problem.checks);
        let target = found.end(original);
        let outcome = under_assumptions(run.decisions.checked, outcome);
        let name = run.queue[finder].stage.name.clone();
        for check in checks.iter().filter(|check| check.fails_at(original, target)) {
            if !run.decisions.is_settled(check) {
                run.decisions.reached(check, &outcome);
                self.result.reached.insert(check.id, name.clone());
            }
        }
        run.log(format!("Stage {name} reaches {}", original.place(target)));
        self.result.outcome = outcome;
    }

    /// Records the open checks whose targets are all unreachable.
    fn record_proofs(&self, run: &mut Run<'_>, proof: Outcome, coverage: Coverage) {
        let (Problem { checks, facts, .. }, original) = (&self.problem, self.problem.original());
        let proof = proof.assuming(facts.results::<MemoryModel>().flat_map(|it| it.0.clone()));
        let proved = Vec::from_iter(checks.iter().filter(|check| {
            (coverage == Coverage::Program || check.locations(original).next().is_some())
                && !run.decisions.is_settled(check)
                && check.locations(original).all(|target| facts.is_unreachable(target))
        }));
        run.decisions.proved(&proved, &under_assumptions(run.decisions.checked, proof));
    }

    /// Records the checks that running engines have proved, and ends the search if none is left.
    fn collect_proofs(&mut self, run: &mut Run<'_>) {
        let closed = self.problem.facts.closed();
        if std::mem::replace(&mut self.closed, closed) == closed {
            return;
        }
        self.record_proofs(run, Outcome::proof(), Coverage::Targets);
        if closed < self.result.targets.len() || self.ending == Some(Ending::Finished) {
            return;
        }
        if self.is_proved() {
            self.conclude(run, Outcome::proof());
        } else if self.result.reached.is_empty() {
            // Another stage has found the violations.
            self.result.outcome = Outcome::proof();
        }
        self.ending = Some(Ending::Finished);
    }

    /// Ends the search with a proof of all open targets.
    fn conclude(&mut self, run: &mut Run<'_>, proof: Outcome) {
        self.problem.facts.prove(self.problem.facts.open());
        self.record_proofs(run, proof.clone(), Coverage::Program);
        self.result.outcome = proof;
    }

    /// After a violation, restarts the engines that the violated targets may keep from a proof: the
    /// engines that have given up, and those that cannot drop a target. The `finder` of the violation
    /// handles this itself.
    fn restart_engines(&mut self, run: &mut Run<'_>, finder: Option<JobId>) {
        for id in run.queue.jobs(Kind::Search) {
            let job = &run.queue[id];
            let adapts = job.status.is_incremental && job.is_alive();
            if Some(id) != finder && !adapts && !job.account.is_spent() {
                run.queue.retire(id);
                run.queue[id].account.has_ended = false;
            }
        }
        let steps = portfolio_steps(run);
        self.slice_at = Some(steps + steps.max(SLICING_DELAY));
    }

    /// Ends a search that makes no progress if the open checks have a much smaller slice.
    pub(super) fn consider_slicing(&mut self, run: &Run<'_>) {
        if self.slice_at.take_if(|at| *at <= portfolio_steps(run)).is_none()
            || self.ending.is_some()
        {
            return;
        }
        let size = |program: &Program| {
            let live = program.nodes.iter().flat_map(|node| &node.leaving);
            live.filter(|&&edge| program.edge(edge).op != cfa::Op::Skip).count()
        };
        if let Some(slice) = run.verifier.slice(self.problem.original(), &self.problem.facts.open())
            && size(&slice.program) * 100 < size(self.problem.program()) * SMALLER_SLICE
        {
            self.ending = Some(Ending::SmallerSlice);
        }
    }

    fn end_engine(&mut self, run: &mut Run<'_>, id: JobId, result: JobResult) {
        let is_finished = self.ending == Some(Ending::Finished);
        let job = &mut run.queue[id];
        let (name, steps) = (job.stage.name.clone(), job.account.steps);
        let invariants = match result {
            Ok((_, invariants)) => invariants,
            Err(error) => {
                job.report.notes.push(format!("stage {name} failed: {error}"));
                if let Error::Contradiction(_) = error {
                    self.ending = Some(Ending::Finished);
                    self.errors.push(error);
                } else if !is_finished {
                    self.errors.push(error);
                }
                return run.log(format!("Stage {name} failed"));
            }
        };
        let outcome = job.report.outcome.clone().expect("an engine ends with an outcome");
        run.log(format!("Stage {name}: {}, after {steps:.1} steps", outcome.verdict()));
        match outcome.verdict() {
            _ if is_finished => return,
            Verdict::Unknown(reason) => {
                if !self.is_single && self.is_obstacle(run, reason) {
                    run.decisions.obstacle.get_or_insert_with(|| reason.clone());
                }
                return;
            }
            Verdict::True => self.conclude(run, outcome),
            Verdict::False(_) => self.record_violation(run, id, outcome),
        }
        self.ending = Some(Ending::Finished);
        self.result.found_by = Some(name);
        self.result.invariants = invariants;
    }

    /// Whether an engine has stopped at a construct that no engine supports. What only some engines lack,
    /// such as recursion, does not explain why the others fail.
    fn is_obstacle(&self, run: &Run<'_>, reason: &Reason) -> bool {
        let Reason::Unsupported { construct, .. } = reason else { return false };
        if run.has_threads() && *construct == cfa::Construct::Spawn {
            return false;
        }
        let may_ignore_memory =
            |job: &Job| job.stage.config.ignores_memory && !job.account.has_ended;
        if matches!(construct, cfa::Construct::Access(_))
            && run.queue[Kind::Search].jobs.iter().any(may_ignore_memory)
        {
            return false;
        }
        let op = cfa::Op::Unsupported { construct: construct.clone() };
        self.problem.program().edges.iter().any(|edge| edge.op == op)
    }

    /// The result of the search, whose engines must have been stopped. `limit` is what has cut the search
    /// off, and `is_last` says whether no other search of its checks was planned.
    pub(super) fn finish(
        mut self,
        run: &mut Run<'_>,
        cx: &Cx,
        limit: Option<Stop>,
        is_last: bool,
    ) -> Result<(SearchReport, Ending), Error> {
        self.collect_proofs(run);
        self.collect_possible(run, cx);
        if self.ending != Some(Ending::Finished) && self.result.found_by.is_none() {
            self.result.outcome = self.unknown(run, limit, is_last);
        }
        run.log("Stopping analysis");
        let jobs = std::mem::take(&mut run.queue[Kind::Search].jobs);
        let reported = jobs.iter().any(|job| job.report.outcome.is_some());
        // An invalid configuration is fatal; the failure of one engine among others is a note.
        let is_failure = |error: &Error| matches!(error, Error::Panic | Error::Setup(_));
        if let Some(error) = self.errors.into_iter().find(|it| !(reported && is_failure(it))) {
            return Err(error);
        }
        let mut report = self.result;
        report
            .stages
            .extend(jobs.into_iter().filter(|it| it.account.slices > 0).map(|it| it.report));
        if let Some(slice) = self.slice {
            report.invariants = report.invariants.about(|node, var| slice.agrees(node, var));
        }
        report.outcome = under_assumptions(run.decisions.checked, report.outcome);
        Ok((report, self.ending.unwrap_or(Ending::Finished)))
    }

    /// The UNKNOWN outcome of a search without a verdict. Its reason is, in order of preference, an
    /// unsupported construct, the `limit`, or the reason of the last engine.
    fn unknown(&self, run: &Run<'_>, limit: Option<Stop>, is_last: bool) -> Outcome {
        let jobs = &run.queue[Kind::Search].jobs;
        // No other engine could have proved anything about threads.
        if let Some(job) = jobs.iter().find(|it| it.stage.config.algorithm == Technique::Schedules)
            && let Some(reason) = job.report.reason().or(limit.clone().map(Reason::Stopped))
        {
            return Outcome::unknown(reason);
        }
        let program = self.problem.program();
        let mut reasons = jobs.iter().filter_map(|job| job.report.reason());
        let unsupported = reasons.clone().find(|reason| {
            self.is_obstacle(run, reason)
                || self.is_single && matches!(reason, Reason::Unsupported { .. })
        });
        let expired = limit.clone().filter(Stop::is_lack_of_effort);
        let mut dropped = jobs.iter().filter_map(|job| job.dropped.clone());
        let limit = limit.or(dropped.find(|stop| *stop == Stop::MemoryOut)).map(Reason::Stopped);
        // A rejected counterexample explains why the other engines ran into the limit.
        let unconfirmed = reasons.clone().find_map(|reason| match (reason, &limit) {
            (Reason::Unconfirmed(why), Some(limit))
                if *limit != Reason::Stopped(Stop::ShareUsed) =>
            {
                Some(Reason::Unconfirmed(format!("{why}; then {limit}")))
            }
            (reason @ Reason::Unconfirmed(_), _) => Some(reason),
            _ => None,
        });
        // No proof is possible unless the remaining unsupported constructs are unreachable.
        let obstacle =
            expired.filter(|_| is_last && !run.outlook.is_beyond_search).and_then(|limit| {
                let (edge, construct) = first_unsupported(program)?;
                Some(Reason::Unsupported {
                    construct: format!(
                        "{construct}; {limit} before it was shown to be unreachable"
                    )
                    .into(),
                    place: program.location(edge.span).to_string(),
                })
            });
        let reason = unsupported.or(unconfirmed).or(obstacle).or(limit).or(reasons.next_back());
        let reason = reason.unwrap_or(Reason::Stopped(Stop::GaveUp("no stage applies".into())));
        let outcomes = jobs.iter().filter_map(|job| job.report.outcome.as_ref());
        let assumptions = outcomes.flat_map(|outcome| outcome.assumptions().to_vec()).collect();
        Outcome::conclude(Verdict::Unknown(reason), Assurance::full(), assumptions)
    }
}

/// The confirmed counterexample that a message or another `event` of an engine reports, if any.
fn violation(event: &Result<Message, Event>) -> Option<&Counterexample> {
    let outcome = match event {
        Ok(Message::Violation { outcome, .. }) => outcome,
        Err(Event::Ended(result)) => match &**result {
            Ok((report, _)) => report.outcome.as_ref()?,
            Err(_) => return None,
        },
        Ok(Message::Spurious) | Err(_) => return None,
    };
    match outcome.verdict() {
        Verdict::False(run) => Some(run),
        Verdict::True | Verdict::Unknown(_) => None,
    }
}

/// The unsupported construct of the user's code that is nearest to the entry.
fn first_unsupported(program: &Program) -> Option<(&cfa::Edge, &cfa::Construct)> {
    let (mut open, mut seen) = (VecDeque::from([program.entry]), BTreeSet::new());
    while let Some(node) = open.pop_front() {
        for edge in program.node(node).leaving.iter().map(|&id| program.edge(id)) {
            if let cfa::Op::Unsupported { construct } = &edge.op
                && program.is_users(edge.span)
                && *construct != cfa::Construct::InvalidCallee
            {
                return Some((edge, construct));
            }
            open.extend(program.followers(edge).filter(|&next| seen.insert(next)));
        }
    }
    None
}
