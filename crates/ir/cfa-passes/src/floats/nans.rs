// SPDX-License-Identifier: Apache-2.0
//! Nondeterministic NaN signs and payloads.
//!
//! IEEE 754 (6.2, 6.3) and C11 (F.2.1) leave both unspecified, and processors differ. A program can
//! observe them only through type punning or the sign bit. A backward, flow-insensitive analysis
//! over-approximates the variables and regions whose bits are observed. A NaN result that flows
//! into one of them becomes an arbitrary quiet NaN; operations never yield signalling NaNs.

use cfa::ir::{BinOp, CmpOp, ExprKind, FloatTy, HavocOrigin, IntTy, Op, Region, ShortList};
use cfa::{ExprId, Exprs, Module};
use fixedbitset::FixedBitSet;

use crate::havoc::{Rewrite, rewrite_with_havocs};

/// The variables and regions whose bit patterns may be observed.
struct Observed {
    vars: Vec<bool>,
    regions: Vec<bool>,
    /// For each [`Use`], the expressions whose variables have been processed already.
    visited: [FixedBitSet; 2],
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

/// Gives each NaN that a floating-point operation produces an arbitrary sign and payload, if the
/// program may observe its bits, for example through a union.
pub(crate) fn havoc_observed(module: &mut Module, regions: &[Region]) {
    let results = |id| module.exprs.get(id).kind.is_float();
    if !module.exprs.ids().any(results) {
        return;
    }
    let live = module.reachable_edges();
    let mut observed = Observed {
        vars: vec![false; module.vars.len()],
        regions: vec![false; regions.len()],
        visited: [(); 2].map(|()| FixedBitSet::with_capacity(module.exprs.len())),
    };
    let mut open = Vec::from_iter(live.iter().rev().map(|&at| &module.graph.edges[at].op));
    loop {
        let before = observed.count();
        open.retain(|op| !mark(module, &mut observed, op));
        if observed.count() == before {
            break;
        }
    }
    let is_float = |exprs: &Exprs, id| exprs.get(id).kind.is_float();
    rewrite_with_havocs(module, &live, is_float, |rewrite, op| {
        let uses = uses(rewrite.module, &observed, op);
        for (expr, used) in op.operands_mut().into_iter().zip(uses) {
            *expr = with_nondet_nans(rewrite, *expr, used);
        }
    });
}

/// For each operand of `op`, in order, whether its bit pattern may be observed or only its numeric
/// value matters.
fn uses(module: &Module, observed: &Observed, op: &Op) -> ShortList<Use> {
    match op {
        Op::Assign { var, .. } => ShortList::from([Use::of(observed.vars[var.index()])]),
        Op::Store { region, .. } => {
            ShortList::from([Use::Bits, Use::of(observed.regions[region.index()])])
        }
        Op::Call { callee, .. } => {
            let params = &module.funcs[callee.index()].params;
            params.iter().map(|param| Use::of(observed.vars[param.index()])).collect()
        }
        Op::Object(op) if matches!(**op, cfa::ObjectOp::Check(cfa::Check::Initialised(_))) => {
            ShortList::from([Use::Number])
        }
        _ => ShortList::from_iter(std::iter::repeat_n(Use::Bits, op.operands().len())),
    }
}

/// Adds to `observed` the variables and regions whose bit patterns `op` may expose. Returns `true`
/// if `op` need not be visited again in the fixpoint iteration.
fn mark(module: &Module, observed: &mut Observed, op: &Op) -> bool {
    let mut is_final = true;
    for (expr, used) in op.operands().into_iter().zip(uses(module, observed, op)) {
        mark_vars(module, observed, expr, used);
        is_final &= used == Use::Bits || module.exprs.is_constant(expr);
    }
    match op {
        Op::Load { var, region, .. } => {
            observed.regions[region.index()] |= observed.vars[var.index()];
            is_final &= observed.regions[region.index()];
        }
        Op::Call { callee, result: Some(result), .. } => {
            if let Some(ret) = module.funcs[callee.index()].ret {
                observed.vars[ret.index()] |= observed.vars[result.index()];
                is_final &= observed.vars[ret.index()];
            }
        }
        _ => {}
    }
    is_final
}

fn mark_vars(module: &Module, observed: &mut Observed, id: ExprId, used: Use) {
    if observed.visited[used as usize].contains(id.index()) {
        return;
    }
    let mut todo: ShortList<_> = ShortList::from([(id, used)]);
    while let Some(next) = todo.pop() {
        if observed.visited[next.1 as usize].put(next.0.index()) {
            continue;
        }
        match module.exprs.get(next.0).kind {
            ExprKind::Var(var) => observed.vars[var.index()] |= next.1 == Use::Bits,
            _ => {
                todo.extend(module.exprs.operands(next.0).zip(operand_uses(module, next.0, next.1)))
            }
        }
    }
}

/// Given how the expression `id` is `used`, says for each of its operands whether the bit pattern
/// may be observed or only the numeric value matters.
fn operand_uses(module: &Module, id: ExprId, used: Use) -> ShortList<Use> {
    let expr = module.exprs.get(id);
    match expr.kind {
        ExprKind::Float(..) | ExprKind::FloatCmp(..) => {
            ShortList::from_iter(std::iter::repeat_n(Use::Number, 2))
        }
        ExprKind::FloatFn(..) | ExprKind::FloatToFloat(..) | ExprKind::FloatToInt(..) => {
            ShortList::from([Use::Number])
        }
        ExprKind::Ite(..) => ShortList::from([Use::Bits, used, used]),
        ExprKind::Cast(a) if module.exprs.ty(a).bits == expr.ty.bits => ShortList::from([used]),
        // Changing the sign of a NaN yields a NaN.
        ExprKind::Binary(BinOp::BitXor, _, b) if is_mask(module, b, |sign| sign) => {
            ShortList::from_iter(std::iter::repeat_n(used, 2))
        }
        ExprKind::Binary(BinOp::BitAnd, ..) if is_magnitude(module, id) => {
            ShortList::from_iter(std::iter::repeat_n(used, 2))
        }
        // A classification: the magnitude bits of every NaN exceed those of all other values.
        ExprKind::Cmp(_, a, b) => {
            let number =
                |side, other| is_magnitude(module, side) && is_at_most_infinity(module, other);
            ShortList::from([Use::of(!number(a, b)), Use::of(!number(b, a))])
        }
        _ => {
            ShortList::from_iter(std::iter::repeat_n(Use::Bits, module.exprs.operands(id).count()))
        }
    }
}

/// Whether `id` is an unsigned 32-bit or 64-bit constant equal to `of_sign(s)`, where `s` is the
/// mask of the sign bit at that width.
fn is_mask(module: &Module, id: ExprId, of_sign: impl Fn(i128) -> i128) -> bool {
    match module.exprs.ty(id) {
        IntTy { bits: bits @ (32 | 64), signed: false } => {
            module.exprs.as_const(id) == Some(of_sign(1 << (bits - 1)))
        }
        _ => false,
    }
}

/// Whether an expression clears the sign bit.
fn is_magnitude(module: &Module, id: ExprId) -> bool {
    matches!(module.exprs.get(id).kind, ExprKind::Binary(BinOp::BitAnd, _, b) if is_mask(module, b, |sign| sign - 1))
}

fn is_at_most_infinity(module: &Module, id: ExprId) -> bool {
    let formats = [FloatTy::F32, FloatTy::F64];
    let format = formats.into_iter().find(|format| format.bits() == module.exprs.ty(id));
    format.is_some_and(|format| {
        module.exprs.as_const(id).is_some_and(|value| value <= format.encode(f64::INFINITY))
    })
}

/// Rewrites an expression so that its observed NaN results are nondeterministic.
fn with_nondet_nans(rewrite: &mut Rewrite<'_>, id: ExprId, used: Use) -> ExprId {
    let key = (id, used == Use::Bits);
    if let Some(known) = rewrite.rewritten.get(&key) {
        return *known;
    }
    let operands: Vec<ExprId> = rewrite.module.exprs.operands(id).collect();
    let uses = operand_uses(rewrite.module, id, used);
    let new: Vec<ExprId> = (operands.iter().zip(uses))
        .map(|(operand, used)| with_nondet_nans(rewrite, *operand, used))
        .collect();
    let expr = if new == operands { id } else { rewrite.module.exprs.with_operands(id, &new) };
    let format = match rewrite.module.exprs.get(expr).kind {
        ExprKind::Float(_, format, ..) | ExprKind::FloatFn(_, format, _) => Some(format),
        ExprKind::FloatToFloat(from, _) => Some(from.other()),
        _ => None,
    };
    let expr = match format {
        Some(format) if used == Use::Bits => {
            let ty = format.bits();
            let any = rewrite.arbitrary("nan", ty, HavocOrigin::NanBits);
            let quiet = rewrite.module.exprs.constant(ty, format.encode(f64::NAN));
            let bits = rewrite.module.exprs.binary(BinOp::BitOr, any, quiet);
            let is_number = rewrite.module.exprs.float_cmp(CmpOp::Eq, format, expr, expr);
            rewrite.module.exprs.ite(is_number, expr, bits)
        }
        _ => expr,
    };
    rewrite.rewritten.insert(key, expr);
    expr
}
