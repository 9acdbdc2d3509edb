// SPDX-License-Identifier: Apache-2.0
//! Symbolic states, and the names of their unknowns.

use std::collections::BTreeMap;

use cfa::{EdgeId, NodeId, RegionId, VarId};
use rustc_hash::FxHashMap;

use crate::term::polynomial::Poly;
use crate::term::store::{ArrayId, CondId, CondKind, Name, TermStore};

/// An object: static ones by index, then allocated ones in order of discovery.
pub(crate) type ObjectId = u32;

/// The part of an object that belongs to a region.
pub(crate) type Cells = (ObjectId, RegionId);

/// The shape of an allocated object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Extent {
    /// The size of the object in bytes.
    pub(crate) size: Poly,
    /// The dimensions of a variable-length array, outermost first: the number of rows and the bytes
    /// per row. Rows are [`PITCH`] indices apart.
    pub(crate) rows: Vec<(Poly, Poly)>,
}

/// A symbolic state: values as functions of inputs and iteration counters, and a path condition.
#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    pub(crate) vars: BTreeMap<VarId, Poly>,
    pub(crate) memory: BTreeMap<Cells, ArrayId>,
    pub(crate) facts: Vec<CondId>,
    /// The call stack.
    pub(crate) calls: Vec<EdgeId>,
    /// The allocated objects; one entry covers all iterations of an allocation site in a loop.
    pub(crate) objects: BTreeMap<ObjectId, Extent>,
    /// The loops whose peeled first iteration is being executed.
    pub(crate) peeled: Vec<NodeId>,
}

impl State {
    /// Adds the conjuncts of a condition to the path condition.
    pub(crate) fn assume(&mut self, terms: &TermStore, cond: CondId) {
        match terms.cond(cond) {
            CondKind::True => {}
            CondKind::And(parts) => parts.iter().for_each(|&part| self.assume(terms, part)),
            _ if self.facts.contains(&cond) => {}
            _ => self.facts.push(cond),
        }
    }
}

/// What a symbolic unknown stands for. Together with the calling context, the origin determines the
/// name of the unknown.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Origin {
    /// The result of an edge: an input or an allocation.
    Result(EdgeId),
    /// An uninitialised variable.
    Variable(VarId),
    /// The initial contents of an object.
    Initial(Cells),
    /// An iteration counter.
    Iteration(NodeId),
    /// A trip count, by loop head, exit location and exit path.
    Count(NodeId, NodeId, usize),
    /// A variable at the start of an iteration.
    VariableAt(NodeId, VarId),
    /// An array at the start of an iteration.
    ContentsAt(NodeId, Cells),
    /// An element with an invariant index at the start of an iteration.
    ElementAt(NodeId, Cells, usize),
}

/// Interns origins together with their context: the call stack and the peeled loops.
#[derive(Default)]
pub(crate) struct Names {
    names: FxHashMap<(Origin, Vec<u32>), Name>,
}

impl Names {
    /// The name of an origin in the context of a state.
    pub(crate) fn name(&mut self, origin: Origin, state: &State) -> Name {
        let calls = state.calls.iter().map(|call| call.index() as u32);
        // A separator keeps the encoding injective.
        let peeled = state.peeled.iter().map(|mark| mark.index() as u32);
        let context = calls.chain([u32::MAX]).chain(peeled).collect();
        let next = self.names.len() as Name;
        *self.names.entry((origin, context)).or_insert(next)
    }
}

/// The distance between rows in a flattened array: element `c` of row `r` has index `r * PITCH +
/// c`. Rows are objects allocated in a loop, or rows of a variable-length array. Accesses are
/// proved to stay below it.
pub(crate) const PITCH: i128 = 1 << 40;
