// SPDX-License-Identifier: Apache-2.0
//! `--since REVISION`: finds the old version of the program, and its result.
//!
//! The old version is read in a copy of the work tree. Its result comes from the cache. If the cache lacks it, another
//! process verifies the copy first, so each version is analysed once.
//!
//! If the change adds the harness, the old version is the old code with the new harness. If the revision cannot be
//! verified at all, there is no old version, so that every finding counts as new.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs, io};

use baseline::revision::{Checkout, Revision};
use c_load::defines;
use file_io::console::say;
use plain_text::{to_os, to_path};
use project::Interruption;
use session::{KeptResult, OldVersion, RunCache, Session, Since};

use crate::args::Args;

/// The cache of `--since` within the directory of git, unless the user names another.
const DEFAULT_DIRECTORY: &str = "cpa-verify";

/// The options with a value that the run on the revision does without: its outputs would overwrite the user's files,
/// and the checkout has no build to test.
const OPTIONS_OF_WORK_TREE: [&str; 16] = [
    "--cache",
    "--crash-file",
    "--harness",
    "--lcov",
    "--output-path",
    "--report",
    "--reproducers",
    "--samples-from",
    "--since",
    "--states-of",
    "--suggest-for",
    "--witness",
    "--write-dictionary",
    "--write-harness",
    "--write-recorded",
    "--write-sarif",
];
/// The same for the options without a value.
const FLAGS_OF_WORK_TREE: [&str; 8] = [
    "--confirm",
    "--events",
    "--explain-unknown",
    "--github",
    "--no-cache",
    "--self-check",
    "--stop-on-fail",
    "--strict",
];

/// The cache of a comparison: the `named` one, or else that in the directory of git. If that
/// cannot take the result of the old version, or `is_temporary`, it lasts only for this run.
pub(crate) fn cache(named: Option<RunCache>, is_temporary: bool) -> Result<RunCache, String> {
    if !is_temporary {
        let directory = match &named {
            Some(cache) => cache.directory().to_owned(),
            None => baseline::repository::git_directory()?.join(DEFAULT_DIRECTORY),
        };
        let cache =
            named.or_else(|| RunCache::open(&directory).ok().filter(|_| !directory.is_symlink()));
        if let Some(cache) = cache.filter(RunCache::is_writable) {
            return Ok(cache);
        }
        let name = file_io::shown(directory);
        say(&format!("Warning: {name} is read-only or a link, so no result is kept"));
    }
    RunCache::temporary()
}

/// Finds the version of the program of `session` in the `revision` with this name.
pub(crate) fn find(
    args: &Args,
    session: &Session,
    revision: &str,
    interruption: &Interruption,
) -> Result<Since, String> {
    let cache = session
        .request()
        .cache
        .as_ref()
        .expect("a comparison has a cache, if only a temporary one");
    let finder = Finder { args, session, cache, interruption, name: revision };
    finder.find().map_err(|why| format!("cannot compare with {revision}: {why}"))
}

struct Finder<'a> {
    args: &'a Args,
    session: &'a Session,
    cache: &'a RunCache,
    interruption: &'a Interruption,
    /// The name of the revision.
    name: &'a str,
}

impl Finder<'_> {
    fn find(&self) -> Result<Since, String> {
        let revision = Revision::new(self.name)?;
        // An editor shows the checks of unchanged code too.
        let may_skip = !self.args.events;
        if may_skip && revision.is_unchanged() {
            return Ok(Since::Unchanged);
        }
        let check_out = || Checkout::new(&revision, self.cache.directory());
        let first = check_out()?;
        let attempts = additions(&first, &self.args.command_line);
        let (mut unused, mut reason) = (Some(first), None);
        for added in attempts.into_iter().take_while(|_| self.interruption.exit_code().is_none()) {
            let checkout = unused.take().map_or_else(check_out, Ok)?;
            added
                .iter()
                .try_for_each(|file| checkout.add(file))
                .map_err(|error| error.to_string())?;
            let arguments = self.arguments(&checkout);
            let old = self.read(&checkout, &arguments).map_err(|error| error.to_string())?;
            if let Ok(old) = &old {
                self.session.require_moved_definitions(old, checkout.new_files())?;
            }
            if may_skip
                && added.is_empty()
                && old.as_ref().is_ok_and(|old| self.session.is_same_as(old))
            {
                return Ok(Since::Unchanged);
            }
            let verified = match old {
                Ok(old) => self.result(&old, &checkout, &arguments)?.map(|result| (result, old)),
                Err(error) => Err(error),
            };
            match verified {
                Ok((result, old)) => {
                    return Ok(Since::Changed(old.with_result(result, &added).into()));
                }
                Err(error) => reason = reason.or(Some(checkout.restored(&error))),
            }
        }
        Ok(Since::Unverifiable(reason.unwrap_or_else(|| "the run was interrupted".into())))
    }

    /// The command line for the program in `checkout`.
    fn arguments(&self, checkout: &Checkout) -> Vec<String> {
        let Args { command_line, old_arguments, .. } = self.args;
        let mut arguments =
            if old_arguments.is_empty() { command_line } else { old_arguments }.clone();
        for option in OPTIONS_OF_WORK_TREE {
            while remove_option(option, &mut arguments) {}
        }
        arguments.retain(|argument| !FLAGS_OF_WORK_TREE.contains(&argument.as_str()));
        if self.session.input().driver.is_none() {
            // Under a driver, the old code would have faults that the old program did not have.
            arguments.insert(0, "--no-driver".into());
        }
        arguments.iter().map(|argument| checkout.redirected(argument)).collect()
    }

    /// Preprocesses the program in `checkout`. The inner error says why that is no valid program.
    fn read(
        &self,
        checkout: &Checkout,
        arguments: &[String],
    ) -> io::Result<Result<OldVersion, String>> {
        let read = || {
            let args = Args::of_command_line(arguments).map_err(|error| error.to_string())?;
            OldVersion::read(args.request, self.session, |text| checkout.restored(text))
                .map_err(|error| error.to_string())
        };
        // The paths of the command line are relative, and no other thread works yet.
        let here = env::current_dir()?;
        env::set_current_dir(checkout.working_directory())?;
        let old = read();
        env::set_current_dir(here).map(|()| old)
    }

    /// The result of the `old` version from the cache, which a run in `checkout` fills if need be.
    /// The inner error says why that version cannot be verified.
    fn result(
        &self,
        old: &OldVersion,
        checkout: &Checkout,
        arguments: &[String],
    ) -> Result<Result<KeptResult, String>, String> {
        let kept = || self.session.kept_result(old);
        if let Some(result) = kept() {
            return Ok(Ok(result));
        }
        if !self.args.quiet {
            let is_kept = !self.args.no_cache;
            let remark = if is_kept { "; the cache keeps its result" } else { "" };
            say(&format!("Verifying {} first{remark}.", self.name));
        }
        let index = baseline::repository::index_directory()?;
        let verify = || {
            let errors = tempfile::NamedTempFile::new()?;
            let mut command = Command::new(env::current_exe()?);
            command
                .arg("--old-version")
                .arg(old.digest())
                .arg("--cache")
                .arg(self.cache.directory());
            command.args(arguments.iter().map(to_os)).current_dir(checkout.working_directory());
            // The copy has the same private files as the work tree, and git tells which they are.
            command.env("GIT_DIR", &index).env("GIT_WORK_TREE", checkout.root());
            command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(errors.reopen()?);
            let mut child = subprocess::spawn(&mut command)?;
            let status = self.interruption.passed_on(child.id(), || child.wait())?;
            io::Result::Ok((status, file_io::read_text(errors.path()).unwrap_or_default()))
        };
        let (status, errors) = verify().map_err(|error| error.to_string())?;
        if project::was_killed(status) && self.interruption.exit_code().is_none() {
            return Err(format!("its verification was killed ({status}); run the command again"));
        }
        Ok(kept().ok_or_else(|| project::first_error(&errors, status)))
    }
}

/// Removes an option with its value from a command line. Returns whether it was there.
fn remove_option(option: &str, arguments: &mut Vec<String>) -> bool {
    let joined = format!("{option}=");
    let Some(at) = arguments.iter().position(|it| it == option || it.starts_with(&joined)) else {
        return false;
    };
    if arguments.remove(at) == option && at < arguments.len() {
        arguments.remove(at);
    }
    true
}

/// The sets of new files with which the revision is tried, in order, until a run succeeds.
///
/// New files are added only if needed, since a fault that they cause in old code then counts as
/// old.
fn additions(checkout: &Checkout, arguments: &[String]) -> Vec<Vec<PathBuf>> {
    if checkout.has_deleted_source() {
        return vec![Vec::new()];
    }
    let all = Vec::from_iter(checkout.new_files().iter().filter(|file| file.is_file()).cloned());
    let named = arguments.iter().filter_map(|argument| fs::canonicalize(to_path(argument)).ok());
    let harnesses = Vec::from_iter(named.filter(|file| all.contains(file) && defines_entry(file)));
    let mut attempts = if harnesses.is_empty() {
        vec![Vec::new(), all]
    } else {
        // Without the harness, `-p` would choose another program of the build. The other new files
        // clash with the old ones if definitions have moved.
        vec![all, harnesses, Vec::new()]
    };
    attempts.dedup();
    attempts
}

/// Whether a file seems to define `main` or a fuzz target.
fn defines_entry(file: &Path) -> bool {
    defines(file, "main") || defines(file, c_harness::FUZZ_TARGET)
}
