// SPDX-License-Identifier: Apache-2.0
//! Symbolic execution of CFA edges (King, 1976).

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::liveness::DeadVars;
use cfa::{EdgeId, ExprId, FuncId, IntTy, NodeId, Op, Program, VarId};
use cfa_analysis::CallGraph;
use cpa_core::Stop;
use numeric::Interval;

use super::branch_table::BranchTable;
use super::eval::Eval;
use super::memory::{Loaded, Memory, bytes};
use super::state::{Split, State};
use super::value::{Operand, Val};

/// The nondeterministic decisions along a path between two loop heads.
#[derive(Clone, Debug, Default)]
pub(crate) struct Decisions {
    /// Step number and direction of each undecided branch.
    pub(crate) branches: Vec<(u32, bool)>,
    /// The side taken at each case split.
    pub(crate) splits: Vec<bool>,
}

impl Decisions {
    /// Heap size in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.branches.len() * size_of::<(u32, bool)>() + self.splits.len()
    }
}

/// Recorded decisions that execution must follow.
#[derive(Clone, Copy)]
pub(crate) struct Script<'a> {
    pub(crate) decisions: &'a Decisions,
    /// Whether to follow the case splits as well as the branches.
    pub(crate) splits: bool,
}

/// A state with its path since the last loop head.
#[derive(Clone, Debug)]
pub(crate) struct Path {
    pub(crate) state: State,
    /// The length of the path.
    pub(crate) steps: u32,
    pub(crate) decisions: Decisions,
    /// Whether the state was split for its next step.
    split: bool,
    /// The input edges, if inputs are recorded. Their values are appended to the state's variables.
    pub(crate) input_edges: Option<Vec<EdgeId>>,
}

impl Path {
    pub(crate) fn new(state: State, input_edges: Option<Vec<EdgeId>>) -> Self {
        Path { state, steps: 0, decisions: Decisions::default(), split: false, input_edges }
    }

    /// Whether no case split has happened at the current location.
    pub(crate) fn arrived(&self) -> bool {
        !self.split
    }
}

/// The result of a step.
pub(crate) enum StepResult {
    /// The path continues.
    Continued,
    /// The path ended or is infeasible; any forks are on the stack.
    Ended,
    /// The path reached an unsupported operation.
    Unsupported(EdgeId),
}

/// A program with the side tables for executing it.
pub(crate) struct SymbolicExecutor {
    pub(crate) program: Arc<Program>,
    pub(crate) targets: Vec<bool>,
    pub(crate) relevant: Vec<bool>,
    pub(crate) heads: Vec<bool>,
    /// The join points, other than loop heads, at which states are matched.
    pub(crate) joins: Vec<bool>,
    /// Targets, loop heads, and locations that cannot reach a target.
    stops: Vec<bool>,
    branch_table: BranchTable,
    dying: DeadVars,
    sizes: Vec<u32>,
    locals: Vec<Vec<VarId>>,
    recursive: BTreeSet<FuncId>,
}

impl SymbolicExecutor {
    pub(crate) fn new(program: Arc<Program>, targets: &BTreeSet<NodeId>) -> Self {
        let dying = DeadVars::new(&program);
        let mut executor = SymbolicExecutor {
            targets: Vec::new(),
            relevant: Vec::new(),
            joins: Vec::new(),
            heads: flags(&program, &program.loops.heads),
            stops: Vec::new(),
            branch_table: BranchTable::new(&program, &dying),
            dying,
            sizes: program.exprs.tree_sizes(),
            locals: program.locals(),
            recursive: CallGraph::new(&program).recursive(),
            program,
        };
        executor.set_targets(targets);
        executor
    }

    /// Sets the targets and recomputes the locations that can reach them.
    pub(crate) fn set_targets(&mut self, targets: &BTreeSet<NodeId>) {
        self.targets = flags(&self.program, targets);
        self.relevant = flags(&self.program, &self.program.leading_to(targets));
        let stops = |node: usize| self.targets[node] || self.heads[node] || !self.relevant[node];
        self.stops = (0..self.heads.len()).map(stops).collect();
    }

    /// Enables state matching at all join points.
    pub(crate) fn find_joins(&mut self) {
        let several =
            |node: NodeId| self.program.node(node).entering.len() > 1 && !self.heads[node.index()];
        self.joins = self.program.node_ids().map(several).collect();
    }

    pub(crate) fn start(&self) -> State {
        let vars = vec![Val::Any; self.program.vars.len()];
        let memory = Memory::new(self.program.heap_start());
        let node = self.program.entry;
        State { node, calls: Vec::new(), vars, memory, symbols: Default::default() }
    }

    /// Whether the path has reached a target or the next loop head.
    pub(crate) fn at_cut_point(&self, path: &Path) -> bool {
        let node = path.state.node.index();
        self.targets[node] || self.heads[node] && path.steps > 0
    }

    /// Takes up to `max` steps from the branch table, stopping at join points if `joins`. Returns
    /// the number taken.
    pub(crate) fn fast_forward(&self, path: &mut Path, max: u32, joins: bool) -> u32 {
        let before = path.steps;
        if path.split {
            // The branch that caused the split must be recorded.
            return 0;
        }
        let stops = |node: usize| self.stops[node] || joins && self.joins[node];
        while path.steps - before < max && !stops(path.state.node.index()) {
            let Some(next) = self.branch_table.next(&path.state) else { break };
            path.state.node = next;
            path.steps += 1;
        }
        path.steps - before
    }

    /// Executes one step, following `script` if given. Forks are pushed on `stack`.
    pub(crate) fn step(
        &self,
        path: &mut Path,
        stack: &mut Vec<Path>,
        script: Option<Script>,
    ) -> Result<StepResult, Stop> {
        let node = path.state.node;
        let leaving = &self.program.node(node).leaving;
        let Some(&edge) = leaving.first() else { return Ok(self.leave(path)) };
        let Op::Assume { cond, truth } = self.program.edge(edge).op else {
            if leaving.len() > 1 {
                return Err(Stop::GaveUp("unconditional branching is not supported".into()));
            }
            if let Op::Call { callee, .. } = &self.program.edge(edge).op
                && self.recursive.contains(callee)
            {
                return Err(Stop::GaveUp("recursion is not supported".into()));
            }
            let result = self.operation(path, edge);
            return Ok(result.unwrap_or_else(|split| self.split(path, stack, split, script)));
        };
        let decided = match self.eval(&path.state).truth(cond) {
            Ok(decided) => decided,
            Err(split) => return Ok(self.split(path, stack, split, script)),
        };
        let wanted = script.and_then(|script| {
            let branches = &script.decisions.branches;
            let at = branches.binary_search_by_key(&path.steps, |&(step, _)| step).ok()?;
            Some(branches[at].1)
        });
        let undecided = decided.is_none() || path.split;
        // Continue with the first feasible branch and push the other.
        let allowed = |branch: bool| {
            decided.is_none_or(|decided| decided == branch) && wanted.is_none_or(|w| w == branch)
        };
        let mut on = None;
        for (&edge, branch) in leaving.iter().zip([truth, !truth]) {
            if !allowed(branch) {
                continue;
            }
            if on.is_none() {
                on = Some((edge, branch));
            } else {
                let mut other = path.clone();
                self.branch(&mut other, edge, branch, undecided);
                stack.push(other);
            }
        }
        let Some((edge, branch)) = on else { return Ok(StepResult::Ended) };
        self.branch(path, edge, branch, undecided);
        Ok(StepResult::Continued)
    }

    fn branch(&self, path: &mut Path, edge: EdgeId, truth: bool, undecided: bool) {
        if undecided {
            path.decisions.branches.push((path.steps, truth));
        }
        self.arrive(path, edge);
    }

    fn eval<'a>(&'a self, state: &'a State) -> Eval<'a> {
        Eval { exprs: &self.program.exprs, sizes: &self.sizes, state }
    }

    /// Continues with the true side of a split and pushes the false side.
    fn split(
        &self,
        path: &mut Path,
        stack: &mut Vec<Path>,
        split: Split,
        script: Option<Script>,
    ) -> StepResult {
        if let Split::Fresh(var) = split {
            self.havoc(path, var);
            return StepResult::Continued;
        }
        path.split = true;
        let splits = script.filter(|script| script.splits).map(|script| &script.decisions.splits);
        let wanted = splits.and_then(|splits| splits.get(path.decisions.splits.len()).copied());
        if wanted != Some(true) {
            let mut other = path.clone();
            if other.state.assume(split, false).is_ok() {
                other.decisions.splits.push(false);
                stack.push(other);
            }
        }
        if wanted != Some(false) && path.state.assume(split, true).is_ok() {
            path.decisions.splits.push(true);
            return StepResult::Continued;
        }
        StepResult::Ended
    }

    fn arrive(&self, path: &mut Path, edge: EdgeId) {
        for &var in self.dying.after(edge) {
            path.state.vars[var.index()] = Val::Any;
        }
        self.moved(path, self.program.edge(edge).dst);
    }

    fn moved(&self, path: &mut Path, node: NodeId) {
        path.state.node = node;
        path.steps += 1;
        path.split = false;
    }

    /// Executes an edge other than a branch. The state is unchanged if a split is needed.
    fn operation(&self, path: &mut Path, edge: EdgeId) -> Result<StepResult, Split> {
        let eval = self.eval(&path.state);
        match self.program.edge(edge).op {
            Op::Skip | Op::Free { .. } | Op::Assume { .. } => {}
            Op::Assign { var, value } => {
                let value = eval.value(value)?;
                self.set(path, var, value);
            }
            Op::Havoc { var, .. } => {
                let value = self.havoc(path, var);
                if let Some(input_edges) = &mut path.input_edges {
                    input_edges.push(edge);
                    path.state.vars.push(value);
                }
            }
            Op::Call { callee, ref args, .. } => {
                let values: Result<Vec<_>, _> = args.iter().map(|&arg| eval.value(arg)).collect();
                self.enter(path, edge, callee, &values?);
                return Ok(StepResult::Continued);
            }
            Op::Unsupported { .. } => return Ok(StepResult::Unsupported(edge)),
            Op::Load { var, addr, region } => {
                let declared = self.program.var(var);
                let Some(addr) = self.address(&eval, addr, declared.ty)? else {
                    self.havoc(path, var);
                    self.arrive(path, edge);
                    return Ok(StepResult::Continued);
                };
                match path.state.memory.load(region, addr, declared.ty) {
                    Loaded::Value(value, ty) => {
                        let known = path.state.resolve(value).known();
                        let known = known.unwrap_or(Interval::of_type(ty).into());
                        let known = eval.fit(known, declared.ty)?;
                        self.set(path, var, known);
                    }
                    Loaded::Unknown if !declared.truth => {
                        let value = self.havoc(path, var);
                        path.state.memory.store(region, addr, declared.ty, value);
                    }
                    Loaded::Unknown | Loaded::Mixed => {
                        self.havoc(path, var);
                    }
                }
            }
            Op::Store { addr, value, region } => {
                let ty = self.program.exprs.ty(value);
                let (addr, value) = (self.address(&eval, addr, ty)?, eval.value(value)?);
                match addr {
                    Some(addr) => {
                        let value = path.state.value(value);
                        path.state.memory.store(region, addr, ty, value);
                    }
                    None => path.state.memory.forget(region),
                }
            }
            Op::Zero { addr, size, region } => {
                let start = eval.number(addr)?;
                let end =
                    start.zip(eval.number(size)?).and_then(|(start, size)| start.checked_add(size));
                match (start, end) {
                    (Some(start), Some(end)) => path.state.memory.zero(region, start, end),
                    _ => path.state.memory.forget(region),
                }
            }
            Op::Alloc { var, size, .. } => {
                let size = eval.number(size)?;
                let Some(here) = path.state.memory.heap else {
                    self.havoc(path, var);
                    self.arrive(path, edge);
                    return Ok(StepResult::Continued);
                };
                path.state.memory.heap = size.and_then(|size| self.program.object_end(here, size));
                self.set(path, var, Operand::Const(i128::from(here)));
            }
            Op::Object(_) => cfa::removed_by_passes(),
        }
        self.arrive(path, edge);
        Ok(StepResult::Continued)
    }

    /// The address of an access, if it is constant and the access does not wrap around.
    fn address(&self, eval: &Eval, addr: ExprId, ty: IntTy) -> Result<Option<u64>, Split> {
        Ok(eval.number(addr)?.filter(|addr| addr.checked_add(bytes(ty)).is_some()))
    }

    fn set(&self, path: &mut Path, var: VarId, known: Operand) {
        path.state.vars[var.index()] = path.state.value(known);
    }

    fn havoc(&self, path: &mut Path, var: VarId) -> Val {
        let declared = self.program.var(var);
        let bounds = if declared.truth { Interval::BOOL } else { Interval::of_type(declared.ty) };
        let value = path.state.fresh(bounds);
        path.state.vars[var.index()] = value;
        value
    }

    fn enter(&self, path: &mut Path, call: EdgeId, callee: FuncId, values: &[Operand]) {
        let function = self.program.func(callee);
        for (&param, &value) in function.params.iter().zip(values) {
            self.set(path, param, value);
        }
        for &param in self.dying.unread_params(callee) {
            path.state.vars[param.index()] = Val::Any;
        }
        path.state.calls.push(call);
        let body = function.body.expect("a called function has a body");
        self.moved(path, body.entry);
    }

    /// Returns from the current function if the path is at its exit.
    fn leave(&self, path: &mut Path) -> StepResult {
        let Some(&call) = path.state.calls.last() else { return StepResult::Ended };
        let Op::Call { callee, result, .. } = &self.program.edge(call).op else {
            return StepResult::Ended;
        };
        let function = self.program.func(*callee);
        if function.body.is_none_or(|body| body.exit != path.state.node) {
            return StepResult::Ended;
        }
        path.state.calls.pop();
        let returned = function.ret.map_or(Val::Any, |ret| path.state.var(ret.index()));
        for var in &self.locals[callee.index()] {
            path.state.vars[var.index()] = Val::Any;
        }
        if let Some(result) = result {
            path.state.vars[result.index()] = returned;
        }
        self.arrive(path, call);
        StepResult::Continued
    }
}

fn flags(program: &Program, nodes: &BTreeSet<NodeId>) -> Vec<bool> {
    program.node_ids().map(|node| nodes.contains(&node)).collect()
}
