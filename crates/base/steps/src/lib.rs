// SPDX-License-Identifier: Apache-2.0
//! Measures the work of a thread in steps, which do not depend on the machine.
//!
//! ```
//! use steps::{Cost, Deadline, Steps};
//!
//! const INSTRUCTION_COST: Cost = Cost::new(5);
//!
//! let deadline = Deadline::after(Steps::mega(1));
//! while !deadline.is_over() {
//!     // This loop has the same number of iterations on every machine, under any load.
//!     steps::charge(INSTRUCTION_COST, 1000);
//! }
//! ```
//!
//! Each thread has a deterministic logical clock (Olszewski, Ansel and Amarasinghe, *Kendo*, 2009,
//! section 3.1), which takes the place of its CPU clock in every decision of an analysis. The basic
//! operations of the analyses [`charge`] their [`Cost`] to that clock. The costs are chosen so that a
//! step takes about a nanosecond on a fast core.
//!
//! Work that happens only in some runs must not be charged: for example, filling a cache that several
//! threads share.

mod alarm;
mod amount;
mod clock;
mod cost;

pub use alarm::{clear_alarm, set_alarm};
pub use amount::{ParseStepsError, Steps};
pub use clock::{Deadline, Stopwatch, advance, charge, charge_in_callback};
pub use cost::Cost;
