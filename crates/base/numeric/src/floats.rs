// SPDX-License-Identifier: Apache-2.0
//! Concrete IEEE 754 arithmetic on bit patterns, and C notation for floating-point values.
//!
//! Operations run in the host's binary64 arithmetic and NaN results are made canonical. Rounding
//! a binary64 result again to binary32 is exact for the operations here (Figueroa, *When is Double
//! Rounding Innocuous?*, 1995).

use crate::machine::{CmpOp, FloatFn, FloatOp, FloatTy, IntTy, Undefined};

impl FloatOp {
    #[inline]
    pub(crate) fn apply(self, left: f64, right: f64) -> f64 {
        match self {
            FloatOp::Add => left + right,
            FloatOp::Sub => left - right,
            FloatOp::Mul => left * right,
            FloatOp::Div => left / right,
        }
    }
}

impl FloatFn {
    pub(crate) fn apply(self, arg: f64) -> f64 {
        match self {
            FloatFn::Sqrt => arg.sqrt(),
            FloatFn::Floor => arg.floor(),
            FloatFn::Ceil => arg.ceil(),
            FloatFn::Trunc => arg.trunc(),
            FloatFn::Round => arg.round(),
            FloatFn::RoundEven => arg.round_ties_even(),
        }
    }
}

/// The bits of the result of an operator.
#[inline]
pub fn binary(op: FloatOp, ty: FloatTy, left: i128, right: i128) -> i128 {
    ty.encode(op.apply(ty.decode(left), ty.decode(right)))
}

/// The bits of the result of a function.
#[inline]
pub fn function(function: FloatFn, ty: FloatTy, arg: i128) -> i128 {
    ty.encode(function.apply(ty.decode(arg)))
}

/// Whether a comparison holds.
#[inline]
pub fn compare(op: CmpOp, ty: FloatTy, left: i128, right: i128) -> bool {
    let (l, r) = (ty.decode(left), ty.decode(right));
    match op {
        CmpOp::Eq => l == r,
        CmpOp::Ne => l != r,
        CmpOp::Lt => l < r,
        CmpOp::Le => l <= r,
    }
}

/// The bits of the number nearest to an integer of at most 64 bits.
#[inline]
pub fn from_int(to: FloatTy, value: i128) -> i128 {
    match to {
        FloatTy::F32 => (value as f32).to_bits().into(),
        FloatTy::F64 => (value as f64).to_bits().into(),
    }
}

/// The integral part as a value of an integer type.
///
/// # Errors
/// If the value is NaN or its integral part does not fit `ty`.
#[inline]
pub fn to_int(from: FloatTy, bits: i128, ty: IntTy) -> Result<i128, Undefined> {
    let value = from.decode(bits).trunc();
    // The cast saturates far outside every 64-bit type.
    let integer = value as i128;
    if value.is_nan() || integer < ty.min() || integer > ty.max() {
        return Err(Undefined::ConversionOutOfRange);
    }
    Ok(integer)
}

/// The bits of a number of format `from` in the other format.
#[inline]
pub fn convert(from: FloatTy, bits: i128) -> i128 {
    from.other().encode(from.decode(bits))
}

/// The shortest decimal notation that round-trips; `inf`, `nan`.
pub fn decimal(ty: FloatTy, bits: i128) -> String {
    let text = match ty {
        FloatTy::F32 => format!("{:?}", ty.decode(bits) as f32),
        FloatTy::F64 => format!("{:?}", ty.decode(bits)),
    };
    text.to_lowercase()
}

/// The exact hexadecimal notation of C, such as `0x1.8p+1`; `inf`; `nan` with its bits.
pub fn hexadecimal(ty: FloatTy, bits: i128) -> String {
    let wide = ty.decode(bits);
    let sign = if wide.is_sign_negative() { "-" } else { "" };
    if wide.is_nan() {
        return format!("nan({bits:#x})");
    }
    if wide.is_infinite() {
        return format!("{sign}inf");
    }
    let raw = wide.to_bits();
    let (field, fraction) = (raw >> 52 & 0x7ff, raw & ((1 << 52) - 1));
    let digits = format!("{fraction:013x}");
    let digits = digits.trim_end_matches('0');
    let point = if digits.is_empty() { "" } else { "." };
    let exponent = match (field, fraction) {
        (0, 0) => return format!("{sign}0x0p+0"),
        (0, _) => -1022,
        (field, _) => i64::try_from(field).expect("eleven bits") - 1023,
    };
    format!("{sign}0x{}{point}{digits}p{exponent:+}", u32::from(field != 0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_shown_exactly() {
        let table = [
            (FloatTy::F64, 1.5f64.to_bits(), "1.5", "0x1.8p+0"),
            (FloatTy::F64, (-0.0f64).to_bits(), "-0.0", "-0x0p+0"),
            (FloatTy::F64, 1e300f64.to_bits(), "1e300", "0x1.7e43c8800759cp+996"),
            (FloatTy::F64, 1, "5e-324", "0x0.0000000000001p-1022"),
            (FloatTy::F64, f64::NEG_INFINITY.to_bits(), "-inf", "-inf"),
            (FloatTy::F32, 0.1f32.to_bits().into(), "0.1", "0x1.99999ap-4"),
            (FloatTy::F32, 0x7fc0_0000, "nan", "nan(0x7fc00000)"),
        ];
        for (ty, bits, text, exact) in table {
            assert_eq!(decimal(ty, bits.into()), text);
            assert_eq!(hexadecimal(ty, bits.into()), exact);
        }
    }
}
