// SPDX-License-Identifier: Apache-2.0
//! Case splitting with algebraic simplification of each case.
//!
//! A formula is split on the conditions that its polynomials depend on. In each case, polynomials
//! are reduced modulo the equations that hold there, and extensions are distributed over sums that
//! cannot overflow.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;
use smt::polynomial::{Monomial, Polynomial};
use smt::solver::Limits;
use smt::{Sort, Term, TermId, Terms};

use crate::bounds::Bounds;
use crate::elimination::Definitions;
use crate::groebner::Ideal;
use crate::{MAX_SIZE, equation, linearisation};

/// The number of cases of one formula beyond which case splitting gives up.
const MAX_CASES: usize = 64;
/// Sums with at least this many if-then-elses are split.
const MIN_ITES: usize = 4;
/// Maximum number of simplification passes per case.
const MAX_ITERATIONS: usize = 4;

/// Simplifies a formula by case splitting. The result is equivalent, and `false` if every case is
/// refuted. It is the formula itself if `limits` interrupt the work.
pub fn by_cases(terms: &mut Terms, formula: TermId, limits: &Limits) -> TermId {
    cases(terms, formula, limits).map_or(formula, |left| terms.or_all(&left))
}

/// Whether a formula is small and has an equation that is hard to bit-blast.
fn is_hard(terms: &mut Terms, nodes: &[TermId]) -> bool {
    nodes.len() <= MAX_SIZE && nodes.iter().any(|&node| hard(terms, node, MIN_ITES).is_some())
}

/// Splits a formula into unrefuted cases whose disjunction is equivalent to it. `None` if it is
/// easy to bit-blast, has too many cases for `limits`, or is neither split nor refuted.
pub fn cases(terms: &mut Terms, formula: TermId, limits: &Limits) -> Option<Vec<TermId>> {
    let nodes = terms.subterms(formula);
    if !is_hard(terms, &nodes) {
        return None;
    }
    let mut left = Vec::new();
    let mut open = vec![formula];
    let mut cases = 0;
    while let Some(case) = open.pop() {
        cases += 1;
        if cases > MAX_CASES || limits.interrupted() {
            return None;
        }
        let case = simplify_case(terms, case);
        if case == Terms::fls() {
            continue;
        }
        match split(terms, case) {
            Some(parts) => open.extend(parts),
            None => left.push(case),
        }
    }
    (left.len() < cases).then_some(left)
}

/// The atom of a literal, and the truth value that the literal gives it.
fn truth(terms: &Terms, condition: TermId) -> (TermId, TermId) {
    let (condition, negated) = terms.strip_not(condition);
    (condition, terms.bool(!negated))
}

/// The polynomial of an equation that is hard to bit-blast: nonlinear, or a long sum with at least
/// `choices` if-then-elses.
fn hard(terms: &mut Terms, node: TermId, choices: usize) -> Option<Polynomial> {
    let (a, b) = equation(terms, node)?;
    let difference = terms.polynomial_difference(a, b)?;
    // An if-then-else of constants is cheap.
    let is_choice = |monomial: &&Monomial| {
        monomial.iter().any(|&part| match *terms.get(part) {
            Term::Ite(_, yes, no) => terms.as_value(yes).is_none() || terms.as_value(no).is_none(),
            _ => false,
        })
    };
    let long =
        difference.len() >= MIN_ITES && difference.keys().filter(is_choice).count() >= choices;
    (long || difference.degree() > 1).then_some(difference)
}

/// Simplifies each conjunct in the context of the others, up to a fixed point.
fn simplify_case(terms: &mut Terms, formula: TermId) -> TermId {
    let mut formula = formula;
    for _ in 0..MAX_ITERATIONS {
        let apply_bounds = apply_bounds(terms, formula);
        let next = rewritten(terms, apply_bounds);
        if next == formula {
            break;
        }
        formula = next;
    }
    formula
}

/// Rewrites a conjunction to an equivalent one using the bounds that its comparisons imply: moves
/// sign and zero extensions into sums that cannot overflow, and adds implied equations.
fn apply_bounds(terms: &mut Terms, formula: TermId) -> TermId {
    let mut parts = terms.conjuncts(formula);
    let bounds = Bounds::new(terms, &parts);
    let equal = bounds.equal(terms);
    let mut rewriting = CaseRewriter { bounds, ..CaseRewriter::default() };
    for part in &mut parts {
        *part = rewriting.all(terms, *part);
    }
    parts.extend(equal.into_iter().map(|(a, b)| terms.eq(a, b)));
    terms.and_all(&parts)
}

/// The conjunction, rewritten with its literals and equations.
fn rewritten(terms: &mut Terms, formula: TermId) -> TermId {
    let parts = terms.conjuncts(formula);
    let mut known: FxHashMap<TermId, TermId> = FxHashMap::default();
    for &part in &parts {
        if !matches!(terms.get(part), Term::Or(_) | Term::Ite(..)) {
            known.extend([truth(terms, part)]);
        }
    }
    let zeros = linearisation::equations(terms, &parts);
    let nodes = terms.subterms(formula);
    let definitions = linearisation::all_definitions(terms, &zeros, &nodes);
    let ideals =
        zeros.into_iter().map(|(width, zeros)| (width, Ideal::new(width, zeros))).collect();
    let mut rewriting = CaseRewriter { known, ideals, definitions, ..CaseRewriter::default() };
    let simpler: Vec<TermId> = parts.into_iter().map(|part| rewriting.part(terms, part)).collect();
    terms.and_all(&simpler)
}

/// A rewriter under the assumptions of one case.
#[derive(Default)]
struct CaseRewriter {
    /// The truth values of the top-level literals.
    known: FxHashMap<TermId, TermId>,
    /// The ideal of the equations, by width.
    ideals: BTreeMap<u32, Ideal>,
    /// The solved form of the equations, including division identities, by width.
    definitions: BTreeMap<u32, Definitions>,
    bounds: Bounds,
    memo: FxHashMap<TermId, TermId>,
}

impl CaseRewriter {
    /// Rewrites a conjunct. Equations are kept, since they justify the rules, and no literal is
    /// used to rewrite itself.
    fn part(&mut self, terms: &mut Terms, part: TermId) -> TermId {
        if equation(terms, part).is_some() {
            return part;
        }
        match *terms.get(part) {
            Term::Not(atom) => {
                let atom = self.literal(terms, atom);
                terms.not(atom)
            }
            Term::Or(_) | Term::Ite(..) => self.all(terms, part),
            _ => self.literal(terms, part),
        }
    }

    fn literal(&mut self, terms: &mut Terms, atom: TermId) -> TermId {
        let operands = terms.get(atom).children();
        let operands: FxHashMap<TermId, TermId> =
            operands.into_iter().map(|child| (child, self.all(terms, child))).collect();
        let atom = terms.rebuild(atom, |child| operands[&child]);
        self.reduced(terms, atom)
    }

    fn all(&mut self, terms: &mut Terms, t: TermId) -> TermId {
        let order =
            terms.post_order(&[t], |t| self.memo.contains_key(&t) || self.known.contains_key(&t));
        for t in order {
            let new = terms.rebuild(t, |child| self.value(child));
            let new = match self.bounds.extended(terms, new) {
                Some(sum) => sum,
                None => self.reduced(terms, new),
            };
            self.memo.insert(t, new);
        }
        self.value(t)
    }

    fn value(&self, t: TermId) -> TermId {
        self.known.get(&t).or_else(|| self.memo.get(&t)).copied().unwrap_or(t)
    }

    /// An atom with its polynomials reduced, where that makes them simpler.
    fn reduced(&self, terms: &mut Terms, atom: TermId) -> TermId {
        if let Some((a, b)) = equation(terms, atom) {
            let width = terms.width(a);
            let Some(definitions) = self.definitions.get(&width) else { return atom };
            let Some(difference) = terms.polynomial_difference(a, b) else { return atom };
            if definitions.reduce(&difference).is_some_and(|reduced| reduced.is_empty()) {
                return Terms::tru();
            }
            let reduced = self.ideals.get(&width).filter(|ideal| !ideal.is_empty());
            let reduced = reduced.and_then(|ideal| ideal.reduce(&difference));
            return match reduced {
                Some(reduced) if simpler(&reduced, &difference) => terms.is_zero(width, &reduced),
                _ => atom,
            };
        }
        let Term::BvCmp(op, a, b) = *terms.get(atom) else { return atom };
        let (a, b) = (self.number(terms, a), self.number(terms, b));
        terms.bv_cmp(op, a, b)
    }

    /// The bit-vector term `t` reduced modulo the equations of the case, if that lowers its
    /// polynomial degree; otherwise `t`.
    fn number(&self, terms: &mut Terms, t: TermId) -> TermId {
        let width = terms.width(t);
        let Some(ideal) = self.ideals.get(&width).filter(|_| terms.is_arithmetic(t)) else {
            return t;
        };
        let polynomial = terms.polynomial(t);
        match ideal.reduce(&polynomial) {
            Some(reduced) if reduced.degree() < polynomial.degree() => {
                terms.polynomial_term(width, &reduced)
            }
            _ => t,
        }
    }
}

fn simpler(reduced: &Polynomial, before: &Polynomial) -> bool {
    (reduced.degree(), reduced.len()) < (before.degree(), before.len())
}

/// Splits on a condition inside a hard equation, or on a disjunction that contains one.
fn split(terms: &mut Terms, formula: TermId) -> Option<Vec<TermId>> {
    for node in terms.subterms(formula) {
        let Some(polynomial) = hard(terms, node, 1) else { continue };
        let parts: BTreeSet<TermId> = polynomial.keys().flatten().copied().collect();
        let parts: Vec<TermId> = parts.into_iter().collect();
        let choice =
            terms.post_order(&parts, |_| false).into_iter().rev().find_map(|t| {
                match *terms.get(t) {
                    Term::Ite(condition, yes, _) if matches!(terms.sort(yes), Sort::Bv(_)) => {
                        Some(condition)
                    }
                    _ => None,
                }
            });
        if let Some(condition) = choice {
            let not = terms.not(condition);
            return Some([not, condition].map(|case| assume(terms, formula, case)).to_vec());
        }
    }
    let parts = terms.conjuncts(formula);
    for (at, &part) in parts.iter().enumerate() {
        let cases = match *terms.get(part) {
            Term::Or(_) => terms.disjuncts(part),
            Term::Not(inner) if matches!(terms.get(inner), Term::And(_)) => {
                terms.conjuncts(inner).into_iter().map(|case| terms.not(case)).collect()
            }
            _ => continue,
        };
        let nodes = terms.subterms(part);
        if !nodes.into_iter().any(|node| hard(terms, node, 1).is_some()) {
            continue;
        }
        let mut rest = parts.clone();
        rest.remove(at);
        let rest = terms.and_all(&rest);
        return Some(cases.into_iter().map(|case| terms.and(rest, case)).collect());
    }
    None
}

/// The conjunction of `condition` with the corresponding cofactor of `formula`.
fn assume(terms: &mut Terms, formula: TermId, condition: TermId) -> TermId {
    let parts = terms.conjuncts(condition).into_iter().chain([condition]);
    let mut known: FxHashMap<TermId, TermId> = parts.map(|part| truth(terms, part)).collect();
    // The negation of a cube is a separate node and needs its own entry.
    let opposite = terms.not(condition);
    let (opposite, holds) = truth(terms, opposite);
    known.insert(opposite, terms.not(holds));
    let mut rewriting = CaseRewriter { known, ..CaseRewriter::default() };
    let rest = rewriting.all(terms, formula);
    terms.and(rest, condition)
}
