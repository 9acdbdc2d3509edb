// SPDX-License-Identifier: Apache-2.0
//! The blocks in which the locals of a module are declared.

use std::collections::BTreeMap;

use cfa::{ExprId, FuncId, NodeId, Span, VarId};
use rustc_hash::{FxHashMap, FxHashSet};

/// An object with automatic storage duration.
#[derive(Clone, Copy, Debug)]
pub struct Local {
    /// The object's function.
    pub func: FuncId,
    /// The source offset of the object's declaration.
    pub declared_at: u32,
    /// The object's block; `None` if it lives until the function returns.
    pub block: Option<Span>,
    /// Whether the object is declared in a statement expression, whose value may point to it.
    pub in_expression: bool,
}

impl Local {
    /// Whether the object's block contains the source position `offset`. Always true if the object
    /// lives until its function returns; otherwise false for `None`.
    pub(crate) fn encloses(&self, offset: Option<u32>) -> bool {
        self.block
            .is_none_or(|block| offset.is_some_and(|at| (block.start..block.end).contains(&at)))
    }
}

/// The scopes of the locals of a module.
#[derive(Clone, Default)]
pub struct Scopes {
    /// The local objects, by the expression for their address.
    pub locals: BTreeMap<ExprId, Local>,
    /// The source offsets at which local variables are declared.
    pub declared_at: FxHashMap<VarId, u32>,
    /// The variables of inner blocks, with their blocks.
    pub block_variables: Vec<(VarId, Span)>,
    /// The nodes at which the bodies of functions end. Exit handlers may follow that of `main`.
    pub returns: FxHashSet<NodeId>,
    /// Whether code may run after `main`.
    pub has_exit_handlers: bool,
    /// Whether the program starts threads, which may use a local after any function has returned.
    pub has_threads: bool,
}
