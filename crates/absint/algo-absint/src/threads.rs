// SPDX-License-Identifier: Apache-2.0
//! Runs independent jobs on several threads, with the same effect on the budget as on one.
//!
//! A job on another thread does not check the budget itself. It sends its steps at each check, and the
//! calling thread repeats those checks, job after job. So the analysis pauses and stops at the same
//! points whatever the number of threads.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::mpsc::{self, Receiver, SyncSender};

use cpa_core::{Budget, Cx, Stop, Workers};
use rayon::{ThreadPool, ThreadPoolBuilder};
use steps::{Steps, Stopwatch};

/// The fewest jobs for which threads are started.
const MIN_JOBS: usize = 2;
/// The maximum number of budget checks by which a job may run ahead of the calling thread.
const MAX_LEAD: usize = 1024;

/// A job reports its steps at least so often, even if it checks no budget.
const REPORTING_INTERVAL: Steps = Steps::mega(20);

/// What a job tells the calling thread, with its steps since its last message.
enum Message {
    Check(Steps),
    /// Steps that no check follows, since the job has ended or is within a long operation.
    Work(Steps),
}

/// The budget of a job on a worker thread, which forwards the job's steps and budget checks to the
/// calling thread.
struct Relay {
    /// Charges the CPU time of the thread to the run.
    _own: Box<dyn Budget>,
    messages: SyncSender<Message>,
    watch: Rc<Cell<Stopwatch>>,
}

impl Budget for Relay {
    fn check(&self) -> Result<(), Stop> {
        let steps = self.watch.replace(Stopwatch::start()).elapsed();
        self.messages.send(Message::Check(steps)).map_err(|_| Stop::Cancelled)
    }
}

/// Makes this thread send the steps on its `watch` periodically, so that the calling thread can pause.
fn report_periodically(messages: SyncSender<Message>, watch: Rc<Cell<Stopwatch>>) {
    steps::set_alarm(REPORTING_INTERVAL, move || {
        _ = messages.send(Message::Work(watch.replace(Stopwatch::start()).elapsed()));
        report_periodically(messages, watch);
    });
}

impl Drop for Relay {
    /// The alarm has a sender, which would keep the calling thread waiting.
    fn drop(&mut self) {
        steps::clear_alarm();
    }
}

/// Charges the steps that a job reports in `messages` to this thread, and performs the job's budget
/// checks.
fn follow(cx: &Cx, messages: Receiver<Message>) -> Result<(), Stop> {
    for message in messages {
        match message {
            Message::Check(steps) => {
                steps::advance(steps);
                cx.check()?;
            }
            Message::Work(steps) => steps::advance(steps),
        }
    }
    Ok(())
}

/// The threads for jobs that do not depend on each other.
pub(crate) struct Threads {
    workers: Option<Workers>,
    /// The thread pool, which is started on first use.
    pool: Option<ThreadPool>,
}

impl Threads {
    /// Prepares to run jobs on `workers`. With `None`, the calling thread does one job after the
    /// other.
    pub(crate) fn new(workers: Option<Workers>) -> Self {
        Self { workers, pool: None }
    }

    /// Runs `work` on each job, and returns the results in the order of `jobs`. A job must stop at
    /// the first budget check that fails.
    pub(crate) fn map<J: Send, R: Send>(
        &mut self,
        cx: &Cx,
        jobs: Vec<J>,
        work: impl Fn(&Cx, J) -> Result<R, Stop> + Sync,
    ) -> Vec<Result<R, Stop>> {
        let work = &|cx: &Cx, job| cx.check().and_then(|()| work(cx, job));
        let workers = self.workers.as_ref().filter(|_| jobs.len() >= MIN_JOBS);
        if let Some(workers) = workers.filter(|_| self.pool.is_none()) {
            let builder = ThreadPoolBuilder::new().num_threads(workers.count);
            self.pool = builder.stack_size(workers.stack_size).build().ok();
        }
        let Some((pool, workers)) = self.pool.as_ref().zip(workers) else {
            return jobs.into_iter().map(|job| work(cx, job)).collect();
        };

        let mut results = Vec::from_iter(jobs.iter().map(|_| Err(Stop::Cancelled)));
        // The jobs start in their order, so the one that is followed never waits for a thread.
        let followed = pool.in_place_scope_fifo(|scope| {
            let mut receivers = Vec::new();
            for (job, result) in jobs.into_iter().zip(&mut results) {
                let (messages, receiver) = mpsc::sync_channel(MAX_LEAD);
                receivers.push(receiver);
                scope.spawn_fifo(move |_| {
                    let watch = Rc::new(Cell::new(Stopwatch::start()));
                    let relay = Relay {
                        _own: (workers.budget)(),
                        messages: messages.clone(),
                        watch: Rc::clone(&watch),
                    };
                    report_periodically(messages.clone(), Rc::clone(&watch));
                    *result = work(&Cx::new(Box::new(relay), Default::default()), job);
                    // The calling thread no longer listens if it has been stopped.
                    _ = messages.send(Message::Work(watch.get().elapsed()));
                });
            }
            Vec::from_iter(receivers.into_iter().map(|messages| follow(cx, messages)))
        });
        followed.into_iter().zip(results).map(|(followed, result)| followed.and(result)).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use cpa_core::Unlimited;

    use super::*;

    #[test]
    fn a_share_ends_within_the_same_job_on_any_number_of_threads() {
        let run = |workers| {
            let cx = Cx::unlimited().share(Steps::new(4500));
            let results = Threads::new(workers).map(&cx, vec![1, 2, 3, 4], |cx, job| {
                for _ in 0..2000 {
                    steps::advance(Steps::new(1));
                    cx.check()?;
                }
                Ok(job)
            });
            (results, cx.steps())
        };
        let expected = vec![Ok(1), Ok(2), Err(Stop::ShareUsed), Err(Stop::ShareUsed)];
        assert_eq!(run(None), (expected, Steps::new(4500)));
        let budget = Arc::new(|| Box::new(Unlimited) as Box<dyn Budget>);
        assert_eq!(run(Some(Workers { count: 3, stack_size: 1 << 20, budget })), run(None));
    }
}
