// SPDX-License-Identifier: Apache-2.0
//! Follows the instructions of a run, and keeps a symbol for each value that depends on the input.

use std::any::Any;

use cfa::{BinOp, CmpOp, IntTy};
use cfa_vm::{
    Address, Arguments, Binary, Counter, Event, Global, InputId, Instruction, Interval, Kind,
    Observer, Place, Register, Relation, Step, ThreadEvent, ThreadId,
};
use itertools::Itertools;
use rustc_hash::FxHashMap;
use sat_circuit::{Circuit, Op, Word};

use crate::Targets;
use crate::path::{Aim, Path, Symbol};

/// The most bytes of one read or copy that are followed.
const MAX_TRANSFER: usize = 4096;
/// The longest string that is matched byte by byte.
const MAX_MATCHED: u32 = 32;
/// A load at a symbolic address is followed if its object has at most so many bytes, and fewer than
/// `MAX_RANGES` ranges of equal entries.
const MAX_TABLE: u64 = 1024;
const MAX_RANGES: usize = 24;

/// A concolic value: its concrete 64 bits in this run and, if it depends on the input, its symbolic
/// term.
#[derive(Clone)]
struct Value {
    bits: u64,
    symbol: Option<Symbol>,
}

impl Value {
    fn constant(bits: u64) -> Self {
        Self { bits, symbol: None }
    }

    fn word(&self, circuit: &mut Circuit) -> Word {
        self.symbol.as_ref().map_or_else(|| circuit.constant(self.bits, 64), |symbol| symbol.word)
    }
}

/// Where a byte of memory comes from.
#[derive(Clone)]
enum Source {
    /// The byte at an offset in an input.
    Input(InputId, usize),
    /// The byte of a symbol with this index, from the lowest.
    Part(Symbol, u32),
}

#[derive(Clone, Default)]
struct Frame {
    registers: FxHashMap<Register, Symbol>,
    /// The register that receives the result of this frame's current call of a function with a
    /// body.
    awaited: Option<Register>,
}

/// The current call of the library.
struct LibraryCall {
    span: cfa::Span,
    depth: usize,
    result: Register,
    result_type: IntTy,
    /// The arguments of the call. A pointer comes with the address and the size of its object.
    arguments: Vec<(Value, Option<(Address, u64)>)>,
}

pub(crate) struct Shadow {
    targets: Targets,
    pub(crate) path: Path,
    frames: Vec<Frame>,
    /// The frames of the threads that are not running.
    other_frames: FxHashMap<ThreadId, Vec<Frame>>,
    globals: FxHashMap<Global, Symbol>,
    /// The source of each input-dependent byte of memory, with the value that the byte had. The
    /// library writes without notice, so a different value reveals a stale entry.
    memory: FxHashMap<Address, (Source, u8)>,
    /// The symbolic size of each allocated block whose size depends on the input, by start address.
    sizes: FxHashMap<Address, Symbol>,
    call: Option<LibraryCall>,
    /// For each test of equality, how many times in a row its operands have been equal.
    matched: FxHashMap<Counter, u32>,
}

impl Observer for Shadow {
    fn traces_input(&self) -> bool {
        true
    }

    fn step(&mut self, step: &Step<'_>) {
        self.frames.resize_with(step.depth, Frame::default);
        match *step.instruction {
            Instruction::Add(operands) => self.binary(step, BinOp::Add, operands),
            Instruction::Subtract(operands) => self.binary(step, BinOp::Sub, operands),
            Instruction::Multiply(operands) => self.binary(step, BinOp::Mul, operands),
            Instruction::Divide(operands) => self.binary(step, BinOp::Div, operands),
            Instruction::Remainder(operands) => self.binary(step, BinOp::Rem, operands),
            Instruction::And(operands) => self.binary(step, BinOp::BitAnd, operands),
            Instruction::Or(operands) => self.binary(step, BinOp::BitOr, operands),
            Instruction::Xor(operands) => self.binary(step, BinOp::BitXor, operands),
            Instruction::ShiftLeft(operands) => self.binary(step, BinOp::Shl, operands),
            Instruction::ShiftRight(operands) => self.binary(step, BinOp::Shr, operands),
            Instruction::Offset { result, place } => {
                let address = self.address(step, place);
                self.set(result, address.symbol);
            }
            Instruction::Compare { result, left, right, relation } => {
                let bit = self.compare(step, left, right, relation);
                self.set_extended(result, bit, false);
            }
            Instruction::IsIn { result, value, interval } => {
                let bit = self.is_in(step, value, interval);
                self.set_extended(result, bit, false);
            }
            Instruction::Select { result, condition, yes, no } => {
                let chosen = if step.value(condition) != 0 { yes } else { no };
                self.set(result, self.value(step, chosen).symbol);
            }
            Instruction::Apply { result, .. }
            | Instruction::Indeterminate { result, .. }
            | Instruction::Primitive { result, .. }
            | Instruction::ThreadLocal { result, .. }
            | Instruction::Allocate { slot: result, .. } => self.set(result, None),
            Instruction::LoadGlobal { result, global } => {
                self.set(result, self.globals.get(&global).cloned())
            }
            Instruction::StoreGlobal { global, value } => match self.value(step, value).symbol {
                Some(symbol) => drop(self.globals.insert(global, symbol)),
                None => drop(self.globals.remove(&global)),
            },
            Instruction::Load8 { result, place, is_signed } => {
                self.load(step, result, place, 1, is_signed)
            }
            Instruction::Load16 { result, place, is_signed } => {
                self.load(step, result, place, 2, is_signed)
            }
            Instruction::Load32 { result, place, is_signed } => {
                self.load(step, result, place, 4, is_signed)
            }
            Instruction::Load64 { result, place } => self.load(step, result, place, 8, false),
            Instruction::Store8 { place, value } => self.store(step, place, value, 1),
            Instruction::Store16 { place, value } => self.store(step, place, value, 2),
            Instruction::Store32 { place, value } => self.store(step, place, value, 4),
            Instruction::Store64 { place, value } => self.store(step, place, value, 8),
            Instruction::Copy { to, from, size } => {
                self.copy(step.value(to), step.value(from), step.value(size))
            }
            Instruction::Require { value, interval } => self.require(step, value, interval),
            Instruction::Branch { left, right, relation, counter, .. } => {
                let jumps = self.compare(step, left, right, relation);
                if jumps.is_some() && matches!(relation.op, CmpOp::Eq | CmpOp::Ne) {
                    self.match_byte(step, [left, right], counter);
                }
                self.branch(jumps, relation.holds(step.value(left), step.value(right)), counter);
            }
            Instruction::BranchIfIn { value, interval, counter, .. } => {
                let jumps = self.is_in(step, value, interval);
                self.branch(jumps, interval.contains(step.value(value)), counter);
            }
            Instruction::Switch { value, switch } => self.switch(step, value, switch),
            Instruction::Call { arguments, result, .. } => self.enter(step, arguments, result),
            Instruction::CallLibrary { arguments, result, width, .. } => {
                self.call_library(step, arguments, result, width.ty())
            }
            Instruction::Return { value } => {
                let symbol = self.value(step, value).symbol;
                self.frames.pop();
                if let Some(result) =
                    self.frames.last_mut().and_then(|caller| caller.awaited.take())
                {
                    self.set(result, symbol);
                }
            }
            Instruction::Fill { .. }
            | Instruction::Local { .. }
            | Instruction::EndLocal { .. }
            | Instruction::Inspect(_)
            | Instruction::RequireInitialised { .. }
            | Instruction::RequireSum { .. }
            | Instruction::RequireAccess { .. }
            | Instruction::RequireSameObject { .. }
            | Instruction::NoteVariant { .. }
            | Instruction::RequireVariant { .. }
            | Instruction::RequireRealDistance { .. }
            | Instruction::RequireInBounds { .. }
            | Instruction::SwitchPoint { .. }
            | Instruction::Jump { .. }
            | Instruction::Unsupported => {}
        }
    }

    fn fork(&self) -> Box<dyn Any> {
        let Self { frames, other_frames, globals, memory, sizes, .. } = self;
        Box::new((
            frames.clone(),
            other_frames.clone(),
            globals.clone(),
            memory.clone(),
            sizes.clone(),
        ))
    }

    fn exchange_process(&mut self, other: &mut dyn Any) {
        let (frames, other_frames, globals, memory, sizes) =
            other.downcast_mut().expect("it is this observer's copy");
        std::mem::swap(&mut self.frames, frames);
        std::mem::swap(&mut self.other_frames, other_frames);
        std::mem::swap(&mut self.globals, globals);
        std::mem::swap(&mut self.memory, memory);
        std::mem::swap(&mut self.sizes, sizes);
        self.call = None;
    }

    fn thread_event(&mut self, event: ThreadEvent) {
        if let ThreadEvent::Switch { from, to } = event {
            let frames = self.other_frames.remove(&to).unwrap_or_default();
            self.other_frames.insert(from, std::mem::replace(&mut self.frames, frames));
            self.call = None;
        }
    }

    fn event(&mut self, event: Event<'_>) {
        match event {
            Event::Read { input, offset, bytes, to } => {
                for (position, &byte) in bytes.iter().enumerate().take(MAX_TRANSFER) {
                    self.memory.insert(
                        to + position as u64,
                        (Source::Input(input, offset + position), byte),
                    );
                }
            }
            Event::Returns { input, offset, bytes } => {
                if let Some(LibraryCall { result, result_type, depth, .. }) = self.call
                    && depth == self.frames.len()
                {
                    let symbol = self.path.input(input, offset, bytes);
                    let has_sign = result_type.signed && result_type.bits == 8 * bytes.len() as u32;
                    self.set_extended(result, Some(symbol), has_sign);
                }
            }
            Event::Copied { to, from, size } => self.copy(to, from, size),
            Event::Allocated { address, factors, .. } => self.note_size(address, factors),
            Event::Accesses { pointer, size } => {
                if let Some(call) = &self.call
                    && let (Some((address, Some(object))), Some((size, _))) =
                        (call.arguments.get(pointer).cloned(), call.arguments.get(size).cloned())
                {
                    self.access(call.span, &address, &size, object);
                }
            }
            Event::Compared(_) | Event::Requested { .. } => {}
        }
    }
}

impl Shadow {
    pub(crate) fn new(targets: Targets) -> Self {
        let (path, frames, globals, memory, sizes, call) = Default::default();
        Self {
            targets,
            path,
            frames,
            other_frames: FxHashMap::default(),
            globals,
            memory,
            sizes,
            call,
            matched: FxHashMap::default(),
        }
    }

    fn value(&self, step: &Step<'_>, register: Register) -> Value {
        let symbol = self.frames.last().and_then(|frame| frame.registers.get(&register));
        Value { bits: step.value(register), symbol: symbol.cloned() }
    }

    fn set(&mut self, register: Register, symbol: Option<Symbol>) {
        let registers = &mut self.frames.last_mut().expect("a function is active").registers;
        match symbol {
            Some(symbol) => registers.insert(register, symbol),
            None => registers.remove(&register),
        };
    }

    /// Sets the symbolic value of `register` to `symbol`, extended to 64 bits.
    fn set_extended(&mut self, register: Register, symbol: Option<Symbol>, is_signed: bool) {
        let extend = |circuit: &mut Circuit, word| circuit.resize(word, 64, is_signed);
        let symbol = symbol.map(|symbol| self.path.rewrite(&symbol, extend));
        self.set(register, symbol);
    }

    /// Builds a symbolic term by applying `build` to the words of `values`. `None` if no value
    /// depends on the input, or if the result is constant or too complex.
    fn derive<const N: usize>(
        &mut self,
        values: [&Value; N],
        build: impl FnOnce(&mut Circuit, [Word; N]) -> Word,
    ) -> Option<Symbol> {
        self.path.derive(values.iter().filter_map(|value| value.symbol.as_ref()), |circuit| {
            let words = values.map(|value| value.word(circuit));
            build(circuit, words)
        })
    }

    fn binary(
        &mut self,
        step: &Step<'_>,
        op: BinOp,
        Binary { result, left, right, constant, width }: Binary,
    ) {
        let (left, mut right, ty) = (self.value(step, left), self.value(step, right), width.ty());
        right.bits = right.bits.wrapping_add(constant);
        if op == BinOp::Add && right.bits == 0 && right.symbol.is_none() {
            let truncate = |circuit: &mut Circuit, word| circuit.resize(word, ty.bits, false);
            let converted = left.symbol.map(|symbol| self.path.rewrite(&symbol, truncate));
            return self.set_extended(result, converted, ty.signed);
        }
        let symbol = self.derive([&left, &right], |circuit, words| {
            let [left, right] = words.map(|word| circuit.resize(word, ty.bits, false));
            let is_signed = ty.signed && matches!(op, BinOp::Div | BinOp::Rem | BinOp::Shr);
            circuit.binary(op, is_signed, left, right)
        });
        self.set_extended(result, symbol, ty.signed);
    }

    fn compare(
        &mut self,
        step: &Step<'_>,
        left: Register,
        right: Register,
        relation: Relation,
    ) -> Option<Symbol> {
        let (left, right) = (self.value(step, left), self.value(step, right));
        self.derive([&left, &right], |circuit, [left, right]| {
            circuit.compare(relation.op, relation.is_signed, left, right)
        })
    }

    fn is_in(&mut self, step: &Step<'_>, value: Register, interval: Interval) -> Option<Symbol> {
        self.derive([&self.value(step, value)], |circuit, [word]| is_in(circuit, word, interval))
    }

    fn negation(&mut self, bit: &Symbol) -> Symbol {
        self.path.rewrite(bit, Circuit::not)
    }

    fn require(&mut self, step: &Step<'_>, value: Register, interval: Interval) {
        let (span, Some(holds)) = (step.code.span(step.pc), self.is_in(step, value, interval))
        else {
            return;
        };
        if interval.contains(step.value(value)) {
            if (self.targets.is_open)(span) {
                let fails = self.negation(&holds);
                self.path.aim_at(Aim::Fail(span), fails);
            }
            self.path.assume(holds);
        }
    }

    fn branch(&mut self, jumps: Option<Symbol>, has_jumped: bool, counter: Counter) {
        let Some(jumps) = jumps else { return };
        self.path.note_field(counter, &jumps);
        let stays = self.negation(&jumps);
        let (taken, other) = if has_jumped { (jumps, stays) } else { (stays, jumps) };
        let other_block = Counter::new(counter.index() + usize::from(!has_jumped));
        if !(self.targets.is_covered)(other_block) {
            self.path.aim_at(Aim::Enter(other_block), other);
        }
        self.path.assume(taken);
    }

    /// Adds the solver goal that an input equals the byte with which a `branch` compares it. A loop that
    /// compares strings covers nothing new until all bytes match.
    fn match_byte(&mut self, step: &Step<'_>, operands: [Register; 2], branch: Counter) {
        let [left, right] = operands.map(|operand| self.value(step, operand));
        let matched = self.matched.entry(branch).or_default();
        if left.bits == right.bits {
            *matched += 1;
            return;
        }
        let matched = std::mem::take(matched);
        let (input, wanted) =
            if left.symbol.is_some() { (operands[0], right) } else { (operands[1], left) };
        if let (None, Ok(byte)) = (wanted.symbol, u8::try_from(wanted.bits))
            && matched < MAX_MATCHED
            && let Some(is_equal) =
                self.is_in(step, input, Interval { low: wanted.bits, length: 0 })
        {
            self.path.aim_at(Aim::Match { branch, matched, byte }, is_equal);
        }
    }

    /// The entry of `size` bytes at a symbolic `address` in a small table.
    fn look_up(&mut self, step: &Step<'_>, address: &Value, size: usize) -> Option<Symbol> {
        address.symbol.as_ref()?;
        let (start, ..=MAX_TABLE, Kind::Static(_)) = step.memory.extent(address.bits)? else {
            return None;
        };
        let entries = step.memory.stored(start).chunks_exact(size).zip((start..).step_by(size));
        let ranges =
            Vec::from_iter(entries.dedup_by(|one, other| one.0 == other.0).take(MAX_RANGES));
        if ranges.len() == MAX_RANGES {
            return None;
        }
        self.derive([address], |circuit, [address]| {
            let mut entry = circuit.constant(0, 8 * size as u32);
            for (bytes, first) in ranges {
                let bytes = Vec::from_iter(bytes.iter().map(|&it| circuit.constant(it.into(), 8)));
                let is_before = circuit.apply_constant(Op::Ult, address, first);
                let value = circuit.concat(&bytes);
                entry = circuit.ite(is_before, entry, value);
            }
            entry
        })
    }

    fn switch(&mut self, step: &Step<'_>, register: Register, switch: u32) {
        if self.value(step, register).symbol.is_none() {
            return;
        }
        let equal_to = |low| Interval { low, length: 0 };
        for (case, block) in step.code.cases(switch) {
            if !(self.targets.is_covered)(block)
                && self.path.wants(Aim::Enter(block))
                && let Some(bit) = self.is_in(step, register, equal_to(case))
            {
                self.path.aim_at(Aim::Enter(block), bit);
            }
        }
        if step.code.cases(switch).any(|(case, _)| case == step.value(register))
            && let Some(bit) = self.is_in(step, register, equal_to(step.value(register)))
        {
            self.path.assume(bit);
        }
    }

    fn address(&mut self, step: &Step<'_>, place: Place) -> Value {
        let (base, index) = (self.value(step, place.base), self.value(step, place.index));
        let symbol = self.derive([&base, &index], |circuit, [base, index]| {
            let scaled = circuit.apply_constant(Op::Mul, index, i64::from(place.scale) as u64);
            let pointer = circuit.apply_constant(Op::Add, base, place.displacement);
            circuit.apply(Op::Add, pointer, scaled)
        });
        Value { bits: step.address(place), symbol }
    }

    /// Adds the solver goal that an access of `size` bytes at `address` leaves its object. In this
    /// run the object begins at `start` and has `bytes` bytes.
    fn access(
        &mut self,
        span: cfa::Span,
        address: &Value,
        size: &Value,
        (start, bytes): (Address, u64),
    ) {
        let room = Value { bits: bytes, symbol: self.sizes.get(&start).cloned() };
        let is_constant = [address, size, &room].iter().all(|value| value.symbol.is_none());
        if is_constant || !self.path.wants(Aim::Fail(span)) || !(self.targets.is_open)(span) {
            return;
        }
        let leaves = self.derive([address, size, &room], |circuit, [address, size, room]| {
            let offset = circuit.apply_constant(Op::Sub, address, start);
            let rest = circuit.apply(Op::Sub, room, offset);
            let (starts_outside, ends_outside) =
                (circuit.apply(Op::Ult, room, offset), circuit.apply(Op::Ult, rest, size));
            circuit.or(starts_outside, ends_outside)
        });
        if let Some(leaves) = leaves {
            self.path.aim_at(Aim::Fail(span), leaves);
        }
    }

    /// Adds the solver goal that a load or store of `size` bytes at `place` leaves its object.
    /// Returns the address.
    fn access_place(&mut self, step: &Step<'_>, place: Place, size: u64) -> Value {
        let address = self.address(step, place);
        if let Some((start, bytes, _)) = step.memory.extent(step.pointer(place)) {
            self.access(step.code.span(step.pc), &address, &Value::constant(size), (start, bytes));
        }
        address
    }

    fn load(
        &mut self,
        step: &Step<'_>,
        result: Register,
        place: Place,
        size: usize,
        is_signed: bool,
    ) {
        let pointer = self.access_place(step, place, size as u64);
        let address = pointer.bits;
        let bytes = step.memory.stored(address).get(..size).unwrap_or_default();
        let symbols =
            Vec::from_iter((address..).zip(bytes).map(|(address, &byte)| self.byte(address, byte)));
        let symbol = self.path.derive(symbols.iter().flatten(), |circuit| {
            let word = |(symbol, &byte): (&Option<Symbol>, &u8)| match symbol {
                Some(symbol) => symbol.word,
                None => circuit.constant(byte.into(), 8),
            };
            let words = Vec::from_iter(symbols.iter().zip(bytes).map(word));
            circuit.concat(&words)
        });
        let symbol = symbol.or_else(|| self.look_up(step, &pointer, size));
        self.set_extended(result, symbol, is_signed);
    }

    /// The symbolic value of the byte at `address`, whose concrete value is `value`.
    fn byte(&mut self, address: Address, value: u8) -> Option<Symbol> {
        let (source, _) = self.memory.get(&address).filter(|(_, stored)| *stored == value)?;
        Some(match *source {
            Source::Input(input, offset) => self.path.input(input, offset, &[value]),
            Source::Part(ref symbol, index) => {
                self.path.rewrite(symbol, |circuit, word| circuit.extract(word, 8 * index, 8))
            }
        })
    }

    fn store(&mut self, step: &Step<'_>, place: Place, value: Register, size: u32) {
        let (address, value) =
            (self.access_place(step, place, size.into()).bits, self.value(step, value));
        for (index, byte) in (0..size).zip(value.bits.to_le_bytes()) {
            let address = address.wrapping_add(index.into());
            match &value.symbol {
                Some(symbol) => {
                    self.memory.insert(address, (Source::Part(symbol.clone(), index), byte))
                }
                None => self.memory.remove(&address),
            };
        }
    }

    fn copy(&mut self, to: Address, from: Address, size: u64) {
        let offsets = 0..size.min(MAX_TRANSFER as u64);
        let bytes = Vec::from_iter(
            offsets.map(|offset| self.memory.get(&from.wrapping_add(offset)).cloned()),
        );
        for (offset, byte) in (0..).zip(bytes) {
            match byte {
                Some(byte) => self.memory.insert(to.wrapping_add(offset), byte),
                None => self.memory.remove(&to.wrapping_add(offset)),
            };
        }
    }

    fn enter(&mut self, step: &Step<'_>, arguments: Arguments, result: Register) {
        let mut callee = Frame::default();
        for (position, &argument) in step.code.arguments(arguments).iter().enumerate() {
            let symbol = self.value(step, argument).symbol;
            callee
                .registers
                .extend(symbol.map(|symbol| (Register::of_parameter(position), symbol)));
        }
        self.frames.last_mut().expect("a function is active").awaited = Some(result);
        self.frames.push(callee);
    }

    fn call_library(
        &mut self,
        step: &Step<'_>,
        arguments: Arguments,
        result: Register,
        result_type: IntTy,
    ) {
        let describe = |&register: &Register| {
            let object =
                step.memory.extent(step.value(register)).map(|(start, size, _)| (start, size));
            (self.value(step, register), object)
        };
        let arguments = step.code.arguments(arguments).iter().map(describe).collect();
        self.call = Some(LibraryCall {
            span: step.code.span(step.pc),
            depth: step.depth,
            result,
            result_type,
            arguments,
        });
        self.set(result, None);
    }

    /// Records the symbolic size of the block that the current library call has allocated at
    /// `address`. The size is the product of the arguments at the positions `factors`, as for
    /// `calloc`.
    fn note_size(&mut self, address: Address, factors: &[usize]) {
        let argument =
            |&position: &usize| Some(self.call.as_ref()?.arguments.get(position)?.0.clone());
        let mut factors = Vec::from_iter(factors.iter().filter_map(argument));
        factors.resize(2, Value::constant(1));
        match self.derive([&factors[0], &factors[1]], |circuit, [left, right]| {
            circuit.apply(Op::Mul, left, right)
        }) {
            Some(size) => self.sizes.insert(address, size),
            None => self.sizes.remove(&address),
        };
    }
}

/// The bit that tells whether a word of 64 bits is in an interval.
fn is_in(circuit: &mut Circuit, word: Word, interval: Interval) -> Word {
    if interval.length == 0 {
        return circuit.apply_constant(Op::Eq, word, interval.low);
    } else if interval.complement().length == 0 {
        let is_equal = is_in(circuit, word, interval.complement());
        return circuit.not(is_equal);
    }
    let distance = circuit.apply_constant(Op::Sub, word, interval.low);
    circuit.apply_constant(Op::Ult, distance, interval.length + 1)
}
