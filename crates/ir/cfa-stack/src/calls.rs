// SPDX-License-Identifier: Apache-2.0
//! The calls that put one frame on another, and the functions that start on a stack of their own or on any frame.

use std::collections::BTreeSet;

use cfa::threads::Primitive;
use cfa::{
    Adjacency, Behaviour, Check, ExprId, Fault, FuncId, FunctionRole, Module, NodeId, ObjectOp, Op,
    Operands, Span,
};
use cfa_analysis::Bodies;
use rustc_hash::FxHashMap;

/// The operation that stays in place of a recursive tail call which becomes a jump, since a compiler need not do
/// the same. The assignments of the arguments must follow it directly.
pub fn tail_call_marker(module: &mut Module, span: Span) -> Op {
    let (fault, cond) = (Fault::UnboundedStack, module.exprs.truth_const(false));
    Check::Guard { fault, span, cond, operands: Operands::None, is_fatal: false }.into()
}

/// A call whose frame lies on that of its caller.
pub(crate) struct Call {
    pub(crate) edge: usize,
    /// Where the edge starts before any guard is inserted.
    pub(crate) node: NodeId,
    pub(crate) caller: FuncId,
    pub(crate) callee: FuncId,
    pub(crate) args: Vec<ExprId>,
    /// If the call has become a jump, the edges that assign its arguments.
    pub(crate) jump: Option<Vec<usize>>,
}

/// The reachable calls of a module.
pub(crate) struct Calls {
    /// In the order of their edges within each caller.
    pub(crate) nested: Vec<Call>,
    /// The strongly connected component of each function. That of a callee has no greater number.
    components: Vec<u32>,
    /// The handlers of interrupts and signals, each of which may be active once on top of all else.
    pub(crate) handlers: BTreeSet<FuncId>,
    /// The exit handlers, of which one at a time is active.
    pub(crate) exit_handlers: BTreeSet<FuncId>,
    /// The functions that the threads of the library start with.
    pub(crate) threads: BTreeSet<FuncId>,
}

impl Calls {
    pub(crate) fn new(module: &mut Module, bodies: &Bodies) -> Self {
        let (mut nested, mut leaving) = (Vec::new(), None);
        let [mut handlers, mut exit_handlers, mut threads] = [const { BTreeSet::new() }; 3];
        for edge in bodies.all() {
            let caller = module.func_of(edge);
            if let Some(ObjectOp::Check(Check::Guard { fault: Fault::UnboundedStack, .. })) =
                module.graph.edges[edge].op.as_object()
            {
                module.graph.edges[edge].op = Op::Skip;
                let leaving = leaving.get_or_insert_with(|| module.graph.leaving());
                nested.push(jump(module, leaving, edge));
            }
            let Op::Call { callee, ref args, .. } = module.graph.edges[edge].op else { continue };
            let dispatches = |it: FuncId| module.funcs[it.index()].role == FunctionRole::Dispatcher;
            if dispatches(callee) {
                continue;
            } else if dispatches(caller) {
                handlers.insert(callee);
            } else if module.primitive(callee) == Some(Primitive::ThreadBody) {
                threads.insert(callee);
            } else if module.is_model_with(caller, Behaviour::CallsExitHandlers) {
                exit_handlers.insert(callee);
            } else {
                let node = module.graph.edges[edge].src;
                nested.push(Call { edge, node, caller, callee, args: args.clone(), jump: None });
            }
        }
        let pairs = nested.iter().map(|call| (call.caller.index(), call.callee.index()));
        let callees = Adjacency::with_items(module.funcs.len(), pairs);
        let components =
            cfa::components(module.funcs.len(), |func, at| Some(*callees.of(func).get(at)? as _));
        Self { nested, components, handlers, exit_handlers, threads }
    }

    /// The number of the strongly connected component of a function, which is less than that of all functions.
    pub(crate) fn component(&self, func: FuncId) -> usize {
        self.components[func.index()] as usize
    }

    pub(crate) fn is_recursive(&self, call: &Call) -> bool {
        self.component(call.caller) == self.component(call.callee)
    }
}

/// The call that the [marker](tail_call_marker) on an `edge` stands for.
fn jump(module: &mut Module, leaving: &Adjacency, edge: usize) -> Call {
    let (func, mut node) = (module.func_of(edge), module.graph.edges[edge].dst);
    let (mut values, mut assignments) = (FxHashMap::default(), Vec::new());
    while let &[at] = leaving.of(node.index())
        && let cfa::Edge { op: Op::Assign { var, value }, dst, .. } =
            module.graph.edges[at as usize]
    {
        // An argument that reads a changed parameter was saved in a temporary.
        let saved = match module.exprs.get(value).kind {
            cfa::ExprKind::Var(source) => values.get(&source).copied(),
            _ => None,
        };
        values.insert(var, saved.unwrap_or(value));
        assignments.push(at as usize);
        node = dst;
    }
    let params = module.funcs[func.index()].params.clone();
    let argument = |param| values.get(&param).copied().unwrap_or_else(|| module.read(param));
    let args = params.into_iter().map(argument).collect();
    let node = module.graph.edges[edge].src;
    Call { edge, node, caller: func, callee: func, args, jump: Some(assignments) }
}
