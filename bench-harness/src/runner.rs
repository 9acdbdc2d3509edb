// SPDX-License-Identifier: Apache-2.0
//! Parallel execution of jobs on a rayon thread pool.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};
use std::{fs, io};

use anyhow::{Context, Error, Result, ensure};
use file_io::shown;
use itertools::Itertools;
use plain_text::from_os;
use rayon::prelude::*;
use serde_json::json;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::flag;

use crate::answer::{ABSTRACT_VIOLATION, Answer, Cause, Verdict};
use crate::budget::Budget;
use crate::cgroup::Cgroups;
use crate::configuration::{ABSTRACTED, Configuration, Job};
use crate::console::{Progress, note};
use crate::files::relative;
use crate::limits::{Outcome, Supervisor, Termination};
use crate::logs::{self, Logs};
use crate::result::{Key, Record, Status, TaskFiles, Writer};
use crate::summary::Counts;
use crate::sweeper::Sweeper;
use crate::task::Task;
use crate::{provenance, result, sys, validation};

/// Settings shared by all runs.
#[derive(Debug)]
pub(crate) struct RunSettings {
    /// Number of parallel runs.
    pub workers: usize,
    /// Processor cores per run.
    pub cores: usize,
    /// Pin runs to dedicated cores. Requires `workers * cores` available cores.
    pub pin: bool,
    /// The directory that recorded paths are relative to.
    pub results: PathBuf,
    /// How usage is measured.
    pub cgroups: Cgroups,
    /// Whether the evidence for each verdict is checked.
    pub validate: bool,
    /// The number of runs in all shards.
    pub planned: usize,
}

/// Starts the jobs in order and writes each record as soon as its run ends. Returns fewer records
/// than jobs only if a signal interrupted it or the budget ran out. On an error, running tools are
/// killed and written records are kept.
pub(crate) fn run(
    plan: &RunSettings,
    jobs: &[Job],
    budget: &Budget,
    writer: &mut Writer,
    logs: Option<&Logs>,
) -> Result<Vec<Record>> {
    let _sweeper = Sweeper::start().context("cannot start /bin/sh")?;
    let stopped = catch_interrupts()?;
    let stop = || stopped.load(Ordering::Relaxed);
    let pool = rayon::ThreadPoolBuilder::new().num_threads(plan.workers).build()?;
    if plan.pin {
        let cores = sys::cores(plan.workers * plan.cores);
        let shares = cores.chunks_exact(plan.cores).collect_vec();
        let pinned = pool.broadcast(|worker| sys::pin(shares[worker.index()]));
        pinned.into_iter().collect::<io::Result<()>>().context("cannot pin runs to cores")?;
    }
    let progress = Progress::new(jobs.len());
    let mut records = Vec::new();
    let output = Mutex::new((writer, &mut records, Counts::default()));
    let process = |job: &Job| -> Result<()> {
        let attempt = || -> Result<_> {
            let scratch = tempfile::tempdir()?;
            let record = run_one(plan, job, scratch.path(), &stop)?;
            // After a take-over, the logs too belong to the successor.
            output.lock().expect("workers do not panic").0.require_current()?;
            Ok((scratch, record))
        };
        let was_suspended = |it: &Record| it.status == Status::Timeout && it.is_cut_short();
        let (scratch, record) = match attempt()? {
            (_, Some(record)) if was_suspended(&record) => attempt()?,
            first => first,
        };
        let kept = logs.map_or(Ok(()), |logs| logs.keep(job, scratch.path()));
        let Some(mut record) = record else { return kept };
        // A measurement is recorded even if its log is lost.
        let has_main = scratch.path().join(logs::MAIN).exists();
        let log = if has_main { logs::MAIN } else { logs::ABSTRACTION };
        let log = logs.filter(|_| kept.is_ok()).map(|logs| logs.path(job, log));
        record.log = log.map(|log| from_os(relative(&log, &plan.results)));
        budget.charge(job.cpu_limit(), total_cpu(&record));
        let (writer, records, counts) = &mut *output.lock().expect("workers do not panic");
        counts.add(&record);
        progress.advance(&format!(
            "{} correct, {} wrong",
            counts.solved(),
            counts.of(Status::Wrong)
        ));
        if let (Status::Wrong | Status::Crash, Some(reason)) = (record.status, &record.reason) {
            progress.message(&format!("{}: {}: {reason}", record.status.name(), record.task));
        }
        let lost = |_: &Error| progress.message(&format!("not written: {}", json!(record)));
        writer.append(&record).inspect_err(lost)?;
        records.push(record);
        kept
    };
    let abort = |_: &Error| stopped.store(true, Ordering::Relaxed);
    let queue =
        jobs.iter().take_while(|job| !stop() && budget.reserve(job.cpu_limit())).par_bridge();
    pool.install(|| queue.try_for_each(|job| process(job).inspect_err(abort)))?;
    Ok(records)
}

/// Installs handlers for SIGINT, SIGTERM and SIGHUP, and returns a flag that the first such signal
/// sets. A second signal has its default effect.
fn catch_interrupts() -> Result<Arc<AtomicBool>> {
    let flag = Arc::new(AtomicBool::new(false));

    for signal in [SIGINT, SIGTERM, SIGHUP] {
        // In this order, so that the first signal finds the flag unset and does not end the
        // program.
        flag::register_conditional_default(signal, Arc::clone(&flag))?;
        flag::register(signal, Arc::clone(&flag))?;
    }
    Ok(flag)
}

/// Executes `job` and returns its record; `None` if the run was interrupted. The logs are left in
/// the empty folder `scratch`.
fn run_one(
    plan: &RunSettings,
    job: &Job,
    scratch: &Path,
    stop: &dyn Fn() -> bool,
) -> Result<Option<Record>> {
    let Job { configuration, task, .. } = job;
    let Configuration { tool, limits, .. } = &**configuration;
    let checksum = job.checksum();
    let started = provenance::unix_seconds(SystemTime::now());
    // Each run gets an empty working directory.
    let work = scratch.join("work");
    fs::create_dir(&work)?;
    let path = scratch.join(logs::MAIN);
    let check = tool.description.validation.as_ref().filter(|_| plan.validate);
    let evidence = check.map_or(&[][..], |check| &check.options);
    let supervisor = Supervisor { limits: *limits, cgroups: &plan.cgroups, stop };
    let extra = [evidence, &configuration.verdict_options()].concat();
    let run_on = |task: &Task, template, log: &Path| {
        let arguments = configuration.arguments(template, &extra, task, plan.cores);
        tool.run(&arguments, &work, log, &supervisor)
    };
    let run = |template, log: &Path| run_on(task, template, log);
    let command = &tool.description.command[1..];
    let (answer, outcome) = match &configuration.abstraction {
        None => run(command, &path)?,
        Some(step) => {
            let arguments = step.arguments(&step.tool.description.command[1..], &[], task, 1);
            let log = scratch.join(logs::ABSTRACTION);
            let first = step.tool.run(&arguments, &work, &log, &supervisor)?;
            let program = work.join(ABSTRACTED);
            let abstracted = Task { inputs: vec![program.clone()], ..task.clone() };
            after_abstraction(first, &program, || run_on(&abstracted, command, &path))?
        }
    };
    let mut is_cut_short = outcome.end.is_cut_short();
    if outcome.end == Termination::Interrupted || (is_cut_short && stop()) {
        return Ok(None);
    }
    let (status, reason) = result::judge(task.expected.as_ref(), &answer, &outcome, limits);
    let mut checked = None;
    if let (Some(check), Status::Correct | Status::Wrong | Status::Unjudged) = (check, status) {
        let (second, outcome) = run(&check.arguments, &scratch.join(logs::VALIDATION))?;
        if outcome.end == Termination::Interrupted {
            return Ok(None);
        }
        is_cut_short |= outcome.end.is_cut_short();
        checked = Some(validation::judge(&answer, &second, &outcome, seconds(outcome.cpu)));
    }
    let recorded = |path: &PathBuf| from_os(relative(path, &plan.results));
    Ok(Some(Record {
        task: task.name.clone(),
        category: task.category.clone(),
        property: task.property.clone(),
        expected: task.expected.as_ref().map(|expected| expected.text()),
        verdict: answer.verdict,
        subproperty: answer.violated.filter(|name| *name != task.property),
        status,
        reason,
        cause: answer.cause.filter(|_| status == Status::Unknown),
        cpu_s: seconds(outcome.cpu),
        wall_s: seconds(outcome.wall),
        memory_bytes: outcome.memory,
        exit_code: match outcome.end {
            Termination::Exited(code) => Some(code),
            _ => None,
        },
        tool: tool.name.clone(),
        options: configuration.options.clone(),
        timelimit_s: seconds(limits.cpu),
        memlimit_bytes: limits.memory,
        config: configuration.name.clone(),
        parameter: configuration.parameter.clone(),
        measured_by: Some(plan.cgroups.name().into()),
        statistics: answer.statistics,
        validation: checked,
        checksum: (!is_cut_short).then_some(checksum),
        planned: Some(plan.planned),
        position: Some(job.position),
        log: None,
        files: Some(TaskFiles {
            definition: recorded(&task.definition),
            inputs: task.inputs.iter().map(recorded).collect(),
            property: recorded(&task.property_file),
        }),
        started_unix_s: Some(started),
    }))
}

/// The statistic with the CPU seconds of an abstraction step, which `cpu_s` does not include.
pub(crate) const ABSTRACTION_TIME: &str = "Time for program abstraction";

/// The CPU time of a run with its abstraction step.
pub(crate) fn total_cpu(record: &Record) -> Duration {
    let step = record.statistics.get(ABSTRACTION_TIME).copied().unwrap_or(0.0);
    Duration::try_from_secs_f64(record.cpu_s + step).unwrap_or_default()
}

/// Verifies the abstracted `program` if the step that writes it succeeded, and otherwise gives the
/// step's reason. A violation may be spurious, so it counts as unknown.
fn after_abstraction(
    (said, step): (Answer, Outcome),
    program: &Path,
    verify: impl FnOnce() -> Result<(Answer, Outcome)>,
) -> Result<(Answer, Outcome)> {
    let unknown = |cause, reason: String| Answer {
        cause: Some(cause),
        verdict: Some(Verdict::Unknown),
        reason: Some(reason),
        ..Answer::default()
    };
    let (mut answer, outcome) = if step.end == Termination::Exited(0) && program.is_file() {
        verify()?
    } else {
        let reason = ["no abstracted program"].into_iter().chain(said.explanation()).join(": ");
        let limit = said.cause.filter(|it| matches!(it, Cause::TimeLimit | Cause::MemoryLimit));
        let answer = unknown(limit.unwrap_or(Cause::NoAbstraction), reason);
        let nothing = Outcome { cpu: Duration::ZERO, wall: Duration::ZERO, ..step };
        (Answer { panic: said.panic, ..answer }, nothing)
    };
    if answer.verdict == Some(Verdict::False) {
        answer = unknown(Cause::AbstractViolation, ABSTRACT_VIOLATION.into());
    }
    answer.statistics.insert(ABSTRACTION_TIME.into(), seconds(step.cpu));
    Ok((answer, outcome))
}

/// Converts a duration to seconds, rounded to 0.1 ms.
fn seconds(duration: Duration) -> f64 {
    (duration.as_secs_f64() * 1e4).round() / 1e4
}

/// Returns the `jobs` that have no up-to-date record, and removes their outdated records from
/// `records`. Fails if a record was made with different options or limits.
pub(crate) fn remaining(
    jobs: Vec<Job>,
    records: &mut Vec<Record>,
    path: &Path,
) -> Result<Vec<Job>> {
    let configurations: BTreeMap<String, &Configuration> =
        jobs.iter().map(|job| (job.configuration.column(), &*job.configuration)).collect();
    for record in &*records {
        let known = configurations.get(&record.column().unwrap_or_default());
        // Records of other configurations are kept unchecked.
        let same = known.is_none_or(|configuration| {
            record.options == configuration.options
                && record.timelimit_s == seconds(configuration.limits.cpu)
                && record.memlimit_bytes == configuration.limits.memory
        });
        let message = "was made with other limits or options; use those, or another --output";
        ensure!(same, "{} {message}", shown(path));
    }
    let (by_key, all) =
        (BTreeMap::from_iter(jobs.iter().map(|job| (job.key(), job))), records.len());
    records.retain(|record| {
        by_key.get(&record.key()).is_none_or(|job| {
            record.tool == job.configuration.tool.name && record.checksum == Some(job.checksum())
        })
    });
    if records.len() < all {
        let count = all - records.len();
        note(&format!(
            "{count} runs are repeated: they were killed, or their task or tool has changed"
        ));
    }
    let done: BTreeSet<Key> = records.iter().map(Record::key).collect();
    Ok(jobs.into_iter().filter(|job| !done.contains(&job.key())).collect())
}
