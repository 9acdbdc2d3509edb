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
//!
//! A pointer into a member array also has a *limit*, the last byte of that array. The terminator does not lie
//! beyond the limit. So a scan of `user->name` stays in `name`, and a write to another member does not concern it.

use itertools::Itertools;
use mem_invariants::Heap;
use mem_numbers::Form;
use mem_values::{Flags, TargetSet};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use super::Strings;
use crate::facts::Outcome;
use crate::state::{Cell, Object, ObjectIndex, State, Value};

/// The number of terminated pointers from which a new one replaces the oldest.
const MAX_TERMINATED: usize = 48;

/// A pointer that is terminated, if its object exists.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct Terminated {
    pub(super) object: ObjectIndex,
    /// The distance in bytes from the anchor.
    pub(super) offset: Form,
    /// The distance from the anchor to the last byte at which the terminator may lie. Without a limit, the
    /// terminator may lie anywhere in the rest of the object.
    pub(super) limit: Option<Form>,
}

impl Terminated {
    pub(super) fn without_limit(object: ObjectIndex, offset: Form) -> Self {
        Self { object, offset, limit: None }
    }

    /// The same pointer relative to the anchor of `object`, which lies `distance` bytes before its own anchor.
    pub(super) fn moved_to(self, object: ObjectIndex, distance: &Form) -> Option<Self> {
        let limit = self.limit.and_then(|limit| limit.plus(1, distance));
        Some(Self { object, offset: self.offset.plus(1, distance)?, limit })
    }

    /// Whether `other` follows from this pointer, whatever the values of the symbols are.
    fn implies(&self, other: &Self) -> bool {
        let is_at_most = |left: Form, right: Form| {
            left.has_same_terms(&right) && left.constant <= right.constant
        };
        let keeps_limit = |theirs| self.limit.is_some_and(|ours| is_at_most(ours, theirs));
        self.object == other.object
            && is_at_most(other.offset, self.offset)
            && other.limit.is_none_or(keeps_limit)
    }
}

impl Strings {
    pub(super) fn add(&mut self, pointer: Terminated) {
        if !self.lists(&pointer) {
            self.terminated.retain(|known| !pointer.implies(known));
            self.terminated.push(pointer);
        }
    }

    /// The terminated pointers into `object`.
    pub(super) fn pointers_into(&self, object: ObjectIndex) -> impl Iterator<Item = Terminated> {
        self.terminated.iter().filter(move |it| it.object == object).copied()
    }

    /// Whether some pointer into `object`, which has the given `index`, is terminated.
    pub(super) fn knows_string(&self, index: ObjectIndex, object: &Object) -> bool {
        object.terminator().is_some() || self.pointers_into(index).next().is_some()
    }

    /// Whether `pointer` follows from a listed one that lies a constant distance at or after it.
    pub(super) fn lists(&self, pointer: &Terminated) -> bool {
        self.terminated.iter().any(|known| known.implies(pointer))
    }
}

/// The least size in bytes of a terminator in the objects of `targets`.
pub(super) fn terminator_size(heap: &Heap, targets: TargetSet) -> i128 {
    let are_vectors = heap.sets.get(targets).iter().all(|it| heap.class(it.class).ends_with_null);
    if are_vectors && !targets.is_empty() { heap.word_bytes() } else { 1 }
}

impl State {
    /// Whether the state shows that the pointer at `offset` in `object` is terminated.
    pub(crate) fn is_known_terminated(&self, object: ObjectIndex, offset: &Form) -> bool {
        let listed = self.facts.strings.pointers_into(object).map(|it| it.offset);
        let mut bounds = self.object(object).terminator().into_iter().chain(listed);
        self.facts.strings.lists(&Terminated::without_limit(object, *offset))
            || bounds.any(|bound| self.numbers.is_at_most(offset, &bound))
    }

    /// The nearest limit of the listed pointers at or after `offset` in `object`.
    pub(super) fn listed_limit(&self, object: ObjectIndex, offset: &Form) -> Option<Form> {
        let limited = self.facts.strings.pointers_into(object).filter(|it| it.limit.is_some());
        let later = limited.filter(|it| self.numbers.is_at_most(offset, &it.offset));
        later.filter_map(|it| it.limit).reduce(|one, other| self.nearer(one, other))
    }

    /// A position such that a terminator lies between `offset` and that position, inclusive.
    pub(super) fn limit_of_string(&self, object: ObjectIndex, offset: &Form) -> Option<Form> {
        let end = self.object(object).terminator();
        let end = end.filter(|end| self.numbers.is_at_most(offset, end));
        let limits = self.listed_limit(object, offset).into_iter().chain(end);
        limits.reduce(|one, other| self.nearer(one, other))
    }

    /// The position `one`, unless `other` certainly does not lie after it.
    fn nearer(&self, one: Form, other: Form) -> Form {
        if self.numbers.is_at_most(&other, &one) { other } else { one }
    }

    /// Whether the state or the fields show that the pointer is terminated. If so, it is known from now on.
    pub(crate) fn is_terminated(
        &mut self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
    ) -> bool {
        self.limit_to_member(heap, object, offset);
        if self.is_known_terminated(object, offset) {
            return true;
        }
        if !self.has_known_strings(heap, object) {
            return false;
        }
        if self.has_final_zero(heap, object) && self.name_final_zero(heap, object, offset).is_some()
        {
            return true;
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
        self.facts.strings.knows_string(object, self.object(object))
    }

    /// Notes that the pointer at `offset` in `object` is terminated.
    pub(crate) fn add_terminated(&mut self, object: ObjectIndex, offset: Form) {
        self.list_pointer(Terminated::without_limit(object, offset));
    }

    pub(super) fn list_pointer(&mut self, pointer: Terminated) {
        self.facts.strings.add(pointer);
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
        let limit = self.listed_limit(object, &cell.offset);
        if limit.is_some()
            || next.as_constant().is_none()
            || !self.is_known_terminated(object, &next)
        {
            self.list_pointer(Terminated { object, offset: next, limit });
        }
        if self.is_live(object) {
            // The next element lies in the array and in the object too, which bounds the index of a scan.
            self.numbers.learn(limit.and_then(|limit| limit.minus(&next)), Interval::NATURAL);
            if self.object(object).terminator().is_none() {
                let room = self.object(object).room;
                self.numbers.learn(room.minus(&next), Interval::at_least(1));
            }
        }
        Ok(())
    }
}
