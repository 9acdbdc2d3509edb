// SPDX-License-Identifier: Apache-2.0
//! Results by the digest of their inputs.
//!
//! An entry is one file, which appears at once by a rename. Its first line is the digest of its key and
//! its text, so a damaged or misplaced entry is a miss. Writers need no lock: all results for one key
//! are valid. The time of modification of an entry is that of its last use, and the entries that were used
//! longest ago are removed when the directory is too large.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use file_io::{TEMPORARY_PREFIX, shown};
use report::witness::file_hash;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::description::Dependencies;
use crate::snapshot::{Digests, Snapshot};

/// The compiler may heed the environment variables whose names have one of these parts.
const COMPILER_VARIABLES: [&str; 6] = ["PATH", "FLAGS", "CC", "CLANG", "SDK", "SYSROOT"];

/// The size to which a cache is pruned, unless the user gives another.
pub const DEFAULT_CACHE_LIMIT: &str = "1GB";
/// A temporary file or a lock of this age belongs to no running process.
const ABANDONED: Duration = Duration::from_secs(24 * 60 * 60);

/// The SHA-256 of a list of byte strings, in hexadecimal. Different lists have different encodings.
pub fn digest(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> String {
    let mut bytes = Vec::new();
    for part in parts {
        bytes.extend((part.as_ref().len() as u64).to_le_bytes());
        bytes.extend_from_slice(part.as_ref());
    }
    file_hash(&bytes)
}

/// A cache directory, as seen by one build of the verifier. Other builds may keep their results in
/// the same directory.
pub struct Cache {
    directory: PathBuf,
    /// Identifies the build of the verifier.
    verifier: String,
}

impl Cache {
    /// Opens a directory for the build of an executable, and creates it if need be.
    ///
    /// # Errors
    /// If it cannot be created, or the executable cannot be read.
    pub fn open(directory: &Path, verifier: &Path) -> Result<Self, String> {
        let at = |path: &Path, error| format!("{}: {error}", shown(path));
        fs::create_dir_all(directory).map_err(|error| at(directory, error))?;
        let verifier = build_id(verifier).map_err(|error| at(verifier, error))?;
        let directory = directory.canonicalize().map_err(|error| at(directory, error))?;
        Ok(Self { directory, verifier })
    }

    /// The absolute path of the directory.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// The key for some inputs and this build of the verifier.
    pub fn key<const N: usize>(&self, inputs: [&str; N]) -> String {
        digest(inputs.into_iter().chain([self.verifier.as_str()]))
    }

    /// The cache key for `input`, this build of the verifier, and the environment variables that a
    /// compiler may read.
    pub fn key_in_environment(&self, input: &str) -> String {
        let variables = BTreeMap::from_iter(std::env::vars_os().filter(|(name, _)| {
            COMPILER_VARIABLES.iter().any(|part| name.to_string_lossy().contains(part))
        }));
        self.key([input, &format!("{variables:?}")])
    }

    /// Whether there is an entry for `key`, even a damaged one.
    pub fn contains(&self, key: &str) -> bool {
        self.directory.join(key).exists()
    }

    /// The value for a key; `None` if there is none, or it is damaged.
    pub fn get<T: DeserializeOwned>(&self, key: &str) -> Option<T> {
        let mut file = File::open(self.directory.join(key)).ok()?;
        // Only the owner may set the time, and others then lose the entry sooner.
        let _ = file.set_modified(SystemTime::now());
        let entry = io::read_to_string(&mut file).ok()?;
        let (checksum, text) = entry.split_once('\n')?;
        serde_json::from_str((checksum == digest([key, text])).then_some(text)?).ok()
    }

    /// Stores `value` atomically under `key`.
    ///
    /// # Errors
    /// A warning for the user, if the entry cannot be written.
    pub fn put(&self, key: &str, value: &impl Serialize) -> Result<(), String> {
        let write = || {
            let text = serde_json::to_string(value).map_err(|error| error.to_string())?;
            let entry = format!("{}\n{text}", digest([key, &text]));
            Ok::<_, String>(file_io::replace_own_file(&self.directory.join(key), entry.as_bytes())?)
        };
        write().map_err(|error| format!("the cache has not kept a result: {error}"))
    }

    /// Whether entries can be added.
    pub fn is_writable(&self) -> bool {
        tempfile::NamedTempFile::with_prefix_in(TEMPORARY_PREFIX, &self.directory).is_ok()
    }

    /// Waits until no other process computes the value for `key`, and keeps others waiting until the file is
    /// closed or the process ends. `None` if the file system has no locks, which costs only time.
    pub fn lock(&self, key: &str) -> Option<File> {
        let path =
            Some(self.directory.join(key).with_extension("lock")).filter(|it| !it.is_symlink())?;
        let file = File::options().write(true).create(true).truncate(true).open(path).ok()?;
        file.lock().ok().map(|()| file)
    }

    /// Removes the entries that were used longest ago until the others have at most `limit` bytes, and the files
    /// that killed processes have left. Files that the cache has not written stay.
    pub fn prune(&self, limit: u64) {
        let mut entries = Vec::new();
        for entry in fs::read_dir(&self.directory).into_iter().flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            let Ok((time, size)) = entry.metadata().and_then(|it| Ok((it.modified()?, it.len())))
            else {
                continue;
            };
            let is_transient = name.starts_with(TEMPORARY_PREFIX)
                || name.strip_suffix(".lock").is_some_and(is_key);
            if is_key(&name) {
                entries.push((std::cmp::Reverse(time), size, entry.path()));
            } else if is_transient && time.elapsed().is_ok_and(|age| age > ABANDONED) {
                // Another process may have removed it.
                let _ = fs::remove_file(entry.path());
            }
        }
        entries.sort();
        let mut total = 0;
        for (_, size, path) in entries {
            total += size;
            if total > limit && begins_like_entry(&path) {
                let _ = fs::remove_file(path);
            }
        }
    }

    /// The value of [`Cache::put_current`], unless its dependencies have changed.
    pub fn get_current<T: DeserializeOwned>(
        &self,
        key: &str,
        directory: &Path,
        digests: &Digests,
    ) -> Option<T> {
        Some(self.get_with_dependencies(key, directory, digests)?.0)
    }

    /// The same with those dependencies.
    pub fn get_with_dependencies<T: DeserializeOwned>(
        &self,
        key: &str,
        directory: &Path,
        digests: &Digests,
    ) -> Option<(T, Dependencies)> {
        let (snapshot, value): (Snapshot, T) = self.get(key)?;
        snapshot.is_current(directory, digests).then_some((value, snapshot.dependencies))
    }

    /// Caches `value`, the result of a command that began at `start` in the working `directory`,
    /// together with a snapshot of its `dependencies`. Stores nothing if a dependency has changed
    /// since `start`.
    ///
    /// # Errors
    /// Those of [`Cache::put`].
    pub fn put_current(
        &self,
        key: &str,
        directory: &Path,
        dependencies: Dependencies,
        start: SystemTime,
        value: &impl Serialize,
    ) -> Result<(), String> {
        let snapshot = Snapshot::take(dependencies, directory, start);
        snapshot.map_or(Ok(()), |snapshot| self.put(key, &(snapshot, value)))
    }
}

/// The cache of `--since` within the directory of git, unless the user names another.
///
/// # Errors
/// A message if there is no repository.
pub fn default_cache() -> Result<PathBuf, String> {
    Ok(baseline::repository::git_directory()?.join("cpa-verify"))
}

fn is_key(text: &str) -> bool {
    text.len() == 64 && text.bytes().all(|it| it.is_ascii_hexdigit())
}

/// Whether the first line of a file is a digest, or what damage has left of it. Files of the user may be named after digests too.
fn begins_like_entry(path: &Path) -> bool {
    let start = File::open(path).and_then(|file| io::read_to_string(file.take(65)));
    start.is_ok_and(|start| start.trim_end().bytes().all(|it| it.is_ascii_hexdigit()))
}

/// A digest of the hash that the linker has left at the start of an ELF file, or else of the whole file.
fn build_id(executable: &Path) -> io::Result<String> {
    let mut start = Vec::new();
    File::open(executable)?.take(4096).read_to_end(&mut start)?;
    // A note has the lengths of its name and its content, its type, the name, and the content.
    let content = |at: usize| {
        let rest = start[at..].strip_prefix(&4_u32.to_ne_bytes())?;
        let (length, rest) = rest.split_first_chunk()?;
        let rest = rest.strip_prefix(&3_u32.to_ne_bytes())?.strip_prefix(b"GNU\0")?;
        rest.get(..u32::from_ne_bytes(*length) as usize)
    };
    Ok(match (0..start.len()).step_by(4).find_map(content) {
        Some(id) => file_hash(id),
        None => file_hash(&fs::read(executable)?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pruning_removes_the_entries_that_were_used_longest_ago() {
        let directory = tempfile::tempdir().unwrap();
        let cache = Cache::open(directory.path(), &std::env::current_exe().unwrap()).unwrap();
        let keys = ["a", "b", "c"].map(|name| cache.key([name]));
        keys.iter().for_each(|key| cache.put(key, &123).unwrap());
        let others = [".cpa-tmp-AbC", ".tmplate", "notes", &cache.key(["of the user"])];
        for name in keys.iter().map(String::as_str).chain(others) {
            let file = File::options().append(true).create(true).open(directory.path().join(name));
            if others.contains(&name) {
                io::Write::write_all(&mut file.as_ref().unwrap(), b"my text").unwrap();
            }
            file.unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
        }
        assert_eq!(cache.get(&keys[0]), Some(123));
        cache.prune(100);
        assert_eq!(keys.map(|key| cache.contains(&key)), [true, false, false]);
        assert_eq!(others.map(|name| cache.contains(name)), [false, true, true, true]);
    }

    #[test]
    fn damaged_and_misplaced_entries_are_misses() {
        let directory = tempfile::tempdir().unwrap();
        let cache = Cache::open(directory.path(), &std::env::current_exe().unwrap()).unwrap();
        cache.put("a", &123).unwrap();
        assert_eq!(cache.get("a"), Some(123));
        let entry = fs::read(directory.path().join("a")).unwrap();
        fs::write(directory.path().join("b"), &entry).unwrap();
        assert_eq!(cache.get::<u32>("b"), None);
        for length in 0..entry.len() {
            fs::write(directory.path().join("a"), &entry[..length]).unwrap();
            assert_eq!(cache.get::<u32>("a"), None);
        }
    }
}
