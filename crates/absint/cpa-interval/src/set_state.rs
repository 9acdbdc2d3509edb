// SPDX-License-Identifier: Apache-2.0
//! Sparse states for invariant generation: a union of intervals with a congruence per integer
//! variable, and order relations between compared variables. Memory and floats are unconstrained.

use std::collections::BTreeMap;
use std::sync::Arc;

use cfa::{BinOp, CmpOp, Expr, ExprId, ExprKind, IntTy, Op, Program, UnOp, VarId};
use cpa_core::evaluator::Evaluator;
use numeric::{Congruence, Interval, IntervalSet, Undefined, ValueInterval};

use crate::transfer::Environment;

/// The maximum number of relations `x < y` or `x <= y` between variables that a state keeps.
const MAX_ORDERS: usize = 16;

/// An abstract state with a union of intervals for each variable, and a few order relations between
/// variables.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SetState {
    values: BTreeMap<VarId, Arc<IntervalSet>>,
    /// For a pair `(x, y)`, a lower bound of `y - x`: 0 or 1.
    orders: BTreeMap<(VarId, VarId), i128>,
    /// The most intervals per set.
    parts: usize,
}

impl SetState {
    pub(crate) fn top(parts: usize) -> Self {
        Self { values: BTreeMap::new(), orders: BTreeMap::new(), parts }
    }

    /// The constrained variables in ascending order, with their values.
    pub fn iter(&self) -> impl Iterator<Item = (VarId, &IntervalSet)> {
        self.values.iter().map(|(&var, values)| (var, &**values))
    }

    /// The value of a variable, if it has only one.
    pub(crate) fn constant(&self, var: VarId) -> Option<i128> {
        self.values.get(&var)?.hull().as_constant()
    }

    fn constrain(&mut self, program: &Program, var: VarId, values: IntervalSet) {
        if values == Interval::of_type(program.var(var).ty).into() {
            self.values.remove(&var);
        } else {
            self.values.insert(var, Arc::new(values));
        }
    }

    pub(crate) fn leq(&self, other: &Self) -> bool {
        let within = |(var, set): (_, &Arc<_>)| {
            self.values.get(var).is_some_and(|own| own == set || own.leq(set))
        };
        other.values.iter().all(within)
            && other.orders.iter().all(|(pair, gap)| self.orders.get(pair) >= Some(gap))
    }

    /// An upper bound of two states.
    pub fn join(&self, program: &Program, other: &Self) -> Self {
        self.combine(program, other, |a, b, _| a.join(b).coarsen(self.parts))
    }

    /// Lifts an upper-bound operator on sets to states.
    pub(crate) fn combine(
        &self,
        program: &Program,
        other: &Self,
        f: impl Fn(&IntervalSet, &IntervalSet, IntTy) -> IntervalSet,
    ) -> Self {
        let mut result = Self::top(self.parts);
        for (&var, own) in &self.values {
            match other.values.get(&var) {
                Some(set) if set == own => result.values.extend([(var, Arc::clone(own))]),
                Some(set) => result.constrain(program, var, f(own, set, program.var(var).ty)),
                None => {}
            }
        }
        let weaker = |(&pair, gap)| Some((pair, *other.orders.get(&pair)?.min(gap)));
        Self { orders: self.orders.iter().filter_map(weaker).collect(), ..result }
    }

    fn eval(&self, program: &Program, id: ExprId) -> IntervalSet {
        Evaluation { program, state: self }.evaluate(&program.exprs, id)
    }

    /// The variable that an expression equals, looking through value-preserving casts.
    fn as_var(&self, program: &Program, id: ExprId) -> Option<VarId> {
        let expr = program.exprs.get(id);
        match expr.kind {
            ExprKind::Var(var) => Some(var),
            ExprKind::Cast(arg) => {
                let var = self.as_var(program, arg)?;
                self.eval(program, arg).hull().fits(expr.ty).then_some(var)
            }
            _ => None,
        }
    }

    /// The part of the state in which a condition has the value `truth`; `None` if it is empty.
    fn filter(self, program: &Program, id: ExprId, truth: bool) -> Option<Self> {
        let exprs = &program.exprs;
        match (exprs.get(id).kind.clone(), truth) {
            (ExprKind::Not(arg), _) => self.filter(program, arg, !truth),
            (ExprKind::And(left, right), true) | (ExprKind::Or(left, right), false) => {
                self.filter(program, left, truth)?.filter(program, right, truth)
            }
            (ExprKind::And(left, right) | ExprKind::Or(left, right), _) => {
                let cases = [left, right].map(|side| self.clone().filter(program, side, truth));
                cases.into_iter().flatten().reduce(|a, b| a.join(program, &b))
            }
            (ExprKind::Cmp(op, left, right), _) => {
                let (op, left, right) = op.holding(left, right, truth);
                let (a, b) =
                    self.satisfying(op, self.eval(program, left), self.eval(program, right))?;
                let mut state = self.restrict(program, left, &a)?.restrict(program, right, &b)?;
                if matches!(op, CmpOp::Lt | CmpOp::Le)
                    && state.orders.len() < MAX_ORDERS
                    && let Some(pair) =
                        state.as_var(program, left).zip(state.as_var(program, right))
                {
                    *state.orders.entry(pair).or_default() |= i128::from(op == CmpOp::Lt);
                }
                Some(state)
            }
            (ExprKind::Cast(arg), _) if exprs.ty(arg).bits <= exprs.ty(id).bits => {
                self.filter(program, arg, truth)
            }
            _ => {
                let op = if truth { CmpOp::Ne } else { CmpOp::Eq };
                let (values, _) = self.satisfying(op, self.eval(program, id), constant(0))?;
                self.restrict(program, id, &values)
            }
        }
    }

    /// Narrows `a` and `b` to the values that can satisfy `a op b`. `None` if there are no such
    /// values.
    fn satisfying(
        &self,
        op: CmpOp,
        a: IntervalSet,
        b: IntervalSet,
    ) -> Option<(IntervalSet, IntervalSet)> {
        let (left, right) = a.hull().assume(op, b.hull())?;
        let restrict = |own: &IntervalSet, other: &IntervalSet, hull: Interval| match (
            op,
            other.hull().as_constant(),
        ) {
            (CmpOp::Eq, _) => own.meet(other),
            (CmpOp::Ne, Some(value)) => Some(own.without(value)?.coarsen(self.parts)),
            _ => own.meet(&hull.into()),
        };
        restrict(&a, &b, left).zip(restrict(&b, &a, right))
    }

    /// Backward evaluation: narrows the variable in the expression `id`, given that `id` has one of
    /// the `allowed` values. `None` if that is impossible.
    fn restrict(mut self, program: &Program, id: ExprId, allowed: &IntervalSet) -> Option<Self> {
        let Expr { ref kind, ty } = *program.exprs.get(id);
        match *kind {
            ExprKind::Var(var) => {
                self.constrain(program, var, self.eval(program, id).meet(allowed)?)
            }
            ExprKind::Cast(arg) if self.eval(program, arg).hull().fits(ty) => {
                return self.restrict(program, arg, allowed);
            }
            ExprKind::Binary(op @ (BinOp::Add | BinOp::Sub | BinOp::Rem), left, right) => {
                let (a, b) = (self.eval(program, left), self.eval(program, right));
                let undo = |inverse| allowed.binary_unwrapped(inverse, ty, &b).ok();
                let operand = match (op, b.hull().as_constant(), allowed.hull().as_constant()) {
                    (BinOp::Add, Some(_), _) if (a.hull() + b.hull()).fits(ty) => undo(BinOp::Sub),
                    (BinOp::Sub, Some(_), _) if (a.hull() - b.hull()).fits(ty) => undo(BinOp::Add),
                    (BinOp::Rem, Some(divisor @ 2..), Some(rest))
                        if a.congruence().modulo(divisor) == a.congruence() =>
                    {
                        IntervalSet::new(vec![a.hull()], Congruence::new(divisor, rest))
                    }
                    _ => return Some(self),
                };
                return self.restrict(program, left, &operand?.meet(&a)?);
            }
            _ => {}
        }
        Some(self)
    }
}

fn constant(value: i128) -> IntervalSet {
    Interval::constant(value).into()
}

impl Environment for SetState {
    fn assume(self, program: &Program, cond: ExprId, truth: bool) -> Result<Vec<Self>, Undefined> {
        Ok(Vec::from_iter(self.filter(program, cond, truth)))
    }

    fn assign(mut self, program: &Program, var: VarId, id: ExprId) -> Result<Vec<Self>, Undefined> {
        let values = self.eval(program, id);
        self.havoc(program, var);
        self.constrain(program, var, values);
        Ok(vec![self])
    }

    fn copy(&mut self, program: &Program, var: VarId, from: VarId) {
        self.havoc(program, var);
        self.values.extend(self.values.get(&from).map(|values| (var, Arc::clone(values))));
    }

    fn havoc(&mut self, _program: &Program, var: VarId) {
        self.values.remove(&var);
        self.orders.retain(|&(x, y), _| x != var && y != var);
    }

    fn access(&mut self, program: &Program, op: &Op) -> Result<(), Undefined> {
        self.release(program, op.written().as_slice());
        Ok(())
    }

    fn release(&mut self, program: &Program, vars: &[VarId]) {
        vars.iter().for_each(|&var| self.havoc(program, var));
    }
}

struct Evaluation<'a> {
    program: &'a Program,
    state: &'a SetState,
}

impl Evaluator for Evaluation<'_> {
    type Value = IntervalSet;

    fn variable(&mut self, var: VarId, ty: IntTy) -> IntervalSet {
        let known = self.state.values.get(&var);
        known.map_or_else(|| Interval::of_type(ty).into(), |set| IntervalSet::clone(set))
    }

    fn embed(&self, interval: ValueInterval) -> IntervalSet {
        interval.integers().into()
    }

    fn bounds(&self, value: &IntervalSet, _ty: IntTy) -> ValueInterval {
        ValueInterval::Int(value.hull())
    }

    fn apply(&mut self, expr: &Expr, operands: &[IntervalSet]) -> Option<IntervalSet> {
        let (Self { program, state }, ty) = (&*self, expr.ty);
        let exact = match (expr.kind.clone(), operands) {
            (ExprKind::Cast(_), [a]) => a.clone(),
            (ExprKind::Unary(op, _), [a]) => constant(-i128::from(op == UnOp::BitNot))
                .binary_unwrapped(BinOp::Sub, ty, a)
                .ok()?,
            (ExprKind::Binary(BinOp::Sub, left, right), [a, b]) => {
                let exact = a.binary_unwrapped(BinOp::Sub, ty, b).ok()?;
                let pair = state.as_var(program, right).zip(state.as_var(program, left));
                let gap = pair.and_then(|pair| state.orders.get(&pair));
                gap.and_then(|&gap| exact.meet(&Interval::at_least(gap).into())).unwrap_or(exact)
            }
            (ExprKind::Binary(op, ..), [a, b]) => a.binary_unwrapped(op, ty, b).ok()?,
            (ExprKind::Cmp(op @ (CmpOp::Eq | CmpOp::Ne), ..), [a, b]) if a.meet(b).is_none() => {
                constant((op == CmpOp::Ne).into())
            }
            (ExprKind::Cmp(..) | ExprKind::FloatCmp(..), _) => return None,
            _ => Interval::of_type(ty).into(),
        };
        Some(exact.wrap(ty).coarsen(state.parts))
    }

    fn join(&self, yes: &IntervalSet, no: &IntervalSet, _ty: IntTy) -> Option<IntervalSet> {
        Some(yes.join(no).coarsen(self.state.parts))
    }

    fn is_nonzero(&self, value: &IntervalSet, _ty: IntTy) -> Option<bool> {
        if value.contains(0) { value.hull().truth() } else { Some(true) }
    }
}
