// SPDX-License-Identifier: Apache-2.0
//! The unknowns of a fixpoint as plain data, from which a pass over an edited program resumes.
//!
//! The unknowns are restored as they were, each with its readers. Only edited code has created the objects
//! of a class that has no counterpart, so such a class is left out. What the new text adds, such as other
//! first values of a field, is then ordinary growth, which makes the readers stale.

use cfa::{EdgeId, FuncId};
use cfa_analysis::outline::Correspondence;
use cpa_core::domain::{Readers, Schedule, Unit};
use mem_values::{Changes, Class, FieldId, FlagVector, Place, Relation, TargetSet, TargetSets};
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use crate::classes::{ClassData, Kind, Site};
use crate::divisions::Division;
use crate::exposure::Exposure;
use crate::heap::{Field, Heap};
use crate::threads::Interference;
use crate::{Reach, RelationId, UnitFlags, WildAccess};

/// The [`UnitFlags`] of a unit whose analysis has ended.
#[derive(Serialize, Deserialize)]
struct SavedFlags {
    entry: FlagVector,
    read: FlagVector,
    used: FlagVector,
    calls: Vec<(Unit, Changes)>,
}

/// A snapshot of the unknowns of a [`Heap`] and of their readers, for a later run.
#[derive(Serialize, Deserialize)]
pub struct SavedHeap {
    classes: Vec<ClassData>,
    /// For each class, the class that has its objects.
    representatives: Vec<Class>,
    fields: Vec<Field>,
    known: Vec<(Place, FieldId)>,
    relations: Vec<Relation>,
    /// The classes whose division has been abandoned.
    abandoned: Vec<Class>,
    exposure: Exposure,
    wild_accesses: Vec<((Reach, WildAccess), Readers)>,
    handlers: Vec<(FuncId, (Interference, Readers))>,
    units: Vec<SavedFlags>,
    /// The sets of targets that the saved fields and states refer to.
    sets: TargetSets,
}

/// The sets of targets that `field` refers to.
fn sets_of(field: &mut Field) -> impl Iterator<Item = &mut TargetSet> {
    let of_variants = field.variants.iter_mut().map(|variant| &mut variant.classes);
    of_variants.chain([&mut field.hull.targets, &mut field.hull.fragments])
}

impl Heap {
    /// Whether a [`SavedHeap`] has all unknowns that the units have relied on. It lacks those of threads,
    /// pools and arenas.
    pub fn is_saved_completely(&self) -> bool {
        !self.threads.are_analysed
            && !self.has_unanalysed_start
            && self.divisions.of.values().all(|division| matches!(division, Division::Abandoned))
    }

    /// Applies `restate` to the readers of each unknown that is saved.
    fn restate_readers(&mut self, restate: impl Fn(&Schedule, &mut Readers)) {
        let all = itertools::chain!(
            self.classes.iter_mut().flat_map(ClassData::readers_mut),
            self.fields.iter_mut().flat_map(Field::readers_mut),
            self.footprints.values_mut().map(|(_, readers)| readers),
            self.handlers.values_mut().map(|(_, readers)| readers),
            [&mut self.exposure.readers],
        );
        all.for_each(|readers| restate(&self.schedule, readers));
    }
}

impl SavedHeap {
    /// Takes a snapshot of the unknowns of `heap`.
    pub fn of(heap: &Heap) -> Self {
        let mut heap = heap.clone();
        heap.restate_readers(|schedule, readers| schedule.save(readers));
        let mut sets = TargetSets::default();
        for set in heap.fields.iter_mut().flat_map(sets_of) {
            *set = sets.copy(heap.sets.get(*set), Some);
        }
        heap.divisions.of.retain(|_, division| matches!(division, Division::Abandoned));
        let classes = (0..heap.classes.len() as u32).map(Class);
        let saved_flags = |UnitFlags { entry, read, used, calls, .. }| SavedFlags {
            entry,
            read,
            used,
            calls: Vec::from_iter(calls),
        };
        Self {
            representatives: classes.map(|class| heap.sets.representative(class)).collect(),
            classes: heap.classes,
            fields: heap.fields,
            known: Vec::from_iter(heap.known),
            relations: heap.relations,
            abandoned: heap.divisions.of.into_keys().collect(),
            exposure: heap.exposure,
            wild_accesses: heap
                .footprints
                .into_iter()
                .map(|(access, (_, readers))| (access, readers))
                .collect(),
            handlers: Vec::from_iter(heap.handlers),
            units: heap.flags.into_iter().map(saved_flags).collect(),
            sets,
        }
    }

    /// Saves the target set `set` of `heap`, and returns its number in the saved heap.
    pub fn add_set(&mut self, heap: &Heap, set: TargetSet) -> TargetSet {
        self.sets.copy(heap.sets.get(set), Some)
    }
}

/// Translates a [`SavedHeap`] into the heap of an edited program. The units must be restored first,
/// in their order, then [the unknowns](Self::restore_unknowns), and only then the states.
pub struct Restoration<'a> {
    saved: &'a SavedHeap,
    /// The correspondence between the earlier program and the edited one.
    pub edit: &'a Correspondence,
    /// For each saved unit restored so far, its counterpart in the edited program, if any.
    pub units: &'a [Option<Unit>],
    classes: Vec<Option<Class>>,
    fields: Vec<Option<FieldId>>,
}

impl<'a> Restoration<'a> {
    /// Starts the restoration of `saved` for the program after `edit`, given the `units` so far.
    pub fn new(saved: &'a SavedHeap, edit: &'a Correspondence, units: &'a [Option<Unit>]) -> Self {
        Self { saved, edit, units, classes: Vec::new(), fields: Vec::new() }
    }

    /// The counterpart of the saved `class` in `heap`, added if necessary. The unit that allocates
    /// the class must be among the [`units`](Self::units). The parts of pools and arenas have no
    /// counterpart.
    pub fn add_class(&self, heap: &mut Heap, class: Class) -> Option<Class> {
        let data = &self.saved.classes[class.index()];
        if class < Class::FIRST_DECLARED {
            return Some(class);
        }
        if data.kind == Kind::Block || !data.wholes.is_empty() {
            return None;
        }
        let Some(site) = &data.site else {
            let object = cfa::ObjectId::new(class.index() - Class::FIRST_DECLARED.index());
            let own = Class::declared(self.edit.object(object)?);
            return (heap.class(own).is_fixed == data.is_fixed).then_some(own);
        };
        let calls = site.calls.iter().map(|&call| self.edit.edge(call)).collect::<Option<_>>()?;
        let (edge, unit) = (self.edit.edge(site.edge)?, self.units[site.unit.index()]?);
        Some(heap.class_of_site(Site { edge, unit, calls, how: site.how }))
    }

    /// The counterpart of a class, once the unknowns are restored.
    pub fn class(&self, class: Class) -> Option<Class> {
        self.classes[class.index()]
    }

    /// The counterpart of a saved field in the edited program, once the unknowns are restored.
    pub fn field(&self, field: FieldId) -> Option<FieldId> {
        self.fields[field.index()]
    }

    /// The counterpart in the edited program of a saved edge that is recorded as a cause.
    pub fn cause(&self, edge: Option<EdgeId>) -> Option<EdgeId> {
        self.edit.edge(edge?)
    }

    /// Translates the saved `offset` of a global variable in [`Class::GLOBALS`] to its offset for
    /// the edited program.
    pub fn offset_of_variable(&self, offset: i64) -> Option<i64> {
        self.edit.variable(Heap::variable_at(offset)).map(Heap::offset_of_variable)
    }

    fn place(&self, place: Place) -> Option<Place> {
        if place.class != Class::GLOBALS {
            return Some(Place { class: self.class(place.class)?, ..place });
        }
        let offset = self.offset_of_variable(place.first).filter(|_| place.is_scalar())?;
        Some(Place::scalar(Class::GLOBALS, offset, place.bytes))
    }

    /// Whether each target of a saved set has a counterpart.
    pub fn is_complete(&self, set: TargetSet) -> bool {
        self.saved.sets.get(set).iter().all(|target| self.class(target.class).is_some())
    }

    /// Translates a saved target set into `heap`, dropping the targets without a counterpart.
    pub fn set(&self, heap: &mut Heap, set: TargetSet) -> TargetSet {
        heap.sets.copy(self.saved.sets.get(set), |class| self.class(class))
    }

    /// Translates saved `flags` to the edited program, dropping the fields without a counterpart.
    pub fn flags(&self, flags: &FlagVector) -> FlagVector {
        flags.iter().filter_map(|(field, flags)| Some((self.field(field)?, flags))).collect()
    }

    /// Translates saved `changes` of flags in the same way.
    pub fn changes(&self, changes: &Changes) -> Changes {
        Changes { set: self.flags(&changes.set), cleared: self.flags(&changes.cleared) }
    }

    fn fields(&self, fields: &[FieldId]) -> Vec<FieldId> {
        fields.iter().filter_map(|&field| self.field(field)).collect()
    }

    /// Gives `heap`, in which no unit has been analysed, the saved unknowns that have a counterpart.
    pub fn restore_unknowns(&mut self, heap: &mut Heap) {
        let saved = self.saved;
        let classes = (0..saved.classes.len() as u32).map(Class);
        self.classes = classes.map(|class| self.add_class(heap, class)).collect();
        for (class, &representative) in saved.representatives.iter().enumerate() {
            if self.classes[class].is_some() && self.class(representative).is_none() {
                // Unchanged code has allocated objects of a class that is left out.
                self.classes[class] = None;
                heap.schedule.restart_all();
            }
        }
        self.restore_fields(heap);
        self.restore_classes(heap);
        self.restore_effects(heap);
        for relation in &saved.relations {
            if let [Some(lesser), Some(greater)] = relation.fields.map(|field| self.field(field)) {
                let (mut relation, id) = (*relation, heap.next_relation());
                relation.fields = [lesser, greater];
                relation
                    .fields
                    .iter()
                    .for_each(|field| heap.fields[field.index()].relations.push(id));
                heap.relations.push(relation);
            }
        }
        heap.restate_readers(|schedule, readers| schedule.restore(readers, self.units));
        self.add_new_text(heap);
    }

    fn restore_fields(&mut self, heap: &mut Heap) {
        assert!(heap.fields.is_empty(), "only the analysis of a unit adds fields");
        for (field, data) in (0..).map(FieldId).zip(&self.saved.fields) {
            let place = if data.place.bytes == 0 {
                let class = &self.saved.classes[data.place.class.index()];
                let is_status = class.status == Some(field)
                    || class.known_texts().iter().any(|text| text.status == field);
                self.class(data.place.class)
                    .filter(|_| is_status)
                    .map(|class| Place { class, ..data.place })
            } else {
                self.place(data.place)
            };
            self.fields.push(place.map(|_| FieldId(heap.fields.len() as u32)));
            let Some(place) = place else { continue };
            let mut data = data.clone();
            data.place = place;
            data.growths.clear();
            data.relations.clear();
            sets_of(&mut data).for_each(|set| *set = self.set(heap, *set));
            let stores = data.hull.numbers.iter_mut().map(|range| &mut range.store);
            for edge in stores.chain(&mut data.causes).chain([&mut data.read_at]) {
                *edge = self.cause(*edge);
            }
            heap.fields.push(data);
        }
        heap.fields.iter_mut().for_each(|data| data.overlapping = self.fields(&data.overlapping));
        let known = self.saved.known.iter();
        heap.known =
            known.filter_map(|&(place, field)| self.place(place).zip(self.field(field))).collect();
    }

    fn restore_classes(&self, heap: &mut Heap) {
        let SavedHeap { classes, representatives, abandoned, .. } = self.saved;
        for (data, &class, &representative) in
            itertools::izip!(classes, &self.classes, representatives)
        {
            let Some(class) = class else { continue };
            let mut data = data.clone();
            data.fields = self.fields(&data.fields);
            data.holders = self.fields(&data.holders);
            data.status = data.status.and_then(|status| self.field(status));
            data.tag.iter_mut().for_each(|tag| tag.place.class = class);
            for text in data.texts.iter_mut().flatten() {
                text.place.class = class;
                text.status = self.field(text.status).expect("it is restored with its class");
            }
            heap.classes[class.index()].adopt(data);
            if let Some(representative) = self.class(representative).filter(|&it| it != class) {
                heap.sets.merge_class(class, representative);
            }
        }
        for whole in abandoned.iter().filter_map(|&whole| self.class(whole)) {
            heap.divisions.of.insert(whole, Division::Abandoned);
        }
    }

    /// Restores the exposure, the wild accesses, the effects of handlers and the flags of units.
    fn restore_effects(&self, heap: &mut Heap) {
        let SavedHeap { exposure, wild_accesses, handlers, units, .. } = self.saved;
        heap.exposure = Exposure {
            is_total: heap.exposure.is_total || exposure.is_total,
            classes: exposure.classes.iter().filter_map(|&class| self.class(class)).collect(),
            ..exposure.clone()
        };
        for (access, readers) in wild_accesses {
            heap.footprints.insert(*access, (None, readers.clone()));
        }
        for (dispatcher, (effects, readers)) in handlers {
            let Some(dispatcher) = self.edit.function(*dispatcher) else { continue };
            let effects = Interference {
                uses: self.flags(&effects.uses),
                writes: self.flags(&effects.writes),
            };
            heap.handlers.insert(dispatcher, (effects, readers.clone()));
        }
        for (unit, SavedFlags { entry, read, used, calls }) in self.units.iter().zip(units) {
            let Some(unit) = unit else { continue };
            let call = |(callee, changes): &(Unit, Changes)| {
                Some((self.units[callee.index()]?, self.changes(changes)))
            };
            heap.flags[unit.index()] = UnitFlags {
                entry: self.flags(entry),
                read: self.flags(read),
                used: self.flags(used),
                calls: calls.iter().filter_map(call).collect(),
                ..UnitFlags::default()
            };
        }
    }

    /// Extends the restored unknowns by the declarations and the initialisers of the edited program.
    fn add_new_text(&self, heap: &mut Heap) {
        (0..heap.fields.len() as u32).for_each(|field| heap.initialise(FieldId(field)));
        (0..heap.relations.len() as u32).for_each(|id| heap.initialise_relation(RelationId(id)));
        let restored = FxHashSet::from_iter(self.classes.iter().flatten());
        for class in (0..heap.classes.len() as u32).map(Class) {
            heap.initialise_texts(class);
            if !restored.contains(&class) {
                heap.outdate_footprints(class);
            } else if heap.exposure.is_transitive && heap.class(class).is_exposed {
                heap.expose_targets_of(class);
            }
        }
    }
}
