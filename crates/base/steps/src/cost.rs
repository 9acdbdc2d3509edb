// SPDX-License-Identifier: Apache-2.0
//! The cost model: the steps of each basic operation.
//!
//! The costs are derived from a regression of the CPU time of stages, in nanoseconds, on their numbers of
//! operations. Each cost thus includes the code around its operation. No verdict rests on a cost:
//! a wrong one only gives an engine more or less than its share of the time.
//!
//! Each cost is a constant in the crate that charges it, so that changing one recompiles little.

use crate::Steps;

/// The number of steps that one operation of some kind is charged.
#[derive(Clone, Copy, Debug)]
pub struct Cost(u64);

impl Cost {
    /// The cost of an operation that takes about `steps` nanoseconds.
    pub const fn new(steps: u64) -> Self {
        Self(steps)
    }

    /// The steps of so many operations.
    #[inline]
    pub const fn of(self, count: usize) -> Steps {
        Steps::new(self.0.saturating_mul(count as u64))
    }
}
