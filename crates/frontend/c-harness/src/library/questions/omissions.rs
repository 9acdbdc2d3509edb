// SPDX-License-Identifier: Apache-2.0
//! The questions about the calls that a driver does not make, or makes with ample memory. Each of them prevents TRUE.

use cfa::types::Type;
use itertools::Itertools;

use super::{COMPLETE, Question};
use crate::library::calls::Call;
use crate::library::effects::Use;
use crate::library::interface::UNDEFINED;
use crate::library::knowledge::Basis;
use crate::library::protocol::{Library, Lifecycle, MAY_END_LIFE, Protocol, UNLISTED};
use crate::library::{LeftOut, answers, untried};
use crate::roles::{Array, Extent, Role};
use crate::words;

/// The functions among those `left_out` that have code, and that no answer excludes.
pub(in crate::library) fn unanswered<'l>(
    library: &Library<'_>,
    left_out: &'l [LeftOut],
) -> Vec<&'l LeftOut> {
    let is_settled = |it: &LeftOut| {
        [UNDEFINED, UNLISTED].contains(&it.reason.as_str())
            || library.knowledge.of(&it.function).is_excluded
    };
    left_out.iter().filter(|it| !is_settled(it)).collect()
}

/// The questions about the `unanswered` functions, and about the calls that have crashed in trials.
pub(in crate::library) fn about_omissions(
    library: &Library<'_>,
    protocol: &Protocol<'_>,
    mut unanswered: Vec<&LeftOut>,
) -> Vec<Question> {
    let mut questions = Vec::new();
    for function in &library.interface.functions {
        let (name, facts) = (function.name, library.knowledge.of(function.name));
        let contract = |clause| format!("{} {clause};", function.prototype());
        let is_omitted =
            unanswered.iter().any(|it| it.function == name && it.reason == MAY_END_LIFE);
        let is_expected =
            function.is_named(words::DESTROYING) || function.is_named(words::FINISHING);
        if is_omitted && !is_expected && !facts.answered.is_complete {
            unanswered.retain(|it| it.function != name);
            let text = format!(
                "does `{name}` end the life of its object? It frees memory that other calls need"
            );
            questions.push(Question {
                topic: name.into(),
                text,
                yes: contract("cpa_requires(0)"),
                no: contract(COMPLETE),
            });
        } else if let Some(constructor) = facts.incompatible.first() {
            questions.push(Question {
                topic: constructor.clone(),
                text: format!("is `{name}` forbidden if only `{constructor}` has set up the object? It fails then"),
                yes: protocol.guessed_orders().iter().map(answers::protocol).join("\n"),
                no: contract(COMPLETE),
            });
        }
    }
    if !unanswered.is_empty() {
        let names = unanswered.iter().map(|it| format!("`{}`", it.function)).join(", ");
        questions.push(Question {
            topic: String::new(),
            text: format!("may the proof leave out {names}, which the driver cannot call?"),
            yes: answers::exclusion(&unanswered),
            no: String::new(),
        });
    }
    questions.extend(protocol.lifecycles.iter().flat_map(about_reentry));
    questions.extend(protocol.calls().flat_map(about_ample_outputs));
    questions.extend(about_untried(library, protocol));
    if !protocol.mixed_lives().is_empty() && !protocol.mixes_lives() {
        let (text, yes) = about_mixing(protocol);
        let text = format!("{text} They may share static data");
        questions.push(Question { topic: "mixed lives".into(), text, yes, no: String::new() });
    }
    questions
}

/// The questions about the outputs of a `call` that get ample room, since nothing tells their size. That would hide an overflow.
fn about_ample_outputs(call: &Call<'_>) -> impl Iterator<Item = Question> {
    let function = call.function;
    function.params.iter().enumerate().filter_map(move |(at, param)| {
        let Role::Array(Array { extent: Extent::Declared(room), is_terminated: false }) = &call.built(at)?.role
        else {
            return None;
        };
        let is_ample = call.facts.sizes.get(param.name).is_none_or(|it| it.basis == Basis::Guess);
        let (name, has_bytes) = (param.name, param.ty.target()?.is_byte());
        let unit = if has_bytes { "bytes" } else { "elements" };
        let or_null = if call.optional.contains(&at) { format!("!{name} || ") } else { String::new() };
        let size = answers::has_elements(name, room, has_bytes);
        (is_ample && call.is_size_guessed(at) && function.uses(at, Use::Written)).then(|| Question {
            topic: format!("{} {name}", function.name),
            text: format!(
                "does `{name}` of `{}` always have {room} {unit}? That is a generous guess, so better state the documented size",
                function.name
            ),
            yes: format!("{} cpa_requires({or_null}{size});", function.prototype()),
            no: String::new(),
        })
    })
}

/// The question about the untried uses that no answer leaves out.
fn about_untried(library: &Library<'_>, protocol: &Protocol<'_>) -> Option<Question> {
    let mut uses = untried::all(library.interface, protocol);
    uses.retain(|it| !library.knowledge.untried.contains(&it.name));
    let phrase = |what| {
        let names = uses.iter().filter(|it| it.what == what).map(|it| format!("`{}`", it.name));
        format!("{what} {}", names.unique().join(", "))
    };
    let phrases = uses.iter().map(|it| it.what).unique().map(phrase).join("; or ");
    (!uses.is_empty()).then(|| Question {
        topic: "untried uses".into(),
        text: format!("may the proof leave out the callers that {phrases}?"),
        yes: answers::untried(&Vec::from_iter(uses.iter().map(|it| it.name.as_str()).unique())),
        no: String::new(),
    })
}

/// The question whether different objects never live together, and the answer that says so.
pub(in crate::library) fn about_mixing(protocol: &Protocol<'_>) -> (String, String) {
    let lives = protocol.mixed_lives();
    let types = lives.iter().map(|it| format!("`{}`", it.name)).unique().join(", ");
    let sharing = lives.iter().filter(|it| it.shares_globals()).map(|it| it.first_function());
    let text = format!("is only one kind of object ({types}) in use at a time?");
    (text, answers::single_type(&Vec::from_iter(sharing.unique())))
}

/// The questions about the callbacks that get the object, and so could free a part that is in use.
fn about_reentry(lifecycle: &Lifecycle<'_>) -> impl Iterator<Item = Question> {
    let phases = &lifecycle.phases;
    let freeing = phases.operations.iter().find(|it| it.function.effects.freed_cells() > 0);
    let is_object = |ty: &Type| {
        let target = ty.target().filter(|it| !it.qualifiers.constant);
        let id = |ty: Option<&Type>| Some(ty?.record()?.id);
        id(target).is_some_and(|it| Some(it) == id(lifecycle.ty.target()))
    };
    phases.calls().filter(|call| !call.facts.forbids_reentry).filter_map(move |call| {
        let (name, freeing) = (call.function.name, freeing?.function.name);
        let callback = call.function.params.iter().find(|param| {
            param.ty.signature().is_some_and(|it| it.params.iter().any(is_object))
                && !call.facts.values.contains_key(param.name)
        })?;
        Some(Question {
            topic: format!("{name} reentry"),
            text: format!(
                "is `{}` of `{name}` forbidden to call functions such as `{freeing}` on the object that it gets?",
                callback.name
            ),
            yes: answers::no_reentry(name),
            no: String::new(),
        })
    })
}
