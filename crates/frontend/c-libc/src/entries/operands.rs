// SPDX-License-Identifier: Apache-2.0
//! The arguments, expressions and places of an entry, as they are before the call.
//!
//! Expressions denote mathematical integers. They are computed in 64 bits, or in `size_t` if they
//! are sizes, and saturate at values that no object can have.

use c_expand::Val;
use c_sema::layout::{Record, find_member, size_align};
use c_sema::types::Type;
use c_spec::{Clause, Expr, Extent, Operand, Operator, Parameter, Place, Pointer};
use cfa::{BinOp, Check, CmpOp, ExprId, IntTy, Op, Query};

use super::Expansion;
use crate::Caller;
use crate::preconditions::{check_string, saturating_product};

const WIDE: IntTy = IntTy { bits: 64, signed: true };

/// An integer or a pointer.
#[derive(Clone)]
pub(super) struct Scalar {
    pub(super) value: ExprId,
    pub(super) ty: Type,
}

/// The value of a [`Pointer`].
pub(super) struct Address {
    pub(super) start: ExprId,
    pub(super) pointee: Type,
    /// The run-time condition that the clause applies: the pointer is not null. Constantly true if
    /// the entry does not permit a null pointer.
    pub(super) is_present: ExprId,
}

/// The bytes of a [`Place`] of known size.
pub(super) struct Range {
    pub(super) address: Address,
    /// The number of elements.
    pub(super) count: ExprId,
    /// The type of the elements, which is `void` for bytes.
    pub(super) element: Type,
    pub(super) bytes: ExprId,
}

/// The place that a clause accesses during the call.
pub(super) fn place_of(clause: &Clause) -> Option<&Place> {
    match clause {
        Clause::Reads(place)
        | Clause::MayRead(place)
        | Clause::MayWrite(place)
        | Clause::Writes(place, _)
        | Clause::Updates(place, _) => Some(place),
        _ => None,
    }
}

/// The offset in bytes and the type of a member, which may lie in a nested structure or union.
pub(super) fn member_of(records: &[Record], ty: &Type, name: &str) -> Option<(u64, Type)> {
    let &Type::Record(index) = ty else { return None };
    records[index].layout?;
    // Headers hide the members that a strict standard lacks behind two underscores.
    let hidden = || find_member(records, index, &format!("__{name}"));
    if let Some((bit, member)) = find_member(records, index, name).or_else(hidden) {
        return member.width.is_none().then(|| (bit / 8, member.ty.clone()));
    }
    records[index].members.iter().flatten().find_map(|outer| {
        let (offset, ty) = member_of(records, &outer.ty, name)?;
        Some((outer.bit / 8 + offset, ty))
    })
}

impl<C: Caller> Expansion<'_, '_, C> {
    /// Whether an operand is a string literal that has no storage.
    pub(super) fn is_literal(&self, operand: &Operand) -> bool {
        matches!(operand, Operand::Argument(at) if matches!(self.arguments.get(at.0), Some(Val::Void)))
    }

    fn declared_type(&self, parameter: Parameter) -> Option<Type> {
        self.declared.as_ref()?.params.get(parameter.0).cloned()
    }

    fn argument(&mut self, parameter: Parameter) -> Option<Scalar> {
        let name = self.entry.name_of(parameter);
        let is_scalar = |ty: &Type| matches!(ty, Type::Int(_) | Type::Bool | Type::Pointer(_));
        match self.arguments.get(parameter.0) {
            // Of a literal without storage, it only matters that it is not null.
            Some(Val::Void) => {
                Some(Scalar { value: self.out.size(1), ty: Type::Pointer(Type::Void.into()) })
            }
            Some(value @ Val::Int(_, own)) => {
                // glibc declares the addresses of sockets as transparent unions.
                let declared = self.declared_type(parameter);
                let ty =
                    declared.filter(|ty| !matches!(ty, Type::Record(_))).unwrap_or(own.clone());
                if !is_scalar(&ty) {
                    return self.mismatch(format!("'{name}' is no integer or pointer"));
                }
                Some(Scalar { value: self.out.scalar(value.clone(), &ty), ty })
            }
            Some(_) => self.mismatch(format!("'{name}' is no integer or pointer")),
            None => self.mismatch(format!("the call has no argument for '{name}'")),
        }
    }

    /// Whether some clause lets an operand be null.
    fn may_be_null(&self, operand: &Operand) -> bool {
        let mut places = self.entry.all_clauses().into_iter().filter_map(place_of);
        self.is_guarded
            || places.any(|place| place.pointer.may_be_null && place.pointer.operand == *operand)
    }

    /// The value of `key`, which `compute` emits only once.
    fn memoised(
        &mut self,
        key: Expr,
        compute: impl FnOnce(&mut Self) -> Option<Scalar>,
    ) -> Option<Scalar> {
        if let Some((_, known)) = self.known.iter().find(|(other, _)| *other == key) {
            return Some(known.clone());
        }
        let scalar = compute(self)?;
        if !self.is_guarded {
            self.known.push((key, scalar.clone()));
        }
        Some(scalar)
    }

    /// What `compute` emits where `cond` holds, and otherwise 0.
    fn or_zero(
        &mut self,
        cond: ExprId,
        ty: Type,
        compute: impl FnOnce(&mut Self) -> ExprId,
    ) -> Option<Scalar> {
        if self.out.exprs().as_truth(cond) == Some(true) {
            return Some(Scalar { value: compute(self), ty });
        }
        let (var, storage) = (self.out.temporary(&ty), ty.storage(self.out.machine())?);
        let value = self.out.exprs().constant(storage, 0);
        self.out.emit(Op::Assign { var, value });
        self.when(cond, |this| {
            let value = compute(this);
            this.out.emit(Op::Assign { var, value });
            Some(())
        })?;
        Some(Scalar { value: self.out.exprs().var(var, storage), ty })
    }

    pub(super) fn operand(&mut self, operand: &Operand) -> Option<Scalar> {
        self.memoised(Expr::Operand(operand.clone()), |this| {
            let member = match operand {
                Operand::Argument(parameter) => return this.argument(*parameter),
                Operand::Pointee(_) => None,
                Operand::Member(_, name) => Some(name.as_str()),
            };
            let base = this.base_of(operand)?;
            let (address, ty) = this.part(base.start, &base.pointee, member)?;
            if matches!(ty, Type::Array(..)) {
                return Some(Scalar { value: address, ty: ty.decayed() });
            }
            if !matches!(ty, Type::Int(_) | Type::Bool | Type::Pointer(_)) {
                let name = this.entry.name_of(operand.parameter());
                return this
                    .mismatch(format!("what it takes from '{name}' is no integer or pointer"));
            }
            this.or_zero(base.is_present, ty.clone(), |this| this.load(address, &ty))
        })
    }

    /// The pointer argument that is dereferenced to reach `operand`: `p` for `*p` or `p->m`.
    fn base_of(&mut self, operand: &Operand) -> Option<Address> {
        let operand = Operand::Argument(operand.parameter());
        self.address(&Pointer { may_be_null: self.may_be_null(&operand), operand })
    }

    /// The address and the type of an object, or of a member of it.
    pub(super) fn part(
        &mut self,
        start: ExprId,
        ty: &Type,
        member: Option<&str>,
    ) -> Option<(ExprId, Type)> {
        let Some(name) = member else { return Some((start, ty.clone())) };
        let Some((offset, ty)) = member_of(self.out.records(), ty, name) else {
            return self.mismatch(format!("there is no member '{name}'"));
        };
        Some((self.out.exprs().displace(start, offset.into()), ty))
    }

    /// Loads a scalar.
    pub(super) fn load(&mut self, address: ExprId, ty: &Type) -> ExprId {
        let value = self.out.read(address, ty);
        self.out.note_type(&value);
        self.out.integer(value).0
    }

    pub(super) fn address(&mut self, pointer: &Pointer) -> Option<Address> {
        let Scalar { value: start, ty } = self.operand(&pointer.operand)?;
        let (start, pointee) = match ty {
            Type::Pointer(pointee) => (start, (*pointee).clone()),
            // A null pointer constant, for which no prototype gives a type.
            _ if self.out.exprs().as_const(start) == Some(0)
                && self.declared_type(pointer.operand.parameter()).is_none() =>
            {
                (self.out.size(0), Type::Void)
            }
            _ => {
                let name = self.entry.name_of(pointer.operand.parameter());
                return self.mismatch(format!("'{name}' is not a pointer"));
            }
        };
        let is_present = if pointer.may_be_null {
            self.out.exprs().truth(start)
        } else if matches!(pointer.operand, Operand::Argument(_)) {
            self.out.exprs().truth_const(true)
        } else {
            self.base_of(&pointer.operand)?.is_present
        };
        Some(Address { start, pointee, is_present })
    }

    /// The size and the alignment of a type in bytes; 1 for `void`.
    pub(super) fn layout(&mut self, ty: &Type) -> Option<(u64, u64)> {
        if *ty == Type::Void {
            return Some((1, 1));
        }
        let layout = size_align(ty, self.out.records(), self.out.machine());
        layout.or_else(|| self.mismatch("it needs the size of an incomplete type"))
    }

    /// The character type of a string that is accessed as `pointee`: that type if it is an integer
    /// type, and plain `char` otherwise.
    pub(super) fn character(&self, pointee: &Type) -> IntTy {
        match *pointee {
            Type::Int(ty) => ty,
            _ => self.out.machine().plain_char(),
        }
    }

    /// The bytes of a place that is one object, an array, or a string with a size.
    pub(super) fn range(&mut self, place: &Place) -> Option<Range> {
        let address = self.address(&place.pointer)?;
        let parameter = place.pointer.operand.parameter();
        let (name, pointee) = (self.entry.name_of(parameter), address.pointee.clone());
        let is_absent = self.out.exprs().as_truth(address.is_present) == Some(false);
        let (count, element) = match &place.extent {
            _ if is_absent => (self.out.size(0), Type::Void),
            _ if self.is_literal(&place.pointer.operand) => {
                return self.mismatch(format!("'{name}' is a string literal"));
            }
            Extent::Object if pointee == Type::Void => {
                return self.mismatch(format!("'*{name}' has no size, since it is void"));
            }
            Extent::Object => (self.out.size(1), pointee),
            Extent::Bytes(size) => (self.size(size)?, Type::Void),
            // The function may count bytes, whatever it is given.
            Extent::Elements(_)
                if self.declared_type(parameter).is_none()
                    && !self.is_users()
                    && self.layout(&pointee)?.0 != 1 =>
            {
                return self.mismatch(format!("no prototype gives the type of '{name}'"));
            }
            Extent::Elements(count) => (self.size(count)?, pointee),
            Extent::String(Some(count)) => (self.size(count)?, Type::Int(self.character(&pointee))),
            Extent::String(None) | Extent::Strings | Extent::Each { .. } => {
                return self.mismatch(format!("it does not say how much room '{name}' needs"));
            }
        };
        let (width, _) = self.layout(&element)?;
        let bytes = self.scaled(count, width);
        Some(Range { address, count, element, bytes })
    }

    /// The size in bytes of `count` elements of `width` bytes.
    pub(super) fn scaled(&mut self, count: ExprId, width: u64) -> ExprId {
        if width == 1 {
            return count;
        }
        let width = self.out.size(width.into());
        saturating_product(self.out, count, width)
    }

    /// Loads the start and the size in bytes of the buffer that `vector[index]` describes, as in an
    /// array of `struct iovec`. `base` and `length` name the members; without `length`, the buffer
    /// is one element.
    pub(super) fn buffer(
        &mut self,
        vector: &Address,
        index: ExprId,
        base: &str,
        length: Option<&str>,
    ) -> Option<(ExprId, ExprId)> {
        let (stride, _) = self.layout(&vector.pointee)?;
        let element = self.out.exprs().offset(vector.start, index, stride as i64);
        let (address, ty) = self.part(element, &vector.pointee, Some(base))?;
        let Type::Pointer(pointee) = &ty else {
            return self.mismatch(format!("'{base}' is not a pointer"));
        };
        let (start, (width, _)) = (self.load(address, &ty), self.layout(pointee)?);
        let mut count = self.out.size(1);
        if length.is_some() {
            let (address, ty @ Type::Int(_)) = self.part(element, &vector.pointee, length)? else {
                return self.mismatch("the length of a buffer is not an integer");
            };
            count = self.load(address, &ty);
            count = self.as_size(count);
        }
        Some((start, self.scaled(count, width)))
    }

    /// Reads a string, up to `limit` characters, and returns its length; 0 if it is absent.
    pub(super) fn length(&mut self, string: &Operand, limit: Option<&Expr>) -> Option<ExprId> {
        let key = Expr::Length(string.clone(), limit.cloned().map(Box::new));
        let length = self.memoised(key, |this| {
            if this.is_literal(string) {
                return this.mismatch("it needs the length of a string literal");
            }
            let pointer =
                Pointer { operand: string.clone(), may_be_null: this.may_be_null(string) };
            let Address { start, pointee, is_present } = this.address(&pointer)?;
            let limit = match limit {
                Some(limit) => Some(this.size(limit)?),
                None => None,
            };
            let (bits, word) = (this.character(&pointee).bits, this.out.machine().size_type());
            this.or_zero(is_present, Type::Int(word), |this| {
                check_string(this.out, start, bits, limit)
            })
        });
        Some(length?.value)
    }

    /// The value of an expression as a `size_t`; 0 if it is negative.
    pub(super) fn size(&mut self, expr: &Expr) -> Option<ExprId> {
        let value = self.number(expr)?;
        Some(self.as_size(value))
    }

    fn as_size(&mut self, value: ExprId) -> ExprId {
        let word = self.out.machine().size_type();
        self.saturated(value, word)
    }

    /// Converts `value` to `ty`, clamping it to the range of `ty`.
    pub(super) fn saturated(&mut self, value: ExprId, ty: IntTy) -> ExprId {
        let exprs = self.out.exprs();
        let below = exprs.outside(value, ty.min(), i128::MAX);
        let above = exprs.outside(value, i128::MIN, ty.max());
        let [least, most] = [ty.min(), ty.max()].map(|end| exprs.constant(ty, end));
        let converted = exprs.cast(value, ty);
        let converted = exprs.ite(above, most, converted);
        exprs.ite(below, least, converted)
    }

    pub(super) fn condition(&mut self, expr: &Expr) -> Option<ExprId> {
        let value = self.number(expr)?;
        Some(self.out.exprs().truth(value))
    }

    /// Evaluates an expression of the specification entry, in an integer type that holds the
    /// result.
    pub(super) fn number(&mut self, expr: &Expr) -> Option<ExprId> {
        match expr {
            &Expr::Integer(number) => {
                let ty = IntTy { signed: number <= WIDE.max(), ..WIDE };
                Some(self.out.exprs().constant(ty, number))
            }
            Expr::Operand(operand) => Some(self.operand(operand)?.value),
            Expr::Result => match &self.result {
                Some(result) => Some(result.value),
                None => self.mismatch("'result' is no integer or pointer"),
            },
            Expr::Length(string, limit) => self.length(string, limit.as_deref()),
            Expr::SizeOfPointee(operand) => {
                let pointer = Pointer { operand: operand.clone(), may_be_null: true };
                let pointee = self.address(&pointer)?.pointee;
                let (size, _) = self.layout(&pointee)?;
                Some(self.out.size(size.into()))
            }
            Expr::SizeOfBlock(operand) => {
                let block = self.operand(operand)?.value;
                self.out.check(Check::Freeable(block));
                Some(self.out.query(Query::Size, block))
            }
            Expr::Binary(operator, left, right) => {
                let (one, was_guarded) = (self.number(left)?, self.is_guarded);
                self.is_guarded |= matches!(operator, Operator::And | Operator::Or);
                let other = self.number(right);
                self.is_guarded = was_guarded;
                Some(self.binary(*operator, one, other?, matches!(**left, Expr::Length(..))))
            }
        }
    }

    /// Applies an operator. `is_length` says that `left` is the length of a string.
    fn binary(
        &mut self,
        operator: Operator,
        left: ExprId,
        right: ExprId,
        is_length: bool,
    ) -> ExprId {
        let (word, exprs) = (self.out.machine().size_type(), self.out.exprs());
        let has_size = exprs.ty(left) == word || exprs.ty(right) == word;
        let constant = exprs.as_const(right);
        let op = match operator {
            Operator::And => return exprs.and(left, right),
            Operator::Or => return exprs.or(left, right),
            Operator::Equal => return self.compare(CmpOp::Eq, left, right),
            Operator::NotEqual => return self.compare(CmpOp::Ne, left, right),
            Operator::Less => return self.compare(CmpOp::Lt, left, right),
            Operator::LessOrEqual => return self.compare(CmpOp::Le, left, right),
            Operator::Greater => return self.compare(CmpOp::Lt, right, left),
            Operator::GreaterOrEqual => return self.compare(CmpOp::Le, right, left),
            Operator::BitAnd | Operator::BitOr => {
                let op = if operator == Operator::BitAnd { BinOp::BitAnd } else { BinOp::BitOr };
                let ty = IntTy { signed: exprs.ty(left).signed, ..WIDE };
                let [left, right] = [left, right].map(|side| exprs.cast(side, ty));
                return exprs.binary(op, left, right);
            }
            Operator::Multiply if has_size => {
                let [left, right] = [left, right].map(|side| self.as_size(side));
                return saturating_product(self.out, left, right);
            }
            // No string is so long that room for its terminator overflows.
            Operator::Add if is_length && constant == Some(1) => {
                let one = exprs.constant(word, 1);
                return exprs.binary(BinOp::Add, left, one);
            }
            Operator::Add => BinOp::Add,
            Operator::Subtract => BinOp::Sub,
            Operator::Multiply => BinOp::Mul,
            Operator::Divide => BinOp::Div,
            Operator::Remainder => BinOp::Rem,
        };
        let [left, mut right] = [left, right].map(|side| self.saturated(side, WIDE));
        let exprs = self.out.exprs();
        if matches!(op, BinOp::Div | BinOp::Rem) {
            let one = exprs.constant(WIDE, 1);
            right = exprs.ite(right, right, one);
            return exprs.binary(op, left, right);
        }
        let exact = exprs.binary(op, left, right);
        if op == BinOp::Sub && has_size && constant.is_some_and(|constant| constant >= 0) {
            return exact;
        }
        let (overflows, most) =
            (c_expand::arith::overflows(exprs, op, left, right), exprs.constant(WIDE, WIDE.max()));
        exprs.ite(overflows, most, exact)
    }

    /// Compares two numbers. As in C, -1 equals the greatest value of an unsigned type.
    pub(super) fn compare(&mut self, op: CmpOp, left: ExprId, right: ExprId) -> ExprId {
        let exprs = self.out.exprs();
        let is_equality = matches!(op, CmpOp::Eq | CmpOp::Ne);
        let fits = |constant: ExprId, ty: IntTy| {
            let least = if is_equality { IntTy { signed: true, ..ty }.min() } else { ty.min() };
            exprs.ty(constant) == ty
                || exprs.as_const(constant).is_some_and(|value| (least..=ty.max()).contains(&value))
        };
        let types = [exprs.ty(left), exprs.ty(right)];
        let [left, right] = match types.into_iter().find(|&ty| fits(left, ty) && fits(right, ty)) {
            Some(ty) => [left, right].map(|side| exprs.cast(side, ty)),
            None => [left, right].map(|side| self.saturated(side, WIDE)),
        };
        self.out.exprs().cmp(op, left, right)
    }
}
