// SPDX-License-Identifier: Apache-2.0
//! Circuits for IEEE 754 binary32 and binary64, with rounding to nearest and ties to even.
//!
//! Each operation unpacks its operands, computes a significand with a few extra bits, and rounds it
//! (Muller et al., *Handbook of Floating-Point Arithmetic*, 2018, chapter 7). The lowest extra bit is
//! *sticky*: it is set if any bit below it would be. NaN results are canonical.

use sat_circuit::{Circuit, Op, Word};
use smt::term::{canonical_nan, integer_indefinite};
use smt::{FpBin, FpCmp, FpUn};

/// The width of signed exponents. It suffices for the quotient of any two numbers.
const EXPONENT_BITS: u32 = 14;

#[derive(Clone, Copy)]
struct Format {
    width: u32,
    /// The bits of the significand, including the hidden one.
    precision: u32,
    bias: u64,
}

impl Format {
    fn of_width(width: u32) -> Self {
        if width == 32 {
            Self { width, precision: 24, bias: 127 }
        } else {
            Self { width, precision: 53, bias: 1023 }
        }
    }

    /// The exponent field of infinities and NaNs.
    fn special_exponent(self) -> u64 {
        2 * self.bias + 1
    }

    fn infinity(self) -> u64 {
        self.special_exponent() << (self.precision - 1)
    }
}

/// A number in which the highest bit of the significand has the weight `2^(exponent - bias)`.
#[derive(Clone, Copy)]
struct Unpacked {
    sign: Word,
    exponent: Word,
    significand: Word,
    /// This flag overrides all other fields.
    is_nan: Word,
    /// This flag overrides `is_zero`, and both override the exponent and the significand.
    is_infinite: Word,
    is_zero: Word,
}

/// Whether [`Floats::unary`] has a circuit for `op`.
pub(crate) fn is_supported(op: FpUn) -> bool {
    !matches!(op, FpUn::Sqrt | FpUn::Round(_))
}

/// Adds floating-point operations to a circuit. Operands and results are the bits of numbers.
pub(crate) struct Floats<'c> {
    pub(crate) circuit: &'c mut Circuit,
}

impl Floats<'_> {
    pub(crate) fn binary(&mut self, op: FpBin, left: Word, right: Word) -> Word {
        let format = Format::of_width(self.circuit.width(left));
        let result = match op {
            FpBin::Add => self.sum(left, right),
            FpBin::Sub => {
                let negated = self.circuit.apply_constant(Op::Xor, right, 1 << (format.width - 1));
                self.sum(left, negated)
            }
            // A constant multiplier needs no row for its zeros.
            FpBin::Mul if self.circuit.value(left).is_some() => self.product(format, right, left),
            FpBin::Mul => self.product(format, left, right),
            FpBin::Div => self.quotient(format, left, right),
        };
        self.pack(format, result)
    }

    pub(crate) fn unary(&mut self, op: FpUn, operand: Word) -> Word {
        match op {
            FpUn::ToFloat { bits } => self.convert(operand, Format::of_width(bits)),
            FpUn::FromInt { signed, bits } => {
                self.convert_integer(operand, signed, Format::of_width(bits))
            }
            FpUn::ToInt { signed, bits } => self.truncate(operand, signed, bits),
            FpUn::Sqrt | FpUn::Round(_) => unreachable!("the caller has checked the fragment"),
        }
    }

    pub(crate) fn compare(&mut self, op: FpCmp, left: Word, right: Word) -> Word {
        let (a, b) = (self.unpack(left), self.unpack(right));
        let (x, y) = (self.magnitude(left), self.magnitude(right));
        let circuit = &mut *self.circuit;
        let are_zero = circuit.and(a.is_zero, b.is_zero);
        let (is_smaller, is_larger) = (circuit.apply(Op::Ult, x, y), circuit.apply(Op::Ult, y, x));
        let have_one_sign = circuit.apply(Op::Eq, a.sign, b.sign);
        let by_magnitude = circuit.ite(a.sign, is_larger, is_smaller);
        let precedes = circuit.ite(have_one_sign, by_magnitude, a.sign);
        let is_less = circuit.ite(are_zero, Word::FALSE, precedes);
        let have_same_bits = circuit.apply(Op::Eq, left, right);
        let is_equal = circuit.or(are_zero, have_same_bits);
        let holds = match op {
            FpCmp::Eq => is_equal,
            FpCmp::Lt => is_less,
            FpCmp::Le => circuit.or(is_less, is_equal),
        };
        let is_unordered = circuit.or(a.is_nan, b.is_nan);
        circuit.ite(is_unordered, Word::FALSE, holds)
    }

    fn sum(&mut self, left: Word, right: Word) -> Unpacked {
        let (x, y) = (self.magnitude(left), self.magnitude(right));
        let swaps = self.circuit.apply(Op::Ult, x, y);
        let ordered = [self.circuit.ite(swaps, right, left), self.circuit.ite(swaps, left, right)];
        let [larger, smaller] = ordered.map(|bits| self.unpack(bits));
        // One bit for the carry, and three for rounding.
        let [upper, lower] = [larger, smaller].map(|number| {
            let padded = self.append_zeros(number.significand, 3);
            self.circuit.join(Word::FALSE, padded)
        });
        let distance = self.circuit.apply(Op::Sub, larger.exponent, smaller.exponent);
        let aligned = self.shift_right_sticky(lower, distance);

        let circuit = &mut *self.circuit;
        let subtracts = circuit.apply(Op::Xor, larger.sign, smaller.sign);
        let summand = circuit.negate_if(subtracts, aligned);
        let significand = circuit.apply(Op::Add, upper, summand);
        let is_zero = circuit.apply_constant(Op::Eq, significand, 0);
        let cancels = circuit.and(is_zero, subtracts);
        let is_invalid = circuit.and(smaller.is_infinite, subtracts);
        let exact = Unpacked {
            sign: circuit.ite(cancels, Word::FALSE, larger.sign),
            exponent: circuit.apply_constant(Op::Add, larger.exponent, 1),
            significand,
            is_nan: circuit.or(larger.is_nan, is_invalid),
            is_infinite: larger.is_infinite,
            is_zero,
        };
        self.normalise(exact)
    }

    /// Multiplies by shifting and adding, since the whole product may not fit into a word.
    fn product(&mut self, format: Format, left: Word, right: Word) -> Unpacked {
        let [a, b] = [left, right].map(|bits| self.unpack_normalised(bits));
        let (circuit, precision) = (&mut *self.circuit, format.precision);
        let multiplicand = circuit.join(Word::FALSE, a.significand);
        let zero = circuit.constant(0, precision + 1);
        let (mut total, mut guard, mut sticky) = (zero, Word::FALSE, Word::FALSE);
        for position in 0..precision {
            sticky = circuit.or(sticky, guard);
            guard = circuit.extract(total, 0, 1);
            let kept = circuit.extract(total, 1, precision);
            let halved = circuit.join(Word::FALSE, kept);
            let digit = circuit.extract(b.significand, position, 1);
            let row = circuit.ite(digit, multiplicand, zero);
            total = circuit.apply(Op::Add, halved, row);
        }
        let extra_bits = circuit.join(guard, sticky);
        let exponents = circuit.apply(Op::Add, a.exponent, b.exponent);
        let is_infinite = circuit.or(a.is_infinite, b.is_infinite);
        let is_zero = circuit.or(a.is_zero, b.is_zero);
        let (has_nan, is_invalid) =
            (circuit.or(a.is_nan, b.is_nan), circuit.and(is_infinite, is_zero));
        let result = Unpacked {
            sign: circuit.apply(Op::Xor, a.sign, b.sign),
            exponent: circuit.apply_constant(Op::Sub, exponents, format.bias - 1),
            significand: circuit.join(total, extra_bits),
            is_nan: circuit.or(has_nan, is_invalid),
            is_infinite,
            is_zero,
        };
        self.remove_leading_zeros(result, 1)
    }

    /// Restoring division.
    fn quotient(&mut self, format: Format, left: Word, right: Word) -> Unpacked {
        let [a, b] = [left, right].map(|bits| self.unpack_normalised(bits));
        let circuit = &mut *self.circuit;
        let divisor = circuit.join(Word::FALSE, b.significand);
        let mut remainder = circuit.join(Word::FALSE, a.significand);
        let mut digits = Vec::new();
        for _ in 0..format.precision + 2 {
            // The remainder is less than twice the divisor, so the highest bit is the sign.
            let difference = circuit.apply(Op::Sub, remainder, divisor);
            let is_negative = circuit.extract(difference, format.precision, 1);
            digits.push(circuit.not(is_negative));
            let rest = circuit.ite(is_negative, remainder, difference);
            let rest = circuit.extract(rest, 0, format.precision);
            remainder = circuit.join(rest, Word::FALSE);
        }
        let is_exact = circuit.apply_constant(Op::Eq, remainder, 0);
        let sticky = circuit.not(is_exact);
        let exponents = circuit.apply(Op::Sub, a.exponent, b.exponent);
        let is_infinite = circuit.or(a.is_infinite, b.is_zero);
        let is_zero = circuit.or(a.is_zero, b.is_infinite);
        let (has_nan, is_invalid) =
            (circuit.or(a.is_nan, b.is_nan), circuit.and(is_infinite, is_zero));
        let result = Unpacked {
            sign: circuit.apply(Op::Xor, a.sign, b.sign),
            exponent: circuit.apply_constant(Op::Add, exponents, format.bias),
            significand: digits.iter().rfold(sticky, |low, &digit| circuit.join(digit, low)),
            is_nan: circuit.or(has_nan, is_invalid),
            is_infinite,
            is_zero,
        };
        self.remove_leading_zeros(result, 1)
    }

    fn convert(&mut self, bits: Word, to: Format) -> Word {
        let from = Format::of_width(self.circuit.width(bits));
        let mut number = self.unpack_normalised(bits);
        number.exponent =
            self.circuit.apply_constant(Op::Add, number.exponent, to.bias.wrapping_sub(from.bias));
        self.pack(to, number)
    }

    fn convert_integer(&mut self, integer: Word, is_signed: bool, to: Format) -> Word {
        let circuit = &mut *self.circuit;
        let highest = circuit.width(integer) - 1;
        let sign = if is_signed { circuit.extract(integer, highest, 1) } else { Word::FALSE };
        let exact = Unpacked {
            sign,
            exponent: circuit.constant(to.bias + u64::from(highest), EXPONENT_BITS),
            significand: circuit.negate_if(sign, integer),
            is_nan: Word::FALSE,
            is_infinite: Word::FALSE,
            is_zero: circuit.apply_constant(Op::Eq, integer, 0),
        };
        let number = self.normalise(exact);
        self.pack(to, number)
    }

    /// Converts to an integer of `width` bits. The least signed integer needs no case of its own,
    /// since it is also the result for all numbers that do not fit.
    fn truncate(&mut self, bits: Word, is_signed: bool, width: u32) -> Word {
        let format = Format::of_width(self.circuit.width(bits));
        let number = self.unpack(bits);
        let digits = self.append_zeros(number.significand, u64::BITS - format.precision);
        let circuit = &mut *self.circuit;
        let unshifted = circuit.constant(format.bias + u64::from(u64::BITS - 1), EXPONENT_BITS);
        let distance = circuit.apply(Op::Sub, unshifted, number.exponent);
        let distance = circuit.resize(distance, u64::BITS, false);
        let magnitude = circuit.apply(Op::Lshr, digits, distance);
        let magnitude = circuit.resize(magnitude, width, false);
        let value = circuit.negate_if(number.sign, magnitude);

        let limit = format.bias + u64::from(width) - u64::from(is_signed);
        let mut fits = circuit.apply_constant(Op::Ult, number.exponent, limit);
        if !is_signed {
            let is_fraction = circuit.apply_constant(Op::Ult, number.exponent, format.bias);
            fits = circuit.ite(number.sign, is_fraction, fits);
        }
        let indefinite = circuit.constant(integer_indefinite(width) as u64, width);
        circuit.ite(fits, value, indefinite)
    }

    /// All bits but the sign. They order numbers by their absolute values, with NaNs last.
    fn magnitude(&mut self, bits: Word) -> Word {
        self.circuit.extract(bits, 0, self.circuit.width(bits) - 1)
    }

    fn unpack(&mut self, bits: Word) -> Unpacked {
        let circuit = &mut *self.circuit;
        let format @ Format { width, precision, .. } = Format::of_width(circuit.width(bits));
        let fraction = circuit.extract(bits, 0, precision - 1);
        let field = circuit.extract(bits, precision - 1, width - precision);
        let is_subnormal = circuit.apply_constant(Op::Eq, field, 0);
        let is_special = circuit.apply_constant(Op::Eq, field, format.special_exponent());
        let lacks_fraction = circuit.apply_constant(Op::Eq, fraction, 0);
        // Subnormal numbers have the exponent 1.
        let [field, least] =
            [field, is_subnormal].map(|word| circuit.resize(word, EXPONENT_BITS, false));
        let hidden_bit = circuit.not(is_subnormal);
        Unpacked {
            sign: circuit.extract(bits, width - 1, 1),
            exponent: circuit.apply(Op::Or, field, least),
            significand: circuit.join(hidden_bit, fraction),
            is_nan: circuit.ite(lacks_fraction, Word::FALSE, is_special),
            is_infinite: circuit.and(is_special, lacks_fraction),
            is_zero: circuit.and(is_subnormal, lacks_fraction),
        }
    }

    fn unpack_normalised(&mut self, bits: Word) -> Unpacked {
        let number = self.unpack(bits);
        self.normalise(number)
    }

    /// The same number with the highest bit of its significand set, unless it is zero.
    fn normalise(&mut self, number: Unpacked) -> Unpacked {
        self.remove_leading_zeros(number, self.circuit.width(number.significand) - 1)
    }

    /// Normalises a number whose significand has at `most` so many leading zeros.
    fn remove_leading_zeros(&mut self, mut number: Unpacked, most: u32) -> Unpacked {
        let width = self.circuit.width(number.significand);
        let mut count = Word::FALSE;
        for stage in (0..u32::BITS - most.leading_zeros()).rev() {
            let distance = 1 << stage;
            let high = self.circuit.extract(number.significand, width - distance, distance);
            let shifts = self.circuit.apply_constant(Op::Eq, high, 0);
            let low = self.circuit.extract(number.significand, 0, width - distance);
            let shifted = self.append_zeros(low, distance);
            number.significand = self.circuit.ite(shifts, shifted, number.significand);
            count = self.circuit.join(count, shifts);
        }
        let count = self.circuit.resize(count, EXPONENT_BITS, false);
        Unpacked { exponent: self.circuit.apply(Op::Sub, number.exponent, count), ..number }
    }

    /// Rounds a normalised `number`, and returns its bits.
    fn pack(&mut self, format: Format, number: Unpacked) -> Word {
        let Format { width, precision, .. } = format;
        let significand = self.keep_highest(number.significand, precision + 2);
        let excess = self.circuit.apply_constant(Op::Sub, number.exponent, 1);
        let is_subnormal = self.circuit.extract(excess, EXPONENT_BITS - 1, 1);
        let deficit = self.circuit.negate_if(Word::TRUE, excess);
        let denormalised = self.shift_right_sticky(significand, deficit);

        let circuit = &mut *self.circuit;
        let significand = circuit.ite(is_subnormal, denormalised, significand);
        let zero = circuit.constant(0, EXPONENT_BITS);
        let exponent = circuit.ite(is_subnormal, zero, number.exponent);
        let is_finite = circuit.apply_constant(Op::Ult, exponent, format.special_exponent());
        let [sticky, guard, is_odd] =
            [0, 1, 2].map(|position| circuit.extract(significand, position, 1));
        let breaks_tie = circuit.or(sticky, is_odd);
        let rounds_up = circuit.and(guard, breaks_tie);

        let exponent = circuit.extract(exponent, 0, width - precision);
        let fraction = circuit.extract(significand, 2, precision - 1);
        let truncated = circuit.join(exponent, fraction);
        // A carry out of the fraction raises the exponent, if need be to that of infinity.
        let increment = circuit.resize(rounds_up, width - 1, false);
        let rounded = circuit.apply(Op::Add, truncated, increment);

        let [zero, infinity] = [0, format.infinity()].map(|bits| circuit.constant(bits, width - 1));
        let magnitude = circuit.ite(is_finite, rounded, infinity);
        let magnitude = circuit.ite(number.is_zero, zero, magnitude);
        let magnitude = circuit.ite(number.is_infinite, infinity, magnitude);
        let bits = circuit.join(number.sign, magnitude);
        let nan = circuit.constant(canonical_nan(width) as u64, width);
        circuit.ite(number.is_nan, nan, bits)
    }

    fn append_zeros(&mut self, word: Word, count: u32) -> Word {
        let zeros = self.circuit.constant(0, count);
        self.circuit.join(word, zeros)
    }

    /// The highest `count` bits of `word`, of which the last is sticky.
    fn keep_highest(&mut self, word: Word, count: u32) -> Word {
        let width = self.circuit.width(word);
        if width < count {
            return self.append_zeros(word, count - width);
        }
        let low = self.circuit.extract(word, 0, width - count + 1);
        let is_exact = self.circuit.apply_constant(Op::Eq, low, 0);
        let sticky = self.circuit.not(is_exact);
        if count == 1 {
            return sticky;
        }
        let high = self.circuit.extract(word, width - count + 1, count - 1);
        self.circuit.join(high, sticky)
    }

    /// Shifts `word` by an unsigned `distance`. The lowest bit of the result is sticky.
    fn shift_right_sticky(&mut self, mut word: Word, distance: Word) -> Word {
        let width = self.circuit.width(word);
        let stages = (width - 1).ilog2() + 1;
        let is_near = self.circuit.apply_constant(Op::Ult, distance, 1 << stages);
        for stage in 0..stages {
            let bit = self.circuit.extract(distance, stage, 1);
            let shifts = self.circuit.ite(is_near, bit, Word::TRUE);
            let kept = self.keep_highest(word, width - (1 << stage));
            let shifted = self.circuit.resize(kept, width, false);
            word = self.circuit.ite(shifts, shifted, word);
        }
        word
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};
    use rand_pcg::Pcg32;
    use sat_circuit::Model;
    use smt::{TermId, Terms};

    use super::*;

    /// Bits in which extreme or similar exponents and long runs of equal bits are likely.
    fn sample(random: &mut Pcg32, width: u32) -> u64 {
        let format = Format::of_width(width);
        let centres = [
            0,
            format.bias / 2,
            format.bias,
            format.bias + 32,
            format.bias + 64,
            format.bias - 127,
        ];
        let spread = [1, 3, 60, 1024][random.random_range(0..4)];
        let exponent =
            centres[random.random_range(0..centres.len())] + random.random_range(0..=2 * spread);
        let exponent = exponent.wrapping_sub(spread) & format.special_exponent();
        let (bits, shift) = (random.random::<u64>(), random.random_range(0..64));
        let fraction =
            [0, bits, bits << shift, bits >> shift, !(bits >> shift)][random.random_range(0..5)];
        let fraction = fraction & ((1 << (format.precision - 1)) - 1);
        random.random_range(0..2_u64) << (width - 1) | exponent << (format.precision - 1) | fraction
    }

    /// Compares a circuit with the folding of constant terms, which uses the processor's arithmetic.
    fn check(
        build: impl Fn(&mut Floats<'_>, Word, Word) -> Word,
        fold: impl Fn(&mut Terms, TermId, TermId) -> TermId,
    ) {
        let mut random = Pcg32::seed_from_u64(0);
        for width in [32, 64] {
            let (mut circuit, mut terms) = (Circuit::default(), Terms::new());
            let [left, right] = [0, 1].map(|number| circuit.input(number, width));
            let result = build(&mut Floats { circuit: &mut circuit }, left, right);
            for _ in 0..random_tests::rounds(3000) {
                let [x, y] = [(); 2].map(|()| sample(&mut random, width));
                let [a, b] = [x, y].map(|bits| terms.bv(width, bits.into()));
                let folded = fold(&mut terms, a, b);
                let expected = terms.as_bv(folded).unwrap_or((folded == TermId::TRUE).into());
                let found = Model::new([(left, x), (right, y)]).value(&circuit, result);
                assert_eq!(u128::from(found), expected, "{x:#x} and {y:#x}");
            }
        }
    }

    #[test]
    fn arithmetic_agrees_with_the_processor() {
        for op in [FpBin::Add, FpBin::Sub, FpBin::Mul, FpBin::Div] {
            check(|floats, a, b| floats.binary(op, a, b), |terms, a, b| terms.fp_bin(op, a, b));
        }
        for op in [FpCmp::Eq, FpCmp::Lt, FpCmp::Le] {
            check(|floats, a, b| floats.compare(op, a, b), |terms, a, b| terms.fp_cmp(op, a, b));
        }
    }

    #[test]
    fn conversions_agree_with_the_processor() {
        for (signed, bits) in [(false, 32), (true, 32), (false, 64), (true, 64)] {
            for op in [
                FpUn::ToFloat { bits },
                FpUn::FromInt { signed, bits },
                FpUn::ToInt { signed, bits },
            ] {
                check(|floats, a, _| floats.unary(op, a), |terms, a, _| terms.fp_un(op, a));
            }
        }
    }
}
