// SPDX-License-Identifier: Apache-2.0
//! The store through which the engines that search one program cooperate.
//!
//! Facts are only added. Each engine of a portfolio works on a [copy](Facts::copy), and the scheduler
//! exchanges what is new between time slices. So what an engine sees does not depend on timing.

use std::any::Any;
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

/// An append-only linked list of the results, of any type, that engines have published.
#[derive(Debug, Default)]
struct Results(OnceLock<(Arc<dyn Any + Send + Sync>, Box<Results>)>);

#[derive(Debug, Default)]
struct Store {
    targets: BTreeMap<NodeId, OnceLock<Closed>>,
    closed: AtomicUsize,
    bounds: OnceLock<LoopBounds>,
    results: Arc<Results>,
}

/// The store through which the engines for one program share the status of targets, candidate
/// invariants and other results. Clones refer to the same store.
///
/// A target is *open* until it is proved unreachable or dropped, whichever comes first.
#[derive(Clone, Debug, Default)]
pub struct Facts(Arc<Store>);

impl Facts {
    /// A store in which all `targets` are open.
    pub fn new(targets: impl IntoIterator<Item = NodeId>) -> Self {
        Self::default().with_targets(targets)
    }

    /// A store for other targets of the same program, all open. It shares the [results](Self::results).
    #[must_use]
    pub fn with_targets(&self, targets: impl IntoIterator<Item = NodeId>) -> Self {
        let results = Arc::clone(&self.0.results);
        let targets = targets.into_iter().map(|target| (target, OnceLock::new())).collect();
        Self(Arc::new(Store { targets, results, ..Store::default() }))
    }

    /// A separate store with the same contents.
    #[must_use]
    pub fn copy(&self) -> Self {
        let copy = Self::new(self.0.targets.keys().copied());
        copy.absorb(self);
        copy
    }

    /// Adds all that another store of the same program knows. A closed target stays as it is.
    pub fn absorb(&self, other: &Self) {
        for (&target, closed) in &other.0.targets {
            if let Some(&why) = closed.get() {
                self.close([target], why);
            }
        }
        if let Some(bounds) = other.candidates() {
            self.0.bounds.get_or_init(|| bounds.clone());
        }
        for result in other.all_results() {
            if !self.all_results().any(|known| Arc::ptr_eq(known, result)) {
                self.append(Arc::clone(result));
            }
        }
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
    /// also have proved every unsupported construct unreachable, or have taken it to change any state.
    /// It may assume only what the program does.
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

    /// Keeps a result that holds for the program whatever its targets are, such as its invariants.
    /// Others find it by its type, so that they need not compute it again.
    pub fn publish<T: Any + Send + Sync>(&self, result: Arc<T>) {
        self.append(result);
    }

    fn append(&self, result: Arc<dyn Any + Send + Sync>) {
        let (mut list, mut last) = (&*self.0.results, (result, Box::default()));
        while let Err(rejected) = list.0.set(last) {
            last = rejected;
            list = &list.0.get().expect("it has rejected a value").1;
        }
    }

    /// The published results of a type, oldest first.
    pub fn results<T: Any + Send + Sync>(&self) -> impl Iterator<Item = Arc<T>> {
        self.all_results().filter_map(|result| Arc::clone(result).downcast().ok())
    }

    fn all_results(&self) -> impl Iterator<Item = &Arc<dyn Any + Send + Sync>> {
        let all = std::iter::successors(self.0.results.0.get(), |(_, rest)| rest.0.get());
        all.map(|(result, _)| result)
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

    #[test]
    fn a_copy_is_separate_until_it_is_absorbed() {
        let [a, b] = [1, 2].map(NodeId::new);
        let facts = Facts::new([a, b]);
        facts.publish(Arc::new(1u8));
        let copy = facts.copy();
        copy.prove([a, b]);
        copy.publish(Arc::new(2u8));
        facts.drop_targets([a]);
        assert_eq!((facts.open(), facts.results::<u8>().count()), ([b].into(), 1));
        facts.absorb(&copy);
        assert_eq!([a, b].map(|target| facts.is_unreachable(target)), [false, true]);
        assert_eq!(facts.results::<u8>().count(), 2);
    }

    #[test]
    fn results_are_found_by_type_and_outlast_the_targets() {
        let first = Facts::new([NodeId::new(1)]);
        first.publish(Arc::new(1u8));
        first.prove([NodeId::new(1)]);
        let second = first.with_targets([NodeId::new(1)]);
        second.publish(Arc::new("other"));
        first.publish(Arc::new(2u8));
        assert_eq!(Vec::from_iter(second.results::<u8>().map(|result| *result)), [1, 2]);
        assert!(second.is_open(NodeId::new(1)));
    }
}
