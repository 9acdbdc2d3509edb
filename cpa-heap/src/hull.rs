// SPDX-License-Identifier: Apache-2.0
//! Sets of values without symbols, which describe all instances of a field at once.

use cfa::{IntTy, Module, ObjectId};
use numeric::Interval;

use crate::flags::Flags;
use crate::numbers::{HUGE, Range};
use crate::tables::{InitialContents, Scalar};
use crate::targets::{Class, Offsets, Place, Target, TargetSet, TargetSets};

/// The values of a field other than zero and those that [`Flags`] describe.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Hull {
    pub(crate) numbers: Option<Range>,
    pub(crate) targets: TargetSet,
    /// A lower bound of the bytes from each of those pointers to the end of its object.
    pub(crate) room: i128,
    /// The targets of the pointers of which it may hold some bytes, or all bytes out of place.
    pub(crate) fragments: TargetSet,
}

impl Hull {
    pub(crate) const EMPTY: Self =
        Self { numbers: None, targets: TargetSet::EMPTY, room: HUGE, fragments: TargetSet::EMPTY };

    pub(crate) fn join(&self, other: &Self, sets: &mut TargetSets) -> Self {
        Self {
            numbers: match (&self.numbers, &other.numbers) {
                (Some(ours), Some(theirs)) => Some(ours.join(theirs)),
                (ours, theirs) => ours.or(*theirs),
            },
            targets: sets.union(self.targets, other.targets),
            room: self.room.min(other.room),
            fragments: sets.union(self.fragments, other.fragments),
        }
    }

    /// A join whose repetition ends, once it no longer `uses_landmarks`.
    pub(crate) fn widen(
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

    /// What is left of these values where only some of their bytes lie.
    pub(crate) fn fragmented(&self, sets: &mut TargetSets) -> Self {
        let all = sets.union(self.targets, self.fragments);
        let at_start = |target| Some(Target { offsets: Offsets::constant(0), ..target });
        Self { fragments: sets.restricted(all, at_start), ..Self::EMPTY }
    }
}

/// A set of values.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Values {
    pub(crate) flags: Flags,
    pub(crate) hull: Hull,
}

impl Values {
    pub(crate) const NONE: Self = Self::only(Flags::empty());

    pub(crate) const fn only(flags: Flags) -> Self {
        Self { flags, hull: Hull::EMPTY }
    }

    /// Numbers that are 0 modulo the size of their field only if they are 0.
    pub(crate) fn numbers(mut range: Range) -> Self {
        if range.interval == Interval::constant(0) {
            return Self::only(Flags::ZERO);
        }
        let flags = if range.excludes_zero { Flags::VALUE } else { Flags::VALUE | Flags::ZERO };
        range.interval.low += i128::from(range.interval.low == 0);
        range.interval.high -= i128::from(range.interval.high == 0);
        range.excludes_zero = true;
        Self { flags, hull: Hull { numbers: Some(range), ..Hull::EMPTY } }
    }

    fn constant(value: i128) -> Self {
        Self::numbers(Range::new(Interval::constant(value)))
    }

    pub(crate) fn join(&self, other: &Self, sets: &mut TargetSets) -> Self {
        Self { flags: self.flags | other.flags, hull: self.hull.join(&other.hull, sets) }
    }

    /// What a field may hold after some of its bytes have been overwritten by these values.
    pub(crate) fn fragmented(&self, sets: &mut TargetSets) -> Self {
        let flags = if Flags::UNDEFINED.contains(self.flags) {
            self.flags
        } else {
            Flags::NUMBER | self.flags & Flags::FOREIGN
        };
        Self { flags, hull: self.hull.fragmented(sets) }
    }
}

/// The contents of static objects at the start of the program.
pub(crate) struct Initialisers<'a> {
    pub(crate) module: &'a Module,
    pub(crate) contents: &'a rustc_hash::FxHashMap<ObjectId, InitialContents>,
}

impl Initialisers<'_> {
    /// Whether an object is constant, and its contents are known.
    pub(crate) fn is_fixed(&self, object: ObjectId) -> bool {
        let declared = &self.module.objects[object.index()];
        let is_complete = self.contents.get(&object).is_some_and(|contents| !contents.is_continued);
        declared.constant && (declared.table.is_some() || is_complete)
    }

    /// Whether such an object has a last byte, and that is zero.
    pub(crate) fn is_fixed_string(&self, object: ObjectId) -> bool {
        let size = self.module.objects[object.index()].size as i64;
        size > 0 && self.is_fixed(object) && self.number(object, size - 1, 1) == Some(0)
    }

    /// The unsigned number that some bytes make up, unless one is part of an address or unknown.
    pub(crate) fn number(&self, object: ObjectId, offset: i64, bytes: i64) -> Option<i128> {
        if let Some(table) = &self.module.objects[object.index()].table {
            return table.read(offset as u64, IntTy { bits: 8 * bytes as u32, signed: false });
        }
        let (contents, mut sum) = (self.contents.get(&object)?, 0);
        for at in (offset..offset + bytes).rev() {
            let byte = match contents.scalars.range(..=at).next_back() {
                Some((&start, &(length, scalar))) if at < start + length => match scalar {
                    Scalar::Number(number) => number >> (8 * (at - start)) & 0xff,
                    Scalar::Address(..) => return None,
                },
                _ if contents.is_zeroed => 0,
                _ => return None,
            };
            sum = sum << 8 | byte;
        }
        Some(sum)
    }

    fn address(&self, object: ObjectId, offset: i64, sets: &mut TargetSets) -> Values {
        let size = self.module.objects[object.index()].size;
        let is_string = self.is_fixed_string(object) && offset < size as i64;
        let targets = sets.single(Class::declared(object), offset.into());
        Values {
            flags: if is_string { Flags::VALUE } else { Flags::VALUE | Flags::UNTERMINATED },
            hull: Hull { targets, room: i128::from(size) - i128::from(offset), ..Hull::EMPTY },
        }
    }

    fn element(&self, object: ObjectId, offset: i64, bytes: i64, sets: &mut TargetSets) -> Values {
        let signed = IntTy { bits: 8 * bytes as u32, signed: true };
        if let Some(table) = &self.module.objects[object.index()].table {
            let scalar = table.scalars(offset as u64..(offset + bytes) as u64).next();
            if let Some((_, _, value)) = scalar.filter(|scalar| scalar.1.bits == signed.bits) {
                return Values::constant(value);
            }
        }
        let scalars = self.contents.get(&object).map(|contents| &contents.scalars);
        match scalars.and_then(|scalars| scalars.get(&offset)) {
            Some(&(length, Scalar::Number(value))) if length == bytes => {
                return Values::constant(value);
            }
            Some(&(length, Scalar::Address(to, at))) if length == bytes => {
                return self.address(to, at, sets);
            }
            _ => {}
        }
        if let Some(value) = self.number(object, offset, bytes) {
            return Values::constant(signed.wrap(value));
        }
        let is_complete = self.contents.get(&object).is_some_and(|contents| contents.is_zeroed);
        let mut values = Values::only(if is_complete { Flags::NUMBER } else { Flags::WILD });
        for (_, (_, scalar)) in
            scalars.into_iter().flat_map(|it| it.range(offset - 7..offset + bytes))
        {
            if let &Scalar::Address(to, at) = scalar {
                let fragments = self.address(to, at, sets).fragmented(sets);
                values = values.join(&fragments, sets);
            }
        }
        values
    }

    /// The first values at a place in a static object.
    pub(crate) fn values(&self, object: ObjectId, place: Place, sets: &mut TargetSets) -> Values {
        let declared = &self.module.objects[object.index()];
        let mut last = place.last.min(declared.size as i64 - place.bytes);
        let mut values = Values::NONE;
        if declared.table.is_none() {
            let Some(contents) = self.contents.get(&object) else {
                return Values::only(Flags::WILD);
            };
            // The rest of a large array need not be visited.
            let end = contents.scalars.last_key_value().map_or(0, |(at, (bytes, _))| at + bytes);
            last = last.min(end.max(place.first).saturating_add(place.stride));
        }
        for offset in (place.first..=last).step_by(place.stride.max(1) as usize) {
            let element = self.element(object, offset, place.bytes, sets);
            values = values.join(&element, sets);
        }
        values
    }
}
