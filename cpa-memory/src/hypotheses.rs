// SPDX-License-Identifier: Apache-2.0
//! The operations at which the domain states a hypothesis, instead of letting a number or foreign
//! code reach every exposed object.
//!
//! | Operation | Hypothesis | Without it |
//! |---|---|---|
//! | the load of a pointer from bytes that may hold a number | it reads a pointer | each later use of the value is open |
//! | a write or release through a wild pointer | it changes only known objects | all exposed objects may hold anything |
//! | a write with an unbounded offset or length | it changes no pointer | the pointers in the object may be anything |
//! | a call through a wild pointer | it reaches a known function | each exposed function is called, and so is unknown code |
//! | an unsupported call | it keeps to its arguments | all that its [`Damage`](cfa_analysis::Damage) covers is lost |

use cpa_core::domain::HypothesisKind;
use mem_unknowns::Heap;
use mem_values::flags::Flags;

use crate::state::{ObjectIndex, State, Value};

impl State {
    /// States a hypothesis of some `kind` about the anchor of `object`. Returns whether the analysis
    /// may rely on the hypothesis.
    fn suppose(&self, heap: &mut Heap, kind: HypothesisKind, object: ObjectIndex) -> bool {
        heap.suppose(kind, self.object(object).provenance.cause)
    }

    /// Supposes that the pointer `value`, which has just been read from memory, is no number, if it may
    /// be one. Does nothing within a library model.
    pub(crate) fn suppose_pointer(&mut self, heap: &mut Heap, value: Value) {
        let Some(object) = value.object.filter(|_| heap.edge == heap.users_edge) else { return };
        heap.note_targets(HypothesisKind::HoldsPointer, self.object(object).targets);
        let may_be_number = self.object(object).flags & Flags::WILD == Flags::NUMBER;
        if may_be_number && self.suppose(heap, HypothesisKind::HoldsPointer, object) {
            let data = self.object_mut(object);
            data.flags -= Flags::NUMBER | Flags::UNDEFINED;
            if data.targets.is_empty() {
                // The addresses that reach the load have yet to be found.
                data.flags |= Flags::ZERO;
            }
        }
    }

    /// Notes that the current operation writes to `object` or releases it, for a hypothesis about that
    /// operation.
    pub(crate) fn note_change(&self, heap: &mut Heap, object: ObjectIndex) {
        heap.note_targets(HypothesisKind::ChangesKnownObjects, self.object(object).targets);
    }

    /// The [`Flags::WILD`] flags by which a write or release through the anchor of `object` may reach
    /// other objects than its targets. Empty if a hypothesis excludes that.
    pub(crate) fn wild_reach(&self, heap: &mut Heap, object: ObjectIndex) -> Flags {
        self.note_change(heap, object);
        let wild = self.object(object).flags & Flags::WILD;
        if !wild.is_empty() && self.suppose(heap, HypothesisKind::ChangesKnownObjects, object) {
            return Flags::empty();
        }
        wild
    }

    /// Whether a hypothesis says that a call through the wild anchor of `object` reaches one of its
    /// targets.
    pub(crate) fn suppose_known_callee(&self, heap: &mut Heap, object: ObjectIndex) -> bool {
        self.suppose(heap, HypothesisKind::CallsKnownFunction, object)
    }
}
