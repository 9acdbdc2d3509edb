// SPDX-License-Identifier: Apache-2.0
//! The large files of a project, which recorded runs name instead of containing them. All runs share one copy.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};
use std::sync::Mutex;

use report::witness::file_hash;
use test_case::Entry;

use crate::testing::recording::MAX_WRITTEN_BYTES;

/// The copy of a file, with its SHA-256.
type Hashed = (Entry, String);

/// The copies by their paths, which are relative to the working directory.
#[derive(Default)]
pub(super) struct DataFiles(Mutex<BTreeMap<PathBuf, Hashed>>);

impl DataFiles {
    /// The copy that has been made of the file at `path`.
    pub(super) fn get(&self, path: &Path) -> Option<Hashed> {
        self.0.lock().expect("no holder panics").get(path).cloned()
    }

    /// A current copy of the file at `path`, for which it may call `read`. `None` unless the file is too large to be
    /// recorded, lies below the working directory, is not hidden, and every user may read it.
    pub(super) fn load(&self, path: &Path, read: impl FnOnce() -> Option<Entry>) -> Option<Hashed> {
        let is_visible = |part: Component<'_>| {
            let Component::Normal(name) = part else { return false };
            !name.as_encoded_bytes().starts_with(b".")
        };
        let real = path.canonicalize().ok()?;
        let mut parts = real.strip_prefix(Path::new(".").canonicalize().ok()?).ok()?.components();
        let metadata =
            fs::metadata(&real).ok().filter(|it| it.is_file() && it.mode() & 0o004 != 0)?;
        if metadata.len() <= MAX_WRITTEN_BYTES as u64 || !parts.all(is_visible) {
            return None;
        }
        let is_current = |(it, _): &Hashed| {
            (it.modified, it.contents.len() as u64) == (metadata.mtime(), metadata.len())
        };
        let fresh = || read().map(|it| (it.clone(), file_hash(&it.contents)));
        let entry = self.get(path).filter(is_current).or_else(fresh)?;
        self.0.lock().expect("no holder panics").insert(path.into(), entry.clone());
        Some(entry)
    }
}
