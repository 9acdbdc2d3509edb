// SPDX-License-Identifier: Apache-2.0
//! The one pass that tells a project which functions a unit test reaches.

use std::collections::BTreeSet;
use std::sync::Arc;

use c_load::Caller;
use steps::Steps;

use super::Session;
use crate::comparison::lower_alone;

/// The most steps of the runs.
const STEPS: Steps = Steps::mega(2000);

impl Session {
    /// The functions that the program enters as it is. `None` if it cannot be run.
    pub(crate) fn reached_functions(&self) -> Option<BTreeSet<String>> {
        let Self { request, input, .. } = self;
        let installed = input.libraries.defined().cloned().unwrap_or_default();
        let mut test_code = Arc::default();
        let executable = lower_alone(input, "main", &installed, |linked| {
            test_code = self.varied_calls(linked, Caller::Startup).test_code;
        })?;
        let mut plan =
            self.samples.testing(executable.into(), request, input, Caller::Startup).plan;
        plan.options.test_code = test_code;
        let reached = self.verifier().reached_functions(&plan, STEPS, &self.cancel);
        Some(reached.iter().map(ToString::to_string).collect())
    }
}
