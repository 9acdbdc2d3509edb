// SPDX-License-Identifier: Apache-2.0
//! What one pass guesses about the synchronisation of a program, for the next one to try. That tests each guess,
//! so a wrong one only costs time.

use std::collections::{BTreeMap, BTreeSet};

use crate::locks::Lock;
use crate::relations::Scalar;
use crate::value::ObjectName;

/// The maximum number of shared scalars in the invariant of one lock.
const MAX_RELATED: usize = 12;
const MAX_LATCHES: usize = 64;
const MAX_SPIN_LOCKS: usize = 8;

#[derive(Clone, PartialEq, Eq, Default)]
pub(crate) struct Hints {
    /// For each lock, the shared scalars that are read while it is held: the candidates for the
    /// lock's invariant.
    pub(crate) guarded: BTreeMap<Lock, BTreeSet<Scalar>>,
    /// The objects that could not be handed over exclusively to a new thread. Another attempt would
    /// spoil the invariants.
    pub(crate) kept: BTreeSet<ObjectName>,
    /// Candidate latches: the shared scalars that are set under a lock or by a release operation.
    latches: BTreeSet<Scalar>,
    /// Candidate spin locks: the shared scalars that are tested and set in one atomic step.
    taken: BTreeSet<Scalar>,
    /// The shared scalars that are cleared by a release operation, as a spin lock is.
    released: BTreeSet<Scalar>,
}

fn add_if_room(scalars: &mut BTreeSet<Scalar>, scalar: Scalar, room: usize) {
    if scalars.len() < room {
        scalars.insert(scalar);
    }
}

impl Hints {
    pub(crate) fn note_guarded(&mut self, lock: Lock, scalar: Scalar) {
        add_if_room(self.guarded.entry(lock).or_default(), scalar, MAX_RELATED);
    }

    pub(crate) fn note_set(&mut self, scalar: Scalar) {
        add_if_room(&mut self.latches, scalar, MAX_LATCHES);
    }

    pub(crate) fn note_taken(&mut self, scalar: Scalar) {
        self.taken.insert(scalar);
    }

    pub(crate) fn note_released(&mut self, scalar: Scalar) {
        self.released.insert(scalar);
    }

    pub(crate) fn latches(&self) -> Vec<Scalar> {
        self.latches.iter().copied().collect()
    }

    pub(crate) fn spin_locks(&self) -> Vec<Scalar> {
        self.taken.intersection(&self.released).take(MAX_SPIN_LOCKS).copied().collect()
    }
}
