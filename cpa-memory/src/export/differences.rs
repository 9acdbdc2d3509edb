// SPDX-License-Identifier: Apache-2.0
//! Bounds on the differences of local variables, for describing a state.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use cfa::VarId;
use itertools::Itertools;
use mem_numbers::form::Form;
use mem_values::flags::Flags;
use numeric::Interval;

use crate::state::{State, Value};

/// The maximum number of values, offsets and rooms whose pairwise differences `State::differences`
/// bounds.
const MAX_RELATED: usize = 24;
/// The greatest factor of a quantity in a bounded difference of two quantities.
const MAX_FACTOR: i128 = 1 << 12;
const MAX_DIFFERENCE: i128 = 1 << 32;

/// An integer property of a variable whose bounds a state can report: its value, offset or room.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Quantity {
    /// The value of an integer variable.
    Value(VarId),
    /// The signed offset of a pointer in its object, in bytes.
    Offset(VarId),
    /// The bytes from a pointer to the end of its object: the object's size minus the pointer's
    /// offset.
    Room(VarId),
}

/// A positive multiple of a quantity.
pub(crate) type Term = (i128, Quantity);

impl State {
    /// The value of a numeric `var`, or the offset and the room of a pointer, each with its linear
    /// form and range. A quantity whose form may wrap around is omitted.
    fn quantities(&self, var: VarId, value: &Value) -> Vec<(Quantity, Form, Interval)> {
        let bounded = |quantity, form: Form| (quantity, form, self.numbers.bounds(&form));
        let Some(object) = value.object.map(|object| self.object(object)) else {
            let number = bounded(Quantity::Value(var), value.form);
            return if number.2.fits(value.ty) { vec![number] } else { Vec::new() };
        };
        if object.flags.intersects(Flags::NO_OBJECT) {
            return Vec::new();
        }
        let offset =
            object.before.plus(1, &value.form).map(|it| bounded(Quantity::Offset(var), it));
        let room = object.room.minus(&value.form).map(|it| bounded(Quantity::Room(var), it));
        offset.into_iter().chain(room).collect()
    }

    /// Upper bounds of one term minus another, over the variables of the innermost function. Those
    /// that follow from the ranges of the two are left out.
    pub(crate) fn differences(&self) -> BTreeMap<[Term; 2], i128> {
        let mut related = Vec::new();
        for &(var, value) in self.frame().iter().sorted_by_key(|(var, _)| Reverse(*var)) {
            related.extend(self.quantities(var, &self.resolved(value)));
        }
        related.truncate(MAX_RELATED);
        let mut differences = BTreeMap::new();
        for ((left, a, of_left), (right, b, of_right)) in related.iter().tuple_combinations() {
            // A count of elements is compared with bytes.
            let ratio = |a: &Form, b: &Form| {
                let ratio = a.content().checked_div(b.content());
                ratio.filter(|ratio| (1..=MAX_FACTOR).contains(ratio)).unwrap_or(1)
            };
            let (left, right) = ((ratio(b, a), *left), (ratio(a, b), *right));
            let Some(difference) = a.times(left.0).and_then(|a| a.plus(-right.0, b)) else {
                continue;
            };
            let Interval { low, high } = self.numbers.bounds(&difference);
            let implied =
                *of_left * Interval::constant(left.0) - *of_right * Interval::constant(right.0);
            if high.abs() <= MAX_DIFFERENCE && high < implied.high {
                differences.insert([left, right], high);
            }
            if low.abs() <= MAX_DIFFERENCE && low > implied.low {
                differences.insert([right, left], -low);
            }
        }
        differences
    }
}
