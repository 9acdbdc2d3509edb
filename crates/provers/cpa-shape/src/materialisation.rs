// SPDX-License-Identifier: Apache-2.0
//! Materialisation of nodes from list segments (Dudka, Peringer and Vojnar, 2013).

use std::collections::BTreeMap;

use crate::memory_graph::{Cell, End, Graph, Link, Object, ObjectId, ObjectKind, Pointer, Value};

impl Graph {
    /// If `value` points to a list segment or summary node, splits off its target as a concrete
    /// object, with a case for each possible length and node data. Returns each resulting graph
    /// with the updated `value`.
    pub(crate) fn materialise(self, value: Value) -> Vec<(Graph, Value)> {
        let Value::Pointer(pointer) = value else { return vec![(self, value)] };
        let of_node = |object| Value::Pointer(Pointer { object, end: End::First, ..pointer });
        let link = match self.object(pointer.object).kind {
            ObjectKind::Single | ObjectKind::Dead => return vec![(self, value)],
            ObjectKind::Summary => {
                let mut graph = self;
                let node = graph.materialise_member(pointer.object);
                return vec![(graph, of_node(node))];
            }
            ObjectKind::Segment(link) => link,
        };
        let Some(language) = self.object(pointer.object).language.clone() else {
            let (mut one, mut more) = (self.clone(), self);
            one.materialise_singleton(pointer.object);
            let node = more.materialise_end(pointer.object, link, pointer.end);
            return vec![(one, of_node(pointer.object)), (more, of_node(node))];
        };
        let mut cases = Vec::new();
        for letter in language.at(pointer.end) {
            if language.is_word(letter) {
                let mut one = self.clone();
                one.materialise_singleton(pointer.object);
                one.assume_letter(pointer.object, language.letter(letter));
                cases.push((one, of_node(pointer.object)));
            }
            if let Some(rest) = language.without(letter, pointer.end) {
                let mut more = self.clone();
                let node = more.materialise_end(pointer.object, link, pointer.end);
                more.assume_letter(node, language.letter(letter));
                more.set_language(pointer.object, rest);
                cases.push((more, of_node(node)));
            }
        }
        cases
    }

    /// Assumes that `segment` has exactly one node, and turns it into a concrete object.
    pub(crate) fn materialise_singleton(&mut self, segment: ObjectId) {
        let parts = self.parts(segment);
        let (object, copies) = self.instantiate_node(segment);
        for part in parts {
            self.objects.remove(&part);
        }
        *self.object_mut(segment) = Object { kind: ObjectKind::Single, ..object };
        self.own_node(segment, segment, copies);
        self.redirect(segment, End::Last, segment, End::First);
    }

    /// Assumes that `segment` has at least two nodes, splits off the node at `end` as a concrete
    /// object, and returns that node.
    fn materialise_end(&mut self, segment: ObjectId, link: Link, end: End) -> ObjectId {
        let (node, copies) = self.instantiate_node(segment);
        let node = self.allocate(Object { kind: ObjectKind::Single, ..node });
        self.own_node(segment, node, copies);
        // This includes pointers from the segment itself and from the copy.
        self.redirect(segment, end, node, End::First);
        let mut set = |from: ObjectId, (offset, to): (u64, i64), object: ObjectId, end: End| {
            let cell = Cell {
                bytes: self.object(segment).width(offset),
                value: Value::Pointer(Pointer { object, end, offset: to }),
                each: false,
            };
            self.object_mut(from).store(offset, cell);
        };
        match end {
            End::First | End::Own => {
                set(node, link.next, segment, End::First);
                if let Some(prev) = link.prev {
                    set(segment, prev, node, End::First);
                }
            }
            End::Last => {
                set(segment, link.next, node, End::First);
                if let Some(prev) = link.prev {
                    set(node, prev, segment, End::Last);
                }
            }
        }
        node
    }

    /// Resolves `End::Own` pointers in a materialised node and its nested objects.
    fn own_node(&mut self, segment: ObjectId, node: ObjectId, mut parts: Vec<ObjectId>) {
        parts.push(node);
        self.replace_in(parts, |value| match value {
            Value::Pointer(pointer) if pointer.object == segment && pointer.end == End::Own => {
                Value::Pointer(Pointer { object: node, end: End::First, ..pointer })
            }
            Value::Pointer(_) | Value::Int(_) | Value::Unknown(_) | Value::Address(_) => value,
        });
    }

    /// One node of a segment, with fresh symbols, and the copies of its nested objects.
    fn instantiate_node(&mut self, id: ObjectId) -> (Object, Vec<ObjectId>) {
        let mut object = Object { language: None, ..self.fresh_copy(id, false) };
        let copies = self.copy_parts(id, &mut object);
        (object, copies)
    }

    /// Copies an object with fresh per-node symbols, which remain per-node if `each`.
    pub(crate) fn fresh_copy(&mut self, id: ObjectId, each: bool) -> Object {
        let mut object = self.object(id).clone();
        let mut copies = BTreeMap::new();
        for cell in object.cells.values_mut().filter(|cell| cell.each) {
            if let Value::Unknown(symbol) = cell.value {
                let range = self.range(symbol).clone();
                cell.value = self.unknown(range);
                if let Value::Unknown(copy) = cell.value {
                    copies.insert(symbol, copy);
                }
            }
            cell.each = each;
        }
        self.instantiate_constraints(&copies);
        object
    }

    /// Redirects all pointers to the end `end` of the object `from` to the end `new` of the object
    /// `to`.
    pub(crate) fn redirect(&mut self, from: ObjectId, end: End, to: ObjectId, new: End) {
        self.replace(|value| match value {
            Value::Pointer(pointer) if pointer.object == from && pointer.end == end => {
                Value::Pointer(Pointer { object: to, end: new, ..pointer })
            }
            Value::Pointer(_) | Value::Int(_) | Value::Unknown(_) | Value::Address(_) => value,
        });
    }
}
