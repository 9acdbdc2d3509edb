// SPDX-License-Identifier: Apache-2.0
//! The C types of a program. The operations of a module work on bytes, so no type changes their meaning.
//! Types tell analyses where to expect an array or a string, and let reports and emitted C speak of members.

use std::sync::Arc;

use crate::{IntTy, Module};

/// The index of a structure or union in [`Module::records`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct RecordId(pub usize);

/// A type of C, without qualifiers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Type {
    /// `void`.
    Void,
    /// `_Bool`.
    Bool,
    /// A standard integer type or an enumeration.
    Integer(IntTy),
    /// A pointer, with the type of its target.
    Pointer(Arc<Type>),
    /// An array, with the type and the number of its elements.
    Array(Arc<Type>, u64),
    /// An array without a constant length.
    UnsizedArray {
        /// The type of the elements.
        element: Arc<Type>,
        /// Whether it is a variable-length array, rather than an incomplete type.
        is_variable: bool,
    },
    /// A structure or union.
    Record(RecordId),
    /// Any other type, such as `double` or a function, with its size in bytes if it has one.
    Other(Option<u64>),
}

/// A structure or union.
#[derive(Debug)]
pub struct Record {
    /// Whether it is a union.
    pub is_union: bool,
    /// The size in bytes; `None` if the layout is not known.
    pub size: Option<u64>,
    /// The members; empty if the type is incomplete.
    pub members: Vec<Member>,
}

/// A member of a structure or union.
#[derive(Debug)]
pub struct Member {
    /// The name; `None` for an anonymous structure or union.
    pub name: Option<String>,
    /// The distance in bytes from the start of the record; `None` for a bit-field, and if the layout
    /// is not known.
    pub offset: Option<u64>,
    /// The declared type.
    pub ty: Type,
}

impl Type {
    /// The type that a pointer or array leads to.
    pub fn target(&self) -> Option<&Type> {
        match self {
            Self::Pointer(target) => Some(target),
            Self::Array(element, _) | Self::UnsizedArray { element, .. } => Some(element),
            Self::Void | Self::Bool | Self::Integer(_) | Self::Record(_) | Self::Other(_) => None,
        }
    }

    /// The type of the elements of an array.
    pub fn element(&self) -> Option<&Type> {
        self.target().filter(|_| !matches!(self, Self::Pointer(_)))
    }

    /// The representation of an integer type or of `_Bool`.
    pub fn integer(&self) -> Option<IntTy> {
        if let Self::Integer(ty) = *self {
            return Some(ty);
        }
        (*self == Self::Bool).then_some(IntTy { bits: 8, signed: false })
    }

    /// Whether this is a signed integer type.
    pub fn is_signed(&self) -> bool {
        self.integer().is_some_and(|ty| ty.signed)
    }
}

impl Module {
    /// The definition of a structure or union.
    pub fn record(&self, RecordId(index): RecordId) -> &Record {
        &self.records[index]
    }

    /// The type of the member `name` of `ty`, which may lie in an anonymous structure or union.
    pub fn type_of_member(&self, ty: &Type, name: &str) -> Option<&Type> {
        let &Type::Record(record) = ty else { return None };
        self.record(record).members.iter().find_map(|member| match &member.name {
            Some(own) => (own == name).then_some(&member.ty),
            None => self.type_of_member(&member.ty, name),
        })
    }

    /// The size of `ty` in bytes, if it is known.
    pub fn size_of(&self, ty: &Type) -> Option<u64> {
        match ty {
            Type::Bool => Some(1),
            Type::Integer(ty) => Some(ty.bits.div_ceil(8).into()),
            Type::Pointer(_) => Some((self.machine.pointer_bits / 8).into()),
            Type::Array(element, length) => self.size_of(element)?.checked_mul(*length),
            Type::Record(record) => self.record(*record).size,
            Type::Other(size) => *size,
            Type::Void | Type::UnsizedArray { .. } => None,
        }
    }
}
