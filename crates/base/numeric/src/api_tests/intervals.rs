// SPDX-License-Identifier: Apache-2.0
//! Intervals, congruences and their product against the concrete semantics.

use crate::machine::BinOp::{self, *};
use crate::machine::{
    CmpOp, FloatFn, FloatOp, FloatTy, IntTy, UnOp, binary_value, cmp_value, unary_value,
};
use crate::{Congruence, FloatInterval, Interval, IntervalSet, floats};

const OPS: [BinOp; 10] = [Add, Sub, Mul, Div, Rem, Shl, Shr, BitAnd, BitOr, BitXor];
const COMPARISONS: [CmpOp; 4] = [CmpOp::Eq, CmpOp::Ne, CmpOp::Lt, CmpOp::Le];

fn pairs<'a, T>(left: &'a [T], right: &'a [T]) -> impl Iterator<Item = (&'a T, &'a T)> {
    left.iter().flat_map(move |a| right.iter().map(move |b| (a, b)))
}

/// All non-empty contiguous slices.
fn slices<T>(points: &[T]) -> Vec<&[T]> {
    (1..=points.len()).flat_map(|length| points.windows(length)).collect()
}

/// All values of the types of `bits` bits, and boundary values of the 64-bit types.
fn universes(bits: u32) -> impl Iterator<Item = (IntTy, Vec<i128>)> {
    [false, true].into_iter().flat_map(move |signed| {
        let (small, wide) = (IntTy { bits, signed }, IntTy { bits: 64, signed });
        let mut edges = [0, 1, 63, -1, -6, 1 << 63, (1 << 63) - 1].map(|value| wide.wrap(value));
        edges.sort_unstable();
        [(small, (small.min()..=small.max()).collect()), (wide, edges.to_vec())]
    })
}

#[test]
fn intervals_are_sound() {
    let narrow = IntTy { bits: 3, signed: true };
    for (ty, points) in universes(4) {
        let all = slices(&points);
        for (xs, ys) in pairs(&all, &all) {
            let [a, b] = [xs, ys].map(|values| Interval::new(values[0], values[values.len() - 1]));
            for op in OPS {
                let Ok(result) = a.binary(op, ty, b) else { continue };
                let covered = |(&x, &y)| result.contains(binary_value(op, ty, x, y).unwrap());
                assert!(result.fits(ty) && pairs(xs, ys).all(covered), "{a} {op:?} {b}: {result}");
            }
            for op in COMPARISONS {
                let (decided, assumed) = (a.compare(op, b), a.assume(op, b));
                for (&x, &y) in pairs(xs, ys) {
                    let holds = cmp_value(op, x, y);
                    assert_ne!(decided, Some(!holds), "{a} {op:?} {b}");
                    assert!(!holds || assumed.is_some_and(|(a, b)| a.contains(x) && b.contains(y)));
                }
            }
            assert!(a.join(b).leq(a.widen(b, &[-2, 3, 99], Interval::of_type(ty))));
            for &x in xs.iter().filter(|_| a == b) {
                assert!(a.wrap(narrow).contains(narrow.wrap(x)));
                assert!((0..4).all(|n| a.pow(n).contains(x.saturating_pow(n))));
                for op in [UnOp::Neg, UnOp::BitNot] {
                    assert!(a.unary(op, ty).contains(unary_value(op, ty, x)));
                }
            }
        }
    }
}

#[test]
fn overflowing_bounds_stay_infinite() {
    let constant = Interval::constant;
    assert_eq!(Interval::NATURAL - constant(1), Interval::at_least(-1));
    assert_eq!(Interval::NATURAL * constant(-2), Interval::at_most(0));
    assert_eq!(Interval::TOP.pow(2), Interval::NATURAL);
    let huge = constant(1 << 100).pow(2);
    assert_eq!((huge.as_constant(), huge - huge), (None, Interval::TOP));
    assert!(COMPARISONS.iter().all(|&op| huge.compare(op, huge).is_none()));
    assert_eq!(huge.wrap(IntTy::INT), Interval::of_type(IntTy::INT));
}

#[test]
fn congruences_are_sound() {
    let classes: Vec<_> =
        (0..7).flat_map(|m| (-3..4).map(move |r| Congruence::new(m, r))).collect();
    for (&a, &b) in pairs(&classes, &classes) {
        let [xs, ys] =
            [a, b].map(|class| [-2, -1, 0, 1, 2].map(|k| class.residue() + k * class.modulus()));
        assert!(a.leq(a.join(b)) && b.leq(a.join(b)));
        assert_eq!(a.leq(b), xs.iter().all(|&x| b.contains(x)));
        for (&x, &y) in pairs(&xs, &ys) {
            assert!((a + -b).contains(x - y) && (a * b).contains(x * y));
            assert!(x != y || a.meet(b).is_some_and(|both| both.contains(x)));
        }
    }
    assert_eq!(Congruence::TOP * Congruence::constant(8), Congruence::new(8, 0));
}

#[test]
fn interval_sets_are_sound() {
    for (ty, points) in universes(3) {
        let subset = |mask: usize| {
            let values: Vec<i128> =
                (0..points.len()).filter(|at| mask >> at & 1 == 1).map(|at| points[at]).collect();
            let singletons = values.iter().map(|&x| IntervalSet::from(Interval::constant(x)));
            (singletons.reduce(|a, b| a.join(&b)).unwrap().coarsen(1 + mask % 3), values)
        };
        let sets: Vec<_> = (1..1usize << points.len())
            .filter(|mask| mask.count_ones() < 3 || mask % 17 == 0)
            .map(subset)
            .collect();
        for ((a, xs), (b, ys)) in pairs(&sets, &sets) {
            for op in OPS {
                let Ok(result) = a.binary_unwrapped(op, ty, b) else { continue };
                let result = result.wrap(ty);
                let covered = |(&x, &y)| result.contains(binary_value(op, ty, x, y).unwrap());
                assert!(pairs(xs, ys).all(covered), "{a:?} {op:?} {b:?}: {result:?}");
            }
            let widened = a.widen(b, &[0, 2], Interval::of_type(ty), 2);
            assert!(a.leq(&widened) && b.leq(&widened));
            for &x in xs {
                assert!(!a.leq(b) || b.contains(x));
                assert!(!b.contains(x) || a.meet(b).is_some_and(|both| both.contains(x)));
                assert_eq!(a.without(ys[0]).is_some_and(|rest| rest.contains(x)), x != ys[0]);
            }
        }
    }
}

#[test]
fn float_intervals_are_sound() {
    use FloatFn::*;
    for (ty, tiny, huge) in [(FloatTy::F32, 1e-45, 3e38), (FloatTy::F64, 5e-324, 1e308)] {
        let points = [-f64::INFINITY, -huge, -1.5, -0.0, 0.0, tiny, 0.1, huge, f64::INFINITY];
        let mut sets = vec![(FloatInterval::nan(ty), vec![ty.encode(f64::NAN)])];
        for (values, nan) in slices(&points).into_iter().flat_map(|s| [(s, false), (s, true)]) {
            let set = FloatInterval {
                nan,
                ..FloatInterval::new(ty, values[0], values[values.len() - 1])
            };
            let members = points.iter().chain(&[f64::NAN]).filter(|&&x| set.contains(ty.round(x)));
            sets.push((set, members.map(|&x| ty.encode(x)).collect()));
        }
        let has = |set: FloatInterval, bits| set.contains(set.ty.decode(bits));
        for ((a, xs), (b, ys)) in pairs(&sets, &sets) {
            for op in [FloatOp::Add, FloatOp::Sub, FloatOp::Mul, FloatOp::Div] {
                let (result, same) = (a.binary(op, *b, false), a.binary(op, *a, true));
                for (&x, &y) in pairs(xs, ys) {
                    let value = floats::binary(op, ty, x, y);
                    assert!(
                        has(result, value) && (x != y || has(same, value)),
                        "{a:?} {op:?} {b:?}"
                    );
                }
            }
            for (&x, &y) in pairs(xs, ys) {
                for op in COMPARISONS {
                    let holds = floats::compare(op, ty, x, y);
                    assert_ne!(a.compare(op, *b), Some(!holds), "{a:?} {op:?} {b:?}");
                    assert!(
                        !holds || a.assume(op, *b).is_some_and(|(a, b)| has(a, x) && has(b, y))
                    );
                }
                let bits = FloatInterval::from_bits(ty, Interval::new(x.min(y), x.max(y)));
                assert!([bits, a.widen(*b, &[1.0])].iter().all(|&set| has(set, x) && has(set, y)));
            }
        }
        for (a, x) in sets.iter().flat_map(|(a, xs)| xs.iter().map(|&x| (*a, x))) {
            for function in [Sqrt, Floor, Ceil, Trunc, Round, RoundEven] {
                assert!(has(a.function(function), floats::function(function, ty, x)));
            }
            assert!(has(a.convert(), floats::convert(ty, x)));
            assert!(has(-a, x ^ ty.sign_bit()) && has(a.abs(), x & !ty.sign_bit()));
            assert!(a.to_bits().is_none_or(|bits| bits.contains(x)));
            if let Ok(values) = a.to_int(IntTy::INT) {
                assert!(values.contains(floats::to_int(ty, x, IntTy::INT).unwrap()));
            }
        }
    }
}

#[test]
fn binary32_results_are_rounded_correctly() {
    let values: Vec<f32> =
        (0..200u32).map(|n| f32::from_bits(n.wrapping_mul(0x9e37_79b9))).collect();
    let bits = |x: f32| FloatTy::F32.encode(x.into());
    for (&x, &y) in pairs(&values, &values) {
        let results = [FloatOp::Add, FloatOp::Sub, FloatOp::Mul, FloatOp::Div]
            .map(|op| floats::binary(op, FloatTy::F32, bits(x), bits(y)));
        assert_eq!(results, [x + y, x - y, x * y, x / y].map(bits));
        assert_eq!(floats::function(FloatFn::Sqrt, FloatTy::F32, bits(x)), bits(x.sqrt()));
    }
}
