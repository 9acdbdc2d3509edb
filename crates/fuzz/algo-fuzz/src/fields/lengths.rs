// SPDX-License-Identifier: Apache-2.0
//! The numbers in a test case that give the length of other bytes, and how a change keeps them right.

use std::ops::Range;

use test_case::{Part, TestCase};

use crate::edits::{Field, Probe, Splice};
use crate::uses::{Count, Uses};

/// The most lengths that are kept for a test case.
const MAX_LENGTHS: usize = 128;

/// How a number is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Encoding {
    LittleEndian,
    BigEndian,
    Decimal,
}

impl Encoding {
    /// The encoding in which `text` is nearest to `value`. A length may have a bias, or may count a header.
    fn of(text: &[u8], value: usize) -> Option<Self> {
        let all = [Self::Decimal, Self::BigEndian, Self::LittleEndian].into_iter();
        let distances = all.filter_map(|it| Some((it.decode(text)?.abs_diff(value as u64), it)));
        distances.min_by_key(|&(distance, _)| distance).map(|(_, encoding)| encoding)
    }

    fn decode(self, text: &[u8]) -> Option<u64> {
        let append = |number: u64, &byte: &u8| number << 8 | u64::from(byte);
        match self {
            Self::Decimal => str::from_utf8(text).ok()?.parse().ok(),
            _ if text.len() > 8 => None,
            Self::BigEndian => Some(text.iter().fold(0, append)),
            Self::LittleEndian => Some(text.iter().rfold(0, append)),
        }
    }

    /// The text of `number` in the place of one of `width` bytes; `None` if it does not fit.
    fn encode(self, number: u64, width: usize) -> Option<Vec<u8>> {
        let text = match self {
            Self::Decimal => return Some(format!("{number:0width$}").into()),
            Self::BigEndian => number.to_be_bytes()[8 - width..].to_vec(),
            Self::LittleEndian => number.to_le_bytes()[..width].to_vec(),
        };
        (self.decode(&text) == Some(number)).then_some(text)
    }
}

/// A number, and the range of the same part whose length it gives.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Length {
    number: Field,
    encoding: Encoding,
    measured: Range<usize>,
}

impl Length {
    /// The number with the bytes that it measures.
    pub(crate) fn record(&self) -> Field {
        self.number.at(self.number.range.start.min(self.measured.start)..self.measured.end)
    }

    pub(crate) fn measured(&self) -> Field {
        self.number.at(self.measured.clone())
    }

    /// The change of the number that some `splices` of `case` call for.
    fn adjusted(&self, case: &TestCase, splices: &[Splice]) -> Option<Splice> {
        let (Field { part, range: number }, measured) = (&self.number, &self.measured);
        let mut growth = 0;
        for Splice { field, bytes } in splices.iter().filter(|it| it.field.part == *part) {
            let Range { start, end } = field.range;
            if start < number.end && number.start < end {
                return None;
            } else if measured.start <= start && end <= measured.end {
                growth += bytes.len() as i64;
            }
            growth -= end.min(measured.end).saturating_sub(start.max(measured.start)) as i64;
        }
        let old = self.encoding.decode(self.number.text(case).filter(|_| growth != 0)?)?;
        // Digits keep their number only if they are padded.
        let is_padded = self.encoding != Encoding::Decimal || self.number.text(case)?[0] == b'0';
        let width = if is_padded { number.len() } else { 0 };
        Some(self.number.replaced_by(self.encoding.encode(old.checked_add_signed(growth)?, width)?))
    }
}

/// The lengths in `case` that the `uses` of its run show. The run has read these `parts`.
pub(crate) fn find(case: &TestCase, parts: &[Part], uses: &Uses) -> Vec<Length> {
    let length = |Count { number, bytes }: &Count| {
        let number =
            Field { part: parts.get(number.input().index())?.clone(), range: number.range() };
        let encoding = Encoding::of(number.text(case)?, bytes.len())?;
        let is_before = number.range.start <= bytes.start;
        number.at(bytes.clone()).text(case).filter(|text| is_before && !text.is_empty())?;
        Some(Length { number, encoding, measured: bytes.clone() })
    };
    // A number that agrees with a length, and lies within its range, measures the rest of that range.
    let tied = uses.ties.iter().flat_map(|&[one, other]| [[one, other], [other, one]]);
    let inner = Vec::from_iter(tied.filter_map(|[number, outer]| {
        let Count { bytes, .. } = uses.sizes.iter().find(|it| it.number == outer)?;
        let is_within = number.input() == outer.input() && bytes.contains(&number.range().start);
        is_within.then(|| Count { number, bytes: number.range().end..bytes.end })
    }));
    // Characters are compared with variables too.
    let is_plain = |it: &Length| {
        let text = it.number.text(case).unwrap_or_default();
        it.encoding.decode(text) == Some(it.measured.len() as u64)
            && (it.encoding == Encoding::Decimal || !super::is_text(text))
    };
    let guessed = uses.bounds.iter().filter_map(length).filter(is_plain);
    let mut lengths: Vec<Length> = Vec::new();
    for found in uses.sizes.iter().chain(&inner).filter_map(length).chain(guessed) {
        if lengths.len() < MAX_LENGTHS && lengths.iter().all(|it| it.number != found.number) {
            lengths.push(found);
        }
    }
    lengths
}

/// The probe that makes some `splices` of `case`, and adjusts its `lengths` to them.
pub(crate) fn kept_right(case: &TestCase, lengths: &[Length], mut splices: Vec<Splice>) -> Probe {
    let adjustments = Vec::from_iter(lengths.iter().filter_map(|it| it.adjusted(case, &splices)));
    splices.extend(adjustments);
    Probe::Splices(splices)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `text` after a splice, given the range of each number and of what it measures.
    fn changed(
        text: &[u8],
        lengths: &[[Range<usize>; 2]],
        range: Range<usize>,
        new: &[u8],
    ) -> Vec<u8> {
        let case = TestCase::default().with_part(&Part::Input, text);
        let field = |range: &Range<usize>| Field { part: Part::Input, range: range.clone() };
        let length = |[number, measured]: &[Range<usize>; 2]| Length {
            number: field(number),
            encoding: Encoding::of(&text[number.clone()], measured.len()).unwrap(),
            measured: measured.clone(),
        };
        let lengths = Vec::from_iter(lengths.iter().map(length));
        kept_right(&case, &lengths, vec![field(&range).replaced_by(new)])
            .apply(&case)
            .input
            .to_vec()
    }

    #[test]
    fn nested_lengths_follow_a_change_in_either_byte_order() {
        let lengths = [[0..2, 2..7], [2..4, 4..7]];
        assert_eq!(changed(b"\x05\0\0\x03abc.", &lengths, 5..6, b"xyz"), b"\x07\0\0\x05axyzc.");
        assert_eq!(changed(b"\x05\0\0\x03abc.", &lengths, 5..8, b""), b"\x03\0\0\x01a");
        assert_eq!(changed(b"\x05\0\0\x03abc.", &lengths, 7..8, b""), b"\x05\0\0\x03abc");
    }

    #[test]
    fn digits_stay_digits() {
        assert_eq!(changed(b"10:abcdefghij", &[[0..2, 3..13]], 4..13, b""), b"1:a");
        assert_eq!(changed(b"002ab", &[[0..3, 3..5]], 3..5, b"a"), b"001a");
    }

    #[test]
    fn a_length_that_is_changed_or_overflows_is_left_alone() {
        assert_eq!(changed(b"\x02ab", &[[0..1, 1..3]], 0..2, b"\x09"), b"\x09b");
        assert_eq!(changed(b"\x02ab", &[[0..1, 1..3]], 1..3, &[b'a'; 300])[0], 2);
    }
}
