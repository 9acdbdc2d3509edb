// SPDX-License-Identifier: Apache-2.0
//! Decides bit-vector formulas in layers of increasing cost.
//!
//! A layered solver (Bruttomesso et al., *A Lazy and Layered SMT(BV) Solver for Hard Industrial
//! Verification Problems*, 2007) for the many small queries of abstraction and interpolation.
//!
//! A query passes through incomplete but cheap layers before it is bit-blasted without a limit:
//!
//! | Layer | Applies to | Shows |
//! |---|---|---|
//! | products as variables | nonlinear formulas | unsatisfiability |
//! | polynomial rewriting | nonlinear formulas | unsatisfiability |
//! | narrow variables (Bryant et al., 2007) | nonlinear formulas | satisfiability |
//! | guessed values | floating point | satisfiability |
//! | bit-blasting with few conflicts | formulas without floating point | both |
//! | linear integer arithmetic | formulas without products | both |
//!
//! A large formula with quotients but without products counts as linear. Formulas with integers,
//! square roots, rounding to integral values, words above 64 bits or equations between arrays go
//! to Z3.
//!
//! ```
//! use smt::solver::{Limits, Solver};
//! use smt::{BvBin, Sort, Terms};
//!
//! let mut terms = Terms::new();
//! let symbol = terms.symbol("x", Sort::Bv(64));
//! let [x, y, z] = [0, 1, 2].map(|index| terms.var(symbol, index));
//! let (xz, yz) = (terms.bv_bin(BvBin::Mul, x, z), terms.bv_bin(BvBin::Mul, y, z));
//! let (equal, different) = (terms.eq(x, y), terms.ne(xz, yz));
//! let mut solver = smt_bv::LayeredSolver::new(&Default::default());
//! assert!(solver.check(&mut terms, &[different], &Limits::none()).is_sat());
//! assert!(solver.check(&mut terms, &[equal, different], &Limits::none()).is_unsat());
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `layers`, `fragment` | the order of the layers; which of them apply to a formula |
//! | `guessing` | models of floating-point formulas without a solver |
//! | `instance` | incremental SAT instances, and array lemmas on demand |
//! | `translate`, `floats` | terms to the words of `sat-circuit` |
//! | `quotients` | comparisons of quotients with constants, without a divider |

mod floats;
mod fragment;
mod guessing;
mod instance;
mod layers;
mod quotients;
mod translate;

pub use layers::LayeredSolver;
pub use translate::Sums;
