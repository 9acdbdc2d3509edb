// SPDX-License-Identifier: Apache-2.0
//! Heuristic simplification of an inductive sequence.
//!
//! A forward pass strengthens each interpolant to a conjunction of its literals, or else drops
//! disjuncts. A backward pass drops unnecessary conjuncts, tracked predicates last. Each step
//! preserves inductiveness, and the number of solver calls is bounded.

use crate::generalise::{CutProblem, needed, worst_first};
use crate::hoare::HoareChecker;
use crate::task::Task;
use smt::path::PathFormula;
use smt::term::{Term, TermId, Terms};

/// Larger interpolants are not rebuilt from their atoms.
const MAX_ATOMS: usize = 150;

/// Simplifies an inductive sequence.
pub(crate) fn simplify(task: &mut Task<'_>, sequence: &[TermId]) -> Vec<TermId> {
    let mut cuts = sequence.to_vec();
    for i in 0..cuts.len() {
        if task.terms.conjuncts(cuts[i]).into_iter().all(|part| is_literal(task.terms, part)) {
            continue;
        }
        let before = if i == 0 { TermId::TRUE } else { cuts[i - 1] };
        if i > 0 && sequence[i - 1] == sequence[i] && task.preserves(i, before) {
            cuts[i] = before;
            continue;
        }
        let nothing = PathFormula::empty();
        let problem = CutProblem {
            prefix: task.path.formulas[i].as_ref(),
            before,
            suffix: Some(&nothing),
            goal: cuts[i],
            known: task.known(i),
        };
        let atoms = task.terms.atoms(cuts[i]);
        let solution = if atoms.len() > MAX_ATOMS { None } else { problem.solve(task, &atoms) };
        match solution.filter(|&solution| task.terms.atoms(solution).len() <= atoms.len()) {
            Some(solution) => cuts[i] = solution,
            None => {
                let mut open = task.open(problem.prefix);
                cuts[i] = fewer_disjuncts(&mut open, &[before], cuts[i]);
            }
        }
    }
    for i in (0..cuts.len()).rev() {
        let after = cuts.get(i + 1).copied().unwrap_or(TermId::FALSE);
        cuts[i] = fewer_conjuncts(task, i + 1, cuts[i], after);
    }
    cuts
}

fn is_literal(terms: &Terms, t: TermId) -> bool {
    match terms.get(t) {
        Term::And(_) | Term::Or(_) | Term::Ite(..) => false,
        &Term::Not(a) => is_literal(terms, a),
        _ => true,
    }
}

/// Drops disjuncts of the conjuncts of `goal` while it holds after the block.
pub(crate) fn fewer_disjuncts(
    open: &mut HoareChecker<'_>,
    before: &[TermId],
    goal: TermId,
) -> TermId {
    let mut left = open.attempts;
    let mut result = Vec::new();
    for conjunct in open.terms.conjuncts(goal) {
        let Term::Or(args) = open.terms.get(conjunct) else {
            result.push(conjunct);
            continue;
        };
        let mut parts = args.to_vec();
        parts.sort_by_key(|&p| std::cmp::Reverse(open.terms.size(p)));
        let mut at = 0;
        while at < parts.len() && parts.len() > 1 && left > 0 {
            left -= 1;
            let mut rest = parts.clone();
            rest.remove(at);
            let candidate = open.terms.or_all(&rest);
            if open.implies(before, candidate) {
                parts = rest;
            } else {
                at += 1;
            }
        }
        result.push(open.terms.or_all(&parts));
    }
    open.terms.and_all(&result)
}

/// Drops conjuncts of `fact` while it implies `goal` over the block.
fn fewer_conjuncts(task: &mut Task<'_>, block: usize, fact: TermId, goal: TermId) -> TermId {
    if fact == TermId::TRUE || fact == TermId::FALSE || fact == goal && task.preserves(block, goal)
    {
        return fact;
    }
    let mut facts = task.terms.conjuncts(fact);
    let known = task.known(block - 1);
    worst_first(task.terms, &mut facts, &known);
    let mut open = task.open_block(block);
    needed(&mut open, facts, goal).map_or(fact, |kept| open.terms.and_all(&kept))
}
