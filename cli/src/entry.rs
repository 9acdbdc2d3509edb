// SPDX-License-Identifier: Apache-2.0
//! Entry functions that need a harness: fuzz targets, and functions with pointers or preconditions.

use std::borrow::Cow;
use std::path::Path;

use c_build::REPLACES;
pub(crate) use c_harness::library::execution::MARKER;
use c_harness::{Bounds, FUZZ_TARGET, Harness, Trees};
use c_sema::substitution::Decisions;
use cfa::{Options, Program, Source};
use cfa_c::link::{Kept, Linked};
use cfa_c::{Executable, Loaded};
use cpa_core::Counterexample;
use file_io::{Kind, Outputs, shown};
use plain_text::{c_comment, encode, from_os};
use report::inputs::{Input as RunInput, Origin, inputs};
use test_case::TestCase;

use crate::args::Args;
use crate::input::{Input, Parsed};
use crate::{Failure, library};

/// The file name that a line marker gives to a generated harness.
pub(crate) const HARNESS_FILE: &str = "<harness>";

/// How the entry function gets its arguments.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Caller {
    /// The program starts with the entry function, as with `main`.
    Startup,
    /// A generated harness builds the arguments from the signature of the entry function, or a
    /// generated driver calls the functions of a library.
    Harness,
    /// A generated harness calls the entry function as libFuzzer does.
    Fuzzer,
}

/// The syntax trees after functions have been removed or replaced, with the function at which
/// verification starts.
pub(crate) struct Entry<'a> {
    input: &'a Input,
    parsed: Parsed<'a>,
    harness: Option<Harness>,
}

impl<'a> Entry<'a> {
    /// Chooses the entry function, and generates a harness for it if it needs one.
    pub(crate) fn new(
        input: &'a Input,
        mut parsed: Parsed<'a>,
        args: &Args,
    ) -> Result<Self, Failure> {
        let Parsed { sources, asts, options, .. } = &mut parsed;
        if args.input.entry_function.is_none()
            && options.entry == "main"
            && c_harness::defines(asts, FUZZ_TARGET)
            && !c_harness::defines(asts, "main")
        {
            options.entry = FUZZ_TARGET.into();
        }
        let bounds = Bounds {
            max_length: args.max_len,
            max_depth: args.max_depth,
            keeps_objects: options.faults.iter().any(|fault| fault.is_leak()),
        };
        let harness = match options.entry.as_str() {
            "main" => None,
            // Without checks of memory, a pointer can be any pointer, also one to a global.
            name if name != FUZZ_TARGET
                && !options.faults.contains(&cfa::Fault::OutOfBoundsRead)
                && args.write_harness.is_none()
                && args.max_len.is_none() =>
            {
                None
            }
            _ => c_harness::generate(Trees { sources, asts, options }, bounds)
                .map_err(|error| Failure::Input(error.to_string()))?,
        };
        let harness = harness.filter(|harness| harness.is_needed || args.write_harness.is_some());
        Self { input, parsed, harness }.reject_unused_options(args)
    }

    fn reject_unused_options(self, args: &Args) -> Result<Self, Failure> {
        let (name, caller) = (self.parsed.options.entry.clone(), self.caller());
        let unused = [
            ("--max-len", args.max_len.is_some() && caller == Caller::Startup),
            ("--max-depth", args.max_depth.is_some() && self.harness.is_none()),
            ("--write-harness", args.write_harness.is_some() && caller == Caller::Startup),
            ("--crash-file", args.crash_file.is_some() && caller != Caller::Fuzzer),
        ];
        let Some((option, _)) = unused.iter().find(|(_, is_unused)| *is_unused) else {
            return Ok(self);
        };
        // A missing function or a syntax error is the better explanation.
        self.load(Kept::Reachable, false, |_| true)?;
        Err(Failure::Usage(match *option {
            "--crash-file" => format!("{option} needs the entry '{FUZZ_TARGET}', not '{name}'"),
            _ => format!(
                "{option} needs a generated harness, but '{name}' gets none; name a function that \
                 takes pointers with --function"
            ),
        }))
    }

    pub(crate) fn options(&self) -> &Options {
        &self.parsed.options
    }

    pub(crate) fn caller(&self) -> Caller {
        match self.harness {
            None if self.input.driver.is_some() => Caller::Harness,
            None => Caller::Startup,
            Some(_) if self.parsed.options.entry == FUZZ_TARGET => Caller::Fuzzer,
            Some(_) => Caller::Harness,
        }
    }

    /// Appends the harness to its translation unit, and links the program. If `proceed` returns
    /// true, lowers the program for verification and, if `is_tested`, also for concrete execution.
    /// Otherwise returns `None`.
    pub(crate) fn load(
        self,
        kept: Kept,
        is_tested: bool,
        proceed: impl FnOnce(&Linkable<'_>) -> bool,
    ) -> Result<Option<(Loaded, Option<Executable>)>, Failure> {
        let Self {
            input,
            parsed: Parsed { sources: given, asts, mut options, decisions },
            harness,
        } = self;
        let (mut sources, mut assumptions) = (Cow::Borrowed(given), Vec::new());
        if let Some(harness) = &harness {
            sources.to_mut()[harness.unit].text.extend([MARKER, &harness.text]);
            (options.entry, options.line_markers) = (harness.entry.clone(), true);
            assumptions.clone_from(&harness.assumptions);
        }
        // The trees may now borrow from the harness too.
        let mut asts = asts;
        if let Some(Harness { unit, .. }) = &harness {
            let (source, start) = (&sources[*unit], given[*unit].text.len());
            let ast = std::mem::take(&mut asts[*unit]);
            asts[*unit] = c_syntax::parse_appended(ast, &source.text, start)
                .map_err(|error| error.locate(source, true))?;
        }
        let (sources, options) = (&*sources, &options);
        let linked = cfa_c::link::link(sources, options, asts, kept)?;
        let linkable = Linkable { input, sources, options, assumptions, decisions, linked };
        if !proceed(&linkable) {
            return Ok(None);
        }
        let (loaded, executable) = if is_tested {
            let installed = input.libraries.addresses(&linkable.linked, &input.units[0].compiler);
            let (loaded, executable) =
                cfa_c::lower_with_executable(linkable.linked, concrete_libc::provides, installed)?;
            (loaded, Some(executable))
        } else {
            (cfa_c::lower(linkable.linked)?, None)
        };
        Ok(Some((input.with_assumptions(loaded).assuming(linkable.assumptions), executable)))
    }

    /// Writes the generated proof harness to `path`, as a C file that includes the entry function's
    /// source file. Returns a message that tells the user how to verify that file.
    pub(crate) fn write(&self, outputs: &Outputs, path: &Path) -> Result<String, Failure> {
        if let Some(driver) = &self.input.driver {
            return library::write(driver, self.input, outputs, path);
        }
        let harness = self.harness.as_ref().expect("`new` rejects --write-harness without one");
        let included = include_path(&self.input.units[harness.unit].path, path)?;

        let Harness { text, entry, assumptions, .. } = harness;
        let name = &self.parsed.options.entry;
        let assumptions: String =
            assumptions.iter().map(|text| format!("\n   - {}", c_comment(text))).collect();
        let file = format!(
            "/* A harness for {name}, written by cpa-verify. Verify it together with the\n   \
             files of the program and --function {entry}. As written, it assumes:\
             {assumptions} */\n\n\
             #include \"{included}\" {REPLACES}\n#undef {name}\n\n{text}"
        );
        outputs.write(path, Kind::C, &encode(&file))?;
        let path = shown(path);
        Ok(format!("Wrote {path}. To verify it, add it to the files and pass --function {entry}."))
    }
}

/// The path by which the file `harness` includes `file`.
pub(crate) fn include_path(file: &Path, harness: &Path) -> Result<String, String> {
    let folder_of = |path: &Path| {
        let folder = Path::new(".").join(path).with_file_name("");
        folder.canonicalize().map_err(|error| format!("cannot find {}: {error}", folder.display()))
    };
    // A link to a source file finds the headers beside the link.
    let file = folder_of(file)?.join(file.file_name().unwrap_or_default());
    header_name(&pathdiff::diff_paths(&file, folder_of(harness)?).unwrap_or(file))
}

/// A `path` between the quotation marks of `#include`, where C has no escapes.
pub(crate) fn header_name(path: &Path) -> Result<String, String> {
    let name = from_os(path);
    if name.contains(['"', '\n', '\r']) || name.ends_with('\\') {
        return Err(format!("C cannot include {}; rename it", shown(path)));
    }
    Ok(name)
}

/// A program with its harness, before it is lowered.
pub(crate) struct Linkable<'a> {
    pub(crate) input: &'a Input,
    pub(crate) sources: &'a [Source],
    pub(crate) options: &'a Options,
    /// The assumptions of the generated harness, as text for the report.
    pub(crate) assumptions: Vec<String>,
    pub(crate) decisions: &'a Decisions,
    pub(crate) linked: Linked<'a>,
}

/// The bytes that a counterexample gives to a fuzz target.
pub(crate) struct FuzzInput {
    pub(crate) bytes: Vec<u8>,
    /// Why the fuzz target might not fail on these bytes, if there is a reason.
    pub(crate) caveat: Option<String>,
}

impl FuzzInput {
    /// Extracts the bytes that the counterexample `run` passes to the fuzz target. Requires a
    /// program whose caller is [`Caller::Fuzzer`].
    pub(crate) fn of(program: &Program, run: &Counterexample) -> Self {
        let is_own =
            |input: &RunInput| program.node(program.edge(input.edge).src).func == program.main;
        let (own, others): (Vec<_>, Vec<_>) = inputs(program, run).into_iter().partition(is_own);
        let is_byte =
            |input: &&RunInput| input.called(program).is_some_and(|it| it.ends_with("char"));
        let bytes = Vec::from_iter(own.iter().filter(is_byte).map(|input| input.value as u8));
        let dependence = others.iter().find_map(|input| match &input.origin {
            Origin::Library(choice) => (input.value != 0).then(|| choice.describe(input.value)),
            Origin::Function(name) | Origin::Output(name) => {
                Some(format!("'{name}' gives particular values"))
            }
            Origin::External(external) => {
                (input.value != 0).then(|| format!("{} matters", external.description()))
            }
            Origin::Uninitialised => None,
        });
        Self::new(bytes, dependence)
    }

    /// The input of a test case.
    pub(crate) fn of_test_case(case: &TestCase) -> Self {
        let dependence =
            case.failure.as_ref().map(|call| format!("a call of '{}' fails", call.function));
        Self::new(case.input.to_vec(), dependence)
    }

    /// An input with the given `bytes`. `dependence` is a clause that names an event which the
    /// failure also needs and which the bytes cannot cause.
    fn new(bytes: Vec<u8>, dependence: Option<String>) -> Self {
        let empty =
            || "AddressSanitizer misses accesses to the first byte of an empty input".into();
        let caveat = dependence
            .map(|event| format!("in the counterexample {event}, which the file cannot cause"))
            .or_else(|| bytes.is_empty().then(empty));
        Self { bytes, caveat }
    }
}
