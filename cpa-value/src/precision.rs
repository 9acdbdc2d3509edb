// SPDX-License-Identifier: Apache-2.0
//! Precisions: the tracked lvalues, globally or per location.
//!
//! ARG nodes inherit their precision, so a refinement affects only the subtree of its pivot. A
//! global precision needs fewer refinements, a local one fewer states (Beyer and Löwe, 2013,
//! section 3).

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::NodeId;
use fixedbitset::FixedBitSet;

use crate::lvalue::Slot;

/// A set of slots.
#[derive(Clone, Eq, Debug, Default)]
pub struct SlotSet(FixedBitSet);

impl PartialEq for SlotSet {
    /// Ignores the capacity, unlike the equality of bit sets.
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

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_clear()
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
    /// Everything.
    Full,
    /// The same lvalues at all locations.
    Everywhere(Rc<SlotSet>),
    /// A set of lvalues per location.
    Located(Rc<BTreeMap<NodeId, SlotSet>>),
}

/// The lvalues tracked at one location.
#[derive(Clone, Copy, Debug)]
pub enum Tracked<'a> {
    /// Everything.
    All,
    /// Nothing.
    Nothing,
    /// The given lvalues.
    Set(&'a SlotSet),
}

impl Tracked<'_> {
    pub(crate) fn contains(self, slot: Slot) -> bool {
        match self {
            Tracked::All => true,
            Tracked::Nothing => false,
            Tracked::Set(set) => set.0.contains(slot.0 as usize),
        }
    }
}

impl Precision {
    /// The lvalues tracked at one location.
    pub fn at(&self, node: NodeId) -> Tracked<'_> {
        match self {
            Precision::Full => Tracked::All,
            Precision::Everywhere(set) => Tracked::Set(set),
            Precision::Located(map) => map.get(&node).map_or(Tracked::Nothing, Tracked::Set),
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
            (Precision::Located(one), Precision::Located(two)) => {
                if Rc::ptr_eq(one, two) {
                    return self.clone();
                }
                let mut map = (**one).clone();
                for (&node, set) in two.iter() {
                    map.entry(node).or_default().extend(set);
                }
                Precision::Located(Rc::new(map))
            }
            // An analysis uses one kind only.
            (Precision::Everywhere(_), Precision::Located(_))
            | (Precision::Located(_), Precision::Everywhere(_)) => Precision::Full,
        }
    }
}
