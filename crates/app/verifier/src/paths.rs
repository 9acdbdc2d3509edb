// SPDX-License-Identifier: Apache-2.0
//! Interprocedural reachability in the flow graph of a module, whatever the values are.

use cfa::{Adjacency, CheckedModule, LinkKind, PointId};

/// Answers which points of a module's flow graph can follow given points, along interprocedural
/// paths and regardless of variable values.
pub(crate) struct Paths<'m> {
    checked: &'m CheckedModule,
    /// The points to which the exit of each function returns.
    returns: Adjacency,
    /// The [`cfa::cut_edges`] by their sources.
    cut_edges: Adjacency,
}

/// For each point, the label of the first start from which a path leads there.
pub(crate) struct Labels<T>(Vec<Option<T>>);

impl<T: Copy> Labels<T> {
    /// The label of a point; `None` if no path leads there.
    pub(crate) fn of(&self, point: PointId) -> Option<T> {
        self.0[point.index()]
    }
}

impl<'m> Paths<'m> {
    /// The paths of `checked`. A path that starts in a function returns only to the calls that
    /// satisfy `may_be_reached`.
    pub(crate) fn new(
        checked: &'m CheckedModule,
        may_be_reached: impl Fn(PointId) -> bool,
    ) -> Self {
        let calls = checked.flow.calls().filter(|(link, _)| may_be_reached(link.src));
        let returns = calls
            .filter_map(|(link, callee)| Some((checked.func(callee).body?.exit.into(), link.dst)));
        let by_source = |pairs: Vec<(PointId, PointId)>| {
            let indices = pairs.iter().map(|(from, to)| (from.index(), to.index()));
            Adjacency::with_items(checked.flow.points().len(), indices)
        };
        Self {
            checked,
            returns: by_source(returns.collect()),
            cut_edges: by_source(cfa::cut_edges(&checked.marks)),
        }
    }

    /// Labels each point with the label of the first of `starts` from which a path leads there.
    /// Takes time linear in the size of the module.
    pub(crate) fn following<T: Copy>(
        &self,
        starts: impl IntoIterator<Item = (PointId, T)>,
    ) -> Labels<T> {
        self.following_within(starts, |_| true)
    }

    /// Like [`Paths::following`], for the paths on which every point `is_included`.
    pub(crate) fn following_within<T: Copy>(
        &self,
        starts: impl IntoIterator<Item = (PointId, T)>,
        is_included: impl Fn(PointId) -> bool,
    ) -> Labels<T> {
        let flow = &self.checked.flow;
        let mut labels: Vec<Option<T>> = vec![None; flow.points().len()];
        let mut seen = vec![None; flow.points().len()];
        for (start, label) in starts {
            // A path returns to every caller only from the functions that it has not entered itself.
            let mut open = vec![(start, true)];
            while let Some((point, may_return)) = open.pop() {
                // A path that may return leads wherever one does that may not.
                if seen[point.index()] >= Some(may_return) || !is_included(point) {
                    continue;
                }
                seen[point.index()] = Some(may_return);
                labels[point.index()].get_or_insert(label);
                let returns = if may_return { self.returns.of(point.index()) } else { &[] };
                let jumps = returns.iter().chain(self.cut_edges.of(point.index()));
                open.extend(jumps.map(|&next| (PointId::new(next as usize), may_return)));
                for link in flow.leaving(point) {
                    open.push((link.dst, may_return));
                    if let LinkKind::Call(callee) = link.kind {
                        open.extend(self.checked.entry(callee).map(|entry| (entry, false)));
                    }
                }
            }
        }
        Labels(labels)
    }
}
