// SPDX-License-Identifier: Apache-2.0
//! What the invariants of fields say about the strings in an object.

use std::sync::Arc;

use mem_invariants::Heap;
use mem_numbers::Form;
use mem_values::{Class, Flags, Layers, Offsets, Place, Target};
use numeric::Interval;

use crate::state::{ObjectIndex, State};

impl State {
    /// Whether the fields describe the strings in the object at `index`.
    pub(super) fn has_known_strings(&self, heap: &Heap, index: ObjectIndex) -> bool {
        let object = self.object(index);
        heap.layers.contains(Layers::STRINGS)
            && !object.targets.is_empty()
            && !object.flags.contains(Flags::SUPERSEDED)
    }

    /// Whether the last byte of `object` is zero, whatever its class is.
    pub(super) fn has_final_zero(&self, heap: &mut Heap, object: ObjectIndex) -> bool {
        let targets = Arc::clone(heap.sets.get(self.object(object).targets));
        targets.iter().all(|target| self.ends_with_zero(heap, object, target.class))
    }

    /// Records that the analysis relies on a terminator at or after `offset` in `object`, so that all
    /// writes from there on are noted in the fields.
    pub(super) fn watch_terminator(&self, heap: &mut Heap, object: ObjectIndex, offset: &Form) {
        let least = self.numbers.interval(offset).low;
        for target in Arc::clone(heap.sets.get(self.object(object).targets)).iter() {
            heap.note_terminator(target.class, target.offsets.range.low.saturating_add(least));
        }
    }

    /// The greatest length of the string at `offset` in `object`, if the fields show that the string ends.
    pub(super) fn longest_string(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
    ) -> Option<i128> {
        let first = heap.sets.get(self.object(object).targets).first()?.class;
        if heap.member_texts(first).is_empty()
            && !heap.is_text(first)
            && !heap.class(first).is_fixed
            && !heap.has_strings(first)
        {
            return None;
        }
        let targets = self.targets_at(heap, object, offset);
        let mut longest = None;
        for target in Arc::clone(heap.sets.get(targets)).iter() {
            let own = self.longest_in_member(heap, object, target).or_else(|| {
                let (size, offsets) = (heap.size(target.class), target.offsets.range);
                let has_end = offsets.leq(Interval::new(0, size.low - 1))
                    && self.ends_with_zero(heap, object, target.class)
                    || self.starts_string(heap, object, target);
                has_end.then(|| (size.high - 1 - offsets.low).max(0))
            })?;
            longest = longest.max(Some(own));
        }
        longest
    }

    /// Whether a target of `object` is the start of an object that has a terminator.
    fn starts_string(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        &Target { class, offsets }: &Target,
    ) -> bool {
        if offsets != Offsets::constant(0)
            || !heap.has_status_of_text(class)
            || self.object(object).is_private()
            || !heap.is_text(class) && !heap.may_hit_terminator(Place::scalar(class, 0, 1))
            || !heap.member_texts(class).is_empty()
        {
            return false;
        }
        // From now on, all writes to it are noted in its status.
        heap.note_terminator(class, 0);
        let status = heap.status(class);
        !self.flags_of(heap, status).contains(Flags::NO_TERMINATOR)
    }

    /// Whether `object` holds an array of characters and ends with a zero, if it is of `class`.
    fn ends_with_zero(&self, heap: &mut Heap, object: ObjectIndex, class: Class) -> bool {
        if heap.class(class).is_fixed {
            return heap.is_fixed_string(class);
        }
        let Some(size @ 1..) = heap.size(class).as_constant() else { return false };
        let reaches_end = |&field: &mem_values::FieldId| {
            let place = heap.field(field).place;
            place.stride == 1 && place.bytes == 1 && i128::from(place.last) + 2 >= size
        };
        !heap.class(class).ends_with_null
            && heap.class(class).fields.iter().any(reaches_end)
            && self.is_always_zero(heap, object, Place::scalar(class, size as i64 - 1, 1))
    }

    /// Whether the fields show that `object` has zeros at `place`, if it is of the class of that place.
    pub(super) fn is_always_zero(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        place: Place,
    ) -> bool {
        if self.object(object).pending.is_some()
            || heap.size(place.class).low < place.end().into()
            || self.values_at(heap, place).0.flags != Flags::ZERO
        {
            return false;
        }
        !self.cells.iter().any(|cell| {
            cell.is_dirty
                && cell.value.as_constant() != Some(0)
                && self.may_alias(heap, cell.object, object)
                && self.places_of(heap, cell).iter().any(|own| own.overlaps(place))
        })
    }
}
