// SPDX-License-Identifier: Apache-2.0
//! Nested objects, as in lists of lists (nesting levels in Dudka, Peringer and Vojnar, 2013).
//!
//! A nested object represents one private copy for each node of its owner, and may own others.

use std::collections::{BTreeMap, BTreeSet};

use crate::list_abstraction::{DataTolerance, Folding};
use crate::memory_graph::{Cell, End, Graph, Object, ObjectId, ObjectKind, Pointer, Value};
use crate::range::Range;
use crate::summary_nodes::{ValueSet, hull};

impl Graph {
    /// The `owner` that objects private to `id` must have: `id` itself if it is a segment or a
    /// nested object, and otherwise `None`.
    fn owner_of_parts(&self, id: ObjectId) -> Option<ObjectId> {
        let object = self.object(id);
        (object.is_segment() || object.owner.is_some()).then_some(id)
    }

    /// The transitively nested objects, owners first.
    pub(crate) fn parts(&self, owner: ObjectId) -> Vec<ObjectId> {
        let mut found = vec![owner];
        let mut at = 0;
        while let Some(&owner) = found.get(at) {
            found.extend(
                self.objects
                    .iter()
                    .filter(|(_, object)| object.owner == Some(owner))
                    .map(|(&id, _)| id),
            );
            at += 1;
        }
        found.split_off(1)
    }

    /// Gives `node`, which is being split off `segment`, its own copies of the segment's nested
    /// objects. Returns the ids of the copies.
    pub(crate) fn copy_parts(&mut self, segment: ObjectId, node: &mut Object) -> Vec<ObjectId> {
        let parts = self.parts(segment);
        if parts.is_empty() {
            return Vec::new();
        }
        let mut copies: BTreeMap<ObjectId, ObjectId> = BTreeMap::new();
        for &id in &parts {
            let owner = self.object(id).owner.and_then(|owner| copies.get(&owner).copied());
            let owner = owner.and_then(|owner| self.owner_of_parts(owner));
            let each = self.object(id).is_segment() || owner.is_some();
            let copy = Object { owner, ..self.fresh_copy(id, each) };
            copies.insert(id, self.allocate(copy));
        }
        let redirect = |object: &mut Object| {
            let change = |value: Value| match value {
                Value::Pointer(pointer) => {
                    let object = copies.get(&pointer.object).copied().unwrap_or(pointer.object);
                    Value::Pointer(Pointer { object, ..pointer })
                }
                Value::Int(_) | Value::Unknown(_) | Value::Address(_) => value,
            };
            object.cells.values_mut().for_each(|cell| cell.value = change(cell.value));
            object.value_sets.values_mut().for_each(|value_set| value_set.change(change));
        };
        redirect(node);
        for &copy in copies.values() {
            redirect(self.object_mut(copy));
        }
        copies.into_values().collect()
    }
}

/// While two list neighbours are folded, joins the objects that only they point to into nested
/// objects, of which each node of the segment has its own copy.
pub(crate) struct NestedJoin<'a> {
    folding: &'a Folding<'a>,
    numbers: DataTolerance,
    /// The correspondence between the two sub-heaps.
    pairs: BTreeMap<ObjectId, ObjectId>,
    /// The objects already absorbed into the segment.
    taken: BTreeSet<ObjectId>,
    neighbours: [ObjectId; 2],
    parts: Vec<Part>,
}

/// A new nested object.
struct Part {
    id: ObjectId,
    object: Object,
    /// The per-node data of the nested object, as offset, size and interval of each field.
    own: Vec<(u64, u64, Range)>,
}

impl<'a> NestedJoin<'a> {
    pub(crate) fn new(
        folding: &'a Folding<'a>,
        numbers: DataTolerance,
        neighbours: [ObjectId; 2],
    ) -> Self {
        Self {
            folding,
            numbers,
            pairs: Default::default(),
            taken: neighbours.into(),
            neighbours,
            parts: Default::default(),
        }
    }

    /// Joins `pointers`, which lead from `owners` to private sub-heaps of the same shape, into a
    /// pointer to a nested object. On failure, returns `None` and undoes all changes.
    pub(crate) fn pointer(
        &mut self,
        owners: [ObjectId; 2],
        pointers: [Pointer; 2],
    ) -> Option<Pointer> {
        let before = (self.pairs.clone(), self.taken.clone(), self.parts.len());
        let joined = self.joined(owners, pointers);
        if joined.is_none() {
            (self.pairs, self.taken) = (before.0, before.1);
            self.parts.truncate(before.2);
        }
        joined
    }

    fn joined(&mut self, owners: [ObjectId; 2], pointers: [Pointer; 2]) -> Option<Pointer> {
        let [one, other] = pointers;
        let objects = [one.object, other.object];
        if (0..2).all(|side| self.is_own(side, pointers[side])) {
            return (one.offset == other.offset).then_some(Pointer { end: End::Own, ..one });
        }
        match self.pairs.get(&one.object) {
            Some(known) if *known != other.object => return None,
            Some(_) => {}
            None => {
                let free = one.object != other.object
                    && objects.into_iter().all(|id| !self.taken.contains(&id))
                    && (0..2).all(|side| self.is_private_to(objects[side], owners[side]));
                if !free {
                    return None;
                }
                self.pairs.insert(one.object, other.object);
                self.taken.extend(objects);
                let part = self.part(owners[0], objects)?;
                self.parts.push(part);
            }
        }
        let is_segment = objects.map(|id| self.folding.graph.object(id).is_segment());
        let end = match is_segment {
            // A single object matches either end.
            [false, true] => other.end,
            [true, false] => one.end,
            _ if one.end == other.end => one.end,
            _ => return None,
        };
        (one.offset == other.offset).then_some(Pointer { end, ..one })
    }

    /// Whether `pointer`, found in neighbour `side` (0 or 1), points back to the list node to which
    /// it belongs.
    fn is_own(&self, side: usize, pointer: Pointer) -> bool {
        let is_segment = self.folding.graph.object(pointer.object).is_segment();
        pointer.object == self.neighbours[side] && (pointer.end == End::Own || !is_segment)
    }

    /// Joins two value sets. Unmatched pointers to shared objects are allowed only if `others`.
    pub(crate) fn value_set(
        &mut self,
        owners: [ObjectId; 2],
        value_sets: [ValueSet; 2],
        others: bool,
    ) -> Option<ValueSet> {
        let [one, other] = value_sets;
        let is_same = one.numbers == other.numbers
            && one.addresses == other.addresses
            && one.pointers.len() == other.pointers.len();
        if one.bytes != other.bytes || (self.numbers == DataTolerance::Alike && !is_same) {
            return None;
        }
        let numbers = hull(one.numbers, other.numbers);
        let addresses = &one.addresses | &other.addresses;
        let mut left: Vec<Pointer> = one.pointers.into_iter().collect();
        let mut pointers = BTreeSet::new();
        for pointer in other.pointers {
            let joined = (0..left.len()).find_map(|at| {
                let both = [left[at], pointer];
                let joined =
                    if both[0] == both[1] { Some(pointer) } else { self.pointer(owners, both) };
                Some((at, joined?))
            });
            match joined {
                Some((at, joined)) => {
                    left.remove(at);
                    pointers.insert(joined);
                }
                None if self.numbers == DataTolerance::Alike => return None,
                None => _ = pointers.insert(self.alone(owners, 1, pointer, others)?),
            }
        }
        for pointer in left {
            pointers.insert(self.alone(owners, 0, pointer, others)?);
        }
        Some(ValueSet { bytes: one.bytes, numbers, pointers, addresses })
    }

    /// Adopts a pointer that only one side has, nesting its target if that is private.
    fn alone(
        &mut self,
        owners: [ObjectId; 2],
        side: usize,
        pointer: Pointer,
        others: bool,
    ) -> Option<Pointer> {
        let id = pointer.object;
        let object = self.folding.graph.object(id);
        if self.is_own(side, pointer) {
            return Some(Pointer { object: self.neighbours[0], end: End::Own, ..pointer });
        }
        if self.taken.contains(&id) {
            return None;
        }
        // Sharing the owner's allocation site suggests a tree.
        let is_tree = object.site == self.folding.graph.object(owners[side]).site;
        if is_tree || !self.is_private_to(id, owners[side]) {
            return (others && object.owner.is_none()).then_some(pointer);
        }
        self.taken.insert(id);
        let mut object = Object { owner: Some(owners[0]), ..object.clone() };
        for cell in object.cells.values_mut() {
            if let Value::Pointer(pointer) = &mut cell.value
                && self.is_own(side, *pointer)
            {
                *pointer = Pointer { object: self.neighbours[0], end: End::Own, ..*pointer };
            }
        }
        self.parts.push(Part { id, object, own: Vec::new() });
        Some(pointer)
    }

    /// Whether `id` is a live heap object or segment that only `owner` and `id` itself point to,
    /// and that the nodes of `owner` do not share.
    fn is_private_to(&self, id: ObjectId, owner: ObjectId) -> bool {
        let graph = self.folding.graph;
        let object = graph.object(id);
        let alone = self
            .folding
            .references
            .get(&id)
            .into_iter()
            .flatten()
            .all(|r| r.from.0 == owner || r.from.0 == id);
        id != owner
            && alone
            && matches!(id, ObjectId::Heap(_))
            && !self.folding.named.contains(&id)
            && matches!(object.kind, ObjectKind::Single | ObjectKind::Segment(_))
            && object.owner == graph.owner_of_parts(owner)
    }

    /// Joins the objects `ids` into one nested object of `owner`. `None` if their sizes, allocation
    /// sites or contents do not match.
    fn part(&mut self, owner: ObjectId, ids: [ObjectId; 2]) -> Option<Part> {
        let graph = self.folding.graph;
        let [mut one, mut other] = ids.map(|id| graph.object(id).clone());
        let is_same = one.size == other.size && one.site == other.site;
        if !is_same || !one.value_sets.is_empty() || !other.value_sets.is_empty() {
            return None;
        }
        let link = match (one.kind, other.kind) {
            (ObjectKind::Single, ObjectKind::Single) => None,
            (ObjectKind::Segment(link), ObjectKind::Segment(other)) if link == other => Some(link),
            (ObjectKind::Segment(link), ObjectKind::Single)
            | (ObjectKind::Single, ObjectKind::Segment(link))
                if self.numbers != DataTolerance::Alike =>
            {
                Some(link)
            }
            (_, _) => return None,
        };
        let any = self.numbers == DataTolerance::Any;
        let language =
            one.language.take().filter(|language| other.language.as_ref() == Some(language));
        if language.is_none()
            && !any
            && (graph.object(ids[0]).language.is_some() || other.language.is_some())
        {
            return None;
        }
        one.fill_zeros(&other);
        other.fill_zeros(&one);
        let kind = link.map_or(ObjectKind::Single, ObjectKind::Segment);
        let mut object =
            Object { kind, owner: Some(owner), language, ..Object::new(one.size, one.site) };
        let mut own = Vec::new();
        let offsets: BTreeSet<u64> = one.cells.keys().chain(other.cells.keys()).copied().collect();
        for offset in offsets {
            let bytes = one.cells.get(&offset).or(other.cells.get(&offset))?.bytes;
            let is_link = link.is_some_and(|link| link.offsets().any(|at| at == offset));
            match (one.load(offset, bytes), other.load(offset, bytes)) {
                (Some(one), Some(other)) if one == other && !one.each => {
                    object.cells.insert(offset, one);
                }
                (
                    Some(Cell { value: Value::Pointer(one), .. }),
                    Some(Cell { value: Value::Pointer(other), .. }),
                ) => {
                    let value = Value::Pointer(self.pointer(ids, [one, other])?);
                    object.cells.insert(offset, Cell { bytes, value, each: false });
                }
                (Some(one), Some(other)) if !is_link => {
                    let [one, other] = [graph.numbers(one.value)?, graph.numbers(other.value)?];
                    if !any && one != other {
                        return None;
                    }
                    own.push((offset, bytes, one.hull(&other)));
                }
                // The field is unconstrained in one of them.
                (_, _) if any && !is_link => {}
                (_, _) => return None,
            }
        }
        object.zeros = one.common_zeros(&other);
        if !any && (object.zeros != one.zeros || object.zeros != other.zeros) {
            return None;
        }
        Some(Part { id: ids[0], object, own })
    }

    /// The changes to apply to the graph.
    pub(crate) fn finish(self) -> Parts {
        Parts { parts: self.parts, gone: self.pairs.into_values().collect() }
    }
}

/// The nested objects of a new segment, and the objects they replace.
pub(crate) struct Parts {
    parts: Vec<Part>,
    gone: Vec<ObjectId>,
}

impl Parts {
    pub(crate) fn apply(self, graph: &mut Graph) {
        for Part { id, mut object, own } in self.parts {
            for (offset, bytes, range) in own {
                let value = graph.unknown(range);
                object
                    .store(offset, Cell { bytes, value, each: matches!(value, Value::Unknown(_)) });
            }
            *graph.object_mut(id) = object;
        }
        for id in self.gone {
            graph.objects.remove(&id);
        }
    }
}
