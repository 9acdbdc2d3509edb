// SPDX-License-Identifier: Apache-2.0
//! Reads and writes the user's files, and prints to the terminal.
//!
//! ```
//! use file_io::{Kind, Outputs, read_text};
//!
//! let folder = tempfile::tempdir()?;
//! let (source, harness) = (folder.path().join("p.c"), folder.path().join("h.c"));
//! std::fs::write(&source, b"\xef\xbb\xbfint x;")?;
//! assert_eq!(read_text(&source)?, "int x;");
//!
//! let mut outputs = Outputs::new([&source]);
//! assert!(outputs.plan(&source, Kind::C).is_err());
//! outputs.plan(&harness, Kind::C)?;
//! outputs.write(&harness, Kind::C, b"int y;\n")?;
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `read` | text and bytes, within a limit |
//! | `pattern` | the paths that match a glob pattern |
//! | `version` | the versions of our formats |
//! | `outputs` | where a command may write, and which of its earlier outputs are stale |
//! | `kind`, `listing` | whether a file is an earlier output that nobody has edited |
//! | `atomic` | replaces a file at once |
//! | [`console`] | standard output and standard error |

mod atomic;
pub mod console;
mod kind;
mod listing;
mod outputs;
mod pattern;
mod read;
mod version;

use std::io;
use std::path::{Path, PathBuf};

pub use atomic::{TEMPORARY_PREFIX, replace_own_file};
pub use kind::Kind;
pub use outputs::Outputs;
pub use pattern::matching_paths;
pub use read::{MAX_TEXT_BYTES, read_bytes, read_text, text_of};
pub use version::Format;

/// A file cannot be read or written.
#[derive(Debug, thiserror::Error)]
#[error("cannot {action} {}: {cause}", plain_text::one_line(&plain_text::from_os(path)))]
pub struct Error {
    action: &'static str,
    path: PathBuf,
    cause: io::Error,
}

impl Error {
    /// Whether the file does not exist.
    pub fn is_missing(&self) -> bool {
        self.cause.kind() == io::ErrorKind::NotFound
    }

    fn reading(path: &Path) -> impl FnOnce(io::Error) -> Self {
        |cause| Self { action: "read", path: path.into(), cause }
    }

    fn writing(path: &Path) -> impl FnOnce(io::Error) -> Self {
        |cause| Self { action: "write", path: path.into(), cause }
    }
}

impl From<Error> for String {
    fn from(error: Error) -> Self {
        error.to_string()
    }
}

/// Writes an indented JSON `document` and a line break.
///
/// # Errors
/// Those of `out`.
pub fn write_json(out: &mut dyn io::Write, document: &impl serde::Serialize) -> io::Result<()> {
    serde_json::to_writer_pretty(&mut *out, document)?;
    writeln!(out)
}

/// A path for a message: on one line, without control characters.
pub fn shown(path: impl AsRef<Path>) -> String {
    plain_text::one_line(&plain_text::from_os(path.as_ref())).into_owned()
}

#[cfg(test)]
mod api_tests;
