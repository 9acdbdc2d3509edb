// SPDX-License-Identifier: Apache-2.0
//! IEEE 754 arithmetic in integer operations, for precisions of up to 64 bits and all rounding
//! modes (Muller et al., *Handbook of Floating-Point Arithmetic*, 2nd ed., chapter 7).

use cfa::{ExprId, FloatOp, FloatTy, HavocOrigin};

use crate::arith::circuit::{Bit, Circuit, Word};
use crate::arith::pair::{Exact, Pair};
use c_sema::types::Type;

// The values of the macros of `<fenv.h>` on x86.
pub(crate) const TO_NEAREST: u64 = 0;
pub(crate) const DOWNWARD: u64 = 0x400;
pub(crate) const UPWARD: u64 = 0x800;
pub(crate) const TOWARD_ZERO: u64 = 0xc00;

/// The bias of the exponent of an unpacked number, large enough to keep all intermediate exponents
/// positive.
const BIAS: u64 = 1 << 20;

/// A binary floating-point format, given by the widths of its significand and exponent.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Format {
    precision: u64,
    exponent_bits: u64,
}

impl Format {
    /// The x87 format: a significand with an explicit leading bit, then sign and exponent.
    pub(crate) const EXTENDED: Format = Format { precision: 64, exponent_bits: 15 };

    /// The format of a real floating type.
    pub(crate) fn of(ty: &Type) -> Format {
        match ty.format() {
            Some(FloatTy::F32) => Format { precision: 24, exponent_bits: 8 },
            Some(FloatTy::F64) => Format { precision: 53, exponent_bits: 11 },
            None => Format::EXTENDED,
        }
    }

    /// The position of the sign in the last word of a number.
    pub(crate) fn sign_bit(self) -> u64 {
        self.exponent_bits + if self == Format::EXTENDED { 0 } else { self.precision - 1 }
    }

    /// The exponent field of infinities and NaNs.
    fn special(self) -> u64 {
        (1 << self.exponent_bits) - 1
    }

    /// The difference between [`Float::exponent`] and the exponent field.
    fn offset(self) -> u64 {
        BIAS - self.special() / 2
    }

    fn leading_bit(self) -> u64 {
        1 << (self.precision - 1)
    }
}

/// A symbolic floating-point number, unpacked and not yet rounded. Unless flagged as NaN or else as
/// infinite, the number has the magnitude `significand * 2^(exponent - BIAS - 127)`.
#[derive(Clone, Copy)]
pub(crate) struct Float<'c> {
    pub(crate) negative: Bit<'c>,
    pub(crate) nan: Bit<'c>,
    pub(crate) infinite: Bit<'c>,
    exponent: Word<'c>,
    pub(crate) significand: Pair<'c>,
}

impl<'c> Float<'c> {
    pub(crate) fn unpack(circuit: Circuit<'c>, words: &[ExprId], format: Format) -> Self {
        let (first, extended) = (circuit.input(words[0]), format == Format::EXTENDED);
        let head = if extended { circuit.input(words[1]) } else { first >> (format.precision - 1) };
        let (field, fraction) = (head & format.special(), first & (format.leading_bit() - 1));
        let (significand, invalid) = if extended {
            // The x87 treats unnormals, pseudo-infinities and pseudo-NaNs like NaNs.
            (first, field.any() & !first.top_bit())
        } else {
            let hidden = field.any().select(format.leading_bit(), 0);
            ((fraction | hidden) << (64 - format.precision), circuit.bit(false))
        };
        let infinite = field.equals(format.special());
        Float {
            negative: (head >> format.exponent_bits).any(),
            nan: invalid | (infinite & fraction.any()),
            infinite,
            exponent: field.any().select(field, 1) + format.offset(),
            significand: Pair::of_high(significand),
        }
    }

    pub(crate) fn of_integer(value: Exact<'c>) -> Self {
        let circuit = value.magnitude.low.circuit;
        Float {
            negative: value.negative,
            nan: circuit.bit(false),
            infinite: circuit.bit(false),
            exponent: circuit.word(BIAS + 127),
            significand: value.magnitude,
        }
    }

    /// The integral part of an unpacked number. The result is marked as at least 2^128 in magnitude
    /// unless the number is finite.
    pub(crate) fn truncated(self) -> Exact<'c> {
        let circuit = self.exponent.circuit;
        let shifted = self.significand.shift_right(circuit.word(BIAS + 127) - self.exponent);
        Exact {
            negative: self.negative,
            magnitude: Pair::select(self.exponent.below(BIAS), Pair::constant(circuit, 0), shifted),
            huge: self.nan | !self.exponent.below(BIAS + 128),
        }
    }

    fn normalised(self) -> Self {
        let zeros = self.significand.leading_zeros();
        Float {
            exponent: self.exponent - zeros,
            significand: self.significand.shift_left(zeros),
            ..self
        }
    }

    /// Rounds the number to `format` in the rounding `mode`, and returns the words of its encoding.
    /// A NaN is quiet and has the sign and the payload of `like`, or else arbitrary ones.
    pub(crate) fn round(self, format: Format, mode: Word<'c>, like: Option<Self>) -> Vec<ExprId> {
        let Float { negative, nan, infinite, exponent, significand } = self.normalised();
        let (leading, special, least) =
            (format.leading_bit(), format.special(), format.offset() + 1);
        let ones = leading | (leading - 1);
        let clamped = exponent.below(least).select(least, exponent);
        let Pair { high: kept, low: rest } =
            significand.shift_right_sticky(clamped - exponent + (64 - format.precision));
        let (nearest, away) =
            (mode.equals(TO_NEAREST), mode.equals(negative.select(DOWNWARD, UPWARD)));
        let past_half = rest.top_bit() & ((rest << 1) | (kept & 1)).any();
        let up = nearest.select_bit(past_half, away & rest.any());
        let carry = up & kept.equals(ones);
        let digits = carry.select(leading, kept + up.word());
        let field = digits.below(leading).select(0, clamped - format.offset() + carry.word());
        let overflows = !field.below(special);
        let is_special = nan | infinite | (overflows & (nearest | away));
        let field = is_special.select(special, overflows.select(special - 1, field));
        let digits = is_special.select(leading, overflows.select(ones, digits));
        let any = match like {
            Some(Float { negative, significand, .. }) => {
                let payload = (significand.high >> (64 - format.precision)) & (leading - 1);
                payload | negative.select(1 << 63, 0)
            }
            None => mode.circuit.word(0).havoc_if(nan, &HavocOrigin::NanBits),
        };
        let digits = digits | nan.select(any | (leading >> 1), 0);
        let head = field | nan.select_bit(any.top_bit(), negative).select(special + 1, 0);
        if format == Format::EXTENDED {
            return vec![digits.id, head.id];
        }
        vec![((head << (format.precision - 1)) | (digits & (leading - 1))).id]
    }

    /// The sign and the payload that the x87 gives to a NaN that results from two unpacked operands:
    /// those of the NaN with the greater significand, or else a minus and no payload.
    pub(crate) fn x87_nan(self, other: Self) -> Self {
        let [a, b] = [self, other].map(|it| it.nan.select(it.significand.high, 0));
        let is_malformed = (self.nan & !a.top_bit()) | (other.nan & !b.top_bit());
        let is_default = is_malformed | !(self.nan | other.nan);
        let is_other = a.below(b) | (a.equals(b) & self.negative);
        Float {
            negative: is_default | is_other.select_bit(other.negative, self.negative),
            significand: Pair::of_high(is_default.select(0, is_other.select(b, a))),
            ..self
        }
    }

    /// A key that orders unpacked numbers of one format by magnitude.
    fn key(self) -> Pair<'c> {
        Pair { high: self.exponent, low: self.significand.high }
    }

    /// Whether one unpacked number is less than another, and whether they are equal.
    pub(crate) fn compare(self, other: Self) -> (Bit<'c>, Bit<'c>) {
        let (ordered, opposite) = (!(self.nan | other.nan), self.negative ^ other.negative);
        let zeros = !(self.significand.any() | other.significand.any());
        let equal = zeros | (!opposite & self.key().equals(other.key()));
        let less = self.negative ^ (!opposite & self.key().below(other.key()));
        (ordered & !equal & less, ordered & equal)
    }

    /// Adds, subtracts, multiplies or divides unpacked numbers of one format. The result is not yet
    /// rounded.
    pub(crate) fn apply(self, op: FloatOp, other: Self, mode: Word<'c>) -> Self {
        match op {
            FloatOp::Add => self.sum(other, mode),
            FloatOp::Sub => self.sum(Float { negative: !other.negative, ..other }, mode),
            FloatOp::Mul => self.product(other),
            FloatOp::Div => self.normalised().quotient(other.normalised()),
        }
    }

    fn sum(self, other: Self, mode: Word<'c>) -> Self {
        let (swap, opposite) = (self.key().below(other.key()), self.negative ^ other.negative);
        let large = Pair::select(swap, other.key(), self.key());
        let small = Pair::select(swap, self.key(), other.key());
        // One bit of headroom for the carry.
        let exponent = large.high + 1;
        let aligned = Pair::of_high(small.low).shift_right_sticky(exponent - small.high);
        let significand =
            Pair { high: large.low >> 1, low: large.low << 63 }.plus(aligned.negated_if(opposite));
        let cancels = opposite & !significand.any();
        Float {
            negative: cancels
                .select_bit(mode.equals(DOWNWARD), swap.select_bit(other.negative, self.negative)),
            nan: self.nan | other.nan | (self.infinite & other.infinite & opposite),
            infinite: self.infinite | other.infinite,
            exponent,
            significand,
        }
    }

    fn product(self, other: Self) -> Self {
        let (a, b) = (self.significand.high, other.significand.high);
        let infinite = self.infinite | other.infinite;
        Float {
            negative: self.negative ^ other.negative,
            nan: self.nan | other.nan | (infinite & !(a.any() & b.any())),
            infinite,
            exponent: self.exponent + other.exponent - (BIAS - 1),
            significand: Pair::product(a, b),
        }
    }

    fn quotient(self, other: Self) -> Self {
        let (a, b) = (self.significand.high, other.significand.high);
        let dividend = other.infinite.select(0, a);
        let (high, rest) = Pair { high: dividend >> 1, low: dividend << 63 }.divide_normalised(b);
        let (low, rest) = Pair::of_high(rest).divide_normalised(b);
        Float {
            negative: self.negative ^ other.negative,
            nan: self.nan | other.nan | (self.infinite & other.infinite) | !(a | b).any(),
            infinite: self.infinite | !b.any(),
            exponent: self.exponent + BIAS - other.exponent,
            significand: Pair { high, low: low | rest.any().word() },
        }
    }
}
