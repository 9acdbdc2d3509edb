// SPDX-License-Identifier: Apache-2.0
//! Finds the files that a definition names.
//!
//! Names are compared as [readable] text, since an editor may save a definition in another encoding
//! than the file system uses. The walk of the crate `glob` would skip names that are not UTF-8.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use file_io::shown;
use glob::Pattern;
use itertools::Itertools;
use plain_text::{readable, to_path};

use crate::files;

/// The files matching a glob pattern relative to `folder`, sorted. Fails if there are none.
pub(crate) fn expand(folder: &Path, pattern: &str) -> Result<Vec<PathBuf>> {
    let path = locate(folder, pattern);
    if path.is_file() {
        return Ok(vec![path]);
    }
    let found = walk(folder, pattern)?.into_iter().filter(|path| path.is_file()).collect_vec();
    ensure!(!found.is_empty(), "no such file: {}", shown(path));
    Ok(found)
}

/// The file that `name`, which is no pattern, means in `folder`. It need not exist.
pub(crate) fn locate(folder: &Path, name: &str) -> PathBuf {
    let path = folder.join(to_path(name));
    if name.is_ascii() || path.exists() {
        return path;
    }
    walk(folder, &Pattern::escape(name)).into_iter().flatten().next().unwrap_or(path)
}

fn walk(folder: &Path, pattern: &str) -> Result<Vec<PathBuf>> {
    let mut found = vec![if pattern.starts_with('/') { "/".into() } else { folder.to_owned() }];
    for part in pattern.split('/').filter(|part| !part.is_empty()) {
        let pattern = Pattern::new(&readable(part))?;
        let is_literal = part.is_ascii() && !part.contains(['*', '?', '[']);
        let step = |folder: PathBuf| match part {
            "**" => below(folder),
            _ if is_literal => vec![folder.join(part)],
            _ => entries(&folder).filter(|path| pattern.matches(&files::name(path))).collect(),
        };
        found = found.into_iter().flat_map(step).collect();
    }
    Ok(found)
}

/// A folder and all folders in it. A link to a folder that contains the link is left out.
fn below(folder: PathBuf) -> Vec<PathBuf> {
    let real = |path: &Path| Path::new(".").join(path).canonicalize().ok();
    let is_cycle = |path: &Path| folder.ancestors().any(|above| real(above) == real(path));
    let inner =
        entries(&folder).filter(|path| path.is_dir() && !(path.is_symlink() && is_cycle(path)));
    [vec![folder.clone()], inner.flat_map(below).collect()].concat()
}

/// The sorted entries of a folder; none if it cannot be read.
fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(Path::new(".").join(folder)).into_iter().flatten().flatten();
    entries.map(|entry| folder.join(entry.file_name())).sorted_by_cached_key(|it| files::name(it))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_in_any_encoding() {
        let scratch = tempfile::tempdir().unwrap();
        let folder = scratch.path().join(to_path(plain_text::decode(b"[\xe4]")));
        let latin = folder.join(to_path(plain_text::decode(b"a/\xfc.yml")));
        let (plain, deep) = (folder.join("a/b.yml"), folder.join("a/c/d.yml"));
        fs::create_dir_all(folder.join("a/c")).unwrap();
        [&latin, &plain, &deep].iter().for_each(|path| fs::write(path, "").unwrap());
        std::os::unix::fs::symlink("..", folder.join("a/c/up")).unwrap();
        let expand = |pattern| expand(&folder, pattern).unwrap();
        assert_eq!(expand("*/?.yml"), [&*plain, &latin]);
        assert_eq!(expand("**/*.yml"), [&*plain, &latin, &deep]);
        assert_eq!(expand("a/ü.yml"), [latin]);
    }
}
