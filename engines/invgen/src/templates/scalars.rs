// SPDX-License-Identifier: Apache-2.0
//! Templates over scalars: comparisons, congruences, copies, definitions and powers of two.

use cfa::Program;
use cfa::ids::VarId;
use cfa::ir::{CmpOp, Edge, ExprKind, Op};
use itertools::{Itertools, iproduct};
use smt::{BvBin, BvCmp, TermId};

use crate::observable::Observable;
use crate::syntax::{branch_vars, constants_of};
use crate::templates::Templates;
use crate::terms::{apply, equals, variable};

/// The number of atoms that are compared pairwise, and of constants per atom.
const COMPARED: usize = 10;
/// The maximum number of candidates `x == y` that are derived from copies such as `x = y`.
const COPIES: usize = 12;
/// The maximum number of assignments tried as equations.
const DEFINITIONS: usize = 30;
/// The maximum number of variables presumed to be powers of two.
const POWERS: usize = 4;
/// The exponents `e` of the upper bounds `2^e` that are tried for variables presumed to be powers
/// of two.
const EXPONENTS: [u32; 5] = [16, 30, 31, 32, 62];
/// The maximum number of bits of the factor `c` in a candidate `x <= c * i`.
const FACTOR_BITS: u32 = 6;

impl Templates<'_> {
    /// The candidates `x == y` for which `y` is assigned or passed to `x`, and which hold in all
    /// samples.
    pub(super) fn copies(&mut self) -> Vec<TermId> {
        let program = self.program;
        let equality = |(var, value)| {
            let from = program.exprs.converted_var(value)?;
            let usable = from != var && self.is_usable(var) && self.is_usable(from);
            let [x, y] = usable.then(|| [var, from].map(|var| self.variable(var)))?;
            let equal = x.pairs(&y).iter().map(|(a, b)| a - b).all_equal_value() == Ok(0);
            (equal && x.ty == y.ty).then(|| self.manager.terms.eq(x.term, y.term))
        };
        program.assigned().filter_map(equality).take(COPIES).collect()
    }

    /// The candidates `x == e` for assignments `x = e` in which `e` is compound and does not
    /// mention `x`.
    pub(super) fn definitions(&mut self) -> Vec<TermId> {
        let Program { edges, exprs, .. } = self.program;
        let equality = |edge: &Edge| {
            let Op::Assign { var, value } = edge.op else { return None };
            let vars = exprs.vars(value);
            let trivial = vars.is_empty() || matches!(exprs.get(value).kind, ExprKind::Var(_));
            if trivial
                || !self.is_usable(var)
                || vars.iter().any(|&x| x == var || !self.is_usable(x))
            {
                return None;
            }
            let x = variable(self.manager, var);
            let terms = &mut self.manager.terms;
            let value = self.manager.encoder.value(terms, value).ok()?;
            (terms.width(x) == terms.width(value)).then(|| terms.eq(x, value))
        };
        edges.iter().filter_map(equality).take(DEFINITIONS).collect()
    }

    /// For each `x` whose samples are all powers of two or 0, the candidate `x & (x - 1) == 0` and
    /// some upper bounds. These make halving and doubling exact.
    pub(super) fn powers_of_two(&mut self, atoms: &[Observable]) -> Vec<TermId> {
        let is_power = |x: &&Observable| {
            x.known().all(|value| value.count_ones() <= 1) && x.known().unique().count() >= 3
        };
        let mut out = Vec::new();
        for x in atoms.iter().filter(is_power).take(POWERS) {
            let terms = &mut self.manager.terms;
            let below = apply(terms, BvBin::Sub, x.term, 1);
            let common = terms.bv_bin(BvBin::And, x.term, below);
            out.push(equals(terms, common, 0));
            let bounds = EXPONENTS.iter().map(|n| 1i128 << n).filter(|&bound| bound < x.ty.max());
            out.extend(bounds.map(|bound| x.compare(self.manager, CmpOp::Le, bound)));
        }
        out
    }

    /// Candidate invariants that agree with the samples: comparisons of `atoms` with each other and
    /// with constants, and congruences with small moduli.
    pub(super) fn comparisons(&mut self, atoms: &[Observable]) -> Vec<TermId> {
        let (mut out, unsampled) = (Vec::new(), self.samples.is_empty());
        for (at, x) in atoms.iter().take(COMPARED).enumerate() {
            for y in atoms.iter().take(COMPARED).skip(at + 1) {
                let pairs = x.pairs(y);
                if x.ty == y.ty && (unsampled || !pairs.is_empty()) {
                    out.extend(x.orderings(self.manager, CmpOp::Le, y));
                    out.extend(x.orderings(self.manager, CmpOp::Lt, y));
                    if pairs.iter().all(|(a, b)| a == b) {
                        out.push(self.manager.terms.eq(x.term, y.term));
                    }
                } else if !pairs.is_empty() && self.has_bitvectors() {
                    out.extend(x.orderings(self.manager, CmpOp::Le, y));
                }
            }
            if !unsampled && x.known().next().is_none() {
                continue;
            }
            let constants = x.var.map_or(vec![0, 1], |var| self.thresholds(var));
            let manager = &mut *self.manager;
            for c in constants.into_iter().filter(|&c| x.ty.wrap(c) == c) {
                out.extend(x.known().all(|v| v <= c).then(|| x.compare(manager, CmpOp::Le, c)));
                out.extend(x.known().all(|v| v >= c).then(|| x.at_least(manager, c)));
                out.extend(x.known().all(|v| v != c).then(|| x.compare(manager, CmpOp::Ne, c)));
            }
            for (modulus, residue) in [(2, 0), (2, 1), (3, 0), (4, 0)] {
                let applies = x.var.is_some() && (modulus != 3 || !x.ty.signed);
                if applies && x.known().all(|value| value.rem_euclid(modulus) == residue) {
                    out.push(x.congruent(manager, modulus, residue));
                }
            }
        }
        out
    }

    /// The constants that `var` is compared with or assigned, and the lengths of the arrays it
    /// indexes.
    fn thresholds(&self, var: VarId) -> Vec<i128> {
        let mut found = constants_of(self.program, |op| match op {
            Op::Assign { var: written, .. } => *written == var,
            _ => branch_vars(self.program, op).contains(&var),
        });
        found.extend([0, 1]);
        let arrays = self.layout.arrays.iter().filter(|array| array.indices.contains(&var));
        let smallest = found.into_iter().sorted_by_key(|value| value.abs()).take(COMPARED);
        smallest.chain(arrays.flat_map(|array| array.lengths.clone())).collect()
    }

    /// `x <= c * i` for an array index `i`, which bounds a sum of bounded elements.
    pub(super) fn scaled_bounds(&mut self, atoms: &[Observable]) -> Vec<TermId> {
        let stored =
            constants_of(self.program, |op| matches!(op, Op::Store { .. } | Op::Assign { .. }));
        let is_index = |var| self.layout.arrays.iter().any(|array| array.indices.contains(&var));
        let (indices, others): (Vec<_>, Vec<_>) =
            atoms.iter().take(COMPARED).partition(|x| x.var.is_some_and(is_index));
        let (mut out, factors) = (Vec::new(), stored.range(2..1 << FACTOR_BITS).take(4));
        for (x, index, &factor) in iproduct!(others, indices.iter().take(2), factors) {
            let pairs = x.pairs(index);
            if pairs.len() > 4 && pairs.iter().all(|&(x, index)| x <= factor * index) {
                let width = x.ty.bits.max(index.ty.bits) + FACTOR_BITS + 1;
                let terms = &mut self.manager.terms;
                let (x, index) = (x.resized(terms, width), index.resized(terms, width));
                let bound = apply(terms, BvBin::Mul, index, factor);
                out.push(terms.bv_cmp(BvCmp::Sle, x, bound));
            }
        }
        out
    }
}
