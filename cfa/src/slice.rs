// SPDX-License-Identifier: Apache-2.0
//! Backward slicing (Weiser, 1984) by data and control dependence (Ferrante, Ottenstein and Warren,
//! 1987).
//!
//! Every execution that reaches a target projects to one of the slice. The converse fails, because
//! irrelevant loops are removed even if they diverge. Ids are preserved.

use std::collections::BTreeSet;
use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::ids::{EdgeId, FuncId, NodeId, RegionId, VarId};
use crate::ir::{Edge, HavocOrigin, Op, Scope};
use crate::loops::Loops;
use crate::postdominators::Postdominators;
use crate::program::Program;

/// A backward slice with respect to target locations.
#[derive(Debug)]
pub struct Slice {
    /// The sliced program.
    pub program: Arc<Program>,
    /// The number of removed branches, including loop conditions.
    pub branches: usize,
    /// The number of removed operations other than branches.
    pub steps: usize,
    globals: FxHashSet<VarId>,
    locals: Occurrences,
}

impl Slice {
    /// Whether a variable is relevant at a node, so that the slice preserves its value there.
    pub fn agrees(&self, node: NodeId, var: VarId) -> bool {
        self.globals.contains(&var) || self.locals.contains(node, var)
    }
}

/// A set of pairs of a variable and a location. A variable usually occurs with long runs of
/// locations, so each entry holds the bits of 64 consecutive locations.
#[derive(Debug, Default)]
struct Occurrences(FxHashMap<(VarId, usize), u64>);

impl Occurrences {
    fn contains(&self, node: NodeId, var: VarId) -> bool {
        self.0.get(&(var, node.index() / 64)).is_some_and(|bits| bits & Self::bit(node) != 0)
    }

    /// Adds `var` at `node`. Returns whether the pair is new.
    fn insert(&mut self, node: NodeId, var: VarId) -> bool {
        let bits = self.0.entry((var, node.index() / 64)).or_default();
        let is_new = *bits & Self::bit(node) == 0;
        *bits |= Self::bit(node);
        is_new
    }

    fn bit(node: NodeId) -> u64 {
        1 << (node.index() % 64)
    }
}

impl Program {
    /// Computes the backward slice for `targets`: a copy of the program without the operations and
    /// branches on which reaching a target does not depend. A counterexample of the slice must be
    /// confirmed on the original program.
    pub fn slice(&self, targets: &BTreeSet<NodeId>) -> Slice {
        let leading = self.leading_to(targets);
        // The summary of a loop of the slice would omit effects that the loop has in the module.
        let loop_sites = crate::LoopSites::default();
        let mut program = Program { is_exact: false, loop_sites, ..self.clone() };
        program.bypass_foreign_tests();
        let mut taken = self.taken();
        taken.retain(|&id| leading.contains(&self.edge(id).src));
        program.cut(&taken);
        let postdominators = Postdominators::new(&program);
        let mut relevant = Relevance::new(&program, &postdominators);
        relevant.close(targets);
        let Relevance { nodes, edges, results, globals, locals, everything, .. } = relevant;
        let (mut branches, mut steps) = (0, 0);
        if everything {
            return Slice { program: Arc::new(self.clone()), branches, steps, globals, locals };
        }
        for id in self.edge_ids() {
            let (src, op) = (program.edge(id).src, program.edge(id).op.clone());
            match op {
                Op::Assume { .. } if nodes[src.index()] => {}
                Op::Assume { truth, .. } => {
                    // One of the two can be taken.
                    branches += usize::from(truth);
                    let always = program.exprs.truth_const(true);
                    let next = postdominators.immediate[src.index()];
                    program
                        .redirect(id, next.expect("a branch without a post-dominator is relevant"));
                    program.edges[id.index()].op = Op::Assume { cond: always, truth };
                }
                Op::Call { callee, args, result } if edges[id.index()] => {
                    let function = self.func(callee);
                    let entry = function.body.expect("it is called").entry;
                    let args = function.params.iter().zip(args).map(|(&param, arg)| {
                        let has_influence = locals.contains(entry, param);
                        if has_influence {
                            arg
                        } else {
                            program.exprs.constant(self.var(param).ty, 0)
                        }
                    });
                    let args = args.collect();
                    let result = result.filter(|_| results.contains(&id));
                    program.edges[id.index()].op = Op::Call { callee, args, result };
                }
                Op::Skip => {}
                _ if edges[id.index()] => {}
                _ => {
                    steps += 1;
                    program.edges[id.index()].op = Op::Skip;
                }
            }
        }
        program.cut(&program.taken());
        program.loops = Loops::find(&program);
        Slice { program: Arc::new(program), branches, steps, globals, locals }
    }

    /// The program without the guards that cannot fail, given a superset `is_taken` of the edges on
    /// its executions. Ids and executions are preserved.
    pub fn without_proved_guards(&self, is_taken: impl Fn(EdgeId) -> bool) -> Program {
        let mut program = self.clone();
        let mut open: Vec<NodeId> = self.guards.iter().filter_map(|guard| guard.target).collect();
        let mut seen = FxHashSet::default();
        while let Some(node) = open.pop() {
            for &id in self.node(node).entering.iter().filter(|&&id| !is_taken(id)) {
                let src = self.edge(id).src;
                let [yes, no] = self.node(src).leaving[..] else { continue };
                let sibling = if id == yes { no } else { yes };
                if is_taken(sibling) {
                    let cond = program.exprs.truth_const(sibling == yes);
                    program.edges[yes.index()].op = Op::Assume { cond, truth: true };
                    program.edges[no.index()].op = Op::Assume { cond, truth: false };
                    program.redirect(id, self.edge(sibling).dst);
                } else if seen.insert(src) {
                    open.push(src);
                }
            }
        }
        program.cut(&program.taken());
        program.loops = Loops::find(&program);
        program
    }

    /// Lets every test of [`HavocOrigin::ForeignTarget`] succeed, so that nothing depends on it.
    fn bypass_foreign_tests(&mut self) {
        for id in self.edge_ids().collect::<Vec<_>>() {
            if let Edge { op: Op::Havoc { origin, .. }, dst, .. } = self.edge(id)
                && *origin == HavocOrigin::ForeignTarget
                && let [yes, no] = self.node(*dst).leaving[..]
                && self.node(self.edge(no).dst).leaving.is_empty()
            {
                self.redirect(no, self.edge(yes).dst);
            }
        }
    }

    /// All edges that leave a node which is reachable from the entry. The search does not follow
    /// the side of a branch that a constant condition excludes, but the result includes that edge
    /// itself.
    fn taken(&self) -> BTreeSet<EdgeId> {
        let is_never = |edge: &Edge| match edge.op {
            Op::Assume { cond, truth } => {
                self.exprs.as_const(cond).is_some_and(|value| (value != 0) != truth)
            }
            _ => false,
        };
        let nodes = crate::reachable([self.entry], |node| {
            let edges = self.node(node).leaving.iter().map(|&id| self.edge(id));
            edges.filter(|edge| !is_never(edge)).flat_map(|edge| self.followers(edge))
        });
        nodes.iter().flat_map(|&node| self.node(node).leaving.iter().copied()).collect()
    }
}

/// Computes the locations, operations and variables on which reaching the targets depends, through
/// data or control flow. These are the *relevant* parts, which the slice keeps.
struct Relevance<'a> {
    program: &'a Program,
    postdominators: &'a Postdominators,
    /// Relevant locations.
    nodes: Vec<bool>,
    /// Relevant operations other than branches.
    edges: Vec<bool>,
    /// Calls with relevant results.
    results: FxHashSet<EdgeId>,
    /// Relevant globals, flow-insensitively.
    globals: FxHashSet<VarId>,
    /// Relevant locals, per location.
    locals: Occurrences,
    regions: FxHashSet<RegionId>,
    funcs: FxHashSet<FuncId>,
    /// The definitions of each global.
    writers: FxHashMap<VarId, Vec<EdgeId>>,
    stores: FxHashMap<RegionId, Vec<EdgeId>>,
    frees: Vec<EdgeId>,
    calls: FxHashMap<FuncId, Vec<EdgeId>>,
    open: Vec<Item>,
    /// Whether the whole program is relevant.
    everything: bool,
}

enum Item {
    Node(NodeId),
    Edge(EdgeId),
    /// The value of a variable at a location.
    Value(NodeId, VarId),
}

impl<'a> Relevance<'a> {
    fn new(program: &'a Program, postdominators: &'a Postdominators) -> Self {
        let mut writers: FxHashMap<VarId, Vec<EdgeId>> = FxHashMap::default();
        let mut stores: FxHashMap<RegionId, Vec<EdgeId>> = FxHashMap::default();
        let mut calls: FxHashMap<FuncId, Vec<EdgeId>> = FxHashMap::default();
        let mut frees = Vec::new();
        for id in program.edge_ids() {
            let op = &program.edge(id).op;
            if let Some(var) = op.written().filter(|&var| program.var(var).scope == Scope::Global) {
                writers.entry(var).or_default().push(id);
            }
            match op {
                Op::Store { region, .. } | Op::Zero { region, .. } => {
                    stores.entry(*region).or_default().push(id)
                }
                Op::Free { .. } => frees.push(id),
                Op::Call { callee, .. } => calls.entry(*callee).or_default().push(id),
                _ => {}
            }
        }
        Relevance {
            program,
            postdominators,
            nodes: vec![false; program.nodes.len()],
            edges: vec![false; program.edges.len()],
            results: FxHashSet::default(),
            globals: FxHashSet::default(),
            locals: Occurrences::default(),
            regions: FxHashSet::default(),
            funcs: FxHashSet::default(),
            writers,
            stores,
            frees,
            calls,
            open: Vec::new(),
            everything: false,
        }
    }

    /// Marks as relevant everything on which `targets` transitively depend. Reachable unsupported
    /// edges and sinks (dead ends and endless loops) are always relevant.
    fn close(&mut self, targets: &BTreeSet<NodeId>) {
        let program = self.program;
        let mut reachable = FxHashSet::from_iter([program.entry]);
        for edge in program.taken().into_iter().map(|id| program.edge(id)) {
            reachable.insert(edge.dst);
            if let Op::Call { callee, .. } = edge.op {
                reachable.extend(program.func(callee).body.map(|body| body.entry));
            }
        }
        let sinks = self.postdominators.sinks.iter().filter(|node| reachable.contains(node));
        self.open.extend(targets.iter().chain(sinks).map(|&node| Item::Node(node)));
        let unsupported =
            program.edge_ids().filter(|&id| matches!(program.edge(id).op, Op::Unsupported { .. }));
        self.open.extend(unsupported.map(Item::Edge));
        while let Some(item) = self.open.pop() {
            match item {
                Item::Node(node) => self.node(node),
                Item::Edge(edge) => self.edge(edge),
                Item::Value(_, var) if program.var(var).scope == Scope::Global => self.global(var),
                Item::Value(node, var) => self.local(node, var),
            }
        }
    }

    fn node(&mut self, node: NodeId) {
        if std::mem::replace(&mut self.nodes[node.index()], true) {
            return;
        }
        let branches = self.postdominators.control_dependences[node.index()].iter();
        self.open.extend(branches.map(|&branch| Item::Node(branch)));
        if let [first, _] = self.program.node(node).leaving[..] {
            self.operands(first);
        }
        let func = self.program.node(node).func;
        if self.funcs.insert(func) {
            self.open.extend(self.calls.get(&func).into_iter().flatten().map(|&id| Item::Edge(id)));
        }
    }

    fn edge(&mut self, id: EdgeId) {
        if std::mem::replace(&mut self.edges[id.index()], true) {
            return;
        }
        let edge = self.program.edge(id);
        self.open.push(Item::Node(edge.src));
        match &edge.op {
            // Handled through the callee's parameters and nodes.
            Op::Call { .. } => {}
            Op::Load { region, .. } => {
                self.operands(id);
                if self.regions.insert(*region) {
                    let stores = self.stores.remove(region).into_iter().flatten();
                    self.open.extend(stores.chain(std::mem::take(&mut self.frees)).map(Item::Edge));
                }
            }
            // Reachability in the heap depends on every pointer and every deallocation.
            Op::Havoc { origin: crate::HavocOrigin::LeakedObject(_), .. } => self.everything = true,
            _ => self.operands(id),
        }
    }

    fn operands(&mut self, id: EdgeId) {
        let edge = self.program.edge(id);
        self.open.extend(
            self.program.read_by(&edge.op).into_iter().map(|var| Item::Value(edge.src, var)),
        );
    }

    /// Marks the edge `id`, which writes a relevant variable, as relevant. For a call, also marks
    /// the value that the callee returns.
    fn writes(&mut self, id: EdgeId) {
        self.open.push(Item::Edge(id));
        if let Op::Call { callee, .. } = self.program.edge(id).op {
            self.results.insert(id);
            let function = self.program.func(callee);
            let exit = function.body.map(|body| body.exit);
            self.open.extend(exit.zip(function.ret).map(|(exit, ret)| Item::Value(exit, ret)));
        }
    }

    fn global(&mut self, var: VarId) {
        if self.globals.insert(var) {
            for id in self.writers.remove(&var).into_iter().flatten() {
                self.writes(id);
            }
        }
    }

    /// Marks the local `var` as relevant at `node`, and propagates that backwards: to the edges
    /// that write it, to the other predecessors, and for a parameter at the function's entry to the
    /// arguments.
    fn local(&mut self, node: NodeId, var: VarId) {
        if !self.locals.insert(node, var) {
            return;
        }
        let program = self.program;
        let there = program.node(node);
        for &id in &there.entering {
            let edge = program.edge(id);
            if edge.op.written() == Some(var) {
                self.writes(id);
            } else {
                self.open.push(Item::Value(edge.src, var));
            }
        }
        let function = program.func(there.func);
        let Some(at) = function.params.iter().position(|&param| param == var) else { return };
        if function.body.is_some_and(|body| body.entry == node) {
            for &id in self.calls.get(&there.func).into_iter().flatten() {
                let edge = program.edge(id);
                let Op::Call { args, .. } = &edge.op else { continue };
                self.open.push(Item::Edge(id));
                self.open.extend(
                    program.exprs.vars(args[at]).into_iter().map(|var| Item::Value(edge.src, var)),
                );
            }
        }
    }
}
