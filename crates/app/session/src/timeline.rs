// SPDX-License-Identifier: Apache-2.0
//! Accounts for all CPU time of the process, by phase and by stage.

use std::time::Duration;

use verifier::Activity;

use crate::limits::cpu_time;

/// A part of a run. At any time the process is in one phase.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Phase {
    Preprocessing,
    Loading,
    Verifier(Activity),
    /// The check for vacuity, coverage goals, and witness validation.
    Validation,
    Confirmation,
    Output,
}

impl Phase {
    fn name(self) -> &'static str {
        match self {
            Phase::Preprocessing => "preprocessing",
            Phase::Loading => "loading",
            Phase::Verifier(Activity::Flattening) => "building the program",
            Phase::Verifier(Activity::Slicing) => "slicing",
            Phase::Verifier(Activity::Search) => "starting and stopping stages",
            Phase::Validation => "validation",
            Phase::Confirmation => "confirmation",
            Phase::Output => "output",
        }
    }
}

/// Accounts the CPU time of the process to the phases of the run and to the stages of the
/// portfolio.
pub(crate) struct Timeline {
    phase: Phase,
    /// The time up to which phases have been charged.
    charged: Duration,
    /// The CPU time of each phase, in the order in which the phases first occurred.
    phases: Vec<(Phase, Duration)>,
    /// The CPU time of each stage over all searches. This time is included in the time of
    /// [`Activity::Search`].
    stages: Vec<(String, Duration)>,
}

impl Timeline {
    /// A timeline that starts when the process has used the CPU time `start`.
    pub(crate) fn new(start: Duration) -> Self {
        Self { phase: Phase::Preprocessing, charged: start, phases: Vec::new(), stages: Vec::new() }
    }

    pub(crate) fn begin(&mut self, phase: Phase) {
        self.begin_at(phase, cpu_time());
    }

    fn begin_at(&mut self, phase: Phase, now: Duration) {
        add(&mut self.phases, self.phase, now.saturating_sub(self.charged));
        (self.phase, self.charged) = (phase, now.max(self.charged));
    }

    pub(crate) fn phase(&self) -> Phase {
        self.phase
    }

    /// Charges a stage. The time of one that runs while the program is loaded does not count as loading.
    pub(crate) fn charge_stage(&mut self, stage: &str, time: Duration) {
        if self.phase == Phase::Loading {
            add(&mut self.phases, Phase::Verifier(Activity::Search), time);
            self.charged += time;
        }
        add(&mut self.stages, stage.to_owned(), time);
    }

    /// The time so far for reading and loading the program.
    pub(crate) fn setup_time(&mut self) -> Duration {
        self.begin(self.phase);
        let is_setup = |phase| matches!(phase, Phase::Preprocessing | Phase::Loading);
        self.phases.iter().filter(|(phase, _)| is_setup(*phase)).map(|(_, time)| *time).sum()
    }

    /// The time of each phase and stage up to the last change of phase. They add up to the time of
    /// the process.
    pub(crate) fn rows(&self) -> Vec<(String, Duration)> {
        let mut rows = Vec::new();
        for &(phase, mut time) in &self.phases {
            if phase == Phase::Verifier(Activity::Search) {
                for (stage, own) in &self.stages {
                    rows.push((format!("stage {stage}"), *own));
                    time = time.saturating_sub(*own);
                }
            }
            rows.push((phase.name().into(), time));
        }
        rows
    }
}

fn add<K: PartialEq>(times: &mut Vec<(K, Duration)>, key: K, time: Duration) {
    match times.iter_mut().find(|(known, _)| *known == key) {
        Some((_, total)) => *total += time,
        None => times.push((key, time)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rows_add_up_over_all_searches() {
        let (mut timeline, seconds) = (Timeline::new(Duration::ZERO), Duration::from_secs);
        for start in [1, 11] {
            timeline.begin_at(Phase::Verifier(Activity::Slicing), seconds(start));
            timeline.begin_at(Phase::Verifier(Activity::Search), seconds(start + 2));
            timeline.charge_stage("bmc", seconds(7));
        }
        timeline.begin_at(Phase::Output, seconds(21));
        let expected = [
            ("preprocessing", 1),
            ("slicing", 4),
            ("stage bmc", 14),
            ("starting and stopping stages", 2),
        ];
        assert_eq!(timeline.rows(), expected.map(|(name, time)| (name.to_owned(), seconds(time))));
    }
}
