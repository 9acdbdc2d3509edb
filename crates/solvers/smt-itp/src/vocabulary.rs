// SPDX-License-Identifier: Apache-2.0
//! Describes the locations of a path program to [`candidates`]: their live variables and sampled states, the
//! conditions of the path, and the steps of its loops.
//!
//! A bit-vector has no sign of its own. So each location has a signed and an unsigned vocabulary.

use std::collections::{BTreeMap, BTreeSet};

use candidates::{Atom, Comparison, Quantity, Template, Test, Vocabulary};
use itertools::Itertools;
use numeric::{CmpOp, IntTy};
use smt::term::{BvBin, BvCmp, Sort, SymId, Term, TermId, Terms, Value};
use smt::{Evaluator, Stmt};
use smt_candidates::guess;

use crate::generalise::atom;
use crate::path_program::{Transition, sample};
use crate::samples::State;
use crate::slice::{Liveness, Reads, Slice};
use crate::task::Task;

/// Maximum number of candidates per location.
const MAX_CANDIDATES: usize = 300;
/// Maximum number of live variables that are compared pairwise.
const MAX_PAIRED: usize = 8;
/// Maximum number of live numbers among which equations are sought.
const MAX_EQUATED: usize = 10;
/// Maximum size of a path condition from which atoms are extracted.
const MAX_CONDITION: usize = 2000;
/// The width of the type that stands for the mathematical integers, and of the widest bit-vector with a type.
const MAX_WIDTH: u32 = 64;

/// Invariants or candidate invariants for each location of a path program.
pub(crate) type Facts = BTreeMap<u32, Vec<TermId>>;

/// The candidates that no sampled execution of the path program refutes.
pub(crate) fn invariant_candidates(task: &mut Task<'_>, transitions: &[Transition]) -> Facts {
    let everything = Slice::uniform(task.path, true);
    let liveness = Liveness::new(task.terms, task.path, &everything);
    let mut live: BTreeMap<u32, BTreeSet<SymId>> = BTreeMap::new();
    for cut in 0..task.path.len() - 1 {
        live.entry(task.location(cut)).or_default().extend(liveness.at_entry(cut + 1));
    }
    let (pool, rates) = (pool(task, &everything), rates(task));
    let (mut samples, terms) = (sample(task, transitions), &mut *task.terms);
    let at_location = |(id, live): (u32, BTreeSet<SymId>)| {
        let states = samples.remove(&id).unwrap_or_default();
        let is_loop = |it: &&Transition| it.from == Some(id) && it.to == it.from;
        let loops = transitions.iter().filter(is_loop).collect();
        let location = Location { live: &live, states: &states, loops, pool: &pool, rates: &rates };
        let found = location.candidates(terms).into_iter().filter(|&t| t != TermId::TRUE);
        let mut found = found.unique().collect();
        retain_true(terms, &mut found, &states);
        found.truncate(MAX_CANDIDATES);
        (id, found)
    };
    live.into_iter().map(at_location).collect()
}

/// What is known about one location of a path program.
struct Location<'a> {
    live: &'a BTreeSet<SymId>,
    states: &'a [State],
    /// The transitions from the location to itself.
    loops: Vec<&'a Transition<'a>>,
    pool: &'a [TermId],
    rates: &'a Rates,
}

impl Location<'_> {
    fn candidates(&self, terms: &mut Terms) -> Vec<TermId> {
        let (mut found, mut reads) = (self.pool.to_vec(), Reads::default());
        found.retain(|&t| reads.of(terms, t).iter().all(|sym| self.live.contains(sym)));
        let views = [true, false].map(|signed| self.vocabulary(terms, signed));
        let signed = &views[0];
        if signed.quantities.len() <= MAX_EQUATED {
            found.extend(guess(terms, signed, &[Template::LinearEquation]));
        }
        if self.live.len() > MAX_PAIRED {
            return found;
        }
        found.extend(self.equivalences(terms));
        found.extend(guess(terms, signed, &[Template::Equality]));
        for view in views.iter().filter(|view| self.is_compared(terms, view)).collect_vec() {
            found.extend(guess(terms, view, &[Template::Order]));
        }
        let sampled = [Template::Range, Template::PowerOfTwo, Template::Congruence];
        if !self.states.is_empty() {
            found.extend(guess(terms, signed, &sampled));
        }
        for mut view in views {
            // A bound on the growth needs a bound to start from.
            view.quantities.iter_mut().for_each(|it| it.is_subject = !it.constants.is_empty());
            found.extend(guess(terms, &view, &[Template::Growth]));
            for body in &self.loops {
                for quantity in &mut view.quantities {
                    quantity.motion.step = step(terms, body, quantity.atom.term);
                }
                found.extend(guess(terms, &view, &[Template::ConservedSum]));
            }
        }
        found
    }

    /// The live numbers, read as `signed` ones or not. Integers are only signed.
    fn vocabulary(&self, terms: &mut Terms, signed: bool) -> Vocabulary<TermId> {
        let quantity = |&sym: &SymId| {
            let term = terms.var(sym, 0);
            let atom = typed(terms, term, signed)?;
            let value = |state: &State| Some(atom.ty.wrap(state.get(&sym)?.as_signed()?));
            let mut quantity = Quantity::new(atom);
            quantity.comparability = Some(atom.ty.bits as usize);
            quantity.samples = self.states.iter().map(value).collect();
            quantity.constants = self.upper_bounds(terms, atom);
            quantity.motion.rates = self.rates.get(&sym).cloned().unwrap_or_default();
            Some(quantity)
        };
        Vocabulary::of(self.live.iter().filter_map(quantity))
    }

    /// The constants `c` for which the pool has `variable <= c`.
    fn upper_bounds(&self, terms: &Terms, variable: Atom<TermId>) -> Vec<i128> {
        let bound = |&fact: &TermId| match *terms.get(fact) {
            Term::BvCmp(op, left, bound)
                if left == variable.term && is_signed(op) == variable.ty.signed =>
            {
                Some(variable.ty.wrap(terms.as_value(bound)?.as_signed()?))
            }
            _ => None,
        };
        self.pool.iter().filter_map(bound).collect()
    }

    /// Whether the path orders any numbers as the `view` reads them.
    fn is_compared(&self, terms: &Terms, view: &Vocabulary<TermId>) -> bool {
        let Some(Quantity { atom: first, .. }) = view.quantities.first() else { return false };
        let has_its_sign = |&fact: &TermId| match *terms.get(atom(terms, fact)) {
            Term::BvCmp(op, ..) => is_signed(op) == first.ty.signed,
            _ => false,
        };
        terms.sort(first.term) == Sort::Int || self.pool.iter().any(has_its_sign)
    }

    /// That two live Boolean variables are equal.
    fn equivalences(&self, terms: &mut Terms) -> Vec<TermId> {
        let mut variables = self.live.iter().map(|&sym| terms.var(sym, 0)).collect_vec();
        variables.retain(|&variable| terms.sort(variable) == Sort::Bool);
        variables.into_iter().array_combinations().map(|[a, b]| terms.iff(a, b)).collect()
    }
}

fn is_signed(op: BvCmp) -> bool {
    matches!(op, BvCmp::Sle | BvCmp::Slt)
}

/// The number `term`, read as a `signed` one or not; `None` if it cannot be read in that way.
fn typed(terms: &Terms, term: TermId, signed: bool) -> Option<Atom<TermId>> {
    let bits = match terms.sort(term) {
        Sort::Bv(width @ ..=MAX_WIDTH) => width,
        Sort::Int if signed => MAX_WIDTH,
        Sort::Bv(_) | Sort::Int | Sort::Bool | Sort::Array { .. } => return None,
    };
    Some(Atom { term, ty: IntTy { bits, signed } })
}

/// The constant that the loop `body` adds to the bit-vector `variable`.
fn step(terms: &mut Terms, body: &Transition, variable: TermId) -> Option<i128> {
    let Sort::Bv(_) = terms.sort(variable) else { return None };
    let after = body.formula.instantiate(terms, variable);
    let step = terms.bv_bin(BvBin::Sub, after, variable);
    terms.as_value(step)?.as_signed()
}

fn retain_true(terms: &Terms, facts: &mut Vec<TermId>, states: &[State]) {
    let mut evaluator = Evaluator::new(terms, facts);
    for state in states {
        let mut value = |sym, _| state.get(&sym).cloned().unwrap_or(terms.default_value(sym));
        let Some(values) = evaluator.run(terms, &mut value) else { continue };
        if values.contains(&Value::Bool(false)) {
            let mut values = values.into_iter();
            facts.retain(|_| values.next() == Some(Value::Bool(true)));
            evaluator = Evaluator::new(terms, facts);
        }
    }
}

/// For each variable, the constants that statements such as `x += 2` add to it.
type Rates = BTreeMap<SymId, Vec<i128>>;

fn rates(task: &Task<'_>) -> Rates {
    let terms = &*task.terms;
    let of_statement = |(_, _, stmt)| {
        let Stmt::Assign(variable, value) = stmt else { return None };
        let Term::BvBin(BvBin::Add, old, step) = *terms.get(value) else { return None };
        let step = terms.as_value(step)?.as_signed()?;
        (terms.as_var(old)?.0 == variable).then_some((variable, step))
    };
    let mut rates = Rates::new();
    for (variable, step) in task.path.edges().filter_map(of_statement).unique() {
        rates.entry(variable).or_default().push(step);
    }
    rates
}

/// The atoms of the slice's conditions and of the tracked predicates, with their variants.
fn pool(task: &mut Task<'_>, slice: &Slice) -> Vec<TermId> {
    let conditions: BTreeSet<TermId> = task
        .path
        .edges()
        .filter(|&(b, e, _)| slice.keeps(b, e))
        .filter_map(|(_, _, stmt)| match stmt {
            Stmt::Assume(cond) => Some(cond),
            Stmt::Skip | Stmt::Assign(..) | Stmt::Havoc(_) => None,
        })
        .collect();
    let conditions = with_block_conditions(task, conditions);
    let known = task.hints.cuts.iter().flat_map(|hint| &hint.known);
    let atoms =
        conditions.iter().chain(known).flat_map(|&t| task.terms.atoms(t)).unique().collect_vec();
    let all = atoms.into_iter().flat_map(|atom| variants(task.terms, atom));
    all.filter(|&t| t != TermId::TRUE && t != TermId::FALSE).unique().collect()
}

/// Extends `conditions` by the input-free atoms of each block's path condition, which are expressed
/// in the values of variables at the block's entry.
fn with_block_conditions(
    task: &mut Task<'_>,
    mut conditions: BTreeSet<TermId>,
) -> BTreeSet<TermId> {
    let path = task.path;
    for formula in path.formulas.iter().flatten().unique_by(|formula| formula.pc) {
        if task.terms.size(formula.pc) > MAX_CONDITION {
            continue;
        }
        let lifted = task.terms.lift_ites(formula.pc, 2);
        for atom in task.terms.atoms(lifted) {
            if task.terms.symbols(atom).iter().all(|&(_, index)| index == 0) {
                conditions.insert(atom);
            }
        }
    }
    conditions
}

/// The condition `atom`, its negation, and comparisons of the same sides by other relations.
fn variants(terms: &mut Terms, atom: TermId) -> Vec<TermId> {
    let test = |left, op, right, signed| {
        let (left, right) = (typed(terms, left, signed)?, typed(terms, right, signed)?);
        Some(Test { comparison: Comparison::new(left, op, right, left.ty), cursor: None })
    };
    let tests = match *terms.get(atom) {
        // Each nonlinear candidate needs queries of its own.
        _ if smt_algebra::has_product(terms, atom) => Vec::new(),
        Term::IntLe(a, b) => vec![test(a, CmpOp::Le, b, true)],
        Term::BvCmp(op, a, b) => vec![test(a, CmpOp::Le, b, is_signed(op))],
        Term::Eq(a, b) => [true, false].map(|signed| test(a, CmpOp::Eq, b, signed)).into(),
        _ => Vec::new(),
    };
    let tests = tests.into_iter().flatten().collect();
    let vocabulary = Vocabulary { conditions: vec![atom], tests, ..Vocabulary::of([]) };
    guess(terms, &vocabulary, &[Template::Condition, Template::Test, Template::Boundary])
}
