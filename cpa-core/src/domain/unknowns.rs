// SPDX-License-Identifier: Apache-2.0
//! Flow-insensitive unknowns: facts that hold at all times, such as the invariant of a field.
//!
//! Transfers read and extend them. A unit is *stale* if something has grown that its latest analysis
//! has read. Once no unit is stale, those analyses cover all executions.

use cfa::Span;
use cfa_analysis::outline::Correspondence;
use serde::{Deserialize, Serialize};

use super::{AdoptedAnalyses, Calls, Schedule, Unit};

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

/// A domain with [`Unknowns`] whose copies, the *forks*, can analyse different units at the same
/// time, and can be merged afterwards.
///
/// Each copy numbers what it finds by itself. A parameter named `units` maps each unit of the other
/// copy, by its index, to a unit of this one.
pub trait Forkable: Calls<Summary: PartialEq> + Clone + Send + Sync {
    /// Translates the names in the states of a fork.
    type Renaming;

    /// Makes `count` forks, while no unit is being analysed.
    fn split(&mut self, count: usize) -> Vec<Self>;

    /// Whether the names of `fork` can be translated, which all following methods require.
    fn is_compatible(&self, fork: &Self) -> bool;

    /// Translates the context of a unit of `other`, given the `units` before that one.
    fn rename_context(&mut self, other: &Self, units: &[Unit], context: &mut Self::Context);

    /// Makes the unknowns include those of `fork`, so that analyses which have read less become
    /// stale. `None` if the two have made guesses that exclude each other.
    fn absorb(&mut self, fork: &Self, units: &[Unit]) -> Option<Self::Renaming>;

    /// Translates a state of an absorbed `fork`.
    fn rename_state(&mut self, fork: &Self, renaming: &mut Self::Renaming, state: &mut Self::State);

    /// Translates a summary of an absorbed `fork`.
    fn rename_summary(
        &mut self,
        fork: &Self,
        renaming: &mut Self::Renaming,
        summary: &mut Self::Summary,
    );

    /// Takes over the latest analyses of the `adopted` units from an absorbed `fork`, as
    /// [`Schedule::adopt`] does, with what they have read. An analysis that has read less than the
    /// merged unknowns becomes stale. `units_in_fork` maps the units of this domain to the fork.
    fn adopt(
        &mut self,
        fork: Self,
        renaming: &Self::Renaming,
        adopted: &[(Unit, Unit)],
        units_in_fork: Vec<Unit>,
    ) -> AdoptedAnalyses;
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
