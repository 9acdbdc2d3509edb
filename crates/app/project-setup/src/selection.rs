// SPDX-License-Identifier: Apache-2.0
//! Chooses the programs with which each change is checked.
//!
//! Every program takes a share of the time of a check. So a library or a test program is chosen only
//! if it adds something to the products and the fuzz targets.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use c_build::resolve;
use itertools::Itertools;

use crate::libraries::{self, Library};
use crate::programs::{Program, Purpose, name_after};
use crate::sources::{Sources, has_extension, is_auxiliary};
use crate::suite::Suite;
use crate::trial::Trial;
use crate::{Context, listed};

/// The most programs with one purpose.
const MAX_PROGRAMS: usize = 8;
/// The most test programs that are tried in addition to other programs.
const MAX_TRIED_TESTS: usize = 32;
/// Such a program must reach one further line for so many that are reached already: beside the users' programs, and
/// in a library.
const LINES_PER_NEW_LINE: usize = 10;
const LINES_PER_NEW_LINE_OF_LIBRARY: usize = 200;

/// The chosen programs. Their names are distinct, and fit into a project file.
#[derive(Default)]
pub(crate) struct Selection {
    pub(crate) checked: Vec<(Program, Trial)>,
    /// Those that were not tried, since there are too many.
    pub(crate) surplus: Vec<Program>,
    /// What the user is told.
    pub(crate) lines: Vec<String>,
}

struct Chooser<'a, 's> {
    context: &'a Context<'a>,
    sources: &'a mut Sources<'s>,
    suite: &'a Suite,
    /// All executables and fuzz targets.
    found: &'a [Program],
    /// The sources of the programs about which the user has been told.
    reported: Vec<(Option<usize>, Vec<PathBuf>)>,
    selection: Selection,
}

impl Selection {
    /// Takes the programs that the user has named, or else chooses among those that were `found`.
    pub(crate) fn of(
        context: &Context<'_>,
        sources: &mut Sources<'_>,
        found: &[Program],
        suite: &Suite,
    ) -> Self {
        let (reported, selection) = Default::default();
        let mut chooser = Chooser { context, sources, suite, found, reported, selection };
        match &context.request.programs[..] {
            [] => chooser.choose(),
            named => named.iter().for_each(|file| chooser.add_named(file)),
        }
        chooser.report_others();
        chooser.selection
    }

    /// The compilations of the checked programs.
    pub(crate) fn members(&self) -> Vec<usize> {
        self.checked.iter().flat_map(|(it, _)| &it.members).copied().unique().collect()
    }

    /// The `program` under a name that no other has.
    fn renamed(&self, program: &Program) -> Program {
        self.renamed_beside(program, &[])
    }

    /// The same if some `others` may be chosen too.
    fn renamed_beside(&self, program: &Program, others: &[(Program, Trial)]) -> Program {
        let stem = program.name.replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', "_");
        let mut names = [stem.clone()].into_iter().chain((2..).map(|it| format!("{stem}-{it}")));
        let taken = self.checked.iter().chain(others).map(|(it, _)| it).chain(&self.surplus);
        let name = names.find(|name| taken.clone().all(|it| it.name != *name));
        Program { name: name.expect("there is no end of names"), ..program.clone() }
    }
}

impl<'a> Chooser<'a, '_> {
    fn choose(&mut self) {
        self.add_all(Purpose::Product);
        let has_product = !self.selection.checked.is_empty();
        self.add_all(Purpose::FuzzTarget);
        let mut libraries = libraries::find(self.sources, self.found);
        if libraries.is_empty() && !has_product {
            libraries.extend(libraries::guess(self.sources));
        }
        let members = self.selection.members().into_iter();
        let used = members.flat_map(|it| &self.sources.compilation(it).references);
        let used = BTreeSet::from_iter(used.cloned());
        libraries.retain(|it| !has_product || !it.symbols.is_subset(&used));
        libraries.iter().for_each(|library| self.add_library(library));
        if !self.selection.checked.is_empty() {
            let is_library = !has_product || !libraries.is_empty();
            return self.add_useful_tests(if is_library {
                LINES_PER_NEW_LINE_OF_LIBRARY
            } else {
                LINES_PER_NEW_LINE
            });
        }
        self.add_all(Purpose::Test);
        if self.selection.checked.is_empty() {
            self.add_all(Purpose::Generator);
        }
    }

    fn add_named(&mut self, file: &Path) {
        let path = resolve(file);
        if has_extension(file, "h") {
            return self.add_library(&Library::of_header(&path));
        }
        let starting = self.found.iter().filter(|it| it.sources.first() == Some(&path));
        let mut programs = Vec::from_iter(starting.cloned());
        if programs.is_empty() {
            let sources = vec![path.clone()];
            let program = Program { name: name_after(file), sources, ..Program::default() };
            let program = program.linked(&[path], self.sources);
            // The file may be a part of the build's only program.
            let whole = self.found.iter().find(|it| it.start == program.start);
            let known = whole.map(|it| Program {
                sources: program.sources.clone(),
                members: program.members.clone(),
                ..it.clone()
            });
            programs.push(known.unwrap_or(program));
        }
        programs.iter().for_each(|program| _ = self.add(program));
    }

    fn with_purpose(&self, purpose: Purpose) -> impl Iterator<Item = &'a Program> + use<'a> {
        self.found.iter().filter(move |it| it.purpose == purpose)
    }

    /// Adds the programs with a `purpose`: first the installed ones, then the tested ones, then the large ones.
    fn add_all(&mut self, purpose: Purpose) {
        let programs = self.with_purpose(purpose).sorted_by_cached_key(|it| {
            Reverse((self.sources.installs(&it.name), self.is_run(it), it.members.len()))
        });
        let mut count = 0;
        for program in programs {
            if count < MAX_PROGRAMS || program.problem.is_some() {
                count += usize::from(self.add(program));
            } else {
                self.note_reported(program);
                self.selection.surplus.push(self.selection.renamed(program));
            }
        }
    }

    fn add_library(&mut self, library: &Library) {
        // Headers may contradict each other.
        let mut outcome = None;
        for count in [library.headers.len(), 1].into_iter().dedup() {
            let program = self.selection.renamed(&library.program(count, self.sources));
            let trial = Trial::of(self.context, &program, self.suite);
            if outcome.insert((program, trial)).1.is_ok() {
                break;
            }
        }
        if let Some((program, trial)) = outcome {
            self.accept(program, trial);
        }
    }

    /// Adds the test programs that contain further files of the project, or whose runs reach one further line of it for
    /// so many `lines_per_new_line`.
    fn add_useful_tests(&mut self, lines_per_new_line: usize) {
        let starts = self.found.iter().filter(|it| it.purpose != Purpose::Product);
        let starts = BTreeSet::from_iter(starts.map(|it| &it.sources[0]));
        let own =
            self.sources.tracked.iter().filter(|it| !is_auxiliary(it) && !starts.contains(it));
        let own = BTreeSet::from_iter(own.cloned());
        let mut tests =
            Vec::from_iter(self.with_purpose(Purpose::Test).filter(|it| it.problem.is_none()));
        // A helper of the tests may share only a header with a project that has C files.
        let has_c_files = own.iter().any(|it| has_extension(it, "c"));
        let is_code =
            |file: &&PathBuf| own.contains(*file) && (!has_c_files || has_extension(file, "c"));
        tests.retain(|it| self.sources.files_of(&it.members).iter().any(is_code));
        let size = |it: &Program| it.sources[0].metadata().map_or(0, |it| it.len());
        tests.sort_by_cached_key(|it| Reverse(size(it)));
        let mut tried = Vec::<(Program, Trial)>::new();
        for test in tests.into_iter().take(MAX_TRIED_TESTS) {
            let test = self.selection.renamed_beside(test, &tried);
            match Trial::of(self.context, &test, self.suite) {
                Ok(trial) => tried.push((test, trial)),
                error => _ = self.accept(test, error),
            }
        }
        for _ in 0..MAX_PROGRAMS {
            let contained = self.sources.files_of(&self.selection.members());
            let new_files = |test: &Program| {
                // A file beside the test is its helper.
                let folder = test.sources[0].parent();
                let is_apart = contained.iter().all(|it| it.parent() != folder);
                let files = self.sources.files_of(&test.members).into_iter();
                let files = files.filter(|it| own.contains(*it) && has_extension(it, "c"));
                files
                    .filter(|it| !(contained.contains(it) || is_apart && it.parent() == folder))
                    .count()
            };
            let reached = self.selection.checked.iter().flat_map(|(_, it)| &it.reached);
            let reached = BTreeSet::from_iter(reached.filter(|(file, _)| own.contains(file)));
            let merit = |(test, trial): &(Program, Trial)| {
                let lines =
                    trial.reached.iter().filter(|it| own.contains(&it.0) && !reached.contains(it));
                (new_files(test), lines.count())
            };
            let merits = tried.iter().map(merit).enumerate();
            let useful = merits.filter(|&(_, (files, lines))| {
                files > 0 || lines * lines_per_new_line > reached.len()
            });
            let Some((index, _)) = useful.min_by_key(|&(_, merit)| Reverse(merit)) else { return };
            let (test, trial) = tried.remove(index);
            self.accept(test, Ok(trial));
        }
    }

    fn is_run(&self, program: &Program) -> bool {
        let mut runs = program.executables.iter().filter_map(|it| self.suite.runs.get(it));
        runs.any(|it| !it.cases.is_empty())
    }

    /// Tries a `program`. Returns whether it can be verified.
    fn add(&mut self, program: &Program) -> bool {
        let program = self.selection.renamed(program);
        let trial = Trial::of(self.context, &program, self.suite);
        self.accept(program, trial)
    }

    fn accept(&mut self, program: Program, trial: Result<Trial, String>) -> bool {
        self.note_reported(&program);
        let (name, lines) = (&program.name, &mut self.selection.lines);
        let trial = match trial {
            Ok(trial) => trial,
            Err(error) => {
                lines.push(format!("Left out {name}: {error}"));
                return false;
            }
        };
        let kind = match program.purpose {
            Purpose::Product | Purpose::FuzzTarget | Purpose::Generator => "",
            Purpose::Library => "the library ",
            Purpose::Test => "the test program ",
        };
        lines.push(format!("Found {kind}{name}{}", trial.remark));
        for note in &trial.withheld {
            if !lines.contains(note) && !self.suite.lines.contains(note) {
                lines.push(note.clone());
            }
        }
        self.selection.checked.push((program, trial));
        true
    }

    fn note_reported(&mut self, program: &Program) {
        self.reported.push((program.start, program.sources.clone()));
    }

    /// Names the programs that have not been tried, or add too little.
    fn report_others(&mut self) {
        let mut report = |what: &str, programs: Vec<&Program>| {
            if !programs.is_empty() {
                let names = listed(programs.iter().map(|it| it.name.clone()));
                self.selection.lines.push(format!("Not checked, {what}: {names}"));
            }
        };
        let what = format!(
            "beyond the limit of {MAX_PROGRAMS}; {} has their tables as comments",
            project::FILE_NAME
        );
        report(&what, self.selection.surplus.iter().collect());
        let is_other = |it: &&Program| !self.reported.contains(&(it.start, it.sources.clone()));
        for (purposes, what) in [
            (&[Purpose::Product, Purpose::FuzzTarget][..], "since they are not named"),
            (&[Purpose::Test], "as tests or examples"),
            (&[Purpose::Generator], "as tools that only the build runs"),
        ] {
            let programs = self.found.iter().filter(is_other);
            report(what, programs.filter(|it| purposes.contains(&it.purpose)).collect());
        }
    }
}
