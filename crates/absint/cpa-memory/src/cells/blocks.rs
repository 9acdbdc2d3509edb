// SPDX-License-Identifier: Apache-2.0
//! Copies and fills of ranges of bytes, field by field.

use cfa::IntTy;
use mem_invariants::Heap;
use mem_numbers::Form;
use mem_values::{Class, END, FieldId, Flags, Offsets, Place, Target, Values};
use num_integer::gcd;
use numeric::Interval;

use crate::cells::Places;
use crate::cells::plain_data::{invalid_pointer, is_inner_cursor, writes_text};
use crate::facts::{
    Fact, Facts, Initialisation, Overwrite, Ownership, Relations, Strings, Written,
};
use crate::fields::Write;
use crate::state::{ObjectIndex, Pending, State};

/// A range of bytes in an object, with symbolic offset and length, that an operation such as a copy
/// or fill accesses. The access is taken to be valid.
#[derive(Clone, Copy)]
pub(crate) struct Block {
    pub(crate) object: ObjectIndex,
    /// The distance in bytes from the anchor of the object to the start of the block.
    pub(crate) offset: Form,
    pub(crate) length: Form,
}

impl Block {
    /// The distance from the anchor to the end of the block, if a form can express it.
    pub(crate) fn end(&self) -> Option<Form> {
        self.offset.plus(1, &self.length)
    }
}

/// What is known about the length of a block.
#[derive(Clone, Copy)]
struct Length {
    bounds: Interval,
    /// The length is a multiple of this number of bytes.
    unit: i128,
    /// Whether the block certainly extends to the end of its object.
    reaches_end: bool,
}

/// What is known about the bytes of a copy.
#[derive(Clone, Copy)]
struct Copied {
    /// Whether they become the prefix of a new object.
    is_prefix: bool,
    may_be_uninitialised: bool,
    /// With shapes, the offset of a zero byte among them. It must be found before a move takes their
    /// cells out of the state, since the fields under those cells are stale.
    terminator: Option<Form>,
}

/// How a block covers the elements of a field.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Coverage {
    /// The block may cover only a part of an element.
    Fragments,
    /// The block covers each element entirely or not at all.
    Elements,
    /// The block covers all elements.
    All,
}

impl Length {
    /// The bytes that a block of this length may cover if it starts at the given target and ends at
    /// or before `end`.
    fn extent(self, Target { class, offsets }: Target, end: i128) -> Option<Place> {
        if let Some(bytes) = self.bounds.as_constant().filter(|&bytes| bytes < END.into()) {
            return Place::at(class, offsets, bytes as i64);
        }
        if self.bounds.high < offsets.stride {
            return Place::at(class, offsets, self.bounds.high as i64);
        }
        let starts = Place::at(class, offsets, 1)?;
        let end = (i128::from(starts.last) + self.bounds.high).min(end).min(END.into()) as i64;
        Some(Place::scalar(class, starts.first, end - starts.first))
    }

    fn coverage(self, starts: Offsets, field: Place) -> Coverage {
        let (first, end) = (i128::from(field.first), i128::from(field.end()));
        let starts_before = starts.range.high <= first;
        let ends_after = self.reaches_end || starts.range.low.max(0) + self.bounds.low >= end;
        // Whether no boundary that is congruent to `phase` modulo `period` lies within an element.
        let spares = |period: i128, phase: i128| {
            let period = gcd(period, field.period().into());
            let distance =
                if period == 0 { phase - first } else { (phase - first).rem_euclid(period) };
            let bytes = i128::from(field.bytes);
            (period == 0 || period >= bytes) && !(1..bytes).contains(&distance)
        };
        let (period, phase) = match self.bounds.as_constant() {
            Some(bytes) => (starts.stride, starts.phase + bytes),
            None => (gcd(starts.stride, self.unit), starts.phase),
        };
        if starts_before && ends_after {
            Coverage::All
        } else if (starts_before || spares(starts.stride, starts.phase))
            && (ends_after || spares(period, phase))
        {
            Coverage::Elements
        } else {
            Coverage::Fragments
        }
    }
}

impl State {
    /// Whether `part` certainly lies within `whole`.
    pub(crate) fn contains(&self, whole: &Block, part: &Block) -> bool {
        whole.object == part.object
            && self.numbers.is_at_most(&whole.offset, &part.offset)
            && part
                .end()
                .zip(whole.end())
                .is_some_and(|(end, limit)| self.numbers.is_at_most(&end, &limit))
    }

    /// Whether two blocks may share a byte.
    pub(crate) fn may_intersect(&self, heap: &Heap, one: &Block, other: &Block) -> bool {
        if one.object != other.object {
            return self.may_alias(heap, one.object, other.object);
        }
        let precedes = |first: &Block, second: &Block| {
            first.end().is_some_and(|end| self.numbers.is_at_most(&end, &second.offset))
                || self.numbers.entails(&first.length)
        };
        !precedes(one, other) && !precedes(other, one)
    }

    fn length_of(&self, block: &Block, unit: i128) -> Length {
        let end = block.offset.plus(1, &block.length);
        Length {
            bounds: self.numbers.bounds(&block.length).meet(Interval::NATURAL),
            unit: gcd(block.length.content(), block.length.constant).max(unit),
            reaches_end: end
                .is_some_and(|end| self.numbers.is_at_most(&self.object(block.object).room, &end)),
        }
    }

    /// The targets at which `block` may start, and the places that it may cover.
    fn extents(&self, heap: &mut Heap, block: &Block, length: Length) -> (Vec<Target>, Places) {
        let targets = self.targets_at(heap, block.object, &block.offset);
        let (mut starts, mut extents) = (Vec::new(), Places::new());
        let end = block.offset.plus(1, &block.length);
        let rest = end.map_or(0, |end| self.least_room(block.object, &end).max(0));
        for target in heap.sets.get(targets).to_vec() {
            let end = heap.size(target.class).high - rest;
            let inside = Interval::new(0, end - length.bounds.low);
            let start = target.offsets.within(inside).map(|offsets| Target { offsets, ..target });
            if let Some((start, extent)) =
                start.and_then(|start| Some((start, length.extent(start, end)?)))
            {
                starts.push(start);
                extents.push(extent);
            }
        }
        (starts, extents)
    }

    /// Prepares a write of `block` by removing its cells.  
    fn clear(&mut self, heap: &mut Heap, block: &Block, extents: &Places, written: Written) {
        let write = Overwrite { block: *block, places: extents, written };
        Facts::before_write(self, heap, &write);
        let Block { object, offset, length } = *block;
        let numbers = &self.numbers;
        self.cells.retain(|cell| {
            let Some(start) = cell.offset.minus(&offset).filter(|_| cell.object == object) else {
                return true;
            };
            !(numbers.entails(&start.negated())
                && numbers.is_at_most(&start.shifted(cell.value.bytes().into()), &length))
        });
        self.evict_cells(heap, |state, heap, cell| {
            state.overlaps(heap, cell, object, (&offset, &length), extents)
        });
        Facts::around_write(self, heap, &write, None, |_, _| {});
        heap.has_given_up |= heap.tables.startup.contains(heap.edge.index())
            && extents.iter().any(|extent| heap.class(extent.class).is_fixed);
    }

    /// Whether a block is all of its object.
    fn is_whole(&self, block: &Block, length: Length) -> bool {
        length.reaches_end
            && self.object(block.object).before.plus(1, &block.offset) == Some(Form::ZERO)
    }

    /// Prepares a write to the fields of `object`, which may have pending contents. If the write
    /// covers the whole object (`is_whole`), nothing is left of the pending contents.
    pub(crate) fn spill(&mut self, heap: &mut Heap, object: ObjectIndex, is_whole: bool) {
        if let Some(pending) = self.object_mut(object).pending.as_mut().filter(|_| is_whole) {
            pending.flags = Flags::empty();
        }
        self.settle_if_single(heap, object);
        if let Some(pending) = &mut self.object_mut(object).pending {
            pending.has_spilled = true;
        }
    }

    /// Exposes the objects whose addresses a block may hold, as reading its bytes does.
    pub(crate) fn expose_contents(&mut self, heap: &mut Heap, block: Block) {
        if !heap.tracks_shapes() || self.may_hold_pointer(heap, block.object) {
            self.indices().for_each(|index| self.publish(heap, index));
            heap.has_given_up |= heap.tracks_shapes();
        }
        // The block may be empty or invalid, so nothing is learnt from this load.

        let mut reader = self.clone();
        let last = reader.numbers.bounds(&block.length).high.clamp(1, END.into()) - 1;
        let distance = reader.numbers.any_in(Interval::new(0, last));
        let offset = block.offset.plus(1, &distance);
        let offset = offset.unwrap_or_else(|| reader.numbers.any_in(Interval::TOP));
        let byte = IntTy { bits: 8, signed: false };
        if let Ok(value) = reader.load(heap, block.object, offset, byte, false) {
            reader.as_number(heap, value);
        }
    }

    /// Writes one of the values `byte` to each byte of `block`, as `memset` does.
    pub(crate) fn fill(&mut self, heap: &mut Heap, block: Block, byte: Values) {
        self.fill_bytes(heap, block, byte, true);
    }

    /// The same, if `is_complete`. Otherwise a byte may instead stay uninitialised.
    pub(crate) fn fill_bytes(
        &mut self,
        heap: &mut Heap,
        block: Block,
        byte: Values,
        is_complete: bool,
    ) {
        let length = self.length_of(&block, 1);
        if length.bounds.is_empty() || length.bounds.high == 0 {
            return;
        }
        let (is_zero, object) = (byte.flags == Flags::ZERO, *self.object(block.object));
        let (starts, extents) = self.extents(heap, &block, length);
        self.clear(
            heap,
            &block,
            &extents,
            if is_zero { Written::Zeros } else { Written::Anything },
        );
        let is_whole = self.is_whole(&block, length);
        let is_initialised = !byte.flags.contains(Flags::UNINITIALISED);
        // The flags say it if all of a declared object is initialised.
        if !is_initialised || is_complete && (object.declared.is_none() || !is_whole) {
            Initialisation::on_fill(self, heap, block, is_initialised);
        }
        if let Some(pending) =
            self.object_mut(block.object).pending.as_mut().filter(|_| is_zero && is_whole)
        {
            *pending = Pending { flags: Flags::ZERO, has_spilled: false };
            return;
        }
        self.spill(heap, block.object, is_whole);
        let is_certain = starts.len() == 1 && self.is_certain(heap, block.object);
        let garbage = byte.fragmented(&mut heap.sets);
        let invalid = (is_zero && heap.tables.checks_bounds || writes_text(heap))
            .then(|| invalid_pointer(&byte));
        for (start, extent) in starts.into_iter().zip(extents) {
            let fields = heap.fields_with_extents(start.class);
            let is_covered = |&field: &FieldId| {
                length.coverage(start.offsets, heap.field(field).place) == Coverage::All
            };
            let covered = Vec::from_iter(fields.iter().copied().filter(is_covered));
            for field in fields {
                let place = heap.field(field).place;
                if !place.overlaps(extent) {
                    continue;
                }
                let coverage = length.coverage(start.offsets, place);
                let is_exact = place.bytes == 1
                    || is_zero
                        && (coverage != Coverage::Fragments
                            || self.flags_of(heap, field) == Flags::ZERO);
                let how =
                    Write { is_strong: is_certain && coverage == Coverage::All, ..Write::WEAK };
                let invalid =
                    invalid.as_ref().filter(|_| i128::from(place.bytes) == heap.word_bytes());
                let values = if is_exact { &byte } else { invalid.unwrap_or(&garbage) };
                self.update(heap, field, values, how);
                Relations::on_field_write(
                    self,
                    heap,
                    field,
                    values,
                    self.object(block.object).pending,
                    &|other| is_zero && covered.contains(&field) && covered.contains(&other),
                );
            }
        }
        if object.flags.intersects(Flags::WILD) {
            if byte.flags.contains(Flags::FOREIGN) {
                heap.expose_all();
            }
            self.clobber_beyond_targets(heap, block.object, byte.flags & Flags::UNINITIALISED);
        }
    }

    /// Copies the block `from` to `to`. The blocks may overlap, and their length is a multiple of
    /// `unit`. If `to` is the prefix of a new object (`is_prefix`), an element that is only partly
    /// copied is indeterminate.
    pub(crate) fn copy(
        &mut self,
        heap: &mut Heap,
        [to, from]: [Block; 2],
        unit: i128,
        is_prefix: bool,
    ) {
        let length = self.length_of(&to, unit);
        if length.bounds.is_empty() || length.bounds.high == 0 {
            return;
        }
        let may_be_uninitialised = self.may_be_uninitialised(heap, from);
        let terminator =
            if heap.tracks_shapes() { self.copied_terminator(heap, &from) } else { None };
        let copied = Copied { is_prefix, may_be_uninitialised, terminator };
        Facts::around_copy(self, heap, to, from, may_be_uninitialised, |state, heap| {
            state.copy_fields(heap, [to, from], length, copied)
        });
    }

    /// Gives the fields of the block `to` the values of the fields of `from`.
    fn copy_fields(
        &mut self,
        heap: &mut Heap,
        [to, from]: [Block; 2],
        length: Length,
        Copied { is_prefix, may_be_uninitialised, mut terminator }: Copied,
    ) {
        let (target, source) = (*self.object(to.object), *self.object(from.object));
        let (sources, read) = self.extents(heap, &from, length);
        let wild = source.flags & Flags::WILD;
        heap.note_wild_read(wild);
        self.settle(heap, from.object);
        self.commit_cells(heap, |state, heap, cell| {
            !wild.is_empty()
                || state.overlaps(heap, cell, from.object, (&from.offset, &from.length), &read)
        });
        self.note_access(heap, from.object);
        if is_prefix {
            // The new object takes over what the old one has owned.
            self.evict_cells(heap, |state, heap, cell| {
                cell.value.object.is_some() && state.may_alias(heap, cell.object, from.object)
            });
        }
        let is_indivisible =
            !self.is_contended(heap, to.object) && !self.is_contended(heap, from.object);
        if !heap.tracks_shapes() {
            terminator = self.copied_terminator(heap, &from).filter(|_| is_indivisible);
        }
        let (starts, extents) = self.extents(heap, &to, length);
        let is_string =
            terminator.is_some_and(|end| self.numbers.is_at_most(&from.length, &end.shifted(1)));

        let mut writes = Vec::new();
        for (start, extent) in starts.iter().zip(&extents) {
            let is_at_inner_cursor = is_inner_cursor(heap, *start);
            for field in heap.fields_with_extents(start.class) {
                let place = heap.field(field).place;
                if !place.overlaps(*extent) {
                    continue;
                }
                let (coverage, mut values) =
                    (length.coverage(start.offsets, place), Values::only(wild));
                let is_elementwise = coverage != Coverage::Fragments || is_prefix;
                for (origin, read) in sources.iter().zip(&read) {
                    let elements = is_elementwise.then_some(place);
                    let (own, source) =
                        self.copied_values(heap, elements, start.offsets, *origin, *read);
                    Ownership::on_field_copy(heap, field, &own, source.filter(|_| is_prefix));
                    values = values.join(&own, &mut heap.sets);
                }
                let texts = heap.class(start.class).known_texts();
                let leaves_text =
                    is_at_inner_cursor && texts.iter().all(|text| !text.place.overlaps(place));
                if i128::from(place.bytes) == heap.word_bytes()
                    && (leaves_text || writes_text(heap))
                {
                    values = invalid_pointer(&values);
                }
                if is_string && place == Place::scalar(start.class, extent.end() - 1, 1) {
                    values = Values::only(Flags::ZERO | values.flags & Flags::UNINITIALISED);
                }
                if !may_be_uninitialised || !wild.is_empty() {
                    values.flags.set(Flags::UNINITIALISED, may_be_uninitialised);
                }
                writes.push((field, values, coverage == Coverage::All));
            }
        }
        let pending = self.objects.iter().filter(|object| object.pending.is_some());
        let pending = Vec::from_iter(pending.map(|object| object.targets));

        self.clear(heap, &to, &extents, if is_string { Written::Text } else { Written::Anything });
        self.spill(heap, to.object, self.is_whole(&to, length));
        let is_certain = starts.len() == 1 && self.is_certain(heap, to.object);
        let mut renewed = Vec::from_iter(
            pending.iter().flat_map(|&set| heap.sets.get(set).iter().map(|it| it.class)),
        );
        renewed.retain(|&class| heap.is_single(class));
        for (field, mut values, is_covered) in writes {
            let is_strong = is_certain && is_covered;
            // A copied pointer may point to an object that has just been superseded.
            if heap.sets.get(values.hull.targets).iter().any(|it| renewed.contains(&it.class)) {
                values.flags |= Flags::SUPERSEDED;
            }
            // The copy may overwrite the end of a string to which a copied pointer points.
            for &extent in &extents {
                if heap.sets.has_class(values.hull.targets, extent.class)
                    && heap.may_hit_terminator(extent)
                {
                    values.flags |= Flags::UNTERMINATED;
                }
            }
            self.update(heap, field, &values, Write { is_strong, ..Write::WEAK });
            Relations::on_field_write(
                self,
                heap,
                field,
                &values,
                self.object(to.object).pending,
                &|_| false,
            );
        }
        if target.flags.intersects(Flags::WILD) {
            for read in read {
                let bytes = self.bytes_within(heap, read);
                heap.expose(bytes.hull.fragments);
            }
            let mut source = wild;
            source.set(Flags::UNINITIALISED, may_be_uninitialised);
            self.clobber_beyond_targets(heap, to.object, source);
        } else if let Some(end) = terminator.and_then(|end| end.plus(1, &to.offset)) {
            Strings::on_copied_terminator(self, heap, to.object, end);
        }
    }

    /// The distance from the start of the block `from` to a zero byte, if one is known to lie
    /// within the block.
    fn copied_terminator(&mut self, heap: &mut Heap, from: &Block) -> Option<Form> {
        let end = self.terminator_from(heap, from.object, &from.offset)?.minus(&from.offset)?;
        let is_inside = self.numbers.entails(&end.negated())
            && self.numbers.is_at_most(&end.shifted(1), &from.length);
        (is_inside && !self.object(from.object).flags.intersects(Flags::WILD)).then_some(end)
    }

    /// The values that `elements` of a field receive when a block is copied from `origin` to the
    /// offsets `starts`, and the field that the values come from. The source block lies within
    /// `read`. If `elements` is `None`, the field receives fragments of values.
    fn copied_values(
        &mut self,
        heap: &mut Heap,
        elements: Option<Place>,
        starts: Offsets,
        origin: Target,
        read: Place,
    ) -> (Values, Option<FieldId>) {
        let Some(place) = elements else { return (self.bytes_within(heap, read), None) };
        let offsets = place.starts().plus(origin.offsets).plus(starts.negated());
        let last =
            i128::from(read.end()).min(heap.size(origin.class).high) - i128::from(place.bytes);
        let first = read.first - (place.run - 1) * place.bytes;
        let offsets = offsets.within(Interval::new(first.into(), last));
        match offsets
            .and_then(|offsets| Place::of_runs(origin.class, offsets, place.bytes, place.run))
        {
            None => (Values::NONE, None),
            // Copies within one class would otherwise make each new field the source of another.
            Some(source)
                if source.first != place.first
                    && (heap.is_crowded(source) || heap.tracks_shapes()) =>
            {
                let all =
                    Offsets::new(Interval::new(0, last), source.bytes.into(), source.first.into());
                match all.and_then(|all| Place::at(origin.class, all, place.bytes)) {
                    Some(array) if source.period() % source.bytes == 0 => {
                        self.values_at(heap, array)
                    }
                    _ => (self.bytes_within(heap, read), None),
                }
            }
            Some(source) if source.is_scalar() || source.stride >= source.bytes => {
                self.values_at(heap, source)
            }
            Some(_) => (self.bytes_within(heap, read), None),
        }
    }

    /// The values that a field may hold after it receives some of the bytes of `extent`.
    fn bytes_within(&mut self, heap: &mut Heap, extent: Place) -> Values {
        let class: Class = extent.class;
        let last = i128::from(extent.end()).min(heap.size(class).high) - 1;
        let offsets = Offsets::new(Interval::new(extent.first.into(), last), 1, 0);
        match offsets.and_then(|offsets| Place::at(class, offsets, 1)) {
            Some(bytes) => self.values_at(heap, bytes).0.fragmented(&mut heap.sets),
            None => Values::NONE,
        }
    }

    /// Whether a cell or an owning range may have a pointer that lies in `object`.
    pub(crate) fn may_hold_pointer(&self, heap: &Heap, object: ObjectIndex) -> bool {
        let cells =
            self.cells.iter().filter(|cell| cell.value.object.is_some()).map(|cell| cell.object);
        let mut holders = cells.chain(self.folded().into_iter().map(|it| it.holder));
        self.object(object).flags.intersects(Flags::WILD)
            || holders.any(|holder| self.may_alias(heap, holder, object))
    }

    /// Whether a prefix says that all of `object` is initialised.
    pub(crate) fn is_fully_initialised(&self, object: ObjectIndex) -> bool {
        let data = self.object(object);
        let offset = data.before.negated();
        let size = data.before.plus(1, &data.room);
        size.is_some_and(|length| self.is_in_prefix(&Block { object, offset, length }))
    }

    /// Whether initialisation is checked, and a byte of `block` may be uninitialised.
    pub(crate) fn may_be_uninitialised(&mut self, heap: &mut Heap, block: Block) -> bool {
        heap.tables.checks_initialisation
            && !Initialisation::is_block_initialised(self, heap, block)
    }
}
