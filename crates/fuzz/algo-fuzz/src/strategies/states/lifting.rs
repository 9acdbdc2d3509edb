// SPDX-License-Identifier: Apache-2.0
//! Guesses the inputs of a whole run that give an inner call other arguments.
//!
//! Where the input has the original value of an argument, or the bytes around those that differ, it gets the new ones.

use std::ops::Range;

use itertools::Itertools;
use memchr::memmem;
use test_case::{Form, Part, TestCase, number};

use crate::comparisons::Replacement;
use crate::edits::{Field, Probe, Splice};
use crate::fields;

/// The numbers of bytes on either side of a difference that are looked for with it.
const MARGINS: [usize; 4] = [usize::MAX, 16, 4, 1];
/// The most places of one part that are tried for the same bytes.
const MAX_PLACES: usize = 3;

/// The test cases without an inner call that may do what `case` does, the likeliest first. Its run reads some `parts`.
pub(super) fn lifted(case: &TestCase, parts: &[Part]) -> Vec<TestCase> {
    let whole = case.without_inner_call();
    let mut candidates = vec![whole.clone()];
    for (input, passed) in case.inputs().zip(&case.passed).skip(case.first_inner_input()) {
        let (old, new) = (&*input.original, &**passed);
        let changed = |case: &TestCase| {
            let probes = match input.form {
                Form::Bytes { .. } => of_bytes(case, parts, old, new),
                Form::Range(..) | Form::OneOf(_) => {
                    let [found, wanted] = [old, new].map(|it| number(it) as u64);
                    let mut probes = Replacement::Number { found, wanted }.probes(case, parts);
                    probes.extend(fields::resized(case, parts, found, wanted));
                    probes
                }
            };
            Vec::from_iter(probes.into_iter().map(|probe| probe.apply(case)))
        };
        let next = Vec::from_iter(
            candidates.iter().take(MAX_PLACES).filter(|_| old != new).flat_map(changed),
        );
        if !next.is_empty() {
            candidates = next;
        }
    }
    candidates.into_iter().filter(|it| *it != whole).dedup().collect()
}

/// The changes of some `parts` that put the `new` bytes of an argument in the place of the `old` ones.
fn of_bytes(case: &TestCase, parts: &[Part], old: &[u8], new: &[u8]) -> Vec<Probe> {
    let Splice { field: Field { range: differing, .. }, bytes } =
        Splice::between(&Part::Input, old, new);
    let widened = |margin: usize| {
        differing.start.saturating_sub(margin)..differing.end.saturating_add(margin).min(old.len())
    };
    let mut probes = Vec::new();
    for window in MARGINS.map(widened).into_iter().dedup().filter(|it| !it.is_empty()) {
        for (part, text) in parts.iter().filter_map(|part| Some((part, case.part(part)?))) {
            for at in memmem::find_iter(text, &old[window.clone()]).take(MAX_PLACES) {
                let field = |range: Range<usize>| Field { part: part.clone(), range };
                let start = at + differing.start - window.start;
                probes
                    .push(field(start..start + differing.len()).replaced_by(bytes.clone()).into());
                // A fault at the end of the argument may need the input to end there too.
                if at + window.len() < text.len() {
                    probes
                        .push(field(start..text.len()).replaced_by(&new[differing.start..]).into());
                }
            }
        }
        if !probes.is_empty() {
            break;
        }
    }
    probes
}
