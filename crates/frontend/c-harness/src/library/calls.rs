// SPDX-License-Identifier: Apache-2.0
//! The plan of one call: its arguments, its conditions, and the fate of its result.

use std::collections::BTreeSet;

use cfa::types::Type;

use super::conditions::Condition;
use super::effects::Use;
use super::handles::Creation;
use super::interface::Function;
use super::knowledge::{Facts, Step};
use super::status::Failure;
use crate::builder::UNKNOWN_LENGTH;
use crate::roles::{Extent, Role};

/// An output of unknown size has this many elements for each element of the input.
pub(super) const ROOM_FACTOR: u64 = 8;

/// A generous number of elements for an output that is made from an input with this `length`, and
/// that has been seen to need `extra` elements beyond what the input accounts for.
pub(super) fn ample_room(length: Option<&str>, extra: u64) -> String {
    let extra = (2 * extra).next_power_of_two().max(UNKNOWN_LENGTH.into());
    length.map_or(extra.to_string(), |length| format!("{ROOM_FACTOR} * {length} + {extra}"))
}

/// How long the memory of an argument lives.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Lifetime {
    Call,
    /// The driver frees the memory after the destructor.
    Object,
    /// The library frees the memory, unless the call fails.
    Transferred,
}

/// An argument that the builder makes.
#[derive(Clone)]
pub(super) struct Built {
    pub(super) role: Role,
    pub(super) lifetime: Lifetime,
    /// Whether the function does not read the array.
    pub(super) is_output: bool,
    /// Whether a caller might have to pass more memory than the driver does.
    pub(super) is_size_guessed: bool,
    /// Whether the array has a length and no terminator, although the function treats it as a string.
    pub(super) may_need_terminator: bool,
}

/// What is passed for a parameter.
#[derive(Clone)]
pub(super) enum Argument<'a> {
    /// The object, or the address of the pointer to it.
    Object,
    /// Another object of the same type.
    SecondObject,
    /// The one value that trials pass.
    Constant(u32),
    /// The address of a zeroed pointer or structure. The function may store a new object there.
    Output {
        is_allocated: bool,
    },
    /// A structure that this function returns or initialises, or its address.
    ProducedBy(&'a Function<'a>),
    Built(Built),
}

/// What a driver does with the result of a call.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Outcome<'a> {
    /// The result is a number, or belongs to the library.
    Borrowed,
    Creates(Creation),
    /// The result takes the place of the object unless it is null, as with `realloc`.
    Replaces,
    /// The result is given to this function unless it is null.
    ReleasedBy(&'a str),
}

/// How a driver calls a function.
#[derive(Clone)]
pub(super) struct Call<'a> {
    pub(super) function: &'a Function<'a>,
    pub(super) facts: &'a Facts,
    pub(super) arguments: Vec<Argument<'a>>,
    pub(super) conditions: Vec<Condition>,
    /// The positions of the pointers that may be null, since the code tests for that or a comment or contract says so.
    pub(super) optional: BTreeSet<usize>,
    /// The positions of the numbers that are the size of an element.
    pub(super) element_sizes: BTreeSet<usize>,
    pub(super) outcome: Outcome<'a>,
    pub(super) failure: Failure,
    /// Whether no operation follows a failure of this call.
    pub(super) must_succeed: bool,
    /// Whether the name and the parameters are those of a function that ends the life of the object, or
    /// of the global state. That alone makes no function a destructor.
    pub(super) is_named_like_end: bool,
    /// Whether the callbacks that are named like `free` do free.
    pub(super) callbacks_free: bool,
}

impl Call<'_> {
    pub(super) fn built(&self, at: usize) -> Option<&Built> {
        if let Argument::Built(built) = &self.arguments[at] { Some(built) } else { None }
    }

    /// The position of the object among the parameters.
    pub(super) fn object(&self) -> Option<usize> {
        self.arguments.iter().position(|it| matches!(it, Argument::Object))
    }

    pub(super) fn has_second_object(&self) -> bool {
        self.arguments.iter().any(|it| matches!(it, Argument::SecondObject))
    }

    /// The condition that the two objects differ, if the call gets pointers to two.
    pub(super) fn distinct_objects(&self) -> Option<String> {
        let second = self.arguments.iter().position(|it| matches!(it, Argument::SecondObject))?;
        let [first, second] = [self.object()?, second].map(|at| &self.function.params[at]);
        let is_direct = |ty: &Type| ty.target().is_some_and(|it| it.target().is_none());
        (is_direct(&first.ty) && is_direct(&second.ty))
            .then(|| format!("{} != {}", first.name, second.name))
    }

    /// Whether the library stores a pointer to an array of varying length, which stays the caller's.
    pub(super) fn keeps_buffer(&self) -> bool {
        (0..self.arguments.len()).any(|at| {
            self.function.uses(at, Use::Kept)
                && self.built(at).is_some_and(|built| {
                    built.lifetime == Lifetime::Object
                        && matches!(&built.role, Role::Array(it) if !matches!(it.extent, Extent::Declared(_)))
                })
        })
    }

    pub(super) fn is_size_guessed(&self, at: usize) -> bool {
        self.built(at).is_some_and(|built| built.is_size_guessed)
    }

    /// The number of elements of the array at a position, as an expression over the parameters.
    pub(super) fn elements(&self, at: usize) -> Option<String> {
        let Role::Array(array) = &self.built(at)?.role else { return None };
        let count = match &array.extent {
            Extent::Declared(count) => count.clone(),
            &Extent::Length(length) => self.function.value_of(length),
            Extent::Any | Extent::Bytes(_) | Extent::Unknown(_) => return None,
        };
        (!array.is_terminated).then_some(count)
    }

    /// Whether it depends on the success of the call who frees one of the arguments.
    pub(super) fn transfers_ownership(&self) -> bool {
        self.arguments.iter().any(|argument| {
            matches!(
                argument,
                Argument::Built(Built { lifetime: Lifetime::Transferred, .. })
                    | Argument::Output { is_allocated: true }
            )
        })
    }

    /// The call as a protocol states it.
    pub(super) fn step(&self) -> Step {
        Step {
            function: self.function.name.into(),
            failure: self.must_succeed.then_some(self.failure),
        }
    }
}
