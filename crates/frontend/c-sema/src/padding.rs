// SPDX-License-Identifier: Apache-2.0
//! Where a type has padding, and what the initialiser of an automatic object does to the bytes that
//! belong to no initialised member (C23 6.7.11): padding, and the rest of a union after its member.
//!
//! Since gcc 15, and before clang 20, the rest of a union is left as it is. But an object of which
//! some member or element has no initialiser is cleared as a whole.

use std::ops::Range;

use c_syntax::ast::{Expr, ExprRef};
use cfa::{MachineModel, ZeroedPadding};
use rustc_hash::FxHashMap;

use crate::initialisers::{Step, walk};
use crate::layout::{Record, size_align};
use crate::model::UnitModel;
use crate::types::Type;

/// The bytes of a `long double` in the x87 format that hold its value.
const EXTENDED_BYTES: u64 = 10;

/// A piece of a non-array type that is padding or may contain padding.
pub enum Part {
    /// A range of bytes that are padding.
    Gap(Range<u64>),
    /// A member may have padding of its own.
    Member {
        /// The offset of the member in bytes.
        offset: u64,
        /// The type of the member.
        ty: Type,
    },
}

/// The padding gaps of `ty` and the members that may have padding of their own, by ascending
/// offset. Empty for an array, and for a union, whose bytes may belong to any member.
pub fn parts(ty: &Type, records: &[Record], machine: MachineModel) -> Vec<Part> {
    let size_of = |ty: &Type| size_align(ty, records, machine).map_or(0, |(size, _)| size);
    let mut found = Vec::new();
    match ty {
        Type::Float(size, _) if ty.is_multiword() => found.push(Part::Gap(EXTENDED_BYTES..*size)),
        Type::Record(index) if !records[*index].union && records[*index].layout.is_some() => {
            let mut end = 0;
            for member in records[*index].members.iter().flatten() {
                let start = member.bit / 8;
                found.push(Part::Gap(end..start));
                end = match (member.width, &member.ty) {
                    (Some(width), _) => (member.bit + u64::from(width)).div_ceil(8),
                    // Its elements may lie in the trailing padding.
                    (None, Type::Array(_, None | Some(0))) => size_of(ty),
                    (None, own) => {
                        found.push(Part::Member { offset: start, ty: own.clone() });
                        start + size_of(own)
                    }
                }
                .max(end);
            }
            found.push(Part::Gap(end..size_of(ty)));
        }
        _ => {}
    }
    found.retain(|part| !matches!(part, Part::Gap(gap) if gap.is_empty()));
    found
}

/// The first `limit` ranges of the bytes of a type that are no part of any value, in ascending order.
pub fn gaps(ty: &Type, records: &[Record], machine: MachineModel, limit: usize) -> Vec<Range<u64>> {
    let shifted = |gap: &Range<u64>, by: u64| gap.start + by..gap.end + by;
    let mut found = Vec::new();
    if let Type::Array(element, Some(length)) = ty {
        let inner = gaps(element, records, machine, limit);
        let size = size_align(element, records, machine).map_or(0, |(size, _)| size);
        if !inner.is_empty() {
            let of_element = |index| inner.iter().map(move |gap| shifted(gap, index * size));
            found.extend((0..*length).flat_map(of_element).take(limit));
        }
    }
    for part in parts(ty, records, machine) {
        match part {
            Part::Gap(gap) => found.push(gap),
            Part::Member { offset, ty } => {
                let inner = gaps(&ty, records, machine, limit);
                found.extend(inner.iter().map(|gap| shifted(gap, offset)));
            }
        }
    }
    found.truncate(limit);
    found
}

/// Whether `ty` has padding and the initialiser `init` sets it to zero, because `init` is `{}` or
/// the compiler always zeroes padding.
pub fn is_zeroed(cx: UnitModel<'_>, ty: &Type, init: ExprRef) -> bool {
    let has_padding = || !gaps(ty, cx.records(), cx.machine(), 1).is_empty();
    let is_empty = matches!(cx.ast().expr(init), Expr::Init(items) if items.is_empty());
    (is_empty || cx.options().dialect.zeroed_padding() == ZeroedPadding::All) && has_padding()
}

/// Whether `init` explicitly initialises every member and element of `ty`, and yet leaves bytes of
/// a union uncovered, as in `union { char c; int i; } u = {1};`.
pub fn is_left_in_union(cx: UnitModel<'_>, ty: &Type, init: ExprRef) -> bool {
    if !has_union(ty, cx.records()) {
        return false;
    }
    let mut given = Given::default();
    walk(cx, ty, init, &mut |part, step, value| {
        let is_string = matches!(cx.ast().expr(value), Expr::Str(_));
        match step {
            Step::Clear if !is_string => return,
            Step::Repeat | Step::Unsupported(_) | Step::BeyondEnd => return,
            Step::Clear | Step::Value | Step::Constant(_) => {}
        }
        let bit = u128::from(part.offset) * 8 + u128::from(part.bits.map_or(0, |(bit, _)| bit));
        given.parts.entry(bit).or_default().push(part.ty.clone());
        given.members.extend(part.unions.iter().copied());
    });
    given.leaves_bytes(cx, ty, 0) == Some(true)
}

fn has_union(ty: &Type, records: &[Record]) -> bool {
    let Type::Record(index) = *ty.innermost_element() else { return false };
    let record = &records[index];
    record.union || record.members.iter().flatten().any(|member| has_union(&member.ty, records))
}

/// The subobjects to which an initialiser gives explicit values.
#[derive(Default)]
struct Given {
    /// The types of the parts that get a value as a whole, by their offsets in bits.
    parts: FxHashMap<u128, Vec<Type>>,
    /// The position of the initialised member of each union, keyed by (byte offset, record index).
    members: FxHashMap<(u64, usize), usize>,
}

impl Given {
    /// Whether a union in the part at an offset in bits is larger than its initialised member;
    /// `None` if something in the part has no initialiser.
    fn leaves_bytes(&self, cx: UnitModel<'_>, ty: &Type, bit: u128) -> Option<bool> {
        let size = |ty: &Type| size_align(ty, cx.records(), cx.machine()).map(|(size, _)| size);
        if self.parts.get(&bit).is_some_and(|types| types.contains(ty))
            || matches!(ty, Type::Array(_, None))
            || size(ty)? == 0
        {
            return Some(false);
        }
        let mut leaves = false;
        match ty {
            Type::Array(element, Some(length)) | Type::Vector(element, length) => {
                for at in 0..*length {
                    let offset = u128::from(at * size(element)?) * 8;
                    leaves |= self.leaves_bytes(cx, element, bit + offset)?;
                }
            }
            &Type::Record(index) if cx.records()[index].union => {
                let position = self.members.get(&(u64::try_from(bit / 8).ok()?, index))?;
                let member = cx.records()[index].members.as_ref()?.get(*position)?;
                leaves = self.leaves_bytes(cx, &member.ty, bit + u128::from(member.bit))?
                    || member.width.is_some()
                    || size(&member.ty) != size(ty);
            }
            &Type::Record(index) => {
                let members = cx.records()[index].members.iter().flatten();
                for member in members.filter(|one| one.name.is_some() || one.width.is_none()) {
                    leaves |= self.leaves_bytes(cx, &member.ty, bit + u128::from(member.bit))?;
                }
            }
            _ => return None,
        }
        Some(leaves)
    }
}
