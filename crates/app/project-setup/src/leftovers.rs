// SPDX-License-Identifier: Apache-2.0
//! The compiled files that no checked program contains.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use file_io::shown;
use itertools::Itertools;

use crate::listed;
use crate::programs::{Program, Purpose};
use crate::selection::Selection;
use crate::sources::{Sources, has_extension, is_auxiliary};

/// The tracked ones among these files, unless they define nothing, or their paths show that they are
/// tests or examples.
pub(crate) struct Leftovers {
    /// Those that belong only to test programs and generators.
    pub(crate) excluded: Vec<PathBuf>,
    /// All others.
    pub(crate) unchecked: Vec<PathBuf>,
}

impl Leftovers {
    /// `programs` are all executables and fuzz targets.
    pub(crate) fn of(sources: &Sources<'_>, programs: &[Program], selection: &Selection) -> Self {
        let all = Vec::from_iter(sources.survey.compilations().iter().positions(|it| !it.is_empty));
        let (tools, others): (Vec<_>, Vec<_>) = programs
            .iter()
            .partition(|it| matches!(it.purpose, Purpose::Test | Purpose::Generator));
        let (of_tools, mut of_project): (Vec<_>, Vec<_>) =
            all.iter().copied().partition(|&it| is_of_tools(it, sources, &tools, &others));
        // A test that includes a file of the project does not make that file a test.
        let starts = BTreeSet::from_iter(tools.iter().map(|it| it.sources[0].as_path()));
        of_project.extend(selection.members());
        let (of_tools, of_project) = (sources.files_of(&of_tools), sources.files_of(&of_project));
        let is_apart = |file: &Path| {
            let is_beside = |other: &Path| other.parent() == file.parent();
            starts.iter().any(|it| is_beside(it))
                && !of_project.iter().any(|it| is_beside(it) && !starts.contains(it.as_path()))
        };
        let generators = tools.iter().filter(|it| it.purpose == Purpose::Generator);
        let generators = generators.filter(|it| !it.products.is_empty());
        let of_generators =
            sources.files_of(&Vec::from_iter(generators.flat_map(|it| it.members.clone())));
        let is_excluded = |file: &PathBuf| {
            of_tools.contains(file)
                && !of_project.contains(file)
                && (starts.contains(file.as_path())
                    || of_generators.contains(file)
                    || is_apart(file))
        };
        let contained = sources.files_of(&selection.members());
        let files = sources.files_of(&all).into_iter().filter(|it| {
            has_extension(it, "c")
                && sources.tracked.contains(*it)
                && !is_auxiliary(it)
                && !contained.contains(it)
        });
        let (excluded, unchecked) = files.cloned().partition(is_excluded);
        Self { excluded, unchecked }
    }

    /// What the user is told.
    pub(crate) fn lines(&self) -> Vec<String> {
        let line = |text: &str, files: &[PathBuf]| {
            (!files.is_empty()).then(|| format!("{text}: {}", listed(files.iter().map(shown))))
        };
        let unchecked = line("No checked program contains these compiled files", &self.unchecked);
        let advice = unchecked.is_some().then(|| {
            let file = project::FILE_NAME;
            format!("  A change of one is INCOMPLETE until you add its program to {file}, or add it to `exclude`.")
        });
        let excluded = line(
            "Excluded the files that belong only to tests and to tools of the build",
            &self.excluded,
        );
        [excluded, unchecked, advice].into_iter().flatten().collect()
    }
}

/// Whether the compilation with this `index` is one for the `tools` alone, and not for the `others` or a library.
fn is_of_tools(
    index: usize,
    sources: &Sources<'_>,
    tools: &[&Program],
    others: &[&Program],
) -> bool {
    let is_in = |programs: &[&Program]| programs.iter().any(|it| it.members.contains(&index));
    let mut products = sources.compilation(index).products.iter();
    is_in(tools)
        && !is_in(others)
        && products.all(|name| tools.iter().any(|it| it.products.contains(name)))
}
