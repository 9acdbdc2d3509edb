// SPDX-License-Identifier: Apache-2.0
//! Strings in member arrays, such as `user->name`. A write to another member does not concern them.

use std::sync::Arc;

use mem_invariants::{Heap, MemberText};
use mem_numbers::Form;
use mem_values::{Class, FlagVector, Flags, Place, Target};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use super::terminated::Terminated;
use crate::cells::Block;
use crate::state::{ObjectIndex, State};

/// A set of the member texts of a class, by their indices.
#[derive(Clone, Copy, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(super) struct TextSet(u32);

impl TextSet {
    pub(super) fn contains(self, index: usize) -> bool {
        self.0 & 1 << index != 0
    }

    fn insert(&mut self, index: usize) {
        self.0 |= 1 << index;
    }

    fn remove(&mut self, index: usize) {
        self.0 &= !(1 << index);
    }

    pub(super) fn intersection(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }
}

/// The member texts of `class`, with their indices.
fn texts_of(heap: &mut Heap, class: Class) -> impl Iterator<Item = (usize, MemberText)> + use<> {
    Vec::from(heap.member_texts(class)).into_iter().enumerate()
}

impl State {
    /// The greatest length of the string at `target` in `object`, if the string certainly ends in its member array.
    pub(super) fn longest_in_member(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        target: &Target,
    ) -> Option<i128> {
        let data = self.object(object);
        texts_of(heap, target.class).find_map(|(index, text)| {
            let positions = text.positions(target.offsets)?;
            let has_zero = positions.high == 0
                && (data.facts.strings.members.contains(index)
                    || !data.is_private()
                        && !self.flags_of(heap, text.status).contains(Flags::NO_TERMINATOR));
            (has_zero || self.is_always_zero(heap, object, text.last_bytes()))
                .then_some(i128::from(text.place.bytes) - 1 - positions.low)
        })
    }

    /// If the fields show that the string at `offset` ends within its member array, lists the pointer with that limit.
    pub(super) fn limit_to_member(&mut self, heap: &mut Heap, object: ObjectIndex, offset: &Form) {
        if self.has_class(heap, object, |class| !class.known_texts().is_empty())
            && self.has_known_strings(heap, object)
            && !self.may_be_vector(heap, object)
            && let Some(longest) = self.longest_string(heap, object, offset)
        {
            let limit = self.last_position(heap, object, offset, longest);
            let known = self.limit_of_string(object, offset);
            if !known.is_some_and(|known| self.numbers.is_at_most(&known, &limit)) {
                self.watch_terminator(heap, object, offset);
                self.list_pointer(Terminated { object, offset: *offset, limit: Some(limit) });
            }
        }
    }

    /// The last position at which the string at `offset` may end. `longest` is its [greatest length](Self::longest_string).
    pub(super) fn last_position(
        &self,
        heap: &Heap,
        object: ObjectIndex,
        offset: &Form,
        longest: i128,
    ) -> Form {
        let data = self.object(object);
        if let [target] = heap.sets.get(data.targets)[..]
            && data.before.as_constant().is_some()
            && target.offsets.as_constant().is_some()
            && heap.class(target.class).known_texts().iter().all(|text| text.place.is_scalar())
        {
            // The array ends where it does, wherever in it the string starts.
            Form::constant(self.offsets(offset).range.low + longest)
        } else {
            offset.shifted(longest)
        }
    }

    /// Notes that the bytes of `block`, which is not empty, are zero.
    pub(super) fn terminate_members(&mut self, heap: &mut Heap, block: Block) {
        let data = *self.object(block.object);
        let Some(start) = data.before.plus(1, &block.offset) else { return };
        let classes = self.classes_of(heap, block.object);
        let Some(&class) = classes.first().filter(|_| !data.flags.intersects(Flags::WILD)) else {
            return;
        };
        if heap.member_texts(class).is_empty() {
            return;
        }
        let (starts, length) =
            (self.numbers.bounds(&start), self.numbers.interval(&block.length).low.max(1));
        for (index, MemberText { place, status }) in texts_of(heap, class) {
            let meets_each_instance = starts.high < (place.first + place.bytes).into()
                && starts.low + length > place.last.into();
            let is_common = |&class: &Class| {
                heap.member_texts(class)
                    .get(index)
                    .is_some_and(|it| it.place == Place { class, ..place })
            };
            if meets_each_instance && classes.iter().all(is_common) {
                if data.declared.is_none() {
                    self.object_mut(block.object).facts.strings.members.insert(index);
                }
                if self.is_certain(heap, block.object) {
                    self.changes.remove(status, Flags::NO_TERMINATOR);
                }
            }
        }
    }

    /// Notes a write to `block`, within `places`, of bytes that may not be zero. Afterwards there is a zero byte
    /// between the last written byte and the offset `zero`, inclusive.
    pub(super) fn overwrite_members(
        &mut self,
        heap: &mut Heap,
        block: Block,
        places: &[Place],
        zero: Option<Form>,
    ) {
        for place in places {
            for (index, text) in
                texts_of(heap, place.class).filter(|it| it.1.place.overlaps(*place))
            {
                if zero.is_some_and(|zero| {
                    self.lies_in_text(heap, block.object, [block.offset, zero], text)
                }) {
                    continue;
                }
                if !self.object(block.object).is_private() {
                    self.add_flags(heap, text.status, Flags::NO_TERMINATOR);
                }
                for other in self.indices() {
                    if self.object(other).facts.strings.members.contains(index)
                        && self.may_alias(heap, block.object, other)
                    {
                        self.object_mut(other).facts.strings.members.remove(index);
                    }
                }
            }
        }
    }

    /// Forgets the zero bytes in member arrays that other code may have overwritten, which has set the flags `written`.
    pub(super) fn forget_members(&mut self, heap: &Heap, written: &FlagVector) {
        for object in self
            .objects
            .iter_mut()
            .filter(|it| it.facts.strings.members != TextSet::default() && !it.is_private())
        {
            for target in heap.sets.get(object.targets).iter() {
                for (index, text) in heap.class(target.class).known_texts().iter().enumerate() {
                    if written.get(text.status).contains(Flags::NO_TERMINATOR) {
                        object.facts.strings.members.remove(index);
                    }
                }
            }
        }
    }

    /// Whether the bytes from `first` to `last` lie in one instance of `text`, if `object` is of its class.
    fn lies_in_text(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        [first, last]: [Form; 2],
        text: MemberText,
    ) -> bool {
        let mut positions = |offset| {
            let targets = self.targets_at(heap, object, offset);
            let mut own = heap.sets.in_class(targets, text.place.class).iter();
            own.try_fold(Interval::constant(0), |all, target| {
                Some(all.join(text.positions(target.offsets)?))
            })
        };
        let Some(starts) = positions(&first) else { return false };
        text.place.is_scalar() && positions(&last).is_some()
            || self
                .numbers
                .is_at_most(&last, &first.shifted(i128::from(text.place.bytes) - 1 - starts.high))
    }

    /// Makes the status of each text allow for `object`, which ceases to be private.
    pub(super) fn publish_texts(&mut self, heap: &mut Heap, object: ObjectIndex) {
        let data = *self.object(object);
        for target in Arc::clone(heap.sets.get(data.targets)).iter() {
            self.unterminate_members(heap, target.class, data.facts.strings.members);
            if data.terminator().is_none()
                && !self.is_known_terminated(object, &Form::ZERO)
                && heap.has_status_of_text(target.class)
            {
                let status = heap.status(target.class);
                self.add_flags(heap, status, Flags::NO_TERMINATOR);
            }
        }
    }

    /// Notes that the member texts of `class` may have no zero byte, except for the `spared` ones.
    pub(super) fn unterminate_members(&mut self, heap: &mut Heap, class: Class, spared: TextSet) {
        for (_, text) in texts_of(heap, class).filter(|it| !spared.contains(it.0)) {
            self.add_flags(heap, text.status, Flags::NO_TERMINATOR);
        }
    }
}
