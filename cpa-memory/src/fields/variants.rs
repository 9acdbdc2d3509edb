// SPDX-License-Identifier: Apache-2.0
//! Tagged unions: what a field holds for each value of a *tag* in the same structure (Jhala, Majumdar and
//! Xu, *State of the Union*, 2007).
//!
//! ```c
//! if (slot->is_text) slot->as.text[3] = 0;   // `as.text` is a pointer wherever `is_text` is 1
//! ```
//!
//! A class gets a tag when one of its fields turns out to hold both pointers and numbers. Each write then
//! extends the *variants* of its fields for the values that the tag may have. A write of the tag moves
//! what the other fields hold to the variants of its new value.

use cfa::IntTy;
use mem_unknowns::{Heap, UNTRACKED};
use mem_values::flags::{FieldId, Flags};
use mem_values::hull::Values;
use mem_values::layers::Layers;
use mem_values::tags::Tag;
use mem_values::targets::{Class, Place};
use numeric::Interval;

use crate::cells::Location;
use crate::cells::Places;
use crate::state::{Cell, ObjectIndex, Pending, State};

/// The greatest value that a number may have in order to be guessed to be a tag.
const MAX_TAG: i128 = 1 << 10;
impl State {
    /// The index of the cell that holds the tag for `location`, which lies at `place`.
    fn tag_cell(&self, heap: &Heap, location: Location, place: Place) -> Option<usize> {
        let tag = heap.class(place.class).tag?;
        let offset = location.offset.shifted(tag.distance(place)?.into());
        self.find_cell(location.object, &offset, tag.place.bytes)
    }

    fn range_of_tag(&self, cell: &Cell) -> Interval {
        match cell.value.object {
            Some(_) => Interval::TOP,
            None => {
                self.numbers.bounds(&cell.value.form).wrap(IntTy { signed: true, ..cell.value.ty })
            }
        }
    }

    /// Narrows `values`, which are read from `field` at `location`, to the variants for the current
    /// value of the tag. Does nothing unless the tag has a clean cell.
    pub(crate) fn select_variant(
        &self,
        heap: &mut Heap,
        location: Location,
        place: Place,
        field: FieldId,
        values: &mut Values,
    ) {
        let tag = self.tag_cell(heap, location, place).map(|at| self.cells[at]);
        let is_member = heap
            .class(place.class)
            .tag
            .is_some_and(|tag| tag.distance(heap.field(field).place).is_some());
        if let Some(tag) = tag.filter(|tag| !tag.is_dirty && is_member) {
            heap.restrict_to_variant(field, self.range_of_tag(&tag), values);
        }
    }

    /// Prepares the variants for the commit of `cell` to `place`. Returns the values of the
    /// associated tag; `None` if the cell has no known tag or is only a part of a tag.
    pub(super) fn commit_to_variants(
        &mut self,
        heap: &mut Heap,
        cell: &Cell,
        place: Place,
    ) -> Option<Interval> {
        let tag = heap.class(place.class).tag?;
        if tag.includes(place) {
            return Some(self.retag(heap, tag, cell, place));
        }
        let at = self.tag_cell(heap, cell.location(), place)?;
        Some(self.range_of_tag(&self.cells[at]))
    }

    /// Commits the tag of `member`, after the member has been committed to the variants for the
    /// tag's new value.
    pub(super) fn commit_tag(&mut self, heap: &mut Heap, member: &Cell, place: Place) {
        let tag = self.tag_cell(heap, member.location(), place);
        if let Some(at) = tag.filter(|&at| self.cells[at].is_dirty) {
            self.commit(heap, at);
        }
    }

    /// Adds the contents of the members to the variants for the new value of their tag, which
    /// `cell` holds. Returns the range of the new value.
    fn retag(&mut self, heap: &mut Heap, tag: Tag, cell: &Cell, place: Place) -> Interval {
        let tags = self.range_of_tag(cell);
        for field in heap.fields_with_extents(place.class) {
            let member = heap.field(field).place;
            let Some(distance) = tag.distance(member) else { continue };
            let offset = cell.offset.shifted((-distance).into());
            let values = match self.find_cell(cell.object, &offset, member.bytes) {
                Some(at) => self.values_for_variant(heap, self.cells[at], member),
                None => self.values_at(heap, member).0,
            };
            heap.extend_variants(field, tags, &values);
        }
        tags
    }

    /// The values of `cell` in the representation that the field at `place` uses, since a variant
    /// can restrict only such values. A clean cell may use another representation, for example if a
    /// number was loaded as a pointer.
    fn values_for_variant(&mut self, heap: &mut Heap, cell: Cell, place: Place) -> Values {
        let own = self.stored_values(heap, &cell.value);
        if cell.is_dirty {
            return own;
        }
        let all = self.values_at(heap, place).0;
        let is_included = all.flags.contains(own.flags - UNTRACKED)
            && all.hull.join(&own.hull, &mut heap.sets) == all.hull;
        if is_included { own } else { all }
    }

    /// The range of the tags in the new `object`, from its cells and its `pending` contents. `None`
    /// if `class` has no tag.
    pub(super) fn pending_tags(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        class: Class,
        pending: Pending,
    ) -> Option<Interval> {
        let tag = heap.class(class).tag?;
        let own = self.cells.iter().filter(|cell| cell.object == object);
        let (mut tags, mut is_covered) = (Vec::new(), false);
        for cell in own {
            let places = self.places_of(heap, cell);
            for place in places.iter().filter(|place| place.overlaps(tag.place)) {
                let is_whole = place.is_aligned_with(tag.place);
                tags.push(if is_whole { self.range_of_tag(cell) } else { Interval::TOP });
                is_covered |=
                    is_whole && tag.place.is_scalar() && places.len() == 1 && place.is_scalar();
            }
        }
        let flags = if pending.has_spilled { Flags::NUMBER } else { pending.flags };
        tags.extend(tag.range_of(&Values::only(flags)).filter(|_| !is_covered));
        tags.into_iter().reduce(Interval::join).or(Some(Interval::TOP))
    }

    /// Gives a class a tag if the commit of a cell mixes pointers and numbers in a field, and a small
    /// number next to it is known.
    pub(super) fn guess_tag(&self, heap: &mut Heap, cell: &Cell, places: &Places, values: &Values) {
        let is_pointer = !values.hull.targets.is_empty();
        if !heap.layers.contains(Layers::TAGS)
            || heap.tracks_shapes()
            || values.flags == Flags::ZERO
            || !is_pointer && values.hull.numbers.is_none()
        {
            return;
        }
        for &place in places {
            let data = heap.class(place.class);
            if data.tag.is_some()
                || data.is_fixed
                || place.class == Class::GLOBALS
                || place.bytes == 1
                || place.run > 1
            {
                continue;
            }
            let holds_other_kind = |&field: &FieldId| {
                let (other, hull) = (heap.field(field).place, heap.field(field).hull);
                other.overlaps(place)
                    && other.stride == place.stride
                    && if is_pointer { hull.numbers.is_some() } else { !hull.targets.is_empty() }
            };
            if !data.fields.iter().any(holds_other_kind) {
                continue;
            }
            let as_tag = |other: &Cell| {
                let distance =
                    i64::try_from(other.offset.minus(&cell.offset)?.as_constant()?).ok()?;
                let is_small = self.range_of_tag(other).leq(Interval::new(-1, MAX_TAG));
                let first = place.first.checked_add(distance).filter(|&first| first >= 0)?;
                let tag = Place { first, last: first, bytes: other.value.bytes(), ..place };
                let is_beside = place.is_scalar()
                    || first / place.stride == place.first / place.stride
                        && first % place.stride + tag.bytes <= place.stride;
                let is_apart = distance >= place.bytes || distance + tag.bytes <= 0;
                (other.object == cell.object && is_small && tag.bytes <= 4 && is_beside && is_apart)
                    .then_some(tag)
            };
            if let Some(tag) = self.cells.iter().filter_map(as_tag).min_by_key(|tag| tag.first) {
                heap.propose_tag(tag);
            }
        }
    }

    /// Whether the cell at a position may be the tag of its object.
    pub(crate) fn is_tag(&self, heap: &mut Heap, at: usize) -> bool {
        let cell = &self.cells[at];
        self.may_have_tag(heap, cell.object)
            && self
                .places_of(heap, cell)
                .into_iter()
                .any(|place| heap.class(place.class).tag.is_some_and(|tag| tag.includes(place)))
    }

    /// Whether an object may be of a class that has a tag.
    pub(crate) fn may_have_tag(&self, heap: &Heap, object: ObjectIndex) -> bool {
        heap.sets
            .get(self.object(object).targets)
            .iter()
            .any(|it| heap.class(it.class).tag.is_some())
    }
}
