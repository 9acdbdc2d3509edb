// SPDX-License-Identifier: Apache-2.0
//! The terminators of joined objects, and of those that a callee returns.

use itertools::Itertools;
use mem_invariants::Heap;
use mem_numbers::{Form, HUGE, Infeasible, Witness};
use mem_values::Flags;
use numeric::Interval;

use crate::join::{Join, Match, Side};
use crate::state::{Cell, ObjectIndex, State, Value};
use crate::units::Import;

impl State {
    /// Derives in this state that the declared objects and the variables are terminated which are so in `other`.
    /// A join of both states can then keep that.
    pub(super) fn adopt_texts(&mut self, heap: &mut Heap, other: &Self, is_loop: bool) {
        for theirs in other.indices().filter(|&it| is_loop && other.has_terminated(it)) {
            if let Some(class) = other
                .object(theirs)
                .declared
                .filter(|&it| heap.is_text(it) || !heap.class(it).known_texts().is_empty())
            {
                let index = self.declared(heap, class);
                self.adopt_text(heap, (index, Form::ZERO), other, (theirs, Form::ZERO));
            }
        }
        for &(var, value) in other.frame() {
            if let Some(theirs) = value.object.filter(|&it| other.has_terminated(it))
                && let Some(Value { object: Some(index), form, .. }) = self.local(var)
                && (is_loop || other.object(theirs).targets != self.object(index).targets)
            {
                self.adopt_text(heap, (index, form), other, (theirs, value.form));
            }
        }
    }

    /// Derives that the pointer at `offset` is terminated, and so are the member arrays in which the corresponding
    /// pointer of `other` has terminators.
    fn adopt_text(
        &mut self,
        heap: &mut Heap,
        (index, offset): (ObjectIndex, Form),
        other: &Self,
        (theirs, their_offset): (ObjectIndex, Form),
    ) {
        let (ours, data) = (*self.object(index), other.object(theirs));
        let start_of_member = |end: Form| {
            let class =
                heap.sets.only_class(data.targets).filter(|_| data.targets == ours.targets)?;
            let ends = other.offsets(&data.before.plus(1, &end)?);
            let mut texts = heap.class(class).known_texts().iter();
            let (text, positions) = texts.find_map(|it| Some((it, it.positions(ends)?)))?;
            if text.place.is_scalar() {
                return Form::constant(text.place.first.into()).minus(&ours.before);
            }
            // In a table, the pointer selects the element.
            let distance = end.minus(&their_offset)?.as_constant()?;
            Some(offset.shifted(distance - positions.as_constant()?))
        };
        let limits = other.facts.strings.pointers_into(theirs).filter_map(|it| it.limit);
        let starts = limits.chain(data.terminator()).filter_map(start_of_member);
        for start in Vec::from_iter(starts.chain([offset]).unique()) {
            self.is_terminated(heap, index, &start);
        }
    }
}

impl Join<'_> {
    /// Matches the characters of the string in `object` that both operands have loaded into the same
    /// variable, although their offsets differ. At the head of `for (c = *s; c; c = *++s)`, that keeps
    /// the fact that `c` is the character at `s`.
    pub(super) fn match_current_character(&mut self, object: ObjectIndex) -> Option<()> {
        let joined = &self.objects[object.index()];
        if !self.facts.strings.knows_string(object, joined) || !joined.flags.is_empty() {
            return None;
        }
        let latest = |side: usize| {
            let Side::Object(index, shift) = self.pairs[object.index()][side] else { return None };
            let (at, &cell) = self.cells_of(side, index).last()?;
            let is_character = cell.value.bytes() == 1 && cell.value.object.is_none();
            let offset = cell.offset.minus(&shift)?;
            (is_character && !cell.is_dirty && self.exists(side, index))
                .then_some((at, cell, offset))
        };
        let ((our_at, ours, our_offset), (their_at, theirs, their_offset)) =
            (latest(0)?, latest(1)?);
        let holders = |side: usize, cell: Cell| {
            let frame = self.sides[side].frame().iter();
            frame.filter(move |(_, value)| value.form == cell.value.form).map(|(var, _)| var)
        };
        let is_in_variable = holders(0, ours).any(|var| holders(1, theirs).any(|it| it == var));
        let is_matched = self.matches.iter().any(|it| it.positions[1] == Some(their_at));
        if !is_in_variable || is_matched {
            return None;
        }
        let offset = self.forms.offset([Some(our_offset), Some(their_offset)]);
        let value = self.common_value(&ours.value, &theirs.value);
        let positions = [Some(our_at), Some(their_at)];
        self.matches.push(Match { cell: Cell { object, offset, value, ..ours }, positions });
        Some(())
    }

    /// The distance to a zero byte that the objects of `pair` have, and whether it is the first one.
    pub(super) fn terminator_of(&mut self, pair: &[Side; 2]) -> Option<(Form, bool)> {
        let (mut ends, mut is_first) = ([None; 2], true);
        for (side, state) in self.sides.into_iter().enumerate() {
            if let Side::Object(index, shift) = &pair[side]
                && self.exists(side, *index)
            {
                let object = state.object(*index);
                ends[side] =
                    Some(state.numbers.folded(&object.facts.strings.terminator?.minus(shift)?));
                is_first &= object.facts.strings.is_first_zero
                    && (*shift == Form::ZERO || state.precedes_first_zero(*index, shift));
            }
        }
        ends[0].or(ends[1])?;
        Some((self.forms.form(ends, Interval::new(-HUGE, HUGE), Witness::Huge(1)), is_first))
    }
}

impl Import<'_> {
    /// Gives an object of the caller the terminator that it has in the exit state.
    pub(super) fn adopt_terminator(&mut self, index: ObjectIndex) -> Result<(), Infeasible> {
        let Some((theirs, shift)) = self.objects[index.index()] else { return Ok(()) };
        let data = self.exit.object(index);
        let (Some(end), known) =
            (data.facts.strings.terminator, self.caller.object(theirs).facts.strings.terminator)
        else {
            return Ok(());
        };
        let has_object = !data.flags.intersects(Flags::NO_OBJECT);
        if let Some(length) = known.and_then(|known| known.minus(&shift))
            && has_object
            && data.facts.strings.is_first_zero
            && self.caller.precedes_first_zero(theirs, &shift)
        {
            return self.equate(&end, &length);
        }
        if (known.is_none() || has_object && data.declared.is_none())
            && let Some(end) = self.form(&end).plus(1, &shift)
        {
            known.into_iter().for_each(|old| self.caller.add_terminated(theirs, old));
            let object = self.caller.object_mut(theirs);
            object.facts.strings.terminator = Some(end);
            object.facts.strings.is_first_zero =
                data.facts.strings.is_first_zero && shift == Form::ZERO;
        }
        Ok(())
    }
}
