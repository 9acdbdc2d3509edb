// SPDX-License-Identifier: Apache-2.0
//! Which files are public: those that are supplied to the runs, and those that the build or the tests have made.
//!
//! All paths are absolute, and have no links.

use std::collections::HashSet;
use std::fs::{self, Metadata};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::{Duration, SystemTime};

use baseline::repository::{all_tracked_files, modified_files, work_tree};
use file_io::shown;
use plain_text::to_path;

use crate::request::Request;

/// The folders in which a file is public if every user may read it.
const SYSTEM_FOLDERS: [&str; 10] =
    ["/bin", "/etc", "/lib", "/lib32", "/lib64", "/nix/store", "/opt", "/sbin", "/usr", "/var/lib"];
/// The files by which a folder is known to be that of a build.
const BUILD_FILES: [&str; 4] =
    ["CMakeCache.txt", "build.ninja", "compile_commands.json", "config.status"];

/// The files that git tracks.
struct Repository {
    root: PathBuf,
    /// The absolute paths of the files, and of the folders above them.
    tracked: HashSet<PathBuf>,
}

/// Classifies the files of the machine for one verification.
pub(super) struct Files {
    pub(super) working_directory: PathBuf,
    /// The files and folders that the user has named.
    named: Vec<PathBuf>,
    repository: OnceLock<Option<Repository>>,
    /// What has been created since then is a product of the build or the tests.
    made_since: OnceLock<SystemTime>,
}

impl Files {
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

        let built_since =
            request.built_since.map(|it| SystemTime::UNIX_EPOCH + Duration::from_nanos(it));
        Ok(Self {
            working_directory: Path::new(".").canonicalize().unwrap_or_default(),
            named,
            repository: OnceLock::new(),
            made_since: built_since.map_or_else(OnceLock::new, OnceLock::from),
        })
    }

    /// Notes that the user's tests begin to run.
    pub(super) fn begin_tests(&self) {
        self.made_since.get_or_init(SystemTime::now);
    }

    /// The tracked files that the user has not edited, as to fill in a secret.
    pub(super) fn unedited(&self) -> Vec<PathBuf> {
        let unedited = |Repository { root, tracked }: &Repository| {
            let edited = modified_files(root).ok()?.iter().map(|it| root.join(it)).collect();
            Some(tracked.difference(&edited).cloned().collect())
        };
        self.repository().and_then(unedited).unwrap_or_default()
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

    pub(super) fn is_supplied(&self, real: &Path, metadata: &Metadata) -> bool {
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
    pub(super) fn is_made(&self, real: &Path, metadata: &Metadata) -> bool {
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

/// Whether `folder` is the user's home, or lies above it.
fn is_home(folder: &Path) -> bool {
    std::env::home_dir()
        .and_then(|home| home.canonicalize().ok())
        .is_some_and(|it| it.starts_with(folder))
}
