// SPDX-License-Identifier: Apache-2.0
//! Conditions. Disjunctions and wrap-around split a state into cases.

use cfa::{CmpOp, ExprId, ExprKind, IntTy};
use numeric::Interval;

use crate::constraints::Infeasible;
use crate::eval::quadrants;
use crate::linear::Linear;
use crate::state::State;

/// Conditions within an assigned value split the state only while it has fewer cases.
const MAX_CASES: usize = 4;

/// The states in which a condition is false, and those in which it is true.
pub(crate) type Branches<'c> = [Vec<State<'c>>; 2];

impl<'c> State<'c> {
    /// Splits the state by a condition. It is copied only if the condition is undecided.
    pub(crate) fn branch(mut self, cond: ExprId) -> Branches<'c> {
        let exprs = &self.context.program.exprs;
        let (op, ty, left, right) = match exprs.get(cond).kind {
            ExprKind::Not(operand) => {
                let [no, yes] = self.branch(operand);
                return [yes, no];
            }
            ExprKind::Cast(operand) if exprs.is_truth(operand) => return self.branch(operand),
            ExprKind::And(left, right) | ExprKind::Or(left, right) => {
                let undecided = usize::from(matches!(exprs.get(cond).kind, ExprKind::And(..)));
                let mut branches = self.branch(left);
                for state in
                    State::merge(std::mem::take(&mut branches[undecided]), MAX_CASES, MAX_CASES)
                {
                    branches
                        .iter_mut()
                        .zip(state.branch(right))
                        .for_each(|(all, new)| all.extend(new));
                }
                return branches;
            }
            ExprKind::Cmp(op, left, right) => {
                (op, exprs.ty(left), self.value(left), self.value(right))
            }
            _ => (CmpOp::Ne, exprs.ty(cond), self.value(cond), Linear::constant(0)),
        };
        let mut branches = Branches::default();
        let (difference, most) = (left.minus(&right), (1 << ty.bits) - 1);
        self.context.note_comparison(&difference);
        if matches!(op, CmpOp::Eq | CmpOp::Ne)
            && self.constraints.entails(&difference, Interval::new(-most, most))
        {
            self.split(op, &difference, &mut branches);
            return branches;
        }
        for (state, left) in self.unwrapped(left, ty) {
            for (state, right) in state.unwrapped(right.clone(), ty) {
                state.split(op, &left.minus(&right), &mut branches);
            }
        }
        branches
    }

    /// The exact value of a form, with one case for each of up to two quadrants.
    fn unwrapped(mut self, form: Linear, ty: IntTy) -> Vec<(Self, Linear)> {
        let limits = Interval::of_type(ty);
        if !ty.signed {
            self.context.note_comparison(&form);
        }
        let range = self.constraints.bounds_within(&form, limits);
        if range.fits(ty) {
            return vec![(self, form)];
        }
        let Some(quadrants) = quadrants(range, ty).filter(|all| all.end() - all.start() == 1)
        else {
            let exact = self.exact(form, ty);
            return vec![(self, exact)];
        };
        let case = |(quadrant, mut state): (i128, Self)| {
            let form = form.shifted(-(quadrant << ty.bits));
            state.constraints.bounds(&form).meet(limits).non_empty()?;
            state.constraints.restrict(&form, limits).ok().map(|()| (state, form))
        };
        quadrants.zip([self.clone(), self]).filter_map(case).collect()
    }

    /// Adds the cases of `difference op 0`.
    fn split(mut self, op: CmpOp, difference: &Linear, branches: &mut Branches<'c>) {
        if let Some(truth) = self.compare(op, difference) {
            let is_feasible =
                difference.terms().is_empty() || self.separate_cells(difference).is_ok();
            if is_feasible {
                branches[usize::from(truth)].push(self);
            }
            return;
        }
        for (truth, mut state) in [(false, self.clone()), (true, self)] {
            let (op, difference, _) = op.holding(difference.clone(), difference.negated(), truth);
            branches[usize::from(truth)].extend(state.assume(op, &difference).ok().map(|()| state));
        }
    }

    fn assume(&mut self, op: CmpOp, difference: &Linear) -> Result<(), Infeasible> {
        match op {
            CmpOp::Ne => self.constraints.exclude_zero(difference)?,
            CmpOp::Eq => {
                self.constraints.restrict(difference, Interval::constant(0))?;
                self.note_terminators(difference);
            }
            CmpOp::Le => self.constraints.restrict(difference, Interval::at_most(0))?,
            CmpOp::Lt => self.constraints.restrict(difference, Interval::at_most(-1))?,
        }
        self.constraints.apply_disequalities(difference)?;
        self.narrow_factors(difference)?;
        self.separate_cells(difference)
    }

    /// The value of an expression, by cases if it is a truth value or a conditional.
    pub(crate) fn cases(mut self, id: ExprId, cases: &mut Vec<(Self, Linear)>) {
        let exprs = &self.context.program.exprs;
        match exprs.get(id).kind {
            _ if cases.len() >= MAX_CASES || exprs.as_const(id).is_some() => {}
            ExprKind::Ite(cond, yes, no) => {
                for (states, value) in self.branch(cond).into_iter().zip([no, yes]).rev() {
                    states.into_iter().for_each(|state| state.cases(value, cases));
                }
                return;
            }
            _ if exprs.is_truth(id) => {
                for (truth, states) in (0..).zip(self.branch(id)) {
                    cases.extend(states.into_iter().map(|state| (state, Linear::constant(truth))));
                }
                return;
            }
            _ => {}
        }
        let value = self.value(id);
        cases.push((self, value));
    }
}
