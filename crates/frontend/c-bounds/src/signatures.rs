// SPDX-License-Identifier: Apache-2.0
//! The types of pointers and functions, as far as compatible types of different units agree on them.

use std::hash::{BuildHasher, Hash, Hasher};
use std::mem::{Discriminant, discriminant};

use c_sema::layout::Record;
use c_sema::types::{FunctionType, Type};
use rustc_hash::FxBuildHasher;

/// What a pointer points to.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Pointee<'a> {
    /// An integer of this many bits.
    Integer(u32),
    /// A structure or union with this tag.
    Record(Option<&'a str>),
    Other(Discriminant<Type>),
}

impl<'a> Pointee<'a> {
    /// What a value of type `ty` points to, if it is a pointer.
    pub(crate) fn of(ty: &Type, records: &'a [Record]) -> Option<Self> {
        let Type::Pointer(target) = ty else { return None };
        Some(match **target {
            Type::Int(integer) => Pointee::Integer(integer.bits),
            Type::Record(index) => Pointee::Record(records[index].tag.as_deref()),
            _ => Pointee::Other(discriminant(target)),
        })
    }
}

/// The type of a function that is called through pointers. A call enters the functions with its signature, and
/// those whose pointers the program converts.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Signature {
    /// The number of parameters, without `...`. A call with another number fails its check `incompatible-call`.
    pub(crate) arity: usize,
    /// A hash of what the parameters point to, in which a structure counts as `void`; `None` without a prototype.
    pointees: Option<u64>,
}

impl Signature {
    /// The signature of `function`. `arity` counts only if that type has no prototype.
    pub(crate) fn of(function: &FunctionType, arity: usize, records: &[Record]) -> Self {
        if function.unspecified {
            return Self::without_prototype(arity);
        }
        let mut hasher = FxBuildHasher.build_hasher();
        for parameter in &function.params {
            // Tables of methods are often cast to those of a base structure, without a conversion of each function.
            let pointee = match Pointee::of(parameter, records) {
                Some(Pointee::Record(_)) => Some(Pointee::Other(discriminant(&Type::Void))),
                other => other,
            };
            pointee.hash(&mut hasher);
        }
        Signature { arity: function.params.len(), pointees: Some(hasher.finish()) }
    }

    pub(crate) fn without_prototype(arity: usize) -> Self {
        Signature { arity, pointees: None }
    }
}

/// The type of the function to which a value of type `ty` points, if it is a pointer to a function.
pub(crate) fn called_type(ty: &Type) -> Option<&FunctionType> {
    let Type::Pointer(target) = ty else { return None };
    let Type::Function(function) = &**target else { return None };
    Some(function)
}
