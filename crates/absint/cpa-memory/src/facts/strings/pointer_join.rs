// SPDX-License-Identifier: Apache-2.0
//! The [terminated](super::terminated) pointers of a join: those that are terminated in both operands.

use mem_numbers::{Form, Purpose};

use super::terminated::{Terminated, terminator_size};
use crate::join::{Join, Side};
use crate::state::{Frame, ObjectIndex, Value};

/// The numbers of elements after a pointer for which a join tests whether they are terminated, best first.
const STEPS_AHEAD: [i128; 4] = [2, 1, 0, -1];

/// What a pointer of the joined state is in one operand.
#[derive(Clone, Copy)]
struct Counterpart {
    side: usize,
    object: ObjectIndex,
    /// The distance from the anchor in the operand to the pointer.
    offset: Form,
    /// The distance from the anchor in the operand to the anchor in the joined state.
    shift: Form,
}

impl Counterpart {
    fn shifted(self, bytes: i128) -> Self {
        Self { offset: self.offset.shifted(bytes), ..self }
    }
}

impl Join<'_> {
    /// Whether the first operand is an invariant, whose list of terminated pointers must not grow again.
    fn is_list_final(&self) -> bool {
        !matches!(self.purpose, Purpose::Merge | Purpose::Widen(0) | Purpose::Interface(None))
    }

    /// The counterpart in the operand `side` of the pointer at `offset` in the joined `object`.
    fn counterpart(&self, side: usize, object: ObjectIndex, offset: &Form) -> Option<Counterpart> {
        let Side::Object(own, shift) = self.pairs[object.index()][side] else { return None };
        let offset = self.forms.instance(side, offset)?.plus(1, &shift)?;
        Some(Counterpart { side, object: own, offset, shift })
    }

    fn is_terminated(&self, pointer: Counterpart) -> bool {
        self.sides[pointer.side].is_known_terminated(pointer.object, &pointer.offset)
    }

    /// Lists the pointer at `offset` in the joined `object`. Its `counterparts` must be terminated, and must
    /// include each operand in which the object exists.
    fn list_pointer(
        &mut self,
        object: ObjectIndex,
        offset: Form,
        counterparts: [Option<Counterpart>; 2],
    ) {
        let limit = self.common_limit(counterparts);
        self.facts.strings.add(Terminated { object, offset, limit });
    }

    fn common_limit(&mut self, counterparts: [Option<Counterpart>; 2]) -> Option<Form> {
        let has_limit = |it: &Counterpart| {
            (it.side == 0 || !self.is_list_final())
                && self.sides[it.side].listed_limit(it.object, &it.offset).is_some()
        };
        if !counterparts.iter().flatten().any(has_limit) {
            return None;
        }
        let mut limits = [None; 2];
        for Counterpart { side, object, offset, shift } in counterparts.into_iter().flatten() {
            let state = self.sides[side];
            let limit = state.limit_of_string(object, &offset)?.minus(&shift)?;
            limits[side] = Some(state.numbers.folded(&limit));
        }
        Some(self.forms.offset(limits))
    }

    /// Lists the farthest pointer near the joined `pointer` that is terminated in both operands, where it has `values`.
    pub(crate) fn join_terminated(
        &mut self,
        values: [Option<&Value>; 2],
        pointer: &Value,
    ) -> Option<()> {
        let object = pointer.object?;
        let counterparts = [0, 1].map(|side| {
            let Side::Object(own, shift) = self.pairs[object.index()][side] else { return None };
            let offset = values[side].filter(|_| self.exists(side, own))?.form;
            Some(Counterpart { side, object: own, offset, shift })
        });
        let operands = || counterparts.iter().flatten();
        if operands().next().is_none()
            || !operands().all(|it| self.sides[it.side].has_terminated(it.object))
        {
            return None;
        }
        let precedes_end = |it: &Counterpart| {
            let state = self.sides[it.side];
            let end = state.object(it.object).terminator();
            end.is_some() && state.limit_of_string(it.object, &it.offset) == end
        };
        if pointer.form.as_constant().is_some() && operands().all(precedes_end) {
            // The range of the joined terminator says as much.
            return None;
        }
        let holds = |&bytes: &i128| {
            operands().map(|it| it.shifted(bytes)).all(|it| {
                if it.side == 0 && self.is_list_final() && it.offset.as_constant().is_none() {
                    let listed = Terminated::without_limit(it.object, it.offset);
                    self.sides[0].facts.strings.lists(&listed)
                } else {
                    self.is_terminated(it)
                }
            })
        };
        let size = terminator_size(self.heap, self.objects[object.index()].targets);
        // A later member with a terminator must not displace the limit of this one.
        let keeps_limit = |&bytes: &i128| {
            operands().all(|it| {
                let limit = |offset| self.sides[it.side].listed_limit(it.object, &offset);
                bytes <= 0 || limit(it.offset.shifted(bytes)) == limit(it.offset)
            })
        };
        let distances = STEPS_AHEAD.into_iter().map(|steps| steps * size);
        let bytes = distances.filter(holds).find(keeps_limit)?;
        let counterparts = counterparts.map(|it| Some(it?.shifted(bytes)));
        self.list_pointer(object, pointer.form.shifted(bytes), counterparts);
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
        self.facts.strings.terminated.sort_unstable_by_key(|it| (it.object.0, it.offset, it.limit));
    }

    fn join_subscript(&mut self, side: usize, pointer: &Terminated) -> Option<()> {
        let at = self.pairs.iter().position(|pair| pair[side].index() == Some(pointer.object))?;
        let Side::Object(_, shift) = self.pairs[at][side] else { return None };
        let offset = pointer.offset.minus(&shift).filter(|it| it.as_constant().is_none())?;
        let (joined, _) = self.forms.translated(side, &offset)?;
        self.list_nearby(ObjectIndex(at as u32), joined, if self.is_list_final() { 0 } else { 1 })
    }

    /// Lists the pointer at `offset` in the joined `object` if it is terminated in both operands, and otherwise
    /// the next such pointer that lies at most `most` bytes before.
    fn list_nearby(&mut self, object: ObjectIndex, offset: Form, most: i128) -> Option<()> {
        let counterparts =
            [self.counterpart(0, object, &offset)?, self.counterpart(1, object, &offset)?];
        let back = (0..=most)
            .find(|back| counterparts.iter().all(|it| self.is_terminated(it.shifted(-back))))?;
        let counterparts = counterparts.map(|it| Some(it.shifted(-back)));
        self.list_pointer(object, offset.shifted(-back), counterparts);
        Some(())
    }

    /// After the first iteration of `for (i = 0; text[i]; i++)`, the offsets 0 and 1 are terminated in the
    /// two operands. Lists the pointer at each such index of the joined `frames`.
    fn join_first_subscripts(&mut self, object: ObjectIndex, frames: &[Frame]) -> Option<()> {
        let size = terminator_size(self.heap, self.objects[object.index()].targets);
        for (side, position) in self.advanced_positions(object) {
            for (_, index) in frames.last()?.iter().filter(|(_, value)| value.object.is_none()) {
                if index.form.as_constant().is_none()
                    && self.forms.instance(1 - side, &index.form)?.as_constant().is_some()
                    && let Some(own) = self.forms.instance(side, &index.form)?.as_constant()
                    && let start = position.shifted(-size * own)
                    && start.constant >= 0
                    && let Some(offset) = start.plus(size, &index.form)
                {
                    self.list_nearby(object, offset, size * STEPS_AHEAD[0]);
                }
            }
        }
        Some(())
    }

    /// The offsets in the joined `object` up to which only one operand knows a string to extend, each with
    /// that operand.
    fn advanced_positions(&self, object: ObjectIndex) -> Vec<(usize, Form)> {
        let mut found = Vec::new();
        let [Side::Object(..), Side::Object(..)] = self.pairs[object.index()] else { return found };
        for (side, state) in self.sides.into_iter().enumerate() {
            let Side::Object(own, shift) = self.pairs[object.index()][side] else { continue };
            if side == 0 && self.purpose == Purpose::Widen(0) {
                // Only the iteration can have advanced.
                continue;
            }
            let end = state.object(own).terminator().map(|end| state.numbers.interval(&end).low);
            let end = end.map(|end| Terminated::without_limit(own, Form::constant(end)));
            for pointer in state.facts.strings.pointers_into(own).chain(end) {
                let Some(pointer) = pointer.moved_to(object, &shift.negated()) else { continue };
                if let Some((position, _)) = self.forms.translated(side, &pointer.offset)
                    && let Some(theirs) = self.counterpart(1 - side, object, &position)
                    && !self.is_known_alike(theirs, pointer.limit)
                {
                    found.push((side, position));
                }
            }
        }
        found
    }

    /// Whether `pointer` is terminated within `limit`, a limit of the other operand relative to the joined anchor.
    fn is_known_alike(&self, pointer: Counterpart, limit: Option<Form>) -> bool {
        let Some(limit) = limit else { return self.is_terminated(pointer) };
        let state = self.sides[pointer.side];
        let wanted = self.forms.translated(1 - pointer.side, &limit);
        let wanted = wanted.and_then(|(_, limit)| limit.plus(1, &pointer.shift));
        let known = state.limit_of_string(pointer.object, &pointer.offset);
        known.zip(wanted).is_some_and(|(known, wanted)| state.numbers.is_at_most(&known, &wanted))
    }
}
