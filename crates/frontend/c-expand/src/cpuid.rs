// SPDX-License-Identifier: Apache-2.0
//! How the processor of the concrete world describes itself (*AMD64 Architecture Programmer's Manual*,
//! volume 3, appendix E).
//!
//! It has what every x86-64 processor has, and `xgetbv`, which programs use to ask for more.

use cfa::{ExprId, Exprs, IntTy};

use crate::Emitter;

/// The vendor, as `__builtin_cpu_is` names it.
pub const VENDOR: &str = "amd";
/// The features, as `__builtin_cpu_supports` names them.
pub const FEATURES: &[&str] =
    &["cmov", "cmpxchg8b", "fxsave", "lm", "mmx", "osxsave", "sse", "sse2", "x86-64", "xsave"];

const REGISTER: IntTy = IntTy { bits: 64, signed: false };

/// The bits of the features from the x87 to SSE2.
const BASELINE: u32 = 0x078b_fbff;
const XSAVE_AND_OSXSAVE: u32 = 0b11 << 26;
/// The bits of `syscall`, of pages without execution, and of the 64-bit mode.
const LONG_MODE: u32 = 1 << 11 | 1 << 20 | 1 << 29;
/// Family 15, model 5, stepping 1.
const SIGNATURE: u32 = 0xf51;

const fn text(bytes: &[u8; 4]) -> u32 {
    u32::from_le_bytes(*bytes)
}

/// `eax`, `ebx`, `ecx` and `edx` for each leaf that is not all zeros.
const LEAVES: [(u32, [u32; 4]); 8] = [
    // The last leaf, and the vendor.
    (0, [1, text(b"Auth"), text(b"cAMD"), text(b"enti")]),
    // One processor, with cache lines of 8 words.
    (1, [SIGNATURE, 1 << 16 | 8 << 8, XSAVE_AND_OSXSAVE, BASELINE]),
    (0x8000_0000, [0x8000_0008, text(b"Auth"), text(b"cAMD"), text(b"enti")]),
    (0x8000_0001, [SIGNATURE, 0, 0, LONG_MODE]),
    // The brand.
    (0x8000_0002, [text(b"x86-"), text(b"64\0\0"), 0, 0]),
    // Caches of 64 KiB at the first level, and of 1 MiB at the second.
    (0x8000_0005, [0xff08_ff08, 0xff20_ff20, 0x4002_0140, 0x4002_0140]),
    (0x8000_0006, [0, 0x4200_4200, 0x0400_8140, 0]),
    // The bits of virtual and of physical addresses.
    (0x8000_0008, [48 << 8 | 40, 0, 0, 0]),
];

/// `rax`, `rbx`, `rcx` and `rdx` after `cpuid` for an unsigned `leaf`.
pub fn identification(exprs: &mut Exprs, leaf: ExprId) -> [ExprId; 4] {
    let mut registers = [exprs.constant(REGISTER, 0); 4];
    for (number, values) in LEAVES {
        let is_asked = exprs.equals(leaf, number.into());
        for (register, value) in registers.iter_mut().zip(values) {
            let value = exprs.constant(REGISTER, value.into());
            *register = exprs.ite(is_asked, value, *register);
        }
    }
    registers
}

/// The result of `xgetbv` for the extended control register with some `number`.
pub fn control_register(out: &mut impl Emitter, number: ExprId) -> ExprId {
    const X87_AND_SSE_STATE: i128 = 0b11;
    out.refuse_if(number, "a control register that the processor lacks");
    out.exprs().constant(REGISTER, X87_AND_SSE_STATE)
}
