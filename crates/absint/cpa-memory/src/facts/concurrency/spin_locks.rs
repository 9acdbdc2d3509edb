// SPDX-License-Identifier: Apache-2.0
//! Locks that a program builds from atomic operations.
//!
//! ```c
//! while (atomic_exchange_explicit(&word, 1, memory_order_acquire)) {}
//! count++;
//! atomic_store_explicit(&word, 0, memory_order_release);
//! ```
//!
//! A thread takes such a lock by an acquiring operation that changes the word from 0 to another
//! constant. That keeps all others out, provided that only a holder ever stores 0, and does so by a
//! release. An atomic section of SV-COMP acquires and releases too.

use cfa::threads::MemoryOrder;
use cfa::{CmpOp, ExprId, Op};
use mem_invariants::Heap;
use mem_invariants::threads::Lock;
use mem_numbers::Infeasible;
use mem_values::Place;

use crate::cells::Location;
use crate::facts::Written;
use crate::state::{State, Value};

/// The most spin locks that a thread is taken to hold. More are a sign that they are only flags.
const MAX_SPIN_LOCKS: usize = 2;

impl State {
    /// The memory orders, for success and failure, of the load or store on the current edge; `None`
    /// if it is a plain access outside of atomic sections.
    pub(super) fn orders_of_access(&self, heap: &Heap) -> Option<[MemoryOrder; 2]> {
        let (Op::Load { addr, .. } | Op::Store { addr, .. }) = heap.ir.edge(heap.edge).op else {
            return None;
        };
        let in_section =
            self.actor(heap).hold(Lock::Sections).map(|_| [MemoryOrder::SEQUENTIAL; 2]);
        in_section.or(self.atomic_orders(heap, addr))
    }

    /// The place of `location`, if the user's code accesses it as the same bytes in all threads.
    pub(super) fn shared_word(
        &self,
        heap: &mut Heap,
        Location { object, offset, bytes }: Location,
    ) -> Option<Place> {
        if !heap.threads.are_analysed || heap.edge != heap.users_edge {
            return None;
        }
        let [word] = self.places(heap, object, &offset, bytes)[..] else { return None };
        let is_shared = match heap.class(word.class).allocation {
            Some(_) => heap.has_escaped(word.class),
            None => !heap.is_always_confined(word.class),
        };
        (word.is_scalar() && is_shared && self.unique_class(heap, object).is_some()).then_some(word)
    }

    /// Whether the current write of exactly the `word` of a spin lock sets it, or is a release by
    /// its holder.
    pub(super) fn respects_spin_lock(&self, heap: &Heap, word: Place, written: Written) -> bool {
        let Written::Scalar(value) = written else { return false };
        match value.as_constant() {
            Some(0) => {
                self.actor(heap).hold(Lock::Spinning(word)).is_some()
                    && self.orders_of_access(heap).is_some_and(|[order, _]| order.releases())
            }
            constant => constant.is_some(),
        }
    }

    /// In an atomic section, restricts this state to the case that the only one of `arguments` is
    /// true, and returns the other case. So a function can wait for a lock, as in `assume(word == 0)`.
    pub(super) fn split_by_argument(
        &mut self,
        heap: &mut Heap,
        arguments: &[ExprId],
    ) -> Option<Self> {
        let &[condition] = arguments else { return None };
        if !heap.threads.are_analysed || !heap.module().exprs.is_truth(condition) {
            return None;
        }
        self.actor(heap).hold(Lock::Sections)?;
        self.split_by(heap, condition)
    }

    /// The value at `location`, if a store of `value` there may take the spin lock at `word`.
    fn contested_value(
        &mut self,
        heap: &mut Heap,
        location: Location,
        word: Place,
        value: Value,
    ) -> Option<Value> {
        let held = self.actor(heap).locks.iter().filter(|it| matches!(it.lock, Lock::Spinning(_)));
        let may_take = value.as_constant()? != 0
            && self.orders_of_access(heap)?[0].acquires()
            && self.facts.concurrency.has_read_atomically
            && held.count() < MAX_SPIN_LOCKS
            && heap.trusts(word);
        if !may_take {
            return None;
        }
        self.load(heap, location.object, location.offset, value.ty, false).ok()
    }

    /// Stores `value` at `location`, which may be a spin lock or a latch. If the store takes a spin
    /// lock only in some executions, the state for the others is appended to `next`.
    pub(crate) fn store_in_thread(
        &mut self,
        heap: &mut Heap,
        location: Location,
        value: Value,
        next: &mut Vec<Self>,
    ) -> Result<(), Infeasible> {
        let Location { object, offset, .. } = location;
        let may_synchronise = !self.actor(heap).locks.is_empty();
        let Some(word) = may_synchronise.then(|| self.shared_word(heap, location)).flatten() else {
            self.store(heap, object, offset, value)?;
            self.commit_after_end(heap);
            return Ok(());
        };
        if let Some(old) = self.contested_value(heap, location, word, value) {
            let (mut loser, zero) = (self.clone(), Value::constant(0, old.ty));
            if loser
                .assume_comparison(heap, CmpOp::Ne, old, zero)
                .and_then(|()| loser.store(heap, object, offset, value))
                .is_ok()
            {
                next.push(loser);
            }
            self.assume_comparison(heap, CmpOp::Eq, old, zero)?;
            self.take_lock(heap, Lock::Spinning(word), false);
        } else {
            self.guess_latch(heap, word, value);
        }
        self.store(heap, object, offset, value)?;
        if value.as_constant() == Some(0) {
            self.release_lock(heap, Lock::Spinning(word));
        }
        Ok(())
    }
}
