// SPDX-License-Identifier: Apache-2.0
//! Flow-insensitive unknowns: facts that hold at all times, such as the invariant of a field.
//!
//! Transfers read and extend them. A unit is *stale* if something has grown that its latest analysis
//! has read. Once no unit is stale, those analyses cover all executions.

use std::any::Any;
use std::sync::Arc;

use super::{Hypothesis, Known};
use cfa::Span;
use cfa::{EdgeId, Fault};
use cfa_analysis::outline::{Correspondence, Name, Outline};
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

    /// The facts whose lack may explain several of the `alarms`, the most promising first. An alarm is its edge, its
    /// fault and what is known there. Each fact comes with the edges of its alarms.
    fn hypotheses(&self, _alarms: &[(EdgeId, Fault, Known)]) -> Vec<(Hypothesis, Vec<EdgeId>)> {
        Vec::new()
    }

    /// Lets all further analyses assume `hypothesis`, so that their results are no proofs.
    fn assume(&mut self, _hypothesis: Hypothesis) {}
}

/// A schedule alone is the empty set of unknowns.
impl Unknowns for Schedule {
    fn schedule(&mut self) -> &mut Schedule {
        self
    }
}

/// The entry state, the summary and the loop invariants of one unit in a saved fixpoint.
#[derive(Clone, Serialize, Deserialize)]
pub struct UnitStates<State, Summary> {
    /// The entry state; `None` if it is not known.
    pub entry: Option<State>,
    /// The summary; `None` if it is not known.
    pub summary: Option<Summary>,
    /// The invariants from which the costly loops start, each `None` if it is not known.
    pub invariants: Vec<Option<State>>,
}

/// Hashes of all that the analysis of a unit relies on, apart from its code, the unknowns and the
/// summaries of its callees. An example is the contents of a constant table.
#[derive(Serialize, Deserialize)]
pub struct Premises {
    /// What any unit may rely on.
    pub program: Name,
    /// For each variable, what any unit may rely on.
    pub variables: Vec<Name>,
    /// For each declared object, what any unit may rely on.
    pub objects: Vec<Name>,
    /// For each function, what the units that execute its code rely on.
    pub functions: Vec<Name>,
}

/// A domain whose unknowns can be saved with their readers, so that a pass over an edited program
/// resumes from them. Whatever has no counterpart after the `edit` is left out.
///
/// A parameter named `units` maps each saved unit, by its index, to its counterpart.
pub trait Persistent: Calls {
    /// The unknowns as plain data.
    type Saved: Send + Sync + 'static;

    /// The premises of the current pass over the module with `outline`. `None` if the pass relies on
    /// unknowns that are not saved; a resumed pass then analyses all units.
    fn premises(&self, outline: &Outline) -> Option<Premises>;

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

    /// Gives a new pass the `saved` unknowns with their readers, and restates the `states` of all saved
    /// units for this domain. A state or summary that cannot be restated exactly becomes `None`. A unit that
    /// depends on anything else that has changed becomes stale.
    fn restore(
        &mut self,
        saved: &Self::Saved,
        edit: &Correspondence,
        units: &[Option<Unit>],
        states: &mut [UnitStates<Self::State, Self::Summary>],
    );
}
