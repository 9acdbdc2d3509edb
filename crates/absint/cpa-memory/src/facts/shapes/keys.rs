// SPDX-License-Identifier: Apache-2.0
//! The *shape* of a state: the graph of its private objects, without any numbers.
//!
//! The join of two states with the same shape pairs their objects one to one, and keeps them private.

use cfa::{Scope, VarId};
use itertools::Itertools;
use mem_invariants::{Heap, Kind};
use mem_values::{Class, Flags};

use crate::HEAP_STATE_COST;
use crate::cells::Location;
use crate::state::{Cell, ObjectIndex, State, Value};

/// The most bytes before a pointer that count as its header.
const MAX_HEADER: i128 = 32;
/// The greatest offset of a pointer that is a part of a shape.
const MAX_MEMBER_OFFSET: i128 = 256;

/// A private object by its position in the traversal of the state, with its flags.
#[derive(Hash, PartialEq, Eq, Debug)]
pub(super) struct Visited(usize, Flags);

/// One item in the description of a shape.
#[derive(Hash, PartialEq, Eq, Debug)]
pub(super) enum Link {
    Variable(VarId, Visited),
    /// The preceding variable has this offset in its object.
    Offset(i128),
    /// The preceding members, elements and ranges belong to this declared object, or to the next private one.
    EndOfObject(Option<Class>),
    Member(Option<i128>, Visited),
    Element(Option<Visited>),
    /// For an element or a range: which other one ends at its start, and whether a member says
    /// where it ends.
    Position {
        follows: Option<usize>,
        has_named_end: bool,
    },
    Range {
        member: Option<i128>,
        is_null: bool,
        hole: Option<Visited>,
    },
}

struct Traversal<'a> {
    heap: &'a Heap,
    state: &'a State,
    objects: Vec<ObjectIndex>,
    links: Vec<Link>,
}

impl State {
    /// A description that is equal for states of the same shape.
    pub(super) fn shape(&self, heap: &Heap) -> Vec<Link> {
        self.traverse(heap).links
    }

    /// Loads the numbers that `other` has in members of private objects and this state lacks, so that a
    /// join of both keeps them. A counter in an object from `calloc` needs this.
    pub(super) fn adopt_members(&mut self, heap: &mut Heap, other: &Self) {
        let (ours, theirs) = (self.traverse(heap).objects, other.traverse(heap).objects);
        for (object, partner) in ours.into_iter().zip(theirs) {
            let is_member = |cell: &&Cell| {
                cell.object == partner
                    && cell.is_dirty
                    && cell.value.object.is_none()
                    && cell.offset.as_constant().is_some()
            };
            for cell in other.cells.iter().filter(is_member) {
                let location = Location { object, ..cell.location() };
                if self.is_unloaded_zero(heap, location)
                    && let Ok(own) = self.fetch(heap, location, cell.value.ty, false)
                {
                    self.cells.push(own);
                }
            }
        }
    }

    /// Whether `location` is valid, has no cell and no range, and holds zero.
    fn is_unloaded_zero(&self, heap: &mut Heap, location: Location) -> bool {
        let (Location { object, offset, bytes }, block) = (location, location.block());
        self.is_live(object)
            && self
                .cells
                .iter()
                .all(|cell| !self.may_intersect(heap, &cell.location().block(), &block))
            && !self.has_range_at(heap, location)
            && self.is_inside(heap, object, &offset, &block.length)
            && self.flags_without_cells(heap, object, &offset, bytes) == Flags::ZERO
    }

    /// The offset of `pointer`, if that seems to select a member, as `&node->left` does, or to follow a
    /// header, which may have several layouts.
    fn fixed_offset(&self, heap: &Heap, pointer: &Value) -> Option<i128> {
        let is_last = |cell: &Cell| {
            Some(cell.object) == pointer.object
                && cell.location().block().end() == Some(pointer.form)
        };
        let offset = pointer.form.as_constant()?;
        let is_member = offset % heap.word_bytes() == 0
            && self.array_around(heap, pointer.object?, &pointer.form).is_none();
        let follows_header = offset <= MAX_HEADER && self.cells.iter().any(is_last);
        ((1..=MAX_MEMBER_OFFSET).contains(&offset) && (is_member || follows_header))
            .then_some(offset)
    }

    /// Whether `object` is a global object that the program cannot name.
    pub(super) fn is_table_of_library(&self, heap: &Heap, object: ObjectIndex) -> bool {
        let declared = self.object(object).declared.and_then(|class| heap.class(class).declared());
        let data = declared.map(|object| &heap.module().objects[object.index()]);
        data.is_some_and(|data| data.scope == Scope::Global && data.visible.is_none())
    }

    fn traverse<'a>(&'a self, heap: &'a Heap) -> Traversal<'a> {
        steps::charge(
            HEAP_STATE_COST,
            self.objects.len() + self.cells.len() * (1 + self.facts.shapes.ranges.len()),
        );
        let mut traversal = Traversal { heap, state: self, objects: Vec::new(), links: Vec::new() };
        for &(var, value) in self.frames.iter().flatten() {
            if let Some(target) = traversal.visit(value.object) {
                traversal.links.push(Link::Variable(var, target));
                if !heap.tables.cursors.contains(&var) {
                    traversal.links.extend(self.fixed_offset(heap, &value).map(Link::Offset));
                }
            }
        }
        let declared = self.indices().filter(|&it| {
            self.object(it).declared.is_some() && !self.is_table_of_library(heap, it)
        });
        for holder in declared.sorted_by_key(|&it| self.object(it).declared) {
            traversal.describe(holder);
        }
        let mut done = 0;
        while let Some(&holder) = traversal.objects.get(done) {
            traversal.describe(holder);
            done += 1;
        }
        traversal
    }
}

impl Traversal<'_> {
    fn visit(&mut self, object: Option<ObjectIndex>) -> Option<Visited> {
        let data = self.state.object(object?);
        // A stream is in a table of the library, but the program owns it all the same.
        let is_own_stream = data.declared.is_none()
            && self.state.has_class(self.heap, object?, |class| class.kind == Kind::Stream);
        let object = object.filter(|_| data.is_private() || is_own_stream)?;
        // There may be any number of these, such as the strings of `argv`, and none is ever folded.
        if self.state.has_class(self.heap, object, |class| class.kind == Kind::Library) {
            return None;
        }
        if !self.objects.contains(&object) {
            self.objects.push(object);
        }
        let position = self.objects.iter().position(|&known| known == object)?;
        Some(Visited(position, self.state.object(object).flags))
    }

    fn describe(&mut self, holder: ObjectIndex) {
        let (heap, state, earlier) = (self.heap, self.state, self.links.len());
        let cells = state.cells.iter().filter(|cell| cell.object == holder);
        let (elements, members): (Vec<&Cell>, Vec<_>) =
            cells.partition(|cell| state.element_stride(heap, cell).is_some());
        for cell in members.into_iter().sorted_by_key(|cell| cell.offset.as_constant()) {
            if let Some(target) = self.visit(cell.value.object) {
                self.links.push(Link::Member(cell.offset.as_constant(), target));
            }
        }
        for cell in elements {
            let target = self.visit(cell.value.object);
            self.links.push(Link::Element(target));
        }
        for range in state.ranges_of(holder) {
            let member = range
                .as_member()
                .filter(|_| state.array_around(heap, holder, &range.start).is_none());
            let hole = self.visit(range.hole);
            self.links.push(Link::Range { member, is_null: range.is_null(), hole });
        }
        let parts = state.parts_of(heap, holder);
        for (_, part) in &parts {
            let follows = parts.iter().position(|(_, other)| other.end == part.start);
            let has_named_end =
                state.lasting_names(heap, part).any(|name| state.numbers.folded(&name) == part.end);
            self.links.push(Link::Position { follows, has_named_end });
        }
        let declared = state.object(holder).declared;
        if declared.is_none() || self.links.len() > earlier {
            self.links.push(Link::EndOfObject(declared));
        }
    }
}
