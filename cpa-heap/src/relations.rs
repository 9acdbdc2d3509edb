// SPDX-License-Identifier: Apache-2.0
//! Object invariants between two fields: `8 * capacity <= room(items)` and `length <= capacity`.
//!
//! Each is a template (Sankaranarayanan, Sipma and Manna, 2005) whose bound is an unknown of the fixpoint.
//! It holds for each object in which both fields are initialised and neither has a dirty cell. This module
//! has the unknowns; `unpacking` guesses, assumes and checks them.

use cfa::IntTy;
use cpa_heap_values::flags::FieldId;
use cpa_heap_values::targets::Place;
use itertools::Itertools;

use crate::heap::Heap;

/// A relation says nothing once its bound is greater.
pub(crate) const MAX_EXCESS: i128 = 1 << 12;
/// After so many growths a bound goes to 0, and then it is given up.
const MAX_GROWTHS: u32 = 4;
/// The most relations of one field, with those that have been given up.
const MAX_PER_FIELD: usize = 8;

/// The number of a relation. Later ones are greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub(crate) struct RelationId(pub(crate) u32);

/// What a relation compares.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Template {
    /// The types of the lesser field and of the greater one.
    pub(crate) types: [IntTy; 2],
    pub(crate) kind: Compared,
}

/// What the two fields of a relation hold.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Compared {
    Numbers,
    /// A number of elements of this size in bytes, and a pointer that has room for them.
    Capacity(i128),
    /// Two pointers into one object.
    Cursors,
}

impl Template {
    /// The size of the elements, if the lesser field counts some.
    pub(crate) fn element(self) -> Option<i128> {
        match self.kind {
            Compared::Capacity(element) => Some(element),
            Compared::Numbers | Compared::Cursors => None,
        }
    }

    /// Whether the field on a side, of which 0 is the lesser one, is a pointer.
    pub(crate) fn is_pointer(self, side: usize) -> bool {
        match self.kind {
            Compared::Numbers => false,
            Compared::Capacity(_) => side == 1,
            Compared::Cursors => true,
        }
    }
}

/// An upper bound of a quantity in all objects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Bound {
    /// No object has the quantity so far.
    Vacuous,
    AtMost(i128),
    Unbounded,
}

/// What is known about two fields.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Bounds {
    /// By how much the lesser field exceeds the greater one, or its elements the room of the pointer.
    pub(crate) excess: Bound,
    /// The number, if the pointer is null. For two pointers it is vacuous if they are only null together.
    pub(crate) if_null: Bound,
}

impl Bound {
    pub(crate) fn at_most(most: i128) -> Self {
        if most > MAX_EXCESS { Self::Unbounded } else { Self::AtMost(most) }
    }

    fn widened(self) -> Self {
        match self {
            Self::Vacuous => self,
            Self::AtMost(..=0) => Self::AtMost(0),
            _ => Self::Unbounded,
        }
    }
}

impl Bounds {
    pub(crate) const VACUOUS: Self = Self { excess: Bound::Vacuous, if_null: Bound::Vacuous };

    pub(crate) fn join(self, other: Self) -> Self {
        Self { excess: self.excess.max(other.excess), if_null: self.if_null.max(other.if_null) }
    }
}

/// A relation between two scalar fields, of one class or of two declared objects.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Relation {
    /// The lesser and the greater one.
    pub(crate) fields: [FieldId; 2],
    pub(crate) template: Template,
    pub(crate) bounds: Bounds,
    growths: u32,
}

impl Relation {
    pub(crate) fn is_given_up(&self) -> bool {
        self.bounds.excess == Bound::Unbounded
    }

    /// The position of one of its fields.
    pub(crate) fn side_of(&self, field: FieldId) -> usize {
        usize::from(self.fields[1] == field)
    }
}

impl Heap {
    pub(crate) fn relation(&self, id: RelationId) -> Relation {
        self.relations[id.0 as usize]
    }

    pub(crate) fn next_relation(&self) -> RelationId {
        RelationId(self.relations.len() as u32)
    }

    /// Whether a field has a relation. The current unit runs again if it gets one.
    pub(crate) fn has_relations(&mut self, field: FieldId) -> bool {
        self.hull(field);
        !self.field(field).relations.is_empty()
    }

    /// The relations of a field that have not been given up.
    pub(crate) fn relations_of(&self, field: FieldId) -> smallvec::SmallVec<[RelationId; 4]> {
        let all = self.field(field).relations.iter().copied();
        all.filter(|&id| !self.relation(id).is_given_up()).collect()
    }

    /// Adds a relation unless it is known. All units that write its fields must then run again.
    pub(crate) fn propose(&mut self, fields: [FieldId; 2], template: Template) {
        let is_same = |&id: &RelationId| {
            let known = self.relation(id);
            known.fields == fields && known.template.kind == template.kind
        };
        let known = fields.map(|field| &self.field(field).relations);
        if known.iter().any(|known| known.len() >= MAX_PER_FIELD) || known[0].iter().any(is_same) {
            return;
        }
        let id = self.next_relation();
        self.relations.push(Relation { fields, template, bounds: Bounds::VACUOUS, growths: 0 });
        for field in fields {
            self.fields[field.index()].relations.push(id);
            let class = self.field(field).place.class;
            self.classes[class.index()].has_relations = true;
            self.wake_writers(field);
            self.wake_readers(field);
        }
        if let [Some(lesser), Some(greater)] = fields.map(|field| self.first_values(field)) {
            self.weaken(id, template.bounds_of(&lesser, &greater));
        }
    }

    /// Proposes the relations within one object that any of some scalar places has for all of them. The
    /// same code accesses them, and can keep a relation only if it may assume it.
    pub(crate) fn share_relations(&mut self, places: &[Place]) {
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

    /// Makes the bounds of a relation include those of an object.
    pub(crate) fn weaken(&mut self, id: RelationId, new: Bounds) {
        let relation = &mut self.relations[id.0 as usize];
        let (old, mut grown) = (relation.bounds, relation.bounds.join(new));
        if grown == old {
            return;
        }
        relation.growths += 1;
        if relation.growths > MAX_GROWTHS {
            for (old, grown) in [(old.excess, &mut grown.excess), (old.if_null, &mut grown.if_null)]
            {
                if old != *grown && old != Bound::Vacuous {
                    *grown = grown.widened();
                }
            }
        }
        relation.bounds = grown;
        for field in relation.fields {
            self.wake_readers(field);
        }
    }
}
