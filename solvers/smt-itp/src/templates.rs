// SPDX-License-Identifier: Apache-2.0
//! Candidate facts for the locations of a path: its conditions and their variants, comparisons of
//! live variables, relations between counters, and what holds in sampled states.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use smt::term::{BvBin, BvCmp, Sort, SymId, Term, TermId, Terms, Value};
use smt::{Evaluator, Stmt};

use crate::affine_equalities::equations;
use crate::generalise::atom;
use crate::path_program::{Transition, sample};
use crate::samples::State;
use crate::slice::{Liveness, Reads, Slice};
use crate::task::Task;

/// Maximum number of candidates per location.
const MAX_CANDIDATES: usize = 300;
/// Maximum number of live variables that are compared pairwise.
const MAX_PAIRED: usize = 8;
/// Maximum size of a path condition from which atoms are extracted.
const MAX_CONDITION: usize = 2000;
/// Congruences have moduli up to two to this power.
const MAX_LOW_BITS: u32 = 4;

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
    let (pool, increments) = (pool(task, &everything), increments(task));
    let (mut samples, terms) = (sample(task, transitions), &mut *task.terms);
    let at_location = |(location, live): (u32, BTreeSet<SymId>)| {
        let states = samples.remove(&location).unwrap_or_default();
        let variables = Vec::from_iter(live.iter().copied());
        let mut found = over_variables(terms, &pool, &live);
        if states.len() > 1 {
            found.extend(equations(terms, &variables, &states));
        }
        if variables.len() <= MAX_PAIRED {
            for &variable in &variables {
                found.extend(congruences_and_bounds(terms, variable, &states));
            }
            let growing = increments.iter().filter(|it| live.contains(&it.variable)).collect_vec();
            found.extend(growth_bounds(terms, &growing, &pool));
            let is_loop = |it: &&Transition| it.from == Some(location) && it.to == it.from;
            for transition in transitions.iter().filter(is_loop) {
                found.extend(counter_relations(terms, transition, &variables));
            }
        }
        let mut found = found.into_iter().filter(|&t| t != TermId::TRUE).unique().collect();
        retain_true(terms, &mut found, &states);
        found.truncate(MAX_CANDIDATES);
        (location, found)
    };
    live.into_iter().map(at_location).collect()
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

/// The facts of `pool` that read only `live` variables, and comparisons between these.
fn over_variables(terms: &mut Terms, pool: &[TermId], live: &BTreeSet<SymId>) -> Vec<TermId> {
    let (mut found, mut reads) = (pool.to_vec(), Reads::default());
    found.retain(|&t| reads.of(terms, t).iter().all(|sym| live.contains(sym)));
    found.extend(pairs(terms, live, pool));
    found
}

/// The low bits that a variable has in all states, its least and greatest value, and whether it is a
/// power of two.
fn congruences_and_bounds(terms: &mut Terms, sym: SymId, states: &[State]) -> Vec<TermId> {
    let values = states.iter().filter_map(|state| state.get(&sym)?.as_signed()).collect_vec();
    let (Sort::Bv(width), Some((&least, &greatest))) =
        (terms.symbol_sort(sym), values.iter().minmax().into_option())
    else {
        return Vec::new();
    };
    let (var, [low, high]) =
        (terms.var(sym, 0), [least, greatest].map(|bound| terms.bv(width, bound as u128)));
    let mut facts = vec![terms.bv_cmp(BvCmp::Sle, low, var), terms.bv_cmp(BvCmp::Sle, var, high)];
    // Variables that are doubled or halved.
    if greatest > 0 && values.iter().all(|value| value & value.wrapping_sub(1) == 0) {
        let [zero, one] = [0, 1].map(|constant| terms.bv(width, constant));
        let below = terms.bv_bin(BvBin::Sub, var, one);
        let other_bits = terms.bv_bin(BvBin::And, var, below);
        facts.push(terms.eq(other_bits, zero));
    }
    let common_bits = values.iter().fold(0, |any, value| any | (value ^ least)).trailing_zeros();
    for bits in 1..=common_bits.min(MAX_LOW_BITS).min(width) {
        let mask = terms.bv(width, (1 << bits) - 1);
        let [left, right] = [var, low].map(|t| terms.bv_bin(BvBin::And, t, mask));
        facts.push(terms.eq(left, right));
    }
    facts
}

/// Compares each unchanged variable with the sums and differences of counters that a loop preserves.
fn counter_relations(terms: &mut Terms, body: &Transition, variables: &[SymId]) -> Vec<TermId> {
    let (mut counters, mut unchanged, mut facts) = (Vec::new(), Vec::new(), Vec::new());
    for &sym in variables {
        let Sort::Bv(_) = terms.symbol_sort(sym) else { continue };
        let (before, after) = (terms.var(sym, 0), body.formula.value(terms, sym));
        let step = terms.bv_bin(BvBin::Sub, after, before);
        match terms.as_bv(step) {
            Some(0) => unchanged.push(before),
            Some(_) => counters.push(before),
            None => {}
        }
    }
    for (&x, &y) in counters.iter().cartesian_product(&counters) {
        if x == y || terms.sort(x) != terms.sort(y) {
            continue;
        }
        for op in [BvBin::Add, BvBin::Sub] {
            let sum = terms.bv_bin(op, x, y);
            if body.formula.instantiate(terms, sum) != sum {
                continue;
            }
            for &bound in
                unchanged.iter().filter(|&&v| terms.sort(v) == terms.sort(x)).collect_vec()
            {
                for op in [BvCmp::Sle, BvCmp::Ule] {
                    facts.extend([terms.bv_cmp(op, sum, bound), terms.bv_cmp(op, bound, sum)]);
                }
            }
        }
    }
    facts
}

/// A statement `variable += step`, with a constant step.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Increment {
    variable: SymId,
    step: TermId,
}

fn increments(task: &Task<'_>) -> Vec<Increment> {
    let terms = &*task.terms;
    let of_statement = |(_, _, stmt)| {
        let Stmt::Assign(variable, value) = stmt else { return None };
        let Term::BvBin(BvBin::Add, old, step) = *terms.get(value) else { return None };
        (terms.as_var(old)?.0 == variable && terms.as_bv(step).is_some())
            .then_some(Increment { variable, step })
    };
    task.path.edges().filter_map(of_statement).unique().collect()
}

/// Bounds such as `x <= 100 + 2 * i`, if `pool` has `x <= 100`, `x` grows by 2 and `i` by 1. They show
/// that a variable which grows only in some iterations does not wrap around.
fn growth_bounds(terms: &mut Terms, increments: &[&Increment], pool: &[TermId]) -> Vec<TermId> {
    let mut facts = Vec::new();
    for (growing, counter) in increments.iter().cartesian_product(increments) {
        let [x, i] = [growing, counter].map(|it| terms.var(it.variable, 0));
        if x == i || terms.sort(x) != terms.sort(i) || terms.as_bv(counter.step) != Some(1) {
            continue;
        }
        let upper_bound = |&fact: &TermId| match *terms.get(fact) {
            Term::BvCmp(op, left, bound) if left == x => {
                Some((terms.as_value(bound)?.as_signed()?, op, bound))
            }
            _ => None,
        };
        if let Some((_, op, bound)) = pool.iter().filter_map(upper_bound).max() {
            let growth = terms.bv_bin(BvBin::Mul, i, growing.step);
            let limit = terms.bv_bin(BvBin::Add, growth, bound);
            facts.push(terms.bv_cmp(op, x, limit));
        }
    }
    facts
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

/// The atom, its negation, and comparisons of the same sides by other relations.
fn variants(terms: &mut Terms, atom: TermId) -> Vec<TermId> {
    let mut out = vec![atom, terms.not(atom)];
    // Each nonlinear candidate needs queries of its own.
    if smt_algebra::has_product(terms, atom) {
        return out;
    }
    match *terms.get(atom) {
        Term::IntLe(a, b) => {
            let one = terms.int(1);
            let (more, less) = (terms.int_add(b, one), terms.int_sub(b, one));
            // Not (a <= b) is b + 1 <= a; the boundaries are b and b + 1.
            out.extend([
                terms.int_le(a, more),
                terms.int_le(a, less),
                terms.int_ge(a, b),
                terms.int_gt(a, more),
                terms.eq(a, b),
                terms.eq(a, more),
            ]);
        }
        Term::Eq(a, b) if terms.sort(a) == Sort::Int => {
            out.extend([terms.int_le(a, b), terms.int_ge(a, b)]);
        }
        Term::Eq(a, b) if matches!(terms.sort(a), Sort::Bv(_)) => {
            for op in [BvCmp::Sle, BvCmp::Ule] {
                out.extend([terms.bv_cmp(op, a, b), terms.bv_cmp(op, b, a)]);
            }
        }
        Term::BvCmp(op, a, b) => {
            out.extend([terms.bv_cmp(op, b, a), terms.eq(a, b)]);
            // The boundary of the negation `a > k` is k + 1.
            let width = terms.width(a);
            let one = terms.bv(width, 1);
            let more = terms.bv_bin(BvBin::Add, b, one);
            out.extend([terms.bv_cmp(op, a, more), terms.eq(a, more)]);
            let below = terms.bv_bin(BvBin::Add, a, one);
            out.push(terms.bv_cmp(op, b, below));
        }
        _ => {}
    }
    out
}

/// Comparisons between the live variables, if they are few.
fn pairs(terms: &mut Terms, live: &BTreeSet<SymId>, pool: &[TermId]) -> Vec<TermId> {
    let mut out = Vec::new();
    if live.len() > MAX_PAIRED {
        return out;
    }
    // Use the signedness of the path's conditions.
    let ops: BTreeSet<BvCmp> = pool
        .iter()
        .filter_map(|&t| match *terms.get(atom(terms, t)) {
            Term::BvCmp(op, ..) => Some(op),
            _ => None,
        })
        .collect();
    let live: Vec<SymId> = live.iter().copied().collect();
    for (i, &x) in live.iter().enumerate() {
        for &y in &live[..i] {
            if terms.symbol_sort(x) != terms.symbol_sort(y) {
                continue;
            }
            let (a, b) = (terms.var(x, 0), terms.var(y, 0));
            match terms.symbol_sort(x) {
                Sort::Bool => out.push(terms.iff(a, b)),
                Sort::Array { .. } => {}
                Sort::Int => out.extend([terms.eq(a, b), terms.int_le(a, b), terms.int_le(b, a)]),
                Sort::Bv(_) => {
                    out.push(terms.eq(a, b));
                    for &op in &ops {
                        out.extend([terms.bv_cmp(op, a, b), terms.bv_cmp(op, b, a)]);
                    }
                }
            }
        }
    }
    out
}
