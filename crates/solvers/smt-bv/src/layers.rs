// SPDX-License-Identifier: Apache-2.0
//! The order of the layers.

use std::rc::Rc;

use smt::solver::{CheckResult, Core, Limits, Model, Solver};
use smt::{TermId, Terms};
use smt_z3::{Z3Config, Z3Solver};
use steps::Steps;

use crate::fragment::{Fragment, Fragments};
use crate::guessing::guess_model;
use crate::instance::{Decision, Effort, Instances, Values};
use crate::translate::Sums;

/// The conflict limit for the incomplete decision procedures of the layered solver.
const FEW_CONFLICTS: i32 = 1_000;
/// The widths to which variables are narrowed in the search for a model of a nonlinear formula.
const NARROW_WIDTHS: [u32; 2] = [3, 8];
/// A larger formula that is nonlinear only by its quotients skips the layers for nonlinear formulas.
/// Each of them would encode it anew, which costs more than its dividers do.
const MAX_QUOTIENT_SIZE: usize = 1_000;
/// The step limit of a query in linear integer arithmetic.
const INTEGER_STEPS: Steps = Steps::mega(300);

/// An incremental solver that is fastest if the first assertion of many queries is the same.
pub struct LayeredSolver {
    assertions: Vec<TermId>,
    /// The number of assertions before each open scope.
    scopes: Vec<usize>,
    fragments: Fragments,
    instances: Instances,
    /// The fallback solver, which holds the same assertions. It allocates nothing before its first
    /// check.
    z3: Z3Solver,
    integers: Z3Solver,
}

impl LayeredSolver {
    /// A solver without assertions. `config` applies to the queries that go to Z3.
    pub fn new(config: &Z3Config) -> Self {
        Self::with_sums(config, Sums::Normalised)
    }

    /// Like [`LayeredSolver::new`], with a choice of the form of sums.
    pub fn with_sums(config: &Z3Config, sums: Sums) -> Self {
        let (assertions, scopes) = Default::default();
        let (fragments, instances) = (Fragments::new(sums), Instances::new(sums));
        let (z3, integers) = (Z3Solver::new(config), Z3Solver::new(&Z3Config::integers()));
        Self { assertions, scopes, fragments, instances, z3, integers }
    }

    /// Decides the conjunction of `formulas`, trying cheap incomplete procedures before full
    /// bit-blasting; `None` if the limits stop it. An unsatisfiable core consists of indices into
    /// `formulas[1..]`.
    fn decide(
        &mut self,
        terms: &mut Terms,
        formulas: &[TermId],
        fragment: Fragment,
        limits: &Limits,
    ) -> Option<Decision> {
        let few = Effort { conflicts: Some(FEW_CONFLICTS), stop: Rc::new(limits.stop_condition()) };
        let cheap = match fragment {
            Fragment::Linear => self.linear(terms, formulas, &few, limits),
            Fragment::Nonlinear => self
                .nonlinear(terms, formulas, &few, limits)
                .or_else(|| self.linear(terms, formulas, &few, limits)),
            Fragment::Floats => guess_model(terms, formulas).map(Decision::Sat),
            Fragment::Full => unreachable!("Z3 decides such formulas"),
        };
        cheap.or_else(|| self.blast(terms, formulas, u64::BITS, &Effort { conflicts: None, ..few }))
    }

    fn blast(
        &mut self,
        terms: &Terms,
        formulas: &[TermId],
        input_bits: u32,
        effort: &Effort,
    ) -> Option<Decision> {
        self.instances.decide(terms, (formulas[0], &formulas[1..]), input_bits, effort)
    }

    fn linear(
        &mut self,
        terms: &mut Terms,
        formulas: &[TermId],
        effort: &Effort,
        limits: &Limits,
    ) -> Option<Decision> {
        let decision = self.blast(terms, formulas, u64::BITS, effort);
        if decision.is_some() || (effort.stop)() {
            return decision;
        }
        let conjunction = terms.and_all(formulas);
        if smt_algebra::has_product(terms, conjunction) {
            return None;
        }
        let relaxed = smt_algebra::in_integers(terms, conjunction)?;
        self.integers.push();
        self.integers.assert(terms, relaxed.formula);
        let decision = match self.integers.check(terms, &[], &limits.at_most(INTEGER_STEPS)) {
            CheckResult::Unsat(_) => Some(whole_core(formulas)),
            CheckResult::Sat(model) => relaxed
                .model_of_bits(terms, &model)
                .and_then(|bits| satisfying(terms, &bits, conjunction)),
            CheckResult::Unknown(_) => None,
        };
        self.integers.pop();
        decision
    }

    fn nonlinear(
        &mut self,
        terms: &mut Terms,
        formulas: &[TermId],
        effort: &Effort,
        limits: &Limits,
    ) -> Option<Decision> {
        let conjunction = terms.and_all(formulas);
        if terms.size(conjunction) > MAX_QUOTIENT_SIZE
            && !smt_algebra::has_product(terms, conjunction)
        {
            return None;
        }
        if let Some(abstracted) = smt_algebra::all_without_products(terms, formulas) {
            let decision = match self.blast(terms, &abstracted, u64::BITS, effort) {
                Some(Decision::Sat(values)) => satisfying(terms, &Model::new(values), conjunction),
                other => other,
            };
            if decision.is_some() {
                return decision;
            }
        }
        let reduced = smt_algebra::by_cases(terms, conjunction, limits);
        if reduced == TermId::FALSE {
            return Some(whole_core(formulas));
        }
        for width in NARROW_WIDTHS {
            if let model @ Some(Decision::Sat(_)) = self.blast(terms, formulas, width, effort) {
                return model;
            }
        }
        let lemmas = smt_algebra::consequences(terms, reduced);
        let strengthened = terms.and_all(&[&lemmas[..], &[reduced]].concat());
        let abstracted = smt_algebra::without_products(terms, strengthened).unwrap_or(strengthened);
        let is_refuted = self.fragments.of(terms, &[abstracted]) < Fragment::Full
            && matches!(
                self.linear(terms, &[abstracted], effort, limits),
                Some(Decision::Unsat(_))
            );
        is_refuted.then(|| whole_core(formulas))
    }
}

fn whole_core(formulas: &[TermId]) -> Decision {
    Decision::Unsat((0..formulas.len() - 1).collect())
}

/// The model of a relaxation, if it satisfies the formula itself.
fn satisfying(terms: &Terms, model: &Model<'_>, formula: TermId) -> Option<Decision> {
    model.holds(terms, formula).filter(|&holds| holds)?;
    let values: Values = model.assignment(terms, &Vec::from_iter(terms.symbols(formula)))?;
    Some(Decision::Sat(values))
}

impl Solver for LayeredSolver {
    fn push(&mut self) {
        self.scopes.push(self.assertions.len());
        self.z3.push();
    }

    fn pop(&mut self) {
        self.assertions.truncate(self.scopes.pop().expect("the caller guarantees an open scope"));
        self.z3.pop();
    }

    fn assert(&mut self, terms: &Terms, formula: TermId) {
        self.assertions.push(formula);
        self.z3.assert(terms, formula);
    }

    fn check<'s>(
        &'s mut self,
        terms: &mut Terms,
        assumptions: &[TermId],
        limits: &Limits,
    ) -> CheckResult<'s> {
        let asserted = if self.assertions.is_empty() { &[TermId::TRUE] } else { &*self.assertions };
        let (formulas, skipped) = ([asserted, assumptions].concat(), asserted.len() - 1);
        match self.fragments.of(terms, &formulas) {
            Fragment::Full => self.z3.check(terms, assumptions, limits),
            fragment => match self.decide(terms, &formulas, fragment, limits) {
                Some(Decision::Sat(values)) => CheckResult::Sat(Model::new(values)),
                Some(Decision::Unsat(core)) => CheckResult::Unsat(Core::new(
                    core.into_iter().filter_map(|at| at.checked_sub(skipped)).collect(),
                )),
                None if limits.interrupted() => CheckResult::Unknown("interrupted".into()),
                None => CheckResult::Unknown("out of steps".into()),
            },
        }
    }
}
