// SPDX-License-Identifier: Apache-2.0
//! What the calls of the primitives of threads do to a state. Their bodies are analysed as well, and
//! so are the models that call them.

use cfa::threads::{AccessKind, MemoryOrder, Primitive};
use cfa::{Check, EdgeId, ExprId, Fault, FuncId, Op, Operands};
use cpa_core::domain::{Alarms, Cause, Known};
use mem_invariants::Heap;
use mem_invariants::threads::{Access, Hazard, Lock};
use mem_numbers::{Form, Infeasible};
use mem_values::{Class, Place};

use super::Ghost;
use crate::cells::Block;
use crate::state::{State, Value};

/// The position of a thread's argument among the parameters of [`Primitive::Spawn`].
const THREAD_ARGUMENT: usize = 2;

/// Whether the body of `func` has a call of `primitive`.
fn calls_directly(heap: &Heap, func: FuncId, primitive: Primitive) -> bool {
    heap.tables.calls.callees(func).iter().any(|&it| heap.module().primitive(it) == Some(primitive))
}

impl State {
    /// Applies what the call of `func` on the current edge does to threads and locks. The state has
    /// just entered `func`, within the active `calls`. Appends the results to `next`.
    pub(super) fn enter_in_thread(
        mut self,
        heap: &mut Heap,
        func: FuncId,
        calls: &[EdgeId],
        next: &mut Vec<Self>,
    ) {
        let primitive = heap.module().primitive(func);
        let params = heap.module().funcs[func.index()].params.iter();
        let arguments = Vec::from_iter(params.filter_map(|&param| self.local(param)));
        // The model of a join first tests whether the thread joins itself.
        let is_join = calls_directly(heap, func, Primitive::Join);
        if is_join || primitive == Some(Primitive::Detach) {
            return self.claim_thread(heap, arguments[0], is_join, next);
        }
        if let Some(primitive) = primitive {
            self.enter_primitive(heap, primitive, &arguments, calls);
        } else if calls_directly(heap, func, Primitive::Spawn)
            && calls_directly(heap, func, Primitive::Identifier)
        {
            self.set_ghost(Ghost::Destination, Some(arguments[0]));
        }
        next.push(self);
    }

    fn enter_primitive(
        &mut self,
        heap: &mut Heap,
        primitive: Primitive,
        arguments: &[Value],
        calls: &[EdgeId],
    ) {
        let is_set = |at: usize| arguments[at].as_constant() != Some(0);
        if matches!(primitive, Primitive::Lock | Primitive::Unlock | Primitive::Await) {
            self.log_update_of_word(heap, arguments[0]);
        }
        self.facts.concurrency.has_read_atomically = false;
        match primitive {
            Primitive::Spawn => self.prepare_start(heap, calls, arguments[THREAD_ARGUMENT]),
            Primitive::ThreadBody => self.become_new_thread(heap),
            Primitive::EndThread => self.end_thread(heap),
            Primitive::Await if is_set(1) => heap.note_hazard(Hazard::Blocking),
            Primitive::Sleep => heap.note_hazard(Hazard::Blocking),
            Primitive::AwaitLock => self.await_lock(heap, arguments[0]),
            Primitive::Lock => self.lock(heap, arguments[0], is_set(1)),
            Primitive::Unlock => self.unlock(heap, arguments[0]),
            Primitive::BeginSection => self.take_lock(heap, Lock::Sections, false),
            Primitive::EndSection => {
                if !self.release_lock(heap, Lock::Sections) {
                    heap.distrust(Place::whole(Class::GLOBALS));
                }
            }
            Primitive::BeginAtomic => {
                self.facts.concurrency.atomics.push(heap.edge);
                self.take_lock(heap, Lock::Atomics, false);
            }
            Primitive::EndAtomic => {
                self.facts.concurrency.atomics.pop();
                self.release_lock(heap, Lock::Atomics);
            }
            // The order that these give is not used.
            Primitive::Acquire | Primitive::Release | Primitive::Wake | Primitive::Fence => {}
            // These waits are no deadlocks.
            Primitive::Await | Primitive::AwaitTurn | Primitive::Block | Primitive::Yield => {}
            Primitive::Join
            | Primitive::Detach
            | Primitive::Identifier
            | Primitive::NextThread
            | Primitive::Prioritise => {}
        }
    }

    /// Completes the call of `func`, which has returned `result`.
    pub(super) fn leave_in_thread(
        &mut self,
        heap: &mut Heap,
        func: FuncId,
        result: Option<Value>,
    ) -> Result<(), Infeasible> {
        if !heap.threads.are_analysed {
            return Ok(());
        }
        let caller = heap.module().func_of(heap.edge.index());
        match heap.module().primitive(func) {
            Some(Primitive::Spawn) => self.complete_start(heap),
            Some(Primitive::Join | Primitive::Detach) => {
                self.facts.concurrency.is_claim_valid = false
            }
            Some(Primitive::Identifier) if !calls_directly(heap, caller, Primitive::Spawn) => {
                self.set_ghost(Ghost::OwnIdentifier, result);
            }
            // The model has taken another thread for this one.
            None if self.facts.concurrency.is_claim_valid
                && calls_directly(heap, func, Primitive::Join) =>
            {
                return Err(Infeasible);
            }
            _ => {}
        }
        Ok(())
    }

    /// Logs an atomic write of the word that holds the state of a lock or a condition.
    fn log_update_of_word(&mut self, heap: &mut Heap, pointer: Value) {
        if self.is_concurrent(heap) && heap.thread_tables().checks_races {
            let (object, pointer) = self.as_pointer(heap, pointer);
            let word =
                Block { object, offset: pointer.form, length: Form::constant(Lock::WORD.into()) };
            let access =
                Access { is_atomic: true, ..Access::anywhere(self.actor, AccessKind::Write) };
            self.log_access(heap, word, &access);
        }
    }

    /// If an atomic operation on `address` is under way, its memory orders for success and failure.
    pub(super) fn atomic_orders(&self, heap: &Heap, address: ExprId) -> Option<[MemoryOrder; 2]> {
        let order = |id| {
            heap.module()
                .exprs
                .as_const(id)
                .map_or(MemoryOrder::RELAXED, |it| MemoryOrder(it as u8))
        };
        self.facts.concurrency.atomics.iter().rev().find_map(|&call| match &heap.ir.edge(call).op {
            Op::Call { args, .. } if args[0] == address => Some([args[1], args[2]].map(order)),
            _ => None,
        })
    }

    /// Decides `check` if it depends on other threads: a race, a deadlock, or the precondition of a
    /// join. Returns whether it is such a check.
    pub(super) fn check_in_thread(
        &mut self,
        heap: &mut Heap,
        check: Check,
        alarms: &mut dyn Alarms,
    ) -> Result<bool, Infeasible> {
        let (true, Check::Guard { fault, operands, .. }) = (heap.threads.are_analysed, check)
        else {
            return Ok(false);
        };
        if let Operands::Shared(access) = operands {
            self.check_race(heap, access, alarms)?;
            return Ok(true);
        }
        // The body of a primitive reaches these guards whatever the other threads do.
        let is_in_primitive =
            heap.module().primitive(heap.module().func_of(heap.edge.index())).is_some();
        let may_fail = match fault {
            Fault::Deadlock => heap.has_hazard(Hazard::Blocking),
            Fault::Precondition if is_in_primitive => !self.facts.concurrency.is_claim_valid,
            _ => return Ok(false),
        };
        if may_fail {
            alarms.raise(fault, Cause::Reachable, Known::Nothing);
        }
        Err(Infeasible)
    }
}
