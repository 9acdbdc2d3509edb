// SPDX-License-Identifier: Apache-2.0
//! Functions as the unknowns of a side-effecting constraint system (Apinis, Seidl and Vojdani, 2012).
//!
//! Each function is a *unit* with one entry state, which its callers extend, and exit states, which they
//! read. The domain keeps those, and any other unknowns that it needs. A unit is *stale* if something has
//! grown that its last analysis has read. Once none is, those analyses cover all executions.

use cfa::{CheckedModule, EdgeId, FuncId, NodeId, Span};
use serde::{Deserialize, Serialize};

use super::Modular;

/// Identifies an analysis unit: a function in one calling context.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize,
)]
pub struct Unit(u32);

impl Unit {
    /// The unit of the initialisers and the entry function, which is stale at the start of a pass.
    pub const START: Self = Self(0);

    /// The unit with an index.
    pub fn new(index: usize) -> Self {
        Self(index as u32)
    }

    /// The index of the unit. The indices in use have no gaps.
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// The interface through which the abstract interpreter computes a fixpoint over analysis units.
/// The domain keeps the entry and exit states, of type `S`, of each unit, and tracks which units
/// are stale. The analyses of units may be nested.
pub trait Units<S> {
    /// Whether a function should be inlined even if it is large, so that the objects that it allocates
    /// for different callers are told apart.
    fn is_allocator(&self, func: FuncId) -> bool;

    /// Over-approximates the exit states of the library model `func`. Returns `None` unless the
    /// domain has a summary of the model and none of the model's checks can fail from `entry`.
    fn apply_model(&mut self, func: FuncId, entry: &S) -> Option<Vec<S>>;

    /// Over-approximates the states in which the loop at `head` is left. Returns `None` unless the
    /// domain has a summary of the loop and none of the loop's checks can fail from `entry`. A
    /// summarised loop has one exit.
    fn apply_loop(&mut self, head: NodeId, entry: &S) -> Option<Vec<S>>;

    /// Returns the unit for the call of `func` on `edge`, and makes the unit cover `entry`. If
    /// `is_exclusive` is set, no other edge shares the unit.
    fn call(&mut self, edge: EdgeId, func: FuncId, entry: &mut S, is_exclusive: bool) -> Unit;

    /// The exit states of `unit` that are known so far, for an `entry` state that was passed to
    /// [`call`](Self::call).
    fn returns(&mut self, unit: Unit, entry: S) -> Vec<S>;

    /// The data invariants that a finished pass has found, which hold of objects whenever they are
    /// not being changed. Each is a condition in C syntax, with a source span that it concerns.
    fn invariants(&self, checked: &CheckedModule) -> Vec<(Span, String)>;

    /// How often the domain has begun to track a new kind of fact. States from before that lack it.
    fn refinements(&self) -> usize;

    /// Makes a unit stale, so that it can be analysed with more precision.
    fn reopen(&mut self, unit: Unit);

    /// Whether a unit must be analysed again.
    fn is_stale(&self, unit: Unit) -> bool;

    /// All stale units, callers before callees where that is possible.
    fn stale(&self) -> Vec<Unit>;

    /// Ends a round, in which each stale unit was analysed. That may make further ones stale.
    fn end_round(&mut self);

    /// Starts an analysis of a unit. Returns the function to analyse, which is `None` for
    /// [`Unit::START`], and the entry state.
    fn begin(&mut self, unit: Unit) -> (Option<FuncId>, S);

    /// Ends the innermost analysis with the states in which its function returns.
    fn end(&mut self, unit: Unit, exits: Vec<S>);
}

/// A domain with [`Units`] of which several copies, the *forks*, can analyse different units at the same time.
pub trait ParallelUnits: Modular + Send + Sized {
    /// Makes `count` forks, while no unit is being analysed. This domain may go on too. Until all are merged,
    /// at most one of them may analyse each of the units that exist now.
    fn split(&mut self, count: usize) -> Vec<Self>;

    /// Makes the unknowns include those of a fork, and takes over its analyses. Any analysis of either
    /// that has read less than the joined unknowns becomes stale. `states` are states of the fork, and are
    /// restated for this domain.
    ///
    /// Returns `None` if the two have made guesses that exclude each other. Then no analysis is taken over,
    /// and the states are meaningless.
    fn merge(&mut self, fork: Self, states: Vec<&mut Self::State>) -> Option<Merged>;
}

/// The result of merging a fork into a domain: how the fork's units are renumbered, and which of
/// its analyses are kept.
pub struct Merged {
    /// For each unit of the fork, by index, the corresponding unit in the domain into which the
    /// fork was merged.
    pub units: Vec<Unit>,
    /// The units whose analyses have been taken over, as the fork numbers them.
    pub adopted: Vec<Unit>,
}
