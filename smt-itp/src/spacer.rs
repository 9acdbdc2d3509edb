// SPDX-License-Identifier: Apache-2.0
//! Interpolation by solving the sliced path as Horn clauses (Hoder and Bjørner, 2012).
//!
//! Each cut becomes a predicate over its live variables, and each block a rule. Spacer generalises
//! constants better than weakest preconditions do, but is slower and has its own timeout.

use crate::newton::slice;
use crate::slice::Liveness;
use crate::task::{Proposal, Task};
use smt::path::PathFormula;
use smt::solver::measured;
use smt::term::TermId;

use smt_z3::spacer::{ChainResult, ChainStep, solve_chain};

/// Interpolates by solving Horn clauses.
pub(crate) fn interpolate(task: &mut Task<'_>) -> Proposal {
    let slice = slice(task)?;
    if task.path.has_floats(task.terms) {
        return Err("Spacer does not support floating point".to_owned());
    }
    let liveness = Liveness::new(task.terms, task.path, &slice);
    let mut steps = Vec::with_capacity(task.path.len());
    for b in 0..task.path.len() {
        let Some(formula) = slice.extend(task.terms, task.path, b, PathFormula::empty()) else {
            // The block is infeasible, for which Spacer gives no useful covers.
            let cut = |i| if i < b { TermId::TRUE } else { TermId::FALSE };
            return Ok((0..task.path.len() - 1).map(cut).collect());
        };
        let pre = if b == 0 { Vec::new() } else { liveness.at_entry(b) };
        let after = if b + 1 < task.path.len() { liveness.at_entry(b + 1) } else { Vec::new() };
        let post = after.into_iter().map(|sym| (sym, formula.value(task.terms, sym))).collect();
        steps.push(ChainStep { pre, relation: formula.pc, post });
    }
    let limits = task.limits.at_most(task.config.spacer_timeout);
    let chain = || solve_chain(task.terms, &steps, &limits);
    match measured(&mut task.found.outside, chain) {
        ChainResult::Unreachable(cuts) => Ok(cuts),
        ChainResult::Reachable => Err("Spacer found the slice feasible".to_owned()),
        ChainResult::Unknown(why) => Err(why),
    }
}
