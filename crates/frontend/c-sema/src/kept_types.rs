// SPDX-License-Identifier: Apache-2.0
//! Combines a type and its spelling into a [`cfa::types::Type`]. Modules keep such types, and harnesses
//! declare their variables with them.

use cfa::MachineModel;
use cfa::types::{Function, Integer, Kind, Length, Member, Record, RecordId, RecordType, Type};

use crate::model::{Declaration, UnitModel};
use crate::spelling::{Form, Meaning, Spelling};
use crate::{layout, types};

/// What the translation of types needs to know about a program.
#[derive(Clone, Copy)]
pub struct KeptTypes<'a> {
    /// The structures and unions. Each keeps its index as its [`RecordId`].
    pub records: &'a [layout::Record],
    /// The data model.
    pub machine: MachineModel,
}

impl<'a> UnitModel<'a> {
    /// Translates the types of this unit.
    pub fn kept_types(self) -> KeptTypes<'a> {
        KeptTypes { records: self.records(), machine: self.machine() }
    }
}

impl KeptTypes<'_> {
    /// The type of a declared name. That of a parameter is adjusted.
    pub fn of_declaration(self, declaration: &Declaration<'_>) -> Type {
        self.spelled(&declaration.ty, &declaration.spelling)
    }

    /// The type of a member.
    pub fn of_member(self, member: &layout::Member) -> Type {
        self.spelled(&member.ty, &member.spelling)
    }

    /// A type without qualifiers and names.
    pub fn unspelled(self, ty: &types::Type) -> Type {
        self.spelled(ty, &Spelling::default())
    }

    /// The definitions of all structures and unions.
    pub fn all_records(self) -> impl Iterator<Item = Record> {
        self.records.iter().map(move |record| {
            let kept = |member: &layout::Member| Member {
                name: member.name.clone(),
                offset: (record.layout.is_some() && member.width.is_none())
                    .then_some(member.bit / 8),
                ty: self.of_member(member),
            };
            Record {
                size: record.layout.map(|layout| layout.size),
                members: record.members.iter().flatten().map(kept).collect(),
            }
        })
    }

    /// The structure of the result is that of `ty`, since a spelling may be partial.
    fn spelled(self, ty: &types::Type, spelling: &Spelling) -> Type {
        let kind = self.kind(ty, spelling);
        match (&kind, &spelling.form) {
            // The name is that of a parameter's type before its adjustment.
            (Kind::Pointer(_), Form::Array(..) | Form::Function(..)) => Type::unnamed(kind),
            (Kind::Array(..), _) => Type { name: spelling.name.clone(), ..Type::unnamed(kind) },
            _ => Type { kind, qualifiers: spelling.qualifiers(), name: spelling.name.clone() },
        }
    }

    fn kind(self, ty: &types::Type, spelling: &Spelling) -> Kind {
        let inner = |ty| self.spelled(ty, &spelling.target()).into();
        match (ty, &spelling.meaning) {
            (types::Type::Void, _) => Kind::Void,
            (types::Type::Bool, _) => Kind::Bool,
            (types::Type::Int(ty), Meaning::Enumeration(constants)) => {
                Kind::Enum(*ty, constants.clone())
            }
            (types::Type::Int(ty), meaning) => Kind::Integer(Integer {
                ty: *ty,
                is_character: matches!(meaning, Meaning::Character),
                is_size: matches!(meaning, Meaning::Size),
            }),
            (types::Type::Pointer(target), _) => Kind::Pointer(inner(target)),
            (types::Type::Array(element, length), _) => {
                Kind::Array(inner(element), length.map_or(Length::Unspecified, Length::Constant))
            }
            (types::Type::Vla(element, _), _) => {
                let text = match &spelling.form {
                    Form::Array(_, length) => length.text(),
                    _ => None,
                };
                Kind::Array(inner(element), Length::Variable(text.as_deref().unwrap_or("*").into()))
            }
            (types::Type::Record(_), Meaning::Stream) => Kind::Stream,
            (&types::Type::Record(index), _) => match &self.records[index] {
                layout::Record { members: None, .. } => Kind::Incomplete,
                layout::Record { union, tag, .. } => Kind::Record(RecordType {
                    id: RecordId(index),
                    is_union: *union,
                    tag: tag.clone(),
                }),
            },
            (types::Type::Function(function), _) => {
                Kind::Function(self.function(function, spelling).into())
            }
            (types::Type::VaList, _) => Kind::VaList,
            _ => match ty.format() {
                Some(format) => Kind::Float(format),
                None => {
                    let extent = layout::size_align(ty, self.records, self.machine);
                    Kind::Other(extent.map(|(size, _)| size))
                }
            },
        }
    }

    fn function(self, ty: &types::FunctionType, spelling: &Spelling) -> Function {
        let unknown = Spelling::default();
        let (result, params) = match &spelling.form {
            Form::Function(result, params) => (&**result, &params[..]),
            _ => (&unknown, &[][..]),
        };
        let declared = |(at, ty)| self.parameter(ty, params.get(at).unwrap_or(&unknown));
        Function {
            result: self.spelled(&ty.ret, result),
            params: ty.params.iter().enumerate().map(declared).collect(),
            is_variadic: ty.variadic,
        }
    }

    /// The type with which a parameter is declared, given its `adjusted` type (C17 6.7.6.3).
    fn parameter(self, adjusted: &types::Type, spelling: &Spelling) -> Type {
        match (adjusted, &spelling.form) {
            (types::Type::Pointer(element), Form::Array(element_spelling, length)) => {
                let element = self.spelled(element, element_spelling);
                let kind = Kind::Array(element.into(), length.clone());
                Type { name: spelling.name.clone(), ..Type::unnamed(kind) }
            }
            (types::Type::Pointer(function), Form::Function(..)) => {
                self.spelled(function, spelling)
            }
            _ => self.spelled(adjusted, spelling),
        }
    }
}
