// SPDX-License-Identifier: Apache-2.0
//! The C types of a program. The operations of a module work on bytes, so no type changes their meaning.
//! Types tell analyses where to expect an array or a string, and let reports, harnesses and emitted C
//! use the program's own words.
//!
//! ```
//! use cfa::types::{Kind, Length, Type};
//!
//! let row = Type::unnamed(Kind::Array(Type::byte().into(), Length::Constant(16)));
//! assert_eq!(row.pointer().declare("rows").unwrap(), "unsigned char (*rows)[16]");
//! ```

mod declarators;

use std::sync::Arc;

use crate::{FloatTy, IntTy, Module};

/// A type of C. Two types are equal if they differ only in their qualifiers and names.
#[derive(Clone, Debug)]
pub struct Type {
    /// What kind of type it is, and the types from which it is derived.
    pub kind: Kind,
    /// The qualifiers. Those of an array belong to its elements.
    pub qualifiers: Qualifiers,
    /// The specifiers that denote the type without its qualifiers: `unsigned long`, `struct s` or
    /// `size_t`. `None` for a derived type without a typedef name, and if no declaration spells the type.
    pub name: Option<Arc<str>>,
}

impl PartialEq for Type {
    fn eq(&self, other: &Self) -> bool {
        self.kind == other.kind
    }
}

impl Eq for Type {}

/// A type without its qualifiers and its name.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Kind {
    /// `void`.
    Void,
    /// `_Bool`.
    Bool,
    /// A standard integer type other than `_Bool`.
    Integer(Integer),
    /// An enumeration, with its representation and its constants.
    Enum(IntTy, Arc<[Enumerator]>),
    /// `float` or `double`.
    Float(FloatTy),
    /// A pointer, with the type of its target.
    Pointer(Arc<Type>),
    /// An array, with the type and the number of its elements.
    Array(Arc<Type>, Length),
    /// A structure or union.
    Record(RecordType),
    /// A structure or union that its translation unit does not define.
    Incomplete,
    /// The type `FILE` of the C library, whose members do not concern a program.
    Stream,
    /// A function.
    Function(Arc<Function>),
    /// `va_list`.
    VaList,
    /// Any other type, such as `long double`, with its size in bytes if that is known.
    Other(Option<u64>),
}

/// The type qualifiers (C17 6.7.3) other than `restrict`.
#[derive(Clone, Copy, PartialEq, Default, Debug)]
pub struct Qualifiers {
    /// `const`.
    pub constant: bool,
    /// `volatile`.
    pub volatile: bool,
    /// `_Atomic`.
    pub atomic: bool,
    /// `__flash`, the address space of the program memory of an AVR.
    pub flash: bool,
}

/// A standard integer type.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Integer {
    /// The width and the signedness.
    pub ty: IntTy,
    /// Whether the type is plain `char` or `wchar_t`, of which strings consist.
    pub is_character: bool,
    /// Whether the type is `size_t` or `ssize_t`.
    pub is_size: bool,
}

/// An enumeration constant.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Enumerator {
    /// The identifier.
    pub name: String,
    /// The value, if it is known.
    pub value: Option<i128>,
}

/// The number of elements of an array.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Length {
    /// A constant.
    Constant(u64),
    /// The text of the length of a variable-length array; `*` if no declaration spells it.
    Variable(Arc<str>),
    /// None, as in `int a[]`.
    Unspecified,
}

/// The type of a function.
#[derive(PartialEq, Eq, Debug)]
pub struct Function {
    /// The result type.
    pub result: Type,
    /// The parameter types as declared, before [`Type::adjusted`].
    pub params: Vec<Type>,
    /// Whether the parameters end with `...`.
    pub is_variadic: bool,
}

/// The index of a structure or union in [`Module::records`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct RecordId(pub usize);

/// A structure or union. Its members may refer to it, so they are in a separate [`Record`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecordType {
    /// The definition.
    pub id: RecordId,
    /// Whether it is a union.
    pub is_union: bool,
    /// The tag, such as `s` in `struct s`.
    pub tag: Option<Arc<str>>,
}

/// The definition of a structure or union.
#[derive(Debug)]
pub struct Record {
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

impl From<IntTy> for Type {
    fn from(ty: IntTy) -> Self {
        Self::unnamed(Kind::Integer(Integer { ty, is_character: false, is_size: false }))
    }
}

impl Type {
    /// A type without qualifiers and without a name.
    pub fn unnamed(kind: Kind) -> Self {
        Self { kind, qualifiers: Qualifiers::default(), name: None }
    }

    /// `size_t`, given its representation.
    pub fn size(ty: IntTy) -> Self {
        let kind = Kind::Integer(Integer { ty, is_character: false, is_size: true });
        Self { name: Some("size_t".into()), ..Self::unnamed(kind) }
    }

    /// `unsigned char`.
    pub fn byte() -> Self {
        Self { name: Some("unsigned char".into()), ..IntTy { bits: 8, signed: false }.into() }
    }

    /// A pointer to this type.
    pub fn pointer(&self) -> Self {
        Self::unnamed(Kind::Pointer(self.clone().into()))
    }

    /// This type without `const`.
    pub fn writable(&self) -> Self {
        let mut ty = self.clone();
        ty.qualifiers.constant = false;
        if let Kind::Array(element, _) = &mut ty.kind {
            *element = element.writable().into();
            ty.name = None;
        }
        ty
    }

    /// The type that a parameter has if it is declared with this one (C17 6.7.6.3).
    pub fn adjusted(&self) -> Self {
        match &self.kind {
            Kind::Array(element, _) => element.pointer(),
            Kind::Function(_) => self.pointer(),
            _ => self.clone(),
        }
    }

    /// The target of a pointer.
    pub fn target(&self) -> Option<&Type> {
        if let Kind::Pointer(target) = &self.kind { Some(target) } else { None }
    }

    /// The type of the elements of an array.
    pub fn element(&self) -> Option<&Type> {
        if let Kind::Array(element, _) = &self.kind { Some(element) } else { None }
    }

    /// The target of a pointer, or the element of an array.
    pub fn inner(&self) -> Option<&Type> {
        self.target().or_else(|| self.element())
    }

    /// The number of elements of an array with a constant length.
    pub fn length(&self) -> Option<u64> {
        if let Kind::Array(_, Length::Constant(length)) = self.kind { Some(length) } else { None }
    }

    /// The type of the function that this pointer points to.
    pub fn signature(&self) -> Option<&Function> {
        if let Kind::Function(function) = &self.target()?.kind { Some(function) } else { None }
    }

    /// The structure or union that this type is.
    pub fn record(&self) -> Option<&RecordType> {
        if let Kind::Record(record) = &self.kind { Some(record) } else { None }
    }

    /// The representation of an integer type, which may be an enumeration or `_Bool`.
    pub fn integer(&self) -> Option<IntTy> {
        if self.kind == Kind::Bool {
            return Some(IntTy { bits: 8, signed: false });
        }
        self.non_boolean_integer()
    }

    /// The representation of a standard integer type or an enumeration.
    pub fn non_boolean_integer(&self) -> Option<IntTy> {
        match self.kind {
            Kind::Integer(Integer { ty, .. }) | Kind::Enum(ty, _) => Some(ty),
            _ => None,
        }
    }

    /// This type, if it is an integer type other than `_Bool` and the enumerations.
    pub fn standard_integer(&self) -> Option<Integer> {
        if let Kind::Integer(integer) = self.kind { Some(integer) } else { None }
    }

    /// Whether this is a signed integer type.
    pub fn is_signed(&self) -> bool {
        self.integer().is_some_and(|ty| ty.signed)
    }

    /// Whether this is a pointer.
    pub fn is_pointer(&self) -> bool {
        self.target().is_some()
    }

    /// Whether this is a pointer to `void`.
    pub fn is_void_pointer(&self) -> bool {
        self.target().is_some_and(|target| target.kind == Kind::Void)
    }

    /// Whether this is plain `char` or `wchar_t`.
    pub fn is_character(&self) -> bool {
        self.standard_integer().is_some_and(|integer| integer.is_character)
    }

    /// Whether this is `void` or a standard integer type of one byte.
    pub fn is_byte(&self) -> bool {
        self.kind == Kind::Void || self.standard_integer().is_some_and(|it| it.ty.bits == 8)
    }

    /// Whether this is an arithmetic type.
    pub fn is_number(&self) -> bool {
        self.integer().is_some() || matches!(self.kind, Kind::Float(_) | Kind::Other(_))
    }

    /// Whether this is an integer, a pointer, a structure or union, or an array with a constant length.
    /// Analyses look into no other objects.
    pub fn is_transparent(&self) -> bool {
        self.integer().is_some()
            || self.is_pointer()
            || self.record().is_some()
            || self.length().is_some()
    }
}

impl Module {
    /// The definition of a structure or union.
    pub fn record(&self, RecordId(index): RecordId) -> &Record {
        &self.records[index]
    }

    /// The type of the member `name` of `ty`, which may lie in an anonymous structure or union.
    pub fn type_of_member(&self, ty: &Type, name: &str) -> Option<&Type> {
        self.record(ty.record()?.id).members.iter().find_map(|member| match &member.name {
            Some(own) => (own == name).then_some(&member.ty),
            None => self.type_of_member(&member.ty, name),
        })
    }

    /// The size of `ty` in bytes, if it is known.
    pub fn size_of(&self, ty: &Type) -> Option<u64> {
        match &ty.kind {
            Kind::Bool | Kind::Integer(_) | Kind::Enum(..) => {
                Some(ty.integer()?.bits.div_ceil(8).into())
            }
            Kind::Float(format) => Some((format.bits().bits / 8).into()),
            Kind::Pointer(_) => Some((self.machine.pointer_bits / 8).into()),
            Kind::Array(element, _) => self.size_of(element)?.checked_mul(ty.length()?),
            Kind::Record(record) => self.record(record.id).size,
            Kind::Other(size) => *size,
            Kind::Void | Kind::Incomplete | Kind::Stream | Kind::Function(_) | Kind::VaList => None,
        }
    }
}
