// SPDX-License-Identifier: Apache-2.0
//! Value interpolation (Beyer and Löwe, 2013) over large blocks: the interpolant at a cut lists the
//! valuations that the path prefix gives to the *control variables*, to which only constants are
//! assigned.
//!
//! This is a strongest postcondition, which needs one query for each valuation. The other engines
//! work backwards, and need several queries for each branch of a block that leads to the target. In
//! a state machine, those branches are many, and most start in states that are not reachable.

use itertools::Itertools;
use rustc_hash::FxHashSet;
use smt::{PathFormula, SymId, Term, TermId, Terms};

use crate::hoare::Violation;
use crate::slice::{Liveness, Slice};
use crate::task::{Proposal, Task};

/// The number of nodes from which a block is large.
const LARGE_BLOCK: u32 = 500;
/// The most valuations at one cut.
const MAX_VALUATIONS: usize = 64;

/// Whether the path has a large block and writes no memory, so that this engine should be first.
pub(crate) fn suits(task: &Task<'_>) -> bool {
    task.path.memory.is_empty() && task.path.query.blocks.iter().any(|it| it.nodes >= LARGE_BLOCK)
}

/// Proposes the valuations of the live control variables at each cut. The path may be feasible.
pub(crate) fn interpolate(task: &mut Task<'_>) -> Result<Proposal, String> {
    let liveness = Liveness::new(task.terms, task.path, &Slice::uniform(task.path, true));
    let (mut cuts, mut before, mut control) = (Vec::new(), TermId::TRUE, Vec::new());
    let last = task.path.len() - 1;
    for (block, formula) in task.path.formulas[..last].iter().enumerate() {
        before = match formula {
            Some(formula) if before != TermId::FALSE => {
                let mut live = liveness.at_entry(block + 1);
                live.retain(|&sym| is_control(task.terms, formula, sym, &control));
                control = live;
                valuations(task, block, before, &control)?
            }
            Some(_) | None => TermId::FALSE,
        };
        cuts.push(before);
    }
    if !task.open_block(last).implies(&[before], TermId::FALSE) {
        return Err("the values of control variables do not refute the path".into());
    }
    Ok(Proposal::Values(cuts))
}

/// Whether a block leaves in `sym` a constant, or the value that one of the variables `control` had
/// at its start.
fn is_control(terms: &mut Terms, block: &PathFormula, sym: SymId, control: &[SymId]) -> bool {
    let (mut open, mut seen) = (vec![block.value(terms, sym)], FxHashSet::default());
    while let Some(term) = open.pop() {
        match *terms.get(term) {
            _ if !seen.insert(term) => {}
            Term::Bv { .. } | Term::Int(_) => {}
            Term::Var { sym, index: 0 } if control.contains(&sym) => {}
            Term::Ite(_, yes, no) => open.extend([yes, no]),
            _ => return false,
        }
    }
    true
}

/// The disjunction of the valuations of `variables` after a block that starts in `before`.
fn valuations(
    task: &mut Task<'_>,
    block: usize,
    before: TermId,
    variables: &[SymId],
) -> Result<TermId, String> {
    let (mut checker, mut cubes) = (task.open_block(block), Vec::new());
    while cubes.len() <= MAX_VALUATIONS {
        let covered = checker.terms.or_all(&cubes);
        match checker.counterexample(&[before], covered, variables) {
            Violation::None(_) => return Ok(covered),
            Violation::Unknown(why) => return Err(why),
            Violation::Found(values) => {
                let terms = &mut *checker.terms;
                let equation = |(&sym, value)| {
                    let (var, value) = (terms.var(sym, 0), terms.value(value));
                    terms.eq(var, value)
                };
                let equations = variables.iter().zip(values).map(equation).collect_vec();
                cubes.push(terms.and_all(&equations));
            }
        }
    }
    Err("the control variables have too many valuations".into())
}
