// SPDX-License-Identifier: Apache-2.0
//! Follows the bytes of the input through registers and memory.
//!
//! The *origin* of a value is the short range of the input from which it is computed. This is taint analysis with one
//! range in place of a set of bytes (Chen and Chen, Angora, 2018, section 3.2), so it costs a few instructions for each
//! one of the program. It may err either way, since it only suggests changes.

use std::num::NonZeroU16;
use std::ops::Range;

use cfa_vm::{
    Address, Event, InputId, Instruction, Memory, MemoryEvent, Observer, Register, Step,
    ThreadEvent, ThreadId,
};
use rustc_hash::FxHashMap;
use test_case::{Part, TestCase};

use crate::context::is_text;
use crate::edits::Field;

/// The longest origin, in bytes: that of a decimal number of 64 bits.
const MAX_LENGTH: u32 = 20;
/// Only so many bytes at the start of each object have origins.
const MAX_OFFSET: usize = 1 << 21;
/// The most bytes of all objects that have origins.
const MAX_FOLLOWED: usize = 1 << 22;

/// Some adjacent bytes of an input.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Origin {
    input: u16,
    length: NonZeroU16,
    start: u32,
}

impl Origin {
    fn new(input: InputId, range: Range<usize>) -> Option<Self> {
        Some(Self {
            input: input.index().try_into().ok()?,
            length: NonZeroU16::new(range.len().try_into().ok()?)?,
            start: range.start.try_into().ok()?,
        })
    }

    pub(crate) fn input(self) -> InputId {
        InputId::new(self.input.into())
    }

    pub(crate) fn range(self) -> Range<usize> {
        self.start as usize..self.end() as usize
    }

    /// The field of `case` that this stands for, in a run that has read these `parts`.
    pub(crate) fn field(self, case: &TestCase, parts: &[Part]) -> Option<Field> {
        let part = parts.get(self.input().index()).filter(|part| is_text(case, part))?;
        Some(Field { part: part.clone(), range: self.range() }).filter(|it| it.text(case).is_some())
    }

    fn end(self) -> u32 {
        self.start.saturating_add(self.length.get().into())
    }

    /// The origin of a value that is computed from two others. If they are apart, it is the later one: in a sum
    /// of a position and a length, that is the length.
    fn join(one: Option<Self>, other: Option<Self>) -> Option<Self> {
        let (Some(one), Some(other)) = (one, other) else { return one.or(other) };
        let (start, end) = (one.start.min(other.start), one.end().max(other.end()));
        let are_adjacent = one.start <= other.end() && other.start <= one.end();
        if one.input == other.input && are_adjacent && end - start <= MAX_LENGTH {
            return Self::new(one.input(), start as usize..end as usize);
        }
        Some(std::cmp::max_by_key(one, other, |it| (it.input, it.start)))
    }
}

/// The origins of the values in the registers of one thread.
#[derive(Default)]
struct Stack {
    registers: Vec<Option<Origin>>,
    /// For each depth, the position of the register that gets the result of the current call.
    results: Vec<usize>,
}

/// The observer that keeps the origin of each value.
#[derive(Default)]
pub(crate) struct Origins {
    stack: Stack,
    other_stacks: FxHashMap<ThreadId, Stack>,
    globals: FxHashMap<cfa_vm::Global, Origin>,
    /// The origins of the leading bytes of each object that has any, by its address.
    objects: FxHashMap<Address, Vec<Option<Origin>>>,
    followed: usize,
    /// The origins of the arguments of the function that is about to be entered.
    arguments: Vec<Option<Origin>>,
    /// The register for the result of the current call of the library.
    library_result: Option<usize>,
    /// The object that the library has written to last, since its reads of input tell only an address.
    written: Range<Address>,
    /// The byte of an input that the program has loaded last.
    pub(crate) cursor: Option<Origin>,
}

impl Origins {
    /// The origin of the value in a register.
    #[inline]
    pub(crate) fn of(&self, step: &Step<'_>, register: Register) -> Option<Origin> {
        *self.stack.registers.get(step.first_register + register.index())?
    }

    /// The origins of at most `size` bytes at `address`. The bytes beyond the result have none.
    #[inline]
    pub(crate) fn at(&self, memory: &Memory, address: Address, size: u64) -> &[Option<Origin>] {
        let rest = memory.extent(address).and_then(|(start, ..)| {
            self.objects.get(&start)?.get(address.checked_sub(start)? as usize..)
        });
        rest.map_or(&[], |rest| &rest[..rest.len().min(size as usize)])
    }

    /// The range of an input that stands at `address` and has at most `size` bytes.
    pub(crate) fn text_at(
        &self,
        memory: &Memory,
        address: Address,
        size: u64,
    ) -> Option<(InputId, Range<usize>)> {
        let origins = self.at(memory, address, size);
        let first = origins.first()?.filter(|it| it.length.get() == 1)?;
        let is_next =
            |&(origin, start): &(&Option<Origin>, u32)| *origin == Some(Origin { start, ..first });
        let length = origins.iter().zip(first.start..).take_while(is_next).count();
        Some((first.input(), first.range().start..first.range().start + length))
    }

    /// Each address that holds a byte with an origin.
    pub(crate) fn all(&self) -> impl Iterator<Item = (Address, Origin)> {
        let bytes = self.objects.iter().flat_map(|(&start, origins)| (start..).zip(origins));
        bytes.filter_map(|(address, &origin)| Some((address, origin?)))
    }

    fn set(&mut self, position: usize, origin: Option<Origin>) {
        let registers = &mut self.stack.registers;
        if origin.is_some() && position >= registers.len() {
            registers.resize(position + 1, None);
        }
        if let Some(register) = registers.get_mut(position) {
            *register = origin;
        }
    }

    /// The origins of `size` bytes at `address` in the object at `start`, as far as they are followed. Unless
    /// `is_needed`, only those that exist.
    fn slots(
        &mut self,
        start: Address,
        address: Address,
        size: u64,
        is_needed: bool,
    ) -> &mut [Option<Origin>] {
        let offset = address.wrapping_sub(start) as usize;
        let end = offset.saturating_add(size as usize).min(MAX_OFFSET);
        if is_needed && offset < end && self.followed < MAX_FOLLOWED {
            let origins = self.objects.entry(start).or_default();
            self.followed += end.saturating_sub(origins.len());
            origins.resize(end.max(origins.len()), None);
        }
        let Some(origins) = self.objects.get_mut(&start) else { return &mut [] };
        let end = end.min(origins.len());
        origins.get_mut(offset..end).unwrap_or_default()
    }

    fn fill(&mut self, memory: &Memory, address: Address, size: u64, origin: Option<Origin>) {
        if let Some((start, bytes, _)) = memory.extent(address) {
            self.written = start..start + bytes;
            self.slots(start, address, size, origin.is_some()).fill(origin);
        }
    }

    fn copy(&mut self, memory: &Memory, to: Address, from: Address, size: u64) {
        let copied = self.at(memory, from, size).to_vec();
        self.fill(memory, to, size, None);
        if self.written.contains(&to) && copied.iter().any(Option::is_some) {
            let slots = self.slots(self.written.start, to, copied.len() as u64, true);
            slots.copy_from_slice(&copied[..slots.len()]);
        }
    }

    /// Takes the digits that the library scans at `address` to be the origin of its result, as of `strtol`.
    fn note_number(&mut self, memory: &Memory, address: Address, size: u64) {
        let text = memory.stored(address).iter().take(size.min(MAX_LENGTH.into()) as usize);
        let is_digit =
            |&(at, byte): &(usize, &u8)| byte.is_ascii_digit() || (at, *byte) == (0, b'-');
        let length = text.enumerate().take_while(is_digit).count();
        if let Some(result) = self.library_result
            && let Some((input, range)) = self.text_at(memory, address, length as u64)
        {
            self.set(result, Origin::new(input, range));
        }
    }

    fn await_result(&mut self, step: &Step<'_>, result: Register) -> usize {
        let position = step.first_register + result.index();
        self.stack.results.resize(step.depth, usize::MAX);
        self.stack.results.push(position);
        position
    }
}

impl Observer for Origins {
    fn enter(&mut self, registers: Range<usize>) {
        let end = registers.end.min(self.stack.registers.len());
        self.stack.registers.get_mut(registers.start..end).unwrap_or_default().fill(None);
        for position in 0..self.arguments.len() {
            let parameter = registers.start + Register::of_parameter(position).index();
            self.set(parameter, self.arguments[position]);
        }
        self.arguments.clear();
    }

    #[inline]
    fn step(&mut self, step: &Step<'_>) {
        let joined =
            |this: &Self| step.reads().map(|it| this.of(step, it)).fold(None, Origin::join);
        let origin = match *step.instruction {
            Instruction::Call { arguments, result, .. } => {
                for &argument in step.code.arguments(arguments) {
                    self.arguments.push(self.of(step, argument));
                }
                self.await_result(step, result);
                None
            }
            Instruction::CallLibrary { result, width, .. } => {
                self.library_result = Some(self.await_result(step, result));
                // A narrow result, as of `tolower` or `ntohs`, is no pointer.
                joined(self).filter(|_| width.ty().bits < 64)
            }
            Instruction::Return { value } => {
                if let Some(&result) = self.stack.results.get(step.depth - 1)
                    && result < step.first_register
                {
                    self.set(result, self.of(step, value));
                }
                return;
            }
            Instruction::LoadGlobal { global, .. } => self.globals.get(&global).copied(),
            Instruction::StoreGlobal { global, value } => {
                match self.of(step, value) {
                    Some(origin) => self.globals.insert(global, origin),
                    None => self.globals.remove(&global),
                };
                return;
            }
            Instruction::Select { condition, yes, no, .. } => {
                self.of(step, if step.value(condition) != 0 { yes } else { no })
            }
            Instruction::Allocate { .. } => None,
            ref load if let Some((place, size)) = load.loaded() => {
                let bytes = self.at(step.memory, step.address(place), size);
                let origin = bytes.iter().copied().fold(None, Origin::join);
                self.cursor = origin.filter(|_| size == 1).or(self.cursor);
                origin
            }
            ref store if let Some((place, size, value)) = store.stored() => {
                return self.fill(step.memory, step.address(place), size, self.of(step, value));
            }
            _ => joined(self),
        };
        if let Some(result) = step.instruction.result() {
            self.set(step.first_register + result.index(), origin);
        }
    }

    fn event(&mut self, event: Event<'_>) {
        match event {
            Event::Read { input, offset, bytes, to } if self.written.contains(&to) => {
                let slots = self.slots(self.written.start, to, bytes.len() as u64, true);
                for (slot, position) in slots.iter_mut().zip(offset..) {
                    *slot = Origin::new(input, position..position + 1);
                }
            }
            Event::Returns { input, offset, bytes } if let Some(result) = self.library_result => {
                self.set(result, Origin::new(input, offset..offset + bytes.len()));
            }
            _ => {}
        }
    }

    fn memory_event(&mut self, memory: &Memory, event: MemoryEvent) {
        match event {
            MemoryEvent::Write { address, size } => self.fill(memory, address, size, None),
            MemoryEvent::Copy { to, from, size } => self.copy(memory, to, from, size),
            MemoryEvent::Scan { address, size } => self.note_number(memory, address, size),
            MemoryEvent::Release { address, .. } => {
                self.followed -= self.objects.remove(&address).map_or(0, |origins| origins.len());
            }
            MemoryEvent::Read { .. } | MemoryEvent::Create { .. } => {}
        }
    }

    fn thread_event(&mut self, event: ThreadEvent) {
        if let ThreadEvent::Switch { from, to } = event {
            let stack = self.other_stacks.remove(&to).unwrap_or_default();
            self.other_stacks.insert(from, std::mem::replace(&mut self.stack, stack));
            self.library_result = None;
        }
    }
}
