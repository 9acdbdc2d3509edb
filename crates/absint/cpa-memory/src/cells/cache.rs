// SPDX-License-Identifier: Apache-2.0
//! Loads and stores, through a write-back cache of cells.
//!
//! A store only makes a dirty cell. The invariant of its field must include the value once the cell is
//! *committed*: when other code may read it, or the state loses track of it. So the invariant need not
//! hold while one object is being changed (Su, Navas, Gurfinkel and Garcia-Contreras, 2025).

use std::cell::LazyCell;

use cfa::{IntTy, Scope};
use cpa_core::domain::Detail;
use mem_invariants::Heap;
use mem_numbers::{Form, HUGE, Infeasible, Range, Symbol};
use mem_values::{Class, FieldId, Flags, Offsets, Place, Values};
use numeric::Interval;
use smallvec::SmallVec;

use crate::cells::{Block, array_at};
use crate::facts::{Fact, Facts, Overwrite, Ownership, Relations, Segments, Shapes, Written};
use crate::state::{
    Cell, Object, ObjectIndex, Provenance, Sharing, State, Value, uninitialised, worst,
};

/// The maximum number of memory cells that a state caches.
const MAX_CELLS: usize = 48;
/// The maximum number of memory cells of a state in the passes that tell modes apart.
const MAX_DETAILED_CELLS: usize = 128;
/// The maximum length of an inner array, such as `marks` in `table[i].marks[j]`, that a place
/// describes as a run of elements.
const MAX_RUN: i64 = 1 << 16;

/// Places in the order of their classes.
pub(crate) type Places = SmallVec<Place, 2>;

/// Some bytes at a distance from the anchor of an object.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Location {
    pub(crate) object: ObjectIndex,
    pub(crate) offset: Form,
    pub(crate) bytes: i64,
}

impl Location {
    pub(crate) fn block(&self) -> Block {
        Block {
            object: self.object,
            offset: self.offset,
            length: Form::constant(self.bytes.into()),
        }
    }
}

impl Cell {
    pub(crate) fn clean(object: ObjectIndex, offset: Form, value: Value) -> Self {
        Self {
            object,
            offset,
            value,
            is_dirty: false,
            is_plain_data: false,
            provenance: Provenance::default(),
        }
    }

    pub(crate) fn location(&self) -> Location {
        Location { object: self.object, offset: self.offset, bytes: self.value.bytes() }
    }
}

impl State {
    /// The places, in the classes that `object` may belong to, that a valid access of `bytes` bytes
    /// at `offset` from its anchor may touch.
    pub(crate) fn places(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
        bytes: i64,
    ) -> Places {
        let data = self.object(object);
        let mut places = Places::new();
        // Most accesses are those of global variables.
        if let (Some(Class::GLOBALS), Some(at)) = (data.declared, offset.as_constant()) {
            places.push(Place::scalar(Class::GLOBALS, at as i64, bytes));
            return places;
        }
        let delta = self.offsets(offset);
        // These are costly, and not needed for constant offsets.
        let bounds = LazyCell::new(|| {
            let sum = data.before.plus(1, offset).filter(|_| data.before.as_constant().is_none());
            let absolute = sum.map_or(Interval::TOP, |sum| self.numbers.bounds(&sum));
            (absolute, self.least_room(object, offset).max(bytes.into()))
        });
        let runs = LazyCell::new(|| self.runs(offset, bytes));
        let count = heap.sets.get(data.targets).len();
        steps::charge(crate::TARGET_COST, count);
        places.reserve(count);
        for index in 0..count {
            let target = heap.sets.get(data.targets)[index];
            if (target.offsets.stride, delta.stride) == (0, 0)
                && let Ok(at @ 0..) = i64::try_from(target.offsets.phase + delta.phase)
            {
                places.push(Place::scalar(target.class, at, bytes));
                continue;
            }
            let (absolute, rest) = *bounds;
            let inside = Interval::at_most(heap.size(target.class).high - rest);
            let valid = inside.meet(absolute).meet(Interval::NATURAL);
            let offsets = target.offsets.plus(delta).within(valid);
            let mut place = offsets.and_then(|offsets| Place::at(target.class, offsets, bytes));
            if let Some((distances, run)) = *runs
                && place.is_some_and(|place| !place.is_scalar())
            {
                let earlier = Interval::new(i128::from((1 - run) * bytes), 0);
                let starts = target.offsets.plus(distances).within(valid + earlier);
                let exact = starts.and_then(|it| Place::of_runs(target.class, it, bytes, run));
                place = exact.filter(|exact| exact.run > 1).or(place);
            }
            places.extend(place);
        }
        places
    }

    /// Splits an offset such as `40 * i + 16 + j`, where `j` selects an element of `bytes` bytes.
    /// Returns the offsets for the least `j`, and the number of values of `j`.
    fn runs(&self, offset: &Form, bytes: i64) -> Option<(Offsets, i64)> {
        let is_index = |term: &&(Symbol, i32)| i64::from(term.1.abs()) == bytes;
        let terms = offset.terms().iter().filter(is_index);
        let mut terms = terms.map(|&(symbol, coefficient)| Form::term(symbol, coefficient));
        let index = terms.try_fold(Form::ZERO, |sum, term| sum.plus(1, &term))?;
        let Interval { low, high } = self.numbers.interval(&index);
        let run = i64::try_from((high - low) / i128::from(bytes.max(1)) + 1).ok();
        let run = run.filter(|run| (2..=MAX_RUN).contains(run))?;
        Some((self.offsets(&offset.minus(&index)?.shifted(low)), run))
    }

    /// A lower bound of the bytes of `object` that remain at the distance `offset` from its anchor.
    pub(crate) fn least_room(&self, object: ObjectIndex, offset: &Form) -> i128 {
        let excess = offset.minus(&self.object(object).room);
        excess.map_or(-HUGE, |excess| -self.numbers.greatest(&excess))
    }

    pub(crate) fn places_of(&self, heap: &mut Heap, cell: &Cell) -> Places {
        self.places(heap, cell.object, &cell.offset, cell.value.bytes())
    }

    /// Whether the anchor of `object` certainly points into the only live object of its class.
    pub(crate) fn is_certain(&self, heap: &mut Heap, object: ObjectIndex) -> bool {
        let data = self.object(object);
        data.flags.is_empty()
            && !data.is_conditional
            && data.pending.is_none()
            && heap.sets.only_class(data.targets).is_some_and(|class| heap.is_single(class))
    }

    /// Whether an access to `places` touches the same bytes in all executions, which permits a
    /// strong update.
    pub(crate) fn is_strong(&self, heap: &mut Heap, object: ObjectIndex, places: &Places) -> bool {
        matches!(places[..], [place] if place.is_scalar()) && self.is_certain(heap, object)
    }

    /// Whether two objects of the state may be the same.
    pub(crate) fn may_alias(&self, heap: &Heap, one: ObjectIndex, other: ObjectIndex) -> bool {
        let (a, b) = (self.object(one), self.object(other));
        if one == other || a.is_private() || b.is_private() {
            return one == other;
        }
        if !heap.has_fields()
            && [(one, other), (other, one)].into_iter().any(|(unknown, named)| {
                self.is_anonymous(heap, unknown) && self.is_only_named(heap, named)
            })
        {
            return false;
        }
        let is_younger =
            |young: &Object, old| young.sharing == Sharing::Young && self.is_argument(old);
        heap.sets.intersect(a.targets, b.targets)
            && !Ownership::are_distinct(heap, a, b)
            && !is_younger(a, other)
            && !is_younger(b, one)
    }

    /// Whether `cell` may overlap the `bytes` bytes at `offset` from the anchor of `object`.
    /// `places` must cover that range.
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
            && self.places_of(heap, cell).iter().any(|own| own.overlapped(places).next().is_some())
    }

    /// Whether a dirty cell may overlap the clean `cell`. The invariant of the field then says
    /// nothing about `cell`.
    pub(crate) fn may_be_covered(&self, heap: &mut Heap, cell: &Cell) -> bool {
        let (places, extent) =
            (self.places_of(heap, cell), Form::constant(cell.value.bytes().into()));
        self.cells.iter().any(|other| {
            other.is_dirty
                && self.overlaps(heap, other, cell.object, (&cell.offset, &extent), &places)
        })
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

    /// Removes the cells of the C library's own variables that say no more than their fields do.
    /// Such cells would otherwise make up half of a state.
    pub(crate) fn evict_library_cells(&mut self, heap: &mut Heap) {
        self.evict_cells(heap, |state, heap, cell| {
            let (Some(class), Some(offset)) =
                (state.object(cell.object).declared, cell.offset.as_constant())
            else {
                return false;
            };
            let is_librarys = match heap
                .class(class)
                .declared()
                .map(|object| &heap.module().objects[object.index()])
            {
                Some(object) => object.scope == Scope::Global && object.visible.is_none(),
                None => !heap.tables.is_users[Heap::variable_at(offset as i64).index()],
            };
            let value = cell.value;
            is_librarys
                && !state.identifies_thread(heap, cell)
                && match value.object {
                    Some(object) => state.object(object).declared.is_some(),
                    None => {
                        let range = state.numbers.interval(&value.form);
                        let is_free =
                            value.form.as_symbol().is_some_and(|it| !state.numbers.is_related(it));
                        range == Interval::constant(0)
                            || is_free && Interval::of_type(value.ty).leq(range)
                    }
                }
        });
    }

    /// Removes the clean cells of bytes that may have any value and occur nowhere else, such as those
    /// of a header that has been read.
    pub(crate) fn remove_vacuous_cells(&mut self) {
        let mut uses = vec![0; self.numbers.ranges.len()];
        self.visit_values(|value| {
            value.form.terms().iter().for_each(|term| uses[term.0.index()] += 1)
        });
        let numbers = &self.numbers;
        self.cells.retain(|cell| {
            let is_free = |symbol: Symbol| {
                uses[symbol.index()] == 1
                    && !numbers.is_related(symbol)
                    && numbers.ranges[symbol.index()]
                        == Range::new(Interval::of_type(cell.value.ty))
            };
            cell.is_dirty
                || cell.value.bytes() > 1
                || !cell.value.form.as_symbol().is_some_and(is_free)
        });
    }

    /// Prepares the removal of the cell at index `at`: commits a dirty cell, and passes on what
    /// tests have revealed about a clean one.
    pub(crate) fn write_back(&mut self, heap: &mut Heap, at: usize) {
        let cell = self.cells[at];
        if cell.is_dirty {
            return self.commit(heap, at);
        }
        if !heap.has_fields()
            || cell.offset.as_constant().is_none()
            || !self.is_certain(heap, cell.object)
        {
            return;
        }
        let [place] = self.places_of(heap, &cell)[..] else { return };
        let Some(field) = heap.known_field(place).filter(|_| place.is_scalar()) else { return };
        let value = self.resolved(cell.value);
        let excluded = match value.object {
            Some(object) => {
                let mut flags = self.pointer_flags(&value);
                flags.set(Flags::UNTERMINATED, !self.is_known_terminated(object, &value.form));
                if flags.intersects(Flags::UNDEFINED | Flags::WILD) {
                    return;
                }
                // A pointer that is computed from a number has no other flag.
                (Flags::ZERO | Flags::DANGLING | Flags::UNDEFINED | Flags::UNTERMINATED) - flags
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
                    Flags::all() - Flags::ZERO - Flags::UNINITIALISED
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
            let was_written = heap.set_since_entry(&self.changes, field).intersects(Flags::WRITTEN)
                || (flags & excluded).intersects(Flags::WILD | Flags::UNDEFINED);
            self.changes.remove(field, excluded);
            if was_written {
                // Callers must still see that the field has changed.
                self.changes.add(field, flags - excluded);
            }
        }
    }

    /// The values that the flags and the invariant allow at `place`, regardless of cells, and the
    /// field that covers `place`. A class with fixed contents has no field.
    pub(crate) fn values_at(&self, heap: &mut Heap, place: Place) -> (Values, Option<FieldId>) {
        if heap.class(place.class).is_fixed {
            return (heap.fixed_values(place), None);
        }
        if !heap.has_fields() {
            return (Values::only(Flags::NUMBER | Flags::ZERO | uninitialised(heap)), None);
        }
        let field = heap.field_at(place);
        let mut flags = self.flags_of(heap, field);
        if heap.class(place.class).is_vector {
            flags |=
                if place.bytes * 8 == heap.word.bits.into() { Flags::ZERO } else { Flags::NUMBER };
        }
        if heap.is_unchanged_table(field) && !heap.fixed_values(place).flags.contains(Flags::ZERO) {
            flags -= Flags::ZERO;
        }
        (Values { flags, hull: heap.hull(field) }, Some(field))
    }

    /// The flags of the `bytes` bytes at `offset` in `object`, unless a dirty cell or a range covers them.
    pub(crate) fn flags_without_cells(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
        bytes: i64,
    ) -> Flags {
        let pending = self.object(object).pending;
        let mut flags = pending.map_or(Flags::empty(), |pending| pending.flags);
        if pending.is_none_or(|pending| pending.has_spilled) {
            for place in self.places(heap, object, offset, bytes) {
                flags |= self.values_at(heap, place).0.flags;
            }
        }
        flags
    }

    /// The values that the flags and the invariants allow for a cell.
    pub(crate) fn values_of(&self, heap: &mut Heap, cell: &Cell) -> Values {
        let mut values = Values::NONE;
        for place in self.places_of(heap, cell) {
            values = values.join(&self.values_at(heap, place).0, &mut heap.sets);
        }
        values
    }

    pub(crate) fn find_cell(
        &self,
        object: ObjectIndex,
        offset: &Form,
        bytes: i64,
    ) -> Option<usize> {
        // Unfolding a range may reveal that the offset of its new cell is constant.
        let has_ranges = Shapes::has_folded(self, &mut |_| true);
        let is_same = |cell: &Cell| {
            cell.object == object
                && cell.value.bytes() == bytes
                && (cell.offset == *offset
                    || has_ranges && self.numbers.folded(&cell.offset) == *offset)
        };
        self.cells.iter().rposition(is_same)
    }

    /// Reads a value of type `ty` at `offset` from the anchor of `object`, from a cell or else from
    /// the field invariants. The access must have been checked. `is_pointer` says whether a pointer
    /// is expected.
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
        self.announce_use(heap, location);
        self.forget_if_shared(heap, object);
        Relations::before_access(self, heap, location, false)?;
        if is_pointer
            && let Some(at) = self.cell_at(location)
            && !self.cells[at].is_dirty
            && self.is_any_word(heap, &self.cells[at].value)
        {
            // An earlier load as a number has lost what the fields say about the pointer.
            self.cells.remove(at);
        }
        if let Some(at) = self.find_cell(object, &offset, bytes) {
            let mut value = self.cells[at].value;
            value.is_initialised = value.is_initialised || self.is_in_prefix(&location.block());
            if let Some(loaded) = value.object {
                self.object_mut(loaded).is_conditional = false;
            }
            self.refresh(heap, self.cells[at]);
            return Ok(Value { ty, ..self.resolved(value) });
        }
        let cell = self.fetch(heap, location, ty, is_pointer)?;
        if !self.object(object).flags.intersects(Flags::WILD)
            && (cell.value.as_constant().is_none() || heap.detail >= Detail::Modes)
        {
            self.add_cell(heap, cell);
        }
        Facts::on_cell_known(self, heap, &cell)?;
        Ok(cell.value)
    }

    /// Restores from the invariants of its fields what joins have lost about a clean cell: the range of a
    /// number, that a pointer is terminated, or that an object is live.
    fn refresh(&mut self, heap: &mut Heap, cell: Cell) {
        let (holder, value) = (self.object(cell.object), cell.value);
        let is_vague = match value.object {
            Some(object) => {
                let data = self.object(object);
                let may_be_string = data.terminator().is_some()
                    || data.declared.is_none() && data.room.as_constant().is_none();
                data.flags.contains(Flags::DANGLING)
                    || may_be_string && !self.is_known_terminated(object, &value.form)
            }
            None => {
                value.ty.bits >= 32
                    && self.numbers.interval(&value.form).abs().high >= i32::MAX.into()
            }
        };
        if !heap.has_fields()
            || cell.is_dirty
            || !is_vague
            || !holder.flags.is_empty()
            || holder.pending.is_some()
        {
            return;
        }
        if self.may_be_covered(heap, &cell) {
            return;
        }
        let values = self.values_of(heap, &cell);
        if values.flags.intersects(Flags::UNDEFINED | Flags::WILD)
            || !values.flags.contains(Flags::VALUE)
        {
            return;
        }
        if let Some(object) = value.object.filter(|_| !values.flags.contains(Flags::DANGLING)) {
            self.object_mut(object).flags -= Flags::DANGLING;
        }
        let is_terminated = |object| self.is_known_terminated(object, &value.form);
        match (value.object, values.hull.numbers) {
            (Some(object), None)
                if !values.flags.contains(Flags::UNTERMINATED) && !is_terminated(object) =>
            {
                self.add_terminated(object, value.form);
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

    /// Creates a clean cell for a valid `location` that has no cell, with a value from the
    /// invariants of its fields.
    pub(crate) fn fetch(
        &mut self,
        heap: &mut Heap,
        location @ Location { object, offset, bytes }: Location,
        ty: IntTy,
        is_pointer: bool,
    ) -> Result<Cell, Infeasible> {
        let wild = self.object(object).flags & Flags::WILD;
        if !heap.has_fields()
            && (!wild.is_empty() || self.has_class(heap, object, |class| !class.is_fixed))
        {
            let is_pointer = is_pointer && ty.bits == heap.word.bits;
            let value =
                if is_pointer { self.anonymous_pointer(heap, ty) } else { self.any_number(ty) };
            return Ok(Cell::clean(object, offset, value));
        }
        let places = self.places(heap, object, &offset, bytes);
        let extent = Form::constant(bytes.into());
        Shapes::before_fetch(self, heap, location.block());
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
            if let Some(field) = field {
                Facts::narrow_field(self, heap, location, place, field, &mut own);
            }
            let before = worst(values.flags);
            values = values.join(&own, &mut heap.sets);
            provenance.field = field;
            if worst(values.flags) != before {
                provenance.cause = field.and_then(|field| heap.cause(field, worst(values.flags)));
            }
        }
        Segments::narrow(self, heap, location, &mut values);
        let is_initialised = heap.tables.checks_initialisation
            && wild.is_empty()
            && (!values.flags.contains(Flags::UNINITIALISED)
                || self.is_in_prefix(&location.block()));
        if let Some(value) = self.part_of_cell(location, ty) {
            let value = Value { is_initialised, ..value };
            return Ok(Cell { provenance, ..Cell::clean(object, offset, value) });
        }
        let value = Value { is_initialised, ..self.instance(heap, values, ty, is_pointer)? };
        if let Some(loaded) = value.object.filter(|&loaded| self.object(loaded).declared.is_none())
        {
            self.object_mut(loaded).provenance = provenance;
        }
        Ok(Cell { provenance, ..Cell::clean(object, offset, value) })
    }

    /// The value of type `ty` at `location`, if that is a part of a larger cell that holds a number, as a
    /// bit-field may be.
    fn part_of_cell(&mut self, location: Location, ty: IntTy) -> Option<Value> {
        let (whole, distance) = self.cells.iter().rev().find_map(|cell| {
            let slack = i128::from(cell.value.bytes() - location.bytes);
            if cell.object != location.object || slack <= 0 || cell.value.object.is_some() {
                return None;
            }
            let distance = location.offset.minus(&cell.offset)?.as_constant()?;
            (0..=slack).contains(&distance).then_some((cell.value, distance))
        })?;
        let unsigned = IntTy { signed: false, ..whole.ty };
        let shifted =
            self.arithmetic(cfa::BinOp::Shr, unsigned, whole.form, Form::constant(8 * distance));
        Some(Value::number(self.reduced(shifted, ty), ty))
    }

    /// Loads the cells that `other` has at fixed places of single objects and this state lacks, so that
    /// a join of both keeps them. A counter in a structure that `memset` has cleared needs this.
    pub(crate) fn adopt_cells(&mut self, heap: &mut Heap, other: &Self) {
        for cell in &other.cells {
            let Some(place) = other.only_place(heap, cell.location()) else { continue };
            if !cell.is_dirty && cell.value.bytes() == 1 && cell.value.as_constant().is_none()
                || self.cells.len() >= MAX_DETAILED_CELLS
                || heap.class(place.class).is_fixed
                || Shapes::is_element(other, heap, cell)
            {
                continue;
            }
            let Some(location) = self.location_of(heap, place, other.object(cell.object)) else {
                continue;
            };
            let Location { object, offset, bytes } = location;
            if self.cell_at(location).is_some()
                || self.has_range_at(heap, location)
                || !self.is_inside(heap, object, &offset, &Form::constant(bytes.into()))
            {
                continue;
            }
            let flags = match self.object(object).pending {
                Some(pending) if pending.has_spilled => continue,
                Some(pending) => pending.flags,
                None => self.values_at(heap, place).0.flags,
            };
            // A cell would turn an indeterminate value into any number, and a load may expose an address.
            let is_plain = !flags.is_empty() && !flags.intersects(Flags::UNDEFINED | Flags::WILD);
            if is_plain
                && array_at(heap, place).is_none()
                && let Ok(own) =
                    self.fetch(heap, location, cell.value.ty, cell.value.object.is_some())
            {
                self.cells.push(own);
            }
        }
    }

    /// The location of `place` in the live object of this state that corresponds to `theirs`, an object
    /// of another state.
    fn location_of(&mut self, heap: &mut Heap, place: Place, theirs: &Object) -> Option<Location> {
        let object = match theirs.declared {
            Some(class) => self.declared(heap, class),
            None => self.indices().find(|&index| self.object(index).targets == theirs.targets)?,
        };
        let own = self.object(object);
        let offset = Form::constant(i128::from(place.first) - own.before.as_constant()?);

        (own.flags.is_empty() && !own.is_conditional && heap.is_single(place.class))
            .then_some(Location { object, offset, bytes: place.bytes })
    }

    pub(crate) fn add_cell(&mut self, heap: &mut Heap, cell: Cell) {
        let capacity = if heap.detail >= Detail::Modes { MAX_DETAILED_CELLS } else { MAX_CELLS };
        if self.cells.len() >= capacity {
            let is_dispensable = |cell: &Cell| {
                (!cell.is_dirty || self.object(cell.object).pending.is_none())
                    && !self.is_remembered(cell)
                    && !self.identifies_thread(heap, cell)
            };
            if let Some(oldest) = self.cells.iter().position(is_dispensable) {
                self.write_back(heap, oldest);
                self.cells.remove(oldest);
            }
        }
        self.cells.push(cell);
    }

    /// Writes `value` at `offset` from the anchor of `object`, as a dirty cell. The access must
    /// have been checked.
    pub(crate) fn store(
        &mut self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: Form,
        value: Value,
    ) -> Result<(), Infeasible> {
        let (offset, bytes) = (self.numbers.folded(&offset), value.bytes());
        let location = Location { object, offset, bytes };
        self.announce_use(heap, location);
        Relations::before_access(self, heap, location, true)?;
        let places = self.places(heap, object, &offset, bytes);
        let extent = Form::constant(bytes.into());
        let write =
            Overwrite { block: location.block(), places: &places, written: Written::Scalar(value) };
        Facts::before_write(self, heap, &write);
        let old = self.find_cell(object, &offset, bytes);
        let origin = Ownership::move_pointer(self, heap, &value, old, &places);
        old.into_iter().for_each(|at| self.make_dirty(heap, at));
        let old = old.map(|at| self.cells.remove(at));
        self.evict_cells(heap, |state, heap, cell| {
            Some(cell.location()) != origin
                && state.overlaps(heap, cell, object, (&offset, &extent), &places)
        });
        Facts::around_write(self, heap, &write, old.map(|old| old.value), |state, heap| {
            state.add_stored_cell(heap, location, &places, value, origin)
        });
        Ok(())
    }

    /// Adds the cell for a store of `value` to `location`, which lies within `places`, and commits it
    /// unless it can stay dirty. `origin` is the cell from which the value has been moved.
    fn add_stored_cell(
        &mut self,
        heap: &mut Heap,
        location @ Location { object, offset, bytes }: Location,
        places: &Places,
        value: Value,
        origin: Option<Location>,
    ) {
        let extent = Form::constant(bytes.into());
        let wild = self.object(object).flags & Flags::WILD;
        // A copy of a field's own value cannot make its invariant grow for ever.
        let source = self.cells.iter().find(|cell| cell.value.is_same(&value) && !cell.is_dirty);
        let field = source.and_then(|cell| cell.provenance.field);
        let provenance = Provenance { field, cause: Some(heap.users_edge) };
        let is_plain_data = self.is_plain_data(heap, location, &value);
        self.add_cell(
            heap,
            Cell { object, offset, value, is_dirty: true, is_plain_data, provenance },
        );
        let last = self.cells.len() - 1;
        let is_fixed = places.iter().any(|place| heap.class(place.class).is_fixed);
        let is_indeterminate = value.object.map(|it| self.object(it)).is_some_and(|it| {
            it.targets.is_empty()
                && (it.flags == Flags::UNDEFINED || it.flags.contains(Flags::FOREIGN))
        });
        let may_be_origin = origin.and_then(|it| self.cell_at(it)).is_some_and(|at| {
            self.overlaps(heap, &self.cells[at], object, (&offset, &extent), places)
        });
        if may_be_origin {
            // The two cells must not both stand for one field.
            self.commit(heap, last);
            self.cells.remove(last);
        } else if is_indeterminate && wild.is_empty() && self.object(object).pending.is_none() {
            // As a flag it is forgotten after the next store, whereas a join would make it any number.
            self.commit(heap, last);
            self.cells.remove(last);
        } else if !is_fixed && Shapes::is_element(self, heap, &self.cells[last]) {
            // It stays dirty, so that its object stays private.
        } else if offset.as_constant().is_none()
            || !wild.is_empty()
            || is_fixed
            || Segments::commits_at_once(self, heap, location)
            || !heap.has_fields()
        {
            self.commit(heap, last);
        } else if self.is_strong(heap, object, places) {
            self.update_flags(heap, places[0], &value);
        }
        if !wild.is_empty() {
            self.as_number(heap, value);
            self.cells.retain(|cell| cell.object != object);
            self.clobber_beyond_targets(heap, object, value.initialisation_flag(heap));
        }
    }

    /// Strongly updates the flags of the field at `place` to those of `value` before the cell is
    /// committed, so that the entries of callees do not get the old flags.
    fn update_flags(&mut self, heap: &mut Heap, place: Place, value: &Value) {
        let field = heap.field_at(place);
        let flags = self.stored_values(heap, value).flags;
        heap.note_use(field);
        self.changes.assign(field, flags);
    }

    pub(crate) fn cell_at(&self, location: Location) -> Option<usize> {
        self.find_cell(location.object, &location.offset, location.bytes)
    }

    /// Whether a cell holds a pointer that may dangle, and so is likely to be overwritten soon.
    pub(crate) fn is_dangling(&self, cell: &Cell) -> bool {
        cell.value.object.is_some_and(|object| self.object(object).flags.contains(Flags::DANGLING))
    }

    /// Makes the cell at index `at` dirty.
    pub(crate) fn make_dirty(&mut self, heap: &mut Heap, at: usize) {
        let cell = self.cells[at];
        Ownership::before_dirtying(self, heap, &cell);
        self.cells[at].is_dirty = true;
    }
}
