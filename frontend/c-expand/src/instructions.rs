// SPDX-License-Identifier: Apache-2.0
//! The effect of the [instructions](c_sema::instructions) that compute a number or access memory.

use c_sema::instructions::{Instruction, Operation};
use c_sema::types::Type;
use cfa::{BinOp, CmpOp, ExprId, Exprs, IntTy};

use crate::{Emitter, Place, Val, places};

/// Whether an instruction reads only inputs whose values fill the bits that it uses, and writes the only output.
/// The other bits of a register are not specified.
pub fn is_expandable(
    instruction: Instruction,
    outputs: &[Type],
    inputs: &[Val],
    word: IntTy,
) -> bool {
    let fills = |operand: usize, bits: u32| match operand
        .checked_sub(outputs.len())
        .and_then(|at| inputs.get(at))
    {
        Some(Val::Int(_, Type::Pointer(_))) => true,
        Some(Val::Int(_, Type::Int(ty))) => (bits..=word.bits).contains(&ty.bits),
        _ => false,
    };
    let is_result =
        |operand: usize| operand == 0 && matches!(outputs, [Type::Int(ty)] if ty.bits <= word.bits);
    match instruction {
        Instruction::Compute { result, operand, .. } => {
            is_result(result) && fills(operand, word.bits)
        }
        Instruction::Access { is_store: false, value, base, .. } => {
            is_result(value) && fills(base, word.bits)
        }
        Instruction::Access { ty, value, base, .. } => {
            outputs.is_empty() && fills(value, ty.bits) && fills(base, word.bits)
        }
    }
}

/// Emits an instruction that [is expandable](is_expandable), and returns its result if it has one.
pub fn expand(out: &mut impl Emitter, instruction: Instruction, inputs: &[Val]) -> Option<Val> {
    let word = out.machine().size_type();
    match instruction {
        Instruction::Compute { operation, operand, .. } => {
            let operand = out.scalar(inputs[operand - 1].clone(), &Type::Int(word));
            let operand = out.saved(operand);
            let result = match operation {
                Operation::LeadingZeros => leading_zeros(out.exprs(), operand),
                Operation::Reverse(bits) => reversed(out.exprs(), operand, bits),
            };
            Some(Val::Int(result, Type::Int(word)))
        }
        Instruction::Access { is_store, ty, value, base, offset } => {
            let base = inputs[base - usize::from(!is_store)].clone();
            let (base, offset) =
                (out.scalar(base, &Type::Pointer(Type::Void.into())), out.size(offset));
            let place = Place::Memory(out.exprs().offset(base, offset, 1));
            if !is_store {
                return Some(Val::Int(places::load(out, &place, ty, None), Type::Int(ty)));
            }
            let value = out.scalar(inputs[value].clone(), &Type::Int(ty));
            places::store_at(out, &place, value);
            None
        }
    }
}

/// It counts the powers of two that are greater than the word.
fn leading_zeros(exprs: &mut Exprs, word: ExprId) -> ExprId {
    let ty = exprs.ty(word);
    let mut count = exprs.constant(ty, 0);
    for bit in 0..ty.bits {
        let power = exprs.constant(ty, 1 << bit);
        let is_less = exprs.cmp(CmpOp::Lt, word, power);
        let one_or_zero = exprs.cast(is_less, ty);
        count = exprs.binary(BinOp::Add, count, one_or_zero);
    }
    count
}

fn reversed(exprs: &mut Exprs, word: ExprId, group_bits: u32) -> ExprId {
    let ty = exprs.ty(word);
    let (mut result, mask) = (exprs.constant(ty, 0), exprs.constant(ty, (1 << group_bits) - 1));
    for position in (0..ty.bits).step_by(group_bits as usize) {
        let [from, to] =
            [position, ty.bits - group_bits - position].map(|it| exprs.constant(ty, it.into()));
        let shifted = exprs.binary(BinOp::Shr, word, from);
        let group = exprs.binary(BinOp::BitAnd, shifted, mask);
        let moved = exprs.binary(BinOp::Shl, group, to);
        result = exprs.binary(BinOp::BitOr, result, moved);
    }
    result
}
