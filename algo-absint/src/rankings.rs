// SPDX-License-Identifier: Apache-2.0
//! Proofs of termination: a cycle ends if all probes of one of its [`Ranking`]s are proved, in whichever passes.

use std::collections::BTreeMap;

use cfa::termination::{CycleId, Ranking};
use cfa::{Derivation, Operands, Program, Span};
use itertools::Itertools;
use rustc_hash::FxHashSet;

use crate::findings::{Findings, obligation};

impl Findings {
    /// For each cycle that has one, the first ranking function whose probes have no alarm.
    fn rankings<'i>(&self, ir: &'i Derivation) -> BTreeMap<CycleId, &'i Ranking> {
        let mut open = FxHashSet::default();
        for entry @ (guard, _) in ir.guards.iter().filter(|(guard, _)| guard.target.is_some()) {
            if let Operands::Probe(probe) = guard.operands
                && self.obligations[&obligation(&ir.module, entry)].is_some()
            {
                open.insert(probe);
            }
        }
        let mut found = BTreeMap::new();
        for ranking in &ir.cycles.rankings {
            if !ranking.probes.iter().any(|probe| open.contains(probe)) {
                found.entry(ranking.cycle).or_insert(ranking);
            }
        }
        found
    }

    /// Removes the alarms of the cycles that have a ranking function.
    pub(crate) fn prove_ranked_cycles(&mut self, ir: &Derivation) {
        let rankings = self.rankings(ir);
        for entry @ (guard, _) in &ir.guards {
            if matches!(guard.operands, Operands::Cycle(cycle) if rankings.contains_key(&cycle))
                && let Some(alarm) = self.obligations.get_mut(&obligation(&ir.module, entry))
            {
                *alarm = None;
            }
        }
    }

    /// The ranking functions of the cycles that an execution may go around, each with the place of its check.
    pub(crate) fn described_rankings(
        &self,
        program: &Program,
        ir: &Derivation,
    ) -> Vec<(Span, String)> {
        let rankings = self.rankings(ir);
        let described = ir.guards.iter().filter_map(|&(ref guard, edge)| {
            let Operands::Cycle(cycle) = guard.operands else { return None };
            let is_reached = self.reached.contains(ir.module.graph.edges[edge].src.index());
            Some((guard.span, rankings.get(&cycle).filter(|_| is_reached)?.describe(program)))
        });
        described.unique().sorted_by_key(|(span, _)| (span.file, span.start)).collect()
    }
}
