// SPDX-License-Identifier: Apache-2.0
//! Accounts for each changed line of a project: an analysis has seen it, or it needs none.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use baseline::{ChangedFile, Database, Revision, Role, Status, is_auxiliary, names_file};
use file_io::shown;
use itertools::Itertools;
use plain_text::to_path;
use report::Listing;
use report::change::Place;

use crate::outcome::Outcome;

/// The changes that no program has analysed.
#[derive(Default)]
pub(crate) struct Account {
    /// The files and lines that belong to the project's programs and libraries.
    pub(crate) unchecked: Vec<String>,
    /// The tests and examples, the excluded files, and those that this build does not compile.
    pub(crate) exempt: Vec<String>,
}

impl Account {
    /// The account for the `outcomes` of all proofs of the project in `directory`. It is empty if a program has no answer.
    pub(crate) fn new(
        revision: &Revision,
        directory: &Path,
        excluded: &[glob::Pattern],
        outcomes: &[Outcome<'_>],
    ) -> Self {
        let directory = directory.canonicalize().unwrap_or_default();
        let absolute =
            |name: &str| directory.join(to_path(name)).canonicalize().unwrap_or_default();
        let place = |place: &Place| (absolute(&place.file), place.line);
        let Some(answers) = outcomes
            .iter()
            .map(|it| it.answer().filter(|it| !it.files.is_empty()))
            .collect::<Option<Vec<_>>>()
        else {
            return Self::default();
        };
        let contained =
            BTreeSet::from_iter(answers.iter().flat_map(|it| &it.files).map(|it| absolute(it)));
        let lines = answers.iter().filter_map(|it| it.lines.as_ref());
        let analysed = BTreeSet::from_iter(lines.clone().flat_map(|it| &it.analysed).map(place));
        let others = BTreeSet::from_iter(lines.flat_map(|it| &it.not_analysed).map(place));
        let unanalysed = others.difference(&analysed).cloned().into_group_map();
        let is_exempt = |file: &Path| {
            let is_excluded =
                |name: &Path| excluded.iter().any(|pattern| pattern.matches_path(name));
            match file.strip_prefix(&directory) {
                Ok(name) => is_auxiliary(name) || name.ancestors().any(is_excluded),
                // Outside its own folder, a project file speaks only for the files of its programs.
                Err(_) => {
                    !contained.contains(file)
                        || is_auxiliary(file.strip_prefix(revision.root()).unwrap_or(file))
                        || pathdiff::diff_paths(file, &directory)
                            .is_some_and(|it| it.ancestors().any(is_excluded))
                }
            }
        };
        let mut compiled = None;
        let mut this = Self::default();
        for file in revision.changes().iter().filter(|file| file.status != Status::Deleted) {
            let (path, name) = (&file.path, shown(&file.name));
            if contained.contains(path) {
                match unanalysed.get(path) {
                    Some(_) if is_exempt(path) => this.exempt.push(name),
                    Some(lines) => {
                        this.unchecked.extend(lines.iter().map(|line| format!("{name}:{line}")))
                    }
                    None => {}
                }
            } else if Role::of(&file.name) == Role::Code && has_new_tokens(revision, file) {
                let is_unchecked = |file: &PathBuf| !contained.contains(file) && !is_exempt(file);
                let find = || {
                    with_included(
                        revision,
                        sources(revision, outcomes).into_iter().filter(is_unchecked).collect(),
                    )
                };
                let is_part = !is_exempt(path) && compiled.get_or_insert_with(find).contains(path);
                if is_part { &mut this.unchecked } else { &mut this.exempt }.push(name);
            }
        }
        this
    }
}

/// Whether the change of a `file` is more than one of comments and spacing.
fn has_new_tokens(revision: &Revision, file: &ChangedFile) -> bool {
    let texts = [revision.old_text(&file.path), file_io::read_text(&file.path).ok()];
    let [old, new] = texts.map(|text| {
        let mut listing = Listing::default();
        listing.add_file("", "", &text.unwrap_or_default());
        listing.lines.iter().map(|line| &line.text).join("\n")
    });
    old != new
}

/// The files that the builds of the proofs compile. Without a compilation database, these are all C files.
fn sources(revision: &Revision, outcomes: &[Outcome<'_>]) -> Vec<PathBuf> {
    let database = |it: &Outcome<'_>| {
        Some(it.proof.directory.join(to_path(it.proof.option("--compile-commands")?)))
    };
    let databases = Vec::from_iter(
        outcomes.iter().filter_map(database).unique().filter_map(|it| Database::read(&it)),
    );
    if databases.is_empty() {
        return revision
            .tracked_files()
            .filter(|it| it.extension() == Some("c".as_ref()))
            .map(Into::into)
            .collect();
    }
    databases.into_iter().flat_map(|database| database.sources).collect()
}

/// The `files` with the tracked ones that they may include, as far as names tell.
fn with_included(revision: &Revision, mut files: Vec<PathBuf>) -> BTreeSet<PathBuf> {
    let mut by_name = BTreeMap::<&OsStr, Vec<&Path>>::new();
    for file in revision.tracked_files() {
        by_name.entry(file.file_name().unwrap_or_default()).or_default().push(file);
    }
    let mut found = BTreeSet::from_iter(files.iter().cloned());
    while let Some(file) = files.pop() {
        let text = file_io::read_text(&file).unwrap_or_default();
        let operands = text
            .lines()
            .filter(|line| names_file(line))
            .filter_map(|line| line.split(['"', '<', '>']).nth(1));
        let named = operands.filter_map(|name| by_name.get(to_path(name).file_name()?));
        files.extend(
            named.flatten().map(|it| it.to_path_buf()).filter(|it| found.insert(it.clone())),
        );
    }
    found
}
