// SPDX-License-Identifier: Apache-2.0
//! Finds the files that a definition names.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use file_io::{matching_paths, shown};
use glob::Pattern;
use itertools::Itertools;
use plain_text::to_path;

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
    Ok(matching_paths(folder, pattern)?.iter().map(|path| folder.join(path)).collect())
}

#[cfg(test)]
mod tests {
    use std::fs;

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
