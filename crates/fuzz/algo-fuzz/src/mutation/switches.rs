// SPDX-License-Identifier: Apache-2.0
//! Random changes of the schedule of a test case.
//!
//! Most bugs of threads need few preemptions, near the operations that synchronise (Musuvathi and
//! Qadeer, 2007). So a mutant gets one to three further switches, mostly there.

use cfa_vm::Machine;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use test_case::{Switch, TestCase};

/// The most switches that one mutation adds.
const MAX_NEW_SWITCHES: usize = 3;
/// A switch is near an operation if fewer switch points lie in between.
const NEAR: u64 = 8;
/// The most switches of a random schedule.
const MAX_RANDOM_SWITCHES: usize = 1024;
/// The longest turn of a schedule in which the threads take equal turns, in switch points.
const MAX_PERIOD: u64 = 8;

/// The switch points of a run that has started threads.
pub(crate) struct SwitchPoints {
    pub(crate) synchronisations: Vec<u64>,
    last: u64,
}

impl SwitchPoints {
    pub(crate) fn of(machine: &Machine) -> Option<Self> {
        let synchronisations = machine.synchronisations().to_vec();
        let last = machine.switch_points().max(*synchronisations.first()?);
        Some(Self { synchronisations, last })
    }

    /// A copy of `case` with further switches, and perhaps without some of its own.
    pub(crate) fn mutate(&self, case: &TestCase, random: &mut Pcg64Mcg) -> TestCase {
        let mut mutant = case.clone();
        let switches = &mut mutant.schedule.switches;
        switches.retain(|_| random.random_ratio(7, 8));
        let mut point = self.synchronisations[0];
        for _ in 0..random.random_range(1..=MAX_NEW_SWITCHES) {
            let operation = *self.synchronisations.choose(random).expect("a thread was started");
            point = match random.random_range(0..4) {
                0 => operation,
                1 => operation + random.random_range(0..NEAR),
                // The previous switch may lead to points that the run did not have.
                2 => point + random.random_range(0..4 * NEAR),
                _ => random.random_range(self.synchronisations[0]..=self.last),
            };
            switches.push(Switch { point, choice: random.random() });
        }
        switches.sort_unstable();
        mutant
    }

    /// Switches all over a run. No one density finds all bugs, so each schedule draws its own
    /// (Groce, Zhang, Eide, Chen and Regehr, *Swarm Testing*, 2012).
    pub(crate) fn random_switches(&self, random: &mut Pcg64Mcg) -> Vec<Switch> {
        let (mut point, mut switches) = (self.synchronisations[0], Vec::new());
        let longest_turn = 2 << random.random_range(0..=(self.last - point + 1).ilog2());
        let period = random.random_ratio(1, 8).then_some(random.random_range(1..=MAX_PERIOD));
        // This run may be longer.
        while point < 2 * self.last && switches.len() < MAX_RANDOM_SWITCHES {
            let (length, choice) = match period {
                Some(period) if !switches.is_empty() => (period, 0),
                _ => (random.random_range(1..=longest_turn), random.random()),
            };
            point += length;
            switches.push(Switch { point: point - 1, choice });
        }
        switches
    }
}
