// SPDX-License-Identifier: Apache-2.0
//! The recursive iteration strategy (Bourdoncle, 1993) with a bounded number of states per location
//! (Rival and Mauborgne, *The Trace Partitioning Abstract Domain*, 2007).

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ops::Range;

use cfa::{EdgeId, FuncId, NodeId, Op, Step};
use cpa_core::domain::{Cfg, Detail, Env, Level};
use cpa_core::{Cx, PartitionKey, Stop};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashSet};
use steps::Cost;

use crate::Precision;
use crate::blocks::{Block, Body, Functions, Position, USUAL_DEPTH};
use crate::calls::user_call;
use crate::erased::{AnyDomain, State};
use crate::findings::{Findings, Log, Recorder, SummaryAlarms, Visit};
use crate::solver::Solver;

/// The pseudo-position under which a frontier collects the states that return from the function.
const RETURN: Position = Position::MAX;
/// The maximum number of partitions at a location, including those that distinguish the states of a
/// state machine in the program.
pub(crate) const MAX_MODES: usize = 128;
/// The maximum number of blocks of a loop over variable arguments that every pass unrolls.
const SHORT_LOOP: usize = 40;
/// The maximum number of unrolled iterations of such a loop.
const UNROLLED_ARGUMENTS: u32 = 8;
/// The steps after which such a loop is not unrolled further.
const STEPS_FOR_ARGUMENTS: u64 = 1000;
/// The steps between two polls of the budget.
const POLL_INTERVAL: u64 = 4096;
/// The cost of ordering a block within one loop.
const ORDERING_COST: Cost = Cost::new(100);
/// The cost of going from a block to the head of its loop.
const PARENT_COST: Cost = Cost::new(4);

/// The states that wait at the starts of blocks.
pub(crate) type Frontier = BTreeMap<Position, Vec<State>>;

/// What a pass records besides its alarms.
#[derive(Default, PartialEq)]
pub(crate) struct Watched {
    /// The nodes whose states are logged.
    pub(crate) nodes: FxHashSet<NodeId>,
    /// The loop heads whose states are logged, unless the domain has a summary of the loop.
    pub(crate) heads: FxHashSet<NodeId>,
    /// Whether the self-check tests that the final invariants are inductive.
    pub(crate) induction: bool,
}

/// One analysis of a program at one precision.
pub(crate) struct Pass<'p> {
    pub(crate) cx: &'p Cx,
    pub(crate) domain: &'p mut dyn AnyDomain,
    pub(crate) cfg: &'p Cfg,
    pub(crate) functions: &'p Functions,
    pub(crate) findings: &'p Findings,
    pub(crate) precision: Precision,
    pub(crate) watched: &'p Watched,
    pub(crate) log: Log,
    /// The edges of the active calls.
    pub(crate) calls: Vec<EdgeId>,
    pub(crate) solver: &'p mut Solver,
    pub(crate) transfers: u64,
    /// The edges at which earlier passes have left a check open, once they are needed.
    pub(crate) open_edges: OnceCell<FxHashSet<EdgeId>>,
    /// The functions whose [deep orderings](Body::deep_orderings) this pass has charged. All passes and threads
    /// share the blocks, so the one that happens to order them cannot be charged alone.
    ordered: FxHashSet<FuncId>,
    next_poll: u64,
    /// The step at which the analysis gives up.
    pub(crate) last_step: u64,
}

impl<'p> Pass<'p> {
    /// A pass that starts from the `findings` of earlier ones.
    pub(crate) fn new(
        cx: &'p Cx,
        domain: &'p mut dyn AnyDomain,
        functions: &'p Functions,
        findings: &'p Findings,
        solver: &'p mut Solver,
        watched: &'p Watched,
    ) -> Self {
        let precision = solver.precision;
        let transfers = std::mem::take(&mut solver.earlier_transfers);
        Self {
            cx,
            domain,
            cfg: &functions.cfg,
            functions,
            findings,
            precision,
            watched,
            log: Log::default(),
            calls: Vec::new(),
            solver,
            transfers,
            open_edges: OnceCell::new(),
            ordered: FxHashSet::default(),
            next_poll: 0,
            last_step: u64::MAX,
        }
    }

    /// The steps of this pass so far: its transfers plus the work that the domain reports.
    pub(crate) fn steps(&self) -> u64 {
        self.transfers + self.domain.work()
    }

    /// Runs `work` with the domain and an environment that logs alarms at `edge`, under the current
    /// call stack.
    pub(crate) fn at(&mut self, edge: EdgeId, work: impl FnOnce(&mut dyn AnyDomain, &mut Env<'_>)) {
        let (obligations, call) = (&self.findings.obligations, user_call(self.cfg, &self.calls));
        let calls_user = |call: &EdgeId| matches!(self.cfg.edge(*call).op, Op::Call { callee, .. } if !self.cfg.is_model(callee));
        let inlined_call = self.calls.iter().copied().rfind(calls_user);
        let recorder = &mut Recorder { log: &mut self.log, obligations, edge, call, inlined_call };
        work(self.domain, &mut Env { calls: &self.calls, alarms: recorder });
    }

    /// Raises the `alarms` of a summary at each edge of the `blocks` that it replaces.
    pub(crate) fn raise_within(&mut self, blocks: &[Block], alarms: &SummaryAlarms) {
        for &(fault, cause, known) in &alarms.0 {
            for &edge in blocks.iter().flat_map(|block| &block.edges) {
                self.at(edge, |_, env| env.alarms.raise(fault, cause, known));
            }
        }
    }

    /// Moves states along a step, and appends their successors to `next`.
    pub(crate) fn post(
        &mut self,
        step: Step,
        states: impl IntoIterator<Item = State>,
        next: &mut Vec<State>,
    ) {
        self.at(step.edge(), |domain, env| {
            states.into_iter().for_each(|state| domain.post(env, state, step, next));
        });
    }

    fn join_all(&mut self, states: Vec<State>) -> Option<State> {
        states.into_iter().reduce(|one, other| self.domain.join(one, other))
    }

    pub(crate) fn join_by_key(&mut self, states: Vec<State>, level: Level) -> Vec<State> {
        let mut groups: IndexMap<PartitionKey, Vec<State>, FxBuildHasher> = IndexMap::default();
        for state in states {
            groups.entry(self.domain.key(&state, level)).or_default().push(state);
        }
        groups.into_values().filter_map(|group| self.join_all(group)).collect()
    }

    /// Lets the domain abstract the heaps of `states` that are to be joined, if their shapes are among
    /// their keys. Otherwise each iteration of a loop might have a new key.
    pub(crate) fn abstract_shapes(&mut self, states: &mut [State]) {
        if self.precision.detail == Detail::Shapes {
            states.iter_mut().for_each(|state| self.domain.collect_garbage(state, true));
        }
    }

    /// Joins states with equal keys, at ever coarser levels until few enough are left.
    pub(crate) fn merge(&mut self, mut states: Vec<State>) -> Vec<State> {
        if states.len() <= self.precision.paths {
            return states;
        }
        self.abstract_shapes(&mut states);
        let count = |level| {
            FxHashSet::from_iter(states.iter().map(|state| self.domain.key(state, level))).len()
        };
        let modes = count(Level::Modes);
        for level in [Level::Flags, Level::Results, Level::Modes] {
            let keys = count(level);
            if keys < self.precision.partitions + modes && keys <= MAX_MODES {
                return if keys == states.len() { states } else { self.join_by_key(states, level) };
            }
        }
        Vec::from_iter(self.join_all(states))
    }

    /// Analyses `body` from a `state` at its entry, and returns the states in which the
    /// function returns.
    pub(crate) fn run(&mut self, body: &Body, state: State) -> Result<Vec<State>, Stop> {
        if body.deep_orderings > 0 && self.ordered.insert(body.func) {
            steps::charge(ORDERING_COST, body.deep_orderings);
        }
        let mut frontier = BTreeMap::new();
        self.arrive(body, 0, vec![state], &mut frontier);
        self.sweep(body, 0..body.blocks.len(), &mut frontier)?;
        let mut exits = frontier.remove(&RETURN).unwrap_or_default();
        exits.iter_mut().for_each(|exit| self.domain.leave_body(body.func, exit));
        Ok(exits)
    }

    /// Whether an earlier pass has proved `node` unreachable. If so, logs that this analysis relies on it.
    pub(crate) fn prunes(&mut self, node: NodeId) -> bool {
        let is_dead = !self.findings.reached.contains(node.index());
        if is_dead {
            self.log.pruned.insert(node);
        }
        is_dead
    }

    /// Adds `states` to `frontier` at the block `position`, without the variables that are dead
    /// there. Drops the states if an earlier pass has proved the block unreachable.
    pub(crate) fn arrive(
        &mut self,
        body: &Body,
        position: Position,
        mut states: Vec<State>,
        frontier: &mut Frontier,
    ) {
        let block = &body.blocks[position];
        if states.is_empty() || self.prunes(block.node) {
            return;
        }
        for state in &mut states {
            self.domain.forget_dead(state, body.func, &block.live);
            self.domain.arrive(state, block.node);
        }
        frontier.entry(position).or_default().append(&mut states);
    }

    /// Propagates the states of `frontier` through the blocks in `range` until no state is left in
    /// the range. Each loop that starts in the range must also end in it.
    pub(crate) fn sweep(
        &mut self,
        body: &Body,
        range: Range<Position>,
        frontier: &mut Frontier,
    ) -> Result<(), Stop> {
        while let Some((&first, _)) = frontier.range(range.clone()).next() {
            let ancestors =
                std::iter::successors(Some(first), |&position| body.blocks[position].parent);
            let within = ancestors.take_while(|position| range.contains(position));
            let (depth, outermost) = within.enumerate().last().unwrap_or((0, first));
            steps::charge(PARENT_COST, depth.saturating_sub(USUAL_DEPTH));
            if self.pass_segment(body, outermost, frontier)? {
                continue;
            }
            if let Some(end) = body.blocks[outermost].loop_end {
                self.iterate(body, outermost..end, frontier)?;
            } else {
                self.advance(body, first, frontier)?;
            }
        }
        Ok(())
    }

    /// Moves the states at a block that heads no loop to its successors.
    pub(crate) fn advance(
        &mut self,
        body: &Body,
        position: Position,
        frontier: &mut Frontier,
    ) -> Result<(), Stop> {
        let mut states = frontier.remove(&position).unwrap_or_default();
        let is_crowded = states.len() > 2 * self.precision.partitions.max(self.precision.paths);
        let block = &body.blocks[position];
        if block.is_join && Some(position) != body.exit || is_crowded {
            states = self.merge(states);
        }
        self.execute(body, position, states, frontier)
    }

    fn poll(&mut self) -> Result<(), Stop> {
        let steps = self.steps();
        if steps >= self.next_poll {
            self.next_poll = steps + POLL_INTERVAL;
            self.cx.check()?;
            if steps > self.last_step || !self.domain.is_valid() {
                return Err(Stop::GaveUp(
                    "the abstract interpretation takes too many steps".into(),
                ));
            }
        }
        Ok(())
    }

    pub(crate) fn watch(&mut self, node: NodeId, states: &[State]) {
        if self.watched.nodes.contains(&node) || self.watched.heads.contains(&node) {
            let visit = |state| Visit { calls: self.calls.clone(), node, state };
            self.log.states.extend(states.iter().cloned().map(visit));
        }
    }

    /// The states after the straight-line part of a block.
    pub(crate) fn straight_line(
        &mut self,
        body: &Body,
        position: Position,
        mut states: Vec<State>,
    ) -> Result<Vec<State>, Stop> {
        let block = &body.blocks[position];
        self.poll()?;
        self.evaluate_early(&block.early_operands, &states)?;
        for (node, edges, interruption) in block.stretches() {
            // The end of the last edge is the start of another block, unless this one branches there.
            let ends_at_block = interruption.is_none() && block.successors.len() == 1;
            if !edges.is_empty() || !ends_at_block || node == block.node {
                self.watch(node, &states);
            }
            states = self.pass_edges(node, edges, ends_at_block, states)?;
            if let Some(interruption) = interruption.filter(|_| !states.is_empty()) {
                states = self.interrupt(interruption, states)?;
                states.iter_mut().for_each(|state| self.domain.collect_garbage(state, false));
            }
            if states.is_empty() {
                break;
            }
        }
        Ok(states)
    }

    /// The states after the straight line of `edges` from `node`. The states at its end are watched
    /// unless it `ends_at_block`.
    fn pass_edges(
        &mut self,
        node: NodeId,
        edges: &[EdgeId],
        ends_at_block: bool,
        mut states: Vec<State>,
    ) -> Result<Vec<State>, Stop> {
        let (cfg, mut next, mut taken) = (self.cfg, Vec::new(), 0);
        for &edge in edges {
            self.count_transfers(states.len());
            match cfg.edge(edge).op {
                Op::Skip => {}
                Op::Call { callee, .. } => states = self.call(edge, callee, states)?,
                _ => {
                    let before = states.len();
                    self.post(Step::Edge(edge), states.drain(..), &mut next);
                    std::mem::swap(&mut states, &mut next);
                    if states.len() > before.max(4 * self.precision.partitions) {
                        states = self.merge(states);
                        self.poll()?;
                    }
                }
            }
            if states.is_empty() {
                break;
            }
            taken += 1;
            if taken < edges.len() || !ends_at_block {
                self.watch(cfg.edge(edge).dst, &states);
            }
        }
        self.log.reach(node, taken);
        Ok(states)
    }

    /// Counts and charges the transfers of so many `states` along one edge.
    pub(crate) fn count_transfers(&mut self, states: usize) {
        self.transfers += states as u64;
        steps::charge(self.precision.transfer_cost(), states);
    }

    pub(crate) fn execute(
        &mut self,
        body: &Body,
        position: Position,
        mut states: Vec<State>,
        frontier: &mut Frontier,
    ) -> Result<(), Stop> {
        let block = &body.blocks[position];
        states.iter_mut().for_each(|state| self.domain.collect_garbage(state, false));
        let states = self.straight_line(body, position, states)?;
        if let Some(sides) = block.branch {
            let mut branches = [Vec::new(), Vec::new()];
            self.count_transfers(states.len());
            self.at(sides[0], |domain, env| {
                states
                    .into_iter()
                    .for_each(|state| domain.branch(env, state, sides, &mut branches));
            });
            for (&successor, states) in block.successors.iter().zip(branches) {
                self.arrive(body, successor, states, frontier);
            }
        } else if let Some((&successor, others)) = block.successors.split_last() {
            others.iter().for_each(|&other| self.arrive(body, other, states.clone(), frontier));
            self.arrive(body, successor, states, frontier);
        } else if Some(position) == body.exit {
            frontier.entry(RETURN).or_default().extend(states);
        }
        Ok(())
    }

    /// Analyses one iteration of the loop `blocks` from `states` at its head. Returns the states
    /// that get back to the head or leave the loop, by position.
    pub(crate) fn iteration(
        &mut self,
        body: &Body,
        blocks: &Range<Position>,
        states: Vec<State>,
    ) -> Result<Frontier, Stop> {
        let mut frontier = BTreeMap::new();
        self.execute(body, blocks.start, states, &mut frontier)?;
        self.sweep(body, blocks.start + 1..blocks.end, &mut frontier)?;
        Ok(frontier)
    }

    /// Moves each state at the loop head for which the domain can summarise the loop directly to
    /// the loop exit. Returns the remaining states.
    fn summarise_loop(
        &mut self,
        body: &Body,
        blocks: &Range<Position>,
        mut states: Vec<State>,
        frontier: &mut Frontier,
    ) -> Vec<State> {
        let own = &body.blocks[blocks.clone()];
        // A summary has no states within the loop.
        let is_watched = |block: &Block| {
            let nodes =
                |(node, edges): (_, usize)| self.functions.straight_line(node).take(edges + 1);
            block.lines().flat_map(nodes).any(|node| self.watched.nodes.contains(&node))
        };
        if !self.watched.nodes.is_empty() && own.iter().any(is_watched) {
            return states;
        }
        let mut exits = Vec::new();
        let mut alarms = SummaryAlarms::default();
        let count = states.len();
        states.retain(|state| {
            self.domain
                .apply_loop(own[0].node, state, &mut alarms)
                .map(|it| exits.extend(it))
                .is_none()
        });
        if states.len() < count {
            self.raise_within(own, &alarms);
            for (node, edges) in own.iter().flat_map(Block::lines) {
                self.log.summarised.insert(node);
                self.log.reach(node, edges);
            }
            let mut successors = own.iter().flat_map(|block| &block.successors);
            let &exit = successors.find(|it| !blocks.contains(it)).expect("the loop has an exit");
            self.arrive(body, exit, exits, frontier);
        }
        states
    }

    /// The precision with which the loop `blocks` is unrolled. An unsupported construct makes all memory
    /// unknown, so a short loop with one is unrolled in any pass. That shows that a loop over variable
    /// arguments ends at their null pointer.
    fn precision_of_loop(&self, blocks: &[Block]) -> Precision {
        let mut precision = self.precision;
        if blocks.len() <= SHORT_LOOP && self.functions.may_refuse(blocks) {
            precision.peeled = precision.peeled.max(UNROLLED_ARGUMENTS);
            precision.unrolled = precision.unrolled.max(UNROLLED_ARGUMENTS);
            precision.unrolling_steps = precision.unrolling_steps.max(STEPS_FOR_ARGUMENTS);
        }
        precision
    }

    /// Analyses the loop `blocks` completely, by a summary, unrolling or a fixpoint. Replaces the
    /// states of `frontier` inside the loop by the states that leave the loop.
    fn iterate(
        &mut self,
        body: &Body,
        blocks: Range<Position>,
        frontier: &mut Frontier,
    ) -> Result<(), Stop> {
        if self.precision.unrolls_short_loops && self.unroll_completely(body, &blocks, frontier)? {
            return Ok(());
        }
        // Jumps may enter it anywhere.
        self.sweep(body, blocks.start + 1..blocks.end, frontier)?;
        let states = frontier.remove(&blocks.start).unwrap_or_default();
        let mut states = self.summarise_loop(body, &blocks, states, frontier);
        if self.precision.detail == Detail::Shapes {
            self.abstract_shapes(&mut states);
            states = self.join_by_key(states, Level::Flags);
        }
        let mut states = self.merge(states);
        let Precision { peeled, unrolled, unrolling_steps, .. } =
            self.precision_of_loop(&body.blocks[blocks.clone()]);
        let last_step = self.steps() + unrolling_steps;
        let is_over_digits =
            self.precision.unrolled > 0 && self.functions.is_over_digits(body, blocks.start);
        for count in 0..unrolled {
            if states.is_empty() || self.steps() > last_step {
                break;
            }
            let mut exits = self.iteration(body, &blocks, states)?;
            states = self.merge(exits.remove(&blocks.start).unwrap_or_default());
            let is_counted = exits.is_empty();
            add_all(frontier, exits);
            if !is_counted && !is_over_digits && count + 1 >= peeled {
                break;
            }
        }
        if self.precision.paths == 1 || states.len() > self.precision.partitions {
            let level = if states.len() <= 2 { Level::Flags } else { Level::Modes };
            states = self.join_by_key(states, level);
        }
        // States that differ in more than their modes are worth an invariant each.
        while let Some(first) = states.pop() {
            let mut keys = vec![self.domain.key(&first, Level::Modes)];
            let mut entries = vec![first];
            entries.extend(states.extract_if(.., |state| {
                let key = self.domain.key(state, Level::Modes);
                let is_new = !keys.contains(&key);
                keys.push(key);
                is_new
            }));
            self.fixpoint(body, &blocks, entries, frontier)?;
        }
        Ok(())
    }
}

pub(crate) fn add_all(frontier: &mut Frontier, more: Frontier) {
    for (position, states) in more {
        frontier.entry(position).or_default().extend(states);
    }
}
