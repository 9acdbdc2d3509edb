// SPDX-License-Identifier: Apache-2.0
//! Export of abstract states as bounds on local variables and on their differences.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{NodeId, VarId};
use itertools::Itertools;
use numeric::Interval;

use crate::form::Form;
use crate::state::State;
use crate::value::{Base, Flags, Value};

/// The most quantities that are related to each other.
const MAX_RELATED: usize = 24;
/// The greatest factor, and the greatest bound, of a difference.
const MAX_FACTOR: i128 = 1 << 12;
const MAX_DIFFERENCE: i128 = 1 << 32;

/// A place in the object-level IR.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Point {
    /// The entry of a function, or a loop head.
    At(NodeId),
    /// The end of a load or call, by the index of its edge.
    After(usize),
}

/// An integer that a state determines.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Quantity {
    /// The value of an integer variable.
    Value(VarId),
    /// The signed offset of a pointer in its object, in bytes.
    Offset(VarId),
    /// The size of its object minus that offset.
    Room(VarId),
}

/// A positive multiple of a quantity.
pub type Term = (i128, Quantity);

/// What holds at a [`Point`] whenever an execution without a fault gets there.
#[derive(Clone, Default, Debug)]
pub struct Bounds {
    /// The range of each quantity about which something is known. A pointer whose offset is listed
    /// has an object.
    pub ranges: BTreeMap<Quantity, Interval>,
    /// An upper bound of the first term minus the second. Both quantities have a range.
    pub differences: BTreeMap<[Term; 2], i128>,
    /// The pairs of pointers that have the same object.
    pub aliases: BTreeSet<[VarId; 2]>,
}

impl Bounds {
    /// The upper bound of a difference that follows from the ranges.
    fn by_ranges(&self, terms: &[Term; 2]) -> Option<i128> {
        let [left, right] =
            terms.map(|(factor, it)| Some(*self.ranges.get(&it)? * Interval::constant(factor)));
        Some((left? - right?).high)
    }

    /// Weakens the bounds so that they hold in the states of `other` too.
    pub(crate) fn join(&mut self, other: &Self) {
        let upper = |bounds: &Self, terms| {
            bounds.differences.get(terms).copied().or_else(|| bounds.by_ranges(terms))
        };
        let differences = self.differences.keys().chain(other.differences.keys());
        self.differences = differences
            .filter_map(|terms| Some((*terms, upper(self, terms)?.max(upper(other, terms)?))))
            .filter(|(_, most)| most.abs() <= MAX_DIFFERENCE)
            .collect();
        self.ranges.retain(|quantity, range| {
            other.ranges.get(quantity).map(|&theirs| *range = range.join(theirs)).is_some()
        });
        self.aliases.retain(|pair| other.aliases.contains(pair));
    }
}

impl State<'_> {
    /// The quantities of a variable whose forms are exact.
    fn quantities(&self, var: VarId, value: &Value) -> Vec<(Quantity, Form, Interval)> {
        let exact = |quantity, form: Form| {
            let range = self.constraints.bounds(&form);
            range.fits(value.form_type()).then_some((quantity, form, range))
        };
        if value.base == Base::None {
            return Vec::from_iter(exact(Quantity::Value(var), value.form));
        }
        let has_object = !self.flags(value).intersects(Flags::NO_OBJECT);
        let Some(offset) = exact(Quantity::Offset(var), value.form).filter(|_| has_object) else {
            return Vec::new();
        };
        let room = self.referent(value).size.minus(&value.form);
        let room = room.and_then(|room| exact(Quantity::Room(var), room));
        [offset].into_iter().chain(room).collect()
    }

    /// The bounds of the variables of the innermost function; with a `focus`, only those that
    /// concern that variable.
    pub(crate) fn bounds(&self, focus: Option<VarId>) -> Bounds {
        let is_wanted = |var| focus.is_none_or(|focus| focus == var);
        let mut values =
            Vec::from_iter(self.frame().iter().map(|&(var, value)| (var, self.resolved(value))));
        values.sort_by_key(|&(var, _)| (!is_wanted(var), std::cmp::Reverse(var)));
        let (mut bounds, mut related) = (Bounds::default(), Vec::new());
        for (var, value) in &values {
            if is_wanted(*var) || related.len() < MAX_RELATED {
                for (quantity, form, range) in self.quantities(*var, value) {
                    bounds.ranges.insert(quantity, range);
                    related.push((*var, quantity, form));
                }
            }
        }
        related.truncate(MAX_RELATED);
        for ((x, left, a), (y, right, b)) in related.iter().tuple_combinations() {
            if !is_wanted(*x) {
                break;
            }
            if let (Quantity::Offset(_), Quantity::Offset(_)) = (left, right)
                && let [Some(p), Some(q)] = [x, y].map(|var| self.frame().get(*var))
                && self.have_same_object(&self.resolved(*p), &self.resolved(*q))
            {
                bounds.aliases.insert([*x.min(y), *x.max(y)]);
            }
            // A count of elements is compared with bytes.
            let ratio = |a: &Form, b: &Form| {
                let ratio = a.content().checked_div(b.content());
                ratio.filter(|ratio| (1..=MAX_FACTOR).contains(ratio)).unwrap_or(1)
            };
            let (left, right) = ((ratio(b, a), *left), (ratio(a, b), *right));
            let Some(difference) = a.times(left.0).and_then(|a| a.plus(-right.0, b)) else {
                continue;
            };
            let Interval { low, high } = self.constraints.bounds(&difference);
            for (terms, most) in [([left, right], high), ([right, left], -low)] {
                if most.abs() <= MAX_DIFFERENCE && bounds.by_ranges(&terms) > Some(most) {
                    bounds.differences.insert(terms, most);
                }
            }
        }
        self.context.charge(related.len());
        bounds
    }
}
