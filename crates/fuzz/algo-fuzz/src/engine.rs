// SPDX-License-Identifier: Apache-2.0
//! The campaign as an engine of a search, in the [modelled world](crate::modelled).
//!
//! A failure there is only a candidate: its choices are [replayed](crate::replay) on the program,
//! which decides whether they reach a target. So are the runs that cover new code, since the program
//! has a few guards that the machine lacks, and its interpreter skips long affine loops.

mod threads;

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{NodeId, Program};
use cpa_core::{
    Assurance, Cx, Engine, Facts, Outcome, Progress, Reason, Statistics, Stop, Verdict,
};
use module_interp::RunInputs;
use module_interp::threads::{AllSchedulesTried, Runner};
use program_interp::{Dependence, End, Interpreter, PossibleViolation, is_unmodelled};
use rustc_hash::FxHashMap;
use steps::{Steps, Stopwatch};
use test_case::TestCase;

use crate::enumeration::{Enumeration, reason};
use crate::findings::{Symptom, symptom};
use crate::replay::{self, Transcript};
use crate::{Campaign, Finding, Plan};

/// Replays that are not certain to be needed get one in this many steps.
const REPLAY_SHARE: u32 = 4;
/// One run in so many is replayed, to see whether it is *blocked*: it ends at something unsupported, or
/// depends on something unmodelled. The search gives up after `MAX_BLOCKED` such samples without progress.
const SAMPLED_RUNS: u64 = 256;
const MAX_BLOCKED: u64 = 400;
/// How many samples a blocked run counts as if it has read no input that could avoid the obstacle.
const WEIGHT_WITHOUT_INPUTS: u64 = 100;

/// A run with threads that fails no check is replayed only up to this length, in instructions.
const MAX_FOLLOWED_WORK: u64 = 60_000;

/// Configuration of the [`Fuzzer`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FuzzerOptions {
    /// Whether the program has threads, and violations after their start are wanted.
    pub follows_threads: bool,
    /// The number of runs after which fuzzing ends; 0 for no limit.
    pub max_runs: u64,
    /// The approximate maximum length of a run, in iterations of loops.
    pub max_length: u64,
    /// The approximate limit on the memory of a program without inputs, in bytes.
    pub max_bytes: usize,
    /// The seed of the random generator.
    pub seed: u64,
}

impl Default for FuzzerOptions {
    fn default() -> Self {
        let (max_length, max_bytes) = (Plan::MAX_LENGTH, replay::MAX_BYTES);
        Self { follows_threads: false, max_runs: 0, max_length, max_bytes, seed: 1 }
    }
}

/// Decides programs without inputs by executing them, and fuzzes all others. Resumable.
pub struct Fuzzer {
    problem: Problem,
    options: FuzzerOptions,
    /// The executions without inputs, until fuzzing starts.
    enumeration: Option<Enumeration>,
    search: Option<Search>,
    verdict: Option<Verdict>,
}

struct Problem {
    program: Arc<Program>,
    facts: Facts,
}

impl Fuzzer {
    /// Prepares a search for an execution that reaches one of `targets`.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>, options: FuzzerOptions) -> Self {
        let problem = Problem { program, facts: Facts::new(targets) };
        Self { problem, options, enumeration: None, search: None, verdict: None }
    }

    fn decide(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        cx.check()?;
        let Problem { program, facts } = &self.problem;
        if let Some(search) = &mut self.search {
            return search.run(cx, &self.problem, self.options);
        }
        let enumeration = self.enumeration.get_or_insert_with(|| {
            Enumeration::new(program, &facts.open(), self.options.max_bytes)
        });
        let (end, values) = (enumeration.run(cx)?, enumeration.choices());
        self.enumeration = None;
        let has_choices =
            matches!(end, End::NeedsInput(_) | End::NeedsValue(..)) || !values.is_empty();
        match end {
            End::Returned | End::Halted(_) | End::Diverges => Ok(Verdict::True),
            End::Target(target) => {
                self.problem.confirm(cx, target, RunInputs { values, ..RunInputs::default() })
            }
            _ if has_choices || self.options.follows_threads => {
                let search = self.search.insert(Search::new(&self.problem, self.options)?);
                search.run(cx, &self.problem, self.options)
            }
            _ => Ok(Verdict::Unknown(reason(&end, program))),
        }
    }
}

impl Engine for Fuzzer {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let Problem { program, facts } = &self.problem;
        let result = match self.verdict.take() {
            Some(Verdict::False(run)) if !facts.is_open(run.end(program)) => self.decide(cx),
            Some(verdict) => Ok(verdict),
            None => self.decide(cx),
        };
        self.verdict = result.as_ref().ok().cloned();
        let verdict = result.unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        Outcome::conclude(verdict, Assurance::full(), self.problem.program.assumptions.clone())
    }

    fn share(&mut self, facts: &Facts) {
        self.problem.facts = facts.clone();
    }

    fn is_incremental(&self) -> bool {
        true
    }

    fn statistics(&self) -> Statistics {
        let report = self.search.as_ref().map(|it| it.campaign.report()).unwrap_or_default();
        Statistics::default()
            .with("Number of fuzzing runs", report.runs)
            .with("Size of the fuzzing corpus", report.corpus.len())
            .with("Number of covered blocks", report.blocks.0)
            .with("Conditions solved for by the fuzzer", report.queries)
    }
}

impl Problem {
    /// FALSE if replay confirms that the inputs lead to `target`, otherwise unknown. If they do so
    /// for certain unmodelled values, the first such run is published as a possible violation.
    fn confirm(&self, cx: &Cx, target: NodeId, inputs: RunInputs) -> Result<Verdict, Stop> {
        let unconfirmed = |reason| Ok(Verdict::Unknown(Reason::Unconfirmed(reason)));
        let Some(run) = replay::counterexample(cx, &self.program, target, inputs)? else {
            return unconfirmed("the inputs do not reproduce the error".into());
        };
        let Err(error) = program_interp::replay(&self.program, &run, target) else {
            return Ok(Verdict::False(run));
        };
        if !self.has_possible_violation(target)
            && let Some(possible) = error.possible_violation(run)
        {
            self.facts.publish(Arc::new(possible));
        }
        unconfirmed(error.to_string())
    }

    /// Whether some engine has published a possible violation that ends at `target`.
    fn has_possible_violation(&self, target: NodeId) -> bool {
        let mut known = self.facts.results::<PossibleViolation>();
        known.any(|possible| possible.run.end(&self.program) == target)
    }
}

/// A campaign, and the replays of its runs.
struct Search {
    campaign: Campaign,
    interpreter: Interpreter,
    /// The findings that have yet to be replayed, the next one last.
    findings: Vec<Finding>,
    /// How often each failure has been replayed in vain.
    misses: FxHashMap<Symptom, u32>,
    /// The failures for which the campaign is not looking, since their latest replay was in vain.
    suspended: Vec<Symptom>,
    /// How often the confirmation of each target has been asked for.
    attempts: FxHashMap<NodeId, u32>,
    steps: Steps,
    replay_steps: Steps,
    /// The number of runs at the latest sample, and the weight of the blocked samples.
    sampled_at: u64,
    blocked: u64,
}

impl Search {
    fn new(Problem { program, facts }: &Problem, options: FuzzerOptions) -> Result<Self, Stop> {
        let (plan, open) = Plan::modelled(program, &facts.open());
        let plan = Plan { max_length: options.max_length, seed: options.seed, ..plan };
        let mut campaign = Campaign::new(&Cx::unlimited(), &plan)
            .map_err(|_| Stop::GaveUp("the static initialisers cannot be executed".into()))?;
        campaign.aim_at(open);
        Ok(Self {
            campaign,
            interpreter: replay::interpreter(program, &facts.open()),
            findings: Vec::new(),
            misses: FxHashMap::default(),
            suspended: Vec::new(),
            attempts: FxHashMap::default(),
            steps: Steps::ZERO,
            replay_steps: Steps::ZERO,
            sampled_at: 0,
            blocked: 0,
        })
    }

    fn run(
        &mut self,
        cx: &mut Cx,
        problem: &Problem,
        options: FuzzerOptions,
    ) -> Result<Verdict, Stop> {
        let FuzzerOptions { follows_threads, max_runs, .. } = options;
        let mut runner =
            follows_threads.then(|| Runner::new(&problem.program, &problem.facts.open()));
        loop {
            cx.check()?;
            if runner.is_some() && problem.facts.results::<AllSchedulesTried>().next().is_some() {
                // What happens before the first thread is left, where more faults are checked.
                runner = None;
            }
            let watch = Stopwatch::start();
            if let Some(verdict) = self.replay_next(cx, problem, &mut runner)? {
                return Ok(verdict);
            }
            self.replay_steps += watch.elapsed();
            if (1..=self.campaign.runs()).contains(&max_runs) {
                let why = format!("no error was found in {max_runs} executions");
                return Ok(Verdict::Unknown(Reason::Stopped(Stop::GaveUp(why))));
            }
            cx.report(&Progress::Convergence(self.campaign.convergence()));
            self.campaign.take_turn();
            self.steps += watch.elapsed();
        }
    }

    /// Replays the new findings, and other runs as far as their share allows. Returns the verdict if
    /// fuzzing is to end.
    fn replay_next(
        &mut self,
        cx: &mut Cx,
        problem: &Problem,
        runner: &mut Option<Runner<'_>>,
    ) -> Result<Option<Verdict>, Stop> {
        self.findings.extend(self.campaign.take_findings().into_iter().rev());
        // A finding stays for as long as it earns violations, since its run may reach several targets.
        while let Some(finding) = self.findings.last().cloned() {
            let key = symptom(&finding.failure);
            let verdict = match runner {
                Some(runner) if !finding.failure.turns.is_empty() => {
                    self.follow_finding(cx, problem, runner, finding)?
                }
                _ => self.replay_finding(cx, problem, finding)?,
            };
            if let Some(verdict) = verdict {
                return Ok(Some(verdict));
            }
            self.findings.pop();
            *self.misses.entry(key).or_default() += 1;
            self.suspended.push(key);
        }
        if self.replay_steps * REPLAY_SHARE > self.steps {
            return Ok(None);
        }
        if let Some((case, work)) = self.campaign.replay_queue().pop() {
            self.blocked = 0;
            let transcript = self.campaign.transcript(&case, work);
            if let (Some(End::Target(target)), inputs) =
                self.replay(cx, problem, &transcript, &case)?
                && self.is_worth_confirming(problem, target, &inputs)
                && let verdict @ Verdict::False(_) = problem.confirm(cx, target, inputs)?
            {
                self.campaign.replay_queue().push((case, work));
                return Ok(Some(verdict));
            }
            // The machine sees neither a deadlock of only some threads, nor all races.
            if let Some(runner) = runner
                && work <= MAX_FOLLOWED_WORK
                && let Some(run) = self.follow(cx, problem, runner, &case, work)
            {
                self.campaign.replay_queue().push((case, work));
                return Ok(Some(Verdict::False(run)));
            }
        } else if runner.is_none() && self.campaign.runs() >= self.sampled_at + SAMPLED_RUNS {
            self.sampled_at = self.campaign.runs();
            cx.report(&Progress::Executed { runs: self.sampled_at, jumps: 0, loops: Vec::new() });
            return self.sample(cx, problem);
        } else if let Some(least_missed) =
            (0..self.suspended.len()).min_by_key(|&at| self.misses[&self.suspended[at]])
            && u64::from(self.misses[&self.suspended[least_missed]]).pow(2) <= self.campaign.runs()
        {
            self.campaign.reconsider(self.suspended.swap_remove(least_missed));
        }
        Ok(None)
    }

    /// FALSE if the choices of a finding are a counterexample. It is minimised if it remains one.
    fn replay_finding(
        &mut self,
        cx: &Cx,
        problem: &Problem,
        mut finding: Finding,
    ) -> Result<Option<Verdict>, Stop> {
        let (end, inputs) = self.replay(cx, problem, &finding.choices, &finding.case)?;
        let Some(End::Target(target)) = end else { return Ok(None) };
        if !self.is_worth_confirming(problem, target, &inputs) {
            return Ok(None);
        }
        self.campaign.minimise(&mut finding);
        let (new_end, fewer) = self.replay(cx, problem, &finding.choices, &finding.case)?;
        let is_new = fewer.values != inputs.values || fewer.memory != inputs.memory;
        let minimised = (new_end == end && is_new).then_some(fewer);
        for inputs in minimised.into_iter().chain([inputs]) {
            match problem.confirm(cx, target, inputs) {
                Ok(Verdict::True | Verdict::Unknown(_)) => {}
                result => {
                    self.attempts.remove(&target);
                    return result.map(Some);
                }
            }
        }
        Ok(None)
    }

    /// Whether to confirm a run, which costs as much as many runs. One possible violation is enough
    /// for each target, and attempts that keep failing become ever rarer.
    fn is_worth_confirming(
        &mut self,
        problem: &Problem,
        target: NodeId,
        inputs: &RunInputs,
    ) -> bool {
        if problem.has_possible_violation(target)
            && let Dependence::Needs(_) =
                self.interpreter.dependence(&problem.program, inputs, Some(target))
        {
            return false;
        }
        let attempts = self.attempts.entry(target).or_default();
        *attempts += 1;
        attempts.is_power_of_two()
    }

    /// Replays a run up to the first target that is still open.
    fn replay(
        &mut self,
        cx: &Cx,
        Problem { program, facts }: &Problem,
        transcript: &Transcript,
        case: &TestCase,
    ) -> Result<(Option<End>, RunInputs), Stop> {
        loop {
            match transcript.replay(cx, &mut self.interpreter, program, case)? {
                (Some(End::Target(target)), _) if !facts.is_open(target) => {
                    self.interpreter = replay::interpreter(program, &facts.open());
                }
                replayed => return Ok(replayed),
            }
        }
    }

    /// Replays the latest run of the campaign. Returns the verdict if that run is a counterexample,
    /// or if too many runs are blocked.
    fn sample(&mut self, cx: &Cx, problem: &Problem) -> Result<Option<Verdict>, Stop> {
        let (case, program) = (self.campaign.latest_case(), &problem.program);
        // Runs fill unmodelled memory with zeros, but a possible violation may need other contents.
        let noise_seed = Some(self.sampled_at);
        let transcript = Transcript { noise_seed, ..self.campaign.transcript(&case, 0) };
        let (end, inputs) = self.replay(cx, problem, &transcript, &case)?;
        let is_havoc = |&edge: &_| matches!(program.edge(edge).op, cfa::Op::Havoc { .. });
        let havocs = || inputs.values.iter().map(|&(edge, _)| edge).filter(is_havoc);
        let has_inputs =
            havocs().any(|it| !is_unmodelled(program, it)) || !inputs.memory.is_empty();
        let obstacle = match end {
            Some(End::Target(target))
                if self.is_worth_confirming(problem, target, &inputs)
                    && let verdict @ Verdict::False(_) =
                        problem.confirm(cx, target, inputs.clone())? =>
            {
                return Ok(Some(verdict));
            }
            Some(end @ (End::Unsupported(_) | End::NeedsValue(..))) => end,
            Some(_)
                if havocs().any(|edge| is_unmodelled(program, edge))
                    && let Dependence::Needs(needs) =
                        self.interpreter.dependence(program, &inputs, None) =>
            {
                End::NeedsValue(needs[0].edge, program.edge(needs[0].edge).op.written())
            }
            Some(end) if !has_inputs => end,
            _ => return Ok(None),
        };
        let is_exhausted = problem.facts.results::<AllSchedulesTried>().next().is_some();
        self.blocked += if has_inputs && !is_exhausted { 1 } else { WEIGHT_WITHOUT_INPUTS };
        let gives_up = self.blocked > MAX_BLOCKED || self.campaign.is_stale();
        Ok(gives_up.then(|| Verdict::Unknown(reason(&obstacle, program))))
    }
}

/// The inputs of up to `count` executions that cover much of `program`, from a campaign of about
/// `options.max_runs` runs. Those that have covered new code come first. If the budget of `cx` is
/// exhausted, returns fewer executions, but at least one.
pub fn sample_runs(
    cx: &Cx,
    program: Arc<Program>,
    options: FuzzerOptions,
    count: usize,
) -> Vec<RunInputs> {
    let (problem, mut runs) = (Problem { program, facts: Facts::new([]) }, Vec::new());
    if let Ok(mut search) = Search::new(&problem, options) {
        let (campaign, mut others) = (&mut search.campaign, Vec::<Rc<TestCase>>::new());
        let fuzzing = cx.share(cx.left_of_share().unwrap_or(Steps::MAX) / 2);
        while campaign.runs() < options.max_runs && fuzzing.check().is_ok() && campaign.take_turn()
        {
            let failing = campaign.take_findings().into_iter().map(|it| Rc::new(it.case));
            others.splice(0..0, failing);
            others.extend(Some(campaign.latest_case()).filter(|case| !others.contains(case)));
        }
        let novel = std::mem::take(campaign.replay_queue()).into_iter().rev();
        for (case, work) in novel.chain(others.into_iter().map(|case| (case, 0))).take(count - 1) {
            let transcript = search.campaign.transcript(&case, work);
            let Ok((_, inputs)) = search.replay(cx, &problem, &transcript, &case) else { break };
            runs.push(inputs);
        }
    }
    runs.push(RunInputs::default());
    runs
}
