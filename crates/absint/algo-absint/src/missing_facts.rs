// SPDX-License-Identifier: Apache-2.0
//! The facts for whose lack checks are open.
//!
//! The domain guesses such facts from its alarms. A *trial* assumes one of them in a copy of the fixpoint, and
//! resumes the analysis. The unknowns of the copy do not shrink, so the fact may close more than the trial shows.

use std::collections::BTreeSet;

use cfa::{EdgeId, PointId};
use cpa_core::domain::{Cfg, Hypothesis, Interpretable, Unit};
use cpa_core::{Cx, Stop};
use itertools::Itertools;
use rustc_hash::FxHashSet;

use crate::analyser::Request;
use crate::erased::AnyDomain;
use crate::findings::{Findings, obligation};
use crate::solver::Solver;
use crate::{Analyser, Precision};

/// All trials together may take this fraction of the transfers of the fixpoint, plus `MIN_TRANSFERS`.
const FRACTION_OF_FIXPOINT: u64 = 4;
const MIN_TRANSFERS: u64 = 5_000;

/// A fact that is not proved, and what would follow from it.
#[derive(Clone, Debug)]
pub struct MissingFact {
    /// The fact.
    pub hypothesis: Hypothesis,
    /// The targets of the guards that a trial of the fact has closed, although it still gets past them.
    pub closed: BTreeSet<PointId>,
}

impl Analyser<dyn AnyDomain> {
    /// Tries the facts that the domain, which is a `D`, proposes for the alarms of `fixpoint`.
    pub(crate) fn try_hypotheses<D: Interpretable + Clone>(
        &mut self,
        cx: &Cx,
        fixpoint: &Solver,
    ) -> Result<Vec<MissingFact>, Stop> {
        let open = self
            .findings
            .obligations
            .iter()
            .filter_map(|(it, alarm)| Some((it.edge, it.fault, alarm.as_ref()?.values)));
        let alarms = Vec::from_iter(open.sorted_by_key(|&(edge, fault, _)| (edge, fault)));
        let hypotheses =
            self.domain.unknowns().map(|it| it.hypotheses(&alarms)).unwrap_or_default();
        let (mut found, mut rest) =
            (Vec::new(), MIN_TRANSFERS + self.fixpoint_steps / FRACTION_OF_FIXPOINT);
        for (hypothesis, edges) in hypotheses {
            let units = self.units_for(fixpoint, &hypothesis, &edges.into_iter().collect());
            if units.iter().map(|&unit| fixpoint.units[unit].steps()).sum::<u64>() > rest {
                continue;
            }
            let mut domain = self.domain.get::<D>().clone();
            AnyDomain::unknowns(&mut domain)
                .expect("they have proposed it")
                .assume(hypothesis.clone());
            let mut solver = fixpoint.reopened(&mut domain, units, fixpoint.precision);
            (solver.earlier_transfers, solver.saved_transfers) = (0, 0);
            let mut copy = self.copy_with(domain).checked_by(None);
            match copy.erased().solve(
                cx,
                solver,
                Precision { max_steps: rest, ..fixpoint.precision },
                &Request::default(),
            ) {
                Ok(_) => found.extend(
                    self.closed_by(&copy.findings).map(|closed| MissingFact { hypothesis, closed }),
                ),
                Err(Stop::GaveUp(_)) => {}
                Err(stop) => return Err(stop),
            }
            rest = rest.saturating_sub(copy.steps());
        }
        Ok(found)
    }

    /// The units from which the trial of `hypothesis` starts: those with an alarm at one of the `edges`, and those
    /// that allocate for others.
    fn units_for(
        &self,
        fixpoint: &Solver,
        hypothesis: &Hypothesis,
        edges: &FxHashSet<EdgeId>,
    ) -> FxHashSet<Unit> {
        let is_concerned = |&unit: &Unit| {
            let data = &fixpoint.units[unit];
            let allocates = *hypothesis == Hypothesis::AllocationsSucceed
                && data.func().is_some_and(|func| self.domain.is_allocator(func));
            data.last.as_ref().is_some_and(|last| {
                allocates || last.log.alarms.keys().any(|it| edges.contains(&it.edge))
            })
        };
        fixpoint.units.ids().filter(is_concerned).collect()
    }

    /// The guards that are closed in the findings of a `trial`. `None` if the trial has cut off more guards than
    /// that, since the program then expects the fact to be false.
    fn closed_by(&self, trial: &Findings) -> Option<BTreeSet<PointId>> {
        let Cfg::Module(ir) = &self.functions.cfg else { return None };
        let (mut closed, mut cut_off) = (BTreeSet::new(), 0);
        for guard in &ir.guards {
            let (obligation, after) = (obligation(&ir.module, guard), ir.edge(guard.edge).dst);
            let Some(target) = guard.target else { continue };
            if self.findings.obligations[&obligation].is_some()
                && trial.obligations[&obligation].is_none()
            {
                if trial.reached.contains(after.index()) || guard.subject == cfa::Subject::Nothing {
                    closed.insert(target);
                } else {
                    cut_off += 1;
                }
            }
        }
        (closed.len() > cut_off).then_some(closed)
    }
}
