// SPDX-License-Identifier: Apache-2.0
//! Points-to sets that are cheap to copy.
//!
//! Most pointers have no object or one, and the others have few different sets between them. So a set is
//! shared where it is copied, and a union reuses an operand that includes the other.

use std::sync::Arc;

use fixedbitset::{Block, FixedBitSet};

/// The index of the first real abstract object. Lower indices stand for invalid, null and unknown
/// pointers, which have no known object.
pub(super) const FIRST_OBJECT: usize = 3;

const BLOCK_BITS: usize = Block::BITS as usize;

/// A set of indices into [`Provenance::objects`](super::Provenance::objects).
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ObjectSet {
    /// Whether the set contains each index below [`FIRST_OBJECT`], that is, the invalid, null and
    /// unknown pointers. These members are stored separately because they change more often than
    /// the others.
    absent: [bool; FIRST_OBJECT],
    objects: Objects,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
enum Objects {
    #[default]
    None,
    One(usize),
    /// At least two members. The bit set ends with its greatest member, so equal sets have equal
    /// representations.
    Many(Arc<FixedBitSet>),
}

impl ObjectSet {
    /// The set with one member.
    pub(super) fn of(object: usize) -> Self {
        let mut set = Self::default();
        set.insert(object);
        set
    }

    /// Adds a member, and returns whether it is new.
    pub(super) fn insert(&mut self, object: usize) -> bool {
        if self.contains(object) {
            return false;
        }
        match &mut self.objects {
            _ if object < FIRST_OBJECT => self.absent[object] = true,
            Objects::None => self.objects = Objects::One(object),
            Objects::One(first) => {
                self.objects = Objects::Many(Arc::new(FixedBitSet::from_iter([*first, object])));
            }
            Objects::Many(all) => Arc::make_mut(all).grow_and_insert(object),
        }
        true
    }

    /// Adds the members of another set, and returns whether any is new.
    pub fn union_with(&mut self, other: &Self) -> bool {
        let before = self.absent;
        self.absent = std::array::from_fn(|at| before[at] || other.absent[at]);
        let has_new_object = match (&mut self.objects, &other.objects) {
            (_, Objects::None) => false,
            (_, &Objects::One(object)) => self.insert(object),
            (Objects::Many(own), Objects::Many(others)) => unite(own, others),
            (_, Objects::Many(_)) => {
                if let Objects::One(own) =
                    std::mem::replace(&mut self.objects, other.objects.clone())
                {
                    self.insert(own);
                }
                true
            }
        };
        has_new_object || self.absent != before
    }

    /// Whether the set contains `object`.
    pub fn contains(&self, object: usize) -> bool {
        match &self.objects {
            _ if object < FIRST_OBJECT => self.absent[object],
            Objects::None => false,
            Objects::One(own) => *own == object,
            Objects::Many(all) => all.contains(object),
        }
    }

    /// The members that are not in a bit set, and the bit set with the others.
    fn parts(&self) -> (impl Iterator<Item = usize>, Option<&FixedBitSet>) {
        let (one, many) = match &self.objects {
            Objects::None => (None, None),
            Objects::One(object) => (Some(*object), None),
            Objects::Many(all) => (None, Some(&**all)),
        };
        ((0..FIRST_OBJECT).filter(|&at| self.absent[at]).chain(one), many)
    }

    /// The members in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = usize> {
        let (few, many) = self.parts();
        few.chain(many.into_iter().flat_map(FixedBitSet::ones))
    }

    /// The members that are also in `mask`, in ascending order. For speed, the sets are intersected
    /// a machine word at a time.
    pub fn among(&self, mask: &FixedBitSet) -> impl Iterator<Item = usize> {
        let (few, many) = self.parts();
        let blocks = many.map_or(&[][..], FixedBitSet::as_slice).iter().zip(mask.as_slice());
        let common =
            blocks.map(|(own, mask)| own & mask).enumerate().filter(|&(_, bits)| bits != 0);
        let members = common.flat_map(|(at, bits)| {
            let without_lowest = |&bits: &Block| Some(bits & (bits - 1)).filter(|&rest| rest != 0);
            std::iter::successors(Some(bits), without_lowest)
                .map(move |bits| at * BLOCK_BITS + bits.trailing_zeros() as usize)
        });
        few.filter(|&object| mask.contains(object)).chain(members)
    }

    /// Whether a `mask` has none of the members.
    pub fn is_disjoint(&self, mask: &FixedBitSet) -> bool {
        let (mut few, many) = self.parts();
        !few.any(|object| mask.contains(object)) && many.is_none_or(|all| all.is_disjoint(mask))
    }
}

/// Adds `others` to `own`, and returns whether `own` has grown.
fn unite(own: &mut Arc<FixedBitSet>, others: &Arc<FixedBitSet>) -> bool {
    if Arc::ptr_eq(own, others) {
        return false;
    }
    let grows = !others.is_subset(own);
    if own.is_subset(others) {
        *own = Arc::clone(others);
    } else if grows {
        Arc::make_mut(own).union_with(others);
    }
    grows
}

#[cfg(test)]
mod tests {
    use itertools::{Itertools, iproduct};

    use super::*;

    fn set_of(members: &[usize]) -> ObjectSet {
        let mut set = ObjectSet::default();
        members.iter().for_each(|&object| _ = set.insert(object));
        set
    }

    #[test]
    fn it_agrees_with_lists_on_all_pairs_of_small_sets() {
        let lists = Vec::from_iter([0, 2, 3, 63, 64, 200].into_iter().powerset());
        for (one, other) in iproduct!(&lists, &lists) {
            let both = Vec::from_iter(one.iter().merge(other).dedup().copied());
            let common = Vec::from_iter(one.iter().copied().filter(|it| other.contains(it)));
            let (original, mask) = (set_of(one), other.iter().copied().collect());
            let mut union = original.clone();
            assert_eq!(union.union_with(&set_of(other)), both != *one);
            assert_eq!(union, set_of(&both));
            assert_eq!(Vec::from_iter(original.iter()), *one);
            assert_eq!(Vec::from_iter(original.among(&mask)), common);
            assert_eq!(original.is_disjoint(&mask), common.is_empty());
        }
    }
}
