// SPDX-License-Identifier: Apache-2.0
//! Decides the checks of a loaded program.

use std::sync::Arc;
use std::time::Duration;

use cfa_c::Loaded;
use cpa_core::Check;
use verifier::{Activity, Config, HeadStart, Until};

use super::{Reply, Session};
use crate::ledger::Ledger;
use crate::library::judge::Judge;
use crate::old_version::Since;
use crate::patience::Patience;
use crate::request::Dump;
use crate::timeline::Phase;
use crate::{Detail, Failure, Host};

/// How long cancelled stages get to report their statistics.
const STATISTICS_GRACE: Duration = Duration::from_millis(500);

/// The part of a time limit that `--self-check` keeps for validating the witness.
const VALIDATION_PART: f64 = 0.25;

impl Session {
    /// Returns `None` if the analysis was abandoned meanwhile.
    pub(super) fn verify(
        &self,
        host: &dyn Host,
        loaded: &Loaded,
        head_start: Option<HeadStart>,
    ) -> Result<Option<Reply>, Failure> {
        let Self { request, input, .. } = self;
        let checked = loaded.checked();
        let mut ledger = Ledger::new(loaded, Check::all(checked, &input.property));
        ledger.caller = self.caller();
        ledger.driver.clone_from(&input.driver);
        ledger.judge = Judge::new(self.executable.get().cloned()).into();
        if request.is_compared() {
            ledger.list(self.code.listing.clone());
        }
        let start = ledger.standing(self.limits.cpu_time());
        ledger.patience = Patience::of_run(
            request,
            &self.config,
            checked,
            start,
            self.monitor.timeline().setup_time(),
        );
        ledger.read_reviews().map_err(Failure::Input)?;
        let checks = ledger.checks.clone();
        if let Some(incremental) = self.resume(&ledger) {
            self.incremental.get_or_init(|| Arc::new(incremental));
        }
        let mut testing = self.testing();
        ledger.lacks_paths = (request.witness.is_some() || request.harness.is_some())
            && testing.as_ref().is_some_and(|it| self.samples.hide_paths(it));
        if let (Some(testing), Some(Since::Changed(old))) = (&mut testing, &self.since) {
            testing.plan.change = Some(self.change_of(&testing.plan, &ledger, old, None));
        }
        if !self.monitor.open_ledger(ledger) {
            return Ok(None);
        }
        if request.old_version.is_some() {
            self.limits.divide_rest(request.allowance.old_time);
        }
        if request.self_check {
            self.begin_phase(Phase::Validation, "finding runs for the self-check");
            let check = self.verifier().prepare_self_check(loaded.program(), &self.cancel);
            self.self_check.get_or_init(|| check);
        }
        self.begin_phase(Phase::Verifier(Activity::Search), "analysing");
        let mut verifier = self.verifier();
        verifier.incremental = self.incremental.get().cloned();
        verifier.testing = testing.map(Arc::new);
        verifier.head_start = head_start.map(Arc::new);
        verifier.skipped_functions = self.input.skipped_functions(checked);
        if request.self_check {
            let Config { time_cpu, time_wall, .. } = &mut verifier.config;
            for limit in [time_cpu, time_wall].into_iter().flatten() {
                *limit = limit.mul_f64(1.0 - VALIDATION_PART);
            }
        }
        let exports = request.witness.is_some()
            || request.report.is_some()
            || request.detail == Detail::Invariants;
        verifier.inductive_invariants = request.witness.is_some();
        verifier.invariants =
            exports || request.self_check || request.dump == Some(Dump::Invariants);
        if request.stats || request.report.is_some() {
            verifier.shutdown_grace = verifier.shutdown_grace.map(|_| STATISTICS_GRACE);
        }
        verifier.until = self.until();
        let shows_proofs = request.report.is_some() || request.detail >= Detail::Proofs;
        // Under a guessed driver, the verdict depends on how much code is dead.
        verifier.finds_dead_code =
            shows_proofs && verifier.until == Until::AllDecided || input.driver.is_some();
        let mut verification = verifier.verify(loaded, &checks, &self.cancel)?;
        if let (Some(testing), Some(Since::Changed(old))) = (&verifier.testing, &self.since) {
            let ledger = self.monitor.ledger().clone();
            ledger.inspect(|ledger| self.check_untested(old, ledger, testing, &verification));
        }
        let Some(ledger) = self.close_ledger(Some(&mut verification)) else { return Ok(None) };
        let reply = self.conclude(host, &ledger, Some(verification.into_decisive()))?;
        if test_assertions::enabled!() {
            // Building the program asserts that the list of checks is complete.
            loaded.program();
        }
        Ok(Some(reply))
    }
}
