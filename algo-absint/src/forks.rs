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

/// The fewest functions in a wave for which threads are started.
const MIN_TASKS: usize = 8;

/// The log of each task, or why it has none.
pub(crate) type Logs<D> = Vec<Result<Log<D>, Stop>>;

/// The type of [`Forks::analyse_in_forks`], whose bounds not all domains meet.
type Analyse<D> = fn(&mut Forks<D>, &mut Pass<'_, D>, Vec<Task<D>>) -> Logs<D>;

/// The means to analyse functions in forks of a domain.
pub(crate) struct Forks<D: Interpretable> {
    workers: Option<Workers>,
    /// Started with the first large wave.
    pool: Option<ThreadPool>,
    analyse: Analyse<D>,
}

impl<D: Interpretable> Forks<D> {
    /// Without `workers`, the calling thread analyses one fork after the other.
    pub(crate) fn new(workers: Option<Workers>) -> Self
    where
        D: Parallel,
    {
        Self { workers, pool: None, analyse: Self::analyse_in_forks }
    }

    /// Analyses some functions, none of which needs the results of another.
    pub(crate) fn analyse(&mut self, pass: &mut Pass<'_, D>, tasks: Vec<Task<D>>) -> Logs<D> {
        (self.analyse)(self, pass, tasks)
    }

    /// Ends the threads.
    pub(crate) fn end(&mut self) {
        self.pool = None;
    }

    fn analyse_in_forks(&mut self, pass: &mut Pass<'_, D>, tasks: Vec<Task<D>>) -> Logs<D>
    where
        D: Parallel,
    {
        if let Some(workers) =
            self.workers.as_ref().filter(|_| self.pool.is_none() && tasks.len() >= MIN_TASKS)
        {
            let builder = ThreadPoolBuilder::new().num_threads(workers.count);
            self.pool = builder.stack_size(workers.stack_size).build().ok();
        }
        let costs = pass.all_costs();
        let Pass { cx, functions, findings, precision, watched, .. } = *pass;
        let analyse = |cx: &Cx, (task, mut fork): (Task<D>, D)| {
            let globals = &mut Globals::untracked();
            let mut own =
                Pass::new(cx, &mut fork, globals, functions, findings, precision, watched);
            own.summaries.costs = costs.clone();
            (own.analyse_task(&task), own.steps(), fork)
        };
        let jobs = Vec::from_iter(tasks.into_iter().map(|task| (task, pass.domain.fork())));
        let results: Vec<_> = match self.pool.as_ref().zip(self.workers.as_ref()) {
            Some((pool, workers)) if jobs.len() > 1 => {
                let cancel = cx.cancel_token();
                let on_worker = |job| analyse(&Cx::new((workers.budget)(), cancel.clone()), job);
                pool.install(|| jobs.into_par_iter().with_max_len(1).map(on_worker).collect())
            }
            _ => jobs.into_iter().map(|job| analyse(cx, job)).collect(),
        };
        let mut logs = Vec::new();
        for (mut log, steps, fork) in results {
            pass.transfers += steps;
            for arguments in log.iter_mut().flat_map(|log| log.calls.values_mut()) {
                pass.domain.adopt(&fork, arguments);
            }
            logs.push(log);
        }
        logs
    }
}
