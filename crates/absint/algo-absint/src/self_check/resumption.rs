// SPDX-License-Identifier: Apache-2.0
//! The test of a resumed pass: one full sweep must confirm what the saved analyses have proved.

use cpa_core::{Cx, Stop};

use crate::Precision;
use crate::analyser::Erased;
use crate::findings::Findings;
use crate::iterator::Watched;
use crate::solver::Solver;
use crate::units::Manner;

impl Erased {
    /// Completes the resumed pass of `solver`, and then analyses the units that it has skipped.
    ///
    /// # Errors
    /// [`Stop::Internal`] if the sweep has an alarm at a check that the resumed pass has proved.
    pub(crate) fn test_by_full_sweep(
        &mut self,
        cx: &Cx,
        solver: &mut Solver,
        precision: Precision,
    ) -> Result<(), Stop> {
        let resumed = self.findings_of(cx, solver, precision)?;
        solver.units.repeat_analyses(&mut self.domain, Manner::Restored);
        let swept = self.findings_of(cx, solver, precision)?;
        let lost = swept.obligations.iter().filter(|(obligation, alarm)| {
            alarm.is_some() && resumed.obligations[obligation].is_none()
        });
        let checked = self.functions.cfg.checked();
        let spans = lost
            .map(|(obligation, _)| obligation.call.unwrap_or(checked.edge(obligation.edge).span));
        let Some(span) = spans.min().filter(|_| self.domain.is_valid()) else { return Ok(()) };
        let failure = format!(
            "{}: a full sweep does not confirm the proof from the cache",
            checked.location(span)
        );
        let check = self.self_check.as_ref().expect("only a self-check sweeps");
        Err(Stop::Internal(check.failure.get_or_init(|| failure).clone()))
    }

    /// The findings so far, together with the proofs of `solver` once it has no stale unit.
    fn findings_of(
        &mut self,
        cx: &Cx,
        solver: &mut Solver,
        precision: Precision,
    ) -> Result<Findings, Stop> {
        self.run_solver(cx, solver, precision, &Watched::default(), None)?;
        let mut findings = self.findings.clone();
        findings.add(&self.functions, |fault| self.domain.decides(fault), &solver.log());
        Ok(findings)
    }
}
