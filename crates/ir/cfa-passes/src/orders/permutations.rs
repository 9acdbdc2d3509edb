// SPDX-License-Identifier: Apache-2.0
//! Encodes all evaluation orders of conflicting operands as a nondeterministic choice.
//!
//! Calls do not interleave (C11 6.5.2.2), but the other steps of operands may. Permuting whole
//! operands is exact if every path through an operand has at most one conflicting step, since all
//! other steps commute. Independent operands and the glue code between operands are moved to the
//! end, provided that this preserves their effect. The orders that have evaluated the same set of operands go on together.

use std::collections::{BTreeMap, BTreeSet};

use cfa::ir::ShortList;
use cfa::{
    ExprKind, FuncId, HavocOrigin, IntTy, NodeId, ObjectOp, Op, RawGraph, Scope, Span, VarId,
};
use cfa_analysis::{Effects, read_variables};
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use super::{Footprint, Operand, Orders, UNSPECIFIED_ORDER, Unsequenced};

/// The maximum number of conflicting operands to permute.
const MAX_OPERANDS: usize = 5;

/// The same, if one of them has several conflicting steps. Such conflicts are mostly due to coarse regions.
const MAX_COMPOUND_OPERANDS: usize = 3;

/// The maximum number of edges to copy for one operand group.
const MAX_COPIED: usize = 3000;

/// Which of the orders that C allows are encoded. The order is that of decreasing coverage.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Coverage {
    All,
    /// All but those that interleave the reads of an operand, and its one change, with another operand.
    WholeOperands,
    /// At least the two from left to right and from right to left.
    Partial,
}

/// For each set of operands that have been evaluated, those that may come next.
type Lattice = BTreeMap<BTreeSet<usize>, BTreeSet<usize>>;

fn lattice_of(orders: &[Vec<usize>]) -> Lattice {
    let mut lattice = Lattice::new();
    for order in orders {
        for count in 0..=order.len() {
            let done = BTreeSet::from_iter(order[..count].iter().copied());
            lattice.entry(done).or_default().extend(order.get(count));
        }
    }
    lattice
}

/// A single-entry, single-exit subgraph.
pub(super) struct Subgraph {
    entry: NodeId,
    exit: NodeId,
    pub(super) edges: Vec<usize>,
    nodes: FxHashSet<NodeId>,
}

/// An operand and its effects.
struct OperandGraph {
    piece: Subgraph,
    effects: Footprint,
    /// The reads that are deferred until the operand's value is used.
    late: Footprint,
}

/// Adjacency lists, which are extended as the graph grows.
#[derive(Default)]
pub(super) struct Neighbours {
    leaving: Vec<ShortList<usize>>,
    entering: Vec<ShortList<usize>>,
    /// The number of edges that are listed.
    edges: usize,
}

impl Neighbours {
    /// Adds the nodes and edges that are new.
    pub(super) fn update(&mut self, graph: &RawGraph) {
        self.leaving.resize(graph.len(), ShortList::new());
        self.entering.resize(graph.len(), ShortList::new());
        for (at, edge) in graph.edges.iter().enumerate().skip(self.edges) {
            self.leaving[edge.src.index()].push(at);
            self.entering[edge.dst.index()].push(at);
        }
        self.edges = graph.edges.len();
    }

    /// Moves the edges that leave a node to a new node, and returns the new node.
    pub(super) fn split(&mut self, graph: &mut RawGraph, node: NodeId) -> NodeId {
        let next = graph.node(graph.func(node), false);
        self.update(graph);
        self.leaving.swap(node.index(), next.index());
        self.leaving[next.index()].iter().for_each(|&at| graph.edges[at].src = next);
        next
    }
}

fn unspecified_order() -> HavocOrigin {
    HavocOrigin::Unmodelled { what: UNSPECIFIED_ORDER.into() }
}

impl Orders<'_> {
    /// Emits a nondeterministic choice among the permutations of a group's conflicting operands.
    /// The outgoing edges of the group's start node must have been moved to `first` by
    /// [`Neighbours::split`]. Returns `None`, and emits nothing, if the operands cannot be moved, or if
    /// permuting them would miss an order unless `is_partial_tolerated`.
    ///
    /// Otherwise returns which orders are covered, and the positions of the operands that come first in some order.
    pub(super) fn explore_orders(
        &mut self,
        group: &[&Unsequenced],
        first: NodeId,
        is_partial_tolerated: bool,
    ) -> Option<(Coverage, BTreeSet<usize>)> {
        let begin = group.first()?.node;
        let func = self.module.graph.func(begin);
        let exit = self.module.funcs[func.index()].body.map(|body| body.exit);
        let moved = |node: NodeId| if node == begin { first } else { node };
        let piece = |this: &Self, from, to| this.piece(moved(from), moved(to), exit);
        let mut glue: Vec<Subgraph> = Vec::new();
        let mut from = group[0].left.end;
        let mut atoms = vec![self.atom(piece(self, begin, from)?, &group[0].left)];
        for Unsequenced { left, right, .. } in group {
            glue.push(piece(self, from, left.end).filter(|glue| self.is_straight(glue))?);
            atoms.push(self.atom(piece(self, left.end, right.end)?, right));
            from = right.end;
        }
        let mut involved = BTreeSet::new();
        for (at, a) in atoms.iter().enumerate() {
            for (to, b) in atoms.iter().enumerate().filter(|(to, _)| *to != at) {
                if self.conflict(&a.late, &b.effects) {
                    return None;
                }
                if self.conflict(&a.effects, &b.effects) {
                    involved.extend([at, to]);
                }
            }
        }
        let involved: Vec<usize> = involved.into_iter().collect();
        let of_operands = involved.iter().map(|at| {
            let others: Vec<&OperandGraph> =
                involved.iter().filter(|to| *to != at).map(|to| &atoms[*to]).collect();
            self.coverage(&atoms[*at].piece, &others, group[0].is_assignment && *at == 1)
        });
        let mut coverage = of_operands.max()?;
        let pieces = || atoms.iter().map(|atom| &atom.piece).chain(&glue);
        let size: usize = pieces().map(|piece| piece.edges.len() + 1).sum();
        let most = if coverage == Coverage::All { MAX_OPERANDS } else { MAX_COMPOUND_OPERANDS };
        // The code for the first permutation exists already. In the others, an operand follows each set of the rest.
        let mut orders =
            if involved.len() <= most && size * ((1 << (involved.len() - 1)) - 1) <= MAX_COPIED {
                Vec::from_iter(involved.iter().copied().permutations(involved.len()).skip(1))
            } else {
                coverage = Coverage::Partial;
                vec![Vec::from_iter(involved.iter().rev().copied())]
            };
        if coverage != Coverage::All && !is_partial_tolerated
            || size > MAX_COPIED
            || !self.may_move(&atoms, &glue, &involved)
        {
            return None;
        }
        let leaders =
            self.add_orders_for_calls(&mut orders, MAX_COPIED / size, (&atoms, &glue), &involved);
        let span = group[group.len() - 1].span;
        let (other, original) = self.choice(begin, func, unspecified_order(), span);
        let pieces: Vec<Subgraph> = atoms.into_iter().map(|atom| atom.piece).collect();
        self.emit_lattice(&lattice_of(&orders), (&pieces, &glue), [other, moved(from)], span);
        self.module.graph.edge(original, first, Op::Skip, span);
        Some((coverage, leaders))
    }

    /// Emits the orders of a `lattice` between two nodes. Each order ends with the glue and the other operands.
    fn emit_lattice(
        &mut self,
        lattice: &Lattice,
        (pieces, glue): (&[Subgraph], &[Subgraph]),
        [start, end]: [NodeId; 2],
        span: Span,
    ) {
        let func = self.module.graph.func(start);
        let nodes = BTreeMap::from_iter(lattice.keys().map(|done| {
            (done, if done.is_empty() { start } else { self.module.graph.node(func, false) })
        }));
        for (done, successors) in lattice {
            let mut at = nodes[done];
            for (count, &operand) in (1..).zip(successors) {
                let mut from = at;
                if count < successors.len() {
                    (from, at) = self.choice(at, func, unspecified_order(), span);
                }
                let exit = self.copy_of(&pieces[operand], from, func, span);
                let more = BTreeSet::from_iter(done.iter().copied().chain([operand]));
                self.module.graph.edge(exit, nodes[&more], Op::Skip, span);
            }
            if successors.is_empty() {
                for position in 0..pieces.len() {
                    if position > 0 {
                        at = self.copy_of(&glue[position - 1], at, func, span);
                    }
                    if !done.contains(&position) {
                        at = self.copy_of(&pieces[position], at, func, span);
                    }
                }
                self.module.graph.edge(at, end, Op::Skip, span);
            }
        }
    }

    /// Extends the `orders` of the operands `involved`, to at `most` so many, so that each operand with
    /// a call comes first in one.
    /// Otherwise an open check in an operand to its left would block all proofs in its
    /// callees. Returns the operands that come first in some order, including the original one.
    fn add_orders_for_calls(
        &mut self,
        orders: &mut Vec<Vec<usize>>,
        most: usize,
        (atoms, glue): (&[OperandGraph], &[Subgraph]),
        involved: &[usize],
    ) -> BTreeSet<usize> {
        let is_skip = |&at: &usize| self.module.graph.edges[at].op == Op::Skip;
        let first = atoms.iter().position(|atom| !atom.piece.edges.iter().all(is_skip));
        let mut leaders = BTreeSet::from_iter(orders.iter().map(|order| order[0]).chain(first));
        for (position, atom) in atoms.iter().enumerate() {
            let calls_user = atom.effects.own.callees.iter().any(|&it| !self.module.is_model(it));
            if calls_user && orders.len() < most && !leaders.contains(&position) {
                let order = Vec::from_iter([position].iter().chain(involved).copied().unique());
                if self.may_move(atoms, glue, &order) {
                    orders.push(order);
                    leaders.insert(position);
                }
            }
        }
        leaders
    }

    /// The subgraph from `entry` to `exit`, if it is small enough to copy and has no other entry,
    /// and no other exit except program termination. `end` is the function's exit node, which must
    /// not lie inside.
    pub(super) fn piece(
        &self,
        entry: NodeId,
        exit: NodeId,
        end: Option<NodeId>,
    ) -> Option<Subgraph> {
        let mut piece = Subgraph { entry, exit, edges: Vec::new(), nodes: FxHashSet::default() };
        if entry == exit {
            return Some(piece);
        }
        let mut reached = false;
        let mut todo = vec![entry];
        while let Some(node) = todo.pop() {
            if node == exit {
                reached = true;
                continue;
            }
            if Some(node) == end || piece.edges.len() > MAX_COPIED {
                return None;
            }
            if piece.nodes.insert(node) {
                for &at in &self.neighbours.leaving[node.index()] {
                    piece.edges.push(at);
                    todo.push(self.module.graph.edges[at].dst);
                }
            }
        }
        let inside = |at: &usize| piece.nodes.contains(&self.module.graph.edges[*at].src);
        let single = piece.nodes.iter().all(|node| {
            *node == entry || self.neighbours.entering[node.index()].iter().all(inside)
        });
        (reached && single).then_some(piece)
    }

    /// Whether a subgraph has neither branches nor calls.
    fn is_straight(&self, piece: &Subgraph) -> bool {
        piece.edges.len() == piece.nodes.len()
            && piece.edges.iter().all(|at| {
                let op = &self.module.graph.edges[*at].op;
                matches!(op, Op::Skip | Op::Assign { .. } | Op::Load { .. } | Op::Store { .. })
                    || matches!(op, Op::Havoc { .. })
                    || op.as_object().is_some_and(|op| !matches!(op, ObjectOp::Copy { .. }))
            })
    }

    fn atom(&mut self, piece: Subgraph, operand: &Operand) -> OperandGraph {
        let late = Footprint { own: self.late_effects(operand), called: Effects::default() };
        OperandGraph { effects: self.footprint(&piece.edges), piece, late }
    }

    /// How often an operation reads variables that `effects` writes; at most 2 is reported.
    fn conflicting_reads(&self, op: &Op, effects: &Effects) -> usize {
        let is_written =
            |var| effects.writes.contains(&var) || self.clobbered(effects) == Some(var);
        let (exprs, mut todo, mut count) = (&self.module.exprs, op.operands(), 0);
        while count < 2
            && let Some(expr) = todo.pop()
        {
            match exprs.get(expr).kind {
                ExprKind::Var(var) => count += usize::from(is_written(var)),
                _ if exprs.vars(expr).into_iter().any(is_written) => {
                    todo.extend(exprs.operands(expr))
                }
                _ => {}
            }
        }
        count
    }

    /// Which orders of an operand and `others` are covered if the operand is not divided. Compilers do divide one
    /// that `is_assigned`.
    fn coverage(
        &mut self,
        piece: &Subgraph,
        others: &[&OperandGraph],
        is_assigned: bool,
    ) -> Coverage {
        let mut called_by_others = Effects::default();
        others.iter().for_each(|other| called_by_others.add(&other.effects.called));
        let (mut events, mut changes, mut has_compound_step) = (Vec::new(), Vec::new(), false);
        for &at in &piece.edges {
            let Footprint { own, called } = self.footprint(&[at]);
            let parts = [
                Footprint { own, called: Effects::default() },
                Footprint { own: Effects::default(), called },
            ];
            if parts
                .iter()
                .any(|part| others.iter().any(|other| self.changes(part, &other.effects)))
            {
                changes.push(at);
            }
            let [own, called] =
                parts.map(|part| others.iter().any(|other| self.conflict(&part, &other.effects)));
            // A call may come between two reads of one edge, as in `g + g`.
            let op = &self.module.graph.edges[at].op;
            has_compound_step |=
                own && (called || self.conflicting_reads(op, &called_by_others) > 1);
            if own || called {
                events.push(at);
            }
        }
        let whole = self.footprint(&piece.edges);
        let is_disturbed = || others.iter().any(|other| self.changes(&other.effects, &whole));
        if !has_compound_step && !self.has_sequence(piece, &events) {
            Coverage::All
        } else if self.has_sequence(piece, &changes) && is_disturbed()
            || is_assigned && !whole.own.callees.is_empty() && is_disturbed()
        {
            Coverage::Partial
        } else {
            Coverage::WholeOperands
        }
    }

    /// Whether one of the edges `steps` is reachable from another within `piece`.
    fn has_sequence(&self, piece: &Subgraph, steps: &[usize]) -> bool {
        let edges = &self.module.graph.edges;
        let successors = |node: NodeId| {
            let leaving = if node == piece.exit {
                &[][..]
            } else {
                &self.neighbours.leaving[node.index()][..]
            };
            leaving.iter().map(|&at| edges[at].dst)
        };
        let after = cfa::reachable(steps.iter().map(|&at| edges[at].dst), successors);
        steps.iter().any(|&at| after.contains(&edges[at].src))
    }

    /// Whether the operands `atoms` may be reordered: none writes a variable that another uses, and
    /// the code between them (`glue`) can be moved past the conflicting operands, whose indices are
    /// `involved`.
    fn may_move(&mut self, atoms: &[OperandGraph], glue: &[Subgraph], involved: &[usize]) -> bool {
        let variables: Vec<_> =
            atoms.iter().map(|atom| self.variables(&atom.piece.edges)).collect();
        let apart = |(reads, writes): &(BTreeSet<VarId>, BTreeSet<VarId>),
                     other: &(BTreeSet<VarId>, BTreeSet<VarId>)| {
            writes.is_disjoint(&other.0)
                && writes.is_disjoint(&other.1)
                && reads.is_disjoint(&other.1)
        };
        let pairs = |at: usize| (0..at).all(|to| apart(&variables[at], &variables[to]));
        if !(0..atoms.len()).all(pairs) {
            return false;
        }
        // The glue after operand `at` moves past the following operands.
        glue.iter().enumerate().all(|(at, piece)| {
            let own_variables = self.variables(&piece.edges);
            let own = self.footprint(&piece.edges).own;
            involved.iter().filter(|to| **to > at).all(|to| {
                let mut all = atoms[*to].effects.own.clone();
                all.add(&atoms[*to].effects.called);
                apart(&own_variables, &variables[*to])
                    && !self.disturbs(&own, &all, &|_| false)
                    && !self.disturbs(&all, &own, &|_| false)
            })
        })
    }

    /// The variables that some edges read and write directly.
    pub(super) fn variables(&self, edges: &[usize]) -> (BTreeSet<VarId>, BTreeSet<VarId>) {
        let (mut reads, mut writes) = (BTreeSet::new(), BTreeSet::new());
        for at in edges {
            let op = &self.module.graph.edges[*at].op;
            reads.extend(read_variables(&self.module.exprs, op));
            writes.extend(op.written().filter(|var| !self.scratch.contains(var)));
        }
        (reads, writes)
    }

    /// Emits a nondeterministic branch on a value from `origin`, and returns its successors.
    pub(super) fn choice(
        &mut self,
        node: NodeId,
        func: FuncId,
        origin: HavocOrigin,
        span: Span,
    ) -> (NodeId, NodeId) {
        let ty = IntTy { bits: 8, signed: false };
        let var = self.module.temporary("order", ty, Scope::Local(func));
        self.module.vars[var.index()].truth = true;
        let (branch, yes, no) = (
            self.module.graph.node(func, false),
            self.module.graph.node(func, false),
            self.module.graph.node(func, false),
        );
        let value = self.module.read(var);
        let cond = self.module.exprs.equals(value, 0);
        self.module.graph.edge(node, branch, Op::Havoc { var, origin }, span);
        // Choice 0 is the left-to-right order.
        self.module.graph.edge(branch, no, Op::Assume { cond, truth: true }, span);
        self.module.graph.edge(branch, yes, Op::Assume { cond, truth: false }, span);
        (yes, no)
    }

    /// Appends a copy of a subgraph and returns its exit.
    pub(super) fn copy_of(
        &mut self,
        piece: &Subgraph,
        from: NodeId,
        func: FuncId,
        span: Span,
    ) -> NodeId {
        let mut map: FxHashMap<NodeId, NodeId> = FxHashMap::default();
        let mut nodes: Vec<NodeId> = piece.nodes.iter().copied().collect();
        nodes.sort_unstable();
        for node in nodes {
            map.insert(node, self.module.graph.node_like(node));
        }
        let end = self.module.graph.node(func, false);
        map.insert(piece.exit, end);
        let start = if piece.entry == piece.exit { end } else { map[&piece.entry] };
        self.module.graph.edge(from, start, Op::Skip, span);
        for at in &piece.edges {
            let edge = self.module.graph.edges[*at].clone();
            self.module.graph.edge(map[&edge.src], map[&edge.dst], edge.op, edge.span);
        }
        let calls: Vec<_> = self
            .sites
            .calls
            .iter()
            .filter(|(_, node, _)| piece.nodes.contains(node))
            .cloned()
            .collect();
        self.sites
            .calls
            .extend(calls.into_iter().map(|(name, node, span)| (name, map[&node], span)));
        let labels: Vec<_> = self
            .sites
            .labels
            .iter()
            .filter(|(_, node)| piece.nodes.contains(node))
            .cloned()
            .collect();
        self.sites.labels.extend(labels.into_iter().map(|(name, node)| (name, map[&node])));
        let marks = self.sites.marks.iter().filter(|(_, node, _)| piece.nodes.contains(node));
        let marks = Vec::from_iter(marks.map(|&(mark, node, span)| (mark, map[&node], span)));
        self.sites.marks.extend(marks);
        end
    }
}
