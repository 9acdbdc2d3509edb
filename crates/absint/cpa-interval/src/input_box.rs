// SPDX-License-Identifier: Apache-2.0
//! Boxes of program inputs and their bisection.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::ir::FloatTy;
use cfa::{EdgeId, Program, VarId};

use numeric::{FloatInterval, Interval, ValueInterval};

/// Identifies an input by its havoc edge and the number of earlier occurrences of that edge on the
/// path.
pub(crate) type Input = (EdgeId, u32);

/// A floating-point interval within this magnitude is bisected at its arithmetic midpoint. Other
/// intervals are bisected by ordinal, into halves with equally many representable values.
const LINEAR_MAGNITUDE: f64 = 16.0;
/// The width up to which a floating-point interval is bisected into halves with equally many
/// representable values, which isolates a single value faster.
const LINEAR_WIDTH: f64 = 1e-9;

/// The values of one input.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Part {
    /// An inclusive range of integers or bit patterns.
    Integers(i128, i128),
    /// An inclusive range of floats other than NaN. The bounds are ranks as computed by `ordinal`.
    Numbers(FloatTy, i128, i128),
    /// All NaNs.
    Nan(FloatTy),
    /// All values of a format.
    All(FloatTy),
}

/// The rank of a bit pattern in the order of floats: 0 for `+0.0`, -1 for `-0.0`.
fn ordinal(ty: FloatTy, bits: i128) -> i128 {
    let sign = ty.sign_bit();
    if bits < sign { bits } else { sign - 1 - bits }
}

/// The inverse of [`ordinal`].
fn from_ordinal(ty: FloatTy, ordinal: i128) -> i128 {
    let sign = ty.sign_bit();
    if ordinal >= 0 { ordinal } else { sign - 1 - ordinal }
}

impl Part {
    fn new(program: &Program, var: VarId) -> Self {
        let data = program.var(var);
        match data.float {
            Some(ty) => Part::All(ty),
            None if data.truth => Part::Integers(0, 1),
            None => Part::Integers(data.ty.min(), data.ty.max()),
        }
    }

    fn interval(self) -> ValueInterval {
        match self {
            Part::Integers(low, high) => ValueInterval::Int(Interval { low, high }),
            Part::Numbers(ty, low, high) if low == high => {
                ValueInterval::constant(from_ordinal(ty, low))
            }
            Part::Numbers(ty, low, high) => {
                let at = |ordinal| ty.decode(from_ordinal(ty, ordinal));
                ValueInterval::Float(FloatInterval::new(ty, at(low), at(high)))
            }
            Part::Nan(ty) => ValueInterval::Float(FloatInterval::nan(ty)),
            Part::All(ty) => ValueInterval::Float(FloatInterval::top(ty)),
        }
    }

    /// Partitions the values into two parts; `None` for a singleton.
    fn bisect(self) -> Option<(Part, Part)> {
        match self {
            Part::All(ty) => {
                let end = ty.encode(f64::INFINITY);
                Some((Part::Nan(ty), Part::Numbers(ty, -1 - end, end)))
            }
            Part::Integers(low, high) if low < high => {
                let middle = (low + high).div_euclid(2);
                Some((Part::Integers(low, middle), Part::Integers(middle + 1, high)))
            }
            Part::Numbers(ty, low, high) if low < high => {
                let middle = middle(ty, low, high);
                Some((Part::Numbers(ty, low, middle), Part::Numbers(ty, middle + 1, high)))
            }
            Part::Nan(ty) => {
                let (infinity, sign) = (ty.encode(f64::INFINITY), ty.sign_bit());
                Some((
                    Part::Integers(infinity + 1, sign - 1),
                    Part::Integers(sign + infinity + 1, 2 * sign - 1),
                ))
            }
            Part::Integers(..) | Part::Numbers(..) => None,
        }
    }

    /// A value near the midpoint.
    fn sample(self) -> i128 {
        match self {
            Part::Integers(low, high) => (low + high).div_euclid(2),
            Part::Numbers(ty, low, high) if low < high => from_ordinal(ty, middle(ty, low, high)),
            Part::Numbers(ty, low, _) => from_ordinal(ty, low),
            Part::Nan(ty) => ty.encode(f64::NAN),
            Part::All(_) => 0,
        }
    }
}

/// The ordinal at which to bisect, in `low..high`.
fn middle(ty: FloatTy, low: i128, high: i128) -> i128 {
    let (a, b) = (ty.decode(from_ordinal(ty, low)), ty.decode(from_ordinal(ty, high)));
    if a.abs().max(b.abs()) <= LINEAR_MAGNITUDE && b - a > LINEAR_WIDTH {
        ordinal(ty, ty.encode(f64::midpoint(a, b))).clamp(low, high - 1)
    } else {
        (low + high).div_euclid(2)
    }
}

/// A set of executions, given by an interval per input. Absent inputs are unconstrained.
#[derive(Clone, Default, Debug)]
pub(crate) struct InputBox {
    /// The values of each input and its number of bisections.
    parts: Rc<BTreeMap<Input, (Part, u32)>>,
}

impl InputBox {
    fn part(&self, program: &Program, input: Input, var: VarId) -> (Part, u32) {
        self.parts.get(&input).copied().unwrap_or_else(|| (Part::new(program, var), 0))
    }

    /// The values of an input that is assigned to `var`.
    pub(crate) fn interval(&self, program: &Program, input: Input, var: VarId) -> ValueInterval {
        self.part(program, input, var).0.interval()
    }

    /// The number of bisections that produced this box.
    pub(crate) fn depth(&self) -> u32 {
        self.parts.values().map(|(_, depth)| depth).sum()
    }

    /// A value of `input` near the midpoint of its range in this box; for a float, the bit pattern.
    pub(crate) fn sample(&self, program: &Program, input: Input, var: VarId) -> i128 {
        self.part(program, input, var).0.sample()
    }

    /// Bisects the least often bisected of `inputs`; `None` if all of them are singletons.
    pub(crate) fn bisect(
        &self,
        program: &Program,
        inputs: &[(Input, VarId)],
    ) -> Option<[InputBox; 2]> {
        let divisible = inputs.iter().filter_map(|&(input, var)| {
            let (part, depth) = self.part(program, input, var);
            Some((depth, input, part.bisect()?))
        });
        let (depth, input, (low, high)) =
            divisible.min_by_key(|&(depth, input, _)| (depth, input))?;
        Some([low, high].map(|part| {
            let mut parts = BTreeMap::clone(&self.parts);
            parts.insert(input, (part, depth + 1));
            InputBox { parts: Rc::new(parts) }
        }))
    }

    /// Fixes each of `inputs` to its sample value.
    pub(crate) fn point(&self, program: &Program, inputs: &[(Input, VarId)]) -> InputBox {
        let mut parts = BTreeMap::clone(&self.parts);
        for &(input, var) in inputs {
            let (part, depth) = self.part(program, input, var);
            let value = part.sample();
            parts.insert(input, (Part::Integers(value, value), depth));
        }
        InputBox { parts: Rc::new(parts) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use cfa::IntTy;

    #[test]
    fn bisection_partitions() {
        let mut open = vec![Part::Integers(-3, 4)];
        let mut seen = Vec::new();
        while let Some(part) = open.pop() {
            match part.bisect() {
                Some((low, high)) => open.extend([high, low]),
                None => seen.push(part.interval()),
            }
        }
        assert_eq!(seen, (-3..=4).map(ValueInterval::constant).collect::<Vec<_>>());
    }

    #[test]
    fn ordinals_are_monotone() {
        for ty in [FloatTy::F32, FloatTy::F64] {
            let numbers = [f64::NEG_INFINITY, -1.5, -1e-40, -0.0, 0.0, 1e-40, 2.0, f64::INFINITY];
            let ordinals = numbers.map(|x| ordinal(ty, ty.encode(x)));
            assert!(ordinals.is_sorted_by(|a, b| a < b), "{ordinals:?}");
            assert!(
                numbers
                    .iter()
                    .zip(ordinals)
                    .all(|(&x, ordinal)| from_ordinal(ty, ordinal) == ty.encode(x))
            );
            let Some((Part::Nan(_), Part::Numbers(_, low, high))) = Part::All(ty).bisect() else {
                panic!()
            };
            assert_eq!((low, high), (ordinals[0], ordinals[7]));
        }
    }

    #[test]
    fn bisection_terminates() {
        let mut part =
            Part::Numbers(FloatTy::F32, ordinal(FloatTy::F32, FloatTy::F32.encode(-0.5)), 1 << 29);
        let mut steps = 0;
        while let Some((low, high)) = part.bisect() {
            part = if steps % 2 == 0 { high } else { low };
            steps += 1;
            assert!(steps < 100);
        }
        assert!(part.interval().as_constant().is_some());
    }

    #[test]
    fn integers_of_all_types_fit() {
        let ty = IntTy { bits: 64, signed: false };
        assert_eq!(Part::Integers(ty.min(), ty.max()).sample(), (1 << 63) - 1);
    }
}
