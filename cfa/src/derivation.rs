// SPDX-License-Identifier: Apache-2.0
//! The [`Module`] of a [`Program`], and the map between the two.
//!
//! | The program is | Its module is | [`Program::is_exact`] |
//! |---|---|---|
//! | loaded | the one that the passes have flattened | yes |
//! | without proved guards, or a path program | that of the original, since ids are preserved | as the original |
//! | a slice | that of the original, whose executions are the ones that matter | no |
//! | built by a [`Rewriter`](crate::Rewriter) | the new graph, with arbitrary memory | no |

use std::any::Any;
use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::builder::RawGraph;
use crate::checks::Guard;
use crate::ids::{EdgeId, ExprId, NodeId, ObjectId};
use crate::ir::{Edge, HavocOrigin, Op};
use crate::objects::{Module, PointerExpr, UniqueNames};
use crate::program::Program;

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
    /// The index in the module of each edge of the program that reads an input or allocates.
    pub input_edges: FxHashMap<EdgeId, usize>,
    /// The input of the passes, a `cfa_passes::Lowered`, if loop abstraction may run them again.
    pub lowered: Option<Arc<dyn Any + Send + Sync>>,
}

impl Derivation {
    /// The module of a program whose graph was rewritten after the passes. Its pointers are numbers
    /// that belong to no object, so it has no memory: a load or an allocation yields any value.
    pub(crate) fn of_rewritten(program: &Program) -> Self {
        let (mut graph, mut input_edges) = (RawGraph::default(), FxHashMap::default());
        for node in &program.nodes {
            graph.node(node.func, false);
        }
        let memory = HavocOrigin::Unmodelled { what: "memory of a rewritten program".into() };
        for id in program.edge_ids() {
            let Edge { src, dst, ref op, span } = *program.edge(id);
            let op = match *op {
                Op::Load { var, .. } | Op::Alloc { var, .. } => {
                    Op::Havoc { var, origin: memory.clone() }
                }
                Op::Store { .. } | Op::Zero { .. } | Op::Free { .. } => Op::Skip,
                _ => op.clone(),
            };
            if matches!(op, Op::Havoc { .. }) {
                input_edges.insert(id, id.index());
            }
            graph.edge(src, dst, op, span);
        }
        let module = Module {
            machine: program.machine,
            exprs: program.exprs.clone(),
            vars: program.vars.clone(),
            funcs: program.funcs.clone(),
            objects: Vec::new(),
            graph: graph.clone(),
            start: program.entry,
            main: program.main,
            names: UniqueNames::default(),
            library: program.user_sources,
            pointers: FxHashSet::default(),
            alignments: FxHashMap::default(),
            standard_streams: Vec::new(),
            stream_allocator: None,
            device_memory: Vec::new(),
        };
        let nodes = program.node_ids().map(Some).collect();
        Self { module, replay_graph: graph, nodes, guards: Vec::new(), input_edges, lowered: None }
    }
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
