// SPDX-License-Identifier: Apache-2.0
//! The store through which the engines that search one program cooperate.
//!
//! Facts are only added, and reading never blocks, so an engine may be suspended at any time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, OnceLock};

use cfa::{NodeId, VarId};

/// The constraint `±x ± y <= most`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Bound {
    /// One variable or two distinct ones, each with whether it is negated.
    pub terms: Vec<(VarId, bool)>,
    /// The inclusive upper bound.
    pub most: i128,
}

/// Octagonal constraints by loop head.
pub type LoopBounds = BTreeMap<NodeId, Vec<Bound>>;

/// Why a target is no longer searched for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Closed {
    Unreachable,
    Dropped,
}

#[derive(Debug, Default)]
struct Store {
    targets: BTreeMap<NodeId, OnceLock<Closed>>,
    closed: AtomicUsize,
    bounds: OnceLock<LoopBounds>,
}

/// What is known about one program and its targets. Clones share the store.
///
/// A target is *open* until it is proved unreachable or dropped, whichever comes first.
#[derive(Clone, Debug)]
pub struct Facts(Arc<Store>);

impl Facts {
    /// A store in which all `targets` are open.
    pub fn new(targets: impl IntoIterator<Item = NodeId>) -> Self {
        let targets = targets.into_iter().map(|target| (target, OnceLock::new())).collect();
        Self(Arc::new(Store { targets, ..Store::default() }))
    }

    /// The open targets.
    pub fn open(&self) -> BTreeSet<NodeId> {
        self.0.targets.keys().copied().filter(|&target| self.is_open(target)).collect()
    }

    /// Whether a location is an open target.
    pub fn is_open(&self, node: NodeId) -> bool {
        self.0.targets.get(&node).is_some_and(|closed| closed.get().is_none())
    }

    /// Whether a location is a target that was proved unreachable.
    pub fn is_unreachable(&self, node: NodeId) -> bool {
        self.0.targets.get(&node).and_then(OnceLock::get) == Some(&Closed::Unreachable)
    }

    /// The number of targets that are no longer open.
    pub fn closed(&self) -> usize {
        self.0.closed.load(SeqCst)
    }

    /// Records that no execution reaches `targets`, not even through other targets. The caller must
    /// also have proved every unsupported construct unreachable, and may assume only what the
    /// program does.
    pub fn prove(&self, targets: impl IntoIterator<Item = NodeId>) {
        self.close(targets, Closed::Unreachable);
    }

    /// Ends the search for `targets`, usually because their check is violated. Executions continue
    /// through them, as through any other location.
    pub fn drop_targets(&self, targets: impl IntoIterator<Item = NodeId>) {
        self.close(targets, Closed::Dropped);
    }

    fn close(&self, targets: impl IntoIterator<Item = NodeId>, why: Closed) {
        for target in targets {
            if self.0.targets.get(&target).is_some_and(|closed| closed.set(why).is_ok()) {
                self.0.closed.fetch_add(1, SeqCst);
            }
        }
    }

    /// Offers candidate invariants, unless there are some already (Beyer, Dangl, Wendler, 2015).
    pub fn propose(&self, bounds: LoopBounds) {
        _ = self.0.bounds.set(bounds);
    }

    /// The candidate invariants. They may be used only after they are proved.
    pub fn candidates(&self) -> Option<&LoopBounds> {
        self.0.bounds.get()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dropped_target_is_never_proved() {
        let [a, b, c, other] = [1, 2, 3, 4].map(NodeId::new);
        let facts = Facts::new([a, b, c]);
        facts.clone().drop_targets([a]);
        facts.prove([a, b, other]);
        assert_eq!([a, b, c, other].map(|n| facts.is_unreachable(n)), [false, true, false, false]);
        assert_eq!((facts.open(), facts.closed()), ([c].into(), 2));
    }
}
