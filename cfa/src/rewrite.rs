// SPDX-License-Identifier: Apache-2.0
//! CFA rewriting: builds a new graph over the variables, objects and functions of a program, and the
//! corresponding graph of its module.

use std::collections::BTreeMap;
use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};
use test_assertions::test_assert_eq;

use crate::builder::{Adjacency, RawGraph};
use crate::checked::{CheckedModule, ListedGuard};
use crate::derivation::Derivation;
use crate::exprs::Exprs;
use crate::flow::FlowBuilder;
use crate::ids::{EdgeId, ExprId, FuncId, NodeId, ObjectId, PointId, RegionId, VarId};
use crate::ir::{Body, HavocOrigin, Op, Span, Var};
use crate::loops::Loops;
use crate::names::LoopStatement;
use crate::objects::Module;
use crate::program::Program;
use crate::sites::LoopSites;

/// A place in a declared object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Cell {
    /// The object.
    pub object: ObjectId,
    /// The offset in bytes.
    pub offset: u64,
    /// The region through which the program accesses the cell.
    pub region: RegionId,
}

/// Builds the graph of a transformed program from copies of the original's locations and from new
/// ones. Every edge carries a tag of type `T`. Variables, expressions and regions keep their ids.
pub struct Rewriter<T> {
    /// A copy of the original program, to which the new variables and expressions are added. Its
    /// graph stays unchanged until `finish`.
    program: Program,
    graph: RawGraph,
    tags: Vec<T>,
    /// The copies of each original location.
    copies: Vec<Vec<NodeId>>,
    /// The original locations whose copies must survive the contraction of skips.
    pinned: FxHashSet<NodeId>,
    /// The module that is rewritten in step with the program, and becomes the module of the
    /// transformed program.
    module: Module,
    /// For each original location that is not instrumentation, its node in the original module.
    sources: FxHashMap<NodeId, NodeId>,
    /// The edges that leave each node of the original module.
    module_edges: Adjacency,
    /// For each new location that is not instrumentation, its node in `module`.
    counterparts: BTreeMap<NodeId, NodeId>,
    /// The copies of each edge of the original module.
    edge_copies: FxHashMap<usize, Vec<usize>>,
}

impl<T: Copy> Rewriter<T> {
    /// Starts with an empty graph. The program must be loaded with [`crate::Options::loop_sites`], so
    /// that no two nodes of its module share a location.
    pub fn new(program: &Program) -> Self {
        let (module, nodes) = (&program.checked.module, &program.derivation.nodes);
        let source = |(node, image): (usize, &Option<NodeId>)| Some(((*image)?, NodeId::new(node)));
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
            module: Module {
                graph: RawGraph::default(),
                alignments: FxHashMap::default(),
                ..module.clone()
            },
            sources: nodes.iter().enumerate().filter_map(source).collect(),
            module_edges: module.graph.leaving(),
            counterparts: BTreeMap::new(),
            edge_copies: FxHashMap::default(),
        }
    }

    /// The expression store of the transformed program, in which to build the operands of new
    /// edges.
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
        let node = self.graph.node(func, false);
        self.counterparts.insert(node, self.module.graph.node(func, false));
        node
    }

    /// Adds a copy of an original location, without edges. It inherits labels, marks and call sites,
    /// and is therefore a target if the original is one.
    pub fn copy_node(&mut self, original: NodeId) -> NodeId {
        let func = self.program.node(original).func;
        let copy = self.graph.node(func, self.pinned.contains(&original));
        self.copies[original.index()].push(copy);
        if self.sources.contains_key(&original) {
            self.counterparts.insert(copy, self.module.graph.node(func, false));
        }
        copy
    }

    /// The indices of the edges that leave an original location in the module.
    fn leaving_in_module(&self, original: NodeId) -> Vec<usize> {
        let Some(source) = self.sources.get(&original) else { return Vec::new() };
        self.module_edges.of(source.index()).iter().map(|&at| at as usize).collect()
    }

    /// The locations to which an edge leads from an original one, in the program or in its module.
    pub fn successors(&self, original: NodeId) -> Vec<NodeId> {
        let (module, nodes) = (&self.program.checked.module, &self.program.derivation.nodes);
        let leaving = self.program.node(original).leaving.iter();
        let in_module = self.leaving_in_module(original).into_iter();
        let in_module = in_module.filter_map(|at| nodes[module.graph.edges[at].dst.index()]);
        leaving.map(|&id| self.program.edge(id).dst).chain(in_module).collect()
    }

    /// Copies the edges that leave `original` so that they leave `copy`, and tags them with `tag`.
    /// `images` maps each of [`Self::successors`] to its location in the new graph.
    pub fn copy_edges(
        &mut self,
        original: NodeId,
        copy: NodeId,
        images: &BTreeMap<NodeId, NodeId>,
        tag: T,
    ) {
        for &id in &self.program.node(original).leaving {
            let edge = self.program.edge(id);
            self.graph.edge(copy, images[&edge.dst], edge.op.clone(), edge.span);
            self.tags.push(tag);
        }
        let (module, nodes) = (&self.program.checked.module, &self.program.derivation.nodes);
        for at in self.leaving_in_module(original) {
            let (edge, index) = (&module.graph.edges[at], self.module.graph.edges.len());
            let dst = match nodes[edge.dst.index()] {
                Some(location) => self.counterparts[&images[&location]],
                // The edge is never taken, or its check always fails.
                None => self.module.graph.node(module.func_of(at), false),
            };
            self.module.graph.edge(self.counterparts[&copy], dst, edge.op.clone(), edge.span);
            self.module.alignments.extend(module.alignments.get(&at).map(|&align| (index, align)));
            self.edge_copies.entry(at).or_default().push(index);
        }
    }

    /// Adds an edge whose operation mentions no address.
    pub fn edge(&mut self, src: NodeId, dst: NodeId, op: Op, span: Span, tag: T) {
        let mut in_module = op.clone();
        for operand in in_module.operands_mut() {
            *operand = self.in_module(*operand);
        }
        if let Op::Havoc { origin, .. } = &mut in_module
            && let HavocOrigin::Nondet { function } = origin
        {
            // Unlike an input, such a value may be an address, or a part of one.
            *origin = HavocOrigin::Output { function: function.clone() };
        }
        self.add([src, dst], op, in_module, span, tag);
    }

    /// Adds a store to a cell of a declared object.
    pub fn store(&mut self, ends: [NodeId; 2], cell: Cell, value: ExprId, span: Span, tag: T) {
        let Cell { object, offset, region } = cell;
        let word = self.program.machine.size_type();
        let number = self.program.object(object).addr + offset;
        let addr = self.program.exprs.constant(word, number.into());
        let op = Op::Store { addr, value, region };
        let addr = self.module.exprs.address(object, offset.into(), word);
        let in_module = Op::Store { addr, value: self.in_module(value), region };
        self.add(ends, op, in_module, span, tag);
    }

    fn add(&mut self, [src, dst]: [NodeId; 2], op: Op, in_module: Op, span: Span, tag: T) {
        self.graph.edge(src, dst, op, span);
        self.module.graph.edge(self.counterparts[&src], self.counterparts[&dst], in_module, span);
        self.tags.push(tag);
    }

    fn in_module(&mut self, id: ExprId) -> ExprId {
        self.module.exprs.import(&self.program.exprs, id, &|var| var)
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
        let [src, yes, no] = [src, yes, no].map(|node| self.counterparts[&node]);
        let cond = self.in_module(cond);
        self.module.graph.branch(&self.module.exprs, src, cond, [yes, no], span);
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
        let Self {
            mut program, graph, tags, copies, mut module, counterparts, edge_copies, ..
        } = self;
        let only = |node: NodeId| match copies[node.index()][..] {
            [copy] => copy,
            _ => panic!("the caller copies entries and exits exactly once"),
        };
        for body in program.funcs.iter_mut().filter_map(|func| func.body.as_mut()) {
            *body = Body { entry: only(body.entry), exit: only(body.exit) };
        }
        let original = Arc::clone(&program.derivation);
        let in_module = |node: NodeId| {
            counterparts[&only(original.nodes[node.index()].expect("boundaries have locations"))]
        };
        for body in module.funcs.iter_mut().filter_map(|func| func.body.as_mut()) {
            *body = Body { entry: in_module(body.entry), exit: in_module(body.exit) };
        }
        (module.start, module.vars) = (in_module(module.start), program.vars.clone());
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
        let mut nodes = vec![None; module.graph.len()];
        for (node, counterpart) in &counterparts {
            nodes[counterpart.index()] = finished.map[node.index()];
        }
        // A copy of a target is excluded only if all copies of its check hold.
        let mut flow = FlowBuilder::new(&module, |_| None);
        let (mut guards, mut listed, mut located) = (Vec::new(), Vec::new(), Vec::new());
        for ((guard, at), entry) in original.guards.iter().zip(&program.checked.guards) {
            let node = guard.node.into_iter().flat_map(images).next();
            for target in guard.target.into_iter().flat_map(images) {
                for &copy in edge_copies.get(at).into_iter().flatten() {
                    let edge = EdgeId::new(copy);
                    let test = module.graph.edges[copy].src.into();
                    let point = flow.branch_off(test, edge, true);
                    guards.push((crate::Guard { node, target: Some(target), ..*guard }, copy));
                    listed.push(ListedGuard { edge, test: None, target: Some(point), ..*entry });
                    located.push(Some(target));
                }
            }
        }
        let points = |point: PointId| {
            let all = original.nodes[point.index()].into_iter().flat_map(|it| &copies[it.index()]);
            all.map(|copy| PointId::from(counterparts[copy]))
        };
        let calls = (program.checked.calls.iter())
            .flat_map(|(name, at, span)| points(*at).map(|point| (name.clone(), point, *span)))
            .collect();
        program.checked = Arc::new(CheckedModule {
            flow: flow.finish(),
            replay_graph: module.graph.clone(),
            module,
            guards: listed,
            calls,
            options: program.options.clone(),
            // Checks are listed and reported for the original program.
            unsupported: Vec::new(),
            labels: Vec::new(),
            marks: Vec::new(),
            unsequenced: Vec::new(),
            cycles: Default::default(),
            ..CheckedModule::clone(&program.checked)
        });
        let input_edges = FxHashMap::default();
        program.derivation =
            Arc::new(Derivation { nodes, further_points: located, guards, input_edges });
        test_assert_eq!(crate::verify::verify(&program), Ok(()));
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
