// SPDX-License-Identifier: Apache-2.0
//! The changes that the comparisons of a run suggest.
//!
//! If one operand of a comparison occurs in the input, the other is put in its place. This input-to-state
//! correspondence (Aschermann et al., REDQUEEN, 2019, section III) passes keywords, magic numbers and
//! checksums without a solver. A number is looked for in both byte orders, and as digits.

use cfa_vm::{Counter, Event, InputId, Instruction, Observer, Pc, Step};
use indexmap::IndexSet;
use memchr::memmem;
use rustc_hash::{FxBuildHasher, FxHashMap};
use test_case::{Bytes, Part, TestCase};

use crate::boundaries::Boundaries;
use crate::checksums::Checksum;
use crate::corpus::Probe;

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
    /// The replacements, each with whether it leads to a block that no run has entered, or may do so.
    pub(crate) replacements: IndexSet<(Replacement, bool), FxBuildHasher>,
    counts: FxHashMap<Pc, u32>,
    /// The passed tests for equality that may be checksums.
    pub(crate) checksums: IndexSet<Checksum, FxBuildHasher>,
    /// Likely buffer sizes: the bounds and sizes that the run has used.
    pub(crate) sizes: IndexSet<u64, FxBuildHasher>,
    /// For each input, the position up to which the program has last asked for it.
    pub(crate) requests: Vec<(InputId, u64)>,
    pub(crate) boundaries: Boundaries,
    current: Option<Pc>,
}

impl Recorder {
    pub(crate) fn new(is_covered: Vec<bool>, boundaries: Boundaries) -> Self {
        let (replacements, counts, checksums, sizes, requests, current) = Default::default();
        Self { is_covered, replacements, counts, checksums, sizes, requests, boundaries, current }
    }

    /// Records that the comparison at `pc` would lead to `block` if its operand `found` were
    /// `wanted`. At most `limit` replacements are recorded per instruction.
    fn number(&mut self, pc: Pc, found: u64, wanted: u64, block: Counter, limit: u32) {
        let count = self.counts.entry(pc).or_default();
        if *count < limit && found != wanted {
            let is_promising = !self.is_covered[block.index()];
            *count += u32::from(
                self.replacements.insert((Replacement::Number { found, wanted }, is_promising)),
            );
        }
    }
}

/// The block of a branch that a run does not enter.
pub(crate) fn other_block(counter: Counter, jumps: bool) -> Counter {
    Counter::new(counter.index() + usize::from(!jumps))
}

impl Observer for Recorder {
    fn traces_input(&self) -> bool {
        true
    }

    fn step(&mut self, step: &Step<'_>) {
        self.boundaries.observe(step);
        match *step.instruction {
            Instruction::Branch { left, right, relation, counter, .. } => {
                if self.checksums.len() < MAX_CHECKSUMS {
                    self.checksums.extend(Checksum::accepted_at(step));
                }
                let (left, right) = (step.value(left), step.value(right));
                let jumps = relation.holds(left, right);
                let block = other_block(counter, jumps);
                // The nearest values with the other outcome.
                let near =
                    |value: u64| [value, value.wrapping_add(1), value.wrapping_sub(1)].into_iter();
                if let Some(wanted) = near(right).find(|&new| relation.holds(new, right) != jumps) {
                    self.number(step.pc, left, wanted, block, MAX_NUMBERS_PER_SITE);
                }
                if let Some(wanted) = near(left).find(|&new| relation.holds(left, new) != jumps) {
                    self.number(step.pc, right, wanted, block, MAX_NUMBERS_PER_SITE);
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
                    found,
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
                    self.number(step.pc, step.value(value), case, block, u32::MAX);
                }
            }
            Instruction::CallLibrary { .. } => self.current = Some(step.pc),
            _ => {}
        }
    }

    fn event(&mut self, event: Event<'_>) {
        match event {
            Event::Compared([left, right]) if left != right => {
                let Some(count) = self.current.map(|pc| self.counts.entry(pc).or_default()) else {
                    return;
                };
                for (found, wanted) in [(left, right), (right, left)] {
                    if *count < 2 * MAX_STRINGS_PER_SITE {
                        let replacement =
                            Replacement::Text { found: found.into(), wanted: wanted.into() };
                        *count += u32::from(self.replacements.insert((replacement, true)));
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
                let splice = |offset, length| Probe::Splice {
                    part: part.clone(),
                    offset,
                    length,
                    bytes: wanted.clone(),
                };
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
                    probes.push(splice(offset, found.len()));
                    // In a record, what follows must stay in its place.
                    if wanted.len() > found.len()
                        && offset + found.len() < text.len()
                        && text.contains(&0)
                    {
                        probes.push(splice(offset, wanted.len().min(text.len() - offset)));
                    }
                }
                // The program may have come to the end of the part: to a terminator, or to `EOF`.
                if is_text && found.is_empty()
                    || wanted.len() == 1 && matches!(found[..], [0] | [0xff])
                {
                    probes.push(splice(text.len(), 0));
                }
            }
        }
        probes
    }
}
