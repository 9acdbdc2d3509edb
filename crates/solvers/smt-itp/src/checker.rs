// SPDX-License-Identifier: Apache-2.0
//! The checker that every proposed sequence must pass.
//!
//! With `I_0 = true` and `I_n = false`, `I_(i-1)` and block `i` must imply `I_i`, and `I_i` may
//! only mention program variables (instances of index 0). Craig's restriction to shared variables
//! is not required, since predicate abstraction does not need it.

use crate::hoare::{HoareChecker, Violation};
use crate::query::Sequence;
use crate::task::Task;
use smt::term::TermId;

/// Why a proposal is not accepted.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Rejection {
    /// There is not exactly one term per cut.
    #[error("{found} interpolants for {cuts} cuts")]
    Length { found: usize, cuts: usize },
    /// A term mentions an instance that is not a program variable.
    #[error("interpolant {cut} mentions {name}")]
    Vocabulary { cut: usize, name: String },
    /// The interpolant before this block does not imply the interpolant after it.
    #[error("not inductive over block {block}")]
    NotInductive { block: usize },
    /// The solver could not decide whether this block leads from one interpolant to the next.
    #[error("block {block} could not be checked: {why}")]
    Unknown { block: usize, why: String },
}

/// Checks that `proposal` is an inductive interpolant sequence for the task's path: one formula
/// over program variables per cut, leading block by block from `true` to `false`. This is the only
/// constructor of [`Sequence`].
pub(crate) fn check(
    task: &mut Task<'_>,
    proposal: &[TermId],
    engine: &'static str,
) -> Result<Sequence, Rejection> {
    let blocks = task.path.len();
    if proposal.len() + 1 != blocks {
        return Err(Rejection::Length { found: proposal.len(), cuts: blocks.saturating_sub(1) });
    }
    for (cut, &term) in proposal.iter().enumerate() {
        if let Some(&(sym, index)) = task.terms.symbols(term).iter().find(|&&(_, index)| index != 0)
        {
            return Err(Rejection::Vocabulary { cut, name: task.terms.instance_name(sym, index) });
        }
    }
    for block in 0..blocks {
        let before = if block == 0 { TermId::TRUE } else { proposal[block - 1] };
        let after = proposal.get(block).copied().unwrap_or(TermId::FALSE);
        if before == TermId::FALSE || after == TermId::TRUE {
            continue;
        }
        let formula = task.path.formulas[block].as_ref();
        let mut open = HoareChecker::new(task.terms, task.solver, formula, &task.limits, 0);
        match open.violation(&[before], after, &[]) {
            Violation::None(_) => {}
            Violation::Found(_) => return Err(Rejection::NotInductive { block }),
            Violation::Unknown(why) => return Err(Rejection::Unknown { block, why }),
        }
    }
    Ok(Sequence { interpolants: proposal.to_vec(), engine, is_invariant: false, unwinding: None })
}
