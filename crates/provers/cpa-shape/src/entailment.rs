// SPDX-License-Identifier: Apache-2.0
//! Entailment between symbolic memory graphs.
//!
//! A graph covers another if there is an injective mapping of its objects, and a mapping of its
//! symbols, under which all its constraints hold there. A summary node maps to a set of objects.

use std::collections::{BTreeMap, BTreeSet};

use steps::Cost;

use crate::memory_graph::{Cell, Graph, Object, ObjectId, ObjectKind, Pointer, Symbol, Value};
use crate::range::Range;
use crate::summary_nodes::ValueSet;

/// An entailment between two memory graphs, for each variable and object.
const SHAPE_COMPARISON_COST: Cost = Cost::new(370);

impl Graph {
    /// Whether `lesser` entails this graph. Sound but incomplete.
    pub(crate) fn covers(&self, lesser: &Graph) -> bool {
        steps::charge(SHAPE_COMPARISON_COST, self.vars.len() + self.objects.len());
        let mut mapping = Mapping::new(self, lesser);
        let fixed = self.objects.keys().filter(|id| matches!(id, ObjectId::Fixed(_)));
        self.vars.iter().all(|(var, &value)| {
            lesser.vars.get(var).is_some_and(|&other| mapping.value(value, other))
        }) && fixed.into_iter().all(|&id| mapping.object(id, id))
            && mapping.contents()
            && mapping.order()
            && (!self.complete
                || lesser.complete
                    && lesser.objects.iter().all(|(id, object)| {
                        object.kind == ObjectKind::Dead || mapping.taken.contains_key(id)
                    }))
    }
}

struct Mapping<'a> {
    greater: &'a Graph,
    lesser: &'a Graph,
    objects: BTreeMap<ObjectId, ObjectId>,
    /// For each matched object of the lesser graph, the object of the greater graph that covers it.
    taken: BTreeMap<ObjectId, ObjectId>,
    symbols: BTreeMap<Symbol, Value>,
    /// Pairs of objects whose cells have not been compared.
    open: Vec<(ObjectId, ObjectId)>,
}

impl<'a> Mapping<'a> {
    fn new(greater: &'a Graph, lesser: &'a Graph) -> Self {
        Self {
            greater,
            lesser,
            objects: BTreeMap::new(),
            taken: BTreeMap::new(),
            symbols: BTreeMap::new(),
            open: Vec::new(),
        }
    }

    /// Extends the mapping so that the value `greater` over-approximates `lesser`. Returns whether
    /// that is possible.
    fn value(&mut self, greater: Value, lesser: Value) -> bool {
        match (greater, lesser) {
            (Value::Int(greater), Value::Int(lesser)) => greater == lesser,
            (Value::Pointer(greater), Value::Pointer(lesser)) => self.pointer(greater, lesser),
            (Value::Unknown(symbol), _) => {
                if let Some(&known) = self.symbols.get(&symbol) {
                    return known == lesser;
                }
                self.symbols.insert(symbol, lesser);
                self.lesser
                    .numbers(lesser)
                    .is_some_and(|numbers| self.greater.range(symbol).includes(&numbers))
            }
            (Value::Address(greater), Value::Address(lesser)) => greater == lesser,
            (Value::Int(_) | Value::Pointer(_) | Value::Address(_), _) => false,
        }
    }

    fn pointer(&mut self, greater: Pointer, lesser: Pointer) -> bool {
        // Single objects and summary nodes have no distinguished ends.
        let any_end = self.lesser.object(lesser.object).kind == ObjectKind::Single
            || self.is_summary(greater.object);
        greater.offset == lesser.offset
            && (greater.end == lesser.end || any_end)
            && self.object(greater.object, lesser.object)
    }

    fn is_summary(&self, greater: ObjectId) -> bool {
        self.greater.objects.get(&greater).is_some_and(|object| object.kind == ObjectKind::Summary)
    }

    fn object(&mut self, greater: ObjectId, lesser: ObjectId) -> bool {
        if let Some(&known) = self.taken.get(&lesser) {
            return known == greater;
        }
        let is_other = !self.is_summary(greater) && self.objects.contains_key(&greater);
        if is_other || matches!(greater, ObjectId::Fixed(_)) != matches!(lesser, ObjectId::Fixed(_))
        {
            return false;
        }
        self.taken.insert(lesser, greater);
        self.objects.insert(greater, lesser);
        self.open.push((greater, lesser));
        true
    }

    /// Matches the contents of all mapped objects, transitively. Returns whether each object of the
    /// greater graph covers its counterpart.
    fn contents(&mut self) -> bool {
        while let Some((greater, lesser)) = self.open.pop() {
            let (Some(one), Some(other)) =
                (self.greater.objects.get(&greater), self.lesser.objects.get(&lesser))
            else {
                return false;
            };
            let is_same =
                self.kinds(one, other) && self.owners(one, other) && one.size == other.size;
            if !is_same
                || !self.cells(one, other)
                || !self.language(one, other)
                || !self.value_sets(one, lesser)
            {
                return false;
            }
        }
        true
    }

    /// Whether the lesser graph entails the difference constraints and disequalities of the greater
    /// graph, under the mapping of symbols.
    fn order(&self) -> bool {
        self.greater.order.iter().all(|((left, right), by)| {
            match (self.symbols.get(left), self.symbols.get(right)) {
                (Some(&left), Some(&right)) => self.lesser.at_most(left, *by, right),
                (_, _) => false,
            }
        }) && self.greater.unequal.iter().all(|(left, right)| {
            let numbers = self.symbols.get(left).zip(self.symbols.get(right));
            numbers.is_some_and(|(&left, &right)| self.lesser.differ(left, right))
        })
    }

    fn kinds(&self, greater: &Object, lesser: &Object) -> bool {
        match greater.kind {
            ObjectKind::Single | ObjectKind::Dead => lesser.kind == greater.kind,
            // A single node is a segment of one node.
            ObjectKind::Segment(_) => {
                lesser.kind == greater.kind || lesser.kind == ObjectKind::Single
            }
            ObjectKind::Summary => lesser.kind != ObjectKind::Dead,
        }
    }

    /// Checks that the mapping respects the ownership of nested objects.
    fn owners(&self, greater: &Object, lesser: &Object) -> bool {
        let Some(owner) = greater.owner else {
            return lesser.owner.is_none() || greater.kind == ObjectKind::Summary;
        };
        self.objects.get(&owner).is_some_and(|owner| match lesser.owner {
            Some(other) => other == *owner,
            None => {
                let owner = self.lesser.object(*owner);
                owner.kind == ObjectKind::Single && owner.owner.is_none()
            }
        })
    }

    /// Whether the sequences of node data that `greater` allows include those of `lesser`.
    fn language(&self, greater: &Object, lesser: &Object) -> bool {
        let Some(language) = &greater.language else { return true };
        // Make zero-filled fields explicit.
        let mut lesser = lesser.clone();
        for (offset, bytes) in language.offsets() {
            if let Some(cell) = lesser.load(offset, bytes) {
                lesser.cells.insert(offset, cell);
            }
        }
        language.include(&self.lesser.language(&lesser, &BTreeSet::new()))
    }

    /// Whether the value set of each field of `greater` includes the values that this field may
    /// have in `lesser`.
    fn value_sets(&mut self, greater: &Object, lesser: ObjectId) -> bool {
        greater.value_sets.iter().all(|(&offset, value_set)| {
            let other = if greater.is_segment() {
                self.lesser.outer_value_set(lesser, offset, value_set.bytes)
            } else {
                self.lesser.value_set(lesser, offset, value_set.bytes)
            };
            other.is_some_and(|other| self.includes(value_set, &other))
        })
    }

    fn includes(&mut self, greater: &ValueSet, lesser: &ValueSet) -> bool {
        let numbers =
            |range: &Range| greater.numbers.as_ref().is_some_and(|numbers| numbers.includes(range));
        lesser.numbers.as_ref().is_none_or(numbers)
            && lesser.addresses.is_subset(&greater.addresses)
            && lesser.pointers.iter().all(|&pointer| {
                // Matching is greedy: prefer the same ID, then the summary of the same allocation
                // site.
                let site =
                    |graph: &Graph, id| graph.objects.get(&id).and_then(|object| object.site);
                let mut all: Vec<Pointer> = greater.pointers.iter().copied().collect();
                all.sort_by_key(|to| {
                    let alike = site(self.greater, to.object) == site(self.lesser, pointer.object);
                    (to.object != pointer.object, !(alike && self.is_summary(to.object)))
                });
                all.into_iter().any(|to| self.pointer(to, pointer))
            })
    }

    fn cells(&mut self, greater: &Object, lesser: &Object) -> bool {
        greater.cells.iter().all(|(&offset, cell)| {
            lesser.load(offset, cell.bytes).is_some_and(|other| self.cell(*cell, other))
        }) && greater.zeros.iter().all(|&(from, to)| {
            let zero = Cell { bytes: to - from, value: Value::Int(0), each: false };
            lesser.load(from, to - from) == Some(zero)
        })
    }

    fn cell(&mut self, greater: Cell, lesser: Cell) -> bool {
        if !greater.each {
            return !lesser.each && self.value(greater.value, lesser.value);
        }
        let Value::Unknown(symbol) = greater.value else { return false };
        self.symbols.insert(symbol, lesser.value);
        self.lesser
            .numbers(lesser.value)
            .is_some_and(|numbers| self.greater.range(symbol).includes(&numbers))
    }
}
