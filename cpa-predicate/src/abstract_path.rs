// SPDX-License-Identifier: Apache-2.0
//! Abstract paths: the abstraction states leading to an ARG node and the blocks between them.
//!
//! Projected onto its abstraction states the ARG is a tree, so any backward path finds them (Beyer,
//! Dangl and Wendler, 2018, section 3.2.1). A block is the acyclic subgraph between two consecutive
//! abstraction states.

use cfa::{EdgeId, NodeId, Program};
use cpa_core::{Arg, ArgId, Handle, Step, Stop};
use rustc_hash::FxHashMap;
use smt::TermId;
use smt::path::Stmt;
use smt_itp::{BlockDag, CutHint, DagEdge, Hints};

use crate::cpa::{PredicateCpa, PredicateState};
use crate::manager::Manager;

/// The code between two abstraction states as a DAG of statements, with the CFA steps that the
/// statements encode.
pub(crate) struct Block {
    pub(crate) dag: BlockDag,
    /// For each DAG edge, its step if the edge is the first statement of that step.
    pub(crate) steps: Vec<Option<Step>>,
}

/// A location with its call stack.
pub(crate) type Context = (NodeId, Vec<EdgeId>);

/// A block consisting of one assumption.
pub(crate) fn assumption(condition: TermId) -> BlockDag {
    BlockDag { nodes: 2, edges: vec![DagEdge { from: 0, to: 1, stmt: Stmt::Assume(condition) }] }
}

/// The ARG projected onto the Predicate CPA.
#[derive(Clone, Copy)]
pub(crate) struct ArgView<'a> {
    pub(crate) arg: &'a Arg,
    pub(crate) handle: Handle<PredicateCpa>,
}

impl<'a> ArgView<'a> {
    pub(crate) fn state(self, node: ArgId) -> &'a PredicateState {
        self.arg.state(node).get(self.handle)
    }

    /// The abstraction formula of a node as a term.
    pub(crate) fn term(self, manager: &mut Manager, node: ArgId) -> TermId {
        manager.formula_term(self.state(node).formula())
    }

    /// For each of `nodes`, consecutive abstraction states of one path, a number that identifies
    /// its location and call stack throughout the run.
    pub(crate) fn contexts(self, manager: &mut Manager, nodes: &[ArgId]) -> Vec<u32> {
        let Some(&last) = nodes.last() else { return Vec::new() };
        let (path, mut calls, mut numbers) = (self.arg.path_to(last), Vec::new(), Vec::new());
        for (at, &node) in path.nodes.iter().enumerate() {
            if node == nodes[numbers.len()] {
                let number =
                    manager.contexts.insert_full((self.arg.location(node), calls.clone())).0;
                numbers.push(u32::try_from(number).expect("fewer than 2^32 contexts"));
            }
            match path.steps.get(at) {
                Some(&Step::Enter(call)) => calls.push(call),
                Some(Step::Leave(_)) => _ = calls.pop(),
                Some(Step::Edge(_)) | None => {}
            }
        }
        numbers
    }

    /// The hints for interpolation at each abstraction state in `cuts`: its context, whether it is
    /// at a loop head or a call, and its tracked predicates.
    pub(crate) fn hints(self, manager: &mut Manager, cuts: &[ArgId]) -> Hints {
        let contexts = self.contexts(manager, cuts);
        let hint = |(&node, location): (&ArgId, u32)| CutHint {
            location,
            is_loop_head: manager.encoder.program().loops.is_head(self.arg.location(node)),
            is_at_call: self.is_at_call(manager.encoder.program(), node),
            known: self.state(node).tracked().iter().map(|&p| manager.predicates.atom(p)).collect(),
        };
        Hints { cuts: cuts.iter().zip(contexts).map(hint).collect() }
    }

    fn is_at_call(self, program: &Program, node: ArgId) -> bool {
        let location = self.arg.location(node);
        let body = program.func(program.node(location).func).body;
        body.is_some_and(|body| body.exit == location)
            || matches!(self.arg.parents(node), [(_, Step::Enter(_) | Step::Leave(_)), ..])
    }

    /// The blocks of an abstract path, preceded by an assumption of its first abstraction formula.
    pub(crate) fn blocks_from(
        self,
        manager: &mut Manager,
        path: &[ArgId],
    ) -> Result<Vec<BlockDag>, Stop> {
        let mut blocks = vec![assumption(self.term(manager, path[0]))];
        for pair in path.windows(2) {
            blocks.push(self.block(manager, pair[0], pair[1])?.dag);
        }
        Ok(blocks)
    }

    /// The abstraction states from the root to a node, and the node itself.
    pub(crate) fn abstraction_path(self, node: ArgId) -> Vec<ArgId> {
        let ancestors =
            std::iter::successors(Some(node), |&id| Some(self.arg.parents(id).first()?.0));
        let mut path: Vec<_> =
            ancestors.filter(|&id| id == node || self.state(id).is_abstraction()).collect();
        path.reverse();
        path
    }

    /// The intermediate states of the block that begins at an abstraction state.
    pub(crate) fn inside_block(self, start: ArgId) -> Vec<ArgId> {
        let mut inside: indexmap::IndexSet<ArgId> = indexmap::IndexSet::new();
        let mut next = 0;
        let mut node = start;
        loop {
            for &(child, _) in self.arg.children(node) {
                if !self.state(child).is_abstraction() {
                    inside.insert(child);
                }
            }
            let Some(&more) = inside.get_index(next) else { return inside.into_iter().collect() };
            node = more;
            next += 1;
        }
    }

    /// The nodes from `start` to `end`, inclusive, in topological order.
    fn block_nodes(self, start: ArgId, end: ArgId) -> Result<Vec<ArgId>, Stop> {
        self.arg.between(start, end, |node| {
            if node != end && self.state(node).is_abstraction() {
                return Err(Stop::Internal(format!(
                    "the block from {start} to {end} also begins at {node}"
                )));
            }
            Ok(self.arg.parents(node))
        })
    }

    /// The block between two abstraction states.
    pub(crate) fn block(
        self,
        manager: &mut Manager,
        start: ArgId,
        end: ArgId,
    ) -> Result<Block, Stop> {
        let order = self.block_nodes(start, end)?;
        let mut numbers: FxHashMap<ArgId, u32> = FxHashMap::default();
        let mut block = Block { dag: BlockDag { nodes: 0, edges: Vec::new() }, steps: Vec::new() };
        for &node in &order {
            // Auxiliary nodes within a step must be numbered before the step's destination.
            let mut arriving = Vec::new();
            if node != start {
                for &(parent, step) in self.arg.parents(node) {
                    let Some(&from) = numbers.get(&parent) else { continue };
                    let activation =
                        self.state(parent).calls().activation(manager.encoder.program(), step);
                    let mut statements = manager.encoder.statements_of_activation(
                        &mut manager.terms,
                        step,
                        activation,
                    )?;
                    let last = statements.pop().unwrap_or(Stmt::Skip);
                    let mut from = from;
                    let mut first = Some(step);
                    for stmt in statements {
                        let to = block.dag.nodes;
                        block.dag.nodes += 1;
                        block.dag.edges.push(DagEdge { from, to, stmt });
                        block.steps.push(first.take());
                        from = to;
                    }
                    arriving.push((from, last, first));
                }
            }
            let number = block.dag.nodes;
            block.dag.nodes += 1;
            numbers.insert(node, number);
            for (from, stmt, step) in arriving {
                block.dag.edges.push(DagEdge { from, to: number, stmt });
                block.steps.push(step);
            }
        }
        Ok(block)
    }
}
