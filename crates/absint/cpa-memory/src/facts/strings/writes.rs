// SPDX-License-Identifier: Apache-2.0
//! What a write does to terminated pointers and to the lengths of strings.

use mem_invariants::Heap;
use mem_numbers::{Form, HUGE};
use mem_values::{Flags, Place, Target};
use numeric::Interval;
use rustc_hash::FxHashSet;

use super::End;
use super::terminated::Terminated;
use crate::cells::Block;
use crate::state::{ObjectIndex, State};

impl State {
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
        let zero = last.or_else(|| self.limit_of_string(index, &after?));
        let block = Block { object: index, offset: *offset, length: *bytes };
        self.overwrite_members(heap, block, places, zero);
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
                    && *is_acquired.get_or_insert_with(|| self.acquire(heap, index));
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
        let mut terminated = std::mem::take(&mut self.facts.strings.terminated);
        terminated.retain_mut(|pointer| {
            let is_within = |limit: Form| {
                pointer.object == index
                    && zero.is_some_and(|zero| self.numbers.is_at_most(&zero, &limit))
            };
            let has_new_terminator = effect == Flags::EXTENDED;
            if has_new_terminator && pointer.limit.is_none_or(is_within)
                || self.spares(heap, pointer, index, places)
            {
                return true;
            }
            pointer.limit = None;
            has_new_terminator
        });
        self.facts.strings.terminated = terminated;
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

    /// Whether a write within `places` in the object `written` misses all bytes at which the terminator of
    /// `pointer` may lie.
    fn spares(
        &mut self,
        heap: &mut Heap,
        pointer: &Terminated,
        written: ObjectIndex,
        places: &[Place],
    ) -> bool {
        if !self.may_alias(heap, written, pointer.object) {
            return true;
        }
        let mut any_position = || {
            let limit = pointer.limit?;
            let longest = self.numbers.bounds(&limit.minus(&pointer.offset)?).high;
            limit.minus(&self.numbers.any_in(Interval::new(0, longest.min(HUGE)).non_empty()?))
        };
        any_position().is_some_and(|position| {
            let own = self.places(heap, pointer.object, &position, 1);
            own.iter().all(|own| own.overlapped(places).next().is_none())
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
}
