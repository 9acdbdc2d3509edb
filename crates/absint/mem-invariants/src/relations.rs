// SPDX-License-Identifier: Apache-2.0
//! Object invariants between two fields: `8 * capacity <= room(items)` and `length <= capacity`.
//!
//! Each is a [`Template`] whose bound is an unknown of the fixpoint.
//! It holds for each object in which both fields are initialised and neither has a dirty cell. This module
//! has the unknowns; `cpa-memory` guesses, assumes and checks them.

use itertools::Itertools;
use mem_values::{Bounds, FieldId, Place, Relation, Template};

use crate::heap::Heap;

/// The maximum number of relations of one field, counting relations that have been given up.
const MAX_PER_FIELD: usize = 8;

/// The index of a relation between fields. Relations that are proposed later have greater indices.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub struct RelationId(pub u32);

impl Heap {
    /// A relation with its bounds so far.
    pub fn relation(&self, id: RelationId) -> Relation {
        self.relations[id.0 as usize]
    }

    /// The number that the next relation will get.
    pub fn next_relation(&self) -> RelationId {
        RelationId(self.relations.len() as u32)
    }

    /// Whether `field` has a relation. The current unit is analysed again if the field gets a
    /// relation later.
    pub fn has_relations(&mut self, field: FieldId) -> bool {
        self.hull(field);
        !self.field(field).relations.is_empty()
    }

    /// The relations of a field that have not been given up.
    pub fn relations_of(&self, field: FieldId) -> smallvec::SmallVec<RelationId, 4> {
        let all = self.field(field).relations.iter().copied();
        all.filter(|&id| !self.relation(id).is_given_up()).collect()
    }

    /// Adds a candidate relation between `fields`, unless they have one of this kind or a field has
    /// reached `MAX_PER_FIELD`. All units that write the fields must then be analysed again.
    pub fn propose(&mut self, fields: [FieldId; 2], template: Template) {
        let is_same = |&id: &RelationId| {
            let known = self.relation(id);
            known.fields == fields && known.template.kind == template.kind
        };
        let known = fields.map(|field| &self.field(field).relations);
        if known.iter().any(|known| known.len() >= MAX_PER_FIELD) || known[0].iter().any(is_same) {
            return;
        }

        let id = self.next_relation();
        self.relations.push(Relation::new(fields, template));
        for field in fields {
            self.fields[field.index()].relations.push(id);
            let class = self.field(field).place.class;
            self.classes[class.index()].has_relations = true;
            self.wake_writers(field);
            self.wake_readers(field);
        }
        self.initialise_relation(id);
    }

    /// Weakens a relation so that it holds at the start of the program.
    pub(crate) fn initialise_relation(&mut self, id: RelationId) {
        let Relation { fields, template, .. } = self.relation(id);
        if let [Some(lesser), Some(greater)] = fields.map(|field| self.first_values(field)) {
            self.weaken(id, Bounds::of_values(template, &lesser, &greater));
        }
    }

    /// If one of the scalar `places` has a relation within its object, proposes the relation for
    /// all the places. The same code accesses all of them, and can preserve a relation only if it
    /// may assume the relation.
    pub fn share_relations(&mut self, places: &[Place]) {
        for (&model, &place) in places.iter().cartesian_product(places).filter(|(a, b)| a != b) {
            for id in self.known_field(model).map(|it| self.relations_of(it)).unwrap_or_default() {
                let Relation { fields, template, .. } = self.relation(id);
                let old = fields.map(|field| self.field(field).place);
                let moved = |old: Place| old.first + place.first - model.first;
                if old[0].class == old[1].class
                    && old.iter().all(|&old| moved(old) >= 0)
                    && !self.class(place.class).is_fixed
                {
                    let new = old.map(|old| Place::scalar(place.class, moved(old), old.bytes));
                    let fields = new.map(|new| self.field_at(new));
                    self.propose(fields, template);
                }
            }
        }
    }

    /// Weakens the bounds of a relation to include `new`, the bounds that hold in one object.
    pub fn weaken(&mut self, id: RelationId, new: Bounds) {
        let relation = &mut self.relations[id.0 as usize];
        if !relation.weaken(new) {
            return;
        }
        for field in relation.fields {
            self.wake_readers(field);
        }
    }
}
