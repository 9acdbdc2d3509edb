// SPDX-License-Identifier: Apache-2.0
//! Generalisation: a simple formula between the reachable states at a cut and a goal.
//!
//! Given a set of atoms, Cartesian abstraction is tried first. If it is too weak, the reachable
//! states are covered by cubes, each generalised with unsatisfiable cores as in IC3 (Bradley,
//! 2011). Many literals over one variable are replaced by its few possible values.

use std::collections::{BTreeMap, BTreeSet};

use crate::hoare::{HoareChecker, Violation};
use crate::task::Task;
use smt::path::PathFormula;
use smt::term::{SymId, Term, TermId, Terms};

/// The maximum number of cubes (conjunctions of literals) in an interpolant that is built as a
/// disjunction.
const MAX_CUBES: usize = 10;

/// Maximum number of values enumerated for a variable.
pub(crate) const MAX_VALUES: usize = 4;

/// From this many literals over one variable, its values are enumerated instead.
const MANY_LITERALS: usize = 3;

/// An interpolation problem at one cut.
pub(crate) struct CutProblem<'a> {
    /// The path to the cut; `None` if it is infeasible.
    pub(crate) prefix: Option<&'a PathFormula>,
    /// The precondition of `prefix`, the path to the cut.
    pub(crate) before: TermId,
    /// The path from the cut.
    pub(crate) suffix: Option<&'a PathFormula>,
    /// The required postcondition of `suffix`, the path from the cut.
    pub(crate) goal: TermId,
    /// The predicates already tracked at the cut.
    pub(crate) known: BTreeSet<TermId>,
}

impl CutProblem<'_> {
    /// An interpolant built from `atoms`: a formula that holds after the prefix and guarantees the
    /// goal after the suffix. `None` if none is found.
    pub(crate) fn solve(&self, task: &mut Task<'_>, atoms: &[TermId]) -> Option<TermId> {
        let literals: Vec<TermId> = atoms.iter().flat_map(|&a| [a, task.terms.not(a)]).collect();
        let mut facts = task.open(self.prefix).implied(&[self.before], &literals);
        worst_first(task.terms, &mut facts, &self.known);
        let kept = needed(&mut task.open(self.suffix), facts.clone(), self.goal);
        if let Some(kept) = kept {
            let kept = self.by_values(task, kept);
            return Some(task.terms.and_all(&kept));
        }
        self.cubes(task, atoms, &facts)
    }

    /// Replaces many literals about one variable by the values that it can have.
    fn by_values(&self, task: &mut Task<'_>, mut kept: Vec<TermId>) -> Vec<TermId> {
        let Some(prefix) = self.prefix else { return kept };
        for (sym, literals) in by_variable(task.terms, &kept) {
            let value = prefix.value(task.terms, sym);
            let Some(leaves) = constant_leaves(task.terms, value) else { continue };
            if literals.len() < MANY_LITERALS || leaves.len() >= literals.len() {
                continue;
            }
            let var = task.terms.var(sym, 0);
            let equations: Vec<TermId> =
                leaves.into_iter().map(|leaf| task.terms.eq(var, leaf)).collect();
            let values = task.terms.or_all(&equations);
            let mut fewer: Vec<TermId> =
                kept.iter().copied().filter(|l| !literals.contains(l)).collect();
            fewer.push(values);
            if task.open(self.suffix).implies(&fewer, self.goal) {
                kept = fewer;
            }
        }
        kept
    }

    /// An interpolant in the form of a disjunction of cubes over `atoms`, which covers the states
    /// reachable at the cut. `facts` hold in all these states. `None` if no small disjunction is
    /// found.
    fn cubes(&self, task: &mut Task<'_>, atoms: &[TermId], facts: &[TermId]) -> Option<TermId> {
        let mut covered = TermId::FALSE;
        for _ in 0..MAX_CUBES {
            let truth = match task.open(self.prefix).violation(&[self.before], covered, atoms) {
                Violation::None(_) => return Some(covered),
                Violation::Unknown(_) => return None,
                Violation::Found(truth) => truth,
            };
            let mut literals = Vec::with_capacity(atoms.len());
            for (&atom, holds) in atoms.iter().zip(truth) {
                literals.push(if holds { atom } else { task.terms.not(atom) });
            }
            worst_first(task.terms, &mut literals, &self.known);
            // Prefer common facts, so that the cubes share literals.
            literals.sort_by_key(|l| facts.contains(l));
            let all = literals.clone();
            let mut open = task.open(self.suffix);
            let mut kept = needed(&mut open, literals, self.goal)?;
            for (sym, about) in by_variable(open.terms, &kept) {
                // One equation subsumes many inequalities.
                let equation = all.iter().copied().find(|&l| match *open.terms.get(l) {
                    Term::Eq(a, b) => {
                        open.terms.as_var(a) == Some((sym, 0)) && open.terms.as_value(b).is_some()
                    }
                    _ => false,
                });
                if let Some(equation) = equation.filter(|_| about.len() >= MANY_LITERALS) {
                    let mut fewer: Vec<TermId> =
                        kept.iter().copied().filter(|l| !about.contains(l)).collect();
                    fewer.push(equation);
                    if open.implies(&fewer, self.goal) {
                        kept = fewer;
                    }
                }
            }
            let cube = open.terms.and_all(&kept);
            covered = open.terms.or(covered, cube);
        }
        None
    }
}

/// The literals about a single variable, by variable.
fn by_variable(terms: &Terms, literals: &[TermId]) -> BTreeMap<SymId, Vec<TermId>> {
    let mut about: BTreeMap<SymId, Vec<TermId>> = BTreeMap::new();
    for &literal in literals {
        let symbols = terms.symbols(literal);
        if let (Some(&(sym, _)), 1) = (symbols.first(), symbols.len()) {
            about.entry(sym).or_default().push(literal);
        }
    }
    about
}

/// The leaves of an if-then-else tree, if they are a few constants.
fn constant_leaves(terms: &Terms, value: TermId) -> Option<Vec<TermId>> {
    let mut leaves = Vec::new();
    let mut stack = vec![value];
    let mut seen = rustc_hash::FxHashSet::default();
    while let Some(t) = stack.pop() {
        if !seen.insert(t) {
            continue;
        }
        match (terms.as_value(t), terms.get(t)) {
            (Some(_), _) => leaves.push(t),
            (None, &Term::Ite(_, a, b)) => stack.extend([b, a]),
            (None, _) => return None,
        }
        if leaves.len() > MAX_VALUES {
            return None;
        }
    }
    Some(leaves)
}

/// The atom of a literal.
pub(crate) fn atom(terms: &Terms, literal: TermId) -> TermId {
    terms.strip_not(literal).0
}

/// Sorts facts by ascending preference: tracked ones are best, then small ones, then equations.
pub(crate) fn worst_first(terms: &Terms, facts: &mut [TermId], known: &BTreeSet<TermId>) {
    facts.sort_by_cached_key(|&f| {
        let is_known = terms.atoms(f).iter().all(|a| known.contains(a));
        let is_equation = matches!(terms.get(f), Term::Eq(..));
        // Negation does not count towards the size.
        (is_known, std::cmp::Reverse(terms.size(atom(terms, f))), is_equation, f)
    });
}

/// Whether a fact is free of term-level if-then-elses and extracts.
pub(crate) fn is_word_level(terms: &Terms, fact: TermId) -> bool {
    let bit_level = |t: TermId| match *terms.get(t) {
        Term::Ite(_, a, _) => terms.sort(a) != smt::term::Sort::Bool,
        Term::Extract { .. } => true,
        _ => false,
    };
    !terms.subterms(fact).into_iter().any(bit_level)
}

/// A small subset of `facts` that implies `goal` after the block, deleting from the front; `None`
/// if even all of them do not.
pub(crate) fn needed(
    open: &mut HoareChecker<'_>,
    mut facts: Vec<TermId>,
    goal: TermId,
) -> Option<Vec<TermId>> {
    // Try word-level facts alone first, since the solver's core has no preference.
    let word_level: Vec<TermId> =
        facts.iter().copied().filter(|&f| is_word_level(open.terms, f)).collect();
    if word_level.len() < facts.len() && !word_level.is_empty() && open.implies(&word_level, goal) {
        facts = word_level;
    }
    facts = open.core(&facts, goal)?;
    let mut at = 0;
    for _ in 0..open.attempts {
        if at == facts.len() {
            break;
        }
        let mut rest = facts.clone();
        rest.remove(at);
        match open.core(&rest, goal) {
            Some(kept) => {
                // The facts before `at` are necessary and normally stay in the core.
                at = at.min(kept.len());
                facts = kept;
            }
            None => at += 1,
        }
    }
    Some(facts)
}
