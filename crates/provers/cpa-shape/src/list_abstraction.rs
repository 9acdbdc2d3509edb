// SPDX-License-Identifier: Apache-2.0
//! List abstraction: folds adjacent nodes into segments (Dudka, Peringer and Vojnar, 2013).
//!
//! Two neighbours are folded if no variable points to them, only their links point to where they
//! meet, and they agree in size, allocation site and data. The last two conditions are relaxed as
//! the graph grows.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::content_language::Language;
use crate::memory_graph::{
    Cell, End, Graph, Link, Object, ObjectId, ObjectKind, Pointer, Value, target,
};
use crate::nested_objects::{NestedJoin, Parts};

/// A pointer to an object, recorded with the field in which the pointer is stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Reference {
    /// The source object and offset.
    pub(crate) from: (ObjectId, u64),
    end: End,
}

/// How much the data of list nodes may differ for them to be folded into one segment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum DataTolerance {
    /// The data of folded nodes may differ only as far as an existing content language allows.
    Alike,
    /// The data of folded nodes may differ, up to a bounded number of letters in the content
    /// language.
    Letters,
    /// The data of folded nodes may differ arbitrarily.
    Any,
}

/// Thresholds for list abstraction.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Limits {
    /// Above this many objects, nodes with different data are folded into a content language.
    pub(crate) max_exact: usize,
    /// Above this many objects, data and then allocation sites may differ arbitrarily.
    pub(crate) objects: usize,
    /// The maximum alphabet size; larger alphabets are joined into one letter.
    pub(crate) kinds: usize,
    /// Whether content languages keep the order of letters.
    pub(crate) order: bool,
}

/// The differences that one folding pass tolerates.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Tolerance {
    numbers: DataTolerance,
    /// Whether allocation sites may differ.
    sites: bool,
}

impl Graph {
    /// Folds neighbouring list nodes into segments, tolerating ever greater differences between
    /// them, until the number of heap objects is within `limits` or no tolerance is left.
    pub(crate) fn fold(&mut self, limits: Limits) {
        let passes = [
            (0, DataTolerance::Alike, false),
            (limits.max_exact, DataTolerance::Letters, false),
            (limits.objects, DataTolerance::Any, false),
            (limits.objects, DataTolerance::Alike, true),
            (limits.objects, DataTolerance::Any, true),
        ];
        for (limit, numbers, sites) in passes {
            let heap = self.objects.keys().filter(|id| matches!(id, ObjectId::Heap(_))).count();
            if heap <= limit {
                return;
            }
            while self.fold_one(Tolerance { numbers, sites }, limits) {}
        }
    }

    fn fold_one(&mut self, differ: Tolerance, limits: Limits) -> bool {
        let Some(Folded { ids: [first, second], segment, language, parts }) =
            Folding::new(self, differ, limits).find()
        else {
            return false;
        };
        // Pointers to the outer ends of the pair become pointers to the ends of the segment.
        let second_end = self.last(second);
        let halves = [first, second].map(|id| Rc::clone(&self.objects[&id]));
        *self.object_mut(first) = segment;
        parts.apply(self);
        self.objects.remove(&second);
        self.redirect(second, second_end, first, End::Last);
        self.redirect(second, End::Own, first, End::Own);
        self.set_language(first, language);
        self.join_constraints(first, [&halves[0], &halves[1]]);
        true
    }

    /// The `End` with which a pointer refers to the last node of the object `id`: `Last` for a
    /// segment, and `First` otherwise.
    fn last(&self, id: ObjectId) -> End {
        match self.object(id).kind {
            ObjectKind::Segment(_) => End::Last,
            ObjectKind::Single | ObjectKind::Dead | ObjectKind::Summary => End::First,
        }
    }
}

/// The search for two neighbouring list nodes or segments that can be folded into one segment.
pub(crate) struct Folding<'a> {
    pub(crate) graph: &'a Graph,
    differ: Tolerance,
    limits: Limits,
    /// The objects that variables point to.
    pub(crate) named: BTreeSet<ObjectId>,
    /// The incoming pointers of each object.
    pub(crate) references: BTreeMap<ObjectId, Vec<Reference>>,
    /// Search keys: values of variables that occur in disequalities.
    keys: Vec<Value>,
}

/// Two neighbouring list nodes or segments, and the segment that replaces them.
struct Folded {
    ids: [ObjectId; 2],
    /// The list segment that replaces the two neighbours, without the per-node data, which is in
    /// `language`.
    segment: Object,
    language: Language,
    parts: Parts,
}

impl<'a> Folding<'a> {
    fn new(graph: &'a Graph, differ: Tolerance, limits: Limits) -> Self {
        let mut references: BTreeMap<ObjectId, Vec<Reference>> = BTreeMap::new();
        for (&id, object) in &graph.objects {
            let of_cells = object.cells.iter().filter_map(|(&offset, cell)| match cell.value {
                Value::Pointer(pointer) => Some((offset, pointer)),
                Value::Int(_) | Value::Unknown(_) | Value::Address(_) => None,
            });
            let of_value_sets = object.value_sets.iter().flat_map(|(&offset, value_set)| {
                value_set.pointers.iter().map(move |&to| (offset, to))
            });
            for (offset, Pointer { object, end, .. }) in of_cells.chain(of_value_sets) {
                references.entry(object).or_default().push(Reference { from: (id, offset), end });
            }
        }
        let sought = |value: &Value| {
            graph
                .unequal
                .iter()
                .any(|&(one, other)| [one, other].map(Value::Unknown).contains(value))
        };
        let keys: BTreeSet<Value> = graph.vars.values().copied().filter(sought).collect();
        let named = graph.vars.values().filter_map(target).collect();
        Self { graph, differ, limits, named, references, keys: keys.into_iter().collect() }
    }

    fn object(&self, id: ObjectId) -> &Object {
        self.graph.object(id)
    }

    fn foldable(&self, id: ObjectId) -> bool {
        let object = self.object(id);
        let folds = matches!(object.kind, ObjectKind::Single | ObjectKind::Segment(_))
            && object.owner.is_none();
        matches!(id, ObjectId::Heap(_)) && !self.named.contains(&id) && folds
    }

    fn find(&self) -> Option<Folded> {
        let firsts = self.graph.objects.iter().filter(|(id, _)| self.foldable(**id));
        firsts
            .flat_map(|(&first, object)| object.cells.iter().map(move |cell| (first, cell)))
            .find_map(|(first, (&offset, cell))| {
                let Value::Pointer(Pointer { object: second, end: End::First, offset: to }) =
                    cell.value
                else {
                    return None;
                };
                let alone = self.foldable(second) && second != first;
                let link = alone.then(|| self.link(first, second, (offset, to))).flatten()?;
                let alike = self.object(second).site == self.object(first).site;
                let is_list = alike || self.differ.sites && self.is_longer(first, second, link);
                (is_list && self.is_private(first, second, link))
                    .then(|| self.merged([first, second], link))
                    .flatten()
            })
    }

    /// The layout of the list that links `first` to `second`, with the back pointer if there is
    /// one. `next` has the offset of the link field and the offset that it points to. `None` if the
    /// objects do not fit one layout.
    fn link(&self, first: ObjectId, second: ObjectId, next: (u64, i64)) -> Option<Link> {
        let last = self.graph.last(first);
        let back = |prev: Option<(u64, i64)>| {
            let mut cells = self.object(second).cells.iter();
            cells.find_map(|(&offset, cell)| match cell.value {
                Value::Pointer(pointer) if pointer.object == first && pointer.end == last => {
                    let found = (offset, pointer.offset);
                    prev.is_none_or(|prev| prev == found).then_some(found)
                }
                Value::Pointer(_) | Value::Int(_) | Value::Unknown(_) | Value::Address(_) => None,
            })
        };
        let given = [first, second].into_iter().find_map(|id| match self.object(id).kind {
            ObjectKind::Segment(link) => Some(link),
            ObjectKind::Single | ObjectKind::Dead | ObjectKind::Summary => None,
        });
        let link = match given {
            Some(link) => link,
            None => Link { next, prev: back(None).filter(|(offset, _)| *offset != next.0) },
        };
        // Pick a canonical direction for doubly linked lists.
        let is_forward = link.prev.is_none_or(|(offset, _)| link.next.0 < offset);
        let is_linked =
            is_forward && link.next == next && (link.prev.is_none() || back(link.prev).is_some());
        let of_link = |id| match self.object(id).kind {
            ObjectKind::Segment(other) => other == link,
            ObjectKind::Single => true,
            ObjectKind::Dead | ObjectKind::Summary => false,
        };
        (is_linked && of_link(first) && of_link(second)).then_some(link)
    }

    /// Whether the list extends beyond the pair. An isolated pair from different allocation sites
    /// may be a node and its payload.
    fn is_longer(&self, first: ObjectId, second: ObjectId, link: Link) -> bool {
        let is_segment = |id| matches!(self.object(id).kind, ObjectKind::Segment(_));
        let is_node = |id| matches!(id, ObjectId::Heap(_));
        let before =
            |reference: &Reference| is_node(reference.from.0) && reference.from.1 == link.next.0;
        let successor =
            self.object(second).cells.get(&link.next.0).and_then(|cell| target(&cell.value));
        is_segment(first)
            || is_segment(second)
            || successor.is_some_and(is_node)
            || self.references.get(&first).is_some_and(|all| all.iter().any(before))
    }

    /// Whether only their links point to the inner ends of two neighbours.
    fn is_private(&self, first: ObjectId, second: ObjectId, link: Link) -> bool {
        let to = |id: ObjectId| self.references.get(&id).into_iter().flatten();
        let next = (first, link.next.0);
        let prev = link.prev.map(|(offset, _)| (second, offset));
        let of_link = |from| from == next || Some(from) == prev;
        // Their other fields must not point into the pair, except the outer links of a cyclic list.
        let outer = |from: (ObjectId, u64)| {
            from == (second, link.next.0)
                || link.prev.is_some_and(|(offset, _)| from == (first, offset))
        };
        let inner = |from: (ObjectId, u64)| from.0 == first || from.0 == second;
        let proper = |reference: &Reference| {
            of_link(reference.from) || outer(reference.from) || !inner(reference.from)
        };
        // A node may point to itself.
        let own = |id: ObjectId, reference: &Reference| {
            let alone =
                reference.from.0 == id && !self.object(id).is_segment() && !outer(reference.from);
            reference.end == End::Own || alone
        };
        let is_begin =
            |reference: &Reference| reference.end == End::First || Some(reference.from) == prev;
        let is_end = |reference: &Reference| {
            reference.end == self.graph.last(second) || reference.from == next
        };
        to(first).all(|reference| own(first, reference) || proper(reference) && is_begin(reference))
            && to(second)
                .all(|reference| own(second, reference) || proper(reference) && is_end(reference))
    }

    /// Whether `one` and `other` differ in being known equal, or known unequal, to one of the
    /// search `keys`.
    fn searched(&self, one: Option<Value>, other: Option<Value>) -> bool {
        let is = |value: Option<Value>, key| {
            value.map_or((false, false), |value| (value == key, self.graph.differ(value, key)))
        };
        self.keys.iter().any(|&key| is(one, key) != is(other, key))
    }

    /// The segment for two neighbours, if their contents are compatible.
    fn merged(&self, ids: [ObjectId; 2], link: Link) -> Option<Folded> {
        let (numbers, limits) = (self.differ.numbers, self.limits);
        let coarse = numbers == DataTolerance::Any;
        let [mut one, mut other] = ids.map(|id| self.object(id).clone());
        if one.size != other.size {
            return None;
        }
        let site = if one.site == other.site { one.site } else { None };
        let mut segment = Object { kind: ObjectKind::Segment(link), ..Object::new(one.size, site) };
        let mut parts = NestedJoin::new(self, numbers, ids);
        let value_sets: BTreeMap<u64, u64> = one
            .value_sets
            .iter()
            .chain(&other.value_sets)
            .map(|(&offset, value_set)| (offset, value_set.bytes))
            .collect();
        for (&offset, &bytes) in &value_sets {
            match ids.map(|id| self.graph.value_set(id, offset, bytes)) {
                // Links must be known.
                _ if link.offsets().any(|at| at == offset) => return None,
                [Some(one), Some(other)] => {
                    segment.value_sets.insert(offset, parts.value_set(ids, [one, other], true)?);
                }
                _ if coarse => {}
                _ => return None,
            }
        }
        // The offsets that are excluded from the content language.
        let mut excluded: BTreeSet<u64> = link.offsets().collect();
        excluded.extend(value_sets.keys());
        let (mut differ, mut searched) = (false, false);
        one.fill_zeros(&other);
        other.fill_zeros(&one);
        let offsets: BTreeSet<u64> = one.cells.keys().chain(other.cells.keys()).copied().collect();
        for &offset in &offsets {
            if value_sets.contains_key(&offset) {
                continue;
            }
            if offset == link.next.0 {
                segment.cells.insert(offset, *other.cells.get(&offset)?);
                continue;
            }
            if link.prev.is_some_and(|(prev, _)| offset == prev) {
                segment.cells.insert(offset, *one.cells.get(&offset)?);
                continue;
            }
            let bytes = one.cells.get(&offset).or(other.cells.get(&offset))?.bytes;
            match (one.load(offset, bytes), other.load(offset, bytes)) {
                (Some(one), Some(other)) if one == other && !one.each => {
                    segment.cells.insert(offset, one);
                    excluded.insert(offset);
                }
                (Some(one), Some(other)) => {
                    let pointers = [one, other].map(|cell| match cell.value {
                        Value::Pointer(pointer) => Some(pointer),
                        Value::Int(_) | Value::Unknown(_) | Value::Address(_) => None,
                    });
                    let has_address =
                        [one, other].iter().any(|cell| matches!(cell.value, Value::Address(_)));
                    let joined = match pointers {
                        [None, None] if !has_address => {
                            let [one, other] = [one.value, other.value];
                            differ |= self.graph.numbers(one) != self.graph.numbers(other);
                            searched |= self.searched(Some(one), Some(other));
                            continue;
                        }
                        [Some(one), Some(other)] => parts.pointer(ids, [one, other]),
                        [_, _] => None,
                    };
                    excluded.insert(offset);
                    match joined {
                        Some(pointer) => {
                            let value = Value::Pointer(pointer);
                            segment.cells.insert(offset, Cell { bytes, value, each: false });
                        }
                        None => {
                            let [Some(one), Some(other)] =
                                ids.map(|id| self.graph.value_set(id, offset, bytes))
                            else {
                                return None;
                            };
                            segment
                                .value_sets
                                .insert(offset, parts.value_set(ids, [one, other], false)?);
                        }
                    }
                }
                // The field is unconstrained in one of them.
                (one, other) => {
                    differ = true;
                    searched |=
                        self.searched(one.map(|cell| cell.value), other.map(|cell| cell.value));
                }
            }
        }
        // The links have cells of the same widths in both.
        for offset in link.offsets() {
            if one.cells.get(&offset)?.bytes != other.cells.get(&offset)?.bytes {
                return None;
            }
        }
        segment.zeros = one.common_zeros(&other);
        if !coarse && (segment.zeros != one.zeros || segment.zeros != other.zeros) {
            return None;
        }
        let (one, other) =
            (self.graph.language(&one, &excluded), self.graph.language(&other, &excluded));
        let language = one.concat(&other);
        let language = if limits.order { language } else { language.in_any_order() };
        let few = language.kinds() <= limits.kinds;
        let folds = match numbers {
            DataTolerance::Alike | DataTolerance::Letters if searched => false,
            DataTolerance::Alike => {
                !differ || few && (language.is_alike(&one) || language.is_alike(&other))
            }
            DataTolerance::Letters => !differ || few,
            DataTolerance::Any => true,
        };
        let language = if few { language } else { language.collapsed() };
        folds.then(|| Folded { ids, segment, language, parts: parts.finish() })
    }
}
