// SPDX-License-Identifier: Apache-2.0
//! The queue of a run: its stages, their jobs, and the cores on which the jobs run.
//!
//! A *job* is one resumable computation, such as a worker or an engine. It runs as a [coroutine], one
//! quantum of steps at a time, and [policy] decides whose turn it is. The queue does not know what a job
//! computes, and knows a stage only by its entry in the schedule and its [`Profile`].
//!
//! A job exchanges results with the run only between two of its quanta. Its next quantum thus depends on
//! nothing that happens later, and a spare core can run that quantum *ahead* of its turn. The result is
//! looked at only when the turn has come, so the order of all events is the same on every machine.

mod coroutine;
mod policy;

use std::ops::{Index, IndexMut};
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use cpa_core::{Cx, Facts, Outcome, Reason, Stop};
use steps::Steps;

use self::coroutine::{Coroutine, JobLimits};
pub(crate) use self::coroutine::{Event, JobContext, JobResult, JobStatus, Quantum, Yielder};
pub(crate) use self::policy::Account;
use crate::resources::{Meter, memory_used, stack_size, trim_heap};
use crate::schedule::{Kind, Stage};
use crate::{Error, StageReport, Verifier, Work};

/// The percentage of the memory limit above which jobs are dropped.
const MEMORY_PRESSURE: u64 = 75;
/// How often the queue looks at the limits, and for idle cores.
const TICK: Duration = Duration::from_millis(5);
/// How long a run without a verdict waits at least for the reports of cancelled jobs.
const SHUTDOWN_GRACE: Duration = Duration::from_millis(500);

/// A job, by its stage and its position among the jobs of that stage.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct JobId {
    pub(crate) stage: Kind,
    pub(crate) index: usize,
}

/// The thread, the steps and the results of a job.
#[derive(Default)]
pub(crate) struct Job {
    /// The name, the configuration and the time slices of the job.
    pub(crate) stage: Stage,
    pub(crate) account: Account,
    /// The job's own store of facts, which is synchronised with a shared store between quanta.
    pub(crate) facts: Facts,
    pub(crate) status: JobStatus,
    pub(crate) report: StageReport,
    /// Whether the job reports what it has found so far when it is cut off. Such a job never runs
    /// ahead, so that a step limit cuts it off at the same point in each run.
    pub(crate) has_partial_results: bool,
    /// Whether the job waits for work from other jobs of its stage, and so gets no turn.
    pub(crate) is_idle: bool,
    /// Why the job was cancelled, if it was.
    pub(crate) dropped: Option<Stop>,
    /// The thread of the job, from its start until its last event.
    coroutine: Option<Coroutine>,
    /// The steps that the run had left at the end of the job's latest quantum.
    allowance: Steps,
    /// The number of the queue's turn in which the job last ran.
    latest_turn: u64,
    /// The growth of the process in bytes while the job ran.
    pub(crate) memory: u64,
}

impl Job {
    pub(crate) fn new(stage: Stage, account: Account) -> Self {
        let report = StageReport { name: stage.name.clone(), ..StageReport::default() };
        Self { stage, account, report, ..Self::default() }
    }

    /// Whether the job has started and not ended.
    pub(crate) fn is_alive(&self) -> bool {
        self.coroutine.is_some()
    }

    fn is_busy(&self) -> bool {
        self.coroutine.as_ref().is_some_and(Coroutine::is_busy)
    }

    fn may_run_ahead(&self) -> bool {
        !self.has_partial_results
            && !self.is_idle
            && self.coroutine.as_ref().is_some_and(|it| !it.has_grant())
    }

    /// Lets the job run its next quantum, unless it has been granted that quantum already.
    fn grant(&mut self) {
        if let Some(coroutine) = &mut self.coroutine {
            coroutine.grant(self.account.next_quantum().min(self.allowance));
        }
    }

    /// Takes over the last `report` of the job.
    fn keep_report(&mut self, report: StageReport) {
        let StageReport { name, cpu_time, .. } = std::mem::take(&mut self.report);
        self.report = StageReport { name, cpu_time, ..report };
        if let Some(stop) = &self.dropped
            && self.report.is_cancelled()
        {
            self.report.outcome = Some(Outcome::unknown(Reason::Stopped(stop.clone())));
        }
    }
}

/// What a stage declares about itself, besides what the schedule says.
#[derive(Clone, Copy, Default)]
pub(crate) struct Profile {
    /// Whether the stage proves checks without a pass. Its steps are reported [as such](Work::is_search),
    /// and a comparison limits them.
    pub(crate) is_search: bool,
    pub(crate) job_order: JobOrder,
}

/// Which job of a stage gets the next quantum.
#[derive(Clone, Copy, Default)]
pub(crate) enum JobOrder {
    /// The running job that has waited longest.
    #[default]
    RoundRobin,
    /// The running job with the fewest steps.
    FewestSteps,
    /// The job that [policy] picks by the time slices of the jobs. The stage starts it if necessary.
    TimeSlices,
}

/// A stage in the queue. Its jobs divide its share of the steps among themselves.
pub(crate) struct Entry {
    pub(crate) stage: Stage,
    pub(crate) profile: Profile,
    pub(crate) account: Account,
    pub(crate) jobs: Vec<Job>,
}

/// What a turn has ended with.
pub(crate) enum Turn {
    Done(Box<Quantum>),
    /// Memory runs short for the run or for a stage, and this job has the most.
    MemoryPressure(JobId),
    /// The run has reached a limit.
    CutOff,
}

/// The stages of a run, at most one of each kind.
pub(crate) struct Queue<'a> {
    verifier: &'a Verifier,
    meter: Arc<Meter>,
    /// The number of jobs that may run at the same time.
    pub(crate) cores: usize,
    /// Whether another queue of the same run follows this one, and needs memory too.
    pub(crate) has_successor: bool,
    entries: Vec<Entry>,
    turns: u64,
    /// The threads of jobs that have ended, until they have freed their memory.
    retired: Vec<JoinHandle<()>>,
    /// The resident bytes at the last observation.
    memory: u64,
}

impl<'a> Queue<'a> {
    pub(crate) fn new(verifier: &'a Verifier, meter: &Arc<Meter>) -> Self {
        let cores = verifier.cores();
        let (has_successor, entries, turns, retired, memory) = Default::default();
        Self {
            verifier,
            meter: Arc::clone(meter),
            cores,
            has_successor,
            entries,
            turns,
            retired,
            memory,
        }
    }

    /// Appends `stage`. The queue must have no stage of that kind.
    pub(crate) fn add_stage(&mut self, stage: Stage, profile: Profile) {
        let account = Account::new(&stage);
        self.entries.push(Entry { stage, profile, account, jobs: Vec::new() });
    }

    /// Takes a stage out of the queue. Its jobs stay paused.
    pub(crate) fn remove_stage(&mut self, stage: Kind) -> Entry {
        let mut entries = self.entries.extract_if(.., |entry| entry.stage.kind == stage);
        entries.next().expect("the queue has the stage")
    }

    /// Gives a stage a further job with the name and the configuration of the stage.
    pub(crate) fn add_job(&mut self, stage: Kind) -> JobId {
        let entry = &mut self[stage];
        entry.jobs.push(Job::new(entry.stage.clone(), Account::default()));
        JobId { stage, index: entry.jobs.len() - 1 }
    }

    pub(crate) fn get(&self, stage: Kind) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.stage.kind == stage)
    }

    /// The stages that have not ended, beginning with the one that is furthest behind its share.
    pub(crate) fn waiting(&self) -> Vec<Kind> {
        let mut waiting = Vec::from_iter(self.entries.iter().filter(|it| !it.account.has_ended));
        waiting.sort_by(|one, other| one.account.compare(&other.account));
        waiting.into_iter().map(|entry| entry.stage.kind).collect()
    }

    /// The jobs of a stage; none if the queue lacks the stage.
    pub(crate) fn jobs(&self, stage: Kind) -> impl Iterator<Item = JobId> + use<> {
        let count = self.get(stage).map_or(0, |entry| entry.jobs.len());
        (0..count).map(move |index| JobId { stage, index })
    }

    pub(crate) fn all_jobs(&self) -> impl Iterator<Item = JobId> {
        self.entries.iter().flat_map(|entry| self.jobs(entry.stage.kind))
    }

    /// The job that gets the next quantum of a stage; `None` if all have ended, or the queue lacks the stage.
    pub(crate) fn next_job(&self, stage: Kind) -> Option<JobId> {
        let entry = self.get(stage)?;
        let ready = self.jobs(stage).filter(|&job| self[job].is_alive() && !self[job].is_idle);
        match entry.profile.job_order {
            JobOrder::RoundRobin => ready.min_by_key(|&job| self[job].latest_turn),
            JobOrder::FewestSteps => ready.min_by_key(|&job| self[job].account.steps),
            JobOrder::TimeSlices => {
                let accounts = Vec::from_iter(entry.jobs.iter().map(|job| job.account.clone()));
                policy::next(&accounts).map(|index| JobId { stage, index })
            }
        }
    }

    /// The [next job](Self::next_job) of a stage. Ends the stage if there is none.
    pub(crate) fn next_job_or_end(&mut self, stage: Kind) -> Option<JobId> {
        let job = self.next_job(stage);
        self[stage].account.has_ended = job.is_none();
        job
    }

    /// Starts the thread of a job, which calls `work` in its first quantum. A solver that cannot pause
    /// gets at most the steps that are left in `cx`.
    pub(crate) fn start(
        &mut self,
        cx: &Cx,
        id: JobId,
        work: impl FnOnce(&mut JobContext) -> JobResult + Send + 'static,
    ) -> Result<(), Error> {
        let stage = &self[id].stage;
        let limits = JobLimits {
            meter: Arc::clone(&self.meter),
            max_steps: stage.max_steps.unwrap_or(Steps::MAX).min(cx.allowance()),
            takes_turns: stage.time_slice.is_some() || self.entries.len() > 1,
        };
        let stack = stack_size(self.all_jobs().count());
        let builder = thread::Builder::new().name(stage.name.clone()).stack_size(stack);
        let job = &mut self[id];
        (job.dropped, job.allowance) = (None, limits.max_steps);
        job.coroutine = Some(Coroutine::spawn(builder, limits, work).map_err(Error::Thread)?);
        self.memory = memory_used().unwrap_or(0);
        Ok(())
    }

    /// Waits for the next quantum of a job that is alive. Meanwhile the spare cores work for the `ready`
    /// stages.
    pub(crate) fn take_turn(&mut self, cx: &Cx, id: JobId, ready: &[Kind]) -> Turn {
        self.turns += 1;
        self[id].latest_turn = self.turns;
        self[id].grant();
        loop {
            self.run_ahead(ready);
            let quantum = self[id].coroutine.as_mut().expect("the job is alive").receive(TICK);
            self.observe(id);
            if let Some(quantum) = quantum {
                return Turn::Done(quantum.into());
            }
            if let Some(largest) = self.relieve_memory_pressure() {
                return Turn::MemoryPressure(largest);
            }
            if cx.check().is_err() {
                return Turn::CutOff;
            }
        }
    }

    /// Lets the idle cores run the quanta whose turns come next.
    fn run_ahead(&mut self, ready: &[Kind]) {
        if self.cores == 1 {
            return;
        }
        let first_of = |queue: &Self, stage: Kind| {
            let paused = queue.jobs(stage).filter(|&job| queue[job].may_run_ahead());
            paused.min_by(|&one, &other| queue[one].account.compare(&queue[other].account))
        };
        while self.all_jobs().filter(|&job| self[job].is_busy()).count() < self.cores
            && let Some(job) = ready.iter().find_map(|&stage| first_of(self, stage))
        {
            self[job].grant();
        }
    }

    /// Counts the steps of a quantum for its job, its stage and the run, and tells the observer.
    pub(crate) fn charge(&mut self, cx: &Cx, id: JobId, quantum: &Quantum) {
        let &Quantum { steps, billed, status, ref event } = quantum;
        steps::advance(steps);
        self.verifier.observer.worked(&Work {
            is_search: self[id.stage].profile.is_search,
            stage: &self[id].stage.name,
            pass: status.pass,
            steps,
            ends_pass: matches!(event, Event::PassResult { is_complete: true }),
        });
        self[id.stage].account.charge(steps, billed);
        let job = &mut self[id];
        job.account.expect(status.convergence);
        job.account.charge(steps, billed);
        (job.status, job.allowance) = (status, cx.allowance());
        if let Event::Ended(result) = event {
            if let Ok((report, _)) = &**result {
                job.keep_report(report.clone());
            }
            self.retire(id);
        }
    }

    /// Measures CPU time and memory. The change in resident memory is split between the job whose turn
    /// it is and those that run ahead.
    fn observe(&mut self, current: JobId) {
        self.meter.poll();
        let running =
            Vec::from_iter(self.all_jobs().filter(|&it| it == current || self[it].is_busy()));
        let before = std::mem::replace(&mut self.memory, memory_used().unwrap_or(0));
        let growth = (self.memory as i64 - before as i64) / running.len() as i64;
        let (observer, is_freeing) = (&self.verifier.observer, !self.retired.is_empty());
        for id in running {
            let job = &mut self[id];
            let Some(coroutine) = &mut job.coroutine else { continue };
            let time = coroutine.take_cpu_time();
            job.report.cpu_time += time;
            observer.charged(&job.stage.name, time);
            if growth > 0 || !is_freeing {
                job.memory = job.memory.saturating_add_signed(growth);
            }
        }
    }

    /// Releases the memory of ended jobs to the operating system. If a stage exceeds its share of the
    /// memory limit, returns its job with the most memory. Near the limit, returns that of all jobs. The only job
    /// that is left may use all the memory.
    fn relieve_memory_pressure(&mut self) -> Option<JobId> {
        let was_freeing = !self.retired.is_empty();
        self.retired.retain(|thread| !thread.is_finished());
        if was_freeing && self.retired.is_empty() {
            trim_heap();
            self.memory = memory_used().unwrap_or(0);
        }
        let limit = self.verifier.config.memory?;
        if self.memory > limit.0 {
            self.meter.note_memory_out();
        }
        let left = self.all_jobs().filter(|&job| !self[job].account.has_ended).count();
        let percent = limit.0 / 100;
        let has_too_much = |entry: &&Entry| {
            let used: u64 = entry.jobs.iter().map(|job| job.memory).sum();
            entry.stage.max_memory.is_some_and(|share| used > percent * u64::from(share))
        };
        let largest = match self.entries.iter().find(has_too_much) {
            Some(entry) => self.jobs(entry.stage.kind).max_by_key(|&job| self[job].memory),
            None if self.memory <= percent * MEMORY_PRESSURE => None,
            None => self.all_jobs().max_by_key(|&job| self[job].memory),
        };
        let is_shared = left > 1 || self.has_successor;
        largest.filter(|&job| is_shared && self.retired.is_empty() && self[job].memory > 0)
    }

    /// Ends a job without waiting for its report. Its thread frees its memory in the background.
    pub(crate) fn retire(&mut self, id: JobId) {
        let job = &mut self[id];
        job.account.end();
        job.memory = 0;
        let thread = job.coroutine.take().map(Coroutine::retire);
        self.retired.extend(thread);
    }

    /// Ends `jobs` at a `limit`, or without one if their results are no longer needed. Returns those of
    /// their last quanta that are to be committed. Of the other quanta, only the statistics are kept.
    pub(crate) fn stop(&mut self, jobs: &[JobId], limit: Option<&Stop>) -> Vec<(JobId, Quantum)> {
        let jobs = Vec::from_iter(jobs.iter().copied().filter(|&job| self[job].is_alive()));
        for &id in &jobs {
            self[id].coroutine.iter_mut().for_each(Coroutine::cancel);
            self[id].dropped = Some(limit.cloned().unwrap_or(Stop::Cancelled));
        }
        let least = if limit.is_some() { SHUTDOWN_GRACE } else { Duration::ZERO };
        let grace = self.verifier.shutdown_grace.map_or(Duration::MAX, |grace| grace.max(least));
        // How far a job has run ahead depends on the machine, but so does such a limit.
        let is_arbitrary = matches!(limit, Some(Stop::Timeout | Stop::Cancelled));
        let (start, mut quanta) = (Instant::now(), Vec::new());
        for id in jobs {
            let is_awaited = limit.is_some() && self[id].has_partial_results;
            let grace = if is_awaited { Duration::MAX } else { grace };
            let mut report = StageReport::default();
            while let Some(coroutine) = &mut self[id].coroutine
                && let Some(quantum) = coroutine.receive(grace.saturating_sub(start.elapsed()))
            {
                self.observe(id);
                if let Event::Ended(result) = &quantum.event {
                    if let Ok((last, _)) = &**result {
                        report = StageReport { outcome: None, ..last.clone() };
                    }
                    self.retire(id);
                }
                if is_awaited || is_arbitrary {
                    quanta.push((id, quantum));
                }
            }
            self[id].keep_report(report);
            self.retire(id);
        }
        if self.verifier.shutdown_grace.is_none() {
            self.retired.drain(..).for_each(|thread| thread.join().expect("jobs catch panics"));
        }
        quanta
    }
}

impl Index<Kind> for Queue<'_> {
    type Output = Entry;

    fn index(&self, stage: Kind) -> &Entry {
        self.get(stage).expect("only a stage of the queue gets a turn")
    }
}

impl IndexMut<Kind> for Queue<'_> {
    fn index_mut(&mut self, stage: Kind) -> &mut Entry {
        let entry = self.entries.iter_mut().find(|entry| entry.stage.kind == stage);
        entry.expect("only a stage of the queue gets a turn")
    }
}

impl Index<JobId> for Queue<'_> {
    type Output = Job;

    fn index(&self, id: JobId) -> &Job {
        &self[id.stage].jobs[id.index]
    }
}

impl IndexMut<JobId> for Queue<'_> {
    fn index_mut(&mut self, id: JobId) -> &mut Job {
        &mut self[id.stage].jobs[id.index]
    }
}
