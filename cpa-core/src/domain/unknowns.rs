// SPDX-License-Identifier: Apache-2.0
//! Flow-insensitive unknowns: facts that hold at all times, such as the invariant of a field.
//!
//! Transfers read and extend them. A unit is *stale* if something has grown that its latest analysis
//! has read. Once no unit is stale, those analyses cover all executions.

use std::any::Any;
use std::sync::Arc;

use cfa::Span;
use cfa_analysis::outline::Correspondence;
use serde::{Deserialize, Serialize};

use super::{Calls, Schedule, Unit};

/// What the analysis of a [segment](super::Passes::begin_segment) has read and contributed, besides
/// what the [`Schedule`] records. Only the domain knows its type.
pub type Dependences = Arc<dyn Any + Send + Sync>;

/// The flow-insensitive unknowns of a domain, as the solver sees them.
pub trait Unknowns {
    /// The schedule in which the reads of the unknowns are recorded. The solver records the reads
    /// of summaries in it too.
    fn schedule(&mut self) -> &mut Schedule;

    /// Makes room for the next unit, also in the schedule.
    fn add_unit(&mut self) {
        self.schedule().add_unit();
    }

    /// Ends a round, in which each stale unit was analysed. That may make further units stale.
    fn end_round(&mut self) {}

    /// Whether an `earlier` analysis of the current segment has read the same as a new one would. If
    /// so, its contributions are made again.
    fn repeat_segment(&mut self, _earlier: &Dependences) -> bool {
        true
    }

    /// Ends the current segment. Returns `None` if what it has read has changed meanwhile.
    fn end_segment(&mut self) -> Option<Dependences> {
        Some(Arc::new(()))
    }

    /// How often the domain has begun to track a new kind of fact. States from before that lack it.
    fn refinements(&self) -> usize {
        0
    }

    /// The data invariants that a finished pass has found, which hold of objects whenever they are
    /// not being changed. Each is a condition in C syntax, with a source span that it concerns.
    fn invariants(&self) -> Vec<(Span, String)> {
        Vec::new()
    }
}

/// A schedule alone is the empty set of unknowns.
impl Unknowns for Schedule {
    fn schedule(&mut self) -> &mut Schedule {
        self
    }
}

/// The entry state and the summary of one unit in a saved fixpoint.
#[derive(Clone, Serialize, Deserialize)]
pub struct UnitStates<State, Summary> {
    /// The entry state; `None` if it is not known.
    pub entry: Option<State>,
    /// The summary; `None` if it is not known.
    pub summary: Option<Summary>,
}

/// A domain whose unknowns can be saved, so that a pass over an edited program starts from them.
/// Any start is sound, so whatever has no counterpart after the `edit` is left out.
///
/// A parameter named `units` maps each saved unit, by its index, to its counterpart.
pub trait Persistent: Calls {
    /// The unknowns as plain data.
    type Saved: Send + Sync + 'static;

    /// Saves the unknowns, and restates the `states` of all units in terms of the result.
    fn save(&self, states: &mut [UnitStates<Self::State, Self::Summary>]) -> Self::Saved;

    /// The counterpart of the context of a saved unit, given the `units` before that one.
    fn restore_context(
        &mut self,
        saved: &Self::Saved,
        edit: &Correspondence,
        units: &[Option<Unit>],
        context: &Self::Context,
    ) -> Option<Self::Context>;

    /// Makes the unknowns include the `saved` ones, and restates the `states` of all saved units for
    /// this domain. The summary of a unit without an entry state must lose its exit states.
    fn restore(
        &mut self,
        saved: &Self::Saved,
        edit: &Correspondence,
        units: &[Option<Unit>],
        states: &mut [UnitStates<Self::State, Self::Summary>],
    );
}
