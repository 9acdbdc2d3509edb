// SPDX-License-Identifier: Apache-2.0
//! Reasons at word level about bit-vector formulas that are hard to bit-blast.
//!
//! ```
//! use smt::solver::Limits;
//! use smt::{BvBin, Sort, TermId, Terms};
//!
//! let mut terms = Terms::new();
//! let symbol = terms.symbol("x", Sort::Bv(64));
//! let [x, y, z] = [0, 1, 2].map(|index| terms.var(symbol, index));
//! let (xz, yz) = (terms.bv_bin(BvBin::Mul, x, z), terms.bv_bin(BvBin::Mul, y, z));
//! let (equal, different) = (terms.eq(x, y), terms.ne(xz, yz));
//! let formula = terms.and(equal, different);
//! assert_eq!(smt_algebra::by_cases(&mut terms, formula, &Limits::none()), TermId::FALSE);
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `case_split` | equivalence-preserving simplification ([`by_cases`]) |
//! | `groebner`, `elimination` | reduction modulo polynomial equations |
//! | `bounds` | interval reasoning |
//! | `product_abstraction`, `linearisation` | nonlinear terms as variables, and lemmas for them |
//! | `int_blasting` | over-approximation in linear integer arithmetic ([`in_integers`]) |

mod bounds;
mod case_split;
mod elimination;
mod groebner;
mod int_blasting;
mod linearisation;
mod product_abstraction;
#[cfg(test)]
mod tests;

use smt::{Sort, Term, TermId, Terms};

pub use case_split::{by_cases, cases};

pub use int_blasting::{InIntegers, in_integers};
pub use linearisation::{consequences, low_bits_of_products};
pub use product_abstraction::{
    all_without_products, has_product, has_quotient, is_expensive, without_products,
};

/// The maximum number of subterms in a formula that this crate transforms.
const MAX_SIZE: usize = 4_000;

/// The sides of a bit-vector equation.
fn equation(terms: &Terms, t: TermId) -> Option<(TermId, TermId)> {
    match *terms.get(t) {
        Term::Eq(a, b) if matches!(terms.sort(a), Sort::Bv(_)) => Some((a, b)),
        _ => None,
    }
}
