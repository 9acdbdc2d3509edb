// SPDX-License-Identifier: Apache-2.0
//! Accesses to special registers: the masks of interrupts, and the ports of an AVR.

use c_expand::{Place, places};
use c_sema::types::Type;
use cfa::firmware::{External, ProcessorState};
use cfa::{Architecture, BinOp, CmpOp, ExprId, Exprs, HavocOrigin, IntTy, Op};

use crate::instructions::{Space, Update};
use crate::template::Statement;
use crate::{Host, STATE_TYPE};

/// The number of RISC-V's control register `mstatus`, whose bit MIE enables interrupts.
const MSTATUS: i128 = 0x300;
const MIE: i128 = 8;
/// The I/O port of AVR's status register SREG, whose bit I enables interrupts.
const SREG: i128 = 0x3f;
pub(crate) const SREG_I: i128 = 0x80;

/// A status, control or device register, classified by how accesses to it are modelled.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Special {
    /// PRIMASK or FAULTMASK, which consist of one bit.
    Flag(ProcessorState),
    /// SREG or `mstatus`, with the mask of the bit that enables interrupts.
    Status(i128),
    BasePriority,
    /// BASEPRI_MAX: like BASEPRI, but a write can only raise the priority.
    BasePriorityMax,
    /// Arm's IPSR, the read-only number of the active exception.
    Exception,
    /// The byte at an address in device memory.
    Device(i128),
    /// A register that changes no modelled execution, and whose value is not known.
    Other,
}

impl Special {
    /// The special register that an operand denotes, given the operand's `text` and its value
    /// `number` if that is constant. `None` if the register cannot be identified and might be an
    /// interrupt mask or an object of the program.
    pub(crate) fn of(
        out: &impl Host,
        space: Space,
        text: &str,
        number: Option<i128>,
    ) -> Option<Self> {
        let machine = out.machine();
        Some(match (machine.architecture, text) {
            (Architecture::Arm, "primask") => Self::Flag(ProcessorState::Mask),
            (Architecture::Arm, "faultmask") => Self::Flag(ProcessorState::FaultMask),
            (Architecture::Arm, "basepri") => Self::BasePriority,
            (Architecture::Arm, "basepri_max") => Self::BasePriorityMax,
            (Architecture::Arm, "ipsr") if out.options().firmware.kernel.is_some() => {
                Self::Exception
            }
            (Architecture::Arm, _) if text.starts_with("cpsr") => return None,
            (Architecture::Arm, _) => Self::Other,
            (Architecture::RiscV, _) if text == "mstatus" || number == Some(MSTATUS) => {
                Self::Status(MIE)
            }
            (Architecture::RiscV, "fcsr" | "frm") => return None,
            (Architecture::RiscV, _) if text.contains('%') && number.is_none() => return None,
            (Architecture::RiscV, _) => Self::Other,
            (_, "__sreg__") => Self::Status(SREG_I),
            (_, "__sp_l__" | "__sp_h__" | "__rampz__" | "__rampd__" | "__ccp__") => Self::Other,
            _ => {
                let first_port = if machine.has_low_ports { 0 } else { 0x20 };
                let address = number? + if space == Space::Port { first_port } else { 0 };
                let mut devices = out.options().firmware.device_memory.iter();
                if address == first_port + SREG {
                    Self::Status(SREG_I)
                } else if devices.any(|range| range.contains(&(address as u64)))
                    || has_enable_bit(out, address)
                {
                    Self::Device(address)
                } else {
                    Self::Other
                }
            }
        })
    }

    /// Whether a write to this register may enable an interrupt.
    pub(crate) fn may_unmask(self, out: &impl Host) -> bool {
        match self {
            Self::Device(address) => has_enable_bit(out, address),
            _ => !matches!(self, Self::Exception | Self::Other),
        }
    }

    /// The value of the register in the type `word`, if it is known.
    pub(crate) fn read(self, out: &mut impl Host, word: IntTy) -> Option<ExprId> {
        let current = |out: &mut _, state| current(out, state).map(|it| cast(out, it, word));
        let value = match self {
            Self::Flag(state) => current(out, state)?,
            Self::Exception => current(out, ProcessorState::Exception)?,
            Self::BasePriority | Self::BasePriorityMax => {
                let value = current(out, ProcessorState::BasePriority)?;
                let known = out.options().firmware.priority_bits;
                let doubtful = out.exprs().constant(word, if known.is_some() { 0 } else { 0xf });
                let is_doubtful = out.exprs().binary(BinOp::BitAnd, value, doubtful);
                let what = "the low bits of BASEPRI, which the processor may lack".into();
                out.havoc_if(is_doubtful, value, HavocOrigin::Unmodelled { what })
            }
            Self::Status(bit) => {
                let (is_masked, var) =
                    (current(out, ProcessorState::Mask)?, out.temporary(&Type::Int(word)));
                out.emit(Op::Havoc { var, origin: HavocOrigin::External(External::Device(None)) });
                let exprs = out.exprs();
                let (others, bit) = (exprs.var(var, word), exprs.constant(word, bit));
                let [cleared, set] =
                    [Update::Clear, Update::Set].map(|it| updated(exprs, it, others, bit));
                exprs.ite(is_masked, cleared, set)
            }
            Self::Device(address) => {
                let place = Place::Memory(out.size(address));
                places::load(out, &place, word, None)
            }
            Self::Other => return None,
        };
        Some(out.saved(value))
    }

    /// Emits a write of `value` to the register.
    pub(crate) fn write(self, out: &mut impl Host, update: Update, value: ExprId) {
        let word = out.exprs().ty(value);
        let (state, bit, masks) = match self {
            Self::Flag(state) => (state, 1, true),
            Self::Status(bit) => (ProcessorState::Mask, bit, false),
            Self::BasePriority | Self::BasePriorityMax => return self.write_priority(out, value),
            Self::Device(address) => {
                let old = if update == Update::Assign { None } else { self.read(out, word) };
                let value = updated(out.exprs(), update, old.unwrap_or(value), value);
                let place = Place::Memory(out.size(address));
                return places::store_at(out, &place, value);
            }
            Self::Exception => return,
            Self::Other => return out.rely_on(c_expand::Assumption::Assembly),
        };
        let Some(var) = out.state(state) else { return };
        let exprs = out.exprs();
        let (old, bit) = (exprs.var(var, STATE_TYPE), exprs.constant(word, bit));
        let is_one = exprs.binary(BinOp::BitAnd, value, bit);
        let [set, clear] = [masks, !masks].map(|masks| exprs.constant(STATE_TYPE, masks.into()));
        let value = match update {
            Update::Assign => exprs.ite(is_one, set, clear),
            Update::Set => exprs.ite(is_one, set, old),
            Update::Clear => exprs.ite(is_one, clear, old),
        };
        out.emit(Op::Assign { var, value });
    }

    fn write_priority(self, out: &mut impl Host, value: ExprId) {
        let Some(var) = out.state(ProcessorState::BasePriority) else { return };
        let (bits, exprs) = (out.options().firmware.priority_bits, out.exprs());
        let mut value = exprs.cast(value, STATE_TYPE);
        if let Some(bits) = bits {
            let implemented = exprs.constant(STATE_TYPE, (0xff00 >> bits) & 0xff);
            value = exprs.binary(BinOp::BitAnd, value, implemented);
        }
        if self == Self::BasePriorityMax {
            let old = exprs.var(var, STATE_TYPE);
            let (is_less, is_off) = (exprs.cmp(CmpOp::Lt, value, old), exprs.not(old));
            let raises = exprs.or(is_off, is_less);
            let raises = exprs.and(value, raises);
            value = exprs.ite(raises, value, old);
        }
        out.emit(Op::Assign { var, value });
    }
}

/// In an AVR program that can be interrupted, emits a dummy assignment for any instruction but
/// `sei` and `cli`. A `sei` before the instruction and a `cli` after it are then not adjacent in
/// the CFA.
pub(crate) fn take_time(out: &mut impl Host, statement: &Statement) {
    let is_mask = matches!(&*statement.mnemonic, "sei" | "cli");
    if out.machine().architecture == Architecture::Avr && out.is_preemptible() && !is_mask {
        let var = out.integer_temporary(STATE_TYPE);
        let value = out.exprs().constant(STATE_TYPE, 0);
        out.emit(Op::Assign { var, value });
    }
}

fn has_enable_bit(out: &impl Host, address: i128) -> bool {
    let firmware = &out.options().firmware;
    let mut bits = firmware.handlers.iter().chain(&firmware.vectors).filter_map(|it| it.enable);
    bits.any(|bit| i128::from(bit.address) == address)
}

/// The value of a part of the processor's state, if anything depends on it.
pub(crate) fn current(out: &mut impl Host, state: ProcessorState) -> Option<ExprId> {
    out.state(state).map(|var| out.exprs().var(var, STATE_TYPE))
}

fn cast(out: &mut impl Host, value: ExprId, ty: IntTy) -> ExprId {
    out.exprs().cast(value, ty)
}

fn updated(exprs: &mut Exprs, update: Update, old: ExprId, value: ExprId) -> ExprId {
    match update {
        Update::Assign => value,
        Update::Set => exprs.binary(BinOp::BitOr, old, value),
        Update::Clear => {
            let others = exprs.unary(cfa::UnOp::BitNot, value);
            exprs.binary(BinOp::BitAnd, old, others)
        }
    }
}
