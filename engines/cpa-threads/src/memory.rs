// SPDX-License-Identifier: Apache-2.0
//! Accesses to memory: their checks, what they see of other threads, and their races.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::threads::AccessKind;
use cfa::{AllocKind, Fault, IntTy};
use cpa_core::domain::{Cause, Known};
use numeric::Interval;

use crate::Creation;
use crate::block::{Block, Cell, Initial, Quiet, Reading, WeakWrites};
use crate::locks::Lock;
use crate::sharing::Discipline;
use crate::state::{Location, Unpublished};
use crate::transfer::Transfer;
use crate::unknowns::{
    Access, AccessLog, Accesses, Allocation, Flag, Interference, Moment, Route, Writes,
};
use crate::value::{ObjectName, Offsets, ThreadName, Value, Widening};

impl Transfer<'_, '_> {
    /// Whether several threads create an object of this name each.
    pub(crate) fn has_repeated_owner(&mut self, object: ObjectName) -> bool {
        let owner = self.domain.objects[object.index()].0;
        owner.is_some_and(|owner| self.get(Flag::IsRepeated(owner)))
    }

    pub(crate) fn escapes(&mut self, object: ObjectName) -> bool {
        self.domain.objects[object.index()].0.is_none() || self.get(Flag::Escapes(object))
    }

    /// Whether a thread may have pointers to several objects of this name.
    pub(crate) fn is_summary(&mut self, object: ObjectName) -> bool {
        self.get(Flag::IsSummary(object)) || self.has_repeated_owner(object) && self.escapes(object)
    }

    /// Notes that other threads may get a value.
    pub(crate) fn let_escape(&mut self, value: &Value) {
        value.targets.keys().for_each(|&object| self.set(Flag::Escapes(object)));
    }

    /// The size of an object in bytes.
    pub(crate) fn size(&mut self, object: ObjectName) -> Interval {
        match self.domain.objects[object.index()].1 {
            Creation::Declared(id) => {
                Interval::constant(self.module.objects[id.index()].size.into())
            }
            Creation::Allocated(..) => {
                self.get(Allocation(object)).size.unwrap_or(Interval::NATURAL)
            }
        }
    }

    pub(crate) fn allocation_kind(&self, object: ObjectName) -> Option<AllocKind> {
        match self.domain.objects[object.index()].1 {
            Creation::Declared(_) => None,
            Creation::Allocated(_, kind) => Some(kind),
        }
    }

    /// The thread's own view of an object.
    pub(crate) fn block(&mut self, object: ObjectName) -> Arc<Block> {
        if let Some(block) = self.state.memory.get(&object) {
            return Arc::clone(block);
        }
        let initial = match self.domain.objects[object.index()].1 {
            Creation::Declared(id) if self.module.objects[id.index()].table.is_some() => {
                Initial::Uninitialised
            }
            Creation::Declared(_) => Initial::Opaque,
            Creation::Allocated(..) => self.get(Allocation(object)).initial,
        };
        Arc::new(Block { initial, ..Block::default() })
    }

    pub(crate) fn block_mut(&mut self, object: ObjectName) -> &mut Block {
        let block = self.block(object);
        Arc::make_mut(self.state.memory.entry(object).or_insert(block))
    }

    /// The writes to an object that the thread may see, each with the thread that makes it.
    fn visible_writes(&mut self, object: ObjectName) -> Vec<(ThreadName, Route, WeakWrites)> {
        if !self.escapes(object) {
            return Vec::new();
        }
        let (moment, writes) = (Moment::of(&self.state), self.get(Interference(object)));
        let is_repeated = self.get(Flag::IsRepeated(moment.thread));
        let is_visible = |writer: &Moment, route: &Route| match route {
            Route::Internal => true,
            _ if writer.thread == moment.thread => is_repeated,
            _ => moment.may_see(writer),
        };
        let visible = writes.all.iter().filter(|((writer, route), _)| is_visible(writer, route));
        visible.map(|((writer, route), all)| (writer.thread, route.clone(), all.clone())).collect()
    }

    pub(crate) fn interfere(&mut self, object: ObjectName, route: Route, writes: WeakWrites) {
        let all = Arc::new([((Moment::of(&self.state), route), writes)].into());
        let thresholds = Arc::clone(&self.domain.thresholds);
        self.env.globals.extend(Interference(object), &Writes { all, thresholds });
    }

    pub(crate) fn may_be_dead(&mut self, object: ObjectName) -> bool {
        self.block(object).may_be_dead
            || self.visible_writes(object).iter().any(|(_, route, _)| *route == Route::Deallocation)
    }

    /// Ends the lifetime of an object, or of one of that name.
    pub(crate) fn deallocate(&mut self, object: ObjectName) {
        self.block_mut(object).may_be_dead = true;
        if self.state.is_concurrent() && self.escapes(object) {
            self.interfere(object, Route::Deallocation, WeakWrites::default());
        }
    }

    pub(crate) fn raise(&mut self, fault: Fault, cause: Cause) {
        self.env.alarms.raise(fault, cause, Known::Nothing);
    }

    /// Gives up if a pointer may point to any object.
    pub(crate) fn require_known(&mut self, pointer: &Value) -> Option<()> {
        if pointer.is_opaque {
            self.give_up("a pointer whose object is not known")
        } else {
            Some(())
        }
    }

    /// Checks an access of so many bytes. Returns the pointer of the executions in which it is valid.
    pub(crate) fn checked(
        &mut self,
        pointer: &Value,
        bytes: Interval,
        writes: bool,
    ) -> Option<Value> {
        self.require_known(pointer)?;
        if pointer.numbers.is_some() {
            self.raise(Fault::NullDereference, Cause::Null);
            self.raise(Fault::InvalidPointer, Cause::Null);
        }
        let mut valid = Value { anchors: pointer.anchors.clone(), ..Value::default() };
        for (&object, &offsets) in &pointer.targets {
            if self.may_be_dead(object) {
                if self.allocation_kind(object).is_none() {
                    return self.give_up("a thread-local object or stream that may have ended");
                }
                self.raise(Fault::UseAfterFree, Cause::Lifetime);
                self.raise(Fault::UseAfterScope, Cause::Lifetime);
            }
            let is_constant = match self.domain.objects[object.index()].1 {
                Creation::Declared(id) => self.module.objects[id.index()].constant,
                Creation::Allocated(_, kind) => kind == AllocKind::ReadOnly,
            };
            if writes && is_constant {
                self.raise(Fault::WriteToConstant, Cause::Reachable);
            }
            let size = self.size(object);
            if !offsets.range.leq(Interval::new(0, size.low - bytes.high)) {
                let fault = if writes { Fault::OutOfBoundsWrite } else { Fault::OutOfBoundsRead };
                let known = Known::Access { offset: offsets.range, bytes, size, object: None };
                self.env.alarms.raise(fault, Cause::Range, known);
            }
            let inside = offsets.meet(Interval::new(0, size.high - bytes.low));
            valid.targets.extend(inside.map(|offsets| (object, offsets)));
        }
        (!valid.is_empty()).then_some(valid)
    }

    /// The one location that a checked pointer has.
    pub(crate) fn location(&mut self, pointer: &Value) -> Option<Location> {
        if let Some((object, offsets)) = pointer.only_target()
            && let Some(offset) = offsets.range.as_constant()
            && !self.is_summary(object)
        {
            return Some(Location::Fixed(object, offset));
        }
        pointer.exact_anchor().map(|(anchor, distance)| Location::Anchored(anchor, distance))
    }

    /// Whether the current edge belongs to the workings of a lock, and accesses an object that is shared.
    fn is_internal(&mut self, pointer: &Value) -> bool {
        self.domain.is_synchronising[self.module.func_of(self.edge.index()).index()]
            && pointer.targets.keys().any(|&object| self.escapes(object))
    }

    /// What a load through a checked pointer may return, and the cell that then has that value.
    pub(crate) fn read(&mut self, pointer: &Value, ty: IntTy) -> (Value, Option<Location>) {
        let (width, location) = (i128::from(ty.bits / 8), self.location(pointer));
        let anchored = match location {
            Some(Location::Anchored(anchor, distance)) => {
                self.state.anchored.get(&(anchor, distance))
            }
            _ => None,
        };
        let anchored = anchored.map(|(cell, _)| cell.clone()).filter(|cell| cell.width == width);
        let mut value = Value::default();
        for (&object, &offsets) in &pointer.targets {
            let (mut reading, block) = (Reading::new(offsets, ty), self.block(object));
            match &anchored {
                Some(cell) => reading.add_whole(&cell.value),
                None => block.read(&mut reading),
            }
            let quiet = anchored.as_ref().or(block.cell(offsets, width)).map(|cell| &cell.quiet);
            self.add_interference(
                &mut reading,
                pointer,
                object,
                &quiet.cloned().unwrap_or_default(),
            );
            value = value.combine(&reading.finish(), Widening::NONE);
        }
        let location = location.filter(|_| !self.is_internal(pointer));
        if let Some(location) = location {
            self.set_cell(location, pointer, width, &value);
        }
        (value, location)
    }

    /// Adds the writes of other threads that may have come since the thread has last used a location.
    fn add_interference(
        &mut self,
        reading: &mut Reading,
        pointer: &Value,
        object: ObjectName,
        quiet: &Quiet,
    ) {
        let visible = self.visible_writes(object);
        let (locks, access) = (&self.state.locks, (pointer, reading.width()));
        let all_along = locks.protection(|lock| quiet.locks.contains(lock), access, object);
        let now = locks.protection(|lock| !matches!(lock, Lock::Anchored(..)), access, object);
        for (thread, route, writes) in visible {
            let is_hidden = match &route {
                Route::Internal => false,
                _ if quiet.joined.contains(&thread) => true,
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
                reading.add_all(&writes);
            }
        }
    }

    /// Adds all writes of other threads that are no operations of a lock.
    pub(crate) fn add_plain_writes(&mut self, reading: &mut Reading, object: ObjectName) {
        for (_, route, writes) in self.visible_writes(object) {
            if route != Route::Internal {
                reading.add_all(&writes);
            }
        }
    }

    /// Notes the value that the thread has just read or written at a location.
    fn set_cell(&mut self, location: Location, pointer: &Value, width: i128, value: &Value) {
        let state = &mut self.state;
        state.sources.retain(|_, source| *source != location);
        let locks = state.locks.held.keys().copied().collect();
        let quiet = Quiet { locks, joined: state.joined.clone() };
        let cell = Cell { width, value: value.without_anchors(), quiet };
        match location {
            Location::Fixed(object, offset) => self.block_mut(object).set(offset, cell),
            Location::Anchored(anchor, distance) => {
                let objects = pointer.targets.keys().copied().collect();
                state.anchored.insert((anchor, distance), (cell, objects));
            }
        }
    }

    /// Forgets the anchored cells that a write of some bytes may change, and which variables equal any cell.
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
    }

    /// A store through a checked pointer.
    pub(crate) fn write(&mut self, pointer: &Value, width: i128, value: &Value) {
        let (value, location) = (&value.without_anchors(), self.location(pointer));
        let is_internal = self.is_internal(pointer);
        self.invalidate(pointer, width);
        for (&object, &offsets) in &pointer.targets {
            let is_strong = matches!(location, Some(Location::Fixed(..)));
            let is_shared = self.escapes(object);
            if !(is_strong || is_internal && is_shared) {
                self.block_mut(object).add(offsets, width, value);
            }
            if !is_shared {
                continue;
            }
            self.let_escape(value);
            let protection = self.state.locks.protection(|_| true, (pointer, width), object);
            let route = match location {
                _ if is_internal => Route::Internal,
                _ if !self.state.is_concurrent() => continue,
                Some(Location::Fixed(_, offset)) => {
                    self.defer_publication(object, offset, width);
                    Route::Unlocked(protection)
                }
                _ => Route::Direct(protection),
            };
            let mut writes = WeakWrites::default();
            writes.add(offsets, width, value, Widening::NONE);
            self.interfere(object, route, writes);
        }
        if let Some(location) = location.filter(|_| !is_internal) {
            self.set_cell(location, pointer, width, value);
        }
    }

    /// Gives each of at most so many bytes at a checked pointer one of some values.
    pub(crate) fn fill(&mut self, pointer: &Value, bytes: i128, byte: &Value) {
        let spread = Interval::new(0, bytes.max(1) - 1);
        let mut all = Value::default();
        for (&object, offsets) in &pointer.targets {
            // With two offsets at least, no update is strong.
            let range = (offsets.range + spread).join(Interval::constant(offsets.range.low + 1));
            all.targets.insert(object, Offsets::within(range));
        }
        self.write(&all, 1, byte);
    }

    fn defer_publication(&mut self, object: ObjectName, offset: i128, width: i128) {
        let held = self.state.locks.held.keys().copied();
        let locks = BTreeSet::from_iter(held.filter(|lock| !matches!(lock, Lock::Anchored(..))));
        if !locks.is_empty() {
            let entry = Unpublished { possible: locks.clone(), certain: locks };
            self.state.unpublished.insert((object, offset, width), entry);
        }
    }

    /// Before a lock is released, publishes the locations that the thread has written while it held that.
    pub(crate) fn publish(&mut self, lock: Lock) {
        let mut unpublished = std::mem::take(&mut self.state.unpublished);
        for (&(object, offset, width), entry) in &mut unpublished {
            if !entry.possible.remove(&lock) {
                continue;
            }
            entry.certain.remove(&lock);
            let (offsets, pointer) = (Offsets::exactly(offset), Value::pointer(object, offset));
            let block = self.block(object);
            let mut reading = Reading::new(offsets, IntTy { bits: 8 * width as u32, signed: true });
            block.read(&mut reading);
            let mut writes = WeakWrites::default();
            match block.cell(offsets, width) {
                Some(cell) => writes.add(offsets, width, &cell.value, Widening::NONE),
                None => writes.add(offsets, width, &reading.finish(), Widening::NONE),
            }
            let stays = |lock: &Lock| entry.certain.contains(lock);
            let protection = self.state.locks.protection(stays, (&pointer, width), object);
            self.interfere(object, Route::Published(lock, protection), writes);
        }
        unpublished.retain(|_, entry| !entry.possible.is_empty());
        self.state.unpublished = unpublished;
    }

    /// Logs an access that may race, and raises an alarm if it conflicts with one of another thread.
    pub(crate) fn log_access(
        &mut self,
        pointer: &Value,
        bytes: Interval,
        kind: AccessKind,
        is_atomic: bool,
    ) -> Option<()> {
        self.require_known(pointer)?;
        let moment = Moment::of(&self.state);
        for (&object, &offsets) in &pointer.targets {
            if !self.state.is_concurrent() || !self.escapes(object) {
                continue;
            }
            let (offsets, bytes) = match kind {
                AccessKind::Deallocation => (Offsets::exactly(0), self.size(object)),
                _ => (offsets, bytes),
            };
            let locks = &self.state.locks;
            let width =
                if kind == AccessKind::Deallocation { Interval::NATURAL.high } else { bytes.high };
            let protection = locks.protection(|_| true, (pointer, width), object);
            let (edge, lock) = (self.users_edge(), locks.any_call());
            let access = Access { moment: moment.clone(), kind, is_atomic, protection, edge, lock };
            let entry = Accesses(Arc::new([(access.clone(), (offsets, bytes))].into()));
            self.env.globals.extend(AccessLog(object), &entry);
            for (other, &(other_offsets, other_bytes)) in self.get(AccessLog(object)).0.iter() {
                if offsets.overlap(bytes.high, other_offsets, other_bytes.high).is_none() {
                    continue;
                }
                let Some(discipline) = self.discipline(&access, other) else { continue };
                if discipline == Discipline::Unknown {
                    let known = Known::Race { other: other.edge, locks: [lock, other.lock] };
                    self.env.alarms.raise(Fault::DataRace, Cause::Reachable, known);
                }
                if !self.is_internal(pointer) {
                    self.domain.disciplines.entry(object).or_default().insert(discipline);
                }
            }
        }
        Some(())
    }

    /// What keeps two accesses to the same byte from racing; `None` if one thread makes both.
    fn discipline(&mut self, one: &Access, other: &Access) -> Option<Discipline> {
        let threads = [one.moment.thread, other.moment.thread];
        let is_same = threads[0] == threads[1];
        if is_same && !self.get(Flag::IsRepeated(threads[0])) {
            return None;
        }
        let may_be_parallel = is_same
            || one.moment.may_be_during(threads[1]) && other.moment.may_be_during(threads[0]);
        Some(if !one.kind.conflicts_with(other.kind) {
            Discipline::ReadOnly
        } else if !may_be_parallel {
            Discipline::StartOrJoin
        } else if one.is_atomic && other.is_atomic {
            Discipline::Atomic
        } else {
            one.protection
                .in_common(&other.protection)
                .map_or(Discipline::Unknown, Discipline::Lock)
        })
    }
}
