// SPDX-License-Identifier: Apache-2.0
//! Leaves the states out of the ARG that have exactly one successor.
//!
//! With explicit values, most branches have one feasible side, so an execution passes hundreds of edges between two
//! choices. A node for each of those edges costs several times as much as the transfer. An *aggregated* edge of the ARG
//! stands for the whole sequence. Before a refiner examines a path, the nodes on that path are computed again.
//!
//! Most edges of such a sequence are decided branches, which change only the location. No state is computed for them
//! (see [`Cpa::passage`](crate::Cpa::passage)).

use cfa::{EdgeId, NodeId, Step};
use steps::Cost;

use crate::arg::ArgId;
use crate::composite::{Composite, Precision, State};
use crate::cpa::Passage;
use crate::cx::{Cx, Stop};
use crate::exploration::Exploration;

/// A transfer whose result gets no node.
const AGGREGATED_TRANSFER_COST: Cost = Cost::new(450);
/// An edge that is passed without computing a state.
const PASSAGE_COST: Cost = Cost::new(50);
/// The most steps of one aggregated edge, so that the budget is checked often enough.
const MAX_STEPS: usize = 4096;

/// What an aggregated edge stands for, apart from its first step, which labels the edge.
#[derive(Clone, Debug)]
pub(crate) struct Aggregate {
    /// The precision with which the states were computed. A refinement may raise that of either end.
    pub(crate) precision: Precision,
    /// The steps after the first.
    pub(crate) steps: Vec<Step>,
}

/// The end of a sequence of states that each have one successor.
pub(crate) struct Sequence {
    pub(crate) state: State,
    pub(crate) location: NodeId,
    /// The steps that lead there.
    pub(crate) steps: Vec<Step>,
}

impl Sequence {
    /// Whether the sequence is short enough to go on, and is not at a loop head.
    fn may_grow(&self, cpa: &Composite) -> bool {
        self.steps.len() < MAX_STEPS && !cpa.program().loops.is_head(self.location)
    }

    /// Extends the sequence by decided edges. Returns whether there was one.
    fn pass_decided_edges(&mut self, cpa: &Composite) -> bool {
        let length = self.steps.len();
        while self.may_grow(cpa)
            && let Some(edge) = decided_edge(cpa, &self.state, self.location)
        {
            self.steps.push(Step::Edge(edge));
            self.location = cpa.program().edge(edge).dst;
        }
        let passed = self.steps.len() - length;
        if passed > 0 {
            steps::charge(PASSAGE_COST, passed);
            self.state = cpa.relocated(&self.state, self.location);
        }
        passed > 0
    }
}

/// The edge from `location` that leaves `state` unchanged, if all other edges are blocked.
fn decided_edge(cpa: &Composite, state: &State, location: NodeId) -> Option<EdgeId> {
    let mut only = None;
    for &edge in &cpa.program().node(location).leaving {
        match cpa.passage(state, edge) {
            Passage::Blocked => {}
            Passage::Unchanged if only.is_none() => only = Some(edge),
            Passage::Unchanged | Passage::Unknown => return None,
        }
    }
    only
}

/// The adjusted successors of `state` along `step`, each with the given precision.
fn successors(
    cx: &mut Cx,
    cpa: &mut Composite,
    (state, precision): (&State, &Precision),
    step: Step,
) -> Result<Vec<State>, Stop> {
    steps::charge(AGGREGATED_TRANSFER_COST, 1);
    let (location, mut found) = (step.destination(cpa.program()), Vec::new());
    for successor in cpa.product(cx, state, step, precision)? {
        match cpa.adjust(cx, successor, precision, location, Some(step))? {
            Some((_, adjusted)) if adjusted != *precision => {
                return Err(Stop::Internal("an aggregated step adjusts its precision".into()));
            }
            adjusted => found.extend(adjusted.map(|(state, _)| state)),
        }
    }
    Ok(found)
}

/// Goes on from `state` at `location` for as long as there is exactly one successor, but not beyond a target or a loop
/// head. `None` if the sequence ends at a state without successors, which then needs no node.
pub(crate) fn follow(
    cx: &mut Cx,
    cpa: &mut Composite,
    (state, precision): (State, &Precision),
    location: NodeId,
) -> Result<Option<Sequence>, Stop> {
    let mut end = Sequence { state, location, steps: Vec::new() };
    while end.may_grow(cpa) && cpa.target(&end.state).is_none() {
        if end.pass_decided_edges(cpa) {
            continue;
        }
        let mut only = None;
        for step in cpa.steps(&end.state) {
            for successor in successors(cx, cpa, (&end.state, precision), step)? {
                if only.replace((successor, step)).is_some() {
                    return Ok(Some(end));
                }
            }
        }
        let Some((state, step)) = only else { return Ok(None) };
        (end.state, end.location) = (state, step.destination(cpa.program()));
        end.steps.push(step);
    }
    Ok(Some(end))
}

impl Exploration {
    /// Gives each state on the path to `end` its node.
    ///
    /// # Errors
    /// If a component fails, or does not compute the same successors as before.
    pub fn expand_path(
        &mut self,
        cx: &mut Cx,
        cpa: &mut Composite,
        end: ArgId,
    ) -> Result<(), Stop> {
        if !self.aggregates {
            return Ok(());
        }
        let path = self.arg.path_to(end);
        for (ends, first) in path.nodes.windows(2).zip(path.steps) {
            let [mut parent, child] = [ends[0], ends[1]];
            let Some(Aggregate { precision, steps }) =
                self.arg.node(child).aggregate.as_deref().cloned()
            else {
                continue;
            };
            // The graph changes only once all states are known, so that an interruption leaves it intact.
            let (mut state, mut last, mut inner) =
                (self.arg.state(parent).clone(), first, Vec::new());
            for next in steps {
                let found = successors(cx, cpa, (&state, &precision), last)?;
                let Ok([successor]) = <[State; 1]>::try_from(found) else {
                    return Err(Stop::Internal(format!(
                        "the edge to {child} cannot be computed again"
                    )));
                };
                inner.push((successor.clone(), last));
                (state, last) = (successor, next);
            }
            self.arg.disconnect(parent, first, child);
            for (state, step) in inner {
                parent = self.add_explored(cpa, (state, precision.clone()), (parent, step));
            }
            self.arg.connect(parent, last, child);
            self.arg.node_mut(child).aggregate = None;
        }
        Ok(())
    }
}
