// SPDX-License-Identifier: Apache-2.0
//! Invariant templates, instantiated at one cut point and filtered by its samples.

mod arrays;
mod conditions;
pub(crate) mod preconditions;
mod scalars;

use cfa::liveness::Current;
use cfa::{Program, VarId};
use cpa_predicate::Manager;
use smt::{Sort, TermId, Value};

use crate::cutpoints::Cutpoint;
use crate::memory::address::Base;
use crate::memory::layout::Layout;
use crate::observable::Observable;
use crate::sampling::loops::Sample;
use crate::syntax::{has_polynomials, ranked_variables};
use crate::terms::{INDEX, INDEX_TY, index_symbol, nontrivial, number};

/// A weaker candidate to try if another one fails.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Fallback {
    pub(crate) replaces: TermId,
    pub(crate) candidate: TermId,
}

/// Instantiates templates at one cut point.
pub(crate) struct Templates<'a> {
    pub(crate) manager: &'a mut Manager,
    pub(crate) program: &'a Program,
    /// The cells and arrays that candidates may mention.
    pub(crate) layout: &'a Layout,
    pub(crate) samples: &'a [Sample],
    pub(crate) point: &'a Cutpoint,
    pub(crate) current: &'a Current,
    /// Fallbacks for the candidates generated so far.
    pub(crate) fallbacks: Vec<Fallback>,
}

impl Templates<'_> {
    /// The unconditional candidates of all templates.
    pub(crate) fn instantiate(&mut self, preconditions: &[TermId]) -> Vec<TermId> {
        let atoms = self.atoms();
        let mut facts = self.branch_conditions();
        if has_polynomials(self.manager) {
            facts.extend(self.definitions());
            facts.extend(self.powers_of_two(&atoms));
        }
        facts.extend(self.copies());
        facts.extend(self.relaxed_preconditions(preconditions));
        facts.retain(|&fact| self.fits_samples(fact));
        facts.extend(self.comparisons(&atoms));
        facts.extend(self.equations(&atoms));
        facts.extend(self.scaled_bounds(&atoms));
        facts.extend(self.quantified());
        nontrivial(facts)
    }

    pub(crate) fn in_scope(&self, var: VarId) -> bool {
        self.point.sees(self.program, var, |_| true)
    }

    /// Whether `var` is an integer source variable in scope.
    fn is_usable(&self, var: VarId) -> bool {
        let data = self.program.var(var);
        self.in_scope(var) && !data.temporary && data.float.is_none()
    }

    fn is_array_base(&self, var: VarId) -> bool {
        self.layout.arrays.iter().any(|array| array.base == Base::Pointer(var))
    }

    /// Whether `var` is in scope and not dead. Only such variables are worth a quantified
    /// candidate.
    fn is_live(&self, var: VarId) -> bool {
        let exempt = self.program.var(var).temporary || self.is_array_base(var);
        self.point.sees(self.program, var, |node| exempt || self.current.contains(node, var))
    }

    /// Whether all program variables in `fact` pass `admit`, and its only other symbols are the
    /// quantified index and memory arrays. Memory is allowed only if the layout is not empty.
    pub(crate) fn can_express(&mut self, fact: TermId, admit: fn(&Self, VarId) -> bool) -> bool {
        let k = index_symbol(&mut self.manager.terms);
        let Manager { terms, encoder, .. } = &*self.manager;
        let admissible = |(symbol, _)| match encoder.variable(symbol) {
            Some(var) => admit(self, var),
            None => symbol == k || matches!(terms.symbol_sort(symbol), Sort::Array { .. }),
        };
        (*self.layout != Layout::default() || !terms.has_array(fact))
            && terms.symbols(fact).into_iter().all(admissible)
    }

    fn variable(&mut self, var: VarId) -> Observable {
        let values = self.samples.iter().map(|sample| sample.vars.get(&var).copied()).collect();
        Observable { values, ..Observable::of_var(self.manager, var) }
    }

    /// A constant of the index type.
    fn constant(&mut self, value: i128) -> Observable {
        let term = number(&mut self.manager.terms, value, INDEX);
        Observable::new(term, INDEX_TY, self.samples.iter().map(|_| Some(value)))
    }

    /// The layout's memory cells, with their sampled values, whose base is a declared object or a
    /// pointer variable that passes `admit`.
    fn cells(&mut self, admit: fn(&Self, VarId) -> bool) -> Vec<Observable> {
        let mut cells = Vec::new();
        for (at, cell) in self.layout.cells.iter().enumerate() {
            if cell.base.is_in_scope(&|var| admit(self, var)) {
                let values = self.samples.iter().map(|sample| sample.cells[at]);
                cells.push(Observable::new(cell.term(self.manager), cell.ty, values));
            }
        }
        cells
    }

    /// The cells and variables in scope, the most relevant of each first.
    pub(crate) fn atoms(&mut self) -> Vec<Observable> {
        let (mut atoms, mut vars) = (self.cells(Self::in_scope), ranked_variables(self.program));
        vars.retain(|&var| self.is_usable(var));
        atoms.extend(vars.into_iter().map(|var| self.variable(var)));
        atoms
    }

    /// Whether `fact` holds in a sample, or mentions something that the sample lacks.
    fn holds(&self, fact: TermId, sample: &Sample) -> bool {
        let Manager { terms, encoder, .. } = &*self.manager;
        let mut known = true;
        let sampled =
            |var| Some(encoder.model_value(*sample.vars.get(&var)?, self.program.var(var).ty));
        let value = terms.try_eval(fact, &mut |symbol, _| {
            let value = encoder.variable(symbol).and_then(sampled);
            known &= value.is_some();
            value.unwrap_or_else(|| terms.default_value(symbol))
        });
        !known || value == Some(Value::Bool(true))
    }

    fn fits_samples(&self, fact: TermId) -> bool {
        self.samples.iter().all(|sample| self.holds(fact, sample))
    }
}
