// SPDX-License-Identifier: Apache-2.0
//! The storage of objects with external linkage, which only their declarations in all units
//! determine.

use c_syntax::ast::Storage;
use rustc_hash::FxHashMap;

use crate::compatibility::interchangeable;
use crate::initialisers::flexible_room;
use crate::layout::size_align;
use crate::model::{Declaration, DeclarationKind, UnitModel};
use crate::symbols::Symbols;
use crate::types::Type;

/// The storage that an external object needs according to its declarations in all units.
#[derive(Clone, Copy, Default)]
pub struct Extent {
    /// Size and alignment in bytes: the maximum over the definitions, if there are any.
    pub largest: Option<(u64, u64)>,
    /// Whether the types differ so much that the declarations can share only bytes in memory.
    pub is_disputed: bool,
}

/// The size and alignment in bytes of a static object, with its flexible array member.
pub fn extent_of(unit: UnitModel<'_>, declaration: &Declaration<'_>) -> Option<(u64, u64)> {
    let (size, align) = size_align(&declaration.ty, unit.records(), unit.machine())?;
    let more = flexible_room(unit, &declaration.ty, declaration.initialiser)?;
    Some((size.saturating_add(more), align))
}

/// The extents of the external objects of the units, by the names of their symbols.
pub fn extents<'a>(
    units: impl Iterator<Item = UnitModel<'a>>,
    symbols: &Symbols<'a>,
) -> FxHashMap<&'a str, Extent> {
    let mut found: FxHashMap<&str, (&Type, Extent)> = FxHashMap::default();
    for (file, unit) in units.enumerate() {
        for (_, declaration) in unit.declarations() {
            if declaration.kind != DeclarationKind::Object || !declaration.has_file_scope() {
                continue;
            }
            let (key, ty) = (symbols.key(file, declaration.name), &declaration.ty);
            if key.unit.is_some() || declaration.storage == Storage::Static {
                continue;
            }
            let (first, extent) = found.entry(key.name).or_insert((ty, Extent::default()));
            extent.is_disputed |= match (*first, ty) {
                (Type::Int(first), Type::Int(own)) => first.bits != own.bits,
                _ => !interchangeable(first, ty, unit.records()),
            };
            let defines =
                declaration.initialiser.is_some() || declaration.storage != Storage::Extern;
            if defines && let Some((size, align)) = extent_of(unit, declaration) {
                let (most, strictest) = extent.largest.unwrap_or_default();
                extent.largest = Some((most.max(size), strictest.max(align)));
            }
        }
    }
    found.into_iter().map(|(name, (_, extent))| (name, extent)).collect()
}
