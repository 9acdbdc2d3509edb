// SPDX-License-Identifier: Apache-2.0
//! `--since REVISION`: finds the old version of the program, and its result.
//!
//! The old version is read in a copy of the work tree. Its result comes from the cache. If the cache lacks it, the
//! host verifies the copy first, so each version is analysed once.
//!
//! The copy takes the compilation database and the generated files from the work tree, unless the change may have got
//! into them. Then the revision is built in a tree of its own. If that cannot be done, the comparison cannot pass.
//!
//! If the change adds the harness, the old version is the old code with the new harness. If the revision cannot be
//! verified at all, there is no old version, so that every finding counts as new.
//!
//! | Module | Contents |
//! |---|---|
//! | `provenance` | whether the work tree's build may stand for that of the revision |
//! | `old_build` | the build of the revision |
//! | `unchanged_units` | the preprocessed files that both versions share |
//! | `claim` | what the program tells its project, to get a share of the time |
//! | `time_account` | which time counts towards the limit of that project |

mod claim;
mod old_build;
mod provenance;
mod time_account;
mod unchanged_units;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use baseline::{
    BuildFiles, ChangedFile, Checkout, Database, Line, Revision, Role, Status, is_document,
};
use build_system::ExistingBuild;
use c_load::{Input, defines};
use cpa_core::Stop;
use plain_text::{from_os, to_path};
use project::{Allowance, Claim, Share};

pub(crate) use self::claim::profile_of;
pub(crate) use self::old_build::Built;
use self::old_build::Recipe;
use self::provenance::Provenance;
pub(crate) use self::provenance::{Doubt, read_files};
use self::time_account::TimeAccount;
use self::unchanged_units::UnchangedUnits;
use crate::cache::{KeptResult, RunCache};
use crate::host::{Host, RevisionRunner};
use crate::old_version::{OldVersion, Since, least_config_of};
use crate::request::Request;
use crate::session::preparation::conclude_unloaded;
use crate::session::reading::read_input;
use crate::{Failure, Limits, Session};

/// Gives the `session` the version of its program in the revision with this `name`, and the limits that a project grants.
pub(crate) fn find(session: &mut Session, host: &dyn Host, name: &str) -> Result<(), Failure> {
    // Outside a project, the old version has limits of its own.
    let (pause, runner) = (session.limits.pause(), &*host.revision_runner(session, name)?);
    let account = TimeAccount::new(session, runner);
    let (mut since, doubt) = find_version(session, host, runner, name, &account)?;
    let is_unchanged = matches!(since, Since::Unchanged);
    if is_unchanged && account.awaits_claim() {
        claim::keep_files(session);
    }
    // Without an old version, no other program can stand for this one.
    if !account.claim(|| Claim { is_unchanged, has_doubt: !is_unchanged, ..Claim::default() }) {
        since = Since::Declined;
    }
    let Share { time, cores } = account.rest();
    (session.since, session.doubt) = (Some(since), doubt);
    session.limits.resume(pause);
    session.limits.grant(&session.config, time);
    session.config.cores = cores.unwrap_or(session.config.cores);
    Ok(())
}

/// The old version, and why the comparison cannot pass, if it cannot.
fn find_version(
    session: &Session,
    host: &dyn Host,
    runner: &dyn RevisionRunner,
    name: &str,
    account: &TimeAccount<'_>,
) -> Result<(Since, Option<Doubt>), Failure> {
    let failed = |why: String| format!("cannot compare with {name}: {why}");
    let cache = session.request.cache.as_ref().ok_or_else(|| failed("name a cache".into()))?;
    let revision = Revision::new(name).map_err(failed)?;
    if runner.may_skip_unchanged() && revision.is_unchanged() {
        return Ok((Since::Unchanged, None));
    }
    let files = read_files(&session.input);
    let build = BuildFiles {
        database: session.request.input.compile_commands.as_deref().and_then(Database::read),
        generated: files.iter().filter(|file| !revision.is_tracked(file)).cloned().collect(),
    };
    let finder = Finder { session, host, runner, cache, name, revision, files, build, account };
    finder.find().map_err(|failure| match failure {
        Failure::Limit(_) => failure,
        _ => failed(failure.to_string()).into(),
    })
}

struct Finder<'a> {
    session: &'a Session,
    host: &'a dyn Host,
    runner: &'a dyn RevisionRunner,
    cache: &'a RunCache,
    /// The name of the revision.
    name: &'a str,
    revision: Revision,
    /// The files that the preprocessor has read for the new version.
    files: BTreeSet<PathBuf>,
    build: BuildFiles,
    account: &'a TimeAccount<'a>,
}

impl Finder<'_> {
    fn find(&self) -> Result<(Since, Option<Doubt>), Failure> {
        let Self { revision, build, .. } = self;
        let provenance = Provenance::new(revision, build, &self.files);
        let existing = provenance.database().and_then(ExistingBuild::of);
        let stale = provenance.staleness(existing.as_ref());
        let find = |checkout: Checkout, built: &Built, why: &str| {
            let borrowed =
                |files: &BTreeSet<PathBuf>| provenance.doubt(self.name, built, files, why);
            self.find_with(checkout, built, stale.as_ref(), &borrowed)
        };
        if provenance.suspects().is_empty() {
            if stale.is_none() && self.runner.may_skip_unchanged() && self.is_untouched() {
                return Ok((Since::Unchanged, None));
            }
            return find(Checkout::new(revision, build)?, &Built::new(), "");
        }
        // Who names the compiler does not let the project choose what runs. Outside the copy, a build would have the
        // new files, and overwrite those of the user.
        let existing = existing.filter(|existing| {
            self.session.request.input.cc.is_none()
                && existing.folders().iter().all(|it| build.covers(revision, it))
        });
        let recipe =
            Recipe::new(self.session.request.build.as_deref(), existing.as_ref(), revision);
        let announce = || self.runner.announce_build();
        let built = || recipe.map(|it| it.built(revision, build, self.cache, self.host, announce));
        let why = match self.account.exempt(built) {
            Some(Ok(built)) => {
                match find(
                    Checkout::new(revision, build)?,
                    &built,
                    "its build does not make that file",
                )? {
                    (Since::Unverifiable(reason), _) => format!("with its build, {reason}"),
                    found => return Ok(found),
                }
            }
            Some(Err(error)) => error,
            None => "its build is not known".into(),
        };
        find(Checkout::new(revision, build)?, &Built::new(), &why)
    }

    /// Whether the change has only documents and edits of C code, which the program neither reads nor can have linked before.
    fn is_untouched(&self) -> bool {
        let keeps_definitions = |file: &Path| {
            let texts = self.revision.old_text(file).zip(c_build::read(file).ok());
            texts.is_some_and(|(old, new)| {
                c_build::defined_names(&old) == c_build::defined_names(&new)
            })
        };
        // An option may name a file of any kind.
        let is_named = |file: &Path| {
            let response_files = self.build.database.iter().flat_map(|it| &it.response_files);
            let name = from_os(file.file_name().unwrap_or_default());
            self.runner
                .named_files()
                .iter()
                .chain(response_files)
                .any(|it| from_os(it).ends_with(&name))
        };
        let is_apart = |file: &ChangedFile| {
            file.status == Status::Modified
                && !file.is_link()
                && !self.files.contains(&file.path)
                && match Role::of(&file.name) {
                    Role::Code => keeps_definitions(&file.path),
                    _ => is_document(&file.name) && !is_named(&file.path),
                }
        };
        // An embedded file leaves no line marker.
        let embeds =
            |line: &Line| line.text.starts_with("# embed") || line.text.contains("__has_embed");
        self.revision.missing_submodules().is_empty()
            && self.revision.changes().iter().all(is_apart)
            && !self.session.code.listing.lines.iter().any(embeds)
    }

    /// Finds the old version with the `built` files in the `first` checkout, or else in one with new files.
    /// `borrowed` gives the doubt about the files of the work tree's build that it reads.
    fn find_with(
        &self,
        mut first: Checkout,
        built: &Built,
        stale: Option<&Doubt>,
        borrowed: &dyn Fn(&BTreeSet<PathBuf>) -> Option<Doubt>,
    ) -> Result<(Since, Option<Doubt>), Failure> {
        let check_out = || Checkout::new(&self.revision, &self.build);
        let add_built = |checkout: &mut Checkout| {
            let added =
                built.iter().try_for_each(|(file, text)| checkout.add_built(&to_path(file), text));
            added.map_err(|error| error.to_string())
        };
        add_built(&mut first)?;
        let attempts = additions(&first, &self.runner.named_files());
        let (mut unused, mut reason) = (Some(first), None);
        for added in attempts.into_iter().take_while(|_| self.host.interruption().is_none()) {
            let fresh = || check_out().and_then(|mut it| add_built(&mut it).map(|()| it));
            let mut checkout = unused.take().map_or_else(fresh, Ok)?;
            added
                .iter()
                .try_for_each(|file| checkout.add(file))
                .map_err(|error| error.to_string())?;
            let old = match self.read(&checkout, built)? {
                Ok(old) => old,
                Err(error) => {
                    reason.get_or_insert(checkout.restored(&error));
                    continue;
                }
            };
            self.require_moved_definitions(&old, checkout.new_files())?;
            let files =
                old.files.iter().map(|it| checkout.original(it).unwrap_or(it.clone())).collect();
            let doubt = stale.cloned().or_else(|| borrowed(&files));
            let doubt = doubt.or_else(|| provenance::leak(&self.revision, &checkout, &old.files));
            let is_same = added.is_empty() && self.session.digest.as_ref() == Some(&old.digest);
            if self.runner.may_skip_unchanged() && is_same && doubt.is_none() {
                return Ok((Since::Unchanged, None));
            }
            let result = match self.is_wanted(&old, &checkout, doubt.is_some())? {
                // The first verification is outside the limit.
                Ok(true)
                    if self
                        .cache
                        .profile(&self.session.program_key())
                        .is_some_and(|it| it.is_only_run) =>
                {
                    let allowance = Allowance { time_left: None, ..self.account.for_old_version() };
                    self.account.exempt(|| self.result(&old, &checkout, allowance))?
                }
                Ok(true) => self.result(&old, &checkout, self.account.for_old_version())?,
                Ok(false) => return Ok((Since::Declined, None)),
                Err(error) => Err(error),
            };
            match result {
                Ok(result) => {
                    let mut old = old.with_result(result, &added);
                    old.defined_elsewhere = self.defined_elsewhere();
                    return Ok((Since::Changed(old.into()), doubt));
                }
                Err(error) => _ = reason.get_or_insert(checkout.restored(&error)),
            }
        }
        let reason = reason.unwrap_or_else(|| "the run was interrupted".into());
        Ok((Since::Unverifiable(reason), stale.cloned()))
    }

    /// Whether the project, if there is one, has time for the program. The `old` version is verified before that is
    /// asked only if no version is known. The inner error says why it cannot be verified.
    fn is_wanted(
        &self,
        old: &OldVersion,
        checkout: &Checkout,
        has_doubt: bool,
    ) -> Result<Result<bool, String>, Failure> {
        if !self.account.awaits_claim() {
            return Ok(Ok(true));
        }
        let program = self.session.program_key();
        let first = Allowance { time_left: None, ..self.session.request.allowance };
        let kept = self.cache.result(&old.digest, &least_config_of(&self.session.config, first));
        let latest = || self.cache.profile(&program).filter(|it| !it.is_only_read);
        let profile = match kept.map(|it| it.profile).or_else(latest) {
            Some(profile) => profile,
            None => {
                let learn = || match claim::profile_of_unit_test(self.session) {
                    Some(profile) => Ok(Ok(profile)),
                    None => Ok(self.result(old, checkout, first)?.map(|it| it.profile)),
                };
                let profile = match self.account.exempt(learn) {
                    Ok(Ok(profile)) => profile,
                    Ok(Err(error)) => return Ok(Err(error)),
                    // Other programs may check the change without this one, which is too large for the limit.
                    Err(Failure::Limit(_)) => claim::profile_of_text(self.session),
                    Err(failure) => return Err(failure),
                };
                self.cache.keep_profile(&program, &profile);
                profile
            }
        };
        Ok(Ok(self.account.claim(|| Claim { has_doubt, ..claim::of(self.session, &profile, old) })))
    }

    /// The names that the changed C files outside the program seem to define.
    fn defined_elsewhere(&self) -> BTreeSet<String> {
        let others = self
            .revision
            .changes()
            .iter()
            .filter(|it| Role::of(&it.name) == Role::Code && !self.files.contains(&it.path));
        let texts = Vec::from_iter(others.filter_map(|it| c_build::read(&it.path).ok()));
        texts.iter().flat_map(|text| c_build::defined_names(text)).map(String::from).collect()
    }

    /// Preprocesses the program in `checkout`, which has the `built` files. The inner error says why that is no valid program.
    fn read(
        &self,
        checkout: &Checkout,
        built: &Built,
    ) -> Result<Result<OldVersion, String>, Failure> {
        let units = UnchangedUnits::new(self.cache, &self.revision, checkout, built);
        let (host, Session { config, request: new, .. }) = (self.host, self.session);
        let read = |mut request: Request| {
            request.analysis.config = config.clone();
            let mut limits = Limits::new(config);
            limits.grant(config, self.account.rest().time);
            let give_up = |limit| host.give_up(conclude_unloaded(host, new, limit));
            let input = limits
                .enforce(|| read_input(&mut request, Some(&units)), &give_up)
                .map_err(Failure::Limit)??;
            Ok(OldVersion::new(request, input, self.cache, |text| checkout.restored(text)))
        };
        let mut old = Ok(Err(String::new()));
        let mut keep = |request: Result<Request, String>| {
            old = match request.map(read) {
                Ok(Err(limit @ Failure::Limit(_))) => Err(limit),
                read => Ok(read.and_then(|it| it.map_err(|error| error.to_string()))),
            };
        };
        self.runner.enter(checkout, &mut keep).map_err(|error| error.to_string())?;
        old
    }

    /// The result of the `old` version from the cache, which a run in `checkout` within an `allowance` fills if need be.
    /// The inner error says why that version cannot be verified.
    fn result(
        &self,
        old: &OldVersion,
        checkout: &Checkout,
        allowance: Allowance,
    ) -> Result<Result<KeptResult, String>, Failure> {
        let least = least_config_of(&self.session.config, allowance);
        let kept = || self.cache.result(&old.digest, &least);
        if let Some(result) = kept() {
            return Ok(Ok(result));
        }
        let error = self.runner.verify(checkout, &old.digest, self.cache, allowance)?;
        match (kept(), error) {
            (Some(result), _) => Ok(Ok(result)),
            (None, Some(error)) => Ok(Err(error)),
            // Its violations must not count as new.
            (None, None)
                if self.session.config.time_cpu.or(self.session.config.time_wall).is_some() =>
            {
                Err(Failure::Limit(Stop::Timeout))
            }
            (None, None) => Err(Failure::Limit(Stop::MemoryOut)),
        }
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
