// SPDX-License-Identifier: Apache-2.0
//! Terms paired with their sampled values.

use candidates::{Atom, Quantity, Template, Vocabulary};
use cfa::VarId;
use cfa::ir::{CmpOp, IntTy};
use cpa_predicate::Manager;
use smt::{TermId, Terms};

use crate::terms::{compare, resize, variable};

/// An integer quantity that candidate invariants can mention, such as a variable or an array
/// element: its SMT term and its value in each sampled state.
#[derive(Clone)]
pub(crate) struct Observable {
    pub(crate) term: TermId,
    pub(crate) ty: IntTy,
    /// The program variable, if the term is one.
    pub(crate) var: Option<VarId>,
    /// The value in each sample, where it is defined.
    pub(crate) values: Vec<Option<i128>>,
}

impl Observable {
    pub(crate) fn new(term: TermId, ty: IntTy, values: impl Iterator<Item = Option<i128>>) -> Self {
        Self { term, ty, var: None, values: values.collect() }
    }

    /// A program variable without samples.
    pub(crate) fn of_var(manager: &mut Manager, var: VarId) -> Self {
        let ty = manager.encoder.program().var(var).ty;
        Self { term: variable(manager, var), ty, var: Some(var), values: Vec::new() }
    }

    /// The values that are defined.
    pub(crate) fn known(&self) -> impl Iterator<Item = i128> {
        self.values.iter().flatten().copied()
    }

    /// Whether every sample defines a value.
    pub(crate) fn is_total(&self) -> bool {
        !self.values.contains(&None)
    }

    /// The pairs of values in the samples that define both.
    pub(crate) fn pairs(&self, other: &Self) -> Vec<(i128, i128)> {
        self.values.iter().zip(&other.values).filter_map(|(a, b)| a.zip(*b)).collect()
    }

    /// This quantity restricted to the samples with the given indices.
    pub(crate) fn select(&self, samples: impl Iterator<Item = usize>) -> Self {
        Self { values: samples.map(|at| self.values[at]).collect(), ..*self }
    }

    /// The term extended or truncated to `width` bits.
    pub(crate) fn resized(&self, terms: &mut Terms, width: u32) -> TermId {
        resize(terms, self.term, self.ty, width)
    }

    /// The comparison `self op constant`.
    pub(crate) fn compare(&self, manager: &mut Manager, op: CmpOp, constant: i128) -> TermId {
        let constant = manager.encoder.constant(&mut manager.terms, constant, self.ty);
        compare(manager, op, self.ty, self.term, constant)
    }

    /// The comparison `self >= bound`.
    pub(crate) fn at_least(&self, manager: &mut Manager, bound: i128) -> TermId {
        let bound = manager.encoder.constant(&mut manager.terms, bound, self.ty);
        compare(manager, CmpOp::Le, self.ty, bound, self.term)
    }

    pub(crate) fn atom(&self) -> Atom<TermId> {
        Atom { term: self.term, ty: self.ty }
    }

    /// This observable as a subject of templates.
    pub(crate) fn quantity(&self) -> Quantity<TermId> {
        Quantity { samples: self.values.clone(), ..Quantity::new(self.atom()) }
    }

    /// The instances of the `templates` for this observable and `other`.
    pub(crate) fn relations(
        &self,
        terms: &mut Terms,
        other: &Self,
        templates: &[Template],
    ) -> Vec<TermId> {
        smt_candidates::guess(terms, &Vocabulary::of([self, other].map(Self::quantity)), templates)
    }
}
