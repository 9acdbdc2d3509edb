// SPDX-License-Identifier: Apache-2.0
//! The names of objects, and how an object gets from one thread to others.
//!
//! ```c
//! struct node *node = malloc(sizeof *node);  // private: no race, and each update is strong
//! node->key = key;
//! pthread_mutex_lock(&lock);
//! head = node;                               // published: it has a shared name from here on
//! pthread_mutex_unlock(&lock);
//! ```
//!
//! The first write races with no reader, since each of them has got the pointer through the lock. If some
//! thread may get it without such an order, the object is shared from its allocation.
//!
//! The argument of a new thread is handed over instead, and is private to that thread. If the creator turns out
//! to use it again, it is published.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{AllocKind, EdgeId, ExprId, ObjectId, Scope, VarId};
use numeric::Interval;

use crate::ThreadDomain;
use crate::block::{Block, Initial};
use crate::locks::Lock;
use crate::relations::Term;
use crate::transfer::Transfer;
use crate::unknowns::{Allocation, Flag, Publication, Widened};
use crate::value::{ObjectName, ThreadName, Value};

/// How the concrete objects that an abstract object stands for are created.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Creation {
    Declared(ObjectId),
    /// An allocation. The last edge allocates, and the preceding edges are the active calls.
    Allocated(Vec<EdgeId>, AllocKind),
}

/// Which threads may have pointers to an abstract object.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Sharing {
    /// All threads, from the start of the program.
    Static,
    /// Only the current thread.
    Private,
    /// Only a thread that the current thread has created.
    HandedOver,
    /// All threads, since the given thread has published the object.
    PublishedBy(ThreadName),
}

/// The new names of some objects.
pub(crate) type Renaming = BTreeMap<ObjectName, ObjectName>;

impl ThreadDomain {
    fn name(&mut self, creation: Creation, sharing: Sharing) -> ObjectName {
        *self.names.entry((creation, sharing)).or_insert_with_key(|key| {
            self.objects.push(key.clone());
            ObjectName::new(self.objects.len() - 1)
        })
    }

    pub(crate) fn creation(&self, object: ObjectName) -> &Creation {
        &self.objects[object.index()].0
    }

    pub(crate) fn sharing(&self, object: ObjectName) -> Sharing {
        self.objects[object.index()].1
    }

    /// The name that the objects called `object` have while their sharing status is `sharing`.
    pub(crate) fn renamed(&mut self, object: ObjectName, sharing: Sharing) -> ObjectName {
        self.name(self.creation(object).clone(), sharing)
    }

    pub(crate) fn declared(&mut self, object: ObjectId) -> ObjectName {
        let is_static = self.ir.module.objects[object.index()].scope == Scope::Global
            && !self.thread_locals.contains(&object);
        self.name(
            Creation::Declared(object),
            if is_static { Sharing::Static } else { Sharing::Private },
        )
    }

    pub(crate) fn is_shared(&self, object: ObjectName) -> bool {
        matches!(self.sharing(object), Sharing::Static | Sharing::PublishedBy(_))
    }

    pub(crate) fn allocation_kind(&self, object: ObjectName) -> Option<AllocKind> {
        match *self.creation(object) {
            Creation::Declared(_) => None,
            Creation::Allocated(_, kind) => Some(kind),
        }
    }
}

impl Transfer<'_, '_> {
    /// Whether a thread may have pointers to several objects of this name.
    pub(crate) fn is_summary(&mut self, object: ObjectName) -> bool {
        match self.domain.sharing(object) {
            Sharing::Static => false,
            Sharing::Private => self.get(Flag::IsSummary(object)),
            Sharing::HandedOver => true,
            Sharing::PublishedBy(thread) => {
                self.get(Flag::IsSummary(object)) || self.get(Flag::IsRepeated(thread))
            }
        }
    }

    /// The size of an object in bytes.
    pub(crate) fn size(&mut self, object: ObjectName) -> Interval {
        if let Creation::Declared(id) = self.domain.creation(object) {
            return Interval::constant(self.module.objects[id.index()].size.into());
        }
        let private = self.domain.renamed(object, Sharing::Private);
        self.get(Allocation(private)).value.unwrap_or(Interval::NATURAL)
    }

    /// The thread's own view of `object`: the effects of the thread itself, and the earlier effects
    /// of its creator.
    pub(crate) fn block(&self, object: ObjectName) -> Arc<Block> {
        if let Some(block) = self.state.memory.get(&object) {
            return Arc::clone(block);
        }
        let initial = match (self.domain.creation(object), self.domain.sharing(object)) {
            (_, Sharing::PublishedBy(_)) => Initial::Nothing,
            (Creation::Declared(id), _) if self.module.objects[id.index()].table.is_some() => {
                Initial::Uninitialised
            }
            _ => Initial::Opaque,
        };
        Arc::new(Block { initial, ..Block::default() })
    }

    pub(crate) fn block_mut(&mut self, object: ObjectName) -> &mut Block {
        let block = self.block(object);
        Arc::make_mut(self.state.memory.entry(object).or_insert(block))
    }

    /// The contents that `object` had when it was published, unless the thread's own block already
    /// includes them.
    pub(crate) fn published_block(&mut self, object: ObjectName) -> Option<Arc<Block>> {
        let is_published = matches!(self.domain.sharing(object), Sharing::PublishedBy(_));
        if !is_published || self.block(object).is_own {
            return None;
        }
        self.get(Publication(object)).value
    }

    /// Starts the lifetime of `object`. The thread must be unable to reach another object of the
    /// same name.
    pub(crate) fn create(&mut self, object: ObjectName, initial: Initial) {
        self.state.forget_contents(object);
        self.state
            .memory
            .insert(object, Block { initial, is_own: true, ..Block::default() }.into());
    }

    pub(crate) fn allocate(&mut self, var: VarId, size: ExprId, kind: AllocKind) -> Option<()> {
        let calls = [self.env.calls, &[self.edge]].concat();
        let object = self.domain.name(Creation::Allocated(calls, kind), Sharing::Private);
        let (range, size) = (self.range(size), self.eval(size).as_number());
        self.env.globals.extend(Allocation(object), &Widened::of(range, self.domain));
        self.assign(var, Value::constant(0))?;
        if self.state.memory.contains_key(&object) && self.state.points_to(object) {
            self.set(Flag::IsSummary(object));
        } else {
            let initial = match kind {
                // The start of the program sets each element of `argv` that it may read.
                AllocKind::Arguments => Initial::Zero,
                _ if kind.is_supplied() => Initial::Opaque,
                _ => Initial::Uninitialised,
            };
            self.create(object, initial);
        }
        if let Some(size) = size.filter(|size| size.term != Term::Variable(var))
            && !self.is_summary(object)
        {
            self.state.relations.assign(Term::Size(object), size);
        }
        if matches!(kind, AllocKind::Stack | AllocKind::VariableLength) {
            self.state.stack_objects.insert((var, object));
        }
        self.assign(var, Value::pointer(object, 0))?;
        if self.get(Flag::IsTakenWithoutOrder(object)) {
            self.publish_objects([object])?;
        }
        Some(())
    }

    /// The unshared objects among `roots` and the objects reachable from `roots`.
    fn reachable(&self, roots: impl IntoIterator<Item = ObjectName>) -> BTreeSet<ObjectName> {
        let is_unshared = |object: &ObjectName| !self.domain.is_shared(*object);
        let pointees = |object| {
            let values =
                self.state.memory.get(&object).into_iter().flat_map(|block| block.values());
            values.flat_map(|value| value.targets.keys().copied()).filter(is_unshared)
        };
        cfa::reachable(roots.into_iter().filter(is_unshared), pointees).into_iter().collect()
    }

    /// Notes that the thread uses `object`. Returns `None` if the thread has handed the object over
    /// to another thread, in which case the pass is repeated.
    pub(crate) fn use_object(&mut self, object: ObjectName) -> Option<()> {
        if self.domain.sharing(object) != Sharing::HandedOver {
            return Some(());
        }
        let private = self.domain.renamed(object, Sharing::Private);
        self.set(Flag::IsKept(private));
        self.domain.guesses.kept.insert(private);
        None
    }

    /// Gives shared names to `roots` and to all objects reachable from them. Values that are not in
    /// the state keep the old names.
    pub(crate) fn publish_objects(
        &mut self,
        roots: impl IntoIterator<Item = ObjectName>,
    ) -> Option<()> {
        let mut renaming = Renaming::new();
        for object in self.reachable(roots) {
            self.use_object(object)?;
            if self.domain.allocation_kind(object).is_none() {
                return self.give_up("a thread-local object whose address is shared");
            }
            let shared = self.domain.renamed(object, Sharing::PublishedBy(self.state.thread));
            if self.state.memory.contains_key(&shared) || self.is_summary(object) {
                self.set(Flag::IsSummary(shared));
            }
            renaming.insert(object, shared);
        }
        let mut summaries = BTreeMap::new();
        for (&private, &shared) in &renaming {
            if self.is_summary(shared) {
                self.state.forget_contents(private);
                summaries.insert(shared, self.block(shared));
            }
        }
        self.state.rename(&renaming);
        for &shared in renaming.values() {
            let contents = Widened::of(self.block(shared).without_history().into(), self.domain);
            self.env.globals.extend(Publication(shared), &contents);
            if !summaries.contains_key(&shared) {
                self.protect_published(shared);
            }
        }
        // The thread's own view of a summary has only what it writes after the publication.
        self.state.memory.extend(summaries);
        Some(())
    }

    /// Records that no other thread has seen `object` before its publication, and that the locks in
    /// the object protect from now on.
    fn protect_published(&mut self, object: ObjectName) {
        let is_effective = self.trusts_locks(object);
        for (lock, hold) in &mut self.state.locks.held {
            if matches!(*lock, Lock::Fixed(own, _) if own == object) {
                hold.is_effective = is_effective;
            }
        }
        let quiet = self.state.quiet();
        self.block_mut(object).cells.values_mut().for_each(|cell| cell.quiet = quiet.clone());
    }

    /// Makes the objects reachable from the `argument` of a new thread available to it. Heap
    /// objects that the creator is not known to use again are handed over exclusively; the others
    /// become shared. Returns `None` if the pass gives up or must be repeated.
    pub(crate) fn hand_over(&mut self, argument: ExprId) -> Option<()> {
        let roots = self.eval(argument).targets.into_keys();
        let mut kept = self.reachable(roots);
        kept.retain(|&object| {
            self.domain.sharing(object) == Sharing::HandedOver
                || self.domain.allocation_kind(object) != Some(AllocKind::Heap)
                || self.domain.hints.kept.contains(&object)
                || self.get(Flag::IsKept(object))
        });
        self.publish_objects(kept)?;
        let roots = self.eval(argument).targets.into_keys();
        let handed = self.reachable(roots);
        self.rename_all(handed, Sharing::HandedOver);
        Some(())
    }

    fn rename_all(&mut self, objects: impl IntoIterator<Item = ObjectName>, sharing: Sharing) {
        let renamed = |object| (object, self.domain.renamed(object, sharing));
        let renaming = objects.into_iter().map(renamed).collect();
        self.state.rename(&renaming);
    }

    /// The objects in the state whose sharing status is `sharing`.
    fn objects_that_are(&self, sharing: Sharing) -> Vec<ObjectName> {
        self.state.memory.keys().copied().filter(|&it| self.domain.sharing(it) == sharing).collect()
    }

    /// Removes the objects whose sharing status is `sharing` from the state.
    pub(crate) fn drop_objects(&mut self, sharing: Sharing) {
        for object in self.objects_that_are(sharing) {
            self.state.forget_contents(object);
            self.state.memory.remove(&object);
        }
    }

    /// Sets up the memory of a new thread: drops its creator's private objects, makes the
    /// handed-over objects private, and initialises the thread-local objects.
    pub(crate) fn take_over_objects(&mut self) {
        self.drop_objects(Sharing::Private);
        // Another thread of its family may have been created before their publication.
        for object in self.objects_that_are(Sharing::PublishedBy(ThreadName::MAIN)) {
            self.block_mut(object).is_own = false;
        }
        self.rename_all(self.objects_that_are(Sharing::HandedOver), Sharing::Private);
        for (id, block) in self.domain.initial_thread_locals.clone() {
            let object = self.domain.declared(id);
            self.state.memory.insert(object, block);
        }
    }
}
