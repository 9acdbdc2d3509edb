// SPDX-License-Identifier: Apache-2.0
//! Checks that programs and modules have the invariants which [`crate::ir`] states.

mod types;

use thiserror::Error;

use self::types::Types;
use crate::{EdgeId, FuncId, Module, NodeId, Op, Program, Region};

/// The error that a program or module is not well formed, for example because the types of an
/// assignment differ.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("{place}: {problem}")]
pub struct InvalidCfa {
    /// The part of the CFA that breaks the invariant.
    pub place: String,
    /// A description of the broken invariant.
    pub problem: String,
}

/// Checks that a program is well formed.
///
/// # Errors
///
/// The first violated invariant.
pub fn verify(program: &Program) -> Result<(), InvalidCfa> {
    let types = Types::of_program(program);
    for id in program.edge_ids() {
        edge(program, id, &types)?;
    }
    for id in program.node_ids() {
        node(program, id)?;
    }
    for function in &program.funcs {
        let Some(body) = function.body else { continue };
        if !program.node(body.exit).leaving.is_empty() {
            return broken(body.exit, "an exit has leaving edges");
        }
    }
    let sites = program
        .calls
        .iter()
        .map(|(_, node, _)| *node)
        .chain(program.marks.iter().map(|(_, node, _)| *node))
        .chain(program.labels.iter().map(|(_, node)| *node));
    for site in sites {
        if site.index() >= program.nodes.len() {
            return broken(site, "a call site, mark or label that does not exist");
        }
    }
    Ok(())
}

/// Checks that the reachable code of a module is well formed, in time linear in the size of the module.
/// If a pass has assigned `regions`, the memory operations must fit them.
///
/// # Errors
///
/// The first violated invariant.
pub fn verify_module(module: &Module, regions: Option<&[Region]>) -> Result<(), InvalidCfa> {
    let graph = &module.graph;
    if let Some(at) =
        graph.edges.iter().position(|edge| edge.src.max(edge.dst).index() >= graph.len())
    {
        return broken(EdgeId::new(at), "an edge at a node that does not exist");
    }
    let (leaving, types) = (graph.leaving(), Types::of_module(module, regions));
    let belongs_to = |node: NodeId, func| node.index() < graph.len() && graph.func(node) == func;
    for (index, function) in module.funcs.iter().enumerate() {
        let (func, Some(body)) = (FuncId::new(index), function.body) else { continue };
        if !belongs_to(body.entry, func) || !belongs_to(body.exit, func) {
            return broken(&function.name, "an entry or an exit outside of its function");
        }
        if !leaving.of(body.exit.index()).is_empty() {
            return broken(body.exit, "an exit has leaving edges");
        }
    }
    if !belongs_to(module.start, module.main) {
        return broken(module.start, "a start outside of the entry function");
    }
    let entry = |func: FuncId| module.funcs[func.index()].body.map(|body| body.entry);
    let mut worklist = Vec::from_iter(entry(module.main).into_iter().chain([module.start]));
    let mut is_visited = vec![false; graph.len()];
    while let Some(node) = worklist.pop() {
        if std::mem::replace(&mut is_visited[node.index()], true) {
            continue;
        }
        let (edges, func) = (leaving.of(node.index()), graph.func(node));
        branching(node, edges.iter().map(|&at| &graph.edges[at as usize].op))?;
        for &at in edges {
            let (id, edge) = (EdgeId::new(at as usize), &graph.edges[at as usize]);
            if graph.func(edge.dst) != func {
                return broken(id, "an edge between functions");
            }
            types.check(&edge.op, func).or_else(|problem| broken(id, problem))?;
            worklist.push(edge.dst);
            if let Op::Call { callee, .. } = edge.op {
                worklist.extend(entry(callee));
            }
        }
    }
    Ok(())
}

fn broken<T>(place: impl std::fmt::Display, problem: impl Into<String>) -> Result<T, InvalidCfa> {
    Err(InvalidCfa { place: place.to_string(), problem: problem.into() })
}

fn node(program: &Program, id: NodeId) -> Result<(), InvalidCfa> {
    let node = program.node(id);
    for edge in &node.leaving {
        if program.edge(*edge).src != id {
            return broken(id, format!("{edge} is listed as leaving but leaves elsewhere"));
        }
    }
    for edge in &node.entering {
        if program.edge(*edge).dst != id {
            return broken(id, format!("{edge} is listed as entering but arrives elsewhere"));
        }
    }
    branching(id, node.leaving.iter().map(|&edge| &program.edge(edge).op))
}

/// Checks that at most one of the operations that leave a node is enabled, and that a branch has both sides.
fn branching<'o>(id: NodeId, mut leaving: impl Iterator<Item = &'o Op>) -> Result<(), InvalidCfa> {
    match [leaving.next(), leaving.next(), leaving.next()] {
        [_, _, Some(_)] => broken(id, "more than two leaving edges"),
        [Some(Op::Assume { .. }), None, _] => broken(id, "a single assume edge"),
        [_, None, _] => Ok(()),
        [
            Some(Op::Assume { cond: a, truth: true }),
            Some(Op::Assume { cond: b, truth: false }),
            _,
        ] if a == b => Ok(()),
        _ => broken(id, "two leaving edges that are not complementary"),
    }
}

fn edge(program: &Program, id: EdgeId, types: &Types<'_>) -> Result<(), InvalidCfa> {
    let edge = program.edge(id);
    let (src, dst) = (program.node(edge.src), program.node(edge.dst));
    if src.func != dst.func {
        return broken(id, "an edge between functions");
    }
    if !src.leaving.contains(&id) || !dst.entering.contains(&id) {
        // Entering lists may be long, but each edge is looked up only at its own ends.
        return broken(id, "an edge that its ends do not know");
    }
    if dst.rpo <= src.rpo && !program.loops.is_head(edge.dst) {
        return broken(id, "a back edge to a node that is no loop head");
    }
    let source = program.checked.sources.get(edge.span.file as usize);
    if edge.span.start > edge.span.end
        || source.is_none_or(|source| edge.span.end as usize > source.text.len())
    {
        return broken(id, "a span outside of the source");
    }
    types.check(&edge.op, src.func).or_else(|problem| broken(id, problem))
}
