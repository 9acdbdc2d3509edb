// SPDX-License-Identifier: Apache-2.0
//! IEEE 754 operations on bit patterns. The encoding is exact, except that NaN results are
//! canonical, as in the interpreter.

use cfa::ir::{CmpOp, Expr, ExprKind, FloatFn, FloatOp};
use smt::{FpBin, FpCmp, FpUn, Rounding, TermId, Terms};

use super::{Encoder, Inexact};

impl Encoder {
    /// Encodes a floating-point operation or conversion, other than a comparison, as a bit-vector
    /// term.
    pub(super) fn float_value(
        &mut self,
        terms: &mut Terms,
        data: &Expr,
    ) -> Result<TermId, Inexact> {
        Ok(match data.kind {
            ExprKind::Float(op, _, left, right) => {
                let (left, right) = (self.value(terms, left)?, self.value(terms, right)?);
                let op = match op {
                    FloatOp::Add => FpBin::Add,
                    FloatOp::Sub => FpBin::Sub,
                    FloatOp::Mul => FpBin::Mul,
                    FloatOp::Div => FpBin::Div,
                };
                terms.fp_bin(op, left, right)
            }
            ExprKind::FloatFn(function, _, arg) => {
                let arg = self.value(terms, arg)?;
                terms.fp_un(
                    match function {
                        FloatFn::Sqrt => FpUn::Sqrt,
                        FloatFn::Floor => FpUn::Round(Rounding::Down),
                        FloatFn::Ceil => FpUn::Round(Rounding::Up),
                        FloatFn::Trunc => FpUn::Round(Rounding::TowardZero),
                        FloatFn::Round => FpUn::Round(Rounding::NearestAway),
                        FloatFn::RoundEven => FpUn::Round(Rounding::NearestEven),
                    },
                    arg,
                )
            }
            ExprKind::FloatFromInt(to, arg) => {
                let signed = self.expr(arg).ty.signed;
                let arg = self.value(terms, arg)?;
                terms.fp_un(FpUn::FromInt { signed, bits: to.bits().bits }, arg)
            }
            ExprKind::FloatToInt(_, arg) => {
                let arg = self.value(terms, arg)?;
                terms.fp_un(FpUn::ToInt { signed: data.ty.signed, bits: data.ty.bits }, arg)
            }
            ExprKind::FloatToFloat(from, arg) => {
                let arg = self.value(terms, arg)?;
                terms.fp_un(FpUn::ToFloat { bits: from.other().bits().bits }, arg)
            }
            _ => unreachable!("encoded by `Encoder::value`"),
        })
    }
}

/// An IEEE 754 comparison of two bit patterns.
pub(super) fn compare(terms: &mut Terms, op: CmpOp, left: TermId, right: TermId) -> TermId {
    match op {
        CmpOp::Eq => terms.fp_cmp(FpCmp::Eq, left, right),
        CmpOp::Ne => {
            let equal = terms.fp_cmp(FpCmp::Eq, left, right);
            terms.not(equal)
        }
        CmpOp::Lt => terms.fp_cmp(FpCmp::Lt, left, right),
        CmpOp::Le => terms.fp_cmp(FpCmp::Le, left, right),
    }
}
