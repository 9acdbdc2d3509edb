// SPDX-License-Identifier: Apache-2.0
//! CBMC's functions on whole arrays. An array reaches from a pointer to the end of its object.

use crate::{Call, Caller};
use c_expand::Val;
use c_sema::types::{Type, int};
use cfa::{BinOp, Check, CmpOp, CopyShape, ExprId, IntTy, ObjectOp, Op, Query};

const BYTE: IntTy = IntTy { bits: 8, signed: false };

/// A range of bytes.
#[derive(Clone, Copy)]
struct Bytes {
    start: ExprId,
    size: ExprId,
}

/// Expands CBMC's `__CPROVER_array_*` and `__CPROVER_havoc_*` builtins; `None` for other functions.
/// `name` lacks the prefix `__CPROVER_`.
pub(crate) fn expand(out: &mut impl Caller, name: &str, call: &Call<'_>) -> Option<Val> {
    let (pointer, word) = (Type::Pointer(Type::Void.into()), Type::Int(out.machine().size_type()));
    match (name, call.args.len()) {
        ("havoc_slice", 2) => {
            let values = out.values(&[pointer.clone(), word.clone()]);
            let start = out.scalar(values[0].clone(), &pointer);
            let size = out.scalar(values[1].clone(), &word);
            havoc(out, Bytes { start, size });
        }
        ("havoc_object", 1) => {
            let value = out.values(std::slice::from_ref(&pointer)).remove(0);
            let inside = out.scalar(value, &pointer);
            let [size, offset] = [Query::Size, Query::Offset].map(|it| out.query(it, inside));
            let zero = out.size(0);
            let back = out.exprs().binary(BinOp::Sub, zero, offset);
            let start = out.exprs().offset(inside, back, 1);
            havoc(out, Bytes { start, size });
        }
        ("array_set", 2) => {
            let values = out.values(&[]);
            let array = array(out, &values[0], true);
            if set(out, array, &values[0], &values[1]).is_none() {
                out.unsupported(format!("call of '{}' with elements of this type", call.name));
            }
        }
        ("array_copy" | "array_replace", 2) => {
            let values = out.values(&[]);
            let (to, from) = (array(out, &values[0], true), array(out, &values[1], false));
            let is_longer = out.exprs().cmp(CmpOp::Lt, from.size, to.size);
            let size = out.exprs().ite(is_longer, from.size, to.size);
            let (size, shape) = (out.saved(size), CopyShape::Units(1));
            out.emit(ObjectOp::Copy { to: to.start, from: from.start, size, shape }.into());
            if name == "array_copy" {
                let start = out.exprs().offset(to.start, size, 1);
                let size = out.exprs().binary(BinOp::Sub, to.size, size);
                out.when(is_longer, |out| out.havoc_bytes(start, size, 1));
            }
        }
        ("array_equal", 2) => {
            let values = out.values(&[]);
            let [one, other] = [0, 1].map(|at| array(out, &values[at], false));
            return Some(are_equal(out, one, other));
        }
        _ => return None,
    }
    Some(Val::Void)
}

fn havoc(out: &mut impl Caller, Bytes { start, size }: Bytes) {
    out.check(Check::Access { pointer: start, bytes: size, write: true });
    out.havoc_bytes(start, size, 1);
}

/// The bytes from `pointer` to the end of its object. Emits a check that they may be read, or
/// written if `write`.
fn array(out: &mut impl Caller, pointer: &Val, write: bool) -> Bytes {
    let start = out.scalar(pointer.clone(), &Type::Pointer(Type::Void.into()));
    let [object, end, offset] =
        [Query::Object, Query::Size, Query::Offset].map(|it| out.query(it, start));
    let (rest, one) = (out.exprs().binary(BinOp::Sub, end, offset), out.size(1));
    // An empty access would be valid even without an object.
    let size = out.exprs().ite(object, rest, one);
    let size = out.saved(size);
    out.check(Check::Access { pointer: start, bytes: size, write });
    Bytes { start, size }
}

/// Emits a loop over the whole elements of `step` bytes that fit in `size` bytes. `body` emits the
/// loop body, given the element's byte offset.
fn for_each<C: Caller>(out: &mut C, size: ExprId, step: ExprId, body: impl FnOnce(&mut C, ExprId)) {
    let word = out.machine().size_type();
    let (var, zero, head) = (out.temporary(&Type::Int(word)), out.size(0), out.fresh());
    out.emit(Op::Assign { var, value: zero });
    out.flow_to(head);
    let offset = out.exprs().var(var, word);
    let next = out.exprs().binary(BinOp::Add, offset, step);
    let fits = out.exprs().cmp(CmpOp::Le, next, size);
    let after = out.enter_if(fits);
    body(out, offset);
    out.emit(Op::Assign { var, value: next });
    out.flow_to(head);
    out.resume(after);
}

/// Expands `__CPROVER_array_set`: stores `value` in every element of `array`. Returns `None` if the
/// type of `pointer` gives no usable element type.
fn set(out: &mut impl Caller, array: Bytes, pointer: &Val, value: &Val) -> Option<()> {
    let element = pointer.pointee()?.innermost_element().clone();
    let is_zero = matches!(*value, Val::Int(bits, _) if out.exprs().as_const(bits) == Some(0));
    let is_byte = element.storage(out.machine()).is_some_and(|ty| ty.bits == 8);
    if is_zero || is_byte {
        let value = if is_zero { out.size(0) } else { out.scalar(value.clone(), &element) };
        let value = out.exprs().cast(value, BYTE);
        out.emit(
            ObjectOp::Fill { to: array.start, value: cfa::Filling::Byte(value), size: array.size }
                .into(),
        );
        return Some(());
    }
    element.storage(out.machine())?;
    let (step, value) = (out.size_of(&element)?, out.scalar(value.clone(), &element));
    let value = Val::Int(out.saved_as(value, &element), element.clone());
    for_each(out, array.size, step, |out, offset| {
        let address = out.exprs().offset(array.start, offset, 1);
        out.write(address, &element, value);
    });
    Some(())
}

/// Whether two arrays have the same size and bytes.
fn are_equal(out: &mut impl Caller, one: Bytes, other: Bytes) -> Val {
    let same_size = out.exprs().cmp(CmpOp::Eq, one.size, other.size);
    let (var, ty) = (out.temporary(&Type::Int(IntTy::INT)), IntTy::INT);
    let (value, so_far, step) =
        (out.exprs().cast(same_size, ty), out.exprs().var(var, ty), out.size(1));
    out.emit(Op::Assign { var, value });
    out.when(same_size, |out| {
        for_each(out, one.size, step, |out, offset| {
            let [a, b] = [one, other].map(|array| {
                let address = out.exprs().offset(array.start, offset, 1);
                let byte = out.read(address, &int(8, false));
                out.words(byte)[0]
            });
            let equal = out.exprs().cmp(CmpOp::Eq, a, b);
            let all = out.exprs().and(so_far, equal);
            let value = out.exprs().cast(all, ty);
            out.emit(Op::Assign { var, value });
        });
    });
    out.int_value(so_far)
}
