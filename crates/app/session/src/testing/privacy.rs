// SPDX-License-Identifier: Apache-2.0
//! Which of the user's files and variables the runs may have.
//!
//! Whatever a run reads can end up in reproducers, recorded runs and the cache, which are committed
//! and uploaded. The fuzzer also copies it into other inputs. So private data is never read: the
//! runs get what the repository, its build and its tests supply, the public files of the system,
//! and what the user names.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::ffi::OsString;
use std::fs::{self, Metadata};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, SystemTime};

use baseline::repository::{all_tracked_files, modified_files, work_tree};
use file_io::shown;
use memchr::memmem;
use plain_text::{from_os, to_path};
use test_case::{Entry, TestCase};

use crate::request::Request;

/// The folders in which a file is public if every user may read it.
const SYSTEM_FOLDERS: [&str; 10] =
    ["/bin", "/etc", "/lib", "/lib32", "/lib64", "/nix/store", "/opt", "/sbin", "/usr", "/var/lib"];
/// The files by which a folder is known to be that of a build.
const BUILD_FILES: [&str; 4] =
    ["CMakeCache.txt", "build.ninja", "compile_commands.json", "config.status"];
/// The variables whose values are ordinary words, besides those of the locale.
const ORDINARY_VARIABLES: [&str; 8] =
    ["COLORTERM", "HOSTNAME", "LANG", "LANGUAGE", "LOGNAME", "TERM", "TERM_PROGRAM", "USER"];
/// A shorter value of a variable may occur in a run by chance.
const MIN_SECRET_BYTES: usize = 8;
/// The times of files lag behind the clock by less than this.
pub const CLOCK_LAG: Duration = Duration::from_millis(20);

/// The files that git tracks.
struct Repository {
    root: PathBuf,
    /// The absolute paths of the files, and of the folders above them.
    tracked: HashSet<PathBuf>,
}

/// Decides what is private for one command. All paths are absolute, and have no links.
pub(super) struct Privacy {
    working_directory: PathBuf,
    /// The files and folders that the user has named.
    named: Vec<PathBuf>,
    /// The private variables of the environment, with their values.
    variables: Vec<(OsString, OsString)>,
    /// Those of them whose values are no paths or ordinary words.
    secrets: Vec<(OsString, OsString)>,
    /// Whether each text that has been looked up occurs in a tracked file.
    published: Mutex<HashMap<Vec<u8>, bool>>,
    /// The names of the secrets that tests have passed on.
    withheld_variables: Mutex<BTreeSet<String>>,
    repository: OnceLock<Option<Repository>>,
    /// The tracked files that the user had not edited when the tests began, as to fill in a secret.
    unedited: OnceLock<Vec<PathBuf>>,
    /// What has been created since then is a product of the build or the tests.
    made_since: OnceLock<SystemTime>,
    /// The private files that runs have asked for.
    withheld: Mutex<BTreeSet<PathBuf>>,
}

impl Privacy {
    /// # Errors
    /// If a path of `--allow-file` does not exist.
    pub(super) fn new(request: &Request) -> Result<Self, String> {
        let (tests, mut named) = (&request.tests, Vec::new());
        for path in &tests.allow_file {
            named.push(
                path.canonicalize()
                    .map_err(|error| format!("cannot read {}: {error}", shown(path)))?,
            );
        }
        let words = |commands: &[String]| {
            Vec::from_iter(commands.iter().flat_map(|it| shlex::split(it)).flatten())
        };
        let real = |word: &str| to_path(word).canonicalize().ok();
        // A sample may name a folder to be searched, as in `HOME=/home/me`.
        let searched = words(&tests.samples).into_iter().filter_map(|word| {
            real(
                word.split_once('=')
                    .filter(|(_, value)| value.starts_with('/') && *value != "/")?
                    .1,
            )
        });
        let of_tests = words(&tests.samples_from).into_iter().filter_map(|word| real(&word));
        named.extend(searched.chain(of_tests.filter(|path| path.is_file())));

        let is_in_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
        let in_commands = tests.samples_from.iter().flat_map(|it| it.split(|c| !is_in_name(c)));
        let allowed = HashSet::<_>::from_iter(
            in_commands.chain(tests.allow_variable.iter().map(String::as_str)),
        );
        let variables = Vec::from_iter(
            std::env::vars_os().filter(|(name, _)| !allowed.contains(&*from_os(name))),
        );
        let is_secret = |(name, value): &&(OsString, OsString)| {
            let is_ordinary = ORDINARY_VARIABLES.iter().any(|it| name == it)
                || name.as_bytes().starts_with(b"LC_");
            !tests.samples_from.is_empty()
                && value.len() >= MIN_SECRET_BYTES
                && !is_ordinary
                && !Path::new(value).exists()
        };
        let built_since =
            request.built_since.map(|it| SystemTime::UNIX_EPOCH + Duration::from_nanos(it));
        Ok(Self {
            working_directory: Path::new(".").canonicalize().unwrap_or_default(),
            named,
            secrets: variables.iter().filter(is_secret).cloned().collect(),
            published: Mutex::default(),
            withheld_variables: Mutex::default(),
            variables,
            repository: OnceLock::new(),
            unedited: OnceLock::new(),
            made_since: built_since.map_or_else(OnceLock::new, OnceLock::from),
            withheld: Mutex::default(),
        })
    }

    /// Notes that the user's tests begin to run.
    pub(super) fn begin_tests(&self) {
        // Git must not be started by the thread that waits for the traced processes.
        let unedited = |Repository { root, tracked }: &Repository| {
            let edited = modified_files(root).ok()?.iter().map(|it| root.join(it)).collect();
            Some(tracked.difference(&edited).cloned().collect())
        };
        self.unedited.get_or_init(|| self.repository().and_then(unedited).unwrap_or_default());
        self.made_since.get_or_init(SystemTime::now);
        std::thread::sleep(CLOCK_LAG);
    }

    /// A copy of the file or directory at `path`, unless it is a private file.
    pub(super) fn entry(&self, path: &Path) -> Option<Entry> {
        let real = path.canonicalize().ok()?;
        let metadata = fs::metadata(&real).ok()?;
        let is_state = ["/dev", "/proc", "/sys"].iter().any(|it| real.starts_with(it));
        // The entry of a directory has no contents.
        if !metadata.is_file() || is_state || self.is_supplied(&real, &metadata) {
            return test_case::read_entry(&real);
        }
        let made = self.is_made(&real, &metadata).then(|| test_case::read_entry(&real)).flatten();
        let entry = made.filter(|entry| !self.has_secret(&entry.contents));
        if entry.is_none() {
            locked(&self.withheld).insert(real);
        }
        entry
    }

    /// Whether a test has passed the value of a private variable to the program.
    pub(super) fn has_private_input(&self, case: &TestCase) -> bool {
        let messages = case.peers.messages.iter().map(|message| &message.bytes);
        case.arguments.iter().chain([&case.input]).chain(messages).any(|it| self.has_secret(it))
    }

    /// The names of the private files that runs have asked for.
    pub(super) fn withheld_files(&self) -> Vec<String> {
        let files = locked(&self.withheld);
        files
            .iter()
            .map(|it| shown(it.strip_prefix(&self.working_directory).unwrap_or(it)))
            .collect()
    }

    /// The names of the private variables whose values tests have passed on.
    pub(super) fn withheld_variables(&self) -> Vec<String> {
        locked(&self.withheld_variables).iter().cloned().collect()
    }

    fn has_secret(&self, bytes: &[u8]) -> bool {
        let is_in =
            |value: &[u8]| memmem::find(bytes, value).is_some() && !self.is_published(value);
        let found = self.secrets.iter().find(|(_, value)| is_in(value.as_bytes()));
        found
            .inspect(|(name, _)| _ = locked(&self.withheld_variables).insert(shown(name)))
            .is_some()
    }

    /// Whether an unedited tracked file has this `text`.
    fn is_published(&self, text: &[u8]) -> bool {
        let has_it = |file: &PathBuf| {
            file.symlink_metadata().is_ok_and(|it| it.is_file())
                && file_io::read_bytes(file, test_case::MAX_BYTES)
                    .is_ok_and(|it| memmem::find(&it, text).is_some())
        };
        let search = || self.unedited.get().is_some_and(|files| files.iter().any(has_it));
        *locked(&self.published).entry(text.into()).or_insert_with(search)
    }

    /// `None` if the working directory is not in a repository.
    fn repository(&self) -> Option<&Repository> {
        let find = || {
            let root = work_tree().ok()?.canonicalize().ok()?;
            let files = all_tracked_files(&root).ok()?;
            let tracked = files.iter().flat_map(|file| file.ancestors()).map(|it| root.join(it));
            Some(Repository { tracked: tracked.collect(), root })
        };
        self.repository.get_or_init(find).as_ref()
    }

    /// The folder of the project.
    fn root(&self) -> &Path {
        self.repository().map_or(&self.working_directory, |it| &it.root)
    }

    fn is_tracked(&self, real: &Path) -> bool {
        self.repository().is_some_and(|it| it.tracked.contains(real))
    }

    fn is_supplied(&self, real: &Path, metadata: &Metadata) -> bool {
        if self.named.iter().any(|path| real.starts_with(path)) || self.is_tracked(real) {
            return true;
        }
        let is_visible_in = |folder: &Path| {
            let is_hidden =
                |name: &std::ffi::OsStr| name.as_bytes().starts_with(b".") && name != ".libs";
            real.strip_prefix(folder).is_ok_and(|rest| !rest.iter().any(is_hidden))
        };
        let is_build = |folder: &&Path| {
            !self.root().starts_with(folder)
                && !self.is_tracked(folder)
                && BUILD_FILES.iter().any(|name| folder.join(name).is_file())
        };
        // Without git, only names and permissions tell what is private. It may be missing, or refuse.
        let is_unversioned = self.repository().is_none()
            && !self.working_directory.ancestors().any(|it| it.join(".git").exists());
        metadata.mode() & 0o004 != 0
            && (is_unversioned
                && is_visible_in(&self.working_directory)
                && !is_home(&self.working_directory)
                || real.ancestors().filter(is_build).any(is_visible_in)
                || self.is_of_system(real))
    }

    fn is_of_system(&self, real: &Path) -> bool {
        let is_open = |folder: &Path| fs::metadata(folder).is_ok_and(|it| it.mode() & 0o001 != 0);
        // A project may lie in `/usr/src`, and a home in `/usr/home`.
        let is_users = |folder: &Path| {
            folder.components().count() > 2 && (folder == self.root() || is_home(folder))
        };
        SYSTEM_FOLDERS.iter().any(|folder| real.starts_with(folder))
            && real.ancestors().skip(1).all(|folder| is_open(folder) && !is_users(folder))
    }

    /// Whether the build or the tests have created the file. Outside the project and the temporary
    /// folders, any other program may have done so.
    fn is_made(&self, real: &Path, metadata: &Metadata) -> bool {
        let Some(&start) = self.made_since.get() else { return false };
        let temporary = [std::env::temp_dir(), "/tmp".into(), "/var/tmp".into()];
        let is_temporary =
            temporary.iter().flat_map(|it| it.canonicalize()).any(|it| real.starts_with(it));
        // A test may touch or extend a private file. Not every file system knows when a file was created.
        let created = metadata.created().or_else(|_| metadata.modified());
        (is_temporary || real.starts_with(self.root()) && !is_home(self.root()))
            && created.is_ok_and(|time| start < time && time <= SystemTime::now())
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Whether `folder` is the user's home, or lies above it.
fn is_home(folder: &Path) -> bool {
    std::env::home_dir()
        .and_then(|home| home.canonicalize().ok())
        .is_some_and(|it| it.starts_with(folder))
}

impl test_recorder::Filter for Privacy {
    fn entry(&self, path: &Path) -> Option<Entry> {
        self.entry(path)
    }

    fn is_private(&self, path: &Path) -> bool {
        let (Ok(real), Ok(metadata)) = (path.canonicalize(), fs::metadata(path)) else {
            return true;
        };
        !self.is_supplied(&real, &metadata) && !self.is_made(&real, &metadata)
    }

    fn is_private_variable(&self, variable: &[u8]) -> bool {
        let is_inherited = |(name, value): &(OsString, OsString)| {
            variable == [name.as_bytes(), b"=", value.as_bytes()].concat()
        };
        if self.variables.iter().any(is_inherited) {
            // The tests may set it to the value that it has anyway.
            return !self.is_published(variable);
        }
        self.has_secret(variable)
    }
}
