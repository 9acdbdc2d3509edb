// SPDX-License-Identifier: Apache-2.0
//! An octagon over floating-point variables (Stieglmaier, 2014, sections 4.1.2 and 5.4.3).
//!
//! Only finite variables have a dimension, because infinities and NaN violate the laws that closure
//! relies on. Constraints are over the reals, with bounds rounded outwards. Relations come from
//! exact operations only: copies, sign changes and comparisons.

use std::collections::BTreeMap;

use cfa::{CmpOp, FloatTy, Program, VarId};
use numeric::FloatInterval;

use crate::bound::Bound;
use crate::octagon::{Octagon, Signed};

/// The floating-point part of a state.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Floats {
    /// The variables with a dimension, ascending.
    vars: Vec<VarId>,
    octagon: Octagon<f64>,
    /// The variables that are known to be NaN or one particular infinity.
    special: BTreeMap<VarId, FloatInterval>,
}

/// The abstract value of a floating-point expression.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct FloatValue {
    pub(crate) interval: FloatInterval,
    /// The octagon dimension, possibly negated, that equals the value exactly, if there is one.
    pub(crate) exact: Option<Signed>,
}

impl From<FloatInterval> for FloatValue {
    fn from(interval: FloatInterval) -> Self {
        Self { interval, exact: None }
    }
}

/// Partitions a format into the finite values, NaN, and the two infinities.
pub(crate) fn classes(ty: FloatTy) -> [FloatInterval; 4] {
    let (max, infinity) =
        (ty.next_down(f64::INFINITY), FloatInterval::new(ty, f64::INFINITY, f64::INFINITY));
    [FloatInterval::new(ty, -max, max), FloatInterval::nan(ty), infinity, -infinity]
}

impl Floats {
    pub(crate) fn top() -> Self {
        Self { vars: Vec::new(), octagon: Octagon::top(0), special: BTreeMap::new() }
    }

    fn dim(&self, var: VarId) -> Option<usize> {
        self.vars.binary_search(&var).ok()
    }

    /// Whether nothing is known.
    pub(crate) fn is_top(&self) -> bool {
        self.vars.is_empty() && self.special.is_empty()
    }

    pub(crate) fn value(&self, var: VarId, ty: FloatTy) -> FloatValue {
        let Some(dim) = self.dim(var).map(Signed::plus) else {
            return self.special.get(&var).copied().unwrap_or(FloatInterval::top(ty)).into();
        };
        // The variable is a finite value of the format, so its bounds round inwards.
        let upper = |dim| {
            let bound = self.octagon.upper_entry(dim, dim).half().min(f64::MAX);
            if ty.round(bound) > bound { ty.next_down(bound) } else { bound }
        };
        FloatValue { interval: FloatInterval::new(ty, -upper(-dim), upper(dim)), exact: Some(dim) }
    }

    pub(crate) fn forget(&mut self, gone: &dyn Fn(VarId) -> bool) {
        self.special.retain(|&var, _| !gone(var));
        if self.vars.iter().any(|&var| gone(var)) {
            let dims: Vec<usize> =
                (0..self.vars.len()).filter(|&dim| !gone(self.vars[dim])).collect();
            self.octagon = self.octagon.project(&dims);
            self.vars.retain(|&var| !gone(var));
        }
    }

    fn limit(&mut self, dim: Signed, values: FloatInterval) {
        for (dim, bound) in [(dim, values.high), (-dim, -values.low)] {
            self.octagon.constrain_entry(dim, dim, bound.plus(bound));
        }
    }

    pub(crate) fn assign(&mut self, var: VarId, FloatValue { interval, exact }: FloatValue) {
        let source = exact.map(|source| (self.vars[source.dim], source));
        if let Some((_, source)) = source.filter(|&(from, _)| from == var) {
            if source.negative {
                self.octagon.negate(source.dim);
            }
            return;
        }
        self.forget(&|other| other == var);
        if !interval.is_finite() {
            self.special
                .extend(classes(interval.ty).contains(&interval).then_some((var, interval)));
            return;
        }
        let (dim, last) = (self.vars.partition_point(|&other| other < var), self.vars.len());
        self.vars.insert(dim, var);
        self.octagon.add_dims(1);
        self.octagon =
            self.octagon.project(&Vec::from_iter((0..dim).chain([last]).chain(dim..last)));
        self.limit(Signed::plus(dim), interval);
        if let Some(source) = source.and_then(|(v, s)| Some(Signed { dim: self.dim(v)?, ..s })) {
            self.octagon.constrain_entry(Signed::plus(dim), -source, 0.0);
            self.octagon.constrain_entry(Signed::minus(dim), source, 0.0);
        }
    }

    /// The result of a comparison, if the state determines it.
    pub(crate) fn compare(&self, op: CmpOp, left: FloatValue, right: FloatValue) -> Option<bool> {
        left.interval.compare(op, right.interval).or_else(|| {
            let (a, b) = left.exact.zip(right.exact)?;
            let (low, high) = (-self.octagon.upper_entry(b, -a), self.octagon.upper_entry(a, -b));
            let zero = FloatInterval::new(FloatTy::F64, 0.0, 0.0);
            FloatInterval { low, high, ..zero }.compare(op, zero)
        })
    }

    /// Assumes a comparison of finite values. Returns whether the result may be non-empty.
    pub(crate) fn assume(&mut self, (op, left, right): (CmpOp, FloatValue, FloatValue)) -> bool {
        let Some((a, b)) = left.interval.assume(op, right.interval) else { return false };
        for (own, values, other, at_most) in
            [(left, a, right, op != CmpOp::Ne), (right, b, left, op == CmpOp::Eq)]
        {
            let Some(dim) = own.exact else { continue };
            self.limit(dim, values);
            if at_most && let Some(other) = other.exact {
                self.octagon.constrain_entry(dim, -other, 0.0);
            }
        }
        !self.octagon.is_empty()
    }

    /// Copies of both operands with only the variables that are finite in both, NaN in both, or the
    /// same infinity in both.
    fn common(&self, other: &Floats) -> (Floats, Floats) {
        let (mut one, mut two) = (self.clone(), other.clone());
        let differs = |var: VarId| {
            self.special.get(&var) != other.special.get(&var)
                || self.dim(var).is_some() != other.dim(var).is_some()
        };
        one.forget(&differs);
        two.forget(&differs);
        (one, two)
    }

    pub(crate) fn leq(&self, greater: &Floats) -> bool {
        if self.octagon.is_empty() {
            return true;
        }
        let special =
            greater.special.iter().all(|(var, special)| self.special.get(var) == Some(special));
        if !special || !greater.vars.iter().all(|&var| self.dim(var).is_some()) {
            return false;
        }
        if self.vars == greater.vars {
            return self.octagon.leq(&greater.octagon);
        }
        let mut lesser = self.clone();
        lesser.forget(&|var| greater.dim(var).is_none());
        lesser.octagon.leq(&greater.octagon)
    }

    pub(crate) fn join(&self, other: &Floats) -> Floats {
        let (one, two) = self.common(other);
        Floats { octagon: one.octagon.join(&two.octagon), ..one }
    }

    /// Widening. The result is not closed, which ensures termination.
    pub(crate) fn widen(&self, new: &Floats, thresholds: &[f64]) -> Floats {
        let (one, two) = self.common(new);
        let octagon = one.octagon.widen(&one.octagon.join(&two.octagon), thresholds);
        Floats { octagon, ..one }
    }

    /// Whether the state is consistent with a partial assignment of bit patterns.
    pub(crate) fn contains(
        &self,
        program: &Program,
        value: &dyn Fn(VarId) -> Option<i128>,
    ) -> bool {
        let known = |var: VarId| Some(program.var(var).float?.decode(value(var)?));
        let special = self.special.iter().all(|(&v, set)| known(v).is_none_or(|x| set.contains(x)));
        let dims: Vec<usize> =
            (0..self.vars.len()).filter(|&dim| known(self.vars[dim]).is_some()).collect();
        let point: Vec<f64> = self.vars.iter().filter_map(|&var| known(var)).collect();
        special
            && point.iter().all(|value| value.is_finite())
            && self.octagon.project(&dims).contains(&point)
    }

    /// The bounds of each constrained variable, as text.
    pub(crate) fn describe(&self) -> impl Iterator<Item = String> {
        let vars = self.vars.iter().chain(self.special.keys());
        vars.map(|&var| format!("{var}:{}", self.value(var, FloatTy::F64).interval))
    }
}
