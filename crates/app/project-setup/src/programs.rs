// SPDX-License-Identifier: Apache-2.0
//! The executables and fuzz targets that a build links, with their names and purposes.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use baseline::has_word;
use file_io::shown;
use itertools::Itertools;
use plain_text::from_os;

use crate::executables::{self, Executable, Signature, name_of};
use crate::sources::{Sources, file_name, has_extension, is_auxiliary};
use crate::suite::{Suite, needs_no_input};

/// The words in the name of a directory with the inputs of a fuzz target.
const CORPUS: [&str; 5] = ["corpus", "corpora", "inputs", "seed", "seeds"];

/// What a program is for.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Purpose {
    /// The users of the project run it.
    #[default]
    Product,
    FuzzTarget,
    Library,
    /// A test or an example.
    Test,
    /// The build runs it to generate code, and does not install it.
    Generator,
}

/// An executable, a fuzz target or a library.
#[derive(Clone, Default)]
pub(crate) struct Program {
    pub(crate) name: String,
    pub(crate) purpose: Purpose,
    /// The paths by which the project file names it.
    pub(crate) sources: Vec<PathBuf>,
    /// The compilation with the entry function.
    pub(crate) start: Option<usize>,
    /// All its compilations, as far as they are known.
    pub(crate) members: Vec<usize>,
    /// The names of the build targets that consist of these files.
    pub(crate) products: Vec<String>,
    /// The canonical paths of its builds.
    pub(crate) executables: Vec<PathBuf>,
    /// Whether it starts at `main`, so that a test may run it.
    pub(crate) has_command_line: bool,
    /// Why it cannot be verified, if that is known before a trial.
    pub(crate) problem: Option<String>,
    /// The directories of inputs beside a fuzz target.
    pub(crate) corpus: Vec<PathBuf>,
    /// The dictionaries beside a fuzz target.
    pub(crate) dictionaries: Vec<PathBuf>,
}

/// All executables and fuzz targets, in the order of the build.
pub(crate) fn find(sources: &mut Sources<'_>, suite: &Suite) -> Vec<Program> {
    let mut programs = Vec::new();
    for index in 0..sources.survey.compilations().len() {
        add_programs_of(index, sources, &mut programs);
    }
    let builds = builds(&programs, sources, suite);
    for (program, builds) in programs.iter_mut().zip(builds) {
        program.adopt(builds, sources, suite);
        program.purpose = purpose(program, sources, suite);
    }
    programs
}

/// Adds the `programs` that start in the compilation with this `index`.
fn add_programs_of(index: usize, sources: &mut Sources<'_>, programs: &mut Vec<Program>) {
    let start = sources.compilation(index);
    if !start.has_main && !start.has_fuzz_target {
        return;
    }
    let (file, products) = (start.source.clone(), start.products.clone());
    let beside = |is_wanted: fn(&Path) -> bool| {
        if start.has_fuzz_target { entries_beside(&file, is_wanted) } else { Vec::new() }
    };
    let template = Program {
        name: name_after(&file),
        sources: vec![file.clone()],
        start: Some(index),
        members: vec![index],
        has_command_line: start.has_main,
        corpus: beside(|it| it.is_dir() && it.file_name().is_some_and(|it| has_word(it, &CORPUS))),
        dictionaries: beside(|it| has_extension(it, "dict")),
        ..Program::default()
    };
    if products.is_empty() {
        let program = template.linked(&[file], sources);
        // Without a name of its own, a second compilation of a file is not worth a message.
        if !programs.iter().any(|it| it.sources.first() == program.sources.first()) {
            programs.push(program);
        }
        return;
    }
    let first = programs.len();
    for product in &products {
        // The other files of a build target tell it from the targets with which it shares `main`.
        let own = sources.survey.compilations().iter().filter(|it| {
            it.products.contains(product) && !products.iter().all(|any| it.products.contains(any))
        });
        let named = Vec::from_iter([&file].into_iter().chain(own.map(|it| &it.source)).cloned());
        let program = Program { name: product.clone(), ..template.clone() }.linked(&named, sources);
        match programs[first..].iter_mut().find(|it| it.sources == program.sources) {
            Some(same) => same.products.push(product.clone()),
            None => programs.push(Program { products: vec![product.clone()], ..program }),
        }
    }
}

impl Program {
    /// The program that consists of the `named` files and of what they need.
    pub(crate) fn linked(self, named: &[PathBuf], sources: &mut Sources<'_>) -> Self {
        match sources.link(named, &[]) {
            Ok((linked, paths)) if self.start.is_none() || linked.start == self.start => Self {
                sources: paths,
                start: linked.start,
                members: linked.members,
                problem: None,
                ..self
            },
            Ok(_) => {
                let file = shown(&named[0]);
                let text = format!(
                    "{file} is compiled several times, and only its first program can be checked"
                );
                Self { problem: Some(text), ..self }
            }
            Err(error) => Self { problem: Some(error), ..self },
        }
    }

    /// Takes the name of one of the `builds` that have been identified as this program.
    fn adopt(&mut self, builds: Vec<Executable>, sources: &mut Sources<'_>, suite: &Suite) {
        let best = builds.iter().min_by_key(|it| {
            let name = name_of(&it.path);
            let is_run = suite.runs.contains_key(&it.path);
            (!sources.installs(&name), !self.products.contains(&name), !is_run, name.len())
        });
        if let Some(best) = best {
            self.name = name_of(&best.path);
            if self.problem.is_some() && self.products.is_empty() {
                self.relink_like(best, sources);
            }
        }
        // Another name suggests another program with the same `main`. A test may also have removed the file.
        let has_name = |path: &PathBuf| {
            let name = name_of(path);
            name == self.name || self.products.contains(&name)
        };
        let removed = suite.runs.keys().filter(|it| self.has_command_line && !it.exists()).cloned();
        self.executables =
            builds.into_iter().map(|it| it.path).chain(removed).filter(has_name).collect();
    }

    /// Where several files define a symbol, names the one that the `executable` has.
    fn relink_like(&mut self, executable: &Executable, sources: &mut Sources<'_>) {
        let all = Vec::from_iter(sources.survey.compilations().iter().filter(|it| !it.has_main));
        let chosen = all.iter().filter(|it| {
            let name = file_name(&it.file);
            let mut others = all.iter().filter(|other| other.file != it.file);
            executable.source_names.contains(&name)
                && others.clone().all(|other| file_name(&other.file) != name)
                && others.any(|other| !other.definitions.is_disjoint(&it.definitions))
        });
        let named = self.sources.iter().chain(chosen.map(|it| &it.source)).unique();
        *self = self.clone().linked(&Vec::from_iter(named.cloned()), sources);
    }
}

/// The executables of each of the `programs`.
fn builds(programs: &[Program], sources: &Sources<'_>, suite: &Suite) -> Vec<Vec<Executable>> {
    let signatures = Vec::from_iter(programs.iter().map(|it| Signature::of(it, sources)));
    let mut builds = Vec::from_iter(programs.iter().map(|_| Vec::new()));
    let paths = sources.products.files.iter().chain(suite.runs.keys());
    let paths = BTreeSet::from_iter(paths.filter_map(|it| it.canonicalize().ok()));
    for executable in paths.iter().filter_map(|path| Executable::read(path)) {
        if let Some(index) = executables::identify(&executable, &signatures) {
            builds[index].push(executable);
        }
    }
    builds
}

fn purpose(program: &Program, sources: &Sources<'_>, suite: &Suite) -> Purpose {
    let runs = suite.runs_of(program);
    let is_unit_test = !sources.products.installed.is_empty() && needs_no_input(&runs);
    // The build does not list what only its tests compile.
    let is_listed = program.start < Some(sources.survey.listed());
    if !program.has_command_line {
        Purpose::FuzzTarget
    } else if is_auxiliary(&program.sources[0]) || !is_listed && !runs.cases.is_empty() {
        Purpose::Test
    } else if sources.installs(&program.name) {
        Purpose::Product
    } else if sources.products.inputs_of_code.contains(&program.name) {
        Purpose::Generator
    } else if is_unit_test || is_auxiliary(program.name.as_ref()) {
        Purpose::Test
    } else {
        Purpose::Product
    }
}

/// The wanted entries of the directory of `file`.
fn entries_beside(file: &Path, is_wanted: fn(&Path) -> bool) -> Vec<PathBuf> {
    let directory = file.parent().unwrap_or(file);
    let entries = Path::new(".").join(directory).read_dir().into_iter().flatten().flatten();
    let paths = entries.map(|entry| directory.join(entry.file_name()));
    paths.filter(|path| is_wanted(path)).sorted().collect()
}

/// A name for the program in `file`, if the build gives it none.
pub(crate) fn name_after(file: &Path) -> String {
    let stem = file.file_stem().unwrap_or_default();
    let path = file.canonicalize().unwrap_or_default();
    let mut folders = path.ancestors().skip(1).filter_map(Path::file_name);
    from_os(folders.find(|&name| stem == "main" && name != "src").unwrap_or(stem))
}
