// SPDX-License-Identifier: Apache-2.0
//! A fuzzing campaign: chooses the inputs of each run, and learns from it.
//!
//! All work is measured in back edges and calls of the interpreter, so a campaign is reproducible.

use std::ops::RangeInclusive;
use std::rc::Rc;

use cfa::EdgeId;
use cfa_interp::{End, Interpreter, Storage};
use cfa_replay::RunInputs;
use cpa_core::{Convergence, Cx, Stop, Verdict};
use indexmap::IndexMap;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::FxBuildHasher;
use steps::Cost;

use super::corpus::{self, Corpus, Entry};
use super::dictionary::Dictionary;
use super::frontier::{self, Frontier, Solution};
use super::generation::{InputGenerator, Vocabulary, reads_text};
use super::mutation::Mutator;
use super::restarts::RestartSchedule;
use super::test_case::{Position, Source, TestCase};
use super::triage::Triage;
use super::{FuzzerCounters, FuzzerOptions};
use crate::progress::SLICE;
use crate::verdicts::Problem;

/// Choosing the inputs of a run of the fuzzer.
const FUZZING_RUN_COST: Cost = Cost::new(210);
/// An input of a run of the fuzzer.
const FUZZING_INPUT_COST: Cost = Cost::new(130);

/// The number of runs since the last new branch that may be blocked by something unsupported or
/// unmodelled before the campaign ends.
const MAX_BLOCKED: u64 = 100_000;
/// One in so many of the runs with unmodelled values is tested for its dependence on them.
const SAMPLED_RUNS: u64 = 64;
/// How many times a blocked run counts if it has read only unmodelled values, since no input can
/// then avoid these values.
const WEIGHT_WITHOUT_INPUTS: u64 = 100;
/// The fixed overhead that is charged for each run, in back edges of the interpreter.
const RUN_WORK: u64 = 50;
/// A campaign counts as converging until its total work reaches this multiple of the work done when
/// the latest new branch was found. It may count as diverging from `PLATEAU_FACTOR` times the work
/// done when a branch last got a new hit count.
const GROWTH_FACTOR: u64 = 4;
const PLATEAU_FACTOR: u64 = 8;
/// The work below which a campaign always counts as converging.
const MIN_WORK: u64 = 1 << 16;
/// The runs get this multiple of the work of tracing and solving.
const RUNS_PER_SOLVING: u64 = 3;
/// The most test cases that wait to be traced.
const MAX_UNTRACED: usize = 256;
/// The sizes at which a stream of bytes is mutated as a buffer, measured as the bytes that a
/// complete run has used. Small mutations of a longer stream achieve little.
const BUFFER_SIZES: RangeInclusive<usize> = 4..=1 << 12;
/// A mutant may run this many times as long as its parent, whatever the restart schedule says.
const MUTANT_FACTOR: u64 = 8;

/// The statistics of an input stream that is mutated as a buffer of bytes.
#[derive(Default)]
struct Buffer {
    /// The most bytes that a run has used.
    longest: usize,
    /// The number of mutations of this buffer that have been tried.
    trials: u64,
    successes: u64,
}

/// Where the inputs of a run come from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// Random values, which make up all inputs or replace some values of a test case. The restart
    /// schedule limits the run.
    Generated,
    /// A mutation of the buffer of this edge.
    Mutated(EdgeId),
    /// Inputs that the solver found for an untaken branch; see [`Solution::matches_byte`].
    Solved { matches_byte: bool },
}

/// A run that has yet to start or to end.
struct Run {
    inputs: InputGenerator,
    origin: Origin,
    /// The number of back edges and calls after which the run is cut off.
    limit: u64,
    /// How the run has ended, if it has. Kept so that an interrupted confirmation can be repeated.
    end: Option<End>,
}

pub(super) struct Campaign {
    machine: Interpreter,
    vocabulary: Rc<Vocabulary>,
    random: Pcg64Mcg,
    lengths: RestartSchedule,
    max_length: u64,
    corpus: Corpus,
    buffers: IndexMap<EdgeId, Buffer, FxBuildHasher>,
    frontier: Frontier,
    /// The test cases that wait for concolic tracing, the next one last.
    untraced: Vec<Rc<Entry>>,
    suggested: Vec<Run>,
    /// The number of generated runs.
    generated: u64,
    /// The runs since the last new branch that ended at something unsupported or unmodelled, and an
    /// estimate of those that depend on unmodelled values.
    blocked: u64,
    triage: Triage,
    /// The total work of all runs so far.
    work: u64,
    covered_at: u64,
    counted_at: u64,
    /// An interrupted run.
    running: Option<Run>,
    counters: FuzzerCounters,
}

impl Campaign {
    pub(super) fn new(problem: &Problem, options: FuzzerOptions) -> Result<Self, Stop> {
        let mut machine = problem.interpreter(Storage::Inputs, true)?;
        machine.reset();
        let program = problem.program.clone();
        let (dictionary, sources) =
            (Dictionary::of(&program, &machine), Source::of_edges(&program));
        let reads_text = reads_text(&program, &sources);
        let mut lengths = RestartSchedule::new(options.max_length, InputGenerator::SEEDS);
        lengths.is_endless = !program.options.firmware.device_memory.is_empty();
        Ok(Self {
            triage: Triage::new(&machine),
            machine,
            vocabulary: Rc::new(Vocabulary { program, dictionary, sources, reads_text }),
            random: Pcg64Mcg::seed_from_u64(options.seed),
            lengths,
            max_length: options.max_length,
            corpus: Corpus::default(),
            buffers: IndexMap::default(),
            frontier: Frontier::default(),
            untraced: Vec::new(),
            suggested: Vec::new(),
            generated: 0,
            blocked: 0,
            work: 0,
            covered_at: 0,
            counted_at: 0,
            running: None,
            counters: FuzzerCounters::default(),
        })
    }

    pub(super) fn counters(&self) -> FuzzerCounters {
        let (kept, queries) = (self.corpus.len() as u64, self.frontier.queries);
        FuzzerCounters { kept, queries, ..self.counters }
    }

    /// The number of runs so far; `None` while a run is unfinished.
    pub(super) fn finished_runs(&self) -> Option<u64> {
        self.running.is_none().then_some(self.counters.runs)
    }

    pub(super) fn convergence(&self) -> Convergence {
        if self.work < MIN_WORK || self.work / GROWTH_FACTOR < self.covered_at {
            Convergence::Converging
        } else if self.work / PLATEAU_FACTOR < self.counted_at || self.lengths.is_rising() {
            Convergence::Unknown
        } else {
            Convergence::Diverging
        }
    }

    /// Does or completes one run. Returns a verdict if fuzzing should end.
    pub(super) fn step(&mut self, cx: &Cx, problem: &Problem) -> Result<Option<Verdict>, Stop> {
        self.start_run(cx)?;
        let verdict = self.finish_run(cx, problem)?;
        if verdict.is_none() {
            let run = self.running.take().expect("a run has been started");
            self.learn(&run);
        }
        Ok(verdict)
    }

    /// Does one run, however it ends. Returns the inputs of the run, and whether the run has taken
    /// a new branch or reached a new hit count for a branch.
    pub(super) fn sample(&mut self, cx: &Cx, problem: &Problem) -> Result<(RunInputs, bool), Stop> {
        self.start_run(cx)?;
        self.finish_run(cx, problem)?;
        let run = self.running.take().expect("a run has been started");
        self.learn(&run);
        Ok((run.inputs.read(), self.counted_at == self.work))
    }

    fn start_run(&mut self, cx: &Cx) -> Result<(), Stop> {
        if self.running.is_none() {
            self.expand_frontier(cx)?;
            self.running = Some(self.next_run());
            self.counters.runs += 1;
            self.machine.reset();
        }
        Ok(())
    }

    fn fork(&mut self) -> Pcg64Mcg {
        Pcg64Mcg::from_rng(&mut self.random)
    }

    fn replaying(&mut self, case: TestCase) -> InputGenerator {
        let random = self.fork();
        InputGenerator::replaying(&self.vocabulary, case, random)
    }

    /// The length limit that a mutant of an entry gets at least.
    fn limit_after(&self, parent: &Entry) -> u64 {
        let length = parent.length.unwrap_or(0).saturating_mul(MUTANT_FACTOR);
        length.max(RestartSchedule::SHORTEST).min(self.max_length)
    }

    fn next_run(&mut self) -> Run {
        if let Some(run) = self.suggested.pop() {
            return run;
        }
        let parent = self.corpus.select(&mut self.random, RUN_WORK);
        let parent = parent.filter(|_| self.generated > InputGenerator::SEEDS);
        if let Some(parent) = &parent {
            if self.untraced.is_empty() && parent.operands.get().is_none() {
                self.untraced.push(Rc::clone(parent));
            }
            if parent.length.is_some()
                && self.random.random_range(0..16) > 0
                && let Some(edge) = self.choose_buffer()
            {
                return self.mutant(parent, edge);
            }
        }
        let mut limit = self.lengths.next();
        let number = self.lengths.retry_seed().unwrap_or(self.generated);
        self.generated += 1;
        let random = self.fork();
        let mut inputs = InputGenerator::new(&self.vocabulary, number, random);
        if let Some(parent) = parent
            && number > InputGenerator::SEEDS
            && !InputGenerator::sweeps(number)
            && self.random.random_range(0..4) > 0
        {
            inputs = inputs.mutating(&parent.case);
            limit = limit.max(self.limit_after(&parent));
        }
        Run { inputs, origin: Origin::Generated, limit, end: None }
    }

    /// Randomly picks the input edge whose buffer is mutated next, weighted by the success rate of
    /// its earlier mutations.
    fn choose_buffer(&mut self) -> Option<EdgeId> {
        let rate = |it: &Buffer| (it.successes + 1) as f64 / (it.trials + 1) as f64;
        let mut left = self.buffers.values().map(rate).sum::<f64>() * self.random.random::<f64>();
        let (&edge, _) = self.buffers.iter().find(|(_, buffer)| {
            left -= rate(buffer);
            left <= 0.0
        })?;
        Some(edge)
    }

    fn mutant(&mut self, parent: &Entry, edge: EdgeId) -> Run {
        let donor = self.corpus.sample(&mut self.random).map(|case| case.buffer(edge));
        let mutator = Mutator {
            bytes: parent.case.buffer(edge),
            donor: donor.unwrap_or_default(),
            operands: parent.operands.get().map_or(&[], Vec::as_slice),
            dictionary: &self.vocabulary.dictionary,
            random: &mut self.random,
        };
        let mut bytes = mutator.havoc();
        // The program may reject a buffer that is longer than all before.
        bytes.truncate(self.buffers[&edge].longest + usize::from(self.random.random_ratio(1, 32)));
        let mut case = parent.case.clone();
        case.set_buffer(edge, &bytes);
        let limit = self.limit_after(parent);
        Run { inputs: self.replaying(case), origin: Origin::Mutated(edge), limit, end: None }
    }

    /// Traces a test case and solves for the untaken branches along its path, if solving has not
    /// used up its share of the work.
    fn expand_frontier(&mut self, cx: &Cx) -> Result<(), Stop> {
        let is_due = self.generated > InputGenerator::SEEDS
            && self.suggested.is_empty()
            && self.frontier.work * RUNS_PER_SOLVING < self.work;
        let Some(entry) = self.untraced.pop_if(|_| is_due) else { return Ok(()) };
        let mut inputs = self.replaying(entry.case.clone());
        let sources = &self.vocabulary.sources;
        let is_symbolic = |edge: EdgeId| {
            matches!(sources[edge.index()], Source::Bytes | Source::Number | Source::Uninitialised)
        };
        self.machine.reset();
        let trace = self.machine.trace(&mut inputs, &is_symbolic);
        self.frontier.work += trace.instructions + RUN_WORK;
        entry.operands.get_or_init(|| frontier::operands(&trace));
        for solution in self.frontier.expand(cx, &trace)? {
            let case = self.apply(&solution, &entry.case, &inputs.positions);
            let origin = Origin::Solved { matches_byte: solution.matches_byte };
            let (inputs, limit) = (self.replaying(case), self.limit_after(&entry));
            self.suggested.push(Run { inputs, origin, limit, end: None });
        }
        Ok(())
    }

    /// A copy of `case` with the inputs of `solution`. A buffer grows if its last byte has been
    /// matched, so that the next byte can be matched too.
    fn apply(
        &self,
        solution: &Solution,
        case: &TestCase,
        positions: &[Option<Position>],
    ) -> TestCase {
        let mut case = case.clone();
        for &(request, value) in &solution.inputs {
            let Some(&Some(Position { edge, index })) = positions.get(request) else { continue };
            let Some(stream) = case.streams.get_mut(&edge) else { continue };
            stream.values.get_mut(index).into_iter().for_each(|old| *old = value);
            let has_room = self.buffers.get(&edge).is_some_and(|it| index + 1 < it.longest);
            if solution.matches_byte && index + 1 == stream.values.len() && has_room {
                case.set_buffer(edge, &[case.buffer(edge), vec![value as u8]].concat());
            }
        }
        case
    }

    /// Completes the current run. Returns a verdict if fuzzing should end.
    fn finish_run(&mut self, cx: &Cx, problem: &Problem) -> Result<Option<Verdict>, Stop> {
        let run = self.running.as_mut().expect("a run has been started");
        loop {
            if matches!(run.end, Some(End::Target(node)) if !problem.facts.is_open(node)) {
                self.machine.pass_target();
                run.end = None;
            }
            let left = run.limit.saturating_sub(self.machine.jumps());
            if run.end.is_some() || left == 0 {
                break;
            }
            cx.check()?;
            run.end = self.machine.run(&mut run.inputs, left.min(SLICE));
        }
        match &run.end {
            Some(End::Target(node)) => {
                let verdict = self.triage.confirm(cx, problem, &run.inputs, *node, self.work)?;
                if verdict.is_some() {
                    return Ok(verdict);
                }
                self.counters.failed += 1;
            }
            None => self.counters.cut += 1,
            Some(end @ (End::Returned | End::Halted(_))) if !run.inputs.read_input() => {
                return Ok(Some(problem.inconclusive(end)));
            }
            Some(End::Returned | End::Halted(_) | End::Diverges | End::NeedsInput(_)) => {}
            Some(end) => {
                self.counters.failed += 1;
                self.blocked += u64::from(matches!(end, End::Unsupported(_) | End::NeedsValue(..)));
                if !run.inputs.read_input() || self.blocked > MAX_BLOCKED {
                    return Ok(Some(problem.inconclusive(end)));
                }
            }
        }
        if run.inputs.unmodelled > 0
            && run.end.is_some()
            && self.counters.runs.is_multiple_of(SAMPLED_RUNS)
            && let Some(edge) = self.triage.first_need(problem, &run.inputs)
        {
            let weight = if run.inputs.read_only_unmodelled() { WEIGHT_WITHOUT_INPUTS } else { 1 };
            self.blocked += SAMPLED_RUNS * weight;
            if self.blocked > MAX_BLOCKED {
                let var = problem.program.edge(edge).op.written();
                return Ok(Some(problem.inconclusive(&End::NeedsValue(edge, var))));
            }
        }
        Ok(None)
    }

    /// Updates the corpus and the schedules after a run.
    fn learn(&mut self, Run { inputs, origin, end, .. }: &Run) {
        steps::charge(FUZZING_INPUT_COST, inputs.positions.len());
        steps::charge(FUZZING_RUN_COST, 1);
        let jumps = self.machine.jumps();
        let (length, work) = (end.as_ref().map(|_| jumps), jumps + RUN_WORK);
        self.work += work;
        let run = corpus::Run { inputs, coverage: self.machine.coverage(), length, work };
        let addition = self.corpus.observe(&run);
        let is_novel = addition.as_ref().is_some_and(|addition| addition.has_new_count);
        let mut to_trace = None;
        match *origin {
            Origin::Generated => self.lengths.ended(work, end.is_none()),
            Origin::Mutated(edge) => {
                self.buffers[&edge].trials += 1;
                self.buffers[&edge].successes += u64::from(is_novel);
            }
            Origin::Solved { matches_byte } => {
                to_trace = matches_byte.then(|| self.corpus.entry(&run))
            }
        }
        for (&edge, stream) in &inputs.case.streams {
            if stream.source == Source::Bytes
                && end.is_some()
                && BUFFER_SIZES.contains(&stream.used)
            {
                let buffer = self.buffers.entry(edge).or_default();
                buffer.longest = buffer.longest.max(stream.used);
            }
        }
        if is_novel {
            self.counted_at = self.work;
        }
        if let Some(addition) = addition.filter(|addition| addition.branches > 0) {
            self.counters.branches += addition.branches;
            self.blocked = 0;
            self.covered_at = self.work;
            to_trace = Some(addition.entry).filter(|_| !inputs.has_fault);
        }
        self.untraced.extend(to_trace);
        if self.untraced.len() > MAX_UNTRACED {
            self.untraced.remove(0);
        }
    }
}
