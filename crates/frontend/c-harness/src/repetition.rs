// SPDX-License-Identifier: Apache-2.0
//! How often a harness calls its function, and the loop that repeats the call.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::symbols::is_in_project_header;
use cfa::assertions::AssertionFunction;

use crate::code::Code;
use crate::lasting_state::{Definition, Mention, Mentions, Use};
use crate::unit::Unit;

/// How often the entry function is called.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Calls {
    /// Once, which stands for any number of calls unless repetition is not wanted.
    Once,
    /// Once, although a second call might differ, since the function looks like a proof harness.
    OnceAsHarness,
    /// Any number of times, since a call may leave state for the next one.
    Repeatedly,
}

/// What the type of a function says about its purpose.
#[derive(Clone, Copy)]
pub(crate) struct Shape {
    pub(crate) has_parameters: bool,
    pub(crate) has_pointers: bool,
    pub(crate) has_result: bool,
}

impl Calls {
    /// Decides for the function `name` of the `unit` with this `index`.
    pub(crate) fn of(unit: &Unit<'_>, index: usize, name: &str, shape: Shape) -> Self {
        let mentions = Mentions::new(unit.program);
        let mut bodies = mentions.definitions(name, Some(index)).into_iter();
        let Some(body) = bodies.find(|it| it.unit == index) else { return Self::Once };
        let checks_leaks = unit.program.options.faults.iter().any(|fault| fault.is_leak());
        if !shape.has_pointers
            && with_callees(&mentions, body, false)
                .into_iter()
                .any(|it| creates_inputs(&mentions, it))
            || !mentions.has_lasting_state(body, checks_leaks)
        {
            Self::Once
        } else if !is_in_header(unit, name) && looks_like_harness(unit, &mentions, body, shape) {
            Self::OnceAsHarness
        } else {
            Self::Repeatedly
        }
    }

    /// Starts the code of one call; [`Self::close`] ends it.
    pub(crate) fn open(self, code: &mut Code<'_, '_>, unit: &Unit<'_>) {
        if self != Self::Repeatedly {
            return;
        }
        let left = unit.checks_termination().then(|| code.fresh("calls_left"));
        if let Some(left) = &left {
            let any = code.nondet("size_t", "size_t");
            code.line(format!("size_t {left} = {any};"));
        }
        code.open(if has_unwinding_bound(unit) { "again:" } else { "do" });
        if let Some(left) = &left {
            code.line(format!("if ({left} == 0) return;"));
            code.line(format!("{left}--;"));
        }
    }

    pub(crate) fn close(self, code: &mut Code<'_, '_>, unit: &Unit<'_>) {
        if self != Self::Repeatedly {
            return;
        }
        let goes_on = code.nondet("bool", "_Bool");
        if has_unwinding_bound(unit) {
            code.close();
            code.line(format!("if ({goes_on}) goto again;"));
        } else {
            code.close_with(&format!(" while ({goes_on});"));
        }
    }
}

/// Whether all loop statements have a bound. That is meant for the program, not for the number of its
/// calls, which then repeat by `goto`.
fn has_unwinding_bound(unit: &Unit<'_>) -> bool {
    unit.program.options.unwinding.default.is_some()
}

/// Whether a header of the project declares the function `name`, as it does for callers.
fn is_in_header(unit: &Unit<'_>, name: &str) -> bool {
    let model = unit.model;
    let mut history = model.at_file_scope(name).into_iter().flat_map(|it| model.history(it));
    history.any(|id| is_in_project_header(model.text(), model.declaration(id).at))
}

/// The function with this `body` and those that it leads to, in all units or only in its own.
fn with_callees(
    mentions: &Mentions<'_>,
    body: Definition,
    in_all_units: bool,
) -> BTreeSet<Definition> {
    let (mut open, mut seen) = (vec![body], BTreeSet::from([body]));
    while let Some(definition) = open.pop() {
        for (_, mention) in mentions.within(definition) {
            let Mention::Function(name) = mention else { continue };
            let callees = mentions.definitions(name, Some(definition.unit)).into_iter();
            open.extend(
                callees.filter(|it| (in_all_units || it.unit == body.unit) && seen.insert(*it)),
            );
        }
    }
    seen
}

/// Whether this `body` takes inputs from the verifier or restricts them, as only a harness does.
fn creates_inputs(mentions: &Mentions<'_>, body: Definition) -> bool {
    const PREFIXES: [&str; 6] = [
        "__VERIFIER_nondet_",
        "nondet_",
        "__VERIFIER_assume",
        "__CPROVER_assume",
        "__CPROVER_havoc_",
        "__ESBMC_assume",
    ];
    mentions.within(body).into_iter().any(|(_, mention)| {
        matches!(mention, Mention::Function(name) if PREFIXES.iter().any(|it| name.starts_with(it)))
    })
}

/// Whether a function without pointer parameters has inputs of its own or tests an outcome, rather
/// than advances a state of its own.
fn looks_like_harness(
    unit: &Unit<'_>,
    mentions: &Mentions<'_>,
    body: Definition,
    shape: Shape,
) -> bool {
    let (mut has_called, mut last_assertion, mut asserts_after_call) = (false, 0, false);
    let (mut assertion_end, mut asserts_about_call) = (0, false);
    // A function that registers an exit handler or calls `main` sets up a whole process.
    let mut sets_up_process = false;
    // For each object, where the first read starts and where the first assignment ends.
    let (mut reads, mut writes) = (BTreeMap::new(), BTreeMap::new());
    for (at, mention) in mentions.within(body) {
        match mention {
            Mention::Function(name)
                if AssertionFunction::named(name).is_some() || name == "reach_error" =>
            {
                (last_assertion, asserts_after_call) = (at, has_called);
                let rest = &unit.model.text()[at as usize..];
                assertion_end = at as usize + rest.find(';').unwrap_or(0);
            }
            Mention::Function(name) => {
                let is_defined = !mentions.definitions(name, Some(body.unit)).is_empty();
                has_called |= is_defined;
                sets_up_process |= matches!(name, "atexit" | "on_exit" | "main");
                asserts_about_call |= is_defined && (at as usize) < assertion_end;
            }
            Mention::Object { object, used, .. } => {
                if let Use::Read | Use::Update = used {
                    reads.entry(object).or_insert(at);
                }
                match used {
                    Use::Write(end) => _ = writes.entry(object).or_insert(end),
                    Use::Update => _ = writes.entry(object).or_insert(at + 1),
                    Use::Nothing | Use::Read | Use::Escape => {}
                }
            }
        }
    }
    writes.retain(|object, end| reads.get(object).is_some_and(|at| at < end));
    let advances = !writes.is_empty();
    // An assertion that precedes all changes guards the state, and tests no outcome.
    let tests_outcome = asserts_after_call || writes.values().any(|&end| end <= last_assertion);
    match shape {
        Shape { has_pointers: true, .. } | Shape { has_parameters: true, has_result: true, .. } => {
            false
        }
        Shape { has_parameters: false, has_result: false, .. } => {
            let has_inputs = |it| creates_inputs(mentions, it) || mentions.reads_unset_local(it);
            tests_outcome
                || !advances
                    && (asserts_about_call
                        || sets_up_process
                        || with_callees(mentions, body, true).into_iter().any(has_inputs))
        }
        Shape { .. } => asserts_after_call && !advances,
    }
}
