// SPDX-License-Identifier: Apache-2.0
//! A temporary folder that stands for `/`, in which some files have other contents.

use std::collections::BTreeSet;
use std::os::unix::fs::symlink;
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use itertools::Itertools;
use plain_text::{from_os, to_os};
use tempfile::TempDir;

/// The characters that end a path within a command or a directive.
const SEPARATORS: &str = "\"'=,:;@<>";

/// A mirror of the file system. Paths below its *roots* are redirected into it.
pub(super) struct Mirror {
    /// Deletes the mirror on drop.
    _folder: TempDir,
    /// The path of that folder, without links.
    top: PathBuf,
    /// None lies below another.
    roots: Vec<PathBuf>,
    /// Whether each other entry of a folder links to its original. Otherwise it is absent.
    has_links: bool,
    /// The folders that are real ones in the mirror, by their original paths.
    opened: BTreeSet<PathBuf>,
}

impl Mirror {
    pub(super) fn new(mut roots: Vec<PathBuf>, has_links: bool) -> io::Result<Self> {
        roots.sort();
        roots.dedup_by(|later, earlier| later.starts_with(earlier));
        let folder = tempfile::tempdir()?;
        let top = folder.path().canonicalize()?.join("old");
        Ok(Self { _folder: folder, top, roots, has_links, opened: BTreeSet::new() })
    }

    /// Whether an absolute path lies below a root.
    pub(super) fn covers(&self, original: &Path) -> bool {
        self.roots.iter().any(|root| original.starts_with(root))
    }

    /// The place of an absolute path in the mirror.
    pub(super) fn place(&self, original: &Path) -> PathBuf {
        self.top.join(original.strip_prefix("/").unwrap_or(original))
    }

    /// The inverse of [`Self::place`]; `None` for a path outside the mirror.
    pub(super) fn original(&self, place: &Path) -> Option<PathBuf> {
        Some(Path::new("/").join(place.strip_prefix(&self.top).ok()?))
    }

    /// Makes a `folder` and those above it real ones in the mirror.
    pub(super) fn open(&mut self, folder: &Path) -> io::Result<()> {
        if self.opened.contains(folder) {
            return Ok(());
        }
        let place = if folder.parent().is_some() { self.vacate(folder)? } else { self.top.clone() };
        fs::create_dir(&place)?;
        self.opened.insert(folder.into());
        if !self.has_links || folder.canonicalize().is_ok_and(|real| real != folder) {
            return Ok(());
        }
        let is_covered = self.covers(folder);
        // A folder may be entered without the right to list it.
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let target = match fs::read_link(entry.path()) {
                Ok(link) if is_covered => to_os(self.redirected(&from_os(link))).into(),
                _ => entry.path(),
            };
            if entry.file_name() != ".git" {
                symlink(target, place.join(entry.file_name()))?;
            }
        }
        Ok(())
    }

    /// Removes what the mirror has for a `file`, and returns its place. Each folder above it is then a real one: a link
    /// there would lead to the user's files.
    pub(super) fn vacate(&mut self, file: &Path) -> io::Result<PathBuf> {
        let (Some(parent), Some(Component::Normal(_)), true) =
            (file.parent(), file.components().next_back(), file.is_absolute())
        else {
            return Err(io::Error::other(format!("{} leaves the work tree", file.display())));
        };
        self.open(parent)?;
        let place = self.place(file);
        match fs::symlink_metadata(&place) {
            Ok(metadata) if metadata.is_dir() => {
                fs::remove_dir_all(&place)?;
                self.opened.retain(|folder| !folder.starts_with(file));
            }
            Ok(_) => fs::remove_file(&place)?,
            Err(_) => {}
        }
        Ok(place)
    }

    /// Rewrites the absolute paths in `text` that lead below a root so that they lead into the mirror, including paths
    /// that pass through a symbolic link.
    pub(super) fn redirected(&self, text: &str) -> String {
        if !text.contains('/') {
            return text.into();
        }
        let mut aliases = BTreeSet::new();
        // An option may precede the path, as in `-I/include`.
        let path_in = |word: &str| Some(PathBuf::from(to_os(&word[word.find('/')?..])));
        let paths =
            Vec::from_iter(text.split(is_separator).unique().chain([text]).filter_map(path_in));
        let paths = paths.iter().filter(|path| !self.covers(path));
        for alias in BTreeSet::from_iter(paths.flat_map(|path| path.ancestors()).unique()) {
            if !aliases.iter().any(|(known, _): &(&Path, _)| alias.starts_with(known))
                && let Ok(real) = alias.canonicalize()
                && self.covers(&real)
            {
                aliases.insert((alias, real));
            }
        }
        let roots = self.roots.iter().map(|root| (&**root, self.place(root)));
        let replace = |text: String, (old, new): (&Path, PathBuf)| replace_folder(&text, old, &new);
        aliases.into_iter().chain(roots).fold(text.into(), replace)
    }

    /// The inverse of [`Self::redirected`].
    pub(super) fn restored(&self, text: &str) -> String {
        text.replace(&(from_os(&self.top) + "/"), "/")
    }
}

fn is_separator(character: char) -> bool {
    character.is_whitespace() || SEPARATORS.contains(character)
}

/// Replaces a folder at the start of the absolute paths of a text, but not the start of a longer name.
fn replace_folder(text: &str, old: &Path, new: &Path) -> String {
    let (old, new) = (from_os(old), from_os(new));
    let mut parts = text.split(&*old);
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let before = result.rsplit(is_separator).next().unwrap_or_default();
        let is_start = before.is_empty() || before.starts_with('-') && !before.contains('/');
        let is_longer = part.starts_with(|c: char| c.is_alphanumeric() || "._-+".contains(c));
        result += if is_start && !is_longer { &new } else { &old };
        result += part;
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_folders_at_the_start_of_a_path_are_replaced() {
        let text = r#"-I/src/a /usr/src/b lib/src /src2 @/src/c -DD="/src""#;
        let replaced = replace_folder(text, "/src".as_ref(), "/old/src".as_ref());
        assert_eq!(replaced, r#"-I/old/src/a /usr/src/b lib/src /src2 @/old/src/c -DD="/old/src""#);
    }
}
