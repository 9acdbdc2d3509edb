// SPDX-License-Identifier: Apache-2.0
//! Summaries of the library models that read or print strings.

use cfa::IntTy;
use mem_invariants::Heap;
use mem_numbers::Form;
use mem_values::{Flags, Values};
use numeric::Interval;

use crate::cells::{Block, Exit, ModelSummary};
use crate::facts::Initialisation;
use crate::state::{Cell, State, Value};

/// The summary of the model `name`.
pub(crate) fn summary_of(name: &str) -> Option<ModelSummary> {
    Some(match name {
        "strlen" => State::strlen,
        "strcpy" => State::strcpy,
        "strcmp" | "strcasecmp" => State::strcmp,
        "strstr" | "strcasestr" => State::strstr,
        "strncpy" => State::strncpy,
        "strlcpy" => State::strlcpy,
        "strncmp" | "strncasecmp" => State::strncmp,
        "strspn" | "strcspn" => State::strspn,
        "strchr" | "strrchr" => State::strchr,
        "__print_character_char" => State::print_character,
        "__print_characters_char" => State::print_characters,
        "__print_text_char" => State::print_text,
        "__print_decimal_4_char" | "__print_decimal_8_char" => State::print_decimal,
        _ => return None,
    })
}

impl State {
    /// A fresh symbol constrained to `0..=most`, where `most` must not be negative. `None` if the
    /// constraint is infeasible.
    fn any_up_to(&mut self, most: &Form) -> Option<Form> {
        let number = self.numbers.any_in(Interval::new(0, self.numbers.bounds(most).high.max(0)));
        self.numbers.assume_at_most(&number, most).ok()?;
        Some(number)
    }

    fn strlen(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let text = self.read_string(heap, *arguments.first()?)?;
        Some(vec![(self, Value::number(text.length, heap.word))])
    }

    fn strcpy(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[to, from] = arguments else { return None };
        let text = self.read_string(heap, from)?;
        let source = Block { length: text.length.shifted(1), ..text };
        let target = self
            .writable(heap, to, source.length)
            .filter(|it| !self.may_be_vector(heap, it.object))?;
        if !heap.tables.checks_overlap && self.may_alias(heap, target.object, source.object) {
            return None;
        }
        let is_appended = self.rely_on_first_zero(heap, target.object, &target.offset);
        self.copy(heap, [target, source], 1, false);
        self.set_terminator(heap, target.object, target.offset.plus(1, &text.length)?);
        self.object_mut(target.object).facts.strings.is_first_zero =
            is_appended || target.offset == Form::ZERO;
        Some(vec![(self, to)])
    }

    /// Reads the string at `from` for a copy to a buffer of `size` bytes at `to`, which must not overlap it.
    /// Returns the buffer and the string.
    fn prepare_bounded_copy(&mut self, heap: &mut Heap, arguments: &[Value]) -> Option<[Block; 2]> {
        let &[to, from, size] = arguments else { return None };
        let (text, size) = (self.read_string(heap, from)?, self.unsigned(heap, size));
        let buffer = self.writable(heap, to, size)?;
        let may_overlap =
            self.may_intersect(heap, &buffer, &Block { length: text.length.shifted(1), ..text });
        (!may_overlap && !self.may_be_vector(heap, buffer.object)).then_some([buffer, text])
    }

    fn strncpy(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let [buffer, text] = self.prepare_bounded_copy(heap, arguments)?;
        if self.numbers.is_at_most(&text.length.shifted(1), &buffer.length) {
            self.fill_with_text(heap, buffer);
            self.set_terminator(heap, buffer.object, buffer.offset.plus(1, &text.length)?);
        } else {
            self.fill(heap, buffer, Values::only(Flags::NUMBER));
        }
        Some(vec![(self, arguments[0])])
    }

    fn strlcpy(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let [buffer, text] = self.prepare_bounded_copy(heap, arguments)?;
        if self.numbers.bounds(&buffer.length).low < 1 {
            return None;
        }
        let count = self.any_up_to(&buffer.length.shifted(-1))?;
        self.numbers.assume_at_most(&count, &text.length).ok()?;
        self.fill_with_text(heap, Block { length: count.shifted(1), ..buffer });
        self.set_terminator(heap, buffer.object, buffer.offset.plus(1, &count)?);
        Some(vec![(self, Value::number(text.length, heap.word))])
    }

    /// Writes any characters to `block`, which is not empty, and then a zero to its last byte.
    fn fill_with_text(&mut self, heap: &mut Heap, block: Block) {
        let length = block.length.shifted(-1);
        let Some(offset) = block.offset.plus(1, &length) else {
            return self.fill(heap, block, Values::only(Flags::NUMBER));
        };
        // In this order, each pointer stays terminated.
        let last = Block { offset, length: Form::constant(1), ..block };
        self.fill(heap, last, Values::only(Flags::ZERO));
        self.set_terminator(heap, block.object, offset);
        self.fill(heap, Block { length, ..block }, Values::only(Flags::NUMBER));
        Initialisation::on_fill(self, heap, block, true);
    }

    fn strstr(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[text, part] = arguments else { return None };
        let wanted = self.read_string(heap, part)?.length;
        let Block { object, length, .. } = self.read_string(heap, text)?;
        let mut exits = vec![(self.clone(), Value::constant(0, text.ty))];
        if self.numbers.assume_at_most(&wanted, &length).is_ok() {
            let index = self.any_up_to(&length.minus(&wanted)?)?;
            let found = self.displaced(text, index);
            self.add_terminated(object, found.form.shifted(self.numbers.interval(&wanted).low));
            exits.push((self, found));
        }
        Some(exits)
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
            let text = [left, right][one];
            if let (Some(object), Some(offset)) = (text.object, text.form.plus(1, &least)) {
                equal.add_terminated(object, offset);
            }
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
            let offset = found.form;
            self.add_terminated(object, offset.shifted(1));
            if self.find_cell(object, &offset, 1).is_none() {
                let character = Block { object, offset, length: Form::constant(1) };
                let is_initialised = heap.tables.checks_initialisation
                    && !self.may_be_uninitialised(heap, character);
                let wanted = Value { is_initialised, ..wanted };
                self.add_cell(heap, Cell::clean(object, offset, wanted));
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
            let is_positive = self.numbers.bounds(&size).low > 0;
            self.numbers.assume_at_most(&length, &size.shifted(-i128::from(is_positive))).ok()?;
            // The fill only bounds what may change, and so says nothing about what is initialised.
            self.fill_bytes(heap, Block { length, ..block }, Values::only(Flags::NUMBER), false);
            if self.numbers.is_at_most(&end.shifted(1), &size)
                && let Some(offset) = block.offset.plus(1, &at)
            {
                Initialisation::on_fill(
                    &mut self,
                    heap,
                    Block { offset, length: count, ..block },
                    true,
                );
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
