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

use cfa::FuncId;
use mem_invariants::Heap;
use mem_numbers::{Form, Purpose};
use mem_values::{Changes, FieldId, Flags, Values};
use serde::{Deserialize, Serialize};

use crate::cells::{Location, Places};
use crate::facts::{Fact, Lifetime, Outcome};
use crate::join::{Joined, Side};
use crate::state::{Cell, Object, ObjectIndex, Sharing, State, Value};
use crate::units::Import;

/// Which fields are owning is an unknown of the heap.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Ownership;

/// What an anchor may do with its object.
#[derive(Clone, Copy, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Permission {
    /// For a heap object, whether no owning field points to it.
    is_unowned: bool,
}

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
    fn owner(&self, heap: &mut Heap, object: ObjectIndex) -> Option<usize> {
        let points_to_it = |cell: &Cell| cell.value.object == Some(object);
        self.cells.iter().rposition(|cell| points_to_it(cell) && self.is_owner(heap, cell))
    }

    /// Takes `object` from its owning field, if the state has a cell for that field. Returns
    /// whether the object is now unowned.
    pub(crate) fn acquire(&mut self, heap: &mut Heap, object: ObjectIndex) -> bool {
        if !self.object(object).facts.ownership.is_unowned
            && let Some(at) = self.owner(heap, object)
        {
            self.make_dirty(heap, at);
        }
        let data = self.object(object);
        data.facts.ownership.is_unowned && !data.flags.intersects(Flags::WILD)
    }

    /// The index of the cell from which a store of `value` to `places` probably moves the pointer.
    /// Examples are `previous->next = node->next`, where both fields may be the same, and
    /// `list = first->next`, where the `overwritten` cell owns `first`.
    fn moved_from(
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
            own.iter().flat_map(|a| a.overlapped(places).map(move |b| (a, b))).peekable();
        if pairs.peek().is_some() {
            return (source.value.is_same(value) && pairs.all(|(a, b)| a.is_aligned_with(*b)))
                .then_some(at);
        }
        overwritten.filter(|old| old.value.object == Some(source.object)).map(|_| at)
    }

    /// Updates ownership when the pointer `value` is committed to `places`. If `value` is the start
    /// of an unowned object, an owning field takes the object; otherwise the fields become
    /// borrowing.
    fn hand_over(&mut self, heap: &mut Heap, value: &Value, places: &Places) {
        let Some(object) = value.object else { return };
        let data = *self.object(object);
        if !heap.has_ownable(data.targets) {
            return;
        }
        // A cursor could not be freed, and so must not take the object from the field that can.
        let offset = data.before.plus(1, &value.form).map(|offset| self.numbers.folded(&offset));
        let can_own = data.facts.ownership.is_unowned
            && !data.flags.intersects(Flags::WILD)
            && offset == Some(Form::ZERO);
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
                    self.object_mut(object).facts.ownership.is_unowned = false;
                }
            }
        }
    }
}

/// Takes an object in the first operand of a join from its owning field if the paired object in the
/// second operand is shared and unowned. The first node of a list needs this if a loop frees one
/// node after the other.
fn acquire_alike(heap: &mut Heap, sides: &mut [&mut State; 2], pairs: &[[Side; 2]]) {
    for pair in pairs {
        let [Some(one), Some(other)] = pair.map(Side::index) else { continue };
        let is_taken = |side: &State, index| {
            side.object(index).facts.ownership.is_unowned
                && side.object(index).sharing == Sharing::Shared
        };
        if is_taken(sides[1], other) {
            sides[0].acquire(heap, one);
        }
    }
}

/// Marks the objects of `result` as unowned that are unowned in both operands of the join. Each
/// object of an operand makes at most one object of the result unowned.
fn keep_unowned(
    heap: &Heap,
    sides: &[&mut State; 2],
    pairs: &[[Side; 2]],
    result: &mut State,
    purpose: Purpose,
) {
    let mut spent = Vec::new();
    for (index, pair) in result.indices().zip(pairs) {
        let is_unowned = |side: usize| {
            pair[side].index().is_some_and(|it| sides[side].object(it).facts.ownership.is_unowned)
        };
        if !is_unowned(0) && !is_unowned(1) {
            continue;
        }
        // A caller gives up the permissions of its arguments only.
        if purpose.is_interface()
            && result.frame().iter().all(|entry| entry.1.object != Some(index))
        {
            continue;
        }
        let object = result.object_mut(index);
        let own = (0..2).filter_map(|side| Some((side, pair[side].index()?)));
        let own = own.filter(|&(side, index)| heap.has_ownable(sides[side].object(index).targets));
        let is_available = |key: (usize, ObjectIndex)| {
            sides[key.0].object(key.1).facts.ownership.is_unowned && !spent.contains(&key)
        };
        object.facts.ownership.is_unowned =
            own.clone().next().is_some() && own.clone().all(is_available);
        if object.facts.ownership.is_unowned {
            spent.extend(own);
        }
    }
}

impl Ownership {
    /// Whether the objects of two anchors certainly differ.
    pub(crate) fn are_distinct(heap: &Heap, one: &Object, other: &Object) -> bool {
        one.facts.ownership.is_unowned
            && other.facts.ownership.is_unowned
            && !(one.flags | other.flags).intersects(Flags::WILD)
            && heap.sets.get(one.targets).iter().all(|target| heap.is_ownable(target.class))
    }

    /// `cell` is about to become dirty, and so gives up the object that it owns.
    pub(crate) fn before_dirtying(state: &mut State, heap: &mut Heap, cell: &Cell) {
        if let Some(owned) = cell.value.object.filter(|_| state.is_owner(heap, cell)) {
            state.announce_use(heap, cell.location());
            state.object_mut(owned).facts.ownership.is_unowned = true;
        }
    }

    /// A copy brings `values` to `field`. If they are moved, `source` is the field that they leave.
    pub(crate) fn on_field_copy(
        heap: &mut Heap,
        field: FieldId,
        values: &Values,
        source: Option<FieldId>,
    ) {
        if heap.has_ownable(values.hull.targets)
            && values.flags.contains(Flags::VALUE)
            && !source.is_some_and(|source| heap.is_owning(source))
        {
            heap.note_borrowing(field);
        }
    }

    /// Whether no owning field points to `object`.
    pub(crate) fn is_unowned(object: &Object) -> bool {
        object.facts.ownership.is_unowned
    }

    /// Whether `object` certainly differs from all other unowned heap objects, because it is
    /// unowned itself or a cell of the state owns it.
    pub(crate) fn is_accounted_for(state: &State, heap: &mut Heap, object: ObjectIndex) -> bool {
        let data = state.object(object);
        data.facts.ownership.is_unowned && !data.flags.intersects(Flags::WILD)
            || state.owner(heap, object).is_some()
    }

    /// Whether a callee, whose arguments are in the last frame, cannot reach `object`. Such an
    /// object is unowned, and of classes that no field borrows.
    pub(crate) fn is_out_of_reach(state: &State, heap: &mut Heap, object: ObjectIndex) -> bool {
        let data = state.object(object);
        if !data.facts.ownership.is_unowned
            || data.flags.intersects(Flags::WILD)
            || data.targets.is_empty()
        {
            return false;
        }
        let is_isolated = |heap: &mut Heap, class| {
            heap.is_ownable(class)
                && !heap.is_exposed(class)
                && !heap.is_contended(class)
                && heap.holders(class).into_iter().all(|holder| heap.is_owning(holder))
        };
        let mut arguments = state.frame().iter().filter_map(|entry| entry.1.object);
        Arc::clone(heap.sets.get(data.targets)).iter().all(|it| is_isolated(heap, it.class))
            && arguments.all(|argument| state.is_apart_from(heap, argument, object))
    }

    /// Treats the store of `value` to `places` as a move, and returns where it moves from. That
    /// cell survives the store. `old` is the index of the overwritten cell.
    pub(crate) fn move_pointer(
        state: &mut State,
        heap: &mut Heap,
        value: &Value,
        old: Option<usize>,
        places: &Places,
    ) -> Option<Location> {
        let origin = state.moved_from(heap, value, old.map(|at| state.cells[at]), places);
        let origin = origin.filter(|&at| Some(at) != old)?;
        // The overwritten cell must give up its object before another dirty cell may cover it.
        old.into_iter().for_each(|at| state.make_dirty(heap, at));
        state.cells[origin].is_dirty = true;
        state.object_mut(value.object?).facts.ownership.is_unowned = true;
        Some(state.cells[origin].location())
    }
}

impl Fact for Ownership {
    /// The creator keeps its permissions.
    fn on_new_thread(state: &mut State, _: &Heap) {
        state.objects.iter_mut().for_each(|object| object.facts.ownership.is_unowned = false);
    }

    #[inline(always)]
    fn on_lifetime(state: &mut State, heap: &mut Heap, event: Lifetime) {
        if let Lifetime::Birth(object, _) = event {
            state.object_mut(object).facts.ownership.is_unowned = heap.has_fields();
        }
    }

    fn on_unification(state: &mut State, kept: ObjectIndex, other: ObjectIndex, _: &Form) {
        state.object_mut(kept).facts.ownership.is_unowned |=
            std::mem::take(&mut state.object_mut(other).facts.ownership.is_unowned);
    }

    fn before_commit(state: &mut State, heap: &mut Heap, cell: &Cell, places: &Places, _: &Values) {
        state.hand_over(heap, &cell.value, places);
    }

    fn export(state: &State, _: &mut Heap, entry: &mut State, _: &mut Changes) {
        for (index, object) in state.indices().zip(&mut entry.objects) {
            object.facts.ownership.is_unowned &=
                state.frame().iter().any(|it| it.1.object == Some(index));
        }
    }

    fn on_call(caller: &mut State, _: &Heap, _: FuncId, entry: Option<&State>) {
        let Some(entry) = entry else { return };
        for &(param, value) in entry.frame() {
            // The callee has got the permission, and may return it.
            if value.object.is_some_and(|object| entry.object(object).facts.ownership.is_unowned)
                && let Some(argument) = caller.local(param).and_then(|argument| argument.object)
            {
                caller.object_mut(argument).facts.ownership.is_unowned = false;
            }
        }
    }

    fn import_arguments(import: &mut Import<'_>) -> Outcome {
        for (own, theirs) in import.exit.objects.iter().zip(&import.objects) {
            if let Some((theirs, _)) = *theirs {
                import.caller.object_mut(theirs).facts.ownership.is_unowned |=
                    own.facts.ownership.is_unowned;
            }
        }
        Ok(())
    }

    fn around_commits(
        joined: &mut Joined<'_, '_>,
        heap: &mut Heap,
        proceed: impl FnOnce(&mut Joined<'_, '_>, &mut Heap),
    ) {
        if matches!(joined.purpose, Purpose::Widen(_) | Purpose::Inclusion(false)) {
            acquire_alike(heap, joined.sides, joined.pairs);
        }
        proceed(joined, heap);
        keep_unowned(heap, joined.sides, joined.pairs, joined.result, joined.purpose);
    }
}
