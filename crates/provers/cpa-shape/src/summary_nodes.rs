// SPDX-License-Identifier: Apache-2.0
//! Summary nodes, for heaps that are not lists, such as trees.
//!
//! Objects that no variable points to are merged by size and allocation site (Chase, Wegman and
//! Zadeck, 1990), keeping a value set per field. Loading a pointer to a summary node materialises a
//! member (Sagiv, Reps and Wilhelm, 2002). There are no instrumentation predicates.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;

use cfa::EdgeId;

use crate::memory_graph::{
    Address, Cell, End, Graph, Object, ObjectId, ObjectKind, Pointer, Value, target,
};
use crate::range::Range;

/// The possible values of a field: an interval, and sets of pointers and addresses.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct ValueSet {
    pub(crate) bytes: u64,
    pub(crate) numbers: Option<Range>,
    pub(crate) pointers: BTreeSet<Pointer>,
    pub(crate) addresses: BTreeSet<Address>,
}

impl ValueSet {
    fn empty(bytes: u64) -> Self {
        Self { bytes, numbers: None, pointers: BTreeSet::new(), addresses: BTreeSet::new() }
    }

    /// The pointers and addresses in the set, without the plain numbers.
    fn references(&self) -> impl Iterator<Item = Value> {
        let pointers = self.pointers.iter().copied().map(Value::Pointer);
        pointers.chain(self.addresses.iter().copied().map(Value::Address))
    }

    /// A value set that includes both `self` and `other`.
    pub(crate) fn or(mut self, other: ValueSet) -> ValueSet {
        self.numbers = hull(self.numbers, other.numbers);
        self.pointers.extend(other.pointers);
        self.addresses.extend(other.addresses);
        self
    }

    /// Whether the set allows every bit pattern of its field, and so gives no information.
    pub(crate) fn is_top(&self) -> bool {
        self.numbers.as_ref().is_some_and(|numbers| numbers.is_any(self.bytes))
    }

    /// Applies `change` to each pointer in the set, and drops the results that are not pointers.
    pub(crate) fn change(&mut self, mut change: impl FnMut(Value) -> Value) {
        let pointers = self.pointers.iter().map(|&pointer| change(Value::Pointer(pointer)));
        self.pointers = pointers
            .filter_map(|value| if let Value::Pointer(to) = value { Some(to) } else { None })
            .collect();
    }
}

/// The join, with `None` as bottom.
pub(crate) fn hull(one: Option<Range>, other: Option<Range>) -> Option<Range> {
    match (one, other) {
        (Some(one), Some(other)) => Some(one.hull(&other)),
        (one, other) => one.or(other),
    }
}

impl fmt::Display for ValueSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let pointers = self.references().map(|value| value.to_string());
        let numbers = self.numbers.iter().map(Range::to_string);
        f.write_str(&pointers.chain(numbers).collect::<Vec<_>>().join(" or "))
    }
}

impl Graph {
    /// The values of a field over all nodes of an object; `None` if unconstrained.
    pub(crate) fn value_set(&self, id: ObjectId, offset: u64, bytes: u64) -> Option<ValueSet> {
        let mut value_set = self.outer_value_set(id, offset, bytes)?;
        if let ObjectKind::Segment(link) = self.object(id).kind {
            // Add the inner links.
            let inner = |(at, to): (u64, i64), end| {
                (at == offset).then_some(Pointer { object: id, end, offset: to })
            };
            value_set.pointers.extend(inner(link.next, End::First));
            value_set.pointers.extend(link.prev.and_then(|prev| inner(prev, End::Last)));
        }
        Some(value_set)
    }

    /// Like [`Self::value_set`], without the inner links of a segment.
    pub(crate) fn outer_value_set(
        &self,
        id: ObjectId,
        offset: u64,
        bytes: u64,
    ) -> Option<ValueSet> {
        let object = self.object(id);
        if let Some(value_set) = object.value_sets.get(&offset) {
            return (value_set.bytes == bytes).then(|| value_set.clone());
        }
        let mut value_set = ValueSet::empty(bytes);
        match object.load(offset, bytes)?.value {
            Value::Int(value) => value_set.numbers = Some(Range::point(value)),
            Value::Unknown(symbol) => value_set.numbers = Some(self.range(symbol).clone()),
            Value::Pointer(pointer) => _ = value_set.pointers.insert(pointer),
            Value::Address(address) => _ = value_set.addresses.insert(address),
        }
        Some(value_set)
    }

    /// Merges objects that no variable points to into existing summary nodes, and into new ones if
    /// there are more than `limit` heap objects.
    pub(crate) fn summarise(&mut self, limit: usize) {
        let named: BTreeSet<ObjectId> = self.vars.values().filter_map(target).collect();
        // Nested objects and their owners are exempt.
        let owners: BTreeSet<ObjectId> =
            self.objects.values().filter_map(|object| object.owner).collect();
        let stays = |id: &ObjectId| owners.contains(id) || self.object(*id).owner.is_some();
        let mut groups: BTreeMap<(u64, Option<EdgeId>), Vec<ObjectId>> = BTreeMap::new();
        let mut count = 0;
        for (&id, object) in &self.objects {
            if matches!(id, ObjectId::Heap(_)) {
                count += 1;
                if !named.contains(&id) && !stays(&id) && object.kind != ObjectKind::Dead {
                    groups.entry((object.size, object.site)).or_default().push(id);
                }
            }
        }
        for ((size, site), members) in groups {
            let summary =
                members.iter().copied().find(|id| self.object(*id).kind == ObjectKind::Summary);
            if members.len() > 1 && (summary.is_some() || count > limit) {
                self.join(size, site, &members);
            }
        }
    }

    /// Replaces the members by one summary node.
    fn join(&mut self, size: u64, site: Option<EdgeId>, members: &[ObjectId]) {
        let Some((first, others)) = members.split_first() else { return };
        let mut widths: BTreeMap<u64, u64> = BTreeMap::new();
        for object in members.iter().map(|id| self.object(*id)) {
            widths.extend(object.cells.iter().map(|(&offset, cell)| (offset, cell.bytes)));
            widths.extend(
                object.value_sets.iter().map(|(&offset, value_set)| (offset, value_set.bytes)),
            );
        }
        let mut summary = Object { kind: ObjectKind::Summary, ..Object::new(size, site) };
        for (offset, bytes) in widths {
            let of_first = self.value_set(*first, offset, bytes);
            let value_set = others.iter().try_fold(of_first, |all, id| {
                Some(Some(all?.or(self.value_set(*id, offset, bytes)?)))
            });
            // Of overlapping fields only the first is kept.
            if let Some(value_set) = value_set.flatten()
                && summary.is_free(offset, bytes)
            {
                summary.value_sets.insert(offset, value_set);
            }
        }
        summary.zeros = self.object(*first).zeros.clone();
        for id in others {
            summary.zeros = summary.common_zeros(self.object(*id));
        }
        let summary = self.allocate(summary);
        self.replace(|value| match value {
            Value::Pointer(pointer) if members.contains(&pointer.object) => {
                Value::Pointer(Pointer { object: summary, end: End::First, ..pointer })
            }
            Value::Pointer(_) | Value::Int(_) | Value::Unknown(_) | Value::Address(_) => value,
        });
        self.objects.retain(|id, _| !members.contains(id));
    }

    /// Materialises a member of a summary node. Every pointer to the summary may now alias it.
    pub(crate) fn materialise_member(&mut self, summary: ObjectId) -> ObjectId {
        let template = self.object(summary).clone();
        let node = self.allocate(Object { kind: ObjectKind::Single, ..template });
        let to_node = |pointer: &Pointer| Pointer { object: node, ..*pointer };
        for object in self.objects.values_mut() {
            let points = |pointer: &Pointer| pointer.object == summary;
            let in_cells = object.cells.values().any(|cell| target(&cell.value) == Some(summary));
            if !in_cells
                && !object
                    .value_sets
                    .values()
                    .any(|value_set| value_set.pointers.iter().any(points))
            {
                continue;
            }
            let object = Rc::make_mut(object);
            for value_set in object.value_sets.values_mut() {
                let more: Vec<Pointer> = value_set
                    .pointers
                    .iter()
                    .filter(|pointer| points(pointer))
                    .map(to_node)
                    .collect();
                value_set.pointers.extend(more);
            }
            let value_sets = &mut object.value_sets;
            object.cells.retain(|&offset, cell| match cell.value {
                Value::Pointer(pointer) if pointer.object == summary => {
                    let pointers = BTreeSet::from([pointer, to_node(&pointer)]);
                    value_sets.insert(offset, ValueSet { pointers, ..ValueSet::empty(cell.bytes) });
                    false
                }
                Value::Pointer(_) | Value::Int(_) | Value::Unknown(_) | Value::Address(_) => true,
            });
        }
        // Value sets without pointers become symbols.
        let value_sets = std::mem::take(&mut self.object_mut(node).value_sets);
        for (offset, value_set) in value_sets {
            match value_set {
                ValueSet { bytes, numbers: Some(range), pointers, addresses }
                    if pointers.is_empty() && addresses.is_empty() =>
                {
                    let value = self.unknown(range);
                    self.object_mut(node).cells.insert(offset, Cell { bytes, value, each: false });
                }
                value_set => _ = self.object_mut(node).value_sets.insert(offset, value_set),
            }
        }
        node
    }

    /// Splits on the value set of a field, giving it a definite value in each graph.
    pub(crate) fn focus(self, id: ObjectId, offset: u64, bytes: u64) -> Vec<Graph> {
        let there = self.objects.get(&id).and_then(|object| object.value_sets.get(&offset));
        let Some(value_set) = there.filter(|value_set| value_set.bytes == bytes).cloned() else {
            return vec![self];
        };
        let values: Vec<Result<Value, Range>> =
            value_set.references().map(Ok).chain(value_set.numbers.clone().map(Err)).collect();
        let decide = |value: Result<Value, Range>| {
            let mut graph = self.clone();
            let value = value.unwrap_or_else(|range| graph.unknown(range));
            graph.object_mut(id).store(offset, Cell { bytes, value, each: false });
            graph
        };
        values.into_iter().map(decide).collect()
    }
}
