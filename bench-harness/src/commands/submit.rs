// SPDX-License-Identifier: Apache-2.0
//! The `submit` subcommand: a SLURM array job with one `cpa-bench run` shard per element.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use clap::{Args, Parser, ValueEnum};

use super::run::RunArgs;
use crate::configuration::Job;
use crate::console::{note, print};
use crate::files::write;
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
    #[arg(long = "sbatch", value_name = "OPTION", allow_hyphen_values = true)]
    further: Vec<String>,
    /// Only write the script
    #[arg(long)]
    dry_run: bool,
    /// Arguments of `cpa-bench run`
    #[arg(last = true, required = true)]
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
    let words = ["run".to_string()].into_iter().chain(args.arguments.iter().cloned());
    let run = Run::try_parse_from(words)?.run;
    if run.common.output.is_some() || run.common.shard.is_some() {
        bail!("--output and --shard are chosen for each part");
    }
    let (work, _) = run.workload()?;
    let jobs = &work.jobs;
    ensure!(!jobs.is_empty(), "no run is left");
    let parts = usize::from(args.parts).min(jobs.len());
    let cores = work.cores.or(run.common.cores.map(usize::from));
    let needs = Resources::of(jobs, parts, usize::from(run.common.jobs), cores);
    let script = script(args, parts, &needs, &env::current_dir()?)?;
    let path = args.folder.join("job.sh");
    write(&path, &script)?;
    print(&format!(
        "{} runs in {parts} parts of at most {}; at most {:.1} CPU hours together\n",
        jobs.len(),
        show_rough(needs.time),
        needs.cpu.as_secs_f64() / 3600.0
    ))?;
    if !args.dry_run {
        let output = Command::new("sbatch").arg(&path).output().context("cannot run sbatch")?;
        let (message, errors) =
            (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        if !output.status.success() && message.trim().is_empty() {
            bail!("sbatch failed: {}", errors.trim());
        }
        note(message.trim());
        // Submission succeeded, so this is the job's status under --sbatch=--wait.
        if !output.status.success() {
            bail!("a shard failed ({}); see {}", output.status, args.folder.display());
        }
    }
    let folder = args.folder.display();
    note(&format!("afterwards: cpa-bench merge {folder}/part-*.jsonl --output {folder}/all.jsonl"));
    Ok(())
}

/// Worst-case resources of one shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Resources {
    time: Duration,
    cores: usize,
    memory: u64,
    /// CPU time of all parts together.
    cpu: Duration,
}

impl Resources {
    fn of(jobs: &[Job], parts: usize, workers: usize, cores: Option<usize>) -> Resources {
        let limits = || jobs.iter().map(|job| job.configuration.limits);
        // The longest shard; five minutes are added for start-up.
        let wall = (0..parts)
            .map(|part| limits().skip(part).step_by(parts).map(|l| l.wall).sum::<Duration>())
            .max();
        let memory = limits().map(|l| l.memory).max().unwrap_or(0).saturating_mul(workers as u64);
        Resources {
            time: wall.unwrap_or_default() / workers as u32 + Duration::from_secs(300),
            cores: workers * cores.unwrap_or(1),
            // Headroom for the harness and for overshoot between polls.
            memory: memory.saturating_add(memory / 10 + 200_000_000),
            cpu: limits().map(|l| l.cpu).sum(),
        }
    }
}

fn script(args: &SubmitArgs, parts: usize, needs: &Resources, here: &Path) -> Result<String> {
    let folder = here.join(&args.folder);

    let program = env::current_exe()?;
    let minutes = needs.time.as_secs().div_ceil(60);
    let megabytes = needs.memory.div_ceil(1_000_000);
    let further: String = args.further.iter().map(|option| format!("#SBATCH {option}\n")).collect();
    let arguments: String =
        args.arguments.iter().map(|argument| format!(" {}", quoted(argument))).collect();
    let (folder, here) = (quoted(&folder.to_string_lossy()), quoted(&here.to_string_lossy()));
    let cores = needs.cores;
    Ok(format!(
        "#!/bin/sh\n#SBATCH --job-name=cpa-bench\n#SBATCH --array=1-{parts}\n#SBATCH --time={minutes}\n\
         #SBATCH --cpus-per-task={cores}\n#SBATCH --mem={megabytes}M\n#SBATCH --output={}/part-%a.out\n{further}\
         # Resubmitting skips completed runs.\n\
         part=${{SLURM_ARRAY_TASK_ID:?}}\ncd {here} || exit 1\n\
         exec {} run --shard \"$part/{parts}\" --resume --output {folder}/part-\"$part\".jsonl{arguments}\n",
        args.folder.display(),
        quoted(&program.to_string_lossy()),
    ))
}

/// Quotes a word for a POSIX shell.
fn quoted(text: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./=,:@%+".contains(c);
    if !text.is_empty() && text.chars().all(plain) {
        text.into()
    } else {
        format!("'{}'", text.replace('\'', "'\\''"))
    }
}

#[cfg(test)]
mod tests {
    use super::quoted;

    #[test]
    fn shell_quoting() {
        assert_eq!(
            ["a/b-c=1", "", "a b", "it's"].map(quoted),
            ["a/b-c=1", "''", "'a b'", "'it'\\''s'"]
        );
    }
}
