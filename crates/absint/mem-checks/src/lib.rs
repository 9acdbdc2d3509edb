// SPDX-License-Identifier: Apache-2.0
//! Defines when a use of a pointer may fail, for any representation of pointers.
//!
//! The floor bounds a pointer by integers, and the memory domain by linear forms. Both decide their
//! checks here.
//!
//! ```
//! use mem_checks::{Bounds, Integers};
//!
//! // A pointer to the second of three elements of four bytes.
//! let bounds = Bounds { order: Integers, before: &4, room: &8 };
//! assert!(bounds.admit_start(&-4) && bounds.admit_end(&8));
//! assert!(!bounds.admit_start(&-5) && !bounds.admit_end(&9));
//! ```

use cfa::Fault;
use cpa_core::domain::Cause;

/// The faults of an access through a pointer without an object. The program's guards tell them apart by
/// its value.
pub const NO_OBJECT: [Fault; 3] =
    [Fault::NullDereference, Fault::InvalidPointer, Fault::UnknownPointer];

/// The faults of freeing a pointer that has no object and is not null.
pub const NO_OBJECT_TO_FREE: [Fault; 2] = [Fault::UnknownPointer, Fault::InvalidFree];

/// The fault of an access outside the bounds of its object.
pub fn out_of_bounds(is_write: bool) -> Fault {
    if is_write { Fault::OutOfBoundsWrite } else { Fault::OutOfBoundsRead }
}

/// What an analysis knows about numbers of bytes.
pub trait Order {
    /// The representation of a number.
    type Number;

    /// The negation of `number`.
    fn negated(number: &Self::Number) -> Self::Number;

    /// Whether `left <= right` certainly holds.
    fn is_at_most(&self, left: &Self::Number, right: &Self::Number) -> bool;
}

/// The order of known numbers.
pub struct Integers;

impl Order for Integers {
    type Number = i128;

    fn negated(number: &i128) -> i128 {
        number.saturating_neg()
    }

    fn is_at_most(&self, left: &i128, right: &i128) -> bool {
        left <= right
    }
}

/// The extent of an object around a pointer.
pub struct Bounds<'a, O: Order> {
    /// What is known about the numbers.
    pub order: O,
    /// A lower bound of the bytes of the object before the pointer.
    pub before: &'a O::Number,
    /// A lower bound of the bytes from the pointer to the end of the object.
    pub room: &'a O::Number,
}

impl<O: Order> Bounds<'_, O> {
    /// Whether an access may start `start` bytes after the pointer.
    pub fn admit_start(&self, start: &O::Number) -> bool {
        self.order.is_at_most(&O::negated(start), self.before)
    }

    /// Whether an access may end `end` bytes after the pointer.
    pub fn admit_end(&self, end: &O::Number) -> bool {
        self.order.is_at_most(end, self.room)
    }
}

/// The kinds of storage that a dangling pointer may refer to.
pub struct Dangling {
    /// A local variable, or a result of `alloca`.
    pub may_be_local: bool,
    /// An object on the heap, a stream, or storage of the C library.
    pub may_be_allocated: bool,
    /// Memory that no object describes. It may have been unmapped or protected since its last access.
    pub may_be_unknown: bool,
}

impl Dangling {
    /// The faults of an access through the pointer, each with its cause.
    pub fn faults(&self) -> impl Iterator<Item = (Fault, Cause)> + use<> {
        let faults = [
            self.may_be_unknown.then_some((Fault::UnknownPointer, Cause::UnknownObject)),
            self.may_be_local.then_some((Fault::UseAfterScope, Cause::Lifetime)),
            self.may_be_allocated.then_some((Fault::UseAfterFree, Cause::Lifetime)),
        ];
        faults.into_iter().flatten()
    }
}
