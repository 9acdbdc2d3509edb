// SPDX-License-Identifier: Apache-2.0
//! The observer of data races (C17 5.1.2.4).
//!
//! Vector clocks keep the happens-before order, and each word of memory remembers a few accesses, as
//! in ThreadSanitizer. Where this is not exact, it forgets an access or orders too much: a release
//! sequence never ends, for example. So each race that it reports is one. An instruction that a thread
//! executes very often is only sampled (Marino, Musuvathi and Narayanasamy, *LiteRace*, 2009).

use std::any::Any;
use std::sync::Arc;

use cfa::Fault;
use cfa::threads::MemoryOrder;
use rustc_hash::FxHashMap;

use crate::code::Code;
use crate::instruction::{Instruction, Pc};
use crate::memory::{Address, Kind, Memory};
use crate::observer::{Alarm, MemoryEvent, Observer};
use crate::threads::{Channel, ThreadEvent, ThreadId};

/// The bytes in a word, and the most accesses that a word remembers.
const WORD: u64 = 8;
const ACCESSES_PER_WORD: usize = 3;
/// Only so many bytes at the start of a range are watched.
const MAX_RANGE: u64 = 256;
/// The most words of one object that are watched.
const MAX_WORDS: usize = 1 << 12;
/// An instruction is watched so many times in each thread, and then once in each period.
const WATCHED_EXECUTIONS: u32 = 512;
const SAMPLING_PERIOD: u32 = 127;

/// A vector clock: for each thread, how many of its releases happen before some point of the execution.
#[derive(Clone, Default)]
struct Clock(Vec<u32>);

impl Clock {
    fn of(&self, thread: ThreadId) -> u32 {
        self.0.get(thread.index()).copied().unwrap_or(0)
    }

    fn tick(&mut self, thread: ThreadId) {
        self.0.resize(self.0.len().max(thread.index() + 1), 0);
        self.0[thread.index()] += 1;
    }

    fn join(&mut self, other: &Self) {
        self.0.resize(self.0.len().max(other.0.len()), 0);
        self.0.iter_mut().zip(&other.0).for_each(|(own, other)| *own = (*own).max(*other));
    }

    fn follows(&self, access: &Access) -> bool {
        self.of(access.thread) >= access.time
    }
}

#[derive(Clone, Default)]
struct Thread {
    now: Clock,
    /// The clock at the latest release fence, which relaxed stores pass on.
    at_fence: Clock,
    /// What relaxed loads have read, which the next acquire fence takes in.
    unfenced: Clock,
    /// The orders of the atomic operations that the thread is in.
    atomics: Vec<MemoryOrder>,
    /// The number of accesses by each instruction.
    executions: FxHashMap<Pc, u32>,
}

/// An access to a word.
#[derive(Clone, Copy)]
struct Access {
    thread: ThreadId,
    time: u32,
    pc: Pc,
    /// One bit for each accessed byte of the word.
    bytes: u8,
    is_write: bool,
    is_atomic: bool,
}

impl Access {
    fn conflicts_with(&self, other: &Self) -> bool {
        self.bytes & other.bytes != 0
            && (self.is_write || other.is_write)
            && !(self.is_atomic && other.is_atomic)
    }

    /// Whether each access that conflicts with `other` conflicts with this one.
    fn covers(&self, other: &Self) -> bool {
        other.bytes & !self.bytes == 0
            && (self.is_write || !other.is_write)
            && (other.is_atomic || !self.is_atomic)
    }

    fn describe(&self) -> String {
        format!("{} by {}", if self.is_write { "a write" } else { "a read" }, self.thread)
    }
}

/// The accesses to a word that may still race.
#[derive(Clone, Default)]
struct History([Option<Access>; ACCESSES_PER_WORD]);

impl History {
    /// Raises an alarm if `access`, whose thread has the clock `now`, races with an earlier one.
    fn check(&self, memory: &Memory, now: &Clock, access: &Access) {
        let mut earlier = self.0.iter().flatten();
        if let Some(other) = earlier.find(|it| !now.follows(it) && it.conflicts_with(access)) {
            let detail = format!("nothing orders {} and {}", other.describe(), access.describe());
            let related = vec![(other.pc, "the other access")];
            memory.raise(Alarm { pc: access.pc, fault: Fault::DataRace, detail, related });
        }
    }

    /// Adds `access` in the place of one that it makes redundant, or else of a read if there is no room.
    fn add(&mut self, now: &Clock, access: Access) {
        let is_redundant = |old: &Access| now.follows(old) && access.covers(old);
        let value = |slot: &&mut Option<Access>| {
            let is_needed = !slot.as_ref().is_some_and(is_redundant);
            (is_needed, slot.map(|old| (old.is_write, !now.follows(&old))))
        };
        *self.0.iter_mut().min_by_key(value).expect("a word has slots") = Some(access);
    }
}

/// Finds accesses of different threads that conflict, and that nothing orders.
#[derive(Clone)]
pub struct Races {
    code: Arc<Code>,
    current: ThreadId,
    threads: Vec<Thread>,
    channels: FxHashMap<Channel, Clock>,
    /// The history of each word, by the address of its object and its own number.
    objects: FxHashMap<Address, FxHashMap<u64, History>>,
}

impl Races {
    /// An observer for a machine that runs `code`, and has started no thread yet.
    pub fn new(code: Arc<Code>) -> Self {
        let (mut main, current) = (Thread::default(), ThreadId::MAIN);
        main.now.tick(current);
        let (channels, objects) = Default::default();
        Self { code, current, threads: vec![main], channels, objects }
    }

    /// An access of the current thread to a whole word.
    fn new_access(&self, pc: Pc, is_write: bool) -> Access {
        let (thread, Thread { now, atomics, .. }) =
            (self.current, &self.threads[self.current.index()]);
        let is_atomic = !atomics.is_empty();
        Access { thread, time: now.of(thread), pc, bytes: u8::MAX, is_write, is_atomic }
    }

    /// Watches an access if it is among the samples.
    #[inline]
    fn access(&mut self, memory: &Memory, pc: Pc, address: Address, size: u64, is_write: bool) {
        if self.threads.len() == 1 {
            return;
        }
        let count = self.threads[self.current.index()].executions.entry(pc).or_default();
        *count = count.wrapping_add(1);
        if *count <= WATCHED_EXECUTIONS || count.is_multiple_of(SAMPLING_PERIOD) {
            self.watch(memory, pc, address, size, is_write);
        }
    }

    /// Checks and records an access, unless it is invalid. The library has locks for its own objects.
    fn watch(&mut self, memory: &Memory, pc: Pc, address: Address, size: u64, is_write: bool) {
        let Some((start, length, kind)) = memory.extent(address) else { return };
        let is_inside = start <= address && address.saturating_add(size) <= start + length;
        if size == 0 || !is_inside || matches!(kind, Kind::Library(_)) {
            return;
        }
        let (whole, end) = (self.new_access(pc, is_write), address + size.min(MAX_RANGE));
        let now = &self.threads[self.current.index()].now;
        let words = self.objects.entry(start).or_default();
        if words.len() > MAX_WORDS {
            words.clear();
        }
        for word in address / WORD..end.div_ceil(WORD) {
            let before = address.saturating_sub(word * WORD);
            let after = ((word + 1) * WORD).saturating_sub(end);
            let access = Access { bytes: (u8::MAX << before) & (u8::MAX >> after), ..whole };
            let history = words.entry(word).or_default();
            history.check(memory, now, &access);
            history.add(now, access);
        }
    }

    /// Lets an atomic load from `channel` acquire, at once or at the next fence.
    fn load(&mut self, channel: Channel) {
        let Thread { now, unfenced, atomics, .. } = &mut self.threads[self.current.index()];
        if let Some(released) = self.channels.get(&channel) {
            let clock = if atomics.iter().any(|order| order.acquires()) { now } else { unfenced };
            clock.join(released);
        }
    }

    /// Lets an atomic store to `channel` release all that precedes it, or what precedes the latest fence.
    fn store(&mut self, channel: Channel) {
        let Thread { at_fence, atomics, .. } = &self.threads[self.current.index()];
        if atomics.iter().any(|order| order.releases()) {
            self.thread_event(ThreadEvent::Release(channel));
        } else {
            self.channels.entry(channel).or_default().join(at_fence);
        }
    }
}

impl Observer for Races {
    fn sees_instructions(&self) -> bool {
        false
    }

    fn shared_access(
        &mut self,
        memory: &Memory,
        pc: Pc,
        address: Address,
        size: u64,
        is_write: bool,
    ) {
        let is_atomic = !self.threads[self.current.index()].atomics.is_empty();
        if is_atomic && !is_write {
            self.load(Channel::Object(address));
        }
        self.access(memory, pc, address, size, is_write);
        if is_atomic && is_write {
            self.store(Channel::Object(address));
        }
    }

    fn memory_event(&mut self, memory: &Memory, event: MemoryEvent) {
        // The accesses of the program itself have their switch points.
        let call = memory.site().filter(|&pc| {
            matches!(self.code.instructions[pc.index()], Instruction::CallLibrary { .. })
        });
        match (event, call) {
            (MemoryEvent::Release { address, .. }, _) => {
                let words = self.objects.remove(&address).unwrap_or_default();
                if let (Some(pc), Some((_, _, Kind::Heap))) = (call, memory.extent(address)) {
                    let now = &self.threads[self.current.index()].now;
                    let access = self.new_access(pc, true);
                    words.values().for_each(|history| history.check(memory, now, &access));
                }
            }
            (
                MemoryEvent::Read { address, size } | MemoryEvent::Scan { address, size },
                Some(pc),
            ) => {
                self.access(memory, pc, address, size, false);
            }
            (MemoryEvent::Write { address, size }, Some(pc)) => {
                self.access(memory, pc, address, size, true);
            }
            (MemoryEvent::Copy { to, from, size }, Some(pc)) => {
                self.access(memory, pc, from, size, false);
                self.access(memory, pc, to, size, true);
            }
            _ => {}
        }
    }

    fn thread_event(&mut self, event: ThreadEvent) {
        let (id, own) = (self.current, &mut self.threads[self.current.index()]);
        match event {
            ThreadEvent::Spawn(child) => {
                let mut now = own.now.clone();
                now.tick(child);
                own.now.tick(id);
                self.threads.push(Thread { now, ..Thread::default() });
            }
            ThreadEvent::Switch { to, .. } => self.current = to,
            ThreadEvent::Join(ended) => {
                let last = std::mem::take(&mut self.threads[ended.index()].now);
                self.threads[id.index()].now.join(&last);
            }
            ThreadEvent::Acquire(channel) => {
                own.now.join(self.channels.entry(channel).or_default())
            }
            ThreadEvent::Release(channel) => {
                self.channels.entry(channel).or_default().join(&own.now);
                own.now.tick(id);
            }
            ThreadEvent::BeginAtomic(orders) => own.atomics.extend(orders),
            ThreadEvent::EndAtomic => own.atomics.truncate(own.atomics.len().saturating_sub(2)),
            ThreadEvent::Fence(order) => {
                if order.acquires() {
                    own.now.join(&own.unfenced);
                }
                if order.releases() {
                    own.at_fence = own.now.clone();
                    own.now.tick(id);
                }
            }
        }
    }

    fn fork(&self) -> Box<dyn Any> {
        // The other threads do not exist in the child, so nothing races with their accesses.
        Box::new(Self { objects: FxHashMap::default(), ..self.clone() })
    }

    fn exchange_process(&mut self, other: &mut dyn Any) {
        std::mem::swap(self, other.downcast_mut().expect("it is this observer's copy"));
    }

    fn checkpoint(&mut self) -> Box<dyn Any> {
        Box::new(self.clone())
    }

    fn roll_back(&mut self, checkpoint: &dyn Any) {
        self.clone_from(checkpoint.downcast_ref().expect("the checkpoint is this observer's"));
    }
}
