// SPDX-License-Identifier: Apache-2.0
//! Loop invariants, by widening and one descending step.
//!
//! A loop has one candidate for each state of its state machines. Inner loops are either analysed anew
//! in each iteration, which multiplies the cost, or get candidates in the same fixpoint. Those are
//! widened only by their own back edges (Amato and Scozzari, *Localizing Widening and Narrowing*, 2013).

use std::ops::Range;

use cpa_core::Stop;
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

use crate::blocks::{Body, Position};
use crate::candidate::Candidate;
use crate::findings::Log;
use crate::form::Symbol;
use crate::iterator::{Frontier, Key, Level, MAX_MODES, Pass, add_all};
use crate::self_check::is_included;
use crate::state::State;

/// A state at a loop head.
struct Arrival<'c> {
    head: Position,
    state: State<'c>,
    /// The partition that is known to include it.
    partition: Option<usize>,
}

/// What follows from a candidate up to the next loop heads.
#[derive(Default)]
struct Iteration<'c> {
    arrivals: Vec<Arrival<'c>>,
    /// The state from which the arrivals follow, if invariants are tested.
    origin: Option<State<'c>>,
    exits: Frontier<'c>,
    log: Log<'c>,
}

struct Partition<'c> {
    candidate: Candidate<'c>,
    /// Whether it has changed since its last iteration.
    is_stale: bool,
    last: Iteration<'c>,
}

/// The head and the key of a partition; there is no key for the states that exceed the limit.
type Place = (Position, Option<Key>);

struct Fixpoint<'p, 'c> {
    pass: &'p mut Pass<'c>,
    body: &'p Body,
    blocks: Range<Position>,
    first_own: Symbol,
    entries: Vec<Arrival<'c>>,
    partitions: IndexMap<Place, Partition<'c>, FxBuildHasher>,
}

impl<'c> Pass<'c> {
    /// Adds the states that leave a loop to the frontier, given those that enter its head.
    pub(crate) fn fixpoint(
        &mut self,
        body: &Body,
        blocks: &Range<Position>,
        mut entries: Vec<State<'c>>,
        frontier: &mut Frontier<'c>,
    ) -> Result<(), Stop> {
        entries.iter_mut().for_each(State::collect);
        let entries = entries
            .into_iter()
            .map(|state| Arrival { head: blocks.start, state, partition: None })
            .collect();
        let first_own = self.context.next_symbol.get();
        let mut fixpoint = Fixpoint {
            pass: self,
            body,
            blocks: blocks.clone(),
            first_own,
            entries,
            partitions: IndexMap::default(),
        };
        fixpoint.ascend()?;
        fixpoint.descend()?;
        if fixpoint.pass.watched.induction {
            fixpoint.test_induction();
        }
        for Partition { mut candidate, last, .. } in fixpoint.partitions.into_values() {
            if self.context.pinned.get() > 0 {
                candidate
                    .first_comparisons()
                    .iter()
                    .for_each(|form| self.context.note_comparison(form));
            }
            self.log.add(&last.log);
            add_all(frontier, last.exits);
        }
        Ok(())
    }
}

impl<'c> Fixpoint<'_, 'c> {
    fn place(&self, arrival: &Arrival<'c>) -> Place {
        let place = (arrival.head, Some(self.pass.key(&arrival.state, Level::Modes)));
        if self.partitions.len() < 2 * MAX_MODES || self.partitions.contains_key(&place) {
            place
        } else {
            (arrival.head, None)
        }
    }

    fn arrivals_mut(&mut self, source: Option<usize>) -> &mut Vec<Arrival<'c>> {
        source.map_or(&mut self.entries, |source| &mut self.partitions[source].last.arrivals)
    }

    /// Makes the candidates include the entries, or the arrivals from a partition.
    fn absorb(&mut self, source: Option<usize>) {
        let mut arrivals = std::mem::take(self.arrivals_mut(source));
        let origin =
            source.and_then(|source| self.partitions.get_index(source)).map(|entry| entry.0.0);
        for arrival in arrivals.iter_mut().filter(|arrival| arrival.partition.is_none()) {
            let place = self.place(arrival);
            arrival.partition =
                Some(self.partitions.get_index_of(&place).unwrap_or(self.partitions.len()));
            let Some(partition) = self.partitions.get_mut(&place) else {
                arrival.state.collect();
                let candidate = Candidate::new(
                    arrival.state.clone(),
                    self.first_own,
                    self.pass.precision.delay,
                );
                self.partitions.insert(
                    place,
                    Partition { candidate, is_stale: true, last: Iteration::default() },
                );
                continue;
            };
            if partition.candidate.includes(&mut arrival.state).is_none() {
                let end = self.body.blocks[arrival.head].loop_end.unwrap_or(arrival.head);
                if origin.is_some_and(|origin| (arrival.head..end).contains(&origin)) {
                    partition.candidate.widen(&mut arrival.state);
                } else {
                    partition.candidate.join(&mut arrival.state);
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
            let stale = (current..current + count)
                .map(|at| at % count)
                .filter(|&at| self.partitions[at].is_stale);
            let depth = |&at: &usize| {
                let head = self.partitions.get_index(at).map(|entry| entry.0.0);
                head.map(|head| (self.body.blocks[head].loop_end, std::cmp::Reverse(head)))
            };
            let Some(index) = stale.min_by_key(depth) else { return Ok(()) };
            let iteration = self.iterate(index)?;
            let partition = &mut self.partitions[index];
            partition.is_stale = partition.candidate.guess();
            current = index + usize::from(!partition.is_stale);
            if !partition.is_stale {
                partition.last = iteration;
                self.absorb(Some(index));
                continue;
            }
            partition.last = Iteration::default();
            for source in (0..count).map(Some).chain([None]) {
                let included =
                    self.arrivals_mut(source).iter_mut().filter(|it| it.partition == Some(index));
                included.for_each(|arrival| arrival.partition = None);
                self.absorb(source);
            }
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
            let instances = arrivals.filter(|it| it.partition == Some(index)).map(|arrival| {
                let mut state = arrival.state.clone();
                candidate.includes(&mut state).map(|values| (state, values))
            });
            let Some(instances) = instances.collect::<Option<Vec<_>>>() else { continue };
            if !self.partitions[index].candidate.narrow(&instances) {
                continue;
            }
            let mut iteration = self.iterate(index)?;
            // Either set of arrivals covers all executions, as long as the candidates include it.
            let is_included = |arrival: &mut Arrival<'c>| {
                arrival.partition = self.partitions.get_index_of(&self.place(arrival));
                arrival.partition.is_some_and(|at| {
                    self.partitions[at].candidate.includes(&mut arrival.state).is_some()
                })
            };
            if index + 1 == self.partitions.len() || !iteration.arrivals.iter_mut().all(is_included)
            {
                let Iteration { arrivals, origin, .. } =
                    std::mem::take(&mut self.partitions[index].last);
                iteration = Iteration { arrivals, origin, ..iteration };
            }
            self.partitions[index].last = iteration;
        }
        Ok(())
    }

    /// Tests that the candidates include the entries, and all that follows from states that
    /// include them. It relies on nothing that the search has noted about inclusions.
    fn test_induction(&mut self) {
        let (first_own, induction) = (self.first_own, &mut self.pass.log.induction);
        for (&(head, _), Partition { candidate, last, .. }) in &self.partitions {
            let is_iterated = last
                .origin
                .as_ref()
                .is_some_and(|origin| is_included(&candidate.state, origin, first_own, None));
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
                    && is_included(&arrival.state, &partition.candidate.state, first_own, None)
            });
            induction.require(
                is_covered,
                self.body.blocks[arrival.head].node,
                "the loop invariant is not inductive",
            );
        }
    }

    /// An iteration from a candidate, with a log of its own. The candidate learns its comparisons.
    fn iterate(&mut self, index: usize) -> Result<Iteration<'c>, Stop> {
        let context = self.pass.context;
        let (&(head, _), Partition { candidate, .. }) =
            self.partitions.get_index(index).expect("it exists");
        let state = candidate.state.clone();
        let origin = self.pass.watched.induction.then(|| state.clone());
        let (outer_log, mut outer_comparisons) =
            (std::mem::take(&mut self.pass.log), context.comparisons.take());
        let outer_pinned = context.pinned.replace(context.next_symbol.get());
        let result = self.propagate(head, state);
        let (log, comparisons) =
            (std::mem::replace(&mut self.pass.log, outer_log), context.comparisons.take());
        context.pinned.set(outer_pinned);
        outer_comparisons.extend(comparisons.iter().filter(|form| form.is_older(outer_pinned)));
        context.comparisons.replace(outer_comparisons);
        self.partitions[index].candidate.learn(&comparisons);
        Ok(Iteration { log, origin, ..result? })
    }

    fn propagate(&mut self, head: Position, state: State<'c>) -> Result<Iteration<'c>, Stop> {
        let (pass, body, mut exits) = (&mut *self.pass, self.body, Frontier::new());
        let mut cuts = Frontier::new();
        if pass.precision.nests_loops {
            exits = pass.iteration(body, &self.blocks, vec![state])?;
            cuts.extend(exits.remove_entry(&head));
        } else {
            pass.execute(body, head, vec![state], &mut exits)?;
            while let Some((&position, _)) = exits
                .range(self.blocks.clone())
                .find(|entry| body.blocks[*entry.0].loop_end.is_none())
            {
                pass.advance(body, position, &mut exits)?;
            }
            cuts.extend(exits.extract_if(self.blocks.clone(), |_, _| true));
        }
        let mut arrivals = Vec::new();
        for (head, states) in cuts {
            let joined = pass.join_by_key(states, Level::Modes);
            arrivals.extend(joined.into_iter().map(|state| Arrival {
                head,
                state,
                partition: None,
            }));
        }
        Ok(Iteration { arrivals, exits, ..Iteration::default() })
    }
}
