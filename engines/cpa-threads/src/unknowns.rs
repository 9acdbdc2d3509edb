// SPDX-License-Identifier: Apache-2.0
//! The flow-insensitive unknowns, through which threads learn of each other.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::EdgeId;
use cfa::threads::AccessKind;
use cpa_core::domain::{Lattice, Unknown};
use numeric::Interval;

use crate::ThreadDomain;
use crate::block::{Block, WeakWrites};
use crate::families::{Claim, Slot};
use crate::locks::{Lock, Protection};
use crate::relations::{Relations, Scalar};
use crate::value::{ObjectName, Offsets, ThreadName, Value, Widening};

/// A Boolean flow-insensitive unknown, which is set once the analysis finds that some execution may
/// behave as the variant describes.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Flag {
    /// Some execution creates several threads of this name.
    IsRepeated(ThreadName),
    /// One thread has several objects of this name.
    IsSummary(ObjectName),
    /// A thread uses this private object after it has passed it to a new thread.
    IsKept(ObjectName),
    /// A thread reads a pointer to this private object, and the object's publication does not
    /// happen before the read.
    IsTakenWithoutOrder(ObjectName),
    /// Some execution uses this scalar in a way that a latch does not allow.
    IsNoLatch(Scalar),
    /// Some execution uses this scalar in a way that a spin lock does not allow.
    IsNoSpinLock(Scalar),
    /// In an object of this private name, a thread releases a lock that it does not hold, or
    /// overwrites a lock that it holds.
    IsReleasedByOthers(ObjectName),
    /// Some execution joins or detaches a thread of this name, or an unknown thread if the name is
    /// `None`.
    IsClaimed(Option<ThreadName>, Claim),
    /// A thread waits in a way that is not known to end.
    MayBlock,
}

impl Unknown for Flag {
    type Value = bool;
}

/// The flow-insensitive unknown for the sizes in bytes with which an object is allocated, keyed by
/// the object's private name.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct Allocation(pub(crate) ObjectName);

impl Unknown for Allocation {
    type Value = Widened<Interval>;
}

/// A type whose values can be joined and widened.
pub(crate) trait Combinable: Clone + PartialEq + Send + Sync + 'static {
    /// An upper bound of both values, which equals `self` if `self` already includes `other`.
    fn combined(&self, other: &Self, widening: Widening<'_>) -> Self;
}

/// The value of an unknown that is widened to the thresholds of the module.
#[derive(Clone)]
pub(crate) struct Widened<T> {
    /// The current value; `None` until the unknown is first extended.
    pub(crate) value: Option<T>,
    thresholds: Arc<[i128]>,
}

impl<T: Combinable> Widened<T> {
    pub(crate) fn of(value: T, domain: &ThreadDomain) -> Self {
        Self { value: Some(value), thresholds: Arc::clone(&domain.thresholds) }
    }

    fn combine(&self, other: &Self, widening: Widening<'_>) -> Self {
        let value = match (&self.value, &other.value) {
            (Some(old), Some(new)) => Some(old.combined(new, widening)),
            (old, new) => old.as_ref().or(new.as_ref()).cloned(),
        };
        Self { value, thresholds: Arc::clone(&other.thresholds) }
    }
}

impl<T> Default for Widened<T> {
    fn default() -> Self {
        Self { value: None, thresholds: Arc::default() }
    }
}

impl<T: PartialEq> PartialEq for Widened<T> {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl<T: Combinable> Lattice for Widened<T> {
    fn join(&self, other: &Self) -> Self {
        self.combine(other, Widening::NONE)
    }

    fn widen(&self, other: &Self) -> Self {
        self.combine(other, Widening::to(&other.thresholds))
    }
}

impl Combinable for Interval {
    fn combined(&self, other: &Self, widening: Widening<'_>) -> Self {
        widening.apply(*self, *other)
    }
}

/// The unknown for the contents that the objects of a shared name have at their publication.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct Publication(pub(crate) ObjectName);

impl Unknown for Publication {
    type Value = Widened<Arc<Block>>;
}

impl Combinable for Arc<Block> {
    fn combined(&self, other: &Self, widening: Widening<'_>) -> Self {
        self.combine(other, widening).into()
    }
}

/// The flow-insensitive unknown for the relations among guarded scalars that hold whenever the lock
/// is free.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct LockInvariant(pub(crate) Lock);

impl Unknown for LockInvariant {
    type Value = Widened<Relations>;
}

impl Combinable for Relations {
    fn combined(&self, other: &Self, widening: Widening<'_>) -> Self {
        if self.includes(other) { self.clone() } else { self.combine(other, widening) }
    }
}

/// The unknown for the values that shared scalars have whenever the given latch is set. The scalars
/// are keyed with signed types.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct Message(pub(crate) Scalar);

impl Unknown for Message {
    type Value = Widened<BTreeMap<Scalar, Value>>;
}

impl Combinable for BTreeMap<Scalar, Value> {
    fn combined(&self, other: &Self, widening: Widening<'_>) -> Self {
        let both = |(&scalar, own): (&Scalar, &Value)| {
            Some((scalar, own.combine(other.get(&scalar)?, widening)))
        };
        self.iter().filter_map(both).collect()
    }
}

/// When a thread does something, relative to the others.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Moment {
    pub(crate) thread: ThreadName,
    /// For the main thread, the threads that may be running now. For any other thread, the threads
    /// that may have been running at its creation.
    pub(crate) running: BTreeSet<ThreadName>,
    /// The latches that no other thread can have set at this moment.
    pub(crate) before: BTreeSet<Scalar>,
    pub(crate) after: BTreeSet<Scalar>,
}

impl Moment {
    /// Whether no other thread runs.
    pub(crate) fn is_alone(&self) -> bool {
        self.thread == ThreadName::MAIN && self.running.is_empty()
    }

    /// Whether the two moments may lie in different threads without a thread creation or join that
    /// orders them.
    pub(crate) fn is_parallel_to(&self, other: &Self) -> bool {
        self.running.contains(&other.thread) || other.running.contains(&self.thread)
    }

    /// A latch that is set after one of the two moments and before the other, and so orders them.
    pub(crate) fn latch_between(&self, other: &Self) -> Option<Scalar> {
        self.before
            .intersection(&other.after)
            .chain(self.after.intersection(&other.before))
            .next()
            .copied()
    }
}

/// How a write gets to other threads.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Route {
    /// The write is visible at once, except to threads whose locks have continuously excluded a
    /// writer with this protection.
    Direct(Protection),
    /// The write is visible at once, but only to threads whose locks do not exclude this
    /// protection. Other threads see the value that is published at the release.
    Unlocked(Protection),
    /// The write is visible to the next holders of the lock being released, unless their locks
    /// exclude the locks that the writer still holds.
    Published(Lock, Protection),
    /// The write is internal to a lock or another synchronisation object, and is always visible to
    /// all threads, including the writer.
    Internal,
    /// The event is not a write but the end of the object's lifetime.
    Deallocation,
}

/// The synchronisation context of a write to shared memory, which decides what threads may see it.
/// Offsets and values are stored separately.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Write {
    pub(crate) moment: Moment,
    pub(crate) route: Route,
    /// Whether the write is an atomic operation with release semantics.
    pub(crate) is_release: bool,
}

/// The flow-insensitive unknown that collects the writes of all threads to an object.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct Interference(pub(crate) ObjectName);

pub(crate) type Writes = Arc<BTreeMap<Write, WeakWrites>>;

impl Unknown for Interference {
    type Value = Widened<Writes>;
}

impl Combinable for Writes {
    fn combined(&self, other: &Self, widening: Widening<'_>) -> Self {
        let mut all = Arc::clone(self);
        for (write, values) in other.iter() {
            let mut own = self.get(write).cloned().unwrap_or_default();
            own.add_all(values, widening);
            if self.get(write) != Some(&own) {
                Arc::make_mut(&mut all).insert(write.clone(), own);
            }
        }
        all
    }
}

/// An access that may race, apart from its offsets.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Access {
    pub(crate) moment: Moment,
    pub(crate) kind: AccessKind,
    pub(crate) is_atomic: bool,
    pub(crate) protection: Protection,
    pub(crate) slots: Vec<Slot>,
    /// The edge of the access or, within a library model, the user's call of the model.
    pub(crate) edge: EdgeId,
    /// The call that has taken one of the locks held during the access.
    pub(crate) lock: Option<EdgeId>,
}

/// The flow-insensitive unknown that collects the accesses of all threads to an object, for finding
/// data races.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct AccessLog(pub(crate) ObjectName);

/// Each access with its offsets and its greatest number of bytes.
#[derive(Clone, PartialEq, Default)]
pub(crate) struct Accesses(pub(crate) Arc<BTreeMap<Access, (Offsets, Interval)>>);

/// Access logs are only joined, never widened: their offsets come from values that are already
/// widened, and no state depends on them.
impl Lattice for Accesses {
    fn join(&self, other: &Self) -> Self {
        let mut all = Arc::clone(&self.0);
        for (access, &(offsets, bytes)) in other.0.iter() {
            let old = self.0.get(access).copied();
            let new = old.map_or((offsets, bytes), |old| {
                (old.0.combine(offsets, Widening::NONE), old.1.join(bytes))
            });
            if old != Some(new) {
                Arc::make_mut(&mut all).insert(access.clone(), new);
            }
        }
        Self(all)
    }
}

impl Unknown for AccessLog {
    type Value = Accesses;
}

/// The flow-insensitive unknown for finding deadlocks: all pairs of a lock that a thread holds and
/// a lock that it then waits for.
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
