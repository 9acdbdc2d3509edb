// SPDX-License-Identifier: Apache-2.0
//! Concurrency: threads, and the tasks of a kernel.
//!
//! Each is analysed as sequential code. Between two steps, a state suffers the *interference* of
//! whatever else may run there, as it would suffer a call: it commits the cells that the others use,
//! and forgets what they write. Memory that nothing else touches keeps its full precision.
//!
//! | Module | Contents |
//! |---|---|
//! | `interference` | that step, and the calls of units in a thread |
//! | `accesses` | what loads and stores tell other threads; data races |
//! | `primitives` | the calls of [`cfa::threads::Primitive`], and the checks within them |
//! | `creation`, `joins` | the start and the end of a thread; which threads have ended |
//! | `locks`, `spin_locks`, `latches` | locks and deadlocks; what programs build from atomics |

mod accesses;
mod creation;
mod interference;
mod joins;
mod latches;
mod locks;
mod primitives;
mod spin_locks;

use std::hash::{BuildHasher, Hash};

use cfa::{Check, EdgeId, Fault, FuncId, Op};
use cpa_core::domain::{Env, Level};
use mem_invariants::threads::{Actor, ActorId, ThreadId};
use mem_invariants::{Heap, Kind};
use mem_numbers::{Form, Infeasible};
use mem_values::{Changes, TargetSet};
use rustc_hash::{FxBuildHasher, FxHasher};
use serde::{Deserialize, Serialize};

use crate::cells::Location;
use crate::facts::{Fact, Lifetime, Outcome, Overwrite, SideEffect, StateFacts, Written};
use crate::join::{Join, Joined};
use crate::state::{State, Value};
use crate::units::Import;

/// The most families of threads by which the states at one location are kept apart.
const MAX_KEYED_FAMILIES: usize = 4;

/// A variable that only the analysis has. One that a state lacks is not known.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Ghost {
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
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Concurrency {
    #[serde(skip)]
    ghosts: Vec<(Ghost, Value)>,
    /// The calls that have begun the atomic operations under way in this unit, innermost last.
    #[serde(skip)]
    atomics: Vec<EdgeId>,
    /// Whether the latest atomic operation or section has read memory, as a plain store does not.
    has_read_atomically: bool,
    /// Whether a join or detachment is under way that is the first one of a known thread.
    is_claim_valid: bool,
}

impl State {
    /// The actor by which calls are told apart. A coarse pass only asks which thread calls, with
    /// which locks, and whether it has started any other.
    pub(crate) fn calling_actor(&self, heap: &mut Heap) -> ActorId {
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
    fn key_of_thread(&self, heap: &Heap, level: Level) -> impl Hash + use<> {
        let actor = heap.threads.actor(self.actor);
        // The tasks of a kernel are never joined.
        let follows_joins = !heap.module().has_kernel && !heap.is_coarse();
        let most = if follows_joins { MAX_KEYED_FAMILIES } else { 0 };
        let families = actor.families.iter().rev().take(most);
        let families = families.map(|(&thread, it)| (thread, it.joinable.is_some(), it.has_others));
        // A lock that an error path keeps would otherwise multiply the states of all later code.
        let may_mix_locks = level == Level::Modes && heap.is_coarse() && !heap.module().has_kernel;
        let locks = if may_mix_locks { 0 } else { self.hash_of_locks(heap) };
        (locks, Vec::from_iter(families), self.facts.concurrency.is_claim_valid)
    }

    fn actor<'h>(&self, heap: &'h Heap) -> &'h Actor {
        heap.threads.actor(self.actor)
    }

    fn change_actor(&mut self, heap: &mut Heap, change: impl FnOnce(&mut Actor)) {
        let mut actor = self.actor(heap).clone();
        change(&mut actor);
        self.actor = heap.threads.id_of(actor);
    }

    /// Takes over the actor at the `exit` of the callee `func`.
    fn adopt_actor(&mut self, heap: &mut Heap, func: FuncId, exit: ActorId) {
        let caller = std::mem::replace(&mut self.actor, exit);
        // The unit also serves calls after the start of further threads.
        if caller != exit
            && heap.is_coarse()
            && !heap.thread_tables().manages_threads.contains(func.index())
        {
            let families = heap.threads.actor(caller).families.clone();
            self.change_actor(heap, |actor| actor.families = families);
        }
    }

    fn ghost(&self, ghost: Ghost) -> Option<Value> {
        self.facts.concurrency.ghosts.iter().find(|entry| entry.0 == ghost).map(|entry| entry.1)
    }

    /// Gives `ghost` a value, or forgets it.
    fn set_ghost(&mut self, ghost: Ghost, value: Option<Value>) {
        self.facts.concurrency.ghosts.retain(|entry| entry.0 != ghost);
        self.facts.concurrency.ghosts.extend(value.map(|value| (ghost, value)));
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

impl Concurrency {
    /// Whether the load or store of the current edge is atomic.
    pub(crate) fn is_atomic_access(state: &State, heap: &Heap) -> bool {
        heap.threads.are_analysed && state.orders_of_access(heap).is_some()
    }

    /// Visits the values of the ghosts, which the core may replace by equal ones.
    pub(crate) fn visit_values(facts: &mut StateFacts, visit: &mut impl FnMut(&mut Value)) {
        facts.concurrency.ghosts.iter_mut().for_each(|entry| visit(&mut entry.1));
    }

    /// Joins the values of the ghosts.
    pub(crate) fn join_values(join: &mut Join<'_>) {
        let [a, b] = join.sides;
        for &(ghost, ours) in &a.facts.concurrency.ghosts {
            if let Some(theirs) = b.ghost(ghost) {
                let value = join.common_value(&ours, &theirs);
                join.facts.concurrency.ghosts.push((ghost, value));
            }
        }
    }
}

impl Fact for Concurrency {
    fn decides(heap: &Heap, fault: Fault) -> bool {
        matches!(fault, Fault::DataRace | Fault::Deadlock)
            && heap.threads.are_analysed
            && !heap.has_unanalysed_start
    }

    fn cases_before(state: &mut State, heap: &mut Heap, op: &Op) -> Option<Vec<State>> {
        let Op::Call { args, .. } = op else { return None };
        let other = state.split_by_argument(heap, args)?;
        Some(vec![state.take(), other])
    }

    fn check(
        state: &mut State,
        heap: &mut Heap,
        check: Check,
        env: &mut Env<'_>,
    ) -> Option<Outcome> {
        match state.check_in_thread(heap, check, env.alarms) {
            Ok(is_decided) => is_decided.then_some(Ok(())),
            Err(Infeasible) => Some(Err(Infeasible)),
        }
    }

    fn after_load(
        state: &mut State,
        heap: &mut Heap,
        location: Location,
        value: Value,
        cases: &mut Vec<State>,
    ) -> Outcome {
        state.loaded_in_thread(heap, location, value, cases)
    }

    #[inline(always)]
    fn on_lifetime(state: &mut State, heap: &mut Heap, event: Lifetime) {
        match event {
            Lifetime::Birth(object, _) => {
                if heap.threads.are_analysed
                    && let Some(class) = heap.sets.only_class(state.object(object).targets)
                    && heap.class(class).kind == Kind::Stack
                {
                    heap.note_stack_class(state.actor(heap).thread, class);
                }
            }
            Lifetime::Declaration(class) => {
                state.announce_class_write(heap, class, Written::Nothing)
            }
            Lifetime::Release(class) => state.announce_release(heap, class),
            _ => {}
        }
    }

    fn before_write(state: &mut State, heap: &mut Heap, write: &Overwrite<'_>) {
        state.announce_write(heap, Some(write.block), write.places, write.written);
    }

    #[inline(always)]
    fn on_side_effect(state: &mut State, heap: &mut Heap, effect: SideEffect<'_>) {
        if let SideEffect::WildWrite(footprint) = effect
            && heap.threads.are_analysed
        {
            for class in footprint.classes() {
                state.announce_class_write(heap, class, Written::Anything);
            }
        }
    }

    fn partition(state: &State, heap: &Heap, level: Level, hasher: &mut FxHasher) {
        if heap.threads.are_analysed {
            state.key_of_thread(heap, level).hash(hasher);
        }
    }

    fn after_enter(
        state: &mut State,
        heap: &mut Heap,
        func: FuncId,
        calls: &[EdgeId],
        cases: &mut Vec<State>,
    ) -> Outcome {
        if !heap.threads.are_analysed
            || !heap.thread_tables().implements_lock.contains(func.index())
        {
            return Ok(());
        }
        state.take().enter_in_thread(heap, func, calls, cases);
        // No execution is left beyond those cases.
        Err(Infeasible)
    }

    fn after_leave(
        state: &mut State,
        heap: &mut Heap,
        func: FuncId,
        result: Option<Value>,
    ) -> Outcome {
        state.leave_in_thread(heap, func, result)
    }

    fn export(state: &State, _: &mut Heap, entry: &mut State, _: &mut Changes) {
        entry.facts.concurrency.ghosts = state.facts.concurrency.ghosts.clone();
    }

    /// Takes over the actor of the exit state of `func`, and the ghosts that the function may change.
    fn import_rest(import: &mut Import<'_>, func: FuncId) {
        import.caller.adopt_actor(import.heap, func, import.exit.actor);
        import
            .caller
            .facts
            .concurrency
            .ghosts
            .retain(|entry| !entry.0.is_changed_by(import.heap, func));
        for &(ghost, value) in &import.exit.facts.concurrency.ghosts {
            if ghost.is_changed_by(import.heap, func) {
                let value = import.value(value);
                import.caller.facts.concurrency.ghosts.push((ghost, value));
            }
        }
    }

    fn around_commits(
        joined: &mut Joined<'_, '_>,
        heap: &mut Heap,
        proceed: impl FnOnce(&mut Joined<'_, '_>, &mut Heap),
    ) {
        proceed(joined, heap);
        if !heap.threads.are_analysed {
            return;
        }
        joined.result.actor = heap.threads.join(joined.sides[0].actor, joined.sides[1].actor);
        let [one, other] = joined.sides.each_ref().map(|side| &side.facts.concurrency);
        let result = &mut joined.result.facts.concurrency;
        if one.atomics == other.atomics {
            result.atomics = one.atomics.clone();
        }
        result.has_read_atomically = one.has_read_atomically && other.has_read_atomically;
        result.is_claim_valid = one.is_claim_valid && other.is_claim_valid;
    }
}
