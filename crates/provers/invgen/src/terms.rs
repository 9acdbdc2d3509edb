// SPDX-License-Identifier: Apache-2.0
//! Shorthands for building candidates.

use candidates::Atom;
use cfa::VarId;
use cfa::ir::{CmpOp, IntTy};
use cpa_predicate::Manager;
use itertools::Itertools;
use smt::{BvBin, BvCmp, Sort, SymId, TermId, Terms};

/// The width of array indices, chosen so that sums of typical indices do not wrap around.
pub(crate) const INDEX: u32 = 64;
/// The type of array indices.
pub(crate) const INDEX_TY: IntTy = IntTy { bits: INDEX, signed: true };

/// The universally quantified index `k` of array invariants.
pub(crate) fn index_symbol(terms: &mut Terms) -> SymId {
    terms.symbol("index!", Sort::Bv(INDEX))
}

/// The quantified index as a term of `width` bits.
pub(crate) fn any_index(terms: &mut Terms, width: u32) -> TermId {
    let symbol = index_symbol(terms);
    let index = terms.var(symbol, 0);
    resize(terms, index, INDEX_TY, width)
}

/// The bit-vector constant `value` modulo `2^width`.
pub(crate) fn number(terms: &mut Terms, value: i128, width: u32) -> TermId {
    terms.bv(width, value.cast_unsigned())
}

/// Extends or truncates a value of type `ty` to `width` bits.
pub(crate) fn resize(terms: &mut Terms, value: TermId, ty: IntTy, width: u32) -> TermId {
    smt_candidates::converted(terms, Atom { term: value, ty }, IntTy { bits: width, ..ty })
}

/// Applies a bit-vector operator with a constant right operand.
pub(crate) fn apply(terms: &mut Terms, op: BvBin, x: TermId, constant: i128) -> TermId {
    let constant = number(terms, constant, terms.width(x));
    terms.bv_bin(op, x, constant)
}

/// The bit-vector equation `x == constant`.
pub(crate) fn equals(terms: &mut Terms, x: TermId, constant: i128) -> TermId {
    let constant = number(terms, constant, terms.width(x));
    terms.eq(x, constant)
}

/// The signed comparison `x >= bound`.
pub(crate) fn at_least(terms: &mut Terms, x: TermId, bound: i128) -> TermId {
    let bound = number(terms, bound, terms.width(x));
    terms.bv_cmp(BvCmp::Sle, bound, x)
}

/// The signed comparison `0 <= x < end`.
pub(crate) fn in_range(terms: &mut Terms, x: TermId, end: TermId) -> TermId {
    let both = [at_least(terms, x, 0), terms.bv_cmp(BvCmp::Slt, x, end)];
    terms.and_all(&both)
}

/// The inverse of an odd number modulo `2^128`, by Newton iteration.
pub(crate) fn inverse(odd: i128) -> i128 {
    (0..6).fold(odd, |x, _| x.wrapping_mul(2i128.wrapping_sub(odd.wrapping_mul(x))))
}

/// The value of a program variable in the current state.
pub(crate) fn variable(manager: &mut Manager, var: VarId) -> TermId {
    let symbol = manager.encoder.symbol(&mut manager.terms, var);
    manager.terms.var(symbol, 0)
}

/// The width of addresses.
pub(crate) fn pointer_bits(manager: &Manager) -> u32 {
    manager.encoder.program().machine.size_type().bits
}

/// Compares two values of type `ty` in the manager's encoding.
pub(crate) fn compare(manager: &mut Manager, op: CmpOp, ty: IntTy, x: TermId, y: TermId) -> TermId {
    manager.encoder.compare(&mut manager.terms, op, ty, x, y)
}

/// Removes duplicates and Boolean constants, keeping the order.
pub(crate) fn nontrivial(facts: impl IntoIterator<Item = TermId>) -> Vec<TermId> {
    facts
        .into_iter()
        .filter(|fact| ![TermId::TRUE, TermId::FALSE].contains(fact))
        .unique()
        .collect()
}
