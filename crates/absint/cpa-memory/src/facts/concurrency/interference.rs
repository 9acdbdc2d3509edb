// SPDX-License-Identifier: Apache-2.0
//! The one step by which a state allows for all that other threads may do meanwhile.

use cfa::{FuncId, Scope};
use mem_invariants::Heap;
use mem_invariants::threads::Interference;
use mem_values::Changes;

use super::Ghost;
use crate::state::{Cell, ObjectIndex, State};

impl State {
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
            let (actor, others) = (self.actor, heap.interference(self.actor));
            if !others.uses.is_empty() {
                self.commit_used(heap, &others.uses);
                let private =
                    Vec::from_iter(self.indices().filter(|&it| self.object(it).is_private()));
                self.suffer_interference(heap, &others, &private);
            }
            self.review_latches(heap);
            if self.actor == actor {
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
            let others = heap.interference(self.actor);
            self.commit_used(heap, &others.uses);
        }
    }
}

impl Ghost {
    /// Whether a call of `func` may give the ghost another value.
    pub(super) fn is_changed_by(self, heap: &Heap, func: FuncId) -> bool {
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
