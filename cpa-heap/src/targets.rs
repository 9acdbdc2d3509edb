// SPDX-License-Identifier: Apache-2.0
//! Classes of objects, the places within them, and sets of what pointers point to.

use std::sync::Arc;

use indexmap::IndexSet;
use num_integer::gcd;
use numeric::Interval;
use rustc_hash::{FxBuildHasher, FxHashMap};

/// An offset beyond all objects.
pub(crate) const END: i64 = 1 << 62;
/// The most offsets in one class that a set tells apart.
const MAX_OFFSETS: usize = 16;
/// Constant offsets that are closer than this are taken for the steps of a cursor, not for members.
const MIN_DISTANCE: i128 = 4;

/// A declared object, or all objects of an allocation site.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Class(pub(crate) u32);

impl Class {
    /// One object whose fields are the global variables. The declared objects follow it.
    pub(crate) const GLOBALS: Self = Self(0);

    pub(crate) fn declared(object: cfa::ObjectId) -> Self {
        Self(object.index() as u32 + 1)
    }

    pub(crate) fn index(self) -> usize {
        self.0 as usize
    }
}

/// The numbers of an interval that are congruent to `phase` modulo `stride`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Offsets {
    pub(crate) range: Interval,
    /// 0 for a constant.
    pub(crate) stride: i128,
    /// The constant, or else less than the stride.
    pub(crate) phase: i128,
}

impl Offsets {
    pub(crate) fn constant(offset: i128) -> Self {
        Self { range: Interval::constant(offset), stride: 0, phase: offset }
    }

    pub(crate) fn as_constant(self) -> Option<i128> {
        (self.stride == 0).then_some(self.phase)
    }

    /// `None` if there is no such number. Bounds beyond all objects become infinite.
    pub(crate) fn new(range: Interval, stride: i128, phase: i128) -> Option<Self> {
        if stride == 0 {
            return range.contains(phase).then(|| Self::constant(phase));
        }
        let (end, mut range) = (i128::from(END), range);
        range.low = match range.low.min(end) {
            low if low < -end => Interval::TOP.low,
            low => low + (phase - low).rem_euclid(stride),
        };
        range.high = match range.high.max(-end) {
            high if high >= end => Interval::TOP.high,
            high => high - (high - phase).rem_euclid(stride),
        };
        match range.non_empty()?.as_constant() {
            Some(offset) => Some(Self::constant(offset)),
            None => Some(Self { range, stride, phase: phase.rem_euclid(stride) }),
        }
    }

    pub(crate) fn plus(self, other: Self) -> Self {
        let (range, stride) = (self.range + other.range, gcd(self.stride, other.stride));
        Self::new(range, stride, self.phase + other.phase).unwrap_or(self)
    }

    pub(crate) fn negated(self) -> Self {
        Self::new(-self.range, self.stride, -self.phase).unwrap_or(self)
    }

    pub(crate) fn within(self, range: Interval) -> Option<Self> {
        if self.range.leq(range) {
            return Some(self);
        }
        Self::new(self.range.meet(range).non_empty()?, self.stride, self.phase)
    }

    pub(crate) fn join(self, other: Self) -> Self {
        let stride = gcd(gcd(self.stride, other.stride), self.phase - other.phase);
        Self::new(self.range.join(other.range), stride, self.phase).unwrap_or(self)
    }

    pub(crate) fn includes(self, other: Self) -> bool {
        self == other || self.stride != 0 && self.join(other) == self
    }
}

/// The bytes that an access may have in the objects of a class.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Place {
    pub(crate) class: Class,
    /// The offsets of the first and of the last element.
    pub(crate) first: i64,
    pub(crate) last: i64,
    /// The distance between elements; 0 if there is only one.
    pub(crate) stride: i64,
    /// The size of an element.
    pub(crate) bytes: i64,
}

impl Place {
    pub(crate) fn scalar(class: Class, offset: i64, bytes: i64) -> Self {
        Self { class, first: offset, last: offset, stride: 0, bytes }
    }

    /// The elements at those of some offsets that are not negative, if there are any.
    pub(crate) fn at(class: Class, offsets: Offsets, bytes: i64) -> Option<Self> {
        let Offsets { range, stride, .. } =
            offsets.within(Interval::new(0, i128::from(END) - 1))?;
        let (first, last) = (range.low as i64, range.high as i64);
        Some(Self { class, first, last, stride: stride.min(END.into()) as i64, bytes })
    }

    pub(crate) fn offsets(self) -> Offsets {
        let range = Interval::new(self.first.into(), self.last.into());
        Offsets::new(range, self.stride.into(), self.first.into()).expect("it has an element")
    }

    pub(crate) fn is_scalar(self) -> bool {
        self.stride == 0
    }

    /// The offset after the last element.
    pub(crate) fn end(self) -> i64 {
        self.last.saturating_add(self.bytes)
    }

    pub(crate) fn overlaps(self, other: Self) -> bool {
        if self.class != other.class || self.end() <= other.first || other.end() <= self.first {
            return false;
        }
        let period = gcd(self.stride, other.stride);
        if period == 0 {
            return true;
        }
        let phase = (self.first - other.first).rem_euclid(period);
        phase < other.bytes || period - phase < self.bytes
    }

    /// Whether any two elements of both that overlap are the same bytes.
    pub(crate) fn is_aligned_with(self, other: Self) -> bool {
        let (period, distance) = (gcd(self.stride, other.stride), self.first - other.first);
        self.bytes == other.bytes
            && if period == 0 {
                distance == 0
            } else {
                period >= self.bytes && distance % period == 0
            }
    }
}

/// Where a pointer may point within the objects of a class.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Target {
    pub(crate) class: Class,
    pub(crate) offsets: Offsets,
}

/// The number of a set of targets in [`TargetSets`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug)]
pub(crate) struct TargetSet(u32);

impl TargetSet {
    pub(crate) const EMPTY: Self = Self(0);

    pub(crate) fn is_empty(self) -> bool {
        self == Self::EMPTY
    }
}

/// All sets of targets, each stored once.
pub(crate) struct TargetSets {
    /// Each is sorted.
    sets: IndexSet<Arc<[Target]>, FxBuildHasher>,
    /// For each, a Bloom filter of its classes and the hull of its offsets.
    digests: Vec<(u64, Offsets)>,
    unions: FxHashMap<[TargetSet; 2], TargetSet>,
    moves: FxHashMap<(TargetSet, Offsets), TargetSet>,
}

impl Default for TargetSets {
    fn default() -> Self {
        let (sets, digests, unions, moves) = Default::default();
        let mut all = Self { sets, digests, unions, moves };
        all.of(Vec::new());
        all
    }
}

impl TargetSets {
    pub(crate) fn get(&self, set: TargetSet) -> &Arc<[Target]> {
        &self.sets[set.0 as usize]
    }

    /// The hull of the offsets of a set that is not empty.
    pub(crate) fn offsets(&self, set: TargetSet) -> Offsets {
        self.digests[set.0 as usize].1
    }

    /// A set that includes some targets.
    pub(crate) fn of(&mut self, mut targets: Vec<Target>) -> TargetSet {
        targets.sort_unstable();
        let mut merged = Vec::with_capacity(targets.len());
        for group in targets.chunk_by(|one, other| one.class == other.class) {
            let class = group[0].class;
            merged.extend(merge(group).into_iter().map(|offsets| Target { class, offsets }));
        }
        if let Some(index) = self.sets.get_index_of(&merged[..]) {
            return TargetSet(index as u32);
        }
        let classes = merged.iter().fold(0, |bits, target| bits | 1 << (target.class.0 % 64));
        let hull = merged.iter().map(|target| target.offsets).reduce(Offsets::join);
        self.digests.push((classes, hull.unwrap_or(Offsets::constant(0))));
        TargetSet(self.sets.insert_full(merged.into()).0 as u32)
    }

    pub(crate) fn single(&mut self, class: Class, offset: i128) -> TargetSet {
        let target = Target { class, offsets: Offsets::constant(offset) };
        match self.sets.get_index_of(&[target][..]) {
            Some(index) => TargetSet(index as u32),
            None => self.of(vec![target]),
        }
    }

    pub(crate) fn union(&mut self, one: TargetSet, other: TargetSet) -> TargetSet {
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
            let covers = |old: &Target| old.class == new.class && old.offsets.includes(new.offsets);
            !self.get(one).iter().any(covers)
        };
        targets.extend(self.get(other).iter().filter(is_new));
        let union = if targets.len() == self.get(one).len() { one } else { self.of(targets) };
        self.unions.insert([one, other], union);
        union
    }

    /// A union in which the bounds that `new` has moved are given up.
    pub(crate) fn widen(&mut self, old: TargetSet, new: TargetSet) -> TargetSet {
        let union = self.union(old, new);
        if union == old {
            return old;
        }
        let mut targets = self.get(union).to_vec();
        for target in targets.iter_mut().filter(|target| target.offsets.stride != 0) {
            let Offsets { mut range, stride, phase } = target.offsets;
            let earlier = self.get(old).iter().filter(|earlier| {
                earlier.class == target.class && target.offsets.includes(earlier.offsets)
            });
            let Some(before) = earlier.map(|it| it.offsets.range).reduce(Interval::join) else {
                continue;
            };
            if range.high > before.high {
                range.high = Interval::TOP.high;
            }
            if range.low < before.low {
                range.low = if range.low >= 0 { 0 } else { Interval::TOP.low };
            }
            target.offsets = Offsets::new(range, stride, phase).unwrap_or(target.offsets);
        }
        self.of(targets)
    }

    /// The targets after an addition of some bytes.
    pub(crate) fn moved(&mut self, set: TargetSet, bytes: Offsets) -> TargetSet {
        if bytes == Offsets::constant(0) || set.is_empty() {
            return set;
        }
        if let Some(&known) = self.moves.get(&(set, bytes)) {
            return known;
        }
        let moved = |target: &Target| Target { offsets: target.offsets.plus(bytes), ..*target };
        let result = self.of(self.get(set).iter().map(moved).collect());
        self.moves.insert((set, bytes), result);
        result
    }

    /// Restricts or removes each target.
    pub(crate) fn restricted(
        &mut self,
        set: TargetSet,
        restrict: impl Fn(Target) -> Option<Target>,
    ) -> TargetSet {
        if self.get(set).iter().all(|&target| restrict(target) == Some(target)) {
            return set;
        }
        self.of(self.get(set).iter().copied().filter_map(restrict).collect())
    }

    pub(crate) fn has_class(&self, set: TargetSet, class: Class) -> bool {
        self.get(set).binary_search_by_key(&class, |target| target.class).is_ok()
    }

    /// Whether two sets have a class in common.
    pub(crate) fn intersect(&self, one: TargetSet, other: TargetSet) -> bool {
        self.digests[one.0 as usize].0 & self.digests[other.0 as usize].0 != 0
            && (one == other || self.get(one).iter().any(|it| self.has_class(other, it.class)))
    }

    /// The class of a set that has only one.
    pub(crate) fn only_class(&self, set: TargetSet) -> Option<Class> {
        let targets = self.get(set);
        let class = targets.first()?.class;
        (targets.last()?.class == class).then_some(class)
    }
}

/// Few offsets that include those of the targets of one class. Members stay apart, and so do the
/// members of the elements of an array.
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
