// SPDX-License-Identifier: Apache-2.0
//! The functions that a driver passes to a library, alone or in a table such as an allocator.

use itertools::Itertools;

use super::words::HeapFunction;
use crate::types::{Function, Kind, Type};
use crate::unit::Unit;

/// What a callback does.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Behaviour {
    Nothing,
    /// Returns any number from this one up to 1.
    ReturnsFrom(i8),
    /// Returns the result of this call, which does not fail.
    Allocates(String),
    /// Frees this parameter.
    Frees(String),
}

#[derive(Clone)]
pub(super) struct Callback<'a> {
    /// The name of the parameter or member.
    pub(super) name: &'a str,
    ty: Type<'a>,
    pub(super) behaviour: Behaviour,
}

impl<'a> Callback<'a> {
    /// Guesses what the function pointer `name` is for. `None` if it must deliver data.
    pub(super) fn new(name: &'a str, ty: &Type<'a>) -> Option<Self> {
        let function = signature(ty)?;
        let sizes = function.params.iter().positions(|it| it.integer().is_some());
        let sizes = Vec::from_iter(sizes.map(parameter));
        let object = function.params.iter().rposition(|it| it.target().is_some()).map(parameter);
        let behaviour = match (HeapFunction::named(name), &function.result.kind, &sizes[..], object)
        {
            (Some(HeapFunction::Reallocate), Kind::Pointer(_), [.., size], Some(object)) => {
                Behaviour::Allocates(format!("realloc({object}, {size})"))
            }
            (Some(HeapFunction::Allocate), Kind::Pointer(_), [size], _) => {
                Behaviour::Allocates(format!("malloc({size})"))
            }
            (Some(HeapFunction::Allocate), Kind::Pointer(_), [count, size], _)
                if function.params.len() <= 3 =>
            {
                Behaviour::Allocates(format!("calloc({count}, {size})"))
            }
            (Some(HeapFunction::Free), Kind::Void, _, Some(object)) => Behaviour::Frees(object),
            _ if has_output(function) => return None,
            (_, Kind::Void, ..) => Behaviour::Nothing,
            _ if is_comparison(function) => Behaviour::ReturnsFrom(-1),
            _ if function.result.is_number() => Behaviour::ReturnsFrom(0),
            _ => return None,
        };
        function.declare("", parameter)?;
        Some(Self { name, ty: ty.clone(), behaviour })
    }

    /// The head of a definition with this name.
    pub(super) fn head(&self, name: &str) -> String {
        let head = signature(&self.ty).and_then(|function| function.declare(name, parameter));
        head.expect("`new` has declared the function")
    }
}

/// The name of a callback's parameter at a position.
fn parameter(at: usize) -> String {
    format!("arg{}", at + 1)
}

/// The type of the function that `ty` points to.
pub(super) fn signature<'t, 'a>(ty: &'t Type<'a>) -> Option<&'t Function<'a>> {
    if let Kind::Function(function) = &ty.target()?.kind { Some(function) } else { None }
}

/// Whether a function seems to write through a parameter, as `read` does.
fn has_output(function: &Function<'_>) -> bool {
    function.params.iter().enumerate().any(|(at, param)| {
        let has_length =
            function.params.get(at + 1).and_then(Type::integer).is_some_and(|it| it.is_size);
        param.target().is_some_and(|target| {
            !target.qualifiers.constant
                && (target.is_number()
                    || target.target().is_some()
                    || target.is_byte() && has_length)
        })
    })
}

fn is_comparison(function: &Function<'_>) -> bool {
    function.result.integer().is_some_and(|result| result.ty.signed)
        && matches!(&function.params[..], [one, other, ..] if one.declare("") == other.declare(""))
}

/// Whether `ty` points to a structure of function pointers, with at most one `void *` beside them.
pub(super) fn is_table<'a>(unit: &Unit<'a>, ty: &Type<'a>) -> bool {
    let Some(Type { kind: Kind::Record(record), name: Some(_), .. }) = ty.target() else {
        return false;
    };
    let (functions, others): (Vec<_>, Vec<_>) =
        unit.members(*record).into_iter().partition(|member| signature(&member.ty).is_some());
    let is_context = |ty: &Type<'_>| ty.target().is_some_and(|it| matches!(it.kind, Kind::Void));
    !functions.is_empty() && others.len() <= 1 && others.iter().all(|it| is_context(&it.ty))
}

/// The callbacks in the table that `ty` points to, if all can be guessed.
pub(super) fn table<'a>(unit: &Unit<'a>, ty: &Type<'a>) -> Option<Vec<Callback<'a>>> {
    let Kind::Record(record) = ty.target()?.kind else { return None };
    let functions = unit.members(record).into_iter().filter(|it| signature(&it.ty).is_some());
    functions.map(|member| Callback::new(member.name?, &member.ty)).collect()
}
