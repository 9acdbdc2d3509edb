// SPDX-License-Identifier: Apache-2.0
//! IEEE 754 binary32 and binary64 operations on bit-vectors.
//!
//! Floats are represented by their bits, so memory and unions need no special treatment, and
//! negation and absolute value are bitwise. NaN results are canonical. Arithmetic rounds to
//! nearest, ties to even, and is evaluated with the host's floats.

use test_assertions::{test_assert, test_assert_eq};

use super::ids::TermId;
use super::ite_lifting::LeafOp;
use super::node::{FpBin, FpCmp, FpUn, Rounding, Term};
use super::semantics::{from_signed, to_signed};
use super::store::Terms;

/// The canonical quiet NaN for a width of 32 or 64.
pub fn canonical_nan(width: u32) -> u128 {
    if width == 32 { 0x7fc0_0000 } else { 0x7ff8_0000_0000_0000 }
}

fn single(bits: u128) -> f32 {
    f32::from_bits(bits as u32)
}

fn double(bits: u128) -> f64 {
    f64::from_bits(bits as u64)
}

/// The value of a bit pattern; exact in both formats.
fn decode(width: u32, bits: u128) -> f64 {
    if width == 32 { f64::from(single(bits)) } else { double(bits) }
}

/// Rounds to the nearest value of a format.
fn encode(width: u32, v: f64) -> u128 {
    if width == 32 { of_single(v as f32) } else { of_double(v) }
}

fn of_single(v: f32) -> u128 {
    if v.is_nan() { canonical_nan(32) } else { u128::from(v.to_bits()) }
}

fn of_double(v: f64) -> u128 {
    if v.is_nan() { canonical_nan(64) } else { u128::from(v.to_bits()) }
}

pub(crate) fn fp_bin(op: FpBin, width: u32, a: u128, b: u128) -> u128 {
    if width == 32 {
        let (a, b) = (single(a), single(b));
        of_single(match op {
            FpBin::Add => a + b,
            FpBin::Sub => a - b,
            FpBin::Mul => a * b,
            FpBin::Div => a / b,
        })
    } else {
        let (a, b) = (double(a), double(b));
        of_double(match op {
            FpBin::Add => a + b,
            FpBin::Sub => a - b,
            FpBin::Mul => a * b,
            FpBin::Div => a / b,
        })
    }
}

pub(crate) fn fp_cmp(op: FpCmp, width: u32, a: u128, b: u128) -> bool {
    let (a, b) = (decode(width, a), decode(width, b));
    match op {
        FpCmp::Eq => a == b,
        FpCmp::Lt => a < b,
        FpCmp::Le => a <= b,
    }
}

fn rounded(rounding: Rounding, v: f64) -> f64 {
    match rounding {
        Rounding::NearestEven => v.round_ties_even(),
        Rounding::NearestAway => v.round(),
        Rounding::TowardZero => v.trunc(),
        Rounding::Up => v.ceil(),
        Rounding::Down => v.floor(),
    }
}

/// The inclusive lower and exclusive upper bound of an integer type of `bits` bits, as floats of
/// `width` bits. A float converts if its integral part lies between them.
pub fn int_limits(width: u32, signed: bool, bits: u32) -> (u128, u128) {
    let (least, limit) = if signed {
        let half = 2f64.powi(bits as i32 - 1);
        (-half, half)
    } else {
        (0.0, 2f64.powi(bits as i32))
    };
    (encode(width, least), encode(width, limit))
}

/// The result of an out-of-range conversion to an integer: x86's "integer indefinite".
pub fn integer_indefinite(bits: u32) -> u128 {
    1 << (bits - 1)
}

pub(crate) fn fp_un(op: FpUn, width: u32, a: u128) -> u128 {
    match op {
        FpUn::Sqrt if width == 32 => of_single(single(a).sqrt()),
        FpUn::Sqrt => of_double(double(a).sqrt()),
        // Exact for binary32 too, since the result is representable.
        FpUn::Round(rounding) => encode(width, rounded(rounding, decode(width, a))),
        FpUn::ToFloat { bits } => encode(bits, decode(width, a)),
        FpUn::FromInt { signed, bits } => match (signed, bits) {
            (true, 32) => of_single(to_signed(width, a) as f32),
            (true, _) => of_double(to_signed(width, a) as f64),
            (false, 32) => of_single(a as f32),
            (false, _) => of_double(a as f64),
        },
        FpUn::ToInt { signed, bits } => {
            let number = |bits| decode(width, bits);
            let (least, limit) = int_limits(width, signed, bits);
            let v = number(a).trunc();
            if v >= number(least) && v < number(limit) {
                if signed { from_signed(bits, v as i128) } else { v as u128 }
            } else {
                integer_indefinite(bits)
            }
        }
    }
}

impl FpUn {
    /// The width of the result for an operand of the given width.
    pub(crate) fn result_width(self, operand: u32) -> u32 {
        match self {
            FpUn::Sqrt | FpUn::Round(_) => operand,
            FpUn::FromInt { bits, .. } | FpUn::ToInt { bits, .. } | FpUn::ToFloat { bits } => bits,
        }
    }
}

impl Terms {
    /// A unary floating-point operation or a conversion.
    pub fn fp_un(&mut self, op: FpUn, a: TermId) -> TermId {
        let width = self.width(a);
        test_assert!(
            matches!(op, FpUn::FromInt { .. }) || matches!(width, 32 | 64),
            "a number of 32 or 64 bits"
        );
        test_assert!(matches!(op, FpUn::ToInt { .. }) || matches!(op.result_width(width), 32 | 64));
        if let Some(k) = self.as_bv(a) {
            return self.bv(op.result_width(width), fp_un(op, width, k));
        }
        if let Some(t) = self.on_leaves(LeafOp::FpUn(op), a, false) {
            return t;
        }
        if !matches!(op, FpUn::FromInt { .. }) && self.is_known_nan(a) {
            let result = fp_un(op, width, canonical_nan(width));
            return self.bv(op.result_width(width), result);
        }
        match (op, self.get(a)) {
            (FpUn::ToFloat { bits }, &Term::FpBin(..)) if bits == width => a,
            // A zero-extended operand converts like the unsigned original.
            (FpUn::FromInt { bits, .. }, &Term::Zext { arg, .. }) => {
                self.fp_un(FpUn::FromInt { signed: false, bits }, arg)
            }
            (FpUn::FromInt { signed: true, bits }, &Term::Sext { arg, .. }) => {
                self.fp_un(FpUn::FromInt { signed: true, bits }, arg)
            }
            // A lossless round trip.
            (FpUn::ToInt { signed, bits }, &Term::FpUn(FpUn::FromInt { signed: from, .. }, x))
                if self.width(x) <= bits
                    && (signed == from || !from && self.width(x) < bits)
                    && {
                        let precision = if width == 32 { 24 } else { 53 };
                        self.width(x) <= precision
                    } =>
            {
                self.extend(bits, x, from)
            }
            _ => self.intern(Term::FpUn(op, a)),
        }
    }

    /// A binary floating-point operation on numbers of one format.
    pub fn fp_bin(&mut self, op: FpBin, a: TermId, b: TermId) -> TermId {
        test_assert_eq!(self.sort(a), self.sort(b), "operands of one sort");
        let width = self.width(a);
        test_assert!(matches!(width, 32 | 64), "numbers of 32 or 64 bits");
        // Commutative, because NaN results are canonical.
        let (a, b) = if matches!(op, FpBin::Add | FpBin::Mul) && b < a { (b, a) } else { (a, b) };
        if self.is_known_nan(a) || self.is_known_nan(b) {
            return self.bv(width, canonical_nan(width));
        }
        let pushed = match (self.as_bv(a), self.as_bv(b)) {
            (Some(x), Some(y)) => return self.bv(width, fp_bin(op, width, x, y)),
            (None, Some(_)) => self.on_leaves(LeafOp::FpLeft(op, b), a, false),
            (Some(_), None) => self.on_leaves(LeafOp::FpRight(op, a), b, false),
            (None, None) => None,
        };
        pushed.unwrap_or_else(|| self.intern(Term::FpBin(op, a, b)))
    }

    /// Compares floats of one format; false if an operand is NaN.
    pub fn fp_cmp(&mut self, op: FpCmp, a: TermId, b: TermId) -> TermId {
        test_assert_eq!(self.sort(a), self.sort(b), "operands of one sort");
        let width = self.width(a);
        test_assert!(matches!(width, 32 | 64), "numbers of 32 or 64 bits");
        let (a, b) = if op == FpCmp::Eq && b < a { (b, a) } else { (a, b) };
        let pushed = match (self.as_bv(a), self.as_bv(b)) {
            (Some(x), Some(y)) => return self.bool(fp_cmp(op, width, x, y)),
            _ if self.is_known_nan(a) || self.is_known_nan(b) => return TermId::FALSE,
            (None, Some(_)) => self.on_leaves(LeafOp::FpCmpLeft(op, b), a, true),
            (Some(_), None) => self.on_leaves(LeafOp::FpCmpRight(op, a), b, true),
            (None, None) => None,
        };
        if let Some(t) = pushed {
            return t;
        }
        match op {
            FpCmp::Lt if a == b => TermId::FALSE,
            // Holds unless `a` is NaN.
            FpCmp::Le if a == b => self.fp_cmp(FpCmp::Eq, a, a),
            // A converted integer is never NaN.
            FpCmp::Eq if a == b && matches!(self.get(a), Term::FpUn(FpUn::FromInt { .. }, _)) => {
                TermId::TRUE
            }
            _ => self.intern(Term::FpCmp(op, a, b)),
        }
    }

    /// Whether the known bits imply NaN.
    fn is_known_nan(&self, a: TermId) -> bool {
        let quiet = canonical_nan(self.width(a));
        match self.as_bv(a) {
            Some(bits) if self.width(a) == 32 => single(bits).is_nan(),
            Some(bits) => double(bits).is_nan(),
            None => self.ones(a) & quiet == quiet,
        }
    }
}
