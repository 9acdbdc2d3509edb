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

use cfa::EdgeId;
use mem_numbers::form::Form;
use mem_unknowns::Heap;
use mem_unknowns::threads::{Actor, ActorId, ThreadId};
use mem_values::targets::TargetSet;
use rustc_hash::FxBuildHasher;

pub(crate) use self::accesses::Written;
pub(crate) use self::interference::uses_memory;
pub(crate) use self::primitives::needs_inlining;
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

    /// A hash of the locks that the thread certainly holds; 0 if there are none.
    pub(crate) fn hash_of_locks(&self, heap: &Heap) -> u64 {
        heap.threads
            .actor(self.actor)
            .locks
            .iter()
            .fold(0, |all, hold| all ^ FxBuildHasher.hash_one(hold))
    }

    /// What a join should not mix: the locks, and which of the latest families are running.
    pub(crate) fn key<'h>(&self, heap: &'h Heap) -> impl Hash + use<'h> {
        let actor = heap.threads.actor(self.actor);
        // The tasks of a kernel are never joined.
        let most = if heap.module().has_kernel { 0 } else { MAX_KEYED_FAMILIES };
        let families = actor.families.iter().rev().take(most);
        let families = families.map(|(&thread, it)| (thread, it.joinable.is_some(), it.has_others));
        (&actor.locks, Vec::from_iter(families), self.is_claim_valid)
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
