// SPDX-License-Identifier: Apache-2.0
//! Templates for pointers and their objects.

use itertools::Itertools;

use super::motions::Direction;
use super::{Instances, Origin};
use crate::formula::Formula;
use crate::vocabulary::{QuantityId, Scan, Vocabulary};

/// The subjects that are pointers, with their terms.
fn pointers<T: Copy>(vocabulary: &Vocabulary<T>) -> impl Iterator<Item = (QuantityId, T)> + Clone {
    let found = vocabulary.subjects().filter(|(_, quantity)| quantity.is_pointer);
    found.map(|(id, quantity)| (id, quantity.atom.term))
}

impl<T: Copy + Eq> Instances<'_, T> {
    pub(super) fn not_null(&mut self) {
        for (id, pointer) in pointers(self.vocabulary) {
            self.add(Origin::Quantity(id), Formula::NotNull(pointer));
        }
    }

    pub(super) fn null_or_object(&mut self) {
        for (id, pointer) in pointers(self.vocabulary) {
            self.add(Origin::Quantity(id), Formula::NullOrObject(pointer));
        }
    }

    pub(super) fn in_bounds(&mut self) {
        for (id, pointer) in pointers(self.vocabulary) {
            // Offsets are unsigned, so a pointer before its object would seem to have risen.
            let has_no_other_bound = self.vocabulary.approaches_limit(id, Direction::Up);
            self.add(Origin::Quantity(id), Formula::InBounds(pointer)).is_reliable =
                has_no_other_bound;
        }
    }

    pub(super) fn same_objects(&mut self) {
        for [(id, pointer), (other_id, other)] in pointers(self.vocabulary).array_combinations() {
            self.add(Origin::Pair(id, other_id), Formula::SameObject(pointer, other));
        }
    }

    pub(super) fn rooms(&mut self) {
        for (id, pointer) in pointers(self.vocabulary) {
            for (count_id, count) in self.vocabulary.partners(id) {
                self.add(Origin::Pair(id, count_id), Formula::HasRoom(pointer, count.atom.term));
            }
        }
    }

    pub(super) fn sentinels(&mut self) {
        for &Scan { pointer, index, cursor, is_unconditional } in &self.vocabulary.scans {
            self.keeps_direction(cursor, is_unconditional);
            let readable = Formula::Readable(pointer, index);
            self.add(Origin::Quantity(cursor), readable).is_reliable = is_unconditional;
        }
    }
}
