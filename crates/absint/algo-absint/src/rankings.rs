// SPDX-License-Identifier: Apache-2.0
//! Proofs of termination: a cycle ends if all probes of one of its [`Ranking`]s are proved, in whichever passes.

use std::collections::BTreeMap;

use cfa::termination::{CycleId, Ranking};
use cfa::{CheckedModule, Span, Subject};
use itertools::Itertools;
use rustc_hash::FxHashSet;

use crate::findings::{Findings, obligation};

impl Findings {
    /// The first ranking function of each cycle whose probes have no alarm. Cycles without such a
    /// function are omitted.
    fn rankings<'i>(&self, ir: &'i CheckedModule) -> BTreeMap<CycleId, &'i Ranking> {
        let mut open = FxHashSet::default();
        for guard in ir.guards.iter().filter(|guard| guard.target.is_some()) {
            if let Subject::Probe(probe) = guard.subject
                && self.obligations[&obligation(&ir.module, guard)].is_some()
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
    pub(crate) fn prove_ranked_cycles(&mut self, ir: &CheckedModule) {
        let rankings = self.rankings(ir);
        for guard in &ir.guards {
            if matches!(guard.subject, Subject::Cycle(cycle) if rankings.contains_key(&cycle))
                && let Some(alarm) = self.obligations.get_mut(&obligation(&ir.module, guard))
            {
                *alarm = None;
            }
        }
    }

    /// The ranking functions of the cycles that an execution may go around, each with the place of its check.
    pub(crate) fn located_rankings(&self, ir: &CheckedModule) -> Vec<(Span, Ranking)> {
        let rankings = self.rankings(ir);
        let located = ir.guards.iter().filter_map(|guard| {
            let Subject::Cycle(cycle) = guard.subject else { return None };
            let is_reached = self.reached.contains(ir.edge(guard.edge).src.index());
            Some((guard.span, rankings.get(&cycle).copied().filter(|_| is_reached)?.clone()))
        });
        let distinct = located.unique_by(|(span, ranking)| (*span, ranking.describe(ir)));
        distinct.sorted_by_key(|(span, _)| (span.file, span.start)).collect()
    }
}
