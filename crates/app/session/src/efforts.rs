// SPDX-License-Identifier: Apache-2.0
//! The steps of each pass and each engine, and the checks that they have decided.

use std::collections::BTreeMap;
use std::time::Duration;

use cpa_core::{CheckId, Statistics};
use itertools::Itertools;
use steps::Steps;
use verifier::Work;

/// The work of one pass, or of one stage without passes, over all searches.
#[derive(Clone)]
struct Effort {
    stage: String,
    pass: Option<&'static str>,
    steps: Steps,
    cpu_time: Duration,
    has_pass_ended: bool,
}

/// The work of each pass and stage of a run, in the order in which they began.
#[derive(Clone, Default)]
pub(crate) struct Efforts {
    all: Vec<Effort>,
    /// The index of the pass or stage that ran last.
    current: Option<usize>,
    /// For each check, the index of the pass or stage that decided the check.
    deciders: BTreeMap<CheckId, usize>,
    /// The steps of all searches so far, and their number when a search decided each check.
    pub(crate) search_steps: Steps,
    search_steps_at_decision: BTreeMap<CheckId, Steps>,
    is_searching: bool,
    /// For each stage, the CPU time of the work that it has not reported yet.
    unreported_time: BTreeMap<String, Duration>,
}

impl Efforts {
    pub(crate) fn add(&mut self, work: &Work<'_>) {
        let is_same = |effort: &Effort| effort.stage == work.stage && effort.pass == work.pass;
        let index = self.all.iter().position(is_same).unwrap_or(self.all.len());
        if index == self.all.len() {
            let (stage, pass) = (work.stage.to_owned(), work.pass);
            self.all.push(Effort {
                stage,
                pass,
                steps: Steps::ZERO,
                cpu_time: Duration::ZERO,
                has_pass_ended: false,
            });
        }
        self.all[index].steps += work.steps;
        self.all[index].has_pass_ended |= work.ends_pass;
        self.all[index].cpu_time += self.unreported_time.remove(work.stage).unwrap_or_default();
        (self.current, self.is_searching) = (Some(index), work.is_search);
        self.search_steps += work.steps * u32::from(work.is_search);
    }

    pub(crate) fn charge(&mut self, stage: &str, time: Duration) {
        *self.unreported_time.entry(stage.into()).or_default() += time;
    }

    /// Credits the decision of `check` to the pass or stage that ran last.
    pub(crate) fn credit(&mut self, check: CheckId) {
        if let Some(current) = self.current {
            self.deciders.insert(check, current);
        }
        if self.is_searching {
            self.search_steps_at_decision.insert(check, self.search_steps);
        }
    }

    /// The steps of all searches up to the decision of `check`, if a search has decided it.
    pub(crate) fn search_steps_until(&self, check: CheckId) -> Option<Steps> {
        self.search_steps_at_decision.get(&check).copied()
    }

    /// Whether the latest pass has not ended.
    pub(crate) fn has_unfinished_pass(&self) -> bool {
        let latest = self.all.iter().rfind(|effort| effort.pass.is_some());
        latest.is_some_and(|latest| !latest.has_pass_ended)
    }

    /// The CPU time of all stages other than abstract interpretation.
    pub(crate) fn time_beside_passes(&self) -> Duration {
        self.all.iter().filter(|effort| effort.pass.is_none()).map(|effort| effort.cpu_time).sum()
    }

    /// The steps of all stages.
    pub(crate) fn steps(&self) -> Steps {
        self.all.iter().map(|effort| effort.steps).sum()
    }

    /// Two lines of statistics for each stage and for each pass: its steps and checks, and its CPU time.
    /// Only the checks that are still `decided` count, since a proof may be withdrawn.
    pub(crate) fn statistics(&self, decided: impl Iterator<Item = CheckId>) -> Statistics {
        let counts = decided.filter_map(|check| self.deciders.get(&check).copied()).counts();
        let checks = |count: usize| {
            format!("{count} {} decided", if count == 1 { "check" } else { "checks" })
        };
        let (mut earnings, mut times) = (Statistics::default(), Statistics::default());
        for stage in self.all.iter().map(|effort| &effort.stage).unique() {
            let (mut all_steps, mut all_time, mut all_checks) = (Steps::ZERO, Duration::ZERO, 0);
            for (index, effort) in self.all.iter().enumerate().filter(|(_, it)| it.stage == *stage)
            {
                let (steps, count) = (effort.steps, counts.get(&index).copied().unwrap_or(0));
                all_steps += steps;
                all_time += effort.cpu_time;
                all_checks += count;
                if let Some(pass) = effort.pass {
                    let ending = if effort.has_pass_ended { "ended" } else { "did not end" };
                    let text = format!("{steps:.1} steps, {ending}, {}", checks(count));
                    earnings = earnings.with(format!("Pass {pass}"), text);
                    times = times.with(format!("Time for pass {pass}"), effort.cpu_time);
                }
            }
            let text = format!("{all_steps:.1} steps, {}", checks(all_checks));
            earnings = earnings.with(format!("Engine {stage}"), text);
            if !all_time.is_zero() {
                times = times.with(format!("Time for engine {stage}"), all_time);
            }
        }
        earnings.with("Total steps of passes and engines", self.steps()).and(times)
    }
}
