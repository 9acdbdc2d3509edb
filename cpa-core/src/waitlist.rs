// SPDX-License-Identifier: Apache-2.0
//! Waitlist orders.
//!
//! Reverse post-order lets paths merge before their successors are explored (Wendler, 2010, section
//! 2.7.1). Ordering by call depth first does the same across calls.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::rc::Rc;

use crate::arg::ArgId;
use crate::cpa::Rank;

/// A priority queue of nodes with lazy deletion: the exploration skips stale entries.
pub trait Waitlist {
    /// Inserts a node.
    fn push(&mut self, id: ArgId, rank: Rank);
    /// Removes the next node.
    fn pop(&mut self) -> Option<ArgId>;
}

/// Depth-first: the newest node is next.
#[derive(Clone, Debug, Default)]
pub struct Dfs(Vec<ArgId>);

impl Waitlist for Dfs {
    fn push(&mut self, id: ArgId, _rank: Rank) {
        self.0.push(id);
    }
    fn pop(&mut self) -> Option<ArgId> {
        self.0.pop()
    }
}

/// Breadth-first: the oldest node is next.
#[derive(Clone, Debug, Default)]
pub struct Bfs(VecDeque<ArgId>);

impl Waitlist for Bfs {
    fn push(&mut self, id: ArgId, _rank: Rank) {
        self.0.push_back(id);
    }
    fn pop(&mut self) -> Option<ArgId> {
        self.0.pop_front()
    }
}

/// Reverse post-order: the smallest location number is next; among several the newest node.
#[derive(Clone, Debug, Default)]
pub struct ReversePostOrder {
    callstack: bool,
    heap: BinaryHeap<(u32, Reverse<u32>, u64, ArgId)>,
    pushed: u64,
}

impl ReversePostOrder {
    /// A waitlist that orders nodes by location alone.
    pub fn new() -> Self {
        Self::default()
    }
    /// Deeper call stacks first, then by location.
    pub fn callstack_first() -> Self {
        Self { callstack: true, ..Self::default() }
    }
}

impl Waitlist for ReversePostOrder {
    fn push(&mut self, id: ArgId, rank: Rank) {
        let depth = if self.callstack { rank.depth } else { 0 };
        self.heap.push((depth, Reverse(rank.rpo), self.pushed, id));
        self.pushed += 1;
    }
    fn pop(&mut self) -> Option<ArgId> {
        self.heap.pop().map(|(_, _, _, id)| id)
    }
}

/// For summarised CFAs: finishes each large block in reverse post-order before the next one starts.
pub struct Blockwise {
    inside: ReversePostOrder,
    between: Box<dyn Waitlist>,
}

impl Blockwise {
    /// A waitlist in which `between` orders the states that lie between large blocks.
    pub fn before(between: Box<dyn Waitlist>) -> Self {
        Self { inside: ReversePostOrder::new(), between }
    }
}

impl Waitlist for Blockwise {
    fn push(&mut self, id: ArgId, rank: Rank) {
        if rank.inside { self.inside.push(id, rank) } else { self.between.push(id, rank) }
    }
    fn pop(&mut self) -> Option<ArgId> {
        self.inside.pop().or_else(|| self.between.pop())
    }
}

/// A position in the unrolled program.
type Position = Option<Rc<[u32]>>;

/// Topological order of the unrolled program, so that all paths to a state merge before it is
/// expanded. Ties go to the newest node.
#[derive(Clone, Debug, Default)]
pub struct Unrolled {
    heap: BinaryHeap<(Reverse<Position>, u64, ArgId)>,
    pushed: u64,
}

impl Waitlist for Unrolled {
    fn push(&mut self, id: ArgId, rank: Rank) {
        self.heap.push((Reverse(rank.position), self.pushed, id));
        self.pushed += 1;
    }
    fn pop(&mut self) -> Option<ArgId> {
        self.heap.pop().map(|(_, _, id)| id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Pushes the nodes a0 to a4 with fixed ranks, and returns their indices in the order in which
    /// `waitlist` pops them.
    fn order(mut waitlist: impl Waitlist) -> Vec<usize> {
        for (index, (depth, rpo)) in
            [(0, 5), (1, 7), (0, 2), (1, 9), (0, 2)].into_iter().enumerate()
        {
            waitlist.push(ArgId::new(index), Rank { depth, rpo, inside: rpo > 6, position: None });
        }
        std::iter::from_fn(|| waitlist.pop()).map(ArgId::index).collect()
    }

    #[test]
    fn orders() {
        assert_eq!(order(Dfs::default()), [4, 3, 2, 1, 0]);
        assert_eq!(order(Bfs::default()), [0, 1, 2, 3, 4]);
        assert_eq!(order(ReversePostOrder::new()), [4, 2, 0, 1, 3]);
        assert_eq!(order(ReversePostOrder::callstack_first()), [1, 3, 4, 2, 0]);
        assert_eq!(order(Blockwise::before(Box::new(Bfs::default()))), [1, 3, 0, 2, 4]);
    }
}
