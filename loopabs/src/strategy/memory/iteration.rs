// SPDX-License-Identifier: Apache-2.0
//! Symbolic execution of one iteration, from which invariants and frames are guessed.
//!
//! Values are expressions in which a variable stands for its value at the loop head. Memory at a
//! loop-invariant address is a *cell*, and is treated like a variable. Aliases and the effects of
//! calls are ignored: no proof relies on the result.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{EdgeId, ExprId, ExprKind, IntTy, NodeId, Op, RegionId, VarId};

use crate::builder::{Builder, Term};
use crate::context::{Site, repeats};

/// Further cells are treated like any other memory.
const MAX_CELLS: usize = 16;
/// Deeper expressions are replaced by unknown values.
const MAX_DEPTH: u32 = 12;
/// The variables that stand for unknown values are numbered from here.
const FIRST_UNKNOWN: usize = 1 << 30;

/// A load or a store, in the terms of the loop head.
#[derive(Clone, Copy)]
pub(super) struct Access<'b> {
    pub(super) edge: EdgeId,
    pub(super) addr: Term<'b>,
    pub(super) region: RegionId,
    pub(super) bits: u32,
    /// The index of its cell.
    pub(super) cell: Option<usize>,
}

/// Memory at a loop-invariant address.
pub(super) struct Cell<'b> {
    /// The auxiliary variable that stands for its contents.
    pub(super) var: VarId,
    pub(super) ty: IntTy,
    pub(super) addr: Term<'b>,
    pub(super) region: RegionId,
}

/// An assignment to a variable or a cell.
#[derive(Clone, Copy)]
pub(super) struct Change<'b> {
    pub(super) old: Term<'b>,
    pub(super) new: Term<'b>,
}

/// Where the other side of a branch leads.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Alternative {
    /// To the next iteration as well.
    Repeats,
    /// Out of the loop.
    Leaves,
    /// To the end of the execution, as a failed check does.
    Fails,
}

/// A side of a branch that may lead to the next iteration.
pub(super) struct Branch<'b> {
    pub(super) edge: EdgeId,
    /// What holds on this side.
    pub(super) cond: Term<'b>,
    pub(super) alternative: Alternative,
}

/// The values that differ from those at the head.
type Values<'b> = BTreeMap<VarId, Term<'b>>;

/// What one iteration does, outside of its callees.
pub(super) struct Iteration<'b> {
    builder: &'b Builder<'b>,
    /// The regions that the loop or its callees write.
    pub(super) written: BTreeSet<RegionId>,
    pub(super) cells: Vec<Cell<'b>>,
    /// The accesses outside of nested loops.
    pub(super) accesses: Vec<Access<'b>>,
    pub(super) branches: Vec<Branch<'b>>,
    pub(super) changes: BTreeMap<VarId, Vec<Change<'b>>>,
    /// The values when the next iteration begins.
    pub(super) end: Values<'b>,
    /// The locations that each complete iteration visits.
    certain: BTreeSet<NodeId>,
    unknowns: usize,
}

impl<'b> Iteration<'b> {
    pub(super) fn of(builder: &'b Builder<'b>) -> Self {
        let site = builder.site;
        let (program, head) = (site.program, site.graph.head);
        let stores = site.effects.stores.iter();
        let repeating = reaching(site, head);
        let mut this = Self {
            builder,
            written: stores.filter_map(|edge| program.edge(*edge).op.accessed()).collect(),
            cells: Vec::new(),
            accesses: Vec::new(),
            branches: Vec::new(),
            changes: BTreeMap::new(),
            end: Values::new(),
            certain: certain(site, &repeating),
            unknowns: 0,
        };
        let nested = nested_loops(site);
        let mut pending = BTreeMap::from([(head, Values::new())]);
        let mut end = None;
        for node in in_order(site, &site.graph.nodes) {
            let Some(mut before) = pending.remove(&node) else { continue };
            if let Some(inner) = nested.get(&node) {
                this.forget(&mut before, inner);
            }
            let is_nested = nested.values().any(|inner| inner.contains(&node));
            for &id in &program.node(node).leaving {
                let (dst, mut values) = (program.edge(id).dst, before.clone());
                this.execute(id, &mut values, is_nested);
                if !is_nested && repeating.contains(&dst) {
                    this.record_branch(id, &values, &repeating);
                }
                if dst == head {
                    end = Some(this.join(end, values));
                } else {
                    let joined = this.join(pending.remove(&dst), values);
                    pending.insert(dst, joined);
                }
            }
        }
        this.end = end.unwrap_or_default();
        this
    }

    /// Whether each complete iteration comes to the source of an edge.
    pub(super) fn is_certain(&self, edge: EdgeId) -> bool {
        self.certain.contains(&self.builder.site.program.edge(edge).src)
    }

    /// Whether a term can be evaluated at the loop head.
    pub(super) fn is_known(&self, term: Term<'_>) -> bool {
        term.is_total() && term.vars().iter().all(|var| var.index() < FIRST_UNKNOWN)
    }

    /// Whether a term has the same value in all iterations.
    pub(super) fn is_invariant(&self, term: Term<'_>) -> bool {
        let varies = |var: &VarId| {
            self.builder.site.effects.vars.contains(var)
                || self.cells.iter().any(|it| it.var == *var && self.written.contains(&it.region))
        };
        self.is_known(term) && !term.vars().iter().any(varies)
    }

    fn unknown(&mut self, ty: IntTy) -> Term<'b> {
        self.unknowns += 1;
        self.builder.read(VarId::new(FIRST_UNKNOWN + self.unknowns), ty)
    }

    fn value(&self, values: &Values<'b>, var: VarId, ty: IntTy) -> Term<'b> {
        values.get(&var).copied().unwrap_or_else(|| self.builder.read(var, ty))
    }

    fn evaluate(&mut self, values: &Values<'b>, expr: ExprId) -> Term<'b> {
        let exprs = &self.builder.site.program.exprs;
        if exprs.depth(expr) > MAX_DEPTH {
            return self.unknown(exprs.ty(expr));
        }
        let value = self.builder.copy(expr).substitute(&|var| values.get(&var).copied());
        if value.depth() > MAX_DEPTH { self.unknown(value.ty()) } else { value }
    }

    fn assign(&mut self, values: &mut Values<'b>, var: VarId, new: Term<'b>) {
        let old = self.value(values, var, new.ty());
        self.changes.entry(var).or_default().push(Change { old, new });
        values.insert(var, new);
    }

    fn execute(&mut self, edge: EdgeId, values: &mut Values<'b>, is_nested: bool) {
        let program = self.builder.site.program;
        match program.edge(edge).op {
            Op::Assign { var, value } => {
                let value = self.evaluate(values, value);
                self.assign(values, var, value);
            }
            Op::Load { var, addr, region } if !is_nested => {
                let (ty, addr) = (program.var(var).ty, self.evaluate(values, addr));
                let value = match self.access(edge, addr, region, ty) {
                    Some((cell, cell_ty)) => self.value(values, cell, cell_ty).cast(ty),
                    None => self.unknown(ty),
                };
                self.assign(values, var, value);
            }
            Op::Store { addr, value, region } if !is_nested => {
                let (addr, value) = (self.evaluate(values, addr), self.evaluate(values, value));
                if let Some((cell, cell_ty)) = self.access(edge, addr, region, value.ty()) {
                    self.assign(values, cell, value.cast(cell_ty));
                }
            }
            ref op => {
                if let Some(var) = op.written() {
                    let value = self.unknown(program.var(var).ty);
                    self.assign(values, var, value);
                }
            }
        }
    }

    /// Records an access; returns the variable and the type of its cell.
    fn access(
        &mut self,
        edge: EdgeId,
        addr: Term<'b>,
        region: RegionId,
        ty: IntTy,
    ) -> Option<(VarId, IntTy)> {
        let is_same =
            |it: &Cell<'_>| (it.addr.id, it.region, it.ty.bits) == (addr.id, region, ty.bits);
        let mut cell = self.cells.iter().position(is_same);
        if cell.is_none() && self.cells.len() < MAX_CELLS && self.is_invariant(addr) {
            cell = Some(self.cells.len());
            self.cells.push(Cell { var: self.builder.auxiliary("cell"), ty, addr, region });
        }
        self.accesses.push(Access { edge, addr, region, bits: ty.bits, cell });
        cell.map(|index| (self.cells[index].var, self.cells[index].ty))
    }

    fn record_branch(&mut self, edge: EdgeId, values: &Values<'b>, repeating: &BTreeSet<NodeId>) {
        let site = self.builder.site;
        let cfa::Edge { src, op: Op::Assume { cond, truth }, .. } = *site.program.edge(edge) else {
            return;
        };
        let Some(other) = site.program.node(src).leaving.iter().find(|it| **it != edge) else {
            return;
        };
        let other = site.program.edge(*other).dst;
        let alternative = if repeating.contains(&other) {
            Alternative::Repeats
        } else if leaves(site, other) {
            Alternative::Leaves
        } else {
            Alternative::Fails
        };
        let cond = self.evaluate(values, cond);
        let cond = match cond.kind() {
            ExprKind::Cmp(op, left, right) => {
                let (op, left, right) = op.holding(left, right, truth);
                cond.at(left).compare(op, cond.at(right))
            }
            _ => {
                let op = if truth { cfa::CmpOp::Ne } else { cfa::CmpOp::Eq };
                cond.compare(op, self.builder.constant(cond.ty(), 0))
            }
        };
        if self.is_known(cond) {
            self.branches.push(Branch { edge, cond, alternative });
        }
    }

    /// Gives unknown values to the variables that a nested loop writes.
    fn forget(&mut self, values: &mut Values<'b>, inner: &BTreeSet<NodeId>) {
        let program = self.builder.site.program;
        let edges = inner.iter().flat_map(|node| &program.node(*node).leaving);
        for var in edges.filter_map(|edge| program.edge(*edge).op.written()) {
            values.insert(var, self.unknown(program.var(var).ty));
        }
    }

    fn join(&mut self, one: Option<Values<'b>>, other: Values<'b>) -> Values<'b> {
        let Some(one) = one else { return other };
        let mut joined = Values::new();
        for (&var, value) in one.iter().chain(&other) {
            let [left, right] = [&one, &other].map(|side| self.value(side, var, value.ty()));
            joined.insert(var, if left.id == right.id { left } else { self.unknown(value.ty()) });
        }
        joined
    }
}

fn in_order(site: &Site<'_>, nodes: &BTreeSet<NodeId>) -> Vec<NodeId> {
    let mut ordered = Vec::from_iter(nodes.iter().copied());
    ordered.sort_by_key(|node| site.program.node(*node).rpo);
    ordered
}

/// The locations of the loop from which `target` can be reached within it.
fn reaching(site: &Site<'_>, target: NodeId) -> BTreeSet<NodeId> {
    let (mut found, mut worklist) = (BTreeSet::new(), vec![target]);
    while let Some(node) = worklist.pop() {
        if site.graph.nodes.contains(&node) && found.insert(node) {
            let entering = site.program.node(node).entering.iter();
            worklist.extend(entering.map(|edge| site.program.edge(*edge).src));
        }
    }
    found
}

/// Whether a path from a location leaves the loop.
fn leaves(site: &Site<'_>, from: NodeId) -> bool {
    let (mut seen, mut worklist) = (BTreeSet::new(), vec![from]);
    while let Some(node) = worklist.pop() {
        if !site.graph.nodes.contains(&node) {
            return true;
        }
        if seen.insert(node) {
            let leaving = site.program.node(node).leaving.iter();
            worklist.extend(leaving.map(|edge| site.program.edge(*edge).dst));
        }
    }
    false
}

/// Those of the `repeating` locations that no edge between them skips in reverse post-order.
fn certain(site: &Site<'_>, repeating: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
    let program = site.program;
    let (mut found, mut furthest) = (BTreeSet::new(), 0);
    for node in in_order(site, repeating) {
        if furthest <= program.node(node).rpo {
            found.insert(node);
        }
        for dst in program.node(node).leaving.iter().map(|edge| program.edge(*edge).dst) {
            if dst == site.graph.head {
                return found;
            }
            if repeating.contains(&dst) {
                furthest = furthest.max(program.node(dst).rpo);
            }
        }
    }
    found
}

/// The locations of the nested loop statements that repeat, by their heads.
fn nested_loops<'p>(site: &Site<'p>) -> BTreeMap<NodeId, &'p BTreeSet<NodeId>> {
    let graphs = site.program.loop_sites.sites.iter().filter_map(|other| other.graph.as_ref());
    graphs
        .filter(|inner| inner.head != site.graph.head && site.graph.nodes.contains(&inner.head))
        .filter(|inner| repeats(site.program, inner))
        .map(|inner| (inner.head, &inner.nodes))
        .collect()
}
