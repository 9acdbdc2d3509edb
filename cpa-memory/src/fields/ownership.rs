// SPDX-License-Identifier: Apache-2.0
//! Fields that own their objects, so that `free` marks no other field (Heine and Lam, 2003).
//!
//! Each field is *owning* until it is found to be *borrowing*. At most one owning field of all live objects
//! points to an object on the heap, where a field under a dirty cell does not count. An object of a state
//! is *unowned* if none does. That is a permission, which only one object of all active states has:
//!
//! ```c
//! struct node *first = list;   // a clean cell of `list` owns it
//! list = first->next;          // that cell is gone, so `first` is unowned
//! free(first);                 // marks only the borrowing fields
//! ```
//!
//! The commit of a pointer uses up the permission. Without one, it makes its field borrowing.

use std::sync::Arc;

use mem_numbers::form::Form;
use mem_unknowns::Heap;
use mem_values::flags::Flags;

use crate::cells::Places;
use crate::state::{Cell, ObjectIndex, State, Value};

impl State {
    /// Whether a cell is the one owning field that points to the object of its value.
    fn is_owner(&self, heap: &mut Heap, cell: &Cell) -> bool {
        let (holder, Some(owned)) = (self.object(cell.object), cell.value.object) else {
            return false;
        };
        if cell.is_dirty
            || !(holder.flags - Flags::SUPERSEDED).is_empty()
            || holder.is_conditional
            || self.object(owned).flags.intersects(Flags::WILD)
            || !heap.has_ownable(self.object(owned).targets)
        {
            return false;
        }
        let places = self.places_of(heap, cell);
        let is_in_owning_field =
            |&place| heap.known_field(place).is_some_and(|it| heap.is_owning(it));
        places.iter().all(is_in_owning_field) && !self.may_be_covered(heap, cell)
    }

    /// The index of the clean cell in an owning field that points to `object`, if the state has
    /// one.
    pub(super) fn owner(&self, heap: &mut Heap, object: ObjectIndex) -> Option<usize> {
        let points_to_it = |cell: &Cell| cell.value.object == Some(object);
        self.cells.iter().rposition(|cell| points_to_it(cell) && self.is_owner(heap, cell))
    }

    /// Makes the cell at index `at` dirty. An object that the cell has owned becomes unowned.
    pub(crate) fn make_dirty(&mut self, heap: &mut Heap, at: usize) {
        let cell = self.cells[at];
        if let Some(owned) = cell.value.object.filter(|_| self.is_owner(heap, &cell)) {
            self.announce_use(heap, cell.location());
            self.object_mut(owned).is_unowned = true;
        }
        self.cells[at].is_dirty = true;
    }

    /// Takes `object` from its owning field, if the state has a cell for that field. Returns
    /// whether the object is now unowned.
    pub(crate) fn acquire(&mut self, heap: &mut Heap, object: ObjectIndex) -> bool {
        if !self.object(object).is_unowned
            && let Some(at) = self.owner(heap, object)
        {
            self.make_dirty(heap, at);
        }
        let data = self.object(object);
        data.is_unowned && !data.flags.intersects(Flags::WILD)
    }

    /// Whether `object` certainly differs from all other unowned heap objects, because it is
    /// unowned itself or a cell of the state owns it.
    pub(super) fn is_accounted_for(&self, heap: &mut Heap, object: ObjectIndex) -> bool {
        let data = self.object(object);
        data.is_unowned && !data.flags.intersects(Flags::WILD) || self.owner(heap, object).is_some()
    }

    /// The index of the cell from which a store of `value` to `places` probably moves the pointer.
    /// Examples are `previous->next = node->next`, where both fields may be the same, and
    /// `list = first->next`, where the `overwritten` cell owns `first`.
    pub(crate) fn moved_from(
        &self,
        heap: &mut Heap,
        value: &Value,
        overwritten: Option<Cell>,
        places: &Places,
    ) -> Option<usize> {
        let at = self.owner(heap, value.object?)?;
        let source = &self.cells[at];
        let own = self.places_of(heap, source);
        let mut pairs =
            itertools::iproduct!(&own, places).filter(|(a, b)| a.overlaps(**b)).peekable();
        if pairs.peek().is_some() {
            return (source.value.is_same(value) && pairs.all(|(a, b)| a.is_aligned_with(*b)))
                .then_some(at);
        }
        overwritten.filter(|old| old.value.object == Some(source.object)).map(|_| at)
    }

    /// Updates ownership when the pointer `value` is committed to `places`. If `value` is the start
    /// of an unowned object, an owning field takes the object; otherwise the fields become
    /// borrowing.
    pub(super) fn hand_over(&mut self, heap: &mut Heap, value: &Value, places: &Places) {
        let Some(object) = value.object else { return };
        let data = *self.object(object);
        if !heap.has_ownable(data.targets) {
            return;
        }
        // A cursor could not be freed, and so must not take the object from the field that can.
        let offset = data.before.plus(1, &value.form).map(|offset| self.numbers.folded(&offset));
        let can_own =
            data.is_unowned && !data.flags.intersects(Flags::WILD) && offset == Some(Form::ZERO);
        for &place in places {
            if heap.class(place.class).is_fixed {
                continue;
            }
            for field in heap.fields_over(place) {
                if !heap.field(field).place.is_aligned_with(place) {
                    continue;
                }
                if !can_own {
                    heap.note_borrowing(field);
                } else if heap.is_owning(field) {
                    self.object_mut(object).is_unowned = false;
                }
            }
        }
    }

    /// The objects that a callee cannot reach, given its arguments in the last frame. Such objects
    /// are private, or else unowned and of classes that no field borrows.
    pub(crate) fn out_of_reach(&self, heap: &mut Heap) -> Vec<ObjectIndex> {
        let arguments = Vec::from_iter(self.frame().iter().filter_map(|entry| entry.1.object));
        let is_out_of_reach = |&index: &ObjectIndex| {
            let object = self.object(index);
            if object.is_private() || !object.is_unowned || object.flags.intersects(Flags::WILD) {
                return object.is_private();
            }
            let is_isolated = |heap: &mut Heap, class| {
                heap.is_ownable(class)
                    && !heap.is_exposed(class)
                    && !heap.is_contended(class)
                    && heap.holders(class).into_iter().all(|holder| heap.is_owning(holder))
            };
            !object.targets.is_empty()
                && Arc::clone(heap.sets.get(object.targets))
                    .iter()
                    .all(|it| is_isolated(heap, it.class))
                && arguments.iter().all(|&argument| self.is_apart_from(heap, argument, index))
        };
        self.indices().filter(is_out_of_reach).collect()
    }

    /// Whether `object` certainly differs from the object `unowned`, which no field owns.
    pub(crate) fn is_apart_from(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        unowned: ObjectIndex,
    ) -> bool {
        object != unowned
            && (!self.may_alias(heap, object, unowned) || self.is_accounted_for(heap, object))
    }
}
