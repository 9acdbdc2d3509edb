// SPDX-License-Identifier: Apache-2.0
//! States and unknowns as plain data, and their translation to an edited program.

use cfa_analysis::outline::Correspondence;
use cpa_core::domain::{Persistent, Unit, UnitStates};
use mem_numbers::form::Form;
use mem_unknowns::{Heap, Restoration, SavedHeap};
use mem_values::flags::{Changes, FlagVector};
use mem_values::targets::Class;
use serde::{Deserialize, Serialize};

use crate::MemoryDomain;
use crate::keys::{Context, Passed};
use crate::state::{Provenance, State};
use crate::units::Summary;

/// The unknowns at the end of a pass.
#[derive(Serialize, Deserialize)]
pub struct SavedUnknowns {
    heap: SavedHeap,
    /// The flags at the entry of each unit.
    entry_flags: Vec<FlagVector>,
}

impl State {
    fn saved(&self, heap: &Heap, saved: &mut SavedHeap) -> Self {
        let mut state = self.clone();
        for object in &mut state.objects {
            object.targets = saved.add_set(heap, object.targets);
        }
        state
    }

    /// This saved state of `unit` in terms of the edited program; `None` if the state mentions
    /// something that the edited program lacks.
    fn restored(&self, heap: &mut Heap, restoration: &Restoration<'_>, unit: Unit) -> Option<Self> {
        let Changes { set, cleared } = &self.changes;
        let changes = Changes { set: restoration.flags(set), cleared: restoration.flags(cleared) };
        let mut state = Self { unit, changes, ..self.clone() };
        let restored = |Provenance { field, cause }| Provenance {
            field: field.and_then(|field| restoration.field(field)),
            cause: restoration.cause(cause),
        };
        for frame in &mut state.frames {
            for (var, _) in frame.iter_mut() {
                *var = restoration.edit.variable(*var)?;
            }
            frame.sort_unstable_by_key(|entry| entry.0);
        }
        for object in &mut state.objects {
            if !restoration.is_complete(object.targets) {
                return None;
            }
            object.targets = restoration.set(heap, object.targets);
            if let Some(class) = &mut object.declared {
                *class = restoration.class(*class)?;
            }
            object.provenance = restored(object.provenance);
        }
        for cell in &mut state.cells {
            if self.object(cell.object).declared == Some(Class::GLOBALS) {
                let offset = restoration.offset_of_variable(cell.offset.as_constant()? as i64)?;
                cell.offset = Form::constant(offset.into());
            }
            cell.provenance = restored(cell.provenance);
        }
        for range in &mut state.numbers.ranges {
            range.store = restoration.cause(range.store);
        }
        Some(state)
    }
}

impl Persistent for MemoryDomain {
    type Saved = SavedUnknowns;

    fn save(&self, states: &mut [UnitStates<State, Summary>]) -> SavedUnknowns {
        let mut heap = SavedHeap::of(&self.heap);
        for UnitStates { entry, summary } in states {
            let exits = summary.iter_mut().flat_map(|summary| summary.exits.values_mut());
            for state in exits.chain(entry) {
                *state = state.saved(&self.heap, &mut heap);
            }
        }
        let entry_flags = self.heap.flags.iter().map(|flags| flags.entry.clone()).collect();
        SavedUnknowns { heap, entry_flags }
    }

    fn restore_context(
        &mut self,
        saved: &SavedUnknowns,
        edit: &Correspondence,
        units: &[Option<Unit>],
        context: &Context,
    ) -> Option<Context> {
        let restoration = Restoration::new(&saved.heap, edit, units);
        let restored = |&passed| match passed {
            Passed::Actor(_) | Passed::Constant(..) => None,
            Passed::Site(edge) => edit.edge(edge).map(Passed::Site),
            Passed::Masks(_) => Some(passed),
            Passed::Null(param) => edit.variable(param).map(Passed::Null),
            Passed::Object(class, offset) => {
                Some(Passed::Object(restoration.add_class(&mut self.heap, class)?, offset))
            }
        };
        context.iter().map(restored).collect()
    }

    fn restore(
        &mut self,
        saved: &SavedUnknowns,
        edit: &Correspondence,
        units: &[Option<Unit>],
        states: &mut [UnitStates<State, Summary>],
    ) {
        let (heap, mut restoration) = (&mut self.heap, Restoration::new(&saved.heap, edit, units));
        restoration.restore_unknowns(heap);
        for (&unit, UnitStates { entry, summary }, entry_flags) in
            itertools::izip!(units, states, &saved.entry_flags)
        {
            let Some(unit) = unit else { continue };
            let flags = &mut heap.flags[unit.index()];
            flags.entry = flags.entry.union(&restoration.flags(entry_flags));
            *entry = entry.as_ref().and_then(|entry| entry.restored(heap, &restoration, unit));
            let Some(Summary { exits, uses, .. }) = summary else { continue };
            *uses = restoration.flags(uses);
            heap.flags[unit.index()].used = uses.clone();
            if entry.is_none() {
                exits.clear();
            }
            let restored = |(&key, exit): (&u64, &State)| {
                Some((key, exit.restored(heap, &restoration, unit)?))
            };
            *exits = exits.iter().filter_map(restored).collect();
        }
    }
}
