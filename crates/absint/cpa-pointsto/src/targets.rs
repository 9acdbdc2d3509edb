// SPDX-License-Identifier: Apache-2.0
//! Points-to sets. Each is stored once, and the results of operations on sets are remembered, so
//! that most steps of the analysis take the same time for large sets as for small ones.

use std::rc::Rc;

use indexmap::IndexSet;
use itertools::{EitherOrBoth, Itertools};
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::POINTS_TO_TARGET_COST;
use crate::classes::{Class, Description, Traits};
use crate::offsets::{Bytes, Elements, Offsets, least_negation, least_sum};

/// The most sets of offsets that are told apart in one class, such as those of members.
const MAX_OFFSETS: usize = 12;

/// Where a pointer may point within the objects of a class.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Target {
    pub(crate) class: Class,
    pub(crate) offsets: Offsets,
}

cfa::entity!(
    /** A set of targets in [`TargetSets`]. */
    TargetSet,
    "t"
);

impl TargetSet {
    pub(crate) const EMPTY: Self = Self(0);

    pub(crate) fn is_empty(self) -> bool {
        self == Self::EMPTY
    }
}

/// What most operations need to know about a set.
#[derive(Clone, Copy)]
pub(crate) struct Digest {
    pub(crate) traits: Traits,
    /// The hull of the offsets.
    pub(crate) offsets: Offsets,
    /// A lower bound of the bytes from a target to the end of its object.
    pub(crate) room: Bytes,
    /// A Bloom filter of the classes.
    classes: u64,
}

/// A function from sets to sets.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Operation {
    Union(TargetSet),
    /// The union, in which the offsets of each class can grow only a few times.
    Widening(TargetSet),
    /// Pointer arithmetic.
    Move(Offsets),
    /// Keeps the targets at which an access from `start` to `end` may be valid.
    Access {
        start: Bytes,
        end: Bytes,
        is_write: bool,
    },
    /// Keeps the offsets between two bounds.
    Within(Bytes, Bytes),
    /// Keeps the valid arguments of `free`.
    Freeable,
    Without(Target),
    /// Moves each target to the start of its object.
    Starts,
}

/// All classes, and all sets of targets.
pub(crate) struct TargetSets {
    classes: Vec<Description>,
    /// The sets, each in ascending order.
    sets: IndexSet<Rc<[Target]>, FxBuildHasher>,
    digests: Vec<Digest>,
    results: FxHashMap<(TargetSet, Operation), TargetSet>,
    overlaps: FxHashMap<[(TargetSet, Elements); 2], bool>,
}

impl TargetSets {
    pub(crate) fn new() -> Self {
        let (classes, sets, digests, results, overlaps) = Default::default();
        let mut all = Self { classes, sets, digests, results, overlaps };
        all.intern(&[]);
        all
    }

    pub(crate) fn add_class(&mut self, description: Description) -> Class {
        self.classes.push(description);
        Class::new(self.classes.len() - 1)
    }

    pub(crate) fn class(&self, class: Class) -> &Description {
        &self.classes[class.index()]
    }

    pub(crate) fn get(&self, set: TargetSet) -> &Rc<[Target]> {
        &self.sets[set.index()]
    }

    pub(crate) fn digest(&self, set: TargetSet) -> &Digest {
        &self.digests[set.index()]
    }

    /// The classes of a set, in ascending order.
    pub(crate) fn classes(&self, set: TargetSet) -> impl Iterator<Item = Class> + use<> {
        let targets = Rc::clone(self.get(set));
        (0..targets.len()).map(move |at| targets[at].class).dedup()
    }

    /// The class of all targets, if that is one declared object.
    pub(crate) fn only_object(&self, set: TargetSet) -> Option<Class> {
        let (first, last) = (self.get(set).first()?.class, self.get(set).last()?.class);
        (first == last && self.class(first).traits.contains(Traits::DECLARED)).then_some(first)
    }

    /// The set of the starts of the objects of `class`.
    pub(crate) fn start_of(&mut self, class: Class) -> TargetSet {
        self.of(vec![Target { class, offsets: Offsets::ZERO }])
    }

    /// A set that includes all `targets`.
    pub(crate) fn of(&mut self, mut targets: Vec<Target>) -> TargetSet {
        steps::charge(POINTS_TO_TARGET_COST, targets.len());
        targets.sort();
        let mut merged = Vec::with_capacity(targets.len());
        for group in by_class(&targets) {
            if self.class(group[0].class).traits.contains(Traits::LITERAL) {
                merged.push(Target { offsets: Offsets::ALL, ..group[0] });
            } else {
                merge(group, &mut merged);
            }
        }
        self.intern(&merged)
    }

    fn intern(&mut self, targets: &[Target]) -> TargetSet {
        if let Some(known) = self.sets.get_index_of(targets) {
            return TargetSet::new(known);
        }
        let offsets = targets.iter().map(|target| target.offsets).reduce(Offsets::join);
        let offsets = offsets.unwrap_or(Offsets::ZERO);
        let mut digest = Digest { traits: Traits::empty(), offsets, room: Bytes::MAX, classes: 0 };
        for target in targets {
            let class = self.class(target.class);
            let room = least_sum(class.size.least, least_negation(target.offsets.high));
            digest.traits |= class.traits;
            digest.room = digest.room.min(room);
            digest.classes |= 1 << (target.class.index() % 64);
        }
        self.digests.push(digest);
        TargetSet::new(self.sets.insert_full(targets.into()).0)
    }

    #[inline]
    pub(crate) fn union(&mut self, one: TargetSet, other: TargetSet) -> TargetSet {
        if one == other || other.is_empty() {
            one
        } else if one.is_empty() {
            other
        } else {
            self.apply(one, Operation::Union(other))
        }
    }

    pub(crate) fn apply(&mut self, set: TargetSet, operation: Operation) -> TargetSet {
        if let Some(&known) = self.results.get(&(set, operation)) {
            return known;
        }
        if let Operation::Union(other) = operation
            && self.get(set).starts_with(self.get(other))
        {
            // A set that has only got new classes starts with its earlier versions.
            self.results.insert((set, operation), set);
            return set;
        }
        let targets = match operation {
            Operation::Union(other) => self.extended(set, other, false),
            Operation::Widening(other) => self.extended(set, other, true),
            _ => self.get(set).iter().filter_map(|&it| self.image(it, operation)).collect(),
        };
        let result = if targets[..] == self.get(set)[..] { set } else { self.of(targets) };
        self.results.insert((set, operation), result);
        result
    }

    /// The targets of `old`, and those of `new` that it lacks.
    fn extended(&self, old: TargetSet, new: TargetSet, widens: bool) -> Vec<Target> {
        let mut targets = Vec::with_capacity(self.get(old).len() + 1);
        for groups in aligned(self.get(old), self.get(new)) {
            let (old, new) = groups.or_default();
            let is_new = |new: &&Target| !old.iter().any(|old| old.offsets.includes(new.offsets));
            if widens && !old.is_empty() && new.iter().any(|target| is_new(&target)) {
                targets.push(Target { offsets: hull(old).widen(hull(new)), ..old[0] });
            } else {
                targets.extend(old.iter().chain(new.iter().filter(is_new)));
            }
        }
        targets
    }

    /// What an operation with one operand makes of `target`.
    fn image(&self, target: Target, operation: Operation) -> Option<Target> {
        let (class, offsets) = (self.class(target.class), target.offsets);
        let offsets = match operation {
            Operation::Move(distances) => offsets.plus(distances),
            Operation::Access { is_write: true, .. }
                if class.traits.contains(Traits::READ_ONLY) =>
            {
                return None;
            }
            Operation::Access { start, end, .. } => {
                offsets.within(-start, class.size.last_start(end))?
            }
            Operation::Within(low, high) => offsets.within(low, high)?,
            Operation::Freeable if !class.traits.contains(Traits::HEAP) => return None,
            Operation::Freeable => offsets.within(0, 0)?,
            Operation::Without(removed) if target == removed => return None,
            Operation::Without(_) => offsets,
            Operation::Starts => Offsets::ZERO,
            Operation::Union(_) | Operation::Widening(_) => unreachable!("it has two operands"),
        };
        Some(Target { offsets, ..target })
    }

    /// Whether two sets may have an object in common.
    pub(crate) fn intersect(&mut self, one: TargetSet, other: TargetSet) -> bool {
        let all = Elements { starts: Offsets::ALL, bytes: 1 };
        self.overlap([(one, all), (other, all)])
    }

    /// Whether two accesses, each of some elements relative to some targets, may share a byte.
    pub(crate) fn overlap(&mut self, accesses: [(TargetSet, Elements); 2]) -> bool {
        let [(one, first), (other, second)] = accesses;
        if self.digest(one).classes & self.digest(other).classes == 0 {
            return false;
        }
        let at = |target: &Target, elements: Elements| Elements {
            starts: target.offsets.plus(elements.starts),
            ..elements
        };
        *self.overlaps.entry(accesses).or_insert_with(|| {
            aligned(&self.sets[one.index()], &self.sets[other.index()])
                .filter_map(EitherOrBoth::both)
                .flat_map(|(ours, theirs)| ours.iter().cartesian_product(theirs))
                .any(|(ours, theirs)| at(ours, first).overlaps(at(theirs, second)))
        })
    }
}

fn by_class(targets: &[Target]) -> impl Iterator<Item = &[Target]> {
    targets.chunk_by(|one, other| one.class == other.class)
}

/// The targets that two sorted lists have in each class.
fn aligned<'t>(
    one: &'t [Target],
    other: &'t [Target],
) -> impl Iterator<Item = EitherOrBoth<&'t [Target]>> {
    by_class(one).merge_join_by(by_class(other), |ours, theirs| ours[0].class.cmp(&theirs[0].class))
}

fn hull(group: &[Target]) -> Offsets {
    group.iter().map(|target| target.offsets).reduce(Offsets::join).expect("no group is empty")
}

/// Appends a few targets to `merged` that include the sorted `group` of targets in one class.
/// Different members stay apart, also within the elements of an array.
fn merge(group: &[Target], merged: &mut Vec<Target>) {
    let first = merged.len();
    for &(mut new) in group {
        let belongs_to = |old: Offsets, new: Offsets| {
            let stride = old.join(new).stride;
            let is_adjacent = (new.range() - old.range()).abs().low <= stride.into();
            is_adjacent && (stride == old.stride || stride == new.stride)
        };
        while let Some(at) =
            merged[first..].iter().position(|it| belongs_to(it.offsets, new.offsets))
        {
            new.offsets = merged.remove(first + at).offsets.join(new.offsets);
        }
        merged.push(new);
    }
    if merged.len() - first > MAX_OFFSETS {
        merged.truncate(first);
        merged.push(Target { offsets: hull(group), ..group[0] });
    }
    merged[first..].sort_unstable();
}
