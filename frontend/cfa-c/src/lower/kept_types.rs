// SPDX-License-Identifier: Apache-2.0
//! Translates the types of the semantic model into those that a module keeps.

use cfa::types::{Member, Record, RecordId, Type};

use crate::{layout, types};

pub(super) fn kept_type(ty: &types::Type) -> Type {
    match ty {
        types::Type::Bool | types::Type::Int(_) => ty.integer().map_or(Type::Other, Type::Integer),
        types::Type::Pointer(target) => Type::Pointer(kept_type(target).into()),
        types::Type::Array(element, Some(length)) => {
            Type::Array(kept_type(element).into(), *length)
        }
        types::Type::Record(index) => Type::Record(RecordId(*index)),
        _ => Type::Other,
    }
}

pub(super) fn kept_record(record: &layout::Record) -> Record {
    let members = record
        .members
        .iter()
        .flatten()
        .filter(|member| record.layout.is_some() && member.width.is_none());
    let kept = |it: &layout::Member| Member {
        name: it.name.clone(),
        offset: it.bit / 8,
        ty: kept_type(&it.ty),
    };
    Record { size: record.layout.map(|layout| layout.size), members: members.map(kept).collect() }
}
