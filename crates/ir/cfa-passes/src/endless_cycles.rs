// SPDX-License-Identifier: Apache-2.0
//! Checks for leaks in the loops and recursions that may never end.
//!
//! A leaked object stays leaked, so the check at the end of the process covers each execution that
//! can still get there. A cycle needs a check of its own if it has no exit, or if its exits depend on
//! *flags*: values that are only ever set to constants, or that the cycle does not change.
//!
//! ```c
//! while (is_running) serve();            // checked
//! while (read(in, &c, 1) > 0) serve();   // assumed to be able to end
//! ```
//!
//! The nodes that need no check are the attractor of the returns and the checks in a reachability game,
//! in which an opponent chooses the outcome of each test of a flag.

use std::collections::BTreeMap;

use cfa::{
    Adjacency, AllocKind, BinOp, Builder, Check, Construct, ExprKind, HavocOrigin, Module, NodeId,
    Op, Options, Roots, Scope, VarId,
};
use cfa_analysis::CallGraph;
use cfa_analysis::memory::{Carrier, Tainted, taint};
use fixedbitset::FixedBitSet;
use rustc_hash::FxHashSet;

use crate::survey::Surveys;
use crate::{Annotations, NeedsExternalsInMemory};

const ASSUMPTION: &str =
    "after a leak, each loop or recursion that tests a counter, a pointer or an input can end";

/// The result of [`check_leaks`].
#[derive(Default)]
pub(crate) struct Added {
    /// The edges of the new checks.
    pub(crate) edges: FxHashSet<usize>,
    /// What is assumed about the user's other cycles, if there are any.
    pub(crate) assumption: Option<String>,
}

/// Inserts a check for leaks at the head of each cycle that may never end.
pub(crate) fn check_leaks(
    module: &mut Module,
    annotations: &Annotations,
    options: &Options,
    surveys: &mut Surveys,
) -> Result<Added, NeedsExternalsInMemory> {
    let edges = module.reachable_edges();
    let allocates =
        |&at: &usize| matches!(module.graph.edges[at].op, Op::Alloc { kind: AllocKind::Heap, .. });
    if !edges.iter().any(allocates) {
        return Ok(Added::default());
    }
    let graph = Graph::new(module, &edges);
    let heads = graph.heads(module);
    if heads.is_empty() {
        return Ok(Added::default());
    }
    // With a bound for all loops, one that never ends exceeds its bound.
    let mut needs_all = graph.recursive_calls.clone();
    if options.unwinding.default.is_none() {
        let varying = varying_values(&surveys.of_edges(module, annotations, options)?.module);
        needs_all.extend(tests_of_flags(module, &edges, &graph, &varying));
    }
    let mut returns = annotations.scopes.returns.clone();
    returns.extend(module.funcs.iter().filter_map(|func| Some(func.body?.exit)));
    let mut covered = graph.attractor_of_returns(&returns, &needs_all);
    let (mut checks, mut assumption) = (BTreeMap::new(), None);
    for head in heads {
        if !covered.contains(head.index()) {
            covered.add(head.index());
            checks.insert(head, vec![Check::NoLeaks(Roots::StaticAndStack).into()]);
        } else if !module.is_model(module.graph.func(head)) {
            assumption = Some(ASSUMPTION.to_owned());
        }
    }
    let first = module.graph.edges.len();
    Builder::at_nodes(module, checks);
    Ok(Added { edges: (first..module.graph.edges.len()).collect(), assumption })
}

/// The values that may be computed from an input, an address or a counter.
fn varying_values(module: &Module) -> Tainted {
    let (exprs, edges) = (&module.exprs, module.reachable_edges());
    let varies = |&id: &cfa::ExprId| match exprs.get(id).kind {
        ExprKind::Binary(op, ..) => !matches!(op, BinOp::BitAnd | BinOp::BitOr | BinOp::BitXor),
        ExprKind::Pointer(_) | ExprKind::Float(..) => true,
        _ => false,
    };
    let mut seeds = Vec::from_iter(exprs.ids().filter(varies).map(Carrier::Expr));
    for &at in &edges {
        match module.graph.edges[at].op {
            Op::Havoc { origin: HavocOrigin::Uninitialised | HavocOrigin::Padding, .. } => {}
            Op::Havoc { var, .. } | Op::Alloc { var, .. } => seeds.push(Carrier::Var(var)),
            _ => {}
        }
    }
    taint(module, &edges, seeds, |_, _| true)
}

/// The indices of the nodes at which the user's code branches on flags.
fn tests_of_flags(
    module: &Module,
    edges: &[usize],
    graph: &Graph,
    varying: &Tainted,
) -> Vec<usize> {
    let edges = || edges.iter().map(|&at| &module.graph.edges[at]);
    let (mut written, mut stepped) = (FxHashSet::default(), FxHashSet::default());
    for edge in edges() {
        let component = graph.components[edge.src.index()];
        written.extend(edge.op.written().map(|var| (component, var)));
        match edge.op {
            Op::Call { callee, .. } => {
                written.extend(
                    module.funcs[callee.index()].params.iter().map(|&var| (component, var)),
                );
            }
            Op::Assign { var, value } if module.exprs.vars(value).contains(&var) => {
                stepped.insert((component, var));
            }
            _ => {}
        }
    }
    // A scan such as `while (*p++)` tests another element each time, whatever was stored there.
    let mut elements = FxHashSet::default();
    for edge in edges() {
        let component = graph.components[edge.src.index()];
        let moves = |var: VarId| stepped.contains(&(component, var)) || elements.contains(&var);
        if let Op::Load { var, addr: source, .. } | Op::Assign { var, value: source } = edge.op
            && module.exprs.vars(source).into_iter().any(moves)
        {
            elements.insert(var);
        }
    }
    let mut tests = Vec::new();
    for edge in edges().filter(|edge| !module.is_model(module.graph.func(edge.src))) {
        let Op::Assume { cond, .. } = edge.op else { continue };
        let is_flag = |var: VarId| {
            let data = &module.vars[var.index()];
            let is_local = data.scope != Scope::Global;
            let is_generated = data.ghost || data.temporary && !is_local;
            let is_unchanged =
                is_local && !written.contains(&(graph.components[edge.src.index()], var));
            let varies = varying.contains(&Carrier::Var(var)) || elements.contains(&var);
            !is_generated && (is_unchanged || !varies)
        };
        if module.exprs.vars(cond).into_iter().all(is_flag) {
            tests.push(edge.src.index());
        }
    }
    tests
}

/// The control flow of all functions, in which a recursive call also leads to the entry of its callee.
struct Graph {
    successors: Adjacency,
    predecessors: Adjacency,
    /// The strongly connected component of each node.
    components: Vec<u32>,
    /// The nodes that a recursive call leaves.
    recursive_calls: FixedBitSet,
}

impl Graph {
    fn new(module: &Module, edges: &[usize]) -> Self {
        let (count, calls) = (module.graph.len(), CallGraph::of_module(module));
        let (mut links, mut recursive_calls) = (Vec::new(), FixedBitSet::with_capacity(count));
        for &at in edges {
            let edge = &module.graph.edges[at];
            match edge.op {
                Op::Unsupported { construct: Construct::InvalidCallee } => continue,
                Op::Call { callee, .. } if calls.same_component(callee, module.func_of(at)) => {
                    let body = module.funcs[callee.index()].body.expect("it has calls");
                    links.push((edge.src.index(), body.entry.index()));
                    recursive_calls.insert(edge.src.index());
                }
                _ => {}
            }
            links.push((edge.src.index(), edge.dst.index()));
        }
        let successors = Adjacency::with_items(count, links.iter().copied());
        let predecessors = Adjacency::with_items(count, links.iter().map(|&(from, to)| (to, from)));
        let components =
            cfa::components(count, |node, at| Some(*successors.of(node).get(at)? as usize));
        Self { successors, predecessors, components, recursive_calls }
    }

    /// The targets of the back edges of a depth-first search, of which each cycle has one. Later
    /// cycles come first, and outer ones before inner ones, since their checks may cover the others.
    fn heads(&self, module: &Module) -> Vec<NodeId> {
        let empty = FixedBitSet::with_capacity(self.components.len());
        let (mut visited, mut is_open, mut is_head) = (empty.clone(), empty.clone(), empty);
        let mut preorder = Vec::new();
        for body in module.funcs.iter().filter_map(|func| func.body) {
            // Each node of the current path, with the position of its next successor.
            let mut path = vec![(body.entry.index(), 0)];
            while let Some((node, position)) = path.pop() {
                if !visited.put(node) {
                    preorder.push(node);
                    is_open.insert(node);
                }
                let Some(next) = self.successors.of(node).get(position).map(|&it| it as usize)
                else {
                    is_open.remove(node);
                    continue;
                };
                path.push((node, position + 1));
                if is_open.contains(next) {
                    is_head.insert(next);
                } else if !visited.contains(next) {
                    path.push((next, 0));
                }
            }
        }
        preorder.retain(|&node| is_head.contains(node));
        preorder.sort_by_key(|&node| self.components[node]);
        preorder.into_iter().map(NodeId::new).collect()
    }

    /// The nodes from which one of the `returns` can be reached, whichever successor is taken at the
    /// nodes in `needs_all`. A dead end such as `abort()` is no way out, and no obstacle either.
    fn attractor_of_returns(
        &self,
        returns: &FxHashSet<NodeId>,
        needs_all: &FixedBitSet,
    ) -> Attractor<'_> {
        let nodes = 0..self.components.len();
        let degree = |node| self.successors.of(node).len();
        let mut dead_ends = Attractor::new(self, |node| {
            if returns.contains(&NodeId::new(node)) { usize::MAX } else { degree(node) }
        });
        for node in nodes.filter(|&node| degree(node) == 0 && !returns.contains(&NodeId::new(node)))
        {
            dead_ends.add(node);
        }
        let mut returning = Attractor::new(self, |node| {
            let successors = self.successors.of(node).iter();
            if needs_all.contains(node) {
                successors.filter(|&&next| !dead_ends.contains(next as usize)).count()
            } else {
                1
            }
        });
        returns.iter().for_each(|node| returning.add(node.index()));
        returning
    }
}

/// A set of nodes that a node joins as soon as enough of its successors have.
struct Attractor<'g> {
    graph: &'g Graph,
    /// For each node, the number of successors that have yet to join; 0 for a member.
    missing: Vec<usize>,
}

impl<'g> Attractor<'g> {
    /// The empty set. `needed` gives the number of successors that a node needs; at least one counts.
    fn new(graph: &'g Graph, needed: impl Fn(usize) -> usize) -> Self {
        let missing = (0..graph.components.len()).map(|node| needed(node).max(1)).collect();
        Self { graph, missing }
    }

    fn contains(&self, node: usize) -> bool {
        self.missing[node] == 0
    }

    /// Adds `node`, and all nodes that join because of it.
    fn add(&mut self, node: usize) {
        if self.contains(node) {
            return;
        }
        self.missing[node] = 0;
        let mut joined = vec![node];
        while let Some(node) = joined.pop() {
            for &earlier in self.graph.predecessors.of(node) {
                let missing = &mut self.missing[earlier as usize];
                if *missing == 1 {
                    joined.push(earlier as usize);
                }
                *missing = missing.saturating_sub(1);
            }
        }
    }
}
