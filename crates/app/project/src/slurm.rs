// SPDX-License-Identifier: Apache-2.0
//! Submits the shards of a project as an array job. Their results meet in the cache.

use std::num::NonZeroUsize;
use std::time::Duration;

use bytesize::ByteSize;
use cluster::{ArrayJob, quoted_path};

use crate::Args;
use crate::file::Proof;

/// The wall time that is reserved for a proof, as a multiple of its limit of CPU time.
const WALL_TIME_FACTOR: u32 = 2;

/// Submits at most `parts` shards, and returns what the user is told.
pub(crate) fn submit(proofs: &[Proof], parts: usize, args: &Args) -> Result<String, String> {
    let cache = args.cache.as_ref().expect("--slurm requires --cache");
    let mut before =
        format!("--project {} --cache {}", quoted_path(&args.project), quoted_path(cache));
    if let Some(directory) = &args.output_path {
        before += &format!(" --output-path {}/part-\"$part\"", quoted_path(directory));
    }
    let workers = args.jobs.map_or(1, NonZeroUsize::get);
    let mut after = vec![format!("--jobs={workers}")];
    after.extend(args.timelimit.iter().map(|limit| format!("--timelimit={limit}")));
    after.extend(args.names.iter().map(ToString::to_string));
    let memory = |proof: &Proof| Some(proof.option("--memlimit")?.parse::<ByteSize>().ok()?.0);
    let memory: Option<Vec<_>> =
        proofs.iter().map(|proof| memory(proof).filter(|&it| it > 0)).collect();
    let cores = proofs.iter().filter_map(|proof| proof.option("--cores")?.parse().ok());
    let job = ArrayJob {
        name: "cpa-verify",
        folder: &cache.join("slurm"),
        parts: parts.min(proofs.len()),
        times: proofs.iter().map(wall_time).collect::<Result<_, _>>()?,
        workers,
        cores: cores.fold(1, usize::max),
        memory: memory.and_then(|limits| limits.into_iter().max()),
        options: &args.sbatch,
        before,
        after: &after,
    };
    let submission = cluster::submit(&job.write()?)?;
    Ok(format!(
        "{}: {} proofs in {} shards, with logs in {}\n\
         Afterwards, the same command without --slurm and --sbatch gives the table.\n",
        submission.message,
        proofs.len(),
        job.parts,
        job.folder.display()
    ))
}

fn wall_time(proof: &Proof) -> Result<Duration, String> {
    if proof.problem.is_some() {
        return Ok(Duration::ZERO);
    }
    let limit = proof.time_limit();
    limit.and_then(|limit| limit.checked_mul(WALL_TIME_FACTOR)).ok_or_else(|| {
        format!(
            "{}: SLURM needs a time limit for '{}'; pass one such as --timelimit 60s",
            proof.place, proof.name
        )
    })
}
