// SPDX-License-Identifier: Apache-2.0
//! Finds the few candidates that close lines, by adaptive group testing.
//!
//! A trial assumes a group of candidates and repeats abstract interpretation. A group that closes
//! no line is dropped as a whole; the best other one is halved until it has one site. There,
//! [`houdini::necessary`] finds a minimal conjunction that closes the same lines.

use std::collections::{BTreeMap, BTreeSet};

use c_candidates::Candidate;
use cpa_core::{Check, CheckKind};
use itertools::Itertools;

use super::trials::{Line, Trials};
use super::variant::Variant;
use crate::Failure;

/// Identifies a check in all variants of the program.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct CheckKey {
    file: u32,
    start: u32,
    kind: CheckKind,
}

/// Some candidates with the lines that they close together.
pub(super) struct Group {
    pub(super) candidates: Vec<Candidate>,
    pub(super) closed: BTreeSet<Line>,
    /// Whether evaluating the candidates is itself proved to be safe.
    is_safe: bool,
}

pub(super) struct Search<'a> {
    trials: &'a Trials<'a>,
    /// The lines that candidates may close, each with its open checks.
    open: BTreeMap<Line, Vec<CheckKey>>,
    groups: Vec<Group>,
    /// The lines that the results so far close.
    closed: BTreeSet<Line>,
}

impl<'a> Search<'a> {
    /// Requires that the candidates of a site are adjacent.
    pub(super) fn new(trials: &'a Trials<'a>, candidates: &[Candidate]) -> Result<Self, Failure> {
        let mut open = BTreeMap::<_, Vec<_>>::new();
        for (line, Check { span, kind, .. }) in trials.open {
            let key = CheckKey { file: span.file, start: span.start, kind: kind.clone() };
            open.entry(line.clone()).or_default().push(key);
        }
        let mut search = Self { trials, open, groups: Vec::new(), closed: BTreeSet::new() };
        // Some lines are open for reasons that a trial does not see, such as an unwinding bound.
        let closed_anyway = search.assume(&[])?.closed;
        search.open.retain(|line, _| !closed_anyway.contains(line));
        search.groups.push(search.assume(candidates)?);
        Ok(search)
    }

    /// A conjunction at one site that closes a line which no earlier result closes.
    pub(super) fn next_result(&mut self) -> Result<Option<Group>, Failure> {
        loop {
            let gain = |group: &Group| group.closed.difference(&self.closed).count();
            self.groups.sort_by_key(gain);
            let Some(group) = self.groups.pop().filter(|it| gain(it) > 0) else { return Ok(None) };
            let sites = Vec::from_iter(group.candidates.chunk_by(|a, b| a.site == b.site));
            if sites.len() > 1 {
                let (first, second) = sites.split_at(sites.len() / 2);
                self.groups.push(self.assume(&second.concat())?);
                self.groups.push(self.assume(&first.concat())?);
                continue;
            }
            let closes_the_same = |kept: &[Candidate]| {
                Ok::<_, Failure>(
                    !kept.is_empty() && self.assume(kept)?.closed.is_superset(&group.closed),
                )
            };
            let result =
                self.assume(&houdini::necessary(group.candidates.clone(), closes_the_same)?)?;
            if !result.is_safe || gain(&result) == 0 {
                continue;
            }
            let refuted = self.trials.refuted_by_solver(&result.candidates)?;
            if refuted.is_empty() {
                self.closed.extend(result.closed.iter().cloned());
                return Ok(Some(result));
            }
            let others = group.candidates.into_iter().filter(|it| !refuted.contains(it));
            self.groups.push(self.assume(&Vec::from_iter(others))?);
        }
    }

    /// Analyses the program with `candidates` as assumptions.
    fn assume(&self, candidates: &[Candidate]) -> Result<Group, Failure> {
        let Trials { session, cx, .. } = self.trials;
        let assumption = |it: &Candidate| format!("__CPROVER_assume({});", it.condition.code());
        let sites = candidates.chunk_by(|a, b| a.site == b.site);
        let insertions = sites.map(|all| (all[0].site, all.iter().map(assumption).join(" ")));
        let variant = Variant::load(session, &Vec::from_iter(insertions), false)?;
        let checked = variant.loaded.checked();
        let reachable =
            verifier::trials::reachable_points(cx, checked).map_err(|stop| stop.to_string())?;

        let (mut alarms, mut is_safe) = (BTreeSet::new(), true);
        for Check { span, kind, targets, .. } in Check::all(checked, &session.input.property) {
            if targets.iter().any(|&target| reachable.reaches(target)) {
                match variant.original_start(span) {
                    Some(start) => _ = alarms.insert(CheckKey { file: span.file, start, kind }),
                    None => is_safe = false,
                }
            }
        }
        let closed =
            self.open.iter().filter(|(_, checks)| !checks.iter().any(|it| alarms.contains(it)));
        let closed = closed.map(|(line, _)| line.clone()).collect();
        Ok(Group { candidates: candidates.to_vec(), closed, is_safe })
    }
}
