// SPDX-License-Identifier: Apache-2.0
//! The transfer relation of all interval analyses.

use std::collections::BTreeSet;
use std::iter::repeat_n;
use std::sync::Arc;

use cfa::{EdgeId, ExprId, FuncId, NodeId, Op, Program, Scope, VarId};
use cfa_analysis::CallGraph;
use cpa_core::Step;
use numeric::{Interval, Undefined, ValueInterval};
use steps::Cost;

use crate::state::{IntervalState, Value};

/// A transfer of the interval analysis.
const INTERVAL_TRANSFER_COST: Cost = Cost::new(180);

/// The longest straight-line prefix that is executed in advance, in edges.
const MAX_PREFIX: u32 = 100_000;

/// The maximum number of locations that `Transfer::skipping` returns. The limit is needed because
/// edges without an operation may form a cycle.
const MAX_SKIPS: usize = 8;

/// A program point: the active call edges, outermost first, and a location.
pub(crate) type Point = (Vec<EdgeId>, NodeId);

/// Why the analysis cannot continue a path, and hence has no proof.
#[derive(Clone, Copy)]
pub(crate) enum Alarm {
    Target(NodeId),
    Undefined(NodeId),
    Unsupported(NodeId),
}

impl Alarm {
    pub(crate) fn stop(self, program: &Program) -> cpa_core::Stop {
        let (text, node) = match self {
            Alarm::Target(node) => ("intervals do not exclude the target", node),
            Alarm::Undefined(node) => ("an operation may be undefined", node),
            Alarm::Unsupported(node) => ("intervals do not support the construct", node),
        };
        cpa_core::Stop::GaveUp(format!("{text} at {}", program.place(node)))
    }
}

/// The primitive operations of an abstract state. Those that return several states split cases.
pub(crate) trait Environment: Clone {
    fn assume(self, program: &Program, cond: ExprId, truth: bool) -> Result<Vec<Self>, Undefined>;
    fn assign(self, program: &Program, var: VarId, value: ExprId) -> Result<Vec<Self>, Undefined>;
    fn copy(&mut self, program: &Program, var: VarId, from: VarId);
    fn havoc(&mut self, program: &Program, var: VarId);
    /// Executes an operation on memory.
    fn access(&mut self, program: &Program, op: &Op) -> Result<(), Undefined>;
    /// Allows the state to forget variables that go out of scope.
    fn release(&mut self, _program: &Program, _vars: &[VarId]) {}
}

/// A program and its targets, prepared for abstract execution.
#[derive(Debug)]
pub struct Transfer {
    pub(crate) program: Arc<Program>,
    targets: BTreeSet<NodeId>,
    /// The locations from which a target is syntactically reachable.
    relevant: BTreeSet<NodeId>,
    /// The targets, and the relevant locations before unsupported constructs.
    alarms: BTreeSet<NodeId>,
    pub(crate) locals: Vec<Vec<VarId>>,
    recursive: BTreeSet<FuncId>,
}

impl Transfer {
    /// Prepares the analysis of the paths to `targets`.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        let relevant = program.leading_to(&targets);
        let unsupported = program.edges.iter().filter(|edge| {
            matches!(edge.op, Op::Unsupported { .. }) && relevant.contains(&edge.src)
        });
        let alarms = unsupported.map(|edge| edge.src).chain(targets.iter().copied()).collect();
        let (locals, recursive) = (program.locals(), CallGraph::new(&program).recursive());
        Self { program, targets, relevant, alarms, locals, recursive }
    }

    /// Prepares the analysis of all paths.
    pub(crate) fn everywhere(program: Arc<Program>) -> Self {
        let relevant = program.node_ids().collect();
        Self { relevant, alarms: BTreeSet::new(), ..Self::new(program, BTreeSet::new()) }
    }

    /// The locations that a proof must exclude: the targets, and the unsupported constructs that may
    /// lead to one.
    pub fn alarms(&self) -> &BTreeSet<NodeId> {
        &self.alarms
    }

    /// The reason for giving up if `node`, one of the [alarms](Self::alarms), is not proved
    /// unreachable.
    pub fn stop_at(&self, node: NodeId) -> cpa_core::Stop {
        let alarm = if self.targets.contains(&node) { Alarm::Target } else { Alarm::Unsupported };
        alarm(node).stop(&self.program)
    }

    /// Whether paths are followed from a location, since it may lead to a target.
    pub fn is_relevant(&self, node: NodeId) -> bool {
        self.relevant.contains(&node)
    }

    /// The successors of `state` along `step`, for the abstract interpreter. Paths end at alarms,
    /// and where no target is reachable. An unsupported construct or an undefined operation may
    /// change everything, and yields `top`.
    pub(crate) fn advance<E: Environment>(
        &self,
        state: E,
        step: Step,
        top: impl FnOnce() -> E,
    ) -> Vec<E> {
        let source = step.source(&self.program);
        if self.alarms.contains(&source) || !self.is_relevant(source) {
            return Vec::new();
        }
        if matches!(self.program.edge(step.edge()).op, Op::Unsupported { .. }) {
            return vec![top()];
        }
        self.post(state, step).unwrap_or_else(|_| vec![top()])
    }

    /// The abstract post-image of a step.
    pub(crate) fn post<E: Environment>(
        &self,
        mut state: E,
        step: Step,
    ) -> Result<Vec<E>, Undefined> {
        steps::charge(INTERVAL_TRANSFER_COST, 1);
        let program = &*self.program;
        match &program.edge(step.edge()).op {
            Op::Assume { cond, truth } => return state.assume(program, *cond, *truth),
            Op::Assign { var, value } => return state.assign(program, *var, *value),
            Op::Havoc { var, .. } => state.havoc(program, *var),
            Op::Call { callee, args, .. } if matches!(step, Step::Enter(_)) => {
                self.locals[callee.index()].iter().for_each(|&local| state.havoc(program, local));
                let mut states = vec![state];
                let is_local = |var| program.var(var).scope == Scope::Local(*callee);
                for (&param, &arg) in program.func(*callee).params.iter().zip(args) {
                    // Such an argument of a recursive call reads variables that have been overwritten.
                    if self.recursive.contains(callee)
                        && program.exprs.vars(arg).into_iter().any(is_local)
                    {
                        continue;
                    }
                    for state in std::mem::take(&mut states) {
                        states.extend(state.assign(program, param, arg)?);
                    }
                }
                return Ok(states);
            }
            Op::Call { callee, result, .. } => {
                match (*result, program.func(*callee).ret) {
                    (Some(result), Some(ret)) => state.copy(program, result, ret),
                    (Some(result), None) => state.havoc(program, result),
                    (None, _) => {}
                }
                let locals = &self.locals[callee.index()];
                if self.recursive.contains(callee) {
                    // They now belong to an outer activation, if there is one.
                    let others = locals.iter().filter(|&&local| Some(local) != *result);
                    others.for_each(|&local| state.havoc(program, local));
                } else {
                    state.release(program, locals);
                }
            }
            op if program.is_shadow(op) => {
                op.written().into_iter().for_each(|var| state.havoc(program, var))
            }
            op @ (Op::Load { .. } | Op::Store { .. } | Op::Alloc { .. } | Op::Zero { .. }) => {
                state.access(program, op)?
            }
            Op::Skip | Op::Free { .. } | Op::Unsupported { .. } => {}
            Op::Object(_) => cfa::removed_by_passes(),
        }
        Ok(vec![state])
    }

    /// The successors of `state` at `point`, with calls analysed in their full context; none if no
    /// target is reachable from `point`. Fails at a target, and at an operation that is unsupported
    /// or may be undefined.
    pub(crate) fn successors<E: Environment>(
        &self,
        point: &Point,
        state: E,
    ) -> Result<Vec<(Point, E)>, Alarm> {
        let (program, &(ref calls, node)) = (&*self.program, point);
        if self.targets.contains(&node) {
            return Err(Alarm::Target(node));
        }
        let mut next = Vec::new();
        if !self.relevant.contains(&node) {
            return Ok(next);
        }
        let mut take = |state, step: Step, calls: &[EdgeId]| {
            let states = self.post(state, step).map_err(|_| Alarm::Undefined(node))?;
            next.extend(
                states.into_iter().map(|s| ((calls.to_vec(), step.destination(program)), s)),
            );
            Ok(())
        };
        if let Some((&call, outer)) = calls.split_last()
            && Step::Leave(call).source(program) == node
        {
            return take(state, Step::Leave(call), outer).map(|()| next);
        }
        let leaving = &program.node(node).leaving;
        for (&edge, state) in leaving.iter().zip(repeat_n(state, leaving.len())) {
            match program.edge(edge).op {
                Op::Unsupported { .. } => return Err(Alarm::Unsupported(node)),
                Op::Call { callee, .. } => {
                    let calls = [calls, &[edge][..]].concat();
                    if calls.iter().any(|&call| program.node(program.edge(call).src).func == callee)
                    {
                        return Err(Alarm::Unsupported(node));
                    }
                    take(state, Step::Enter(edge), &calls)?;
                }
                Op::Skip if program.edge(edge).dst == node => {}
                _ => take(state, Step::Edge(edge), calls)?,
            }
        }
        Ok(next)
    }

    /// If the only edge that leaves `node` is a havoc, that edge and the variable that it assigns.
    pub(crate) fn input_at(&self, node: NodeId) -> Option<(EdgeId, VarId)> {
        let [edge] = self.program.node(node).leaving[..] else { return None };
        let Op::Havoc { var, .. } = self.program.edge(edge).op else { return None };
        Some((edge, var))
    }

    /// `node`, followed by the next few locations that are reached from it along edges without an
    /// operation.
    pub(crate) fn skipping(&self, node: NodeId) -> impl Iterator<Item = NodeId> {
        let next = |&node: &NodeId| {
            let [edge] = self.program.node(node).leaving[..] else { return None };
            let edge = self.program.edge(edge);
            (edge.op == Op::Skip).then_some(edge.dst)
        };
        std::iter::successors(Some(node), next).take(MAX_SKIPS)
    }

    /// Executes the straight-line code with which all executions start, and returns the point and
    /// the state after that code.
    pub(crate) fn prefix(&self) -> (Point, IntervalState) {
        let program = &*self.program;
        let entry = || ((Vec::new(), program.entry), IntervalState::top(program));
        let (mut point, mut state) = entry();
        for length in 0.. {
            let [edge] = program.node(point.1).leaving[..] else { break };
            let simple = matches!(
                program.edge(edge).op,
                Op::Skip | Op::Assign { .. } | Op::Load { .. } | Op::Store { .. } | Op::Zero { .. }
            );
            if !simple || length == MAX_PREFIX || self.targets.contains(&point.1) {
                break;
            }
            let Ok(Ok([next])) = self.successors(&point, state).map(<[_; 1]>::try_from) else {
                return entry();
            };
            (point, state) = next;
        }
        (point, state)
    }
}

impl Environment for IntervalState {
    fn assume(self, program: &Program, cond: ExprId, truth: bool) -> Result<Vec<Self>, Undefined> {
        self.cases(program, cond, truth)
    }

    /// Assigns the expression `id` to `var`. An undecided condition, as in `b = x < y`, splits the
    /// state into the cases `b == 0` and `b == 1`, which relates `b` to the operands.
    fn assign(mut self, program: &Program, var: VarId, id: ExprId) -> Result<Vec<Self>, Undefined> {
        let value = self.define(program, id)?;
        if value.interval.truth().is_some() || !program.exprs.is_truth(id) {
            self.set(var, value);
            return Ok(vec![self]);
        }
        let mut states = Vec::new();
        for (truth, state) in [(false, self.clone()), (true, self)] {
            for mut state in state.cases(program, id, truth)? {
                state.set(var, Value::new(ValueInterval::constant(truth.into())));
                states.push(state);
            }
        }
        Ok(states)
    }

    fn copy(&mut self, _program: &Program, var: VarId, from: VarId) {
        self.set(var, self.get(from));
    }

    fn havoc(&mut self, program: &Program, var: VarId) {
        self.set(var, Value::top(program, var));
    }

    fn access(&mut self, program: &Program, op: &Op) -> Result<(), Undefined> {
        match *op {
            Op::Load { var, addr, region } => {
                let data = program.var(var);
                let aligned = program.region(region).width == Some(data.ty.bits);
                self.set(var, self.load(self.eval(program, addr)?, data.ty, data.float, aligned));
            }
            Op::Store { addr, value, region } => {
                let ty = program.exprs.ty(value);
                let (addr, value) = (self.eval(program, addr)?, self.define(program, value)?);
                self.store(addr, ty, value, program.region(region).width == Some(ty.bits));
            }
            Op::Alloc { var, .. } => {
                let heap = Interval::new(program.heap_start().into(), program.var(var).ty.max());
                self.set(var, Value::new(ValueInterval::Int(heap)));
            }
            Op::Zero { addr, size, .. } => {
                self.zero(self.eval(program, addr)?, self.eval(program, size)?)
            }
            _ => unreachable!("`Transfer::post` passes only memory operations"),
        }
        Ok(())
    }
}
