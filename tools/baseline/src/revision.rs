// SPDX-License-Identifier: Apache-2.0
//! A copy of a git work tree in which the tracked files are those of another revision.
//!
//! Untracked files, such as generated headers and compilation databases, keep their current
//! contents, so the same command works in the copy. Of the files that the revision lacks, C files
//! are empty and other tracked files are absent, unless [`Checkout::add`] adds them. A renamed C file has its old
//! contents under both names.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use itertools::Itertools;
use tempfile::TempDir;

/// The extensions of build products, which the verifier does not read.
const PRODUCTS: [&str; 6] = ["o", "obj", "a", "so", "rlib", "rmeta"];
/// The name of a compilation database, whose absolute paths must be redirected into the copy.
const DATABASE: &str = "compile_commands.json";
/// A larger file is linked to, and not copied.
const MAX_COPIED_BYTES: u64 = 32 << 20;

/// How a file of the work tree differs from a revision.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Status {
    Added,
    Deleted,
    Modified,
}

/// A git revision, and the files in which the work tree differs from it.
pub struct Revision {
    name: String,
    /// The root of the work tree.
    root: PathBuf,
    /// The working directory, relative to the root.
    directory: PathBuf,
    /// The differing files, relative to the root. An untracked C file counts as added unless git ignores it.
    changes: Vec<(Status, PathBuf)>,
}

impl Revision {
    /// Compares the work tree that contains the working directory with the revision `name`. If the revision is no
    /// ancestor of `HEAD`, their latest common ancestor stands for it, as in a pull request.
    ///
    /// # Errors
    /// A message if there is no such tree or revision.
    pub fn new(name: &str) -> Result<Self, String> {
        let (root, directory) = (git_path("--show-toplevel")?, git_path("--show-prefix")?);
        let run =
            |arguments: &[&str]| git(&root, &Vec::from_iter(arguments.iter().map(OsStr::new)));
        // A shallow clone may have no common ancestor.
        let name = match run(&["merge-base", "--end-of-options", name, "HEAD"]) {
            Ok(base) => String::from_utf8_lossy(base.trim_ascii_end()).into_owned(),
            Err(_) => name.to_owned(),
        };
        let listed =
            run(&["diff", "--name-status", "--no-renames", "-z", "--end-of-options", &name, "--"])?;
        let fields = Vec::from_iter(listed.split(|&byte| byte == 0));
        let change = |pair: &[&[u8]]| {
            let status = match pair[0] {
                b"A" => Status::Added,
                b"D" => Status::Deleted,
                _ => Status::Modified,
            };
            (status, PathBuf::from(OsStr::from_bytes(pair[1])))
        };
        let mut changes = Vec::from_iter(fields.chunks_exact(2).map(change));
        let untracked = run(&["ls-files", "--others", "--exclude-standard", "-z", "--", "*.c"])?;
        let untracked = untracked.split(|&byte| byte == 0).filter(|file| !file.is_empty());
        changes.extend(untracked.map(|file| (Status::Added, OsStr::from_bytes(file).into())));
        Ok(Self { name, root, directory, changes })
    }

    /// Whether the change may affect a program that reads these `files`, which have canonical paths.
    pub fn may_affect(&self, files: &BTreeSet<PathBuf>) -> bool {
        self.changes.iter().any(|(status, file)| {
            let path = self.root.join(file);
            // A submodule is a directory, and a deleted header may have hidden another one.
            path.canonicalize().is_ok_and(|path| files.iter().any(|it| it.starts_with(&path)))
                || file.ends_with(DATABASE)
                || *status == Status::Deleted
                    && (is_source(file) || file.extension() == Some("h".as_ref()))
        })
    }

    /// The contents of a `file` in the revision.
    fn contents(&self, file: &Path) -> Result<Vec<u8>, String> {
        let object = [OsStr::new(&self.name), file.as_os_str()].join(OsStr::new(":"));
        git(&self.root, &["cat-file".as_ref(), "--filters".as_ref(), object.as_os_str()])
    }

    fn sources_with(&self, status: Status) -> impl Iterator<Item = &Path> {
        let with_status = self.changes.iter().filter(move |(own, _)| *own == status);
        with_status.map(|(_, file)| file.as_path()).filter(|file| is_source(file))
    }

    /// Pairs each deleted C file with the added one that has most of its lines, if one is left. A command that names
    /// the added file then finds the old code under that name.
    fn renamed_sources(&self) -> Result<Vec<(&Path, &Path)>, String> {
        let mut candidates = Vec::new();
        for old in self.sources_with(Status::Deleted) {
            let text = self.contents(old)?;
            let lines = BTreeSet::from_iter(text.split(|&byte| byte == b'\n'));
            for new in self.sources_with(Status::Added) {
                let text = fs::read(self.root.join(new)).unwrap_or_default();
                let common = text.split(|&byte| byte == b'\n').filter(|line| lines.contains(line));
                candidates.push((Reverse(common.map(<[u8]>::len).sum::<usize>()), old, new));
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

/// The directory of the repository that contains the working directory, which all its work trees share.
///
/// # Errors
/// A message if there is no repository.
pub fn git_directory() -> Result<PathBuf, String> {
    git_path("--git-common-dir")
}

/// The root of the work tree that contains the working directory.
///
/// # Errors
/// A message if there is none.
pub fn work_tree() -> Result<PathBuf, String> {
    git_path("--show-toplevel")
}

fn git_path(option: &str) -> Result<PathBuf, String> {
    let printed = git(Path::new("."), &["rev-parse".as_ref(), OsStr::new(option)])?;
    Ok(PathBuf::from(OsStr::from_bytes(printed.trim_ascii_end())))
}

fn is_source(file: &Path) -> bool {
    file.extension() == Some("c".as_ref())
}

/// A temporary copy of the work tree at another revision, deleted on drop.
pub struct Checkout {
    /// The root of the work tree.
    original: PathBuf,
    copy: TempDir,
    /// The working directory, relative to the root.
    directory: PathBuf,
    /// The files that the revision lacks, as absolute paths in the work tree.
    new_files: Vec<PathBuf>,
}

impl Checkout {
    /// Copies the work tree without the directory `cache`, and restores the files of `revision` in the copy.
    ///
    /// # Errors
    /// A message if a file cannot be copied, or a submodule has changed.
    pub fn new(revision: &Revision, cache: &Path) -> Result<Self, String> {
        let Revision { root, directory, changes, .. } = revision;
        let failed = |error: io::Error| format!("cannot copy {}: {error}", root.display());
        let (copy, directory) = (tempfile::tempdir().map_err(failed)?, directory.clone());
        let mut checkout = Self { original: root.clone(), copy, directory, new_files: Vec::new() };
        checkout.copy_directory(Path::new(""), cache).map_err(failed)?;
        let renamed = revision.renamed_sources()?;
        for (status, file) in changes {
            let target = checkout.copy.path().join(file);
            if target.is_dir() {
                return Err(format!(
                    "the submodule {} has changed; write a baseline in a checkout of that revision",
                    file.display()
                ));
            }
            // The file may be deleted, or be a link through which the original would be overwritten.
            let _ = fs::remove_file(&target);
            let text = match (status, renamed.iter().find(|(_, new)| new == file)) {
                (Status::Deleted | Status::Modified, _) => revision.contents(file)?,
                (Status::Added, Some((old, _))) if old.parent() == file.parent() => {
                    revision.contents(old)?
                }
                // The old file finds the headers beside it.
                (Status::Added, Some((old, _))) => {
                    format!("#include \"{}\"\n", checkout.copy.path().join(old).display()).into()
                }
                (Status::Added, None) => {
                    checkout.new_files.push(root.join(file));
                    if !is_source(file) {
                        continue;
                    }
                    Vec::new()
                }
            };
            target.parent().map_or(Ok(()), fs::create_dir_all).map_err(failed)?;
            checkout.write(&target, &text).map_err(failed)?;
        }
        Ok(checkout)
    }

    /// The files that the revision lacks, as absolute paths in the work tree.
    pub fn new_files(&self) -> &[PathBuf] {
        &self.new_files
    }

    /// Gives one of the [new files](Self::new_files) its current contents in the copy.
    ///
    /// # Errors
    /// If the file is outside the work tree or cannot be copied.
    pub fn add(&self, file: &Path) -> io::Result<()> {
        let relative = file.strip_prefix(&self.original).map_err(io::Error::other)?;
        self.write(&self.copy.path().join(relative), &fs::read(file)?)
    }

    /// The directory of the copy that corresponds to the current working directory.
    pub fn working_directory(&self) -> PathBuf {
        self.copy.path().join(&self.directory)
    }

    /// Rewrites the absolute paths in `text` that lead into the work tree so that they lead into
    /// the copy, including paths that pass through a symbolic link.
    pub fn redirected(&self, text: &str) -> String {
        let mut aliases = BTreeSet::new();
        let words = text.split(|c: char| c.is_whitespace() || "\"'=,:".contains(c));
        // An option may precede the path, as in `-I/include`.
        let paths =
            words.chain([text]).filter_map(|word| Some(Path::new(&word[word.find('/')?..])));
        for alias in BTreeSet::from_iter(paths.flat_map(Path::ancestors)) {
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
            self.copy.path(),
        )
    }

    /// The inverse of [`Self::redirected`].
    pub fn restored(&self, text: &str) -> String {
        replace_directory(text, self.copy.path(), &self.original)
    }

    fn write(&self, target: &Path, contents: &[u8]) -> io::Result<()> {
        if target.ends_with(DATABASE) {
            return fs::write(target, self.redirected(&String::from_utf8_lossy(contents)));
        }
        fs::write(target, contents)
    }

    /// Copies a directory, which is given relative to the root, but not the `cache`.
    fn copy_directory(&self, directory: &Path, cache: &Path) -> io::Result<()> {
        fs::create_dir_all(self.copy.path().join(directory))?;
        for entry in fs::read_dir(self.original.join(directory))? {
            let entry = entry?;
            let (source, name) = (entry.path(), directory.join(entry.file_name()));
            let (target, metadata) = (self.copy.path().join(&name), entry.metadata()?);
            let is_product = name.extension().is_some_and(|it| PRODUCTS.iter().any(|&p| it == p));
            if entry.file_name() == ".git" || source == self.copy.path() || source == cache {
                continue;
            } else if metadata.is_dir() {
                self.copy_directory(&name, cache)?;
            } else if metadata.is_symlink() {
                let link = self.redirected(&fs::read_link(&source)?.to_string_lossy());
                std::os::unix::fs::symlink(link, target)?;
            } else if name.ends_with(DATABASE) {
                self.write(&target, &fs::read(&source)?)?;
            } else if metadata.is_file() && !is_product && metadata.len() <= MAX_COPIED_BYTES {
                fs::copy(&source, target)?;
            } else {
                std::os::unix::fs::symlink(source, target)?;
            }
        }
        Ok(())
    }
}

/// Replaces a directory in the paths of a text, but not the start of a longer name.
fn replace_directory(text: &str, old: &Path, new: &Path) -> String {
    let (old, new) = (old.to_string_lossy(), new.to_string_lossy());
    let mut parts = text.split(&*old);
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let is_longer = part.starts_with(|c: char| c.is_alphanumeric() || "._-+".contains(c));
        result += if is_longer { &old } else { &new };
        result += part;
    }
    result
}

/// Runs git in `directory`, and returns its standard output.
fn git(directory: &Path, arguments: &[&OsStr]) -> Result<Vec<u8>, String> {
    let output = Command::new("git").args(arguments).current_dir(directory).output();
    let output = output.map_err(|error| format!("cannot run git: {error}"))?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    let message = String::from_utf8_lossy(&output.stderr);
    Err(format!("git: {}", message.lines().next().unwrap_or("it has failed")))
}
