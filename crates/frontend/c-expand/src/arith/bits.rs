// SPDX-License-Identifier: Apache-2.0
//! Counting and permuting the bits of integers of any width up to 128 (C23 7.18; Warren, *Hacker's
//! Delight*, 2nd ed., chapters 5 and 7).

use crate::{Emitter, Val};
use c_sema::types::Type;
use cfa::{ExprId, IntTy};

use crate::arith::circuit::{Word, circuit};
use crate::arith::pair::Pair;

/// The end of a value at which a scan of its bits starts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum End {
    /// The most significant bit.
    Leading,
    /// The least significant bit.
    Trailing,
}

/// The value of a bit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Digit {
    /// 0.
    Zero,
    /// 1.
    One,
}

/// A bit operation on an integer, such as a population count or a rotation. Each operation is
/// defined for every argument, including 0.
#[derive(Clone, Copy)]
pub enum BitFunction {
    /// The number of consecutive bits with the given digit at the given end.
    Run(End, Digit),
    /// The position of the first bit with the given digit, counted from 1 at the given end; 0 if
    /// there is none.
    First(End, Digit),
    /// The number of bits with the given digit.
    Count(Digit),
    /// The number of ones modulo 2.
    Parity,
    /// Whether the value is a power of two.
    HasSingleBit,
    /// The number of bits up to and including the highest set bit; 0 for 0.
    Width,
    /// The number of bits after the sign that are equal to it.
    RedundantSignBits,
    /// The greatest power of two that does not exceed the value; 0 for 0.
    Floor,
    /// The least power of two that is at least the value; 0 if that power does not fit in the type.
    Ceiling,
    /// A rotation to the left by a count that is less than the width.
    RotateLeft(ExprId),
    /// Reverses the order of the groups of this many bits: 8 swaps the bytes, and 1 reverses the
    /// bits.
    Reverse(u32),
}

/// Applies a function to an integer of type `ty`, and converts the result to the integer type `to`.
pub fn bit_function(
    out: &mut impl Emitter,
    function: BitFunction,
    value: Val,
    ty: IntTy,
    to: &Type,
) -> Val {
    let words = out.words(value);
    let words = circuit(out, |circuit| {
        let mask = Pair::constant(circuit, u128::MAX >> (128 - ty.bits));
        let bits = Pair::input(circuit, &words, false).zip(mask, |bits, mask| bits & mask);
        Bits { bits, mask, width: ty.bits }.apply(function).words()
    });
    if to.is_multiword() {
        return out.value_of_words(&words, to);
    }
    let word = Type::Int(out.exprs().ty(words[0]));
    out.convert(Val::Int(words[0], word), to)
}

/// The symbolic operand of a bit function, zero-extended to 128 bits.
#[derive(Clone, Copy)]
struct Bits<'c> {
    bits: Pair<'c>,
    /// The constant whose lowest `width` bits are set.
    mask: Pair<'c>,
    width: u32,
}

impl<'c> Bits<'c> {
    fn apply(self, function: BitFunction) -> Pair<'c> {
        let Bits { bits, width, .. } = self;
        let circuit = bits.low.circuit;
        let (one, width) = (Pair::constant(circuit, 1), circuit.word(width.into()));
        Pair::of_low(match function {
            BitFunction::Run(end, Digit::Zero) => self.zeros_at(end),
            BitFunction::Run(end, Digit::One) => self.inverted().zeros_at(end),
            BitFunction::First(end, Digit::One) => bits.any().select(self.zeros_at(end) + 1, 0),
            BitFunction::First(end, Digit::Zero) => {
                return self.inverted().apply(BitFunction::First(end, Digit::One));
            }
            BitFunction::Count(Digit::One) => ones(bits),
            BitFunction::Count(Digit::Zero) => width - ones(bits),
            BitFunction::Parity => ones(bits) & 1,
            BitFunction::HasSingleBit => {
                (bits.any() & !bits.zip(bits.minus(one), |a, b| a & b).any()).word()
            }
            BitFunction::Width => significant_bits(bits),
            BitFunction::RedundantSignBits => {
                let is_negative = bits.shift_right(width - 1).any();
                width - 1 - significant_bits(Pair::select(is_negative, self.inverted().bits, bits))
            }
            BitFunction::Floor => {
                let power = one.shift_left((significant_bits(bits) - 1) & 127);
                return Pair::select(bits.any(), power, bits);
            }
            BitFunction::Ceiling => {
                let half = one.shift_left((significant_bits(bits.minus(one)) - 1) & 127);
                return Pair::select(one.below(bits), half.plus(half), one);
            }
            BitFunction::RotateLeft(count) => {
                let count = circuit.input(count);
                let rest = count.any().select(width - count, 0);
                return bits.shift_left(count).zip(bits.shift_right(rest), |a, b| a | b);
            }
            BitFunction::Reverse(group) => {
                let [high, low] = [bits.low, bits.high].map(|word| reversed(word, group));
                return Pair { high, low }.shift_right(circuit.word(128) - width);
            }
        })
    }

    fn inverted(self) -> Self {
        Bits { bits: self.bits.zip(self.mask, |bits, mask| bits ^ mask), ..self }
    }

    fn zeros_at(self, end: End) -> Word<'c> {
        let circuit = self.bits.low.circuit;
        match end {
            End::Leading => circuit.word(self.width.into()) - significant_bits(self.bits),
            End::Trailing => {
                let below = self.bits.minus(Pair::constant(circuit, 1));
                ones(below.zip(self.inverted().bits, |a, b| a & b))
            }
        }
    }
}

fn significant_bits(bits: Pair<'_>) -> Word<'_> {
    let circuit = bits.low.circuit;
    let low = bits.low.any().select(circuit.word(64) - bits.low.leading_zeros(), 0);
    bits.high.any().select(circuit.word(128) - bits.high.leading_zeros(), low)
}

/// The masks of the lower halves of all groups of 2, 4, ..., 64 bits.
const LOWER_HALVES: [u64; 6] = [
    0x5555_5555_5555_5555,
    0x3333_3333_3333_3333,
    0x0f0f_0f0f_0f0f_0f0f,
    0x00ff_00ff_00ff_00ff,
    0x0000_ffff_0000_ffff,
    0x0000_0000_ffff_ffff,
];

fn ones(bits: Pair<'_>) -> Word<'_> {
    let [high, low] = [bits.high, bits.low].map(|mut word| {
        for (level, mask) in LOWER_HALVES.into_iter().enumerate() {
            word = (word & mask) + ((word >> (1u64 << level)) & mask);
        }
        word
    });
    high + low
}

fn reversed(mut word: Word<'_>, group: u32) -> Word<'_> {
    for (level, mask) in LOWER_HALVES.into_iter().enumerate().skip(group.ilog2() as usize) {
        word = ((word & mask) << (1u64 << level)) | ((word >> (1u64 << level)) & mask);
    }
    word
}
