// SPDX-License-Identifier: Apache-2.0
//! The interface of the analyses that watch an execution, each with a state of its own.

mod initialisation;
mod leaks;
mod races;
mod repetition;

use std::any::Any;
use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;

use cfa::{Fault, FuncId, Roots};

pub use self::initialisation::{Initialisation, Uses};
use self::leaks::Leaks;
pub use self::races::Races;
use self::repetition::Repetition;
use crate::code::Code;
use crate::failure::{FailureKind, Stop};
use crate::instruction::{Instruction, Pc, Place, Register};
use crate::machine::{Breakpoint, Frame, Library, Machine};
use crate::memory::{Address, Contents, Memory};
use crate::threads::ThreadEvent;

cfa::entity!(
    /** A sequence of bytes that a test case gives to the program; the library numbers them. */
    InputId,
    "in"
);

/// Watches an execution without changing it. It reports a failed check with [`Memory::raise`].
pub trait Observer: Any {
    /// Whether the observer traces the input. The library then reports all its [`Event`]s, and
    /// runs start early enough to show the arguments.
    fn traces_input(&self) -> bool {
        false
    }

    /// Whether the observer needs [`Self::step`], which makes a run several times slower.
    fn sees_instructions(&self) -> bool {
        true
    }

    /// Called when a function is entered, with the positions of its registers among those of all
    /// activations.
    fn enter(&mut self, _registers: Range<usize>) {}

    /// Lets the observer look at the whole state. Returns the work of that, in instructions.
    fn inspect(&mut self, _machine: &Machine, _library: &dyn Library, _occasion: Occasion) -> u64 {
        0
    }

    /// Called before each instruction is executed. The instruction may still fail.
    fn step(&mut self, _step: &Step<'_>) {}

    /// Called when the library function that the last instruction invoked reports an event.
    fn event(&mut self, _event: Event<'_>) {}

    /// Called for each valid operation on memory, except for the instructions that load or store
    /// a scalar.
    fn memory_event(&mut self, _memory: &Memory, _event: MemoryEvent) {}

    /// Called in a program with threads before an access of its own, whose switch point is `pc`.
    /// An observer that [sees instructions](Self::sees_instructions) cannot rely on this call.
    fn shared_access(
        &mut self,
        _memory: &Memory,
        _pc: Pc,
        _address: Address,
        _size: u64,
        _is_write: bool,
    ) {
    }

    /// Called for each operation on threads. An observer that follows registers needs a stack for each thread.
    fn thread_event(&mut self, _event: ThreadEvent) {}

    /// Returns a copy of what the observer knows about the running process, for its new child.
    fn fork(&self) -> Box<dyn Any> {
        Box::new(())
    }

    /// Exchanges what the observer knows about the running process with a result of [`Self::fork`].
    fn exchange_process(&mut self, _other: &mut dyn Any) {}

    /// Returns what [`Self::roll_back`] needs to restore the current state.
    fn checkpoint(&mut self) -> Box<dyn Any> {
        Box::new(())
    }

    /// Goes back to a checkpoint, which makes all later ones invalid. This is not called for a
    /// checkpoint from before the observer was attached.
    fn roll_back(&mut self, _checkpoint: &dyn Any) {}
}

/// An observer that both a machine and the reader of its results hold.
pub type SharedObserver = Rc<RefCell<dyn Observer>>;

/// A point at which observers [inspect](Observer::inspect) the state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Occasion {
    /// Every block must be reachable.
    LeakCheck {
        /// What keeps a block reachable.
        roots: Roots,
        /// Whether the process ends, so that no block can be freed any more.
        is_end: bool,
    },
    /// An iteration of a loop begins.
    Iteration {
        /// The number of edges of the loop, with those of its inner loops.
        edges: u32,
    },
    /// The program accesses a volatile object, and may be waiting for it to change.
    Poll,
}

/// An operation on `size` bytes of memory, by the library or by the instruction [`Memory::site`].
#[derive(Clone, Copy, Debug)]
#[expect(missing_docs, reason = "the comments of the variants explain their fields")]
pub enum MemoryEvent {
    /// The bytes at `address` are read.
    Read { address: Address, size: u64 },
    /// The bytes at `address` are read as characters, so that each of them matters.
    Scan { address: Address, size: u64 },
    /// The bytes at `address` are overwritten.
    Write { address: Address, size: u64 },
    /// Bytes are copied without being inspected. The ranges may overlap.
    Copy { to: Address, from: Address, size: u64 },
    /// An object has been created. An earlier object may have had the same address.
    Create { address: Address, size: u64, contents: Contents },
    /// The lifetime of an object is about to end.
    Release { address: Address, size: u64 },
}

/// A failed check that an observer has seen. The machine turns it into a
/// [`Failure`](crate::Failure), and goes on if the fault [allows it](FailureKind::is_survivable).
pub struct Alarm {
    /// The instruction that fails the check.
    pub pc: Pc,
    /// What the check forbids.
    pub fault: Fault,
    /// What goes wrong. It may be empty.
    pub detail: String,
    /// Other instructions with their roles, such as "allocated here".
    pub related: Vec<(Pc, &'static str)>,
}

impl Memory {
    /// Calls [`Observer::shared_access`] unless `size` is 0. Returns whether an alarm is pending.
    #[inline(never)]
    pub(crate) fn share(&self, pc: Pc, address: Address, size: u64, is_write: bool) -> bool {
        if size > 0 {
            // The loop may hold an observer that sees each instruction, and thus this one too.
            for mut observer in self.observers.iter().filter_map(|it| it.try_borrow_mut().ok()) {
                observer.shared_access(self, pc, address, size, is_write);
            }
        }
        !self.alarms.borrow().is_empty()
    }

    /// The instruction on whose behalf a [`MemoryEvent`] occurs; `None` outside all functions.
    pub fn site(&self) -> Option<Pc> {
        self.site
    }

    /// Reports a failed check. Only the first alarm of a run for an instruction and a fault counts.
    pub fn raise(&self, alarm: Alarm) {
        let mut alarms = self.alarms.borrow_mut();
        if !alarms.iter().any(|other| (other.pc, other.fault) == (alarm.pc, alarm.fault)) {
            alarms.push(alarm);
        }
    }

    /// Tells the observers about an operation. The library calls this itself only for what it
    /// reads through [`Self::stored`].
    #[inline]
    pub fn notify(&self, event: MemoryEvent) {
        for observer in &self.observers {
            observer.borrow_mut().memory_event(self, event);
        }
    }
}

impl Machine {
    /// Adds an observer. Requires that no function is running, or that the execution is paused.
    pub fn attach(&mut self, observer: SharedObserver) {
        self.memory.observers.push(observer);
    }

    /// Adds the observers that the checks of the program need, after its static initialisers.
    pub(crate) fn attach_checkers(&mut self) {
        let faults = self.code.executable.observed.faults.clone();
        if faults.contains(&Fault::UninitializedRead) {
            self.attach(Rc::new(RefCell::new(Initialisation::new(&self.code, Uses::Checked))));
        }
        if faults.iter().any(|fault| fault.is_leak()) {
            self.attach(Rc::new(RefCell::new(Leaks::new(&self.code))));
        }
        if faults.contains(&Fault::NonTermination) {
            self.attach(Rc::new(RefCell::new(Repetition::default())));
        }
    }

    /// Whether an observer [sees each instruction](Observer::sees_instructions), or a breakpoint is set.
    pub fn is_stepped(&self) -> bool {
        matches!(self.breakpoint, Breakpoint::Set(_))
            || self.memory.observers.iter().any(|observer| observer.borrow().sees_instructions())
    }

    /// Lets the observers inspect the state at the current instruction.
    pub(crate) fn inspect(
        &mut self,
        library: &dyn Library,
        occasion: Occasion,
    ) -> Result<(), Stop> {
        let observers = self.memory.observers.iter();
        let work = observers.map(|it| it.borrow_mut().inspect(self, library, occasion)).sum();
        self.charge(work);
        self.record_alarms()
    }

    /// Checks for leaks after a run that has ended in a call of the library, or by a return from
    /// the function `entry`. `is_end` is false if exit handlers have yet to run.
    pub fn check_leaks(&mut self, library: &dyn Library, entry: FuncId, is_end: bool) {
        self.state.pc = self.state.pc.or(self.code.function(entry).exit);
        if self.state.pc.is_some() {
            let occasion = Occasion::LeakCheck { roots: Roots::StaticAndStack, is_end };
            // The run has ended anyway.
            _ = self.inspect(library, occasion);
        }
    }

    /// Removes the observer that was attached last.
    pub fn detach(&mut self) {
        self.memory.observers.pop();
    }

    /// Whether an observer [traces the input](Observer::traces_input).
    pub fn is_traced(&self) -> bool {
        self.memory.observers.iter().any(|observer| observer.borrow().traces_input())
    }

    /// Passes an `event` of the library to the observers.
    pub fn notify(&self, event: Event<'_>) {
        for observer in &self.memory.observers {
            observer.borrow_mut().event(event);
        }
    }

    /// Records the pending alarms as failures. This must happen before the active calls change.
    ///
    /// # Errors
    /// If no execution goes on after one of them.
    #[inline]
    pub(crate) fn record_alarms(&mut self) -> Result<(), Stop> {
        if self.memory.alarms.get_mut().is_empty() {
            return Ok(());
        }
        self.memory.alarms.take().into_iter().try_for_each(|alarm| self.record_alarm(alarm))
    }

    #[cold]
    fn record_alarm(&mut self, Alarm { pc, fault, detail, related }: Alarm) -> Result<(), Stop> {
        let (kind, span) = (FailureKind::Fault(fault), self.code.span(pc));
        if !self.failures().iter().any(|failure| (failure.kind, failure.span) == (kind, span)) {
            let related =
                related.iter().map(|&(pc, role)| (self.code.related_span(pc), role)).collect();
            let current = self.state.pc.replace(pc);
            self.record(kind, kind.is_survivable(), detail, related);
            self.state.pc = current;
        }
        if kind.is_survivable() { Ok(()) } else { Err(Stop::Failed) }
    }
}

/// The state before an instruction.
pub struct Step<'a> {
    /// The compiled program that is running.
    pub code: &'a Code,
    /// The position of the instruction.
    pub pc: Pc,
    /// The instruction that is about to be executed.
    pub instruction: &'a Instruction,
    /// The number of switch points that the execution has passed.
    pub switch_points: u64,
    /// The number of active calls.
    pub depth: usize,
    /// The position of the activation's first register among those of all activations.
    pub first_register: usize,
    /// The program's memory before the instruction.
    pub memory: &'a Memory,
    pub(crate) registers: &'a [u64],
    pub(crate) frames: &'a [Frame],
}

impl Step<'_> {
    /// The function that the instruction belongs to.
    pub fn function(&self) -> FuncId {
        self.frames[self.depth - 1].function
    }

    /// The functions of all activations, from the outside in.
    pub fn functions(&self) -> impl Iterator<Item = FuncId> {
        self.frames.iter().map(|frame| frame.function)
    }

    /// The registers that the instruction reads, with the arguments of a call.
    #[inline]
    pub fn reads(&self) -> impl Iterator<Item = Register> {
        let arguments = self.instruction.arguments().map_or(&[][..], |it| self.code.arguments(it));
        self.instruction.operands().into_iter().chain(arguments.iter().copied())
    }

    /// The value of a register.
    #[inline(always)]
    pub fn value(&self, register: Register) -> u64 {
        self.registers[register.index()]
    }

    /// The pointer `base + displacement` of `place`, which identifies the accessed object.
    #[inline(always)]
    pub fn pointer(&self, place: Place) -> Address {
        self.value(place.base).wrapping_add(place.displacement)
    }

    /// The address of a place.
    #[inline(always)]
    pub fn address(&self, place: Place) -> Address {
        self.pointer(place)
            .wrapping_add(self.value(place.index).wrapping_mul(i64::from(place.scale) as u64))
    }
}

/// A data operation inside a library function, such as a read of input or a comparison. The library
/// reports these to the observers.
#[derive(Clone, Copy)]
pub enum Event<'a> {
    /// The library compares two sequences of bytes, or looks for the second in the first.
    Compared([&'a [u8]; 2]),
    /// The library has stored bytes of an input in memory.
    Read {
        /// The part of the test case from which the bytes were read.
        input: InputId,
        /// The position of the first byte in the input.
        offset: usize,
        /// The bytes that were read.
        bytes: &'a [u8],
        /// The address at which the bytes were stored.
        to: Address,
    },
    /// The library call returns the number that is stored at `offset` in an input.
    Returns {
        /// The part of the test case from which the number was read.
        input: InputId,
        /// The position of the number in the input.
        offset: usize,
        /// The one to eight bytes of the number, the lowest first.
        bytes: &'a [u8],
    },
    /// The program has asked for the bytes of an input up to `end`. The input may be shorter.
    Requested {
        /// The part of the test case that the program tried to read.
        input: InputId,
        /// The position in the input after the last requested byte.
        end: u64,
    },
    /// The library has copied bytes.
    Copied {
        /// The destination.
        to: Address,
        /// The source.
        from: Address,
        /// The number of copied bytes.
        size: u64,
    },
    /// The library has allocated an object whose size in bytes is the product of some arguments of
    /// the call.
    Allocated {
        /// The start address of the new object.
        address: Address,
        /// The size of the object in bytes.
        size: u64,
        /// The positions of the arguments whose product is the size.
        factors: &'a [usize],
    },
    /// The library is about to access memory, and an argument of the call gives the number of
    /// bytes.
    Accesses {
        /// The position of the pointer among the arguments.
        pointer: usize,
        /// The position of the byte count among the arguments.
        size: usize,
    },
}
