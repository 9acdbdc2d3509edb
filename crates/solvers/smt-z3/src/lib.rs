// SPDX-License-Identifier: Apache-2.0
//! Implements the SMT solver interface with Z3.
//!
//! The interface is [`smt::solver::Solver`]; for Z3, see de Moura and Bjørner, 2008.
//!
//! ```
//! use smt::solver::{Limits, Solver};
//! use smt::{BvBin, Sort, Terms};
//! use smt_z3::{Z3Config, Z3Solver};
//!
//! let mut terms = Terms::new();
//! let symbol = terms.symbol("x", Sort::Bv(8));
//! let (x, two) = (terms.var(symbol, 0), terms.bv(8, 2));
//! let square = terms.bv_bin(BvBin::Mul, x, x);
//! let formula = terms.eq(square, two);
//! let mut solver = Z3Solver::new(&Z3Config::default());
//! assert!(solver.check(&mut terms, &[formula], &Limits::none()).is_unsat());
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `solver`, `stack`, `model` | the incremental solver and its recovery from failures |
//! | `translate` | terms to Z3 (Ackermann's reduction, floating point) |
//! | `tactic` | tactics under resource limits |
//! | `context` | errors and reference counting |
//! | `resources`, `watchdog` | limits in steps; interrupts |
//!
//! # `z3` and `z3-sys`
//!
//! The `z3` crate owns contexts and terms, and builds and inspects terms. `z3-sys`
//! is called where version 0.22 does not suffice:
//!
//! * **Errors.** It does not expose Z3's error code, so a failed assertion would go unnoticed.
//! * **Solvers, goals and models.** It lacks `Z3_mk_simple_solver`, and
//!   its types for these objects neither accept nor reveal raw handles.
//! * **Leaves and n-ary terms.** Their constructors use an implicit thread-local context, and
//!   selecting another one allocates that context too. Here each solver has its own.
//! * **Interrupts.** Its handle borrows the context, so a long-lived thread cannot hold it.
//! * Conversions from bit-vectors to floating point, and numerals above 64 bits.
//!
//! # Linking
//!
//! The build script links the shared library of Z3 5.4.1, and refuses any other release. It looks in
//! `Z3_LIBRARY_PATH_OVERRIDE`, or else where `scripts/setup` or the step in docs/installation.md puts
//! it. `cargo run` and `cargo test` find that library. A program that runs without Cargo needs its
//! folder as an rpath, which `cli/build.rs` sets from `DEP_SMT_Z3_FOLDER`.
//!
//! The feature `vendored` builds Z3 from source; it needs CMake 3.26, GCC 13 or
//! Clang 17, Python 3 and about 40 CPU minutes.
//!
//! # Performance
//!
//! CPU seconds (Z3 5.3.2, ±30 %) for the Boolean abstraction of a 240-statement block over ten
//! predicates, by a decision tree over assumptions or by blocking clauses. In parentheses: with
//! proxy variables for the predicates defined in the outermost scope.
//!
//! | Solver | Decision tree | Blocking clauses |
//! |---|---|---|
//! | bit-vectors, general | 8.6 (6.2) | 5.9 (4.2) |
//! | bit-vectors, QF_BV | 41.7 (7.7) | 44.3 (5.9) |
//! | integers, general | 2.7 (0.9) | 1.2 (0.5) |
//! | integers, QF_LIA | 3.4 (1.1) | 1.5 (0.6) |
//!
//! Tuning relevancy, phase selection, restarts or preprocessing gained nothing. A new solver costs
//! 0.8 ms, and a small scoped check 0.06 ms (integers) to 0.27 ms (32 bits).
#![allow(unsafe_code)]

mod config;
mod context;
mod model;
mod release;
mod resources;
mod solver;
mod stack;
mod tactic;
#[cfg(test)]
mod tests;
mod translate;
mod watchdog;

pub use config::{Z3Config, Z3Logic};
pub use context::{check_version, version};
pub use solver::Z3Solver;
