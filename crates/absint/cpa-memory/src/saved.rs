// SPDX-License-Identifier: Apache-2.0
//! States and unknowns as plain data, and their translation to an edited program.

mod premises;

use cfa_analysis::outline::{Correspondence, Outline};
use cpa_core::domain::{Persistent, Premises, Unit, UnitStates};
use mem_invariants::{Heap, Restoration, SavedHeap};
use mem_numbers::Form;

use mem_values::Class;

use crate::MemoryDomain;
use crate::keys::{Context, Passed};
use crate::state::{Provenance, State};
use crate::units::Summary;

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
        let changes = restoration.changes(&self.changes);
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
    type Saved = SavedHeap;

    fn premises(&self, outline: &Outline) -> Option<Premises> {
        premises::of(&self.heap, outline)
    }

    fn save(&self, states: &mut [UnitStates<State, Summary>]) -> SavedHeap {
        let mut heap = SavedHeap::of(&self.heap);
        for UnitStates { entry, summary, invariants } in states {
            let exits = summary.iter_mut().flat_map(|summary| summary.exits.values_mut());
            for state in exits.chain(entry).chain(invariants.iter_mut().flatten()) {
                *state = state.saved(&self.heap, &mut heap);
            }
        }
        heap
    }

    fn restore_context(
        &mut self,
        saved: &SavedHeap,
        edit: &Correspondence,
        units: &[Option<Unit>],
        context: &Context,
    ) -> Option<Context> {
        let restoration = Restoration::new(saved, edit, units);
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
        saved: &SavedHeap,
        edit: &Correspondence,
        units: &[Option<Unit>],
        states: &mut [UnitStates<State, Summary>],
    ) {
        let (heap, mut restoration) = (&mut self.heap, Restoration::new(saved, edit, units));
        restoration.restore_unknowns(heap);
        for (&unit, UnitStates { entry, summary, invariants }) in units.iter().zip(states) {
            let Some(unit) = unit else { continue };
            *entry =
                entry.as_ref().and_then(|entry| entry.restored(heap, &restoration, Unit::START));
            for invariant in invariants {
                *invariant = invariant.take().and_then(|it| it.restored(heap, &restoration, unit));
            }
            *summary = summary.take().filter(|_| entry.is_some()).and_then(|mut summary| {
                summary.uses = restoration.flags(&summary.uses);
                for exit in summary.exits.values_mut() {
                    *exit = exit.restored(heap, &restoration, unit)?;
                }
                Some(summary)
            });
        }
    }
}
