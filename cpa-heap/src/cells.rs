// SPDX-License-Identifier: Apache-2.0
//! Loads and stores, through a write-back cache of cells.
//!
//! A store only makes a dirty cell. The invariant of its field must include the value once the cell is
//! *committed*: when other code may read it, or the state loses track of it. So the invariant need not
//! hold while one object is being changed (Su, Navas, Gurfinkel and Garcia-Contreras, 2025).

use cfa::{IntTy, Scope};
use itertools::Itertools;
use numeric::Interval;
use smallvec::SmallVec;

use crate::flags::{FieldId, Flags};
use crate::form::Form;
use crate::heap::{Heap, Source};
use crate::hull::Values;
use crate::numbers::{HUGE, Infeasible};
use crate::state::{Cell, ObjectIndex, Provenance, Sharing, State, Value, worst};
use crate::targets::{Offsets, Place};
use crate::unpacking::Location;

/// The most cells of a state.
const MAX_CELLS: usize = 48;

pub(crate) type Places = SmallVec<[Place; 2]>;

impl State {
    /// The places of a valid access at a distance from the anchor of an object.
    pub(crate) fn places(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
        bytes: i64,
    ) -> Places {
        let data = self.object(object);
        let (delta, mut places) = (self.offsets(offset), Places::new());
        let absolute = match data.before.as_constant() {
            Some(_) => Interval::TOP,
            None => {
                data.before.plus(1, offset).map_or(Interval::TOP, |sum| self.numbers.bounds(&sum))
            }
        };
        let mut rest = None;
        for index in 0..heap.sets.get(data.targets).len() {
            let target = heap.sets.get(data.targets)[index];
            if (target.offsets.stride, delta.stride) == (0, 0)
                && let Ok(at @ 0..) = i64::try_from(target.offsets.phase + delta.phase)
            {
                places.push(Place::scalar(target.class, at, bytes));
                continue;
            }
            let rest =
                *rest.get_or_insert_with(|| self.least_room(object, offset).max(bytes.into()));
            let inside = Interval::at_most(heap.size(target.class).high - rest);
            let offsets = target.offsets.plus(delta).within(inside.meet(absolute));
            places.extend(offsets.and_then(|offsets| Place::at(target.class, offsets, bytes)));
        }
        places
    }

    /// The fewest bytes of an object that lie at or after a distance from its anchor.
    pub(crate) fn least_room(&self, object: ObjectIndex, offset: &Form) -> i128 {
        let excess = offset.minus(&self.object(object).room);
        excess.map_or(-HUGE, |excess| -self.numbers.upper(&excess, 2, i128::MIN))
    }

    pub(crate) fn places_of(&self, heap: &mut Heap, cell: &Cell) -> Places {
        self.places(heap, cell.object, &cell.offset, cell.value.bytes())
    }

    /// Whether the anchor of an object certainly has the one live object of its class.
    pub(crate) fn is_certain(&self, heap: &mut Heap, object: ObjectIndex) -> bool {
        let data = self.object(object);
        data.flags.is_empty()
            && !data.is_conditional
            && data.pending.is_none()
            && heap.sets.only_class(data.targets).is_some_and(|class| heap.is_single(class))
    }

    /// Whether an access to some places has one and the same bytes in all executions.
    fn is_strong(&self, heap: &mut Heap, object: ObjectIndex, places: &Places) -> bool {
        matches!(places[..], [place] if place.is_scalar()) && self.is_certain(heap, object)
    }

    /// Whether two objects of the state may be the same.
    pub(crate) fn may_alias(&self, heap: &Heap, one: ObjectIndex, other: ObjectIndex) -> bool {
        let (a, b) = (self.object(one), self.object(other));
        one == other
            || !a.is_private() && !b.is_private() && heap.sets.intersect(a.targets, b.targets)
    }

    /// Whether a cell may share bytes with a range of an object, which lies within `places`.
    pub(crate) fn overlaps(
        &self,
        heap: &mut Heap,
        cell: &Cell,
        object: ObjectIndex,
        (offset, bytes): (&Form, &Form),
        places: &[Place],
    ) -> bool {
        if cell.object == object
            && let Some(distance) = cell.offset.minus(offset)
        {
            let own = i128::from(cell.value.bytes());
            if let (Some(distance), Some(bytes)) = (distance.as_constant(), bytes.as_constant()) {
                return -own < distance && distance < bytes;
            }
            if self.numbers.entails(&distance.shifted(own))
                || self.numbers.is_at_most(bytes, &distance)
            {
                return false;
            }
        }
        self.may_alias(heap, cell.object, object)
            && self
                .places_of(heap, cell)
                .iter()
                .any(|own| places.iter().any(|it| it.overlaps(*own)))
    }

    /// Commits the dirty cells that a predicate selects.
    pub(crate) fn commit_cells(
        &mut self,
        heap: &mut Heap,
        mut is_selected: impl FnMut(&Self, &mut Heap, &Cell) -> bool,
    ) {
        for at in 0..self.cells.len() {
            if self.cells[at].is_dirty && is_selected(self, heap, &self.cells[at]) {
                self.commit(heap, at);
            }
        }
    }

    /// Commits and removes the cells that a predicate selects.
    pub(crate) fn evict_cells(
        &mut self,
        heap: &mut Heap,
        mut is_selected: impl FnMut(&Self, &mut Heap, &Cell) -> bool,
    ) {
        let mut at = 0;
        while at < self.cells.len() {
            if is_selected(self, heap, &self.cells[at]) {
                self.write_back(heap, at);
                self.cells.remove(at);
            } else {
                at += 1;
            }
        }
    }

    /// Removes the cells that hold 0 in the C library's own variables. Their flags say as much, and they
    /// would make up half of a state.
    pub(crate) fn evict_library_zeros(&mut self, heap: &mut Heap) {
        self.evict_cells(heap, |state, heap, cell| {
            let (class, offset) = (state.object(cell.object).declared, cell.offset.as_constant());
            let (Some(class), Some(offset), Some(0)) = (class, offset, cell.value.as_constant())
            else {
                return false;
            };
            match heap.class(class).declared().map(|object| &heap.module().objects[object.index()])
            {
                Some(object) => object.scope == Scope::Global && object.visible.is_none(),
                None => !heap.tables.is_users[Heap::variable_at(offset as i64).index()],
            }
        });
    }

    /// Prepares the removal of a cell: commits it, or else passes on what tests have found about it.
    pub(crate) fn write_back(&mut self, heap: &mut Heap, at: usize) {
        let cell = self.cells[at];
        if cell.is_dirty {
            return self.commit(heap, at);
        }
        if cell.offset.as_constant().is_none() || !self.is_certain(heap, cell.object) {
            return;
        }
        let [place] = self.places_of(heap, &cell)[..] else { return };
        let Some(field) = heap.known_field(place).filter(|_| place.is_scalar()) else { return };
        let value = self.resolved(cell.value);
        let excluded = match value.object {
            Some(_) => {
                let flags = self.pointer_flags(&value);
                if flags.intersects(Flags::UNDEFINED | Flags::WILD) {
                    return;
                }
                // A pointer that is computed from a number has no other flag.
                (Flags::ZERO | Flags::DANGLING | Flags::UNDEFINED) - flags
            }
            None => {
                let range =
                    self.numbers.range_with(&value.form, self.numbers.interval(&value.form));
                let range = range.wrapped(value.ty);
                if range.interval == Interval::constant(0) {
                    // It may have had any value before the test, which must still count as a write.
                    if !self.flags_of(heap, field).contains(Flags::ZERO) {
                        return;
                    }
                    Flags::all() - Flags::ZERO
                } else if range.excludes_zero {
                    Flags::ZERO
                } else {
                    return;
                }
            }
        };
        let flags = self.flags_of(heap, field);
        let is_unchecked =
            flags.intersects(Flags::WILD | Flags::UNDEFINED) && heap.has_relations(field);
        if flags.intersects(excluded) && !is_unchecked {
            // An arbitrary value that turns out to be 0 may be the only trace of a caller's write.
            let was_written = self.changes.set.get(field).intersects(Flags::WRITTEN)
                || (flags & excluded).intersects(Flags::WILD | Flags::UNDEFINED);
            self.changes.remove(field, excluded);
            if was_written {
                // Callers must still see that the field has changed.
                self.changes.add(field, flags - excluded);
            }
        }
    }

    /// Makes the invariants of the fields of a dirty cell include its value.
    pub(crate) fn commit(&mut self, heap: &mut Heap, at: usize) {
        let cell = self.cells[at];
        self.settle_if_single(heap, cell.object);
        if let Some(object) = cell.value.object {
            self.publish(heap, object);
        }
        let mut values = self.abstracted(heap, &cell.value);
        self.cells[at].is_dirty = false;
        if let Some(pending) = &mut self.object_mut(cell.object).pending {
            pending.has_spilled = true;
        }
        let places = self.places_of(heap, &cell);
        let is_strong = self.is_strong(heap, cell.object, &places);
        let is_constant = cell.value.form.as_constant().is_some();
        let mut is_computed = cell.value.form.as_symbol().is_none() && !is_constant;
        let mut cause = cell.provenance.cause;
        if let Some(object) = cell.value.object.map(|object| *self.object(object)) {
            cause = object.provenance.cause.filter(|_| !worst(values.flags).is_empty()).or(cause);
            is_computed |= cell.value.form != Form::ZERO && object.declared.is_none();
            let is_source = |place: &Place| heap.known_field(*place) == object.provenance.field;
            if let Some(step) = cell.value.form.as_constant().filter(|&step| step != 0)
                && object.provenance.field.is_some()
                && places.iter().any(is_source)
            {
                // A cursor that has advanced will do so again.
                let steps = Offsets::new(
                    Interval::new(0, step).join(Interval::new(step, 0)),
                    step.abs(),
                    0,
                );
                values.hull.targets = heap.sets.moved(object.targets, steps.expect("it has 0"));
            }
        } else {
            is_computed |=
                cell.value.form.as_constant().is_none() && cell.provenance.field.is_none();
        }
        let is_literal =
            cell.value.object.is_none_or(|object| self.object(object).declared.is_some());
        let source = match (is_computed, is_constant && is_literal) {
            (true, _) => Source::Computed,
            (false, true) => Source::Constant,
            (false, false) => Source::Copy,
        };
        let how = Write { is_strong, source, store: cell.provenance.cause, cause };
        self.guess_relations(heap, &cell, &places);
        for place in places {
            self.write(heap, &cell, place, &values, how);
        }
    }

    /// Updates the flags and the invariants of the fields that overlap a place of a cell.
    fn write(&mut self, heap: &mut Heap, cell: &Cell, place: Place, values: &Values, how: Write) {
        if heap.class(place.class).is_fixed {
            // Only an initialiser gets here, whose effect is not among the fixed contents.
            heap.has_given_up |= heap.tables.startup.contains(heap.edge.index());
            return;
        }
        for field in heap.fields_over(place) {
            let own = heap.field(field).place;
            if own.is_aligned_with(place) {
                self.update(
                    heap,
                    field,
                    values,
                    Write { is_strong: how.is_strong && own.is_scalar(), ..how },
                );
                self.check_commit(heap, field, cell);
                continue;
            }
            let is_covered =
                place.is_scalar() && place.first <= own.first && own.end() <= place.end();
            let is_zero = values.flags == Flags::ZERO;
            let parts = if is_zero && (is_covered || own.bytes == 1) {
                *values
            } else if is_zero
                && (Flags::ZERO | Flags::UNDEFINED).contains(self.flags_of(heap, field))
            {
                // It stays indeterminate until its last byte is written.
                *values
            } else {
                values.fragmented(&mut heap.sets)
            };
            self.update(
                heap,
                field,
                &parts,
                Write { is_strong: how.is_strong && is_covered, ..how },
            );
            self.check_write(heap, field, &parts, self.object(cell.object).pending, |_| false);
        }
    }

    /// Lets one field have some values. Unless they are arbitrary, the caller must check its relations.
    pub(crate) fn update(&mut self, heap: &mut Heap, field: FieldId, values: &Values, how: Write) {
        heap.note_use(field);
        heap.note_cause(field, values.flags, how.cause);
        heap.extend(field, &values.hull, how.source, how.store.unwrap_or(heap.edge));
        if how.is_strong {
            self.changes.assign(field, values.flags);
        } else {
            self.changes.add(field, values.flags);
        }
    }

    /// Lets other pointers refer to an object.
    pub(crate) fn publish(&mut self, heap: &mut Heap, object: ObjectIndex) {
        if self.object(object).is_private() {
            self.settle(heap, object);
            self.object_mut(object).sharing = Sharing::Young;
        }
    }

    /// Sets the flags that the pending contents of an object give to its fields.
    pub(crate) fn settle(&mut self, heap: &mut Heap, object: ObjectIndex) {
        let Some(pending) = self.object_mut(object).pending.take() else { return };
        let data = *self.object(object);
        // A dirty cell hides the pending contents, even if it has been committed before.
        for cell in self.cells.iter_mut().filter(|cell| cell.object == object) {
            cell.is_dirty |= cell.offset.as_constant().is_some();
        }
        let own = self.cells.iter().filter(|cell| cell.object == object && cell.is_dirty);
        let offset = |cell: &Cell| {
            Some((data.before.plus(1, &cell.offset)?.as_constant()?, cell.value.bytes()))
        };
        let covered = Vec::from_iter(own.filter_map(offset));
        let classes = heap.sets.get(data.targets).iter().map(|target| target.class).dedup();
        for class in Vec::from_iter(classes) {
            let is_single = heap.is_single(class);
            if is_single {
                self.supersede(heap, class, object);
            }
            let how = Write {
                is_strong: is_single && !pending.has_spilled,
                cause: data.provenance.cause,
                ..Write::WEAK
            };
            for field in heap.fields_of(class) {
                let place = heap.field(field).place;
                let covers = |&(start, bytes): &(i128, i64)| {
                    start <= place.first.into()
                        && i128::from(place.end()) <= start + i128::from(bytes)
                };
                let values = if covered.iter().any(covers) {
                    Values::NONE
                } else {
                    Values::only(pending.flags)
                };
                self.update(heap, field, &values, how);
                // The other fields are checked when they are committed.
                self.check_write(heap, field, &values, None, |_| true);
            }
        }
    }

    /// The values that the flags and the invariant allow at a place.
    pub(crate) fn values_at(&self, heap: &mut Heap, place: Place) -> (Values, Option<FieldId>) {
        if heap.class(place.class).is_fixed {
            return (heap.fixed_values(place), None);
        }
        let field = heap.field_at(place);
        let mut flags = self.flags_of(heap, field);
        if heap.class(place.class).is_vector {
            flags |=
                if place.bytes * 8 == heap.word.bits.into() { Flags::ZERO } else { Flags::NUMBER };
        }
        (Values { flags, hull: heap.hull(field) }, Some(field))
    }

    pub(crate) fn find_cell(
        &self,
        object: ObjectIndex,
        offset: &Form,
        bytes: i64,
    ) -> Option<usize> {
        let is_same = |cell: &Cell| {
            cell.object == object && cell.offset == *offset && cell.value.bytes() == bytes
        };
        self.cells.iter().rposition(is_same)
    }

    /// The value at a valid distance from the anchor of an object.
    pub(crate) fn load(
        &mut self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: Form,
        ty: IntTy,
        is_pointer: bool,
    ) -> Result<Value, Infeasible> {
        let (offset, bytes) = (self.numbers.folded(&offset), i64::from(ty.bits.div_ceil(8)));
        let location = Location { object, offset, bytes };
        if self.object(object).pending.is_none() && self.may_have_relations(heap, object) {
            self.places(heap, object, &offset, bytes).into_iter().for_each(|it| heap.note_name(it));
            self.unpack(heap, location)?;
        }
        if let Some(at) = self.find_cell(object, &offset, bytes) {
            let value = self.cells[at].value;
            if let Some(loaded) = value.object {
                self.object_mut(loaded).is_conditional = false;
            }
            self.refresh(heap, self.cells[at]);
            return Ok(Value { ty, ..self.resolved(value) });
        }
        let cell = self.fetch(heap, location, ty, is_pointer)?;
        if !self.object(object).flags.intersects(Flags::WILD) && cell.value.as_constant().is_none()
        {
            self.add_cell(heap, cell);
        }
        self.locate_nonzero(heap, &cell)?;
        Ok(cell.value)
    }

    /// Restores from the invariants of its fields what joins have lost about a clean cell: the range of a
    /// number, or the end of a string.
    fn refresh(&mut self, heap: &mut Heap, cell: Cell) {
        let (holder, value) = (self.object(cell.object), cell.value);
        let is_vague = match value.object {
            Some(object) => self
                .object(object)
                .terminator
                .is_some_and(|end| !self.numbers.is_at_most(&value.form, &end)),
            None => {
                value.ty.bits >= 32
                    && self.numbers.interval(&value.form).abs().high >= i32::MAX.into()
            }
        };
        if cell.is_dirty || !is_vague || !holder.flags.is_empty() || holder.pending.is_some() {
            return;
        }
        let mut values = Values::NONE;
        for place in self.places_of(heap, &cell) {
            values = values.join(&self.values_at(heap, place).0, &mut heap.sets);
        }
        if values.flags.intersects(Flags::UNDEFINED | Flags::WILD)
            || !values.flags.contains(Flags::VALUE)
        {
            return;
        }
        match (value.object, values.hull.numbers) {
            (Some(object), None) if !values.flags.contains(Flags::UNTERMINATED) => {
                let length = self.numbers.any_in(Interval::new(0, HUGE));
                self.object_mut(object).terminator = value.form.plus(1, &length);
            }
            (None, Some(range))
                if values.hull.targets.is_empty()
                    && self.numbers.interval(&value.form).fits(value.ty) =>
            {
                let range = range.wrapped(value.ty).interval.join(Interval::constant(0));
                self.numbers.learn(Some(value.form), range);
            }
            _ => {}
        }
    }

    /// A clean cell for a valid location that has none, by the invariants of its fields.
    pub(crate) fn fetch(
        &mut self,
        heap: &mut Heap,
        Location { object, offset, bytes }: Location,
        ty: IntTy,
        is_pointer: bool,
    ) -> Result<Cell, Infeasible> {
        let places = self.places(heap, object, &offset, bytes);
        let wild = self.object(object).flags & Flags::WILD;
        let extent = Form::constant(bytes.into());
        self.commit_cells(heap, |state, heap, cell| {
            !wild.is_empty() || state.overlaps(heap, cell, object, (&offset, &extent), &places)
        });
        // One of those commits may have superseded it.
        self.note_access(heap, object);
        let mut values = Values::only(wild);
        heap.note_wild_read(wild);
        let pending = self.object(object).pending;
        let mut provenance =
            Provenance { field: None, cause: self.object(object).provenance.cause };
        values.flags |= pending.map_or(Flags::empty(), |pending| pending.flags);
        for &place in places.iter().filter(|_| pending.is_none_or(|pending| pending.has_spilled)) {
            let (mut own, field) = self.values_at(heap, place);
            if let Some(field) = field.filter(|_| heap.class(place.class).is_vector)
                && self.precedes_last_word(heap, object, (&offset, &extent))
            {
                own.flags = self.flags_of(heap, field);
            }
            let before = worst(values.flags);
            values = values.join(&own, &mut heap.sets);
            provenance.field = field;
            if worst(values.flags) != before {
                provenance.cause = field.and_then(|field| heap.cause(field, worst(values.flags)));
            }
        }
        let value = self.instance(heap, values, ty, is_pointer)?;
        if let Some(loaded) = value.object.filter(|&loaded| self.object(loaded).declared.is_none())
        {
            self.object_mut(loaded).provenance = provenance;
        }
        Ok(Cell { object, offset, value, is_dirty: false, provenance })
    }

    pub(crate) fn add_cell(&mut self, heap: &mut Heap, cell: Cell) {
        if self.cells.len() >= MAX_CELLS {
            let is_dispensable =
                |cell: &Cell| !cell.is_dirty || self.object(cell.object).pending.is_none();
            if let Some(oldest) = self.cells.iter().position(is_dispensable) {
                self.write_back(heap, oldest);
                self.cells.remove(oldest);
            }
        }
        self.cells.push(cell);
    }

    /// Writes a value at a valid distance from the anchor of an object.
    pub(crate) fn store(
        &mut self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: Form,
        value: Value,
    ) -> Result<(), Infeasible> {
        let (offset, bytes) = (self.numbers.folded(&offset), value.bytes());
        self.unpack(heap, Location { object, offset, bytes })?;
        let places = self.places(heap, object, &offset, bytes);
        let extent = Form::constant(bytes.into());
        let old = self.find_cell(object, &offset, bytes).map(|at| self.cells.remove(at));
        self.evict_cells(heap, |state, heap, cell| {
            state.overlaps(heap, cell, object, (&offset, &extent), &places)
        });
        let is_zero =
            self.numbers.interval(&value.form) == Interval::constant(0) && value.object.is_none();
        let was_nonzero = old.is_some_and(|old| self.is_nonzero_character(&old.value));
        let spares_zeros = is_zero || was_nonzero;
        // The rest of a string that is split in two is still read.
        let is_split = was_nonzero && self.object(object).terminator.is_some();
        self.overwrite_sentinel(heap, object, (&offset, &extent), &places);
        if !spares_zeros {
            self.overwrite_terminators(heap, object, (&offset, &extent), &places);
        }
        let wild = self.object(object).flags & Flags::WILD;
        // A copy of a field's own value cannot make its invariant grow for ever.
        let source = self.cells.iter().find(|cell| cell.value == value && !cell.is_dirty);
        let field = source.and_then(|cell| cell.provenance.field);
        let provenance = Provenance { field, cause: Some(heap.users_edge) };
        self.add_cell(heap, Cell { object, offset, value, is_dirty: true, provenance });
        let last = self.cells.len() - 1;
        let is_fixed = places.iter().any(|place| heap.class(place.class).is_fixed);
        let is_indeterminate = value.object.map(|it| self.object(it)).is_some_and(|it| {
            it.targets.is_empty()
                && (it.flags == Flags::UNDEFINED || it.flags.contains(Flags::FOREIGN))
        });
        if is_indeterminate && wild.is_empty() && self.object(object).pending.is_none() {
            // As a flag it is forgotten after the next store, whereas a join would make it any number.
            self.commit(heap, last);
            self.cells.remove(last);
        } else if offset.as_constant().is_none() || !wild.is_empty() || is_fixed {
            self.commit(heap, last);
        } else if self.is_strong(heap, object, &places) {
            self.update_flags(heap, places[0], &value);
        }
        if !wild.is_empty() {
            self.as_number(heap, value);
            self.cells.retain(|cell| cell.object != object);
            self.clobber_exposed(heap, wild);
        } else if is_zero && bytes == 1 && !is_split {
            self.found_terminator(heap, object, offset);
        }
        Ok(())
    }

    /// Anticipates the strong update of the flags that the commit of a cell will make, so that the
    /// entries of callees do not get the old ones.
    fn update_flags(&mut self, heap: &mut Heap, place: Place, value: &Value) {
        let field = heap.field_at(place);
        let flags = self.abstracted(heap, value).flags;
        heap.note_use(field);
        self.changes.assign(field, flags);
    }
}

/// How a field is updated.
#[derive(Clone, Copy)]
pub(crate) struct Write {
    /// Whether it loses its earlier values.
    pub(crate) is_strong: bool,
    pub(crate) source: Source,
    /// The edge that has written the values, if not the current one.
    pub(crate) store: Option<cfa::EdgeId>,
    /// The edge to blame for its flags, if not the current one.
    pub(crate) cause: Option<cfa::EdgeId>,
}

impl Write {
    pub(crate) const WEAK: Self =
        Self { is_strong: false, source: Source::Copy, store: None, cause: None };
}
