// SPDX-License-Identifier: Apache-2.0
//! The writes of a store layer: a persistent map from offsets to terms.
//!
//! A big-endian Patricia tree (Okasaki and Gill, 1998) with cached hashes. Its shape depends only
//! on the entries, so layers can be hash-consed. Insertion copies one path, and comparison skips
//! shared subtrees.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use rustc_hash::FxHasher;

use super::ids::TermId;

struct Node {
    hash: u64,
    len: usize,
    /// The union of the attributes of all values.
    attributes: Attributes,
    kind: NodeKind,
}

/// Structural equality, which ignores the cached `attributes`. `Arc` compares addresses first, so
/// shared subtrees are not visited.
impl PartialEq for Node {
    fn eq(&self, other: &Self) -> bool {
        self.hash == other.hash && self.kind == other.kind
    }
}

impl Eq for Node {}

#[derive(PartialEq, Eq)]
enum NodeKind {
    Leaf {
        key: u128,
        value: TermId,
    },
    /// The keys agree above `bit`, which selects the subtree.
    Branch {
        bit: u32,
        parts: [Arc<Node>; 2],
        /// The common key bits above `bit`, shifted down.
        prefix: u128,
    },
}

/// Term attributes, cached per subtree so that a new layer need not scan its values.
#[derive(Copy, Clone, Default)]
pub(super) struct Attributes {
    /// An instance of a bounded symbol occurs.
    pub(super) has_bounded: bool,
    /// A floating-point operation occurs.
    pub(super) has_float: bool,
    /// An if-then-else occurs.
    pub(super) has_ite: bool,
}

impl Attributes {
    fn or(self, other: Attributes) -> Attributes {
        Attributes {
            has_bounded: self.has_bounded || other.has_bounded,
            has_float: self.has_float || other.has_float,
            has_ite: self.has_ite || other.has_ite,
        }
    }
}

/// The bits of a key above `bit`.
fn above(key: u128, bit: u32) -> u128 {
    key.checked_shr(bit + 1).unwrap_or(0)
}

fn side(key: u128, bit: u32) -> usize {
    usize::from(key >> bit & 1 == 1)
}

impl Node {
    fn leaf(key: u128, value: TermId, attributes: Attributes) -> Arc<Node> {
        let mut hasher = FxHasher::default();
        (key, value).hash(&mut hasher);
        Arc::new(Node {
            hash: hasher.finish(),
            len: 1,
            attributes,
            kind: NodeKind::Leaf { key, value },
        })
    }

    fn branch(bit: u32, prefix: u128, parts: [Arc<Node>; 2]) -> Arc<Node> {
        let mut hasher = FxHasher::default();
        (bit, parts[0].hash, parts[1].hash).hash(&mut hasher);
        let len = parts[0].len + parts[1].len;
        let attributes = parts[0].attributes.or(parts[1].attributes);
        Arc::new(Node {
            hash: hasher.finish(),
            len,
            attributes,
            kind: NodeKind::Branch { bit, parts, prefix },
        })
    }

    /// A key with the prefix of this subtree.
    fn some_key(&self) -> u128 {
        match self.kind {
            NodeKind::Leaf { key, .. } => key,
            NodeKind::Branch { bit, prefix, .. } => prefix.checked_shl(bit + 1).unwrap_or(0),
        }
    }

    /// The branching bit plus one; 0 for a leaf.
    fn height(&self) -> u32 {
        match self.kind {
            NodeKind::Leaf { .. } => 0,
            NodeKind::Branch { bit, .. } => bit + 1,
        }
    }

    fn get(&self, wanted: u128) -> Option<TermId> {
        let mut node = self;
        loop {
            match node.kind {
                NodeKind::Leaf { key, value } => return (key == wanted).then_some(value),
                NodeKind::Branch { bit, ref parts, prefix } => {
                    if above(wanted, bit) != prefix {
                        return None;
                    }
                    node = &parts[side(wanted, bit)];
                }
            }
        }
    }
}

/// Joins two subtrees with different prefixes.
fn join(a: Arc<Node>, b: Arc<Node>) -> Arc<Node> {
    let (x, y) = (a.some_key(), b.some_key());
    let bit = 127 - (x ^ y).leading_zeros();
    let parts = if side(x, bit) == 0 { [a, b] } else { [b, a] };
    Node::branch(bit, above(x, bit), parts)
}

fn insert(node: &Arc<Node>, key: u128, value: TermId, attributes: Attributes) -> Arc<Node> {
    match node.kind {
        NodeKind::Leaf { key: own, value: old } if own == key => {
            if old == value {
                Arc::clone(node)
            } else {
                Node::leaf(key, value, attributes)
            }
        }
        NodeKind::Branch { bit, ref parts, prefix } if above(key, bit) == prefix => {
            let i = side(key, bit);
            let part = insert(&parts[i], key, value, attributes);
            if Arc::ptr_eq(&part, &parts[i]) {
                return Arc::clone(node);
            }
            let other = Arc::clone(&parts[1 - i]);
            Node::branch(bit, prefix, if i == 0 { [part, other] } else { [other, part] })
        }
        NodeKind::Leaf { .. } | NodeKind::Branch { .. } => {
            join(Arc::clone(node), Node::leaf(key, value, attributes))
        }
    }
}

/// An offset at which two maps differ, with both values.
pub(super) type Difference = (u128, Option<TermId>, Option<TermId>);

fn only(node: &Arc<Node>, mine: bool, out: &mut Vec<Difference>) {
    Writes(Arc::clone(node)).for_each(|key, value| {
        out.push(if mine { (key, Some(value), None) } else { (key, None, Some(value)) });
    });
}

fn diff(a: &Arc<Node>, b: &Arc<Node>, out: &mut Vec<Difference>) {
    if a == b {
        return;
    }
    match (&a.kind, &b.kind) {
        (&NodeKind::Leaf { key, value }, &NodeKind::Leaf { key: other, value: theirs })
            if key == other =>
        {
            out.push((key, Some(value), Some(theirs)));
        }
        (
            NodeKind::Branch { bit, parts, prefix },
            NodeKind::Branch { bit: b, parts: theirs, prefix: p },
        ) if bit == b && prefix == p => {
            diff(&parts[0], &theirs[0], out);
            diff(&parts[1], &theirs[1], out);
        }
        (&NodeKind::Branch { bit, ref parts, prefix }, _)
            if b.height() < a.height() && above(b.some_key(), bit) == prefix =>
        {
            let i = side(b.some_key(), bit);
            diff(&parts[i], b, out);
            only(&parts[1 - i], true, out);
        }
        (_, &NodeKind::Branch { bit, ref parts, prefix })
            if a.height() < b.height() && above(a.some_key(), bit) == prefix =>
        {
            let i = side(a.some_key(), bit);
            diff(a, &parts[i], out);
            only(&parts[1 - i], false, out);
        }

        _ => {
            only(b, false, out);
            only(a, true, out);
        }
    }
}

/// Offsets and the terms written there; never empty.
#[derive(Clone, PartialEq, Eq)]
pub struct Writes(Arc<Node>);

impl Writes {
    /// One write.
    pub(super) fn one(offset: u128, value: TermId, attributes: Attributes) -> Self {
        Writes(Node::leaf(offset, value, attributes))
    }

    /// Inserts a write, replacing any earlier one at its offset.
    pub(super) fn with(&self, offset: u128, value: TermId, attributes: Attributes) -> Self {
        Writes(insert(&self.0, offset, value, attributes))
    }

    /// The union of the attributes of all values.
    pub(super) fn attributes(&self) -> Attributes {
        self.0.attributes
    }

    /// The number of offsets.
    pub(super) fn len(&self) -> usize {
        self.0.len
    }

    /// The term written at an offset.
    pub(crate) fn get(&self, offset: u128) -> Option<TermId> {
        self.0.get(offset)
    }

    /// Calls `f` for each write, in ascending order of the offsets.
    pub fn for_each(&self, mut f: impl FnMut(u128, TermId)) {
        let mut stack = vec![&self.0];
        while let Some(node) = stack.pop() {
            match node.kind {
                NodeKind::Leaf { key, value } => f(key, value),
                NodeKind::Branch { ref parts, .. } => stack.extend([&parts[1], &parts[0]]),
            }
        }
    }

    /// The writes in ascending order of the offsets.
    pub fn to_vec(&self) -> Vec<(u128, TermId)> {
        let mut all = Vec::with_capacity(self.len());
        self.for_each(|key, value| all.push((key, value)));
        all
    }

    /// The differences between two maps, by ascending offset.
    pub(super) fn differences(&self, other: &Writes) -> Vec<Difference> {
        let mut out = Vec::new();
        diff(&self.0, &other.0, &mut out);
        out.sort_unstable();
        out
    }
}

impl Hash for Writes {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.hash.hash(state);
    }
}

impl fmt::Debug for Writes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.to_vec()).finish()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn writes_agree_with_btreemap() {
        use rand::{RngExt, SeedableRng};
        let mut rng = rand_pcg::Pcg32::seed_from_u64(7);
        let mut next = move |bound: u64| rng.random_range(0..bound);
        let mut versions = vec![(
            Writes::one(5, TermId(1), Attributes::default()),
            BTreeMap::from([(5u128, TermId(1))]),
        )];
        for _ in 0..3000 {
            let (writes, model) = versions[next(versions.len() as u64) as usize].clone();
            let small = u128::from(next(40));
            let key = [small, small << 60, u128::MAX - small, small << 120][next(4) as usize];
            let value = TermId(next(3) as u32);
            let writes = writes.with(key, value, Attributes::default());
            let mut model = model;
            model.insert(key, value);
            assert_eq!(writes.to_vec(), model.iter().map(|(&k, &v)| (k, v)).collect::<Vec<_>>());
            assert_eq!(writes.len(), model.len());
            let probe = [small, small << 60, u128::MAX - small, small << 120][next(4) as usize];
            assert_eq!(writes.get(probe), model.get(&probe).copied());
            let (other, other_model) = &versions[next(versions.len() as u64) as usize];
            let keys: std::collections::BTreeSet<u128> =
                model.keys().chain(other_model.keys()).copied().collect();
            let expected: Vec<Difference> = keys
                .into_iter()
                .map(|k| (k, model.get(&k).copied(), other_model.get(&k).copied()))
                .filter(|(_, x, y)| x != y)
                .collect();
            assert_eq!(writes.differences(other), expected);
            assert_eq!(writes == *other, model == *other_model);
            // The same entries in another order are the same node.
            let mut rebuilt: Option<Writes> = None;
            for (&k, &v) in model.iter().rev() {
                rebuilt = Some(match rebuilt {
                    None => Writes::one(k, v, Attributes::default()),
                    Some(w) => w.with(k, v, Attributes::default()),
                });
            }
            assert!(rebuilt == Some(writes.clone()));
            if versions.len() < 30 {
                versions.push((writes, model));
            } else {
                versions[next(30) as usize] = (writes, model);
            }
        }
    }
}
