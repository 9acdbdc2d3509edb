// SPDX-License-Identifier: Apache-2.0
//! Symbolic memory graphs: variables, objects with cells, and constraints on symbols.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;

use cfa::{EdgeId, IntTy, VarId};
use steps::Cost;

use crate::content_language::Language;
use crate::range::{Range, types};
use crate::summary_nodes::ValueSet;

/// Changing an object of a memory graph, for each of its cells.
const SHAPE_CELL_COST: Cost = Cost::new(100);

/// Identifies an object within one graph.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum ObjectId {
    /// A declared object, which has a fixed address.
    Fixed(cfa::ObjectId),
    /// A dynamically allocated object.
    Heap(u32),
}

/// A symbolic integer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Symbol(pub(crate) u32);

/// A target specifier: which node of a segment a pointer refers to. `First` for single objects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum End {
    First,
    Last,
    /// In a field of a segment or of its nested objects: the pointer refers to the very node to
    /// which the field belongs.
    Own,
}

/// An address relative to an object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Pointer {
    pub(crate) object: ObjectId,
    pub(crate) end: End,
    /// In bytes from the start of the node; may be out of bounds.
    pub(crate) offset: i64,
}

/// An address relative to a declared object. Unlike a [`Pointer`], the address also has a known
/// numeric value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Address {
    pub(crate) object: cfa::ObjectId,
    /// The offset in bytes from the start of the object; may be out of bounds.
    pub(crate) offset: i64,
    /// The numeric value of the address in the program.
    pub(crate) number: i128,
}

/// The value of a variable or cell.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Value {
    Int(i128),
    Unknown(Symbol),
    Pointer(Pointer),
    Address(Address),
}

/// The link fields of a singly or doubly linked segment.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Link {
    /// The offset of the forward link, and the offset within the next node that it points to.
    pub(crate) next: (u64, i64),
    /// The offset of the backward link, and the offset within the previous node that it points to.
    /// `None` for a singly linked segment.
    pub(crate) prev: Option<(u64, i64)>,
}

impl Link {
    /// The offsets of the link fields.
    pub(crate) fn offsets(self) -> impl Iterator<Item = u64> {
        [Some(self.next), self.prev].into_iter().flatten().map(|(offset, _)| offset)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum ObjectKind {
    /// Exactly one live, concrete object.
    Single,
    /// A freed object; it has only the cells of its shadow.
    Dead,
    /// A non-empty list segment. Its link cells hold the outgoing links of its last and first node.
    Segment(Link),
    /// Any number of objects, with value sets instead of cells. Freed members keep their contents.
    Summary,
}

/// Bytes that are read and written together.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Cell {
    pub(crate) bytes: u64,
    pub(crate) value: Value,
    /// Whether each node of a segment or nested object has its own value from the interval of the
    /// cell's symbol, instead of one shared value. Such a symbol occurs in no other cell.
    pub(crate) each: bool,
}

/// A node of the memory graph: a declared or allocated object, a list segment, or a summary of many
/// objects.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Object {
    pub(crate) kind: ObjectKind,
    pub(crate) size: u64,
    /// The allocation site, if all its nodes share one.
    pub(crate) site: Option<EdgeId>,
    /// For a nested object: the object whose nodes each have a private copy.
    pub(crate) owner: Option<ObjectId>,
    /// The cells of the object by offset. Cells do not overlap.
    pub(crate) cells: BTreeMap<u64, Cell>,
    /// Value sets by offset, disjoint from the cells.
    pub(crate) value_sets: BTreeMap<u64, ValueSet>,
    /// Zero-filled half-open byte ranges; sorted, and disjoint from each other and from all fields.
    pub(crate) zeros: Vec<(u64, u64)>,
    /// The possible sequences of data in the nodes of a segment. `None` if the cells say as much.
    pub(crate) language: Option<Language>,
}

impl Object {
    pub(crate) fn new(size: u64, site: Option<EdgeId>) -> Self {
        Self {
            kind: ObjectKind::Single,
            size,
            site,
            owner: None,
            cells: Default::default(),
            value_sets: Default::default(),
            zeros: Default::default(),
            language: None,
        }
    }

    pub(crate) fn is_segment(&self) -> bool {
        matches!(self.kind, ObjectKind::Segment(_))
    }

    /// The offsets of the fields that overlap `offset..end`.
    fn overlapping(&self, offset: u64, end: u64) -> Vec<u64> {
        let from = offset.saturating_sub(15);
        let cells = self.cells.range(from..end).map(|(&start, cell)| (start, cell.bytes));
        let value_sets =
            self.value_sets.range(from..end).map(|(&start, value_set)| (start, value_set.bytes));
        cells
            .chain(value_sets)
            .filter(|&(start, bytes)| start + bytes > offset)
            .map(|(start, _)| start)
            .collect()
    }

    /// Havocs the bytes and every field that overlaps them.
    pub(crate) fn forget(&mut self, offset: u64, bytes: u64) {
        let end = offset + bytes;
        for start in self.overlapping(offset, end) {
            self.cells.remove(&start);
            self.value_sets.remove(&start);
        }
        let parts =
            self.zeros.iter().flat_map(|&(from, to)| [(from, to.min(offset)), (from.max(end), to)]);
        self.zeros = parts.filter(|(from, to)| from < to).collect();
    }

    /// Zero-fills the bytes.
    pub(crate) fn zero(&mut self, offset: u64, bytes: u64) {
        self.forget(offset, bytes);
        if bytes > 0 {
            self.zeros.push((offset, offset + bytes));
            self.zeros.sort_unstable();
        }
    }

    pub(crate) fn store(&mut self, offset: u64, cell: Cell) {
        self.forget(offset, cell.bytes);
        self.cells.insert(offset, cell);
    }

    /// The cell that consists of exactly these bytes, or zero if they are zero-filled.
    pub(crate) fn load(&self, offset: u64, bytes: u64) -> Option<Cell> {
        if let Some(cell) = self.cells.get(&offset)
            && cell.bytes == bytes
        {
            return Some(*cell);
        }
        let end = offset + bytes;
        let mut at = offset;
        // Neighbouring ranges may have been zeroed one after the other.
        for &(from, to) in &self.zeros {
            if from <= at && at < to {
                at = to;
            }
        }
        (at >= end).then_some(Cell { bytes, value: Value::Int(0), each: false })
    }

    /// The size of a link field in bytes.
    pub(crate) fn width(&self, offset: u64) -> u64 {
        let cell = self.cells.get(&offset).map(|cell| cell.bytes);
        let value_set = || self.value_sets.get(&offset).map(|value_set| value_set.bytes);
        cell.or_else(value_set).expect("segments know their links")
    }

    /// Turns zero-filled bytes into cells where `other` has cells.
    pub(crate) fn fill_zeros(&mut self, other: &Object) {
        for (&offset, cell) in &other.cells {
            if !self.cells.contains_key(&offset)
                && let Some(zero) = self.load(offset, cell.bytes)
            {
                self.store(offset, zero);
            }
        }
    }

    /// The ranges of bytes that are zero here and in another object.
    pub(crate) fn common_zeros(&self, other: &Object) -> Vec<(u64, u64)> {
        let both = self.zeros.iter().flat_map(|&(from, to)| {
            other.zeros.iter().map(move |&(start, end)| (from.max(start), to.min(end)))
        });
        both.filter(|(from, to)| from < to).collect()
    }

    /// Whether no field overlaps the bytes.
    pub(crate) fn is_free(&self, offset: u64, bytes: u64) -> bool {
        self.overlapping(offset, offset + bytes).is_empty()
    }
}

/// A symbolic memory graph.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Graph {
    /// The value of each variable. Absent variables are unconstrained.
    pub(crate) vars: BTreeMap<VarId, Value>,
    /// The objects by id. An absent declared object has unconstrained contents.
    pub(crate) objects: BTreeMap<ObjectId, Rc<Object>>,
    /// The interval of each symbol.
    pub(crate) symbols: BTreeMap<Symbol, Rc<Range>>,
    /// Difference constraints: `(x, y) -> c` means `x + c <= y`. Not necessarily closed.
    pub(crate) order: BTreeMap<(Symbol, Symbol), i128>,
    /// Disequalities, with the smaller symbol first.
    pub(crate) unequal: BTreeSet<(Symbol, Symbol)>,
    /// Whether the graph certainly contains all live heap objects; false unless leaks are checked.
    pub(crate) complete: bool,
    /// The counter for fresh IDs.
    pub(crate) next: u32,
}

impl Graph {
    fn number(&mut self) -> u32 {
        self.next += 1;
        self.next
    }

    /// A fresh symbol, or a constant if the interval is a singleton.
    pub(crate) fn unknown(&mut self, range: Range) -> Value {
        if let Some(value) = range.value() {
            return Value::Int(value);
        }
        let symbol = Symbol(self.number());
        self.symbols.insert(symbol, Rc::new(range));
        Value::Unknown(symbol)
    }

    /// Adds `object` to the graph as a heap object, and returns its fresh id.
    pub(crate) fn allocate(&mut self, object: Object) -> ObjectId {
        let id = ObjectId::Heap(self.number());
        self.objects.insert(id, Rc::new(object));
        id
    }

    pub(crate) fn object(&self, id: ObjectId) -> &Object {
        &self.objects[&id]
    }

    pub(crate) fn object_mut(&mut self, id: ObjectId) -> &mut Object {
        steps::charge(SHAPE_CELL_COST, self.object(id).cells.len());
        Rc::make_mut(self.objects.get_mut(&id).expect("pointers lead to objects of the graph"))
    }

    pub(crate) fn range(&self, symbol: Symbol) -> &Range {
        &self.symbols[&symbol]
    }

    /// The interval of a value; `None` for pointers.
    pub(crate) fn numbers(&self, value: Value) -> Option<Range> {
        match value {
            Value::Int(number) | Value::Address(Address { number, .. }) => {
                Some(Range::point(number))
            }
            Value::Unknown(symbol) => Some(self.range(symbol).clone()),
            Value::Pointer(_) => None,
        }
    }

    /// Applies `change` to the values of all variables and cells, and to the pointers in value
    /// sets.
    pub(crate) fn replace(&mut self, mut change: impl FnMut(Value) -> Value) {
        for value in self.vars.values_mut() {
            *value = change(*value);
        }
        let ids: Vec<ObjectId> = self.objects.keys().copied().collect();
        self.replace_in(ids, change);
    }

    /// Applies `change` to the cell values and the value-set pointers of the objects `ids`.
    pub(crate) fn replace_in(
        &mut self,
        ids: Vec<ObjectId>,
        mut change: impl FnMut(Value) -> Value,
    ) {
        for id in ids {
            let Some(object) = self.objects.get_mut(&id) else { continue };
            let pointers = object
                .value_sets
                .values()
                .flat_map(|value_set| &value_set.pointers)
                .map(|to| Value::Pointer(*to));
            let mut values = object.cells.values().map(|cell| cell.value).chain(pointers);
            if values.any(|value| change(value) != value) {
                let object = Rc::make_mut(object);
                for cell in object.cells.values_mut() {
                    cell.value = change(cell.value);
                }
                for value_set in object.value_sets.values_mut() {
                    value_set.change(&mut change);
                }
            }
        }
    }

    /// Eliminates a symbol that equals `value`.
    pub(crate) fn substitute(&mut self, symbol: Symbol, value: Value) {
        self.symbols.remove(&symbol);
        self.substitute_in_constraints(symbol, value);
        self.replace(|old| if old == Value::Unknown(symbol) { value } else { old });
    }

    /// Sets the interval of a symbol, eliminating it if that is a singleton.
    pub(crate) fn restrict(&mut self, symbol: Symbol, range: Range) {
        match range.value() {
            Some(value) => self.substitute(symbol, Value::Int(value)),
            None => {
                self.symbols.insert(symbol, Rc::new(range));
            }
        }
    }

    /// Garbage collection: drops unreachable objects and unconstrained symbols.
    pub(crate) fn collect(&mut self, program: &cfa::Program) {
        let fixed = self.objects.keys().copied().filter(|id| matches!(id, ObjectId::Fixed(_)));
        let reached = cfa::reachable(self.vars.values().filter_map(target).chain(fixed), |id| {
            let object = self.object(id);
            let stored = object.cells.values().filter_map(|cell| target(&cell.value));
            let possible = object.value_sets.values().flat_map(|value_set| &value_set.pointers);
            stored.chain(possible.map(|to| to.object))
        });
        // The pointers of a value set are only possible edges.
        self.complete = self.complete
            && self.objects.iter().all(|(id, object)| {
                (reached.contains(id) || !crate::checks::is_allocated(program, *id, object))
                    && object.kind != ObjectKind::Summary
                    && object.value_sets.values().all(|values| values.pointers.is_empty())
            });
        self.objects.retain(|id, _| reached.contains(id));
        let mut uses: BTreeMap<Symbol, u32> = BTreeMap::new();
        let cells =
            self.objects.values().flat_map(|object| object.cells.values().map(|cell| cell.value));
        for value in self.vars.values().copied().chain(cells) {
            if let Value::Unknown(symbol) = value {
                *uses.entry(symbol).or_default() += 1;
            }
        }
        self.order.retain(|(left, right), _| uses.contains_key(left) && uses.contains_key(right));
        self.unequal.retain(|(left, right)| uses.contains_key(left) && uses.contains_key(right));
        let compared = self.compared();
        let symbols = &self.symbols;
        let is_top = |value: Value, types: &[IntTy]| match value {
            Value::Unknown(symbol) if uses[&symbol] == 1 && !compared.contains(&symbol) => {
                types.iter().any(|&ty| symbols[&symbol].includes(&Range::of(ty)))
            }
            _ => false,
        };
        self.vars.retain(|&var, value| !is_top(*value, &[program.var(var).ty]));
        for object in self.objects.values_mut() {
            let is_top = |cell: &Cell| is_top(cell.value, &types(cell.bytes));
            if object.cells.values().any(is_top) {
                Rc::make_mut(object).cells.retain(|_, cell| !is_top(cell));
            }
            if object.value_sets.values().any(ValueSet::is_top) {
                Rc::make_mut(object).value_sets.retain(|_, value_set| !value_set.is_top());
            }
        }
        self.symbols.retain(|symbol, _| uses.contains_key(symbol));
    }
}

/// The object of a `Value::Pointer`. `None` for all other values, including the address of a
/// declared object.
pub(crate) fn target(value: &Value) -> Option<ObjectId> {
    match value {
        Value::Pointer(pointer) => Some(pointer.object),
        Value::Int(_) | Value::Unknown(_) | Value::Address(_) => None,
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Int(value) => write!(f, "{value}"),
            Value::Unknown(Symbol(number)) => write!(f, "?{number}"),
            Value::Address(Address { object, offset, .. }) => {
                write!(f, "&fixed {object}{offset:+}")
            }
            Value::Pointer(Pointer { object, end, offset }) => {
                let end = match end {
                    End::First => "",
                    End::Last => " last",
                    End::Own => " own",
                };
                match object {
                    ObjectId::Fixed(id) => write!(f, "&fixed {id}{end}{offset:+}"),
                    ObjectId::Heap(number) => write!(f, "&{number}{end}{offset:+}"),
                }
            }
        }
    }
}

impl fmt::Display for Graph {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, (var, value)) in self.vars.iter().enumerate() {
            write!(f, "{}{var:?} = {value}", if index > 0 { ", " } else { "" })?;
        }
        for (id, object) in &self.objects {
            let kind = match object.kind {
                ObjectKind::Single => "object",
                ObjectKind::Dead => "dead",
                ObjectKind::Segment(_) => "segment",
                ObjectKind::Summary => "summary",
            };
            match id {
                ObjectId::Fixed(id) => write!(f, "; fixed {id}:")?,
                ObjectId::Heap(number) => write!(f, "; {kind} {number}:")?,
            }
            if let Some(ObjectId::Heap(owner)) = object.owner {
                write!(f, " of each of {owner}:")?;
            }
            for (offset, cell) in &object.cells {
                write!(f, " +{offset} {}{}", if cell.each { "each " } else { "" }, cell.value)?;
            }
            for (offset, value_set) in &object.value_sets {
                write!(f, " +{offset} {value_set}")?;
            }
            if let Some(language) = &object.language {
                write!(f, "{language}")?;
            }
        }
        self.symbols
            .iter()
            .try_for_each(|(Symbol(number), range)| write!(f, "; ?{number} in {range}"))?;
        self.order.iter().try_for_each(|((Symbol(left), Symbol(right)), by)| {
            write!(f, "; ?{left} + {by} <= ?{right}")
        })?;
        self.unequal
            .iter()
            .try_for_each(|(Symbol(left), Symbol(right))| write!(f, "; ?{left} != ?{right}"))
    }
}
