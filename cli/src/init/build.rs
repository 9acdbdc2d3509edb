// SPDX-License-Identifier: Apache-2.0
//! Runs the build of the project.

use build_system::{Build, DATABASE, shell};
use file_io::console::say;
use plain_text::decode;
use project::Interruption;
use session::Failure;

/// The exit status with which a shell says that a command does not exist.
const NOT_FOUND: i32 = 127;

/// Runs the commands of the `build`, unless the user has built the project.
pub(super) fn run(build: &Build, interruption: &Interruption) -> Result<(), Failure> {
    for command in build.pending_commands().iter().filter(|_| interruption.signal() == 0) {
        say(&format!("==> {command}"));
        let output = subprocess::output(&mut shell(command))
            .map_err(|error| format!("cannot run a shell: {error}"))?;
        if output.status.success() {
            continue;
        }
        say((decode(&output.stdout) + &decode(&output.stderr)).trim_end());
        if command.starts_with("bear ") {
            // It lacks files, and the next attempt would take it for the user's.
            let _ = std::fs::remove_file(DATABASE);
        }
        let remedy = if output.status.code() == Some(NOT_FOUND) {
            format!(
                "install these packages, or name a compilation database with -p: {}",
                build.packages.join(" ")
            )
        } else {
            "build the project yourself, and name its compilation database with -p".into()
        };
        return Err(format!("`{command}` has failed ({}); {remedy}", output.status).into());
    }
    Ok(())
}
