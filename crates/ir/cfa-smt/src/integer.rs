// SPDX-License-Identifier: Apache-2.0
//! The encoding in linear integer arithmetic with explicit wrap-around.
//!
//! Interval arithmetic bounds each subexpression, so most additions need no reduction modulo 2^bits
//! or a single case split. Nonlinear and general bitwise operations are [`Inexact`].

use cfa::ExprId;
use cfa::ir::{BinOp, Expr, ExprKind, IntTy, UnOp};
use numeric::Interval;
use smt::{TermId, Terms};

use super::{Encoder, Inexact};

/// A term and an interval that contains its value.
#[derive(Clone, Copy)]
struct BoundedTerm {
    term: TermId,
    bounds: Interval,
}

impl Encoder {
    /// Encodes the unary operation, binary operation or cast `expr` in linear integer arithmetic,
    /// with explicit wrap-around. Fails for an operation that is not linear.
    pub(super) fn integer_value(
        &mut self,
        terms: &mut Terms,
        expr: ExprId,
    ) -> Result<TermId, Inexact> {
        let Expr { kind, ty } = self.expr(expr);
        let result = match kind {
            ExprKind::Unary(op, arg) => {
                let arg = self.bounded(terms, arg)?;
                let negated = scale(terms, -1, arg);
                match op {
                    UnOp::Neg => negated,
                    // ~x is -x - 1 for signed and 2^bits - 1 - x for unsigned numbers.
                    UnOp::BitNot => shift(terms, negated, if ty.signed { -1 } else { ty.max() }),
                }
            }
            ExprKind::Binary(op, left, right) => {
                let (left, right) = (self.bounded(terms, left)?, self.bounded(terms, right)?);
                binary(terms, op, left, right, ty)?
            }
            ExprKind::Cast(arg) => self.bounded(terms, arg)?,
            _ => unreachable!("encoded by `Encoder::value`"),
        };
        let result = wrap(terms, result, ty);
        self.intervals.insert(expr, result.bounds);
        Ok(result.term)
    }

    fn bounded(&mut self, terms: &mut Terms, expr: ExprId) -> Result<BoundedTerm, Inexact> {
        Ok(BoundedTerm { term: self.value(terms, expr)?, bounds: self.interval(expr) })
    }

    /// Bounds the value of an expression that has been encoded.
    fn interval(&mut self, expr: ExprId) -> Interval {
        if let Some(&known) = self.intervals.get(&expr) {
            return known;
        }
        let data = self.expr(expr);
        let bounds = match data.kind {
            ExprKind::Const(value) => Interval::constant(value),
            ExprKind::Cmp(..) | ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) => {
                Interval::BOOL
            }
            ExprKind::Ite(_, then, other) => self.interval(then).join(self.interval(other)),
            _ => Interval::of_type(data.ty),
        };
        self.intervals.insert(expr, bounds);
        bounds
    }
}

/// Encodes `left op right` in linear integer arithmetic, before wrapping: the term is congruent to
/// the result modulo 2^bits of `ty`. Fails for nonlinear and general bitwise operations.
fn binary(
    terms: &mut Terms,
    op: BinOp,
    left: BoundedTerm,
    right: BoundedTerm,
    ty: IntTy,
) -> Result<BoundedTerm, Inexact> {
    let inexact = |operator| Err(Inexact { operator });
    let is_shift = |amount| (0..i128::from(ty.bits)).contains(&amount);
    let are_bits = left.bounds.join(right.bounds).leq(Interval::BOOL);
    let Interval { low, high } = left.bounds;
    Ok(match (op, left.bounds.as_constant(), right.bounds.as_constant()) {
        (BinOp::Add, ..) => add(terms, left, right),
        (BinOp::Sub, ..) => {
            let negated = scale(terms, -1, right);
            add(terms, left, negated)
        }
        (BinOp::Mul, Some(factor), _) => product(terms, factor, right, ty),
        (BinOp::Mul, _, Some(factor)) => product(terms, factor, left, ty),
        (BinOp::Mul | BinOp::MulOverflows, ..) => return inexact("a product of variables"),
        (BinOp::Div, _, Some(by)) if by != 0 => {
            let term = truncated(terms, Terms::int_div, left, by.abs());
            let quotient =
                BoundedTerm { term, bounds: Interval::new(low / by.abs(), high / by.abs()) };
            if by < 0 { scale(terms, -1, quotient) } else { quotient }
        }
        (BinOp::Div, ..) => return inexact("division by a variable"),
        (BinOp::Rem, _, Some(by)) if by != 0 && low >= 0 => modulo(terms, left, by.abs()),
        (BinOp::Rem, _, Some(by)) if by != 0 => BoundedTerm {
            term: truncated(terms, Terms::int_mod, left, by.abs()),
            bounds: Interval::new(1 - by.abs(), if high > 0 { by.abs() - 1 } else { 0 }),
        },
        (BinOp::Rem, ..) => return inexact("remainder by a variable"),
        (BinOp::Shl, _, Some(by)) if is_shift(by) => product(terms, 1 << by, left, ty),
        (BinOp::Shr, _, Some(by)) if is_shift(by) => BoundedTerm {
            term: terms.int_div(left.term, 1 << by),
            bounds: Interval::new(low >> by, high >> by),
        },
        (BinOp::Shl | BinOp::Shr, ..) => return inexact("a shift by a variable"),
        (BinOp::BitAnd, _, Some(mask)) if is_low_mask(mask) => modulo(terms, left, mask + 1),
        (BinOp::BitAnd, Some(mask), _) if is_low_mask(mask) => modulo(terms, right, mask + 1),
        (BinOp::BitAnd | BinOp::BitOr | BinOp::BitXor, ..) if are_bits => {
            bits(terms, op, left, right)
        }
        (BinOp::BitAnd, ..) => return inexact("bitwise and"),
        (BinOp::BitOr, ..) => return inexact("bitwise or"),
        (BinOp::BitXor, ..) => return inexact("bitwise exclusive or"),
    })
}

/// Whether `mask` is 2^k - 1 for some k.
fn is_low_mask(mask: i128) -> bool {
    mask >= 0 && mask & (mask + 1) == 0
}

/// Bit operations on operands that are 0 or 1.
fn bits(terms: &mut Terms, op: BinOp, left: BoundedTerm, right: BoundedTerm) -> BoundedTerm {
    let (one, zero) = (terms.int(1), terms.int(0));
    let a = terms.eq(left.term, one);
    let b = terms.eq(right.term, one);
    let truth = match op {
        BinOp::BitAnd => terms.and(a, b),
        BinOp::BitOr => terms.or(a, b),
        _ => {
            let same = terms.iff(a, b);
            terms.not(same)
        }
    };
    BoundedTerm { term: terms.ite(truth, one, zero), bounds: Interval::BOOL }
}

fn add(terms: &mut Terms, left: BoundedTerm, right: BoundedTerm) -> BoundedTerm {
    BoundedTerm { term: terms.int_add(left.term, right.term), bounds: left.bounds + right.bounds }
}

fn scale(terms: &mut Terms, factor: i128, value: BoundedTerm) -> BoundedTerm {
    let bounds = value.bounds * Interval::constant(factor);
    BoundedTerm { term: terms.int_mul_const(factor, value.term), bounds }
}

fn shift(terms: &mut Terms, value: BoundedTerm, offset: i128) -> BoundedTerm {
    let offset = BoundedTerm { term: terms.int(offset), bounds: Interval::constant(offset) };
    add(terms, value, offset)
}

/// Multiplies by the signed representative of `factor` modulo 2^bits, so the bounds fit `i128`.
fn product(terms: &mut Terms, factor: i128, value: BoundedTerm, ty: IntTy) -> BoundedTerm {
    scale(terms, IntTy { bits: ty.bits, signed: true }.wrap(factor), value)
}

fn modulo(terms: &mut Terms, value: BoundedTerm, modulus: i128) -> BoundedTerm {
    let bounds = Interval::new(0, modulus - 1);
    if value.bounds.leq(bounds) {
        return value;
    }
    BoundedTerm { term: terms.int_mod(value.term, modulus), bounds }
}

/// C's truncating quotient or remainder by a positive divisor, from its Euclidean counterpart.
fn truncated(
    terms: &mut Terms,
    euclidean: fn(&mut Terms, TermId, i128) -> TermId,
    value: BoundedTerm,
    divisor: i128,
) -> TermId {
    let positive = euclidean(terms, value.term, divisor);
    if value.bounds.low >= 0 {
        return positive;
    }
    let negated = terms.int_mul_const(-1, value.term);
    let negative = euclidean(terms, negated, divisor);
    let negative = terms.int_mul_const(-1, negative);
    let zero = terms.int(0);
    let non_negative = terms.int_le(zero, value.term);
    terms.ite(non_negative, positive, negative)
}

/// The value of type `ty` that is congruent to `value` modulo 2^bits.
fn wrap(terms: &mut Terms, value: BoundedTerm, ty: IntTy) -> BoundedTerm {
    if value.bounds.fits(ty) {
        return value;
    }
    let modulus = 1i128 << ty.bits;
    let (min, max) = (ty.min(), ty.max());
    if value.bounds.low < min - modulus || value.bounds.high > max + modulus {
        let offset = shift(terms, value, -min);
        let residue = modulo(terms, offset, modulus);
        return shift(terms, residue, min);
    }
    let mut term = value.term;
    if value.bounds.high > max {
        let lowered = shift(terms, value, -modulus).term;
        let bound = terms.int(max);
        let fits = terms.int_le(value.term, bound);
        term = terms.ite(fits, term, lowered);
    }
    if value.bounds.low < min {
        let raised = shift(terms, value, modulus).term;
        let bound = terms.int(min);
        let fits = terms.int_le(bound, value.term);
        term = terms.ite(fits, term, raised);
    }
    BoundedTerm { term, bounds: Interval::of_type(ty) }
}
