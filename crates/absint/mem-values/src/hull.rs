// SPDX-License-Identifier: Apache-2.0
//! Sets of values without symbols, which describe all instances of a field at once.

use cfa::IntTy;
use mem_numbers::{HUGE, Range};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::flags::Flags;
use crate::targets::{TargetSet, TargetSets};

/// The values of a field other than zero and those that [`Flags`] describe.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub struct Hull {
    /// The integers that the field may hold; `None` if there are none.
    pub numbers: Option<Range>,
    /// Whether one of the `numbers` may be an address. Otherwise they are invalid as pointers.
    pub has_addresses: bool,
    /// The targets of the pointers that the field may hold.
    pub targets: TargetSet,
    /// A lower bound of the bytes from each pointer in the field to the end of its object.
    pub room: i128,
    /// The targets of pointers of which the field may hold only some bytes, or all bytes out of
    /// place.
    pub fragments: TargetSet,
}

impl Hull {
    /// No values.
    pub const EMPTY: Self = Self {
        numbers: None,
        has_addresses: false,
        targets: TargetSet::EMPTY,
        room: HUGE,
        fragments: TargetSet::EMPTY,
    };

    /// The least hull that includes both.
    pub fn join(&self, other: &Self, sets: &mut TargetSets) -> Self {
        Self {
            numbers: match (&self.numbers, &other.numbers) {
                (Some(ours), Some(theirs)) => Some(ours.join(theirs)),
                (ours, theirs) => ours.or(*theirs),
            },
            targets: sets.union(self.targets, other.targets),
            room: self.room.min(other.room),
            has_addresses: self.has_addresses || other.has_addresses,
            fragments: sets.union(self.fragments, other.fragments),
        }
    }

    /// Widens this hull, of a field of `bytes` bytes, to include `new`. Repeated widening
    /// terminates once `uses_landmarks`, which enables thresholds, is false.
    pub fn widen(
        &self,
        new: &Self,
        bytes: i64,
        uses_landmarks: bool,
        sets: &mut TargetSets,
    ) -> Self {
        let mut result = self.join(new, sets);
        if let (Some(old), Some(new)) = (&self.numbers, &new.numbers) {
            let signed = IntTy { bits: 8 * bytes as u32, signed: true };
            let is_signed = old.interval.join(new.interval).fits(signed);
            let limits = Interval::of_type(IntTy { signed: is_signed, ..signed });
            result.numbers = Some(old.widen(new, limits, uses_landmarks));
        }
        result.targets = sets.widen(self.targets, new.targets);
        if new.room < self.room && !self.targets.is_empty() && (new.room < 0 || !uses_landmarks) {
            result.room = [1, 0].into_iter().find(|&least| least <= new.room).unwrap_or(-HUGE);
        }
        result
    }

    /// The hull for a location that holds only some of the bytes of these values.
    pub fn fragmented(&self, sets: &mut TargetSets) -> Self {
        let all = sets.union(self.targets, self.fragments);
        Self { fragments: sets.starts(all), ..Self::EMPTY }
    }
}

/// The possible values of a field or of a store: flags for special values such as zero, and a hull
/// for the rest.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Values {
    /// The kinds of values, of which [`Flags::VALUE`] stands for the hull.
    pub flags: Flags,
    /// The non-zero integers and the pointers to objects.
    pub hull: Hull,
}

impl Values {
    /// The empty set.
    pub const NONE: Self = Self::only(Flags::empty());

    /// The set of only the special values that `flags` describe, such as zero, with an empty hull.
    pub const fn only(flags: Flags) -> Self {
        Self { flags, hull: Hull::EMPTY }
    }

    /// The set of the numbers in `range`. No nonzero number in the range may wrap around to 0 at
    /// the width of the field.
    pub fn numbers(mut range: Range) -> Self {
        if range.interval == Interval::constant(0) {
            return Self::only(Flags::ZERO);
        }
        let flags = if range.excludes_zero { Flags::VALUE } else { Flags::VALUE | Flags::ZERO };
        range.interval.low += i128::from(range.interval.low == 0);
        range.interval.high -= i128::from(range.interval.high == 0);
        range.excludes_zero = true;
        Self { flags, hull: Hull { numbers: Some(range), has_addresses: true, ..Hull::EMPTY } }
    }

    /// One number.
    pub fn constant(value: i128) -> Self {
        Self::numbers(Range::new(Interval::constant(value)))
    }

    /// The union of both sets, or a superset of it.
    pub fn join(&self, other: &Self, sets: &mut TargetSets) -> Self {
        Self { flags: self.flags | other.flags, hull: self.hull.join(&other.hull, sets) }
    }

    /// What a field may hold after some of its bytes have been overwritten by these values.
    pub fn fragmented(&self, sets: &mut TargetSets) -> Self {
        let flags = if self.flags.is_empty() || self.flags.is_indeterminate() {
            self.flags
        } else {
            Flags::NUMBER | self.flags & (Flags::FOREIGN | Flags::UNINITIALISED)
        };
        Self { flags, hull: self.hull.fragmented(sets) }
    }
}
