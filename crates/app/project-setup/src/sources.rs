// SPDX-License-Identifier: Apache-2.0
//! The compiled files of the project, after preprocessing with their flags.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use baseline::repository::{all_tracked_files, tracked_files, untracked_files};
use build_system::Products;
use c_build::{Compilation, Linked, Settings, Survey, resolve};
use c_harness::FUZZ_TARGET;
use c_load::{defines, users_files};
use file_io::console::say;
use itertools::Itertools;
use plain_text::{from_os, to_path};

use crate::Context;
use crate::executables::Executable;
use crate::suite::Suite;

/// The code of a project. A path is relative if it lies in the repository.
pub(crate) struct Sources<'a> {
    pub(crate) survey: Survey<'a>,
    /// For each compilation, the files that the preprocessor has read, except those of the system.
    read: Vec<BTreeSet<PathBuf>>,
    /// Whether there is a compilation database. Without one, a program must name all its files.
    pub(crate) has_database: bool,
    pub(crate) tracked: BTreeSet<PathBuf>,
    pub(crate) products: Products,
}

impl<'a> Sources<'a> {
    /// Reads the files of the build, and those outside it that start programs: the named ones, the
    /// fuzz targets, and the programs that the `suite` has built.
    pub(crate) fn read(
        context: &Context<'_>,
        settings: &'a Settings<'a>,
        suite: &Suite,
    ) -> Result<Self, String> {
        say("==> reading the sources");
        let mut tracked = BTreeSet::from_iter(all_tracked_files(Path::new("."))?);
        tracked.extend(tracked_files("*.[ch]")?);
        let c_files = tracked_files("*.c")?;
        let mut survey = match &context.build.database {
            Some(database) => Survey::of_database(database, settings)?,
            None => {
                // A mock of a test must not take the place of a function.
                let is_wanted = |it: &PathBuf| !is_auxiliary(it) || defines(it, "main");
                let files = Vec::from_iter(c_files.iter().filter(|it| is_wanted(it)).cloned());
                Survey::of_files(&files, settings)?
            }
        };
        let run = suite.runs.keys().filter_map(|path| Executable::read(path));
        let run = BTreeSet::from_iter(run.flat_map(|it| it.source_names));
        let is_program = |file: &&PathBuf| {
            defines(file, FUZZ_TARGET) || run.contains(&file_name(file)) && defines(file, "main")
        };
        let named = context.request.programs.iter().filter(|it| has_extension(it, "c"));
        for file in c_files.iter().filter(is_program).chain(named) {
            // The trial of a named file gives the error.
            let _ = survey.add(&resolve(file));
        }
        let read = |(index, it): (usize, &Compilation)| {
            let text = survey.source(index).text;
            let names = users_files(&text).unique().map(|name| resolve(&to_path(name)));
            names.chain([it.file.clone()]).collect()
        };
        let read = survey.compilations().iter().enumerate().map(read).collect();
        let mut products = context.build.products();
        // A build may also put its executables beside the sources.
        products.files.extend(untracked_files()?);
        let has_database = context.build.database.is_some();
        Ok(Self { survey, read, has_database, tracked, products })
    }

    pub(crate) fn compilation(&self, index: usize) -> &Compilation {
        &self.survey.compilations()[index]
    }

    /// The files that some compilations consist of, with their headers.
    pub(crate) fn files_of(&self, members: &[usize]) -> BTreeSet<&PathBuf> {
        members.iter().flat_map(|&index| &self.read[index]).collect()
    }

    /// Links the `named` files and the implementation of the `headers`. Also returns the paths that a
    /// project file must list for that.
    pub(crate) fn link(
        &mut self,
        named: &[PathBuf],
        headers: &[PathBuf],
    ) -> Result<(Linked, Vec<PathBuf>), String> {
        // The advice that follows is about the command line of a verification.
        let linked = self
            .survey
            .link(named, headers)
            .map_err(|error| error.split("; choose one:").next().unwrap_or(&error).to_owned())?;
        let needed = linked.members.iter().filter(|_| !self.has_database);
        let needed = needed.map(|&index| &self.compilation(index).file).sorted();
        let paths = headers.iter().chain(named).chain(needed).unique().cloned().collect();
        Ok((linked, paths))
    }

    /// Whether the build installs a file with this name.
    pub(crate) fn installs(&self, name: &str) -> bool {
        self.products.installed.iter().any(|path| file_name(path) == name)
    }
}

/// Whether a `file` is a test or an example by its path. The folders above the repository do not count.
pub(crate) fn is_auxiliary(file: &Path) -> bool {
    file.is_relative() && baseline::is_auxiliary(file)
}

pub(crate) fn file_name(path: &Path) -> String {
    from_os(path.file_name().unwrap_or_default())
}

pub(crate) fn has_extension(path: &Path, extension: &str) -> bool {
    path.extension().is_some_and(|own| own == extension)
}
