// SPDX-License-Identifier: Apache-2.0
//! Pools and arenas: *parts* of an object that count as objects of their own.
//!
//! ```c
//! struct block *first = (struct block *)((uintptr_t)pool + 3 & ~3);   // the aligned part of `pool`
//! void *block = arena + used; used += size; return block;             // a part for each caller
//! ```
//!
//! As bytes of the *whole*, their members would overlap at unknown offsets. The blocks of an arena are
//! disjoint because its *cursor*, here `used`, only advances. A division into parts is optimistic. It is
//! *abandoned* when the program may tell the difference, and all units then run again without it.

use std::sync::Arc;

use cfa::{EdgeId, FuncId, IntTy};
use itertools::Itertools;
use mem_invariants::{Arena, Division, Heap};
use mem_numbers::Form;
use mem_values::{Class, END, Flags, Hull, Offsets, Place, Target, Values};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::cells::{Block, Location};
use crate::facts::{Birth, Fact, Lifetime, Outcome, Overwrite, SideEffect};
use crate::state::{ObjectIndex, State, Value};

/// The divisions themselves are unknowns of the heap.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Arenas {
    #[serde(skip)]
    claim: Option<Box<Claim>>,
}

/// The bytes that the cursor of an arena has just advanced over, and that have not yet become a
/// block.
#[derive(Clone, Copy, PartialEq, Debug)]
struct Claim {
    cursor: Location,
    /// The values of the cursor before and after its store. Numbers are exact.
    values: [Value; 2],
}

impl State {
    /// Whether `object` may be a part of a pool or arena, or may have parts. A different object may
    /// then have the same address.
    fn is_divided(&self, heap: &Heap, object: ObjectIndex) -> bool {
        let is_divided = |target: &Target| {
            !heap.class(target.class).wholes.is_empty()
                || !matches!(heap.divisions.of.get(&target.class), None | Some(Division::Abandoned))
        };
        !heap.divisions.of.is_empty()
            && heap.sets.get(self.object(object).targets).iter().any(is_divided)
    }

    fn has_blocks(&self, heap: &mut Heap, arena: Arena) -> bool {
        self.flags_of(heap, arena.status).contains(Flags::ALLOCATED)
    }

    /// Abandons each arena with blocks whose cursor may be overwritten by a write to `places` of
    /// `holder`, or of any object if `holder` is `None`. A write of exactly the cursor is ignored
    /// if `is_spared` accepts the arena.
    fn overwrite_cursors(
        &mut self,
        heap: &mut Heap,
        holder: Option<ObjectIndex>,
        places: &[Place],
        is_spared: impl Fn(Arena) -> bool,
    ) {
        self.facts.arenas.claim = None;
        for at in 0..heap.divisions.of.len() {
            let Some((&whole, &Division::Carved(arena))) = heap.divisions.of.get_index(at) else {
                continue;
            };
            let cursor = heap.field(arena.cursor).place;
            // An object that has blocks is not private.
            let is_new =
                cursor.class == whole && holder.is_some_and(|it| self.object(it).is_private());
            let disturbs =
                |&place: &Place| place.overlaps(cursor) && !(place == cursor && is_spared(arena));
            if places.iter().any(disturbs) && !is_new && self.has_blocks(heap, arena) {
                heap.abandon(whole);
            }
        }
    }

    /// Handles a write to all bytes of an object of `class`, which is `holder` if known: abandons
    /// each arena with blocks whose cursor the write may overwrite.
    fn reset_cursors(&mut self, heap: &mut Heap, holder: Option<ObjectIndex>, class: Class) {
        self.overwrite_cursors(heap, holder, &[Place::scalar(class, 0, END)], |_| false);
    }

    /// Notes a store that replaces the value `old` by `new`. If an allocator thereby advances its
    /// cursor, returns the claimed bytes.
    fn move_cursor(
        &mut self,
        heap: &mut Heap,
        (cursor, places): (Location, &[Place]),
        (old, new): (Option<Value>, Value),
    ) -> Option<Claim> {
        let is_bump = heap.has_fields()
            && !heap.tracks_shapes()
            && heap.tables.bump_allocators.bumps.contains(&heap.edge);
        if !is_bump && heap.divisions.of.is_empty() {
            return None;
        }
        let old = old.filter(|_| self.object(cursor.object).flags.is_empty());
        let advance = old.and_then(|old| self.advance([old, new]));
        let is_elsewhere = self.resolved(new).as_constant() == Some(0)
            || new.object.is_some_and(|object| self.object(object).is_private());
        self.overwrite_cursors(heap, Some(cursor.object), places, |arena| {
            advance.is_some() || arena.base.is_none() && is_elsewhere
        });
        Some(Claim { cursor, values: advance.filter(|_| is_bump)? })
    }

    /// The old and the new value of an arena's cursor, if the new value is certainly not less than
    /// the old.
    fn advance(&mut self, values: [Value; 2]) -> Option<[Value; 2]> {
        let [old, new] = values.map(|value| match value.object {
            Some(_) => value,
            None => {
                Value { form: self.exact(value.form, IntTy { signed: false, ..value.ty }), ..value }
            }
        });
        let has_position =
            old.object.is_none_or(|object| !self.object(object).flags.intersects(Flags::NO_OBJECT));
        (old.object == new.object && has_position && self.numbers.is_at_most(&old.form, &new.form))
            .then_some([old, new])
    }

    /// A new block that extends from `pointer` to the end of the claimed bytes; `None` unless the
    /// pointer lies within these bytes.
    fn block_at(
        &mut self,
        heap: &mut Heap,
        Claim { cursor, values: [old, new] }: Claim,
        pointer: Value,
        calls: &[EdgeId],
    ) -> Option<Value> {
        let object = self.live_object(heap, pointer)?;
        let wholes = self.classes_of(heap, object);
        let offset = self.object(object).before.plus(1, &pointer.form)?;
        // The start of the block, in the terms of the cursor.
        let (start, base) = match (old.object, heap.divisions.of.get(&wholes[0])) {
            (Some(own), _) => ((own == object).then_some(pointer.form)?, None),
            (None, Some(&Division::Carved(Arena { base, .. }))) => (offset.shifted(-base?), base),
            (None, _) => {
                let base = self.numbers.bounds(&offset.minus(&old.form)?).low;
                (offset.minus(&Form::constant(base))?, Some(base))
            }
        };
        let size = new.form.minus(&start).filter(|&size| size != Form::ZERO)?;
        if !self.numbers.is_at_most(&old.form, &start)
            || !self.numbers.is_at_most(&start, &new.form)
            || !self.is_inside(heap, object, &pointer.form, &size)
        {
            return None;
        }
        self.publish(heap, object);
        self.publish(heap, cursor.object);
        self.commit_cells(heap, |state, heap, cell| {
            cell.location() != cursor && state.may_alias(heap, cell.object, object)
        });
        // An object must have only one instance of the cursor, and a number must count in only one object.
        let is_paired = cursor.object == object
            || self.is_certain(heap, cursor.object)
                && (base.is_none() || self.is_certain(heap, object));
        if !is_paired {
            return None;
        }
        let last = self.numbers.bounds(&offset.plus(1, &size)?).high - 1;
        let extent = Interval::new(self.numbers.bounds(&offset).low.max(0), last).non_empty()?;
        let (mut arenas, mut contents) = (Vec::new(), Flags::empty());
        for &whole in &wholes {
            let mut places = self.places(heap, cursor.object, &cursor.offset, cursor.bytes);
            places.retain(|place| cursor.object != object || place.class == whole);
            let place = places.into_iter().exactly_one().ok().filter(|place| place.is_scalar())?;
            let arena = heap.arena_with(whole, place, base, extent)?;
            let bytes = Place::at(whole, Offsets::new(arena.extent, 1, 0)?, 1)?;
            contents |= self.values_at(heap, bytes).0.flags;
            arenas.push((!bytes.overlaps(place)).then_some(arena)?);
        }
        if !(Flags::ZERO | Flags::INDETERMINATE).contains(contents) {
            // It is rather a buffer that is read piece by piece.
            return None;
        }
        let class = heap.class_of_blocks(calls);
        for (whole, arena) in wholes.into_iter().zip(arenas) {
            heap.note_arena(whole, arena);
            heap.add_whole(class, whole);
            heap.note_use(arena.status);
            self.add_flags(heap, arena.status, Flags::ALLOCATED);
        }
        Some(self.allocate(heap, class, size, contents, Birth::Carved))
    }
}

impl Arenas {
    /// Follows an assignment or store. Turns the bytes that an arena's cursor has just claimed into a
    /// block, if a result of the allocator points into these bytes. `calls` are the active calls.
    pub(crate) fn after_assignment(state: &mut State, heap: &mut Heap, calls: &[EdgeId]) {
        let Some(&claim) = state.facts.arenas.claim.as_deref() else { return };
        for (var, pointer) in state.frame().clone() {
            if heap.tables.bump_allocators.results.contains(&var)
                && let Some(block) = state.block_at(heap, claim, pointer, calls)
            {
                state.facts.arenas.claim = None;
                let equal = state.frame_mut().iter_mut().filter(|entry| entry.1 == pointer);
                return equal.for_each(|entry| {
                    entry.1 =
                        Value { ty: pointer.ty, is_initialised: pointer.is_initialised, ..block }
                });
            }
        }
    }

    /// `pointer` rounded down to a multiple of `alignment`, which exceeds that of its object.
    pub(crate) fn aligned_part(
        state: &mut State,
        heap: &mut Heap,
        pointer: Value,
        alignment: i128,
    ) -> Option<Value> {
        let targets = state.targets_at(heap, pointer.object?, &pointer.form);
        let mut hull = Hull::EMPTY;
        for &target in Arc::clone(heap.sets.get(targets)).iter() {
            let part = heap.aligned_part(target, alignment)?;
            let start = heap.sets.single(part, 0);
            hull.targets = heap.sets.union(hull.targets, start);
            hull.room = hull.room.min(heap.size(part).low);
        }
        let values = Values { flags: Flags::VALUE | Flags::UNTERMINATED, hull };
        state.instance(heap, values, pointer.ty, true).ok()
    }

    /// What the program does may depend on the bounds of `object`, or on the bytes beyond them. If it
    /// is a part of a pool or arena, abandons the division, since the program may rely on the whole.
    pub(crate) fn on_use_of_bounds(state: &State, heap: &mut Heap, object: ObjectIndex) {
        if state.is_divided(heap, object) {
            for target in Arc::clone(heap.sets.get(state.object(object).targets)).iter() {
                for whole in heap.class(target.class).wholes.clone() {
                    heap.abandon(whole);
                }
            }
        }
    }

    /// Whether another object may have the same address as `object`.
    pub(crate) fn may_share_address(state: &State, heap: &Heap, object: ObjectIndex) -> bool {
        state.is_divided(heap, object)
    }

    /// The program reads or writes a block through a pointer. If its object is a pool or arena,
    /// abandons the division if the access may touch a part.
    pub(crate) fn on_block_access(
        state: &State,
        heap: &mut Heap,
        Block { object, offset, length: bytes }: Block,
    ) {
        if !state.is_divided(heap, object) {
            return;
        }
        heap.schedule.read(&mut heap.divisions.readers);
        let length = Interval::new(0, state.numbers.bounds(&bytes).high.max(1) - 1);
        let starts = state.targets_at(heap, object, &offset);
        for target in Arc::clone(heap.sets.get(starts)).iter() {
            let may_hit_part = match heap.divisions.of.get(&target.class) {
                Some(&Division::Carved(arena)) => {
                    !(target.offsets.range + length).meet(arena.extent).is_empty()
                        && state.has_blocks(heap, arena)
                }
                _ => true,
            };
            if may_hit_part {
                heap.abandon(target.class);
            }
        }
    }
}

impl Fact for Arenas {
    #[inline(always)]
    fn on_lifetime(state: &mut State, heap: &mut Heap, event: Lifetime) {
        match event {
            Lifetime::Declaration(class) => state.reset_cursors(heap, None, class),
            Lifetime::Settling(object, class) => state.reset_cursors(heap, Some(object), class),
            // The blocks of an arena are released with it.
            Lifetime::LastRelease(whole) => {
                if let Some(&Division::Carved(arena)) = heap.divisions.of.get(&whole) {
                    heap.note_use(arena.status);
                    state.changes.remove(arena.status, Flags::ALLOCATED);
                }
            }
            _ => {}
        }
    }

    fn mentions(state: &State, _: ObjectIndex) -> bool {
        state.facts.arenas.claim.is_some()
    }

    #[inline(always)]
    fn on_side_effect(state: &mut State, heap: &mut Heap, effect: SideEffect<'_>) {
        if let SideEffect::WildWrite(footprint) = effect {
            if !heap.divisions.of.is_empty() {
                footprint.classes().for_each(|class| state.reset_cursors(heap, None, class));
            }
            state.facts.arenas.claim = None;
        }
    }

    fn after_enter(
        state: &mut State,
        _: &mut Heap,
        _: FuncId,
        _: &[EdgeId],
        _: &mut Vec<State>,
    ) -> Outcome {
        state.facts.arenas.claim = None;
        Ok(())
    }

    fn after_leave(state: &mut State, _: &mut Heap, _: FuncId, _: Option<Value>) -> Outcome {
        state.facts.arenas.claim = None;
        Ok(())
    }

    fn around_write(
        state: &mut State,
        heap: &mut Heap,
        write: &Overwrite<'_>,
        old: Option<Value>,
        proceed: impl FnOnce(&mut State, &mut Heap),
    ) {
        let claim = match write.as_store() {
            Some((location, value)) => {
                state.move_cursor(heap, (location, write.places), (old, value))
            }
            None => {
                state.overwrite_cursors(heap, Some(write.block.object), write.places, |_| false);
                None
            }
        };
        proceed(state, heap);
        state.facts.arenas.claim = claim.map(Box::new);
    }
}
