// SPDX-License-Identifier: Apache-2.0
//! Which of the user's files and variables the runs may have.
//!
//! Whatever a run reads can end up in reproducers, recorded runs and the cache, which are committed
//! and uploaded. The fuzzer also copies it into other inputs. So private data is never read: the
//! runs get what the repository, its build and its tests supply, the public files of the system,
//! and what the user names.

mod data_files;
mod files;
mod variables;

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::Duration;

use file_io::shown;
use report::witness::file_hash;
use test_case::{Entry, TestCase};

use self::data_files::DataFiles;
use self::files::Files;
use self::variables::Variables;
use crate::request::Request;

/// The times of files lag behind the clock by less than this.
pub const CLOCK_LAG: Duration = Duration::from_millis(20);

/// Decides what is private for one verification.
pub(super) struct Privacy {
    files: Files,
    variables: Variables,
    data_files: DataFiles,
    /// The private files that runs have asked for.
    withheld: Mutex<BTreeSet<PathBuf>>,
}

impl Privacy {
    /// # Errors
    /// If a path of `--allow-file` does not exist.
    pub(super) fn new(request: &Request) -> Result<Self, String> {
        let (files, variables) = (Files::new(request)?, Variables::new(&request.tests));
        Ok(Self { files, variables, data_files: DataFiles::default(), withheld: Mutex::default() })
    }

    /// Notes that the user's tests begin to run.
    pub(super) fn begin_tests(&self) {
        // Git must not be started by the thread that waits for the traced processes.
        self.variables.public_files.get_or_init(|| self.files.unedited());
        self.files.begin_tests();
        std::thread::sleep(CLOCK_LAG);
    }

    /// A copy of the file or directory at `path`, unless it is a private file.
    pub(super) fn entry(&self, path: &Path) -> Option<Entry> {
        if let Some((entry, _)) = self.data_files.get(path) {
            return Some(entry);
        }
        let real = path.canonicalize().ok().filter(|it| !test_case::is_system_state(it))?;
        let metadata = fs::metadata(&real).ok()?;
        // The entry of a directory has no contents.
        if !metadata.is_file() || self.files.is_supplied(&real, &metadata) {
            return test_case::read_entry(&real);
        }
        let made = self.files.is_made(&real, &metadata).then(|| test_case::read_entry(&real));
        let entry = made.flatten().filter(|entry| !self.variables.has_secret(&entry.contents));
        if entry.is_none() {
            self.withheld.lock().expect("no holder panics").insert(real);
        }
        entry
    }

    /// Lets the runs have the data files that some recorded `cases` name, unless they are private and have changed
    /// since. Returns the paths of the missing ones.
    pub(super) fn admit_data_files(&self, cases: &[TestCase]) -> Vec<String> {
        let entries = cases.iter().flat_map(|it| it.files.values().chain(it.system_files.values()));
        let named = entries.filter_map(|it| it.data_file.as_ref());
        let named = named.map(|it| (Path::new(OsStr::from_bytes(&it.path)), &it.digest));
        let is_missing = |&(path, digest): &(&Path, &String)| {
            let unchanged =
                || test_case::read_entry(path).filter(|it| file_hash(&it.contents) == *digest);
            self.data_files.load(path, || unchanged().or_else(|| self.entry(path))).is_none()
                && self.entry(path).is_none()
        };
        BTreeSet::from_iter(named).into_iter().filter(is_missing).map(|it| shown(it.0)).collect()
    }

    /// Whether a test has passed the value of a private variable to the program.
    pub(super) fn has_private_input(&self, case: &TestCase) -> bool {
        let messages = case.peers.messages.iter().map(|message| &message.bytes);
        let mut inputs = case.arguments.iter().chain([&case.input]).chain(messages);
        inputs.any(|it| self.variables.has_secret(it))
    }

    /// The names of the private files that runs have asked for.
    pub(super) fn withheld_files(&self) -> Vec<String> {
        let files = self.withheld.lock().expect("no holder panics");
        let here = &self.files.working_directory;
        files.iter().map(|it| shown(it.strip_prefix(here).unwrap_or(it))).collect()
    }

    /// The names of the private variables whose values tests have passed on.
    pub(super) fn withheld_variables(&self) -> Vec<String> {
        self.variables.withheld()
    }
}

impl test_recorder::Filter for Privacy {
    fn entry(&self, path: &Path) -> Option<Entry> {
        self.entry(path)
    }

    fn data_file(&self, path: &Path) -> Option<Entry> {
        let name = path.strip_prefix(&self.files.working_directory).ok()?;
        let (entry, digest) = self.data_files.load(name, || self.entry(path))?;
        Some(entry.into_data_file(name.as_os_str().as_bytes().into(), digest))
    }

    fn is_private(&self, path: &Path) -> bool {
        let (Ok(real), Ok(metadata)) = (path.canonicalize(), fs::metadata(path)) else {
            return true;
        };
        !self.files.is_supplied(&real, &metadata) && !self.files.is_made(&real, &metadata)
    }

    fn is_private_variable(&self, variable: &[u8]) -> bool {
        self.variables.is_private(variable)
    }
}
