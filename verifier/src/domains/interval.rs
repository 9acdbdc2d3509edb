// SPDX-License-Identifier: Apache-2.0
//! Registers the interval domain.

use super::Assembly;
use crate::{Error, Task};

pub(super) fn install(task: &Task, assembly: &mut Assembly) -> Result<(), Error> {
    assembly.composite.add(cpa_interval::IntervalCpa::new(task.program.clone()));
    Ok(())
}
