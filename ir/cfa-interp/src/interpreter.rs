// SPDX-License-Identifier: Apache-2.0
//! The bytecode interpreter.

mod operations;
mod reset;

use std::rc::Rc;

use cfa::Step;
use cfa::floats;
use cfa::ids::{EdgeId, NodeId, VarId};
use cfa::ir::{AllocKind, CmpOp, IntTy};
use steps::Cost;

use self::operations::{compare, is_signed, load, store};
pub(crate) use self::operations::{divide, shift_amount};
use self::reset::Start;
use crate::acceleration::accelerate;
use crate::backoff::Backoff;
use crate::code::{Instr, REGISTERS, Reg, RegTy};
use crate::memory::{Loaded, Memory, OutOfMemory};
use crate::{AccessError, Code, End, Fault, InputRequest, Inputs, Storage};

/// An instruction of the interpreter.
const INSTRUCTION_COST: Cost = Cost::new(5);
/// Entering the interpreter, as for each instruction of a trace.
const INTERPRETER_CALL_COST: Cost = Cost::new(39);

/// The maximum call depth.
const MAX_CALLS: usize = 4_000_000;
/// The maximum number of `argv` strings that the interpreter creates. `MAX_CHARACTERS` limits their
/// length.
const MAX_ARGUMENTS: u64 = 1 << 6;
const MAX_CHARACTERS: usize = 1 << 8;
/// The maximum number of saved registers.
const MAX_SAVED: usize = 1 << 25;

/// Runs with less fuel are not accelerated, so that they pause at exact iterations.
const MIN_FUEL: u64 = 1 << 10;

/// An interpreter for a compiled program, with the registers, memory and call stack of one
/// resumable run.
pub struct Interpreter {
    pub(crate) code: Rc<Code>,
    pub(crate) registers: Box<[u64; REGISTERS]>,
    pub(crate) memory: Memory,
    max_bytes: usize,
    pub(crate) pc: usize,
    pub(crate) calls: Vec<u32>,
    pub(crate) saved: Vec<u64>,
    steps: Vec<Step>,
    max_steps: usize,
    step_count: u64,
    /// The fuel that the run has consumed.
    jumps: u64,
    /// The state to which a reset returns; `None` before the first reset.
    start: Option<Start>,
    end: Option<End>,
    /// The snapshot for cycle detection.
    watch: Option<Snapshot>,
    backoff: Backoff,
}

/// A saved state at the destination of a back jump. Cycle detection compares later states with it.
struct Snapshot {
    at: u32,
    registers: Vec<u64>,
    calls: Vec<u32>,
    saved: usize,
    memory_version: u64,
}

/// Why a bounded execution returned.
enum Pause {
    Ended(End),
    OutOfFuel,
}

impl Interpreter {
    /// Creates an interpreter at the program entry. The program may use about `max_bytes` of
    /// memory.
    pub fn new(code: Rc<Code>, max_bytes: usize) -> Self {
        let registers = vec![0u64; REGISTERS]
            .into_boxed_slice()
            .try_into()
            .expect("the length is that of the array");
        let mut machine = Interpreter {
            registers,
            memory: Memory::new(code.heap_start, code.pointer_bits, max_bytes),
            max_bytes,
            pc: 0,
            calls: Vec::new(),
            saved: Vec::new(),
            steps: Vec::new(),
            max_steps: usize::MAX,
            step_count: 0,
            code,
            jumps: 0,
            start: None,
            end: None,
            watch: None,
            backoff: Backoff::new(),
        };
        machine.load_program();
        machine
    }

    /// Records at most `max` steps; further ones are only counted.
    pub fn limit_steps(&mut self, max: usize) {
        self.max_steps = max;
    }

    /// The first steps of the run, if the code was compiled to keep them.
    pub fn steps(&self) -> &[Step] {
        &self.steps
    }

    /// The number of CFA steps executed so far, whether recorded or not, saturating at `u64::MAX`.
    /// Requires [`crate::Setup::steps`].
    pub fn step_count(&self) -> u64 {
        self.step_count
    }

    /// The fuel that the run has consumed.
    pub fn jumps(&self) -> u64 {
        self.jumps
    }

    /// How the run has ended, if it has.
    pub(crate) fn end(&self) -> Option<&End> {
        self.end.as_ref()
    }

    /// Another interpreter for the same code, at the program entry.
    #[must_use]
    pub fn fresh(&self) -> Self {
        Self::new(Rc::clone(&self.code), self.max_bytes)
    }

    /// The value of a variable, that of the last activation if it is local; none if the code does
    /// not use it.
    pub fn variable(&self, program: &cfa::Program, var: VarId) -> Option<i128> {
        let reg = self.code.registers.find(var)?;
        Some(RegTy::of(program.var(var).ty).value(self.registers[reg as usize]))
    }

    /// The current location, if the run is paused at one of [`crate::Setup::pauses`].
    pub fn pause(&self) -> Option<NodeId> {
        let at = self.code.pauses.binary_search_by_key(&(self.pc as u32), |(pc, _)| *pc).ok()?;
        Some(self.code.pauses[at].1)
    }

    /// The calls that are active, the outermost first.
    pub fn active_calls(&self) -> Vec<EdgeId> {
        // The call instruction precedes its return address.
        self.calls.iter().map(|&back| self.code.places[back as usize - 1]).collect()
    }

    /// The heads of the active loops, outermost first, in the innermost `most` frames.
    pub fn active_loops(&self, program: &cfa::Program, most: usize) -> Vec<NodeId> {
        let calls = &self.calls[self.calls.len().saturating_sub(most)..];
        let places = calls.iter().map(|&back| back as usize - 1).chain([self.pc]);
        let mut heads = Vec::new();
        for place in places {
            let around =
                program.loops.around(program.edge(self.place(place)).src).map(|around| around.head);
            let inner: Vec<NodeId> = around.filter(|head| !heads.contains(head)).collect();
            heads.extend(inner.into_iter().rev());
        }
        heads
    }

    /// Reads memory; `None` if the access is invalid or the bytes are uninitialised.
    pub fn peek(&self, addr: u64, ty: IntTy) -> Option<i128> {
        let kind = RegTy::of(ty);
        match load(&self.memory, kind, addr) {
            Ok(Loaded::Value(value)) => Some(kind.value(kind.wrap(value))),
            Ok(Loaded::Undefined) | Err(_) => None,
        }
    }

    /// Whether an access to memory would read bytes of an object that were never written.
    pub fn is_unwritten(&self, addr: u64, ty: IntTy) -> bool {
        matches!(load(&self.memory, RegTy::of(ty), addr), Ok(Loaded::Undefined))
    }

    /// Runs to the end, or returns `None` after `fuel` back jumps and calls. Accelerated iterations
    /// consume no fuel.
    pub fn run(&mut self, inputs: &mut dyn Inputs, fuel: u64) -> Option<End> {
        if self.end.is_none() {
            match self.advance::<false>(inputs, fuel) {
                Pause::Ended(end) => self.end = Some(end),
                Pause::OutOfFuel => {}
            }
        }
        self.end.clone()
    }

    /// Like [`Interpreter::run`], but ends with [`End::Diverges`] if the current state recurs. That
    /// proves non-termination only for runs without inputs.
    pub fn run_watching(&mut self, inputs: &mut dyn Inputs, fuel: u64) -> Option<End> {
        if self.end.is_none() {
            self.watch = Some(Snapshot {
                at: self.pc as u32,
                registers: self.registers[..self.code.registers.initial.len()].to_vec(),
                calls: self.calls.clone(),
                saved: self.saved.len(),
                memory_version: self.memory.version,
            });
            match self.advance::<true>(inputs, fuel) {
                Pause::Ended(end) => self.end = Some(end),
                Pause::OutOfFuel => {}
            }
            self.watch = None;
        }
        self.end.clone()
    }

    /// Runs until the program ends or `fuel` is used up, and periodically tries to skip loop
    /// iterations by acceleration. `WATCH` enables cycle detection.
    fn advance<const WATCH: bool>(&mut self, inputs: &mut dyn Inputs, mut fuel: u64) -> Pause {
        while fuel >= MIN_FUEL && fuel > self.backoff.until_next {
            if let Pause::Ended(end) = self.burn::<WATCH>(inputs, self.backoff.until_next) {
                return Pause::Ended(end);
            }
            fuel -= self.backoff.until_next + 1;
            let found =
                if self.backoff.failed.contains(&self.pc) { None } else { accelerate(self) };
            self.backoff.record(self.pc, found.is_some());
            if let Some(skip) = found {
                for (reg, content) in skip.registers {
                    self.registers[reg as usize] = content;
                }
                self.step_count = self.step_count.saturating_add(skip.steps);
            }
        }
        self.backoff.until_next = self.backoff.until_next.saturating_sub(fuel);
        self.burn::<WATCH>(inputs, fuel)
    }

    /// Runs without loop acceleration until the program ends or `fuel` is used up, and adds the
    /// consumed fuel to the run's total.
    fn burn<const WATCH: bool>(&mut self, inputs: &mut dyn Inputs, fuel: u64) -> Pause {
        let mut left = fuel;
        let pause = self.execute::<WATCH, false>(inputs, &mut left);
        self.jumps += fuel - left;
        pause
    }

    /// Executes one instruction; returns whether the run goes on.
    pub(crate) fn single_step(&mut self, inputs: &mut dyn Inputs) -> bool {
        if self.end.is_none()
            && let Pause::Ended(end) = self.execute::<false, true>(inputs, &mut 1)
        {
            self.end = Some(end);
        }
        self.end.is_none()
    }

    /// The content of a register as a signed number.
    pub(crate) fn content(&self, reg: Reg) -> i128 {
        i128::from(self.registers[reg as usize] as i64)
    }

    /// Whether steps are kept, not only counted.
    pub(crate) fn keeps_steps(&self) -> bool {
        self.steps.len() < self.max_steps
    }

    /// Whether a call is possible on top of `more` additional frames.
    pub(crate) fn has_room_for_calls(&self, more: usize) -> bool {
        self.calls.len() + more < MAX_CALLS
    }

    /// A sufficient condition for the state to equal the snapshot. Memory and saved registers are
    /// compared by version.
    fn is_repeated(&self, at: u32) -> bool {
        self.watch.as_ref().is_some_and(|watch| {
            watch.at == at
                && watch.memory_version == self.memory.version
                && watch.saved == self.saved.len()
                && watch.calls == self.calls
                && watch.registers == self.registers[..watch.registers.len()]
        })
    }

    fn place(&self, pc: usize) -> EdgeId {
        self.code.places[pc]
    }

    fn request(&self, pc: usize) -> InputRequest {
        InputRequest { edge: self.place(pc), step: self.step_count.saturating_sub(1) }
    }

    #[cold]
    fn undefined(&self, pc: usize, fault: impl Into<Fault>) -> Pause {
        match fault.into() {
            _ if self.memory.exhausted => self.exhausted(pc, "memory"),
            fault => Pause::Ended(End::Undefined(self.place(pc), fault)),
        }
    }

    #[cold]
    fn exhausted(&self, pc: usize, what: &'static str) -> Pause {
        Pause::Ended(End::Exhausted(self.place(pc), what))
    }

    /// Loads a value, requesting uninitialised bytes from the inputs.
    fn load(
        &mut self,
        pc: usize,
        kind: RegTy,
        addr: u64,
        inputs: &mut dyn Inputs,
    ) -> Result<u64, Pause> {
        loop {
            match load(&self.memory, kind, addr) {
                Ok(Loaded::Value(value)) => return Ok(kind.wrap(value)),
                Ok(Loaded::Undefined) => {
                    let request = self.request(pc);
                    if self.code.storage == Storage::Poison
                        || self.memory.is_poisoned(addr, kind.bytes())
                    {
                        return Err(Pause::Ended(End::NeedsValue(request.edge, None)));
                    }
                    let mut byte = |addr| inputs.byte(request, addr);
                    if self.memory.fill(addr, kind.bytes(), &mut byte).is_none() {
                        return Err(Pause::Ended(End::NeedsInput(request.edge)));
                    }
                }
                Err(error) => return Err(self.undefined(pc, error)),
            }
        }
    }

    fn step(&mut self, step: Step) {
        self.step_count = self.step_count.saturating_add(1);
        if self.steps.len() < self.max_steps {
            self.steps.push(step);
        }
    }

    /// Allocates `size` bytes for the instruction at `pc` and returns the address, which `inputs`
    /// may choose. Ends the run if that address is invalid or memory is exhausted.
    fn alloc(
        &mut self,
        pc: usize,
        size: u64,
        kind: AllocKind,
        inputs: &mut dyn Inputs,
    ) -> Result<u64, Pause> {
        let wanted = inputs.address(self.request(pc), size);
        match self.memory.alloc(size, kind, wanted) {
            Ok(Ok(addr)) => {
                inputs.allocated(self.request(pc), addr);
                Ok(addr)
            }
            Ok(Err(error)) => Err(self.undefined(pc, error)),
            Err(OutOfMemory) => Err(self.exhausted(pc, "memory")),
        }
    }

    /// Allocates the argument strings and fills `argv`.
    fn arguments(
        &mut self,
        pc: usize,
        pointer: RegTy,
        (vector, size): (u64, u64),
        inputs: &mut dyn Inputs,
    ) -> Result<(), Pause> {
        let width = pointer.bytes() as u64;
        let count = (size / width).saturating_sub(1);
        for at in 0..count.min(MAX_ARGUMENTS) {
            let Some(first) = inputs.character(self.request(pc)) else { return Ok(()) };
            let mut text = vec![first];
            while *text.last().expect("it has a character") != 0 && text.len() < MAX_CHARACTERS {
                text.push(inputs.character(self.request(pc)).unwrap_or(0));
            }
            text.push(0);
            let addr = self.alloc(pc, text.len() as u64, AllocKind::Static, inputs)?;
            let characters = text
                .into_iter()
                .map(u64::from)
                .zip(addr..)
                .map(|(value, addr)| (RegTy::U8, addr, value));
            for (kind, addr, value) in characters.chain([(pointer, vector + at * width, addr)]) {
                store(&mut self.memory, kind, addr, value)
                    .map_err(|error| self.undefined(pc, error))?;
            }
        }
        Ok(())
    }

    /// The dispatch loop. 16-bit register indices need no bounds checks. `WATCH` enables cycle
    /// detection, and `SINGLE` pauses after one instruction.
    fn execute<const WATCH: bool, const SINGLE: bool>(
        &mut self,
        inputs: &mut dyn Inputs,
        fuel: &mut u64,
    ) -> Pause {
        let mut executed = 0;
        let pause = self.dispatch::<WATCH, SINGLE>(inputs, fuel, &mut executed);
        steps::charge(INTERPRETER_CALL_COST, 1);
        steps::charge(INSTRUCTION_COST, executed);
        pause
    }

    /// The loop of [`Self::execute`]. It is inlined so that the count of instructions stays in a register.
    #[inline(always)]
    fn dispatch<const WATCH: bool, const SINGLE: bool>(
        &mut self,
        inputs: &mut dyn Inputs,
        fuel: &mut u64,
        executed: &mut usize,
    ) -> Pause {
        let code = Rc::clone(&self.code);
        let instrs = &code.instrs[..];
        let mut pc = self.pc;
        macro_rules! reg {
            ($r:expr) => {
                self.registers[$r as usize]
            };
        }
        macro_rules! binary {
            ($d:expr, $a:expr, $b:expr, |$x:ident, $y:ident| $value:expr) => {{
                let ($x, $y) = (reg!($a), reg!($b));
                reg!($d) = $value;
            }};
        }
        macro_rules! jump_if {
            ($cond:expr, $to:expr) => {
                if $cond {
                    pc = $to as usize;
                }
            };
        }
        macro_rules! attempt {
            ($result:expr, $at:expr) => {
                match $result {
                    Ok(value) => value,
                    Err(error) => return self.undefined($at, error),
                }
            };
        }
        macro_rules! or_end {
            ($result:expr) => {
                match $result {
                    Ok(value) => value,
                    Err(pause) => return pause,
                }
            };
        }
        loop {
            let at = pc;
            pc += 1;
            *executed += 1;
            match instrs[at] {
                Instr::Copy(d, a) => reg!(d) = reg!(a),
                Instr::AddI32(d, a, b) => {
                    binary!(d, a, b, |x, y| (x as i32).wrapping_add(y as i32) as u64)
                }
                Instr::AddU32(d, a, b) => {
                    binary!(d, a, b, |x, y| u64::from((x as u32).wrapping_add(y as u32)))
                }
                Instr::Add64(d, a, b) => binary!(d, a, b, |x, y| x.wrapping_add(y)),
                Instr::SubI32(d, a, b) => {
                    binary!(d, a, b, |x, y| (x as i32).wrapping_sub(y as i32) as u64)
                }
                Instr::SubU32(d, a, b) => {
                    binary!(d, a, b, |x, y| u64::from((x as u32).wrapping_sub(y as u32)))
                }
                Instr::Sub64(d, a, b) => binary!(d, a, b, |x, y| x.wrapping_sub(y)),
                Instr::MulI32(d, a, b) => {
                    binary!(d, a, b, |x, y| (x as i32).wrapping_mul(y as i32) as u64)
                }
                Instr::MulU32(d, a, b) => {
                    binary!(d, a, b, |x, y| u64::from((x as u32).wrapping_mul(y as u32)))
                }
                Instr::Mul64(d, a, b) => binary!(d, a, b, |x, y| x.wrapping_mul(y)),
                Instr::And(d, a, b) => binary!(d, a, b, |x, y| x & y),
                Instr::Or(d, a, b) => binary!(d, a, b, |x, y| x | y),
                Instr::Xor(d, a, b) => binary!(d, a, b, |x, y| x ^ y),
                Instr::MulOverflows(kind, d, a, b) => {
                    let exact = kind.value(reg!(a)).saturating_mul(kind.value(reg!(b)));
                    reg!(d) = u64::from(kind.value(kind.wrap(exact as u64)) != exact);
                }
                Instr::Div(kind, d, a, b) => {
                    reg!(d) = attempt!(divide(kind, reg!(a), reg!(b)), at).0
                }
                Instr::Rem(kind, d, a, b) => {
                    reg!(d) = attempt!(divide(kind, reg!(a), reg!(b)), at).1
                }
                Instr::Shl(kind, d, a, b) => {
                    let amount = attempt!(shift_amount(kind, reg!(b)), at);
                    reg!(d) = kind.wrap(reg!(a) << amount);
                }
                Instr::Shr(kind, d, a, b) => {
                    let amount = attempt!(shift_amount(kind, reg!(b)), at);
                    let value = reg!(a);
                    reg!(d) = if is_signed(kind) {
                        ((value as i64) >> amount) as u64
                    } else {
                        value >> amount
                    };
                }
                Instr::Complement(kind, d, a) => reg!(d) = kind.wrap(!reg!(a)),
                Instr::Wrap(kind, d, a) => reg!(d) = kind.wrap(reg!(a)),
                Instr::Eq(d, a, b) => binary!(d, a, b, |x, y| u64::from(x == y)),
                Instr::Ne(d, a, b) => binary!(d, a, b, |x, y| u64::from(x != y)),
                Instr::LtS(d, a, b) => binary!(d, a, b, |x, y| u64::from((x as i64) < y as i64)),
                Instr::LeS(d, a, b) => binary!(d, a, b, |x, y| u64::from(x as i64 <= y as i64)),
                Instr::LtU(d, a, b) => binary!(d, a, b, |x, y| u64::from(x < y)),
                Instr::LeU(d, a, b) => binary!(d, a, b, |x, y| u64::from(x <= y)),
                Instr::Not(d, a) => reg!(d) = u64::from(reg!(a) == 0),
                Instr::BothTrue(d, a, b) => binary!(d, a, b, |x, y| u64::from(x != 0 && y != 0)),
                Instr::AnyTrue(d, a, b) => binary!(d, a, b, |x, y| u64::from(x | y != 0)),
                Instr::Select(d, c, a, b) => reg!(d) = if reg!(c) != 0 { reg!(a) } else { reg!(b) },
                Instr::Float(op, ty, d, a, b) => {
                    binary!(d, a, b, |x, y| floats::binary(op, ty, i128::from(x), i128::from(y))
                        as u64)
                }
                Instr::FloatFn(function, ty, d, a) => {
                    reg!(d) = floats::function(function, ty, i128::from(reg!(a))) as u64;
                }
                Instr::FloatEq(ty, d, a, b) => reg!(d) = compare(CmpOp::Eq, ty, reg!(a), reg!(b)),
                Instr::FloatLt(ty, d, a, b) => reg!(d) = compare(CmpOp::Lt, ty, reg!(a), reg!(b)),
                Instr::FloatLe(ty, d, a, b) => reg!(d) = compare(CmpOp::Le, ty, reg!(a), reg!(b)),
                Instr::FloatFromInt(ty, kind, d, a) => {
                    reg!(d) = floats::from_int(ty, kind.value(reg!(a))) as u64
                }
                Instr::FloatToInt(ty, kind, d, a) => {
                    reg!(d) =
                        attempt!(floats::to_int(ty, i128::from(reg!(a)), kind.ty()), at) as u64;
                }
                Instr::FloatToFloat(ty, d, a) => {
                    reg!(d) = floats::convert(ty, i128::from(reg!(a))) as u64
                }
                Instr::Jump(to) => pc = to as usize,
                Instr::Loop(to) => {
                    pc = to as usize;
                    if WATCH && self.is_repeated(to) {
                        return Pause::Ended(End::Diverges);
                    }
                    if *fuel == 0 {
                        self.pc = pc;
                        return Pause::OutOfFuel;
                    }
                    *fuel -= 1;
                }
                Instr::JumpZero(a, to) => jump_if!(reg!(a) == 0, to),
                Instr::JumpNonzero(a, to) => jump_if!(reg!(a) != 0, to),
                Instr::JumpEq(a, b, to) => jump_if!(reg!(a) == reg!(b), to),
                Instr::JumpNe(a, b, to) => jump_if!(reg!(a) != reg!(b), to),
                Instr::JumpLtS(a, b, to) => jump_if!((reg!(a) as i64) < reg!(b) as i64, to),
                Instr::JumpLeS(a, b, to) => jump_if!(reg!(a) as i64 <= reg!(b) as i64, to),
                Instr::JumpLtU(a, b, to) => jump_if!(reg!(a) < reg!(b), to),
                Instr::JumpLeU(a, b, to) => jump_if!(reg!(a) <= reg!(b), to),
                Instr::JumpTaken(edge, to) => {
                    jump_if!(inputs.takes(InputRequest { edge, step: self.step_count }), to);
                }
                Instr::Within(a, range) => {
                    let (first, last) = code.ranges[range as usize];
                    if reg!(a).wrapping_sub(first) > last.wrapping_sub(first) {
                        return self.undefined(at, AccessError::Beyond);
                    }
                }
                Instr::Load(kind, d, a) => {
                    let addr = reg!(a);
                    reg!(d) = match load(&self.memory, kind, addr) {
                        Ok(Loaded::Value(value)) => kind.wrap(value),
                        _ => or_end!(self.load(at, kind, addr, inputs)),
                    };
                }
                Instr::LoadLazy(kind, d, a, flag) => match load(&self.memory, kind, reg!(a)) {
                    Ok(Loaded::Value(value)) => {
                        reg!(d) = kind.wrap(value);
                        reg!(flag) = 1;
                    }
                    Ok(Loaded::Undefined) => reg!(flag) = 0,
                    Err(error) => return self.undefined(at, error),
                },
                Instr::Store(kind, a, value) => {
                    let (addr, value) = (reg!(a), reg!(value));
                    attempt!(store(&mut self.memory, kind, addr, value), at);
                }
                Instr::StorePoison(kind, a) => {
                    attempt!(self.memory.undefine(reg!(a), kind.bytes()), at)
                }
                Instr::ShadowLoad(kind, d, a, region) => {
                    reg!(d) = kind.wrap(self.memory.shadow.load(region, reg!(a), kind.bytes()))
                }
                Instr::ShadowStore(kind, a, value, region) => {
                    self.memory.version += 1;
                    self.memory.shadow.store(region, reg!(a), kind.bytes(), reg!(value));
                }
                Instr::ShadowZero(a, size, region) => {
                    self.memory.version += 1;
                    self.memory.shadow.zero(region, reg!(a), reg!(size));
                }
                Instr::FindLeak(d, roots, func) => {
                    reg!(d) = self.find_leak(roots, func);
                    let stack = self.calls.len() + self.saved.len();
                    let work = 64 * self.memory.allocated.len() + 4 * stack;
                    steps::charge(INSTRUCTION_COST, work);
                    *fuel = fuel.saturating_sub(work as u64);
                }
                Instr::Alloc(d, size, kind) => {
                    reg!(d) = or_end!(self.alloc(at, reg!(size), kind, inputs));
                }
                Instr::Arguments(pointer, a, size) => {
                    or_end!(self.arguments(at, pointer, (reg!(a), reg!(size)), inputs));
                }
                Instr::Free(a) => attempt!(self.memory.free(reg!(a)), at),
                Instr::Zero(a, size) => attempt!(self.memory.zero(reg!(a), reg!(size)), at),
                Instr::Input(kind, d) => match inputs.value(self.request(at), kind.ty()) {
                    Some(value) => reg!(d) = kind.wrap(value as u64),
                    None => return Pause::Ended(End::NeedsInput(self.place(at))),
                },
                Instr::NeedValue(flag, var) => {
                    if reg!(flag) == 0 {
                        return Pause::Ended(End::NeedsValue(self.place(at), Some(var)));
                    }
                }
                Instr::StorageLive(func) => {
                    for &(addr, size) in &code.local_objects[func.index()] {
                        if let Err(OutOfMemory) = self.memory.storage_live(addr, size) {
                            return self.exhausted(at, "memory");
                        }
                    }
                }
                Instr::StorageDead(func) => {
                    for &(addr, size) in &code.local_objects[func.index()] {
                        self.memory.storage_dead(addr, size);
                    }
                }
                Instr::Seal => {
                    for &(addr, size) in &code.constant_objects {
                        self.memory.seal(addr, size);
                    }
                }
                Instr::Save(func) => {
                    let frame = code.registers.frames[func.index()];
                    if self.saved.len() > MAX_SAVED {
                        return self.exhausted(at, "stack");
                    }
                    self.saved.extend_from_slice(&self.registers[frame.start..frame.end]);
                }
                Instr::Restore(func) => {
                    let frame = code.registers.frames[func.index()];
                    let from = self.saved.len() - (frame.end - frame.start);
                    self.registers[frame.start..frame.end].copy_from_slice(&self.saved[from..]);
                    self.saved.truncate(from);
                    // The frames below may differ from the snapshot.
                    self.memory.version += 1;
                }
                Instr::Call(to) => {
                    if self.calls.len() >= MAX_CALLS {
                        return self.exhausted(at, "stack");
                    }
                    self.calls.push(pc as u32);
                    pc = to as usize;
                    // Deep recursion must pause even if it has no loop.
                    if *fuel == 0 && self.calls.len().is_multiple_of(1 << 12) {
                        self.pc = pc;
                        return Pause::OutOfFuel;
                    }
                    *fuel = fuel.saturating_sub(1);
                }
                Instr::Return => match self.calls.pop() {
                    Some(back) => pc = back as usize,
                    None => return Pause::Ended(End::Returned),
                },
                Instr::Step(step) => self.step(step),
                Instr::Target(node) => {
                    self.pc = pc;
                    return Pause::Ended(End::Target(node));
                }
                Instr::Halt(node) => return Pause::Ended(End::Halted(node)),
                Instr::Unsupported => return Pause::Ended(End::Unsupported(self.place(at))),
                Instr::Idle => return Pause::Ended(End::Diverges),
            }
            if SINGLE {
                self.pc = pc;
                return Pause::OutOfFuel;
            }
        }
    }
}

impl std::fmt::Debug for Interpreter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Interpreter")
            .field("pc", &self.pc)
            .field("end", &self.end)
            .finish_non_exhaustive()
    }
}
