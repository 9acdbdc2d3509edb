// SPDX-License-Identifier: Apache-2.0
//! Which stage runs next, and which gives up its memory. Nothing here reads a clock.
//!
//! After the probes, time is distributed by stride scheduling (Waldspurger and Weihl, 1995): the
//! stage that has completed the fewest rounds runs next. Its time in a round is the time slice of
//! the schedule, scaled by the [`Convergence`] that its engine reports.
//!
//! Suspended stages keep their memory, within an allowance that grows with the time spent. Beyond
//! it, minor stages are evicted: those that get a small share of the time, and those whose probe
//! alone has exceeded the allowance. An evicted stage starts again once it has saved up for several
//! times the work that it has lost, and the allowance has room for it. Repeated work is thus a
//! bounded fraction of its time.

use std::fmt;
use std::time::Duration;

use bytesize::{ByteSize, MIB};
use cpa_core::Convergence;

use crate::schedule::Stage;

/// The factors on the time of a converging and of a diverging stage.
const CONVERGING: f64 = 10.0;
const DIVERGING: f64 = 0.25;
/// A time slice lasts at least this fraction of the stage's time, which makes switches rare.
const SLICE_DIVISOR: u32 = 8;
/// After a violation, a stage goes on for this multiple of its time, up to a limit.
const PROLONGATION_FACTOR: u32 = 2;
const MAX_PROLONGATION: Duration = Duration::from_secs(1);
/// Fewer bytes are not worth freeing.
pub(super) const SMALL_MEMORY: u64 = 8 * MIB;
/// The allowance for all stages together: bytes at the start, and per squared second of CPU time.
const ALLOWANCE: (u64, u64) = (64 * MIB, MIB / 2);
/// A stage is minor if it gets less than this fraction of the time of one that is not converging.
const MINOR: f64 = 0.3;
/// The time and memory to expect after an eviction, as a multiple of what was lost.
const RESTART_FACTOR: u32 = 3;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum Status {
    /// Not started, suspended, or evicted.
    #[default]
    Waiting,
    /// Running until its CPU time has this value.
    Running(Duration),
    /// It will not run again.
    Ended,
}

/// What a stage is entitled to, and what it has used. All times are CPU times.
#[derive(Clone, Debug, Default)]
pub(super) struct Account {
    /// Whether its first time slice precedes all rounds.
    has_probe: bool,
    time_slice: Option<Duration>,
    pub(super) status: Status,
    convergence: Convergence,
    /// The time slices started, including the probe.
    pub(super) slices: u32,
    /// Its time, including `lost`.
    pub(super) time: Duration,
    /// Its time before the latest restart.
    pub(super) lost: Duration,
    /// The time that it has been charged for in advance.
    credit: Duration,
    /// The rounds that it has been charged for.
    rounds: f64,
    /// The growth of the process in bytes while it ran, since the latest restart.
    pub(super) memory: u64,
    /// The bytes that it is expected to need when it starts again.
    demand: u64,
    /// Whether its probe alone has exceeded the allowance.
    is_greedy: bool,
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
                credit: probe.unwrap_or_default(),
                rounds: stage.first_round.into(),
                ..Self::default()
            }
        };
        stages.iter().enumerate().map(account).collect()
    }

    /// Its seconds in a round; infinite if it runs to completion.
    fn rate(&self) -> f64 {
        let factor = match self.convergence {
            Convergence::Converging => CONVERGING,
            Convergence::Unknown => 1.0,
            Convergence::Diverging => DIVERGING,
        };
        self.time_slice.map_or(f64::INFINITY, |slice| slice.as_secs_f64() * factor)
    }

    /// Records its convergence. If that improves, its past time is charged again at the new rate.
    pub(super) fn observe(&mut self, convergence: Convergence) {
        if std::mem::replace(&mut self.convergence, convergence) != convergence {
            self.rounds = self.rounds.min(self.time.as_secs_f64() / self.rate());
        }
    }

    /// Records that its time has reached `time`.
    pub(super) fn charge(&mut self, time: Duration) {
        let spent = time.saturating_sub(self.time);
        self.rounds += spent.saturating_sub(self.credit).as_secs_f64() / self.rate();
        (self.time, self.credit) = (self.time + spent, self.credit.saturating_sub(spent));
    }

    pub(super) fn start_slice(&mut self) {
        let is_prepaid = self.time == self.lost && !self.credit.is_zero();
        let regular = self.time_slice.map(|slice| slice.max(self.time / SLICE_DIVISOR));
        let length = if is_prepaid { self.credit } else { regular.unwrap_or(Duration::MAX) };
        (self.slices, self.demand) = (self.slices + 1, 0);
        self.status = Status::Running(self.time.saturating_add(length));
    }

    /// Lets a running stage go on after a violation, since more tend to follow.
    pub(super) fn prolong_slice(&mut self) {
        if let Status::Running(end) = self.status {
            let more = (self.time * PROLONGATION_FACTOR).min(MAX_PROLONGATION);
            self.status = Status::Running(end.max(self.time + more));
        }
    }

    /// The time until the end of its time slice, if it is running.
    pub(super) fn left_of_slice(&self) -> Option<Duration> {
        let Status::Running(end) = self.status else { return None };
        Some(end.saturating_sub(self.time))
    }

    /// Records that its engine is gone, and charges it for the first time slice of a new one.
    pub(super) fn evict(&mut self) {
        self.is_greedy |= self.has_greedy_probe();
        self.credit = (self.time - self.lost).saturating_mul(RESTART_FACTOR);
        self.rounds += self.credit.as_secs_f64() / self.rate();
        self.demand = self.memory * u64::from(RESTART_FACTOR);
        self.restart();
    }

    /// Records that its engine is gone, and that a new one starts at its next turn.
    pub(super) fn restart(&mut self) {
        self.lost = self.time;
        self.memory = 0;
        self.status = Status::Waiting;
    }

    fn has_greedy_probe(&self) -> bool {
        let is_probe = self.has_probe && self.slices == 1;
        is_probe && self.memory > ALLOWANCE.0 && self.convergence != Convergence::Converging
    }

    fn is_live(&self) -> bool {
        self.status != Status::Ended
    }
}

impl fmt::Display for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { slices, time, memory, convergence, .. } = self;
        let trend = match convergence {
            Convergence::Unknown => "",
            Convergence::Converging => ", converging",
            Convergence::Diverging => ", diverging",
        };
        write!(f, "time slice {slices}, after {time:.1?} and {}{trend}", ByteSize(*memory))
    }
}

fn waiting(accounts: &[Account]) -> impl Iterator<Item = (usize, &Account)> {
    accounts.iter().enumerate().filter(|(_, account)| account.status == Status::Waiting)
}

/// The stage to run next. Probes come first, but converging stages get two thirds of that time.
pub(super) fn next(accounts: &[Account]) -> Option<usize> {
    let is_converging = |account: &Account| account.convergence == Convergence::Converging;
    let Some((probed, _)) = waiting(accounts).find(|(_, a)| a.slices == 0 && a.has_probe) else {
        let room = room(accounts).max(0.0);
        let key = |a: &Account| (a.demand as f64 > room && is_minor(a, accounts), a.rounds);
        let order = |a: (bool, f64), b: (bool, f64)| a.0.cmp(&b.0).then(a.1.total_cmp(&b.1));
        return waiting(accounts).min_by(|a, b| order(key(a.1), key(b.1))).map(|(index, _)| index);
    };
    let time = |converging: bool| -> Duration {
        let side = accounts.iter().filter(|account| is_converging(account) == converging);
        side.map(|account| account.time).sum()
    };
    let owed = waiting(accounts).filter(|(_, a)| is_converging(a) && time(true) < 2 * time(false));
    Some(owed.min_by(|a, b| a.1.rounds.total_cmp(&b.1.rounds)).map_or(probed, |(index, _)| index))
}

/// The bytes that are left of the allowance; negative if it is exceeded.
fn room(accounts: &[Account]) -> f64 {
    let seconds = accounts.iter().map(|account| account.time).sum::<Duration>().as_secs_f64();
    let memory: u64 = accounts.iter().filter(|a| a.is_live()).map(|account| account.memory).sum();
    ALLOWANCE.0 as f64 + ALLOWANCE.1 as f64 * seconds * seconds - memory as f64
}

fn is_minor(account: &Account, accounts: &[Account]) -> bool {
    let mut others =
        accounts.iter().filter(|a| a.is_live() && a.convergence != Convergence::Converging);
    account.convergence != Convergence::Converging
        && (account.is_greedy || others.any(|a| account.rate() < a.rate() * MINOR))
}

/// The stage to evict if the allowance is exceeded: the largest minor one that is suspended, or one
/// whose probe exceeds it alone.
pub(super) fn over_allowance(accounts: &[Account]) -> Option<usize> {
    let live = accounts.iter().enumerate().filter(|(_, account)| account.is_live());
    live.clone().nth(1)?;
    let minor = waiting(accounts).filter(|(_, a)| a.memory > SMALL_MEMORY && is_minor(a, accounts));
    let minor = minor.chain(live.filter(|(_, account)| account.has_greedy_probe()));
    let (index, _) = minor.max_by_key(|(_, account)| account.memory)?;
    (room(accounts) < 0.0).then_some(index)
}

/// The stage to drop under memory pressure: the largest, unless it is the last.
pub(super) fn largest(accounts: &[Account]) -> Option<usize> {
    let live = accounts.iter().enumerate().filter(|(_, account)| account.is_live());
    live.clone().nth(1)?;
    live.filter(|(_, a)| a.memory > 0).max_by_key(|(_, a)| a.memory).map(|(index, _)| index)
}

/// A suspended stage with memory whose next turn, at the present rates, is more than `left` away.
pub(super) fn late(accounts: &[Account], left: Duration) -> Option<usize> {
    let wait = |account: &Account| -> f64 {
        let runs = |other: &&Account| other.is_live() && other.demand == 0;
        let earlier = accounts.iter().filter(runs).filter(|other| other.rounds < account.rounds);
        earlier.map(|other| (account.rounds - other.rounds) * other.rate()).sum()
    };
    let is_late = |a: &Account| a.memory > SMALL_MEMORY && wait(a) > left.as_secs_f64();
    waiting(accounts).find(|(_, account)| is_late(account)).map(|(index, _)| index)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SLICE: Duration = Duration::from_millis(10);

    fn accounts(estimates: &[Convergence]) -> Vec<Account> {
        let (has_probe, time_slice) = (true, Some(SLICE));
        let account = |&convergence| Account {
            has_probe,
            time_slice,
            convergence,
            credit: SLICE,
            ..Account::default()
        };
        estimates.iter().map(account).collect()
    }

    /// Runs one time slice and returns its stage.
    fn step(accounts: &mut [Account]) -> usize {
        let index = next(accounts).unwrap();
        let account = &mut accounts[index];
        account.start_slice();
        account.charge(account.time + account.left_of_slice().unwrap());
        account.status = Status::Waiting;
        index
    }

    #[test]
    fn time_follows_the_convergence() {
        let mut accounts =
            accounts(&[Convergence::Diverging, Convergence::Unknown, Convergence::Converging]);
        (0..200).for_each(|_| _ = step(&mut accounts));
        let ratio = |index: usize| accounts[index].time.div_duration_f64(accounts[1].time);
        assert!((0.2..0.3).contains(&ratio(0)) && (8.5..12.0).contains(&ratio(2)), "{accounts:?}");
    }

    #[test]
    fn a_converging_stage_runs_between_the_probes() {
        let mut accounts = accounts(&[Convergence::Unknown; 5]);
        accounts[1].convergence = Convergence::Converging;
        assert_eq!([(); 8].map(|()| step(&mut accounts)), [0, 1, 1, 2, 1, 1, 3, 1]);
    }

    #[test]
    fn a_minor_stage_is_evicted_and_returns_with_a_longer_time_slice() {
        let mut accounts =
            accounts(&[Convergence::Unknown, Convergence::Diverging, Convergence::Unknown]);
        (0..4).for_each(|_| _ = step(&mut accounts));
        accounts[1].memory = 2 * SMALL_MEMORY;
        assert_eq!(over_allowance(&accounts), None);
        accounts[0].memory = 2 * ALLOWANCE.0;
        assert_eq!((over_allowance(&accounts), largest(&accounts)), (Some(1), Some(0)));
        accounts[1].evict();
        assert!((0..30).all(|_| step(&mut accounts) != 1), "there is no room");
        accounts[0].memory = 0;
        while step(&mut accounts) != 1 {}
        assert_eq!(accounts[1].time - accounts[1].lost, RESTART_FACTOR * SLICE);
    }

    #[test]
    fn a_probe_that_exceeds_the_allowance_ends_and_waits_for_room() {
        let mut accounts = accounts(&[Convergence::Unknown; 2]);
        accounts[0].start_slice();
        accounts[0].memory = 2 * ALLOWANCE.0;
        assert_eq!(over_allowance(&accounts), Some(0));
        accounts[0].evict();
        assert!((0..20).all(|_| step(&mut accounts) == 1), "there is no room");
        while step(&mut accounts) != 0 {}
    }

    #[test]
    fn a_violation_prolongs_the_time_slice() {
        let account = &mut accounts(&[Convergence::Unknown])[0];
        account.start_slice();
        account.charge(3 * SLICE);
        account.prolong_slice();
        assert_eq!(account.left_of_slice(), Some(PROLONGATION_FACTOR * 3 * SLICE));
    }

    #[test]
    fn a_stage_is_late_if_the_others_use_up_the_time() {
        let mut accounts = accounts(&[Convergence::Unknown; 2]);
        (accounts[1].rounds, accounts[1].memory) = (10.0, 2 * SMALL_MEMORY);
        assert_eq!((late(&accounts, 9 * SLICE), late(&accounts, 11 * SLICE)), (Some(1), None));
    }
}
