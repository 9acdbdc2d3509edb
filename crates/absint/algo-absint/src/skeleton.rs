// SPDX-License-Identifier: Apache-2.0
//! The control flow of a module as a [`Program`], which is what CPA++ and BAM walk.
//!
//! A basic block becomes two locations. The edge between them stands for its straight-line part,
//! and the edges from the second one for its call, branch or jump. Only calls keep their operation.

use std::sync::Arc;

use cfa::{Edge, EdgeId, FuncId, Function, Node, NodeId, Op, Program};
use cpa_core::domain::Cfg;

use crate::blocks::{Block, Body, Exceptions, Functions, Position};

/// The part of the module that an edge of the skeleton, the block-level control-flow graph, stands
/// for. The edge ids refer to the module.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Action {
    /// The edges of a block, other than its call.
    StraightLine(Position),
    Jump,
    Assume(EdgeId),
    Call(EdgeId, FuncId),
    /// A call that is not followed.
    Skip(EdgeId, FuncId),
}

pub(crate) struct Skeleton {
    /// The control flow as a program without variables or a list of loops. The `rpo` of its nodes
    /// is a weak topological order.
    pub(crate) program: Arc<Program>,
    /// What each edge of the skeleton stands for, indexed by edge.
    pub(crate) actions: Vec<Action>,
    /// For each node of the skeleton, the block that starts there, if any.
    starts: Vec<Option<Position>>,
    pub(crate) functions: Functions,
}

impl Skeleton {
    /// Builds the block-level control flow of `cfg`, which is `original` or its module. `follows`
    /// selects the callees that are entered; calls of the entry function are always skipped.
    pub(crate) fn new(
        original: &Program,
        cfg: &Cfg,
        follows: impl Fn(&Functions, FuncId) -> bool,
    ) -> Self {
        let functions = Functions::new(cfg.clone(), Exceptions::Explicit);
        let start = functions.body_or_start(None);
        let declaration = |function: &Function| Function {
            params: Vec::new(),
            ret: None,
            body: None,
            ..function.clone()
        };
        let mut funcs = Vec::from_iter(cfg.funcs().iter().map(declaration));
        let (mut nodes, mut edges) = (Vec::<Node>::new(), Vec::new());
        let (mut starts, mut actions) = (Vec::new(), Vec::new());
        let mut open = vec![start.func];
        while let Some(func) = open.pop() {
            if funcs[func.index()].body.is_some() {
                continue;
            }
            let body = if func == start.func { start } else { functions.body(func) };
            let first = nodes.len();
            let begin = |position: Position| NodeId::new(first + 2 * position);
            let end = |position: Position| NodeId::new(first + 2 * position + 1);
            // The last location is the exit if the function never returns.
            for rpo in (0..).take(2 * body.blocks.len() + 1) {
                nodes.push(Node::new(func, rpo));
            }
            starts.extend((0..body.blocks.len()).flat_map(|position| [Some(position), None]));
            starts.push(None);
            let exit = body.exit.map_or(begin(body.blocks.len()), end);
            funcs[func.index()].body = Some(cfa::Body { entry: begin(0), exit });
            for (position, block) in body.blocks.iter().enumerate() {
                let mut own =
                    vec![(begin(position), end(position), Action::StraightLine(position))];
                let call = block.edges.last().and_then(|&edge| match cfg.edge(edge).op {
                    Op::Call { callee, .. } => Some((edge, callee)),
                    _ => None,
                });
                for (side, &successor) in block.successors.iter().enumerate() {
                    let action = match (call, block.branch) {
                        (Some((edge, callee)), _) => {
                            if callee != start.func && follows(&functions, callee) {
                                open.push(callee);
                                Action::Call(edge, callee)
                            } else {
                                Action::Skip(edge, callee)
                            }
                        }
                        (None, Some(sides)) => Action::Assume(sides[side]),
                        (None, None) => Action::Jump,
                    };
                    own.push((end(position), begin(successor), action));
                }
                for (src, dst, action) in own {
                    let op = if let Action::Call(_, callee) = action {
                        Op::Call { callee, args: Vec::new(), result: None }
                    } else {
                        Op::Skip
                    };
                    nodes[src.index()].leaving.push(EdgeId::new(edges.len()));
                    nodes[dst.index()].entering.push(EdgeId::new(edges.len()));
                    edges.push(Edge { src, dst, op, span: functions.span(block.node) });
                    actions.push(action);
                }
            }
        }
        let program = Arc::new(Program {
            funcs,
            nodes,
            edges,
            entry: NodeId::new(0),
            main: start.func,
            vars: Vec::new(),
            loops: Default::default(),
            calls: Vec::new(),
            labels: Vec::new(),
            marks: Vec::new(),
            guards: Vec::new(),
            loop_sites: Default::default(),
            loop_statements: Vec::new(),
            is_exact: false,
            ..original.clone()
        });
        Self { program, actions, starts, functions }
    }

    pub(crate) fn body(&self, func: FuncId) -> &Body {
        self.functions.body_or_start((func != self.program.main).then_some(func))
    }

    /// The block that starts at a location of the skeleton, if any.
    pub(crate) fn block_at(&self, node: NodeId) -> Option<&Block> {
        let position = self.starts[node.index()]?;
        Some(&self.body(self.program.node(node).func).blocks[position])
    }

    /// Whether a location of the skeleton is the exit of a recursive function.
    pub(crate) fn ends_recursion(&self, node: NodeId) -> bool {
        let func = self.program.node(node).func;
        self.program.func(func).body.is_some_and(|body| body.exit == node)
            && self.functions.calls.is_recursive(func)
    }
}
