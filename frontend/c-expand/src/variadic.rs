// SPDX-License-Identifier: Apache-2.0
//! Variadic functions (C11 7.16).
//!
//! The caller stores the variadic arguments in an array, each as a 64-bit type tag and a 64-bit
//! value, and passes its address in a hidden parameter. A `va_list` is the address of the next
//! argument, or 0 if invalid. A `va_arg` with a mismatched tag or past the end reaches an
//! unsupported edge.

use c_sema::layout::size_align;
use c_sema::types::{Type, int, promote};
use cfa::{BinOp, CmpOp, ExprId, IntTy};

use crate::copies::copy;
use crate::places::{load, store_at};
use crate::{Emitter, Place, Val};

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

/// Builds the argument array and returns its address.
pub fn variable_arguments(out: &mut impl Emitter, values: Vec<Val>) -> ExprId {
    let machine = out.machine();
    let mut cells = Vec::new();
    for value in values {
        let (kind, cell) = variable_argument(out, value);
        let writable = kind == POINTER && !out.is_read_only(cell);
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
    let Place::Memory(addr) = out.temporary_object("(arguments)", &ty) else {
        out.refuse("object exceeding the address space");
        return out.exprs().constant(machine.size_type(), 0);
    };
    let mut at = 0;
    for (kind, (_, _, cell)) in kinds.into_iter().zip(cells) {
        let kind = out.exprs().constant(CELL, kind);
        for value in [kind, cell] {
            let to = out.exprs().displace(addr, at);
            store_at(out, &Place::Memory(to), value);
            at += STEP / 2;
        }
    }
    let (end, to) = (out.exprs().constant(CELL, 0), out.exprs().displace(addr, at));
    store_at(out, &Place::Memory(to), end);
    addr
}

/// The tag and value of an argument after the default promotions.
fn variable_argument(out: &mut impl Emitter, value: Val) -> (i128, ExprId) {
    let machine = out.machine();
    let double = Type::double(machine);
    match value {
        Val::Int(expr, Type::Pointer(_)) => (POINTER, out.exprs().cast(expr, CELL)),
        Val::Int(expr, ty @ Type::Float(..)) => {
            let bits = out.scalar(Val::Int(expr, ty), &double);
            (DOUBLE, out.exprs().cast(bits, CELL))
        }
        Val::Int(expr, ty @ (Type::Int(_) | Type::BitInt(_) | Type::Bool)) => {
            let expr = out.promoted(Val::Int(expr, ty));
            let promoted = out.exprs().ty(expr);
            let kind = integer_tag(out, promoted);
            // The upper half is never read.
            let unsigned = IntTy { signed: false, ..promoted };
            let expr = out.exprs().cast(expr, unsigned);
            (kind, out.exprs().cast(expr, CELL))
        }
        Val::Aggregate(from, ty) => {
            let place = out.temporary_object("(value)", &ty);
            copy(out, &place, &from, &ty);
            match place {
                Place::Memory(address) => (record_tag(out, &ty), out.exprs().cast(address, CELL)),
                _ => (OTHER, out.exprs().constant(CELL, 0)),
            }
        }
        _ => (OTHER, out.exprs().constant(CELL, 0)),
    }
}

fn integer_tag(out: &mut impl Emitter, ty: IntTy) -> i128 {
    let machine = out.machine();
    match ty.bits {
        64 => LONG,
        bits if bits == machine.int_bits => INT,
        _ => MEDIUM,
    }
}

fn record_tag(out: &mut impl Emitter, ty: &Type) -> i128 {
    let machine = out.machine();
    let extent = size_align(ty, out.records(), machine);
    let class = match ty {
        Type::Int128 { .. } => 1,
        Type::Float(..) => 2,
        Type::Complex(_) => 3,
        Type::Vector(..) => 4,
        _ => 0,
    };
    RECORD + 2 * WRITABLE * (class + 8 * extent.map_or(0, |(size, _)| i128::from(size)))
}

/// The tag of the next argument.
fn kind_of_next(out: &mut impl Emitter, list: ExprId) -> ExprId {
    let machine = out.machine();
    let zero = out.exprs().constant(machine.size_type(), 0);
    let none = out.exprs().cmp(CmpOp::Eq, list, zero);
    out.refuse_if(none, "uninitialised variable argument list");
    load(out, &Place::Memory(list), CELL, None)
}

/// `va_arg(list, ty)`. A bit-precise integer still has its padding bits.
pub fn next_argument(out: &mut impl Emitter, list: &Place, ty: &Type) -> Val {
    let machine = out.machine();
    let kind = match ty {
        Type::Int(ty) if ty.bits >= machine.int_bits => integer_tag(out, *ty),
        Type::BitInt(exact) => integer_tag(
            out,
            promote(IntTy { bits: exact.bits.next_power_of_two(), ..*exact }, machine),
        ),
        Type::Record(_) => record_tag(out, ty),
        _ if ty.is_multiword() => record_tag(out, ty),
        Type::Pointer(_) => POINTER,
        _ if *ty == Type::double(machine) => DOUBLE,
        // This includes types subject to promotion, which no argument can have.
        _ => {
            return out.unsupported("variable argument of an unsupported type".into());
        }
    };
    let size_type = machine.size_type();
    let at = load(out, list, size_type, None);
    let found = kind_of_next(out, at);
    let mask = out.exprs().constant(CELL, CELL.wrap(!WRITABLE));
    let found = out.exprs().binary(BinOp::BitAnd, found, mask);
    let expected = out.exprs().constant(CELL, kind);
    let other = out.exprs().cmp(CmpOp::Ne, found, expected);
    out.refuse_if(other, "variable argument of a mismatched type, or past the last one");
    let cell = out.exprs().displace(at, STEP / 2);
    let cell =
        load(out, &Place::Memory(cell), CELL, ty.format().filter(|format| format.bits() == CELL));
    let value = out.exprs().displace(at, STEP);
    store_at(out, list, value);
    if matches!(ty, Type::Record(_)) || ty.is_multiword() {
        return Val::Aggregate(Place::Memory(out.exprs().cast(cell, size_type)), ty.clone());
    }
    let storage = ty.storage(machine).expect("one of the types above");
    Val::Int(out.exprs().cast(cell, storage), ty.clone())
}

/// Guards a `vprintf`-like call, which may write through a pointer argument with `%n`.
pub fn printed_list(out: &mut impl Emitter, name: &str, list: ExprId) {
    let kind = kind_of_next(out, list);
    let mask = out.exprs().constant(CELL, WRITABLE);
    let writable = out.exprs().binary(BinOp::BitAnd, kind, mask);
    let zero = out.exprs().constant(CELL, 0);
    let writable = out.exprs().cmp(CmpOp::Ne, writable, zero);
    out.refuse_if(writable, &format!("call of '{name}' with a format that may contain %n"));
}
