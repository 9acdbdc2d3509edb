// SPDX-License-Identifier: Apache-2.0
//! One round of a fixpoint of units on several threads.
//!
//! The units are divided into groups, and each group is analysed in a fork of the domain. The forks are then
//! merged in a fixed order. The groups depend only on the earlier rounds, so the results do not depend on
//! the number of threads, or on which one ends first.
//!
//! What one group finds reaches the others only in the next round. Most of that passes between a caller and
//! its callees, so a group is a run of neighbours in the tree of first calls.

use cpa_core::domain::{Forkable, Interpretable, Unit};
use cpa_core::{Cx, Stop, Workers};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::iterator::Pass;
use crate::solver::Solver;
use crate::threads::Threads;
use crate::units::Updates;

/// The maximum number of groups, and hence of forks, into which a round divides the units.
const MAX_GROUPS: u64 = 16;

/// The units that one fork may analyse, besides those that it finds.
type Group = FxHashSet<Unit>;

/// The function-pointer type of [`Forks::round_in_forks`], whose trait bounds not all domains
/// meet.
type Round = fn(&mut Threads, &mut Pass<'_>, Vec<Group>) -> Result<bool, Stop>;

/// Runs the rounds of a pass over units in forks of the domain, on worker threads if there are any.
pub(crate) struct Forks {
    threads: Threads,
    round: Round,
    group_steps: u64,
    /// Whether a fork of the last round could not be merged.
    had_conflict: bool,
}

impl Forks {
    /// Prepares rounds in forks of a domain of type `D`. Without `workers`, the calling thread runs
    /// one fork after the other.
    pub(crate) fn new<D: Interpretable + Forkable>(
        group_steps: u64,
        workers: Option<Workers>,
    ) -> Self {
        Self {
            threads: Threads::new(workers),
            round: Self::round_in_forks::<D>,
            group_steps,
            had_conflict: false,
        }
    }

    /// The threads, which other work may use between rounds.
    pub(crate) fn threads(&mut self) -> &mut Threads {
        &mut self.threads
    }

    /// Runs one round over the stale units, in forks of the domain if the round has enough work.
    pub(crate) fn round(&mut self, pass: &mut Pass<'_>) -> Result<(), Stop> {
        let stale = pass.solver.units.stale(pass.domain);
        let groups = pass.solver.groups(&stale, self.group_steps);
        // After a conflict, one round without forks makes the guesses for all.
        if std::mem::take(&mut self.had_conflict) || groups.len() == 1 {
            return pass.round();
        }
        self.had_conflict = !(self.round)(&mut self.threads, pass, groups)?;
        Ok(())
    }

    /// Analyses the stale units of each group in a fork. Returns whether all forks could be merged; the
    /// units of one that could not stay stale.
    fn round_in_forks<D: Interpretable + Forkable>(
        threads: &mut Threads,
        pass: &mut Pass<'_>,
        groups: Vec<Group>,
    ) -> Result<bool, Stop> {
        let mut forks = pass.domain.get_mut::<D>().split(groups.len() - 1);
        let mut solvers = pass.solver.split(&groups);
        let last_step = pass.last_step.saturating_sub(pass.steps());
        let Pass { cx, functions, findings, watched, .. } = *pass;
        let analyse = |cx: &Cx, (domain, solver): (&mut D, &mut Solver)| {
            let mut own = Pass::new(cx, domain, functions, findings, solver, watched);
            own.last_step = last_step;
            own.round()?;
            Ok(own.transfers)
        };
        let mut jobs = vec![(pass.domain.get_mut::<D>(), &mut *pass.solver)];
        jobs.extend(forks.iter_mut().zip(&mut solvers));
        for transfers in threads.map(cx, jobs, analyse) {
            pass.transfers += transfers?;
        }
        let mut are_all_merged = true;
        for (fork, solver) in forks.into_iter().zip(solvers) {
            are_all_merged &= pass.solver.merge(pass.domain.get_mut::<D>(), solver, fork);
        }
        Ok(are_all_merged)
    }
}

impl Solver {
    /// All known units, in preorder of the tree in which the parent of a unit is its first caller.
    fn in_preorder(&self) -> Vec<Unit> {
        let mut callees: FxHashMap<Unit, Vec<Unit>> = FxHashMap::default();
        for unit in self.units.ids() {
            if let Some(caller) = self.units[unit].first_caller {
                callees.entry(caller).or_default().push(unit);
            }
        }
        let (mut order, mut waiting) = (Vec::new(), vec![Unit::START]);
        while let Some(unit) = waiting.pop() {
            order.push(unit);
            waiting.extend(callees.remove(&unit).into_iter().flatten().rev());
        }
        order
    }

    /// Divides all units into groups with about equal work for the `stale` ones, which are sorted. There is
    /// only one if the work is not worth a fork.
    fn groups(&self, stale: &[Unit], group_steps: u64) -> Vec<Group> {
        let work = |unit: &Unit| {
            if stale.binary_search(unit).is_ok() { self.units[*unit].steps() } else { 0 }
        };
        let order = self.in_preorder();
        let total: u64 = order.iter().map(work).sum();
        let count = (total / group_steps.max(1)).isqrt().clamp(1, MAX_GROUPS);
        // A power of two divides evenly among the usual numbers of cores.
        let count = 1 << count.ilog2();
        let (mut groups, mut done) = (vec![Group::default(); count as usize], 0);
        for unit in order {
            let middle = done + work(&unit) / 2;
            groups[(middle * count / (total + 1)) as usize].insert(unit);
            done += work(&unit);
        }
        groups.retain(|group| !group.is_empty());
        groups
    }

    /// Restricts this round to the first of the `groups`, and returns a copy of the solver for each
    /// other group. The saved loop invariants of a group move into its copy.
    fn split(&mut self, groups: &[Group]) -> Vec<Self> {
        for unit in self.units.ids() {
            self.units[unit].updates = Updates::default();
        }
        let all_except = |own: usize| {
            let others = groups.iter().enumerate().filter(|&(index, _)| index != own);
            others.flat_map(|(_, group)| group).copied().collect()
        };
        let mut seeds = std::mem::take(&mut self.seeds);
        let copy = |index: usize| Self {
            visited: all_except(index),
            seeds: seeds.extract_if(|site, _| groups[index].contains(&site.unit)).collect(),
            ..self.clone()
        };
        let copies = (1..groups.len()).map(copy).collect();
        (self.visited, self.seeds) = (all_except(0), seeds);
        copies
    }
}
