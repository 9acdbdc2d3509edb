// SPDX-License-Identifier: Apache-2.0
//! Builds the revision in a tree of its own, and keeps what the compiler needs of that build.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use baseline::{BuildFiles, Checkout, Revision, Role, names_file};
use build_system::{ExistingBuild, local_settings, shell};
use plain_text::{decode, from_os, one_line};

use super::provenance::modified;
use crate::cache::RunCache;
use crate::host::Host;

/// How often a build that runs looks for an interruption.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The wall time after which a build is killed.
const MAX_TIME: Duration = Duration::from_secs(30 * 60);
/// The most lines that a message shows of a failed build.
const MAX_ERROR_LINES: usize = 2;

/// The texts of the generated files, by the absolute paths that they have for the work tree.
pub(crate) type Built = BTreeMap<String, String>;

/// How the revision is built.
pub(super) struct Recipe {
    /// The shell command, with the paths of the work tree.
    command: String,
    /// The untracked files with the user's settings, which the command gets.
    local: Vec<PathBuf>,
}

impl Recipe {
    /// The `named` command, or else the one that repeats an `existing` build.
    pub(super) fn new(
        named: Option<&str>,
        existing: Option<&ExistingBuild>,
        revision: &Revision,
    ) -> Option<Self> {
        let descriptions =
            || revision.changes().iter().filter(|file| Role::of(&file.name) == Role::Build);
        let repeated = |build: &ExistingBuild| {
            build.command(&String::from_iter(descriptions().map(|it| revision.edits(it))))
        };
        let command = named.map(String::from).or_else(|| existing.map(repeated))?;
        let mut local = Vec::new();
        if named.is_some() || existing.is_some_and(ExistingBuild::is_plain) {
            local.extend(local_settings().iter().filter_map(|file| file.canonicalize().ok()));
        }
        // A file that may have been made from the change must be made anew.
        let inputs = revision
            .changes()
            .iter()
            .filter(|it| matches!(Role::of(&it.name), Role::Build | Role::Other));
        local.retain(|file| {
            inputs.clone().all(|it| {
                it.name.file_prefix() != file.file_prefix()
                    && modified(&it.path).is_none_or(|time| Some(time) > modified(file))
            })
        });
        Some(Self { command, local })
    }

    /// The files of the build, from the `cache` if it has them. `announce` is called before the command runs.
    pub(super) fn built(
        &self,
        revision: &Revision,
        build: &BuildFiles,
        cache: &RunCache,
        host: &dyn Host,
        announce: impl Fn(),
    ) -> Result<Built, String> {
        let settings =
            project::digest(self.local.iter().map(|it| std::fs::read(it).unwrap_or_default()));
        let place = (std::env::current_dir().ok(), build.database.as_ref().map(|it| &it.path));
        cache.built(&format!("{} {place:?} {settings} {}", revision.hash(), self.command), || {
            announce();
            let checkout = Checkout::for_build(revision, build, &self.local)?;
            let before =
                checkout.files().into_iter().filter(|file| !self.local.contains(file)).collect();
            self.run(&checkout, host)?;
            Ok(products(&checkout, &before, build))
        })
    }

    fn run(&self, checkout: &Checkout, host: &dyn Host) -> Result<(), String> {
        let run = || {
            let log = tempfile::NamedTempFile::new()?;
            let mut command = shell(&checkout.redirected(&self.command));
            command.current_dir(checkout.working_directory());
            baseline::repository::hide_repository(&mut command);
            command.stdout(log.as_file().try_clone()?).stderr(log.as_file().try_clone()?);
            let mut child = subprocess::spawn(&mut command)?;
            let start = Instant::now();
            while child.try_wait()?.is_none() {
                if host.interruption().is_some() || start.elapsed() > MAX_TIME {
                    child.kill();
                }
                std::thread::sleep(POLL_INTERVAL);
            }
            std::io::Result::Ok((child.wait()?, decode(&std::fs::read(log.path())?)))
        };
        let (status, log) = run().map_err(|error| format!("cannot run a shell: {error}"))?;
        if status.success() {
            return Ok(());
        }
        let lines = Vec::from_iter(log.lines().map(str::trim).filter(|line| !line.is_empty()));
        let last = lines[lines.len().saturating_sub(MAX_ERROR_LINES)..].join(" ");
        Err(format!("its build has failed ({status}): {}", one_line(&checkout.restored(&last))))
    }
}

/// The files of a built `checkout` that it has not had `before`, and that a compiler may read. Logs stay out, since
/// they may have the user's environment.
fn products(checkout: &Checkout, before: &BTreeSet<PathBuf>, build: &BuildFiles) -> Built {
    let text =
        |file: &Path| std::fs::read(checkout.place(file)).map(|it| decode(&it)).unwrap_or_default();
    let database = build.database.as_ref().map(|it| &it.path);
    let (files, mut names) = (checkout.files(), BTreeSet::new());
    let is_wanted = |file: &PathBuf| Role::of(file) == Role::Code || Some(file) == database;
    for file in files.iter().filter(|file| is_wanted(file)) {
        let text = text(file);
        let lines = text.lines().filter(|line| Some(file) == database || names_file(line));
        let words =
            lines.flat_map(|line| line.split(|c: char| c.is_whitespace() || "/\"<>@".contains(c)));
        names.extend(words.map(String::from));
    }
    let is_named = |file: &PathBuf| {
        build.generated.contains(file)
            || file.extension().is_some_and(|it| it != "o" && it != "d")
                && names.contains(&from_os(file.file_name().unwrap_or_default()))
    };
    let made = files.difference(before).filter(|file| is_wanted(file) || is_named(file));
    let texts = made.map(|file| (from_os(file), checkout.restored(&text(file))));
    texts.filter(|(_, text)| !text.contains('\0')).collect()
}
