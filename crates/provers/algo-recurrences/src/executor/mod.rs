// SPDX-License-Identifier: Apache-2.0
//! The symbolic executor (King, 1976). It enumerates paths, inlines calls and summarises loops.

mod expressions;
mod memory;
mod simplify;

use std::collections::BTreeSet;
use std::rc::Rc;

use cfa::ir::{BinOp, ExprKind, Op};
use cfa::{EdgeId, IntTy, NodeId, Program, RegionId, VarId};
use cfa_analysis::ModRef;
use cpa_core::{Cx, Stop};
use itertools::Itertools;
use numeric::Interval;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::error::{Result, gave_up};
use crate::prover::Prover;
use crate::state::{Names, Origin, State};
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{AtomKind, TermStore};

/// The maximum number of paths per exploration.
const PATHS: usize = 400;
/// The maximum call depth.
const CALLS: usize = 60;
/// The maximum size of the term store.
const TERMS: usize = 400_000;

/// The loop body to which an exploration is confined.
pub(crate) struct LoopBody {
    pub(crate) head: NodeId,
    pub(crate) body: FxHashSet<NodeId>,
    /// The call depth at the head.
    pub(crate) depth: usize,
}

/// The final states of an exploration.
#[derive(Default)]
pub(crate) struct Explored {
    /// The states at the back edges of the loop.
    pub(crate) back: Vec<State>,
    /// The states that leave the loop, each with the destination of its exit edge.
    pub(crate) exits: Vec<(NodeId, State)>,
    /// The states at targets, which are not necessarily feasible.
    pub(crate) hits: Vec<State>,
}

/// The symbolic executor with its term store and prover.
pub(crate) struct Executor<'a> {
    pub(crate) program: &'a Program,
    pub(crate) targets: &'a BTreeSet<NodeId>,
    relevant: BTreeSet<NodeId>,
    pub(crate) mod_ref: ModRef,
    pub(crate) terms: TermStore,
    pub(crate) prover: Prover<'a>,
    pub(crate) names: Names,
    pub(crate) signed: Vec<bool>,
    /// The presumed row lengths of each region; see [`row_lengths`].
    row_lengths: BTreeSet<(RegionId, VarId)>,
    /// Whether the first iteration of each loop is peeled.
    pub(crate) peel: bool,
    /// For each loop head, the cached set of variables and regions that the loop may modify.
    pub(crate) changes: FxHashMap<NodeId, Rc<ModSet>>,
    /// The counters of the enclosing loops, outermost first.
    pub(crate) iterations: Vec<Atom>,
    /// Whether closed forms are being guessed, which ignores overflow and bounds.
    pub(crate) guess: bool,
    pub(crate) cx: &'a Cx,
}

impl<'a> Executor<'a> {
    /// Creates an executor that looks for paths to `targets`. With `peel`, the first iteration of
    /// each loop is peeled.
    pub(crate) fn new(
        cx: &'a Cx,
        program: &'a Program,
        targets: &'a BTreeSet<NodeId>,
        peel: bool,
    ) -> Self {
        Executor {
            program,
            targets,
            relevant: program.leading_to(targets),
            mod_ref: ModRef::new(program),
            terms: TermStore::new(),
            prover: Prover::new(cx),
            names: Names::default(),
            signed: signed_regions(program),
            row_lengths: row_lengths(program),
            peel,
            changes: FxHashMap::default(),
            iterations: Vec::new(),
            guess: false,
            cx,
        }
    }

    /// The enclosing iteration counters, as arguments of unknowns.
    pub(crate) fn parameters(&self) -> Vec<Poly> {
        self.iterations.iter().map(|atom| Poly::atom(*atom)).collect()
    }

    fn check(&self) -> Result<()> {
        if self.terms.size() > TERMS {
            return gave_up("the summaries got too large");
        }
        self.cx.check()
    }

    /// Explores all paths from a location; within a loop body, up to its exits and back edges.
    pub(crate) fn explore(
        &mut self,
        from: NodeId,
        state: State,
        scope: Option<&LoopBody>,
    ) -> Result<Explored> {
        let mut explored = Explored::default();
        let mut paths = 1;
        let mut open = vec![(from, state, true)];
        while let Some((node, mut state, first)) = open.pop() {
            self.check()?;
            if let Some(scope) = scope.filter(|scope| !first && state.calls.len() == scope.depth) {
                if node == scope.head {
                    explored.back.push(state);
                    continue;
                }
                if !scope.body.contains(&node) {
                    explored.exits.push((node, state));
                    continue;
                }
            }
            if self.targets.contains(&node) {
                explored.hits.push(state);
                continue;
            }
            if !self.relevant.contains(&node) {
                continue;
            }
            let itself = first && scope.is_some_and(|scope| scope.head == node);
            if let Some(id) = self.program.loops.of_head(node)
                && !itself
            {
                let (exits, hits) = self.summarise(state, id)?;
                explored.hits.extend(hits);
                paths += exits.len();
                open.extend(exits.into_iter().map(|(node, state)| (node, state, false)));
            } else {
                match self.program.node(node).leaving[..] {
                    [] => {
                        if let Some(call) = state.calls.pop() {
                            let next = self.returned(&mut state, node, call)?;
                            open.extend(next.map(|next| (next, state, false)));
                        }
                    }
                    [edge] => {
                        open.extend(self.step(&mut state, edge)?.map(|next| (next, state, false)))
                    }
                    ref edges => {
                        for edge in edges {
                            let mut branch = state.clone();
                            if let Some(next) = self.step(&mut branch, *edge)? {
                                open.push((next, branch, false));
                                paths += 1;
                            }
                        }
                    }
                }
            }
            if paths > PATHS {
                return gave_up("there are too many paths between loops");
            }
        }
        Ok(explored)
    }

    /// If `node` is the exit of the function that `call` called, assigns the result and returns the
    /// node after the call. Otherwise returns `None`: the execution ends at `node`.
    fn returned(
        &mut self,
        state: &mut State,
        node: NodeId,
        call: EdgeId,
    ) -> Result<Option<NodeId>> {
        let program = self.program;
        let edge = program.edge(call);
        let Op::Call { callee, result, .. } = &edge.op else {
            return gave_up("a return without a call");
        };
        let func = program.func(*callee);
        if func.body.is_none_or(|body| body.exit != node) {
            return Ok(None);
        }
        if let (Some(result), Some(ret)) = (result, func.ret) {
            let value = match state.vars.get(&ret) {
                Some(value) => value.clone(),
                None => self.unknown(Origin::Variable(ret), &State::default(), program.var(ret).ty),
            };
            state.vars.insert(*result, value);
        }
        Ok(Some(edge.dst))
    }

    /// An arbitrary value of type `ty`, named after `origin`. The value is an uninterpreted
    /// function of the enclosing loop counters, so that it may differ between iterations.
    pub(crate) fn unknown(&mut self, origin: Origin, state: &State, ty: IntTy) -> Poly {
        let name = self.names.name(origin, state);
        let parameters = self.parameters();
        self.terms.input(name, parameters, Interval::of_type(ty))
    }

    /// Executes edge `id` on `state` and returns the next node; `None` if the edge is infeasible.
    /// The source location is added to a reason for giving up.
    pub(crate) fn step(&mut self, state: &mut State, id: EdgeId) -> Result<Option<NodeId>> {
        let span = self.program.edge(id).span;
        self.operation(state, id).map_err(|stop| match stop {
            Stop::GaveUp(why) => Stop::GaveUp(format!("{}: {why}", self.program.location(span))),
            _ => stop,
        })
    }

    fn operation(&mut self, state: &mut State, id: EdgeId) -> Result<Option<NodeId>> {
        let program = self.program;
        let edge = program.edge(id);
        match &edge.op {
            Op::Skip | Op::Free { .. } => {}
            Op::Assume { cond, truth } => {
                let mut cond = self.cond(state, *cond)?;
                if !truth {
                    cond = self.terms.not(cond)?;
                }
                if self.excluded(&state.facts, cond)? {
                    return Ok(None);
                }
                state.assume(&self.terms, cond);
            }
            Op::Assign { var, value } => {
                let value = self.value(state, *value, false)?;
                state.vars.insert(*var, value);
            }
            Op::Havoc { var, .. } => {
                let value = self.unknown(Origin::Result(id), state, program.var(*var).ty);
                state.vars.insert(*var, value);
            }
            Op::Call { callee, args, .. } => {
                let func = program.func(*callee);
                let Some(body) = func.body else { return gave_up("a called function has no body") };
                if self.mod_ref.call_graph().is_recursive(*callee) || state.calls.len() >= CALLS {
                    return gave_up("recursion is not summarised");
                }
                let values: Vec<_> =
                    args.iter().map(|&arg| self.value(state, arg, false)).try_collect()?;
                state.vars.extend(func.params.iter().copied().zip(values));
                state.calls.push(id);
                return Ok(Some(body.entry));
            }
            op if program.is_shadow(op) => return gave_up("shadow memory is not summarised"),
            Op::Load { var, addr, region } => {
                let ty = program.var(*var).ty;
                let (cells, index) = self.locate(state, *addr, ty.bits, *region)?;
                let array = self.contents(state, cells);
                let mut value = self.element(state, array, &index)?;
                while self.guess
                    && self.terms.has_address(&value)
                    && let Some((_, yes, no)) = self.terms.as_ite(&value)
                {
                    // While guessing, pick one of the possible addresses.
                    value = if self.terms.has_address(&yes) { yes } else { no };
                }
                let value = if self.terms.has_address(&value) {
                    value
                } else {
                    self.fit(state, value, ty)?
                };
                state.vars.insert(*var, value);
            }
            Op::Store { addr, value, region } => {
                let ty = program.exprs.ty(*value);
                let (cells, index) = self.locate(state, *addr, ty.bits, *region)?;
                let mut value = self.value(state, *value, false)?;
                if !self.terms.has_address(&value) {
                    // Unknown arrays are assumed to hold values of their element type.
                    value = self.fit(state, value, self.cell_type(cells))?;
                }
                let array = self.contents(state, cells);
                let (prover, facts) = (&mut self.prover, &state.facts);
                let mut decide = |terms: &mut TermStore, cond| prover.decides(terms, facts, cond);
                let array = self.terms.write(array, &index, &value, &mut decide)?;
                state.memory.insert(cells, array);
            }
            Op::Alloc { var, size, kind, region } => {
                let extent = self.extent(state, *size, *kind, *region)?;
                let name = self.names.name(Origin::Result(id), state);
                let object = program.objects.len() as u32 + name;
                let base = match self.iterations[..] {
                    [] => AtomKind::Base(object),
                    [time] if extent.rows.is_empty() && !self.terms.depends(&extent.size, time) => {
                        AtomKind::Row(object, Poly::atom(time))
                    }
                    _ => return gave_up("irregular allocation in a loop is not summarised"),
                };
                state.objects.insert(object, extent);
                let base = self.terms.atom(base);
                state.vars.insert(*var, Poly::atom(base));
            }
            Op::Zero { addr, size, region } => self.clear(state, *addr, *size, *region)?,
            Op::Unsupported { construct } => {
                return gave_up(format!("{construct} is not summarised"));
            }
            Op::Object(_) => cfa::removed_by_passes(),
        }
        Ok(Some(edge.dst))
    }
}

/// The variables used as factors in a region's addresses, like `n` in `a[i * n + j]`, and those
/// copied to them.
fn row_lengths(program: &Program) -> BTreeSet<(RegionId, VarId)> {
    let exprs = &program.exprs;
    let mut found = BTreeSet::new();
    for edge in &program.edges {
        let (Op::Load { addr, region, .. } | Op::Store { addr, region, .. }) = edge.op else {
            continue;
        };
        let mut todo = vec![addr];
        while let Some(id) = todo.pop() {
            if let ExprKind::Binary(BinOp::Mul, left, right) = exprs.get(id).kind {
                let factors =
                    [left, right].into_iter().filter_map(|factor| exprs.converted_var(factor));
                found.extend(factors.map(|var| (region, var)));
            }
            todo.extend(exprs.operands(id));
        }
    }
    loop {
        let known = found.len();
        for (var, value) in program.assigned() {
            let Some(source) = exprs.converted_var(value) else { continue };
            let of_var = found.iter().filter(|(_, known)| *known == var);
            let regions: Vec<RegionId> = of_var.map(|(region, _)| *region).collect();
            found.extend(regions.into_iter().map(|region| (region, source)));
        }
        if found.len() == known {
            return found;
        }
    }
}

/// For each region whether its cells are read as signed numbers.
pub(crate) fn signed_regions(program: &Program) -> Vec<bool> {
    let mut signed = vec![false; program.regions.len()];
    for edge in &program.edges {
        if let Op::Load { var, region, .. } = &edge.op {
            signed[region.index()] |= program.var(*var).ty.signed;
        }
    }
    signed
}

/// The variables and regions that a loop may modify.
#[derive(Clone, Debug, Default)]
pub(crate) struct ModSet {
    pub(crate) vars: BTreeSet<VarId>,
    pub(crate) regions: BTreeSet<RegionId>,
}
