// SPDX-License-Identifier: Apache-2.0
//! What one thread knows at a location.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{ExprId, Exprs, FuncId, VarId};

use crate::block::{Block, Cell};
use crate::locks::{Lock, Locks};
use crate::value::{Anchor, ObjectName, ThreadName, Value, Widening};

/// One location in memory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Location {
    /// That at an offset in an object of which there is only one.
    Fixed(ObjectName, i128),
    /// That at a distance from an anchor.
    Anchored(Anchor, i128),
}

/// A location that a thread has written while it held some locks, which it has not all released since.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Unpublished {
    /// The locks that it may have held all that time.
    pub(crate) possible: BTreeSet<Lock>,
    /// Those that it has held for certain.
    pub(crate) certain: BTreeSet<Lock>,
}

/// The states of the threads of one name at a location.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct State {
    pub(crate) thread: ThreadName,
    /// The threads that the first one may have started.
    pub(crate) started: BTreeSet<ThreadName>,
    /// Those that have ended for certain, and that it has joined.
    pub(crate) joined: BTreeSet<ThreadName>,
    /// Those that it may have joined.
    pub(crate) maybe_joined: BTreeSet<ThreadName>,
    /// Within a call of the primitive that returns the identifier of a thread, that thread if it is known.
    pub(crate) identified: Option<ThreadName>,
    pub(crate) locks: Locks,
    /// The addresses of the atomic operations that have begun.
    pub(crate) atomics: Vec<ExprId>,
    /// A variable that is missing may have any value.
    pub(crate) variables: BTreeMap<VarId, Value>,
    /// The cells that have the same values as some variables, which have been loaded from them.
    pub(crate) sources: BTreeMap<VarId, Location>,
    pub(crate) memory: BTreeMap<ObjectName, Arc<Block>>,
    /// The cells at distances from anchors, each with the objects that it may be in.
    pub(crate) anchored: BTreeMap<(Anchor, i128), (Cell, BTreeSet<ObjectName>)>,
    /// By object, offset and width.
    pub(crate) unpublished: BTreeMap<(ObjectName, i128, i128), Unpublished>,
    /// The objects that end with a function.
    pub(crate) stack_objects: BTreeSet<(FuncId, ObjectName)>,
}

impl State {
    /// Whether another thread may exist, or have existed.
    pub(crate) fn is_concurrent(&self) -> bool {
        !self.started.is_empty()
    }

    /// Whether a variable or the thread's view of memory may hold a pointer to an object.
    pub(crate) fn points_to(&self, object: ObjectName) -> bool {
        let in_memory = self.memory.values().flat_map(|block| block.values());
        self.variables.values().chain(in_memory).any(|value| value.targets.contains_key(&object))
    }

    /// Gives a variable a value, and forgets all that is named by its old one.
    pub(crate) fn assign(&mut self, exprs: &Exprs, var: VarId, value: Value) {
        self.variables.insert(var, value);
        self.sources.remove(&var);
        let is_kept = |anchor: &Anchor| !anchor.mentions(exprs, var);
        for value in self.variables.values_mut() {
            value.anchors.retain(|(anchor, _)| is_kept(anchor));
        }
        self.anchored.retain(|(anchor, _), _| is_kept(anchor));
        self.sources
            .retain(|_, it| !matches!(it, Location::Anchored(anchor, _) if !is_kept(anchor)));
        let is_lost = |lock: &Lock| matches!(lock, Lock::Anchored(anchor, _) if !is_kept(anchor));
        for lock in Vec::from_iter(self.locks.held.keys().copied().filter(is_lost)) {
            self.locks.retain(|own, _| *own != lock);
            self.end_quiet(lock);
        }
    }

    /// Notes that a lock no longer keeps other threads away from any cell.
    pub(crate) fn end_quiet(&mut self, lock: Lock) {
        for block in self.memory.values_mut() {
            if block.cells.values().any(|cell| cell.quiet.locks.contains(&lock)) {
                for cell in Arc::make_mut(block).cells.values_mut() {
                    cell.quiet.locks.remove(&lock);
                }
            }
        }
        for (cell, _) in self.anchored.values_mut() {
            cell.quiet.locks.remove(&lock);
        }
    }

    pub(crate) fn cell_mut(&mut self, location: Location) -> Option<&mut Cell> {
        match location {
            Location::Fixed(object, offset) => {
                Arc::make_mut(self.memory.get_mut(&object)?).cells.get_mut(&offset)
            }
            Location::Anchored(anchor, distance) => {
                self.anchored.get_mut(&(anchor, distance)).map(|(cell, _)| cell)
            }
        }
    }

    /// An upper bound of two states of the same thread.
    pub(crate) fn combine(&self, other: &Self, widening: Widening<'_>) -> Self {
        let mut memory = BTreeMap::new();
        for (state, rest) in [(self, other), (other, self)] {
            for (&object, block) in &state.memory {
                memory.entry(object).or_insert_with(|| match rest.memory.get(&object) {
                    Some(same) if Arc::ptr_eq(block, same) => Arc::clone(block),
                    Some(same) => block.combine(same, widening).into(),
                    None if block.is_own => Arc::clone(block),
                    None => {
                        let unused = Block { initial: block.initial, ..Block::default() };
                        block.combine(&unused, widening).into()
                    }
                });
            }
        }
        let mut unpublished = self.unpublished.clone();
        for (&location, more) in &other.unpublished {
            let own = unpublished.entry(location).or_insert_with(|| more.clone());
            own.possible.extend(&more.possible);
            own.certain.retain(|lock| more.certain.contains(lock));
        }
        let variables = self.variables.iter().filter_map(|(var, value)| {
            Some((*var, value.combine(other.variables.get(var)?, widening)))
        });
        let anchored = self.anchored.iter().filter_map(|(location, (cell, objects))| {
            let (same, more) =
                other.anchored.get(location).filter(|it| it.0.width == cell.width)?;
            Some((*location, (cell.combine(same, widening), objects | more)))
        });
        let sources = self.sources.iter().filter(|(var, it)| other.sources.get(var) == Some(it));
        Self {
            thread: self.thread,
            started: &self.started | &other.started,
            joined: &self.joined & &other.joined,
            maybe_joined: &self.maybe_joined | &other.maybe_joined,
            identified: self.identified.filter(|_| self.identified == other.identified),
            locks: self.locks.join(&other.locks),
            atomics: if self.atomics == other.atomics { self.atomics.clone() } else { Vec::new() },
            variables: variables.collect(),
            sources: sources.map(|(&var, &location)| (var, location)).collect(),
            memory,
            anchored: anchored.collect(),
            unpublished,
            stack_objects: &self.stack_objects | &other.stack_objects,
        }
    }
}
