// SPDX-License-Identifier: Apache-2.0
//! The arguments of a call in a scenario, and which of them are inputs.

use std::ops::Range;

use c_harness::signature::{BytesMember, Meaning, Parameter, Signature};
use cfa::types::{Kind, Type};
use cfa_vm::Address;
use test_case::{Base, Bound, Class, Form, Input, Value};

use super::{Builder, Placed, depends_on_state};
use crate::callees;
use crate::forms::{self, Buffer, Passed, Reliance};
use crate::log::{Call, Operand, Source, Use};
use crate::scenarios::{Facts, is_text};

/// Bytes to which a member of a structure of the test points.
struct Held<'c> {
    holder: &'c Use,
    own: &'c Use,
    address: Address,
    input: Input,
    /// The members that have their number, as bytes of the holder.
    lengths: Vec<Range<usize>>,
}

/// The pointer to the bytes that the parameter at a `position` reads, with the use of their object.
fn text<'c>(
    call: &'c Call,
    signature: &Signature,
    position: usize,
) -> Option<(&'c Operand, &'c Use)> {
    let (parameter, argument) = (&signature.parameters[position], &call.arguments[position]);
    let (pointer, target) = match parameter.meaning {
        // The text of a variadic function tends to say what its further arguments are.
        _ if signature.is_variadic => return None,
        Meaning::Bytes { .. } => (argument, parameter.ty.target()?),
        // With a count, it is an array of strings.
        Meaning::Cursor
            if parameter.measure.is_none_or(|at| signature.parameters[at].ty.is_pointer()) =>
        {
            let view = &call.use_of(argument).filter(|it| it.view.slots.len() == 1)?.view;
            let slot = view
                .slots
                .iter()
                .find(|it| view.address + it.range.start as u64 == argument.bits)?;
            (&slot.value, parameter.ty.target()?.target()?)
        }
        _ => return None,
    };
    let own = call.use_of(pointer).filter(|it| !it.is_name && it.view.slots.is_empty())?;
    let is_read = own.is_read_first == Some(true);
    let is_input = match (target.qualifiers.constant, parameter.meaning) {
        (_, Meaning::Cursor) => is_read && !own.is_written,
        (true, _) => {
            target.kind != Kind::Void || parameter.measure.is_some() || call.is_of_c_library
        }
        (false, _) => {
            is_read
                && !own.view.has_bytes_of_library
                && (target.kind != Kind::Void || parameter.measure.is_some())
        }
    };
    is_input.then_some((pointer, own))
}

/// The bytes that a `call` is to read through the members of its arguments.
fn held_texts<'c>(facts: &Facts, call: &'c Call, signature: &Signature) -> Vec<Held<'c>> {
    let of_member = |parameter: &Parameter, argument: &Operand, member: &BytesMember| {
        let holder = call.use_of(argument)?;
        let (view, start) = (&holder.view, (argument.bits - holder.view.address) as usize);
        let pointer = &view.slots.iter().find(|it| it.range.start == start + member.offset)?.value;
        let own = call
            .use_of(pointer)
            .filter(|it| !it.is_name && !it.is_written && it.view.slots.is_empty())?;
        let object = &facts.log.objects[own.view.object];
        let is_new = !view.has_bytes_of_library || own.is_read_first == Some(true);
        if own.view.written.is_empty() || object.is_written_by_library || !is_new {
            return None;
        }
        let rest = own.view.rest(pointer.bits, object.size);
        let text = rest.iter().position(|&byte| byte == 0);
        let mut lengths =
            Vec::from_iter(member.lengths.iter().map(|it| start + it.start..start + it.end));
        let value = |it: &Range<usize>| view.number(it.start, it.len()).unwrap_or(0) as usize;
        let (count, bound) = match lengths.first().map(value) {
            Some(count @ 1..) if count == rest.len() || Some(count) == text => {
                (count, Bound::Length)
            }
            // The strings of a table are the programmer's.
            None if parameter.ty.target()?.qualifiers.constant
                && view.slots.len() <= parameter.members.len() =>
            {
                (text.filter(|_| own.is_read_first == Some(true))?, Bound::Terminator)
            }
            _ => return None,
        };
        lengths.retain(|it| value(it) > 0);
        let surplus = usize::from(bound == Bound::Terminator);
        let form = Form::Bytes { least: 0, most: Form::MAX_BYTES.max(count), surplus, bound };
        let input = Input { name: member.name.clone(), original: rest[..count].into(), form };
        lengths.iter().all(|it| value(it) == count).then_some(Held {
            holder,
            own,
            address: pointer.bits,
            input,
            lengths,
        })
    };
    let pairs = signature.parameters.iter().zip(&call.arguments);
    let members = pairs.flat_map(|(parameter, argument)| {
        parameter.members.iter().map(move |it| (parameter, argument, it))
    });
    members
        .filter_map(|(parameter, argument, member)| of_member(parameter, argument, member))
        .collect()
}

/// Whether a `call` gets bytes that may be varied.
pub(in crate::scenarios) fn has_text(facts: &Facts, call: &Call) -> bool {
    let Some(signature) = &call.signature else { return false };
    (0..signature.parameters.len()).any(|position| text(call, signature, position).is_some())
        || !held_texts(facts, call, signature).is_empty()
}

/// Whether a `call` gets a number that may be varied.
pub(in crate::scenarios) fn has_number(facts: &Facts, call: &Call) -> bool {
    (0..call.arguments.len()).any(|position| number(facts, call, position).is_some())
}

fn number(facts: &Facts, call: &Call, position: usize) -> Option<Input> {
    let (signature, argument) = (call.signature.as_ref()?, &call.arguments[position]);
    // Beside an array, a number may tell how many elements there are, or what they mean.
    let has_array =
        signature.parameters.iter().zip(&call.arguments).any(|(parameter, argument)| {
            let Some(target) = parameter.ty.target().filter(|_| parameter.measure.is_none()) else {
                return false;
            };
            let is_end = signature
                .parameters
                .iter()
                .any(|it| it.measure.is_some_and(|at| call.arguments[at].bits == argument.bits));
            match call.use_of(argument) {
                Some(own) if target.record().is_some() => {
                    !facts.log.objects[own.view.object].is_written_by_library
                }
                Some(own) => !is_end && facts.log.objects[own.view.object].size > 8,
                None => argument.bits != 0 && target.is_byte() && target.kind != Kind::Void,
            }
        });
    let is_free = argument.source == Source::Constant && !argument.is_derived;
    // What another object admits, as an index, this one need not.
    let takes_object = signature
        .parameters
        .iter()
        .zip(&call.arguments)
        .any(|(it, argument)| it.ty.is_pointer() && it.measure.is_none() && argument.bits != 0);
    let parameter = signature.parameters.get(position)?;
    let is_unchecked = parameter.meaning == Meaning::Number { is_checked: false }
        && matches!(parameter.ty.kind, Kind::Integer(_));
    let is_free = is_free && !(takes_object && is_unchecked);
    let seen = facts.numbers.get(&(call.function.name.clone(), position));
    forms::number(
        signature,
        position,
        argument.bits as i64,
        seen.filter(|_| is_free && !has_array && !signature.is_variadic)?,
    )
}

impl Builder<'_> {
    /// The arguments of a `call`, after the steps that fill the objects which it gets.
    pub(super) fn arguments(
        &mut self,
        call: &Call,
        signature: &Signature,
        is_later: bool,
    ) -> Option<Vec<Value>> {
        let bits = Vec::from_iter(call.arguments.iter().map(|it| it.bits));
        let (mut lengths, mut held, mut has_string) = (Vec::new(), Vec::new(), false);
        // The address and the size of each input of this call.
        let mut own_inputs = Vec::<(Address, usize)>::new();
        for position in
            (0..signature.parameters.len()).filter(|_| self.is_varied).collect::<Vec<_>>()
        {
            let Some((pointer, own)) = text(call, signature, position) else { continue };
            if own_inputs
                .iter()
                .any(|&(start, count)| (start..=start + count as u64).contains(&pointer.bits))
            {
                continue;
            }
            let passed = Passed {
                signature,
                arguments: &bits,
                position,
                address: pointer.bits,
                rest: &own.view.rest(pointer.bits, self.facts.log.objects[own.view.object].size),
                heeds_terminator: own.is_read_first.is_none()
                    && is_text(&signature.parameters[position])
                    || self.facts.takes_string(call, position),
                is_written: own.is_written,
            };
            let Buffer { input, length } = passed.buffer(self.reliance);
            own_inputs.push((pointer.bits, input.original.len()));
            has_string |= length.is_none();
            let index = self.place_input(pointer.bits, own, input)?;
            lengths.extend(length.map(|at| (at, index)));
        }
        let may_resize = self.is_varied && self.reliance < Reliance::Size;
        for mut text in held_texts(self.facts, call, signature).into_iter().filter(|_| may_resize) {
            if let Form::Bytes { surplus, .. } = &mut text.input.form {
                *surplus |= usize::from(self.reliance > Reliance::Bounds);
            }
            let index = self.place_input(text.address, text.own, text.input)?;
            held.extend(
                text.lengths.into_iter().map(|bytes| (text.holder.view.object, bytes, index)),
            );
        }
        self.fill_objects(call, signature, &held, is_later)?;
        let types = signature.parameters.iter().map(|it| callees::class(&it.ty));
        let classes = Vec::from_iter(types.flatten().chain(call.further_classes.iter().copied()));
        let mut values = Vec::new();
        for (position, (argument, class)) in call.arguments.iter().zip(classes).enumerate() {
            let plain = |base: Base, offset: i64| Value { base, offset, class, is_cast: false };
            let parameter = signature.parameters.get(position);
            let measured = signature
                .parameters
                .iter()
                .zip(&call.arguments)
                .filter(|(it, _)| it.measure == Some(position));
            let measures_own = measured.clone().next().is_some()
                && measured
                    .clone()
                    .all(|(_, it)| matches!(it.source, Source::Object(_)) || it.bits == 0);
            let value = if let Some(&(_, input)) = lengths.iter().find(|(at, _)| *at == position) {
                plain(
                    Base::Length(input),
                    argument.bits as i64 - self.scenario.inputs[input].original.len() as i64,
                )
            } else if let Some(input) = self.end_of_empty(call, signature, position) {
                plain(Base::End(input), 0)
            } else if measures_own && class != Class::Pointer {
                plain(Base::Zero, argument.bits as i64)
            } else if let Some(input) =
                number(self.facts, call, position).filter(|_| self.is_varied && !has_string)
            {
                self.scenario.inputs.push(input);
                plain(Base::Input(self.scenario.inputs.len() - 1), 0)
            } else {
                let is_constant = argument.source == Source::Constant;
                let is_bound =
                    parameter.is_some() && is_constant && depends_on_state(signature, position);
                if is_later && (argument.is_derived || is_bound && !call.is_of_c_library) {
                    return None;
                }
                let mut value = self.value(argument, class)?;
                // An offset into a result suits only the original text.
                let is_of_varied =
                    matches!(value.base, Base::Result(step) if step >= self.scenario.set_up);
                let is_bytes = parameter.and_then(|it| it.ty.target()).is_some_and(Type::is_byte);
                if self.is_varied && is_of_varied && is_bytes && value.offset != 0 {
                    return None;
                }
                value.is_cast =
                    class == Class::Pointer && !self.fits(argument, parameter.map(|it| &it.ty));
                value
            };
            values.push(value);
        }
        Some(values)
    }

    /// Whether C takes the pointer in `argument` for one of a type, without a cast.
    fn fits(&self, argument: &Operand, ty: Option<&Type>) -> bool {
        let (Source::Result(position), Some(ty)) = (&argument.source, ty) else {
            return ty.is_none();
        };
        let signature =
            self.facts.log.records[*position].call().and_then(|it| it.signature.as_ref());
        signature.is_none_or(|it| callees::converts(&it.result, ty))
    }

    /// The empty input whose end the parameter at a `position` is meant to be, although it is its start too.
    fn end_of_empty(&self, call: &Call, signature: &Signature, position: usize) -> Option<usize> {
        let address = call.arguments[position].bits;
        let is_end = signature.parameters.iter().any(|it| it.measure == Some(position));
        let placed = self.placed.iter().rfind(|it| it.address == address && is_end)?;
        self.scenario.inputs[placed.input].original.is_empty().then_some(placed.input)
    }

    /// Makes an `input` of the bytes at an `address`, unless an earlier call has, and returns its position. `None` if
    /// that call has taken them otherwise.
    fn place_input(&mut self, address: Address, own: &Use, input: Input) -> Option<usize> {
        let known = self.placed.iter().rposition(|it| it.address == address);
        if let Some(index) = known.map(|it| self.placed[it].input) {
            let earlier = &mut self.scenario.inputs[index];
            let has_same_start = earlier.original.starts_with(&input.original)
                || input.original.starts_with(&earlier.original);
            if let (
                Form::Bytes { least, most, surplus, bound },
                Form::Bytes { least: l, most: m, surplus: s, bound: b },
            ) = (&mut earlier.form, &input.form)
                && earlier.original == input.original
            {
                (*least, *most, *surplus) = ((*least).max(*l), (*most).min(*m), (*surplus).max(*s));
                *bound = if *b == Bound::Length { *bound } else { *b };
                return Some(index);
            } else if has_same_start {
                return None;
            }
        }
        let index = self.scenario.inputs.len();
        if self.facts.log.objects[own.view.object].is_freed_by_library {
            self.scenario.given_away.push(Base::Input(index));
        }
        self.scenario.inputs.push(input);
        self.placed.push(Placed { address, input: index });
        Some(index)
    }
}
