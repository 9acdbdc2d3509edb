// SPDX-License-Identifier: Apache-2.0
//! Linear assignments and constraints on integer octagons.

use numeric::Interval;

use super::interface::{Domain, Lattice, Types};
use crate::linear::Linear;
use crate::octagon::{Octagon, Signed};

/// Converts a term with the coefficient 1 or -1 to a signed dimension. `None` for other
/// coefficients.
fn unit((dim, coefficient): (usize, i128)) -> Option<Signed> {
    (coefficient.abs() == 1).then_some(Signed { dim, negative: coefficient < 0 })
}

/// The values of `(a + b) / divisor`.
fn pair(octagon: &Octagon, a: Signed, b: Signed, divisor: i64) -> Interval {
    let upper = |a, b| octagon.upper(a, b).map_or(i128::MAX, |bound| (bound / divisor).into());
    Interval::new(-upper(-a, -b), upper(a, b))
}

impl Lattice for Octagon {
    fn top(dims: usize) -> Self {
        Octagon::top(dims)
    }

    fn project(&self, dims: &[usize]) -> Self {
        Octagon::project(self, dims)
    }

    fn join(&self, other: &Self) -> Self {
        Octagon::join(self, other)
    }

    fn meet(&self, other: &Self) -> Self {
        Octagon::meet(self, other)
    }

    fn leq(&self, other: &Self) -> bool {
        Octagon::leq(self, other)
    }

    fn widen(&self, other: &Self, thresholds: &[i64]) -> Self {
        Octagon::widen(self, other, thresholds)
    }
}

impl Domain for Octagon {
    fn is_empty(&self) -> bool {
        Octagon::is_empty(self)
    }

    fn bounds(&self, dim: usize) -> Interval {
        pair(self, Signed::plus(dim), Signed::plus(dim), 2)
    }

    fn sum(&self, terms: &[(usize, i128)]) -> Interval {
        let [a, b] = *terms else { return Interval::TOP };
        unit(a).zip(unit(b)).map_or(Interval::TOP, |(a, b)| pair(self, a, b, 1))
    }

    fn limit(&mut self, dim: usize, values: Interval) {
        self.at_most(dim, values.high);
        self.at_least(dim, values.low);
    }

    fn assign(&mut self, dim: usize, form: &Linear, types: &Types<'_>) {
        if let [term] = form.terms()[..]
            && term.0 == dim
            && let Some(signed) = unit(term)
        {
            if signed.negative {
                self.negate(dim);
            }
            self.shift(dim, form.offset.low, form.offset.high);
            return self.limit(dim, types(dim));
        }
        let related = |(index, &term): (usize, &(usize, i128))| {
            let signed = unit(term).filter(|signed| signed.dim != dim)?;
            Some((signed, self.interval(&form.without(index), types)))
        };
        let related: Vec<_> = form.terms().iter().enumerate().filter_map(related).collect();
        let values = self.interval(form, types);
        Octagon::forget(self, dim);
        self.limit(dim, values);
        for (other, Interval { low, high }) in related {
            self.constrain(Signed::plus(dim), -other, high);
            self.constrain(Signed::minus(dim), other, -low);
        }
    }

    fn at_most_zero(&mut self, form: &Linear, types: &Types<'_>) {
        let mut constraints: Vec<(Signed, Signed, i128)> = Vec::new();
        for (index, &(dim, coefficient)) in form.terms().iter().enumerate() {
            let rest = form.without(index);
            let bound = -self.interval(&rest, types).low;
            let single = Signed { dim, negative: coefficient < 0 };
            constraints.push((single, single, 2 * bound.div_euclid(coefficient.abs())));
            let Some(first) = unit((dim, coefficient)) else { continue };
            for (other, &term) in rest.terms().iter().enumerate().skip(index) {
                if let Some(second) = unit(term) {
                    constraints.push((
                        first,
                        second,
                        -self.interval(&rest.without(other), types).low,
                    ));
                }
            }
        }
        for (a, b, bound) in constraints {
            self.constrain(a, b, bound);
        }
    }

    fn add_dims(&mut self, count: usize) {
        Octagon::add_dims(self, count);
    }

    fn close(&mut self) {
        Octagon::close(self);
    }

    fn contains(&self, point: &[i64]) -> bool {
        Octagon::contains(self, point)
    }
}
