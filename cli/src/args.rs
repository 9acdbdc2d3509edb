// SPDX-License-Identifier: Apache-2.0
//! The command line of `cpa-verify`.

use std::any::TypeId;
use std::ffi::OsString;
use std::path::PathBuf;

use clap::builder::{OsStringValueParser, TypedValueParser};
use clap::{Arg, Parser};
use cli_docs::SelfDescription;
use plain_text::{from_os, to_os};
use session::{Analysis, Detail, Dump, Failure, Request};
use verifier::Config;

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
#[command(mut_arg("programs", |it| it.required_unless_present_any([
    "compile_commands", "print_options", "print_presets", "print_header", "completions", "man", "lsp", "init"
])))]
#[command(mut_arg("states_of", |it| it.requires("events")))]
pub(crate) struct Args {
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
    /// Set a project up for --since: build it, record its tests, and write cpa.toml and a workflow for GitHub.
    #[arg(long, help_heading = "Review of a change")]
    pub(crate) init: bool,
    /// With --since, keep nothing. By default, the cache is the directory cpa-verify within that of git.
    #[arg(long, requires = "since", conflicts_with = "cache", help_heading = "Review of a change")]
    pub(crate) no_cache: bool,
    /// The size beyond which the entries of the cache that were used longest ago are removed.
    #[arg(long, value_name = "SIZE", default_value = project::DEFAULT_CACHE_LIMIT)]
    #[arg(help_heading = "Review of a change")]
    pub(crate) cache_limit: bytesize::ByteSize,
    /// With --since, the command line of the old version if it differs; a changed project file gives rise to this.
    #[arg(long = "old-argument", hide = true, allow_hyphen_values = true)]
    pub(crate) old_arguments: Vec<String>,
    /// The arguments as they were given, for repeating the command on another revision.
    #[arg(skip)]
    pub(crate) command_line: Vec<String>,

    #[command(flatten)]
    pub(crate) request: Request,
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
    /// Print the result as one JSON object instead of lines.
    #[arg(long, conflicts_with_all = ["sarif", "quiet", "verbose", "list_open", "write_harness", "dump", "state_at"], help_heading = "Output")]
    pub(crate) json: bool,
    /// Print the result as a SARIF log instead of lines.
    #[arg(long, conflicts_with_all = ["quiet", "verbose", "write_harness", "dump", "state_at"], help_heading = "Output")]
    pub(crate) sarif: bool,
    /// In a job of GitHub Actions, annotate the lines of the findings and add the result to the job's summary.
    #[arg(long, help_heading = "Output")]
    pub(crate) github: bool,
    /// Encode the verdict in the exit code.
    #[arg(long, help_heading = "Output")]
    pub(crate) exit_code_verdict: bool,
    /// Print nothing but the verdict and errors.
    #[arg(long, short, conflicts_with = "list_open", help_heading = "Output")]
    pub(crate) quiet: bool,
    /// Print all checks and steps, and progress even if standard error is not a terminal.
    #[arg(long, short, conflicts_with = "quiet", help_heading = "Output")]
    pub(crate) verbose: bool,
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
        let args = parse::<Self>(words(arguments))?;
        Ok(Self { command_line: arguments.to_vec(), ..args })
    }

    /// The request with the configuration, and with the detail that the output needs.
    pub(crate) fn request(&self) -> Result<Request, Failure> {
        let preset = Analysis::of_preset(&self.preset)?;
        let analysis = Analysis {
            config: self.configured(preset.config)?,
            preset: preset.preset,
            file: self.config.clone(),
            // A limit of 0 is given as an argument, but is absent from the configuration.
            ends_if_stalled: self.timelimit.is_none() && self.steplimit.is_none(),
        };
        let detail = match self {
            Self { json: true, .. } => Detail::Invariants,
            Self { verbose: true, .. } => Detail::Proofs,
            Self { quiet: true, .. } => Detail::Statuses,
            _ => Detail::Violations,
        };
        Ok(Request { analysis, detail, needs_sarif: self.sarif, ..self.request.clone() })
    }

    /// The `config` of the preset, with the file, the options and the limits.
    fn configured(&self, mut config: Config) -> Result<Config, Failure> {
        let mut keys = Vec::new();
        if let Some(path) = &self.config {
            keys = config
                .apply_toml(&file_io::read_text(path)?)
                .map_err(|error| error.within(file_io::shown(path)))?;
        }
        for option in &self.options {
            keys.push(config.assign(option)?);
        }
        let read_by_dump: &[&str] = match self.request.dump {
            Some(Dump::Cfa) => &["cfa.summarize"],
            Some(Dump::Blocks) => &["cpa.bam.blockHeuristic", "cpa.bam.minBlockSize"],
            _ => &[],
        };
        for key in keys.iter().filter(|key| !read_by_dump.contains(&key.as_str())) {
            config.require_effect(key)?;
        }
        self.timelimit.iter().try_for_each(|limit| config.set("limits.time.cpu", limit))?;
        self.steplimit.iter().try_for_each(|limit| config.set("limits.steps", limit))?;
        self.memlimit.iter().try_for_each(|limit| config.set("limits.memory", limit))?;
        config.entry_function =
            self.request.input.entry_function.clone().unwrap_or(config.entry_function);
        Ok(Config { cores: self.cores.unwrap_or(config.cores), ..config })
    }
}

/// Parses a command line. An option of the type `String` gets [lossless text](plain_text).
pub(crate) fn parse<T: Parser>(
    arguments: impl IntoIterator<Item = OsString>,
) -> Result<T, clap::Error> {
    let mut command = command::<T>();
    let mut matches = command.try_get_matches_from_mut(arguments)?;
    T::from_arg_matches_mut(&mut matches).map_err(|error| error.format(&mut command))
}

/// The parser behind [`parse`].
pub(crate) fn command<T: Parser>() -> clap::Command {
    let takes_any_bytes = |option: Arg| {
        let is_text = option.get_value_parser().type_id() == TypeId::of::<String>();
        if is_text { option.value_parser(OsStringValueParser::new().map(from_os)) } else { option }
    };
    T::command().mut_args(takes_any_bytes)
}

/// The command line that the parser gets for the `arguments` that follow the name of the command.
pub(crate) fn words(arguments: &[String]) -> Vec<OsString> {
    let all = ["cpa-verify".to_owned()].into_iter().chain(arguments.iter().cloned());
    crate::gcc_spellings::respell(all.map(expand_preset).map(to_os))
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
