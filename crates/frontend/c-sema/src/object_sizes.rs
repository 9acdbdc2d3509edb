// SPDX-License-Identifier: Apache-2.0
//! What `__builtin_object_size` and `__builtin_dynamic_object_size` give at every level of optimisation
//! (GCC manual, "Object Size Checking").
//!
//! Only an address within a named variable has a bound. For any other, attributes such as
//! `alloc_size` may make the compiler report less than the object has.

use c_syntax::ast::{Binary, Expr, ExprRef, Unary};

use crate::layout::size_align;
use crate::model::UnitModel;
use crate::types::Type;

/// A result of `__builtin_object_size`, in bytes.
pub enum ObjectSize {
    /// All compilers give this number.
    Exactly(u64),
    /// The result may be greater, up to `SIZE_MAX` for "unknown".
    AtLeast(u64),
}

/// What is known about the result of a `call` of `__builtin_object_size` or
/// `__builtin_dynamic_object_size`.
pub fn object_size(unit: UnitModel<'_>, call: ExprRef) -> Option<ObjectSize> {
    let Expr::Call(_, arguments) = unit.ast().expr(call) else { return None };
    let [mut pointer, mode] = arguments[..] else { return None };
    while let Expr::Cast(_, operand) = *unit.ast().expr(pointer)
        && unit.type_of(operand).is_pointer_like()
    {
        pointer = operand;
    }
    let bytes = match *unit.ast().expr(pointer) {
        Expr::Binary(Binary::Add, array, index) => {
            rest_of_array(unit, array, unit.constant_value(index)?)?
        }
        Expr::Unary(Unary::AddrOf, operand) => match *unit.ast().expr(operand) {
            Expr::Index(array, index) => rest_of_array(unit, array, unit.constant_value(index)?)?,
            _ if is_in_variable(unit, operand) => size_of(unit, &unit.type_of(operand))?,
            _ => return None,
        },
        _ => rest_of_array(unit, pointer, 0)?,
    };
    if unit.referent(pointer).is_some_and(|array| !array.has_linkage()) {
        return Some(ObjectSize::Exactly(bytes));
    }
    // The other modes ask for a lower bound, which may always be 0.
    matches!(unit.constant_value(mode)?, 0 | 1).then_some(ObjectSize::AtLeast(bytes))
}

fn size_of(unit: UnitModel<'_>, ty: &Type) -> Option<u64> {
    size_align(ty, unit.records(), unit.machine()).map(|(size, _)| size)
}

/// The number of bytes from `array[index]` to the end of `array`, if that is an array of constant
/// length within a variable.
fn rest_of_array(unit: UnitModel<'_>, array: ExprRef, index: i128) -> Option<u64> {
    let Type::Array(element, Some(length)) = unit.type_of(array) else { return None };
    if !is_in_variable(unit, array) {
        return None;
    }
    length.checked_sub(u64::try_from(index).ok()?)?.checked_mul(size_of(unit, &element)?)
}

/// Whether an expression is a variable or a member of one.
fn is_in_variable(unit: UnitModel<'_>, lvalue: ExprRef) -> bool {
    match *unit.ast().expr(lvalue) {
        Expr::Member { object, arrow: false, .. } => is_in_variable(unit, object),
        Expr::Ident(_) => true,
        _ => false,
    }
}
