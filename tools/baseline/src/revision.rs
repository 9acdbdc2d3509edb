// SPDX-License-Identifier: Apache-2.0
//! A copy of a git work tree in which the tracked files are those of another revision.
//!
//! Untracked files, such as generated headers and compilation databases, keep their current
//! contents, so the same command works in the copy. Of the files that the revision lacks, C files
//! are empty and other tracked files are absent, unless [`Checkout::add`] adds them.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use tempfile::TempDir;

/// The extensions of build products, which the verifier does not read.
const PRODUCTS: [&str; 6] = ["o", "obj", "a", "so", "rlib", "rmeta"];
/// The name of a compilation database, whose absolute paths must be redirected into the copy.
const DATABASE: &str = "compile_commands.json";
/// A larger file is linked to, and not copied.
const MAX_COPIED_BYTES: u64 = 32 << 20;

/// A temporary copy of the work tree at another revision, deleted on drop.
pub struct Checkout {
    /// The root of the work tree.
    original: PathBuf,
    copy: TempDir,
    /// The working directory, relative to the root.
    directory: PathBuf,
    /// The files that the revision lacks, as absolute paths in the work tree.
    new_files: Vec<PathBuf>,
    has_deleted_source: bool,
}

impl Checkout {
    /// Copies the work tree that contains the working directory.
    ///
    /// # Errors
    /// A message if there is no such tree or revision, or if a file cannot be copied.
    pub fn new(revision: &str) -> Result<Self, String> {
        let path = |option| {
            let printed = git(Path::new("."), &["rev-parse".as_ref(), OsStr::new(option)])?;
            Ok::<_, String>(PathBuf::from(OsStr::from_bytes(printed.trim_ascii_end())))
        };
        let (original, directory) = (path("--show-toplevel")?, path("--show-prefix")?);
        let failed = |error: io::Error| format!("cannot copy {}: {error}", original.display());
        let changes = ["diff", "--name-status", "--no-renames", "-z", "--end-of-options", revision];
        let changes = git(&original, &[&changes.map(OsStr::new)[..], &["--".as_ref()]].concat())?;
        let copy = tempfile::tempdir().map_err(failed)?;
        let mut checkout = Self {
            original: original.clone(),
            copy,
            directory,
            new_files: Vec::new(),
            has_deleted_source: false,
        };
        checkout.copy_directory(Path::new("")).map_err(failed)?;

        let fields = Vec::from_iter(changes.split(|&byte| byte == 0).map(OsStr::from_bytes));
        for change in fields.chunks_exact(2) {
            let (status, file) = (change[0], Path::new(change[1]));
            let target = checkout.copy.path().join(file);
            if target.is_dir() {
                return Err(format!(
                    "the submodule {} has changed; write a baseline in a checkout of {revision}",
                    file.display()
                ));
            }
            // The file does not exist if it has been deleted since.
            let _ = fs::remove_file(&target);
            let is_source = file.extension() == Some("c".as_ref());
            checkout.has_deleted_source |= is_source && status == "D";
            checkout.new_files.extend((status == "A").then(|| original.join(file)));
            if status != "A" {
                let object = [OsStr::new(revision), file.as_os_str()].join(OsStr::new(":"));
                let arguments = ["cat-file".as_ref(), "--filters".as_ref(), object.as_os_str()];
                let text = git(&original, &arguments)?;
                target.parent().map_or(Ok(()), fs::create_dir_all).map_err(failed)?;
                checkout.write(&target, &text).map_err(failed)?;
            } else if is_source {
                checkout.write(&target, &[]).map_err(failed)?;
            }
        }

        let untracked = ["ls-files", "--others", "--exclude-standard", "-z", "--", "*.c"];
        let untracked = git(&original, &untracked.map(OsStr::new))?;
        for file in untracked.split(|&byte| byte == 0).filter(|file| !file.is_empty()) {
            let target = checkout.copy.path().join(OsStr::from_bytes(file));
            // The file may be a link, through which the original would be overwritten.
            fs::remove_file(&target).map_err(failed)?;
            checkout.write(&target, &[]).map_err(failed)?;
            checkout.new_files.push(original.join(OsStr::from_bytes(file)));
        }
        Ok(checkout)
    }

    /// The files that the revision lacks, as absolute paths in the work tree.
    pub fn new_files(&self) -> &[PathBuf] {
        &self.new_files
    }

    /// Whether a C file of the revision has been deleted or renamed since.
    pub fn has_deleted_source(&self) -> bool {
        self.has_deleted_source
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

    /// Copies a directory, which is given relative to the root.
    fn copy_directory(&self, directory: &Path) -> io::Result<()> {
        fs::create_dir_all(self.copy.path().join(directory))?;
        for entry in fs::read_dir(self.original.join(directory))? {
            let entry = entry?;
            let (source, name) = (entry.path(), directory.join(entry.file_name()));
            let (target, metadata) = (self.copy.path().join(&name), entry.metadata()?);
            let is_product = name.extension().is_some_and(|it| PRODUCTS.iter().any(|&p| it == p));
            if entry.file_name() == ".git" || source == self.copy.path() {
                continue;
            } else if metadata.is_dir() {
                self.copy_directory(&name)?;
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
