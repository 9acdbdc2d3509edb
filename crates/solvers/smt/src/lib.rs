// SPDX-License-Identifier: Apache-2.0
//! Represents SMT queries independently of any solver.
//!
//! It has hash-consed terms, path formulas and the solver interface.
//!
//! ```
//! use smt::{BvBin, PathFormula, Sort, Stmt, Terms};
//!
//! let mut terms = Terms::new();
//! let symbol = terms.symbol("x", Sort::Bv(32));
//! let (x, one) = (terms.var(symbol, 0), terms.bv(32, 1));
//! let increment = Stmt::Assign(symbol, terms.bv_bin(BvBin::Add, x, one));
//! let path = PathFormula::empty().post(&mut terms, &increment).post(&mut terms, &increment);
//! let value = path.value(&mut terms, symbol);
//! assert_eq!(terms.display(value).to_string(), "x + 2");
//! ```
//!
//! * [`term`]: the term store, simplifying constructors, evaluation and printing.
//! * [`path`]: path formulas of large blocks.
//! * [`solver`]: the solver trait, models, resource limits and decorators.
//!
//! This crate links no solver. `smt-z3` implements the trait, `smt-itp` computes interpolants, and
//! `smt-algebra` reasons at the word level.

mod error;
pub mod path;
pub mod solver;
pub mod term;
#[cfg(any(test, feature = "testing"))]
#[path = "../tests/support/mod.rs"]
pub mod testing;

pub use error::Error;
pub use path::{PathFormula, Stmt};
pub use term::{
    ArrayValue, BvBin, BvCmp, BvUn, Evaluator, FpBin, FpCmp, FpUn, Rounding, Sort, Substitution,
    SymId, Term, TermId, Terms, Value,
};

/// Polynomials over bit-vectors.
pub mod polynomial {
    pub use crate::term::polynomial::{Monomial, Polynomial, minus, plus, times};
}

/// The arithmetic of bit-vectors on numbers.
pub mod semantics {
    pub use crate::term::semantics::{inverse_odd, mask, to_signed};
}
