// SPDX-License-Identifier: Apache-2.0
//! The temporary folder of a test.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// A folder that is removed when it is dropped.
pub(crate) struct Folder(tempfile::TempDir);

impl Folder {
    pub(crate) fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    /// A folder with the file `p.c`.
    pub(crate) fn with_program(text: &str) -> Self {
        let folder = Self::new();
        folder.file("p.c", text);
        folder
    }

    /// Writes a file, and returns its path.
    pub(crate) fn file(&self, name: &str, text: impl AsRef<[u8]>) -> PathBuf {
        std::fs::write(self.join(name), text).unwrap();
        self.join(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.join(name)).unwrap()
    }

    /// Runs `cpa-verify` on `p.c`, with one core and the arguments of both lists.
    pub(crate) fn run(&self, common: &[&str], arguments: &[&str]) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
        command.args(["--cores", "1"]).args(common).args(arguments).arg("p.c");
        command.current_dir(&self.0).output().unwrap()
    }
}

impl std::ops::Deref for Folder {
    type Target = Path;

    fn deref(&self) -> &Path {
        self.0.path()
    }
}
