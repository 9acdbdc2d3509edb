// SPDX-License-Identifier: Apache-2.0
//! Threads and actors, and which of them may run at the same time.

use std::collections::{BTreeMap, BTreeSet};

use cfa::EdgeId;
use cpa_core::domain::{Readers, Unit};
use mem_values::{Class, FieldId, Layers};
use serde::{Deserialize, Serialize};

use super::{Hold, Lock, Threads};
use crate::Heap;

/// The main thread, or all threads that one chain of calls creates.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug)]
pub struct ThreadId(u32);

impl ThreadId {
    /// The thread that starts the program.
    pub const MAIN: Self = Self(0);
}

/// What is known about the threads with one [`ThreadId`].
#[derive(Clone, Default)]
pub(super) struct Thread {
    /// The thread that has first created one of them.
    creator: ThreadId,
    /// The call of the unit that creates them, and the active calls within that unit.
    calls: Vec<EdgeId>,
    /// Whether an execution may create more than one of them.
    is_repeated: bool,
    /// Whether another thread than `creator` creates some of them.
    has_other_creators: bool,
    /// A lower bound of how much the argument of each exceeds that of the one before, if those two
    /// run at the same time. It is negative if nothing is known.
    pub(super) spacing: i128,
    /// The classes of the objects that they allocate on their stacks.
    stack: BTreeSet<Class>,
    stack_readers: Readers,
}

/// Where a creator has stored the identifiers of the threads that it has yet to join. They are
/// evenly spaced, and its state knows the offsets of the first and the last one.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Identifiers {
    /// The class of the one object that holds them.
    pub class: Class,
    /// The distance in bytes between two of them; `None` if there is only one.
    pub stride: Option<i64>,
}

/// What a creator knows about the threads with one [`ThreadId`] that it may have started.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug)]
pub struct Family {
    /// The identifiers of the threads that can still be joined.
    pub joinable: Option<Identifiers>,
    /// Whether other threads of the family may run, such as detached ones.
    pub has_others: bool,
}

impl Family {
    /// Whether a thread of the family may still run.
    pub fn is_running(self) -> bool {
        self.has_others || self.joinable.is_some()
    }

    fn join(self, other: Self) -> Self {
        if let (Some(ours), Some(theirs)) = (self.joinable, other.joinable)
            && ours.class == theirs.class
            && ours.stride.or(theirs.stride) == theirs.stride.or(ours.stride)
        {
            let joinable = Some(Identifiers { stride: ours.stride.or(theirs.stride), ..ours });
            return Self { joinable, has_others: self.has_others || other.has_others };
        }
        Self { joinable: None, has_others: self.is_running() || other.is_running() }
    }
}

/// A thread at some point of its execution, with all that orders its steps with those of others.
#[derive(Clone, PartialEq, Eq, Hash, Default, Debug)]
pub struct Actor {
    /// The thread that acts.
    pub thread: ThreadId,
    /// The locks that it certainly holds, in the order in which it has taken them.
    pub locks: Vec<Hold>,
    /// Whether it may hold further locks for which other threads can wait.
    pub may_hold_more: bool,
    /// The threads that it may have started.
    pub families: BTreeMap<ThreadId, Family>,
    /// Whether any thread may run, whatever `families` says.
    pub may_have_started_all: bool,
    /// The thread that it is about to start.
    pub starting: Option<ThreadId>,
    /// Whether it may have detached itself.
    pub may_be_detached: bool,
    /// The latches that no thread can have set yet.
    pub before: BTreeSet<FieldId>,
    /// The latches that it knows to be set.
    pub after: BTreeSet<FieldId>,
}

/// The index of an [`Actor`].
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize,
)]
pub struct ActorId(pub(super) u32);

impl ActorId {
    /// The main thread at the start of the program.
    pub const START: Self = Self(0);
}

impl Actor {
    /// Whether this is the main thread, and has started no other.
    pub fn is_alone(&self) -> bool {
        self.thread == ThreadId::MAIN && self.families.is_empty() && !self.may_have_started_all
    }

    /// How the actor holds `lock`, if it certainly does.
    pub fn hold(&self, lock: Lock) -> Option<Hold> {
        self.locks.iter().copied().find(|hold| hold.lock == lock)
    }

    /// Whether the actor may hold a lock for which other threads can wait.
    pub fn may_block_others(&self) -> bool {
        self.may_hold_more || self.locks.iter().any(|hold| hold.lock.blocks())
    }

    /// What is known where the paths of two actors of one thread meet.
    fn join(&self, other: &Self) -> Self {
        let mut joined = self.clone();
        joined.locks.retain(|hold| other.locks.contains(hold));
        let is_lost = |hold: &Hold| hold.lock.blocks() && !joined.locks.contains(hold);
        joined.may_hold_more |=
            other.may_hold_more || self.locks.iter().chain(&other.locks).any(is_lost);
        for &thread in self.families.keys().chain(other.families.keys()) {
            let [ours, theirs] =
                [self, other].map(|it| it.families.get(&thread).copied().unwrap_or_default());
            joined.families.insert(thread, ours.join(theirs));
        }
        joined.may_be_detached |= other.may_be_detached;
        joined.before = &self.before & &other.before;
        joined.after = &self.after & &other.after;
        joined
    }
}

impl Threads {
    /// Notes that `call` is a part of the names of the threads that `unit` starts, unless an earlier
    /// call is.
    pub fn note_first_call(&mut self, unit: Unit, call: EdgeId) {
        self.first_calls.entry(unit).or_insert(call);
    }

    /// The actor with an index.
    pub fn actor(&self, id: ActorId) -> &Actor {
        self.actors.get_index(id.0 as usize).expect("actors are never removed").0
    }

    /// The index of `actor`, which is added if it is new.
    pub fn id_of(&mut self, actor: Actor) -> ActorId {
        let entry = self.actors.entry(actor);
        let id = ActorId(entry.index() as u32);
        entry.or_default();
        id
    }

    pub(super) fn actor_ids(&self) -> impl Iterator<Item = ActorId> + Clone + use<> {
        (0..self.actors.len() as u32).map(ActorId)
    }

    /// An actor that knows only what two actors of one thread both know.
    pub fn join(&mut self, one: ActorId, other: ActorId) -> ActorId {
        if one == other { one } else { self.id_of(self.actor(one).join(self.actor(other))) }
    }

    pub(super) fn thread(&self, id: ThreadId) -> &Thread {
        &self.all[id.0 as usize]
    }

    /// The thread that creates all threads `id`, if an execution has only one such creator.
    pub(super) fn only_creator(&self, id: ThreadId) -> Option<ThreadId> {
        let Thread { creator, has_other_creators, .. } = *self.thread(id);
        let is_unique = || {
            creator == ThreadId::MAIN
                || !self.thread(creator).is_repeated && self.only_creator(creator).is_some()
        };
        (id != ThreadId::MAIN && !has_other_creators && is_unique()).then_some(creator)
    }

    /// Whether `actor` knows that no thread `id` runs, since it has joined them all or has not
    /// started their ancestors.
    fn rules_out(&self, actor: &Actor, id: ThreadId) -> bool {
        if actor.is_alone() || actor.may_have_started_all {
            return actor.is_alone();
        }
        let mut child = id;
        while let Some(creator) = self.only_creator(child) {
            if creator == actor.thread {
                return actor.families.get(&child).is_none_or(|it| child == id && !it.is_running());
            }
            child = creator;
        }
        false
    }
}

impl Heap {
    /// Notes that the threads `id` allocate objects of `class` on their stacks.
    pub fn note_stack_class(&mut self, id: ThreadId, class: Class) {
        let thread = &mut self.threads.all[id.0 as usize];
        if thread.stack.insert(class) {
            self.schedule.wake(&mut thread.stack_readers);
        }
    }

    /// The classes of the objects on the stacks of the threads `id`. The current unit becomes stale
    /// if there are more later.
    pub fn stack_classes_of(&mut self, id: ThreadId) -> BTreeSet<Class> {
        let thread = &mut self.threads.all[id.0 as usize];
        self.schedule.read(&mut thread.stack_readers);
        thread.stack.clone()
    }

    /// The threads that `creator` starts within the active `calls`.
    pub fn thread_at(&mut self, creator: ThreadId, calls: &[EdgeId]) -> ThreadId {
        let first_call = self.threads.first_calls.get(&self.schedule.current);
        let calls = Vec::from_iter(first_call.into_iter().chain(calls).copied());
        let all = &mut self.threads.all;
        let Some(index) = all.iter().position(|thread| thread.calls == calls) else {
            all.push(Thread { creator, calls, spacing: i64::MAX.into(), ..Thread::default() });
            return ThreadId(all.len() as u32 - 1);
        };
        if all[index].creator != creator
            && !std::mem::replace(&mut all[index].has_other_creators, true)
        {
            self.schedule.wake(&mut self.threads.order_readers);
        }
        ThreadId(index as u32)
    }

    /// Notes that `creator` starts a thread `id`, whose argument exceeds that of the one before by
    /// at least `spacing`.
    pub fn note_start(&mut self, creator: ActorId, id: ThreadId, spacing: i128) {
        let (threads, mut has_changed) = (&mut self.threads, false);
        for (other, family) in threads.actor(creator).families.clone() {
            if family.is_running() {
                has_changed |= threads.overlapping.insert([id.min(other), id.max(other)]);
            }
            if other == id {
                let thread = &mut threads.all[id.0 as usize];
                has_changed |= !std::mem::replace(&mut thread.is_repeated, true);
                if family.is_running() {
                    thread.spacing = thread.spacing.min(spacing);
                }
            }
        }
        if has_changed {
            self.schedule.wake(&mut threads.order_readers);
        }
    }

    /// Whether two different threads may be these actors at the same time, as far as their creation
    /// and their joins tell.
    pub(super) fn are_parallel(&self, one: ActorId, other: ActorId) -> bool {
        let threads = &self.threads;
        let (one, other) = (threads.actor(one), threads.actor(other));
        let pair = [one.thread.min(other.thread), one.thread.max(other.thread)];
        if pair == [ThreadId::MAIN; 2] {
            return false;
        }
        if !self.layers.contains(Layers::CONCURRENCY) {
            return !one.is_alone() && !other.is_alone();
        }
        match pair.map(|thread| threads.only_creator(thread)) {
            [Some(ours), Some(theirs)] if ours == theirs => threads.overlapping.contains(&pair),
            _ => !threads.rules_out(one, other.thread) && !threads.rules_out(other, one.thread),
        }
    }

    /// Whether two different threads may be these actors at the same time.
    pub(super) fn may_interleave(&self, one: ActorId, other: ActorId) -> bool {
        self.are_parallel(one, other)
            && self.common_locks(one, other).next().is_none()
            && self.latch_between(one, other).is_none()
    }
}
