// SPDX-License-Identifier: Apache-2.0
//! `--since REVISION`: repeats the command in a checkout of the revision.

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::{env, io};

use baseline::Checkout;
use file_io::console::{say, warn};
use plain_text::{to_os, to_path};
use project::{Allowance, Claim, Interruption, Share};
use session::{Request, RevisionRunner, RunCache};

use crate::args::Args;

/// The options with a value that the run on the revision does without: its outputs would overwrite the user's files,
/// and the checkout has no build to test.
const OPTIONS_OF_WORK_TREE: [&str; 20] = [
    "--build",
    "--cache",
    "--crash-file",
    "--harness",
    "--lcov",
    "--old-time",
    "--output-path",
    "--report",
    "--reproducers",
    "--samples-from",
    "--since",
    "--states-of",
    "--suggest-for",
    "--time-left",
    "--witness",
    "--write-dictionary",
    "--write-fuzz-targets",
    "--write-harness",
    "--write-recorded",
    "--write-sarif",
];
/// The same for the options without a value.
const FLAGS_OF_WORK_TREE: [&str; 9] = [
    "--confirm",
    "--events",
    "--explain-unknown",
    "--github",
    "--in-project",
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
            None => project::default_cache()?,
        };
        let cache =
            named.or_else(|| RunCache::open(&directory).ok().filter(|_| !directory.is_symlink()));
        if let Some(cache) = cache.filter(RunCache::is_writable) {
            return Ok(cache);
        }
        let name = file_io::shown(directory);
        warn(format!("{name} is read-only or a link, so no result is kept"));
    }
    RunCache::temporary()
}

/// The command, as it is repeated on a revision.
pub(crate) struct Repetition<'a> {
    pub(crate) args: &'a Args,
    pub(crate) interruption: &'a Interruption,
    /// The name of the revision.
    pub(crate) name: String,
    /// Whether the program in the work tree is a library with a generated driver.
    pub(crate) has_driver: bool,
}

impl Repetition<'_> {
    /// The command line for the program in `checkout`.
    fn arguments(&self, checkout: &Checkout) -> Vec<String> {
        let Args { command_line, old_arguments, .. } = self.args;
        let mut arguments =
            if old_arguments.is_empty() { command_line } else { old_arguments }.clone();
        for option in OPTIONS_OF_WORK_TREE {
            while remove_option(option, &mut arguments) {}
        }
        arguments.retain(|argument| !FLAGS_OF_WORK_TREE.contains(&argument.as_str()));
        if !self.has_driver {
            // Under a driver, the old code would have faults that the old program did not have.
            arguments.insert(0, "--no-driver".into());
        }
        arguments.iter().map(|argument| checkout.redirected(argument)).collect()
    }
}

impl RevisionRunner for Repetition<'_> {
    fn may_skip_unchanged(&self) -> bool {
        // An editor shows the checks of unchanged code too.
        !self.args.events
    }

    fn named_files(&self) -> Vec<PathBuf> {
        self.args.command_line.iter().map(to_path).collect()
    }

    fn enter(
        &self,
        checkout: &Checkout,
        read: &mut dyn FnMut(Result<Request, String>),
    ) -> io::Result<()> {
        let arguments = self.arguments(checkout);
        // The paths of the command line are relative, and no other thread works yet.
        let here = env::current_dir()?;
        env::set_current_dir(checkout.working_directory())?;
        let args = Args::of_command_line(&arguments);
        read(args.map(|args| args.request).map_err(|error| error.to_string()));
        env::set_current_dir(here)
    }

    fn claim(&self, claim: &Claim) -> Option<Share> {
        serde_json::from_str(&crate::output::ask_project(claim)?).ok()
    }

    fn announce_build(&self) {
        if !self.args.quiet {
            say(&format!("Building {} in a folder of its own.", self.name));
        }
    }

    fn verify(
        &self,
        checkout: &Checkout,
        version: &str,
        cache: &RunCache,
        allowance: Allowance,
    ) -> Result<Option<String>, String> {
        if !self.args.quiet {
            let is_kept = !self.args.no_cache;
            let remark = if is_kept { "; the cache keeps its result" } else { "" };
            say(&format!("Verifying {} first{remark}.", self.name));
        }
        let index = baseline::repository::index_directory()?;
        let verify = || {
            let errors = tempfile::NamedTempFile::new()?;
            let mut command = Command::new(env::current_exe()?);
            command.arg("--old-version").arg(version).arg("--cache").arg(cache.directory());
            command
                .args(allowance.arguments())
                .args(self.arguments(checkout).iter().map(to_os))
                .current_dir(checkout.working_directory());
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
        Ok((!status.success()).then(|| project::first_error(&errors, status)))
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
