// SPDX-License-Identifier: Apache-2.0
//! Bounds on products, quotients and remainders, from the operations that a state remembers.

use cfa::BinOp;
use mem_numbers::{Form, MAX_COEFFICIENT};
use numeric::Interval;

use crate::state::{Operation, State};

/// The greatest difference between `a` and `b` for which the products `a * c` and `b * c` are
/// related.
const MAX_GAP: i128 = 16;

impl State {
    /// If `new` is a quotient or a remainder by a constant and the state remembers the other of the two,
    /// notes that they add up to the dividend. So do `n >> 4` and `n & 15`, which both round down.
    pub(super) fn relate_division(&mut self, new: Operation) {
        let [dividend, right] = new.operands;
        let (divisor, parts) = match (new.op, right.as_constant()) {
            (Some(BinOp::Div | BinOp::Rem), Some(divisor @ 1..)) => {
                (divisor, [(BinOp::Div, divisor), (BinOp::Rem, divisor)])
            }
            (Some(BinOp::BitAnd), Some(mask @ 1..MAX_COEFFICIENT))
                if mask & (mask + 1) == 0 && mask < new.ty.max() =>
            {
                (mask + 1, [(BinOp::Shr, mask.count_ones().into()), (BinOp::BitAnd, mask)])
            }
            _ => return,
        };
        let result_of = |(op, right)| {
            let wanted = (Some(op), new.ty, [dividend, Form::constant(right)]);
            let mut known = self.operations.iter().chain([&new]);
            known.find(|it| (it.op, it.ty, it.operands) == wanted).map(|it| it.result)
        };
        if let [Some(quotient), Some(remainder)] = parts.map(result_of) {
            let rest = dividend.plus(-divisor, &quotient);
            self.numbers.learn(rest.and_then(|it| it.minus(&remainder)), Interval::constant(0));
        }
    }

    /// An upper bound of `a * b` within `limits`, for non-negative factors. A bound `n` is found if
    /// one factor is at most `n` divided by the other, as after the usual test for overflow.
    pub(super) fn dividend_above(&self, [a, b]: [&Form; 2], limits: Interval) -> Option<Form> {
        let mut divisions = self.operations.iter().filter(|it| it.op == Some(BinOp::Div));
        let bounds = |division: &&Operation| {
            let [dividend, divisor] = &division.operands;
            [[a, b], [b, a]].iter().any(|[one, other]| {
                *one == divisor && self.numbers.is_at_most(other, &division.result)
            }) && self.numbers.bounds(dividend).leq(Interval::new(0, limits.high))
        };
        divisions.find(bounds).map(|division| division.operands[0])
    }

    /// Relates the exact `product` of two factors to the products that share a non-negative one, as
    /// in `row * width + width <= height * width`.
    pub(super) fn relate_product(&mut self, [a, b]: [&Form; 2], product: &Form) {
        if a == b {
            return self.numbers.learn(Some(*product), Interval::NATURAL);
        }
        for other in self.operations.iter().filter(|it| it.op == Some(BinOp::Mul)) {
            let [c, d] = &other.operands;
            if other.result == *product
                || !(self.numbers.bounds(c) * self.numbers.bounds(d)).fits(other.ty)
            {
                continue;
            }
            for [shared, ours, same, theirs] in
                [[a, b, c, d], [a, b, d, c], [b, a, c, d], [b, a, d, c]]
            {
                if shared == same
                    && self.numbers.entails(&shared.negated())
                    && let Some(difference) = theirs.minus(ours)
                {
                    let Interval { low, high } = self.numbers.bounds(&difference);
                    for (gap, side) in [(low, Interval::NATURAL), (high, -Interval::NATURAL)] {
                        if gap.abs() <= MAX_GAP {
                            self.numbers.learn(
                                other.result.minus(product).and_then(|it| it.plus(-gap, shared)),
                                side,
                            );
                        }
                    }
                }
            }
        }
    }
}
