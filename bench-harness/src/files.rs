// SPDX-License-Identifier: Apache-2.0
//! File and path helpers.

use std::path::{Path, PathBuf};
use std::{env, io};

use anyhow::{Context, Error, Result, anyhow};
use file_io::{read_text, shown};
use plain_text::{from_os, readable};

/// For `map_err`: adds the failed action and the path to an I/O error.
pub(crate) fn cannot(action: &str, path: &Path) -> impl FnOnce(io::Error) -> Error {
    move |source| anyhow!("cannot {action} {}: {source}", shown(path))
}

/// Parses the [readable] text of a file, whose lines end with `\n`. Errors name the file.
pub(crate) fn parse<T>(path: &Path, parse: impl FnOnce(&str) -> Result<T>) -> Result<T> {
    parse_lossless(path, |text| parse(&readable(text)))
}

/// Like [`parse`], with lossless text.
pub(crate) fn parse_lossless<T>(path: &Path, parse: impl FnOnce(&str) -> Result<T>) -> Result<T> {
    let text = read_text(path)?.replace("\r\n", "\n").replace('\r', "\n");
    parse(&text).with_context(|| shown(path))
}

/// The readable name of a file.
pub(crate) fn name(path: &Path) -> String {
    readable(&from_os(path.file_name().unwrap_or_default())).into_owned()
}

/// The readable name of a file without its extension.
pub(crate) fn stem(path: impl AsRef<Path>) -> String {
    readable(&from_os(path.as_ref().file_stem().unwrap_or_default())).into_owned()
}

/// The containing directory; empty for the working directory.
pub(crate) fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new(""))
}

/// `path` relative to `folder`; both may be relative to the working directory.
pub(crate) fn relative(path: &Path, folder: &Path) -> PathBuf {
    let here = env::current_dir().unwrap_or_default();
    let [path, folder] = [path, folder].map(|it| without_links(&here.join(it)));
    pathdiff::diff_paths(&path, folder).unwrap_or(path)
}

/// Resolves the part of an absolute path that exists. After a link, `..` would lead elsewhere.
fn without_links(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| match (path.parent(), path.file_name()) {
        (Some(folder), Some(name)) => without_links(folder).join(name),
        (Some(folder), None) => parent(&without_links(folder)).into(),
        (None, _) => path.into(),
    })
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
