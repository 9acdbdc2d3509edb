// SPDX-License-Identifier: Apache-2.0
//! Floating-point numbers. A state has the range of their bits, and computes in interval arithmetic.

use cfa::{ExprId, ExprKind};

use cpa_core::evaluator::{Evaluator, Intervals};
use mem_numbers::form::Form;
use mem_numbers::numbers::Infeasible;
use mem_unknowns::Heap;
use numeric::{Interval, ValueInterval};
use rustc_hash::FxHashMap;
use steps::Cost;

use crate::state::State;

/// An evaluation on intervals of floating-point numbers.
const FLOAT_EVALUATION_COST: Cost = Cost::new(180);

/// The maximum number of ranges that are tested in the search for one bound of a compared variable.
const MAX_BISECTIONS: usize = 200;

impl State {
    /// A form for the bits of the floating-point expression `id`, which has no operator on pointers.
    pub(super) fn floating_point(
        &mut self,
        heap: &mut Heap,
        id: ExprId,
    ) -> Result<Form, Infeasible> {
        let mut ranges = FxHashMap::default();
        for var in heap.module().exprs.vars(id) {
            let value = self.read(heap, var)?;
            let form = self.as_number(heap, value);
            ranges.insert(var, self.numbers.interval(&form));
        }
        let bounds = |var, ty| ValueInterval::Int(ranges[&var].wrap(ty));
        let range = Intervals(bounds).evaluate(&heap.module().exprs, id).integers();
        Ok(self.numbers.any_in(range))
    }

    /// If `cond` compares one local floating-point variable : restricts this state to
    /// where its sign bit is clear, and returns the other case. `fabs(x) > 0.1` holds in one range of each.
    pub(crate) fn split_by_sign(&mut self, heap: &Heap, cond: ExprId) -> Option<Self> {
        let exprs = &heap.module().exprs;
        if !matches!(exprs.get(cond).kind, ExprKind::FloatCmp(..)) {
            return None;
        }
        let &[var] = &exprs.vars(cond)[..] else { return None };
        let value = self.local(var).filter(|value| value.object.is_none())?;
        let excess = value.form.shifted(-(1 << (value.ty.bits - 1)));
        let (mut positive, mut negative) = (self.clone(), self.clone());
        positive.numbers.assume(&excess.shifted(1)).ok()?;
        negative.numbers.assume(&excess.negated()).ok()?;
        *self = positive;
        Some(negative)
    }

    /// Restricts the state to where the floating-point comparison `cond` has the value `truth`. If the
    /// comparison has one variable, bisection finds the bounds of that variable's bits.
    pub(super) fn assume_float_comparison(
        &mut self,
        heap: &mut Heap,
        cond: ExprId,
        truth: bool,
    ) -> Result<(), Infeasible> {
        if let Some(known) = self.truth(heap, cond)? {
            return if known == truth { Ok(()) } else { Err(Infeasible) };
        }
        let &[var] = &heap.module().exprs.vars(cond)[..] else { return Ok(()) };
        let value = self.read(heap, var)?;
        let form = self.as_number(heap, value);
        let form = self.exact(form, value.ty);
        let all = self
            .numbers
            .interval(&form)
            .meet(Interval::of_type(value.ty))
            .non_empty()
            .ok_or(Infeasible)?;
        let holds = |range| {
            steps::charge(FLOAT_EVALUATION_COST, 1);
            let value =
                Intervals(|_, _| ValueInterval::Int(range)).evaluate(&heap.module().exprs, cond);
            value.truth().map(|own| own == truth)
        };
        let low = least_solution(all, &holds).ok_or(Infeasible)?;
        let high = -least_solution(-all, &|range| holds(-range)).ok_or(Infeasible)?;
        self.numbers.assume_within(&form, Interval::new(low, high))
    }
}

/// A lower bound of the numbers in `all` that satisfy a condition; `None` if there are none. `holds`
/// gives the truth of the condition on a range, if that is the same throughout.
fn least_solution(all: Interval, holds: &dyn Fn(Interval) -> Option<bool>) -> Option<i128> {
    let mut open = vec![all];
    for _ in 0..MAX_BISECTIONS {
        let range = open.pop()?;
        match holds(range) {
            Some(false) => {}
            None if range.low < range.high => {
                let middle = range.low + (range.high - range.low) / 2;
                open.extend([
                    Interval::new(middle + 1, range.high),
                    Interval::new(range.low, middle),
                ]);
            }
            _ => return Some(range.low),
        }
    }
    open.pop().map(|range| range.low)
}
