// SPDX-License-Identifier: Apache-2.0
//! Boolean and Cartesian predicate abstraction (Graf and Saïdi, 1997; Ball, Podelski and Rajamani,
//! 2001; Wendler, 2010, section 2.2).
//!
//! Boolean abstraction enumerates the valuations of the predicates by All-SAT. Cartesian
//! abstraction computes their backbone, the literals that hold in all models. The combined mode
//! computes the backbone first and enumerates only the remaining predicates. An empty precision
//! yields true without a query.
//!
//! Results are cached by block formula and predicates. Models are cached by path condition and seed
//! later abstractions of the same block, since evaluation is much cheaper than solving.

use std::collections::BTreeSet;

use cpa_core::{Cx, Stop};
use indexmap::IndexSet;
use steps::Steps;

use smt::path::PathFormula;
use smt::solver::{CheckResult, Limits, Solver};
use smt::{Evaluator, SymId, Term, TermId, Terms, Value};

use crate::formula::Formula;
use crate::manager::{Computation, Manager, limits};
use crate::model_cache::Valuation;
use crate::precision::PredId;
use crate::region::RegionId;
use crate::stats::Times;

/// A predicate instantiated at the end of the block. Instances that are equal up to negation share
/// a *slot*.
#[derive(Clone, Copy)]
enum Literal {
    Constant(bool),
    Slot {
        slot: usize,
        negated: bool,
    },
    /// The predicate is ignored because queries about it timed out earlier.
    Hard,
}

/// The truth value of a slot (an instantiated predicate, up to negation) across all models of the
/// block.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SlotValue {
    /// The slot has this truth value in all models, and so is in the backbone.
    Always(bool),
    /// Both values occur.
    Varies,
    /// The solver answered unknown.
    Unknown,
}

/// A predicate is ignored after this many unknown answers to queries about it alone.
const MAX_TIMEOUTS: u32 = 2;

/// The step limit of a nonlinear query whose answer is dispensable. Rewriting refutes such a
/// formula quickly or not at all, and finding a model can take arbitrarily long.
const NONLINEAR_STEPS: Steps = Steps::mega(150);

/// The capacity of each block's model cache.
const MODELS_PER_BLOCK: usize = 4096;

/// The answer to a query for a model.
enum Answer {
    /// A new valuation of the slots was found.
    Model,
    /// There is no model.
    Unsat,
    /// The solver answered unknown.
    Unknown,
}

/// The state of one abstraction computation.
struct AllSatQuery {
    /// Evaluates, under a model, the abstraction formula at the start of the block.
    start: Evaluator,
    /// Evaluates, under a model, the slots: the distinct predicates instantiated at the end of the
    /// block.
    slots: Evaluator,
    /// All instances in the query, the block's formula included.
    instances: Vec<(SymId, u32)>,
    /// The formulas of the slots.
    atoms: Vec<TermId>,
    /// The values of the slots in the models found.
    found: IndexSet<Vec<bool>>,
    max_steps: Option<Steps>,
}

impl AllSatQuery {
    /// Marks a slot in `known` as varying if a model in `found[next..]` contradicts its value.
    /// Returns the number of models found, from which the next call continues.
    fn compare(&self, known: &mut [SlotValue], next: usize) -> usize {
        for values in &self.found[next..] {
            for (known, &value) in known.iter_mut().zip(values) {
                if *known == SlotValue::Always(!value) {
                    *known = SlotValue::Varies;
                }
            }
        }
        self.found.len()
    }

    /// Records the slot values under a model of the path condition. Returns false if the model
    /// violates the start formula or the values are already known.
    fn evaluate(&mut self, terms: &Terms, model: &Valuation) -> bool {
        let mut value = model.lookup(terms);
        let holds = |value: &Value| matches!(value, Value::Bool(true));
        if !self.start.run(terms, &mut value).is_some_and(|values| values.iter().all(holds)) {
            return false;
        }
        let Some(values) = self.slots.run(terms, &mut value) else { return false };
        self.found.insert(values.iter().map(holds).collect())
    }
}

/// For each slot, the numbers of the predicates whose instances equal the slot's formula or its
/// negation.
fn numbers_of_slots(values: &[(u32, TermId)], literals: &[Literal], slots: usize) -> Vec<Vec<u32>> {
    let mut numbers = vec![Vec::new(); slots];
    for (&(number, _), literal) in values.iter().zip(literals) {
        if let Literal::Slot { slot, .. } = literal {
            numbers[*slot].push(number);
        }
    }
    numbers
}

impl Manager {
    /// Whether `path` may be feasible from a state of `formula`; true if the solver answers
    /// unknown.
    ///
    /// # Errors
    /// If `cx` stops the run.
    pub(crate) fn feasible(
        &mut self,
        cx: &mut Cx,
        formula: Formula,
        path: &PathFormula,
    ) -> Result<bool, Stop> {
        let start = self.formula_term(formula);
        let block = self.terms.and(start, path.pc);
        if let Term::False = self.terms.get(block) {
            return Ok(false);
        }
        if let Some(&known) = self.feasible.get(&block) {
            return Ok(known);
        }
        // Refinement decides it from the whole path, where more variables are constants.
        let is_hard = start != Terms::tru() && smt_algebra::has_product(&self.terms, block);
        let limits = if is_hard { limits(cx).at_most(NONLINEAR_STEPS) } else { limits(cx) };
        let answer = self.check(cx, &[path.pc, start], &limits, |_, _| {})?;
        if answer.is_none() {
            self.undecided.insert(block);
        }
        Ok(self.cache_feasibility(block, answer))
    }

    /// Caches a definite answer and returns whether `block` may be feasible.
    pub(crate) fn cache_feasibility(&mut self, block: TermId, answer: Option<bool>) -> bool {
        self.feasible.extend(answer.map(|answer| (block, answer)));
        answer.unwrap_or(true)
    }

    /// The abstract post of `formula` under `path` over `predicates`; `None` if the block is found
    /// infeasible. Unknown solver answers weaken the result.
    ///
    /// # Errors
    /// If `cx` stops the run or the BDD library runs out of nodes.
    pub fn abstraction(
        &mut self,
        cx: &mut Cx,
        formula: Formula,
        path: &PathFormula,
        predicates: &[PredId],
    ) -> Result<Option<Formula>, Stop> {
        self.stats.abstractions += 1;
        if let Term::False = self.terms.get(path.pc) {
            return Ok(None);
        }
        if predicates.is_empty() {
            self.stats.empty_precision += 1;
            return Ok(Some(self.top()));
        }
        let start = self.formula_term(formula);
        let block = self.terms.and(start, path.pc);
        let values: Vec<(u32, TermId)> = predicates
            .iter()
            .map(|&p| {
                let atom = self.predicates.atom(p);
                (p.0, path.instantiate(&mut self.terms, atom))
            })
            .collect();
        let key = (block, values);
        if let Some(&known) = self.abstractions.get(&key) {
            self.stats.cached += 1;
            return Ok(known.map(|region| self.formula_of_region(region)));
        }
        cx.check()?;
        let unanswered = self.stats.unanswered;
        self.solver.push();
        let result = self.compute(cx, (start, path.pc, block), &key.1);
        self.solver.pop();
        let result = result?;
        if result.is_none() {
            self.stats.result_false += 1;
        }
        // A result weakened by a step limit may improve on the next attempt.
        if self.stats.unanswered == unanswered && self.settings.cache {
            self.abstractions.insert(key, result);
        }
        Ok(result.map(|region| self.formula_of_region(region)))
    }

    /// Computes the predicate abstraction of `block`, the conjunction of the formula `start` and
    /// the path condition `pc`. `values` has the number and the instance of each predicate. `None`
    /// if the block is infeasible. The caller must push and pop a solver scope.
    fn compute(
        &mut self,
        cx: &mut Cx,
        (start, pc, block): (TermId, TermId, TermId),
        values: &[(u32, TermId)],
    ) -> Result<Option<RegionId>, Stop> {
        let (literals, slots) = self.literals(values);
        let numbers = numbers_of_slots(values, &literals, slots.len());
        self.solver.assert(&self.terms, pc);
        self.solver.assert(&self.terms, start);
        let mut contained = slots.clone();
        contained.push(block);
        let mut max_steps = self.settings.query_steps;
        if smt_algebra::has_product(&self.terms, start) {
            max_steps = max_steps.map(|max_steps| max_steps.min(NONLINEAR_STEPS));
        }
        let mut query = AllSatQuery {
            max_steps,
            start: Evaluator::new(&self.terms, &[start]),
            slots: Evaluator::new(&self.terms, &slots),
            instances: self.terms.symbols_of_all(&contained).into_iter().collect(),
            atoms: slots,
            found: IndexSet::default(),
        };
        self.reuse_models(pc, &mut query);
        if query.found.is_empty() {
            match self.model(cx, pc, &mut query)? {
                Answer::Model => {}
                Answer::Unsat => return Ok(None),
                Answer::Unknown => return Ok(Some(self.regions.constant(true))),
            }
        }
        let start = cx.elapsed();
        let known = match self.settings.computation {
            Computation::Boolean => vec![SlotValue::Varies; numbers.len()],
            Computation::Cartesian | Computation::Combined => {
                self.backbone(cx, pc, &mut query, &numbers)?
            }
        };
        Times::add(&mut self.stats.times.cartesian, cx, start);
        let mut result = self.regions.constant(true);
        let mut varying = Vec::new();
        for (&(number, _), literal) in values.iter().zip(&literals) {
            // The predicate `false` only forces a feasibility check.
            if self.predicates.atom(PredId(number)) == Terms::fls() {
                continue;
            }
            let value = match *literal {
                Literal::Constant(value) => value,
                Literal::Slot { slot, negated } => match known[slot] {
                    SlotValue::Always(value) => value != negated,
                    SlotValue::Varies => {
                        varying.push((number, slot, negated));
                        continue;
                    }
                    SlotValue::Unknown => continue,
                },
                Literal::Hard => continue,
            };
            result = self.regions.and_literal(result, number, value)?;
        }
        if varying.is_empty() || self.settings.computation == Computation::Cartesian {
            return Ok(Some(result));
        }
        self.stats.enumerations += 1;
        let start = cx.elapsed();
        let enumerated = self.enumerate(cx, pc, &mut query, &varying)?;
        Times::add(&mut self.stats.times.enumeration, cx, start);
        if let Some(region) = enumerated {
            result = self.regions.and(result, region)?;
        }
        Ok(Some(result))
    }

    /// Classifies each instantiated predicate in `values` as constant, too hard, or a possibly
    /// negated slot. Returns these literals and the distinct formulas of the slots.
    fn literals(&self, values: &[(u32, TermId)]) -> (Vec<Literal>, Vec<TermId>) {
        let mut literals = Vec::with_capacity(values.len());
        let mut slots: IndexSet<TermId> = IndexSet::new();
        for &(number, value) in values {
            literals.push(match *self.terms.get(value) {
                _ if self.hard.get(&number).is_some_and(|&times| times >= MAX_TIMEOUTS) => {
                    Literal::Hard
                }
                Term::True => Literal::Constant(true),
                Term::False => Literal::Constant(false),
                Term::Not(atom) => Literal::Slot { slot: slots.insert_full(atom).0, negated: true },
                _ => Literal::Slot { slot: slots.insert_full(value).0, negated: false },
            });
        }
        (literals, slots.into_iter().collect())
    }

    /// Seeds the query with the cached models that satisfy it.
    fn reuse_models(&mut self, pc: TermId, query: &mut AllSatQuery) {
        let Some(cached) = self.models.get(&pc) else { return };
        for model in cached {
            self.stats.recalled += u64::from(query.evaluate(&self.terms, model));
        }
    }

    /// Finds a model of the current assertions and adds its slot values to `query.found`.
    fn model(&mut self, cx: &mut Cx, pc: TermId, query: &mut AllSatQuery) -> Result<Answer, Stop> {
        cx.check()?;
        self.stats.checks += 1;

        let limits = Limits { steps: query.max_steps, ..limits(cx) };
        let model = match self.solver.check(&mut self.terms, &[], &limits) {
            CheckResult::Sat(model) => {
                Valuation::new(&self.terms, &model, query.instances.iter().copied())
            }
            CheckResult::Unsat(_) => return Ok(Answer::Unsat),
            CheckResult::Unknown(_) => {
                cx.check()?;
                self.stats.unanswered += 1;
                return Ok(Answer::Unknown);
            }
        };
        // A model that cannot be evaluated in 128 bits cannot be blocked and would recur forever.
        if !query.evaluate(&self.terms, &model) {
            self.stats.unanswered += 1;
            return Ok(Answer::Unknown);
        }
        self.stats.models += 1;
        let cached = self.models.entry(pc).or_default();
        if self.settings.cache && cached.len() < MODELS_PER_BLOCK {
            cached.push(model);
        }
        Ok(Answer::Model)
    }

    /// Computes the backbone by repeatedly asking for a model that flips some candidate slot. After
    /// an unknown answer the slots are tested individually, so that one hard predicate does not
    /// affect the others.
    fn backbone(
        &mut self,
        cx: &mut Cx,
        pc: TermId,
        query: &mut AllSatQuery,
        numbers: &[Vec<u32>],
    ) -> Result<Vec<SlotValue>, Stop> {
        let mut known: Vec<SlotValue> =
            query.found[0].iter().copied().map(SlotValue::Always).collect();
        let mut next = 1;
        self.solver.push();
        let complete = loop {
            next = query.compare(&mut known, next);
            let mut others = Vec::new();
            for (&atom, known) in query.atoms.iter().zip(&known) {
                if let SlotValue::Always(value) = known {
                    others.push(if *value { self.terms.not(atom) } else { atom });
                }
            }
            if others.is_empty() {
                break Ok(true);
            }
            let differs = self.terms.or_all(&others);
            self.solver.assert(&self.terms, differs);
            match self.model(cx, pc, query) {
                Err(error) => break Err(error),
                Ok(Answer::Model) => {}
                Ok(Answer::Unsat) => break Ok(true),
                Ok(Answer::Unknown) => break Ok(false),
            }
        };
        self.solver.pop();
        if complete? {
            return Ok(known);
        }
        for slot in 0..known.len() {
            let SlotValue::Always(value) = known[slot] else { continue };
            let other = if value { self.terms.not(query.atoms[slot]) } else { query.atoms[slot] };
            self.solver.push();
            self.solver.assert(&self.terms, other);
            let answer = self.model(cx, pc, query);
            self.solver.pop();
            match answer? {
                Answer::Model => next = query.compare(&mut known, next),
                Answer::Unsat => {}
                Answer::Unknown => {
                    known[slot] = SlotValue::Unknown;
                    for &number in &numbers[slot] {
                        *self.hard.entry(number).or_default() += 1;
                    }
                }
            }
        }
        Ok(known)
    }

    /// All-SAT with blocking clauses over the `(predicate, slot, negated)` triples in `varying`;
    /// `None` if the solver answers unknown.
    fn enumerate(
        &mut self,
        cx: &mut Cx,
        pc: TermId,
        query: &mut AllSatQuery,
        varying: &[(u32, usize, bool)],
    ) -> Result<Option<RegionId>, Stop> {
        let slots: BTreeSet<usize> = varying.iter().map(|&(_, slot, _)| slot).collect();
        let mut result = self.regions.constant(false);
        let mut next = 0;
        loop {
            while let Some(values) = query.found.get_index(next) {
                next += 1;
                let mut cube = self.regions.constant(true);
                // From the bottom of the variable order, each literal adds one node.
                for &(number, slot, negated) in varying.iter().rev() {
                    cube = self.regions.and_literal(cube, number, values[slot] != negated)?;
                }
                result = self.regions.or(result, cube)?;
                let mut others = Vec::with_capacity(slots.len());
                for &slot in &slots {
                    let atom = query.atoms[slot];
                    others.push(if values[slot] { self.terms.not(atom) } else { atom });
                }
                let blocking = self.terms.or_all(&others);
                self.solver.assert(&self.terms, blocking);
            }
            match self.model(cx, pc, query)? {
                Answer::Model => {}
                Answer::Unsat => return Ok(Some(result)),
                Answer::Unknown => return Ok(None),
            }
        }
    }
}
