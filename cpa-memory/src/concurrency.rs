// SPDX-License-Identifier: Apache-2.0
//! The layer of concurrency: threads, the tasks of a kernel, and handlers of signals and interrupts.
//!
//! Each is analysed as sequential code. Between two steps, a state suffers the *interference* of
//! whatever else may run there, as it would suffer a call: it commits the cells that the others use,
//! and forgets what they write. Memory that nothing else touches keeps its full precision.
//!
//! | Module | Contents |
//! |---|---|
//! | `interference` | that step, and the calls of units in a thread |
//! | `handlers` | the dispatchers of handlers; loops that nothing disturbs |
//! | `accesses` | what loads and stores tell other threads; data races |
//! | `primitives` | the calls of [`cfa::threads::Primitive`], and the checks within them |
//! | `creation`, `joins` | the start and the end of a thread; which threads have ended |
//! | `locks`, `spin_locks`, `latches` | locks and deadlocks; what programs build from atomics |

mod accesses;
mod creation;
mod handlers;
mod interference;
mod joins;
mod latches;
mod locks;
mod primitives;
mod spin_locks;

use std::hash::{BuildHasher, Hash};

use cfa::{EdgeId, FuncId};
use cpa_core::domain::Level;
use mem_numbers::form::Form;
use mem_unknowns::Heap;
use mem_unknowns::threads::{Actor, ActorId, ThreadId};
use mem_values::targets::TargetSet;
use rustc_hash::FxBuildHasher;

pub(crate) use self::accesses::Written;
pub(crate) use self::interference::uses_memory;
pub(crate) use self::primitives::{needs_inlining, starts_thread};
use crate::state::{State, Value};

/// The most families of threads by which the states at one location are kept apart.
const MAX_KEYED_FAMILIES: usize = 4;

/// A variable that only the analysis has. One that a state lacks is not known.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Ghost {
    /// The argument of this thread as a number. A pointer counts as its offset.
    Argument,
    /// The identifier of this thread.
    OwnIdentifier,
    /// The address of the member lock with these targets that the thread holds.
    Lock(TargetSet),
    /// The address at which the identifier of the next new thread is stored.
    Destination,
    /// The [`Ghost::Argument`] of the latest thread of a family.
    LatestArgument(ThreadId),
    /// The offset of the first identifier of a family that has not been joined.
    FirstJoinable(ThreadId),
    /// The offset of the last such identifier.
    LastJoinable(ThreadId),
}

/// The part of a state that is about its thread.
#[derive(Clone, PartialEq, Default, Debug)]
pub(crate) struct ThreadState {
    pub(crate) actor: ActorId,
    pub(crate) ghosts: Vec<(Ghost, Value)>,
    /// The calls that have begun the atomic operations under way in this unit, innermost last.
    atomics: Vec<EdgeId>,
    /// Whether the latest atomic operation or section has read memory, as a plain store does not.
    has_read_atomically: bool,
    /// Whether a join or detachment is under way that is the first one of a known thread.
    is_claim_valid: bool,
}

impl ThreadState {
    /// What holds in both operands of a join, whose common `ghosts` have been joined.
    pub(crate) fn join(&self, heap: &mut Heap, other: &Self, ghosts: Vec<(Ghost, Value)>) -> Self {
        Self {
            actor: heap.threads.join(self.actor, other.actor),
            ghosts,
            atomics: if self.atomics == other.atomics { self.atomics.clone() } else { Vec::new() },
            has_read_atomically: self.has_read_atomically && other.has_read_atomically,
            is_claim_valid: self.is_claim_valid && other.is_claim_valid,
        }
    }

    /// The part that a callee gets.
    pub(crate) fn exported(&self) -> Self {
        Self { actor: self.actor, ghosts: self.ghosts.clone(), ..Self::default() }
    }

    /// The actor by which calls are told apart. A coarse pass only asks which thread calls, with
    /// which locks, and whether it has started any other.
    pub(crate) fn context(&self, heap: &mut Heap) -> ActorId {
        if !heap.is_coarse() || self.actor == ActorId::START {
            return self.actor;
        }
        let actor = heap.threads.actor(self.actor);
        let general = Actor {
            thread: actor.thread,
            locks: actor.locks.clone(),
            may_have_started_all: !actor.is_alone(),
            starting: actor.starting,
            ..Actor::default()
        };
        heap.threads.id_of(general)
    }

    /// A hash of the locks by which states are kept apart; 0 if there are none.
    ///
    /// A coarse pass ignores how often a lock is held, and the locks that are held for reading.
    pub(crate) fn hash_of_locks(&self, heap: &Heap) -> u64 {
        let locks = heap.threads.actor(self.actor).locks.iter();
        if !heap.is_coarse() {
            return locks.fold(0, |all, hold| all ^ FxBuildHasher.hash_one(hold));
        }
        let exclusive = locks.filter(|hold| !hold.is_shared);
        exclusive.fold(0, |all, hold| all ^ FxBuildHasher.hash_one(hold.lock))
    }

    /// What a join should not mix: the locks, and which of the latest families are running.
    pub(crate) fn key(&self, heap: &Heap, level: Level) -> impl Hash + use<> {
        let actor = heap.threads.actor(self.actor);
        // The tasks of a kernel are never joined.
        let follows_joins = !heap.module().has_kernel && !heap.is_coarse();
        let most = if follows_joins { MAX_KEYED_FAMILIES } else { 0 };
        let families = actor.families.iter().rev().take(most);
        let families = families.map(|(&thread, it)| (thread, it.joinable.is_some(), it.has_others));
        // A lock that an error path keeps would otherwise multiply the states of all later code.
        let may_mix_locks = level == Level::Modes && heap.is_coarse() && !heap.module().has_kernel;
        let locks = if may_mix_locks { 0 } else { self.hash_of_locks(heap) };
        (locks, Vec::from_iter(families), self.is_claim_valid)
    }
}

impl State {
    fn actor<'h>(&self, heap: &'h Heap) -> &'h Actor {
        heap.threads.actor(self.thread.actor)
    }

    fn change_actor(&mut self, heap: &mut Heap, change: impl FnOnce(&mut Actor)) {
        let mut actor = self.actor(heap).clone();
        change(&mut actor);
        self.thread.actor = heap.threads.id_of(actor);
    }

    /// Takes over the actor at the `exit` of the callee `func`.
    pub(crate) fn adopt_actor(&mut self, heap: &mut Heap, func: FuncId, exit: ActorId) {
        let caller = std::mem::replace(&mut self.thread.actor, exit);
        // The unit also serves calls after the start of further threads.
        if caller != exit
            && heap.is_coarse()
            && !heap.thread_tables().manages_threads.contains(func.index())
        {
            let families = heap.threads.actor(caller).families.clone();
            self.change_actor(heap, |actor| actor.families = families);
        }
    }

    /// Whether the execution may have started a thread.
    pub(crate) fn is_concurrent(&self, heap: &Heap) -> bool {
        self.thread.actor != ActorId::START && !self.actor(heap).is_alone()
    }

    pub(crate) fn ghost(&self, ghost: Ghost) -> Option<Value> {
        self.thread.ghosts.iter().find(|entry| entry.0 == ghost).map(|entry| entry.1)
    }

    /// Gives `ghost` a value, or forgets it.
    fn set_ghost(&mut self, ghost: Ghost, value: Option<Value>) {
        self.thread.ghosts.retain(|entry| entry.0 != ghost);
        self.thread.ghosts.extend(value.map(|value| (ghost, value)));
    }

    /// Gives `ghost` the value `number`, or forgets it if that is missing or may wrap around.
    fn set_ghost_number(&mut self, heap: &Heap, ghost: Ghost, number: Option<Form>) {
        let ty = cfa::IntTy { bits: 64, ..heap.signed_word() };
        let number = number.filter(|it| self.numbers.bounds(it).fits(ty));
        self.set_ghost(ghost, number.map(|number| Value::number(number, ty)));
    }

    fn ghost_number(&self, ghost: Ghost) -> Option<Form> {
        self.ghost(ghost).map(|value| value.form)
    }
}
