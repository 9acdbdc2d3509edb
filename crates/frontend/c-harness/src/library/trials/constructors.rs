// SPDX-License-Identifier: Apache-2.0
//! Finds out how a constructor succeeds.
//!
//! It does the most when it succeeds, and it reports failure when an allocation fails. A guessed test
//! of its result is kept if it agrees with both.

use cfa::types::Kind;
use itertools::Itertools;

use super::bench::Invocation;
use super::{FEW_RUNS, MANY_RUNS, Script, Trials, extended, nearly_always_crash};
use crate::library::calls::Call;
use crate::library::status::Failure;

/// The number of different objects on which the operations are tried.
const OBJECTS: usize = 4;

/// The value of a `call` whose result has these `bits`.
pub(super) fn result_of(call: &Call<'_>, bits: i64) -> i128 {
    match call.function.result.kind {
        Kind::Integer(integer) => integer.ty.wrap(bits.into()),
        Kind::Enum(..) => (bits as i32).into(),
        _ => bits.into(),
    }
}

impl Trials<'_> {
    /// Some invocations with which a `call` succeeds after `start`. Learns how it reports failure.
    pub(super) fn successes(&mut self, start: &Script, call: &Call<'_>) -> Vec<Invocation> {
        let attempts = self.bench.explore(std::slice::from_ref(start), call, 2 * MANY_RUNS);
        if nearly_always_crash(&attempts) {
            self.note_habit(call, &attempts, None);
        }
        let results = attempts.iter().filter_map(|it| Some((it, result_of(call, it.call.result?))));
        let results = Vec::from_iter(results);
        let Some(&(busiest, success)) = results.iter().max_by_key(|(it, _)| it.call.effort) else {
            return Vec::new();
        };
        let mut failure = call.failure;
        if call.facts.failure.is_none() && failure != Failure::Never {
            let mut failures =
                self.results_without_memory(&extended(start, &busiest.invocation), call);
            failures.retain(|&result| result != success);
            let has_other_results =
                !failures.is_empty() || results.iter().any(|&(_, it)| it != success);
            if call.function.result.target().is_some() {
                if failures.iter().chain(results.iter().map(|(_, it)| it)).any(|&it| it < 0) {
                    failure = Failure::ErrorPointer;
                }
            } else if success >= 0 && !matches!(call.function.result.kind, Kind::Bool) {
                // If all runs have been rejected, the busiest one is a failure too.
                let is_refuted = failure.matches(success)
                    && has_other_results
                    && (success == 0
                        || !failures.is_empty()
                        || results.iter().any(|&(_, it)| !failure.matches(it)));
                if failure == Failure::Unknown
                    || is_refuted
                    || !failures.iter().all(|&it| failure.matches(it))
                {
                    failure = Failure::OtherThan(success);
                }
            }
            self.knowledge.about(call.function.name).failure = Some(failure);
        }
        let successes = results.iter().filter(|&&(_, result)| !failure.matches(result));
        successes
            .map(|(it, _)| it.invocation.clone())
            .unique_by(|it| it.values.clone())
            .take(OBJECTS)
            .collect()
    }

    /// The results of the last `call` of a `script` when one of the last allocations fails.
    fn results_without_memory(&mut self, script: &Script, call: &Call<'_>) -> Vec<i128> {
        let mut results = Vec::new();
        for allocation in self.bench.run(script, None).allocations.into_iter().rev().take(FEW_RUNS)
        {
            let trace = self.bench.run(script, Some(allocation));
            let own =
                trace.calls.iter().filter(|it| self.bench.function_of(it) == call.function.name);
            results.extend(own.filter_map(|it| it.result).map(|bits| result_of(call, bits)));
        }
        results
    }
}
