// SPDX-License-Identifier: Apache-2.0
//! A finite-domain constraint solver for formulas whose variables have small domains.
//!
//! Bit-level solvers are weak on all-different constraints and similar puzzles. Here, binary and
//! ternary conjuncts are tabulated by evaluation, and backtracking search maintains arc
//! consistency. Restarts rotate through several heuristics, including dom/wdeg (Boussemart et al.,
//! 2004).

mod search;
mod tables;
#[cfg(test)]
mod tests;

pub use search::{FiniteDomainSolver, Found, Progress};
