// SPDX-License-Identifier: Apache-2.0
//! Finds the query that a caller must make before a function that tests nothing itself.
//!
//! If `stack_pop` has no branch, and crashes exactly when `stack_empty` has returned true, then it
//! requires `!stack_empty(s)`. A function that tests its own state gets no such excuse. Nor does one that
//! passes in some of the states which the guard would forbid: a `stack_push` that overflows at the fifth
//! item does not require `stack_empty(s)`, although that would prevent the crash.

use rand::prelude::*;

use super::bench::Invocation;
use super::constructors::result_of;
use super::{Repertoire, Trials, WALK_LENGTH, WALKS};
use crate::library::calls::Call;
use crate::library::conditions::{Condition, is_untested_offset};
use crate::library::interface::Function;
use crate::library::knowledge::Basis;

/// One call, after all queries.
struct Sample {
    answers: Vec<i128>,
    invocation: Invocation,
    has_passed: bool,
    has_crashed: bool,
}

/// A condition on the result of a query.
#[derive(Clone, Copy)]
enum Guard<'a> {
    Zero,
    NotZero,
    /// The result is greater than this parameter.
    Above(&'a str),
}

impl Guard<'_> {
    fn holds(self, answer: i128, invocation: &Invocation) -> bool {
        match self {
            Self::Zero => answer == 0,
            Self::NotZero => answer != 0,
            Self::Above(index) => invocation.values.get(index).is_some_and(|it| it[0] < answer),
        }
    }

    /// Whether a `sample`, before which the query has given this `answer`, shows that the guard is wrong.
    fn is_refuted_by(self, answer: i128, sample: &Sample) -> bool {
        match self {
            _ if self.holds(answer, &sample.invocation) => sample.has_crashed,
            Self::Zero | Self::NotZero => sample.has_passed,
            // An index beyond the last element may still lie within the capacity.
            Self::Above(_) => false,
        }
    }

    fn text(self, query: &str, function: &Function<'_>) -> String {
        match self {
            Self::Zero => format!("!{query}"),
            Self::NotZero => format!("{query} != 0"),
            Self::Above(index)
                if function.params.iter().any(|it| it.name == index && it.ty.is_signed()) =>
            {
                format!("0 <= {index} && {index} < {query}")
            }
            Self::Above(index) => format!("{index} < {query}"),
        }
    }
}

impl Trials<'_> {
    /// Learns the weakest guard that explains all crashes of a `call`. Returns whether there is one.
    /// Only the `operations` get guards, since a destructor must work in every state.
    pub(super) fn learn_guard(
        &mut self,
        call: &Call<'_>,
        operations: &[&Call<'_>],
        repertoire: &Repertoire<'_>,
    ) -> bool {
        let (function, Some(object)) = (call.function, call.object()) else { return false };
        if operations.iter().all(|it| it.function.name != function.name) {
            return false;
        }
        let indices = (0..function.params.len()).filter(|&at| {
            is_untested_offset(function, at)
                && !call.facts.answered.covers(function.params[at].name)
        });
        let mut guards = Vec::from_iter(indices.map(|at| Guard::Above(function.params[at].name)));
        if !function.effects.has_branches
            && !call.facts.answered.covers(function.params[object].name)
        {
            guards.extend([Guard::Zero, Guard::NotZero]);
        }
        let mut queries = operations.to_vec();
        queries.retain(|it| {
            it.function.is_query()
                && it.conditions.is_empty()
                && it.function.name != function.name
                && repertoire[it.function.name].iter().all(|attempt| attempt.has_passed())
        });
        if guards.is_empty() || queries.is_empty() || !function.preconditions.is_empty() {
            return false;
        }
        let samples = self.sample(call, &queries, operations, repertoire);
        let (mut best, mut most) = (None, 0);
        for (at, query) in
            queries.iter().enumerate().filter(|_| samples.iter().any(|it| it.has_crashed))
        {
            for guard in &guards {
                let permitted =
                    samples.iter().filter(|it| guard.holds(it.answers[at], &it.invocation)).count();
                let is_refuted = samples.iter().any(|it| guard.is_refuted_by(it.answers[at], it));
                if permitted > most && !is_refuted {
                    let query =
                        format!("{}({})", query.function.name, function.params[object].name);
                    (best, most) = (Some(guard.text(&query, function)), permitted);
                }
            }
        }
        let Some(text) = best else { return false };
        let conditions = &mut self.knowledge.about(function.name).conditions;
        if conditions.iter().all(|it| it.basis != Basis::Runs) {
            conditions.push(Condition { text, basis: Basis::Runs });
        }
        true
    }

    /// Calls a function repeatedly after random sequences, each time after all `queries`.
    fn sample(
        &mut self,
        call: &Call<'_>,
        queries: &[&Call<'_>],
        operations: &[&Call<'_>],
        repertoire: &Repertoire<'_>,
    ) -> Vec<Sample> {
        let name = call.function.name;
        let mut others = operations.to_vec();
        others.retain(|it| it.function.name != name && !it.function.is_query());
        let mut samples = Vec::new();
        for length in (0..WALK_LENGTH).cycle().take(WALKS) {
            let Some(attempt) = repertoire[name].choose(&mut self.bench.random) else { break };
            let mut script = self.walk(&attempt.start, &others, repertoire, length);
            // One long series fills or empties a container.
            let repetitions = if samples.is_empty() { WALKS * WALK_LENGTH } else { WALK_LENGTH };
            let repetitions = if call.function.is_query() { 1 } else { repetitions };
            let invocations =
                Vec::from_iter((0..repetitions).map(|_| self.bench.invocation(call, None)));
            for invocation in &invocations {
                script.extend(
                    queries.iter().map(|it| repertoire[it.function.name][0].invocation.clone()),
                );
                script.push(invocation.clone());
            }
            let trace = self.bench.run(&script, None);
            let own = (queries.len()..trace.calls.len())
                .filter(|&at| self.bench.function_of(&trace.calls[at]) == name);
            for (at, invocation) in own.zip(invocations) {
                let asked = queries.iter().zip(&trace.calls[at - queries.len()..]);
                let answers =
                    asked.map(|(query, it)| result_of(query, it.result.unwrap_or(0))).collect();
                let has_passed = trace.calls[at].result.is_some();
                let has_crashed = !has_passed && trace.crash().is_some();
                samples.push(Sample { answers, invocation, has_passed, has_crashed });
            }
        }
        samples
    }
}
