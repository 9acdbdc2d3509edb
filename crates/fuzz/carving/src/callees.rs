// SPDX-License-Identifier: Apache-2.0
//! The signatures of the functions of a compiled program, and how C spells their types.

use std::rc::Rc;

use c_harness::signature::Signature;
use cfa::types::{Function, Kind, Type};
use cfa::{FloatTy, FuncId, Module};
use rustc_hash::FxHashMap;
use test_case::{Class, Symbol};

use crate::Interface;

/// The signature of each function of `module`, if the `interface` has it and all its arguments are scalars.
pub(crate) fn signatures(module: &Module, interface: &Interface) -> Vec<Option<Rc<Signature>>> {
    let by_name = interface.signatures.iter().map(|it| ((it.unit as u32, &*it.name), it));
    let by_name = FxHashMap::from_iter(by_name);
    let of_function = |function: &cfa::Function| {
        let signature = *by_name.get(&(function.span.file, &*function.name))?;
        let has_scalars = signature.parameters.iter().all(|it| class(&it.ty).is_some());
        let count = signature.parameters.len() + usize::from(signature.is_variadic);
        (has_scalars && count == module.real_params(function)).then(|| Rc::new(signature.clone()))
    };
    module.funcs.iter().map(of_function).collect()
}

pub(crate) fn symbol(module: &Module, function: FuncId) -> Symbol {
    let function = &module.funcs[function.index()];
    Symbol { name: function.name.clone(), unit: function.span.file }
}

/// The class of a scalar type.
pub(crate) fn class(ty: &Type) -> Option<Class> {
    Some(match ty.kind {
        Kind::Pointer(_) => Class::Pointer,
        Kind::Float(FloatTy::F32) => Class::Float,
        Kind::Float(FloatTy::F64) => Class::Double,
        _ if ty.integer().filter(|it| it.bits <= 64)?.signed => Class::Int,
        _ => Class::Unsigned,
    })
}

/// A declaration of a variable for a value of a scalar type, with `@` for the name.
pub(crate) fn declaration(ty: &Type) -> String {
    let fallback = if ty.is_pointer() { "void *@" } else { "long long @" };
    ty.writable().declare("@").unwrap_or(fallback.into())
}

/// The line that declares a function.
pub(crate) fn prototype(
    Signature { name, parameters, result, is_variadic, .. }: &Signature,
) -> Option<String> {
    let params = parameters.iter().map(|it| it.ty.clone()).collect();
    let function = Function { result: result.clone(), params, is_variadic: *is_variadic };
    Some(function.declare(name, |_| String::new())? + ";\n")
}

/// Whether C converts a pointer of the type `from` to the type `to` without a cast.
pub(crate) fn converts(from: &Type, to: &Type) -> bool {
    from.target().zip(to.target()).is_some_and(|(from, to)| {
        let [one, other] = [from, to].map(|it| it.writable().declare(""));
        let is_alike = one == other || from.kind == Kind::Void || to.kind == Kind::Void;
        is_alike && from.qualifiers.constant <= to.qualifiers.constant
    })
}
