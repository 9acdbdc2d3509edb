// SPDX-License-Identifier: Apache-2.0
//! The instructions that have their meaning.
//!
//! The sources are the *Armv7-M Architecture Reference Manual*, 2021, chapters A7 and B5; *The RISC-V Instruction
//! Set Manual*, volume I, 2019, sections 2.6 and 9.1; and the *AVR Instruction Set Manual*, 2021.

use crate::template::Statement;
use c_expand::arith::{BitFunction, Digit, End};
use cfa::{Architecture, BinOp, IntTy};

/// How a value is written to a special register.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Update {
    /// The value replaces the contents of the register.
    Assign,
    /// The bits of the value are set in the register.
    Set,
    /// The bits of the value are cleared in the register.
    Clear,
}

/// The effect of a mnemonic that is modelled. Each variant lists the operands in the order in which
/// assembly code writes them.
#[derive(Clone, Copy)]
pub(crate) enum Meaning {
    /// An instruction that changes no modelled state: it waits, orders accesses or stops in a
    /// debugger.
    Hint,
    /// Copies a value. Operands: destination, source.
    Move,
    /// Applies a bit operation, such as a byte reversal. Operands: destination, source.
    Bits(BitFunction),
    /// Applies a binary operator. Operands: destination, source, and another source unless the
    /// destination is the first source.
    Arithmetic(BinOp),
    /// Loads from memory. Operands: destination, address.
    Load(IntTy),
    /// Stores to memory. Operands: source, address.
    Store(IntTy),
    /// An exclusive load. Operands: destination, address.
    LoadExclusive(IntTy),
    /// An exclusive store. Operands: status, source, address.
    StoreExclusive(IntTy),
    ClearExclusive,
    /// Loads from the program memory of an AVR. Operands: destination, `Z`.
    LoadFromFlash,
    /// Masks interrupts (`true`) or unmasks them (`false`). On Arm, the operand says which masks
    /// are meant.
    Mask(bool),
    /// Reads a special register. Operands: destination, special register.
    Read(Space),
    /// Writes a special register. Operands: special register, source.
    Write(Space, Update),
    /// Reads and writes a special register. Operands: destination, special register, source.
    Exchange(Update),
    /// Writes one bit of a port. Operands: port, bit number.
    WriteBit(Update),
}

/// How an instruction's operand identifies a special register.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Space {
    /// The register is given by its name, or by its number among the registers of the processor.
    Processor,
    /// The register is given by its number among the ports of an AVR.
    Port,
    /// The register is given by its address.
    Data,
}

const fn unsigned(bits: u32) -> IntTy {
    IntTy { bits, signed: false }
}

const fn signed(bits: u32) -> IntTy {
    IntTy { bits, signed: true }
}

/// The modelled instructions of an architecture, as rows of (space-separated mnemonics, their
/// meaning).
type Table = &'static [(&'static str, Meaning)];

const ARM: Table = &[
    ("nop dmb dsb isb sev wfe wfi yield bkpt", Meaning::Hint),
    ("mov movs mov.w", Meaning::Move),
    ("clz", Meaning::Bits(BitFunction::Run(End::Leading, Digit::Zero))),
    ("rbit", Meaning::Bits(BitFunction::Reverse(1))),
    ("rev", Meaning::Bits(BitFunction::Reverse(8))),
    ("and ands", Meaning::Arithmetic(BinOp::BitAnd)),
    ("orr orrs", Meaning::Arithmetic(BinOp::BitOr)),
    ("eor eors", Meaning::Arithmetic(BinOp::BitXor)),
    ("ldr lda", Meaning::Load(unsigned(32))),
    ("ldrh ldah", Meaning::Load(unsigned(16))),
    ("ldrb ldab", Meaning::Load(unsigned(8))),
    ("ldrsh", Meaning::Load(signed(16))),
    ("ldrsb", Meaning::Load(signed(8))),
    ("str stl", Meaning::Store(unsigned(32))),
    ("strh stlh", Meaning::Store(unsigned(16))),
    ("strb stlb", Meaning::Store(unsigned(8))),
    ("ldrex ldaex", Meaning::LoadExclusive(unsigned(32))),
    ("ldrexh ldaexh", Meaning::LoadExclusive(unsigned(16))),
    ("ldrexb ldaexb", Meaning::LoadExclusive(unsigned(8))),
    ("strex stlex", Meaning::StoreExclusive(unsigned(32))),
    ("strexh stlexh", Meaning::StoreExclusive(unsigned(16))),
    ("strexb stlexb", Meaning::StoreExclusive(unsigned(8))),
    ("clrex", Meaning::ClearExclusive),
    ("cpsid", Meaning::Mask(true)),
    ("cpsie", Meaning::Mask(false)),
    ("mrs", Meaning::Read(Space::Processor)),
    ("msr", Meaning::Write(Space::Processor, Update::Assign)),
];

const RISC_V: Table = &[
    ("nop fence fence.i wfi pause ebreak", Meaning::Hint),
    ("mv li", Meaning::Move),
    ("and andi", Meaning::Arithmetic(BinOp::BitAnd)),
    ("or ori", Meaning::Arithmetic(BinOp::BitOr)),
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
    ("csrr", Meaning::Read(Space::Processor)),
    ("csrw csrwi", Meaning::Write(Space::Processor, Update::Assign)),
    ("csrs csrsi", Meaning::Write(Space::Processor, Update::Set)),
    ("csrc csrci", Meaning::Write(Space::Processor, Update::Clear)),
    ("csrrw csrrwi", Meaning::Exchange(Update::Assign)),
    ("csrrs csrrsi", Meaning::Exchange(Update::Set)),
    ("csrrc csrrci", Meaning::Exchange(Update::Clear)),
];

const AVR: Table = &[
    ("nop sleep wdr break", Meaning::Hint),
    ("mov ldi", Meaning::Move),
    ("and andi", Meaning::Arithmetic(BinOp::BitAnd)),
    ("or ori", Meaning::Arithmetic(BinOp::BitOr)),
    ("lpm", Meaning::LoadFromFlash),
    ("cli", Meaning::Mask(true)),
    ("sei", Meaning::Mask(false)),
    ("in", Meaning::Read(Space::Port)),
    ("out", Meaning::Write(Space::Port, Update::Assign)),
    ("lds", Meaning::Read(Space::Data)),
    ("sts", Meaning::Write(Space::Data, Update::Assign)),
    ("sbi", Meaning::WriteBit(Update::Set)),
    ("cbi", Meaning::WriteBit(Update::Clear)),
];

/// Looks up a lower-case mnemonic in the instruction table of `architecture`; `None` if the
/// instruction is not modelled.
pub(crate) fn meaning(mnemonic: &str, architecture: Architecture) -> Option<Meaning> {
    let table = match architecture {
        Architecture::Arm => ARM,
        Architecture::RiscV => RISC_V,
        Architecture::Avr => AVR,
        _ => return None,
    };
    let row = table.iter().find(|(names, _)| names.split(' ').any(|name| name == mnemonic));
    row.map(|&(_, meaning)| meaning)
}

/// Whether a statement may keep a later one from being executed, or repeat an earlier one.
pub(crate) fn may_branch(statement: &Statement, architecture: Architecture) -> bool {
    let mnemonic = statement.mnemonic.trim_start_matches("c.");
    if statement.operands.first().is_some_and(|it| it == "pc") {
        return true;
    }
    let prefixes: &[&str] = match architecture {
        Architecture::Arm => &["b", "cb", "it", "tb"],
        Architecture::Avr => &["br", "sbr", "sbic", "sbis", "cpse", "rjmp", "jmp"],
        _ => &["b", "j"],
    };
    let mut prefixes = prefixes.iter().chain(&[
        ".if",
        ".rept",
        ".irp",
        ".macro",
        ".section",
        ".pushsection",
        ".subsection",
    ]);
    meaning(mnemonic, architecture).is_none() && prefixes.any(|it| mnemonic.starts_with(it))
}

/// Whether a statement that is not translated may unmask interrupts, whatever its operands are.
pub(crate) fn may_unmask(mnemonic: &str, architecture: Architecture) -> bool {
    const ENCODED: &str =
        ".byte .short .hword .word .long .2byte .4byte .inst .inst.n .inst.w .insn";
    let is_encoded = ENCODED.split(' ').any(|directive| directive == mnemonic);
    match architecture {
        // With a condition, these have a suffix.
        Architecture::Arm => {
            is_encoded || mnemonic.starts_with("msr") || mnemonic.starts_with("cps")
        }
        Architecture::Avr => is_encoded || matches!(mnemonic, "reti" | "bset" | "sei"),
        Architecture::RiscV => is_encoded || mnemonic == "mret",
        _ => false,
    }
}
