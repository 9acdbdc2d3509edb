// SPDX-License-Identifier: Apache-2.0
//! Locks, whether they can be trusted to keep threads apart, and the order in which they are taken.

use std::sync::Arc;

use cpa_core::domain::Readers;
use indexmap::IndexSet;
use mem_values::{Class, Layers, Place, TargetSet};
use rustc_hash::FxBuildHasher;

use super::{ActorId, Hazard};
use crate::Heap;

/// Something that only one thread can hold at a time, unless all hold it for reading.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Lock {
    /// A lock of the library whose first word is at this place, in the only object of its class.
    Fixed(Place),
    /// One of the locks of the library at these targets. It protects only its own [`Element`].
    Member(TargetSet),
    /// A word that the program itself takes by an atomic operation.
    Spinning(Place),
    /// The atomic sections of SV-COMP, and of a kernel.
    Sections,
    /// What keeps an atomic operation apart from all others. It orders no plain accesses.
    Atomics,
}

impl Lock {
    /// The size in bytes of the word that says whether a lock of the library is taken.
    pub const WORD: i64 = 4;

    /// Whether waiting for the lock can be part of a deadlock. A thread that spins can always go on.
    pub fn blocks(self) -> bool {
        !matches!(self, Self::Spinning(_) | Self::Atomics)
    }
}

/// How a thread holds a lock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Hold {
    /// The lock that is held.
    pub lock: Lock,
    /// How many times the thread has taken it.
    pub depth: u8,
    /// Whether it is held for reading.
    pub is_shared: bool,
}

/// The layout of an array element with a lock of its own, such as `a[i].lock` for `a[i].data`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Element {
    /// The size of the element in bytes; 0 if it is the whole object.
    pub size: i128,
    /// The offset of the lock within the element.
    pub offset: i128,
}

/// The locks within the objects of one class.
#[derive(Clone, Default)]
pub(super) struct LocksOfClass {
    /// The locks, each with the place of its word.
    words: Vec<(Lock, Place)>,
    /// The words that a thread may clear without holding their lock.
    distrusted: Vec<Place>,
    /// The actors that initialise or overwrite the word of a lock.
    overwriters: IndexSet<(ActorId, Lock, Place), FxBuildHasher>,
    /// If there is a member lock, all writes, each with the element that it has locked.
    writes: IndexSet<(ActorId, Place, Option<Element>), FxBuildHasher>,
    /// The units that depend on `words`.
    word_readers: Readers,
    /// The units that depend on `distrusted` or `writes`.
    readers: Readers,
}

impl Heap {
    /// Whether the current edge belongs to the model of a lock or the like.
    pub fn is_within_lock(&self) -> bool {
        self.thread_tables()
            .implements_lock
            .contains(self.module().func_of(self.edge.index()).index())
    }

    /// The places at which the word of `lock` may lie.
    pub fn words_of(&self, lock: Lock) -> Vec<Place> {
        match lock {
            Lock::Fixed(word) | Lock::Spinning(word) => vec![word],
            Lock::Member(targets) => {
                let targets = Arc::clone(self.sets.get(targets));
                targets
                    .iter()
                    .filter_map(|it| Place::at(it.class, it.offsets, Lock::WORD))
                    .collect()
            }
            Lock::Sections | Lock::Atomics => Vec::new(),
        }
    }

    /// Notes that the current edge uses `lock`.
    pub fn note_lock(&mut self, lock: Lock) {
        if self.threads.locks.contains_key(&lock) {
            return;
        }
        self.threads.locks.insert(lock, self.users_edge);
        for word in self.words_of(lock) {
            let locks = &mut self.threads.class(word.class).locks;
            locks.words.push((lock, word));
            self.schedule.wake(&mut locks.word_readers);
        }
    }

    /// The locks in the objects of `class`, each with the place of its word. The current unit
    /// becomes stale if there are more later.
    pub fn locks_in(&mut self, class: Class) -> Vec<(Lock, Place)> {
        let locks = &mut self.threads.class(class).locks;
        self.schedule.read(&mut locks.word_readers);
        locks.words.clone()
    }

    /// Notes that the locks whose words overlap `place` protect nothing.
    pub fn distrust(&mut self, place: Place) {
        let locks = &mut self.threads.class(place.class).locks;
        if !locks.distrusted.contains(&place) {
            locks.distrusted.push(place);
            self.schedule.wake(&mut locks.readers);
        }
    }

    /// Whether no thread is known to clear the lock at `word` without holding it.
    pub fn trusts(&self, word: Place) -> bool {
        let data = self.threads.classes.get(&word.class);
        self.layers.contains(Layers::CONCURRENCY)
            && data.is_none_or(|data| !data.locks.distrusted.iter().any(|it| it.overlaps(word)))
    }

    /// Whether all locks in the objects of `class` can be trusted.
    pub(super) fn trusts_class(&self, class: Class) -> bool {
        self.trusts(Place::whole(class))
    }

    /// Notes that `actor` writes to the `word` of `lock`, other than to take or release it.
    pub fn note_overwritten_lock(&mut self, actor: ActorId, lock: Lock, word: Place) {
        self.threads.class(word.class).locks.overwriters.insert((actor, lock, word));
    }

    /// Distrusts the locks that may be overwritten while a thread holds them.
    pub(super) fn distrust_overwritten_locks(&mut self) {
        let threads = &self.threads;
        let may_be_held = |&&(writer, lock, _): &&(ActorId, Lock, Place)| {
            let mut holders =
                threads.actor_ids().filter(|&it| threads.actor(it).hold(lock).is_some());
            holders.any(|holder| holder == writer || self.are_parallel(writer, holder))
        };
        let all = threads.classes.values().flat_map(|data| &data.locks.overwriters);
        for (_, lock, word) in Vec::from_iter(all.filter(may_be_held).copied()) {
            self.distrust(word);
            if lock.blocks() {
                self.note_hazard(Hazard::Blocking);
            }
        }
    }

    /// The locks that keep two threads from being these actors at the same time.
    pub(super) fn common_locks(&self, one: ActorId, other: ActorId) -> impl Iterator<Item = Lock> {
        let excludes = move |ours: &&Hold| {
            let theirs = self.threads.actor(other).hold(ours.lock);
            theirs.is_some_and(|theirs| !(ours.is_shared && theirs.is_shared))
                && match ours.lock {
                    Lock::Fixed(word) | Lock::Spinning(word) => self.trusts(word),
                    Lock::Member(_) => false,
                    Lock::Sections => self.trusts_class(Class::GLOBALS),
                    Lock::Atomics => true,
                }
        };
        self.threads.actor(one).locks.iter().filter(excludes).map(|hold| hold.lock)
    }

    /// Notes that `actor` writes to `place`, in a class with member locks. `element` is the written
    /// element if the actor holds its lock exclusively.
    pub fn note_element_write(&mut self, actor: ActorId, place: Place, element: Option<Element>) {
        let locks = &mut self.threads.class(place.class).locks;
        if locks.writes.insert((actor, place, element)) {
            self.schedule.wake(&mut locks.readers);
        }
    }

    /// Whether no other thread writes to `place` in an `element` whose lock `actor` holds.
    pub fn is_guarded(&mut self, actor: ActorId, place: Place, element: Element) -> bool {
        self.schedule.read(&mut self.threads.order_readers);
        self.schedule.read(&mut self.threads.class(place.class).locks.readers);
        let mut writes = self.threads.classes[&place.class].locks.writes.iter();
        self.trusts_class(place.class)
            && writes.all(|&(writer, written, locked)| {
                locked == Some(element)
                    || !written.overlaps(place)
                    || !self.are_parallel(actor, writer)
            })
    }

    /// Notes that a thread waits for the lock at `wanted` while it holds the one at `held`. A cycle
    /// of such pairs may be a deadlock.
    pub fn note_lock_order(&mut self, held: Place, wanted: Place) {
        let order = &mut self.threads.lock_order;
        if order.contains(&[held, wanted]) {
            return;
        }
        order.push([held, wanted]);
        let order = &*order;
        let later =
            |at: usize| (0..order.len()).filter(move |&next| order[next][0] == order[at][1]);
        if cfa::reachable([order.len() - 1], later).into_iter().any(|at| order[at][1] == held) {
            self.note_hazard(Hazard::Blocking);
        }
    }
}
