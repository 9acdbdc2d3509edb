// SPDX-License-Identifier: Apache-2.0
//! Functions as basic blocks in a weak topological order (Bourdoncle, *Efficient Chaotic Iteration
//! Strategies with Widenings*, 1993), with their live variables.

use std::cell::OnceCell;

use cfa::builder::Adjacency;
use cfa::{
    AllocKind, BinOp, CmpOp, ExprId, ExprKind, FuncId, HavocOrigin, Module, NodeId, ObjectOp, Op,
    PointerExpr, Scope, VarId,
};
use cfa_analysis::CallGraph;
use itertools::Itertools;
use petgraph::graph::DiGraph;
use rustc_hash::{FxHashMap, FxHashSet};

/// The position of a block in its function.
pub(crate) type Position = usize;

/// A variable that is tested for equality with this many constants is the subject of a `switch`.
const MIN_CASES: usize = 3;

#[derive(Debug)]
pub(crate) struct Block {
    pub(crate) node: NodeId,
    /// The edges of its straight-line part. A call is the last one.
    pub(crate) edges: Vec<usize>,
    /// The condition that selects the second successor if it holds, and otherwise the first.
    /// Without one, each successor is possible.
    pub(crate) condition: Option<ExprId>,
    pub(crate) successors: Vec<Position>,
    pub(crate) is_join: bool,
    /// The end of the loop that it heads.
    pub(crate) loop_end: Option<Position>,
    /// The head of the innermost loop that contains it, other than its own.
    pub(crate) parent: Option<Position>,
    /// The local variables that are live at its start, in ascending order.
    pub(crate) live: Vec<VarId>,
}

/// The blocks of a function; the first one is its entry.
#[derive(Debug)]
pub(crate) struct Body {
    pub(crate) blocks: Vec<Block>,
    /// The block at whose end the function returns.
    pub(crate) exit: Option<Position>,
    /// The variables that hold the addresses of its objects with dynamic addresses.
    pub(crate) stack_pointers: Vec<VarId>,
}

/// How the constant values of a variable partition states.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(crate) enum Role {
    #[default]
    Data,
    /// It only takes constants and results of calls.
    Flag,
    /// It is tested for zero.
    Condition,
    /// It is the subject of a `switch`.
    Subject,
    /// It is such a subject and is assigned constants: the state of a state machine. Or it is a stride.
    Selector,
}

/// What a function and its callees may do.
#[derive(Clone, Copy, PartialEq, Default, Debug)]
pub(crate) struct Writes {
    pub(crate) globals: bool,
    pub(crate) memory: bool,
    pub(crate) frees: bool,
}

/// The control flow of a module.
pub(crate) struct Functions {
    leaving: Adjacency,
    /// The number of reachable edges that enter each node.
    entering: Vec<u32>,
    bodies: Vec<OnceCell<Body>>,
    pub(crate) calls: CallGraph,
    pub(crate) writes: Vec<Writes>,
    pub(crate) roles: Vec<Role>,
    /// For the edges that multiply by a stride, its variable.
    pub(crate) strides: FxHashMap<usize, VarId>,
    /// The declared local objects of each function.
    pub(crate) locals: Vec<Vec<u32>>,
    /// Whether a stream is closed anywhere.
    pub(crate) closes_streams: bool,
}

impl Functions {
    pub(crate) fn new(module: &Module) -> Self {
        let (edges, mut entering) = (module.reachable_edges(), vec![0; module.graph.len()]);
        edges.iter().for_each(|&at| entering[module.graph.edges[at].dst.index()] += 1);
        let operations = edges.iter().map(|&at| (module.func_of(at), &module.graph.edges[at].op));
        let calls = CallGraph::from_operations(module.funcs.len(), operations);
        let mut locals = vec![Vec::new(); module.funcs.len()];
        for (index, object) in (0..).zip(&module.objects) {
            if let Scope::Local(func) = object.scope {
                locals[func.index()].push(index);
            }
        }
        let (strides, mut roles) = (strides(module, &edges), roles(module, &edges));
        strides.values().for_each(|var| roles[var.index()] = Role::Selector);
        Self {
            leaving: module.graph.leaving(),
            entering,
            bodies: module.funcs.iter().map(|_| OnceCell::new()).collect(),
            writes: writes(module, &edges, &calls),
            calls,
            roles,
            strides,
            locals,
            closes_streams: edges.iter().any(|&at| {
                matches!(module.graph.edges[at].op.as_object(), Some(ObjectOp::Close(_)))
            }),
        }
    }

    /// Whether several edges that can be reached enter a node.
    pub(crate) fn is_join(&self, node: NodeId) -> bool {
        self.entering[node.index()] > 1
    }

    /// Whether a path of the module leads to a node.
    pub(crate) fn has_node(&self, module: &Module, node: NodeId) -> bool {
        let body = module.funcs[module.graph.func(node).index()].body;
        self.entering[node.index()] > 0
            || node == module.start
            || body.is_some_and(|body| body.entry == node)
    }

    /// The nodes from a given one up to the next branch.
    pub(crate) fn straight_line(
        &self,
        module: &Module,
        start: NodeId,
    ) -> impl Iterator<Item = NodeId> {
        std::iter::successors(Some(start), |node| match *self.leaving.of(node.index()) {
            [at] => Some(module.graph.edges[at as usize].dst),
            _ => None,
        })
    }

    pub(crate) fn body(&self, module: &Module, func: FuncId) -> &Body {
        let entry = module.funcs[func.index()].body.expect("called functions have bodies").entry;
        self.bodies[func.index()].get_or_init(|| self.blocks_from(module, entry))
    }

    pub(crate) fn blocks_from(&self, module: &Module, start: NodeId) -> Body {
        let function = &module.funcs[module.graph.func(start).index()];
        let body = function.body.expect("called functions have bodies");
        let (mut blocks, mut positions) = (Vec::<Block>::new(), FxHashMap::from_iter([(start, 0)]));
        let (mut starts, mut exit) = (vec![start], None);
        while let Some(&node) = starts.get(blocks.len()) {
            let (mut edges, mut end, mut condition) = (Vec::new(), node, None);
            let next: Vec<NodeId> = loop {
                match *self.leaving.of(end.index()) {
                    [] => break Vec::new(),
                    [at] => {
                        let edge = &module.graph.edges[at as usize];
                        edges.push(at as usize);
                        end = edge.dst;
                        if self.entering[end.index()] > 1
                            || [start, body.entry, body.exit].contains(&end)
                            || matches!(edge.op, Op::Call { .. })
                        {
                            break vec![end];
                        }
                    }
                    // The initialisers at the start of the program form a block of their own.
                    _ if node == module.start && end != node => break vec![end],
                    ref both => {
                        let [a, b] = [0, 1].map(|side| &module.graph.edges[both[side] as usize]);
                        let Op::Assume { cond, truth } = a.op else {
                            unreachable!("only assumptions branch")
                        };
                        // The test of a foreign target only concerns counterexamples.
                        let is_foreign = |&at: &usize| {
                            matches!(
                                module.graph.edges[at].op,
                                Op::Havoc { origin: HavocOrigin::ForeignTarget, .. }
                            )
                        };
                        condition = (!edges.last().is_some_and(is_foreign)).then_some(cond);
                        break if truth { vec![b.dst, a.dst] } else { vec![a.dst, b.dst] };
                    }
                }
            };
            if node == body.exit {
                exit = Some(blocks.len());
            }
            let mut position = |node| {
                *positions.entry(node).or_insert_with(|| {
                    starts.push(node);
                    starts.len() - 1
                })
            };
            let successors = next.into_iter().map(&mut position).collect();
            let is_join = self.entering[node.index()] > 1;
            blocks.push(Block {
                node,
                edges,
                condition,
                successors,
                is_join,
                loop_end: None,
                parent: None,
                live: Vec::new(),
            });
        }
        let is_stack = |&at: &usize| match module.graph.edges[at].op {
            Op::Alloc { var, kind: AllocKind::Stack | AllocKind::VariableLength, .. } => Some(var),
            _ => None,
        };
        let stack_pointers =
            blocks.iter().flat_map(|block| &block.edges).filter_map(is_stack).collect();
        let mut body = ordered(Body { blocks, exit, stack_pointers });
        add_liveness(module, &mut body, function.ret);
        body
    }
}

/// Sorts the blocks so that each loop is contiguous and starts with its head.
fn ordered(Body { mut blocks, exit, stack_pointers }: Body) -> Body {
    enum Task {
        /// Orders some blocks, which are listed in the order of their discovery.
        Decompose(Vec<usize>),
        Component(Vec<usize>),
        Close(usize),
    }
    let (mut order, mut heads) = (Vec::new(), Vec::new());
    let mut tasks = vec![Task::Decompose((0..blocks.len()).collect())];
    while let Some(task) = tasks.pop() {
        match task {
            Task::Decompose(members) => {
                let mut graph = DiGraph::<usize, ()>::new();
                let nodes = Vec::from_iter(members.iter().map(|&block| graph.add_node(block)));
                for (&node, &block) in nodes.iter().zip(&members) {
                    let inside = blocks[block]
                        .successors
                        .iter()
                        .filter_map(|it| members.binary_search(it).ok());
                    inside.for_each(|next| _ = graph.add_edge(node, nodes[next], ()));
                }
                // They come in reverse topological order, and so does the stack.
                for component in petgraph::algo::kosaraju_scc(&graph) {
                    tasks.push(Task::Component(
                        component.into_iter().map(|it| graph[it]).sorted_unstable().collect(),
                    ));
                }
            }
            Task::Component(mut members) => {
                let head = members.remove(0);
                blocks[head].parent = heads.last().copied();
                order.push(head);
                if !members.is_empty() || blocks[head].successors.contains(&head) {
                    heads.push(order.len() - 1);
                    tasks.extend([Task::Close(head), Task::Decompose(members)]);
                }
            }
            Task::Close(head) => {
                heads.pop();
                blocks[head].loop_end = Some(order.len());
            }
        }
    }
    let mut positions = vec![0; blocks.len()];
    order.iter().enumerate().for_each(|(position, &block)| positions[block] = position);
    let mut numbered = Vec::from_iter(positions.iter().copied().zip(blocks));
    numbered.sort_by_key(|entry| entry.0);
    let mut blocks = Vec::from_iter(numbered.into_iter().map(|entry| entry.1));
    blocks.iter_mut().flat_map(|block| &mut block.successors).for_each(|it| *it = positions[*it]);
    Body { blocks, exit: exit.map(|exit| positions[exit]), stack_pointers }
}

/// The expressions that an operation evaluates, or that an alarm about it describes.
pub(crate) fn operands(op: &Op) -> Vec<ExprId> {
    let mut all = op.operands();
    match op.as_object() {
        Some(ObjectOp::When(_, inner) | ObjectOp::UnlessSameObject(_, inner)) => {
            all.extend(inner.operands())
        }
        Some(&ObjectOp::Check(cfa::objects::Check::Guard { mut operands, .. })) => {
            all.extend(operands.exprs_mut().into_iter().map(|it| *it));
        }
        _ => {}
    }
    all
}

/// Propagates each use backwards to the definitions that reach it.
fn add_liveness(module: &Module, body: &mut Body, result: Option<VarId>) {
    let mut predecessors = vec![Vec::new(); body.blocks.len()];
    let (mut defined, mut uses) = (FxHashSet::default(), Vec::new());
    for (position, block) in body.blocks.iter().enumerate() {
        block.successors.iter().for_each(|&next| predecessors[next].push(position));
        let mut read = |defined: &FxHashSet<_>, expr| {
            let is_exposed = |var: &VarId| {
                module.vars[var.index()].scope != Scope::Global
                    && !defined.contains(&(*var, position))
            };
            uses.extend(
                module.exprs.vars(expr).into_iter().filter(is_exposed).map(|var| (var, position)),
            );
        };
        for op in block.edges.iter().map(|&at| &module.graph.edges[at].op) {
            operands(op).into_iter().for_each(|expr| read(&defined, expr));
            if !matches!(op.as_object(), Some(ObjectOp::When(..) | ObjectOp::UnlessSameObject(..)))
            {
                defined.extend(op.written().map(|var| (var, position)));
            }
        }
        block.condition.into_iter().for_each(|cond| read(&defined, cond));
    }
    if let Some(exit) = body.exit {
        uses.extend(result.iter().map(|&var| (var, exit)));
    }
    uses.sort_unstable();
    for (var, position) in uses {
        let mut open = vec![position];
        while let Some(position) = open.pop() {
            if body.blocks[position].live.last() != Some(&var) {
                body.blocks[position].live.push(var);
                open.extend(
                    predecessors[position].iter().filter(|&&it| !defined.contains(&(var, it))),
                );
            }
        }
    }
}

fn writes(module: &Module, edges: &[usize], calls: &CallGraph) -> Vec<Writes> {
    let mut all = vec![Writes::default(); module.funcs.len()];
    for &at in edges {
        let (own, op) = (&mut all[module.func_of(at).index()], &module.graph.edges[at].op);
        let is_local = |addr| {
            module.exprs.as_address(addr).is_some_and(|(it, _)| {
                module.objects[it.index()].scope == Scope::Local(module.func_of(at))
            })
        };
        own.globals |=
            op.written().is_some_and(|var| module.vars[var.index()].scope == Scope::Global);
        match (op, op.as_object()) {
            (&Op::Store { addr, .. } | &Op::Zero { addr, .. }, _) => own.memory |= !is_local(addr),
            (_, Some(ObjectOp::Copy { .. } | ObjectOp::Fill { .. })) => own.memory = true,
            (Op::Free { .. }, _) | (_, Some(ObjectOp::Close(_))) => own.frees = true,
            (Op::Unsupported { .. }, _) => {
                *own = Writes { globals: true, memory: true, frees: true }
            }
            _ => {}
        }
    }
    let mut has_changed = true;
    while std::mem::take(&mut has_changed) {
        for func in 0..all.len() {
            for callee in calls.callees(FuncId::new(func)) {
                let (a, b) = (all[func], all[callee.index()]);
                all[func] = Writes {
                    globals: a.globals || b.globals,
                    memory: a.memory || b.memory,
                    frees: a.frees || b.frees,
                };
                has_changed |= all[func] != a;
            }
        }
    }
    all
}

fn roles(module: &Module, edges: &[usize]) -> Vec<Role> {
    let exprs = &module.exprs;
    let (mut cases, mut constants) = (vec![0; module.vars.len()], vec![0; module.vars.len()]);
    let mut is_tested = vec![false; module.vars.len()];
    let (mut is_computed, mut copies) = (vec![false; module.vars.len()], Vec::new());
    module
        .funcs
        .iter()
        .flat_map(|func| &func.params)
        .for_each(|param| is_computed[param.index()] = true);
    for op in edges.iter().map(|&at| &module.graph.edges[at].op) {
        match *op {
            Op::Assume { cond, truth: true } => match exprs.get(cond).kind {
                ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, left, right)
                    if exprs.as_const(right).is_some() =>
                {
                    exprs.converted_var(left).into_iter().for_each(|var| cases[var.index()] += 1);
                }
                _ => {
                    if let Some(var) = exprs.converted_var(cond) {
                        cases[var.index()] += 1;
                        is_tested[var.index()] = true;
                    }
                }
            },
            Op::Assign { var, value } => {
                constants[var.index()] += usize::from(exprs.as_const(value).is_some());
                match exprs.converted_var(value) {
                    Some(source) => copies.push((var, source)),
                    None => is_computed[var.index()] |= !is_choice_of_constants(module, value),
                }
            }
            Op::Load { var, .. } => is_computed[var.index()] = true,
            _ => {}
        }
    }
    for &(var, source) in &copies {
        is_computed[var.index()] |= is_computed[source.index()];
        if module.vars[var.index()].temporary {
            cases[source.index()] = cases[source.index()].max(cases[var.index()]);
        }
    }
    let role = |index: usize| match (cases[index] >= MIN_CASES, constants[index] >= 2) {
        (true, true) if is_computed[index] || constants[index] >= MIN_CASES => Role::Selector,
        _ if !is_computed[index] => Role::Flag,
        (true, _) => Role::Subject,
        (false, _) if is_tested[index] => Role::Condition,
        (false, _) => Role::Data,
    };
    (0..module.vars.len()).map(role).collect()
}

/// The assignments that multiply a variable by a *stride*: one that is added to others, but is never
/// advanced itself, as the bytes per pixel of an image.
fn strides(module: &Module, edges: &[usize]) -> FxHashMap<usize, VarId> {
    let exprs = &module.exprs;
    let (mut added, mut advanced) = (FxHashSet::default(), FxHashSet::default());
    let mut factors = Vec::new();
    for &at in edges {
        let Op::Assign { var, mut value } = module.graph.edges[at].op else { continue };
        while let ExprKind::Cast(operand) = exprs.get(value).kind {
            value = operand;
        }
        match exprs.get(value).kind {
            ExprKind::Binary(BinOp::Mul, left, right) if exprs.as_const(right).is_none() => {
                factors.extend(
                    [left, right].iter().filter_map(|&it| Some((at, exprs.converted_var(it)?))),
                );
            }
            ExprKind::Binary(BinOp::Add | BinOp::Sub, left, right)
            | ExprKind::Pointer(PointerExpr::Offset { base: left, index: right, .. })
                if exprs.converted_var(left) == Some(var) =>
            {
                advanced.insert(var);
                added.extend(exprs.converted_var(right));
            }
            _ => {}
        }
    }
    factors.into_iter().filter(|(_, var)| added.contains(var) && !advanced.contains(var)).collect()
}

fn is_choice_of_constants(module: &Module, mut id: ExprId) -> bool {
    let is_constant = |id| module.exprs.as_const(id).is_some() || module.exprs.is_truth(id);
    loop {
        match module.exprs.get(id).kind {
            ExprKind::Ite(_, yes, no) if is_constant(yes) => id = no,
            ExprKind::Cast(operand) => id = operand,
            _ => return is_constant(id),
        }
    }
}
