// SPDX-License-Identifier: Apache-2.0
//! Which programs of a project the others make needless for a change.

use std::collections::BTreeSet;

use baseline::Judgement;
use report::change::Place;

use crate::claim::Claim;
use crate::outcome::Outcome;

/// The parts of the change that some programs take care of.
#[derive(Clone, Default)]
pub(crate) struct Cover {
    changed: BTreeSet<Place>,
    in_use: BTreeSet<Place>,
    /// The lines in use of those that take input.
    varied: BTreeSet<Place>,
    /// Those of the unit tests that vary a call which reaches them.
    tested: BTreeSet<Place>,
    /// The changed lines that they contain, but do not analyse.
    missed: BTreeSet<Place>,
}

impl Cover {
    /// Adds the lines that a program with this `claim` is expected to take care of.
    pub(crate) fn plan(&mut self, claim: &Claim) {
        self.add(claim, &[], true);
    }

    /// Adds the lines of a `claim`, except the `missed` ones. A unit test counts only if a call `is_varied`.
    fn add(&mut self, claim: &Claim, missed: &[Place], is_varied: bool) {
        let is_seen = |line: &&Place| !missed.contains(line);
        self.missed.extend(missed.iter().cloned());
        self.changed.extend(claim.changed.iter().filter(is_seen).cloned());
        self.in_use.extend(claim.in_use.iter().filter(is_seen).cloned());
        let seen = || claim.in_use.iter().filter(is_seen).cloned();
        self.varied.extend(seen().filter(|_| claim.takes_input));
        self.tested.extend(seen().filter(|_| claim.is_reaching_test && is_varied));
    }

    /// What those of the `finished` programs have analysed that have had enough time.
    pub(crate) fn of(finished: &[(Claim, Outcome<'_>)]) -> Self {
        let mut cover = Self::default();
        for (claim, outcome) in finished {
            cover.add_outcome(claim, outcome);
        }
        cover
    }

    /// Adds what the program with a `claim` has analysed. A unit test that has found a violation needs no second opinion.
    pub(crate) fn add_outcome(&mut self, claim: &Claim, outcome: &Outcome<'_>) {
        let Some(answer) = outcome.answer().filter(|_| !outcome.lacks_time()) else { return };
        if let Some(lines) = &answer.lines {
            self.add(claim, &lines.not_analysed, lines.is_varied);
        }
        if claim.is_reaching_test && answer.result == Judgement::Violated {
            self.varied.extend(claim.in_use.iter().cloned());
        }
    }

    /// The same for the programs that have had no time. A unit test may vary less than they would, but stands for them.
    pub(crate) fn with_unit_tests(mut self) -> Self {
        self.varied.append(&mut self.tested);
        self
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_test_stands_for_a_program_only_if_it_has_varied_a_call() {
        let lines = || BTreeSet::from([Place { file: "a.c".into(), line: 1 }]);
        let claim = || Claim { changed: lines(), in_use: lines(), ..Claim::default() };
        let spares_program = |is_varied| {
            let mut cover = Cover::default();
            cover.add(&Claim { is_reaching_test: true, ..claim() }, &[], is_varied);
            cover.with_unit_tests().includes(&Claim { takes_input: true, ..claim() })
        };
        assert_eq!([false, true].map(spares_program), [false, true]);
    }
}
