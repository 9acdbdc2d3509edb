// SPDX-License-Identifier: Apache-2.0
//! Groups the reasons why runs have no verdict, for summaries and for the notes of tables.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use indexmap::IndexMap;
use itertools::Itertools;

use crate::answer::Cause;
use crate::result::{Record, Status};

/// The groups by status and normalised reason, in order of first appearance.
#[derive(Default)]
pub(crate) struct Reasons(IndexMap<(Status, String), Group>);

/// Reasons that differ only in source locations and an identifier.
struct Group {
    count: usize,
    /// The reason, as long as all are the same.
    only: Option<String>,
    /// The frequency of each identifier.
    names: BTreeMap<String, usize>,
}

impl Reasons {
    /// Counts a record, and returns the number of its group, from 1. `None` if its status needs no
    /// explanation.
    pub(crate) fn add(&mut self, record: &Record) -> Option<usize> {
        if !matches!(record.status, Status::Unknown | Status::Error | Status::Crash) {
            return None;
        }
        let reason = record.reason.clone().or(record.cause.map(Cause::name));
        let reason = reason.unwrap_or("no reason given".into());
        let (general, name) = generalise(&reason);
        let entry = self.0.entry((record.status, general));
        let number = entry.index() + 1;
        let only = Some(reason.clone());
        let group = entry.or_insert(Group { count: 0, only, names: BTreeMap::new() });
        group.count += 1;
        group.only.take_if(|only| *only != reason);
        *group.names.entry(name).or_default() += 1;
        Some(number)
    }

    /// The `cell` of a record, with a reference to one of [`Self::notes`] if it needs one.
    pub(crate) fn annotate(&mut self, cell: String, record: &Record) -> String {
        match self.add(record) {
            Some(number) => format!("{cell} ({number})"),
            None => cell,
        }
    }

    /// The notes to which the annotated cells refer.
    pub(crate) fn notes(&self) -> Vec<String> {
        let note = |(number, (key, group)): (usize, (_, &Group))| match group.count {
            1 => format!("({number}) {}", group.show(key)),
            count => format!("({number}) {} [{count} runs]", group.show(key)),
        };
        (1..).zip(&self.0).map(note).collect()
    }

    /// The size and the text of each group, the largest first.
    pub(crate) fn by_frequency(&self) -> Vec<(usize, String)> {
        let sorted = self.0.iter().sorted_by_key(|&(key, group)| (Reverse(group.count), key));
        sorted.map(|(key, group)| (group.count, group.show(key))).collect()
    }
}

impl Group {
    /// Formats the status and the reason. A single identifier is put back in place of its
    /// placeholder; if there are several, the most frequent ones are appended.
    fn show(&self, (status, general): &(Status, String)) -> String {
        let names = self.names.iter().sorted_by_key(|(_, count)| Reverse(**count)).collect_vec();
        let reason = match (&self.only, &names[..]) {
            (Some(reason), _) => reason.clone(),
            (None, [(name, _)]) => general.replacen(NAME, name, 1),
            (None, _) => {
                let mut shown = names.iter().take(3).map(|(name, count)| format!("{name} {count}"));
                let rest = if names.len() > 3 { ", ..." } else { "" };
                format!("{general} ({}{rest})", shown.join(", "))
            }
        };
        format!("{}: {reason}", status.name())
    }
}

/// Placeholder for an identifier.
const NAME: &str = "'_'";

/// Normalises a reason for grouping: replaces source locations and the first quoted identifier by
/// placeholders. Also returns that identifier.
fn generalise(reason: &str) -> (String, String) {
    let is_location = |word: &str| {
        word.split_once(':').is_some_and(|(file, rest)| {
            file.contains('.') && rest.starts_with(|c: char| c.is_ascii_digit())
        })
    };
    let words: Vec<_> =
        reason.split(' ').map(|word| if is_location(word) { "FILE:LINE" } else { word }).collect();
    let text = words.join(" ");
    let quoted = text.split_once('\'').and_then(|(before, rest)| {
        let (name, after) = rest.split_once('\'')?;
        Some((format!("{before}{NAME}{after}"), format!("'{name}'")))
    });
    quoted.unwrap_or((text, String::new()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reasons_are_generalised() {
        let check = |reason, general: &str, name: &str| {
            assert_eq!(generalise(reason), (general.into(), name.into()))
        };
        check("pointer at a/b.c:12:3 in f", "pointer at FILE:LINE in f", "");
        check("recursion of f: gave up", "recursion of f: gave up", "");
        check(
            "a.c:1:2 not supported: array 'x', 'y'",
            "FILE:LINE not supported: array '_', 'y'",
            "'x'",
        );
        check("it's unknown", "it's unknown", "");
    }
}
