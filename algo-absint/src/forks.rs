// SPDX-License-Identifier: Apache-2.0
//! The analysis of several functions of a modular pass at the same time.
//!
//! Each gets a fork of the domain, and the results are taken over in a fixed order. So they do not depend
//! on the number of threads, or on which one ends first.

use cpa_core::domain::{Globals, Interpretable, Parallel};
use cpa_core::{Cx, Stop, Workers};

use crate::findings::Log;
use crate::iterator::Pass;
use crate::modular::Task;
use crate::threads::Threads;

/// The log of each task, or why it has none.
pub(crate) type Logs = Vec<Result<Log, Stop>>;

/// The function-pointer type of [`Forks::analyse_in_forks`], whose trait bounds not all domains
/// meet.
type Analyse = fn(&mut Forks, &mut Pass<'_>, Vec<Task>) -> Logs;

/// Analyses the functions of a modular pass in forks of the domain, on worker threads if there are
/// any.
pub(crate) struct Forks {
    threads: Threads,
    analyse: Analyse,
}

impl Forks {
    /// Prepares analyses in forks of a domain of type `D`. Without `workers`, the calling thread
    /// analyses one fork after the other.
    pub(crate) fn new<D: Interpretable + Parallel>(workers: Option<Workers>) -> Self {
        Self { threads: Threads::new(workers), analyse: Self::analyse_in_forks::<D> }
    }

    /// Analyses some functions, none of which needs the results of another.
    pub(crate) fn analyse(&mut self, pass: &mut Pass<'_>, tasks: Vec<Task>) -> Logs {
        (self.analyse)(self, pass, tasks)
    }

    /// Shuts down the worker threads.
    pub(crate) fn end(&mut self) {
        self.threads.end();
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
            Ok((own.analyse_task(&task), own.steps(), fork))
        };
        let domain = pass.domain.get_mut::<D>();
        let jobs = Vec::from_iter(tasks.into_iter().map(|task| (task, domain.fork())));
        let results = self.threads.map(cx, jobs, analyse);
        let mut logs = Vec::new();
        for result in results {
            let (mut log, steps, fork) = match result {
                Ok(analysed) => analysed,
                Err(stop) => {
                    logs.push(Err(stop));
                    continue;
                }
            };
            pass.transfers += steps;
            for arguments in log.iter_mut().flat_map(|log| log.calls.values_mut()) {
                domain.adopt(&fork, arguments.get_mut::<D>());
            }
            logs.push(log);
        }
        logs
    }
}
