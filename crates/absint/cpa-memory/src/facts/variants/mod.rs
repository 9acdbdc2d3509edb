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

use std::hash::Hash;

use cfa::IntTy;
use cpa_core::domain::Level;
use mem_invariants::{Heap, UNTRACKED};
use mem_values::{Class, FieldId, Flags, Layers, Place, Tag, Values, Variant};
use module_interp::{Concrete, Instance, Mismatch, Pointing, require};
use numeric::Interval;
use rustc_hash::FxHasher;
use serde::{Deserialize, Serialize};

use crate::cells::{Location, Places};
use crate::facts::Fact;
use crate::fields::Write;
use crate::membership::Membership;
use crate::state::{Cell, ObjectIndex, Pending, State};

/// Tags and variants are unknowns of the heap.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Variants;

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

    /// Commits the tag of `member`, after the member has been committed to the variants for the
    /// tag's new value.
    fn commit_tag(&mut self, heap: &mut Heap, member: &Cell, place: Place) {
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
}

impl Variants {
    /// Whether the dirty `cell` should be committed if a join matches it with a clean one, since it
    /// may be the tag of its object.
    pub(crate) fn commits_if_mixed(state: &State, heap: &mut Heap, cell: &Cell) -> bool {
        state.may_have_tag(heap, cell.object)
            && state
                .places_of(heap, cell)
                .into_iter()
                .any(|place| heap.class(place.class).tag.is_some_and(|tag| tag.includes(place)))
    }

    /// Prepares the variants for the commit of `cell` to `place`. Returns the values of the
    /// associated tag; `None` if the cell has no known tag or is only a part of a tag.
    pub(crate) fn tags_at_commit(
        state: &mut State,
        heap: &mut Heap,
        cell: &Cell,
        place: Place,
    ) -> Option<Interval> {
        let tag = heap.class(place.class).tag?;
        if tag.includes(place) {
            return Some(state.retag(heap, tag, cell, place));
        }
        let at = state.tag_cell(heap, cell.location(), place)?;
        Some(state.range_of_tag(&state.cells[at]))
    }

    /// The range of the tags in the new `object`, from its cells and its `pending` contents. `None`
    /// if `class` has no tag.
    pub(crate) fn pending_tags(
        state: &State,
        heap: &mut Heap,
        object: ObjectIndex,
        class: Class,
        pending: Pending,
    ) -> Option<Interval> {
        let tag = heap.class(class).tag?;
        let own = state.cells.iter().filter(|cell| cell.object == object);
        let (mut tags, mut is_covered) = (Vec::new(), false);
        for cell in own {
            let places = state.places_of(heap, cell);
            for place in places.iter().filter(|place| place.overlaps(tag.place)) {
                let is_whole = place.is_aligned_with(tag.place);
                tags.push(if is_whole { state.range_of_tag(cell) } else { Interval::TOP });
                is_covered |=
                    is_whole && tag.place.is_scalar() && places.len() == 1 && place.is_scalar();
            }
        }
        let flags = if pending.has_spilled { Flags::NUMBER } else { pending.flags };
        tags.extend(tag.range_of(&Values::only(flags)).filter(|_| !is_covered));
        tags.into_iter().reduce(Interval::join).or(Some(Interval::TOP))
    }

    /// Tests the value of a field, at an offset of an object, against the variants for its tag.
    pub(crate) fn admits_element(
        test: &Membership<'_>,
        instance: Instance,
        field: FieldId,
        offset: i64,
        concrete: Concrete,
    ) -> Result<(), Mismatch> {
        let place = test.heap.field(field).place;
        let Some(tag) = test.heap.class(place.class).tag else { return Ok(()) };
        let is_in_tag = |&field: &FieldId| test.heap.field(field).place.overlaps(tag.place);
        let mut parts = test.heap.class(place.class).fields.iter().copied().filter(is_in_tag);
        let at = tag.distance(place).filter(|_| parts.all(|part| test.values_of(part).is_some()));
        let Some(value) =
            at.and_then(|at| test.execution.load(instance, (offset + at).into(), tag.place.bytes))
        else {
            return Ok(());
        };
        let value = tag.ty().wrap(value.number);
        let Some(mut variants) = test.heap.variant(field, Interval::constant(value)) else {
            return Ok(());
        };
        let admits = |variant: &Variant| match concrete.pointing {
            _ if variant.flags.intersects(Flags::UNDEFINED | Flags::WILD) => true,
            Pointing::Into(target, _) => !test.classes_of(target, variant.classes).is_empty(),
            Pointing::ByAddress => true,
            Pointing::Nowhere if concrete.number == 0 => variant.flags.contains(Flags::ZERO),
            Pointing::Nowhere => variant.has_numbers,
        };
        require(variants.any(admits), || format!("does not fit its tag {value}"))
    }
}

impl Fact for Variants {
    /// Narrows `values`, which are read from `field` at `location`, to the variants for the current
    /// value of the tag. Does nothing unless the tag has a clean cell.
    fn narrow_field(
        state: &State,
        heap: &mut Heap,
        location: Location,
        place: Place,
        field: FieldId,
        values: &mut Values,
    ) {
        let tag = state.tag_cell(heap, location, place).map(|at| state.cells[at]);
        let is_member = heap
            .class(place.class)
            .tag
            .is_some_and(|tag| tag.distance(heap.field(field).place).is_some());
        if let Some(tag) = tag.filter(|tag| !tag.is_dirty && is_member)
            && state.object(location.object).pending.is_none()
        {
            heap.restrict_to_variant(field, state.range_of_tag(&tag), values);
        }
    }

    /// A join would lose which member a tag selects.
    fn commits_before_join(state: &mut State, heap: &mut Heap, cell: &Cell) -> bool {
        state.may_have_tag(heap, cell.object) && !state.is_dangling(cell)
    }

    /// Gives a class a tag if the commit of a cell mixes pointers and numbers in a field, and a small
    /// number next to it is known.
    fn before_commit(
        state: &mut State,
        heap: &mut Heap,
        cell: &Cell,
        places: &Places,
        values: &Values,
    ) {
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
                let is_small = state.range_of_tag(other).leq(Interval::new(-1, MAX_TAG));
                let first = place.first.checked_add(distance).filter(|&first| first >= 0)?;
                let tag = Place { first, last: first, bytes: other.value.bytes(), ..place };
                let is_beside = place.is_scalar()
                    || first / place.stride == place.first / place.stride
                        && first % place.stride + tag.bytes <= place.stride;
                let is_apart = distance >= place.bytes || distance + tag.bytes <= 0;
                (other.object == cell.object && is_small && tag.bytes <= 4 && is_beside && is_apart)
                    .then_some(tag)
            };
            if let Some(tag) = state.cells.iter().filter_map(as_tag).min_by_key(|tag| tag.first) {
                heap.propose_tag(tag);
            }
        }
    }

    fn after_commit(state: &mut State, heap: &mut Heap, cell: &Cell, places: &Places, _: &Values) {
        places.iter().for_each(|&place| state.commit_tag(heap, cell, place));
    }

    fn on_update(_: &mut State, heap: &mut Heap, field: FieldId, values: &Values, how: Write) {
        heap.note_variant(field, values, how.tags);
    }

    fn partition(state: &State, heap: &Heap, level: Level, hasher: &mut FxHasher) {
        // In `if (slot->is_text) free(slot->text); slot->is_text = 0;` the join must wait for the store.
        let is_freed_member = |cell: &Cell| {
            cell.is_dirty && state.is_dangling(cell) && state.may_have_tag(heap, cell.object)
        };
        let has_freed_member = level == Level::Flags && state.cells.iter().any(is_freed_member);
        has_freed_member.hash(hasher);
    }
}
