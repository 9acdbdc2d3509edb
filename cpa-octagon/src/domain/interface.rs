// SPDX-License-Identifier: Apache-2.0
//! The interface of numerical domains over integer dimensions.

use numeric::Interval;

use crate::linear::Linear;

/// The bounds of each dimension's type. They hold even where an element does not record them.
pub type Types<'a> = dyn Fn(usize) -> Interval + 'a;

/// The lattice structure of a numerical domain. Operands have the same number of dimensions, and
/// every result over-approximates.
pub trait Lattice: Clone + PartialEq + std::fmt::Debug {
    /// The unconstrained element with `dims` dimensions.
    fn top(dims: usize) -> Self;
    /// Projects onto distinct dimensions, in the given order.
    fn project(&self, dims: &[usize]) -> Self;
    /// An element that includes both `self` and `other`.
    fn join(&self, other: &Self) -> Self;
    /// The intersection.
    fn meet(&self, other: &Self) -> Self;
    /// Whether `self` is provably included in `other`. The answer `false` is inconclusive.
    fn leq(&self, other: &Self) -> bool;
    /// Widening with ascending thresholds. Requires `self.leq(other)`. Returns an upper bound;
    /// iterated widening stabilises.
    fn widen(&self, other: &Self, thresholds: &[i64]) -> Self;
}

/// The transformers and queries of a numerical domain. Every result over-approximates.
pub trait Domain {
    /// Whether the element provably has no point. The answer `false` is inconclusive.
    fn is_empty(&self) -> bool;
    /// The values of a dimension.
    fn bounds(&self, dim: usize) -> Interval;
    /// Bounds the sum of the `(dimension, coefficient)` terms by relational constraints. The
    /// default gives no bounds.
    fn sum(&self, _terms: &[(usize, i128)]) -> Interval {
        Interval::TOP
    }
    /// Restricts a dimension to an interval.
    fn limit(&mut self, dim: usize, values: Interval);
    /// Executes `dim := form`, where `form` may mention `dim`.
    fn assign(&mut self, dim: usize, form: &Linear, types: &Types<'_>);
    /// Assumes `form <= 0`.
    fn at_most_zero(&mut self, form: &Linear, types: &Types<'_>);
    /// Assumes `form == 0`.
    fn equal_zero(&mut self, form: &Linear, types: &Types<'_>) {
        self.at_most_zero(form, types);
        self.at_most_zero(&form.times(-1), types);
    }
    /// Appends unconstrained dimensions.
    fn add_dims(&mut self, count: usize);
    /// Makes implied constraints explicit, as is needed after widening.
    fn close(&mut self) {}

    /// The values of a form.
    fn interval(&self, form: &Linear, types: &Types<'_>) -> Interval {
        let term = |&(dim, by)| self.bounds(dim).meet(types(dim)) * Interval::constant(by);
        let values = form.terms().iter().map(term).fold(form.offset, |sum, term| sum + term);
        if form.terms().len() > 1 {
            values.meet(self.sum(form.terms()) + form.offset)
        } else {
            values
        }
    }

    /// Bounds propagation: restricts each dimension of a form as `form <= 0` implies.
    fn propagate(&mut self, form: &Linear, types: &Types<'_>) {
        for (index, &(dim, by)) in form.terms().iter().enumerate() {
            let rest = self.interval(&form.without(index), types);
            let values = Interval::at_most((-rest.low).div_euclid(by.abs()));
            self.limit(dim, if by > 0 { values } else { -values });
        }
    }

    /// Whether `point`, which has one value for each dimension, may satisfy the constraints.
    fn contains(&self, point: &[i64]) -> bool;
}
