// SPDX-License-Identifier: Apache-2.0
//! The flags at the entries of units.
//!
//! Each call records how its caller has changed the flags. So new flags reach all callees without an
//! analysis of the units in between, and only the units that have read them become stale.

use cpa_core::domain::Unit;
use cpa_heap_values::flags::{Changes, FlagVector};
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

use crate::heap::Heap;
use crate::relations::RelationId;

/// What a unit has to do with flags.
#[derive(Clone, Default)]
pub(crate) struct UnitFlags {
    /// The flags at its entry.
    pub(crate) entry: FlagVector,
    /// All flags of the fields whose flags it has read itself.
    pub(crate) read: FlagVector,
    /// All flags of the fields that it or one of its callees accesses.
    pub(crate) used: FlagVector,
    /// The changes between its entry and its calls of each unit, in its latest analysis.
    pub(crate) calls: IndexMap<Unit, Changes, FxBuildHasher>,
    /// The first relation that has been proposed since that analysis began.
    pub(crate) first_new_relation: RelationId,
}

impl Heap {
    /// Notes that the current unit calls another one after some changes.
    pub(crate) fn note_call(&mut self, callee: Unit, changes: &Changes) {
        let caller = &mut self.flags[self.schedule.current.index()];
        let known = caller.calls.entry(callee).or_insert_with(|| changes.clone());
        *known = known.join(changes);
        let flags = changes.applied_to(&caller.entry);
        self.extend_entry(callee, flags);
    }

    /// Makes the entry of a unit include some flags, and those of its callees what follows from them.
    pub(crate) fn extend_entry(&mut self, unit: Unit, flags: FlagVector) {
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
