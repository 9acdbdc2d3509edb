// SPDX-License-Identifier: Apache-2.0
//! A test case that fails a check, as a violation in the result.

use algo_fuzz::{Finding, ScheduleNeed, Severity};
use c_load::Caller;
use cfa::CheckedModule;
use cfa_vm::{Failure, FailureKind, Turn, TurnEnd};
use cpa_core::interleaving::ThreadId;
use cpa_core::{Check, CheckKind};
use itertools::Itertools;
use report::path::PathStep;
use report::schedule::ScheduledStep;
use report::{CALLER_ROLE, MAX_CALLERS, Priority, Reproducer, SourceMap, Violation};
use test_case::Mishap;

/// The kind to report for a `check` that `finding` fails. The fault that the run observed takes
/// precedence, since the kind of the check may only approximate it.
pub(crate) fn kind(check: &Check, finding: &Finding) -> CheckKind {
    match finding.failure.kind {
        FailureKind::Fault(fault) => CheckKind::Fault(fault),
        FailureKind::Assertion => check.kind.clone(),
    }
}

/// A noun phrase for a failure.
pub(super) fn description(failure: &Failure) -> &'static str {
    match failure.kind {
        FailureKind::Fault(fault) => fault.description(),
        FailureKind::Assertion => "assertion failure",
    }
}

pub(crate) fn priority(finding: &Finding) -> Priority {
    match finding.severity() {
        Severity::FromInput => Priority::FromInput,
        Severity::AfterFailedCall => Priority::AfterFailedCall,
        Severity::AfterSignal => Priority::AfterSignal,
        Severity::Survived => Priority::Survived,
    }
}

/// The shell commands with which the user can reproduce `finding`.
pub(super) fn commands(finding: &Finding, caller: Caller) -> Vec<String> {
    match caller {
        Caller::Fuzzer => finding.case.fuzzer_commands(),
        Caller::Startup | Caller::Harness => finding.case.commands(&finding.unset_variables),
    }
}

/// Builds the report of a `check` that the test case of `finding` fails: the message, the related
/// locations and the reproducer.
pub(crate) fn violation(
    checked: &CheckedModule,
    sources: &SourceMap<'_>,
    check: &Check,
    finding: &Finding,
    caller: Caller,
) -> Violation {
    let Finding { case, failure, earlier_failure, failed_call, .. } = finding;
    let detail = match failure.kind {
        FailureKind::Assertion => {
            let subject = report::assertion::subject(checked, check);
            format!("{} does not hold", subject.as_deref().unwrap_or("the assertion"))
        }
        FailureKind::Fault(_) if failure.detail.is_empty() => "it happens here".into(),
        FailureKind::Fault(_) => failure.detail.clone(),
    };
    let mut related =
        Vec::from_iter(failure.related.iter().map(|&(span, role)| (span, role.to_owned())));
    let (role, mishap) = match case.failure.as_ref().map(|it| it.mishap) {
        Some(Mishap::Error) => ("this call fails", None),
        Some(Mishap::ShortCount) => {
            ("this call transfers only one byte", Some("transfer only one byte".into()))
        }
        Some(Mishap::Interruption(signal)) => {
            let mishap = format!("be interrupted by {} (EINTR)", signal_name(signal));
            ("a signal interrupts this call", Some(mishap))
        }
        None => ("the signal arrives here", None),
    };
    related.extend(failed_call.map(|span| (span, role.to_owned())));
    related.extend(
        earlier_failure.iter().map(|it| (it.span, format!("before that: {}", description(it)))),
    );
    // The call of the entry function is generated, and has the span of that function.
    let entry = checked.func(checked.module.main).span;
    let callers = failure
        .callers
        .iter()
        .filter(|&&call| call != check.span && call != entry && checked.is_users(call));
    let function_at = |span| {
        sources
            .function_at(span)
            .map(|func| checked.func(func).name.to_string())
            .unwrap_or_default()
    };
    let call_stack =
        callers.clone().rev().map(|&call| (sources.excerpt(call), function_at(call))).collect();
    related.extend(callers.unique().take(MAX_CALLERS).map(|&call| (call, CALLER_ROLE.to_owned())));
    related.retain(|&(span, _)| checked.is_users(span));

    let place = sources.excerpt(check.span);
    let is_overflow = failure.kind == FailureKind::Fault(cfa::Fault::StackOverflow);
    let stack_size = checked.options.stack_size.filter(|_| is_overflow);
    let limit = stack_size.map(|bytes| format!("ulimit -s {}", bytes / 1024));
    let reproducer = Reproducer {
        commands: limit.into_iter().chain(commands(finding, caller)).collect(),
        program: case.program(),
        failing_call: case
            .failure
            .as_ref()
            .map(|it| format!("call number {} of `{}`", it.occurrence, it.function)),
        mishap,
        timing: timing(finding),
        uninitialized: finding.uninitialised_use.map(|span| checked.location(span).to_string()),
        names_outside_path: !case.outside_paths().is_empty(),
        priority: priority(finding),
        folder: None,
    };
    let fault = if let FailureKind::Fault(fault) = failure.kind { Some(fault) } else { None };
    Violation {
        detail,
        failure: checked.is_users(failure.span).then_some((failure.span, fault)),
        related: related.into_iter().map(|(span, role)| (sources.excerpt(span), role)).collect(),
        steps: vec![PathStep::error(&place, function_at(check.span))],
        call_stack,
        schedule: schedule(sources, finding),
        reproducer: Some(reproducer),
        ..Violation::default()
    }
}

fn signal_name(signal: i32) -> String {
    signal_hook::low_level::signal_name(signal).map_or(format!("Signal {signal}"), String::from)
}

/// A sentence on the signal or the schedule that `finding` needs; `None` if it involves neither.
fn timing(finding: &Finding) -> Option<String> {
    if let Some(test_case::Arrival { signal, function, occurrence }) =
        &finding.case.schedule.arrival
    {
        let name = signal_name(*signal);
        let event = if &**function == test_case::Arrival::WAIT { "waits" } else { "returns" };
        let schedule = match finding.schedule_need {
            ScheduleNeed::Particular => ", under a particular schedule",
            _ => "",
        };
        return Some(format!(
            "{name} must arrive as call number {occurrence} of `{function}` {event}{schedule}."
        ));
    }
    Some(match finding.schedule_need {
        ScheduleNeed::NoThreads => return None,
        ScheduleNeed::Independent { tried } => format!(
            "It needs no particular schedule: it happens under all {tried} that were tried."
        ),
        ScheduleNeed::Particular => "It needs a particular schedule, so a run may miss it.".into(),
        ScheduleNeed::Unknown => "It may need a particular schedule; no other was tried.".into(),
    })
}

/// Where the latest turns of the threads end, unless that says nothing about `finding`.
fn schedule(sources: &SourceMap<'_>, finding: &Finding) -> Vec<ScheduledStep> {
    if matches!(finding.schedule_need, ScheduleNeed::Independent { .. })
        && !finding.failure.is_mutual()
    {
        return Vec::new();
    }
    let step = |&Turn { thread, span, end }: &Turn| {
        let source = sources.excerpt(span);
        let text = match end {
            TurnEnd::Planned | TurnEnd::Expired => format!("is preempted at {}", source.text()),
            TurnEnd::Waits => format!("waits in {}", source.text()),
            TurnEnd::Ended => "runs to its end".into(),
            TurnEnd::Fails => format!("fails at {}", source.text()),
        };
        ScheduledStep {
            thread: ThreadId(thread.0.into()),
            title: thread.to_string().trim_start_matches("the ").into(),
            place: source.location,
            needs_file: sources.has_several_units(),
            text,
            is_cause: matches!(end, TurnEnd::Planned | TurnEnd::Fails),
        }
    };
    finding.failure.turns.iter().map(step).collect()
}
