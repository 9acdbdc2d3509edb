// SPDX-License-Identifier: Apache-2.0
//! Results by the digest of their inputs.
//!
//! An entry is one file, which appears at once by a rename. Its first line is the digest of its key and
//! its text, so a damaged or misplaced entry is a miss. Writers need no lock: all results for one key
//! are valid.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use report::witness::file_hash;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::description::Dependencies;
use crate::snapshot::{Digests, Snapshot};

/// The compiler may heed the environment variables whose names have one of these parts.
const COMPILER_VARIABLES: [&str; 6] = ["PATH", "FLAGS", "CC", "CLANG", "SDK", "SYSROOT"];

/// The SHA-256 of a list of byte strings, in hexadecimal. Different lists have different encodings.
pub fn digest(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> String {
    let mut bytes = Vec::new();
    for part in parts {
        bytes.extend((part.as_ref().len() as u64).to_le_bytes());
        bytes.extend_from_slice(part.as_ref());
    }
    file_hash(&bytes)
}

/// A new file in a directory, which others may read as the umask permits.
pub(crate) fn shared_temporary(directory: &Path) -> io::Result<tempfile::NamedTempFile> {
    let permissions = std::os::unix::fs::PermissionsExt::from_mode(0o666);
    tempfile::Builder::new().permissions(permissions).tempfile_in(directory)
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
        let at = |path: &Path, error| format!("{}: {error}", path.display());
        fs::create_dir_all(directory).map_err(|error| at(directory, error))?;
        let verifier = build_id(verifier).map_err(|error| at(verifier, error))?;
        Ok(Self { directory: directory.into(), verifier })
    }

    pub(crate) fn directory(&self) -> &Path {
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
        let entry = fs::read_to_string(self.directory.join(key)).ok()?;
        let (checksum, text) = entry.split_once('\n')?;
        serde_json::from_str((checksum == digest([key, text])).then_some(text)?).ok()
    }

    /// Stores `value` atomically under `key`. An I/O error only prints a warning.
    pub fn put(&self, key: &str, value: &impl Serialize) {
        let write = || {
            let text = serde_json::to_string(value)?;
            let mut file = shared_temporary(&self.directory)?;
            write!(file, "{}\n{text}", digest([key, &text]))?;
            file.persist(self.directory.join(key))?;
            io::Result::Ok(())
        };
        if let Err(error) = write() {
            eprintln!("Warning: cannot write to {}: {error}", self.directory.display());
        }
    }

    /// The value of [`Cache::put_current`], unless its dependencies have changed.
    pub fn get_current<T: DeserializeOwned>(
        &self,
        key: &str,
        directory: &Path,
        digests: &Digests,
    ) -> Option<T> {
        let (snapshot, value): (Snapshot, T) = self.get(key)?;
        snapshot.is_current(directory, digests).then_some(value)
    }

    /// Caches `value`, the result of a command that began at `start` in the working `directory`,
    /// together with a snapshot of its `dependencies`. Stores nothing if a dependency has changed
    /// since `start`.
    pub fn put_current(
        &self,
        key: &str,
        directory: &Path,
        dependencies: Dependencies,
        start: SystemTime,
        value: &impl Serialize,
    ) {
        if let Some(snapshot) = Snapshot::take(dependencies, directory, start) {
            self.put(key, &(snapshot, value));
        }
    }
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
    fn damaged_and_misplaced_entries_are_misses() {
        let directory = tempfile::tempdir().unwrap();
        let cache = Cache::open(directory.path(), &std::env::current_exe().unwrap()).unwrap();
        cache.put("a", &123);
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
