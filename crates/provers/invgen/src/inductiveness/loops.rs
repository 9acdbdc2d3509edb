// SPDX-License-Identifier: Apache-2.0
//! Houdini for loop invariants, simultaneously at all cut points.
//!
//! The surviving candidates hold initially and are preserved by every segment, so they hold at
//! every visit of their cut point.

use cpa_core::{Cx, Stop};
use houdini::Refuted;
use itertools::Itertools;
use smt::{TermId, Terms};
use steps::Steps;

use crate::inductiveness::instantiation::Goals;
use crate::inductiveness::nonlinear::unproved;
use crate::inductiveness::{Batch, Candidate, Candidates};
use crate::system::TransitionSystem;

/// The brief and the full step limit of a query.
const QUERY_STEPS: [Steps; 2] = [Steps::mega(250), Steps::giga(2)];

/// How nonlinear arithmetic is decided.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Arithmetic {
    /// Bit-precisely, by the solver.
    Exact,
    /// By the solver, with products, quotients and remainders uninterpreted.
    Uninterpreted,
    /// One claim at a time, by polynomial rewriting.
    Algebraic,
}

impl TransitionSystem {
    /// Adds the mutually inductive candidates to the invariants and drops the others. Multipliers
    /// are expensive to bit-blast, so a nonlinear problem is split: first the linear candidates
    /// with uninterpreted products, then the rest algebraically.
    pub(crate) fn prove(&mut self, cx: &Cx, candidates: &mut Candidates) -> Result<(), Stop> {
        let is_linear =
            |term: &TermId| !smt_algebra::has_product(&self.manager.borrow().terms, *term);
        if candidates.iter().flatten().all(is_linear) && !self.multiplies() {
            return self.houdini(cx, candidates, Arithmetic::Exact);
        }
        let (mut linear, mut nonlinear): (Candidates, Candidates) =
            candidates.iter().map(|list| list.iter().copied().partition(is_linear)).unzip();
        self.houdini(cx, &mut linear, Arithmetic::Uninterpreted)?;
        let result = self.houdini(cx, &mut nonlinear, Arithmetic::Algebraic);
        *candidates = nonlinear.into_iter().zip(linear).map(|(a, b)| [a, b].concat()).collect();
        result
    }

    /// Runs Houdini with one treatment of arithmetic and adds the survivors to the invariants.
    pub(crate) fn houdini(
        &mut self,
        cx: &Cx,
        candidates: &mut Candidates,
        arithmetic: Arithmetic,
    ) -> Result<(), Stop> {
        if let Some(point) = self.cutpoints.number(Vec::new(), self.program.entry) {
            // No segment ends in the initial state, so initiation would go unchecked.
            candidates[point].clear();
        }
        let check = |source, left: &Candidates| {
            let refuted = self.refute(cx, source, left, arithmetic)?;
            Ok::<_, Stop>(Refuted::AtLeast(refuted.into_iter().sorted().collect()))
        };
        let assumes = |source, &(point, _): &Candidate| source == Some(point);
        houdini::keep_inductive(candidates, &self.sources(), assumes, check)?;
        let terms = &mut self.manager.borrow_mut().terms;
        for (invariant, proved) in self.invariants.iter_mut().zip(candidates) {
            let proved = terms.and_all(proved);
            *invariant = terms.and(*invariant, proved);
        }
        Ok(())
    }

    /// Returns some candidates that are not proved at the end of the segment from cut point
    /// `source` (`None` for the program entry), assuming the invariants and candidates at `source`.
    /// Empty only if all are proved.
    fn refute(
        &self,
        cx: &Cx,
        source: Option<usize>,
        candidates: &Candidates,
        arithmetic: Arithmetic,
    ) -> Result<Vec<Candidate>, Stop> {
        let (segments, manager) = (self.segments(source), &mut *self.manager.borrow_mut());
        let goals = Goals::new(manager, segments);
        let assumptions = source.map_or(Vec::new(), |point| {
            let facts = [&[self.invariants[point]], &candidates[point][..]].concat();
            goals.assumptions(manager, facts, candidates)
        });
        let mut batch = Batch { assumptions, claims: Vec::new() };
        let (mut violations, mut ends) = (Vec::new(), Vec::new());
        for (point, path) in segments.first_ends() {
            let negations = goals.negations(&mut manager.terms, &candidates[point], path);
            let any = manager.terms.or_all(&negations);
            violations.push(manager.terms.and(path.pc, any));
            let claims =
                candidates[point].iter().map(|&fact| (point, fact)).zip(negations).collect_vec();
            batch
                .claims
                .extend(claims.iter().map(|&(key, not)| (key, manager.terms.and(path.pc, not))));
            ends.push((path.pc, claims));
        }
        match arithmetic {
            Arithmetic::Exact => {}
            Arithmetic::Uninterpreted => {
                batch.abstract_products(&mut manager.terms);
                violations = batch.negations();
            }
            Arithmetic::Algebraic => {
                let failing = ends.iter().map(|(guard, claims)| {
                    unproved(cx, manager, &[&batch.assumptions[..], &[*guard]].concat(), claims)
                });
                return failing.flatten_ok().collect();
            }
        }
        let any = manager.terms.or_all(&violations);
        batch.escalate(cx, manager, any, QUERY_STEPS)
    }
}

impl Batch<Candidate> {
    /// Replaces products by fresh variables, constrained by some valid lemmas.
    fn abstract_products(&mut self, terms: &mut Terms) {
        let assumed = terms.and_all(&self.assumptions);
        let mut lemmas = smt_algebra::consequences(terms, assumed);
        lemmas.extend(smt_algebra::low_bits_of_products(terms, &self.negations()));
        lemmas.push(assumed);
        let formulas = [vec![terms.and_all(&lemmas)], self.negations()].concat();
        let free = smt_algebra::all_without_products(terms, &formulas).unwrap_or(formulas);
        self.assumptions = vec![free[0]];
        self.claims.iter_mut().zip(&free[1..]).for_each(|(claim, &free)| claim.1 = free);
    }
}
