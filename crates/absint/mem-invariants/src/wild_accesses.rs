// SPDX-License-Identifier: Apache-2.0
//! What an access through a wild pointer, or code that is not analysed, does to all fields at once.
//!
//! Such an access may reach thousands of fields, and a program may have thousands of such accesses. So
//! the *footprint* of each kind of access is one unknown, which is brought up to date only for the
//! classes that have changed.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa_analysis::Damage;
use cpa_core::domain::Readers;
use fixedbitset::FixedBitSet;
use indexmap::IndexMap;
use mem_values::{Class, FieldId, FlagVector, Flags, TargetSet, Values};
use numeric::Interval;
use rustc_hash::FxBuildHasher;
use serde::{Deserialize, Serialize};

use crate::classes::Kind;
use crate::heap::Heap;
use crate::{HEAP_FIELD_COST, HEAP_PLACE_COST};

/// The objects that an access without a known target may reach.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Reach {
    /// The objects whose addresses a number may be.
    Exposed,
    /// The objects and global variables that code with some effects may change.
    Damaged(Damage),
}

/// The objects whose lifetimes an operation may end.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Release {
    /// The blocks of `malloc`, as by `free`.
    Heap,
    /// All objects that are neither declared nor on the stack.
    Allocated,
    /// The same objects, except for the standard streams.
    AllocatedButStandardStreams,
}

/// What an access without a known target does to the objects that it reaches.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum WildAccess {
    /// It reads any of their bytes.
    Read,
    /// It overwrites any of their bytes with values that have these [`Flags::WILD`] flags, and that
    /// may be [uninitialised](Flags::UNINITIALISED).
    Write(Flags),
    /// It ends the lifetimes of some of them.
    Release(Release),
}

/// The effect of one kind of wild access on the classes and fields that exist so far.
#[derive(Clone, Default)]
pub struct Footprint {
    /// The classes that have changed since they were last visited.
    outdated: BTreeSet<Class>,
    classes: FixedBitSet,
    uses: FlagVector,
    /// The flags that the access may set.
    pub flags: FlagVector,
}

impl Footprint {
    /// The classes whose objects the access may reach.
    pub fn classes(&self) -> impl Iterator<Item = Class> {
        self.classes.ones().map(|index| Class(index as u32))
    }

    /// Whether the access may reach an object of one of the `targets`.
    pub fn reaches(&self, heap: &Heap, targets: TargetSet) -> bool {
        heap.sets.get(targets).iter().any(|target| self.classes.contains(target.class.index()))
    }
}

/// The footprints, and the analyses that depend on each kind of access.
pub(crate) type Footprints =
    IndexMap<(Reach, WildAccess), (Option<Arc<Footprint>>, Readers), FxBuildHasher>;

impl Heap {
    /// Whether `release` may end the lifetime of an object of `class`.
    pub fn is_released_by(&self, release: Release, class: Class) -> bool {
        let data = self.class(class);
        match (release, data.kind) {
            (Release::Heap, kind) => kind == Kind::Heap,
            (_, Kind::Declared | Kind::Stack) => false,
            (Release::AllocatedButStandardStreams, Kind::Stream) => data.declared().is_none(),
            _ => true,
        }
    }

    /// What a pointer may reach besides its targets, because of the [`Flags::WILD`] flags in `flags`.
    pub fn reach_of(&mut self, flags: Flags) -> Reach {
        self.schedule.read(&mut self.exposure.readers);
        if flags.contains(Flags::FOREIGN) || self.exposure.is_total {
            Reach::Damaged(Damage::Pointer)
        } else {
            Reach::Exposed
        }
    }

    fn is_within(&self, reach: Reach, class: Class) -> bool {
        match reach {
            Reach::Exposed => self.class(class).is_exposed,
            Reach::Damaged(damage) if class == Class::GLOBALS => damage > Damage::Pointer,
            Reach::Damaged(damage) => self.is_changed_by(damage, class),
        }
    }

    /// Applies `access` to the unknowns of all objects within `reach`, and notes that the current unit
    /// uses their fields. Returns the footprint, which the caller must apply to its state.
    pub fn access_wildly(&mut self, reach: Reach, access: WildAccess) -> Arc<Footprint> {
        let known = self.footprints.entry((reach, access)).or_default().0.take();
        let mut footprint = known.unwrap_or_else(|| {
            let outdated = (0..self.classes.len() as u32).map(Class).collect();
            Arc::new(Footprint { outdated, ..Footprint::default() })
        });
        if !footprint.outdated.is_empty() {
            self.update_footprint(reach, access, Arc::make_mut(&mut footprint));
        }
        let (latest, readers) = &mut self.footprints[&(reach, access)];
        *latest = Some(Arc::clone(&footprint));
        self.schedule.read(readers);

        steps::charge(HEAP_FIELD_COST, 1 + self.fields.len() / FlagVector::FIELDS_PER_CHUNK);
        let used = &mut self.flags[self.schedule.current.index()].used;
        *used = used.union(&footprint.uses);
        if !self.divisions.of.is_empty() {
            footprint.classes().for_each(|class| self.abandon_around(class));
        }
        footprint
    }

    fn update_footprint(&mut self, reach: Reach, access: WildAccess, footprint: &mut Footprint) {
        for class in std::mem::take(&mut footprint.outdated) {
            let is_affected = match access {
                WildAccess::Read => true,
                WildAccess::Write(_) => !self.class(class).is_fixed,
                WildAccess::Release(release) => self.is_released_by(release, class),
            };
            if !is_affected || !self.is_within(reach, class) {
                continue;
            }
            let data = self.class(class);
            steps::charge(HEAP_PLACE_COST, 1 + data.fields.len() + data.holders.len());
            footprint.classes.grow_and_insert(class.index());
            match access {
                WildAccess::Read => {
                    data.fields.iter().for_each(|&field| footprint.uses.set(field, Flags::all()));
                }
                WildAccess::Write(flags) => self.overwrite(reach, class, flags, footprint),
                WildAccess::Release(_) => self.end_lifetimes(class, footprint),
            }
        }
    }

    fn overwrite(
        &mut self,
        reach: Reach,
        class: Class,
        mut flags: Flags,
        footprint: &mut Footprint,
    ) {
        let data = self.class(class);
        if data.kind == Kind::Stream
            || data.declared().is_some_and(|it| self.tables.is_library_state(self.module(), it))
        {
            // Only the library writes to these objects, and it stores no uninitialised values there.
            flags -= Flags::UNINITIALISED;
        }
        for field in self.class(class).fields.clone() {
            if let (Reach::Damaged(damage), Class::GLOBALS) = (reach, class) {
                let var = Self::variable_at(self.field(field).place.first);
                if !self.tables.interference.changes_variable(damage, var) {
                    continue;
                }
            }
            self.note_write(field);
            self.note_variant(field, &Values::only(flags), None);
            self.add_to_footprint(field, flags, footprint);
        }
        footprint.flags.add(self.status(class), Flags::CLOBBERED | flags & Flags::SPOILED);
        self.member_texts(class)
            .iter()
            .for_each(|text| footprint.flags.add(text.status, Flags::NO_TERMINATOR));
        for holder in self.class(class).holders.clone() {
            self.add_to_footprint(holder, Flags::UNTERMINATED, footprint);
        }
    }

    fn end_lifetimes(&mut self, class: Class, footprint: &mut Footprint) {
        let status = self.status(class);
        self.add_to_footprint(status, Flags::RELEASED, footprint);
        for holder in self.class(class).holders.clone() {
            self.note_variant(holder, &Values::only(Flags::DANGLING), Some(Interval::TOP));
            self.add_to_footprint(holder, Flags::DANGLING, footprint);
        }
    }

    fn add_to_footprint(&mut self, field: FieldId, flags: Flags, footprint: &mut Footprint) {
        self.note_cause(field, flags, None);
        footprint.uses.set(field, Flags::all());
        footprint.flags.add(field, flags);
    }

    /// Notes that `class` is new or newly exposed, or has a new field or holder. The footprints
    /// that reach the class are then out of date, and their readers stale.
    pub(crate) fn outdate_footprints(&mut self, class: Class) {
        for at in 0..self.footprints.len() {
            let (&(reach, _), _) = self.footprints.get_index(at).expect("it is in range");
            if self.is_within(reach, class) {
                let (footprint, readers) = &mut self.footprints[at];
                if let Some(footprint) = footprint {
                    Arc::make_mut(footprint).outdated.insert(class);
                }
                self.schedule.wake(readers);
            }
        }
    }
}
