// SPDX-License-Identifier: Apache-2.0
//! Runs with long arrays, for the checks that the engines leave open. They seldom try one, since it takes
//! so long to fill.

use std::collections::BTreeMap;

use super::ordinary::Search;
use super::{Guesses, Question};
use crate::library::USUAL_LENGTH;
use crate::library::execution::{Appendix, Choices, FailedCheck, Runner};
use crate::listing::{LineId, Purpose, Scalar};

/// The number of ordinary runs among which one is found for each length, and the instructions of each.
const SHORT_RUNS: usize = 64;
const SHORT_WORK: u64 = 50_000;
/// The instructions of one run with a long array, and of all.
const LONG_WORK: u64 = 10_000_000;
const TOTAL_WORK: u64 = 32_000_000;
/// The lengths that are tried: one just beyond 64 KiB, whose lower 16 bits are small, and a larger one.
const LENGTHS: [u32; 2] = [USUAL_LENGTH + 9, 100_000];

impl Guesses {
    /// The checks that fail with a long array but not with one of the usual length, with their questions.
    pub(in crate::library) fn about_long_arrays(
        &self,
        driver: &Appendix,
        runner: &mut dyn Runner,
    ) -> Vec<(FailedCheck, Question)> {
        let (runs, mut found, mut work) = (self.shortest_runs(driver, runner), Vec::new(), 0);
        for length in LENGTHS {
            for (&id, choices) in &runs {
                let mut failures = |length: u32| {
                    let mut choices = choices.clone();
                    choices.values.insert(id, vec![length.into()]);
                    let trace = (work < TOTAL_WORK).then(|| runner.run(&choices, LONG_WORK))?;
                    work += trace.work;
                    Some(trace.failures)
                };
                let Some(long) = failures(length) else { return found };
                let Some(&failure) = long.first() else { continue };
                let passes_otherwise = failures(USUAL_LENGTH)
                    .is_some_and(|usual| usual.iter().all(|it| !it.is_at(failure.span)));
                let question =
                    self.unanswered(driver, id).and_then(|(it, subject)| subject.ask_length(it));
                found.extend(question.filter(|_| passes_otherwise).map(|it| (failure, it)));
            }
        }
        found
    }

    /// For each line that may choose a long array, a short run that gets there and fails no check.
    fn shortest_runs(
        &self,
        driver: &Appendix,
        runner: &mut dyn Runner,
    ) -> BTreeMap<LineId, Choices> {
        let may_be_long = |id: LineId| {
            self.unanswered(driver, id).is_some_and(|(input, _)| {
                input.purpose == Purpose::Length
                    && matches!(input.ty, Scalar::Integer(ty) if ty.max() > USUAL_LENGTH.into())
            })
        };
        let mut search = Search::new(self, driver, Choices::default());
        let mut best = BTreeMap::<LineId, (u64, Choices)>::new();
        for _ in 0..SHORT_RUNS {
            let choices = search.choices(None);
            let trace = runner.run(&choices, SHORT_WORK);
            for (&id, &taken) in trace.values_taken.iter().filter(|_| trace.failures.is_empty()) {
                if taken > 0 && may_be_long(id) && best.get(&id).is_none_or(|it| it.0 > trace.work)
                {
                    best.insert(id, (trace.work, choices.clone()));
                }
            }
        }
        best.into_iter().map(|(id, (_, choices))| (id, choices)).collect()
    }
}
