// SPDX-License-Identifier: Apache-2.0
//! The files in which users keep their local configuration.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use baseline::repository::{modified_files, tracked_files, untracked_files};
use plain_text::from_os;

use crate::build::exists;

/// The files that a script `configure` writes, or rewrites.
const CONFIGURED: [&str; 6] =
    ["config.status", "config.mk", "config.mak", "config.h", "Makefile", "GNUmakefile"];

/// Whether the user has run `configure`, perhaps with options.
pub(crate) fn is_configured() -> bool {
    let modified = modified_files(Path::new(".")).unwrap_or_default();
    let is_as_committed = |name: &str| {
        tracked_files(name).is_ok_and(|it| !it.is_empty()) && !modified.iter().any(|it| it == name)
    };
    CONFIGURED.into_iter().any(|name| exists(name) && !is_as_committed(name))
}

/// The untracked files with settings, relative to the working directory.
pub fn local_settings() -> Vec<PathBuf> {
    untracked_files().unwrap_or_default().into_iter().filter(|file| has_settings(file)).collect()
}

/// Whether the name of a `file` suggests settings, as `config.h` and `.env` do.
fn has_settings(file: &Path) -> bool {
    let name = from_os(file.file_name().unwrap_or_default()).to_lowercase();
    let (stem, ending) = name.rsplit_once('.').unwrap_or((&name, ""));
    let is_named = name.starts_with(".env")
        || ["cfg", "conf", "config", "env", "ini", "local", "mak", "mk"].contains(&ending)
        || !["a", "d", "o", "so"].contains(&ending)
            && ["conf", "local", "settings"].iter().any(|it| stem.contains(it));
    is_named
        && file
            .symlink_metadata()
            .is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 == 0)
}
