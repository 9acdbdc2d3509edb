// SPDX-License-Identifier: Apache-2.0
//! The control flow of a module together with the branches of its checks, without any data.
//!
//! In a module, a check is a part of an operation. In this graph it is a branch to a point of its own, as
//! in the [`Program`](crate::Program). So "this check holds" means "this point is unreachable", and the
//! paths between checks are known before the program is built.

use std::sync::OnceLock;

use fixedbitset::FixedBitSet;

use crate::builder::Adjacency;
use crate::ids::{EdgeId, FuncId, NodeId, PointId};
use crate::ir::{HavocOrigin, Op};
use crate::loops::Nesting;
use crate::objects::{Module, ObjectOp};

/// The maximum number of consecutive skip links that a walk follows. A limit is needed because
/// skips may form a cycle.
const MAX_SKIPS: usize = 64;

/// An edge of a [`FlowGraph`].
#[derive(Clone, Copy, Debug)]
pub struct Link {
    /// Where the link starts.
    pub src: PointId,
    /// Where the link ends.
    pub dst: PointId,
    /// The edge of the module to which the link belongs.
    pub edge: EdgeId,
    /// Which part of the edge the link is.
    pub kind: LinkKind,
}

/// What happens along a [`Link`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LinkKind {
    /// Nothing happens, so the program needs only one location for both ends of the link.
    Skip,
    /// One side of a branch, of the source or of a guard, is taken.
    Branch,
    /// No execution takes the link: it leads past a guard that always fails, so that later checks
    /// are listed.
    Impassable,
    /// The function is called.
    Call(FuncId),
    /// Any other operation is executed.
    Operation,
}

/// The points of a module and the links between them. The first points are the nodes of the module.
#[derive(Clone, Debug)]
pub struct FlowGraph {
    funcs: Vec<FuncId>,
    /// The start of the program and the entries of the functions.
    roots: Vec<PointId>,
    links: Vec<Link>,
    leaving: Adjacency,
    entering: Adjacency,
    size: usize,
    nesting: OnceLock<Nesting>,
}

impl From<NodeId> for PointId {
    /// The point of a node of the module. The nodes of a program have other numbers.
    fn from(node: NodeId) -> Self {
        Self::new(node.index())
    }
}

impl FlowGraph {
    /// All points.
    pub fn points(&self) -> impl ExactSizeIterator<Item = PointId> + use<> {
        (0..self.funcs.len()).map(PointId::new)
    }

    /// The function of a point.
    pub fn func(&self, point: PointId) -> FuncId {
        self.funcs[point.index()]
    }

    /// All links. A path leads to each from the entry of its function, or from the start of the program.
    pub fn links(&self) -> &[Link] {
        &self.links
    }

    /// The number of links that are no skips. The program has about as many edges, and in addition the
    /// edges that update shadow state.
    pub fn size(&self) -> usize {
        self.size
    }

    /// The links that start at a point.
    pub fn leaving(&self, point: PointId) -> impl ExactSizeIterator<Item = &Link> {
        self.leaving.of(point.index()).iter().map(|&at| &self.links[at as usize])
    }

    /// The links that end at a point.
    pub fn entering(&self, point: PointId) -> impl ExactSizeIterator<Item = &Link> {
        self.entering.of(point.index()).iter().map(|&at| &self.links[at as usize])
    }

    /// The calls, each with its callee.
    pub fn calls(&self) -> impl Iterator<Item = (&Link, FuncId)> {
        self.links.iter().filter_map(|link| match link.kind {
            LinkKind::Call(callee) => Some((link, callee)),
            LinkKind::Skip | LinkKind::Branch | LinkKind::Impassable | LinkKind::Operation => None,
        })
    }

    /// The point at which the skips that follow a point end.
    pub fn after_skips(&self, point: PointId) -> PointId {
        let next = |&point: &PointId| {
            self.leaving(point).find(|link| link.kind == LinkKind::Skip).map(|link| link.dst)
        };
        std::iter::successors(Some(point), next).take(MAX_SKIPS).last().unwrap_or(point)
    }

    /// The last links other than skips on the paths to `point`: those that end at `point` or from
    /// whose end only skips lead there.
    pub fn before_skips(&self, point: PointId) -> Vec<&Link> {
        let skips = |point| self.entering(point).filter(|link| link.kind == LinkKind::Skip);
        let merged = crate::reachable([point], |point| skips(point).map(|link| link.src));
        let mut links = Vec::from_iter(merged.into_iter().flat_map(|point| self.entering(point)));
        links.retain(|link| link.kind != LinkKind::Skip);
        links.sort_by_key(|link| (link.edge, link.src));
        links
    }

    /// The heads of the loops that a point lies in, the innermost first.
    pub fn loops_around(&self, point: PointId) -> impl Iterator<Item = PointId> {
        let nesting = self.nesting.get_or_init(|| {
            let arcs = self.links.iter().map(|link| (link.src.index(), link.dst.index()));
            Nesting::new(self.funcs.len(), self.roots.iter().map(|root| root.index()), arcs)
        });
        nesting.heads_around(point.index()).map(PointId::new)
    }

    /// The heads of all loops, in ascending order.
    pub fn loop_heads(&self) -> impl Iterator<Item = PointId> {
        self.points().filter(|&point| self.loops_around(point).next() == Some(point))
    }
}

/// Builds a [`FlowGraph`] by inserting branches before the edges of a module.
pub struct FlowBuilder<'m> {
    module: &'m Module,
    funcs: Vec<FuncId>,
    roots: Vec<NodeId>,
    /// The kind of link for each edge of the module, by index; `None` if no path takes the edge.
    kinds: Vec<Option<LinkKind>>,
    /// The nodes to which a path leads from a root.
    connected: FixedBitSet,
    /// For each node, the point after the branches that have been inserted there.
    ends: Vec<PointId>,
    links: Vec<Link>,
}

impl<'m> FlowBuilder<'m> {
    /// Starts with the edges of a module. `truth` gives the value of a condition if it is constant.
    pub fn new(module: &'m Module, mut truth: impl FnMut(crate::ExprId) -> Option<bool>) -> Self {
        let (graph, leaving) = (&module.graph, module.graph.leaving());
        let entries = module.funcs.iter().filter_map(|func| Some(func.body?.entry));
        let roots = Vec::from_iter(std::iter::once(module.start).chain(entries));
        let mut kinds = vec![None; graph.edges.len()];
        let mut connected = FixedBitSet::with_capacity(graph.len());
        let mut open = roots.clone();
        while let Some(node) = open.pop() {
            if connected.put(node.index()) {
                continue;
            }
            let edges = leaving.of(node.index());
            for &at in edges {
                let edge = &graph.edges[at as usize];
                let kind = match edge.op {
                    Op::Assume { cond, truth: side } if edges.len() == 2 => match truth(cond) {
                        Some(value) if value == side => LinkKind::Skip,
                        Some(_) => continue,
                        None => LinkKind::Branch,
                    },
                    Op::Call { callee, .. } => LinkKind::Call(callee),
                    ref op if has_no_effect(module, op) => LinkKind::Skip,
                    _ => LinkKind::Operation,
                };
                kinds[at as usize] = Some(kind);
                open.push(edge.dst);
            }
        }
        let nodes = (0..graph.len()).map(NodeId::new);
        Self {
            module,
            funcs: nodes.clone().map(|node| graph.func(node)).collect(),
            roots,
            kinds,
            connected,
            ends: nodes.map(PointId::from).collect(),
            links: Vec::with_capacity(graph.edges.len()),
        }
    }

    /// The point of a node; `None` if no path leads there.
    pub fn point(&self, node: NodeId) -> Option<PointId> {
        self.connected.contains(node.index()).then(|| node.into())
    }

    /// The point before an edge, after all insertions so far; `None` if no path leads there.
    pub fn before(&self, edge: EdgeId) -> Option<PointId> {
        let node = self.module.graph.edges[edge.index()].src;
        self.point(node).map(|_| self.ends[node.index()])
    }

    /// Inserts a link before an edge, and returns its end.
    pub fn insert(&mut self, edge: EdgeId, kind: LinkKind) -> PointId {
        let node = self.module.graph.edges[edge.index()].src;
        self.ends[node.index()] = self.link_to_new(self.ends[node.index()], edge, kind);
        self.ends[node.index()]
    }

    /// Adds the failing side of a guard: a branch from `test`, a point before `edge`, to a new
    /// point, which is returned. If `is_final`, executions end there; otherwise they continue with
    /// `edge`.
    pub fn branch_off(&mut self, test: PointId, edge: EdgeId, is_final: bool) -> PointId {
        let target = self.link_to_new(test, edge, LinkKind::Branch);
        if !is_final && let Some(dst) = self.before(edge) {
            self.links.push(Link { src: target, dst, edge, kind: LinkKind::Operation });
        }
        target
    }

    fn link_to_new(&mut self, src: PointId, edge: EdgeId, kind: LinkKind) -> PointId {
        let dst = PointId::new(self.funcs.len());
        self.funcs.push(self.funcs[src.index()]);
        self.links.push(Link { src, dst, edge, kind });
        dst
    }

    /// Adds a link for each edge of the module that a path takes, and returns the finished graph.
    pub fn finish(self) -> FlowGraph {
        let Self { module, funcs, roots, kinds, ends, mut links, .. } = self;
        for (at, (edge, kind)) in module.graph.edges.iter().zip(kinds).enumerate() {
            let (src, dst) = (ends[edge.src.index()], edge.dst.into());
            links.extend(kind.map(|kind| Link { src, dst, edge: EdgeId::new(at), kind }));
        }
        let mut flow = FlowGraph {
            leaving: Adjacency::new(funcs.len(), links.iter().map(|link| link.src.index())),
            entering: Adjacency::new(funcs.len(), links.iter().map(|link| link.dst.index())),
            funcs,
            roots: roots.into_iter().map(PointId::from).collect(),
            links,
            size: 0,
            nesting: OnceLock::new(),
        };
        separate_pinned_nodes(&mut flow, module);
        flow.size = flow.links.iter().filter(|link| link.kind != LinkKind::Skip).count();
        flow
    }
}

/// Whether an operation changes nothing but shadow state, once its guards have been passed.
fn has_no_effect(module: &Module, op: &Op) -> bool {
    match op {
        Op::Skip => true,
        Op::Havoc { var, origin: HavocOrigin::Uninitialised } => module.vars[var.index()].ghost,
        Op::Object(op) => {
            matches!(**op, ObjectOp::Check(_) | ObjectOp::StorageLive(_) | ObjectOp::StorageDead(_))
        }
        _ => false,
    }
}

/// Keeps a label or a call site from sharing its location with a join or an exit that follows it,
/// by counting the last skip between the two as an operation.
fn separate_pinned_nodes(flow: &mut FlowGraph, module: &Module) {
    let nodes = (0..module.graph.len()).map(NodeId::new);
    for node in nodes.filter(|&node| module.graph.is_pinned(node)) {
        let exit = module.funcs[module.graph.func(node).index()].body.map(|body| body.exit.into());
        let mut point = PointId::from(node);
        for _ in 0..MAX_SKIPS {
            let &[at] = flow.leaving.of(point.index()) else { break };
            let link = &mut flow.links[at as usize];
            if link.kind != LinkKind::Skip {
                break;
            }
            point = link.dst;
            if flow.entering.of(point.index()).len() > 1 || Some(point) == exit {
                link.kind = LinkKind::Operation;
                break;
            }
        }
    }
}
