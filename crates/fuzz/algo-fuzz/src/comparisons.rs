// SPDX-License-Identifier: Apache-2.0
//! The changes that the comparisons of a run suggest.
//!
//! If one operand of a comparison occurs in the input, the other is put in its place. This input-to-state
//! correspondence (Aschermann et al., REDQUEEN, 2019, section III) passes keywords, magic numbers and
//! checksums without a solver. A number is looked for in both byte orders, and as digits: at its
//! [origin](crate::origins) if it has one, and otherwise in the whole input.

use std::ops::Range;

use cfa_vm::{Counter, Event, InputId, Instruction, Pc, Step};
use indexmap::{IndexMap, IndexSet};
use itertools::Itertools;
use memchr::memmem;
use rustc_hash::{FxBuildHasher, FxHashMap};
use test_case::{Bytes, Part, TestCase};

use crate::boundaries::Boundaries;
use crate::checksums::Checksum;
use crate::edits::{Field, Probe};
use crate::origins::{Origin, Origins};

/// The maximum number of numeric comparisons that are recorded per instruction in one run.
/// `MAX_STRINGS_PER_SITE` applies to string comparisons.
const MAX_NUMBERS_PER_SITE: u32 = 6;
const MAX_STRINGS_PER_SITE: u32 = 128;
/// The most candidates for checksums in one run.
const MAX_CHECKSUMS: usize = 64;
/// The most places at which one replacement is tried.
const MAX_PLACES: usize = 3;
/// Only so many bytes of each part are searched.
const MAX_SEARCHED: usize = 1 << 14;
/// The maximum length of an interval whose test is treated as membership in a set of values, as in
/// `'0' <= c && c <= '9'`. A test of a longer interval is treated as a bound.
const SHORT_INTERVAL: u64 = 256;

/// A candidate substitution in the input: an operand that was observed in a comparison, and the
/// value that it was compared with.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) enum Replacement {
    Number { found: u64, wanted: u64 },
    Text { found: Bytes, wanted: Bytes },
}

/// Records the comparisons of a run.
pub(crate) struct Recorder {
    is_covered: Vec<bool>,
    /// The replacements, each with whether it leads to a block that no run has entered, or may do so,
    /// and with the places from which the found operand may come.
    pub(crate) replacements: IndexMap<(Replacement, bool), [Option<Origin>; 2], FxBuildHasher>,
    counts: FxHashMap<Pc, u32>,
    /// The passed tests for equality that may be checksums.
    pub(crate) checksums: IndexSet<Checksum, FxBuildHasher>,
    /// Likely buffer sizes: the bounds and sizes that the run has used.
    pub(crate) sizes: IndexSet<u64, FxBuildHasher>,
    /// For each input, the position up to which the program has last asked for it.
    pub(crate) requests: Vec<(InputId, u64)>,
    pub(crate) boundaries: Boundaries,
    /// The current call of the library, and the origins of the bytes that its first arguments point to.
    current: Option<(Pc, [Option<Origin>; 2])>,
}

impl Recorder {
    pub(crate) fn new(is_covered: Vec<bool>, boundaries: Boundaries) -> Self {
        let (replacements, counts, checksums, sizes, requests, current) = Default::default();
        Self { is_covered, replacements, counts, checksums, sizes, requests, boundaries, current }
    }

    /// Records that the comparison at `pc` would lead to `block` if its operand `found` were
    /// `wanted`. At most `limit` replacements are recorded per instruction.
    fn number(
        &mut self,
        pc: Pc,
        (found, origin): Operand,
        wanted: u64,
        block: Counter,
        limit: u32,
    ) {
        let count = self.counts.entry(pc).or_default();
        if *count < limit && found != wanted {
            let key = (Replacement::Number { found, wanted }, !self.is_covered[block.index()]);
            *count += u32::from(!self.replacements.contains_key(&key));
            // The first place and the latest one.
            self.replacements.entry(key).or_insert([origin; 2])[1] = origin;
        }
    }
}

/// The value of an operand, and where it comes from.
type Operand = (u64, Option<Origin>);

/// The block of a branch that a run does not enter.
pub(crate) fn other_block(counter: Counter, jumps: bool) -> Counter {
    Counter::new(counter.index() + usize::from(!jumps))
}

impl Recorder {
    /// Looks at an instruction, before `origins` has.
    pub(crate) fn step(&mut self, step: &Step<'_>, origins: &Origins) {
        let operand = |register| (step.value(register), origins.of(step, register));
        self.boundaries.observe(step, origins.cursor);
        match *step.instruction {
            Instruction::Branch { left, right, relation, counter, .. } => {
                if self.checksums.len() < MAX_CHECKSUMS {
                    self.checksums.extend(Checksum::accepted_at(step));
                }
                let operands @ [(left, _), (right, _)] = [left, right].map(operand);
                let jumps = relation.holds(left, right);
                let block = other_block(counter, jumps);
                // The nearest values with the other outcome.
                let near =
                    |value: u64| [value, value.wrapping_add(1), value.wrapping_sub(1)].into_iter();
                if let Some(wanted) = near(right).find(|&new| relation.holds(new, right) != jumps) {
                    self.number(step.pc, operands[0], wanted, block, MAX_NUMBERS_PER_SITE);
                }
                if let Some(wanted) = near(left).find(|&new| relation.holds(left, new) != jumps) {
                    self.number(step.pc, operands[1], wanted, block, MAX_NUMBERS_PER_SITE);
                }
                if !self.is_covered[block.index()] && self.sizes.len() < MAX_SEARCHED {
                    self.sizes.insert(left.max(right));
                }
            }
            Instruction::BranchIfIn { value, interval, counter, .. } => {
                let (found, jumps) = (step.value(value), interval.contains(step.value(value)));
                let other = if jumps { interval.complement() } else { interval };
                let distance = |end: &u64| (end.wrapping_sub(found) as i64).unsigned_abs();
                let wanted =
                    [other.low, other.high()].into_iter().min_by_key(distance).unwrap_or(other.low);
                self.number(
                    step.pc,
                    operand(value),
                    wanted,
                    other_block(counter, jumps),
                    MAX_NUMBERS_PER_SITE,
                );
                if other.length > SHORT_INTERVAL && interval.length > SHORT_INTERVAL
                    || wanted > SHORT_INTERVAL
                {
                    self.sizes.insert(wanted);
                }
            }
            Instruction::Require { interval, .. } if interval.low == 0 => {
                self.sizes.insert(interval.length.wrapping_add(1));
            }
            Instruction::Switch { value, switch } if !self.counts.contains_key(&step.pc) => {
                for (case, block) in step.code.cases(switch) {
                    self.number(step.pc, operand(value), case, block, u32::MAX);
                }
            }
            Instruction::CallLibrary { arguments, .. } => {
                let origin = |position: usize| {
                    let pointer = step.value(*step.code.arguments(arguments).get(position)?);
                    *origins.at(step.memory, pointer, 1).first()?
                };
                self.current = Some((step.pc, [0, 1].map(origin)));
            }
            _ => {}
        }
    }

    pub(crate) fn event(&mut self, event: Event<'_>) {
        match event {
            Event::Compared([left, right]) if left != right => {
                let Some((pc, origins)) = self.current else { return };
                let count = self.counts.entry(pc).or_default();
                for (found, wanted) in [(left, right), (right, left)] {
                    if *count < 2 * MAX_STRINGS_PER_SITE {
                        let replacement =
                            Replacement::Text { found: found.into(), wanted: wanted.into() };
                        *count += u32::from(
                            self.replacements.insert((replacement, true), origins).is_none(),
                        );
                    }
                }
            }
            Event::Allocated { size, .. } => drop(self.sizes.insert(size)),
            Event::Requested { input, end } => {
                self.requests.retain(|&(other, _)| other != input);
                self.requests.push((input, end));
            }
            _ => {}
        }
    }
}

/// The positions at which a word occurs, from the last one. The end of the input is most often what stops a
/// parser.
pub(crate) fn occurrences<'a>(text: &'a [u8], word: &'a [u8]) -> impl Iterator<Item = usize> {
    memmem::rfind_iter(searched_prefix(text), word).take_while(|_| !word.is_empty())
}

fn searched_prefix(text: &[u8]) -> &[u8] {
    &text[..text.len().min(MAX_SEARCHED)]
}

impl Replacement {
    /// The pairs of byte sequences by which the found and the wanted operand may be written in an
    /// input.
    pub(crate) fn encodings(&self) -> Vec<[Vec<u8>; 2]> {
        let (found, wanted) = match *self {
            Self::Text { ref found, ref wanted } => return vec![[found.to_vec(), wanted.to_vec()]],
            Self::Number { found, wanted } => (found, wanted),
        };
        let mut encodings = Vec::new();
        let fits =
            |value: u64, bytes: usize| bytes == 8 || matches!(value as i64 >> (8 * bytes), 0 | -1);
        for bytes in [1, 2, 4, 8]
            .into_iter()
            .filter(|&bytes| fits(found, bytes) && fits(wanted, bytes))
            .take(2)
        {
            encodings.push([found, wanted].map(|value| value.to_le_bytes()[..bytes].to_vec()));
            if bytes > 1 {
                encodings
                    .push([found, wanted].map(|value| value.to_be_bytes()[8 - bytes..].to_vec()));
            }
        }
        encodings.push([found, wanted].map(|value| (value as i64).to_string().into()));
        if found.max(wanted) > 9 && found.max(wanted) <= u32::MAX.into() {
            encodings.push([found, wanted].map(|value| format!("{value:o}").into()));
            encodings.push([found, wanted].map(|value| format!("{value:x}").into()));
        }
        encodings
    }

    /// The changes of some parts of a test case that put the wanted operand in place of the found one.
    pub(crate) fn probes(&self, case: &TestCase, parts: &[Part]) -> Vec<Probe> {
        let (mut probes, is_text) = (Vec::new(), matches!(self, Self::Text { .. }));
        for [found, wanted] in self.encodings() {
            let wanted = Bytes::from(wanted);
            for (part, text) in parts.iter().filter_map(|part| Some((part, case.part(part)?))) {
                let field = |range| Field { part: part.clone(), range };
                let start = case.fixed_prefix(part);
                // Programs often compare keywords without regard to case.
                let (searched, word) = (searched_prefix(&text[start..]), &found[..]);
                let folded = is_text.then(|| [searched, word].map(<[u8]>::to_ascii_lowercase));
                let places = match &folded {
                    Some([searched, word]) => occurrences(searched, word),
                    None => occurrences(searched, word),
                };
                let places = places.map(|offset| start + offset);
                for offset in places.take(MAX_PLACES) {
                    probes.extend(replacing(text, &field(offset..offset + found.len()), &wanted));
                }
                // The program may have come to the end of the part: to a terminator, or to `EOF`.
                if is_text && found.is_empty()
                    || wanted.len() == 1 && matches!(found[..], [0] | [0xff])
                {
                    probes.push(field(text.len()..text.len()).replaced_by(wanted.clone()).into());
                }
            }
        }
        probes
    }

    /// The changes that put the wanted operand in place of the found one, which comes from a `field` of `case`.
    /// For a text, that is its first byte.
    pub(crate) fn probes_at(&self, case: &TestCase, field: &Field) -> Vec<Probe> {
        let (Some(all), Some(text)) = (case.part(&field.part), field.text(case)) else {
            return Vec::new();
        };
        let (start, mut probes) = (field.range.start, Vec::new());
        for [found, wanted] in self.encodings() {
            let offsets = match self {
                Self::Text { .. } => {
                    let there = all.get(start..start + found.len()).unwrap_or_default();
                    Vec::from_iter(there.eq_ignore_ascii_case(&found).then_some(0))
                }
                // Zeros may stand on either side.
                Self::Number { .. } => {
                    let ends = [memmem::find(text, &found), memmem::rfind(text, &found)];
                    ends.into_iter().flatten().dedup().collect()
                }
            };
            for offset in offsets.into_iter().map(|offset| start + offset) {
                probes.extend(replacing(
                    all,
                    &field.at(offset..offset + found.len()),
                    &wanted[..].into(),
                ));
            }
            if !probes.is_empty() {
                return probes;
            }
        }
        // The program may have added a constant to the byte.
        if let (&Self::Number { found, wanted }, &[byte]) = (self, text)
            && let Ok(new) = u8::try_from(wanted.wrapping_sub(found).wrapping_add(byte.into()))
        {
            probes.push(field.replaced_by(vec![new]).into());
        }
        probes
    }
}

/// The changes that put the `wanted` bytes in the place of a `field` of the `text` of a part.
fn replacing(text: &[u8], field: &Field, wanted: &Bytes) -> impl Iterator<Item = Probe> + use<> {
    let Range { start, end } = field.range;
    // In a record, what follows must stay in its place.
    let is_in_record = wanted.len() > end - start && end < text.len() && text.contains(&0);
    let wider = is_in_record.then(|| field.at(start..text.len().min(start + wanted.len())));
    let wanted = wanted.clone();
    [field.clone()].into_iter().chain(wider).map(move |it| it.replaced_by(wanted.clone()).into())
}
