// SPDX-License-Identifier: Apache-2.0
//! Bounds on the differences of numbers, such as `size - capacity <= 0`.
//!
//! This is the domain of zones (Miné, *A New Numerical Abstract Domain Based on Difference-Bound Matrices*, 2001),
//! as a sparse graph that is not kept closed (Gange, Navas, Schachte, Søndergaard and Stuckey, *Exploiting Sparsity
//! in Difference-Bound Matrices*, 2016). A query follows its paths.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{IntTy, VarId};
use numeric::Interval;

use crate::value::{ObjectName, Offsets, ThreadName, Widening};

/// Among the terms whose ranges differ in two states, the maximum number between which a join looks
/// for relations.
const MAX_CHANGED_TERMS: usize = 12;
/// The bounds that widening tries for a difference of two terms before it drops the constraint.
const THRESHOLDS: [i128; 3] = [-1, 0, 1];

/// The location of an integer in an abstract object that stands for a single concrete object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Scalar {
    pub(crate) object: ObjectName,
    pub(crate) offset: i128,
    pub(crate) ty: IntTy,
}

impl Scalar {
    pub(crate) fn width(self) -> i128 {
        (self.ty.bits / 8).into()
    }

    /// Whether an access of `width` bytes at `offsets` in `object` may touch this scalar.
    pub(crate) fn overlaps(self, object: ObjectName, offsets: Offsets, width: i128) -> bool {
        self.object == object
            && offsets.overlap(width, Offsets::exactly(self.offset), self.width()).is_some()
    }
}

/// An integer quantity that the difference constraints in [`Relations`] can mention.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Term {
    /// How many threads of a family have been started.
    Started(ThreadName),
    /// How many threads of a family, counted from its first thread, have been joined or detached.
    Claimed(ThreadName),
    /// How many threads of a family, counted from its first thread, have their identifiers stored
    /// in the family's array.
    Recorded(ThreadName),
    /// How many threads of its family were started before the current one.
    Instance,
    Variable(VarId),
    /// The size of an object in bytes.
    Size(ObjectName),
    /// The value that the thread has last read from the scalar or written to it.
    Cell(Scalar),
}

/// What a [`Linear`] says about a value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Meaning {
    /// The value equals the linear expression.
    Number,
    /// If the value points into an object, its offset equals the linear expression.
    Offset,
    /// The value identifies the thread of the family whose [`Term::Instance`] equals the linear
    /// expression.
    Instance(ThreadName),
}

/// `scale * term + rest`, with a positive scale.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Linear {
    pub(crate) meaning: Meaning,
    pub(crate) term: Term,
    pub(crate) scale: i128,
    pub(crate) rest: Interval,
}

impl Linear {
    /// The linear expression that equals `term`.
    pub(crate) fn of(term: Term) -> Self {
        Self { meaning: Meaning::Number, term, scale: 1, rest: Interval::constant(0) }
    }

    pub(crate) fn plus(self, summand: Interval) -> Self {
        Self { rest: self.rest + summand, ..self }
    }

    /// This expression multiplied by `factor`. `None` unless the factor is positive and the scale
    /// stays small enough to be the size of an element.
    pub(crate) fn times(self, factor: i128) -> Option<Self> {
        let scale = self.scale.checked_mul(factor).filter(|it| (1..1 << 32).contains(it))?;
        Some(Self { scale, rest: self.rest * Interval::constant(factor), ..self })
    }

    /// The values of this expression if its term lies in `range`.
    fn at(self, range: Interval) -> Interval {
        range * Interval::constant(self.scale) + self.rest
    }

    /// The values of the term for which this expression may lie in `range`.
    fn solve(self, range: Interval) -> Interval {
        let multiples = range - self.rest;
        let low = multiples.lower().map(|low| -(-low).div_euclid(self.scale));
        let high = multiples.upper().map(|high| high.div_euclid(self.scale));
        Interval::new(low.unwrap_or(Interval::TOP.low), high.unwrap_or(Interval::TOP.high))
    }
}

/// What is known about one term by itself.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Entry {
    range: Interval,
    /// The value of the term's variable, cell or size, as a linear expression in the term. For the
    /// pointer `&items[i]`, the term is `i`.
    value: Linear,
}

impl Entry {
    fn combine(self, other: Self, widening: Widening<'_>) -> Option<Self> {
        let rest = widening.unbounded(self.value.rest, other.value.rest);
        let value = Linear { rest, ..self.value };
        let range = widening.unbounded(self.range, other.range);
        (value == Linear { rest, ..other.value }).then_some(Self { range, value })
    }
}

/// For one term `x`, the bound of `x - y` for each `y` that has one.
type Bounds = BTreeMap<Term, i128>;

/// Ranges of terms and bounds on their differences. A term that is missing may be any number.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct Relations {
    entries: BTreeMap<Term, Entry>,
    /// For each term `x`, the upper bounds of the differences `x - y`. No inner map is empty.
    bounds: BTreeMap<Term, Bounds>,
}

impl Relations {
    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    /// The value of the variable, cell or size that `term` stands for, as a linear expression in
    /// `term`; `None` if the term is not tracked.
    pub(crate) fn value(&self, term: Term) -> Option<Linear> {
        self.entries.get(&term).map(|entry| entry.value)
    }

    /// For each tracked term, the value that it stands for, as a linear expression, and the range
    /// of that value.
    pub(crate) fn values(&self) -> impl Iterator<Item = (Linear, Interval)> {
        self.entries.values().map(|entry| (entry.value, entry.value.at(entry.range)))
    }

    pub(crate) fn range(&self, term: Term) -> Interval {
        self.entries.get(&term).map_or(Interval::TOP, |entry| entry.range)
    }

    /// Notes the range of a number. Unlike [`Self::restrict`], it adds the term and changes no other.
    pub(crate) fn note(&mut self, term: Term, range: Interval) {
        let entry = self.entries.entry(term).or_insert(Entry { range, value: Linear::of(term) });
        entry.range = entry.range.meet(entry.value.solve(range)).non_empty().unwrap_or(entry.range);
    }

    fn edges(&self) -> impl Iterator<Item = (Term, Term, i128)> {
        self.bounds.iter().flat_map(|(&x, bounds)| bounds.iter().map(move |(&y, &it)| (x, y, it)))
    }

    /// Adds `x - y <= bound`.
    fn add_edge(&mut self, x: Term, y: Term, bound: Option<i128>) {
        if let Some(bound) = bound.filter(|_| x != y) {
            let known = self.bounds.entry(x).or_default().entry(y).or_insert(bound);
            *known = bound.min(*known);
        }
    }

    /// The upper bounds of `start - y` for each term `y`, as shortest paths in the constraint
    /// graph, by the algorithm of Bellman and Ford.
    fn paths_from(&self, start: Term) -> Bounds {
        let (mut paths, mut changed) = (Bounds::from([(start, 0)]), BTreeSet::from([start]));
        for _ in 0..self.entries.len() {
            if changed.is_empty() {
                break;
            }
            for via in std::mem::take(&mut changed) {
                for (&next, &bound) in self.bounds.get(&via).into_iter().flatten() {
                    let length = paths[&via].saturating_add(bound);
                    if paths.get(&next).is_none_or(|&known| length < known) {
                        paths.insert(next, length);
                        changed.insert(next);
                    }
                }
            }
        }
        paths
    }

    /// The bound of `x - y` that follows from the ranges alone.
    fn bound_by_ranges(&self, x: Term, y: Term) -> Option<i128> {
        if x == y { Some(0) } else { (self.range(x) - self.range(y)).upper() }
    }

    /// The best upper bound of `x - y` that follows from the ranges and from `paths`, which bounds
    /// `x - z` for some terms `z`. `None` if there is no bound.
    fn bound(&self, paths: &Bounds, y: Term) -> Option<i128> {
        let through =
            |(&via, &length): (&Term, &i128)| self.bound_by_ranges(via, y)?.checked_add(length);
        paths.iter().filter_map(through).min()
    }

    /// The values of `x - y`.
    pub(crate) fn difference(&self, x: Term, y: Term) -> Interval {
        let at_most =
            |x, y| self.bound(&self.paths_from(x), y).map_or(Interval::TOP, Interval::at_most);
        at_most(x, y).meet(-at_most(y, x)).non_empty().unwrap_or(Interval::TOP)
    }

    /// The values of `one - other`, as far as the relations of their terms tell.
    pub(crate) fn distance(&self, one: Linear, other: Linear) -> Interval {
        if one.scale != other.scale {
            return Interval::TOP;
        }
        one.plus(-other.rest).at(self.difference(one.term, other.term))
    }

    /// Narrows the ranges by the bounds. `None` if one becomes empty.
    fn propagate(&mut self) -> Option<()> {
        let edges = Vec::from_iter(self.edges());
        for _ in 0..self.entries.len() {
            let mut has_changed = false;
            for &(x, y, bound) in &edges {
                let ranges = [
                    (x, self.range(y) + Interval::at_most(bound)),
                    (y, self.range(x) + Interval::at_least(-bound)),
                ];
                for (term, range) in ranges {
                    let entry =
                        self.entries.get_mut(&term).expect("a term with a bound has an entry");
                    has_changed |= !entry.range.leq(range);
                    entry.range = entry.range.meet(range).non_empty()?;
                }
            }
            if !has_changed {
                break;
            }
        }
        Some(())
    }

    /// Keeps the valuations in which a value lies in a range; `None` if there is none.
    pub(crate) fn restrict(&mut self, value: Linear, range: Interval) -> Option<()> {
        let Some(entry) = self.entries.get_mut(&value.term) else { return Some(()) };
        entry.range = entry.range.meet(value.solve(range)).non_empty()?;
        self.propagate()
    }

    /// Keeps the valuations in which `one - other` lies in a range; `None` if there is none.
    pub(crate) fn constrain(&mut self, one: Linear, other: Linear, range: Interval) -> Option<()> {
        let (x, y) = (one.term, other.term);
        if one.scale != other.scale || self.value(x).and(self.value(y)).is_none() {
            return Some(());
        }
        let allowed = one.plus(-other.rest).solve(range);
        allowed.meet(self.difference(x, y)).non_empty()?;
        self.add_edge(x, y, allowed.upper());
        self.add_edge(y, x, (-allowed).upper());
        self.propagate()
    }

    /// Keeps the valuations that `other` allows too. A term that occurs in both must stand for the
    /// same value in both.
    pub(crate) fn meet(&mut self, other: &Self) -> Option<()> {
        for (&term, entry) in &other.entries {
            self.restrict(Linear::of(term), entry.range)?;
        }
        other.edges().try_for_each(|(x, y, bound)| {
            self.constrain(Linear::of(x), Linear::of(y), Interval::at_most(bound))
        })
    }

    /// Makes `term` stand for the value `source`, which may mention the old value of `term`.
    pub(crate) fn assign(&mut self, term: Term, source: Linear) {
        let (shift, rest) = match source.scale {
            1 => (source.rest, Interval::constant(0)),
            _ => (Interval::constant(0), source.rest),
        };
        let range = self.range(source.term) + shift;
        if source.term == term {
            for (x, y, bound) in
                Vec::from_iter(self.edges().filter(|it| it.0 == term || it.1 == term))
            {
                self.remove_edge(x, y);
                let change = if x == term { shift } else { -shift };
                self.add_edge(x, y, (Interval::constant(bound) + change).upper());
            }
        } else {
            self.forget(term);
            // The ranges say all about a constant.
            if self.entries.get(&source.term).is_some_and(|it| it.range.as_constant().is_none()) {
                self.add_edge(term, source.term, shift.upper());
                self.add_edge(source.term, term, (-shift).upper());
            }
        }
        self.entries.insert(term, Entry { range, value: Linear { term, rest, ..source } });
    }

    fn remove_edge(&mut self, x: Term, y: Term) {
        if let Some(bounds) = self.bounds.get_mut(&x)
            && bounds.remove(&y).is_some()
            && bounds.is_empty()
        {
            self.bounds.remove(&x);
        }
    }

    /// Removes `term`, and keeps the constraints between other terms that follow through it.
    pub(crate) fn forget(&mut self, term: Term) {
        if self.entries.remove(&term).is_none() {
            return;
        }
        let leaving = self.bounds.remove(&term).unwrap_or_default();
        let entering = self.bounds.iter().filter_map(|(&x, bounds)| Some((x, *bounds.get(&term)?)));
        for (x, first) in Vec::from_iter(entering) {
            self.remove_edge(x, term);
            for (&y, &second) in &leaving {
                self.add_edge(x, y, first.checked_add(second));
            }
        }
    }

    /// Forgets the terms of the values that pass a test.
    pub(crate) fn forget_if(&mut self, is_lost: impl Fn(&Linear) -> bool) {
        let lost = self.entries.values().map(|entry| entry.value).filter(is_lost);
        for value in Vec::from_iter(lost) {
            self.forget(value.term);
        }
    }

    /// Renames the terms. The new names must not be in use by other terms.
    pub(crate) fn rename(&mut self, renamed: impl Fn(Term) -> Term) {
        let old = std::mem::take(self);
        for (&term, &entry) in &old.entries {
            let term = renamed(term);
            self.entries.insert(term, Entry { value: Linear { term, ..entry.value }, ..entry });
        }
        for (x, y, bound) in old.edges() {
            self.add_edge(renamed(x), renamed(y), Some(bound));
        }
    }

    /// Whether these relations allow every valuation that `other` allows.
    pub(crate) fn includes(&self, other: &Self) -> bool {
        let includes_entry = |(term, &own): (&Term, &Entry)| {
            other.entries.get(term).and_then(|&it| own.combine(it, Widening::NONE)) == Some(own)
        };
        let includes_bounds = |(&x, bounds): (&Term, &Bounds)| {
            let paths = other.paths_from(x);
            bounds.iter().all(|(&y, &own)| other.bound(&paths, y).is_some_and(|it| it <= own))
        };
        self.entries.iter().all(includes_entry) && self.bounds.iter().all(includes_bounds)
    }

    /// The join or widening of two sets of relations. It may find new relations: from
    /// `i = 0, j = 0` and `i = 1, j = 1` it concludes `i = j`.
    pub(crate) fn combine(&self, other: &Self, widening: Widening<'_>) -> Self {
        if self == other {
            return self.clone();
        }
        let entries = self.entries.iter().filter_map(|(&term, own)| {
            Some((term, own.combine(*other.entries.get(&term)?, widening)?))
        });
        let mut result = Self { entries: entries.collect(), bounds: BTreeMap::new() };
        let terms = Vec::from_iter(result.entries.keys().copied());
        let changed = terms.iter().copied().filter(|&term| self.range(term) != other.range(term));
        let changed = Vec::from_iter(changed.take(MAX_CHANGED_TERMS));
        for &x in &terms {
            // A widening would not stabilise if longer paths brought back the bounds that it has dropped.
            let old_paths =
                if widening.is_widening() { self.edges_from(x) } else { self.paths_from(x) };
            let new_paths = other.paths_from(x);
            let mut related = BTreeSet::from_iter(old_paths.keys().chain(new_paths.keys()));
            related.extend(changed.iter().filter(|_| changed.contains(&x)));
            for &y in related.into_iter().filter(|y| terms.binary_search(y).is_ok()) {
                let bound = match self.bound(&old_paths, y).zip(other.bound(&new_paths, y)) {
                    Some((old, new)) if widening.is_widening() && new > old => {
                        THRESHOLDS.into_iter().find(|&threshold| threshold >= new)
                    }
                    both => both.map(|(old, new)| old.max(new)),
                };
                let implied = result.bound_by_ranges(x, y);
                result.add_edge(
                    x,
                    y,
                    bound.filter(|&it| implied.is_none_or(|implied| it < implied)),
                );
            }
        }
        result
    }

    /// The paths from a term that have at most one edge.
    fn edges_from(&self, start: Term) -> Bounds {
        let mut paths = self.bounds.get(&start).cloned().unwrap_or_default();
        paths.insert(start, 0);
        paths
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn term(number: usize) -> Term {
        Term::Variable(VarId::new(number))
    }

    fn constants(values: &[i128]) -> Relations {
        let mut relations = Relations::default();
        for (at, &value) in values.iter().enumerate() {
            relations.note(term(at), Interval::constant(value));
        }
        relations
    }

    #[test]
    fn a_widening_keeps_counters_that_move_together() {
        let widened = constants(&[0, 3]).combine(&constants(&[1, 4]), Widening::to(&[]));
        assert_eq!(widened.difference(term(1), term(0)), Interval::constant(3));
        assert!(widened.includes(&constants(&[70, 73])));
        assert!(!widened.includes(&constants(&[70, 74])));
    }

    #[test]
    fn a_forgotten_term_leaves_what_follows_through_it() {
        let mut relations = Relations::default();
        (0..3).for_each(|at| relations.note(term(at), Interval::TOP));
        let [x, y, z] = [0, 1, 2].map(|at| Linear::of(term(at)));
        relations.constrain(x, y, Interval::at_most(-1)).unwrap();
        relations.constrain(y, z, Interval::at_most(0)).unwrap();
        relations.forget(y.term);
        assert_eq!(relations.distance(x, z), Interval::at_most(-1));
        assert!(relations.constrain(z, x, Interval::at_most(0)).is_none());
    }

    #[test]
    fn an_increment_moves_the_bounds() {
        let mut relations = Relations::default();
        relations.note(term(0), Interval::new(0, 9));
        relations.assign(term(1), Linear::of(term(0)));
        relations.assign(term(0), Linear::of(term(0)).plus(Interval::new(1, 2)));
        assert_eq!(relations.difference(term(0), term(1)), Interval::new(1, 2));
    }
}
