// SPDX-License-Identifier: Apache-2.0
//! The zero bytes that bound the scan of a string.

use std::sync::Arc;

use cfa::IntTy;
use mem_numbers::form::Form;
use mem_numbers::numbers::{HUGE, Infeasible};
use mem_unknowns::Heap;
use mem_values::flags::Flags;
use mem_values::layers::Layers;
use mem_values::targets::Class;
use mem_values::targets::{Offsets, Place, Target};
use numeric::Interval;

use super::End;
use crate::cells::{Block, Location};
use crate::facts::{Fact, Facts};
use crate::state::Object;
use crate::state::{Cell, ObjectIndex, State, Value};

use rustc_hash::FxHashSet;

/// The most bytes of a constant object that are searched for a character.
const MAX_SCAN: i64 = 256;

impl State {
    /// The distance from the anchor of `object` to a terminator at or after `offset`, if there certainly is one.
    pub(super) fn terminator_from(
        &mut self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
    ) -> Option<Form> {
        self.limit_to_member(heap, object, offset);
        if let Some(end) = self.object(object).terminator()
            && self.numbers.is_at_most(offset, &end)
        {
            return Some(end);
        }
        if !self.is_known_terminated(object, offset) {
            return self.derive_terminator(heap, object, offset);
        }
        let rest = self.object(object).room.minus(offset)?;
        let longest = self.numbers.interval(&rest).high.clamp(1, heap.word.max()) - 1;
        self.new_terminator(heap, object, offset, longest)
    }

    /// Derives such a terminator from the fields, and remembers it.
    pub(super) fn derive_terminator(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        offset: &Form,
    ) -> Option<Form> {
        let object = *self.object(index);
        if !heap.layers.contains(Layers::STRINGS)
            || object.targets.is_empty()
            || object.flags.contains(Flags::SUPERSEDED)
        {
            return None;
        }
        let (targets, last) = (Arc::clone(heap.sets.get(object.targets)), object.room.shifted(-1));
        if targets.iter().all(|target| self.ends_with_zero(heap, index, target.class)) {
            let is_before = self.numbers.is_at_most(offset, &last);
            if is_before || object.terminator().is_none() {
                self.name_terminator(heap, index, last);
            }
            if is_before {
                return Some(last);
            }
        }
        if let Some(longest) = self.longest_string(heap, index, offset) {
            let least = self.offsets(offset).range.low;
            let end = self.new_terminator(heap, index, offset, longest)?;
            if let [target] = targets[..]
                && self.is_live(index)
                && object.before.as_constant().is_some()
                && target.offsets.as_constant().is_some()
                && heap.class(target.class).known_texts().iter().all(|text| text.place.is_scalar())
            {
                // The array ends where it does, wherever in it the string starts.
                self.numbers.learn(Some(end), Interval::at_most(least + longest));
            }
            return Some(end);
        }
        if self.object(index).terminator().is_none()
            && *offset != Form::ZERO
            && !self.has_class(heap, index, |class| !class.known_texts().is_empty())
        {
            self.derive_terminator(heap, index, &Form::ZERO);
        }
        None
    }

    /// The greatest length of the string at `offset` in `object`, if the fields show that the string ends.
    pub(super) fn longest_string(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
    ) -> Option<i128> {
        let first = heap.sets.get(self.object(object).targets).first()?.class;
        if heap.member_texts(first).is_empty()
            && !heap.is_text(first)
            && !heap.class(first).is_fixed
            && !heap.has_strings(first)
        {
            return None;
        }
        let targets = self.targets_at(heap, object, offset);
        let mut longest = None;
        for target in Arc::clone(heap.sets.get(targets)).iter() {
            let own = self.longest_in_member(heap, object, target).or_else(|| {
                let (size, offsets) = (heap.size(target.class), target.offsets.range);
                let has_end = offsets.leq(Interval::new(0, size.low - 1))
                    && self.ends_with_zero(heap, object, target.class)
                    || self.starts_string(heap, object, target);
                has_end.then(|| (size.high - 1 - offsets.low).max(0))
            })?;
            longest = longest.max(Some(own));
        }
        longest
    }

    /// Names the first terminator from `offset` on, which lies at most `longest` bytes further.
    fn new_terminator(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        offset: &Form,
        longest: i128,
    ) -> Option<Form> {
        let object = *self.object(index);
        let end = self.numbers.any_in(
            (self.numbers.bounds(offset) + Interval::new(0, longest))
                .meet(Interval::new(-HUGE, HUGE))
                .non_empty()?,
        );
        if offset.as_constant().is_none() {
            self.numbers.learn(end.minus(offset), Interval::new(0, longest));
        }
        if *offset == Form::ZERO || self.is_live(index) {
            self.numbers.learn(object.room.minus(&end), Interval::at_least(1));
        }
        self.name_terminator(heap, index, end);
        self.object_mut(index).facts.strings.is_first_zero =
            *offset == Form::ZERO && !self.may_be_vector(heap, index);
        Some(end)
    }

    /// Whether the position at `distance` from the anchor lies between the anchor and the first
    /// zero byte, inclusive.
    pub(super) fn precedes_first_zero(&self, index: ObjectIndex, distance: &Form) -> bool {
        let object = self.object(index);
        object.facts.strings.is_first_zero
            && self.numbers.entails(&distance.negated())
            && object
                .facts
                .strings
                .terminator
                .is_some_and(|end| self.numbers.is_at_most(distance, &end))
    }

    /// Whether the position at `distance` lies between the anchor and the first zero byte,
    /// inclusive. If so, records that the analysis relies on this fact, so that all writes before
    /// the zero byte are noted.
    pub(super) fn rely_on_first_zero(
        &self,
        heap: &mut Heap,
        index: ObjectIndex,
        distance: &Form,
    ) -> bool {
        let is_before = self.precedes_first_zero(index, distance);
        if is_before {
            for target in Arc::clone(heap.sets.get(self.object(index).targets)).iter() {
                heap.note_terminator(target.class, target.offsets.range.low);
            }
        }
        is_before
    }

    /// The block of the characters of the string at `pointer`, without the terminator. `None`
    /// unless `pointer` provably points to a terminated string in a live object.
    pub(super) fn read_string(&mut self, heap: &mut Heap, pointer: Value) -> Option<Block> {
        let (object, start) = (self.live_object(heap, pointer)?, pointer.form);
        if self.may_be_vector(heap, object) {
            return None;
        }
        let most = self.terminator_from(heap, object, &start)?.minus(&start)?;
        Facts::on_block_access(
            self,
            heap,
            Block { object, offset: start, length: most.shifted(1) },
        );
        if !self.starts_within(object, &start) {
            return None;
        }
        let mut length = most;
        if !self.rely_on_first_zero(heap, object, &start) {
            let first = self.find_cell(object, &start, 1).map(|at| self.cells[at].value);
            let least = i128::from(first.is_some_and(|first| self.is_nonzero_character(&first)));
            let longest = self.numbers.bounds(&most).high.min(heap.word.max());
            length = self.numbers.any_in(Interval::new(least, longest).non_empty()?);
            self.numbers.assume_at_most(&length, &most).ok()?;
            // The later terminator of a string that has been split in two still bounds the second part.
            if !self.is_split(object) {
                self.set_terminator(heap, object, start.plus(1, &length)?);
                self.object_mut(object).facts.strings.is_first_zero = start == Form::ZERO;
            }
        }
        // The load of any one character commits and exposes what the loads of all would.
        let position = self.numbers.any_in(Interval::new(0, self.numbers.interval(&length).high));
        let location = Location { object, offset: start.plus(1, &position)?, bytes: 1 };
        self.fetch(heap, location, IntTy { bits: 8, signed: false }, false).ok()?;
        Some(Block { object, offset: start, length })
    }

    /// Whether `object` has a zero byte at a variable offset before its terminator, as after `*colon = 0`.
    fn is_split(&self, object: ObjectIndex) -> bool {
        let Some(end) = self.object(object).facts.strings.terminator else { return false };
        self.cells.iter().any(|cell| {
            cell.object == object
                && cell.value.as_constant() == Some(0)
                && cell.offset.as_constant().is_none()
                && self.numbers.is_at_most(&cell.offset.shifted(1), &end)
        })
    }

    /// Handles a write at `offset` in the object at `index` that may store zeros within `places`:
    /// known terminators remain, but may no longer be the first zero bytes.
    pub(super) fn shorten_strings(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        offset: &Form,
        places: &[Place],
    ) {
        for place in places {
            if !self.object(index).is_private() && heap.has_strings(place.class) {
                let status = heap.status(place.class);
                self.add_flags(heap, status, Flags::SHORTENED);
            }
        }
        for other in self.indices() {
            let End { terminator: Some(end), is_first_zero: true, .. } =
                self.object(other).facts.strings
            else {
                continue;
            };
            let is_later = other == index && self.numbers.is_at_most(&end, offset);
            if !is_later && self.may_alias(heap, index, other) {
                self.object_mut(other).facts.strings.is_first_zero = false;
            }
        }
    }

    /// Updates the terminator of an object after writes that have set the flags `effect` in the
    /// status field of its class.
    pub(super) fn disturb_terminator(&mut self, index: ObjectIndex, effect: Flags) {
        let Some(end) = self.object(index).facts.strings.terminator else { return };
        if effect.intersects(Flags::OVERWRITTEN | Flags::EXTENDED | Flags::SHORTENED) {
            self.object_mut(index).facts.strings.is_first_zero = false;
        }
        if effect.contains(Flags::OVERWRITTEN) {
            self.object_mut(index).facts.strings.terminator = None;
        } else if effect.contains(Flags::EXTENDED) {
            let most = self.numbers.interval(&self.object(index).room).high.min(HUGE) - 1;
            let least = self.numbers.interval(&end).low.min(most);
            let later = self.numbers.any_in(Interval::new(least, most));
            self.numbers.learn(later.minus(&end), Interval::NATURAL);
            self.object_mut(index).facts.strings.terminator = Some(later);
        }
    }

    /// Derives in this state the terminators that `other` has in the same declared objects, and for the same
    /// variables. A join of both states can then keep those terminators.
    pub(super) fn adopt_texts(&mut self, heap: &mut Heap, other: &Self, is_loop: bool) {
        for theirs in other.objects.iter().filter(|it| is_loop && it.terminator().is_some()) {
            if let Some(class) = theirs
                .declared
                .filter(|&it| heap.is_text(it) || !heap.class(it).known_texts().is_empty())
            {
                let index = self.declared(heap, class);
                self.adopt_text(heap, index, Form::ZERO, other, theirs);
            }
        }
        for &(var, value) in other.frame() {
            if let Some(theirs) =
                value.object.map(|it| other.object(it)).filter(|it| it.terminator().is_some())
                && let Some(Value { object: Some(index), form, .. }) = self.local(var)
                && (is_loop || theirs.targets != self.object(index).targets)
            {
                self.adopt_text(heap, index, form, other, theirs);
            }
        }
    }

    /// Derives a terminator from `offset` on, or in the member array in which the object `theirs` of `other` has one.
    fn adopt_text(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        offset: Form,
        other: &Self,
        theirs: &Object,
    ) {
        let start_of_member = || {
            let class = heap
                .sets
                .only_class(theirs.targets)
                .filter(|_| theirs.targets == self.object(index).targets)?;
            let ends = other.offsets(&theirs.before.plus(1, &theirs.terminator()?)?);
            let text = heap
                .class(class)
                .known_texts()
                .iter()
                .find(|it| it.place.is_scalar() && it.positions(ends).is_some())?;
            Form::constant(text.place.first.into()).minus(&self.object(index).before)
        };
        let offset = start_of_member().unwrap_or(offset);
        self.limit_to_member(heap, index, &offset);
        self.is_terminated(heap, index, &offset);
    }

    /// Whether a target of `object` is the start of an object that has a terminator.
    fn starts_string(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        &Target { class, offsets }: &Target,
    ) -> bool {
        if offsets != Offsets::constant(0)
            || !heap.has_status_of_text(class)
            || self.object(object).is_private()
            || !heap.is_text(class) && !heap.may_hit_terminator(Place::scalar(class, 0, 1))
            || !heap.member_texts(class).is_empty()
        {
            return false;
        }
        // From now on, all writes to it are noted in its status.
        heap.note_terminator(class, 0);
        let status = heap.status(class);
        !self.flags_of(heap, status).contains(Flags::NO_TERMINATOR)
    }

    /// Whether `object` holds an array of characters and ends with a zero, if it is of `class`.
    fn ends_with_zero(&self, heap: &mut Heap, object: ObjectIndex, class: Class) -> bool {
        if heap.class(class).is_fixed {
            return heap.is_fixed_string(class);
        }
        let Some(size @ 1..) = heap.size(class).as_constant() else { return false };
        let reaches_end = |&field: &mem_values::flags::FieldId| {
            let place = heap.field(field).place;
            place.stride == 1 && place.bytes == 1 && i128::from(place.last) + 2 >= size
        };
        !heap.class(class).ends_with_null
            && heap.class(class).fields.iter().any(reaches_end)
            && self.is_always_zero(heap, object, Place::scalar(class, size as i64 - 1, 1))
    }

    /// Whether the fields show that `object` has zeros at `place`, if it is of the class of that place.
    pub(super) fn is_always_zero(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        place: Place,
    ) -> bool {
        if self.object(object).pending.is_some()
            || heap.size(place.class).low < place.end().into()
            || self.values_at(heap, place).0.flags != Flags::ZERO
        {
            return false;
        }
        !self.cells.iter().any(|cell| {
            cell.is_dirty
                && cell.value.as_constant() != Some(0)
                && self.may_alias(heap, cell.object, object)
                && self.places_of(heap, cell).iter().any(|own| own.overlaps(place))
        })
    }

    /// Notes a new terminator in the object at `index`, and in the flags of its texts.
    pub(super) fn set_terminator(&mut self, heap: &mut Heap, index: ObjectIndex, distance: Form) {
        self.name_terminator(heap, index, distance);
        self.terminate_members(
            heap,
            Block { object: index, offset: distance, length: Form::constant(1) },
        );
        self.note_string(heap, index);
    }

    /// Makes a terminator that is known already the one that the object at `index` names.
    fn name_terminator(&mut self, heap: &mut Heap, index: ObjectIndex, distance: Form) {
        if let Some(old) = self.object(index).terminator().filter(|&old| old != distance) {
            self.add_terminated(index, old);
        }
        let object = self.object_mut(index);
        (object.facts.strings.terminator, object.facts.strings.is_first_zero) =
            (Some(distance), false);
        let least = self.numbers.interval(&distance).low;
        for target in Arc::clone(heap.sets.get(self.object(index).targets)).iter() {
            heap.note_terminator(target.class, target.offsets.range.low.saturating_add(least));
        }
    }

    /// If the object at `index` has a terminator and is the only one of its class, notes in the
    /// status field of its class that the array has a zero byte.
    fn note_string(&mut self, heap: &mut Heap, index: ObjectIndex) {
        let object = self.object(index);
        if object.facts.strings.terminator.is_some()
            && let Some(class) = heap.sets.only_class(object.targets)
            && heap.has_status_of_text(class)
            && self.is_certain(heap, index)
        {
            let status = heap.status(class);
            self.changes.remove(status, Flags::NO_TERMINATOR);
        }
    }

    /// Notes that the byte at `distance` from the anchor is zero. The byte replaces a known
    /// terminator, unless `distance` is a constant that does not exceed the distance of the known
    /// terminator.
    pub(super) fn found_terminator(&mut self, heap: &mut Heap, index: ObjectIndex, distance: Form) {
        let is_better = |known: Form| {
            distance.as_constant().is_some() && self.numbers.is_at_most(&distance, &known)
        };
        // A flag in a structure, or a global variable, ends no string.
        let is_in_text = |class, at| {
            heap.is_text(class)
                || heap
                    .class(class)
                    .known_texts()
                    .iter()
                    .any(|it| it.positions(Offsets::constant(at)).is_some())
        };
        let is_flag = self
            .object(index)
            .declared
            .zip(distance.as_constant())
            .is_some_and(|(class, at)| !is_in_text(class, at));
        if !is_flag && !self.object(index).facts.strings.terminator.is_some_and(is_better) {
            self.set_terminator(heap, index, distance);
        } else {
            self.terminate_members(
                heap,
                Block { object: index, offset: distance, length: Form::constant(1) },
            );
        }
    }

    /// Given that the character in `cell` is zero, assumes that it is not before the first zero
    /// byte of its string, or else considers it as the object's terminator.
    pub(super) fn locate_zero(&mut self, heap: &mut Heap, cell: &Cell) -> Result<(), Infeasible> {
        match self.object(cell.object).facts.strings.terminator {
            Some(end) if self.rely_on_first_zero(heap, cell.object, &cell.offset) => {
                self.numbers.assume_at_most(&end, &cell.offset)
            }
            _ => {
                self.found_terminator(heap, cell.object, cell.offset);
                Ok(())
            }
        }
    }

    /// If `cell` holds a known byte of a constant string or table, restricts the cell's offset to
    /// the positions of that byte.
    pub(super) fn locate_in_table(
        &mut self,
        heap: &mut Heap,
        cell: &Cell,
    ) -> Result<(), Infeasible> {
        let Some(byte) = self.numbers.interval(&cell.value.form).as_constant() else {
            return Ok(());
        };
        let places = self.places_of(heap, cell);
        let is_short_table =
            |place: &Place| heap.class(place.class).is_fixed && place.last - place.first < MAX_SCAN;
        if !places.iter().all(is_short_table) {
            return Ok(());
        }
        let offsets = places.iter().filter_map(|&place| heap.offsets_of_byte(place, byte as u8));
        let offsets = offsets.reduce(Interval::join).ok_or(Infeasible)?;
        let offset = self.object(cell.object).before.plus(1, &cell.offset);
        offset.map_or(Ok(()), |offset| self.numbers.assume_within(&offset, offsets))
    }

    /// Updates the terminators that a write of `bytes` bytes at `offset` may overwrite. The write
    /// lies within `places`. `effect` is [`Flags::EXTENDED`] if the last written byte is zero, and
    /// otherwise [`Flags::CLOBBERED`].
    pub(super) fn overwrite_terminators(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        (offset, bytes): (&Form, &Form),
        places: &[Place],
        mut effect: Flags,
    ) {
        let after = offset.plus(1, bytes);
        let last = after.filter(|_| effect == Flags::EXTENDED).map(|after| after.shifted(-1));
        let later = after
            .zip(self.object(index).terminator())
            .filter(|(after, end)| self.numbers.is_at_most(after, end));
        self.overwrite_members(
            heap,
            Block { object: index, offset: *offset, length: *bytes },
            places,
            last.or(later.map(|it| it.1)),
        );
        if after.is_some_and(|after| self.is_known_terminated(index, &after)) {
            effect = Flags::EXTENDED;
        }
        let (mut hit, mut is_acquired) = (false, None);
        // A holder fares alike for all classes, except that only some can be owned.
        let mut visited = FxHashSet::default();
        for &place in places {
            if !heap.may_hit_terminator(place) {
                continue;
            }
            hit = true;
            if self.object(index).is_private() {
                continue;
            }
            let status = heap.status(place.class);
            self.add_flags(heap, status, effect);
            if effect == Flags::EXTENDED {
                // Each pointer that a zero byte has followed is still followed by one.
                continue;
            }
            for holder in heap.holders(place.class) {
                let is_before = |target: &Target| target.offsets.range.low < place.end().into();
                let visit = (holder, heap.is_ownable(place.class));
                if visited.contains(&visit)
                    || self.has_added(heap, holder, Flags::UNTERMINATED)
                    || !heap
                        .sets
                        .in_class(heap.field(holder).hull.targets, place.class)
                        .iter()
                        .any(is_before)
                {
                    continue;
                }
                visited.insert(visit);
                let holds_strings = !self.flags_of(heap, holder).contains(Flags::UNTERMINATED);
                let is_spared = holds_strings
                    && heap.is_ownable(place.class)
                    && heap.is_owning(holder)
                    && *is_acquired.get_or_insert_with(|| Facts::acquire(self, heap, index));
                if !is_spared {
                    self.taint_holder(
                        heap,
                        holder,
                        Flags::UNTERMINATED,
                        self.object(index).sharing,
                    );
                }
            }
        }
        if !hit {
            return;
        }
        if effect != Flags::EXTENDED {
            let mut terminated = std::mem::take(&mut self.facts.strings.terminated);
            terminated.retain(|it| !self.may_alias(heap, index, it.object));
            self.facts.strings.terminated = terminated;
        }
        let size = if self.may_be_vector(heap, index) { heap.word_bytes() } else { 1 };
        for other in self.indices() {
            let Some(end) = self.object(other).facts.strings.terminator else { continue };
            let is_spared = if other == index {
                offset.plus(1, bytes).is_some_and(|after| self.numbers.is_at_most(&after, &end))
                    || self.numbers.is_at_most(&end.shifted(size), offset)
            } else {
                !self.may_alias(heap, index, other) || {
                    let own = self.places(heap, other, &end, 1);
                    !own.iter().any(|&own| {
                        Place { bytes: size as i64, ..own }.overlapped(places).next().is_some()
                    })
                }
            };
            if !is_spared {
                self.disturb_terminator(other, effect);
            }
        }
        self.note_string(heap, index);
    }
}
