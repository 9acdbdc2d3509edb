// SPDX-License-Identifier: Apache-2.0
//! The search stage: decides [groups] of checks, each by a [portfolio] of engines on a slice.
//!
//! A search is suspended while other stages run, and loses the checks that they settle meanwhile. All
//! amounts in this module are steps of the search stage alone.

mod branches;
mod groups;
mod obstacles;
mod portfolio;
mod possible;
mod problem;
mod worker;

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::Program;
use cpa_core::{Check, CheckId, Cx, Outcome, Reason, Stop, Verdict};
use steps::Steps;

use self::groups::{Bisection, Division, Group};
use self::portfolio::{Ending, Portfolio};
use self::problem::Problem;
use super::{campaign, passes};
use crate::config::Technique;
use crate::decisions::is_limitation;
use crate::features::{Feature, estimated_edges, features};
use crate::queue::{Event, JobId, JobOrder, Profile};
use crate::resources::trim_heap;
use crate::run::{Run, targets};
use crate::schedule::{Kind, Stage};
use crate::scheduler::{Demand, Notice, Schedulable, commit_quantum};
use crate::{Activity, Error, Until};

/// Each bisection has so many times the steps of the one before.
const RESTART_FACTOR: u32 = 4;
/// The steps for the checks that the cached run, from which this run resumes, has left open.
const SET_ASIDE_STEPS: Steps = Steps::giga(1);
/// While the campaign makes progress, a costly set-up waits until the run has taken so many times its steps.
const SET_UP_FACTOR: u32 = 4;

/// The work that it takes to slice a program and to start all engines on it.
struct SetUp {
    /// The number of edges up to which the cost is ignored.
    small_program: usize,
    steps_per_edge: Steps,
}

/// The cost for few open checks, whose slice may be small.
const SET_UP_FOR_FEW: SetUp = SetUp { small_program: 100_000, steps_per_edge: Steps::new(30_000) };
/// The number of open checks above which their slice is assumed to be most of the program.
const MANY_CHECKS: usize = 500;
const SET_UP_FOR_MANY: SetUp = SetUp { small_program: 40_000, steps_per_edge: Steps::new(100_000) };

/// On what, and by which engines, a group is searched.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Method {
    Sliced,
    Unsliced,
    /// Only the fallback engines search the complete program, which is too large to set up the others.
    Fallback,
}

/// The search of one group, which may take several portfolios.
struct Attempt<'a> {
    group: Group<'a>,
    method: Method,
    /// The steps of the stage at which the search ends.
    deadline: Steps,
}

/// The state of the search stage.
#[derive(Default)]
pub(super) struct Search<'a> {
    bisection: Bisection<'a>,
    /// The program of the bisection, without the guards that were proved at its start. `None` before
    /// the first bisection.
    program: Option<Arc<Program>>,
    /// The steps for the bisection, and the steps of the stage at which they are used up.
    budget: Steps,
    restart_at: Steps,
    /// Whether the bisection may outlast its budget, since the next one would repeat the same search.
    is_open_ended: bool,
    /// Whether a search of the bisection has run out of steps.
    lacks_steps: bool,
    /// Whether the passes were still running at the start of the bisection.
    precedes_last_pass: bool,
    has_tried_fallback: bool,
    has_searched_set_aside: bool,
    /// The checks that cannot fail before an unsupported construct, once one is known to be reachable.
    obstructed: Option<BTreeSet<CheckId>>,
    attempt: Option<Attempt<'a>>,
    portfolio: Option<Portfolio>,
}

impl<'a> Schedulable<'a> for Search<'a> {
    fn profile(&self) -> Profile {
        Profile { is_search: true, job_order: JobOrder::TimeSlices }
    }

    fn demand(&self, run: &Run<'a>, cx: &Cx) -> Demand {
        Demand::share_if(self.has_work(run, cx))
    }

    /// Starts a search unless one is running. Returns the engine whose turn it is, if there is one.
    fn prepare_turn(&mut self, run: &mut Run<'a>, cx: &Cx) -> Result<Option<JobId>, Error> {
        if self.attempt.is_none() && self.bisection.is_empty() {
            self.start_bisection(run);
        }
        if self.attempt.is_none() {
            let now = search_steps(run);
            self.is_open_ended |= self.bisection.is_at_last_branch(|| run.pending().count());
            let left =
                if self.is_open_ended { Steps::MAX } else { self.restart_at.saturating_sub(now) };
            let group = self.bisection.next(left, |check| !run.decisions.is_settled(check));
            self.attempt = group.map(|group| Attempt {
                deadline: now + group.share,
                group,
                method: Method::Sliced,
            });
        }
        if self.portfolio.is_none() {
            self.start_portfolio(run, cx)?;
        }
        let (Some(attempt), Some(portfolio)) = (&self.attempt, &self.portfolio) else {
            return Ok(None);
        };
        let share = cx.share(attempt.deadline.saturating_sub(search_steps(run)));
        portfolio.next_engine(run, &share)
    }

    fn commit(&mut self, run: &mut Run<'a>, _: &Cx, job: JobId, event: Event) -> Result<(), Error> {
        self.portfolio.as_mut().expect("only a portfolio has jobs").commit(run, job, event);
        Ok(())
    }

    fn notice(&mut self, run: &mut Run<'a>, cx: &Cx, notice: Notice<'_>) -> Result<(), Error> {
        match notice {
            Notice::Settled(finder) => self.withdraw_settled_checks(run, finder),
            Notice::TurnEnded => self.review(run, cx)?,
            Notice::ShutDown(limit) => self.end_search(run, cx, limit.cloned())?,
            _ => {}
        }
        Ok(())
    }
}

impl<'a> Search<'a> {
    fn has_work(&self, run: &Run<'_>, cx: &Cx) -> bool {
        if self.attempt.is_some() || !self.bisection.is_empty() {
            return true;
        } else if has_too_many_checks(run) {
            return false;
        }
        // The campaign starts from the cached corpus, and so gets further in a short time.
        let is_left_to_campaign =
            run.interpreted.is_large && run.features.contains(&Feature::TestInput);
        if !self.wants_bisection(run)
            && (run.effort.set_aside.is_empty()
                || self.has_searched_set_aside
                || is_left_to_campaign)
        {
            return false;
        }
        // The campaign needs no program, so none is built only to be measured.
        let set_up = || set_up_steps(run, estimated_edges(run.decisions.checked));
        !campaign::is_progressing(run) || cx.steps() >= set_up() * SET_UP_FACTOR
    }

    /// Whether a new bisection may decide a pending check that the earlier ones have not.
    fn wants_bisection(&self, run: &Run<'_>) -> bool {
        let Self { program, lacks_steps, precedes_last_pass, .. } = self;
        let has_new_invariants = *precedes_last_pass && passes::are_over(run);
        !run.is_finished() && (program.is_none() || *lacks_steps || has_new_invariants)
    }

    /// Begins to search all pending checks, with more steps than before.
    fn start_bisection(&mut self, run: &mut Run<'a>) {
        let stage = &run.queue[Kind::Search].stage;
        let mut checks = run.searchable();
        let mut budget =
            (self.budget * RESTART_FACTOR).max(stage.restart_after.unwrap_or(Steps::MAX));
        let is_for_set_aside = !self.wants_bisection(run);
        if is_for_set_aside {
            // An edit anywhere may have made one of these checks fail.
            self.has_searched_set_aside = true;
            (checks, budget) = (run.decisions.open().collect(), SET_ASIDE_STEPS);
        }
        let (now, set_up) = (search_steps(run), set_up_steps(run, run.program().edges.len()));
        if budget < set_up && (is_for_set_aside || !self.has_tried_fallback) {
            self.has_tried_fallback = true;
            let deadline = now + if is_for_set_aside { budget } else { set_up };
            self.attempt =
                Some(Attempt { group: Group::new(checks), method: Method::Fallback, deadline });
            return;
        }
        let division = match run.verifier.until {
            _ if run.has_threads() => Division::Never,
            Until::FirstViolation => Division::ByKind,
            Until::AllDecided => Division::ToSingleChecks,
        };
        let (mut bisection, budget) = (Bisection::new(&checks, division), budget.max(set_up));
        if division == Division::ByKind
            && run.verifier.config.slice
            && let Some(branches) = branches::checks_by_branch(run.program(), &checks)
        {
            run.log("The branches of the first choice are searched separately");
            bisection.separate(branches);
        }
        *self = Self {
            is_open_ended: bisection.is_indivisible()
                && checks.len() == run.pending().count()
                && !is_for_set_aside,
            bisection,
            program: Some(residual_program(run)),
            budget,
            restart_at: now + budget,
            lacks_steps: false,
            precedes_last_pass: passes::has_work(run),
            ..std::mem::take(self)
        };
    }

    /// Slices the program for the current attempt and selects its engines. Ends the attempt if no search
    /// can decide any of its checks.
    fn start_portfolio(&mut self, run: &mut Run<'_>, cx: &Cx) -> Result<(), Error> {
        let Some(mut attempt) = self.attempt.take() else { return Ok(()) };
        let checks = &mut attempt.group.checks;
        checks.retain(|check| !run.decisions.is_settled(check));
        if attempt.method != Method::Fallback {
            self.drop_obstructed(run, &cx.share(attempt.group.share), checks)?;
        }
        if checks.is_empty() && !run.searches.is_empty() {
            return Ok(());
        }
        let residual = self.program.clone().filter(|_| attempt.method != Method::Fallback);
        let program = &residual.unwrap_or_else(|| Arc::clone(run.program()));
        run.verifier.observer.begins(Activity::Slicing);
        // Loop abstraction works on the unsliced program.
        let mut slice = None;
        if attempt.method == Method::Sliced && !run.schedule.abstracts_loops() {
            slice = run.verifier.slice(program, &targets(program, checks));
        }
        let analysed = slice.as_ref().map_or(program, |slice| &slice.program);
        let until = run.verifier.until;
        let problem = Problem::new(run.loaded, &run.decisions, program, analysed, checks, until);
        let mut features = &features(analysed) | &run.features;
        if !run.has_threads() {
            features.remove(&Feature::Threads);
        }
        if run.decisions.open().count() <= 2 * checks.len() {
            run.interpreted.is_large = features.contains(&Feature::Large);
            run.update_outlook();
        }
        let fallback = run.queue[Kind::Search].stage.fallback.as_ref();
        let is_selected = |engine: &&Stage| match attempt.method {
            Method::Sliced | Method::Unsliced => engine.applies(&features),
            Method::Fallback => fallback == Some(&engine.name),
        };
        let engines = run.schedule.engines.iter().filter(is_selected).cloned().collect();
        run.verifier.observer.begins(Activity::Search);
        // Earlier searches have left free memory in the arenas of their threads.
        trim_heap();
        self.portfolio = Some(Portfolio::new(run, problem, slice, engines));
        self.attempt = Some(attempt);
        Ok(())
    }

    /// Takes the checks that another stage, the `finder`, has settled out of the running search.
    fn withdraw_settled_checks(&mut self, run: &mut Run<'_>, finder: Kind) {
        let Some(portfolio) = &mut self.portfolio else { return };
        portfolio.withdraw_settled_checks(run, finder);
        if finder == Kind::Passes && !run.has_threads() {
            // The next bisection has a program with fewer guards.
            self.is_open_ended = false;
            if let Some(attempt) = &mut self.attempt
                && attempt.method != Method::Fallback
            {
                attempt.deadline = attempt.deadline.min(self.restart_at);
            }
        }
    }

    /// Ends the running search if it has a result, has to start again, or has used up its share.
    fn review(&mut self, run: &mut Run<'a>, cx: &Cx) -> Result<(), Error> {
        let Some(portfolio) = &mut self.portfolio else { return Ok(()) };
        let Some(Attempt { method, deadline, .. }) = self.attempt else { return Ok(()) };
        portfolio.collect_possible(run, cx);
        if method != Method::Fallback {
            portfolio.consider_slicing(run);
        }
        let has_ended = portfolio.ending.is_some();
        let stage = &run.queue[Kind::Search];
        let is_confirming = stage.jobs.iter().any(|job| job.is_alive() && job.status.is_confirming);
        let is_stuck = method == Method::Fallback
            && passes::are_over(run)
            && stage.jobs.iter().all(|job| job.account.is_diverging());
        let is_spent = stage.account.has_ended || stage.account.steps >= deadline && !is_confirming;
        if has_ended || run.queue.next_job(Kind::Search).is_none() {
            self.end_search(run, cx, None)
        } else if (is_spent || is_stuck) && cx.check().is_ok() {
            self.end_search(run, cx, Some(Stop::ShareUsed))
        } else {
            Ok(())
        }
    }

    /// Ends the running search, if there is one, and decides what is searched next. `limit` is what has
    /// cut the search off.
    fn end_search(&mut self, run: &mut Run<'a>, cx: &Cx, limit: Option<Stop>) -> Result<(), Error> {
        let engines = Vec::from_iter(run.queue.jobs(Kind::Search));
        for (job, quantum) in run.queue.stop(&engines, limit.as_ref()) {
            commit_quantum(run, self, cx, job, quantum)?;
        }
        let Some(portfolio) = self.portfolio.take() else { return Ok(()) };
        let mut attempt = self.attempt.take().expect("a portfolio belongs to an attempt");
        note_search_effort(run);
        let is_last = self.is_open_ended && cx.left_of_share().is_none();
        let (report, ending) = portfolio.finish(run, cx, limit.clone(), is_last)?;
        let checks = &mut attempt.group.checks;
        checks.retain(|check| !run.decisions.is_settled(check));
        if run.verifier.until == Until::FirstViolation && !report.reached.is_empty() {
            // One limitation suffices to explain an unknown verdict.
            checks.retain(|check| !is_limitation(check));
        }
        let outcome = report.outcome.clone();
        run.searches.push(report);
        run.update_outlook();
        let (event, method) = match ending {
            Ending::SmallerSlice => {
                ("The open checks have a smaller slice; restarting", Method::Sliced)
            }
            Ending::Obstructed => ("An unsupported construct is reachable", attempt.method),
            Ending::Spurious => {
                ("Counterexample not reproduced; restarting unsliced", Method::Unsliced)
            }
            Ending::Finished => {
                self.lacks_steps |= limit.is_some();
                self.regroup(run, cx, attempt, &outcome);
                return Ok(());
            }
        };
        if !attempt.group.checks.is_empty() {
            run.log(event);
            self.attempt = Some(Attempt { method, ..attempt });
        }
        Ok(())
    }

    /// Reports the `outcome` of an `attempt` for the checks that it has left open, and queues them again.
    fn regroup(&mut self, run: &mut Run<'_>, cx: &Cx, attempt: Attempt<'a>, outcome: &Outcome) {
        let mut checks = attempt.group.checks.clone();
        let is_over = cx.check().is_err()
            || attempt.method == Method::Fallback
            || !self.is_open_ended && search_steps(run) >= self.restart_at;
        if is_over {
            (self.bisection, self.lacks_steps) = (Bisection::default(), true);
        }
        if run.is_refuted() || checks.is_empty() {
            return;
        }
        let Verdict::Unknown(reason) = outcome.verdict() else {
            if !is_over {
                // Checks without targets are left, which an unsupported construct may affect.
                self.bisection.push_front(checks);
            }
            return;
        };
        if !is_over {
            let may_be_violated = |check: &Check| run.possible.contains_key(&check.id);
            self.bisection.divide(attempt.group, reason, may_be_violated);
        } else if !matches!(reason, Reason::Unsupported { .. }) {
            // An earlier reason says more than the limit.
            checks.retain(|check| {
                let earlier = run.decisions.outcomes[&check.id].verdict();
                matches!(earlier, Verdict::Unknown(Reason::Skipped | Reason::Stopped(_)))
            });
        }
        run.decisions.report(&checks, outcome);
    }
}

/// The estimated steps for starting all engines on a program with so many `edges`; zero if they are
/// negligible, or if the schedule has no fallback.
fn set_up_steps(run: &Run<'_>, edges: usize) -> Steps {
    let is_bounded = run.decisions.checked.options.unwinding.default.is_some();
    let has_many = !is_bounded && run.pending().nth(MANY_CHECKS).is_some();
    let set_up = if has_many { SET_UP_FOR_MANY } else { SET_UP_FOR_FEW };
    let has_fallback = run.queue[Kind::Search].stage.fallback.is_some();
    if edges <= set_up.small_program || run.has_threads() || !has_fallback {
        return Steps::ZERO;
    }
    set_up.steps_per_edge * edges as u32
}

/// Whether the run has a search stage that waits until fewer checks are open.
pub(crate) fn has_too_many_checks(run: &Run<'_>) -> bool {
    let most = run.queue.get(Kind::Search).and_then(|entry| entry.stage.max_open_checks);
    most.is_some_and(|most| run.decisions.open().nth(most).is_some())
}

/// The steps of the engines of the running search.
fn portfolio_steps(run: &Run<'_>) -> Steps {
    run.queue[Kind::Search].jobs.iter().map(|job| job.account.steps).sum()
}

/// The steps of the search stage, over all its searches.
fn search_steps(run: &Run<'_>) -> Steps {
    run.queue[Kind::Search].account.steps
}

/// The program without the guards that the passes have proved.
fn residual_program(run: &Run<'_>) -> Arc<Program> {
    let program = run.program();
    let Some(reachable) = run.reachable().filter(|_| !run.has_threads()) else {
        return Arc::clone(program);
    };
    let feasible = reachable.in_program(program);
    Arc::new(program.without_proved_guards(|edge| feasible.contains(edge)))
}

/// Adds to the outlook what the engines of a search that has ended have spent and achieved.
fn note_search_effort(run: &mut Run<'_>) {
    for job in &run.queue[Kind::Search].jobs {
        run.outlook.search_time += job.report.cpu_time;
        if job.stage.config.algorithm == Technique::Execution {
            run.outlook.is_coverage_growing = job.account.is_converging() && job.dropped.is_some();
        }
    }
}
