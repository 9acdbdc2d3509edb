// SPDX-License-Identifier: Apache-2.0
//! Abstraction formulas and their entailment order (Beyer, Dangl and Wendler, 2018, section 3.1.1).
//!
//! Entailment of BDDs is cheap but purely propositional; entailment of terms is decided by the
//! solver. An entailment that is not proved is treated as false.

use cpa_core::{Cx, Stop};
use rustc_hash::FxHashMap;
use smt::solver::Limits;
use smt::{Evaluator, Sort, Term, TermId, Terms, Value};

use crate::manager::{Manager, limits};
use crate::model_cache::{ModelCache, Valuation};
use crate::region::RegionId;
use crate::stats::Times;

/// An abstraction formula ψ over the program variables.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Formula {
    /// A Boolean combination of predicates, as a decision diagram.
    Region(RegionId),
    /// An SMT term over the program variables.
    Term(TermId),
}

/// How abstraction formulas are stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Representation {
    /// As decision diagrams.
    #[default]
    Bdd,
    /// As SMT terms.
    Smt,
}

/// The number of cached countermodels.
const SAMPLES: usize = 24;

/// Caches for entailment checks between terms.
#[derive(Default)]
pub(crate) struct Implications {
    known: FxHashMap<(TermId, TermId), bool>,
    /// Countermodels of earlier checks.
    samples: ModelCache<SAMPLES>,
}

impl Implications {
    /// Whether a cached model satisfies `f` but not `g`.
    fn refuted(&mut self, terms: &Terms, f: TermId, g: TermId) -> bool {
        let mut evaluator = Evaluator::new(terms, &[f, g]);
        self.samples.any(|sample| {
            let values = evaluator.run(terms, &mut sample.lookup(terms));
            values.is_some_and(|v| v == [Value::Bool(true), Value::Bool(false)])
        })
    }
}

impl Manager {
    /// The formula that all states satisfy.
    pub fn top(&mut self) -> Formula {
        match self.settings.representation {
            Representation::Bdd => Formula::Region(self.regions.constant(true)),
            Representation::Smt => Formula::Term(Terms::tru()),
        }
    }

    /// Converts the BDD `region` to an abstraction formula in the configured representation.
    pub(crate) fn formula_of_region(&mut self, region: RegionId) -> Formula {
        match self.settings.representation {
            Representation::Bdd => Formula::Region(region),
            Representation::Smt => Formula::Term(self.region_term(region)),
        }
    }

    /// The formula as a term over the program variables.
    pub fn formula_term(&mut self, formula: Formula) -> TermId {
        match formula {
            Formula::Region(region) => self.region_term(region),
            Formula::Term(term) => term,
        }
    }

    /// Whether the formula is the constant false.
    pub(crate) fn is_false(&mut self, formula: Formula) -> bool {
        match formula {
            Formula::Region(region) => region == self.regions.constant(false),
            Formula::Term(term) => term == Terms::fls(),
        }
    }

    /// Conjoins a term over the program variables; a detected contradiction yields the constant
    /// false.
    ///
    /// # Errors
    /// If `cx` stops the run or the BDD library runs out of nodes.
    pub(crate) fn conjoin(
        &mut self,
        cx: &mut Cx,
        formula: Formula,
        term: TermId,
    ) -> Result<Formula, Stop> {
        match formula {
            Formula::Region(region) => {
                let other = self.region_of(term)?;
                Ok(Formula::Region(self.regions.and(region, other)?))
            }
            Formula::Term(old) => {
                let both = self.terms.and(old, term);
                let contradiction = self.implied(cx, both, Terms::fls())?;
                Ok(Formula::Term(if contradiction { Terms::fls() } else { both }))
            }
        }
    }

    /// Whether `f` provably implies `g`.
    ///
    /// # Errors
    /// If `cx` stops the run or the BDD library runs out of nodes.
    pub(crate) fn implies(&mut self, cx: &mut Cx, f: Formula, g: Formula) -> Result<bool, Stop> {
        self.stats.coverage_checks += 1;
        let start = cx.elapsed();
        let answer = match (f, g) {
            (Formula::Region(f), Formula::Region(g)) => {
                self.regions.implies(f, g).map_err(Stop::from)
            }
            (f, g) => {
                let (f, g) = (self.formula_term(f), self.formula_term(g));
                self.implied(cx, f, g)
            }
        };
        Times::add(&mut self.stats.times.coverage, cx, start);
        answer
    }

    /// Whether one term is known to imply another.
    pub(crate) fn implied(&mut self, cx: &mut Cx, f: TermId, g: TermId) -> Result<bool, Stop> {
        if f == g || f == Terms::fls() || g == Terms::tru() {
            return Ok(true);
        }
        if let Some(&known) = self.implications.known.get(&(f, g)) {
            return Ok(known);
        }
        let conjuncts = self.terms.conjuncts(f);
        let holds = self.terms.conjuncts(g).iter().all(|c| conjuncts.contains(c))
            || (!self.implications.refuted(&self.terms, f, g)
                && self.implied_by_solver(cx, f, g)?);
        self.implications.known.insert((f, g), holds);
        Ok(holds)
    }

    fn implied_by_solver(&mut self, cx: &mut Cx, f: TermId, g: TermId) -> Result<bool, Stop> {
        let negated = self.terms.not(g);
        let limits = Limits { steps: self.settings.query_steps, ..limits(cx) };
        let mut sample = None;
        let satisfiable = self.check(cx, &[f, negated], &limits, |terms, model| {
            sample = Some(Valuation::new(terms, model, terms.symbols_of_all(&[f, g])));
        })?;
        if let Some(sample) = sample {
            self.implications.samples.insert(sample);
        }
        Ok(satisfiable == Some(false))
    }

    /// Converts the Boolean `term` to a BDD over its atoms, which are registered as predicates.
    fn region_of(&mut self, term: TermId) -> Result<RegionId, Stop> {
        if let Some(&known) = self.term_regions.get(&term) {
            return Ok(known);
        }
        let boolean = |terms: &Terms, t| terms.sort(t) == Sort::Bool;
        let region = match self.terms.get(term).clone() {
            Term::True => self.regions.constant(true),
            Term::False => self.regions.constant(false),
            Term::Not(inner) => {
                let inner = self.region_of(inner)?;
                self.regions.not(inner)?
            }
            Term::And(parts) => {
                let mut all = self.regions.constant(true);
                for &part in &parts {
                    let part = self.region_of(part)?;
                    all = self.regions.and(all, part)?;
                }
                all
            }
            Term::Or(parts) => {
                let mut any = self.regions.constant(false);
                for &part in &parts {
                    let part = self.region_of(part)?;
                    any = self.regions.or(any, part)?;
                }
                any
            }
            Term::Ite(c, t, e) => {
                let (c, t, e) = (self.region_of(c)?, self.region_of(t)?, self.region_of(e)?);
                self.regions.ite(c, t, e)?
            }
            Term::Eq(a, b) if boolean(&self.terms, a) => {
                let (a, b) = (self.region_of(a)?, self.region_of(b)?);
                let other = self.regions.not(b)?;
                self.regions.ite(a, b, other)?
            }
            _ => {
                let predicate = self.predicates.intern(term);
                self.regions.var(predicate.0)?
            }
        };
        self.term_regions.insert(term, region);
        Ok(region)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use smt::BvCmp;
    use smt::solver::{CheckResult, Solver, Timed};

    use super::*;
    use crate::manager::Settings;
    use crate::region::Library;
    use cfa_smt::Encoding;

    fn manager(representation: Representation) -> Manager {
        let source =
            cfa::Source { name: "empty.c".into(), text: "int main(void) { return 0; }".into() };
        let program = Arc::new(
            cfa_c::load(&[source], &cfa::Options::default()).expect("the program is correct"),
        );
        let mut manager = Manager::new(&program, Encoding::Bitvector, Library::default())
            .expect("bit-vectors are exact");
        manager.configure(Settings { representation, ..Settings::default() });
        manager
    }

    /// x = 1, x <= 5 and x > 5 over one variable.
    fn formulas(manager: &mut Manager) -> [TermId; 3] {
        let symbol = manager.terms.symbol("x", Sort::Bv(8));
        let x = manager.terms.var(symbol, 0);
        let (one, five) = (manager.terms.bv(8, 1), manager.terms.bv(8, 5));
        let equal = manager.terms.eq(x, one);
        let small = manager.terms.bv_cmp(BvCmp::Ule, x, five);
        [equal, small, manager.terms.not(small)]
    }

    #[test]
    fn terms_compare_semantically_and_bdds_propositionally() {
        let mut cx = Cx::unlimited();
        for (representation, semantic) in
            [(Representation::Smt, true), (Representation::Bdd, false)]
        {
            let mut manager = manager(representation);
            let [equal, small, large] = formulas(&mut manager);
            let top = manager.top();
            let equal = manager.conjoin(&mut cx, top, equal).expect("there is no limit");
            let small = manager.conjoin(&mut cx, top, small).expect("there is no limit");
            assert_eq!(manager.implies(&mut cx, equal, small), Ok(semantic));
            // The second check may be answered from the model cache.
            assert_eq!(manager.implies(&mut cx, small, equal), Ok(false));
            assert_eq!(manager.implies(&mut cx, top, equal), Ok(false));
            let none = manager.conjoin(&mut cx, small, large).expect("there is no limit");
            assert!(manager.is_false(none), "syntactic contradictions are seen in both");
            let none = manager.conjoin(&mut cx, equal, large).expect("there is no limit");
            assert_eq!(manager.is_false(none), semantic);
            assert_eq!(manager.implies(&mut cx, none, top), Ok(true));
        }
    }

    struct AlwaysUnknown;

    impl Solver for AlwaysUnknown {
        fn push(&mut self) {}
        fn pop(&mut self) {}
        fn assert(&mut self, _: &Terms, _: TermId) {}
        fn check(&mut self, _: &mut Terms, _: &[TermId], _: &Limits) -> CheckResult<'_> {
            CheckResult::Unknown("stub".into())
        }
    }

    #[test]
    fn unknown_answers_are_treated_conservatively() {
        let mut cx = Cx::unlimited();
        let mut manager = manager(Representation::Smt);
        manager.solver = Timed::new(Box::new(AlwaysUnknown));
        let [equal, small, _] = formulas(&mut manager);
        let (start, path) = (Formula::Term(equal), smt::PathFormula::empty());
        assert_eq!(manager.implies(&mut cx, start, Formula::Term(small)), Ok(false));
        assert_eq!(manager.feasible(&mut cx, start, &path), Ok(true));
        let predicates = [manager.predicates.intern(small)];
        assert_eq!(
            manager.abstraction(&mut cx, start, &path, &predicates),
            Ok(Some(manager.top()))
        );
        assert_eq!(manager.stats.unanswered, 3);
    }
}
