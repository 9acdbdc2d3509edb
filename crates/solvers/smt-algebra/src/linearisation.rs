// SPDX-License-Identifier: Apache-2.0
//! Lemmas for abstracted products, after incremental linearisation (Cimatti et al., 2018).

use std::collections::{BTreeMap, BTreeSet};

use crate::bounds::Bounds;
use crate::elimination::Definitions;
use crate::{MAX_SIZE, equation};
use smt::polynomial::{Monomial, Polynomial};
use smt::term::{BvBin, BvCmp, Term, TermId, Terms};

/// Maximum number of products that get zero, unit and low-bit lemmas.
const MAX_PRODUCTS: usize = 30;
/// Maximum number of bits in a low-bit lemma.
const LOW_BITS: u32 = 4;

/// A division by a positive constant, with its remainder.
struct Division {
    dividend: TermId,
    divisor: TermId,
    rest: TermId,
    signed: bool,
}

fn division(terms: &mut Terms, t: TermId) -> Option<Division> {
    let Term::BvBin(op, dividend, by) = *terms.get(t) else { return None };
    let constant = terms.as_bv(by)?;
    let width = terms.width(t);
    let (divisor, rest) = match op {
        BvBin::Udiv if constant > 0 => (constant, BvBin::Urem),
        // The divisor must be positive as a signed number.
        BvBin::Sdiv if constant > 0 && constant >> (width - 1) == 0 => (constant, BvBin::Srem),
        BvBin::Lshr if constant < u128::from(width) => (1 << constant, BvBin::Urem),
        _ => return None,
    };
    let divisor = terms.bv(width, divisor);
    let signed = op == BvBin::Sdiv;
    Some(Division { dividend, divisor, rest: terms.bv_bin(rest, dividend, divisor), signed })
}

/// Polynomials that are zero, by width.
pub(crate) type Zeros = BTreeMap<u32, Vec<Polynomial>>;

/// The identity `dividend = divisor * quotient + remainder` for each division by a positive
/// constant. It holds over the integers, and so at every width to which `nodes` extend terms.
fn divisions(terms: &mut Terms, nodes: &[TermId]) -> Zeros {
    let mut wide: BTreeSet<(u32, u32, bool)> = BTreeSet::new();
    for &t in nodes {
        if let Term::Sext { width, arg } | Term::Zext { width, arg } = *terms.get(t) {
            wide.insert((terms.width(arg), width, matches!(terms.get(t), Term::Sext { .. })));
        }
    }
    let mut found = Zeros::new();
    for &quotient in nodes {
        let Some(Division { dividend, divisor, rest, signed }) = division(terms, quotient) else {
            continue;
        };
        let own = terms.width(quotient);
        let widths =
            wide.iter().filter(|entry| (entry.0, entry.2) == (own, signed)).map(|entry| entry.1);
        for width in widths.chain([own]) {
            let [dividend, divisor, quotient, rest] =
                [dividend, divisor, quotient, rest].map(|t| terms.extend(width, t, signed));
            let product = terms.bv_bin(BvBin::Mul, divisor, quotient);
            let sum = terms.bv_bin(BvBin::Add, product, rest);
            found.entry(width).or_default().extend(terms.polynomial_difference(dividend, sum));
        }
    }
    found
}

/// Lemmas implied by a conjunction: its equations in solved form, division identities, and facts
/// about its products.
pub fn consequences(terms: &mut Terms, formula: TermId) -> Vec<TermId> {
    let nodes = terms.subterms(formula);
    if nodes.len() > MAX_SIZE {
        return Vec::new();
    }
    let parts = terms.conjuncts(formula);
    let bounds = Bounds::new(terms, &parts).propagated(terms);
    let mut result = Vec::new();
    let mut products: BTreeSet<(u32, Monomial)> = BTreeSet::new();
    let equations = equations(terms, &parts);
    for (width, definitions) in all_definitions(terms, &equations, &nodes) {
        for zero in definitions.zeros() {
            let products_of = zero.keys().filter(|monomial| monomial.len() > 1);
            products.extend(products_of.map(|monomial| (width, monomial.clone())));
            result.push(terms.is_zero(width, &zero));
        }
    }
    result.extend(low_bits_among(terms, &nodes));
    products.extend(products_among(terms, &nodes));
    for (width, monomial) in products.iter().take(MAX_PRODUCTS) {
        result.extend(by_factors(terms, *width, monomial));
    }
    for (width, monomial) in products {
        let Some((low, high)) = bounds.product(terms, &monomial) else { continue };
        let product = terms.polynomial_term(width, &[(monomial, 1)].into());
        let (low, high) = (terms.bv(width, low), terms.bv(width, high));
        result.push(terms.bv_cmp(BvCmp::Ule, low, product));
        result.push(terms.bv_cmp(BvCmp::Ule, product, high));
    }
    result
}

/// The nonlinear monomials in `nodes`, with their widths.
fn products_among(terms: &mut Terms, nodes: &[TermId]) -> BTreeSet<(u32, Monomial)> {
    let mut products = BTreeSet::new();
    for &t in nodes {
        if terms.is_arithmetic(t) {
            let width = terms.width(t);
            let polynomial = terms.polynomial(t);
            let products_of = polynomial.keys().filter(|monomial| monomial.len() > 1);
            products.extend(products_of.map(|monomial| (width, monomial.clone())));
        }
    }
    products
}

/// Valid lemmas on the low bits of products, if the formulas test low bits.
pub fn low_bits_of_products(terms: &mut Terms, formulas: &[TermId]) -> Vec<TermId> {
    let nodes = terms.post_order(formulas, |_| false);
    if nodes.len() <= MAX_SIZE { low_bits_among(terms, &nodes) } else { Vec::new() }
}

fn low_bits_among(terms: &mut Terms, nodes: &[TermId]) -> Vec<TermId> {
    let bits = nodes.iter().map(|&t| low_bits(terms, t)).max().unwrap_or(0);
    if bits == 0 {
        return Vec::new();
    }
    let products = products_among(terms, nodes).into_iter().take(MAX_PRODUCTS);
    products.map(|(width, monomial)| by_low_bits(terms, width, &monomial, bits)).collect()
}

/// Valid lemmas for each factor of the product `monomial`: if the factor is 0, so is the product,
/// and if it is 1, the product equals that of the other factors.
fn by_factors(terms: &mut Terms, width: u32, monomial: &Monomial) -> Vec<TermId> {
    let product = terms.polynomial_term(width, &[(monomial.clone(), 1)].into());
    let (zero, one) = (terms.bv(width, 0), terms.bv(width, 1));
    let is_zero = terms.eq(product, zero);
    let mut result = Vec::new();
    for (at, &factor) in monomial.iter().enumerate() {
        let mut rest = monomial.clone();
        rest.remove(at);
        let rest = terms.polynomial_term(width, &[(rest, 1)].into());
        let is_rest = terms.eq(product, rest);
        for (value, then) in [(zero, is_zero), (one, is_rest)] {
            let is_value = terms.eq(factor, value);
            result.push(terms.implies(is_value, then));
        }
    }
    result
}

/// The number of low bits that `t` selects if it is a mask such as `x & 3` or an extraction, and
/// selects at most `LOW_BITS`; otherwise 0.
fn low_bits(terms: &Terms, t: TermId) -> u32 {
    let bits = match *terms.get(t) {
        Term::BvBin(BvBin::And, a, b) => {
            let mask = terms.as_bv(a).or_else(|| terms.as_bv(b));
            mask.filter(|&mask| mask.trailing_ones() + mask.leading_zeros() == u128::BITS)
                .map_or(0, u128::trailing_ones)
        }
        Term::Extract { hi, lo: 0, .. } => hi + 1,
        _ => 0,
    };
    if bits <= LOW_BITS { bits } else { 0 }
}

/// A valid lemma that expresses the lowest `bits` bits of the product `monomial` by the lowest bits
/// of its factors.
fn by_low_bits(terms: &mut Terms, width: u32, monomial: &Monomial, bits: u32) -> TermId {
    let bits = bits.min(width);
    let mask = terms.bv(width, (1 << bits) - 1);
    let low = |terms: &mut Terms, t: TermId| terms.bv_bin(BvBin::And, t, mask);
    let zero = terms.bv(width, 0);
    let mut of_factors = terms.bv(width, 1);
    for &factor in monomial {
        let mut sum = zero;
        for bit in 0..bits {
            let power = terms.bv(width, 1 << bit);
            let is_set = terms.bv_bin(BvBin::And, factor, power);
            let is_set = terms.ne(is_set, zero);
            let shifted = terms.bv_bin(BvBin::Mul, power, of_factors);
            let shifted = terms.ite(is_set, shifted, zero);
            sum = terms.bv_bin(BvBin::Add, sum, shifted);
        }
        of_factors = low(terms, sum);
    }
    let product = terms.polynomial_term(width, &[(monomial.clone(), 1)].into());
    let product = low(terms, product);
    terms.eq(product, of_factors)
}

/// The equations among the conjuncts, as polynomials.
pub(crate) fn equations(terms: &mut Terms, parts: &[TermId]) -> Zeros {
    let mut zeros = Zeros::new();
    for &part in parts {
        if let Some((a, b)) = equation(terms, part) {
            zeros.entry(terms.width(a)).or_default().extend(terms.polynomial_difference(a, b));
        }
    }
    zeros
}

/// The solved form of the equations at each width, propagated through extensions by congruence.
pub(crate) fn all_definitions(
    terms: &mut Terms,
    equations: &Zeros,
    nodes: &[TermId],
) -> BTreeMap<u32, Definitions> {
    let mut zeros = divisions(terms, nodes);
    for (&width, of_width) in equations {
        zeros.entry(width).or_default().extend(of_width.iter().cloned());
    }
    let mut found = BTreeMap::new();
    while let Some((width, of_width)) = zeros.pop_first() {
        let definitions = Definitions::new(width, &of_width);
        for &t in nodes {
            let (Term::Sext { width: wide, arg } | Term::Zext { width: wide, arg }) = *terms.get(t)
            else {
                continue;
            };
            if terms.width(arg) != width {
                continue;
            }
            let polynomial = terms.polynomial(arg);
            let Some(reduced) =
                definitions.reduce(&polynomial).filter(|reduced| *reduced != *polynomial)
            else {
                continue;
            };
            let equal = terms.polynomial_term(width, &reduced);
            let signed = matches!(terms.get(t), Term::Sext { .. });
            let equal = terms.extend(wide, equal, signed);
            zeros.entry(wide).or_default().extend(terms.polynomial_difference(t, equal));
        }
        found.insert(width, definitions);
    }
    found
}
