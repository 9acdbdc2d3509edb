// SPDX-License-Identifier: Apache-2.0
//! Coverage-guided fuzzing in the style of AFL (Zalewski, 2014).
//!
//! A first run without inputs decides deterministic programs; it is repeated for each way in which
//! allocations can fail. Other programs are run repeatedly with generated inputs.
//! Test vectors that cover a new branch join the corpus and are mutated.
//! Fuzzing can only refute.

mod allocations;
mod dictionary;
mod mutation;
mod restarts;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use cfa::{EdgeId, NodeId, Program};
use cfa_interp::{End, Interpreter, Storage};
use cpa_core::{Convergence, Cx, Engine, Facts, Outcome, Progress, Statistics, Stop, Verdict};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

use self::allocations::Allocations;
use self::dictionary::Dictionary;
use self::mutation::InputGenerator;
use self::restarts::RestartSchedule;
use crate::progress::{ProgressSampler, SLICE, report_runs};
use crate::verdicts::Problem;

/// The maximum number of test vectors in the corpus.
const MAX_CORPUS: usize = 4000;
/// The maximum total length of the corpus.
const MAX_CORPUS_INPUTS: usize = 1 << 21;

/// Configuration of the [`Fuzzer`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FuzzerOptions {
    /// Whether to fuzz programs that read inputs, rather than give up.
    pub random: bool,
    /// The maximum number of fuzzing runs; 0 for no limit.
    pub max_runs: u64,
    /// The maximum length of a fuzzing run, in back edges and calls.
    pub max_length: u64,
    /// The approximate limit on the program's memory, in bytes.
    pub max_bytes: usize,
    /// The seed of the random generator.
    pub seed: u64,
}

impl Default for FuzzerOptions {
    fn default() -> Self {
        FuzzerOptions {
            random: true,
            max_runs: 0,
            max_length: 1 << 22,
            max_bytes: 1 << 30,
            seed: 1,
        }
    }
}

/// The blocked runs without new coverage after which a campaign ends.
const MAX_BLOCKED: u64 = 100_000;

/// A campaign diverges when it has lasted this many times as long as it took to cover its latest
/// branch, and at least [`MIN_PLATEAU`] back edges and calls.
const PLATEAU_FACTOR: u64 = 8;
const MIN_PLATEAU: u64 = 1 << 14;
/// The slices after which a run without inputs is no longer expected to end.
const LONG_RUN: u64 = 1 << 10;

/// Counters of the [`Fuzzer`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct FuzzerCounters {
    /// Fuzzing runs started.
    pub runs: u64,
    /// Runs that ended in undefined or unsupported behaviour.
    pub failed: u64,
    /// Runs cut off at their length limit.
    pub cut: u64,
    /// Branches covered.
    pub branches: u64,
    /// Test vectors in the corpus.
    pub kept: u64,
}

/// The state of a fuzzing campaign.
struct Campaign {
    machine: Interpreter,
    constants: Rc<Dictionary>,
    random: Pcg64Mcg,
    lengths: RestartSchedule,
    corpus: Vec<Rc<[(EdgeId, i128)]>>,
    /// The total length of the corpus.
    kept: usize,
    /// The runs since the last new branch that ended at something unsupported or unmodelled.
    blocked: u64,
    /// The back edges and calls of all runs up to the last one that covered a new branch.
    covered_at: u64,
    /// An interrupted run.
    running: Option<Run>,
}

/// The runs that differ only in the allocations that fail.
struct Enumeration {
    machine: Interpreter,
    sampler: ProgressSampler,
    allocations: Allocations,
}

/// One fuzzing run.
struct Run {
    inputs: InputGenerator,
    /// The length limit.
    length: u64,
    left: u64,
    /// Kept so that an interrupted confirmation can be repeated.
    end: Option<End>,
}

/// Decides deterministic programs by executing them and fuzzes all others. Resumable.
pub struct Fuzzer {
    problem: Problem,
    options: FuzzerOptions,
    /// The runs without inputs, until fuzzing starts.
    deterministic: Option<Enumeration>,
    campaign: Option<Campaign>,
    counters: FuzzerCounters,
    verdict: Option<Verdict>,
}

impl Engine for Fuzzer {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let result = match self.verdict.take() {
            Some(verdict) if self.problem.is_current(&verdict) => Ok(verdict),
            _ => self.search(cx),
        };
        self.verdict = result.as_ref().ok().cloned();
        self.problem.outcome(result)
    }

    fn share(&mut self, facts: &Facts) {
        self.problem.facts = facts.clone();
    }

    fn is_incremental(&self) -> bool {
        true
    }

    fn statistics(&self) -> Statistics {
        Statistics::default()
            .with("Number of fuzzing runs", self.counters.runs)
            .with("Inconclusive fuzzing runs", self.counters.failed)
            .with("Fuzzing runs cut off", self.counters.cut)
            .with("Size of the fuzzing corpus", self.counters.kept)
            .with("Number of covered branches", self.counters.branches)
    }
}

impl Fuzzer {
    /// Prepares a search for an execution that reaches one of `targets`.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>, options: FuzzerOptions) -> Self {
        let problem = Problem { program, facts: Facts::new(targets), max_bytes: options.max_bytes };
        let counters = FuzzerCounters::default();
        Self { problem, options, deterministic: None, campaign: None, counters, verdict: None }
    }

    /// The counters so far.
    pub fn counters(&self) -> FuzzerCounters {
        self.counters
    }

    fn search(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        cx.check()?;
        let campaign = match &mut self.campaign {
            Some(campaign) => campaign,
            None => match self.run_without_inputs(cx)? {
                End::Returned | End::Halted(_) | End::Diverges => return Ok(Verdict::True),
                End::Target(node) => {
                    // An execution beyond the target needs another interpreter.
                    let taken = self.deterministic.take().map(|runs| runs.allocations.taken());
                    let values = taken.unwrap_or_default();
                    return self.problem.confirm(cx, node, &values, BTreeMap::new(), u64::MAX);
                }
                End::NeedsInput(_) | End::NeedsValue(..) if self.options.random => {
                    self.deterministic = None;
                    self.campaign.insert(Campaign::new(&self.problem, self.options)?)
                }
                end => return Ok(self.problem.inconclusive(&end)),
            },
        };
        loop {
            let runs = self.counters.runs;
            if campaign.running.is_none() {
                if (1..=runs).contains(&self.options.max_runs) {
                    return Err(Stop::GaveUp(format!("no error was found in {runs} executions")));
                }
                report_runs(cx, runs);
                cx.report(&Progress::Convergence(campaign.convergence()));
                campaign.running = Some(campaign.next_run(&self.problem.program, runs));
                self.counters.runs += 1;
            }
            if let Some(verdict) = campaign.finish_run(cx, &self.problem, &mut self.counters)? {
                return Ok(verdict);
            }
        }
    }

    /// Runs until the program has ended for all failures of allocations, or a run cannot go on.
    fn run_without_inputs(&mut self, cx: &mut Cx) -> Result<End, Stop> {
        let Enumeration { machine, sampler, allocations } = match &mut self.deterministic {
            Some(runs) => runs,
            none => none.insert(Enumeration {
                machine: self.problem.interpreter(Storage::Poison, false)?,
                sampler: ProgressSampler::default(),
                allocations: Allocations::new(Arc::clone(&self.problem.program)),
            }),
        };
        loop {
            cx.check()?;
            // Check for a recurring state at exponentially growing intervals.
            let slices = sampler.next_slice();
            let end = if slices.is_power_of_two() {
                machine.run_watching(allocations, SLICE)
            } else {
                machine.run(allocations, SLICE)
            };
            match end {
                Some(End::Returned | End::Halted(_) | End::Diverges) if allocations.backtrack() => {
                    machine.reset()
                }
                // The fuzzer may still find errors on the other runs.
                Some(
                    End::Undefined(edge, _) | End::Unsupported(edge) | End::Exhausted(edge, _),
                ) if self.options.random && !allocations.taken().is_empty() => {
                    return Ok(End::NeedsInput(edge));
                }
                Some(end) => return Ok(end),
                None => {}
            }
            let convergence =
                if slices < LONG_RUN { Convergence::Converging } else { Convergence::Unknown };
            cx.report(&Progress::Convergence(convergence));
            sampler.sample(cx, &self.problem.program, machine, 0);
        }
    }
}

impl Campaign {
    fn new(problem: &Problem, options: FuzzerOptions) -> Result<Self, Stop> {
        Ok(Self {
            machine: problem.interpreter(Storage::Inputs, true)?,
            constants: Rc::new(Dictionary::of(&problem.program)),
            random: Pcg64Mcg::seed_from_u64(options.seed),
            lengths: RestartSchedule::new(options.max_length, InputGenerator::SEEDS),
            corpus: Vec::new(),
            kept: 0,
            blocked: 0,
            covered_at: 0,
            running: None,
        })
    }

    fn convergence(&self) -> Convergence {
        let plateau = self.covered_at.saturating_mul(PLATEAU_FACTOR).max(MIN_PLATEAU);
        let grows = self.lengths.spent() < plateau || self.lengths.is_rising();
        if grows { Convergence::Unknown } else { Convergence::Diverging }
    }

    /// Resets the interpreter and selects the next run's length and inputs.
    fn next_run(&mut self, program: &Arc<Program>, runs: u64) -> Run {
        let length = self.lengths.next();
        let number = self.lengths.retry_seed().unwrap_or(runs);

        let seed = Pcg64Mcg::seed_from_u64(self.random.next_u64());
        let mut inputs = InputGenerator::new(program, &self.constants, number, seed);
        let parent = match self.corpus.len() {
            0 => None,
            // Newer corpus entries reach deeper into the program.
            n if self.random.random_range(0..4) == 0 => {
                Some(n - 1 - self.random.random_range(0..n.min(8)))
            }
            n if self.random.random_range(0..3) > 0 => Some(self.random.random_range(0..n)),
            _ => None,
        };
        if let Some(at) = parent
            && number > InputGenerator::SEEDS
            && !InputGenerator::sweeps(number)
        {
            inputs = inputs.mutating(&self.corpus[at]);
        }
        self.machine.reset();
        Run { inputs, length, left: length, end: None }
    }

    /// Completes the current run and updates the corpus. Returns a verdict if fuzzing should end.
    fn finish_run(
        &mut self,
        cx: &Cx,
        problem: &Problem,
        counters: &mut FuzzerCounters,
    ) -> Result<Option<Verdict>, Stop> {
        let run = self.running.as_mut().expect("the caller has started a run");
        while run.end.is_none() {
            cx.check()?;
            let slice = run.left.min(SLICE);
            run.end = self.machine.run(&mut run.inputs, slice);
            run.left -= slice;
            if run.left == 0 {
                break;
            }
        }
        let values = &run.inputs.values[..];
        match &run.end {
            Some(End::Target(node)) if !problem.facts.is_open(*node) => {
                // The interpreter stops there, which matters unless executions end there anyway.
                if !problem.program.node(*node).leaving.is_empty() || !run.inputs.read_input() {
                    self.machine = problem.interpreter(Storage::Inputs, true)?;
                }
            }
            Some(End::Target(node)) => {
                let memory = run.inputs.bytes.iter().copied().collect();
                match problem.confirm(cx, *node, values, memory, u64::MAX)? {
                    found @ Verdict::False(_) => return Ok(Some(found)),
                    Verdict::True | Verdict::Unknown(_) => counters.failed += 1,
                }
            }
            None => counters.cut += 1,
            Some(end @ (End::Returned | End::Halted(_))) if !run.inputs.read_input() => {
                return Ok(Some(problem.inconclusive(end)));
            }
            Some(End::Returned | End::Halted(_) | End::Diverges | End::NeedsInput(_)) => {}
            Some(end) => {
                counters.failed += 1;
                self.blocked += u64::from(matches!(end, End::Unsupported(_) | End::NeedsValue(..)));
                if !run.inputs.read_input() || self.blocked > MAX_BLOCKED {
                    return Ok(Some(problem.inconclusive(end)));
                }
            }
        }
        self.lengths.ended(run.length - run.left, run.end.is_none());
        let new = self.machine.take_newly_covered();
        if new > 0 {
            self.blocked = 0;
            self.covered_at = self.lengths.spent();
        }
        counters.branches += u64::from(new);
        let room = self.corpus.len() < MAX_CORPUS && self.kept + values.len() <= MAX_CORPUS_INPUTS;
        if new > 0 && room && !values.is_empty() {
            counters.kept += 1;
            self.kept += values.len();
            self.corpus.push(values.into());
        }
        self.running = None;
        Ok(None)
    }
}
