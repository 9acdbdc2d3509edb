// SPDX-License-Identifier: Apache-2.0
//! The formulas of one case, in a circuit of their own, and their solvers.

use std::collections::BTreeMap;

use cpa_core::Cx;
use sat_circuit::{Answer, Circuit, Model, Solver, Word};

use super::cases::{CaseId, Cube};
use super::conditions::{CandidateId, Claim, Conditions, QueryId};
use super::products::Abstraction;
use super::terms::Copier;

/// The answer to a query under some candidates.
pub(super) enum Solution {
    /// These of the candidates exclude the path.
    Refuted(Vec<CandidateId>),
    Model(Model),
    Unknown,
}

pub(super) struct Formulas {
    pub(super) circuit: Circuit,
    /// The condition under which the driver chooses this case.
    pub(super) cube: Word,
    pub(super) paths: BTreeMap<QueryId, Word>,
    /// Those of the paths on which candidates fail.
    pub(super) violations: Vec<(CandidateId, Word)>,
    /// The candidates for the loops on the paths, as they are assumed.
    pub(super) candidates: Vec<(CandidateId, Word)>,
    /// While so many candidates are assumed, it is of no use to look for easy violations again.
    pub(super) weeded: usize,
    /// Inputs of the conditions, each with its copy.
    inputs: Vec<(Word, Word)>,
    abstraction: Option<Abstraction>,
    /// The solvers are created on demand.
    abstract_solver: Option<Solver>,
    exact_solver: Option<Solver>,
}

/// A solver that assumes `fact`, and gives up when `cx` stops.
fn new_solver(cx: &Cx, circuit: &Circuit, fact: Word) -> Solver {
    let mut solver = Solver::default();
    solver.assert(circuit, fact).expect("nothing stops the solver yet");
    let allowance = cx.allowance_probe();
    solver.sat().stop_when(move || allowance().is_zero());
    solver
}

impl Formulas {
    pub(super) fn of(conditions: &Conditions, case: CaseId) -> Self {
        let mut circuit = Circuit::default();
        let mut verbatim = Copier::new(&conditions.circuit, &Cube::new());
        let mut cube = Word::TRUE;
        for (&choice, &value) in &conditions.cubes[&case] {
            let bit = verbatim.copy(&mut circuit, choice);
            let literal = if value { bit } else { circuit.not(bit) };
            cube = circuit.and(cube, literal);
        }

        let mut copier = Copier::new(&conditions.circuit, &conditions.cubes[&case]);
        let (mut paths, mut violations) = (BTreeMap::new(), Vec::new());
        for (id, query) in conditions.numbered_queries().filter(|(_, query)| query.case == case) {
            let path = copier.copy(&mut circuit, query.path);
            paths.insert(id, path);
            if let Claim::Candidate(candidate) = query.claim {
                violations.push((candidate, path));
            }
        }
        let mut candidates = Vec::new();
        for (id, candidate) in (0..).map(CandidateId).zip(&conditions.candidates) {
            if copier.has_copied(candidate.is_active) {
                candidates.push((id, copier.copy(&mut circuit, candidate.assumed)));
            }
        }
        let roots = paths.values().chain(candidates.iter().map(|(_, assumed)| assumed));
        Self {
            abstraction: Abstraction::of(&mut circuit, roots.copied()),
            circuit,
            cube,
            paths,
            violations,
            candidates,
            weeded: usize::MAX,
            inputs: [verbatim.inputs, copier.inputs].concat(),
            abstract_solver: None,
            exact_solver: None,
        }
    }

    /// Whether `path` is feasible under the `assumed` candidates. Tries the formulas without their
    /// multipliers, and then as they are, each with so many `conflicts`.
    pub(super) fn solve(
        &mut self,
        cx: &Cx,
        path: Word,
        assumed: &[(CandidateId, Word)],
        conflicts: i32,
    ) -> Solution {
        if path == Word::FALSE {
            return Solution::Refuted(Vec::new());
        }
        let (circuit, cube) = (&mut self.circuit, self.cube);
        let bits = Vec::from_iter(assumed.iter().map(|&(_, bit)| bit).chain([path]));
        let solution = |solver: &Solver, answer| match answer {
            Answer::Sat(model) => Solution::Model(model),
            Answer::Unknown => Solution::Unknown,
            Answer::Unsat => {
                let core = solver.core().iter().filter_map(|&index| assumed.get(index));
                Solution::Refuted(core.map(|&(id, _)| id).collect())
            }
        };
        if let Some(abstraction) = &mut self.abstraction {
            let solver = self.abstract_solver.get_or_insert_with(|| new_solver(cx, circuit, cube));
            if let Some(answer) = abstraction.check(circuit, solver, &bits, conflicts) {
                return solution(solver, answer);
            }
        }
        let solver = self.exact_solver.get_or_insert_with(|| new_solver(cx, circuit, cube));
        let answer = solver.check(circuit, &bits, Some(conflicts));
        solution(solver, answer)
    }

    /// A `model` of these formulas as one of the conditions.
    pub(super) fn original_model(&self, model: &Model) -> Model {
        Model::new(self.inputs.iter().map(|&(original, copy)| (original, model.input(copy))))
    }
}
