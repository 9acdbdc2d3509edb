// SPDX-License-Identifier: Apache-2.0
//! Finds the project file for a command that names no program.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use file_io::shown;

/// The project file in the working directory, or in the nearest directory above it that has one.
pub(crate) fn nearest() -> Option<PathBuf> {
    let depth = std::env::current_dir().ok()?.ancestors().count();
    let mut candidates =
        (0..depth).map(|steps| PathBuf::from("../".repeat(steps) + project::FILE_NAME));
    candidates.find(|file| file.is_file())
}

/// Fails if another user has put the `file` there. It can run any command, and anybody may write to
/// a directory such as `/tmp`. As for git, root may act for the user who has called `sudo`.
pub(crate) fn require_own(file: &Path) -> Result<(), String> {
    let user = rustix::process::geteuid();
    let caller = std::env::var("SUDO_UID").ok().filter(|_| user.is_root());
    let trusted = [Some(0), Some(user.as_raw()), caller.and_then(|id| id.parse().ok())];
    let owners = [fs::symlink_metadata(file), fs::metadata(file)];
    if owners.iter().flatten().all(|it| trusted.contains(&Some(it.uid()))) {
        return Ok(());
    }
    let name = shown(file);
    Err(format!(
        "{name} belongs to another user, and can run commands; if you trust it, pass --project {name}"
    ))
}
