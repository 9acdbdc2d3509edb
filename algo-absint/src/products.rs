// SPDX-License-Identifier: Apache-2.0
//! Linear facts about products of variables, such as `row * width + width <= height * width`.

use cfa::BinOp;
use numeric::Interval;

use crate::constraints::Infeasible;
use crate::linear::Linear;
use crate::state::State;

/// The greatest difference between two factors from which their products are related.
const MAX_GAP: i128 = 16;

impl State<'_> {
    /// The named products that do not wrap around: their factors and their value.
    fn products(&self) -> Vec<([Linear; 2], Linear)> {
        let exact = self.operations.iter().filter(|(operation, _)| {
            let factor = |at: usize| self.constraints.bounds(&operation.operands[at]);
            operation.op == Some(BinOp::Mul) && (factor(0) * factor(1)).fits(operation.ty)
        });
        exact.map(|(operation, value)| (operation.operands.clone(), value.clone())).collect()
    }

    /// Relates the exact `product` of two factors to the products that share a non-negative one.
    pub(crate) fn relate_product(&mut self, [a, b]: [&Linear; 2], product: &Linear) {
        if a == b {
            return self.learn(product, Interval::NATURAL);
        }
        for ([c, d], other) in self.products().iter().filter(|other| other.1 != *product) {
            for [shared, ours, same, theirs] in
                [[a, b, c, d], [a, b, d, c], [b, a, c, d], [b, a, d, c]]
            {
                if shared == same && self.constraints.entails(shared, Interval::NATURAL) {
                    let Interval { low, high } = self.constraints.bounds(&theirs.minus(ours));
                    for (gap, side) in [(low, Interval::NATURAL), (high, -Interval::NATURAL)] {
                        if let Some(fact) = other.minus(product).plus(-gap, shared)
                            && gap.abs() <= MAX_GAP
                        {
                            self.learn(&fact, side);
                        }
                    }
                }
            }
        }
    }

    /// After a condition on `tested`, bounds the factors of the products in it.
    pub(crate) fn narrow_factors(&mut self, tested: &Linear) -> Result<(), Infeasible> {
        let is_tested =
            |value: &Linear| value.symbols().any(|symbol| tested.coefficient(symbol) != 0);
        if !self.operations.values().any(is_tested) {
            return Ok(());
        }
        for ([a, b], product) in self.products().iter().filter(|product| is_tested(&product.1)) {
            let most = self.constraints.interval(product).abs().high;
            for (factor, other) in [(a, b), (b, a)] {
                let bound = if a == b {
                    Some(most.isqrt())
                } else {
                    most.checked_div(self.constraints.interval(other).abs().low)
                };
                if let Some(bound) = bound {
                    self.constraints.restrict(factor, Interval::new(-bound, bound))?;
                }
            }
        }
        Ok(())
    }
}
