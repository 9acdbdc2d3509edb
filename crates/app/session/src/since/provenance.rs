// SPDX-License-Identifier: Apache-2.0
//! Whether the files of the work tree's build may stand for those of the revision.
//!
//! The preprocessor tells which files it has read, but not from which files the build has generated its flags and
//! its headers. So a changed file is suspected by its [role](Role), and by whether the build has run after the change.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use baseline::{BuildFiles, ChangedFile, Checkout, Revision, Role, Status, is_auxiliary};
use build_system::ExistingBuild;
use c_load::Input;
use file_io::shown;
use itertools::Itertools;
use plain_text::{from_os, to_path};

use super::Built;

/// The extensions of the files from which tools such as Bison generate C files.
const GRAMMARS: [&str; 6] = ["gperf", "l", "proto", "re", "rl", "y"];

/// Why a comparison cannot pass, and what the user can do.
#[derive(Clone)]
pub(crate) struct Doubt {
    pub(crate) reason: String,
    pub(crate) remedy: String,
    /// Whether it concerns only the old version, which a proved program does not need.
    pub(crate) is_about_old_version: bool,
}

/// The files that the preprocessor has read for `input`, by their absolute paths without links.
pub(crate) fn read_files(input: &Input) -> BTreeSet<PathBuf> {
    let included = input.sources.iter().flat_map(|source| c_load::included_files(&source.text));
    let units = input.units.iter().map(|unit| unit.path.clone());
    included
        .unique()
        .map(to_path)
        .chain(units)
        .filter_map(|file| file.canonicalize().ok())
        .collect()
}

pub(super) fn modified(file: &Path) -> Option<SystemTime> {
    file.metadata().and_then(|it| it.modified()).ok()
}

/// The latest time at which one of the `files` was written.
fn newest<'f>(files: impl Iterator<Item = &'f PathBuf>) -> Option<SystemTime> {
    files.filter_map(|file| modified(file)).max()
}

/// What a program takes from a build.
pub(super) struct Provenance<'a> {
    revision: &'a Revision,
    /// The compilation database, unless it is tracked.
    database: Option<&'a Path>,
    /// The untracked files of the project that the preprocessor has read, and the untracked response files.
    generated: Vec<PathBuf>,
    /// The untracked C files that the build compiles, for any program.
    generated_sources: Vec<&'a PathBuf>,
    /// All files that it has read.
    read: BTreeSet<PathBuf>,
}

impl<'a> Provenance<'a> {
    /// That of a version for which the preprocessor has read `files`.
    pub(super) fn new(
        revision: &'a Revision,
        build: &'a BuildFiles,
        files: &BTreeSet<PathBuf>,
    ) -> Self {
        let read = files.clone();
        let changed = BTreeSet::from_iter(revision.changes().iter().map(|it| &*it.path));
        let is_untracked = |file: &Path| !revision.is_tracked(file) && !changed.contains(file);
        let response_files = build.database.iter().flat_map(|it| &it.response_files);
        let generated = read
            .iter()
            .chain(response_files)
            .filter(|it| build.covers(revision, it) && is_untracked(it))
            .cloned()
            .collect();
        let database = build.database.as_ref().map(|it| &*it.path).filter(|it| is_untracked(it));
        let generated_sources = build
            .database
            .iter()
            .flat_map(|it| &it.sources)
            .filter(|it| is_untracked(it))
            .collect();
        Self { revision, database, generated, generated_sources, read }
    }

    /// The untracked files that are named like a `template`, as `config.h` is like `config.h.in`; for C code, its copies.
    fn instances(&self, template: &ChangedFile) -> impl Iterator<Item = &PathBuf> {
        let (path, is_code) = (&template.path, Role::of(&template.name) == Role::Code);
        let name = if is_code { Path::file_name } else { Path::file_prefix };
        let is_outside = |file: &Path| !file.starts_with(self.revision.root());
        let outside = self
            .read
            .iter()
            .filter(move |file| is_outside(file) && file.file_name() == path.file_stem());
        self.generated.iter().filter(move |file| name(file) == name(path)).chain(outside)
    }

    /// Whether a generated `file` may be made from C code: it is no header with a template or with settings.
    fn may_be_made_from_code(&self, file: &Path) -> bool {
        let has_template = || {
            let mut namesakes =
                self.revision.tracked_files().filter(|it| it.file_prefix() == file.file_prefix());
            namesakes.any(|it| {
                Role::of(it.strip_prefix(self.revision.root()).unwrap_or(it)) == Role::Build
            })
        };
        match file.extension().and_then(|it| it.to_str()) {
            Some("h") => {
                !from_os(file.file_name().unwrap_or_default()).contains("config") && !has_template()
            }
            _ => self.read.contains(file),
        }
    }

    /// The changed files from which the build may have made something, each with whether that is likely.
    pub(super) fn suspects(&self) -> Vec<(&'a ChangedFile, bool)> {
        let newest = newest(self.generated.iter());
        let has_product_of_code = self.generated.iter().any(|it| self.may_be_made_from_code(it));
        let suspicion = |file: &'a ChangedFile| {
            let precedes = |time: Option<SystemTime>| {
                modified(&file.path).zip(time).is_some_and(|(own, other)| own <= other)
            };
            let (is_read, is_used) = (self.read.contains(&file.path), precedes(newest));
            let has_instance = self.instances(file).next().is_some();
            let is_likely = match Role::of(&file.name) {
                Role::Build if !is_read && (self.database.is_some() || has_instance || is_used) => {
                    true
                }
                Role::Other
                    if !is_read
                        && (has_instance
                            || is_used
                            || precedes(self.database.and_then(modified))) =>
                {
                    true
                }
                Role::Code | Role::Unbuilt if !is_read && has_instance => true,
                // It may be a generator, or a part of an amalgamation.
                Role::Code
                    if is_used && has_product_of_code && !is_read && !is_auxiliary(&file.name) =>
                {
                    true
                }
                Role::Code if self.database.is_some() && file.status != Status::Modified => false,
                Role::Build | Role::Other | Role::Code | Role::Unbuilt => return None,
            };
            Some((file, is_likely))
        };
        self.revision.changes().iter().filter_map(suspicion).collect()
    }

    /// The compilation database, unless it is tracked.
    pub(super) fn database(&self) -> Option<&'a Path> {
        self.database
    }

    /// The doubt that remains if the revision with this `name` has only the `built` files of its own, and its version
    /// has read `old_files`. `why` says why it has no others.
    pub(super) fn doubt(
        &self,
        name: &str,
        built: &Built,
        old_files: &BTreeSet<PathBuf>,
        why: &str,
    ) -> Option<Doubt> {
        let is_borrowed = |file: &&Path| {
            !built.contains_key(&from_os(file))
                && (old_files.contains(*file) || !self.read.contains(*file))
        };
        let borrowed_for = |&(file, is_likely): &(&'a ChangedFile, bool)| {
            let instances = self.instances(file).map(PathBuf::as_path);
            // What the revision's build does not make is the user's own file.
            let others = self.generated.iter().map(PathBuf::as_path).filter(|_| built.is_empty());
            let borrowed = instances.chain(self.database).chain(others).find(is_borrowed);
            Some((file, borrowed.filter(|_| is_likely)?))
        };
        let (file, borrowed) = self.suspects().iter().find_map(borrowed_for)?;
        Some(Doubt {
            reason: format!(
                "the change of {} may have got into {}, and {name} has none of its own: {why}",
                shown(&file.name),
                shown(borrowed.strip_prefix(self.revision.root()).unwrap_or(borrowed))
            ),
            remedy: "name the command that builds a fresh checkout, with --build or the setting `build`.".into(),
            is_about_old_version: true,
        })
    }

    /// The doubt if the build of the work tree is older than a change that concerns it.
    pub(super) fn staleness(&self, build: Option<&ExistingBuild>) -> Option<Doubt> {
        let is_stale = |file: &&ChangedFile| {
            let instances = || self.instances(file);
            let newest = match file.path.extension().and_then(|it| it.to_str()).unwrap_or_default()
            {
                "c" | "h" if self.read.contains(&file.path) => None,
                "c" | "h" => {
                    let is_stale_copy = |it: &&PathBuf| {
                        let text = c_build::read(it).ok();
                        // A configured `config.h` is no copy of that for another platform.
                        text != c_build::read(&file.path).ok()
                            && (self.may_be_made_from_code(it)
                                || text == self.revision.old_text(&file.path))
                    };
                    newest(instances().filter(is_stale_copy))
                }
                grammar if GRAMMARS.contains(&grammar) => {
                    let is_used =
                        self.generated.iter().any(|it| it.extension() == Some("c".as_ref()));
                    let products =
                        self.generated.iter().chain(self.generated_sources.iter().copied());
                    newest(instances()).or_else(|| newest(products.filter(|_| is_used)))
                }
                _ if Role::of(&file.name) != Role::Build => None,
                // A build need not write a file again whose contents stay the same.
                _ if instances().next().is_some()
                    || build.is_none_or(|it| it.is_described_by(&file.path)) =>
                {
                    newest(instances()).max(self.database.and_then(modified))
                }
                _ => None,
            };
            newest.is_some_and(|newest| modified(&file.path) > Some(newest))
        };
        let file = self.revision.changes().iter().find(is_stale)?;
        Some(Doubt {
            reason: format!("{} has changed after the last build", shown(&file.name)),
            remedy: "configure and build again, so that the compilation database and the generated files are up to date.".into(),
            is_about_old_version: false,
        })
    }
}

/// The doubt if the preprocessor has read some of the change among the `files` of the old version.
pub(super) fn leak(
    revision: &Revision,
    checkout: &Checkout,
    files: &BTreeSet<PathBuf>,
) -> Option<Doubt> {
    let doubt =
        |reason, remedy: &str| Doubt { reason, remedy: remedy.into(), is_about_old_version: true };
    for folder in revision.missing_submodules() {
        if files
            .iter()
            .any(|file| file.starts_with(folder) || file.starts_with(checkout.place(folder)))
        {
            let name = shown(folder.strip_prefix(revision.root()).unwrap_or(folder));
            let reason = format!("this clone lacks the old commit of the submodule {name}");
            return Some(doubt(reason, "fetch the history of that submodule."));
        }
    }
    let file = revision.changes().iter().find(|file| files.contains(&file.path))?;
    let reason = format!("the old version reads {} from the work tree", shown(&file.name));
    Some(doubt(reason, "name that file by a relative path."))
}
