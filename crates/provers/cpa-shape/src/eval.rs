// SPDX-License-Identifier: Apache-2.0
//! Expression evaluation in a memory graph, and resolution of addresses to objects.

use cfa::{BinOp, CmpOp, Expr, ExprId, ExprKind, IntTy, MARGIN, Program, VarId};
use cpa_core::evaluator::Evaluator;
use numeric::{Interval, ValueInterval, cmp_value};
use test_assertions::test_assert_eq;

use crate::cpa::ShapeOptions;
use crate::memory_graph::{Address, End, Graph, ObjectId, ObjectKind, Pointer, Symbol, Value};
use crate::range::Range;

/// The abstract value of an expression.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Computed {
    Value(Value),
    /// An anonymous integer within bounds.
    Among(Range),
    /// A symbol plus an offset; the sum does not overflow.
    Near(Near),
}

/// A symbol plus an offset in `low..=high`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Near {
    pub(crate) symbol: Symbol,
    pub(crate) low: i128,
    pub(crate) high: i128,
}

impl Computed {
    /// The value as a symbol plus an offset.
    pub(crate) fn near(&self) -> Option<Near> {
        match self {
            Computed::Value(Value::Unknown(symbol)) => {
                Some(Near { symbol: *symbol, low: 0, high: 0 })
            }
            Computed::Near(near) => Some(*near),
            Computed::Value(_) | Computed::Among(_) => None,
        }
    }
}

/// Evaluates expressions in a symbolic memory graph. Reading an unconstrained variable binds it to
/// a fresh symbol.
pub(crate) struct Eval<'a> {
    pub(crate) program: &'a Program,
    pub(crate) sizes: &'a [u32],
    pub(crate) options: ShapeOptions,
    pub(crate) graph: &'a mut Graph,
}

impl Evaluator for Eval<'_> {
    type Value = Computed;

    fn variable(&mut self, var: VarId, _ty: IntTy) -> Computed {
        Computed::Value(self.var(var))
    }

    fn constant(&mut self, id: ExprId, number: i128) -> Computed {
        Computed::Value(match self.program.as_address(id) {
            Some((object, offset)) => Value::Address(Address { object, offset, number }),
            None => Value::Int(number),
        })
    }

    fn embed(&self, interval: ValueInterval) -> Computed {
        match interval.as_constant() {
            Some(value) => Computed::Value(Value::Int(value)),
            None => Computed::Among(interval.integers().into()),
        }
    }

    fn bounds(&self, value: &Computed, ty: IntTy) -> ValueInterval {
        ValueInterval::Int(self.range(value).bounds().wrap(ty))
    }

    fn apply(&mut self, expr: &Expr, operands: &[Computed]) -> Option<Computed> {
        let top = self.embed(ValueInterval::top(expr.ty));
        let is_number =
            |value: &Computed| matches!(value, Computed::Value(Value::Int(_) | Value::Address(_)));
        match (&expr.kind, operands) {
            _ if operands.iter().all(is_number) => {
                self.moved(expr, operands).map(|address| Computed::Value(Value::Address(address)))
            }
            (&ExprKind::Cmp(op, ..), [left, right]) => {
                Some(self.embed(ValueInterval::from_truth(self.compare(op, left, right))))
            }
            (ExprKind::FloatCmp(..), _) => None,
            (&ExprKind::Binary(op, ..), [left, right]) => {
                self.binary(op, expr.ty, left, right).or(Some(top))
            }
            // A pointer survives a change of signedness, which only affects ordering across
            // objects and widening casts. Neither is interpreted.
            (ExprKind::Cast(_), [arg]) if is_pointer(arg) => {
                Some(if self.has_pointer_width(expr.ty) { arg.clone() } else { top })
            }
            (ExprKind::Cast(_), [arg]) if self.range(arg).fits(expr.ty) => Some(arg.clone()),
            // More precise numbers would only multiply the graphs.
            _ => Some(top),
        }
    }

    fn join(&self, yes: &Computed, no: &Computed, ty: IntTy) -> Option<Computed> {
        let hull = self.range(yes).hull(&self.range(no));
        if yes == no { Some(yes.clone()) } else { hull.fits(ty).then_some(Computed::Among(hull)) }
    }

    fn is_nonzero(&self, value: &Computed, _ty: IntTy) -> Option<bool> {
        self.compare(CmpOp::Ne, value, &Computed::Value(Value::Int(0)))
    }
}

impl Eval<'_> {
    /// Evaluates the expression `id`. An inexact result stays a range or an offset from a symbol,
    /// and gets no symbol of its own.
    pub(crate) fn eval(&mut self, id: ExprId) -> Computed {
        self.evaluate(&self.program.exprs, id)
    }

    /// Evaluates the expression `id` to a value that the graph can store. An inexact result gets a
    /// fresh symbol.
    pub(crate) fn value(&mut self, id: ExprId) -> Value {
        match self.eval(id) {
            Computed::Value(value) => value,
            Computed::Among(range) => self.graph.unknown(range),
            Computed::Near(Near { symbol, low, high }) => {
                let range = self.near_range(symbol, low, high);
                let value = self.graph.unknown(range);
                if let Value::Unknown(new) = value {
                    self.graph.learn_at_most(symbol, low, new);
                    self.graph.learn_at_most(new, -high, symbol);
                }
                value
            }
        }
    }

    fn near_range(&self, symbol: Symbol, low: i128, high: i128) -> Range {
        (self.graph.range(symbol).bounds() + Interval::new(low, high)).into()
    }

    /// The value of `var`. An unconstrained variable is first bound to a fresh symbol.
    pub(crate) fn var(&mut self, var: VarId) -> Value {
        if let Some(value) = self.graph.vars.get(&var) {
            return *value;
        }
        let value = self.graph.unknown(Range::of(self.program.var(var).ty));
        self.graph.vars.insert(var, value);
        value
    }

    /// The integers that a value may equal; an address is unconstrained.
    pub(crate) fn range(&self, result: &Computed) -> Range {
        match result {
            Computed::Among(range) => range.clone(),
            Computed::Near(Near { symbol, low, high }) => self.near_range(*symbol, *low, *high),
            Computed::Value(Value::Int(number) | Value::Address(Address { number, .. })) => {
                Range::point(*number)
            }
            Computed::Value(Value::Unknown(symbol)) => self.graph.range(*symbol).clone(),
            Computed::Value(Value::Pointer(_)) => Range::of(self.program.machine.size_type()),
        }
    }

    fn has_pointer_width(&self, ty: IntTy) -> bool {
        ty.bits == self.program.machine.size_type().bits
    }

    /// The result of an operator that only converts an address or adds a constant to it.
    fn moved(&self, expr: &Expr, operands: &[Computed]) -> Option<Address> {
        use Computed::Value as Known;
        let (address, by) = match (&expr.kind, operands) {
            (ExprKind::Cast(_), &[Known(Value::Address(address))]) => (address, 0),
            (
                ExprKind::Binary(BinOp::Add, ..),
                &[Known(Value::Address(address)), Known(Value::Int(by))]
                | &[Known(Value::Int(by)), Known(Value::Address(address))],
            ) => (address, by),
            (
                ExprKind::Binary(BinOp::Sub, ..),
                &[Known(Value::Address(address)), Known(Value::Int(by))],
            ) => (address, -by),
            _ => return None,
        };
        let offset = IntTy { signed: true, ..expr.ty }.wrap(i128::from(address.offset) + by) as i64;
        let number = expr.ty.wrap(address.number + by);
        self.has_pointer_width(expr.ty).then_some(Address { offset, number, ..address })
    }

    /// The abstract value of `left op right`; `None` if it may overflow, is undefined, or is
    /// unsupported pointer arithmetic.
    fn binary(&self, op: BinOp, ty: IntTy, left: &Computed, right: &Computed) -> Option<Computed> {
        if is_pointer(left) || is_pointer(right) {
            let (&Computed::Value(left), &Computed::Value(right)) = (left, right) else {
                return None;
            };
            return self.pointer_arithmetic(op, ty, left, right).map(Computed::Value);
        }
        let [a, b] = [left, right].map(|side| self.range(side).bounds());
        let mut bounds = a.binary_unwrapped(op, ty, b).ok()?;
        if op == BinOp::Sub
            && let Some(least) = self.least_difference(right, left)
        {
            bounds = bounds.meet(Interval::at_least(least));
        }
        let range = Range::from(bounds.non_empty().filter(|bounds| bounds.fits(ty))?);
        // A sum stays relative to its wider operand, unless the bounds above are tighter.
        let (base, offset) = match (op, left.near(), right.near()) {
            (BinOp::Add, left, Some(right))
                if left.is_none() || a.high - a.low < b.high - b.low =>
            {
                (right, a)
            }
            (BinOp::Add, Some(left), _) => (left, b),
            (BinOp::Sub, Some(left), _) => (left, -b),
            _ => return Some(Computed::Among(range)),
        };
        let Interval { low, high } = Interval::new(base.low, base.high) + offset;
        let near = Computed::Near(Near { low, high, ..base });
        Some(if self.range(&near) == range { near } else { Computed::Among(range) })
    }

    /// A lower bound of `greater - less` from the difference constraints.
    fn least_difference(&self, less: &Computed, greater: &Computed) -> Option<i128> {
        let (less, greater) = (less.near()?, greater.near()?);
        let symbols = [less.symbol, greater.symbol].map(Value::Unknown);
        Some(self.graph.distance(symbols[0], symbols[1])? + greater.low - less.high)
    }

    /// Pointer plus or minus a constant, or the difference of two pointers into one object.
    fn pointer_arithmetic(&self, op: BinOp, ty: IntTy, left: Value, right: Value) -> Option<Value> {
        let (pointer, by) = match (op, left, right) {
            (BinOp::Add, Value::Pointer(pointer), Value::Int(by))
            | (BinOp::Add, Value::Int(by), Value::Pointer(pointer)) => (pointer, by),
            (BinOp::Sub, Value::Pointer(pointer), Value::Int(by)) => (pointer, -by),
            (BinOp::Sub, Value::Pointer(a), Value::Pointer(b)) => {
                let distance = ty.wrap(i128::from(a.offset) - i128::from(b.offset));
                return (a.object == b.object && a.end == b.end).then_some(Value::Int(distance));
            }
            _ => return None,
        };
        let offset = IntTy { signed: true, ..ty }.wrap(i128::from(pointer.offset) + by) as i64;
        self.has_pointer_width(ty).then_some(Value::Pointer(Pointer { offset, ..pointer }))
    }

    /// Whether an expression is not zero, if that is known.
    pub(crate) fn truth(&mut self, id: ExprId) -> Option<bool> {
        let value = self.eval(id);
        self.is_nonzero(&value, self.program.exprs.ty(id))
    }

    /// Whether a comparison holds, if that is known.
    pub(crate) fn compare(&self, op: CmpOp, left: &Computed, right: &Computed) -> Option<bool> {
        if let (Computed::Value(left), Computed::Value(right)) = (left, right) {
            match op {
                CmpOp::Eq | CmpOp::Ne => {
                    if let Some(equal) = self.equal(*left, *right) {
                        return Some(equal == (op == CmpOp::Eq));
                    }
                }
                CmpOp::Lt | CmpOp::Le => {
                    if let (Value::Pointer(left), Value::Pointer(right)) = (left, right) {
                        return self.ordered(op, *left, *right);
                    }
                    if left == right {
                        return Some(op == CmpOp::Le);
                    }
                }
            }
        }
        if is_pointer(left) || is_pointer(right) {
            return None;
        }
        let at_least = |a, b| self.least_difference(a, b).map_or(Interval::TOP, Interval::at_least);
        let difference = at_least(right, left).meet(-at_least(left, right));
        difference
            .compare(op, Interval::constant(0))
            .or_else(|| self.range(left).compare(op, &self.range(right)))
    }

    fn equal(&self, left: Value, right: Value) -> Option<bool> {
        match (left, right) {
            (Value::Int(left), Value::Int(right)) => Some(left == right),
            (Value::Pointer(left), Value::Pointer(right)) => {
                if left.object == right.object {
                    if left.end == right.end {
                        return Some(left.offset == right.offset);
                    }
                    return None;
                }
                (self.is_inside(left) && self.is_inside(right)).then_some(false)
            }
            (Value::Pointer(pointer), Value::Int(value))
            | (Value::Int(value), Value::Pointer(pointer)) => {
                (self.is_inside(pointer) && value == 0).then_some(false)
            }
            (Value::Pointer(pointer), Value::Address(address))
            | (Value::Address(address), Value::Pointer(pointer)) => {
                let is_elsewhere = declared_place(self.program, address, 1).is_some();
                (self.is_inside(pointer) && is_elsewhere).then_some(false)
            }
            // Their numbers decide.
            (Value::Address(_), _) | (_, Value::Address(_)) => None,
            (Value::Unknown(left), Value::Unknown(right)) if left == right => Some(true),
            (Value::Unknown(_), Value::Pointer(_)) | (Value::Pointer(_), Value::Unknown(_)) => None,
            (Value::Unknown(_), _) | (_, Value::Unknown(_)) => {
                self.graph.differ(left, right).then_some(false)
            }
        }
    }

    /// The truth of `left op right` if both pointers lie within the same object or list node;
    /// otherwise `None`.
    fn ordered(&self, op: CmpOp, left: Pointer, right: Pointer) -> Option<bool> {
        let same = left.object == right.object && left.end == right.end;
        (same && self.is_inside(left) && self.is_inside(right))
            .then(|| cmp_value(op, i128::from(left.offset), i128::from(right.offset)))
    }

    /// Whether a pointer is within bounds, hence non-null and distinct from pointers into other
    /// objects.
    fn is_inside(&self, pointer: Pointer) -> bool {
        u64::try_from(pointer.offset)
            .is_ok_and(|offset| offset < self.graph.object(pointer.object).size)
    }
}

pub(crate) fn is_pointer(result: &Computed) -> bool {
    matches!(result, Computed::Value(Value::Pointer(_)))
}

/// The place of an access that lies within a declared object.
fn declared_place(program: &Program, address: Address, bytes: u64) -> Option<Place> {
    let offset = u64::try_from(address.offset).ok()?;
    let fits = offset.checked_add(bytes)? <= program.object(address.object).size;
    fits.then_some(Place { object: ObjectId::Fixed(address.object), offset })
}

/// The object and offset of an access of `bytes` bytes at `addr`. `None` if the access hits no live
/// object and so affects no other access. An error if the address is unknown or may be out of
/// bounds.
pub(crate) fn place(
    program: &Program,
    graph: &Graph,
    addr: Value,
    bytes: u64,
) -> Result<Option<Place>, &'static str> {
    match addr {
        Value::Address(address) => declared_place(program, address, bytes)
            .map(Some)
            .ok_or("an access is outside of its object"),
        Value::Int(addr) if (0..=MARGIN - i128::from(bytes)).contains(&addr) => Ok(None),
        Value::Int(_) | Value::Unknown(_) => Err("the address of an access is not known"),
        Value::Pointer(Pointer { object, end, offset }) => {
            let there = graph.object(object);
            match there.kind {
                ObjectKind::Segment(_) | ObjectKind::Summary => Err("a segment is accessed"),
                ObjectKind::Single | ObjectKind::Dead => {
                    test_assert_eq!(end, End::First);
                    match u64::try_from(offset) {
                        Ok(offset) if offset + bytes <= there.size => Ok((there.kind
                            == ObjectKind::Single)
                            .then_some(Place { object, offset })),
                        Ok(_) | Err(_) => Err("an access may be outside of its object"),
                    }
                }
            }
        }
    }
}

/// An object and a byte offset.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Place {
    pub(crate) object: ObjectId,
    pub(crate) offset: u64,
}
