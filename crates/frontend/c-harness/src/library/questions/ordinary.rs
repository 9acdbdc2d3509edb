// SPDX-License-Identifier: Apache-2.0
//! A random search for an ordinary execution that fails like a counterexample of the wide case.
//!
//! An engine reports the first execution that it finds, whose null pointer or second object may be
//! incidental. Half of the runs are variants of it, and the others make new sequences of calls.

use std::collections::BTreeMap;

use itertools::Itertools;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

use super::experiments::Experiments;
use super::{Counterexample, Guesses};
use crate::library::USUAL_LENGTH;
use crate::library::execution::{Appendix, Choices, Trace};
use crate::library::replay::Event;
use crate::library::trials::draw;
use crate::listing::{Input, Line, LineId, LineKind, Purpose};

/// The most runs of one search, and their instructions and values.
const RUNS: usize = 400;
const WORK: u64 = 6_000_000;
/// The most iterations of a loop, and the number of different values for a line, in a new sequence.
const MAX_CALLS: usize = 12;
/// The lengths that replace a long one in the first variants.
const LENGTHS: [u32; 3] = [USUAL_LENGTH, 4096, 300];

/// A source of the choices for ordinary executions.
pub(super) struct Search<'s> {
    guesses: &'s Guesses,
    driver: &'s Appendix,
    /// The choices of the counterexample.
    given: Choices,
    /// Its values by their functions and paths, which other calls of the same function may take.
    arguments: BTreeMap<(&'s str, &'s str), Vec<i128>>,
    random: Pcg64Mcg,
}

impl Guesses {
    /// An ordinary execution that fails the same check as the counterexample of the `experiments`.
    pub(super) fn ordinary_failure(
        &self,
        driver: &Appendix,
        experiments: &mut Experiments<'_>,
    ) -> Option<Counterexample> {
        let has_variants = self.about_overlap(experiments).is_none();
        let (mut search, mut work) = (Search::new(self, driver, experiments.choices().clone()), 0);
        for run in 0..RUNS {
            let choices = search.choices((has_variants && run % 2 == 0).then_some(run / 2));
            let (trace, fails) = experiments.try_choices(&choices)?;
            if fails {
                return Some(experiments.counterexample_with(events(driver, &choices, &trace)));
            }
            // A counterexample may have millions of values, which each run copies.
            work += trace.work + choices.values.values().map(Vec::len).sum::<usize>() as u64;
            if work > WORK {
                break;
            }
        }
        None
    }
}

impl<'s> Search<'s> {
    pub(super) fn new(guesses: &'s Guesses, driver: &'s Appendix, given: Choices) -> Self {
        let mut arguments = BTreeMap::new();
        for (&id, values) in &given.values {
            if let Line { function, kind: LineKind::Input(input), .. } = &driver.listing[id]
                && !input.purpose.is_exception()
            {
                arguments.insert((function.as_str(), input.path.as_str()), values.clone());
            }
        }
        Self { guesses, driver, given, arguments, random: Pcg64Mcg::seed_from_u64(0) }
    }

    /// The choices of the `variant` with this number, or else of a new sequence.
    pub(super) fn choices(&mut self, variant: Option<usize>) -> Choices {
        let mut values = BTreeMap::new();
        for (id, line) in self.driver.listing.lines() {
            let given = self.given.values.get(&id).filter(|_| variant.is_some()).cloned();
            let chosen = match (&line.kind, given) {
                (LineKind::Input(input), given) => self.values(id, input, given, variant),
                (_, Some(given)) => given,
                (LineKind::Repeat(_), None) if variant.is_none() => {
                    let calls = self.random.random_range(0..=MAX_CALLS);
                    std::iter::repeat_n(1, calls).chain([0]).collect()
                }
                (LineKind::Switch(cases), None) => {
                    let overlaps = &self.guesses.overlaps;
                    let is_ordinary =
                        |it: &String| overlaps.iter().all(|own| !own.scenarios.contains(it));
                    let cases = Vec::from_iter(cases.iter().positions(is_ordinary));
                    let case = |_| cases.choose(&mut self.random).map(|&at| at as i128);
                    (0..MAX_CALLS).filter_map(case).collect()
                }
                _ => continue,
            };
            values.extend((!chosen.is_empty()).then_some((id, chosen)));
        }
        Choices { values, failing: self.given.failing.clone() }
    }

    /// Ordinary values for the `input` of a line, which has had the `given` ones.
    fn values(
        &mut self,
        id: LineId,
        input: &Input,
        given: Option<Vec<i128>>,
        variant: Option<usize>,
    ) -> Vec<i128> {
        let is_open = self.guesses.unanswered(self.driver, id).is_some();
        if input.purpose.is_exception() {
            return given.filter(|_| !is_open).unwrap_or_default();
        }
        let function = self.driver.listing[id].function.as_str();
        let known = given.or_else(|| self.arguments.get(&(function, input.path.as_str())).cloned());
        let longest = variant.and_then(|number| LENGTHS.get(number));
        let is_kept =
            longest.is_some() || self.random.random_ratio(1 + u32::from(variant.is_some()), 3);
        match known.filter(|_| is_kept) {
            Some(values) if input.purpose == Purpose::Length && is_open => {
                let most = *longest.unwrap_or(&LENGTHS[LENGTHS.len() - 1]);
                let shortened = |it: i128| if it > USUAL_LENGTH.into() { most.into() } else { it };
                values.into_iter().map(shortened).collect()
            }
            Some(values) => values,
            None => {
                let subject = self.guesses.subjects.get(function);
                let constants = subject.map_or(&[][..], |it| &it.constants);
                (0..MAX_CALLS).flat_map(|_| draw(input, constants, &mut self.random)).collect()
            }
        }
    }
}

/// The events of the run with a `trace`. Those of later calls come later.
fn events(driver: &Appendix, choices: &Choices, trace: &Trace) -> Vec<Event> {
    let last_call = |id: LineId| {
        let function = &driver.listing[id].function;
        trace.calls.iter().rposition(|call| driver.listing[call.line].function == *function)
    };
    let lines = trace.values_taken.iter().sorted_by_key(|(id, _)| last_call(**id));
    let chosen = lines.flat_map(|(&line, &taken)| {
        choices.values[&line]
            .iter()
            .cycle()
            .take(taken)
            .map(move |&value| Event::Choice { line, value })
    });
    let remark = choices.failing.as_ref().map(|_| Event::Remark("an allocation fails".into()));
    chosen.chain(remark).collect()
}
