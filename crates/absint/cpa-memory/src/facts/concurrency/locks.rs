// SPDX-License-Identifier: Apache-2.0
//! The locks that a thread holds, and the proof that none waits for ever.
//!
//! There is no deadlock if threads wait only for locks and for the threads that they have created,
//! take locks in one order, and hold none when they join or end (Kroening, Poetzl, Schrammel and
//! Wachter, *Sound Static Deadlock Analysis for C/Pthreads*, 2016). Anything else is a
//! [`Hazard::Blocking`].

use mem_invariants::threads::{Element, Hazard, Hold, Lock};
use mem_invariants::{Heap, WildAccess};
use mem_numbers::Form;
use mem_values::{Flags, Place, TargetSet};

use super::Ghost;
use crate::cells::Block;
use crate::facts::Written;
use crate::state::{Cell, State, Value};

/// The greatest depth to which the takes of a recursive lock are counted.
const MAX_DEPTH: u8 = 4;

impl State {
    /// The lock of the library at `pointer`; `None` if its object is not known.
    fn lock_at(&mut self, heap: &mut Heap, pointer: Value) -> Option<Lock> {
        let object = pointer.object.filter(|&it| !self.object(it).flags.intersects(Flags::WILD))?;
        self.publish(heap, object);
        let mut lock = Lock::Member(self.targets_at(heap, object, &pointer.form));
        if let [word] = self.places(heap, object, &pointer.form, Lock::WORD)[..]
            && word.is_scalar()
            && !heap.is_always_confined(word.class)
            && self.unique_class(heap, object).is_some()
        {
            // Only so does the class count the objects of all threads.
            heap.share(self.object(object).targets);
            lock = Lock::Fixed(word);
        }
        heap.note_lock(lock);
        Some(lock)
    }

    /// Takes the lock of the library at `pointer`.
    pub(super) fn lock(&mut self, heap: &mut Heap, pointer: Value, is_shared: bool) {
        match self.lock_at(heap, pointer) {
            Some(lock @ Lock::Fixed(_)) => self.take_lock(heap, lock, is_shared),
            Some(lock @ Lock::Member(targets)) if self.actor(heap).hold(lock).is_none() => {
                self.set_ghost(Ghost::Lock(targets), Some(pointer));
                self.take_lock(heap, lock, is_shared);
            }
            _ => self.change_actor(heap, |actor| actor.may_hold_more = true),
        }
    }

    pub(super) fn take_lock(&mut self, heap: &mut Heap, lock: Lock, is_shared: bool) {
        heap.note_lock(lock);
        self.change_actor(heap, |actor| match actor.locks.iter_mut().find(|it| it.lock == lock) {
            Some(hold) if hold.depth < MAX_DEPTH => hold.depth += 1,
            Some(_) => actor.may_hold_more = true,
            None => actor.locks.push(Hold { lock, depth: 1, is_shared }),
        });
    }

    /// The member locks that the thread holds at a known address, each with its targets.
    fn member_locks(&self, heap: &Heap) -> Vec<(Hold, TargetSet, Value)> {
        let with_address = |&hold: &Hold| match hold.lock {
            Lock::Member(targets) => Some((hold, targets, self.ghost(Ghost::Lock(targets))?)),
            _ => None,
        };
        self.actor(heap).locks.iter().filter_map(with_address).collect()
    }

    /// Releases the lock of the library at `pointer`. If the thread is not known to hold it, it may
    /// be that of another thread, and so protects nothing.
    pub(super) fn unlock(&mut self, heap: &mut Heap, pointer: Value) {
        let is_same = |address: Value| {
            address.object == pointer.object
                && self.numbers.folded(&address.form) == self.numbers.folded(&pointer.form)
        };
        if let Some(&(hold, targets, _)) = self.member_locks(heap).iter().find(|it| is_same(it.2)) {
            self.set_ghost(Ghost::Lock(targets), None);
            self.release_lock(heap, hold.lock);
            return;
        }
        let words = match self.lock_at(heap, pointer) {
            Some(lock @ Lock::Fixed(_)) if self.release_lock(heap, lock) => return,
            Some(lock) => heap.words_of(lock),
            None => {
                let anywhere = heap.reach_of(Flags::FOREIGN);
                heap.access_wildly(anywhere, WildAccess::Read).classes().map(Place::whole).collect()
            }
        };
        heap.note_hazard(Hazard::Blocking);
        for word in words {
            heap.distrust(word);
            let mut locks = self.actor(heap).locks.clone();
            locks.retain(|hold| !heap.words_of(hold.lock).iter().any(|it| it.overlaps(word)));
            self.change_actor(heap, |actor| actor.locks = locks);
        }
    }

    /// Releases `lock` once, and first commits what its next holder may read. Returns whether the
    /// thread is known to hold it.
    pub(super) fn release_lock(&mut self, heap: &mut Heap, lock: Lock) -> bool {
        let mut actor = self.actor(heap).clone();
        let Some(hold) = actor.locks.iter_mut().find(|hold| hold.lock == lock) else {
            return false;
        };
        hold.depth -= 1;
        actor.locks.retain(|hold| hold.depth > 0);
        let has_other_lock = actor.locks.iter().any(|hold| matches!(hold.lock, Lock::Fixed(_)));
        let is_nested =
            has_other_lock && matches!(lock, Lock::Fixed(_)) && !heap.module().has_kernel;
        let actor = heap.threads.id_of(actor);
        if is_nested {
            // The outer lock may still hide a value that is about to be restored.
            let others = heap.interference(actor);
            self.commit_used(heap, &others.uses);
        } else if self.is_concurrent(heap) {
            self.commit_shared(heap);
        }
        self.actor = actor;
        true
    }

    /// Notes that the thread waits for the lock at `pointer`.
    pub(super) fn await_lock(&mut self, heap: &mut Heap, pointer: Value) {
        let wanted = self.lock_at(heap, pointer);
        let starts_free = wanted.is_some_and(|it| {
            heap.words_of(it).into_iter().all(|word| self.starts_free(heap, word))
        });
        if !starts_free || self.actor(heap).may_hold_more {
            heap.note_hazard(Hazard::Blocking);
        }
        for hold in self.actor(heap).locks.clone() {
            match (hold.lock, wanted) {
                (Lock::Fixed(held), Some(Lock::Fixed(wanted))) => {
                    heap.note_lock_order(held, wanted)
                }
                (held, _) if held.blocks() => heap.note_hazard(Hazard::Blocking),
                _ => {}
            }
        }
    }

    /// Whether the lock at `word` has been initialised, and to 0 if it is static.
    fn starts_free(&self, heap: &mut Heap, word: Place) -> bool {
        let is_static = heap.class(word.class).declared().is_some() && !heap.is_local(word.class);
        (Flags::ZERO | Flags::VALUE).contains(self.values_at(heap, word).0.flags)
            && (!is_static || heap.fixed_values(word).flags == Flags::ZERO)
    }

    /// Checks what a write of `block`, within `place`, does to the locks in its class.
    pub(super) fn overwrite_locks(
        &mut self,
        heap: &mut Heap,
        block: Option<Block>,
        place: Place,
        written: Written,
    ) {
        let is_private = block.is_some_and(|block| self.object(block.object).is_private());
        let is_zero = match written {
            Written::Scalar(value) => value.as_constant() == Some(0),
            Written::Zeros | Written::Nothing => true,
            Written::Text | Written::Anything => false,
        };
        let is_by_model = block.is_some() && heap.is_within_lock();
        for (lock, word) in heap.locks_in(place.class) {
            if matches!(lock, Lock::Member(_)) && !is_private {
                let element = block.and_then(|block| self.locked_element(heap, block));
                let element = element.filter(|&(_, is_shared)| !is_shared).map(|it| it.0);
                heap.note_element_write(self.actor, place, element);
            }
            let is_regular = match lock {
                Lock::Spinning(_) => word == place && self.respects_spin_lock(heap, word, written),
                _ => is_by_model,
            };
            if is_regular || !word.overlaps(place) {
                continue;
            }
            if lock.blocks() && !is_zero {
                heap.note_hazard(Hazard::Blocking);
            }
            if !is_private {
                heap.note_overwritten_lock(self.actor, lock, word);
            }
        }
    }

    /// The element that includes `block` and whose lock the thread holds, and whether it holds that
    /// only for reading.
    pub(super) fn locked_element(&self, heap: &Heap, block: Block) -> Option<(Element, bool)> {
        let class = heap.sets.only_class(self.object(block.object).targets);
        let fixed = self.actor(heap).locks.iter().find_map(|hold| match hold.lock {
            Lock::Fixed(word) if Some(word.class) == class => {
                Some((Element { size: 0, offset: word.first.into() }, hold.is_shared))
            }
            _ => None,
        });
        self.member_element(heap, block).or(fixed)
    }

    /// Like [`Self::locked_element`], but only for member locks.
    fn member_element(&self, heap: &Heap, block: Block) -> Option<(Element, bool)> {
        self.member_locks(heap).into_iter().find_map(|(hold, targets, address)| {
            let offsets = heap.sets.offsets(targets);
            let element = Element { size: offsets.stride, offset: offsets.phase };
            let start = block.offset.minus(&address.form)?.shifted(element.offset);
            let is_inside = element.size == 0
                || self.numbers.entails(&start.negated())
                    && self
                        .numbers
                        .is_at_most(&start.plus(1, &block.length)?, &Form::constant(element.size));
            (address.object == Some(block.object) && is_inside).then_some((element, hold.is_shared))
        })
    }

    /// Removes and returns the cells that no other thread can write, since they lie in elements
    /// whose member locks this thread holds.
    pub(super) fn take_guarded_cells(&mut self, heap: &mut Heap) -> Vec<Cell> {
        if self.member_locks(heap).is_empty() {
            return Vec::new();
        }
        let mut cells = std::mem::take(&mut self.cells);
        let is_guarded = |cell: &mut Cell| {
            let length = Form::constant(cell.value.bytes().into());
            let block = Block { object: cell.object, offset: cell.offset, length };
            self.member_element(heap, block).is_some_and(|(element, _)| {
                let mut places = self.places_of(heap, cell).into_iter();
                places.all(|place| heap.is_guarded(self.actor, place, element))
            })
        };
        let guarded = cells.extract_if(.., is_guarded).collect();
        self.cells = cells;
        guarded
    }
}
