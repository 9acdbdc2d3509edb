// SPDX-License-Identifier: Apache-2.0
//! Machine types and operators, and the concrete semantics of the integer operators.

use std::fmt;

use serde::{Deserialize, Serialize};
use thiserror::Error;

/// An integer type of the machine: its width in bits and its signedness. Values are kept in the
/// range of the type, and all arithmetic wraps around (two's complement), also the signed one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct IntTy {
    /// Width in bits: 8, 16, 32 or 64.
    pub bits: u32,
    /// Whether the type is signed.
    pub signed: bool,
}

impl IntTy {
    /// `int` of all supported machine models, and the type of comparisons and logical operators.
    pub const INT: IntTy = IntTy { bits: 32, signed: true };

    /// A C type with this width and signedness in all supported machine models.
    pub fn c_name(self) -> &'static str {
        match (self.bits, self.signed) {
            (8, true) => "signed char",
            (8, false) => "unsigned char",
            (16, true) => "short",
            (16, false) => "unsigned short",
            (32, true) => "int",
            (32, false) => "unsigned int",
            (_, true) => "long long",
            (_, false) => "unsigned long long",
        }
    }

    /// The least value of the type.
    #[inline]
    pub fn min(self) -> i128 {
        if self.signed { -(1i128 << (self.bits - 1)) } else { 0 }
    }

    /// The greatest value of the type.
    #[inline]
    pub fn max(self) -> i128 {
        if self.signed { (1i128 << (self.bits - 1)) - 1 } else { (1i128 << self.bits) - 1 }
    }

    /// The value of the type that is congruent to `value` modulo 2^bits.
    #[inline]
    pub fn wrap(self, value: i128) -> i128 {
        // Extends the low bits, by the sign or by zeros; a division by 2^bits would be much slower.
        let unused = i128::BITS - self.bits;
        let high = value << unused;
        if self.signed { high >> unused } else { (high.cast_unsigned() >> unused).cast_signed() }
    }
}

/// A unary operator on integers; operand and result have the same type.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum UnOp {
    /// Two's-complement negation.
    Neg,
    /// Bitwise complement.
    BitNot,
}

/// A binary operator on integers. Operands and result have the same type; for shifts the result has
/// the type of the left operand and the right operand has been converted to that type too.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum BinOp {
    /// Wrapping addition.
    Add,
    /// Wrapping subtraction.
    Sub,
    /// Wrapping multiplication.
    Mul,
    /// 1 if the mathematical product is outside of the type, else 0.
    MulOverflows,
    /// Division that truncates towards zero; undefined for a zero divisor.
    Div,
    /// Remainder with the sign of the dividend; undefined for a zero divisor.
    Rem,
    /// Left shift; undefined when the right operand is negative or not below the width.
    Shl,
    /// Right shift, arithmetic for signed types; undefined as for [`BinOp::Shl`].
    Shr,
    /// Bitwise and.
    BitAnd,
    /// Bitwise or.
    BitOr,
    /// Bitwise exclusive or.
    BitXor,
}

/// A comparison of two operands of one type; `>` and `>=` are written with exchanged operands.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum CmpOp {
    /// Equal.
    Eq,
    /// Different.
    Ne,
    /// Less, signed or unsigned as the operands are.
    Lt,
    /// Less or equal, signed or unsigned as the operands are.
    Le,
}

impl CmpOp {
    /// The operator and operands of `left self right` if `truth` is true, and otherwise of its
    /// negation on integers: `!(a < b)` becomes `b <= a`.
    pub fn holding<T>(self, left: T, right: T, truth: bool) -> (CmpOp, T, T) {
        match (self, truth) {
            (_, true) => (self, left, right),
            (CmpOp::Eq, false) => (CmpOp::Ne, left, right),
            (CmpOp::Ne, false) => (CmpOp::Eq, left, right),
            (CmpOp::Lt, false) => (CmpOp::Le, right, left),
            (CmpOp::Le, false) => (CmpOp::Lt, right, left),
        }
    }
}

/// A floating-point format of IEEE 754. A value of such a type is held as its bits in an unsigned
/// integer of the same width, so that memory, unions and pointer casts see nothing special in it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum FloatTy {
    /// binary32, `float`.
    F32,
    /// binary64, `double`.
    F64,
}

impl FloatTy {
    /// The integer type of the bits.
    pub fn bits(self) -> IntTy {
        IntTy { bits: if self == FloatTy::F32 { 32 } else { 64 }, signed: false }
    }

    /// The mask of the sign bit.
    pub fn sign_bit(self) -> i128 {
        1 << (self.bits().bits - 1)
    }

    /// The value with the bit pattern `bits`. Every binary32 value is exactly a binary64 value.
    #[inline]
    pub fn decode(self, bits: i128) -> f64 {
        match self {
            FloatTy::F32 => f64::from(f32::from_bits(bits as u32)),
            FloatTy::F64 => f64::from_bits(bits as u64),
        }
    }

    /// The bit pattern of `value`, rounded to nearest; canonical for NaN.
    #[inline]
    pub fn encode(self, value: f64) -> i128 {
        match self {
            FloatTy::F32 if value.is_nan() => 0x7fc0_0000,
            FloatTy::F64 if value.is_nan() => 0x7ff8_0000_0000_0000,
            FloatTy::F32 => (value as f32).to_bits().into(),
            FloatTy::F64 => value.to_bits().into(),
        }
    }

    /// Rounds to the nearest value of the format.
    #[inline]
    pub fn round(self, value: f64) -> f64 {
        if self == FloatTy::F32 { f64::from(value as f32) } else { value }
    }

    /// The least value of the format above `self.round(value)`.
    pub fn next_up(self, value: f64) -> f64 {
        if self == FloatTy::F32 { f64::from((value as f32).next_up()) } else { value.next_up() }
    }

    /// The greatest value of the format below `self.round(value)`.
    pub fn next_down(self, value: f64) -> f64 {
        -self.next_up(-value)
    }

    /// The other format.
    pub fn other(self) -> FloatTy {
        if self == FloatTy::F32 { FloatTy::F64 } else { FloatTy::F32 }
    }
}

/// A binary operator on floating-point numbers, rounding to nearest, ties to even. A NaN result is
/// canonical: quiet, positive, without payload.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum FloatOp {
    /// Sum.
    Add,
    /// Difference.
    Sub,
    /// Product.
    Mul,
    /// Quotient.
    Div,
}

/// A function on floating-point numbers with an exactly defined result; canonical as for
/// [`FloatOp`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum FloatFn {
    /// Square root, rounded to nearest.
    Sqrt,
    /// The greatest integral value that is not above the argument.
    Floor,
    /// The least integral value that is not below the argument.
    Ceil,
    /// The integral part.
    Trunc,
    /// The nearest integral value, halves away from zero.
    Round,
    /// The nearest integral value, halves to even.
    RoundEven,
}

impl fmt::Display for IntTy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.bits, self.signed) {
            (32, true) => f.write_str("int"),
            (32, false) => f.write_str("unsigned"),
            (bits, true) => write!(f, "int{bits}_t"),
            (bits, false) => write!(f, "uint{bits}_t"),
        }
    }
}

/// Why an expression has no value.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Error)]
pub enum Undefined {
    /// The right operand of `/` or `%` is 0.
    #[error("division by zero")]
    DivisionByZero,
    /// The quotient is greater than the greatest value of the type.
    #[error("overflow in a division")]
    DivisionOverflow,
    /// The right operand of `<<` or `>>` is negative or not less than the width.
    #[error("shift by a negative or too large amount")]
    ShiftOutOfRange,
    /// The integral part of a floating-point number is no value of the integer type it is converted
    /// to.
    #[error("conversion of a floating-point number out of the range of the integer type")]
    ConversionOutOfRange,
}

/// The value of a unary operator.
#[inline]
pub fn unary_value(op: UnOp, ty: IntTy, arg: i128) -> i128 {
    match op {
        UnOp::Neg => ty.wrap(-arg),
        UnOp::BitNot => ty.wrap(!arg),
    }
}

/// The value of a binary operator whose operands are values of `ty`.
///
/// # Errors
/// If C leaves the division or shift undefined.
#[inline]
pub fn binary_value(op: BinOp, ty: IntTy, left: i128, right: i128) -> Result<i128, Undefined> {
    let value = match op {
        BinOp::Add => left + right,
        BinOp::Sub => left - right,
        // 64-bit operands have a product of at most 128 bits; wrapping keeps the low bits exact.
        BinOp::Mul => left.wrapping_mul(right),
        BinOp::MulOverflows => {
            i128::from(!(ty.min()..=ty.max()).contains(&left.saturating_mul(right)))
        }
        BinOp::Div | BinOp::Rem if right == 0 => return Err(Undefined::DivisionByZero),
        BinOp::Div | BinOp::Rem if ty.signed && right == -1 && left == ty.min() => {
            return Err(Undefined::DivisionOverflow);
        }
        BinOp::Div => left / right,
        BinOp::Rem => left % right,
        BinOp::Shl | BinOp::Shr if right < 0 || right >= i128::from(ty.bits) => {
            return Err(Undefined::ShiftOutOfRange);
        }
        BinOp::Shl => left << right,
        BinOp::Shr => left >> right,
        BinOp::BitAnd => left & right,
        BinOp::BitOr => left | right,
        BinOp::BitXor => left ^ right,
    };
    Ok(ty.wrap(value))
}

/// The value of a comparison whose operands are values of one type.
#[inline]
pub fn cmp_value(op: CmpOp, left: i128, right: i128) -> bool {
    match op {
        CmpOp::Eq => left == right,
        CmpOp::Ne => left != right,
        CmpOp::Lt => left < right,
        CmpOp::Le => left <= right,
    }
}
