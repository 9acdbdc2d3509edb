// SPDX-License-Identifier: Apache-2.0
//! Replaces a file at once, by renaming a temporary file beside it.

use std::fs::{self, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use tempfile::{Builder, NamedTempFile};

use crate::Error;

/// How the name of each temporary file begins. One is left behind only by a killed process.
pub const TEMPORARY_PREFIX: &str = ".cpa-tmp-";

/// The directory that contains `path`.
pub(crate) fn parent(path: &Path) -> &Path {
    path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// A new file that can take the place of `path`. It has the permissions of the file there, or else
/// those that the umask permits.
pub(crate) fn temporary_for(path: &Path) -> io::Result<NamedTempFile> {
    let file = Builder::new()
        .prefix(TEMPORARY_PREFIX)
        .permissions(Permissions::from_mode(0o666))
        .tempfile_in(parent(path));
    // The name of the temporary file would only confuse.
    let file = file.map_err(|error| io::Error::from(error.kind()))?;
    if let Some(old) = fs::symlink_metadata(path).ok().filter(fs::Metadata::is_file) {
        // Some file systems have no permissions.
        let _ = file.as_file().set_permissions(old.permissions());
    }
    Ok(file)
}

/// Replaces a file whose name only we use, such as an entry of a cache. A reader sees the old or
/// the new `contents`. A link at `path` is replaced, and not followed.
///
/// # Errors
/// If the file cannot be written. The old one is then unchanged.
pub fn replace_own_file(path: &Path, contents: &[u8]) -> Result<(), Error> {
    let write = || {
        let file = temporary_for(path)?;
        file.as_file().write_all(contents)?;
        file.persist(path)?;
        Ok(())
    };
    write().map_err(Error::writing(path))
}
