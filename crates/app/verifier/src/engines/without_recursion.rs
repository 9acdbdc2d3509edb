// SPDX-License-Identifier: Apache-2.0
//! Summarises recursive functions by what they may write, for the analyses that inline calls.
//!
//! A call through an unknown pointer may select any function of its type, and so also the one that
//! makes the call. Such recursion seldom concerns the property. If a recursive function cannot reach
//! a target, each of its calls may be replaced by a havoc of the result and of the variables that it
//! may write. Other recursion needs BAM.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{Edge, EdgeId, FuncId, HavocOrigin, Loops, Node, NodeId, Op, Program, Scope, VarId};
use cfa_analysis::{CallGraph, taken_functions};

/// Whether a function whose address is taken may call itself.
pub(super) fn recurses_through_pointers(program: &Program) -> bool {
    let taken = taken_functions(&program.checked.module);
    if taken.is_empty() {
        return false;
    }
    let calls = CallGraph::new(program);
    let reachable = calls.reachable([program.main]);
    taken.iter().any(|func| reachable.contains(func) && calls.is_recursive(*func))
}

/// Over-approximates the calls of the recursive functions that reach neither one of `targets` nor an
/// unsupported construct. `program` must not access memory. `None` if it has no such call.
pub(super) fn without_recursion(program: &Program, targets: &BTreeSet<NodeId>) -> Option<Program> {
    let calls = CallGraph::new(program);
    let is_unsupported = |edge: &&Edge| matches!(edge.op, Op::Unsupported { .. });
    let stops = program.edges.iter().filter(is_unsupported).map(|edge| &edge.src).chain(targets);
    let concerned = calls.reaching(stops.map(|&node| program.node(node).func));
    let summarised = &calls.recursive() - &concerned;
    if summarised.is_empty() {
        return None;
    }
    let writes = outer_writes(program);
    let summary = |&func: &FuncId| {
        let callees = calls.reachable([func]).into_iter();
        (func, BTreeSet::from_iter(callees.flat_map(|it| writes[it.index()].iter().copied())))
    };
    let summaries = BTreeMap::from_iter(summarised.iter().map(summary));
    let mut abstraction = Program { is_exact: false, ..program.clone() };
    for id in program.edge_ids() {
        if let Op::Call { callee, result, .. } = program.edge(id).op
            && let Some(written) = summaries.get(&callee)
        {
            havoc_instead(&mut abstraction, id, written.iter().copied().chain(result));
        }
    }
    renumber(&mut abstraction);
    abstraction.loops = Loops::find(&abstraction);
    Some(abstraction)
}

/// For each function, the variables other than its own that its edges write.
fn outer_writes(program: &Program) -> Vec<BTreeSet<VarId>> {
    let mut writes = vec![BTreeSet::new(); program.funcs.len()];
    for (func, op) in program.operations() {
        let is_outer = |&var: &VarId| program.var(var).scope != Scope::Local(func);
        writes[func.index()].extend(op.written().filter(is_outer));
    }
    writes
}

/// Replaces an edge by a sequence of havocs. The new locations have the number of its source in reverse post-order.
fn havoc_instead(program: &mut Program, id: EdgeId, vars: impl Iterator<Item = VarId>) {
    let Edge { src, dst, span, .. } = *program.edge(id);
    let Node { func, rpo, .. } = *program.node(src);
    let origin = HavocOrigin::Unmodelled { what: "the effect of a recursive call".into() };
    program.edges[id.index()].op = Op::Skip;
    program.nodes[dst.index()].entering.retain(|entering| *entering != id);
    let mut last = id;
    for var in vars {
        let (between, next) = (NodeId::new(program.nodes.len()), EdgeId::new(program.edges.len()));
        let mut node = Node::new(func, rpo);
        node.entering.push(last);
        node.leaving.push(next);
        program.nodes.push(node);
        program.edges[last.index()].dst = between;
        let op = Op::Havoc { var, origin: origin.clone() };
        program.edges.push(Edge { src: between, dst, op, span });
        last = next;
    }
    program.nodes[dst.index()].entering.push(last);
}

/// Makes the numbers in reverse post-order distinct again. Of equal ones, that of the older location comes first.
fn renumber(program: &mut Program) {
    let mut order = Vec::from_iter(program.node_ids());
    order.sort_by_key(|&id| program.node(id).rpo);
    let mut counts = vec![0; program.funcs.len()];
    for id in order {
        let node = &mut program.nodes[id.index()];
        node.rpo = counts[node.func.index()];
        counts[node.func.index()] += 1;
    }
}
