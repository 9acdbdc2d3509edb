// SPDX-License-Identifier: Apache-2.0
//! The turns that the campaign takes if the program chooses nondeterministic values.
//!
//! Such a program has no samples, and often no end. So some runs start from nothing, with generated
//! values and a growing limit, and a run that is cut off may become a seed.

use std::cell::RefCell;
use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use cfa::{IntTy, Module};
use cfa_vm::{Pc, Resource};
use concrete_libc::{Ending, Generator};
use cpa_core::Convergence;
use indexmap::IndexMap;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::FxHashMap;
use steps::{Deadline, Steps, Stopwatch};
use test_case::{Part, Source, Stream, StreamId, TestCase};

use super::Campaign;
use crate::corpus::SeedId;
use crate::generation::RandomValues;
use crate::havoc::Havoc;
use crate::margins::{Margin, Margins};
use crate::restarts::RestartSchedule;

/// The instructions of one turn. Turns are short, since a state machine needs a long chain of seeds.
pub(super) const TURN_WORK: u64 = 60_000;
/// The instructions that count as one iteration of a loop, the unit of a [`RestartSchedule`].
const ITERATION_WORK: u64 = 24;
/// The least limit of a run, in instructions.
pub(super) const SHORTEST_WORK: u64 = RestartSchedule::SHORTEST * ITERATION_WORK;
/// Runs that start from nothing get one in so many steps: if the program reads no buffer, and if it does.
const GENERATION_SHARE: u32 = 2;
const GENERATION_SHARE_WITH_BUFFERS: u32 = 16;
/// Reducing margins gets one in this many steps.
const APPROACH_SHARE: u32 = 5;
/// With threads, one in so many mutants has another schedule.
const SCHEDULE_SHARE: u32 = 3;
/// The fewest bytes of a stream that is mutated like the contents of a file.
const MIN_BUFFER: usize = 4;
/// One in so many mutants of a buffer ends in noise, on which a decoder of compressed data gets far.
const NOISE_SHARE: u32 = 5;
/// The binary logarithms of the lengths of that noise.
const NOISE_EXPONENTS: std::ops::RangeInclusive<u32> = 3..=8;
/// Of the other mutants of a buffer, one in so many only rearranges known pieces.
const REARRANGEMENT_SHARE: u32 = 3;
/// The number of streams among which the most rewarding one is mutated: if the program reads no
/// buffer, and if it does.
const TOURNAMENT: usize = 3;
const TOURNAMENT_WITH_BUFFERS: usize = 7;
/// The fruitless mutations that the contents of an uninitialised object are taken to start with.
const HANDICAP: u32 = 200;
/// A campaign converges until its steps have grown by `GROWTH_FACTOR` since a run covered a new block,
/// and at least for `MIN_STEPS`. It may diverge from `PLATEAU_FACTOR` since the last new feature.
const GROWTH_FACTOR: u32 = 4;
const PLATEAU_FACTOR: u32 = 8;
const MIN_STEPS: Steps = Steps::mega(4);
/// A campaign is stale if its steps have grown by `STALE_FACTOR`, and then by `STALE_STEPS`, since the
/// last new feature.
const STALE_FACTOR: u32 = 16;
const STALE_STEPS: Steps = Steps::mega(200);

/// What mutating one stream has earned.
#[derive(Clone, Copy, Default)]
struct Earnings {
    trials: u32,
    successes: u32,
    /// Whether the solver has seen a run depend on the stream.
    is_relevant: bool,
    /// The most bytes that a mutated seed has had in the stream.
    longest: usize,
}

/// The test case that comes closest to one goal.
struct Approach {
    margin: Margin,
    case: Rc<TestCase>,
    /// The seed from which the test case descends.
    seed: SeedId,
    /// The turns since the margin last shrank.
    turns: u32,
}

pub(crate) struct Choosing {
    pub(super) values: Rc<RefCell<RandomValues>>,
    lengths: RestartSchedule,
    /// The number of runs that have started from nothing.
    generated: u64,
    earnings: FxHashMap<StreamId, Earnings>,
    has_buffers: bool,
    approaches: IndexMap<Pc, Approach>,
    generation_steps: Steps,
    approach_steps: Steps,
    /// The steps of the campaign at the latest new block, and at the latest new feature.
    covered_at: Steps,
    counted_at: Steps,
}

impl Choosing {
    /// The state for runs of at most `max_length` iterations.
    pub(super) fn new(module: &Module, max_length: u64, seed: u64) -> Self {
        let mut lengths = RestartSchedule::new(max_length, RandomValues::OPENING_RUNS);
        lengths.is_endless = !module.device_memory.is_empty();
        Self {
            values: Rc::new(RandomValues::new(module, Pcg64Mcg::seed_from_u64(!seed)).into()),
            lengths,
            generated: 0,
            earnings: FxHashMap::default(),
            has_buffers: false,
            approaches: IndexMap::new(),
            generation_steps: Steps::ZERO,
            approach_steps: Steps::ZERO,
            covered_at: Steps::ZERO,
            counted_at: Steps::ZERO,
        }
    }

    /// Records what a run has found after so many `steps` of the campaign.
    pub(super) fn note_progress(&mut self, steps: Steps, is_new_block: bool, is_new_feature: bool) {
        if is_new_block {
            self.covered_at = steps;
        }
        if is_new_feature {
            self.counted_at = steps;
        }
    }

    /// Records that a branch or a check depends on a `part` of a test case.
    pub(super) fn note_dependence(&mut self, part: &Part) {
        if let Part::Stream(stream) = *part {
            self.earnings.entry(stream).or_default().is_relevant = true;
        }
    }

    /// Forgets all that refers to the instructions of the program, which has been compiled anew.
    pub(super) fn forget_instructions(&mut self) {
        self.approaches.clear();
    }
}

impl Campaign {
    fn choosing(&mut self) -> &mut Choosing {
        self.choosing.as_mut().expect("the program chooses values")
    }

    /// Whether the campaign still finds new code.
    pub(crate) fn convergence(&self) -> Convergence {
        let Some(Choosing { covered_at, counted_at, lengths, .. }) = &self.choosing else {
            return Convergence::Diverging;
        };
        if self.steps < MIN_STEPS.max(*covered_at * GROWTH_FACTOR) {
            Convergence::Converging
        } else if self.steps < *counted_at * PLATEAU_FACTOR || lengths.is_rising() {
            Convergence::Unknown
        } else {
            Convergence::Diverging
        }
    }

    /// Whether choices are all the input, and have shown nothing new for a very long time.
    pub(crate) fn is_stale(&self) -> bool {
        let choosing = self.choosing.as_ref().filter(|_| !self.takes_input);
        choosing.is_some_and(|it| self.steps > it.counted_at * STALE_FACTOR + STALE_STEPS)
    }

    /// Generates runs or reduces a margin, if either is due. Returns whether it has taken the turn.
    pub(super) fn take_turn_for_choices(&mut self) -> bool {
        let Some(choosing) = &self.choosing else { return false };
        let share =
            if choosing.has_buffers { GENERATION_SHARE_WITH_BUFFERS } else { GENERATION_SHARE };
        let watch = Stopwatch::start();
        if choosing.generated < RandomValues::OPENING_RUNS
            || choosing.generation_steps * share < self.steps
        {
            self.generate();
            self.choosing().generation_steps += watch.elapsed();
        } else if choosing.approach_steps * APPROACH_SHARE < self.steps
            && let Some(seed) = self.corpus.next(TURN_WORK)
        {
            self.approach(seed);
            self.choosing().approach_steps += watch.elapsed();
        } else {
            return false;
        }
        true
    }

    /// Runs the program once on generated values.
    fn generate(&mut self) {
        let choosing = self.choosing();
        let length = choosing.lengths.next();
        let number = choosing.lengths.retry_seed().unwrap_or(choosing.generated);
        choosing.generated += 1;
        choosing.values.borrow_mut().plan_run(number);
        let case = self.reschedule(&TestCase::default()).unwrap_or_default();
        let ending = self.try_within(case.into(), length * ITERATION_WORK, None);
        let is_cut_off = matches!(ending, Ending::Exhausted(Resource::Work, _));
        let length = (self.focused.work() + super::RUN_WORK) / ITERATION_WORK;
        self.choosing().lengths.ended(length, is_cut_off);
        if is_cut_off && number < RandomValues::OPENING_RUNS {
            self.note_for_replay(&self.latest_case(), self.focused.work());
        }
    }

    /// The test case of the latest mutant, with the values that its run has got.
    pub(crate) fn latest_case(&self) -> Rc<TestCase> {
        self.focused.completed_case()
    }

    /// Runs mutants of the values of a seed for one turn.
    pub(super) fn mutate_choices(&mut self, id: SeedId) {
        let deadline = Deadline::after(INSTRUCTION_COST.of(TURN_WORK as usize));
        let case = Rc::clone(&self.corpus[id].case);
        self.take_snapshot(id);
        while !deadline.is_over() && self.findings.is_empty() {
            let (features, (mutant, stream)) = (self.corpus.features(), self.vary(&case, id));
            self.try_and_repair(mutant, id);
            let is_success = self.corpus.features() > features;
            if let Some(stream) = stream {
                let earnings = self.choosing().earnings.entry(stream).or_default();
                earnings.trials += 1;
                earnings.successes += u32::from(is_success);
            }
        }
    }

    /// A mutant of `case`, which descends from a seed, and the stream that is changed. Without such a
    /// stream, the schedule changes, or the generator is told to change values during the run.
    fn vary(&mut self, case: &TestCase, id: SeedId) -> (TestCase, Option<StreamId>) {
        if self.focused.machine().has_started_threads()
            && (case.streams.is_empty() || self.random.random_ratio(1, SCHEDULE_SHARE))
            && let Some(mutant) = self.reschedule(case)
        {
            return (mutant, None);
        }
        let Self { choosing, random, corpus, dictionary, .. } = self;
        let choosing = choosing.as_mut().expect("the program chooses values");
        let rate = |stream: &Stream| {
            let earnings = choosing.earnings.get(&stream.id).copied().unwrap_or_default();
            let is_unread = stream.source == Source::Uninitialised && !earnings.is_relevant;
            let handicap = if is_unread { HANDICAP } else { 1 };
            // A long stream has more mutants that differ.
            let variety = (1 + stream.bytes.len() / stream.value_size).ilog2();
            (variety * (earnings.successes + 1)) as f32 / (earnings.trials + handicap) as f32
        };
        let size = if choosing.has_buffers { TOURNAMENT_WITH_BUFFERS } else { TOURNAMENT };
        let contestants = (0..size).filter_map(|_| case.streams.choose(random));
        let winner = contestants.max_by(|one, other| rate(one).total_cmp(&rate(other)));
        let Some(stream) = winner.filter(|stream| {
            let is_data =
                stream.is_buffer() && (choosing.has_buffers || stream.bytes.len() >= MIN_BUFFER);
            random.random_ratio(if is_data { 7 } else { 3 }, 8) && !stream.bytes.is_empty()
        }) else {
            let chosen = case.streams.iter().filter(|it| it.source != Source::Uninitialised);
            let length = chosen.map(|stream| stream.bytes.len() / stream.value_size).sum();
            choosing.values.borrow_mut().plan_mutant(length);
            return (case.clone(), None);
        };

        let mut bytes = stream.bytes.to_vec();
        if stream.is_buffer() && bytes.len() > 1 {
            let earnings = choosing.earnings.entry(stream.id).or_default();
            choosing.has_buffers |= earnings.is_relevant && bytes.len() >= MIN_BUFFER;
            earnings.longest = earnings.longest.max(bytes.len());
            let other = corpus.at(random.random_range(0..corpus.len())).case.stream(stream.id);
            let other = other.map_or(&[][..], |other| &other.bytes);
            let replacements = corpus[id].replacements.as_deref().unwrap_or_default();
            if random.random_ratio(1, NOISE_SHARE) {
                bytes.truncate(random.random_range(1..=bytes.len()));
                let length = 1 << random.random_range(NOISE_EXPONENTS);
                bytes.extend((&mut *random).random_iter::<u8>().take(length));
            } else if random.random_ratio(1, REARRANGEMENT_SHARE) {
                Havoc { random, dictionary, replacements, other }.rearrange(&mut bytes);
            } else {
                Havoc { random, dictionary, replacements, other }.mutate(&mut bytes);
            }
            // The program may reject a buffer that is longer than all before.
            if random.random_ratio(3, 4) {
                bytes.truncate(earnings.longest + random.random_range(0..=1usize));
            }
        } else {
            change_value(&mut bytes, stream, random, &mut choosing.values.borrow_mut());
        }
        (case.with_part(&Part::Stream(stream.id), &bytes), Some(stream.id))
    }

    /// Measures the margins of a seed, and then climbs towards the goal that has waited longest.
    fn approach(&mut self, seed: SeedId) {
        let is_covered = self.guidance.is_covered.clone();
        let is_missed = |margin: Margin| margin.missed.is_none_or(|it| !is_covered[it.index()]);
        self.choosing().approaches.retain(|_, approach| is_missed(approach.margin));
        let (is_open, least) = (self.guidance.is_open(), FxHashMap::default());
        let margins = Rc::new(RefCell::new(Margins { is_open, is_covered, only: None, least }));
        self.measure(Rc::clone(&self.corpus[seed].case), seed, &margins);

        let approaches = self.choosing().approaches.iter_mut();
        let Some((&goal, approach)) = approaches.min_by_key(|(_, it)| it.turns) else { return };
        approach.turns += 1;
        margins.borrow_mut().only = Some(goal);
        let deadline = Deadline::after(INSTRUCTION_COST.of(4 * TURN_WORK as usize));
        while !deadline.is_over() && self.findings.is_empty() {
            let Approach { case, seed, .. } = &self.choosing().approaches[&goal];
            let (case, seed) = (Rc::clone(case), *seed);
            let (mutant, _) = self.vary(&case, seed);
            self.measure(mutant.into(), seed, &margins);
        }
    }

    /// Runs a descendant of a seed, and keeps it for each goal to which it comes closest. A tie
    /// counts while climbing, so that changes can accumulate which are useless one by one.
    fn measure(&mut self, case: Rc<TestCase>, seed: SeedId, margins: &Rc<RefCell<Margins>>) {
        let max_work = self.mutant_work(&case, seed);
        self.try_within(case, max_work, Some(margins.clone()));
        let (case, margins) = (self.latest_case(), &mut *margins.borrow_mut());
        for (goal, margin) in margins.least.drain() {
            let new = Approach { margin, case: Rc::clone(&case), seed, turns: 0 };
            match self.choosing().approaches.get_mut(&goal) {
                Some(known) if known.margin.distance < margin.distance => {}
                Some(known) if known.margin.distance == margin.distance => {
                    if margins.only.is_some() {
                        known.case = new.case;
                    }
                }
                _ => drop(self.choosing().approaches.insert(goal, new)),
            }
        }
    }
}

/// Removes, repeats, inserts or replaces one of the values of a `stream`, whose `bytes` are not empty.
fn change_value(
    bytes: &mut Vec<u8>,
    stream: &Stream,
    random: &mut Pcg64Mcg,
    values: &mut RandomValues,
) {
    let size = stream.value_size;
    let start = random.random_range(0..bytes.len() / size) * size;
    let old = stream.value_at(start).unwrap_or(0);
    let new = match stream.source {
        Source::Fault | Source::Truth | Source::Interrupt | Source::Assumed => u64::from(old == 0),
        _ if random.random_ratio(1, 4) => old.wrapping_add_signed(random.random_range(-4..=4)),
        _ => values.value(stream, IntTy { bits: 8 * size as u32, signed: random.random() }, None),
    };
    let (replaced, inserted) = match random.random_range(0..8) {
        0 => (size, Vec::new()),
        1 => (0, old.to_le_bytes()[..size].repeat(1 << random.random_range(0..6))),
        2 => (0, new.to_le_bytes()[..size].to_vec()),
        _ => (size, new.to_le_bytes()[..size].to_vec()),
    };
    bytes.splice(start..start + replaced, inserted);
}
