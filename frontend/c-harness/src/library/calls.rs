// SPDX-License-Identifier: Apache-2.0
//! The plan of one call: its arguments, its conditions, and the fate of its result.

use super::callbacks::Callback;
use super::conditions::Condition;
use super::handles::Creation;
use super::interface::Function;

/// The size in bytes of the elements of a generic container.
pub(super) const ELEMENT_SIZE: u32 = 4;
/// The greatest count by which the `int` 1 can be shifted to the left.
pub(super) const MAX_SHIFT: u32 = 30;
/// An output of unknown size has this many elements for each element of the input...
pub(super) const ROOM_FACTOR: u32 = 8;
/// ...and this many more.
pub(super) const ROOM_EXTRA: u32 = 256;

/// The values of a number.
#[derive(Clone, PartialEq)]
pub(super) enum Values<'a> {
    Any,
    /// From 0 or 1 up to the greatest length.
    Quantity {
        is_positive: bool,
    },
    /// A floating-point number whose magnitude is at most the greatest length.
    Moderate,
    ShiftCount,
    Enumerators(Vec<&'a str>),
}

/// The number of elements of a buffer. A `usize` is the position of a parameter.
#[derive(Clone, PartialEq)]
pub(super) enum Count {
    Any,
    Fixed(u32),
    Parameter(usize),
    /// The buffer is a string of any length.
    String,
    /// Ample room for the output from an input with this length, or from this string.
    RoomFor(usize),
}

/// How long a buffer lives.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Lifetime {
    Call,
    /// The driver frees the buffer after the destructor.
    Object,
    /// The library frees the buffer, unless the call fails.
    Transferred,
}

#[derive(Clone)]
pub(super) struct Buffer {
    pub(super) count: Count,
    /// The size of an element in bytes; `None` for elements that are zeroed, such as structures.
    pub(super) element_size: Option<u32>,
    pub(super) is_terminated: bool,
    /// Whether the function gets the address of a pointer to the buffer, which it advances.
    pub(super) is_cursor: bool,
    pub(super) lifetime: Lifetime,
}

/// What is passed for a parameter.
#[derive(Clone)]
pub(super) enum Argument<'a> {
    /// The object, or the address of the pointer to it.
    Object,
    /// Another object of the same type.
    SecondObject,
    /// A number, or the address of a variable that holds it.
    Number(Values<'a>),
    Constant(u32),
    Buffer(Buffer),
    /// The end of the buffer at this position.
    End(usize),
    /// The address of a zeroed variable. The function may store a new object there.
    Output {
        is_allocated: bool,
    },
    /// A pointer that the library only stores or passes on.
    Item,
    Callback(Callback<'a>),
    Table(Vec<Callback<'a>>),
    Stream,
}

/// What a driver does with the result of a call.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Outcome<'a> {
    Ignored,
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
    pub(super) arguments: Vec<Argument<'a>>,
    pub(super) conditions: Vec<Condition>,
    pub(super) outcome: Outcome<'a>,
}

impl Call<'_> {
    pub(super) fn has_second_object(&self) -> bool {
        self.arguments.iter().any(|it| matches!(it, Argument::SecondObject))
    }

    /// Whether it depends on the success of the call who frees one of the arguments.
    pub(super) fn transfers_ownership(&self) -> bool {
        self.arguments.iter().any(|argument| {
            matches!(
                argument,
                Argument::Buffer(Buffer { lifetime: Lifetime::Transferred, .. })
                    | Argument::Output { is_allocated: true }
            )
        })
    }
}
