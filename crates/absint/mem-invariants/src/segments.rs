// SPDX-License-Identifier: Apache-2.0
//! The flags within a segment of a unit.
//!
//! ```c
//! config.name = strdup(name);   // a later round finds that this sets a further flag
//! for (int i = 0; i < count; i++) total += sizes[i];
//! ```
//!
//! The loop does not read the flags of `config.name`, and should not be analysed again. So a segment
//! is treated like a callee: its states record only the changes since its start.

use mem_values::{Changes, FieldId, FlagVector, Flags};

use crate::{Heap, UnitFlags};

/// A segment whose analysis is under way.
#[derive(Clone)]
pub(crate) struct Segment {
    /// The flags of the unit apart from the segment.
    pub(crate) outside: UnitFlags,
    /// The changes from the entry of the unit to the start of the segment.
    pub(crate) changes: Changes,
    /// Whether flags have grown that the segment has read.
    pub(crate) is_outdated: bool,
}

impl UnitFlags {
    /// The flags at the entry of the unit, even within a segment.
    pub(crate) fn entry_of_unit(&self) -> &FlagVector {
        self.segment.as_ref().map_or(&self.entry, |segment| &segment.outside.entry)
    }

    /// Exchanges what a segment has of its own.
    fn exchange(&mut self, other: &mut Self) {
        std::mem::swap(&mut self.entry, &mut other.entry);
        std::mem::swap(&mut self.read, &mut other.read);
        std::mem::swap(&mut self.calls, &mut other.calls);
    }

    /// Adds the reads and calls of the current segment to those of its unit. Returns the flags of the
    /// segment, unless they are outdated.
    pub(crate) fn end_segment(&mut self) -> Option<Self> {
        let Segment { outside: mut flags, changes, is_outdated } = *self.segment.take()?;
        self.exchange(&mut flags);
        self.read = self.read.union(&flags.read);
        for (&callee, later) in &flags.calls {
            self.add_call(callee, &changes.then(later));
        }
        (!is_outdated).then_some(flags)
    }
}

impl Heap {
    /// Begins a segment, and removes what the `changes` of the states at its start have in common.
    pub fn begin_segment(&mut self, changes: Vec<&mut Changes>) {
        let mut common = changes[0].clone();
        for other in &changes[1..] {
            common.set = common.set.intersection(&other.set);
            common.cleared = common.cleared.intersection(&other.cleared);
        }
        // The keys of partitions depend on these variables.
        for field in self.tables.statuses.iter().filter_map(|&var| self.field_of_variable(var)) {
            common.set.set(field, common.set.get(field) - Flags::VALUE);
        }
        for own in changes {
            own.cleared = own.cleared.difference(&common.cleared);
            own.set = own.set.difference(&common.set.difference(&own.cleared));
        }
        let unit = &mut self.flags[self.schedule.current.index()];
        let mut outside =
            UnitFlags { entry: common.applied_to(&unit.entry), ..UnitFlags::default() };
        unit.exchange(&mut outside);
        unit.segment = Some(Box::new(Segment { outside, changes: common, is_outdated: false }));
    }

    /// The changes from the entry of the current unit to the start of its current segment, if it has one.
    pub fn changes_before_segment(&self) -> Option<&Changes> {
        Some(&self.flags[self.schedule.current.index()].segment.as_ref()?.changes)
    }

    /// The flags of `field` that may have been set since the entry of the current unit, in a state with
    /// these `changes`.
    pub fn set_since_entry(&self, changes: &Changes, field: FieldId) -> Flags {
        match self.changes_before_segment() {
            Some(earlier) => changes.get(field, &earlier.set),
            None => changes.set.get(field),
        }
    }

    /// Whether the flags that an `earlier` analysis of the current segment has read are the same now. If
    /// so, passes the present flags to its callees.
    pub(crate) fn repeat_flags(&mut self, earlier: &UnitFlags) -> bool {
        let own = &mut self.flags[self.schedule.current.index()];
        if own.entry.exceeds_within(&earlier.entry, &earlier.read)
            || earlier.entry.exceeds_within(&own.entry, &earlier.read)
        {
            return false;
        }
        own.read = earlier.read.clone();
        earlier.calls.iter().for_each(|(&callee, changes)| self.note_call(callee, changes));
        true
    }
}
