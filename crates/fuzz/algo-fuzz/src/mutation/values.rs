// SPDX-License-Identifier: Apache-2.0
//! Random changes of the nondeterministic values of a test case.
//!
//! A mutant differs in one stream. The streams whose mutants have had new features are chosen more often.

use std::cell::RefCell;
use std::rc::Rc;

use cfa::{IntTy, Module};
use concrete_libc::Generator;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::FxHashMap;
use test_case::{Part, Source, Stream, StreamId, TestCase};

use crate::corpus::{Corpus, SeedId};
use crate::dictionary::Dictionary;
use crate::generation::RandomValues;
use crate::havoc::Havoc;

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

/// Makes nondeterministic values, and learns which of them are worth changing.
pub(crate) struct ValueMutator {
    /// Gives a run the values that its test case lacks.
    pub(crate) generator: Rc<RefCell<RandomValues>>,
    earnings: FxHashMap<StreamId, Earnings>,
    has_buffers: bool,
}

impl ValueMutator {
    pub(crate) fn new(module: &Module, seed: u64) -> Self {
        Self {
            generator: Rc::new(RandomValues::new(module, Pcg64Mcg::seed_from_u64(!seed)).into()),
            earnings: FxHashMap::default(),
            has_buffers: false,
        }
    }

    /// Whether the program is known to depend on a stream that is like the contents of a file.
    pub(crate) fn has_buffers(&self) -> bool {
        self.has_buffers
    }

    /// Records that a branch or a check depends on a `part` of a test case.
    pub(crate) fn note_dependence(&mut self, part: &Part) {
        if let Part::Stream(stream) = *part {
            self.earnings.entry(stream).or_default().is_relevant = true;
        }
    }

    /// Records whether a mutant of a `stream` has had a new feature.
    pub(crate) fn note_trial(&mut self, stream: StreamId, is_success: bool) {
        let earnings = self.earnings.entry(stream).or_default();
        earnings.trials += 1;
        earnings.successes += u32::from(is_success);
    }

    /// A mutant of `case`, which descends from the seed `id`, and the stream that is changed. Without
    /// such a stream, the generator is told to change values during the run.
    pub(crate) fn mutate(
        &mut self,
        case: &TestCase,
        id: SeedId,
        corpus: &Corpus,
        dictionary: &Dictionary,
        random: &mut Pcg64Mcg,
    ) -> (TestCase, Option<StreamId>) {
        let rate = |stream: &Stream| {
            let earnings = self.earnings.get(&stream.id).copied().unwrap_or_default();
            let is_unread = stream.source == Source::Uninitialised && !earnings.is_relevant;
            let handicap = if is_unread { HANDICAP } else { 1 };
            // A long stream has more mutants that differ.
            let variety = (1 + stream.bytes.len() / stream.value_size).ilog2();
            (variety * (earnings.successes + 1)) as f32 / (earnings.trials + handicap) as f32
        };
        let size = if self.has_buffers { TOURNAMENT_WITH_BUFFERS } else { TOURNAMENT };
        let contestants = (0..size).filter_map(|_| case.streams.choose(random));
        let winner = contestants.max_by(|one, other| rate(one).total_cmp(&rate(other)));
        let Some(stream) = winner.filter(|stream| {
            let is_data =
                stream.is_buffer() && (self.has_buffers || stream.bytes.len() >= MIN_BUFFER);
            random.random_ratio(if is_data { 7 } else { 3 }, 8) && !stream.bytes.is_empty()
        }) else {
            let chosen = case.streams.iter().filter(|it| it.source != Source::Uninitialised);
            let length = chosen.map(|stream| stream.bytes.len() / stream.value_size).sum();
            self.generator.borrow_mut().plan_mutant(length);
            return (case.clone(), None);
        };

        let mut bytes = stream.bytes.to_vec();
        if stream.is_buffer() && bytes.len() > 1 {
            let earnings = self.earnings.entry(stream.id).or_default();
            self.has_buffers |= earnings.is_relevant && bytes.len() >= MIN_BUFFER;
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
            change_value(&mut bytes, stream, random, &mut self.generator.borrow_mut());
        }
        (case.with_part(&Part::Stream(stream.id), &bytes), Some(stream.id))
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
