// SPDX-License-Identifier: Apache-2.0
//! The text of `--explain-unknown`, and the advice on how to get more from the next run.

use c_load::Caller;
use cpa_core::domain::{Spill, Spills, Use};
use cpa_core::{Reason, Stop, Verdict};
use report::Summary;
use verifier::Outlook;

use crate::patience::stall;
use crate::progress::loop_location;
use crate::results::Results;

/// The most operations that are named as the causes of lost objects.
const MAX_SPILLS: usize = 5;
/// An operation is not named if another loses so many times as many objects.
const MINOR_SPILL: usize = 50;

/// Lines that say why each stage of the last search failed, followed by advice. If
/// `is_from_checks`, the causes of the open checks explain the verdict and give the advice instead.
pub(crate) fn explain(results: &Results<'_>, reason: &Reason, is_from_checks: bool) -> Vec<String> {
    let (Results { search, observed, .. }, mut lines) = (results, Vec::new());
    for verifier::StageReport { name, outcome, .. } in &search.stages {
        lines.push(match outcome.as_ref().map(|outcome| outcome.verdict()) {
            Some(Verdict::Unknown(why)) => format!("Stage {name}: {why}"),
            _ => format!("Stage {name}: did not return before the run ended"),
        });
        let active = observed
            .progress
            .get(name)
            .map(|p| p.loops.show(results.program(), |at| at.to_string()));
        let busiest = observed.views.get(name).into_iter().flat_map(|views| &views.busiest);
        let describe = |&(head, n): &_| {
            Some(format!("{} ({n} states)", loop_location(results.program(), head)?))
        };
        let busiest: Vec<_> = busiest.filter_map(describe).collect();
        if let Some(active) = active.filter(|active| !active.is_empty()) {
            lines.push(format!("  loops still iterating: {}", active.join(", ")));
        } else if !busiest.is_empty() {
            lines.push(format!("  most explored loops: {}", busiest.join(", ")));
        }
    }
    if let Outlook { passes: (ended, wanted @ 1..), search_time, .. } = results.ledger.outlook {
        let percent = 100.0 * search_time.div_duration_f64(results.limits.cpu_time());
        lines.push(format!("Search for proofs: {ended} of {wanted} precision levels"));
        lines.push(format!(
            "Search for bugs: {:.2} s, {percent:.0} % of the CPU time",
            search_time.as_secs_f64()
        ));
    }
    lines.extend(spills(results));
    if is_from_checks {
        lines.push("Try: what is advised under the open lines".into());
    } else {
        lines.extend(advice(reason).iter().map(|text| format!("Try: {text}")));
    }
    lines
}

/// The first operations at which the points-to analysis has lost the contents of objects.
fn spills(results: &Results<'_>) -> Vec<String> {
    let (checked, found) =
        (results.ledger.loaded.checked(), results.ledger.facts.results::<Spills>().last());
    let all = found.iter().flat_map(|spills| &spills.list);
    let describe = |&Spill { span, usage, objects }: &Spill| {
        let operation = match usage {
            // It only follows from an earlier loss.
            Use::StoreInEscaped => return None,
            Use::Store => "a store through a pointer whose object is not known",
            Use::Release => "the release of a pointer whose object is not known",
            Use::Call => "a call through a pointer whose function is not known",
            Use::Unsupported => "an unsupported operation",
            Use::Exposure => "an address that goes where it is not followed",
            Use::Size => "a pointer with too many targets",
        };
        let (place, lost) = (checked.location(span), report::count(objects, "object"));
        Some((objects, format!("  {place}: {operation}, for {lost}")))
    };
    let causes = Vec::from_iter(all.filter(|it| checked.is_users(it.span)).filter_map(describe));
    // An operation that loses next to nothing would hide the others.
    let least = causes.iter().map(|&(objects, _)| objects).max().unwrap_or(0) / MINOR_SPILL;
    let first = causes.into_iter().filter(|&(objects, _)| objects >= least).take(MAX_SPILLS);
    let mut lines = Vec::from_iter(first.map(|(_, line)| line));
    if !lines.is_empty() {
        lines.insert(0, "The contents of objects were first lost at:".into());
    }
    lines
}

/// Adds to a result with open checks what has not ended, and what another run could do better.
/// `limit` is the reason for which the run was cancelled, if any.
pub(crate) fn advise(results: &Results<'_>, limit: Option<&Stop>, summary: &mut Summary) {
    if !results.ledger.is_outline && summary.checks.iter().all(|check| check.doubt().is_none()) {
        return;
    }
    let Results { ledger, request, caller, .. } = results;
    let (note, may_help) = if limit == Some(&stall()) {
        let note =
            "the run ended since nothing has improved for a while; --timelimit 10min asks for more";
        (Some(note.into()), summary.reason == Some(stall().to_string()))
    } else {
        (more_time(&ledger.outlook, limit), summary.violation().is_none())
    };
    match note {
        Some(note) if !may_help => summary.add_background_note(note),
        _ => summary.notes.extend(note),
    }
    let has_stopped_on_purpose = request.stop_on_fail && ledger.violations > 0;
    let failure = ledger.outlook.failure_of_passes.as_ref();
    if let Some(failure) = failure {
        summary.unfinished = Some(format!("the search for proofs has ended early: {failure}"));
    } else if ledger.efforts.has_unfinished_pass()
        // The first pass analyses each function apart, and the second is over the whole program.
        && ledger.outlook.passes.0 <= 1
        && !has_stopped_on_purpose
    {
        summary.unfinished = Some(
            "the analysis of the whole program did not end, so open lines may be unexamined".into(),
        );
    } else if (ledger.is_outline || matches!(ledger.outlook.passes, (0, 1..)))
        && !has_stopped_on_purpose
    {
        summary.unfinished =
            Some("the run ended before the search for proofs began; raise the limit".into());
    }
    let (reached, all) = summary.runs.as_ref().map_or((0, 0), |runs| runs.reached_and_all());
    let lacks_samples =
        2 * reached < all && request.tests.samples.is_empty() && request.tests.corpus.is_empty();
    let suggestion = if lacks_samples && *caller == Caller::Fuzzer {
        "give the search for bugs some valid inputs to start from, with --corpus DIR."
    } else if lacks_samples {
        "give the search for bugs an ordinary command to start from: --sample 'program ARGUMENTS'."
    } else if summary.unfinished.is_none() || failure.is_some() {
        return;
    } else if limit == Some(&Stop::StepLimit) {
        "raise --steplimit, or verify a part with --function NAME."
    } else {
        "give it more time with --timelimit, or verify a part with --function NAME."
    };
    summary.suggestion = Some(suggestion.into());
}

/// The note on a longer time limit, where the open checks do not name the limit themselves. There is one
/// only if something was cut short that was making progress.
fn more_time(outlook: &Outlook, limit: Option<&Stop>) -> Option<String> {
    let more = if limit == Some(&Stop::StepLimit) {
        "a larger --steplimit"
    } else {
        "a longer --timelimit"
    };
    let mut gains = Vec::new();
    if outlook.are_passes_gaining {
        gains.push("lines were still being proved");
    }
    if outlook.is_coverage_growing {
        gains.push("the search for bugs was still reaching new code");
    }
    (outlook.is_beyond_search && !gains.is_empty())
        .then(|| format!("{more} may decide more: {}", gains.join(", and ")))
}

fn advice(reason: &Reason) -> &'static [&'static str] {
    match reason {
        Reason::Stopped(Stop::Timeout | Stop::StepLimit | Stop::ShareUsed) => &[
            "a larger --timelimit or --steplimit",
            "a single analysis, see --print-presets; --explain-schedule shows which ones ran",
            "smaller bounds for the loops (--unwind), or asserting their invariants",
        ],
        Reason::Stopped(Stop::MemoryOut) => &["a larger --memlimit", "--preset predicate"],
        Reason::Bounded(_) | Reason::BoundExceeded(_) => {
            &["a larger bound, or omitting --unwind and --unwindset"]
        }
        Reason::Blocked(_) => &["settling the check that blocks it"],
        Reason::Stopped(Stop::Cancelled) => &["running it to completion"],
        Reason::Stopped(stop) if *stop == stall() => &["a longer search, with --timelimit"],
        Reason::Stopped(Stop::GaveUp(_)) => &["another analysis, see --print-presets"],
        Reason::Stopped(Stop::Internal(_)) => &["reporting this bug in cpa-verify"],
        Reason::Unsupported { construct, .. } if lacks_definition(construct) => &[
            "a definition of the function",
            "--undefined-functions skip: assumes that such calls have no side effects",
        ],
        Reason::Unsupported { .. } => &["rewriting or removing the construct"],
        Reason::Imprecise(_) => &[
            "the default portfolio instead of a single analysis",
            "--preset predicate, --preset kinduction",
        ],
        Reason::Unconfirmed(_) | Reason::NotPrecise(_) | Reason::Skipped => &[
            "the default portfolio instead of a single analysis",
            "giving uninitialised variables and memory a value",
        ],
        Reason::NotSound(_) => {
            &["a larger cpa.loopbound.maxLoopIterationsUpperBound, or --preset kinduction"]
        }
    }
}

/// Whether `construct` is a call of a user's function that has neither a body nor a specification.
fn lacks_definition(construct: &cfa::Construct) -> bool {
    match construct {
        cfa::Construct::Interfering(call) => lacks_definition(call),
        _ => {
            matches!(construct, cfa::Construct::UndefinedCall(_) | cfa::Construct::Callback { .. })
        }
    }
}
