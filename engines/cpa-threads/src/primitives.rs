// SPDX-License-Identifier: Apache-2.0
//! What the primitives of threads do to a state, before their bodies are analysed.
//!
//! No thread waits for ever if threads wait only for locks and for the first one's joins, take locks in one
//! order, and hold none when they join or end (Kroening, Poetzl, Schrammel and Wachter, *Sound Static Deadlock
//! Analysis for C/Pthreads*, 2016). Anything else sets [`Flag::MayBlock`], which leaves all those checks open.

use cfa::threads::{AccessKind, Primitive};
use cfa::{EdgeId, ExprId, FuncId, IntTy, Scope};
use numeric::Interval;

use crate::block::Reading;
use crate::locks::{Hold, Lock, Locks};
use crate::state::Location;
use crate::transfer::Transfer;
use crate::unknowns::{Flag, LockOrder, LockPairs};
use crate::value::{ThreadName, Value};

/// The type of the first word of a lock.
const WORD: IntTy = IntTy { bits: 32, signed: false };

/// The numbers that the models have for the threads other than the first.
const NUMBERS: Interval = Interval::new(2, i32::MAX as i128);

impl Transfer<'_, '_> {
    /// The threads that a model creates within some calls.
    fn thread_name(&mut self, calls: &[EdgeId]) -> ThreadName {
        let next = ThreadName(self.domain.threads.len() as u32 + 1);
        *self.domain.threads.entry(calls.to_vec()).or_insert(next)
    }

    /// What a function returns, if it is a primitive whose body does not say that.
    pub(crate) fn result_of_primitive(&mut self, callee: FuncId) -> Option<Value> {
        match self.module.primitive(callee)? {
            Primitive::NextThread => Some(Value {
                thread: Some(self.thread_name(self.env.calls)),
                ..Value::number(NUMBERS)
            }),
            Primitive::Identifier => {
                let ty = self.module.vars[self.module.funcs[callee.index()].ret?.index()].ty;
                let thread = self.state.identified.take();
                Some(Value { thread, ..Value::number(Interval::new(1, ty.max())) })
            }
            _ => None,
        }
    }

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
                let thread = self.thread_name(self.env.calls);
                if !self.state.started.insert(thread) {
                    self.set(Flag::IsRepeated(thread));
                }
                values.iter().for_each(|value| self.let_escape(value));
            }
            Primitive::ThreadBody => self.become_new_thread()?,
            Primitive::EndThread => self.end_thread(),
            Primitive::Join => self.join(&values[0])?,
            Primitive::Detach => {
                self.set(Flag::Detaches(values[0].thread));
            }
            Primitive::Await => {
                self.log_access(&values[0], Interval::constant(4), AccessKind::Write, true)?;
                if !values[1].is_zero() {
                    self.set(Flag::MayBlock);
                }
            }
            Primitive::Sleep => self.set(Flag::MayBlock),
            Primitive::AwaitLock => self.await_lock(&values[0]),
            Primitive::Lock => {
                self.log_access(&values[0], Interval::constant(4), AccessKind::Write, true)?;
                self.lock(&values[0], !values[1].is_zero());
            }
            Primitive::Unlock => {
                self.log_access(&values[0], Interval::constant(4), AccessKind::Write, true)?;
                let lock = self.name_of_lock(&values[0]);
                if !lock.is_some_and(|lock| self.release(lock)) {
                    self.release_unknown(&values[0]);
                }
            }
            Primitive::BeginSection => self.take(Lock::Sections, [0, 0], false, true),
            Primitive::EndSection => {
                if !self.release(Lock::Sections) {
                    return self.give_up("the end of an atomic section that may not have begun");
                }
            }
            Primitive::BeginAtomic => self.state.atomics.push(args[0]),
            Primitive::EndAtomic => _ = self.state.atomics.pop(),
            // The order that these give is not used.
            Primitive::Acquire | Primitive::Release | Primitive::Wake | Primitive::Fence => {}
            Primitive::Identifier => {
                let is_first = values[0].numbers == Some(Interval::constant(NUMBERS.low - 1));
                self.state.identified =
                    if is_first { Some(ThreadName::MAIN) } else { values[0].thread };
            }
            Primitive::NextThread | Primitive::Yield => {}
        }
        Some(())
    }

    /// Any join but the first one of a thread that is not detached is undefined, so the pass gives up unless it is that.
    fn join(&mut self, identifier: &Value) -> Option<()> {
        let thread = identifier.thread.filter(|&it| !self.get(Flag::IsRepeated(it)));
        let is_first = self.state.thread == ThreadName::MAIN
            && thread.is_some_and(|thread| self.state.maybe_joined.insert(thread));
        if !is_first {
            return self.give_up("a join that is not known to be the only one of its thread");
        }
        if self.get(Flag::Detaches(thread)) || self.get(Flag::Detaches(None)) {
            return self.give_up("a join with a thread that may be detached");
        }
        if self.state.locks.may_hold_any() {
            self.set(Flag::MayBlock);
        }
        self.state.joined.extend(thread);
        Some(())
    }

    /// The new thread has the view of its creator, and none of its locks.
    fn become_new_thread(&mut self) -> Option<()> {
        let (_, calls) = self.env.calls.split_last()?;
        self.state.thread = self.thread_name(calls);
        for lock in std::mem::take(&mut self.state.locks).held.into_keys() {
            self.state.end_quiet(lock);
        }
        let (module, state) = (self.module, &mut self.state);
        state.variables.retain(|&var, _| {
            module.vars[var.index()].scope == Scope::Global && !module.is_per_thread(var)
        });
        state.sources.clear();
        state.anchored.clear();
        state.unpublished.clear();
        state.stack_objects.clear();
        for (id, block) in self.domain.initial_thread_locals.clone() {
            let object = self.domain.declared(self.state.thread, id);
            self.state.memory.insert(object, block);
        }
        Some(())
    }

    fn end_thread(&mut self) {
        if self.state.locks.may_hold_any() {
            self.set(Flag::MayBlock);
        }
        // Another thread may release a lock that is left, or enter an atomic section.
        for lock in Vec::from_iter(self.state.locks.held.keys().copied()) {
            self.publish(lock);
        }
        let mut ending = Vec::from_iter(self.state.stack_objects.iter().map(|&(_, object)| object));
        for id in self.domain.thread_locals.clone() {
            ending.push(self.domain.declared(self.state.thread, id));
        }
        for object in ending {
            if self.escapes(object) {
                self.deallocate(object);
            }
        }
    }

    fn name_of_lock(&mut self, pointer: &Value) -> Option<Lock> {
        Some(match self.location(pointer)? {
            Location::Fixed(object, offset) => Lock::Fixed(object, offset),
            Location::Anchored(anchor, distance) => Lock::Anchored(anchor, distance),
        })
    }

    fn lock(&mut self, pointer: &Value, is_shared: bool) {
        let classes = pointer.targets.values().map(|offsets| offsets.class);
        let (Some(lock), Some(class)) =
            (self.name_of_lock(pointer), classes.reduce(|a, b| a.join(b)))
        else {
            self.state.locks.may_hold_more = true;
            return;
        };
        let is_effective = pointer
            .targets
            .keys()
            .all(|&object| self.escapes(object) && !self.get(Flag::IsReleasedByOthers(object)));
        self.take(lock, [class.modulus(), class.residue()], is_shared, is_effective);
    }

    fn take(
        &mut self,
        lock: Lock,
        [stride, offset]: [i128; 2],
        is_shared: bool,
        is_effective: bool,
    ) {
        let hold =
            Hold { depth: 0, is_shared, is_effective, stride, offset, call: self.users_edge() };
        self.state.locks.held.entry(lock).or_insert(hold).depth += 1;
    }

    /// Releases a lock once. Returns whether the thread is known to hold it.
    fn release(&mut self, lock: Lock) -> bool {
        let Some(hold) = self.state.locks.held.get_mut(&lock) else { return false };
        hold.depth -= 1;
        if hold.depth == 0 {
            self.publish(lock);
            self.state.locks.held.remove(&lock);
            self.state.end_quiet(lock);
        }
        true
    }

    /// The thread releases a lock that any thread may hold, so those in its objects protect nothing.
    fn release_unknown(&mut self, pointer: &Value) {
        self.set(Flag::MayBlock);
        pointer.targets.keys().for_each(|&object| self.set(Flag::IsReleasedByOthers(object)));
    }

    fn await_lock(&mut self, pointer: &Value) {
        // Apart from its own operations, nothing may make it look taken.
        let starts_free = pointer.targets.iter().all(|(&object, &offsets)| {
            let mut reading = Reading::new(offsets, WORD);
            self.block(object).read(&mut reading);
            self.add_plain_writes(&mut reading, object);
            reading.finish().is_zero()
        });
        if !starts_free || !self.is_in_order(pointer) {
            self.set(Flag::MayBlock);
        }
    }

    /// Adds the locks that the thread holds while it waits for one to the order of locks. Returns whether that
    /// has no cycle through this one.
    fn is_in_order(&mut self, pointer: &Value) -> bool {
        let Locks { held, may_hold_more } = self.state.locks.clone();
        if held.is_empty() || may_hold_more {
            return !may_hold_more;
        }
        let is_fixed = |lock: &Lock| matches!(lock, Lock::Fixed(..));
        let Some(wanted) = self.name_of_lock(pointer).filter(is_fixed) else { return false };
        let pairs = LockPairs(held.keys().map(|&lock| (lock, wanted)).collect());
        self.env.globals.extend(LockOrder, &pairs);
        let order = self.get(LockOrder).0;
        let later = |lock| order.iter().filter(move |pair| pair.0 == lock).map(|pair| pair.1);
        held.keys().all(is_fixed) && !cfa::reachable(later(wanted), later).contains(&wanted)
    }
}
