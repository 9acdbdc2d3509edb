// SPDX-License-Identifier: Apache-2.0
//! Guesses candidate invariants from templates, for all analyses that check guesses.
//!
//! A client describes one place of a program as a [`Vocabulary`]: the quantities there, their values in
//! sampled states, and how a loop changes them. It names the [`Template`]s whose instances it can afford to
//! check, and translates each [`Formula`] that it gets into its own terms. Nothing relies on a candidate before
//! it is proved, for example with the crate `houdini`.
//!
//! Here the terms are names, and the samples come from `for (i = 0, n = 8; i < 4; i++) n -= 2;`:
//!
//! ```
//! use candidates::{Atom, Formula, Quantity, Template, Vocabulary};
//! use numeric::IntTy;
//!
//! let sampled = |term, values: [i128; 5]| Quantity {
//!     samples: values.map(Some).into(),
//!     ..Quantity::new(Atom { term, ty: IntTy::INT })
//! };
//! let vocabulary = Vocabulary::of([sampled("i", [0, 1, 2, 3, 4]), sampled("n", [8, 6, 4, 2, 0])]);
//! let [equation] = &vocabulary.guess(&[Template::Order, Template::LinearEquation])[..] else { panic!() };
//! let Formula::Comparison(equation) = &equation.formula else { panic!() };
//! assert_eq!(equation.to_string(), "2 * i + n - 8 == 0");
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `vocabulary` | what a client knows about a place |
//! | `formula` | the language of candidates |
//! | `templates` | the list of all templates, and a module for each family of them |
//! | `samples` | the test of a formula in the sampled states |

mod formula;
mod samples;
mod templates;
#[cfg(test)]
mod tests;
mod vocabulary;

pub use formula::{Approach, Atom, Comparison, Formula, Monomial, Sum};
pub use templates::{Candidate, Origin, Template};
pub use vocabulary::{
    Alternative, Branch, BranchId, Motion, Operand, Quantity, QuantityId, Scan, Test, Vocabulary,
};
