// SPDX-License-Identifier: Apache-2.0
//! Nondeterministic NaN signs and payloads.
//!
//! IEEE 754 (6.2, 6.3) and C11 (F.2.1) leave both unspecified, and processors differ. A program can
//! observe them only through type punning or the sign bit. A backward, flow-insensitive analysis
//! over-approximates the variables and regions whose bits are observed. A NaN result that flows
//! into one of them becomes an arbitrary quiet NaN; operations never yield signalling NaNs.

use cfa::ids::{ExprId, FuncId, NodeId};
use cfa::ir::{BinOp, CmpOp, ExprKind, FloatTy, HavocOrigin, IntTy, Op, Region};
use rustc_hash::FxHashSet;

use super::Lower;
use super::havoc::Arbitrary;
use c_libc::{infinity, quiet_nan};

/// The variables and regions whose bit patterns may be observed.
struct Observed {
    vars: Vec<bool>,
    regions: Vec<bool>,
}

impl Observed {
    fn count(&self) -> usize {
        self.vars.iter().chain(&self.regions).filter(|observed| **observed).count()
    }
}

/// How an operation uses a value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Use {
    /// Numerically: all NaNs are equivalent.
    Number,
    /// The bit pattern may be observed.
    Bits,
}

impl Use {
    fn of(bits: bool) -> Self {
        if bits { Use::Bits } else { Use::Number }
    }
}

impl Lower<'_> {
    /// Makes NaN results nondeterministic where their bits may be observed.
    pub(super) fn havoc_observed_nans(&mut self, regions: &[Region], start: NodeId, main: FuncId) {
        let results = |id| self.exprs.get(id).kind.is_float();
        if !self.exprs.ids().any(results) {
            return;
        }
        let live = self.live(start, main);
        let mut observed =
            Observed { vars: vec![false; self.vars.len()], regions: vec![false; regions.len()] };
        loop {
            let before = observed.count();
            for (edge, _) in self.graph.edges.iter().zip(&live).filter(|(_, live)| **live) {
                self.mark(&mut observed, &edge.op);
            }
            if observed.count() == before {
                break;
            }
        }
        self.rewrite_with_havocs(&live, |lower, arbitrary, op| {
            let uses = lower.uses(&observed, op);
            for (expr, used) in op.operands_mut().into_iter().zip(uses) {
                *expr = lower.with_nondet_nans(arbitrary, *expr, used);
            }
        });
    }

    /// How the operands of an operation are used, in their order.
    fn uses(&self, observed: &Observed, op: &Op) -> Vec<Use> {
        match op {
            Op::Assign { var, .. } => vec![Use::of(observed.vars[var.index()])],
            Op::Store { region, .. } => vec![Use::Bits, Use::of(observed.regions[region.index()])],
            Op::Call { callee, .. } => {
                let params = &self.funcs[callee.index()].params;
                params.iter().map(|param| Use::of(observed.vars[param.index()])).collect()
            }
            _ => vec![Use::Bits; op.operands().len()],
        }
    }

    fn mark(&self, observed: &mut Observed, op: &Op) {
        for (expr, used) in op.operands().into_iter().zip(self.uses(observed, op)) {
            self.mark_vars(observed, expr, used);
        }
        match op {
            Op::Load { var, region, .. } => {
                observed.regions[region.index()] |= observed.vars[var.index()]
            }
            Op::Call { callee, result: Some(result), .. } => {
                if let Some(ret) = self.funcs[callee.index()].ret {
                    observed.vars[ret.index()] |= observed.vars[result.index()];
                }
            }
            _ => {}
        }
    }

    fn mark_vars(&self, observed: &mut Observed, id: ExprId, used: Use) {
        let mut todo = vec![(id, used)];
        let mut done = FxHashSet::default();
        while let Some(next) = todo.pop() {
            if !done.insert((next.0, next.1 == Use::Bits)) {
                continue;
            }
            match self.exprs.get(next.0).kind {
                ExprKind::Var(var) => observed.vars[var.index()] |= next.1 == Use::Bits,
                _ => {
                    todo.extend(self.exprs.operands(next.0).zip(self.operand_uses(next.0, next.1)))
                }
            }
        }
    }

    /// Propagates the use of an expression to its operands, in order.
    fn operand_uses(&self, id: ExprId, used: Use) -> Vec<Use> {
        let expr = self.exprs.get(id);
        match expr.kind {
            ExprKind::Float(..) | ExprKind::FloatCmp(..) => vec![Use::Number; 2],
            ExprKind::FloatFn(..) | ExprKind::FloatToFloat(..) | ExprKind::FloatToInt(..) => {
                vec![Use::Number]
            }
            ExprKind::Ite(..) => vec![Use::Bits, used, used],
            ExprKind::Cast(a) if self.exprs.ty(a).bits == expr.ty.bits => vec![used],
            // Changing the sign of a NaN yields a NaN.
            ExprKind::Binary(BinOp::BitXor, _, b) if self.is_mask(b, |sign| sign) => vec![used; 2],
            ExprKind::Binary(BinOp::BitAnd, ..) if self.is_magnitude(id) => vec![used; 2],
            // A classification: the magnitude bits of every NaN exceed those of all other values.
            ExprKind::Cmp(_, a, b) => {
                let number =
                    |side, other| self.is_magnitude(side) && self.is_at_most_infinity(other);
                vec![Use::of(!number(a, b)), Use::of(!number(b, a))]
            }
            _ => vec![Use::Bits; self.exprs.operands(id).count()],
        }
    }

    /// Whether `id` is the constant that `of_sign` derives from the sign bit of its width.
    fn is_mask(&self, id: ExprId, of_sign: impl Fn(i128) -> i128) -> bool {
        match self.exprs.ty(id) {
            IntTy { bits: bits @ (32 | 64), signed: false } => {
                self.exprs.as_const(id) == Some(of_sign(1 << (bits - 1)))
            }
            _ => false,
        }
    }

    /// Whether an expression clears the sign bit.
    fn is_magnitude(&self, id: ExprId) -> bool {
        matches!(self.exprs.get(id).kind, ExprKind::Binary(BinOp::BitAnd, _, b) if self.is_mask(b, |sign| sign - 1))
    }

    fn is_at_most_infinity(&self, id: ExprId) -> bool {
        let formats = [FloatTy::F32, FloatTy::F64];
        let format = formats.into_iter().find(|format| format.bits() == self.exprs.ty(id));
        format.is_some_and(|format| {
            self.exprs.as_const(id).is_some_and(|value| value <= infinity(format))
        })
    }

    /// Rewrites an expression so that its observed NaN results are nondeterministic.
    fn with_nondet_nans(&mut self, arbitrary: &mut Arbitrary, id: ExprId, used: Use) -> ExprId {
        let key = (id, used == Use::Bits);
        if let Some(known) = arbitrary.rewritten.get(&key) {
            return *known;
        }
        let operands: Vec<ExprId> = self.exprs.operands(id).collect();
        let uses = self.operand_uses(id, used);
        let new: Vec<ExprId> = (operands.iter().zip(uses))
            .map(|(operand, used)| self.with_nondet_nans(arbitrary, *operand, used))
            .collect();
        let expr = if new == operands { id } else { self.exprs.with_operands(id, &new) };
        let format = match self.exprs.get(expr).kind {
            ExprKind::Float(_, format, ..) | ExprKind::FloatFn(_, format, _) => Some(format),
            ExprKind::FloatToFloat(from, _) => Some(from.other()),
            _ => None,
        };
        let expr = match format {
            Some(format) if used == Use::Bits => {
                let ty = format.bits();
                let any = self.arbitrary_value(arbitrary, "__nan", ty, HavocOrigin::NanBits);
                let quiet = self.exprs.constant(ty, quiet_nan(format));
                let bits = self.exprs.binary(BinOp::BitOr, any, quiet);
                let is_number = self.exprs.float_cmp(CmpOp::Eq, format, expr, expr);
                self.exprs.ite(is_number, expr, bits)
            }
            _ => expr,
        };
        arbitrary.rewritten.insert(key, expr);
        expr
    }
}
