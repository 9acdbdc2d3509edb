// SPDX-License-Identifier: Apache-2.0
//! Round-robin iteration that skips the edges whose inputs have not changed.
//!
//! An edge says what it reads while it is evaluated, and is evaluated again only after one of those
//! has changed (compare Fecht and Seidl, *A Faster Solver for General Systems of Equations*, 1999).
//! The edges of a round keep their order, so a round has the effect of evaluating them all, given the changes that
//! the analysis has reported.

use cfa::VarId;
use fixedbitset::{Block, FixedBitSet};

/// The worklist of a points-to analysis. It tracks which edges read each variable and part of
/// memory, so that a change schedules only those edges again. Edges are identified by their
/// positions in the caller's list.
pub(super) struct Worklist {
    pending: FixedBitSet,
    /// The edge that is being evaluated; `None` between rounds.
    current: Option<usize>,
    is_first_round: bool,
    /// For each variable, the index of the latest of its `reads`.
    latest_read: Vec<Option<u32>>,
    reads: Vec<Read>,
    /// The variables that no edge has read since their last change, so that their readers are still pending.
    unread: FixedBitSet,
    /// For each part of memory, the edges that have read it since its last change.
    memory_readers: Vec<Vec<usize>>,
    /// The edges that wait for each [`Event`].
    waiting: [Vec<usize>; 2],
}

/// A change of the analysis that concerns neither one variable nor one part of memory.
#[derive(Clone, Copy)]
pub(super) enum Event {
    /// The next phase of the analysis begins.
    NewPhase,
    /// The program turns out to inspect the addresses of a further class.
    NewInspection,
}

/// An element of the linked list of the edges that read one variable.
struct Read {
    edge: u32,
    previous: Option<u32>,
}

impl Worklist {
    /// A worklist in which all edges are pending. Memory has `parts` that change independently.
    pub(super) fn new(edges: usize, vars: usize, parts: usize) -> Self {
        let mut pending = FixedBitSet::with_capacity(edges);
        pending.insert_range(..);
        Self {
            pending,
            current: None,
            is_first_round: true,
            latest_read: vec![None; vars],
            reads: Vec::new(),
            unread: FixedBitSet::with_capacity(vars),
            memory_readers: vec![Vec::new(); parts],
            waiting: Default::default(),
        }
    }

    /// Whether no edge is pending.
    pub(super) fn is_empty(&self) -> bool {
        self.pending.is_clear()
    }

    /// The next edge of this round. After `None`, the next round begins.
    pub(super) fn next_in_round(&mut self) -> Option<usize> {
        let first = self.current.map_or(0, |edge| edge + 1);
        self.current = first_member_from(&self.pending, first);
        match self.current {
            Some(edge) => self.pending.remove(edge),
            None => self.is_first_round = false,
        }
        self.current
    }

    /// Evaluates the current edge again after the next event of a kind.
    pub(super) fn wait_for(&mut self, event: Event) {
        self.waiting[event as usize].extend(self.current);
    }

    pub(super) fn announce(&mut self, event: Event) {
        self.pending.extend(self.waiting[event as usize].drain(..));
    }

    /// Records that the current edge reads a variable. It must read the same ones in each round.
    pub(super) fn read_var(&mut self, var: VarId) {
        self.unread.remove(var.index());
        if self.is_first_round
            && let Some(edge) = self.current
            && self.latest_reader(var) != Some(edge)
        {
            let previous = self.latest_read[var.index()].replace(self.reads.len() as u32);
            self.reads.push(Read { edge: edge as u32, previous });
        }
    }

    fn latest_reader(&self, var: VarId) -> Option<usize> {
        self.latest_read[var.index()].map(|index| self.reads[index as usize].edge as usize)
    }

    /// Records that the current edge reads a part of memory.
    pub(super) fn read_memory(&mut self, part: usize) {
        self.memory_readers[part].extend(self.current);
    }

    pub(super) fn var_changed(&mut self, var: VarId) {
        if self.unread.put(var.index()) {
            return;
        }
        let mut next = self.latest_read[var.index()];
        while let Some(index) = next {
            let read = &self.reads[index as usize];
            self.pending.insert(read.edge as usize);
            next = read.previous;
        }
    }

    pub(super) fn memory_changed(&mut self, part: usize) {
        self.pending.extend(self.memory_readers[part].drain(..));
    }
}

/// The least member that is at least `first`. Late rounds are sparse, so it tests whole words.
fn first_member_from(set: &FixedBitSet, first: usize) -> Option<usize> {
    const BITS: usize = Block::BITS as usize;
    let mut mask = Block::MAX << (first % BITS);
    (first / BITS..set.as_slice().len()).find_map(|at| {
        let word = set.as_slice()[at] & std::mem::replace(&mut mask, Block::MAX);
        (word != 0).then(|| at * BITS + word.trailing_zeros() as usize)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn round(worklist: &mut Worklist) -> Vec<usize> {
        std::iter::from_fn(|| worklist.next_in_round()).collect()
    }

    #[test]
    fn only_the_readers_of_what_has_changed_are_evaluated_again() {
        let (mut worklist, var) = (Worklist::new(4, 1, 1), VarId::new(0));
        while let Some(edge) = worklist.next_in_round() {
            match edge {
                0 | 3 => worklist.read_var(var),
                1 => worklist.read_memory(0),
                _ => worklist.wait_for(Event::NewPhase),
            }
        }
        worklist.announce(Event::NewInspection);
        assert!(worklist.is_empty());
        worklist.announce(Event::NewPhase);
        assert_eq!(round(&mut worklist), [2]);
        assert!(worklist.is_empty());
        worklist.var_changed(var);
        worklist.memory_changed(0);
        assert_eq!(round(&mut worklist), [0, 1, 3]);
    }

    #[test]
    fn a_second_change_schedules_the_readers_that_have_seen_the_first() {
        let (mut worklist, var) = (Worklist::new(2, 1, 0), VarId::new(0));
        while worklist.next_in_round().is_some() {
            worklist.read_var(var);
        }
        worklist.var_changed(var);
        assert_eq!(worklist.next_in_round(), Some(0));
        worklist.read_var(var);
        worklist.var_changed(var);
        assert_eq!(round(&mut worklist), [1]);
        assert_eq!(round(&mut worklist), [0]);
    }
}
