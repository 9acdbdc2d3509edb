// SPDX-License-Identifier: Apache-2.0
//! The command line of `cpa-verify`.

use std::any::TypeId;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use c_contracts::Use;
use c_sema::substitution::Selector;
use cfa::Category;
use clap::builder::{OsStringValueParser, PathBufValueParser, TypedValueParser};
use clap::{Arg, Parser, ValueEnum};
use cli_docs::SelfDescription;
use plain_text::{from_os, to_os};

use crate::input::firmware::FirmwareArgs;
use crate::input::flags::PreprocessorArgs;
use crate::testing::TestArgs;

/// The format of a dump.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum DumpFormat {
    /// One edge per line.
    Text,
    /// Graphviz.
    Dot,
    /// Tables of functions, variables, nodes and edges.
    Json,
}

/// What can be dumped.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Dump {
    /// The control-flow automaton in which pointers are objects and offsets, and checks are operations.
    Module,
    /// The control-flow automaton in which pointers are integers, and checks are branches.
    Cfa,
    /// The blocks of block-abstraction memoization.
    Blocks,
    /// The abstract reachability graph.
    Arg,
    /// The predicates of the predicate analysis and where they are tracked.
    Predicates,
    /// The invariants of a proof at loops, and those between the fields of objects.
    Invariants,
    /// The SMT queries, as SMT-LIB 2 files in the directory of --output-path.
    Queries,
}

/// When files are preprocessed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Preprocess {
    /// If they have directives, or if options such as -D are given.
    Auto,
    /// Always.
    Always,
    /// Never.
    Never,
}

/// The semantics of calls to undefined functions.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Undefined {
    /// Nondeterministic result and contents of whatever is reachable from the arguments.
    Havoc,
    /// The call is not supported.
    Error,
    /// Nondeterministic result and no side effects.
    Skip,
}

/// The format of witnesses.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum WitnessFormat {
    /// YAML, version 2.0.
    #[value(name = "2.0")]
    V2_0,
    /// YAML, version 2.1.
    #[value(name = "2.1")]
    V2_1,
    /// YAML, version 2.2.
    #[value(name = "2.2")]
    V2_2,
    /// GraphML, version 1.0.
    #[value(name = "graphml")]
    GraphMl,
}

/// Proves or refutes the assertions of a C program and the absence of undefined behaviour.
///
/// Prints `Verification result: TRUE`, `FALSE` or `UNKNOWN` as its last line. Exit codes: 10 for
/// FALSE unless there is a --spec, 0 for the other verdicts, 1 for wrong arguments, configuration or input,
/// 3 for an internal error, 130 or 143 after an interrupt or termination. With --exit-code-verdict: 0 TRUE,
/// 10 FALSE, 20 UNKNOWN, 1 wrong arguments or configuration, 2 input that cannot be read. With --baseline
/// or --since: 10 for a new violation, 20 for a lost proof, 30 if the comparison is incomplete, and otherwise 0.
///
/// Without a program, it runs the project of the file cpa.toml in the working directory or above.
#[derive(Clone, Parser, Debug)]
#[command(name = "cpa-verify", version, max_term_width = 100)]
pub(crate) struct Args {
    /// The C files of the program to verify, or a task definition (.yml). Without `main`, they are a
    /// library, and a header among them says which functions are public.
    #[arg(value_name = "PROGRAM.c")]
    #[arg(required_unless_present_any = [
        "compile_commands", "print_options", "print_presets", "print_header", "completions", "man", "lsp", "init"
    ])]
    pub(crate) programs: Vec<PathBuf>,

    /// Run the proofs of a project file, or of a directory of the CBMC starter kit. `--project FILE --help` lists the options for that.
    #[arg(long, value_name = "FILE.toml")]
    pub(crate) project: Option<PathBuf>,
    /// Run as a language server on the standard streams. The other arguments are those of each run, to
    /// which the saved file is added unless they name a C file.
    #[arg(long)]
    pub(crate) lsp: bool,
    /// Print progress and results as events for the language server, one JSON object on each line.
    #[arg(long, hide = true)]
    pub(crate) events: bool,
    /// Send the abstract states at all lines of the files with this name, and verify nothing.
    #[arg(long, hide = true, value_name = "FILE", requires = "events")]
    pub(crate) states_of: Vec<PathBuf>,
    /// Check the change since a git revision. Fails only on evidence: an input that fails now and passed before, or a
    /// lost proof. If the revision has no open check, any open check fails.
    #[arg(long, value_name = "REVISION", help_heading = "Review of a change")]
    #[arg(conflicts_with_all = ["baseline", "write_baseline", "dump", "state_at", "validate_witness"])]
    pub(crate) since: Option<String>,
    /// Set a project up for --since: build it, record its tests, and write cpa.toml and a workflow for GitHub.
    #[arg(long, help_heading = "Review of a change")]
    pub(crate) init: bool,
    /// Like --since, for the version whose result is in this file.
    #[arg(long, value_name = "FILE", help_heading = "Review of a change")]
    pub(crate) baseline: Option<PathBuf>,
    /// Write the result to a file, and so accept its open and violated checks.
    #[arg(long, value_name = "FILE", conflicts_with = "baseline")]
    #[arg(help_heading = "Review of a change")]
    pub(crate) write_baseline: Option<PathBuf>,
    /// With --since or --baseline, also fail on each open check and each assumption that is new or worse.
    #[arg(long, help_heading = "Review of a change")]
    pub(crate) strict: bool,
    /// With --since, keep nothing. By default, the cache is the directory cpa-verify within that of git.
    #[arg(long, requires = "since", conflicts_with = "cache", help_heading = "Review of a change")]
    pub(crate) no_cache: bool,
    /// The size beyond which the entries of the cache that were used longest ago are removed.
    #[arg(long, value_name = "SIZE", default_value = project::DEFAULT_CACHE_LIMIT)]
    #[arg(help_heading = "Review of a change")]
    pub(crate) cache_limit: bytesize::ByteSize,
    /// Keep the result in the cache under this digest, unless it is there; --since verifies a revision this way.
    #[arg(long, hide = true, requires = "cache")]
    pub(crate) old_version: Option<String>,
    /// With --since, the command line of the old version if it differs; a changed project file gives rise to this.
    #[arg(long = "old-argument", hide = true, allow_hyphen_values = true)]
    pub(crate) old_arguments: Vec<String>,
    /// The files that have changed since this time, in nanoseconds since 1970, are products of the build of --init.
    #[arg(long, hide = true)]
    pub(crate) built_since: Option<u64>,
    /// Generate no driver for a library; --since passes this if the working tree has an entry function.
    #[arg(long, hide = true)]
    pub(crate) no_driver: bool,
    /// The arguments as they were given, for repeating the command on another revision.
    #[arg(skip)]
    pub(crate) command_line: Vec<String>,
    /// Print a description of the task for a project, and go on only after a line on standard input.
    #[arg(long, hide = true, conflicts_with_all = ["dump", "validate_witness"])]
    pub(crate) describe: bool,

    #[command(flatten)]
    pub(crate) input: InputArgs,
    /// The greatest length of the input of a fuzz target in proofs, and of the arrays and strings that are
    /// built for --function. By default any length that can be allocated. For a library, also the greatest size
    /// or index, by default 65535.
    #[arg(long, value_name = "N", help_heading = "What to check")]
    pub(crate) max_len: Option<u32>,
    /// The longest chain of structures that is built for --function. By default 3, or less if that
    /// needs more than 32 objects.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=64))]
    #[arg(help_heading = "What to check")]
    pub(crate) max_depth: Option<u32>,
    /// Write the proof harness that builds the arguments of the entry function, or the driver of a
    /// library, for editing, and exit. A file named NAME.cpa.h gets the guesses of the driver as
    /// answers instead.
    #[arg(long, value_name = "FILE.c", conflicts_with_all = ["json", "sarif"])]
    #[arg(help_heading = "What to check")]
    pub(crate) write_harness: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) tests: TestArgs,
    /// A named configuration; also written --NAME.
    #[arg(
        long,
        value_name = "NAME",
        default_value = "default",
        help_heading = "Analysis and limits"
    )]
    pub(crate) preset: String,
    /// A TOML file with options, applied after the preset.
    #[arg(long, value_name = "FILE", help_heading = "Analysis and limits")]
    pub(crate) config: Option<PathBuf>,
    /// Sets one option, after preset and file; may be repeated.
    #[arg(long = "option", value_name = "KEY=VALUE", help_heading = "Analysis and limits")]
    pub(crate) options: Vec<String>,
    /// CPU time limit, such as 900s; 0 for none. It includes reading the program and writing the results.
    /// Without this option and --steplimit, the run ends when nothing has improved for a while.
    #[arg(long, value_name = "TIME", help_heading = "Analysis and limits")]
    pub(crate) timelimit: Option<String>,
    /// Limit on the work of the analysis, such as 20G; 1G steps take about a second. Unlike a time limit,
    /// it gives the same results on every machine and under any load, if --cores is given too.
    #[arg(long, value_name = "STEPS", help_heading = "Analysis and limits")]
    pub(crate) steplimit: Option<String>,
    /// Memory limit, such as 4GB; 0 for none. By default 80 % of the available memory.
    #[arg(long, value_name = "SIZE", help_heading = "Analysis and limits")]
    pub(crate) memlimit: Option<String>,
    /// The number of files that are read, and of analyses and fuzzing workers that run, in parallel; one per
    /// core by default.
    #[arg(long, value_name = "N", help_heading = "Analysis and limits")]
    pub(crate) cores: Option<u32>,
    /// End the run at the first violated check, as with --spec.
    #[arg(long, help_heading = "Analysis and limits")]
    pub(crate) stop_on_fail: bool,
    /// Print which stages of the portfolio would run on the program, and why, then exit.
    #[arg(long, help_heading = "Diagnosis")]
    pub(crate) explain_schedule: bool,
    /// Print statistics before the verdict.
    #[arg(long, help_heading = "Diagnosis")]
    pub(crate) stats: bool,
    /// Print the CFA or its blocks and exit, or print analysis results before the verdict.
    #[arg(long, value_name = "WHAT", conflicts_with_all = ["json", "sarif"], help_heading = "Diagnosis")]
    pub(crate) dump: Option<Dump>,
    /// Print what abstract interpretation knows at the start of a line, and exit.
    #[arg(long, value_name = "[FILE:]LINE", value_parser = source_line, help_heading = "Diagnosis")]
    #[arg(conflicts_with_all = ["json", "sarif", "dump", "validate_witness", "self_check"])]
    pub(crate) state_at: Option<SourceLine>,
    /// Write all artefacts into a directory: witness, counterexample, harness, report, graphs,
    /// predicates, invariants, statistics, log, options and result.
    #[arg(long, value_name = "DIR", conflicts_with = "validate_witness", help_heading = "Output")]
    pub(crate) output_path: Option<PathBuf>,
    /// The format of the dump.
    #[arg(
        long,
        value_name = "FORMAT",
        default_value = "text",
        requires = "dump",
        help_heading = "Diagnosis"
    )]
    pub(crate) format: DumpFormat,
    /// Write a test harness: a C file that drives the program into the error. Those of further
    /// violations are named FILE.2.c, FILE.3.c and so on.
    #[arg(long, value_name = "FILE.c", help_heading = "Evidence")]
    pub(crate) harness: Option<PathBuf>,
    /// Write the bytes on which a fuzz target fails, as libFuzzer does. Those of further violations
    /// are named FILE.2, FILE.3 and so on.
    #[arg(long, value_name = "FILE", help_heading = "Evidence")]
    pub(crate) crash_file: Option<PathBuf>,
    /// Confirm each violation by compiling the program and running it, on its test case or with its
    /// harness; run-time errors under ASan and UBSan.
    #[arg(long, help_heading = "Evidence")]
    pub(crate) confirm: bool,
    /// Write a correctness or violation witness.
    #[arg(long, value_name = "FILE.yml", help_heading = "Evidence")]
    pub(crate) witness: Option<PathBuf>,
    /// The version of the witness format; termination and threads raise it as needed.
    #[arg(long, value_name = "VERSION", default_value = "2.0", help_heading = "Evidence")]
    pub(crate) witness_format: WitnessFormat,
    /// Validate a correctness or violation witness instead of verifying.
    #[arg(long, value_name = "FILE.yml", conflicts_with_all = ["witness", "self_check"], help_heading = "Evidence")]
    pub(crate) validate_witness: Option<PathBuf>,
    /// Test the proofs: the invariants of abstract interpretation must be inductive and contain
    /// the runs of the fuzzer, and the witness of the verdict must pass validation.
    #[arg(long, help_heading = "Evidence")]
    pub(crate) self_check: bool,
    /// If checks stay open, explain why each stage stopped and where the time went, and suggest
    /// invariants that would close them.
    #[arg(long, help_heading = "Diagnosis")]
    pub(crate) explain_unknown: bool,
    /// The CPU time in which --explain-unknown tries candidate invariants, in addition to --timelimit
    /// and --steplimit. By default, they get up to 20s of what those limits leave.
    #[arg(long, value_name = "TIME", value_parser = parse_time, requires = "explain_unknown")]
    #[arg(help_heading = "Diagnosis")]
    pub(crate) suggest_for: Option<Duration>,
    /// Write a self-contained HTML report with the error trace, invariants, graphs and statistics.
    #[arg(long, value_name = "FILE.html", help_heading = "Output")]
    pub(crate) report: Option<PathBuf>,
    /// Print the result as one JSON object instead of lines.
    #[arg(long, conflicts_with_all = ["sarif", "quiet", "verbose"], help_heading = "Output")]
    pub(crate) json: bool,
    /// Print the result as a SARIF log instead of lines.
    #[arg(long, conflicts_with_all = ["quiet", "verbose"], help_heading = "Output")]
    pub(crate) sarif: bool,
    /// Write the result as a SARIF log to a file, in addition to the printed result.
    #[arg(long, value_name = "FILE", help_heading = "Output")]
    pub(crate) write_sarif: Option<PathBuf>,
    /// In a job of GitHub Actions, annotate the lines of the findings and add the result to the job's summary.
    #[arg(long, help_heading = "Output")]
    pub(crate) github: bool,
    /// Encode the verdict in the exit code.
    #[arg(long, help_heading = "Output")]
    pub(crate) exit_code_verdict: bool,
    /// Print nothing but the verdict and errors.
    #[arg(long, short, help_heading = "Output")]
    pub(crate) quiet: bool,
    /// Print all checks and steps, and progress even if standard error is not a terminal.
    #[arg(long, short, conflicts_with = "quiet", help_heading = "Output")]
    pub(crate) verbose: bool,
    /// Print all open checks and assumptions, and the counts of all files and functions.
    #[arg(long, conflicts_with_all = ["json", "quiet"], help_heading = "Output")]
    pub(crate) list_open: bool,
    /// Print all options with documentation and defaults.
    #[arg(long, help_heading = "Information")]
    pub(crate) print_options: bool,
    /// Print `<cpa.h>`, the header for harnesses, which is always on the include path.
    #[arg(long, help_heading = "Information")]
    pub(crate) print_header: bool,
    /// List the presets; with --verbose, also the options that they set.
    #[arg(long, help_heading = "Information")]
    pub(crate) print_presets: bool,
    #[command(flatten)]
    pub(crate) description: SelfDescription,
}

impl Args {
    /// Parses the `arguments`, in [lossless text](plain_text), that follow the name of the command.
    pub(crate) fn of_command_line(arguments: &[String]) -> Result<Self, clap::Error> {
        let all = ["cpa-verify".to_owned()].into_iter().chain(arguments.iter().cloned());
        let args = parse::<Self>(crate::input::flags::respell(all.map(expand_preset).map(to_os)))?;
        Ok(Self { command_line: arguments.to_vec(), ..args })
    }

    /// Whether the result is compared with that of another version, now or later.
    pub(crate) fn is_compared(&self) -> bool {
        self.baseline.is_some() || self.write_baseline.is_some() || self.input.cache.is_some()
    }
}

/// Parses a command line. An option of the type `String` gets [lossless text](plain_text).
pub(crate) fn parse<T: Parser>(
    arguments: impl IntoIterator<Item = OsString>,
) -> Result<T, clap::Error> {
    let takes_any_bytes = |option: Arg| {
        let is_text = option.get_value_parser().type_id() == TypeId::of::<String>();
        if is_text { option.value_parser(OsStringValueParser::new().map(from_os)) } else { option }
    };
    let mut command = T::command().mut_args(takes_any_bytes);
    let mut matches = command.try_get_matches_from_mut(arguments)?;
    T::from_arg_matches_mut(&mut matches).map_err(|error| error.format(&mut command))
}

/// Rewrites `--NAME` to `--preset=NAME` if that is a preset.
pub(crate) fn expand_preset(argument: String) -> String {
    let is_preset = |name: &&str| verifier::config::PRESETS.iter().any(|preset| preset.0 == *name);
    argument
        .strip_prefix("--")
        .filter(is_preset)
        .map(|name| format!("--preset={name}"))
        .unwrap_or(argument)
}

fn replacement(text: &str) -> Result<(Selector, Selector), &'static str> {
    text.split_once('=').map(|(old, new)| (old.into(), new.into())).ok_or("expected OLD=NEW")
}

/// Reads a time in the notation of `--timelimit`.
fn parse_time(text: &str) -> Result<Duration, String> {
    let mut config = verifier::Config::default();
    config.set("limits.time.cpu", text).map_err(|_| "expected a time such as 30s or 2min")?;
    Ok(config.time_cpu.unwrap_or_default())
}

/// The argument of `--state-at`.
#[derive(Clone, Debug)]
pub(crate) struct SourceLine {
    /// The trailing components of the source file's path. `None` selects the first file on the
    /// command line.
    pub(crate) file: Option<PathBuf>,
    pub(crate) line: u32,
}

fn source_line(text: &str) -> Result<SourceLine, &'static str> {
    let (file, line) = match text.rsplit_once(':') {
        Some((file, line)) => (Some(file.into()), line),
        None => (None, text),
    };
    Ok(SourceLine {
        file,
        line: line.parse().map_err(|_| "expected [FILE:]LINE, such as main.c:12")?,
    })
}

/// Parses an item `FUNCTION.LOOP:N` of `--unwindset` into the function name, the loop number and
/// the bound.
fn loop_bound(text: &str) -> Result<(String, u32, u32), &'static str> {
    let parts = text.split_once('.').and_then(|(function, rest)| {
        let (number, bound) = rest.split_once(':')?;
        Some((function.to_owned(), number.parse().ok()?, bound.parse().ok()?))
    });
    parts.ok_or("expected FUNCTION.LOOP:N, such as main.0:10")
}

/// The categories that an item of `--checks` selects.
fn categories(name: &str) -> Result<BTreeSet<Category>, String> {
    Ok(match name {
        // Many correct programs leave it to the system to free what they still use, or run for ever.
        "all" => {
            let is_optional =
                |it: &Category| matches!(it, Category::Cleanup | Category::Termination);
            Category::ALL.iter().map(|it| it.0).filter(|it| !is_optional(it)).collect()
        }
        "default" => Category::DEFAULT.into(),
        _ => [name.parse().map_err(|expected| format!("{expected}, default, all"))?].into(),
    })
}

fn identifier(text: &str) -> Result<String, String> {
    let is_name = text.chars().all(|it| it.is_alphanumeric() || matches!(it, '_' | '$'));
    is_name.then(|| text.into()).ok_or_else(|| "expected the name of a variable".into())
}

// The arguments, shared by both commands, that determine how the program is read.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct InputArgs {
    /// An SV-COMP property file, to be checked by the rules of the competition.
    #[arg(long, value_name = "FILE", help_heading = "What to check")]
    pub(crate) spec: Option<PathBuf>,
    /// What to check, separated by commas: assertions, memory, overflow, division, shift, data-race,
    /// deadlock (these seven by default), leaks, uninitialized, unsigned-overflow, conversion, cast,
    /// float-overflow, nan, pointer-arithmetic, alignment, bool, pointer-primitive, cleanup, termination; also
    /// `default`, and `all` for all but the last two.
    #[arg(long, value_name = "LIST", value_delimiter = ',', conflicts_with = "spec")]
    #[arg(value_parser = categories, help_heading = "What to check")]
    pub(crate) checks: Vec<BTreeSet<Category>>,
    #[command(flatten)]
    pub(crate) preprocessor: PreprocessorArgs,
    /// The language standard, by default the compiler's; also written -std=STANDARD.
    #[arg(long, value_name = "STANDARD", overrides_with = "std", help_heading = "Compiling")]
    pub(crate) std: Option<String>,
    /// The C compiler of the build, also a cross compiler. It decides the target, preprocesses, and
    /// compiles counterexamples and emitted programs.
    #[arg(long, value_name = "COMPILER", help_heading = "Compiling")]
    pub(crate) cc: Option<String>,
    /// Take compilers and flags from compile_commands.json, or from that file in a build directory.
    /// The program consists of the named files, and of those that they and the entry function need.
    /// If directories are named, only they are searched for these.
    #[arg(long, short = 'p', value_name = "PATH", help_heading = "Compiling")]
    pub(crate) compile_commands: Option<PathBuf>,
    /// A file or directory of the compilation database that is no part of the program; may be
    /// repeated.
    #[arg(long, value_name = "PATH", requires = "compile_commands", help_heading = "Compiling")]
    pub(crate) leave_out: Vec<PathBuf>,
    /// Assume that a flag in the compilation database has no effect.
    #[arg(
        long,
        value_name = "FLAG",
        allow_hyphen_values = true,
        requires = "compile_commands",
        help_heading = "Compiling"
    )]
    pub(crate) ignore_flag: Vec<String>,
    /// Reduce a definition to a declaration before linking, so that another file may define the
    /// function. PATH, a file or directory, selects among several definitions.
    #[arg(long, value_name = "[PATH:]NAME", help_heading = "Environment")]
    pub(crate) remove_function_body: Vec<Selector>,
    /// Use the function NEW wherever the program uses OLD, except in the bodies of these two.
    #[arg(long, value_name = "OLD=NEW", value_parser = replacement, help_heading = "Environment")]
    pub(crate) replace_function: Vec<(Selector, Selector)>,
    /// A source file whose functions take the place of those with the same names; may be repeated.
    #[arg(long, value_name = "FILE", help_heading = "Environment")]
    pub(crate) stub: Vec<PathBuf>,
    /// In a unit test, also call this function with other bytes in the string literals that it is passed; may be repeated.
    #[arg(long, value_name = "FUNCTION", help_heading = "Test cases")]
    pub(crate) vary: Vec<String>,
    /// Keep the first of several definitions of a function, and let --remove-function-body name
    /// functions that do not exist.
    #[arg(long, help_heading = "Environment")]
    pub(crate) link_as_goto_cc: bool,
    /// Let all static objects that are not `const` start with any values.
    #[arg(long, help_heading = "Environment")]
    pub(crate) nondet_static: bool,
    /// Like --nondet-static, except for the objects with this name; may be repeated. It also applies to
    /// --enforce-contract.
    #[arg(long, value_name = "NAME", value_parser = identifier, help_heading = "Environment")]
    pub(crate) nondet_static_exclude: Vec<String>,
    /// Check a function against its contract, or against that of another one. Static objects start
    /// with any values, and no harness is needed.
    #[arg(
        long,
        alias = "enforce-contract-rec",
        value_name = "FUNCTION[/CONTRACT]",
        help_heading = "Contracts"
    )]
    pub(crate) enforce_contract: Vec<Use>,
    /// Replace the calls of a function by its contract.
    #[arg(long, value_name = "FUNCTION[/CONTRACT]", help_heading = "Contracts")]
    pub(crate) replace_call_with_contract: Vec<Use>,
    /// Replace the calls of all functions that have a contract and are not enforced.
    #[arg(long, help_heading = "Contracts")]
    pub(crate) replace_all_calls: bool,
    /// Print the functions that have a contract and a definition, and exit.
    #[arg(long, help_heading = "Contracts")]
    pub(crate) list_contracts: bool,
    /// Replace the loops that have a contract by it, and check it.
    #[arg(long, help_heading = "Contracts")]
    pub(crate) apply_loop_contracts: bool,
    /// Run the first iteration of such a loop from the real state, as CBMC does. A weaker invariant
    /// may then suffice.
    #[arg(long, requires = "apply_loop_contracts", help_heading = "Contracts")]
    pub(crate) peel_first_iteration: bool,
    /// A compiler option such as -fwrapv, -funsigned-char, -fshort-enums, -fshort-wchar or
    /// -fpack-struct.
    #[arg(short = 'f', value_name = "FLAG", help_heading = "Compiling")]
    pub(crate) flags: Vec<String>,
    /// A library that the program is linked with. Runs call its code in a confined process. By default,
    /// the installed libraries are searched for the functions that their headers declare.
    #[arg(short = 'l', value_name = "NAME", help_heading = "Compiling")]
    pub(crate) libraries: Vec<String>,
    /// Search a directory for libraries.
    #[arg(short = 'L', value_name = "DIR", help_heading = "Compiling")]
    pub(crate) library_folders: Vec<PathBuf>,
    /// The level of optimisation. Like -W and -g, it is accepted so that a build's flags can be passed.
    #[arg(short = 'O', value_name = "LEVEL", help_heading = "Compiling")]
    pub(crate) optimisation: Vec<String>,
    #[arg(short = 'W', hide = true)]
    pub(crate) warnings: Vec<String>,
    #[arg(short = 'B', hide = true)]
    pub(crate) prefixes: Vec<String>,
    #[arg(long, hide = true)]
    pub(crate) specs: Vec<String>,
    /// A compiler option for the target, such as -mcpu=cortex-m4 or -mmcu=atmega328p.
    #[arg(short = 'm', value_name = "FLAG", help_heading = "Compiling")]
    pub(crate) machine_flags: Vec<String>,
    /// The target of a preprocessed program, such as arm-none-eabi, aarch64-linux-gnu,
    /// riscv32-unknown-elf, powerpc-linux-gnu or avr. Any other program is read by TRIPLE-gcc, or by
    /// clang with --cc.
    #[arg(long, value_name = "TRIPLE", conflicts_with_all = ["ilp32", "lp64"], help_heading = "Compiling")]
    pub(crate) target: Option<String>,
    /// Verify for i386 Linux (ILP32) with SSE arithmetic. By default the compiler decides the target.
    #[arg(long = "32", conflicts_with = "lp64", help_heading = "Compiling")]
    pub(crate) ilp32: bool,
    /// Consider only the executions that visit each loop head at most N times in a row. If there are
    /// others, the result is UNKNOWN and says that it is bounded.
    #[arg(long, value_name = "N", help_heading = "What to check")]
    pub(crate) unwind: Option<u32>,
    /// Like --unwind for single loops, numbered as by CBMC and separated by commas.
    #[arg(long, value_name = "FUNCTION.LOOP:N", value_delimiter = ',', value_parser = loop_bound, help_heading = "What to check")]
    pub(crate) unwindset: Vec<(String, u32, u32)>,
    /// Verify for x86-64 Linux (LP64).
    #[arg(long = "64", help_heading = "Compiling")]
    pub(crate) lp64: bool,
    /// The entry function; by default main, or else LLVMFuzzerTestOneInput. cpa-verify builds its
    /// arguments from the signature, and takes its leading assertions as preconditions.
    #[arg(long = "function", value_name = "NAME", help_heading = "What to check")]
    pub(crate) entry_function: Option<String>,
    /// When to run the system's C preprocessor (`cc -E`).
    #[arg(long, value_name = "WHEN", default_value = "auto", help_heading = "Compiling")]
    pub(crate) preprocess: Preprocess,
    /// A directory that keeps the result, the invariants and the test cases of a run, so that the run after an
    /// edit is faster. It may be shared, also with projects.
    #[arg(long, value_name = "DIR", help_heading = "Compiling")]
    #[arg(value_parser = PathBufValueParser::new().try_map(|path| crate::cache::RunCache::open(&path)))]
    pub(crate) cache: Option<crate::cache::RunCache>,
    /// The semantics of calls to undefined functions. cpa-loopabs abstracts loops with such calls
    /// only with `skip`. The default is `havoc`, and with --spec the convention of SV-COMP.
    #[arg(long, value_name = "MEANING", help_heading = "Environment")]
    pub(crate) undefined_functions: Option<Undefined>,
    /// A file that specifies functions without a body: what each reads, writes and returns. May be
    /// repeated.
    #[arg(long, value_name = "FILE", help_heading = "Environment")]
    pub(crate) specifications: Vec<PathBuf>,
    /// Assume that malloc and its relatives succeed unless 2^52 (ILP32: 2^31) bytes are
    /// requested. By default any allocation may fail; with --spec none does, as in SV-COMP.
    #[arg(long, help_heading = "Environment")]
    pub(crate) no_malloc_may_fail: bool,
    #[command(flatten)]
    pub(crate) firmware: FirmwareArgs,
}
