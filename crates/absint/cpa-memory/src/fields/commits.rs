// SPDX-License-Identifier: Apache-2.0
//! The way of a value from a dirty cell, or from the contents of a new object, into the invariants of fields.

use mem_invariants::{Heap, Source};
use mem_numbers::Form;
use mem_values::{FieldId, Flags, Offsets, Place, Values};
use numeric::Interval;

use crate::cells::plain_data::invalid_pointer;
use crate::facts::{Fact, Facts, Lifetime, Relations, Variants};
use crate::state::{Cell, ObjectIndex, Sharing, State, Value, worst};

/// The maximum number of places that a cell may lie in for relations to be guessed or used for it.
pub(crate) const MAX_GUESSED_PLACES: usize = 8;

/// How a field is updated.
#[derive(Clone, Copy)]
pub(crate) struct Write {
    /// Whether the update is strong, so that the field loses its earlier values.
    pub(crate) is_strong: bool,
    pub(crate) source: Source,
    /// The edge that has written the values, if not the current one.
    pub(crate) store: Option<cfa::EdgeId>,
    /// The edge to blame for the written flags, if not the current edge.
    pub(crate) cause: Option<cfa::EdgeId>,
    /// The values of the field's tag; `None` if the writer has not taken the tag into account.
    pub(crate) tags: Option<Interval>,
}

impl Write {
    pub(crate) const WEAK: Self =
        Self { is_strong: false, source: Source::Copy, store: None, cause: None, tags: None };
}

impl State {
    /// Commits the dirty cell at index `at`: adds its value to the flags and invariants of the
    /// fields that it may lie in, and makes it clean.
    pub(crate) fn commit(&mut self, heap: &mut Heap, at: usize) {
        let cell = self.cells[at];
        if !heap.has_fields() {
            // The effect of such an initialiser would not be among the fixed contents.
            heap.has_given_up |= heap.tables.startup.contains(heap.edge.index())
                && self.has_class(heap, cell.object, |class| class.is_fixed);
            self.cells[at].is_dirty = false;
            return;
        }
        self.settle_if_single(heap, cell.object);
        if self.may_have_tag(heap, cell.object) {
            // Its tag is known now, but may not be after a join.
            self.settle(heap, cell.object);
        }
        if let Some(object) = cell.value.object {
            self.publish(heap, object);
        }
        let mut values = self.stored_values(heap, &cell.value);
        if cell.is_plain_data
            && cell.value.ty.bits == heap.word.bits
            && !(cell.value.ty.signed && heap.converts_addresses())
        {
            values.hull.has_addresses = false;
            // A `double` may serve to copy all of a union, but one of several counts does not.
            if cell.value.object.is_some() && cell.value.ty.signed {
                values = invalid_pointer(&values);
            }
        }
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
        let how = Write { is_strong, source, store: cell.provenance.cause, cause, tags: None };
        Facts::before_commit(self, heap, &cell, &places, &values);
        for &place in &places {
            let tags = Variants::tags_at_commit(self, heap, &cell, place);
            self.write(heap, &cell, place, &values, Write { tags, ..how });
        }
        Facts::after_commit(self, heap, &cell, &places, &values);
    }

    /// Commits `values`, the abstraction of `cell`, to each field that overlaps `place`, and
    /// weakens the relations of those fields as needed.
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
                Relations::on_field_commit(self, heap, field, cell);
                continue;
            }
            let is_covered =
                place.is_scalar() && place.first <= own.first && own.end() <= place.end();
            let is_zero = values.flags == Flags::ZERO;
            let parts = if is_zero && (is_covered || own.bytes == 1) {
                *values
            } else if is_zero
                && (Flags::ZERO | Flags::INDETERMINATE).contains(self.flags_of(heap, field))
            {
                // It stays indeterminate until its last byte is written.
                *values
            } else if cell.is_plain_data && i128::from(own.bytes) == heap.word_bytes() {
                invalid_pointer(values)
            } else {
                values.fragmented(&mut heap.sets)
            };
            self.update(
                heap,
                field,
                &parts,
                Write { is_strong: how.is_strong && is_covered, ..how },
            );
            Relations::on_field_write(
                self,
                heap,
                field,
                &parts,
                self.object(cell.object).pending,
                &|_| false,
            );
        }
    }

    /// Writes `values` to the flags and the invariant of `field`. Unless the values are arbitrary,
    /// the caller must announce the write to the facts.
    pub(crate) fn update(&mut self, heap: &mut Heap, field: FieldId, values: &Values, how: Write) {
        heap.note_use(field);
        heap.note_write(field);
        heap.threads.note_flags(self.actor, field, values.flags);
        Facts::on_update(self, heap, field, values, how);
        heap.note_cause(field, values.flags, how.cause);
        heap.extend(field, &values.hull, how.source, how.store.unwrap_or(heap.edge));
        if how.is_strong {
            self.changes.assign(field, values.flags);
        } else {
            self.changes.add(field, values.flags);
        }
    }

    /// Ends the private status of the new `object`, so that other pointers may refer to it, and
    /// settles its pending contents. Does nothing if the object is not private.
    pub(crate) fn publish(&mut self, heap: &mut Heap, object: ObjectIndex) {
        if self.object(object).is_private() {
            self.settle(heap, object);
            Facts::on_lifetime(self, heap, Lifetime::Publication(object));
            self.object_mut(object).sharing = Sharing::Young;
        }
    }

    /// Adds the pending initial contents of the new `object` to the flags of its fields, so that it
    /// is no longer pending.
    pub(crate) fn settle(&mut self, heap: &mut Heap, object: ObjectIndex) {
        let Some(mut pending) = self.object_mut(object).pending.take() else { return };
        if self.is_fully_initialised(object) {
            pending.flags -= Flags::UNINITIALISED;
        }
        let data = *self.object(object);
        // A dirty cell hides the pending contents, even if it has been committed before.
        for at in 0..self.cells.len() {
            if self.cells[at].object == object && self.cells[at].offset.as_constant().is_some() {
                self.make_dirty(heap, at);
            }
        }
        let own = self.cells.iter().filter(|cell| cell.object == object && cell.is_dirty);
        let offset = |cell: &Cell| {
            Some((data.before.plus(1, &cell.offset)?.as_constant()?, cell.value.bytes()))
        };
        let mut covered = Vec::from_iter(own.filter_map(offset));
        covered.extend(self.folded().iter().filter(|it| it.holder == object).filter_map(|it| {
            Some((data.before.as_constant()? + it.member?, heap.word_bytes() as i64))
        }));
        for class in self.classes_of(heap, object) {
            Facts::on_lifetime(self, heap, Lifetime::Settling(object, class));
            let is_single = heap.is_single(class);
            if is_single {
                self.supersede(heap, class, object);
            }
            let how = Write {
                is_strong: is_single && !pending.has_spilled,
                cause: data.provenance.cause,
                tags: Variants::pending_tags(self, heap, object, class, pending),
                ..Write::WEAK
            };
            for field in heap.fields_with_extents(class) {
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
                Relations::on_field_write(self, heap, field, &values, None, &|_| true);
            }
        }
    }

    /// Whether the fields of `object` may have relations. A quick test that is `false` for most
    /// objects.
    pub(crate) fn may_have_relations(&self, heap: &Heap, object: ObjectIndex) -> bool {
        let targets = heap.sets.get(self.object(object).targets);
        targets.len() <= MAX_GUESSED_PLACES
            && targets.iter().any(|target| heap.class(target.class).has_relations)
    }

    /// Whether an object may be of a class that has a tag.
    pub(crate) fn may_have_tag(&self, heap: &Heap, object: ObjectIndex) -> bool {
        heap.sets
            .get(self.object(object).targets)
            .iter()
            .any(|it| heap.class(it.class).tag.is_some())
    }

    /// What a field holds after the commit of `value`.
    pub(crate) fn stored_values(&mut self, heap: &mut Heap, value: &Value) -> Values {
        let mut values = self.abstracted(heap, value);
        values.flags |= value.initialisation_flag(heap);
        values
    }
}
