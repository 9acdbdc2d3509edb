// SPDX-License-Identifier: Apache-2.0
//! The instructions on lanes of integers. Lanes are extended to 64 bits, so that the intermediate
//! results of narrower ones are exact.

use c_expand::Val;
use c_sema::types::{Type, int};
use cfa::{BinOp, CmpOp, ExprId, Exprs, IntTy, UnOp};

use super::{field, lanes, select, signed, unsigned, vector};
use crate::Caller;

const WIDE: IntTy = signed(64);

/// What is computed from the corresponding lanes of two vectors.
#[derive(Clone, Copy)]
enum Operation {
    Wrapping(BinOp),
    Saturating(BinOp),
    /// `~left & right`.
    AndNot,
    /// The mean, rounded up.
    Average,
    /// The absolute difference.
    Distance,
    Minimum,
    Maximum,
    /// The upper half of the product.
    HighProduct,
    Equal,
    Greater,
}

impl Operation {
    /// The operation of an instruction, and the type of its lanes.
    fn of(name: &str) -> Option<(Self, IntTy)> {
        Some(match name {
            "pand" | "andps" | "andpd" => (Self::Wrapping(BinOp::BitAnd), WIDE),
            "por" | "orps" | "orpd" => (Self::Wrapping(BinOp::BitOr), WIDE),
            "pxor" | "xorps" | "xorpd" => (Self::Wrapping(BinOp::BitXor), WIDE),
            "pandn" | "andnps" | "andnpd" => (Self::AndNot, WIDE),
            _ => match split_width(name)? {
                ("padd", bits) => (Self::Wrapping(BinOp::Add), signed(bits)),
                ("psub", bits) => (Self::Wrapping(BinOp::Sub), signed(bits)),
                (_, 64) => return None,
                ("pmull", bits) => (Self::Wrapping(BinOp::Mul), signed(bits)),
                ("padds", bits) => (Self::Saturating(BinOp::Add), signed(bits)),
                ("paddus", bits) => (Self::Saturating(BinOp::Add), unsigned(bits)),
                ("psubs", bits) => (Self::Saturating(BinOp::Sub), signed(bits)),
                ("psubus", bits) => (Self::Saturating(BinOp::Sub), unsigned(bits)),
                ("pavg", bits) => (Self::Average, unsigned(bits)),
                ("pmins", bits) => (Self::Minimum, signed(bits)),
                ("pminu", bits) => (Self::Minimum, unsigned(bits)),
                ("pmaxs", bits) => (Self::Maximum, signed(bits)),
                ("pmaxu", bits) => (Self::Maximum, unsigned(bits)),
                ("pmulh", bits) => (Self::HighProduct, signed(bits)),
                ("pmulhu", bits) => (Self::HighProduct, unsigned(bits)),
                ("pcmpeq", bits) => (Self::Equal, signed(bits)),
                ("pcmpgt", bits) => (Self::Greater, signed(bits)),
                _ => return None,
            },
        })
    }

    fn apply(self, exprs: &mut Exprs, lane: IntTy, left: ExprId, right: ExprId) -> ExprId {
        let is_greater = exprs.cmp(CmpOp::Lt, right, left);
        match self {
            Self::Wrapping(op) => exprs.binary(op, left, right),
            Self::Saturating(op) => {
                let exact = exprs.binary(op, left, right);
                saturate(exprs, exact, lane)
            }
            Self::AndNot => {
                let inverted = exprs.unary(UnOp::BitNot, left);
                exprs.binary(BinOp::BitAnd, inverted, right)
            }
            Self::Average => {
                let sum = exprs.binary(BinOp::Add, left, right);
                let sum = with_constant(exprs, BinOp::Add, sum, 1);
                with_constant(exprs, BinOp::Shr, sum, 1)
            }
            Self::Distance => {
                let difference = exprs.binary(BinOp::Sub, left, right);
                let negated = exprs.unary(UnOp::Neg, difference);
                exprs.ite(is_greater, difference, negated)
            }
            Self::Minimum => exprs.ite(is_greater, right, left),
            Self::Maximum => exprs.ite(is_greater, left, right),
            Self::HighProduct => {
                let product = exprs.binary(BinOp::Mul, left, right);
                with_constant(exprs, BinOp::Shr, product, lane.bits)
            }
            Self::Equal => {
                let is_equal = exprs.cmp(CmpOp::Eq, left, right);
                ones_if(exprs, is_equal)
            }
            Self::Greater => ones_if(exprs, is_greater),
        }
    }

    /// The results for all lanes of two `operands`.
    fn on_lanes(self, out: &mut impl Caller, lane: IntTy, operands: &[Val]) -> Option<Vec<ExprId>> {
        let [left, right] = operands else { return None };
        let pairs = wide_lanes(out, left, lane)?.into_iter().zip(wide_lanes(out, right, lane)?);
        Some(pairs.map(|(left, right)| self.apply(out.exprs(), lane, left, right)).collect())
    }
}

/// Splits the name of an instruction into its stem and the bits of a lane.
fn split_width(name: &str) -> Option<(&str, u32)> {
    let mut widths = [('b', 8), ('w', 16), ('d', 32), ('q', 64)].into_iter();
    widths.find_map(|(letter, bits)| Some((name.strip_suffix(letter)?, bits)))
}

fn wide_lanes(out: &mut impl Caller, value: &Val, lane: IntTy) -> Option<Vec<ExprId>> {
    Some(lanes(out, value, lane)?.into_iter().map(|it| out.exprs().cast(it, WIDE)).collect())
}

fn with_constant(exprs: &mut Exprs, op: BinOp, left: ExprId, right: u32) -> ExprId {
    let right = exprs.constant(exprs.ty(left), right.into());
    exprs.binary(op, left, right)
}

/// A lane whose bits all equal a truth value.
pub(super) fn ones_if(exprs: &mut Exprs, truth: ExprId) -> ExprId {
    let bit = exprs.cast(truth, WIDE);
    exprs.unary(UnOp::Neg, bit)
}

/// The number of the type `to` that is nearest to `value`.
fn saturate(exprs: &mut Exprs, value: ExprId, to: IntTy) -> ExprId {
    let [least, greatest] = [to.min(), to.max()].map(|bound| exprs.constant(WIDE, bound));
    let value = Operation::Maximum.apply(exprs, to, value, least);
    Operation::Minimum.apply(exprs, to, value, greatest)
}

/// The sums of each `count` adjacent lanes.
fn sums(exprs: &mut Exprs, lanes: &[ExprId], count: usize) -> Vec<ExprId> {
    let sum = |group: &[ExprId]| {
        group[1..].iter().fold(group[0], |sum, &lane| exprs.binary(BinOp::Add, sum, lane))
    };
    lanes.chunks(count).map(sum).collect()
}

/// The result of the instruction `name`; `None` if it is none of this module.
pub(super) fn compute(out: &mut impl Caller, name: &str, operands: &[Val]) -> Option<Val> {
    if let Some((operation, lane)) = Operation::of(name) {
        let result = operation.on_lanes(out, lane, operands)?;
        let result = vector(out, &result, int(lane.bits, true));
        return Some(out.convert(result, &operands[0].ty()));
    }
    let product = Operation::Wrapping(BinOp::Mul);
    let (result, bits) = match (name, operands) {
        ("undef", []) => (vec![out.size(0); 2], 64),
        ("vec_init_v2si" | "vec_init_v4hi" | "vec_init_v8qi", [_, ..]) => {
            let lanes = Vec::from_iter(operands.iter().map(|it| out.promoted(it.clone())));
            (lanes, 64 / operands.len() as u32)
        }
        ("pmovmskb", [value]) => return sign_bits(out, value, 8),
        ("movmskps", [value]) => return sign_bits(out, value, 32),
        ("movmskpd", [value]) => return sign_bits(out, value, 64),
        ("packsswb", [_, _]) => (pack(out, operands, signed(8))?, 8),
        ("packuswb", [_, _]) => (pack(out, operands, unsigned(8))?, 8),
        ("packssdw", [_, _]) => (pack(out, operands, signed(16))?, 16),
        ("pmaddwd", _) => {
            let products = product.on_lanes(out, signed(16), operands)?;
            (sums(out.exprs(), &products, 2), 32)
        }
        ("psadbw", _) => {
            let distances = Operation::Distance.on_lanes(out, unsigned(8), operands)?;
            (sums(out.exprs(), &distances, 8), 64)
        }
        ("pmuludq", _) => {
            (product.on_lanes(out, unsigned(32), operands)?.into_iter().step_by(2).collect(), 64)
        }
        (_, [value, count]) if name.starts_with("pslldqi") || name.starts_with("psrldqi") => {
            return shift_bytes(out, name, value, count);
        }
        (_, [value, count]) => return shift_lanes(out, name, value, count),
        _ => return None,
    };
    Some(vector(out, &result, int(bits, true)))
}

/// The result of clang's `__builtin_elementwise_NAME`.
pub(super) fn elementwise(out: &mut impl Caller, name: &str, operands: &[Val]) -> Option<Val> {
    let operation = match name {
        "min" => Operation::Minimum,
        "max" => Operation::Maximum,
        "add_sat" => Operation::Saturating(BinOp::Add),
        "sub_sat" => Operation::Saturating(BinOp::Sub),
        _ => return None,
    };
    let lane = operands.first()?.ty().elements()?.0.integer().filter(|it| it.bits < WIDE.bits)?;
    let result = operation.on_lanes(out, lane, operands)?;
    Some(vector(out, &result, Type::Int(lane)))
}

/// An `int` with the highest bit of each lane.
fn sign_bits(out: &mut impl Caller, value: &Val, bits: u32) -> Option<Val> {
    let (lanes, exprs) = (lanes(out, value, unsigned(bits))?, out.exprs());
    let mut result = exprs.constant(unsigned(64), 0);
    for (position, lane) in (0..).zip(lanes) {
        let lane = exprs.cast(lane, unsigned(64));
        let sign = with_constant(exprs, BinOp::Shr, lane, bits - 1);
        let sign = with_constant(exprs, BinOp::Shl, sign, position);
        result = exprs.binary(BinOp::BitOr, result, sign);
    }
    let result = out.saved(result);
    Some(out.int_value(result))
}

/// The signed lanes of all `operands`, saturated to the type `to` of half their width.
fn pack(out: &mut impl Caller, operands: &[Val], to: IntTy) -> Option<Vec<ExprId>> {
    let mut result = Vec::new();
    for operand in operands {
        let lanes = wide_lanes(out, operand, signed(2 * to.bits))?;
        result.extend(lanes.into_iter().map(|lane| saturate(out.exprs(), lane, to)));
    }
    Some(result)
}

/// Shifts a whole vector by some bytes.
fn shift_bytes(out: &mut impl Caller, name: &str, value: &Val, count: &Val) -> Option<Val> {
    // clang counts bytes, and gcc bits.
    let count = field(out, count, if name.ends_with("_byteshift") { 0 } else { 3 }, 0xff);
    let op = if name.starts_with("psll") { BinOp::Sub } else { BinOp::Add };
    let (bytes, mut result) = (lanes(out, value, unsigned(8))?, Vec::new());
    for position in 0..bytes.len() {
        let position = out.exprs().constant(unsigned(32), position as i128);
        let source = out.exprs().binary(op, position, count);
        result.push(select(out, &bytes, source));
    }
    let result = vector(out, &result, int(8, false));
    Some(out.convert(result, &value.ty()))
}

/// Shifts each lane by a number or by the low 64 bits of a vector. Any count is valid.
fn shift_lanes(out: &mut impl Caller, name: &str, value: &Val, count: &Val) -> Option<Val> {
    let (op, lane) = match split_width(name.trim_end_matches('i'))? {
        ("psll", bits) => (BinOp::Shl, unsigned(bits)),
        ("psrl", bits) => (BinOp::Shr, unsigned(bits)),
        ("psra", bits) => (BinOp::Shr, signed(bits)),
        _ => return None,
    };
    let count = match lanes(out, count, unsigned(64)) {
        Some(lanes) => lanes[0],
        None => out.scalar(count.clone(), &int(64, false)),
    };
    let (mut lanes, exprs) = (lanes(out, value, lane)?, out.exprs());
    let wide = IntTy { bits: 64, ..lane };
    let most = exprs.constant(unsigned(64), (lane.bits - 1).into());
    let is_excessive = exprs.cmp(CmpOp::Lt, most, count);
    let count = exprs.ite(is_excessive, most, count);
    let (count, zero) = (exprs.cast(count, wide), exprs.constant(wide, 0));
    for bits in &mut lanes {
        let extended = exprs.cast(*bits, wide);
        let shifted = exprs.binary(op, extended, count);
        *bits = if lane.signed { shifted } else { exprs.ite(is_excessive, zero, shifted) };
    }
    Some(vector(out, &lanes, int(lane.bits, true)))
}
