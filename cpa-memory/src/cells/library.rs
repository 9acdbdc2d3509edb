// SPDX-License-Identifier: Apache-2.0
//! Summaries of the library models that loop over bytes.
//!
//! A summary applies only in a state in which no check of the model can fail, as when `strlen` gets a
//! terminated string. In any other state the model itself is analysed, and raises the alarms.
//! The same holds if other code may run between its accesses. Only the alarm about an uninitialised
//! character comes from the summary, since the execution goes on after that fault.

use std::sync::Arc;

use cfa::{FuncId, IntTy};
use cpa_core::domain::Alarms;
use mem_numbers::form::Form;
use mem_tables::{Effect, Scan};
use mem_unknowns::Heap;
use mem_values::flags::Flags;
use mem_values::hull::Values;
use numeric::Interval;

use crate::MemoryDomain;
use crate::cells::Block;
use crate::initialisation::raise_alarm;
use crate::state::{Cell, Provenance, State, Value};
use crate::unanalysed::background;

/// The models that only reject some counterexamples. They write nothing, and access only the
/// library's own tables.
const FILTERS_OF_COUNTEREXAMPLES: [&str; 4] =
    ["__expect_access", "__expect_access_through", "__expect_mode", "__expect_open"];

/// A state in which a model returns, with its result.
type Exit = (State, Value);

impl MemoryDomain {
    /// The states at the exit of a library model, if it has a summary that applies to an entry state.
    pub(crate) fn exits_of_model(
        &mut self,
        func: FuncId,
        entry: &State,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<State>> {
        let name = cfa::plain_name(&self.cfg.func(func).name);
        if FILTERS_OF_COUNTEREXAMPLES.contains(&name) {
            return Some(vec![entry.clone()]);
        }
        if self.cfg.func(func).meets_devices || self.heap.background != Effect::default() {
            return None;
        }
        entry.after_model(&mut self.heap, func, alarms)
    }

    /// The states after `scan`, a loop that looks for the end of a string. `None` if the summary of
    /// such loops does not apply to `entry`.
    pub(crate) fn exits_of_scan(
        &mut self,
        scan: Scan,
        entry: &State,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<State>> {
        if background(&self.heap, &[], scan.load) != Effect::default() {
            return None;
        }
        let mut state = entry.clone();
        self.heap.edge = scan.load;
        let start = state.evaluate(&mut self.heap, scan.address).ok()?;
        let dispatcher = scan.interrupt.map(|it| it.dispatcher);
        if !state.is_undisturbed(&mut self.heap, dispatcher, &[start], None) {
            return None;
        }
        let exit = state.clone().after_scan(&mut self.heap, scan, start)?;
        state.check_characters(&mut self.heap, &[start], alarms);
        Some(vec![exit])
    }
}

impl State {
    /// The states at the exit of a library model, if it has a summary that applies to this entry state,
    /// and nothing disturbs it.
    fn after_model(
        &self,
        heap: &mut Heap,
        func: FuncId,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<Self>> {
        let ir = Arc::clone(&heap.ir);
        let function = &ir.module.funcs[func.index()];
        let summary: fn(Self, &mut Heap, &[Value]) -> Option<Vec<Exit>> =
            match cfa::plain_name(&function.name) {
                "memmove" => Self::memmove,
                // Their bodies are loops over bytes only if a handler may interrupt them.
                "memcpy" if heap.tables.interrupts.contains_key(&func) => Self::memmove,
                "memset" if heap.tables.interrupts.contains_key(&func) => Self::memset,
                "strlen" => Self::strlen,
                "strcpy" => Self::strcpy,
                "strcmp" => Self::strcmp,
                "strncmp" => Self::strncmp,
                "strspn" | "strcspn" => Self::strspn,
                "strchr" | "strrchr" => Self::strchr,
                "__print_character_char" => Self::print_character,
                "__print_characters_char" => Self::print_characters,
                "__print_text_char" => Self::print_text,
                "__print_decimal_4_char" | "__print_decimal_8_char" => Self::print_decimal,
                _ => return None,
            };
        let arguments: Option<Vec<Value>> =
            function.params.iter().map(|&param| self.local(param)).collect();
        let (arguments, name) = (arguments?, cfa::plain_name(&function.name));
        let written =
            arguments.first().copied().filter(|_| name == "strcpy" || !name.starts_with("str"));
        let dispatcher = heap.tables.interrupts.get(&func).map(|it| it.dispatcher);
        let calls_other_code =
            dispatcher.is_none() && heap.tables.calls_user.contains(func.index());
        if calls_other_code || !self.is_undisturbed(heap, dispatcher, &arguments, written) {
            return None;
        }
        let exits = summary(self.clone(), heap, &arguments)?;
        if !name.starts_with("mem") {
            self.check_characters(heap, &arguments[usize::from(written.is_some())..], alarms);
        }
        let with_result = |(mut state, value): Exit| {
            let typed = |ret: cfa::VarId| Value {
                ty: ir.module.vars[ret.index()].ty,
                ..value.initialised(heap)
            };
            *state.frame_mut() = Vec::from_iter(function.ret.map(|ret| (ret, typed(ret))));
            state
        };
        Some(exits.into_iter().map(with_result).collect())
    }

    /// Raises an alarm if one of `arguments` is a string whose characters may be uninitialised.
    fn check_characters(&self, heap: &mut Heap, arguments: &[Value], alarms: &mut dyn Alarms) {
        if !heap.tables.checks_initialisation {
            return;
        }
        let mut reader = self.clone();
        for &pointer in arguments.iter().filter(|it| it.object.is_some()) {
            let text = reader.read_string(heap, pointer);
            if text.is_none_or(|text| {
                reader.may_be_uninitialised(heap, Block { length: text.length.shifted(1), ..text })
            }) {
                raise_alarm(alarms);
            }
        }
    }

    /// The state after a loop that looks for the end of a string, if there certainly is one.
    fn after_scan(mut self, heap: &mut Heap, scan: Scan, start: Value) -> Option<Self> {
        let text = self.read_string(heap, start)?;
        let index = self.local(scan.index).filter(|index| index.object.is_none())?;
        let end = self.displaced(index, text.length);
        self.assign(heap, scan.index, end.initialised(heap)).ok()?;
        self.assign(heap, scan.character, Value::constant(0, index.ty).initialised(heap)).ok()?;
        Some(self)
    }

    fn unsigned(&mut self, heap: &mut Heap, value: Value) -> Form {
        let form = self.as_number(heap, value);
        self.exact(form, IntTy { signed: false, ..value.ty })
    }

    /// A fresh symbol constrained to `0..=most`, where `most` must not be negative. `None` if the
    /// constraint is infeasible.
    fn any_up_to(&mut self, most: &Form) -> Option<Form> {
        let number = self.numbers.any_in(Interval::new(0, self.numbers.bounds(most).high.max(0)));
        self.numbers.assume_at_most(&number, most).ok()?;
        Some(number)
    }

    /// The block of `length` bytes at `pointer`, if it provably lies within a live, writable
    /// object.
    fn writable(&mut self, heap: &mut Heap, pointer: Value, length: Form) -> Option<Block> {
        let object = self.live_object(heap, pointer)?;
        self.access_whole(heap, object, (&pointer.form, &length));
        let is_valid = !self.has_class(heap, object, |class| class.is_read_only)
            && self.is_inside(heap, object, &pointer.form, &length);
        is_valid.then_some(Block { object, offset: pointer.form, length })
    }

    /// The summary of `memmove`, whose call has already checked both blocks. The loops of the model
    /// would hide that the function copies pointers.
    fn memmove(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[to, from, count] = arguments else { return None };
        let length = self.unsigned(heap, count);
        let blocks = [to, from].map(|pointer| {
            let (object, pointer) = self.as_pointer(heap, pointer);
            self.note_access(heap, object);
            Block { object, offset: pointer.form, length }
        });
        let mut cases = if heap.tracks_shapes() {
            self.cases_for_blocks(heap, &[blocks[1], blocks[0]])
        } else {
            vec![self]
        };
        cases.iter_mut().for_each(|case| case.copy(heap, blocks, 1, false));
        Some(cases.into_iter().map(|case| (case, to)).collect())
    }

    /// The summary of `memset` for the byte 0. Its call has already checked the block.
    fn memset(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[to, byte, count] = arguments else { return None };
        if byte.as_constant() != Some(0) {
            return None;
        }
        let length = self.unsigned(heap, count);
        let block = self.writable(heap, to, length)?;
        self.fill(heap, block, Values::only(Flags::ZERO));
        Some(vec![(self, to)])
    }

    fn strlen(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let text = self.read_string(heap, *arguments.first()?)?;
        Some(vec![(self, Value::number(text.length, heap.word))])
    }

    fn strcpy(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[to, from] = arguments else { return None };
        let text = self.read_string(heap, from)?;
        let source = Block { length: text.length.shifted(1), ..text };
        let target = self.writable(heap, to, source.length)?;
        if !heap.tables.checks_overlap && self.may_alias(heap, target.object, source.object) {
            return None;
        }
        let is_appended = self.rely_on_first_zero(heap, target.object, &target.offset);
        self.copy(heap, [target, source], 1, false);
        self.set_terminator(heap, target.object, target.offset.plus(1, &text.length)?);
        self.object_mut(target.object).is_first_zero = is_appended || target.offset == Form::ZERO;
        Some(vec![(self, to)])
    }

    fn strcmp(self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[left, right] = arguments else { return None };
        self.strncmp(heap, &[left, right, Value::constant(heap.word.max(), heap.word)])
    }

    /// The summary of `strncmp`. If the result is 0, both strings have equally many characters
    /// within the compared prefix.
    fn strncmp(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[left, right, count] = arguments else { return None };
        let lengths = [self.read_string(heap, left)?.length, self.read_string(heap, right)?.length];
        let (count, int) = (self.unsigned(heap, count), heap.module().machine.int());
        let mut equal = self.clone();
        let is_feasible = [(0, 1), (1, 0)].into_iter().all(|(one, other)| {
            let least = if self.numbers.is_at_most(&count, &lengths[other]) {
                count
            } else {
                let bounds = [count, lengths[other]].map(|form| self.numbers.interval(&form).low);
                Form::constant(bounds[0].min(bounds[1]))
            };
            equal.numbers.assume_at_most(&least, &lengths[one]).is_ok()
        });
        let mut exits = Vec::from_iter(is_feasible.then_some((equal, Value::constant(0, int))));
        let difference = self.numbers.any_in(Interval::new(-255, 255));
        self.numbers.assume_nonzero(&difference).ok()?;
        exits.push((self, Value::number(difference, int)));
        Some(exits)
    }

    fn strspn(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[text, set] = arguments else { return None };
        let length = self.read_string(heap, text)?.length;
        self.read_string(heap, set)?;
        let span = self.any_up_to(&length)?;
        Some(vec![(self, Value::number(span, heap.word))])
    }

    /// The summary of `strchr`, which covers only the search for a character other than the
    /// terminator.
    fn strchr(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[text, wanted] = arguments else { return None };
        let wanted = self.converted(heap, wanted, IntTy { bits: 8, signed: true });
        let Block { object, length, .. } = self.read_string(heap, text)?;
        if !self.is_nonzero_character(&wanted) {
            return None;
        }
        let mut exits = vec![(self.clone(), Value::constant(0, text.ty))];
        if self.numbers.assume(&length.negated().shifted(1)).is_ok() {
            let index = self.any_up_to(&length.shifted(-1))?;
            let found = self.displaced(text, index);
            let (offset, provenance) = (found.form, Provenance::default());
            if self.find_cell(object, &offset, 1).is_none() {
                let character = Block { object, offset, length: Form::constant(1) };
                let is_initialised = heap.tables.checks_initialisation
                    && !self.may_be_uninitialised(heap, character);
                let wanted = Value { is_initialised, ..wanted };
                self.add_cell(
                    heap,
                    Cell { object, offset, value: wanted, is_dirty: false, provenance },
                );
            }
            exits.push((self, found));
        }
        Some(exits)
    }

    /// Appends `count` characters to the output of `snprintf`, whose buffer, size and length so far are
    /// the first three arguments.
    fn print(mut self, heap: &mut Heap, arguments: &[Value], count: Form) -> Option<Vec<Exit>> {
        let &[text, size, at, ..] = arguments else { return None };
        let (size, at) = (self.unsigned(heap, size), self.unsigned(heap, at));
        let end = at.plus(1, &count)?;
        if self.numbers.interval(&end).high >= heap.word.max() {
            // The length may wrap around.
            return None;
        }
        if self.numbers.interval(&size).high > 0 {
            let block =
                self.writable(heap, text, end).or_else(|| self.writable(heap, text, size))?;
            let length = self.any_up_to(&block.length)?;
            self.numbers.assume_at_most(&length, &size).ok()?;
            // The fill only bounds what may change, and so says nothing about what is initialised.
            let prefixes = self.prefixes.clone();
            self.fill(heap, Block { length, ..block }, Values::only(Flags::NUMBER));
            self.prefixes = prefixes;
            if self.numbers.is_at_most(&end.shifted(1), &size)
                && let Some(offset) = block.offset.plus(1, &at)
            {
                self.note_initialised(heap, Block { offset, length: count, ..block });
            }
        }
        let end = self.simplified(end, heap.word);
        Some(vec![(self, Value::number(end, heap.word))])
    }

    fn print_character(self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        self.print(heap, arguments, Form::constant(1))
    }

    fn print_characters(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[_, _, _, literal, count] = arguments else { return None };
        let (count, object) = (self.unsigned(heap, count), self.live_object(heap, literal)?);
        let is_literal = !self.has_class(heap, object, |class| !class.is_fixed);
        if !is_literal || !self.is_inside(heap, object, &literal.form, &count) {
            return None;
        }
        self.print(heap, arguments, count)
    }

    fn print_text(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[to, _, _, from, most, width] = arguments else { return None };
        let text = self.read_string(heap, from)?;
        if self.may_alias(heap, to.object?, text.object) {
            return None;
        }
        let (most, width) = (most.as_constant()?, width.as_constant()?);
        let bounds = self.numbers.bounds(&text.length);
        if width == 0 && bounds.high <= most {
            return self.print(heap, arguments, text.length);
        }
        let count = self.numbers.any_in(Interval::new(width, bounds.high.min(most).max(width)));
        self.numbers.assume_at_most(&count, &text.length.shifted(width)).ok()?;
        self.print(heap, arguments, count)
    }

    fn print_decimal(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[_, _, _, amount, negative, width, _] = arguments else { return None };
        let [amount, negative] = [amount, negative].map(|value| {
            let form = self.unsigned(heap, value);
            self.numbers.bounds(&form).high
        });
        let (digits, width) = (amount.max(1).ilog10() + 1, width.as_constant()?);
        let most = (i128::from(digits) + negative).max(width);
        let count = self.numbers.any_in(Interval::new(width.max(1), most));
        self.print(heap, arguments, count)
    }
}
