// SPDX-License-Identifier: Apache-2.0
//! The classes whose objects several threads can reach.
//!
//! Any other class is *confined*: each of its objects belongs to one thread, and a state describes
//! only those of its own thread. So threads that run the same function do not disturb each other's
//! locals and buffers.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa_analysis::Damage;
use cpa_core::domain::Readers;
use itertools::Itertools;
use mem_values::{Class, FieldId, FlagVector, Flags, Place, TargetSet};

use super::locks::LocksOfClass;
use super::races::AccessLog;
use super::{ActorId, ThreadId, Threads};
use crate::Heap;

/// How threads use the objects of one class.
#[derive(Clone, Default)]
pub(super) struct ClassUse {
    /// Whether the address of one of its objects may get to a second thread.
    has_escaped: bool,
    /// Whether such an address may get there without synchronisation, so that even the accesses
    /// from before the object's publication may race.
    pub(super) is_published_without_order: bool,
    /// Whether one thread may write to an object that another one accesses, under any locks.
    is_contended: bool,
    /// The pairs of a creator and a new thread to which it hands over a private object.
    handovers: BTreeSet<[ThreadId; 2]>,
    pub(super) locks: LocksOfClass,
    pub(super) accesses: AccessLog,
    /// The units that depend on `has_escaped` or `is_contended`.
    readers: Readers,
}

impl Threads {
    pub(super) fn class(&mut self, class: Class) -> &mut ClassUse {
        self.classes.entry(class).or_default()
    }

    /// Notes that `actor` accesses an object of `class` that is not private.
    pub fn note_access(&mut self, actor: ActorId, class: Class) {
        self.effects_mut(actor).accessed.insert(class);
    }

    /// Notes that `creator` gives a private object of `class` to a new `thread`. The class stays
    /// confined unless the creator may access the object again.
    pub fn note_handover(&mut self, class: Class, creator: ThreadId, thread: ThreadId) {
        self.class(class).handovers.insert([creator, thread]);
    }
}

impl Heap {
    /// Whether each thread has its own instance of the declared object `class`.
    pub fn is_thread_local(&self, class: Class) -> bool {
        let both = self.class(class).declared().zip(self.tables.threads.as_ref());
        both.is_some_and(|(object, tables)| tables.thread_locals.contains(&object))
    }

    /// Whether `class` is a declared object that belongs to one thread. The front end allocates a
    /// local dynamically if its address may get to another thread.
    pub fn is_always_confined(&self, class: Class) -> bool {
        self.class(class).declared().is_some() && self.is_local(class)
            || self.is_thread_local(class)
    }

    pub(super) fn is_shared(&self, class: Class) -> bool {
        let data = self.class(class);
        let has_escaped = || self.threads.classes.get(&class).is_some_and(|it| it.has_escaped);
        !self.is_always_confined(class)
            && (data.allocation.is_none() || !data.wholes.is_empty() || has_escaped())
    }

    /// Whether a pointer whose object is not known may refer to an object of `class`.
    pub(super) fn is_open_to_wild_access(&self, class: Class) -> bool {
        self.is_changed_by(Damage::Pointer, class)
    }

    /// A mask of the fields whose place `is_selected`.
    pub(super) fn mask_of_fields(&self, is_selected: impl Fn(Place) -> bool) -> FlagVector {
        let fields = (0..self.fields.len() as u32).map(FieldId);
        fields
            .filter(|&it| is_selected(self.field(it).place))
            .map(|it| (it, Flags::all()))
            .collect()
    }

    /// Whether `place` is a global variable of which each thread has a copy.
    pub fn is_per_thread_variable(&self, place: Place) -> bool {
        place.class == Class::GLOBALS
            && place.bytes > 0
            && self.module().is_per_thread(Self::variable_at(place.first))
    }

    /// A mask of the fields that several threads can reach.
    pub(super) fn shared_fields(&self) -> FlagVector {
        self.mask_of_fields(|place| {
            self.is_shared(place.class) && !self.is_per_thread_variable(place)
        })
    }

    /// Notes that another thread may get a pointer to one of `targets`. Returns whether that is new.
    pub fn share(&mut self, targets: TargetSet) -> bool {
        let mut is_new = false;
        for target in Arc::clone(self.sets.get(targets)).iter() {
            is_new |= self.share_class(target.class);
        }
        is_new
    }

    fn share_class(&mut self, class: Class) -> bool {
        // A state cannot tell the instance of another thread from its own.
        self.has_given_up |= self.is_always_confined(class);
        let data = self.threads.class(class);
        let is_new = !std::mem::replace(&mut data.has_escaped, true);
        if is_new {
            self.schedule.wake(&mut data.readers);
        }
        is_new
    }

    /// Shares the classes whose handover has failed, and all that shared fields point to.
    pub(super) fn close_sharing(&mut self) {
        let threads = &self.threads;
        let is_kept = |class, &[creator, thread]: &[ThreadId; 2]| {
            threads.actors.iter().any(|(actor, effects)| {
                actor.thread == creator
                    && actor.families.contains_key(&thread)
                    && effects.accessed.contains(class)
            })
        };
        let kept = threads
            .classes
            .iter()
            .filter(|(class, data)| data.handovers.iter().any(|it| is_kept(*class, it)));
        for class in kept.map(|(&class, _)| class).collect_vec() {
            self.share_class(class);
        }
        let mut has_grown = true;
        while std::mem::take(&mut has_grown) {
            for (field, _) in self.shared_fields().iter() {
                has_grown |= self.share(self.field(field).hull.targets);
            }
        }
    }

    /// Notes that `actor` writes to an object of `class` that is not private, or releases it.
    pub fn note_writer(&mut self, actor: ActorId, class: Class) {
        self.threads.note_access(actor, class);
        self.threads.effects_mut(actor).written.insert(class);
    }

    /// Marks the classes that one thread may write while another one accesses them.
    pub(super) fn find_contention(&mut self) {
        let (threads, mut contended) = (&self.threads, BTreeSet::<Class>::new());
        for (one, other) in threads.actor_ids().cartesian_product(threads.actor_ids()) {
            let (ours, theirs) = (threads.effects(one), threads.effects(other));
            if ours.accessed.is_empty() || !self.are_parallel(one, other) {
                continue;
            }
            contended.extend(
                ours.accessed.intersection(&theirs.written).filter(|&&it| self.is_shared(it)),
            );
            if theirs.is_wild {
                contended
                    .extend(ours.accessed.iter().filter(|&&it| self.is_open_to_wild_access(it)));
            }
        }
        let unordered = threads.classes.iter().filter(|(_, it)| it.is_published_without_order);
        contended.extend(unordered.map(|(&class, _)| class));
        for class in contended {
            let data = self.threads.class(class);
            if !std::mem::replace(&mut data.is_contended, true) {
                self.schedule.wake(&mut data.readers);
            }
        }
    }

    /// Whether one thread may write to an object of `class` that another one accesses, under any
    /// locks. The current unit becomes stale if that is found later.
    pub fn is_contended(&mut self, class: Class) -> bool {
        if !self.threads.are_analysed || self.class(class).is_fixed {
            return false;
        }
        let data = self.threads.class(class);
        self.schedule.read(&mut data.readers);
        data.is_contended
    }

    /// Whether several threads may reach one object of the allocated `class`. The current unit
    /// becomes stale if that is found later.
    pub fn has_escaped(&mut self, class: Class) -> bool {
        let data = self.threads.class(class);
        self.schedule.read(&mut data.readers);
        data.has_escaped
    }
}
