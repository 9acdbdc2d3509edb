// SPDX-License-Identifier: Apache-2.0
//! The states of the program's state machines, its *modes*, which get an invariant each.
//!
//! ```c
//! switch (parser->state) {            // `parser->state` is a selector
//! case BODY: text[parser->at++] = c;  // `at < length` holds in this mode only
//! ```
//!
//! Modes only decide which states are joined, so any choice of selectors is sound.

use cfa::VarId;
use cpa_core::domain::{Detail, Level};
use mem_invariants::Heap;
use mem_numbers::Form;
use mem_tables::Role;
use mem_values::{Class, Flags, Place};
use numeric::Interval;

use crate::cells::{Location, array_at};
use crate::state::{State, Value};

/// The maximum number of places in memory that count as selectors.
const MAX_SELECTORS: usize = 6;
/// The maximum number of values of a loop's step for which a state is split.
const MAX_STRIDES: i128 = 4;

/// A variable or a place whose value selects a mode.
#[derive(PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Selector {
    Variable(VarId),
    /// An index into [`Heap::selectors`].
    Place(usize),
    /// An index into [`Heap::conditions`]. Only the truth of its value counts.
    Condition(usize),
}

impl State {
    /// The selectors that are constant in this state and matter at `level`, with their values.
    pub(crate) fn modes(&self, heap: &Heap, level: Level) -> Vec<(Selector, i128)> {
        let mut modes = Vec::new();
        if heap.detail < Detail::Modes {
            return modes;
        }
        for &(var, value) in self.frames[1..].iter().flatten() {
            let is_relevant = match heap.tables.roles[var.index()] {
                Role::Selector => true,
                Role::StackUse => false,
                _ if heap.module().vars[var.index()].temporary => level < Level::Modes,
                Role::Flag => level == Level::Flags,
                Role::Subject | Role::Condition | Role::Data => false,
            };
            if is_relevant && let Some(constant) = self.only_value(value) {
                modes.push((Selector::Variable(var), constant));
            }
        }
        for cell in &self.cells {
            if let Some(constant) = self.only_value(cell.value)
                && let Some(place) = self.only_place(heap, cell.location())
                && let Some(selector) = selector_at(heap, place)
            {
                modes.push((selector, constant));
            }
        }
        if heap.detail == Detail::Conditions {
            modes.extend(self.known_truths(heap));
        }
        modes.sort_unstable();
        modes.dedup();
        modes
    }

    /// Notes that `value` has been loaded from `location` into `var`. The location becomes a selector if
    /// the value is a constant and `var` is the subject of a `switch`, and a condition if the value may be 0 and
    /// `var` is tested for that.
    pub(crate) fn note_selector(
        &self,
        heap: &mut Heap,
        location: Location,
        var: VarId,
        value: Value,
    ) {
        if heap.detail < Detail::Modes {
            return;
        }
        let place = self.only_place(heap, location);
        let Some(place) = place
            .filter(|place| !heap.class(place.class).is_fixed && array_at(heap, *place).is_none())
        else {
            return;
        };
        let known = match (heap.tables.roles[var.index()], self.only_value(value)) {
            (Role::Subject | Role::Selector, Some(_)) => &mut heap.selectors,
            (Role::Condition, None)
                if heap.detail == Detail::Conditions
                    && self.pointer_flags(&value).contains(Flags::ZERO) =>
            {
                &mut heap.conditions
            }
            _ => return,
        };
        if known.len() < MAX_SELECTORS && !known.contains(&place) {
            known.push(place);
            // The joins before this load have not yet told its values apart.
            heap.schedule.restart(heap.schedule.current);
        }
    }

    /// The variables and places that the program tests for zero and whose truth is known, each with 0 or 1.
    fn known_truths(&self, heap: &Heap) -> impl Iterator<Item = (Selector, i128)> {
        let is_tested = |var: VarId| {
            heap.tables.roles[var.index()] == Role::Condition
                && !heap.module().vars[var.index()].temporary
        };
        let variables = self
            .frame()
            .iter()
            .filter(move |entry| is_tested(entry.0) || heap.tables.is_pointer[entry.0.index()]);
        let variables = variables.map(|&(var, value)| (Selector::Variable(var), value));
        let cells = self.cells.iter().filter_map(move |cell| {
            let place = self.only_place(heap, cell.location())?;
            let index = heap.conditions.iter().position(|&known| known == place)?;
            Some((Selector::Condition(index), cell.value))
        });
        variables.chain(cells).filter_map(|(selector, value)| {
            let value = self.resolved(value);
            let is_nonzero = match value.object {
                Some(_) => !self.pointer_flags(&value).contains(Flags::ZERO),
                None => self.numbers.excludes_zero(&value.form),
            };
            (is_nonzero || self.only_value(value).is_some())
                .then_some((selector, is_nonzero.into()))
        })
    }

    /// One state for each value of the local variable `var`, if it has several but few.
    pub(crate) fn by_values(&self, var: VarId) -> Option<Vec<Self>> {
        let value = self.local(var).filter(|value| value.object.is_none())?;
        let Interval { low, high } = self.numbers.interval(&value.form);
        let with_value = |constant| {
            let mut state = self.clone();
            state.numbers.assume_within(&value.form, Interval::constant(constant)).ok()?;
            state.set_local(var, Value { form: Form::constant(constant), ..value });
            Some(state)
        };
        (1..MAX_STRIDES)
            .contains(&(high - low))
            .then(|| (low..=high).filter_map(with_value).collect())
    }

    /// The number that `value` certainly is.
    fn only_value(&self, value: Value) -> Option<i128> {
        Value { form: self.numbers.folded(&value.form), ..value }.as_constant()
    }

    /// The place of `location`, if its class and its offset are certain.
    pub(crate) fn only_place(&self, heap: &Heap, location: Location) -> Option<Place> {
        let object = self.object(location.object);
        let offset = object.before.plus(1, &location.offset)?.as_constant()?;
        let class = heap.sets.only_class(object.targets)?;
        Some(Place::scalar(class, offset.try_into().ok()?, location.bytes))
    }
}

/// The selector that is stored at `place`, if there is one.
fn selector_at(heap: &Heap, place: Place) -> Option<Selector> {
    if place.class != Class::GLOBALS {
        return heap.selectors.iter().position(|&known| known == place).map(Selector::Place);
    }
    let var = Heap::variable_at(place.first);
    (heap.tables.roles[var.index()] == Role::Selector).then_some(Selector::Variable(var))
}
