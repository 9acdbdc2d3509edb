// SPDX-License-Identifier: Apache-2.0
//! Binary operators and their rewrite rules.

use numeric::{BinOp, CmpOp};
use test_assertions::test_assert_eq;

use crate::circuit::mask;
use crate::{Circuit, Kind, Op, Word};

impl Circuit {
    /// A binary operator. Comparisons and [`Op::Umulo`] yield one bit.
    pub fn apply(&mut self, op: Op, a: Word, b: Word) -> Word {
        test_assert_eq!(self.width(a), self.width(b));
        let commutes =
            matches!(op, Op::And | Op::Or | Op::Xor | Op::Add | Op::Mul | Op::Eq | Op::Umulo);
        let rank =
            |word| (matches!(self.kind(word), Kind::Const(_)), self.value(word).is_some(), word);
        let (a, b) = if commutes && rank(a) > rank(b) { (b, a) } else { (a, b) };
        let width = if matches!(op, Op::Eq | Op::Ult | Op::Umulo) { 1 } else { self.width(a) };
        let kind = Kind::Apply(op, a, b);
        if let (Kind::Const(_), Kind::Const(_)) = (self.kind(a), self.kind(b)) {
            let value =
                self.compute(kind, width, |word| self.value(word)).expect("both are constant");
            return self.constant(value, width);
        }
        self.build(kind, width)
    }

    /// An operator of machine arithmetic on signed or unsigned words of one width.
    /// [`BinOp::MulOverflows`] yields one bit.
    pub fn binary(&mut self, op: BinOp, signed: bool, a: Word, b: Word) -> Word {
        let op = match op {
            BinOp::Add => Op::Add,
            BinOp::Sub => Op::Sub,
            BinOp::Mul => Op::Mul,
            BinOp::MulOverflows => Op::Umulo,
            BinOp::Div => Op::Udiv,
            BinOp::Rem => Op::Urem,
            BinOp::Shl => Op::Shl,
            BinOp::Shr => Op::Lshr,
            BinOp::BitAnd => Op::And,
            BinOp::BitOr => Op::Or,
            BinOp::BitXor => Op::Xor,
        };
        if signed { self.apply_signed(op, a, b) } else { self.apply(op, a, b) }
    }

    /// The bit that tells whether a comparison of signed or unsigned words of one width holds.
    pub fn compare(&mut self, op: CmpOp, signed: bool, a: Word, b: Word) -> Word {
        let (a, b) = if op == CmpOp::Le { (b, a) } else { (a, b) };
        let strict = match op {
            CmpOp::Eq | CmpOp::Ne => self.apply(Op::Eq, a, b),
            CmpOp::Lt | CmpOp::Le if signed => self.apply_signed(Op::Ult, a, b),
            CmpOp::Lt | CmpOp::Le => self.apply(Op::Ult, a, b),
        };
        if matches!(op, CmpOp::Le | CmpOp::Ne) { self.not(strict) } else { strict }
    }

    /// A binary operator with a constant on the right.
    pub fn apply_constant(&mut self, op: Op, a: Word, b: u64) -> Word {
        let b = self.constant(b, self.width(a));
        self.apply(op, a, b)
    }

    /// The two's complement of a word if a bit is set, and otherwise the word.
    pub fn negate_if(&mut self, cond: Word, word: Word) -> Word {
        let zero = self.constant(0, self.width(word));
        let negated = self.apply(Op::Sub, zero, word);
        self.ite(cond, negated, word)
    }

    /// The signed counterpart of an operator, with the semantics of SMT-LIB.
    pub fn apply_signed(&mut self, op: Op, a: Word, b: Word) -> Word {
        let sign = self.width(a) - 1;
        match op {
            Op::Ult if self.may_be_negative(a) || self.may_be_negative(b) => {
                let [a, b] = [a, b].map(|word| self.apply_constant(Op::Xor, word, 1 << sign));
                return self.apply(op, a, b);
            }
            Op::Lshr => return self.apply(Op::Ashr, a, b),
            Op::Udiv | Op::Urem | Op::Umulo => {}
            _ => return self.apply(op, a, b),
        }
        // The remaining operators work on magnitudes.
        let [x, y] = [a, b].map(|word| self.extract(word, sign, 1));
        let (a, b, differ) =
            (self.negate_if(x, a), self.negate_if(y, b), self.apply(Op::Xor, x, y));
        let result = self.apply(op, a, b);
        if op != Op::Umulo {
            return self.negate_if(if op == Op::Urem { x } else { differ }, result);
        }
        let product = self.apply(Op::Mul, a, b);
        let [positive, negative] =
            [0, 1].map(|more| self.apply_constant(Op::Ult, product, (1 << sign) + more));
        let fits = self.ite(differ, negative, positive);
        self.ite(fits, result, Word::TRUE)
    }

    /// A word as a variable part and a constant summand.
    fn split_sum(&self, word: Word) -> (Word, u64) {
        match self.kind(word) {
            Kind::Apply(Op::Add, a, b) => self.value(b).map_or((word, 0), |constant| (a, constant)),
            _ => (word, 0),
        }
    }

    pub(crate) fn rewrite_operator(&mut self, op: Op, a: Word, b: Word) -> Option<Word> {
        if let Some(selection) = self.rewrite_mask(op, a, b) {
            return Some(selection);
        }
        let (width, all) = (self.width(a), mask(self.width(a)));
        let used = u64::MAX.unbounded_shr(self.facts(a).high.leading_zeros());
        let are_opposite = self.kind(a) == Kind::Not(b) || self.kind(b) == Kind::Not(a);
        Some(match (op, self.value(b)) {
            (Op::Add | Op::Sub, _) => return self.rewrite_sum(op, a, b),
            (Op::Eq | Op::Ult, _) => return self.rewrite_comparison(op, a, b),
            (Op::And | Op::Or, _) if a == b => a,
            (Op::Xor, _) if a == b => self.constant(0, width),
            (Op::And, _) if are_opposite => self.constant(0, width),
            (Op::And, Some(bits)) if bits & used == used => a,
            (Op::Or | Op::Xor | Op::Shl | Op::Lshr | Op::Ashr, Some(0))
            | (Op::Mul | Op::Udiv, Some(1)) => a,
            (Op::Xor, Some(bits)) if bits == all => self.not(a),
            (Op::Ashr, _) if !self.may_be_negative(a) => self.apply(Op::Lshr, a, b),
            (Op::Shl, Some(count)) if count < width.into() => {
                self.apply_constant(Op::Mul, a, 1 << count)
            }
            (Op::Lshr, Some(count)) if count < width.into() => {
                let high = self.extract(a, count as u32, width - count as u32);
                self.resize(high, width, false)
            }
            (Op::Urem, _) if self.facts(a).high < self.facts(b).low => a,
            (Op::Urem, Some(divisor)) if divisor.is_power_of_two() => {
                self.apply_constant(Op::And, a, divisor - 1)
            }
            (Op::Udiv, Some(divisor)) if divisor.is_power_of_two() => {
                self.apply_constant(Op::Lshr, a, divisor.ilog2().into())
            }
            (Op::Umulo, Some(factor @ 1..)) => {
                let most = self.constant(all / factor, width);
                self.apply(Op::Ult, most, a)
            }
            _ => return None,
        })
    }

    /// The bit of which a word is the zero extension or, if `signed`, the sign extension.
    fn extended_bit(&self, word: Word, signed: bool) -> Option<Word> {
        let Kind::Extend(bit, is_signed) = self.kind(word) else { return None };
        (is_signed == signed && self.width(bit) == 1).then_some(bit)
    }

    /// Recognises branch-free selection, such as `p & -(i < n)`, so that a selected address keeps
    /// its object. A mask is the sign extension of a bit.
    fn rewrite_mask(&mut self, op: Op, a: Word, b: Word) -> Option<Word> {
        let (width, constant) = (self.width(a), self.value(b));
        let bit = match op {
            Op::Sub if self.value(a) == Some(0) => self.extended_bit(b, false)?,
            Op::Mul if constant == Some(mask(width)) => self.extended_bit(a, false)?,
            Op::Add if constant == Some(mask(width)) => self.not(self.extended_bit(a, false)?),
            Op::Ashr if constant == Some(u64::from(width) - 1) && width > 1 => {
                self.extract(a, width - 1, 1)
            }
            Op::And => {
                let masked = |(one, other)| Some((self.extended_bit(one, true)?, other));
                let (bit, value) = [(a, b), (b, a)].into_iter().find_map(masked)?;
                let zero = self.constant(0, width);
                return Some(self.ite(bit, value, zero));
            }
            _ => return None,
        };
        Some(self.resize(bit, width, true))
    }

    fn rewrite_sum(&mut self, op: Op, a: Word, b: Word) -> Option<Word> {
        let ((x, i), (y, j)) = (self.split_sum(a), self.split_sum(b));
        Some(match (op, self.kind(a), self.kind(b)) {
            (_, _, Kind::Const(0)) => a,
            (Op::Sub, Kind::Address(base, a), Kind::Address(same, b)) => {
                return (base == same).then(|| self.apply(op, a, b));
            }
            (Op::Add, Kind::Address(..), Kind::Address(..)) => return None,
            (_, Kind::Address(base, offset), _) => {
                let offset = self.apply(op, offset, b);
                self.address(base, offset)
            }
            (Op::Add, _, Kind::Address(..)) => return self.rewrite_sum(op, b, a),
            (Op::Sub, _, Kind::Const(value)) => {
                self.apply_constant(Op::Add, a, value.wrapping_neg())
            }
            (Op::Add, _, Kind::Const(value)) if x != a => {
                self.apply_constant(op, x, i.wrapping_add(value))
            }
            (Op::Sub, ..) if x == y => self.constant(i.wrapping_sub(j), self.width(a)),
            (Op::Sub, Kind::Apply(Op::Add, p, q), _) if p == b || q == b => {
                if p == b {
                    q
                } else {
                    p
                }
            }
            (Op::Sub, _, Kind::Apply(Op::Sub, p, q)) if p == a => q,
            (Op::Add, _, Kind::Apply(Op::Sub, p, q)) if q == a => p,
            (Op::Sub, Kind::Ite(cond, p, q), Kind::Ite(same, r, s))
                if cond == same && self.value(r).or(self.value(s)).is_some() =>
            {
                let (yes, no) = (self.apply(op, p, r), self.apply(op, q, s));
                self.ite(cond, yes, no)
            }
            _ => return None,
        })
    }

    /// Whether the comparison `a op b` has a constant result, because the operands are the same
    /// word or by their known bounds and residues.
    fn is_decided(&self, op: Op, a: Word, b: Word) -> bool {
        let facts = self.derive(Kind::Apply(op, a, b), 1);
        a == b || facts.low == facts.high
    }

    fn rewrite_comparison(&mut self, op: Op, a: Word, b: Word) -> Option<Word> {
        let ((x, i), (y, j), width) = (self.split_sum(a), self.split_sum(b), self.width(a));
        let does_not_wrap = |base: u64, offset| self.facts(offset).high <= mask(width) - base;
        Some(match (op, self.kind(a), self.kind(b)) {
            (Op::Eq, ..) if x == y => self.constant((i == j).into(), 1),
            (Op::Ult, ..) if a == b => Word::FALSE,
            _ if self.is_decided(op, a, b) => return None,
            (Op::Eq, _, Kind::Const(bit)) if width == 1 => {
                if bit == 1 {
                    a
                } else {
                    self.not(a)
                }
            }
            (Op::Eq, _, Kind::Const(value)) if x != a => {
                self.apply_constant(op, x, value.wrapping_sub(i))
            }
            (Op::Eq, Kind::Apply(Op::Sub | Op::Xor, p, q), Kind::Const(0)) => self.apply(op, p, q),
            (Op::Ult, _, Kind::Const(1)) => self.apply_constant(Op::Eq, a, 0),
            (Op::Ult, Kind::Const(value), _) => {
                let at_most = self.apply_constant(op, b, value + 1);
                self.not(at_most)
            }
            (_, Kind::Address(base, p), Kind::Address(same, q))
                if base == same
                    && (op == Op::Eq || does_not_wrap(base, p) && does_not_wrap(base, q)) =>
            {
                self.apply(op, p, q)
            }
            (_, Kind::Extend(p, signed), Kind::Extend(q, same))
                if signed == same && self.width(p) == self.width(q) =>
            {
                self.apply(op, p, q)
            }
            (_, Kind::Extend(p, signed), Kind::Const(value))
                if value <= mask(self.width(p)) >> u32::from(signed) =>
            {
                self.apply_constant(op, p, value)
            }
            (_, Kind::Ite(cond, p, q), _)
                if self.is_decided(op, p, b) || self.is_decided(op, q, b) =>
            {
                let (yes, no) = (self.apply(op, p, b), self.apply(op, q, b));
                self.ite(cond, yes, no)
            }
            (_, _, Kind::Ite(cond, p, q)) if a == p || a == q => {
                let (yes, no) = (self.apply(op, a, p), self.apply(op, a, q));
                self.ite(cond, yes, no)
            }
            _ => return None,
        })
    }
}
