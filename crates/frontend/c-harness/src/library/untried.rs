// SPDX-License-Identifier: Apache-2.0
//! The uses that a library offers to its callers, and that no driver tries. Each prevents TRUE until an answer leaves it out.

use c_sema::DeclarationKind;
use c_syntax::ast::Storage;
use cfa::types::Type;
use itertools::Itertools;

use super::Public;
use super::calls::{Argument, Call, Lifetime, Outcome};
use super::documentation::Liberty;
use super::effects::{Origin, Use};
use super::interface::Interface;
use super::protocol::{Lifecycle, Protocol};
use crate::unit::Unit;

/// One use.
pub(super) struct Untried {
    /// The name of a function, macro, variable or structure.
    pub(super) name: String,
    /// What callers do, in the words that precede the name.
    pub(super) what: &'static str,
}

/// The variables that the `public` headers declare, and to which a caller can assign.
pub(super) fn public_variables<'a>(interface: &Interface<'a>, public: Public<'_>) -> Vec<&'a str> {
    let Public::DeclaredIn(is_header) = public else { return Vec::new() };
    let of_unit = |unit: &'a Unit<'a>| {
        let all = unit.model.declarations().map(|(_, it)| it);
        let variables = all.filter(move |it| {
            it.kind == DeclarationKind::Object
                && it.storage == Storage::Extern
                && !it.spelling.qualifiers().constant
        });
        variables.map(move |it| (it.name, interface.location(unit, it.at).file))
    };
    let all = interface.units.iter().flat_map(of_unit).unique();
    all.filter(|(_, file)| is_header(file)).map(|(name, _)| name).unique().collect()
}

/// All uses of the library with this `interface` that its `protocol` lacks.
pub(super) fn all(interface: &Interface<'_>, protocol: &Protocol<'_>) -> Vec<Untried> {
    let (documentation, mut found) = (&interface.documentation, Vec::new());
    let mut add = |name: &str, what| found.push(Untried { name: name.into(), what });
    documentation.macros.iter().for_each(|name| add(name, "use the macro"));
    interface.variables.iter().for_each(|name| add(name, "assign to"));
    for (name, liberties) in &documentation.liberties_of_records {
        let is_object = |it: &Lifecycle<'_>| it.name.rsplit(' ').next() == Some(name);
        if protocol.lifecycles.iter().any(is_object) {
            if liberties.contains(&Liberty::Assignment) {
                add(name, "assign to the members of");
            }
            if liberties.contains(&Liberty::Move) {
                add(name, "copy or move");
            }
        }
    }
    for call in protocol.calls() {
        let name = call.function.name;
        let of = |name: &str| documentation.liberties.get(name).into_iter().flatten();
        let callbacks = call.function.params.iter().filter(|it| it.ty.signature().is_some());
        let types = callbacks.flat_map(|it| [Some(&it.ty), it.ty.target()]).flatten();
        let of_callbacks = types.filter_map(|it| it.name.as_deref()).flat_map(of);
        for liberty in of(name).chain(of_callbacks.filter(|it| **it == Liberty::Reentry)) {
            what_call_lacks(call, *liberty).inspect(|what| add(name, what));
        }
    }
    for lifecycle in &protocol.lifecycles {
        for call in lifecycle.phases.operations.iter().filter(|it| may_get_own_data(it, lifecycle))
        {
            add(call.function.name, "pass data that the object has returned to");
        }
    }
    found
}

/// What the driver leaves out of a `call` whose comment grants a `liberty`; `None` if that does not apply.
fn what_call_lacks(call: &Call<'_>, liberty: Liberty) -> Option<&'static str> {
    let (params, positions) = (&call.function.params, 0..call.arguments.len());
    let is_data = |&at: &usize| {
        !matches!(call.arguments[at], Argument::Object | Argument::SecondObject)
            && params[at].ty.signature().is_none()
            && call.function.unit.has_pointer(&params[at].ty)
    };
    let is_kept = |at: usize| {
        call.built(at).is_some_and(|it| it.lifetime == Lifetime::Object)
            && !call.facts.lifetimes.contains_key(params[at].name)
    };
    let (applies, what) = match liberty {
        Liberty::Overlap => {
            let others = usize::from(call.object().is_some() || call.function.may_write_globals());
            (positions.filter(is_data).count() + others > 1, "pass overlapping memory to")
        }
        Liberty::Reentry => {
            let has_callback = params.iter().any(|it| it.ty.signature().is_some());
            (has_callback && !call.facts.forbids_reentry, "call the library from a callback of")
        }
        Liberty::Release => {
            (positions.into_iter().any(is_kept), "release what they have passed to")
        }
        Liberty::Threads => (true, "use several threads for"),
        Liberty::Assignment | Liberty::Move => (false, ""),
    };
    applies.then_some(what)
}

/// Whether a `call` frees memory of its object, and reads an argument that another call of the `lifecycle` may have lent.
fn may_get_own_data(call: &Call<'_>, lifecycle: &Lifecycle<'_>) -> bool {
    let (function, pointee) =
        (call.function, |ty: &Type| ty.target().map(|it| it.writable().declare("")));
    let is_lent = |ty: &Type| {
        lifecycle.phases.operations.iter().any(|other| {
            let is_freed =
                |it: &Origin<'_>| matches!(it, Origin::Cell(_)) && function.effects.frees(*it);
            other.outcome == Outcome::Borrowed
                && other.function.effects.result.iter().any(is_freed)
                && pointee(&other.function.result) == pointee(ty)
        })
    };
    function.params.iter().enumerate().any(|(at, param)| {
        call.built(at).is_some_and(|it| it.lifetime == Lifetime::Call)
            && function.uses(at, Use::Read)
            && param.ty.target().is_some()
            && is_lent(&param.ty)
    })
}
