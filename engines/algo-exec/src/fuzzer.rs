// SPDX-License-Identifier: Apache-2.0
//! Coverage-guided fuzzing in the style of AFL (Zalewski, 2014).
//!
//! A first run without inputs decides deterministic programs; it is repeated for each way in which
//! allocations can fail. Other programs are run repeatedly with generated inputs.
//! Test cases that cover something new or come closer to a target join the corpus and are mutated,
//! and a solver looks for inputs that take the branches next to them. Fuzzing can only refute.

mod allocations;
mod campaign;
mod corpus;
mod dictionary;
mod frontier;
mod generation;
mod mutation;
mod restarts;
mod test_case;
mod text;
mod triage;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{NodeId, Program};
use cfa_interp::{End, Interpreter, Storage};
use cfa_replay::RunInputs;
use cpa_core::{Convergence, Cx, Engine, Facts, Outcome, Progress, Statistics, Stop, Verdict};

use self::allocations::Allocations;
use self::campaign::Campaign;
use crate::progress::{ProgressSampler, SLICE, report_runs};
use crate::verdicts::Problem;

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
    /// The number of solver queries for inputs that flip a branch.
    pub queries: u64,
}

/// The inputs of up to `count` runs that cover much of `program`, taken from a campaign of at most
/// `options.max_runs` runs. Runs that took new branches come first, latest first, followed by other
/// runs. If the budget of `cx` is exhausted, returns fewer runs, but at least one.
pub fn sample_runs(
    cx: &Cx,
    program: Arc<Program>,
    options: FuzzerOptions,
    count: usize,
) -> Vec<RunInputs> {
    let problem = Problem { program, facts: Facts::new([]), max_bytes: options.max_bytes };
    let (mut novel, mut others) = (Vec::new(), vec![RunInputs::default()]);
    if let Ok(mut campaign) = Campaign::new(&problem, options) {
        for _ in 0..options.max_runs {
            match campaign.sample(cx, &problem) {
                Ok((inputs, true)) => novel.push(inputs),
                Ok((inputs, false)) if others.len() < count && !inputs.values.is_empty() => {
                    others.push(inputs)
                }
                Ok(_) => {}
                Err(_) => break,
            }
        }
    }
    novel.into_iter().rev().chain(others).take(count).collect()
}

/// The state of the exhaustive execution of a program without inputs, whose runs differ only in
/// which allocations fail.
struct Enumeration {
    machine: Interpreter,
    sampler: ProgressSampler,
    allocations: Allocations,
}

/// Decides deterministic programs by executing them and fuzzes all others. Resumable.
pub struct Fuzzer {
    problem: Problem,
    options: FuzzerOptions,
    /// The runs without inputs, until fuzzing starts.
    deterministic: Option<Enumeration>,
    campaign: Option<Campaign>,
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
        let counters = self.counters();
        Statistics::default()
            .with("Number of fuzzing runs", counters.runs)
            .with("Inconclusive fuzzing runs", counters.failed)
            .with("Fuzzing runs cut off", counters.cut)
            .with("Size of the fuzzing corpus", counters.kept)
            .with("Number of covered branches", counters.branches)
            .with("Conditions solved for by the fuzzer", counters.queries)
    }
}

impl Fuzzer {
    /// Prepares a search for an execution that reaches one of `targets`.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>, options: FuzzerOptions) -> Self {
        let problem = Problem { program, facts: Facts::new(targets), max_bytes: options.max_bytes };
        Self { problem, options, deterministic: None, campaign: None, verdict: None }
    }

    /// The counters so far.
    pub fn counters(&self) -> FuzzerCounters {
        self.campaign.as_ref().map(Campaign::counters).unwrap_or_default()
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
                    return self.problem.confirm(cx, node, &values, BTreeMap::new());
                }
                End::NeedsInput(_) | End::NeedsValue(..) if self.options.random => {
                    self.deterministic = None;
                    self.campaign.insert(Campaign::new(&self.problem, self.options)?)
                }
                end => return Ok(self.problem.inconclusive(&end)),
            },
        };
        loop {
            if let Some(runs) = campaign.finished_runs() {
                if (1..=runs).contains(&self.options.max_runs) {
                    return Err(Stop::GaveUp(format!("no error was found in {runs} executions")));
                }
                report_runs(cx, runs);
                cx.report(&Progress::Convergence(campaign.convergence()));
            }
            if let Some(verdict) = campaign.step(cx, &self.problem)? {
                return Ok(verdict);
            }
        }
    }

    /// Executes the program once for each combination of failing allocations. Stops early if a run
    /// reaches a target or cannot go on, for example because it needs an input. Returns how the
    /// last run ended.
    fn run_without_inputs(&mut self, cx: &mut Cx) -> Result<End, Stop> {
        // Compiling a large program takes longer than a probe.
        cx.report(&Progress::Convergence(Convergence::Converging));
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
