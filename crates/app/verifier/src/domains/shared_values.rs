// SPDX-License-Identifier: Apache-2.0
//! What the value analysis hands on to its composite with predicates.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use cpa_core::{Arg, ArgId, ComponentPrecision, Handle};
use cpa_value::{Precision, Slot, SlotSet, Tracker, ValueCpa, ValueTracker, ValueTransfer};

use crate::Task;

/// The precision of the values, as far as it unrolls no loop.
pub(crate) struct SharedValues {
    /// Numbers the slots.
    pub(super) transfer: Rc<ValueTransfer>,
    tracked: RefCell<SlotSet>,
    has_counters: Cell<bool>,
}

impl SharedValues {
    pub(crate) fn new(task: &Task) -> Self {
        let (tracked, has_counters) = Default::default();
        Self { transfer: super::value::transfer(task), tracked, has_counters }
    }

    /// Whether the values alone have met a path that only a counter refutes.
    pub(crate) fn has_counters(&self) -> bool {
        self.has_counters.get()
    }

    pub(super) fn precision(&self) -> Precision {
        Precision::Everywhere(Rc::new(self.tracked.borrow().clone()))
    }
}

/// Refines the values alone, and records their precision until it has a counter.
pub(super) struct Recording {
    pub(super) tracker: ValueTracker,
    pub(super) shared: Rc<SharedValues>,
}

impl Tracker for Recording {
    fn lacks(&self, arg: &Arg, node: ArgId, slot: Slot) -> bool {
        self.tracker.lacks(arg, node, slot)
    }

    fn track(&self, arg: &Arg, target: ArgId, slots: &SlotSet) -> Vec<ComponentPrecision> {
        if !self.shared.has_counters() {
            self.shared.tracked.replace_with(|known| known.iter().chain(slots.iter()).collect());
        }
        self.tracker.track(arg, target, slots)
    }

    fn accepts_unrolling(&self) -> bool {
        self.shared.has_counters.set(true);
        true
    }
}

/// Refines the values of the composite, and leaves to the predicates what more values do not exclude.
pub(super) struct BeforePredicates {
    pub(super) tracker: ValueTracker,
    pub(super) handle: Handle<ValueCpa>,
}

impl Tracker for BeforePredicates {
    /// A state also lacks a tracked value if its path was merged into one without that value.
    /// Tracking the value again would change nothing.
    fn lacks(&self, arg: &Arg, node: ArgId, slot: Slot) -> bool {
        self.tracker.lacks(arg, node, slot)
            && match arg.precision(node).get(self.handle) {
                Precision::Full => false,
                Precision::Everywhere(tracked) => tracked.iter().all(|other| other != slot),
            }
    }

    fn track(&self, arg: &Arg, target: ArgId, slots: &SlotSet) -> Vec<ComponentPrecision> {
        self.tracker.track(arg, target, slots)
    }

    fn accepts_unrolling(&self) -> bool {
        false
    }
}
