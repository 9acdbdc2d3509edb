// SPDX-License-Identifier: Apache-2.0
//! Arrays whose last element is zero: `argv`, and static tables such as `{ {"-a", 1}, {0, 0} }`.
//!
//! An element that is not zero is not the last one, which bounds `for (i = 0; table[i].name; i++)`.

use cfa::Scope;
use mem_invariants::Heap;
use mem_numbers::{Form, Infeasible};
use mem_values::{FieldId, Flags, Place, Values};
use serde::{Deserialize, Serialize};

use crate::cells::{Block, Location, Places};
use crate::facts::{Fact, Outcome, Overwrite};
use crate::state::{Cell, ObjectIndex, State, Value};

/// All data of this fact is in the flags.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Sentinels;

impl State {
    /// Given that `cell` is nonzero, assumes that its offset differs from that of the zero element
    /// (sentinel) that ends its array, such as the null pointer that ends `argv`.
    fn exclude_sentinel(&mut self, heap: &mut Heap, cell: &Cell) -> Result<(), Infeasible> {
        let object = *self.object(cell.object);
        if cell.is_dirty
            || !object.flags.is_empty()
            || object.is_conditional
            || object.pending.is_some()
        {
            return Ok(());
        }
        let has_vector =
            heap.sets.only_class(object.targets).is_some_and(|it| heap.class(it).is_vector);
        if !has_vector
            && (cell.offset.as_constant().is_some() && object.before.as_constant().is_some())
        {
            return Ok(());
        }
        let mut common = None;
        for place in self.places_of(heap, cell) {
            let Some(distance) = self.sentinel_of(heap, place) else { return Ok(()) };
            if *common.get_or_insert(distance) != distance {
                return Ok(());
            }
        }
        let excess = cell.offset.minus(&object.room).zip(common);
        excess.map_or(Ok(()), |(excess, distance)| {
            self.numbers.assume_nonzero(&excess.shifted(distance))
        })
    }

    /// The distance from the end of an object to the last element of `place`, if that element is
    /// certainly zero.
    fn sentinel_of(&self, heap: &mut Heap, place: Place) -> Option<i128> {
        let (class, word) = (place.class, i64::from(heap.word.bits / 8));
        if heap.class(class).is_vector {
            let status = heap.status(class);
            let is_intact = !self.flags_of(heap, status).contains(Flags::NO_TERMINATOR);
            return (is_intact && place.bytes == word).then_some(word.into());
        }
        let object = &heap.module().objects[heap.class(class).declared()?.index()];
        let size = object.size as i64;
        if object.scope != Scope::Global || place.stride < 2 || place.run > 1 {
            return None;
        }
        let last = place.first + (size - place.bytes - place.first) / place.stride * place.stride;
        let [first, last] = [place.first, last].map(|at| Place::scalar(class, at, place.bytes));
        // Other arrays are not worth a field for their last element.
        let is_table = heap.fixed_values(first).flags != Flags::ZERO
            && heap.fixed_values(last).flags == Flags::ZERO;
        let may_be_dirty = |cell: &Cell| {
            cell.is_dirty && heap.sets.has_class(self.object(cell.object).targets, class)
        };
        (is_table
            && !self.cells.iter().any(may_be_dirty)
            && self.values_at(heap, last).0.flags == Flags::ZERO)
            .then_some((size - last.first).into())
    }

    /// Whether some bytes certainly lie before the last word of an object.
    fn precedes_last_word(
        &self,
        heap: &Heap,
        object: ObjectIndex,
        (offset, bytes): (&Form, &Form),
    ) -> bool {
        let last = self.object(object).room.shifted(-i128::from(heap.word.bits / 8));
        offset.plus(1, bytes).is_some_and(|end| self.numbers.is_at_most(&end, &last))
    }

    /// If a write of `range` (offset and length) in `object` may hit the null pointer that ends
    /// `argv`, records that `argv` may be unterminated. `places` must cover the range.
    fn overwrite_sentinel(
        &mut self,
        heap: &mut Heap,
        object: ObjectIndex,
        range: (&Form, &Form),
        places: &Places,
    ) {
        for place in places {
            if heap.class(place.class).is_vector && !self.precedes_last_word(heap, object, range) {
                let status = heap.status(place.class);
                self.add_flags(heap, status, Flags::NO_TERMINATOR);
            }
        }
    }
}

impl Fact for Sentinels {
    fn narrow_field(
        state: &State,
        heap: &mut Heap,
        location: Location,
        place: Place,
        field: FieldId,
        values: &mut Values,
    ) {
        let Block { object, offset, length } = location.block();
        if heap.class(place.class).is_vector
            && state.precedes_last_word(heap, object, (&offset, &length))
        {
            values.flags = state.flags_of(heap, field);
        }
    }

    fn on_cell_known(state: &mut State, heap: &mut Heap, cell: &Cell) -> Outcome {
        let Value { object, ref form, ty, .. } = cell.value;
        // Only a member of a structure can be a sentinel that is no terminator.
        if state.is_nonzero_character(&cell.value) && cell.offset.content() < 2 {
            return Ok(());
        }
        let is_nonzero = match object {
            Some(_) => !state.pointer_flags(&cell.value).intersects(Flags::NO_OBJECT),
            None => state.numbers.excludes_zero(form) && state.numbers.interval(form).fits(ty),
        };
        if is_nonzero { state.exclude_sentinel(heap, cell) } else { Ok(()) }
    }

    fn before_write(state: &mut State, heap: &mut Heap, write: &Overwrite<'_>) {
        let Block { object, offset, length } = &write.block;
        state.overwrite_sentinel(heap, *object, (offset, length), write.places);
    }
}
