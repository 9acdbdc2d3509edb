// SPDX-License-Identifier: Apache-2.0
//! The uses that a library offers to its callers, and that no driver tries. Each prevents TRUE until an answer leaves it out.

use c_sema::DeclarationKind;
use c_syntax::ast::Storage;
use cfa::types::{Kind, Type};
use itertools::Itertools;

use super::Public;
use super::calls::{Argument, Call, Lifetime, Outcome};
use super::documentation::Liberty;
use super::effects::{Origin, Use};
use super::interface::{Function, Interface};
use super::protocol::{Lifecycle, Protocol};
use crate::unit::Unit;

/// One use.
pub(super) struct Untried {
    /// The name of a function, macro, variable or structure.
    pub(super) name: String,
    /// What callers do, in the words that precede the name.
    pub(super) what: &'static str,
}

/// The variables that the `public` headers declare, and to or through which a caller can assign.
pub(super) fn public_variables<'a>(interface: &Interface<'a>, public: Public<'_>) -> Vec<&'a str> {
    let Public::DeclaredIn(is_header) = public else { return Vec::new() };
    let is_writable = |ty: &Type| !ty.qualifiers.constant && !matches!(ty.kind, Kind::Function(_));
    let of_unit = |unit: &'a Unit<'a>| {
        let all = unit.model.declarations().map(|(_, it)| it);
        let variables = all.filter(move |it| {
            it.kind == DeclarationKind::Object
                && it.storage == Storage::Extern
                && (!it.spelling.qualifiers().constant
                    || unit.model.kept_types().of_declaration(it).target().is_some_and(is_writable))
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
    for call in protocol.calls() {
        if may_get_own_data(call, protocol) {
            add(call.function.name, "pass data that the library has returned to");
        }
        if frees_foreign_memory(call, protocol) {
            add(call.function.name, "have another allocator than `malloc`, and call");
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

/// Whether a `call` frees memory of the library, and reads an argument that another call may have lent from there.
fn may_get_own_data(call: &Call<'_>, protocol: &Protocol<'_>) -> bool {
    let function = call.function;
    let fits = |lent: &Type, taken: &Type| {
        lent.target().zip(taken.target()).is_some_and(|(lent, taken)| {
            lent.is_byte()
                || taken.is_byte()
                || lent.writable().declare("") == taken.writable().declare("")
        })
    };
    let lends = |other: &Call<'_>, cell: Origin<'_>, taken: &Type| {
        let Function { params, result, effects, .. } = other.function;
        let outputs = other.arguments.iter().positions(|it| matches!(it, Argument::Output { .. }));
        other.outcome == Outcome::Borrowed && effects.result.contains(&cell) && fits(result, taken)
            || effects.has(cell, Use::Output)
                && outputs.filter_map(|at| params[at].ty.target()).any(|it| fits(it, taken))
    };
    let freed = || function.effects.cells().filter(|&it| function.effects.frees(it));
    function.params.iter().enumerate().any(|(at, param)| {
        call.built(at).is_some_and(|it| it.lifetime == Lifetime::Call)
            && function.uses(at, Use::Read)
            && freed().any(|cell| protocol.calls().any(|other| lends(other, cell, &param.ty)))
    })
}

/// Whether a `call` gives memory to `free` that another one gives to a callback, which the driver backs by `free` too.
fn frees_foreign_memory(call: &Call<'_>, protocol: &Protocol<'_>) -> bool {
    let effects = &call.function.effects;
    effects.cells().any(|cell| {
        effects.has(cell, Use::Freed)
            && !effects.has(cell, Use::FreedByCallback)
            && protocol.calls().any(|it| it.function.effects.has(cell, Use::FreedByCallback))
    })
}
