// SPDX-License-Identifier: Apache-2.0
//! Tells the user which calls a driver makes.

use itertools::Itertools;

use super::PROTOCOL;
use super::callbacks::Behaviour;
use super::calls::{
    Argument, Buffer, Call, Count, Lifetime, MAX_SHIFT, Outcome, ROOM_EXTRA, ROOM_FACTOR, Values,
};
use super::protocol::{Lifecycle, Protocol};

/// The phrases that state a protocol: first the order of the calls, then their arguments.
pub(super) fn of(protocol: &Protocol<'_>, max_length: u32) -> Vec<String> {
    let mut orders = Vec::new();
    if !protocol.setup.is_empty() {
        orders.push(format!("first {}", names(&protocol.setup, ", ")));
    }
    orders.extend(protocol.lifecycles.iter().map(lifecycle));
    if !protocol.independent.is_empty() {
        orders.push(format!("any sequence of {}", names(&protocol.independent, ", ")));
    }
    orders.extend(protocol.teardown.iter().map(|call| format!("last {}", call.function.name)));
    let mut phrases = Vec::from_iter(orders.iter().map(|order| format!("{PROTOCOL}{order}")));

    let calls = protocol.calls().unique_by(|call| call.function.name);
    let rules =
        Vec::from_iter(calls.map(|call| (call.function.name, rules(call, max_length).join("; "))));
    for text in rules.iter().map(|(_, text)| text).filter(|text| !text.is_empty()).unique() {
        let mut functions = rules.iter().filter(|(_, own)| own == text).map(|(name, _)| name);
        phrases.push(format!("calls of {}: {text}", functions.join(", ")));
    }
    phrases.push(format!(
        "in all calls, pointers are not null and do not overlap, and buffers and strings have at \
         most {max_length} elements (see --max-len)"
    ));
    phrases
}

fn names(calls: &[Call<'_>], separator: &str) -> String {
    calls.iter().map(|call| call.function.name).join(separator)
}

fn lifecycle(lifecycle: &Lifecycle<'_>) -> String {
    let mut steps = Vec::from_iter(lifecycle.starts_zeroed().then(|| "zeroed".to_owned()));
    steps.push(names(&lifecycle.constructors, " or "));
    if !lifecycle.operations.is_empty() {
        steps.push(format!("any sequence of {}", names(&lifecycle.operations, ", ")));
    }
    steps.push(names(&lifecycle.destructors, " or "));
    steps.extend(lifecycle.needs_free.then(|| "free".to_owned()));
    steps.retain(|step| !step.is_empty());
    format!("one '{}': {}", lifecycle.name, steps.join("; then "))
}

/// The restrictions of a call.
fn rules(call: &Call<'_>, max_length: u32) -> Vec<String> {
    let mut rules = Vec::new();
    for (at, param) in call.function.params.iter().enumerate() {
        rules.extend(argument(call, at, max_length).map(|rule| format!("'{}' {rule}", param.name)));
    }
    for condition in &call.conditions {
        let source = if condition.is_asserted { "as asserted" } else { "as a guess" };
        rules.push(format!("'{}' holds, {source}", condition.text));
    }
    match call.outcome {
        Outcome::Ignored | Outcome::Creates(_) => {}
        Outcome::Replaces => rules.push("the result replaces the object".into()),
        Outcome::ReleasedBy(function) => rules.push(format!("the result goes to {function}")),
    }
    let is_tested = matches!(call.outcome, Outcome::Creates(_)) || call.transfers_ownership();
    if is_tested && call.function.result.is_number() {
        let failure = call.function.effects.failure.test("result");
        rules.extend(failure.map(|test| format!("'{test}' means failure")));
    }
    rules
}

/// What is said about the argument at a position, unless it is unrestricted.
fn argument(call: &Call<'_>, at: usize, max_length: u32) -> Option<String> {
    let is_measured =
        |it: &Argument<'_>| matches!(it, Argument::Buffer(it) if it.count == Count::Parameter(at));
    Some(match &call.arguments[at] {
        Argument::Object | Argument::Number(Values::Any) => return None,
        Argument::Number(Values::Quantity { is_positive: false })
            if call.arguments.iter().any(is_measured) =>
        {
            return None;
        }
        Argument::Number(Values::Quantity { is_positive }) => {
            let ty = &call.function.params[at].ty;
            let limit = ty.target().unwrap_or(ty).integer().map_or(i128::MAX, |it| it.ty.max());
            let most = limit.min(max_length.into());
            format!("is {} to {most}", u8::from(*is_positive))
        }
        Argument::Number(Values::Moderate) => format!("is -{max_length} to {max_length}"),
        Argument::Number(Values::ShiftCount) => format!("is 1 to {MAX_SHIFT}"),
        Argument::Number(Values::Enumerators(names)) => {
            format!("is an enumerator up to {}", names.last()?)
        }
        Argument::SecondObject => "is a second object, which only such calls use".into(),
        Argument::Constant(value) => format!("is {value}"),
        Argument::Buffer(own) if own.is_cursor => {
            format!("points to a pointer that {}", buffer(call, own))
        }
        Argument::Buffer(own) => buffer(call, own),
        Argument::End(buffer) => format!("is the end of '{}'", call.function.params[*buffer].name),
        Argument::Output { is_allocated: false } => "points to a zeroed variable".into(),
        Argument::Output { is_allocated: true } => "receives memory that goes to free".into(),
        Argument::Item => "is one of two fixed addresses".into(),
        Argument::Callback(callback) => behaviour(&callback.behaviour),
        Argument::Table(callbacks) => {
            let mut members =
                callbacks.iter().map(|it| format!("'{}' {}", it.name, behaviour(&it.behaviour)));
            format!("is a table in which {}", members.join(", "))
        }
        Argument::Stream => "is an open file".into(),
    })
}

fn buffer(call: &Call<'_>, buffer: &Buffer) -> String {
    let name = |at: usize| call.function.params[at].name;
    let unit = match buffer.element_size {
        Some(1) => "bytes".to_owned(),
        Some(size) => format!("* {size} bytes"),
        None => "zeroed elements".to_owned(),
    };
    let size = match buffer.count {
        Count::Any => "is a buffer".into(),
        Count::String => "is a string".into(),
        Count::Fixed(count) if let Some(size) = buffer.element_size => {
            format!("has {} bytes", count.saturating_mul(size))
        }
        Count::Fixed(count) => format!("has {count} {unit}"),
        Count::Parameter(length) => format!("has '{}' {unit}", name(length)),
        Count::RoomFor(input) => {
            format!(
                "has room for {ROOM_FACTOR} times '{}' and {ROOM_EXTRA} more elements",
                name(input)
            )
        }
    };
    let terminator = if buffer.is_terminated { " and a terminator" } else { "" };
    let lifetime = match buffer.lifetime {
        Lifetime::Call => "",
        Lifetime::Object => ", allocated once and freed last",
        Lifetime::Transferred => ", which the library frees",
    };
    format!("{size}{terminator}{lifetime}")
}

fn behaviour(behaviour: &Behaviour) -> String {
    match behaviour {
        Behaviour::Nothing => "does nothing".into(),
        Behaviour::ReturnsFrom(least) => format!("only returns {least} to 1"),
        Behaviour::Allocates(_) => "allocates without failing".into(),
        Behaviour::Frees(_) => "frees".into(),
    }
}
