// SPDX-License-Identifier: Apache-2.0
//! The exact encoding of expressions as fixed-size bit-vectors.

use cfa::ir::{BinOp, Expr, ExprKind, UnOp};
use smt::{BvBin, BvUn, TermId, Terms};

use super::{Encoder, Inexact};

impl Encoder {
    pub(super) fn bitvector_value(
        &mut self,
        terms: &mut Terms,
        data: &Expr,
    ) -> Result<TermId, Inexact> {
        Ok(match data.kind {
            ExprKind::Unary(op, arg) => {
                let arg = self.value(terms, arg)?;
                let op = match op {
                    UnOp::Neg => BvUn::Neg,
                    UnOp::BitNot => BvUn::Not,
                };
                terms.bv_un(op, arg)
            }
            ExprKind::Binary(BinOp::MulOverflows, left, right) => {
                let (left, right) = (self.value(terms, left)?, self.value(terms, right)?);
                let fits = product_fits(terms, data.ty, left, right);
                let [zero, one] = [0, 1].map(|value| terms.bv(data.ty.bits, value));
                terms.ite(fits, zero, one)
            }
            ExprKind::Binary(op, left, right) => {
                let left = self.value(terms, left)?;
                let right = self.value(terms, right)?;
                terms.bv_bin(operator(op, data.ty.signed), left, right)
            }
            ExprKind::Cast(arg) => {
                let from = self.expr(arg).ty;
                let arg = self.value(terms, arg)?;
                if data.ty.bits < from.bits {
                    terms.extract(data.ty.bits - 1, 0, arg)
                } else if data.ty.bits == from.bits {
                    arg
                } else if from.signed {
                    terms.sext(data.ty.bits, arg)
                } else {
                    terms.zext(data.ty.bits, arg)
                }
            }
            _ => unreachable!("encoded by `Encoder::value`"),
        })
    }
}

/// Builds the formula that `left * right` does not overflow `ty`, by multiplying at twice the
/// width.
fn product_fits(terms: &mut Terms, ty: cfa::IntTy, left: TermId, right: TermId) -> TermId {
    let extend = if ty.signed { Terms::sext } else { Terms::zext };
    let [left, right] = [left, right].map(|factor| extend(terms, 2 * ty.bits, factor));
    let exact = terms.bv_bin(BvBin::Mul, left, right);
    let bias = terms.bv(2 * ty.bits, ty.min().unsigned_abs());
    let biased = terms.bv_bin(BvBin::Add, exact, bias);
    let (high, zero) = (terms.extract(2 * ty.bits - 1, ty.bits, biased), terms.bv(ty.bits, 0));
    terms.eq(high, zero)
}

fn operator(op: BinOp, signed: bool) -> BvBin {
    match (op, signed) {
        (BinOp::Add, _) => BvBin::Add,
        (BinOp::Sub, _) => BvBin::Sub,
        (BinOp::Mul, _) => BvBin::Mul,
        (BinOp::MulOverflows, _) => unreachable!("it has its own encoding"),
        (BinOp::Div, true) => BvBin::Sdiv,
        (BinOp::Div, false) => BvBin::Udiv,
        (BinOp::Rem, true) => BvBin::Srem,
        (BinOp::Rem, false) => BvBin::Urem,
        (BinOp::Shl, _) => BvBin::Shl,
        (BinOp::Shr, true) => BvBin::Ashr,
        (BinOp::Shr, false) => BvBin::Lshr,
        (BinOp::BitAnd, _) => BvBin::And,
        (BinOp::BitOr, _) => BvBin::Or,
        (BinOp::BitXor, _) => BvBin::Xor,
    }
}
