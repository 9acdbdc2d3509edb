// SPDX-License-Identifier: Apache-2.0
//! The changes that the requests of a run suggest: give it each file, variable and option that it has asked
//! for, and let each call fail once.

use concrete_libc::{CallSite, CommandOption, Observations};
use rustc_hash::FxHashSet;
use test_case::{Bytes, Entry, EntryKind, FailingCall, TestCase};

use crate::dictionary::Dictionary;

/// The most missing paths of one run that are created.
const MAX_PATHS: usize = 4;
/// The binary logarithms of the usual sizes of a buffer for a line.
const BUFFER_EXPONENTS: std::ops::RangeInclusive<u32> = 5..=12;
/// The value of a new option or variable, and the contents of a new file.
const VALUE: &[u8] = b"1";
const CONTENTS: &[u8] = b"a\n";

/// Derives variants of a test case from what its run has asked for, and remembers which variants
/// have been tried.
#[derive(Default)]
pub(crate) struct Prober {
    failed_sites: FxHashSet<CallSite>,
    /// Whether a test case with standard input has been given lines that just fill a buffer.
    has_tried_full_lines: bool,
    /// Whether an allocation may fail.
    pub(crate) fails_allocations: bool,
}

impl Prober {
    /// Variants of `case` that each supply one thing which its run asked for (a missing file, a new
    /// option or environment variable).
    pub(crate) fn variants(
        &mut self,
        case: &TestCase,
        observations: &Observations,
        dictionary: &mut Dictionary,
        is_sample: bool,
    ) -> Vec<TestCase> {
        let mut variants = Vec::new();
        for (path, kind) in observations.missing_paths.iter().take(MAX_PATHS) {
            variants.push(with_entry(case, path, *kind));
        }
        let (options, variables) = dictionary.learn(observations);
        variants.extend(options.iter().map(|option| with_option(case, option, VALUE)));
        variants.extend(variables.iter().map(|name| with_variable(case, name, VALUE)));
        if !case.input.is_empty() && !std::mem::replace(&mut self.has_tried_full_lines, true) {
            variants.extend(with_full_lines(case));
        }
        if is_sample {
            variants.extend(crate::mutation::peers::variants(case, observations));
        }
        variants
    }

    /// The calls of a run that may fail, the first at each site: those at new sites, and the others.
    pub(crate) fn failing_calls(
        &mut self,
        observations: &Observations,
    ) -> (Vec<FailingCall>, Vec<FailingCall>) {
        let (mut new, mut known) = (Vec::new(), Vec::new());
        for (site, call) in &observations.fallible_calls {
            if self.fails_allocations || !concrete_libc::is_allocation(&call.function) {
                let calls = if self.failed_sites.insert(*site) { &mut new } else { &mut known };
                calls.push(call.clone());
            }
        }
        (new, known)
    }
}

/// Copies of `case` whose standard input starts with a line as long as a power of two, with or without
/// its newline and a terminator. A buffer that doubles is full at those lengths, and random changes
/// seldom hit one exactly.
fn with_full_lines(case: &TestCase) -> impl Iterator<Item = TestCase> {
    let lengths = BUFFER_EXPONENTS.flat_map(|exponent| (1 << exponent) - 2..=1 << exponent);
    lengths.map(|length| {
        let input = [&vec![b'x'; length][..], b"\n", &case.input].concat();
        TestCase { input: input.into(), ..case.clone() }
    })
}

/// A copy of `case` with a new file system entry at `path`. A new file gets the bytes of standard
/// input, since many programs read either.
pub(crate) fn with_entry(case: &TestCase, path: &[u8], kind: EntryKind) -> TestCase {
    let contents = match kind {
        EntryKind::Directory => Bytes::default(),
        _ if case.input.is_empty() => CONTENTS.into(),
        _ => case.input.clone(),
    };
    let mut variant = case.clone();
    variant.add_entry(path, Entry::new(kind, contents));
    variant
}

/// A copy of `case` with an additional option. The option becomes the first argument, where it
/// cannot be taken for an operand or for the value of another option.
pub(crate) fn with_option(
    case: &TestCase,
    CommandOption { name, takes_value }: &CommandOption,
    value: &[u8],
) -> TestCase {
    let word = match (takes_value, name.starts_with(b"--")) {
        (false, _) => name.to_vec(),
        (true, true) => [name, &b"="[..], value].concat(),
        (true, false) => [name, value].concat(),
    };
    let mut variant = case.clone();
    variant.arguments.insert(1, word.into());
    variant
}

pub(crate) fn with_variable(case: &TestCase, name: &[u8], value: &[u8]) -> TestCase {
    let (mut variant, prefix) = (case.clone(), [name, b"="].concat());
    variant.environment.retain(|variable| !variable.starts_with(&prefix));
    variant.environment.push([&prefix, value].concat().into());
    variant
}
