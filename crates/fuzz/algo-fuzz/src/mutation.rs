// SPDX-License-Identifier: Apache-2.0
//! Random changes of a test case: of its contents, or of its *setting*, which is its arguments, its
//! environment and its tree of files.

pub(crate) mod peers;
pub(crate) mod switches;
pub(crate) mod values;

use std::ops::Range;

use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use test_case::{Bytes, Entry, EntryKind, Part, TestCase};

use crate::corpus::Seed;
use crate::dictionary::{Dictionary, is_reserved};
use crate::edits::{Field, Splice};
use crate::fields::lengths;
use crate::havoc::Havoc;
use crate::probes::{with_entry, with_option, with_variable};

/// The maximum number of command-line arguments of a mutant, unless its seed has more.
/// `MAX_NEW_ENTRIES` limits the files that one mutation adds.
const MAX_ARGUMENTS: usize = 300;
const MAX_NEW_ENTRIES: usize = 300;
/// The longest argument or variable. Linux permits 128 KiB.
const MAX_STRING: usize = 100_000;
const MAX_NAME: usize = 255;
/// The most bytes before a name, such that the path stays shorter than `PATH_MAX`.
const MAX_PREFIX: usize = 4095 - MAX_NAME;

pub(crate) struct Mutator<'a> {
    pub(crate) random: &'a mut Pcg64Mcg,
    pub(crate) dictionary: &'a Dictionary,
    pub(crate) seed: &'a Seed,
    /// Another seed, from which pieces are taken.
    pub(crate) other: &'a Seed,
}

impl Mutator<'_> {
    fn havoc<'h>(&'h mut self, other: &'h [u8]) -> Havoc<'h> {
        let replacements = self.seed.replacements.as_deref().unwrap_or_default();
        Havoc { random: self.random, dictionary: self.dictionary, replacements, other }
    }

    /// Changes the input, a file or the messages that the seed has read.
    pub(crate) fn mutate_contents(&mut self) -> TestCase {
        if let Some(mutant) = self.mutate_peers() {
            return mutant;
        }
        let (seed, other) = (self.seed, self.other);
        let part = seed.requests.contents.choose(self.random).unwrap_or(&Part::Input);
        let related = other.case.part(other.requests.contents.choose(self.random).unwrap_or(part));
        self.mutate_part(&seed.case, part, related.map_or(&[], |bytes| bytes))
    }

    fn mutate_part(&mut self, case: &TestCase, part: &Part, other: &[u8]) -> TestCase {
        let Some(old) = case.part(part) else { return case.clone() };
        let (prefix, mut bytes) =
            (&old[..case.fixed_prefix(part)], old[case.fixed_prefix(part)..].to_vec());
        self.havoc(other).mutate(&mut bytes);
        if matches!(part, Part::Argument(_) | Part::Variable(_)) {
            bytes.truncate(MAX_STRING);
            bytes.splice(0..0, prefix.iter().copied());
        } else if bytes.len() != old.len()
            && std::ptr::eq(case, &*self.seed.case)
            && !self.seed.layout.lengths.is_empty()
        {
            return self.apply(vec![Splice::between(part, old, &bytes)]);
        }
        case.with_part(part, &bytes)
    }

    /// Changes one or two of some `ranges` of a `part` of the seed. Unless it `keeps_size`, it may end the part there.
    pub(crate) fn mutate_ranges(
        &mut self,
        part: &Part,
        ranges: &[Range<usize>],
        keeps_size: bool,
    ) -> TestCase {
        let case = &*self.seed.case;
        let (all, mut splices) = (case.part(part).map_or(&[][..], |bytes| bytes), Vec::new());
        let count = if self.random.random_ratio(1, 4) { 2 } else { 1 };
        for range in Vec::from_iter(ranges.sample(self.random, count)) {
            let (mut field, old) =
                (Field { part: part.clone(), range: range.clone() }, &all[range.clone()]);
            let other = ranges.choose(self.random).map_or(old, |other| &all[other.clone()]);
            let mut new = old.to_vec();
            self.havoc(other).mutate(&mut new);
            if keeps_size {
                new.truncate(old.len());
                new.extend_from_slice(&old[new.len()..]);
            } else if self.random.random_ratio(1, 8) {
                field.range.end = all.len();
            }
            splices.push(field.replaced_by(new));
        }
        self.apply(splices)
    }

    /// The seed with some `splices`. Its lengths are mostly kept right.
    fn apply(&mut self, splices: Vec<Splice>) -> TestCase {
        let Seed { case, layout, .. } = self.seed;
        let lengths = if self.random.random_ratio(2, 3) { &layout.lengths[..] } else { &[] };
        lengths::kept_right(case, lengths, splices).apply(case)
    }

    /// Changes the arguments, the environment or the file tree, in one or two places.
    pub(crate) fn mutate_setting(&mut self) -> TestCase {
        let mut case = self.change_setting(TestCase::clone(&self.seed.case));
        if self.random.random_ratio(1, 3) {
            case = self.change_setting(case);
        }
        case.arguments.truncate(MAX_ARGUMENTS.max(self.seed.case.arguments.len()));
        case
    }

    fn change_setting(&mut self, mut case: TestCase) -> TestCase {
        let (count, others) = (case.arguments.len(), &self.other.case.arguments);
        let (argument, gap) =
            (self.random.random_range(1..count.max(2)), self.random.random_range(1..=count));
        let borrowed = others.get(self.random.random_range(1..others.len().max(2)));
        match self.random.random_range(0..20) {
            0..4 if let Some(option) = choose(&self.dictionary.options, self.random) => {
                case = with_option(&case, option, &self.value(&case));
            }
            4..9 if count > 1 => {
                case = self.mutate_part(
                    &case,
                    &Part::Argument(argument),
                    borrowed.map_or(&[], |bytes| bytes),
                );
            }
            9 if count > 1 => drop(case.arguments.remove(argument)),
            10 if count > 1 => {
                let copies = if self.random.random_ratio(1, 4) {
                    self.havoc(&[]).size().min(MAX_ARGUMENTS)
                } else {
                    1
                };
                let copy = case.arguments[argument].clone();
                case.arguments.splice(
                    gap..gap,
                    std::iter::repeat_n(
                        copy,
                        copies.min(MAX_STRING / (1 + case.arguments[argument].len())),
                    ),
                );
            }
            11..13 if let Some(borrowed) = borrowed => {
                case.arguments.insert(gap, borrowed.clone());
                if let Some(entry) = self.other.case.files.get(borrowed) {
                    case.add_entry(borrowed, entry.clone());
                }
            }
            13 if let Some(name) = choose(&self.dictionary.variables, self.random) => {
                case = with_variable(&case, name, &self.value(&case));
            }
            14 if !case.environment.is_empty()
                && let position = self.random.random_range(0..case.environment.len())
                && !is_reserved(&case.environment[position]) =>
            {
                let part = Part::Variable(position);
                case = self.mutate_part(&case, &part, borrowed.map_or(&[], |bytes| bytes));
            }
            15..17
                if let Some(directory) =
                    self.seed.requests.listed_directories.choose(self.random) =>
            {
                self.fill_directory(&mut case, directory);
            }
            17 if let Some((path, kind)) = self.seed.requests.missing_paths.choose(self.random) => {
                let kind =
                    if self.random.random_ratio(1, 4) { EntryKind::Directory } else { *kind };
                case = with_entry(&case, path, kind);
            }
            18 if count > 1 => self.rename(&mut case, argument),
            19 => {
                let (name, kind) = (
                    self.name(),
                    if self.random.random_ratio(1, 4) {
                        EntryKind::Directory
                    } else {
                        EntryKind::File
                    },
                );
                case = with_entry(&case, &name, kind);
                case.arguments.push(name.into());
            }
            _ => {
                let word = if self.random.random() {
                    self.value(&case)
                } else {
                    vec![b'-', self.random.random_range(b'0'..=b'z')]
                };
                case.arguments.insert(gap, word.into());
            }
        }
        case
    }

    /// Generates a random string without NUL bytes, for use as an operand or as the value of an
    /// option or an environment variable.
    fn value(&mut self, case: &TestCase) -> Vec<u8> {
        let mut value = match self.random.random_range(0..8) {
            0 => vec![b'a'; self.havoc(&[]).size().min(MAX_STRING)],
            1 => case
                .files
                .keys()
                .take(64)
                .choose(self.random)
                .map_or(b"a".to_vec(), |path| path.to_vec()),
            2..4 => self.random.random_range(0..20).to_string().into(),
            _ => self.havoc(&[]).token(),
        };
        value.retain(|&byte| byte != 0);
        value
    }

    /// A name for a new entry in the file tree.
    fn name(&mut self) -> Vec<u8> {
        let mut name = vec![self.random.random_range(b'a'..=b'z')];
        match self.random.random_range(0..6) {
            0 => name.resize(self.havoc(&[]).size(), b'a'),
            1 => name.extend(self.havoc(&[]).token()),
            2 => self.havoc(&[]).mutate(&mut name),
            _ => {}
        }
        name.retain(|byte| !b"/\0".contains(byte));
        name.truncate(MAX_NAME);
        if name.iter().all(|&byte| byte == b'.') { b"a".to_vec() } else { name }
    }

    /// Adds one entry to a directory, or many, or a chain of directories.
    fn fill_directory(&mut self, case: &mut TestCase, directory: &[u8]) {
        let parent = if directory.is_empty() { Vec::new() } else { [directory, b"/"].concat() };
        let (mut name, count) = (self.name(), self.havoc(&[]).size().min(MAX_NEW_ENTRIES));
        let file = || Entry::new(EntryKind::File, Bytes::default());
        match self.random.random_range(0..8) {
            0 => case.add_entry(
                &[parent, name].concat(),
                Entry::new(EntryKind::Link, self.name().into()),
            ),
            1..3 => {
                let depth =
                    if self.random.random() { 1 } else { count.min(2_000 / (name.len() + 1)) };
                let path = [parent, vec![name; depth].join(&b'/')].concat();
                case.add_entry(&path, Entry::new(EntryKind::Directory, Bytes::default()));
            }
            3..5 => {
                name.truncate(MAX_NAME - 4);
                for number in
                    0..if self.random.random() { count } else { self.random.random_range(1..=8) }
                {
                    case.add_entry(
                        &[&parent, &name, number.to_string().as_bytes()].concat(),
                        file(),
                    );
                }
            }
            _ => case.add_entry(&[parent, name].concat(), file()),
        }
    }

    /// Gives another name, or a longer path, to the file that an argument names.
    fn rename(&mut self, case: &mut TestCase, argument: usize) {
        if let Some(entry) = case
            .files
            .get(&case.arguments[argument])
            .filter(|it| it.kind == EntryKind::File)
            .cloned()
        {
            if self.random.random() {
                let prefix = b"./".repeat(self.havoc(&[]).size().min(MAX_PREFIX) / 2);
                case.arguments[argument] = [&prefix, &case.arguments[argument][..]].concat().into();
                return;
            }
            let name = self.name();
            case.add_entry(&name, entry);
            case.arguments[argument] = name.into();
        }
    }
}

fn choose<'s, T>(set: &'s indexmap::IndexSet<T>, random: &mut Pcg64Mcg) -> Option<&'s T> {
    set.get_index(random.random_range(0..set.len().max(1)))
}
