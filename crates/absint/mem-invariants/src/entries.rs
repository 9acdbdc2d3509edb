// SPDX-License-Identifier: Apache-2.0
//! The flags at the entries of units.
//!
//! Each call records how its caller has changed the flags. So new flags reach all callees without an
//! analysis of the units in between, and only the units that have read them become stale.

use std::sync::Arc;

use cfa::{EdgeId, Fault};
use cpa_core::domain::{Dependences, Schedule, Unit, Unknowns};
use cpa_core::domain::{Hypothesis, Known};
use indexmap::IndexMap;
use mem_values::{Changes, FieldId, FlagVector, Flags};
use rustc_hash::FxBuildHasher;

use crate::heap::Heap;
use crate::relations::RelationId;
use crate::segments::Segment;

/// The field flags at the entry of a unit, and how the unit reads and changes flags.
#[derive(Clone, Default)]
pub struct UnitFlags {
    /// The flags of all fields at the entry of the unit.
    pub entry: FlagVector,
    /// A mask with all flags set for each field whose flags the unit itself has read.
    pub read: FlagVector,
    /// A mask with all flags set for each field that the unit or one of its callees accesses.
    pub used: FlagVector,
    /// For each called unit, how the flags have changed between this unit's entry and the calls, in
    /// the latest analysis.
    pub calls: IndexMap<Unit, Changes, FxBuildHasher>,
    /// The first relation that has been proposed since the latest analysis of the unit began.
    pub first_new_relation: RelationId,
    /// The segment that is being analysed. Until its end, `entry`, `read` and `calls` concern the segment.
    pub(crate) segment: Option<Box<Segment>>,
}

/// The new fields that are indeterminate at the start of the program, but do not have that flag yet.
///
/// ```c
/// struct options options;
/// memset(&options, 0, sizeof options);
/// global.level = options.level;   // the first access of this field
/// ```
///
/// The `memset` has not written a field that did not exist then. If the load saw it as indeterminate, any
/// number would reach the invariant of `global.level`, and stay there. So a field gets that flag only after
/// a whole round in which its writers could run again.
#[derive(Clone, Default)]
pub(crate) struct NewFields {
    of_this_round: FlagVector,
    of_last_round: FlagVector,
}

impl NewFields {
    pub(crate) fn add(&mut self, field: FieldId, flags: Flags) {
        self.of_this_round.set(field, flags);
    }
}

impl Unknowns for Heap {
    fn hypotheses(&self, alarms: &[(EdgeId, Fault, Known)]) -> Vec<(Hypothesis, Vec<EdgeId>)> {
        self.guess_hypotheses(alarms)
    }

    fn assume(&mut self, hypothesis: Hypothesis) {
        self.hypothesis = Some(hypothesis);
    }

    fn schedule(&mut self) -> &mut Schedule {
        &mut self.schedule
    }

    /// Adds the flag and scheduling entries for a new unit, which is not stale at first.
    fn add_unit(&mut self) {
        self.flags.push(UnitFlags::default());
        self.schedule.add_unit();
    }

    /// Ends a round of the fixpoint by adding the delayed initial flags of new fields to the
    /// program's entry. If no unit is stale afterwards, no such flags are outstanding.
    fn end_round(&mut self) {
        self.end_round_of_threads();
        self.merge_classes();
        loop {
            let latest = std::mem::take(&mut self.new_fields.of_this_round);
            let due = std::mem::replace(&mut self.new_fields.of_last_round, latest);
            self.extend_entry(Unit::START, due);
            if self.new_fields.of_last_round.is_empty() || !self.schedule.stale.is_clear() {
                break;
            }
        }
    }

    fn repeat_segment(&mut self, earlier: &Dependences) -> bool {
        earlier.downcast_ref().is_some_and(|earlier| self.repeat_flags(earlier))
    }

    fn end_segment(&mut self) -> Option<Dependences> {
        Some(Arc::new(self.flags[self.schedule.current.index()].end_segment()?))
    }

    /// The number of relations between the fields that the current unit has read.
    fn refinements(&self) -> usize {
        let read = &self.flags[self.schedule.current.index()].read;
        let known = self.relations.iter();
        known.filter(|it| it.fields.iter().any(|&field| !read.get(field).is_empty())).count()
    }

    fn invariants(&self) -> Vec<(cfa::Span, String)> {
        self.described_invariants(&self.ir)
    }
}

impl Heap {
    /// Records that the current unit calls `callee` after the flag changes `changes`, and extends
    /// the entry flags of `callee` accordingly.
    pub fn note_call(&mut self, callee: Unit, changes: &Changes) {
        let caller = &mut self.flags[self.schedule.current.index()];
        caller.add_call(callee, changes);
        let entry = &self.flags[self.schedule.current.index()].entry;
        if !changes.stay_within(entry, self.flags[callee.index()].entry_of_unit()) {
            self.extend_entry(callee, changes.applied_to(entry));
        }
    }

    /// Adds `flags` to one `field` at the start of the program, and at the entries that they reach.
    /// Unlike [`Self::extend_entry`], this takes no time for the other fields.
    pub(crate) fn add_initial_flags(&mut self, field: FieldId, flags: Flags) {
        self.propagate(Unit::START, (field, flags));
    }

    /// Adds `flags` to the entry of `unit`, and propagates the consequences to the entries of its
    /// callees.
    pub(crate) fn extend_entry(&mut self, unit: Unit, flags: FlagVector) {
        self.propagate(unit, flags);
    }

    fn propagate(&mut self, unit: Unit, flags: impl Growth) {
        let mut waiting = vec![(unit, flags)];
        while let Some((unit, flags)) = waiting.pop() {
            let mut is_stale = self.schedule.stale.contains(unit.index());
            self.flags[unit.index()].extend(flags, &mut is_stale, &mut waiting);
            self.schedule.stale.set(unit.index(), is_stale);
        }
    }
}

impl UnitFlags {
    pub(crate) fn add_call(&mut self, callee: Unit, changes: &Changes) {
        let known = self.calls.entry(callee).or_insert_with(|| changes.clone());
        *known = known.join(changes);
    }

    /// Adds `flags` to the entry of the unit, and what becomes of them to the `callees`.
    fn extend<G: Growth>(
        &mut self,
        mut flags: G,
        is_stale: &mut bool,
        callees: &mut Vec<(Unit, G)>,
    ) {
        if let Some(segment) = &mut self.segment {
            let at_start = flags.after(&segment.changes);
            segment.outside.extend(flags, is_stale, callees);
            flags = at_start;
        }
        let Some(was_read) = flags.add_to(self) else { return };
        *is_stale |= was_read;
        if let Some(segment) = &mut self.segment {
            segment.is_outdated |= was_read;
        }
        // The next analysis of a stale unit passes the flags on, with what it then knows.
        if !*is_stale {
            callees
                .extend(self.calls.iter().map(|(&callee, changes)| (callee, flags.after(changes))));
        }
    }
}

/// Flags that arrive at the entry of a unit: those of one field, or of all.
trait Growth {
    /// Adds the flags to the entry of `unit`. Returns whether the unit has read a field that gets new
    /// flags, or `None` if no field does.
    fn add_to(&mut self, unit: &mut UnitFlags) -> Option<bool>;

    /// The flags that are left after some `changes`.
    fn after(&self, changes: &Changes) -> Self;
}

impl Growth for (FieldId, Flags) {
    fn add_to(&mut self, unit: &mut UnitFlags) -> Option<bool> {
        let (field, new) = self;
        *new -= unit.entry.get(*field);
        unit.entry.add(*field, *new);
        (!new.is_empty()).then(|| unit.read.get(*field).intersects(*new))
    }

    fn after(&self, changes: &Changes) -> Self {
        let &(field, flags) = self;
        (field, flags - changes.cleared.get(field))
    }
}

impl Growth for FlagVector {
    fn add_to(&mut self, unit: &mut UnitFlags) -> Option<bool> {
        if self.is_subset(&unit.entry) {
            return None;
        }
        let was_read = self.exceeds_within(&unit.entry, &unit.read);
        let new = self.difference(&unit.entry);
        unit.entry = unit.entry.union(self);
        *self = new;
        Some(was_read)
    }

    fn after(&self, changes: &Changes) -> Self {
        self.difference(&changes.cleared)
    }
}
