// SPDX-License-Identifier: Apache-2.0
//! The main loop, and what it does with each run.
//!
//! Mutants run on code without the guards that are proved. One that is kept, or that fails a check, runs
//! again with all guards, so no finding rests on a proof.

mod choices;
mod chosen_values;
mod exchange;
mod regressions;
mod schedules;
mod script;
mod warnings;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use algo_concolic::{Explorer, INSTRUCTION_COST, Targets};
use cfa::{Fault, Span};
use cfa_passes::World;
use cfa_vm::{Code, Failure, FailureKind, Races, Resource, SharedObserver};
use concrete_libc::{Ending, Entry, Options, Process, RealFiles};
use cpa_core::Cx;
use indexmap::IndexMap;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::{FxHashMap, FxHashSet};
use steps::{Deadline, Steps, Stopwatch};
use test_case::{Bytes, OldBehaviour, Part, Source, TestCase};

use self::choices::{Choosing, SHORTEST_WORK, TURN_WORK};
pub use self::exchange::Discoveries;
use self::exchange::KeptRun;
pub use self::regressions::{Change, OldVersion};
use self::regressions::{FailedRun, Regressions};
use self::schedules::Schedules;
use self::warnings::Warnings;
use crate::checksums::MismatchFinder;
use crate::comparisons::{Recorder, Replacement};
use crate::corpus::{Corpus, Novelty, Probe, Requests, Seed, SeedId, StartUp, cost};
use crate::dictionary::Dictionary;
use crate::guidance::Guidance;
use crate::minimisation::{Verdict, minimise};
use crate::mutation::{Mutator, peers};
use crate::probes::{Prober, with_variable};
use crate::report::{Finding, RecordedRuns, Report, SampleRun, ScheduleNeed};
use crate::{Plan, Transcript, fields};

// All amounts of work are in instructions.
/// The instruction limit for running a sample, or any other test case that is not a mutant.
const SAMPLE_WORK: u64 = 10_000_000_000;
const FIRST_WORK: u64 = 100_000_000;
/// How often the run without input may read at the end of a file, and how often a mutant may if that run was cut off.
const FIRST_READS_AT_END: u32 = 20_000;
const MUTANT_READS_AT_END: u32 = 8;
/// A mutant may execute this many times the instructions of its seed, plus a fixed allowance and an
/// allowance per byte.
const MUTANT_FACTOR: u64 = 4;
const MUTANT_WORK: u64 = 200_000;
const MUTANT_WORK_PER_BYTE: u64 = 400;
/// The number of instructions that are spent on a seed each time it is scheduled.
const BATCH_WORK: u64 = 400_000;
/// A seed is slow if its run takes more instructions than this.
const SLOW_WORK: u64 = 20 * BATCH_WORK;
/// The instruction limit of a run whose comparisons are recorded. Such a run is slower by the
/// factor `TRACING_SLOWDOWN`.
const TRACED_WORK: u64 = 4_000_000;
const TRACING_SLOWDOWN: u64 = 4;
/// The most changes that the comparisons of one seed suggest.
const MAX_PROBES: usize = 400;
/// The maximum number of seeds that are grown to a buffer size of the program as soon as that size
/// is discovered.
const MAX_GROWTHS: u32 = 32;
/// The fixed overhead of a run in instructions, without the cost of its input bytes and coverage
/// counters.
const RUN_WORK: u64 = 700;
/// The step budget for minimising a failing test case. `SHORT_MINIMISATION_STEPS` applies if the
/// run continues after the failure.
const MINIMISATION_STEPS: Steps = Steps::mega(120);
const SHORT_MINIMISATION_STEPS: Steps = Steps::mega(20);
/// The maximum number of bytes that are charged for copying a test case, since unchanged files are
/// shared.
const MAX_CHARGED_BYTES: usize = 1 << 20;
/// The names of the environment variables that a user's shell usually has set.
const USUAL_VARIABLES: [&str; 10] =
    ["DISPLAY", "EDITOR", "HOME", "LANG", "LOGNAME", "PATH", "PWD", "SHELL", "TERM", "USER"];
/// Concolic execution gets one in this many steps of the campaign.
const SOLVER_SHARE: u32 = 8;
/// The same for a campaign that aims at a change.
const AIMED_SOLVER_SHARE: u32 = 4;
/// One in this many steps goes to mutating the arguments, environment and file tree of seeds that
/// read input. No snapshot speeds up such mutants.
const SETTING_SHARE: u32 = 5;
/// The repair of checksums gets at most one in this many steps of the campaign.
const REPAIR_SHARE: u32 = 3;
/// The failing calls of slow seeds overtake other probes for at most one in this many steps.
const FAILURE_SHARE: u32 = 4;
/// Running mutants again with a higher instruction limit gets one in this many steps.
const RETRY_SHARE: u32 = 8;
/// The runs of a test suite that reach nothing new get one in this many steps.
const REDUNDANT_SHARE: u32 = 2;
/// The probes of the messages to a server precede other work for one in this many steps.
const MESSAGE_SHARE: u32 = 2;
/// The most checksums that are repaired in one mutant.
const MAX_REPAIRS: usize = 3;
/// The maximum number of instructions that concolic execution follows in the run of a sample.
/// `EXPLORED_WORK` applies to other seeds.
const EXPLORED_SAMPLE_WORK: u64 = 6_000_000;
const EXPLORED_WORK: u64 = 1_000_000;
/// The most test cases that wait for a replay, or for the solver to match a further byte.
const MAX_WAITING: usize = 256;
/// The number of turns after which the weights of the seeds are computed anew.
const TURNS_PER_WEIGHING: u64 = 64;

/// Where a test case comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// The user's sample with this index.
    Sample(usize),
    /// A run of a test suite.
    Recorded,
    /// A sample of a server, sent line by line. Many servers take one command from each message, so
    /// this is a sample of its own if it reaches new code.
    SplitSample,
    /// The initial test case, which is kept whatever its run does.
    Start,
    /// The corpus of an earlier campaign.
    Earlier,
    /// A mutant whose run took `work` instructions in the program without the guards of proved
    /// checks.
    Mutant { work: u64 },
    /// A mutant that entered a new block, but was cut off by its instruction limit.
    LongMutant,
}

/// The key by which failures are deduplicated: the span of the operation, the kind of failure, and
/// whether the run continued after it.
pub(crate) type Symptom = (Span, FailureKind, bool);

pub(crate) fn symptom(failure: &Failure) -> Symptom {
    (failure.span, failure.kind, failure.is_survived)
}

/// Whether a part of a test case is a sequence of bytes that the program is meant to read.
fn is_text(case: &TestCase, part: &Part) -> bool {
    let Part::Stream(id) = *part else { return true };
    case.stream(id).is_some_and(|it| it.source == Source::Buffer && it.bytes.len() > 1)
}

/// A search for the test cases that fail checks.
pub struct Campaign {
    /// The limits of the whole search. Unlike the limits of a single turn, they also interrupt a
    /// running test case.
    limits: Cx,
    options: Options,
    read_entry: Option<test_case::HostFiles>,
    takes_input: bool,
    /// Whether the program runs in the modelled world, where a finding is only a candidate.
    is_modelled: bool,
    /// `None` unless the program chooses nondeterministic values.
    choosing: Option<Choosing>,
    /// The runs of the modelled world that are worth a replay although they fail no check, each with
    /// its work.
    pub(crate) to_replay: Vec<(Rc<TestCase>, u64)>,
    /// The test cases that match a part of a string, each with the seed from which it descends.
    partial_matches: Vec<(Rc<TestCase>, SeedId)>,
    /// The program with all guards. `focused` omits the guards of proved checks.
    complete: Process,
    focused: Process,
    /// Whether the program reads forever if its input is empty. It is then likely to do so at the end of most mutants.
    spins_without_input: bool,
    corpus: Corpus,
    /// The test cases of an earlier campaign that have not been run yet.
    earlier_corpus: VecDeque<TestCase>,
    /// The samples that are yet to be sent line by line.
    split_samples: Vec<TestCase>,
    /// The runs of a test suite, and how many of them have been tried.
    recorded: Vec<TestCase>,
    recorded_runs: RecordedRuns,
    /// The part of `steps` that went to those of these runs that reached nothing new.
    redundant_steps: Steps,
    guidance: Guidance,
    importance: Vec<f32>,
    dictionary: Dictionary,
    prober: Prober,
    schedules: Schedules,
    explorer: Explorer,
    random: Pcg64Mcg,
    /// The failures seen so far, each with whether it needed an injected failure of a library call.
    failed: FxHashMap<Symptom, bool>,
    /// `None` unless the campaign aims at a change.
    regressions: Option<Regressions>,
    findings: Vec<Finding>,
    warnings: Warnings,
    samples: Vec<SampleRun>,
    sample_arguments: FxHashSet<Vec<Bytes>>,
    /// How many runs have ended at each construct that cannot be executed.
    obstacles: IndexMap<(Arc<str>, Option<Span>), u64>,
    runs: u64,
    turns: u64,
    /// The number of seeds that have been grown to a newly discovered buffer size.
    growths: u32,
    /// All steps of the campaign so far.
    steps: Steps,
    /// The part of `steps` that went to the solver. `setting_steps` went to mutating arguments,
    /// environment and file tree, and `repair_steps` to repairing checksums.
    solver_steps: Steps,
    setting_steps: Steps,
    repair_steps: Steps,
    /// The part of `steps` that went to the failing calls of slow seeds.
    failure_steps: Steps,
    /// The part of `steps` that went to running mutants again with a higher instruction limit.
    retry_steps: Steps,
    /// The part of `steps` that went to series of probes of messages.
    message_steps: Steps,
    /// What this worker has found since it last told the others.
    discoveries: Discoveries,
    /// The runs and the solver queries of each other worker, by its number.
    efforts_of_others: FxHashMap<u64, (u64, u64)>,
    number: u64,
}

fn new_process(cx: &Cx, code: Arc<Code>, options: &Options) -> Result<Process, Ending> {
    let (mut process, allowance) = (Process::new(code, options.clone())?, cx.allowance_probe());
    process.stop_when(move || {
        // A long run is charged as it goes, so that it pauses at the end of a time slice.
        steps::charge(INSTRUCTION_COST, cfa_vm::POLL_INTERVAL as usize);
        allowance() == Steps::ZERO
    });
    Ok(process)
}

/// Runs a test case, and charges its work.
fn run(process: &mut Process, case: &Rc<TestCase>, max_work: u64) -> Ending {
    let watch = Stopwatch::start();
    let ending = process.run(case, max_work);
    charge(process, case, watch);
    ending
}

/// Runs the start of a test case under an observer, and charges its work.
fn run_traced(
    process: &mut Process,
    case: &Rc<TestCase>,
    observer: SharedObserver,
    max_work: u64,
) -> Ending {
    let ending = process.run_with(observer, case, max_work.min(TRACED_WORK));
    steps::charge(INSTRUCTION_COST, (RUN_WORK + TRACING_SLOWDOWN * process.work()) as usize);
    ending
}

/// The nondeterministic values of the latest run, which must have been observed in detail.
fn transcript(process: &Process) -> Transcript {
    Transcript {
        noise_seed: None,
        executable: Arc::clone(process.machine().code().executable()),
        values: process.observations().choices.clone(),
        work: process.work_from_start(),
    }
}

/// Charges the work of the latest run, which has started with `watch`.
fn charge(process: &Process, case: &TestCase, watch: Stopwatch) {
    let overhead = RUN_WORK + (process.machine().counts().len() / 16 + case.input.len() / 8) as u64;
    let slowdown = if process.machine().is_stepped() { TRACING_SLOWDOWN } else { 1 };
    charge_rest(slowdown * process.work() + overhead, watch);
}

/// Charges so many `instructions`, less what has been charged since the start of `watch`.
fn charge_rest(instructions: u64, watch: Stopwatch) {
    steps::advance(INSTRUCTION_COST.of(instructions as usize).saturating_sub(watch.elapsed()));
}

impl Campaign {
    /// Compiles the program and runs the samples. `cx` has the limits of the whole search.
    ///
    /// # Errors
    /// If the program cannot be started.
    pub fn new(cx: &Cx, plan: &Plan) -> Result<Self, Ending> {
        let watch = Stopwatch::start();
        let mut campaign = Self::worker(cx, plan, 0)?;
        campaign.earlier_corpus.extend(plan.earlier_corpus.iter().cloned());
        campaign.recorded.clone_from(&plan.recorded);
        for (position, sample) in plan.samples.iter().enumerate().take_while(|_| cx.check().is_ok())
        {
            campaign.examine(Rc::new(sample.clone()), SAMPLE_WORK, Origin::Sample(position));
        }
        // The search starts from nothing too, under the name that the samples use.
        let name = plan
            .samples
            .first()
            .or(plan.recorded.first())
            .map(|sample| sample.arguments[..1].to_vec());
        let empty = TestCase {
            arguments: name.unwrap_or(TestCase::default().arguments),
            ..TestCase::default()
        };
        let max_work = if plan.has_choices() { SHORTEST_WORK } else { FIRST_WORK };
        campaign.examine(Rc::new(empty), max_work, Origin::Start);
        campaign.look_for_warnings();
        campaign.steps = watch.elapsed();
        Ok(campaign)
    }

    /// Compiles the program for a further worker of a campaign, whose test cases it is to
    /// [adopt](Self::adopt). Each worker needs a `number` of its own; that of [`Campaign::new`] is 0.
    ///
    /// # Errors
    /// If the program cannot be started.
    pub fn worker(cx: &Cx, plan: &Plan, number: u64) -> Result<Self, Ending> {
        let code = Arc::new(Code::new(Arc::clone(&plan.executable), &|_, _| false));
        let (mut guidance, mut complete) =
            (Guidance::new(&code), new_process(cx, Arc::clone(&code), &plan.options)?);
        if let Some(change) = &plan.change {
            guidance.add_suspects(change.operations.iter().copied());
        }
        complete.observe(true);
        let mut focused = new_process(cx, Arc::clone(&code), &plan.options)?;
        let races = || Rc::new(RefCell::new(Races::new(Arc::clone(&code))));
        if code.has_threads() && plan.executable.world == World::Concrete {
            complete.attach(races());
        } else if plan.executable.observed.faults.contains(&Fault::DataRace) && code.has_threads() {
            complete.attach(races());
            focused.attach(races());
        }
        let mut prober = Prober::default();
        // The modelled world lets the allocations of a harness fail, and there such a run has a path.
        prober.fails_allocations = plan.options.may_allocation_fail && !plan.has_only_choices();
        let (module, seed) = (&plan.executable.module, plan.seed + number);
        Ok(Self {
            limits: cx.share(Steps::MAX),
            options: plan.options.clone(),
            read_entry: plan.read_entry.clone(),
            takes_input: plan.takes_input(),
            is_modelled: plan.executable.world != World::Concrete,
            choosing: plan.has_choices().then(|| Choosing::new(module, plan.max_length, seed)),
            to_replay: Vec::new(),
            partial_matches: Vec::new(),
            focused,
            spins_without_input: false,
            corpus: Corpus::new(complete.machine().counts().len()),
            earlier_corpus: VecDeque::new(),
            split_samples: Vec::new(),
            recorded: Vec::new(),
            recorded_runs: RecordedRuns::default(),
            redundant_steps: Steps::ZERO,
            importance: guidance.importance(),
            guidance,
            dictionary: Dictionary::new(&plan.dictionary, complete.machine().literals()),
            complete,
            prober,
            schedules: Schedules::default(),
            explorer: Explorer::default(),
            random: Pcg64Mcg::seed_from_u64(seed),
            failed: FxHashMap::default(),
            regressions: plan.change.as_ref().map(Regressions::new),
            findings: Vec::new(),
            warnings: Warnings::default(),
            samples: Vec::new(),
            sample_arguments: plan
                .samples
                .iter()
                .chain(&plan.recorded)
                .map(|sample| sample.arguments.clone())
                .collect(),
            obstacles: IndexMap::new(),
            runs: 0,
            turns: 0,
            growths: 0,
            steps: Steps::ZERO,
            solver_steps: Steps::ZERO,
            setting_steps: Steps::ZERO,
            repair_steps: Steps::ZERO,
            failure_steps: Steps::ZERO,
            retry_steps: Steps::ZERO,
            message_steps: Steps::ZERO,
            discoveries: Discoveries::default(),
            efforts_of_others: FxHashMap::default(),
            number,
        })
    }

    /// Recompiles the program for mutants without the guards for which `is_skipped` returns true,
    /// and directs the search to `open`, the spans of the operations with open checks.
    pub fn focus(&mut self, is_skipped: &dyn Fn(Span, Fault) -> bool, open: FxHashSet<Span>) {
        let code = Code::new(Arc::clone(self.complete.machine().code().executable()), is_skipped);
        if let Ok(process) = new_process(&self.limits, code.into(), &self.options) {
            self.focused = process;
        }
        self.choosing.iter_mut().for_each(Choosing::forget_instructions);
        self.aim_at(open);
    }

    /// Directs the search to `open`, the spans of the operations with open checks.
    pub(crate) fn aim_at(&mut self, open: FxHashSet<Span>) {
        self.guidance.set_open(open);
    }

    /// Aims at these `operations` as at those of the [change](Plan::change), since they have lost their proofs.
    pub fn suspect(&mut self, operations: impl Iterator<Item = Span>) {
        self.guidance.add_suspects(operations);
    }

    /// Lets the next run with a known failure be a finding again.
    pub(crate) fn reconsider(&mut self, symptom: Symptom) {
        self.failed.remove(&symptom);
    }

    /// The number of the runs of this worker.
    pub(crate) fn runs(&self) -> u64 {
        self.runs
    }

    /// The nondeterministic values of a test case whose run takes about so much `work`.
    pub(crate) fn transcript(&mut self, case: &Rc<TestCase>, work: u64) -> Transcript {
        run(&mut self.complete, case, work + SHORTEST_WORK);
        transcript(&self.complete)
    }

    fn note_for_replay(&mut self, case: &Rc<TestCase>, work: u64) {
        if self.is_modelled {
            self.to_replay.drain(..self.to_replay.len().saturating_sub(MAX_WAITING));
            self.to_replay.push((Rc::clone(case), work));
        }
    }

    /// Fuzzes until there is a finding, or until `cx` ends. Returns whether anything is left to try.
    pub fn fuzz(&mut self, cx: &Cx) -> bool {
        let mut has_work = true;
        while has_work && self.findings.is_empty() && cx.check().is_ok() {
            has_work = self.take_turn() && !self.is_stale();
        }
        has_work
    }

    /// Removes and returns the findings since the last call. A check gets a second finding if the
    /// new test case needs no injected library failure.
    pub fn take_findings(&mut self) -> Vec<Finding> {
        std::mem::take(&mut self.findings)
    }

    /// The campaign's results so far, other than its findings: the runs of the samples, the
    /// coverage, the corpus and statistics.
    pub fn report(&self) -> Report {
        let obstacle = self.obstacles.iter().max_by_key(|&(_, runs)| runs);
        let is_covered = &self.guidance.is_covered;
        Report {
            samples: self.samples.clone(),
            recorded: self.recorded_runs.clone(),
            coverage: self.guidance.coverage(self.complete.machine().code()),
            corpus: self
                .corpus
                .owners()
                .into_iter()
                .chain(self.earlier_corpus.iter().cloned())
                .collect(),
            untried: self.earlier_corpus.len(),
            tokens: self.dictionary.tokens.iter().cloned().collect(),
            obstacle: obstacle
                .map(|((what, span), &runs)| (Ending::Unsupported(what.clone(), *span), runs)),
            runs: self.runs + self.efforts_of_others.values().map(|&(runs, _)| runs).sum::<u64>(),
            queries: self.explorer.queries
                + self.efforts_of_others.values().map(|&(_, queries)| queries).sum::<u64>(),
            blocks: (is_covered.iter().filter(|&&is_covered| is_covered).count(), is_covered.len()),
        }
    }

    /// Performs one short round of fuzzing. Returns whether any work remains.
    pub(crate) fn take_turn(&mut self) -> bool {
        let watch = Stopwatch::start();
        let has_work = self.try_preemption()
            || self.take_turn_for_choices()
            || self.take_turn_for_corpus()
            || self.try_schedule();
        self.look_for_warnings();
        self.steps += watch.elapsed();
        has_work
    }

    fn take_turn_for_corpus(&mut self) -> bool {
        if let Some(case) = self.split_samples.pop() {
            self.examine(Rc::new(case), FIRST_WORK, Origin::SplitSample);
            return true;
        }
        if let Some(case) = self.earlier_corpus.pop_front() {
            self.examine(Rc::new(case), FIRST_WORK, Origin::Earlier);
            return true;
        }
        if self.redundant_steps * REDUNDANT_SHARE <= self.steps
            && let Some(case) = self.recorded.get(self.recorded_runs.tried)
        {
            self.examine(Rc::new(case.clone()), FIRST_WORK, Origin::Recorded);
            return true;
        }
        if self.message_steps * MESSAGE_SHARE <= self.steps
            && let Some(id) = self.corpus.next_with_messages_to_probe()
        {
            let watch = Stopwatch::start();
            self.probe_messages(id);
            self.message_steps += watch.elapsed();
            return true;
        }
        if self.schedules.is_due(self.steps) && self.try_schedule() {
            return true;
        }
        self.turns += 1;
        if self.turns.is_multiple_of(TURNS_PER_WEIGHING) {
            self.importance = self.guidance.importance();
            self.corpus.reweigh(&self.importance);
            steps::charge(INSTRUCTION_COST, 10 * self.importance.len());
        }
        let solver_share =
            if self.regressions.is_some() { AIMED_SOLVER_SHARE } else { SOLVER_SHARE };
        if self.solver_steps * solver_share < self.steps
            && let Some((case, id)) = self.next_to_explore()
        {
            let watch = Stopwatch::start();
            self.explore(&case, id);
            self.solver_steps += watch.elapsed();
            return true;
        }
        steps::charge(INSTRUCTION_COST, 2 * self.corpus.len());
        let Some(id) = self.corpus.next(self.turn_work()) else { return false };
        let watch = Stopwatch::start();
        let has_work = self.mutate(id);
        self.corpus[id].spent += watch.elapsed().count() / INSTRUCTION_COST.of(1).count();
        has_work
    }

    /// The instructions that are spent on a seed each time it is scheduled.
    fn turn_work(&self) -> u64 {
        if self.choosing.is_some() { TURN_WORK } else { BATCH_WORK }
    }

    /// The test case that the solver is to explore next, and the seed from which it descends.
    fn next_to_explore(&mut self) -> Option<(Rc<TestCase>, SeedId)> {
        match self.corpus.next_unexplored() {
            Some(id) if self.partial_matches.is_empty() || self.random.random() => {
                Some((Rc::clone(&self.corpus[id].case), id))
            }
            _ => self.partial_matches.pop(),
        }
    }

    /// Runs concolic execution on the seed `id` or on a `case` that descends from it, and tries or
    /// queues the input changes that it suggests.
    fn explore(&mut self, case: &Rc<TestCase>, id: SeedId) {
        self.corpus[id].is_explored = true;
        self.record_comparisons(id);
        let is_covered = self.guidance.is_covered.clone();
        let targets = Targets {
            is_open: self.guidance.is_open(),
            is_covered: Box::new(move |block| is_covered[block.index()]),
            preferred: self.guidance.preferred(),
        };
        let max_work = if self.corpus[id].is_sample { EXPLORED_SAMPLE_WORK } else { EXPLORED_WORK };
        let max_work = max_work.min(self.corpus[id].known_work());
        let candidates = self.explorer.explore(&mut self.focused, case, max_work, targets);
        // The candidates of a slow seed wait for its turns.
        let deadline = Deadline::after(INSTRUCTION_COST.of(20 * BATCH_WORK as usize));
        let mut waiting = VecDeque::new();
        for candidate in candidates {
            if let Some(choosing) = &mut self.choosing {
                candidate.parts().for_each(|part| choosing.note_dependence(part));
            }
            if candidate.extends_match && self.partial_matches.len() < MAX_WAITING {
                self.partial_matches.push((candidate.apply(case).into(), id));
            }
            let probe = if Rc::ptr_eq(case, &self.corpus[id].case) {
                Probe::Bytes(candidate)
            } else {
                Probe::Case(candidate.apply(case))
            };
            if deadline.is_over() || self.corpus[id].work > SLOW_WORK {
                waiting.push_back(probe);
            } else {
                self.try_probe(probe, id);
            }
        }
        // They are better aimed than the other probes.
        waiting.append(&mut self.corpus[id].probes);
        self.corpus[id].probes = waiting;
    }

    /// Runs a long series of the probes of a server's messages. They all start from one snapshot, which
    /// the turn of any other seed would discard.
    fn probe_messages(&mut self, id: SeedId) {
        self.record_comparisons(id);
        self.take_snapshot(id);
        let work = SLOW_WORK.max(MUTANT_FACTOR * self.corpus[id].work);
        let deadline = Deadline::after(INSTRUCTION_COST.of(work as usize));
        while !deadline.is_over()
            && let Some(probe) = self.corpus[id].take_probe_of_contents()
        {
            self.try_probe(probe, id);
        }
    }

    /// Runs the next probe of the seed `id`, and returns whether one was due. The probes that repeat a
    /// long start-up get only the share of the setting.
    fn try_next_probe(&mut self, id: SeedId) -> bool {
        let (seed, watch) = (&mut self.corpus[id], Stopwatch::start());
        let is_rationed = seed.start_up == StartUp::Long;
        let probe = if is_rationed && self.setting_steps * SETTING_SHARE >= self.steps {
            seed.take_probe_of_contents()
        } else {
            seed.probes.pop_front()
        };
        let Some(probe) = probe else { return false };
        let repeats_start_up = !probe.changes_contents();
        self.try_probe(probe, id);
        if is_rationed && repeats_start_up {
            // The snapshot is lost too, and has to be taken again.
            self.setting_steps += watch.elapsed() * 2;
        }
        true
    }

    fn try_probe(&mut self, probe: Probe, id: SeedId) {
        if probe.changes_contents() {
            self.take_snapshot(id);
        }
        self.try_and_repair(probe.apply(&self.corpus[id].case), id);
    }

    /// Runs mutants of the seed `id`: first its queued targeted changes, then random mutants.
    /// Returns whether the seed can have another turn.
    fn mutate(&mut self, id: SeedId) -> bool {
        let deadline = Deadline::after(INSTRUCTION_COST.of(self.turn_work() as usize));
        let (case, work) = (Rc::clone(&self.corpus[id].case), self.corpus[id].work);
        self.record_comparisons(id);
        // A slow seed may never get through its probes, and a failing call often ends a run early.
        if work > SLOW_WORK
            && self.failure_steps * FAILURE_SHARE < self.steps
            && let Some(probe) = self.corpus[id].take_failing_probe()
        {
            let watch = Stopwatch::start();
            self.try_probe(probe, id);
            self.failure_steps += watch.elapsed();
            return true;
        }
        // A seed with many probes gets random mutants in between.
        if !self.corpus[id].probes.is_empty()
            && (!self.takes_input || self.random.random_ratio(3, 4))
        {
            while self.try_next_probe(id) {
                if deadline.is_over() {
                    return true;
                }
            }
        }
        if self.choosing.is_some() && (!self.takes_input || self.random.random()) {
            self.mutate_choices(id);
            return true;
        }
        if !self.takes_input {
            return false;
        }
        let has_contents = self.corpus[id].requests.calls_before_contents.is_some();
        let is_setting_due = self.setting_steps * SETTING_SHARE < self.steps;
        if is_setting_due && let Some(call) = self.corpus[id].failing_calls.pop() {
            let watch = Stopwatch::start();
            let failing = TestCase { failure: Some(call), ..TestCase::clone(&case) };
            self.try_mutant(Rc::new(failing), id);
            self.setting_steps += watch.elapsed();
        }
        if self.options.entry == Entry::FuzzTarget || has_contents && !is_setting_due {
            self.take_snapshot(id);
            self.try_random_mutants(id, |mutator| mutator.mutate_contents());
        } else {
            let watch = Stopwatch::start();
            self.try_random_mutants(id, |mutator| mutator.mutate_setting());
            if has_contents {
                self.setting_steps += watch.elapsed();
            }
        }
        true
    }

    /// Takes a snapshot of the run of the seed `id`, so that mutants of its input and files can
    /// skip the start-up of the program.
    fn take_snapshot(&mut self, id: SeedId) {
        let seed = &self.corpus[id];
        if let Some(calls) =
            seed.requests.calls_before_contents.filter(|_| seed.start_up != StartUp::Short)
        {
            let watch = Stopwatch::start();
            let has_snapshot = self.focused.prepare(&seed.case, calls, seed.work);
            charge_rest(self.focused.work(), watch);
            if !has_snapshot {
                self.corpus[id].start_up = StartUp::Short;
            } else if self.focused.long_start().is_some() {
                self.corpus[id].start_up = StartUp::Long;
            }
        }
    }

    /// Runs one batch of mutants of a seed.
    fn try_random_mutants(&mut self, id: SeedId, change: fn(&mut Mutator<'_>) -> TestCase) {
        let deadline = Deadline::after(INSTRUCTION_COST.of(BATCH_WORK as usize));
        while !deadline.is_over() {
            let other = self.corpus.at(self.random.random_range(0..self.corpus.len()));
            let (dictionary, seed) = (&self.dictionary, &self.corpus[id]);
            let mutant = change(&mut Mutator { random: &mut self.random, dictionary, seed, other });
            self.try_and_repair(mutant, id);
        }
    }

    /// Runs the seed `id` while recording its comparisons, and queues the changes that the
    /// comparisons suggest. Does nothing if they are already recorded.
    fn record_comparisons(&mut self, id: SeedId) {
        let has_bytes = self.takes_input || !self.corpus[id].requests.contents.is_empty();
        if self.corpus[id].replacements.is_some() || !has_bytes {
            return;
        }
        if self.corpus[id].work > TRACED_WORK / 2 {
            self.take_snapshot(id);
        }
        let seed = &mut self.corpus[id];
        let recorder = Rc::new(RefCell::new(Recorder::new(self.guidance.is_covered.clone())));
        run_traced(&mut self.focused, &seed.case, recorder.clone(), seed.known_work());

        let (recorder, parts) = (recorder.borrow(), &self.focused.observations().inputs);
        let texts = Vec::from_iter(parts.iter().filter(|it| is_text(&seed.case, it)).cloned());
        let mut probes = Vec::new();
        if seed.is_sample && !seed.is_adopted {
            seed.probes.extend(fields::probes(&seed.case, &seed.requests.contents));
        }
        // Random changes seldom make an input that fills a large buffer.
        let capacity = recorder.sizes.iter().filter(|&&size| self.dictionary.add_size(size)).max();
        if let (Some(capacity), Some(part)) = (capacity, seed.requests.contents.first())
            && self.growths < MAX_GROWTHS
        {
            self.growths += 1;
            probes.extend(Probe::growth(&seed.case, part, capacity + capacity / 8));
        }
        for &(input, end) in &recorder.requests {
            self.dictionary.add_size(end);
            probes.extend(Probe::padding(&seed.case, &parts[input.index()], end));
        }
        // The latest comparisons are those that have ended the run.
        let promising =
            recorder.replacements.iter().rev().filter(|(_, is_promising)| *is_promising);
        for (replacement, _) in promising {
            if probes.len() > MAX_PROBES {
                break;
            }
            steps::charge(INSTRUCTION_COST, 200 + seed.case.size().min(1 << 14) / 2);
            let found = replacement.probes(&seed.case, &texts);
            if let (Replacement::Text { wanted, .. }, false) = (replacement, found.is_empty()) {
                self.dictionary.add_token(wanted);
            }
            probes.extend(found);
        }
        if !seed.is_adopted {
            seed.probes.extend(probes);
        }
        for &checksum in &recorder.checksums {
            if !checksum.has_failed(self.focused.machine().counts())
                && checksum.is_stored_in(&seed.case, &seed.requests.contents)
            {
                seed.checksums.push(checksum);
            }
        }
        let all = recorder.replacements.iter().map(|(replacement, _)| replacement.clone());
        seed.replacements = Some(all.sample(&mut self.random, MAX_PROBES));
    }

    /// Runs a mutant of a seed, and runs it again after each repair of a checksum that it has broken.
    fn try_and_repair(&mut self, mutant: TestCase, id: SeedId) {
        let mut mutant = Rc::new(mutant);
        self.try_mutant(Rc::clone(&mutant), id);
        if self.corpus[id].checksums.is_empty() || self.repair_steps * REPAIR_SHARE > self.steps {
            return;
        }
        let watch = Stopwatch::start();
        for _ in 0..MAX_REPAIRS {
            let Some(repaired) = self.repair(&mutant, id) else { break };
            mutant = Rc::new(repaired);
            self.try_mutant(Rc::clone(&mutant), id);
        }
        self.repair_steps += watch.elapsed();
    }

    /// Repairs the first broken checksum of the mutant that has just been run, if it has one.
    fn repair(&mut self, mutant: &Rc<TestCase>, id: SeedId) -> Option<TestCase> {
        let (seed, counts) = (&self.corpus[id], self.focused.machine().counts());
        let failed = seed.checksums.iter().filter(|checksum| checksum.has_failed(counts));
        let failed = Vec::from_iter(failed.copied());
        if failed.is_empty() {
            return None;
        }
        let finder = Rc::new(RefCell::new(MismatchFinder::new(failed)));
        // A traced run of the other process would discard its snapshot.
        run_traced(&mut self.complete, mutant, finder.clone(), seed.known_work());
        let repairs = finder.borrow().repairs(mutant, &seed.requests.contents);
        Some(repairs.into_iter().next()?.apply(mutant))
    }

    /// Runs a mutant of the seed `id`, and keeps it if it does anything new.
    fn try_mutant(&mut self, case: Rc<TestCase>, id: SeedId) {
        let max_work = self.mutant_work(&case, id);
        self.try_within(case, max_work, None);
    }

    /// The instruction limit for a mutant of the seed `id`.
    fn mutant_work(&self, case: &TestCase, id: SeedId) -> u64 {
        let Seed { work, is_cut_off, .. } = self.corpus[id];
        if is_cut_off {
            return work;
        }
        let allowance = if self.choosing.is_some() { SHORTEST_WORK } else { MUTANT_WORK };
        MUTANT_FACTOR * work + allowance + MUTANT_WORK_PER_BYTE * case.size() as u64
    }

    /// Runs `case` for at most `max_work` instructions, with generated values where it has none, and
    /// keeps it if it does anything new.
    fn try_within(
        &mut self,
        case: Rc<TestCase>,
        max_work: u64,
        observer: Option<SharedObserver>,
    ) -> Ending {
        steps::charge(INSTRUCTION_COST, case.size().min(MAX_CHARGED_BYTES) / 4);
        let values = self.choosing.as_ref().map(|choosing| Rc::clone(&choosing.values));
        self.focused.set_generator(values.clone().map(|values| values as _));
        self.focused.limit_reads_at_end(self.spins_without_input.then_some(MUTANT_READS_AT_END));
        let ending = match observer {
            Some(observer) => run_traced(&mut self.focused, &case, observer, max_work),
            None => run(&mut self.focused, &case, max_work),
        };
        self.focused.set_generator(None);
        values.iter().for_each(|values| values.borrow_mut().end_run());
        let (has_choices, size) = (values.is_some(), self.focused.completed_size());
        self.runs += 1;
        let is_regression = self.is_regression_of_inherited_failure(&case);
        let machine = self.focused.machine();
        let work_before_spinning =
            self.focused.work_before_spinning(&ending).filter(|_| self.spins_without_input);
        // The first valid input may take far longer than its seed, which the program has rejected.
        if matches!(ending, Ending::Exhausted(Resource::Work, _))
            && max_work < FIRST_WORK
            && !has_choices
            && work_before_spinning.is_none()
            && self.retry_steps * RETRY_SHARE < self.steps
            && self.guidance.has_new_block(machine.counts())
        {
            let watch = Stopwatch::start();
            self.examine(case, FIRST_WORK, Origin::LongMutant);
            self.retry_steps += watch.elapsed();
            return ending;
        }
        let is_interesting = match ending {
            _ if is_regression => true,
            _ if machine.failures().iter().any(|failure| self.is_new(failure, &case)) => true,
            // A run with a failing call is no seed, but it reaches lines.
            _ if case.failure.is_some() => {
                self.guidance.cover(machine.counts());
                false
            }
            Ending::Exhausted(..) if let Some(work) = work_before_spinning => {
                self.corpus.observe(machine.counts(), cost(work, size)) > Novelty::None
            }
            Ending::Failed | Ending::Exhausted(..) if !has_choices => false,
            // Tasks never end, so the counts of a long run only show its length.
            Ending::Exhausted(..)
                if machine.has_started_threads() && max_work > SHORTEST_WORK + RUN_WORK =>
            {
                self.guidance.has_new_block(machine.counts())
            }
            _ => {
                let cost = cost(self.focused.work_from_start(), size);
                self.corpus.observe(machine.counts(), cost) > Novelty::None
            }
        };
        if let Ending::Unsupported(what, span) = ending.clone()
            && !(has_choices && *what == *Code::DEAD_END)
        {
            *self.obstacles.entry((what, span)).or_default() += 1;
        }
        if is_interesting {
            let work = work_before_spinning.unwrap_or(self.focused.work_from_start());
            // All guards take more work. The modelled world has only those that are needed.
            let max_work = if self.is_modelled { work } else { 3 * work + MUTANT_WORK };
            if let Some((start, calls)) = self.focused.long_start() {
                let watch = Stopwatch::start();
                self.complete.prepare(start, calls, max_work);
                charge_rest(self.complete.work(), watch);
            }
            self.examine(self.focused.completed_case(), max_work, Origin::Mutant { work });
        }
        ending
    }

    /// Whether the latest mutant, `case`, has a failure that both versions have on other inputs, and passes in the
    /// old version.
    fn is_regression_of_inherited_failure(&mut self, case: &Rc<TestCase>) -> bool {
        let (machine, watch) = (self.focused.machine(), Stopwatch::start());
        if let Some(regressions) = &mut self.regressions
            && let Some(failure) = machine.failures().last()
            && regressions.is_inherited(failure)
            && regressions.is_due(self.steps)
            && !case.is_disturbed()
            && self.guidance.relevance(machine.counts()).reaches_change()
        {
            let work = self.focused.work_from_start();
            let behaviour = regressions.replay(
                &self.limits,
                FailedRun { case, failure, failed_call: None, work, choices: None },
            );
            regressions.charge(watch);
            return behaviour == OldBehaviour::Passes;
        }
        false
    }

    fn is_new(&self, failure: &Failure, case: &TestCase) -> bool {
        // The detector of races knows neither `sig_atomic_t` nor the order that installs a handler.
        if failure.kind == FailureKind::Fault(Fault::DataRace) && case.schedule.arrival.is_some() {
            return false;
        }
        self.failed
            .get(&symptom(failure))
            .is_none_or(|&has_needed_call| has_needed_call && !case.is_disturbed())
    }

    /// Runs a test case with all guards, adds it to the corpus unless it ends badly, and reports its failures.
    fn examine(&mut self, case: Rc<TestCase>, max_work: u64, origin: Origin) {
        let has_working_directory = matches!(origin, Origin::Sample(_) | Origin::SplitSample);
        let real_files =
            self.read_entry.clone().map(|read| RealFiles { read, has_working_directory });
        let watch = Stopwatch::start();
        self.complete.limit_reads_at_end(match origin {
            Origin::Start => Some(FIRST_READS_AT_END),
            // The run must have the same counts as that of the mutant.
            Origin::Mutant { .. } => self.spins_without_input.then_some(MUTANT_READS_AT_END),
            _ => None,
        });
        let ending = if let Origin::Sample(_) | Origin::Recorded = origin {
            self.complete.run_sample(&case, max_work, real_files)
        } else {
            self.complete.run_with_real_files(&case, max_work, real_files).0
        };
        self.complete.limit_reads_at_end(None);
        let case = self.complete.completed_case();
        charge(&self.complete, &case, watch);
        self.runs += 1;
        let has_new_block = self.guidance.cover(self.complete.machine().counts());
        self.discoveries.is_progress |= has_new_block;
        if has_new_block {
            self.note_for_replay(&case, self.complete.work_from_start());
        }
        let (machine, observations) = (self.complete.machine(), self.complete.observations());
        let (has_choices, features) = (self.choosing.is_some(), self.corpus.features());
        let is_redundant = origin == Origin::Recorded && !has_new_block;
        let is_sample = match origin {
            Origin::Sample(_) => true,
            Origin::Recorded | Origin::SplitSample => has_new_block,
            Origin::Start | Origin::Earlier | Origin::Mutant { .. } | Origin::LongMutant => false,
        };
        if is_sample {
            self.split_samples.extend(peers::line_by_line(&case, observations));
        }
        if origin == Origin::Recorded {
            self.recorded_runs.kept.extend(has_new_block.then_some(self.recorded_runs.tried));
            self.recorded_runs.tried += 1;
            self.redundant_steps += watch.elapsed() * u32::from(is_redundant);
        }
        let is_cut_off = has_choices && matches!(ending, Ending::Exhausted(Resource::Work, _));
        let work_before_spinning = self.complete.work_before_spinning(&ending);
        if origin == Origin::Start {
            self.spins_without_input = work_before_spinning.is_some();
        }
        let ends_well = has_choices
            || work_before_spinning.is_some()
            || !matches!(ending, Ending::Failed | Ending::Exhausted(..));
        if let Origin::Sample(_) = origin {
            self.samples
                .push(SampleRun { ending: ending.clone(), output: observations.output[..].into() });
        }
        let failures = machine.failures().to_vec();
        let work = work_before_spinning.unwrap_or(self.complete.work_from_start());
        if !case.is_disturbed()
            && !is_redundant
            && (ends_well || is_sample || origin == Origin::Start)
        {
            let mut variants =
                self.prober.variants(&case, observations, &mut self.dictionary, is_sample);
            if origin == Origin::Start || self.complete.has_required_terminal() {
                variants.splice(0..0, self.complete.other_surroundings(&ending));
            }
            let failing_calls =
                self.prober.failing_calls(observations).map(|(_, call)| call.clone()).collect();
            let is_contents = |part: &&Part| {
                !matches!(part, Part::Argument(_) | Part::Variable(_)) && is_text(&case, part)
            };
            let compared_work = if let Origin::Mutant { work: focused_work } = origin {
                focused_work
            } else {
                work
            };
            let kept = KeptRun {
                case: TestCase::clone(&case),
                work: if is_cut_off { compared_work } else { work },
                is_cut_off,
                cost: cost(compared_work, case.size()),
                counts: machine.counts().into(),
                is_sample,
                requests: Requests {
                    contents: observations.inputs.iter().filter(is_contents).cloned().collect(),
                    calls_before_contents: self.complete.calls_before_contents(),
                    missing_paths: observations.missing_paths.clone(),
                    listed_directories: observations.listed_directories.clone(),
                    sockets: observations.sockets,
                    started_programs: observations.started_programs,
                },
            };
            let seed = Seed {
                probes: variants.into_iter().map(Probe::Case).collect(),
                failing_calls: if is_sample { Vec::new() } else { failing_calls },
                is_explored: !self.takes_input && !has_choices,
                is_adopted: false,
                ..self.adopted_seed(&kept)
            };
            self.corpus.add(seed, kept.cost, &kept.counts, &self.importance);
            // An engine has no other workers.
            self.discoveries.kept.extend(Some(kept).filter(|_| !self.is_modelled));
            self.schedules.add(&case, &self.complete);
        }
        if let Some(choosing) = &mut self.choosing {
            choosing.note_progress(self.steps, has_new_block, self.corpus.features() > features);
        }
        let (failed_call, choices) = (observations.failed_call, transcript(&self.complete));
        for (position, failure) in failures.iter().enumerate() {
            let (is_new, watch) = (self.is_new(failure, &case), Stopwatch::start());
            if !is_new && !self.regressions.as_ref().is_some_and(|it| it.is_inherited(failure)) {
                continue;
            }
            let failed =
                FailedRun { case: &case, failure, failed_call, work, choices: Some(&choices) };
            let old_behaviour = self.regressions.as_mut().map(|it| it.replay(&self.limits, failed));
            if is_new || old_behaviour == Some(OldBehaviour::Passes) {
                let finding = Finding {
                    case: TestCase::clone(&case),
                    choices: choices.clone(),
                    failure: failure.clone(),
                    earlier_failure: failures[..position].first().cloned(),
                    failed_call,
                    sample: if let Origin::Sample(position) = origin {
                        Some(position)
                    } else {
                        None
                    },
                    unset_variables: Vec::new(),
                    uninitialised_use: None,
                    schedule_need: ScheduleNeed::Unknown,
                    old_behaviour,
                };
                self.report_failure(finding, work);
            }
            if let Some(regressions) = self.regressions.as_mut().filter(|_| !is_new) {
                regressions.charge(watch);
            }
        }
        if has_new_block && self.is_modelled && self.complete.machine().has_started_threads() {
            self.plan_preemptions(&case, work);
        }
    }

    /// Minimises the test case of a new `finding`, and adds the finding to the campaign's results.
    /// `work` is the number of instructions of the failing run.
    fn report_failure(&mut self, mut finding: Finding, work: u64) {
        // The user is not shown a failure that the old version has too.
        if !self.is_modelled && finding.old_behaviour != Some(OldBehaviour::FailsAlike) {
            self.minimise(&mut finding);
            finding.unset_variables = self.variables_that_matter(&finding, work);
            finding.schedule_need = self.schedule_need(&finding, work);
            finding.uninitialised_use = self.uninitialised_use_before(&finding);
        } else if !self.is_modelled && finding.failure.turns.is_empty() {
            finding.schedule_need = ScheduleNeed::NoThreads;
        }
        if let (Some(regressions), Some(behaviour)) = (&mut self.regressions, finding.old_behaviour)
        {
            regressions.note(&finding.failure, behaviour);
        }
        self.discoveries.is_progress = true;
        for failure in [finding.failure.clone()].into_iter().chain(finding.failure.counterparts()) {
            if self.is_new(&failure, &finding.case) || finding.is_regression() {
                *self.failed.entry(symptom(&failure)).or_insert(true) &=
                    finding.case.is_disturbed();
                self.findings.push(Finding { failure, ..finding.clone() });
            }
        }
    }

    /// Makes the test case of a `finding` smaller. A regression stays one, unless a part of its test case shows the
    /// same failure in the old version: the rest, such as a new option, has then only led to an old fault.
    pub(crate) fn minimise(&mut self, finding: &mut Finding) {
        let (key, work) = (symptom(&finding.failure), finding.choices.work);
        let is_short = finding.failure.is_survived || self.choosing.is_some();
        let steps = if is_short { SHORT_MINIMISATION_STEPS } else { MINIMISATION_STEPS };
        let max_work =
            if self.choosing.is_some() { work + RUN_WORK } else { 2 * work + MUTANT_WORK };
        let (deadline, process) = (Deadline::after(steps), &mut self.complete);
        let is_worthwhile = INSTRUCTION_COST.of(work as usize) < steps;
        let (mut acts, mut size) = (finding.case.acts.take(), finding.case.size());
        finding.case = minimise(finding.case.clone(), |case| {
            let is_inherited = finding.old_behaviour == Some(OldBehaviour::FailsAlike);
            if !is_worthwhile || is_inherited || deadline.is_over() || self.limits.check().is_err()
            {
                return Verdict::GiveUp;
            }
            steps::charge(INSTRUCTION_COST, case.size().min(MAX_CHARGED_BYTES));
            let case = &Rc::new(case.clone());
            run(process, case, max_work);
            let failures = process.machine().failures();
            let Some(position) = failures.iter().position(|failure| symptom(failure) == key) else {
                return Verdict::Lost;
            };
            if position > 0 && finding.earlier_failure.is_none() {
                return Verdict::Lost;
            }
            if let Some(regressions) = &mut self.regressions {
                let (failure, failed_call) =
                    (&failures[position], process.observations().failed_call);
                let choices = Some(&transcript(process));
                let behaviour = regressions
                    .replay(&self.limits, FailedRun { case, failure, failed_call, work, choices });
                let is_old_fault = behaviour == OldBehaviour::FailsAlike && case.size() < size;
                if finding.old_behaviour == Some(OldBehaviour::Passes)
                    && behaviour != OldBehaviour::Passes
                    && !is_old_fault
                {
                    return Verdict::Lost;
                }
                (finding.old_behaviour, size) = (Some(behaviour), case.size());
            }
            finding.failure = failures[position].clone();
            finding.earlier_failure = failures[..position].first().cloned();
            finding.failed_call = process.observations().failed_call;
            finding.choices = transcript(process);
            acts.clone_from(&process.observations().acts);
            Verdict::Kept
        });
        finding.case.acts = acts;
    }

    /// The environment variables that must be unset for `finding` to occur, and that a user's shell
    /// may have set.
    fn variables_that_matter(&mut self, finding: &Finding, work: u64) -> Vec<Bytes> {
        if INSTRUCTION_COST.of(work as usize) > SHORT_MINIMISATION_STEPS {
            return Vec::new();
        }
        let mut shows_failure = |case: TestCase| {
            run(&mut self.complete, &case.into(), 2 * work + MUTANT_WORK);
            let mut failures = self.complete.machine().failures().iter();
            let is_shown = failures.any(|failure| symptom(failure) == symptom(&finding.failure));
            (is_shown, self.complete.observations().missing_variables.clone())
        };
        let (_, mut missing) = shows_failure(finding.case.clone());
        missing.retain(|name| USUAL_VARIABLES.iter().any(|usual| usual.as_bytes() == &**name));
        missing.retain(|name| !shows_failure(with_variable(&finding.case, name, b"/")).0);
        missing
    }
}
