// SPDX-License-Identifier: Apache-2.0
//! Sums that grow in proportion to the counter of their loop.
//!
//! In `for (i = 0; i < 100; i++) sum += bytes[i];` a widening finds the bound of `i`, but none for `sum`.
//! If `sum <= 0` holds before an iteration and fails by 255 after it, then `sum <= 255 * i` holds in both
//! states, and may well be an invariant. This is a face of their convex hull (Cousot and Halbwachs, 1978).

use itertools::Itertools;
use num_integer::div_ceil;

use super::{Generalisation, Purpose};
use crate::form::{Form, Symbol};
use crate::numbers::Numbers;

/// The most values of a counter that is worth bounding a sum by.
const MAX_ITERATIONS: i128 = 1 << 16;
/// The most counters of a loop that are tried.
const MAX_COUNTERS: usize = 2;

/// A symbol of the result that an iteration has moved away from one end of its range.
struct Counter {
    index: usize,
    /// The distance from that end, which is not negative in the first state.
    progress: Form,
    /// The least progress in the second state, which is positive.
    step: i128,
}

impl Generalisation<'_> {
    /// Adds to `numbers`, the result of a widening, bounds by counters for those `changed` symbols that
    /// have lost their bounds. The inequalities `inherited` must hold in the first state.
    pub(super) fn bound_sums(&self, numbers: &mut Numbers, changed: &[usize], inherited: &[Form]) {
        // The first widening is a join, which does not show yet which symbols stay bounded.
        let is_first = self.purpose == Purpose::Widen(0);
        if is_first && !self.effort.has_thresholds {
            return;
        }
        let changed = changed.iter().copied().filter(|&at| self.symbols[at].witnessed.is_none());
        let is_short = |&at: &usize| {
            let values = numbers.ranges[at].interval;
            is_first || values.high - values.low <= MAX_ITERATIONS
        };
        let counters = changed.clone().filter(is_short).filter_map(|at| self.counter(at));
        let counters = Vec::from_iter(counters.sorted_by_key(|it| it.step).take(MAX_COUNTERS));
        for (counter, sum, sign) in itertools::iproduct!(&counters, changed, [1, -1]) {
            let (values, limits) = (numbers.ranges[sum].interval, self.symbols[sum].limits);
            let is_lost =
                if sign > 0 { values.high >= limits.high } else { values.low <= limits.low };
            if sum == counter.index || !is_lost && !is_first {
                continue;
            }
            let term = (Symbol(sum as u32), sign);
            let before = self.sides[0].interval(&self.symbols[sum].instances[0]);
            let end = if sign > 0 { before.high } else { -before.low };
            // An enclosing loop, or an earlier widening, may have bounded the sum by a counter.
            let relative = inherited.iter().filter(|form| {
                is_lost && form.terms().contains(&term) && form.terms().iter().any(|it| it.1 < -1)
            });
            for bound in relative.chain([&Form::term(term.0, sign).shifted(-end)]) {
                if let Some(bound) = self.relaxed(bound, counter) {
                    self.insert(numbers, bound);
                }
            }
        }
    }

    fn counter(&self, index: usize) -> Option<Counter> {
        let [old, new] =
            [0, 1].map(|side| self.sides[side].interval(&self.symbols[index].instances[side]));
        let symbol = Form::symbol(Symbol(index as u32));
        let (progress, step) = if new.low > old.low && new.high >= old.high {
            (symbol.shifted(-old.low), new.low - old.low)
        } else if new.high < old.high && new.low <= old.low {
            (symbol.negated().shifted(old.high), old.high - new.high)
        } else {
            return None;
        };
        Some(Counter { index, progress, step })
    }

    /// Given that `bound <= 0` holds only in the first state, subtracts as many times the progress of
    /// `counter` as makes it hold in the second one too.
    fn relaxed(&self, bound: &Form, counter: &Counter) -> Option<Form> {
        let excess = self.sides[1].upper(&self.instance(1, bound)?, 2, 0);
        if excess <= 0 {
            return None;
        }
        let relaxed = bound.plus(-div_ceil(excess, counter.step), &counter.progress)?;
        (relaxed.terms().len() > 1).then(|| relaxed.normalised())
    }
}
