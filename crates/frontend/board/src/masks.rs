// SPDX-License-Identifier: Apache-2.0
//! The instructions by which start-up code may mask, unmask or enable interrupts.

use object::Architecture;

use crate::vectors::Routine;

/// Records in `routine` whether its machine `code` may mask, unmask or enable interrupts. Embedded
/// data may hide the start of an instruction, so each halfword is tried.
pub(crate) fn note_masks(routine: &mut Routine, architecture: Architecture, code: &[u8]) {
    let halves = Vec::from_iter(code.as_chunks().0.iter().map(|&it| u16::from_le_bytes(it)));
    let mut all = (0..halves.len()).map(|at| &halves[at..]);
    routine.may_enable |=
        architecture == Architecture::Arm && all.clone().any(is_address_of_enable_bits);
    routine.may_change_mask |= match architecture {
        Architecture::Arm => all.any(is_for_thumb),
        Architecture::Riscv32 | Architecture::Riscv64 => all.any(is_for_risc_v),
        // `sei`. Each start-up code of an AVR also clears the flag, as a reset does.
        Architecture::Avr => halves.contains(&0x9478),
        _ => false,
    };
}

/// Whether the halfwords hold the address of SysTick's control register, of the NVIC's ISER or of
/// the start of their page, as a literal or in `movw` or `mov.w`.
fn is_address_of_enable_bits(halves: &[u16]) -> bool {
    // The bits that are left out select a register of the processor.
    match *halves {
        [0xe000 | 0xe010 | 0xe100..=0xe13f, 0xe000, ..] => true,
        [0xf24e, second, ..] => matches!(second & 0xf0ff, 0 | 0x10 | 0x1000..=0x103f),
        [0xf04f, second, ..] => second & 0xf0ff == 0x20e0,
        _ => false,
    }
}

/// Whether the halfwords encode `cpsie`, `cpsid`, or an `msr` to PRIMASK, BASEPRI or FAULTMASK
/// (Arm, *ARMv7-M Architecture Reference Manual*, 2021, B5.2).
fn is_for_thumb(halves: &[u16]) -> bool {
    matches!(halves, [0xb661..=0xb663 | 0xb671..=0xb673, ..] | [0xf380..=0xf38f, 0x8810..=0x8813, ..])
}

/// Whether the halfwords encode `mret`, or a `csr` instruction on `mstatus` (*The RISC-V
/// Instruction Set Manual, Volume II*, 2021, 3.1.6 and 3.3.2).
fn is_for_risc_v(halves: &[u16]) -> bool {
    const SYSTEM: u16 = 0x73;
    match *halves {
        [SYSTEM, 0x3020, ..] => true,
        [low, 0x3000..=0x300f, ..] => low & 0x7f == SYSTEM,
        _ => false,
    }
}
