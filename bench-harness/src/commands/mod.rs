// SPDX-License-Identifier: Apache-2.0
//! The command line and its subcommands.

mod report;
mod reproduce;
mod run;
mod submit;

use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::{Args, Parser, Subcommand};
use cli_docs::SelfDescription;
use itertools::Itertools;

use crate::compare::compare;
use crate::console::{note, print};
use crate::files::parent;
use crate::provenance::{Setup, SetupFile};
use crate::result::{Existing, ResultFile, Writer};
use crate::{result, summary};
use report::{ExportArgs, PlotArgs, ScoreArgs, TableArgs};
use reproduce::ReproduceArgs;
use run::{RunArgs, exit_code};
use submit::SubmitArgs;

/// Runs verifiers on sets of verification tasks under resource limits.
///
/// Exit codes: 0 success; 1 invalid input or I/O error; 2 wrong verdict, a lost task or a slowdown for `compare`,
/// or a missing run for `merge`; 130 interrupted.
#[derive(Debug, Parser)]
#[command(name = "cpa-bench", version, arg_required_else_help = true)]
#[command(args_conflicts_with_subcommands = true)]
pub struct Cli {
    #[command(subcommand)]
    command: Option<Cmd>,
    #[command(flatten)]
    description: SelfDescription,
}

#[derive(Debug, Subcommand)]
enum Cmd {
    Run(Box<RunArgs>),
    Compare(CompareArgs),
    Show(ShowArgs),
    Table(TableArgs),
    Plot(PlotArgs),
    Score(ScoreArgs),
    Merge(MergeArgs),
    Submit(SubmitArgs),
    Export(ExportArgs),
    Reproduce(Box<ReproduceArgs>),
}

/// Merge result files; the last complete result for each run wins.
#[derive(Debug, Args)]
struct MergeArgs {
    /// Result files
    #[arg(required = true)]
    results: Vec<PathBuf>,
    /// The file to write
    #[arg(long, short, value_name = "FILE")]
    output: PathBuf,
    /// Replace an existing file
    #[arg(long)]
    overwrite: bool,
}

/// Compare two result files: wrong verdicts, lost and gained tasks, and CPU time.
#[derive(Debug, Args)]
struct CompareArgs {
    /// The earlier results
    old: PathBuf,
    /// The later results
    new: PathBuf,
    /// Also fail if the CPU time on tasks solved in both grew by more than this factor
    #[arg(long, value_name = "FACTOR")]
    slower: Option<f64>,
}

/// Print the summary of a result file.
#[derive(Debug, Args)]
struct ShowArgs {
    /// The results
    results: PathBuf,
}

/// Executes a subcommand and returns the exit code.
///
/// # Errors
///
/// Fails on invalid input, I/O errors, or a tool that cannot be started.
pub fn execute(cli: Cli) -> Result<u8> {
    if let Some(text) = cli.description.text::<Cli>() {
        return print(&text).map(|()| 0);
    }
    match cli.command.context("a command is missing; see --help")? {
        Cmd::Run(args) => run::run(*args),
        Cmd::Compare(args) => {
            let (old, new) =
                (ResultFile::read(&args.old)?.records, ResultFile::read(&args.new)?.records);
            let comparison = compare(&old, &new);
            print(&comparison.report(&new))?;
            Ok(if comparison.is_regression(args.slower) { 2 } else { 0 })
        }
        Cmd::Show(args) => {
            let records = ResultFile::read(&args.results)?.records;
            print(&summary::report(&records))?;
            Ok(exit_code(&records))
        }
        Cmd::Table(args) => report::table(&args).map(|()| 0),
        Cmd::Plot(args) => report::plot(&args).map(|()| 0),
        Cmd::Reproduce(args) => reproduce::reproduce(*args),
        Cmd::Export(args) => report::export(&args).map(|()| 0),
        Cmd::Submit(args) => submit::submit(&args).map(|()| 0),
        Cmd::Merge(args) => merge(&args),
        Cmd::Score(args) => report::score(&args).map(|()| 0),
    }
}

/// Executes `cpa-bench merge` and returns the exit code.
fn merge(args: &MergeArgs) -> Result<u8> {
    let sources = ResultFile::read_all(&args.results)?;
    let setups: Vec<_> = args.results.iter().map(|path| Setup::of(path)).try_collect()?;
    let existing = if args.overwrite { Existing::Overwrite } else { Existing::Keep };
    let (mut writer, _) = Writer::open(&args.output, existing, &args.results)?;
    let setup = SetupFile::plan(&args.output, &args.results)?;
    let target = parent(&args.output);
    let records = sources.into_iter().flat_map(|ResultFile { folder, records, .. }| {
        records.into_iter().map(move |record| record.moved(&folder, target))
    });
    let records = result::combine(records);
    writer.start(&records)?;
    setup.write_merged(&setups)?;
    let planned = records.iter().filter_map(|record| record.planned).max().unwrap_or(0);
    let (count, cut_short) = (records.len(), records.iter().filter(|it| it.is_cut_short()).count());
    if cut_short > 0 {
        note(&format!(
            "{cut_short} runs were killed from outside or suspended; resume their shards"
        ));
    }
    if count < planned {
        note(&format!(
            "only {count} of {planned} runs have a result; add the other shards, or resume them"
        ));
    }
    if cut_short > 0 || count < planned {
        return Ok(2);
    }
    note(&format!("merged {count} results"));
    Ok(0)
}
