// SPDX-License-Identifier: Apache-2.0
//! Narrowing values by the [`Hypothesis`] that is on trial.

use cfa::VarId;
use cpa_core::domain::{Claim, Hypothesis};
use mem_invariants::Heap;
use mem_values::Flags;

use crate::facts::Outcome;
use crate::state::{State, Value};

impl State {
    /// Narrows the `value` that has been read from the `global` variable, or else loaded by the current edge.
    pub(crate) fn assume_hypothesis(
        &mut self,
        heap: &Heap,
        value: Value,
        global: Option<VarId>,
    ) -> Outcome {
        let Some(Hypothesis::OfValue { variable, loads, claim, .. }) = &heap.hypothesis else {
            return Ok(());
        };
        if global != *variable || global.is_none() && !loads.contains(&heap.edge) {
            return Ok(());
        }
        match (*claim, value.object) {
            (Claim::Within(range), None) => {
                let number = self.exact(value.form, value.ty);
                self.numbers.assume_within(&number, range)?;
            }
            (Claim::NotNull, Some(object)) => {
                self.object_mut(object).flags -= Flags::UNDEFINED;
                self.assume_not_null(value)?;
            }
            (Claim::NotNull, None) => self.numbers.assume_nonzero(&value.form)?,
            (Claim::Initialised, Some(object)) => self.object_mut(object).flags -= Flags::UNDEFINED,
            (Claim::Live, Some(object)) => self.object_mut(object).flags -= Flags::DANGLING,
            _ => {}
        }
        Ok(())
    }
}
