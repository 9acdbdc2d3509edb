// SPDX-License-Identifier: Apache-2.0
//! Describes the variables and cells at a cut point to [`candidates`].

use candidates::{Atom, Quantity, Template, Vocabulary};
use cfa::ir::{Edge, ExprKind, Op};
use cfa::{Program, VarId};
use itertools::Itertools;
use smt::TermId;

use crate::observable::Observable;
use crate::syntax::{branch_vars, constants_of, has_polynomials};
use crate::templates::Templates;

/// The number of atoms that are compared pairwise, and of constants per atom.
const COMPARED: usize = 10;
/// The maximum number of candidates `x == y` that are derived from copies such as `x = y`.
const COPIES: usize = 12;
/// The maximum number of assignments tried as equations.
const DEFINITIONS: usize = 30;
/// The factors `c` in a candidate `x <= c * i` lie below this bound.
const MAX_FACTOR: i128 = 64;
/// The maximum number of such factors.
const FACTORS: usize = 4;
/// The maximum number of indices `i` in such candidates.
const INDICES: usize = 2;
/// Such candidates need more samples than this.
const FEW_SAMPLES: usize = 4;

impl Templates<'_> {
    fn guess(&mut self, vocabulary: &Vocabulary<TermId>, templates: &[Template]) -> Vec<TermId> {
        smt_candidates::guess(&mut self.manager.terms, vocabulary, templates)
    }

    /// The candidates `x == y` for which `y` is assigned or passed to `x`, and which hold in all
    /// samples.
    pub(super) fn copies(&mut self) -> Vec<TermId> {
        let program = self.program;
        let equality = |(var, value)| {
            let from = program.exprs.converted_var(value)?;
            let usable = from != var && self.is_usable(var) && self.is_usable(from);
            let [x, y] = usable.then(|| [var, from].map(|var| self.variable(var)))?;
            let target = Quantity { sources: vec![y.atom()], ..x.quantity() };
            let vocabulary = Vocabulary::of([target, y.quantity()]);
            (x.ty == y.ty && !self.samples.is_empty())
                .then(|| self.guess(&vocabulary, &[Template::Copy]).pop())?
        };
        program.assigned().filter_map(equality).take(COPIES).collect()
    }

    /// The candidates `x == e` for assignments `x = e` in which `e` is compound and does not
    /// mention `x`.
    pub(super) fn definitions(&mut self) -> Vec<TermId> {
        let Program { edges, exprs, .. } = self.program;
        let target = |edge: &Edge| {
            let Op::Assign { var, value } = edge.op else { return None };
            let vars = exprs.vars(value);
            let trivial = vars.is_empty() || matches!(exprs.get(value).kind, ExprKind::Var(_));
            if trivial
                || !self.is_usable(var)
                || vars.iter().any(|&x| x == var || !self.is_usable(x))
            {
                return None;
            }
            let x = Observable::of_var(self.manager, var);
            let terms = &mut self.manager.terms;
            let term = self.manager.encoder.value(terms, value).ok()?;
            let sources = vec![Atom { term, ty: x.ty }];
            (terms.width(x.term) == terms.width(term)).then(|| Quantity { sources, ..x.quantity() })
        };
        let vocabulary = Vocabulary::of(edges.iter().filter_map(target).take(DEFINITIONS));
        self.guess(&vocabulary, &[Template::Copy])
    }

    pub(super) fn powers_of_two(&mut self, atoms: &[Observable]) -> Vec<TermId> {
        self.guess(
            &Vocabulary::of(atoms.iter().map(Observable::quantity)),
            &[Template::PowerOfTwo, Template::PowerBound],
        )
    }

    /// Candidate invariants that agree with the samples: comparisons of `atoms` with each other and
    /// with constants, and congruences with small moduli.
    pub(super) fn comparisons(&mut self, atoms: &[Observable]) -> Vec<TermId> {
        let quantity = |x: &Observable| Quantity {
            constants: x.var.map_or(vec![0, 1], |var| self.thresholds(var)),
            // Without samples, nothing suggests that numbers of different types are related.
            comparability: Some(if self.samples.is_empty() { type_number(x) } else { 0 }),
            ..x.quantity()
        };
        let vocabulary = Vocabulary::of(atoms.iter().take(COMPARED).map(quantity));
        let templates = [
            Template::Order,
            Template::StrictOrder,
            Template::Equality,
            Template::Threshold,
            Template::Congruence,
        ];
        self.guess(&vocabulary, &templates)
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

    /// Candidate equations between `atoms` that hold in all samples.
    pub(super) fn equations(&mut self, atoms: &[Observable]) -> Vec<TermId> {
        let vocabulary = Vocabulary::of(atoms.iter().map(Observable::quantity));
        let mut found = self.guess(&vocabulary, &[Template::LinearEquation]);
        if has_polynomials(self.manager) {
            // Variables are more likely to be multiplied than cells.
            let sorted = atoms.iter().sorted_by_key(|x| x.var.is_none());
            let vocabulary = Vocabulary::of(sorted.map(Observable::quantity));
            found.extend(self.guess(&vocabulary, &[Template::QuadraticEquation]));
        }
        found
    }

    /// `x <= c * i` for an array index `i`, which bounds a sum of bounded elements.
    pub(super) fn scaled_bounds(&mut self, atoms: &[Observable]) -> Vec<TermId> {
        if self.samples.len() <= FEW_SAMPLES {
            return Vec::new();
        }
        let stored =
            constants_of(self.program, |op| matches!(op, Op::Store { .. } | Op::Assign { .. }));
        let factors = stored.range(2..MAX_FACTOR).take(FACTORS).copied().collect_vec();
        let is_index = |var| self.layout.arrays.iter().any(|array| array.indices.contains(&var));
        let (indices, others): (Vec<_>, Vec<_>) =
            atoms.iter().take(COMPARED).partition(|x| x.var.is_some_and(is_index));
        let growing = |x: &Observable, rates: &[i128], is_subject| {
            let mut quantity = Quantity { is_subject, ..x.quantity() };
            quantity.motion.rates = rates.into();
            quantity
        };
        let sums = others.into_iter().map(|x| growing(x, &factors, true));
        let counters = indices.into_iter().take(INDICES).map(|x| growing(x, &[1], false));
        let vocabulary = Vocabulary::of(sums.chain(counters));
        self.guess(&vocabulary, &[Template::Growth])
    }
}

/// A number that only the observables of the same type share.
fn type_number(x: &Observable) -> usize {
    2 * x.ty.bits as usize + usize::from(x.ty.signed)
}
