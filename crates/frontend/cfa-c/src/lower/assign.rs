// SPDX-License-Identifier: Apache-2.0
//! Lowering of assignments, increments and decrements (C11 6.5.16, 6.5.2.4, 6.5.3.1).

use cfa::ir::Op;
use cfa::{ExprId, VarId};

use crate::ast::{Binary, ExprRef, Range};
use crate::types::Type;

use super::checks::Use;
use super::lvalue::{Lvalue, Place};
use super::{Binding, Lower, Val};

impl Lower<'_> {
    /// The CFA variable and type of the identifier `at`, if it is a scalar that is not in memory
    /// and not a volatile input.
    pub(super) fn target(&mut self, at: ExprRef) -> Option<(VarId, Type)> {
        match self.binding(at)? {
            Binding::Var(var, ty) if !self.is_volatile_input(at) => Some((*var, ty.clone())),
            _ => None,
        }
    }

    /// Whether an expression names an opaque variable.
    fn is_opaque_variable(&self, at: ExprRef) -> bool {
        matches!(self.binding(at), Some(Binding::Opaque(_)))
    }

    pub(super) fn assign(
        &mut self,
        op: Option<Binary>,
        left: ExprRef,
        right: ExprRef,
        range: Range,
    ) -> Val {
        self.mark_end_pointer(right);
        let Some((var, ty)) = self.target(left) else {
            return self.assign_to(op, left, right, range);
        };
        if self.is_plain_store(op, left) && self.is_unread(range) {
            self.note_copy_to_variable(right, var, &ty);
        }
        // The right operand comes first even in `x op= f()`: the call cannot occur between the read
        // and the write of `x` (C11 6.5.16.2).
        let value = self.value(right);
        let value = match op {
            None => value,
            Some(op) => {
                let old = self.read(var, &ty);
                self.compound(op, (left, old), value, range)
            }
        };
        let value = self.convert_implicitly(value, &ty, range);
        match self.unit().resolve(left).filter(|_| op.is_none()) {
            Some(id) => self.store_with_bounds((id, var), right, value, range),
            None => self.store(var, value, range),
        }
        self.read(var, &ty)
    }

    /// Emits `var = value`, retargeting a preceding call or input instead of copying its temporary.
    pub(super) fn store(&mut self, var: VarId, value: ExprId, range: Range) {
        if self.redirect(var, value, range) {
            return;
        }
        self.emit(Op::Assign { var, value }, range);
    }

    fn redirect(&mut self, var: VarId, value: ExprId, range: Range) -> bool {
        let Some(edge) = self.last_result(value) else { return false };
        let data = &self.vars[var.index()];
        let is_checked = data.scope == cfa::Scope::Global && self.is_in_frames(data.role);
        if self.exprs.ty(value) != data.ty || is_checked {
            return false;
        }
        // A call that is left by `longjmp` assigns nothing.
        if self.libc.program.has_jump_target && matches!(self.graph.edges[edge].op, Op::Call { .. })
        {
            return false;
        }
        // A failure in the concrete library is reported with the span of the call.
        if matches!(self.graph.edges[edge].op, Op::Call { callee, .. } if self.is_import(callee)) {
            return false;
        }
        // The size of an object is still needed after its allocation.
        if let Op::Alloc { size, .. } = self.graph.edges[edge].op
            && self.exprs.vars(size).contains(&var)
        {
            return false;
        }
        let span = self.span(range);
        let edge = &mut self.graph.edges[edge];
        match &mut edge.op {
            Op::Havoc { var: target, .. }
            | Op::Load { var: target, .. }
            | Op::Alloc { var: target, .. }
            | Op::Call { result: Some(target), .. } => *target = var,
            _ => unreachable!("only these have results"),
        }
        edge.span = span;
        self.forget_temporary();
        true
    }

    /// Evaluates the left and then the right side of an assignment. Returns the target, the value,
    /// and the indices of the edges that evaluate the right side. `op` is the operator of a
    /// compound assignment.
    fn left_then_right(
        &mut self,
        op: Option<Binary>,
        left: ExprRef,
        right: ExprRef,
        range: Range,
    ) -> (Lvalue, Val, std::ops::Range<usize>) {
        let begin = self.begin().of_assignment();
        self.mark_use(left, Use::Write);
        let mut target = self.lvalue(left);
        self.note_assignment(left, &target);
        if self.only_copies(op, left, range) {
            self.note_copy(right, &target.ty);
        }
        let address = match &target.place {
            Place::Memory(addr) => Val::Int(*addr, Type::Pointer(Type::Void.into())),
            _ => Val::Void,
        };
        let mut pending = [address];
        let first = self.graph.edges.len();
        let value = self.sequence(begin, &mut pending, right, range);
        let operand = first..self.graph.edges.len();
        if let [Val::Int(addr, _)] = pending {
            target.place = Place::Memory(addr);
        }
        (target, value, operand)
    }

    /// Whether the assignment at `range` stores its value without using it.
    fn only_copies(&self, op: Option<Binary>, left: ExprRef, range: Range) -> bool {
        // A model checks the value of an assignment where it branches on it.
        self.is_plain_store(op, left) && (self.is_unread(range) || self.file >= self.library)
    }

    /// Lowers `left = right` or `left op= right` where `left` is not a single CFA variable, such as
    /// `*p` or `s.m`. Returns the value of the assignment.
    fn assign_to(
        &mut self,
        op: Option<Binary>,
        left: ExprRef,
        right: ExprRef,
        range: Range,
    ) -> Val {
        let (target, value, operand) = if self.evaluates_right_side_first(op.is_some(), left, right)
        {
            if self.only_copies(op, left, range) {
                let ty = self.unit().type_of(left);
                self.note_copy(right, &ty);
            }
            let (target, value) = self.right_then_left(left, right, range);
            (target, value, self.graph.edges.len()..self.graph.edges.len())
        } else {
            self.left_then_right(op, left, right, range)
        };
        self.refuse_atomic_aggregate(&target, range);
        let ty = crate::layout::non_atomic(&target.ty, self.records).clone();
        match (&target.place, value) {
            (Place::Unmodelled(why), _) => {
                if !self.is_opaque_variable(left) {
                    self.unsupported(&**why, range);
                }
                Val::opaque(ty)
            }
            (place, Val::Aggregate(from, from_ty))
                if from_ty == ty && op.is_none() && !ty.is_multiword() =>
            {
                self.copy(place, &from, &ty, range);
                Val::Aggregate(place.clone(), ty)
            }
            (_, value) => {
                let begin = self.begin_atomic(&target, range);
                let value = match op {
                    None => value,
                    Some(op) => {
                        let old = self.rvalue(target.clone(), range);
                        let load = operand.end..self.graph.edges.len();
                        self.annotations.sequencing.note_edges(operand, load);
                        self.compound(op, (left, old), value, range)
                    }
                };
                if ty.is_multiword() {
                    return self.write_multiword(&target, value, range);
                }
                if ty.storage(self.machine).is_none() {
                    self.unsupported(format!("assignment to a {}", ty.describe()), range);
                    return Val::opaque(ty);
                }
                if let (Val::Int(value, from), Type::Int(to) | Type::BitInt(to), Some(bits)) =
                    (&value, &ty, &target.bits)
                    && let Some(format) = from.format()
                {
                    c_expand::arith::check_truncation(
                        &mut self.emitter(range),
                        *value,
                        format,
                        cfa::IntTy { bits: bits.width, ..*to },
                    );
                }
                let value = self.convert_implicitly(value, &ty, range);
                self.note_assigned_bounds(
                    &target.place,
                    [left, right],
                    op.is_none().then_some(value),
                    range,
                );
                let value = self.write(&target, value, range);
                self.end_atomic(&target, begin, range);
                value
            }
        }
    }

    /// Computes the new value of `target op= operand`, with its guards. `target` is the lvalue and its old value.
    fn compound(&mut self, op: Binary, target: (ExprRef, Val), operand: Val, range: Range) -> Val {
        let (lvalue, old) = target;
        self.check_read(lvalue, &old);
        let new = self.checked_arithmetic(op, old.clone(), operand, range);
        if let Val::Int(pointer, Type::Pointer(_)) = new {
            self.note_increment(lvalue, &old, pointer);
            self.note_moved_pointer(lvalue, pointer, range);
        }
        new
    }

    /// Computes `old + 1` or `old - 1` for `++` or `--` on `lvalue`, with its guards. The 1 is an `int`, or has
    /// the type of `old` if that is bit-precise.
    fn stepped(&mut self, op: Binary, lvalue: ExprRef, old: Val, range: Range) -> Val {
        let one =
            self.constant(1, if old.is_bit_precise() { old.ty() } else { Type::int(self.machine) });
        self.compound(op, (lvalue, old), one, range)
    }

    pub(super) fn update(
        &mut self,
        increment: bool,
        prefix: bool,
        target: ExprRef,
        range: Range,
        used: bool,
    ) -> Val {
        let op = if increment { Binary::Add } else { Binary::Sub };

        let Some((var, ty)) = self.target(target) else {
            self.mark_use(target, Use::Write);
            let lvalue = self.lvalue(target);
            self.note_assignment(target, &lvalue);
            let ty = lvalue.ty.clone();
            if ty.is_multiword() {
                let old = c_expand::words::read(&mut self.emitter(range), &lvalue.place, &ty);
                let new = self.stepped(op, target, old.clone(), range);
                let new = self.write_multiword(&lvalue, new, range);
                return if prefix { new } else { old };
            }
            if ty.storage(self.machine).is_none() || matches!(lvalue.place, Place::Unmodelled(_)) {
                if !self.is_opaque_variable(target) {
                    self.unsupported("increment of a value of an unsupported type", range);
                    return self.arbitrary(&ty);
                }
                return Val::opaque(ty);
            }
            let begin = self.begin_atomic(&lvalue, range);
            let mut old = self.rvalue(lvalue.clone(), range);
            if let (Val::Int(expr, old_ty), Place::Vars(..), true) =
                (&old, &lvalue.place, used && !prefix)
            {
                old = Val::Int(self.saved_as(*expr, old_ty, range), old_ty.clone());
            }
            let new = self.stepped(op, target, old.clone(), range);
            let new = self.convert_implicitly(new, &ty, range);
            let new = self.write(&lvalue, new, range);
            self.end_atomic(&lvalue, begin, range);
            return if prefix { new } else { old };
        };
        let old = self.read(var, &ty);
        let kept = match &old {
            Val::Int(expr, _) if used && !prefix => Some(self.saved_as(*expr, &ty, range)),
            _ => None,
        };
        let new = self.stepped(op, target, old, range);
        let new = self.convert_implicitly(new, &ty, range);
        self.emit(Op::Assign { var, value: new }, range);
        match kept {
            Some(kept) => Val::Int(kept, ty),
            None => self.read(var, &ty),
        }
    }
}
