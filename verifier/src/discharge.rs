// SPDX-License-Identifier: Apache-2.0
//! Abstract interpretation of all checks at once, in turns with the searches for those that it leaves.
//!
//! Its passes run on a thread of their own, which is suspended when its time is up and continues
//! after a search, so no work is lost. Each pass that ends settles more checks.

use std::cell::Cell;
use std::collections::{BTreeMap, HashSet};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::Duration;

use algo_absint::{Analyser, Feasible, PRECISIONS, SelfCheck};
use cfa::{NodeId, Program};
use cpa_core::{Budget, CancelToken, Check, CheckKind, Cx, Outcome, Reason, Stop, Verdict};

use crate::decisions::under_assumptions;
use crate::resources::{Meter, RunBudget, stack_size, thread_time, trim_heap};
use crate::run::targets;
use crate::search::Run;
use crate::{Activity, Alarm, AlarmCause, Error, SearchReport, Until};

/// The name under which the passes are reported.
const NAME: &str = "abstract interpretation";

/// The number of precisions that run here. The portfolio has a stage for the others.
const PASSES: usize = 7;
/// The time of which the parts below are taken, if there is more.
const MAX_TIME: Duration = Duration::from_secs(600);
/// The part of the remaining time for the modular pass, and for the passes before the first search.
const MODULAR_PART: f64 = 0.8;
const FIRST_PART: f64 = 0.06;
/// The part for that search: usually, and if all loops are bounded or one violation suffices.
const SEARCH_PARTS: [f64; 2] = [0.12, 0.7];
/// The part for the first three passes, which decide the most, and then for the others.
const LATER_PARTS: [f64; 2] = [0.95, 0.6];
const MAIN_PASSES: usize = 3;
/// A search is not started with less time than this for each edge, which its set-up would take.
const TIME_PER_EDGE: Duration = Duration::from_micros(30);
/// That does not apply up to this many edges.
const SMALL_PROGRAM: usize = 100_000;

/// The results of the passes so far.
struct Findings {
    feasible: Feasible,
    alarms: BTreeMap<NodeId, Alarm>,
}

/// The budget of the thread of the passes. It blocks when the granted time is used up.
struct Suspending {
    run: RunBudget,
    /// The thread's CPU time at which it stops.
    end: Cell<Duration>,
    /// More time, or `None` to give up the current pass.
    grants: Receiver<Option<Duration>>,
    /// One answer to each grant: the findings if a pass has ended.
    answers: Sender<Option<Findings>>,
}

impl Suspending {
    fn wait(&self) -> Result<(), Stop> {
        let time = self.grants.recv().ok().flatten().ok_or(Stop::Timeout)?;
        self.end.set(thread_time() + time);
        Ok(())
    }
}

/// The budget as a context holds it, while the thread also waits on it between passes.
struct Shared(Rc<Suspending>);

impl Budget for Shared {
    fn check(&self) -> Result<(), Stop> {
        self.0.run.check()?;
        if thread_time() < self.0.end.get() {
            return Ok(());
        }
        _ = self.0.answers.send(None);
        self.0.wait()
    }

    fn remaining(&self) -> Option<Duration> {
        self.0.run.remaining()
    }
}

/// The work of the thread.
fn run_passes(
    program: &Arc<Program>,
    self_check: Option<&Arc<SelfCheck>>,
    budget: Suspending,
    cancel: CancelToken,
) {
    let budget = Rc::new(budget);
    let cx = Cx::new(Box::new(Shared(budget.clone())), cancel);
    let mut analyser = None;
    for &precision in &PRECISIONS[..PASSES] {
        if budget.wait().is_err() {
            return;
        }
        analyser = analyser.or_else(|| Some(Analyser::new(program)?.checked_by(self_check)));
        let Some(analyser) = &mut analyser else { return };
        let result = analyser.refine(&cx, precision);
        if result.is_ok() || precision.is_modular {
            let alarms = analyser.alarms().into_iter().map(|(node, alarm)| (node, alarm.clone()));
            let findings = Findings { feasible: analyser.feasible(), alarms: alarms.collect() };
            _ = budget.answers.send(Some(findings));
        }
        if result.is_err() {
            return;
        }
    }
}

/// The caller's side of the passes.
struct Passes<'c> {
    grants: Sender<Option<Duration>>,
    answers: Receiver<Option<Findings>>,
    completed: usize,
    is_over: bool,
    feasible: Option<Feasible>,
    /// The checks that are not settled.
    open: Vec<&'c Check>,
}

fn part(cx: &Cx, share: f64) -> Duration {
    cx.remaining().map_or(MAX_TIME, |left| left.min(MAX_TIME)).mul_f64(share)
}

impl Run<'_> {
    /// Gives each check an outcome by abstract interpretation, or else by a search.
    pub(crate) fn discharge(
        &mut self,
        cx: &Cx,
        program: &Arc<Program>,
        checks: &[&Check],
    ) -> Result<(), Error> {
        let ((grants, granted), (answered, answers)) = (channel(), channel());
        let mut passes = Passes {
            grants,
            answers,
            completed: 0,
            is_over: false,
            feasible: None,
            open: checks.to_vec(),
        };
        let (meter, cancel): (Arc<Meter>, _) = (Arc::clone(&self.meter), cx.cancel_token().clone());
        let self_check = self.verifier.self_check.clone();
        let work = move || {
            let budget = Suspending {
                run: meter.attach(),
                end: Cell::default(),
                grants: granted,
                answers: answered,
            };
            run_passes(program, self_check.as_ref(), budget, cancel);
        };
        let Passes { feasible, open, .. } = thread::scope(|scope| {
            let builder = thread::Builder::new().name(NAME.into()).stack_size(stack_size(1));
            let worker = builder.spawn_scoped(scope, work).map_err(Error::Thread)?;
            let result = self.take_turns(cx, program, &mut passes);
            passes.grants = channel().0;
            if worker.join().is_err() {
                self.log("Abstract interpretation has failed with an internal error");
            }
            result.map(|()| passes)
        })?;
        if self.is_finished(&open) {
            if let [report] = &mut self.searches[..] {
                report.invariants = self.verifier.numerical_invariants(cx, program);
            }
            return Ok(());
        }
        trim_heap();
        self.search_rest(cx, program, feasible.as_ref(), &open)
    }

    fn is_finished(&self, open: &[&Check]) -> bool {
        let is_violated = |outcome: &Outcome| matches!(outcome.verdict(), Verdict::False(_));
        let stops = self.verifier.until == Until::FirstViolation;
        !self.searches.is_empty() && open.is_empty()
            || stops && self.decisions.outcomes.values().any(is_violated)
    }

    fn take_turns(
        &mut self,
        cx: &Cx,
        program: &Arc<Program>,
        passes: &mut Passes<'_>,
    ) -> Result<(), Error> {
        self.interpret(cx, program, passes, part(cx, MODULAR_PART), 1);
        if passes.completed == 0 {
            // It keeps the functions that it has completed.
            self.advance(program, passes, None);
            return Ok(());
        }
        // With a bound for all loops, bounded model checking is complete and usually the fastest.
        let is_bounded = program.options.unwinding.default.is_some();
        if !is_bounded {
            self.interpret(cx, program, passes, part(cx, FIRST_PART), PASSES);
        }
        let decides_all = self.verifier.until == Until::AllDecided;
        if passes.is_over && !decides_all || self.is_finished(&passes.open) {
            return Ok(());
        }
        let time = part(cx, SEARCH_PARTS[usize::from(is_bounded || !decides_all)]);
        self.search_rest(&cx.share(time), program, passes.feasible.as_ref(), &passes.open)?;
        passes.open.retain(|check| !self.decisions.is_settled(check));
        self.verifier.observer.begins(Activity::AbstractInterpretation);
        self.interpret(cx, program, passes, part(cx, LATER_PARTS[0]), MAIN_PASSES);
        if passes.completed >= MAIN_PASSES {
            self.interpret(cx, program, passes, part(cx, LATER_PARTS[1]), PASSES);
        }
        Ok(())
    }

    /// Reports checks as proved.
    fn report_proofs(&mut self, program: &Program, proved: &[&Check]) {
        let proof = under_assumptions(program, Outcome::proof());
        self.decisions.proved(proved, &proof);
        if self
            .searches
            .last()
            .is_none_or(|last| last.found_by.as_deref() != Some(NAME) || !last.stages.is_empty())
        {
            let report = SearchReport::new(Default::default(), proof);
            self.searches.push(SearchReport { found_by: Some(NAME.into()), ..report });
        }
        let report = self.searches.last_mut().expect("there is one for the technique");
        report.targets.extend(targets(proved));
    }

    /// Lets the passes run for some time, until so many are completed or nothing is left to do.
    fn interpret(
        &mut self,
        cx: &Cx,
        program: &Program,
        passes: &mut Passes<'_>,
        time: Duration,
        count: usize,
    ) {
        let end = cx.elapsed() + time;
        while passes.completed < count && !passes.is_over && !self.is_finished(&passes.open) {
            if !self.advance(program, passes, Some(end.saturating_sub(cx.elapsed()))) {
                return;
            }
        }
    }

    /// Grants time; returns whether a pass has ended in it.
    fn advance(
        &mut self,
        program: &Program,
        passes: &mut Passes<'_>,
        time: Option<Duration>,
    ) -> bool {
        _ = passes.grants.send(time);
        let answer = passes.answers.recv();
        self.meter.poll();
        passes.is_over |= answer.is_err();
        let Ok(Some(findings)) = answer else { return false };
        passes.completed += 1;
        passes.is_over |= passes.completed == PASSES;
        self.settle(program, &mut passes.open, &findings);
        self.feasible = Some(findings.feasible.clone());
        self.block();
        passes.feasible = Some(findings.feasible);
        true
    }

    /// Reports the checks that a pass has proved, and describes the others.
    fn settle(&mut self, program: &Program, open: &mut Vec<&Check>, findings: &Findings) {
        let reaches = |node: &NodeId| findings.feasible.reaches(program, *node);
        let proved =
            Vec::from_iter(open.extract_if(.., |check| !check.targets.iter().any(reaches)));
        self.report_proofs(program, &proved);
        self.discharged.extend(proved.iter().map(|check| (*check).clone()));
        // An operation may be executed on a path that bypasses its guard.
        let taken = program.edge_ids().filter(|&edge| findings.feasible.contains(edge));
        let executed = HashSet::<_>::from_iter(taken.map(|edge| program.edge(edge).span));
        let is_dead =
            |check: &mut Check| !check.tests.iter().any(reaches) && !executed.contains(&check.span);
        self.dead.extend(self.discharged.extract_if(.., is_dead).map(|check| check.id));
        self.infeasible.extend(program.edge_ids().filter(|&it| !findings.feasible.contains(it)));
        let alarm = |check: &&Check| {
            let found = check
                .targets
                .iter()
                .filter(|it| reaches(it))
                .find_map(|it| findings.alarms.get(it));
            let cause = if matches!(check.kind, CheckKind::Fault(_)) {
                AlarmCause::NotAnalysed
            } else {
                AlarmCause::Reachable
            };
            (check.id, found.cloned().unwrap_or(Alarm { cause, known: String::new() }))
        };
        self.alarms = open.iter().map(alarm).collect();
        let all = self.decisions.outcomes.len();
        self.log(&format!("Abstract interpretation leaves {} of {all} checks open", open.len()));
    }

    /// Searches the open checks on the program without the guards that are proved.
    fn search_rest(
        &mut self,
        cx: &Cx,
        program: &Arc<Program>,
        feasible: Option<&Feasible>,
        open: &[&Check],
    ) -> Result<(), Error> {
        let edges = program.edges.len();
        if edges > SMALL_PROGRAM
            && cx.remaining().is_some_and(|left| left < TIME_PER_EDGE * edges as u32)
        {
            self.decisions.report(open, &Outcome::unknown(Reason::Stopped(Stop::Timeout)));
            return Ok(());
        }
        self.verifier.observer.begins(Activity::Slicing);
        let residual =
            feasible.map(|feasible| program.without_proved_guards(|edge| feasible.contains(edge)));
        self.decide(cx, &residual.map_or_else(|| Arc::clone(program), Arc::new), open)
    }
}
