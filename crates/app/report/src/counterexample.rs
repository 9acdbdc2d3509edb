// SPDX-License-Identifier: Apache-2.0
//! The inputs of counterexamples as text.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{Program, Span, Step, Var, floats, source_name};
use cpa_core::Counterexample;

use crate::environment;
use crate::external;
use crate::inputs::{self, Input, Origin};
use crate::source::{Excerpt, SourceMap, is_word};

/// The most bytes of an array that are shown.
const MAX_BYTES: usize = 1024;

/// Formats a value; floats appear in decimal and hexadecimal notation.
fn shown(var: &Var, value: i128) -> String {
    match var.float {
        Some(ty) => format!("{} ({})", floats::decimal(ty, value), floats::hexadecimal(ty, value)),
        None => value.to_string(),
    }
}

/// One line per input in execution order, such as `a.c:3:9: x = __VERIFIER_nondet_int() = 5`,
/// followed by the non-zero uninitialised bytes read.
pub fn inputs(
    program: &Program,
    sources: &SourceMap<'_>,
    counterexample: &Counterexample,
) -> Vec<String> {
    let objects = environment::objects(program, counterexample);
    let bytes = environment::uninitialised(&objects, counterexample);
    let arguments = objects.iter().filter(|object| object.is_argument).enumerate();
    let arguments = arguments.map(|(at, object)| format!("argv[{at}] = {}", object.literal()));
    let values = objects.iter().filter(|object| !object.is_argument && !object.bytes.is_empty());
    let dead = dead_definitions(program, counterexample);
    let is_unused = |input: &Input| {
        input.origin == Origin::Uninitialised && input.step.is_some_and(|step| dead.contains(&step))
    };
    let mut all = inputs::inputs(program, counterexample);
    all.retain(|input| !is_unused(input));
    let is_same_array = |first: &Input, next: &Input| {
        let var = program.var(first.var);
        first.edge == next.edge
            && var.ty.bits == 8
            && !var.truth
            && is_element(program, sources, first)
    };
    let interrupted = external::interrupted(program, counterexample);
    all.chunk_by(is_same_array)
        .filter_map(|inputs| line(program, sources, &interrupted, inputs))
        .chain(arguments)
        .chain(values.map(|object| format!("getenv() obtains {}", object.literal())))
        .chain(
            bytes
                .into_iter()
                .map(|(addr, byte)| format!("memory at {addr:#x}: {byte} (uninitialised)")),
        )
        .collect()
}

/// The steps that write a value which the execution does not read.
fn dead_definitions(program: &Program, run: &Counterexample) -> BTreeSet<usize> {
    let (mut dead, mut unread, mut depth) = (BTreeSet::new(), BTreeMap::new(), 0);
    // Each activation of a function has its own variables.
    let instance =
        |var, depth| (var, (program.var(var).scope != cfa::Scope::Global).then_some(depth));
    for (index, step) in run.steps.iter().enumerate() {
        let op = &program.edge(step.edge()).op;
        depth -= i32::from(matches!(step, Step::Leave(_)));
        program.read_by(op).into_iter().for_each(|var| _ = unread.remove(&instance(var, depth)));
        match step {
            Step::Enter(_) => depth += 1,
            _ => {
                dead.extend(op.written().and_then(|var| unread.insert(instance(var, depth), index)))
            }
        }
    }
    if run.rest.is_some() {
        let read =
            BTreeSet::from_iter(program.edges.iter().flat_map(|edge| program.read_by(&edge.op)));
        unread.retain(|(var, _), _| !read.contains(var));
    }
    dead.extend(unread.into_values());
    dead
}

/// Whether an input is the result of a call that is assigned to an element of an array.
fn is_element(program: &Program, sources: &SourceMap<'_>, input: &Input) -> bool {
    let call = || sources.excerpt(program.edge(input.edge).span);
    input.called(program).is_some() && receiver(&call()).is_some_and(|it| it.ends_with(']'))
}

/// Formats one input, or the bytes of an array; `None` for temporaries and default library choices.
fn line(
    program: &Program,
    sources: &SourceMap<'_>,
    interrupted: &BTreeMap<usize, Span>,
    inputs: &[Input],
) -> Option<String> {
    let input = &inputs[0];
    let var = program.var(input.var);
    let source = sources.excerpt(program.edge(input.edge).span);
    let place = &source.location;
    let value = match inputs.len() {
        1 => shown(var, input.value),
        calls => {
            let bytes =
                Vec::from_iter(inputs.iter().take(MAX_BYTES).map(|input| input.value as u8));
            let more = if calls > MAX_BYTES { "..." } else { "" };
            format!("\"{}\"{more} in {calls} calls", bytes.escape_ascii())
        }
    };
    match &input.origin {
        Origin::Function(function) | Origin::Output(function)
            if input.called(program).is_none() =>
        {
            let edge = program.edge(input.edge);
            let reader = if program.is_users(edge.span) {
                format!("{place}: {}", source.text())
            } else {
                format!(
                    "{}()",
                    c_libc::called_name(&program.func(program.node(edge.src).func).name)
                )
            };
            let name = if var.temporary {
                String::new()
            } else {
                format!("{} = ", source_name(&var.name))
            };
            // Truth values only select a behaviour of the model.
            (!function.ends_with("_bool")).then(|| format!("{reader} obtains {name}{value}"))
        }
        Origin::Function(function) | Origin::Output(function) => Some(
            match (!var.temporary).then(|| source_name(&var.name)).or_else(|| receiver(&source)) {
                Some(name) => format!("{place}: {name} = {function}() = {value}"),
                None => format!("{place}: {function}() = {value}"),
            },
        ),
        Origin::External(origin) => {
            let span = input.step.and_then(|step| interrupted.get(&step).copied());
            let span = span.unwrap_or(program.edge(input.edge).span);
            let mut at = external::quoted(sources, span);
            if input.step.is_none()
                && program.is_dispatcher(program.node(program.edge(input.edge).src).func)
            {
                at = "a later step".into();
            }
            let text = external::describe(origin, var, input.value, &at)?;
            Some(format!("{}: {text}", sources.excerpt(span).location))
        }
        Origin::Library(choice) => {
            (input.value != 0).then(|| format!("{place}: {}", choice.describe(input.value)))
        }
        Origin::Uninitialised if program.func(program.main).params.contains(&input.var) => {
            Some(format!("{place}: {} = {value}", source_name(&var.name)))
        }
        Origin::Uninitialised => (!var.temporary)
            .then(|| format!("{place}: {} = {value} (uninitialised)", source_name(&var.name))),
    }
}

/// The lvalue to which the result of a call is assigned.
fn receiver(call: &Excerpt) -> Option<&str> {
    let before = call.line[..call.range.start].trim_end().strip_suffix('=')?.trim_end();
    let head = before.trim_end_matches(|c| is_word(c) || "[].->*".contains(c));
    let name = &before[head.len()..];
    // After a type, stars belong to the declarator.
    let name = if head.trim_end().ends_with(is_word) { name.trim_start_matches('*') } else { name };
    let is_lvalue = name.trim_start_matches('*').starts_with(is_word)
        && !name.ends_with(['-', '>', '*'])
        && name.matches('[').count() == name.matches(']').count();
    let is_whole = call.line[call.range.end..].trim_start().starts_with([';', ',', ')']);
    (is_lvalue && is_whole).then_some(name)
}
