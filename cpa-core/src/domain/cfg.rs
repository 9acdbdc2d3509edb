// SPDX-License-Identifier: Apache-2.0
//! One view of the control-flow automata of a module and of a program.

use std::sync::Arc;

use cfa::{
    Check, CheckedModule, Edge, EdgeId, ExprId, Exprs, FuncId, Function, NodeId, ObjectOp, Op,
    Program, Var, VarId,
};

/// The code that a domain analyses: a module or a flattened program. The two number their nodes and
/// edges differently.
#[derive(Clone, Debug)]
pub enum Cfg {
    /// Pointers are objects and offsets, and checks are operations.
    Module(Arc<CheckedModule>),
    /// Pointers are integers, and checks are branches.
    Program(Arc<Program>),
}

impl Cfg {
    /// An edge.
    #[inline]
    pub fn edge(&self, edge: EdgeId) -> &Edge {
        match self {
            Self::Module(ir) => &ir.module.graph.edges[edge.index()],
            Self::Program(program) => program.edge(edge),
        }
    }

    /// All expressions.
    pub fn exprs(&self) -> &Exprs {
        match self {
            Self::Module(ir) => &ir.module.exprs,
            Self::Program(program) => &program.exprs,
        }
    }

    /// A variable.
    pub fn var(&self, var: VarId) -> &Var {
        match self {
            Self::Module(ir) => &ir.module.vars[var.index()],
            Self::Program(program) => program.var(var),
        }
    }

    /// All functions.
    pub fn funcs(&self) -> &[Function] {
        match self {
            Self::Module(ir) => &ir.module.funcs,
            Self::Program(program) => &program.funcs,
        }
    }

    /// A function.
    pub fn func(&self, func: FuncId) -> &Function {
        &self.funcs()[func.index()]
    }

    /// The function that a location belongs to.
    pub fn func_of(&self, node: NodeId) -> FuncId {
        match self {
            Self::Module(ir) => ir.module.graph.func(node),
            Self::Program(program) => program.node(node).func,
        }
    }

    /// The number of locations.
    pub fn node_count(&self) -> usize {
        match self {
            Self::Module(ir) => ir.module.graph.len(),
            Self::Program(program) => program.nodes.len(),
        }
    }

    /// Where the initialisers start, which lead to the entry function.
    pub fn start(&self) -> NodeId {
        match self {
            Self::Module(ir) => ir.module.start,
            Self::Program(program) => program.entry,
        }
    }

    /// The entry function.
    pub fn main(&self) -> FuncId {
        match self {
            Self::Module(ir) => ir.module.main,
            Self::Program(program) => program.main,
        }
    }

    /// Whether a function is a library model.
    pub fn is_model(&self, func: FuncId) -> bool {
        match self {
            Self::Module(ir) => ir.module.is_model(func),
            Self::Program(program) => !program.is_users(program.func(func).span),
        }
    }

    /// A superset of the edges to which a path leads, in ascending order.
    pub fn reachable_edges(&self) -> Vec<EdgeId> {
        match self {
            Self::Module(ir) => ir.module.reachable_edges().into_iter().map(EdgeId::new).collect(),
            Self::Program(program) => program.edge_ids().collect(),
        }
    }

    /// The module, or the module from which the program is built.
    pub fn checked(&self) -> &Arc<CheckedModule> {
        match self {
            Self::Module(checked) => checked,
            Self::Program(program) => &program.checked,
        }
    }
}

/// The expressions that an operation evaluates, or that an alarm about it describes. Their variables
/// are live before it.
pub fn operands(op: &Op) -> cfa::ir::ShortList<ExprId> {
    let mut all = op.operands();
    match op.as_object() {
        Some(ObjectOp::When(_, inner) | ObjectOp::UnlessSameObject(_, inner)) => {
            all.extend(inner.operands())
        }
        Some(&ObjectOp::Check(Check::Guard { mut operands, .. })) => {
            all.extend(operands.exprs_mut().into_iter().map(|expr| *expr));
        }
        _ => {}
    }
    all
}
