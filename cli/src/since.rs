// SPDX-License-Identifier: Apache-2.0
//! `--since REVISION`: finds the old version of the program, and its result.
//!
//! The old version is read in a copy of the work tree. Its result comes from the cache. If the cache lacks it, another
//! process verifies the copy first, so each version is analysed once.
//!
//! If the change adds the harness, the old version is the old code with the new harness. If the revision cannot be
//! verified at all, there is no old version, so that every finding counts as new.

mod old_version;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs, io};

use baseline::Baseline;
use baseline::revision::{Checkout, Revision};
use cpa_core::Stop;
use file_io::console::say;
use plain_text::{to_os, to_path};
use project::Interruption;
use verifier::Config;

pub(crate) use self::old_version::{OldProgram, OldVersion};
use crate::Failure;
use crate::args::Args;
use crate::cache::{KeptResult, RunCache};
use crate::input::{Input, defines};
use crate::limits::Limits;
use crate::session::{Session, read_input};
use crate::version::Code;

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

/// What the work tree is compared with.
pub(crate) enum Since {
    /// The program is the same, so there is nothing to analyse.
    Unchanged,
    Changed(std::sync::Arc<OldVersion>),
    /// The revision cannot be verified, for this reason.
    Unverifiable(String),
}

/// Finds the version of the program of `session` in the `revision` with this name.
pub(crate) fn find(
    session: &Session,
    revision: &str,
    interruption: &Interruption,
) -> Result<Since, String> {
    let cache = session
        .args
        .input
        .cache
        .as_ref()
        .expect("a comparison has a cache, if only a temporary one");
    let finder = Finder { session, cache, interruption, name: revision };
    finder.find().map_err(|why| format!("cannot compare with {revision}: {why}"))
}

/// The configuration of the old version's run. It has half of the time, since the new version may have to repeat its
/// passes twice: from the cached fixpoints, and from nothing.
pub(crate) fn config_of_old_version(config: &Config) -> Config {
    Config { time_cpu: config.time_cpu.map(|limit| limit / 2), ..config.clone() }
}

struct Finder<'a> {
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
        let may_skip = !self.session.args.events;
        if may_skip && revision.is_unchanged() {
            return Ok(Since::Unchanged);
        }
        let check_out = || Checkout::new(&revision, self.cache.directory());
        let first = check_out()?;
        let attempts = additions(&first, &self.session.args.command_line);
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
                self.require_moved_definitions(old, checkout.new_files())?;
            }
            let is_same = |old: &OldVersion| Some(&old.digest) == self.session.digest.as_ref();
            if may_skip && added.is_empty() && old.as_ref().is_ok_and(is_same) {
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

    /// Fails if a definition of the `old` program has moved to one of the `new_files`, and the current program lacks
    /// that file. Every proof that depends on the definition would seem to be lost.
    fn require_moved_definitions(
        &self,
        old: &OldVersion,
        new_files: &[PathBuf],
    ) -> Result<(), String> {
        let has_definition = |input: &Input, name: &str| {
            let mut sources = input.sources.iter().filter(|source| source.text.contains(name));
            sources.any(|source| c_build::defined_names(&source.text).contains(&name))
        };
        // A name that occurs once is only declared.
        let is_used = |name: &str| {
            let tokens = self.session.code.listing.lines.iter().flat_map(|line| line.tokens());
            tokens.filter(|&token| token == name).count() > 1
        };
        let input = &self.session.input;
        let is_unit = |file: &PathBuf| {
            input.units.iter().any(|unit| unit.path.file_name() == file.file_name())
        };
        let is_source = |file: &&PathBuf| file.extension() == Some("c".as_ref());
        for file in new_files.iter().filter(is_source).filter(|file| !is_unit(file)) {
            let text = c_build::read(file).unwrap_or_default();
            let is_missing = |name: &&str| {
                is_used(name) && has_definition(&old.input, name) && !has_definition(input, name)
            };
            if let Some(name) = c_build::defined_names(&text).into_iter().find(is_missing) {
                return Err(format!(
                    "'{name}' has moved to {}, which is not a part of the program; build again to renew the \
                     compilation database, or add the file to the sources",
                    file.display()
                ));
            }
        }
        Ok(())
    }

    /// The command line for the program in `checkout`.
    fn arguments(&self, checkout: &Checkout) -> Vec<String> {
        let Args { command_line, old_arguments, .. } = &self.session.args;
        let mut arguments =
            if old_arguments.is_empty() { command_line } else { old_arguments }.clone();
        for option in OPTIONS_OF_WORK_TREE {
            while remove_option(option, &mut arguments) {}
        }
        arguments.retain(|argument| !FLAGS_OF_WORK_TREE.contains(&argument.as_str()));
        if self.session.input.driver.is_none() {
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
            let mut args = Args::of_command_line(arguments).map_err(|error| error.to_string())?;
            let input =
                read_input(&mut args, &self.session.config).map_err(|error| error.to_string())?;
            let (code, corpus) = (Code::of(&input), self.cache.key_of_corpus(&input));
            let settings = crate::cache::settings(&args, &input, &self.session.config);
            let digest = code.digest(&input, &settings, |text| checkout.restored(text));
            let expansions = code.expansions(&input, |text| checkout.restored(text));
            Ok(OldVersion::new(args, input, code, digest, expansions, corpus))
        };
        // The paths of the command line are relative, and no other thread works yet.
        let here = env::current_dir()?;
        env::set_current_dir(checkout.working_directory())?;
        let give_up = |limit: Stop| {
            say(&format!("Error: cannot compare with {}: {}", self.name, Failure::Limit(limit)));
            report::verdict::EXIT_INCOMPLETE.into()
        };
        let old = Limits::new(&self.session.config).enforce(read, &give_up);
        env::set_current_dir(here)
            .map(|()| old.unwrap_or_else(|limit| Err(Failure::Limit(limit).to_string())))
    }

    /// The result of the `old` version from the cache, which a run in `checkout` fills if need be.
    /// The inner error says why that version cannot be verified.
    fn result(
        &self,
        old: &OldVersion,
        checkout: &Checkout,
        arguments: &[String],
    ) -> Result<Result<KeptResult, String>, String> {
        let kept = || self.cache.result(&old.digest, &config_of_old_version(&self.session.config));
        if let Some(result) = kept() {
            return Ok(Ok(result));
        }
        if !self.session.args.quiet {
            let is_kept = !self.session.args.no_cache;
            let remark = if is_kept { "; the cache keeps its result" } else { "" };
            say(&format!("Verifying {} first{remark}.", self.name));
        }
        let index = baseline::repository::index_directory()?;
        let verify = || {
            let errors = tempfile::NamedTempFile::new()?;
            let mut command = Command::new(env::current_exe()?);
            command
                .arg("--old-version")
                .arg(&old.digest)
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

impl Since {
    /// The baseline against which the work tree is judged.
    pub(crate) fn baseline(&self) -> Option<&Baseline> {
        self.old_version().map(|old| &old.result.baseline)
    }

    pub(crate) fn old_version(&self) -> Option<&OldVersion> {
        match self {
            Self::Changed(old) => Some(old),
            Self::Unchanged | Self::Unverifiable(_) => None,
        }
    }
}
