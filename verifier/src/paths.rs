// SPDX-License-Identifier: Apache-2.0
//! Interprocedural reachability in the control-flow automata, whatever the values are.

use std::collections::HashMap;

use cfa::{NodeId, Op, Program};
use itertools::Itertools;

/// The paths of a program.
pub(crate) struct Paths<'p> {
    program: &'p Program,
    /// The locations to which the exit of each function returns.
    returns: HashMap<NodeId, Vec<NodeId>>,
    /// The [`Program::cut_edges`] by their sources.
    cut_edges: HashMap<NodeId, Vec<NodeId>>,
}

/// For each location, the label of the first start from which a path leads there.
pub(crate) struct Labels<T>(Vec<Option<T>>);

impl<T: Copy> Labels<T> {
    /// The label of a location; `None` if no path leads there.
    pub(crate) fn of(&self, node: NodeId) -> Option<T> {
        self.0[node.index()]
    }
}

impl<'p> Paths<'p> {
    /// A path that starts in a function returns only to the calls that `may_be_reached`.
    pub(crate) fn new(program: &'p Program, may_be_reached: impl Fn(NodeId) -> bool) -> Self {
        let returns = program.edges.iter().filter_map(|edge| match edge.op {
            Op::Call { callee, .. } if may_be_reached(edge.src) => {
                Some((program.func(callee).body?.exit, edge.dst))
            }
            _ => None,
        });
        Self {
            program,
            returns: returns.into_group_map(),
            cut_edges: program.cut_edges().into_group_map(),
        }
    }

    /// Follows the paths from all `starts`, in time that is linear in the size of the program.
    pub(crate) fn following<T: Copy>(
        &self,
        starts: impl IntoIterator<Item = (NodeId, T)>,
    ) -> Labels<T> {
        self.following_within(starts, |_| true)
    }

    /// Like [`Paths::following`], for the paths on which every location `is_included`.
    pub(crate) fn following_within<T: Copy>(
        &self,
        starts: impl IntoIterator<Item = (NodeId, T)>,
        is_included: impl Fn(NodeId) -> bool,
    ) -> Labels<T> {
        let program = self.program;
        let mut labels: Vec<Option<T>> = vec![None; program.nodes.len()];
        let mut seen = vec![[false; 2]; program.nodes.len()];
        for (start, label) in starts {
            // A path returns to every caller only from the functions that it has not entered itself.
            let mut open = vec![(start, true)];
            while let Some((node, may_return)) = open.pop() {
                let is_seen = &mut seen[node.index()][usize::from(may_return)];
                if std::mem::replace(is_seen, true) || !is_included(node) {
                    continue;
                }
                labels[node.index()].get_or_insert(label);
                if may_return && let Some(sites) = self.returns.get(&node) {
                    open.extend(sites.iter().map(|&site| (site, true)));
                }
                let heads = self.cut_edges.get(&node).into_iter().flatten();
                open.extend(heads.map(|&head| (head, may_return)));
                for edge in program.node(node).leaving.iter().map(|&edge| program.edge(edge)) {
                    open.push((edge.dst, may_return));
                    if let Op::Call { callee, .. } = edge.op {
                        open.extend(program.func(callee).body.map(|body| (body.entry, false)));
                    }
                }
            }
        }
        Labels(labels)
    }
}
