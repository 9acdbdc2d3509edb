// SPDX-License-Identifier: Apache-2.0
//! Backwards cut by cut: weakest preconditions of single blocks, replaced at once by what holds there and suffices.
//!
//! At every cut the precondition of the next interpolant over one block is computed without slicing. Its atoms make a simple
//! formula that holds after the whole beginning of the path and suffices for the next interpolant (see
//! [`cover`](super::cover)); if there is none, the precondition itself without superfluous parts is taken. There is no
//! unsatisfiable core of the whole path: on long paths through large blocks, where that core is expensive and constants
//! decide most branches, this is the faster way. (A combination of Newton's preconditions with ideas of IC3; this
//! project's own.)

use crate::cover::Gap;
use crate::engine::{Proposal, Task};
use crate::feasible::Composed;
use crate::polish::fewer_disjuncts;
use crate::slice::Slice;
use crate::unwrap::Cases;
use crate::wp::Backward;
use smt::path::PathFormula;
use smt::term::TermId;

/// More atoms than this are not considered at a cut.
const MAX_ATOMS: usize = 200;

/// Interpolates backwards, one block at a time.
pub(crate) fn interpolate(task: &mut Task<'_>) -> Proposal {
    let cuts = task.path.len() - 1;
    let composed = Composed::new(task.terms, task.path);
    let cases = Cases::new(task);
    let mut interpolants = vec![TermId::FALSE; cuts];
    let mut goal = TermId::FALSE;
    // Cuts that nothing reaches, as far as the builders see, keep false.
    for cut in (0..cuts.min(composed.conditions.len())).rev() {
        let prefix = composed.prefix(task.terms, cut);
        goal = step(task, cut + 1, &prefix, goal, &cases)?;
        interpolants[cut] = goal;
        if goal == TermId::TRUE {
            interpolants[..cut].fill(TermId::TRUE);
            break;
        }
    }
    Ok(interpolants)
}

/// Something that holds after `prefix` and implies `goal` over the block.
fn step(
    task: &mut Task<'_>,
    block: usize,
    prefix: &PathFormula,
    goal: TermId,
    cases: &Cases,
) -> Result<TermId, String> {
    if task.open_block(block).implies(&[], goal) {
        return Ok(TermId::TRUE);
    }
    // The guess that nothing wraps around comes first; what it gives is checked here.
    if !cases.is_empty() {
        for cases in [cases, &cases.without_requirements()] {
            if let Ok(guess) = replaced(task, block, prefix, goal, cases) {
                return Ok(guess);
            }
        }
    }
    replaced(task, block, prefix, goal, &Cases::default())
}

/// The precondition of `goal` over the block, with the cases chosen, or something simpler that holds after `prefix`.
fn replaced(
    task: &mut Task<'_>,
    block: usize,
    prefix: &PathFormula,
    goal: TermId,
    cases: &Cases,
) -> Result<TermId, String> {
    let formula = task.path.formulas[block].as_ref();
    let slice = Slice::uniform(task.path, true);
    let mut backward = Backward::new(task.path, slice, cases, task.solver, &task.attempt);
    let precondition = backward.block(task.terms, block, goal)?;
    let mut atoms = task.terms.atoms(precondition);
    atoms.truncate(MAX_ATOMS);
    let gap = Gap {
        arrival: Some(prefix),
        before: TermId::TRUE,
        departure: formula,
        goal,
        known: task.known(block - 1),
    };
    if let Some(filled) = gap.fill(task, &atoms) {
        return Ok(filled);
    }
    let suffices = cases.is_empty() || task.open(formula).implies(&[precondition], goal);
    let mut open = task.open(Some(prefix));
    let explained = cases.is_empty() || suffices && open.implies(&[], precondition);
    if !explained {
        return Err("the path may wrap around".to_owned());
    }
    Ok(fewer_disjuncts(&mut open, &[], precondition))
}
