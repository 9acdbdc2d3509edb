// SPDX-License-Identifier: Apache-2.0
//! Which stage runs next, and for how many steps.
//!
//! After the probes, steps are distributed by stride scheduling (Waldspurger and Weihl, 1995): the
//! stage that has completed the fewest rounds runs next. Its steps in a round are the time slice of
//! the schedule, scaled by the [`Convergence`] that the stage reports. Jobs with time slices divide
//! the steps of their stage by the same rule.
//!
//! A stage that earns nothing loses its share. Say that it has a patience of 1G steps, and last decided a
//! check after 2G. It keeps its share for 3G more steps, has half of it after 6G, and a third after 9G.

use std::cmp::Ordering;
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
pub(super) const MAX_QUANTUM: Steps = Steps::mega(100);
/// After a violation, a stage goes on for this multiple of its steps, up to a limit.
const PROLONGATION_FACTOR: u32 = 2;
const MAX_PROLONGATION: Steps = Steps::giga(1);

/// The scheduler's bookkeeping for one stage: the steps that the stage is entitled to and has used.
#[derive(Clone, Debug, Default)]
pub(crate) struct Account {
    /// Whether the first time slice of the stage precedes all rounds.
    has_probe: bool,
    time_slice: Option<Steps>,
    patience: Option<Steps>,
    max_bonus: Option<Steps>,
    max_steps: Option<Steps>,
    /// Whether the stage is not to run again.
    pub(crate) has_ended: bool,
    convergence: Convergence,
    /// The time slices started, including the probe.
    pub(crate) slices: u32,
    /// The steps that the stage has used so far.
    pub(crate) steps: Steps,
    /// The value of `steps` when the stage last earned something.
    pub(crate) steps_at_reward: Steps,
    /// The rest of the stage's current time slice; zero between two slices.
    left_of_slice: Steps,
    /// The rest of the stage's probe, which counts towards no round.
    left_of_probe: Steps,
    /// The number of rounds that the stage has been charged for.
    rounds: f64,
}

impl Account {
    /// The account of a stage that has not started.
    pub(crate) fn new(stage: &Stage) -> Self {
        Self {
            has_probe: stage.probe.is_some() && stage.first_round == 0,
            time_slice: stage.time_slice,
            patience: stage.patience,
            max_bonus: stage.max_bonus,
            max_steps: stage.max_steps,
            left_of_probe: stage.probe.unwrap_or_default(),
            rounds: stage.first_round.into(),
            ..Self::default()
        }
    }

    /// The accounts of `engines` that divide the steps of one stage.
    pub(crate) fn of_engines(engines: &[Stage]) -> Vec<Self> {
        let mut accounts = Vec::from_iter(engines.iter().map(Self::new));
        // An engine that runs to completion usually ends the run, so later ones are not probed.
        for account in accounts.iter_mut().skip_while(|account| account.time_slice.is_some()) {
            (account.has_probe, account.left_of_probe) = (false, Steps::ZERO);
        }
        accounts
    }

    /// Continues from the steps of an `earlier` run of the stage. They count towards no round.
    pub(crate) fn resume(&mut self, earlier: &Self) {
        (self.steps, self.steps_at_reward) = (earlier.steps, earlier.steps_at_reward);
    }

    /// Orders accounts so that the one which is furthest behind its share is the least.
    pub(super) fn compare(&self, other: &Self) -> Ordering {
        self.rounds.total_cmp(&other.rounds)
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

    /// Sets the convergence. If it has improved, past work is charged again at the new rate.
    pub(crate) fn expect(&mut self, convergence: Convergence) {
        let before = self.rounds_for(self.steps);
        let has_bonus = self.max_bonus.is_none_or(|most| self.steps < most);
        self.convergence = match convergence {
            Convergence::Converging if !has_bonus => Convergence::Unknown,
            convergence => convergence,
        };
        if self.rounds_for(self.steps) < before {
            self.rounds = self.rounds.min(self.rounds_for(self.steps));
        }
    }

    /// Notes that the stage has earned something, so that it has its full share again.
    pub(crate) fn reward(&mut self) {
        self.steps_at_reward = self.steps;
    }

    /// The steps since the stage last earned something.
    pub(crate) fn fruitless_steps(&self) -> Steps {
        self.steps.saturating_sub(self.steps_at_reward)
    }

    /// Whether the stage has had all the steps that it may take.
    pub(crate) fn is_spent(&self) -> bool {
        self.max_steps.is_some_and(|most| self.steps >= most)
    }

    /// Records the `steps` that the stage has taken, and those that are `billed` to its share. The two
    /// differ while a job saves steps for a solver, and when the solver uses them.
    pub(crate) fn charge(&mut self, steps: Steps, billed: Steps) {
        let tolerated = self.patience.unwrap_or(Steps::MAX) + self.steps_at_reward;
        let penalty = self.fruitless_steps().count() as f64 / tolerated.count() as f64;
        self.rounds +=
            penalty.max(1.0) * self.rounds_for(billed.saturating_sub(self.left_of_probe));
        self.steps += steps;
        self.left_of_probe = self.left_of_probe.saturating_sub(billed);
        self.left_of_slice = self.left_of_slice.saturating_sub(billed);
    }

    /// Whether the stage has started a time slice and not used it up.
    pub(crate) fn is_in_slice(&self) -> bool {
        !self.left_of_slice.is_zero()
    }

    pub(crate) fn start_slice(&mut self) {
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
    pub(crate) fn next_quantum(&self) -> Steps {
        let slice = if self.is_in_slice() { self.left_of_slice } else { self.next_slice() };
        let left = self.max_steps.unwrap_or(Steps::MAX).saturating_sub(self.steps);
        slice.min(left).min(MAX_QUANTUM)
    }

    /// Lets the stage go on after a violation, since more tend to follow.
    pub(crate) fn prolong_slice(&mut self) {
        let more = (self.steps * PROLONGATION_FACTOR).min(MAX_PROLONGATION);
        self.left_of_slice = self.left_of_slice.max(more);
    }

    pub(crate) fn end(&mut self) {
        self.has_ended = true;
        self.left_of_slice = Steps::ZERO;
    }

    pub(crate) fn is_diverging(&self) -> bool {
        self.convergence == Convergence::Diverging
    }

    pub(crate) fn is_converging(&self) -> bool {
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
fn furthest_behind(accounts: &[Account], eligible: impl Fn(usize) -> bool) -> Option<usize> {
    let live = (0..accounts.len()).filter(|&index| !accounts[index].has_ended && eligible(index));
    live.min_by(|&one, &other| accounts[one].compare(&accounts[other]))
}

/// The index of the stage to run next; `None` if all have ended. A started time slice is finished
/// first. While probes remain, they share the steps with converging stages, which get two thirds;
/// afterwards the stage with the fewest rounds runs.
pub(crate) fn next(accounts: &[Account]) -> Option<usize> {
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
        account.charge(account.next_quantum(), account.next_quantum());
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
    fn convergence_counts_only_until_the_bonus_is_used() {
        let mut accounts = accounts(&[Convergence::Unknown; 2]);
        accounts[1].max_bonus = Some(SLICE * 20);
        let mut slices_of_second = |slices: usize| {
            let run = |_: &usize| {
                accounts[1].expect(Convergence::Converging);
                run_slice(&mut accounts) == 1
            };
            (0..slices).filter(run).count()
        };
        assert!(slices_of_second(22) > 17);
        assert!((48..=52).contains(&slices_of_second(100)));
    }

    #[test]
    fn a_converging_stage_runs_between_the_probes() {
        let mut accounts = accounts(&[Convergence::Unknown; 5]);
        accounts[1].convergence = Convergence::Converging;
        assert_eq!([(); 8].map(|()| run_slice(&mut accounts)), [0, 1, 1, 2, 1, 1, 3, 1]);
    }

    #[test]
    fn a_stage_that_earns_nothing_loses_its_share_until_it_earns_again() {
        let mut accounts = accounts(&[Convergence::Unknown; 2]);
        accounts.iter_mut().for_each(|account| account.patience = Some(SLICE));
        let slices_of_second = |accounts: &mut [Account], slices: usize| {
            let run = |_: &usize| {
                accounts[0].reward();
                run_slice(accounts) == 1
            };
            (0..slices).filter(run).count()
        };
        assert!(slices_of_second(&mut accounts, 1000) < 50);
        accounts[1].reward();
        assert!(slices_of_second(&mut accounts, 100) > 25);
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
