// SPDX-License-Identifier: Apache-2.0
//! The `submit` subcommand: a SLURM array job with one `cpa-bench run` shard per element.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Error, Result, bail, ensure};
use clap::{Args, Parser, ValueEnum};
use cluster::{ArrayJob, quoted_path};
use plain_text::to_os;

use super::run::RunArgs;
use crate::arguments;
use crate::configuration::Job;
use crate::console::{note, print};
use crate::units::show_rough;

/// Submit runs to a cluster as an array job.
///
/// Arguments after `--` are passed to `cpa-bench run` for each shard, in the current directory.
#[derive(Debug, Args)]
pub(crate) struct SubmitArgs {
    /// The batch system
    #[arg(long, value_enum)]
    engine: Engine,
    /// Number of shards
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u16).range(1..))]
    parts: u16,
    /// Directory for the job script, logs and results
    #[arg(long, value_name = "FOLDER", default_value = "parts")]
    folder: PathBuf,
    /// An extra sbatch option, such as --partition=long; may be repeated
    #[arg(long = "sbatch", value_name = "OPTION", allow_hyphen_values = true, value_parser = arguments::lossless())]
    further: Vec<String>,
    /// Only write the script
    #[arg(long)]
    dry_run: bool,
    /// Arguments of `cpa-bench run`
    #[arg(last = true, required = true, value_parser = arguments::lossless())]
    arguments: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Engine {
    /// SLURM
    Slurm,
}

/// The arguments of `run` as a command of their own.
#[derive(Debug, Parser)]
#[command(name = "cpa-bench run")]
struct Run {
    #[command(flatten)]
    run: RunArgs,
}

/// Writes the script and submits it.
pub(crate) fn submit(args: &SubmitArgs) -> Result<()> {
    let Engine::Slurm = args.engine;
    let words = ["run".into()].into_iter().chain(args.arguments.iter().map(to_os));
    let run = Run::try_parse_from(words)?.run;
    if run.common.output.is_some() || run.common.shard.is_some() {
        bail!("--output and --shard are chosen for each part");
    }
    if run.common.resume || run.common.overwrite {
        bail!(
            "each part resumes; leave out --resume and --overwrite, and name another --folder to \
             start again"
        );
    }
    let (work, _) = run.workload()?;
    work.note_unavailable();
    let jobs = &work.jobs;
    ensure!(!jobs.is_empty(), "no run is left");
    let mut times = vec![Duration::ZERO; jobs.len() + work.skipped];
    for job in jobs {
        times[job.position] = job.wall_limit(run.common.validate);
    }
    let folder = quoted_path(&args.folder);
    // SLURM restarts an element only when it has given up the earlier attempt.
    let resume = "--resume ${SLURM_RESTART_COUNT:+--take-over}";
    let array = ArrayJob {
        name: "cpa-bench",
        folder: &args.folder,
        parts: usize::from(args.parts).min(jobs.len()),
        times,
        workers: usize::from(run.common.jobs),
        cores: work.cores.or(run.common.cores.map(usize::from)).unwrap_or(1),
        memory: jobs.iter().map(|job| job.configuration.limits.memory).max(),
        options: &args.further,
        before: format!("run {resume} --output={folder}/part-\"$part\".jsonl"),
        after: &args.arguments,
    };
    let script = array.write().map_err(Error::msg)?;
    print(&format!(
        "{} runs in {} parts of at most {}; at most {:.1} CPU hours together\n",
        jobs.len(),
        array.parts,
        show_rough(array.time()),
        jobs.iter().map(Job::cpu_limit).sum::<Duration>().as_secs_f64() / 3600.0
    ))?;
    if !args.dry_run {
        let submission = cluster::submit(&script).map_err(Error::msg)?;
        note(&submission.message);
        ensure!(
            submission.status.success(),
            "a shard failed ({}); see {folder}",
            submission.status
        );
    }
    note(&format!("afterwards: cpa-bench merge {folder}/part-*.jsonl --output {folder}/all.jsonl"));
    Ok(())
}
