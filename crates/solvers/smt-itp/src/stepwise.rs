// SPDX-License-Identifier: Apache-2.0
//! Stepwise interpolation: weakest preconditions of single blocks, generalised at every cut.
//!
//! Going backwards, the atoms of the next interpolant's precondition are used to build a simple
//! formula that the path prefix implies. Failing that, the pruned precondition is used. This
//! combines Newton-style refinement with IC3-style generalisation. It needs no core of the whole
//! path, and so is faster on long paths whose branches are mostly decided by constants.

use crate::feasibility::ComposedPath;
use crate::generalise::CutProblem;
use crate::simplify::fewer_disjuncts;
use crate::slice::Slice;
use crate::task::{Proposal, Task};
use crate::weakest_pre::WeakestPre;
use itertools::Itertools;
use smt::path::PathFormula;
use smt::term::{SymId, TermId, Terms};

/// Maximum number of atoms per cut.
const MAX_ATOMS: usize = 200;

/// Interpolates backwards, one block at a time.
pub(crate) fn interpolate(task: &mut Task<'_>) -> Result<Proposal, String> {
    let cuts = task.path.len() - 1;
    let composed = ComposedPath::new(task.terms, task.path);
    let mut interpolants = vec![TermId::FALSE; cuts];
    let mut goal = TermId::FALSE;
    // Syntactically unreachable cuts keep `false`.
    for cut in (0..cuts.min(composed.conditions.len())).rev() {
        let prefix = composed.prefix(task.terms, cut);
        goal = step(task, cut + 1, &prefix, goal)?;
        interpolants[cut] = goal;
        if goal == TermId::TRUE {
            interpolants[..cut].fill(TermId::TRUE);
            break;
        }
    }
    Ok(Proposal::Preconditions(interpolants))
}

/// A formula that holds after `prefix` and establishes `goal` after the block.
fn step(
    task: &mut Task<'_>,
    block: usize,
    prefix: &PathFormula,
    goal: TermId,
) -> Result<TermId, String> {
    if task.open_block(block).implies(&[], goal) {
        return Ok(TermId::TRUE);
    }
    // Most blocks have nothing to do with the goal.
    if task.preserves(block, goal) && task.open(Some(prefix)).implies(&[], goal) {
        return Ok(goal);
    }
    replaced(task, block, prefix, goal)
}

/// Replaces each atom that computes with variables whose values the prefix fixes by those values, as
/// in value interpolation (Beyer and Löwe, 2013). Otherwise every further call of a function would
/// add its effect to the atoms.
fn with_values(terms: &mut Terms, prefix: &PathFormula, atoms: Vec<TermId>) -> Vec<TermId> {
    let replace = |atom: TermId| {
        let is_leaf = |&side: &TermId| terms.get(side).children().is_empty();
        if terms.get(atom).children().iter().all(is_leaf) {
            return vec![atom];
        }
        let values = terms.symbols(atom).into_iter().map(|(sym, _)| value_of(terms, prefix, sym));
        values.collect::<Option<_>>().unwrap_or_else(|| vec![atom])
    };
    atoms.into_iter().flat_map(replace).unique().collect()
}

/// The equation between a variable and its value after `prefix`, if that is a constant.
fn value_of(terms: &mut Terms, prefix: &PathFormula, sym: SymId) -> Option<TermId> {
    let (var, value) = (terms.var(sym, 0), prefix.value(terms, sym));
    terms.as_value(value).is_some().then(|| terms.eq(var, value))
}

/// An interpolant before `block`: a formula that holds after `prefix` and guarantees `goal` after
/// the block, derived from the weakest precondition of `goal`.
fn replaced(
    task: &mut Task<'_>,
    block: usize,
    prefix: &PathFormula,
    goal: TermId,
) -> Result<TermId, String> {
    let formula = task.path.formulas[block].as_ref();
    let slice = Slice::uniform(task.path, true);
    let mut backward = WeakestPre::new(task.path, slice, task.solver, &task.attempt);
    let precondition = backward.block(task.terms, block, goal);
    let mut atoms = match precondition {
        Ok(precondition) if task.hints.is_straight() => {
            let atoms = task.terms.atoms(precondition);
            with_values(task.terms, prefix, atoms)
        }
        Ok(precondition) => task.terms.atoms(precondition),
        // The values that the prefix fixes need no quantifier elimination.
        Err(_) => {
            let assigned = Vec::from_iter(prefix.modified());
            assigned.into_iter().filter_map(|sym| value_of(task.terms, prefix, sym)).collect()
        }
    };
    atoms.truncate(MAX_ATOMS);
    let problem = CutProblem {
        prefix: Some(prefix),
        before: TermId::TRUE,
        suffix: formula,
        goal,
        known: task.known(block - 1),
    };
    if let Some(solution) = problem.solve(task, &atoms) {
        return Ok(solution);
    }
    let precondition = precondition?;
    Ok(fewer_disjuncts(&mut task.open(Some(prefix)), &[], precondition))
}
