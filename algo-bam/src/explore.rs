// SPDX-License-Identifier: Apache-2.0
//! Nested exploration: a block entry starts a nested analysis, whose exit states are expanded into
//! the enclosing graph (section 2.2).
//!
//! Nested analyses live on an explicit stack. A graph is settled once it and all graphs it uses are
//! fully explored. Mutually recursive graphs are iterated until their summaries stabilise and are
//! then settled together.

use cfa::{BlockId, EdgeId};
use cpa_core::cpa_algorithm::{add_successor, explore, next};
use cpa_core::{ArgId, Cx, Exploration, Precision, Site, State, Step, Stop};

use crate::bam::Bam;
use crate::block_graph::{BlockGraph, BlockUse, ExitLink, GraphId};

/// A target and its graph.
pub(crate) type Found = (GraphId, ArgId);

/// Why the exploration of a graph paused.
enum Pause {
    /// The waitlist is empty.
    Idle,
    /// A target was found.
    Target,
    /// The given block graph must be explored first.
    Enter(GraphId),
}

/// The block graphs that a graph depends on and that are not yet known to be fully explored and
/// free of targets.
struct Dependencies {
    /// The dependencies that are not on the stack of graphs under exploration.
    members: Vec<GraphId>,
    /// Whether a dependency lies further down the stack of graphs under exploration, as in a
    /// recursion. The graph then cannot be marked as settled yet.
    below: bool,
    /// One of `members` that has pending work, if any.
    unfinished: Option<GraphId>,
}

impl Bam {
    /// Explores until a target is found or all block graphs in use are fully explored.
    pub(crate) fn explore(&mut self, cx: &mut Cx) -> Result<Option<Found>, Stop> {
        let mut stack = vec![self.start(cx)?];
        while let Some(&top) = stack.last() {
            cx.check()?;
            let graph = self.store.get(top);
            if let Some(target) = graph.target() {
                return Ok(Some((top, target)));
            }
            if graph.settled {
                stack.pop();
                continue;
            }
            match self.advance(cx, top)? {
                Pause::Target => continue,
                Pause::Enter(inner) if !stack.contains(&inner) => {
                    stack.push(inner);
                    self.counters.max_depth = self.counters.max_depth.max(stack.len());
                    continue;
                }
                Pause::Enter(_) => continue,
                Pause::Idle => {}
            }
            self.apply_summaries(cx, top)?;
            if self.store.get(top).exploration.waiting() > 0 {
                continue;
            }
            let dependencies = self.dependencies(top, &stack);
            if let Some(inner) = dependencies.unfinished {
                stack.push(inner);
                continue;
            }
            if !dependencies.below {
                self.settle(top);
                dependencies.members.into_iter().for_each(|member| self.settle(member));
            }
            stack.pop();
        }
        Ok(None)
    }

    fn settle(&mut self, id: GraphId) {
        let graph = self.store.get_mut(id);
        graph.settled = true;
        for node in std::mem::take(&mut graph.pending) {
            graph.uses.get_mut(&node).into_iter().flatten().for_each(|usage| usage.sealed = true);
        }
    }

    fn dependencies(&self, top: GraphId, stack: &[GraphId]) -> Dependencies {
        let mut found = Dependencies { members: Vec::new(), below: false, unfinished: None };
        let mut open = vec![top];
        while let Some(id) = open.pop() {
            let graph = self.store.get(id);
            for inner in
                graph.pending.iter().flat_map(|node| &graph.uses[node]).map(|usage| usage.inner)
            {
                let there = self.store.get(inner);
                if there.settled || inner == top || found.members.contains(&inner) {
                    continue;
                }
                if stack.contains(&inner) {
                    found.below = true;
                    continue;
                }
                found.members.push(inner);
                open.push(inner);
                if self.has_work(there) {
                    found.unfinished = Some(inner);
                    return found;
                }
            }
        }
        found
    }

    fn has_work(&self, graph: &BlockGraph) -> bool {
        let new_exits = |usage: &BlockUse| !self.store.get(usage.inner).new_exits(usage).is_empty();
        graph.exploration.waiting() > 0
            || graph.target().is_some()
            || graph.pending.iter().flat_map(|node| &graph.uses[node]).any(new_exits)
    }

    /// Returns the outermost graph, that of the whole program. The first call creates the graph
    /// with the initial state.
    fn start(&mut self, cx: &mut Cx) -> Result<GraphId, Stop> {
        if let Some(main) = self.main {
            return Ok(main);
        }
        let (state, precision, location) = self.cpa.initial(cx)?;
        let mut exploration = Exploration::new((self.settings.waitlist)(), self.settings.remerge);
        exploration.start_at(&self.cpa, state.clone(), precision.clone(), location);
        let main =
            self.store.insert(BlockGraph::new(self.blocks.main(), state, precision, exploration));
        self.main = Some(main);
        Ok(main)
    }

    /// Expands the nodes of a graph until it must pause.
    fn advance(&mut self, cx: &mut Cx, at: GraphId) -> Result<Pause, Stop> {
        loop {
            let graph = self.store.get_mut(at);
            let Some(id) = next(cx, &mut self.cpa, &mut graph.exploration, &mut None)? else {
                return Ok(Pause::Idle);
            };
            self.counters.expanded += 1;
            let location = graph.arg().location(id);
            let steps = graph.exploration.take_steps(&self.cpa, id);
            if graph.arg().target(id).is_some() {
                graph.targets.insert(id);
                return Ok(Pause::Target);
            }
            if self.blocks.get(graph.block).ends_at(location) {
                graph.exits.insert(id);
                continue;
            }
            if let Some(block) = self.blocks.of_head(location).filter(|&block| block != graph.block)
            {
                if let Some(pause) = self.visit(cx, at, id, (block, None))? {
                    return Ok(pause);
                }
                continue;
            }
            for (index, &step) in steps.iter().enumerate() {
                let pause = match self.call(step, location) {
                    Some((block, edge)) => self.visit(cx, at, id, (block, Some(edge))),
                    None => self.step(cx, at, id, step),
                };
                if let Some(result) = pause.transpose() {
                    let rest = &steps[index + usize::from(result.is_ok())..];
                    self.store.get_mut(at).exploration.requeue_steps(id, rest.iter().copied());
                    return result;
                }
            }
        }
    }

    fn step(
        &mut self,
        cx: &mut Cx,
        at: GraphId,
        id: ArgId,
        step: Step,
    ) -> Result<Option<Pause>, Stop> {
        let graph = self.store.get_mut(at);
        let target = explore(cx, &mut self.cpa, &mut graph.exploration, id, step)?;
        graph.targets.extend(target);
        Ok(target.map(|_| Pause::Target))
    }

    /// The block called by a step from a call site. Summary edges are labelled with the return
    /// step, so that is the step which is requeued when they are removed.
    fn call(&self, step: Step, location: cfa::NodeId) -> Option<(BlockId, EdgeId)> {
        let (Step::Enter(edge) | Step::Leave(edge)) = step else { return None };
        if self.program.edge(edge).src != location {
            return None;
        }
        self.blocks.of_call(&self.program, edge).map(|block| (block, edge))
    }

    /// Enters `block` at node `id` of graph `at` and applies the exit states known so far. `call`
    /// is the call edge, or `None` for a loop. Returns a reason to pause if a target was found or
    /// the block's graph must be explored first.
    fn visit(
        &mut self,
        cx: &mut Cx,
        at: GraphId,
        id: ArgId,
        (block, call): (BlockId, Option<EdgeId>),
    ) -> Result<Option<Pause>, Stop> {
        let result = self.enter(cx, at, id, (block, call)).and_then(|()| {
            match self.store.get(at).target() {
                Some(_) => Ok(()),
                None => self.apply_summaries_at(cx, at, id),
            }
        });
        result.inspect_err(|_| self.store.get_mut(at).exploration.requeue(id))?;
        if self.store.get(at).target().is_some() {
            return Ok(Some(Pause::Target));
        }
        let uses = self.store.get(at).uses.get(&id).into_iter().flatten();
        let unfinished = uses
            .map(|usage| usage.inner)
            .find(|&inner| inner != at && !self.store.get(inner).settled);
        Ok(unfinished.map(Pause::Enter))
    }

    fn enter(
        &mut self,
        cx: &mut Cx,
        at: GraphId,
        id: ArgId,
        (block, call): (BlockId, Option<EdgeId>),
    ) -> Result<(), Stop> {
        let arg = self.store.get(at).arg();
        let (state, precision) = (arg.state(id).clone(), arg.precision(id).clone());
        let mut entries: Vec<(State, Precision)> = Vec::new();
        match call {
            None => entries.push((state, precision)),
            Some(edge) => {
                let step = Step::Enter(edge);
                let location = step.destination(&self.program);
                for entry in self.cpa.transfer(cx, &state, step, &precision)? {
                    let Some(entry) =
                        self.cpa.adjust(cx, entry, &precision, location, Some(step))?
                    else {
                        continue;
                    };
                    if self.cpa.target(&entry.0).is_none() {
                        entries.push(entry);
                        continue;
                    }
                    let (cpa, graph) = (&mut self.cpa, self.store.get_mut(at));
                    let added = add_successor(
                        cx,
                        cpa,
                        &mut graph.exploration,
                        entry,
                        location,
                        (id, step),
                    )?;
                    graph.targets.insert(added.node());
                }
            }
        }
        let mut uses = Vec::new();
        for (entry, precision) in entries {
            let inner = self.graph(cx, block, &entry, &precision)?;
            uses.push(BlockUse { inner, entry, precision, done: Vec::new(), sealed: false });
        }
        let graph = self.store.get_mut(at);
        graph.pending.remove(&id);
        if uses.is_empty() {
            graph.uses.remove(&id);
        } else {
            graph.pending.insert(id);
            graph.uses.insert(id, uses);
        }
        Ok(())
    }

    /// Reduces `entry` and `precision` to `block`, and returns the cached graph for them. Creates
    /// an unexplored graph if the cache has none.
    fn graph(
        &mut self,
        cx: &mut Cx,
        block: BlockId,
        entry: &State,
        precision: &Precision,
    ) -> Result<GraphId, Stop> {
        let entry = self.reducers.reduce(cx, block, entry)?;
        let precision = self.reducers.reduce_precision(block, precision);
        let key = (block, &entry, &precision);
        if let Some(known) = self.store.find(cx, &mut self.cpa, &mut self.reducers, key)? {
            return Ok(known);
        }
        let mut exploration = Exploration::new((self.settings.waitlist)(), self.settings.remerge);
        let location = self.blocks.get(block).entry;
        exploration.start_at(&self.cpa, entry.clone(), precision.clone(), location);
        let id = self.store.insert(BlockGraph::new(block, entry, precision, exploration));
        self.store.register(&self.cpa, &mut self.reducers, id);
        Ok(id)
    }

    /// Applies the new exit states at all pending nodes of a graph.
    fn apply_summaries(&mut self, cx: &mut Cx, at: GraphId) -> Result<(), Stop> {
        let pending: Vec<ArgId> = self.store.get(at).pending.iter().copied().collect();
        for id in pending {
            if self.store.get(at).arg().is_alive(id) {
                self.apply_summaries_at(cx, at, id)?;
            } else {
                let graph = self.store.get_mut(at);
                graph.pending.remove(&id);
                graph.uses.remove(&id);
            }
        }
        Ok(())
    }

    /// Applies the new exit states of the blocks that start at a node.
    fn apply_summaries_at(&mut self, cx: &mut Cx, at: GraphId, id: ArgId) -> Result<(), Stop> {
        let uses = self.store.get(at).uses.get(&id).map_or(0, Vec::len);
        let mut finished = true;
        for index in 0..uses {
            let usage = &self.store.get(at).uses[&id][index];
            let inner = self.store.get(usage.inner);
            // Read first: a settled graph gains no further exit states.
            let settled = inner.settled;
            for exit in inner.new_exits(usage) {
                self.leave(cx, at, id, index, exit)?;
            }
            finished &= settled;
            if settled
                && let Some(usage) =
                    self.store.get_mut(at).uses.get_mut(&id).and_then(|uses| uses.get_mut(index))
            {
                usage.sealed = true;
            }
        }
        if finished {
            self.store.get_mut(at).pending.remove(&id);
        }
        Ok(())
    }

    /// Continues graph `at` after an inner block: expands the state of the block's node `exit` to
    /// the caller's context, and adds the result below node `id`. `index` selects one of the block
    /// uses at `id`.
    fn leave(
        &mut self,
        cx: &mut Cx,
        at: GraphId,
        id: ArgId,
        index: usize,
        exit: ArgId,
    ) -> Result<(), Stop> {
        let usage = self.store.get(at).uses[&id][index].clone();
        let caller = self.store.get(at).arg().state(id).clone();
        let inner = self.store.get(usage.inner);
        let block = inner.block;
        let arg = inner.arg();
        let (state, learned) = (arg.state(exit).clone(), arg.precision(exit).clone());
        let call = self.call_of(at, id);
        let site = Site { block, call, caller: &caller, entry: &usage.entry };
        let expanded = self.reducers.expand(cx, &site, &state)?;
        let (step, location) = match (call, arg.parents(exit).first()) {
            (Some(edge), _) => (Step::Leave(edge), self.program.edge(edge).dst),
            (None, Some(&(_, step))) => (step, arg.location(exit)),
            (None, None) => return Err(Stop::Internal(format!("{block} ends where it begins"))),
        };
        let precision = self.reducers.expand_precision(&usage.precision, &learned);
        let successors = match call {
            None => vec![expanded],
            Some(_) => self.cpa.transfer(cx, &expanded, step, &precision)?,
        };
        let recursive = self.blocks.get(block).recursive;
        for successor in successors {
            let successor = match call {
                Some(edge) if recursive => self.reducers.rebuild(edge, &caller, &successor),
                _ => successor,
            };
            let Some(adjusted) =
                self.cpa.adjust(cx, successor, &precision, location, Some(step))?
            else {
                continue;
            };
            let (cpa, graph) = (&mut self.cpa, self.store.get_mut(at));
            let added =
                add_successor(cx, cpa, &mut graph.exploration, adjusted, location, (id, step))?;
            let child = added.node();
            if graph.arg().target(child).is_some() {
                graph.targets.insert(child);
            }
            let link = ExitLink {
                inner: usage.inner,
                exit,
                entry: usage.entry.clone(),
                precision: usage.precision.clone(),
            };
            // Keeping the oldest origin makes path reconstruction terminate.
            graph.links.entry((id, child)).or_insert(link);
        }
        if let Some(usage) =
            self.store.get_mut(at).uses.get_mut(&id).and_then(|uses| uses.get_mut(index))
        {
            usage.done.retain(|(done, _)| *done != exit);
            usage.done.push((exit, state));
        }
        Ok(())
    }

    /// The call edge at the location of a node; none if a loop begins there.
    pub(crate) fn call_of(&self, at: GraphId, id: ArgId) -> Option<EdgeId> {
        let graph = self.store.get(at);
        let location = graph.arg().location(id);
        if self.blocks.of_head(location).is_some_and(|block| block != graph.block) {
            return None;
        }
        let mut leaving = self.program.node(location).leaving.iter().copied();
        leaving.find(|&edge| self.blocks.of_call(&self.program, edge).is_some())
    }
}
