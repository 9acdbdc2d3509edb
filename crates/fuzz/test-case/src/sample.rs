// SPDX-License-Identifier: Apache-2.0
//! Reads a sample: `NAME=VALUE program ARGUMENTS < FILE`, with the quoting of a shell.
//!
//! Each file or directory that a word names is copied into the test case, also as the value in
//! `--option=FILE`. One outside the working directory moves into it, so that the test case is the same
//! wherever it runs. A folder that a variable names by an absolute path stays where it is.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use plain_text::{encode, to_path};

use crate::{Bytes, Entry, EntryKind, TestCase};

/// The maximum size of a file in a test case, and of all files that a sample command names.
/// `MAX_ENTRIES` limits their number.
pub const MAX_BYTES: u64 = 256 << 20;
const MAX_ENTRIES: usize = 50_000;

/// Why a sample cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum SampleError {
    /// A quotation mark has no partner.
    #[error("a quotation mark is not closed")]
    Quoting,
    /// The command has no word that names the program.
    #[error("it names no program; write it as 'NAME=VALUE program ARGUMENTS < FILE'")]
    NoProgram,
    /// The command uses a shell operator other than `<`.
    #[error("'{0}' needs a shell; a sample is one command, and may only end with '< FILE'")]
    Operator(String),
    /// A file cannot be read.
    #[error("cannot read {0}: {1}")]
    File(PathBuf, io::Error),
    /// Standard input cannot be read.
    #[error(transparent)]
    Input(#[from] file_io::Error),
    /// The files that the command names exceed the limit on bytes or entries.
    #[error("with {0}, it has more than 256 MiB or 50,000 files; name less")]
    TooLarge(PathBuf),
}

impl TestCase {
    /// The test case of a sample command, in [lossless text](plain_text), whose paths are relative
    /// to `directory`.
    ///
    /// # Errors
    /// If the command is malformed, or a file that it names cannot be read.
    pub fn of_sample(command: &str, directory: &Path) -> Result<Self, SampleError> {
        let mut words = shlex::split(command).ok_or(SampleError::Quoting)?;
        let input = take_redirection(&mut words);
        let is_operator =
            |word: &&String| matches!(word.as_str(), "<" | ">" | ">>" | "2>" | "|" | "&&" | ";");
        if let Some(operator) =
            words.iter().filter(is_operator).min_by_key(|&operator| operator == "<")
            && command.split_whitespace().any(|unquoted| unquoted == operator)
        {
            return Err(SampleError::Operator(operator.clone()));
        }
        let program =
            words.iter().position(|word| !is_assignment(word)).ok_or(SampleError::NoProgram)?;

        let mut loader = Loader { directory, case: Self::default(), bytes: 0 };
        loader.case.arguments = vec![encode(&words[program]).into()];
        for (position, word) in
            words.iter().enumerate().filter(|&(position, _)| position != program)
        {
            let value = to_path(word.split_once('=').unwrap_or_default().1);
            // As in `PATH=/usr/bin`. The run copies only what it looks up there.
            let is_searched = position < program && value.is_absolute() && value.is_dir();
            let word = if is_searched { encode(word).into() } else { loader.load_named(word)? };
            let case = &mut loader.case;
            if position < program { &mut case.environment } else { &mut case.arguments }.push(word);
        }
        if let Some(name) = input {
            let path = directory.join(to_path(name));
            let failed = |error| SampleError::File(path.clone(), error);
            let metadata = fs::metadata(&path).map_err(failed)?;
            if loader.bytes + metadata.len() > MAX_BYTES {
                return Err(SampleError::TooLarge(path));
            }
            loader.case.input = file_io::read_bytes(&path, MAX_BYTES)?.into();
            loader.case.input_modified = metadata.mtime();
        }
        Ok(loader.case)
    }
}

/// Gives a run a copy of the real file or directory at a path, if it may have one.
pub type HostFiles = Arc<dyn Fn(&Path) -> Option<Entry> + Send + Sync>;

/// A copy of the real file at a path, or of the directory there without its contents. Links are followed.
///
/// `None` if there is neither, if the file is too large, or if the path is one at which the system shows its state.
pub fn read_entry(path: &Path) -> Option<Entry> {
    let real = path.canonicalize().ok()?;
    let metadata = fs::metadata(&real).ok().filter(|it| it.len() <= MAX_BYTES)?;
    let (kind, contents) = if is_system_state(&real) {
        return None;
    } else if metadata.is_dir() {
        (EntryKind::Directory, Bytes::default())
    } else if metadata.is_file() {
        (EntryKind::File, fs::read(real).ok()?.into())
    } else {
        return None;
    };
    let (permissions, modified) = (metadata.mode() & 0o777, metadata.mtime());
    Some(Entry { permissions, modified, ..Entry::new(kind, contents) })
}

/// Whether the canonical path `real` is that of a device or of the state of the kernel, which no run gets.
pub fn is_system_state(real: &Path) -> bool {
    ["/dev", "/proc", "/sys"].iter().any(|state| real.starts_with(state))
}

/// Removes `< FILE` or `<FILE` from the end, and returns the name.
fn take_redirection(words: &mut Vec<String>) -> Option<String> {
    let (count, name) = match &words[..] {
        [.., operator, name] if operator == "<" => (2, name.clone()),
        [.., last] => (1, last.strip_prefix('<').filter(|name| !name.is_empty())?.to_owned()),
        [] => return None,
    };
    words.truncate(words.len() - count);
    Some(name)
}

fn is_assignment(word: &str) -> bool {
    let is_name = |name: &str| {
        !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
    };
    word.split_once('=').is_some_and(|(name, _)| is_name(name))
}

/// Copies files into a test case.
struct Loader<'a> {
    directory: &'a Path,
    case: TestCase,
    /// The bytes that have been copied.
    bytes: u64,
}

impl Loader<'_> {
    /// If the command-line `word`, or its part after `=`, names a real file or directory, copies
    /// that into the test case. Returns the word, adjusted to the path of the copy if necessary.
    fn load_named(&mut self, word: &str) -> Result<Bytes, SampleError> {
        let value_start = word.find('=').map(|at| at + 1);
        let is_data = |name: &str| {
            let metadata = fs::metadata(self.directory.join(to_path(name)));
            // "/" is more often a separator than a path, and devices are in every world.
            !name.trim_matches('/').is_empty()
                && metadata.is_ok_and(|it| it.is_file() || it.is_dir())
        };
        let Some(start) = [0].into_iter().chain(value_start).find(|&start| is_data(&word[start..]))
        else {
            return Ok(encode(word).into());
        };
        let name = to_path(&word[start..]);
        let real = self.directory.join(&name);
        let is_inside =
            name.components().all(|it| matches!(it, Component::Normal(_) | Component::CurDir));
        if is_inside {
            let components = name.components().filter(|it| *it != Component::CurDir);
            self.load(&real, PathBuf::from_iter(components), true)?;
            return Ok(encode(word).into());
        }
        let mut moved = PathBuf::from(name.file_name().unwrap_or(OsStr::new("folder")));
        while self.case.files.contains_key(moved.as_os_str().as_bytes()) {
            moved = Path::new("other").join(moved);
        }
        self.load(&real, moved.clone(), true)?;
        Ok([&encode(&word[..start]), moved.as_os_str().as_bytes()].concat().into())
    }

    /// Copies a real file or directory to a relative path. A link is followed only if it `is_named`.
    fn load(&mut self, real: &Path, path: PathBuf, is_named: bool) -> Result<(), SampleError> {
        let failed = |error| SampleError::File(real.to_owned(), error);
        let metadata = if is_named { fs::metadata(real) } else { fs::symlink_metadata(real) }
            .map_err(failed)?;
        self.bytes += metadata.len();
        if self.bytes > MAX_BYTES || self.case.files.len() > MAX_ENTRIES {
            return Err(SampleError::TooLarge(real.to_owned()));
        }
        let (kind, contents) = if metadata.is_dir() {
            (EntryKind::Directory, Bytes::default())
        } else if metadata.is_symlink() {
            (EntryKind::Link, fs::read_link(real).map_err(failed)?.as_os_str().as_bytes().into())
        } else if metadata.is_file() {
            (EntryKind::File, fs::read(real).map_err(failed)?.into())
        } else {
            return Ok(());
        };
        if path.as_os_str().is_empty() {
            self.case.directory_modified = metadata.mtime();
        } else {
            let entry = Entry {
                permissions: metadata.mode() & 0o777,
                modified: metadata.mtime(),
                ..Entry::new(kind, contents)
            };
            self.case.add_entry(path.as_os_str().as_bytes(), entry);
        }
        if kind == EntryKind::Directory {
            for child in fs::read_dir(real).map_err(failed)? {
                let child = child.map_err(failed)?;
                self.load(&child.path(), path.join(child.file_name()), false)?;
            }
        }
        Ok(())
    }
}
