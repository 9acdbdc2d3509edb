// SPDX-License-Identifier: Apache-2.0
//! Records the runs of all executables of a project, so that its tests run once for all programs.

use std::process::Stdio;

use test_case::TestCase;
use test_recorder::{Recordings, Stop};

use super::privacy::Privacy;
use super::recorded::line_of;
use super::recording::{MAX_WRITTEN_BYTES, shell, withheld_notes};
use crate::request::Request;

/// The most bytes that a run may read. That includes files of the machine, which are not written.
const MAX_RUN_BYTES: usize = 4 * MAX_WRITTEN_BYTES;

/// Runs test commands, and keeps the user's private data out of what it records.
pub struct SuiteRecorder {
    privacy: Privacy,
    /// The number of runs that are left out for their private input.
    private_runs: usize,
}

impl SuiteRecorder {
    /// A recorder with the permissions of a `request`.
    ///
    /// # Errors
    /// If a path of `--allow-file` does not exist.
    pub fn new(request: &Request) -> Result<Self, String> {
        Ok(Self { privacy: Privacy::new(request)?, private_runs: 0 })
    }

    /// Runs a shell `command`, each of whose two output streams goes to an `output`. Returns the
    /// runs that fit into a file of `--write-recorded`.
    ///
    /// # Errors
    /// If the command cannot be started or traced.
    pub fn record(
        &mut self,
        command: &str,
        output: impl Fn() -> Stdio,
        stop: &Stop,
    ) -> std::io::Result<Recordings> {
        self.privacy.begin_tests();
        let shell = shell(command, output);
        let mut all = test_recorder::record_all(shell, &self.privacy, MAX_RUN_BYTES, stop)?;
        for runs in all.executables.values_mut() {
            let cases = &mut runs.cases;
            self.private_runs +=
                cases.extract_if(.., |it| self.privacy.has_private_input(it)).count();
            runs.omitted += cases.extract_if(.., |it| it.size() > MAX_WRITTEN_BYTES).count();
        }
        Ok(all)
    }

    /// The notes on the private files and variables that the runs have not got.
    pub fn notes(&self) -> Vec<String> {
        withheld_notes(&self.privacy, self.private_runs)
    }
}

/// The text of a file for `--recorded`.
pub fn recorded_text(cases: &[TestCase]) -> String {
    cases.iter().cloned().map(line_of).collect()
}
