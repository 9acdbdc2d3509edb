// SPDX-License-Identifier: Apache-2.0
//! Export of abstract states as conditions on program variables.

use cfa::{BinOp, CmpOp, ExprId, Exprs, FuncId, IntTy, Scope};
use itertools::Itertools;
use mem_invariants::Heap;
use numeric::Interval;

use super::ratio;
use crate::state::{State, Value};

/// The maximum number of variables whose pairwise relations are exported as invariants.
const MAX_RELATED: usize = 8;

/// The type in which exported relations are computed, wide enough that a small linear combination
/// of 32-bit variables cannot overflow.
const WIDE: IntTy = IntTy { bits: 64, signed: true };

impl State {
    /// The bounds of the source variables of a function, and the relations between pairs of them.
    pub(crate) fn conditions(&self, heap: &Heap, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId> {
        let view = self.view(heap);
        let (module, mut facts, mut related) = (heap.module(), Vec::new(), Vec::new());
        for &(var, Value { object, form: ref value, .. }) in view.frame() {
            let (data, range) = (&module.vars[var.index()], view.numbers.bounds(value));
            let is_visible = !data.temporary
                && !data.truth
                && [Scope::Global, Scope::Local(func)].contains(&data.scope);
            if is_visible && data.float.is_none() && object.is_none() && range.fits(data.ty) {
                let var = exprs.var(var, data.ty);
                facts.extend(within(exprs, var, range, Interval::of_type(data.ty)));
                if data.ty.bits <= 32 && range.low < range.high && related.len() < MAX_RELATED {
                    related.push((exprs.cast(var, WIDE), value, range));
                }
            }
        }
        for pair in related.iter().permutations(2) {
            let (&(x, a, of_x), &(y, b, of_y)) = (pair[0], pair[1]);
            let ratio = ratio(a, b);
            let factor = if ratio == 0 { 1 } else { ratio };
            // Each pair with a unit factor is taken in one order only.
            if factor.abs() >= 1 << 16 || (x >= y && factor.abs() == 1) {
                continue;
            }
            let Some(form) = a.plus(-factor, b) else { continue };
            let scale = exprs.constant(WIDE, factor.abs());
            let scaled = exprs.binary(BinOp::Mul, scale, y);
            let sum = exprs.binary(if factor < 0 { BinOp::Add } else { BinOp::Sub }, x, scaled);
            facts.extend(within(
                exprs,
                sum,
                view.numbers.bounds(&form),
                of_x - of_y * Interval::constant(factor),
            ));
        }
        facts
    }
}

/// The conditions that confine a value to `range`, given that it lies in `known`.
fn within(exprs: &mut Exprs, value: ExprId, range: Interval, known: Interval) -> Vec<ExprId> {
    let [low, high] = [range.low.max(known.low), range.high.min(known.high)]
        .map(|bound| exprs.constant(exprs.ty(value), bound));
    if low == high {
        return vec![exprs.cmp(CmpOp::Eq, value, low)];
    }
    let sides = [(range.low > known.low, low, value), (range.high < known.high, value, high)];
    sides
        .into_iter()
        .filter(|side| side.0)
        .map(|(_, left, right)| exprs.cmp(CmpOp::Le, left, right))
        .collect()
}
