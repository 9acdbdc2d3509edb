// SPDX-License-Identifier: Apache-2.0
//! Systematic changes of the fields of a sample that is text.
//!
//! A parser of lines most often fails on a field that is missing, empty or very long. Random changes
//! need thousands of runs to try those, and a server with a slow start-up gets only hundreds. So each
//! field of a sample is tried once in each way, as by a block-based fuzzer (Aitel, *The Advantages of
//! Block-Based Protocol Analysis for Security Testing*, 2002).

use std::ops::Range;

use test_case::{Part, TestCase};

use crate::corpus::Probe;

/// The number of fields, from the start of a sample, that are changed.
const MAX_FIELDS: usize = 24;
/// Lengths that exceed the usual buffers for a name and for a path.
const LONG_FIELDS: [usize; 2] = [300, 4200];
/// The most fields of a part that get a wanted length, and the greatest such length.
const MAX_RESIZED: usize = 3;
const MAX_LENGTH: u64 = 1 << 16;
const SEPARATORS: &[u8] = b" \t\r\n:=,;";

/// The maximal ranges without a separator.
fn fields(text: &[u8]) -> impl Iterator<Item = Range<usize>> {
    let mut start = 0;
    text.split(|byte| SEPARATORS.contains(byte)).filter_map(move |field| {
        let range = start..start + field.len();
        start = range.end + 1;
        (!field.is_empty()).then_some(range)
    })
}

/// The [changes](changes_of_field) of the first fields in standard input and in the messages of
/// peers, as far as those are among the `parts` and are text.
pub(crate) fn probes(case: &TestCase, parts: &[Part]) -> Vec<Probe> {
    let messages = parts.iter().filter(|part| matches!(part, Part::Input | Part::Message(_)));
    let texts = messages.filter_map(|part| Some((part, case.part(part)?)));
    texts
        .filter(|(_, text)| !text.contains(&0))
        .flat_map(|(part, text)| fields(text).map(move |field| (part, text, field)))
        .take(MAX_FIELDS)
        .flat_map(|(part, text, field)| changes_of_field(part, text, field))
        .collect()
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
        let all = std::iter::once(0..text.len())
            .chain(fields(&text[..text.len().min(MAX_LENGTH as usize)]));
        for field in all.filter(fits).take(MAX_RESIZED) {
            let length = found.saturating_sub(wanted);
            let bytes = vec![text[field.end - 1]; wanted.saturating_sub(found)].into();
            probes.push(Probe::Splice {
                part: part.clone(),
                offset: field.end - length,
                length,
                bytes,
            });
        }
    }
    probes
}

/// The changes that remove a `field` of the `text` of a `part`, lengthen the field, or end its line
/// or the whole text after it.
fn changes_of_field(part: &Part, text: &[u8], field: Range<usize>) -> Vec<Probe> {
    let replace = |range: Range<usize>, bytes: &[u8]| Probe::Splice {
        part: part.clone(),
        offset: range.start,
        length: range.len(),
        bytes: bytes.into(),
    };
    // The line breaks at the end stay, since they often mark the end of a message.
    let text_end = text.trim_ascii_end().len();
    let mut probes = Vec::new();
    let rest_of_line = text[field.end..].iter().take_while(|byte| !b"\r\n".contains(byte));
    let line_end = field.end + rest_of_line.count();
    if field.end < line_end {
        probes.push(replace(field.end..line_end, b""));
    }
    if line_end < text_end {
        probes.push(replace(field.end..text_end, b""));
    }
    for length in LONG_FIELDS {
        probes.push(replace(field.end..field.end, &vec![text[field.end - 1]; length]));
    }
    probes.push(replace(field, b""));
    probes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_field_is_missing_empty_and_long() {
        let case = TestCase::default().with_part(&Part::Input, b"a=1\nb\n");
        let inputs = probes(&case, &[Part::Input]).into_iter().map(|it| it.apply(&case).input);
        let texts = inputs.map(|input| String::from_utf8_lossy(&input).into_owned());
        let (long, short): (Vec<_>, Vec<_>) = texts.partition(|text| text.len() > LONG_FIELDS[0]);
        assert_eq!(short, ["a\nb\n", "a\n", "=1\nb\n", "a=1\n", "a=\nb\n", "a=1\n\n"]);
        assert_eq!(long.len(), 3 * LONG_FIELDS.len());
    }

    #[test]
    fn the_fields_of_a_length_are_resized() {
        let case = TestCase::default().with_part(&Part::Input, b"a: $xyzw\n");
        let inputs = |wanted| {
            let probes = resized(&case, &[Part::Input], 4, wanted).into_iter();
            Vec::from_iter(probes.map(|it| it.apply(&case).input.to_vec()))
        };
        assert_eq!([inputs(6), inputs(1)], [[b"a: $xyzwww\n".to_vec()], [b"a: $x\n".to_vec()]]);
    }

    #[test]
    fn the_fields_of_later_messages_are_changed_too() {
        let mut case = TestCase::default().with_part(&Part::Input, b"a\n");
        let bytes = b"b\n"[..].into();
        case.peers.messages.push(test_case::Message { peer: test_case::PeerId(0), bytes });
        let probes = probes(&case, &[Part::Input, Part::Message(0)]).into_iter();
        let mut lengths = probes.map(|it| it.apply(&case).peers.messages[0].bytes.len());
        assert!(lengths.any(|length| length > LONG_FIELDS[0]));
    }
}
