// SPDX-License-Identifier: Apache-2.0
//! The reduced product of boxes and a relational domain. The boxes hold the bounds of the types,
//! which keeps the relational part small.

use numeric::Interval;

use super::boxes::Boxes;
use super::interface::{Domain, Lattice, Types};
use crate::linear::Linear;

/// The relational component of a [`Product`]. Every result over-approximates.
pub trait Relation: Lattice {
    /// Whether the relation provably has no point. The answer `false` is inconclusive.
    fn is_empty(&self) -> bool;
    /// The values of a linear combination.
    fn sum(&self, terms: &[(usize, i128)]) -> Interval;
    /// Assumes `form <= 0`.
    fn at_most_zero(&mut self, _form: &Linear) {}
    /// Assumes `form == 0`.
    fn equal_zero(&mut self, form: &Linear);
    /// Appends unconstrained dimensions.
    fn add_dims(&mut self, count: usize);
}

/// The intersection of a box and a relation.
#[derive(Clone, PartialEq, Debug)]
pub struct Product<R> {
    boxes: Boxes,
    relation: R,
}

impl<R: Relation> Product<R> {
    /// Tightens the boxes of the dimensions of a form by the relation.
    fn reduce(&mut self, form: &Linear) {
        form.terms().iter().for_each(|&(dim, _)| self.boxes.set(dim, self.bounds(dim)));
    }

    /// The join if one operand is empty, which is the other operand. `None` if neither is empty.
    fn trivial_join(&self, other: &Self) -> Option<Self> {
        self.is_empty().then_some(other).or(other.is_empty().then_some(self)).cloned()
    }
}

impl<R: Relation> Lattice for Product<R> {
    fn top(dims: usize) -> Self {
        Self { boxes: Boxes::top(dims), relation: R::top(dims) }
    }

    fn project(&self, dims: &[usize]) -> Self {
        Self { boxes: self.boxes.project(dims), relation: self.relation.project(dims) }
    }

    fn join(&self, other: &Self) -> Self {
        self.trivial_join(other).unwrap_or_else(|| Self {
            boxes: self.boxes.join(&other.boxes),
            relation: self.relation.join(&other.relation),
        })
    }

    fn meet(&self, other: &Self) -> Self {
        Self { boxes: self.boxes.meet(&other.boxes), relation: self.relation.meet(&other.relation) }
    }

    fn leq(&self, other: &Self) -> bool {
        self.is_empty() || (self.boxes.leq(&other.boxes) && self.relation.leq(&other.relation))
    }

    fn widen(&self, other: &Self, thresholds: &[i64]) -> Self {
        self.trivial_join(other).unwrap_or_else(|| Self {
            boxes: self.boxes.widen(&other.boxes, thresholds),
            relation: self.relation.widen(&other.relation, thresholds),
        })
    }
}

impl<R: Relation> Domain for Product<R> {
    fn is_empty(&self) -> bool {
        self.boxes.is_empty() || self.relation.is_empty()
    }

    fn bounds(&self, dim: usize) -> Interval {
        self.boxes.bounds(dim).meet(self.relation.sum(&[(dim, 1)]))
    }

    fn sum(&self, terms: &[(usize, i128)]) -> Interval {
        self.relation.sum(terms)
    }

    fn limit(&mut self, dim: usize, values: Interval) {
        self.boxes.limit(dim, values);
    }

    /// Executes `dim := form`. In the relation, a fresh dimension is equated with `form` and then
    /// replaces `dim`.
    fn assign(&mut self, dim: usize, form: &Linear, types: &Types<'_>) {
        self.boxes.set(dim, self.interval(form, types));
        let fresh = self.boxes.dims();
        self.relation.add_dims(1);
        self.relation.equal_zero(&form.plus(-1, &Linear::new(vec![(fresh, 1)])));
        let order: Vec<_> = (0..fresh).map(|at| if at == dim { fresh } else { at }).collect();
        self.relation = self.relation.project(&order);
    }

    fn at_most_zero(&mut self, form: &Linear, types: &Types<'_>) {
        self.propagate(form, types);
        self.relation.at_most_zero(form);
        self.reduce(form);
    }

    fn equal_zero(&mut self, form: &Linear, types: &Types<'_>) {
        self.propagate(form, types);
        self.propagate(&form.times(-1), types);
        self.relation.equal_zero(form);
        self.reduce(form);
    }

    fn add_dims(&mut self, count: usize) {
        self.boxes.add_dims(count);
        self.relation.add_dims(count);
    }

    fn contains(&self, point: &[i64]) -> bool {
        let mut single = R::top(point.len());
        for (dim, &x) in point.iter().enumerate() {
            single.equal_zero(&Linear::new(vec![(dim, -1)]).shifted(Interval::constant(x.into())));
        }
        self.boxes.contains(point) && single.leq(&self.relation)
    }
}
