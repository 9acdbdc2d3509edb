// SPDX-License-Identifier: Apache-2.0
//! The recursive iteration strategy (Bourdoncle, 1993), with calls analysed in their context and a
//! bounded number of states per location (Blanchet et al., *A Static Analyzer for Large
//! Safety-Critical Software*, 2003).

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::liveness::DeadVars;
use cfa::{EdgeId, ExprId, FuncId, Loop, NodeId, Op, Program, RegionId, VarId};
use cfa_analysis::{Effects, ModRef};
use cpa_core::{Cx, Invariants, Stop};
use fixedbitset::FixedBitSet;
use numeric::Interval;

use crate::linear::Linear;
use crate::memory::{Cell, Contents};
use crate::state::{Context, State};
use crate::widening::LoopHead;

/// The effort of an analysis.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Precision {
    /// Up to this many states at a location are never joined.
    pub paths: usize,
    /// The most iterations of a loop that are analysed one by one.
    pub unrolled: u32,
    /// The abstract steps after which a loop is not unrolled further.
    pub unrolling_steps: u64,
}

/// Precisions of increasing cost. A later one does not always prove what an earlier one does.
pub const PRECISIONS: [Precision; 5] = [
    Precision { paths: 1, unrolled: 0, unrolling_steps: 0 },
    Precision { paths: 2, unrolled: 1, unrolling_steps: 5_000 },
    Precision { paths: 1, unrolled: 130, unrolling_steps: 10_000 },
    Precision { paths: 8, unrolled: 300, unrolling_steps: 100_000 },
    Precision { paths: 128, unrolled: 300, unrolling_steps: 500_000 },
];

/// The most states at a location after a join.
const MAX_STATES: usize = 6;
/// The limit on [`Precision::paths`] within a fixpoint iteration.
const FIXPOINT_PATHS: usize = 4;
/// The steps, beyond some for each edge, after which calls are analysed without their context. After
/// twice as many the analysis gives up.
const STEPS: u64 = 300_000;
const STEPS_PER_EDGE: u64 = 20;
/// The most unrolled iterations of a loop within the fixpoint iteration of another.
const NESTED_UNROLLING: u32 = 9;
/// Deeper calls are analysed without their context.
const MAX_DEPTH: usize = 64;

/// A superset of the edges that executions take. Unsupported constructs are taken to change any
/// state, and then to continue.
#[derive(Clone, Debug)]
pub struct Feasible(FixedBitSet);

impl Feasible {
    /// Whether an execution may take the edge.
    pub fn contains(&self, edge: EdgeId) -> bool {
        self.0.contains(edge.index())
    }

    /// Whether an execution may reach the location.
    pub fn reaches(&self, program: &Program, node: NodeId) -> bool {
        self.0.contains(program.edges.len() + node.index())
    }

    /// Combines two results for the same program.
    pub fn meet(self, other: &Self) -> Self {
        Self(&self.0 & &other.0)
    }
}

/// Analyses a program.
///
/// # Errors
/// If the budget of `cx` or the step limit is exhausted.
pub fn feasible_edges(cx: &Cx, program: &Program, precision: Precision) -> Result<Feasible, Stop> {
    Ok(analyse(cx, program, precision, false)?.0)
}

/// The invariants at loop heads that the first precision finds.
///
/// # Errors
/// As for [`feasible_edges`].
pub fn loop_invariants(cx: &Cx, program: &Program) -> Result<Invariants, Stop> {
    Ok(analyse(cx, program, PRECISIONS[0], true)?.1)
}

fn analyse(
    cx: &Cx,
    program: &Program,
    precision: Precision,
    exports: bool,
) -> Result<(Feasible, Invariants), Stop> {
    let context = &Context::new(program);
    let mut analysis = Analysis {
        cx,
        context,
        precision,
        dead: DeadVars::new(program),
        steps: 0,
        budget: STEPS + 2 * precision.unrolling_steps + STEPS_PER_EDGE * program.edges.len() as u64,
        heads: Vec::new(),
        calls: Vec::new(),
        visited: Vec::new(),
        detached: BTreeSet::new(),
        reentries: BTreeMap::new(),
        effects: BTreeMap::new(),
        mod_ref: ModRef::new(program),
        exports,
        at_heads: Vec::new(),
    };
    let mut initial = State::top(context);
    let zeros = Rc::new(Contents { summary: Some(Interval::constant(0)), ..Contents::default() });
    let zeroed = (0..program.regions.len())
        .map(RegionId::new)
        .filter(|&region| program.region(region).zeroed);
    initial.memory.extend(zeroed.map(|region| (region, Rc::clone(&zeros))));
    analysis.function(program.entry, vec![initial])?;
    let mut done = BTreeSet::new();
    while let Some(func) = analysis.detached.pop_first() {
        if done.insert(func) {
            analysis.function(entry(program, func), vec![State::top(context)])?;
        }
    }
    let mut invariants = Invariants::new();
    for (head, state) in analysis.at_heads {
        let facts = state.facts(program.node(head).func, &mut invariants.exprs);
        invariants.add_case(head, facts);
    }
    Ok((Feasible(analysis.visited.into_iter().collect()), invariants))
}

fn entry(program: &Program, func: FuncId) -> NodeId {
    program.func(func).body.expect("called functions have bodies").entry
}

/// States by location, in reverse post-order.
type Frontier<'c> = BTreeMap<(u32, NodeId), Vec<State<'c>>>;

struct Analysis<'c> {
    cx: &'c Cx,
    context: &'c Context<'c>,
    precision: Precision,
    dead: DeadVars,
    steps: u64,
    budget: u64,
    /// The heads of the active loops.
    heads: Vec<NodeId>,
    /// The active functions.
    calls: Vec<FuncId>,
    /// The members of [`Feasible`] so far. Those of an iteration that was not the last are removed.
    visited: Vec<usize>,
    /// Likewise the states at loop heads, if `exports` is set.
    at_heads: Vec<(NodeId, State<'c>)>,
    exports: bool,
    /// The functions that must be analysed for arbitrary states.
    detached: BTreeSet<FuncId>,
    mod_ref: ModRef,
    /// The states in which the active recursive functions are called again.
    reentries: BTreeMap<FuncId, Vec<State<'c>>>,
    effects: BTreeMap<FuncId, Effects>,
}

impl<'c> Analysis<'c> {
    fn key(&self, node: NodeId) -> (u32, NodeId) {
        (self.context.program.node(node).rpo, node)
    }

    fn merge(&self, states: Vec<State<'c>>) -> Vec<State<'c>> {
        if self.steps > self.budget / 2 {
            State::merge(states, 1, 1)
        } else if self.context.is_in_fixpoint() {
            State::merge(states, self.precision.paths.min(FIXPOINT_PATHS), MAX_STATES)
        } else {
            State::merge(states, self.precision.paths, MAX_STATES)
        }
    }

    /// The states at the exit of the function that is entered at `start`.
    fn function(&mut self, start: NodeId, states: Vec<State<'c>>) -> Result<Vec<State<'c>>, Stop> {
        self.calls.push(self.context.program.node(start).func);
        let exits = self.propagate(Frontier::from([(self.key(start), states)]), None)?;
        self.calls.pop();
        Ok(self.merge(exits.into_values().flatten().collect()))
    }

    /// Propagates states until they leave a loop, or reach an active loop head or the function's exit.
    fn propagate(
        &mut self,
        mut frontier: Frontier<'c>,
        within: Option<&Loop>,
    ) -> Result<Frontier<'c>, Stop> {
        let (program, mut exits) = (self.context.program, Frontier::new());
        while let Some((key @ (_, node), mut states)) = frontier.pop_first() {
            self.visited.push(program.edges.len() + node.index());
            let data = program.node(node);
            let is_exit = program.func(data.func).body.is_some_and(|body| body.exit == node);
            if data.leaving.is_empty() && !is_exit {
                continue;
            }
            if is_exit
                || self.heads.contains(&node)
                || within.is_some_and(|it| it.body.binary_search(&node).is_err())
            {
                exits.entry(key).or_default().append(&mut states);
                continue;
            }
            if data.entering.len() > 1 || states.len() > 2 * MAX_STATES {
                states = self.merge(states);
            }
            match program.loops.of_head(node) {
                Some(id) => self.iterate(program.loops.get(id), states, &mut frontier)?,
                None => self.step(node, states, &mut frontier)?,
            }
        }
        Ok(exits)
    }

    /// One iteration: the states that return to the head, and those that leave the loop.
    fn iteration(
        &mut self,
        it: &Loop,
        states: Vec<State<'c>>,
    ) -> Result<(Vec<State<'c>>, Frontier<'c>), Stop> {
        let mut frontier = Frontier::new();
        if self.exports {
            self.at_heads.extend(states.iter().map(|state| (it.head, state.clone())));
        }
        self.heads.push(it.head);
        self.step(it.head, states, &mut frontier)?;
        let mut exits = self.propagate(frontier, Some(it))?;
        self.heads.pop();
        Ok((exits.remove(&self.key(it.head)).unwrap_or_default(), exits))
    }

    /// Analyses a loop, and adds the states that leave it to `frontier`.
    fn iterate(
        &mut self,
        it: &Loop,
        mut states: Vec<State<'c>>,
        frontier: &mut Frontier<'c>,
    ) -> Result<(), Stop> {
        let mut leave = |exits: Frontier<'c>| {
            for (key, states) in exits {
                frontier.entry(key).or_default().extend(states);
            }
        };
        let end = (self.steps + self.precision.unrolling_steps).min(self.budget / 2);
        let is_nested = self.context.is_in_fixpoint();
        let limit = if is_nested { NESTED_UNROLLING } else { u32::MAX };
        for _ in 0..self.precision.unrolled.min(limit) {
            if states.is_empty() || self.steps > end {
                break;
            }
            let (arrivals, exits) = self.iteration(it, states)?;
            leave(exits);
            states = self.merge(arrivals);
        }
        // The cost of nested fixpoints multiplies.
        let (keep, most) =
            if is_nested { (1, 2) } else { (self.precision.paths.min(FIXPOINT_PATHS), MAX_STATES) };
        for state in State::merge(states, keep, most) {
            leave(self.fixpoint(state, |this, states| this.iteration(it, states))?);
        }
        Ok(())
    }

    /// Repeats `iteration` with widening until the state at the head is inductive, then narrows once.
    /// `iteration` returns the states that are back at the head, and a result; the last is returned.
    fn fixpoint<T>(
        &mut self,
        entry: State<'c>,
        iteration: impl Fn(&mut Self, Vec<State<'c>>) -> Result<(Vec<State<'c>>, T), Stop>,
    ) -> Result<T, Stop> {
        let context = self.context;
        let mut head = LoopHead::new(entry);
        let (visited, exported) = (self.visited.len(), self.at_heads.len());
        let outer_pinned = context.pinned.get();
        let mut outer_comparisons = context.comparisons.take();
        let mut is_narrowed = false;
        let result = loop {
            // Only the last iteration counts.
            self.visited.truncate(visited);
            self.at_heads.truncate(exported);
            context.pinned.set(context.fresh() + 1);
            let (arrivals, result) = iteration(self, vec![head.state.clone()])?;
            let comparisons = context.comparisons.take();
            let is_outer = |form: &&Linear| form.is_older(outer_pinned);
            outer_comparisons.extend(comparisons.iter().filter(is_outer).cloned());
            if is_narrowed {
                break result;
            }
            let arrivals = State::merge(arrivals, MAX_STATES, MAX_STATES);
            let is_inductive = head.update(arrivals, &comparisons);
            if is_inductive {
                is_narrowed = head.narrow();
                if !is_narrowed {
                    break result;
                }
            }
        };
        context.pinned.set(outer_pinned);
        context.comparisons.replace(outer_comparisons);
        Ok(result)
    }

    /// Takes the edges that leave a location.
    fn step(
        &mut self,
        node: NodeId,
        mut states: Vec<State<'c>>,
        frontier: &mut Frontier<'c>,
    ) -> Result<(), Stop> {
        let program = self.context.program;
        self.cx.check()?;
        self.steps += states.len() as u64;
        if self.steps > 2 * self.budget {
            return Err(Stop::GaveUp("the abstract interpretation does not converge".into()));
        }
        states.iter_mut().for_each(State::collect_if_grown);
        let (leaving, mut successors) = (&program.node(node).leaving, [Vec::new(), Vec::new()]);
        match &program.edge(leaving[0]).op {
            Op::Assume { cond, .. } => {
                for [no, yes] in states.into_iter().map(|state| state.branch(*cond)) {
                    successors[0].extend(yes);
                    successors[1].extend(no);
                }
            }
            Op::Call { callee, args, result } => {
                self.visited.push(leaving[0].index());
                successors[0] = self.call(*callee, args, *result, states)?;
            }
            &Op::Assign { var, value } => successors[0] = assign(states, var, value),
            op => successors[0].extend(states.into_iter().filter_map(|state| execute(state, op))),
        }
        for (&edge, mut states) in
            leaving.iter().zip(successors).filter(|(_, states)| !states.is_empty())
        {
            self.visited.push(edge.index());
            for state in &mut states {
                self.dead.after(edge).iter().for_each(|var| drop(state.vars.remove(var)));
            }
            frontier.entry(self.key(program.edge(edge).dst)).or_default().append(&mut states);
        }
        Ok(())
    }

    /// Analyses a recursive function for all the states in which it is entered, like a loop.
    fn recursion(&mut self, func: FuncId, states: Vec<State<'c>>) -> Result<Vec<State<'c>>, Stop> {
        let mut exits = Vec::new();
        for state in State::merge(states, 1, 2) {
            exits.extend(self.fixpoint(state, |this, states| {
                this.reentries.insert(func, Vec::new());
                let exits = this.function(entry(this.context.program, func), states)?;
                Ok((this.reentries.remove(&func).unwrap_or_default(), exits))
            })?);
        }
        Ok(exits)
    }

    /// Ensures that the callee of a call which is not followed is analysed elsewhere.
    fn defer(&mut self, callee: FuncId, args: &[ExprId], states: &[State<'c>]) {
        let Some(reentries) = self.reentries.get_mut(&callee) else {
            self.detached.insert(callee);
            return;
        };
        for mut state in states.iter().cloned() {
            let values = Vec::from_iter(args.iter().map(|&arg| state.value(arg)));
            state.vars.extend(self.context.program.func(callee).params.iter().copied().zip(values));
            reentries.push(state);
        }
    }

    fn call(
        &mut self,
        callee: FuncId,
        args: &[ExprId],
        result: Option<VarId>,
        mut states: Vec<State<'c>>,
    ) -> Result<Vec<State<'c>>, Stop> {
        let (program, function) = (self.context.program, self.context.program.func(callee));
        if self.calls.contains(&callee) || self.calls.len() > MAX_DEPTH || self.steps > self.budget
        {
            self.defer(callee, args, &states);
            let effects =
                self.effects.entry(callee).or_insert_with(|| self.mod_ref.of_calls([callee]));
            for state in &mut states {
                state.forget_written(effects);
                if let Some(result) = result {
                    state.havoc(result);
                }
            }
            return Ok(states);
        }
        for (param, &arg) in function.params.iter().zip(args) {
            if !self.dead.unread_params(callee).contains(param) {
                states = State::merge(
                    assign(states, *param, arg),
                    2 * MAX_STATES.max(self.precision.paths),
                    MAX_STATES,
                );
            }
        }
        if self.mod_ref.call_graph().is_recursive(callee) {
            states = self.recursion(callee, states)?;
        } else if !states.is_empty() {
            states = self.function(entry(program, callee), states)?;
        }
        for state in &mut states {
            // All other locals are dead at the exit.
            match (result, function.ret.and_then(|ret| state.vars.remove(&ret))) {
                (Some(result), Some(value)) => drop(state.vars.insert(result, value)),
                (Some(result), None) => state.havoc(result),
                (None, _) => {}
            }
        }
        Ok(states)
    }
}

fn assign(states: Vec<State<'_>>, var: VarId, value: ExprId) -> Vec<State<'_>> {
    let (mut cases, mut assigned) = (Vec::new(), Vec::new());
    for state in states {
        state.cases(value, &mut cases);
        for (mut state, value) in cases.drain(..) {
            state.vars.insert(var, value);
            assigned.push(state);
        }
    }
    assigned
}

/// The successor for an operation that neither branches, calls nor assigns an expression.
fn execute<'c>(mut state: State<'c>, op: &Op) -> Option<State<'c>> {
    let program = state.context.program;
    let size_of = |state: &mut State<'c>, size| {
        let size = state.value(size);
        state.exact(size, program.machine.size_type())
    };
    match *op {
        Op::Havoc { var, .. } => state.havoc(var),
        Op::Load { var, addr, region } => {
            let (address, ty) = (state.address(addr), program.var(var).ty);
            let value = state.load(region, address, ty);
            let value = state.simplified(value, ty);
            state.vars.insert(var, value);
        }
        Op::Store { addr, value, region } => {
            let cell = Cell {
                address: state.address(addr),
                ty: program.exprs.ty(value),
                value: state.value(value),
            };
            state.store(region, cell);
        }
        Op::Zero { addr, size, region } => {
            let (address, size) = (state.address(addr), size_of(&mut state, size));
            state.zero(region, &address, &size);
        }
        Op::Alloc { var, size, .. } => {
            let size = size_of(&mut state, size);
            let base = state.allocate(&size).ok()?;
            state.vars.insert(var, base);
        }
        Op::Unsupported { .. } => {
            state.vars.clear();
            state.memory.clear();
        }
        Op::Skip | Op::Free { .. } => {}
        Op::Assume { .. } | Op::Assign { .. } | Op::Call { .. } => {
            unreachable!("handled by `step`")
        }
        Op::Object(_) => cfa::removed_by_passes(),
    }
    Some(state)
}
