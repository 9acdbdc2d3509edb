// SPDX-License-Identifier: Apache-2.0
//! Classes of objects, the places within them, and sets of what pointers point to.

use std::sync::Arc;

use indexmap::IndexSet;
use num_integer::gcd;
use numeric::Interval;
use rustc_hash::{FxBuildHasher, FxHashMap};
use serde::{Deserialize, Serialize};

/// An offset beyond all objects.
pub const END: i64 = 1 << 62;
/// The most offsets in one class that a set tells apart.
const MAX_OFFSETS: usize = 16;
/// Constant offsets that are closer than this are taken for the steps of a cursor, not for members.
const MIN_DISTANCE: i128 = 4;
/// A lower bound that falls below this offset is widened to 0, and a greater one to a power of two.
const MIN_LOWER_BOUND: i128 = 256;

/// A declared object, or all objects of an allocation site.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Class(pub u32);

impl Class {
    /// One object whose fields are the global variables.
    pub const GLOBALS: Self = Self(0);

    /// The targets of a pointer about which nothing is known. Each stands for all objects that fail the
    /// same checks: those on the heap, on the stack, the other writable ones, and the read-only ones.
    /// Unlike all other classes, these share their objects with others.
    pub const ANONYMOUS: [Self; 4] = [Self(1), Self(2), Self(3), Self(4)];

    /// The class of the first declared object.
    pub const FIRST_DECLARED: Self = Self(5);

    /// Whether this is one of the [`ANONYMOUS`](Self::ANONYMOUS) classes.
    #[inline]
    pub fn is_anonymous(self) -> bool {
        Self::GLOBALS < self && self < Self::FIRST_DECLARED
    }

    /// The class of a declared object.
    #[inline]
    pub fn declared(object: cfa::ObjectId) -> Self {
        Self(object.index() as u32 + Self::FIRST_DECLARED.0)
    }

    /// The position of the class in tables of all classes.
    #[inline]
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// The numbers of an interval that are congruent to `phase` modulo `stride`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Offsets {
    /// The bounds of the offsets, in bytes. A finite bound is itself a member of the set.
    pub range: Interval,
    /// The distance between consecutive offsets; 0 for a single offset.
    pub stride: i128,
    /// The remainder of the offsets modulo the stride, or the offset itself if there is only one.
    pub phase: i128,
}

impl Offsets {
    /// One offset.
    #[inline]
    pub fn constant(offset: i128) -> Self {
        Self { range: Interval::constant(offset), stride: 0, phase: offset }
    }

    /// The offset, if there is only one.
    #[inline]
    pub fn as_constant(self) -> Option<i128> {
        (self.stride == 0).then_some(self.phase)
    }

    /// The numbers in `range` that are congruent to `phase` modulo `stride`; `None` if there are
    /// none. Bounds beyond all objects become infinite.
    pub fn new(range: Interval, stride: i128, phase: i128) -> Option<Self> {
        if stride == 0 {
            return range.contains(phase).then(|| Self::constant(phase));
        }
        let (end, mut range) = (i128::from(END), range);
        // A division of 128 bits is slow, and most strides are powers of two.
        let remainder = |number: i128| {
            if stride & (stride - 1) == 0 {
                number & (stride - 1)
            } else {
                number.rem_euclid(stride)
            }
        };
        range.low = match range.low.min(end) {
            low if low < -end => Interval::TOP.low,
            low => low + remainder(phase - low),
        };
        range.high = match range.high.max(-end) {
            high if high >= end => Interval::TOP.high,
            high => high - remainder(high - phase),
        };
        match range.non_empty()?.as_constant() {
            Some(offset) => Some(Self::constant(offset)),
            None => Some(Self { range, stride, phase: remainder(phase) }),
        }
    }

    /// All sums of an offset in `self` and an offset in `other`.
    #[inline]
    pub fn plus(self, other: Self) -> Self {
        let (range, stride) = (self.range + other.range, gcd(self.stride, other.stride));
        Self::new(range, stride, self.phase + other.phase).unwrap_or(self)
    }

    /// The negated offsets.
    #[inline]
    pub fn negated(self) -> Self {
        Self::new(-self.range, self.stride, -self.phase).unwrap_or(self)
    }

    /// The offsets of this set that lie in `range`; `None` if there are none.
    #[inline]
    pub fn within(self, range: Interval) -> Option<Self> {
        if self.range.leq(range) {
            return Some(self);
        }
        Self::new(self.range.meet(range).non_empty()?, self.stride, self.phase)
    }

    /// The least strided interval that includes both `self` and `other`.
    #[inline]
    pub fn join(self, other: Self) -> Self {
        let stride = gcd(gcd(self.stride, other.stride), self.phase - other.phase);
        Self::new(self.range.join(other.range), stride, self.phase).unwrap_or(self)
    }

    /// Whether every offset in `other` is also in `self`.
    #[inline]
    pub fn includes(self, other: Self) -> bool {
        self == other || self.stride != 0 && self.join(other) == self
    }
}

/// The bytes that an access may have in the objects of a class.
///
/// With `struct { char *text; short marks[4]; } table[3]`, the place of `table[i].marks[j]` has the offsets
/// 8, 24 and 40, and at each of them a run of 4 elements of 2 bytes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Place {
    /// The class whose objects have the bytes.
    pub class: Class,
    /// The offset of the first run.
    pub first: i64,
    /// The offset of the last run.
    pub last: i64,
    /// The distance between runs; 0 if there is only one.
    pub stride: i64,
    /// The size of an element.
    pub bytes: i64,
    /// The number of adjacent elements in a run. If that is not 1, there are several runs with gaps between
    /// them, and the stride is a multiple of the size of an element.
    pub run: i64,
}

impl Place {
    /// All bytes of the objects of `class`.
    pub fn whole(class: Class) -> Self {
        Self::scalar(class, 0, END)
    }

    /// One element of `bytes` bytes.
    #[inline]
    pub fn scalar(class: Class, offset: i64, bytes: i64) -> Self {
        Self { class, first: offset, last: offset, stride: 0, bytes, run: 1 }
    }

    /// The place of elements of `bytes` bytes at the non-negative `offsets`; `None` if all offsets
    /// are negative.
    #[inline]
    pub fn at(class: Class, offsets: Offsets, bytes: i64) -> Option<Self> {
        let Offsets { range, stride, .. } =
            offsets.within(Interval::new(0, i128::from(END) - 1))?;
        let (first, last) = (range.low as i64, range.high as i64);
        Some(Self { class, first, last, stride: stride.min(END.into()) as i64, bytes, run: 1 })
    }

    /// A place that covers `run` adjacent elements of `bytes` bytes at each of the offsets
    /// `starts`. Elements at negative offsets are left out; `None` if no element remains.
    pub fn of_runs(class: Class, starts: Offsets, bytes: i64, run: i64) -> Option<Self> {
        let (size, span) = (i128::from(bytes), i128::from(bytes) * i128::from(run));
        if starts.range.low >= 0 && starts.stride > span && starts.stride % size == 0 {
            return Self::at(class, starts, bytes).and_then(|place| match place.is_scalar() {
                true => Self::of_runs(class, place.starts(), bytes, run),
                false => Some(Self { run, ..place }),
            });
        }
        Self::at(class, starts.plus(Offsets::new(Interval::new(0, span - size), size, 0)?), bytes)
    }

    /// This place, which has several elements, extended beyond the end of any object.
    #[must_use]
    pub fn without_end(self) -> Self {
        Self { last: self.last + (END - 1 - self.last) / self.stride * self.stride, ..self }
    }

    /// The offsets at which the runs of adjacent elements start.
    #[inline]
    pub fn starts(self) -> Offsets {
        let range = Interval::new(self.first.into(), self.last.into());
        Offsets::new(range, self.stride.into(), self.first.into()).expect("it has an element")
    }

    /// The size in bytes of one run of adjacent elements.
    #[inline]
    fn span(self) -> i64 {
        self.bytes * self.run
    }

    /// The greatest number of which all distances between elements are multiples.
    #[inline]
    pub fn period(self) -> i64 {
        if self.run == 1 { self.stride } else { self.bytes }
    }

    /// The offset of each element, in ascending order.
    pub fn elements(self) -> impl Iterator<Item = i64> {
        let starts = (self.first..=self.last).step_by(self.stride.max(1) as usize);
        starts.flat_map(move |start| (0..self.run).map(move |index| start + index * self.bytes))
    }

    /// Whether there is only one element.
    #[inline]
    pub fn is_scalar(self) -> bool {
        self.stride == 0
    }

    /// The offset after the last element.
    #[inline]
    pub fn end(self) -> i64 {
        self.last.saturating_add(self.span())
    }

    /// Whether the two may have a byte in common.
    pub fn overlaps(self, other: Self) -> bool {
        if self.class != other.class && !self.class.is_anonymous() && !other.class.is_anonymous()
            || self.end() <= other.first
            || other.end() <= self.first
        {
            return false;
        }
        let period = gcd(self.stride, other.stride);
        if period == 0 {
            return true;
        }
        let phase = (self.first - other.first).rem_euclid(period);
        phase < other.span() || period - phase < self.span()
    }

    /// Those of `places`, which are sorted by their classes, that this place overlaps.
    pub fn overlapped(self, mut places: &[Self]) -> impl Iterator<Item = &Self> {
        if !self.class.is_anonymous()
            && places.first().is_some_and(|it| it.class >= Class::FIRST_DECLARED)
        {
            places = &places[places.partition_point(|it| it.class < self.class)..];
            places = &places[..places.partition_point(|it| it.class == self.class)];
        }
        places.iter().filter(move |it| it.overlaps(self))
    }

    /// Whether an element of this place and an element of `other` coincide whenever they overlap.
    pub fn is_aligned_with(self, other: Self) -> bool {
        let (period, distance) = (gcd(self.period(), other.period()), self.first - other.first);
        self.bytes == other.bytes
            && if period == 0 {
                distance == 0
            } else {
                period >= self.bytes && distance % period == 0
            }
    }
}

/// Where a pointer may point within the objects of a class.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Target {
    /// The class of the object.
    pub class: Class,
    /// The distances from the start of the object.
    pub offsets: Offsets,
}

/// The id of a set of pointer targets that is interned in [`TargetSets`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug, Serialize, Deserialize)]
pub struct TargetSet(u32);

impl TargetSet {
    /// The set without targets.
    pub const EMPTY: Self = Self(0);

    /// Whether the set has no targets.
    #[inline]
    pub fn is_empty(self) -> bool {
        self == Self::EMPTY
    }
}

/// All sets of targets, each stored once.
#[derive(Clone, Serialize, Deserialize)]
#[serde(from = "Vec<Vec<Target>>", into = "Vec<Vec<Target>>")]
pub struct TargetSets {
    /// The interned sets, each with its targets sorted.
    sets: IndexSet<Arc<[Target]>, FxBuildHasher>,
    /// For each set, a Bloom filter of its classes and the hull of its offsets.
    digests: Vec<(u64, Offsets)>,
    unions: FxHashMap<[TargetSet; 2], TargetSet>,
    moves: FxHashMap<(TargetSet, Offsets), TargetSet>,
    starts: FxHashMap<TargetSet, TargetSet>,
    /// For each class that has been merged into another one, that other class.
    merged: FxHashMap<Class, Class>,
}

impl Default for TargetSets {
    #[inline]
    fn default() -> Self {
        let (sets, digests, unions, moves, starts, merged) = Default::default();
        let mut all = Self { sets, digests, unions, moves, starts, merged };
        all.of(Vec::new());
        all
    }
}

/// Lists the targets of each interned set, indexed by the set's id.
impl From<TargetSets> for Vec<Vec<Target>> {
    fn from(all: TargetSets) -> Self {
        all.sets.iter().map(|set| set.to_vec()).collect()
    }
}

impl From<Vec<Vec<Target>>> for TargetSets {
    fn from(sets: Vec<Vec<Target>>) -> Self {
        let mut all = Self::default();
        sets.into_iter().for_each(|set| _ = all.number_of(set));
        all
    }
}

impl TargetSets {
    /// The targets of a set, sorted by class and offset.
    #[inline]
    pub fn get(&self, set: TargetSet) -> &Arc<[Target]> {
        &self.sets[set.0 as usize]
    }

    /// The hull of the offsets of a set that is not empty.
    #[inline]
    pub fn offsets(&self, set: TargetSet) -> Offsets {
        self.digests[set.0 as usize].1
    }

    /// Interns a set that includes all `targets`. Offsets within one class may be merged into a
    /// larger strided interval.
    pub fn of(&mut self, mut targets: Vec<Target>) -> TargetSet {
        targets.iter_mut().for_each(|target| target.class = self.representative(target.class));
        targets.sort_unstable();
        targets.dedup();
        let mut merged = Vec::with_capacity(targets.len());
        for group in targets.chunk_by(|one, other| one.class == other.class) {
            if let [only] = group {
                merged.push(*only);
                continue;
            }
            let class = group[0].class;
            merged.extend(merge(group).into_iter().map(|offsets| Target { class, offsets }));
        }
        self.number_of(merged)
    }

    /// Interns `targets` from another table, translating their classes by `rename`, which must be
    /// injective. A target whose class has no translation is left out.
    pub fn copy(
        &mut self,
        targets: &[Target],
        rename: impl Fn(Class) -> Option<Class>,
    ) -> TargetSet {
        let renamed = |target: &Target| Some(Target { class: rename(target.class)?, ..*target });
        let mut targets = Vec::from_iter(targets.iter().filter_map(renamed));
        targets.sort_unstable();
        self.number_of(targets)
    }

    /// Interns the targets `merged`, which must be sorted and merged already, and returns the id of
    /// the set.
    fn number_of(&mut self, merged: Vec<Target>) -> TargetSet {
        if let Some(index) = self.sets.get_index_of(&merged[..]) {
            return TargetSet(index as u32);
        }
        let classes = merged.iter().fold(0, |bits, target| bits | 1 << (target.class.0 % 64));
        let hull = merged.iter().map(|target| target.offsets).reduce(Offsets::join);
        self.digests.push((classes, hull.unwrap_or(Offsets::constant(0))));
        TargetSet(self.sets.insert_full(merged.into()).0 as u32)
    }

    /// The set of one offset in one class.
    #[inline]
    pub fn single(&mut self, class: Class, offset: i128) -> TargetSet {
        let target = Target { class, offsets: Offsets::constant(offset) };
        match self.sets.get_index_of(&[target][..]) {
            Some(index) => TargetSet(index as u32),
            None => self.of(vec![target]),
        }
    }

    /// A set that includes both.
    pub fn union(&mut self, one: TargetSet, other: TargetSet) -> TargetSet {
        if one == other || other.is_empty() {
            return one;
        }
        if one.is_empty() {
            return other;
        }
        if let Some(&known) = self.unions.get(&[one, other]) {
            return known;
        }
        let mut targets = self.get(one).to_vec();
        let is_new = |new: &&Target| {
            !self.in_class(one, new.class).iter().any(|old| old.offsets.includes(new.offsets))
        };
        targets.extend(self.get(other).iter().filter(is_new));
        let has_merged_class = targets.iter().any(|it| self.merged.contains_key(&it.class));
        let union = if targets.len() == self.get(one).len() && !has_merged_class {
            one
        } else {
            self.of(targets)
        };
        self.unions.insert([one, other], union);
        union
    }

    /// Widens the target set `old` to include `new`. Offset bounds that have grown jump to a threshold or to infinity.
    pub fn widen(&mut self, old: TargetSet, new: TargetSet) -> TargetSet {
        let union = self.union(old, new);
        if union == old {
            return old;
        }
        let mut targets = self.get(union).to_vec();
        for target in targets.iter_mut().filter(|target| target.offsets.stride != 0) {
            let Offsets { mut range, stride, phase } = target.offsets;
            let earlier = self
                .in_class(old, target.class)
                .iter()
                .filter(|it| target.offsets.includes(it.offsets));
            let Some(before) = earlier.map(|it| it.offsets.range).reduce(Interval::join) else {
                continue;
            };
            if range.high > before.high {
                range.high = Interval::TOP.high;
            }
            if range.low < before.low {
                // A cursor into the last member of a structure should stay clear of the first members.
                range.low = match range.low {
                    ..0 => Interval::TOP.low,
                    0..MIN_LOWER_BOUND => 0,
                    low => 1 << low.ilog2(),
                };
            }
            target.offsets = Offsets::new(range, stride, phase).unwrap_or(target.offsets);
        }
        self.of(targets)
    }

    /// The targets of `set` after `bytes` is added to each offset, as by pointer arithmetic.
    pub fn moved(&mut self, set: TargetSet, bytes: Offsets) -> TargetSet {
        if bytes == Offsets::constant(0) || set.is_empty() {
            return set;
        }
        if let Some(&known) = self.moves.get(&(set, bytes)) {
            return known;
        }
        let mut moved = Vec::with_capacity(self.get(set).len());
        let Interval { low, high } = bytes.range;
        for &Target { class, offsets } in self.get(set).iter() {
            // `&node->left` or `&node->right` in an array of nodes is no other member.
            let selects_member = bytes.stride >= MIN_DISTANCE
                && high.saturating_sub(low) == bytes.stride
                && offsets.stride > 2 * bytes.stride;
            if selects_member {
                moved.extend(
                    [low, high]
                        .map(|at| Target { class, offsets: offsets.plus(Offsets::constant(at)) }),
                );
            } else {
                moved.push(Target { class, offsets: offsets.plus(bytes) });
            }
        }
        let result = self.of(moved);
        self.moves.insert((set, bytes), result);
        result
    }

    /// The starts of the objects that `set` points into.
    pub(crate) fn starts(&mut self, set: TargetSet) -> TargetSet {
        if let Some(&known) = self.starts.get(&set) {
            return known;
        }
        let at_start = |target| Some(Target { offsets: Offsets::constant(0), ..target });
        let result = self.restricted(set, at_start);
        self.starts.insert(set, result);
        result
    }

    /// The set in which each target of `set` is replaced by its result under `restrict`, or dropped
    /// if that is `None`.
    pub fn restricted(
        &mut self,
        set: TargetSet,
        restrict: impl Fn(Target) -> Option<Target>,
    ) -> TargetSet {
        if self.get(set).iter().all(|&target| restrict(target) == Some(target)) {
            return set;
        }
        self.of(self.get(set).iter().copied().filter_map(restrict).collect())
    }

    /// The class that has the objects of `class`.
    pub fn representative(&self, mut class: Class) -> Class {
        while let Some(&next) = self.merged.get(&class) {
            class = next;
        }
        class
    }

    /// Lets new sets have `representative` in place of `class`, which must have no objects.
    pub fn merge_class(&mut self, class: Class, representative: Class) {
        self.merged.insert(class, representative);
        self.unions.clear();
    }

    /// The targets that `set` has in `class`.
    pub fn in_class(&self, set: TargetSet, class: Class) -> &[Target] {
        let targets = self.get(set);
        let rest = &targets[targets.partition_point(|it| it.class < class)..];
        &rest[..rest.iter().take_while(|it| it.class == class).count()]
    }

    /// Whether a set has a target in a class.
    #[inline]
    pub fn has_class(&self, set: TargetSet, class: Class) -> bool {
        self.get(set).binary_search_by_key(&class, |target| target.class).is_ok()
    }

    /// Whether a set has an [anonymous](Class::ANONYMOUS) class.
    #[inline]
    pub fn is_anonymous(&self, set: TargetSet) -> bool {
        self.get(set).first().is_some_and(|target| target.class.is_anonymous())
    }

    /// Whether two sets may have an object in common.
    #[inline]
    pub fn intersect(&self, one: TargetSet, other: TargetSet) -> bool {
        if self.is_anonymous(one) || self.is_anonymous(other) {
            return !one.is_empty() && !other.is_empty();
        }
        let [one, other] =
            if self.get(one).len() <= self.get(other).len() { [one, other] } else { [other, one] };
        self.digests[one.0 as usize].0 & self.digests[other.0 as usize].0 != 0
            && (one == other || self.get(one).iter().any(|it| self.has_class(other, it.class)))
    }

    /// The class of all targets in `set`; `None` if the set is empty or has several classes.
    #[inline]
    pub fn only_class(&self, set: TargetSet) -> Option<Class> {
        let targets = self.get(set);
        let class = targets.first()?.class;
        (targets.last()?.class == class).then_some(class)
    }
}

/// Merges the offsets of `group`, the targets of one class, into a few sets that include them all.
/// Different structure members stay apart, also within the elements of an array.
fn merge(group: &[Target]) -> Vec<Offsets> {
    let belong_together = |one: Offsets, other: Offsets| {
        let gap = (other.range - one.range).abs().low;
        let stride = one.join(other).stride;
        match (one.stride, other.stride) {
            (0, 0) => gap < MIN_DISTANCE,
            _ => gap <= stride && (stride == one.stride || stride == other.stride),
        }
    };
    let mut merged: Vec<Offsets> = Vec::new();
    for target in group {
        let mut new = target.offsets;
        while let Some(at) = merged.iter().position(|&old| belong_together(old, new)) {
            new = merged.remove(at).join(new);
        }
        merged.push(new);
    }
    if merged.len() > MAX_OFFSETS {
        merged = Vec::from_iter(merged.into_iter().reduce(Offsets::join));
    }
    merged.sort_unstable();
    merged
}
