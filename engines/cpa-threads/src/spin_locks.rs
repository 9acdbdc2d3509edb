// SPDX-License-Identifier: Apache-2.0
//! Locks that a program builds from atomic operations.
//!
//! ```c
//! while (atomic_exchange_explicit(&word, 1, memory_order_acquire)) {}
//! count++;
//! atomic_store_explicit(&word, 0, memory_order_release);
//! ```
//!
//! A thread takes such a lock by an acquiring operation that changes the word from 0 to another value. That keeps
//! all others out, provided that only a holder ever stores 0, and does so by a release. An atomic section of
//! SV-COMP acquires and releases too.

use cfa::IntTy;

use crate::locks::Lock;
use crate::relations::Scalar;
use crate::state::Location;
use crate::transfer::Transfer;
use crate::unknowns::Flag;
use crate::value::{Offsets, Value};

impl Transfer<'_, '_> {
    /// The guessed spin locks that are not known to be wrong.
    fn spin_locks(&mut self) -> Vec<Scalar> {
        let mut words = self.domain.hints.spin_locks();
        words.retain(|&word| !self.get(Flag::IsNoSpinLock(word)));
        words
    }

    /// The shared scalar that an access through `pointer` refers to, if the scalar is unique.
    fn word(&mut self, pointer: &Value, ty: IntTy) -> Option<Scalar> {
        match self.location(pointer)? {
            Location::Fixed(object, offset) if self.domain.is_shared(object) => {
                Some(Scalar { object, offset, ty })
            }
            _ => None,
        }
    }

    /// The old value of `word`, if the current store completes an atomic operation that has read
    /// the value with acquire semantics.
    fn acquired_value(&self, word: Scalar) -> Option<Value> {
        let block = self.block(word.object);
        let cell = block.cell(Offsets::exactly(word.offset), word.width())?;
        let is_indivisible = cell.quiet.locks.contains(&Lock::Sections)
            || self.atomic.is_some_and(|atomic| atomic.has_read && atomic.order.acquires());
        is_indivisible.then(|| cell.value.clone())
    }

    /// Whether the current store has release semantics: it is atomic with a release order, or lies
    /// in an atomic section.
    pub(crate) fn releases(&self) -> bool {
        self.state.locks.held.contains_key(&Lock::Sections)
            || self.atomic.is_some_and(|atomic| atomic.order.releases())
    }

    /// The spin lock that this store sets atomically, if the state does not say whether the lock
    /// was free. The store then takes the lock in only some executions.
    pub(crate) fn contested_word(
        &mut self,
        pointer: &Value,
        ty: IntTy,
        value: &Value,
    ) -> Option<Scalar> {
        let word = self.word(pointer, ty).filter(|word| self.spin_locks().contains(word))?;
        (value.truth() == Some(true) && self.acquired_value(word)?.truth().is_none())
            .then_some(word)
    }

    /// Takes the spin lock that a store is about to set, if the lock is free. Other words that are
    /// set in the same way are guessed to be spin locks.
    pub(crate) fn take_spin_lock(
        &mut self,
        pointer: &Value,
        ty: IntTy,
        value: &Value,
    ) -> Option<()> {
        let Some(word) = self.word(pointer, ty) else { return Some(()) };
        if value.is_zero() && self.releases() {
            self.domain.guesses.note_released(word);
        }
        let Some(old) = self.acquired_value(word).filter(|_| value.truth() == Some(true)) else {
            return Some(());
        };
        self.domain.guesses.note_taken(word);
        if old.is_zero() && self.spin_locks().contains(&word) {
            self.take(Lock::Spinning(word.object, word.offset), self.exclusive_hold())?;
        }
        Some(())
    }

    /// Releases the spin lock that a store has cleared. Any other store that may clear one refutes the guess.
    pub(crate) fn release_spin_locks(&mut self, pointer: &Value, ty: IntTy, value: &Value) {
        let width = i128::from(ty.bits / 8);
        for word in self.domain.hints.spin_locks() {
            if !pointer.targets.iter().any(|(&object, &at)| word.overlaps(object, at, width)) {
                continue;
            }
            let is_whole = width == word.width() && self.word(pointer, word.ty) == Some(word);
            if is_whole && value.truth() == Some(true) {
                continue;
            }
            let is_valid = if self.release(Lock::Spinning(word.object, word.offset)) {
                is_whole && value.is_zero() && self.releases()
            } else {
                self.state.moment().is_alone()
            };
            if !is_valid {
                self.set(Flag::IsNoSpinLock(word));
            }
        }
    }
}
