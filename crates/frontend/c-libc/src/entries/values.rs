// SPDX-License-Identifier: Apache-2.0
//! The values that a function returns, stores and passes to callbacks.

use c_expand::Val;
use c_sema::layout::size_align;
use c_sema::types::{Type, int};
use c_spec::{Clause, Expr, Extent, Operand, Pointer, Storage, Value};
use cfa::{
    AllocKind, BinOp, Choice, CmpOp, ExprId, ExprKind, Filling, HavocOrigin, IntTy, ObjectOp, Op,
    RegionId, Role,
};

use super::Expansion;
use super::operands::place_of;
use crate::intrinsics::choose;
use crate::{Caller, names};

/// The number of pointer levels that are filled in when a library structure is generated. Deeper
/// pointers are unmodelled.
const MAX_DEPTH: usize = 2;

/// The context in which a value of an entry is generated, such as the result or a member of an
/// output structure.
#[derive(Clone, Copy)]
pub(super) struct Subject<'s> {
    /// The description of the value, such as "result of 'getlogin'".
    pub(super) what: &'s str,
    /// The name that distinguishes the static buffers of one function: a member name, or a role
    /// such as `output`.
    pub(super) storage: &'s str,
    /// The clauses that apply.
    pub(super) clauses: &'s [&'s Clause],
    /// The number of pointers that are followed to reach the value.
    pub(super) depth: usize,
    /// Whether the program may access memory through the value.
    pub(super) is_followed: bool,
}

/// Whether a value is a pointer to a new object that the program must release.
pub(super) fn is_owned(value: &Value) -> bool {
    matches!(value, Value::New(_) | Value::NewHandle(_))
}

impl<C: Caller> Expansion<'_, '_, C> {
    /// Emits a choice among the alternative `values` of a clause. If `ty` is neither an integer nor
    /// a pointer type, the result is simply unmodelled.
    pub(super) fn value(
        &mut self,
        values: &[Value],
        ty: &Type,
        subject: Subject<'_>,
    ) -> Option<Val> {
        if matches!(ty, Type::Int(_) | Type::Bool | Type::Pointer(_)) {
            return Some(Val::Int(self.one_of(values, ty, subject)?, ty.clone()));
        }
        Some(self.out.any_value(HavocOrigin::Unmodelled { what: subject.what.into() }, ty))
    }

    /// Emits a choice among the alternative `values` of a clause, for the integer or pointer type
    /// `ty`.
    pub(super) fn one_of(
        &mut self,
        values: &[Value],
        ty: &Type,
        subject: Subject<'_>,
    ) -> Option<ExprId> {
        let Type::Pointer(pointee) = ty else {
            let number = self.one_of_numbers(values, ty, subject.what)?;
            return Some(self.in_variable(number, ty));
        };
        let is_exact = matches!(values, [Value::Null | Value::Exactly(_)]);
        let may_be_heap = |value: &Value| {
            is_owned(value) || matches!(value, Value::Into(_) | Value::Exactly(Expr::Operand(_)))
        };
        if !is_exact && self.checks_leaks() && values.iter().any(may_be_heap) {
            // Whether an object leaks depends on the choice, even if the program ignores it.
            self.over_approximate(subject.what);
        }
        let mut pointer = self.one_of_pointers(values, pointee, subject)?;
        if !is_exact && values.len() == 1 {
            pointer = self.concealed(pointer, ty, subject.what);
        }
        Some(self.in_variable(pointer, ty))
    }

    /// Saves `value` in a temporary, unless it already is a temporary or a constant. The temporary
    /// counts as unmodelled if any part of the value does.
    pub(super) fn in_variable(&mut self, mut value: ExprId, ty: &Type) -> ExprId {
        let is_temporary = match self.out.exprs().get(value).kind {
            ExprKind::Var(var) => self.out.variable(var).temporary,
            _ => false,
        };
        if !is_temporary && !self.out.exprs().is_constant(value) {
            value = self.out.saved_as(value, ty);
        }
        self.out.note_type(&Val::Int(value, ty.clone()));
        value
    }

    /// An expression that equals `value` but depends on an unmodelled choice, so that proofs can
    /// use the value and counterexamples cannot.
    pub(super) fn concealed(&mut self, value: ExprId, ty: &Type, what: &str) -> ExprId {
        let (copy, choice) = (self.out.saved_as(value, ty), self.unmodelled(what, &int(8, false)));
        self.out.exprs().ite(choice, copy, value)
    }

    fn one_of_numbers(&mut self, values: &[Value], ty: &Type, what: &str) -> Option<ExprId> {
        let storage = ty.storage(self.out.machine())?;
        if let [Value::Exactly(only)] = values {
            let only = self.number(only)?;
            return Some(self.out.exprs().cast(only, storage));
        }
        let any = self.unmodelled(what, ty);
        let (mut is_listed, mut listed) = (self.out.exprs().truth_const(false), None);
        for value in values {
            let (contains, member) = match value {
                Value::Any | Value::NewHandle(_) | Value::Range(None, None) => return Some(any),
                Value::Exactly(expr) => {
                    let number = self.number(expr)?;
                    let number = self.out.exprs().cast(number, storage);
                    (self.out.exprs().cmp(CmpOp::Eq, any, number), number)
                }
                Value::Range(low, high) => self.in_range(any, low.as_ref(), high.as_ref())?,
                _ => return self.mismatch(format!("it makes the {what} a pointer")),
            };
            is_listed = self.out.exprs().or(is_listed, contains);
            listed.get_or_insert(member);
        }
        Some(self.out.exprs().ite(is_listed, any, listed?))
    }

    /// Returns the condition that `number` lies in `low..=high`, and one of the bounds as a value
    /// that is in range. A missing bound does not restrict.
    fn in_range(
        &mut self,
        number: ExprId,
        low: Option<&Expr>,
        high: Option<&Expr>,
    ) -> Option<(ExprId, ExprId)> {
        let ty = self.out.exprs().ty(number);
        let (mut contains, mut end) = (self.out.exprs().truth_const(true), number);
        if let Some(high) = high {
            let high = self.number(high)?;
            (contains, end) = (self.compare(CmpOp::Le, number, high), self.saturated(high, ty));
        }
        if let Some(low) = low {
            let low = self.number(low)?;
            let is_above = self.compare(CmpOp::Le, low, number);
            (contains, end) = (self.out.exprs().and(contains, is_above), self.saturated(low, ty));
            // The negative part of a range wraps around in an unsigned type.
            let exprs = self.out.exprs();
            if let Some(negative @ ..0) = exprs.as_const(low)
                && !ty.signed
            {
                let wraps = exprs.outside(number, i128::MIN, (ty.max() + negative).max(0));
                contains = exprs.or(contains, wraps);
            }
        }
        Some((contains, end))
    }

    fn one_of_pointers(
        &mut self,
        values: &[Value],
        pointee: &Type,
        subject: Subject<'_>,
    ) -> Option<ExprId> {
        let (last, others) = values.split_last()?;
        if others.is_empty() {
            return self.pointer(last, pointee, subject);
        }
        let ty = Type::Pointer(pointee.clone().into());
        let is_last = self.unmodelled(subject.what, &int(8, false));
        // An object that is not chosen is harmless, unless it can leak or be too large.
        let size = match last {
            Value::New(Storage::Elements(count)) => Some(self.size_of_new(count, pointee)?),
            _ => None,
        };
        let may_leak = |value: &Value| is_owned(value) || matches!(value, Value::NewStream);
        if size.is_none() && !(self.checks_leaks() && values.iter().any(may_leak)) {
            let other = self.one_of_pointers(others, pointee, subject)?;
            let last = self.pointer(last, pointee, subject)?;
            // The interpreter would turn a nested conditional expression into branches.
            let [last, other] = [last, other].map(|pointer| self.in_variable(pointer, &ty));
            return Some(self.out.exprs().ite(is_last, last, other));
        }
        let (largest, size) = (self.out.machine().largest_object(), size.unwrap_or(is_last));
        let too_large = self.out.exprs().outside(size, 0, largest.into());
        let fits = self.out.exprs().not(too_large);
        let is_last = self.out.exprs().and(is_last, fits);
        let (known, no, null) = (self.known.len(), self.out.enter_if(is_last), self.out.size(0));
        let (last, end) = (self.pointer(last, pointee, subject), self.out.current());
        self.known.truncate(known);
        self.out.resume(no);
        let (other, here) = (self.one_of_pointers(others, pointee, subject), self.out.current());
        self.known.truncate(known);
        let joined = self.out.join((end, last.unwrap_or(null)), (here, other.unwrap_or(null)), &ty);
        last.and(other).and(Some(joined))
    }

    fn size_of_new(&mut self, count: &Expr, pointee: &Type) -> Option<ExprId> {
        let (count, (width, _)) = (self.size(count)?, self.layout(pointee)?);
        Some(self.scaled(count, width))
    }

    fn pointer(&mut self, value: &Value, pointee: &Type, subject: Subject<'_>) -> Option<ExprId> {
        let (word, ty) = (self.out.machine().size_type(), Type::Pointer(pointee.clone().into()));
        let layout = size_align(pointee, self.out.records(), self.out.machine())
            .filter(|_| *pointee != Type::Void);
        match (value, layout) {
            (Value::Null, _) => Some(self.out.size(0)),
            (Value::Exactly(Expr::Operand(operand)), _) if self.is_literal(operand) => {
                self.mismatch("it passes on a string literal")
            }
            (Value::Exactly(expr), _) => {
                let value = self.number(expr)?;
                Some(self.out.exprs().cast(value, word))
            }
            (Value::Range(..), _) => {
                self.mismatch(format!("it makes the {} a number", subject.what))
            }
            (Value::Any, _) => Some(self.unmodelled(subject.what, &ty)),
            _ if subject.depth >= MAX_DEPTH => Some(self.unmodelled(subject.what, &ty)),
            (Value::Into(operand), _) => self.pointer_into(operand, &ty, subject),
            (Value::NewStream, _) if !subject.is_followed => {
                Some(self.new_object(1, AllocKind::Static))
            }
            (Value::NewStream, _) => match self.out.call_model(names::NEW_STREAM, Vec::new()) {
                Some(stream) => Some(self.out.integer(stream).0),
                None => Some(self.unmodelled(subject.what, &ty)),
            },
            (Value::Static(_), _)
                if !subject.is_followed && !self.call.program.keeps_static_results =>
            {
                Some(self.new_object(1, AllocKind::Static))
            }
            (Value::Static(Storage::String(most)), _) => {
                self.static_string(most.as_ref(), pointee, subject)
            }
            (Value::Static(Storage::Object), Some(layout)) => {
                self.static_object(layout, pointee, subject)
            }
            (Value::New(Storage::String(most)), _) => {
                self.new_string(most.as_ref(), pointee, AllocKind::Heap)
            }
            (Value::New(Storage::Elements(count)), _) => {
                let size = self.size_of_new(count, pointee)?;
                let size = self.out.saved(size);
                let start = self.out.allocate(size, AllocKind::Heap, None);
                self.overwrite(start, size, pointee, subject.what)?;
                Some(start)
            }
            (Value::New(Storage::Object), Some((size @ 1.., _))) => {
                let start = self.new_object(size, AllocKind::Heap);
                self.initialise(&[start], pointee, subject)?;
                Some(start)
            }
            (Value::NewHandle(kind), _) => self.new_handle(kind, layout, pointee, subject),
            // No analysis can describe such a vector, or an object without a size.
            (Value::Static(_) | Value::New(_), _) => Some(self.unmodelled(subject.what, &ty)),
        }
    }

    pub(super) fn new_object(&mut self, size: u64, kind: AllocKind) -> ExprId {
        let size = self.out.size(size.into());
        self.allocate(size, kind)
    }

    fn allocate(&mut self, size: ExprId, kind: AllocKind) -> ExprId {
        let start = self.out.allocate(size, kind, None);
        if kind.is_supplied()
            && let Some(var) = self.out.exprs().converted_var(start)
        {
            self.out.variable(var).role = Role::UnmodelledObject;
        }
        start
    }

    /// An arbitrary length below `limit`, which must not be 0. The length is an input, so that a
    /// concrete execution can continue; the caller must make all that depends on it unmodelled.
    pub(super) fn any_length(&mut self, limit: ExprId) -> ExprId {
        let any = choose(self.out, Choice::StringLength);
        let (any, zero) = (self.out.integer(any).0, self.out.size(0));
        let exprs = self.out.exprs();
        let length = match exprs.as_const(limit) {
            // A remainder saves abstract interpretation a case distinction.
            Some(count @ 1..=0xffff) => {
                let short = IntTy { bits: 32, signed: false };
                let (any, count) = (exprs.cast(any, short), exprs.constant(short, count));
                let remainder = exprs.binary(BinOp::Rem, any, count);
                exprs.cast(remainder, exprs.ty(limit))
            }
            _ => {
                let fits = exprs.cmp(CmpOp::Lt, any, limit);
                exprs.ite(fits, any, zero)
            }
        };
        self.out.saved(length)
    }

    /// Allocates a terminated string of at most `most` characters, and returns its address. The
    /// string may end before its object does; no fault is missed, since an exact fit is possible
    /// too.
    pub(super) fn new_string(
        &mut self,
        most: Option<&Expr>,
        pointee: &Type,
        kind: AllocKind,
    ) -> Option<ExprId> {
        let character = self.character(pointee);
        let width = u64::from(character.bits / 8);
        let one = self.out.size(1);
        // A mask saves abstract interpretation a case distinction.
        let mask = (1u64 << (self.out.machine().largest_object() / width).max(1).ilog2()) - 1;
        let (mask, any) = (self.out.size(mask.into()), choose(self.out, Choice::StringLength));
        let (any, step) = (self.out.integer(any).0, self.out.size(width.into()));
        let mut length = self.out.exprs().binary(BinOp::BitAnd, any, mask);
        if let Some(most) = most {
            let most = self.size(most)?;
            let is_less = self.out.exprs().cmp(CmpOp::Lt, length, most);
            length = self.out.exprs().ite(is_less, length, most);
        }
        let length = self.out.saved(length);
        let count = self.out.exprs().binary(BinOp::Add, length, one);
        let size = self.out.exprs().binary(BinOp::Mul, count, step);
        let start = self.allocate(size, kind);
        if kind == AllocKind::ReadOnly {
            // Unlike a store, a fill implies no check.
            let to = self.out.exprs().offset(start, length, width as i64);
            let zero = self.out.exprs().constant(IntTy { bits: 8, signed: false }, 0);
            self.out.emit(ObjectOp::Fill { to, value: Filling::Byte(zero), size: step }.into());
        } else {
            self.terminate(start, length, character);
        }
        Some(start)
    }

    pub(super) fn terminate(&mut self, start: ExprId, length: ExprId, character: IntTy) {
        let addr = self.out.exprs().offset(start, length, (character.bits / 8).into());
        let value = self.out.exprs().constant(character, 0);
        self.out.emit(Op::Store { addr, value, region: RegionId::SHARED });
    }

    /// An arbitrary pointer into, or to the end of, the memory that the entry's clauses access
    /// through `operand`, as `strchr` returns. Unmodelled if no clause describes that memory.
    fn pointer_into(
        &mut self,
        operand: &Operand,
        ty: &Type,
        subject: Subject<'_>,
    ) -> Option<ExprId> {
        let mut places = subject.clauses.iter().filter_map(|clause| place_of(clause));
        let Some(place) = places.find(|place| place.pointer.operand == *operand) else {
            return Some(self.unmodelled(subject.what, ty));
        };
        let address = self.address(&Pointer { operand: operand.clone(), may_be_null: true })?;
        let is_read = subject.clauses.contains(&&Clause::Reads(place.clone()));
        let (count, element) = match &place.extent {
            Extent::String(limit) if is_read => {
                (self.length(operand, limit.as_ref())?, Type::Int(self.character(&address.pointee)))
            }
            Extent::String(None) | Extent::Strings | Extent::Each { .. } => {
                return Some(self.unmodelled(subject.what, ty));
            }
            _ => self.range(place).map(|range| (range.count, range.element))?,
        };
        let word = Type::Int(self.out.machine().size_type());
        let (any, zero) = (self.unmodelled(subject.what, &word), self.out.size(0));
        let is_inside = self.out.exprs().cmp(CmpOp::Le, any, count);
        let index = self.out.exprs().ite(is_inside, any, zero);
        let (index, (width, _)) = (self.out.saved(index), self.layout(&element)?);
        Some(self.out.exprs().offset(address.start, index, width as i64))
    }
}
