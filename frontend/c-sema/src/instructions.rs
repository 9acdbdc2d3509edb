// SPDX-License-Identifier: Apache-2.0
//! The instructions of inline assembly that compute a number or access memory, for ARM and RISC-V.
//!
//! ```
//! use c_sema::instructions::{Instruction, Operation, decode};
//!
//! let found = decode("clz %0, %1", cfa::Architecture::Arm);
//! assert_eq!(found, Some(Instruction::Compute { operation: Operation::LeadingZeros, result: 0, operand: 1 }));
//! ```
//!
//! The sources are the *Armv7-M Architecture Reference Manual*, 2021, chapter A7, and *The RISC-V Instruction Set
//! Manual*, volume I, 2019, section 2.6.

use cfa::{Architecture, IntTy};

/// A function of one register.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Operation {
    /// The number of zeros above its highest one.
    LeadingZeros,
    /// Its groups of so many bits in the opposite order.
    Reverse(u32),
}

/// An instruction. Its registers are operands of the statement, whose outputs are counted first.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Instruction {
    /// `result = operation(operand)`
    Compute {
        /// What it computes.
        operation: Operation,
        /// The register that it writes.
        result: usize,
        /// The register that it reads.
        operand: usize,
    },
    /// A load or a store at `base + offset`.
    Access {
        /// Whether it is a store.
        is_store: bool,
        /// The type in memory.
        ty: IntTy,
        /// The register that is loaded or stored.
        value: usize,
        /// The register with the address.
        base: usize,
        /// In bytes.
        offset: i128,
    },
}

#[derive(Clone, Copy)]
enum Meaning {
    Compute(Operation),
    Load(IntTy),
    Store(IntTy),
}

const fn unsigned(bits: u32) -> IntTy {
    IntTy { bits, signed: false }
}

const fn signed(bits: u32) -> IntTy {
    IntTy { bits, signed: true }
}

const ARM: &[(&str, Meaning)] = &[
    ("clz", Meaning::Compute(Operation::LeadingZeros)),
    ("rbit", Meaning::Compute(Operation::Reverse(1))),
    ("rev", Meaning::Compute(Operation::Reverse(8))),
    ("ldr", Meaning::Load(unsigned(32))),
    ("ldrh", Meaning::Load(unsigned(16))),
    ("ldrb", Meaning::Load(unsigned(8))),
    ("ldrsh", Meaning::Load(signed(16))),
    ("ldrsb", Meaning::Load(signed(8))),
    ("str", Meaning::Store(unsigned(32))),
    ("strh", Meaning::Store(unsigned(16))),
    ("strb", Meaning::Store(unsigned(8))),
];

const RISC_V: &[(&str, Meaning)] = &[
    ("ld", Meaning::Load(signed(64))),
    ("lw", Meaning::Load(signed(32))),
    ("lh", Meaning::Load(signed(16))),
    ("lb", Meaning::Load(signed(8))),
    ("lwu", Meaning::Load(unsigned(32))),
    ("lhu", Meaning::Load(unsigned(16))),
    ("lbu", Meaning::Load(unsigned(8))),
    ("sd", Meaning::Store(unsigned(64))),
    ("sw", Meaning::Store(unsigned(32))),
    ("sh", Meaning::Store(unsigned(16))),
    ("sb", Meaning::Store(unsigned(8))),
];

/// Whether an instruction stores to the address in a register, whichever form its operands have.
pub(crate) fn is_store(mnemonic: &str, architecture: Architecture) -> bool {
    let mnemonic = mnemonic.to_ascii_lowercase();
    let starts_with =
        |prefixes: &[&str]| prefixes.iter().any(|prefix| mnemonic.starts_with(prefix));
    match architecture {
        Architecture::Arm | Architecture::AArch64 => starts_with(&["st", "vst", "swp"]),
        Architecture::RiscV => {
            matches!(mnemonic.trim_start_matches("c."), "sb" | "sh" | "sw" | "sd" | "fsw" | "fsd")
                || starts_with(&["sc.", "amo"])
        }
        Architecture::Avr => matches!(&*mnemonic, "st" | "std" | "xch" | "las" | "lac" | "lat"),
        Architecture::PowerPc => starts_with(&["st"]),
        Architecture::X86 => false,
    }
}

/// The number of the operand `%1`.
fn operand(text: &str) -> Option<usize> {
    text.strip_prefix('%')?.parse().ok()
}

/// The base and the offset of `[%1,#4]` or `4(%1)`.
fn address(text: &str, architecture: Architecture) -> Option<(usize, i128)> {
    let (base, offset) = if architecture == Architecture::Arm {
        let inner = text.strip_prefix('[')?.strip_suffix(']')?;
        inner.split_once(",#").unwrap_or((inner, ""))
    } else {
        let (offset, base) = text.strip_suffix(')')?.split_once('(')?;
        (base, offset)
    };
    // An assembler reads a number with a leading zero as octal.
    let is_decimal = offset == "0" || !offset.trim_start_matches('-').starts_with('0');
    let offset = if offset.is_empty() { 0 } else { offset.parse().ok().filter(|_| is_decimal)? };
    Some((operand(base)?, offset))
}

/// The meaning of a template [without comments](crate::assembly::without_comments), if it is one instruction
/// of the table.
pub fn decode(template: &str, architecture: Architecture) -> Option<Instruction> {
    let table = match architecture {
        Architecture::Arm => ARM,
        Architecture::RiscV => RISC_V,
        _ => return None,
    };
    let (mnemonic, operands) = template.trim().trim_end_matches(';').split_once([' ', '\t'])?;
    let &(_, meaning) = table.iter().find(|(name, _)| name.eq_ignore_ascii_case(mnemonic))?;
    let operands = operands.replace([' ', '\t'], "");
    let (first, second) = operands.split_once(',')?;
    let value = operand(first)?;
    Some(match meaning {
        Meaning::Compute(operation) => {
            Instruction::Compute { operation, result: value, operand: operand(second)? }
        }
        Meaning::Load(ty) | Meaning::Store(ty) => {
            let (base, offset) = address(second, architecture)?;
            let is_store = matches!(meaning, Meaning::Store(_));
            Instruction::Access { is_store, ty, value, base, offset }
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_have_the_syntax_of_their_processor() {
        let load = |ty, offset| {
            Some(Instruction::Access { is_store: false, ty, value: 0, base: 1, offset })
        };
        assert_eq!(decode("LDRSH %0, [%1, #-4]", Architecture::Arm), load(signed(16), -4));
        assert_eq!(decode("\tlbu %0, (%1)\n", Architecture::RiscV), load(unsigned(8), 0));
    }

    #[test]
    fn other_forms_are_not_decoded() {
        let forms = ["ldr %0, [%1], #4", "ldr %0, [%1, #4]!", "ldr %0, [%1, #010]", "ldr %0, %1"];
        for template in forms.into_iter().chain(["clz %0, %1\n add %0, #1", "clz r0, %1"]) {
            assert_eq!(decode(template, Architecture::Arm), None, "{template}");
        }
    }
}
