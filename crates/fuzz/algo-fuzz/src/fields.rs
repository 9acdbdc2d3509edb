// SPDX-License-Identifier: Apache-2.0
//! The fields of a test case: those that its characters suggest, and those that its run has shown.

pub(crate) mod changes;
pub(crate) mod lengths;

use std::ops::Range;

use itertools::Itertools;
use test_case::{Part, TestCase};

use self::lengths::Length;
use crate::edits::{Field, Probe};
use crate::uses::{Uses, merge};

/// The most fields of a part that get a wanted length, and the greatest such length.
const MAX_RESIZED: usize = 3;
const MAX_LENGTH: u64 = 1 << 16;
const SEPARATORS: &[u8] = b" \t\r\n:=,;";
/// The most bytes of a part that are searched for fields.
const MAX_SEARCHED: usize = 1 << 14;
/// In longer binary data, fewer than `SHORTEST_NAME` characters in a row are taken to be chance.
const SHORT_MESSAGE: usize = 256;
const SHORTEST_NAME: usize = 3;
/// The numbers that are tried in the place of digits.
const EXTREME_DIGITS: [i128; 6] =
    [0, -1, i32::MAX as i128, i32::MAX as i128 + 1, u32::MAX as i128, i64::MAX as i128];

/// What the run of a test case has shown of its structure.
#[derive(Default)]
pub(crate) struct Layout {
    pub(crate) lengths: Vec<Length>,
    /// The strings that the program has handed to the library.
    strings: Vec<Field>,
    /// The bytes that the program has read. A part without any may have been read in a way that is not followed.
    used: Vec<Field>,
}

impl Layout {
    /// The layout of `case`, whose run has read these `parts` and made these `uses` of them. Only a sample
    /// needs more than its lengths.
    pub(crate) fn of(case: &TestCase, parts: &[Part], uses: &mut Uses, is_sample: bool) -> Self {
        let mut layout = Self { lengths: lengths::find(case, parts, uses), ..Self::default() };
        for (index, part) in parts.iter().enumerate().filter(|_| is_sample) {
            let field = |range| Field { part: part.clone(), range };
            let strings = uses.strings.iter().filter(|(input, _)| input.index() == index);
            layout.strings.extend(strings.map(|(_, range)| field(range.clone())));
            let reads = uses.reads().filter(|(_, input, _)| input.index() == index);
            let mut used = Vec::from_iter(reads.flat_map(|(.., ranges)| ranges).cloned());
            merge(&mut used);
            layout.used.extend(used.into_iter().map(field));
        }
        layout
    }

    /// The ranges of a `whole` part in which fields are looked for: all of it, or what the program reads of a large one.
    fn searched(&self, whole: &Field) -> Vec<Range<usize>> {
        let used = self.used.iter().filter(|it| it.part == whole.part);
        let mut ranges = Vec::from_iter(used.map(|it| it.range.clone()));
        if whole.range.len() <= MAX_SEARCHED || ranges.is_empty() {
            ranges = Vec::from([whole.range.clone()]);
        }
        let mut left = MAX_SEARCHED;
        for range in &mut ranges {
            range.end = range.end.min(range.start + left).min(whole.range.end).max(range.start);
            left -= range.len();
        }
        ranges
    }

    /// The strings, the fields between separators and the words in some `wholes`, which are parts of `case`.
    fn fields(&self, case: &TestCase, wholes: &[Field]) -> Vec<Field> {
        let measured = self.lengths.iter().map(Length::measured);
        let texts = measured.filter(|it| it.text(case).is_some_and(is_text));
        let mut found = Vec::from_iter(self.strings.iter().cloned().chain(texts));
        found.retain(|field| wholes.iter().any(|whole| whole.part == field.part));
        for whole in wholes {
            let all = whole.text(case).unwrap_or_default();
            let is_binary = !is_text(all);
            let shortest = if is_binary && all.len() > SHORT_MESSAGE { SHORTEST_NAME } else { 1 };
            let is_in_field =
                |byte: &u8| !SEPARATORS.contains(byte) && (!is_binary || byte.is_ascii_graphic());
            let is_in_word = |byte: &u8| {
                byte.is_ascii_alphanumeric() || *byte == b'_' || !is_binary && !byte.is_ascii()
            };
            for range in self.searched(whole) {
                let runs = runs(all, range.clone(), is_in_field)
                    .merge_by(runs(all, range, is_in_word), |one, other| one.start <= other.start);
                found.extend(runs.filter(|run| run.len() >= shortest).map(|run| whole.at(run)));
            }
        }
        found.into_iter().unique().collect()
    }

    /// The lines in some `wholes`, and the ranges that have a length.
    fn records(&self, case: &TestCase, wholes: &[Field]) -> Vec<Field> {
        let mut found = Vec::from_iter(self.lengths.iter().map(Length::record));
        found.retain(|field| wholes.iter().any(|whole| whole.part == field.part));
        for whole in wholes {
            let Some(all) = whole.text(case).filter(|all| is_text(all)) else { continue };
            let lines = runs(all, 0..all.len().min(MAX_SEARCHED), |&byte| byte != b'\n');
            let lines = lines.map(|line| whole.at(line.start..all.len().min(line.end + 1)));
            found.extend(lines.filter(|line| line != whole));
        }
        found
    }
}

/// Whether some bytes have none of the control characters that mark binary data.
fn is_text(bytes: &[u8]) -> bool {
    bytes.iter().take(MAX_SEARCHED).all(|&byte| byte >= b' ' || b"\t\n\x0c\r\x1b".contains(&byte))
}

/// The maximal ranges within a `range` of `text` whose bytes a test accepts.
fn runs(
    text: &[u8],
    range: Range<usize>,
    accepts: impl Fn(&u8) -> bool,
) -> impl Iterator<Item = Range<usize>> {
    let mut start = range.start;
    text.get(range).unwrap_or_default().split(move |byte| !accepts(byte)).filter_map(move |run| {
        let range = start..start + run.len();
        start = range.end + 1;
        (!run.is_empty()).then_some(range)
    })
}

/// The changes that give the number in a `field` the greatest and the least values of its type.
pub(crate) fn extremes(case: &TestCase, field: &Field) -> Vec<Probe> {
    let Some(text) = field.text(case) else { return Vec::new() };
    let mut all = Vec::new();
    if text.iter().all(|byte| byte.is_ascii_digit() || *byte == b'-') {
        all.extend(EXTREME_DIGITS.map(|number| number.to_string().into_bytes()));
    }
    if text.len() == 1 || text.len() <= 8 && !is_text(text) {
        for (high, low) in [(0xff, 0xff), (0, 0), (0x7f, 0xff), (0x80, 0)] {
            let big_endian = [&[high], &vec![low; text.len() - 1][..]].concat();
            all.extend([big_endian.iter().copied().rev().collect(), big_endian]);
        }
    }
    let others = all.into_iter().unique().filter(|new| new != text);
    others.map(|new| field.replaced_by(new).into()).collect()
}

/// The changes that give a field of one of the `parts` the length `wanted` in place of `found`. The length may be that of the
/// whole part, and may leave out a mark at the start or count a terminator.
pub(crate) fn resized(case: &TestCase, parts: &[Part], found: u64, wanted: u64) -> Vec<Probe> {
    let mut probes = Vec::new();
    let texts = parts.iter().filter_map(|part| Some((part, case.part(part)?)));
    for (part, text) in texts.filter(|_| found.max(wanted) <= MAX_LENGTH) {
        let (found, wanted) = (found as usize, wanted as usize);
        let fits = |field: &Range<usize>| {
            field.len().abs_diff(found) <= 1
                && field.len() + wanted > found
                && !field.is_empty()
                && field.start >= case.fixed_prefix(part)
        };
        let searched = 0..text.len().min(MAX_LENGTH as usize);
        let fields = runs(text, searched, |byte| !SEPARATORS.contains(byte));
        let all = std::iter::once(0..text.len()).chain(fields);
        for Range { end, .. } in all.filter(fits).take(MAX_RESIZED) {
            let surplus =
                Field { part: part.clone(), range: end - found.saturating_sub(wanted)..end };
            probes.push(
                surplus.replaced_by(vec![text[end - 1]; wanted.saturating_sub(found)]).into(),
            );
        }
    }
    probes
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inputs(case: &TestCase, probes: Vec<Probe>) -> Vec<Vec<u8>> {
        probes.into_iter().map(|it| it.apply(case).input.to_vec()).collect()
    }

    #[test]
    fn the_fields_of_a_length_are_resized() {
        let case = TestCase::default().with_part(&Part::Input, b"a: $xyzw\n");
        let inputs = |wanted| inputs(&case, resized(&case, &[Part::Input], 4, wanted));
        assert_eq!([inputs(6), inputs(1)], [[b"a: $xyzwww\n".to_vec()], [b"a: $x\n".to_vec()]]);
    }

    #[test]
    fn a_number_gets_the_extremes_of_its_encoding() {
        let case = TestCase::default().with_part(&Part::Input, b"12\0\0");
        let inputs = |range| inputs(&case, extremes(&case, &Field { part: Part::Input, range }));
        assert_eq!(inputs(0..2)[..3], [&b"0\0\0"[..], b"-1\0\0", b"2147483647\0\0"]);
        let binary = [b"12\xff\xff", b"12\xff\x7f", b"12\x7f\xff", b"12\0\x80", b"12\x80\0"];
        assert_eq!(inputs(2..4), binary);
    }
}
