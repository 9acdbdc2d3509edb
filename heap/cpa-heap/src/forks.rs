// SPDX-License-Identifier: Apache-2.0
//! Copies of the fixpoint in which different units are analysed at the same time, and how they are merged.
//!
//! The receiver first absorbs the unknowns of a fork. That makes those of its own analyses stale that
//! have read smaller ones. Then the fork absorbs those of the receiver, which does the same there. An
//! analysis that is not stale after that holds for the merged unknowns, wherever it has run.

use std::collections::BTreeMap;
use std::sync::Arc;

use cpa_core::domain::{Merged, ParallelUnits, Unit};
use cpa_heap_unknowns::{Heap, Renaming};
use cpa_heap_values::flags::FlagVector;
use linear_forms::generalisation::Purpose;

use crate::HeapDomain;
use crate::keys::{Key, Passed};
use crate::state::State;
use crate::units::Updates;

impl State {
    /// Translates the ids of units, fields and target sets in this state from the heap `fork` to
    /// `receiver`, which has absorbed that heap.
    fn rename(&mut self, renaming: &mut Renaming, receiver: &mut Heap, fork: &Heap) {
        self.unit = renaming.unit(self.unit);
        self.changes = renaming.changes(&self.changes);
        for object in &mut self.objects {
            object.targets = renaming.set(object.targets, &mut receiver.sets, &fork.sets);
        }
        let of_objects = self.objects.iter_mut().map(|object| &mut object.provenance);
        for provenance in of_objects.chain(self.cells.iter_mut().map(|cell| &mut cell.provenance)) {
            provenance.field = provenance.field.map(|field| renaming.field(field));
        }
    }
}

/// The merge of a fork into the receiving domain, after the receiver has absorbed the fork's
/// unknowns.
struct Merge<'a> {
    receiver: &'a mut HeapDomain,
    fork: HeapDomain,
    renaming: Renaming,
}

impl Merge<'_> {
    fn renamed(&mut self, mut state: State) -> State {
        state.rename(&mut self.renaming, &mut self.receiver.heap, &self.fork.heap);
        state
    }

    /// Makes the entry state of the unit `own` include the entry state of `theirs`, its counterpart
    /// in the fork. Returns whether the fork's analysis holds for the whole merged entry state.
    fn merge_entry(&mut self, theirs: Unit, own: Unit) -> bool {
        let has_grown_here = self.receiver.units[own.index()].updates.has_entry_grown;
        let data = &mut self.fork.units[theirs.index()];
        let Some(entry) = data.entry.take().filter(|_| data.updates.has_entry_grown) else {
            return !has_grown_here;
        };
        let growths = std::mem::take(&mut data.growths);
        let mut entry = self.renamed(Arc::unwrap_or_clone(entry));
        let (heap, data) = (&mut self.receiver.heap, &mut self.receiver.units[own.index()]);
        for (edge, count) in growths {
            let known = data.growths.entry(edge).or_default();
            *known = count.max(*known);
        }
        let mut is_covered = true;
        if let Some(known) = data.entry.as_deref().filter(|_| has_grown_here) {
            is_covered = entry.includes(heap, &mut known.clone(), true);
            if known.includes(heap, &mut entry, true) {
                return is_covered;
            }
            if !is_covered {
                entry =
                    State::join(heap, [&mut known.clone(), &mut entry], Purpose::Interface(None));
            }
        }
        data.entry = Some(Arc::new(entry));
        (data.is_called, data.updates.has_entry_grown) = (true, true);
        heap.schedule.stale.insert(own.index());
        is_covered
    }

    /// Whether the callers of a unit have read the same results in the fork (`theirs`) as they
    /// would in the receiving domain (`own`).
    fn has_same_exits(&mut self, theirs: Unit, own: Unit) -> bool {
        let (exits, uses) = self.renamed_exits(theirs);
        let data = &self.receiver.units[own.index()];
        exits == *data.exits && uses == data.uses
    }

    /// The exit states of the fork's `unit` and the fields that it uses, translated to the ids of
    /// the receiving domain.
    fn renamed_exits(&mut self, unit: Unit) -> (BTreeMap<u64, State>, Option<FlagVector>) {
        let data = &self.fork.units[unit.index()];
        let uses = data.uses.as_ref().map(|uses| self.renaming.flags(uses));
        let exits = BTreeMap::clone(&data.exits).into_iter();
        (exits.map(|(key, exit)| (key, self.renamed(exit))).collect(), uses)
    }

    /// Replaces the results of the last analysis of a unit by those in the fork.
    fn adopt_exits(&mut self, theirs: Unit, own: Unit) {
        let data = &mut self.fork.units[theirs.index()];
        let (updates, exit_growths) = (data.updates, data.exit_growths);
        self.receiver.units[own.index()].updates.is_analysed = true;
        if !updates.have_exits_changed {
            return;
        }
        let (exits, uses) = self.renamed_exits(theirs);
        let data = &mut self.receiver.units[own.index()];
        (data.exits, data.uses, data.exit_growths) = (Arc::new(exits), uses, exit_growths);
        data.updates.have_exits_changed = true;
        self.receiver.heap.schedule.wake(&mut data.callers);
    }
}

impl HeapDomain {
    /// Maps each unit of `other`, another copy of the fixpoint, to a unit of this domain. Missing
    /// units are added without an entry state.
    fn units_for(&mut self, other: &Self) -> Vec<Unit> {
        let mut units = Vec::with_capacity(other.units.len());
        for data in &other.units {
            let mut key = data.key.clone();
            match &mut key {
                Key::Start => {}
                Key::Model { owner, .. } => *owner = units[owner.index()],
                Key::Function { context, .. } => {
                    for passed in context {
                        if let Passed::Object(class, _) = passed {
                            *class = self.heap.class_for(&other.heap, *class, &units);
                        }
                    }
                }
            }
            units.push(self.unit_with(key));
        }
        units
    }
}

impl ParallelUnits for HeapDomain {
    fn split(&mut self, count: usize) -> Vec<Self> {
        self.units.iter_mut().for_each(|data| data.updates = Updates::default());
        self.heap.divisions.have_changed = false;
        vec![self.clone(); count]
    }

    fn merge(&mut self, fork: Self, states: Vec<&mut State>) -> Option<Merged> {
        if !self.heap.has_divisions_of(&fork.heap) {
            return None;
        }
        let units = self.units_for(&fork);
        let renaming = self.heap.absorb(&fork.heap, units.clone()).ok()?;
        let mut merge = Merge { receiver: self, fork, renaming };
        merge.receiver.heap.absorb_caches(&merge.fork.heap, &mut merge.renaming);
        for state in states {
            state.rename(&mut merge.renaming, &mut merge.receiver.heap, &merge.fork.heap);
        }
        let (mut adopted, mut entry_flags) = (Vec::new(), Vec::new());
        for (theirs, &own) in (0..).map(Unit::new).zip(&units) {
            let their_updates = merge.fork.units[theirs.index()].updates;
            let own_updates = merge.receiver.units[own.index()].updates;
            if !merge.merge_entry(theirs, own) {
                merge.fork.heap.schedule.stale.insert(theirs.index());
            }
            let flags = &merge.fork.heap.flags[theirs.index()];
            // If both have found and analysed a new unit, the receiver keeps its own analysis.
            if their_updates.is_analysed && !own_updates.is_analysed {
                let mut flags = merge.renaming.unit_flags(flags);
                let known = &mut merge.receiver.heap.flags[own.index()];
                flags.used = flags.used.union(&known.used);
                entry_flags.push((own, std::mem::replace(known, flags).entry));
                merge.adopt_exits(theirs, own);
                adopted.push((theirs, own));
                continue;
            }
            entry_flags.push((own, merge.renaming.flags(&flags.entry)));
            if (their_updates.have_exits_changed || own_updates.have_exits_changed)
                && !merge.has_same_exits(theirs, own)
            {
                merge.fork.heap.schedule.wake(&mut merge.fork.units[theirs.index()].callers);
            }
        }
        let Merge { mut fork, renaming, .. } = merge;
        let units_in_fork = fork.units_for(self);
        if fork.heap.absorb(&self.heap, units_in_fork).is_err() {
            fork.heap.schedule.stale.insert_range(..);
        }
        let analyses = self.heap.schedule.adopt(&fork.heap.schedule, &adopted);
        self.heap.adopt_readers(&fork.heap, &renaming, &analyses);
        for (theirs, own) in fork.units.iter().zip(&units) {
            analyses.add_readers(&mut self.units[own.index()].callers, &theirs.callers);
        }
        for (unit, flags) in entry_flags {
            self.heap.extend_entry(unit, flags);
        }
        Some(Merged { units, adopted: adopted.into_iter().map(|(theirs, _)| theirs).collect() })
    }
}
