// SPDX-License-Identifier: Apache-2.0
//! Tests all candidates at once on concrete runs.
//!
//! Each becomes a branch: `if (i < n) __cpa_holds = 7; else __cpa_fails = 7;`. A coverage-guided
//! fuzzer then tries to refute it of its own accord, and no refutation ends a run.

use std::collections::BTreeSet;

use c_candidates::{Candidate, Site};
use cfa::Span;
use cpa_core::Facts;
use itertools::Itertools;
use steps::Steps;
use verifier::trials::covered_by_test_cases;
use verifier::{Config, Verifier};

use super::trials::Trials;
use super::variant::Variant;
use crate::Failure;

/// The most work for refuting one suggestion with a solver.
const SOLVER_STEPS: Steps = Steps::mega(500);

const HOLDS: &str = "__cpa_holds";
const FAILS: &str = "__cpa_fails";

/// The indices of the candidates that have been true in some run, and false in some run.
#[derive(Default)]
pub(super) struct Observations {
    pub(super) satisfied: BTreeSet<usize>,
    pub(super) refuted: BTreeSet<usize>,
}

impl Observations {
    fn record(&mut self, variant: &Variant, covered: &BTreeSet<Span>) {
        let checked = variant.loaded.checked();
        for &span in covered.iter().filter(|&&span| variant.original_start(span).is_none()) {
            let Some((name, index)) = checked.text(span).split_once(" = ") else { continue };
            match (name, index.parse()) {
                (HOLDS, Ok(index)) => self.satisfied.insert(index),
                (FAILS, Ok(index)) => self.refuted.insert(index),
                _ => continue,
            };
        }
    }
}

impl Trials<'_> {
    /// Runs the program in both worlds, starting from the test cases of the verification.
    pub(super) fn observe(&self, candidates: &[Candidate]) -> Result<Observations, Failure> {
        let mut seen = Observations::default();
        if let Some(mut testing) = self.session.testing() {
            // The concrete world does not tell the sizes of objects.
            let probes = probes(candidates, |index| candidates[index].condition.measured.is_none());
            let mut variant = Variant::load(self.session, &probes, true)?;
            if let Some(executable) = variant.executable.take() {
                testing.plan.executable = executable;
                let corpus = self.ledger.campaign.report.iter().flat_map(|it| it.corpus.clone());
                testing.plan.earlier_corpus.extend(corpus);
                seen.record(&variant, &covered_by_test_cases(self.cx, &testing.plan));
            }
        }
        let probes = probes(candidates, |index| !seen.refuted.contains(&index));
        let variant = Variant::load(self.session, &probes, false)?;
        let (plan, _) = algo_fuzz::Plan::modelled(variant.loaded.program(), &BTreeSet::new());
        seen.record(&variant, &covered_by_test_cases(self.cx, &plan));
        Ok(seen)
    }

    /// Those `candidates` of one site for which bounded model checking soon finds a counterexample.
    /// This is too slow for all candidates, but finds the rare inputs that a fuzzer misses.
    pub(super) fn refuted_by_solver(
        &self,
        candidates: &[Candidate],
    ) -> Result<Vec<Candidate>, Failure> {
        let goals = candidates
            .iter()
            .map(|it| format!("__CPROVER_cover(!({}));", it.condition.code()))
            .join(" ");
        let variant = Variant::load(self.session, &[(candidates[0].site, goals)], false)?;
        let (steps, memory) = (Some(SOLVER_STEPS), self.session.config.memory);
        let config = Config { steps, memory, ..Config::preset("bmc-sat")? };
        let mut outcomes = Verifier::new(config).cover(
            &variant.loaded,
            &Facts::default(),
            self.cx.cancel_token(),
        )?;
        outcomes.retain(|&(span, _)| variant.original_start(span).is_none());
        let refuted = candidates.iter().zip(outcomes).filter(|(_, (_, it))| it.is_violation());
        Ok(refuted.map(|(candidate, _)| candidate.clone()).collect())
    }
}

/// The branches for the chosen candidates.
fn probes(candidates: &[Candidate], is_chosen: impl Fn(usize) -> bool) -> Vec<(Site, String)> {
    let chosen = candidates.iter().enumerate().filter(|&(index, _)| is_chosen(index));
    let mut probes = Vec::new();
    for (site, group) in &chosen.chunk_by(|(_, candidate)| candidate.site) {
        let mut branches = group.map(|(index, Candidate { condition, .. })| {
            let condition = condition.dereferenced.iter().chain([&condition.code()]).join(" && ");
            format!("if ({condition}) {HOLDS} = {index}; else {FAILS} = {index};")
        });
        probes.push((site, format!("{{ static int {HOLDS}, {FAILS}; {} }}", branches.join(" "))));
    }
    probes
}
