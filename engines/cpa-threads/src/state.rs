// SPDX-License-Identifier: Apache-2.0
//! What one thread knows at a location.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::threads::MemoryOrder;
use cfa::{ExprId, Exprs, IntTy, VarId};

use crate::block::{Block, Cell, Quiet};
use crate::families::Family;
use crate::locks::{Lock, Locks};
use crate::objects::Renaming;
use crate::relations::{Meaning, Relations, Scalar, Term};
use crate::unknowns::{Moment, Route, Write};
use crate::value::{Anchor, ObjectName, Offsets, ThreadName, Value, Widening};

/// One location in memory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Location {
    /// The location at an offset in an abstract object that stands for a single concrete object.
    Fixed(ObjectName, i128),
    /// The location at a distance in bytes from an anchor.
    Anchored(Anchor, i128),
}

/// A location that a thread has written while it held some locks, which it has not all released since.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Unpublished {
    /// The locks that the thread may have held continuously since the write.
    pub(crate) possible: BTreeSet<Lock>,
    /// The locks that the thread has certainly held continuously since the write.
    pub(crate) certain: BTreeSet<Lock>,
}

/// An atomic operation that has begun.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Atomic {
    pub(crate) address: ExprId,
    pub(crate) order: MemoryOrder,
    /// The memory order that applies if the operation does not write.
    pub(crate) failure_order: MemoryOrder,
    pub(crate) has_read: bool,
}

/// The abstract state of one family of threads, or of the main thread, at a program location.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct State {
    pub(crate) thread: ThreadName,
    /// The threads that the main thread may have started. In the state of any other thread, only
    /// threads started before that thread's creation are listed.
    pub(crate) started: BTreeSet<ThreadName>,
    /// The started threads that may not have been joined yet. For a thread other than the main
    /// thread, this refers to the time of its creation.
    pub(crate) running: BTreeSet<ThreadName>,
    /// Whether, on all paths, the latches have been tested at the creation of a thread.
    pub(crate) has_clear_start: bool,
    /// Whether, on all paths, the invariants of the locks have been established since the first thread was last alone.
    pub(crate) has_invariants: bool,
    /// What is known about each family of threads. Empty except in the main thread.
    pub(crate) families: BTreeMap<ThreadName, Family>,
    /// Whether the thread may have detached itself.
    pub(crate) may_be_detached: bool,
    /// Within a call that joins or detaches a thread, whether the call may have undefined
    /// behaviour.
    pub(crate) may_be_invalid_claim: bool,
    /// The latches that no other thread can have set yet.
    pub(crate) before: BTreeSet<Scalar>,
    pub(crate) after: BTreeSet<Scalar>,
    /// Within a call of the primitive that returns the identifier of a thread, that thread if it is known.
    pub(crate) identified: Option<ThreadName>,
    pub(crate) locks: Locks,
    pub(crate) atomics: Vec<Atomic>,
    /// The abstract values of variables. A variable that is missing may have any value.
    pub(crate) variables: BTreeMap<VarId, Value>,
    /// The variables by whose values states are kept apart.
    pub(crate) divided: BTreeSet<VarId>,
    pub(crate) relations: Relations,
    /// For a variable that was loaded from memory and still equals the cell, the location of that
    /// cell.
    pub(crate) sources: BTreeMap<VarId, Location>,
    pub(crate) memory: BTreeMap<ObjectName, Arc<Block>>,
    /// The cells at distances from anchors, each with the objects that it may be in.
    pub(crate) anchored: BTreeMap<(Anchor, i128), (Cell, BTreeSet<ObjectName>)>,
    /// The writes made under locks that have not all been released yet, by object, offset and
    /// width.
    pub(crate) unpublished: BTreeMap<(ObjectName, i128, i128), Unpublished>,
    /// The live objects that the thread has allocated on its stack, each with the variable that
    /// holds its address.
    pub(crate) stack_objects: BTreeSet<(VarId, ObjectName)>,
}

impl State {
    /// Whether another thread may exist, or have existed.
    pub(crate) fn is_concurrent(&self) -> bool {
        self.thread != ThreadName::MAIN || !self.started.is_empty()
    }

    /// Whether no thread of a family runs or is being created, so that its counters are 0.
    pub(crate) fn has_no_threads_of(&self, family: ThreadName) -> bool {
        !self.families.contains_key(&family) && !self.running.contains(&family)
    }

    pub(crate) fn moment(&self) -> Moment {
        Moment {
            thread: self.thread,
            running: self.running.clone(),
            before: self.before.clone(),
            after: self.after.clone(),
        }
    }

    /// Whether a read may get its value from a write that the thread's own view lacks.
    pub(crate) fn may_see(&self, write: &Write) -> bool {
        let Moment { thread, running, after, .. } = &write.moment;
        let may_come_first = self.started.contains(thread) || running.contains(&self.thread);
        write.route == Route::Internal || may_come_first && self.before.is_disjoint(after)
    }

    /// What keeps other threads away from a location that the thread uses now.
    pub(crate) fn quiet(&self) -> Quiet {
        let locks = self.locks.held.keys().copied().collect();
        Quiet { locks, ended: &self.started - &self.running, after: self.after.clone() }
    }

    /// Whether a variable or the thread's view of memory may hold a pointer to an object.
    pub(crate) fn points_to(&self, object: ObjectName) -> bool {
        let in_memory = self.memory.values().flat_map(|block| block.values());
        self.variables.values().chain(in_memory).any(|value| value.targets.contains_key(&object))
    }

    /// Assigns `value` to `var`, and forgets all facts that are expressed through the variable's
    /// old value.
    pub(crate) fn assign(&mut self, exprs: &Exprs, (var, ty): (VarId, IntTy), value: Value) {
        self.relate(Term::Variable(var), &value, ty);
        self.variables.insert(var, Value { linear: None, ..value });
        self.divided.remove(&var);
        self.sources.remove(&var);
        let is_kept = |anchor: &Anchor| !anchor.mentions(exprs, var);
        for value in self.variables.values_mut() {
            value.anchors.retain(|(anchor, _)| is_kept(anchor));
        }
        self.anchored.retain(|(anchor, _), _| is_kept(anchor));
        self.sources
            .retain(|_, it| !matches!(it, Location::Anchored(anchor, _) if !is_kept(anchor)));
        self.lose_locks(|lock| matches!(lock, Lock::Anchored(anchor, _) if !is_kept(anchor)));
    }

    /// Forgets that the thread holds the locks that pass a test.
    pub(crate) fn lose_locks(&mut self, is_lost: impl Fn(&Lock) -> bool) {
        for lock in Vec::from_iter(self.locks.held.keys().copied().filter(&is_lost)) {
            self.locks.retain(|own, _| *own != lock);
            self.end_quiet(lock);
        }
    }

    /// Records in the relations that `term` now stands for `value`, of type `ty`, in place of its
    /// old value.
    pub(crate) fn relate(&mut self, term: Term, value: &Value, ty: IntTy) {
        let linear = value.linear.filter(|it| it.meaning != Meaning::Number).or(value.as_number());
        match linear {
            Some(linear) => self.relations.assign(term, linear),
            None => self.relations.forget(term),
        }
        if value.targets.is_empty() && linear.is_none_or(|it| it.meaning == Meaning::Number) {
            self.relations.note(term, value.range(ty));
        }
    }

    /// Forgets the variables that fail a test.
    pub(crate) fn retain_variables(&mut self, is_kept: impl Fn(&VarId) -> bool) {
        self.variables.retain(|var, _| is_kept(var));
        self.sources.retain(|var, _| is_kept(var));
        self.divided.retain(&is_kept);
        self.relations.forget_if(|it| matches!(it.term, Term::Variable(var) if !is_kept(&var)));
    }

    /// Forgets the terms of the cells that an access may touch.
    pub(crate) fn forget_terms(&mut self, object: ObjectName, offsets: Offsets, width: i128) {
        self.relations.forget_if(
            |it| matches!(it.term, Term::Cell(cell) if cell.overlaps(object, offsets, width)),
        );
    }

    /// Forgets all facts about `object` that are stored outside its block.
    pub(crate) fn forget_contents(&mut self, object: ObjectName) {
        self.sources.clear();
        self.anchored.retain(|_, (_, objects)| !objects.contains(&object));
        self.relations.forget_if(|value| match value.term {
            Term::Size(own) | Term::Cell(Scalar { object: own, .. }) => own == object,
            _ => false,
        });
        for family in self.families.values_mut() {
            family.identifiers.take_if(|array| array.object == object);
        }
        self.lose_locks(|lock| matches!(*lock, Lock::Fixed(own, _) if own == object));
    }

    /// Renames objects. The block of a renamed object replaces any block that was stored under the
    /// new name.
    pub(crate) fn rename(&mut self, renaming: &Renaming) {
        if renaming.is_empty() {
            return;
        }
        let renamed = |object| renaming.get(&object).copied().unwrap_or(object);
        for (old, &new) in renaming {
            if let Some(block) = self.memory.remove(old) {
                self.memory.insert(new, block);
            }
        }
        let is_affected = |value: &Value| value.targets.keys().any(|it| renaming.contains_key(it));
        for block in self.memory.values_mut().filter(|block| block.values().any(is_affected)) {
            Arc::make_mut(block).rename(renaming);
        }
        self.variables.values_mut().for_each(|value| value.rename(renaming));
        self.sources.clear();
        for (cell, objects) in self.anchored.values_mut() {
            cell.value.rename(renaming);
            *objects = objects.iter().copied().map(renamed).collect();
        }
        self.relations.rename(|term| match term {
            Term::Size(object) => Term::Size(renamed(object)),
            Term::Cell(cell) => Term::Cell(Scalar { object: renamed(cell.object), ..cell }),
            _ => term,
        });
        for array in self.families.values_mut().filter_map(|it| it.identifiers.as_mut()) {
            array.object = renamed(array.object);
        }
        self.stack_objects =
            self.stack_objects.iter().map(|&(slot, it)| (slot, renamed(it))).collect();
        for hold in self.locks.held.values_mut() {
            hold.places = hold.places.iter().map(|(&it, &at)| (renamed(it), at)).collect();
        }
        for (lock, hold) in self.locks.held.clone() {
            if let Lock::Fixed(object, offset) = lock
                && let Some(&new) = renaming.get(&object)
            {
                self.locks.held.remove(&lock);
                self.end_quiet(lock);
                self.locks.held.insert(Lock::Fixed(new, offset), hold);
            }
        }
    }

    /// Notes that a lock no longer keeps other threads away from any cell.
    pub(crate) fn end_quiet(&mut self, lock: Lock) {
        self.change_quiet(|quiet| quiet.locks.remove(&lock));
    }

    /// Applies `change` to the record of what keeps other threads away from each cell. `change`
    /// returns whether it has modified the record.
    pub(crate) fn change_quiet(&mut self, change: impl Fn(&mut Quiet) -> bool) {
        for block in self.memory.values_mut() {
            if block.cells.values().any(|cell| change(&mut cell.quiet.clone())) {
                for cell in Arc::make_mut(block).cells.values_mut() {
                    change(&mut cell.quiet);
                }
            }
        }
        for (cell, _) in self.anchored.values_mut() {
            change(&mut cell.quiet);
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

    /// The relations of this state, with counters of 0 for the families that only `other` has.
    fn relations_beside(&self, other: &Self) -> Cow<'_, Relations> {
        let mut relations = Cow::Borrowed(&self.relations);
        for &thread in other.families.keys().filter(|&&it| self.has_no_threads_of(it)) {
            Family::add_counters(thread, relations.to_mut());
        }
        relations
    }

    /// Whether this state includes all concrete states of `other`.
    pub(crate) fn includes(&self, other: &Self) -> bool {
        self.relations.includes(&other.relations_beside(self))
            && self.combine_with(other, Widening::NONE, self.relations.clone()) == *self
    }

    /// An upper bound of two states of the same thread.
    pub(crate) fn combine(&self, other: &Self, widening: Widening<'_>) -> Self {
        let relations =
            self.relations_beside(other).combine(&other.relations_beside(self), widening);
        self.combine_with(other, widening, relations)
    }

    /// An upper bound of two states of the same thread, with `relations` as the relations of the
    /// result.
    fn combine_with(&self, other: &Self, widening: Widening<'_>, relations: Relations) -> Self {
        let mut families = self.families.clone();
        for (&thread, &family) in &other.families {
            let own = families.entry(thread).or_insert(family);
            *own = own.join(family);
        }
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
            running: &self.running | &other.running,
            has_clear_start: self.has_clear_start && other.has_clear_start,
            has_invariants: self.has_invariants && other.has_invariants,
            families,
            may_be_detached: self.may_be_detached || other.may_be_detached,
            may_be_invalid_claim: self.may_be_invalid_claim || other.may_be_invalid_claim,
            before: &self.before & &other.before,
            after: &self.after & &other.after,
            identified: self.identified.filter(|_| self.identified == other.identified),
            locks: self.locks.join(&other.locks),
            atomics: if self.atomics == other.atomics { self.atomics.clone() } else { Vec::new() },
            variables: variables.collect(),
            divided: &self.divided & &other.divided,
            relations,
            sources: sources.map(|(&var, &location)| (var, location)).collect(),
            memory,
            anchored: anchored.collect(),
            unpublished,
            stack_objects: &self.stack_objects | &other.stack_objects,
        }
    }
}
