// SPDX-License-Identifier: Apache-2.0
//! Relations between two pointer fields: `start <= cursor` and `cursor <= end`, within one object.
//!
//! If both fields of such a relation are not null, they point into the same object, and their distance is
//! bounded. Its bound `if_null` says whether one may be null without the other.

use mem_invariants::Heap;
use mem_numbers::{FAR, Form, HUGE, Infeasible};
use mem_values::{Bound, Bounds, Flags};
use num_integer::gcd;
use numeric::Interval;

use crate::cells::Location;
use crate::state::{Cell, State, Value};

impl State {
    /// The bounds of a relation between two pointer fields, for an object in which the fields hold
    /// `pointers`.
    pub(super) fn bounds_of_cursors(&mut self, heap: &mut Heap, pointers: [Value; 2]) -> Bounds {
        let pointers @ [lesser, greater] = pointers.map(|pointer| self.resolved(pointer));
        let distance = match (lesser.object, greater.object) {
            (Some(one), Some(other))
                if one == other && !lesser.is_displaced && !greater.is_displaced =>
            {
                lesser.form.minus(&greater.form)
            }
            (Some(one), Some(other)) => self.distance(heap, pointers, [one, other]),
            _ => None,
        };
        match distance {
            Some(distance) => {
                let excess = match self.numbers.greatest(&distance) {
                    most @ ..=0 => Bound::AtMost(most),
                    _ => Bound::Unbounded,
                };
                Bounds { excess, ..Bounds::VACUOUS }
            }
            None => {
                let [lesser, greater] = pointers.map(|pointer| self.abstracted(heap, &pointer));
                Bounds::of_cursors([&lesser, &greater])
            }
        }
    }

    /// Whether, at a commit, the pointer in `lesser` seems to be a cursor that stays below
    /// `greater`, or the start of the cursor `greater`.
    pub(super) fn is_likely_cursor(&self, [lesser, greater]: [Cell; 2]) -> bool {
        let is_other_position = |cell: &Cell| {
            cell.object == lesser.object
                && cell.value.object == lesser.value.object
                && cell.value.form != lesser.value.form
        };
        // Two equal pointers alone are more often the ends of a list.
        lesser.value.object.is_some()
            && lesser.value.object == greater.value.object
            && lesser.is_dirty
            && greater.is_dirty
            && self.cells.iter().any(is_other_position)
            && self.numbers.is_at_most(&lesser.value.form, &greater.value.form)
    }

    /// Assumes the relation `bounds` between the pointers in the cells at `locations` (lesser,
    /// greater), if both cells are clean. `is_new` says which of them have just been loaded.
    pub(super) fn assume_cursors(
        &mut self,
        heap: &mut Heap,
        bounds: Bounds,
        locations: [Location; 2],
        is_new: [bool; 2],
    ) -> Result<(), Infeasible> {
        let [Some(first), Some(second)] = locations.map(|location| self.cell_at(location)) else {
            return Ok(());
        };
        let positions = [first, second];
        let pointers = positions.map(|at| self.resolved(self.cells[at].value));
        let flags = pointers.map(|pointer| self.pointer_flags(&pointer));
        if positions.iter().any(|&at| self.cells[at].is_dirty)
            || (flags[0] | flags[1]).intersects(Flags::UNDEFINED | Flags::WILD)
        {
            return Ok(());
        }
        let are_null_together = bounds.if_null == Bound::Vacuous;
        for (own, other) in [(0, 1), (1, 0)].into_iter().filter(|_| are_null_together) {
            if pointers[own].object.is_none() {
                return self.assume_null(pointers[other]);
            }
            if !flags[own].contains(Flags::ZERO) {
                self.assume_not_null(pointers[other])?;
            }
        }
        let ([Some(one), Some(other)], Bound::AtMost(most)) =
            (pointers.map(|it| it.object), bounds.excess)
        else {
            return Ok(());
        };
        if pointers.iter().any(|pointer| self.pointer_flags(pointer).contains(Flags::ZERO)) {
            if let Some(side) = (0..2).rfind(|&side| is_new[side]).filter(|_| are_null_together) {
                self.derive_cursor(positions[side], pointers[1 - side], [most, -most][side], side);
            }
            return Ok(());
        }
        if one != other {
            let is_better = self.object(other).declared.is_some()
                || self.object(one).before.as_constant().is_none()
                    && (is_new[0] || self.object(other).before.as_constant().is_some());
            self.unify(heap, if is_better { [other, one] } else { [one, other] });
        }
        let [lesser, greater] = positions.map(|at| self.cells[at]);
        if lesser.value.object != greater.value.object {
            return Ok(());
        }
        self.confine_cursor(heap, &lesser);
        self.confine_cursor(heap, &greater);
        lesser.value.object.into_iter().for_each(|object| self.limit_room(heap, object));
        self.numbers.assume_at_most(&lesser.value.form, &greater.value.form.shifted(most))
    }

    /// Replaces the newly loaded value of the cell at index `at` by a pointer into the object of
    /// `partner`, which may be null. The distance of the pointers is at most `limit` if `side` is
    /// 0, and at least `limit` if `side` is 1.
    fn derive_cursor(&mut self, at: usize, partner: Value, limit: i128, side: usize) {
        let (Some(own), Some(object)) = (self.cells[at].value.object, partner.object) else {
            return;
        };
        let (own, data) = (*self.object(own), *self.object(object));
        let start = data.before.plus(1, &partner.form);
        let Some(difference) = start.and_then(|start| own.before.minus(&start)) else { return };
        let stride = gcd(difference.content(), difference.constant).max(1);
        let steps = match side {
            0 => Interval::new(-FAR, limit.div_euclid(stride)),
            _ => Interval::new(-(-limit).div_euclid(stride), FAR),
        };
        let Some(form) = partner.form.plus(stride, &self.numbers.any_in(steps)) else { return };
        self.cells[at].value =
            Value { form, is_initialised: self.cells[at].value.is_initialised, ..partner };
        // The room of a pointer without an object must be able to satisfy it.
        if self.numbers.interval(&data.room).high > HUGE / 2 {
            let least = self.numbers.interval(&own.room).low;
            self.numbers.learn(data.room.minus(&form), Interval::at_least(least));
        }
    }

    /// Restricts the pointer in the clean `cell` to the offsets and the room that the invariants of
    /// its fields allow. The pointer must have an object.
    fn confine_cursor(&mut self, heap: &mut Heap, cell: &Cell) {
        let Some(object) = cell.value.object.map(|object| *self.object(object)) else { return };
        let hull = self.values_of(heap, cell).hull;
        if hull.targets.is_empty() {
            return;
        }
        let offset: Option<Form> = object.before.plus(1, &cell.value.form);
        self.numbers.learn(offset, Interval::at_least(heap.sets.offsets(hull.targets).range.low));
        if hull.room >= 0 {
            self.numbers.learn(object.room.minus(&cell.value.form), Interval::at_least(hull.room));
        }
    }
}
