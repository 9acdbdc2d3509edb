// SPDX-License-Identifier: Apache-2.0
//! The flow-sensitive part of the heap: a few flags for each field, as bit vectors.
//!
//! A state records how the flags have changed since the entry of its function. That is a transfer
//! function of a bit-vector problem, so a call composes it exactly with that of its caller.

mod vector;

use serde::{Deserialize, Serialize};

pub use self::vector::FlagVector;

bitflags::bitflags! {
    /// What a field or a pointer may hold.
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug, Serialize, Deserialize)]
    pub struct Flags: u16 {
        /// Zero, or a null pointer.
        const ZERO = 1;
        /// For a field, one of the nonzero values that its invariant lists.
        const VALUE = 1 << 1;
        /// An indeterminate value. As a pointer it has no object.
        const UNDEFINED = 1 << 2;
        /// Any number. Used as a pointer, the number may refer to any exposed object.
        const NUMBER = 1 << 3;
        /// A pointer from outside the program, which may refer to any object.
        const FOREIGN = 1 << 4;
        /// A pointer to an object whose lifetime has ended.
        const DANGLING = 1 << 5;
        /// For a field, a pointer into an object that has no zero byte after the pointer.
        const UNTERMINATED = 1 << 6;
        /// A pointer to an older object of a class for which the analysis assumes that only the
        /// latest object is accessed.
        const SUPERSEDED = 1 << 7;
        /// For a field, a value of which some bits have never been written. The other flags say
        /// what the value may be. Unless initialisation is checked, no field has this flag.
        const UNINITIALISED = 1 << 8;
        /// Only in the status of the global variables: a live object on the heap may have been lost.
        const LEAKED = 1 << 9;

        /// What a new object holds if nothing initialises it.
        const INDETERMINATE = Self::UNDEFINED.bits() | Self::UNINITIALISED.bits();

        /// A pointer whose objects the invariant does not list.
        const WILD = Self::NUMBER.bits() | Self::FOREIGN.bits();
        /// A pointer that may have none of the listed objects.
        const NO_OBJECT = Self::ZERO.bits() | Self::UNDEFINED.bits() | Self::WILD.bits();
        /// The flags of which every write sets at least one.
        const WRITTEN = Self::NO_OBJECT.bits() | Self::VALUE.bits();
    }
}

impl Flags {
    /// The number of distinct flags.
    pub const COUNT: usize = Self::all().bits().count_ones() as usize;

    /// Whether the flags allow only an indeterminate value.
    pub fn is_indeterminate(self) -> bool {
        self - Self::UNINITIALISED == Self::UNDEFINED
    }
}

/// The flags of the pseudo-field that describes a class as a whole.
impl Flags {
    /// An object of the class has been allocated.
    pub const ALLOCATED: Self = Self::VALUE;
    /// The class is single (only its latest object is accessed), and has a live object whose
    /// contents are reflected in the flags of its fields.
    pub const SETTLED: Self = Self::ZERO;
    /// The lifetime of an object of the class has ended.
    pub const RELEASED: Self = Self::DANGLING;
    /// A new object has superseded one that may have been live.
    pub const RENEWED: Self = Self::SUPERSEDED;
    /// A zero byte in an object of the class has been overwritten.
    pub const OVERWRITTEN: Self = Self::UNTERMINATED;
    /// A zero byte may have been written to an object of the class.
    pub const SHORTENED: Self = Self::NUMBER;
    /// A zero byte in an object of the class may have been overwritten, but only so that a later
    /// zero byte remains.
    pub const EXTENDED: Self = Self::FOREIGN;
    /// The class is a declared array of characters that may have no zero byte.
    pub const NO_TERMINATOR: Self = Self::UNDEFINED;
    /// Initialised bytes in an object of the class may have become uninitialised.
    pub const SPOILED: Self = Self::UNINITIALISED;
    /// The effect of a write that may overwrite any zero byte.
    pub const CLOBBERED: Self = Self::OVERWRITTEN.union(Self::NO_TERMINATOR);
}

/// The index of a field: either bytes at the same offsets in all objects of a class, or a
/// pseudo-field that describes the class itself.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct FieldId(pub u32);

impl FieldId {
    /// The position of the field in tables of all fields.
    #[inline]
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// How the flags have changed since the entry of a function.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Changes {
    /// The flags that may have been set since the entry of the function.
    pub set: FlagVector,
    /// The flags whose values at the entry no longer count.
    pub cleared: FlagVector,
}

impl Changes {
    /// The flags of a field, given all flags at the entry.
    #[inline]
    pub fn get(&self, field: FieldId, entry: &FlagVector) -> Flags {
        self.set.get(field) | (entry.get(field) - self.cleared.get(field))
    }

    /// The flags of all fields after these changes, given the flags at the `entry` of the function.
    #[inline]
    pub fn applied_to(&self, entry: &FlagVector) -> FlagVector {
        entry.difference(&self.cleared).union(&self.set)
    }

    /// Whether `bound` includes the flags after these changes, given the flags at the `entry`.
    pub fn stay_within(&self, entry: &FlagVector, bound: &FlagVector) -> bool {
        self.set.is_subset(bound) && entry.is_within_either(bound, &self.cleared)
    }

    /// A weak update: the field may have these flags as well.
    #[inline]
    pub fn add(&mut self, field: FieldId, flags: Flags) {
        self.set.add(field, flags);
    }

    /// Clears `flags` in `field`, whatever the field had at the entry.
    #[inline]
    pub fn remove(&mut self, field: FieldId, flags: Flags) {
        self.set.set(field, self.set.get(field) - flags);
        self.cleared.add(field, flags);
    }

    /// A strong update: `field` has exactly `flags`, whatever it had at the entry.
    #[inline]
    pub fn assign(&mut self, field: FieldId, flags: Flags) {
        self.set.set(field, flags);
        self.cleared.set(field, Flags::all());
    }

    /// The changes after two paths meet: a flag may be set if either path sets it, and is cleared
    /// only if both clear it.
    #[inline]
    pub fn join(&self, other: &Self) -> Self {
        Self { set: self.set.union(&other.set), cleared: self.cleared.intersection(&other.cleared) }
    }

    /// The combined effect of the changes in `self` followed by the changes in `later`.
    #[inline]
    pub fn then(&self, later: &Self) -> Self {
        Self { set: later.applied_to(&self.set), cleared: self.cleared.union(&later.cleared) }
    }
}
