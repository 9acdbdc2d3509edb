// SPDX-License-Identifier: Apache-2.0
//! The text of `--explain-unknown`.

use cpa_core::{Reason, Stop, Verdict};

use crate::progress::loop_location;
use crate::results::Results;

/// Why each stage of the last search failed, followed by advice.
pub(crate) fn explain(results: &Results<'_>, reason: &Reason) -> Vec<String> {
    let (Results { program, search, observed, .. }, mut lines) = (results, Vec::new());
    for verifier::StageReport { name, outcome, .. } in &search.stages {
        lines.push(match outcome.as_ref().map(|outcome| outcome.verdict()) {
            Some(Verdict::Unknown(why)) => format!("Stage {name}: {why}"),
            _ => format!("Stage {name}: did not return before the run ended"),
        });
        let active =
            observed.progress.get(name).map(|p| p.loops.show(program, |at| at.to_string()));
        let busiest = observed.views.get(name).into_iter().flat_map(|views| &views.busiest);
        let describe =
            |&(head, n): &_| Some(format!("{} ({n} states)", loop_location(program, head)?));
        let busiest: Vec<_> = busiest.filter_map(describe).collect();
        if let Some(active) = active.filter(|active| !active.is_empty()) {
            lines.push(format!("  loops still iterating: {}", active.join(", ")));
        } else if !busiest.is_empty() {
            lines.push(format!("  most explored loops: {}", busiest.join(", ")));
        }
    }
    lines.extend(advice(reason).iter().map(|text| format!("Try: {text}")));
    lines
}

fn advice(reason: &Reason) -> &'static [&'static str] {
    match reason {
        Reason::Stopped(Stop::Timeout) => &[
            "a longer --timelimit, or more --cores",
            "a single analysis, see --print-presets; --explain-schedule shows which ones ran",
            "smaller bounds for the loops (--unwind), or asserting their invariants",
        ],
        Reason::Stopped(Stop::MemoryOut) => &[
            "a larger --memlimit",
            "fewer --cores: parallel stages share the memory",
            "--preset predicate",
        ],
        Reason::Bounded(_) | Reason::BoundExceeded(_) => {
            &["a larger bound, or omitting --unwind and --unwindset"]
        }
        Reason::Blocked(_) => &["settling the check that blocks it"],
        Reason::Stopped(Stop::Cancelled) => &["running it to completion"],
        Reason::Stopped(Stop::GaveUp(_)) => &["another analysis, see --print-presets"],
        Reason::Stopped(Stop::Internal(_)) => &["reporting this bug in cpa-verify"],
        Reason::Unsupported {
            construct: cfa::Construct::UndefinedCall(_) | cfa::Construct::Callback { .. },
            ..
        } => &[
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
