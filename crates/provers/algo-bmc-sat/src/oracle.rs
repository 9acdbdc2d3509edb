// SPDX-License-Identifier: Apache-2.0
//! Feasibility queries.

use std::collections::VecDeque;

use rustc_hash::FxHashMap;
use sat_circuit::{Answer, Circuit, Model, Solver, Word};

/// The limit on SAT conflicts for a cheap query, whose answer saves work but is not needed for
/// correctness.
pub(crate) const FEW_CONFLICTS: i32 = 2_000;
/// The number of recent models that are tried before the solver.
const MODELS: usize = 4;

/// The solver, with caches for the feasibility of paths.
#[derive(Default)]
pub(crate) struct Oracle {
    pub(crate) solver: Solver,
    models: VecDeque<Model>,
    answers: FxHashMap<Word, bool>,
    pub(crate) queries: u64,
}

impl Oracle {
    pub(crate) fn check(
        &mut self,
        circuit: &Circuit,
        bits: &[Word],
        conflicts: Option<i32>,
    ) -> Answer {
        if bits.contains(&Word::FALSE) {
            return Answer::Unsat;
        }
        self.queries += 1;
        self.solver.check(circuit, bits, conflicts)
    }

    /// Whether `bit` may be satisfiable. Tries cached answers and recent models before a short
    /// solver query, and returns true if the solver gives up.
    pub(crate) fn may_hold(&mut self, circuit: &Circuit, bit: Word) -> bool {
        if let Some(known) =
            circuit.value(bit).map(|value| value == 1).or(self.answers.get(&bit).copied())
        {
            return known;
        }
        let holds = self.models.iter_mut().any(|model| model.value(circuit, bit) == 1)
            || match self.check(circuit, &[bit], Some(FEW_CONFLICTS)) {
                Answer::Sat(model) => {
                    self.models.truncate(MODELS - 1);
                    self.models.push_front(model);
                    true
                }
                Answer::Unsat => false,
                Answer::Unknown => return true,
            };
        self.answers.insert(bit, holds);
        holds
    }
}
