// SPDX-License-Identifier: Apache-2.0
//! The meaning of abstract states, in terms of the executions of a module.

use cpa_core::domain::Domain;

use crate::Execution;

/// A message that describes a fact of an abstract state which a concrete execution contradicts.
pub type Mismatch = String;

/// Returns `Ok` if `holds`, and otherwise the mismatch that `otherwise` describes.
///
/// # Errors
/// The phrase for that fact, unless it holds.
pub fn require(holds: bool, otherwise: impl FnOnce() -> Mismatch) -> Result<(), Mismatch> {
    if holds { Ok(()) } else { Err(otherwise()) }
}

/// A domain whose states can be compared with executions, which the self-check needs.
pub trait Concretisation: Domain {
    /// Tests that the current state of an execution is one of those that `state` stands for.
    ///
    /// # Errors
    /// Only if it certainly is not.
    fn admits(&self, state: &Self::State, execution: &Execution<'_>) -> Result<(), Mismatch>;

    /// The number of facts in a state, as a measure of what [`admits`](Self::admits) costs.
    fn size(&self, state: &Self::State) -> usize;
}
