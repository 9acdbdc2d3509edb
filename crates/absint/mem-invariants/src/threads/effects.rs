// SPDX-License-Identifier: Apache-2.0
//! What each actor reads and writes, and the interference that the others suffer from it (Miné,
//! *Static Analysis of Run-Time Errors in Embedded Real-Time Parallel C Programs*, 2012).

use std::collections::BTreeSet;
use std::sync::Arc;

use cpa_core::domain::Readers;
use mem_values::{Class, FieldId, FlagVector, Flags};
use serde::{Deserialize, Serialize};

use super::{Actor, ActorId, ThreadId, Threads};
use crate::{HEAP_FIELD_COST, Heap};

/// What code may do that can run between any two steps: other threads, or handlers. The values that
/// it writes are in the invariants of the fields.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub struct Interference {
    /// A mask of the fields that the code reads or writes.
    pub uses: FlagVector,
    /// The flags that the code may set.
    pub writes: FlagVector,
}

/// What one actor does, and what it must expect.
#[derive(Clone, Default)]
pub(super) struct Effects {
    /// What the actor does through pointers whose objects are known.
    own: Interference,
    /// The flags that it sets through other pointers, which may reach the objects of any thread.
    wild_writes: FlagVector,
    /// Whether it uses any such pointer.
    pub(super) is_wild: bool,
    /// The classes of the objects that it accesses, other than private ones.
    pub(super) accessed: BTreeSet<Class>,
    /// The classes of the objects that it writes or releases, other than private ones.
    pub(super) written: BTreeSet<Class>,
    /// What the other actors may do meanwhile; `None` until a step of this actor has asked.
    pub(super) expected: Option<Arc<Interference>>,
    readers: Readers,
}

impl Threads {
    pub(super) fn effects(&self, actor: ActorId) -> &Effects {
        &self.actors[actor.0 as usize]
    }

    pub(super) fn effects_mut(&mut self, actor: ActorId) -> &mut Effects {
        &mut self.actors[actor.0 as usize]
    }

    /// Notes that `actor` depends on what `field` holds.
    #[inline]
    pub fn note_use(&mut self, actor: ActorId, field: FieldId) {
        if actor != ActorId::START {
            self.effects_mut(actor).own.uses.set(field, Flags::all());
        }
    }

    /// Notes that `actor` sets `flags` in `field`.
    #[inline]
    pub fn note_flags(&mut self, actor: ActorId, field: FieldId, flags: Flags) {
        if self.is_wild_step {
            self.effects_mut(actor).wild_writes.add(field, flags);
        } else if self.are_analysed {
            self.effects_mut(actor).own.writes.add(field, flags);
        }
    }

    /// Notes that `actor` sets `flags` in their fields.
    pub fn note_all_flags(&mut self, actor: ActorId, flags: &FlagVector) {
        if self.are_analysed {
            flags.iter().for_each(|(field, flags)| self.note_flags(actor, field, flags));
        }
    }

    /// Notes that the current step, which `actor` takes, may access any exposed object.
    pub fn note_wild_step(&mut self, actor: ActorId) {
        self.is_wild_step = self.are_analysed;
        self.effects_mut(actor).is_wild = true;
    }

    /// The flags that any actor sets in `field`.
    pub(super) fn flags_ever_set(&self, field: FieldId) -> Flags {
        self.actors
            .values()
            .map(|it| it.own.writes.get(field) | it.wild_writes.get(field))
            .collect()
    }
}

impl Heap {
    /// What other threads may do while a thread is `actor`. The current unit becomes stale if that
    /// changes.
    pub fn interference(&mut self, actor: ActorId) -> Arc<Interference> {
        self.schedule.read(&mut self.threads.effects_mut(actor).readers);
        if let Some(known) = &self.threads.effects(actor).expected {
            return Arc::clone(known);
        }
        let expected = self.effects_of_others(actor, &self.shared_fields());
        Arc::clone(self.threads.effects_mut(actor).expected.insert(expected.into()))
    }

    /// What other threads may do at any time during the life of a thread `id`. The current unit
    /// becomes stale if that changes.
    pub fn interference_at_any_time(&mut self, id: ThreadId) -> Arc<Interference> {
        let actor = self.threads.id_of(Actor {
            thread: id,
            may_have_started_all: true,
            ..Actor::default()
        });
        self.interference(actor)
    }

    /// The combined effects of the actors that may interleave with `actor`. `shared` masks the
    /// fields whose objects several threads can reach.
    fn effects_of_others(&self, actor: ActorId, shared: &FlagVector) -> Interference {
        steps::charge(HEAP_FIELD_COST, self.threads.actors.len() + self.fields.len());
        let (mut all, mut wild_writes) = (Interference::default(), FlagVector::default());
        let mut is_wild = false;
        for other in self.threads.actor_ids().filter(|&other| self.may_interleave(actor, other)) {
            let effects = self.threads.effects(other);
            all.uses = all.uses.union(&effects.own.uses);
            all.writes = all.writes.union(&effects.own.writes);
            wild_writes = wild_writes.union(&effects.wild_writes);
            is_wild |= effects.is_wild;
        }
        let mut writes = all.writes.intersection(shared).union(&wild_writes);
        let mut uses = all.uses.intersection(shared).union(&writes);
        if is_wild {
            uses =
                uses.union(&self.mask_of_fields(|place| self.is_open_to_wild_access(place.class)));
        }
        self.taint_confined_holders(&mut writes, shared);
        Interference { uses, writes }
    }

    /// Adds to `writes` what their changes of whole objects mean for the pointers in fields that
    /// are not `shared`. The writer cannot know what those hold in other threads.
    fn taint_confined_holders(&self, writes: &mut FlagVector, shared: &FlagVector) {
        // In a pointer, the same bits mean dangling, superseded and unterminated.
        let contagious = Flags::RELEASED | Flags::RENEWED | Flags::OVERWRITTEN;
        for class in &self.classes {
            let Some(status) = class.status else { continue };
            let taint = writes.get(status) & contagious;
            for &holder in class.holders.iter().filter(|&&it| shared.get(it).is_empty()) {
                writes.add(holder, taint);
            }
        }
    }

    /// Computes anew what each actor must expect.
    pub(super) fn update_interference(&mut self) {
        let shared = self.shared_fields();
        for actor in self.threads.actor_ids() {
            let Some(old) = &self.threads.effects(actor).expected else { continue };
            let new = self.effects_of_others(actor, &shared);
            if new != **old {
                let effects = self.threads.effects_mut(actor);
                effects.expected = Some(new.into());
                self.schedule.wake(&mut effects.readers);
            }
        }
    }
}
