// SPDX-License-Identifier: Apache-2.0
//! Points-to sets. Each is stored once, and the results of operations on sets are remembered, so
//! that most steps of the analysis take the same time for large sets as for small ones.

use std::rc::Rc;

use cfa::Holder;
use indexmap::IndexSet;
use itertools::{EitherOrBoth, Itertools};
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::POINTS_TO_TARGET_COST;
use crate::classes::{Class, Description, Traits};
use crate::offsets::{Bytes, Elements, Offsets, least_negation, least_sum};

/// The most sets of offsets that are told apart in one class, such as those of members.
const MAX_OFFSETS: usize = 12;

/// The most member arrays that are told apart in one class.
const MAX_MEMBERS: usize = 16;

cfa::entity!(
    /** The places of a member array in the objects of a class, as an index into [`TargetSets`]. */
    Member,
    "m"
);

impl Member {
    const NONE: Self = Self(0);
}

/// Where a pointer may point within the objects of a class.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Target {
    pub(crate) class: Class,
    /// The array whose [bounds](crate::members) the pointer has.
    member: Member,
    pub(crate) offsets: Offsets,
}

impl Target {
    fn new(class: Class, offsets: Offsets) -> Self {
        Self { class, member: Member::NONE, offsets }
    }

    fn is_bounded(&self) -> bool {
        self.member != Member::NONE
    }

    fn unbounded(&self) -> Self {
        Self::new(self.class, self.offsets)
    }

    /// Whether it includes an `other` target in the same class.
    fn includes(&self, other: &Self) -> bool {
        (!self.is_bounded() || self.member == other.member) && self.offsets.includes(other.offsets)
    }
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
    /// Whether a target has the bounds of a member array.
    pub(crate) has_members: bool,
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
    /// Gives the targets the bounds of an array of some size, which starts at one of the other targets.
    Bound(TargetSet, Bytes, Holder),
    /// Passes the bounds of the first holder to the second, and removes all others.
    Pass(Holder, Holder),
    /// Removes such bounds.
    Unbound,
}

/// All classes, and all sets of targets.
pub(crate) struct TargetSets {
    classes: Vec<Description>,
    /// The sets, each in ascending order.
    sets: IndexSet<Rc<[Target]>, FxBuildHasher>,
    digests: Vec<Digest>,
    /// The member arrays from the second [`Member`] on, each with who has its bounds.
    members: IndexSet<(Elements, Holder), FxBuildHasher>,
    results: FxHashMap<(TargetSet, Operation), TargetSet>,
    overlaps: FxHashMap<[(TargetSet, Elements); 2], bool>,
}

impl TargetSets {
    pub(crate) fn new() -> Self {
        let (classes, sets, digests, members, results, overlaps) = Default::default();
        let mut all = Self { classes, sets, digests, members, results, overlaps };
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

    /// The array whose bounds `target` has, if any.
    pub(crate) fn member_of(&self, target: &Target) -> Option<Elements> {
        target.is_bounded().then(|| self.members[target.member.index() - 1].0)
    }

    /// The same targets, without the bounds of member arrays.
    #[inline]
    pub(crate) fn unbounded(&mut self, set: TargetSet) -> TargetSet {
        if self.digest(set).has_members { self.apply(set, Operation::Unbound) } else { set }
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
        self.of(vec![Target::new(class, Offsets::ZERO)])
    }

    /// A set that includes all `targets`.
    pub(crate) fn of(&mut self, mut targets: Vec<Target>) -> TargetSet {
        steps::charge(POINTS_TO_TARGET_COST, targets.len());
        targets.sort();
        let mut merged = Vec::with_capacity(targets.len());
        for group in by_class(&targets) {
            if self.class(group[0].class).traits.intersects(Traits::LITERAL | Traits::UNMODELLED) {
                merged.push(Target::new(group[0].class, Offsets::ALL));
            } else if group.last().is_some_and(Target::is_bounded) {
                merge_by_members(group, &mut merged);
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
        let (traits, has_members) = (Traits::empty(), targets.iter().any(Target::is_bounded));
        let mut digest = Digest { traits, offsets, room: Bytes::MAX, has_members, classes: 0 };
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
            Operation::Bound(starts, size, holder) => self.bounded(set, starts, size, holder),
            Operation::Pass(from, to) => {
                Rc::clone(self.get(set)).iter().map(|it| self.passed(it, from, to)).collect()
            }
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
            let is_new = |new: &&Target| !old.iter().any(|old| old.includes(new));
            if widens && !old.is_empty() && new.iter().any(|target| is_new(&target)) {
                widen(old, new, &mut targets);
            } else {
                targets.extend(old.iter().chain(new.iter().filter(is_new)));
            }
        }
        targets
    }

    /// The targets of `set`, each with the bounds of the arrays of `bytes` bytes at the `starts` in its class.
    fn bounded(
        &mut self,
        set: TargetSet,
        starts: TargetSet,
        bytes: Bytes,
        holder: Holder,
    ) -> Vec<Target> {
        let mut targets = Vec::new();
        for groups in aligned(&self.sets[set.index()], &self.sets[starts.index()]) {
            let (own, starts) = groups.or_default();
            if starts.is_empty() {
                targets.extend(own.iter().map(Target::unbounded));
            }
            for start in starts {
                let array = Elements { starts: start.offsets.unbounded(), bytes };
                let number = if array.have_gaps() {
                    self.members.insert_full((array, holder)).0 + 1
                } else {
                    0
                };
                targets.extend(own.iter().map(|&it| Target { member: Member::new(number), ..it }));
            }
        }
        targets
    }

    fn passed(&mut self, target: &Target, from: Holder, to: Holder) -> Target {
        let bounds = target.member.index().checked_sub(1).map(|at| self.members[at]);
        match bounds.filter(|&(_, holder)| holder == from) {
            Some((array, _)) => Target {
                member: Member::new(self.members.insert_full((array, to)).0 + 1),
                ..*target
            },
            None => target.unbounded(),
        }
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
            Operation::Without(removed) if target.unbounded() == removed.unbounded() => {
                return None;
            }
            Operation::Without(_) => offsets,
            Operation::Starts => return Some(Target::new(target.class, Offsets::ZERO)),
            Operation::Unbound => return Some(target.unbounded()),
            Operation::Union(_)
            | Operation::Widening(_)
            | Operation::Bound(..)
            | Operation::Pass(..) => {
                unreachable!("it needs more than the target")
            }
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

fn by_member(group: &[Target]) -> impl Iterator<Item = &[Target]> {
    group.chunk_by(|one, other| one.member == other.member)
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

/// Appends the widening of the `old` targets in one class by `new` ones to `targets`.
fn widen(old: &[Target], new: &[Target], targets: &mut Vec<Target>) {
    if !old[0].is_bounded() || !new[0].is_bounded() {
        return targets.push(Target::new(old[0].class, hull(old).widen(hull(new))));
    }
    for parts in
        by_member(old).merge_join_by(by_member(new), |old, new| old[0].member.cmp(&new[0].member))
    {
        match parts {
            EitherOrBoth::Both(old, new) => {
                targets.push(Target { offsets: hull(old).widen(hull(new)), ..old[0] });
            }
            EitherOrBoth::Left(part) | EitherOrBoth::Right(part) => targets.extend(part),
        }
    }
}

/// Applies [`merge`] to the targets of each member array in a `group`, unless those are too many.
fn merge_by_members(group: &[Target], merged: &mut Vec<Target>) {
    if by_member(group).count() > MAX_MEMBERS {
        return merge(&group.iter().map(Target::unbounded).sorted().collect_vec(), merged);
    }
    let first = merged.len();
    for part in by_member(group) {
        let is_new = |new: &&Target| !merged[first..].iter().any(|old| old.includes(new));
        let rest = Vec::from_iter(part.iter().filter(is_new).copied());
        merge(&rest, merged);
    }
}

/// Appends a few targets to `merged` that include the sorted `group` of targets with one class and the same bounds.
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
