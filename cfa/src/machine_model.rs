// SPDX-License-Identifier: Apache-2.0
//! Data models and the reference placement: the addresses that objects have in the automaton.
//!
//! As in a Linux process, LP64 addresses exceed 32 bits; they also have bit 31 set and differ in
//! their upper halves. A program that truncates a pointer therefore fails here as it does when
//! compiled. The low bits of the base addresses are zero, which keeps bit-blasted address arithmetic
//! small. Proofs cover other placements through [`crate::HavocOrigin::Placement`].

use crate::ir::IntTy;

/// The sizes of the basic types.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum MachineModel {
    /// 32-bit `int`, `long` and pointers, as on i386 Linux.
    Ilp32,
    /// 32-bit `int`, 64-bit `long` and pointers, as on x86-64 Linux.
    Lp64,
}

impl std::fmt::Display for MachineModel {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            MachineModel::Ilp32 => "ILP32",
            MachineModel::Lp64 => "LP64",
        })
    }
}

impl MachineModel {
    /// The data model of the machine that the tools run on.
    pub const fn host() -> Self {
        if usize::BITS == 32 { MachineModel::Ilp32 } else { MachineModel::Lp64 }
    }

    /// Width of `long` and of pointers in bits.
    pub fn long_bits(self) -> u32 {
        match self {
            MachineModel::Ilp32 => 32,
            MachineModel::Lp64 => 64,
        }
    }

    /// The type of `sizeof`.
    pub fn size_type(self) -> IntTy {
        IntTy { bits: self.long_bits(), signed: false }
    }
}

/// No object lies within this many bytes of either end of the address space, where programs encode
/// error numbers.
pub const MARGIN: i128 = 4096;

/// The alignment of all objects, and the least gap between two of them, in bytes.
const GRANULE: u64 = 16;

impl MachineModel {
    /// The greatest size in bytes for which an allocator that can fail may succeed: `PTRDIFF_MAX`, or
    /// the 52 bits that 64-bit systems map at most.
    pub fn largest_object(self) -> u64 {
        match self {
            MachineModel::Ilp32 => (1 << 31) - 1,
            MachineModel::Lp64 => (1 << 52) - 1,
        }
    }

    /// The lowest address of an object.
    pub fn first_address(self) -> u64 {
        match self {
            MachineModel::Ilp32 => 0x2000_0000,
            MachineModel::Lp64 => 0x2b47_a000_0000,
        }
    }

    /// The addresses at which the reference placement may put objects.
    pub fn object_range(self) -> std::ops::RangeInclusive<i128> {
        i128::from(self.first_address() / 2)..=(self.size_type().max() - MARGIN).min(1 << 48)
    }

    /// Places an object of `size` bytes after the one that ends at `previous_end`.
    ///
    /// Returns its address, or `None` if the space for fixed objects is exhausted.
    pub fn place(self, previous_end: Option<u64>, size: u64, align: u64) -> Option<u64> {
        let (gap, limit) = match self {
            MachineModel::Ilp32 => (GRANULE, 0xa000_0000),
            MachineModel::Lp64 if previous_end < Some(0x5000 << 32) => {
                (GRANULE + (1 << 32), 0x5500 << 32)
            }
            MachineModel::Lp64 => (GRANULE, 0x5500 << 32),
        };
        let start = previous_end.map_or(self.first_address(), |end| end + gap);
        let addr = start.checked_next_multiple_of(align.max(GRANULE))?;
        (addr.checked_add(size)? < limit).then_some(addr)
    }

    /// The address of the first dynamic allocation, given where the fixed objects end.
    pub fn heap_start(self, fixed_end: Option<u64>) -> u64 {
        match self {
            MachineModel::Ilp32 => {
                fixed_end.map_or(self.first_address(), |end| end + GRANULE).next_multiple_of(4096)
            }
            MachineModel::Lp64 => 0x55d3_c000_0000,
        }
    }
}
