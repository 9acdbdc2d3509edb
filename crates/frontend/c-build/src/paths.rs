// SPDX-License-Identifier: Apache-2.0
//! The spellings of the paths in a build.

use std::path::{Path, PathBuf};

/// A path relative to the working directory if it lies below it, as code scanning services expect.
pub fn resolve(path: &Path) -> PathBuf {
    let path = match (path.parent(), path.file_name()) {
        // A link to a source file finds the headers beside the link.
        (Some(parent), Some(name)) if path.is_file() => canonical(parent).join(name),
        _ => canonical(path),
    };
    match path.strip_prefix(canonical(Path::new("."))) {
        Ok(relative) if relative.as_os_str().is_empty() => ".".into(),
        Ok(relative) => relative.into(),
        Err(_) => path,
    }
}

/// The absolute path without links, or the path itself if it does not exist.
pub(crate) fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.into())
}

/// A path as an argument of a compiler, which takes it neither for an option nor for a response file.
pub(crate) fn operand(path: &Path) -> PathBuf {
    match path.as_os_str().as_encoded_bytes() {
        [b'-' | b'@', ..] => Path::new(".").join(path),
        _ => path.into(),
    }
}
