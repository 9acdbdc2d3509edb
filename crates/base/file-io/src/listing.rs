// SPDX-License-Identifier: Apache-2.0
//! The hidden file that lists the outputs in a folder, with their checksums.
//!
//! Each line is a JSON object. A line is appended before its output appears, so a killed process
//! leaves no output unlisted. Processes that share a folder lock it while they change the list.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};

use plain_text::{encode, from_os, to_path};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::kind::checksum;
use crate::{Format, read_text, replace_own_file};

const FILE_NAME: &str = ".cpa-outputs";
const FORMAT: Format = Format { name: "list of outputs", version: 1 };

/// One version of an output.
#[derive(Serialize, Deserialize)]
struct Entry {
    version: u32,
    /// The path within the folder, as lossless text.
    name: String,
    /// `None` for a log, which grows after it is listed.
    checksum: Option<String>,
    /// The program that the output is about.
    subject: String,
}

/// The outputs that a folder had when the command began.
pub(crate) struct Listing {
    /// The folder, without links in its path.
    pub(crate) folder: PathBuf,
    entries: BTreeMap<PathBuf, Vec<Entry>>,
}

impl Listing {
    /// Reads the list of a `folder` whose path has no links. A damaged line lists nothing.
    pub(crate) fn read(folder: &Path) -> io::Result<Self> {
        let (file, mut entries) = (folder.join(FILE_NAME), BTreeMap::<_, Vec<_>>::new());
        if file.is_symlink() {
            return Err(io::Error::other(format!("{FILE_NAME} there is a link; remove it")));
        }
        for line in read_text(&file).unwrap_or_default().lines() {
            FORMAT
                .accept_json(line)
                .map_err(|why| io::Error::other(format!("{FILE_NAME}: {why}")))?;
            let Ok(entry) = serde_json::from_str::<Entry>(line) else { continue };
            let name = to_path(&entry.name);
            let path = folder.join(&name);
            // The list may come with a repository, and must not lead to other files.
            let is_direct = |parent: &Path| parent.canonicalize().is_ok_and(|real| real == parent);
            if name.components().all(|it| matches!(it, Component::Normal(_)))
                && name.file_name().is_some()
                && path.parent().is_some_and(is_direct)
            {
                entries.entry(path).or_default().push(entry);
            }
        }
        Ok(Self { folder: folder.into(), entries })
    }

    /// The listed paths that are about a `subject`.
    pub(crate) fn paths(&self, subject: &str) -> Vec<&Path> {
        let all = self.entries.keys().map(PathBuf::as_path);
        all.filter(|path| !self.is_about_another(path, subject)).collect()
    }

    /// Whether `path` is listed under something other than `subject`.
    pub(crate) fn is_about_another(&self, path: &Path, subject: &str) -> bool {
        self.entries.get(path).is_some_and(|all| all.iter().any(|it| it.subject != subject))
    }

    /// Whether the file or tree at `path` is as it was written; `None` if it is not listed.
    pub(crate) fn is_intact(&self, path: &Path) -> Option<bool> {
        let (versions, actual) = (self.entries.get(path)?, checksum_of(path).ok());
        let is_current = |entry: &Entry| match entry.checksum {
            None => path.is_file(),
            Some(_) => entry.checksum == actual,
        };
        Some(versions.iter().any(is_current))
    }

    /// Lists the output that is about to appear at `path`.
    pub(crate) fn add(
        &self,
        path: &Path,
        checksum: Option<String>,
        subject: &str,
    ) -> io::Result<()> {
        let name = from_os(path.strip_prefix(&self.folder).map_err(io::Error::other)?);
        let entry = Entry { version: FORMAT.version, name, checksum, subject: subject.into() };
        let _lock = self.lock();
        let mut file =
            File::options().append(true).create(true).open(self.folder.join(FILE_NAME))?;
        file.write_all(&encode(&line(&entry)))
    }

    /// Keeps only the latest line of each output that still exists.
    pub(crate) fn compact(&self) -> io::Result<()> {
        let (_lock, file) = (self.lock(), self.folder.join(FILE_NAME));
        let mut entries = Self::read(&self.folder)?.entries;
        entries.retain(|path, _| path.exists());
        let text = String::from_iter(entries.values().filter_map(|it| it.last()).map(line));
        if !text.is_empty() {
            replace_own_file(&file, &encode(&text)).map_err(|error| error.cause)
        } else if file.exists() {
            fs::remove_file(file)
        } else {
            Ok(())
        }
    }

    /// `None` if the file system has no locks.
    fn lock(&self) -> Option<File> {
        File::open(&self.folder).ok().filter(|folder| folder.lock().is_ok())
    }
}

fn line(entry: &Entry) -> String {
    serde_json::to_string(entry).expect("all keys are strings") + "\n"
}

/// The checksum of a file, or of the names and contents in a directory. Links are not followed.
pub(crate) fn checksum_of(path: &Path) -> io::Result<String> {
    let (mut hasher, kind) = (Sha256::new(), fs::symlink_metadata(path)?.file_type());
    if kind.is_dir() {
        let names = fs::read_dir(path)?.map(|entry| Ok(entry?.file_name()));
        let mut names = names.collect::<io::Result<Vec<_>>>()?;
        names.sort();
        for name in names {
            hasher.update(
                [name.as_bytes(), b"/", checksum_of(&path.join(&name))?.as_bytes()].concat(),
            );
        }
    } else if kind.is_symlink() {
        hasher.update(fs::read_link(path)?.as_os_str().as_bytes());
    } else if kind.is_file() {
        let mut file = File::open(path)?;
        let mut buffer = vec![0; 1 << 16];
        while let count @ 1.. = io::Read::read(&mut file, &mut buffer)? {
            hasher.update(&buffer[..count]);
        }
    }
    Ok(checksum(hasher))
}
