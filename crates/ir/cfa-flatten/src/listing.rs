// SPDX-License-Identifier: Apache-2.0
//! Lists the guards and the unsupported constructs that the program will have, without building it.

use cfa::{
    Check, Construct, EdgeId, FlowBuilder, FlowGraph, LinkKind, ListedGuard, NodeId, ObjectOp, Op,
    PointId, Sites, Span,
};
use rustc_hash::FxHashMap;

use crate::addresses::Folder;
use crate::guards::{Models, needs_branch};
use crate::shadow::Instrumenter;

/// The flow graph, guards and unsupported constructs of a module, listed before it is flattened.
/// They become part of a [`cfa::CheckedModule`].
pub struct Listing {
    /// The control flow, with a branch for each guard that may fail.
    pub flow: FlowGraph,
    /// The guards, in the order of [`cfa::Program::guards`].
    pub guards: Vec<ListedGuard>,
    /// The unsupported constructs, each with the point before it.
    pub unsupported: Vec<(Construct, PointId, Span)>,
    /// The reachable call sites, labels and marks, with their nodes.
    pub sites: Sites,
}

/// The points of the unsupported constructs, by what identifies each when the program is built.
#[derive(Default)]
pub(crate) struct UnsupportedPoints {
    /// The points of the unsupported constructs that are edges of the module.
    pub(crate) edges: Vec<(usize, PointId)>,
    /// The points of the unsupported constructs with a condition, in the order of their expansion;
    /// `None` if no path leads there.
    pub(crate) conditional: Vec<Option<PointId>>,
}

struct Lister<'m> {
    module: &'m cfa::Module,
    folder: Folder<'m>,
    flow: FlowBuilder<'m>,
    models: Models,
    device_tests: &'m FxHashMap<usize, NodeId>,
    guards: Vec<ListedGuard>,
    unsupported: Vec<(Construct, PointId, Span)>,
    points: UnsupportedPoints,
}

/// Builds the flow graph of the instrumenter's module, and lists its guards and unsupported
/// constructs. Also returns the points of those constructs, which are needed to build the program.
/// See [`crate::Input`] for the other arguments.
pub(crate) fn list(
    instrumenter: &Instrumenter,
    mut sites: Sites,
    device_tests: &FxHashMap<usize, NodeId>,
) -> (Listing, UnsupportedPoints) {
    let module = &instrumenter.module;
    let mut folder = Folder::new(module);
    let mut lister = Lister {
        module,
        flow: FlowBuilder::new(module, |cond| folder.truth(cond)),
        folder,
        models: Models::new(module, &instrumenter.edges),
        device_tests,
        guards: Vec::new(),
        unsupported: Vec::new(),
        points: UnsupportedPoints::default(),
    };
    for (at, op) in instrumenter.operations() {
        match op.as_object() {
            Some(&ObjectOp::Check(check)) => lister.add_guard(EdgeId::new(at), check),
            Some(ObjectOp::When(cond, Op::Unsupported { construct })) => {
                lister.add_conditional(EdgeId::new(at), *cond, construct);
            }
            _ => {}
        }
    }
    lister.add_unsupported_edges();
    let Lister { flow, guards, unsupported, points, .. } = lister;
    sites.calls.retain(|&(_, node, _)| flow.point(node).is_some());
    sites.labels.retain(|&(_, node)| flow.point(node).is_some());
    sites.marks.retain(|&(_, node, _)| flow.point(node).is_some());
    (Listing { flow: flow.finish(), guards, unsupported, sites }, points)
}

impl Lister<'_> {
    /// Adds `check` on `edge` to the list of guards, with a branch in the flow graph if it may
    /// fail. Ignores checks other than `Check::Guard`, which the instrumentation has already
    /// translated into guards.
    fn add_guard(&mut self, edge: EdgeId, check: Check) {
        let Check::Guard { fault, span, cond, operands, is_fatal } = check else { return };
        let (module, truth, before) =
            (self.module, self.folder.truth(cond), self.flow.before(edge));
        let branch = before.filter(|_| truth != Some(false));
        if branch.is_some() {
            let is_impassable = truth == Some(true) && needs_branch(fault, is_fatal);
            self.flow
                .insert(edge, if is_impassable { LinkKind::Impassable } else { LinkKind::Branch });
        }
        // An access to a device passes the checks of the access, and does not skip them.
        let device_test = self.device_tests.get(&edge.index()).copied();
        let device_test = device_test.filter(|&test| !module.is_model(module.graph.func(test)));
        let func = module.func_of(edge.index());
        for call in self.models.contexts(module, func) {
            let call = call.map(|at| &module.graph.edges[at]);
            let test = device_test.or(call.map(|call| call.src));
            self.guards.push(ListedGuard {
                fault,
                span: call.map_or(span, |call| call.span),
                edge,
                user: test.map_or(func, |node| module.graph.func(node)),
                test: test.map_or(before, |node| self.flow.point(node)),
                target: branch.map(|branch| self.flow.branch_off(branch, edge, is_fatal)),
                subject: operands.into(),
                is_fatal,
            });
        }
    }

    fn add_conditional(&mut self, edge: EdgeId, cond: cfa::ExprId, construct: &Construct) {
        let branch = self.flow.before(edge).filter(|_| self.folder.truth(cond) != Some(false));
        let point = branch.map(|branch| {
            self.flow.insert(edge, LinkKind::Branch);
            self.flow.branch_off(branch, edge, false)
        });
        let span = self.module.graph.edges[edge.index()].span;
        self.unsupported.extend(point.map(|point| (construct.clone(), point, span)));
        self.points.conditional.push(point);
    }

    /// Lists the reachable unsupported edges. Each gets a separate point, since updates of shadow
    /// state may come between its source node and the edge.
    fn add_unsupported_edges(&mut self) {
        for (at, edge) in self.module.graph.edges.iter().enumerate() {
            if let Op::Unsupported { construct } = &edge.op
                && self.flow.point(edge.src).is_some()
            {
                let point = self.flow.insert(EdgeId::new(at), LinkKind::Skip);
                self.unsupported.push((construct.clone(), point, edge.span));
                self.points.edges.push((at, point));
            }
        }
    }
}
