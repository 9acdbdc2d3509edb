// SPDX-License-Identifier: Apache-2.0
//! Entry functions that need a harness: fuzz targets, and functions with pointers, preconditions or
//! state that outlives a call.

use std::borrow::Cow;
use std::path::Path;
use std::sync::Arc;

use c_build::REPLACES;
pub use c_harness::execution::MARKER;
use c_harness::{Bounds, Calls, FUZZ_TARGET, Harness, Trees};
use c_sema::Decisions;
use cfa::{Options, Source};
use cfa_c::link::{Kept, Linked};
use cfa_c::{Executable, Loaded};
use file_io::{Kind, Outputs, shown};
use plain_text::{c_comment, encode, from_os};

use crate::input::{Input, Parsed};
use crate::{Failure, library};

/// The file name that a line marker gives to a generated harness.
pub const HARNESS_FILE: &str = "<harness>";

/// How the entry function gets its arguments.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Caller {
    /// The program starts with the entry function, as with `main`.
    Startup,
    /// A generated harness builds the arguments from the signature of the entry function, or a
    /// generated driver calls the functions of a library.
    Harness,
    /// A generated harness calls the entry function as libFuzzer does.
    Fuzzer,
}

/// What the user says about the entry function.
#[derive(Clone, Copy, Default)]
pub struct EntryOptions {
    /// Whether the user has named it.
    pub is_named: bool,
    /// The greatest length of a built array or string.
    pub max_len: Option<u32>,
    /// How many structures of a chain are built one by one.
    pub max_depth: Option<u32>,
    /// Whether its harness is to be written.
    pub writes_harness: bool,
    /// Whether its failing inputs are to be written, for which it must be a fuzz target.
    pub writes_crash_file: bool,
}

/// The syntax trees after functions have been removed or replaced, with the function at which
/// verification starts.
pub struct Entry<'a> {
    input: &'a Input,
    parsed: Parsed<'a>,
    harness: Option<Harness>,
    /// What is assumed about the calls of the function, as text for the report.
    assumptions: Vec<String>,
}

impl<'a> Entry<'a> {
    /// Chooses the entry function, and generates a harness for it if it needs one.
    pub fn new(
        input: &'a Input,
        mut parsed: Parsed<'a>,
        wanted: EntryOptions,
    ) -> Result<Self, Failure> {
        let Parsed { sources, asts, options, .. } = &mut parsed;
        if !wanted.is_named
            && options.entry == "main"
            && c_harness::defines(asts, FUZZ_TARGET)
            && !c_harness::defines(asts, "main")
        {
            options.entry = FUZZ_TARGET.into();
        }
        let bounds = Bounds {
            max_length: wanted.max_len,
            max_depth: wanted.max_depth,
            keeps_objects: options.faults.iter().any(|fault| fault.is_leak()),
            is_called_once: is_called_once(input, options),
            // Without checks of memory, a pointer can be any pointer, also one to a global.
            passes_any_pointers: options.entry != FUZZ_TARGET
                && !options.faults.contains(&cfa::Fault::OutOfBoundsRead)
                && !wanted.writes_harness
                && wanted.max_len.is_none(),
        };
        let harness = match options.entry.as_str() {
            "main" => None,
            _ => c_harness::generate(Trees { sources, asts, options }, bounds)
                .map_err(|error| Failure::Input(error.to_string()))?,
        };
        let is_used = |harness: &Harness| harness.is_needed || wanted.writes_harness;
        let stated = harness.iter().filter(|it| is_used(it) || it.calls == Calls::OnceAsHarness);
        let assumptions = stated.flat_map(|harness| &harness.assumptions).cloned().collect();
        let harness = harness.filter(is_used);
        Self { input, parsed, harness, assumptions }.reject_unused_options(wanted)
    }

    fn reject_unused_options(self, wanted: EntryOptions) -> Result<Self, Failure> {
        let (name, caller) = (self.parsed.options.entry.clone(), self.caller());
        let unused = [
            ("--max-len", wanted.max_len.is_some() && caller == Caller::Startup),
            ("--max-depth", wanted.max_depth.is_some() && self.harness.is_none()),
            ("--write-harness", wanted.writes_harness && caller == Caller::Startup),
            ("--crash-file", wanted.writes_crash_file && caller != Caller::Fuzzer),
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

    /// The options, with the name of the entry function.
    pub fn options(&self) -> &Options {
        &self.parsed.options
    }

    /// How the entry function gets its arguments.
    pub fn caller(&self) -> Caller {
        match self.harness {
            None if self.input.driver.is_some() => Caller::Harness,
            None => Caller::Startup,
            Some(_) if self.parsed.options.entry == FUZZ_TARGET => Caller::Fuzzer,
            Some(_) => Caller::Harness,
        }
    }

    /// Whether the entry function is called again and again, because it may keep state.
    pub fn is_repeated(&self) -> bool {
        self.harness.as_ref().is_some_and(|harness| harness.calls == Calls::Repeatedly)
    }

    /// Appends the harness to its translation unit, links the program, lowers it for concrete execution if it
    /// `is_tested`, and lowers it for verification. Returns `None` as soon as `proceed` declines to go on from a stage.
    pub fn load(
        self,
        kept: Kept,
        is_tested: bool,
        mut proceed: impl FnMut(LoadingStage<'_>) -> bool,
    ) -> Result<Option<Modules>, Failure> {
        let Self {
            input,
            parsed: Parsed { sources: given, asts, mut options, decisions },
            harness,
            assumptions,
        } = self;
        let mut sources = Cow::Borrowed(given);
        if let Some(harness) = &harness {
            sources.to_mut()[harness.unit].text.extend([MARKER, &harness.text]);
            (options.entry, options.line_markers) = (harness.entry.clone(), true);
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
        if !proceed(LoadingStage::Linked(&linkable)) {
            return Ok(None);
        }
        let (loaded, executable) = if is_tested {
            let installed = input.libraries.addresses(&linkable.linked, &input.units[0].compiler);
            let lowered = cfa_c::lower_with_executable(
                linkable.linked,
                concrete_libc::provides,
                installed,
                |executable| {
                    let outline = &|| Loaded::outline(&executable.module, sources, options);
                    proceed(LoadingStage::Executable { executable, outline })
                },
            );
            let Some((loaded, executable)) = lowered? else { return Ok(None) };
            (loaded, Some(executable))
        } else {
            (cfa_c::lower(linkable.linked)?, None)
        };
        Ok(Some((input.with_assumptions(loaded).assuming(linkable.assumptions), executable)))
    }

    /// Writes the generated proof harness to `path`, as a C file that includes the entry function's
    /// source file. Returns a message that tells the user how to verify that file.
    pub fn write(&self, outputs: &Outputs, path: &Path) -> Result<String, Failure> {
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

/// The module for proofs, and the executable if the program is tested.
type Modules = (Loaded, Option<Arc<Executable>>);

/// How far [`Entry::load`] has come.
pub enum LoadingStage<'a> {
    /// The program is linked.
    Linked(&'a Linkable<'a>),
    /// It is lowered for execution.
    Executable {
        /// The result of that.
        executable: &'a Arc<Executable>,
        /// Makes the [outline](Loaded::outline) of the program.
        outline: &'a dyn Fn() -> Loaded,
    },
}

/// Whether the entry function runs once whatever it does: it starts a firmware or a proof written for
/// another tool, or the state before the call is arbitrary already.
fn is_called_once(input: &Input, options: &Options) -> bool {
    let firmware = &options.firmware;
    let starts_firmware =
        firmware.reset.as_ref() == Some(&options.entry) || firmware.kernel.is_some();
    let covers_all_states = options.nondet_static && options.initialised_statics.is_empty()
        || !input.contracts.enforced.is_empty();
    starts_firmware || covers_all_states || options.links_as_goto_cc || input.spec.is_some()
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
///
/// # Errors
/// If C cannot spell it.
pub fn header_name(path: &Path) -> Result<String, String> {
    let name = from_os(path);
    if name.contains(['"', '\n', '\r']) || name.ends_with('\\') {
        return Err(format!("C cannot include {}; rename it", shown(path)));
    }
    Ok(name)
}

/// A program with its harness, before it is lowered.
pub struct Linkable<'a> {
    /// The task.
    pub input: &'a Input,
    /// Its sources, with the harness.
    pub sources: &'a [Source],
    /// Its options, with the harness as the entry.
    pub options: &'a Options,
    /// The assumptions of the generated harness, as text for the report.
    pub assumptions: Vec<String>,
    /// What the substitutions have changed.
    pub decisions: &'a Decisions,
    /// The linked trees.
    pub linked: Linked<'a>,
}
