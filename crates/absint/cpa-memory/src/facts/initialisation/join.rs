// SPDX-License-Identifier: Apache-2.0
//! The join of the initialised parts of arrays.

use itertools::Itertools;
use mem_invariants::Heap;
use mem_numbers::{Form, HUGE, Purpose, Witness};
use numeric::Interval;

use super::Prefix;
use crate::join::{Join, LAST_NEW_CELL, Side};
use crate::state::{ObjectIndex, State, Value};

impl State {
    /// Adds the declared objects that have a prefix in `other`, so that a join of both states pairs them.
    pub(super) fn adopt_arrays(&mut self, heap: &mut Heap, other: &Self) {
        for class in other
            .facts
            .initialisation
            .prefixes
            .iter()
            .filter_map(|prefix| other.object(prefix.object).declared)
        {
            self.declared(heap, class);
        }
    }
}

impl Join<'_> {
    /// Whether the joined state gets the prefixes that only the second operand has.
    pub(super) fn takes_new_prefixes(&self) -> bool {
        matches!(self.purpose, Purpose::Merge | Purpose::Widen(..LAST_NEW_CELL))
    }

    /// The prefixes of the joined state. An operand that lacks a prefix has an empty one.
    pub(super) fn prefixes(&mut self) -> Vec<Prefix> {
        let mut joined = Vec::new();
        if self.sides.iter().all(|side| side.facts.initialisation.prefixes.is_empty()) {
            return joined;
        }
        let takes_new = self.takes_new_prefixes();
        for object in (0..self.pairs.len() as u32).map(ObjectIndex) {
            let own = [0, 1].map(|side| self.prefixes_of(side, object));
            let wanted = if takes_new || own[0].is_none() { &own[..] } else { &own[..1] };
            for start in wanted.iter().flatten().flatten().map(|it| it.start).sorted().dedup() {
                let end_of = |prefixes: &Vec<Prefix>| {
                    let nearest =
                        prefixes.iter().filter(|it| it.start <= start).max_by_key(|it| it.start);
                    nearest.map_or(Form::constant(start), |it| it.end)
                };
                let ends = own.each_ref().map(|prefixes| prefixes.as_ref().map(end_of));
                let end = self.forms.form(ends, Interval::new(-HUGE, HUGE), Witness::Huge(0));
                joined.push(Prefix { object, start, end });
            }
        }
        joined
    }

    /// The prefixes that the operand `side` has for `object` of the joined state, relative to the
    /// anchor there. `None` if the object does not exist in that operand.
    fn prefixes_of(&self, side: usize, object: ObjectIndex) -> Option<Vec<Prefix>> {
        let Side::Object(index, shift) = self.pairs[object.index()][side] else { return None };
        let state = self.sides[side];
        let moved = |prefix: &Prefix| {
            let start = match shift.as_constant() {
                Some(shift) => prefix.start - shift,
                None if state.numbers.is_at_most(&Form::constant(prefix.start), &shift) => 0,
                None => return None,
            };
            Some(Prefix { object, start, end: state.numbers.folded(&prefix.end.minus(&shift)?) })
        };
        let own =
            state.facts.initialisation.prefixes.iter().filter(|prefix| prefix.object == index);
        self.exists(side, index).then(|| own.filter_map(moved).collect())
    }

    /// Guesses, of the form `lesser - greater`, for how far `prefix` reaches: to the end of its
    /// object or string, to one of the pointers among `values`, or over a number of elements.
    pub(super) fn reaches_of(
        &self,
        prefix: &Prefix,
        values: impl Iterator<Item = Value>,
    ) -> Vec<Form> {
        let object = &self.objects[prefix.object.index()];
        let mut positions = vec![object.room, Form::constant(prefix.start)];
        positions.extend(object.terminator().map(|end| end.shifted(1)));
        for value in values.filter(|value| value.form.as_constant().is_none()) {
            if value.object == Some(prefix.object) {
                positions.push(value.form);
            } else if value.object.is_none() {
                let element = prefix.end.content().max(1);
                let position = Form::constant(prefix.start).plus(element, &value.form);
                positions.extend(position.map(|it| it.shifted(element)));
                positions.extend(position);
            }
        }
        let reaches = positions.iter().filter_map(|position| position.minus(&prefix.end));
        reaches.chain(prefix.end.minus(&object.room)).collect()
    }
}
