// SPDX-License-Identifier: Apache-2.0
//! File and path helpers.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use anyhow::{Context, Error, Result, anyhow};

/// For `map_err`: adds the failed action and the path to an I/O error.
pub(crate) fn cannot(action: &str, path: &Path) -> impl FnOnce(io::Error) -> Error {
    move |source| anyhow!("cannot {action} {}: {source}", path.display())
}

/// Reads and parses a text file. Errors name the file.
pub(crate) fn parse<T>(path: &Path, parse: impl FnOnce(&str) -> Result<T>) -> Result<T> {
    let text = fs::read_to_string(path).map_err(cannot("read", path))?;
    parse(&text).with_context(|| path.display().to_string())
}

/// Writes a file, creating its directory if necessary.
pub(crate) fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<()> {
    fs::create_dir_all(parent(path)).map_err(cannot("create", parent(path)))?;
    fs::write(path, content).map_err(cannot("write", path))
}

/// The file name without its extension.
pub(crate) fn stem(path: impl AsRef<Path>) -> String {
    path.as_ref().file_stem().unwrap_or_default().to_string_lossy().into_owned()
}

/// The containing directory; empty for the working directory.
pub(crate) fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new(""))
}

/// `path` relative to `folder`; both may be relative to the working directory.
pub(crate) fn relative(path: &Path, folder: &Path) -> PathBuf {
    let here = env::current_dir().unwrap_or_default();
    pathdiff::diff_paths(here.join(path), here.join(folder)).unwrap_or_else(|| here.join(path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn from_folders() {
        let relative =
            |path: &str, folder: &str| super::relative(Path::new(path), Path::new(folder));
        assert_eq!(relative("/a/logs/x.log", "/a"), Path::new("logs/x.log"));
        assert_eq!(relative("/a/logs/x.log", "/a/out/xml"), Path::new("../../logs/x.log"));
        assert_eq!(relative("logs/x.log", ""), Path::new("logs/x.log"));
        assert_eq!(relative("logs/x.log", "./out"), Path::new("../logs/x.log"));
    }
}
