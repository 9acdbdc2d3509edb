// SPDX-License-Identifier: Apache-2.0
//! The one step by which a state allows for all that other threads or handlers may do meanwhile.

use cfa::objects::Check;
use cfa::{EdgeId, FuncId, ObjectOp, Op, Scope};
use mem_unknowns::Heap;
use mem_unknowns::threads::{ActorId, Interference};
use mem_values::flags::{Changes, FieldId, FlagVector, Flags};

use super::Ghost;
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
    /// The actor, the number of objects, and the location of the latest cell. The read of a global
    /// variable that has no cell changes one of them, unless its value is a constant.
    pub(crate) fn footprint(&self) -> (ActorId, usize, Option<Location>) {
        (self.thread.actor, self.objects.len(), self.cells.last().map(Cell::location))
    }

    /// A weak update: `field` may have `flags` as well, in this state and for other threads.
    pub(crate) fn add_flags(&mut self, heap: &mut Heap, field: FieldId, flags: Flags) {
        heap.threads.note_flags(self.thread.actor, field, flags);
        self.changes.add(field, flags);
    }

    /// Whether adding `flags` to `field` would change nothing, not even for other threads.
    pub(crate) fn has_added(&self, heap: &Heap, field: FieldId, flags: Flags) -> bool {
        self.changes.set.get(field).contains(flags) && !self.is_concurrent(heap)
    }

    /// Whether `cell` says which task is running, or how many have been created. The invariant of its
    /// field would mix all threads, so such a cell is passed to callees and back.
    pub(crate) fn identifies_thread(&self, heap: &Heap, cell: &Cell) -> bool {
        let Some(class) = self.object(cell.object).declared.filter(|_| heap.threads.are_analysed)
        else {
            return false;
        };
        let Some(object) = heap.class(class).declared() else { return false };
        let object = &heap.module().objects[object.index()];
        let is_kernels =
            heap.module().has_kernel && object.scope == Scope::Global && object.visible.is_none();
        let is_known =
            cell.value.object.is_some() || cell.value.as_constant().is_some_and(|it| it != 0);
        is_known && (heap.is_thread_local(class) || is_kernels && cell.value.object.is_none())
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
    pub(super) fn commit_used(&mut self, heap: &mut Heap, uses: &FlagVector) {
        self.commit_reachable(heap, |state, heap, cell| {
            state.is_among(heap, cell, uses, Flags::all())
        });
    }

    /// Commits all dirty cells that another thread may ever read.
    pub(super) fn commit_shared(&mut self, heap: &mut Heap) {
        self.commit_reachable(heap, |state, heap, cell| {
            state.object(cell.object).declared.is_none_or(|class| !heap.is_always_confined(class))
        });
    }

    /// Lets other code run any number of times, which cannot reach the `hidden` objects. The cells
    /// that it uses must have been committed.
    pub(super) fn suffer_interference(
        &mut self,
        heap: &mut Heap,
        others: &Interference,
        hidden: &[ObjectIndex],
    ) {
        // Callers must commit these fields too.
        let used = &mut heap.flags[heap.schedule.current.index()].used;
        *used = used.union(&others.uses);
        let guarded = self.take_guarded_cells(heap);
        self.suffer(heap, &Changes { set: others.writes.clone(), ..Changes::default() }, hidden);
        self.cells.extend(guarded);
    }

    /// Makes the state hold whatever other threads do before the next step of this one.
    pub(crate) fn let_threads_run(&mut self, heap: &mut Heap) {
        if !self.is_concurrent(heap) {
            return;
        }
        loop {
            let (actor, others) = (self.thread.actor, heap.interference(self.thread.actor));
            if !others.uses.is_empty() {
                self.commit_used(heap, &others.uses);
                let private =
                    Vec::from_iter(self.indices().filter(|&it| self.object(it).is_private()));
                self.suffer_interference(heap, &others, &private);
            }
            self.review_latches(heap);
            if self.thread.actor == actor {
                return;
            }
        }
    }

    /// Prepares the call of a unit of `func`, once its arguments have ceased to be private. The
    /// callee cannot commit the cells of this state when it lets another thread see them.
    pub(crate) fn prepare_call_in_thread(&mut self, heap: &mut Heap, func: FuncId) {
        if !heap.threads.are_analysed {
            return;
        }
        let (tables, actor) = (heap.thread_tables(), self.actor(heap));
        let may_unlock = tables.synchronises.contains(func.index()) && !actor.locks.is_empty();
        if may_unlock || tables.manages_threads.contains(func.index()) || !heap.latches().is_empty()
        {
            self.commit_shared(heap);
        } else if self.is_concurrent(heap) {
            let others = heap.interference(self.thread.actor);
            self.commit_used(heap, &others.uses);
        }
    }
}

impl Ghost {
    /// Whether a call of `func` may give the ghost another value.
    pub(crate) fn is_changed_by(self, heap: &Heap, func: FuncId) -> bool {
        match self {
            Self::Argument | Self::OwnIdentifier => false,
            Self::Lock(_) => heap.thread_tables().synchronises.contains(func.index()),
            Self::Destination
            | Self::LatestArgument(_)
            | Self::FirstJoinable(_)
            | Self::LastJoinable(_) => heap.thread_tables().manages_threads.contains(func.index()),
        }
    }
}
