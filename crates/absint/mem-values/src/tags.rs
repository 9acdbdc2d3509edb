// SPDX-License-Identifier: Apache-2.0
//! The tag of a union, and the variants of its members (Jhala, Majumdar and Xu, *State of the Union*, 2007).

use cfa::IntTy;
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::flags::Flags;
use crate::hull::Values;
use crate::targets::{Place, TargetSet};

/// The tag of the objects of a class, or of each element if they are arrays.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Tag {
    /// Where the tag is stored.
    pub place: Place,
    /// The values that the tag may have received without an update of the members' variants. The
    /// variants say nothing for these values.
    pub unchecked: Option<Interval>,
}

/// What a field may hold if its tag has one of some values.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Variant {
    /// The values of the tag.
    pub tags: Interval,
    /// The flags that the field may have.
    pub flags: Flags,
    /// The classes that the field may point to, each with the offset 0.
    pub classes: TargetSet,
    /// Whether the field may hold a number.
    pub has_numbers: bool,
    /// Whether the field may hold some bytes of a pointer.
    pub has_fragments: bool,
}

impl Tag {
    /// The type with which the tag is read.
    pub fn ty(self) -> IntTy {
        IntTy { bits: 8 * self.place.bytes as u32, signed: true }
    }

    /// The distance in bytes from each element of `member` to its tag. `None` if the distance
    /// varies or `member` overlaps the tag.
    pub fn distance(self, member: Place) -> Option<i64> {
        let size = self.place.stride;
        if member.bytes == 0 || member.run > 1 || member.overlaps(self.place) {
            None
        } else if size == 0 {
            member.is_scalar().then_some(self.place.first - member.first)
        } else {
            let offset = member.first % size;
            (member.stride % size == 0 && offset + member.bytes <= size)
                .then_some(self.place.first - offset)
        }
    }

    /// Whether each element of a place is a tag.
    pub fn includes(self, place: Place) -> bool {
        (place.bytes, place.run) == (self.place.bytes, 1)
            && self.place.starts().includes(place.starts())
    }

    /// The numeric range of the tag if it holds one of `values`; `None` if `values` allows no
    /// number.
    pub fn range_of(self, values: &Values) -> Option<Interval> {
        if values.flags.intersects(Flags::WILD | Flags::UNDEFINED)
            || !values.hull.targets.is_empty()
        {
            return Some(Interval::TOP);
        }
        let numbers = values.hull.numbers.map(|range| range.wrapped(self.ty()).interval);
        let zero = values.flags.contains(Flags::ZERO).then_some(Interval::constant(0));
        numbers.into_iter().chain(zero).reduce(Interval::join)
    }
}
