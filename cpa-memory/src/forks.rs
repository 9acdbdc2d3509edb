// SPDX-License-Identifier: Apache-2.0
//! Copies of the fixpoint in which different units are analysed at the same time, and how they are merged.
//!
//! The receiver first absorbs the unknowns of a fork. That makes those of its own analyses stale that
//! have read smaller ones. Then the fork absorbs those of the receiver, which does the same there. An
//! analysis that is not stale after that holds for the merged unknowns, wherever it has run.

use cpa_core::domain::{AdoptedAnalyses, Forkable, Unit};
use mem_unknowns::{Heap, Renaming};

use crate::MemoryDomain;
use crate::keys::{Context, Passed};
use crate::state::State;
use crate::units::Summary;

impl State {
    /// Translates the ids of units, fields and target sets in this state from the heap `fork` to
    /// `receiver`, which has absorbed that heap.
    fn rename(&mut self, renaming: &mut Renaming, receiver: &mut Heap, fork: &Heap) {
        self.unit = renaming.unit(self.unit);
        self.changes = renaming.changes(&self.changes);
        for segment in &mut self.segments {
            segment.elements.class = renaming.class(segment.elements.class);
        }
        for object in &mut self.objects {
            object.targets = renaming.set(object.targets, &mut receiver.sets, &fork.sets);
        }
        let of_objects = self.objects.iter_mut().map(|object| &mut object.provenance);
        for provenance in of_objects.chain(self.cells.iter_mut().map(|cell| &mut cell.provenance)) {
            provenance.field = provenance.field.map(|field| renaming.field(field));
        }
    }
}

impl Forkable for MemoryDomain {
    type Renaming = Renaming;

    fn split(&mut self, count: usize) -> Vec<Self> {
        self.heap.divisions.have_changed = false;
        vec![self.clone(); count]
    }

    fn is_compatible(&self, fork: &Self) -> bool {
        self.heap.has_divisions_of(&fork.heap) && !self.heap.threads.are_analysed
    }

    fn rename_context(&mut self, other: &Self, units: &[Unit], context: &mut Context) {
        for passed in context {
            if let Passed::Object(class, _) = passed {
                *class = self.heap.class_for(&other.heap, *class, units);
            }
        }
    }

    fn absorb(&mut self, fork: &Self, units: &[Unit]) -> Option<Renaming> {
        let mut renaming = self.heap.absorb(&fork.heap, units.to_vec()).ok()?;
        self.heap.absorb_caches(&fork.heap, &mut renaming);
        Some(renaming)
    }

    fn rename_state(&mut self, fork: &Self, renaming: &mut Renaming, state: &mut State) {
        state.rename(renaming, &mut self.heap, &fork.heap);
    }

    fn rename_summary(&mut self, fork: &Self, renaming: &mut Renaming, summary: &mut Summary) {
        summary.uses = renaming.flags(&summary.uses);
        summary.exits.values_mut().for_each(|exit| self.rename_state(fork, renaming, exit));
    }

    fn adopt(
        &mut self,
        mut fork: Self,
        renaming: &Renaming,
        adopted: &[(Unit, Unit)],
        units_in_fork: Vec<Unit>,
    ) -> AdoptedAnalyses {
        // For each unit, the entry flags on the side whose analysis does not count.
        let of_fork = |unit: &Unit| renaming.flags(&fork.heap.flags[unit.index()].entry);
        let mut other_entries = Vec::from_iter(units_in_fork.iter().map(of_fork));
        for &(theirs, own) in adopted {
            let mut flags = renaming.unit_flags(&fork.heap.flags[theirs.index()]);
            let known = &mut self.heap.flags[own.index()];
            flags.used = flags.used.union(&known.used);
            other_entries[own.index()] = std::mem::replace(known, flags).entry;
        }
        if fork.heap.absorb(&self.heap, units_in_fork).is_err() {
            fork.heap.schedule.stale.insert_range(..);
        }
        let analyses = self.heap.schedule.adopt(&fork.heap.schedule, adopted);
        self.heap.adopt_readers(&fork.heap, renaming, &analyses);
        for (index, flags) in other_entries.into_iter().enumerate() {
            self.heap.extend_entry(Unit::new(index), flags);
        }
        analyses
    }
}
