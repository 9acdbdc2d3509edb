// SPDX-License-Identifier: Apache-2.0
//! Accesses to memory: their checks, what they see of other threads, and what those see of them.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{AllocKind, Fault, IntTy};
use cpa_core::domain::{Cause, Known};
use numeric::Interval;

use crate::block::{Cell, Quiet, Reading, WeakWrites};
use crate::locks::Lock;
use crate::objects::{Creation, Sharing};
use crate::relations::{Linear, Meaning, Scalar, Term};
use crate::state::{Location, Unpublished};
use crate::transfer::Transfer;
use crate::unknowns::{Flag, Interference, Route, Widened, Write, Writes};
use crate::value::{ObjectName, Offsets, ThreadName, Value, Widening};

/// The number of terms in the relations at which further cells no longer get a term.
const MAX_TERMS: usize = 96;

/// What a load may return.
pub(crate) struct Observation {
    pub(crate) value: Value,
    /// Whether another thread may have written to the location since the current thread last
    /// accessed it.
    is_disturbed: bool,
    /// Whether the loaded value may combine the bytes of several writes.
    pub(crate) is_mixed: bool,
}

impl Transfer<'_, '_> {
    /// The writes of all threads to an object.
    fn writes(&mut self, object: ObjectName) -> Writes {
        if !self.domain.is_shared(object) {
            return Writes::default();
        }
        self.get(Interference(object)).value.unwrap_or_default()
    }

    /// The writes of all threads that may touch the `width` bytes at `pointer`.
    pub(crate) fn writes_at(&mut self, pointer: &Value, width: i128) -> Vec<Write> {
        let mut found = Vec::new();
        for (&object, offsets) in &pointer.targets {
            let touches = |(at, other_width, _)| offsets.overlap(width, at, other_width).is_some();
            let all = self.writes(object);
            found.extend(all.iter().filter(|it| it.1.iter().any(touches)).map(|it| it.0.clone()));
        }
        found
    }

    /// The writes of all threads that may touch `scalar`.
    pub(crate) fn writes_to(&mut self, scalar: Scalar) -> Vec<Write> {
        self.writes_at(&Value::pointer(scalar.object, scalar.offset), scalar.width())
    }

    fn interfere(&mut self, object: ObjectName, route: Route, values: WeakWrites) {
        let is_release = self.atomic.is_some_and(|atomic| atomic.order.releases());
        let write = Write { moment: self.state.moment(), route, is_release };
        let writes = Widened::of(Arc::new([(write, values)].into()), self.domain);
        self.env.globals.extend(Interference(object), &writes);
    }

    pub(crate) fn may_be_dead(&mut self, object: ObjectName) -> bool {
        let writes = self.writes(object);
        self.block(object).may_be_dead
            || self.published_block(object).is_some_and(|block| block.may_be_dead)
            || writes.keys().any(|it| it.route == Route::Deallocation && self.state.may_see(it))
    }

    /// Ends the lifetime of `object`, or of one of the objects if the name stands for several.
    pub(crate) fn deallocate(&mut self, object: ObjectName) {
        if self.domain.sharing(object) == Sharing::Private
            && !self.state.memory.contains_key(&object)
        {
            return;
        }
        self.block_mut(object).may_be_dead = true;
        if self.state.is_concurrent() && self.domain.is_shared(object) {
            self.interfere(object, Route::Deallocation, WeakWrites::default());
        }
    }

    pub(crate) fn raise(&mut self, fault: Fault, cause: Cause) {
        self.env.alarms.raise(fault, cause, Known::Nothing);
    }

    /// Records that the thread uses the objects that `pointer` may refer to. Gives up the pass, and
    /// returns `None`, if the pointer may refer to an unknown object.
    pub(crate) fn require_known(&mut self, pointer: &Value) -> Option<()> {
        if pointer.is_opaque {
            return self.give_up("a pointer whose object is not known");
        }
        pointer.targets.keys().try_for_each(|&object| self.use_object(object))
    }

    /// How many bytes of `object` remain after the range of `bytes` bytes at `pointer`.
    pub(crate) fn room_after(
        &mut self,
        pointer: &Value,
        object: ObjectName,
        bytes: &Value,
    ) -> Interval {
        let (offsets, count) =
            (pointer.targets[&object].range, bytes.numbers.unwrap_or(Interval::NATURAL));
        let mut room = self.size(object) - offsets - count;
        if let Some(size) = self.state.relations.value(Term::Size(object)) {
            let by_offset = pointer.linear_as(Meaning::Offset).map(|offset| offset.plus(count));
            for end in by_offset.into_iter().chain(bytes.as_number().map(|it| it.plus(offsets))) {
                room =
                    room.meet(self.state.relations.distance(size, end)).non_empty().unwrap_or(room);
            }
        }
        room
    }

    /// Raises the alarms for an access of `count` bytes at `pointer`, such as null, dangling or out
    /// of bounds. Returns the pointer restricted to valid accesses, or `None` if there are none or
    /// the pass gives up.
    pub(crate) fn checked(
        &mut self,
        pointer: &Value,
        count: &Value,
        writes: bool,
    ) -> Option<Value> {
        self.require_known(pointer)?;
        if pointer.numbers.is_some() {
            self.raise(Fault::NullDereference, Cause::Null);
            self.raise(Fault::InvalidPointer, Cause::Null);
        }
        let bytes = count.numbers.unwrap_or(Interval::NATURAL);
        let mut valid = Value { numbers: None, targets: Default::default(), ..pointer.clone() };
        for (&object, &offsets) in &pointer.targets {
            if self.may_be_dead(object) {
                if self.domain.allocation_kind(object).is_none() {
                    return self.give_up("a stream that may have been closed");
                }
                self.raise(Fault::UseAfterFree, Cause::Lifetime);
                self.raise(Fault::UseAfterScope, Cause::Lifetime);
            }
            let is_constant = match *self.domain.creation(object) {
                Creation::Declared(id) => self.module.objects[id.index()].constant,
                Creation::Allocated(_, kind) => kind == AllocKind::ReadOnly,
            };
            if writes && is_constant {
                self.raise(Fault::WriteToConstant, Cause::Reachable);
            }
            let size = self.size(object);
            if offsets.range.low < 0 || self.room_after(pointer, object, count).low < 0 {
                let fault = if writes { Fault::OutOfBoundsWrite } else { Fault::OutOfBoundsRead };
                let known = Known::Access { offset: offsets.range, bytes, size, object: None };
                self.env.alarms.raise(fault, Cause::Range, known);
            }
            let inside = offsets.meet(Interval::new(0, size.high - bytes.low));
            valid.targets.extend(inside.map(|offsets| (object, offsets)));
        }
        (!valid.is_empty()).then_some(valid)
    }

    /// The location that a checked `pointer` refers to, if the location is unique.
    pub(crate) fn location(&mut self, pointer: &Value) -> Option<Location> {
        if let Some((object, offsets)) = pointer.only_target()
            && let Some(offset) = offsets.range.as_constant()
            && !self.is_summary(object)
        {
            return Some(Location::Fixed(object, offset));
        }
        pointer.exact_anchor().map(|(anchor, distance)| Location::Anchored(anchor, distance))
    }

    pub(crate) fn may_be_shared(&self, pointer: &Value) -> bool {
        pointer.targets.keys().any(|&object| self.domain.is_shared(object))
    }

    /// Whether the current edge belongs to the implementation of a lock or another synchronisation
    /// object.
    pub(crate) fn is_synchronising(&self) -> bool {
        self.domain.is_synchronising[self.module.func_of(self.edge.index()).index()]
    }

    /// Whether the current edge belongs to the implementation of a synchronisation object, such as
    /// a lock, and `pointer` may refer to shared memory.
    fn is_internal(&self, pointer: &Value) -> bool {
        let op = &self.module.graph.edges[self.edge.index()].op;
        // What a call of a primitive reads is the data of the program.
        self.is_synchronising()
            && !matches!(op, cfa::Op::Call { .. })
            && self.may_be_shared(pointer)
    }

    /// Adds to `reading` the values that `object` holds without interference: those in the thread's
    /// own block and, unless a cell covers the load, those that the object had when it became
    /// shared.
    pub(crate) fn add_own_view(&mut self, reading: &mut Reading, object: ObjectName) {
        if !self.block(object).read(reading)
            && let Some(published) = self.published_block(object)
        {
            published.read(reading);
        }
    }

    /// What a load through a checked pointer may return. The state stays as it is.
    pub(crate) fn observe(&mut self, pointer: &Value, ty: IntTy) -> Observation {
        let (width, location) = (i128::from(ty.bits / 8), self.location(pointer));
        let anchored = match location {
            Some(Location::Anchored(anchor, distance)) => {
                self.state.anchored.get(&(anchor, distance))
            }
            _ => None,
        };
        let anchored = anchored.map(|(cell, _)| cell.clone()).filter(|cell| cell.width == width);
        let mut all = Observation { value: Value::default(), is_disturbed: false, is_mixed: false };
        for (&object, &offsets) in &pointer.targets {
            let (mut reading, block) = (Reading::new(offsets, ty), self.block(object));
            match &anchored {
                Some(cell) => reading.add_whole(&cell.value),
                None => self.add_own_view(&mut reading, object),
            }
            let cell = anchored.as_ref().or(block.cell(offsets, width));
            let quiet = cell.map(|cell| cell.quiet.clone()).unwrap_or_default();
            all.is_disturbed |= self.add_interference(&mut reading, pointer, object, &quiet);
            if all.is_disturbed
                && let Some(Location::Fixed(_, offset)) = location
                && let Some(value) = self.received(Scalar { object, offset, ty })
            {
                reading = Reading::new(offsets, ty);
                reading.add_whole(&value);
            }
            all.is_mixed |= reading.is_mixed;
            all.value = all.value.combine(&reading.finish(), Widening::NONE);
        }
        all
    }

    /// Adds the writes of other threads that may have come since the thread has last used a location. Returns whether
    /// there is one.
    fn add_interference(
        &mut self,
        reading: &mut Reading,
        pointer: &Value,
        object: ObjectName,
        quiet: &Quiet,
    ) -> bool {
        let (writes, moment) = (self.writes(object), self.state.moment());
        let (locks, access) = (&self.state.locks, (pointer, reading.width()));
        let all_along = locks.protection(|lock| quiet.locks.contains(lock), access, object);
        let now = locks.protection(|lock| !matches!(lock, Lock::Anchored(..)), access, object);
        let mut is_disturbed = false;
        for (write, values) in writes.iter().filter(|(write, _)| self.state.may_see(write)) {
            let is_older = !quiet.after.is_disjoint(&write.moment.before)
                || quiet.ended.contains(&write.moment.thread)
                    && !moment.is_parallel_to(&write.moment);
            let is_hidden = match &write.route {
                Route::Internal => false,
                _ if is_older => true,
                Route::Direct(protection) => protection.excludes(&all_along),
                Route::Unlocked(protection) => {
                    protection.excludes(&all_along) || protection.excludes_by_name(&now)
                }
                Route::Published(lock, protection) => {
                    !locks.held.contains_key(lock)
                        || quiet.locks.contains(lock)
                        || protection.excludes_by_name(&now)
                }
                Route::Deallocation => true,
            };
            if !is_hidden {
                is_disturbed |= reading.add_all(values);
            }
        }
        is_disturbed
    }

    /// Adds to `reading` the writes of other threads to `object` that the thread may see, except
    /// those inside the implementation of a synchronisation object.
    pub(crate) fn add_plain_writes(&mut self, reading: &mut Reading, object: ObjectName) {
        for (write, values) in self.writes(object).iter() {
            if write.route != Route::Internal && self.state.may_see(write) {
                reading.add_all(values);
            }
        }
    }

    /// Whether each write that a load may read from happens before the load. Otherwise the thread
    /// may obtain pointers to objects whose contents are not yet visible to it.
    fn acquire(&mut self, pointer: &Value, width: i128) -> bool {
        let (moment, mut is_acquired) = (self.state.moment(), true);
        let acquires =
            self.atomic.is_some_and(|it| it.order.acquires() && it.failure_order.acquires());
        for (&object, offsets) in &pointer.targets {
            let own = self.state.locks.protection(|_| true, (pointer, width), object);
            for (write, values) in self.writes(object).iter() {
                let (Route::Direct(protection) | Route::Unlocked(protection)) = &write.route else {
                    continue;
                };
                if !moment.is_parallel_to(&write.moment)
                    || protection.excludes(&own)
                    || acquires && write.is_release
                    || moment.latch_between(&write.moment).is_some()
                {
                    continue;
                }
                for (_, _, value) in
                    values.iter().filter(|it| offsets.overlap(width, it.0, it.1).is_some())
                {
                    is_acquired = false;
                    for &target in value.targets.keys() {
                        let private = self.domain.renamed(target, Sharing::Private);
                        self.set(Flag::IsTakenWithoutOrder(private));
                    }
                }
            }
        }
        is_acquired
    }

    /// Loads through a checked pointer. Returns the value, and the location of the cell in which
    /// the state now remembers the value, if there is one.
    pub(crate) fn read(&mut self, pointer: &Value, ty: IntTy) -> (Value, Option<Location>) {
        let Observation { mut value, is_disturbed, .. } = self.observe(pointer, ty);
        let width = i128::from(ty.bits / 8);
        let is_acquired = self.acquire(pointer, width);
        let location = self.location(pointer).filter(|_| !self.is_internal(pointer));
        if let Some(location) = location {
            self.set_cell(location, pointer, Cell::new(width, &value, is_acquired));
        }
        if let Some(Location::Fixed(object, offset)) = location {
            if is_disturbed {
                self.state.forget_terms(object, Offsets::exactly(offset), width);
            }
            let scalar = Scalar { object, offset, ty };
            if self.state.relations.value(Term::Cell(scalar)).is_none() {
                self.relate(scalar, &value);
            }
            value.linear = self.state.relations.value(Term::Cell(scalar));
        }
        if let Some((thread, instance)) = self.recorded_identifier(pointer, width)
            && self.writes_at(pointer, width).iter().all(|it| it.moment.thread == ThreadName::MAIN)
        {
            (value.thread, value.linear) = (Some(thread), Some(instance));
        }
        (value, location)
    }

    /// Enters the new `value` of `scalar` into the linear relations of the state, unless they have
    /// too many terms or the edge belongs to the start-up code.
    fn relate(&mut self, scalar: Scalar, value: &Value) {
        if self.state.relations.len() < MAX_TERMS
            && !self.domain.startup.contains(&self.edge.index())
        {
            // Only variables hold multiples of a term, so that each number in memory can be in an invariant.
            let is_multiple = |it: &Linear| it.meaning == Meaning::Number && it.scale != 1;
            let value =
                Value { linear: value.linear.filter(|it| !is_multiple(it)), ..value.clone() };
            self.state.relate(Term::Cell(scalar), &value, scalar.ty);
        }
    }

    /// Notes the value that the thread has just read or written at a location.
    fn set_cell(&mut self, location: Location, pointer: &Value, cell: Cell) {
        let state = &mut self.state;
        state.sources.retain(|_, source| *source != location);
        let cell = Cell { quiet: state.quiet(), ..cell };
        match location {
            Location::Fixed(object, offset) => self.block_mut(object).set(offset, cell),
            Location::Anchored(anchor, distance) => {
                let objects = pointer.targets.keys().copied().collect();
                state.anchored.insert((anchor, distance), (cell, objects));
            }
        }
    }

    /// Forgets the anchored cells and the terms that a write of some bytes may change, and which variables equal any cell.
    fn invalidate(&mut self, pointer: &Value, bytes: i128) {
        self.state.sources.clear();
        self.state.anchored.retain(|(anchor, distance), (cell, objects)| {
            let is_apart = |&(own, range): &(_, Interval)| {
                own == *anchor
                    && (range.high + bytes <= *distance || distance + cell.width <= range.low)
            };
            pointer.anchors.iter().any(is_apart)
                || !objects.iter().any(|object| pointer.targets.contains_key(object))
        });
        for (&object, &offsets) in &pointer.targets {
            self.state.forget_terms(object, offsets, bytes);
        }
    }

    /// Stores `value` through a checked `pointer`. If the destination may be shared, all objects
    /// that `value` points to must be shared too.
    pub(crate) fn write(&mut self, pointer: &Value, ty: IntTy, value: &Value) -> Option<()> {
        let (width, is_internal) = (i128::from(ty.bits / 8), self.is_internal(pointer));
        let (location, stored) = (self.location(pointer), &value.stored());
        if !is_internal {
            self.take_spin_lock(pointer, ty, value)?;
        }
        self.record_identifier(pointer, width, value);
        self.invalidate(pointer, width);
        for (&object, &offsets) in &pointer.targets {
            if !self.is_synchronising() {
                self.overwrite_locks(object, offsets, width);
            }
            let is_strong = matches!(location, Some(Location::Fixed(..)));
            let is_shared = self.domain.is_shared(object);
            if !(is_strong || is_internal && is_shared) {
                self.block_mut(object).add(offsets, width, stored);
            }
            if !is_shared || !(is_internal || self.state.is_concurrent()) {
                continue;
            }
            let protection = self.state.locks.protection(|_| true, (pointer, width), object);
            let route = match location {
                _ if is_internal => Route::Internal,
                Some(Location::Fixed(_, offset)) => {
                    self.defer_publication(object, offset, width);
                    Route::Unlocked(protection)
                }
                _ => Route::Direct(protection),
            };
            let mut values = WeakWrites::default();
            values.add(offsets, width, stored, Widening::NONE);
            self.interfere(object, route, values);
        }
        if let Some(location) = location.filter(|_| !is_internal) {
            self.set_cell(location, pointer, Cell::new(width, value, true));
            if let Location::Fixed(object, offset) = location {
                self.relate(Scalar { object, offset, ty }, value);
            }
        }
        if self.state.is_concurrent() {
            for (&object, &offsets) in &pointer.targets {
                self.write_latches(object, offsets, width, value);
            }
            if !is_internal {
                self.guess_latches(pointer, ty, value);
            }
        }
        self.release_spin_locks(pointer, ty, value);
        Some(())
    }

    fn defer_publication(&mut self, object: ObjectName, offset: i128, width: i128) {
        let held = self.state.locks.held.keys().copied();
        let locks = BTreeSet::from_iter(held.filter(|lock| !matches!(lock, Lock::Anchored(..))));
        if !locks.is_empty() {
            let entry = Unpublished { possible: locks.clone(), certain: locks };
            self.state.unpublished.insert((object, offset, width), entry);
        }
    }

    /// Lets the next holders of a lock see the current values of what the thread has written under it.
    pub(crate) fn publish_writes(&mut self, lock: Lock) {
        let mut unpublished = std::mem::take(&mut self.state.unpublished);
        for (&(object, offset, width), entry) in &mut unpublished {
            if !entry.possible.remove(&lock) {
                continue;
            }
            entry.certain.remove(&lock);
            let (offsets, pointer) = (Offsets::exactly(offset), Value::pointer(object, offset));
            let mut reading = Reading::new(offsets, IntTy { bits: 8 * width as u32, signed: true });
            self.add_own_view(&mut reading, object);
            let mut values = WeakWrites::default();
            match self.block(object).cell(offsets, width) {
                Some(cell) => values.add(offsets, width, &cell.value, Widening::NONE),
                None => values.add(offsets, width, &reading.finish(), Widening::NONE),
            }
            let stays = |lock: &Lock| entry.certain.contains(lock);
            let protection = self.state.locks.protection(stays, (&pointer, width), object);
            self.interfere(object, Route::Published(lock, protection), values);
        }
        unpublished.retain(|_, entry| !entry.possible.is_empty());
        self.state.unpublished = unpublished;
    }
}
