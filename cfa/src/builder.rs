// SPDX-License-Identifier: Apache-2.0
//! Graph construction: removal of unreachable nodes, contraction of skip edges and dense numbering.

use crate::exprs::{Exprs, canonical};
use crate::ids::{EdgeId, ExprId, FuncId, NodeId};
use crate::ir::{Edge, ExprKind, Function, Node, Op, Span};
use crate::loops::reverse_postorder;
use petgraph::unionfind::UnionFind;

/// A graph under construction.
#[derive(Clone, Default, Debug)]
pub struct RawGraph {
    /// Each node's function and whether it is pinned, as labels, call sites, entries and exits are.
    nodes: Vec<(FuncId, bool)>,
    /// The edges.
    pub edges: Vec<Edge>,
    /// The indices of the call edges in `edges`.
    calls: Vec<usize>,
}

impl std::ops::Index<EdgeId> for RawGraph {
    type Output = Edge;

    fn index(&self, id: EdgeId) -> &Edge {
        &self.edges[id.index()]
    }
}

impl std::ops::IndexMut<EdgeId> for RawGraph {
    fn index_mut(&mut self, id: EdgeId) -> &mut Edge {
        &mut self.edges[id.index()]
    }
}

/// A finished graph.
pub struct Finished {
    /// The nodes.
    pub nodes: Vec<Node>,
    /// The edges.
    pub edges: Vec<Edge>,
    /// The new id of each reachable raw node.
    pub map: Vec<Option<NodeId>>,
    /// The new id of each surviving raw edge.
    pub edge_map: Vec<Option<EdgeId>>,
}

impl RawGraph {
    /// Adds a node to `func`. If `keep` is set, the node is pinned: when skip edges are contracted,
    /// it is merged only with a successor that has no other predecessor.
    pub fn node(&mut self, func: FuncId, keep: bool) -> NodeId {
        self.nodes.push((func, keep));
        NodeId::new(self.nodes.len() - 1)
    }

    /// Adds a node in the same function as `other`. The new node is pinned against skip contraction
    /// if `other` is.
    pub fn node_like(&mut self, other: NodeId) -> NodeId {
        self.nodes.push(self.nodes[other.index()]);
        NodeId::new(self.nodes.len() - 1)
    }

    /// The number of nodes.
    #[expect(clippy::len_without_is_empty, reason = "it serves as the next node index")]
    pub fn len(&self) -> usize {
        self.nodes.len()
    }

    /// The function of a node.
    pub fn func(&self, node: NodeId) -> FuncId {
        self.nodes[node.index()].0
    }

    /// Whether a node is pinned against skip contraction.
    pub fn is_pinned(&self, node: NodeId) -> bool {
        self.nodes[node.index()].1
    }

    /// The edges that leave each node.
    pub fn leaving(&self) -> Adjacency {
        Adjacency::new(self.nodes.len(), self.edges.iter().map(|edge| edge.src.index()))
    }

    /// The id that the next edge will get.
    pub fn next_edge(&self) -> EdgeId {
        EdgeId::new(self.edges.len())
    }

    /// The edge that was added last. There must be one.
    pub fn last_edge(&self) -> EdgeId {
        EdgeId::new(self.edges.len() - 1)
    }

    /// Adds an edge.
    pub fn edge(&mut self, src: NodeId, dst: NodeId, op: Op, span: Span) {
        if matches!(op, Op::Call { .. }) {
            self.calls.push(self.edges.len());
        }
        self.edges.push(Edge { src, dst, op, span });
    }

    /// Adds a branch on `cond` in normal form: a constant condition becomes a skip, and logical
    /// operators become control flow.
    pub fn branch(
        &mut self,
        exprs: &Exprs,
        src: NodeId,
        cond: ExprId,
        [yes, no]: [NodeId; 2],
        span: Span,
    ) {
        let (cond, truth) = canonical(exprs, cond);
        let (yes, no) = if truth { (yes, no) } else { (no, yes) };
        if let Some(holds) = exprs.as_truth(cond) {
            return self.edge(src, if holds { yes } else { no }, Op::Skip, span);
        }
        match exprs.get(cond).kind {
            ExprKind::And(left, right) => {
                let next = self.node(self.func(src), false);
                self.branch(exprs, src, left, [next, no], span);
                self.branch(exprs, next, right, [yes, no], span);
            }
            ExprKind::Or(left, right) => {
                let next = self.node(self.func(src), false);
                self.branch(exprs, src, left, [yes, next], span);
                self.branch(exprs, next, right, [yes, no], span);
            }
            _ => {
                self.edge(src, yes, Op::Assume { cond, truth: true }, span);
                self.edge(src, no, Op::Assume { cond, truth: false }, span);
            }
        }
    }

    /// Appends a sequence of operations to a node and returns its end.
    pub fn chain(&mut self, start: NodeId, ops: Vec<Op>, span: Span) -> NodeId {
        ops.into_iter().fold(start, |src, op| {
            let dst = self.node(self.func(src), false);
            self.edge(src, dst, op, span);
            dst
        })
    }

    /// Removes the edges from the index `first_edge` on. Returns the removed edges that are
    /// reachable from `start`, in their original order.
    pub fn take_reachable(&mut self, first_edge: usize, start: NodeId) -> Vec<Edge> {
        let mut edges = self.edges.split_off(first_edge);
        let first = edges.iter().map(|edge| edge.src.min(edge.dst)).fold(start, NodeId::min);
        let index = |node: NodeId| node.index() - first.index();
        let count = self.len() - first.index();
        let pairs = edges.iter().map(|edge| (index(edge.src), index(edge.dst)));
        let successors = Adjacency::with_items(count, pairs);
        let (mut is_reached, mut worklist) = (vec![false; count], vec![index(start)]);
        while let Some(node) = worklist.pop() {
            if !std::mem::replace(&mut is_reached[node], true) {
                worklist.extend(successors.of(node).iter().map(|&next| next as usize));
            }
        }
        edges.retain(|edge| is_reached[index(edge.src)]);
        edges
    }

    /// Whether there is a call among some edges.
    pub fn has_call(&self, edges: std::ops::Range<usize>) -> bool {
        self.calls
            .get(self.calls.partition_point(|call| *call < edges.start))
            .is_some_and(|call| *call < edges.end)
    }

    /// Builds the final graph: drops the nodes that neither the program entry `start` nor a
    /// function entry reaches, contracts skip edges if `contract_skips` is set, and renumbers the
    /// rest. Updates the entries and exits in `funcs`.
    pub fn finish(
        mut self,
        start: NodeId,
        funcs: &mut [Function],
        contract_skips: bool,
    ) -> Finished {
        let count = self.nodes.len();
        let leaving = self.leaving();
        let mut roots: Vec<NodeId> = vec![start];
        let mut exits = vec![false; count];
        for body in funcs.iter().filter_map(|f| f.body) {
            roots.push(body.entry);
            exits[body.exit.index()] = true;
        }
        let mut reached = vec![false; count];
        let mut todo = roots.clone();
        while let Some(node) = todo.pop() {
            if !std::mem::replace(&mut reached[node.index()], true) {
                todo.extend(
                    leaving.of(node.index()).iter().map(|edge| self.edges[*edge as usize].dst),
                );
            }
        }
        for (node, exit) in exits.iter().enumerate() {
            reached[node] |= exit;
        }
        let mut classes =
            Classes { nodes: UnionFind::new(count), contracted: vec![false; self.edges.len()] };
        if contract_skips {
            self.contract(&mut classes, &reached, &leaving, &exits, &roots);
        }

        drop(leaving);

        // Dense numbers: function by function, within a function in reverse post-order.
        let live: Vec<usize> = (0..self.edges.len())
            .filter(|at| {
                let edge = &self.edges[*at];
                reached[edge.src.index()] && !classes.contracted[*at]
            })
            .collect();
        let ends: Vec<(usize, usize)> = (0..self.edges.len())
            .map(|at| {
                let edge = &self.edges[at];
                (classes.nodes.find_mut(edge.src.index()), classes.nodes.find_mut(edge.dst.index()))
            })
            .collect();
        let out = Adjacency::with_items(count, live.iter().map(|at| (ends[*at].0, *at)));
        let mut new_of_class: Vec<Option<NodeId>> = vec![None; count];
        let mut nodes: Vec<Node> = Vec::new();
        let start_class = classes.nodes.find_mut(start.index());
        for (at, function) in funcs.iter_mut().enumerate() {
            let Some(body) = &mut function.body else { continue };
            let func = FuncId::new(at);
            let entry = classes.nodes.find_mut(body.entry.index());
            let exit = classes.nodes.find_mut(body.exit.index());
            let first = if self.nodes[start.index()].0 == func { start_class } else { entry };
            let order = reverse_postorder(first, exit, |node| {
                out.of(node).iter().map(|edge| ends[*edge as usize].1)
            });
            for (rpo, class) in order.into_iter().enumerate() {
                new_of_class[class] = Some(NodeId::new(nodes.len()));
                let rpo = u32::try_from(rpo).expect("fewer than 2^32 nodes");
                nodes.push(Node::new(func, rpo));
            }
            body.entry = new_of_class[entry].expect("entries are reachable");
            body.exit = new_of_class[exit].expect("exits are kept");
        }
        let mut edges: Vec<Edge> = Vec::with_capacity(live.len());
        let mut edge_map = vec![None; self.edges.len()];
        let mut class_of_new = vec![0usize; nodes.len()];
        for (class, new) in new_of_class.iter().enumerate() {
            if let Some(new) = new {
                class_of_new[new.index()] = class;
            }
        }
        for (node, class) in class_of_new.iter().enumerate() {
            for at in out.of(*class) {
                let at = *at as usize;
                let id = EdgeId::new(edges.len());
                edge_map[at] = Some(id);
                let (src, dst) = (
                    NodeId::new(node),
                    new_of_class[ends[at].1].expect("successors are reachable"),
                );
                nodes[node].leaving.push(id);
                nodes[dst.index()].entering.push(id);
                let raw = &mut self.edges[at];
                edges.push(Edge {
                    src,
                    dst,
                    op: std::mem::replace(&mut raw.op, Op::Skip),
                    span: raw.span,
                });
            }
        }
        let map = (0..count)
            .map(|node| new_of_class[classes.nodes.find_mut(node)].filter(|_| reached[node]))
            .collect();
        Finished { nodes, edges, map, edge_map }
    }

    /// Contracts skip edges. A pinned node is merged only with a successor that has no other
    /// predecessor.
    fn contract(
        &self,
        classes: &mut Classes,
        reached: &[bool],
        leaving: &Adjacency,
        exits: &[bool],
        roots: &[NodeId],
    ) {
        let count = self.nodes.len();
        let mut keep: Vec<bool> = self.nodes.iter().map(|(_, keep)| *keep).collect();
        let mut indegree = vec![0u32; count];
        for edge in self.edges.iter().filter(|edge| reached[edge.src.index()]) {
            indegree[edge.dst.index()] += 1;
        }
        // Roots have a virtual predecessor.
        for root in roots {
            indegree[root.index()] += 1;
        }
        for (at, edge) in self.edges.iter().enumerate() {
            let (src, dst) = (edge.src.index(), edge.dst.index());
            if edge.op != Op::Skip || !reached[src] || leaving.of(src).len() != 1 {
                continue;
            }
            let (a, b) = (classes.nodes.find_mut(src), classes.nodes.find_mut(dst));
            if a == b || (keep[a] && (indegree[b] != 1 || exits[dst])) {
                continue;
            }
            classes.contracted[at] = true;
            classes.nodes.union(a, b);
            let root = classes.nodes.find_mut(a);
            keep[root] = keep[a] || keep[b];
            indegree[root] = indegree[a] + indegree[b] - 1;
        }
    }
}

/// The result of contracting skip edges: which nodes are merged into one, and which edges
/// disappear.
struct Classes {
    nodes: UnionFind<usize>,
    contracted: Vec<bool>,
}

/// Adjacency lists in compressed sparse row form.
#[derive(Clone, Debug)]
pub struct Adjacency {
    first: Vec<u32>,
    items: Vec<u32>,
}

impl Adjacency {
    pub(crate) fn new(count: usize, sources: impl Iterator<Item = usize> + Clone) -> Self {
        Self::with_items(count, sources.enumerate().map(|(at, src)| (src, at)))
    }

    /// The lists of `count` nodes, from pairs of a node and an item. Items keep their order.
    pub fn with_items(count: usize, pairs: impl Iterator<Item = (usize, usize)> + Clone) -> Self {
        let number = |at: usize| u32::try_from(at).expect("fewer than 2^32 edges");
        let mut first = vec![0u32; count + 1];
        for (src, _) in pairs.clone() {
            first[src + 1] += 1;
        }
        for at in 0..count {
            first[at + 1] += first[at];
        }
        let mut next = first.clone();
        let mut items = vec![0; first[count] as usize];
        for (src, item) in pairs {
            items[next[src] as usize] = number(item);
            next[src] += 1;
        }
        Self { first, items }
    }

    /// Exchanges the first two items of a node.
    pub(crate) fn swap_first_two(&mut self, node: usize) {
        let first = self.first[node] as usize;
        self.items.swap(first, first + 1);
    }

    /// The items of a node.
    pub fn of(&self, node: usize) -> &[u32] {
        &self.items[self.first[node] as usize..self.first[node + 1] as usize]
    }
}
