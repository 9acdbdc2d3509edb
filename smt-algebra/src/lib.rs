// SPDX-License-Identifier: Apache-2.0
//! Formulas about products and sums, simplified by what their equations imply.
//!
//! Solvers translate products of 32 and 64 bits to circuits, for which `x*u + y*v = c` after a step of Euclid's algorithm
//! is hopeless; as polynomials both are the same. So are sums of which each branch of a loop increases another part.
//! [`by_cases`] splits a formula at the conditions that its polynomials depend on, and in each case rewrites all polynomials
//! with the equations that hold there (`ideal`). What is computed with few bits and then extended is computed with many
//! where the bounds of the case say that nothing is lost (`bounds`).
//! Numbers that count how many of some conditions hold are compared as sums (`counts`).
//! [`without_products`] is for contradictions that hold whatever the products are.

mod bounds;
mod case_split;
mod counts;
mod definitions;
pub mod finite_domain;
mod ideal;
mod integers;
mod lemmas;
mod opaque;
#[cfg(test)]
mod tests;

use smt::{Sort, Term, TermId, Terms};

pub use case_split::{by_cases, cases};

pub use integers::{InIntegers, in_integers};
pub use lemmas::{conjectures, consequences, low_bits_of_products};
pub use opaque::{
    all_without_products, has_product, has_quotient, needs_circuits, without_products,
};

/// The most nodes of a formula.
const SIZE: usize = 4_000;

fn is_number(terms: &Terms, t: TermId) -> bool {
    matches!(terms.sort(t), Sort::Bv(_))
}

/// The sides of an equation of numbers.
fn equation(terms: &Terms, t: TermId) -> Option<(TermId, TermId)> {
    match *terms.get(t) {
        Term::Eq(a, b) if is_number(terms, a) => Some((a, b)),
        _ => None,
    }
}
