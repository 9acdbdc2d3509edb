// SPDX-License-Identifier: Apache-2.0
//! The loop over instructions.
//!
//! The inner loop executes the common instructions of one activation, as long as nothing unusual
//! happens. It leaves everything else to the outer loop, which may use the whole machine.

use std::any::Any;
use std::sync::Arc;

use cfa::IntTy;

use crate::code::Code;
use crate::failure::Stop;
use crate::instruction::{Binary, Counter, Instruction, Pc, Place, Register};
use crate::machine::{Breakpoint, Jump, Library, Machine};
use crate::memory::{Address, Kind, Memory};
use crate::observer::{Initialisation, Observer, SharedObserver, Step};
use crate::operators::{Evaluator, apply};

/// The work of a call and its return, and of leaving the inner loop otherwise, in instructions.
const CALL_WORK: u64 = 6;
/// The work of an operator that has no instruction of its own, in instructions.
const APPLY_WORK: u64 = 6;
/// The work of showing a switch point to the observers, in instructions.
const SHARING_WORK: u64 = 2;

/// A view of the register stack that starts at the current frame. The fixed length, which reaches
/// beyond the frame, avoids bounds checks.
struct Registers<'a>(&'a mut [u64; Register::LIMIT]);

impl<'a> Registers<'a> {
    #[inline(always)]
    fn at(all: &'a mut [u64], first: usize) -> Self {
        Self(all[first..].first_chunk_mut().expect("there is room after each activation"))
    }

    #[inline(always)]
    fn get(&self, register: Register) -> u64 {
        self.0[register.index()]
    }

    #[inline(always)]
    fn set(&mut self, register: Register, value: u64) {
        self.0[register.index()] = value;
    }

    /// Applies an operator whose result always fits its type.
    #[inline(always)]
    fn apply(&mut self, operands: &Binary, operator: impl FnOnce(u64, u64) -> u64) {
        let right = self.get(operands.right).wrapping_add(operands.constant);
        self.set(operands.result, operator(self.get(operands.left), right));
    }

    #[inline(always)]
    fn apply_wrapping(&mut self, operands: &Binary, operator: impl FnOnce(u64, u64) -> u64) {
        self.apply(operands, |left, right| operands.width.wrap(operator(left, right)));
    }

    /// Evaluates `place` to the pointer `base + displacement`, which identifies the object, and the
    /// full address including the scaled index.
    #[inline(always)]
    fn locate(&self, place: &Place) -> (Address, Address) {
        let pointer = self.get(place.base).wrapping_add(place.displacement);
        (
            pointer,
            pointer.wrapping_add(self.get(place.index).wrapping_mul(i64::from(place.scale) as u64)),
        )
    }

    #[inline(always)]
    fn load<const N: usize>(&self, memory: &Memory, place: &Place) -> Option<[u8; N]> {
        let (pointer, address) = self.locate(place);
        memory.load_quickly(pointer, address)
    }

    #[inline(always)]
    fn store<const N: usize>(
        &self,
        memory: &mut Memory,
        place: &Place,
        value: Register,
    ) -> Option<()> {
        let (pointer, address) = self.locate(place);
        *memory.store_quickly::<N>(pointer, address)? =
            *self.get(value).to_le_bytes().first_chunk()?;
        Some(())
    }
}

#[inline(always)]
fn count(counts: &mut [u8], counter: usize) {
    counts[counter] = counts[counter].saturating_add(1);
}

/// The number that a register of some type holds.
pub(crate) fn number(bits: u64, ty: IntTy) -> i128 {
    if ty.signed { (bits as i64).into() } else { bits.into() }
}

impl Machine {
    /// Executes instructions until a function returns to the library, and returns its result.
    pub(crate) fn run<const IS_OBSERVED: bool>(
        &mut self,
        library: &mut dyn Library,
    ) -> Result<u64, Stop> {
        let code = Arc::clone(&self.code);
        let mut arguments = Vec::new();
        let mut stepping = Vec::new();
        if IS_OBSERVED {
            stepping.clone_from(&self.memory.observers);
            stepping.retain(|observer| observer.borrow().sees_instructions());
        }
        loop {
            if self.state.work > self.next_poll {
                self.poll()?;
            }
            let (pc, is_poll_due) = if IS_OBSERVED {
                self.run_observed(&code, &stepping)
            } else {
                self.run_quickly(&code, |_| false)
            };
            self.state.pc = Some(pc);
            if IS_OBSERVED {
                self.record_alarms()?;
                self.pause_at_breakpoint()?;
            }
            if is_poll_due {
                continue;
            }
            self.state.work += CALL_WORK;
            let first = self.frame().first_register;
            let next = match code.instructions[pc.index()] {
                Instruction::Call { function, arguments, .. } => {
                    let callee = self.push_frame(&code, function, Some(pc))?;
                    for (position, argument) in code.arguments(arguments).iter().enumerate() {
                        self.registers[callee + 1 + position] =
                            self.registers[first + argument.index()];
                    }
                    self.count_frame()?;
                    let entry = code.function(function).entry;
                    if self.state.watched.function == Some(function) {
                        self.enter_watched(entry)?;
                    }
                    entry
                }
                Instruction::Return { value } => {
                    let (value, frame) = (self.registers[first + value.index()], self.pop_frame());
                    if self.state.frames.len() == self.state.threads.floor() {
                        return Ok(value);
                    }
                    let call = frame.call.expect("the frame is not the first");
                    let next = self.finish_call(&code, call, value);
                    if self.state.frames.len() < self.state.watched.depth {
                        self.leave_watched(next)?;
                    }
                    next
                }
                Instruction::CallLibrary { function, arguments: registers, .. } => {
                    let registers = code.arguments(registers).iter();
                    arguments.clear();
                    arguments
                        .extend(registers.map(|register| self.registers[first + register.index()]));
                    self.memory.site = Some(pc);
                    let result = library.call(self, function, &arguments);
                    self.settle_work();
                    if IS_OBSERVED {
                        self.record_alarms()?;
                    }
                    match result {
                        Ok(value) => self.finish_call(&code, pc, value),
                        Err(Stop::Jump) => self.land(&code, self.state.threads.floor())?,
                        Err(Stop::Paused) if self.state.threads.is_blocked(self.thread()) => {
                            self.pass_switch_point(library)?
                        }
                        Err(stop) => return Err(self.explain(stop)),
                    }
                }
                Instruction::Inspect(occasion) => {
                    self.inspect(library, occasion)?;
                    Pc::new(pc.index() + 1)
                }
                Instruction::Primitive { primitive, arguments: registers, result } => {
                    let registers = code.arguments(registers).iter();
                    arguments.clear();
                    arguments.extend(registers.map(|it| self.registers[first + it.index()]));
                    self.memory.site = Some(pc);
                    self.perform(library, primitive, &arguments, result)?
                }
                Instruction::SwitchPoint { .. }
                    if code.executable.module.is_model(self.frame().function) =>
                {
                    self.record_alarms()?;
                    Pc::new(pc.index() + 1)
                }
                Instruction::SwitchPoint { .. } => self.pass_switch_point(library)?,
                // Only this thread stops, since the others might have run first.
                Instruction::Unsupported if code.is_modelled() && self.has_other_threads() => {
                    self.suspend()?;
                    self.pass_switch_point(library)?
                }
                ref instruction => {
                    self.memory.site = Some(pc);
                    let result = self.execute_slowly(&code, instruction);
                    self.settle_work();
                    if IS_OBSERVED {
                        self.record_alarms()?;
                    }
                    result.map_err(|stop| self.explain(stop))?;
                    Pc::new(pc.index() + 1)
                }
            };
            self.state.pc = Some(next);
        }
    }

    /// Completes the call instruction at `call`: stores `value` in its result register and
    /// increments its coverage counter. Returns the position of the next instruction.
    #[inline(always)]
    pub(crate) fn finish_call(&mut self, code: &Code, call: Pc, value: u64) -> Pc {
        let (result, value, counter): (Register, u64, Counter) =
            match code.instructions[call.index()] {
                Instruction::Call { result, counter, .. } => (result, value, counter),
                Instruction::CallLibrary { result, width, counter, .. } => {
                    (result, width.wrap(value), counter)
                }
                _ => unreachable!("only calls return"),
            };
        let first = self.frame().first_register;
        self.registers[first + result.index()] = value;
        count(&mut self.state.counts, counter.index());
        Pc::new(call.index() + 1)
    }

    /// Completes a pending `longjmp`, unless its target lies outside the activations that this
    /// invocation of the interpreter loop executes.
    fn land(&mut self, code: &Code, depth_of_caller: usize) -> Result<Pc, Stop> {
        let is_here = |jump: &mut Jump| jump.depth > depth_of_caller;
        let Jump { depth, call, value } = self.jump.take_if(is_here).ok_or(Stop::Jump)?;
        while self.state.frames.len() > depth {
            self.pop_frame();
        }
        Ok(self.finish_call(code, call, value))
    }

    /// Like [`Self::run_quickly`], and shows each instruction to `observers`.
    #[inline(never)]
    fn run_observed(&mut self, code: &Code, observers: &[SharedObserver]) -> (Pc, bool) {
        // This observer may see every run of a campaign, so it gets a loop without indirect calls.
        if let [only] = observers
            && !matches!(self.breakpoint, Breakpoint::Set(_))
            && let Some(only) =
                (&mut *only.borrow_mut() as &mut dyn Any).downcast_mut::<Initialisation>()
        {
            return self.run_quickly(
                code,
                #[inline(always)]
                |step| {
                    only.step(step);
                    false
                },
            );
        }
        let mut breakpoint = std::mem::take(&mut self.breakpoint);
        let result = self.run_quickly(code, |step| {
            let halts = breakpoint.halts(step);
            for observer in observers.iter().filter(|_| !halts) {
                observer.borrow_mut().step(step);
            }
            halts
        });
        self.breakpoint = breakpoint;
        result
    }

    /// The fast inner loop of the interpreter, which runs until an instruction needs the slow path,
    /// such as a call or a failing check. Returns the first instruction not executed, and whether
    /// the loop stopped only to poll the limits, or because `observe` has returned true.
    #[inline(always)]
    fn run_quickly(
        &mut self,
        code: &Code,
        mut observe: impl FnMut(&Step<'_>) -> bool,
    ) -> (Pc, bool) {
        let (first, mut pc) = (self.frame().first_register, self.pc().index());
        let Self { memory, registers, state, next_poll, .. } = self;
        let mut registers = Registers::at(registers, first);
        let (instructions, counts, globals) =
            (&code.instructions[..], &mut state.counts[..], &mut state.globals[..]);
        let (mut work, next_poll) = (state.work, *next_poll);

        // Each loop of the program has a jump, where the work is compared with its limit.
        macro_rules! jump {
            ($target:expr) => {{
                pc = $target.index();
                if work > next_poll {
                    state.work = work;
                    return (Pc::new(pc), true);
                }
                continue;
            }};
        }
        macro_rules! branch {
            ($condition:expr, $target:expr, $counter:expr) => {{
                if $condition {
                    count(counts, $counter.index() + 1);
                    jump!($target);
                }
                count(counts, $counter.index());
            }};
        }
        macro_rules! load {
            ($result:expr, $place:expr, $is_signed:expr, $signed:ty, $unsigned:ty) => {{
                let Some(bytes) = registers.load(memory, $place) else { break };
                let value = <$unsigned>::from_le_bytes(bytes);
                registers.set(
                    $result,
                    if $is_signed { value as $signed as u64 } else { u64::from(value) },
                );
            }};
        }
        macro_rules! leave_unless {
            ($condition:expr) => {
                if !$condition {
                    break;
                }
            };
        }

        loop {
            let instruction = &instructions[pc];
            let halts = observe(&Step {
                code,
                pc: Pc::new(pc),
                instruction,
                switch_points: state.threads.points,
                depth: state.frames.len(),
                first_register: first,
                memory,
                registers: registers.0,
                frames: &state.frames,
            });
            if halts {
                state.work = work;
                return (Pc::new(pc), true);
            }
            work += 1;
            match *instruction {
                Instruction::Add(ref operands) => {
                    registers.apply_wrapping(operands, u64::wrapping_add)
                }
                Instruction::Subtract(ref operands) => {
                    registers.apply_wrapping(operands, u64::wrapping_sub)
                }
                Instruction::Multiply(ref operands) => {
                    registers.apply_wrapping(operands, u64::wrapping_mul)
                }
                Instruction::Divide(ref operands) => {
                    registers.apply_wrapping(operands, |left, right| {
                        match (right, operands.width.is_signed()) {
                            (0, _) => 0,
                            (_, true) => (left as i64).wrapping_div(right as i64) as u64,
                            (_, false) => left / right,
                        }
                    })
                }
                Instruction::Remainder(ref operands) => registers.apply(operands, |left, right| {
                    match (right, operands.width.is_signed()) {
                        (0, _) => 0,
                        (_, true) => (left as i64).wrapping_rem(right as i64) as u64,
                        (_, false) => left % right,
                    }
                }),
                Instruction::And(ref operands) => {
                    registers.apply(operands, |left, right| left & right)
                }
                Instruction::Or(ref operands) => {
                    registers.apply(operands, |left, right| left | right)
                }
                Instruction::Xor(ref operands) => {
                    registers.apply(operands, |left, right| left ^ right)
                }
                Instruction::ShiftLeft(ref operands) => {
                    registers.apply_wrapping(operands, |left, right| {
                        left << operands.width.shift_count(right)
                    });
                }
                Instruction::ShiftRight(ref operands) => {
                    registers.apply(operands, |left, right| {
                        let count = operands.width.shift_count(right);
                        if operands.width.is_signed() {
                            (left as i64 >> count) as u64
                        } else {
                            left >> count
                        }
                    })
                }
                Instruction::Indeterminate { result, value, .. } => registers.set(result, value),
                Instruction::RequireInitialised { .. } => {}
                Instruction::Offset { result, ref place } => {
                    registers.set(result, registers.locate(place).1)
                }
                Instruction::Compare { result, left, right, relation } => {
                    registers.set(
                        result,
                        relation.holds(registers.get(left), registers.get(right)).into(),
                    );
                }
                Instruction::IsIn { result, value, interval } => {
                    registers.set(result, interval.contains(registers.get(value)).into());
                }
                Instruction::Select { result, condition, yes, no } => {
                    registers.set(
                        result,
                        registers.get(if registers.get(condition) != 0 { yes } else { no }),
                    );
                }
                Instruction::Apply { result, left, right, expr } => {
                    let operands = [registers.get(left), registers.get(right)];
                    let exprs = &code.executable.module.exprs;
                    let Some(value) = apply(exprs, expr, operands, Evaluator::Either) else {
                        break;
                    };
                    registers.set(result, value);
                    work += APPLY_WORK;
                }
                Instruction::LoadGlobal { result, global } => {
                    registers.set(result, globals[global.index()])
                }
                Instruction::StoreGlobal { global, value } => {
                    globals[global.index()] = registers.get(value)
                }
                Instruction::Load8 { result, ref place, is_signed } => {
                    load!(result, place, is_signed, i8, u8)
                }
                Instruction::Load16 { result, ref place, is_signed } => {
                    load!(result, place, is_signed, i16, u16)
                }
                Instruction::Load32 { result, ref place, is_signed } => {
                    load!(result, place, is_signed, i32, u32)
                }
                Instruction::Load64 { result, ref place } => {
                    let Some(bytes) = registers.load(memory, place) else { break };
                    registers.set(result, u64::from_le_bytes(bytes));
                }
                Instruction::Store8 { ref place, value } => {
                    leave_unless!(registers.store::<1>(memory, place, value).is_some());
                }
                Instruction::Store16 { ref place, value } => {
                    leave_unless!(registers.store::<2>(memory, place, value).is_some());
                }
                Instruction::Store32 { ref place, value } => {
                    leave_unless!(registers.store::<4>(memory, place, value).is_some());
                }
                Instruction::Store64 { ref place, value } => {
                    leave_unless!(registers.store::<8>(memory, place, value).is_some());
                }
                Instruction::Local { slot, .. } => leave_unless!(registers.get(slot) != 0),
                Instruction::EndLocal { slot, is_declared } => {
                    leave_unless!(is_declared && registers.get(slot) == 0)
                }
                Instruction::Require { value, interval } => {
                    leave_unless!(interval.contains(registers.get(value)))
                }
                Instruction::RequireSum { left, right, is_difference } => {
                    let (left, right) = (registers.get(left) as i64, registers.get(right) as i64);
                    let result = if is_difference {
                        left.checked_sub(right)
                    } else {
                        left.checked_add(right)
                    };
                    leave_unless!(result.is_some());
                }
                Instruction::NoteVariant { pointer, starts_with_pointer } => {
                    memory.note_variant(registers.get(pointer), starts_with_pointer)
                }
                Instruction::RequireVariant { pointer, starts_with_pointer } => {
                    leave_unless!(
                        memory.may_be_variant(registers.get(pointer), starts_with_pointer)
                    );
                }
                Instruction::RequireSameObject { left, right } => {
                    leave_unless!(
                        memory.may_have_same_object(registers.get(left), registers.get(right))
                    );
                }
                Instruction::RequireRealDistance { left, right } => {
                    leave_unless!(
                        !memory.are_different_locals(registers.get(left), registers.get(right))
                    );
                }
                Instruction::RequireInBounds { pointer } => {
                    leave_unless!(memory.is_near(registers.get(pointer), 0));
                }
                Instruction::SwitchPoint { pointer, size, is_write } => {
                    state.threads.points += 1;
                    if !memory.observers.is_empty() {
                        let (address, size) = (registers.get(pointer), registers.get(size));
                        work += SHARING_WORK;
                        leave_unless!(!memory.share(Pc::new(pc), address, size, is_write));
                    }
                    leave_unless!(state.threads.points < state.threads.next_decision);
                }
                Instruction::Jump { target } => jump!(target),
                Instruction::Branch { left, right, relation, target, counter } => {
                    branch!(
                        relation.holds(registers.get(left), registers.get(right)),
                        target,
                        counter
                    );
                }
                Instruction::BranchIfIn { value, interval, target, counter } => {
                    branch!(interval.contains(registers.get(value)), target, counter);
                }
                Instruction::Switch { value, switch } => {
                    let arm = code.switches[switch as usize].arm(registers.get(value));
                    count(counts, arm.counter.index());
                    jump!(arm.target);
                }
                Instruction::Copy { .. }
                | Instruction::Inspect(_)
                | Instruction::Fill { .. }
                | Instruction::Allocate { .. }
                | Instruction::RequireAccess { .. }
                | Instruction::Call { .. }
                | Instruction::CallLibrary { .. }
                | Instruction::Primitive { .. }
                | Instruction::ThreadLocal { .. }
                | Instruction::Return { .. }
                | Instruction::Unsupported => break,
            }
            pc += 1;
        }
        state.work = work;
        (Pc::new(pc), false)
    }

    /// Executes an instruction that the inner loop has left, other than a call or a return.
    #[inline(never)]
    fn execute_slowly(&mut self, code: &Code, instruction: &Instruction) -> Result<(), Stop> {
        let first = self.frame().first_register;
        let registers = Registers::at(&mut self.registers, first);
        let get = |register| registers.get(register);
        match *instruction {
            Instruction::Load8 { result, place, is_signed } => {
                self.load(result, place, 1, is_signed)?
            }
            Instruction::Load16 { result, place, is_signed } => {
                self.load(result, place, 2, is_signed)?
            }
            Instruction::Load32 { result, place, is_signed } => {
                self.load(result, place, 4, is_signed)?
            }
            Instruction::Load64 { result, place } => self.load(result, place, 8, false)?,
            Instruction::Store8 { place, value } => self.store(place, value, 1)?,
            Instruction::Store16 { place, value } => self.store(place, value, 2)?,
            Instruction::Store32 { place, value } => self.store(place, value, 4)?,
            Instruction::Store64 { place, value } => self.store(place, value, 8)?,
            Instruction::Copy { to, from, size } => {
                self.memory.copy(get(to), get(from), get(size))?
            }
            Instruction::Fill { to, byte, size } => {
                self.memory.fill(get(to), get(byte) as u8, get(size))?
            }
            Instruction::RequireAccess { pointer, size, is_write } => {
                if get(size) > 0 {
                    self.memory.access(get(pointer), get(pointer), get(size), is_write)?;
                }
            }
            Instruction::Local { slot, object } => {
                let cfa::Object { size, align, .. } =
                    code.executable.module.objects[object.index()];
                self.registers[first + slot.index()] =
                    self.create_local(slot, size, align, Kind::Stack(Some(object)))?;
            }
            Instruction::Allocate { slot, size, align } => {
                let size = get(size);
                self.registers[first + slot.index()] =
                    self.create_local(slot, size, align.into(), Kind::Stack(None))?;
            }
            Instruction::EndLocal { slot, is_declared } => {
                self.end_locals(slot);
                if is_declared {
                    self.registers[first + slot.index()] = 0;
                }
            }
            Instruction::Apply { result, left, right, expr } => {
                let module = &code.executable.module;
                let operands = [get(left), get(right)];
                // A replay decides whether the bits of a NaN matter in the modelled world.
                let is_static = self.frame().function == module.main || code.is_modelled();
                let evaluator = match code.executable.keeps_invalid_operations {
                    _ if is_static => Evaluator::Compiler,
                    true => Evaluator::Processor,
                    false => Evaluator::Either,
                };
                let Some(value) = apply(&module.exprs, expr, operands, evaluator) else {
                    return Err(Stop::unsupported(
                        "a NaN or a conversion that depends on the compiler",
                    ));
                };
                self.registers[first + result.index()] = value;
            }
            Instruction::ThreadLocal { result, position } => {
                self.registers[first + result.index()] = self.thread_local(position as usize);
            }
            Instruction::Unsupported => {
                return Err(Stop::Unsupported(code.unsupported[&self.pc()].clone()));
            }
            Instruction::RequireRealDistance { .. } => {
                return Err(Stop::unsupported("the distance of two objects on the stack"));
            }
            Instruction::RequireVariant { .. } => {
                let detail = "the pointer was stored as another member of its union, and leads to another structure";
                return Err(self
                    .fail(crate::FailureKind::Fault(cfa::Fault::OtherVariant), detail.to_owned()));
            }
            _ => self.fail_guard(code)?,
        }
        Ok(())
    }

    fn load(
        &mut self,
        result: Register,
        place: Place,
        size: usize,
        is_signed: bool,
    ) -> Result<(), Stop> {
        let first = self.frame().first_register;
        let mut registers = Registers::at(&mut self.registers, first);
        let ((pointer, address), mut bytes) = (registers.locate(&place), [0; 8]);
        bytes[..size].copy_from_slice(self.memory.range(pointer, address, size as u64)?);
        let ty = IntTy { bits: 8 * size as u32, signed: is_signed };
        registers.set(result, ty.wrap(u64::from_le_bytes(bytes).into()) as u64);
        Ok(())
    }

    fn store(&mut self, place: Place, value: Register, size: usize) -> Result<(), Stop> {
        let first = self.frame().first_register;
        let registers = Registers::at(&mut self.registers, first);
        let ((pointer, address), bytes) =
            (registers.locate(&place), registers.get(value).to_le_bytes());
        self.memory.range_mut(pointer, address, size as u64)?.copy_from_slice(&bytes[..size]);
        Ok(())
    }
}
