// SPDX-License-Identifier: Apache-2.0
//! One round of a fixpoint of units on several threads.
//!
//! The units are divided into groups, and each group is analysed in a fork of the domain. The forks are then
//! merged in a fixed order. The groups depend only on the earlier rounds, so the results do not depend on
//! the number of threads, or on which one ends first.
//!
//! What one group finds reaches the others only in the next round. Most of that passes between a caller and
//! its callees, so a group is a run of neighbours in the tree of first calls.

use std::sync::Arc;

use cpa_core::domain::{Globals, Interpretable, Merged, ParallelUnits, Unit};
use cpa_core::{Cx, Stop, Workers};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::blocks::Body;
use crate::erased::State;
use crate::iterator::Pass;
use crate::threads::Threads;
use crate::units::Rounds;

/// The maximum number of groups, and hence of forks, into which a round divides the units.
const MAX_GROUPS: u64 = 16;

/// The units that one fork may analyse, besides those that it finds.
type Group = FxHashSet<Unit>;

/// The function-pointer type of [`UnitForks::round_in_forks`], whose trait bounds not all domains
/// meet.
type Round = fn(&mut Threads, &mut Pass<'_>, &Body, Vec<Group>) -> Result<bool, Stop>;

/// Runs the rounds of a pass over units in forks of the domain, on worker threads if there are any.
pub(crate) struct UnitForks {
    threads: Threads,
    round: Round,
    group_steps: u64,
    /// Whether a fork of the last round could not be merged.
    had_conflict: bool,
}

impl UnitForks {
    /// Prepares rounds in forks of a domain of type `D`. Without `workers`, the calling thread runs
    /// one fork after the other.
    pub(crate) fn new<D: Interpretable + ParallelUnits>(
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

    /// Runs one round over the stale units, in forks of the domain if the round has enough work.
    pub(crate) fn round(&mut self, pass: &mut Pass<'_>, start: &Body) -> Result<(), Stop> {
        let stale = pass.units().stale();
        let groups = pass.rounds.groups(&stale, self.group_steps);
        // After a conflict, one round without forks makes the guesses for all.
        if std::mem::take(&mut self.had_conflict) || groups.len() == 1 {
            return pass.round(start);
        }
        self.had_conflict = !(self.round)(&mut self.threads, pass, start, groups)?;
        Ok(())
    }

    /// Analyses the stale units of each group in a fork. Returns whether all forks could be merged; the
    /// units of one that could not stay stale.
    fn round_in_forks<D: Interpretable + ParallelUnits>(
        threads: &mut Threads,
        pass: &mut Pass<'_>,
        start: &Body,
        groups: Vec<Group>,
    ) -> Result<bool, Stop> {
        let mut forks = pass.domain.get_mut::<D>().split(groups.len() - 1);
        let parts = Vec::from_iter(groups.iter().map(|group| pass.rounds.part(group)));
        let last_step = pass.last_step.saturating_sub(pass.steps());
        let Pass { cx, functions, findings, precision, watched, .. } = *pass;
        let analyse = |cx: &Cx, (domain, rounds): (&mut D, Rounds)| {
            let globals = &mut Globals::untracked();
            let mut own = Pass::new(cx, domain, globals, functions, findings, precision, watched);
            (own.rounds, own.last_step) = (rounds, last_step);
            own.round(start)?;
            Ok((own.transfers, own.rounds))
        };
        let domains = std::iter::once(pass.domain.get_mut::<D>()).chain(&mut forks);
        let results = threads.map(cx, domains.zip(parts).collect(), analyse);
        let mut results = results.into_iter().collect::<Result<Vec<_>, Stop>>()?;
        pass.transfers += results.iter().map(|(steps, _)| steps).sum::<u64>();
        let (_, own_part) = results.remove(0);
        pass.rounds.add(own_part);
        let mut are_all_merged = true;
        for (fork, (_, mut part)) in forks.into_iter().zip(results) {
            let states = part.states_mut().into_iter().map(State::get_mut::<D>).collect();
            match pass.domain.get_mut::<D>().merge(fork, states) {
                Some(merged) => pass.rounds.add(part.renamed(&merged)),
                None => are_all_merged = false,
            }
        }
        Ok(are_all_merged)
    }
}

impl Rounds {
    /// All known units, in preorder of the tree in which the parent of a unit is its first caller.
    fn in_preorder(&self) -> Vec<Unit> {
        let mut callees: FxHashMap<Unit, Vec<Unit>> = FxHashMap::default();
        for (&unit, call) in &self.first_calls {
            callees.entry(call.caller).or_default().push(unit);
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
            let last = self.last.get(unit).filter(|_| stale.binary_search(unit).is_ok());
            last.map_or(0, |last| last.steps)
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

    /// Splits off the progress with which the fork for `group` starts. The saved loop invariants
    /// (seeds) of the group move into the result.
    fn part(&mut self, group: &Group) -> Self {
        let known = self.first_calls.keys().copied().chain([Unit::START]);
        Self {
            first_calls: self.first_calls.clone(),
            visited: known.filter(|unit| !group.contains(unit)).collect(),
            seeds: self.seeds.extract_if(|site, _| group.contains(&site.unit)).collect(),
            costs: self.costs.clone(),
            focus: self.focus.clone(),
            ..Self::new(self.precision)
        }
    }

    /// All abstract states in the logs and saved loop invariants of a fork, so that merging the
    /// fork can rewrite them.
    fn states_mut(&mut self) -> Vec<&mut State> {
        let logs = self
            .last
            .values_mut()
            .map(|last| &mut Arc::get_mut(last).expect("only the fork has its analyses").log);
        let visits = logs.flat_map(|log| &mut log.states).map(|visit| &mut visit.state);
        visits.chain(self.seeds.values_mut().flat_map(|seeds| seeds.values_mut())).collect()
    }

    /// Renumbers the units in a fork's progress to the ids that they have after the merge. Keeps
    /// only the analyses that the merge has adopted.
    fn renamed(mut self, merged: &Merged) -> Self {
        let rename = |unit: Unit| merged.units[unit.index()];
        let adopted = merged.adopted.iter();
        let last =
            adopted.filter_map(|unit| Some((rename(*unit), self.last.remove(unit)?))).collect();
        let first_calls = self.first_calls.into_iter().map(|(unit, mut call)| {
            call.caller = rename(call.caller);
            (rename(unit), call)
        });
        let seeds = self.seeds.into_iter().map(|(mut site, seeds)| {
            site.unit = rename(site.unit);
            (site, seeds)
        });
        Self { last, first_calls: first_calls.collect(), seeds: seeds.collect(), ..self }
    }

    /// Adds the analyses, saved loop invariants, costs and first calls of `part`, the progress of a
    /// merged fork.
    fn add(&mut self, part: Self) {
        self.last.extend(part.last);
        self.seeds.extend(part.seeds);
        self.costs.extend(part.costs);
        for (unit, call) in part.first_calls {
            self.first_calls.entry(unit).or_insert(call);
        }
    }
}
