// SPDX-License-Identifier: Apache-2.0
//! The edges of each function, and which of them a call that returns may take.
//!
//! In `if (bad) die("..");`, nothing that `die` does belongs to a complete iteration.

use std::collections::{BTreeMap, BTreeSet};

use c_libc::Fact;
use cfa::{Edge, NodeId, Op, Span, plain_name};

use crate::effects::Facts;

/// The functions of a program, in the graph that includes the stores that no load observes.
pub(super) struct Functions<'p> {
    pub(super) edges: &'p [Edge],
    /// The indices of the edges of each function.
    pub(super) bodies: Vec<Vec<usize>>,
    /// For each function, the indices of the edges after which it may return.
    pub(super) returning: Vec<Vec<usize>>,
    /// The indices of the calls that never return. For `longjmp` to continue an iteration, the
    /// iteration would have to call `setjmp`, which is refused.
    pub(super) dead_ends: BTreeSet<usize>,
    /// The calls in the user's code at each location of the program, with the names of their callees.
    pub(super) calls: BTreeMap<NodeId, Vec<(&'p str, Span)>>,
    /// The names of the functions that the user's files define.
    pub(super) defined: BTreeSet<&'p str>,
}

impl<'p> Functions<'p> {
    pub(super) fn new(facts: &Facts<'p>) -> Self {
        let program = facts.program;
        let graph = &program.checked.replay_graph;
        let mut bodies = vec![Vec::new(); program.checked.module.funcs.len()];
        for (at, edge) in graph.edges.iter().enumerate() {
            bodies[graph.func(edge.src).index()].push(at);
        }
        let own =
            program.funcs.iter().filter(|func| func.body.is_some() && program.is_users(func.span));
        let mut calls = BTreeMap::<_, Vec<_>>::new();
        for (name, node, span) in &program.calls {
            if !program.checked.module.is_model(program.node(*node).func) {
                calls.entry(*node).or_default().push((&**name, *span));
            }
        }
        let mut functions = Self {
            calls,
            edges: &graph.edges,
            returning: bodies.clone(),
            bodies,
            dead_ends: BTreeSet::new(),
            defined: own.map(|func| &*func.name).collect(),
        };
        while functions.find_dead_ends(facts) {}
        functions
    }

    /// Takes one step towards the fixpoint of `returning` and `dead_ends`. Returns whether it has
    /// found another dead end.
    fn find_dead_ends(&mut self, facts: &Facts<'_>) -> bool {
        let program = facts.program;
        let mut never_returning = BTreeSet::new();
        for (index, func) in program.checked.module.funcs.iter().enumerate() {
            let Some(body) = &func.body else { continue };
            let edges = self.leading_to(&self.returning[index], |node| node == body.exit);
            let returns =
                body.entry == body.exit || edges.iter().any(|&at| self.edges[at].src == body.entry);
            if !returns && !facts.overridable.contains_key(&*func.name) {
                never_returning.insert(index);
            }
            self.returning[index] = edges;
        }
        let jumps =
            program.calls.iter().filter(|(name, ..)| Fact::LongJump.holds_for(plain_name(name)));
        let jumps = Vec::from_iter(jumps.map(|(.., span)| *span));
        let known = self.dead_ends.len();
        for (at, edge) in self.edges.iter().enumerate() {
            let is_dead_end = match &edge.op {
                Op::Call { callee, .. } => never_returning.contains(&callee.index()),
                Op::Unsupported { construct } => {
                    jumps.contains(&edge.span) && *construct != cfa::Construct::InvalidCallee
                }
                _ => false,
            };
            if is_dead_end {
                self.dead_ends.insert(at);
            }
        }
        self.dead_ends.len() > known
    }

    /// The members of `edges` that start at a location from which they may lead to a goal.
    pub(super) fn leading_to(
        &self,
        edges: &[usize],
        is_goal: impl Fn(NodeId) -> bool,
    ) -> Vec<usize> {
        let mut edges = edges.to_vec();
        edges.retain(|at| !self.dead_ends.contains(at));
        // An unsupported construct may jump anywhere.
        let arrives = |edge: &&Edge| is_goal(edge.dst) || matches!(edge.op, Op::Unsupported { .. });
        let last = edges.iter().map(|&at| &self.edges[at]).filter(arrives);
        let sources = self.reaching(edges.iter().copied(), last.map(|edge| edge.src).collect());
        edges.retain(|&at| sources.contains(&self.edges[at].src));
        edges
    }

    /// The members of `edges` to which they lead from a start.
    pub(super) fn reached_from(
        &self,
        edges: &[usize],
        is_start: impl Fn(NodeId) -> bool,
    ) -> Vec<usize> {
        let ends = || edges.iter().map(|&at| (self.edges[at].src, self.edges[at].dst));
        let starts = ends().map(|(src, _)| src).filter(|src| is_start(*src));
        let reached = closure(ends(), starts.collect());
        edges.iter().copied().filter(|&at| reached.contains(&self.edges[at].src)).collect()
    }

    /// The locations from which one of `goals` can be reached along `edges`.
    pub(super) fn reaching(
        &self,
        edges: impl Iterator<Item = usize>,
        goals: Vec<NodeId>,
    ) -> BTreeSet<NodeId> {
        closure(edges.map(|at| (self.edges[at].dst, self.edges[at].src)), goals)
    }
}

/// The locations to which `arcs` lead from the locations of `worklist`, these included.
fn closure(
    arcs: impl Iterator<Item = (NodeId, NodeId)>,
    mut worklist: Vec<NodeId>,
) -> BTreeSet<NodeId> {
    let mut successors = BTreeMap::<NodeId, Vec<NodeId>>::new();
    for (from, to) in arcs {
        successors.entry(from).or_default().push(to);
    }
    let mut found = BTreeSet::new();
    while let Some(node) = worklist.pop() {
        found.insert(node);
        worklist.extend(successors.remove(&node).unwrap_or_default());
    }
    found
}
