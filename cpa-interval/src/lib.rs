// SPDX-License-Identifier: Apache-2.0
//! Interval analysis.

mod affine;
mod boxes;
mod branch_and_bound;
pub mod dataflow;
mod env;
mod fixpoint;
mod forms;
mod relate;
mod rounds;
mod run;
mod segment;
mod set;
mod state;
mod value;
mod widening;

pub use fixpoint::Fixpoint;
pub use rounds::Rounds;

pub use branch_and_bound::Subdivision;
pub use env::Env;

use cfa::Program;
use cpa_core::{Assurance, Outcome, Reason, Stop, Verdict};

/// The outcome of a run that covers all executions. Its verdict, if it has one, is kept for later calls.
fn settled(
    kept: &mut Option<Verdict>,
    result: Result<Verdict, Stop>,
    program: &Program,
) -> Outcome {
    let verdict = match result {
        Ok(verdict) => kept.insert(verdict).clone(),
        Err(stop) => Verdict::Unknown(Reason::Stopped(stop)),
    };
    Outcome::conclude(verdict, Assurance::full(), program.assumptions.clone())
}
