// SPDX-License-Identifier: Apache-2.0
//! The check that an address is a multiple of the alignment of its type.
//!
//! The guard tests the low bits of the address. Those follow from the alignment of the object and from
//! the offset, so the check exposes no object.

use cfa::{BinOp, ExprId, ExprKind, Fault, PointerExpr};
use cpa_core::domain::{Alarms, Cause, Known};
use mem_invariants::Heap;
use mem_numbers::Infeasible;
use mem_values::Flags;
use numeric::Interval;

use crate::facts::Arenas;
use crate::state::{State, Value};

/// The pointer and the alignment in the condition `(uintptr_t)pointer & (alignment - 1)`.
pub(super) fn tested_alignment(heap: &Heap, cond: ExprId) -> Option<(ExprId, i128)> {
    let exprs = &heap.module().exprs;
    let original = |id: ExprId| &exprs.get(heap.tables.unplaced[id.index()]).kind;
    let &ExprKind::Binary(BinOp::BitAnd, address, mask) = original(cond) else { return None };
    let &ExprKind::Pointer(PointerExpr::Expose(pointer)) =
        original(without_placement(heap, address))
    else {
        return None;
    };
    let alignment = exprs.as_const(mask)? + 1;
    (alignment.count_ones() == 1).then_some((pointer, alignment))
}

/// The address of which `id` is the value in any placement of the objects. The passes over the module
/// write that value as `address ^ placement`, for all addresses or under a condition.
fn without_placement(heap: &Heap, id: ExprId) -> ExprId {
    let exprs = &heap.module().exprs;
    let is_placement = |bits| {
        let vars = exprs.vars(bits);
        !vars.is_empty() && vars.iter().all(|var| heap.tables.placements.contains(var))
    };
    match exprs.get(id).kind {
        ExprKind::Binary(BinOp::BitXor, address, bits) if is_placement(bits) => address,
        ExprKind::Ite(_, address, placed) if without_placement(heap, placed) == address => address,
        _ => id,
    }
}

impl State {
    /// Raises an alarm unless `pointer` is a multiple of `alignment`, a power of two.
    pub(super) fn check_alignment(
        &mut self,
        heap: &mut Heap,
        pointer: ExprId,
        alignment: i128,
        alarms: &mut dyn Alarms,
    ) -> Result<(), Infeasible> {
        let pointer = self.evaluate(heap, pointer)?;
        if !self.is_aligned(heap, pointer, alignment) {
            alarms.raise(Fault::MisalignedAccess, Cause::Alignment, Known::Nothing);
        }
        Ok(())
    }

    fn is_aligned(&self, heap: &mut Heap, pointer: Value, alignment: i128) -> bool {
        let Some(object) = pointer.object else {
            return i128::from(self.numbers.range(&pointer.form).mask) % alignment == 0;
        };
        if self.pointer_flags(&pointer).intersects(Flags::UNDEFINED | Flags::WILD) {
            return false;
        }
        let targets = self.targets_at(heap, object, &self.numbers.folded(&pointer.form));
        heap.sets.get(targets).iter().all(|target| {
            let numbers =
                [heap.class(target.class).alignment, target.offsets.stride, target.offsets.phase];
            numbers.iter().all(|number| number % alignment == 0)
        })
    }

    /// Rounds `pointer` down to a multiple of `alignment`, as `p & ~7` does for 8. `None` unless
    /// the result is known to stay in the pointer's object.
    pub(crate) fn aligned_down(
        &mut self,
        heap: &mut Heap,
        pointer: Value,
        alignment: i128,
    ) -> Option<Value> {
        let index = pointer.object?;
        let object = *self.object(index);
        if object.flags.intersects(Flags::NO_OBJECT)
            || !self.starts_within(index, &pointer.form)
            || !self.is_near(heap, &pointer)
        {
            return None;
        }
        if !self.has_class(heap, index, |class| class.alignment < alignment) {
            let offset = object.before.plus(1, &pointer.form)?;
            let rounded = self.rounded_down(offset, alignment)?;
            return Some(self.displaced(pointer, rounded.minus(&offset)?));
        }
        Arenas::aligned_part(self, heap, pointer, alignment).or_else(|| {
            // Wherever the object lies, the pointer moves by less than the alignment.
            self.starts_within(index, &pointer.form.shifted(1 - alignment)).then(|| {
                let distance = self.numbers.any_in(Interval::new(1 - alignment, 0));
                self.displaced(pointer, distance)
            })
        })
    }
}
