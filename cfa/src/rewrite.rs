// SPDX-License-Identifier: Apache-2.0
//! CFA rewriting: builds a new graph over the variables, objects and functions of a program.

use std::collections::BTreeMap;

use rustc_hash::FxHashSet;

use crate::builder::RawGraph;
use crate::derivation::Derivation;
use crate::exprs::Exprs;
use crate::ids::{EdgeId, ExprId, FuncId, NodeId, VarId};
use crate::ir::{Body, Op, Span, Var};
use crate::loops::Loops;
use crate::names::LoopStatement;
use crate::program::Program;
use crate::sites::LoopSites;

/// Builds the graph of a transformed program from copies of the original's locations and from new
/// ones. Every edge carries a tag of type `T`. Variables, expressions and regions keep their ids.
pub struct Rewriter<T> {
    /// The original graph, with the variables and expressions of the result.
    program: Program,
    graph: RawGraph,
    tags: Vec<T>,
    /// The copies of each original location.
    copies: Vec<Vec<NodeId>>,
    /// The original locations whose copies must survive the contraction of skips.
    pinned: FxHashSet<NodeId>,
}

impl<T: Copy> Rewriter<T> {
    /// Starts with an empty graph.
    pub fn new(program: &Program) -> Self {
        let mut pinned: FxHashSet<NodeId> = program.boundaries().collect();
        pinned.extend(program.calls.iter().map(|(_, node, _)| *node));
        pinned.extend(program.labels.iter().map(|(_, node)| *node));
        pinned.extend(program.marks.iter().map(|(_, node, _)| *node));
        pinned.extend(program.guards.iter().filter_map(|guard| guard.target));
        let copies = vec![Vec::new(); program.nodes.len()];
        Self {
            program: Program { is_exact: false, ..program.clone() },
            graph: RawGraph::default(),
            tags: Vec::new(),
            copies,
            pinned,
        }
    }

    /// The expressions of the result.
    pub fn exprs(&mut self) -> &mut Exprs {
        &mut self.program.exprs
    }

    /// Adds a variable; its name gets a suffix that makes it unique.
    pub fn var(&mut self, var: Var) -> VarId {
        let id = VarId::new(self.program.vars.len());
        self.program
            .vars
            .push(Var { name: format!("{}#{}", var.name, id.index() + 1).into(), ..var });
        id
    }

    /// Adds a location.
    pub fn node(&mut self, func: FuncId) -> NodeId {
        self.graph.node(func, false)
    }

    /// Adds a copy of an original location, without edges. It inherits labels, marks and call sites,
    /// and is therefore a target if the original is one.
    pub fn copy_node(&mut self, original: NodeId) -> NodeId {
        let copy =
            self.graph.node(self.program.node(original).func, self.pinned.contains(&original));
        self.copies[original.index()].push(copy);
        copy
    }

    /// Adds an edge.
    pub fn edge(&mut self, src: NodeId, dst: NodeId, op: Op, span: Span, tag: T) {
        self.graph.edge(src, dst, op, span);
        self.tags.push(tag);
    }

    /// Adds a branch on `cond` in the normal form of the front end: constants are folded, and
    /// logical operators become control flow.
    pub fn branch(
        &mut self,
        src: NodeId,
        cond: ExprId,
        [yes, no]: [NodeId; 2],
        span: Span,
        tag: T,
    ) {
        self.graph.branch(&self.program.exprs, src, cond, [yes, no], span);
        self.tags.resize(self.graph.edges.len(), tag);
    }

    /// The number of edges added so far.
    pub fn edge_count(&self) -> usize {
        self.tags.len()
    }

    /// Removes unreachable locations and contracts skips. Returns the program and its edges' tags.
    ///
    /// # Panics
    ///
    /// Unless each of [`Program::boundaries`] was copied exactly once.
    pub fn finish(self) -> (Program, BTreeMap<EdgeId, T>) {
        let Self { mut program, graph, tags, copies, .. } = self;
        let only = |node: NodeId| match copies[node.index()][..] {
            [copy] => copy,
            _ => panic!("the caller copies entries and exits exactly once"),
        };
        for body in program.funcs.iter_mut().filter_map(|func| func.body.as_mut()) {
            *body = Body { entry: only(body.entry), exit: only(body.exit) };
        }
        let finished = graph.finish(only(program.entry), &mut program.funcs, true);
        let images = |node: NodeId| {
            copies[node.index()].iter().filter_map(|copy| finished.map[copy.index()])
        };
        program.entry = images(program.entry).next().expect("the entry is reachable");
        program.calls = (program.calls.iter())
            .flat_map(|(name, node, span)| images(*node).map(|node| (name.clone(), node, *span)))
            .collect();
        program.labels = program
            .labels
            .iter()
            .flat_map(|(name, node)| images(*node).map(|node| (name.clone(), node)))
            .collect();
        program.marks = (program.marks.iter())
            .flat_map(|&(mark, node, span)| images(node).map(move |node| (mark, node, span)))
            .collect();
        for guard in std::mem::take(&mut program.guards) {
            for node in guard.node.into_iter().flat_map(images).map(Some).chain([None]) {
                let targets = guard.target.into_iter().flat_map(images).map(Some).chain([None]);
                program.guards.extend(targets.map(|target| crate::Guard { node, target, ..guard }));
            }
        }
        (program.nodes, program.edges) = (finished.nodes, finished.edges);
        program.loops = Loops::find(&program);
        program.loop_statements = (program.loop_statements.iter())
            .flat_map(|statement| {
                images(statement.head).map(|head| LoopStatement { head, ..*statement })
            })
            .filter(|statement| program.loops.is_head(statement.head))
            .collect();
        program.loop_sites = LoopSites::default();
        program.options.loop_sites = false;
        program.derivation = Derivation::of_rewritten(&program).into();
        debug_assert_eq!(crate::verify::verify(&program), Ok(()));
        let tagged = finished.edge_map.iter().zip(tags).filter_map(|(&id, tag)| Some((id?, tag)));
        (program, tagged.collect())
    }
}

impl Program {
    /// The program's entry, and the entry and exit of every function.
    pub fn boundaries(&self) -> impl Iterator<Item = NodeId> {
        let bodies = self.funcs.iter().filter_map(|func| func.body);
        bodies.flat_map(|body| [body.entry, body.exit]).chain([self.entry])
    }
}
