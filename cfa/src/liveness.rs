// SPDX-License-Identifier: Apache-2.0
//! Live-variable analysis, which lets analyses forget dead locals.
//!
//! It is intraprocedural, since locals whose address is taken reside in memory. The return variable
//! is live at the exit.

use crate::builder::Adjacency;
use crate::ids::{EdgeId, ExprId, FuncId, NodeId, VarId};
use crate::ir::{Edge, Function, Op, Scope, ShortList, Var};
use crate::objects::{Module, ObjectOp};
use crate::program::Program;
use crate::reachability::reachable;
use rustc_hash::{FxHashMap, FxHashSet};

/// Calls `visit` with each local variable, the nodes at which it is live, and a membership test for
/// those nodes. `read_by` gives the variables that an operation reads. The backward search from the
/// uses takes time proportional to the live range.
fn live_ranges(
    (edges, nodes): (&[Edge], usize),
    (vars, funcs): (&[Var], &[Function]),
    read_by: impl Fn(&Op) -> Vec<VarId>,
    mut visit: impl FnMut(VarId, &[NodeId], &dyn Fn(NodeId) -> bool),
) {
    let mut uses = vec![Vec::new(); vars.len()];
    for edge in edges {
        read_by(&edge.op).iter().for_each(|var| uses[var.index()].push(edge.src));
    }
    for (ret, body) in funcs.iter().filter_map(|func| func.ret.zip(func.body)) {
        uses[ret.index()].push(body.exit);
    }
    let by_destination = edges.iter().enumerate().map(|(at, edge)| (edge.dst.index(), at));
    let entering = Adjacency::with_items(nodes, by_destination);
    let overwrites = |op: &Op, var| {
        op.written() == Some(var)
            && !matches!(op.as_object(), Some(ObjectOp::When(..) | ObjectOp::UnlessSameObject(..)))
    };
    let mut last_live = vec![None; nodes];
    for (var, mut open) in
        (0..).map(VarId::new).zip(uses).filter(|(var, _)| vars[var.index()].scope != Scope::Global)
    {
        let mut range = Vec::new();
        while let Some(node) = open.pop() {
            if last_live[node.index()].replace(var) != Some(var) {
                range.push(node);
                let entering = entering.of(node.index()).iter().map(|&at| &edges[at as usize]);
                open.extend(
                    entering.filter(|edge| !overwrites(&edge.op, var)).map(|edge| edge.src),
                );
            }
        }
        visit(var, &range, &|node| last_live[node.index()] == Some(var));
    }
}

/// Calls `visit` with each local variable of `program`, the nodes at which the variable is live,
/// and a membership test for those nodes.
fn live_ranges_in(program: &Program, visit: impl FnMut(VarId, &[NodeId], &dyn Fn(NodeId) -> bool)) {
    let (graph, names) =
        ((&program.edges[..], program.nodes.len()), (&program.vars[..], &program.funcs[..]));
    live_ranges(graph, names, |op| program.read_by(op), visit);
}

/// The live locals at each node of a module, given the expressions that an operation evaluates.
pub fn live_locals(
    module: &Module,
    operands: impl Fn(&Op) -> ShortList<ExprId>,
) -> Vec<Vec<VarId>> {
    let mut live = vec![Vec::new(); module.graph.len()];
    let read_by = |op: &Op| operands(op).into_iter().flat_map(|it| module.exprs.vars(it)).collect();
    let graph = (&module.graph.edges[..], module.graph.len());
    live_ranges(graph, (&module.vars, &module.funcs), read_by, |var, range, _| {
        range.iter().for_each(|node| live[node.index()].push(var));
    });
    live
}

/// The result of liveness analysis that tells which values can be forgotten: the locals that become
/// dead on each edge, and the parameters that are dead on entry to each function.
#[derive(Debug)]
pub struct DeadVars {
    edges: Vec<Vec<VarId>>,
    params: Vec<Vec<VarId>>,
}

impl DeadVars {
    /// Solves the data-flow equations of all functions.
    pub fn new(program: &Program) -> Self {
        let mut writes = vec![Vec::new(); program.vars.len()];
        for id in program.edge_ids() {
            program.edge(id).op.written().iter().for_each(|var| writes[var.index()].push(id));
        }
        let (mut edges, mut params) =
            (vec![Vec::new(); program.edges.len()], vec![Vec::new(); program.funcs.len()]);
        live_ranges_in(program, |var, range, is_live| {
            let leaving = range.iter().flat_map(|&node| &program.node(node).leaving);
            for &edge in leaving
                .chain(&writes[var.index()])
                .filter(|&&edge| !is_live(program.edge(edge).dst))
            {
                if edges[edge.index()].last() != Some(&var) {
                    edges[edge.index()].push(var);
                }
            }
            if let Scope::Local(func) = program.var(var).scope
                && program.func(func).params.contains(&var)
                && program.func(func).body.is_some_and(|body| !is_live(body.entry))
            {
                params[func.index()].push(var);
            }
        });
        Self { edges, params }
    }

    /// The locals that die on an edge; for a call, after the return.
    pub fn after(&self, edge: EdgeId) -> &[VarId] {
        &self.edges[edge.index()]
    }

    /// The parameters whose initial values a function never reads.
    pub fn unread_params(&self, func: FuncId) -> &[VarId] {
        &self.params[func.index()]
    }
}

/// The locals that are live, or have received their final value, at selected nodes.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Current(FxHashMap<NodeId, FxHashSet<VarId>>);

impl Current {
    /// Analyses the functions of `nodes`.
    pub fn at(program: &Program, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        let locals = program.locals();
        let finished =
            |node| (node, written_last(program, &locals[program.node(node).func.index()], node));
        let mut current: FxHashMap<_, _> = nodes.into_iter().map(finished).collect();
        live_ranges_in(program, |var, range, _| {
            range.iter().for_each(|node| {
                current.get_mut(node).into_iter().for_each(|vars| _ = vars.insert(var))
            })
        });
        Self(current)
    }

    /// Whether the local variable `var` is live or has received its final value at `node`. Also
    /// true if `node` was not analysed.
    pub fn contains(&self, node: NodeId, var: VarId) -> bool {
        self.0.get(&node).is_none_or(|vars| vars.contains(&var))
    }
}

/// The `locals` that have their final value at `node`: each is a parameter or may be written before
/// the node, and no path from the node writes it.
fn written_last(program: &Program, locals: &[VarId], node: NodeId) -> FxHashSet<VarId> {
    let before = reachable([node], |node| {
        program.node(node).entering.iter().map(|&edge| program.edge(edge).src)
    });
    let after = reachable([node], |node| {
        program.node(node).leaving.iter().map(|&edge| program.edge(edge).dst)
    });
    let written = |from: &FxHashSet<NodeId>, to: &FxHashSet<NodeId>| -> FxHashSet<VarId> {
        let edges = from
            .iter()
            .flat_map(|&node| &program.node(node).leaving)
            .map(|&edge| program.edge(edge));
        edges.filter(|edge| to.contains(&edge.dst)).filter_map(|edge| edge.op.written()).collect()
    };
    let (earlier, later) = (written(&before, &before), written(&after, &after));
    let params = &program.func(program.node(node).func).params;
    let is_last =
        |var: &VarId| (earlier.contains(var) || params.contains(var)) && !later.contains(var);
    locals.iter().copied().filter(is_last).collect()
}
