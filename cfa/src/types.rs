// SPDX-License-Identifier: Apache-2.0
//! The C types of a program. The operations of a module work on bytes, so no type changes their meaning.
//! Types tell analyses where to expect an array or a string, and let reports speak of members.

use std::sync::Arc;

use crate::{IntTy, Module};

/// The index of a structure or union in [`Module::records`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct RecordId(pub usize);

/// A type of C, without qualifiers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Type {
    /// An integer type, an enumeration or `_Bool`.
    Integer(IntTy),
    /// A pointer, with the type of its target.
    Pointer(Arc<Type>),
    /// An array, with the type and the number of its elements.
    Array(Arc<Type>, u64),
    /// A structure or union.
    Record(RecordId),
    /// Any other type, such as `double` or an array without a constant length.
    Other,
}

/// A structure or union.
#[derive(Debug)]
pub struct Record {
    /// The size in bytes; `None` if the layout is not known.
    pub size: Option<u64>,
    /// The members other than bit-fields; empty if the layout is not known.
    pub members: Vec<Member>,
}

/// A member of a structure or union.
#[derive(Debug)]
pub struct Member {
    /// The name; `None` for an anonymous structure or union.
    pub name: Option<String>,
    /// The distance in bytes from the start of the record.
    pub offset: u64,
    /// The declared type.
    pub ty: Type,
}

impl Type {
    /// The type that a pointer or array leads to.
    pub fn target(&self) -> Option<&Type> {
        match self {
            Self::Pointer(target) | Self::Array(target, _) => Some(target),
            Self::Integer(_) | Self::Record(_) | Self::Other => None,
        }
    }
}

impl Module {
    /// The definition of a structure or union.
    pub fn record(&self, RecordId(index): RecordId) -> &Record {
        &self.records[index]
    }

    /// The size of `ty` in bytes, if it is known.
    pub fn size_of(&self, ty: &Type) -> Option<u64> {
        match ty {
            Type::Integer(ty) => Some(ty.bits.div_ceil(8).into()),
            Type::Pointer(_) => Some((self.machine.pointer_bits / 8).into()),
            Type::Array(element, length) => self.size_of(element)?.checked_mul(*length),
            Type::Record(record) => self.record(*record).size,
            Type::Other => None,
        }
    }
}
