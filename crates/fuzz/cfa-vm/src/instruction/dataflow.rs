// SPDX-License-Identifier: Apache-2.0
//! The registers that an instruction reads and writes.

use super::{Arguments, Binary, Instruction, Place, Register};

impl Instruction {
    /// The operands of an arithmetic or bitwise operator.
    fn binary(&self) -> Option<Binary> {
        match *self {
            Self::Add(operands)
            | Self::Subtract(operands)
            | Self::Multiply(operands)
            | Self::Divide(operands)
            | Self::Remainder(operands)
            | Self::And(operands)
            | Self::Or(operands)
            | Self::Xor(operands)
            | Self::ShiftLeft(operands)
            | Self::ShiftRight(operands) => Some(operands),
            _ => None,
        }
    }

    /// The place that a load reads, and its size in bytes.
    #[inline]
    pub fn loaded(&self) -> Option<(Place, u64)> {
        match *self {
            Self::Load8 { place, .. } => Some((place, 1)),
            Self::Load16 { place, .. } => Some((place, 2)),
            Self::Load32 { place, .. } => Some((place, 4)),
            Self::Load64 { place, .. } => Some((place, 8)),
            _ => None,
        }
    }

    /// The place that a store writes, its size in bytes, and the register with the value.
    #[inline]
    pub fn stored(&self) -> Option<(Place, u64, Register)> {
        match *self {
            Self::Store8 { place, value } => Some((place, 1, value)),
            Self::Store16 { place, value } => Some((place, 2, value)),
            Self::Store32 { place, value } => Some((place, 4, value)),
            Self::Store64 { place, value } => Some((place, 8, value)),
            _ => None,
        }
    }

    /// The arguments of a call or of a primitive of threads.
    #[inline]
    pub fn arguments(&self) -> Option<Arguments> {
        match *self {
            Self::Call { arguments, .. }
            | Self::CallLibrary { arguments, .. }
            | Self::Primitive { arguments, .. } => Some(arguments),
            _ => None,
        }
    }

    /// The registers that the instruction reads besides its [arguments](Self::arguments). The register that
    /// always holds 0 fills the array.
    #[inline]
    pub fn operands(&self) -> [Register; 3] {
        const ZERO: Register = Register::ZERO;
        match *self {
            Self::Add(Binary { left, right, .. })
            | Self::Subtract(Binary { left, right, .. })
            | Self::Multiply(Binary { left, right, .. })
            | Self::Divide(Binary { left, right, .. })
            | Self::Remainder(Binary { left, right, .. })
            | Self::And(Binary { left, right, .. })
            | Self::Or(Binary { left, right, .. })
            | Self::Xor(Binary { left, right, .. })
            | Self::ShiftLeft(Binary { left, right, .. })
            | Self::ShiftRight(Binary { left, right, .. })
            | Self::Compare { left, right, .. }
            | Self::Apply { left, right, .. }
            | Self::RequireSum { left, right, .. }
            | Self::RequireSameObject { left, right }
            | Self::RequireRealDistance { left, right }
            | Self::Branch { left, right, .. } => [left, right, ZERO],
            Self::Offset { place, .. }
            | Self::Load8 { place, .. }
            | Self::Load16 { place, .. }
            | Self::Load32 { place, .. }
            | Self::Load64 { place, .. } => [place.base, place.index, ZERO],
            Self::Store8 { place, value }
            | Self::Store16 { place, value }
            | Self::Store32 { place, value }
            | Self::Store64 { place, value } => [place.base, place.index, value],
            Self::RequireInitialised { value }
            | Self::IsIn { value, .. }
            | Self::StoreGlobal { value, .. }
            | Self::Require { value, .. }
            | Self::BranchIfIn { value, .. }
            | Self::Switch { value, .. }
            | Self::Return { value } => [value, ZERO, ZERO],
            Self::Select { condition, yes, no, .. } => [condition, yes, no],
            Self::Copy { to, from, size } => [to, from, size],
            Self::Fill { to, byte, size } => [to, byte, size],
            Self::Allocate { size, .. } => [size, ZERO, ZERO],
            Self::RequireAccess { pointer, size, .. } | Self::SwitchPoint { pointer, size, .. } => {
                [pointer, size, ZERO]
            }
            Self::NoteVariant { pointer, .. }
            | Self::RequireVariant { pointer, .. }
            | Self::RequireInBounds { pointer } => [pointer, ZERO, ZERO],
            Self::Local { slot, .. } | Self::EndLocal { slot, .. } => [slot, ZERO, ZERO],
            Self::Indeterminate { .. }
            | Self::Inspect(_)
            | Self::LoadGlobal { .. }
            | Self::Jump { .. }
            | Self::Call { .. }
            | Self::CallLibrary { .. }
            | Self::Primitive { .. }
            | Self::ThreadLocal { .. }
            | Self::Unsupported => [ZERO; 3],
        }
    }

    /// The register that gets the result of the instruction.
    #[inline]
    pub fn result(&self) -> Option<Register> {
        match *self {
            Self::Indeterminate { result, .. }
            | Self::Offset { result, .. }
            | Self::Compare { result, .. }
            | Self::IsIn { result, .. }
            | Self::Select { result, .. }
            | Self::Apply { result, .. }
            | Self::LoadGlobal { result, .. }
            | Self::Load8 { result, .. }
            | Self::Load16 { result, .. }
            | Self::Load32 { result, .. }
            | Self::Load64 { result, .. }
            | Self::Allocate { slot: result, .. }
            | Self::Call { result, .. }
            | Self::CallLibrary { result, .. }
            | Self::Primitive { result, .. }
            | Self::ThreadLocal { result, .. } => Some(result),
            _ => self.binary().map(|operands| operands.result),
        }
    }
}
