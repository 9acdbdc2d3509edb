// SPDX-License-Identifier: Apache-2.0
//! Ends the processes of runs that have left their process group, if the harness is killed.
//!
//! [`subprocess`] ends the group of a tool. A wrapper such as `timeout` or `setsid` leaves that
//! group, but keeps the mark of its run in its environment.

use std::io;
use std::os::unix::process::CommandExt;
use std::process::{self, Child, Command, Stdio};
use std::sync::LazyLock;
use std::time::SystemTime;

/// The name of the environment variable that marks the processes of a run.
pub(crate) const MARK: &str = "CPA_BENCH_RUN";

/// Identifies this process, also after its id has been reused.
static HARNESS: LazyLock<String> = LazyLock::new(|| {
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    format!("{}-{}-", process::id(), now.as_nanos())
});

/// Waits for the end of its input, and kills the processes that have an entry beginning with `$0`
/// in their environment. It does so repeatedly, since they may start others meanwhile.
const SCRIPT: &str = r#"trap '' HUP INT TERM; read -r _
for round in 1 2 3; do
    for file in $(printf '%s\n' [0-9]*/environ | xargs grep -lsz "^$0"); do
        kill -s KILL "${file%/*}"
    done
done"#;

/// The value of [`MARK`] for the run with this number.
pub(crate) fn mark(run: u64) -> String {
    format!("{}{run}", *HARNESS)
}

/// A shell that sleeps until this process dies. Dropping the value dismisses it.
pub(crate) struct Sweeper(Child);

impl Sweeper {
    pub(crate) fn start() -> io::Result<Self> {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", SCRIPT, &format!("{MARK}={}", *HARNESS)]);
        shell.current_dir("/proc").process_group(0);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().map(Self)
    }
}

impl Drop for Sweeper {
    fn drop(&mut self) {
        // Each run has ended its own processes by now.
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}
