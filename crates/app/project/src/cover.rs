// SPDX-License-Identifier: Apache-2.0
//! Which programs of a project the others make needless for a change.

use std::collections::BTreeSet;

use report::change::Place;

use crate::claim::Claim;
use crate::outcome::Outcome;

/// The parts of the change that some programs take care of.
#[derive(Default)]
pub(crate) struct Cover {
    changed: BTreeSet<Place>,
    in_use: BTreeSet<Place>,
    /// The lines in use of those that take input.
    varied: BTreeSet<Place>,
    /// The changed lines that they contain, but do not analyse.
    missed: BTreeSet<Place>,
}

impl Cover {
    /// Adds the lines of a `claim`, except the `missed` ones.
    pub(crate) fn add(&mut self, claim: &Claim, missed: &[Place]) {
        let is_seen = |line: &&Place| !missed.contains(line);
        self.missed.extend(missed.iter().cloned());
        self.changed.extend(claim.changed.iter().filter(is_seen).cloned());
        self.in_use.extend(claim.in_use.iter().filter(is_seen).cloned());
        self.varied
            .extend(claim.in_use.iter().filter(|it| claim.takes_input && is_seen(it)).cloned());
    }

    /// What those of the `finished` programs have analysed that have had enough time.
    pub(crate) fn of(finished: &[(Claim, Outcome<'_>)]) -> Self {
        let mut cover = Self::default();
        for (claim, outcome) in finished.iter().filter(|(_, it)| !it.lacks_time()) {
            if let Some(lines) = outcome.answer().and_then(|it| it.lines.as_ref()) {
                cover.add(claim, &lines.not_analysed);
            }
        }
        cover
    }

    /// Whether the program with this `claim` may be left out. What holds in a program without input says little about
    /// one with input. A change without lines is one of its settings.
    pub(crate) fn includes(&self, claim: &Claim) -> bool {
        let checked = if claim.takes_input { &self.varied } else { &self.in_use };
        let is_missed_by_all = |line| claim.unused.contains(line) && self.missed.contains(line);
        !(claim.is_strict || claim.has_doubt || claim.changed.is_empty() && claim.in_use.is_empty())
            && claim.changed.difference(&self.changed).all(is_missed_by_all)
            && claim.in_use.difference(checked).all(is_missed_by_all)
    }
}
