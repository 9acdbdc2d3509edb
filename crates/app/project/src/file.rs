// SPDX-License-Identifier: Apache-2.0
//! The project file. Each setting stands for an option of the verifier.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use build_system::MAKEFILES;
use file_io::{Format, shown};
use itertools::Itertools;
use plain_text::{from_os, to_path};
use serde::Deserialize;
use toml::Spanned;

use crate::discovery::Discovery;

/// The format of the project file.
pub const FORMAT: Format = Format { name: "project file", version: 1 };

/// What every version of the project file has.
#[derive(Deserialize)]
struct Versioned {
    version: Option<Spanned<i64>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default, rename = "version")]
    _version: serde::de::IgnoredAny,
    #[serde(default)]
    exclude: Vec<Spanned<String>>,
    #[serde(default)]
    defaults: Settings,
    #[serde(default)]
    proofs: BTreeMap<Spanned<String>, Settings>,
}

/// The settings of one proof, or the defaults, in a project file. The lists of a proof extend those
/// of the defaults; its other settings replace them.
#[derive(Deserialize, Default)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct Settings {
    sources: Vec<Spanned<String>>,
    stubs: Vec<Spanned<String>>,
    specifications: Vec<Spanned<String>>,
    include: Vec<Spanned<String>>,
    compile_commands: Option<Spanned<String>>,
    build: Option<String>,
    define: Vec<String>,
    discover: Option<Spanned<Discovery>>,
    entry: Option<String>,
    enforce: Option<String>,
    replace: Vec<String>,
    replace_all: Option<bool>,
    loop_contracts: Option<bool>,
    checks: Option<Vec<String>>,
    timelimit: Option<String>,
    memlimit: Option<String>,
    unit_test: Option<bool>,
    samples: Vec<String>,
    recorded: Vec<Spanned<String>>,
    corpus: Vec<Spanned<String>>,
    dictionaries: Vec<Spanned<String>>,
    arguments: Vec<String>,
}

/// What a project file says.
#[derive(Default)]
pub(crate) struct Project {
    /// The proofs, by name.
    pub(crate) proofs: Vec<Proof>,
    /// The files and folders whose changes need no analysis, relative to the project file.
    pub(crate) excluded: Vec<glob::Pattern>,
}

/// A named run of the verifier in a project, with its arguments and working directory.
#[derive(Clone, Default)]
pub(crate) struct Proof {
    pub(crate) name: String,
    /// Where the proof is declared: `file:line:column`, or its Makefile.
    pub(crate) place: String,
    /// The working directory of the proof.
    pub(crate) directory: PathBuf,
    pub(crate) arguments: Vec<String>,
    /// Whether the settings of the proof have yet to be imported from a Makefile.
    pub(crate) has_makefile: bool,
    /// The files that were generated while the Makefile was imported.
    pub(crate) generated: Vec<PathBuf>,
    /// The settings of the Makefile that have no counterpart, and without which the proof runs.
    pub(crate) not_honoured: BTreeSet<String>,
    /// Why the proof cannot be run, if it cannot.
    pub(crate) problem: Option<String>,
}

impl Proof {
    /// The time and memory limits of the proof as one text, and its other arguments.
    pub(crate) fn limits_and_other_arguments(&self) -> (String, Vec<&str>) {
        const LIMITS: [&str; 2] = ["--timelimit", "--memlimit"];
        let (mut others, mut all) = (Vec::new(), self.arguments.iter().map(String::as_str));
        while let Some(argument) = all.next() {
            match argument.split_once('=') {
                Some((option, _)) if LIMITS.contains(&option) => {}
                None if LIMITS.contains(&argument) => _ = all.next(),
                _ => others.push(argument),
            }
        }
        (format!("{:?}", LIMITS.map(|option| self.option(option))), others)
    }

    /// The limit on the CPU time, if there is a valid one.
    pub(crate) fn time_limit(&self) -> Option<Duration> {
        let text = self.option("--timelimit")?;
        let limit =
            humantime::parse_duration(text).or(humantime::parse_duration(&format!("{text}s")));
        limit.ok().filter(|limit| !limit.is_zero())
    }

    /// Whether it has test cases or a library's header, and so is no proof of a single harness.
    pub(crate) fn is_whole_program(&self) -> bool {
        ["--corpus", "--recorded", "--sample"].iter().any(|it| self.option(it).is_some())
            || self.arguments.iter().any(|it| !it.starts_with('-') && it.ends_with(".h"))
    }

    /// Whether it is said to be a unit test.
    pub(crate) fn is_unit_test(&self) -> bool {
        self.arguments.iter().any(|it| it == "--unit-test")
    }

    /// The last value of an option such as `--cores`.
    pub(crate) fn option(&self, name: &str) -> Option<&str> {
        self.arguments.iter().enumerate().rev().find_map(|(at, argument)| {
            match argument.strip_prefix(name)? {
                "" => self.arguments.get(at + 1).map(String::as_str),
                attached => attached.strip_prefix('='),
            }
        })
    }
}

/// The files by which the scripts of CBMC's suites recognise the directory of a proof.
const MARKERS: [&str; 2] = ["cbmc-proof.txt", "cbmc-batch.yaml"];
/// The files from which the script `prepare.py` of FreeRTOS generates Makefiles.
const UNPREPARED: [&str; 2] = ["Makefile.json", "Configurations.json"];

/// The directories of the proofs at or below `directory`. A Makefile above other proofs counts only
/// if its directory has a marker file such as `cbmc-proof.txt`. Links are followed, except to
/// `visited` directories and their ancestors.
fn proof_directories(
    directory: &Path,
    visited: &mut BTreeSet<PathBuf>,
) -> Result<Vec<PathBuf>, String> {
    let at_directory = |error: std::io::Error| format!("{}: {error}", directory.display());
    let (real, mut found) = (directory.canonicalize().map_err(at_directory)?, Vec::new());
    let is_covered = directory.is_symlink() && visited.iter().any(|it| it.starts_with(&real));
    if is_covered || !visited.insert(real) {
        return Ok(found);
    }
    let entries = directory.read_dir().map_err(at_directory)?.map(|entry| Ok(entry?.path()));
    let mut entries = entries.collect::<Result<Vec<_>, _>>().map_err(at_directory)?;
    entries.retain(|it| {
        it.is_dir() && !it.file_name().unwrap_or_default().as_bytes().starts_with(b".")
    });
    entries.sort_by_cached_key(|entry| (entry.is_symlink(), entry.clone()));
    for entry in entries {
        found.extend(proof_directories(&entry, visited)?);
    }
    let has = |names: &[&str]| names.iter().any(|name| directory.join(name).exists());
    if has(&MARKERS) || found.is_empty() && (has(&MAKEFILES) || has(&UNPREPARED)) {
        found.push(directory.into());
    }
    Ok(found)
}

/// The proofs whose Makefiles are at or below `root`. The proof in `a/b` is named `a.b`.
fn discover(root: &Path) -> Result<Vec<Proof>, String> {
    let mut proofs = Vec::new();
    for directory in proof_directories(root, &mut BTreeSet::new())? {
        let mut names = MAKEFILES.iter().map(|name| directory.join(name));
        let place = names.find(|it| it.exists()).unwrap_or_else(|| directory.join("Makefile"));
        let relative = directory.strip_prefix(root).unwrap_or(&directory);
        let mut name = relative.to_string_lossy().replace('/', ".");
        if name.is_empty() {
            let whole =
                root.canonicalize().map_err(|error| format!("{}: {error}", root.display()))?;
            name = whole.file_name().unwrap_or_default().to_string_lossy().into_owned();
        }
        let problem = (!place.exists()).then(|| {
            format!(
                "{}: a proof has no Makefile yet; run the suite's prepare.py first",
                root.display()
            )
        });
        proofs.push(Proof {
            name: to_name(&name),
            place: place.display().to_string(),
            directory,
            has_makefile: problem.is_none(),
            problem,
            ..Proof::default()
        });
    }
    proofs.sort_by(|one, other| one.name.cmp(&other.name));
    if let Some([one, other]) = proofs.windows(2).find(|pair| pair[0].name == pair[1].name) {
        return Err(format!(
            "{}: its proof has the name of {}; rename one",
            other.place, one.place
        ));
    }
    if proofs.is_empty() {
        return Err(format!(
            "{}: there is no Makefile in it or its subdirectories",
            root.display()
        ));
    }
    Ok(proofs)
}

/// A text with `_` for each character that the name of a proof cannot have.
pub(crate) fn to_name(text: &str) -> String {
    text.replace(|it| !is_in_names(it), "_")
}

fn is_in_names(character: char) -> bool {
    character.is_alphanumeric() || "_-.".contains(character)
}

/// The directory in which the proofs of a project file run.
pub(crate) fn directory(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// The project of a project file or of a directory.
pub(crate) fn read(path: &Path, verifier: &Path) -> Result<Project, String> {
    if path.is_dir() {
        return Ok(Project { proofs: discover(path)?, excluded: Vec::new() });
    }
    parse(&file_io::read_text(path)?, path, verifier)
}

/// The project of the project file at `path`, if it has this `text`.
pub(crate) fn parse(text: &str, path: &Path, verifier: &Path) -> Result<Project, String> {
    let place = |offset: usize| {
        let before = &text[..offset];
        let column = before.chars().rev().take_while(|&it| it != '\n').count() + 1;
        format!("{}:{}:{column}", shown(path), before.matches('\n').count() + 1)
    };
    let malformed = |error: toml::de::Error| {
        format!("{}: {}", place(error.span().map_or(0, |span| span.start)), error.message())
    };
    if let Versioned { version: Some(version) } = toml::from_str(text).map_err(malformed)? {
        let refusal = |why| format!("{}: {why}", place(version.span().start));
        FORMAT.accept(Some(*version.get_ref())).map_err(refusal)?;
    }
    let File { defaults, proofs, exclude, .. } = toml::from_str(text).map_err(malformed)?;
    let pattern = |text: &Spanned<String>| {
        let pattern =
            glob::Pattern::new(text.get_ref().trim_start_matches("./").trim_end_matches('/'));
        pattern.map_err(|error| format!("{}: {}", place(text.span().start), error.msg))
    };
    let excluded = exclude.iter().map(pattern).try_collect()?;
    if proofs.is_empty() {
        return Err(format!("{}: there is no proof; add a table [proofs.NAME]", place(0)));
    }
    let (mut listed, mut discovered) = (Vec::<Proof>::new(), Vec::<Proof>::new());
    for (name, own) in &proofs {
        let (place_of_name, name) = (place(name.span().start), name.get_ref().clone());
        if name.is_empty() || !name.chars().all(is_in_names) {
            return Err(format!(
                "{place_of_name}: use only letters, digits, '_', '-' and '.' in a name"
            ));
        }
        let mut paths = defaults.paths().chain(own.paths());
        let sources = defaults.sources.iter().chain(&own.sources);
        let missing = sources.clone().find(|it| expand(directory(path), it).is_empty());
        let missing = missing
            .or_else(|| paths.find(|it| !directory(path).join(to_path(it.get_ref())).exists()));
        // A source of an old version may be gone.
        let files = |source: &Spanned<String>| match expand(directory(path), source) {
            files if files.is_empty() => vec![source.get_ref().clone()],
            files => files,
        };
        let sources = Vec::from_iter(sources.flat_map(files));
        let discovery = own.discover.as_ref().or(defaults.discover.as_ref());
        let has_contracts = discovery.is_some_and(|it| *it.get_ref() == Discovery::Contracts);
        let mut proof = Proof {
            name,
            place: place_of_name,
            arguments: [sources.clone(), options(&defaults, own, has_contracts)].concat(),
            directory: directory(path).into(),
            problem: missing.map(|it| {
                let at = place(it.span().start);
                format!("{at}: '{}' does not exist; paths are relative to this file", it.get_ref())
            }),
            ..Proof::default()
        };
        if let Some(discovery) = discovery.filter(|_| proof.problem.is_none()) {
            let at = place(discovery.span().start);
            if proof.option("--function").is_some() {
                return Err(format!(
                    "{at}: discovery chooses the entries; leave out 'entry' and 'enforce'"
                ));
            }
            match discovery.get_ref().proofs(&proof, &sources, verifier) {
                Ok(found) => {
                    discovered.extend(found);
                    continue;
                }
                Err(message) => proof.problem = Some(format!("{at}: {message}")),
            }
        }
        listed.push(proof);
    }
    // A table of its own takes the place of a discovered proof.
    discovered.retain(|found| listed.iter().all(|proof| proof.name != found.name));
    listed.extend(discovered);
    listed.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(Project { proofs: listed, excluded })
}

/// The existing paths that a path or a pattern stands for, in alphabetical order.
fn expand(directory: &Path, pattern: &Spanned<String>) -> Vec<String> {
    let pattern = pattern.get_ref();
    if directory.join(to_path(pattern)).exists() {
        return vec![pattern.clone()];
    }
    let found = file_io::matching_paths(directory, pattern).unwrap_or_default();
    found.iter().sorted().dedup().map(from_os).collect()
}

impl Settings {
    /// The paths other than the sources.
    fn paths(&self) -> impl Iterator<Item = &Spanned<String>> {
        self.stubs
            .iter()
            .chain(&self.specifications)
            .chain(&self.include)
            .chain(&self.recorded)
            .chain(&self.corpus)
            .chain(&self.dictionaries)
            .chain(&self.compile_commands)
    }
}

/// Translates the `defaults` and a proof's `own` settings to arguments of `cpa-verify`, without the
/// source files. With `uses_contracts`, all contracts are used by default.
fn options(defaults: &Settings, own: &Settings, uses_contracts: bool) -> Vec<String> {
    let mut arguments = Vec::new();
    for settings in [defaults, own] {
        arguments.extend(settings.stubs.iter().map(|it| format!("--stub={}", it.get_ref())));
        let specifications = settings.specifications.iter();
        arguments.extend(specifications.map(|file| format!("--specifications={}", file.get_ref())));
        arguments.extend(settings.include.iter().map(|it| format!("-I{}", it.get_ref())));
        arguments.extend(settings.define.iter().map(|it| format!("-D{it}")));
        let replaced = settings.replace.iter();
        arguments.extend(replaced.map(|it| format!("--replace-call-with-contract={it}")));
        arguments.extend(settings.samples.iter().map(|command| format!("--sample={command}")));
        arguments.extend(settings.recorded.iter().map(|it| format!("--recorded={}", it.get_ref())));
        arguments.extend(settings.corpus.iter().map(|it| format!("--corpus={}", it.get_ref())));
        let dictionaries = settings.dictionaries.iter();
        arguments.extend(dictionaries.map(|file| format!("--dictionary={}", file.get_ref())));
        arguments.extend_from_slice(&settings.arguments);
    }
    let mut add = |option: &str, get: fn(&Settings) -> Option<String>| {
        arguments.extend(get(own).or(get(defaults)).map(|value| format!("--{option}={value}")));
    };
    add("compile-commands", |it| Some(it.compile_commands.as_ref()?.get_ref().clone()));
    add("build", |it| it.build.clone());
    add("function", |it| {
        it.entry.clone().or_else(|| Some(it.enforce.as_ref()?.split('/').next()?.into()))
    });
    add("enforce-contract", |it| it.enforce.clone());
    add("checks", |it| Some(it.checks.as_ref()?.join(",")));
    add("timelimit", |it| it.timelimit.clone());
    add("memlimit", |it| it.memlimit.clone());
    if let Some(is_test) = own.unit_test.or(defaults.unit_test) {
        arguments.push(if is_test { "--unit-test" } else { "--no-unit-test" }.into());
    }
    if own.replace_all.or(defaults.replace_all).unwrap_or(uses_contracts) {
        arguments.push("--replace-all-calls".into());
    }
    if own.loop_contracts.or(defaults.loop_contracts).unwrap_or(uses_contracts) {
        arguments.push("--apply-loop-contracts".into());
    }
    arguments
}
