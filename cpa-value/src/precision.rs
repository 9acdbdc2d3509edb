// SPDX-License-Identifier: Apache-2.0
//! Precisions: the tracked lvalues (Beyer and Löwe, 2013, section 3).
//!
//! ARG nodes inherit their precision, so a refinement affects only the subtree of its pivot.

use std::rc::Rc;

use fixedbitset::FixedBitSet;

use crate::lvalue::Slot;

/// A set of lvalues, as a bit set of their slot numbers.
#[derive(Clone, Eq, Debug, Default)]
pub struct SlotSet(FixedBitSet);

impl PartialEq for SlotSet {
    /// Whether both sets have the same slots. Ignores the capacity, unlike the equality of bit
    /// sets.
    fn eq(&self, other: &Self) -> bool {
        self.0.is_subset(&other.0) && other.0.is_subset(&self.0)
    }
}

impl SlotSet {
    pub(crate) fn insert(&mut self, slot: Slot) {
        self.0.grow_and_insert(slot.0 as usize);
    }

    /// Removes a slot that is in the set.
    pub(crate) fn remove(&mut self, slot: Slot) {
        self.0.remove(slot.0 as usize);
    }

    pub(crate) fn extend(&mut self, other: &SlotSet) {
        self.0.union_with(&other.0);
    }

    /// The slots in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = Slot> + '_ {
        self.0.ones().map(|slot| Slot(slot as u32))
    }
}

impl FromIterator<Slot> for SlotSet {
    fn from_iter<I: IntoIterator<Item = Slot>>(slots: I) -> Self {
        Self(slots.into_iter().map(|slot| slot.0 as usize).collect())
    }
}

/// The lvalues that the analysis tracks.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Precision {
    /// All variables and all memory are tracked.
    Full,
    /// One fixed set of lvalues is tracked at all locations.
    Everywhere(Rc<SlotSet>),
}

/// The lvalues that a step tracks.
#[derive(Clone, Copy, Debug)]
pub enum Tracked<'a> {
    /// All variables and all memory are tracked.
    All,
    /// The given lvalues.
    Set(&'a SlotSet),
}

impl Tracked<'_> {
    pub(crate) fn contains(self, slot: Slot) -> bool {
        match self {
            Tracked::All => true,
            Tracked::Set(set) => set.0.contains(slot.0 as usize),
        }
    }
}

impl Precision {
    /// The tracked lvalues.
    pub(crate) fn tracked(&self) -> Tracked<'_> {
        match self {
            Precision::Full => Tracked::All,
            Precision::Everywhere(set) => Tracked::Set(set),
        }
    }

    pub(crate) fn union(&self, other: &Precision) -> Precision {
        match (self, other) {
            (Precision::Full, _) | (_, Precision::Full) => Precision::Full,
            (Precision::Everywhere(one), Precision::Everywhere(two)) => {
                if two.0.is_subset(&one.0) {
                    return self.clone();
                }
                let mut set = (**one).clone();
                set.extend(two);
                Precision::Everywhere(Rc::new(set))
            }
        }
    }
}
