// SPDX-License-Identifier: Apache-2.0
//! The code that computes the targets of a loop, gives them any values, and compares their pointers
//! and Booleans.

use cfa::{
    AllocKind, Builder, CmpOp, CopyShape, ExprId, HavocOrigin, IntTy, ObjectOp, Op, Query,
    RegionId, Role, VarId,
};

use super::writes::{Access, Base, Restricted, Width};
use crate::frames::Permit;

/// A range of memory that a loop may write. Its expressions keep their values in the loop.
#[derive(Clone)]
pub struct Target {
    /// The range's address; null if it is empty.
    pub start: ExprId,
    /// The number of bytes.
    pub size: ExprId,
    /// The types of the contents, which determine how the range is havocked.
    pub contents: Contents,
}

/// The types in a [`Target`].
#[derive(Clone)]
pub enum Contents {
    /// One scalar.
    Scalar(IntTy, Option<Restricted>),
    /// Integers, each with its offset in bytes.
    Parts(Vec<(u64, IntTy)>),
    /// A sequence of integers that each have the given number of bytes.
    Units(u32),
}

impl Target {
    /// The permission to write the range.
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

/// Emits code that computes the range of bytes of a guessed access. The resulting target is empty
/// unless those bytes may be written.
pub(super) fn target_of(code: &mut Builder<'_>, Access { pointer, width }: &Access) -> Target {
    let base = value_of(code, &pointer.base);
    let exact = code.module.exprs.displace(base, pointer.offset.unwrap_or(0).into());
    let (address, size, contents) = match (*width, &pointer.array) {
        (Width::Scalar(ty, restriction), _) => {
            (exact, code.module.word((ty.bits / 8).into()), Contents::Scalar(ty, restriction))
        }
        (Width::Bytes(size), _) => (exact, size, Contents::Units(1)),
        (Width::Any, Some(array)) => {
            let address = code.module.exprs.displace(base, array.start.into());
            (address, code.module.word(array.end.abs_diff(array.start).into()), Contents::Units(1))
        }
        (Width::Any, None) => {
            let [offset, size] = [Query::Offset, Query::Size].map(|query| code.query(query, base));
            (code.module.exprs.offset(base, offset, -1), size, Contents::Units(1))
        }
    };
    let size = if code.module.exprs.is_constant(size) { size } else { saved(code, size) };
    let is_writable = code.query(Query::Accessible { bytes: size, write: true }, address);
    let start = pointer_if(code, is_writable, |_| address);
    Target { start, size, contents }
}

pub(super) fn value_of(code: &mut Builder<'_>, base: &Base) -> ExprId {
    match base {
        Base::Object(object) => code.module.address(*object),
        Base::Value(value) => *value,
        Base::Loaded(cell, offset) => {
            let cell = value_of(code, cell);
            let cell = code.module.exprs.displace(cell, (*offset).into());
            let bytes = code.module.word((code.module.machine.pointer_bits / 8).into());
            let is_readable = code.query(Query::Accessible { bytes, write: false }, cell);
            pointer_if(code, is_readable, |code| load_pointer(code, cell))
        }
    }
}

/// A new variable with the pointer that `compute` yields if `cond` holds, and otherwise null.
fn pointer_if(
    code: &mut Builder<'_>,
    cond: ExprId,
    compute: impl FnOnce(&mut Builder<'_>) -> ExprId,
) -> ExprId {
    let (var, null) = (code.temporary(code.module.machine.size_type()), code.module.word(0));
    code.emit(Op::Assign { var, value: null });
    code.when(cond, |code| {
        let value = compute(code);
        code.emit(Op::Assign { var, value });
    });
    let pointer = code.module.read(var);
    code.module.pointers.insert(pointer);
    pointer
}

fn saved(code: &mut Builder<'_>, value: ExprId) -> ExprId {
    let var = code.temporary(code.module.exprs.ty(value));
    code.emit(Op::Assign { var, value });
    code.module.read(var)
}

/// The integer at an address if `cond` holds, and otherwise 0.
pub(super) fn load_if(code: &mut Builder<'_>, cond: ExprId, addr: ExprId, ty: IntTy) -> ExprId {
    let (var, value) = (code.temporary(ty), code.module.exprs.constant(ty, 0));
    code.emit(Op::Assign { var, value });
    code.when(cond, |code| code.emit(Op::Load { var, addr, region: RegionId::SHARED }));
    code.module.read(var)
}

fn load_pointer(code: &mut Builder<'_>, address: ExprId) -> ExprId {
    let pointer = code.load(address, code.module.machine.size_type(), RegionId::SHARED);
    code.module.pointers.insert(pointer);
    pointer
}

/// Gives a variable any value of its type. A pointer stays in its object.
pub(super) fn havoc_variable(code: &mut Builder<'_>, var: VarId, restriction: Option<Restricted>) {
    let old = code.module.read(var);
    match restriction {
        None => code.emit(Op::Havoc { var, origin: input() }),
        Some(Restricted::Boolean) => {
            let ty = code.module.exprs.ty(old);
            let bits = code.havoc(input(), ty);
            let truth = code.module.exprs.truth(bits);
            let value = code.module.exprs.cast(truth, ty);
            code.emit(Op::Assign { var, value });
        }
        Some(Restricted::Pointer) => move_pointer(code, old, |value| Op::Assign { var, value }),
    }
}

/// Emits code that gives the memory of `target` arbitrary contents. A pointer stays in its object.
/// The caller must branch around this code if the target is empty.
pub(super) fn havoc_target(code: &mut Builder<'_>, target: &Target) {
    let (addr, region) = (target.start, RegionId::SHARED);
    match target.contents {
        Contents::Scalar(ty, None) => {
            let value = code.havoc(input(), ty);
            code.emit(Op::Store { addr, value, region });
        }
        // It may also keep a byte that is neither 0 nor 1.
        Contents::Scalar(ty, Some(Restricted::Boolean)) => {
            let (old, new) = (code.load(addr, ty, region), code.havoc(input(), ty));
            let is_invalid = exceeds_one(code, new);
            let value = code.module.exprs.ite(is_invalid, old, new);
            code.emit(Op::Store { addr, value, region });
        }
        Contents::Scalar(_, Some(Restricted::Pointer)) => {
            let old = load_pointer(code, addr);
            move_pointer(code, old, |value| Op::Store { addr, value, region });
        }
        Contents::Parts(ref parts) => {
            for &(offset, ty) in parts {
                let addr = code.module.exprs.displace(addr, offset.into());
                let value = code.havoc(input(), ty);
                code.emit(Op::Store { addr, value, region });
            }
        }
        // The contents of a new object are arbitrary.
        Contents::Units(unit) => {
            let (var, size) = (code.temporary(code.module.machine.size_type()), target.size);
            code.module.vars[var.index()].role = Role::HavocSource;
            code.emit(Op::Alloc { var, size, kind: AllocKind::Static, region });
            let from = code.module.read(var);
            code.module.pointers.insert(from);
            code.emit(
                ObjectOp::Copy { to: addr, from, size, shape: CopyShape::Units(unit) }.into(),
            );
        }
    }
}

fn exceeds_one(code: &mut Builder<'_>, byte: ExprId) -> ExprId {
    let one = code.module.exprs.constant(code.module.exprs.ty(byte), 1);
    code.module.exprs.cmp(CmpOp::Lt, one, byte)
}

/// Emits a load of each `_Bool` among `targets`, and returns the loaded bytes. An empty target
/// yields 0.
pub(super) fn booleans_of(code: &mut Builder<'_>, targets: &[Target]) -> Vec<ExprId> {
    let mut bytes = Vec::new();
    for &Target { start: addr, ref contents, .. } in targets {
        if let Contents::Scalar(ty, Some(Restricted::Boolean)) = *contents {
            bytes.push(load_if(code, addr, addr, ty));
        }
    }
    bytes
}

/// Emits an unsupported edge for the executions in which a `_Bool` has changed, from its byte in
/// `before` to that in `now`, to a value other than 0 and 1.
pub(super) fn refuse_invalid_booleans(code: &mut Builder<'_>, before: &[ExprId], now: &[ExprId]) {
    for (&before, &now) in before.iter().zip(now) {
        let (differs, is_invalid) =
            (code.module.exprs.cmp(CmpOp::Ne, before, now), exceeds_one(code, now));
        let cond = code.module.exprs.and(is_invalid, differs);
        code.unsupported_if(cond, "_Bool that a loop with a contract sets to neither 0 nor 1");
    }
}

/// Emits code that havocs the pointer `old` within its object; a pointer without an object gets an
/// unmodelled value. `write` builds the operation that stores the new pointer.
fn move_pointer(code: &mut Builder<'_>, old: ExprId, write: impl Fn(ExprId) -> Op) {
    let word = code.module.machine.size_type();
    let object = code.query(Query::Object, old);
    let (has_none, after) = (code.fresh(), code.fresh());
    code.branch(object, has_none);
    let distance = code.havoc(input(), word);
    let moved = code.module.exprs.offset(old, distance, 1);
    code.emit(write(moved));
    code.flow_to(after);
    code.current = has_none;
    let what = "pointer that a loop with a contract assigns".into();
    let unknown = code.havoc(HavocOrigin::Unmodelled { what }, word);
    code.module.pointers.extend([old, unknown]);
    code.emit(write(unknown));
    code.flow_to(after);
}

/// Emits queries for the objects that the pointer `variables`, and the pointers stored in
/// `targets`, currently point into. Returns one expression for each pointer, which is 0 if it has
/// no object.
pub(super) fn objects_of(
    code: &mut Builder<'_>,
    variables: &[VarId],
    targets: &[Target],
) -> Vec<ExprId> {
    let mut pointers = Vec::from_iter(variables.iter().map(|&var| code.module.read(var)));
    for target in targets {
        if target.restriction() == Some(Restricted::Pointer) {
            pointers.push(pointer_if(code, target.start, |code| load_pointer(code, target.start)));
        }
    }
    pointers.into_iter().map(|pointer| code.query(Query::Object, pointer)).collect()
}

/// Emits an unsupported edge for the executions in which a pointer had an object `before` a loop
/// iteration and does not have the same object `now`. The havoc of a loop covers only moves within
/// an object.
pub(super) fn refuse_moves(code: &mut Builder<'_>, before: &[ExprId], now: &[ExprId]) {
    for (&before, &now) in before.iter().zip(now) {
        let differs = code.module.exprs.cmp(CmpOp::Ne, before, now);
        let has_moved = code.module.exprs.and(before, differs);
        code.unsupported_if(
            has_moved,
            "pointer that a loop with a contract moves to another object",
        );
    }
}
