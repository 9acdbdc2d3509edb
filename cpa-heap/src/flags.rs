// SPDX-License-Identifier: Apache-2.0
//! The flow-sensitive part of the heap: eight flags for each field, as bit vectors.
//!
//! A state records how the flags have changed since the entry of its function. That is a transfer
//! function of a bit-vector problem, so a call composes it exactly with that of its caller.

use std::sync::Arc;

bitflags::bitflags! {
    /// What a field or a pointer may hold.
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug)]
    pub(crate) struct Flags: u8 {
        /// Zero, or a null pointer.
        const ZERO = 1;
        /// For a field, one of the other values that its invariant lists.
        const VALUE = 1 << 1;
        /// An indeterminate value. As a pointer it has no object.
        const UNDEFINED = 1 << 2;
        /// Any number. As a pointer it may have any exposed object.
        const NUMBER = 1 << 3;
        /// A pointer from outside of the program, which may have any object.
        const FOREIGN = 1 << 4;
        /// A pointer to an object whose lifetime has ended.
        const DANGLING = 1 << 5;
        /// For a field, a pointer that no zero byte follows in its object.
        const UNTERMINATED = 1 << 6;
        /// A pointer to an object that is not the latest of a class which counts as single.
        const SUPERSEDED = 1 << 7;

        const WILD = Self::NUMBER.bits() | Self::FOREIGN.bits();
        const NO_OBJECT = Self::ZERO.bits() | Self::UNDEFINED.bits() | Self::WILD.bits();
        /// Each write sets one of these.
        const WRITTEN = Self::NO_OBJECT.bits() | Self::VALUE.bits();
    }
}

/// The flags of the pseudo-field that describes a class as a whole.
impl Flags {
    /// One of its objects has been allocated.
    pub(crate) const ALLOCATED: Self = Self::VALUE;
    /// It is single, and has a live object that is no longer pending.
    pub(crate) const SETTLED: Self = Self::ZERO;
    /// The lifetime of one of its objects has ended.
    pub(crate) const RELEASED: Self = Self::DANGLING;
    /// A new object has superseded one that may have been live.
    pub(crate) const RENEWED: Self = Self::SUPERSEDED;
    /// A zero byte in one of its objects has been overwritten.
    pub(crate) const OVERWRITTEN: Self = Self::UNTERMINATED;
    /// It is a [text](crate::heap::Heap::is_text) that may have no zero byte.
    pub(crate) const NO_TERMINATOR: Self = Self::UNDEFINED;
    /// What a write does that may hit any zero byte.
    pub(crate) const CLOBBERED: Self = Self::OVERWRITTEN.union(Self::NO_TERMINATOR);
}

/// A set of bytes at the same offsets in all objects of a class, or the state of the class itself.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct FieldId(pub(crate) u32);

impl FieldId {
    pub(crate) fn index(self) -> usize {
        self.0 as usize
    }

    /// Its word in a [`FlagVector`], and the position of its byte there.
    fn position(self) -> (usize, u32) {
        (self.index() / 8, self.0 % 8 * 8)
    }
}

/// Flags for each field. It has no trailing zeros, and is copied on write.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct FlagVector(Arc<Vec<u64>>);

impl FlagVector {
    fn word(&self, index: usize) -> u64 {
        self.0.get(index).copied().unwrap_or(0)
    }

    fn from_words(length: usize, word: impl Fn(usize) -> u64) -> Self {
        let mut words = Vec::from_iter((0..length).map(word));
        trim(&mut words);
        Self(words.into())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn get(&self, field: FieldId) -> Flags {
        let (word, shift) = field.position();
        Flags::from_bits_retain((self.word(word) >> shift) as u8)
    }

    pub(crate) fn set(&mut self, field: FieldId, flags: Flags) {
        let ((word, shift), old) = (field.position(), self.get(field));
        if old != flags {
            let words = Arc::make_mut(&mut self.0);
            words.resize(words.len().max(word + 1), 0);
            words[word] ^= u64::from((old ^ flags).bits()) << shift;
            trim(words);
        }
    }

    pub(crate) fn add(&mut self, field: FieldId, flags: Flags) {
        self.set(field, self.get(field) | flags);
    }

    pub(crate) fn is_subset(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
            || self.0.len() <= other.0.len()
                && self.0.iter().zip(other.0.iter()).all(|(ours, theirs)| ours & !theirs == 0)
    }

    pub(crate) fn union(&self, other: &Self) -> Self {
        if other.is_subset(self) {
            self.clone()
        } else if self.is_subset(other) {
            other.clone()
        } else {
            let length = self.0.len().max(other.0.len());
            Self::from_words(length, |index| self.word(index) | other.word(index))
        }
    }

    pub(crate) fn intersection(&self, other: &Self) -> Self {
        if self.is_subset(other) {
            return self.clone();
        }
        Self::from_words(self.0.len(), |index| self.word(index) & other.word(index))
    }

    pub(crate) fn difference(&self, other: &Self) -> Self {
        if other.is_empty() {
            return self.clone();
        }
        Self::from_words(self.0.len(), |index| self.word(index) & !other.word(index))
    }

    /// Whether this has a flag within `mask` that `other` lacks.
    pub(crate) fn exceeds_within(&self, other: &Self, mask: &Self) -> bool {
        let mut words = self.0.iter().zip(mask.0.iter()).enumerate();
        words.any(|(index, (ours, mask))| ours & mask & !other.word(index) != 0)
    }
}

fn trim(words: &mut Vec<u64>) {
    while words.last() == Some(&0) {
        words.pop();
    }
}

/// How the flags have changed since the entry of a function.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct Changes {
    /// The flags that may have been set since.
    pub(crate) set: FlagVector,
    /// The flags whose values at the entry no longer count.
    pub(crate) cleared: FlagVector,
}

impl Changes {
    /// The flags of a field, given all flags at the entry.
    pub(crate) fn get(&self, field: FieldId, entry: &FlagVector) -> Flags {
        self.set.get(field) | (entry.get(field) - self.cleared.get(field))
    }

    /// The same for all fields.
    pub(crate) fn applied_to(&self, entry: &FlagVector) -> FlagVector {
        entry.difference(&self.cleared).union(&self.set)
    }

    pub(crate) fn add(&mut self, field: FieldId, flags: Flags) {
        self.set.add(field, flags);
    }

    pub(crate) fn remove(&mut self, field: FieldId, flags: Flags) {
        self.set.set(field, self.set.get(field) - flags);
        self.cleared.add(field, flags);
    }

    /// A strong update.
    pub(crate) fn assign(&mut self, field: FieldId, flags: Flags) {
        self.set.set(field, flags);
        self.cleared.set(field, Flags::all());
    }

    pub(crate) fn join(&self, other: &Self) -> Self {
        Self { set: self.set.union(&other.set), cleared: self.cleared.intersection(&other.cleared) }
    }

    /// These changes, followed by `later` ones.
    pub(crate) fn then(&self, later: &Self) -> Self {
        Self { set: later.applied_to(&self.set), cleared: self.cleared.union(&later.cleared) }
    }
}
