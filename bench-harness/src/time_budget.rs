// SPDX-License-Identifier: Apache-2.0
//! Fits a sequence of experiments into a wall time budget.
//!
//! Before each experiment, the remaining time is compared with the worst case of all remaining
//! runs. If it falls short, the experiment runs all configurations on a proportional, evenly spaced
//! sample of its tasks. Unused time carries over, and any slowdown observed so far is extrapolated.

use std::time::Duration;

use itertools::Itertools;

use crate::configuration::{Job, Workload};
use crate::experiment::sample_evenly;

/// Allowance for terminating a run after its timeout.
const GRACE_PERIOD: Duration = Duration::from_millis(300);

/// A wall time budget shared by several experiments.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TimeBudget {
    /// `None` if unlimited.
    within: Option<Duration>,
    /// Number of parallel runs.
    workers: u32,
    /// Worst-case sequential time of the finished experiments.
    done: Duration,
}

impl TimeBudget {
    pub(crate) fn new(within: Option<Duration>, workers: u32) -> TimeBudget {
        TimeBudget { within, workers, done: Duration::ZERO }
    }

    /// Worst-case sequential time of the jobs.
    pub(crate) fn worst_case<'a>(jobs: impl Iterator<Item = &'a Job>) -> Duration {
        jobs.map(|job| job.configuration.limits.cpu + GRACE_PERIOD).sum()
    }

    /// Converts sequential time to wall time.
    pub(crate) fn wall_time(&self, worst_case: Duration) -> Duration {
        worst_case / self.workers
    }

    /// Records the worst-case sequential time of a finished experiment.
    pub(crate) fn done(&mut self, worst_case: Duration) {
        self.done += worst_case;
    }

    /// Drops tasks if the remaining experiments, whose worst-case sequential time is `worst_case`,
    /// do not fit. Returns (kept, total) tasks in that case.
    pub(crate) fn fit(
        &self,
        elapsed: Duration,
        work: &mut Workload,
        worst_case: Duration,
    ) -> Option<(usize, usize)> {
        let left = self.within?.saturating_sub(elapsed);
        let expected = self.wall_time(self.done).as_secs_f64();
        let slowdown =
            if expected > 0.0 { (elapsed.as_secs_f64() / expected).max(1.0) } else { 1.0 };
        let part = left.as_secs_f64() / (self.wall_time(worst_case).as_secs_f64() * slowdown);
        if part >= 1.0 || work.jobs.is_empty() {
            return None;
        }
        let tasks = work.jobs.iter().map(|job| job.task.name.clone()).unique().collect_vec();
        let all = tasks.len();
        let kept = (all as f64 * part) as usize;
        let tasks = if kept == 0 { Vec::new() } else { sample_evenly(tasks, Some(kept)) };
        work.jobs.retain(|job| tasks.contains(&job.task.name));
        Some((kept, all))
    }
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::{
        configuration::{Configuration, LimitTexts},
        task::Task,
        tool::{Description, Tool},
    };

    /// Two configurations with a limit of 10 s.
    fn work(tasks: usize) -> Workload {
        let tool = Tool::find(Description::cpa_verify(), Some("true".as_ref()), &[]).unwrap();
        let mut work = Workload::default();
        for _ in 0..2 {
            let configuration =
                Configuration::new(&tool, Vec::new(), LimitTexts::new("10s", "1GiB")).unwrap();
            work.add(
                configuration,
                (0..tasks).map(|n| Task { name: format!("t/{n}"), ..Task::default() }),
            );
        }
        work
    }

    #[test]
    fn tasks_are_sampled_evenly() {
        let within =
            |seconds, workers| TimeBudget::new(Some(Duration::from_secs(seconds)), workers);
        let worst_case = TimeBudget::worst_case(work(10).jobs.iter());
        assert_eq!(worst_case, Duration::from_secs(206));
        // All fit.
        let mut all = work(10);
        assert_eq!(TimeBudget::new(None, 1).fit(Duration::ZERO, &mut all, worst_case), None);
        assert_eq!(within(210, 1).fit(Duration::ZERO, &mut all, worst_case), None);
        assert_eq!(within(105, 2).fit(Duration::ZERO, &mut all, worst_case), None);
        assert_eq!(all.jobs.len(), 20);
        // Later experiments double the demand.
        let mut half = work(10);
        assert_eq!(within(210, 1).fit(Duration::ZERO, &mut half, worst_case * 2), Some((5, 10)));
        let names: Vec<&str> = half.jobs.iter().map(|job| job.task.name.as_str()).collect();
        assert_eq!(names, ["t/0", "t/2", "t/4", "t/6", "t/9", "t/0", "t/2", "t/4", "t/6", "t/9"]);
        // The first experiment took twice as long as it should have.
        let mut budget = within(412 + 206, 1);
        budget.done(worst_case);
        let mut slow = work(10);
        assert_eq!(budget.fit(worst_case * 2, &mut slow, worst_case), Some((5, 10)));
        // Speedups are not extrapolated.
        assert_eq!(budget.fit(worst_case / 10, &mut work(10), worst_case), None);
        // Nothing fits.
        let mut none = work(10);
        assert_eq!(within(10, 1).fit(Duration::ZERO, &mut none, worst_case), Some((0, 10)));
        assert!(none.jobs.is_empty());
    }
}
