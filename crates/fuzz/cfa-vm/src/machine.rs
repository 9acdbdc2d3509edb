// SPDX-License-Identifier: Apache-2.0
//! The state of an execution: its stack, its variables and its memory.

mod breakpoints;
mod processes;
mod stack;
mod watched_call;

use std::any::Any;
use std::sync::Arc;

use cfa::{Fault, FuncId, Role, Span};
use cfa_passes::Storage;

pub(crate) use self::breakpoints::Breakpoint;
pub use self::processes::ImageId;
use self::watched_call::WatchedCall;
use crate::code::{Code, LibraryFunction};
use crate::failure::{Failure, FailureKind, Resource, Stop};
use crate::instruction::{Instruction, Pc, Register, Width};
use crate::memory::{Address, Contents, Foreign, Kind, Memory, MemoryCheckpoint};
use crate::threads::{ThreadEvent, Threads};

/// The maximum number of active calls. `MAX_REGISTERS` limits the total number of their registers.
const MAX_DEPTH: usize = 20_000;
const MAX_REGISTERS: usize = 1 << 21;
/// Both limits are so many times higher if the stack is checked, so that a run can fill it.
const CHECKED_STACK_FACTOR: usize = 32;
/// The maximum nesting of calls from the library into the program, such as callbacks of `qsort`.
/// Each uses the stack of the host.
const MAX_NESTING: usize = 200;
/// The most calls that a failure lists.
const MAX_CALLERS: usize = 16;
/// The number of instructions between two checks of whether the execution should stop.
pub const POLL_INTERVAL: u64 = 1 << 22;
/// Copying so many bytes counts as much as an instruction.
pub(crate) const BYTES_PER_INSTRUCTION: u64 = 24;

/// The functions that a program calls but does not define.
pub trait Library {
    /// Executes a call. An argument is extended to 64 bits as its type says; a floating-point number is
    /// passed as the bits of a `double`, and returned as the bits of its own type.
    ///
    /// # Errors
    /// If the call does not return.
    fn call(
        &mut self,
        machine: &mut Machine,
        function: LibraryFunction,
        arguments: &[u64],
    ) -> Result<u64, Stop>;

    /// The pointers that the library holds outside memory. Their objects have not leaked.
    fn kept_pointers(&self) -> Vec<Address> {
        Vec::new()
    }

    /// Numbers that are equal at two points of a run only if the library will behave alike after
    /// both, given equal memory. `None` if it may act of its own accord, as by a signal.
    fn state(&self) -> Option<Vec<u64>> {
        None
    }

    /// Called after a thread has been created, and after a change of threads.
    ///
    /// # Errors
    /// If memory is exhausted.
    fn thread_event(&mut self, _machine: &mut Machine, _event: ThreadEvent) -> Result<(), Stop> {
        Ok(())
    }

    /// Whether a signal may end a wait, which is then no deadlock.
    fn expects_signals(&self) -> bool {
        false
    }
}

/// An activation of a function.
#[derive(Clone, Copy)]
pub(crate) struct Frame {
    pub(crate) function: FuncId,
    /// The position of the frame's first register among the registers of all activations.
    pub(crate) first_register: usize,
    pub(crate) end_of_registers: usize,
    /// The call that created the frame; `None` for the outermost frame.
    pub(crate) call: Option<Pc>,
    /// The position of the frame's first object among the live stack objects.
    pub(crate) first_local: usize,
    /// The number of activations that this execution started before this one.
    pub(crate) serial: u64,
    /// The fewest bytes of this frame and those of its callers, if the stack is checked.
    stack_bytes: u64,
}

/// A live object on the stack.
#[derive(Clone, Copy)]
pub(crate) struct Local {
    address: Address,
    slot: Register,
    created_at: Pc,
    /// The bytes that the object has added to the stack, beyond the fixed size of its frame.
    counted: u64,
}

/// The execution state apart from memory and registers, such as the call stack, the global
/// variables and the coverage counts. A checkpoint copies all of it.
#[derive(Clone, Default)]
pub(crate) struct State {
    /// The values of the global variables that are kept outside addressable memory.
    pub(crate) globals: Vec<u64>,
    pub(crate) frames: Vec<Frame>,
    pub(crate) locals: Vec<Local>,
    /// The current instruction; only up to date outside the loop of the interpreter.
    pub(crate) pc: Option<Pc>,
    pub(crate) counts: Vec<u8>,
    pub(crate) work: u64,
    pub(crate) threads: Threads,
    pub(crate) watched: WatchedCall,
    activations: u64,
    /// See [`Machine::deepest`].
    deepest: (usize, Option<Pc>),
    has_changed_stack_size: bool,
    failures: Vec<Failure>,
    /// The instructions at which the recorded failures occurred.
    failed_at: Vec<Pc>,
}

/// A state to which a machine can go back.
pub struct Checkpoint {
    state: State,
    registers: Vec<u64>,
    memory: MemoryCheckpoint,
    foreign: Option<Box<Foreign>>,
    observers: Vec<Box<dyn Any>>,
}

/// An active call of the library.
#[derive(Clone, Copy)]
pub struct Position {
    depth: usize,
    call: Option<Pc>,
}

/// A `longjmp` that is unwinding the stack.
#[derive(Clone, Copy)]
pub(crate) struct Jump {
    /// The number of activations that stay.
    pub(crate) depth: usize,
    /// The call of `setjmp`.
    pub(crate) call: Pc,
    pub(crate) value: u64,
}

/// The virtual machine, which executes a compiled program on concrete values and records failed
/// checks and coverage.
pub struct Machine {
    pub(crate) code: Arc<Code>,
    /// The memory of the program: its static, stack and heap objects.
    pub memory: Memory,
    pub(crate) registers: Vec<u64>,
    pub(crate) state: State,
    work_limit: u64,
    /// The instruction count at which the interpreter next checks its work limit and calls
    /// `should_stop`.
    pub(crate) next_poll: u64,
    should_stop: Box<dyn Fn() -> bool>,
    pub(crate) breakpoint: Breakpoint,
    pub(crate) jump: Option<Jump>,
    /// The leading bytes of each thread-local object in a new thread; the rest is 0.
    pub(crate) thread_local_values: Vec<Vec<u8>>,
    /// The number of active calls of [`Machine::call`].
    nesting: usize,
    /// The processes that are not running.
    images: Vec<Option<processes::Image>>,
}

impl Machine {
    /// A machine whose objects with static storage duration are not initialised yet.
    pub fn new(code: Arc<Code>) -> Self {
        let state = State {
            globals: vec![0; code.globals.len()],
            counts: vec![0; code.counters.next_multiple_of(8)],
            ..State::default()
        };
        Self {
            memory: Memory::new(&code),
            code,
            // The system provides these zeros only when they are touched.
            registers: vec![0; MAX_REGISTERS + Register::LIMIT],
            state,
            work_limit: u64::MAX,
            next_poll: 0,
            should_stop: Box::new(|| false),
            breakpoint: Breakpoint::None,
            jump: None,
            thread_local_values: Vec::new(),
            nesting: 0,
            images: Vec::new(),
        }
    }

    /// Runs the static initialisers.
    ///
    /// # Errors
    /// If one of them cannot be executed.
    pub fn initialise(&mut self, library: &mut dyn Library) -> Result<(), Stop> {
        self.call(library, self.code.executable.module.main, &[])?;
        self.memory.seal(&self.code);
        self.attach_checkers();
        self.keep_thread_local_values();
        Ok(())
    }

    /// The compiled program that the machine executes.
    pub fn code(&self) -> &Arc<Code> {
        &self.code
    }

    /// Calls a function with a body, and returns its result. Missing arguments are 0.
    ///
    /// # Errors
    /// If it does not return. The stack then stays as it is.
    pub fn call(
        &mut self,
        library: &mut dyn Library,
        function: FuncId,
        arguments: &[u64],
    ) -> Result<u64, Stop> {
        // The accesses of a callback are not those of the call that was given the members.
        self.memory.members.clear();
        self.record_alarms()?;
        if self.nesting == MAX_NESTING {
            return Err(Stop::Exhausted(Resource::Stack));
        }
        let (code, caller, depth) =
            (Arc::clone(&self.code), self.state.pc, self.state.frames.len());
        let first = self.push_frame(&code, function, caller)?;
        let module = &code.executable.module;
        for (position, param) in module.funcs[function.index()].params.iter().enumerate() {
            let value = arguments.get(position).copied().unwrap_or(0);
            self.registers[first + 1 + position] =
                Width::of(module.vars[param.index()].ty).wrap(value);
        }
        self.state.pc = Some(code.function(function).entry);
        self.count_frame()?;
        let result = self.within_library(self.thread(), depth, |this| this.run_nested(library))?;
        (self.state.pc, self.memory.site) = (caller, caller);
        Ok(result)
    }

    /// Goes on with the outermost call after [`Stop::Paused`].
    ///
    /// # Errors
    /// Those of [`Self::call`].
    pub fn resume(&mut self, library: &mut dyn Library) -> Result<u64, Stop> {
        let (thread, floor) = self.state.threads.innermost_call();
        let result = self.within_library(thread, floor, |this| this.run_nested(library))?;
        (self.state.pc, self.memory.site) = (None, None);
        Ok(result)
    }

    fn run_nested(&mut self, library: &mut dyn Library) -> Result<u64, Stop> {
        self.nesting += 1;
        let result =
            if self.is_stepped() { self.run::<true>(library) } else { self.run::<false>(library) };
        self.nesting -= 1;
        result
    }

    /// Whether the library may pause the current call: no call of the library encloses it.
    pub fn may_pause(&self) -> bool {
        self.nesting == 1
    }

    /// The string literals of the program, with their terminators.
    pub fn literals(&self) -> impl Iterator<Item = &[u8]> {
        let objects = self.code.executable.module.objects.iter().zip(&self.code.addresses);
        let literals = objects.filter(|(object, _)| object.role == Role::StringLiteral);
        literals.map(|(_, &address)| self.memory.stored(address))
    }

    /// The function with a body to which a pointer points.
    pub fn function_at(&self, pointer: Address) -> Option<FuncId> {
        let (address, _, Kind::Static(object)) = self.memory.extent(pointer)? else { return None };
        let function = *self.code.executable.functions.get(&object)?;
        (address == pointer && self.code.functions[function.index()].is_some()).then_some(function)
    }

    /// The name of the function to which a pointer points.
    pub fn function_name(&self, pointer: Address) -> Option<&str> {
        let (_, _, Kind::Static(object)) = self.memory.extent(pointer)? else { return None };
        let executable = &self.code.executable;
        Some(&executable.module.funcs[executable.functions.get(&object)?.index()].name)
    }

    /// Starts an activation, and returns the position of its first register.
    #[inline(always)]
    pub(crate) fn push_frame(
        &mut self,
        code: &Code,
        function: FuncId,
        call: Option<Pc>,
    ) -> Result<usize, Stop> {
        let first_register = self.state.frames.last().map_or(0, |frame| frame.end_of_registers);
        if self.state.frames.len() >= MAX_DEPTH || first_register > MAX_REGISTERS {
            self.extend_registers(first_register)?;
        }
        let (compiled, state) = (code.function(function), &mut self.state);
        state.activations += 1;
        state.frames.push(Frame {
            function,
            first_register,
            end_of_registers: first_register + compiled.frame_size,
            call,
            first_local: state.locals.len(),
            serial: state.activations,
            stack_bytes: 0,
        });
        if !self.memory.observers.is_empty() {
            let registers = first_register..first_register + compiled.frame_size;
            // What an earlier activation has left would hide leaks.
            self.registers[registers.clone()].fill(0);
            for observer in &self.memory.observers {
                observer.borrow_mut().enter(registers.clone());
            }
        }
        self.registers[first_register] = 0;
        for slot in &compiled.slots {
            self.registers[first_register + slot.index()] = 0;
        }
        let count = &mut state.counts[compiled.counter.index()];
        *count = count.saturating_add(1);
        Ok(first_register)
    }

    /// Makes room for an activation beyond the usual limits, if the stack is checked.
    #[cold]
    fn extend_registers(&mut self, first_register: usize) -> Result<(), Stop> {
        if self.code.executable.observed.stack.is_none()
            || self.state.frames.len() >= CHECKED_STACK_FACTOR * MAX_DEPTH
            || first_register > CHECKED_STACK_FACTOR * MAX_REGISTERS
        {
            return Err(Stop::Exhausted(Resource::Stack));
        }
        let length = (first_register + Register::LIMIT).max(self.registers.len());
        self.registers.resize(length, 0);
        Ok(())
    }

    /// Ends the innermost activation.
    #[inline(always)]
    pub(crate) fn pop_frame(&mut self) -> Frame {
        let frame = self.state.frames.pop().expect("a function is active");
        if self.state.locals.len() > frame.first_local {
            self.memory.site = self.state.pc;
            for local in self.state.locals.drain(frame.first_local..) {
                self.memory.release(local.address);
            }
        }
        frame
    }

    pub(crate) fn frame(&self) -> &Frame {
        self.state.frames.last().expect("a function is active")
    }

    /// Creates an object of the innermost activation.
    pub(crate) fn create_local(
        &mut self,
        slot: Register,
        size: u64,
        align: u64,
        kind: Kind,
    ) -> Result<Address, Stop> {
        if size > cfa_stack::LINUX_SIZE && self.code.executable.observed.stack.is_none() {
            return Err(Stop::Exhausted(Resource::Stack));
        }
        let counted = if kind == Kind::Stack(None) { self.count_local(size)? } else { 0 };
        let address = self.memory.allocate(size, align, kind, Contents::Uninitialised)?;
        self.state.locals.push(Local { address, slot, created_at: self.pc(), counted });
        Ok(address)
    }

    /// Ends the objects that the innermost activation has created for a slot.
    pub(crate) fn end_locals(&mut self, slot: Register) {
        let frame = self.state.frames.last_mut().expect("a function is active");
        for local in self.state.locals.extract_if(frame.first_local.., |local| local.slot == slot) {
            frame.stack_bytes -= local.counted;
            self.memory.release(local.address);
        }
    }

    /// The three words that the current call of `setjmp` stores in its `jmp_buf`: the stack depth,
    /// the serial number of the frame, and the position of the call.
    pub fn jump_target(&self) -> [u64; 3] {
        [self.state.frames.len() as u64, self.frame().serial, self.pc().index() as u64]
    }

    /// Starts a long jump to a [target](Self::jump_target), where `setjmp` returns `value`. The
    /// library must return the resulting `Stop`. `None` if the target's activation has ended, or if
    /// the target is invalid.
    pub fn jump(&mut self, [depth, serial, call]: [u64; 3], value: u64) -> Option<Stop> {
        let frame = self.state.frames.get((depth as usize).checked_sub(1)?)?;
        let instruction = self.code.instructions.get(call as usize)?;
        if frame.serial != serial || !matches!(instruction, Instruction::CallLibrary { .. }) {
            return None;
        }
        self.jump = Some(Jump { depth: depth as usize, call: Pc::new(call as usize), value });
        Some(Stop::Jump)
    }

    /// The current call of the library.
    pub fn position(&self) -> Position {
        Position { depth: self.state.frames.len(), call: self.state.pc }
    }

    /// Ends the callbacks of an active call, which the library has left by a long jump of its own.
    pub fn unwind_to(&mut self, Position { depth, call }: Position) {
        while self.state.frames.len() > depth {
            self.pop_frame();
        }
        (self.state.pc, self.memory.site) = (call, call);
    }

    /// The current instruction. During a library function, this is the call instruction.
    pub fn pc(&self) -> Pc {
        self.state.pc.expect("a function is active")
    }

    /// The current instruction and the calls that lead to it, from the inside out. Those in models
    /// of the library are left out.
    pub fn call_stack(&self) -> impl Iterator<Item = Pc> {
        self.active_instructions().filter(|&pc| self.code.is_in_program(pc))
    }

    /// The current instruction of each activation, from the inside out.
    pub(crate) fn active_instructions(&self) -> impl Iterator<Item = Pc> {
        self.state
            .pc
            .into_iter()
            .chain(self.state.frames.iter().rev().filter_map(|frame| frame.call))
    }

    /// The source span of the current instruction, or of the one at which execution stopped. For an
    /// instruction of a model, it is the span of the program's call.
    pub fn span(&self) -> Option<Span> {
        self.call_stack().next().map(|pc| self.code.span(pc))
    }

    /// The value of a scalar variable of the library, which has `size` bytes.
    pub fn read_variable(&mut self, storage: Storage, size: u64) -> Result<u64, Stop> {
        match storage {
            Storage::Variable(var) => Ok(self.state.globals[self.code.globals[&var].index()]),
            Storage::Object(object) => {
                let address = self.code.addresses[object.index()];
                let mut bytes = [0; 8];
                bytes[..size as usize].copy_from_slice(self.memory.read(address, size)?);
                Ok(u64::from_le_bytes(bytes))
            }
        }
    }

    /// Stores `value` in a scalar variable of the library that has `size` bytes.
    pub fn write_variable(&mut self, storage: Storage, size: u64, value: u64) -> Result<(), Stop> {
        let module = &self.code.executable.module;
        match storage {
            Storage::Variable(var) => {
                let width = Width::of(module.vars[var.index()].ty);
                self.state.globals[self.code.globals[&var].index()] = width.wrap(value);
                Ok(())
            }
            Storage::Object(object) => self
                .memory
                .write(self.code.addresses[object.index()], &value.to_le_bytes()[..size as usize]),
        }
    }

    /// The checks that have failed, in execution order. At most one non-fatal failure is recorded
    /// per instruction.
    pub fn failures(&self) -> &[Failure] {
        &self.state.failures
    }

    /// Forgets all but the first `count` [failures](Self::failures).
    pub fn truncate_failures(&mut self, count: usize) {
        self.state.failures.truncate(count);
        self.state.failed_at.truncate(count);
    }

    /// Records that the current instruction fails a check, and that the execution ends.
    pub fn fail(&mut self, kind: FailureKind, detail: impl Into<String>) -> Stop {
        if self.record_alarms().is_ok() {
            self.record(kind, false, detail.into(), Vec::new());
        }
        Stop::Failed
    }

    /// Records that the current instruction fails a check, and that the execution continues.
    pub fn survive(&mut self, fault: Fault, detail: impl FnOnce(&Self) -> String) {
        if !self.has_failed_here() {
            self.record(FailureKind::Fault(fault), true, detail(self), Vec::new());
        }
    }

    /// Whether the current instruction has failed a check before in this run.
    pub(crate) fn has_failed_here(&self) -> bool {
        self.state.failed_at.contains(&self.pc())
    }

    pub(crate) fn record(
        &mut self,
        kind: FailureKind,
        is_survived: bool,
        detail: String,
        related: Vec<(Span, &'static str)>,
    ) -> &mut Failure {
        let callers =
            self.call_stack().skip(1).take(MAX_CALLERS).map(|call| self.code.span(call)).collect();
        let span = self.span().unwrap_or(self.code.span(self.pc()));
        let turns = self.state.threads.turns_until(span);
        self.state.failed_at.push(self.pc());
        self.state.failures.push_mut(Failure {
            kind,
            span,
            is_survived,
            detail,
            static_object: None,
            object: None,
            related,
            callers,
            turns,
        })
    }

    /// How often each block has been entered, by its counter; at most 255. Zeros make the length a multiple
    /// of 8.
    pub fn counts(&self) -> &[u8] {
        &self.state.counts
    }

    /// Sets all [counts](Self::counts) to 0.
    pub fn clear_counts(&mut self) {
        self.state.counts.fill(0);
    }

    /// The work so far, in instructions.
    pub fn work(&self) -> u64 {
        self.state.work + self.memory.moved_bytes / BYTES_PER_INSTRUCTION
    }

    /// Counts work of the library, in instructions.
    pub fn charge(&mut self, instructions: u64) {
        self.state.work += instructions;
    }

    /// Like [`Self::charge`], within a call that may go on for ever.
    ///
    /// # Errors
    /// If the execution is to stop.
    pub fn charge_and_poll(&mut self, instructions: u64) -> Result<(), Stop> {
        self.charge(instructions);
        if self.state.work > self.next_poll { self.poll() } else { Ok(()) }
    }

    /// Adds the cost of bulk memory operations to the instruction count.
    pub(crate) fn settle_work(&mut self) {
        self.state.work = self.work();
        self.memory.moved_bytes = 0;
    }

    /// Lets executions stop soon after their [work](Self::work) exceeds a limit.
    pub fn limit_work(&mut self, instructions: u64) {
        self.work_limit = instructions;
        self.next_poll = instructions.min(self.work() + POLL_INTERVAL);
    }

    /// Makes long executions call `should_stop` periodically. If it returns true, the execution
    /// stops as if its work limit were reached.
    pub fn stop_when(&mut self, should_stop: impl Fn() -> bool + 'static) {
        self.should_stop = Box::new(should_stop);
    }

    /// Fails if the work limit is exceeded or `should_stop` returns true. Otherwise schedules the
    /// next poll.
    #[cold]
    pub(crate) fn poll(&mut self) -> Result<(), Stop> {
        if self.state.work > self.work_limit || (self.should_stop)() {
            return Err(Stop::Exhausted(Resource::Work));
        }
        self.limit_work(self.work_limit);
        Ok(())
    }

    /// Saves the state for `roll_back`. Requires that no function is running, or that the execution
    /// is paused.
    pub fn checkpoint(&mut self) -> Checkpoint {
        let memory = self.memory.checkpoint();
        self.settle_work();
        let used = self.state.frames.last().map_or(0, |frame| frame.end_of_registers);
        let observers =
            self.memory.observers.iter().map(|it| it.borrow_mut().checkpoint()).collect();
        Checkpoint {
            state: self.state.clone(),
            registers: self.registers[..used].to_vec(),
            memory,
            foreign: self.memory.foreign.clone(),
            observers,
        }
    }

    /// Goes back to a checkpoint, which makes all later ones invalid.
    pub fn roll_back(&mut self, checkpoint: &Checkpoint) {
        self.memory.roll_back(checkpoint.memory);
        self.memory.foreign.clone_from(&checkpoint.foreign);
        self.memory.alarms.get_mut().clear();
        for (observer, saved) in self.memory.observers.iter().zip(&checkpoint.observers) {
            observer.borrow_mut().roll_back(saved.as_ref());
        }
        self.memory.moved_bytes = 0;
        self.memory.site = checkpoint.state.pc;
        self.registers[..checkpoint.registers.len()].copy_from_slice(&checkpoint.registers);
        let (state, saved) = (&mut self.state, &checkpoint.state);
        state.globals.clone_from(&saved.globals);
        state.frames.clone_from(&saved.frames);
        state.locals.clone_from(&saved.locals);
        state.threads.clone_from(&saved.threads);
        state.counts.clone_from(&saved.counts);
        state.failures.clone_from(&saved.failures);
        state.failed_at.clone_from(&saved.failed_at);
        (state.pc, state.work, state.activations) = (saved.pc, saved.work, saved.activations);
        (state.deepest, state.has_changed_stack_size) =
            (saved.deepest, saved.has_changed_stack_size);
        state.watched = saved.watched;
        self.jump = None;
        self.images.clear();
    }
}
