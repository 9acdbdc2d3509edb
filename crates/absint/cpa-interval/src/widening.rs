// SPDX-License-Identifier: Apache-2.0
//! Inclusion, join and widening with thresholds on interval states.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{ExprKind, FloatTy, IntTy, Program};
use numeric::{Interval, ValueInterval};
use rustc_hash::FxHashMap;

use crate::state::{IntervalState, Value};

/// Magnitudes that serve as floating-point thresholds in every program.
const MAGNITUDES: [f64; 15] =
    [0.0, 1.0, 2.0, 4.0, 10.0, 20.0, 50.0, 100.0, 1e3, 1e4, 1e5, 1e6, 1e10, 1e20, f32::MAX as f64];

/// The bounds that widening tries for integers and floats, in ascending order.
#[derive(Debug, Default)]
pub(crate) struct Thresholds {
    integers: Vec<i128>,
    /// The floating-point thresholds, indexed by format.
    floats: [Vec<f64>; 2],
}

impl Thresholds {
    /// The constants in comparisons, their negations and their neighbours.
    pub(crate) fn new(program: &Program) -> Self {
        let exprs = &program.exprs;
        let (mut integers, mut floats) = (BTreeSet::from([-1, 0, 1]), MAGNITUDES.to_vec());
        for id in exprs.ids() {
            for c in exprs.operands(id).filter_map(|operand| exprs.as_const(operand)) {
                match exprs.get(id).kind {
                    ExprKind::Cmp(..) => integers.extend([c - 1, c, c + 1, -c - 1, -c, 1 - c]),
                    ExprKind::FloatCmp(_, ty, ..) => floats.push(ty.decode(c)),
                    _ => {}
                }
            }
        }
        let floats = [FloatTy::F32, FloatTy::F64].map(|ty| {
            let near = floats.iter().flat_map(|&x| [ty.next_down(x), ty.round(x), ty.next_up(x)]);
            let mut all: Vec<f64> = near.flat_map(|x| [x, -x]).filter(|x| x.is_finite()).collect();
            all.sort_by(f64::total_cmp);
            all
        });
        Self { integers: integers.into_iter().collect(), floats }
    }

    /// The kind of widening for a state that has grown `updates` times: a join below `delay`,
    /// thresholds below `limit`, and the limits of the type from then on.
    pub(crate) fn schedule(&self, updates: u32, delay: u32, limit: u32) -> Widening<'_> {
        match updates {
            _ if updates < delay => Widening::None,
            _ if updates < limit => Widening::Thresholds(self),
            _ => Widening::Limits,
        }
    }
}

/// How far an unstable bound moves.
#[derive(Clone, Copy)]
pub(crate) enum Widening<'a> {
    /// The bound moves to the new value: a plain join.
    None,
    /// The bound moves to the next threshold.
    Thresholds(&'a Thresholds),
    /// The bound moves to the limit of the type.
    Limits,
}

impl Widening<'_> {
    /// Extrapolates from `old` to its upper bound `joined`.
    pub(crate) fn apply(
        self,
        old: ValueInterval,
        joined: ValueInterval,
        ty: IntTy,
    ) -> ValueInterval {
        let Thresholds { integers, floats } = match self {
            _ if old == joined => return joined,
            Widening::None => return joined,
            Widening::Thresholds(thresholds) => thresholds,
            Widening::Limits => &Thresholds::default(),
        };
        match joined {
            ValueInterval::Int(new) => {
                ValueInterval::Int(old.integers().widen(new, integers, Interval::of_type(ty)))
            }
            ValueInterval::Float(new) => {
                ValueInterval::Float(old.floats(new.ty).widen(new, &floats[new.ty as usize]))
            }
        }
    }
}

/// A type of `width` bits that holds the values of two cells, preferably the signed one.
pub(crate) fn cell_type(width: u32, old: Value, new: Value) -> Option<IntTy> {
    let joined = old.interval.join(new.interval, None);
    [true, false]
        .map(|signed| IntTy { bits: width, signed })
        .into_iter()
        .find(|&ty| joined.fits(ty))
}

impl IntervalState {
    /// Whether this state includes `other`, ignoring affine forms.
    pub(crate) fn covers(&self, program: &Program, other: &Self) -> bool {
        // Values that share a number here must share one in `other`.
        let mut numbers = FxHashMap::default();
        let mut covers = |old: Value, new: Value, format| {
            let consistent = |earlier| earlier == new.number && earlier != 0;
            old.interval.join(new.interval, format) == old.interval
                && (old.number == 0
                    || numbers.insert(old.number, new.number).is_none_or(consistent))
        };
        let mut vars = self.vars.iter().zip(&other.vars).zip(&program.vars);
        vars.all(|((&old, &new), data)| covers(old, new, data.float))
            && self.memory.iter().all(|(&addr, &(width, old))| {
                other.cell(addr, width).is_some_and(|new| covers(old, new, None))
            })
    }

    /// Replaces this state by an upper bound of both, without affine relations.
    pub(crate) fn widen(&mut self, program: &Program, other: &Self, widening: Widening<'_>) {
        // Values share a number in the result if they do in both operands.
        let mut numbers = FxHashMap::default();
        let mut combine = |old: Value, new: Value, format, ty| {
            let fresh = numbers.len() as u32 + 1;
            let number = match (old.number, new.number) {
                (0, _) | (_, 0) => 0,
                pair => *numbers.entry(pair).or_insert(fresh),
            };
            let joined = old.interval.join(new.interval, format);
            Value { number, ..Value::new(widening.apply(old.interval, joined, ty)) }
        };
        // Of overlapping cells, the widest survives.
        let cells = self.memory.iter().chain(other.memory.iter());
        let cells: BTreeSet<_> = cells.map(|(&addr, &(width, _))| (Reverse(width), addr)).collect();
        let mut memory: BTreeMap<u64, (u32, Value)> = BTreeMap::new();
        for (Reverse(width), addr) in cells {
            let before = memory.range(..addr + u64::from(width / 8)).next_back();
            if before.is_none_or(|(start, (width, _))| start + u64::from(width / 8) <= addr)
                && let Some((old, new)) = self.cell(addr, width).zip(other.cell(addr, width))
                && let Some(ty) = cell_type(width, old, new)
            {
                memory.insert(addr, (width, combine(old, new, None, ty)));
            }
        }
        for ((old, new), data) in self.vars.iter_mut().zip(&other.vars).zip(&program.vars) {
            *old = combine(*old, *new, data.float, data.ty);
        }
        (self.memory, self.numbers) = (Arc::new(memory), numbers.len() as u32);
        self.forget_forms();
    }
}
