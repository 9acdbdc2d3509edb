// SPDX-License-Identifier: Apache-2.0
//! The part of a time limit that is kept for writing the results.

use std::time::Duration;

use crate::ledger::Ledger;
use crate::request::Request;

/// Estimates of the CPU time for output. They leave room for a slower machine.
mod cost {
    use std::time::Duration;

    /// For each check in text or JSON, in HTML, and in SARIF.
    pub(super) const CHECK: Duration = Duration::from_micros(20);
    pub(super) const CHECK_IN_HTML: Duration = Duration::from_micros(8);
    pub(super) const CHECK_IN_SARIF: Duration = Duration::from_micros(25);
    /// For identifying the finding of a check.
    pub(super) const IDENTITY: Duration = Duration::from_micros(25);
    /// For each step of a counterexample.
    pub(super) const PATH_STEP: Duration = Duration::from_micros(4);
    /// For each edge of the CFA in the directory of `--output-path`.
    pub(super) const EDGE: Duration = Duration::from_micros(6);
    /// The time for the sources and the graphs of the HTML report.
    pub(super) const PAGE: Duration = Duration::from_millis(150);
    /// The time for explaining one violation. `CONFIRMATION` is the time for compiling and running
    /// its counterexample.
    pub(super) const VIOLATION: Duration = Duration::from_millis(5);
    pub(super) const CONFIRMATION: Duration = Duration::from_secs(1);
    /// The compile time per check in the native build that all test cases share. `TEST_CASE` is the
    /// time for running one test case.
    pub(super) const CHECK_IN_BUILD: Duration = Duration::from_micros(900);
    pub(super) const TEST_CASE: Duration = Duration::from_millis(80);
    /// The time for linking the executable of a test case in which a call fails.
    pub(super) const FAILING_CALL: Duration = Duration::from_millis(220);
    /// The time for the search for error paths, if test cases have shown the violations.
    pub(super) const PATH_SEARCH: Duration = Duration::from_secs(2);
}

/// The time to keep for writing the results in `ledger` as `request` asks.
pub(crate) fn output_time(request: &Request, ledger: &Ledger) -> Duration {
    let only_if = |is_wanted: bool, time: Duration| time * u32::from(is_wanted);
    let (has_report, has_directory) = (request.report.is_some(), request.output_path.is_some());
    let per_check = cost::CHECK
        + only_if(ledger.identifies_findings(), cost::IDENTITY)
        + only_if(has_directory, cost::CHECK)
        + only_if(has_report, cost::CHECK_IN_HTML)
        + only_if(request.needs_sarif || request.write_sarif.is_some(), cost::CHECK_IN_SARIF);
    let per_violation = cost::VIOLATION + only_if(request.confirm, cost::CONFIRMATION);
    let test_cases = ledger.campaign.findings.len();
    let paths = (ledger.violations + ledger.possible.len()).saturating_sub(test_cases);
    let failing_calls = ledger.campaign.findings.values().filter(|it| it.case.failure.is_some());
    let build = cost::CONFIRMATION
        + cost::CHECK_IN_BUILD * ledger.checks.len() as u32
        + cost::FAILING_CALL * failing_calls.count() as u32;
    per_check * ledger.checks.len() as u32
        + per_violation * paths as u32
        + cost::PATH_STEP * ledger.path_steps as u32
        + only_if(request.confirm && test_cases > 0, build + cost::TEST_CASE * test_cases as u32)
        + only_if(has_directory, cost::EDGE) * ledger.loaded.checked().flow.links().len() as u32
        + only_if(has_report, cost::PAGE)
        + only_if(ledger.lacks_paths && test_cases > 0, cost::PATH_SEARCH)
}

/// The estimated time for the output other than `--confirm`. The search for error paths must leave this much time.
pub(crate) fn time_after_paths(request: &Request, ledger: &Ledger) -> Duration {
    output_time(&Request { confirm: false, ..request.clone() }, ledger)
        - cost::PATH_SEARCH * u32::from(ledger.lacks_paths && !ledger.campaign.findings.is_empty())
}
