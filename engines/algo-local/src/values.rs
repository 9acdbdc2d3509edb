// SPDX-License-Identifier: Apache-2.0
//! Expressions of the object-level IR as expressions over integers.
//!
//! A pointer is the address of its object, an offset and the object's size. No placement is assumed:
//! what depends on one is computed from the arbitrary addresses.

use cfa::{BinOp, CmpOp, ExprId, ExprKind, IntTy, PointerExpr, VarId};
use rustc_hash::FxHashMap;

use crate::abstraction::{Builder, Instance};

/// The parts of a pointer, each of type `size_t`.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Pointer<T = ExprId> {
    /// 0 exactly if there is no object. The offset is then the address.
    pub(crate) start: T,
    pub(crate) offset: T,
    pub(crate) size: T,
}

/// A value, or the variables that hold one.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Value<T = ExprId> {
    Number(T),
    Pointer(Pointer<T>),
}

impl<T: Copy> Value<T> {
    pub(crate) fn parts(self) -> Vec<T> {
        match self {
            Self::Number(number) => vec![number],
            Self::Pointer(Pointer { start, offset, size }) => vec![start, offset, size],
        }
    }

    pub(crate) fn map<U>(self, mut part: impl FnMut(T) -> U) -> Value<U> {
        match self {
            Self::Number(number) => Value::Number(part(number)),
            Self::Pointer(Pointer { start, offset, size }) => Value::Pointer(Pointer {
                start: part(start),
                offset: part(offset),
                size: part(size),
            }),
        }
    }
}

type Memo = FxHashMap<ExprId, Value>;

impl Builder<'_> {
    /// New variables for a value of a type.
    pub(crate) fn variables(&mut self, ty: IntTy, is_pointer: bool) -> Value<VarId> {
        let shape = if is_pointer && ty.bits == self.word.bits {
            Value::Pointer(Pointer { start: self.word, offset: self.word, size: self.word })
        } else {
            Value::Number(ty)
        };
        shape.map(|ty| self.variable(ty))
    }

    pub(crate) fn read(&mut self, place: Value<VarId>) -> Value {
        place.map(|var| self.exprs.var(var, self.vars[var.index()].ty))
    }

    /// Assigns all parts of a value at once.
    pub(crate) fn write(&mut self, place: Value<VarId>, value: Value) {
        let value = match place {
            Value::Number(var) => Value::Number(self.number(value, self.vars[var.index()].ty)),
            Value::Pointer(_) => Value::Pointer(self.pointer(value)),
        };
        let vars = place.parts();
        let mut parts = value.parts();
        for (at, part) in parts.iter_mut().enumerate() {
            if self.exprs.vars(*part).iter().any(|var| vars[..at].contains(var)) {
                *part = self.saved(*part);
            }
        }
        vars.into_iter().zip(parts).for_each(|(var, part)| self.assign(var, part));
    }

    /// A variable with the current value of an expression.
    pub(crate) fn saved(&mut self, value: ExprId) -> ExprId {
        let ty = self.exprs.ty(value);
        let var = self.variable(ty);
        self.assign(var, value);
        self.exprs.var(var, ty)
    }

    pub(crate) fn number(&mut self, value: Value, ty: IntTy) -> ExprId {
        let number = match value {
            Value::Number(number) => number,
            Value::Pointer(pointer) => self.exprs.binary(BinOp::Add, pointer.start, pointer.offset),
        };
        self.exprs.cast(number, ty)
    }

    /// A number other than the constant 0 may be an address in any object.
    pub(crate) fn pointer(&mut self, value: Value) -> Pointer {
        let number = match value {
            Value::Pointer(pointer) => return pointer,
            Value::Number(number) => self.exprs.cast(number, self.word),
        };
        if self.exprs.as_const(number) == Some(0) {
            return Pointer { start: number, offset: number, size: number };
        }
        let (start, size) = (self.arbitrary(self.word), self.arbitrary(self.word));
        Pointer { start, offset: self.exprs.binary(BinOp::Sub, number, start), size }
    }

    pub(crate) fn evaluate(&mut self, instance: Instance, id: ExprId) -> Value {
        self.value(instance, id, &mut Memo::default())
    }

    pub(crate) fn condition(&mut self, instance: Instance, id: ExprId) -> ExprId {
        let value = self.evaluate(instance, id);
        self.truth(value)
    }

    fn truth(&mut self, value: Value) -> ExprId {
        match value {
            Value::Number(number) => self.exprs.truth(number),
            Value::Pointer(pointer) => {
                let is_null = self.is_null(pointer);
                self.exprs.not(is_null)
            }
        }
    }

    fn value(&mut self, instance: Instance, id: ExprId, memo: &mut Memo) -> Value {
        if let Some(&known) = memo.get(&id) {
            return known;
        }
        let source = &self.code.module.exprs;
        let expr = source.get(id);
        let operands = Vec::from_iter(source.operands(id).map(|it| self.value(instance, it, memo)));
        let has_pointer = operands.iter().any(|it| matches!(it, Value::Pointer(_)));
        let value = match (&expr.kind, &operands[..]) {
            (&ExprKind::Var(var), _) => {
                let place = self.place(instance, var);
                self.read(place)
            }
            (&ExprKind::Pointer(operator), _) => {
                self.pointer_operator(operator, &operands, expr.ty)
            }
            (ExprKind::Cast(_), &[pointer]) if has_pointer && expr.ty.bits == self.word.bits => {
                pointer
            }
            (&ExprKind::Cmp(op, left, _), &[a, b]) if has_pointer => {
                Value::Number(self.compare(op, source.ty(left), [a, b]))
            }
            (ExprKind::Ite(..), &[cond, yes, no]) => {
                let cond = self.truth(cond);
                self.select(cond, [yes, no], expr.ty)
            }
            (ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..), _) => {
                let truths = Vec::from_iter(operands.iter().map(|&it| self.truth(it)));
                Value::Number(self.exprs.rebuild(expr.clone(), &truths))
            }
            (
                ExprKind::Float(..)
                | ExprKind::FloatFn(..)
                | ExprKind::FloatFromInt(..)
                | ExprKind::FloatToInt(..)
                | ExprKind::FloatToFloat(..),
                _,
            ) => Value::Number(self.arbitrary(expr.ty)),
            _ => {
                let typed = operands.iter().zip(source.operands(id));
                let numbers = Vec::from_iter(typed.map(|(&it, id)| self.number(it, source.ty(id))));
                Value::Number(self.exprs.rebuild(expr.clone(), &numbers))
            }
        };
        memo.insert(id, value);
        value
    }

    fn select(&mut self, cond: ExprId, values: [Value; 2], ty: IntTy) -> Value {
        if let [Value::Number(_), Value::Number(_)] = values {
            let [yes, no] = values.map(|value| self.number(value, ty));
            return Value::Number(self.exprs.ite(cond, yes, no));
        }
        let [yes, no] = values.map(|value| self.pointer(value));
        Value::Pointer(Pointer {
            start: self.exprs.ite(cond, yes.start, no.start),
            offset: self.exprs.ite(cond, yes.offset, no.offset),
            size: self.exprs.ite(cond, yes.size, no.size),
        })
    }

    fn pointer_operator(&mut self, operator: PointerExpr, operands: &[Value], ty: IntTy) -> Value {
        match operator {
            PointerExpr::Address(object, offset) => {
                let size = self.code.module.objects[object.index()].size;
                Value::Pointer(Pointer {
                    start: self.start_of(object),
                    offset: self.exprs.constant(self.word, offset.into()),
                    size: self.exprs.constant(self.word, size.into()),
                })
            }
            PointerExpr::Offset { scale, .. } => {
                let index = self.number(operands[1], self.word);
                let Value::Pointer(base) = operands[0] else {
                    let base = self.number(operands[0], self.word);
                    let sum = self.exprs.integer_offset(base, index, scale);
                    return Value::Number(self.exprs.cast(sum, ty));
                };
                let offset = self.exprs.integer_offset(base.offset, index, scale);
                Value::Pointer(Pointer { offset, ..base })
            }
            PointerExpr::Distance(..) => {
                let [left, right] = [0, 1].map(|side| self.pointer(operands[side]));
                let is_same = self.exprs.cmp(CmpOp::Eq, left.start, right.start);
                let distance = self.exprs.binary(BinOp::Sub, left.offset, right.offset);
                let (distance, any) = (self.exprs.cast(distance, ty), self.arbitrary(ty));
                Value::Number(self.exprs.ite(is_same, distance, any))
            }
            PointerExpr::Expose(_) => Value::Number(self.number(operands[0], ty)),
        }
    }

    pub(crate) fn has_object(&mut self, pointer: Pointer) -> ExprId {
        self.exprs.truth(pointer.start)
    }

    /// Whether a pointer has an object, and `bytes` of it from its offset on.
    pub(crate) fn is_in_bounds(&mut self, pointer: Pointer, bytes: ExprId) -> ExprId {
        let is_inside = self.is_inside(pointer);
        let room = self.exprs.binary(BinOp::Sub, pointer.size, pointer.offset);
        let fits = self.exprs.cmp(CmpOp::Le, bytes, room);
        self.exprs.and(is_inside, fits)
    }

    /// Whether a pointer lies within an object or at its end.
    fn is_inside(&mut self, pointer: Pointer) -> ExprId {
        let has_object = self.has_object(pointer);
        let is_inside = self.exprs.cmp(CmpOp::Le, pointer.offset, pointer.size);
        self.exprs.and(has_object, is_inside)
    }

    fn is_null(&mut self, pointer: Pointer) -> ExprId {
        let (is_inside, address) =
            (self.is_inside(pointer), self.number(Value::Pointer(pointer), self.word));
        let (is_outside, is_zero) = (self.exprs.not(is_inside), self.exprs.equals(address, 0));
        self.exprs.and(is_outside, is_zero)
    }

    /// Compares addresses, by their offsets where that is the same.
    fn compare(&mut self, op: CmpOp, ty: IntTy, values: [Value; 2]) -> ExprId {
        let is_equality = matches!(op, CmpOp::Eq | CmpOp::Ne);
        let [left, right] = values.map(|value| self.number(value, ty));
        let by_address = self.exprs.cmp(op, left, right);
        match values {
            [Value::Pointer(pointer), Value::Number(other)]
            | [Value::Number(other), Value::Pointer(pointer)]
                if is_equality && self.exprs.as_const(other) == Some(0) =>
            {
                let is_null = self.is_null(pointer);
                if op == CmpOp::Eq { is_null } else { self.exprs.not(is_null) }
            }
            [Value::Pointer(a), Value::Pointer(b)] if is_equality || !ty.signed => {
                let mut is_comparable = self.exprs.cmp(CmpOp::Eq, a.start, b.start);
                let mut offsets = [a.offset, b.offset];
                if !is_equality {
                    for pointer in [a, b] {
                        let is_near = self.is_near(pointer);
                        is_comparable = self.exprs.and(is_comparable, is_near);
                    }
                    let ty = IntTy { signed: self.word.bits == 64, ..self.word };
                    offsets = offsets.map(|offset| self.exprs.cast(offset, ty));
                }
                let by_offset = self.exprs.cmp(op, offsets[0], offsets[1]);
                self.exprs.ite(is_comparable, by_offset, by_address)
            }
            _ => by_address,
        }
    }

    /// Whether a pointer is so near to its object that its address wraps around in no placement.
    fn is_near(&mut self, pointer: Pointer) -> ExprId {
        if self.word.bits < 64 {
            return self.is_inside(pointer);
        }
        let offset = self.exprs.cast(pointer.offset, IntTy { signed: true, ..self.word });
        let is_far = self.exprs.outside(offset, -cfa::MARGIN, 1 << 62);
        let (has_object, is_near) = (self.has_object(pointer), self.exprs.not(is_far));
        self.exprs.and(has_object, is_near)
    }
}
