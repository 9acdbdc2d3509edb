// SPDX-License-Identifier: Apache-2.0
//! An observer of single instructions, for the analyses that follow the input through an execution.

use crate::code::Code;
use crate::instruction::{Instruction, Pc, Place, Register};
use crate::memory::{Address, Memory};

cfa::entity!(/** A sequence of bytes that a test case gives to the program; the library numbers them. */ InputId, "in");

/// Watches an execution.
pub trait Tracer {
    /// Called before each instruction is executed.
    fn step(&mut self, step: &Step<'_>);

    /// Called when the library function that the last instruction invoked reports an `event`.
    fn event(&mut self, event: Event<'_>);
}

/// The state before an instruction.
pub struct Step<'a> {
    /// The compiled program that is running.
    pub code: &'a Code,
    /// The position of the instruction.
    pub pc: Pc,
    /// The instruction that is about to be executed.
    pub instruction: &'a Instruction,
    /// The number of active calls.
    pub depth: usize,
    /// The program's memory before the instruction.
    pub memory: &'a Memory,
    pub(crate) registers: &'a [u64],
}

impl Step<'_> {
    /// The value of a register.
    pub fn value(&self, register: Register) -> u64 {
        self.registers[register.index()]
    }

    /// The pointer `base + displacement` of `place`, which identifies the accessed object.
    pub fn pointer(&self, place: Place) -> Address {
        self.value(place.base).wrapping_add(place.displacement)
    }

    /// The address of a place.
    pub fn address(&self, place: Place) -> Address {
        self.pointer(place)
            .wrapping_add(self.value(place.index).wrapping_mul(i64::from(place.scale) as u64))
    }
}

/// A data operation inside a library function, such as a read of input or a comparison. The library
/// reports these to the tracer, which otherwise sees only the program's instructions.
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
    /// The library call returns the byte at `offset` in an input.
    ReturnsByte {
        /// The part of the test case from which the byte was read.
        input: InputId,
        /// The position of the byte in the input.
        offset: usize,
        /// The value of the returned byte.
        byte: u8,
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
