// SPDX-License-Identifier: Apache-2.0
//! The checks of type invariants: where their conjuncts are written, and the call that has broken one.
//!
//! The generated function for an invariant asserts each conjunct on a line of its own:
//! `if (!(CONJUNCT)) __assert_fail("type invariant", ...);`. A store instead asserts the result
//! of one function for each conjunct.

use std::collections::BTreeMap;

use cfa::assertions::{CONJUNCT_PREFIX, FAILURE};
use cfa::{CheckedModule, Edge, FuncId, FunctionRole, Op, Program, Span};
use cpa_core::{Check, CheckKind, Step};
use itertools::Itertools;

use crate::source::SourceMap;

/// The conjunct that is asserted on the line of `span`, if that belongs to a type invariant.
pub(crate) fn conjunct_at(checked: &CheckedModule, span: Span) -> Option<Span> {
    if !checked.options.has_contracts {
        return None;
    }
    let text = &checked.sources[span.file as usize].text;
    let start_of_line = text.get(..span.start as usize)?.rfind('\n')? + 1;
    let failure = format!(")) {FAILURE}(\"type invariant\"");
    let (test, _) = text[start_of_line..].lines().next()?.split_once(&failure)?;
    let end = start_of_line + test.len();
    let start = end - test.trim_start().strip_prefix("if (!(")?.len();
    Some(Span { start: start as u32, end: end as u32, ..span })
}

/// The text of the conjunct that the function `name` evaluates at stores, if it is such a function.
pub(crate) fn conjunct_of<'p>(checked: &'p CheckedModule, name: &str) -> Option<&'p str> {
    if !name.starts_with(CONJUNCT_PREFIX) {
        return None;
    }
    let function = checked.module.funcs.iter().find(|function| *function.name == *name)?;
    let (_, test) = checked.text(function.span).split_once(" if (")?;
    Some(test.rsplit_once(") return 1;")?.0)
}

/// Whether an edge calls, or belongs to, a function that evaluates a conjunct at stores.
pub(crate) fn evaluates_conjunct(program: &Program, edge: &Edge) -> bool {
    let is_conjunct = |func| program.func(func).name.starts_with(CONJUNCT_PREFIX);
    is_conjunct(program.node(edge.src).func)
        || matches!(edge.op, Op::Call { callee, .. } if is_conjunct(callee))
}

/// Says that the load at `span` yields `value`. A load that is returned has the span of its statement.
fn equation(checked: &CheckedModule, span: Span, value: &str) -> String {
    let lvalue = checked.text(span).trim_start_matches("return ").trim_end_matches(';');
    format!("{lvalue} == {value}")
}

/// The note for a counterexample to induction: `check` fails if `function` is called in a `state`
/// that the type invariants permit, which is given by the values of their loads.
pub fn describe_failed_step(
    checked: &CheckedModule,
    check: &Check,
    function: &str,
    state: &[(Span, i128)],
) -> String {
    let source = SourceMap::new(checked).excerpt(check.span);
    let function = cfa::plain_name(function);
    let failure = match (&check.kind, conjunct_at(checked, check.span)) {
        (CheckKind::Call(_), Some(conjunct)) => {
            format!("`{function}` may not preserve `{}`", checked.text(conjunct))
        }
        _ => format!("`{}` may fail with `{function}`", source.text()),
    };
    let equations = state.iter().map(|&(span, value)| equation(checked, span, &value.to_string()));
    let state = match equations.unique().join(" && ") {
        text if text.is_empty() => "in some state that the invariant permits".into(),
        text => format!("if `{text}` holds before"),
    };
    format!(
        "{}: {failure} {state}; if no calls lead there, strengthen the type invariant",
        source.location
    )
}

/// What an execution has done since the type invariants last held.
#[derive(Default)]
pub(crate) struct LastCall {
    /// The last call that each function has made since it has checked an invariant.
    unchecked: BTreeMap<FuncId, (Span, FuncId)>,
    /// The last call of the driver before the latest check.
    call: Option<(Span, FuncId)>,
    /// What the invariants have read before that call, such as `r->size == 4`.
    before: Vec<String>,
    /// What they have read in their latest checks.
    latest: Vec<String>,
    /// The generated call that is checking an invariant, if one is.
    pub(crate) check: Option<Span>,
}

impl LastCall {
    /// Notes a step, which has read the value `loaded` if it is a load of an invariant.
    pub(crate) fn note(&mut self, program: &Program, step: Step, loaded: Option<String>) {
        let edge = program.edge(step.edge());
        if let Op::Call { callee, .. } = edge.op {
            let (caller, function) = (program.node(edge.src).func, program.func(callee));
            if let FunctionRole::Enforcement(_) = function.role {
                let is_checking = matches!(step, Step::Enter(_)) && !program.options.has_frames;
                self.check = is_checking.then_some(edge.span);
                if let Some(call) = self.unchecked.remove(&caller) {
                    self.call = Some(call);
                    self.before = std::mem::take(&mut self.latest);
                }
            } else if program.is_users(function.span) {
                self.unchecked.insert(caller, (edge.span, callee));
            } else {
                // A call of the C library that only uses a result must not hide the call before it.
                self.unchecked.entry(caller).or_insert((edge.span, callee));
            }
        }
        if let Some(value) = loaded {
            self.latest.push(equation(&program.checked, edge.span, &value));
        }
    }

    /// The call, with a description of its role.
    pub(crate) fn describe(&self, program: &Program) -> Option<(Span, String)> {
        let (span, callee) = self.call?;
        let mut role =
            format!("after this call of `{}`", cfa::plain_name(&program.func(callee).name));
        if !self.before.is_empty() {
            role += &format!(", before which `{}`", self.before.iter().unique().join(" && "));
        }
        Some((span, role))
    }
}
