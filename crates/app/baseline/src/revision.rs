// SPDX-License-Identifier: Apache-2.0
//! A copy of a git work tree in which the tracked files are those of another revision.
//!
//! Untracked files, such as generated headers and compilation databases, keep their current
//! contents, so the same command works in the copy. Of the files that the revision lacks, C files
//! are empty and other tracked files are absent, unless [`Checkout::add`] adds them. A renamed C file has its old
//! contents under both names. The directories around the copy link to those around the work tree, so that a relative
//! path may leave it.

mod database;

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use itertools::Itertools;
use plain_text::{decode, encode, from_os, to_os};
use tempfile::TempDir;

use self::database::{DATABASE, with_deleted_sources};
use crate::repository::{git, git_path, listed_files};

/// The extensions of build products, which the verifier does not read.
const PRODUCTS: [&str; 6] = ["o", "obj", "a", "so", "rlib", "rmeta"];
/// The percentage of their words that two files share if one counts as the other under a new name.
const MIN_SIMILARITY: usize = 50;
/// A larger file is linked to, and not copied. The second limit is that for C code.
const MAX_COPIED_BYTES: u64 = 1 << 20;
const MAX_COPIED_CODE: u64 = 32 << 20;

/// How a file of the work tree differs from a revision.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Status {
    Added,
    Deleted,
    Modified,
}

/// What a path is in a revision.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    /// An ordinary file, or nothing.
    File,
    Link,
    Submodule,
}

/// A path at which the work tree differs from a revision.
struct Difference {
    /// Relative to the root.
    file: PathBuf,
    status: Status,
    mode: Mode,
}

impl Difference {
    /// Reads an entry of `git diff --raw`, whose `fields` are `:OLD-MODE NEW-MODE OLD-HASH NEW-HASH STATUS`.
    fn parse(fields: &[u8], file: &[u8]) -> Self {
        let status = match fields.last() {
            Some(b'A') => Status::Added,
            Some(b'D') => Status::Deleted,
            _ => Status::Modified,
        };
        let mode = match fields.get(1..7) {
            Some(b"120000") => Mode::Link,
            Some(b"160000") => Mode::Submodule,
            _ => Mode::File,
        };
        Self { file: OsStr::from_bytes(file).into(), status, mode }
    }
}

/// A git revision, and the files in which the work tree differs from it.
pub struct Revision {
    name: String,
    /// The root of the work tree.
    root: PathBuf,
    /// The working directory, relative to the root.
    directory: PathBuf,
    /// An untracked C file counts as added unless git ignores it.
    changes: Vec<Difference>,
}

impl Revision {
    /// Compares the work tree that contains the working directory with the revision `name`. If the revision is no
    /// ancestor of `HEAD`, their latest common ancestor stands for it, as in a pull request.
    ///
    /// # Errors
    /// A message if there is no such tree or revision.
    pub fn new(name: &str) -> Result<Self, String> {
        let (root, directory) = (git_path("--show-toplevel")?, git_path("--show-prefix")?);
        let run = |arguments: &[&str]| {
            let arguments = Vec::from_iter(arguments.iter().map(to_os));
            git(&root, &Vec::from_iter(arguments.iter().map(|it| it.as_os_str())))
        };
        let exists = |name: &str| run(&["rev-parse", "--verify", "--end-of-options", name]).is_ok();
        // A shallow clone may have no common ancestor.
        let name = match run(&["merge-base", "--end-of-options", name, "HEAD"]) {
            Ok(base) => String::from_utf8_lossy(base.trim_ascii_end()).into_owned(),
            Err(_) if !exists(name) && exists(&format!("origin/{name}")) => {
                return Err(format!("this clone has no such branch; name origin/{name}"));
            }
            Err(_) => name.to_owned(),
        };
        let listed =
            run(&["diff", "--raw", "--no-renames", "-z", "--end-of-options", &name, "--"])?;
        let fields = Vec::from_iter(listed.split(|&byte| byte == 0));
        let mut changes =
            Vec::from_iter(fields.chunks_exact(2).map(|pair| Difference::parse(pair[0], pair[1])));
        let untracked = listed_files(&root, &["--others", "--exclude-standard", "--", "*.c"])?;
        changes
            .extend(untracked.iter().map(|it| Difference::parse(b"A", it.as_os_str().as_bytes())));
        Ok(Self { name, root, directory, changes })
    }

    /// Whether the work tree is the same as the revision.
    pub fn is_unchanged(&self) -> bool {
        self.changes.is_empty()
    }

    /// The text that the file at `path` has in the revision; `None` if the revision lacks it or has the same.
    pub fn old_text(&self, path: &Path) -> Option<String> {
        let path = path.canonicalize().ok()?;
        let change = self.changes.iter().find(|it| self.root.join(&it.file) == path)?;
        Some(file_io::text_of(&self.contents(&change.file).ok()?))
    }

    /// The contents of a `file` in the revision.
    fn contents(&self, file: &Path) -> Result<Vec<u8>, String> {
        let object = [&to_os(&self.name), file.as_os_str()].join(OsStr::new(":"));
        git(&self.root, &["cat-file".as_ref(), "--filters".as_ref(), object.as_os_str()])
    }

    fn sources_with(&self, status: Status) -> impl Iterator<Item = &Path> {
        let with_status = self.changes.iter().filter(move |change| change.status == status);
        with_status.map(|change| change.file.as_path()).filter(|file| is_source(file))
    }

    /// Pairs each deleted C file with the added one that shares most of its words, if one shares at least half. A
    /// command that names the added file then finds the old code under that name.
    fn renamed_sources(&self) -> Result<Vec<(&Path, &Path)>, String> {
        let words = |text: &[u8]| {
            let words = text.split(|byte| !byte.is_ascii_alphanumeric() && *byte != b'_');
            BTreeSet::from_iter(words.filter(|word| !word.is_empty()).map(<[u8]>::to_vec))
        };
        let read = |new| (new, words(&fs::read(self.root.join(new)).unwrap_or_default()));
        let mut candidates = Vec::new();
        for old in self.sources_with(Status::Deleted) {
            let old_words = words(&self.contents(old)?);
            for (new, new_words) in self.sources_with(Status::Added).map(read) {
                let common = old_words.intersection(&new_words).count();
                let percentage = 100 * common / old_words.union(&new_words).count().max(1);
                if percentage >= MIN_SIMILARITY {
                    candidates.push((Reverse(percentage), old, new));
                }
            }
        }
        let mut pairs = Vec::<(&Path, &Path)>::new();
        for (_, old, new) in candidates.into_iter().sorted() {
            if pairs.iter().all(|&(from, to)| from != old && to != new) {
                pairs.push((old, new));
            }
        }
        Ok(pairs)
    }
}

fn is_source(file: &Path) -> bool {
    file.extension() == Some("c".as_ref())
}

/// A temporary copy of the work tree at another revision, deleted on drop.
pub struct Checkout {
    /// The root of the work tree.
    original: PathBuf,
    /// The root of the copy.
    copy: PathBuf,
    /// The directory that stands for `/`.
    surroundings: TempDir,
    /// The working directory, relative to the root.
    directory: PathBuf,
    /// The files that the revision lacks, as absolute paths in the work tree.
    new_files: Vec<PathBuf>,
    /// The C files that the change deletes without a successor, as absolute paths in the work tree.
    deleted_sources: Vec<PathBuf>,
}

impl Checkout {
    /// Copies the work tree without the directory `cache`, and restores the files of `revision` in the copy.
    ///
    /// # Errors
    /// A message if a file cannot be copied, or a submodule has changed.
    pub fn new(revision: &Revision, cache: &Path) -> Result<Self, String> {
        let Revision { root, directory, changes, .. } = revision;
        let failed = |error: io::Error| format!("cannot copy {}: {error}", root.display());
        let surroundings = tempfile::tempdir().map_err(failed)?;
        let renamed = revision.renamed_sources()?;
        let deleted = revision.sources_with(Status::Deleted);
        let deleted = deleted.filter(|file| renamed.iter().all(|(old, _)| old != file));
        let mut checkout = Self {
            original: root.clone(),
            copy: mirror_ancestors(root, surroundings.path()).map_err(failed)?,
            surroundings,
            directory: directory.clone(),
            new_files: Vec::new(),
            deleted_sources: deleted.map(|file| root.join(file)).collect(),
        };
        checkout.copy_directory(Path::new(""), cache).map_err(failed)?;
        // A file of the revision may be where the work tree has a directory, and the other way round.
        for Difference { file, mode, .. } in changes {
            if *mode == Mode::Submodule {
                return Err(format!(
                    "the submodule {} has changed; write a baseline in a checkout of that revision",
                    file.display()
                ));
            }
            checkout.vacate(file).map_err(failed)?;
        }
        let is_file_in_revision =
            |path: &Path| changes.iter().any(|it| it.file == path && it.status != Status::Added);
        for Difference { file, status, mode } in changes {
            if *status == Status::Added && file.ancestors().any(is_file_in_revision) {
                continue;
            }
            let text = match (status, renamed.iter().find(|(_, new)| new == file)) {
                (Status::Deleted | Status::Modified, _) => revision.contents(file)?,
                (Status::Added, Some((old, _))) if old.parent() == file.parent() => {
                    revision.contents(old)?
                }
                // The old file finds the headers beside it.
                (Status::Added, Some((old, _))) => {
                    encode(&format!("#include \"{}\"\n", from_os(checkout.copy.join(old))))
                }
                (Status::Added, None) => {
                    checkout.new_files.push(root.join(file));
                    if !is_source(file) {
                        continue;
                    }
                    Vec::new()
                }
            };
            let target = checkout.vacate(file).map_err(failed)?;
            if *mode == Mode::Link {
                symlink(to_os(checkout.redirected(&decode(&text))), target).map_err(failed)?;
            } else {
                checkout.write(&target, &text).map_err(failed)?;
            }
        }
        Ok(checkout)
    }

    /// The files that the revision lacks, as absolute paths in the work tree.
    pub fn new_files(&self) -> &[PathBuf] {
        &self.new_files
    }

    /// Whether the change deletes a C file, so that what looks like a new harness may be the old program.
    pub fn has_deleted_source(&self) -> bool {
        !self.deleted_sources.is_empty()
    }

    /// Gives one of the [new files](Self::new_files) its current contents in the copy.
    ///
    /// # Errors
    /// If the file is outside the work tree or cannot be copied.
    pub fn add(&self, file: &Path) -> io::Result<()> {
        let relative = file.strip_prefix(&self.original).map_err(io::Error::other)?;
        self.write(&self.vacate(relative)?, &fs::read(file)?)
    }

    /// The root of the copy.
    pub fn root(&self) -> &Path {
        &self.copy
    }

    /// Removes what the copy has at a path relative to its root, and returns the absolute path.
    /// Each directory above it is then a real one: a link there would lead to the user's files.
    fn vacate(&self, file: &Path) -> io::Result<PathBuf> {
        let (mut path, mut names) = (self.copy.clone(), file.components().peekable());
        while let Some(name) = names.next() {
            let Component::Normal(name) = name else {
                return Err(io::Error::other(format!("{} leaves the work tree", file.display())));
            };
            path.push(name);
            let is_directory = fs::symlink_metadata(&path).map(|it| it.is_dir()).ok();
            match (is_directory, names.peek()) {
                (Some(true), Some(_)) => continue,
                (Some(true), None) => fs::remove_dir_all(&path)?,
                (Some(false), _) => fs::remove_file(&path)?,
                (None, _) => {}
            }
            if names.peek().is_some() {
                fs::create_dir(&path)?;
            }
        }
        Ok(path)
    }

    /// The directory of the copy that corresponds to the current working directory.
    pub fn working_directory(&self) -> PathBuf {
        self.copy.join(&self.directory)
    }

    /// Rewrites the absolute paths in `text` that lead into the work tree so that they lead into
    /// the copy, including paths that pass through a symbolic link.
    pub fn redirected(&self, text: &str) -> String {
        let mut aliases = BTreeSet::new();
        let words = text.split(|c: char| c.is_whitespace() || "\"'=,:".contains(c));
        // An option may precede the path, as in `-I/include`.
        let path_in = |word: &str| Some(PathBuf::from(to_os(&word[word.find('/')?..])));
        let paths = Vec::from_iter(words.chain([text]).filter_map(path_in));
        for alias in BTreeSet::from_iter(paths.iter().flat_map(|path| path.ancestors())) {
            if !alias.starts_with(&self.original)
                && !aliases.iter().any(|(known, _): &(&Path, _)| alias.starts_with(known))
                && let Ok(real) = alias.canonicalize()
                && real.starts_with(&self.original)
            {
                aliases.insert((alias, real));
            }
        }
        let resolve =
            |text: String, (alias, real): (&Path, PathBuf)| replace_directory(&text, alias, &real);
        replace_directory(
            &aliases.into_iter().fold(text.into(), resolve),
            &self.original,
            &self.copy,
        )
    }

    /// The inverse of [`Self::redirected`].
    pub fn restored(&self, text: &str) -> String {
        replace_directory(text, &self.copy, &self.original)
    }

    fn write(&self, target: &Path, contents: &[u8]) -> io::Result<()> {
        if target.ends_with(DATABASE) {
            let text = with_deleted_sources(file_io::text_of(contents), &self.deleted_sources);
            return fs::write(target, encode(&self.redirected(&text)));
        }
        fs::write(target, contents)
    }

    /// Copies a directory, which is given relative to the root, but not the `cache`.
    fn copy_directory(&self, directory: &Path, cache: &Path) -> io::Result<()> {
        fs::create_dir_all(self.copy.join(directory))?;
        let entries = match fs::read_dir(self.original.join(directory)) {
            // The compiler cannot have found anything there either.
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => return Ok(()),
            entries => entries?,
        };
        for entry in entries {
            let entry = entry?;
            let (source, name) = (entry.path(), directory.join(entry.file_name()));
            let (target, metadata) = (self.copy.join(&name), entry.metadata()?);
            let is_product = name.extension().is_some_and(|it| PRODUCTS.iter().any(|&p| it == p));
            let is_code = is_source(&name) || name.extension() == Some("h".as_ref());
            let is_small =
                metadata.len() <= if is_code { MAX_COPIED_CODE } else { MAX_COPIED_BYTES };
            let is_copied = metadata.is_file() && !is_product && is_small;
            if entry.file_name() == ".git" || source == self.surroundings.path() || source == cache
            {
                continue;
            } else if metadata.is_dir() {
                self.copy_directory(&name, cache)?;
            } else if metadata.is_symlink() {
                let link = self.redirected(&from_os(fs::read_link(&source)?));
                symlink(to_os(link), target)?;
            } else if name.ends_with(DATABASE) {
                self.write(&target, &fs::read(&source)?)?;
            } else if is_copied && fs::File::open(&source).is_ok() {
                fs::copy(&source, target)?;
            } else {
                symlink(source, target)?;
            }
        }
        Ok(())
    }
}

/// Recreates the directories above `root` in `surroundings`, with links to their other entries. Returns the place of
/// `root` there.
fn mirror_ancestors(root: &Path, surroundings: &Path) -> io::Result<PathBuf> {
    let (mut original, mut mirror) = (PathBuf::from("/"), surroundings.to_owned());
    for name in root.iter().skip(1) {
        // A directory may be entered without the right to list it.
        for entry in fs::read_dir(&original).into_iter().flatten().flatten() {
            if entry.file_name() != name {
                symlink(entry.path(), mirror.join(entry.file_name()))?;
            }
        }
        original.push(name);
        mirror.push(name);
        fs::create_dir(&mirror)?;
    }
    Ok(mirror)
}

/// Replaces a directory in the paths of a text, but not the start of a longer name.
fn replace_directory(text: &str, old: &Path, new: &Path) -> String {
    let (old, new) = (from_os(old), from_os(new));
    let mut parts = text.split(&*old);
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let is_longer = part.starts_with(|c: char| c.is_alphanumeric() || "._-+".contains(c));
        result += if is_longer { &old } else { &new };
        result += part;
    }
    result
}
