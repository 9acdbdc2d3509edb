// SPDX-License-Identifier: Apache-2.0
//! Variadic functions (C11 7.16).
//!
//! The caller stores the variadic arguments in an array, each as a 64-bit type tag and a value in
//! a cell of 64 bits, and passes its address in a hidden parameter. A narrow pointer fills only the
//! start of its cell, since it would become a number if it were extended.
//!
//! A `va_list` is the address of the next argument, or 0 if invalid. A `va_arg` with an invalid list, with
//! a mismatched tag or past the end violates a precondition, and reaches an unsupported edge if those
//! are not checked.

use c_sema::layout::size_align;
use c_sema::types::{Type, int, promote};
use cfa::{CmpOp, ExprId, Fault, IntTy, MachineModel, NodeId, Op, Operands};

use crate::copies::copy;
use crate::places::{load, store_at};
use crate::{Emitter, Place, Val};

/// The type of a cell of the array in which variadic arguments are passed.
const CELL: IntTy = IntTy { bits: 64, signed: false };
/// The size in bytes of one variadic argument in the argument array: a cell for the type tag and a
/// cell for the value.
const STEP: i128 = 16;

/// The type tag of a variadic argument with the width of `int`. Tags start at 1, because 0
/// terminates the argument array.
const INT: i128 = 1;
const LONG: i128 = 2;
const POINTER: i128 = 3;
const DOUBLE: i128 = 4;
/// The type tag of an opaque floating-point argument. No range of the other tags includes it.
const OTHER: i128 = i64::MAX as i128;
/// The type tag of a structure, union or multiword value, which is passed as the address of a copy.
/// The tag includes the value's class and size.
const RECORD: i128 = 6;
/// The type tag of an integer that is wider than `int`, but not 64 bits wide.
const MEDIUM: i128 = 7;
/// The factor by which a record's class and size are multiplied in its type tag, which keeps them
/// apart from the basic tags.
const RECORD_FACTOR: i128 = 16;

const MISMATCH: &str = "variable argument of a mismatched type, or past the last one";

/// Where execution continues if an argument does not have the expected type.
#[derive(Clone, Copy)]
pub struct Mismatch {
    /// The node for an argument that has another type, or is missing.
    pub wrong: NodeId,
    /// The node for an argument whose type is not modelled.
    pub unknown: NodeId,
}

/// Stores the variadic arguments of a call in a new array of (type tag, value) pairs that ends with
/// the tag 0. Returns the array's address.
pub fn variable_arguments(out: &mut impl Emitter, values: Vec<Val>) -> ExprId {
    let machine = out.machine();
    let cells = Vec::from_iter(values.into_iter().map(|value| variable_argument(out, value)));
    let count = 2 * cells.len() as u64 + 1;
    let ty = Type::Array(int(CELL.bits, CELL.signed).into(), Some(count));
    let Place::Memory(addr) = out.temporary_object("(arguments)", &ty) else {
        out.refuse("object exceeding the address space");
        return out.exprs().constant(machine.size_type(), 0);
    };
    let mut at = 0;
    for (kind, cell) in cells {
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

/// Overwrites the arguments that may be addresses in the `array` of a finished call, so that they
/// keep no object reachable. `values` are those from which [`variable_arguments`] has made it.
pub fn clear_addresses(out: &mut impl Emitter, array: ExprId, values: &[Val]) {
    let word = out.machine().size_type();
    for (position, value) in (0..).zip(values) {
        if let Val::Int(expr, Type::Pointer(_) | Type::Int(_)) = *value
            && out.exprs().ty(expr).bits == word.bits
            && !out.exprs().is_constant(expr)
        {
            let cell = out.exprs().displace(array, position * STEP + STEP / 2);
            let null = out.exprs().constant(word, 0);
            store_at(out, &Place::Memory(cell), null);
        }
    }
}

/// The tag and value of an argument after the default promotions.
fn variable_argument(out: &mut impl Emitter, value: Val) -> (i128, ExprId) {
    let machine = out.machine();
    let double = Type::double(machine);
    match value {
        Val::Int(expr, Type::Pointer(_)) => (POINTER, expr),
        Val::Int(expr, ty @ Type::Float(..)) => {
            let bits = out.scalar(Val::Int(expr, ty), &double);
            (DOUBLE, out.exprs().cast(bits, CELL))
        }
        Val::Int(expr, ty @ (Type::Int(_) | Type::BitInt(_) | Type::Bool)) => {
            let expr = out.promoted(Val::Int(expr, ty));
            let promoted = out.exprs().ty(expr);
            let kind = integer_tag(out, promoted);
            let stored = stored_type(promoted, machine);
            // The upper half is never read.
            let unsigned = IntTy { signed: false, ..promoted };
            let expr = out.exprs().cast(expr, unsigned);
            (kind, out.exprs().cast(expr, stored))
        }
        Val::Aggregate(from, ty) => {
            let place = out.temporary_object("(value)", &ty);
            copy(out, &place, &from, &ty);
            match place {
                Place::Memory(address) => (record_tag(out, &ty), address),
                _ => unsupported_argument(out),
            }
        }
        Val::Opaque(ty, _) if ty.is_float() => (OTHER, out.exprs().constant(CELL, 0)),
        _ => unsupported_argument(out),
    }
}

/// Emits an unsupported edge for an argument whose value cannot be stored, and returns a tag and a
/// value in its place.
fn unsupported_argument(out: &mut impl Emitter) -> (i128, ExprId) {
    out.refuse("variable argument of an unsupported type");
    (OTHER, out.exprs().constant(CELL, 0))
}

/// The type in which a promoted integer is stored in the argument array: `size_t` if the integer is
/// as wide as a pointer, since it may be read as one, and otherwise a whole cell.
fn stored_type(promoted: IntTy, machine: MachineModel) -> IntTy {
    if promoted.bits == machine.pointer_bits { machine.size_type() } else { CELL }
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
    RECORD + RECORD_FACTOR * (class + 8 * extent.map_or(0, |(size, _)| i128::from(size)))
}

/// Emits the check that the `va_list` value `list` is not null, which stands for an invalid list.
///
/// A failure is never confirmed: a list counts as possibly invalid once it has been passed to a
/// function, although that function may only have copied it.
fn require_valid(out: &mut impl Emitter, list: ExprId) {
    let (none, what) = (out.exprs().equals(list, 0), "uninitialised variable argument list");
    if !out.is_checked(Fault::Precondition) {
        return out.refuse_if(none, what);
    }
    doubt_if(out, none, what);
    out.guard(Fault::Precondition, none, Operands::None);
}

/// Lets no counterexample pass in which `cond` holds. `what` is the reason.
fn doubt_if(out: &mut impl Emitter, cond: ExprId, what: &str) {
    out.when(cond, |out| {
        let goes_on = out.unmodelled(what, &int(8, false));
        let goes_on = out.condition(goes_on);
        out.enter_if(goes_on);
    });
}

/// Lowers `va_arg(list, ty)`: returns the next argument and advances the list. A bit-precise result
/// still has its padding bits.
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
    require_valid(out, at);
    let found = load(out, &Place::Memory(at), CELL, None);
    let expected = out.exprs().constant(CELL, kind);
    let other = out.exprs().cmp(CmpOp::Ne, found, expected);
    // Each test has one comparison, so that a domain of ranges knows the tag after the guard.
    if out.is_checked(Fault::Precondition) {
        if ty.is_float() {
            // A type that is not modelled may be passed like this one, so no failure is confirmed.
            let is_opaque = out.exprs().equals(found, OTHER);
            doubt_if(out, is_opaque, MISMATCH);
        }
        out.guard(Fault::Precondition, other, Operands::None);
    } else {
        out.refuse_if(other, MISMATCH);
    }
    let cell = out.exprs().displace(at, STEP / 2);
    let stored = match ty.storage(machine) {
        Some(_) if ty.is_float() => CELL,
        Some(storage) => stored_type(promote(storage, machine), machine),
        None => size_type,
    };
    let cell =
        load(out, &Place::Memory(cell), stored, ty.format().filter(|format| format.bits() == CELL));
    let value = out.exprs().displace(at, STEP);
    store_at(out, list, value);
    if matches!(ty, Type::Record(_)) || ty.is_multiword() {
        return Val::Aggregate(Place::Memory(cell), ty.clone());
    }
    let storage = ty.storage(machine).expect("one of the types above");
    Val::Int(out.exprs().cast(cell, storage), ty.clone())
}

/// Emits tests that the next arguments of a `va_list` have the class and width of `types`, and
/// branches to `mismatch` if not. As `printf` needs, a pointer and an integer of its width are
/// interchangeable. The list is not advanced.
pub fn expect_arguments(out: &mut impl Emitter, list: ExprId, types: &[Type], mismatch: Mismatch) {
    let machine = out.machine();
    if !types.is_empty() {
        require_valid(out, list);
    }
    for (position, ty) in (0..).zip(types) {
        let tags = match ty.storage(machine) {
            None => vec![record_tag(out, ty)],
            Some(_) if ty.is_float() => vec![DOUBLE],
            Some(storage) if storage.bits == machine.pointer_bits => {
                vec![POINTER, integer_tag(out, storage)]
            }
            Some(storage) => vec![integer_tag(out, storage)],
        };
        let address = out.exprs().displace(list, position * STEP);
        let (found, fits) = (load(out, &Place::Memory(address), CELL, None), out.fresh());
        for tag in tags {
            let (is_equal, next) = (out.exprs().equals(found, tag), out.fresh());
            out.branch(is_equal, fits, next);
            out.resume(next);
        }
        let is_opaque = out.exprs().equals(found, OTHER);
        out.branch(is_opaque, mismatch.unknown, mismatch.wrong);
        out.resume(fits);
    }
}

/// The argument at the zero-based `position` in `list`, after [`expect_arguments`]. The value is
/// opaque unless it is an integer or a pointer.
pub fn argument_at(out: &mut impl Emitter, list: ExprId, position: usize, ty: &Type) -> Val {
    let (Some(storage), false) = (ty.storage(out.machine()), ty.is_float()) else {
        return Val::opaque(ty.clone());
    };
    let address = out.exprs().displace(list, position as i128 * STEP + STEP / 2);
    let stored = stored_type(storage, out.machine());
    let cell = load(out, &Place::Memory(address), stored, None);
    let value = Val::Int(out.exprs().cast(cell, storage), ty.clone());
    out.note_type(&value);
    value
}

/// Emits a loop that visits the pointers among the remaining arguments of a list.
pub fn for_each_pointer<E: Emitter>(out: &mut E, list: ExprId, visit: impl FnOnce(&mut E, ExprId)) {
    require_valid(out, list);
    let (word, pointer) = (out.machine().size_type(), Type::Pointer(Type::Void.into()));
    let var = out.integer_temporary(word);
    let cursor = out.exprs().var(var, word);
    out.emit(Op::Assign { var, value: list });
    let [head, body, after] = [(); 3].map(|()| out.fresh());
    out.flow_to(head);
    let tag = load(out, &Place::Memory(cursor), CELL, None);
    out.branch(tag, body, after);
    out.resume(body);
    let is_pointer = out.exprs().equals(tag, POINTER);
    out.when(is_pointer, |out| {
        let argument = argument_at(out, cursor, 0, &pointer);
        let (argument, _) = out.integer(argument);
        visit(out, argument);
    });
    let value = out.exprs().displace(cursor, STEP);
    out.emit(Op::Assign { var, value });
    out.flow_to(head);
    out.resume(after);
}
