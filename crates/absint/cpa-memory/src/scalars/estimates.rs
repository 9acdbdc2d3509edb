// SPDX-License-Identifier: Apache-2.0
//! Narrowing the values that are read from memory by the [estimates](cpa_core::domain::Estimates) of
//! the floor.

use cpa_core::domain::{Estimate, LeastExtent};
use mem_invariants::Heap;
use mem_numbers::Form;
use numeric::Interval;

use crate::state::{Object, State, Value};

impl State {
    /// Narrows a `value` that has just been read by its `estimate`. The state has had `old_objects`
    /// objects before that.
    pub(crate) fn narrow_by(
        &mut self,
        heap: &Heap,
        value: Value,
        estimate: Option<&Estimate>,
        old_objects: usize,
    ) {
        let Some(&Estimate { numbers, extent }) = estimate else { return };
        let Some(object) = value.object else {
            // Otherwise the form equals the number only after wrap-around.
            if let Some(range) = numbers
                && self.numbers.interval(&value.form).fits(value.ty)
            {
                self.numbers.learn(Some(value.form), range);
            }
            return;
        };
        // The forms of an older object may be related to numbers, as the room after `malloc(n)` is. An
        // extent says nothing about those numbers if the pointer is null.
        if let Some(LeastExtent { before, room }) = extent
            && object.index() >= old_objects
            && self.is_anonymous(heap, object)
            && value.form == Form::ZERO
        {
            let Object { before: own_before, room: own_room, .. } = *self.object(object);
            for (form, least) in [(own_before, before), (own_room, room)] {
                if let Some(least) = least {
                    self.numbers.learn(Some(form), Interval::at_least(least.into()));
                }
            }
        }
    }
}
