// SPDX-License-Identifier: Apache-2.0
//! The relations that hold whenever a lock is free, such as `size <= capacity`.
//!
//! Each release adds the thread's own relations to the invariant of the lock, and each acquisition assumes it
//! (Schwarz, Saan, Seidl, Erhard and Vojdani, *Clustered Relational Thread-Modular Abstract Interpretation with
//! Local Traces*, 2023, section 4). It is about the numbers that are written only under that lock.

use std::collections::BTreeSet;

use crate::locks::Lock;
use crate::relations::{Linear, Relations, Scalar, Term};
use crate::transfer::Transfer;
use crate::unknowns::{LockInvariant, Route, Widened};
use crate::value::Value;

impl Transfer<'_, '_> {
    /// Guesses that the locks which the thread holds guard the loaded `scalar`. Latches are
    /// excluded, since reading a latch at each acquisition would lose the fact that it is clear.
    pub(crate) fn guess_guarded(&mut self, scalar: Scalar) {
        let is_shared = self.state.is_concurrent() && self.domain.is_shared(scalar.object);
        if !is_shared || self.state.locks.held.is_empty() || self.latches().contains(&scalar) {
            return;
        }
        for (&lock, hold) in &self.state.locks.held {
            if hold.is_effective && !matches!(lock, Lock::Anchored(..)) {
                self.domain.guesses.note_guarded(lock, scalar);
            }
        }
    }

    /// Whether each write to `scalar` is made with `lock` held exclusively, or while no other
    /// thread runs.
    fn is_guarded(&mut self, scalar: Scalar, lock: Lock) -> bool {
        self.state.memory.contains_key(&scalar.object)
            && !self.is_summary(scalar.object)
            && self.writes_to(scalar).iter().all(|write| match &write.route {
                Route::Direct(protection) | Route::Unlocked(protection) => {
                    protection.has_exclusively(lock) || write.moment.is_alone()
                }
                Route::Published(..) | Route::Deallocation => true,
                Route::Internal => false,
            })
    }

    /// Reads the numbers that a lock guards, and returns the terms that now stand for their values.
    fn read_guarded(&mut self, lock: Lock) -> BTreeSet<Term> {
        let mut terms = BTreeSet::new();
        for scalar in self.domain.hints.guarded.get(&lock).cloned().unwrap_or_default() {
            if self.is_guarded(scalar, lock) {
                let (value, _) =
                    self.read(&Value::pointer(scalar.object, scalar.offset), scalar.ty);
                let term = Term::Cell(scalar);
                terms.extend((value.as_number() == Some(Linear::of(term))).then_some(term));
            }
        }
        terms
    }

    fn has_invariant(&self, lock: Lock) -> bool {
        self.domain.hints.guarded.contains_key(&lock)
    }

    /// Joins the current relations among the scalars that `lock` guards into the lock's invariant.
    /// No other thread may be able to change these scalars.
    pub(crate) fn extend_invariant(&mut self, lock: Lock) {
        if self.has_invariant(lock) {
            let terms = self.read_guarded(lock);
            let own = Widened::of(projected(self.state.relations.clone(), &terms), self.domain);
            self.env.globals.extend(LockInvariant(lock), &own);
        }
    }

    /// Makes the invariant of each lock include the current values. Called while the main thread
    /// runs alone, before it starts other threads.
    pub(crate) fn establish_invariants(&mut self) {
        for lock in Vec::from_iter(self.domain.hints.guarded.keys().copied()) {
            self.extend_invariant(lock);
        }
    }

    /// Assumes the invariant of a lock that the thread has just taken. Returns `None` if no
    /// execution satisfies the invariant computed so far.
    pub(crate) fn assume_invariant(&mut self, lock: Lock) -> Option<()> {
        if !self.has_invariant(lock) {
            return Some(());
        }
        let (terms, invariant) = (self.read_guarded(lock), self.get(LockInvariant(lock)).value?);
        self.state.relations.meet(&projected(invariant, &terms))?;
        self.reduce()
    }
}

fn projected(mut relations: Relations, terms: &BTreeSet<Term>) -> Relations {
    relations.forget_if(|value| !terms.contains(&value.term));
    relations
}
