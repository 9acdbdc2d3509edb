// SPDX-License-Identifier: Apache-2.0
//! The effect of inline assembly on the variable that stands for the processor's interrupt mask.

use c_sema::interrupt_masks::{MaskAccess, MaskBit, PriorityAccess, Source, Update};
use c_sema::types::Type;
use cfa::firmware::External;
use cfa::{BinOp, CmpOp, ExprId, HavocOrigin, IntTy, Op, VarId};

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

/// The same for the variable that stands for BASEPRI. That only keeps counterexamples from running a handler which may
/// be masked, so for a proof each read may return any value.
pub fn access_priority(
    out: &mut impl Emitter,
    priority: VarId,
    accesses: &[PriorityAccess],
    inputs: &[Val],
) -> Vec<(usize, Val)> {
    let (word, mut outputs) = (out.machine().size_type(), Vec::new());
    for access in accesses {
        match *access {
            PriorityAccess::Read(output) => {
                let var = out.temporary(&Type::Int(word));
                out.emit(Op::Havoc { var, origin: HavocOrigin::External(External::Device) });
                let exprs = out.exprs();
                let (input, known) = (exprs.var(var, word), exprs.var(priority, MASK_TYPE));
                let known = exprs.cast(known, word);
                let differs = exprs.cmp(CmpOp::Ne, input, known);
                let origin = HavocOrigin::Unmodelled { what: "the value of BASEPRI".into() };
                outputs.push((
                    output,
                    Val::Int(out.havoc_if(differs, input, origin), Type::Int(word)),
                ));
            }
            PriorityAccess::Write(input) => {
                let value = match input.map(|index| &inputs[index]) {
                    Some(value @ Val::Int(_, Type::Int(_))) => {
                        out.scalar(value.clone(), &Type::Int(MASK_TYPE))
                    }
                    _ => out.exprs().constant(MASK_TYPE, MASK_TYPE.max()),
                };
                out.emit(Op::Assign { var: priority, value });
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
