// SPDX-License-Identifier: Apache-2.0
//! A row for each public function of a library: proved, violated, open, or not called and why.
//!
//! A function is proved if each check that may concern it is proved, for all calls or by induction for
//! the calls of this function. It is violated only if an execution shows that.

mod calls;

use std::collections::{BTreeMap, BTreeSet};

use cfa::PointId;
use report::checks::{CheckResult, Status};
use report::text::some_of;
use report::{FunctionStatus, PublicFunction, Summary, VerdictLine};
use verifier::InductionReport;

use self::calls::Calls;
use crate::Failure;
use crate::ledger::Ledger;
use crate::limits::Deadline;
use crate::session::Session;

/// The most functions that a warning names.
const MAX_NAMED: usize = 4;
const DEAD_CALL: &str = "no execution gets to the driver's call";

/// The checks that keep a function from being proved.
#[derive(Default)]
struct Concerns<'s> {
    /// The checks that an execution fails with this function.
    violated: Vec<&'s CheckResult>,
    open: Vec<&'s CheckResult>,
}

/// The rows for the statuses of the checks in `summary`; none without a generated driver.
pub(crate) fn rows(ledger: &Ledger, summary: &Summary) -> Vec<PublicFunction> {
    let Some(driver) = &ledger.driver else { return Vec::new() };
    let calls = Calls::new(ledger.loaded.checked(), &driver.called);
    let mut concerns = concerns(ledger, &calls, summary);
    let lines = summary.lines_by_function();
    let left_out = driver.left_out.iter().map(|it| not_called(&it.function, &it.reason));
    let mut rows = Vec::from_iter(left_out);
    for name in &driver.called {
        let Concerns { violated, open } = concerns.remove(name.as_str()).unwrap_or_default();
        let (status, reason) = if let Some(first) = violated.first() {
            (FunctionStatus::Violated, Some(describe(first)))
        } else if !calls.sites(name).any(|call| verifier::may_reach(&ledger.facts, call)) {
            rows.push(not_called(name, DEAD_CALL));
            continue;
        } else if let Some(first) = open.first() {
            (FunctionStatus::Open, Some(format!("{} is not excluded", describe(first))))
        } else {
            let is_hollow = lines.get(name.as_str()).is_some_and(|it| 2 * it.dead > it.checked);
            let remark = "most lines with checks are dead under this driver";
            (FunctionStatus::Proved, is_hollow.then(|| remark.into()))
        };
        let checks = violated.iter().chain(&open).map(|check| check.id).collect();
        rows.push(PublicFunction { name: name.clone(), status, reason, checks });
    }
    sort(&mut rows);
    rows
}

/// Searches briefly for proved functions whose calls are dead although abstract interpretation has not
/// shown it, if there is time. With such a call, the library is not proved.
pub(crate) fn mark_dead_calls(
    session: &Session,
    ledger: &Ledger,
    summary: &mut Summary,
) -> Result<(), Failure> {
    let is_late = session.cancel.is_cancelled()
        || session.limits.reached(Deadline::Analysis(session.output_time())).is_some();
    let Some(driver) = ledger.driver.as_ref().filter(|_| !is_late) else { return Ok(()) };
    let calls = Calls::new(ledger.loaded.checked(), &driver.called);
    let rows = &mut summary.functions;
    let proved = Vec::from_iter(rows.iter_mut().filter(|row| row.status == FunctionStatus::Proved));
    let sites: Vec<PointId> = proved.iter().flat_map(|row| calls.sites(&row.name)).collect();
    let dead = session.verifier().dead_calls(&ledger.loaded, &sites, &session.cancel)?;
    let mut names = Vec::new();
    for row in proved {
        if calls.sites(&row.name).all(|call| dead.contains(&call)) {
            *row = not_called(&row.name, DEAD_CALL);
            names.push(row.name.as_str());
        }
    }
    if !names.is_empty() {
        let text = format!("{DEAD_CALL} of {}", some_of(&names, MAX_NAMED));
        if summary.verdict == VerdictLine::True {
            (summary.verdict, summary.reason) = (VerdictLine::Unknown, Some(text));
        } else {
            summary.warnings.push(text);
        }
    }
    sort(rows);
    Ok(())
}

fn sort(rows: &mut [PublicFunction]) {
    rows.sort_by(|one, other| (one.status, &one.name).cmp(&(other.status, &other.name)));
}

fn not_called(name: &str, reason: &str) -> PublicFunction {
    PublicFunction {
        name: name.into(),
        status: FunctionStatus::NotCalled,
        reason: Some(reason.into()),
        checks: Vec::new(),
    }
}

fn describe(check: &CheckResult) -> String {
    format!("{} at {}", check.description(), check.source.location)
}

/// Assigns each check that is not proved to the public functions that it may concern.
fn concerns<'m, 's>(
    ledger: &Ledger,
    calls: &Calls<'m>,
    summary: &'s Summary,
) -> BTreeMap<&'m str, Concerns<'s>> {
    let induction = ledger.facts.results::<InductionReport>().next();
    let mut found = BTreeMap::<_, Concerns<'_>>::new();
    for result in
        summary.checks.iter().filter(|it| it.doubt().is_some() || it.violation().is_some())
    {
        let check = &ledger.checks[ledger.checks.partition_point(|it| it.id < result.id)];
        let mut concerned: BTreeSet<&str> = calls.concerned_by(check);
        // What blocks the proof of a check also blocks its proofs for single functions.
        if let Status::Unknown(_) | Status::Violated(_) = result.status
            && let Some(suspects) = induction.as_ref().and_then(|it| calls.suspects(it, check))
            && !suspects.is_disjoint(&concerned)
        {
            concerned.retain(|name| suspects.contains(name));
        }
        if result.violation().is_some() {
            let only = concerned.first().copied().filter(|_| concerned.len() == 1);
            if let Some(culprit) = calls.culprit(ledger, check).or(only) {
                concerned.remove(culprit);
                found.entry(culprit).or_default().violated.push(result);
            }
        }
        for name in concerned {
            found.entry(name).or_default().open.push(result);
        }
    }
    found
}
