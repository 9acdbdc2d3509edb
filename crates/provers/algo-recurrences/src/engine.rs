// SPDX-License-Identifier: Apache-2.0
//! The engine: executes the program symbolically, first without and then with loop peeling.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{NodeId, Program};
use cpa_core::{Assurance, Cx, Engine, Outcome, Reason, Statistics, Stop, Verdict};

use crate::error::{Result, gave_up, try_all};
use crate::executor::Executor;
use crate::state::State;
use crate::term::store::CondId;

/// An engine that proves targets unreachable by symbolic execution, replacing each loop by a
/// summary with closed forms of its recurrences.
pub struct Summaries {
    program: Arc<Program>,
    targets: BTreeSet<NodeId>,
    attempts: u64,
    queries: u64,
    /// The size of the largest term store.
    terms: usize,
    verdict: Option<Verdict>,
}

impl Summaries {
    /// Creates an engine that tries to prove `targets` unreachable.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        Summaries { program, targets, attempts: 0, queries: 0, terms: 0, verdict: None }
    }

    /// Tries to prove the targets unreachable; `Ok` means that they are proved. With `peel`, the
    /// first iteration of each loop is executed before the rest is summarised.
    fn attempt(&mut self, cx: &Cx, peel: bool) -> Result<()> {
        self.attempts += 1;
        let program = Arc::clone(&self.program);
        let mut executor = Executor::new(cx, &program, &self.targets, peel);
        let result = executor.explore(program.entry, State::default(), None).and_then(|explored| {
            let safe = try_all(&explored.hits, |state| {
                if executor.excluded(&state.facts, CondId::TRUE)? {
                    return Ok(true);
                }
                executor
                    .totals(state)?
                    .map_or(Ok(false), |facts| executor.excluded(&facts, CondId::TRUE))
            })?;
            if safe {
                Ok(())
            } else {
                gave_up("the summaries of the loops do not exclude an error")
            }
        });
        self.queries += executor.prover.queries;
        self.terms = self.terms.max(executor.terms.size());
        result
    }
}

impl Engine for Summaries {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict = self.verdict.clone().unwrap_or_else(|| {
            let mut result = self.attempt(cx, false);
            if matches!(result, Err(Stop::GaveUp(_))) {
                result = self.attempt(cx, true);
            }
            let is_final = matches!(result, Ok(()) | Err(Stop::GaveUp(_)));
            let verdict = result.err().map(Reason::Stopped).map_or(Verdict::True, Verdict::Unknown);
            self.verdict = is_final.then(|| verdict.clone());
            verdict
        });
        Outcome::conclude(verdict, Assurance::full(), self.program.assumptions.clone())
    }

    fn statistics(&self) -> Statistics {
        Statistics::default()
            .with("Number of attempts to summarise loops", self.attempts)
            .with("Number of queries about summaries", self.queries)
            .with("Number of terms in summaries", self.terms)
    }
}
