// SPDX-License-Identifier: Apache-2.0
//! Where the objects of a class seem to have arrays. That only guides heuristics.

use mem_invariants::{Array, Heap};
use mem_numbers::Form;
use mem_values::{FieldId, Place};

use crate::state::{ObjectIndex, State, Value};

/// The field for an array of which the scalar `place` is an element, if one has been found.
pub(crate) fn array_at(heap: &Heap, place: Place) -> Option<FieldId> {
    heap.field(heap.known_field(place)?).overlapping().find(|&field| {
        let array = heap.field(field).place;
        !array.is_scalar() && array.run == 1 && array.is_aligned_with(place)
    })
}

impl State {
    /// Notes that the program subscripts `base` with a variable, for elements of `stride` bytes.
    pub(crate) fn note_subscript(&self, heap: &mut Heap, base: Value, stride: i128) {
        if (heap.tracks_shapes() || heap.tables.checks_initialisation && heap.has_fields())
            && let Some(object) = base.object
            && let Some(offset) = self.object(object).before.plus(1, &base.form)
            && let Some(first) = offset.as_constant()
        {
            for class in self.classes_of(heap, object) {
                heap.note_array(class, Array { first, stride });
            }
        }
    }

    /// The array that seems to have the byte at `offset` from the anchor of `object`.
    pub(crate) fn array_around(
        &self,
        heap: &Heap,
        object: ObjectIndex,
        offset: &Form,
    ) -> Option<Array> {
        let data = self.object(object);
        let before = data.before.as_constant()?;
        let least = self.numbers.interval(offset).low.max(-before);
        let targets = heap.sets.get(data.targets).iter();
        let arrays = targets.flat_map(|target| &heap.class(target.class).arrays);
        let arrays = arrays.map(|array| Array { first: array.first - before, ..*array });
        arrays.filter(|array| array.first <= least).max_by_key(|array| array.first)
    }
}
