// SPDX-License-Identifier: Apache-2.0
//! Templates for relations between two fields (Sankaranarayanan, Sipma and Manna, 2005), and their bounds.
//!
//! `8 * capacity <= room(items)` is [`Compared::Capacity`] with elements of 8 bytes and an excess of at most 0.

use cfa::IntTy;
use mem_numbers::{Form, Numbers};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::flags::{FieldId, Flags};
use crate::hull::Values;

/// The greatest bound of a relation. A relation whose bound grows beyond this is given up.
pub const MAX_EXCESS: i128 = 1 << 12;
/// The number of growths after which the bound of a relation is widened to 0. If it grows further,
/// the bound is given up.
const MAX_GROWTHS: u32 = 4;

/// The shape of a relation between two fields: their types, and whether they are two numbers, a
/// count and a buffer, or two pointers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Template {
    /// The types of the lesser field and of the greater one.
    pub types: [IntTy; 2],
    /// What the two related fields hold.
    pub kind: Compared,
}

/// What the two fields of a relation hold.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Compared {
    /// Two numbers.
    Numbers,
    /// A number of elements of this size in bytes, and a pointer that has room for them.
    Capacity(i128),
    /// Two pointers into one object.
    Cursors,
}

impl Template {
    /// The element size in bytes for a capacity relation, and `None` for other relations.
    pub fn element(self) -> Option<i128> {
        match self.kind {
            Compared::Capacity(element) => Some(element),
            Compared::Numbers | Compared::Cursors => None,
        }
    }

    /// The form `lesser - greater`, where a capacity relation first scales `lesser` by the element
    /// size. `None` if the result is not a short linear form.
    pub fn excess(self, lesser: &Form, greater: &Form) -> Option<Form> {
        lesser.times(self.element().unwrap_or(1))?.minus(greater)
    }

    /// Whether the field on `side` of the relation (0 for the lesser, 1 for the greater) is a
    /// pointer.
    pub fn is_pointer(self, side: usize) -> bool {
        match self.kind {
            Compared::Numbers => false,
            Compared::Capacity(_) => side == 1,
            Compared::Cursors => true,
        }
    }
}

/// The number that one field of an object contributes to a relation: an integer's value or a
/// pointer's room.
#[derive(Clone, Copy)]
pub struct Quantity {
    /// The value of a number or, for a pointer, the bytes up to the end of its object. `None` if
    /// the field provides neither.
    pub form: Option<Form>,
    /// Whether the field holds a pointer that may be null.
    pub may_be_null: bool,
    /// Whether the field holds a number that may be positive.
    pub may_be_positive: bool,
}

impl Quantity {
    /// The worst-case quantity of a field that holds `values` on `side` of a relation (0 for the
    /// lesser, 1 for the greater).
    pub fn of(template: Template, side: usize, values: &Values) -> Self {
        let (has_value, has_zero) =
            (values.flags.contains(Flags::VALUE), values.flags.contains(Flags::ZERO));
        if side == 1 && template.element().is_some() {
            let has_object = has_value && !values.hull.targets.is_empty();
            let form = has_object.then_some(Form::constant(values.hull.room));
            return Self { form, may_be_null: has_zero, may_be_positive: false };
        }
        let numbers = values.hull.numbers.filter(|_| has_value);
        let numbers = numbers.map(|range| range.wrapped(template.types[side]).interval);
        let all = numbers.into_iter().chain(has_zero.then_some(Interval::constant(0)));
        let extreme = all.reduce(Interval::join).map(|all| [all.high, all.low][side]);
        let may_be_positive = numbers.is_some_and(|numbers| numbers.high > 0);
        Self { form: extreme.map(Form::constant), may_be_null: false, may_be_positive }
    }
}

/// An upper bound of a quantity in all objects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Bound {
    /// No object to which the bound applies has been seen so far. This is the strongest bound.
    Vacuous,
    /// The quantity never exceeds this bound.
    AtMost(i128),
    /// The quantity has no known bound.
    Unbounded,
}

/// The upper bounds that make up a relation between two fields, such as the 0 in
/// `length - capacity <= 0`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Bounds {
    /// By how much the lesser field may exceed the greater one. For a capacity, by how much the
    /// counted elements may exceed the bytes left at the pointer.
    pub excess: Bound,
    /// A bound of the numeric field in objects whose pointer field is null. For two pointer fields,
    /// the bound is vacuous if they are only ever null together.
    pub if_null: Bound,
    /// For two numbers, the excess in the objects whose greater field is positive. The index of a ring
    /// is less than its size, except while both are still 0.
    pub if_positive: Bound,
}

impl Bound {
    /// The bound `AtMost(most)`, or `Unbounded` if `most` exceeds [`MAX_EXCESS`].
    pub fn at_most(most: i128) -> Self {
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
    /// The bounds that hold while no object exists.
    pub const VACUOUS: Self =
        Self { excess: Bound::Vacuous, if_null: Bound::Vacuous, if_positive: Bound::Vacuous };

    /// The bounds for one object whose fields have the quantities `lesser` and `greater`. `numbers`
    /// constrains the symbols of the quantities.
    pub fn between(
        numbers: &Numbers,
        template: Template,
        [lesser, greater]: [Quantity; 2],
    ) -> Self {
        let Some(number) = lesser.form else { return Self::VACUOUS };
        let upper = |form: Option<Form>| match form {
            Some(form) => Bound::at_most(numbers.greatest(&form)),
            None => Bound::Unbounded,
        };
        let excess = greater.form.map_or(Bound::Vacuous, |it| upper(template.excess(&number, &it)));
        Self {
            excess,
            if_positive: if greater.may_be_positive {
                excess.min(upper(Some(number.shifted(-1))))
            } else {
                Bound::Vacuous
            },
            if_null: if greater.may_be_null { upper(Some(number)) } else { Bound::Vacuous },
        }
    }

    /// The bounds for an object whose two fields may hold any of the values `lesser` and `greater`.
    pub fn of_values(template: Template, lesser: &Values, greater: &Values) -> Self {
        if template.kind == Compared::Cursors {
            return Self::of_cursors([lesser, greater]);
        }
        let quantities = [Quantity::of(template, 0, lesser), Quantity::of(template, 1, greater)];
        Self::between(&Numbers::default(), template, quantities)
    }

    /// The bounds for two pointer fields that may hold any of the given `values`.
    pub fn of_cursors(values: [&Values; 2]) -> Self {
        let may_be_null = values.map(|values| values.flags.contains(Flags::ZERO));
        let may_point = values.map(|values| values.flags.contains(Flags::VALUE));
        let unbounded_if =
            |is_possible| if is_possible { Bound::Unbounded } else { Bound::Vacuous };
        Self {
            excess: unbounded_if(may_point[0] && may_point[1]),
            if_null: unbounded_if(may_be_null[0] && may_point[1] || may_be_null[1] && may_point[0]),
            ..Self::VACUOUS
        }
    }

    /// The bounds that hold for the objects of `self` as well as the objects of `other`.
    pub fn join(self, other: Self) -> Self {
        Self {
            excess: self.excess.max(other.excess),
            if_null: self.if_null.max(other.if_null),
            if_positive: self.if_positive.max(other.if_positive),
        }
    }
}

/// A relation between two scalar fields, of one class or of two declared objects.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Relation {
    /// The lesser field and the greater field.
    pub fields: [FieldId; 2],
    /// What the relation compares.
    pub template: Template,
    /// The bounds that hold for the two fields in all objects seen so far.
    pub bounds: Bounds,
    growths: u32,
}

impl Relation {
    /// A new relation with vacuous bounds, which later writes to the fields weaken.
    pub fn new(fields: [FieldId; 2], template: Template) -> Self {
        Self { fields, template, bounds: Bounds::VACUOUS, growths: 0 }
    }

    /// Widens the bounds to include `new`, the bounds of one object. Returns whether the bounds
    /// have grown.
    pub fn weaken(&mut self, new: Bounds) -> bool {
        let (old, mut grown) = (self.bounds, self.bounds.join(new));
        if grown == old {
            return false;
        }
        self.growths += 1;
        if self.growths > MAX_GROWTHS {
            for (old, grown) in [
                (old.excess, &mut grown.excess),
                (old.if_null, &mut grown.if_null),
                (old.if_positive, &mut grown.if_positive),
            ] {
                if old != *grown && old != Bound::Vacuous {
                    *grown = grown.widened();
                }
            }
        }
        self.bounds = grown;
        true
    }

    /// Whether the relation no longer constrains its fields.
    pub fn is_given_up(&self) -> bool {
        self.bounds.excess == Bound::Unbounded
    }

    /// The side of `field` in the relation: 0 for the lesser field, 1 for the greater.
    pub fn side_of(&self, field: FieldId) -> usize {
        usize::from(self.fields[1] == field)
    }
}
