// SPDX-License-Identifier: Apache-2.0
//! Flags that are set once, and order what comes before and after that.
//!
//! ```c
//! message = 42;                                               while (!atomic_load(&is_ready)) {}
//! atomic_store_explicit(&is_ready, 1, memory_order_release);  use(message);
//! ```
//!
//! A state is *before* such a latch if the latch is 0 whatever other threads do meanwhile, and
//! *after* it if it is not 0. That covers messages, initialisation on demand, and double-checked
//! locking.

use std::collections::BTreeSet;

use cfa::CmpOp;
use cfa::threads::MemoryOrder;
use mem_invariants::Heap;
use mem_numbers::Infeasible;
use mem_values::{FieldId, Flags, Place};

use crate::cells::Location;
use crate::facts::Written;
use crate::state::{State, Value};

/// Whether `place` is one scalar in an object with static storage, of which there is one instance.
fn is_static_scalar(heap: &Heap, place: Place) -> bool {
    place.is_scalar()
        && heap.class(place.class).declared().is_some()
        && !heap.is_always_confined(place.class)
}

impl State {
    fn is_nonzero(&self, value: &Value) -> bool {
        let unclear = if value.object.is_some() { Flags::NO_OBJECT } else { Flags::ZERO };
        !self.pointer_flags(value).intersects(unclear)
    }

    /// Whether the access on the current edge is made under a lock, or is atomic with an order that
    /// `is_strong`.
    fn is_synchronised(&self, heap: &Heap, is_strong: fn([MemoryOrder; 2]) -> bool) -> bool {
        match self.orders_of_access(heap) {
            Some(orders) => is_strong(orders),
            None => !self.actor(heap).locks.is_empty(),
        }
    }

    /// Guesses that `word` is a latch, if the store of `value` looks like the setting of one.
    pub(super) fn guess_latch(&self, heap: &mut Heap, word: Place, value: Value) {
        let is_flag = value.object.is_some() || value.as_constant() == Some(1);
        if !heap.is_coarse()
            && is_flag
            && self.is_concurrent(heap)
            && is_static_scalar(heap, word)
            && heap.fixed_values(word).flags == Flags::ZERO
        {
            let field = heap.field_at(word);
            heap.guess_latch(field);
        }
    }

    /// Checks what a write to `place` does to latches: it sets one, or else refutes it.
    pub(super) fn overwrite_latches(&mut self, heap: &mut Heap, place: Place, written: Written) {
        let sets = matches!(written, Written::Scalar(value) if self.is_nonzero(&value))
            && self.is_synchronised(heap, |[order, _]| order.releases());
        if !sets {
            return heap.refute_latches(place);
        }
        for latch in heap.latches() {
            let own = heap.field(latch).place;
            if own == place {
                self.commit_shared(heap);
                let nonzero = self.nonzero_fields(heap);
                heap.send_message(latch, nonzero);
            } else if own.overlaps(place) {
                heap.refute_latches(own);
            }
        }
    }

    /// The static scalars whose cells are not 0.
    fn nonzero_fields(&self, heap: &mut Heap) -> BTreeSet<FieldId> {
        let mut fields = BTreeSet::new();
        for cell in self.cells.iter().filter(|cell| self.is_nonzero(&cell.value)) {
            if self.object(cell.object).declared.is_some()
                && let [place] = self.places_of(heap, cell)[..]
                && is_static_scalar(heap, place)
            {
                fields.extend(heap.known_field(place));
            }
        }
        fields
    }

    /// Completes the load of `value` from `location`. If that is a latch, this state goes on with
    /// the value 0, and the state for other values is appended to `next`.
    pub(super) fn loaded_in_thread(
        &mut self,
        heap: &mut Heap,
        location: Location,
        value: Value,
        next: &mut Vec<Self>,
    ) -> Result<(), Infeasible> {
        if !heap.threads.are_analysed {
            return Ok(());
        }
        self.facts.concurrency.has_read_atomically |= self.orders_of_access(heap).is_some();
        let latches = heap.latches();
        if latches.is_empty()
            || !self.is_synchronised(heap, |orders| orders.iter().all(|it| it.acquires()))
        {
            return Ok(());
        }
        let field = self.shared_word(heap, location).and_then(|word| heap.known_field(word));
        let Some(latch) = field.filter(|field| latches.contains(field)) else { return Ok(()) };
        let (mut set, zero) = (self.clone(), Value::constant(0, value.ty));
        if let Some(message) = heap.message(latch)
            && set.assume_comparison(heap, CmpOp::Ne, value, zero).is_ok()
        {
            for field in message.into_iter().chain([latch]) {
                set.changes.remove(field, Flags::ZERO);
            }
            next.push(set);
        }
        self.assume_comparison(heap, CmpOp::Eq, value, zero)?;
        self.changes.assign(latch, Flags::ZERO);
        Ok(())
    }

    /// Updates which latches the thread is before and after. The state must have suffered the
    /// interference of other threads.
    pub(super) fn review_latches(&mut self, heap: &mut Heap) {
        let (mut before, mut after) = (BTreeSet::new(), BTreeSet::new());
        for latch in heap.latches() {
            let flags = self.flags_of(heap, latch);
            if flags == Flags::ZERO {
                before.insert(latch);
            } else if flags.contains(Flags::VALUE) && !flags.intersects(Flags::NO_OBJECT) {
                after.insert(latch);
            }
        }
        let actor = self.actor(heap);
        if (&before, &after) != (&actor.before, &actor.after) {
            self.commit_shared(heap);
            self.change_actor(heap, |actor| (actor.before, actor.after) = (before, after));
        }
    }
}
