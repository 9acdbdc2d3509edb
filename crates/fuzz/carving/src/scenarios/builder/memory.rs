// SPDX-License-Identifier: Apache-2.0
//! The objects that a scenario provides in place of those of the test, and the steps that fill them.

use c_harness::signature::Signature;
use cfa_vm::Address;
use test_case::{Action, Base, Class, Form, TestObject, Value};

use super::Builder;
use crate::log::{Call, ObjectId, Source, Use};

/// The most bytes other than zeros that a scenario writes into one object for one call.
const MAX_WRITTEN: usize = 1 << 16;

/// A member that has the length of an input: its object, its bytes, and the position of the input.
pub(super) type HeldLength = (ObjectId, std::ops::Range<usize>, usize);

impl Builder<'_> {
    /// The input that includes an `address`, or ends there, with the start of its original bytes.
    fn input_at(&self, address: Address) -> Option<(usize, Address, Address)> {
        let range = |it: &super::Placed| {
            (
                it.input,
                it.address,
                it.address + self.scenario.inputs[it.input].original.len() as u64,
            )
        };
        let mut ranges = self.placed.iter().rev().map(range);
        ranges
            .clone()
            .find(|it| it.1 == address)
            .or_else(|| ranges.find(|it| (it.1..=it.2).contains(&address)))
    }

    /// The base for an `address` in the object of the test with an `id`, and the address for which that base stands.
    pub(super) fn place_in(&self, id: ObjectId, address: Address) -> Option<(Base, Address)> {
        match (self.input_at(address), self.objects.get(&id)) {
            (Some((input, start, _)), _) if address == start => Some((Base::Input(input), start)),
            (Some((input, _, end)), _) if address == end => Some((Base::End(input), end)),
            (Some((input, start, _)), _) => {
                let is_fixed = matches!(self.scenario.inputs[input].form, Form::Bytes { least, most, .. } if least == most);
                is_fixed.then_some((Base::Input(input), start))
            }
            (None, Some(&(index, _))) => {
                Some((Base::Object(index), self.facts.log.objects[id].address))
            }
            (None, None) => None,
        }
    }

    /// Provides the objects that a `call` gets, with what the test has written into them since an earlier step has.
    pub(super) fn fill_objects(
        &mut self,
        call: &Call,
        signature: &Signature,
        held: &[HeldLength],
        is_later: bool,
    ) -> Option<()> {
        // The library fills anew what was an input before.
        for own in call.uses.iter().filter(|it| it.is_read_first == Some(false)) {
            let (start, size) = (own.view.address, self.facts.log.objects[own.view.object].size);
            self.placed.retain(|it| !(start..=start + size).contains(&it.address));
        }
        let slots = call.uses.iter().flat_map(|it| &it.view.slots);
        let pointers = Vec::from_iter(call.arguments.iter().chain(slots.map(|it| &it.value)));
        let is_needed = |own: &&Use| {
            let mut into =
                pointers.iter().filter(|it| it.source == Source::Object(own.view.object));
            into.any(|it| self.input_at(it.bits).is_none())
        };
        let needed = Vec::from_iter(call.uses.iter().filter(is_needed));
        needed.iter().for_each(|own| self.provide(call, signature, own));
        needed.into_iter().try_for_each(|own| self.fill(own, held, is_later))
    }

    fn provide(&mut self, call: &Call, signature: &Signature, own: &Use) {
        let (id, count) = (own.view.object, self.scenario.objects.len());
        let object = &self.facts.log.objects[id];
        let mut parameters = signature.parameters.iter().zip(&call.arguments);
        let parameter = parameters.find(|(_, it)| it.source == Source::Object(id)).map(|it| it.0);
        let (index, _) = *self.objects.entry(id).or_insert((count, 0));
        if index == count {
            let name = parameter.map_or("object", |it| &it.name).into();
            let target = parameter.and_then(|it| it.ty.target());
            let is_buffer = target.is_some_and(|it| it.is_byte() && !it.qualifiers.constant);
            self.scenario.objects.push(TestObject {
                name,
                size: object.size,
                is_measured: false,
                is_buffer,
            });
            self.scenario
                .given_away
                .extend(object.is_freed_by_library.then_some(Base::Object(index)));
        }
        // An array of other things than bytes has a count, which is taken to be right.
        let length = parameter
            .and_then(|it| it.measure)
            .filter(|&at| !signature.parameters[at].ty.is_pointer());
        let has_size =
            call.arguments.iter().any(|it| it.source == Source::Constant && it.bits == object.size);
        let has_end = call.arguments.iter().any(|it| it.bits == object.address + object.size);
        let is_shared =
            |at: usize| signature.parameters.iter().filter(|it| it.measure == Some(at)).count() > 1;
        self.scenario.objects[index].is_measured |= match length {
            Some(at) => !is_shared(at),
            None => {
                has_end || has_size && signature.parameters.iter().all(|it| it.measure.is_none())
            }
        };
    }

    fn fill(&mut self, own: &Use, held: &[HeldLength], is_later: bool) -> Option<()> {
        let view = &own.view;
        let (index, since) = self.objects[&view.object];
        let at = |offset: usize| Value {
            base: Base::Object(index),
            offset: offset as i64,
            class: Class::Pointer,
            is_cast: false,
        };
        let fresh = Vec::from_iter(view.written.iter().filter(|(_, stamp)| *stamp > since));
        let held = Vec::from_iter(held.iter().filter(|it| it.0 == view.object));
        // What the test writes beside the library's own state suits only the original input.
        if is_later
            && since > 0
            && view.has_bytes_of_library
            && !fresh.is_empty()
            && held.is_empty()
        {
            return None;
        }
        let mut bytes = view.bytes.clone();
        view.slots
            .iter()
            .filter_map(|slot| Some(slot.range.clone()).filter(|it| it.end <= view.bytes.len()))
            .for_each(|it| bytes[it].fill(0));
        for (range, _) in &fresh {
            let mut range = range.clone();
            if since == 0 && !view.has_bytes_of_library {
                range.start += bytes[range.clone()].iter().take_while(|&&byte| byte == 0).count();
                range.end -=
                    bytes[range.clone()].iter().rev().take_while(|&&byte| byte == 0).count();
            }
            if range.len() > MAX_WRITTEN {
                return None;
            } else if !range.is_empty() {
                self.push_unguarded(|_| {
                    Some(Action::Write { to: at(range.start), bytes: bytes[range].into() })
                })?;
            }
        }
        for slot in &view.slots {
            let is_length = held.iter().any(|it| it.1.start == slot.range.start);
            if is_later && slot.value.is_derived && !is_length {
                return None;
            } else if is_length || slot.value.source == Source::Unknown {
                continue;
            } else if fresh.iter().any(|(range, _)| range.contains(&slot.range.start)) {
                let (to, size) = (at(slot.range.start), slot.range.len());
                self.push_unguarded(|this| {
                    Some(Action::Store { to, size, value: this.stored_value(&slot.value)? })
                })?;
            } else if matches!(slot.value.source, Source::Result(_)) {
                // An earlier step has stored it, and the call needs the same guards.
                self.stored_value(&slot.value)?;
            }
        }
        for (_, bytes, input) in held {
            let (offset, size, input) = (bytes.start, bytes.len(), *input);
            let value = Value {
                base: Base::Length(input),
                offset: 0,
                class: Class::Unsigned,
                is_cast: false,
            };
            self.push_unguarded(|_| Some(Action::Store { to: at(offset), size, value }))?;
        }
        let latest = view.written.iter().map(|&(_, stamp)| stamp).fold(since.max(1), u32::max);
        self.objects.insert(view.object, (index, latest));
        Some(())
    }
}
