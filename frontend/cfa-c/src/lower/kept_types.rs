// SPDX-License-Identifier: Apache-2.0
//! Translates the types of the semantic model into those that a module keeps.

use cfa::types::{Member, Record, RecordId, Type};

use super::Lower;
use crate::{layout, types};

impl Lower<'_> {
    pub(super) fn kept_type(&self, ty: &types::Type) -> Type {
        match ty {
            types::Type::Void => Type::Void,
            types::Type::Bool => Type::Bool,
            types::Type::Int(ty) => Type::Integer(*ty),
            types::Type::Pointer(target) => Type::Pointer(self.kept_type(target).into()),
            types::Type::Array(element, Some(length)) => {
                Type::Array(self.kept_type(element).into(), *length)
            }
            types::Type::Array(element, None) | types::Type::Vla(element, _) => {
                Type::UnsizedArray {
                    element: self.kept_type(element).into(),
                    is_variable: matches!(ty, types::Type::Vla(..)),
                }
            }
            types::Type::Record(index) => Type::Record(RecordId(*index)),
            types::Type::Function(_) => Type::Other(None),
            _ => Type::Other(
                layout::size_align(ty, self.records, self.machine).map(|(size, _)| size),
            ),
        }
    }

    pub(super) fn kept_record(&self, record: &layout::Record) -> Record {
        let kept = |it: &layout::Member| Member {
            name: it.name.clone(),
            offset: (record.layout.is_some() && it.width.is_none()).then_some(it.bit / 8),
            ty: self.kept_type(&it.ty),
        };
        Record {
            is_union: record.union,
            size: record.layout.map(|layout| layout.size),
            members: record.members.iter().flatten().map(kept).collect(),
        }
    }
}
