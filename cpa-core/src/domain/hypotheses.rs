// SPDX-License-Identifier: Apache-2.0
//! What a domain supposes about a pointer or a call where the rules of C give no bound.
//!
//! ```c
//! cell->as.number = 7;        // elsewhere, in the same union
//! cell->as.next->mark = 1;    // hypothesis: `cell->as.next` holds a pointer
//! ```
//!
//! Without the hypothesis, the store might change any object. A check that holds under hypotheses
//! is *conditional*, which never counts as proved.

use cfa::EdgeId;

use super::Origin;

/// A statement about what one operation may reach, which the analysis relies on but has not proved.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hypothesis {
    /// The operation in the user's code.
    pub edge: EdgeId,
    /// What is supposed of the operation.
    pub kind: HypothesisKind,
    /// The operation that makes the hypothesis necessary, such as the store of a number.
    pub cause: Option<EdgeId>,
    /// The *known* objects and functions of the pointer: those whose addresses flow to it.
    pub objects: Vec<Origin>,
}

/// The form of a [`Hypothesis`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum HypothesisKind {
    /// The operation reads a value that was stored as a pointer: null, or derived from the address
    /// of a known object.
    HoldsPointer,
    /// The write or release through a pointer changes no object of the program other than the known
    /// ones.
    ChangesKnownObjects,
    /// Each pointer that the operation uses is derived from the address of a known object or of a
    /// string literal, without having been a number.
    AccessesKnownObjects,
    /// The object of the member that the operation accesses has room for the whole structure.
    WithinStructure(cfa::Member),
    /// The write with an unbounded offset or length, as into a member array, changes no byte of a
    /// pointer.
    SparesPointers,
    /// The call through a pointer reaches one of the known functions.
    CallsKnownFunction,
    /// The call that is not analysed changes only the objects that its arguments point into, and
    /// calls only the functions among its arguments, before it returns.
    KeepsToArguments,
}
