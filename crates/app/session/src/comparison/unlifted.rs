// SPDX-License-Identifier: Apache-2.0
//! The failures that a change causes in some state of a function, although no input is known to lead there.

use algo_fuzz::Finding;
use cfa::Location;
use cfa_vm::FailureKind;
use itertools::Itertools;
use plain_text::to_path;
use report::change::Unlifted;
use report::reviewed::KEYWORD;
use report::{SourceMap, Summary};
use test_case::{Form, number, string_literal};

use crate::ledger::Ledger;
use crate::session::Session;

/// The most bytes of an argument that are shown.
const MAX_SHOWN: usize = 60;

impl Session {
    /// Adds those failures to the change in `summary`, and the functions that no run has entered.
    pub(super) fn add_unlifted(&self, summary: &mut Summary, ledger: &Ledger) {
        let alone = self.alone.lock().map(|it| it.clone()).unwrap_or_default();
        let inner = ledger.campaign.unlifted.iter().filter_map(|finding| {
            let function = &finding.case.inner.as_ref()?.state.function.name;
            Some((
                &**finding,
                format!("in a real state of {function}, with {}", arguments(finding)),
            ))
        });
        let of_untested = alone.iter().filter_map(|it| {
            Some((it.finding.as_deref()?, format!("in {}, called alone", it.start)))
        });
        let (checked, mut unlifted) = (ledger.loaded.checked(), Vec::new());
        for (finding, state) in inner.chain(of_untested) {
            let (failure, span) = (&finding.failure, finding.failure.span);
            let rule = match failure.kind {
                FailureKind::Fault(fault) if !checked.options.faults.contains(&fault) => continue,
                FailureKind::Fault(fault) => {
                    report::checks::rule(&cpa_core::CheckKind::Fault(fault))
                }
                FailureKind::Assertion => "assertion",
            };
            if checked.is_users(span) && !self.is_settled(summary, &checked.location(span)) {
                let source = SourceMap::new(checked).excerpt(span);
                let (place, operation) = (source.location.to_string(), source.text());
                unlifted.push(Unlifted {
                    place,
                    rule: rule.into(),
                    operation,
                    detail: failure.detail.clone(),
                    state,
                });
            }
        }
        if let Some(change) = &mut summary.change {
            change.add_unlifted(unlifted.into_iter().unique_by(|it| it.place.clone()).collect());
            change.untested = alone.iter().map(|it| it.untested.clone()).collect();
        }
    }

    /// Whether more is known of the line `at` which an operation fails: it is violated, reviewed, or proved for all inputs.
    fn is_settled(&self, summary: &Summary, at: &Location) -> bool {
        let is_there = |own: &Location| (&own.file, own.line) == (&at.file, at.line);
        let checks =
            Vec::from_iter(summary.checks.iter().filter(|it| is_there(&it.source.location)));
        let text = c_build::read(&to_path(&at.file)).unwrap_or_default();
        let lines = Vec::from_iter(text.lines().take(at.line as usize));
        let stands_alone = |line: &str| line.trim_start().starts_with(['/', '*']);
        let is_reviewed = match lines[..] {
            [.., before, _] if stands_alone(before) && before.contains(KEYWORD) => true,
            _ => lines.last().is_some_and(|line| line.contains(KEYWORD)),
        };
        // The proofs of a unit test hold only for its own values.
        let is_proved = !checks.is_empty()
            && checks.iter().all(|it| it.doubt().is_none() && it.violation().is_none());
        let calls = self.calls.get();
        is_reviewed
            || is_proved && calls.is_none_or(|it| it.interface.unit_test.is_none())
            || checks.iter().any(|it| it.violation().is_some() && summary.difference(it).is_some())
    }
}

/// The arguments of the inner call of a `finding` that differ from those of the real one.
fn arguments(finding: &Finding) -> String {
    let pairs =
        finding.case.inputs().zip(&finding.case.passed).skip(finding.case.first_inner_input());
    let text = |(input, value): (&test_case::Input, &test_case::Bytes)| match input.form {
        Form::Bytes { .. } => {
            let start =
                string_literal(&value[..value.len().min(MAX_SHOWN)]).replace("\"\n    \"", "");
            let rest = if value.len() > MAX_SHOWN { "..." } else { "" };
            format!("{} leading to {start}{rest} ({} bytes)", input.name, value.len())
        }
        Form::Range(..) | Form::OneOf(_) => format!("{} = {}", input.name, number(value)),
    };
    let differing =
        pairs.filter(|(input, value)| input.original != **value).map(text).join(" and ");
    if differing.is_empty() { "its own arguments".into() } else { differing }
}
