// SPDX-License-Identifier: Apache-2.0
//! Follows uninitialised bits through registers and memory (Seward and Nethercote, *Using Valgrind to
//! Detect Undefined Value Errors with Bit-Precision*, 2005).
//!
//! No operator poisons a bit here that it does not poison in proofs.

mod shadow_memory;

use std::any::Any;
use std::ops::Range;

use cfa::{CmpOp, Fault, IntTy};

use self::shadow_memory::{ShadowImage, ShadowMemory};
use super::{Alarm, MemoryEvent, Observer, Step};
use crate::code::Code;
use crate::instruction::{
    Binary, Global, Instruction, Interval, Pc, Place, Register, Relation, Width,
};
use crate::memory::{Contents, Memory};
use crate::threads::ThreadEvent;

/// Which uses of an uninitialised value are reported, apart from those within the library.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Uses {
    /// Those that the module checks, by the rules of C.
    Checked,
    /// Those that decide a branch, an address or an argument of the library, as under Valgrind.
    Decisive,
}

/// The uninitialised part of a value.
#[derive(Clone, Copy)]
struct Poison {
    /// The uninitialised bits, extended to 64 bits like the value.
    mask: u64,
    /// The instruction that has created one of these bits.
    origin: Option<Pc>,
}

impl Poison {
    const NONE: Self = Self { mask: 0, origin: None };

    fn with_mask(self, mask: u64) -> Self {
        Self { mask, ..self }
    }

    fn union(self, other: Self) -> Self {
        if self.mask == 0 { other } else { self.with_mask(self.mask | other.mask) }
    }

    /// The poison of a result whose `bits` depend on all bits of this value.
    fn spread(self, bits: u64) -> Self {
        if self.mask == 0 { self } else { self.with_mask(bits) }
    }
}

/// The part of the observer that a checkpoint copies.
#[derive(Clone, Default)]
struct Scalars {
    /// The poison of the registers of all activations.
    registers: Vec<Poison>,
    globals: Vec<Poison>,
    /// The poison of the registers of the threads that are not running.
    other_registers: Vec<Vec<Poison>>,
    /// The origins whose first use has been reported. Later uses often only follow from that one.
    reported: Vec<Option<Pc>>,
}

/// The observer that reports uses of uninitialised values, each with the origin of the value.
pub struct Initialisation {
    uses: Uses,
    /// The global variables of which each thread has a copy.
    thread_globals: Vec<Global>,
    scalars: Scalars,
    memory: ShadowMemory,
    /// The poison of the arguments of the function that is about to be entered.
    arguments: Vec<Poison>,
}

impl Observer for Initialisation {
    fn enter(&mut self, registers: Range<usize>) {
        let all = &mut self.scalars.registers;
        all.resize(all.len().max(registers.end), Poison::NONE);
        let own = &mut all[registers];
        own.fill(Poison::NONE);
        let parameters = own[Register::of_parameter(0).index()..].iter_mut();
        for (parameter, argument) in parameters.zip(self.arguments.drain(..)) {
            *parameter = argument;
        }
    }

    #[inline(always)]
    fn step(&mut self, step: &Step<'_>) {
        if self.uses == Uses::Decisive {
            self.check_decision(step);
        }
        if let Some((result, poison)) = self.execute(step) {
            self.scalars.registers[step.first_register + result.index()] = poison;
        }
    }

    fn memory_event(&mut self, memory: &Memory, event: MemoryEvent) {
        let mut used = None;
        match event {
            MemoryEvent::Create { address, contents: Contents::Uninitialised, .. } => {
                self.memory.reset(memory, address, u8::MAX)
            }
            MemoryEvent::Create { address, .. } | MemoryEvent::Release { address, .. } => {
                self.memory.reset(memory, address, 0)
            }
            MemoryEvent::Write { address, size } => self.memory.initialise(memory, address, size),
            MemoryEvent::Copy { to, from, size } => self.memory.copy(memory, to, from, size),
            // Any of the bytes may be padding, but not all of them.
            MemoryEvent::Read { address, size } => {
                let bytes = || self.memory.bytes(memory, address, size);
                if bytes().all(|byte| byte.mask == u64::from(u8::MAX)) {
                    used = bytes().next();
                }
            }
            MemoryEvent::Scan { address, size } => {
                used = self.memory.bytes(memory, address, size).find(|byte| byte.mask != 0);
            }
        }
        if let (Some(poison), Some(call)) = (used, memory.site()) {
            self.report(
                memory,
                call,
                poison,
                "the call reads a byte that has not been initialized",
            );
        }
    }

    fn thread_event(&mut self, event: ThreadEvent) {
        let ThreadEvent::Switch { from, to } = event else { return };
        let Scalars { registers, other_registers, globals, .. } = &mut self.scalars;
        other_registers.resize(other_registers.len().max(to.index() + 1), Vec::new());
        std::mem::swap(registers, &mut other_registers[from.index()]);
        std::mem::swap(registers, &mut other_registers[to.index()]);
        // They only pass results, whose poison is lost if threads change just then.
        for global in &self.thread_globals {
            globals[global.index()] = Poison::NONE;
        }
    }

    fn fork(&self) -> Box<dyn Any> {
        Box::new((self.scalars.clone(), self.memory.fork()))
    }

    fn exchange_process(&mut self, other: &mut dyn Any) {
        let (scalars, memory): &mut (Scalars, ShadowImage) =
            other.downcast_mut().expect("it is this observer's copy");
        std::mem::swap(&mut self.scalars, scalars);
        self.memory.exchange(memory);
    }

    fn checkpoint(&mut self) -> Box<dyn Any> {
        Box::new((self.scalars.clone(), self.memory.checkpoint()))
    }

    fn roll_back(&mut self, checkpoint: &dyn Any) {
        let (scalars, memory): &(Scalars, usize) =
            checkpoint.downcast_ref().expect("it is this observer's checkpoint");
        self.scalars.clone_from(scalars);
        self.memory.roll_back(*memory);
        self.arguments.clear();
    }
}

impl Initialisation {
    /// An observer for which all that exists is initialised. It must be attached while no function
    /// is active.
    pub fn new(code: &Code, uses: Uses) -> Self {
        let scalars =
            Scalars { globals: vec![Poison::NONE; code.globals.len()], ..Scalars::default() };
        Self {
            uses,
            thread_globals: code.thread_globals.clone(),
            scalars,
            memory: ShadowMemory::default(),
            arguments: Vec::new(),
        }
    }

    #[inline(always)]
    fn poison(&self, step: &Step<'_>, register: Register) -> Poison {
        self.scalars.registers[step.first_register + register.index()]
    }

    #[inline(always)]
    fn union(&self, step: &Step<'_>, left: Register, right: Register) -> Poison {
        self.poison(step, left).union(self.poison(step, right))
    }

    /// Applies an instruction to the shadow state. Returns the register that it writes, if there
    /// is one, with its new poison.
    #[inline(always)]
    fn execute(&mut self, step: &Step<'_>) -> Option<(Register, Poison)> {
        Some(match *step.instruction {
            Instruction::Add(ref operands)
            | Instruction::Subtract(ref operands)
            | Instruction::Multiply(ref operands)
            | Instruction::Divide(ref operands)
            | Instruction::Remainder(ref operands)
            | Instruction::And(ref operands)
            | Instruction::Or(ref operands)
            | Instruction::Xor(ref operands)
            | Instruction::ShiftLeft(ref operands)
            | Instruction::ShiftRight(ref operands) => {
                let mut poison = self.union(step, operands.left, operands.right);
                if poison.mask != 0 {
                    let masks =
                        [operands.left, operands.right].map(|it| self.poison(step, it).mask);
                    let values = [operands.left, operands.right].map(|it| step.value(it));
                    poison.mask = operands.width.wrap(Self::mask_of_result(
                        step.instruction,
                        operands,
                        values,
                        masks,
                    ));
                }
                (operands.result, poison)
            }
            Instruction::Offset { result, place } => {
                (result, self.union(step, place.base, place.index).spread(u64::MAX))
            }
            Instruction::Compare { result, left, right, relation } => {
                (result, self.comparison(step, left, right, relation))
            }
            Instruction::IsIn { result, value, interval } => {
                (result, self.membership(step, value, interval))
            }
            Instruction::Select { result, condition, yes, no } => {
                let mut poison =
                    self.poison(step, if step.value(condition) != 0 { yes } else { no });
                if self.uses == Uses::Decisive {
                    let choice = self.membership(step, condition, Interval::ZERO);
                    poison = poison.union(choice.spread(step.value(yes) ^ step.value(no)));
                }
                (result, poison)
            }
            Instruction::Apply { result, left, right, expr } => {
                let width = Width::of(step.code.executable.module.exprs.ty(expr));
                (result, self.union(step, left, right).spread(width.wrap(u64::MAX)))
            }
            // Compilers copy the padding of a structure, although they need not.
            Instruction::Indeterminate { result, is_padding: true, .. }
                if self.uses == Uses::Decisive =>
            {
                (result, Poison::NONE)
            }
            Instruction::Indeterminate { result, width, .. } => {
                (result, Poison { mask: width.wrap(u64::MAX), origin: Some(step.pc) })
            }
            Instruction::LoadGlobal { result, global } => {
                (result, self.scalars.globals[global.index()])
            }
            Instruction::Load8 { result, place, is_signed } => {
                (result, self.load(step, place, 1, is_signed))
            }
            Instruction::Load16 { result, place, is_signed } => {
                (result, self.load(step, place, 2, is_signed))
            }
            Instruction::Load32 { result, place, is_signed } => {
                (result, self.load(step, place, 4, is_signed))
            }
            Instruction::Load64 { result, place } => (result, self.load(step, place, 8, false)),
            Instruction::Allocate { slot: result, .. }
            | Instruction::Primitive { result, .. }
            | Instruction::ThreadLocal { result, .. }
            | Instruction::CallLibrary { result, .. } => (result, Poison::NONE),
            _ => {
                self.execute_without_result(step);
                return None;
            }
        })
    }

    #[inline(always)]
    fn execute_without_result(&mut self, step: &Step<'_>) {
        match *step.instruction {
            Instruction::StoreGlobal { global, value } => {
                self.scalars.globals[global.index()] = self.poison(step, value);
            }
            Instruction::Store8 { place, value } => self.store(step, place, value, 1),
            Instruction::Store16 { place, value } => self.store(step, place, value, 2),
            Instruction::Store32 { place, value } => self.store(step, place, value, 4),
            Instruction::Store64 { place, value } => self.store(step, place, value, 8),
            Instruction::RequireInitialised { value } => {
                self.require(step, self.poison(step, value))
            }
            Instruction::Call { arguments, .. } => {
                for &argument in step.code.arguments(arguments) {
                    self.arguments.push(self.poison(step, argument));
                }
            }
            Instruction::Return { value } => {
                if let [.., caller, callee] = step.frames
                    && let Some(call) = callee.call
                    && let Instruction::Call { result, function, .. } =
                        step.code.instructions[call.index()]
                    && function == callee.function
                {
                    self.scalars.registers[caller.first_register + result.index()] =
                        self.poison(step, value);
                }
            }
            _ => {}
        }
    }

    /// Reports if the effect of an instruction depends on uninitialised bits.
    #[inline(always)]
    fn check_decision(&mut self, step: &Step<'_>) {
        let poison = match *step.instruction {
            Instruction::Branch { left, right, relation, .. } => {
                self.comparison(step, left, right, relation)
            }
            Instruction::BranchIfIn { value, interval, .. } => {
                self.membership(step, value, interval)
            }
            Instruction::Switch { value, .. } => self.poison(step, value),
            Instruction::Load8 { place, .. }
            | Instruction::Load16 { place, .. }
            | Instruction::Load32 { place, .. }
            | Instruction::Load64 { place, .. }
            | Instruction::Store8 { place, .. }
            | Instruction::Store16 { place, .. }
            | Instruction::Store32 { place, .. }
            | Instruction::Store64 { place, .. } => self.union(step, place.base, place.index),
            Instruction::CallLibrary { arguments, .. } => {
                let arguments = step.code.arguments(arguments).iter();
                arguments.map(|&it| self.poison(step, it)).fold(Poison::NONE, Poison::union)
            }
            _ => return,
        };
        self.require(step, poison);
    }

    /// The uninitialised bits of the result of a binary operator with a poisoned operand.
    #[cold]
    fn mask_of_result(
        instruction: &Instruction,
        operands: &Binary,
        [left, right]: [u64; 2],
        [left_mask, right_mask]: [u64; 2],
    ) -> u64 {
        let is_copy = operands.right == Register::ZERO && operands.constant == 0;
        let (right, width) = (right.wrapping_add(operands.constant), operands.width);
        let (either, count) = (left_mask | right_mask, width.shift_count(right));
        match instruction {
            Instruction::Add(_) if is_copy => left_mask,
            // A carry reaches only higher bits.
            Instruction::Add(_) | Instruction::Subtract(_) | Instruction::Multiply(_) => {
                either | either.wrapping_neg()
            }
            Instruction::And(_) => either & (left | left_mask) & (right | right_mask),
            Instruction::Or(_) => either & (!left | left_mask) & (!right | right_mask),
            Instruction::Xor(_) => either,
            _ if right_mask != 0 => u64::MAX,
            Instruction::ShiftLeft(_) => left_mask << count,
            Instruction::ShiftRight(_) if width.is_signed() => (left_mask as i64 >> count) as u64,
            Instruction::ShiftRight(_) => left_mask >> count,
            _ => u64::MAX,
        }
    }

    /// The poison of the truth value of a comparison. An initialised bit may show an inequality.
    #[inline(always)]
    fn comparison(
        &self,
        step: &Step<'_>,
        left: Register,
        right: Register,
        relation: Relation,
    ) -> Poison {
        let poison = self.union(step, left, right);
        let is_decided = poison.mask == 0
            || matches!(relation.op, CmpOp::Eq | CmpOp::Ne)
                && (step.value(left) ^ step.value(right)) & !poison.mask != 0;
        poison.with_mask((!is_decided).into())
    }

    /// The poison of the truth value of a test whether `value` is in `interval`.
    #[inline(always)]
    fn membership(&self, step: &Step<'_>, value: Register, interval: Interval) -> Poison {
        let poison = self.poison(step, value);
        if poison.mask == 0 {
            return poison;
        }
        let least = step.value(value) & !poison.mask;
        let holds_always = |side: Interval| {
            let other = side.complement();
            least.wrapping_sub(side.low).saturating_add(poison.mask) <= side.length
                || other.length == 0 && other.low & !poison.mask != least
        };
        let is_decided = holds_always(interval) || holds_always(interval.complement());
        poison.with_mask((!is_decided).into())
    }

    #[inline(always)]
    fn load(&self, step: &Step<'_>, place: Place, size: u64, signed: bool) -> Poison {
        if self.memory.is_initialised(step.memory, step.address(place), size) {
            return Poison::NONE;
        }
        let poison = self.memory.load(step.memory, step.address(place), size);
        poison.with_mask(Width::of(IntTy { bits: 8 * size as u32, signed }).wrap(poison.mask))
    }

    #[inline(always)]
    fn store(&mut self, step: &Step<'_>, place: Place, value: Register, size: u64) {
        let poison = self.poison(step, value);
        if poison.mask == 0 {
            self.memory.initialise(step.memory, step.address(place), size);
        } else {
            self.memory.store(step.memory, step.address(place), size, poison);
        }
    }

    #[inline(always)]
    fn require(&mut self, step: &Step<'_>, poison: Poison) {
        if poison.mask != 0 {
            self.report(step.memory, step.pc, poison, "this value has not been initialized");
        }
    }

    #[cold]
    fn report(&mut self, memory: &Memory, pc: Pc, Poison { origin, .. }: Poison, detail: &str) {
        if !self.scalars.reported.contains(&origin) {
            self.scalars.reported.push(origin);
            let related =
                Vec::from_iter(origin.map(|origin| (origin, "the value comes from here")));
            memory.raise(Alarm {
                pc,
                fault: Fault::UninitializedRead,
                detail: detail.into(),
                related,
            });
        }
    }
}
