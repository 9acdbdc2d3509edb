// SPDX-License-Identifier: Apache-2.0
//! The log of accesses, and the pairs in it that may be data races (C17 5.1.2.4).

use std::sync::Arc;

use cfa::EdgeId;
use cfa::threads::AccessKind;
use cpa_core::domain::{Known, Readers};
use indexmap::IndexMap;
use itertools::iproduct;
use mem_values::{Class, FieldId, Layers, Place};
use numeric::Interval;
use rustc_hash::FxBuildHasher;

use super::{ActorId, Element, Lock, ThreadId, Threads};
use crate::{HEAP_FIELD_COST, Heap};

/// Where an access lies in an array of which each thread of a family has an element. The argument
/// of a thread selects that element: it is an index, or a pointer that counts as its offset.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Slot {
    /// The threads that have the elements.
    pub family: ThreadId,
    /// The number of bytes by which the element moves if the argument grows by 1.
    pub scale: i128,
    /// The offsets of the accessed bytes, less the scaled argument. For an access by the creator,
    /// that is the argument of the latest thread.
    pub bytes: Interval,
}

/// An access to memory, with all that may keep it from racing.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Access {
    /// Who makes the access.
    pub actor: ActorId,
    /// The accessed bytes; `None` if they may lie in any exposed object.
    pub place: Option<Place>,
    /// Whether it reads, writes or deallocates.
    pub kind: AccessKind,
    /// Whether it is an atomic operation.
    pub is_atomic: bool,
    /// Whether it is an atomic read that does not acquire, or a write that does not release.
    pub is_relaxed: bool,
    /// Whether the address of its object has not yet been stored anywhere.
    pub is_private: bool,
    /// The accessed element if the actor holds its lock, and whether only for reading.
    pub element: Option<(Element, bool)>,
    /// What is known about the per-thread arrays in which it lies.
    pub slots: Vec<Slot>,
}

impl Access {
    /// A plain access about whose bytes nothing is known.
    pub fn anywhere(actor: ActorId, kind: AccessKind) -> Self {
        Self {
            actor,
            place: None,
            kind,
            is_atomic: false,
            is_relaxed: false,
            is_private: false,
            element: None,
            slots: Vec::new(),
        }
    }
}

/// What the log knows about an access.
#[derive(Clone)]
pub(super) struct Entry {
    /// The first edge of the user's code that has made it.
    edge: EdgeId,
    /// The edge and the actor of an access with which it may race.
    rival: Option<(EdgeId, ActorId)>,
    /// Whether it belongs to the workings of a lock or the like.
    pub(super) is_internal: bool,
    readers: Readers,
}

pub(super) type AccessLog = IndexMap<Access, Entry, FxBuildHasher>;

/// Why two accesses of different threads to the same byte do not race.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Protection {
    ReadOnly,
    Atomic,
    Lock(Lock),
    Element(Element),
    Slots,
    StartOrJoin,
    Latch(FieldId),
}

impl Threads {
    fn log_of(&mut self, place: Option<Place>) -> &mut AccessLog {
        match place {
            Some(place) => &mut self.class(place.class).accesses,
            None => &mut self.wild_accesses,
        }
    }

    /// Whether the thread of `access` keeps to an element that `other` does not touch.
    fn are_in_different_slots(&self, access: &Access, other: &Access) -> bool {
        let (family, rival) = (self.actor(access.actor).thread, self.actor(other.actor).thread);
        let spacing = self.thread(family).spacing;
        let are_apart = |(ours, theirs): (&Slot, &Slot)| {
            if (ours.family, theirs.family, ours.scale) != (family, family, theirs.scale) {
                return false;
            }
            let both = ours.bytes.join(theirs.bytes);
            if rival == family {
                both.high - both.low < ours.scale * spacing
            } else {
                ours.bytes.high < theirs.bytes.low
            }
        };
        spacing >= 0
            && self.only_creator(family).is_some()
            && iproduct!(&access.slots, &other.slots).any(are_apart)
    }
}

impl Heap {
    /// Logs an access at the current edge. Returns the explanation of a race, if it may have one.
    /// The current unit becomes stale if one is found later.
    pub fn log_access(&mut self, access: Access) -> Option<Known> {
        let is_internal = self.is_within_lock();
        let (actor, new) = (
            access.actor,
            Entry { edge: self.users_edge, is_internal, rival: None, readers: Readers::default() },
        );
        let entry = self.threads.log_of(access.place).entry(access).or_insert(new);
        self.schedule.read(&mut entry.readers);
        let (other, rival) = entry.rival?;
        let call_of_lock = |actor| {
            let hold =
                self.threads.actor(actor).locks.iter().find(|it| it.lock != Lock::Atomics)?;
            self.threads.locks.get(&hold.lock).copied()
        };
        Some(Known::Race { other, locks: [actor, rival].map(call_of_lock) })
    }

    /// Whether two accesses may have a byte in common, if different threads make them.
    pub(super) fn may_meet(&self, one: &Access, other: &Access) -> bool {
        match (one.place, other.place) {
            (Some(ours), Some(theirs)) => {
                let is_unordered = || self.threads.classes[&ours.class].is_published_without_order;
                ours.overlaps(theirs)
                    && self.is_shared(ours.class)
                    && (!one.is_private && !other.is_private
                        || one.is_private != other.is_private && is_unordered())
            }
            (Some(place), None) | (None, Some(place)) => self.is_open_to_wild_access(place.class),
            (None, None) => true,
        }
    }

    /// What keeps two accesses to the same byte from racing, if anything does.
    pub(super) fn protection(&self, one: &Access, other: &Access) -> Option<Protection> {
        if !one.kind.conflicts_with(other.kind) {
            return Some(Protection::ReadOnly);
        }
        if one.is_atomic && other.is_atomic {
            return Some(Protection::Atomic);
        }
        if let Some(lock) =
            self.common_locks(one.actor, other.actor).find(|&it| it != Lock::Atomics)
        {
            return Some(Protection::Lock(lock));
        }
        if let (Some((ours, we_read)), Some((theirs, they_read))) = (one.element, other.element)
            && ours == theirs
            && !(we_read && they_read)
            && one.place.is_some_and(|place| self.trusts_class(place.class))
        {
            return Some(Protection::Element(ours));
        }
        if !self.are_parallel(one.actor, other.actor) {
            return Some(Protection::StartOrJoin);
        }
        if self.layers.contains(Layers::CONCURRENCY)
            && (self.threads.are_in_different_slots(one, other)
                || self.threads.are_in_different_slots(other, one))
        {
            return Some(Protection::Slots);
        }
        self.latch_between(one.actor, other.actor).map(Protection::Latch)
    }

    /// The edge and the actor of a logged access that may race with `access`.
    fn rival_of(&self, access: &Access) -> Option<(EdgeId, ActorId)> {
        let classes = match access.place {
            Some(place) => self.threads.classes.range(place.class..=place.class),
            None => self.threads.classes.range::<Class, _>(..),
        };
        let mut others =
            classes.flat_map(|(_, data)| &data.accesses).chain(&self.threads.wild_accesses);
        let (rival, entry) = others.find(|(other, _)| {
            steps::charge(HEAP_FIELD_COST, 1);
            self.may_meet(access, other) && self.protection(access, other).is_none()
        })?;
        Some((entry.edge, rival.actor))
    }

    /// Finds a rival for each access that may race, and makes its units stale.
    pub(super) fn find_races(&mut self) {
        let logs = self.threads.classes.values().map(|data| &data.accesses);
        let all = logs.chain([&self.threads.wild_accesses]).flat_map(AccessLog::keys);
        let (all, mut has_changed) = (Vec::from_iter(all.cloned()), true);
        while std::mem::take(&mut has_changed) {
            for access in &all {
                let known = self.threads.log_of(access.place)[access].rival;
                let rival = known.or_else(|| self.rival_of(access));
                if rival != known {
                    let entry = &mut self.threads.log_of(access.place)[access];
                    entry.rival = rival;
                    self.schedule.wake(&mut entry.readers);
                }
                if let Some(place) = access.place.filter(|_| rival.is_some() || access.is_relaxed) {
                    self.refute_latches(place);
                    has_changed |= self.publish_without_order(place);
                }
            }
        }
    }

    /// Notes that the pointers at `place` may pass between threads without synchronisation. Returns
    /// whether that is new for one of their targets.
    fn publish_without_order(&mut self, place: Place) -> bool {
        let mut is_new = false;
        for field in self.class(place.class).fields.clone() {
            if self.field(field).place.overlaps(place) {
                for target in Arc::clone(self.sets.get(self.field(field).hull.targets)).iter() {
                    let data = self.threads.class(target.class);
                    is_new |= !std::mem::replace(&mut data.is_published_without_order, true);
                }
            }
        }
        is_new
    }
}
