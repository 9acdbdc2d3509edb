// SPDX-License-Identifier: Apache-2.0
//! A program without an entry function is a library, and gets a generated driver as its `main`.
//!
//! The headers and the answers are appended to one source file before that is preprocessed, and the driver
//! afterwards. The file that `--write-harness` writes has the same code.

mod trials;

use std::path::{Path, PathBuf};
use std::thread;

use c_build::{REPLACES, Unit};
use c_harness::execution::MARKER;
use c_harness::library::{ANSWERS_SUFFIX, Documentation, Driver, Host, LeftOut, Public, Refusal};
use c_harness::{FUZZ_TARGET, Trees};
use cfa::{Options, Source};
use file_io::{Format, Kind, Outputs, shown};
use itertools::Itertools;
use plain_text::{c_comment, encode, to_path};
use verifier::resources::stack_size;

use crate::Failure;
use crate::entry::{HARNESS_FILE, header_name, include_path};
use crate::input::Input;
use crate::options::{InputOptions, Preprocess};

/// The end of a written driver. A weak definition in `<cpa.h>` would lose against that of the sanitizer.
const FUZZER_OPTIONS: &str = r#"
#ifdef CPA_FUZZ
/* A discarded execution frees nothing, and an allocation may be too large. */
const char *__asan_default_options(void) {
  return "detect_leaks=0:allocator_may_return_null=1:max_allocation_size_mb=256";
}
#endif
"#;

const ANSWERS: Format = Format { name: "file of answers", version: 1 };
/// The macro by which a file of answers states its version.
const VERSION_MACRO: &str = "CPA_ANSWERS_VERSION";

/// The functions at which a program may start.
const ENTRY_FUNCTIONS: [&str; 2] = ["main", FUZZ_TARGET];

/// The files on the command line, if the options permit a driver.
pub struct Library<'a> {
    given: &'a InputOptions,
    /// The value of `--max-len`.
    max_length: Option<u32>,
    /// The public headers.
    pub(crate) headers: Vec<PathBuf>,
    /// The files to compile. Headers are among them only if there is nothing else.
    pub(crate) files: Vec<PathBuf>,
    /// The files of answers: those that are named, or else those beside the headers or the files.
    pub(crate) answers: Vec<PathBuf>,
}

impl<'a> Library<'a> {
    /// `None` if the options say where verification starts.
    pub fn new(
        paths: &[PathBuf],
        given: &'a InputOptions,
        max_length: Option<u32>,
    ) -> Option<Self> {
        if given.entry_function.is_some()
            || given.spec.is_some()
            || given.list_contracts
            || !given.enforce_contract.is_empty()
            || matches!(given.preprocess, Preprocess::Never)
        {
            return None;
        }
        let (mut headers, mut files): (Vec<_>, Vec<_>) =
            paths.iter().cloned().partition(|path| has_extension(path, "h"));
        let mut answers = Vec::from_iter(headers.extract_if(.., |path| is_answers(path)));
        if files.is_empty() && given.compile_commands.is_none() {
            files.clone_from(&headers);
        }
        if answers.is_empty() {
            let beside = headers.iter().chain(&files).map(|path| answers_beside(path));
            answers.extend(beside.filter(|path| path.is_file()).unique());
        }
        Some(Self { given, max_length, headers, files, answers })
    }

    /// The file to which the user is asked to add answers.
    pub(crate) fn answers_file(&self) -> PathBuf {
        let first = self.headers.iter().chain(&self.files).find(|path| path.is_file());
        let default = || answers_beside(first.map_or(Path::new("library"), PathBuf::as_path));
        self.answers.first().cloned().unwrap_or_else(default)
    }

    /// Generates a driver and appends it to one of the `sources`, unless they have an entry
    /// function or no public one. The other `programs` of the build serve as examples.
    pub(crate) fn add_driver(
        &self,
        units: &[Unit],
        sources: &mut [Source],
        programs: &[Vec<Source>],
        options: &Options,
    ) -> Result<Option<Driver>, String> {
        let headers: Vec<_> = self.headers.iter().map(|it| locate(it)).try_collect()?;
        if sources.iter().any(seems_to_define_entry)
            || units.iter().any(|it| has_extension(&it.path, "i"))
        {
            return Ok(None);
        }
        self.answers.iter().try_for_each(|file| require_known_version(file))?;
        let owner = subprocess::Owner::current();
        let generate = || owner.act(|| self.generate(&headers, units, sources, programs, options));
        // The semantic analysis of deeply nested code needs more stack than the main thread has.
        let generated = thread::scope(|scope| {
            let builder = thread::Builder::new().stack_size(stack_size(1));
            let worker = builder.spawn_scoped(scope, generate);
            let worker = worker.map_err(|error| verifier::Error::Thread(error).to_string())?;
            worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        });
        let Some((driver, text)) = generated? else { return Ok(None) };
        sources[driver.host.unit].text = [&text, MARKER, &driver.appendix.text].concat();
        for clause in &driver.used_clauses {
            blank(
                &mut sources[clause.file as usize].text,
                clause.start as usize..clause.end as usize,
            );
        }
        Ok(Some(driver))
    }

    /// The text of the `host` with all that the driver needs.
    fn extend_host(&self, host: &Host, units: &[Unit]) -> Result<String, String> {
        let mut includes = format!("\n#line 1 \"{HARNESS_FILE}\"\n#include <cpa.h>\n");
        for header in host.missing_headers.iter().map(to_path).chain(self.answers.iter().cloned()) {
            includes += &format!("#include \"{}\"\n", header_name(&locate(&header)?)?);
        }
        units[host.unit].preprocess_with(&includes).map_err(|error| {
            format!("there is no function 'main', and no driver can be compiled: {error}; name the entry with --function")
        })
    }

    /// The driver, and the text of the unit to which it belongs.
    /// `headers` has the canonical paths of the public headers.
    fn generate(
        &self,
        headers: &[PathBuf],
        units: &[Unit],
        sources: &[Source],
        programs: &[Vec<Source>],
        options: &Options,
    ) -> Result<Option<(Driver, String)>, String> {
        // An error in the program is reported later, when the program is loaded.
        let Ok(asts) = cfa_c::link::parse(sources, options, &[]) else { return Ok(None) };
        if asts.iter().any(|ast| ENTRY_FUNCTIONS.iter().any(|name| ast.declares_function(name))) {
            return Ok(None);
        }
        let is_header =
            |file: &str| Path::new(file).canonicalize().is_ok_and(|it| headers.contains(&it));
        let exporting = Vec::from_iter(units.iter().zip(sources).positions(|(unit, source)| {
            self.is_public(&unit.path) || self.includes_named_file(source)
        }));
        let public = if headers.is_empty() {
            Public::ExportedBy(&exporting)
        } else {
            Public::DeclaredIn(&is_header)
        };
        let Some(host) = Host::find(Trees { sources, asts: &asts, options }, public) else {
            if headers.is_empty() {
                return Ok(None);
            }
            return Err(format!(
                "no function is declared in {}, or no source file includes it; name the headers \
                 with the prototypes, and the files that define them",
                self.headers.iter().map(|path| path.display()).join(" or ")
            ));
        };
        let (mut sources, unit) = (sources.to_vec(), host.unit);
        sources[unit].text = self.extend_host(&host, units)?;
        let options = &Options { line_markers: true, ..options.clone() };
        // The trees may now borrow from the new text too.
        let mut asts = asts;
        let extended = cfa_c::link::parse(&sources[unit..=unit], options, &[]);
        asts.splice(unit..=unit, extended.map_err(|error| format!("Parsing failed: {error}"))?);
        let trees = Trees { sources: &sources, asts: &asts, options };
        match Driver::generate(
            trees,
            public,
            host,
            self.documentation(&sources, headers),
            self.max_length,
            &trials::Lowering { trees, programs, compiler: &units[0].compiler },
        ) {
            Ok(driver) => Ok(Some((driver, sources[unit].text.clone()))),
            Err(Refusal::InvalidAnswer(message)) => Err(message),
            Err(Refusal::NothingToCall(left_out)) => Err(format!(
                "there is no function 'main', and a generated driver could call nothing; pass all \
                 source files, write a harness, or name the entry with --function\n  {}",
                reasons(&left_out).join("\n  ")
            )),
        }
    }

    /// What the comments in the user's headers say, and those in the files if there are no public `headers`.
    fn documentation(&self, sources: &[Source], headers: &[PathBuf]) -> Documentation {
        let used = sources.iter().flat_map(|it| crate::users_files(&it.text)).unique().map(to_path);
        let files = used.filter(|it| self.headers.is_empty() || has_extension(it, "h"));
        // A line marker may name what is no file.
        let read = |file: PathBuf| {
            let is_public = file.canonicalize().is_ok_and(|it| headers.contains(&it));
            Some((c_build::read(&file).ok()?, is_public))
        };
        Documentation::read(files.filter(|it| it.is_file()).filter_map(read))
    }

    /// Whether the user has asked for a file, which is not just needed by another.
    fn is_public(&self, file: &Path) -> bool {
        let file = file.canonicalize().unwrap_or_default();
        let has_it = |path: &PathBuf| path.canonicalize().is_ok_and(|path| file.starts_with(path));
        (self.files.is_empty() || self.files.iter().any(has_it))
            && !self.given.stub.iter().any(has_it)
    }

    /// Whether a unit has been taken from a unity build for a C file that the user has named.
    fn includes_named_file(&self, source: &Source) -> bool {
        let named = self.files.iter().filter(|it| has_extension(it, "c"));
        let named = Vec::from_iter(named.filter_map(|it| it.canonicalize().ok()));
        let included = crate::users_files(&source.text).unique().map(to_path);
        self.given.compile_commands.is_some()
            && included.filter_map(|it| it.canonicalize().ok()).any(|it| named.contains(&it))
    }

    /// The notes on the headers that have no effect if there is no driver.
    pub(crate) fn unused_headers(&self) -> impl Iterator<Item = String> {
        let unused =
            self.headers.iter().filter(|header| !self.files.contains(header)).chain(&self.answers);
        unused.map(|it| {
            format!("{} gets no driver, since the program has an entry function", it.display())
        })
    }
}

fn locate(path: &Path) -> Result<PathBuf, String> {
    path.canonicalize().map_err(|error| format!("cannot read {}: {error}", path.display()))
}

fn is_answers(path: &Path) -> bool {
    path.to_string_lossy().ends_with(ANSWERS_SUFFIX)
}

/// `ring.cpa.h` for `ring.h` or `ring.c`.
fn answers_beside(path: &Path) -> PathBuf {
    path.with_extension(ANSWERS_SUFFIX.trim_start_matches('.'))
}

/// Replaces a `range` of a preprocessed text by spaces. Its lines and line markers stay.
fn blank(text: &mut String, range: std::ops::Range<usize>) {
    let lines = text[range.clone()].split('\n');
    let blanks = lines
        .map(|it| if it.starts_with('#') { it.into() } else { " ".repeat(it.len()) })
        .join("\n");
    text.replace_range(range, &blanks);
}

fn has_extension(path: &Path, extension: &str) -> bool {
    path.extension().is_some_and(|own| own == extension)
}

/// A lexical test that spares an ordinary program from being parsed twice.
fn seems_to_define_entry(source: &Source) -> bool {
    let text = &source.text;
    let is_applied =
        |(at, name): (usize, &str)| text[at + name.len()..].trim_start().starts_with('(');
    ENTRY_FUNCTIONS.iter().any(|name| {
        text.match_indices(name).any(is_applied) && c_build::defined_names(text).contains(name)
    })
}

/// The warnings about the public functions that the driver does not call.
pub(crate) fn warnings(driver: &Driver) -> Vec<String> {
    reasons(&driver.left_out).into_iter().chain(shortage(driver)).collect()
}

/// One line for each reason why functions are left out.
fn reasons(left_out: &[LeftOut]) -> Vec<String> {
    let line = |reason: &String| {
        let mut functions =
            left_out.iter().filter(|it| it.reason == *reason).map(|it| &it.function);
        format!("left out {}: {reason}", functions.join(", "))
    };
    left_out.iter().map(|it| &it.reason).unique().map(line).collect()
}

/// Writes the driver to `path`. Returns a message that tells the user how to verify that file.
/// If `path` is named like a file of answers, adds the guesses of the driver to that file instead.
pub(crate) fn write(
    driver: &Driver,
    input: &Input,
    outputs: &Outputs,
    path: &Path,
) -> Result<String, Failure> {
    let units = &input.units;
    if is_answers(path) {
        return write_answers(driver, path);
    }
    let mut text =
        "/* A driver, written by cpa-verify. Verify it together with the files of the library.\n"
            .to_owned();
    for line in driver.assumptions.iter().chain(&warnings(driver)) {
        text += &comment(line);
    }
    text += "   With -DCPA_FUZZ -fsanitize=fuzzer, it compiles as a fuzz target, in place of the file that it includes. */\n\n";
    let host = include_path(&units[driver.host.unit].path, path)?;
    text += &format!("#include \"{host}\" {REPLACES}\n#include <cpa.h>\n");
    let answers = input.answers.iter().filter(|it| it.is_file()).cloned();
    for header in driver.host.missing_headers.iter().map(to_path).chain(answers) {
        text += &format!("#include \"{}\"\n", include_path(&header, path)?);
    }
    outputs.write(path, Kind::C, &encode(&(text + &driver.text() + FUZZER_OPTIONS)))?;
    Ok(format!("Wrote {}. To verify it, add it to the source files.", shown(path)))
}

fn write_answers(driver: &Driver, path: &Path) -> Result<String, Failure> {
    let mut bytes = if path.exists() {
        require_known_version(path)?;
        file_io::read_bytes(path, file_io::MAX_TEXT_BYTES)?
    } else {
        let comment =
            "/* How this library may be called. cpa-verify reads this file after the header. */";
        format!("{comment}\n#define {VERSION_MACRO} {}\n", ANSWERS.version).into()
    };
    bytes.extend((!bytes.is_empty() && !bytes.ends_with(b"\n")).then_some(b'\n'));
    bytes.extend(driver.proposed_answers.iter().flat_map(|answer| encode(&format!("{answer}\n"))));
    // The file is an input, and all of its text stays.
    Outputs::default().write(path, Kind::Document(|_| true), &bytes)?;
    Ok(format!(
        "Wrote {}. Compare it with the library's documentation, and correct it.",
        shown(path)
    ))
}

/// Fails if a file of answers has a later version of the format.
fn require_known_version(path: &Path) -> Result<(), String> {
    for (number, line) in (1..).zip(c_build::read(path)?.lines()) {
        if let ["#define", VERSION_MACRO, version, ..] = Vec::from_iter(line.split_whitespace())[..]
        {
            let refusal = |why| format!("{}:{number}:1: {why}", shown(path));
            ANSWERS.accept(Some(version.parse().unwrap_or(0))).map_err(refusal)?;
        }
    }
    Ok(())
}

/// An item of a list in a C comment, broken into lines.
fn comment(text: &str) -> String {
    const WIDTH: usize = 100;
    let (mut result, mut line) = (String::new(), "   -".to_owned());
    for word in c_comment(text).split(' ') {
        if line.len() + word.len() >= WIDTH {
            result += &(line + "\n");
            line = "    ".into();
        }
        line += &format!(" {word}");
    }
    result + &line + "\n"
}

/// The warning that a verdict is not about the whole library, which even a quiet result has.
pub(crate) fn shortage(driver: &Driver) -> Option<String> {
    let (called, all) = (driver.called.len(), driver.called.len() + driver.left_out.len());
    (called < all).then(|| format!("the driver calls only {called} of {all} public functions"))
}
