// SPDX-License-Identifier: Apache-2.0
//! Shapes: arrays that own their elements, and lists and trees that own their nodes.
//!
//! A private object whose pointers are all in variables and dirty cells is described exactly, as in
//! separation logic. This fact keeps objects private however many there are. At the head of a loop it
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
mod join;
mod keys;
mod lengths;
mod membership;
mod moves;
mod unfolding;

use std::hash::Hash;

use cfa::Op;
use cpa_core::domain::Level;
use mem_invariants::Heap;
use mem_numbers::{Form, Purpose};
use mem_values::{Class, Flags, TargetSet, Values};
use module_interp::Mismatch;
use rustc_hash::FxHasher;
use serde::{Deserialize, Serialize};

use self::lengths::Length;
use crate::cells::{Block, Location};
use crate::facts::{Fact, Leaks, Lifetime, Overwrite, Written};
use crate::fields::Write;
use crate::join::{Join, Joined, LAST_NEW_CELL};
use crate::membership::Membership;
use crate::state::{Cell, ObjectIndex, State, Value};

/// The most edges of a program whose shapes are tracked.
const MAX_EDGES: usize = 15_000;

/// What memory holds that may have a copy of an owning pointer. Only a foreign pointer may refer to a
/// private object.
const STALE: Flags = Flags::FOREIGN.union(Flags::ZERO);

/// A set of initialised pointers. Each that is not null is the only pointer to a live *folded* object,
/// which one of the state's [`Node`]s describes.
#[derive(Clone, Copy, PartialEq, Debug)]
struct OwningPointers {
    /// The starts of the classes of the objects.
    targets: TargetSet,
    may_be_null: bool,
    length: Option<Length>,
}

impl OwningPointers {
    const NULL: Self = Self { targets: TargetSet::EMPTY, may_be_null: true, length: None };

    fn join(self, heap: &mut Heap, other: Self) -> Self {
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
struct OwningRange {
    holder: ObjectIndex,
    start: Form,
    end: Form,
    stride: i128,
    pointers: OwningPointers,
    /// An object of the state to whose start exactly one member of the folded objects points. Such a
    /// range has one pointer, which is not null: it is a list segment, or the path to a subtree.
    hole: Option<ObjectIndex>,
}

impl OwningRange {
    /// The range of one pointer.
    fn single(holder: ObjectIndex, start: Form, stride: i128, pointers: OwningPointers) -> Self {
        Self { holder, start, end: start.shifted(stride), stride, pointers, hole: None }
    }

    /// The offset of the pointer, if the range has exactly one and its offset is constant.
    fn as_member(&self) -> Option<i128> {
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
struct Node {
    class: Class,
    /// The pointers by which the object owns others, in ascending order.
    members: Vec<Member>,
    /// Whether the object has a zero byte.
    is_string: bool,
}

#[derive(Clone, Copy, PartialEq, Debug)]
struct Member {
    offset: i128,
    pointers: OwningPointers,
}

/// What a state says about its folded objects. Entry and exit states have none.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Shapes {
    /// The ranges of one holder are in ascending order, as far as that is known.
    #[serde(skip)]
    ranges: Vec<OwningRange>,
    /// One node for each class and set of offsets of members, in ascending order.
    #[serde(skip)]
    nodes: Vec<Node>,
    /// Only within a join: the index of each range in both operands.
    #[serde(skip)]
    origins: Vec<[usize; 2]>,
}

/// Pointers in `holder` that a range describes in place of cells. The fields under them are stale.
#[derive(Clone, Copy)]
pub(crate) struct Folded {
    pub(crate) holder: ObjectIndex,
    /// The offset of the pointer, if there is exactly one and its offset is constant.
    pub(crate) member: Option<i128>,
    /// An object of the state to which they certainly lead.
    pub(crate) hole: Option<ObjectIndex>,
}

impl Shapes {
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
    fn nodes_of(&self, heap: &Heap, targets: TargetSet) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(move |node| heap.sets.has_class(targets, node.class))
    }
}

impl State {
    fn ranges_of(&self, holder: ObjectIndex) -> impl Iterator<Item = &OwningRange> {
        self.facts.shapes.ranges.iter().filter(move |range| range.holder == holder)
    }

    fn is_empty(&self, range: &OwningRange) -> bool {
        self.numbers.is_at_most(&range.end, &range.start.shifted(range.stride - 1))
    }

    /// Whether `range` may have a pointer that is not null.
    fn may_own(&self, range: &OwningRange) -> bool {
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

    /// Whether a range may overlap `location`.
    pub(crate) fn has_range_at(&self, heap: &Heap, location: Location) -> bool {
        self.facts.shapes.ranges.iter().any(|range| self.may_touch(heap, range, &location.block()))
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
            let at = self.facts.shapes.ranges.iter().position(follows);
            self.facts.shapes.ranges.insert(at.unwrap_or(self.facts.shapes.ranges.len()), new);
        }
    }

    /// Removes and returns the ranges that a predicate selects.
    fn take_ranges(
        &mut self,
        mut is_selected: impl FnMut(&Self, &OwningRange) -> bool,
    ) -> Vec<OwningRange> {
        let (taken, kept) =
            self.facts.shapes.ranges.iter().partition(|range| is_selected(self, range));
        self.facts.shapes.ranges = kept;
        taken
    }

    /// Lets the fields describe all of `block` again, by giving up the ranges there.
    fn evict_ranges(&mut self, heap: &mut Heap, block: Block) {
        for range in self.take_ranges(|state, range| state.may_touch(heap, range, &block)) {
            self.give_up_range(heap, &range);
        }
    }

    /// Accounts for a removed `range` whose pointers still exist.
    fn give_up_range(&mut self, heap: &mut Heap, range: &OwningRange) {
        self.lose_objects(heap, range);
        self.uncover(heap, range);
    }

    fn lose_objects(&mut self, heap: &mut Heap, range: &OwningRange) {
        if self.may_own(range) {
            Leaks::on_loss(self, heap, range.pointers.targets);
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
        Some(self.any_offset(mem_values::Offsets::new(bounds, stride, range.start.constant)?))
    }
}

impl Shapes {
    /// Whether shapes are worth tracking: the program uses the heap, and all its calls can be inlined.
    pub(crate) fn wants_shapes(heap: &Heap) -> bool {
        let (tables, module) = (&heap.tables, heap.module());
        let functions = tables.calls.reachable([module.main]);
        tables.manages_objects.contains(module.main.index())
            && !module.has_threads()
            && tables.interrupts.is_empty()
            && functions.iter().all(|&func| !tables.calls.is_recursive(func))
            && tables.sizes.iter().sum::<usize>() <= MAX_EDGES
    }

    /// The cases that replace `state` before a copy that is no edge. `blocks` are its source and its
    /// destination. Takes the state if there is an answer.
    pub(crate) fn cases_before_copy(
        state: &mut State,
        heap: &mut Heap,
        blocks: &[Block],
    ) -> Option<Vec<State>> {
        heap.tracks_shapes().then(|| state.take().cases_for_blocks(heap, blocks))
    }

    /// Evicts the ranges in `block`, which is about to be read from its fields.
    pub(crate) fn before_fetch(state: &mut State, heap: &mut Heap, block: Block) {
        if heap.tracks_shapes() {
            state.evict_ranges(heap, block);
        }
    }

    /// Whether `cell` should stay dirty, and is matched by [`Join::match_shapes`].
    pub(crate) fn is_element(state: &State, heap: &Heap, cell: &Cell) -> bool {
        heap.tracks_shapes() && state.element_stride(heap, cell).is_some()
    }

    /// Whether `is_wanted` accepts the pointers of some range.
    pub(crate) fn has_folded(state: &State, is_wanted: &mut impl FnMut(Folded) -> bool) -> bool {
        state.facts.shapes.ranges.iter().any(|it| {
            is_wanted(Folded { holder: it.holder, member: it.as_member(), hole: it.hole })
        })
    }

    /// The targets of some range whose pointers may not be null, in a holder that `is_wanted` accepts.
    pub(crate) fn folded_targets(
        state: &State,
        is_wanted: &dyn Fn(ObjectIndex) -> bool,
    ) -> Option<TargetSet> {
        let mut ranges = state.facts.shapes.ranges.iter();
        Some(ranges.find(|it| is_wanted(it.holder) && state.may_own(it))?.pointers.targets)
    }

    /// Folds the objects of a state at the head of a loop.
    pub(crate) fn abstract_at_loop(state: &mut State, heap: &mut Heap) {
        if heap.tracks_shapes() {
            state.fold(heap);
        }
    }
}

impl Fact for Shapes {
    fn cases_before(state: &mut State, heap: &mut Heap, op: &Op) -> Option<Vec<State>> {
        heap.tracks_shapes().then(|| state.take().cases_for(heap, op))
    }

    /// Removes the ranges of an object whose contents cease to exist.
    #[inline(always)]
    fn on_lifetime(state: &mut State, heap: &mut Heap, event: Lifetime) {
        if let Lifetime::Discard(holder) = event {
            for range in state.take_ranges(|_, range| range.holder == holder) {
                state.lose_objects(heap, &range);
            }
        }
    }

    fn before_write(state: &mut State, heap: &mut Heap, write: &Overwrite<'_>) {
        if heap.tracks_shapes() {
            if write.as_store().is_none_or(|(location, _)| state.cell_at(location).is_none()) {
                state.evict_ranges(heap, write.block);
            }
            state.overwrite_lengths(heap, write.block);
        }
    }

    fn partition(state: &State, heap: &Heap, _: Level, hasher: &mut FxHasher) {
        if heap.tracks_shapes() {
            state.shape(heap).hash(hasher);
        }
    }

    fn before_join(heap: &mut Heap, first: &mut State, second: &mut State, purpose: Purpose) {
        if heap.tracks_shapes() && heap.has_fields() && !purpose.is_interface() {
            second.adopt_members(heap, first);
            if matches!(purpose, Purpose::Merge | Purpose::Widen(..LAST_NEW_CELL)) {
                first.adopt_members(heap, second);
            }
        }
    }

    fn keeps_declared(join: &Join<'_>, objects: [ObjectIndex; 2]) -> bool {
        let (state, object) = (join.sides[0], objects[0]);
        let has_element =
            |cell: &Cell| cell.object == object && Self::is_element(state, join.heap, cell);
        join.heap.tracks_shapes()
            && (state.holds_folded(object) || state.cells.iter().any(has_element))
    }

    fn guess_thresholds(
        join: &Join<'_>,
        values: &(impl Iterator<Item = Value> + Clone),
        thresholds: &mut Vec<Form>,
    ) {
        if join.heap.tracks_shapes() && join.purpose != Purpose::Merge {
            thresholds.extend(join.limits_of_sizes(values.clone()));
        }
    }

    fn list_indices(join: &Join<'_>, indices: &mut Vec<Form>) {
        indices.extend(join.indices_of_ranges());
    }

    fn admits(test: &Membership<'_>) -> Result<(), Mismatch> {
        if test.state.facts.shapes.ranges.is_empty() { Ok(()) } else { test.folded_objects() }
    }

    fn around_write(
        state: &mut State,
        heap: &mut Heap,
        write: &Overwrite<'_>,
        _: Option<Value>,
        proceed: impl FnOnce(&mut State, &mut Heap),
    ) {
        proceed(state, heap);
        if matches!(write.written, Written::Zeros) {
            state.note_cleared(heap, write.block);
        }
    }

    fn around_copy(
        state: &mut State,
        heap: &mut Heap,
        to: Block,
        from: Block,
        _: bool,
        proceed: impl FnOnce(&mut State, &mut Heap),
    ) {
        let moved = state.begin_move(heap, to, from);
        state.evict_ranges(heap, from);
        proceed(state, heap);
        state.finish_move(heap, moved);
    }

    fn around_commits(
        joined: &mut Joined<'_, '_>,
        heap: &mut Heap,
        proceed: impl FnOnce(&mut Joined<'_, '_>, &mut Heap),
    ) {
        if heap.tracks_shapes() {
            join::reconcile(joined, heap);
        }
        proceed(joined, heap);
    }
}
