// SPDX-License-Identifier: Apache-2.0
//! Classifies formulas by the decision procedures that they need.

use smt::{Sort, Term, TermId, Terms};

use crate::translate::Sums;

/// A fragment of the logic; each contains the earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Fragment {
    /// Bit-vectors of at most 64 bits and reads of arrays.
    Linear,
    /// Also products of variables, quotients and remainders.
    Nonlinear,
    /// Also the floating-point operations that have circuits.
    Floats,
    /// All terms.
    Full,
}

pub(crate) struct Fragments {
    sums: Sums,
    /// The fragment of each term seen so far, by its index.
    known: Vec<Option<Fragment>>,
}

impl Fragments {
    pub(crate) fn new(sums: Sums) -> Self {
        Self { sums, known: Vec::new() }
    }

    /// The least fragment that contains all formulas.
    pub(crate) fn of(&mut self, terms: &Terms, formulas: &[TermId]) -> Fragment {
        self.known.resize(terms.len(), None);
        for t in self.sums.post_order(terms, formulas, |t| self.known[t.index()].is_some()) {
            let mut fragment = Some(of_operator(terms, t));
            self.sums.operands(terms, t, &mut |child| {
                fragment = fragment.max(self.known[child.index()])
            });
            self.known[t.index()] = fragment;
        }
        formulas.iter().filter_map(|t| self.known[t.index()]).max().unwrap_or(Fragment::Linear)
    }
}

fn of_operator(terms: &Terms, t: TermId) -> Fragment {
    let fits = match terms.sort(t) {
        Sort::Bool => true,
        Sort::Bv(width) => width <= u64::BITS,
        Sort::Array { index, element } => index.max(element) <= u64::BITS,
        Sort::Int => false,
    };
    match *terms.get(t) {
        _ if !fits => Fragment::Full,
        Term::FpUn(op, _) if !crate::floats::is_supported(op) => Fragment::Full,
        Term::Eq(a, _) if matches!(terms.sort(a), Sort::Array { .. }) => Fragment::Full,
        _ if terms.has_float(t) => Fragment::Floats,
        _ if smt_algebra::is_expensive(terms, t) => Fragment::Nonlinear,
        _ => Fragment::Linear,
    }
}
