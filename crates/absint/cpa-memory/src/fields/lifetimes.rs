// SPDX-License-Identifier: Apache-2.0
//! Allocation, the ends of lifetimes, and what code that is not analysed may change.
//!
//! `free` marks each pointer and each field that may refer to the object. A later store to such a field
//! in the only object of its class removes the mark, so `free(s->text); s->text = new;` loses nothing.

use std::sync::Arc;

use cfa::{Fault, FuncId, ObjectId, Op, VarId};
use cfa_analysis::Damage;
use mem_invariants::{Footprint, Heap, Kind, Reach, Release, Site, WildAccess};
use mem_numbers::Form;
use mem_tables::Effect;
use mem_values::{Changes, Class, FieldId, Flags, TargetSet, Values};
use numeric::Interval;

use crate::facts::{Arenas, Birth, Fact, Facts, Leaks, Lifetime, Relations, SideEffect};
use crate::fields::Write;
use crate::state::{Object, ObjectIndex, Pending, Sharing, State, Value, uninitialised};

/// The flag in the status field of [`Class::GLOBALS`] that tells callers that a function has
/// written through a foreign pointer; `FOREIGN_RELEASE` reports a release. A foreign pointer may
/// refer even to a private object, since a module does not show which addresses code without a body
/// has kept.
pub(crate) const FOREIGN_WRITE: Flags = Flags::VALUE;
const FOREIGN_RELEASE: Flags = Flags::ZERO;

impl State {
    /// Adds a new private object of `class` with `size` bytes, and returns a pointer to its start.
    /// `flags` describe its initial contents, such as zero or indeterminate.
    pub(crate) fn allocate(
        &mut self,
        heap: &mut Heap,
        class: Class,
        size: Form,
        flags: Flags,
        birth: Birth,
    ) -> Value {
        if size.content() == heap.word_bytes() && size.constant % heap.word_bytes() == 0 {
            heap.expect_vectors(class);
        }
        heap.add_size(class, self.numbers.bounds(&size).meet(Interval::of_type(heap.word)));
        let status = heap.status(class);
        self.add_flags(heap, status, Flags::ALLOCATED);
        let object = self.add_object(Object {
            targets: heap.sets.single(class, 0),
            room: size,
            sharing: Sharing::Private,
            pending: Some(Pending { flags, has_spilled: false }),
            ..Object::without_targets(Flags::empty(), Some(heap.users_edge))
        });
        if !heap.has_fields() {
            // Nothing would record that its address escapes.
            let data = self.object_mut(object);
            (data.sharing, data.pending) = (Sharing::Young, None);
        }
        Facts::on_lifetime(self, heap, Lifetime::Birth(object, birth));
        Value::pointer(object, Form::ZERO, heap.word)
    }

    /// Makes the previously pending object at `index` the latest object of the single class
    /// `class`. Marks everything that may refer to older objects of the class as superseded.
    pub(super) fn supersede(&mut self, heap: &mut Heap, class: Class, index: ObjectIndex) {
        let status = heap.status(class);
        let has_earlier = self.flags_of(heap, status).contains(Flags::SETTLED);
        self.add_flags(heap, status, Flags::SETTLED);
        if !has_earlier {
            return;
        }
        heap.note_renewal(class);
        self.add_flags(heap, status, Flags::RENEWED);
        for holder in heap.holders(class) {
            self.taint_holder(heap, holder, Flags::SUPERSEDED, Sharing::Shared);
        }
        for other in self.indices().filter(|&other| other != index) {
            let object = self.object_mut(other);
            if object.pending.is_none() && heap.sets.has_class(object.targets, class) {
                object.flags |= Flags::SUPERSEDED;
            }
        }
    }

    /// Before a write to the fields of the object at `index`, moves its pending contents into the
    /// flags of the fields, if its class is single.
    pub(crate) fn settle_if_single(&mut self, heap: &mut Heap, index: ObjectIndex) {
        let Object { pending, targets, .. } = *self.object(index);
        if pending.is_some()
            && Arc::clone(heap.sets.get(targets)).iter().any(|it| heap.is_single(it.class))
        {
            self.settle(heap, index);
        }
    }

    /// Notes an access to the contents of an object. If the object may not be the latest of its
    /// class, the class no longer counts as single.
    pub(crate) fn note_access(&mut self, heap: &mut Heap, index: ObjectIndex) {
        self.announce_access(heap, index);
        let object = self.object_mut(index);
        if object.flags.contains(Flags::SUPERSEDED) {
            object.flags -= Flags::SUPERSEDED;
            for target in Arc::clone(heap.sets.get(object.targets)).iter() {
                if heap.is_single(target.class) && heap.class(target.class).is_renewed {
                    heap.note_many(target.class);
                }
            }
        }
    }

    /// Strongly updates all fields of `class`, which must have only one object, to hold only the
    /// special values `flags`.
    fn reset(&mut self, heap: &mut Heap, class: Class, flags: Flags) {
        for field in heap.fields_of(class) {
            self.update(
                heap,
                field,
                &Values::only(flags),
                Write { is_strong: true, tags: Some(Interval::TOP), ..Write::WEAK },
            );
            Relations::on_field_write(self, heap, field, &Values::only(flags), None, &|_| true);
        }
    }

    /// Makes the contents of a declared object indeterminate.
    pub(crate) fn declare(&mut self, heap: &mut Heap, object: ObjectId) {
        let class = Class::declared(object);
        Facts::on_lifetime(self, heap, Lifetime::Declaration(class));
        for index in self.indices() {
            if self.object(index).declared == Some(class) {
                self.cells.retain(|cell| cell.object != index);
                Facts::on_lifetime(self, heap, Lifetime::Discard(index));
            } else if heap.sets.has_class(self.object(index).targets, class) {
                heap.has_given_up |= self.holds_folded(index);
                self.evict_cells(heap, |_, _, cell| cell.object == index);
            } else {
                continue;
            }
            self.forget_contents(index);
        }
        let status = heap.status(class);
        self.add_flags(heap, status, Flags::CLOBBERED | uninitialised(heap));
        for holder in heap.holders(class) {
            self.taint_holder(heap, holder, Flags::UNTERMINATED, Sharing::Shared);
        }
        self.reset(heap, class, heap.indeterminate());
    }

    /// Forgets where the string in the object at `index` ends, and which of its parts are initialised.
    pub(crate) fn forget_contents(&mut self, index: ObjectIndex) {
        Facts::on_disturbance(self, index, Flags::OVERWRITTEN | Flags::SPOILED);
    }

    /// Adds `flag`, such as `DANGLING`, to `field` if the field may currently point to the affected
    /// object. If `sharing` says that the object is younger than the unit's entry, only writes
    /// since the entry count.
    pub(crate) fn taint_holder(
        &mut self,
        heap: &mut Heap,
        field: FieldId,
        flag: Flags,
        sharing: Sharing,
    ) {
        if flag != Flags::DANGLING && self.has_added(heap, field, flag) {
            return;
        }
        let mut flags = self.flags_of(heap, field);
        if sharing > Sharing::Shared {
            // What it has held at the entry is older than the object.
            flags = heap.set_since_entry(&self.changes, field);
        }
        if flags.contains(Flags::VALUE) {
            heap.note_cause(field, flag, None);
            if flag == Flags::DANGLING {
                heap.note_variant(field, &Values::only(flag), Some(Interval::TOP));
            }
            self.add_flags(heap, field, flag);
        }
    }

    /// Marks as dangling everything that may refer to an object of `class` whose lifetime ends. If
    /// the object is unowned, `others` lists objects of the state that are known to differ from it.
    pub(crate) fn mark_dangling(
        &mut self,
        heap: &mut Heap,
        class: Class,
        sharing: Sharing,
        others: Option<&[ObjectIndex]>,
    ) {
        Facts::on_lifetime(self, heap, Lifetime::Release(class));
        let others = others.filter(|_| heap.is_ownable(class));
        if sharing == Sharing::Shared {
            let status = heap.status(class);
            heap.note_use(status);
            heap.note_cause(status, Flags::RELEASED, None);
            self.add_flags(heap, status, Flags::RELEASED);
        }
        for holder in heap.holders(class) {
            if others.is_none() || !heap.is_owning(holder) {
                self.taint_holder(heap, holder, Flags::DANGLING, sharing);
            }
        }
        for index in self.indices() {
            let is_older = sharing > Sharing::Shared && self.is_argument(index);
            let object = self.object_mut(index);
            let is_other = others.is_some_and(|others| others.contains(&index));
            if (!object.is_private() || heap.class(class).kind == Kind::Block)
                && !is_older
                && !is_other
                && heap.sets.has_class(object.targets, class)
            {
                object.taint(Flags::DANGLING, Some(heap.users_edge));
            }
        }
    }

    /// Ends the lifetime of the object that the anchor at `index` points into, if `release` accepts its
    /// kind.
    pub(crate) fn release(&mut self, heap: &mut Heap, index: ObjectIndex, release: Release) {
        if !heap.has_fields() {
            return self.release_aliases(heap, index, release);
        }
        Arenas::on_use_of_bounds(self, heap, index);
        self.announce_access(heap, index);
        let object = *self.object(index);
        let wild = object.flags & Flags::WILD;
        let mut classes = self.classes_of(heap, index);
        let is_certain = !object.flags.intersects(Flags::WILD | Flags::DANGLING)
            && classes.iter().all(|&class| heap.is_released_by(release, class));
        let others = self.acquire(heap, index).then(|| {
            Vec::from_iter(self.indices().filter(|&other| self.is_apart_from(heap, other, index)))
        });
        if is_certain {
            for at in 0..self.cells.len() {
                if self.cells[at].object == index {
                    self.make_dirty(heap, at);
                }
            }
            if self.is_certain(heap, index) {
                let status = heap.status(classes[0]);
                heap.note_use(status);
                self.changes.remove(status, Flags::SETTLED);
                // No object is left that the flags would have to describe.
                self.reset(heap, classes[0], Flags::empty());
                Facts::on_lifetime(self, heap, Lifetime::LastRelease(classes[0]));
            }
            self.cells.retain(|cell| cell.object != index);
            Facts::on_lifetime(self, heap, Lifetime::Discard(index));
            // Only an execution that survives a use after `free` can read the contents.
            let is_unread =
                heap.tracks_shapes() && heap.ir.options.faults.contains(&Fault::UseAfterFree);
            let flags = if is_unread { Flags::empty() } else { heap.indeterminate() };
            let data = self.object_mut(index);
            data.pending = data.pending.map(|_| Pending { flags, has_spilled: true });
        }
        if !wild.is_empty() {
            let reach = heap.reach_of(wild);
            self.release_wildly(heap, reach, release);
        }
        classes.retain(|&class| heap.is_released_by(release, class));
        if !classes.is_empty() {
            self.object_mut(index).taint(Flags::DANGLING, Some(heap.users_edge));
        }
        if wild.contains(Flags::FOREIGN) {
            let status = heap.status(Class::GLOBALS);
            self.add_flags(heap, status, FOREIGN_RELEASE);
            for other in self.indices() {
                if self.may_be_released(heap, other, release) && self.object(other).is_private() {
                    self.object_mut(other).taint(Flags::DANGLING, Some(heap.users_edge));
                }
            }
        }
        for part in Vec::from_iter(classes.iter().flat_map(|&class| heap.parts_of(class))) {
            self.mark_dangling(heap, part, Sharing::Shared, None);
        }
        if !object.is_private() {
            // A number may be the address of an older object.
            let sharing =
                if object.flags.intersects(Flags::WILD) { Sharing::Shared } else { object.sharing };
            classes
                .into_iter()
                .for_each(|class| self.mark_dangling(heap, class, sharing, others.as_deref()));
        }
    }

    /// Whether `release` accepts the kind of a target of the anchor at `index`.
    pub(crate) fn may_be_released(
        &self,
        heap: &Heap,
        index: ObjectIndex,
        release: Release,
    ) -> bool {
        let targets = heap.sets.get(self.object(index).targets);
        targets.iter().any(|target| heap.is_released_by(release, target.class))
    }

    /// Forgets the contents of the declared objects of a function.
    pub(crate) fn forget_locals(&mut self, heap: &mut Heap, func: FuncId) {
        for &object in &Arc::clone(&heap.tables).locals[func.index()] {
            self.declare(heap, object);
        }
    }

    /// Ends the lifetimes of the stack objects that the current call has allocated into the
    /// variable `slot`.
    pub(crate) fn end_slot(&mut self, heap: &mut Heap, slot: VarId) {
        for &edge in Arc::clone(&heap.tables).slots.allocations(slot) {
            let Op::Alloc { kind, .. } = heap.module().graph.edges[edge.index()].op else {
                unreachable!("it allocates")
            };
            let class = heap.class_of_site(Site::of(edge, kind));
            let status = heap.status(class);
            if heap.has_fields()
                && !heap.set_since_entry(&self.changes, status).contains(Flags::ALLOCATED)
            {
                continue;
            }
            for index in self.indices() {
                let object = self.object(index);
                if object.sharing > Sharing::Shared && heap.sets.has_class(object.targets, class) {
                    if heap.sets.only_class(object.targets).is_some() {
                        self.cells.retain(|cell| cell.object != index);
                    }
                    self.object_mut(index).taint(Flags::DANGLING, Some(heap.users_edge));
                }
            }
            self.mark_dangling(heap, class, Sharing::Young, None);
            self.end_anonymous_scopes(heap);
            if self.may_miss_allocations(heap, class) {
                continue;
            }
            // Those of the callers, if the function is recursive, still exist.
            self.changes
                .set
                .set(status, self.changes.set.get(status) - Flags::ALLOCATED - Flags::SETTLED);
        }
    }

    /// Applies a write through the anchor of `object`, which may be a number or foreign: all objects
    /// that such a pointer may reach get arbitrary contents. `source` has the [`Flags::WILD`] flags
    /// of the pointer from which the bytes are copied, if any, and says whether they may be uninitialised.
    pub(crate) fn clobber_beyond_targets(
        &mut self,
        heap: &mut Heap,
        object: ObjectIndex,
        source: Flags,
    ) {
        let wild = self.object(object).flags & Flags::WILD;
        if wild.is_empty() {
            return;
        }
        let wild = wild | source;
        if !heap.has_fields() {
            return self.forget(heap, Effect { objects: Damage::Pointer, ..Effect::default() });
        }
        let flags = if wild.contains(Flags::FOREIGN) { Flags::WILD } else { Flags::NUMBER };
        let flags = flags | source & Flags::UNINITIALISED;
        if wild.contains(Flags::FOREIGN) {
            heap.expose_all();
        }
        let reach = heap.reach_of(wild);
        self.clobber(heap, reach, flags);
        if wild.contains(Flags::FOREIGN) {
            let status = heap.status(Class::GLOBALS);
            self.add_flags(heap, status, FOREIGN_WRITE);
            self.indices().for_each(|index| self.clobber_pending(heap, index));
        }
    }

    /// Lets the pending contents of an object be anything, if it has such contents.
    fn clobber_pending(&mut self, heap: &Heap, index: ObjectIndex) {
        if let Some(pending) = &mut self.object_mut(index).pending {
            pending.flags |= Flags::WILD | uninitialised(heap);
        }
    }

    /// Applies what a callee has done through foreign pointers to the objects that are otherwise hidden from it.
    pub(crate) fn suffer_foreign_accesses(
        &mut self,
        heap: &Heap,
        changes: &Changes,
        hidden: &[ObjectIndex],
    ) {
        let status_of = |class| {
            heap.known_status(class).map_or(Flags::empty(), |status| changes.set.get(status))
        };
        let accesses = status_of(Class::GLOBALS);
        for &index in hidden {
            if accesses.contains(FOREIGN_WRITE) {
                self.cells.retain(|cell| cell.object != index);
                self.forget_contents(index);
                self.clobber_pending(heap, index);
            }
            let mut targets = heap.sets.get(self.object(index).targets).iter();
            if accesses.contains(FOREIGN_RELEASE)
                && targets.any(|target| status_of(target.class).contains(Flags::RELEASED))
            {
                self.object_mut(index).taint(Flags::DANGLING, Some(heap.users_edge));
            }
        }
    }

    /// Applies a call of unanalysed code: exposes all objects, gives arbitrary contents to what
    /// `damage` may change, and treats allocated objects as possibly freed. `closes_streams` says
    /// whether the call may close streams.
    pub(crate) fn pass_call(&mut self, heap: &mut Heap, damage: Damage, closes_streams: bool) {
        self.announce_unknown_code(heap);
        if !heap.has_fields() {
            return self
                .forget(heap, Effect { variables: damage, objects: damage, releases: true });
        }
        self.indices().for_each(|index| self.publish(heap, index));
        heap.expose_all();
        Leaks::on_loss(self, heap, TargetSet::EMPTY);
        self.clobber(heap, Reach::Damaged(damage), Flags::WILD | uninitialised(heap));
        let release =
            if closes_streams { Release::Allocated } else { Release::AllocatedButStandardStreams };
        self.release_wildly(heap, Reach::Damaged(damage), release);
    }

    /// Adds the wild `flags` to the fields of all objects within `reach`, so that they may hold
    /// anything. Drops the cells and terminators of those objects.
    fn clobber(&mut self, heap: &mut Heap, reach: Reach, flags: Flags) {
        // It may reach the folded objects.
        heap.has_given_up |= heap.tracks_shapes();
        let access = WildAccess::Write(flags);
        let before = heap.access_wildly(reach, access);
        let is_hit =
            |state: &Self, heap: &Heap, index| before.reaches(heap, state.object(index).targets);
        self.evict_cells(heap, |state, heap, cell| is_hit(state, heap, cell.object));
        for index in self.indices() {
            if is_hit(self, heap, index) {
                self.forget_contents(index);
            }
        }
        // The commits of those cells may have added fields.
        let footprint = heap.access_wildly(reach, access);
        Facts::on_side_effect(self, heap, SideEffect::WildWrite(&footprint));
        Facts::on_side_effect(self, heap, SideEffect::Flags(&footprint.flags));
        self.add_footprint(heap, &footprint);
    }

    /// Marks as dangling everything that may refer to an object within `reach` that `release` accepts,
    /// except for the private objects.
    fn release_wildly(&mut self, heap: &mut Heap, reach: Reach, release: Release) {
        heap.has_given_up |= heap.tracks_shapes();
        let footprint = heap.access_wildly(reach, WildAccess::Release(release));
        if heap.threads.are_analysed {
            footprint
                .classes()
                .for_each(|class| Facts::on_lifetime(self, heap, Lifetime::Release(class)));
        }
        for object in &mut self.objects {
            if !object.is_private() && footprint.reaches(heap, object.targets) {
                object.taint(Flags::DANGLING, Some(heap.users_edge));
            }
        }
        self.add_footprint(heap, &footprint);
    }

    fn add_footprint(&mut self, heap: &mut Heap, footprint: &Footprint) {
        heap.threads.note_all_flags(self.actor, &footprint.flags);
        self.changes.set = self.changes.set.union(&footprint.flags);
    }
}
