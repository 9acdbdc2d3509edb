// SPDX-License-Identifier: Apache-2.0
//! The values that the analysis hands on to the passes of the memory domain.

use cfa::{EdgeId, Scope, VarId};
use cpa_core::domain::{Estimate, Estimates, LeastExtent};
use numeric::Interval;

use crate::offsets::Bytes;
use crate::solver::{Path, Solver};
use crate::state::Slot;
use crate::values::Value;

/// A join of values, without their targets.
#[derive(Clone, Copy)]
pub(crate) struct Hull {
    /// `None` if a value may be no number.
    numbers: Option<Interval>,
    /// As in [`Value`]: the greatest number if no value has an object, and the least if one is wild.
    before: Bytes,
    room: Bytes,
}

impl Hull {
    fn join(self, other: Self) -> Self {
        Self {
            numbers: self.numbers.zip(other.numbers).map(|(own, others)| own.join(others)),
            before: self.before.min(other.before),
            room: self.room.min(other.room),
        }
    }

    /// `None` if the hull excludes nothing.
    fn estimate(self) -> Option<Estimate> {
        let known = |bound| Some(bound).filter(|&it| it != Bytes::MIN && it != Bytes::MAX);
        let (before, room) = (known(self.before), known(self.room));
        let extent = before.or(room).map(|_| LeastExtent { before, room });
        (self.numbers.is_some() || extent.is_some())
            .then_some(Estimate { numbers: self.numbers, extent })
    }
}

impl Solver<'_> {
    fn hull(&self, value: Value) -> Hull {
        let mut pointer = value.as_pointer(self.memory.word);
        pointer.tighten(&self.memory.sets);
        let (before, room) = if pointer.is_wild() {
            (Bytes::MIN, Bytes::MIN)
        } else {
            (pointer.before, pointer.room)
        };
        Hull { numbers: value.numbers.non_empty().filter(|_| value.is_number()), before, room }
    }

    /// Notes that the load or the call at the current edge of `path` yields `slot`. Library models are
    /// left out, since some of their calls are not followed.
    pub(crate) fn note_result(&mut self, path: &Path, slot: Slot) {
        if self.units[path.unit].users_call.is_none() {
            let new = self.hull(path.state[slot]);
            let known = &mut self.results[path.edge.index()];
            *known = Some(known.map_or(new, |known| known.join(new)));
        }
    }

    /// All values of the user's global variable `var`. The fixpoint must have been reached.
    fn values_of_global(&mut self, var: VarId) -> Value {
        let (targets, place) = self.memory.variable(var);
        let access = self.memory.access(targets, place);
        let (loaded, _) = self.memory.load(access);
        let values = loaded.stored.join(&loaded.initial, &mut self.memory.sets);
        if self.syntax.null_pointers.contains_key(&var) {
            values.join(&Value::NULL, &mut self.memory.sets)
        } else {
            values
        }
    }

    /// The estimates of the fixpoint, which must have been reached.
    pub(crate) fn estimates(&mut self) -> Estimates {
        let mut estimates = Estimates::default();
        for (at, hull) in self.results.iter().enumerate() {
            if let Some(estimate) = hull.and_then(Hull::estimate) {
                estimates.results.insert(EdgeId::new(at), estimate);
            }
        }
        for var in (0..self.checked.module.vars.len()).map(VarId::new) {
            if self.checked.var(var).scope == Scope::Global && self.tables.is_users[var.index()] {
                let values = self.values_of_global(var);
                if let Some(estimate) = self.hull(values).estimate() {
                    estimates.globals.insert(var, estimate);
                }
            }
        }
        estimates
    }
}
