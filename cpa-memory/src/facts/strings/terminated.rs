// SPDX-License-Identifier: Apache-2.0
//! The *terminated* pointers: those at or after which their object has a terminator.
//!
//! ```c
//! char *value = strchr(line, '=');   // `value + 1` is terminated, since `*value` is not zero
//! *value++ = 0;                      // a new zero leaves each pointer terminated
//! while (*value == ' ') value++;     // and so does a step over another character
//! ```
//!
//! This is the meaning of `_Nt_array_ptr` in Checked C (Elliott, Ruef, Hicks and Tarditi, 2018, section II). It
//! needs no inequality between a cursor and a length, so it survives any join. A field has the same property
//! unless it has [`Flags::UNTERMINATED`].

use itertools::Itertools;
use mem_numbers::form::Form;
use mem_numbers::generalisation::Purpose;
use mem_unknowns::Heap;
use mem_values::flags::Flags;
use mem_values::targets::TargetSet;
use numeric::Interval;
use serde::{Deserialize, Serialize};

use super::Strings;
use crate::facts::Outcome;
use crate::join::{Join, Side};
use crate::state::{Cell, Frame, ObjectIndex, State, Value};

/// The number of terminated pointers from which a new one replaces the oldest.
const MAX_TERMINATED: usize = 48;
/// The numbers of elements after a pointer for which a join tests whether they are terminated, best first.
const STEPS_AHEAD: [i128; 4] = [2, 1, 0, -1];

/// A pointer that is terminated, if its object exists.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct Terminated {
    pub(super) object: ObjectIndex,
    /// The distance in bytes from the anchor.
    pub(super) offset: Form,
}

impl Strings {
    pub(super) fn add(&mut self, object: ObjectIndex, offset: Form) {
        match self
            .terminated
            .iter_mut()
            .find(|it| it.object == object && it.offset.has_same_terms(&offset))
        {
            Some(known) => known.offset.constant = known.offset.constant.max(offset.constant),
            None => self.terminated.push(Terminated { object, offset }),
        }
    }

    /// The offsets of the terminated pointers into `object`.
    pub(super) fn offsets_in(&self, object: ObjectIndex) -> impl Iterator<Item = Form> {
        self.terminated.iter().filter(move |it| it.object == object).map(|it| it.offset)
    }

    /// Whether a listed pointer lies a constant distance at or after `offset`.
    fn lists(&self, object: ObjectIndex, offset: &Form) -> bool {
        self.offsets_in(object)
            .any(|it| it.has_same_terms(offset) && offset.constant <= it.constant)
    }
}

/// The least size in bytes of a terminator in the objects of `targets`.
pub(super) fn terminator_size(heap: &Heap, targets: TargetSet) -> i128 {
    let are_vectors = heap.sets.get(targets).iter().all(|it| heap.class(it.class).ends_with_null);
    if are_vectors && !targets.is_empty() { heap.word_bytes() } else { 1 }
}

impl State {
    /// Whether the state shows that the pointer at `offset` in `object` is terminated.
    pub(super) fn is_known_terminated(&self, object: ObjectIndex, offset: &Form) -> bool {
        let mut bounds = self
            .object(object)
            .terminator()
            .into_iter()
            .chain(self.facts.strings.offsets_in(object));
        self.facts.strings.lists(object, offset)
            || bounds.any(|bound| self.numbers.is_at_most(offset, &bound))
    }

    /// Whether the state or the fields show that.
    pub(super) fn is_terminated(
        &mut self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
    ) -> bool {
        if self.is_known_terminated(object, offset) {
            return true;
        }
        if !self.has_known_strings(heap, object) {
            return false;
        }
        // A final zero has a known position. A pointer into a member array must stay in that array,
        // which only a bound on the length can tell.
        if self.has_final_zero(heap, object)
            || self.has_class(heap, object, |class| !class.known_texts().is_empty())
        {
            return self.derive_terminator(heap, object, offset).is_some();
        }
        let starts = [*offset, Form::ZERO].into_iter();
        if let Some(start) =
            starts.dedup().find(|it| self.longest_string(heap, object, it).is_some())
        {
            self.watch_terminator(heap, object, &start);
            self.add_terminated(object, start);
            return self.is_known_terminated(object, offset);
        }
        false
    }

    /// Whether the state knows of any terminated pointer into `object`.
    pub(super) fn has_terminated(&self, object: ObjectIndex) -> bool {
        self.object(object).terminator().is_some()
            || self.facts.strings.offsets_in(object).next().is_some()
    }

    /// The greatest constant offset in `object` that is known to be terminated.
    fn farthest_constant(&self, object: ObjectIndex) -> Option<i128> {
        let offsets = self.facts.strings.offsets_in(object).chain(self.object(object).terminator());
        offsets.map(|offset| self.numbers.interval(&offset).low).max()
    }

    pub(super) fn add_terminated(&mut self, object: ObjectIndex, offset: Form) {
        self.facts.strings.add(object, offset);
        if self.facts.strings.terminated.len() > MAX_TERMINATED {
            self.facts.strings.terminated.remove(0);
        }
    }

    /// Whether a zero byte in `object` need not count as a terminator.
    pub(super) fn may_be_vector(&self, heap: &Heap, object: ObjectIndex) -> bool {
        self.has_class(heap, object, |class| class.ends_with_null)
    }

    /// Whether the `bytes` bytes at `offset` in `object` are a terminator if they are zero.
    pub(super) fn is_element_of_text(
        &self,
        heap: &Heap,
        object: ObjectIndex,
        offset: &Form,
        bytes: i64,
    ) -> bool {
        let (data, bytes) = (self.object(object), i128::from(bytes));
        if bytes == 1 {
            return !self.may_be_vector(heap, object);
        }
        let is_aligned =
            |offset: Form| offset.content() % bytes == 0 && offset.constant % bytes == 0;
        terminator_size(heap, data.targets) == bytes
            && data.before.plus(1, offset).is_some_and(is_aligned)
    }

    /// Whether `value` is a character or a pointer that is certainly no terminator.
    pub(super) fn is_nonzero_element(&self, value: &Value) -> bool {
        self.is_nonzero_character(value)
            || value.object.is_some() && !self.pointer_flags(value).intersects(Flags::NO_OBJECT)
    }

    /// If `cell` is an element that is no terminator, concludes that the terminator comes later.
    pub(super) fn pass_element(&mut self, heap: &mut Heap, cell: &Cell) -> Outcome {
        let (object, bytes) = (cell.object, cell.value.bytes());
        if self.object(object).flags.intersects(Flags::NO_OBJECT)
            || !self.is_nonzero_element(&cell.value)
            || !self.is_element_of_text(heap, object, &cell.offset, bytes)
        {
            return Ok(());
        }
        self.limit_to_member(heap, object, &cell.offset);
        let is_terminated = self.is_terminated(heap, object, &cell.offset);
        if let Some(distance) =
            self.object(object).terminator().and_then(|end| cell.offset.minus(&end))
        {
            self.numbers.assume_nonzero(&distance)?;
        }
        let next = cell.offset.shifted(bytes.into());
        if !is_terminated {
            return Ok(());
        }
        if next.as_constant().is_none() || !self.is_known_terminated(object, &next) {
            self.add_terminated(object, next);
        }
        if self.object(object).terminator().is_none() && self.is_live(object) {
            // The next element lies in the object too, which bounds the index of a scan.
            let room = self.object(object).room;
            self.numbers.learn(room.minus(&next), Interval::at_least(1));
        }
        Ok(())
    }
}

impl Join<'_> {
    /// Whether the first operand is an invariant, whose list of terminated pointers must not grow again.
    fn is_list_final(&self) -> bool {
        !matches!(self.purpose, Purpose::Merge | Purpose::Widen(0) | Purpose::Interface(None))
    }

    /// Lists the farthest pointer near the joined `pointer` that is terminated in both operands, where it has `values`.
    pub(super) fn join_terminated(
        &mut self,
        values: [Option<&Value>; 2],
        pointer: &Value,
    ) -> Option<()> {
        let object = pointer.object?;
        let operands = [0, 1].map(|side| {
            let own = values[side]?.object.filter(|&own| self.exists(side, own))?;
            Some((side, self.sides[side], own, values[side]?.form))
        });
        let operands = || operands.iter().flatten();
        if operands().next().is_none()
            || !operands().all(|&(_, state, own, _)| state.has_terminated(own))
        {
            return None;
        }
        let precedes_end = |&(_, state, own, offset): &(usize, &State, ObjectIndex, Form)| {
            state
                .object(own)
                .terminator()
                .is_some_and(|end| state.numbers.is_at_most(&offset, &end))
        };
        if pointer.form.as_constant().is_some() && operands().all(precedes_end) {
            // The range of the joined terminator says as much.
            return None;
        }
        let holds = |&bytes: &i128| {
            operands().all(|&(side, state, own, offset)| {
                if side == 0 && self.is_list_final() && offset.as_constant().is_none() {
                    state.facts.strings.lists(own, &offset.shifted(bytes))
                } else {
                    state.is_known_terminated(own, &offset.shifted(bytes))
                }
            })
        };
        let size = terminator_size(self.heap, self.objects[object.index()].targets);
        let bytes = STEPS_AHEAD.into_iter().map(|steps| steps * size).find(holds)?;
        self.facts.strings.add(object, pointer.form.shifted(bytes));
        Some(())
    }

    /// Keeps the listed pointers that no variable holds, such as `line + i`, and puts the list in order.
    pub(super) fn join_subscripts(&mut self, frames: &[Frame]) {
        for side in 0..if self.is_list_final() { 1 } else { 2 } {
            for pointer in &self.sides[side].facts.strings.terminated {
                self.join_subscript(side, pointer);
            }
        }
        if !self.is_list_final() {
            for object in 0..self.pairs.len() {
                self.join_first_subscripts(ObjectIndex(object as u32), frames);
            }
        }
        self.facts.strings.terminated.sort_unstable_by_key(|it| (it.object.0, it.offset));
    }

    /// After the first iteration of `for (i = 0; text[i]; i++)`, the offsets 0 and 1 are terminated in the
    /// two operands. Lists the pointer at each such index of the joined `frames`.
    fn join_first_subscripts(&mut self, object: ObjectIndex, frames: &[Frame]) -> Option<()> {
        let farthest = |side: usize| {
            let Side::Object(own, shift) = self.pairs[object.index()][side] else { return None };
            Some(self.sides[side].farthest_constant(own)? - shift.as_constant()?)
        };
        let offsets = [farthest(0)?, farthest(1)?];
        if offsets[0] == offsets[1] {
            return None;
        }
        let size = terminator_size(self.heap, self.objects[object.index()].targets);
        let numbers = frames.last()?.iter().filter(|(_, value)| value.object.is_none());
        for (_, Value { form: index, .. }) in numbers {
            let start = |side: usize| {
                Some(offsets[side] - size * self.forms.instance(side, index)?.as_constant()?)
            };
            if index.as_constant().is_none()
                && let (Some(first), Some(second)) = (start(0), start(1))
                && first.min(second) >= 0
                && let Some(offset) = Form::constant(first.min(second)).plus(size, index)
            {
                self.facts.strings.add(object, offset);
            }
        }
        Some(())
    }

    fn join_subscript(&mut self, side: usize, pointer: &Terminated) -> Option<()> {
        let at = self.pairs.iter().position(|pair| pair[side].index() == Some(pointer.object))?;
        let (Side::Object(_, shift), Side::Object(other, their_shift)) =
            (self.pairs[at][side], self.pairs[at][1 - side])
        else {
            return None;
        };
        let offset = pointer.offset.minus(&shift).filter(|it| it.as_constant().is_none())?;
        let (joined, theirs) = self.forms.translated(side, &offset)?;
        let (theirs, object) = (theirs.plus(1, &their_shift)?, ObjectIndex(at as u32));
        let most = if self.is_list_final() { 0 } else { 1 };

        let back = (0..=most).find(|&back| {
            self.sides[1 - side].is_known_terminated(other, &theirs.shifted(-back))
        })?;
        self.facts.strings.add(object, joined.shifted(-back));
        Some(())
    }
}
