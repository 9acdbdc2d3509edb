// SPDX-License-Identifier: Apache-2.0
//! Queries about abstract error paths, and their results.
//!
//! A path is a sequence of acyclic blocks, as in adjustable-block encoding (Beyer, Keremoglu and
//! Wendler, 2010). The result is an execution or an inductive interpolant sequence (McMillan,
//! 2006).

use itertools::Itertools;
use smt::path::Stmt;
use smt::term::{SymId, TermId, Value};

/// An edge of a block.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct DagEdge {
    /// The source node.
    pub from: u32,
    /// The target node; greater than `from`.
    pub to: u32,
    /// The statement.
    pub stmt: Stmt,
}

/// An acyclic block whose nodes are numbered topologically.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct BlockDag {
    /// The number of nodes, at least 1: node 0 is the entry and the last node the exit.
    pub nodes: u32,
    /// The edges, in any order.
    pub edges: Vec<DagEdge>,
}

/// A path of consecutive blocks. All variables are initially unconstrained.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PathQuery {
    /// The blocks in the order of execution.
    pub blocks: Vec<BlockDag>,
}

/// The result of a query.
#[derive(Clone, Debug)]
pub enum PathResult {
    /// The path is feasible.
    Feasible(Witness),
    /// The path is infeasible.
    Infeasible(Sequence),
    /// Neither a witness nor a sequence was found, for the given reason.
    Unknown(String),
}

/// One step of a witness.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WitnessStep {
    /// The position of the block in the query.
    pub block: usize,
    /// The position of the edge in the block.
    pub edge: usize,
    /// The value that a `Havoc` edge gives to its variable.
    pub input: Option<Value>,
}

/// A concrete execution of a path: replaying the statements from `initial` satisfies every
/// assumption.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Witness {
    /// The edges from the entry of the first block to the exit of the last one.
    pub steps: Vec<WitnessStep>,
    /// The initial values of the path's variables, ordered by symbol.
    pub initial: Vec<(SymId, Value)>,
}

/// A checked inductive interpolant sequence.
///
/// For `n` blocks, with `I_0 = true` and `I_n = false`, `I_(i-1)` and block `i` imply `I_i`.
/// Interpolants only mention instances of index 0.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Sequence {
    /// The interpolants I_1, ..., I_{n-1}: the i-th one holds at the end of block i.
    pub interpolants: Vec<TermId>,
    /// The engine that proposed the sequence.
    pub engine: &'static str,
    /// Whether the interpolants are invariants of the path program: each holds at every visit of its
    /// location, however often the path's loops are unwound.
    pub is_invariant: bool,
    /// If an engine came across a feasible unwinding of the path: the positions of its blocks, each
    /// of which starts at the location where the one before ends.
    pub unwinding: Option<Vec<usize>>,
}

/// Hints for a cut, the boundary between two blocks.
#[derive(Clone, Debug)]
pub struct CutHint {
    /// Identifies the program location together with its call stack. A block that starts at a cut
    /// may follow any block that ends at a cut of the same location.
    pub location: u32,
    /// Whether the cut is at a loop head.
    pub is_loop_head: bool,
    /// Whether the cut is at the entry or exit of a function, or right after a return.
    pub is_at_call: bool,
    /// The predicates that are already tracked at the cut.
    pub known: Vec<TermId>,
}

impl Default for CutHint {
    fn default() -> Self {
        CutHint { location: 0, is_loop_head: true, is_at_call: false, known: Vec::new() }
    }
}

/// Hints for a path. They guide the engines but cannot affect correctness.
#[derive(Clone, Default, Debug)]
pub struct Hints {
    /// One hint per cut, or none at all.
    pub cuts: Vec<CutHint>,
}

impl Hints {
    /// Whether a third of the cuts or more are at calls, as under BAM. The blocks are then small, and have many locations.
    pub(crate) fn has_many_calls(&self) -> bool {
        self.cuts.iter().filter(|cut| cut.is_at_call).count() * 3 >= self.cuts.len().max(1)
    }

    /// Whether some cut is not at a loop head, and no loop head is visited twice.
    pub(crate) fn is_straight(&self) -> bool {
        let heads = self.cuts.iter().filter(|cut| cut.is_loop_head);
        heads.clone().count() < self.cuts.len() && heads.map(|cut| cut.location).all_unique()
    }
}
