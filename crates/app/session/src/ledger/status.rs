// SPDX-License-Identifier: Apache-2.0
//! The status of one check as the user is told it: its violation, or why it is open.

use std::thread;

use algo_fuzz::Finding;
use cpa_core::domain::Known;
use cpa_core::{Check, CheckKind, Reason, Stop, Verdict};
use itertools::Itertools;
use report::checks::{Call, Cause, CheckResult, Doubt, Status};
use report::{RootCause, SourceMap, Summary, Violation, anonymous_finding};
use test_case::TestCase;
use verifier::resources::stack_size;
use verifier::{Alarm, CallStatus, DeadCode};

use super::Ledger;
use crate::causes::{self, cause};
use crate::library::{self, questions};
use crate::patience::stall;
use crate::testing::findings;

/// The reason that is shown for an open check with an alarm, where naming the time limit would be
/// less informative.
const ALARM: &str = "abstract interpretation does not exclude it, and no violation was found";
/// The reason for an open check of the stack that an execution has reached.
const CROWDED: &str = "an execution may need more of the stack than is certainly there";

/// Why the verdict is unknown, as the user is told.
pub(crate) struct Explanation {
    pub(crate) text: String,
    pub(crate) cause: &'static Cause,
    /// Whether the explanation comes from the open checks, and replaces the reason with which the
    /// search ended.
    pub(crate) is_from_checks: bool,
}

impl Ledger {
    /// The status of one check. A violation with a path has details only if `explain` is set.
    pub(crate) fn result(
        &self,
        sources: &SourceMap<'_>,
        check: &Check,
        explain: bool,
    ) -> CheckResult {
        let position = self.checks.partition_point(|other| other.id < check.id);
        let (checked, site) = (self.loaded.checked(), &self.sites[position]);
        let mut result = CheckResult {
            id: check.id,
            kind: self.finding(check.id).map_or(check.kind.clone(), |it| findings::kind(check, it)),
            source: site.source.clone(),
            subject: match self.verdict(check.id) {
                Verdict::True => None,
                _ => report::assertion::subject(checked, check),
            },
            function: site.function.clone(),
            finding: None,
            accepted_because: None,
            status: match self.verdict(check.id) {
                Verdict::True => match self.dead.get(&check.id) {
                    Some(DeadCode::Unreachable) => Status::Unreachable,
                    Some(DeadCode::IfChecksHold) => Status::Dead,
                    None => Status::Proved,
                },
                Verdict::False(_) if let Some(finding) = self.finding(check.id) => {
                    Status::Violated(self.describe_finding(sources, check, finding).into())
                }
                Verdict::False(_) if self.is_confirmed_natively(check.id) => {
                    Status::Violated(self.describe_possible(sources, check))
                }
                Verdict::Unknown(why)
                    if let Some(failure) = self.questioned_failures.get(&check.id) =>
                {
                    Status::Unknown(Doubt {
                        cause: causes::of_question(),
                        reason: failure.question.text.clone(),
                        is_own: true,
                        ..self.doubt(sources, check, why)
                    })
                }
                Verdict::Unknown(why) if self.possible.contains_key(&check.id) => {
                    let (program, possible) = (self.loaded.program(), &self.possible[&check.id]);
                    let cause = match report::needs::undefined_function(program, possible) {
                        Some(_) => causes::of_undefined_function(),
                        None => causes::of_possible_violation(),
                    };
                    Status::Unknown(Doubt {
                        cause,
                        possible: Some(self.describe_possible(sources, check)),
                        ..self.doubt(sources, check, why)
                    })
                }
                Verdict::False(run) if explain => {
                    let program = self.loaded.program();
                    let violation = match &self.driver {
                        Some(driver) => library::violation(driver, program, sources, check, run),
                        None => Violation::new(program, sources, check, run),
                    };
                    Status::Violated(violation.into())
                }
                Verdict::False(_) => Status::Violated(Box::default()),
                Verdict::Unknown(why @ Reason::Bounded(_)) => {
                    Status::Bounded(self.doubt(sources, check, why))
                }
                Verdict::Unknown(why @ Reason::Blocked(_)) => {
                    Status::Blocked(self.doubt(sources, check, why))
                }
                Verdict::Unknown(why @ Reason::Unsupported { construct, .. })
                    if construct.may_interfere() && check.kind.limitation().is_none() =>
                {
                    Status::Blocked(self.doubt(sources, check, why))
                }
                Verdict::Unknown(why) => Status::Unknown(self.doubt(sources, check, why)),
            },
        };
        let values = self.alarms.get(&check.id).map(|alarm| alarm.values);
        result.finding = anonymous_finding(&result, values);
        if let Status::Violated(violation) = &mut result.status {
            let failed_call = self.finding(check.id).filter(|it| it.case.failure.is_some());
            let failed_call = failed_call.and_then(|finding| finding.failed_call);
            if let Some(confirmation) = self.confirmations.get(&check.id) {
                violation.confirmation = Some(confirmation.clone());
            }
            violation.root_cause =
                RootCause::of(checked, sources, check, &result.kind, failed_call);
        }
        if let Status::Violated(violation) = &mut result.status
            && let calls @ [_, _, ..] = &self.open_calls(check.id)[..]
        {
            let mut others = Vec::from_iter(calls.iter().map(|&span| sources.excerpt(span)));
            others.retain(|call| violation.related.iter().all(|(known, _)| known != call));
            let role = "not proved for this call either";
            violation.related.extend(others.into_iter().map(|call| (call, role.to_owned())));
        }
        result
    }

    /// Explains the test case of a `finding`, with its nondeterministic values.
    fn describe_finding(
        &self,
        sources: &SourceMap<'_>,
        check: &Check,
        finding: &Finding,
    ) -> Violation {
        let checked = self.loaded.checked();
        let mut violation = findings::violation(checked, sources, check, finding, self.caller);
        if let Some(run) = self.choices_of_finding(check) {
            let program = self.loaded.program();
            violation.inputs = report::counterexample::inputs(program, sources, &run);
            if let Some(driver) = &self.driver {
                library::show_calls(driver, program, &run, &mut violation);
            }
            let rest = TestCase { streams: Default::default(), ..finding.case.clone() };
            violation.reproducer.take_if(|_| rest == TestCase::default());
        }
        violation
    }

    fn describe_possible(&self, sources: &SourceMap<'_>, check: &Check) -> Box<Violation> {
        let violation =
            Violation::possible(self.loaded.program(), sources, check, &self.possible[&check.id]);
        Box::new(Violation { confirmation: self.settled.get(&check.id).cloned(), ..violation })
    }

    fn doubt(&self, sources: &SourceMap<'_>, check: &Check, reason: &Reason) -> Doubt {
        let alarm = self.alarms.get(&check.id);
        let known = match (&check.kind, reason) {
            (CheckKind::Unsupported(_), Reason::Unsupported { .. }) => None,
            (CheckKind::Unsupported(construct), _) => Some(construct.to_string()),
            (CheckKind::Fault(cfa::Fault::MissingCode), Reason::Unsupported { .. }) => None,
            (CheckKind::Fault(cfa::Fault::MissingCode), _) => {
                check.limitation(self.loaded.checked()).map(|call| call.to_string())
            }
            // Its operand is the address of a function, whose range says nothing.
            (CheckKind::Fault(cfa::Fault::IncompatibleCall), _) => None,
            _ => alarm.map(|alarm| alarm.known.clone()).filter(|known| !known.is_empty()),
        };
        let origin = alarm.and_then(|alarm| alarm.origin).map(|span| sources.excerpt(span));
        let statuses = alarm.map_or(&[][..], |alarm| &alarm.calls);
        let call = |it: &CallStatus| Call {
            location: sources.excerpt(it.span).location,
            is_proved: it.is_proved,
        };
        let mut calls = Vec::from_iter(statuses.iter().map(call));
        let summary = Call::summary(&calls);
        if summary.is_none() {
            calls.clear();
        }
        let known =
            known.into_iter().chain(summary).reduce(|known, calls| format!("{known}; {calls}"));
        let has_step_one = |alarm: &Alarm| matches!(&alarm.values, Known::Operands([_, step]) if step.as_constant() == Some(1));
        let text = self.loaded.checked().text(check.span);
        let is_counter = check.kind == CheckKind::Fault(cfa::Fault::SignedOverflow)
            && alarm.is_some_and(has_step_one)
            && ["++", "--", "+=", "-="].iter().any(|it| text.contains(it));
        let alarm = alarm.map(|alarm| alarm.cause);
        let is_alarm_the_reason = is_limit(reason)
            && self.outlook.is_beyond_search
            && alarm.and_then(causes::of_alarm).is_some();
        Doubt {
            cause: cause(self.loaded.checked(), check, reason, alarm),
            reason: match reason {
                _ if is_alarm_the_reason => ALARM.into(),
                _ if crowded_place(reason).is_some() => CROWDED.into(),
                _ => reason.to_string(),
            },
            known,
            origin,
            blocker: match reason {
                Reason::Blocked(place) | Reason::Bounded(place) => Some(place.clone()),
                Reason::Unsupported { place, .. } if alarm.is_none() => Some(place.clone()),
                _ => None,
            },
            calls,
            possible: None,
            is_counter,
            missing_facts: verifier::missing_facts(&self.facts, check),
            is_own: alarm.is_some() || check.kind.limitation().is_some(),
        }
    }

    /// Why the verdict is unknown, given the `reason` of the search and the `summary` of the checks.
    /// The time limit is named only if it is the reason for some check.
    pub(crate) fn explain(&self, reason: &Reason, summary: &Summary) -> Explanation {
        if !summary.questions.is_empty() {
            let (text, cause) = (questions::REASON.into(), causes::of_question());
            return Explanation { text, cause, is_from_checks: true };
        }
        if let Some(place) = crowded_place(reason) {
            let (text, cause) = (format!("{place}: {CROWDED}"), causes::of_stack());
            return Explanation { text, cause, is_from_checks: true };
        }
        let (text, cause) = (reason.to_string(), causes::of_reason(reason));
        if let (
            Some((check, possible)),
            Reason::Stopped(Stop::Timeout | Stop::StepLimit | Stop::GaveUp(_))
            | Reason::Imprecise(_)
            | Reason::Unconfirmed(_),
        ) = (summary.possible().first(), reason)
        {
            let text = match reason {
                Reason::Unconfirmed(_) => text,
                _ => {
                    format!("the check at {} fails {}", check.source.location, possible.condition())
                }
            };
            return Explanation {
                text,
                cause: causes::of_possible_violation(),
                is_from_checks: true,
            };
        }
        let doubts = summary.checks.iter().filter_map(CheckResult::doubt);
        if is_limit(reason) && doubts.clone().all(|it| it.reason != text) {
            let alarms = doubts.filter(|doubt| doubt.reason == ALARM).map(|doubt| doubt.cause);
            if let Some((_, cause)) = alarms.sorted().dedup_with_count().max() {
                let text = format!(
                    "no violation was found, but checks are left open, most often because {}",
                    cause.title
                );
                return Explanation { text, cause, is_from_checks: true };
            }
        }
        Explanation { text, cause, is_from_checks: false }
    }
}

/// Where an execution may need more of the stack than is certainly there, if that is the `reason` for an open check.
fn crowded_place(reason: &Reason) -> Option<&str> {
    let Reason::Unsupported { construct, place } = reason else { return None };
    (*construct == cfa::Fault::UnboundedStack.description().into()).then_some(place)
}

/// Whether more time or more steps would have let the search go on.
fn is_limit(reason: &Reason) -> bool {
    matches!(reason, Reason::Stopped(stop) if stop.is_lack_of_effort() || *stop == stall())
}

/// Explains the violated `checks` that are no questions.
pub(crate) fn violations(mut ledger: Ledger, checks: &[&Check]) -> Vec<CheckResult> {
    let explain = move || {
        questions::raise(&mut ledger);
        let sources = SourceMap::new(ledger.loaded.checked());
        let violated =
            checks.iter().filter(|check| !ledger.questioned_failures.contains_key(&check.id));
        Vec::from_iter(violated.map(|check| ledger.result(&sources, check, true)))
    };
    // The replay of a path takes steps. On this thread they would count for the analysis, whose
    // results would then depend on the host.
    let results = thread::scope(|scope| {
        let builder = thread::Builder::new().stack_size(stack_size(1));
        builder.spawn_scoped(scope, explain).ok()?.join().ok()
    });
    results.unwrap_or_default()
}
