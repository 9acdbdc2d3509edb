// SPDX-License-Identifier: Apache-2.0
//! Finds error paths for the witness and the harnesses, if test cases have shown the violations.
//!
//! The search begins when all checks have their status, so asking for these files changes no verdict.

use std::collections::BTreeMap;

use cpa_core::{CancelToken, CheckId, Counterexample, Verdict};
use steps::Steps;
use verifier::{Until, Verifier};

use crate::Failure;
use crate::ledger::Ledger;
use crate::output_time::time_after_paths;
use crate::session::Session;

const MAX_STEPS: Steps = Steps::giga(3);

/// The paths that are found for the checks that only a test case fails.
pub(crate) fn find(
    session: &Session,
    ledger: &Ledger,
) -> Result<BTreeMap<CheckId, Counterexample>, Failure> {
    let lacks_path = |id| ledger.finding(id).is_some() && ledger.counterexample(id).is_none();
    let checks = Vec::from_iter(ledger.checks.iter().filter(|it| lacks_path(it.id)).cloned());
    let is_interrupted = session.cancel.is_cancelled() && session.limit_reached.get().is_none();
    if !ledger.lacks_paths || checks.is_empty() || is_interrupted {
        return Ok(BTreeMap::new());
    }
    let mut config = session
        .limits
        .remaining_for_output(&session.config, time_after_paths(&session.request, ledger));
    config.steps = Some(MAX_STEPS);
    let verifier = Verifier { config, until: Until::AllDecided, ..session.verifier() };
    let outcomes = verifier.verify(&ledger.loaded, &checks, &CancelToken::new())?.checks;
    let paths = outcomes.iter().filter_map(|(&id, outcome)| match outcome.verdict() {
        Verdict::False(run) if !run.is_test_case => Some((id, run.clone())),
        Verdict::False(_) | Verdict::True | Verdict::Unknown(_) => None,
    });
    Ok(paths.collect())
}
