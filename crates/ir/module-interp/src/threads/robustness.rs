// SPDX-License-Identifier: Apache-2.0
//! Whether weak memory orders permit an execution that is no interleaving.
//!
//! They do only if, in some interleaving, a thread comes to an atomic object whose latest store
//! *precedes* it, but is not *known* to it (Lahav and Margalit, *Robustness against Release/Acquire
//! Semantics*, 2019; *Verifying Observational Robustness against a C11-Style Memory Model*, 2021). An
//! access precedes what follows it by a chain of program order, synchronisation and conflicting atomic
//! accesses. A store is known after it, or after a load of its value, in happens-before.
//!
//! As in those papers, sequentially consistent fences are updates of one hidden object. Two things are
//! added. Sequentially consistent accesses keep their order if only such accesses and synchronisation
//! form the chain. And a relaxed load may take its value from a later store, as on Arm, so it must be
//! known to each store that it precedes.

use std::collections::BTreeSet;
use std::rc::Rc;

use cfa::threads::{AccessKind, MemoryOrder};
use cpa_core::interleaving::ThreadId;

use super::World;
use super::races::{Channel, Clock, Detector};

/// Something that an access may precede.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Holder {
    /// The next step of a thread.
    Thread(ThreadId),
    /// The next acquisition of a lock or the like.
    Channel(Channel),
    /// The next load from the atomic object at an address.
    Load(u64),
    /// The next store to that object.
    Store(u64),
    /// The next sequentially consistent fence.
    Fence,
}

/// The part of a [`LatestAccess`] that does not depend on the values of clocks.
#[derive(Clone, Hash)]
pub(super) struct State {
    address: u64,
    /// The thread of a load; `None` for a store.
    reader: Option<ThreadId>,
    precedes: BTreeSet<Holder>,
    /// What it precedes in the total order of sequentially consistent accesses.
    precedes_in_order: BTreeSet<Holder>,
    /// Whether it is known to the next sequentially consistent fence.
    is_fenced: bool,
}

/// The latest store to an atomic object, or a thread's latest relaxed load of its value.
#[derive(Clone)]
pub(super) struct LatestAccess {
    pub(super) state: State,
    /// The threads that have come to know the access other than by happens-before, each with its time.
    witnesses: Vec<(ThreadId, u32)>,
}

impl LatestAccess {
    pub(super) fn is_known_to(&self, clock: &Clock) -> bool {
        self.witnesses.iter().any(|&(thread, time)| clock.of(thread) >= time)
    }

    fn make_known(&mut self, thread: ThreadId, now: &Clock) {
        if self.witnesses.iter().all(|&(witness, _)| witness != thread) {
            self.witnesses.push((thread, now.of(thread)));
        }
    }
}

/// The accesses that are not yet known to all threads.
#[derive(Clone, Default)]
pub(super) struct LatestAccesses(Rc<Vec<LatestAccess>>);

impl LatestAccesses {
    pub(super) fn iter(&self) -> impl Iterator<Item = &LatestAccess> {
        self.0.iter()
    }

    fn edit(&mut self) -> &mut Vec<LatestAccess> {
        Rc::make_mut(&mut self.0)
    }

    /// Lets all that precedes `from` precede `to`, and if the link `is_ordered`, in the total order too.
    fn link(&mut self, from: Holder, to: Holder, is_ordered: bool) {
        if !self.iter().any(|access| access.state.precedes.contains(&from)) {
            return;
        }
        for LatestAccess { state, .. } in self.edit() {
            if state.precedes.contains(&from) {
                state.precedes.insert(to);
            }
            if is_ordered && state.precedes_in_order.contains(&from) {
                state.precedes_in_order.insert(to);
            }
        }
    }

    /// Records a synchronisation other than by atomic operations.
    pub(super) fn synchronise(&mut self, from: Holder, to: Holder) {
        self.link(from, to, true);
    }

    /// Drops the accesses that all `clocks` know.
    pub(super) fn forget_known<'c>(&mut self, clocks: impl Iterator<Item = &'c Clock> + Clone) {
        let is_known = |access: &LatestAccess| clocks.clone().all(|it| access.is_known_to(it));
        if self.iter().any(is_known) {
            self.edit().retain(|access| !is_known(access));
        }
    }
}

impl World<'_> {
    /// Records an access of the current thread if it is atomic, before it acquires anything. Returns
    /// whether weak orders let it come before an access that precedes it.
    pub(super) fn may_be_reordered(&mut self, address: u64, kind: AccessKind) -> bool {
        let Some(atomic) = self.thread().atomic.filter(|it| it.address == address) else {
            return false;
        };
        let (id, is_load) = (self.current, kind == AccessKind::Read);
        let (own, order) =
            (Holder::Thread(id), if is_load { atomic.failure_order } else { atomic.order });
        let is_ordered = order == MemoryOrder::SEQUENTIAL;
        let Detector { threads, latest, .. } = &mut self.detector;
        let now = &threads[id.index()].now;
        let is_hidden = |access: &LatestAccess| {
            let State { reader, precedes, precedes_in_order, .. } = &access.state;
            access.state.address == address
                && !(is_load && reader.is_some())
                && precedes.contains(&own)
                && !(is_ordered && precedes_in_order.contains(&own))
                && !access.is_known_to(now)
        };
        let is_reordered = latest.iter().any(is_hidden);

        let reader = is_load.then_some(id);
        let is_replaced = |it: &State| it.address == address && (!is_load || it.reader == reader);
        latest.edit().retain(|access| !is_replaced(&access.state));
        if !is_load || !order.acquires() {
            let precedes = BTreeSet::from([own]);
            let precedes_in_order = if is_ordered { precedes.clone() } else { BTreeSet::new() };
            let state = State { address, reader, precedes, precedes_in_order, is_fenced: false };
            latest.edit().push(LatestAccess { state, witnesses: vec![(id, now.of(id))] });
        }
        if is_load {
            let is_read = |it: &State| it.address == address && it.reader.is_none();
            let read = latest.edit().iter_mut().filter(|access| is_read(&access.state));
            read.for_each(|access| access.make_known(id, now));
            latest.link(Holder::Load(address), own, is_ordered);
        } else {
            latest.link(Holder::Store(address), own, is_ordered);
            for access in latest.edit() {
                access.state.precedes_in_order.remove(&Holder::Load(address));
            }
            latest.link(own, Holder::Load(address), is_ordered);
        }
        latest.link(own, Holder::Store(address), is_ordered);
        is_reordered
    }

    /// Lets the current thread pass a sequentially consistent fence.
    pub(super) fn pass_sequential_fence(&mut self) {
        let (id, detector) = (self.current, &mut self.detector);
        detector.fence(id, MemoryOrder::ACQUIRE);
        let now = &detector.threads[id.index()].now;
        for access in detector.latest.edit() {
            if access.state.is_fenced {
                access.make_known(id, now);
            }
            access.state.is_fenced |= access.is_known_to(now);
        }
        detector.latest.link(Holder::Fence, Holder::Thread(id), false);
        detector.latest.link(Holder::Thread(id), Holder::Fence, false);
        detector.fence(id, MemoryOrder::RELEASE);
    }
}
