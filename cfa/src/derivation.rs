// SPDX-License-Identifier: Apache-2.0
//! The map from a [`CheckedModule`](crate::CheckedModule) to its [`Program`].
//!
//! | The program is | Its module is | [`Program::is_exact`] |
//! |---|---|---|
//! | loaded | the one that the passes have flattened | yes |
//! | without proved guards, or a path program | that of the original, since ids are preserved | as the original |
//! | a slice | that of the original, whose executions are the ones that matter | no |
//! | built by a [`Rewriter`](crate::Rewriter) | rewritten in the same way | no |

use rustc_hash::FxHashMap;

use crate::checks::Guard;
use crate::ids::{EdgeId, ExprId, NodeId, ObjectId, PointId};
use crate::objects::PointerExpr;
use crate::program::Program;

/// The mapping from the points and edges of a module to those of the program that is built from the
/// module.
#[derive(Clone, Debug)]
pub struct Derivation {
    /// The location in the program of each reachable node of the module.
    pub nodes: Vec<Option<NodeId>>,
    /// The program location of each point that is not a node of the module, if the point is the
    /// test or the target of a check.
    pub further_points: Vec<Option<NodeId>>,
    /// The guards of the program, each with the edge of the module that it checks.
    pub guards: Vec<(Guard, usize)>,
    /// For replay, the index in the module of each edge of the program that reads an input or allocates.
    pub input_edges: FxHashMap<EdgeId, usize>,
}

impl Program {
    /// The location for a node of the module, or for the test or the target of a check. `None` if no path
    /// leads there.
    pub fn locate(&self, point: PointId) -> Option<NodeId> {
        let Derivation { nodes, further_points, .. } = &*self.derivation;
        match point.index().checked_sub(nodes.len()) {
            Some(further) => further_points[further],
            None => nodes[point.index()],
        }
    }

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
