// SPDX-License-Identifier: Apache-2.0
//! What the engines of a portfolio search, and the confirmation of what they find.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{NodeId, Program};
use cfa_passes::Loaded;
use cpa_core::{Check, Counterexample, Cx, Facts};
use steps::Steps;

use crate::concretise::Concretisation;
use crate::decisions::{Decisions, is_limitation};
use crate::engines::unsupported_accesses;
use crate::run::targets;
use crate::{Error, Until};

/// Reproducing the counterexample of a slice on the original program may take these steps, and twice
/// those of the stage that has found it.
const CONCRETISATION_STEPS: Steps = Steps::mega(1500);

#[derive(Clone)]
pub(super) struct Problem {
    /// The module, and the complete program, which has all guards, also the proved ones.
    pub(super) loaded: Loaded,
    /// The targets of the complete program that were proved unreachable before this search.
    proved: Arc<BTreeSet<NodeId>>,
    original: Arc<Program>,
    program: Arc<Program>,
    pub(super) checks: Arc<[Check]>,
    pub(super) facts: Facts,
    until: Until,
}

impl Problem {
    pub(super) fn new(
        loaded: &Loaded,
        decisions: &Decisions<'_>,
        original: &Arc<Program>,
        program: &Arc<Program>,
        checks: &[&Check],
        until: Until,
    ) -> Self {
        let proved = decisions.proved_targets.iter().filter_map(|&point| original.locate(point));
        Self {
            loaded: loaded.clone(),
            proved: Arc::new(proved.collect()),
            original: Arc::clone(original),
            program: Arc::clone(program),
            checks: checks.iter().copied().cloned().collect(),
            facts: Facts::new(targets(original, checks)),
            until,
        }
    }

    /// The program before slicing.
    pub(super) fn original(&self) -> &Arc<Program> {
        &self.original
    }

    /// The program to analyse: the original, or a slice with the same locations and edges.
    pub(super) fn program(&self) -> &Arc<Program> {
        &self.program
    }

    /// A copy of the problem with separate facts, for one stage.
    pub(super) fn for_stage(&self) -> Self {
        Self { facts: self.facts.copy(), ..self.clone() }
    }

    /// The execution of the original program for a counterexample that an engine has replayed on
    /// `analysed`; `None` if none is found in time. Every violation passes through here.
    pub(super) fn confirm(
        &self,
        cx: &Cx,
        analysed: &Arc<Program>,
        run: &Counterexample,
    ) -> Option<Counterexample> {
        if Arc::ptr_eq(analysed, self.original()) {
            return Some(run.clone());
        }
        let mut targets = self.facts.open();
        targets.insert(run.end(analysed));
        let found = Concretisation { from: analysed, run, to: self.original(), targets: &targets };
        found.of_slice(&share_to_concretise(cx)).ok().flatten()
    }

    /// Executes the complete program on the inputs of a counterexample of `analysed`. It is an error
    /// if that reaches a target which is proved unreachable.
    pub(super) fn test_proofs(
        &self,
        cx: &Cx,
        analysed: &Program,
        run: &Counterexample,
    ) -> Result<(), Error> {
        let complete = self.loaded.program();
        let searched = self.checks.iter().flat_map(|check| check.locations(complete));
        let mut targets = BTreeSet::clone(&self.proved);
        targets.extend(searched.filter(|&target| self.facts.is_unreachable(target)));
        self.reachable_despite_proofs().for_each(|target| _ = targets.remove(&target));
        if targets.is_empty() {
            return Ok(());
        }
        let rerun = Concretisation { from: analysed, run, to: complete, targets: &targets };
        match rerun.if_short(&share_to_concretise(cx)) {
            Ok(Some(found)) if !chooses_derivation(complete, &found) => {
                Err(self.contradiction(found.end(complete)))
            }
            Ok(_) | Err(_) => Ok(()),
        }
    }

    /// The targets that an execution may reach although the passes have proved their checks. Of several
    /// uses of a pointer whose object is unknown, only the first need stay open. The guard of a
    /// reservation fails whenever it is reached, and a proof without memory covers any access. A trap is a choice at each access
    /// that the coarse points-to sets of the module do not exclude.
    fn reachable_despite_proofs(&self) -> impl Iterator<Item = NodeId> {
        let guards = self.loaded.program().guards.iter();
        let exempt =
            guards.filter(|it| it.fault == cfa::Fault::UnknownPointer || it.fault.is_reservation());
        let program = self.loaded.program();
        let traps =
            program.checked.unsupported.iter().filter(|it| matches!(it.0, cfa::Construct::Trap(_)));
        let traps = traps.filter_map(|&(_, point, _)| program.locate(point));
        exempt.filter_map(|guard| guard.target).chain(unsupported_accesses(program)).chain(traps)
    }

    /// The error to report if a `run` of the original program contradicts a proof.
    pub(super) fn contradiction_by(&self, run: &Counterexample) -> Option<Error> {
        let target = run.end(self.original());
        let is_excluded = self.facts.is_unreachable(target)
            && !chooses_derivation(self.original(), run)
            && self.reachable_despite_proofs().all(|exempt| exempt != target);
        is_excluded.then(|| self.contradiction(target))
    }

    /// The error for an execution that reaches a proved target.
    fn contradiction(&self, target: NodeId) -> Error {
        Error::Contradiction(self.loaded.program().place(target).to_string())
    }

    /// The open targets that are still of interest once `target` is reached, and the others.
    pub(super) fn split_at(&self, target: NodeId) -> (BTreeSet<NodeId>, BTreeSet<NodeId>) {
        let (reached, mut rest): (Vec<_>, Vec<_>) =
            self.checks.iter().partition(|check| check.fails_at(self.original(), target));
        if self.until == Until::FirstViolation {
            let is_violation = !reached.into_iter().all(is_limitation);
            rest.retain(|check| !is_violation && !is_limitation(check));
        }
        let wanted = targets(self.original(), &rest);
        self.facts.open().into_iter().partition(|target| wanted.contains(target))
    }
}

fn share_to_concretise(cx: &Cx) -> Cx {
    cx.share(CONCRETISATION_STEPS + cx.steps() * 2)
}

/// Whether `run` chooses from which member array a pointer is derived. It [may then leave that array](cfa::MemberPointers),
/// and go on to a check that is never the first to fail.
fn chooses_derivation(program: &Program, run: &Counterexample) -> bool {
    let later = run.rest.iter().flat_map(|rest| &rest.inputs).map(|&(edge, _)| edge);
    let mut edges = run.steps.iter().map(|step| step.edge()).chain(later);
    edges.any(|edge| program.edge(edge).op.chooses_derivation())
}

#[cfg(test)]
mod tests {
    use cfa::{Property, Source};
    use cpa_core::Outcome;

    use super::*;

    /// Records the only check of the C program `text` as proved, whether or not it holds, and
    /// returns the result of `test_proofs` for an execution without inputs.
    fn test_claimed_proof(text: &str) -> Result<(), Error> {
        let source = Source { name: "a.c".into(), text: text.into() };
        let program = Arc::new(cfa_c::load(&[source], &Default::default()).unwrap());
        let checks = Check::all(&program.checked, &Property::default_errors());
        let mut decisions = Decisions::new(&program.checked, &checks, false, &());
        decisions.proved(&[&checks[0]], &Outcome::proof());
        let cx = Cx::unlimited();
        let problem = Problem::new(
            &Loaded::from(&program),
            &decisions,
            &program,
            &program,
            &[],
            Until::AllDecided,
        );
        problem.test_proofs(&cx, &program, &Counterexample::default())
    }

    #[test]
    fn a_run_that_contradicts_a_proof_is_an_error() {
        let program = |last: u32| {
            format!(
                "int main(void) {{ int i = 0; while (i < 9) i++; if (i == {last}) ERROR: return 1; }}"
            )
        };
        assert!(matches!(test_claimed_proof(&program(9)), Err(Error::Contradiction(_))));
        assert!(test_claimed_proof(&program(8)).is_ok());
    }
}
