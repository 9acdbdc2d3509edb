// SPDX-License-Identifier: Apache-2.0
//! The layouts of the program's structures, and the place of a member array in them. All numbers count bytes.

use c_sema::UnitModel;
use c_sema::layout::{Member, Record, find_member, size_align};
use c_sema::types::Type;
use c_syntax::ast::{Expr, ExprRef};
use cfa::MachineModel;
use rustc_hash::FxHashMap;

/// The least number of members of a [text record](Structures::is_text_record).
const MIN_FIELDS_OF_TEXT_RECORD: usize = 4;

/// A structure or union. Its definitions in different units are the same.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct StructureId(pub(crate) usize);

/// The structures of a program.
pub(crate) struct Structures<'a> {
    records: &'a [Record],
    machine: MachineModel,
    /// The first record with the tag, the size and the members of each record.
    ids: Vec<StructureId>,
}

impl<'a> Structures<'a> {
    /// `unit` is any unit, since all have the same table of records.
    pub(crate) fn new(unit: UnitModel<'a>) -> Self {
        let (records, mut first) = (unit.records(), FxHashMap::default());
        let ids = records.iter().enumerate().map(|(index, record)| {
            let names = record.members.iter().flatten().map(|it| it.name.as_deref());
            let size = record.layout.as_ref().map(|it| it.size);
            let key = (record.tag.as_deref(), size, Vec::from_iter(names));
            *first.entry(key).or_insert(StructureId(index))
        });
        Structures { records, machine: unit.machine(), ids: ids.collect() }
    }

    /// All structures.
    pub(crate) fn all(&self) -> impl Iterator<Item = StructureId> {
        self.ids.iter().enumerate().filter(|&(index, id)| id.0 == index).map(|(_, &id)| id)
    }

    /// The structure that `ty` is.
    pub(crate) fn of(&self, ty: &Type) -> Option<StructureId> {
        if let Type::Record(index) = *ty { Some(self.ids[index]) } else { None }
    }

    /// The structure to which a pointer of type `ty` points, or of which an array of type `ty` consists.
    pub(crate) fn pointed_to(&self, ty: &Type) -> Option<StructureId> {
        match ty {
            Type::Pointer(target) | Type::Array(target, _) | Type::Vla(target, _) => {
                self.of(target)
            }
            _ => None,
        }
    }

    pub(crate) fn is_union(&self, id: StructureId) -> bool {
        self.records[id.0].union
    }

    pub(crate) fn members(&self, id: StructureId) -> &'a [Member] {
        self.records[id.0].members.as_deref().unwrap_or_default()
    }

    /// The size of `ty`; 0 if it is not known.
    pub(crate) fn size_of(&self, ty: &Type) -> u64 {
        size_align(ty, self.records, self.machine).map_or(0, |(size, _)| size)
    }

    pub(crate) fn size(&self, id: StructureId) -> u64 {
        self.size_of(&Type::Record(id.0))
    }

    /// Whether `inner` is a part of `outer`.
    pub(crate) fn contains(&self, outer: StructureId, inner: StructureId) -> bool {
        let mut parts =
            self.members(outer).iter().filter_map(|it| self.of(it.ty.innermost_element()));
        self.size(outer) >= self.size(inner)
            && parts.any(|part| part == inner || self.contains(part, inner))
    }

    /// Whether the structure, or one of its members at any depth, ends at `offset`.
    pub(crate) fn has_end_at(&self, id: StructureId, offset: u64) -> bool {
        offset == self.size(id)
            || self.members(id).iter().any(|member| {
                let (inner, size) =
                    (offset.saturating_sub(member.bit / 8), self.size_of(&member.ty));
                (1..=size).contains(&inner)
                    && (inner == size
                        || self.of(&member.ty).is_some_and(|it| self.has_end_at(it, inner)))
            })
    }

    /// The member at `place` and the one that follows it.
    pub(crate) fn with_next(&self, place: &Place<'_>) -> Option<&'a [Member; 2]> {
        let mut pairs = self.members(place.innermost().0).array_windows();
        pairs.find(|[own, _]| own.name.as_deref() == Some(place.name))
    }

    /// Whether all scalars of the structure have the type `scalar`.
    pub(crate) fn consists_of(&self, id: StructureId, scalar: &Type) -> bool {
        self.members(id).iter().map(|it| it.ty.innermost_element()).all(|part| {
            self.of(part).map_or(part == scalar, |inner| self.consists_of(inner, scalar))
        })
    }

    /// Whether the structure has several fields of text and nothing else, as the header of an archive does.
    pub(crate) fn is_text_record(&self, id: StructureId) -> bool {
        self.members(id).len() >= MIN_FIELDS_OF_TEXT_RECORD
            && self.consists_of(id, &Type::Int(self.machine.plain_char()))
    }

    /// Where the expression `member` lies in the structures that it names.
    pub(crate) fn place(&self, unit: UnitModel<'a>, member: ExprRef) -> Option<Place<'a>> {
        let Expr::Member { field: name, .. } = *unit.ast().expr(member) else { return None };
        let (mut levels, mut offset, mut root) = (Vec::new(), 0, member);
        while let Expr::Member { object, field, arrow } = *unit.ast().expr(root) {
            let Type::Record(index) = unit.accessed_type(object, arrow) else { return None };
            offset += find_member(self.records, index, field)?.0 / 8;
            levels.push((self.ids[index], offset));
            if arrow {
                let root = if matches!(unit.type_of(object), Type::Array(..)) {
                    Root::Element { is_first: true }
                } else {
                    Root::Pointer
                };
                return Some(Place { name, levels, root });
            }
            root = object;
        }
        let root = match *unit.ast().expr(root) {
            Expr::Index(array, index) => match unit.constant_value(index) == Some(0) {
                true if matches!(unit.type_of(array), Type::Pointer(_)) => Root::Pointer,
                is_first => Root::Element { is_first },
            },
            Expr::Unary(..) => Root::Pointer,
            _ => Root::Variable,
        };
        Some(Place { name, levels, root })
    }
}

/// The place of a member, such as `p->header.name`.
pub(crate) struct Place<'a> {
    pub(crate) name: &'a str,
    /// The structures that the expression names, from the innermost one, each with the offset of the member in it.
    pub(crate) levels: Vec<(StructureId, u64)>,
    pub(crate) root: Root,
}

impl Place<'_> {
    /// The structure of which the member is a direct part, and its offset there.
    pub(crate) fn innermost(&self) -> (StructureId, u64) {
        self.levels[0]
    }

    /// The outermost structure that the expression names, and the offset of the member there.
    pub(crate) fn outermost(&self) -> (StructureId, u64) {
        self.levels[self.levels.len() - 1]
    }

    /// The offset of the member in `structure`, if the expression names that.
    pub(crate) fn offset_in(&self, structure: StructureId) -> Option<u64> {
        self.levels.iter().find(|(id, _)| *id == structure).map(|&(_, offset)| offset)
    }
}

/// How an expression reaches the outermost structure that it names.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Root {
    /// The structure is a whole variable or value.
    Variable,
    /// It is an element of an array.
    Element {
        /// Whether the subscript is the constant 0.
        is_first: bool,
    },
    Pointer,
}
