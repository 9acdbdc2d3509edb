// SPDX-License-Identifier: Apache-2.0
//! What strategies know about one loop, and the preconditions that all of them share.

use std::collections::BTreeSet;

use cfa::{Edge, HavocOrigin, LoopGraph, LoopSite, NodeId, Op, Program, SiteKind};
use cpa_core::Invariants;

use crate::effects::{Effects, Facts};
use crate::emit::File;

/// A loop statement with all that strategies need in order to summarise it: its subgraph, its
/// effects and the known invariants. The subgraph has a single entry and can be copied.
pub(crate) struct Site<'p> {
    pub(crate) program: &'p Program,
    pub(crate) facts: &'p Facts<'p>,
    pub(crate) statement: &'p LoopSite,
    pub(crate) graph: &'p LoopGraph,
    pub(crate) invariants: &'p Invariants,
    pub(crate) effects: Effects,
    /// The locations that evaluate the loop condition.
    pub(crate) condition: BTreeSet<NodeId>,
}

impl<'p> Site<'p> {
    /// Prepares a loop `statement` for the strategies. Fails with the reason if no strategy can
    /// apply to the loop.
    pub(crate) fn new(
        facts: &'p Facts<'p>,
        statement: &'p LoopSite,
        invariants: &'p Invariants,
    ) -> Result<Self, String> {
        if let SiteKind::Goto { .. } = statement.kind {
            return Err("the loop is made of `goto`".to_owned());
        }
        let site = Self::of_statement(facts, statement, invariants)?;
        if facts.changes_shadow_state(site.graph, &site.effects) {
            return Err(
                "the loop changes what is tracked about pointers, lifetimes or initialisation"
                    .to_owned(),
            );
        }
        Ok(site)
    }

    /// Like [`Site::new`], but also accepts a loop that changes shadow state or is made of `goto`.
    /// This is for a strategy that accounts for shadow state itself, and does not copy the loop.
    pub(crate) fn of_statement(
        facts: &'p Facts<'p>,
        statement: &'p LoopSite,
        invariants: &'p Invariants,
    ) -> Result<Self, String> {
        if statement.syntax.labels && !matches!(statement.kind, SiteKind::Goto { .. }) {
            return Err("the loop contains labels".to_owned());
        }
        Self::with_labels(facts, statement, invariants)
    }

    /// Like [`Site::of_statement`], but also accepts a loop with labels. The caller must check that no
    /// jump leads into the loop, and must not copy its body.
    pub(crate) fn with_labels(
        facts: &'p Facts<'p>,
        statement: &'p LoopSite,
        invariants: &'p Invariants,
    ) -> Result<Self, String> {
        let program = facts.program;
        // Compilers disagree on which loop a `break` in the header of a loop leaves.
        if within(program, statement).any(|other| other.syntax.header_statements) {
            return Err("a loop header contains a statement expression".to_owned());
        }
        // The front end lowers some operands twice, for instance to determine their type.
        if within(program, statement)
            .filter(|other| other.span == statement.span && other.graph.is_some())
            .count()
            > 1
        {
            return Err("the loop has several instances in the control-flow automaton".to_owned());
        }
        let graph = statement.graph.as_ref().filter(|graph| repeats(program, graph));
        let graph = graph.ok_or("the loop never repeats")?;
        let effects = facts.effects(graph);
        // An endless loop has a leak check only as long as it is a loop.
        let mut edges = graph.nodes.iter().flat_map(|node| &program.node(*node).leaving);
        if edges.any(|edge| {
            matches!(facts.op(*edge), Op::Havoc { origin: HavocOrigin::LeakedObject(_), .. })
        }) {
            return Err("leaks are checked within the loop".to_owned());
        }
        let mut condition = BTreeSet::new();
        let mut worklist = vec![graph.test];
        while let Some(node) = worklist.pop() {
            if node != graph.body && graph.nodes.contains(&node) && condition.insert(node) {
                worklist
                    .extend(program.node(node).leaving.iter().map(|edge| program.edge(*edge).dst));
            }
        }
        Ok(Self { program, facts, statement, graph, invariants, effects, condition })
    }

    pub(crate) fn file(&self) -> &'p File<'p> {
        &self.facts.files[self.statement.span.file as usize]
    }

    /// The edges that start in the loop.
    pub(crate) fn edges(&self) -> impl Iterator<Item = &'p Edge> {
        self.graph
            .nodes
            .iter()
            .flat_map(|node| &self.program.node(*node).leaving)
            .map(|id| self.program.edge(*id))
    }

    /// Whether a `break` leaves the loop.
    pub(crate) fn breaks(&self) -> bool {
        self.edges()
            .any(|edge| Some(edge.dst) == self.graph.exit && !self.condition.contains(&edge.src))
    }

    /// Whether a `return` or `goto` leaves the loop.
    pub(crate) fn jumps_out(&self) -> bool {
        self.edges()
            .any(|edge| Some(edge.dst) != self.graph.exit && !self.graph.nodes.contains(&edge.dst))
    }

    /// Whether the loop contains another one that may repeat.
    pub(crate) fn has_inner_loop(&self) -> bool {
        self.graph
            .nodes
            .iter()
            .any(|node| *node != self.graph.head && self.program.loops.is_head(*node))
    }

    /// Fails if the loop condition may have side effects.
    pub(crate) fn require_pure_condition(&self) -> Result<(), String> {
        let has_effect = |op: &Op| {
            matches!(
                op,
                Op::Call { .. }
                    | Op::Store { .. }
                    | Op::Zero { .. }
                    | Op::Alloc { .. }
                    | Op::Free { .. }
            ) || op.written().is_some_and(|var| self.outlives_iteration(var))
        };
        let mut edges = self.condition.iter().flat_map(|node| &self.program.node(*node).leaving);
        if edges.any(|edge| has_effect(self.facts.op(*edge))) {
            return Err("the loop condition has side effects".to_owned());
        }
        Ok(())
    }
}

/// Whether an edge of a loop leads back to its head.
pub(crate) fn repeats(program: &Program, graph: &LoopGraph) -> bool {
    let mut entering = program.node(graph.head).entering.iter();
    entering.any(|edge| graph.nodes.contains(&program.edge(*edge).src))
}

/// The loop statements within `outer`, including itself.
fn within<'p>(program: &'p Program, outer: &LoopSite) -> impl Iterator<Item = &'p LoopSite> {
    let outer = outer.span;
    let sites = program.loop_sites.sites.iter();
    sites.filter(move |LoopSite { span, .. }| {
        span.file == outer.file && outer.start <= span.start && span.end <= outer.end
    })
}
