// SPDX-License-Identifier: Apache-2.0
//! The graphs of the HTML report. Chains are collapsed into basic blocks, which the page lays out when they come into view.

use std::collections::HashSet;

use cfa::{CheckedModule, NodeId};
use indexmap::IndexSet;
use itertools::Itertools;
use serde::Serialize;

/// The limit on characters per node label.
const MAX_TEXT: usize = 160;

/// A graph to be drawn, its nodes in the order from top to bottom.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Graph {
    /// The label of each node and whether it is highlighted.
    pub nodes: Vec<(String, bool)>,
    /// Source index, target index, and whether the edge is dashed (coverage rather than control
    /// flow).
    pub edges: Vec<(usize, usize, bool)>,
    /// The number of nodes omitted for size.
    pub omitted: usize,
}

/// A [`Graph`] as the page gets it.
#[derive(Serialize)]
pub(crate) struct BlockGraph {
    blocks: Vec<Block>,
    /// Sorted by their sources.
    edges: Vec<(usize, usize, bool)>,
    omitted: usize,
}

/// A chain of nodes without branches or joins.
#[derive(Serialize)]
struct Block {
    lines: Vec<String>,
    marked: bool,
}

impl Graph {
    /// The CFA of the function that starts at `entry`. Each node is labelled with the operations that leave it, and
    /// the heads of loops are highlighted. `leaving` gives the edges of a node.
    pub(crate) fn of_function<'e>(
        checked: &CheckedModule,
        entry: NodeId,
        leaving: impl Fn(NodeId) -> &'e [u32],
    ) -> Self {
        let edges_of =
            |node| leaving(node).iter().map(|&at| &checked.module.graph.edges[at as usize]);
        // A depth-first search, which gives the post-order.
        let (mut order, mut seen) = (IndexSet::new(), HashSet::from([entry]));
        let mut open = vec![(entry, edges_of(entry))];
        while let Some((node, edges)) = open.last_mut() {
            match edges.rfind(|edge| seen.insert(edge.dst)) {
                Some(edge) => open.push((edge.dst, edges_of(edge.dst))),
                None => {
                    order.insert(*node);
                    open.pop();
                }
            }
        }
        order.reverse();
        let mut graph = Self::default();
        for (from, &node) in order.iter().enumerate() {
            let line = edges_of(node).next().map(|edge| checked.location(edge.span).line);
            let line = line.map(|line| format!(" line {line}")).unwrap_or_default();
            let operations = edges_of(node)
                .map(|edge| format!("{} → {}", checked.display_op(&edge.op), edge.dst))
                .join("  |  ");
            let text = format!("{node}{line}: {operations}").chars().take(MAX_TEXT).collect();
            graph.nodes.push((text, false));
            let targets = edges_of(node).filter_map(|edge| order.get_index_of(&edge.dst));
            graph.edges.extend(targets.map(|to| (from, to, false)));
        }
        for &(from, to, _) in &graph.edges {
            graph.nodes[to].1 |= to <= from;
        }
        graph
    }

    /// Merges each chain of nodes without branches or joins into one block. A highlighted node always starts a block.
    pub(crate) fn collapse(&self) -> BlockGraph {
        let count = self.nodes.len();
        let (mut entering, mut leaving) = (vec![0; count], vec![0; count]);
        let mut next = vec![None; count];
        for &(from, to, dashed) in &self.edges {
            leaving[from] += 1;
            entering[to] += 1;
            next[from] = (!dashed).then_some(to);
        }
        let mut previous = vec![None; count];
        for at in 0..count {
            if let Some(to) = next[at]
                && at < to
                && leaving[at] == 1
                && entering[to] == 1
                && !self.nodes[to].1
            {
                previous[to] = Some(at);
            }
        }
        let mut blocks: Vec<Block> = Vec::new();
        let mut block_of = vec![0; count];
        for (at, (text, marked)) in self.nodes.iter().enumerate() {
            match previous[at] {
                Some(before) => {
                    block_of[at] = block_of[before];
                    blocks[block_of[before]].lines.push(text.clone());
                }
                None => {
                    block_of[at] = blocks.len();
                    blocks.push(Block { lines: vec![text.clone()], marked: *marked });
                }
            }
        }
        let mut edges: Vec<(usize, usize, bool)> = self
            .edges
            .iter()
            .filter(|&&(from, to, _)| previous[to] != Some(from))
            .map(|&(from, to, dashed)| (block_of[from], block_of[to], dashed))
            .collect();
        edges.sort_unstable();
        edges.dedup();
        BlockGraph { blocks, edges, omitted: self.omitted }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chains_are_one_block() {
        // A branch at 2 whose sides meet at 5, and a loop back to 1.
        let edges = [(0, 1), (1, 2), (2, 3), (2, 4), (3, 5), (4, 5), (5, 6), (6, 7), (6, 1)];
        let graph = Graph {
            nodes: (0..8).map(|at| (format!("N{at}"), at == 6)).collect(),
            edges: edges.iter().map(|&(from, to)| (from, to, false)).collect(),
            omitted: 0,
        };
        let BlockGraph { blocks, edges, .. } = graph.collapse();
        let lines: Vec<usize> = blocks.iter().map(|block| block.lines.len()).collect();
        assert_eq!(lines, [1, 2, 1, 1, 1, 1, 1]);
        assert_eq!(edges.len(), 8);
    }
}
