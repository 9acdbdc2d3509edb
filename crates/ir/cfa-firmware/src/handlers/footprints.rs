// SPDX-License-Identifier: Apache-2.0
//! What a step or a handler reads and writes, and whether the two commute.

use std::collections::BTreeMap;

use cfa::RegionId;
use cfa_analysis::Effects;
use cfa_analysis::memory::{ObjectSet, Tag};

use super::pointers::Pointers;

/// The objects that some accesses may reach within one region.
#[derive(Clone, Default)]
pub(super) struct Reach {
    objects: ObjectSet,
    /// Whether they may also reach any object that is not [sealed](super::pointers).
    is_wild: bool,
    /// Whether they may reach some object that is not sealed.
    is_open: bool,
}

impl Reach {
    /// What a pointer with the points-to set `objects` reaches. `is_wild` adds all that is not sealed.
    pub(super) fn new(objects: ObjectSet, is_wild: bool, pointers: &Pointers<'_>) -> Self {
        let is_wild = is_wild
            || objects.contains(Tag::Unknown as usize)
            || real_objects(&objects).next().is_none();
        Self { is_wild, is_open: is_wild || !pointers.are_sealed(&objects), objects }
    }

    fn overlaps(&self, other: &Self) -> bool {
        self.is_wild && other.is_open
            || self.is_open && other.is_wild
            || real_objects(&self.objects).any(|it| other.objects.contains(it))
    }
}

/// What is accessed in each region.
#[derive(Clone, Default)]
pub(super) struct Places(BTreeMap<RegionId, Reach>);

impl Places {
    fn add(&mut self, other: &Self) {
        for (&region, new) in &other.0 {
            let known = self.0.entry(region).or_default();
            known.objects.union_with(&new.objects);
            known.is_wild |= new.is_wild;
            known.is_open |= new.is_open;
        }
    }

    pub(super) fn overlap(&self, other: &Self) -> bool {
        self.0.iter().any(|(region, ours)| other.0.get(region).is_some_and(|it| ours.overlaps(it)))
    }
}

/// The members of `set`, without those that stand for the absence of an object.
fn real_objects(set: &ObjectSet) -> impl Iterator<Item = usize> {
    set.iter().filter(|&object| object > Tag::Unknown as usize)
}

/// What some operations do to global variables and to memory.
#[derive(Clone, Default)]
pub(super) struct Footprint {
    pub(super) effects: Effects,
    loads: Places,
    pub(super) stores: Places,
    /// The objects on whose lifetimes the operations depend.
    pub(super) objects: ObjectSet,
}

impl Footprint {
    /// The footprint of an operation that has `effects` within `reach`.
    pub(super) fn new(effects: Effects, reach: Reach) -> Self {
        let [loads, stores] = [&effects.loads, &effects.stores]
            .map(|regions| Places(regions.iter().map(|&it| (it, reach.clone())).collect()));
        Self { effects, loads, stores, objects: reach.objects }
    }

    pub(super) fn add(&mut self, other: &Self) {
        self.effects.add(&other.effects);
        self.loads.add(&other.loads);
        self.stores.add(&other.stores);
        self.objects.union_with(&other.objects);
    }

    fn has_accesses(&self) -> bool {
        self.effects.vars().next().is_some() || !self.effects.regions().is_empty()
    }
}

/// What some handlers may do.
#[derive(Clone, Default)]
pub(super) struct Interference {
    /// The footprint of all their operations.
    pub(super) all: Footprint,
    /// The footprint of the operations after which the interrupted code may go on. That code never
    /// sees what a handler writes on its way to `exit`.
    pub(super) lasting: Footprint,
    /// Whether they check for leaks, which depend on all memory.
    pub(super) checks_leaks: bool,
}

impl Interference {
    pub(super) fn add(&mut self, other: &Self) {
        self.all.add(&other.all);
        self.lasting.add(&other.lasting);
        self.checks_leaks |= other.checks_leaks;
    }

    /// Whether the handlers may depend on any object.
    pub(super) fn reads_everything(&self) -> bool {
        self.checks_leaks || self.all.effects.unsupported
    }

    /// Whether the handlers may read what `step` writes.
    pub(super) fn observes(&self, step: &Footprint) -> bool {
        let Effects { writes, stores, .. } = &step.effects;
        self.reads_everything() && !(writes.is_empty() && stores.is_empty())
            || !writes.is_disjoint(&self.all.effects.reads)
            || step.stores.overlap(&self.all.loads)
    }

    /// Whether the handlers may write what `step` accesses, and then let its code go on.
    pub(super) fn disturbs(&self, step: &Footprint) -> bool {
        let Footprint { effects, stores, .. } = &self.lasting;
        effects.unsupported && step.has_accesses()
            || step.effects.vars().any(|var| effects.writes.contains(&var))
            || step.loads.overlap(stores)
            || step.stores.overlap(stores)
    }
}
