// SPDX-License-Identifier: Apache-2.0
//! Abstract values: a range of numbers, a points-to set, and flags for everything else.

use cfa::{IntTy, MARGIN};
use numeric::Interval;

use crate::offsets::{Bytes, Offsets, least_negation, least_sum};
use crate::targets::{Operation, TargetSet, TargetSets};

/// The empty interval that is neutral in a join.
const NO_NUMBERS: Interval = Interval::new(i128::MAX, -i128::MAX);

/// The number of low bits of 0 that count as known.
const MAX_ZEROS: u8 = 16;

bitflags::bitflags! {
    /// What a value may be. A join takes the union.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub(crate) struct Flags: u32 {
        /// The number 0, or a null pointer. Without this flag, 0 is excluded from the range.
        const ZERO = 1;
        /// Any bits other than 0 that point to no object: an indeterminate value, or null plus an
        /// offset.
        const STRAY = 1 << 1;
        /// A pointer whose object has ended its lifetime.
        const DANGLING = 1 << 2;
        /// A pointer into any object that has escaped.
        const ESCAPED = 1 << 3;
        /// A pointer that is made from a number, into any object that its provenance names or that has escaped.
        const FORGED = 1 << 4;
        /// A pointer from outside the program, into any object.
        const FOREIGN = 1 << 5;
        /// A wild pointer to a constant.
        const READ_ONLY = 1 << 6;
        /// A pointer to an object that has its first contents, except where [`Value::written`] says.
        const UNWRITTEN = 1 << 7;
        /// A pointer that the program has converted to an integer.
        const CONVERTED = 1 << 8;
        /// A pointer to an object whose address may be known outside the current state.
        const SHARED = 1 << 9;
        /// A value of which some bits have never been written.
        const UNINITIALISED = 1 << 10;
        /// A number that may be computed from the address of any object that is exposed or has escaped.
        const OF_EXPOSED = 1 << 11;
        /// A number that may be computed from the address of any object.
        const OF_FOREIGN = 1 << 12;
        /// A stray pointer that is made from a large number without provenance.
        const NUMERIC = 1 << 13;
        /// A pointer into memory that a call of the library has yielded, and that no model describes. That is no object of the program.
        const UNMODELLED = 1 << 14;
        /// A stray pointer that is made from a small number, or by adding to a pointer without an object.
        const DISPLACED = 1 << 15;
        /// A stray pointer that may differ from [`Value::ALL_ONES`].
        const ARBITRARY = 1 << 16;
        /// The provenance of a number, besides its [sources](Value::sources).
        const PROVENANCE = Self::OF_EXPOSED.bits() | Self::OF_FOREIGN.bits();
        /// The pointers that may reach escaped objects of the program.
        const FAR = Self::ESCAPED.bits() | Self::FORGED.bits() | Self::FOREIGN.bits();
        /// The pointers that may reach other objects than their targets.
        const WILD = Self::FAR.bits() | Self::UNMODELLED.bits();
        /// What a wild pointer may be until an access through it has succeeded.
        const UNCHECKED = Self::STRAY.bits() | Self::ARBITRARY.bits() | Self::DANGLING.bits()
            | Self::READ_ONLY.bits() | Self::UNWRITTEN.bits();
    }
}

/// A set of groups of four bytes, counted from a pointer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Words(u64);

impl Words {
    pub(crate) const NONE: Self = Self(0);
    pub(crate) const ALL: Self = Self(u64::MAX);
    const SIZE: Bytes = 4;
    const COUNT: Bytes = u64::BITS as Bytes;

    /// The words from the number `first` up to, but without, the number `end`.
    fn between(first: Bytes, end: Bytes) -> u64 {
        let below = |number: Bytes| ((1_u128 << number.clamp(0, Self::COUNT)) - 1) as u64;
        below(end) & !below(first)
    }

    /// Adds the words that lie entirely within the bytes from `start` to `end`.
    pub(crate) fn add(&mut self, start: Bytes, end: Bytes) {
        self.0 |= Self::between((start + Self::SIZE - 1) / Self::SIZE, end / Self::SIZE);
    }

    /// Whether the words include all bytes from `start` to `end`.
    pub(crate) fn cover(self, start: Bytes, end: Bytes) -> bool {
        let wanted = Self::between(start / Self::SIZE, (end + Self::SIZE - 1) / Self::SIZE);
        start >= 0 && end <= Self::SIZE * Self::COUNT && self.0 & wanted == wanted
    }

    /// The same words, counted from a pointer that is moved by `distances`.
    fn moved(self, distances: Offsets) -> Self {
        let words = distances.low / Self::SIZE;
        if !distances.is_constant() || distances.low % Self::SIZE != 0 || words.abs() >= Self::COUNT
        {
            return Self::NONE;
        }
        Self(if words < 0 { self.0 << -words } else { self.0 >> words })
    }
}

/// Advice to the widening. It is no part of the meaning of a value, so all advice compares equal.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Trend {
    /// Whether the value is computed by arithmetic, and so may grow in each iteration.
    pub(crate) is_computed: bool,
    /// An upper bound that a test would keep the value from exceeding (Simon and King, *Widening
    /// Polyhedra with Landmarks*, 2006), or [`i32::MAX`].
    pub(crate) landmark: i32,
}

impl Trend {
    pub(crate) const NONE: Self = Self { is_computed: false, landmark: i32::MAX };

    /// Notes that the value has passed a test against `bound`.
    pub(crate) fn limit(&mut self, bound: i128) {
        self.landmark = bound.clamp(i32::MIN.into(), self.landmark.into()) as i32;
    }

    fn join(self, other: Self) -> Self {
        std::cmp::max_by_key(self, other, |trend| (trend.is_computed, trend.landmark))
    }
}

impl PartialEq for Trend {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

/// How far a join extrapolates.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Widening {
    None,
    /// Only computed values are widened, to their landmarks if possible.
    Computed,
    /// All values are widened. A sequence of such joins becomes stable.
    All,
}

/// A set of numbers and pointers. The members from `before` on say something only about the
/// pointers to `targets` and the wild ones.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Value {
    /// The range of the numbers. After a widening, it may exceed their type.
    pub(crate) numbers: Interval,
    /// How many low bits are 0 in all the numbers.
    pub(crate) zeros: u8,
    pub(crate) flags: Flags,
    pub(crate) trend: Trend,
    /// The objects whose addresses have flowed into the numbers, or into the [forged](Flags::FORGED) pointers.
    pub(crate) sources: TargetSet,
    pub(crate) targets: TargetSet,
    /// A lower bound of the bytes of the object before the pointer.
    pub(crate) before: Bytes,
    /// A lower bound of the bytes from the pointer to the end of the object.
    pub(crate) room: Bytes,
    /// The words at the pointer that the program has written. That stays true in every copy of the
    /// pointer, so it needs no knowledge of aliases.
    pub(crate) written: Words,
}

impl Value {
    /// The empty set.
    pub(crate) const NONE: Self = Self {
        numbers: NO_NUMBERS,
        zeros: MAX_ZEROS,
        flags: Flags::empty(),
        trend: Trend::NONE,
        sources: TargetSet::EMPTY,
        targets: TargetSet::EMPTY,
        before: Bytes::MAX,
        room: Bytes::MAX,
        written: Words::ALL,
    };
    pub(crate) const NULL: Self =
        Self { numbers: Interval::constant(0), flags: Flags::ZERO, ..Self::NONE };
    pub(crate) const INDETERMINATE: Self =
        Self { flags: Flags::ZERO.union(Flags::STRAY).union(Flags::ARBITRARY), ..Self::NULL };
    /// The pointer by which a call such as `mmap` or `signal` reports a failure. As a number, it would join with a null
    /// pointer to any address.
    pub(crate) const ALL_ONES: Self =
        Self { flags: Flags::STRAY.union(Flags::DISPLACED), ..Self::NONE };

    /// The numbers of a `range` that is not empty.
    pub(crate) fn range(range: Interval) -> Self {
        let flags = if range.contains(0) { Flags::ZERO } else { Flags::empty() };
        let zeros = if range.low == range.high { range.low.trailing_zeros() } else { 0 };
        Self { numbers: range, flags, zeros: MAX_ZEROS.min(zeros as u8), ..Self::NONE }
    }

    pub(crate) fn constant(number: i128) -> Self {
        Self::range(Interval::constant(number))
    }

    pub(crate) fn any_number(ty: IntTy) -> Self {
        Self::range(Interval::of_type(ty))
    }

    /// A pointer to the start of one of the `targets`, which has at least `size` bytes.
    pub(crate) fn pointer(targets: TargetSet, size: Bytes) -> Self {
        let flags = Flags::UNWRITTEN | Flags::SHARED;
        Self { targets, flags, before: 0, room: size, written: Words::NONE, ..Self::NONE }
    }

    /// Any number of type `ty`, or an unchecked pointer with the [`Flags::WILD`] flags `wild`.
    pub(crate) fn unknown(wild: Flags, ty: IntTy) -> Self {
        let mut value = Self::any_number(ty).or_wild(wild | Flags::OF_EXPOSED);
        value.flags.set(Flags::OF_FOREIGN, wild.contains(Flags::FOREIGN));
        value
    }

    pub(crate) fn or_wild(self, wild: Flags) -> Self {
        let flags = self.flags | wild | Flags::UNCHECKED | Flags::SHARED;
        Self { flags, before: Bytes::MIN, room: Bytes::MIN, written: Words::NONE, ..self }
    }

    /// The value with `count` low bits known to be 0.
    pub(crate) fn with_zeros(self, count: u8) -> Self {
        Self { zeros: self.zeros.max(count.min(MAX_ZEROS)), ..self }
    }

    pub(crate) fn is_wild(&self) -> bool {
        self.flags.intersects(Flags::WILD)
    }

    pub(crate) fn may_reach_escaped(&self) -> bool {
        self.flags.intersects(Flags::FAR)
    }

    pub(crate) fn may_have_object(&self) -> bool {
        !self.targets.is_empty() || self.is_wild()
    }

    /// Whether the value certainly points to an object, which may be dead.
    pub(crate) fn has_object(&self) -> bool {
        self.numbers.is_empty() && !self.flags.contains(Flags::STRAY)
    }

    /// Whether the range describes the whole value.
    pub(crate) fn is_number(&self) -> bool {
        !self.may_have_object() && !self.flags.contains(Flags::STRAY)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.is_number() && self.numbers.is_empty()
    }

    pub(crate) fn as_constant(&self) -> Option<i128> {
        (self.is_number() && self.numbers.low == self.numbers.high).then_some(self.numbers.low)
    }

    /// Whether the value may be 0. So may a pointer far before its object, as after `p -= (uintptr_t)p`.
    pub(crate) fn may_be_zero(&self) -> bool {
        self.flags.contains(Flags::ZERO) || !self.is_wild() && i128::from(self.before) <= -MARGIN
    }

    /// Whether the value is not 0; `None` if both are possible.
    pub(crate) fn truth(&self) -> Option<bool> {
        if self.may_be_zero() { self.as_constant().map(|_| false) } else { Some(true) }
    }

    /// Removes the numbers outside `range`.
    pub(crate) fn restrict(&mut self, range: Interval) {
        let mut numbers = self.numbers.meet(range);
        if !self.flags.contains(Flags::ZERO) {
            numbers.low += i128::from(numbers.low == 0);
            numbers.high -= i128::from(numbers.high == 0);
        }
        self.numbers = numbers.non_empty().unwrap_or(NO_NUMBERS);
        if !self.numbers.contains(0) {
            self.flags -= Flags::ZERO;
        }
    }

    pub(crate) fn exclude_zero(&mut self) {
        self.flags -= Flags::ZERO;
        self.restrict(Interval::TOP);
    }

    /// The same bits in the type `ty`, which has the same width.
    pub(crate) fn reinterpreted(mut self, ty: IntTy) -> Self {
        if !self.numbers.fits(ty) {
            self.numbers = self.numbers.wrap(ty);
        }
        self
    }

    /// The value as a pointer of type `word`: no number but 0 is left. A number points to no object
    /// if it is near 0 or has no provenance.
    #[inline]
    pub(crate) fn as_pointer(mut self, word: IntTy) -> Self {
        if self.numbers.leq(Interval::constant(0)) {
            return self;
        }
        let is_small = self.numbers.wrap(IntTy { signed: true, ..word }).abs().high < MARGIN;
        self.restrict(Interval::constant(0));
        self.zeros = MAX_ZEROS;
        self.flags |= Flags::STRAY | Flags::ARBITRARY;
        match (is_small, self.has_provenance()) {
            (true, _) => Self { flags: self.flags | Flags::DISPLACED, ..self },
            (false, true) => self.or_wild(Flags::FORGED),
            (false, false) => Self { flags: self.flags | Flags::NUMERIC, ..self },
        }
    }

    /// Keeps only the part of a [pointer](Self::as_pointer) that has an object.
    pub(crate) fn assume_object(&mut self) {
        self.numbers = NO_NUMBERS;
        self.flags -= Self::INDETERMINATE.flags | Flags::NUMERIC | Flags::DISPLACED;
    }

    /// Removes [`Self::ALL_ONES`], if that is the only stray pointer.
    pub(crate) fn exclude_all_ones(&mut self) {
        if !self.flags.contains(Flags::ARBITRARY) {
            self.flags -= Self::ALL_ONES.flags;
        }
    }

    /// Improves the bounds of a pointer by what its targets imply.
    pub(crate) fn tighten(&mut self, sets: &TargetSets) {
        if !self.is_wild() && !self.targets.is_empty() {
            let digest = sets.digest(self.targets);
            self.before = self.before.max(digest.offsets.low);
            self.room = self.room.max(digest.room);
        }
    }

    /// Whether a pointer is so near to its object that its address wraps around in no placement.
    pub(crate) fn is_near(&self) -> bool {
        i128::from(self.before.min(self.room)) > -MARGIN
    }

    /// The result of adding one of the `distances` to a [pointer](Self::as_pointer).
    pub(crate) fn moved(mut self, distances: Offsets, sets: &mut TargetSets) -> Self {
        if distances == Offsets::ZERO {
            return self;
        }
        self.flags -= Flags::UNINITIALISED;
        if !self.has_object() {
            self.flags |= Self::INDETERMINATE.flags | Flags::DISPLACED;
            self.numbers = Self::INDETERMINATE.numbers;
        }
        if self.may_have_object() {
            // The address of a member is no sign of a cursor.
            self.trend.is_computed =
                self.is_wild() || sets.digest(self.targets).offsets != Offsets::ZERO;
            self.targets = sets.apply(self.targets, Operation::Move(distances));
            self.before = least_sum(self.before, distances.low);
            self.room = least_sum(self.room, least_negation(distances.high));
            self.tighten(sets);
        }
        if self.flags.contains(Flags::UNWRITTEN) {
            self.written = self.written.moved(distances);
        }
        self
    }

    /// The same value, without the bounds of member arrays.
    pub(crate) fn unbounded(self, sets: &mut TargetSets) -> Self {
        Self { targets: sets.unbounded(self.targets), ..self }
    }

    /// The same value, with its pointers at any offsets in their objects.
    pub(crate) fn anywhere(self, sets: &mut TargetSets) -> Self {
        if self.targets.is_empty() {
            return self;
        }
        let targets = sets.unbounded(self.targets);
        let targets = sets.apply(targets, Operation::Move(Offsets::ALL));
        Self { targets, before: Bytes::MIN, room: Bytes::MIN, written: Words::NONE, ..self }
    }

    /// Adds what the description `other` of the same concrete value knows. Targets are not
    /// intersected.
    pub(crate) fn meet(&mut self, other: &Self, word: IntTy) {
        if !other.flags.contains(Flags::ZERO) {
            self.exclude_zero();
        }
        if other.is_number() {
            if self.is_number() {
                self.restrict(other.numbers);
                self.trend.limit(other.trend.landmark.into());
            }
            return;
        }
        let other = other.as_pointer(word);
        if other.has_object() {
            *self = self.as_pointer(word).for_use();
            self.assume_object();
        }
        if self.may_have_object() && other.may_have_object() {
            self.flags -= (Flags::DANGLING | Flags::UNWRITTEN) - other.flags;
            self.before = self.before.max(other.before);
            self.room = self.room.max(other.room);
            self.written.0 |= other.written.0;
        }
    }

    /// A value that includes both.
    #[inline]
    pub(crate) fn join(&self, other: &Self, sets: &mut TargetSets) -> Self {
        Self {
            numbers: self.numbers.join(other.numbers),
            zeros: self.zeros.min(other.zeros),
            flags: self.flags | other.flags,
            trend: self.trend.join(other.trend),
            sources: sets.union(self.sources, other.sources),
            targets: sets.union(self.targets, other.targets),
            before: self.before.min(other.before),
            room: self.room.min(other.room),
            written: Words(self.written.0 & other.written.0),
        }
    }

    /// The join with a `new` value, extrapolated as `widening` says.
    #[inline]
    pub(crate) fn widen(&self, new: &Self, widening: Widening, sets: &mut TargetSets) -> Self {
        let mut result = self.join(new, sets);
        if widening == Widening::None || widening == Widening::Computed && !new.trend.is_computed {
            return result;
        }
        if !self.numbers.is_empty() {
            if new.numbers.high > self.numbers.high {
                let landmark = i128::from(new.trend.landmark);
                let is_ahead = widening == Widening::Computed
                    && (new.numbers.high..i32::MAX.into()).contains(&landmark);
                result.numbers.high = if is_ahead { landmark } else { Interval::TOP.high };
            }
            if new.numbers.low < self.numbers.low {
                let threshold = [1, 0, -1].into_iter().find(|&it| it <= new.numbers.low);
                result.numbers.low = threshold.unwrap_or(Interval::TOP.low);
            }
        }
        if self.may_have_object() {
            if result.targets != self.targets {
                result.targets = sets.apply(self.targets, Operation::Widening(new.targets));
            }
            for (bound, old) in [(&mut result.before, self.before), (&mut result.room, self.room)] {
                if *bound < old {
                    *bound = if *bound < 0 { Bytes::MIN } else { (*bound).min(1) };
                }
            }
            if result.written != self.written && new.trend.is_computed {
                result.written = Words::NONE;
            }
        }
        result
    }
}
