// SPDX-License-Identifier: Apache-2.0
//! The CUDD back end, enabled by the cargo feature `cudd` and in the unit tests.
//!
//! Regions live as long as the analysis, so references are released only with the manager.
#![allow(unsafe_code, reason = "CUDD is a C library")]

use std::ptr::{self, NonNull};

use cudd_sys::cudd::{
    CUDD_CACHE_SLOTS, CUDD_UNIQUE_SLOTS, Cudd_E, Cudd_Init, Cudd_IsComplement, Cudd_IsConstant,
    Cudd_NodeReadIndex, Cudd_Not, Cudd_Quit, Cudd_ReadLogicZero, Cudd_ReadOne, Cudd_Ref,
    Cudd_Regular, Cudd_T, Cudd_bddAnd, Cudd_bddIthVar, Cudd_bddLeq, Cudd_bddOr,
};
use cudd_sys::{DdManager, DdNode};
use test_assertions::test_assert;

use super::{BddLibrary, OutOfNodes};

// Without its download feature, cudd-sys links nothing; libcudd must be on the linker's path.
// SAFETY: the block declares nothing; it only names the library.
#[link(name = "cudd")]
unsafe extern "C" {}

/// A CUDD node whose reference count has been incremented. Valid only with the manager that made
/// it.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Node(NonNull<DdNode>);

/// A CUDD manager.
pub(super) struct Cudd {
    manager: NonNull<DdManager>,
}

impl Cudd {
    /// A manager without variables.
    pub(super) fn new() -> Self {
        // SAFETY: the arguments are the documented defaults; the result is checked.
        let manager = unsafe { Cudd_Init(0, 0, CUDD_UNIQUE_SLOTS, CUDD_CACHE_SLOTS, 0) };
        Self {
            manager: NonNull::new(manager)
                .expect("CUDD starts with a small table, which fits into memory"),
        }
    }

    fn raw(&self) -> *mut DdManager {
        self.manager.as_ptr()
    }

    /// Increments the reference count of `node`, the result of a CUDD operation. Fails if `node` is
    /// null, which means that memory ran out.
    fn keep(&self, node: *mut DdNode) -> Result<Node, OutOfNodes> {
        let node = NonNull::new(node).ok_or(OutOfNodes)?;
        // SAFETY: the node was just returned by an operation of this manager.
        unsafe { Cudd_Ref(node.as_ptr()) };
        Ok(Node(node))
    }
}

impl Drop for Cudd {
    fn drop(&mut self) {
        // SAFETY: the manager comes from Cudd_Init; neither it nor its nodes are used afterwards.
        unsafe { Cudd_Quit(self.raw()) };
    }
}

impl BddLibrary for Cudd {
    type Bdd = Node;

    fn name(&self) -> &'static str {
        "CUDD"
    }

    fn constant(&self, value: bool) -> Node {
        // SAFETY: the manager is alive; constants always exist and are never freed.
        let node = unsafe {
            if value { Cudd_ReadOne(self.raw()) } else { Cudd_ReadLogicZero(self.raw()) }
        };
        Node(NonNull::new(node).expect("constants exist"))
    }

    fn var(&mut self, var: u32) -> Result<Node, OutOfNodes> {
        let index = i32::try_from(var).map_err(|_| OutOfNodes)?;
        // SAFETY: the manager is alive and the index is not negative.
        let node = unsafe { Cudd_bddIthVar(self.raw(), index) };
        self.keep(node)
    }

    fn not(&self, f: &Node) -> Result<Node, OutOfNodes> {
        // SAFETY: the node is alive; its complement is the same node with a marked pointer.
        let node = unsafe { Cudd_Not(f.0.as_ptr()) };
        self.keep(node)
    }

    fn and(&self, f: &Node, g: &Node) -> Result<Node, OutOfNodes> {
        // SAFETY: both nodes belong to this manager and are referenced.
        let node = unsafe { Cudd_bddAnd(self.raw(), f.0.as_ptr(), g.0.as_ptr()) };
        self.keep(node)
    }

    fn or(&self, f: &Node, g: &Node) -> Result<Node, OutOfNodes> {
        // SAFETY: both nodes belong to this manager and are referenced.
        let node = unsafe { Cudd_bddOr(self.raw(), f.0.as_ptr(), g.0.as_ptr()) };
        self.keep(node)
    }

    fn implies(&self, f: &Node, g: &Node) -> Result<bool, OutOfNodes> {
        // SAFETY: both nodes belong to this manager and are referenced.
        Ok(unsafe { Cudd_bddLeq(self.raw(), f.0.as_ptr(), g.0.as_ptr()) } == 1)
    }

    fn decision(&self, f: &Node) -> Option<(u32, Node, Node)> {
        // SAFETY: the node is referenced, so its cofactors are alive.
        unsafe {
            let regular = Cudd_Regular(f.0.as_ptr());
            if Cudd_IsConstant(regular) == 1 {
                return None;
            }
            let negate = Cudd_IsComplement(f.0.as_ptr()) == 1;
            let mark = |node: *mut DdNode| if negate { Cudd_Not(node) } else { node };
            let (high, low) = (mark(Cudd_T(regular)), mark(Cudd_E(regular)));
            test_assert!(!ptr::eq(high, low));
            let keep = |node| self.keep(node).expect("cofactors of a node exist");
            Some((Cudd_NodeReadIndex(regular), keep(high), keep(low)))
        }
    }
}
