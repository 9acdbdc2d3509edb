// SPDX-License-Identifier: Apache-2.0
//! Results by the digest of their inputs.
//!
//! An entry is one file, which appears at once by a rename. Its first line is the digest of its key and
//! its text, so a damaged or misplaced entry is a miss. Writers need no lock: all results for one key
//! are valid.

use std::io::{self, Write};
use std::path::PathBuf;

use sha2::{Digest, Sha256};

/// The SHA-256 of a list of byte strings, in hexadecimal. Different lists have different encodings.
pub fn digest(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> String {
    let mut hash = Sha256::new();
    for part in parts {
        hash.update((part.as_ref().len() as u64).to_le_bytes());
        hash.update(part);
    }
    hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect()
}

pub(crate) struct Cache {
    directory: PathBuf,
}

impl Cache {
    pub(crate) fn open(directory: PathBuf) -> io::Result<Self> {
        std::fs::create_dir_all(&directory).map(|()| Self { directory })
    }

    pub(crate) fn get(&self, key: &str) -> Option<String> {
        let entry = std::fs::read_to_string(self.directory.join(key)).ok()?;
        let (checksum, text) = entry.split_once('\n')?;
        (checksum == digest([key, text])).then(|| text.to_owned())
    }

    pub(crate) fn put(&self, key: &str, text: &str) -> io::Result<()> {
        // Others may read it, as the umask permits.
        let permissions = std::os::unix::fs::PermissionsExt::from_mode(0o666);
        let mut file =
            tempfile::Builder::new().permissions(permissions).tempfile_in(&self.directory)?;
        write!(file, "{}\n{text}", digest([key, text]))?;
        file.persist(self.directory.join(key))?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damaged_and_misplaced_entries_are_misses() {
        let directory = tempfile::tempdir().unwrap();
        let cache = Cache::open(directory.path().into()).unwrap();
        cache.put("a", "true\n").unwrap();
        assert_eq!(cache.get("a").as_deref(), Some("true\n"));
        let entry = std::fs::read(directory.path().join("a")).unwrap();
        std::fs::write(directory.path().join("b"), &entry).unwrap();
        assert_eq!(cache.get("b"), None);
        for length in 0..entry.len() {
            std::fs::write(directory.path().join("a"), &entry[..length]).unwrap();
            assert_eq!(cache.get("a"), None);
        }
    }
}
