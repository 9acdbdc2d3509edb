// SPDX-License-Identifier: Apache-2.0
//! Universal quantifier elimination by counterexample-guided instantiation (Reynolds et al., 2015).
//!
//! `forall v. F` implies every instance `F[t]`. While the instances so far have a model in which
//! some `v` violates `F`, an instance refuting that model is added; at the end, their conjunction
//! is equivalent to the quantified formula. Terms compared with `v`, and their neighbours, are
//! preferred to model values. Miniscoping is applied first. The number of instances is bounded, so
//! the procedure is incomplete.

use itertools::Itertools;

use smt::solver::{CheckResult, Limits, Solver};
use smt::term::{BvBin, Sort, SymId, Term, TermId, Terms, Value};

/// The default limit on the instances whose conjunction replaces a universal quantifier; larger
/// results make poor predicates.
pub(crate) const MAX_INSTANCES: usize = 10;

/// A quantifier-free equivalent of `forall var. formula`, where `var` ranges within its bounds;
/// `None` if `max_instances` do not suffice.
pub(crate) fn forall(
    terms: &mut Terms,
    solver: &mut dyn Solver,
    var: TermId,
    formula: TermId,
    max_instances: usize,
    limits: &Limits,
) -> Option<TermId> {
    let (sym, index) = terms.as_var(var).expect("only variables are eliminated");
    if !occurs(terms, (sym, index), formula) {
        return Some(formula);
    }
    let conjuncts = terms.conjuncts(formula);
    let mut results = Vec::with_capacity(conjuncts.len());
    for conjunct in conjuncts {
        let disjuncts = terms.disjuncts(conjunct);
        let (inside, outside): (Vec<_>, Vec<_>) =
            disjuncts.into_iter().partition(|&d| occurs(terms, (sym, index), d));
        let body = terms.or_all(&inside);
        let without = if inside.is_empty() {
            TermId::FALSE
        } else {
            instances(terms, solver, (sym, index), body, max_instances, limits)?
        };
        let rest = terms.or_all(&outside);
        results.push(terms.or(without, rest));
    }
    Some(terms.and_all(&results))
}

fn occurs(terms: &Terms, var: (SymId, u32), t: TermId) -> bool {
    terms.symbols(t).contains(&var)
}

fn replace(terms: &mut Terms, var: (SymId, u32), by: TermId, t: TermId) -> TermId {
    terms.substitute(t, &mut |_: &mut Terms, sym, index| ((sym, index) == var).then_some(by))
}

/// Eliminates the quantifier of `forall var. body` by conjoining instances of `body` until they
/// imply it. `None` if `max_instances` do not suffice, the solver gives up, or `var` is an array.
fn instances(
    terms: &mut Terms,
    solver: &mut dyn Solver,
    var: (SymId, u32),
    body: TermId,
    max_instances: usize,
    limits: &Limits,
) -> Option<TermId> {
    if terms.symbol_sort(var.0) == Sort::Bool {
        let (with, without) =
            (replace(terms, var, TermId::TRUE, body), replace(terms, var, TermId::FALSE, body));
        return Some(terms.and(with, without));
    }
    if let Sort::Array { .. } = terms.symbol_sort(var.0) {
        // Arrays have no useful finite instantiation.
        return None;
    }
    let free: Vec<(SymId, u32)> = terms.symbols(body).into_iter().collect();
    let candidates = candidates(terms, var, body);
    let violated = terms.not(body);
    let mut chosen = TermId::TRUE;
    let mut found = None;
    solver.push();
    solver.assert(terms, violated);
    for _ in 0..=max_instances {
        let model = match solver.check(terms, &[], limits) {
            CheckResult::Unsat(_) => {
                found = Some(chosen);
                break;
            }
            CheckResult::Unknown(_) => break,
            CheckResult::Sat(model) => {
                let Some(values) = model.assignment(terms, &free) else { break };
                values
            }
        };
        let witness = model[&var].clone();
        let mut best = None;
        for &t in &candidates {
            let value = terms.eval(t, &mut |sym, index| model[&(sym, index)].clone());
            if !in_bounds(terms, var.0, &value) {
                continue;
            }
            let refuted = terms.eval(body, &mut |sym, index| {
                if (sym, index) == var { value.clone() } else { model[&(sym, index)].clone() }
            }) == Value::Bool(false);
            // Prefer a term that equals the model's witness.
            if refuted && (best.is_none() || value == witness) {
                best = Some(t);
                if value == witness {
                    break;
                }
            }
        }
        let by = best.unwrap_or_else(|| terms.value(witness));
        let instance = instance(terms, var, by, body);
        solver.assert(terms, instance);
        chosen = terms.and(chosen, instance);
        if chosen == TermId::FALSE {
            found = Some(chosen);
            break;
        }
    }
    solver.pop();
    found
}

fn in_bounds(terms: &Terms, sym: SymId, value: &Value) -> bool {
    match (terms.symbol_bounds(sym), value) {
        (Some((lo, hi)), &Value::Int(v)) => lo <= v && v <= hi,
        (Some(_) | None, _) => true,
    }
}

/// The instance for `by`, guarded by the variable's bounds if `by` may exceed them.
fn instance(terms: &mut Terms, var: (SymId, u32), by: TermId, body: TermId) -> TermId {
    let instance = replace(terms, var, by, body);
    let Some((lo, hi)) = terms.symbol_bounds(var.0) else { return instance };
    let within = match *terms.get(by) {
        Term::Int(_) => true,
        Term::Var { sym, .. } => terms.symbol_bounds(sym).is_some_and(|(l, h)| lo <= l && h <= hi),
        _ => false,
    };
    if within {
        return instance;
    }
    let (lo, hi) = (terms.int(lo), terms.int(hi));
    let (above, below) = (terms.int_le(lo, by), terms.int_le(by, hi));
    let inside = terms.and(above, below);
    terms.implies(inside, instance)
}

/// The terms that bound the variable in some atom, with their neighbours, in order of occurrence.
fn candidates(terms: &mut Terms, var: (SymId, u32), body: TermId) -> Vec<TermId> {
    let mut out = Vec::new();
    for atom in terms.atoms(body) {
        let sides = match *terms.get(atom) {
            Term::Eq(a, b) | Term::BvCmp(_, a, b) | Term::IntLe(a, b) => (a, b),
            _ => continue,
        };
        for (mine, other) in [sides, (sides.1, sides.0)] {
            if occurs(terms, var, other) || !occurs(terms, var, mine) {
                continue;
            }
            if let Some(bound) = solve(terms, var, mine, other) {
                out.extend(neighbours(terms, bound));
            }
        }
    }
    if let Some((lo, hi)) = terms.symbol_bounds(var.0) {
        out.extend([terms.int(lo), terms.int(hi)]);
    } else if let Sort::Bv(width) = terms.symbol_sort(var.0) {
        let top = 1u128 << (width - 1);
        out.extend([0, u128::MAX, top, top - 1].map(|bits| terms.bv(width, bits)));
    }
    out.into_iter().unique().collect()
}

/// The bound, its successor and its predecessor.
fn neighbours(terms: &mut Terms, bound: TermId) -> Vec<TermId> {
    match terms.sort(bound) {
        Sort::Bool | Sort::Array { .. } => vec![bound],
        Sort::Int => {
            let (one, minus_one) = (terms.int(1), terms.int(-1));
            vec![bound, terms.int_add(bound, one), terms.int_add(bound, minus_one)]
        }
        Sort::Bv(width) => {
            let one = terms.bv(width, 1);
            vec![bound, terms.bv_bin(BvBin::Add, bound, one), terms.bv_bin(BvBin::Sub, bound, one)]
        }
    }
}

/// Solves `mine = other` for a variable that occurs once in a sum.
fn solve(terms: &mut Terms, var: (SymId, u32), mine: TermId, other: TermId) -> Option<TermId> {
    match terms.get(mine).clone() {
        Term::Var { sym, index } => ((sym, index) == var).then_some(other),
        Term::BvBin(op @ (BvBin::Add | BvBin::Xor | BvBin::Sub), a, b) => {
            let left = occurs(terms, var, a);
            if left && occurs(terms, var, b) {
                return None;
            }
            let (inner, rest) = if left { (a, b) } else { (b, a) };
            let target = match (op, left) {
                (BvBin::Add, _) => terms.bv_bin(BvBin::Sub, other, rest),
                (BvBin::Sub, true) => terms.bv_bin(BvBin::Add, other, rest),
                (BvBin::Sub, false) => terms.bv_bin(BvBin::Sub, rest, other),
                _ => terms.bv_bin(BvBin::Xor, other, rest),
            };
            solve(terms, var, inner, target)
        }
        Term::IntMulConst(k, a) => {
            let target = terms.int_div(other, k);
            solve(terms, var, a, target)
        }
        Term::IntAdd(args) => {
            let (inner, rest): (Vec<TermId>, Vec<TermId>) =
                args.iter().partition(|&&a| occurs(terms, var, a));
            let &[inner] = &inner[..] else { return None };
            let rest = terms.int_sum(&rest);
            let target = terms.int_sub(other, rest);
            solve(terms, var, inner, target)
        }
        _ => None,
    }
}
