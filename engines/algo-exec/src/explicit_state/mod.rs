// SPDX-License-Identifier: Apache-2.0
//! Explicit-state model checking with symbolic inputs.
//!
//! A state maps variables and memory cells to constants or symbols, under a solver-free path
//! condition. Inputs that are only copied and compared need no enumeration, so reactive systems
//! have few states. States are hashed at loop heads and, where it pays off, at join points.
//!
//! A variable with too many values is widened to thresholds (dynamic precision adjustment; Beyer,
//! Henzinger and Théoduloz, 2008). A spurious error path restarts the search with more tracked
//! variables or later widening. Difference constraints and recursion are not supported.

mod branch_table;
mod concretisation;
mod eval;
mod memory;
mod model_checker;
mod path_condition;
mod refinement;
mod state;
mod symbolic_execution;
mod thresholds;
mod value;
mod widening;

pub use model_checker::{ModelChecker, ModelCheckerCounters, ModelCheckerOptions};
