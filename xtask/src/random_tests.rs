// SPDX-License-Identifier: Apache-2.0
//! The long run of the random tests, of which `./test` runs only the first rounds.

use std::path::Path;

use crate::{manifests, system};

/// Runs the tests of each crate that has random tests, with `factor` times the rounds of a long run.
pub(crate) fn run(root: &Path, factor: u64) -> Result<String, String> {
    let mut command = system::cargo(root, "test --no-fail-fast --tests -p workspace-features");
    for member in manifests::load(root)?.crates {
        if member.dependencies.iter().any(|dependency| dependency.name == "random-tests") {
            command.args(["-p", &member.name]);
        }
    }
    command.env("CPA_RANDOM_FACTOR", factor.to_string());
    if !command.status().is_ok_and(|status| status.success()) {
        return Err(format!("a test has failed; repeat it with CPA_RANDOM_FACTOR={factor}"));
    }
    Ok("random-tests: all tests have passed".into())
}
