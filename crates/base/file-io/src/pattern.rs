// SPDX-License-Identifier: Apache-2.0
//! Finds the paths that match a glob pattern.
//!
//! Names are compared as [readable] text, since an editor may save a pattern in another encoding than
//! the file system uses. The walk of the crate `glob` would skip names that are not UTF-8.

use std::path::{Path, PathBuf};

use glob::{Pattern, PatternError};
use plain_text::{from_os, readable};

/// The existing paths that match `pattern`, relative to `folder` unless the pattern is absolute. The
/// entries of each folder are in alphabetical order.
///
/// # Errors
/// If the pattern is malformed.
pub fn matching_paths(folder: &Path, pattern: &str) -> Result<Vec<PathBuf>, PatternError> {
    let folder = &Path::new(".").join(folder);
    let mut found = vec![PathBuf::from(if pattern.starts_with('/') { "/" } else { "" })];
    for part in pattern.split('/').filter(|part| !part.is_empty()) {
        let pattern = Pattern::new(&readable(part))?;
        let is_literal = part.is_ascii() && !part.contains(['*', '?', '[']);
        let step = |path: PathBuf| match part {
            "**" => below(folder, path),
            _ if is_literal => vec![path.join(part)],
            _ => {
                entries(folder, &path).into_iter().filter(|it| pattern.matches(&name(it))).collect()
            }
        };
        found = found.into_iter().flat_map(step).collect();
    }
    found.retain(|path| folder.join(path).exists());
    Ok(found)
}

/// A directory in `folder` and all directories in it. A link to one that contains the link is left out.
fn below(folder: &Path, directory: PathBuf) -> Vec<PathBuf> {
    let real = |path: &Path| folder.join(path).canonicalize().unwrap_or_default();
    let is_cycle = |path: &Path| {
        folder.join(path).is_symlink()
            && directory.ancestors().any(|above| real(above).starts_with(real(path)))
    };
    let inner = entries(folder, &directory)
        .into_iter()
        .filter(|it| folder.join(it).is_dir() && !is_cycle(it));
    [vec![directory.clone()], inner.flat_map(|it| below(folder, it)).collect()].concat()
}

/// The sorted entries of a directory in `folder`; none if it cannot be read.
fn entries(folder: &Path, directory: &Path) -> Vec<PathBuf> {
    let entries = folder.join(directory).read_dir().into_iter().flatten().flatten();
    let mut paths = Vec::from_iter(entries.map(|entry| directory.join(entry.file_name())));
    paths.sort_by_cached_key(|path| name(path));
    paths
}

fn name(path: &Path) -> String {
    readable(&from_os(path.file_name().unwrap_or_default())).into_owned()
}
