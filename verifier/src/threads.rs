// SPDX-License-Identifier: Apache-2.0
//! The run on a program that starts threads.
//!
//! Three analyses take turns on its checks, in ever longer epochs:
//!
//! | Analysis | Finds | Proves |
//! |---|---|---|
//! | `algo-schedules` | violations with their schedules | all checks, if it can visit all states |
//! | `cpa-threads` under `algo-absint` | | single checks, for any number of threads |
//! | the portfolio | violations before the first thread starts | checks that hold whatever threads do, or all if none starts |

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use algo_absint::{Analyser, INLINING, Precision};
use algo_schedules::{Explorer, Gap, Obstacle, Progress};
use cfa::{Construct, Fault, Mark, PointId, Program};
use cfa_passes::Loaded;
use cpa_core::{Assurance, Check, CheckId, CheckKind, Cx, Facts, Outcome, Reason, Stop, Verdict};
use cpa_threads::{SharedObject, ThreadDomain};
use steps::{Steps, Stopwatch};

use crate::decisions::{is_bound, limitation_reached, under_assumptions};
use crate::portfolio::Runner;
use crate::resources::Meter;
use crate::run::targets;
use crate::search::Run;
use crate::{
    Alarm, AlarmCause, Error, SearchReport, StageReport, Until, Verification, Verifier, Work,
};

/// The name under which the exploration of thread schedules appears in reports.
const SCHEDULES: &str = "schedules";
const THREAD_MODULAR: &str = "thread-modular";

/// The step budget of the first turn in the first epoch of verifying a program with threads. The
/// following constants give the later turns in order.
const FIRST_SEARCH: Steps = Steps::mega(200);
const MODULAR_PASSES: Steps = Steps::giga(3);
const SECOND_SEARCH: Steps = Steps::mega(1500);
const PORTFOLIO: Steps = Steps::giga(2);
const THIRD_SEARCH: Steps = Steps::giga(4);
/// The steps of the portfolio if no execution has started a thread by then.
const PORTFOLIO_WITHOUT_THREADS: Steps = Steps::giga(20);
/// The factor by which the steps of each turn grow from one epoch to the next.
const EPOCH_FACTOR: u32 = 4;

/// The precision of the last thread-modular pass, which follows short counted loops iteration by iteration.
const UNROLLING: Precision = Precision { unrolled: 33, unrolling_steps: 20_000, ..INLINING };

/// The text of the assumption about evaluation order that is reported with every proof about
/// threads.
const ORDER: &str = "a thread evaluates operands that do not change each other from left to right";

/// The objects that the thread-modular pass has found to be shared, in a run with these facts.
pub fn shared_objects(facts: &Facts) -> Vec<SharedObject> {
    facts.results::<Vec<SharedObject>>().last().map(Arc::unwrap_or_clone).unwrap_or_default()
}

/// Adds a phrase for the report to each shared object that has accesses without a known protection:
/// that all schedules order them if the program `is_race_free`, and otherwise that nothing is
/// known.
fn complete_protections(objects: &mut [SharedObject], is_race_free: bool) {
    let rest = if is_race_free {
        "an order that all schedules keep"
    } else {
        "nothing known, for some accesses"
    };
    for object in objects.iter_mut().filter(|object| object.has_unprotected_accesses) {
        object.protections.push(rest.into());
    }
}

/// Whether the analyses of threads are used for `loaded`: the module has threads and no function or
/// loop contracts, and its program, if built, is exact. A contract says nothing about what other
/// threads see meanwhile.
pub(crate) fn applies(loaded: &Loaded) -> bool {
    let checked = loaded.checked();
    checked.module.has_threads()
        && !checked.options.has_contracts
        && Mark::IterationStart.points(checked).next().is_none()
        && loaded.built_program().is_none_or(|program| program.is_exact)
}

fn is_spawn(check: &Check) -> bool {
    check.kind == CheckKind::Unsupported(Construct::Spawn)
}

fn is_race(check: &Check) -> bool {
    check.kind == CheckKind::Fault(Fault::DataRace)
}

struct ThreadRun<'a> {
    verifier: &'a Verifier,
    loaded: &'a Loaded,
    program: &'a Arc<Program>,
    checks: &'a [Check],
    explorer: Explorer<'a>,
    /// Whether the exploration of thread schedules has nothing left to do.
    is_explored: bool,
    /// Whether the thread-modular passes have nothing left to do.
    is_interpreted: bool,
    /// Whether the portfolio has nothing left to do.
    is_searched: bool,
    /// The results of the turns of the portfolio.
    sequential: Option<Verification>,
    /// The stage of abstract interpretation, kept between the turns of the portfolio.
    resident: Option<Runner>,
    /// The outcomes that are final.
    settled: BTreeMap<CheckId, Outcome>,
    /// The proofs of checks that no execution reaches. Such a proof counts once no other check may
    /// be the reason why the code is unreachable.
    vacuous: BTreeMap<CheckId, Outcome>,
    alarms: BTreeMap<CheckId, Alarm>,
    /// What has made the thread-modular pass give up.
    modular_obstacle: Option<Obstacle>,
    /// Whether a pass has contradicted an execution, so that no further one runs.
    distrusts_modular_passes: bool,
    shared_objects: Vec<SharedObject>,
    /// The analysis that has found each violation.
    reached: BTreeMap<CheckId, String>,
    proved_by: Option<&'static str>,
    stages: [StageReport; 2],
}

impl Verifier {
    /// Decides the checks of a program to which the analyses of threads [apply](applies).
    pub(crate) fn verify_threads(
        &self,
        cx: &Cx,
        meter: &Arc<Meter>,
        loaded: &Loaded,
        checks: &[Check],
        known: &Facts,
    ) -> Result<Verification, Error> {
        let program = self.program_of(loaded);
        let searched =
            targets(program, &Vec::from_iter(checks.iter().filter(|check| !is_spawn(check))));
        let mut run = ThreadRun {
            verifier: self,
            loaded,
            program,
            checks,
            explorer: Explorer::new(program, searched, self.config.execution_seed.into()),
            is_explored: false,
            is_interpreted: false,
            is_searched: false,
            sequential: None,
            resident: None,
            settled: BTreeMap::new(),
            vacuous: BTreeMap::new(),
            alarms: BTreeMap::new(),
            modular_obstacle: None,
            distrusts_modular_passes: false,
            shared_objects: Vec::new(),
            reached: BTreeMap::new(),
            proved_by: None,
            stages: [SCHEDULES, THREAD_MODULAR]
                .map(|name| StageReport { name: name.into(), ..StageReport::default() }),
        };
        let mut factor = 1;
        loop {
            let turn = |steps: Steps| cx.share(steps * factor);
            run.explore(&turn(FIRST_SEARCH));
            run.interpret(&turn(MODULAR_PASSES));
            let has_threads = run.explorer.has_seen_threads();
            run.explore(&turn(if has_threads { SECOND_SEARCH } else { FIRST_SEARCH }));
            if run.is_explored && run.is_interpreted {
                run.search_sequentially(cx, meter, known)?;
            } else if run.explorer.has_seen_threads() {
                run.search_sequentially(&turn(PORTFOLIO), meter, known)?;
            } else {
                run.search_sequentially(&turn(PORTFOLIO_WITHOUT_THREADS), meter, known)?;
            }
            run.explore(&turn(THIRD_SEARCH));
            let have_all_ended = run.is_explored && run.is_interpreted && run.is_searched;
            if have_all_ended || run.is_finished() || cx.check().is_err() {
                if let Some(resident) = run.resident.take() {
                    resident.stop(self);
                }
                return Ok(run.conclude(cx, known));
            }
            factor = factor.saturating_mul(EPOCH_FACTOR);
        }
    }
}

impl<'a> ThreadRun<'a> {
    fn open(&self) -> impl Iterator<Item = &'a Check> {
        let is_open = |id| !self.settled.contains_key(id) && !self.vacuous.contains_key(id);
        self.checks.iter().filter(move |check| is_open(&check.id))
    }

    fn is_refuted(&self) -> bool {
        self.verifier.until == Until::FirstViolation && !self.reached.is_empty()
    }

    /// Whether the run has nothing left to decide. Even without any check, some analysis must show
    /// that no unsupported construct hides a check.
    fn is_finished(&self) -> bool {
        self.is_refuted() || self.open().next().is_none() && !self.is_empty_and_unproved()
    }

    fn is_empty_and_unproved(&self) -> bool {
        self.checks.is_empty() && self.proved_by.is_none()
    }

    fn settle(&mut self, checks: &[&Check], outcome: &Outcome) {
        if !checks.is_empty() {
            self.verifier.observer.decided(checks, outcome);
        }
        for check in checks {
            self.settled.insert(check.id, outcome.clone());
            check.locations(self.program).for_each(|target| self.explorer.drop_target(target));
        }
    }

    /// Records that `stage` has proved the checks `proved` under `assumptions`, which are text for
    /// the report. A check none of whose tests `is_reached` is kept back as vacuous instead of
    /// being settled.
    fn prove(
        &mut self,
        stage: &'static str,
        proved: Vec<&Check>,
        is_reached: impl Fn(PointId) -> bool,
        assumptions: Vec<String>,
    ) {
        let assumptions = assumptions.into_iter().chain([ORDER.to_owned()]);
        let proof =
            under_assumptions(&self.program.checked, Outcome::proof()).assuming(assumptions);
        let (live, dead): (Vec<&Check>, Vec<&Check>) = proved.into_iter().partition(|check| {
            check.kind.limitation().is_some() || check.tests.iter().any(|&it| is_reached(it))
        });
        self.settle(&live, &proof);
        self.vacuous.extend(dead.iter().map(|check| (check.id, proof.clone())));
        self.proved_by = Some(stage);
    }

    /// Searches schedules until the turn is over, or there is no more to find.
    fn explore(&mut self, cx: &Cx) {
        let start = cx.elapsed();
        while !self.is_explored && !self.is_finished() {
            let watch = Stopwatch::start();
            let progress = self.explorer.run(cx);
            self.report_work(SCHEDULES, watch);
            match progress {
                Err(_) => break,
                Ok(Progress::Violation(run)) => self.note_violation(run),
                Ok(Progress::Finished) => self.is_explored = true,
                Ok(Progress::Exhausted) => self.prove_by_exhaustion(),
            }
        }
        self.stages[0].cpu_time += cx.elapsed() - start;
    }

    fn note_violation(&mut self, run: cpa_core::Counterexample) {
        let target = run.end(self.program);
        let Some(check) = self.checks.iter().find(|check| check.fails_at(self.program, target))
        else {
            return;
        };
        let outcome = limitation_reached(&self.program.checked, check).map_or_else(
            || Outcome::conclude(Verdict::False(run), Assurance::full(), Vec::new()),
            Outcome::unknown,
        );
        if check.kind.limitation().is_none() {
            self.reached.insert(check.id, SCHEDULES.into());
        }
        self.settle(&[check], &under_assumptions(&self.program.checked, outcome));
    }

    fn prove_by_exhaustion(&mut self) {
        let holds = |check: &Check| {
            let explorer = &self.explorer;
            !self.settled.contains_key(&check.id)
                && check
                    .locations(self.program)
                    .all(|it| explorer.decides(it) && explorer.doubt(it).is_none())
        };
        let is_proved = |check: &Check| self.settled.get(&check.id).is_some_and(Outcome::is_proof);
        // A bound ends the executions that exceed it.
        if self.checks.iter().all(|check| !is_bound(check) || holds(check) || is_proved(check)) {
            let proved = self.open().filter(|check| is_spawn(check) || holds(check)).collect();
            let (program, visited) = (self.program, self.explorer.visited());
            self.prove(
                SCHEDULES,
                proved,
                |point| program.locate(point).is_some_and(|node| visited.contains(&node)),
                self.explorer.assumptions(),
            );
        }
    }

    /// Runs thread-modular passes while checks are open. If none is, the first still tells what protects the shared objects.
    fn interpret(&mut self, cx: &Cx) {
        if self.is_interpreted
            || self.is_refuted()
            || self.is_finished() && !self.checks.iter().any(is_race)
        {
            return;
        }
        let start = cx.elapsed();
        let mut analyser =
            Analyser::<ThreadDomain>::new(self.program).expect("it analyses modules");
        let mut is_complete = self.modular_pass(cx, &mut analyser, INLINING);
        // A spin lock that the second pass finds may guard a latch for the third.
        for precision in [INLINING, INLINING, UNROLLING] {
            let is_new = precision.unrolled > 0 || analyser.domain().has_new_guesses();
            if is_new && !self.is_finished() && !self.distrusts_modular_passes && cx.check().is_ok()
            {
                analyser = Analyser::with_domain(analyser.domain().refined());
                is_complete |= self.modular_pass(cx, &mut analyser, precision);
            }
        }
        self.modular_obstacle.take_if(|_| is_complete && !self.distrusts_modular_passes);
        if let Some(Obstacle { construct, span }) = &self.modular_obstacle
            && (self.distrusts_modular_passes || !self.is_finished())
        {
            let note = format!(
                "the thread-modular analysis gives up at {}: {construct}",
                self.program.location(*span)
            );
            self.stages[1].notes = vec![note];
        }
        self.is_interpreted = cx.check().is_ok() || self.distrusts_modular_passes;
        self.stages[1].cpu_time += cx.elapsed() - start;
    }

    /// Runs one thread-modular pass at `precision`, and returns whether the pass has covered all
    /// executions.
    fn modular_pass(
        &mut self,
        cx: &Cx,
        analyser: &mut Analyser<ThreadDomain>,
        precision: Precision,
    ) -> bool {
        let watch = Stopwatch::start();
        let (program, result) = (self.program, analyser.refine(cx, precision));
        self.report_work(THREAD_MODULAR, watch);
        if let Some((construct, span)) = analyser.domain().obstacle().cloned() {
            self.modular_obstacle = Some(Obstacle { construct, span });
            return false;
        }
        let (reachable, alarms) = (analyser.reachable(), analyser.alarms());
        let is_reached = |point| reachable.reaches(point);
        let may_fail =
            |check: &Check| !is_spawn(check) && check.targets.iter().copied().any(is_reached);
        if result.is_err() || self.checks.iter().any(|check| is_bound(check) && may_fail(check)) {
            return false;
        }
        let is_excluded = |check: &&Check| self.reached.contains_key(&check.id) && !may_fail(check);
        if let Some(check) = self.checks.iter().find(is_excluded) {
            let construct =
                "an internal error: it excludes a violation that has been replayed".into();
            self.modular_obstacle = Some(Obstacle { construct, span: check.span });
            self.distrusts_modular_passes = true;
            return false;
        }
        if self.checks.iter().any(is_race) {
            self.shared_objects = analyser.domain().shared_objects(program);
        }
        if self.is_finished() {
            return true;
        }
        let (open, proved): (Vec<_>, Vec<_>) = self.open().partition(|check| may_fail(check));
        self.prove(THREAD_MODULAR, proved, is_reached, Vec::new());
        for check in open {
            let alarm = check.targets.iter().find_map(|target| alarms.get(target)).cloned();
            let alarm = alarm.unwrap_or_else(|| Alarm::new(AlarmCause::Reachable));
            self.alarms.insert(check.id, alarm);
        }
        true
    }

    fn report_work(&self, stage: &str, watch: Stopwatch) {
        let work = Work { stage, pass: None, steps: watch.elapsed(), ends_pass: false };
        self.verifier.observer.worked(&work);
    }

    /// Gives the portfolio a turn. Abstract interpretation goes on where the last turn has left it.
    fn search_sequentially(
        &mut self,
        cx: &Cx,
        meter: &Arc<Meter>,
        known: &Facts,
    ) -> Result<(), Error> {
        if self.is_searched || self.is_finished() {
            return Ok(());
        }
        // The checks that an earlier turn has found violated still block the proofs that follow them.
        let was_refuted = |check: &Check| {
            let earlier = self.sequential.as_ref().and_then(|it| it.checks.get(&check.id));
            earlier.is_some_and(Outcome::is_violation)
        };
        let refuted = Vec::from_iter(self.checks.iter().filter(|check| was_refuted(check)));
        let mut checks = Vec::from_iter(self.open().chain(refuted.iter().copied()).cloned());
        checks.sort_by_key(|check| check.id);
        let mut run = Run::new(self.verifier, meter, self.loaded, &checks, known)?;
        for check in refuted {
            run.decisions.reached(check, &self.settled[&check.id]);
        }
        run.resident = self.resident.take();
        run.follow_schedule(cx)?;
        self.resident = run.resident.take();
        let mut result = run.conclude(cx)?;
        self.is_searched = cx.check().is_ok();
        if let Some(earlier) = self.sequential.take() {
            result.dead.extend(earlier.dead);
            result.possible.extend(earlier.possible);
            result.searches.splice(0..0, earlier.searches);
        }
        self.adopt(&result);
        self.sequential = Some(result);
        Ok(())
    }

    /// Takes over what the portfolio has decided.
    fn adopt(&mut self, result: &Verification) {
        for check in Vec::from_iter(self.open()) {
            let outcome = &result.checks[&check.id];
            if !matches!(outcome.verdict(), Verdict::Unknown(_)) {
                self.settled.insert(check.id, outcome.clone());
                check.locations(self.program).for_each(|target| self.explorer.drop_target(target));
            }
        }
        self.reached.extend(result.searches.iter().flat_map(|search| search.reached.clone()));
        self.reached.retain(|id, _| self.settled.get(id).is_some_and(Outcome::is_violation));
        if self.checks.is_empty() && result.outcome.is_proof() {
            self.proved_by = Some("portfolio");
        }
    }

    /// The reason to report for the undecided `check`, or for the whole program if `check` is
    /// `None`.
    fn reason(&self, cx: &Cx, check: Option<&Check>) -> Reason {
        let place = |span| self.program.location(span).to_string();
        let targets = targets(self.program, check.as_slice());
        if self.is_refuted() {
            return Reason::Skipped;
        }
        if let Some(Obstacle { construct, span }) =
            targets.iter().find_map(|&it| self.explorer.doubt(it))
        {
            let text =
                format!("{}: it depends on what is not modelled ({construct})", place(*span));
            return Reason::Unconfirmed(text);
        }
        if !targets.iter().all(|&target| self.explorer.decides(target)) {
            let construct = "this kind of check in a program with threads".into();
            return Reason::Unsupported {
                construct,
                place: place(check.expect("it has targets").span),
            };
        }
        let gap = match self.explorer.gap() {
            Some(Gap::Obstacle(Obstacle { construct, span })) => {
                return Reason::Unsupported { construct, place: place(span) };
            }
            Some(Gap::ManyValues(edge)) => {
                format!("{} has too many values", describe_input(self.program, edge))
            }
            Some(Gap::ManyThreads) => "the program creates too many threads".into(),
            Some(Gap::LargeObjects) => "the objects of an execution are too large".into(),
            Some(Gap::ManyStates) => "the program has too many states".into(),
            None => {
                match self.checks.iter().find(|check| is_bound(check)).filter(|_| self.is_explored)
                {
                    Some(bound) => return Reason::Bounded(place(bound.span)),
                    None => return Reason::Stopped(cx.check().err().unwrap_or(Stop::ShareUsed)),
                }
            }
        };
        let modular = match &self.modular_obstacle {
            Some(Obstacle { construct, span }) => {
                format!("gives up at {} ({construct})", place(*span))
            }
            None => "does not prove it".into(),
        };
        Reason::Imprecise(format!(
            "not all schedules can be tried, since {gap}; the thread-modular analysis {modular}"
        ))
    }

    fn conclude(mut self, cx: &Cx, known: &Facts) -> Verification {
        for check in Vec::from_iter(self.open()) {
            let outcome = Outcome::unknown(self.reason(cx, Some(check)));
            self.settle(&[check], &under_assumptions(&self.program.checked, outcome));
        }
        let may_end_executions = |check: &&Check| {
            !matches!(check.kind, CheckKind::Fault(fault) if !fault.is_fatal())
                && self.settled.get(&check.id).is_some_and(|outcome| !outcome.is_proof())
        };
        let blocker = self.checks.iter().find(may_end_executions);
        let blocked =
            blocker.map(|check| Reason::Blocked(self.program.location(check.span).to_string()));
        let (mut unreachable, checks) = (BTreeSet::new(), self.checks);
        for check in checks {
            if let Some(proof) = self.vacuous.remove(&check.id) {
                unreachable.extend(blocked.is_none().then_some(check.id));
                self.settle(&[check], &blocked.clone().map_or(proof, Outcome::unknown));
            }
        }
        let outcome = if self.is_empty_and_unproved() {
            Outcome::unknown(self.reason(cx, None))
        } else {
            Outcome::conjunction(self.settled.values())
        };
        self.stages.iter_mut().for_each(|stage| stage.outcome = Some(outcome.clone()));
        self.stages[0].statistics = self.explorer.statistics();
        let mut report =
            SearchReport::new(targets(self.program, &Vec::from_iter(checks)), outcome.clone());
        report.found_by = self.proved_by.filter(|_| outcome.is_proof()).map(str::to_owned);
        (report.reached, report.stages) = (self.reached, self.stages.into());

        let mut result =
            self.sequential.unwrap_or_else(|| Verification::empty(outcome.clone(), known.clone()));
        result.dead.extend(unreachable.into_iter().map(|id| (id, crate::DeadCode::Unreachable)));
        // An alarm of the portfolio holds for any interference, and so says little.
        result.alarms = self.alarms;
        result.alarms.retain(|id, _| matches!(self.settled[id].verdict(), Verdict::Unknown(_)));
        result.reachable = None;
        let mut races = checks.iter().filter(|check| is_race(check));
        complete_protections(
            &mut self.shared_objects,
            races.all(|check| self.settled[&check.id].is_proof()),
        );
        result.facts.publish(Arc::new(self.shared_objects));
        result.searches.push(report);
        self.verifier.observer.interpreted(&result.dead, &result.alarms, &result.facts);
        Verification { checks: self.settled, outcome, cpu_time: cx.elapsed(), ..result }
    }
}

/// The input that an edge of the module reads, as a noun phrase.
fn describe_input(program: &Program, edge: cfa::EdgeId) -> String {
    let module = &program.checked.module;
    let func = module.func_of(edge.index());
    if module.is_model(func) {
        format!("an input in the model of '{}'", module.funcs[func.index()].name)
    } else {
        format!("the input at {}", program.location(module.graph.edges[edge.index()].span))
    }
}
