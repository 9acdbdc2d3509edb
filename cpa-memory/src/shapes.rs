// SPDX-License-Identifier: Apache-2.0
//! The layer of shapes: arrays that own their elements, and lists and trees that own their nodes.
//!
//! A private object whose pointers are all in variables and dirty cells is described exactly, as in
//! separation logic. This layer keeps objects private however many there are. At the head of a loop it
//! *folds* each one to which a single cell points into an [`OwningRange`], and before an access it
//! *unfolds* one again (Distefano, O'Hearn and Yang, *A Local Shape Analysis Based on Separation
//! Logic*, 2006). The bounds of a range are symbolic (Cousot, Cousot and Logozzo, 2011):
//!
//! ```c
//! for (i = 0; i < count; i++)   // the elements from `i` up to `count` own one live object each
//!     free(names[i]);           // unfolds one of them, and leaves the others alone
//! ```
//!
//! A range hides the fields under it, as a dirty cell does. No cell and no other range overlaps it.
//! Ranges exist only while all calls are inlined, and states of different shapes are not joined.

mod arrays;
mod folding;
mod keys;
mod lengths;
mod moves;
mod unfolding;

use mem_numbers::form::Form;
use mem_unknowns::Heap;
use mem_values::flags::Flags;
use mem_values::hull::Values;
use mem_values::targets::{Class, TargetSet};

pub(crate) use self::lengths::Length;
use crate::cells::{Block, Location};
use crate::fields::Write;
use crate::state::{ObjectIndex, State};

/// The most edges of a program whose shapes are tracked.
const MAX_EDGES: usize = 15_000;

/// What memory holds that may have a copy of an owning pointer. Only a foreign pointer may refer to a
/// private object.
const STALE: Flags = Flags::FOREIGN.union(Flags::ZERO);

/// A set of initialised pointers. Each that is not null is the only pointer to a live *folded* object,
/// which one of the state's [`Node`]s describes.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct OwningPointers {
    /// The starts of the classes of the objects.
    pub(crate) targets: TargetSet,
    pub(crate) may_be_null: bool,
    pub(crate) length: Option<Length>,
}

impl OwningPointers {
    const NULL: Self = Self { targets: TargetSet::EMPTY, may_be_null: true, length: None };

    pub(crate) fn join(self, heap: &mut Heap, other: Self) -> Self {
        let targets = heap.sets.union(self.targets, other.targets);
        let length = match (self.targets.is_empty(), other.targets.is_empty()) {
            (true, _) => other.length,
            (false, true) => self.length,
            (false, false) => self.length.filter(|_| self.length == other.length),
        };
        Self { targets, length, may_be_null: self.may_be_null || other.may_be_null }
    }
}

/// The pointers at `start`, `start + stride` and so on before `end`, from the anchor of `holder`.
/// `end - start` is a multiple of `stride`, and not negative.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct OwningRange {
    pub(crate) holder: ObjectIndex,
    pub(crate) start: Form,
    pub(crate) end: Form,
    pub(crate) stride: i128,
    pub(crate) pointers: OwningPointers,
    /// An object of the state to whose start exactly one member of the folded objects points. Such a
    /// range has one pointer, which is not null: it is a list segment, or the path to a subtree.
    pub(crate) hole: Option<ObjectIndex>,
}

impl OwningRange {
    /// The range of one pointer.
    fn single(holder: ObjectIndex, start: Form, stride: i128, pointers: OwningPointers) -> Self {
        Self { holder, start, end: start.shifted(stride), stride, pointers, hole: None }
    }

    /// The offset of the pointer, if the range has exactly one and its offset is constant.
    pub(crate) fn as_member(&self) -> Option<i128> {
        self.start.as_constant().filter(|_| self.end == self.start.shifted(self.stride))
    }

    fn is_null(&self) -> bool {
        self.pointers == OwningPointers::NULL
    }

    /// By how many bytes `offset` follows the position of a pointer, if that is constant.
    fn phase_of(&self, offset: &Form) -> Option<i128> {
        let distance = offset.minus(&self.start)?;
        (distance.content() % self.stride == 0).then(|| distance.constant.rem_euclid(self.stride))
    }

    /// The bytes from the first pointer to the last one.
    fn block(&self, heap: &Heap) -> Option<Block> {
        self.block_of_items(heap.word_bytes())
    }

    /// The bytes from the first position of this range to the last one, if each has an item of `bytes` bytes.
    fn block_of_items(&self, bytes: i128) -> Option<Block> {
        let length = self.end.minus(&self.start)?.shifted(bytes - self.stride);
        Some(Block { object: self.holder, offset: self.start, length })
    }
}

/// A kind of folded object. The fields of its class describe all its bytes but the `members`.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Node {
    pub(crate) class: Class,
    /// The pointers by which the object owns others, in ascending order.
    pub(crate) members: Vec<Member>,
    /// Whether the object has a zero byte.
    pub(crate) is_string: bool,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Member {
    pub(crate) offset: i128,
    pub(crate) pointers: OwningPointers,
}

/// What a state says about its folded objects.
#[derive(Clone, PartialEq, Default, Debug)]
pub(crate) struct Shapes {
    /// The ranges of one holder are in ascending order, as far as that is known.
    pub(crate) ranges: Vec<OwningRange>,
    /// One node for each class and set of offsets of members, in ascending order.
    nodes: Vec<Node>,
}

impl Shapes {
    /// The joined `ranges` of two states, with the nodes of both.
    pub(crate) fn joined(heap: &mut Heap, sides: [&Self; 2], ranges: Vec<OwningRange>) -> Self {
        let mut joined = Self { ranges, nodes: sides[0].nodes.clone() };
        sides[1].nodes.iter().for_each(|node| joined.add_node(heap, node));
        joined
    }

    fn add_node(&mut self, heap: &mut Heap, new: &Node) {
        let key =
            |node: &Node| (node.class, Vec::from_iter(node.members.iter().map(|it| it.offset)));
        match self.nodes.binary_search_by_key(&key(new), key) {
            Ok(at) => {
                let known = &mut self.nodes[at];
                known.is_string &= new.is_string;
                for (ours, theirs) in known.members.iter_mut().zip(&new.members) {
                    ours.pointers = ours.pointers.join(heap, theirs.pointers);
                }
            }
            Err(at) => self.nodes.insert(at, new.clone()),
        }
    }

    /// The kinds of folded objects to which a pointer with `targets` may point.
    pub(crate) fn nodes_of(&self, heap: &Heap, targets: TargetSet) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(move |node| heap.sets.has_class(targets, node.class))
    }
}

/// Whether shapes are worth tracking: the program uses the heap, and all its calls can be inlined.
pub(crate) fn suit(heap: &Heap) -> bool {
    let (tables, module) = (&heap.tables, heap.module());
    let functions = tables.calls.reachable([module.main]);
    tables.manages_objects.contains(module.main.index())
        && !module.has_threads()
        && tables.interrupts.is_empty()
        && functions.iter().all(|&func| !tables.calls.is_recursive(func))
        && tables.sizes.iter().sum::<usize>() <= MAX_EDGES
}

impl State {
    pub(crate) fn ranges_of(&self, holder: ObjectIndex) -> impl Iterator<Item = &OwningRange> {
        self.shapes.ranges.iter().filter(move |range| range.holder == holder)
    }

    /// The number of variables, cells and folded objects that point into `object`.
    pub(crate) fn references_to(&self, object: ObjectIndex) -> usize {
        let variables = self.frames.iter().flatten().map(|(_, value)| value.object);
        let cells = self.cells.iter().map(|cell| cell.value.object);
        let holes = self.shapes.ranges.iter().map(|range| range.hole);
        variables.chain(cells).chain(holes).filter(|&it| it == Some(object)).count()
    }

    fn is_empty(&self, range: &OwningRange) -> bool {
        self.numbers.is_at_most(&range.end, &range.start.shifted(range.stride - 1))
    }

    /// Whether `range` may have a pointer that is not null.
    pub(crate) fn may_own(&self, range: &OwningRange) -> bool {
        !range.is_null() && !self.is_empty(range)
    }

    /// Whether a pointer of `range` may share a byte with `block`.
    fn may_touch(&self, heap: &Heap, range: &OwningRange, block: &Block) -> bool {
        self.may_touch_items(heap, range, heap.word_bytes(), block)
    }

    /// Whether an item of `bytes` bytes at a position of `range` may share a byte with `block`.
    fn may_touch_items(
        &self,
        heap: &Heap,
        range: &OwningRange,
        bytes: i128,
        block: &Block,
    ) -> bool {
        if range.holder != block.object {
            return self.may_alias(heap, range.holder, block.object);
        }
        let position = range.phase_of(&block.offset).zip(block.length.as_constant());
        let is_between_items = position
            .is_some_and(|(phase, length)| bytes <= phase && phase + length <= range.stride);
        !is_between_items
            && range.block_of_items(bytes).is_none_or(|own| self.may_intersect(heap, &own, block))
    }

    /// Whether a cell or a range that may lie in `object` has a pointer.
    pub(crate) fn may_hold_pointer(&self, heap: &Heap, object: ObjectIndex) -> bool {
        let cells =
            self.cells.iter().filter(|cell| cell.value.object.is_some()).map(|cell| cell.object);
        let mut holders = cells.chain(self.shapes.ranges.iter().map(|range| range.holder));
        self.object(object).flags.intersects(Flags::WILD)
            || holders.any(|holder| self.may_alias(heap, holder, object))
    }

    /// Whether a range may overlap `location`.
    pub(crate) fn has_range_at(&self, heap: &Heap, location: Location) -> bool {
        self.shapes.ranges.iter().any(|range| self.may_touch(heap, range, &location.block()))
    }

    /// Adds `new`, which must overlap no cell and no other range, unless it is empty.
    fn add_range(&mut self, new: OwningRange) {
        let follows =
            |other: &OwningRange| match (new.phase_of(&Form::ZERO), other.phase_of(&Form::ZERO)) {
                _ if other.holder != new.holder => false,
                (ours, theirs) if ours != theirs => ours < theirs,
                _ => self.numbers.is_at_most(&new.end, &other.start),
            };
        if !self.is_empty(&new) {
            let at = self.shapes.ranges.iter().position(follows);
            self.shapes.ranges.insert(at.unwrap_or(self.shapes.ranges.len()), new);
        }
    }

    /// Removes and returns the ranges that a predicate selects.
    fn take_ranges(
        &mut self,
        mut is_selected: impl FnMut(&Self, &OwningRange) -> bool,
    ) -> Vec<OwningRange> {
        let (taken, kept) = self.shapes.ranges.iter().partition(|range| is_selected(self, range));
        self.shapes.ranges = kept;
        taken
    }

    /// Removes the ranges of `holder`, whose contents cease to exist.
    pub(crate) fn discard_ranges_of(&mut self, heap: &mut Heap, holder: ObjectIndex) {
        for range in self.take_ranges(|_, range| range.holder == holder) {
            self.lose_objects(heap, &range);
        }
    }

    /// Lets the fields describe all of `block` again, by giving up the ranges there.
    pub(crate) fn evict_ranges(&mut self, heap: &mut Heap, block: Block) {
        for range in self.take_ranges(|state, range| state.may_touch(heap, range, &block)) {
            self.give_up_range(heap, &range);
        }
    }

    /// Accounts for a removed `range` whose pointers still exist.
    pub(crate) fn give_up_range(&mut self, heap: &mut Heap, range: &OwningRange) {
        self.lose_objects(heap, range);
        self.uncover(heap, range);
    }

    fn lose_objects(&mut self, heap: &mut Heap, range: &OwningRange) {
        if self.may_own(range) {
            self.note_leak(heap, range.pointers.targets);
        }
    }

    /// Makes the fields under the removed `range` include its pointers, which own nothing any more.
    fn uncover(&mut self, heap: &mut Heap, range: &OwningRange) {
        let Some(offset) = self.any_offset_in(range) else { return };
        let values = Values::only(if range.is_null() { Flags::ZERO } else { STALE });
        self.spill(heap, range.holder, false);
        for place in self.places(heap, range.holder, &offset, heap.word_bytes() as i64) {
            for field in heap.fields_over(place) {
                let is_aligned = heap.field(field).place.is_aligned_with(place);
                let values = if is_aligned { values } else { values.fragmented(&mut heap.sets) };
                self.update(heap, field, &values, Write::WEAK);
            }
        }
    }

    /// A form that may be the offset of any pointer of `range`; `None` if the range is empty.
    fn any_offset_in(&mut self, range: &OwningRange) -> Option<Form> {
        if self.is_empty(range) {
            return None;
        }
        let (first, end) =
            (self.numbers.bounds(&range.start).low, self.numbers.bounds(&range.end).high);
        let stride = num_integer::gcd(range.stride, range.start.content());
        let bounds = numeric::Interval::new(first, end - range.stride);
        Some(self.any_offset(mem_values::targets::Offsets::new(
            bounds,
            stride,
            range.start.constant,
        )?))
    }
}
