// SPDX-License-Identifier: Apache-2.0
//! Newton-style interpolation: weakest preconditions of a path sliced by an unsatisfiable core.
//!
//! Follows Dietsch et al. (2017), with acyclic blocks instead of single statements. Projection to
//! live variables is unnecessary, since preconditions only mention variables that are read later.

use crate::task::{Proposal, Task};
use crate::unsat_core::{infeasible_slice, slice_for};
use crate::weakest_pre::WeakestPre;

/// Interpolates with the weakest preconditions of an infeasible slice, which is derived from an
/// earlier sequence or else from an unsatisfiable core.
pub(crate) fn interpolate(task: &mut Task<'_>) -> Result<Proposal, String> {
    let local = task.found.sequence.clone().and_then(|cuts| slice_for(task, &cuts));
    let slice = local.map_or_else(|| infeasible_slice(task), Ok)?;
    let mut backward = WeakestPre::new(task.path, slice, task.solver, &task.attempt);
    let mut cuts = backward.sequence(task.terms)?;
    cuts.remove(0);
    Ok(Proposal::Preconditions(cuts))
}
