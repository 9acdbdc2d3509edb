// SPDX-License-Identifier: Apache-2.0
//! Reachability in a graph that is given by a successor function.

use std::hash::Hash;

use rustc_hash::FxHashSet;

/// The `roots` and all nodes that a path from one of them leads to.
pub fn reachable<N: Copy + Eq + Hash, I: IntoIterator<Item = N>>(
    roots: impl IntoIterator<Item = N>,
    successors: impl Fn(N) -> I,
) -> FxHashSet<N> {
    let (mut found, mut open) = (FxHashSet::default(), Vec::from_iter(roots));
    while let Some(node) = open.pop() {
        if found.insert(node) {
            open.extend(successors(node));
        }
    }
    found
}
