// SPDX-License-Identifier: Apache-2.0
//! What the primitives of threads do to a state, before their bodies are analysed.
//!
//! No thread waits for ever if threads wait only for locks and for the first one's joins, take locks in one
//! order, and hold none when they join or end (Kroening, Poetzl, Schrammel and Wachter, *Sound Static Deadlock
//! Analysis for C/Pthreads*, 2016). Anything else sets [`Flag::MayBlock`], which leaves all those checks open.

use cfa::threads::{AccessKind, MemoryOrder, Primitive};
use cfa::{EdgeId, ExprId, FuncId, IntTy, Scope};
use numeric::Interval;

use crate::block::Reading;
use crate::locks::{Hold, Lock};
use crate::objects::Sharing;
use crate::state::{Atomic, Location};
use crate::transfer::Transfer;
use crate::unknowns::{Flag, LockOrder, LockPairs, Route};
use crate::value::{ObjectName, Offsets, ThreadName, Value};

/// The type of the first word of a lock.
const WORD: IntTy = IntTy { bits: 32, signed: false };
const WORD_WIDTH: i128 = 4;

/// The thread identifiers that the library models use for threads other than the main thread.
const NUMBERS: Interval = Interval::new(2, i32::MAX as i128);

impl Transfer<'_, '_> {
    /// The name of the threads that a library model creates under the call stack `calls`.
    fn thread_name(&mut self, calls: &[EdgeId]) -> ThreadName {
        let next = ThreadName(self.domain.threads.len() as u32 + 1);
        *self.domain.threads.entry(calls.to_vec()).or_insert(next)
    }

    /// Completes the call of a primitive. Returns the result of the call, unless the body of
    /// `callee` determines the result.
    pub(crate) fn leave_primitive(&mut self, callee: FuncId) -> Option<Value> {
        match self.module.primitive(callee)? {
            Primitive::NextThread => Some(Value {
                thread: Some(self.thread_name(self.env.calls)),
                ..Value::number(NUMBERS)
            }),
            Primitive::Identifier => {
                let ty = self.module.vars[self.module.funcs[callee.index()].ret?.index()].ty;
                let thread = self.state.identified.take();
                let linear =
                    thread.filter(|&it| it != ThreadName::MAIN).map(|it| self.identifier(it));
                Some(Value { thread, linear, ..Value::number(Interval::new(1, ty.max())) })
            }
            Primitive::Spawn => {
                let thread = self.thread_name(self.env.calls);
                self.drop_objects(Sharing::HandedOver);
                self.count_start(thread);
                self.has_new_orders = true;
                None
            }
            Primitive::Join | Primitive::Detach => {
                self.state.may_be_invalid_claim = false;
                None
            }
            _ => None,
        }
    }

    /// Logs an atomic write of the word that holds the state of a lock or a condition.
    fn log_update_of_word(&mut self, pointer: &Value) -> Option<()> {
        self.log_access(pointer, Interval::constant(WORD_WIDTH), AccessKind::Write, true)
    }

    /// Applies the effects of entering a call of `primitive`. `values` are the abstract values of
    /// `args`. Returns `None` if no execution continues or the pass gives up.
    pub(crate) fn primitive(
        &mut self,
        primitive: Primitive,
        args: &[ExprId],
        values: &[Value],
    ) -> Option<()> {
        match primitive {
            Primitive::Spawn if self.state.thread != ThreadName::MAIN => {
                return self.give_up("a thread that creates threads");
            }
            Primitive::Spawn => {
                if !std::mem::replace(&mut self.state.has_clear_start, true) {
                    self.require_clear_latches();
                }
                if !std::mem::replace(&mut self.state.has_invariants, true) {
                    self.establish_invariants();
                }
            }
            Primitive::ThreadBody => self.become_new_thread()?,
            Primitive::EndThread => self.end_thread(),
            Primitive::Join | Primitive::Detach => {
                let is_valid = self.claim(&values[0], primitive == Primitive::Join);
                self.state.may_be_invalid_claim = !is_valid;
            }
            Primitive::Await => {
                self.log_update_of_word(&values[0])?;
                if !values[1].is_zero() {
                    self.set(Flag::MayBlock);
                }
            }
            Primitive::Sleep => self.set(Flag::MayBlock),
            Primitive::AwaitLock => self.await_lock(&values[0], &values[1]),
            Primitive::Lock => {
                self.log_update_of_word(&values[0])?;
                self.lock(&values[0], !values[1].is_zero())?;
            }
            Primitive::Unlock => {
                self.log_update_of_word(&values[0])?;
                let lock = self.name_of_lock(&values[0]);
                if !lock.is_some_and(|lock| self.release(lock)) {
                    self.release_unknown(&values[0]);
                }
            }
            Primitive::BeginSection => self.take(Lock::Sections, self.exclusive_hold())?,
            Primitive::EndSection => {
                if !self.release(Lock::Sections) {
                    return self.give_up("the end of an atomic section that may not have begun");
                }
            }
            Primitive::BeginAtomic => {
                let [order, failure_order] = [1, 2].map(|at| {
                    let number = values[at].numbers.and_then(Interval::as_constant);
                    number.map_or(MemoryOrder::RELAXED, |number| MemoryOrder(number as u8))
                });
                self.state.atomics.push(Atomic {
                    address: args[0],
                    order,
                    failure_order,
                    has_read: false,
                });
            }
            Primitive::EndAtomic => _ = self.state.atomics.pop(),
            // The order that these give is not used.
            Primitive::Acquire | Primitive::Release | Primitive::Wake | Primitive::Fence => {}
            Primitive::Identifier => {
                let is_first = values[0].numbers == Some(Interval::constant(NUMBERS.low - 1));
                self.state.identified =
                    if is_first { Some(ThreadName::MAIN) } else { values[0].thread };
            }
            Primitive::NextThread | Primitive::Yield | Primitive::Prioritise => {}
            // These waits are no deadlocks.
            Primitive::AwaitTurn | Primitive::Block => {}
        }
        Some(())
    }

    /// Turns the creator's state into the initial state of the new thread, which has its creator's
    /// view of the shared objects and none of its locks.
    fn become_new_thread(&mut self) -> Option<()> {
        let (_, calls) = self.env.calls.split_last()?;
        self.state.thread = self.thread_name(calls);
        for lock in std::mem::take(&mut self.state.locks).held.into_keys() {
            self.state.end_quiet(lock);
        }
        self.join_family();
        let (module, state) = (self.module, &mut self.state);
        let body = Scope::Local(module.function_of(Primitive::ThreadBody)?);
        state.retain_variables(|&var| match module.vars[var.index()].scope {
            Scope::Global => !module.is_per_thread(var),
            scope => scope == body,
        });
        state.variables.values_mut().for_each(|value| value.anchors.clear());
        state.sources.clear();
        state.anchored.clear();
        state.unpublished.clear();
        state.stack_objects.clear();
        state.may_be_detached = false;
        self.take_over_objects();
        self.has_new_orders = true;
        Some(())
    }

    fn end_thread(&mut self) {
        if self.state.locks.may_hold_any() {
            self.set(Flag::MayBlock);
        }
        // Another thread may release a lock that is left, or enter an atomic section.
        for lock in Vec::from_iter(self.state.locks.held.keys().copied()) {
            self.give_back(lock);
        }
        for (_, object) in self.state.stack_objects.clone() {
            self.deallocate(object);
        }
    }

    fn name_of_lock(&mut self, pointer: &Value) -> Option<Lock> {
        Some(match self.location(pointer)? {
            Location::Fixed(object, offset) => Lock::Fixed(object, offset),
            Location::Anchored(anchor, distance) => Lock::Anchored(anchor, distance),
        })
    }

    fn lock(&mut self, pointer: &Value, is_shared: bool) -> Option<()> {
        let classes = pointer.targets.values().map(|offsets| offsets.class);
        let (Some(lock), Some(class)) =
            (self.name_of_lock(pointer), classes.reduce(|a, b| a.join(b)))
        else {
            self.state.locks.may_hold_more = true;
            return Some(());
        };
        let is_effective = pointer.targets.keys().all(|&object| self.trusts_locks(object))
            && !self.may_be_overwritten(pointer);
        let (stride, offset, places) = (class.modulus(), class.residue(), pointer.targets.clone());
        self.take(
            lock,
            Hold { is_shared, is_effective, stride, offset, places, ..self.exclusive_hold() },
        )
    }

    /// Whether another thread may initialise or overwrite a lock while this one holds it.
    fn may_be_overwritten(&mut self, pointer: &Value) -> bool {
        let moment = self.state.moment();
        self.writes_at(pointer, WORD_WIDTH).iter().any(|write| {
            write.route != Route::Internal
                && (write.moment.thread != ThreadName::MAIN || moment.is_parallel_to(&write.moment))
        })
    }

    /// Stops trusting all locks in `object` if a store of `width` bytes at `offsets` may overwrite
    /// a lock that the thread holds.
    pub(crate) fn overwrite_locks(&mut self, object: ObjectName, offsets: Offsets, width: i128) {
        let is_hit = |hold: &Hold| {
            hold.places
                .get(&object)
                .is_some_and(|&word| offsets.overlap(width, word, WORD_WIDTH).is_some())
        };
        if self.state.locks.held.values().any(is_hit) {
            self.distrust_locks(object);
        }
    }

    /// Notes that the locks in an object protect nothing, under whichever name.
    fn distrust_locks(&mut self, object: ObjectName) {
        let private = self.domain.renamed(object, Sharing::Private);
        self.set(Flag::IsReleasedByOthers(private));
    }

    /// Whether the locks in an object keep other threads out.
    pub(crate) fn trusts_locks(&mut self, object: ObjectName) -> bool {
        let private = self.domain.renamed(object, Sharing::Private);
        self.domain.is_shared(object) && !self.get(Flag::IsReleasedByOthers(private))
    }

    /// The record for taking, exclusively and at the current call, a lock that is no library
    /// object, such as a spin lock.
    pub(crate) fn exclusive_hold(&self) -> Hold {
        let (call, places) = (self.users_edge(), Default::default());
        Hold { depth: 0, is_shared: false, is_effective: true, stride: 0, offset: 0, places, call }
    }

    pub(crate) fn take(&mut self, lock: Lock, hold: Hold) -> Option<()> {
        let hold = self.state.locks.held.entry(lock).or_insert(hold);
        hold.depth += 1;
        self.has_new_orders = true;
        if hold.depth == 1 && hold.is_effective && self.state.has_invariants {
            self.assume_invariant(lock)?;
        }
        Some(())
    }

    /// Publishes to the next holders of `lock` the shared state that the thread leaves behind.
    fn give_back(&mut self, lock: Lock) {
        self.publish_writes(lock);
        if !self.state.moment().is_alone() {
            self.extend_invariant(lock);
        }
    }

    /// Releases a lock once. Returns whether the thread is known to hold it.
    pub(crate) fn release(&mut self, lock: Lock) -> bool {
        let Some(hold) = self.state.locks.held.get_mut(&lock) else { return false };
        hold.depth -= 1;
        if hold.depth == 0 {
            self.give_back(lock);
            self.has_new_orders = true;
            self.state.locks.held.remove(&lock);
            self.state.end_quiet(lock);
        }
        true
    }

    /// Handles the release of a lock that any thread may hold: the locks in the objects that
    /// `pointer` may refer to no longer count as protection.
    fn release_unknown(&mut self, pointer: &Value) {
        self.set(Flag::MayBlock);
        pointer.targets.keys().for_each(|&object| self.distrust_locks(object));
    }

    fn await_lock(&mut self, pointer: &Value, mask: &Value) {
        // Apart from its own operations, nothing may make it look taken.
        let starts_free = pointer.targets.iter().all(|(&object, &offsets)| {
            let mut reading = Reading::new(offsets, WORD);
            self.add_own_view(&mut reading, object);
            self.add_plain_writes(&mut reading, object);
            let word = reading.finish();
            let constants = word.range(WORD).as_constant().zip(mask.range(WORD).as_constant());
            word.is_zero() || constants.is_some_and(|(word, mask)| word & mask == 0)
        });
        if !starts_free || !self.is_in_order(pointer) {
            self.set(Flag::MayBlock);
        }
    }

    /// Records in the lock order that the held locks precede the lock at `pointer`, for which the
    /// thread waits. Returns true if the order is known to have no cycle through the awaited lock.
    fn is_in_order(&mut self, pointer: &Value) -> bool {
        let locks = &self.state.locks;
        let (held, may_hold_more) = (Vec::from_iter(locks.blocking()), locks.may_hold_more);
        if held.is_empty() || may_hold_more {
            return !may_hold_more;
        }
        let is_fixed = |lock: &Lock| matches!(lock, Lock::Fixed(..));
        let Some(wanted) = self.name_of_lock(pointer).filter(is_fixed) else { return false };
        let pairs = LockPairs(held.iter().map(|&lock| (lock, wanted)).collect());
        self.env.globals.extend(LockOrder, &pairs);
        let order = self.get(LockOrder).0;
        let later = |lock| order.iter().filter(move |pair| pair.0 == lock).map(|pair| pair.1);
        held.iter().all(is_fixed) && !cfa::reachable(later(wanted), later).contains(&wanted)
    }
}
