// SPDX-License-Identifier: Apache-2.0
//! Encodes candidate invariants as SMT terms.
//!
//! ```
//! use candidates::{Atom, Quantity, Template, Vocabulary};
//! use numeric::IntTy;
//! use smt::{Sort, Terms};
//!
//! let mut terms = Terms::new();
//! let [x, y] = ["x", "y"].map(|name| {
//!     let symbol = terms.symbol(name, Sort::Bv(32));
//!     terms.var(symbol, 0)
//! });
//! let vocabulary = Vocabulary::of([x, y].map(|term| Quantity::new(Atom { term, ty: IntTy::INT })));
//! let guesses = smt_candidates::guess(&mut terms, &vocabulary, &[Template::Equality]);
//! assert_eq!(guesses, [terms.eq(x, y)]);
//! ```

use candidates::{Atom, Comparison, Formula, Monomial, Sum, Template, Vocabulary};
use numeric::{CmpOp, IntTy};
use smt::{BvBin, BvCmp, Sort, TermId, Terms};

/// The instances of the `templates` in `vocabulary`, as far as [`encode`] can express them.
pub fn guess(
    terms: &mut Terms,
    vocabulary: &Vocabulary<TermId>,
    templates: &[Template],
) -> Vec<TermId> {
    let candidates = vocabulary.guess(templates);
    candidates.iter().filter_map(|candidate| encode(terms, &candidate.formula)).collect()
}

/// The Boolean term for `formula`, whose atoms must all be bit-vectors or all be integers. Integers do not wrap
/// around. `None` if the formula speaks of pointers, of iterations, of a list of values, or of the bits of an integer.
pub fn encode(terms: &mut Terms, formula: &Formula<TermId>) -> Option<TermId> {
    match *formula {
        Formula::Comparison(ref comparison) => Some(compare(terms, comparison)),
        Formula::Congruence { ref value, ty, modulus, residue } => {
            Some(congruence(terms, value, ty, modulus, residue))
        }
        Formula::PowerOfTwo(Atom { term, ty }) if terms.sort(term) != Sort::Int => {
            let [zero, one] = [0, 1].map(|constant| number(terms, constant, ty));
            let below = terms.bv_bin(BvBin::Sub, term, one);
            let other_bits = terms.bv_bin(BvBin::And, term, below);
            Some(terms.eq(other_bits, zero))
        }
        Formula::Condition(condition, true) => Some(condition),
        Formula::Condition(condition, false) => Some(terms.not(condition)),
        _ => None,
    }
}

fn has_integers(terms: &Terms, sum: &Sum<TermId>) -> bool {
    sum.summands.iter().any(|&(_, Monomial::Linear(atom) | Monomial::Product(atom, _))| {
        terms.sort(atom.term) == Sort::Int
    })
}

fn compare(terms: &mut Terms, Comparison { left, op, right, ty }: &Comparison<TermId>) -> TermId {
    let is_integer = has_integers(terms, left) || has_integers(terms, right);
    let [left, right] = [left, right]
        .map(|side| if is_integer { integer(terms, side) } else { bitvector(terms, side, *ty) });
    let (less, at_most) =
        if ty.signed { (BvCmp::Slt, BvCmp::Sle) } else { (BvCmp::Ult, BvCmp::Ule) };
    match op {
        CmpOp::Eq => terms.eq(left, right),
        CmpOp::Ne => terms.ne(left, right),
        CmpOp::Lt if is_integer => terms.int_lt(left, right),
        CmpOp::Le if is_integer => terms.int_le(left, right),
        CmpOp::Lt => terms.bv_cmp(less, left, right),
        CmpOp::Le => terms.bv_cmp(at_most, left, right),
    }
}

fn congruence(
    terms: &mut Terms,
    value: &Sum<TermId>,
    ty: IntTy,
    modulus: i128,
    residue: i128,
) -> TermId {
    if has_integers(terms, value) {
        let value = integer(terms, value);
        let (rest, residue) = (terms.int_mod(value, modulus), terms.int(residue));
        return terms.eq(rest, residue);
    }
    let (op, operand) =
        if modulus.count_ones() == 1 { (BvBin::And, modulus - 1) } else { (BvBin::Urem, modulus) };
    let (value, operand) = (bitvector(terms, value, ty), number(terms, operand, ty));
    let (rest, residue) = (terms.bv_bin(op, value, operand), number(terms, residue, ty));
    terms.eq(rest, residue)
}

fn integer(terms: &mut Terms, sum: &Sum<TermId>) -> TermId {
    let mut summands = vec![terms.int(sum.constant)];
    for &(factor, monomial) in &sum.summands {
        let value = match monomial {
            Monomial::Linear(x) => x.term,
            Monomial::Product(x, y) => terms.int_mul(x.term, y.term),
        };
        summands.push(terms.int_mul_const(factor, value));
    }
    terms.int_sum(&summands)
}

/// The value of `sum` as a bit-vector of the type `ty`. Its atoms must be bit-vectors.
pub fn bitvector(terms: &mut Terms, sum: &Sum<TermId>, ty: IntTy) -> TermId {
    let mut total = number(terms, sum.constant, ty);
    for &(factor, monomial) in &sum.summands {
        let value = match monomial {
            Monomial::Linear(x) => converted(terms, x, ty),
            Monomial::Product(x, y) => {
                let (x, y) = (converted(terms, x, ty), converted(terms, y, ty));
                terms.bv_bin(BvBin::Mul, x, y)
            }
        };
        let factor = number(terms, factor, ty);
        let product = terms.bv_bin(BvBin::Mul, value, factor);
        total = terms.bv_bin(BvBin::Add, total, product);
    }
    total
}

/// The bit-vector `atom`, extended or truncated to the width of `ty`.
pub fn converted(terms: &mut Terms, atom: Atom<TermId>, ty: IntTy) -> TermId {
    if terms.width(atom.term) > ty.bits {
        terms.extract(ty.bits - 1, 0, atom.term)
    } else if atom.ty.signed {
        terms.sext(ty.bits, atom.term)
    } else {
        terms.zext(ty.bits, atom.term)
    }
}

fn number(terms: &mut Terms, value: i128, ty: IntTy) -> TermId {
    terms.bv(ty.bits, value.cast_unsigned())
}
