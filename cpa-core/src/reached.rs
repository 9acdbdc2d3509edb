// SPDX-License-Identifier: Apache-2.0
//! The reached set: the uncovered nodes of the ARG, partitioned by key and indexed by fingerprint.

use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use crate::arg::ArgId;
use crate::composite::{Composite, State};
use crate::cpa::{Fingerprint, PartitionKey};

/// The partitioned reached set.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reached {
    partitions: FxHashMap<PartitionKey, Partition>,
    len: usize,
}

#[derive(Clone, Debug, Default)]
struct Partition {
    nodes: BTreeSet<ArgId>,
    /// The nodes, indexed by the shapes of their fingerprints; empty if the states have no
    /// fingerprints.
    shapes: Vec<Shape>,
}

/// The nodes whose states have the same fingerprint shape, that is, constrain the same variables.
#[derive(Clone, Debug)]
struct Shape {
    shape: u64,
    /// A representative state with this fingerprint shape.
    example: State,
    contents: FxHashMap<u64, Vec<ArgId>>,
}

impl Partition {
    fn insert(&mut self, id: ArgId, fingerprint: Option<Fingerprint>, state: &State) -> bool {
        if let Some(Fingerprint { shape, content }) = fingerprint {
            let known = self.shapes.iter().position(|known| known.shape == shape);
            let index = known.unwrap_or_else(|| {
                self.shapes.push(Shape {
                    shape,
                    example: state.clone(),
                    contents: FxHashMap::default(),
                });
                self.shapes.len() - 1
            });
            let nodes = self.shapes[index].contents.entry(content).or_default();
            if !nodes.contains(&id) {
                nodes.push(id);
            }
        }
        self.nodes.insert(id)
    }

    fn remove(&mut self, id: ArgId, fingerprint: Option<Fingerprint>) -> bool {
        if let Some(Fingerprint { shape, content }) = fingerprint
            && let Some(index) = self.shapes.iter().position(|known| known.shape == shape)
        {
            let contents = &mut self.shapes[index].contents;
            if let Some(nodes) = contents.get_mut(&content) {
                nodes.retain(|&other| other != id);
                if nodes.is_empty() {
                    contents.remove(&content);
                }
            }
            if contents.is_empty() {
                self.shapes.remove(index);
            }
        }
        self.nodes.remove(&id)
    }
}

impl Reached {
    /// The nodes of a partition, the most recent first: it is the most likely one to merge with or
    /// to cover.
    pub(crate) fn partition(&self, key: PartitionKey) -> impl Iterator<Item = ArgId> + '_ {
        self.partitions
            .get(&key)
            .into_iter()
            .flat_map(|partition| partition.nodes.iter().rev().copied())
    }

    /// The nodes of a partition whose states may be greater or equal to the given one, the most
    /// recent first.
    pub(crate) fn greater<'a>(
        &'a self,
        cpa: &Composite,
        key: PartitionKey,
        state: &State,
    ) -> impl Iterator<Item = ArgId> + use<'a> {
        let partition = self.partitions.get(&key);
        let mut indexed: Vec<ArgId> = Vec::new();
        for Shape { example, contents, .. } in partition.iter().flat_map(|p| &p.shapes) {
            let nodes = cpa.project(state, example).and_then(|content| contents.get(&content));
            indexed.extend(nodes.into_iter().flatten());
        }
        indexed.sort_unstable();
        let unindexed = partition.filter(|p| p.shapes.is_empty()).map(|p| p.nodes.iter());
        unindexed.unwrap_or_default().copied().chain(indexed).rev()
    }

    /// The number of nodes.
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn contains(&self, key: PartitionKey, id: ArgId) -> bool {
        self.partitions.get(&key).is_some_and(|partition| partition.nodes.contains(&id))
    }

    pub(crate) fn insert(
        &mut self,
        key: PartitionKey,
        id: ArgId,
        fingerprint: Option<Fingerprint>,
        state: &State,
    ) {
        if self.partitions.entry(key).or_default().insert(id, fingerprint, state) {
            self.len += 1;
        }
    }

    pub(crate) fn remove(
        &mut self,
        key: PartitionKey,
        id: ArgId,
        fingerprint: Option<Fingerprint>,
    ) {
        let Some(partition) = self.partitions.get_mut(&key) else { return };
        if partition.remove(id, fingerprint) {
            self.len -= 1;
        }
        if partition.nodes.is_empty() {
            self.partitions.remove(&key);
        }
    }
}
