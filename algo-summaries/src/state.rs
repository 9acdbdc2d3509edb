// SPDX-License-Identifier: Apache-2.0
//! Symbolic states, and names for what is not known in them.

use std::collections::BTreeMap;

use cfa::ids::{EdgeId, NodeId, RegionId, VarId};
use rustc_hash::FxHashMap;

use crate::term::polynomial::Poly;
use crate::term::store::{ArrayId, CondId, CondKind, Name, TermStore};

/// An object: those with fixed addresses by their position, others behind them in the order of their discovery.
pub(crate) type ObjectId = u32;

/// The part of an object that belongs to a region.
pub(crate) type Cells = (ObjectId, RegionId);

/// How large a new object is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Extent {
    /// In bytes.
    pub(crate) size: Poly,
    /// The dimensions of an array of arrays with lengths that are not constant, the outermost first: how many rows there
    /// are, and how many bytes each has. Its cells are numbered with [`PITCH`](crate::eval::PITCH) between the rows.
    pub(crate) rows: Vec<(Poly, Poly)>,
}

/// A set of executions that are at the same location: values as functions of inputs and iterations, and what holds.
#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    pub(crate) vars: BTreeMap<VarId, Poly>,
    pub(crate) memory: BTreeMap<Cells, ArrayId>,
    pub(crate) facts: Vec<CondId>,
    /// The calls that have not returned.
    pub(crate) calls: Vec<EdgeId>,
    /// The new objects that may exist; all objects that one operation makes in a loop are one.
    pub(crate) objects: BTreeMap<ObjectId, Extent>,
    /// Loops whose first iteration is executed by itself at present.
    pub(crate) peeled: Vec<NodeId>,
    /// What is known of elements at all positions; the facts say it, too.
    pub(crate) relations: Vec<Relation<ArrayId>>,
}

impl State {
    /// Adds what holds; conjunctions by their parts.
    pub(crate) fn assume(&mut self, terms: &TermStore, cond: CondId) {
        match terms.cond(cond) {
            CondKind::True => {}
            CondKind::And(parts) => parts.iter().for_each(|&part| self.assume(terms, part)),
            _ if self.facts.contains(&cond) => {}
            _ => self.facts.push(cond),
        }
    }
}

/// What a name stands for, in its context.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Origin {
    /// What an operation gives: an input, the address of a new object.
    Result(EdgeId),
    /// A variable without value.
    Variable(VarId),
    /// What is in an object before anything is known of it.
    Initial(Cells),
    /// The iteration of a loop.
    Iteration(NodeId),
    /// The number of iterations before a loop is left in a way: the location behind it, and which path leads there.
    Count(NodeId, NodeId, usize),
    /// A variable at the start of an iteration.
    VariableAt(NodeId, VarId),
    /// What is in an object at the start of an iteration.
    ContentsAt(NodeId, Cells),
    /// What is in an object when a loop is left: in which way out.
    ContentsAfter(NodeId, usize, Cells),
    /// An element with a constant position at the start of an iteration.
    ElementAt(NodeId, Cells, usize),
}

/// The names; the context of a name are the calls and first iterations that it is in.
#[derive(Default)]
pub(crate) struct Names {
    names: FxHashMap<(Origin, Vec<u32>), Name>,
}

impl Names {
    /// The name of something in the context of a state.
    pub(crate) fn name(&mut self, origin: Origin, state: &State) -> Name {
        let calls = state.calls.iter().map(|call| call.index() as u32);
        // Calls and marks are told apart by what is between them.
        let peeled = state.peeled.iter().map(|mark| mark.index() as u32);
        let context = calls.chain([u32::MAX]).chain(peeled).collect();
        let next = self.names.len() as Name;
        *self.names.entry((origin, context)).or_insert(next)
    }
}

/// Positions are below it.
pub(crate) const POSITIONS: i128 = 1 << 100;

/// At each position, [`Pool::position`], of the domain, the elements of the members are one of the tuples.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Relation<A> {
    pub(crate) domain: CondId,
    /// Arrays, and where in them.
    pub(crate) members: Vec<(A, Poly)>,
    pub(crate) tuples: Vec<Vec<Poly>>,
}

/// The objects that a loop makes have common contents: element `c` of the object of iteration `r` has position `r * PITCH + c`.
/// It is not less than the number of bytes of any object of which an element is accessed. The rows of arrays of arrays whose
/// lengths are not constant are numbered in the same way.
pub(crate) const PITCH: i128 = 1 << 40;
