// SPDX-License-Identifier: Apache-2.0
//! The targets of the program, by the nodes and edges of its module.

use std::collections::BTreeSet;

use cfa::{Fault, Guard, Module, NodeId, Op, Program, Span};
use rustc_hash::{FxHashMap, FxHashSet};

use super::races::Site;

/// Identifies a guard by its fault, its edge and, in a library model, the span of the user's call.
/// The body of a primitive is not executed, so a deadlock or an invalid join has the span but no
/// edge.
type Key = (Fault, Option<usize>, Option<Span>);

/// The parts of a [`Guard`] that the runner needs to report its failure, such as its target and
/// whether it is fatal.
#[derive(Clone, Copy)]
pub(super) struct Found {
    pub(super) span: Span,
    pub(super) target: Option<NodeId>,
    pub(super) is_fatal: bool,
}

pub(super) struct Targets {
    guards: FxHashMap<Key, Found>,
    /// The targets that the runner cannot decide: those of faults that it does not detect, and
    /// those that exist only in the flattened program.
    undecided: FxHashSet<NodeId>,
    /// The targets of the checks for lost objects.
    of_leaks: FxHashSet<NodeId>,
    /// The location in the program of each node of the module, with its span, if it is a target that
    /// belongs to no guard.
    watched: Vec<Option<(NodeId, Span)>>,
}

impl Targets {
    pub(super) fn new(program: &Program, targets: &BTreeSet<NodeId>) -> Self {
        let (module, ir) = (&program.checked.module, &*program.derivation);
        let (mut guards, mut undecided) = (FxHashMap::default(), FxHashSet::default());
        let mut of_leaks = FxHashSet::default();
        for &(Guard { fault, span, target, is_fatal, .. }, edge) in &ir.guards {
            let is_leak = fault == Fault::MemoryLeak;
            of_leaks.extend(target.filter(|_| is_leak));
            if edge >= module.graph.edges.len() || !(is_leak || cfa::threads::is_checked(fault)) {
                undecided.extend(target);
                continue;
            }
            let call = module.is_model(module.func_of(edge)).then_some(span);
            let is_primitives = fault == Fault::Deadlock
                || fault == Fault::Precondition && module.primitive(module.func_of(edge)).is_some();
            let key = (fault, (!is_primitives).then_some(edge), call);
            // Guards with one key belong to one check, so any target of theirs stands for it.
            let known = guards.entry(key).or_insert(Found { span, target, is_fatal });
            known.target = known.target.or(target);
        }
        let of_guards = FxHashSet::from_iter(ir.guards.iter().filter_map(|(it, _)| it.target));
        let calls = FxHashMap::from_iter(program.calls.iter().map(|&(_, node, span)| (node, span)));
        let watch = |id: NodeId| {
            let node = program.node(id);
            let edge = node.leaving.first().or(node.entering.first());
            let span = calls.get(&id).copied().or(edge.map(|&edge| program.edge(edge).span));
            (targets.contains(&id) && !of_guards.contains(&id))
                .then(|| (id, span.unwrap_or_default()))
        };
        let watched = Vec::from_iter(ir.nodes.iter().map(|&image| watch(image?)));
        let images = FxHashSet::from_iter(ir.nodes.iter().flatten());
        undecided
            .extend(targets.iter().filter(|it| !of_guards.contains(it) && !images.contains(it)));
        Self { guards, undecided, of_leaks, watched }
    }

    pub(super) fn decides(&self, target: NodeId) -> bool {
        !self.undecided.contains(&target)
    }

    pub(super) fn is_of_leak(&self, target: NodeId) -> bool {
        self.of_leaks.contains(&target)
    }

    /// If the module's `node` is a requested target that belongs to no guard, returns its location
    /// in the program and its span.
    pub(super) fn at(&self, node: NodeId) -> Option<(NodeId, Span)> {
        self.watched[node.index()]
    }

    /// The guard that reports a fault at a site.
    pub(super) fn guard(&self, module: &Module, site: Site, fault: Fault) -> Option<Found> {
        let call = site.call.map(|call| module.graph.edges[call].span);
        let is_primitives = matches!(module.graph.edges[site.edge].op,
            Op::Call { callee, .. } if module.primitive(callee).is_some());
        let edge = (!is_primitives).then_some(site.edge);
        // The interpreter tells these apart by the address, and the guards by the origin of the pointer.
        let alike = match fault {
            Fault::NullDereference => Fault::InvalidPointer,
            Fault::InvalidPointer => Fault::NullDereference,
            _ => fault,
        };
        let find = |fault| self.guards.get(&(fault, edge, call)).copied();
        [fault, alike].into_iter().filter_map(find).find(|found| found.target.is_some())
    }
}
