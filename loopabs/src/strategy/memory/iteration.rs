// SPDX-License-Identifier: Apache-2.0
//! Symbolic execution of one iteration, from which invariants and frames are guessed.
//!
//! Values are expressions in which a variable stands for its value at the loop head. Memory at a
//! loop-invariant address is a *cell*, and is treated like a variable. Aliases and the effects of
//! calls are ignored: no proof relies on the result.

use std::collections::{BTreeMap, BTreeSet};

use candidates::Alternative;
use cfa::{EdgeId, ExprId, ExprKind, IntTy, NodeId, ObjectId, Op, RegionId, VarId};

use crate::builder::{Builder, Term};
use crate::context::{Site, repeats};

/// The most memory cells that are tracked. Further cells are treated like any other memory.
const MAX_CELLS: usize = 16;
/// Deeper expressions are replaced by unknown values.
const MAX_DEPTH: u32 = 12;
/// The variables that stand for the addresses of objects are numbered from here.
const FIRST_OBJECT: usize = 1 << 29;
/// The variables that stand for unknown values are numbered from here.
const FIRST_UNKNOWN: usize = 1 << 30;

/// Memory at a loop-invariant address.
pub(crate) struct Cell<'b> {
    /// The auxiliary variable that stands for the contents of the cell.
    pub(crate) var: VarId,
    pub(crate) ty: IntTy,
    pub(crate) addr: Term<'b>,
    region: RegionId,
    /// Whether the first access to the cell loads a pointer.
    is_pointer: bool,
    /// Whether each complete iteration accesses the cell.
    pub(crate) is_certain: bool,
}

/// A load outside of nested loops.
pub(crate) struct Read<'b> {
    pub(crate) addr: Term<'b>,
    /// Whether it takes place whenever the loop comes to its head.
    pub(crate) precedes_branches: bool,
    pub(crate) ty: IntTy,
    value: Term<'b>,
    /// Whether the loop is left if the value is 0.
    pub(crate) stops_at_zero: bool,
}

/// An assignment to a variable or a cell within an iteration, given by the values before and after
/// it.
#[derive(Clone, Copy)]
pub(crate) struct Change<'b> {
    pub(crate) old: Term<'b>,
    pub(crate) new: Term<'b>,
}

/// A side of a branch that may lead to the next iteration.
pub(crate) struct Branch<'b> {
    pub(crate) edge: EdgeId,
    /// What holds on this side.
    pub(crate) cond: Term<'b>,
    pub(crate) alternative: Alternative,
}

/// The symbolic values of the variables and cells that have changed since the loop head.
type Values<'b> = BTreeMap<VarId, Term<'b>>;

/// The result of symbolically executing one iteration of a loop without entering callees: the
/// assignments, branches and memory accesses from which invariants are guessed.
pub(crate) struct Iteration<'b> {
    builder: &'b Builder<'b>,
    pub(crate) cells: Vec<Cell<'b>>,
    /// Outside of nested loops, the address of each store and the first argument of each call.
    pub(crate) destinations: Vec<(EdgeId, Term<'b>)>,
    pub(crate) reads: Vec<Read<'b>>,
    pub(crate) branches: Vec<Branch<'b>>,
    pub(crate) changes: BTreeMap<VarId, Vec<Change<'b>>>,
    /// The values when the next iteration begins.
    pub(crate) end: Values<'b>,
    /// The locations that each complete iteration visits.
    certain: BTreeSet<NodeId>,
    unknowns: usize,
    /// Whether the execution has passed a branch other than a check.
    has_branched: bool,
}

impl<'b> Iteration<'b> {
    pub(crate) fn of(builder: &'b Builder<'b>) -> Self {
        let site = builder.site;
        let (program, head) = (site.program, site.graph.head);
        let repeating = reaching(site, head);
        let mut this = Self {
            builder,
            cells: Vec::new(),
            destinations: Vec::new(),
            branches: Vec::new(),
            reads: Vec::new(),
            has_branched: false,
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
    pub(crate) fn is_certain(&self, edge: EdgeId) -> bool {
        self.certain.contains(&self.builder.site.program.edge(edge).src)
    }

    /// The conditions of the loop and of its nested loops, as if they were evaluated at the head.
    pub(crate) fn conditions(&self) -> Vec<Term<'b>> {
        let site = self.builder.site;
        let condition = |edge: &cfa::Edge| match edge.op {
            Op::Assume { cond, truth: true }
                if site.program.exprs.depth(cond) <= MAX_DEPTH && leaves(site, edge.dst) =>
            {
                Some(without_conversions(self.import(cond)))
            }
            _ => None,
        };
        site.edges().filter_map(condition).collect()
    }

    /// The cell that a variable of a term stands for.
    pub(crate) fn cell_of(&self, var: VarId) -> Option<&Cell<'b>> {
        self.cells.iter().find(|cell| cell.var == var)
    }

    /// Whether a term can be evaluated at the loop head.
    pub(crate) fn is_known(&self, term: Term<'_>) -> bool {
        term.is_total() && term.vars().iter().all(|var| var.index() < FIRST_UNKNOWN)
    }

    /// Whether a term has the same value in all iterations, if its cells keep theirs.
    pub(crate) fn is_invariant(&self, term: Term<'_>) -> bool {
        let varies = |var: &VarId| self.builder.site.effects.vars.contains(var);
        self.is_known(term) && !term.vars().iter().any(varies)
    }

    /// Whether a variable of a term is a pointer.
    pub(crate) fn is_pointer(&self, var: VarId) -> bool {
        object_of(var).is_some()
            || self.cells.iter().any(|cell| cell.var == var && cell.is_pointer)
            || self.builder.site.facts.is_pointer(var)
    }

    /// Splits an address into its base pointer and a signed offset in bytes, such as `p` and
    /// `4 * i`. Returns `None` unless exactly one of its variables is a pointer.
    pub(crate) fn split(&self, address: Term<'b>) -> Option<(VarId, Term<'b>)> {
        let pointers = address.vars().into_iter().filter(|var| self.is_pointer(*var));
        let [base] = Vec::from_iter(pointers).try_into().ok()?;
        let zero = self.builder.constant(self.builder.site.program.machine.size_type(), 0);
        let offset = address.substitute(&|var| (var == base).then_some(zero));
        Some((base, offset.cast(IntTy { signed: true, ..offset.ty() })))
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
        let value = self.import(expr).substitute(&|var| values.get(&var).copied());
        if value.depth() > MAX_DEPTH { self.unknown(value.ty()) } else { value }
    }

    /// An expression of the program as a term. Addresses of objects become variables and not
    /// numbers; see [`object_of`].
    fn import(&self, expr: ExprId) -> Term<'b> {
        let (builder, program) = (self.builder, self.builder.site.program);
        let (mut addresses, mut parts) = (BTreeMap::new(), vec![expr]);
        while let Some(part) = parts.pop() {
            parts.extend(program.exprs.operands(part));
            if let Some((object, offset)) = program.as_address(part) {
                let number = builder.copy(part);
                let start = builder.read(VarId::new(FIRST_OBJECT + object.index()), number.ty());
                addresses.insert(number.id, start + i128::from(offset));
            }
        }
        builder.copy(expr).replace(&|part| addresses.get(&part.id).copied())
    }

    fn assign(&mut self, values: &mut Values<'b>, var: VarId, new: Term<'b>) {
        let old = self.value(values, var, new.ty());
        self.changes.entry(var).or_default().push(Change { old, new });
        values.insert(var, new);
    }

    fn execute(&mut self, edge: EdgeId, values: &mut Values<'b>, is_nested: bool) {
        let program = self.builder.site.program;
        let op = self.builder.site.facts.op(edge);
        if let Op::Store { .. } | Op::Call { .. } = op
            && let Some(&first) = op.operands().first()
            && !is_nested
        {
            let destination = self.evaluate(values, first);
            self.destinations.push((edge, destination));
        }
        let is_tracked = !is_nested && !program.is_shadow(op);
        match *op {
            Op::Assign { var, value } => {
                let value = self.evaluate(values, value);
                self.assign(values, var, value);
            }
            Op::Load { var, addr, region } if is_tracked => {
                let (ty, addr) = (program.var(var).ty, self.evaluate(values, addr));
                let value = match self.cell(edge, addr, region, ty, self.is_pointer(var)) {
                    Some((cell, cell_ty)) => self.value(values, cell, cell_ty).cast(ty),
                    None => self.unknown(ty),
                };
                let precedes_branches = !self.has_branched;
                self.reads.push(Read { addr, precedes_branches, ty, value, stops_at_zero: false });
                self.assign(values, var, value);
            }
            Op::Store { addr, value, region } if is_tracked => {
                let (addr, value) = (self.evaluate(values, addr), self.evaluate(values, value));
                if let Some((cell, cell_ty)) = self.cell(edge, addr, region, value.ty(), false) {
                    self.assign(values, cell, value.cast(cell_ty));
                }
            }
            // The order of two pointers is computed, and then forgotten in case their objects differ.
            Op::Havoc {
                var,
                origin: cfa::HavocOrigin::Unmodelled { .. } | cfa::HavocOrigin::Placement,
            } if self.builder.site.facts.purpose == crate::Purpose::Emission
                && values.contains_key(&var) => {}
            ref op => {
                if let Some(var) = op.written() {
                    let value = self.unknown(program.var(var).ty);
                    self.assign(values, var, value);
                }
            }
        }
    }

    /// Finds or creates the tracked cell for an access of type `ty` at `addr`, and returns the
    /// cell's auxiliary variable and type. Returns `None` if the address is not loop-invariant or
    /// there are too many cells.
    fn cell(
        &mut self,
        edge: EdgeId,
        addr: Term<'b>,
        region: RegionId,
        ty: IntTy,
        is_pointer: bool,
    ) -> Option<(VarId, IntTy)> {
        let is_same =
            |it: &Cell<'_>| (it.addr.id, it.region, it.ty.bits) == (addr.id, region, ty.bits);
        let mut cell = self.cells.iter().position(is_same);
        if cell.is_none() && self.cells.len() < MAX_CELLS && self.is_invariant(addr) {
            cell = Some(self.cells.len());
            self.cells.push(Cell {
                var: self.builder.auxiliary("cell"),
                ty,
                addr,
                region,
                is_pointer,
                is_certain: false,
            });
        }
        let is_certain = self.is_certain(edge);
        let cell = &mut self.cells[cell?];
        cell.is_certain |= is_certain;
        Some((cell.var, cell.ty))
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
        self.has_branched |= alternative != Alternative::Fails;
        let cond = self.evaluate(values, cond);
        let cond = without_conversions(cond);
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
        for read in self.reads.iter_mut().filter(|_| alternative == Alternative::Leaves) {
            let zero = self.builder.constant(read.ty, 0);
            let at_zero = cond.replace(&|part| (part.id == read.value.id).then_some(zero));
            read.stops_at_zero |= at_zero.as_const() == Some(0) && cond.as_const().is_none();
        }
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

/// The object whose address a variable of a term stands for.
pub(crate) fn object_of(var: VarId) -> Option<ObjectId> {
    (FIRST_OBJECT..FIRST_UNKNOWN)
        .contains(&var.index())
        .then(|| ObjectId::new(var.index() - FIRST_OBJECT))
}

/// The comparison `c` if a condition is `(T)c`, and otherwise the condition.
fn without_conversions(cond: Term<'_>) -> Term<'_> {
    match cond.kind() {
        ExprKind::Cast(inner) if matches!(cond.at(inner).kind(), ExprKind::Cmp(..)) => {
            cond.at(inner)
        }
        _ => cond,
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

/// The `repeating` locations that each complete iteration visits: no edge between repeating
/// locations skips them in reverse post-order.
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
