// SPDX-License-Identifier: Apache-2.0
//! Loop invariants, by widening and one descending step.
//!
//! A loop has one candidate for each state of its state machines. Inner loops are either analysed anew
//! in each iteration, which multiplies the cost, or get candidates in the same fixpoint. Those are
//! widened only by their own back edges (Amato and Scozzari, *Localizing Widening and Narrowing*, 2013).

use std::collections::BTreeMap;
use std::ops::Range;

use cpa_core::domain::Detail;
use cpa_core::domain::Level;
use cpa_core::{PartitionKey, Stop};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::Nesting;
use crate::blocks::{Body, Position};
use crate::candidate::Candidate;
use crate::erased::State;
use crate::findings::Log;
use crate::iterator::{Frontier, MAX_MODES, Pass, add_all};

/// A state at a loop head.
struct Arrival {
    head: Position,
    state: State,
    /// The index of a partition that is known to include the arriving state.
    partition: Option<usize>,
}

/// The result of analysing a loop once from a candidate invariant up to the next loop heads: the
/// states at those heads, the exit states and the log.
#[derive(Default)]
struct Iteration {
    arrivals: Vec<Arrival>,
    /// The state from which the iteration started. Kept only for the self-check.
    origin: Option<State>,
    exits: Frontier,
    /// Whether a state has gone from the back edge straight to the exits, so that no arrival covers it.
    bypasses_head: bool,
    log: Log,
}

struct Partition {
    candidate: Candidate,
    /// Whether the candidate of this partition has changed since its last iteration.
    is_stale: bool,
    last: Iteration,
}

/// Identifies a partition of the states at a loop head, by the head and the partition key. The key
/// `None` collects the states that exceed the limit on partitions.
pub(crate) type Place = (Position, Option<PartitionKey>);

/// The invariants that an earlier fixpoint for the same loop has found. The candidates start from them.
pub(crate) type Seeds = FxHashMap<Place, State>;

struct Fixpoint<'f, 'p> {
    pass: &'f mut Pass<'p>,
    body: &'f Body,
    blocks: Range<Position>,

    entries: Vec<Arrival>,
    seeds: Seeds,
    partitions: IndexMap<Place, Partition, FxBuildHasher>,
}

impl Pass<'_> {
    /// Moves those `states` at the head of the loop `blocks` to `exits` that fail the loop's condition, and
    /// returns the others. The invariant then need not cover a state that has set `is_done`.
    fn without_leaving_states(
        &mut self,
        body: &Body,
        blocks: &Range<Position>,
        states: Vec<State>,
        exits: &mut Frontier,
    ) -> Result<Vec<State>, Stop> {
        if states.len() == 1
            || body.blocks[blocks.start].successors.iter().all(|it| blocks.contains(it))
        {
            return Ok(states);
        }
        let mut staying = Vec::new();
        for state in states {
            let mut next = Frontier::new();
            self.execute(body, blocks.start, vec![state.clone()], &mut next)?;
            if next.keys().any(|position| blocks.contains(position)) {
                staying.push(state);
            } else {
                add_all(exits, next);
            }
        }
        Ok(staying)
    }

    /// Computes the invariants of the loop `blocks` from the states `entries` at its head, and adds
    /// the states that leave the loop to `frontier`.
    pub(crate) fn fixpoint(
        &mut self,
        body: &Body,
        blocks: &Range<Position>,
        mut entries: Vec<State>,
        frontier: &mut Frontier,
    ) -> Result<(), Stop> {
        entries.iter_mut().for_each(|state| self.domain.collect_garbage(state, true));
        let site = self.loop_site(body, blocks.start, &entries[0]);
        let seeds = site.as_ref().and_then(|site| self.solver.seeds.remove(site));
        let (is_seeded, start) = (seeds.is_some(), self.steps());
        let entries = entries
            .into_iter()
            .map(|state| Arrival { head: blocks.start, state, partition: None })
            .collect();

        let mut fixpoint = Fixpoint {
            pass: self,
            body,
            blocks: blocks.clone(),
            entries,
            seeds: seeds.unwrap_or_default(),
            partitions: IndexMap::default(),
        };
        fixpoint.ascend()?;
        // What an iteration has added to the unknowns cannot be taken back, so narrowing gains
        // little unless the states themselves are detailed.
        if fixpoint.pass.domain.unknowns().is_none()
            || fixpoint.pass.precision.detail >= Detail::Modes
        {
            fixpoint.descend()?;
        }
        if fixpoint.pass.watched.induction {
            fixpoint.test_induction();
        }
        let partitions = fixpoint.partitions;
        if let Some(site) = site
            && (is_seeded || self.steps() - start > self.precision.reused_loop)
        {
            let invariant = |(&place, partition): (&Place, &Partition)| {
                let mut state = partition.candidate.state.clone();
                self.domain.leave_segment(&mut state);
                (place, state)
            };
            let seeds = partitions.iter().map(invariant).collect();
            self.solver.seeds.insert(site, seeds);
        }
        for Partition { last, .. } in partitions.into_values() {
            self.log.add(&last.log);
            add_all(frontier, last.exits);
        }
        Ok(())
    }
}

impl Fixpoint<'_, '_> {
    fn place(&self, arrival: &Arrival) -> Place {
        let place = (arrival.head, Some(self.pass.domain.key(&arrival.state, Level::Modes)));
        if self.partitions.len() < 2 * MAX_MODES || self.partitions.contains_key(&place) {
            place
        } else {
            (arrival.head, None)
        }
    }

    fn arrivals_mut(&mut self, source: Option<usize>) -> &mut Vec<Arrival> {
        source.map_or(&mut self.entries, |source| &mut self.partitions[source].last.arrivals)
    }

    /// Enlarges the candidates to include the loop-head states that the last iteration of partition
    /// `source` has produced, or the loop's entry states if `source` is `None`.
    fn absorb(&mut self, source: Option<usize>) {
        let mut arrivals = std::mem::take(self.arrivals_mut(source));
        let origin =
            source.and_then(|source| self.partitions.get_index(source)).map(|entry| entry.0.0);
        for arrival in &mut arrivals {
            let place = self.place(arrival);
            arrival.partition =
                Some(self.partitions.get_index_of(&place).unwrap_or(self.partitions.len()));
            let Some(partition) = self.partitions.get_mut(&place) else {
                // The entry states have no garbage, nor do states whose shapes have been abstracted.
                if source.is_some() && self.pass.precision.detail != Detail::Shapes {
                    self.pass.domain.collect_garbage(&mut arrival.state, true);
                }
                let (domain, seed) = (&mut *self.pass.domain, self.seeds.remove(&place));
                let is_seeded = seed.is_some();
                let first = seed.unwrap_or_else(|| arrival.state.clone());
                let mut candidate = Candidate::new(first, self.pass.precision.delay);
                if is_seeded && !domain.leq(&arrival.state, &candidate.state) {
                    candidate.join(domain, &arrival.state);
                }
                self.partitions.insert(
                    place,
                    Partition { candidate, is_stale: true, last: Iteration::default() },
                );
                continue;
            };
            if !self.pass.domain.leq(&arrival.state, &partition.candidate.state) {
                let end = self.body.blocks[arrival.head].loop_end.unwrap_or(arrival.head);
                if origin.is_some_and(|origin| (arrival.head..end).contains(&origin)) {
                    partition.candidate.widen(self.pass.domain, &arrival.state);
                } else {
                    partition.candidate.join(self.pass.domain, &arrival.state);
                }
                partition.is_stale = true;
            }
        }
        *self.arrivals_mut(source) = arrivals;
    }

    /// Widens the candidates until they include the entries and all that follows from them.
    fn ascend(&mut self) -> Result<(), Stop> {
        self.absorb(None);
        let mut current = 0;
        loop {
            // Inner loops are stabilised first, and the modes of one loop take turns.
            let count = self.partitions.len();
            if self.pass.precision.detail == Detail::Shapes && count > MAX_MODES {
                return Err(Stop::GaveUp("the heap has too many shapes".into()));
            }
            let stale = (current..current + count)
                .map(|at| at % count)
                .filter(|&at| self.partitions[at].is_stale);
            let depth = |&at: &usize| {
                let head = self.partitions.get_index(at).map(|entry| entry.0.0);
                head.map(|head| (self.body.blocks[head].loop_end, std::cmp::Reverse(head)))
            };
            let Some(index) = stale.min_by_key(depth) else { return Ok(()) };
            self.partitions[index].last = self.iterate(index)?;
            self.partitions[index].is_stale = false;
            current = index + 1;
            self.absorb(Some(index));
        }
    }

    /// Narrows each candidate by the states that reach it, and repeats its iteration if that helps.
    fn descend(&mut self) -> Result<(), Stop> {
        for index in 0..self.partitions.len() {
            let candidate = &self.partitions[index].candidate;
            if !candidate.is_widened() && self.partitions.len() == 1 {
                continue;
            }
            let arrivals =
                self.partitions.values().flat_map(|it| &it.last.arrivals).chain(&self.entries);
            let own = arrivals.filter(|arrival| arrival.partition == Some(index));
            let states = own.map(|arrival| arrival.state.clone()).collect();
            if !self.partitions[index].candidate.narrow(self.pass.domain, states) {
                continue;
            }
            let mut iteration = self.iterate(index)?;
            // Either set of arrivals covers all executions, as long as the candidates include it.
            let is_last = index + 1 == self.partitions.len();
            let bypasses_head = self.partitions[index].last.bypasses_head;
            let is_included = |arrival: &mut Arrival| {
                arrival.partition = self.partitions.get_index_of(&self.place(arrival));
                arrival.partition.is_some_and(|at| {
                    self.pass.domain.leq(&arrival.state, &self.partitions[at].candidate.state)
                })
            };
            if is_last && !bypasses_head || !iteration.arrivals.iter_mut().all(is_included) {
                if bypasses_head {
                    // The earlier arrivals cover all executions only together with the earlier exits.
                    continue;
                }
                let Iteration { arrivals, origin, .. } =
                    std::mem::take(&mut self.partitions[index].last);
                iteration = Iteration { arrivals, origin, ..iteration };
            }
            self.partitions[index].last = iteration;
        }
        Ok(())
    }

    /// Logs, for the self-check, whether the candidates are inductive: each was covered by an
    /// iteration, and together they include the entry states and the results of the iterations. All
    /// inclusions are tested afresh.
    fn test_induction(&mut self) {
        let (domain, induction) = (&mut *self.pass.domain, &mut self.pass.log.induction);
        for (&(head, _), Partition { candidate, last, .. }) in &self.partitions {
            let is_iterated = last
                .origin
                .as_ref()
                .is_some_and(|origin| domain.may_subsume(origin, &candidate.state));
            induction.require(
                is_iterated,
                self.body.blocks[head].node,
                "no iteration has covered the loop invariant",
            );
            induction.tested += 1;
        }
        let arrivals = self.partitions.values().flat_map(|partition| &partition.last.arrivals);
        for arrival in arrivals.chain(&self.entries) {
            let partition = arrival.partition.and_then(|index| self.partitions.get_index(index));
            let is_covered = partition.is_some_and(|(&(head, _), partition)| {
                head == arrival.head
                    && domain.may_subsume(&partition.candidate.state, &arrival.state)
            });
            induction.require(
                is_covered,
                self.body.blocks[arrival.head].node,
                "the loop invariant is not inductive",
            );
        }
    }

    /// Analyses one loop iteration from the candidate of partition `index`, with a separate log.
    fn iterate(&mut self, index: usize) -> Result<Iteration, Stop> {
        let (&(head, _), Partition { candidate, .. }) =
            self.partitions.get_index(index).expect("it exists");
        let state = candidate.state.clone();
        let origin = self.pass.watched.induction.then(|| state.clone());
        let outer_log = std::mem::take(&mut self.pass.log);
        let result = self.propagate(head, state);
        let log = std::mem::replace(&mut self.pass.log, outer_log);
        Ok(Iteration { log, origin, ..result? })
    }

    fn propagate(&mut self, head: Position, state: State) -> Result<Iteration, Stop> {
        let (pass, body, mut exits) = (&mut *self.pass, self.body, BTreeMap::new());
        let mut cuts = BTreeMap::new();
        if !matches!(pass.precision.nesting, Nesting::Flat | Nesting::Shallow) {
            exits = pass.iteration(body, &self.blocks, vec![state])?;
            cuts.extend(exits.remove_entry(&head));
        } else {
            pass.execute(body, head, vec![state], &mut exits)?;
            // The small loop that has a block, unless it is this one.
            let is_shallow = pass.precision.nesting == Nesting::Shallow;
            let small_loop = |position: Position| {
                let block = &body.blocks[position];
                let head = block.loop_end.map_or(block.parent, |_| Some(position))?;
                (is_shallow && head != self.blocks.start).then(|| body.small_loop(head))?
            };
            let is_cut = |position: Position| {
                body.blocks[position].loop_end.is_some() && small_loop(position).is_none()
            };
            while let Some((&position, _)) =
                exits.range(self.blocks.clone()).find(|entry| !is_cut(*entry.0))
            {
                if pass.pass_segment(body, position, &mut exits)? {
                    continue;
                }
                match small_loop(position) {
                    Some(blocks) => pass.sweep(body, blocks, &mut exits)?,
                    None => pass.advance(body, position, &mut exits)?,
                }
            }
            cuts.extend(exits.extract_if(self.blocks.clone(), |_, _| true));
        }
        let (mut arrivals, mut bypasses_head) = (Vec::new(), false);
        for (head, mut states) in cuts {
            if head == self.blocks.start && pass.precision.detail >= Detail::Modes {
                let count = states.len();
                states = pass.without_leaving_states(body, &self.blocks, states, &mut exits)?;
                bypasses_head = states.len() < count;
            }
            pass.abstract_shapes(&mut states);
            let joined = pass.join_by_key(states, Level::Modes);
            arrivals.extend(joined.into_iter().map(|state| Arrival {
                head,
                state,
                partition: None,
            }));
        }
        Ok(Iteration { arrivals, exits, bypasses_head, ..Iteration::default() })
    }
}
