// SPDX-License-Identifier: Apache-2.0
//! Translation of terms back to program expressions, for exporting invariants.
//!
//! Atoms are translated exactly or not at all: memory reads, non-standard widths and integers
//! beyond 64 bits have no expression. Formulas with such atoms are weakened.

use cfa::{BinOp, CmpOp, ExprId, Exprs, FloatOp, FloatTy, IntTy, UnOp};
use numeric::Interval;
use rustc_hash::FxHashMap;
use smt::term::{BvBin, BvCmp, BvUn, FpBin, FpCmp, Term};
use smt::{TermId, Terms};

use crate::Encoder;

const LONG: IntTy = IntTy { bits: 64, signed: true };
/// The limit on subformulas visited per formula.
const MAX_PARTS: usize = 400;

/// Translates SMT terms back into program expressions, so that invariants can be exported.
pub struct Decoder<'a> {
    terms: &'a Terms,
    encoder: &'a Encoder,
    exprs: &'a mut Exprs,
    exact: FxHashMap<TermId, Option<ExprId>>,
    parts: usize,
}

/// An integer as a 64-bit expression, with bounds.
#[derive(Clone, Copy)]
struct BoundedExpr {
    expr: ExprId,
    bounds: Interval,
}

fn unsigned(bits: u32) -> Option<IntTy> {
    matches!(bits, 8 | 16 | 32 | 64).then_some(IntTy { bits, signed: false })
}

fn signed(bits: u32) -> IntTy {
    IntTy { bits, signed: true }
}

impl<'a> Decoder<'a> {
    /// Creates a decoder for terms over the symbols of `encoder` that adds expressions to `exprs`.
    pub fn new(terms: &'a Terms, encoder: &'a Encoder, exprs: &'a mut Exprs) -> Self {
        Self { terms, encoder, exprs, exact: FxHashMap::default(), parts: 0 }
    }

    /// Expressions implied by `formula`; their conjunction may be strictly weaker.
    pub fn conjuncts(&mut self, formula: TermId) -> Vec<ExprId> {
        self.parts = 0;
        let mut found = Vec::new();
        self.split(formula, true, &mut found);
        found
    }

    /// Adds to `found` expressions that follow from `formula`, or from its negation if `positive`
    /// is false. Conjunctions are split into their parts.
    fn split(&mut self, formula: TermId, positive: bool, found: &mut Vec<ExprId>) {
        let terms = self.terms;
        self.parts += 1;
        match (terms.get(formula), positive) {
            (Term::Not(inner), _) => self.split(*inner, !positive, found),
            (Term::And(parts), true) | (Term::Or(parts), false) => {
                parts.iter().for_each(|&part| self.split(part, positive, found));
            }
            _ => found.extend(self.weakened(formula, positive)),
        }
    }

    /// An expression that follows from `formula`, or from its negation if `positive` is false.
    /// Untranslatable parts are dropped; `None` stands for true.
    fn weakened(&mut self, formula: TermId, positive: bool) -> Option<ExprId> {
        let terms = self.terms;
        self.parts += 1;
        if self.parts > MAX_PARTS {
            return None;
        }
        match (terms.get(formula), positive) {
            (Term::Not(inner), _) => self.weakened(*inner, !positive),
            (Term::And(parts), true) | (Term::Or(parts), false) => {
                let parts: Vec<ExprId> =
                    parts.iter().filter_map(|&part| self.weakened(part, positive)).collect();
                parts.into_iter().reduce(|all, part| self.exprs.and(all, part))
            }
            (Term::Or(parts), true) | (Term::And(parts), false) => {
                let parts: Option<Vec<ExprId>> =
                    parts.iter().map(|&part| self.weakened(part, positive)).collect();
                parts?.into_iter().reduce(|any, part| self.exprs.or(any, part))
            }
            (Term::Ite(cond, yes, no), _) => {
                let yes = self.weakened(*yes, positive);
                let no = self.weakened(*no, positive);
                match (self.truth(*cond), yes, no) {
                    (Some(cond), Some(yes), Some(no)) => Some(self.exprs.ite(cond, yes, no)),
                    (None, Some(yes), Some(no)) => Some(self.exprs.or(yes, no)),
                    // One branch was weakened to true.
                    (Some(cond), None, Some(no)) => Some(self.exprs.or(cond, no)),
                    (Some(cond), Some(yes), None) => {
                        let not = self.exprs.not(cond);
                        Some(self.exprs.or(not, yes))
                    }
                    (_, None, None) | (None, _, _) => None,
                }
            }
            _ => {
                let exact = self.truth(formula)?;
                Some(if positive { exact } else { self.exprs.not(exact) })
            }
        }
    }

    /// Translates a formula exactly to an `int` expression with value 0 or 1.
    fn truth(&mut self, formula: TermId) -> Option<ExprId> {
        if let Some(&known) = self.exact.get(&formula) {
            return known;
        }
        let found = self.new_truth(formula);
        self.exact.insert(formula, found);
        found
    }

    fn new_truth(&mut self, formula: TermId) -> Option<ExprId> {
        let terms = self.terms;
        match terms.get(formula) {
            Term::True => Some(self.exprs.truth_const(true)),
            Term::False => Some(self.exprs.truth_const(false)),
            Term::Not(inner) => {
                let inner = self.truth(*inner)?;
                Some(self.exprs.not(inner))
            }
            Term::And(parts) => {
                let parts: Option<Vec<ExprId>> =
                    parts.iter().map(|&part| self.truth(part)).collect();
                parts?.into_iter().reduce(|all, part| self.exprs.and(all, part))
            }
            Term::Or(parts) => {
                let parts: Option<Vec<ExprId>> =
                    parts.iter().map(|&part| self.truth(part)).collect();
                parts?.into_iter().reduce(|any, part| self.exprs.or(any, part))
            }
            Term::Ite(cond, yes, no) => {
                let (cond, yes, no) = (self.truth(*cond)?, self.truth(*yes)?, self.truth(*no)?);
                Some(self.exprs.ite(cond, yes, no))
            }
            Term::Eq(left, right) => match terms.sort(*left) {
                smt::Sort::Bool => {
                    let (left, right) = (self.truth(*left)?, self.truth(*right)?);
                    Some(self.exprs.cmp(CmpOp::Eq, left, right))
                }
                smt::Sort::Bv(_) => {
                    let (left, right) = (self.bits(*left)?, self.bits(*right)?);
                    Some(self.compare(CmpOp::Eq, left, right))
                }
                smt::Sort::Int => {
                    let (left, right) = (self.number(*left)?, self.number(*right)?);
                    Some(self.exprs.cmp(CmpOp::Eq, left.expr, right.expr))
                }
                _ => None,
            },
            Term::BvCmp(op, left, right) => {
                let (left, right) = (self.bits(*left)?, self.bits(*right)?);
                let (op, is_signed) = match op {
                    BvCmp::Ult => (CmpOp::Lt, false),
                    BvCmp::Ule => (CmpOp::Le, false),
                    BvCmp::Slt => (CmpOp::Lt, true),
                    BvCmp::Sle => (CmpOp::Le, true),
                };
                if !is_signed {
                    return Some(self.exprs.cmp(op, left, right));
                }
                let ty = signed(self.exprs.ty(left).bits);
                let (left, right) = (self.exprs.cast(left, ty), self.exprs.cast(right, ty));
                Some(self.exprs.cmp(op, left, right))
            }
            Term::FpCmp(op, left, right) => {
                let format = self.format(*left)?;
                let (left, right) = (self.bits(*left)?, self.bits(*right)?);
                let op = match op {
                    FpCmp::Eq => CmpOp::Eq,
                    FpCmp::Lt => CmpOp::Lt,
                    FpCmp::Le => CmpOp::Le,
                };
                Some(self.exprs.float_cmp(op, format, left, right))
            }
            Term::IntLe(left, right) => {
                let (left, right) = (self.number(*left)?, self.number(*right)?);
                Some(self.exprs.cmp(CmpOp::Le, left.expr, right.expr))
            }
            _ => None,
        }
    }

    /// Builds the equality test `left op right` of two decoded bit vectors. If both are constants
    /// or casts of signed values, they are compared as signed, which removes the casts.
    fn compare(&mut self, op: CmpOp, left: ExprId, right: ExprId) -> ExprId {
        let ty = signed(self.exprs.ty(left).bits);
        let is_signed = |exprs: &Exprs, id| match exprs.get(id).kind {
            cfa::ExprKind::Cast(inner) => exprs.ty(inner) == ty,
            cfa::ExprKind::Const(_) => true,
            _ => false,
        };
        if is_signed(self.exprs, left) && is_signed(self.exprs, right) {
            let (left, right) = (self.exprs.cast(left, ty), self.exprs.cast(right, ty));
            return self.exprs.cmp(op, left, right);
        }
        self.exprs.cmp(op, left, right)
    }

    fn format(&self, term: TermId) -> Option<FloatTy> {
        match self.terms.width(term) {
            32 => Some(FloatTy::F32),
            64 => Some(FloatTy::F64),
            _ => None,
        }
    }

    /// Translates a bit-vector term exactly to an unsigned expression.
    fn bits(&mut self, term: TermId) -> Option<ExprId> {
        if let Some(&known) = self.exact.get(&term) {
            return known;
        }
        let found = self.new_bits(term);
        self.exact.insert(term, found);
        found
    }

    fn new_bits(&mut self, term: TermId) -> Option<ExprId> {
        let terms = self.terms;
        let ty = unsigned(terms.width(term))?;
        match terms.get(term) {
            Term::Bv { bits, .. } => Some(self.exprs.constant(ty, i128::try_from(*bits).ok()?)),
            Term::Var { sym, index: 0 } => {
                let var = self.encoder.variable(*sym)?;
                let of_var = self.encoder.program().var(var).ty;
                let expr = self.exprs.var(var, of_var);
                (of_var.bits == ty.bits).then(|| self.exprs.cast(expr, ty))
            }
            Term::Ite(cond, yes, no) => {
                let (cond, yes, no) = (self.truth(*cond)?, self.bits(*yes)?, self.bits(*no)?);
                Some(self.exprs.ite(cond, yes, no))
            }
            Term::BvUn(op, arg) => {
                let arg = self.bits(*arg)?;
                let op = if *op == BvUn::Neg { UnOp::Neg } else { UnOp::BitNot };
                Some(self.exprs.unary(op, arg))
            }
            Term::BvBin(op, left, right) => {
                let (left, right) = (self.bits(*left)?, self.bits(*right)?);
                self.operation(*op, left, right, ty)
            }
            Term::Extract { lo, arg, .. } => {
                let arg = self.bits(*arg)?;
                let wide = self.exprs.ty(arg);
                let amount = self.exprs.constant(wide, i128::from(*lo));
                let shifted = self.exprs.binary(BinOp::Shr, arg, amount);
                Some(self.exprs.cast(shifted, ty))
            }
            Term::Zext { arg, .. } => {
                let arg = self.bits(*arg)?;
                Some(self.exprs.cast(arg, ty))
            }
            Term::Sext { arg, .. } => {
                let arg = self.bits(*arg)?;
                let narrow = signed(self.exprs.ty(arg).bits);
                let arg = self.exprs.cast(arg, narrow);
                Some(self.exprs.cast(arg, ty))
            }
            Term::Concat(high, low) => {
                let amount = i128::from(terms.width(*low));
                let (high, low) = (self.bits(*high)?, self.bits(*low)?);
                let (high, low) = (self.exprs.cast(high, ty), self.exprs.cast(low, ty));
                let amount = self.exprs.constant(ty, amount);
                let high = self.exprs.binary(BinOp::Shl, high, amount);
                Some(self.exprs.binary(BinOp::BitOr, high, low))
            }
            Term::FpBin(op, left, right) => {
                let format = self.format(term)?;
                let (left, right) = (self.bits(*left)?, self.bits(*right)?);
                let op = match op {
                    FpBin::Add => FloatOp::Add,
                    FpBin::Sub => FloatOp::Sub,
                    FpBin::Mul => FloatOp::Mul,
                    FpBin::Div => FloatOp::Div,
                };
                Some(self.exprs.float(op, format, left, right))
            }
            _ => None,
        }
    }

    fn operation(&mut self, op: BvBin, left: ExprId, right: ExprId, ty: IntTy) -> Option<ExprId> {
        let divisor = self.exprs.as_const(right);
        let same = |this: &mut Self, op| Some(this.exprs.binary(op, left, right));
        let as_signed = |this: &mut Self, op| {
            let narrow = signed(ty.bits);
            let (left, right) = (this.exprs.cast(left, narrow), this.exprs.cast(right, narrow));
            let result = this.exprs.binary(op, left, right);
            Some(this.exprs.cast(result, ty))
        };
        // Division by zero and oversized shifts are defined in SMT-LIB but not in C.
        let nonzero = divisor.is_some_and(|divisor| divisor != 0);
        let not_minus_one = divisor.is_some_and(|divisor| divisor != ty.max());
        let short = divisor.is_some_and(|amount| amount < i128::from(ty.bits));
        match op {
            BvBin::Add => same(self, BinOp::Add),
            BvBin::Sub => same(self, BinOp::Sub),
            BvBin::Mul => same(self, BinOp::Mul),
            BvBin::And => same(self, BinOp::BitAnd),
            BvBin::Or => same(self, BinOp::BitOr),
            BvBin::Xor => same(self, BinOp::BitXor),
            BvBin::Udiv if nonzero => same(self, BinOp::Div),
            BvBin::Urem if nonzero => same(self, BinOp::Rem),
            BvBin::Sdiv if nonzero && not_minus_one => as_signed(self, BinOp::Div),
            BvBin::Srem if nonzero && not_minus_one => as_signed(self, BinOp::Rem),
            BvBin::Shl if short => same(self, BinOp::Shl),
            BvBin::Lshr if short => same(self, BinOp::Shr),
            BvBin::Ashr if short => as_signed(self, BinOp::Shr),
            _ => None,
        }
    }

    /// Translates an integer term to a 64-bit expression if no intermediate result can overflow.
    fn number(&mut self, term: TermId) -> Option<BoundedExpr> {
        let terms = self.terms;
        self.parts += 1;
        match *terms.get(term) {
            Term::Int(value) => self.literal(value),
            Term::Var { sym, index: 0 } => {
                let var = self.encoder.variable(sym)?;
                let ty = self.encoder.program().var(var).ty;
                let (expr, bounds) = (self.exprs.var(var, ty), Interval::of_type(ty));
                bounds.fits(LONG).then(|| BoundedExpr { expr: self.exprs.cast(expr, LONG), bounds })
            }
            Term::IntAdd(ref parts) => {
                parts[1..].iter().try_fold(self.number(parts[0])?, |sum, &part| {
                    let part = self.number(part)?;
                    self.arithmetic(BinOp::Add, sum, part)
                })
            }
            Term::IntMulConst(factor, arg) => {
                let (arg, factor) = (self.number(arg)?, self.literal(factor)?);
                self.arithmetic(BinOp::Mul, factor, arg)
            }
            Term::IntMod(arg, divisor) => self.euclidean(BinOp::Rem, arg, divisor),
            Term::IntDiv(arg, divisor) => self.euclidean(BinOp::Div, arg, divisor),
            _ => None,
        }
    }

    fn literal(&mut self, value: i128) -> Option<BoundedExpr> {
        let bounds = Interval::constant(value);
        bounds.fits(LONG).then(|| BoundedExpr { expr: self.exprs.constant(LONG, value), bounds })
    }

    fn arithmetic(
        &mut self,
        op: BinOp,
        left: BoundedExpr,
        right: BoundedExpr,
    ) -> Option<BoundedExpr> {
        let bounds = left.bounds.binary_unwrapped(op, LONG, right.bounds).ok()?;
        bounds
            .fits(LONG)
            .then(|| BoundedExpr { expr: self.exprs.binary(op, left.expr, right.expr), bounds })
    }

    /// Translates a Euclidean quotient or remainder by `divisor`. Euclidean division agrees with
    /// C's only on non-negative operands.
    fn euclidean(&mut self, op: BinOp, arg: TermId, divisor: i128) -> Option<BoundedExpr> {
        let arg = self.number(arg).filter(|arg| arg.bounds.low >= 0 && divisor > 0)?;
        let divisor = self.literal(divisor)?;
        self.arithmetic(op, arg, divisor)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use cfa::{Op, Options, Source};

    use super::*;
    use crate::Encoding;

    /// Decoded conditions agree with the originals on sample valuations.
    #[test]
    fn decoding_inverts_encoding() {
        let conditions = [
            "x + 1 < y && c == 'a'",
            "(unsigned char)x > u || !(s < -3)",
            "x % 8 == 3 ? u < 5 : (l >> 3) != x",
            "(x & 12) == 4 && (short)(x * 3) <= s",
            "u / 7 >= 2u && (x ^ -1) != 0",
            "l <= 5000000000LL && (c < 3) == (s < 4)",
        ];
        let tests: Vec<String> =
            conditions.iter().map(|cond| format!("if ({cond}) x = {cond};")).collect();
        let text = format!(
            "int x, y; unsigned u; short s; char c; long long l; int main(void) {{ int r; {} }}",
            tests.join("\n").replace("x =", "r =")
        );
        let source = Source { name: "t.c".into(), text };
        let program = Arc::new(cfa_c::load(&[source], &Options::default()).unwrap());
        for encoding in [Encoding::Bitvector, Encoding::Integer] {
            let mut terms = Terms::new();
            let mut encoder = Encoder::new(Arc::clone(&program), encoding);
            let mut translated = 0;
            for edge in &program.edges {
                let Op::Assign { value, .. } = edge.op else { continue };
                if program.exprs.as_const(value).is_some() {
                    continue;
                }
                let Ok(term) = encoder.truth(&mut terms, value) else { continue };
                let mut exprs = Exprs::new();
                let mut decoder = Decoder::new(&terms, &encoder, &mut exprs);
                let Some(found) = decoder.truth(term) else { continue };
                let implied = decoder.conjuncts(term);
                translated += 1;
                for seed in 0..200i128 {
                    let mut values = |var| {
                        let ty = program.var(var).ty;
                        let spread = (seed + 3) * (var.index() as i128 * 7 + 1) - 40;
                        ty.wrap(if seed % 5 == 0 { ty.max() + spread } else { spread })
                    };
                    let expected = cfa::eval(&program.exprs, value, &mut values).unwrap() != 0;
                    assert_eq!(
                        cfa::eval(&exprs, found, &mut values).unwrap() != 0,
                        expected,
                        "{}",
                        terms.display(term)
                    );
                    for &fact in &implied {
                        assert!(!expected || cfa::eval(&exprs, fact, &mut values).unwrap() != 0);
                    }
                }
            }
            assert!(
                translated >= if encoding == Encoding::Bitvector { 6 } else { 1 },
                "{translated} for {encoding:?}"
            );
        }
    }
}
