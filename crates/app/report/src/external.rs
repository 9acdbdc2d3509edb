// SPDX-License-Identifier: Apache-2.0
//! The inputs of a counterexample that come from devices, interrupts and signals.

use std::collections::BTreeMap;

use cfa::firmware::External;
use cfa::{HavocOrigin, Op, Program, Span, Step};
use cpa_core::Counterexample;

use crate::inputs::{Input, Origin, decimal, inputs};
use crate::source::SourceMap;

/// Describes for a trace the `value` of an input from a device, an interrupt or a signal. `at` is
/// the quoted source text at which the input occurs. `None` if the value means that nothing
/// happens, or is not shown.
pub(crate) fn describe(
    external: &External,
    var: &cfa::Var,
    value: i128,
    at: &str,
) -> Option<String> {
    let after = if at.is_empty() { " at the start".into() } else { format!(" after {at}") };
    match external {
        External::Device(_) | External::Volatile | External::DirectAccess => {
            let source = match external {
                External::Device(Some(name)) => format!("read of {name}"),
                External::Device(None) => "device read".into(),
                External::Volatile => "volatile read".into(),
                _ => "read of memory that a device may write".into(),
            };
            let shown = if var.float.is_none() && value > 9 {
                format!("{value} ({value:#x})")
            } else {
                decimal(var, value)
            };
            Some(format!("{source} in {at} yields {shown}"))
        }
        External::Interrupt(name) => (value != 0).then(|| format!("{name}() interrupts{after}")),
        External::SignalNumber => (value != 0).then(|| format!("signal {value} arrives{after}")),
        External::SpuriousFailure => {
            (value != 0).then(|| format!("the exclusive store in {at} fails"))
        }
        External::SignalArrives
        | External::IsDivided
        | External::HighPartFirst
        | External::Deviation => None,
    }
}

/// The text of a span as [`describe`] takes it. The empty span stands for the start of the program.
pub(crate) fn quoted(sources: &SourceMap<'_>, span: Span) -> String {
    if span.start == span.end {
        String::new()
    } else {
        format!("`{}`", sources.excerpt(span).text())
    }
}

/// Maps the index of each step of `run` that chooses whether an interrupt or signal handler runs to
/// the span of the user's code that would be interrupted.
pub(crate) fn interrupted(program: &Program, run: &Counterexample) -> BTreeMap<usize, Span> {
    let (mut found, mut calls) = (BTreeMap::new(), Vec::new());
    for (index, step) in run.steps.iter().enumerate() {
        let edge = program.edge(step.edge());
        match (step, &edge.op) {
            (Step::Enter(_), _) => calls.push(edge.span),
            (Step::Leave(_), _) => _ = calls.pop(),
            (_, Op::Havoc { origin, .. })
                if program.is_dispatcher(program.node(edge.src).func)
                    || *origin == HavocOrigin::External(External::SignalNumber) =>
            {
                let call = calls.iter().rfind(|&&span| program.is_users(span));
                found.extend(call.map(|&span| (index, span)));
            }
            _ => {}
        }
    }
    found
}

/// The places at which handlers run, each with what happens there.
pub(crate) fn interruptions(program: &Program, run: &Counterexample) -> Vec<(Span, String)> {
    let spans = interrupted(program, run);
    let place = |input: &Input| {
        let Origin::External(external) = &input.origin else { return None };
        let span = spans.get(&input.step?).filter(|span| span.start < span.end)?;
        Some((*span, describe(external, program.var(input.var), input.value, "this")?))
    };
    inputs(program, run).iter().filter_map(place).collect()
}

/// Why a counterexample cannot be reproduced by running the program, if hardware or timing is why.
pub fn obstacle(program: &Program, run: &Counterexample) -> Option<String> {
    let needed = inputs(program, run).into_iter().find_map(|input| match input.origin {
        Origin::External(
            external @ (External::Device(_) | External::Volatile | External::DirectAccess),
        ) => Some(external),
        Origin::External(External::IsDivided | External::HighPartFirst) => None,
        Origin::External(external) => (input.value != 0).then_some(external),
        _ => None,
    });
    if let Some(external) = needed {
        let what = external.description();
        return Some(format!("it depends on {what}, which a test harness cannot control"));
    }
    let firmware = &program.options.firmware;
    let masks =
        |op: &Op| op.written().is_some_and(|var| program.var(var).role == cfa::Role::InterruptMask);
    (!firmware.device_memory.is_empty() || program.operations().any(|(_, op)| masks(op)))
        .then(|| "the program needs the registers of its hardware".to_owned())
}
