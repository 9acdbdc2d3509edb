// SPDX-License-Identifier: Apache-2.0
//! The CPA++ algorithm (Beyer, Dangl, Wendler, 2018, section 3.4, Algorithm 2).
//!
//! Three deviations leave its result unchanged. A merged state is not compared further, because of
//! merge-agree. Nodes record their unexplored steps, so a resumed run repeats none. Covered states
//! stay in the ARG as leaves, so they can be expanded if their covering is lost.

use cfa::{NodeId, Program};

use crate::active_loops;
use crate::aggregation::{Aggregate, Sequence, follow};
use crate::arg::{Arg, ArgId};
use crate::composite::{Composite, Precision, State};
use crate::cpa::{Merge, PartitionKey};
use crate::cx::{Cx, Progress, Stop};
use crate::exploration::Exploration;
use crate::refine::ForcedCovering;
use cfa::Step;

/// The number of iterations between progress reports.
const REPORT_INTERVAL: u64 = 1024;
/// Loops with fewer iterations on the current path are not reported.
const MIN_REPORTED_ITERATIONS: u64 = 8;

/// Why a run of the algorithm ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Status {
    /// Nothing is left to explore.
    Finished,
    /// The abort predicate stopped at this node.
    Target(ArgId),
}

/// An `abort` argument for `run` that ends the exploration at the first target node.
pub fn at_target(arg: &Arg, id: ArgId) -> bool {
    arg.target(id).is_some()
}

/// An `abort` argument for `run` that lets the exploration go on until the waitlist is empty.
pub fn never(_arg: &Arg, _id: ArgId) -> bool {
    false
}

/// Explores until the waitlist is empty or `abort` accepts a new or changed node.
///
/// # Errors
/// If the budget is exhausted or a component fails. Unfinished work is requeued, so the run can be
/// resumed.
pub fn run(
    cx: &mut Cx,
    cpa: &mut Composite,
    exploration: &mut Exploration,
    abort: &mut dyn FnMut(&Arg, ArgId) -> bool,
    mut fcover: Option<&mut dyn ForcedCovering>,
) -> Result<Status, Stop> {
    exploration.start(cx, cpa)?;
    while let Some(id) = next(cx, cpa, exploration, &mut fcover)? {
        if let Some(target) = expand(cx, cpa, exploration, abort, id)? {
            return Ok(Status::Target(target));
        }
    }
    Ok(Status::Finished)
}

/// Reports progress periodically; `id` is the next node to expand.
fn report(cx: &mut Cx, program: &Program, exploration: &mut Exploration, id: ArgId) {
    let iterations = exploration.statistics.iterations;
    if !iterations.is_multiple_of(REPORT_INTERVAL) || !cx.has_listener() {
        return;
    }
    let (nodes, waiting) = (exploration.arg().len(), exploration.waiting());
    cx.report(&Progress::Explored { iterations, nodes, waiting });
    if iterations < exploration.next_loop_report {
        return;
    }
    let mut loops = active_loops(program, exploration.arg(), id);
    loops.retain(|&(_, iterations)| iterations >= MIN_REPORTED_ITERATIONS);
    cx.report(&Progress::ActiveLoops { loops });
    // Amortises the traversal of the path, which may be as long as the graph is large.
    exploration.next_loop_report = iterations + nodes as u64;
}

/// Pops the next node that cannot be covered. The caller must explore or requeue all its steps.
///
/// # Errors
/// If the budget is exhausted or a component fails.
pub fn next(
    cx: &mut Cx,
    cpa: &mut Composite,
    exploration: &mut Exploration,
    fcover: &mut Option<&mut dyn ForcedCovering>,
) -> Result<Option<ArgId>, Stop> {
    loop {
        cx.check()?;
        let Some(id) = exploration.pop() else { return Ok(None) };
        exploration.statistics.iterations += 1;
        exploration.statistics.sum_waiting += exploration.waiting() as u64;
        report(cx, cpa.program(), exploration, id);
        match try_cover(cx, cpa, exploration, fcover, id) {
            Ok(true) => {}
            Ok(false) => return Ok(Some(id)),
            Err(stop) => {
                exploration.requeue_steps(id, []);
                return Err(stop);
            }
        }
    }
}

/// Adds the successors of node `id` along `step` to the ARG. Stops at the first successor that is a
/// target, and returns it. An unfinished step is requeued.
///
/// # Errors
/// If the budget is exhausted or a component fails.
pub fn explore(
    cx: &mut Cx,
    cpa: &mut Composite,
    exploration: &mut Exploration,
    id: ArgId,
    step: Step,
) -> Result<Option<ArgId>, Stop> {
    let state = exploration.arg().state(id).clone();
    let precision = exploration.arg().precision(id).clone();
    Explorer { cx, cpa, exploration, abort: &mut at_target, id, step }.run(&state, &precision)
}

/// How a successor entered the graph.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Added {
    /// The successor is a new node.
    New(ArgId),
    /// The successor was merged into this node, which changed.
    Merged(ArgId),
    /// This node already subsumes the successor.
    Known(ArgId),
    /// The successor is a new node that is covered.
    Covered(ArgId),
}

impl Added {
    /// The node that represents the successor.
    pub fn node(self) -> ArgId {
        let (Added::New(id) | Added::Merged(id) | Added::Known(id) | Added::Covered(id)) = self;
        id
    }
}

/// Adds an adjusted successor of node `id` along `step` that was computed elsewhere.
///
/// # Errors
/// If the budget is exhausted or a component fails.
pub fn add_successor(
    cx: &mut Cx,
    cpa: &mut Composite,
    exploration: &mut Exploration,
    (state, precision): (State, Precision),
    location: NodeId,
    (id, step): (ArgId, Step),
) -> Result<Added, Stop> {
    exploration.statistics.successors += 1;
    let mut explorer = Explorer { cx, cpa, exploration, abort: &mut at_target, id, step };
    let known = explorer.children_of_step();
    match explorer.is_known(&known, &state)? {
        Some(child) => Ok(Added::Known(child)),
        None => explorer.handle(state, precision, location),
    }
}

/// Tries to cover a node from the waitlist, so that it need not be expanded: by a reached node if
/// it has lost an earlier covering, or else by forced covering. Returns whether the node is now
/// covered.
fn try_cover(
    cx: &mut Cx,
    cpa: &mut Composite,
    exploration: &mut Exploration,
    fcover: &mut Option<&mut dyn ForcedCovering>,
    id: ArgId,
) -> Result<bool, Stop> {
    let node = exploration.arg().node(id);
    if !node.coverable || !node.children.is_empty() {
        return Ok(false);
    }
    let key = node.key;
    if node.uncovered {
        if let Some(by) = exploration.find_cover(cx, cpa, id, false)? {
            exploration.cover(id, by);
            exploration.statistics.covered += 1;
            return Ok(true);
        }
        exploration.arg.node_mut(id).uncovered = false;
    }
    if let Some(fcover) = fcover {
        let candidates: Vec<ArgId> =
            exploration.covering_candidates(key).filter(|&other| other < id).collect();
        if let Some(forced) = fcover.cover(cx, exploration.arg(), id, &candidates)? {
            if !candidates.contains(&forced.by) {
                return Err(Stop::Internal(format!(
                    "{id} was covered by force by {}, no candidate",
                    forced.by
                )));
            }
            exploration.strengthen(cpa, &forced.strengthened);
            exploration.cover(id, forced.by);
            exploration.statistics.forced += 1;
            return Ok(true);
        }
    }
    Ok(false)
}

/// Explores the pending steps of a node. Returns the node at which `abort` ends the exploration, or
/// `None` once all steps are explored.
fn expand(
    cx: &mut Cx,
    cpa: &mut Composite,
    exploration: &mut Exploration,
    abort: &mut dyn FnMut(&Arg, ArgId) -> bool,
    id: ArgId,
) -> Result<Option<ArgId>, Stop> {
    if exploration.arg().root() == Some(id)
        && exploration.arg().target(id).is_some()
        && abort(exploration.arg(), id)
    {
        exploration.requeue(id);
        return Ok(Some(id));
    }
    // The node's own state and precision may change while it is expanded, by a merge into itself.
    let state = exploration.arg().state(id).clone();
    let precision = exploration.arg().precision(id).clone();
    let steps = exploration.take_steps(cpa, id);
    let before = exploration.statistics.successors;
    for (index, &step) in steps.iter().enumerate() {
        let mut explorer = Explorer { cx, cpa, exploration, abort, id, step };
        let result = explorer.run(&state, &precision);
        if result != Ok(None) {
            exploration.requeue_steps(id, steps[index + 1..].iter().copied());
            return result;
        }
    }
    let statistics = &mut exploration.statistics;
    statistics.max_successors = statistics.max_successors.max(statistics.successors - before);
    Ok(None)
}

/// The exploration of one step of one node.
struct Explorer<'a> {
    cx: &'a mut Cx,
    cpa: &'a mut Composite,
    exploration: &'a mut Exploration,
    abort: &'a mut dyn FnMut(&Arg, ArgId) -> bool,
    id: ArgId,
    step: Step,
}

impl Explorer<'_> {
    /// Adds the successors of `state` along the step to the ARG. Stops at the first node for which
    /// `abort` holds, and returns it. An unfinished step is requeued.
    fn run(&mut self, state: &State, precision: &Precision) -> Result<Option<ArgId>, Stop> {
        let result = self.explore(state, precision);
        result.inspect_err(|_| self.exploration.requeue_steps(self.id, [self.step]))
    }

    fn explore(&mut self, state: &State, precision: &Precision) -> Result<Option<ArgId>, Stop> {
        let location = self.step.destination(self.cpa.program());
        let successors = self.cpa.transfer(self.cx, state, self.step, precision)?;
        let count = successors.len();
        let known: Vec<ArgId> = self.children_of_step();
        for (index, successor) in successors.into_iter().enumerate() {
            self.exploration.statistics.successors += 1;
            let adjusted =
                self.cpa.adjust(self.cx, successor, precision, location, Some(self.step))?;
            let Some((successor, precision)) = adjusted else { continue };
            let end = if self.exploration.aggregates && count == 1 {
                follow(self.cx, self.cpa, (successor, &precision), location)?
            } else {
                Some(Sequence { state: successor, location, steps: Vec::new() })
            };
            let Some(Sequence { state: successor, location, steps }) = end else { continue };
            self.exploration.statistics.successors += steps.len() as u64;
            if self.is_known(&known, &successor)?.is_some() {
                continue;
            }
            let added = self.handle(successor, precision.clone(), location)?;
            if !steps.is_empty() {
                let aggregate = Box::new(Aggregate { precision, steps });
                self.exploration.arg.node_mut(added.node()).aggregate = Some(aggregate);
            }
            if let Added::New(changed) | Added::Merged(changed) = added
                && (self.abort)(self.exploration.arg(), changed)
            {
                self.exploration.requeue_steps(self.id, (index + 1 < count).then_some(self.step));
                return Ok(Some(changed));
            }
        }
        Ok(None)
    }

    fn children_of_step(&self) -> Vec<ArgId> {
        let children = self.exploration.arg().children(self.id).iter();
        children.filter(|(_, step)| *step == self.step).map(|&(child, _)| child).collect()
    }

    /// The node in `known`, the children from an earlier exploration of this step, whose state
    /// equals `successor`, if there is one.
    fn is_known(&mut self, known: &[ArgId], successor: &State) -> Result<Option<ArgId>, Stop> {
        for &child in known {
            let arg = self.exploration.arg();
            if arg.is_alive(child) && self.cpa.equal(self.cx, successor, arg.state(child))? {
                return Ok(Some(child));
            }
        }
        Ok(None)
    }

    /// Merges, covers or adds a successor.
    fn handle(
        &mut self,
        state: State,
        precision: Precision,
        location: NodeId,
    ) -> Result<Added, Stop> {
        let key = self.cpa.partition(&state);
        let parent = (self.id, self.step);
        if let Some((other, merged)) = self.find_merge(key, &state, &precision)? {
            let Some(merged) = merged else {
                self.exploration.absorb(self.cpa, other, &precision, parent);
                return Ok(Added::Known(other));
            };
            self.exploration.merge_into(self.cpa, other, merged, &precision, parent);
            return Ok(Added::Merged(other));
        }
        if self.cpa.coverable(&state)
            && let Some(by) = self.find_cover(key, &state)?
        {
            let id =
                self.exploration.add_covered(self.cpa, (state, precision), location, parent, by);
            return Ok(Added::Covered(id));
        }
        Ok(Added::New(self.exploration.add(self.cpa, state, precision, location, Some(parent))))
    }

    /// The most recent reached node that merges with the state, and its new state if it changes.
    fn find_merge(
        &mut self,
        key: PartitionKey,
        state: &State,
        precision: &Precision,
    ) -> Result<Option<(ArgId, Option<State>)>, Stop> {
        if !self.cpa.merges() {
            return Ok(None);
        }
        // Components with fingerprints do not merge, so they agree only if the reached state covers
        // the new one.
        for other in self.exploration.reached.greater(self.cpa, key, state) {
            match self.cpa.merge(self.cx, state, self.exploration.arg().state(other), precision)? {
                Merge::Separate => {}
                Merge::Contained => return Ok(Some((other, None))),
                Merge::Changed(merged) => return Ok(Some((other, Some(merged)))),
            }
        }
        Ok(None)
    }

    /// The most recent reached node that covers the state.
    fn find_cover(&mut self, key: PartitionKey, state: &State) -> Result<Option<ArgId>, Stop> {
        for other in self.exploration.covering_states(self.cpa, key, state) {
            if self.cpa.leq(self.cx, state, self.exploration.arg().state(other))? {
                return Ok(Some(other));
            }
        }
        Ok(None)
    }
}
