// SPDX-License-Identifier: Apache-2.0
//! What a possible violation needs of unmodelled values, and whether running the program can tell
//! if the real ones comply.

use std::cmp::Reverse;

use cfa::{Location, Op, Program, Span};
use indexmap::IndexMap;
use itertools::Itertools;
use program_interp::{Need, PossibleViolation};

use crate::inputs::{Origin, decimal, inputs};
use crate::source::SourceMap;

/// The most values of one call that are shown.
const MAX_VALUES: usize = 4;

/// A condition on the unmodelled values at one place, on which a possible violation depends.
#[derive(Clone, Debug)]
pub struct Condition {
    /// The call or other operation that has an unmodelled value.
    pub place: Location,
    /// A clause such as "`getpid()` at f.c:12:7 returns 0".
    pub text: String,
}

/// Whether the description of an unmodelled value is that of the result of a function.
fn is_result(what: &str) -> bool {
    what.starts_with("result of '")
}

/// The library call that produces the unmodelled value of `need`, if the value comes from a call.
fn library_call(program: &Program, need: &Need) -> Option<Span> {
    let Op::Havoc { origin, .. } = &program.edge(need.edge).op else { return None };
    let site = program.edge(need.site).span;
    // In `n = f()`, one edge for the whole assignment may choose the result.
    let may_be_within = origin.unmodelled().is_some_and(is_result);
    let is_within =
        |call: Span| call.file == site.file && site.start <= call.start && call.end <= site.end;
    let calls = program
        .calls
        .iter()
        .filter(|(.., call)| *call == site || may_be_within && is_within(*call));
    let (name, _, call) = calls.max_by_key(|(.., call)| (call.end, Reverse(call.start)))?;
    let callee = program.find_func(name).map(|func| program.func(func));
    let is_users = callee.is_some_and(|func| func.body.is_some() && program.is_users(func.span));
    (!is_users).then_some(*call)
}

/// The source text that produces the unmodelled value of `need`.
fn site(program: &Program, need: &Need) -> Span {
    library_call(program, need).unwrap_or(program.edge(need.site).span)
}

/// Describes for the user the unmodelled values that a possible violation `needs`: one condition
/// for each place and kind of value, in execution order.
pub(crate) fn conditions(
    program: &Program,
    sources: &SourceMap<'_>,
    needs: &[Need],
) -> Vec<Condition> {
    let mut groups = IndexMap::<_, Vec<String>>::new();
    for need in needs {
        let Op::Havoc { var, origin } = &program.edge(need.edge).op else { continue };
        let (var, what) = (program.var(*var), origin.unmodelled().unwrap_or_default());
        let values = groups.entry((site(program, need), what)).or_default();
        // A truth value only selects a behaviour of the model.
        if !var.truth {
            values.push(decimal(var, need.value));
        }
    }
    let condition = |((span, what), values): ((_, &str), Vec<String>)| {
        let source = sources.excerpt(span);
        let (call, place) = (source.text(), source.location);
        let more = if values.len() > MAX_VALUES { ", ..." } else { "" };
        let shown = format!("{}{more}", values.iter().take(MAX_VALUES).format(", "));
        let text = if values.is_empty() {
            format!("`{call}` at {place} behaves as in this execution ({what})")
        } else if is_result(what) && call.ends_with(')') {
            format!("`{call}` at {place} returns {shown}")
        } else {
            format!("`{call}` at {place} yields {shown} ({what})")
        };
        Condition { place, text }
    };
    groups.into_iter().map(condition).collect()
}

/// A function of the user's that has no body, and on whose behaviour a possible violation depends.
pub fn undefined_function<'p>(
    program: &'p Program,
    possible: &PossibleViolation,
) -> Option<&'p str> {
    let checked = &*program.checked;
    let callee = |need| checked.callee_without_body(site(program, need));
    let mut callees = possible.needs.iter().filter_map(callee);
    let is_users = |name: &str| c_libc::installed::header_of(checked, name).is_none();
    callees.find(|name| checked.undefined.contains(name) && is_users(name)).map(|name| &**name)
}

/// Why a run with the real library would not settle a possible violation, if there is a reason.
///
/// A harness simulates the functions that deliver inputs. A real function must not see their state:
/// after a simulated `getchar` has returned `EOF`, the real `feof(stdin)` is 0, as in no execution.
pub fn obstacle(program: &Program, possible: &PossibleViolation) -> Option<String> {
    let place = |need: &Need| program.location(site(program, need));
    // One build says nothing about the order of evaluation or the placement of objects in another.
    if let Some(need) = possible.needs.iter().find(|need| library_call(program, need).is_none()) {
        return Some(format!("what it needs at {} is not up to the library", place(need)));
    }
    let checked = &program.checked;
    let mut stubs = checked.undefined.iter();
    if let Some(name) = stubs.find(|name| c_libc::installed::header_of(checked, name).is_some()) {
        return Some(format!("the harness has only a stub for '{name}', not its real library"));
    }
    if let Some(name) = undefined_function(program, possible) {
        return Some(format!("no file defines '{name}'"));
    }
    let is_simulated = inputs(program, &possible.run).iter().any(|input| {
        matches!(input.origin, Origin::Function(_)) && input.called(program).is_none()
    });
    let takes_arguments = |need: &&Need| {
        let call = program.text(site(program, need));
        call.split_once('(').is_none_or(|(_, arguments)| arguments.trim() != ")")
    };
    match possible.needs.iter().find(takes_arguments) {
        Some(need) if is_simulated => Some(format!(
            "the harness simulates the input functions of the library, which the real operation at {} \
             might notice",
            place(need)
        )),
        _ if !program.machine.has_glibc() => Some("the target's library is not at hand".into()),
        _ => None,
    }
}
