// SPDX-License-Identifier: Apache-2.0
//! Typed C values and the places that hold them.

use std::rc::Rc;

use c_sema::types::Type;
use cfa::{ExprId, Exprs, MachineModel, VarId};

/// The result of lowering an expression.
#[derive(Clone, Debug)]
pub enum Val {
    /// A value of scalar type: an integer, `bool`, pointer or floating-point number; the expression
    /// has the type's storage.
    Int(ExprId, Type),
    /// A structure, union or multiword value, represented by its storage.
    Aggregate(Place, Type),
    /// A value that lowering cannot represent, with the message of the unsupported edge that a use
    /// of it emits.
    Opaque(Type, Rc<str>),
    /// No value.
    Void,
}

impl Val {
    /// An opaque value whose diagnostic is the description of `ty`.
    pub fn opaque(ty: Type) -> Val {
        let why = ty.describe().into();
        Val::Opaque(ty, why)
    }

    /// Whether the value is opaque and even its type is unknown, so that it may be any number in
    /// any format.
    pub(crate) fn is_typeless(&self) -> bool {
        matches!(self, Val::Opaque(Type::Unknown(_), _))
    }

    /// The C type.
    pub fn ty(&self) -> Type {
        match self {
            Val::Int(_, ty) | Val::Aggregate(_, ty) | Val::Opaque(ty, _) => ty.clone(),
            Val::Void => Type::Void,
        }
    }

    /// A bit-precise integer as a value of the standard type that stores it; any other value as it is.
    pub fn standard(self, machine: MachineModel) -> Val {
        match self {
            Val::Int(bits, ty @ Type::BitInt(_)) => {
                Val::Int(bits, ty.storage(machine).map_or(ty, Type::Int))
            }
            value => value,
        }
    }

    /// Whether this is a bit-precise integer.
    pub fn is_bit_precise(&self) -> bool {
        matches!(self, Val::Int(_, Type::BitInt(_)))
    }

    /// Whether the type is an arithmetic or vector type of several words.
    pub fn is_multiword(&self) -> bool {
        matches!(self, Val::Aggregate(_, ty) | Val::Opaque(ty, _) if ty.is_multiword())
    }

    /// Whether this is a pointer, or an array or function that converts to one.
    pub fn is_pointer_like(&self) -> bool {
        matches!(self, Val::Int(_, ty) | Val::Opaque(ty, _) if ty.is_pointer_like())
    }

    /// The variables that are read when the value is used.
    pub fn variables(&self, exprs: &Exprs) -> Vec<VarId> {
        match self {
            Val::Int(expr, _) | Val::Aggregate(Place::Memory(expr), _) => exprs.vars(*expr),
            Val::Aggregate(Place::Vars(slots, _), _) => slots.iter().map(|slot| slot.var).collect(),
            Val::Aggregate(Place::Unmodelled(_), _) | Val::Opaque(..) | Val::Void => Vec::new(),
        }
    }

    /// The target type of a pointer.
    pub fn pointee(&self) -> Option<&Type> {
        match self {
            Val::Int(_, Type::Pointer(inner)) | Val::Opaque(Type::Pointer(inner), _) => Some(inner),
            _ => None,
        }
    }
}

/// The storage of an object.
#[derive(Clone, Debug)]
pub enum Place {
    /// A byte offset into an object that is split into variables.
    Vars(Rc<[Slot]>, u64),
    /// A memory address.
    Memory(ExprId),
    /// Unmodelled storage, with the diagnostic for an access.
    Unmodelled(Rc<str>),
}

impl Place {
    /// The place at a byte offset.
    pub fn offset(&self, exprs: &mut Exprs, bytes: u64) -> Place {
        match self {
            Place::Vars(slots, offset) => Place::Vars(slots.clone(), offset + bytes),
            Place::Memory(addr) => Place::Memory(exprs.displace(*addr, i128::from(bytes))),
            Place::Unmodelled(why) => Place::Unmodelled(why.clone()),
        }
    }
}

/// A variable that holds a part of an object.
#[derive(Clone, Debug)]
pub struct Slot {
    /// The byte offset within the object.
    pub offset: u64,
    /// The variable.
    pub var: VarId,
}
