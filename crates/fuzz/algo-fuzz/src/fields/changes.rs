// SPDX-License-Identifier: Apache-2.0
//! The systematic changes of a sample.
//!
//! A parser most often fails on a field that is missing, cut or very long, and the code behind it on two names that
//! are equal. Random changes need thousands of runs to try those, and a slow program gets only hundreds. So each is
//! tried once, as by a block-based fuzzer (Aitel, *The Advantages of Block-Based Protocol Analysis for Security
//! Testing*, 2002).

use indexmap::IndexMap;
use itertools::Itertools;
use test_case::{Part, TestCase};

use super::{Layout, is_text, lengths};
use crate::edits::{Field, Probe, Splice};

/// The most parts, fields and records of a sample that are changed.
const MAX_FIELDS: usize = 96;
/// The most words that take each other's places, and the most places of one.
const MAX_WORDS: usize = 32;
const MAX_PLACES: usize = 4;
/// Lengths that exceed the usual buffers for a name and for a path.
const LONG_FIELDS: [usize; 2] = [300, 4200];
/// A part of at most so many bytes is cut after each of them.
const SHORT_PART: usize = 256;
/// The longest field that is repeated.
const MAX_REPEATED: usize = 1 << 16;

/// The changes of some `parts` of a sample, with the most promising ones first.
pub(crate) fn changes<'a>(
    case: &'a TestCase,
    layout: &'a Layout,
    parts: &[Part],
) -> impl Iterator<Item = Probe> + use<'a> {
    let whole = |part: &Part| Some(Field { part: part.clone(), range: 0..case.part(part)?.len() });
    let wholes = Vec::from_iter(parts.iter().filter_map(whole).take(MAX_FIELDS));
    let distinct = |fields: Vec<Field>| {
        Vec::from_iter(fields.into_iter().unique_by(|it| it.text(case)).take(MAX_FIELDS))
    };
    let fields = layout.fields(case, &wholes);
    let of_words = substitutions(case, &fields);
    let of_records = distinct(layout.records(case, &wholes)).into_iter();
    let of_records = of_records.flat_map(|record| removed_or_repeated(case, &record));
    let of_fields = distinct(fields).into_iter().flat_map(|field| changes_of_field(case, &field));
    let of_wholes = Vec::from_iter(wholes.iter().flat_map(|it| removed_or_repeated(case, it)));
    // The lengths stay as they are here, as in a message that has been cut off.
    let cuts = wholes.into_iter().filter(|it| it.range.len() <= SHORT_PART).flat_map(|whole| {
        (1..whole.range.end).rev().map(move |end| whole.at(end..whole.range.end).removed())
    });
    let kept_right = |splices: Vec<Splice>| lengths::kept_right(case, &layout.lengths, splices);
    let single = of_fields.interleave(of_records).map(|splice| vec![splice]);
    let others = of_words.interleave(single).map(kept_right).interleave(cuts.map(Probe::from));
    of_wholes.into_iter().map(Probe::from).chain(others)
}

fn removed_or_repeated(case: &TestCase, field: &Field) -> Vec<Splice> {
    let text = field.text(case).filter(|text| !text.is_empty());
    let twice = text.filter(|text| text.len() <= MAX_REPEATED).map(|text| text.repeat(2));
    text.map(|_| Vec::new()).into_iter().chain(twice).map(|it| field.replaced_by(it)).collect()
}

/// The changes that end the line or the whole part after a `field`, or make the field long, short or empty.
fn changes_of_field(case: &TestCase, field: &Field) -> Vec<Splice> {
    let (Some(all), Some(text @ [.., last])) = (case.part(&field.part), field.text(case)) else {
        return Vec::new();
    };
    let (end, mut cuts) = (field.range.end, Vec::new());
    if is_text(all) {
        cuts.push(end + all[end..].iter().take_while(|byte| !b"\r\n".contains(byte)).count());
        // The line breaks at the end stay, since they often mark the end of a message.
        cuts.push(all.trim_ascii_end().len());
    }
    cuts.extend((all.len() > SHORT_PART || !is_text(all)).then_some(all.len()));
    let cuts = cuts.into_iter().filter(|&to| to > end).dedup();
    let mut splices = Vec::from_iter(cuts.map(|to| field.at(end..to).removed()));
    splices.extend(LONG_FIELDS.map(|more| field.replaced_by([text, &vec![*last; more]].concat())));
    splices.push(field.removed());
    splices.extend((text.len() > 1).then(|| field.replaced_by(&text[..1])));
    splices
}

/// The changes that put each word in the place of each other: first wherever that stands, so that a name stays
/// consistent, and then at single places. Words that are alike come first.
fn substitutions<'c>(
    case: &'c TestCase,
    fields: &[Field],
) -> impl Iterator<Item = Vec<Splice>> + use<'c> {
    let mut places: IndexMap<&[u8], Vec<Field>> = IndexMap::new();
    for field in fields {
        if let Some(text) = field.text(case).filter(|text| text.len() < LONG_FIELDS[0]) {
            places.entry(text).or_default().push(field.clone());
        }
    }
    // A word that recurs is most likely a name.
    places.sort_by_key(|_, places| places.len() == 1);
    places.truncate(MAX_WORDS);
    let distance = |&(one, other): &(&[u8], &[u8])| {
        let marks = |text: &[u8]| text.iter().filter(|it| !it.is_ascii_alphanumeric()).count();
        let is_number = |text: &[u8]| text.iter().all(u8::is_ascii_digit);
        let differs = is_number(one) != is_number(other);
        (differs, marks(one).abs_diff(marks(other)), one.len().abs_diff(other.len()))
    };
    let pairs = places.keys().copied().cartesian_product(places.keys().copied());
    let pairs = Vec::from_iter(pairs.filter(|(old, new)| old != new).sorted_by_key(distance));
    let (places, mut rounds) = (std::rc::Rc::new(places), vec![None]);
    rounds.extend((0..MAX_PLACES).map(Some));
    rounds.into_iter().cartesian_product(pairs).filter_map(move |(round, (old, new))| {
        let all = &places[old];
        let chosen = match round {
            None => all,
            Some(place) => all.get(place..=place).filter(|_| all.len() > 1)?,
        };
        Some(chosen.iter().map(|field| field.replaced_by(new)).collect())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inputs(text: &[u8]) -> Vec<String> {
        let (case, layout) = (TestCase::default().with_part(&Part::Input, text), Layout::default());
        let inputs = changes(&case, &layout, &[Part::Input]).map(|it| it.apply(&case).input);
        inputs.map(|input| String::from_utf8_lossy(&input).into_owned()).collect()
    }

    fn assert_has(all: &[String], wanted: &[&str]) {
        wanted.iter().for_each(|it| assert!(all.contains(&it.to_string()), "{it:?} in {all:?}"));
    }

    #[test]
    fn each_field_is_missing_empty_and_long() {
        let all = inputs(b"a=1\nb\n");
        assert_eq!(all[..2], ["", "a=1\nb\na=1\nb\n"]);
        assert_has(&all, &["a\nb\n", "a\n", "=1\nb\n", "a=1\n", "a=\nb\n", "a=1\n\n", "a="]);
        assert_has(&all, &["b\n", "a=1\na=1\nb\n"]);
        let long = all.iter().filter(|text| text.len() > LONG_FIELDS[0]);
        assert_eq!(long.count(), 3 * LONG_FIELDS.len());
    }

    #[test]
    fn each_word_takes_the_place_of_each_other() {
        let all = inputs(b"add x/y; add z; del x/y");
        assert_has(&all, &["add z; add z; del z", "add z/y; add z; del z/y"]);
        assert_has(&all, &["add x/y; del z; del x/y", "add x/y; add z; add x/y"]);
    }

    #[test]
    fn the_strings_of_binary_data_are_fields() {
        assert_has(&inputs(b"\0\x01name\0mode\0"), &["\0\x01name\0mode", "\0\x01mode\0mode\0"]);
    }

    #[test]
    fn the_fields_of_later_messages_are_changed_too() {
        let mut case = TestCase::default().with_part(&Part::Input, b"a\n");
        let bytes = b"b\n"[..].into();
        case.peers.messages.push(test_case::Message { peer: test_case::PeerId(0), bytes });
        let layout = Layout::default();
        let probes = changes(&case, &layout, &[Part::Input, Part::Message(0)]);
        let messages =
            Vec::from_iter(probes.map(|it| it.apply(&case).peers.messages.remove(0).bytes));
        assert!(messages.iter().any(|message| message.len() > LONG_FIELDS[0]));
        assert!(messages.iter().any(|message| **message == *b"a\n"));
    }
}
