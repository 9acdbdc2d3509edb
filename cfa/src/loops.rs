// SPDX-License-Identifier: Apache-2.0
//! Loop nesting forest and reverse post-order.
//!
//! Back edges are the retreating edges of one depth-first search per function (Aho, Lam, Sethi,
//! Ullman, *Compilers*, section 9.6), so their targets, the heads, cut every cycle, also in
//! irreducible graphs. The body of a loop is the natural one; where the head does not dominate the
//! source of a back edge, the body is what reaches that source within the strongly connected
//! component without passing the head.

use std::collections::{BTreeMap, BTreeSet};

use petgraph::unionfind::UnionFind;
use rustc_hash::FxHashMap;

use crate::builder::Adjacency;
use crate::ids::{EdgeId, LoopId, NodeId};
use crate::program::Program;
use crate::scc::components;

/// A loop in the CFA of a function, found from its back edges. It need not be a loop statement in
/// the source.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Loop {
    /// The node where the back edges arrive.
    pub head: NodeId,
    /// All nodes of the loop with the head, sorted.
    pub body: Vec<NodeId>,
    /// The edges that lead back to the head.
    pub back_edges: Vec<EdgeId>,
    /// The innermost loop around this one.
    pub parent: Option<LoopId>,
    /// Number of loops around this one.
    pub depth: u32,
    /// Whether every path into the body passes the head.
    pub reducible: bool,
}

/// The loops of a program.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Loops {
    /// The heads of all loops.
    pub heads: BTreeSet<NodeId>,
    /// All loops in the order of their heads; the loop with position `i` has the id `l<i>`.
    pub loops: Vec<Loop>,
    by_head: BTreeMap<NodeId, LoopId>,
    /// The innermost loop of each location, indexed by node.
    innermost: Vec<Option<LoopId>>,
}

impl Loops {
    /// The loop with the given id.
    pub fn get(&self, id: LoopId) -> &Loop {
        &self.loops[id.index()]
    }

    /// Whether a node is the head of a loop.
    pub fn is_head(&self, node: NodeId) -> bool {
        self.by_head.contains_key(&node)
    }

    /// The loop of a head.
    pub fn of_head(&self, head: NodeId) -> Option<LoopId> {
        self.by_head.get(&head).copied()
    }

    /// The innermost loop that a node is in.
    pub fn innermost(&self, node: NodeId) -> Option<LoopId> {
        *self.innermost.get(node.index())?
    }

    /// The loops that a node is in, the innermost first.
    pub fn around(&self, node: NodeId) -> impl Iterator<Item = &Loop> {
        let innermost = self.innermost(node).map(|id| self.get(id));
        std::iter::successors(innermost, |inner| inner.parent.map(|id| self.get(id)))
    }

    /// Finds the loops of a program whose nodes already have their reverse post-order numbers.
    pub fn find(program: &Program) -> Self {
        let mut back: BTreeMap<NodeId, Vec<EdgeId>> = BTreeMap::new();
        for id in program.edge_ids() {
            let edge = program.edge(id);
            if program.node(edge.dst).rpo <= program.node(edge.src).rpo {
                back.entry(edge.dst).or_default().push(id);
            }
        }
        let successor = |node: usize, at: usize| {
            let edge = program.nodes[node].leaving.get(at)?;
            Some(program.edge(*edge).dst.index())
        };
        let components = components(program.nodes.len(), successor);
        let mut loops: Vec<Loop> = Vec::new();
        let mut claimed = vec![None; program.nodes.len()];
        for (head, back_edges) in back {
            let (body, reducible) = body(program, head, &back_edges, &components, &mut claimed);
            loops.push(Loop { head, body, back_edges, parent: None, depth: 0, reducible });
        }
        let heads = loops.iter().map(|l| l.head).collect();
        let by_head = loops.iter().enumerate().map(|(at, l)| (l.head, LoopId::new(at))).collect();
        let mut found = Loops { heads, loops, by_head, innermost: vec![None; program.nodes.len()] };
        found.nest();
        found
    }

    /// Computes the nesting. Larger loops come first, so the innermost one claims a node last.
    fn nest(&mut self) {
        let mut order: Vec<usize> = (0..self.loops.len()).collect();
        order.sort_by_key(|at| (std::cmp::Reverse(self.loops[*at].body.len()), *at));
        for at in order {
            let parent = self.innermost(self.loops[at].head);
            self.loops[at].depth = parent.map_or(0, |parent| self.loops[parent.index()].depth + 1);
            self.loops[at].parent = parent;
            for node in &self.loops[at].body {
                self.innermost[node.index()] = Some(LoopId::new(at));
            }
        }
    }
}

/// The body of a loop, and whether it is reducible. `claimed` has the head of the latest loop in
/// which each node was found.
fn body(
    program: &Program,
    head: NodeId,
    back_edges: &[EdgeId],
    components: &[u32],
    claimed: &mut [Option<NodeId>],
) -> (Vec<NodeId>, bool) {
    let component = components[head.index()];
    let mut body = vec![head];
    claimed[head.index()] = Some(head);
    let mut todo: Vec<NodeId> = back_edges.iter().map(|edge| program.edge(*edge).src).collect();
    let mut reducible = true;
    while let Some(node) = todo.pop() {
        if claimed[node.index()].replace(head) == Some(head) {
            continue;
        }
        body.push(node);
        for edge in &program.node(node).entering {
            let from = program.edge(*edge).src;
            if components[from.index()] == component {
                todo.push(from);
            } else {
                // An entry into the loop that is not its head.
                reducible = false;
            }
        }
    }
    // A node above the head within the body is reached without passing the head.
    let head_rpo = program.node(head).rpo;
    reducible &= body.iter().all(|node| program.node(*node).rpo >= head_rpo);
    body.sort_unstable();
    (body, reducible)
}

/// The nodes that are reachable from `entry` in reverse post-order; `exit` is appended if it is not
/// reachable. Where a node of a loop has two successors, the one that stays in the loop gets the
/// smaller number.
pub(crate) fn reverse_postorder<I: Iterator<Item = usize>>(
    entry: usize,
    exit: usize,
    successors: impl Fn(usize) -> I,
) -> Vec<usize> {
    let mut number: FxHashMap<usize, usize> = FxHashMap::default();
    let mut names = vec![entry];
    number.insert(entry, 0);
    let (mut arcs, mut count) = (Vec::new(), 0);
    while count < names.len() {
        for to in successors(names[count]) {
            let to = *number.entry(to).or_insert_with(|| {
                names.push(to);
                names.len() - 1
            });
            arcs.push((count, to));
        }
        count += 1;
    }
    let mut leaving = Adjacency::with_items(count, arcs.iter().copied());
    let entering = Adjacency::with_items(count, arcs.iter().map(|&(from, to)| (to, from)));
    // The first search finds the loops in its own order, the second one knows which successors
    // leave them.
    let innermost = innermost_heads(&entering, &postorder(&leaving, count));
    for node in 0..count {
        if let [first, second] = *leaving.of(node)
            && leaves(&innermost, node, first as usize) <= leaves(&innermost, node, second as usize)
        {
            leaving.swap_first_two(node);
        }
    }
    let mut order: Vec<usize> =
        postorder(&leaving, count).into_iter().rev().map(|node| names[node]).collect();
    if !number.contains_key(&exit) {
        order.push(exit);
    }
    order
}

/// Post-order of a depth-first search from the first of `count` nodes.
fn postorder(leaving: &Adjacency, count: usize) -> Vec<usize> {
    let mut seen = vec![false; count];
    let mut order = Vec::with_capacity(count);
    let mut work = vec![(0usize, 0usize)];
    seen[0] = true;
    while let Some((node, at)) = work.pop() {
        if let Some(&to) = leaving.of(node).get(at) {
            work.push((node, at + 1));
            if !std::mem::replace(&mut seen[to as usize], true) {
                work.push((to as usize, 0));
            }
        } else {
            order.push(node);
        }
    }
    order
}

/// A loop nesting forest: for each node the head of its innermost loop, and for each head that of
/// the enclosing loop. A head is given by its position in reverse post-order, counted from 1; 0
/// means no loop.
#[derive(Clone, Debug)]
struct Heads {
    of_node: Vec<usize>,
    parent: Vec<usize>,
}

/// Loop nesting by union-find (Havlak, 1997), without splitting irreducible loops.
fn innermost_heads(entering: &Adjacency, postorder: &[usize]) -> Heads {
    let count = postorder.len();
    let mut rank = vec![0; count];
    for (at, node) in postorder.iter().rev().enumerate() {
        rank[*node] = at;
    }
    // Everything below is in ranks.
    let by_rank: Vec<usize> = postorder.iter().rev().copied().collect();
    let mut collapsed = UnionFind::new(count);
    // The outermost head of each set, at the index of its representative.
    let mut outermost: Vec<usize> = (0..count).collect();
    let mut header = vec![usize::MAX; count];
    let mut is_head = vec![false; count];
    for head in (0..count).rev() {
        let mut todo = Vec::new();
        for from in entering.of(by_rank[head]) {
            if rank[*from as usize] >= head {
                is_head[head] = true;
                let root = outermost[collapsed.find_mut(rank[*from as usize])];
                if root != head {
                    todo.push(root);
                }
            }
        }
        while let Some(node) = todo.pop() {
            if !collapsed.union(node, head) {
                continue;
            }
            outermost[collapsed.find_mut(head)] = head;
            header[node] = head;
            for from in entering.of(by_rank[node]) {
                let root = outermost[collapsed.find_mut(rank[*from as usize])];
                // Smaller ranks enter an irreducible loop from the side.
                if root > head {
                    todo.push(root);
                }
            }
        }
    }
    let of_node = (0..count)
        .map(|node| {
            let at = rank[node];
            if is_head[at] { at + 1 } else { header[at].wrapping_add(1) }
        })
        .collect();
    let parent = header.iter().map(|head| head.wrapping_add(1)).collect();
    Heads { of_node, parent }
}

/// The loop nesting forest of any graph.
#[derive(Clone, Debug)]
pub(crate) struct Nesting {
    /// The loop heads of the graph extended by a common root, which is node 0. The numbers of all
    /// other nodes are increased by one.
    heads: Heads,
    postorder: Vec<usize>,
}

impl Nesting {
    /// The loops of a graph with `count` nodes that is entered at the `roots`.
    pub(crate) fn new(
        count: usize,
        roots: impl Iterator<Item = usize> + Clone,
        arcs: impl Iterator<Item = (usize, usize)> + Clone,
    ) -> Self {
        let arcs = arcs.map(|(from, to)| (from + 1, to + 1));
        let from_root = roots.chain(0..count).map(|node| (0, node + 1));
        let leaving = Adjacency::with_items(count + 1, from_root.chain(arcs.clone()));
        let entering = Adjacency::with_items(count + 1, arcs.map(|(from, to)| (to, from)));
        let postorder = postorder(&leaving, count + 1);
        Self { heads: innermost_heads(&entering, &postorder), postorder }
    }

    /// The heads of the loops that a node lies in, the innermost first.
    pub(crate) fn heads_around(&self, node: usize) -> impl Iterator<Item = usize> {
        let Self { heads, postorder } = self;
        let outwards = |&rank: &usize| heads.parent[rank].checked_sub(1);
        std::iter::successors(heads.of_node[node + 1].checked_sub(1), outwards)
            .map(|rank| postorder[postorder.len() - 1 - rank] - 1)
    }
}

/// How many loops an edge leaves.
fn leaves(heads: &Heads, from: usize, to: usize) -> usize {
    let around = |node: usize| {
        let outwards = |&head: &usize| heads.parent.get(head.checked_sub(1)?).copied();
        std::iter::successors(Some(heads.of_node[node]), outwards)
    };
    around(from).take_while(|&head| !around(to).any(|other| other == head)).count()
}
