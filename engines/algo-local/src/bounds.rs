// SPDX-License-Identifier: Apache-2.0
//! The invariants of abstract interpretation as assumptions.

use algo_absint::{Bounds, Point, Quantity, Term};
use cfa::{BinOp, CmpOp, ExprId, IntTy};
use numeric::Interval;

use crate::abstraction::{Builder, Instance};
use crate::values::Value;

impl Builder<'_> {
    pub(crate) fn assume_bounds(&mut self, instance: Instance, point: Point) {
        let Some(bounds) = self.bounds.get(&point) else { return };
        for pair in &bounds.aliases {
            if let [Value::Pointer(a), Value::Pointer(b)] =
                pair.map(|var| self.place(instance, var))
            {
                for (ours, theirs) in [(a.start, b.start), (a.size, b.size)] {
                    let [ours, theirs] = [ours, theirs].map(|var| self.exprs.var(var, self.word));
                    let is_equal = self.exprs.cmp(CmpOp::Eq, ours, theirs);
                    self.assume(is_equal);
                }
            }
        }
        for (&quantity, range) in &bounds.ranges {
            if let Quantity::Offset(var) = quantity
                && let Value::Pointer(pointer) = self.place(instance, var)
            {
                let start = self.exprs.var(pointer.start, self.word);
                self.assume(start);
            }
            if let Some(value) = self.quantity(instance, quantity) {
                let is_outside = self.exprs.outside(value, range.low, range.high);
                let is_inside = self.exprs.not(is_outside);
                self.assume(is_inside);
            }
        }
        for (&terms, &most) in &bounds.differences {
            if let Some(holds) = self.difference(instance, bounds, terms, most) {
                self.assume(holds);
            }
        }
    }

    fn quantity(&mut self, instance: Instance, quantity: Quantity) -> Option<ExprId> {
        let (Quantity::Value(var) | Quantity::Offset(var) | Quantity::Room(var)) = quantity;
        let place = self.place(instance, var);
        let bytes = match (quantity, self.read(place)) {
            (Quantity::Value(_), Value::Number(number)) => return Some(number),
            (Quantity::Offset(_), Value::Pointer(pointer)) => pointer.offset,
            (Quantity::Room(_), Value::Pointer(pointer)) => {
                self.exprs.binary(BinOp::Sub, pointer.size, pointer.offset)
            }
            _ => return None,
        };
        Some(self.exprs.cast(bytes, IntTy { signed: true, ..self.word }))
    }

    /// `left - right <= most` over the integers, if one machine type holds both terms.
    fn difference(
        &mut self,
        instance: Instance,
        bounds: &Bounds,
        terms: [Term; 2],
        most: i128,
    ) -> Option<ExprId> {
        let ranges = terms.map(|(factor, it)| bounds.ranges[&it] * Interval::constant(factor));
        let types = [32, 64]
            .into_iter()
            .flat_map(|bits| [false, true].map(|signed| IntTy { bits, signed }));
        let ty = { types }
            .find(|&ty| ranges.iter().all(|range| range.fits(ty)) && most.abs() <= ty.max())?;
        let [left, right] = terms.map(|(factor, quantity)| {
            let value = self.quantity(instance, quantity)?;
            let (value, factor) = (self.exprs.cast(value, ty), self.exprs.constant(ty, factor));
            Some(self.exprs.binary(BinOp::Mul, value, factor))
        });
        let (left, right, unsigned) = (left?, right?, IntTy { signed: false, ..ty });
        let is_at_most = self.exprs.cmp(CmpOp::Le, left, right);
        let gap = self.exprs.constant(unsigned, most.abs());
        let [left, right] = [left, right].map(|term| self.exprs.cast(term, unsigned));
        Some(match most {
            0 => is_at_most,
            1.. => {
                let excess = self.exprs.binary(BinOp::Sub, left, right);
                let is_near = self.exprs.cmp(CmpOp::Le, excess, gap);
                self.exprs.or(is_at_most, is_near)
            }
            _ => {
                let slack = self.exprs.binary(BinOp::Sub, right, left);
                let is_far = self.exprs.cmp(CmpOp::Le, gap, slack);
                self.exprs.and(is_at_most, is_far)
            }
        })
    }
}
