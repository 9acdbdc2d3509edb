// SPDX-License-Identifier: Apache-2.0
//! What a program shares its memory with: devices, interrupt handlers and signal handlers.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use crate::{BinOp, CmpOp, ExprId, FuncId, FunctionRole, Module, Program, VarId};

/// The function that the start-up code of CMSIS calls before `main`.
pub const SYSTEM_INIT: &str = "SystemInit";

/// Whether linker scripts usually give a section of this name to a vector table, as `.isr_vector` and `.intvec`.
pub fn is_vector_section(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    ["vector", "intvec"].iter().any(|word| name.contains(word))
}

/// The description of the environment of an embedded program: its device memory and registers,
/// interrupt handlers, start-up code, linker symbols and kernel.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Firmware {
    /// The addresses of device memory: accesses are valid, reads are inputs, and writes are lost.
    pub device_memory: Vec<RangeInclusive<u64>>,
    /// The ranges of device memory that the user has not declared, but where the architecture has
    /// devices or flash. Proofs take accesses to them to be valid, which remains an open check, and
    /// no counterexample relies on what is read.
    pub presumed_memory: Vec<RangeInclusive<u64>>,
    /// The registers in device memory whose behaviour is known in more detail.
    pub registers: Vec<Register>,
    /// The two-wire interface of an AVR, if it has one.
    pub two_wire: Option<TwoWirePorts>,
    /// The addresses of the results of analog-to-digital converters whose range is not stated. The resolution and the
    /// circuit limit their values, so no counterexample relies on one.
    pub analog_results: Vec<RangeInclusive<u64>>,
    /// Whether no device can access memory, as on most AVRs. Only the stack pointer then makes use of an address.
    pub lacks_dma: bool,
    /// Whether each read of a volatile scalar is an input.
    pub volatile_inputs: bool,
    /// The interrupt handlers, besides those that have the attribute `interrupt` or `signal`.
    pub handlers: Vec<Handler>,
    /// Further handlers, as far as the program defines functions of their names.
    pub vectors: Vec<Handler>,
    /// The name of the function that runs after a reset, if the image or the start-up file shows it.
    pub reset: Option<String>,
    /// The functions that start-up code in assembly may call before or after `main`, as far as the program defines them.
    pub startup_calls: Vec<String>,
    /// The objects that start-up code in assembly may write, as far as the program defines them. An
    /// object file does not distinguish their names from those of functions.
    pub startup_objects: Vec<String>,
    /// Whether start-up code in assembly may mask or unmask interrupts.
    pub may_change_mask: bool,
    /// Whether start-up code in assembly may enable an interrupt in the NVIC or in SysTick. The
    /// code is then also assumed to possibly change the interrupt mask.
    pub may_enable_interrupts: bool,
    /// Whether the start-up code is known, and names nothing that calls the constructors.
    pub may_skip_constructors: bool,
    /// A file in assembly that may have the vector table, and that cannot be assembled.
    pub unread_assembly: Option<String>,
    /// The number of high bits that a priority has in the NVIC, if it is known.
    pub priority_bits: Option<u8>,
    /// The functions that begin and end critical sections, which nest.
    pub critical_sections: Vec<MaskFunctions>,
    /// The pairs of functions that mask and unmask interrupts without nesting: each takes effect
    /// however often its counterpart was called.
    pub mask_functions: Vec<MaskFunctions>,
    /// The symbols that the linker defines, if the image is known.
    pub symbols: Option<BTreeMap<String, LinkerSymbol>>,
    /// The real-time kernel that the program starts. The last source is then its model.
    pub kernel: Option<Kernel>,
}

/// A real-time kernel that a model replaces.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Kernel {
    /// The name of the kernel's interface.
    pub name: &'static str,
    /// The indices of the sources that have the kernel's own code.
    pub units: BTreeSet<u32>,
    /// The names of the kernel's functions that the program declares and no source defines.
    pub undefined: BTreeSet<String>,
}

/// A register of a device. Each mask has a 1 for the bits that it selects.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Register {
    /// The register's name, such as `USART1.BRR`.
    pub name: Option<Arc<str>>,
    /// The address of the register's least significant byte.
    pub address: u64,
    /// The size of the register in bytes: 1, 2, 4 or 8.
    pub bytes: u32,
    /// The register's value after a reset, if that is known.
    pub reset: Option<u64>,
    /// The bits that a store changes.
    pub writable: u64,
    /// The bits that the hardware never changes, so that they keep their value until the program
    /// stores to them.
    pub kept: u64,
    /// The bits that are likely to change only by a store. No proof relies on this expectation, but
    /// a counterexample must agree with it.
    pub expected: u64,
    /// The values that a read of the register may yield; `None` if a read may yield any value.
    pub values: Option<RangeInclusive<u64>>,
}

/// The addresses of the registers of the two-wire interface (I2C) of an AVR.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TwoWirePorts {
    /// The address of the status register TWSR.
    pub status: u64,
    /// The address of the control register TWCR.
    pub control: u64,
    /// The address of the data register TWDR.
    pub data: u64,
}

/// A bit in device memory.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Bit {
    /// The address of the byte that contains the bit.
    pub address: u64,
    /// The number of the bit within its byte.
    pub number: u32,
}

impl Bit {
    /// Bit `number` of the little-endian register at the address `register`. For example, bit 9 is
    /// bit 1 of the byte at `register + 1`.
    pub const fn of(register: u64, number: u32) -> Self {
        Self { address: register + number as u64 / 8, number: number % 8 }
    }
}

/// The number of an interrupt of a Cortex-M, as in CMSIS. Those of the processor itself are negative.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Irq(pub i16);

impl Irq {
    /// The interrupt number of the reset, which has the first handler in a vector table.
    pub const RESET: Self = Self(-15);
    /// The interrupt number of the hard fault. Neither it nor the NMI before it can be masked.
    pub const HARD_FAULT: Self = Self(-13);
    /// The interrupt number of the instruction `svc`.
    pub(crate) const SUPERVISOR_CALL: Self = Self(-5);
    /// The number of PendSV, the interrupt by which a kernel switches tasks.
    pub const PEND_SV: Self = Self(-2);
    /// The interrupt number of the system timer.
    pub const SYSTICK: Self = Self(-1);

    /// The interrupt number of the entry with an index in a vector table, which begins with the
    /// stack pointer.
    pub fn of_vector(index: i16) -> Self {
        Self(index - 16)
    }

    /// The inverse of [`Self::of_vector`].
    pub fn vector(self) -> i16 {
        self.0 + 16
    }
}

/// An interrupt handler.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Handler {
    /// The name of the handler's function.
    pub name: String,
    /// The priority that the user has stated. The handler interrupts the handlers that have a
    /// greater number.
    pub priority: Option<u8>,
    /// The handler's interrupt number in a Cortex-M. The handler runs only while that interrupt is
    /// enabled.
    pub irq: Option<Irq>,
    /// The bit in a device register without which the handler does not run.
    pub enable: Option<Bit>,
    /// Whether the handler cannot be masked and interrupts all maskable handlers, as an NMI does.
    pub is_unmaskable: bool,
    /// Why the function is taken for a handler.
    pub origin: Origin,
}

/// Why a function is taken for a handler.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Origin {
    /// The user declares the function as a handler. The handler runs even if the program is not
    /// seen to enable it.
    #[default]
    Declared,
    /// The function is in a vector table in the source, or has the name that its device gives a
    /// handler.
    Found,
    /// The function is in the vector table of the image or the start-up file and has an effect, so
    /// the program must define it.
    Linked,
    /// An assembly file names the function for an unknown purpose.
    Named,
    /// Nothing names the function, and no vector table is known that might have it.
    Uncalled,
}

impl Origin {
    /// Whether the function may be no handler at all, so that only proofs take it for one.
    pub fn is_guess(self) -> bool {
        matches!(self, Self::Named | Self::Uncalled)
    }
}

impl Handler {
    /// The handler for an entry of a vector table. Returns `None` for the entries that do not
    /// interrupt the program: the stack pointer, the reset and the supervisor call.
    pub fn of_vector(name: String, irq: Irq, origin: Origin) -> Option<Self> {
        let is_unmaskable = irq <= Irq::HARD_FAULT;
        let handler = Self { name, origin, is_unmaskable, ..Self::default() };
        (irq > Irq::RESET && irq != Irq::SUPERVISOR_CALL)
            .then(|| Self { irq: (!is_unmaskable).then_some(irq), ..handler })
    }

    /// A key that orders handlers. A handler interrupts the handlers with a lower urgency, unless
    /// the program sets the priorities.
    pub fn urgency(&self) -> impl Ord + use<> {
        (self.is_unmaskable, Reverse(self.priority.unwrap_or(0)))
    }
}

/// The names of two functions between whose calls some handlers do not run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MaskFunctions {
    /// The function that masks interrupts.
    pub mask: String,
    /// The function that unmasks interrupts.
    pub unmask: String,
    /// The names of the handlers that the functions mask. An empty list stands for all maskable
    /// handlers.
    pub handlers: Vec<String>,
}

/// State of the processor that only assembly accesses. Each is a ghost variable of 8 bits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ProcessorState {
    /// 1 while interrupts are masked: PRIMASK, or the inverse of the bit I of SREG or MIE of `mstatus`.
    Mask,
    /// FAULTMASK of a Cortex-M.
    FaultMask,
    /// BASEPRI, by which a Cortex-M masks the handlers of some priorities.
    BasePriority,
    /// 1 from an exclusive load to the next exclusive store or interrupt.
    Monitor,
    /// IPSR: the index of the vector whose handler is running, or 0. It is followed only in a program with tasks.
    Exception,
}

/// What a symbol of the linker stands for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum LinkerSymbol {
    /// A place in a section.
    Within(Section, Position),
    /// A number, which may be an address outside of all sections.
    Number(u64),
    /// A place in a section that is not modelled, such as that of the code.
    Elsewhere,
}

/// A part of memory that the linker has laid out.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Section {
    /// The section's name.
    pub name: String,
    /// What the section holds.
    pub contents: Contents,
    /// The section's size in bytes, if that is known.
    pub size: Option<u64>,
}

/// What a [`Section`] holds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Contents {
    /// Static objects: first those whose initial values the start-up code copies, and then those that it clears.
    Statics,
    /// The initial values of static objects, in read-only memory.
    InitialValues,
    /// The objects that an attribute puts in the section.
    Table,
    /// The section holds no object of the program, as is the case for a heap.
    Free,
}

/// A place in a [`Section`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Position {
    /// The given number of bytes from the start of the section.
    Offset(u64),
    /// The end of the static objects that have initial values.
    EndOfData,
    /// The start of the static objects that the start-up code clears.
    StartOfZeros,
    /// The section's end.
    End,
}

/// An input that the hardware or the operating system supplies, and no test harness can.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum External {
    /// The value that is read from device memory, with the name of its register if that is known.
    Device(Option<Arc<str>>),
    /// Whether a register differs from what is [expected](Register::expected).
    Deviation,
    /// The value that is read from an object which a device may write.
    DirectAccess,
    /// Whether an exclusive store fails without a cause in the program.
    SpuriousFailure,
    /// The value that is read from a volatile object.
    Volatile,
    /// Whether the named interrupt handler runs now.
    Interrupt(Arc<str>),
    /// Whether a signal arrives now.
    SignalArrives,
    /// The number of the signal that arrives.
    SignalNumber,
    /// Whether a handler may run within an access that takes several instructions.
    IsDivided,
    /// Whether an access that takes several instructions begins at the most significant end.
    HighPartFirst,
}

impl External {
    /// A noun phrase for the input.
    pub fn description(&self) -> String {
        match self {
            Self::Device(None) => "a read of device memory".into(),
            Self::Device(Some(name)) => format!("a read of {name}"),
            Self::Deviation => "a register that differs from its description".into(),
            Self::DirectAccess => "what a device writes to memory".into(),
            Self::SpuriousFailure => "the failure of an exclusive store".into(),
            Self::Volatile => "a read of a volatile object".into(),
            Self::Interrupt(name) => format!("the timing of '{name}'"),
            Self::SignalArrives => "the timing of a signal".into(),
            Self::SignalNumber => "the number of a signal".into(),
            Self::IsDivided => "the timing of a handler within an access".into(),
            Self::HighPartFirst => "the order of the parts of an access".into(),
        }
    }
}

impl Program {
    /// Whether a function is a [`FunctionRole::Dispatcher`].
    pub fn is_dispatcher(&self, func: FuncId) -> bool {
        self.func(func).role == FunctionRole::Dispatcher
    }
}

impl Module {
    /// Whether a function is defined in the model of the real-time [`Kernel`].
    pub fn is_kernel(&self, func: FuncId) -> bool {
        self.has_kernel && self.funcs[func.index()].span.file as usize == self.library
    }

    /// The condition that all of `vars` are 0.
    pub fn are_zero(&mut self, vars: &[VarId]) -> ExprId {
        let mut result = self.exprs.truth_const(true);
        for &var in vars {
            let value = self.read(var);
            let is_zero = self.exprs.not(value);
            result = self.exprs.and(result, is_zero);
        }
        result
    }

    /// The condition that the `bytes` bytes at the numeric `address` lie in one range of device
    /// memory.
    pub fn is_device_range(&mut self, address: ExprId, bytes: ExprId) -> ExprId {
        let mut result = self.exprs.truth_const(false);
        for range in self.device_memory.clone() {
            let (first, last) = (i128::from(*range.start()), i128::from(*range.end()));
            let is_inside = if let Some(bytes) = self.exprs.as_const(bytes) {
                let is_outside = self.exprs.outside(address, first, last + 1 - bytes.max(1));
                self.exprs.not(is_outside)
            } else {
                let end = self.word(last + 1);
                let room = self.exprs.binary(BinOp::Sub, end, address);
                let fits = self.exprs.cmp(CmpOp::Le, bytes, room);
                let starts_outside = self.exprs.outside(address, first, last);
                let starts_inside = self.exprs.not(starts_outside);
                self.exprs.and(starts_inside, fits)
            };
            result = self.exprs.or(result, is_inside);
        }
        result
    }

    /// Whether all numbers from `first` to `last` lie in one range of device memory.
    pub fn is_device_memory(&self, first: i128, last: i128) -> bool {
        let mut ranges = self.device_memory.iter();
        ranges.any(|range| i128::from(*range.start()) <= first && last <= i128::from(*range.end()))
    }
}
