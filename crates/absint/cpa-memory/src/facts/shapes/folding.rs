// SPDX-License-Identifier: Apache-2.0
//! The abstraction of a heap at the head of a loop: objects with one pointer become parts of ranges.

use mem_invariants::{Heap, Kind};
use mem_numbers::Form;
use mem_values::Flags;

use super::{Member, Node, OwningPointers, OwningRange};
use crate::HEAP_JOIN_COST;
use crate::facts::{Fact, Facts, Lifetime};
use crate::state::{Cell, ObjectIndex, State};

/// The number of objects of one class that may stay unfolded. More are a sign of a structure with
/// sharing, such as a doubly linked list, whose shapes would never repeat.
const MAX_UNFOLDED: usize = 5;
/// The most ranges and private objects of a folded state.
const MAX_SIZE: usize = 40;

/// Objects that can be folded together: the first one, and all that it owns.
struct Subtree {
    objects: Vec<ObjectIndex>,
    /// The one object with other pointers to which they point.
    hole: Option<ObjectIndex>,
}

impl State {
    /// Folds the elements of arrays and the nodes of linked structures to which no variable points.
    pub(super) fn fold(&mut self, heap: &mut Heap) {
        steps::charge(HEAP_JOIN_COST, self.objects.len() / 4 + self.facts.shapes.ranges.len());
        self.remove_stale_elements(heap);
        while self.fold_cell(heap) || self.fold_hole(heap) {}
        self.simplify_ranges(heap);
        let unfolded =
            self.indices().filter(|&it| self.is_owned(heap, it) && self.references_to(it) > 0);
        let targets = Vec::from_iter(unfolded.map(|it| self.object(it).targets));
        let count = |own| targets.iter().filter(|&&other| heap.sets.intersect(own, other)).count();
        let is_tracked =
            |&it: &ObjectIndex| self.object(it).is_private() && self.references_to(it) > 0;
        let size = self.facts.shapes.ranges.len() + self.indices().filter(is_tracked).count();
        let has_many = size > MAX_SIZE || targets.iter().any(|&own| count(own) > MAX_UNFOLDED);
        heap.has_given_up |= has_many;
    }

    /// Removes the elements that dangle, or that have been moved to another element.
    fn remove_stale_elements(&mut self, heap: &mut Heap) {
        let mut seen = Vec::new();
        for at in (0..self.cells.len()).rev() {
            let cell = self.cells[at];
            let Some(object) = self.resolved(cell.value).object else { continue };
            if self.element_stride(heap, &cell).is_none()
                || !cell.value.initialisation_flag(heap).is_empty()
            {
                continue;
            }
            if self.object(object).flags.contains(Flags::DANGLING) || seen.contains(&object) {
                self.cells.remove(at);
                self.uncover_cell(heap, &cell);
            }
            seen.push(object);
        }
    }

    /// Makes the fields under the removed `cell` include its initialised pointer, without publishing it.
    pub(super) fn uncover_cell(&mut self, heap: &mut Heap, cell: &Cell) {
        let range = OwningRange::single(
            cell.object,
            cell.offset,
            heap.word_bytes(),
            self.pointers_of(cell),
        );
        self.uncover(heap, &range);
    }

    pub(super) fn pointers_of(&self, cell: &Cell) -> OwningPointers {
        match self.resolved(cell.value).object {
            Some(object) => OwningPointers {
                targets: self.object(object).targets,
                may_be_null: false,
                length: None,
            },
            None => OwningPointers::NULL,
        }
    }

    /// The pointer in `cell`, with the length beside it.
    fn folded_pointer(&self, cell: &Cell) -> OwningPointers {
        let pointers = self.pointers_of(cell);
        if pointers.targets.is_empty() {
            return pointers;
        }
        OwningPointers { length: self.length_beside(cell), ..pointers }
    }

    /// Whether `object` is live, private and on the heap, with its anchor at its start.
    fn is_owned(&self, heap: &Heap, object: ObjectIndex) -> bool {
        self.is_live(object)
            && self.object(object).is_private()
            && self.object(object).before == Form::ZERO
            && !self.has_class(heap, object, |class| class.kind != Kind::Heap)
    }

    /// Whether `cell` is an initialised pointer that is null or the start of an object, and that
    /// its field does not describe.
    fn is_plain_pointer(&self, heap: &Heap, cell: &Cell) -> bool {
        cell.is_dirty
            && cell.value.ty.bits == heap.word.bits
            && self.resolved(cell.value).form == Form::ZERO
            && cell.value.initialisation_flag(heap).is_empty()
            && self.is_live(cell.object)
    }

    /// The objects that can be folded into the only pointer to `root`, which `holder` has.
    fn subtree(&self, heap: &Heap, root: ObjectIndex, holder: ObjectIndex) -> Option<Subtree> {
        if root == holder || !self.is_owned(heap, root) || self.references_to(root) != 1 {
            return None;
        }
        let mut children = Vec::new();
        for cell in self.cells.iter().filter(|cell| cell.object == root) {
            let Some(child) = cell.value.object.filter(|&it| self.is_owned(heap, it)) else {
                continue;
            };
            if !self.is_plain_pointer(heap, cell) || cell.offset.as_constant().is_none() {
                return None;
            }
            children.push(child);
        }
        for range in self.ranges_of(root) {
            range.as_member()?;
            children.extend(range.hole);
        }
        let mut whole = Subtree { objects: vec![root], hole: None };
        for child in children {
            let part = self.subtree(heap, child, holder);
            let part = part.unwrap_or(Subtree { objects: Vec::new(), hole: Some(child) });
            if whole.hole.is_some() && part.hole.is_some() {
                return None;
            }
            whole.objects.extend(part.objects);
            whole.hole = whole.hole.or(part.hole);
        }
        Some(whole)
    }

    /// Whether there may be any number of objects like those of `subtree`, to which `holder` points.
    fn is_linked(&self, heap: &Heap, subtree: &Subtree, holder: ObjectIndex) -> bool {
        let targets = |object: &ObjectIndex| self.object(*object).targets;
        let root = targets(&subtree.objects[0]);
        let mut others = subtree.objects[1..].iter().chain(&subtree.hole).chain([&holder]);
        self.facts.shapes.nodes_of(heap, root).next().is_some()
            || others.any(|other| heap.sets.intersect(root, targets(other)))
    }

    /// Replaces one cell by a range. Returns whether there is such a cell.
    fn fold_cell(&mut self, heap: &mut Heap) -> bool {
        let foldable = |(at, cell): (usize, &Cell)| {
            let stride = self.element_stride(heap, cell);
            let subtree = match self.resolved(cell.value).object {
                Some(root) => self.subtree(heap, root, cell.object)?,
                None => stride.map(|_| Subtree { objects: Vec::new(), hole: None })?,
            };
            (stride.is_some() || self.is_linked(heap, &subtree, cell.object))
                .then_some((at, stride, subtree))
        };
        let mut pointers =
            self.cells.iter().enumerate().filter(|(_, it)| self.is_plain_pointer(heap, it));
        let Some((at, stride, subtree)) = pointers.find_map(foldable) else { return false };
        let cell = self.cells.remove(at);
        let stride = stride.unwrap_or(heap.word_bytes());
        let range =
            OwningRange::single(cell.object, cell.offset, stride, self.folded_pointer(&cell));
        self.add_range(OwningRange { hole: subtree.hole, ..range });
        self.fold_objects(heap, &subtree);
        // A pointer to another live object cannot have the same bytes.
        self.evict_cells(heap, |state, heap, other| {
            !other.value.object.is_some_and(|it| state.is_owned(heap, it))
                && state.may_touch(heap, &range, &other.location().block())
        });
        true
    }

    /// Folds the hole of one range into that range. Returns whether there is such a hole.
    fn fold_hole(&mut self, heap: &mut Heap) -> bool {
        let foldable = |(at, range): (usize, &OwningRange)| {
            Some((at, self.subtree(heap, range.hole?, range.holder)?))
        };
        let Some((at, subtree)) = self.facts.shapes.ranges.iter().enumerate().find_map(foldable)
        else {
            return false;
        };
        self.facts.shapes.ranges[at].hole = subtree.hole;
        self.fold_objects(heap, &subtree);
        true
    }

    /// Moves all that the state knows about the objects of `subtree` into nodes and fields.
    fn fold_objects(&mut self, heap: &mut Heap, subtree: &Subtree) {
        for &object in &subtree.objects {
            self.settle(heap, object);
            let is_link = |cell: &Cell| {
                cell.object == object && cell.value.object.is_some_and(|it| self.is_owned(heap, it))
            };
            let (links, others): (Vec<Cell>, _) = self.cells.iter().copied().partition(is_link);
            self.cells = others;
            let mut members = Vec::new();
            for cell in links {
                members.push(Member {
                    offset: cell.offset.constant,
                    pointers: self.folded_pointer(&cell),
                });
            }
            for range in self.take_ranges(|_, range| range.holder == object) {
                members.push(Member { offset: range.start.constant, pointers: range.pointers });
            }
            members.sort_by_key(|member| member.offset);
            self.evict_cells(heap, |_, _, cell| cell.object == object);
            let is_string = self.is_known_terminated(object, &Form::ZERO);
            for class in self.classes_of(heap, object) {
                self.facts
                    .shapes
                    .add_node(heap, &Node { class, members: members.clone(), is_string });
            }
            Facts::on_lifetime(self, heap, Lifetime::Disposal(object));
        }
    }
}
