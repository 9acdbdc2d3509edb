// SPDX-License-Identifier: Apache-2.0
//! The flow-insensitive unknowns, through which threads learn of each other.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::EdgeId;
use cfa::threads::AccessKind;
use cpa_core::domain::{Lattice, Unknown};
use numeric::Interval;

use crate::block::{Initial, WeakWrites};
use crate::locks::{Lock, Protection};
use crate::state::State;
use crate::value::{ObjectName, Offsets, ThreadName, Widening};

/// Something that some execution may do.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Flag {
    /// It creates several threads of this name.
    IsRepeated(ThreadName),
    /// One thread creates several objects of this name.
    IsSummary(ObjectName),
    /// It lets another thread than its creator have a pointer to this object.
    Escapes(ObjectName),
    /// It releases a lock in this object that it does not hold.
    IsReleasedByOthers(ObjectName),
    /// It detaches a thread of this name, or one that is not known.
    Detaches(Option<ThreadName>),
    /// It waits in a way that is not known to end.
    MayBlock,
}

impl Unknown for Flag {
    type Value = bool;
}

/// What an allocated object starts as.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct Allocation(pub(crate) ObjectName);

#[derive(Clone, Copy, PartialEq, Default)]
pub(crate) struct Allocated {
    /// Its size in bytes; none if it is never allocated.
    pub(crate) size: Option<Interval>,
    pub(crate) initial: Initial,
}

impl Allocated {
    fn combine(&self, other: &Self, widening: Widening<'_>) -> Self {
        let sizes = self.size.into_iter().chain(other.size);
        let size = sizes.reduce(|old, new| widening.apply(old, new));
        Self { size, initial: self.initial.max(other.initial) }
    }
}

impl Lattice for Allocated {
    fn join(&self, other: &Self) -> Self {
        self.combine(other, Widening::NONE)
    }

    fn widen(&self, other: &Self) -> Self {
        self.combine(other, Widening::to(&[0, 1]))
    }
}

impl Unknown for Allocation {
    type Value = Allocated;
}

/// When a thread does something, relative to the starts and ends of the others.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Moment {
    pub(crate) thread: ThreadName,
    started: BTreeSet<ThreadName>,
    joined: BTreeSet<ThreadName>,
}

impl Moment {
    pub(crate) fn of(state: &State) -> Self {
        let is_main = state.thread == ThreadName::MAIN;
        let started = if is_main { state.started.clone() } else { BTreeSet::new() };
        Self { thread: state.thread, started, joined: state.joined.clone() }
    }

    /// Whether it may come after the start of another thread.
    fn may_follow_start_of(&self, other: ThreadName) -> bool {
        self.thread != ThreadName::MAIN || self.started.contains(&other)
    }

    /// Whether it may come while another thread runs.
    pub(crate) fn may_be_during(&self, other: ThreadName) -> bool {
        self.may_follow_start_of(other) && !self.joined.contains(&other)
    }

    /// Whether a read at this moment may see a write of another thread, which its own view lacks.
    pub(crate) fn may_see(&self, write: &Self) -> bool {
        self.may_follow_start_of(write.thread) && write.may_be_during(self.thread)
    }
}

/// How a write gets to other threads.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Route {
    /// At once, except to those whose locks exclude this protection all the while.
    Direct(Protection),
    /// At once, but only to those whose locks do not exclude it. The others get what is published.
    Unlocked(Protection),
    /// To the next holders of a lock that is being released, unless their locks exclude those that stay held.
    Published(Lock, Protection),
    /// It belongs to the workings of a lock or the like, and all threads see it always, also its own.
    Internal,
    /// It is no write, but the end of the object's lifetime.
    Deallocation,
}

/// The writes of all threads to an object.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct Interference(pub(crate) ObjectName);

#[derive(Clone, Default)]
pub(crate) struct Writes {
    pub(crate) all: Arc<BTreeMap<(Moment, Route), WeakWrites>>,
    /// Those of the module, for the widening.
    pub(crate) thresholds: Arc<[i128]>,
}

impl PartialEq for Writes {
    fn eq(&self, other: &Self) -> bool {
        self.all == other.all
    }
}

impl Writes {
    fn combine(&self, other: &Self, widening: Widening<'_>) -> Self {
        let mut all = BTreeMap::clone(&self.all);
        for (key, writes) in other.all.iter() {
            all.entry(key.clone()).or_default().add_all(writes, widening);
        }
        Self { all: all.into(), thresholds: Arc::clone(&other.thresholds) }
    }
}

impl Lattice for Writes {
    fn join(&self, other: &Self) -> Self {
        self.combine(other, Widening::NONE)
    }

    fn widen(&self, other: &Self) -> Self {
        self.combine(other, Widening::to(&other.thresholds))
    }
}

impl Unknown for Interference {
    type Value = Writes;
}

/// An access that may race, apart from its offsets.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Access {
    pub(crate) moment: Moment,
    pub(crate) kind: AccessKind,
    pub(crate) is_atomic: bool,
    pub(crate) protection: Protection,
    /// Its edge, or the user's call that leads there.
    pub(crate) edge: EdgeId,
    /// The call that has taken one of its locks.
    pub(crate) lock: Option<EdgeId>,
}

/// The accesses of all threads to an object.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct AccessLog(pub(crate) ObjectName);

/// Each access with its offsets and its greatest number of bytes.
#[derive(Clone, PartialEq, Default)]
pub(crate) struct Accesses(pub(crate) Arc<BTreeMap<Access, (Offsets, Interval)>>);

impl Accesses {
    fn combine(&self, other: &Self, widening: Widening<'_>) -> Self {
        let mut all = BTreeMap::clone(&self.0);
        for (access, &(offsets, bytes)) in other.0.iter() {
            let own = all.entry(access.clone()).or_insert((offsets, bytes));
            *own = (own.0.combine(offsets, widening), widening.apply(own.1, bytes));
        }
        Self(all.into())
    }
}

/// The offsets come from values that are widened, and no state depends on them, so they need no widening.
impl Lattice for Accesses {
    fn join(&self, other: &Self) -> Self {
        self.combine(other, Widening::NONE)
    }
}

impl Unknown for AccessLog {
    type Value = Accesses;
}

/// The pairs of a lock that a thread holds and one that it then waits for.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct LockOrder;

#[derive(Clone, PartialEq, Default)]
pub(crate) struct LockPairs(pub(crate) BTreeSet<(Lock, Lock)>);

impl Lattice for LockPairs {
    fn join(&self, other: &Self) -> Self {
        Self(&self.0 | &other.0)
    }
}

impl Unknown for LockOrder {
    type Value = LockPairs;
}
