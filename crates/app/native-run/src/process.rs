// SPDX-License-Identifier: Apache-2.0
//! Runs a compiler or a compiled program in a temporary folder, within limits.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Resource, Rlimit, prlimit};

/// The wall-time limit of the compiler and of the compiled program.
pub(crate) const LIMIT: Duration = Duration::from_secs(20);
/// The delay before the standard error of a running program is first polled. Each later poll comes
/// after twice the time.
const FIRST_LOOK: Duration = Duration::from_millis(50);
/// The largest file that the compiler or the compiled program may write, in bytes.
const MAX_FILE_SIZE: u64 = 256 << 20;
/// How the name of each [`WorkDir`] begins.
pub(crate) const WORK_DIR_PREFIX: &str = "cpa-verify-confirm-";

/// A temporary directory with an unpredictable name that only its owner can access.
pub(crate) struct WorkDir(tempfile::TempDir);

impl WorkDir {
    pub(crate) fn new() -> Result<Self, String> {
        let private = fs::Permissions::from_mode(0o700);
        let folder =
            tempfile::Builder::new().prefix(WORK_DIR_PREFIX).permissions(private).tempdir();
        folder.map(WorkDir).map_err(|error| format!("cannot create a temporary directory: {error}"))
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }

    pub(crate) fn file(&self, name: &str, text: &str) -> Result<PathBuf, String> {
        let path = self.0.path().join(name);
        fs::write(&path, plain_text::encode(text))
            .map_err(|error| format!("cannot write {}: {error}", path.display()))?;
        Ok(path)
    }
}

/// Runs a command. Returns its exit status (`None` on timeout) and its standard error.
pub(crate) fn run(
    command: Command,
    folder: &WorkDir,
    limit: Duration,
) -> Result<(Option<ExitStatus>, String), String> {
    run_until(command, Stdio::null(), folder, limit, |_| false)
}

/// Runs `command` with `input` as standard input, for at most `limit`, and stops it as soon as
/// `is_enough` accepts its standard error. Returns the exit status (`None` on timeout) and the
/// standard error.
pub(crate) fn run_until(
    mut command: Command,
    input: Stdio,
    folder: &WorkDir,
    limit: Duration,
    is_enough: impl Fn(&str) -> bool,
) -> Result<(Option<ExitStatus>, String), String> {
    let messages = folder.path().join("messages");
    let file = fs::File::create(&messages)
        .map_err(|error| format!("cannot write {}: {error}", messages.display()))?;
    command.stdin(input).stdout(Stdio::null()).stderr(file);
    let name = command.get_program().to_string_lossy().into_owned();
    let mut child =
        subprocess::spawn(&mut command).map_err(|error| format!("cannot run {name}: {error}"))?;
    // The child may have ended already.
    for (resource, most) in [
        (Resource::Cpu, limit.as_secs() + 1),
        (Resource::Fsize, MAX_FILE_SIZE),
        (Resource::Core, 0),
    ] {
        let _ = prlimit(
            Some(Pid::from_child(&child)),
            resource,
            Rlimit { current: Some(most), maximum: Some(most) },
        );
    }
    let read = || fs::read(&messages).map(|bytes| plain_text::decode(&bytes)).unwrap_or_default();
    let (start, mut next_look) = (Instant::now(), FIRST_LOOK);
    let status = loop {
        let is_look_due = start.elapsed() > next_look;
        if is_look_due {
            next_look *= 2;
        }
        match child.try_wait().map_err(|error| format!("cannot wait for {name}: {error}"))? {
            Some(status) => break Some(status),
            None if start.elapsed() > limit || is_look_due && is_enough(&read()) => {
                break None;
            }
            None => thread::sleep(Duration::from_millis(2)),
        }
    };
    drop(child);
    Ok((status, read()))
}
