// SPDX-License-Identifier: Apache-2.0
//! A live Z3 solver and the scoped side conditions of its assertions: variable bounds, Ackermann
//! constraints and definitions of assumption literals.

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};
use smt::solver::{Core, Limits};
use smt::{Error, Sort, Term, TermId, Terms};
use steps::Cost;
use z3::ast::{Ast, Bool};
use z3_sys::*;

use crate::config::{Z3Config, Z3Logic};
use crate::context::{Context, Owned, catching, classify, text};
use crate::model::Z3Model;
use crate::resources::ResourceCounter;
use crate::translate::{Translator, cast};

/// A unit of Z3's own count of resources.
const Z3_RESOURCE_COST: Cost = Cost::new(230);
/// A unit of Z3's resource count in a query about floating-point numbers. Z3 5.3 counts little
/// of the work of bit-blasting floating-point circuits.
const Z3_FLOAT_RESOURCE_COST: Cost = Cost::new(1_500);
/// A unit of Z3's resource count in a query with products of integers. Its simplex method then pivots on
/// large rationals, whose size Z3 5.3 does not count.
const Z3_NONLINEAR_RESOURCE_COST: Cost = Cost::new(700);

/// Maximum number of Ackermann constraints per formula.
const MAX_PAIRS: usize = 50_000;
/// The number of proxy definitions for compound assumptions after which none is added to the
/// outermost scope, which is never popped.
const MAX_DEFINITIONS: usize = 2000;
/// Part of the reason that the QF_BV solver gives when it fails to translate a formula to CNF.
pub(crate) const NOT_TRANSLATED: &str = "sat.giveup";

pub(crate) enum Answer {
    Sat(Owned<Z3_model>),
    Unsat(Core),
}

/// A propositional variable that abbreviates a compound assumption.
struct Proxy {
    positive: Bool,
    negative: Bool,
    definition: Bool,
}

/// The side conditions in force, in order of assertion.
#[derive(Default)]
struct Trail {
    /// Terms whose variable bounds are asserted.
    bounded: IndexSet<TermId, FxBuildHasher>,
    /// Terms whose cells are in `cells`.
    reduced: IndexSet<TermId, FxBuildHasher>,
    /// Cells whose pairwise consistency is asserted.
    cells: IndexSet<usize, FxBuildHasher>,
    /// The compound assumptions whose entries in `is_defined` have been set, in order, so that
    /// popping a scope can undo the entries.
    assumed: Vec<TermId>,
    /// The lengths of `bounded`, `reduced`, `cells` and `assumed` at each open scope.
    scopes: Vec<[usize; 4]>,
    /// Compound assumptions seen so far, and whether their proxy's definition is asserted.
    is_defined: FxHashMap<TermId, bool>,
    definitions: usize,
}

pub(crate) struct AssertionStack {
    solver: Owned<Z3_solver>,
    resources: ResourceCounter,
    trail: Trail,
    proxies: FxHashMap<TermId, Proxy>,
    translator: Translator,
}

impl AssertionStack {
    pub(crate) fn new(config: &Z3Config) -> Result<Self, Error> {
        let translator = Translator::new(config)?;
        let solver = new_solver(&translator.context, config)?;
        let resources = translator.context.resource_counter()?;
        Ok(Self {
            solver,
            resources,
            trail: Trail::default(),
            proxies: FxHashMap::default(),
            translator,
        })
    }

    /// Replaces the solver by an empty one in the same context.
    pub(crate) fn clear(&mut self, config: &Z3Config) -> Result<(), Error> {
        self.solver = new_solver(self.context(), config)?;
        self.trail = Trail::default();
        Ok(())
    }

    fn context(&self) -> &Context {
        &self.translator.context
    }

    pub(crate) fn push(&mut self) -> Result<(), Error> {
        let Trail { bounded, reduced, cells, assumed, scopes, .. } = &mut self.trail;
        scopes.push([bounded.len(), reduced.len(), cells.len(), assumed.len()]);
        // SAFETY: the solver is alive.
        unsafe { Z3_solver_push(self.context().raw(), self.solver.raw) };
        self.context().error()
    }

    pub(crate) fn pop(&mut self) -> Result<(), Error> {
        let trail = &mut self.trail;
        let [bounded, reduced, cells, assumed] = trail.scopes.pop().expect("a scope is open");
        trail.bounded.truncate(bounded);
        trail.reduced.truncate(reduced);
        trail.cells.truncate(cells);
        for t in trail.assumed.drain(assumed..) {
            trail.is_defined.remove(&t);
        }
        // SAFETY: the solver is alive and has an open scope.
        unsafe { Z3_solver_pop(self.context().raw(), self.solver.raw, 1) };
        self.context().error()
    }

    fn assert_ast(&self, ast: &Bool) -> Result<(), Error> {
        // SAFETY: the solver and the term are alive.
        unsafe { Z3_solver_assert(self.context().raw(), self.solver.raw, ast.get_z3_ast()) };
        self.context().error()
    }

    pub(crate) fn assert(&mut self, terms: &Terms, formula: TermId) -> Result<(), Error> {
        self.assert_bounds(terms, formula)?;
        self.assert_consistency(terms, formula)?;
        let ast = self.translator.formula(terms, formula)?;
        self.assert_ast(&ast)
    }

    /// Asserts the missing Ackermann constraints for the reads in a formula.
    fn assert_consistency(&mut self, terms: &Terms, formula: TermId) -> Result<(), Error> {
        if !self.translator.config.eliminate_arrays || !terms.has_array(formula) {
            return Ok(());
        }
        self.translator.term(terms, formula)?;
        let (cells, mut pairs) = (&self.translator.cells, 0);
        let skip = |s| !terms.has_array(s) || self.trail.reduced.contains(&s);
        for s in terms.post_order(&[formula], skip) {
            self.trail.reduced.insert(s);
            let Term::Select(array, index) = *terms.get(s) else { continue };
            for &cell in cells.of_read(array, index) {
                let (position, true) = self.trail.cells.insert_full(cell) else { continue };
                let new = &cells.all[cell];
                for old in self.trail.cells[..position].iter().map(|&other| &cells.all[other]) {
                    if old.array == new.array && !terms.never_equal(old.index, new.index) {
                        pairs += 1;
                        if pairs > MAX_PAIRS {
                            return Err(Error::Incomplete("too many array reads".to_owned()));
                        }
                        self.assert_ast(&self.translator.consistency(old, new)?)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Asserts the missing bounds of the bounded variables in a formula.
    fn assert_bounds(&mut self, terms: &Terms, formula: TermId) -> Result<(), Error> {
        if !terms.has_bounded(formula) {
            return Ok(());
        }
        let skip = |s| !terms.has_bounded(s) || self.trail.bounded.contains(&s);
        for s in terms.post_order(&[formula], skip) {
            if let Some(bounds) = self.translator.bounds(terms, s)? {
                self.assert_ast(&bounds)?;
            }
            self.trail.bounded.insert(s);
        }
        Ok(())
    }

    /// The Z3 term for an assumption. A compound formula gets a proxy on its second use, because Z3
    /// otherwise internalises it for every check and forgets the clauses learned about it.
    fn assumption(&mut self, terms: &Terms, a: TermId) -> Result<Bool, Error> {
        self.assert_bounds(terms, a)?;
        self.assert_consistency(terms, a)?;
        let (formula, negated) = terms.strip_not(a);
        let full = self.trail.scopes.is_empty() && self.trail.definitions > MAX_DEFINITIONS;
        let seen = self.trail.is_defined.get(&formula).copied();
        if terms.is_atom(formula) || (full && seen == Some(false)) {
            return self.translator.formula(terms, a);
        }
        if seen != Some(true) {
            self.trail.assumed.push(formula);
            self.trail.is_defined.insert(formula, seen.is_some());
            if seen.is_none() {
                return self.translator.formula(terms, a);
            }
            self.define_proxy(terms, formula)?;
        }
        let proxy = &self.proxies[&formula];
        Ok(if negated { &proxy.negative } else { &proxy.positive }.clone())
    }

    fn define_proxy(&mut self, terms: &Terms, formula: TermId) -> Result<(), Error> {
        if !self.proxies.contains_key(&formula) {
            let ast = self.translator.formula(terms, formula)?;
            let positive: Bool = cast(&self.translator.fresh(c"assumed", Sort::Bool)?);
            let (negative, definition) = catching(|| Ok((positive.not(), positive.iff(ast))))?;
            self.proxies.insert(formula, Proxy { positive, negative, definition });
        }
        self.trail.definitions += 1;
        self.assert_ast(&self.proxies[&formula].definition)
    }

    fn unsat_core(&self) -> Result<Vec<Bool>, Error> {
        let (context, c) = (self.context(), self.context().raw());
        // SAFETY: the solver is alive, and the vector is owned while it is read.
        unsafe {
            let vector = context.own(Z3_solver_get_unsat_core(c, self.solver.raw))?;
            let element = |i| context.wrap(Z3_ast_vector_get(c, vector.raw, i));
            (0..Z3_ast_vector_size(c, vector.raw)).map(element).collect()
        }
    }

    pub(crate) fn check(
        &mut self,
        terms: &Terms,
        assumptions: &[TermId],
        limits: &Limits,
    ) -> Result<Answer, Error> {
        let (mut positions, mut assumed) = (Vec::new(), Vec::new());
        for (i, &a) in assumptions.iter().enumerate().filter(|&(_, &a)| a != TermId::TRUE) {
            if a == TermId::FALSE {
                return Ok(Answer::Unsat(Core::new(vec![i])));
            }
            positions.push(i);
            assumed.push(self.assumption(terms, a)?);
        }
        let (context, c, solver) = (self.context(), self.context().raw(), self.solver.raw);
        let asts: Vec<Z3_ast> = assumed.iter().map(Ast::get_z3_ast).collect();
        // SAFETY: the solver and the assumptions are alive.
        let check =
            || unsafe { Z3_solver_check_assumptions(c, solver, asts.len() as u32, asts.as_ptr()) };
        let unit = if self.translator.has_floats() {
            Z3_FLOAT_RESOURCE_COST
        } else if self.translator.is_nonlinear {
            Z3_NONLINEAR_RESOURCE_COST
        } else {
            Z3_RESOURCE_COST
        };
        match context.metered(&self.resources, unit, limits, check)? {
            // SAFETY: the solver is alive.
            Z3_L_TRUE => unsafe { context.own(Z3_solver_get_model(c, solver)) }.map(Answer::Sat),
            Z3_L_FALSE => {
                let index: FxHashMap<_, _> = asts.iter().zip(&positions).rev().collect();
                let position = |ast: &Bool| index.get(&ast.get_z3_ast()).map(|&&i| i);
                let core: Option<_> = self.unsat_core()?.iter().map(position).collect();
                // If the core has unknown members, fall back to all assumptions.
                Ok(Answer::Unsat(Core::new(core.unwrap_or(positions))))
            }
            // SAFETY: the solver is alive.
            _ => Err(match classify(text(unsafe { Z3_solver_get_reason_unknown(c, solver) })) {
                Error::Solver(why) if !why.contains(NOT_TRANSLATED) => Error::Incomplete(why),
                error => error,
            }),
        }
    }

    pub(crate) fn assignment(&self, model: Owned<Z3_model>) -> Z3Model<'_> {
        Z3Model { translator: &self.translator, model, cells: self.trail.cells.as_slice() }
    }
}

fn new_solver(context: &Context, config: &Z3Config) -> Result<Owned<Z3_solver>, Error> {
    let c = context.raw();
    let extra = config.params.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    // SAFETY: the solver and the parameter set are owned from their creation.
    unsafe {
        let solver = context.own(match config.logic {
            Some(Z3Logic::QfBv) => Z3_mk_solver_for_logic(c, context.symbol("QF_BV")?),
            Some(Z3Logic::QfLia) => Z3_mk_solver_for_logic(c, context.symbol("QF_LIA")?),
            None if config.simple => Z3_mk_simple_solver(c),
            None => Z3_mk_solver(c),
        })?;
        let params = context.own(Z3_mk_params(c))?;
        for (name, value) in [("random_seed", "0"), ("ctrl_c", "false")].into_iter().chain(extra) {
            let name = context.symbol(name)?;
            match (value.parse(), value.parse()) {
                (Ok(flag), _) => Z3_params_set_bool(c, params.raw, name, flag),
                (_, Ok(number)) => Z3_params_set_uint(c, params.raw, name, number),
                _ => Z3_params_set_symbol(c, params.raw, name, context.symbol(value)?),
            }
        }
        Z3_solver_set_params(c, solver.raw, params.raw);
        context.error().map(|()| solver)
    }
}
