// SPDX-License-Identifier: Apache-2.0
//! The unknowns of a fixpoint as plain data, from which a pass over an edited program can start.
//!
//! Any start is sound, since each unit that is called is analysed again, and extends the unknowns as it
//! needs. So whatever has no counterpart in the edited program is simply left out. What follows from the
//! text of the program, such as the kind of a class or the first values of a field, is computed anew.

use cfa::EdgeId;
use cfa_analysis::outline::Correspondence;
use cpa_core::domain::Unit;
use mem_values::flags::{FieldId, FlagVector};
use mem_values::hull::Hull;
use mem_values::tags::Variant;
use mem_values::targets::{Class, Place, Target, TargetSet, TargetSets};
use mem_values::templates::Relation;
use serde::{Deserialize, Serialize};

use crate::classes::{ClassData, Kind, Site};
use crate::divisions::Division;
use crate::heap::{Field, Heap};

/// A snapshot of the unknowns of a [`Heap`] for reuse in a later run, without the record of which
/// units have read them.
#[derive(Clone, Serialize, Deserialize)]
pub struct SavedHeap {
    classes: Vec<ClassData>,
    fields: Vec<Field>,
    relations: Vec<Relation>,
    /// The classes whose division has been abandoned.
    abandoned: Vec<Class>,
    is_exposure_total: bool,
    is_exposure_transitive: bool,
    /// The sets of targets that the saved fields and states refer to.
    sets: TargetSets,
}

impl SavedHeap {
    /// Takes a snapshot of the unknowns of `heap`.
    pub fn of(heap: &Heap) -> Self {
        let divisions = heap.divisions.of.iter();
        let abandoned = divisions.filter(|(_, division)| matches!(division, Division::Abandoned));
        let mut saved = Self {
            classes: heap.classes.iter().map(ClassData::without_readers).collect(),
            fields: Vec::new(),
            relations: heap.relations.clone(),
            abandoned: abandoned.map(|(&class, _)| class).collect(),
            is_exposure_total: heap.exposure.is_total,
            is_exposure_transitive: heap.exposure.is_transitive,
            sets: TargetSets::default(),
        };
        for mut field in heap.fields.iter().map(Field::without_readers) {
            let of_variants = field.variants.iter_mut().map(|variant| &mut variant.classes);
            for set in of_variants.chain([&mut field.hull.targets, &mut field.hull.fragments]) {
                *set = saved.add_set(heap, *set);
            }
            saved.fields.push(field);
        }
        saved
    }

    /// Saves the target set `set` of `heap`, and returns its number in the saved heap.
    pub fn add_set(&mut self, heap: &Heap, set: TargetSet) -> TargetSet {
        self.sets.copy(heap.sets.get(set), |class| class)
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
        let restored =
            |target: &Target| Some(Target { class: self.class(target.class)?, ..*target });
        heap.sets.of(self.saved.sets.get(set).iter().filter_map(restored).collect())
    }

    /// Translates saved `flags` to the edited program, dropping the fields without a counterpart.
    pub fn flags(&self, flags: &FlagVector) -> FlagVector {
        flags.iter().filter_map(|(field, flags)| Some((self.field(field)?, flags))).collect()
    }

    /// Makes the unknowns of a heap include the saved ones, as far as those have a counterpart.
    pub fn restore_unknowns(&mut self, heap: &mut Heap) {
        let saved = self.saved;
        let classes = (0..saved.classes.len() as u32).map(Class);
        self.classes = classes.map(|class| self.add_class(heap, class)).collect();
        for (data, &class) in saved.classes.iter().zip(&self.classes) {
            let Some(class) = class else { continue };
            heap.absorb_class(class, data);
            if let Some(tag) = data.tag {
                heap.propose_tag(Place { class, ..tag.place });
                heap.note_unchecked(class, tag.unchecked);
            }
        }
        let fields = (0..saved.fields.len() as u32).map(FieldId);
        self.fields = fields.map(|field| self.restore_field(heap, field)).collect();
        for relation in &saved.relations {
            if let [Some(lesser), Some(greater)] = relation.fields.map(|field| self.field(field)) {
                heap.absorb_relation([lesser, greater], relation);
            }
        }
        for whole in saved.abandoned.iter().filter_map(|&whole| self.class(whole)) {
            heap.divisions.of.insert(whole, Division::Abandoned);
        }
        let exposed = saved.classes.iter().zip(&self.classes).filter(|(data, _)| data.is_exposed);
        let exposed = exposed.filter_map(|(_, &class)| class);
        heap.absorb_exposure(exposed, saved.is_exposure_total, saved.is_exposure_transitive);
    }

    fn restore_field(&self, heap: &mut Heap, field: FieldId) -> Option<FieldId> {
        let mut data = self.saved.fields[field.index()].clone();
        let own = if data.place.bytes == 0 {
            let is_status = self.saved.classes[data.place.class.index()].status == Some(field);
            heap.status(self.class(data.place.class).filter(|_| is_status)?)
        } else {
            let (first_place, place) = (self.place(data.first_place)?, self.place(data.place)?);
            let own = heap.add_field(first_place);
            heap.extend_place(own, place);
            own
        };
        let Hull { numbers, targets, fragments, .. } = &mut data.hull;
        (*targets, *fragments) = (self.set(heap, *targets), self.set(heap, *fragments));
        numbers.iter_mut().for_each(|range| range.store = self.cause(range.store));
        data.causes = data.causes.map(|cause| self.cause(cause));
        for Variant { classes, .. } in &mut data.variants {
            *classes = self.set(heap, *classes);
        }
        heap.absorb_field(own, &data, data.hull, data.variants.clone());
        Some(own)
    }
}

impl Heap {
    /// Makes the field `own` include its counterpart `other` from another heap. `hull` and
    /// `variants` belong to `other`, translated to the numbering of this heap.
    fn absorb_field(&mut self, own: FieldId, other: &Field, hull: Hull, variants: Vec<Variant>) {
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
    fn absorb_exposure(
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
}
