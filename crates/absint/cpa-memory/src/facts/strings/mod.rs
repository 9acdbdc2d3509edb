// SPDX-License-Identifier: Apache-2.0
//! Strings, and vectors that end with a null pointer. That zero byte or null pointer is their *terminator*.
//!
//! What makes a scan valid is that its pointer is [terminated]. Variables, fields, arguments and results
//! carry only this property.
//!
//! `strcpy(malloc(strlen(s) + 1), s)` needs more: the [length](lengths) of `s`. An object has one only
//! after the program has measured the string, or has stored or found its terminator.

mod fields;
mod join;
mod lengths;
mod library;
mod members;
mod pointer_join;
mod terminated;
mod writes;

pub(crate) use self::library::summary_of;
use self::members::TextSet;
use self::terminated::{Terminated, terminator_size};
use mem_invariants::Heap;
use mem_numbers::{Form, Purpose};
use mem_values::{Changes, Flags};
use module_interp::{Mismatch, require};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::cells::Block;
use crate::facts::{Fact, Lifetime, Outcome, Overwrite, SideEffect, Written};
use crate::join::{Join, Side};
use crate::membership::{MAX_STRING, Membership};
use crate::state::{Cell, Frame, Object, ObjectIndex, State, Value};
use crate::units::Import;

/// The data of this fact that is neither in the objects nor in the flags.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Strings {
    terminated: Vec<Terminated>,
}

/// Where the string at an anchor ends, if that is known.
#[derive(Clone, Copy, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct End {
    /// The distance from the anchor to a zero byte within the object.
    terminator: Option<Form>,
    /// Whether `terminator` is the first zero byte from the anchor on.
    is_first_zero: bool,
    /// The member texts that have a zero byte in this object.
    members: TextSet,
}

impl State {
    /// Updates the terminators for a `write` that is a fill or a copy.
    fn overwrite_strings(&mut self, heap: &mut Heap, write: &Overwrite<'_>) {
        let Block { object, offset, length } = write.block;
        self.shorten_strings(heap, object, &offset, write.places);
        if !matches!(write.written, Written::Zeros) {
            let effect =
                if matches!(write.written, Written::Text) && !self.may_be_vector(heap, object) {
                    Flags::EXTENDED
                } else {
                    Flags::CLOBBERED
                };
            self.overwrite_terminators(heap, object, (&offset, &length), write.places, effect);
        } else if self.numbers.bounds(&length).low > 0
            && let Some(end) = write.block.end()
        {
            self.terminate_members(heap, write.block);
            let size = terminator_size(heap, self.object(object).targets);
            if self.numbers.bounds(&length).low >= size
                && self.is_element_of_text(heap, object, &end.shifted(-size), size as i64)
            {
                self.found_terminator(heap, object, end.shifted(-size));
            }
        }
    }
}

impl Strings {
    /// A condition has narrowed the number in `cell`.
    pub(crate) fn on_cell_tested(state: &mut State, heap: &mut Heap, cell: &Cell) -> Outcome {
        if cell.value.ty.bits == 8 {
            state.locate_in_table(heap, cell)?;
            if state.numbers.interval(&cell.value.form) == Interval::constant(0)
                && !state.may_be_vector(heap, cell.object)
            {
                state.locate_zero(heap, cell)?;
            }
        }
        Ok(())
    }

    /// A test has shown that the anchor of `object` points into no object.
    pub(crate) fn on_null(state: &mut State, object: ObjectIndex) {
        state.facts.strings.terminated.retain(|it| it.object != object);
    }

    /// Whether `object` has a null pointer that does not end before the offset `end`.
    pub(crate) fn ends_within_vector(
        state: &State,
        heap: &Heap,
        object: ObjectIndex,
        end: &Form,
    ) -> bool {
        let size = terminator_size(heap, state.object(object).targets);
        size > 1 && state.is_known_terminated(object, &end.shifted(-size))
    }

    /// `object` is known to have a zero byte at `end`, which may be the first one from the anchor on.
    pub(crate) fn assume_terminator(heap: &Heap, object: &mut Object, end: Form, is_first: bool) {
        let is_string =
            !heap.sets.get(object.targets).iter().any(|it| heap.class(it.class).ends_with_null);
        object.facts.strings = End {
            terminator: Some(end),
            is_first_zero: is_first && is_string,
            ..object.facts.strings
        };
    }

    /// A copy has written a zero byte at `end`.
    pub(crate) fn on_copied_terminator(
        state: &mut State,
        heap: &mut Heap,
        object: ObjectIndex,
        end: Form,
    ) {
        if !state.may_be_vector(heap, object) {
            state.set_terminator(heap, object, end);
        }
    }

    /// Translates the terminator of an `object` that the caller gets from the exit state.
    pub(crate) fn import_object(import: &mut Import<'_>, object: &mut Object) {
        object.facts.strings.terminator =
            object.facts.strings.terminator.map(|end| import.form(&end));
    }
}

impl Object {
    /// The distance from the anchor to a zero byte within the object, as far as it is at hand.
    #[inline]
    pub(crate) fn terminator(&self) -> Option<Form> {
        self.facts.strings.terminator
    }
}

impl Fact for Strings {
    #[inline(always)]
    fn on_lifetime(state: &mut State, heap: &mut Heap, event: Lifetime) {
        match event {
            Lifetime::Declaration(class) => {
                state.unterminate_members(heap, class, TextSet::default())
            }
            Lifetime::Publication(object) => state.publish_texts(heap, object),
            _ => {}
        }
    }

    #[inline(always)]
    fn on_side_effect(state: &mut State, heap: &mut Heap, effect: SideEffect<'_>) {
        if let SideEffect::Flags(written) = effect {
            state.forget_members(heap, written);
        }
    }

    fn mentions(state: &State, object: ObjectIndex) -> bool {
        state.facts.strings.pointers_into(object).next().is_some()
    }

    fn on_new_thread(state: &mut State, heap: &Heap) {
        state.facts.strings.terminated.clear();
        for object in &mut state.objects {
            if object.declared.is_some_and(|class| heap.is_always_confined(class)) {
                object.facts.strings = End::default();
            }
        }
    }

    fn on_unification(state: &mut State, kept: ObjectIndex, other: ObjectIndex, distance: &Form) {
        let end = state.object(other).terminator().map(|end| Terminated::without_limit(other, end));
        let theirs = state.facts.strings.pointers_into(other).chain(end);
        for pointer in Vec::from_iter(theirs.filter_map(|it| it.moved_to(kept, distance))) {
            state.list_pointer(pointer);
        }
        if state.object(kept).facts.strings.terminator.is_none() {
            let terminator =
                state.object(other).facts.strings.terminator.and_then(|end| end.plus(1, distance));
            let end = &mut state.object_mut(kept).facts.strings;
            (end.terminator, end.is_first_zero) = (terminator, false);
        }
    }

    fn on_cell_known(state: &mut State, heap: &mut Heap, cell: &Cell) -> Outcome {
        state.pass_element(heap, cell)
    }

    fn on_disturbance(state: &mut State, object: ObjectIndex, effect: Flags) {
        state.disturb_terminator(object, effect);
        if effect.contains(Flags::OVERWRITTEN) {
            state.facts.strings.terminated.retain(|it| it.object != object);
            state.object_mut(object).facts.strings.members = TextSet::default();
        } else if effect.contains(Flags::EXTENDED) {
            for pointer in
                state.facts.strings.terminated.iter_mut().filter(|it| it.object == object)
            {
                pointer.limit = None;
            }
        }
    }

    fn before_join(heap: &mut Heap, first: &mut State, second: &mut State, purpose: Purpose) {
        if matches!(purpose, Purpose::Merge | Purpose::Widen(0)) {
            first.adopt_texts(heap, second, purpose != Purpose::Merge);
        }
        if !purpose.is_interface() {
            second.adopt_texts(heap, first, false);
        }
    }

    fn keeps_declared(join: &Join<'_>, objects: [ObjectIndex; 2]) -> bool {
        (0..2).all(|side| {
            let object = join.sides[side].object(objects[side]);
            // The status of a text says as much as a terminator in its last byte.
            let is_text = || object.declared.is_some_and(|class| join.heap.is_text(class));
            let is_scanned =
                !join.purpose.is_interface() && Self::mentions(join.sides[side], objects[side]);
            let end = object.terminator();
            is_scanned || end.is_some_and(|end| end != object.room.shifted(-1) || !is_text())
        })
    }

    fn join_object(join: &mut Join<'_>, pair: &[Side; 2], result: &mut Object) {
        if let Some((end, is_first)) = join.terminator_of(pair) {
            Self::assume_terminator(join.heap, result, end, is_first);
        }
        let existing = join.objects_of(pair).filter(|it| !it.targets.is_empty());
        result.facts.strings.members = existing
            .map(|it| it.facts.strings.members)
            .reduce(TextSet::intersection)
            .unwrap_or_default();
    }

    fn join_forms(join: &mut Join<'_>, frames: &[Frame]) {
        join.join_subscripts(frames);
        if matches!(join.purpose, Purpose::Merge | Purpose::Widen(0)) {
            for object in 0..join.pairs.len() {
                join.match_current_character(ObjectIndex(object as u32));
            }
        }
    }

    fn guess_thresholds(
        join: &Join<'_>,
        _: &(impl Iterator<Item = Value> + Clone),
        thresholds: &mut Vec<Form>,
    ) {
        let pointers = join.facts.strings.terminated.iter();
        thresholds.extend(pointers.filter_map(|pointer| pointer.offset.minus(&pointer.limit?)));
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

    fn export(state: &State, _: &mut Heap, entry: &mut State, _: &mut Changes) {
        entry.facts.strings.clone_from(&state.facts.strings);
    }

    fn import_rest(import: &mut Import<'_>, _: cfa::FuncId) {
        for pointer in &import.exit.facts.strings.terminated {
            let Some((object, shift)) = import.objects[pointer.object.index()] else { continue };
            let offset = import.form(&pointer.offset);
            let limit = pointer.limit.map(|limit| import.form(&limit));
            if let Some(pointer) = (Terminated { object, offset, limit }).moved_to(object, &shift) {
                import.caller.list_pointer(pointer);
            }
        }
    }

    fn admits(test: &Membership<'_>) -> Result<(), Mismatch> {
        for pointer in &test.state.facts.strings.terminated {
            if let Some((instance, offset)) = test.address(pointer.object, &pointer.offset) {
                require(test.may_be_terminated(instance, offset), || {
                    format!("no zero follows the offset {offset}")
                })?;
                if let Some((_, limit)) =
                    pointer.limit.and_then(|it| test.address(pointer.object, &it))
                    && limit - offset <= MAX_STRING
                {
                    require((offset..=limit).any(|at| test.is_zero_at(instance, at)), || {
                        format!("no zero lies between the offsets {offset} and {limit}")
                    })?;
                }
            }
        }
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
        let is_element = state.is_element_of_text(heap, object, &offset, value.bytes());
        let is_terminator = is_zero && is_element;
        let was_nonzero = is_element && old.is_some_and(|old| state.is_nonzero_element(&old));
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
