// SPDX-License-Identifier: Apache-2.0
//! The handlers of signals and interrupts.
//!
//! The module has a call of a *dispatcher* after each step that does not commute with a handler. The
//! dispatcher is a unit that gets only the flags of its callers, and neither cells nor numbers. Its
//! summary then acts on a state in place, as the interference of a thread does.

use std::sync::Arc;

use cfa::FuncId;
use mem_invariants::Heap;
use mem_invariants::threads::Interference;
use mem_values::{Class, FlagVector, Flags};

use crate::fields::FOREIGN_WRITE;
use crate::state::{ObjectIndex, State, Value};
use crate::units::Summary;

impl Summary {
    /// What the code that a dispatcher with this summary interrupts must expect.
    pub(crate) fn interference(&self) -> Interference {
        let writes =
            self.exits.values().fold(FlagVector::default(), |all, it| all.union(&it.changes.set));
        Interference { uses: self.uses.clone(), writes }
    }
}

impl State {
    /// Commits what the handlers with `summary` use, and returns the entry state of their dispatcher.
    pub(crate) fn admit_handlers(&mut self, heap: &mut Heap, summary: Option<&Summary>) -> Self {
        match summary {
            Some(summary) => self.commit_used(heap, &summary.uses),
            // The call is repeated after the first analysis of the dispatcher.
            None => self.commit_shared(heap),
        }
        let mut entry = Self::empty(1);
        entry.actor = self.actor;
        entry
    }

    /// Notes the end of a call of `dispatcher`. If that was inlined, no summary says what its
    /// handlers have done, so they count as writing anywhere.
    pub(crate) fn leave_dispatcher(&self, heap: &mut Heap, dispatcher: FuncId) {
        let is_inlined = self.frames.len() > 2;
        if is_inlined && heap.has_fields() {
            let mut effects = Interference::default();
            effects.writes.add(heap.status(Class::GLOBALS), FOREIGN_WRITE);
            heap.extend_handlers(dispatcher, &effects);
        }
    }

    /// Whether a field of `object`, or the status of its class, has a flag in `fields`.
    fn has_field_among(&self, heap: &mut Heap, object: ObjectIndex, fields: &FlagVector) -> bool {
        Arc::clone(heap.sets.get(self.object(object).targets)).iter().any(|target| {
            let mut own =
                heap.fields_of(target.class).into_iter().chain(heap.known_status(target.class));
            own.any(|field| !fields.get(field).is_empty())
        })
    }

    /// Whether a loop that reads through `pointers`, and writes through `written`, may count as one
    /// step. Other threads, and the handlers of its `dispatcher`, could then as well run before it.
    pub(crate) fn is_undisturbed(
        &self,
        heap: &mut Heap,
        dispatcher: Option<FuncId>,
        pointers: &[Value],
        written: Option<Value>,
    ) -> bool {
        let mut objects = pointers.iter().filter_map(|pointer| pointer.object);
        if objects.clone().any(|object| self.is_contended(heap, object)) {
            return false;
        }
        let Some(dispatcher) = dispatcher else { return true };
        let handlers = heap.effects_of_handlers(dispatcher);
        let status = heap.known_status(Class::GLOBALS);
        if status.is_some_and(|status| handlers.writes.get(status).contains(FOREIGN_WRITE)) {
            return false;
        }
        let is_observed = written.and_then(|it| it.object).is_some_and(|object| {
            heap.statuses_among(&handlers.writes) != 0
                || !self.object(object).is_private()
                    && self.has_field_among(heap, object, &handlers.uses)
        });
        heap.has_fields()
            && !is_observed
            && objects.all(|object| {
                !self.object(object).flags.intersects(Flags::WILD)
                    && (self.object(object).is_private()
                        || !self.has_field_among(heap, object, &handlers.writes))
            })
    }
}
