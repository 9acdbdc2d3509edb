// SPDX-License-Identifier: Apache-2.0
//! The search stage: decides [groups] of checks, each by a [portfolio] of engines on a slice.
//!
//! A search is suspended while other stages run, and loses the checks that they settle meanwhile. All
//! amounts in this module are steps of the search stage alone.

mod groups;
mod obstacles;
mod portfolio;
mod possible;
mod problem;
mod worker;

use std::sync::Arc;

use cfa::Program;
use cpa_core::{Check, Cx, Outcome, Reason, Stop, Verdict};
use steps::Steps;

use self::groups::{Bisection, Division, Group};
use self::portfolio::{Ending, Portfolio};
use self::problem::Problem;
use crate::config::Technique;
use crate::features::{Feature, estimated_edges, features};
use crate::queue::{Event, JobId};
use crate::resources::trim_heap;
use crate::run::{Run, targets};
use crate::schedule::{Kind, Stage};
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

pub(crate) fn is_limitation(check: &Check) -> bool {
    check.kind.limitation().is_some()
}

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
pub(crate) struct Search<'a> {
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
    attempt: Option<Attempt<'a>>,
    portfolio: Option<Portfolio>,
}

impl Search<'_> {
    pub(crate) fn is_running(&self) -> bool {
        self.portfolio.is_some()
    }
}

impl<'a> Run<'a> {
    pub(crate) fn has_work_for_search(&self, cx: &Cx) -> bool {
        if self.search.attempt.is_some() || !self.search.bisection.is_empty() {
            return true;
        }
        // The campaign starts from the cached corpus, and so gets further in a short time.
        let is_left_to_campaign =
            self.passes.is_large && self.features.contains(&Feature::TestInput);
        if !self.wants_bisection()
            && (self.set_aside.is_empty()
                || self.search.has_searched_set_aside
                || is_left_to_campaign)
        {
            return false;
        }
        // The campaign needs no program, so none is built only to be measured.
        let set_up = || self.set_up_steps(estimated_edges(self.decisions.checked));
        !self.is_campaign_progressing() || cx.steps() >= set_up() * SET_UP_FACTOR
    }

    /// Whether a new bisection may decide a pending check that the earlier ones have not.
    fn wants_bisection(&self) -> bool {
        let Search { program, lacks_steps, precedes_last_pass, .. } = &self.search;
        let has_new_invariants = *precedes_last_pass && self.are_passes_over();
        !self.is_finished() && (program.is_none() || *lacks_steps || has_new_invariants)
    }

    /// The estimated steps for starting all engines on a program with so many `edges`; zero if they are
    /// negligible, or if the schedule has no fallback.
    fn set_up_steps(&self, edges: usize) -> Steps {
        let is_bounded = self.decisions.checked.options.unwinding.default.is_some();
        let has_many = !is_bounded && self.pending().nth(MANY_CHECKS).is_some();
        let set_up = if has_many { SET_UP_FOR_MANY } else { SET_UP_FOR_FEW };
        let has_fallback = self.queue[Kind::Search].stage.fallback.is_some();
        if edges <= set_up.small_program || self.has_threads() || !has_fallback {
            return Steps::ZERO;
        }
        set_up.steps_per_edge * edges as u32
    }

    /// The steps of the engines of the running search.
    fn portfolio_steps(&self) -> Steps {
        self.queue[Kind::Search].jobs.iter().map(|job| job.account.steps).sum()
    }

    /// The steps of the search stage, over all its searches.
    fn search_steps(&self) -> Steps {
        self.queue[Kind::Search].account.steps
    }

    /// Starts a search unless one is running. Returns the engine whose turn it is, if there is one.
    pub(crate) fn prepare_search_turn(&mut self, cx: &Cx) -> Result<Option<JobId>, Error> {
        if self.search.attempt.is_none() && self.search.bisection.is_empty() {
            self.start_bisection();
        }
        if self.search.attempt.is_none() {
            let (now, search) = (self.search_steps(), &mut self.search);
            let left = if search.is_open_ended {
                Steps::MAX
            } else {
                search.restart_at.saturating_sub(now)
            };
            let group = search.bisection.next(left, |check| !self.decisions.is_settled(check));
            search.attempt = group.map(|group| Attempt {
                deadline: now + group.share,
                group,
                method: Method::Sliced,
            });
        }
        if !self.search.is_running() {
            self.start_portfolio(cx)?;
        }
        let Some(attempt) = &self.search.attempt else { return Ok(None) };
        let share = cx.share(attempt.deadline.saturating_sub(self.search_steps()));
        self.with_portfolio(|portfolio, run| portfolio.next_engine(run, &share))
    }

    /// Begins to search all pending checks, with more steps than before.
    fn start_bisection(&mut self) {
        let stage = &self.queue[Kind::Search].stage;
        let mut checks = self.searchable();
        let mut budget =
            (self.search.budget * RESTART_FACTOR).max(stage.restart_after.unwrap_or(Steps::MAX));
        let is_for_set_aside = !self.wants_bisection();
        if is_for_set_aside {
            // An edit anywhere may have made one of these checks fail.
            self.search.has_searched_set_aside = true;
            (checks, budget) = (self.decisions.open().collect(), SET_ASIDE_STEPS);
        }
        let (now, set_up) = (self.search_steps(), self.set_up_steps(self.program().edges.len()));
        if budget < set_up && (is_for_set_aside || !self.search.has_tried_fallback) {
            self.search.has_tried_fallback = true;
            let deadline = now + if is_for_set_aside { budget } else { set_up };
            self.search.attempt =
                Some(Attempt { group: Group::new(checks), method: Method::Fallback, deadline });
            return;
        }
        let division = match self.verifier.until {
            _ if self.has_threads() => Division::Never,
            Until::FirstViolation => Division::ByKind,
            Until::AllDecided => Division::ToSingleChecks,
        };
        let (bisection, budget) = (Bisection::new(&checks, division), budget.max(set_up));
        self.search = Search {
            is_open_ended: bisection.is_indivisible()
                && checks.len() == self.pending().count()
                && !is_for_set_aside,
            bisection,
            program: Some(self.residual_program()),
            budget,
            restart_at: now + budget,
            lacks_steps: false,
            precedes_last_pass: self.has_work_for_passes(),
            ..std::mem::take(&mut self.search)
        };
    }

    /// The pending checks that are given to a search. While the passes run, the reservations that they may
    /// prove are left out: their guards fail whenever they are reached, so a search would settle
    /// these checks before the passes can prove them.
    pub(crate) fn searchable(&self) -> Vec<&'a Check> {
        let are_passes_over = self.are_passes_over();
        self.pending().filter(|it| are_passes_over || !it.kind.is_for_memory_domain()).collect()
    }

    /// The program without the guards that the passes have proved.
    fn residual_program(&self) -> Arc<Program> {
        let program = self.program();
        let Some(reachable) = self.reachable().filter(|_| !self.has_threads()) else {
            return Arc::clone(program);
        };
        let feasible = reachable.in_program(program);
        Arc::new(program.without_proved_guards(|edge| feasible.contains(edge)))
    }

    /// Slices the program for the current attempt and selects its engines. Ends the attempt if no search
    /// can decide any of its checks.
    fn start_portfolio(&mut self, cx: &Cx) -> Result<(), Error> {
        let Some(mut attempt) = self.search.attempt.take() else { return Ok(()) };
        let checks = &mut attempt.group.checks;
        checks.retain(|check| !self.decisions.is_settled(check));
        if attempt.method != Method::Fallback {
            self.drop_obstructed(&cx.share(attempt.group.share), checks)?;
        }
        if checks.is_empty() && !self.searches.is_empty() {
            return Ok(());
        }
        let residual = self.search.program.clone().filter(|_| attempt.method != Method::Fallback);
        let program = &residual.unwrap_or_else(|| Arc::clone(self.program()));
        self.verifier.observer.begins(Activity::Slicing);
        // Loop abstraction works on the unsliced program.
        let mut slice = None;
        if attempt.method == Method::Sliced && !self.schedule.abstracts_loops() {
            slice = self.verifier.slice(program, &targets(program, checks));
        }
        let analysed = slice.as_ref().map_or(program, |slice| &slice.program);
        let until = self.verifier.until;
        let problem = Problem::new(self.loaded, &self.decisions, program, analysed, checks, until);
        let mut features = &features(analysed) | &self.features;
        if !self.has_threads() {
            features.remove(&Feature::Threads);
        }
        if self.decisions.open().count() <= 2 * checks.len() {
            self.passes.is_large = features.contains(&Feature::Large);
            self.update_outlook();
        }
        let fallback = self.queue[Kind::Search].stage.fallback.as_ref();
        let is_selected = |engine: &&Stage| match attempt.method {
            Method::Sliced | Method::Unsliced => engine.applies(&features),
            Method::Fallback => fallback == Some(&engine.name),
        };
        let engines = self.schedule.engines.iter().filter(is_selected).cloned().collect();
        self.verifier.observer.begins(Activity::Search);
        // Earlier searches have left free memory in the arenas of their threads.
        trim_heap();
        self.search.portfolio = Some(Portfolio::new(self, problem, slice, engines));
        self.search.attempt = Some(attempt);
        Ok(())
    }

    /// Lends the portfolio of the running search and the rest of the run to `work`.
    fn with_portfolio<T>(&mut self, work: impl FnOnce(&mut Portfolio, &mut Self) -> T) -> T {
        let mut portfolio = self.search.portfolio.take().expect("a search is running");
        let result = work(&mut portfolio, self);
        self.search.portfolio = Some(portfolio);
        result
    }

    pub(crate) fn commit_search(&mut self, job: JobId, event: Event) {
        self.with_portfolio(|portfolio, run| portfolio.commit(run, job, event));
    }

    /// Takes the checks that another stage, the `finder`, has settled out of the running search.
    pub(crate) fn withdraw_settled_checks(&mut self, finder: Kind) {
        if !self.search.is_running() {
            return;
        }
        self.with_portfolio(|portfolio, run| portfolio.withdraw_settled_checks(run, finder));
        if finder == Kind::Passes && !self.has_threads() {
            // The next bisection has a program with fewer guards.
            self.search.is_open_ended = false;
            if let Some(attempt) = &mut self.search.attempt
                && attempt.method != Method::Fallback
            {
                attempt.deadline = attempt.deadline.min(self.search.restart_at);
            }
        }
    }

    /// Ends the running search if it has a result, has to start again, or has used up its share.
    pub(crate) fn review_search(&mut self, cx: &Cx) -> Result<(), Error> {
        let Some(Attempt { method, deadline, .. }) = self.search.attempt else { return Ok(()) };
        let has_ended = self.with_portfolio(|portfolio, run| {
            portfolio.collect_possible(run, cx);
            if method != Method::Fallback {
                portfolio.consider_slicing(run);
            }
            portfolio.ending.is_some()
        });
        let stage = &self.queue[Kind::Search];
        let is_confirming = stage.jobs.iter().any(|job| job.is_alive() && job.status.is_confirming);
        let is_stuck = method == Method::Fallback
            && self.are_passes_over()
            && stage.jobs.iter().all(|job| job.account.is_diverging());
        let is_spent = stage.account.has_ended || stage.account.steps >= deadline && !is_confirming;
        if has_ended || self.queue.next_job(Kind::Search).is_none() {
            self.end_search(cx, None)
        } else if (is_spent || is_stuck) && cx.check().is_ok() {
            self.end_search(cx, Some(Stop::ShareUsed))
        } else {
            Ok(())
        }
    }

    /// Ends the running search, if there is one, and decides what is searched next. `limit` is what has
    /// cut the search off.
    pub(crate) fn end_search(&mut self, cx: &Cx, limit: Option<Stop>) -> Result<(), Error> {
        self.stop_jobs(cx, &Vec::from_iter(self.queue.jobs(Kind::Search)), limit.as_ref())?;
        let Some(portfolio) = self.search.portfolio.take() else { return Ok(()) };
        let mut attempt = self.search.attempt.take().expect("a portfolio belongs to an attempt");
        self.note_search_effort();
        let is_last = self.search.is_open_ended && cx.left_of_share().is_none();
        let (report, ending) = portfolio.finish(self, cx, limit.clone(), is_last)?;
        let checks = &mut attempt.group.checks;
        checks.retain(|check| !self.decisions.is_settled(check));
        if self.verifier.until == Until::FirstViolation && !report.reached.is_empty() {
            // One limitation suffices to explain an unknown verdict.
            checks.retain(|check| !is_limitation(check));
        }
        let outcome = report.outcome.clone();
        self.searches.push(report);
        self.update_outlook();
        let (event, method) = match ending {
            Ending::SmallerSlice => {
                ("The open checks have a smaller slice; restarting", Method::Sliced)
            }
            Ending::Obstructed => ("An unsupported construct is reachable", attempt.method),
            Ending::Spurious => {
                ("Counterexample not reproduced; restarting unsliced", Method::Unsliced)
            }
            Ending::Finished => {
                self.search.lacks_steps |= limit.is_some();
                self.regroup(cx, attempt, &outcome);
                return Ok(());
            }
        };
        if !attempt.group.checks.is_empty() {
            self.log(event);
            self.search.attempt = Some(Attempt { method, ..attempt });
        }
        Ok(())
    }

    /// Reports the `outcome` of an `attempt` for the checks that it has left open, and queues them again.
    fn regroup(&mut self, cx: &Cx, attempt: Attempt<'a>, outcome: &Outcome) {
        let mut checks = attempt.group.checks.clone();
        let is_over = cx.check().is_err()
            || attempt.method == Method::Fallback
            || !self.search.is_open_ended && self.search_steps() >= self.search.restart_at;
        if is_over {
            (self.search.bisection, self.search.lacks_steps) = (Bisection::default(), true);
        }
        if self.is_refuted() || checks.is_empty() {
            return;
        }
        let Verdict::Unknown(reason) = outcome.verdict() else {
            if !is_over {
                // Checks without targets are left, which an unsupported construct may affect.
                self.search.bisection.push_front(checks);
            }
            return;
        };
        if !is_over {
            let may_be_violated = |check: &Check| self.possible.contains_key(&check.id);
            self.search.bisection.divide(attempt.group, reason, may_be_violated);
        } else if !matches!(reason, Reason::Unsupported { .. }) {
            // An earlier reason says more than the limit.
            checks.retain(|check| {
                let earlier = self.decisions.outcomes[&check.id].verdict();
                matches!(earlier, Verdict::Unknown(Reason::Skipped | Reason::Stopped(_)))
            });
        }
        self.decisions.report(&checks, outcome);
    }

    /// Adds to the outlook what the engines of a search that has ended have spent and achieved.
    fn note_search_effort(&mut self) {
        for job in &self.queue[Kind::Search].jobs {
            self.outlook.search_time += job.report.cpu_time;
            if job.stage.config.algorithm == Technique::Execution {
                self.outlook.is_coverage_growing =
                    job.account.is_converging() && job.dropped.is_some();
            }
        }
    }
}
