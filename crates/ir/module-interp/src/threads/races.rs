// SPDX-License-Identifier: Apache-2.0
//! The happens-before order of an execution (C17 5.1.2.4), and the accesses that it does not order.
//!
//! It is kept in vector clocks, as in Flanagan and Freund, *FastTrack: Efficient and Precise Dynamic Race
//! Detection*, 2009. The clocks for fences and release sequences follow Lidbury and Donaldson, *Dynamic Race
//! Detection for C++11*, 2017, section 3.

use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

use cfa::NodeId;
use cfa::threads::{AccessKind, MemoryOrder};
use cpa_core::interleaving::ThreadId;

use super::robustness::{Holder, LatestAccesses};

/// An edge of the module, paired with the user's call that led there if the edge is in a library
/// model.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Site {
    pub(super) edge: usize,
    pub(super) call: Option<usize>,
}

/// An access to an object.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Access {
    /// The offsets of the accessed bytes in the object.
    pub(super) bytes: Range<i128>,
    pub(super) kind: AccessKind,
    pub(super) is_atomic: bool,
    /// The guard of the access; none for the operation of a lock and for the end of a lifetime.
    pub(super) site: Option<Site>,
    /// The node at which a switch point would let other threads run before the access; `None` if
    /// there is a switch point already.
    pub(super) node: Option<NodeId>,
}

impl Access {
    fn conflicts_with(&self, other: &Self) -> bool {
        self.bytes.start < other.bytes.end
            && other.bytes.start < self.bytes.end
            && self.kind.conflicts_with(other.kind)
            && !(self.is_atomic && other.is_atomic)
    }

    /// Whether each access that conflicts with `other` conflicts with this one.
    fn covers(&self, other: &Self) -> bool {
        self.bytes.start <= other.bytes.start
            && other.bytes.end <= self.bytes.end
            && self.kind >= other.kind
            && (other.is_atomic || !self.is_atomic)
    }
}

/// A vector clock: for each thread, how many of its releases happen before some point of the
/// execution.
#[derive(Clone, Default)]
pub(super) struct Clock(Rc<Vec<u32>>);

impl Clock {
    pub(super) fn of(&self, thread: ThreadId) -> u32 {
        self.0.get(thread.index()).copied().unwrap_or(0)
    }

    fn tick(&mut self, thread: ThreadId) {
        let times = Rc::make_mut(&mut self.0);
        times.resize(times.len().max(thread.index() + 1), 0);
        times[thread.index()] += 1;
    }

    fn join(&mut self, other: &Self) {
        if other.0.is_empty() {
            return;
        }
        let times = Rc::make_mut(&mut self.0);
        times.resize(times.len().max(other.0.len()), 0);
        times.iter_mut().zip(&*other.0).for_each(|(own, other)| *own = (*own).max(*other));
    }

    /// Whether an access happens before the point of this clock.
    pub(super) fn follows(&self, record: &Record) -> bool {
        self.of(record.thread) >= record.time
    }
}

/// A past access, with its thread and logical time, against which later accesses are tested for
/// races.
#[derive(Clone)]
pub(super) struct Record {
    pub(super) access: Access,
    pub(super) thread: ThreadId,
    time: u32,
    /// The index of the access in the history of a replay.
    event: usize,
}

#[derive(Clone, Default)]
pub(super) struct ThreadClocks {
    pub(super) now: Clock,
    /// The clock at the thread's latest release fence, which its relaxed stores pass on.
    pub(super) at_fence: Clock,
    /// What the thread's relaxed loads have read, which its next acquire fence takes in.
    pub(super) unfenced: Clock,
}

/// Something through which threads synchronise, such as a lock. Each channel has a vector clock
/// that a release updates and an acquire reads.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Channel {
    /// The atomic object, lock or the like at an address.
    Object(u64),
    /// The release sequence that a thread heads on the atomic object at an address, and may continue.
    Sequence(u64, ThreadId),
    /// The readers of the lock at an address.
    Readers(u64),
    /// The atomic sections of SV-COMP.
    Sections,
}

#[derive(Clone)]
pub(super) struct Detector {
    pub(super) threads: Vec<ThreadClocks>,
    pub(super) channels: BTreeMap<Channel, Clock>,
    /// The accesses that may still race, by the index of their object.
    pub(super) records: BTreeMap<usize, Rc<Vec<Record>>>,
    /// The atomic accesses that weak orders may still hide from some thread.
    pub(super) latest: LatestAccesses,
}

impl Detector {
    /// The detector for the first thread alone.
    pub(super) fn new() -> Self {
        let mut main = ThreadClocks::default();
        main.now.tick(ThreadId::MAIN);
        let (channels, records, latest) = Default::default();
        Self { threads: vec![main], channels, records, latest }
    }

    /// Adds the vector clocks of a new thread. All that `parent` has done so far happens before the
    /// new thread's start.
    pub(super) fn spawn(&mut self, parent: ThreadId) {
        let mut now = self.threads[parent.index()].now.clone();
        let child = ThreadId(self.threads.len() as u32);
        now.tick(child);
        self.latest.synchronise(Holder::Thread(parent), Holder::Thread(child));
        self.threads[parent.index()].now.tick(parent);
        self.threads.push(ThreadClocks { now, ..ThreadClocks::default() });
    }

    pub(super) fn join(&mut self, thread: ThreadId, ended: ThreadId) {
        self.latest.synchronise(Holder::Thread(ended), Holder::Thread(thread));
        let last = self.threads[ended.index()].now.clone();
        self.threads[thread.index()].now.join(&last);
    }

    pub(super) fn acquire(&mut self, thread: ThreadId, channel: Channel) {
        self.latest.synchronise(Holder::Channel(channel), Holder::Thread(thread));
        if let Some(released) = self.channels.get(&channel) {
            self.threads[thread.index()].now.join(released);
        }
    }

    pub(super) fn release(&mut self, thread: ThreadId, channel: Channel) {
        self.latest.synchronise(Holder::Thread(thread), Holder::Channel(channel));
        self.publish(thread, channel);
    }

    fn publish(&mut self, thread: ThreadId, channel: Channel) {
        let now = &mut self.threads[thread.index()].now;
        self.channels.entry(channel).or_default().join(now);
        now.tick(thread);
    }

    /// Updates the vector clocks for an atomic load by `thread`, which reads the latest store at
    /// `address`. An acquiring load synchronises at once, and a relaxed one at the thread's next
    /// acquire fence.
    pub(super) fn load(&mut self, thread: ThreadId, address: u64, order: MemoryOrder) {
        let Some(released) = self.channels.get(&Channel::Object(address)) else { return };
        let clocks = &mut self.threads[thread.index()];
        if order.acquires() { clocks.now.join(released) } else { clocks.unfenced.join(released) }
    }

    /// Updates the vector clocks for an atomic store by `thread` to `address`. The store of a
    /// read-modify-write operation (`is_update`) continues all release sequences; any other store
    /// continues only the sequence of its own thread.
    pub(super) fn store(
        &mut self,
        thread: ThreadId,
        address: u64,
        order: MemoryOrder,
        is_update: bool,
    ) {
        let (channel, sequence) = (Channel::Object(address), Channel::Sequence(address, thread));
        if !is_update {
            let own = self.channels.remove(&sequence);
            self.channels
                .retain(|key, _| !matches!(*key, Channel::Sequence(at, _) if at == address));
            self.channels.insert(channel, own.clone().unwrap_or_default());
            self.channels.extend(own.map(|clock| (sequence, clock)));
        }
        if order.releases() {
            self.channels.insert(sequence, self.threads[thread.index()].now.clone());
            self.publish(thread, channel);
        } else {
            self.channels.entry(channel).or_default().join(&self.threads[thread.index()].at_fence);
        }
    }

    pub(super) fn fence(&mut self, thread: ThreadId, order: MemoryOrder) {
        let clocks = &mut self.threads[thread.index()];
        if order.acquires() {
            clocks.now.join(&std::mem::take(&mut clocks.unfenced));
        }
        if order.releases() {
            clocks.at_fence = clocks.now.clone();
            clocks.now.tick(thread);
        }
    }

    /// Records an access, which has the index `event` in a history. Returns the earlier ones that race with it,
    /// with their indices.
    pub(super) fn access(
        &mut self,
        thread: ThreadId,
        object: usize,
        access: &Access,
        event: usize,
    ) -> Vec<(Access, usize)> {
        let now = &self.threads[thread.index()].now;
        let (time, records) =
            (now.of(thread), Rc::make_mut(self.records.entry(object).or_default()));
        let mut races = Vec::new();
        records.retain(|record| {
            if !now.follows(record) && record.access.conflicts_with(access) {
                races.push((record.access.clone(), record.event));
            }
            !(now.follows(record) && access.covers(&record.access))
        });
        // The accesses of a loop over an array become one.
        let continued = records.iter_mut().rev().take(4).find(|record| {
            let Access { bytes, kind, site, .. } = &record.access;
            (record.thread, record.time, *kind, *site) == (thread, time, access.kind, access.site)
                && bytes.end == access.bytes.start
        });
        match continued {
            Some(record) => record.access.bytes.end = access.bytes.end,
            None => records.push(Record { access: access.clone(), thread, time, event }),
        }
        races
    }

    /// Drops the vector clocks of the locks and atomics within `addresses`. Called when their
    /// object's lifetime ends, since the addresses may be reused.
    pub(super) fn forget_channels(&mut self, addresses: Range<u64>) {
        self.channels.retain(|channel, _| match channel {
            Channel::Object(address)
            | Channel::Sequence(address, _)
            | Channel::Readers(address) => !addresses.contains(address),
            Channel::Sections => true,
        });
    }

    /// Drops the accesses that happen before all that the `active` threads will do.
    pub(super) fn forget_ordered(&mut self, active: &[ThreadId]) {
        let is_ordered = |record: &Record| {
            active.iter().all(|thread| self.threads[thread.index()].now.follows(record))
        };
        self.latest.forget_known(active.iter().map(|thread| &self.threads[thread.index()].now));
        self.records.retain(|_, records| {
            if records.iter().any(is_ordered) {
                Rc::make_mut(records).retain(|record| !is_ordered(record));
            }
            !records.is_empty()
        });
    }
}
