// SPDX-License-Identifier: Apache-2.0
//! Abstraction of products, quotients and remainders by fresh variables, which avoids bit-blasting
//! them.

use rustc_hash::FxHashMap;

use crate::MAX_SIZE;

use smt::polynomial::{Monomial, Polynomial};
use smt::term::{BvBin, Sort, Term, TermId, Terms};

/// Over-approximates a formula by abstracting its nonlinear terms: if the result is unsatisfiable,
/// so is the formula. `None` if it is too large or linear.
pub fn without_products(terms: &mut Terms, formula: TermId) -> Option<TermId> {
    let mut parts = ProductAbstraction::default();
    let free = parts.without(terms, formula)?;
    (!parts.opaque.is_empty()).then_some(free)
}

/// Like [`without_products`], with variables shared between the formulas; `None` if they are too
/// large.
pub fn all_without_products(terms: &mut Terms, formulas: &[TermId]) -> Option<Vec<TermId>> {
    let mut parts = ProductAbstraction::default();
    let order = terms.post_order(formulas, |_| false);
    if order.len() > MAX_SIZE {
        return None;
    }
    parts.replace(terms, order);
    Some(formulas.iter().map(|formula| parts.memo[formula]).collect())
}

/// Multipliers with at most this many input bits are cheap.
const SMALL_FACTORS: u32 = 20;

/// Whether a term contains a wide product of non-constants.
pub fn has_product(terms: &Terms, t: TermId) -> bool {
    terms.subterms(t).into_iter().any(|t| is_product(terms, t) && !is_small(terms, t))
}

/// Whether a term is a product, quotient or remainder that is expensive to bit-blast.
pub fn is_expensive(terms: &Terms, t: TermId) -> bool {
    is_opaque(terms, t) && !is_small(terms, t)
}

/// Whether a term contains a division or remainder by anything but a power of two.
pub fn has_quotient(terms: &Terms, t: TermId) -> bool {
    terms.subterms(t).into_iter().any(|t| is_opaque(terms, t) && !is_product(terms, t))
}

fn is_product(terms: &Terms, t: TermId) -> bool {
    match *terms.get(t) {
        Term::BvBin(BvBin::Mul, a, b) | Term::IntMul(a, b) => {
            terms.as_value(a).is_none() && terms.as_value(b).is_none()
        }
        _ => false,
    }
}

/// Whether a product has narrow factors.
fn is_small(terms: &Terms, t: TermId) -> bool {
    match *terms.get(t) {
        Term::BvBin(BvBin::Mul, a, b) => {
            significant_bits(terms, a) + significant_bits(terms, b) <= SMALL_FACTORS
        }
        _ => false,
    }
}

/// The width of a term without its outer extension.
fn significant_bits(terms: &Terms, t: TermId) -> u32 {
    match *terms.get(t) {
        Term::Zext { arg, .. } | Term::Sext { arg, .. } => terms.width(arg),
        _ => terms.width(t),
    }
}

/// Whether a term is a nonlinear product, or a division by anything but a power of two.
fn is_opaque(terms: &Terms, t: TermId) -> bool {
    match *terms.get(t) {
        Term::BvBin(BvBin::Mul, ..) => is_product(terms, t),
        Term::BvBin(BvBin::Udiv | BvBin::Urem | BvBin::Sdiv | BvBin::Srem, _, by) => {
            terms.as_bv(by).is_none_or(|by| !by.is_power_of_two())
        }
        _ => false,
    }
}

/// Replaces nonlinear products, quotients and remainders by fresh variables, the same variable for
/// equal terms.
#[derive(Default)]
pub(crate) struct ProductAbstraction {
    memo: FxHashMap<TermId, TermId>,
    /// The variable of each abstracted term; the keys have abstracted operands.
    pub(crate) opaque: FxHashMap<TermId, TermId>,
}

impl ProductAbstraction {
    pub(crate) fn without(&mut self, terms: &mut Terms, formula: TermId) -> Option<TermId> {
        let order = terms.subterms(formula);
        if order.len() > MAX_SIZE {
            return None;
        }
        if !order.iter().any(|&t| is_opaque(terms, t)) {
            return Some(formula);
        }
        self.replace(terms, order);
        Some(self.memo[&formula])
    }

    fn replace(&mut self, terms: &mut Terms, order: Vec<TermId>) {
        for t in order {
            let new = self.part(terms, t);
            self.memo.insert(t, new);
        }
    }

    fn part(&mut self, terms: &mut Terms, t: TermId) -> TermId {
        if terms.is_arithmetic(t) {
            // Expand, so that equal monomials share a variable.
            let polynomial = terms.polynomial(t);
            if polynomial.degree() > 1 {
                return self.sum(terms, terms.width(t), &polynomial);
            }
        }
        let new = terms.rebuild(t, |child| self.memo[&child]);
        if is_opaque(terms, new) { self.variable(terms, new) } else { new }
    }

    /// Abstracts a polynomial whose indeterminates are in the memo.
    fn sum(&mut self, terms: &mut Terms, width: u32, polynomial: &Polynomial) -> TermId {
        let mut sum = terms.bv(width, 0);
        for (monomial, &factor) in polynomial.iter() {
            let mut parts: Monomial =
                monomial.iter().map(|part| self.memo.get(part).copied().unwrap_or(*part)).collect();
            parts.sort_unstable();
            let product = terms.polynomial_term(width, &[(parts.clone(), 1)].into());
            let product = if parts.len() > 1 { self.variable(terms, product) } else { product };
            let factor = terms.bv(width, factor);
            let product = terms.bv_bin(BvBin::Mul, factor, product);
            sum = terms.bv_bin(BvBin::Add, sum, product);
        }
        sum
    }

    fn variable(&mut self, terms: &mut Terms, part: TermId) -> TermId {
        if terms.as_value(part).is_some() {
            return part;
        }
        let width = terms.width(part);
        let symbol = terms.symbol(&format!("product!{width}"), Sort::Bv(width));
        let index = u32::try_from(part.index()).expect("fewer than 2^32 terms");
        *self.opaque.entry(part).or_insert_with(|| terms.var(symbol, index))
    }
}
