// SPDX-License-Identifier: Apache-2.0
//! The join of the unknowns of two heaps that have a common ancestor.
//!
//! Each heap numbers its new classes and fields in the order in which it finds them. So a class is
//! recognised by its site, and a field by the place with which it was created. The join then makes the
//! same changes that a store would make, and so the same units become stale.

use cpa_core::domain::{AdoptedAnalyses, Readers, Unit};
use mem_values::flags::{Changes, FieldId, FlagVector, Flags};
use mem_values::hull::{Hull, Values};
use mem_values::tags::Variant;
use mem_values::targets::{Class, Place, TargetSet, TargetSets};
use rustc_hash::FxHashMap;

use crate::classes::Site;
use crate::entries::UnitFlags;
use crate::heap::{Field, Heap};
use crate::threads::Interference;

/// The error that two forks of a heap cannot be merged, because they have made incompatible
/// guesses, such as different tags for one class.
pub struct Conflict;

/// The numbers that one heap, the *receiver*, has for the units, classes and fields of another.
pub struct Renaming {
    units: Vec<Unit>,
    classes: Vec<Class>,
    fields: Vec<FieldId>,
    /// The number of leading field ids that are the same in both heaps.
    common_fields: usize,
    /// The sets of targets that have been renamed so far.
    sets: FxHashMap<TargetSet, TargetSet>,
}

impl Renaming {
    /// The number that `unit` of the absorbed heap has in the receiving heap.
    pub fn unit(&self, unit: Unit) -> Unit {
        self.units[unit.index()]
    }

    /// The number that `class` of the absorbed heap has in the receiving heap.
    pub fn class(&self, class: Class) -> Class {
        self.classes[class.index()]
    }

    /// The number that `field` of the absorbed heap has in the receiving heap.
    pub fn field(&self, field: FieldId) -> FieldId {
        self.fields[field.index()]
    }

    fn place(&self, place: Place) -> Place {
        Place { class: self.class(place.class), ..place }
    }

    /// Translates the target set `set` from the table `other` to the table `receiver`, adding it
    /// there if necessary.
    pub fn set(
        &mut self,
        set: TargetSet,
        receiver: &mut TargetSets,
        other: &TargetSets,
    ) -> TargetSet {
        if receiver.shares(other, set) {
            return set;
        }
        let classes = &self.classes;
        let copy = || receiver.copy(other.get(set), |class| classes[class.index()]);
        *self.sets.entry(set).or_insert_with(copy)
    }

    fn hull(&mut self, hull: Hull, receiver: &mut TargetSets, other: &TargetSets) -> Hull {
        Hull {
            targets: self.set(hull.targets, receiver, other),
            fragments: self.set(hull.fragments, receiver, other),
            ..hull
        }
    }

    /// Translates `flags` to the field numbers of the receiving heap.
    pub fn flags(&self, flags: &FlagVector) -> FlagVector {
        let mut renamed = flags.clone();
        let moved = (self.common_fields..self.fields.len()).map(|index| FieldId(index as u32));
        for field in moved.clone() {
            renamed.set(field, Flags::empty());
        }
        for field in moved {
            renamed.set(self.field(field), flags.get(field));
        }
        renamed
    }

    /// Translates `changes` to the field numbers of the receiving heap.
    pub fn changes(&self, changes: &Changes) -> Changes {
        Changes { set: self.flags(&changes.set), cleared: self.flags(&changes.cleared) }
    }

    /// Translates the flag information of a unit to the numbering of the receiving heap.
    pub fn unit_flags(&self, flags: &UnitFlags) -> UnitFlags {
        let call = |(&callee, changes)| (self.unit(callee), self.changes(changes));
        UnitFlags {
            entry: self.flags(&flags.entry),
            read: self.flags(&flags.read),
            used: self.flags(&flags.used),
            calls: flags.calls.iter().map(call).collect(),
            ..UnitFlags::default()
        }
    }
}

impl Heap {
    /// Whether neither heap has changed its pools and arenas since their common ancestor. Otherwise
    /// their parts cannot be matched, and [`Self::absorb`] and its helpers must not be called.
    pub fn has_divisions_of(&self, other: &Self) -> bool {
        !self.divisions.have_changed && !other.divisions.have_changed
    }

    /// The class of this heap that corresponds to `class` of `other`, added if it is new. `units`
    /// maps the units of `other` to units of this heap, at least up to the unit that has allocated
    /// the class.
    pub fn class_for(&mut self, other: &Self, class: Class, units: &[Unit]) -> Class {
        let data = other.class(class);
        // Both have the declared objects, and the same pools.
        let Some(site) = &data.site else { return class };
        self.class_of_site(Site { unit: units[site.unit.index()], ..site.clone() })
    }

    /// The field of this heap that corresponds to `field` of `other`, added or extended if
    /// necessary.
    fn field_for(&mut self, other: &Self, field: FieldId, renaming: &Renaming) -> FieldId {
        let data = other.field(field);
        let (first_place, place) = (renaming.place(data.first_place), renaming.place(data.place));
        if other.known_status(data.place.class) == Some(field) {
            return self.status(place.class);
        }
        // Both have the same arenas, and so the same other pseudo-fields.
        if place.bytes == 0 {
            return field;
        }
        let is_same = |own: &FieldId| {
            self.fields.get(own.index()).is_some_and(|own| own.first_place == first_place)
        };
        // Most fields have the same number in both.
        let of_class = self.class(place.class).fields.iter().copied();
        let known = std::iter::once(field).chain(of_class).find(is_same);
        let own = known.unwrap_or_else(|| self.add_field(first_place));
        self.extend_place(own, place);
        own
    }

    /// Joins all unknowns of `other` into those of this heap, and returns the translation of the
    /// ids of `other`. `units` maps each unit of `other` to a unit of this heap. Fails if the heaps
    /// have made incompatible guesses.
    ///
    /// # Errors
    /// If they have different tags for a class. Some unknowns may then have grown, which is sound.
    pub fn absorb(&mut self, other: &Self, units: Vec<Unit>) -> Result<Renaming, Conflict> {
        let classes = (0..other.classes.len() as u32).map(Class);
        let classes = classes.map(|class| self.class_for(other, class, &units)).collect();
        let (fields, sets) = Default::default();
        let mut renaming = Renaming { units, classes, fields, common_fields: 0, sets };
        for field in (0..other.fields.len() as u32).map(FieldId) {
            let own = self.field_for(other, field, &renaming);
            if own == field && renaming.common_fields == field.index() {
                renaming.common_fields += 1;
            }
            renaming.fields.push(own);
        }
        for (&place, &field) in &other.known {
            self.known.entry(renaming.place(place)).or_insert(renaming.field(field));
        }
        for (data, &class) in other.classes.iter().zip(&renaming.classes) {
            self.absorb_class(class, data);
            if let Some(tag) = data.tag {
                self.absorb_tag(renaming.place(tag.place), tag.unchecked)?;
            }
        }
        for (index, data) in other.fields.iter().enumerate() {
            let hull = renaming.hull(data.hull, &mut self.sets, &other.sets);
            let mut variants = data.variants.clone();
            for Variant { classes, .. } in &mut variants {
                *classes = renaming.set(*classes, &mut self.sets, &other.sets);
            }
            self.absorb_field(renaming.fields[index], data, hull, variants);
        }
        for (own, theirs) in
            [(&mut self.selectors, &other.selectors), (&mut self.conditions, &other.conditions)]
        {
            for place in theirs.iter().map(|&place| renaming.place(place)) {
                if !own.contains(&place) {
                    own.push(place);
                }
            }
        }
        for relation in &other.relations {
            self.absorb_relation(relation.fields.map(|field| renaming.field(field)), relation);
        }
        let exposed = other.exposure.classes.iter().map(|&class| renaming.class(class));
        self.absorb_exposure(exposed, other.exposure.is_total, other.exposure.is_transitive);
        for (&dispatcher, (theirs, _)) in &other.handlers {
            let [uses, writes] = [&theirs.uses, &theirs.writes].map(|it| renaming.flags(it));
            self.extend_handlers(dispatcher, &Interference { uses, writes });
        }
        self.has_given_up |= other.has_given_up;
        if other.has_unanalysed_start {
            self.note_unanalysed_start();
        }
        Ok(renaming)
    }

    /// Makes the field `own` include its counterpart `other` from another heap. `hull` and
    /// `variants` belong to `other`, translated to the numbering of this heap.
    pub(crate) fn absorb_field(
        &mut self,
        own: FieldId,
        other: &Field,
        hull: Hull,
        variants: Vec<Variant>,
    ) {
        self.absorb_invariant(own, &hull, other);
        if other.is_written {
            self.note_write(own);
        }
        if other.is_borrowing {
            self.note_borrowing(own);
        }
        variants.into_iter().for_each(|variant| self.add_variant(own, variant));
    }

    /// Adds the exposure of another heap: its exposed `classes`, all objects if `is_total`, and
    /// whatever exposed objects point to if `is_transitive`.
    pub(crate) fn absorb_exposure(
        &mut self,
        classes: impl Iterator<Item = Class>,
        is_total: bool,
        is_transitive: bool,
    ) {
        if is_total {
            self.expose_all();
        }
        classes.for_each(|class| self.expose_class(class));
        if is_transitive {
            self.expose_transitively();
        }
    }

    /// Copies the cached results of `other` about the initial contents of static objects, which
    /// only saves time.
    pub fn absorb_caches(&mut self, other: &Self, renaming: &mut Renaming) {
        for (&place, &values) in &other.fixed_values {
            if !self.fixed_values.contains_key(&place) {
                let hull = renaming.hull(values.hull, &mut self.sets, &other.sets);
                self.fixed_values.insert(place, Values { hull, ..values });
            }
        }
        self.fixed_offsets.extend(&other.fixed_offsets);
        self.fixed_lengths.extend(&other.fixed_lengths);
    }

    /// Registers the `analyses` adopted from the absorbed heap `other` as readers of the unknowns
    /// that they have read in `other`.
    pub fn adopt_readers(&mut self, other: &Self, renaming: &Renaming, analyses: &AdoptedAnalyses) {
        let adopt = |own: &mut Readers, theirs: &Readers| analyses.add_readers(own, theirs);
        for (theirs, own) in other.fields.iter().zip(&renaming.fields) {
            let own = &mut self.fields[own.index()];
            adopt(&mut own.readers, &theirs.readers);
            adopt(&mut own.overlap_readers, &theirs.overlap_readers);
            adopt(&mut own.ownership_readers, &theirs.ownership_readers);
        }
        for (theirs, own) in other.classes.iter().zip(&renaming.classes) {
            let own = &mut self.classes[own.index()];
            adopt(&mut own.readers, &theirs.readers);
            adopt(&mut own.field_readers, &theirs.field_readers);
            adopt(&mut own.extent_readers, &theirs.extent_readers);
            adopt(&mut own.holder_readers, &theirs.holder_readers);
        }
        for (&dispatcher, (_, theirs)) in &other.handlers {
            adopt(&mut self.handlers.entry(dispatcher).or_default().1, theirs);
        }
        for (&kind, (_, theirs)) in &other.footprints {
            adopt(&mut self.footprints.entry(kind).or_default().1, theirs);
        }
        adopt(&mut self.exposure.readers, &other.exposure.readers);
        adopt(&mut self.divisions.readers, &other.divisions.readers);
    }
}
