// SPDX-License-Identifier: Apache-2.0
//! What excludes that the next two segments go wrong, whatever their inputs are: weakest preconditions of the property.
//!
//! A loop may be left at any time by an input, "`while (nondet()) { ... } assert(c == t - h);`", and then no iteration that
//! goes on tells that the assertion held before it. Dijkstra's precondition of the way to the assertion (*Guarded Commands*,
//! 1975) does, for both values of the input. Compare the lifting of counterexamples to induction in Chockler et al.,
//! *Incremental Formal Verification of Hardware* (FMCAD 2011).
//!
//! Inputs are eliminated by taking every condition that depends on them both ways. That is exact if the conditions are about
//! inputs alone, and too strong otherwise, which the proof of a candidate finds out.

use itertools::Itertools;
use smt::{Term, TermId, Terms};

use crate::houdini::Candidates;
use crate::system::Segments;
use crate::templates::Templates;
use crate::terms::nontrivial;

/// How many conditions on inputs are taken both ways.
const DECISIONS: usize = 6;
/// The greatest number of nodes of a formula whose inputs are eliminated, and of a candidate.
const SIZE: usize = 2000;
const CLAUSE_SIZE: usize = 120;
/// How many candidates a cut point gets.
const CANDIDATES: usize = 16;

/// For each cut point, conditions without inputs under which no violation comes in the first segment, or in the second.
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

/// What excludes `bad` whatever the inputs are, in parts that may hold alone.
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

/// A formula over the state that implies `t` for all inputs, with at most `decisions` conditions taken both ways.
fn for_all_inputs(terms: &mut Terms, t: TermId, decisions: usize) -> TermId {
    let has_input = |t: TermId| terms.symbols(t).into_iter().any(|(_, instance)| instance > 0);
    let open: Vec<TermId> = terms.atoms(t).into_iter().filter(|&atom| has_input(atom)).collect();
    // An atom may have others in it, in the conditions of its parts.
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

/// The disjuncts that read memory at fixed addresses only. What is said of a single element of an array, or of one node of a
/// list, seldom stays true: of "`while (*p) p++;` leaves `p <= end`" the second part is left.
fn drop_indexed_reads(terms: &mut Terms, t: TermId) -> TermId {
    let mut disjuncts = terms.disjuncts(t);
    disjuncts
        .retain(|&part| terms.reads(part).into_iter().all(|(_, at)| terms.symbols(at).is_empty()));
    terms.or_all(&disjuncts)
}

/// What a condition "unless i < n, P(n)" says of an earlier iteration: P(i), and the same the other way round. Where the loop
/// ends the two are equal. "Constant relaxation" of Furia, Meyer, *Inferring Loop Invariants Using Postconditions* (2010).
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
    /// The preconditions that are about the state and hold in all samples.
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
