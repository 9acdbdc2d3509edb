// SPDX-License-Identifier: Apache-2.0
//! Makes a test case small while it keeps a property, by delta debugging (Zeller and Hildebrandt, 2002).
//!
//! It removes the failing call, the signal and the changes of threads,
//! then entries, arguments and variables, and then lines and bytes. At last it
//! replaces the bytes that do not matter by one letter, so that they can be shown as a run.

mod iterations;
mod passed;
mod peers;

use std::collections::BTreeSet;

use test_case::{Bytes, EntryKind, Part, Source, Stream, TestCase};

pub use self::iterations::minimise_iterations;

/// The numbers that minimisation tries in place of a larger one.
const SMALL_NUMBERS: [u64; 8] = [0, 1, 2, 4, 16, 64, 256, 4096];
/// The bytes that minimisation puts in place of irrelevant bytes, in the order of preference.
const FILLERS: [u8; 2] = [b'a', 0];

/// The maximum length of a file name or a long option that minimisation regards as readable and
/// leaves unchanged.
const READABLE_NAME: usize = 20;

/// Whether a smaller candidate for a test case still shows the failure, or minimisation must stop.
pub(crate) enum Verdict {
    Kept,
    Lost,
    /// There is no time for more attempts.
    GiveUp,
}

/// Minimises a test case, or the inputs of a counterexample.
struct Minimiser<Case, F> {
    case: Case,
    judge: F,
    has_given_up: bool,
}

/// Shrinks `case`. Returns a smaller test case that `judge` has accepted, or else `case` itself.
pub(crate) fn minimise(case: TestCase, judge: impl FnMut(&TestCase) -> Verdict) -> TestCase {
    let mut minimiser = Minimiser { case, judge, has_given_up: false };
    if minimiser.case.is_varied() {
        minimiser.shrink_calls();
        if minimiser.case.inner.is_some() {
            return minimiser.case;
        }
    }
    if minimiser.case.failure.is_some() {
        minimiser.attempt(TestCase { failure: None, ..minimiser.case.clone() });
    }
    minimiser.simplify_schedule();
    minimiser.shorten_names();
    minimiser.avoid_outside_paths();
    loop {
        let size = minimiser.case.size();
        minimiser.shrink();
        if minimiser.has_given_up || minimiser.case.size() == size {
            break;
        }
    }
    for part in minimiser.parts() {
        minimiser.simplify(&part);
    }
    minimiser.simplify_schedule();
    minimiser.case
}

/// Removes bytes from some `parts` of `case`, as far as `judge` accepts that.
pub(crate) fn trim(
    case: TestCase,
    parts: &[Part],
    judge: impl FnMut(&TestCase) -> Verdict,
) -> TestCase {
    let mut minimiser = Minimiser { case, judge, has_given_up: false };
    parts.iter().for_each(|part| minimiser.remove_bytes(part));
    minimiser.case
}

impl<Case, F: FnMut(&Case) -> Verdict> Minimiser<Case, F> {
    fn attempt(&mut self, candidate: Case) -> bool {
        match (self.judge)(&candidate) {
            Verdict::Kept => {
                self.case = candidate;
                return true;
            }
            Verdict::Lost => {}
            Verdict::GiveUp => self.has_given_up = true,
        }
        false
    }

    /// Delta debugging: tries to remove ever smaller chunks of `items`, starting at the end, and
    /// keeps each removal that preserves the failure. `build` makes a test case from the remaining
    /// items.
    fn reduce<T: Clone + PartialEq>(&mut self, mut items: Vec<T>, build: impl Fn(&[T]) -> Case) {
        let mut size = items.len();
        while size > 0 {
            let mut end = items.len();
            while end > 0 && !self.has_given_up {
                let start = end.saturating_sub(size);
                // In a run of equal chunks, removing the next one has just been tried.
                let is_repeated = items[end..].starts_with(&items[start..end]);
                if !is_repeated {
                    let rest = [&items[..start], &items[end..]].concat();
                    if self.attempt(build(&rest)) {
                        items = rest;
                    }
                }
                end = start;
            }
            size = if size == 1 { 0 } else { size.div_ceil(2) };
        }
    }
}

impl<F: FnMut(&TestCase) -> Verdict> Minimiser<TestCase, F> {
    /// Removes whole streams of nondeterministic values and then single values, and makes numbers small.
    fn shrink_streams(&mut self) {
        let whole = self.case.clone();
        let with_streams =
            |kept: &[Stream]| TestCase { streams: kept.to_vec().into(), ..whole.clone() };
        self.reduce(whole.streams.to_vec(), with_streams);
        let mut streams = self.case.streams.to_vec();
        // The numbers decide how much of the buffers is read.
        streams.sort_by_key(Stream::is_buffer);
        for Stream { id, source, value_size, .. } in streams {
            let part = Part::Stream(id);
            let (whole, _, bytes) = self.split(&part);
            let values = bytes.chunks(value_size).collect();
            self.reduce(values, |kept| whole.with_part(&part, &kept.concat()));
            if let Some(stream) = self.case.stream(id).filter(|it| it.bytes.len() == value_size)
                && let (Source::Number | Source::Buffer, Some(value)) = (source, stream.value_at(0))
            {
                for number in SMALL_NUMBERS.into_iter().filter(|&number| number < value) {
                    if self.attempt(self.case.with_part(&part, &number.to_le_bytes()[..value_size]))
                    {
                        break;
                    }
                }
            }
        }
    }

    fn simplify_schedule(&mut self) {
        let mut undisturbed = self.case.clone();
        if undisturbed.schedule.arrival.take().is_some() {
            self.attempt(undisturbed);
        }
        let whole = self.case.clone();
        self.reduce(whole.schedule.switches.clone(), |kept| {
            let mut case = whole.clone();
            case.schedule.switches = kept.to_vec();
            case
        });
    }

    fn parts(&self) -> Vec<Part> {
        let files = self
            .case
            .files
            .iter()
            .filter(|(_, entry)| entry.kind == EntryKind::File && !entry.contents.is_empty());
        let mut parts = vec![Part::Input];
        parts.extend((0..self.case.peers.messages.len()).map(Part::Message));
        parts.extend((0..self.case.peers.programs.len()).map(Part::Output));
        parts.extend(files.map(|(path, _)| Part::File(path.clone())));
        parts.extend((1..self.case.arguments.len()).map(Part::Argument));
        parts.extend((0..self.case.environment.len()).map(Part::Variable));
        parts
    }

    /// Gives short names to the files that arguments name, unless those are short or readable already.
    fn shorten_names(&mut self) {
        for position in 1..self.case.arguments.len() {
            let name = self.case.arguments[position].clone();
            let is_readable = name.len() <= READABLE_NAME
                && name.iter().all(|&it| it.is_ascii_alphanumeric() || b"./_-".contains(&it));
            let file = self.case.files.get(&name).filter(|entry| entry.kind == EntryKind::File);
            if let Some(entry) = file.filter(|_| !is_readable).cloned() {
                let (mut case, short) = (self.case.clone(), format!("file{position}"));
                case.add_entry(short.as_bytes(), entry);
                case.arguments[position] = short.as_bytes().into();
                self.attempt(case);
            }
        }
    }

    /// Takes the slashes and dots out of the strings that name a path outside the working directory, since a real
    /// run would act on that path.
    fn avoid_outside_paths(&mut self) {
        for part in self.case.outside_paths() {
            let (whole, prefix, bytes) = self.split(&part);
            let harmless =
                bytes.iter().map(|byte| if b"/.".contains(byte) { &FILLERS[0] } else { byte });
            self.attempt(
                whole.with_part(&part, &Vec::from_iter(prefix.iter().chain(harmless).copied())),
            );
        }
    }

    /// Removes earlier calls of a fuzz target, and bytes from the inputs of the others. Equal inputs
    /// stay equal.
    fn shrink_earlier_inputs(&mut self) {
        // The failure may be in an earlier call.
        loop {
            let mut shorter = self.case.clone();
            let Some(input) = shorter.earlier_inputs.pop() else { break };
            if !self.attempt(TestCase { input, ..shorter }) {
                break;
            }
        }
        let whole = self.case.clone();
        self.reduce(whole.earlier_inputs.clone(), |kept| TestCase {
            earlier_inputs: kept.to_vec(),
            ..whole.clone()
        });
        for input in BTreeSet::from_iter(self.case.earlier_inputs.clone()) {
            let whole = self.case.clone();
            self.reduce(input.to_vec(), |kept| {
                let mut case = whole.clone();
                let equal = case.earlier_inputs.iter_mut().filter(|it| **it == input);
                equal.for_each(|it| *it = kept.into());
                case
            });
        }
    }

    fn shrink(&mut self) {
        self.shrink_earlier_inputs();
        self.shrink_streams();
        self.shrink_peers();
        let whole = self.case.clone();
        self.reduce(Vec::from_iter(whole.files.keys().cloned()), |kept: &[Bytes]| {
            let mut case = TestCase { files: Default::default(), ..whole.clone() };
            kept.iter().for_each(|path| case.add_entry(path, whole.files[path].clone()));
            case
        });
        let whole = self.case.clone();
        self.reduce(whole.arguments[1..].to_vec(), |kept| TestCase {
            arguments: [&whole.arguments[..1], kept].concat(),
            ..whole.clone()
        });
        let whole = self.case.clone();
        self.reduce(whole.environment.clone(), |kept| TestCase {
            environment: kept.to_vec(),
            ..whole.clone()
        });

        for part in self.parts() {
            let (whole, prefix, bytes) = self.split(&part);
            let lines = Vec::from_iter(bytes.split_inclusive(|&byte| byte == b'\n'));
            if lines.len() > 1 {
                self.reduce(lines, |kept| {
                    whole.with_part(&part, &[&prefix[..], &kept.concat()].concat())
                });
            }
            self.remove_bytes(&part);
        }
    }

    fn remove_bytes(&mut self, part: &Part) {
        let (whole, prefix, bytes) = self.split(part);
        self.reduce(bytes, |kept| whole.with_part(part, &[&prefix, kept].concat()));
    }

    /// Returns a copy of the current test case, the prefix of `part` that minimisation must keep
    /// (such as `--option=`), and the rest of `part`.
    fn split(&self, part: &Part) -> (TestCase, Vec<u8>, Vec<u8>) {
        let all = self.case.part(part).map_or(&[][..], |bytes| bytes);
        // A long option is easier to read in full, although glibc accepts any unique prefix of it, even the empty one.
        let fixed = match all.iter().position(|&byte| byte == b'=') {
            Some(end)
                if matches!(part, Part::Argument(_))
                    && all.starts_with(b"--")
                    && end <= READABLE_NAME =>
            {
                end + 1
            }
            _ => self.case.fixed_prefix(part),
        };
        let (prefix, bytes) = all.split_at(fixed);
        (self.case.clone(), prefix.to_vec(), bytes.to_vec())
    }

    fn simplify(&mut self, part: &Part) {
        let (whole, prefix, mut bytes) = self.split(part);
        let fillers =
            if bytes.contains(&0) { &[FILLERS[1], FILLERS[0]][..] } else { &FILLERS[..1] };
        // Short words stay as they are, since they tell the reader more than a letter.
        let is_readable = |chunk: &[u8]| {
            chunk.len() < 4
                && chunk.iter().all(|byte| byte.is_ascii_graphic() || b" \n".contains(byte))
        };
        let mut ranges = vec![(0, bytes.len())];
        while let Some((start, end)) = ranges.pop().filter(|_| !self.has_given_up) {
            let chunk = &bytes[start..end];
            if is_readable(chunk)
                || fillers.iter().any(|filler| chunk.iter().all(|byte| byte == filler))
            {
                continue;
            }
            let filled = |&filler: &u8| {
                [&bytes[..start], &vec![filler; end - start], &bytes[end..]].concat()
            };
            let is_kept =
                |new: &Vec<u8>| self.attempt(whole.with_part(part, &[&prefix[..], new].concat()));
            match Vec::from_iter(fillers.iter().map(filled)).into_iter().find(is_kept) {
                Some(new) => bytes = new,
                None if end - start > 1 => {
                    ranges.extend([(start, start.midpoint(end)), (start.midpoint(end), end)])
                }
                None => {}
            }
        }
        // What directly follows a row of letters is no word of its own.
        for position in 0..bytes.len() {
            if bytes[position] != FILLERS[0] && bytes[..position].ends_with(&[FILLERS[0]; 4]) {
                let old = std::mem::replace(&mut bytes[position], FILLERS[0]);
                if self.has_given_up
                    || !self.attempt(whole.with_part(part, &[&prefix[..], &bytes].concat()))
                {
                    bytes[position] = old;
                }
            }
        }
    }
}
