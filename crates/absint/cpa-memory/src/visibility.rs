// SPDX-License-Identifier: Apache-2.0
//! What other threads and handlers see of the steps of a state.

use std::sync::Arc;

use cfa::{Check, EdgeId, ObjectOp, Op, Scope};
use mem_invariants::Heap;
use mem_invariants::threads::ActorId;
use mem_values::{Class, FieldId, FlagVector, Flags};

use crate::cells::Location;
use crate::state::{Cell, ObjectIndex, State};

/// Whether the operation on `edge` may change what a state says about memory, other than by
/// enlarging its [footprint](State::footprint).
pub(crate) fn uses_memory(heap: &Heap, edge: EdgeId) -> bool {
    let op = &heap.ir.edge(edge).op;
    match op {
        Op::Call { callee, .. } if heap.module().primitive(*callee).is_some() => true,
        Op::Assign { .. } | Op::Havoc { .. } | Op::Call { .. } => {
            op.written().is_some_and(|var| heap.ir.var(var).scope == Scope::Global)
        }
        _ => !matches!(op.as_object(), Some(ObjectOp::Check(Check::Guard { .. }))),
    }
}

impl State {
    /// Whether the execution may have started a thread.
    pub(crate) fn is_concurrent(&self, heap: &Heap) -> bool {
        self.actor != ActorId::START && !heap.threads.actor(self.actor).is_alone()
    }

    /// The actor, the number of objects, and the location of the latest cell. The read of a global
    /// variable that has no cell changes one of them, unless its value is a constant.
    pub(crate) fn footprint(&self) -> (ActorId, usize, Option<Location>) {
        (self.actor, self.objects.len(), self.cells.last().map(Cell::location))
    }

    /// A weak update: `field` may have `flags` as well, in this state and for other threads.
    pub(crate) fn add_flags(&mut self, heap: &mut Heap, field: FieldId, flags: Flags) {
        heap.threads.note_flags(self.actor, field, flags);
        self.changes.add(field, flags);
    }

    /// Whether adding `flags` to `field` would change nothing, not even for other threads.
    pub(crate) fn has_added(&self, heap: &Heap, field: FieldId, flags: Flags) -> bool {
        self.changes.set.get(field).contains(flags) && !self.is_concurrent(heap)
    }

    /// Commits the dirty cells that `is_selected` accepts, except in objects that stay private.
    fn commit_reachable(
        &mut self,
        heap: &mut Heap,
        is_selected: impl Fn(&Self, &mut Heap, &Cell) -> bool,
    ) {
        let private = |state: &Self| state.objects.iter().filter(|it| it.is_private()).count();
        loop {
            // The commit of a pointer publishes its object.
            let before = private(self);
            self.commit_cells(heap, |state, heap, cell| {
                !state.object(cell.object).is_private() && is_selected(state, heap, cell)
            });
            if private(self) == before {
                return;
            }
        }
    }

    /// Commits the dirty cells in the fields that other code `uses`.
    pub(crate) fn commit_used(&mut self, heap: &mut Heap, uses: &FlagVector) {
        self.commit_reachable(heap, |state, heap, cell| {
            state.is_among(heap, cell, uses, Flags::all())
        });
    }

    /// Commits all dirty cells that another thread may ever read.
    pub(crate) fn commit_shared(&mut self, heap: &mut Heap) {
        self.commit_reachable(heap, |state, heap, cell| {
            state.object(cell.object).declared.is_none_or(|class| !heap.is_always_confined(class))
        });
    }

    /// Tells other threads that this one uses `location`, even if it has a cell for that.
    pub(crate) fn announce_use(
        &self,
        heap: &mut Heap,
        Location { object, offset, bytes }: Location,
    ) {
        if !self.is_concurrent(heap) || self.object(object).is_private() {
            return;
        }
        for place in self.places(heap, object, &offset, bytes) {
            if !heap.class(place.class).is_fixed {
                let field = heap.field_at(place);
                heap.threads.note_use(self.actor, field);
            }
        }
    }

    /// Whether one thread may write to `object` while another one accesses it, under any locks. A
    /// loop over its bytes then cannot count as one step.
    pub(crate) fn is_contended(&self, heap: &mut Heap, object: ObjectIndex) -> bool {
        if !self.is_concurrent(heap) {
            return false;
        }
        let data = self.object(object);
        data.flags.intersects(Flags::WILD)
            || Arc::clone(heap.sets.get(data.targets)).iter().any(|it| heap.is_contended(it.class))
    }

    /// Whether another thread may have an object of the stack `class`, although this state does
    /// not suffer its allocations at present.
    pub(crate) fn may_miss_allocations(&self, heap: &mut Heap, class: Class) -> bool {
        let actor = heap.threads.actor(self.actor);
        let excludes_others = !actor.locks.is_empty() || !actor.after.is_empty();
        excludes_others && heap.has_escaped(class)
    }
}
