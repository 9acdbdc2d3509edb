// SPDX-License-Identifier: Apache-2.0
//! Abstract states: a numerical domain over some variables. The others are unconstrained.

use std::fmt;
use std::sync::Arc;

use cfa::{BinOp, CmpOp, ExprId, Exprs, IntTy, Program, RegionId, VarId};
use numeric::Interval;

use crate::constants::{Constants, Lvalue};
use crate::domain::{DomainKind, Element};
use crate::floats::Floats;
use crate::linear::Linear;

/// A state of the octagon analysis: numerical constraints over integer and floating-point
/// variables, and known constants of variables and memory cells.
#[derive(Clone, Debug)]
pub struct OctagonState {
    /// The variable of each dimension, ascending.
    vars: Arc<[VarId]>,
    pub(crate) octagon: Arc<Element>,
    /// The unclosed result of the last widening, from which the next one must start.
    widened: Option<Arc<Element>>,
    /// The floating-point variables, which have no dimensions in `octagon`.
    pub(crate) floats: Arc<Floats>,
    /// The lvalues that are tracked as constants and have no dimension. Only a refined precision
    /// yields any.
    pub(crate) constants: Constants,
    /// Whether states are merged at this location.
    pub(crate) merging: bool,
}

impl PartialEq for OctagonState {
    fn eq(&self, other: &Self) -> bool {
        (&self.vars, &self.constants, &self.octagon, &self.floats)
            == (&other.vars, &other.constants, &other.octagon, &other.floats)
    }
}

impl fmt::Display for OctagonState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bounds = (0..).zip(self.vars()).map(|(dim, var)| format!("{var}:{}", self.bounds(dim)));
        let constants = self.constants.vars().map(|(var, value)| format!("{var}={value}"));
        f.write_str(
            &bounds.chain(constants).chain(self.floats.describe()).collect::<Vec<_>>().join(" "),
        )
    }
}

impl OctagonState {
    /// The unconstrained state in the numerical domain `kind`.
    pub fn top(kind: DomainKind) -> Self {
        Self {
            vars: Arc::new([]),
            octagon: Arc::new(Element::new(kind)),
            widened: None,
            floats: Arc::new(Floats::top()),
            constants: Constants::default(),
            merging: true,
        }
    }

    /// Sets whether the state may be merged.
    pub(crate) fn merging_here(self, merging: bool) -> Self {
        Self { merging, ..self }
    }

    /// The variables with a dimension, ascending.
    pub(crate) fn vars(&self) -> &[VarId] {
        &self.vars
    }

    /// The bounds of the type of each dimension.
    pub(crate) fn types<'a>(&self, program: &'a Program) -> impl Fn(usize) -> Interval + use<'a> {
        let vars = Arc::clone(&self.vars);
        move |dim| Interval::of_type(program.var(vars[dim]).ty)
    }

    pub(crate) fn interval(&self, program: &Program, form: &Linear) -> Interval {
        self.octagon.interval(form, &self.types(program))
    }

    /// The index of the dimension that tracks `var`, if there is one.
    pub fn dim(&self, var: VarId) -> Option<usize> {
        self.vars.binary_search(&var).ok()
    }

    /// Whether the state says anything about an integer variable.
    pub fn constrains(&self, var: VarId) -> bool {
        self.dim(var).is_some() || self.constant(var).is_some()
    }

    /// Whether the contents of some bytes of memory are known.
    pub fn knows_cell(&self, region: RegionId, address: u64, bytes: u32) -> bool {
        self.constants.get(Lvalue::Cell { region, address: address.into(), bytes }).is_some()
    }

    pub(crate) fn constant(&self, var: VarId) -> Option<i128> {
        self.constants.get(Lvalue::Var(var))
    }

    /// Replaces the dimensions that have one value by constants.
    pub(crate) fn extract_constants(&mut self) {
        let value = |(dim, &var)| Some((var, self.bounds(dim).as_constant()?));
        let found = Vec::from_iter(self.vars.iter().enumerate().filter_map(value));
        if !found.is_empty() {
            self.forget(&|var| found.iter().any(|known| known.0 == var));
        }
        found.into_iter().for_each(|(var, value)| self.constants.insert(Lvalue::Var(var), value));
    }

    /// A copy of this state with dimensions for the constant variables that `select` accepts.
    fn with_dims(&self, program: &Program, select: impl Fn(VarId, i128) -> bool) -> Self {
        let mut state = self.clone();
        for (var, _) in self.constants.vars().filter(|&(var, value)| select(var, value)) {
            state.make_dim(var, program.var(var).ty);
        }
        state
    }

    /// The values of a dimension.
    pub fn bounds(&self, dim: usize) -> Interval {
        self.octagon.bounds(dim)
    }

    /// Whether the state is consistent with a partial assignment.
    pub fn contains(&self, program: &Program, value: &dyn Fn(VarId) -> Option<i128>) -> bool {
        let known = |var: VarId| value(var).and_then(|value| i64::try_from(value).ok());
        let dims: Vec<usize> =
            (0..self.vars.len()).filter(|&dim| known(self.vars[dim]).is_some()).collect();
        let point: Vec<i64> = self.vars.iter().filter_map(|&var| known(var)).collect();
        self.constants.vars().all(|(var, own)| value(var).is_none_or(|value| value == own))
            && self.octagon.project(&dims).contains(&point)
            && self.floats.contains(program, value)
    }

    /// The constraints of [`Self::upper_bounds`] as conditions, except those that could overflow.
    pub fn facts(&self, program: &Program, exprs: &mut Exprs) -> Vec<ExprId> {
        const LONG: IntTy = IntTy { bits: 64, signed: true };
        let values = |var| {
            let constant = self.constant(var).map_or(Interval::TOP, Interval::constant);
            let known = self.dim(var).map_or(constant, |dim| self.bounds(dim));
            known.meet(Interval::of_type(program.var(var).ty))
        };
        let fact = |(terms, bound): (Vec<(VarId, bool)>, i128)| {
            let mut read = |var, ty| {
                let value = exprs.var(var, program.var(var).ty);
                exprs.cast(value, ty)
            };
            match terms[..] {
                [(x, negative)] => {
                    let ty = program.var(x).ty;
                    let (value, limit) =
                        (read(x, ty), exprs.constant(ty, if negative { -bound } else { bound }));
                    Some(match values(x).as_constant() {
                        Some(_) => exprs.cmp(CmpOp::Eq, value, limit),
                        None if negative => exprs.cmp(CmpOp::Le, limit, value),
                        None => exprs.cmp(CmpOp::Le, value, limit),
                    })
                }
                _ if !terms.iter().all(|term| values(term.0).abs().high < 1 << 61) => None,
                [(x, false), (y, true)] | [(y, true), (x, false)] => {
                    let (x, y, limit) = (read(x, LONG), read(y, LONG), exprs.constant(LONG, bound));
                    let limit = exprs.binary(BinOp::Add, y, limit);
                    Some(exprs.cmp(CmpOp::Le, x, limit))
                }
                _ => {
                    let (x, y, negative) =
                        (read(terms[1].0, LONG), read(terms[0].0, LONG), terms[0].1);
                    let sum = exprs.binary(BinOp::Add, x, y);
                    let limit = exprs.constant(LONG, if negative { -bound } else { bound });
                    let (left, right) = if negative { (limit, sum) } else { (sum, limit) };
                    Some(exprs.cmp(CmpOp::Le, left, right))
                }
            }
        };
        // Unary constraints first, and lower bounds before upper bounds.
        let mut bounds = self.upper_bounds(program);
        bounds.sort_by_key(|(terms, _)| {
            (terms.len(), terms[terms.len() - 1].0, terms.len() == 1 && !terms[0].1)
        });
        let mut facts: Vec<_> = bounds.into_iter().filter_map(fact).collect();
        facts.dedup();
        facts
    }

    /// The octagonal constraints that neither the types nor unary constraints imply. Each is a sum
    /// of one or two variables, negated where flagged, with its upper bound.
    pub fn upper_bounds(&self, program: &Program) -> Vec<(Vec<(VarId, bool)>, i128)> {
        if self.constants.vars().next().is_some() {
            return self.with_dims(program, |_, _| true).upper_bounds(program);
        }
        let upper = |terms: &[_]| self.interval(program, &Linear::new(terms.to_vec())).high;
        let signed = |dims| (0..dims).flat_map(|dim| [(dim, 1), (dim, -1)]);
        let mut found = Vec::new();
        let mut add = |terms: &[(usize, i128)], implied| {
            let vars = terms.iter().map(|&(dim, sign)| (self.vars[dim], sign < 0));
            found.extend((upper(terms) < implied).then(|| (vars.collect(), upper(terms))));
        };
        for a in signed(self.vars.len()) {
            add(&[a], (self.types(program)(a.0) * Interval::constant(a.1)).high);
            signed(a.0).for_each(|b| add(&[b, a], upper(&[a]) + upper(&[b])));
        }
        found
    }

    /// Copy-on-write access to the integer constraints. Discards the saved result of the last
    /// widening.
    pub(crate) fn change(&mut self) -> &mut Element {
        self.widened = None;
        Arc::make_mut(&mut self.octagon)
    }

    /// The dimension of a variable, created on demand.
    pub(crate) fn make_dim(&mut self, var: VarId, ty: IntTy) -> usize {
        match self.vars.binary_search(&var) {
            Ok(dim) => dim,
            Err(dim) => {
                let values = self.constant(var).map_or(Interval::of_type(ty), Interval::constant);
                self.constants.forget(|lvalue| lvalue == Lvalue::Var(var));
                let last = self.vars.len();
                let mut vars = self.vars.to_vec();
                vars.insert(dim, var);
                let octagon = self.change();
                octagon.add_dims(1);
                let order: Vec<usize> = (0..dim).chain([last]).chain(dim..last).collect();
                if dim != last {
                    *octagon = octagon.project(&order);
                }
                octagon.limit(dim, values);
                self.vars = vars.into();
                dim
            }
        }
    }

    /// Removes all information about the variables for which `gone` holds.
    pub(crate) fn forget(&mut self, gone: &dyn Fn(VarId) -> bool) {
        self.constants.forget(|lvalue| matches!(lvalue, Lvalue::Var(var) if gone(var)));
        if !self.floats.is_top() {
            Arc::make_mut(&mut self.floats).forget(gone);
        }
        if self.vars.iter().any(|&var| gone(var)) {
            let dims: Vec<usize> =
                (0..self.vars.len()).filter(|&dim| !gone(self.vars[dim])).collect();
            self.octagon = Arc::new(self.octagon.project(&dims));
            self.widened = self.widened.as_ref().map(|widened| Arc::new(widened.project(&dims)));
            self.vars = dims.iter().map(|&dim| self.vars[dim]).collect();
        }
    }

    /// Whether this state is provably included in `greater`. The answer `false` is inconclusive.
    pub(crate) fn leq(&self, greater: &Self, program: &Program) -> bool {
        if self.octagon.is_empty() {
            return true;
        }
        if !self.constants.includes(&greater.constants) || !self.floats.leq(&greater.floats) {
            return false;
        }
        if self.vars == greater.vars {
            return self.octagon.leq(&greater.octagon);
        }
        // A variable without a dimension is bounded by its type.
        let mut lesser = self.clone();
        greater.vars.iter().for_each(|&var| {
            lesser.make_dim(var, program.var(var).ty);
        });
        lesser.forget(&|var| greater.dim(var).is_none());
        lesser.octagon.leq(&greater.octagon)
    }

    /// Projects both states onto their common variables and constants.
    fn common(&self, other: &Self, program: &Program) -> (Self, Self) {
        let mut one = self.with_dims(program, |var, value| other.constant(var) != Some(value));
        let mut two = other.with_dims(program, |var, value| self.constant(var) != Some(value));
        one.forget(&|var| !other.constrains(var));
        two.forget(&|var| !self.constrains(var));
        one.constants.forget(|lvalue| self.constants.get(lvalue) != other.constants.get(lvalue));
        (one, two)
    }

    /// The intersection; floating-point constraints and memory cells come from `self` only.
    pub(crate) fn meet(&self, other: &Self, program: &Program) -> Self {
        let [mut one, mut two] = [self, other].map(|state| state.with_dims(program, |_, _| true));
        for &var in two.vars() {
            one.make_dim(var, program.var(var).ty);
        }
        for &var in one.vars() {
            two.make_dim(var, program.var(var).ty);
        }
        Self { octagon: Arc::new(one.octagon.meet(&two.octagon)), widened: None, ..one }
    }

    /// A state that includes both `self` and `other`.
    pub(crate) fn join(&self, other: &Self, program: &Program) -> Self {
        let (one, two) = self.common(other, program);
        if self.octagon.is_empty() || other.octagon.is_empty() {
            return if self.octagon.is_empty() { other.clone() } else { self.clone() };
        }
        let floats = Arc::new(self.floats.join(&other.floats));
        Self { octagon: Arc::new(one.octagon.join(&two.octagon)), widened: None, floats, ..one }
    }

    /// Widening with thresholds; iteration stabilises.
    pub(crate) fn widen(&self, new: &Self, thresholds: &Thresholds, program: &Program) -> Self {
        let (one, two) = self.common(new, program);
        let left = one.widened.as_ref().unwrap_or(&one.octagon);
        let widened = left.widen(&one.octagon.join(&two.octagon), &thresholds.integers);
        let mut closed = widened.clone();
        closed.close();
        for (dim, &var) in one.vars.iter().enumerate() {
            closed.limit(dim, Interval::of_type(program.var(var).ty));
        }
        let floats = Arc::new(self.floats.widen(&new.floats, &thresholds.floats));
        Self { octagon: Arc::new(closed), widened: Some(Arc::new(widened)), floats, ..one }
    }
}

/// Widening thresholds in ascending order.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Thresholds {
    /// The widening thresholds for integer variables.
    pub integers: Vec<i64>,
    /// The widening thresholds for floating-point variables.
    pub floats: Vec<f64>,
}
