// SPDX-License-Identifier: Apache-2.0
//! The locks that a thread holds for certain, and how an access is protected by them.

use std::collections::BTreeMap;

use cfa::EdgeId;
use numeric::Interval;

use crate::value::{Anchor, ObjectName, Offsets, Value, Widening};

/// One lock, as the thread that holds it names it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Lock {
    /// The lock at an offset in an abstract object that stands for a single concrete object.
    Fixed(ObjectName, i128),
    /// The lock at a distance in bytes from an anchor.
    Anchored(Anchor, i128),
    /// The word at an offset, which the program itself uses as a lock.
    Spinning(ObjectName, i128),
    /// The atomic sections of SV-COMP.
    Sections,
}

impl Lock {
    /// Whether waiting for this lock can be part of a deadlock. A thread that spins can always
    /// continue.
    pub(crate) fn blocks(&self) -> bool {
        !matches!(self, Self::Spinning(..))
    }
}

/// A lock that protects accesses to one object, named independently of any thread's variables so
/// that the accesses of different threads can be compared.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Guardian {
    /// A specific lock, which is never a [`Lock::Anchored`].
    Lock(Lock),
    /// The lock at `offset` within the accessed array element of `size` bytes, like `a[i].lock` for
    /// `a[i].data`. With a `size` of 0, the element is the whole object.
    InElement { size: i128, offset: i128 },
}

/// What is known about a lock that is held.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Hold {
    /// How many times the thread has taken the lock.
    pub(crate) depth: u32,
    /// Whether the lock is held for reading.
    pub(crate) is_shared: bool,
    /// Whether the lock keeps other threads out. A lock may fail to do so if each thread has its
    /// own, or if a thread releases the lock without holding it.
    pub(crate) is_effective: bool,
    /// The possible offsets of the lock are `offset` plus a multiple of `stride`.
    pub(crate) stride: i128,
    pub(crate) offset: i128,
    /// The objects and offsets at which the lock may lie.
    pub(crate) places: BTreeMap<ObjectName, Offsets>,
    /// The call that has taken the lock.
    pub(crate) call: EdgeId,
}

/// The locks that protect an access, each with whether it is held only for reading.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub(crate) struct Protection(BTreeMap<Guardian, bool>);

impl Protection {
    /// A lock that both protections hold, at least one of them exclusively, so that the two
    /// accesses exclude each other.
    pub(crate) fn in_common(&self, other: &Self) -> Option<Guardian> {
        let excludes = |(guardian, is_shared): &(&Guardian, &bool)| {
            other.0.get(guardian).is_some_and(|other| !(**is_shared && *other))
        };
        self.0.iter().find(excludes).map(|(&guardian, _)| guardian)
    }

    pub(crate) fn has_exclusively(&self, lock: Lock) -> bool {
        self.0.get(&Guardian::Lock(lock)) == Some(&false)
    }

    /// Whether a common lock makes two accesses with these protections mutually exclusive.
    pub(crate) fn excludes(&self, other: &Self) -> bool {
        self.in_common(other).is_some()
    }

    /// Whether two accesses are mutually exclusive through a lock that both name as a
    /// [`Guardian::Lock`]. Only such locks publish writes.
    pub(crate) fn excludes_by_name(&self, other: &Self) -> bool {
        let named = self.0.iter().filter(|(guardian, _)| matches!(guardian, Guardian::Lock(_)));
        Self(named.map(|(&guardian, &is_shared)| (guardian, is_shared)).collect()).excludes(other)
    }
}

#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct Locks {
    pub(crate) held: BTreeMap<Lock, Hold>,
    /// Whether the thread may hold blocking locks that are not listed, or hold the listed locks
    /// more often than recorded.
    pub(crate) may_hold_more: bool,
}

impl Locks {
    /// How the held locks that pass `selected` protect the `width` bytes of `object` at `pointer`.
    pub(crate) fn protection(
        &self,
        selected: impl Fn(&Lock) -> bool,
        (pointer, width): (&Value, i128),
        object: ObjectName,
    ) -> Protection {
        let mut guardians = BTreeMap::new();
        for (&lock, hold) in
            self.held.iter().filter(|(lock, hold)| hold.is_effective && selected(lock))
        {
            let in_element = Guardian::InElement { size: hold.stride, offset: hold.offset };
            let is_in_element = match lock {
                Lock::Anchored(anchor, distance) => {
                    let found = pointer.anchors.iter().find(|(own, _)| *own == anchor);
                    found.is_some_and(|&(_, own)| {
                        let within = own + Interval::constant(hold.offset - distance);
                        hold.stride == 0 || within.leq(Interval::new(0, hold.stride - width))
                    })
                }
                Lock::Fixed(own, _) => own == object,
                Lock::Spinning(..) | Lock::Sections => false,
            };
            guardians.extend(is_in_element.then_some((in_element, hold.is_shared)));
            if !matches!(lock, Lock::Anchored(..)) {
                guardians.insert(Guardian::Lock(lock), hold.is_shared);
            }
        }
        Protection(guardians)
    }

    /// The call that has taken one of the locks, for a report.
    pub(crate) fn any_call(&self) -> Option<EdgeId> {
        self.held.values().next().map(|hold| hold.call)
    }

    /// The held locks that may block other threads.
    pub(crate) fn blocking(&self) -> impl Iterator<Item = Lock> {
        self.held.keys().copied().filter(Lock::blocks)
    }

    pub(crate) fn may_hold_any(&self) -> bool {
        self.may_hold_more || self.blocking().next().is_some()
    }

    /// Forgets the locks that fail a test.
    pub(crate) fn retain(&mut self, is_kept: impl Fn(&Lock, &Hold) -> bool) {
        let count = self.blocking().count();
        self.held.retain(|lock, hold| is_kept(lock, hold));
        self.may_hold_more |= self.blocking().count() < count;
    }

    pub(crate) fn join(&self, other: &Self) -> Self {
        let mut joined = self.clone();
        joined.retain(|lock, hold| {
            let is_alike = |same: &Hold| {
                Hold { call: hold.call, places: hold.places.clone(), ..*same } == *hold
            };
            other.held.get(lock).is_some_and(is_alike)
        });
        for (lock, hold) in &mut joined.held {
            for (&object, &offsets) in &other.held[lock].places {
                let own = hold.places.entry(object).or_insert(offsets);
                *own = own.combine(offsets, Widening::NONE);
            }
        }
        joined.may_hold_more |=
            other.may_hold_more || joined.blocking().count() < other.blocking().count();
        joined
    }
}
