// SPDX-License-Identifier: Apache-2.0
//! The effect of inline assembly on the variable that stands for the processor's interrupt mask.

use c_sema::interrupt_masks::{MaskAccess, MaskBit, Source, Update};
use c_sema::types::Type;
use cfa::firmware::External;
use cfa::{BinOp, ExprId, HavocOrigin, IntTy, Op, VarId};

use crate::{Emitter, Val};

/// The type of the variable, which is 1 while interrupts are masked and otherwise 0.
pub const MASK_TYPE: IntTy = IntTy { bits: 8, signed: false };

/// Emits the `accesses` of a statement with the given `inputs` to the variable `mask`. Returns the
/// values that it reads, each with the index of its output.
pub fn access_mask(
    out: &mut impl Emitter,
    mask: VarId,
    accesses: &[MaskAccess],
    inputs: &[Val],
) -> Vec<(usize, Val)> {
    let Some(bit) = MaskBit::of(out.machine().architecture) else { return Vec::new() };
    let (word, mut outputs) = (out.machine().size_type(), Vec::new());
    let current = out.exprs().var(mask, MASK_TYPE);
    for access in accesses {
        match *access {
            MaskAccess::Read(output) => {
                let status = status(out, current, bit);
                outputs.push((output, Val::Int(out.saved(status), Type::Int(word))));
            }
            MaskAccess::Write(update, source) => {
                let written = match source {
                    Source::Immediate(value) => out.size(value),
                    Source::Input(index) => out.scalar(inputs[index].clone(), &Type::Int(word)),
                };
                let (selected, exprs) = (out.size(bit.value), out.exprs());
                let is_one = exprs.binary(BinOp::BitAnd, written, selected);
                let [set, clear] =
                    [bit.masks, !bit.masks].map(|masks| exprs.constant(MASK_TYPE, masks.into()));
                let value = match update {
                    Update::Assign => exprs.ite(is_one, set, clear),
                    Update::Set => exprs.ite(is_one, set, current),
                    Update::Clear => exprs.ite(is_one, clear, current),
                };
                out.emit(Op::Assign { var: mask, value });
            }
        }
    }
    outputs
}

/// The value of the status register. Its other bits are inputs.
fn status(out: &mut impl Emitter, is_masked: ExprId, bit: MaskBit) -> ExprId {
    let word = out.machine().size_type();
    if bit.masks {
        return out.exprs().cast(is_masked, word);
    }
    let var = out.temporary(&Type::Int(word));
    out.emit(Op::Havoc { var, origin: HavocOrigin::External(External::Device) });
    let (selected, others, exprs) = (out.size(bit.value), out.size(!bit.value), out.exprs());
    let input = exprs.var(var, word);
    let [cleared, set] = [(BinOp::BitAnd, others), (BinOp::BitOr, selected)]
        .map(|(op, operand)| exprs.binary(op, input, operand));
    exprs.ite(is_masked, cleared, set)
}
