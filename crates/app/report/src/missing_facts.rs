// SPDX-License-Identifier: Apache-2.0
//! The open lines by the fact that they lack.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use cfa::Location;
use cpa_core::domain::Hypothesis;
use itertools::Itertools;
use serde::Serialize;

use crate::checks::{CheckResult, Doubt, Status};
use crate::review::Review;

/// An unproved fact, and the lines that lack nothing else.
#[derive(Serialize)]
pub(crate) struct MissingFact {
    /// The fact as a clause, such as "`top` is between 0 and 199".
    pub(crate) fact: String,
    /// The lines, each as `FILE:LINE`.
    pub(crate) lines: Vec<String>,
}

/// The numbers of open lines that most projects accept as they are.
#[derive(Serialize)]
pub(crate) struct MinorLines {
    /// The lines where only the overflow of a counter is open.
    pub(crate) counter_overflow: usize,
    /// The lines that are shown to be open only because an allocation may fail.
    pub(crate) failed_allocation: usize,
}

/// The doubts about the open checks of a `line`. A blocked check only waits for the others.
fn doubts<'a>(line: &[&'a CheckResult]) -> Vec<&'a Doubt> {
    line.iter()
        .filter(|check| !matches!(check.status, Status::Blocked(_)))
        .filter_map(|check| check.doubt())
        .collect()
}

/// The facts from each of which all open checks of a `line` would follow.
fn sufficient_facts<'a>(line: &[&'a CheckResult]) -> impl Iterator<Item = &'a Hypothesis> {
    let doubts = doubts(line);
    let candidates = doubts.first().copied().into_iter().flat_map(|first| &first.missing_facts);
    candidates.filter(move |fact| doubts.iter().all(|doubt| doubt.missing_facts.contains(fact)))
}

impl Review<'_> {
    /// The missing facts about values, those with the most lines first.
    pub(crate) fn missing_facts(&self) -> Vec<MissingFact> {
        let mut places = BTreeMap::<String, Vec<&Location>>::new();
        for line in self.groups.iter().flat_map(|group| &group.lines) {
            for fact in sufficient_facts(line).filter(|&it| *it != Hypothesis::AllocationsSucceed) {
                places.entry(fact.to_string()).or_default().push(&line[0].source.location);
            }
        }
        let listed = |(fact, places): (String, Vec<&Location>)| MissingFact {
            fact,
            lines: places.iter().sorted().map(|at| format!("{}:{}", at.file, at.line)).collect(),
        };
        places.into_iter().map(listed).sorted_by_key(|it| Reverse(it.lines.len())).collect()
    }

    pub(crate) fn minor_lines(&self) -> MinorLines {
        let lines = || self.groups.iter().flat_map(|group| &group.lines);
        let are_counters =
            |doubts: &Vec<&Doubt>| !doubts.is_empty() && doubts.iter().all(|it| it.is_counter);
        MinorLines {
            counter_overflow: lines().map(|line| doubts(line)).filter(are_counters).count(),
            failed_allocation: lines()
                .filter(|line| sufficient_facts(line).contains(&Hypothesis::AllocationsSucceed))
                .count(),
        }
    }
}
