// SPDX-License-Identifier: Apache-2.0
//! The analysis of several functions of a modular pass at the same time.
//!
//! Each gets a fork of the domain, and the results are taken over in a fixed order. So they do not depend
//! on the number of threads, or on which one ends first.

use cpa_core::domain::{Globals, Interpretable, Parallel};
use cpa_core::{Cx, Stop, Workers};
use rayon::prelude::*;
use rayon::{ThreadPool, ThreadPoolBuilder};

use crate::findings::Log;
use crate::iterator::Pass;
use crate::modular::Task;

/// The fewest jobs for which threads are started.
const MIN_JOBS: usize = 2;

/// The log of each task, or why it has none.
pub(crate) type Logs = Vec<Result<Log, Stop>>;

/// The type of [`Forks::analyse_in_forks`], whose bounds not all domains meet.
type Analyse = fn(&mut Forks, &mut Pass<'_>, Vec<Task>) -> Logs;

/// The threads for jobs that do not depend on each other.
pub(crate) struct Threads {
    workers: Option<Workers>,
    /// It is started when it is first needed.
    pool: Option<ThreadPool>,
}

impl Threads {
    /// Without `workers`, the calling thread does one job after the other.
    pub(crate) fn new(workers: Option<Workers>) -> Self {
        Self { workers, pool: None }
    }

    /// The results of some jobs, in their order.
    pub(crate) fn map<J: Send, R: Send>(
        &mut self,
        cx: &Cx,
        jobs: Vec<J>,
        work: impl Fn(&Cx, J) -> R + Sync,
    ) -> Vec<R> {
        if let Some(workers) =
            self.workers.as_ref().filter(|_| self.pool.is_none() && jobs.len() >= MIN_JOBS)
        {
            let builder = ThreadPoolBuilder::new().num_threads(workers.count);
            self.pool = builder.stack_size(workers.stack_size).build().ok();
        }
        match self.pool.as_ref().zip(self.workers.as_ref()) {
            Some((pool, workers)) if jobs.len() > 1 => {
                let cancel = cx.cancel_token();
                let on_worker = |job| work(&Cx::new((workers.budget)(), cancel.clone()), job);
                pool.install(|| jobs.into_par_iter().with_max_len(1).map(on_worker).collect())
            }
            _ => jobs.into_iter().map(|job| work(cx, job)).collect(),
        }
    }
}

/// The means to analyse functions in forks of a domain.
pub(crate) struct Forks {
    threads: Threads,
    analyse: Analyse,
}

impl Forks {
    /// Without `workers`, the calling thread analyses one fork after the other.
    pub(crate) fn new<D: Interpretable + Parallel>(workers: Option<Workers>) -> Self {
        Self { threads: Threads::new(workers), analyse: Self::analyse_in_forks::<D> }
    }

    /// Analyses some functions, none of which needs the results of another.
    pub(crate) fn analyse(&mut self, pass: &mut Pass<'_>, tasks: Vec<Task>) -> Logs {
        (self.analyse)(self, pass, tasks)
    }

    /// Ends the threads.
    pub(crate) fn end(&mut self) {
        self.threads.pool = None;
    }

    fn analyse_in_forks<D: Interpretable + Parallel>(
        &mut self,
        pass: &mut Pass<'_>,
        tasks: Vec<Task>,
    ) -> Logs {
        let costs = pass.all_costs();
        let Pass { cx, functions, findings, precision, watched, .. } = *pass;
        let analyse = |cx: &Cx, (task, mut fork): (Task, D)| {
            let globals = &mut Globals::untracked();
            let mut own =
                Pass::new(cx, &mut fork, globals, functions, findings, precision, watched);
            own.summaries.costs = costs.clone();
            (own.analyse_task(&task), own.steps(), fork)
        };
        let domain = pass.domain.get_mut::<D>();
        let jobs = Vec::from_iter(tasks.into_iter().map(|task| (task, domain.fork())));
        let results = self.threads.map(cx, jobs, analyse);
        let mut logs = Vec::new();
        for (mut log, steps, fork) in results {
            pass.transfers += steps;
            for arguments in log.iter_mut().flat_map(|log| log.calls.values_mut()) {
                domain.adopt(&fork, arguments.get_mut::<D>());
            }
            logs.push(log);
        }
        logs
    }
}
