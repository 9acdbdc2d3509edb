// SPDX-License-Identifier: Apache-2.0
//! The two steps from a module with regions to its program.

use std::sync::Arc;

use cfa::{
    CheckedModule, Derivation, EdgeId, Finished, Guard, LoopSites, LoopStatement, Loops, Module,
    NodeId, Op, Options, PointId, Program, Sites,
};
use cfa_analysis::memory::{Partition, Provenance};
use itertools::zip_eq;
use rustc_hash::{FxHashMap, FxHashSet};
use test_assertions::test_assert_eq;

use crate::listing::{self, Listing, UnsupportedPoints};
use crate::shadow::{Annotations, Instrumented, Instrumenter};
use crate::{addresses, guards};

/// Makes [`Program::loop_sites`] from the final graph and from [`Details::dead_stores`].
pub type LoopSitesBuilder = Box<dyn FnOnce(&Finished, Vec<(usize, Op)>) -> LoopSites + Send>;

/// A module that is to be flattened.
pub struct Input {
    /// The module. Its accesses have regions, and its copies and fills are expanded.
    pub module: Module,
    /// The module's regions.
    pub partition: Partition,
    /// Points-to sets to be [updated](Provenance::update). They may be empty.
    pub provenance: Provenance,
    /// The facts about the C source, such as scopes and lvalues, that the memory checks need.
    pub annotations: Annotations,
    /// The data besides the code that is carried over to the flattened program.
    pub details: Details,
}

/// What is carried over to the program besides the code.
pub struct Details {
    /// The call sites, labels and marks, with their nodes.
    pub sites: Sites,
    /// For each access that is tested for device memory, the node before the test.
    pub device_tests: FxHashMap<usize, NodeId>,
    /// The stores that were removed, with the indices of their edges.
    pub dead_stores: Vec<(usize, Op)>,
    /// Whether the source accesses, allocates or frees memory. Otherwise the program needs no region.
    pub has_memory: bool,
    /// Whether skip edges stay in the graph.
    pub keeps_skips: bool,
    /// The source statement of each loop, with its head node.
    pub loop_statements: Vec<LoopStatement>,
    /// The function that builds `Program::loop_sites` once the final graph is known.
    pub loop_sites: LoopSitesBuilder,
}

/// A module whose guards are listed, and whose program is not built yet.
pub struct Flattening {
    instrumenter: Instrumenter,
    unsupported: UnsupportedPoints,
    details: Details,
}

impl Flattening {
    /// Decides by the points-to sets which guards a module needs, and lists them.
    pub fn new(input: Input, options: &Options) -> (Self, Listing) {
        let Input { module, partition, provenance, annotations, details } = input;
        let instrumenter = Instrumenter::new(module, annotations, options, partition, provenance);
        let (listing, unsupported) =
            listing::list(&instrumenter, details.sites.clone(), &details.device_tests);
        (Self { instrumenter, unsupported, details }, listing)
    }

    /// Builds the program. `checked` must have the [`Listing`] of this module.
    ///
    /// # Panics
    ///
    /// If the program has a target that is not listed.
    pub fn into_program(self, checked: &Arc<CheckedModule>) -> Program {
        let Self { instrumenter, unsupported, mut details } = self;
        let Instrumented { mut module, mut regions, origins, heap_counter } = instrumenter.finish();
        let first_inserted = module.graph.edges.len() - origins.len();
        // Only with addresses as numbers is it evident which guards always fail.
        let addresses::Flat { images, pointers } = addresses::flatten(&mut module);
        let mut expansion = guards::expand(&mut module);
        addresses::normalise_branches(&mut module);
        for (guard, edge) in &mut expansion.guards {
            guard.operands.exprs_mut().into_iter().for_each(|expr| *expr = images[expr.index()]);
            *edge = edge.checked_sub(first_inserted).map_or(*edge, |inserted| origins[inserted]);
            if let Some(&test) = details.device_tests.get(edge)
                && !module.is_model(module.graph.func(test))
            {
                guard.node = Some(test);
            }
        }
        for operand in details.dead_stores.iter_mut().flat_map(|(_, op)| op.operands_mut()) {
            *operand = images[operand.index()];
        }
        if !details.has_memory && regions.len() == 1 {
            regions.clear();
        }

        let finished = module.graph.finish(module.start, &mut module.funcs, !details.keeps_skips);
        let derivation = derivation(checked, &finished, expansion, unsupported);
        let map = |node: NodeId| finished.map[node.index()];
        let statement = |it: LoopStatement| Some(LoopStatement { head: map(it.head)?, ..it });
        let Sites { calls, labels, marks } = details.sites;
        let mut program = Program {
            guards: derivation.guards.iter().map(|(guard, _)| guard.clone()).collect(),
            checked: Arc::clone(checked),
            derivation: derivation.into(),
            is_exact: true,
            pointers: pointers.into(),
            heap_counter,
            machine: module.machine,
            options: checked.options.clone(),
            vars: module.vars,
            objects: module.objects,
            regions,
            exprs: module.exprs,
            funcs: module.funcs,
            entry: map(module.start).expect("the entry is reachable"),
            main: module.main,
            loop_sites: (details.loop_sites)(&finished, details.dead_stores),
            loops: Loops::default(),
            calls: calls
                .into_iter()
                .filter_map(|(name, at, span)| Some((name, map(at)?, span)))
                .collect(),
            labels: labels.into_iter().filter_map(|(name, at)| Some((name, map(at)?))).collect(),
            marks: marks
                .into_iter()
                .filter_map(|(mark, at, span)| Some((mark, map(at)?, span)))
                .collect(),
            loop_statements: details.loop_statements.into_iter().filter_map(statement).collect(),
            assumptions: checked.assumptions.clone(),
            nodes: finished.nodes,
            edges: finished.edges,
        };
        program.loops = Loops::find(&program);
        assert_listed(&program);
        test_assert_eq!(cfa::verify::verify(&program), Ok(()), "the passes keep the invariants");
        program
    }
}

/// The map from a module to the finished graph of its program.
fn derivation(
    checked: &CheckedModule,
    finished: &Finished,
    mut expansion: guards::Expansion,
    unsupported: UnsupportedPoints,
) -> Derivation {
    let (map, nodes) = (|node: NodeId| finished.map[node.index()], checked.module.graph.len());
    let mut further_points = vec![None; checked.flow.points().len() - nodes];
    let mut locate = |point: Option<PointId>, location: Option<NodeId>| {
        if let Some(further) = point.and_then(|point| point.index().checked_sub(nodes)) {
            further_points[further] = further_points[further].or(location);
        }
    };
    for ((guard, _), listed) in zip_eq(&mut expansion.guards, &checked.guards) {
        (guard.node, guard.target) = (guard.node.and_then(map), guard.target.and_then(map));
        locate(listed.test, guard.node);
        locate(listed.target, guard.target);
    }
    for (point, node) in zip_eq(unsupported.conditional, expansion.unsupported) {
        locate(point, node.and_then(map));
    }
    for (at, point) in unsupported.edges {
        locate(Some(point), finished.edge_map[at].map(|edge| finished.edges[edge.index()].src));
    }
    Derivation {
        nodes: finished.map[..nodes].to_vec(),
        further_points,
        guards: expansion.guards,
        input_edges: input_edges(&checked.module, finished),
    }
}

/// Panics unless each location that may be the target of a check has a listed point. A proof on the module
/// would not cover any other.
fn assert_listed(program: &Program) {
    let checked = &program.checked;
    for (entry, listed) in zip_eq(&program.derivation.guards, &checked.guards) {
        let &(Guard { fault, span, target, .. }, edge) = entry;
        let location = listed.target.and_then(|point| program.locate(point));
        assert_eq!(
            (fault, span, edge, target),
            (listed.fault, listed.span, listed.edge.index(), location)
        );
    }
    let points = (checked.unsupported.iter().map(|&(_, point, _)| point))
        .chain(checked.calls.iter().map(|&(_, point, _)| point))
        .chain(checked.labels.iter().map(|&(_, point)| point));
    let listed = FxHashSet::from_iter(points.filter_map(|point| program.locate(point)));
    let unsupported = program.edges.iter().filter(|edge| matches!(edge.op, Op::Unsupported { .. }));
    let nodes = (unsupported.map(|edge| edge.src))
        .chain(program.calls.iter().map(|&(_, node, _)| node))
        .chain(program.labels.iter().map(|&(_, node)| node));
    for node in nodes {
        assert!(listed.contains(&node), "{} is not listed", program.place(node));
    }
}

/// Maps each edge of the finished program that comes from a havoc or allocation of `module` to the
/// index of the original edge.
fn input_edges(module: &Module, finished: &Finished) -> FxHashMap<EdgeId, usize> {
    let mut edges = FxHashMap::default();
    for (at, edge) in module.graph.edges.iter().enumerate() {
        if matches!(edge.op, Op::Havoc { .. } | Op::Alloc { .. })
            && let Some(id) = finished.edge_map[at]
        {
            edges.insert(id, at);
        }
    }
    edges
}
