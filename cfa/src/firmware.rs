// SPDX-License-Identifier: Apache-2.0
//! What a program shares its memory with: devices, interrupt handlers and signal handlers.

use std::cmp::Reverse;
use std::ops::RangeInclusive;
use std::sync::Arc;

use crate::{BinOp, CmpOp, ExprId, FuncId, FunctionRole, Module, Program};

/// The hardware around a program.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Firmware {
    /// The addresses of device memory: accesses are valid, reads are inputs, and writes are lost.
    pub device_memory: Vec<RangeInclusive<u64>>,
    /// Whether each read of a volatile scalar is an input.
    pub volatile_inputs: bool,
    /// The interrupt handlers, besides those that have the attribute `interrupt` or `signal`.
    pub handlers: Vec<Handler>,
    /// The functions that begin and end critical sections, which nest.
    pub critical_sections: Vec<MaskFunctions>,
    /// The functions that mask and unmask interrupts, however often the other one was called.
    pub mask_functions: Vec<MaskFunctions>,
}

/// An interrupt handler.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Handler {
    /// The name of its function.
    pub name: String,
    /// It interrupts the handlers that have a greater number.
    pub priority: u8,
    /// Its number in the NVIC of a Cortex-M, if it runs only while it is enabled there.
    pub irq: Option<u16>,
    /// Whether nothing masks it and it interrupts all that can be masked, as an NMI does.
    pub is_unmaskable: bool,
}

impl Handler {
    /// It interrupts the handlers whose urgency is less.
    pub fn urgency(&self) -> impl Ord + use<> {
        (self.is_unmaskable, Reverse(self.priority))
    }
}

/// The names of two functions between whose calls no maskable handler runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MaskFunctions {
    /// The function that masks interrupts.
    pub mask: String,
    /// The function that unmasks them.
    pub unmask: String,
}

/// An input that the hardware or the operating system supplies, and no test harness can.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum External {
    /// The value that is read from device memory.
    Device,
    /// The value that is read from a volatile object.
    Volatile,
    /// Whether the named interrupt handler runs now.
    Interrupt(Arc<str>),
    /// Whether a signal arrives now.
    SignalArrives,
    /// The number of that signal.
    SignalNumber,
    /// Whether an access that takes several instructions begins at the most significant end.
    HighPartFirst,
}

impl External {
    /// A noun phrase for the input.
    pub fn description(&self) -> String {
        match self {
            Self::Device => "a read of device memory".into(),
            Self::Volatile => "a read of a volatile object".into(),
            Self::Interrupt(name) => format!("the timing of '{name}'"),
            Self::SignalArrives => "the timing of a signal".into(),
            Self::SignalNumber => "the number of a signal".into(),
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
    /// Whether so many bytes from a numeric address on lie in one range of device memory.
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
