// SPDX-License-Identifier: Apache-2.0
//! A path prepared for the engines: adjacency lists and a path formula per block.
//!
//! Only useful edges are kept: those on some path from the entry to the exit of their block.

use crate::query::{BlockDag, PathQuery};
use itertools::Itertools;
use smt::path::{PathFormula, Stmt};
use smt::term::{Sort, SymId, TermId, Terms};

/// The adjacency lists of a block's *useful* edges: those on some path from its entry to its exit.
#[derive(Debug)]
pub(crate) struct Graph {
    outs: Adjacency,
    ins: Adjacency,
    /// Whether the branches of every node exclude each other syntactically.
    pub(crate) deterministic: bool,
    /// The dominators of the exit.
    dominates_exit: Vec<bool>,
}

/// Adjacency lists in compressed sparse row form.
#[derive(Debug)]
struct Adjacency {
    start: Vec<u32>,
    items: Vec<u32>,
}

impl Adjacency {
    fn new(nodes: usize, entries: impl Iterator<Item = (u32, u32)> + Clone) -> Self {
        let mut start = vec![0u32; nodes + 1];
        for (node, _) in entries.clone() {
            start[node as usize + 1] += 1;
        }
        for i in 0..nodes {
            start[i + 1] += start[i];
        }
        let mut next = start.clone();
        let mut items = vec![0; start[nodes] as usize];
        for (node, item) in entries {
            items[next[node as usize] as usize] = item;
            next[node as usize] += 1;
        }
        Adjacency { start, items }
    }

    fn of(&self, node: u32) -> &[u32] {
        &self.items[self.start[node as usize] as usize..self.start[node as usize + 1] as usize]
    }
}

/// Building the graph of a block and its formula, for each node.
const BLOCK_NODE_COST: steps::Cost = steps::Cost::new(300);

impl Graph {
    pub(crate) fn new(terms: &mut Terms, dag: &BlockDag) -> Self {
        let nodes = dag.nodes as usize;
        assert!(nodes > 0, "a block has an entry");
        steps::charge(BLOCK_NODE_COST, nodes);
        let all = || dag.edges.iter().enumerate();
        for (_, edge) in all() {
            assert!(
                edge.from < edge.to && edge.to < dag.nodes,
                "the edges of a block lead to later nodes"
            );
        }
        let from_all = Adjacency::new(nodes, all().map(|(i, e)| (e.from, i as u32)));
        let mut reached = vec![false; nodes];
        reached[0] = true;
        for n in 0..nodes {
            if reached[n] {
                for &e in from_all.of(n as u32) {
                    reached[dag.edges[e as usize].to as usize] = true;
                }
            }
        }
        let mut reaching = vec![false; nodes];
        reaching[nodes - 1] = true;
        for n in (0..nodes).rev() {
            reaching[n] |=
                from_all.of(n as u32).iter().any(|&e| reaching[dag.edges[e as usize].to as usize]);
        }
        let useful: Vec<bool> =
            dag.edges.iter().map(|e| reached[e.from as usize] && reaching[e.to as usize]).collect();
        let outs = Adjacency::new(
            nodes,
            all().filter(|&(i, _)| useful[i]).map(|(i, e)| (e.from, i as u32)),
        );
        let ins =
            Adjacency::new(nodes, all().filter(|&(i, _)| useful[i]).map(|(i, e)| (e.to, i as u32)));
        let mut dominates_exit = vec![false; nodes];
        let mut farthest = 0;
        for n in 0..dag.nodes {
            dominates_exit[n as usize] =
                reached[n as usize] && reaching[n as usize] && farthest <= n;
            farthest =
                outs.of(n).iter().map(|&e| dag.edges[e as usize].to).fold(farthest, u32::max);
        }
        let deterministic = (0..dag.nodes).all(|n| exclusive(terms, dag, outs.of(n)));
        Graph { outs, ins, deterministic, dominates_exit }
    }

    /// The useful edges that leave `node`, in the order of the block.
    pub(crate) fn outs(&self, node: u32) -> &[u32] {
        self.outs.of(node)
    }

    /// The useful edges that arrive at `node`, in the order of the block.
    pub(crate) fn ins(&self, node: u32) -> &[u32] {
        self.ins.of(node)
    }

    /// Whether `node` dominates the exit.
    pub(crate) fn dominates_exit(&self, node: u32) -> bool {
        self.dominates_exit[node as usize]
    }

    /// Whether the exit can be reached at all.
    pub(crate) fn is_connected(&self) -> bool {
        self.dominates_exit[0]
    }
}

/// Whether the outgoing edges of a node are syntactically mutually exclusive.
fn exclusive(terms: &mut Terms, dag: &BlockDag, edges: &[u32]) -> bool {
    match edges {
        [] | [_] => true,
        &[e, f] => match (dag.edges[e as usize].stmt, dag.edges[f as usize].stmt) {
            (Stmt::Assume(c), Stmt::Assume(d)) => terms.not(c) == d,
            _ => false,
        },
        _ => false,
    }
}

/// Appends a block to `start`; `None` if it is syntactically infeasible. `inputs` receives each
/// `Havoc` edge with its instance.
pub(crate) fn extend(
    terms: &mut Terms,
    dag: &BlockDag,
    graph: &Graph,
    start: PathFormula,
    inputs: &mut Vec<(usize, TermId)>,
) -> Option<PathFormula> {
    let mut at: Vec<Option<PathFormula>> = vec![None; dag.nodes as usize];
    at[0] = Some(start);
    for node in 0..dag.nodes - 1 {
        let Some(here) = at[node as usize].take() else { continue };
        let Some((last, others)) = graph.outs(node).split_last() else { continue };
        let mut here = Some(here);
        for &e in others.iter().chain([last]) {
            let mut next = if e == *last { here.take() } else { here.clone() }
                .expect("taken by the last edge only");
            let stmt = dag.edges[e as usize].stmt;
            next.apply(terms, &stmt);
            if next.pc == TermId::FALSE {
                continue;
            }
            if let Stmt::Havoc(sym) = stmt {
                inputs.push((e as usize, next.value(terms, sym)));
            }
            let target = dag.edges[e as usize].to as usize;
            at[target] = Some(match at[target].take() {
                Some(there) => there.merge(terms, &next, graph.deterministic),
                None => next,
            });
        }
    }
    at.pop().expect("a block has an exit")
}

/// A path query with the graph and the formula of each of its blocks.
#[derive(Debug)]
pub(crate) struct Path<'q> {
    /// The query.
    pub(crate) query: &'q PathQuery,
    pub(crate) graphs: Vec<Graph>,
    /// The formula of each block on its own; `None` when the block has no execution.
    pub(crate) formulas: Vec<Option<PathFormula>>,
    /// The assignments to arrays, by block and edge.
    pub(crate) memory: Vec<(usize, u32)>,
}

impl<'q> Path<'q> {
    /// Prepares a query.
    pub(crate) fn new(terms: &mut Terms, query: &'q PathQuery) -> Self {
        let graphs: Vec<Graph> = query.blocks.iter().map(|dag| Graph::new(terms, dag)).collect();
        // The iterations of a loop are mostly the same block.
        let (mut known, mut formulas) = (rustc_hash::FxHashMap::default(), Vec::new());
        for (dag, graph) in query.blocks.iter().zip(&graphs) {
            let formula = known.entry(dag).or_insert_with(|| {
                extend(terms, dag, graph, PathFormula::empty(), &mut Vec::new())
            });
            formulas.push(formula.clone());
        }
        let mut path = Path { query, graphs, formulas, memory: Vec::new() };
        let is_memory = |stmt| matches!(stmt, Stmt::Assign(_, value) if matches!(terms.sort(value), Sort::Array { .. }));
        path.memory =
            path.edges().filter(|&(_, _, stmt)| is_memory(stmt)).map(|(b, e, _)| (b, e)).collect();
        path
    }

    /// The number of blocks.
    pub(crate) fn len(&self) -> usize {
        self.graphs.len()
    }

    pub(crate) fn dag(&self, block: usize) -> &'q BlockDag {
        &self.query.blocks[block]
    }

    /// The useful edges with their statements, block by block.
    pub(crate) fn edges(&self) -> impl Iterator<Item = (usize, u32, Stmt)> + '_ {
        self.graphs.iter().enumerate().flat_map(move |(b, graph)| {
            let dag = self.dag(b);
            (0..dag.nodes).flat_map(move |n| {
                graph.outs(n).iter().map(move |&e| (b, e, dag.edges[e as usize].stmt))
            })
        })
    }

    /// All program variables that occur in the statements, sorted.
    pub(crate) fn symbols(&self, terms: &Terms) -> Vec<SymId> {
        let (mut written, mut read) = (Vec::new(), Vec::new());
        for (_, _, stmt) in self.edges() {
            written.extend(stmt.target());
            read.extend(stmt.term());
        }
        terms
            .symbols_of_all(&read)
            .into_iter()
            .map(|(sym, _)| sym)
            .chain(written)
            .sorted()
            .dedup()
            .collect()
    }
}
