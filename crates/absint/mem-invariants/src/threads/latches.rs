// SPDX-License-Identifier: Apache-2.0
//! The *latches*: static flags that start as 0, are set under a lock or by a release, and are never
//! cleared. What a thread does while a latch is still 0 happens before what any thread does that
//! knows it to be set. Each latch is a guess, which a later step may refute.

use std::collections::BTreeSet;

use cpa_core::domain::Readers;
use mem_values::{FieldId, Flags, Layers, Place};

use super::ActorId;
use crate::Heap;

/// The most latches that a pass guesses. Each may cost another round, and more calling contexts.
const MAX_LATCHES: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Status {
    /// The latch will be used from the next round on.
    Guessed,
    Adopted,
    Refuted,
}

#[derive(Clone)]
pub(super) struct Latch {
    field: FieldId,
    status: Status,
    /// The fields that are not 0 whenever the latch is set; `None` while no step sets it.
    message: Option<BTreeSet<FieldId>>,
    readers: Readers,
}

impl Heap {
    /// Guesses that `field`, a scalar in a static object that starts as 0, is a latch.
    pub fn guess_latch(&mut self, field: FieldId) {
        let latches = &mut self.threads.latches;
        if self.layers.contains(Layers::CONCURRENCY)
            && latches.len() < MAX_LATCHES
            && latches.iter().all(|latch| latch.field != field)
        {
            latches.push(Latch {
                field,
                status: Status::Guessed,
                message: None,
                readers: Readers::default(),
            });
        }
    }

    /// The latches that are in use.
    pub fn latches(&self) -> Vec<FieldId> {
        let adopted = self.threads.latches.iter().filter(|it| it.status == Status::Adopted);
        adopted.map(|latch| latch.field).collect()
    }

    /// Notes that no field which overlaps `place` is a latch.
    pub fn refute_latches(&mut self, place: Place) {
        for latch in &mut self.threads.latches {
            if self.fields[latch.field.index()].place.overlaps(place)
                && std::mem::replace(&mut latch.status, Status::Refuted) == Status::Adopted
            {
                self.schedule.restart_all();
            }
        }
    }

    /// Starts to use the guessed latches. All units then run again, and record their effects and
    /// accesses anew, since those so far do not say on which side of a latch they are.
    pub(super) fn adopt_latches(&mut self) {
        let mut has_new = false;
        for at in 0..self.threads.latches.len() {
            let field = self.threads.latches[at].field;
            if let Some(mut message) = self.threads.latches[at].message.clone() {
                message.retain(|&field| !self.may_be_cleared(field));
                self.send_message(field, message);
            }
            let status = &mut self.threads.latches[at].status;
            if *status == Status::Guessed {
                (*status, has_new) = (Status::Adopted, true);
            }
        }
        if has_new {
            self.threads.actors.values_mut().for_each(|effects| *effects = Default::default());
            self.threads.classes.values_mut().for_each(|data| data.accesses.clear());
            self.schedule.restart_all();
        }
    }

    fn may_be_cleared(&self, field: FieldId) -> bool {
        self.threads.flags_ever_set(field).intersects(Flags::NO_OBJECT)
    }

    /// Notes that `latch` is set in a state in which the fields `nonzero` are not 0.
    pub fn send_message(&mut self, latch: FieldId, mut nonzero: BTreeSet<FieldId>) {
        let Some(latch) = self.threads.latches.iter_mut().find(|it| it.field == latch) else {
            return;
        };
        if let Some(known) = &latch.message {
            nonzero = known & &nonzero;
        }
        if latch.message.as_ref() != Some(&nonzero) {
            latch.message = Some(nonzero);
            self.schedule.wake(&mut latch.readers);
        }
    }

    /// The fields that are not 0 once `latch` is set; `None` if no step sets it. The current unit
    /// becomes stale if that changes.
    pub fn message(&mut self, latch: FieldId) -> Option<BTreeSet<FieldId>> {
        let latch = self.threads.latches.iter_mut().find(|it| it.field == latch)?;
        self.schedule.read(&mut latch.readers);
        latch.message.clone()
    }

    /// A latch that one of two actors is before, and the other after.
    pub(super) fn latch_between(&self, one: ActorId, other: ActorId) -> Option<FieldId> {
        let (one, other) = (self.threads.actor(one), self.threads.actor(other));
        let between =
            one.before.intersection(&other.after).chain(other.before.intersection(&one.after));
        between.copied().find(|latch| self.latches().contains(latch))
    }
}
