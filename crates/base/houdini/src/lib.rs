// SPDX-License-Identifier: Apache-2.0
//! Selects the inductive and the necessary invariants among guessed candidates.
//!
//! The caller decides what a candidate is and how a verification condition is checked: by an SMT
//! solver, by a SAT solver, or by verifying a C program.
//!
//! In this example, the candidates are upper bounds of `x` in `x = 0; while (x < 10) x++;`. The one
//! verification condition is that an iteration preserves the bounds.
//!
//! ```
//! use std::collections::BTreeSet;
//! use std::convert::Infallible;
//!
//! use houdini::Refuted;
//!
//! let mut bounds = BTreeSet::from([3, 7, 10, 50]);
//! let check = |(), bounds: &BTreeSet<i32>| {
//!     let tightest = bounds.first().copied().unwrap_or(i32::MAX);
//!     let greatest_result = tightest.min(9) + 1;
//!     Ok::<_, Infallible>(Refuted::All(bounds.range(..greatest_result).copied().collect()))
//! };
//! houdini::keep_inductive(&mut bounds, &[()], |(), _| true, check)?;
//! assert_eq!(bounds, BTreeSet::from([10, 50]));
//!
//! let proves_at_most_20 = |kept: &[i32]| Ok::<_, Infallible>(kept.iter().any(|&it| it <= 20));
//! assert_eq!(houdini::necessary(Vec::from_iter(bounds), proves_at_most_20)?, [10]);
//! # Ok::<(), Infallible>(())
//! ```

mod inductive;
mod necessary;

pub use inductive::{Candidates, Refuted, keep_inductive};
pub use necessary::necessary;
