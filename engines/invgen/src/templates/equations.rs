// SPDX-License-Identifier: Apache-2.0
//! Linear and quadratic equations over variables and cells, fitted to the samples.

use cfa::ir::CmpOp;
use itertools::Itertools;
use numeric::gauss::MAX_COEFFICIENT;
use smt::TermId;

use crate::observable::{
    Feature, Observable, affine_basis, equation, fit_equations, linear, products,
};
use crate::syntax::has_polynomials;
use crate::templates::Templates;

/// The maximum number of quantities among which linear equations are fitted to the samples.
const LINEAR: usize = 12;
/// The number of atoms checked for holding a fixed address.
const ADDRESSES: usize = 24;
/// The maximum number of quantities whose pairwise products may occur in fitted equations.
const MULTIPLIED: usize = 5;

impl Templates<'_> {
    /// Candidate equations between `atoms` that hold in all samples, fitted separately for each bit
    /// width.
    pub(crate) fn equations(&mut self, atoms: &[Observable]) -> Vec<TermId> {
        let samples = atoms.first().map_or(0, |x| x.values.len());
        let (mut out, atoms) = (Vec::new(), atoms.iter().filter(|x| x.is_total()));
        // Addresses are too large to appear as coefficients.
        for x in atoms.clone().take(ADDRESSES) {
            let address = x.known().all_equal_value().ok().filter(|c| c.abs() > MAX_COEFFICIENT);
            out.extend(address.map(|address| x.compare(self.manager, CmpOp::Eq, address)));
        }
        for width in atoms.clone().map(|x| x.ty.bits).sorted().dedup() {
            let widths = if self.has_bitvectors() { 0..=width } else { width..=width };
            let fitting = atoms.clone().filter(|x| widths.contains(&x.ty.bits)).take(LINEAR);
            out.extend(self.fit(&linear(fitting.clone()), samples, width));
            if has_polynomials(self.manager) {
                let basis = affine_basis(fitting.sorted_by_key(|x| x.var.is_none()));
                let features = [linear(basis.clone()), products(&basis, MULTIPLIED)].concat();
                out.extend(self.fit(&features, samples, width));
            }
        }
        out
    }

    fn fit(&mut self, features: &[Feature], samples: usize, width: u32) -> Vec<TermId> {
        let (bitvectors, terms) = (self.has_bitvectors(), &mut self.manager.terms);
        let encode = |factors: Vec<i128>| {
            if bitvectors {
                return equation(terms, features, &factors, width);
            }
            let mut summands = Vec::new();
            for (feature, &factor) in features.iter().zip(&factors[1..]) {
                let Feature::Linear(x) = feature else { unreachable!("products need bit-vectors") };
                summands.push(terms.int_mul_const(factor, x.term));
            }
            let (sum, constant) = (terms.int_sum(&summands), terms.int(-factors[0]));
            terms.eq(sum, constant)
        };
        fit_equations(features, samples).into_iter().map(encode).collect()
    }
}
