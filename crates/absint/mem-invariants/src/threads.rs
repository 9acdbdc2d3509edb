// SPDX-License-Identifier: Apache-2.0
//! What threads know of each other.
//!
//! Each step belongs to an [`Actor`]: a thread with the locks that it holds and the threads that it
//! has started. During a round, the analysis records what each actor does. At the end of the round,
//! these records are combined into what each actor must expect of the others.
//!
//! | Module | Contents |
//! |---|---|
//! | `actors` | threads and actors, and which of them may run at the same time |
//! | `effects` | what actors read and write, and the interference that follows |
//! | `sharing` | the classes whose objects several threads can reach |
//! | `locks` | locks, whether they can be trusted, and their order |
//! | `latches` | flags that are set once |
//! | `races` | the log of accesses, and the pairs in it that may race |
//! | `report` | what protects each shared object, as text |

mod actors;
mod effects;
mod latches;
mod locks;
mod races;
mod report;
mod sharing;

use std::collections::{BTreeMap, BTreeSet};

use cfa::EdgeId;
use cpa_core::domain::{Readers, Unit};
use indexmap::IndexMap;
use mem_tables::ThreadTables;
use mem_values::{Class, Place};
use rustc_hash::FxBuildHasher;

use self::actors::Thread;
pub use self::actors::{Actor, ActorId, Family, Identifiers, ThreadId};
use self::effects::Effects;
pub use self::effects::Interference;
use self::latches::Latch;
pub use self::locks::{Element, Hold, Lock};
use self::races::AccessLog;
pub use self::races::{Access, Slot};
pub use self::report::SharedObject;
use self::sharing::ClassUse;
use crate::Heap;

/// Something that may happen in the program, and that keeps a kind of check from being proved.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Hazard {
    /// A thread may wait for ever.
    Blocking,
    /// A thread that is not known is joined or detached.
    UnknownJoin,
    /// The creator of these threads joins or detaches one of them.
    ClaimedByCreator(ThreadId),
    /// One of these threads detaches itself.
    DetachedByItself(ThreadId),
}

/// The unknowns about the threads of a program.
#[derive(Clone)]
pub struct Threads {
    /// Whether this pass analyses threads. Otherwise there is only [`ActorId::START`].
    pub are_analysed: bool,
    /// Whether the current step may access any object, even one that belongs to another thread.
    pub is_wild_step: bool,
    /// The threads, indexed by [`ThreadId`].
    all: Vec<Thread>,
    /// The actors, indexed by [`ActorId`].
    actors: IndexMap<Actor, Effects, FxBuildHasher>,
    /// The call that each unit serves, for the functions that start a thread.
    first_calls: BTreeMap<Unit, EdgeId>,
    classes: BTreeMap<Class, ClassUse>,
    /// The accesses through pointers whose objects are not known.
    wild_accesses: AccessLog,
    /// For each lock, the first call in the user's code that has taken it.
    locks: IndexMap<Lock, EdgeId, FxBuildHasher>,
    /// The pairs of a lock that is held and a lock that its holder waits for.
    lock_order: Vec<[Place; 2]>,
    latches: Vec<Latch>,
    /// Whether each hazard has been found, with the units that have asked.
    hazards: BTreeMap<Hazard, (bool, Readers)>,
    /// The pairs of threads, the lesser first, that one creator lets run at the same time.
    overlapping: BTreeSet<[ThreadId; 2]>,
    /// The units that depend on which threads may run at the same time.
    order_readers: Readers,
}

impl Default for Threads {
    fn default() -> Self {
        Self {
            are_analysed: false,
            is_wild_step: false,
            all: vec![Thread::default()],
            actors: IndexMap::from_iter([Default::default()]),
            first_calls: BTreeMap::new(),
            classes: BTreeMap::new(),
            wild_accesses: AccessLog::default(),
            locks: IndexMap::default(),
            lock_order: Vec::new(),
            latches: Vec::new(),
            hazards: BTreeMap::new(),
            overlapping: BTreeSet::new(),
            order_readers: Readers::default(),
        }
    }
}

impl Heap {
    /// The static properties of the program, which must start threads.
    pub fn thread_tables(&self) -> &ThreadTables {
        self.tables.threads.as_ref().expect("the caller has tested that there are threads")
    }

    /// Notes that `hazard` may occur.
    pub fn note_hazard(&mut self, hazard: Hazard) {
        let (is_found, readers) = self.threads.hazards.entry(hazard).or_default();
        if !std::mem::replace(is_found, true) {
            self.schedule.wake(readers);
        }
    }

    /// Whether `hazard` may occur. The current unit becomes stale if it is found later.
    pub fn has_hazard(&mut self, hazard: Hazard) -> bool {
        let (is_found, readers) = self.threads.hazards.entry(hazard).or_default();
        self.schedule.read(readers);
        *is_found
    }

    /// Draws the consequences of what the actors have done so far, and makes the units stale that
    /// have relied on less.
    pub(crate) fn end_round_of_threads(&mut self) {
        if !self.threads.are_analysed {
            return;
        }
        self.adopt_latches();
        self.close_sharing();
        self.distrust_overwritten_locks();
        self.find_races();
        self.find_contention();
        self.update_interference();
    }
}
