// SPDX-License-Identifier: Apache-2.0
//! Input enumeration: BMC of the acyclic prefix bounds the inputs, and the interpreter runs the
//! program on each combination.

use algo_bmc::{Unrolling, acyclic_prefix, bound_inputs};
use algo_exec::InputEnumeration;
use cpa_core::{Cx, Engine, Outcome, Reason, Statistics, Stop};

use crate::{Error, Task};

/// The maximum number of values of one input.
const MAX_VALUES: i128 = 1 << 16;
/// The maximum number of combinations of the inputs in the prefix.
const MAX_COMBINATIONS: i128 = 1 << 28;

pub(super) struct BoundedInputs {
    task: Task,
    prefix: Unrolling,
    max_bytes: usize,
    enumerator: Option<InputEnumeration>,
}

impl BoundedInputs {
    pub(super) fn new(task: &Task, max_bytes: usize) -> Result<Self, Error> {
        let prefix = acyclic_prefix(&task.program, &task.targets, &task.manager()?);
        Ok(Self { task: task.clone(), prefix, max_bytes, enumerator: None })
    }

    fn bound_inputs(&mut self, cx: &mut Cx) -> Result<InputEnumeration, Stop> {
        let bounds = bound_inputs(cx, &mut self.prefix, MAX_VALUES)?;
        let bounds = bounds.ok_or(Stop::GaveUp("the inputs could not be bounded".into()))?.of;
        let count = bounds.values().map(|(low, high)| high - low + 1).fold(1, i128::saturating_mul);
        if count > MAX_COMBINATIONS {
            return Err(Stop::GaveUp(format!("the inputs have {count} combinations")));
        }
        let Task { program, targets, .. } = self.task.clone();
        Ok(InputEnumeration::new(program, targets, bounds, self.max_bytes))
    }
}

impl Engine for BoundedInputs {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        match self.enumerator.take().map_or_else(|| self.bound_inputs(cx), Ok) {
            Ok(enumerator) => self.enumerator.insert(enumerator).run(cx),
            Err(stop) => Outcome::unknown(Reason::Stopped(stop)),
        }
    }

    fn statistics(&self) -> Statistics {
        self.enumerator.as_ref().map(Engine::statistics).unwrap_or_default()
    }
}
