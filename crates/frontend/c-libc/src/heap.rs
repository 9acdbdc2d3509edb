// SPDX-License-Identifier: Apache-2.0
//! Memory management functions (C11 7.22.3).

use c_expand::Val;
use c_sema::types::Type;
use cfa::{
    AllocKind, Allocation, BinOp, Check, Choice, CmpOp, CopyShape, ExprId, Fault, ObjectOp, Op,
    Operands, Query, RegionId, plain_name,
};

use crate::caller::clobber_errno;
use crate::intrinsics::choose;
use crate::{Call, Caller, check_preconditions};

const ENOMEM: i128 = 12;

/// The modelled functions and the number of their arguments.
pub(crate) const FUNCTIONS: [(&str, usize); 7] = [
    ("malloc", 1),
    ("calloc", 2),
    ("realloc", 2),
    ("aligned_alloc", 2),
    ("memalign", 2),
    ("alloca", 1),
    ("free", 1),
];

/// Expands a call of `malloc` or one of its relatives; `None` for other functions.
pub fn allocation<C: Caller>(out: &mut C, call: &Call<'_>) -> Option<Val> {
    let machine = out.machine();
    let name = plain_name(call.name);
    if !FUNCTIONS.contains(&(name, call.args.len())) {
        return None;
    }
    let size_type = Type::Int(machine.size_type());
    let pointer = Type::Pointer(Type::Void.into());
    let first = if matches!(name, "realloc" | "free") { &pointer } else { &size_type };
    let params = [first.clone(), size_type];
    let values = out.values(&params);
    out.call_site(call.name);
    check_preconditions(out, call, &values);
    let exprs: Vec<ExprId> =
        values.into_iter().zip(&params).map(|(value, ty)| out.scalar(value, ty)).collect();
    let (first, size) = (exprs[0], exprs[exprs.len() - 1]);
    let addr = match name {
        "free" => {
            out.emit(Op::Free { addr: first });
            return Some(Val::Void);
        }
        "alloca" => {
            // `alloca` cannot fail, so it has the limit of a variable-length array: `PTRDIFF_MAX`.
            let is_too_large = out.exprs().outside(size, 0, machine.size_type().max() / 2);
            out.guard(Fault::ArrayLength, is_too_large, Operands::Value(size));
            out.allocate(size, AllocKind::Stack, None)
        }
        "calloc" => fallible(out, Some(first), size, |out| {
            let size = out.exprs().binary(BinOp::Mul, first, size);
            let size = out.bounded(size);
            let addr = out.allocate(size, AllocKind::Heap, None);
            out.emit(Op::Zero { addr, size, region: RegionId::SHARED });
            addr
        }),
        "realloc" => {
            out.check(Check::Freeable(first));
            // glibc frees an object that is resized to 0 bytes.
            let is_empty = out.exprs().not(size);
            let mut frees = out.exprs().and(is_empty, first);
            // Other libraries may return a block.
            if !machine.has_glibc() && out.exprs().as_const(frees) != Some(0) {
                let what = "whether 'realloc' frees an object that is resized to 0 bytes";
                let origin = cfa::HavocOrigin::Unmodelled { what: what.into() };
                let never = out.exprs().truth_const(false);
                let chosen = out.havoc_if(frees, never, origin);
                frees = out.exprs().truth(chosen);
            }
            let resize = |out: &mut C| reallocation(out, first, size);
            let free = |out: &mut C| out.emit(Op::Free { addr: first });
            null_if(out, frees, free, |out| fallible(out, None, size, resize))
        }
        _ => fallible(out, None, size, |out| {
            let is_aligned = matches!(name, "aligned_alloc" | "memalign");
            let align = if is_aligned { out.exprs().as_const(first) } else { None };
            let align = align.map(|bytes| bytes as u64).filter(|bytes| bytes.is_power_of_two());
            out.allocate(size, AllocKind::Heap, align)
        }),
    };
    let ty = call.declared.as_ref().map(|declared| declared.ret.clone());
    Some(Val::Int(addr, ty.filter(|ty| matches!(ty, Type::Pointer(_))).unwrap_or(pointer)))
}

/// Emits an allocation of `count * size` bytes that may fail as the options permit: the result is
/// null with `errno` set to `ENOMEM`, or else what `allocate` emits. A missing `count` is 1.
fn fallible<C: Caller>(
    out: &mut C,
    count: Option<ExprId>,
    size: ExprId,
    allocate: impl FnOnce(&mut C) -> ExprId,
) -> ExprId {
    let machine = out.machine();
    // Even a successful allocation may have made a system call that failed.
    clobber_errno(out);
    let fails = match out.options().allocation {
        Allocation::NeverFails => return allocate(out),
        Allocation::FailsIfTooLarge => is_too_large(out, count, size),
        Allocation::MayFail => {
            let exhausted = choose(out, Choice::AllocationFailure);
            let (exhausted, too_large) = (out.condition(exhausted), is_too_large(out, count, size));
            out.exprs().or(exhausted, too_large)
        }
    };
    let code = out.constant(ENOMEM, Type::int(machine));
    null_if(out, fails, |out| drop(out.call_model("__errno_set", vec![code])), allocate)
}

/// Whether the mathematical product of `count` and `size` exceeds the size of the largest object.
fn is_too_large(out: &mut impl Caller, count: Option<ExprId>, size: ExprId) -> ExprId {
    let machine = out.machine();
    let ty = machine.size_type();
    let [one, most] =
        [1, machine.largest_object().into()].map(|value| out.exprs().constant(ty, value));
    let count = count.unwrap_or(one);
    // A division by a constant is folded.
    let (factor, divisor) =
        if out.exprs().as_const(count).is_some() { (size, count) } else { (count, size) };
    let non_zero = out.exprs().truth(divisor);
    let divisor = out.exprs().ite(non_zero, divisor, one);
    let limit = out.exprs().binary(BinOp::Div, most, divisor);
    let exceeds = out.exprs().cmp(CmpOp::Lt, limit, factor);
    out.exprs().and(non_zero, exceeds)
}

/// Expands `cond ? (effect, NULL) : otherwise`.
fn null_if<C: Caller>(
    out: &mut C,
    cond: ExprId,
    effect: impl FnOnce(&mut C),
    otherwise: impl FnOnce(&mut C) -> ExprId,
) -> ExprId {
    if out.exprs().as_const(cond) == Some(0) {
        return otherwise(out);
    }
    let no = out.enter_if(cond);
    effect(out);
    let null = (out.current(), out.size(0));
    out.resume(no);
    let addr = otherwise(out);
    out.join(null, (out.current(), addr), &Type::Pointer(Type::Void.into()))
}

/// Emits a successful `realloc`: allocates `size` bytes and, unless `old` is null, copies the
/// common prefix and frees `old`. Returns the new address.
fn reallocation(out: &mut impl Caller, old: ExprId, size: ExprId) -> ExprId {
    let new = out.allocate(size, AllocKind::Heap, None);
    out.when(old, |out| {
        let before = out.query(Query::Size, old);
        let fewer = out.exprs().cmp(CmpOp::Lt, before, size);
        let kept = out.exprs().ite(fewer, before, size);
        let (size, shape) = (out.saved(kept), CopyShape::Prefix(Vec::new()));
        out.emit(ObjectOp::Copy { to: new, from: old, size, shape }.into());
        out.emit(Op::Free { addr: old });
    });
    new
}
