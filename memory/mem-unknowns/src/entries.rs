// SPDX-License-Identifier: Apache-2.0
//! The flags at the entries of units.
//!
//! Each call records how its caller has changed the flags. So new flags reach all callees without an
//! analysis of the units in between, and only the units that have read them become stale.

use cpa_core::domain::{Schedule, Unit, Unknowns};
use indexmap::IndexMap;
use mem_values::flags::{Changes, FieldId, FlagVector, Flags};
use rustc_hash::FxBuildHasher;

use crate::heap::Heap;
use crate::relations::RelationId;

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
        loop {
            let latest = std::mem::take(&mut self.new_fields.of_this_round);
            let due = std::mem::replace(&mut self.new_fields.of_last_round, latest);
            self.extend_entry(Unit::START, due);
            if self.new_fields.of_last_round.is_empty() || !self.schedule.stale.is_clear() {
                break;
            }
        }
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
        let known = caller.calls.entry(callee).or_insert_with(|| changes.clone());
        *known = known.join(changes);
        let flags = changes.applied_to(&caller.entry);
        self.extend_entry(callee, flags);
    }

    /// Adds `flags` to one `field` at the start of the program, and at the entries that they reach.
    /// Unlike [`Self::extend_entry`], this takes no time for the other fields.
    pub(crate) fn add_initial_flags(&mut self, field: FieldId, flags: Flags) {
        let mut waiting = vec![(Unit::START, flags)];
        while let Some((unit, flags)) = waiting.pop() {
            let own = &mut self.flags[unit.index()];
            let new = flags - own.entry.get(field);
            if new.is_empty() {
                continue;
            }
            own.entry.add(field, new);
            if own.read.get(field).intersects(new) {
                self.schedule.stale.insert(unit.index());
            }
            if !self.schedule.stale.contains(unit.index()) {
                for (&callee, changes) in &own.calls {
                    waiting.push((callee, new - changes.cleared.get(field)));
                }
            }
        }
    }

    /// Adds `flags` to the entry of `unit`, and propagates the consequences to the entries of its
    /// callees.
    pub fn extend_entry(&mut self, unit: Unit, flags: FlagVector) {
        let mut waiting = vec![(unit, flags)];
        while let Some((unit, flags)) = waiting.pop() {
            let own = &mut self.flags[unit.index()];
            if flags.is_subset(&own.entry) {
                continue;
            }
            if flags.exceeds_within(&own.entry, &own.read) {
                self.schedule.stale.grow_and_insert(unit.index());
            }
            own.entry = own.entry.union(&flags);
            // The next analysis of a stale unit passes them on, with what it then knows.
            if self.schedule.stale.contains(unit.index()) {
                continue;
            }
            for (&callee, changes) in &own.calls {
                waiting.push((callee, changes.applied_to(&own.entry)));
            }
        }
    }
}
