// SPDX-License-Identifier: Apache-2.0
//! The case distinction before an access, after which no range overlaps the accessed bytes in part.
//!
//! This is the *focus* operation of Sagiv, Reps and Wilhelm (2002). The cases together stand for the
//! same concrete states as the state before.

use cfa::{ExprId, ObjectOp, Op};
use mem_invariants::Heap;
use mem_numbers::Form;
use mem_values::{Flags, TargetSet};
use numeric::Interval;

use super::{Member, Node, OwningRange};
use crate::cells::{Block, Location};
use crate::facts::{Birth, Fact, Facts, Initialisation, Lifetime};
use crate::state::{Cell, Object, ObjectIndex, Provenance, Sharing, State, Value};

impl State {
    /// The cases of this state in which `op` gives up no range and commits no element.
    pub(super) fn cases_for(mut self, heap: &mut Heap, op: &Op) -> Vec<Self> {
        let (starts, size) = match (op, op.as_object()) {
            (&Op::Load { var, addr, .. }, _) if heap.ir.var(var).ty.bits == heap.word.bits => {
                return self.cases_for_word(heap, addr);
            }
            (&Op::Store { addr, value, .. }, _)
                if heap.module().exprs.ty(value).bits == heap.word.bits =>
            {
                return self.cases_for_word(heap, addr);
            }
            (&Op::Zero { addr: to, size, .. }, _) | (_, Some(&ObjectOp::Fill { to, size, .. })) => {
                (vec![to], size)
            }
            (_, Some(&ObjectOp::Copy { to, from, size, .. })) => (vec![from, to], size),
            _ => return vec![self],
        };
        let mut block_at = |start| {
            let (pointer, length) =
                (self.evaluate(heap, start).ok()?, self.exact_value(heap, size).ok()?);
            Some(Block { object: pointer.object?, offset: pointer.form, length })
        };
        let blocks = Vec::from_iter(starts.into_iter().filter_map(&mut block_at));
        self.cases_for_blocks(heap, &blocks)
    }

    /// This state restricted to `lesser <= greater`, if that is feasible.
    fn where_at_most(&self, lesser: &Form, greater: &Form) -> Option<Self> {
        if self.numbers.is_at_most(&greater.shifted(1), lesser) {
            return None;
        }
        let mut case = self.clone();
        case.numbers.assume_at_most(lesser, greater).ok()?;
        Some(case)
    }

    /// The cases in which the word at `address` is a cell, or lies outside all ranges and elements.
    fn cases_for_word(mut self, heap: &mut Heap, address: ExprId) -> Vec<Self> {
        let Ok(Value { object: Some(object), form, .. }) = self.evaluate(heap, address) else {
            return vec![self];
        };
        let location = Location {
            object,
            offset: self.numbers.folded(&form),
            bytes: heap.word_bytes() as i64,
        };
        if self.cell_at(location).is_some() || !self.is_live(object) {
            return vec![self];
        }
        let (offset, parts) = (location.offset, self.parts_of(heap, object));
        let (mut outside, mut inside) = (vec![self], Vec::new());
        for (part, range) in parts.into_iter().filter(|(_, it)| it.phase_of(&offset) == Some(0)) {
            let next = offset.shifted(range.stride);
            for state in std::mem::take(&mut outside) {
                if !state.may_touch(heap, &range, &location.block()) {
                    outside.push(state);
                    continue;
                }
                outside.extend(state.where_at_most(&next, &range.start));
                outside.extend(state.where_at_most(&range.end, &offset));
                let case = state.where_at_most(&range.start, &offset);
                let Some(mut case) = case.and_then(|it| it.where_at_most(&next, &range.end)) else {
                    continue;
                };
                match part {
                    Part::Range(at) => inside.extend(case.unfold(heap, at, offset)),
                    Part::Element(at) => {
                        case.cells[at].offset = offset;
                        inside.push(case);
                    }
                }
            }
        }
        inside.append(&mut outside);
        inside
    }

    /// The ranges and the elements of `holder`, each with its position as a range.
    pub(super) fn parts_of(&self, heap: &Heap, holder: ObjectIndex) -> Vec<(Part, OwningRange)> {
        let ranges = self
            .facts
            .shapes
            .ranges
            .iter()
            .enumerate()
            .map(|(at, &range)| (Part::Range(at), range));
        let elements = self.cells.iter().enumerate().filter_map(|(at, cell)| {
            let stride = self.element_stride(heap, cell)?;
            Some((
                Part::Element(at),
                OwningRange::single(cell.object, cell.offset, stride, self.pointers_of(cell)),
            ))
        });
        elements.chain(ranges).filter(|(_, range)| range.holder == holder).collect()
    }

    /// The cases in which each range and element lies within one of `blocks`, or outside all of them. Two
    /// blocks are the source and the destination of a copy.
    pub(super) fn cases_for_blocks(self, heap: &Heap, blocks: &[Block]) -> Vec<Self> {
        let mut cases = vec![self];
        for (index, block) in blocks.iter().enumerate() {
            for bound in [Some(block.offset), block.end()].into_iter().flatten() {
                cases = cases
                    .into_iter()
                    .flat_map(|case| case.cut(heap, block.object, bound, &blocks[..index]))
                    .collect();
            }
        }
        if let [source, _] = blocks
            && let Some(end) = source.end()
        {
            cases =
                cases.into_iter().flat_map(|case| case.order_prefix(source.object, end)).collect();
        }
        cases
    }

    /// The cases in which the last prefix of `object` ends before `bound`, or does not.
    fn order_prefix(self, object: ObjectIndex, bound: Form) -> Vec<Self> {
        match Initialisation::end_of_written(&self, object, bound)
            .filter(|end| !self.numbers.is_at_most(end, &bound))
        {
            Some(end) => {
                let cases =
                    [self.where_at_most(&end.shifted(1), &bound), self.where_at_most(&bound, &end)];
                cases.into_iter().flatten().collect()
            }
            None => vec![self],
        }
    }

    /// The cases in which each range and element of `holder` lies before or after `bound`, unless it lies
    /// in one of the blocks `spared`.
    fn cut(self, heap: &Heap, holder: ObjectIndex, bound: Form, spared: &[Block]) -> Vec<Self> {
        let mut parts = self.parts_of(heap, holder);
        parts.retain(|(_, part)| {
            !part.block(heap).is_some_and(|own| spared.iter().any(|it| self.contains(it, &own)))
        });
        let mut cases = vec![self];
        // A range that is split leaves the indices of the earlier ones as they are.
        for (part, range) in parts.into_iter().rev() {
            let Some(phase) = range.phase_of(&bound) else { continue };
            let bound = bound.shifted((-phase).rem_euclid(range.stride));
            for state in std::mem::take(&mut cases) {
                if state.numbers.is_at_most(&bound, &range.start)
                    || state.numbers.is_at_most(&range.end, &bound)
                {
                    cases.push(state);
                    continue;
                }
                let (Part::Range(at), None) = (part, range.hole) else {
                    cases.extend(state.where_at_most(&bound, &range.start));
                    cases.extend(state.where_at_most(&range.end, &bound));
                    continue;
                };
                cases.extend(state.where_at_most(&bound.shifted(range.stride), &range.start));
                cases.extend(state.where_at_most(&range.end.shifted(range.stride), &bound));
                let case = state.where_at_most(&range.start, &bound);
                if let Some(mut case) = case.and_then(|it| it.where_at_most(&bound, &range.end)) {
                    case.split_range(at, bound, bound);
                    cases.push(case);
                }
            }
        }
        cases
    }

    /// Replaces the range with the index `at` by its parts up to `end` and from `start` on.
    fn split_range(&mut self, at: usize, end: Form, start: Form) {
        let range = self.facts.shapes.ranges[at];
        let mut parts = vec![OwningRange { end, ..range }, OwningRange { start, ..range }];
        parts.retain(|part| range.hole.is_none() && !self.is_empty(part));
        self.facts.shapes.ranges.splice(at..=at, parts);
    }

    /// The cases in which the pointer at `offset`, of the range with the index `at`, is a cell.
    fn unfold(mut self, heap: &mut Heap, at: usize, offset: Form) -> Vec<Self> {
        let range = self.facts.shapes.ranges[at];
        self.split_range(at, offset, offset.shifted(range.stride));
        let mut cases = Vec::new();
        for node in Vec::from_iter(self.facts.shapes.nodes_of(heap, range.pointers.targets)) {
            let mut case = self.clone();
            let object = case.add_instance(heap, node);
            case.add_pointer(heap, range.holder, offset, Some(object));
            if case.assume_length(heap, &range, offset, object).is_err() {
                continue;
            }
            match range.hole {
                Some(hole) => cases.extend(case.place_hole(heap, object, hole)),
                None => cases.push(case),
            }
        }
        if range.pointers.may_be_null {
            self.add_pointer(heap, range.holder, offset, None);
            cases.push(self);
        }
        cases
    }

    /// Adds a dirty cell that is null or points to the start of `target`.
    fn add_pointer(
        &mut self,
        heap: &Heap,
        holder: ObjectIndex,
        offset: Form,
        target: Option<ObjectIndex>,
    ) {
        let value = Value { object: target, ..Value::constant(0, heap.word) }.initialised(heap);
        let provenance = Provenance::default();
        self.cells.push(Cell {
            object: holder,
            offset,
            value,
            is_dirty: true,
            is_plain_data: false,
            provenance,
        });
    }

    /// Adds a private object of the kind `node`, with a range for each of its members.
    fn add_instance(&mut self, heap: &mut Heap, node: &Node) -> ObjectIndex {
        let sizes = heap.size(node.class);
        let room = self.numbers.any_in(sizes);
        if node.is_string {
            self.numbers.learn(Some(room), Interval::at_least(1));
        }
        let object = self.add_object(Object {
            targets: heap.sets.single(node.class, 0),
            room,
            sharing: Sharing::Private,
            ..Object::without_targets(Flags::empty(), None)
        });
        Facts::on_lifetime(self, heap, Lifetime::Birth(object, Birth::Unfolded));
        if node.is_string {
            self.add_terminated(object, Form::ZERO);
            heap.note_terminator(node.class, 0);
        }
        for &Member { offset, pointers } in &node.members {
            self.add_range(OwningRange::single(
                object,
                Form::constant(offset),
                heap.word_bytes(),
                pointers,
            ));
        }
        object
    }

    /// The cases in which one member of the new instance `object` points to `hole`, or leads there.
    fn place_hole(self, heap: &Heap, object: ObjectIndex, hole: ObjectIndex) -> Vec<Self> {
        let (wanted, mut cases) = (self.object(hole).targets, Vec::new());
        for (at, range) in
            self.facts.shapes.ranges.iter().enumerate().filter(|(_, it)| it.holder == object)
        {
            if heap.sets.intersect(range.pointers.targets, wanted) {
                let mut case = self.clone();
                case.facts.shapes.ranges.remove(at);
                case.add_pointer(heap, object, range.start, Some(hole));
                cases.push(case);
            }
            if self.may_lead_to(heap, range.pointers.targets, wanted) {
                let mut case = self.clone();
                case.facts.shapes.ranges[at].hole = Some(hole);
                case.facts.shapes.ranges[at].pointers.may_be_null = false;
                cases.push(case);
            }
        }
        cases
    }

    /// Whether a folded object with the targets `from` may own one with the targets `to`, directly or not.
    fn may_lead_to(&self, heap: &Heap, from: TargetSet, to: TargetSet) -> bool {
        let children = |targets: TargetSet| {
            let members = self.facts.shapes.nodes_of(heap, targets).flat_map(|node| &node.members);
            members.map(|member| member.pointers.targets)
        };
        cfa::reachable(children(from), children).into_iter().any(|it| heap.sets.intersect(it, to))
    }
}

/// A range or an element of a state, by its index among the ranges or the cells.
#[derive(Clone, Copy)]
pub(super) enum Part {
    Range(usize),
    Element(usize),
}
