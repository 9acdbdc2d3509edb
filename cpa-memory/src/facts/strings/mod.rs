// SPDX-License-Identifier: Apache-2.0
//! Strings: an anchor may know a zero byte in its object, which bounds each scan.

mod join;
mod library;
mod terminators;

use cfa_replay::{Mismatch, require};
use mem_numbers::form::Form;
use mem_numbers::generalisation::Purpose;
use mem_unknowns::Heap;
use mem_values::flags::Flags;
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::cells::{Block, ModelSummary};
use crate::facts::{Fact, Outcome, Overwrite, Written};
use crate::join::{Join, Side};
use crate::membership::{MAX_STRING, Membership};
use crate::state::{Cell, Object, ObjectIndex, State, Value};
use crate::units::Import;

/// All data of this fact is in the objects and the flags.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Strings;

/// Where the string at an anchor ends.
#[derive(Clone, Copy, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct End {
    /// The distance from the anchor to a zero byte within the object.
    terminator: Option<Form>,
    /// Whether `terminator` is the first zero byte from the anchor on.
    is_first_zero: bool,
}

impl State {
    /// Updates the terminators for a `write` that is a fill or a copy.
    fn overwrite_strings(&mut self, heap: &mut Heap, write: &Overwrite<'_>) {
        let Block { object, offset, length } = write.block;
        self.shorten_strings(heap, object, &offset, write.places);
        if !matches!(write.written, Written::Zeros) {
            let effect = if matches!(write.written, Written::Text) {
                Flags::EXTENDED
            } else {
                Flags::CLOBBERED
            };
            self.overwrite_terminators(heap, object, (&offset, &length), write.places, effect);
        } else if self.numbers.bounds(&length).low > 0
            && let Some(end) = write.block.end()
        {
            self.found_terminator(heap, object, end.shifted(-1));
        }
    }
}

impl Fact for Strings {
    fn on_new_thread(state: &mut State, heap: &Heap) {
        for object in &mut state.objects {
            if object.declared.is_some_and(|class| heap.is_always_confined(class)) {
                object.facts.strings = End::default();
            }
        }
    }

    fn on_unification(state: &mut State, kept: ObjectIndex, other: ObjectIndex, distance: &Form) {
        if state.object(kept).facts.strings.terminator.is_none() {
            let terminator =
                state.object(other).facts.strings.terminator.and_then(|end| end.plus(1, distance));
            state.object_mut(kept).facts.strings = End { terminator, is_first_zero: false };
        }
    }

    fn on_cell_tested(state: &mut State, heap: &mut Heap, cell: &Cell) -> Outcome {
        if cell.value.ty.bits == 8 {
            state.locate_in_table(heap, cell)?;
            if state.numbers.interval(&cell.value.form) == Interval::constant(0) {
                state.locate_zero(heap, cell)?;
            }
        }
        Ok(())
    }

    fn on_cell_known(state: &mut State, heap: &mut Heap, cell: &Cell) -> Outcome {
        if !state.object(cell.object).flags.intersects(Flags::NO_OBJECT)
            && state.is_nonzero_character(&cell.value)
            && let Some(end) = state.terminator(heap, cell.object)
            && let Some(distance) = cell.offset.minus(&end)
        {
            state.numbers.assume_nonzero(&distance)?;
        }
        Ok(())
    }

    fn on_disturbance(state: &mut State, object: ObjectIndex, effect: Flags) {
        state.disturb_terminator(object, effect);
    }

    fn terminator(object: &Object) -> Option<Form> {
        object.facts.strings.terminator
    }

    fn find_terminator(state: &mut State, heap: &mut Heap, object: ObjectIndex) -> Option<Form> {
        state.terminator(heap, object)
    }

    fn assume_terminator(object: &mut Object, end: Form, is_first: bool) {
        object.facts.strings = End { terminator: Some(end), is_first_zero: is_first };
    }

    fn on_copied_terminator(state: &mut State, heap: &mut Heap, object: ObjectIndex, end: Form) {
        state.set_terminator(heap, object, end);
    }

    fn read_string(state: &mut State, heap: &mut Heap, pointer: Value) -> Option<Block> {
        state.read_string(heap, pointer)
    }

    fn before_join(heap: &mut Heap, first: &mut State, second: &mut State, purpose: Purpose) {
        if purpose == Purpose::Widen(0) {
            first.adopt_texts(heap, second);
        }
    }

    fn keeps_declared(join: &Join<'_>, objects: [ObjectIndex; 2]) -> bool {
        (0..2).all(|side| {
            let object = join.sides[side].object(objects[side]);
            // The status of a text says as much as a terminator in its last byte.
            let is_text = || object.declared.is_some_and(|class| join.heap.is_text(class));
            object
                .facts
                .strings
                .terminator
                .is_some_and(|end| end != object.room.shifted(-1) || !is_text())
        })
    }

    fn join_object(join: &mut Join<'_>, pair: &[Side; 2], result: &mut Object) {
        if let Some((end, is_first)) = join.terminator_of(pair) {
            Self::assume_terminator(result, end, is_first);
        }
    }

    fn join_forms(join: &mut Join<'_>) {
        if matches!(join.purpose, Purpose::Merge | Purpose::Widen(0)) {
            for object in 0..join.pairs.len() {
                join.match_current_character(ObjectIndex(object as u32));
            }
        }
    }

    fn summary_of(name: &str) -> Option<ModelSummary> {
        library::summary_of(name)
    }

    fn import_arguments(import: &mut Import<'_>) -> Outcome {
        let exit = import.exit;
        for index in exit.indices() {
            if exit.object(index).declared.is_some()
                && exit.object(index).facts.strings.terminator.is_some()
            {
                import.object(index);
            }
            import.adopt_terminator(index)?;
        }
        Ok(())
    }

    fn import_object(import: &mut Import<'_>, object: &mut Object) {
        object.facts.strings.terminator =
            object.facts.strings.terminator.map(|end| import.form(&end));
    }

    fn admits(test: &Membership<'_>) -> Result<(), Mismatch> {
        for index in test.state.indices() {
            let Some(end) = test.state.object(index).facts.strings.terminator else { continue };
            if let Some((instance, offset)) = test.address(index, &end) {
                require(test.is_zero_at(instance, offset), || {
                    format!("a string does not end at offset {offset}")
                })?;
                if test.state.object(index).facts.strings.is_first_zero
                    && let Some((_, anchor)) = test.address(index, &Form::ZERO)
                {
                    let mut earlier = (anchor..offset).take(MAX_STRING as usize);
                    require(
                        anchor <= offset && !earlier.any(|at| test.is_zero_at(instance, at)),
                        || format!("a string ends before offset {offset}"),
                    )?;
                }
            } else if let Some((instance, anchor)) = test.address(index, &Form::ZERO) {
                let first = anchor.saturating_add(test.numbers.bounds(&end).low);
                require(test.may_be_terminated(instance, first), || "a string has no end".into())?;
            }
        }
        Ok(())
    }

    fn around_write(
        state: &mut State,
        heap: &mut Heap,
        write: &Overwrite<'_>,
        old: Option<Value>,
        proceed: impl FnOnce(&mut State, &mut Heap),
    ) {
        let Written::Scalar(value) = write.written else {
            state.overwrite_strings(heap, write);
            return proceed(state, heap);
        };
        let (Block { object, offset, length }, places) = (write.block, write.places);
        let is_zero =
            value.object.is_none() && state.numbers.interval(&value.form) == Interval::constant(0);
        let is_terminator = is_zero && value.bytes() == 1;
        let was_nonzero = old.is_some_and(|old| state.is_nonzero_character(&old));
        // The rest of a string that is split in two is still read.
        let is_split = was_nonzero && state.object(object).facts.strings.terminator.is_some();
        let ends_string = is_terminator && state.rely_on_first_zero(heap, object, &offset);
        if !state.is_nonzero_character(&value) {
            state.shorten_strings(heap, object, &offset, places);
        }
        if !is_zero && !was_nonzero {
            state.overwrite_terminators(heap, object, (&offset, &length), places, Flags::CLOBBERED);
        }
        proceed(state, heap);
        if is_terminator && !is_split && !state.object(object).flags.intersects(Flags::WILD) {
            state.found_terminator(heap, object, offset);
            let data = state.object_mut(object);
            data.facts.strings.is_first_zero |=
                ends_string && data.facts.strings.terminator == Some(offset);
        }
    }
}
