// SPDX-License-Identifier: Apache-2.0
//! Classes of objects: one for each declaration, and a few for each allocation in each context.

use cfa::{AllocKind, ObjectId, VarId};
use cpa_core::domain::Origin;

use crate::offsets::Bytes;

cfa::entity!(
    /** A class of objects. */
    Class,
    "c"
);

bitflags::bitflags! {
    /// Properties of a class, or those that at least one class of a set has.
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug)]
    pub(crate) struct Traits: u16 {
        /// The class is a single object, whose lifetime includes all uses of its address.
        const DECLARED = 1;
        /// The class of all string literals. Its offsets are not tracked.
        const LITERAL = 1 << 1;
        /// Locals whose addresses may outlive them, and the results of `alloca`.
        const STACK = 1 << 2;
        /// The results of `malloc` and its relatives.
        const HEAP = 1 << 3;
        /// The objects behind `FILE *`.
        const STREAM = 1 << 4;
        /// Storage that the environment or the C library provides.
        const LIBRARY = 1 << 5;
        /// A write is a fault.
        const READ_ONLY = 1 << 6;
        /// The contents may change, and a pointer of unknown origin may reach them.
        const ADDRESSABLE = 1 << 7;
        /// Each thread has a copy of the object.
        const THREAD_LOCAL = 1 << 8;
        /// The memory that one call of the library yields without a model. Its offsets are not tracked, and it may be on the heap.
        const UNMODELLED = 1 << 9;
        /// The kinds of storage, of which each other class has one.
        const STORAGE = (1 << 6) - 1;
        /// The kinds of storage that a callee can release.
        const ALLOCATED = Self::HEAP.bits() | Self::STREAM.bits() | Self::LIBRARY.bits();
        /// The kinds of storage to which a pointer may dangle.
        const MORTAL = Self::ALLOCATED.bits() | Self::STACK.bits();
    }
}

impl Traits {
    /// The traits of what an allocation of some `kind` returns, unless that is a stream.
    pub(crate) fn of_allocation(kind: AllocKind) -> Self {
        Self::ADDRESSABLE
            | match kind {
                AllocKind::Heap => Self::HEAP,
                AllocKind::Stack | AllocKind::VariableLength => Self::STACK,
                AllocKind::ReadOnly => Self::LIBRARY | Self::READ_ONLY,
                AllocKind::Arguments | AllocKind::Static | AllocKind::Library => Self::LIBRARY,
            }
    }

    /// Whether all classes have the kind of storage `kind`.
    pub(crate) fn is_only(self, kind: Self) -> bool {
        kind.contains(self & Self::STORAGE)
    }
}

/// What the bytes of an object hold before the program writes them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Contents {
    /// All bytes are written before the entry function starts.
    Overwritten,
    Indeterminate,
    /// Null pointers.
    Null,
    /// Any numbers.
    Input,
    /// Any numbers or addresses, from code outside the program.
    Foreign,
    /// The initialiser of a static object.
    Initialiser(ObjectId),
}

/// What is known about the sizes of the objects of a class. It never changes: an allocation of
/// another size gets another class.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Size {
    pub(crate) least: Bytes,
    pub(crate) is_exact: bool,
}

impl Size {
    pub(crate) const ANY: Self = Self { least: 0, is_exact: false };

    pub(crate) fn of(sizes: numeric::Interval) -> Self {
        let least = crate::offsets::at_least(sizes.low).max(0);
        Self { least, is_exact: sizes.high == least.into() }
    }

    pub(crate) fn includes(self, other: Self) -> bool {
        self == other || !self.is_exact && self.least <= other.least
    }

    /// The greatest offset at which `bytes` bytes fit into an object.
    pub(crate) fn last_start(self, bytes: Bytes) -> Bytes {
        if self.is_exact { self.least.saturating_sub(bytes) } else { Bytes::MAX }
    }
}

/// The properties of a class that never change.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Description {
    pub(crate) traits: Traits,
    pub(crate) size: Size,
    pub(crate) contents: Contents,
    pub(crate) source: Source,
}

/// What a class stands for in the program.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Source {
    Object(Origin),
    /// A global variable, whose address is never taken.
    Variable(VarId),
    Literals,
}
