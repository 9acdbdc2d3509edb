// SPDX-License-Identifier: Apache-2.0
//! Keeps the tracked files and the local configuration as they are, although a build or its tests may change or delete them.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use baseline::repository::{index_directory, modified_files, restore};
use file_io::console::say;
use file_io::{Outputs, shown};
use itertools::Itertools;
use tempfile::TempDir;

/// The state of the tracked files before the build.
pub(super) struct TrackedFiles {
    /// Those that git cannot restore: the user has changed or deleted them, or they are local.
    modified: BTreeSet<PathBuf>,
    /// A folder in the directory of git. `before` has copies of the changed files.
    copies: TempDir,
}

impl TrackedFiles {
    /// Saves them, and the untracked files in `local`.
    pub(super) fn save(local: &[PathBuf]) -> Result<Self, String> {
        let modified = BTreeSet::from_iter(
            modified_files(Path::new("."))?.into_iter().chain(local.iter().cloned()),
        );
        let directory = index_directory()?;
        let failed = |error: io::Error| {
            format!("cannot save the changed files in {}: {error}", shown(&directory))
        };
        let copies = TempDir::with_prefix_in("cpa-init-", &directory).map_err(failed)?;
        for file in modified.iter().filter(|file| is_regular(file)) {
            copy(file, &copies.path().join("before").join(file)).map_err(failed)?;
        }
        if copies.path().join("before").exists() {
            say(&format!(
                "==> your uncommitted files are saved in {} meanwhile",
                shown(copies.path())
            ));
        }
        Ok(Self { modified, copies })
    }

    /// Undoes the changes since then, and returns a message if there were any. The replaced
    /// versions are kept, since the user may have made one of these changes meanwhile.
    pub(super) fn restore(mut self) -> Result<Option<String>, String> {
        self.copies.disable_cleanup(true);
        let [before, after] = ["before", "after"].map(|name| self.copies.path().join(name));
        let mut restored = Vec::new();
        for file in self.modified.iter().cloned().chain(modified_files(Path::new("."))?).unique() {
            let (saved, was_modified) = (before.join(&file), self.modified.contains(&file));
            let is_unchanged = !saved.exists() || fs::read(&saved).ok() == fs::read(&file).ok();
            if file.is_dir() || was_modified && is_unchanged {
                continue;
            }
            let failed = |error: io::Error| {
                format!(
                    "cannot restore {}: {error}; see {}",
                    shown(&file),
                    shown(self.copies.path())
                )
            };
            if is_regular(&file) {
                copy(&file, &after.join(&file)).map_err(failed)?;
            }
            // It also replaces the links on the way to the file.
            let checked_out = restore(&file);
            if was_modified {
                Outputs::require_within(".".as_ref(), file.parent().unwrap_or(&file))?;
                // The build may have removed it.
                let _ = fs::remove_file(&file);
                copy(&saved, &file).map_err(failed)?;
            } else {
                checked_out?;
            }
            restored.push(shown(&file));
        }
        self.copies.disable_cleanup(after.exists());
        let place =
            after.exists().then(|| format!("; their other versions are in {}", shown(&after)));
        let names = Vec::from_iter(restored.iter().map(String::as_str));
        let names = (!names.is_empty()).then(|| report::text::some_of(&names, 3));
        Ok(names.map(|names| {
            format!(
                "Restored what the build or the tests had changed: {names}{}",
                place.unwrap_or_default()
            )
        }))
    }
}

fn is_regular(file: &Path) -> bool {
    fs::symlink_metadata(file).is_ok_and(|it| it.is_file())
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    to.parent().map_or(Ok(()), fs::create_dir_all)?;
    fs::copy(from, to).map(drop)
}
