// SPDX-License-Identifier: Apache-2.0
//! What has become of a counter since the head of its loop.

use std::collections::BTreeMap;

use cfa::termination::{Direction, POLL};
use cfa::{BinOp, Check, CmpOp, ExprId, ExprKind, Exprs, IntTy, ObjectOp, Op, PointerExpr, Scope};
use numeric::Interval;

use crate::counters::{Counter, Loop, Place};

/// The greatest distance in bytes from a loop's counter pointer at which an access still counts as
/// an access through that pointer.
const MAX_DISTANCE: i128 = 4096;

/// The special distance that marks a quotient of the loop counter's value at the loop head, where
/// that value is positive. No sum of constants has this lower bound.
pub(crate) const QUOTIENT: Interval = Interval::new(-(1 << 100), -1);

/// A fact about the counter's value at the loop head that all paths through the iteration have
/// established so far, such as by a comparison.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Test {
    /// The counter's value at the loop head plus `distance` differs from a value that the
    /// loop-invariant expression `from` determines, or from 0 if `from` is `None`.
    Differs {
        distance: i128,
        from: Option<ExprId>,
    },
    Within {
        distance: i128,
        range: Interval,
    },
    /// Memory has been accessed at a bounded distance from the counter's value at the loop head.
    IsAccessed,
    /// The counter is a pointer that, moving in the given direction, has not yet reached another
    /// pointer, as after the test `p < end`.
    IsBefore(Direction),
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Iteration {
    /// The places that hold the counter's value at the head plus a distance, modulo the width of its type. The
    /// distance of a pointer is in bytes.
    pub(crate) distances: BTreeMap<Place, Interval>,
    pub(crate) tests: Vec<Test>,
}

/// Strips the outer casts that preserve the value of the expression `id`.
fn unconverted(exprs: &Exprs, id: ExprId) -> ExprId {
    match exprs.get(id).kind {
        ExprKind::Cast(operand) if Interval::of_type(exprs.ty(operand)).fits(exprs.ty(id)) => {
            unconverted(exprs, operand)
        }
        _ => id,
    }
}

/// The values of an operand, as a signed number, by its type alone.
fn signed_range(exprs: &Exprs, id: ExprId) -> Interval {
    range_of(exprs, id).wrap(IntTy { signed: true, ..exprs.ty(id) })
}

/// The value of a constant, or else all values that an expression has before its conversions.
fn range_of(exprs: &Exprs, id: ExprId) -> Interval {
    let any = || Interval::of_type(exprs.ty(unconverted(exprs, id)));
    exprs.as_const(id).map_or_else(any, Interval::constant)
}

/// The pointer that an address is computed from, and its distances from that pointer in bytes.
fn base_of(exprs: &Exprs, address: ExprId) -> (ExprId, Interval) {
    let ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) = exprs.get(address).kind
    else {
        return (address, Interval::constant(0));
    };
    let (root, distance) = base_of(exprs, base);
    (root, distance + signed_range(exprs, index) * Interval::constant(scale.into()))
}

/// Whether two accesses, each an address and a type, certainly share no byte. This is shown only
/// for addresses at known distances from the same base pointer.
fn is_apart(exprs: &Exprs, one: (ExprId, IntTy), other: (ExprId, IntTy)) -> bool {
    let [(base, own), (other_base, others)] =
        [one, other].map(|(address, _)| base_of(exprs, address));
    let [width, other_width] = [one, other].map(|(_, ty)| i128::from(ty.bits / 8));
    let distances = (others - own).wrap(IntTy { signed: true, ..exprs.ty(base) });
    base == other_base && distances.meet(Interval::new(1 - other_width, width - 1)).is_empty()
}

impl Iteration {
    pub(crate) fn start(counter: Counter) -> Self {
        Self { distances: [(counter.place, Interval::constant(0))].into(), tests: Vec::new() }
    }

    /// The facts that hold in both `self` and `other`. With `widens`, a distance that has grown
    /// becomes unbounded on that side.
    pub(crate) fn join(&self, other: &Self, widens: bool) -> Self {
        let both = |(&place, &old): (&Place, &Interval)| {
            let new = *other
                .distances
                .get(&place)
                .filter(|&&new| (new == QUOTIENT) == (old == QUOTIENT))?;
            Some((
                place,
                if widens { old.widen(new, &[-1, 0, 1], Interval::TOP) } else { old.join(new) },
            ))
        };
        Self {
            distances: self.distances.iter().filter_map(both).collect(),
            tests: self.tests.iter().copied().filter(|test| other.tests.contains(test)).collect(),
        }
    }

    /// The range by which the value of the expression `id` differs from the value that `counter`
    /// had at the loop head, in bytes for a pointer. `None` if the two are not known to be related.
    fn distance(&self, exprs: &Exprs, counter: Counter, id: ExprId) -> Option<Interval> {
        let constant = |id| {
            Some(signed_range(exprs, id)).filter(|it| it.low == it.high && !counter.is_pointer)
        };
        let of = |id| self.distance(exprs, counter, id);
        match exprs.get(id).kind {
            _ if exprs.ty(id).bits < counter.ty.bits => None,
            ExprKind::Var(var) => self.distances.get(&Place::Variable(var)).copied(),
            ExprKind::Cast(operand) => of(operand),
            ExprKind::Binary(BinOp::Add, left, right) => Some(of(left)? + constant(right)?),
            ExprKind::Binary(BinOp::Sub, left, right) => Some(of(left)? - constant(right)?),
            ExprKind::Binary(op @ (BinOp::Shr | BinOp::Div), left, right) => {
                let least = if op == BinOp::Shr { 1 } else { 2 };
                let shrinks = exprs.as_const(right).is_some_and(|it| {
                    it >= least && (op == BinOp::Div || it < counter.ty.bits.into())
                });
                let is_positive = !counter.ty.signed
                    && self.tests.contains(&Test::Differs { distance: 0, from: None });
                (shrinks && is_positive && self.tested_distance(exprs, counter, left)? == 0)
                    .then_some(QUOTIENT)
            }
            ExprKind::Pointer(PointerExpr::Offset { .. }) if counter.is_pointer => {
                let (base, distance) = base_of(exprs, id);
                Some(of(base)? + distance)
            }
            _ => None,
        }
    }

    fn set(&mut self, place: Place, distance: Option<Interval>) {
        self.distances.remove(&place);
        self.distances.extend(distance.map(|distance| (place, distance)));
    }

    fn note(&mut self, test: Test) {
        if !self.tests.contains(&test) {
            self.tests.push(test);
        }
    }

    /// Whether `counter` is a pointer and `address` is within `MAX_DISTANCE` bytes of its value at
    /// the loop head. Only such an access bounds the pointer, since a large subscript could cancel
    /// its movement.
    fn is_near_pointer(&self, exprs: &Exprs, counter: Counter, address: ExprId) -> bool {
        let is_near = |distance: Interval| distance.leq(Interval::new(-MAX_DISTANCE, MAX_DISTANCE));
        counter.is_pointer && self.distance(exprs, counter, address).is_some_and(is_near)
    }

    fn note_access(&mut self, exprs: &Exprs, counter: Counter, address: ExprId) {
        if self.is_near_pointer(exprs, counter, address) {
            self.note(Test::IsAccessed);
        }
    }

    /// The constant `c` such that the compared operand `id` equals the value of `counter` at the
    /// loop head plus `c`. `None` if there is none, the counter is a pointer, or the operand has
    /// another type.
    fn tested_distance(&self, exprs: &Exprs, counter: Counter, id: ExprId) -> Option<i128> {
        let id = unconverted(exprs, id);
        let is_number = !counter.is_pointer && exprs.ty(id) == counter.ty;
        self.distance(exprs, counter, id).filter(|_| is_number)?.as_constant()
    }

    fn assume(&mut self, cycle: &Loop<'_>, counter: Counter, condition: ExprId, truth: bool) {
        let exprs = &cycle.module.exprs;
        match exprs.get(condition).kind {
            ExprKind::Not(operand) => self.assume(cycle, counter, operand, !truth),
            ExprKind::Cmp(op, left, right) => {
                let (op, left, right) = op.holding(left, right, truth);
                if op == CmpOp::Ne && exprs.as_const(right) == Some(0) {
                    self.assume(cycle, counter, left, true);
                }
                self.compare(cycle, counter, op, [left, right]);
            }
            ExprKind::Binary(BinOp::BitAnd, left, right) if truth => {
                [left, right]
                    .into_iter()
                    .for_each(|operand| self.assume(cycle, counter, operand, true));
            }
            _ if truth && let Some(distance) = self.tested_distance(exprs, counter, condition) => {
                self.note(Test::Differs { distance, from: None });
            }
            _ => {}
        }
    }

    fn compare(&mut self, cycle: &Loop<'_>, counter: Counter, op: CmpOp, operands: [ExprId; 2]) {
        let exprs = &cycle.module.exprs;
        let ranges = operands.map(|id| range_of(exprs, id));
        let Some(narrowed) = ranges[0].assume(op, ranges[1]).map(<[Interval; 2]>::from) else {
            return;
        };
        for (own, other, direction) in [(0, 1, Direction::Increases), (1, 0, Direction::Decreases)]
        {
            if op == CmpOp::Lt && self.is_near_pointer(exprs, counter, operands[own]) {
                self.note(Test::IsBefore(direction));
            }
            // A sum that is less than something is not the greatest value of its type.
            if (op, direction) == (CmpOp::Lt, Direction::Increases)
                && let ExprKind::Binary(BinOp::Add, term, offset) = exprs.get(operands[own]).kind
                && exprs.ty(term) == counter.ty
                && exprs.as_const(offset).is_none()
                && cycle.is_invariant(offset)
                && let Some(distance) = self.tested_distance(exprs, counter, term)
            {
                self.note(Test::Differs { distance, from: Some(operands[own]) });
            }
            let Some(distance) = self.tested_distance(exprs, counter, operands[own]) else {
                continue;
            };
            self.note(Test::Within { distance, range: narrowed[own] });
            if op == CmpOp::Ne
                && ranges[other].fits(counter.ty)
                && cycle.is_invariant(operands[other])
            {
                self.note(Test::Differs { distance, from: Some(operands[other]) });
            }
        }
    }

    /// Forgets the places that may be changed by code that can write any memory and any global
    /// variable.
    fn forget_all_but_locals(&mut self, cycle: &Loop<'_>) {
        let is_local = |var: cfa::VarId| cycle.module.vars[var.index()].scope != Scope::Global;
        self.distances.retain(|&place, _| matches!(place, Place::Variable(var) if is_local(var)));
    }

    fn forget_memory(&mut self) {
        self.distances.retain(|place, _| matches!(place, Place::Variable(_)));
    }

    fn store(&mut self, exprs: &Exprs, counter: Counter, address: ExprId, value: ExprId) {
        let (ty, distance) = (exprs.ty(value), self.distance(exprs, counter, value));
        if let Place::Memory(own) = counter.place
            && !is_apart(exprs, (own, counter.ty), (address, ty))
        {
            self.set(
                counter.place,
                distance.filter(|_| own == address && ty.bits == counter.ty.bits),
            );
        }
    }

    /// The transfer function: updates which places hold `counter` plus a distance, and which tests
    /// it has passed, for the operation `op`.
    pub(crate) fn take(&mut self, cycle: &Loop<'_>, counter: Counter, op: &Op) {
        let (exprs, mut result) = (&cycle.module.exprs, None);
        match *op {
            Op::Assume { cond, truth } => self.assume(cycle, counter, cond, truth),
            Op::Assign { value, .. } => result = self.distance(exprs, counter, value),
            Op::Load { var, addr, .. } => {
                self.note_access(exprs, counter, addr);
                let is_whole = cycle.module.vars[var.index()].ty.bits == counter.ty.bits;
                result = self.distances.get(&Place::Memory(addr)).copied().filter(|_| is_whole);
            }
            Op::Store { addr, value, .. } => {
                self.note_access(exprs, counter, addr);
                self.store(exprs, counter, addr, value);
            }
            Op::Call { callee, .. } if !(cycle.is_harmless)(callee) => {
                self.forget_all_but_locals(cycle)
            }
            Op::Havoc { ref origin, .. } if origin.unmodelled() == Some(POLL) => {
                self.forget_all_but_locals(cycle);
            }
            Op::Skip | Op::Call { .. } | Op::Havoc { .. } | Op::Alloc { .. } | Op::Free { .. } => {}
            Op::Zero { .. } => self.forget_memory(),
            Op::Unsupported { .. } => self.distances.clear(),
            Op::Object(ref op) => match **op {
                ObjectOp::Copy { to: address, size, .. }
                | ObjectOp::Fill { to: address, size, .. }
                | ObjectOp::Check(Check::Access { pointer: address, bytes: size, .. }) => {
                    if exprs.as_const(size).is_some_and(|bytes| bytes > 0) {
                        self.note_access(exprs, counter, address);
                    }
                    if !matches!(**op, ObjectOp::Check(_)) {
                        self.forget_memory();
                    }
                }
                ObjectOp::Check(_) | ObjectOp::Query { .. } | ObjectOp::StorageDead(_) => {}
                _ => self.forget_all_but_locals(cycle),
            },
        }
        if let Some(var) = op.written() {
            self.set(Place::Variable(var), result);
        }
    }
}
