// SPDX-License-Identifier: Apache-2.0
//! The interface of a configurable program analysis (Beyer, Dangl, Wendler, 2018, sections 2.2 and
//! 3.4). The stop operator is always stop-sep over [`Cpa::leq`].

use std::fmt::{Debug, Display};
use std::hash::{BuildHasher, Hash};
use std::rc::Rc;

use cfa::{EdgeId, NodeId};
use serde::{Deserialize, Serialize};

use crate::cx::{Cx, Stop};
use cfa::Step;

/// The context of a new state that precision adjustment receives: its location, the step that led
/// there, and whether it is a target.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct At {
    /// The location of the new state.
    pub node: NodeId,
    /// The step that led to the new state; none for an initial state.
    pub step: Option<Step>,
    /// Whether some component marks the new state as a target.
    pub target: bool,
}

/// The answer of [`Cpa::merge`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Merge<S> {
    /// The states are not merged (merge-sep).
    Separate,
    /// The reached state already covers the new one.
    Contained,
    /// An upper bound of both states, which replaces the reached one.
    Changed(S),
}

/// The answer of [`Cpa::adjust`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Adjusted<S, P> {
    /// State and precision stay as they are.
    Unchanged,
    /// The adjusted state and precision.
    Keep(S, P),
    /// The state is bottom and is dropped.
    Bottom,
}

/// The answer of [`Cpa::passage`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Passage {
    /// The state has no successor along the edge.
    Blocked,
    /// The only adjusted successor is the state itself, [relocated](Cpa::relocated) to the end of the
    /// edge. It is no target, and has the same precision.
    Unchanged,
    /// The successors must be computed.
    Unknown,
}

/// Why a state is a target.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Target {
    /// The property is violated here.
    Violation(NodeId),
    /// The edge has an unsupported construct, so its successors are unknown.
    Unsupported {
        /// The edge with the construct.
        edge: EdgeId,
        /// The construct.
        construct: cfa::Construct,
    },
}

/// States with different partition keys are never merged and never cover each other.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize,
)]
pub struct PartitionKey(pub u64);

impl PartitionKey {
    /// The key that tells nothing apart.
    pub const NONE: Self = Self(0);

    /// The key that hashes `features`, the properties of a state by which it is partitioned. An
    /// empty list gives [`PartitionKey::NONE`].
    ///
    /// ```
    /// # use cpa_core::PartitionKey;
    /// assert_eq!(PartitionKey::of(Vec::<i128>::new()), PartitionKey::NONE);
    /// ```
    pub fn of(features: impl Hash) -> Self {
        let hasher = rustc_hash::FxBuildHasher;
        Self(hasher.hash_one(features) ^ hasher.hash_one(Vec::<u8>::new()))
    }
}

/// Two hashes of a state, by which the reached set finds covering states without a scan. States of
/// equal shape cover each other only if their contents are equal.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Fingerprint {
    /// A hash of which variables the state constrains. A partition should have few shapes.
    pub shape: u64,
    /// A hash of the values of the variables that the state constrains.
    pub content: u64,
}

/// The waitlist priority. The composite takes the maximum of each field over its components.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Rank {
    /// Number of functions on the call stack.
    pub depth: u32,
    /// Position of the location in the reverse post-order of its function.
    pub rpo: u32,
    /// Whether the location is inside a large block of a summarised automaton.
    pub inside: bool,
    /// The position in the unrolled program, if a component unrolls it.
    pub position: Option<Rc<[u32]>>,
}

/// A configurable program analysis. States are immutable and cheap to clone.
///
/// For each successor the algorithm calls [`transfer`](Cpa::transfer) and [`adjust`](Cpa::adjust),
/// then [`merge`](Cpa::merge) and [`leq`](Cpa::leq) against the reached states of its partition.
///
/// # Errors
/// Operators fail with [`Stop`] when the budget is exhausted or the domain gives up. A failed call
/// is repeated when the exploration resumes.
pub trait Cpa {
    /// An abstract state.
    type State: Clone + Debug + Display + 'static;
    /// A precision. Equality tells the CEGAR loop whether a refinement changed anything.
    type Precision: Clone + Debug + PartialEq + 'static;

    /// A short name for messages and statistics.
    fn name(&self) -> &'static str;

    /// The state and precision at the program's entry.
    fn initial(&mut self, cx: &mut Cx) -> Result<(Self::State, Self::Precision), Stop>;

    /// The successors along a step. Together they must over-approximate the concrete successors.
    fn transfer(
        &mut self,
        cx: &mut Cx,
        state: &Self::State,
        step: Step,
        precision: &Self::Precision,
    ) -> Result<Vec<Self::State>, Stop>;

    /// The partial order. `true` must imply inclusion of the concretisations.
    fn leq(
        &mut self,
        cx: &mut Cx,
        lesser: &Self::State,
        greater: &Self::State,
    ) -> Result<bool, Stop>;

    /// The steps this component offers from a state; the composite takes the union over all
    /// components. Only components that know the control flow offer any.
    fn steps(&self, _state: &Self::State) -> Vec<Step> {
        Vec::new()
    }

    /// The result of [`transfer`](Cpa::transfer) along an edge, if it is known without computing a
    /// state. Aggregation uses it to pass a sequence of decided branches, so `state` may still be at
    /// the start of that sequence. No answer but [`Passage::Unknown`] is allowed for a call.
    fn passage(&self, _state: &Self::State, _edge: EdgeId) -> Passage {
        Passage::Unknown
    }

    /// The state at `node` after edges that are [`Passage::Unchanged`]; `None` if states do not
    /// contain their location.
    fn relocated(&self, _state: &Self::State, _node: NodeId) -> Option<Self::State> {
        None
    }

    /// Merges a new state into a reached one of the same partition, by join or widening.
    fn merge(
        &mut self,
        _cx: &mut Cx,
        _new: &Self::State,
        _reached: &Self::State,
        _precision: &Self::Precision,
    ) -> Result<Merge<Self::State>, Stop> {
        Ok(Merge::Separate)
    }

    /// Whether [`merge`](Cpa::merge) can return anything but [`Merge::Separate`]. If no component
    /// can, merging is skipped.
    fn merges(&self) -> bool {
        true
    }

    /// An index key that avoids a linear scan of the partition. A component gives one to all its
    /// states or to none, and only if it never merges.
    fn fingerprint(&self, _state: &Self::State) -> Option<Fingerprint> {
        None
    }

    /// The content hash that a state of the shape of `example` must have to cover `state`; `None`
    /// if no such state can. Called only on components with fingerprints.
    fn project(&self, _state: &Self::State, _example: &Self::State) -> Option<u64> {
        None
    }

    /// The precision of a node after a merge or refinement brings `new`. Monotone precisions return
    /// the union; the default is `new`, as in Algorithm 2 of Beyer, Dangl and Wendler (2018).
    fn join_precision(&self, new: &Self::Precision, _old: &Self::Precision) -> Self::Precision {
        new.clone()
    }

    /// Whether the state takes part in covering. Intermediate states of a block neither cover nor
    /// are covered.
    fn coverable(&self, _state: &Self::State) -> bool {
        true
    }

    /// Adjusts a new state and its precision (operator `prec`); abstraction is computed here.
    fn adjust(
        &mut self,
        _cx: &mut Cx,
        _state: &Self::State,
        _precision: &Self::Precision,
        _at: &At,
    ) -> Result<Adjusted<Self::State, Self::Precision>, Stop> {
        Ok(Adjusted::Unchanged)
    }

    /// The partition of a state, if the component partitions the reached set.
    fn partition(&self, _state: &Self::State) -> Option<PartitionKey> {
        None
    }

    /// Whether the state is a target.
    fn target(&self, _state: &Self::State) -> Option<Target> {
        None
    }

    /// The waitlist priority of a state.
    fn rank(&self, _state: &Self::State) -> Rank {
        Rank::default()
    }

    /// Why this component has dropped concrete states, if it has. This voids any proof.
    fn truncated(&self) -> Option<String> {
        None
    }
}
