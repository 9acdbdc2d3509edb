// SPDX-License-Identifier: Apache-2.0
//! The box domain: one interval per dimension.

use numeric::Interval;

use super::interface::{Domain, Lattice, Types};
use crate::linear::Linear;

/// A Cartesian product of integer intervals.
#[derive(Clone, PartialEq, Debug)]
pub struct Boxes {
    bounds: Vec<Interval>,
    empty: bool,
}

impl Boxes {
    pub(super) fn set(&mut self, dim: usize, values: Interval) {
        self.bounds[dim] = values;
        self.empty |= values.is_empty();
    }

    pub(super) fn dims(&self) -> usize {
        self.bounds.len()
    }

    fn upper_bound(&self, other: &Self, f: impl Fn(Interval, Interval) -> Interval) -> Self {
        if self.empty || other.empty {
            return if self.empty { other } else { self }.clone();
        }
        let bounds = self.bounds.iter().zip(&other.bounds).map(|(&a, &b)| f(a, b)).collect();
        Self { bounds, empty: false }
    }
}

impl Lattice for Boxes {
    fn top(dims: usize) -> Self {
        Self { bounds: vec![Interval::TOP; dims], empty: false }
    }

    fn project(&self, dims: &[usize]) -> Self {
        Self { bounds: dims.iter().map(|&dim| self.bounds[dim]).collect(), empty: self.empty }
    }

    fn join(&self, other: &Self) -> Self {
        self.upper_bound(other, Interval::join)
    }

    fn meet(&self, other: &Self) -> Self {
        let mut result = Self { empty: self.empty || other.empty, ..self.clone() };
        (0..self.dims()).for_each(|dim| result.limit(dim, other.bounds[dim]));
        result
    }

    fn leq(&self, other: &Self) -> bool {
        self.empty || !other.empty && self.bounds.iter().zip(&other.bounds).all(|(a, &b)| a.leq(b))
    }

    fn widen(&self, other: &Self, thresholds: &[i64]) -> Self {
        self.upper_bound(other, |old, new| old.widen(new, thresholds, Interval::TOP))
    }
}

impl Domain for Boxes {
    fn is_empty(&self) -> bool {
        self.empty
    }

    fn bounds(&self, dim: usize) -> Interval {
        self.bounds[dim]
    }

    fn limit(&mut self, dim: usize, values: Interval) {
        self.set(dim, self.bounds[dim].meet(values));
    }

    fn assign(&mut self, dim: usize, form: &Linear, types: &Types<'_>) {
        self.set(dim, self.interval(form, types));
    }

    fn at_most_zero(&mut self, form: &Linear, types: &Types<'_>) {
        self.propagate(form, types);
    }

    fn add_dims(&mut self, count: usize) {
        self.bounds.resize(self.dims() + count, Interval::TOP);
    }

    fn contains(&self, point: &[i64]) -> bool {
        !self.empty && self.bounds.iter().zip(point).all(|(values, &x)| values.contains(x.into()))
    }
}
