// SPDX-License-Identifier: Apache-2.0
//! Code at a constant address, as in `((void (*)(int))0x1fff1ff1)(command)`.

use c_sema::types::{FunctionType, Type};
use cfa::{ExprId, Exprs, MARGIN, Options};

/// The constant addresses that firmware has so far converted to function pointers, each with the
/// function type.
#[derive(Default)]
pub struct FixedCode(Vec<(i128, Type)>);

impl FixedCode {
    /// Records `pointer`, the result of a conversion to `to`, if it is a function pointer made from
    /// a number.
    pub fn note(&mut self, pointer: ExprId, to: &Type, exprs: &Exprs, options: &Options) {
        if let Type::Pointer(pointee) = to
            && let ty @ Type::Function(_) = &**pointee
            && let Some(address @ MARGIN..) = exprs.as_const(pointer)
            && !options.firmware.device_memory.is_empty()
            && !self.0.contains(&(address, ty.clone()))
        {
            self.0.push((address, ty.clone()));
        }
    }

    /// The recorded addresses that an indirect call of type `ty` may go to. Each address counts as
    /// a function without a declaration, so there are none unless the result is `void` or an
    /// integer that fits in an `int`.
    pub fn callees(&self, ty: &FunctionType, options: &Options) -> Vec<i128> {
        let fits = match ty.ret {
            Type::Int(result) => result.bits <= options.machine.int_bits,
            ref other => *other == Type::Void,
        };
        let has_type = |own: &Type| fits && matches!(own, Type::Function(own) if **own == *ty);
        self.0.iter().filter(|(_, own)| has_type(own)).map(|&(address, _)| address).collect()
    }
}
