// SPDX-License-Identifier: Apache-2.0
//! The code that computes the targets of a loop, gives them any values, and compares their pointers
//! and Booleans.

use cfa::objects::{CopyShape, Query};
use cfa::{AllocKind, CmpOp, ExprId, HavocOrigin, IntTy, ObjectOp, Op, RegionId, Role, VarId};

use super::writes::{Access, Base, Restricted, Width};
use crate::builder::Builder;
use crate::frames::Permit;

/// A range of memory that a loop may write. Its expressions keep their values in the loop.
#[derive(Clone)]
pub struct Target {
    /// Its address; null if it is empty.
    pub start: ExprId,
    /// The number of bytes.
    pub size: ExprId,
    /// How it gets any contents.
    pub contents: Contents,
}

/// The types in a [`Target`].
#[derive(Clone)]
pub enum Contents {
    /// One scalar.
    Scalar(IntTy, Option<Restricted>),
    /// Integers, each with its offset in bytes.
    Parts(Vec<(u64, IntTy)>),
    /// Units of so many bytes.
    Units(u32),
}

impl Target {
    /// The permission to write it.
    pub(super) fn permit(&self) -> Permit {
        Permit { start: self.start, size: Some(self.size), bit_field: None }
    }

    pub(super) fn restriction(&self) -> Option<Restricted> {
        match self.contents {
            Contents::Scalar(_, restriction) => restriction,
            Contents::Parts(_) | Contents::Units(_) => None,
        }
    }
}

pub(super) fn input() -> HavocOrigin {
    HavocOrigin::Nondet { function: "havoc".into() }
}

impl Builder<'_> {
    /// Computes the bytes of a guess. The target is empty unless they may be written.
    pub(super) fn target_of(&mut self, Access { pointer, width }: &Access) -> Target {
        let base = self.value_of(&pointer.base);
        let exact = self.module.exprs.displace(base, pointer.offset.unwrap_or(0).into());
        let (address, size, contents) = match (*width, &pointer.array) {
            (Width::Scalar(ty, restriction), _) => {
                (exact, self.module.word((ty.bits / 8).into()), Contents::Scalar(ty, restriction))
            }
            (Width::Bytes(size), _) => (exact, size, Contents::Units(1)),
            (Width::Any, Some(array)) => {
                let address = self.module.exprs.displace(base, array.start.into());
                (
                    address,
                    self.module.word(array.end.abs_diff(array.start).into()),
                    Contents::Units(1),
                )
            }
            (Width::Any, None) => {
                let [offset, size] =
                    [Query::Offset, Query::Size].map(|query| self.query(query, base));
                (self.module.exprs.offset(base, offset, -1), size, Contents::Units(1))
            }
        };
        let size = if self.module.exprs.is_constant(size) { size } else { self.saved(size) };
        let is_writable = self.query(Query::Accessible { bytes: size, write: true }, address);
        let start = self.pointer_if(is_writable, |_| address);
        Target { start, size, contents }
    }

    pub(super) fn value_of(&mut self, base: &Base) -> ExprId {
        match base {
            Base::Object(object) => self.module.address(*object),
            Base::Value(value) => *value,
            Base::Loaded(cell, offset) => {
                let cell = self.value_of(cell);
                let cell = self.module.exprs.displace(cell, (*offset).into());
                let bytes = self.module.word((self.module.machine.pointer_bits / 8).into());
                let is_readable = self.query(Query::Accessible { bytes, write: false }, cell);
                self.pointer_if(is_readable, |code| code.load_pointer(cell))
            }
        }
    }

    /// A new variable with the pointer that `compute` yields if `cond` holds, and otherwise null.
    fn pointer_if(&mut self, cond: ExprId, compute: impl FnOnce(&mut Self) -> ExprId) -> ExprId {
        let (var, null) = (self.temporary(self.module.machine.size_type()), self.module.word(0));
        self.emit(Op::Assign { var, value: null });
        self.when(cond, |code| {
            let value = compute(code);
            code.emit(Op::Assign { var, value });
        });
        let pointer = self.module.read(var);
        self.module.pointers.insert(pointer);
        pointer
    }

    fn saved(&mut self, value: ExprId) -> ExprId {
        let var = self.temporary(self.module.exprs.ty(value));
        self.emit(Op::Assign { var, value });
        self.module.read(var)
    }

    /// The integer at an address if `cond` holds, and otherwise 0.
    pub(super) fn load_if(&mut self, cond: ExprId, addr: ExprId, ty: IntTy) -> ExprId {
        let (var, value) = (self.temporary(ty), self.module.exprs.constant(ty, 0));
        self.emit(Op::Assign { var, value });
        self.when(cond, |code| code.emit(Op::Load { var, addr, region: RegionId::SHARED }));
        self.module.read(var)
    }

    fn load_pointer(&mut self, address: ExprId) -> ExprId {
        let pointer = self.load(address, self.module.machine.size_type(), RegionId::SHARED);
        self.module.pointers.insert(pointer);
        pointer
    }

    /// Gives a variable any value of its type. A pointer stays in its object.
    pub(super) fn havoc_variable(&mut self, var: VarId, restriction: Option<Restricted>) {
        let old = self.module.read(var);
        match restriction {
            None => self.emit(Op::Havoc { var, origin: input() }),
            Some(Restricted::Boolean) => {
                let ty = self.module.exprs.ty(old);
                let bits = self.havoc(input(), ty);
                let truth = self.module.exprs.truth(bits);
                let value = self.module.exprs.cast(truth, ty);
                self.emit(Op::Assign { var, value });
            }
            Some(Restricted::Pointer) => self.move_pointer(old, |value| Op::Assign { var, value }),
        }
    }

    /// The same for a target that is not empty.
    pub(super) fn havoc_target(&mut self, target: &Target) {
        let (addr, region) = (target.start, RegionId::SHARED);
        match target.contents {
            Contents::Scalar(ty, None) => {
                let value = self.havoc(input(), ty);
                self.emit(Op::Store { addr, value, region });
            }
            // It may also keep a byte that is neither 0 nor 1.
            Contents::Scalar(ty, Some(Restricted::Boolean)) => {
                let (old, new) = (self.load(addr, ty, region), self.havoc(input(), ty));
                let is_invalid = self.exceeds_one(new);
                let value = self.module.exprs.ite(is_invalid, old, new);
                self.emit(Op::Store { addr, value, region });
            }
            Contents::Scalar(_, Some(Restricted::Pointer)) => {
                let old = self.load_pointer(addr);
                self.move_pointer(old, |value| Op::Store { addr, value, region });
            }
            Contents::Parts(ref parts) => {
                for &(offset, ty) in parts {
                    let addr = self.module.exprs.displace(addr, offset.into());
                    let value = self.havoc(input(), ty);
                    self.emit(Op::Store { addr, value, region });
                }
            }
            // The contents of a new object are arbitrary.
            Contents::Units(unit) => {
                let (var, size) = (self.temporary(self.module.machine.size_type()), target.size);
                self.module.vars[var.index()].role = Role::HavocSource;
                self.emit(Op::Alloc { var, size, kind: AllocKind::Static, region });
                let from = self.module.read(var);
                self.module.pointers.insert(from);
                self.emit(
                    ObjectOp::Copy { to: addr, from, size, shape: CopyShape::Units(unit) }.into(),
                );
            }
        }
    }

    fn exceeds_one(&mut self, byte: ExprId) -> ExprId {
        let one = self.module.exprs.constant(self.module.exprs.ty(byte), 1);
        self.module.exprs.cmp(CmpOp::Lt, one, byte)
    }

    /// The bytes that the Booleans among some targets hold now; 0 for an empty target.
    pub(super) fn booleans_of(&mut self, targets: &[Target]) -> Vec<ExprId> {
        let mut bytes = Vec::new();
        for &Target { start: addr, ref contents, .. } in targets {
            if let Contents::Scalar(ty, Some(Restricted::Boolean)) = *contents {
                bytes.push(self.load_if(addr, addr, ty));
            }
        }
        bytes
    }

    /// Refuses the executions in which a Boolean has changed to a byte other than 0 and 1.
    pub(super) fn refuse_invalid_booleans(&mut self, before: &[ExprId], now: &[ExprId]) {
        for (&before, &now) in before.iter().zip(now) {
            let (differs, is_invalid) =
                (self.module.exprs.cmp(CmpOp::Ne, before, now), self.exceeds_one(now));
            let cond = self.module.exprs.and(is_invalid, differs);
            self.unsupported_if(cond, "_Bool that a loop with a contract sets to neither 0 nor 1");
        }
    }

    /// Writes a pointer with any offset in the object of `old`. One without an object becomes unknown.
    fn move_pointer(&mut self, old: ExprId, write: impl Fn(ExprId) -> Op) {
        let word = self.module.machine.size_type();
        let object = self.query(Query::Object, old);
        let (has_none, after) = (self.fresh(), self.fresh());
        self.branch(object, has_none);
        let distance = self.havoc(input(), word);
        let moved = self.module.exprs.offset(old, distance, 1);
        self.emit(write(moved));
        self.flow_to(after);
        self.current = has_none;
        let what = "pointer that a loop with a contract assigns".into();
        let unknown = self.havoc(HavocOrigin::Unmodelled { what }, word);
        self.module.pointers.extend([old, unknown]);
        self.emit(write(unknown));
        self.flow_to(after);
    }

    /// The objects that some variables and the pointers among some targets point to now; 0 for none.
    pub(super) fn objects_of(&mut self, variables: &[VarId], targets: &[Target]) -> Vec<ExprId> {
        let mut pointers = Vec::from_iter(variables.iter().map(|&var| self.module.read(var)));
        for target in targets {
            if target.restriction() == Some(Restricted::Pointer) {
                pointers
                    .push(self.pointer_if(target.start, |code| code.load_pointer(target.start)));
            }
        }
        pointers.into_iter().map(|pointer| self.query(Query::Object, pointer)).collect()
    }

    /// Refuses the executions in which a pointer had an object `before`, and has another one `now`.
    pub(super) fn refuse_moves(&mut self, before: &[ExprId], now: &[ExprId]) {
        for (&before, &now) in before.iter().zip(now) {
            let differs = self.module.exprs.cmp(CmpOp::Ne, before, now);
            let has_moved = self.module.exprs.and(before, differs);
            self.unsupported_if(
                has_moved,
                "pointer that a loop with a contract moves to another object",
            );
        }
    }
}
