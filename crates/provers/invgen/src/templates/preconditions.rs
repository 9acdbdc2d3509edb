// SPDX-License-Identifier: Apache-2.0
//! Weakest preconditions (Dijkstra, 1975) of the property over one and two segments.
//!
//! In `while (nondet()) { ... } assert(p);`, the induction hypothesis says nothing about `p`, but
//! the precondition for all inputs does. Inputs are eliminated by Shannon expansion of the atoms
//! that mention them. That is exact for atoms over inputs alone, and otherwise too strong.

use itertools::Itertools;
use smt::{Term, TermId, Terms};

use crate::inductiveness::Candidates;
use crate::system::Segments;
use crate::templates::Templates;
use crate::terms::nontrivial;

/// The maximum number of nested case splits (Shannon expansions) by which inputs are eliminated
/// from a precondition.
const DECISIONS: usize = 6;
/// The maximum number of nodes in an error condition from which preconditions are derived. Larger
/// conditions yield no candidates.
const SIZE: usize = 2000;
const CLAUSE_SIZE: usize = 120;
/// The maximum number of candidates per cut point.
const CANDIDATES: usize = 16;

/// For each cut point, input-free clauses that make the next two segments safe.
pub(crate) fn weakest_preconditions(terms: &mut Terms, steps: &[Segments]) -> Candidates {
    let safe =
        |step: &Segments| step.first_errors().iter().flat_map(|&bad| clauses(terms, bad)).collect();
    let first: Candidates = steps.iter().map(safe).collect();
    let extend = |(step, mut found): (&Segments, Vec<TermId>)| {
        for (point, path) in step.first_ends() {
            for &clause in &first[point] {
                let clause = path.instantiate(terms, clause);
                let violated = terms.not(clause);
                let bad = terms.and(path.pc, violated);
                found.extend(clauses(terms, bad));
            }
        }
        found.into_iter().unique().take(CANDIDATES).collect()
    };
    steps.iter().zip(first.clone()).map(extend).collect()
}

/// The conjuncts of a condition that excludes `bad` for all inputs.
fn clauses(terms: &mut Terms, bad: TermId) -> Vec<TermId> {
    if terms.size(bad) > SIZE {
        return Vec::new();
    }
    let good = terms.not(bad);
    let good = for_all_inputs(terms, good, DECISIONS);

    nontrivial(
        terms.conjuncts(good).into_iter().filter(|&clause| terms.size(clause) <= CLAUSE_SIZE),
    )
}

/// An input-free formula that implies `t`, using at most `decisions` nested expansions.
fn for_all_inputs(terms: &mut Terms, t: TermId, decisions: usize) -> TermId {
    let has_input = |t: TermId| terms.symbols(t).into_iter().any(|(_, instance)| instance > 0);
    let open: Vec<TermId> = terms.atoms(t).into_iter().filter(|&atom| has_input(atom)).collect();
    // Atoms can be nested in conditionals, so expand the smallest.
    let Some(atom) = open.into_iter().min_by_key(|&atom| terms.size(atom)) else { return t };
    if decisions == 0 {
        return Terms::fls();
    }
    let both = [Terms::tru(), Terms::fls()].map(|truth| {
        let decided = terms.replace(t, atom, truth);
        for_all_inputs(terms, decided, decisions - 1)
    });
    terms.and_all(&both)
}

/// Drops the disjuncts that read memory at a variable address, since they are rarely invariant.
fn drop_indexed_reads(terms: &mut Terms, t: TermId) -> TermId {
    let mut disjuncts = terms.disjuncts(t);
    disjuncts
        .retain(|&part| terms.reads(part).into_iter().all(|(_, at)| terms.symbols(at).is_empty()));
    terms.or_all(&disjuncts)
}

/// Constant relaxation (Furia and Meyer, *Inferring Loop Invariants Using Postconditions*, 2010):
/// from "`i < n` or `P(n)`", proposes `P(i)`.
fn relax_constants(terms: &mut Terms, condition: TermId) -> Vec<TermId> {
    let disjuncts = terms.disjuncts(condition);
    let mut relaxed = Vec::new();
    for (at, &guard) in disjuncts.iter().enumerate() {
        let atom = terms.not(guard);
        let compared = [guard, atom].into_iter().find_map(|atom| match *terms.get(atom) {
            Term::BvCmp(_, left, right) | Term::Eq(left, right) => Some((left, right)),
            _ => None,
        });
        let are_variables = |&(left, right): &(TermId, TermId)| {
            [left, right].iter().all(|&x| terms.as_var(x).is_some())
        };
        let Some((left, right)) = compared.filter(are_variables) else { continue };
        let others = disjuncts.iter().enumerate().filter(|other| other.0 != at);
        let rest: Vec<TermId> = others.map(|other| *other.1).collect();
        let rest = terms.or_all(&rest);
        for (from, to) in [(left, right), (right, left)] {
            let candidate = terms.replace(rest, from, to);
            if candidate != rest && ![Terms::tru(), Terms::fls()].contains(&candidate) {
                relaxed.push(candidate);
            }
        }
    }
    relaxed
}

impl Templates<'_> {
    /// Candidate invariants from weakest `preconditions`: those that mention only usable variables,
    /// without reads at variable addresses, and their constant relaxations (`P(i)` from "`i < n` or
    /// `P(n)`").
    pub(super) fn relaxed_preconditions(&mut self, preconditions: &[TermId]) -> Vec<TermId> {
        let mut found = preconditions.to_vec();
        found.retain(|&fact| self.can_express(fact, Self::is_usable));
        let terms = &mut self.manager.terms;
        let found = nontrivial(found.into_iter().map(|fact| drop_indexed_reads(terms, fact)));
        found
            .iter()
            .copied()
            .chain(found.iter().flat_map(|&fact| relax_constants(terms, fact)))
            .collect()
    }
}
