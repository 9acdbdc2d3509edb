// SPDX-License-Identifier: Apache-2.0
//! Tells the user which calls a driver makes.

use itertools::Itertools;

use super::PROTOCOL;
use super::calls::{Argument, Call, Lifetime, Outcome};
use super::protocol::{Lifecycle, Protocol};
use super::writer::Program;

const IDLE: &str = ", and any number of idle ones";

/// The phrases that state a protocol: first the order of the calls, then their arguments.
pub(super) fn of(
    protocol: &Protocol<'_>,
    program: &Program,
    max_length: Option<u32>,
) -> Vec<String> {
    let (global, mut orders) = (&protocol.global, Vec::new());
    if !global.preparations.is_empty() {
        orders.push(format!("first {}", names(&global.preparations, ", ")));
    }
    orders.extend(protocol.lifecycles.iter().map(lifecycle));
    if protocol.has_several_lives() {
        orders.push("any number of objects, one after another".into());
    }
    for lifecycle in protocol.lifecycles.iter().filter(|it| it.may_overlap()) {
        let (count, idle) = match lifecycle.is_registered() {
            true if lifecycle.phases.destructors.is_empty() => ("two", IDLE),
            true => ("three", IDLE),
            false => ("two", ""),
        };
        orders.push(format!("also {count} '{}' at the same time{idle}", lifecycle.name));
    }
    if protocol.mixes_lives() {
        orders.push("also one object of each kind at the same time".into());
    }
    if !global.operations.is_empty() {
        orders.push(format!("any sequence of {}", names(&global.operations, ", ")));
    }
    if !global.destructors.is_empty() {
        orders.push(format!("last {}", names(&global.destructors, " or ")));
    }
    orders.extend(protocol.may_restart().then(|| "then all of this again".into()));
    let mut phrases = Vec::from_iter(orders.iter().map(|order| format!("{PROTOCOL}{order}")));

    let calls = protocol.calls().unique_by(|call| call.function.name);
    let rules =
        Vec::from_iter(calls.map(|call| (call.function.name, rules(call, program).join("; "))));
    for text in rules.iter().map(|(_, text)| text).filter(|text| !text.is_empty()).unique() {
        let mut functions = rules.iter().filter(|(_, own)| own == text).map(|(name, _)| name);
        phrases.push(format!("calls of {}: {text}", functions.join(", ")));
    }
    let bound = max_length.map(|most| {
        format!(", and the length of a buffer or string is at most {most} (see --max-len)")
    });
    phrases.push(format!(
        "in all calls, pointers to data do not overlap, and are null only if the code tests for that or a comment or contract says so{}",
        bound.unwrap_or_default()
    ));
    phrases
}

fn names(calls: &[Call<'_>], separator: &str) -> String {
    calls.iter().map(|call| call.function.name).join(separator)
}

fn lifecycle(lifecycle: &Lifecycle<'_>) -> String {
    let phases = &lifecycle.phases;
    let mut steps = Vec::from_iter(lifecycle.starts_zeroed().then(|| "zeroed".to_owned()));
    if let Some(set) = lifecycle.members.as_ref().filter(|it| !it.settings.is_empty()) {
        let members = set.unit.members(&set.record);
        let mut settings = set.settings.iter().filter_map(|&at| members[at].name);
        steps.push(format!("any {}", settings.join(", ")));
    }
    steps.push(names(&phases.constructors, " or "));
    steps.push(names(&phases.preparations, "; then "));
    if !phases.operations.is_empty() {
        steps.push(format!("any sequence of {}", names(&phases.operations, ", ")));
    }
    steps.push(names(&phases.destructors, " or "));
    steps.extend(lifecycle.needs_free.then(|| "free".to_owned()));
    steps.retain(|step| !step.is_empty());
    format!("one '{}': {}", lifecycle.name, steps.join("; then "))
}

/// The restrictions of a call.
fn rules(call: &Call<'_>, program: &Program) -> Vec<String> {
    let built = program.inputs.get(call.function.name).into_iter().flatten();
    let mut rules = Vec::from_iter(built.unique().cloned());
    for (at, param) in call.function.params.iter().enumerate() {
        let subject = format!("'{}' ", param.name);
        let Some(addition) = argument(call, at) else { continue };
        match rules.iter_mut().find(|rule| rule.starts_with(&subject)) {
            Some(rule) => *rule += &format!(", {addition}"),
            None if call.built(at).is_none() => rules.push(subject + &addition),
            None => {}
        }
    }
    for condition in call.conditions.iter().filter(|it| !it.basis.has_exceptions()) {
        rules.push(format!("'{}' holds, {}", condition.text, condition.basis.phrase()));
    }
    rules.extend(call.facts.promises_nothing().then(|| "the result is not read".into()));
    match call.outcome {
        Outcome::Borrowed | Outcome::Creates(_) => {}
        Outcome::Replaces => rules.push("the result replaces the object".into()),
        Outcome::ReleasedBy(function) => rules.push(format!("the result goes to {function}")),
    }
    if let Some(test) = call.failure.test("result")
        && (call.must_succeed || call.transfers_ownership())
        && (call.function.result.is_number() || test != "!result")
    {
        let is_operation = call.must_succeed && !matches!(call.outcome, Outcome::Creates(_));
        let consequence = if is_operation { ", after which no operation follows" } else { "" };
        rules.push(format!("'{test}' means failure{consequence}"));
    }
    rules
}

/// What is said about the argument at a position, beyond what the builder says.
fn argument(call: &Call<'_>, at: usize) -> Option<String> {
    Some(match &call.arguments[at] {
        Argument::Object => return None,
        Argument::SecondObject if call.distinct_objects().is_some() => {
            "is a second object, or the same".into()
        }
        Argument::SecondObject => "is a second object".into(),
        Argument::Constant(value) => format!("is {value}"),
        Argument::Output { is_allocated: false } => "points to a zeroed variable".into(),
        Argument::Output { is_allocated: true } => "receives memory that goes to free".into(),
        Argument::ProducedBy(function) => format!("comes straight from {}", function.name),
        Argument::Built(built) => {
            let size = call.facts.sizes.get(call.function.params[at].name);
            let lifetime = match built.lifetime {
                Lifetime::Call => None,
                Lifetime::Object => Some("allocated once and freed last"),
                Lifetime::Transferred => Some("which the library frees"),
            };
            let text = size.map(|it| it.basis.phrase()).into_iter().chain(lifetime).join(", ");
            return Some(text).filter(|text| !text.is_empty());
        }
    })
}
