// SPDX-License-Identifier: Apache-2.0
//! Which stage runs next, and for how many steps.
//!
//! After the probes, steps are distributed by stride scheduling (Waldspurger and Weihl, 1995): the
//! stage that has completed the fewest rounds runs next. Its steps in a round are the time slice of
//! the schedule, scaled by the [`Convergence`] that its engine reports.

use std::fmt;

use cpa_core::Convergence;
use steps::Steps;

use crate::schedule::Stage;

/// The factor by which the share of steps grows for a stage that reports convergence. `DIVERGING`
/// applies to a stage that reports divergence.
const CONVERGING: f64 = 10.0;
const DIVERGING: f64 = 0.25;
/// The maximum length of a quantum. A longer time slice is divided into several quanta, so that its
/// results are reported promptly.
const MAX_QUANTUM: Steps = Steps::mega(100);
/// After a violation, a stage goes on for this multiple of its steps, up to a limit.
const PROLONGATION_FACTOR: u32 = 2;
const MAX_PROLONGATION: Steps = Steps::giga(1);

/// The scheduler's bookkeeping for one stage: the steps that the stage is entitled to and has used.
#[derive(Clone, Debug, Default)]
pub(super) struct Account {
    /// Whether the first time slice of the stage precedes all rounds.
    has_probe: bool,
    time_slice: Option<Steps>,
    /// Whether the stage is not to run again.
    pub(super) has_ended: bool,
    convergence: Convergence,
    /// The time slices started, including the probe.
    pub(super) slices: u32,
    /// The steps that the stage has used so far.
    pub(super) steps: Steps,
    /// The rest of the stage's current time slice; zero between two slices.
    left_of_slice: Steps,
    /// The rest of the stage's probe, which counts towards no round.
    left_of_probe: Steps,
    /// The number of rounds that the stage has been charged for.
    rounds: f64,
}

impl Account {
    /// The accounts of stages that have not started.
    pub(super) fn of(stages: &[Stage]) -> Vec<Self> {
        // A stage that runs to completion usually ends the run, so later ones are not probed.
        let sliced = stages.iter().take_while(|stage| stage.time_slice.is_some()).count();
        let account = |(index, stage): (usize, &Stage)| {
            let probe = if index < sliced { stage.probe } else { None };
            Self {
                has_probe: probe.is_some() && stage.first_round == 0,
                time_slice: stage.time_slice,
                left_of_probe: probe.unwrap_or_default(),
                rounds: stage.first_round.into(),
                ..Self::default()
            }
        };
        stages.iter().enumerate().map(account).collect()
    }

    /// Converts `steps` to the number of rounds that they cost this stage, given its time slice and
    /// its convergence; 0 if the stage runs to completion.
    fn rounds_for(&self, steps: Steps) -> f64 {
        let factor = match self.convergence {
            Convergence::Converging => CONVERGING,
            Convergence::Unknown => 1.0,
            Convergence::Diverging => DIVERGING,
        };
        self.time_slice.map_or(0.0, |slice| steps.count() as f64 / (slice.count() as f64 * factor))
    }

    /// Records a quantum. If the convergence has improved, past work is charged again at the new rate.
    pub(super) fn charge(&mut self, steps: Steps, convergence: Convergence) {
        if std::mem::replace(&mut self.convergence, convergence) != convergence {
            self.rounds = self.rounds.min(self.rounds_for(self.steps));
        }
        self.rounds += self.rounds_for(steps.saturating_sub(self.left_of_probe));
        self.steps += steps;
        self.left_of_probe = self.left_of_probe.saturating_sub(steps);
        self.left_of_slice = self.left_of_slice.saturating_sub(steps);
    }

    /// Whether the stage has started a time slice and not used it up.
    pub(super) fn is_in_slice(&self) -> bool {
        !self.left_of_slice.is_zero()
    }

    pub(super) fn start_slice(&mut self) {
        self.left_of_slice = self.next_slice();
        self.slices += 1;
    }

    fn next_slice(&self) -> Steps {
        if self.left_of_probe.is_zero() {
            self.time_slice.unwrap_or(Steps::MAX)
        } else {
            self.left_of_probe
        }
    }

    /// The length of the stage's next quantum. The length does not depend on the other stages, so
    /// the quantum can run before its turn.
    pub(super) fn next_quantum(&self) -> Steps {
        let slice = if self.is_in_slice() { self.left_of_slice } else { self.next_slice() };
        slice.min(MAX_QUANTUM)
    }

    /// Lets the stage go on after a violation, since more tend to follow.
    pub(super) fn prolong_slice(&mut self) {
        let more = (self.steps * PROLONGATION_FACTOR).min(MAX_PROLONGATION);
        self.left_of_slice = self.left_of_slice.max(more);
    }

    pub(super) fn end(&mut self) {
        self.has_ended = true;
        self.left_of_slice = Steps::ZERO;
    }

    fn is_converging(&self) -> bool {
        self.convergence == Convergence::Converging
    }
}

impl fmt::Display for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let trend = match self.convergence {
            Convergence::Unknown => "",
            Convergence::Converging => ", converging",
            Convergence::Diverging => ", diverging",
        };
        write!(f, "time slice {}, after {:.1} steps{trend}", self.slices, self.steps)
    }
}

/// Among the stages that have not ended and are `eligible`, the one with the fewest rounds.
pub(super) fn furthest_behind(
    accounts: &[Account],
    eligible: impl Fn(usize) -> bool,
) -> Option<usize> {
    let live = (0..accounts.len()).filter(|&index| !accounts[index].has_ended && eligible(index));
    live.min_by(|&one, &other| accounts[one].rounds.total_cmp(&accounts[other].rounds))
}

/// The index of the stage to run next; `None` if all have ended. A started time slice is finished
/// first. While probes remain, they share the steps with converging stages, which get two thirds;
/// afterwards the stage with the fewest rounds runs.
pub(super) fn next(accounts: &[Account]) -> Option<usize> {
    if let Some(current) = accounts.iter().position(Account::is_in_slice) {
        return Some(current);
    }
    let awaits_probe = |account: &Account| account.has_probe && account.slices == 0;
    let Some(probed) = accounts.iter().position(awaits_probe) else {
        return furthest_behind(accounts, |_| true);
    };
    let steps_of = |is_converging: bool| -> Steps {
        let side = accounts.iter().filter(|account| account.is_converging() == is_converging);
        side.map(|account| account.steps).sum()
    };
    if steps_of(true) < steps_of(false) * 2 {
        furthest_behind(accounts, |index| accounts[index].is_converging()).or(Some(probed))
    } else {
        Some(probed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SLICE: Steps = Steps::mega(10);

    fn accounts(estimates: &[Convergence]) -> Vec<Account> {
        let account = |&convergence| Account {
            has_probe: true,
            time_slice: Some(SLICE),
            convergence,
            left_of_probe: SLICE,
            ..Account::default()
        };
        estimates.iter().map(account).collect()
    }

    /// Runs one time slice and returns its stage.
    fn run_slice(accounts: &mut [Account]) -> usize {
        let index = next(accounts).unwrap();
        let account = &mut accounts[index];
        account.start_slice();
        account.charge(account.next_quantum(), account.convergence);
        index
    }

    #[test]
    fn steps_follow_the_convergence() {
        let mut accounts =
            accounts(&[Convergence::Diverging, Convergence::Unknown, Convergence::Converging]);
        (0..2000).for_each(|_| _ = run_slice(&mut accounts));
        let ratio =
            |index: usize| accounts[index].steps.count() as f64 / accounts[1].steps.count() as f64;
        assert!((0.2..0.3).contains(&ratio(0)) && (8.5..12.0).contains(&ratio(2)), "{accounts:?}");
    }

    #[test]
    fn a_converging_stage_runs_between_the_probes() {
        let mut accounts = accounts(&[Convergence::Unknown; 5]);
        accounts[1].convergence = Convergence::Converging;
        assert_eq!([(); 8].map(|()| run_slice(&mut accounts)), [0, 1, 1, 2, 1, 1, 3, 1]);
    }

    #[test]
    fn a_violation_prolongs_the_time_slice() {
        let mut accounts = accounts(&[Convergence::Unknown; 2]);
        run_slice(&mut accounts);
        accounts[0].prolong_slice();
        assert_eq!(next(&accounts), Some(0));
        assert_eq!(accounts[0].next_quantum(), SLICE * PROLONGATION_FACTOR);
    }
}
