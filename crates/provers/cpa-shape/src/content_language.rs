// SPDX-License-Identifier: Apache-2.0
//! The data of a list segment as a language over node descriptions.
//!
//! Languages are strictly 2-testable (McNaughton and Papert, 1971): they are given by the allowed
//! first letters, last letters and adjacent pairs.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::memory_graph::{Cell, End, Graph, Object, ObjectId, Value};
use crate::range::Range;

/// The integer data of one list node: for each field offset, the field's size in bytes and its
/// range. Other fields are unconstrained.
pub(crate) type Letter = BTreeMap<u64, (u64, Range)>;

/// The possible sequences of node data (letters) in a list segment, as a strictly 2-testable
/// language: the allowed first letters, last letters and adjacent pairs, by index into `letters`.
/// Every letter occurs in some word.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Language {
    /// The alphabet, sorted and without duplicates.
    letters: Vec<Letter>,
    first: BTreeSet<usize>,
    last: BTreeSet<usize>,
    pairs: BTreeSet<(usize, usize)>,
}

impl Language {
    /// `letter+` if `any_length`, otherwise the single word `letter`.
    fn of(letter: Letter, any_length: bool) -> Self {
        let only = BTreeSet::from([0]);
        let pairs = if any_length { BTreeSet::from([(0, 0)]) } else { BTreeSet::new() };
        Self { letters: vec![letter], first: only.clone(), last: only, pairs }
    }

    /// A copy of the language in which letter `i` is replaced by `letters[i]`. Letters that become
    /// equal are merged.
    fn with_letters(&self, letters: &[Letter]) -> Self {
        let sorted: BTreeSet<&Letter> = letters.iter().collect();
        let indices: BTreeMap<&Letter, usize> =
            sorted.iter().enumerate().map(|(at, &letter)| (letter, at)).collect();
        let index = |at: &usize| indices[&letters[*at]];
        Self {
            letters: sorted.into_iter().cloned().collect(),
            first: self.first.iter().map(index).collect(),
            last: self.last.iter().map(index).collect(),
            pairs: self.pairs.iter().map(|(one, other)| (index(one), index(other))).collect(),
        }
    }

    /// The image under a letter-to-letter homomorphism.
    pub(crate) fn map(&self, change: impl FnMut(&Letter) -> Letter) -> Self {
        self.with_letters(&self.letters.iter().map(change).collect::<Vec<_>>())
    }

    /// Over-approximates concatenation.
    pub(crate) fn concat(&self, others: &Language) -> Self {
        let shift = self.letters.len();
        let letters: Vec<Letter> = self.letters.iter().chain(&others.letters).cloned().collect();
        let mut pairs = self.pairs.clone();
        pairs.extend(others.pairs.iter().map(|(one, other)| (one + shift, other + shift)));
        for &one in &self.last {
            pairs.extend(others.first.iter().map(|other| (one, other + shift)));
        }
        let last = others.last.iter().map(|at| at + shift).collect();
        Self { letters: Vec::new(), first: self.first.clone(), last, pairs }.with_letters(&letters)
    }

    /// The size of the alphabet.
    pub(crate) fn kinds(&self) -> usize {
        self.letters.len()
    }

    /// All words over the letters.
    pub(crate) fn in_any_order(&self) -> Self {
        let all: BTreeSet<usize> = (0..self.letters.len()).collect();
        let pairs =
            all.iter().flat_map(|&one| all.iter().map(move |&other| (one, other))).collect();
        Self { letters: self.letters.clone(), first: all.clone(), last: all, pairs }
    }

    /// All words over the join of the letters.
    pub(crate) fn collapsed(&self) -> Self {
        Self::of(self.common(), true)
    }

    /// The join of the letters.
    pub(crate) fn common(&self) -> Letter {
        let mut common = self.letters[0].clone();
        for letter in &self.letters[1..] {
            common.retain(|offset, (bytes, range)| match letter.get(offset) {
                Some((width, other)) if width == bytes => {
                    *range = range.hull(other);
                    true
                }
                Some(_) | None => false,
            });
        }
        common
    }

    /// Whether the alphabets and adjacent pairs are equal.
    pub(crate) fn is_alike(&self, other: &Language) -> bool {
        self.letters == other.letters && self.pairs == other.pairs
    }

    /// Whether the language is no more precise than the join of its letters.
    fn is_free(&self) -> bool {
        let all: BTreeSet<usize> = (0..self.letters.len()).collect();
        if all.len() == 1 {
            return true;
        }
        if self.first != all || self.last != all || self.pairs.len() != all.len() * all.len() {
            return false;
        }
        // The letters must cover a contiguous interval of a single field.
        let mut ranges = Vec::new();
        for letter in &self.letters {
            let mut entries = letter.iter();
            let (Some((offset, (bytes, range))), None) = (entries.next(), entries.next()) else {
                return false;
            };
            ranges.push((offset, bytes, range));
        }
        ranges.windows(2).all(|pair| {
            let ((offset, bytes, range), next) = (pair[0], pair[1]);
            (offset, bytes) == (next.0, next.1) && range.is_continued_by(next.2)
        })
    }

    /// The indices of the letters that the first or the last node of the segment may have, as `end`
    /// selects.
    pub(crate) fn at(&self, end: End) -> impl Iterator<Item = usize> {
        let letters = match end {
            End::First | End::Own => &self.first,
            End::Last => &self.last,
        };
        letters.iter().copied()
    }

    pub(crate) fn letter(&self, at: usize) -> &Letter {
        &self.letters[at]
    }

    /// Whether a letter alone is a word.
    pub(crate) fn is_word(&self, letter: usize) -> bool {
        self.first.contains(&letter) && self.last.contains(&letter)
    }

    /// The left or right quotient by a letter, without the empty word; `None` if it is empty.
    pub(crate) fn without(&self, letter: usize, end: End) -> Option<Self> {
        let mut rest = self.clone();
        match end {
            End::First | End::Own => {
                rest.first =
                    self.pairs.iter().filter(|pair| pair.0 == letter).map(|pair| pair.1).collect()
            }
            End::Last => {
                rest.last =
                    self.pairs.iter().filter(|pair| pair.1 == letter).map(|pair| pair.0).collect()
            }
        }
        rest.trimmed()
    }

    /// Removes letters that occur in no word; `None` if the language is empty.
    fn trimmed(&self) -> Option<Self> {
        let after = |at| self.pairs.iter().filter(move |pair| pair.0 == at).map(|pair| pair.1);
        let before = |at| self.pairs.iter().filter(move |pair| pair.1 == at).map(|pair| pair.0);
        let begun = cfa::reachable(self.first.iter().copied(), after);
        let ended = cfa::reachable(self.last.iter().copied(), before);
        let mut kept: Vec<usize> = begun.intersection(&ended).copied().collect();
        kept.sort_unstable();
        let index = |at: usize| kept.binary_search(&at).ok();
        let both = |(one, other): &(usize, usize)| Some((index(*one)?, index(*other)?));
        (!kept.is_empty()).then(|| Self {
            letters: kept.iter().map(|&at| self.letters[at].clone()).collect(),
            first: self.first.iter().filter_map(|&at| index(at)).collect(),
            last: self.last.iter().filter_map(|&at| index(at)).collect(),
            pairs: self.pairs.iter().filter_map(both).collect(),
        })
    }

    /// The offsets and sizes of the constrained fields.
    pub(crate) fn offsets(&self) -> BTreeMap<u64, u64> {
        self.letters.iter().flatten().map(|(&offset, &(bytes, _))| (offset, bytes)).collect()
    }

    /// Whether this language provably includes `lesser`. The answer `false` is inconclusive.
    pub(crate) fn include(&self, lesser: &Language) -> bool {
        let includes = |greater: &Letter, letter: &Letter| {
            greater.iter().all(|(offset, (bytes, range))| {
                letter
                    .get(offset)
                    .is_some_and(|(width, other)| width == bytes && range.includes(other))
            })
        };
        // Map each letter to itself, or else to the most precise letter that includes it.
        let imprecision = |letter: &Letter| {
            let widths: i128 = letter.values().map(|(_, range)| range.high() - range.low()).sum();
            (std::cmp::Reverse(letter.len()), widths)
        };
        let index = |letter: &Letter| {
            let same = self.letters.binary_search(letter).ok();
            let including =
                || (0..self.letters.len()).filter(|&at| includes(&self.letters[at], letter));
            same.or_else(|| including().min_by_key(|&at| imprecision(&self.letters[at])))
        };
        let Some(indices) = lesser.letters.iter().map(index).collect::<Option<Vec<usize>>>() else {
            return false;
        };
        lesser.first.iter().all(|&at| self.first.contains(&indices[at]))
            && lesser.last.iter().all(|&at| self.last.contains(&indices[at]))
            && lesser
                .pairs
                .iter()
                .all(|&(one, other)| self.pairs.contains(&(indices[one], indices[other])))
    }
}

impl fmt::Display for Language {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, letter) in self.letters.iter().enumerate() {
            write!(f, " {at}:")?;
            letter.iter().try_for_each(|(offset, (_, range))| write!(f, " +{offset} {range}"))?;
        }
        write!(f, " from {:?} to {:?} by {:?}", self.first, self.last, self.pairs)
    }
}

impl Graph {
    /// The possible sequences of node data in `object`, a list segment or a single node, without
    /// the fields at the offsets `excluded`.
    pub(crate) fn language(&self, object: &Object, excluded: &BTreeSet<u64>) -> Language {
        let of_cells = |each: bool| -> Letter {
            let cells = object
                .cells
                .iter()
                .filter(|(offset, cell)| !excluded.contains(offset) && (each || !cell.each));
            let ranges = cells.filter_map(|(&offset, cell)| {
                Some((offset, (cell.bytes, self.numbers(cell.value)?)))
            });
            ranges.filter(|(_, (bytes, range))| !range.is_any(*bytes)).collect()
        };
        match &object.language {
            None => Language::of(of_cells(true), object.is_segment()),
            Some(language) => {
                let shared = of_cells(false);
                language.map(|letter| {
                    let mut letter = letter.clone();
                    letter.retain(|offset, _| !excluded.contains(offset));
                    for (offset, entry) in &shared {
                        letter.entry(*offset).or_insert_with(|| entry.clone());
                    }
                    letter
                })
            }
        }
    }

    /// Sets the content language of a segment and updates its cells to match.
    pub(crate) fn set_language(&mut self, segment: ObjectId, language: Language) {
        if let ([letter], true) = (&language.letters[..], language.pairs.is_empty()) {
            self.materialise_singleton(segment);
            self.assume_letter(segment, letter);
            return;
        }
        let common = language.common();
        let cells: Vec<(u64, Cell)> = common
            .into_iter()
            .map(|(offset, (bytes, range))| {
                let old = self
                    .object(segment)
                    .cells
                    .get(&offset)
                    .filter(|old| old.each && old.bytes == bytes);
                let value = self.with_range(old.map(|old| old.value), range);
                (offset, Cell { bytes, value, each: matches!(value, Value::Unknown(_)) })
            })
            .collect();
        let is_known = |cell: &Cell| {
            let compared = matches!(cell.value, Value::Unknown(symbol) if self.is_compared(symbol));
            cell.each && compared
        };
        // Keep cells that occur in relational constraints, even if some letter omits them.
        let kept: BTreeSet<u64> = self
            .object(segment)
            .cells
            .iter()
            .filter(|(_, cell)| is_known(cell))
            .map(|(&offset, _)| offset)
            .collect();
        let object = self.object_mut(segment);
        for offset in language.offsets().keys().filter(|offset| !kept.contains(offset)) {
            object.cells.remove(offset);
        }
        object.cells.extend(cells);
        object.language = (!language.is_free()).then_some(language);
    }

    /// Gives a concrete object the data of a letter.
    pub(crate) fn assume_letter(&mut self, id: ObjectId, letter: &Letter) {
        for (&offset, (bytes, range)) in letter {
            let old =
                self.object(id).cells.get(&offset).filter(|old| !old.each && old.bytes == *bytes);
            let value = self.with_range(old.map(|old| old.value), range.clone());
            self.object_mut(id).store(offset, Cell { bytes: *bytes, value, each: false });
        }
    }

    /// A value in `range`, reusing the old symbol if it occurs in constraints.
    fn with_range(&mut self, old: Option<Value>, range: Range) -> Value {
        match old {
            Some(Value::Unknown(symbol)) if self.is_compared(symbol) => {
                let value = range.value().map_or(Value::Unknown(symbol), Value::Int);
                self.restrict(symbol, range);
                value
            }
            _ => self.unknown(range),
        }
    }
}
