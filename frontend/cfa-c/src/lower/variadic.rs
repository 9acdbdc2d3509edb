// SPDX-License-Identifier: Apache-2.0
//! Variadic functions (C11 7.16).
//!
//! The caller stores the variadic arguments in an array, each as a 64-bit type tag and a 64-bit
//! value, and passes its address in a hidden parameter. A `va_list` is the address of the next
//! argument, or 0 if invalid. A `va_arg` with a mismatched tag or past the end reaches an
//! unsupported edge.

use c_sema::declarations::Declarations;
use cfa::ids::{ExprId, VarId};
use cfa::ir::{BinOp, CmpOp, ExprKind, IntTy, Op};

use crate::ast::{Expr, ExprRef, Range};
use crate::types::{Type, int};

use super::lvalue::Place;
use super::{Binding, Lower, Val};

/// A cell of the array.
const CELL: IntTy = IntTy { bits: 64, signed: false };
/// The size in bytes of a tag and its value.
const STEP: i128 = 16;

/// The type tags; 0 terminates the array.
const INT: i128 = 1;
const LONG: i128 = 2;
const POINTER: i128 = 3;
const DOUBLE: i128 = 4;
/// An opaque argument.
const OTHER: i128 = 5;
/// A structure, union or multiword value, passed as the address of a copy. The tag includes its
/// class and size.
const RECORD: i128 = 6;
/// An integer that is wider than `int`, but not 64 bits wide.
const MEDIUM: i128 = 7;
/// A flag: this or a later argument points to writable memory.
const WRITABLE: i128 = 8;

impl<'a> Lower<'a> {
    /// Builds the argument array and returns its address.
    pub(super) fn variable_arguments(&mut self, values: Vec<Val>, range: Range) -> ExprId {
        let mut cells = Vec::new();
        for value in values {
            let (kind, cell) = self.variable_argument(value, range);
            let writable = kind == POINTER && !self.is_text(cell);
            cells.push((kind, writable, cell));
        }
        let mut writable = false;
        let mut kinds = Vec::new();
        for (kind, own, _) in cells.iter().rev() {
            writable |= own;
            kinds.push(kind + if writable { WRITABLE } else { 0 });
        }
        kinds.reverse();
        let count = 2 * cells.len() as u64 + 1;
        let ty = Type::Array(int(CELL.bits, CELL.signed).into(), Some(count));
        let (binding, lifetime) = self.local_binding("(arguments)", ty, true, true, range.0);
        self.start_lifetime(&lifetime, true, range);
        let Binding::Place(Place::Memory(addr), _) = binding else {
            self.unsupported("object exceeding the address space", range);
            return self.exprs.constant(self.machine.size_type(), 0);
        };
        let object = self.exprs.as_address(addr).map(|(object, _)| object);
        self.annotations.sequencing.argument_arrays.extend(object);
        let mut at = 0;
        for (kind, (_, _, cell)) in kinds.into_iter().zip(cells) {
            let kind = self.exprs.constant(CELL, kind);
            for value in [kind, cell] {
                let to = self.exprs.displace(addr, at);
                self.store_at(&Place::Memory(to), value, range);
                at += STEP / 2;
            }
        }
        let (end, to) = (self.exprs.constant(CELL, 0), self.exprs.displace(addr, at));
        self.store_at(&Place::Memory(to), end, range);
        addr
    }

    /// The tag and value of an argument after the default promotions.
    fn variable_argument(&mut self, value: Val, range: Range) -> (i128, ExprId) {
        let double = Type::double(self.machine);
        match value {
            Val::Int(expr, Type::Pointer(_)) => (POINTER, self.exprs.cast(expr, CELL)),
            Val::Int(expr, ty @ Type::Float(..)) => {
                let bits = self.convert_int(Val::Int(expr, ty), &double, range);
                (DOUBLE, self.exprs.cast(bits, CELL))
            }
            Val::Int(expr, ty @ (Type::Int(_) | Type::BitInt(_) | Type::Bool)) => {
                let expr = self.promoted(Val::Int(expr, ty), range);
                let kind = self.integer_tag(self.exprs.ty(expr));
                // The upper half is never read.
                let unsigned = IntTy { bits: self.exprs.ty(expr).bits, signed: false };
                let expr = self.exprs.cast(expr, unsigned);
                (kind, self.exprs.cast(expr, CELL))
            }
            Val::Aggregate(from, ty) => {
                let place = self.temporary_object(&ty, range);
                self.copy(&place, &from, &ty, range);
                match place {
                    Place::Memory(address) => {
                        (self.record_tag(&ty), self.exprs.cast(address, CELL))
                    }
                    _ => (OTHER, self.exprs.constant(CELL, 0)),
                }
            }
            _ => (OTHER, self.exprs.constant(CELL, 0)),
        }
    }

    fn integer_tag(&self, ty: IntTy) -> i128 {
        match ty.bits {
            64 => LONG,
            bits if bits == self.machine.int_bits => INT,
            _ => MEDIUM,
        }
    }

    fn record_tag(&self, ty: &Type) -> i128 {
        let extent = crate::layout::size_align(ty, &self.records, self.machine);
        let class = match ty {
            Type::Int128 { .. } => 1,
            Type::Float(..) => 2,
            Type::Complex(_) => 3,
            Type::Vector(..) => 4,
            _ => 0,
        };
        RECORD + 2 * WRITABLE * (class + 8 * extent.map_or(0, |(size, _)| i128::from(size)))
    }

    /// Whether an address is that of a string literal, or 0.
    fn is_text(&self, mut addr: ExprId) -> bool {
        if let cfa::ExprKind::Cast(pointer) = self.exprs.get(addr).kind {
            addr = pointer;
        }
        self.exprs.as_const(addr) == Some(0)
            || self.declared_object(addr).is_some_and(|object| object.constant && object.size > 0)
    }

    /// The value of a call of `va_start`, `va_arg`, `va_copy` or `va_end`.
    pub(super) fn variable_list(
        &mut self,
        name: &str,
        args: &'a [ExprRef],
        range: Range,
    ) -> Option<Val> {
        if c_sema::preanalysis::is_va_start(name) {
            let (list, from) = (args.first().and_then(|list| self.list(*list)), self.cx.arguments);
            let (Some(list), Some(from)) = (list, from) else { return None };
            let value = self.exprs.var(from, self.machine.size_type());
            self.store_at(&list, value, range);
            return Some(Val::Void);
        }
        match (name, args) {
            ("__builtin_va_copy", [to, from]) => {
                let to = self.list(*to)?;
                let Val::Int(value, Type::VaList) = self.value(*from) else { return None };
                self.store_at(&to, value, range);
                Some(Val::Void)
            }
            ("__builtin_va_end", [list]) => {
                let list = self.list(*list)?;
                let invalid = self.exprs.constant(self.machine.size_type(), 0);
                self.store_at(&list, invalid, range);
                Some(Val::Void)
            }
            ("__builtin_va_arg", [list, ty]) => {
                let list = self.list(*list)?;
                let Expr::SizeofType(name) = self.ast().expr(*ty) else { return None };
                let base = self.spec_type(&name.spec);
                let ty = self.declarator_type(base, &name.declarator);
                Some(self.next_argument(&list, &ty, range))
            }
            _ => None,
        }
    }

    /// The storage that an expression designates, if it is a `va_list`.
    fn list(&mut self, at: ExprRef) -> Option<Place> {
        let list = self.lvalue(at);
        (list.ty == Type::VaList).then_some(list.place)
    }

    /// The address from which a temporary was loaded, unless a call may change that expression.
    fn loaded_from(&self, value: ExprId) -> Option<ExprId> {
        let ExprKind::Var(var) = self.exprs.get(value).kind else { return None };
        let edge = self.graph.edges.iter().rfind(|edge| edge.op.written() == Some(var))?;
        let Op::Load { addr, .. } = edge.op else { return None };
        self.exprs
            .vars(addr)
            .iter()
            .all(|var| self.vars[var.index()].scope != cfa::Scope::Global)
            .then_some(addr)
    }

    /// Invalidates a `va_list`.
    pub(super) fn forget_list(&mut self, list: VarId, range: Range) {
        let value = self.exprs.constant(self.machine.size_type(), 0);
        self.emit(Op::Assign { var: list, value }, range);
    }

    /// Invalidates each `va_list` passed to a callee, after which it is indeterminate (C11 7.16p3).
    pub(super) fn forget_lists(&mut self, values: &[Val], range: Range) {
        for value in values {
            if let Val::Int(expr, Type::VaList) = value {
                match self.exprs.get(*expr).kind {
                    ExprKind::Var(var) if !self.vars[var.index()].temporary => {
                        self.forget_list(var, range)
                    }
                    ExprKind::Const(_) => {}
                    _ => match self.loaded_from(*expr) {
                        Some(address) => {
                            let invalid = self.exprs.constant(self.machine.size_type(), 0);
                            self.store_at(&Place::Memory(address), invalid, range);
                        }
                        None => self.unsupported("variable argument list that is computed", range),
                    },
                }
            }
        }
    }

    /// The tag of the next argument.
    fn kind_of_next(&mut self, list: ExprId, range: Range) -> ExprId {
        let zero = self.exprs.constant(self.machine.size_type(), 0);
        let none = self.exprs.cmp(CmpOp::Eq, list, zero);
        self.unsupported_if(none, "uninitialised variable argument list", range);
        self.load(&Place::Memory(list), CELL, None, range)
    }

    /// `va_arg(list, ty)`.
    fn next_argument(&mut self, list: &Place, ty: &Type, range: Range) -> Val {
        let kind = match ty {
            Type::Int(ty) if ty.bits >= self.machine.int_bits => self.integer_tag(*ty),
            Type::BitInt(exact) => self.integer_tag(crate::types::promote(
                IntTy { bits: exact.bits.next_power_of_two(), ..*exact },
                self.machine,
            )),
            Type::Record(_) => self.record_tag(ty),
            _ if ty.is_multiword() => self.record_tag(ty),
            Type::Pointer(_) => POINTER,
            _ if *ty == Type::double(self.machine) => DOUBLE,
            // This includes types subject to promotion, which no argument can have.
            _ => {
                return self.unsupported_value("variable argument of an unsupported type", range);
            }
        };
        let size_type = self.machine.size_type();
        let at = self.load(list, size_type, None, range);
        let found = self.kind_of_next(at, range);
        let mask = self.exprs.constant(CELL, CELL.wrap(!WRITABLE));
        let found = self.exprs.binary(BinOp::BitAnd, found, mask);
        let expected = self.exprs.constant(CELL, kind);
        let other = self.exprs.cmp(CmpOp::Ne, found, expected);
        self.unsupported_if(
            other,
            "variable argument of a mismatched type, or past the last one",
            range,
        );
        let cell = self.exprs.displace(at, STEP / 2);
        let cell = self.load(
            &Place::Memory(cell),
            CELL,
            ty.format().filter(|it| it.bits() == CELL),
            range,
        );
        let value = self.exprs.displace(at, STEP);
        self.store_at(list, value, range);
        self.lists_read.push(self.graph.edges.len());
        if matches!(ty, Type::Record(_)) || ty.is_multiword() {
            return Val::Aggregate(Place::Memory(self.exprs.cast(cell, size_type)), ty.clone());
        }
        let storage = ty.storage(self.machine).expect("one of the types above");
        let value = Val::Int(self.exprs.cast(cell, storage), ty.clone());
        c_arith::without_padding(&mut self.exprs, value)
    }

    /// Guards a `vprintf`-like call, which may write through a pointer argument with `%n`.
    pub(super) fn printed_list(&mut self, name: &str, list: ExprId, range: Range) {
        let kind = self.kind_of_next(list, range);
        let mask = self.exprs.constant(CELL, WRITABLE);
        let writable = self.exprs.binary(BinOp::BitAnd, kind, mask);
        let zero = self.exprs.constant(CELL, 0);
        let writable = self.exprs.cmp(CmpOp::Ne, writable, zero);
        self.unsupported_if(
            writable,
            &format!("call of '{name}' with a format that may contain %n"),
            range,
        );
    }
}
