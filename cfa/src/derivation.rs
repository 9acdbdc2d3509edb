// SPDX-License-Identifier: Apache-2.0
//! The [`Module`] of a [`Program`], and the map between the two.
//!
//! | The program is | Its module is | [`Program::is_exact`] |
//! |---|---|---|
//! | loaded | the one that the passes have flattened | yes |
//! | without proved guards, or a path program | that of the original, since ids are preserved | as the original |
//! | a slice | that of the original, whose executions are the ones that matter | no |
//! | built by a [`Rewriter`](crate::Rewriter) | rewritten in the same way | no |

use std::any::Any;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use crate::builder::RawGraph;
use crate::checks::Guard;
use crate::ids::{EdgeId, ExprId, NodeId, ObjectId};
use crate::objects::{Module, PointerExpr};
use crate::program::Program;
use crate::termination::Cycles;

/// The indices of the edges of an operand, and of those of all operands to its left.
#[derive(Clone, Debug)]
pub struct UnsequencedEdges {
    /// They are evaluated first.
    pub left: std::ops::Range<usize>,
    /// A compiler may as well start with these.
    pub right: std::ops::Range<usize>,
    /// Whether a call in one operand writes what another accesses. Results then hold under the reported
    /// assumption that they are evaluated from left to right.
    pub is_order_assumed: bool,
}

/// A module, and what has become of its nodes and edges in a program.
#[derive(Clone, Debug)]
pub struct Derivation {
    /// The module, with all evaluation orders and with the values that C leaves unspecified, but
    /// without shadow state. Its copies and fills are single operations.
    pub module: Module,
    /// The graph of the module before regions, dead stores, placement and evaluation orders made it
    /// depend on any analysis. Counterexamples are replayed on it, which checks those passes.
    pub replay_graph: RawGraph,
    /// The location in the program of each reachable node of the module.
    pub nodes: Vec<Option<NodeId>>,
    /// The guards of the program, each with the edge of the module that it checks.
    pub guards: Vec<(Guard, usize)>,
    /// The edges of the module that evaluate two operands in an order that C leaves unspecified.
    pub unsequenced: Vec<UnsequencedEdges>,
    /// Its loops and recursions, if termination is checked.
    pub cycles: Cycles,
    /// For replay, the index in the module of each edge of the program that reads an input or allocates.
    pub input_edges: FxHashMap<EdgeId, usize>,
    /// The input of the passes, a `cfa_passes::Lowered`, if loop abstraction may run them again.
    pub lowered: Option<Arc<dyn Any + Send + Sync>>,
}

impl Program {
    /// What an integer expression was in the module, if it was an address or a pointer with an
    /// offset. For example, `4096 + i * 4` was `&a[i]`, and its `4096` was `&a`. The operands of the
    /// result are expressions of the program.
    pub fn as_pointer(&self, id: ExprId) -> Option<PointerExpr> {
        self.pointers.get(id.index()).copied().flatten()
    }

    /// The declared object and the offset in bytes, if a constant was an address in the module. The
    /// offset may lie outside of the object, as in `a - 1`.
    pub fn as_address(&self, id: ExprId) -> Option<(ObjectId, i64)> {
        match self.as_pointer(id)? {
            PointerExpr::Address(object, offset) => Some((object, offset)),
            PointerExpr::Offset { .. } | PointerExpr::Distance(..) | PointerExpr::Expose(_) => None,
        }
    }
}
