// SPDX-License-Identifier: Apache-2.0
//! What the strategies of a campaign share, and how they run a test case.
//!
//! A strategy makes test cases and hands them to the context, which runs them, keeps those that do
//! anything new, and reports their failures:
//!
//! | Method | Runs |
//! |---|---|
//! | [`try_and_repair`](Context::try_and_repair), [`try_probe`](Context::try_probe) | a mutant of a seed, within a limit that suits the seed |
//! | [`try_within`](Context::try_within) | any test case, within a given limit and perhaps under an observer |
//! | [`examine`](Context::examine) | a test case with all guards, as the others do if its run is promising |

mod examination;
mod initialisation;
mod late_snapshots;
mod mutants;
mod repair;
mod tracing;
mod triage;
mod trimming;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use cfa::Span;
use cfa_vm::Code;
use concrete_libc::{Ending, Process};
use cpa_core::Cx;
use indexmap::IndexMap;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::{FxHashMap, FxHashSet};
use steps::Steps;
use test_case::{Bytes, Part, Source, TestCase};

pub(crate) use self::examination::{KeptRun, Origin};
pub(crate) use self::initialisation::{MAX_OBSERVED_WORK, is_uninitialised_use};
pub(crate) use self::triage::SHORT_MINIMISATION_STEPS;
use crate::Plan;
use crate::aims::Aims;
use crate::corpus::{Corpus, SeedId};
use crate::dictionary::Dictionary;
use crate::edits::Probe;
use crate::executor::Executor;
use crate::findings::{Findings, Regressions};
use crate::guidance::Guidance;
use crate::mutation::values::ValueMutator;
use crate::probes::Prober;
use crate::report::SampleRun;
use crate::share::Share;

/// The number of instructions that are spent on a seed each time it is scheduled.
pub(crate) const BATCH_WORK: u64 = 400_000;
/// A seed is slow if its run takes more instructions than this.
pub(crate) const SLOW_WORK: u64 = 20 * BATCH_WORK;
/// The instructions of one turn on nondeterministic values. Such turns are short, since a state machine
/// needs a long chain of seeds.
pub(crate) const TURN_WORK: u64 = 60_000;
/// The most test cases that wait for a replay.
const MAX_WAITING: usize = 256;

/// The state that belongs to no single strategy.
pub(crate) struct Context {
    pub(crate) executor: Executor,
    pub(crate) corpus: Corpus,
    /// The coverage, and how much each block matters.
    pub(crate) guidance: Guidance,
    pub(crate) findings: Findings,
    pub(crate) records: Records,
    pub(crate) dictionary: Dictionary,
    pub(crate) aims: Aims,
    /// The changes that give seeds the [boundary values](crate::boundaries) of the change.
    pub(crate) boundary_probes: VecDeque<(SeedId, Probe)>,
    /// The runs of a unit test as it is, each with its work. They are cut into scenarios.
    pub(crate) test_runs: Vec<(Rc<TestCase>, u64)>,
    is_unit_test: bool,
    /// Whether it is one that [expects only its own inputs](Plan::has_only_own_inputs).
    has_only_own_inputs: bool,
    /// `None` unless the program chooses nondeterministic values.
    pub(crate) values: Option<ValueMutator>,
    /// The random numbers of all strategies.
    pub(crate) random: Pcg64Mcg,
    /// All steps of the campaign before the current turn.
    pub(crate) steps: Steps,
    listeners: Vec<Rc<RefCell<dyn Listener>>>,
    /// The importance of each block when the seeds were last weighed.
    importance: Vec<f32>,
    prober: Prober,
    sample_arguments: FxHashSet<Vec<Bytes>>,
    /// The latest mutant that was cut off while its stack was deep, with the call or allocation at its top.
    pub(crate) deep_mutant: Option<(Rc<TestCase>, Span)>,
    /// The number of seeds that have been grown to a newly discovered buffer size.
    growths: u32,
    /// For each operation, the number of fields that have been given the values that may fail its checks.
    varied_operands: FxHashMap<Span, u32>,
    /// The shares of the further runs that a mutant of any strategy may get: with a higher
    /// instruction limit, and with repaired checksums.
    retries: Share,
    repairs: Share,
    trimming: Share,
    other_sizes: Share,
}

/// What is written down for the user of a campaign. No strategy depends on it.
#[derive(Default)]
pub(crate) struct Records {
    pub(crate) samples: Vec<SampleRun>,
    pub(crate) test_ending: Option<Ending>,
    /// How many runs have ended at each construct that cannot be executed.
    pub(crate) obstacles: IndexMap<(Arc<str>, Option<Span>), u64>,
    /// The number of the queries of the solver.
    pub(crate) queries: u64,
    /// The runs of the modelled world that are worth a replay although they fail no check, each with
    /// its work.
    pub(crate) to_replay: Vec<(Rc<TestCase>, u64)>,
    /// The new seeds since this worker last told the others.
    pub(crate) kept: Vec<KeptRun>,
    /// Whether a run has covered a new block or failed a new check since then.
    pub(crate) is_progress: bool,
    /// The steps of the campaign at the latest new block, and at the latest new feature.
    pub(crate) covered_at: Steps,
    pub(crate) counted_at: Steps,
    /// Whether longer runs are still to come that may reach more code.
    pub(crate) expects_longer_runs: bool,
}

/// The part of a strategy that hears of the runs with all guards, whichever strategy has caused them.
pub(crate) trait Listener {
    /// `process` has just run a test case that counts as a sample.
    fn on_sample(&mut self, _case: &Rc<TestCase>, _process: &Process) {}

    /// `process` has just run a test case that is now the last seed of the corpus.
    fn on_seed(&mut self, _case: &Rc<TestCase>, _process: &Process) {}

    /// `process` has just run a unit test as it is, which becomes no seed.
    fn on_test_run(&mut self, _case: &Rc<TestCase>, _process: &Process) {}

    /// A run of so much `work` has entered a new block. Its failures have been reported, so the
    /// listener may run test cases itself. Unless a finding was minimised, which does not happen here
    /// in the modelled world, the first listener finds the run in [`Executor::complete`].
    fn on_new_block(&mut self, _case: &Rc<TestCase>, _work: u64, _executor: &mut Executor) {}
}

impl Context {
    /// Compiles the program. `cx` has the limits of the whole search, and `seed` starts the random numbers.
    pub(crate) fn new(cx: &Cx, plan: &Plan, seed: u64) -> Result<Self, Ending> {
        let code = Arc::new(Code::new(Arc::clone(&plan.executable), &|_, _| false));
        Self::with_code(cx, plan, &code, seed)
    }

    /// A context without test cases for the same program, in which the arguments of an inner call are varied.
    pub(crate) fn for_inner_call(&self, plan: &Plan) -> Result<Self, Ending> {
        let (executor, seed) = (&self.executor, self.executor.runs);
        let mut inner =
            Self::with_code(&executor.limits, plan, executor.complete.machine().code(), seed)?;
        steps::charge(algo_concolic::INSTRUCTION_COST, 100 * inner.importance.len());
        inner.executor.takes_input = true;
        inner.findings.regressions = self.findings.regressions.as_ref().map(Regressions::afresh);
        inner.dictionary.merge(&self.dictionary);
        Ok(inner)
    }

    fn with_code(cx: &Cx, plan: &Plan, code: &Arc<Code>, seed: u64) -> Result<Self, Ending> {
        let mut guidance = Guidance::new(code);
        let executor = Executor::new(cx, plan, code)?;
        if let Some(change) = &plan.change {
            guidance.add_suspects(change.operations.iter().copied());
        }
        let mut prober = Prober::default();
        // The modelled world lets the allocations of a harness fail, and there such a run has a path.
        prober.fails_allocations = plan.options.may_allocation_fail && !plan.has_only_choices();
        let (machine, samples) =
            (executor.complete.machine(), plan.samples.iter().chain(&plan.recorded));
        Ok(Self {
            values: plan.has_choices().then(|| ValueMutator::new(&plan.executable.module, seed)),
            corpus: Corpus::new(machine.counts().len(), plan.has_choices()),
            importance: guidance.importance(),
            dictionary: Dictionary::new(&plan.dictionary, machine.literals()),
            executor,
            guidance,
            findings: Findings::new(plan.change.as_ref()),
            records: Records::default(),
            random: Pcg64Mcg::seed_from_u64(seed),
            steps: Steps::ZERO,
            listeners: Vec::new(),
            prober,
            sample_arguments: samples.map(|sample| sample.arguments.clone()).collect(),
            deep_mutant: None,
            aims: Aims::default(),
            boundary_probes: VecDeque::new(),
            test_runs: Vec::new(),
            is_unit_test: plan.is_unit_test(),
            has_only_own_inputs: plan.has_only_own_inputs(),
            growths: 0,
            other_sizes: Share::one_in(mutants::OTHER_SIZES_SHARE),
            varied_operands: FxHashMap::default(),
            trimming: Share::one_in(trimming::SHARE),
            retries: Share::one_in(mutants::RETRY_SHARE),
            repairs: Share::one_in(repair::SHARE),
        })
    }

    /// Lets a `listener` hear of all further runs, and returns it. It must not be borrowed while
    /// the context runs a test case.
    pub(crate) fn subscribe<L: Listener + 'static>(&mut self, listener: L) -> Rc<RefCell<L>> {
        let listener = Rc::new(RefCell::new(listener));
        self.listeners.push(listener.clone());
        listener
    }

    /// Whether a long turn is to end, since a finding waits or a limit is reached.
    pub(crate) fn is_interrupted(&self) -> bool {
        !self.findings.pending.is_empty() || self.executor.limits.check().is_err()
    }

    /// Whether the program chooses nondeterministic values.
    pub(crate) fn has_choices(&self) -> bool {
        self.values.is_some()
    }

    /// The mutator of values. Requires that the program [has choices](Self::has_choices).
    pub(crate) fn value_mutator(&mut self) -> &mut ValueMutator {
        self.values.as_mut().expect("the program chooses values")
    }

    /// Computes the weights of the seeds anew.
    pub(crate) fn reweigh(&mut self) {
        self.importance = self.guidance.importance();
        self.corpus.reweigh(&self.importance);
        steps::charge(algo_concolic::INSTRUCTION_COST, 10 * self.importance.len());
    }

    /// Notes a run of so much `work` as worth a replay, if it is one of the modelled world.
    pub(crate) fn note_for_replay(&mut self, case: &Rc<TestCase>, work: u64) {
        if self.executor.is_modelled {
            self.records
                .to_replay
                .drain(..self.records.to_replay.len().saturating_sub(MAX_WAITING));
            self.records.to_replay.push((Rc::clone(case), work));
        }
    }
}

/// Whether a part of a test case is a sequence of bytes that the program is meant to read.
pub(crate) fn is_text(case: &TestCase, part: &Part) -> bool {
    let Part::Stream(id) = *part else { return true };
    case.stream(id).is_some_and(|it| it.source == Source::Buffer && it.bytes.len() > 1)
}

/// Those of the `parts` that [are texts](is_text).
pub(crate) fn texts(case: &TestCase, parts: &[Part]) -> Vec<Part> {
    parts.iter().filter(|part| is_text(case, part)).cloned().collect()
}
