// SPDX-License-Identifier: Apache-2.0
//! Search for a model of a formula whose instances of symbols have few values each, as constraint solvers do.
//!
//! Puzzles with numbers (all different, all distances different) are hard for solvers that look at bits, which do not see
//! that a value is used up. Here the conjuncts are constraints between finite domains: [`tables`] has those between two or
//! three instances as tables, made from the terms by evaluation, and removes the values that have no support; [`search`]
//! decides and backtracks, with restarts and several orders of variables and values in turn.
//!
//! The search looks for models only. What it finds is a model of the conjuncts as they stand, since each constraint is
//! evaluated from its term.
//!
//! Follows Boussemart, Hemery, Lecoutre, Sais, *Boosting Systematic Search by Weighting Constraints*, 2004, for the order of
//! the variables.

mod search;
mod tables;
#[cfg(test)]
mod tests;

pub use search::{FiniteDomainSolver, Found, Progress};
