// SPDX-License-Identifier: Apache-2.0
//! The division of pools and arenas, the *wholes*, into *parts* that count as objects of their own.
//!
//! A division is optimistic. It is *abandoned* when the program may tell the difference, and all units then
//! run again without it.

use cpa_core::domain::Readers;
use indexmap::IndexMap;
use mem_values::{Class, FieldId, Flags, Offsets, Place, Target};
use numeric::Interval;
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::classes::Kind;
use crate::heap::Heap;

/// How the objects of a pool or arena class are divided into parts that count as separate objects.
#[derive(Clone, Copy)]
pub enum Division {
    /// The pool has one part, which starts at the address `offset` bytes into the pool, rounded
    /// down to the part's alignment.
    Aligned {
        /// The class of the pool's only part.
        part: Class,
        /// The offset in the pool, in bytes, of the address that is rounded down.
        offset: i128,
    },
    /// The objects are arenas from which an allocator carves blocks.
    Carved(Arena),
    /// The class has no parts, and will get none.
    Abandoned,
}

/// A class from whose objects an allocator carves blocks.
#[derive(Clone, Copy)]
pub struct Arena {
    /// The field that holds the allocation cursor. Each arena object has one instance of the field,
    /// and all its blocks lie below that cursor.
    pub cursor: FieldId,
    /// The offset from which the cursor counts; `None` if it is a pointer.
    pub base: Option<i128>,
    /// The offsets of the bytes of all blocks.
    pub extent: Interval,
    /// A pseudo-field that is [`Flags::ALLOCATED`] while there may be a block.
    pub status: FieldId,
}

/// Records which classes are pools or arenas, and how each is divided into parts. Most programs
/// have none.
#[derive(Clone, Default)]
pub struct Divisions {
    /// How each class is divided into parts, including divisions that have been abandoned.
    pub of: IndexMap<Class, Division, FxBuildHasher>,
    /// The [`Arena::status`] of each class that has been considered for an arena.
    statuses: FxHashMap<Class, FieldId>,
    /// The units that depend on the extent of an arena.
    pub readers: Readers,
}

impl Heap {
    fn divide(&mut self, whole: Class, division: Division) {
        self.divisions.of.insert(whole, division);
        self.schedule.restart_all();
    }

    /// Permanently stops treating the parts of the pool or arena `whole` as separate objects. Does
    /// nothing if the class is not divided.
    pub fn abandon(&mut self, whole: Class) {
        if !matches!(self.divisions.of.get(&whole), None | Some(Division::Abandoned)) {
            self.divide(whole, Division::Abandoned);
        }
    }

    /// Abandons the division of `class` and of each pool or arena that contains it, because its
    /// objects may be accessed without a pointer to them. Such an access could reach a block that
    /// counts as private.
    pub(crate) fn abandon_around(&mut self, class: Class) {
        for whole in self.class(class).wholes.clone().into_iter().chain([class]) {
            self.abandon(whole);
        }
    }

    /// The classes of the parts of the objects of a class.
    pub fn parts_of(&self, whole: Class) -> Vec<Class> {
        if !self.divisions.of.contains_key(&whole) {
            return Vec::new();
        }
        let classes = (0..self.classes.len() as u32).map(Class);
        classes.filter(|&class| self.class(class).wholes.contains(&whole)).collect()
    }

    /// Notes that the objects of the class `part` may be parts of objects of the class `whole`.
    pub fn add_whole(&mut self, part: Class, whole: Class) {
        if self.class(part).wholes.contains(&whole) {
            return;
        }
        self.classes[part.index()].wholes.push(whole);
        self.schedule.restart_all();
        if self.class(whole).is_exposed || self.class(part).is_exposed {
            self.expose_class(part);
            self.expose_class(whole);
        }
    }

    /// The arena that `whole` would be after a block with the given `extent` is added. `None` if
    /// the class cannot have `cursor` as its cursor.
    pub fn arena_with(
        &mut self,
        whole: Class,
        cursor: Place,
        base: Option<i128>,
        extent: Interval,
    ) -> Option<Arena> {
        let cursor = self.field_at(cursor);
        match self.divisions.of.get(&whole) {
            Some(&Division::Carved(known)) if (known.cursor, known.base) == (cursor, base) => {
                Some(Arena { extent: known.extent.join(extent), ..known })
            }
            None if self.is_static(whole) || self.class(whole).kind == Kind::Heap => {
                Some(Arena { cursor, base, extent, status: self.status_of_blocks(whole) })
            }
            _ => None,
        }
    }

    fn status_of_blocks(&mut self, whole: Class) -> FieldId {
        if let Some(&status) = self.divisions.statuses.get(&whole) {
            return status;
        }
        let status = self.pseudo_field(whole);
        self.divisions.statuses.insert(whole, status);
        status
    }

    /// Notes that a class is an arena, or that its blocks extend further.
    pub fn note_arena(&mut self, whole: Class, arena: Arena) {
        match self.divisions.of.get_mut(&whole) {
            Some(Division::Carved(known)) if known.extent == arena.extent => {}
            Some(Division::Carved(known)) => {
                *known = arena;
                self.schedule.wake(&mut self.divisions.readers);
            }
            _ => self.divide(whole, Division::Carved(arena)),
        }
    }

    fn is_static(&self, class: Class) -> bool {
        let data = self.class(class);
        data.kind == Kind::Declared && !data.is_read_only && !self.is_local(class)
    }

    /// The class of the part of a static pool that starts where the target address is rounded down
    /// to `alignment`. `None` if the pool cannot have such a part.
    pub fn aligned_part(
        &mut self,
        Target { class, offsets }: Target,
        alignment: i128,
    ) -> Option<Class> {
        let (offset, size) = (offsets.as_constant()?, self.size(class).low);
        match self.divisions.of.get(&class) {
            Some(&Division::Aligned { part, offset: known }) => {
                return (known == offset && self.class(part).alignment == alignment)
                    .then_some(part);
            }
            Some(_) => return None,
            None => {}
        }
        let is_pool =
            self.has_fields() && self.is_static(class) && self.class(class).wholes.is_empty();
        if !is_pool || !(alignment - 1..size).contains(&offset) {
            return None;
        }
        let bytes = Place::at(class, Offsets::new(Interval::new(0, size - 1), 1, 0)?, 1)?;
        if self.fixed_values(bytes).flags != Flags::ZERO {
            return None;
        }
        let part = self.add_aligned_class(class, size - offset, alignment);
        self.divide(class, Division::Aligned { part, offset });
        self.add_whole(part, class);
        Some(part)
    }
}
