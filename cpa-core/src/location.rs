// SPDX-License-Identifier: Apache-2.0
//! The location CPA, which tracks the program counter (Beyer, Dangl, Wendler, 2018, section 2.2.2).
//!
//! It offers the steps of the CFA and also follows detached edges that other components offer.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use cfa::ir::Op;
use cfa::{BlockId, EdgeId, NodeId};
use fixedbitset::FixedBitSet;
use rustc_hash::FxHashMap;

use crate::cpa::{Cpa, PartitionKey, Passage, Rank, Target};
use crate::cx::{Cx, Stop};
use crate::reducer::{Reducer, Site};
use cfa::{Program, Step};

/// The state of the location CPA: the current node, and the unsupported edge that led there, if
/// any.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LocationState {
    /// The location.
    pub node: NodeId,
    /// The edge with an unsupported construct that led here, and the construct.
    pub unsupported: Option<(EdgeId, cfa::Construct)>,
}

impl fmt::Display for LocationState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.node)?;
        match &self.unsupported {
            Some((edge, construct)) => write!(f, " after {edge}: {construct}"),
            None => Ok(()),
        }
    }
}

/// The CPA that tracks the program counter. It offers the steps of the control flow, and marks
/// error locations and unsupported constructs as targets.
pub struct LocationCpa {
    program: Arc<Program>,
    /// The indices of the target locations.
    targets: FixedBitSet,
    /// If set, only the locations with these indices have successors.
    relevant: Option<FixedBitSet>,
    /// The locations between large blocks, if the automaton is summarised.
    between: Option<BTreeSet<NodeId>>,
    /// For the exit of each called function the call edges, ascending.
    callers: FxHashMap<NodeId, Vec<EdgeId>>,
}

impl LocationCpa {
    /// Follows the automata of `program`; being at one of `targets` violates the property.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        let mut callers: FxHashMap<NodeId, Vec<EdgeId>> = FxHashMap::default();
        for (index, edge) in program.edges.iter().enumerate() {
            if matches!(edge.op, Op::Call { .. }) {
                let call = EdgeId::new(index);
                callers.entry(Step::Leave(call).source(&program)).or_default().push(call);
            }
        }
        let targets = targets.into_iter().map(NodeId::index).collect();
        Self { program, targets, relevant: None, between: None, callers }
    }

    /// Ranks states for a summarised CFA with these locations; all others are inside large blocks.
    #[must_use]
    pub fn summarized(mut self, locations: BTreeSet<NodeId>) -> Self {
        self.between = Some(locations);
        self
    }

    /// Prunes locations from which all targets are syntactically unreachable.
    #[must_use]
    pub fn towards_targets(mut self) -> Self {
        let relevant = self.program.leading_to(&self.targets.ones().map(NodeId::new).collect());
        self.relevant = Some(relevant.into_iter().map(NodeId::index).collect());
        self
    }

    fn is_relevant(&self, node: NodeId) -> bool {
        self.relevant.as_ref().is_none_or(|relevant| relevant.contains(node.index()))
    }
}

impl Cpa for LocationCpa {
    type State = LocationState;
    type Precision = ();

    fn name(&self) -> &'static str {
        "location"
    }

    fn initial(&mut self, _cx: &mut Cx) -> Result<(LocationState, ()), Stop> {
        Ok((LocationState { node: self.program.entry, unsupported: None }, ()))
    }

    fn steps(&self, state: &LocationState) -> Vec<Step> {
        if state.unsupported.is_some() || !self.is_relevant(state.node) {
            return Vec::new();
        }
        let leaving = self.program.nodes[state.node.index()].leaving.iter();
        let forward = leaving.map(|&edge| match &self.program.edges[edge.index()].op {
            Op::Call { .. } => Step::Enter(edge),
            _ => Step::Edge(edge),
        });
        let back =
            self.callers.get(&state.node).into_iter().flatten().map(|&call| Step::Leave(call));
        forward.chain(back).collect()
    }

    fn transfer(
        &mut self,
        _cx: &mut Cx,
        state: &LocationState,
        step: Step,
        _precision: &(),
    ) -> Result<Vec<LocationState>, Stop> {
        if step.source(&self.program) != state.node || state.unsupported.is_some() {
            return Ok(Vec::new());
        }
        let unsupported = match (step, &self.program.edges[step.edge().index()].op) {
            (Step::Edge(edge), Op::Unsupported { construct }) => Some((edge, construct.clone())),
            _ => None,
        };
        Ok(vec![LocationState { node: step.destination(&self.program), unsupported }])
    }

    fn passage(&self, state: &LocationState, edge: EdgeId) -> Passage {
        let edge = self.program.edge(edge);
        let is_plain = state.unsupported.is_none()
            && !matches!(edge.op, Op::Call { .. } | Op::Unsupported { .. })
            && self.is_relevant(edge.src)
            && !self.targets.contains(edge.dst.index());
        if is_plain { Passage::Unchanged } else { Passage::Unknown }
    }

    fn relocated(&self, _state: &LocationState, node: NodeId) -> Option<LocationState> {
        Some(LocationState { node, unsupported: None })
    }

    fn leq(
        &mut self,
        _cx: &mut Cx,
        lesser: &LocationState,
        greater: &LocationState,
    ) -> Result<bool, Stop> {
        Ok(lesser == greater)
    }

    fn merges(&self) -> bool {
        false
    }

    fn partition(&self, state: &LocationState) -> Option<PartitionKey> {
        Some(PartitionKey(
            (state.node.index() as u64) << 1 | u64::from(state.unsupported.is_some()),
        ))
    }

    fn target(&self, state: &LocationState) -> Option<Target> {
        match &state.unsupported {
            Some((edge, construct)) => {
                Some(Target::Unsupported { edge: *edge, construct: construct.clone() })
            }
            None => {
                self.targets.contains(state.node.index()).then_some(Target::Violation(state.node))
            }
        }
    }

    fn rank(&self, state: &LocationState) -> Rank {
        let inside = self.between.as_ref().is_some_and(|between| !between.contains(&state.node));
        Rank { rpo: self.program.nodes[state.node.index()].rpo, inside, ..Rank::default() }
    }
}

/// The reducer of locations: a location is the same inside a block and outside.
pub(crate) struct LocationReducer;

impl Reducer for LocationReducer {
    type Cpa = LocationCpa;

    fn reduce(
        &mut self,
        _cx: &mut Cx,
        _block: BlockId,
        entry: &LocationState,
    ) -> Result<LocationState, Stop> {
        Ok(entry.clone())
    }

    fn expand(
        &mut self,
        _cx: &mut Cx,
        _site: &Site<'_, LocationState>,
        exit: &LocationState,
    ) -> Result<LocationState, Stop> {
        Ok(exit.clone())
    }
}
