// SPDX-License-Identifier: Apache-2.0
//! The cycles of a module, as the components of a weak topological order (Bourdoncle, 1993).
//!
//! An execution that does not end either nests calls ever deeper, or visits the head of one component again
//! and again without leaving that. This holds for any jumps, also into the body of a loop.

use std::collections::BTreeMap;

use cfa::{Adjacency, FuncId, Module, NodeId, Op, Span};
use indexmap::IndexSet;
use itertools::Itertools;
use rustc_hash::{FxBuildHasher, FxHashSet};

use crate::Overview;

/// A loop or a recursion, by which an execution may fail to end.
pub(crate) struct Cycle {
    /// The node at which each iteration starts.
    pub(crate) head: NodeId,
    /// The edges of the cycle's function that an iteration may take.
    pub(crate) edges: Vec<usize>,
    /// The loop statement, the jump or the first recursive call.
    pub(crate) span: Span,
    pub(crate) shape: Shape,
}

/// Whether a cycle is a loop or a recursion, with the indices of the edges at which its iterations
/// begin and end.
pub(crate) enum Shape {
    Loop {
        /// The edges that lead into the loop.
        entries: Vec<usize>,
        /// The edges from within the loop to its head.
        back_edges: Vec<usize>,
        /// The edges of the loop after which nothing happens until the head. The paths that end
        /// with them are not yet joined.
        last_steps: Vec<usize>,
    },
    Recursion {
        /// The calls that may lead to another call of the function.
        calls: Vec<usize>,
        /// Whether all of the recursive calls call the function itself.
        is_direct: bool,
    },
}

/// The cycles in the user's functions, and the library's cycles that the user's functions may keep
/// going. Each cycle precedes the cycles nested in it.
pub(crate) fn find(module: &Module, overview: &Overview) -> Vec<Cycle> {
    let edges = &module.graph.edges;
    let reachable = overview.bodies.all().map(|at| (edges[at].dst.index(), at));
    let entering = Adjacency::with_items(module.graph.len(), reachable);
    let (leaving, mut cycles) = (module.graph.leaving(), Vec::new());
    for func in (0..module.funcs.len()).map(FuncId::new) {
        let is_users = overview.is_users(module, func);
        if is_users {
            cycles.extend(recursion(module, overview, func));
        } else if !module.is_model(func) {
            continue;
        }
        let is_wanted = |edges: &[usize]| is_users || overview.is_kept_going(module, edges);
        let own = overview.bodies.of(func);
        cycles.extend(nested_loops(module, [&entering, &leaving], own, is_wanted));
    }
    cycles
}

/// The head of each loop of a module, with the span of its check and the number of its edges.
pub fn loops(module: &Module) -> BTreeMap<NodeId, (Span, u32)> {
    let (edges, leaving) = (&module.graph.edges, module.graph.leaving());
    let edges_from = |node: NodeId| leaving.of(node.index()).iter().map(|&at| at as usize);
    let entries = module.funcs.iter().filter_map(|function| Some(function.body?.entry));
    let reachable = cfa::reachable(entries.flat_map(edges_from), |at| edges_from(edges[at].dst));
    let reachable = Vec::from_iter(reachable.into_iter().sorted());
    let ends = reachable.iter().map(|&at| (edges[at].dst.index(), at));
    let entering = Adjacency::with_items(module.graph.len(), ends);
    let loops = nested_loops(module, [&entering, &leaving], &reachable, |_| true);
    loops.iter().map(|cycle| (cycle.head, (cycle.span, cycle.edges.len() as u32))).collect()
}

/// The loops that some `edges` form, as far as `is_wanted` accepts their edges. Outer ones come first.
fn nested_loops(
    module: &Module,
    adjacency: [&Adjacency; 2],
    edges: &[usize],
    is_wanted: impl Fn(&[usize]) -> bool,
) -> Vec<Cycle> {
    let (mut waiting, mut cycles) = (components(module, edges), Vec::new());
    while let Some(component) = waiting.pop() {
        if is_wanted(&component) {
            let cycle = as_loop(module, adjacency, component);
            let inner = cycle.edges.iter().filter(|&&at| module.graph.edges[at].dst != cycle.head);
            waiting.extend(components(module, &Vec::from_iter(inner.copied())));
            cycles.push(cycle);
        }
    }
    cycles
}

fn recursion(module: &Module, overview: &Overview, func: FuncId) -> Option<Cycle> {
    let edges = overview.bodies.of(func);
    let callee = |at: usize| match module.graph.edges[at].op {
        Op::Call { callee, .. } => Some(callee),
        _ => None,
    };
    let is_recursive =
        |at: &usize| callee(*at).is_some_and(|it| overview.calls().same_component(it, func));
    let calls = Vec::from_iter(edges.iter().copied().filter(is_recursive));
    let is_direct = calls.iter().all(|&at| callee(at) == Some(func));
    Some(Cycle {
        span: module.graph.edges[*calls.first()?].span,
        head: module.funcs[func.index()].body?.entry,
        edges: edges.to_vec(),
        shape: Shape::Recursion { calls, is_direct },
    })
}

/// The edges within each strongly connected component of the graph that some edges form.
fn components(module: &Module, edges: &[usize]) -> Vec<Vec<usize>> {
    let mut nodes = IndexSet::<NodeId, FxBuildHasher>::default();
    let ends = Vec::from_iter(edges.iter().map(|&at| {
        let edge = &module.graph.edges[at];
        (nodes.insert_full(edge.src).0, nodes.insert_full(edge.dst).0)
    }));
    let successors = Adjacency::with_items(nodes.len(), ends.iter().copied());
    let component =
        cfa::components(nodes.len(), |node, at| Some(*successors.of(node).get(at)? as usize));
    let inner = edges.iter().zip(ends).filter(|(_, (src, dst))| component[*src] == component[*dst]);
    let groups = inner.map(|(&at, (src, _))| (component[src], at)).into_group_map();
    groups.into_values().sorted().collect()
}

/// Describes the strongly connected component with the given `edges` as a loop: chooses its head,
/// and finds its entry and back edges.
fn as_loop(module: &Module, [entering, leaving]: [&Adjacency; 2], edges: Vec<usize>) -> Cycle {
    let (all, own) = (&module.graph.edges, FxHashSet::from_iter(edges.iter().copied()));
    let into = |node: NodeId| entering.of(node.index()).iter().map(|&at| at as usize);
    let nodes = edges.iter().map(|&at| all[at].src).unique();
    let entries = Vec::from_iter(nodes.flat_map(into).filter(|at| !own.contains(at)).sorted());
    let head = all[*entries.first().unwrap_or(&edges[0])].dst;
    let back_edges = Vec::from_iter(into(head).filter(|at| own.contains(at)));
    let is_idle = |at: usize| {
        all[at].op == Op::Skip && all[at].src != head && leaving.of(all[at].src.index()).len() == 1
    };
    let earlier = |at: usize| into(all[at].src).filter(move |it| is_idle(at) && it != &at);
    let tails = cfa::reachable(back_edges.iter().copied(), earlier).into_iter();
    let last_steps = tails.filter(|at| !is_idle(*at) && own.contains(at)).sorted().collect();
    let spans = back_edges.iter().map(|&at| all[at].span);
    let span = spans.min_by_key(|span| (span.file, span.start)).expect("the head is on a cycle");
    Cycle { head, edges, span, shape: Shape::Loop { entries, back_edges, last_steps } }
}
