// SPDX-License-Identifier: Apache-2.0
//! `--since REVISION`: finds the old version of the program, and its result.
//!
//! The old version is read in a copy of the work tree. Its result comes from the cache. If the cache lacks it, the
//! host verifies the copy first, so each version is analysed once.
//!
//! If the change adds the harness, the old version is the old code with the new harness. If the revision cannot be
//! verified at all, there is no old version, so that every finding counts as new.

use std::io;
use std::path::{Path, PathBuf};

use baseline::{Checkout, Revision};
use c_load::{Input, defines};

use crate::cache::{KeptResult, RunCache};
use crate::host::{Host, RevisionRunner};
use crate::old_version::{OldVersion, Since, config_of};
use crate::request::Request;
use crate::session::reading::read_input;
use crate::{Failure, Limits, Session};

/// Finds the version of the program of `session` in the `revision` with this name.
pub(crate) fn find(session: &Session, host: &dyn Host, revision: &str) -> Result<Since, String> {
    let runner = &*host.revision_runner(session, revision)?;
    let failed = |why: String| format!("cannot compare with {revision}: {why}");
    let cache = session.request.cache.as_ref().ok_or_else(|| failed("name a cache".into()))?;
    Finder { session, host, runner, cache, name: revision }.find().map_err(failed)
}

struct Finder<'a> {
    session: &'a Session,
    host: &'a dyn Host,
    runner: &'a dyn RevisionRunner,
    cache: &'a RunCache,
    /// The name of the revision.
    name: &'a str,
}

impl Finder<'_> {
    fn find(&self) -> Result<Since, String> {
        let revision = Revision::new(self.name)?;
        let may_skip = self.runner.may_skip_unchanged();
        if may_skip && revision.is_unchanged() {
            return Ok(Since::Unchanged);
        }
        let check_out = || Checkout::new(&revision, self.cache.directory());
        let first = check_out()?;
        let attempts = additions(&first, &self.runner.named_files());
        let (mut unused, mut reason) = (Some(first), None);
        for added in attempts.into_iter().take_while(|_| self.host.interruption().is_none()) {
            let checkout = unused.take().map_or_else(check_out, Ok)?;
            added
                .iter()
                .try_for_each(|file| checkout.add(file))
                .map_err(|error| error.to_string())?;
            let old = self.read(&checkout).map_err(|error| error.to_string())?;
            if let Ok(old) = &old {
                self.require_moved_definitions(old, checkout.new_files())?;
            }
            if may_skip
                && added.is_empty()
                && old.as_ref().is_ok_and(|old| self.session.digest.as_ref() == Some(&old.digest))
            {
                return Ok(Since::Unchanged);
            }
            let verified = match old {
                Ok(old) => self.result(&old, &checkout)?.map(|result| (result, old)),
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

    /// Preprocesses the program in `checkout`. The inner error says why that is no valid program.
    fn read(&self, checkout: &Checkout) -> io::Result<Result<OldVersion, String>> {
        let config = &self.session.config;
        let read = |mut request: Request| {
            request.analysis.config = config.clone();
            let give_up = |limit| self.host.give_up(Err(Failure::Limit(limit)));
            let input = Limits::new(config)
                .enforce(|| read_input(&mut request), &give_up)
                .map_err(Failure::Limit)??;
            Ok(OldVersion::new(request, input, self.cache, |text| checkout.restored(text)))
        };
        let mut old = Err(String::new());
        self.runner.enter(checkout, &mut |request| {
            old = request.and_then(|it| read(it).map_err(|error: Failure| error.to_string()));
        })?;
        Ok(old)
    }

    /// The result of the `old` version from the cache, which a run in `checkout` fills if need be.
    /// The inner error says why that version cannot be verified.
    fn result(
        &self,
        old: &OldVersion,
        checkout: &Checkout,
    ) -> Result<Result<KeptResult, String>, String> {
        let kept = || self.cache.result(&old.digest, &config_of(&self.session.config));
        if let Some(result) = kept() {
            return Ok(Ok(result));
        }
        let error = self.runner.verify(checkout, &old.digest, self.cache)?;
        Ok(kept().ok_or(error))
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
}

/// The sets of new files with which the revision is tried, in order, until a run succeeds.
///
/// New files are added only if needed, since a fault that they cause in old code then counts as
/// old.
fn additions(checkout: &Checkout, named: &[PathBuf]) -> Vec<Vec<PathBuf>> {
    if checkout.has_deleted_source() {
        return vec![Vec::new()];
    }
    let all = Vec::from_iter(checkout.new_files().iter().filter(|file| file.is_file()).cloned());
    let named = named.iter().filter_map(|file| file.canonicalize().ok());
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
