// SPDX-License-Identifier: Apache-2.0
//! What is to be verified, and how.

use std::path::PathBuf;
use std::time::Duration;

use c_load::{EntryOptions, InputOptions, excludes};
use clap::ValueEnum;
use clap::builder::{PathBufValueParser, TypedValueParser};
use verifier::Config;

use crate::cache::RunCache;
use crate::memory::default_memory_limit;
use crate::test_options::TestOptions;

/// The format of a dump.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, ValueEnum)]
pub enum DumpFormat {
    /// One edge per line.
    #[default]
    Text,
    /// Graphviz.
    Dot,
    /// Tables of functions, variables, nodes and edges.
    Json,
}

/// What can be dumped.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum Dump {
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

/// The format of witnesses.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, ValueEnum)]
pub enum WitnessFormat {
    /// YAML, version 2.0.
    #[value(name = "2.0")]
    #[default]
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

/// How much a result says. Each level includes the ones before it, and costs more time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Detail {
    /// The status of each check.
    Statuses,
    /// The steps and inputs of each violation.
    #[default]
    Violations,
    /// Which proved checks are dead code.
    Proofs,
    /// The invariants of a proof.
    Invariants,
}

/// The engines and the limits of a verification.
#[derive(Clone, Debug)]
pub struct Analysis {
    /// All options of the engines, and the limits.
    pub config: Config,
    /// The name of the preset that `config` starts from, for a witness.
    pub preset: String,
    /// The file from which `config` has been read, if there is one.
    pub file: Option<PathBuf>,
    /// Whether a run without limits ends when nothing has improved for a while.
    pub ends_if_stalled: bool,
}

impl Analysis {
    /// The preset with this name. Unless it has a memory limit, the process may grow by most of the
    /// memory that is available now.
    ///
    /// # Errors
    /// If there is no such preset.
    pub fn of_preset(name: &str) -> Result<Self, verifier::Error> {
        let mut config = Config::preset(name)?;
        config.memory = config.memory.or_else(default_memory_limit);
        Ok(Self { config, preset: name.into(), file: None, ends_if_stalled: true })
    }
}

impl Default for Analysis {
    /// The preset `default`.
    fn default() -> Self {
        Self::of_preset("default").expect("the preset exists")
    }
}

/// What is to be verified, and how. Most fields are the options of `cpa-verify` with the same names.
#[derive(Clone, Debug, Default, clap::Args)]
#[command(about = None, long_about = None)]
pub struct Request {
    /// The C files of the program to verify, or a task definition (.yml). Without `main`, they are a
    /// library, and a header among them says which functions are public.
    #[arg(value_name = "PROGRAM.c")]
    pub programs: Vec<PathBuf>,
    /// Check the change since a git revision. Fails only on evidence: an input that fails now and passed before, or a
    /// lost proof. If the revision has no open check, any open check fails.
    #[arg(long, value_name = "REVISION", help_heading = "Review of a change")]
    pub since: Option<String>,
    /// The shell command that makes the compilation database and the generated files in a fresh checkout. --since runs
    /// it for the revision if the change may affect them. Builds of CMake, Meson, Autotools and make are recognised.
    #[arg(long, value_name = "COMMAND", help_heading = "Review of a change")]
    pub build: Option<String>,
    /// Like --since, for the version whose result is in this file.
    #[arg(long, value_name = "FILE", help_heading = "Review of a change")]
    pub baseline: Option<PathBuf>,
    /// Write the result to a file, and so accept its open and violated checks.
    #[arg(long, value_name = "FILE")]
    #[arg(help_heading = "Review of a change")]
    pub write_baseline: Option<PathBuf>,
    /// With --since or --baseline, also fail on each open check and each assumption that is new or worse.
    #[arg(long, help_heading = "Review of a change")]
    pub strict: bool,
    /// Keep the result in the cache under this digest, unless it is there; --since verifies a revision this way.
    #[arg(long, hide = true, requires = "cache")]
    pub old_version: Option<String>,
    /// The files that were created since this time, in nanoseconds since 1970, are products of the build of --init.
    #[arg(long, hide = true)]
    pub built_since: Option<u64>,
    /// A project grants the time, and accounts for the changed lines that this program does not analyse.
    #[arg(long, hide = true)]
    pub in_project: bool,
    /// What the project leaves of its time limit.
    #[command(flatten)]
    pub allowance: project::Allowance,
    /// Generate no driver for a library; --since passes this if the working tree has an entry function.
    #[arg(long, hide = true)]
    pub no_driver: bool,
    /// Print a description of the task for a project, and go on only after a line on standard input.
    #[arg(long, hide = true, conflicts_with_all = ["dump", "validate_witness"])]
    pub describe: bool,
    /// Send the abstract states at all lines of the files with this name, and verify nothing.
    #[arg(long, hide = true, value_name = "FILE")]
    pub states_of: Vec<PathBuf>,
    /// How the program is read, and what is checked.
    #[command(flatten)]
    pub input: InputOptions,
    /// The greatest length of the input of a fuzz target in proofs, and of the arrays and strings that are
    /// built for --function. By default any length that can be allocated. For a library, also the greatest size
    /// or index, by default 65535.
    #[arg(long, value_name = "N", help_heading = "What to check")]
    pub max_len: Option<u32>,
    /// How many structures of a chain are built one by one for --function. By default 3, or less if
    /// that needs more than 32 objects.
    #[arg(long, value_name = "N", help_heading = "What to check")]
    pub max_depth: Option<u32>,
    /// Write the proof harness that builds the arguments of the entry function, or the driver of a
    /// library, for editing, and exit. A file named NAME.cpa.h gets the guesses of the driver as
    /// answers instead.
    #[arg(long, value_name = "FILE.c")]
    #[arg(help_heading = "What to check")]
    pub write_harness: Option<PathBuf>,
    /// The test cases.
    #[command(flatten)]
    pub tests: TestOptions,
    /// End the run at the first violated check, as with --spec.
    #[arg(long, help_heading = "Analysis and limits")]
    pub stop_on_fail: bool,
    /// Print which stages of the portfolio would run on the program, and why, then exit.
    #[arg(long, help_heading = "Diagnosis")]
    pub explain_schedule: bool,
    /// Print statistics before the verdict.
    #[arg(long, help_heading = "Diagnosis")]
    pub stats: bool,
    /// Print the CFA or its blocks and exit, or print analysis results before the verdict.
    #[arg(long, value_name = "WHAT", help_heading = "Diagnosis")]
    pub dump: Option<Dump>,
    /// Print what abstract interpretation knows at the start of a line, and exit.
    #[arg(long, value_name = "[FILE:]LINE", value_parser = source_line, help_heading = "Diagnosis")]
    pub state_at: Option<SourceLine>,
    /// Write all artefacts into a directory: witness, counterexample, harness, report, graphs,
    /// predicates, invariants, statistics, log, options and result.
    #[arg(long, value_name = "DIR", help_heading = "Output")]
    pub output_path: Option<PathBuf>,
    /// The format of the dump.
    #[arg(
        long,
        value_name = "FORMAT",
        default_value = "text",
        requires = "dump",
        help_heading = "Diagnosis"
    )]
    pub format: DumpFormat,
    /// Write a test harness: a C file that drives the program into the error. Those of further
    /// violations are named FILE.2.c, FILE.3.c and so on.
    #[arg(long, value_name = "FILE.c", help_heading = "Evidence")]
    pub harness: Option<PathBuf>,
    /// Write the bytes on which a fuzz target fails, as libFuzzer does. Those of further violations
    /// are named FILE.2, FILE.3 and so on.
    #[arg(long, value_name = "FILE", help_heading = "Evidence")]
    pub crash_file: Option<PathBuf>,
    /// Confirm each violation by compiling the program and running it, on its test case or with its
    /// harness; run-time errors under ASan and UBSan.
    #[arg(long, help_heading = "Evidence")]
    pub confirm: bool,
    /// Write a correctness or violation witness.
    #[arg(long, value_name = "FILE.yml", help_heading = "Evidence")]
    pub witness: Option<PathBuf>,
    /// The version of the witness format; termination and threads raise it as needed.
    #[arg(long, value_name = "VERSION", default_value = "2.0", help_heading = "Evidence")]
    pub witness_format: WitnessFormat,
    /// Validate a correctness or violation witness instead of verifying.
    #[arg(long, value_name = "FILE.yml", help_heading = "Evidence")]
    pub validate_witness: Option<PathBuf>,
    /// Test the proofs: the invariants of abstract interpretation must be inductive and contain
    /// the runs of the fuzzer, and the witness of the verdict must pass validation.
    #[arg(long, help_heading = "Evidence")]
    pub self_check: bool,
    /// If checks stay open, explain why each stage stopped and where the time went, and suggest
    /// invariants that would close them.
    #[arg(long, help_heading = "Diagnosis")]
    pub explain_unknown: bool,
    /// The CPU time in which --explain-unknown tries candidate invariants, in addition to --timelimit
    /// and --steplimit. By default, they get up to 20s of what those limits leave.
    #[arg(long, value_name = "TIME", value_parser = parse_time, requires = "explain_unknown")]
    #[arg(help_heading = "Diagnosis")]
    pub suggest_for: Option<Duration>,
    /// Write a self-contained HTML report with the error trace, invariants, graphs and statistics.
    #[arg(long, value_name = "FILE.html", help_heading = "Output")]
    pub report: Option<PathBuf>,
    /// Write the result as a SARIF log to a file, in addition to the printed result.
    #[arg(long, value_name = "FILE", help_heading = "Output")]
    pub write_sarif: Option<PathBuf>,
    /// Print the whole result: each violation as it is found, all open checks, notes and assumptions, and the counts
    /// of all files and functions.
    #[arg(long, help_heading = "Output")]
    pub list_open: bool,
    /// A directory that keeps the result, the invariants and the test cases of a run, so that the run after an
    /// edit is faster. It may be shared, also with projects.
    #[arg(long, value_name = "DIR", help_heading = "Compiling")]
    #[arg(value_parser = PathBufValueParser::new().try_map(|path| RunCache::open(&path)))]
    pub cache: Option<RunCache>,
    /// The engines and the limits.
    #[arg(skip)]
    pub analysis: Analysis,
    /// How much the result says.
    #[arg(skip)]
    pub detail: Detail,
    /// Whether the caller writes the result as SARIF, for which a part of the time limit is kept.
    #[arg(skip)]
    pub needs_sarif: bool,
}

impl Request {
    /// Refuses options that contradict each other or are out of range. The parser of the command
    /// line does not, so that the library and the command have the same rules.
    pub(crate) fn validate(&self) -> Result<(), String> {
        let since = ("--since", self.since.is_some());
        let baseline = ("--baseline", self.baseline.is_some());
        let write_baseline = ("--write-baseline", self.write_baseline.is_some());
        let dump = ("--dump", self.dump.is_some());
        let state_at = ("--state-at", self.state_at.is_some());
        let validation = ("--validate-witness", self.validate_witness.is_some());
        let self_check = ("--self-check", self.self_check);
        let witness = ("--witness", self.witness.is_some());
        let output_path = ("--output-path", self.output_path.is_some());
        excludes(since, &[baseline, write_baseline, dump, state_at, validation])?;
        excludes(write_baseline, &[baseline])?;
        excludes(state_at, &[dump, validation, self_check])?;
        excludes(validation, &[witness, self_check, output_path])?;
        if self.strict && self.since.is_none() && self.baseline.is_none() {
            Err("--strict needs --since or --baseline; without them, use --exit-code-verdict")?;
        }
        if self.max_depth.is_some_and(|depth| !(1..=64).contains(&depth)) {
            Err("--max-depth must be from 1 to 64")?;
        }
        Ok(())
    }

    /// Whether the result is compared with that of another version, now or later.
    pub(crate) fn is_compared(&self) -> bool {
        self.baseline.is_some() || self.write_baseline.is_some() || self.cache.is_some()
    }

    pub(crate) fn entry_options(&self) -> EntryOptions {
        EntryOptions {
            is_named: self.input.entry_function.is_some(),
            max_len: self.max_len,
            max_depth: self.max_depth,
            writes_harness: self.write_harness.is_some(),
            writes_crash_file: self.crash_file.is_some(),
        }
    }
}

/// Reads a time in the notation of `--timelimit`.
fn parse_time(text: &str) -> Result<Duration, String> {
    let mut config = verifier::Config::default();
    config.set("limits.time.cpu", text).map_err(|_| "expected a time such as 30s or 2min")?;
    Ok(config.time_cpu.unwrap_or_default())
}

/// The argument of `--state-at`.
#[derive(Clone, Debug)]
pub struct SourceLine {
    /// The trailing components of the source file's path. `None` selects the first file on the
    /// command line.
    pub file: Option<PathBuf>,
    /// The line, from 1.
    pub line: u32,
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
