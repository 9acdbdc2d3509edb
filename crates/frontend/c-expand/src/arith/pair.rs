// SPDX-License-Identifier: Apache-2.0
//! Double-word arithmetic (Warren, *Hacker's Delight*, 2nd ed., 2-16, 2-17, 8-2, 9-4, 9-5).

use cfa::{BinOp, ExprId, HavocOrigin, IntTy};

use crate::arith::circuit::{Bit, Circuit, Word};

const HALF: u64 = 0xffff_ffff;

/// A symbolic unsigned 128-bit integer, made of two 64-bit words of a circuit.
#[derive(Clone, Copy)]
pub(crate) struct Pair<'c> {
    pub(crate) high: Word<'c>,
    pub(crate) low: Word<'c>,
}

impl<'c> Pair<'c> {
    pub(crate) fn constant(circuit: Circuit<'c>, value: u128) -> Self {
        Pair { high: circuit.word((value >> 64) as u64), low: circuit.word(value as u64) }
    }

    /// Builds a pair from one or two `words`, the low word first. A single word is sign-extended if
    /// `signed`, and zero-extended otherwise.
    pub(crate) fn input(circuit: Circuit<'c>, words: &[ExprId], signed: bool) -> Self {
        let low = circuit.input(words[0]);
        match words.get(1) {
            Some(high) => Pair { high: circuit.input(*high), low },
            None if signed => Pair { high: low.top_bit().select(u64::MAX, 0), low },
            None => Pair::of_low(low),
        }
    }

    pub(crate) fn of_low(low: Word<'c>) -> Self {
        Pair { high: low.circuit.word(0), low }
    }

    pub(crate) fn of_high(high: Word<'c>) -> Self {
        Pair { high, low: high.circuit.word(0) }
    }

    /// The low and the high word, which is their order in memory.
    pub(crate) fn words(self) -> Vec<ExprId> {
        vec![self.low.id, self.high.id]
    }

    pub(crate) fn zip(self, other: Self, op: impl Fn(Word<'c>, Word<'c>) -> Word<'c>) -> Self {
        Pair { high: op(self.high, other.high), low: op(self.low, other.low) }
    }

    pub(crate) fn select(cond: Bit<'c>, yes: Self, no: Self) -> Self {
        yes.zip(no, |yes, no| cond.select(yes, no))
    }

    /// An unmodelled value, described by `what`, if `cond` holds at run time; otherwise this value.
    pub(crate) fn undefined_if(self, cond: Bit<'c>, what: &str) -> Self {
        let origin = HavocOrigin::Unmodelled { what: what.into() };
        Pair { high: self.high.havoc_if(cond, &origin), low: self.low.havoc_if(cond, &origin) }
    }

    pub(crate) fn any(self) -> Bit<'c> {
        self.high.any() | self.low.any()
    }

    pub(crate) fn equals(self, other: Self) -> Bit<'c> {
        self.high.equals(other.high) & self.low.equals(other.low)
    }

    pub(crate) fn below(self, other: Self) -> Bit<'c> {
        self.high
            .equals(other.high)
            .select_bit(self.low.below(other.low), self.high.below(other.high))
    }

    /// Whether this is the sign extension of its low word.
    pub(crate) fn fits_signed_word(self) -> Bit<'c> {
        self.high.equals(self.low.top_bit().select(u64::MAX, 0))
    }

    pub(crate) fn plus(self, other: Self) -> Self {
        let low = self.low + other.low;
        Pair { high: self.high + other.high + low.below(self.low).word(), low }
    }

    pub(crate) fn minus(self, other: Self) -> Self {
        let borrow = self.low.below(other.low).word();
        Pair { high: self.high - other.high - borrow, low: self.low - other.low }
    }

    pub(crate) fn negated_if(self, cond: Bit<'c>) -> Self {
        Pair::select(cond, Pair::constant(self.low.circuit, 0).minus(self), self)
    }

    /// The full product of two words.
    pub(crate) fn product(a: Word<'c>, b: Word<'c>) -> Self {
        let (a1, a0, b1, b0) = (a >> 32, a & HALF, b >> 32, b & HALF);
        let first = a1 * b0 + ((a0 * b0) >> 32);
        let second = a0 * b1 + (first & HALF);
        Pair { high: a1 * b1 + (first >> 32) + (second >> 32), low: a * b }
    }

    pub(crate) fn times(self, other: Self) -> Self {
        let Pair { high, low } = Pair::product(self.low, other.low);
        Pair { high: high + self.high * other.low + self.low * other.high, low }
    }

    /// Shifts by a count below 128.
    pub(crate) fn shift_left(self, count: Word<'c>) -> Self {
        let (near, low) = (count.below(64), self.low << count);
        let high = (self.high << count) | ((self.low >> 1) >> (count ^ 63));
        Pair { high: near.select(high, low), low: near.select(low, 0) }
    }

    /// Shifts logically by a count below 128.
    pub(crate) fn shift_right(self, count: Word<'c>) -> Self {
        let (near, high) = (count.below(64), self.high >> count);
        let low = (self.low >> count) | ((self.high << 1) << (count ^ 63));
        Pair { high: near.select(high, 0), low: near.select(low, high) }
    }

    /// Shifts by any count, and sets the lowest bit if a set bit is lost.
    pub(crate) fn shift_right_sticky(self, count: Word<'c>) -> Self {
        let count = count.below(127).select(count, 127);
        let kept = self.shift_right(count);
        Pair { low: kept.low | (!kept.shift_left(count).equals(self)).word(), ..kept }
    }

    /// The number of leading zeros; 127 for zero.
    pub(crate) fn leading_zeros(self) -> Word<'c> {
        let large = self.high.any();
        large.select(self.high, self.low).leading_zeros() + large.select(0, 64)
    }

    /// Divides by a word, and returns (quotient, remainder). `divisor` must exceed the high word of
    /// the dividend, and the divisor's top bit is taken to be set.
    pub(crate) fn divide_normalised(self, divisor: Word<'c>) -> (Word<'c>, Word<'c>) {
        let divisor = divisor | (1 << 63);
        let step = |rest: Word<'c>, digit: Word<'c>| {
            let estimate = rest / (divisor >> 32);
            let needed = estimate * (divisor & HALF);
            let available = ((rest % (divisor >> 32)) << 32) | digit;
            let excess = divisor.below(needed - available).select(2, 1);
            let quotient = estimate - available.below(needed).select(excess, 0);
            (quotient, ((rest << 32) | digit) - quotient * divisor)
        };
        let (upper, rest) = step(self.high, self.low >> 32);
        let (lower, rest) = step(rest, self.low & HALF);
        ((upper << 32) | lower, rest)
    }

    /// The unsigned 128-bit quotient. If `divisor` is zero, the emitted code divides a word by
    /// zero.
    pub(crate) fn quotient(self, divisor: Self) -> Self {
        let large = divisor.high.any();
        let leading = large.select(divisor.high, divisor.low);
        let zeros = leading.leading_zeros();
        let scaled = divisor.shift_left(zeros);
        let rest = Pair { high: self.high % leading, ..self }.shift_left(zeros);
        let dividend = Pair::select(large, self.shift_right(zeros.circuit.word(1)), rest);
        let (digit, _) = dividend.divide_normalised(large.select(scaled.high, scaled.low));
        let estimate = digit >> (zeros ^ 63);
        let estimate = estimate - estimate.any().word();
        let is_short = !self.minus(divisor.times(Pair::of_low(estimate))).below(divisor);
        Pair {
            high: large.select(0, self.high / leading),
            low: large.select(estimate + is_short.word(), digit),
        }
    }
}

/// A mathematical integer as sign and magnitude.
#[derive(Clone, Copy)]
pub(crate) struct Exact<'c> {
    pub(crate) negative: Bit<'c>,
    /// The magnitude modulo 2^128.
    pub(crate) magnitude: Pair<'c>,
    /// Whether the magnitude is at least 2^128.
    pub(crate) huge: Bit<'c>,
}

impl<'c> Exact<'c> {
    pub(crate) fn new(bits: Pair<'c>, signed: bool) -> Self {
        let no = bits.low.circuit.bit(false);
        let negative = if signed { bits.high.top_bit() } else { no };
        Exact { negative, magnitude: bits.negated_if(negative), huge: no }
    }

    pub(crate) fn input(circuit: Circuit<'c>, words: &[ExprId], signed: bool) -> Self {
        let exact = Exact::new(Pair::input(circuit, words, signed), signed);
        match words {
            [_] => Exact { magnitude: Pair::of_low(exact.magnitude.low), ..exact },
            _ => exact,
        }
    }

    /// The value modulo 2^128.
    pub(crate) fn wrapped(self) -> Pair<'c> {
        self.magnitude.negated_if(self.negative)
    }

    /// Whether the value is outside of a type of up to 128 bits.
    pub(crate) fn exceeds(self, ty: IntTy) -> Bit<'c> {
        let most = (u128::MAX >> (128 - ty.bits)) >> u32::from(ty.signed);
        let [least, most] = [if ty.signed { most + 1 } else { 0 }, most]
            .map(|limit| Pair::constant(self.magnitude.low.circuit, limit));
        self.huge | Pair::select(self.negative, least, most).below(self.magnitude)
    }

    /// The sum, difference or product of two values whose magnitudes are below 2^128.
    pub(crate) fn apply(self, op: BinOp, other: Self) -> Self {
        let (a, b, opposite) = (self.magnitude, other.magnitude, self.negative ^ other.negative);
        if op == BinOp::Mul {
            let low = Pair::product(a.low, b.low);
            let cross = Pair::product(a.high | b.high, a.high.any().select(b.low, a.low));
            let huge = (a.high.any() & b.high.any())
                | cross.high.any()
                | (low.high + cross.low).below(low.high);
            return Exact { negative: opposite, magnitude: a.times(b), huge };
        }
        let subtracts = if op == BinOp::Sub { !opposite } else { opposite };
        let (sum, smaller) = (a.plus(b), a.below(b));
        Exact {
            negative: self.negative ^ (subtracts & smaller),
            magnitude: Pair::select(subtracts, a.minus(b).negated_if(smaller), sum),
            huge: !subtracts & sum.below(a),
        }
    }
}
