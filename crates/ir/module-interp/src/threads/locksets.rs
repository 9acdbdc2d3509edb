// SPDX-License-Identifier: Apache-2.0
//! The bytes whose accesses have lacked a common lock in some executions.
//!
//! This is the lockset algorithm (Savage, Burrows, Nelson, Sobalvarro and Anderson, *Eraser*, 1997), over all
//! executions so far. The accesses to other bytes cannot race, so states need not be told apart by them, which saves
//! most states of a program that keeps to its locks. When more bytes are *exposed*, earlier fingerprints are void.

use std::ops::Range;

use cfa::threads::AccessKind;
use cpa_core::interleaving::ThreadId;
use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::races::{Access, Channel};

/// The maximum number of distinct accesses that the lockset analysis remembers for one object.
/// Beyond that, all bytes of the object count as possibly racing.
const MAX_USES: usize = 512;

/// An access as the lockset analysis remembers it: its bytes, kind, atomicity, thread and held
/// locks.
#[derive(PartialEq, Eq, Hash)]
struct Use {
    bytes: Range<i128>,
    kind: AccessKind,
    is_atomic: bool,
    thread: ThreadId,
    /// The locks held at the access. Each excludes all conflicting accesses that hold the same
    /// lock.
    locks: Vec<Channel>,
}

impl Use {
    fn may_race_with(&self, other: &Self) -> bool {
        self.thread != other.thread
            && overlap(&self.bytes, &other.bytes)
            && self.kind.conflicts_with(other.kind)
            && !(self.is_atomic && other.is_atomic)
            && !self.locks.iter().any(|lock| other.locks.contains(lock))
    }
}

fn overlap(one: &Range<i128>, other: &Range<i128>) -> bool {
    one.start < other.end && other.start < one.end
}

#[derive(Default)]
struct Uses {
    all: IndexSet<Use, FxBuildHasher>,
    exposed: Vec<Range<i128>>,
}

#[derive(Default)]
pub(super) struct Locksets {
    /// The kinds of accesses to each object, by its address. Objects of different executions may
    /// share an address, which only exposes more bytes.
    objects: FxHashMap<u64, Uses>,
    /// Whether a thread has released the lock of another, so that a common lock orders nothing.
    is_void: bool,
    /// Whether more bytes have been exposed since this flag was last cleared.
    pub(super) has_changed: bool,
}

impl Locksets {
    /// Records an `access` by `thread`, which holds `locks`, to the object at `address`. Marks as
    /// exposed the bytes on which it may race with an earlier access for lack of a common lock.
    pub(super) fn note(
        &mut self,
        address: u64,
        access: &Access,
        thread: ThreadId,
        locks: Vec<Channel>,
    ) {
        let uses = self.objects.entry(address).or_default();
        let new = Use {
            bytes: access.bytes.clone(),
            kind: access.kind,
            is_atomic: access.is_atomic,
            thread,
            locks,
        };
        if uses.all.len() > MAX_USES || uses.all.contains(&new) {
            return;
        }
        let racing = uses.all.iter().filter(|other| new.may_race_with(other));
        let mut exposed = Vec::from_iter(racing.map(|other| {
            other.bytes.start.max(new.bytes.start)..other.bytes.end.min(new.bytes.end)
        }));
        uses.all.insert(new);
        exposed.extend((uses.all.len() > MAX_USES).then_some(i128::MIN..i128::MAX));
        for bytes in exposed {
            if !uses
                .exposed
                .iter()
                .any(|known| known.start <= bytes.start && bytes.end <= known.end)
            {
                uses.exposed.push(bytes);
                self.has_changed = true;
            }
        }
    }

    /// Stops relying on locks, so that all bytes count as possibly racing. Called when a thread has
    /// released a lock that it does not hold.
    pub(super) fn distrust_locks(&mut self) {
        self.has_changed |= !std::mem::replace(&mut self.is_void, true);
    }

    /// Whether some bytes of the object at an address may have accesses that race.
    pub(super) fn is_exposed(&self, address: u64, bytes: &Range<i128>) -> bool {
        let exposed = self.objects.get(&address).map_or(&[][..], |uses| &uses.exposed);
        self.is_void || exposed.iter().any(|known| overlap(known, bytes))
    }
}
