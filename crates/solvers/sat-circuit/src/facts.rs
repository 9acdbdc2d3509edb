// SPDX-License-Identifier: Apache-2.0
//! The abstract value of a word: an unsigned interval and the set of its residues modulo 64.

use crate::circuit::mask;
use crate::{Circuit, Kind, Op};

/// A superset of the values of a word.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Facts {
    /// The least value.
    pub low: u64,
    /// The greatest value.
    pub high: u64,
    /// Bit `r` is set if a value may be congruent to `r` modulo 64.
    residues: u64,
}

fn members(residues: u64) -> impl Iterator<Item = u32> {
    let rests = std::iter::successors(Some(residues), |rest| Some(rest & rest.wrapping_sub(1)));
    rests.take_while(|&rest| rest != 0).map(u64::trailing_zeros)
}

impl Facts {
    fn new(low: u64, high: u64, residues: u64) -> Self {
        let within = mask((high - low).min(63) as u32 + 1).rotate_left(low as u32);
        Self { low, high, residues: residues & within }
    }

    /// Whether a value is possible.
    pub fn contains(self, value: u64) -> bool {
        (self.low..=self.high).contains(&value) && self.residues >> (value % 64) & 1 == 1
    }

    /// Whether no value is in both.
    pub(crate) fn is_disjoint(self, other: Self) -> bool {
        self.high < other.low || other.high < self.low || self.residues & other.residues == 0
    }

    /// The range `low..=high` modulo `2^width`.
    fn wrapped(low: i128, high: i128, residues: u64, width: u32) -> Self {
        let residues = if width < 6 { !0 } else { residues };
        if low >> width == high >> width {
            Self::new(low as u64 & mask(width), high as u64 & mask(width), residues)
        } else {
            Self::new(0, mask(width), residues)
        }
    }

    fn sum(self, low: i128, high: i128, residues: u64, width: u32) -> Self {
        let sums = match self.residues == !0 || residues == !0 {
            true => !0,
            false => {
                members(residues).fold(0, |all, residue| all | self.residues.rotate_left(residue))
            }
        };
        Self::wrapped(i128::from(self.low) + low, i128::from(self.high) + high, sums, width)
    }

    fn apply(op: Op, a: Self, b: Self, width: u32) -> Self {
        let (all, range) = (mask(width), |low, high| Self::new(low, high, !0));
        let product = a.high.checked_mul(b.high).filter(|&product| product <= all);
        match op {
            Op::And => range(0, a.high.min(b.high)),
            Op::Or => {
                range(a.low.max(b.low), u64::MAX.unbounded_shr((a.high | b.high).leading_zeros()))
            }
            Op::Xor => range(0, u64::MAX.unbounded_shr((a.high | b.high).leading_zeros())),
            Op::Add => a.sum(b.low.into(), b.high.into(), b.residues, width),
            Op::Sub => a.sum(
                -i128::from(b.high),
                -i128::from(b.low),
                b.residues.reverse_bits().rotate_left(1),
                width,
            ),
            Op::Mul => {
                let scaled =
                    |all, residue| all | 1u64.rotate_left((b.low as u32).wrapping_mul(residue));
                let residues = if b.low == b.high && width >= 6 {
                    members(a.residues).fold(0, scaled)
                } else {
                    !0
                };
                Self::new(product.map_or(0, |_| a.low * b.low), product.unwrap_or(all), residues)
            }
            Op::Udiv if b.low > 0 => range(a.low / b.high, a.high / b.low),
            Op::Urem if b.low > 0 => range(0, a.high.min(b.high - 1)),
            Op::Urem | Op::Lshr => range(0, a.high),
            Op::Udiv | Op::Shl | Op::Ashr => range(0, all),
            Op::Eq => range(0, (!a.is_disjoint(b)).into()),
            Op::Ult => range((a.high < b.low).into(), (a.low < b.high).into()),
            Op::Umulo => range(0, product.is_none().into()),
        }
    }
}

impl Circuit {
    /// Computes bounds and residues for the result of the operation `kind` from those of its
    /// operands.
    pub(crate) fn derive(&self, kind: Kind, width: u32) -> Facts {
        let of = |word| self.facts(word);
        if let Some(value) = self.compute(kind, width, |word| self.value(word)) {
            return Facts::new(value, value, !0);
        }
        match kind {
            Kind::Const(_) | Kind::Input(_) => Facts::new(0, mask(width), !0),
            Kind::Address(base, offset) => {
                of(offset).sum(base.into(), base.into(), 1 << (base % 64), width)
            }
            Kind::Not(a) => Facts::new(mask(width) - of(a).high, mask(width) - of(a).low, !0),
            Kind::Apply(op, a, b) => Facts::apply(op, of(a), of(b), self.width(a)),
            Kind::Ite(_, a, b) => Facts::new(
                of(a).low.min(of(b).low),
                of(a).high.max(of(b).high),
                of(a).residues | of(b).residues,
            ),
            Kind::Extract(a, from) => {
                let residues = if from == 0 { of(a).residues } else { !0 };
                Facts::wrapped(
                    (of(a).low >> from).into(),
                    (of(a).high >> from).into(),
                    residues,
                    width,
                )
            }
            Kind::Concat(a, b) => {
                let shift = self.width(b);
                Facts::new(
                    of(a).low << shift | of(b).low,
                    of(a).high << shift | of(b).high,
                    if shift < 6 { !0 } else { of(b).residues },
                )
            }
            Kind::Extend(a, false) => of(a),
            Kind::Extend(a, true) => Facts::new(
                of(a).low,
                mask(width),
                if self.width(a) < 6 { !0 } else { of(a).residues },
            ),
        }
    }
}
