// SPDX-License-Identifier: Apache-2.0
//! Functions as basic blocks in a weak topological order (Bourdoncle, *Efficient Chaotic Iteration
//! Strategies with Widenings*, 1993), with their live variables.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::OnceLock;

use arrayvec::ArrayVec;
use cfa::{BinOp, EdgeId, ExprKind, FuncId, HavocOrigin, NodeId, ObjectOp, Op, Scope, Span, VarId};
use cfa_analysis::CallGraph;
use cpa_core::domain::{Cfg, operands};
use itertools::Itertools;
use petgraph::graph::DiGraph;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::interrupts::Interruption;
use crate::orders::{EarlyOperand, EarlyOperands};

/// The maximum number of basic blocks of an innermost loop that counts as small.
const SMALL_LOOP: usize = 24;

/// The depth of loops up to which the cost of a transfer covers the work that grows with that depth. A state
/// machine that is written with `goto` may nest as many loops as it has states.
pub(crate) const USUAL_DEPTH: usize = 16;

/// The index of a basic block in the `Body` of its function.
pub(crate) type Position = usize;

/// A sequence of edges that is entered only at its start.
#[derive(Debug)]
pub(crate) struct Block {
    /// The node at which the block starts.
    pub(crate) node: NodeId,
    /// The edges of the straight-line part of the block. Only the last edge can be a call.
    pub(crate) edges: Vec<EdgeId>,
    /// The assume edges to the two successors of the block, the false branch first. With `None`,
    /// each successor is possible. After a call, they tell its return from its exit by `longjmp`.
    pub(crate) branch: Option<[EdgeId; 2]>,
    /// The blocks that may follow.
    pub(crate) successors: Vec<Position>,
    /// Whether the states of several predecessors are merged here.
    pub(crate) is_join: bool,
    /// The points between the edges at which handlers may run, in their order.
    pub(crate) interruptions: Vec<Interruption>,
    /// The operands of later blocks that a compiler may as well evaluate before this block.
    pub(crate) early_operands: Vec<Body>,
    /// If the block is a loop head, the position just after the last block of the loop.
    pub(crate) loop_end: Option<Position>,
    /// The head of the innermost loop around the block, not counting a loop that the block itself
    /// heads.
    pub(crate) parent: Option<Position>,
    /// The local variables that are live at the start of the block, in ascending order.
    pub(crate) live: Vec<VarId>,
}

impl Block {
    /// The parts of the block between its interruptions: each with its first node, its edges, and the
    /// interruption that follows it.
    pub(crate) fn stretches(
        &self,
    ) -> impl Iterator<Item = (NodeId, &[EdgeId], Option<&Interruption>)> {
        let starts = self.interruptions.iter().map(|it| (it.end, it.after));
        let ends = self.interruptions.iter().map(Some).chain([None]);
        [(self.node, 0)].into_iter().chain(starts).zip(ends).map(|((node, first), next)| {
            (node, &self.edges[first..next.map_or(self.edges.len(), |it| it.after)], next)
        })
    }

    /// The straight lines that cover the block: each with its first node and its number of edges.
    pub(crate) fn lines(&self) -> impl Iterator<Item = (NodeId, usize)> {
        let stretches = self.stretches().map(|(node, edges, _)| (node, edges.len()));
        stretches.chain(self.interruptions.iter().map(|it| it.detour))
    }

    /// All edges of the block in their order, with those of its interruptions and of its branch.
    fn all_edges(&self) -> impl Iterator<Item = EdgeId> {
        let within = self.stretches().flat_map(|(_, edges, next)| {
            let of_handlers = next.into_iter().flat_map(|it| it.test.into_iter().chain([it.call]));
            edges.iter().copied().chain(of_handlers)
        });
        within.chain(self.branch.into_iter().flatten())
    }
}

/// How the handlers and the jumps of a module appear in its blocks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Exceptions {
    /// As interruptions, and as second successors of calls.
    Implicit,
    /// As the calls and branches that the module has for them.
    Explicit,
}

/// The blocks of a function, or of an operand in it; the first one is the entry.
#[derive(Debug)]
pub(crate) struct Body {
    /// The function.
    pub(crate) func: FuncId,
    /// The blocks. Each loop is contiguous, and starts with its head.
    pub(crate) blocks: Vec<Block>,
    /// The block at whose end the function returns.
    pub(crate) exit: Option<Position>,
    /// The number of times that a block was ordered within a loop below the [`USUAL_DEPTH`].
    pub(crate) deep_orderings: usize,
}

impl Body {
    /// The positions of the blocks of the loop at `head`. `None` unless `head` starts a loop with
    /// at most `SMALL_LOOP` blocks and no inner loop.
    pub(crate) fn small_loop(&self, head: Position) -> Option<Range<Position>> {
        let end = self.blocks[head].loop_end.filter(|end| end - head <= SMALL_LOOP)?;
        self.blocks[head + 1..end].iter().all(|block| block.loop_end.is_none()).then_some(head..end)
    }
}

/// The control flow of all functions.
pub(crate) struct Functions {
    /// The code.
    pub(crate) cfg: Cfg,
    /// The reachable edges that leave each node.
    leaving: Vec<ArrayVec<EdgeId, 2>>,
    entering: Vec<u32>,
    bodies: Vec<OnceLock<Body>>,
    start: OnceLock<Body>,
    loop_heads: OnceLock<BTreeSet<NodeId>>,
    /// The calls on the edges that can be reached.
    pub(crate) calls: CallGraph,
    pub(crate) early_operands: EarlyOperands,
    exceptions: Exceptions,
}

impl Functions {
    /// Finds the reachable edges of `cfg`. The blocks of a function are computed on first use.
    pub(crate) fn new(cfg: Cfg, exceptions: Exceptions) -> Self {
        let mut leaving = vec![ArrayVec::new(); cfg.node_count()];
        let (edges, mut entering) = (cfg.reachable_edges(), vec![0; cfg.node_count()]);
        for &edge in &edges {
            leaving[cfg.edge(edge).src.index()].push(edge);
            entering[cfg.edge(edge).dst.index()] += 1;
        }
        let operations = edges.iter().map(|&at| (cfg.func_of(cfg.edge(at).src), &cfg.edge(at).op));
        let calls = CallGraph::from_operations(cfg.funcs().len(), operations);
        let bodies = cfg.funcs().iter().map(|_| OnceLock::new()).collect();
        let mut functions = Self {
            cfg,
            leaving,
            entering,
            bodies,
            start: OnceLock::new(),
            loop_heads: OnceLock::new(),
            calls,
            exceptions,
            early_operands: EarlyOperands::default(),
        };
        if let Cfg::Module(checked) = &functions.cfg {
            functions.early_operands = functions.find_early_operands(checked);
        }
        functions
    }

    /// The reachable edges that leave `node`.
    pub(crate) fn leaving(&self, node: NodeId) -> &[EdgeId] {
        &self.leaving[node.index()]
    }

    /// Whether `edge` can be reached.
    pub(crate) fn has_edge(&self, edge: EdgeId) -> bool {
        self.leaving(self.cfg.edge(edge).src).contains(&edge)
    }

    /// Whether a small loop runs over the digits of a number: it divides a variable, shifts it to the right,
    /// or adds to it at a growing position. The width of that variable then bounds the iterations, though the
    /// loop may exit in each.
    pub(crate) fn is_over_digits(&self, body: &Body, head: Position) -> bool {
        let Some(blocks) = body.small_loop(head) else { return false };
        let exprs = self.cfg.exprs();
        let shrinks = |&edge: &EdgeId| {
            let Op::Assign { var, mut value } = self.cfg.edge(edge).op else { return false };
            while let ExprKind::Cast(inner) = exprs.get(value).kind {
                value = inner;
            }
            matches!(exprs.get(value).kind, ExprKind::Binary(BinOp::Div | BinOp::Shr, left, _)
                if exprs.converted_var(left) == Some(var))
        };
        let edges = body.blocks[blocks].iter().flat_map(|block| &block.edges);
        let written =
            Vec::from_iter(edges.clone().filter_map(|&edge| self.cfg.edge(edge).op.written()));
        let is_counter = |mut count| loop {
            match exprs.get(count).kind {
                ExprKind::Var(var) => break written.contains(&var),
                ExprKind::Cast(inner) => count = inner,
                ExprKind::Binary(BinOp::Mul, left, right) if exprs.is_constant(left) => {
                    count = right
                }
                ExprKind::Binary(BinOp::Mul, left, _) => count = left,
                _ => break false,
            }
        };
        let adds_digit = |&edge: &EdgeId| {
            let Op::Assign { var, value } = self.cfg.edge(edge).op else { return false };
            let ExprKind::Binary(BinOp::Add | BinOp::BitOr, sum, digit) = exprs.get(value).kind
            else {
                return false;
            };
            exprs.converted_var(sum) == Some(var)
                && matches!(exprs.get(digit).kind, ExprKind::Binary(BinOp::Shl, _, count) if is_counter(count))
        };
        edges.clone().any(shrinks) || edges.clone().any(adds_digit)
    }

    /// Whether one of `blocks` has an unsupported construct other than a call, as each `va_arg` has for a
    /// missing argument.
    pub(crate) fn may_refuse(&self, blocks: &[Block]) -> bool {
        let refuses = |&edge: &EdgeId| matches!(&self.cfg.edge(edge).op, Op::Unsupported { construct } if !construct.is_call());
        blocks.iter().flat_map(|block| &block.edges).any(refuses)
    }

    /// The number of edges that can be reached and enter `node`.
    pub(crate) fn entering(&self, node: NodeId) -> u32 {
        self.entering[node.index()]
    }

    /// Whether several edges that can be reached enter a node.
    pub(crate) fn is_join(&self, node: NodeId) -> bool {
        self.entering[node.index()] > 1
    }

    /// The heads of the loops. In a module, the joins that follow a head without an operation in between
    /// count too, since the program may have one location for all of them.
    pub(crate) fn loop_heads(&self) -> &BTreeSet<NodeId> {
        let checked = match &self.cfg {
            Cfg::Module(checked) => checked,
            Cfg::Program(program) => return &program.loops.heads,
        };
        self.loop_heads.get_or_init(|| {
            let may_vanish = |link: &&cfa::Link| {
                link.kind != cfa::LinkKind::Branch
                    && match checked.edge(link.edge).op {
                        Op::Skip | Op::Assume { .. } | Op::Object(_) => true,
                        Op::Havoc { var, .. } => checked.var(var).ghost,
                        _ => false,
                    }
            };
            let next = |point| checked.flow.leaving(point).filter(may_vanish).map(|link| link.dst);
            let points = cfa::reachable(checked.flow.loop_heads(), next).into_iter();
            let nodes = points.map(cfa::PointId::index).filter(|&at| at < self.cfg.node_count());
            nodes.map(NodeId::new).filter(|&node| self.is_join(node)).collect()
        })
    }

    /// Whether `node` is the start of the program, the entry of a function, or the destination of a
    /// reachable edge.
    pub(crate) fn has_node(&self, node: NodeId) -> bool {
        let body = self.cfg.func(self.cfg.func_of(node)).body;
        self.entering[node.index()] > 0
            || node == self.cfg.start()
            || body.is_some_and(|body| body.entry == node)
    }

    /// The source span of the code that follows `node`.
    pub(crate) fn span(&self, node: NodeId) -> Span {
        match self.leaving[node.index()].first() {
            Some(&edge) => self.cfg.edge(edge).span,
            None => self.cfg.func(self.cfg.func_of(node)).span,
        }
    }

    /// The nodes from a given one up to the next branch.
    pub(crate) fn straight_line(&self, start: NodeId) -> impl Iterator<Item = NodeId> {
        std::iter::successors(Some(start), |node| match self.leaving[node.index()][..] {
            [edge] => Some(self.cfg.edge(edge).dst),
            _ => None,
        })
    }

    pub(crate) fn entry(&self, func: FuncId) -> NodeId {
        self.cfg.func(func).body.expect("called functions have bodies").entry
    }

    /// The blocks of `func`, which must be defined.
    pub(crate) fn body(&self, func: FuncId) -> &Body {
        self.bodies[func.index()].get_or_init(|| self.blocks_from(self.entry(func), None))
    }

    /// The body of `func` or, for `None`, the blocks from the start of the program: first the
    /// initialisation of static objects, then the entry function.
    pub(crate) fn body_or_start(&self, func: Option<FuncId>) -> &Body {
        match func {
            Some(func) => self.body(func),
            None => self.start.get_or_init(|| self.blocks_from(self.cfg.start(), None)),
        }
    }

    /// The blocks from `start` up to the end of its function, or of the `operand` that starts there.
    fn blocks_from(&self, start: NodeId, operand: Option<&EarlyOperand>) -> Body {
        let (cfg, func) = (&self.cfg, self.cfg.func_of(start));
        let body = cfg.func(func).body.expect("called functions have bodies");
        let (mut blocks, mut positions) = (Vec::<Block>::new(), FxHashMap::from_iter([(start, 0)]));
        let (mut starts, mut exit) = (vec![start], None);
        let is_implicit = self.exceptions == Exceptions::Implicit;
        let starts_block = |node| {
            [start, body.entry, body.exit].contains(&node)
                || self.early_operands.contains_key(&node)
        };
        while let Some(&node) = starts.get(blocks.len()) {
            let (mut edges, mut end, mut branch) = (Vec::new(), node, None);
            let mut interruptions = Vec::new();
            let next: Vec<NodeId> = loop {
                match self.leaving[end.index()][..] {
                    [] => break Vec::new(),
                    [first, ..] if operand.is_some_and(|it| !it.region.edges.contains(&first)) => {
                        break Vec::new();
                    }
                    _ if is_implicit
                        && let Some(found) = self.interruption_at(end, edges.len()) =>
                    {
                        end = found.end;
                        let is_join = found.test.is_none() && self.is_join(end);
                        interruptions.push(found);
                        if is_join || starts_block(end) {
                            break vec![end];
                        }
                    }
                    [at] => {
                        let edge = cfg.edge(at);
                        edges.push(at);
                        end = edge.dst;
                        let is_last_call = matches!(edge.op, Op::Call { .. })
                            && !(is_implicit && self.tests_jump(end));
                        if self.is_join(end) || starts_block(end) || is_last_call {
                            break vec![end];
                        }
                    }
                    // The initialisers at the start of the program form a block of their own.
                    _ if node == cfg.start() && end != node => break vec![end],
                    [first, second, ..] => {
                        let Op::Assume { truth, .. } = cfg.edge(first).op else {
                            unreachable!("only assumptions branch")
                        };
                        let sides = if truth { [second, first] } else { [first, second] };
                        // The test of a foreign target only concerns counterexamples.
                        let is_foreign = |&at: &EdgeId| {
                            matches!(
                                cfg.edge(at).op,
                                Op::Havoc { origin: HavocOrigin::ForeignTarget, .. }
                            )
                        };
                        branch = (!edges.last().is_some_and(is_foreign)).then_some(sides);
                        break sides.map(|side| cfg.edge(side).dst).to_vec();
                    }
                }
            };
            if node == body.exit {
                exit = Some(blocks.len());
            }
            let mut position = |node| {
                *positions.entry(node).or_insert_with(|| {
                    starts.push(node);
                    starts.len() - 1
                })
            };
            let successors = next.into_iter().map(&mut position).collect();
            let is_join = self.entering[node.index()] > 1;
            let early = self.early_operands.get(&node).into_iter().flatten();
            let early = early.filter(|inner| operand.is_none_or(|outer| inner.is_within(outer)));
            blocks.push(Block {
                node,
                edges,
                branch,
                successors,
                is_join,
                interruptions,
                early_operands: early
                    .map(|it| self.blocks_from(it.region.entry, Some(it)))
                    .collect(),
                loop_end: None,
                parent: None,
                live: Vec::new(),
            });
        }
        let mut body = ordered(func, blocks, exit);
        add_liveness(cfg, &mut body);
        keep_returns_apart(cfg, &mut body);
        body
    }
}

/// Sorts the blocks so that each loop is contiguous and starts with its head.
fn ordered(func: FuncId, mut blocks: Vec<Block>, exit: Option<Position>) -> Body {
    enum Task {
        /// Splits these blocks, listed in the order of their discovery, into strongly connected
        /// components, and orders the components.
        Decompose(Vec<usize>),
        Component(Vec<usize>),
        Close(usize),
    }
    let (mut order, mut heads, mut deep_orderings) = (Vec::new(), Vec::new(), 0);
    // The node of each block in the current graph.
    let mut nodes = vec![None; blocks.len()];
    let mut tasks = vec![Task::Decompose((0..blocks.len()).collect())];
    while let Some(task) = tasks.pop() {
        match task {
            Task::Decompose(members) => {
                if heads.len() > USUAL_DEPTH {
                    deep_orderings += members.len();
                }
                let mut graph =
                    DiGraph::<usize, ()>::with_capacity(members.len(), 2 * members.len());
                members.iter().for_each(|&block| nodes[block] = Some(graph.add_node(block)));
                for (node, &block) in graph.node_indices().zip(&members) {
                    let inside = blocks[block].successors.iter().filter_map(|&it| nodes[it]);
                    inside.for_each(|next| _ = graph.add_edge(node, next, ()));
                }
                members.iter().for_each(|&block| nodes[block] = None);
                // They come in reverse topological order, and so does the stack.
                for component in petgraph::algo::kosaraju_scc(&graph) {
                    tasks.push(Task::Component(
                        component.into_iter().map(|it| graph[it]).sorted_unstable().collect(),
                    ));
                }
            }
            Task::Component(mut members) => {
                let head = members.remove(0);
                blocks[head].parent = heads.last().copied();
                order.push(head);
                if !members.is_empty() || blocks[head].successors.contains(&head) {
                    heads.push(order.len() - 1);
                    tasks.extend([Task::Close(head), Task::Decompose(members)]);
                }
            }
            Task::Close(head) => {
                heads.pop();
                blocks[head].loop_end = Some(order.len());
            }
        }
    }
    let mut positions = vec![0; blocks.len()];
    order.iter().enumerate().for_each(|(position, &block)| positions[block] = position);
    let mut numbered = Vec::from_iter(positions.iter().copied().zip(blocks));
    numbered.sort_by_key(|entry| entry.0);
    let mut blocks = Vec::from_iter(numbered.into_iter().map(|entry| entry.1));
    blocks.iter_mut().flat_map(|block| &mut block.successors).for_each(|it| *it = positions[*it]);
    Body { func, blocks, exit: exit.map(|exit| positions[exit]), deep_orderings }
}

fn ends_lifetime(op: &Op) -> bool {
    matches!(op.as_object(), Some(ObjectOp::StorageDead(_)))
}

/// Prevents joins at the blocks where the return paths meet to end the lifetimes of local objects,
/// since states are not joined at the function exit either.
fn keep_returns_apart(cfg: &Cfg, body: &mut Body) {
    let Some(exit) = body.exit else { return };
    for block in body.blocks.iter_mut().filter(|block| block.successors[..] == [exit]) {
        let mut ops = block.edges.iter().map(|&at| &cfg.edge(at).op);
        if ops.next().is_some_and(ends_lifetime)
            && ops.all(|op| ends_lifetime(op) || *op == Op::Skip)
        {
            block.is_join = false;
        }
    }
}

/// Computes the live local variables at the start of each block, by propagating each use backwards
/// to its definitions.
fn add_liveness(cfg: &Cfg, body: &mut Body) {
    let mut predecessors = vec![Vec::new(); body.blocks.len()];
    let (mut defined, mut uses) = (FxHashSet::default(), Vec::new());
    for (position, block) in body.blocks.iter().enumerate() {
        block.successors.iter().for_each(|&next| predecessors[next].push(position));
        let mut read = |defined: &FxHashSet<_>, expr| {
            let is_exposed = |var: &VarId| {
                cfg.var(*var).scope != Scope::Global && !defined.contains(&(*var, position))
            };
            uses.extend(
                cfg.exprs().vars(expr).into_iter().filter(is_exposed).map(|var| (var, position)),
            );
        };
        for op in block.all_edges().map(|at| &cfg.edge(at).op) {
            if ends_lifetime(op) {
                // It names a slot without reading it. A domain that needs the value keeps it.
                continue;
            }
            operands(op).into_iter().for_each(|expr| read(&defined, expr));
            if !matches!(op.as_object(), Some(ObjectOp::When(..) | ObjectOp::UnlessSameObject(..)))
            {
                defined.extend(op.written().map(|var| (var, position)));
            }
        }
    }
    if let Some(exit) = body.exit {
        uses.extend(cfg.func(body.func).ret.map(|var| (var, exit)));
    }
    uses.sort_unstable();
    for (var, position) in uses {
        let mut open = vec![position];
        while let Some(position) = open.pop() {
            if body.blocks[position].live.last() != Some(&var) {
                body.blocks[position].live.push(var);
                open.extend(
                    predecessors[position].iter().filter(|&&it| !defined.contains(&(var, it))),
                );
            }
        }
    }
}
