// SPDX-License-Identifier: Apache-2.0
//! Where executions can get: among the points of a module, and in a program that is built from it.

use cfa::{CheckedModule, EdgeId, Link, LinkKind, NodeId, Op, PointId, Program, Span};
use cpa_core::domain::Cfg;
use fixedbitset::FixedBitSet;
use itertools::Itertools;
use rustc_hash::FxHashSet;

use crate::blocks::Functions;
use crate::findings::Findings;

/// A superset of the points of a module that executions reach. Unsupported constructs are taken to change
/// any state, and then to continue.
#[derive(Clone, Debug)]
pub struct Reachable {
    points: FixedBitSet,
    evidence: Evidence,
    early_operands: FixedBitSet,
}

/// The reachability results of the passes, in terms of the code that they analysed: a module or a
/// program.
#[derive(Clone, Debug)]
enum Evidence {
    /// The results for a module. A point that is neither `excluded` nor `included` lies within an
    /// operation, and counts as reached if a path leads there.
    Module {
        /// The nodes without a state, and the targets without an alarm.
        excluded: FixedBitSet,
        /// The nodes with a state, and the targets with an alarm.
        included: FixedBitSet,
    },
    Program(Feasible),
}

impl Evidence {
    fn new(findings: &Findings, functions: &Functions) -> Self {
        let checked = match &functions.cfg {
            Cfg::Module(checked) => checked,
            Cfg::Program(program) => {
                let blocked = findings.reached.zeroes().collect();
                return Self::Program(Feasible::new(
                    program,
                    &Barriers { blocked, ..Barriers::default() },
                ));
            }
        };
        let mut analysed = FixedBitSet::with_capacity(checked.flow.points().len());
        let nodes = 0..checked.module.graph.len();
        analysed.extend(nodes.filter(|&node| functions.has_node(NodeId::new(node))));
        let mut included = analysed.clone();
        included.intersect_with(&findings.reached);
        analysed.extend(checked.guards.iter().filter_map(|guard| guard.target).map(PointId::index));
        included.extend(findings.alarms(&functions.cfg).iter().map(|(target, _)| target.index()));
        analysed.difference_with(&included);
        Self::Module { excluded: analysed, included }
    }

    fn in_program(&self, program: &Program) -> Feasible {
        match self {
            Self::Module { excluded, included } => {
                Feasible::new(program, &Barriers::new(program, excluded, included))
            }
            Self::Program(feasible) => feasible.clone(),
        }
    }
}

impl Findings {
    /// The edges and locations of `program` that no pass so far has proved unreachable. `program`
    /// must be the analysed program, or a program of the analysed module.
    pub(crate) fn feasible(&self, program: &Program, functions: &Functions) -> Feasible {
        Evidence::new(self, functions).in_program(program)
    }

    /// The points of the module that are not proved unreachable.
    pub(crate) fn reachable(&self, functions: &Functions) -> Reachable {
        let evidence = Evidence::new(self, functions);
        let is_excluded = |point: PointId| match (&evidence, &functions.cfg) {
            (Evidence::Module { excluded, .. }, _) => excluded.contains(point.index()),
            (Evidence::Program(feasible), Cfg::Program(program)) => {
                program.locate(point).is_some_and(|node| !feasible.reaches(program, node))
            }
            (Evidence::Program(_), Cfg::Module(_)) => {
                unreachable!("the evidence is about this code")
            }
        };
        let points = connected_points(functions.cfg.checked(), is_excluded);
        Reachable { points, evidence, early_operands: functions.indices_of_early_operands() }
    }
}

/// The points to which a path leads from the start without passing an excluded point.
fn connected_points(checked: &CheckedModule, is_excluded: impl Fn(PointId) -> bool) -> FixedBitSet {
    let mut found = FixedBitSet::with_capacity(checked.flow.points().len());
    let mut open = vec![PointId::from(checked.module.start)];
    while let Some(point) = open.pop() {
        if found.put(point.index()) {
            continue;
        }
        for link in checked.flow.leaving(point) {
            if let LinkKind::Call(callee) = link.kind {
                open.extend(checked.entry(callee));
            }
            if !is_excluded(link.dst) {
                open.push(link.dst);
            }
        }
    }
    found
}

impl Reachable {
    /// The source spans of the operations of `checked` that may be executed.
    pub fn executed_spans(&self, checked: &CheckedModule) -> FxHashSet<Span> {
        let links = checked.flow.links().iter();
        let taken = links.filter(|link| link.kind != LinkKind::Skip && self.takes(link));
        taken.map(|link| checked.edge(link.edge).span).dedup().collect()
    }

    /// Whether the operands with an `index` in [`CheckedModule::unsequenced`] have also been analysed
    /// with the right one first. Then no proof in that operand depends on a check in the others.
    pub fn covers_both_orders(&self, index: usize) -> bool {
        self.early_operands.contains(index)
    }

    /// Whether an execution may reach the point.
    pub fn reaches(&self, point: PointId) -> bool {
        self.points.contains(point.index())
    }

    /// Whether an execution may take the link. A call counts even if it never returns.
    pub fn takes(&self, link: &Link) -> bool {
        self.reaches(link.src) && (self.reaches(link.dst) || matches!(link.kind, LinkKind::Call(_)))
    }

    /// Translates the reachable points into the feasible edges of `program`, which is the program
    /// of the module or a slice of that program. Takes linear time.
    pub fn in_program(&self, program: &Program) -> Feasible {
        self.evidence.in_program(program)
    }

    /// The location in the program for a node of the code that the passes have analysed.
    pub(crate) fn locate(&self, program: &Program, node: NodeId) -> Option<NodeId> {
        match self.evidence {
            Evidence::Module { .. } => program.locate(node.into()),
            Evidence::Program(_) => Some(node),
        }
    }
}

/// The locations of a program at which the paths of executions stop.
#[derive(Default)]
struct Barriers {
    /// No execution reaches these locations.
    blocked: FixedBitSet,
    /// At these locations an unsupported construct starts that no execution passes.
    dead_ends: FixedBitSet,
    /// The targets of all guards.
    targets: FixedBitSet,
}

impl Barriers {
    /// Translates the sets of [`Evidence::Module`]. Several points may have one location.
    fn new(program: &Program, excluded: &FixedBitSet, included: &FixedBitSet) -> Self {
        let checked = &program.checked;
        let locations = |points: &mut dyn Iterator<Item = PointId>| {
            let mut found = FixedBitSet::with_capacity(program.nodes.len());
            found.extend(points.filter_map(|point| program.locate(point)).map(NodeId::index));
            found
        };
        let [mut blocked, reached] =
            [excluded, included].map(|points| locations(&mut points.ones().map(PointId::new)));
        blocked.difference_with(&reached);
        // A branch of the instrumentation that leads nowhere else is not reached either.
        for (index, node) in program.nodes.iter().enumerate().rev() {
            if let [yes, no] = node.leaving[..]
                && !reached.contains(index)
                && [yes, no].iter().all(|&edge| blocked.contains(program.edge(edge).dst.index()))
            {
                blocked.insert(index);
            }
        }
        let is_unsupported = |op: &Op| matches!(op, Op::Unsupported { .. });
        let starts_construct = |node: NodeId| {
            program.node(node).leaving.iter().all(|&edge| is_unsupported(&program.edge(edge).op))
        };
        let is_dead_end = |edge: &&cfa::Edge| {
            is_unsupported(&edge.op)
                && included.contains(edge.src.index())
                && excluded.contains(edge.dst.index())
                && program.locate(edge.src.into()).is_some_and(starts_construct)
        };
        let dead_ends = checked.module.graph.edges.iter().filter(is_dead_end);
        Self {
            blocked,
            dead_ends: locations(&mut dead_ends.map(|edge| edge.src.into())),
            targets: locations(&mut checked.guards.iter().filter_map(|guard| guard.target)),
        }
    }
}

/// A superset of the edges of a program that executions take. Unsupported constructs are taken to change
/// any state, and then to continue.
#[derive(Clone, Debug)]
pub struct Feasible(FixedBitSet);

impl Feasible {
    fn new(program: &Program, Barriers { blocked, dead_ends, targets }: &Barriers) -> Self {
        let mut found = FixedBitSet::with_capacity(program.edges.len() + program.nodes.len());
        let mut open = vec![program.entry];
        while let Some(node) = open.pop() {
            if found.put(program.edges.len() + node.index()) || dead_ends.contains(node.index()) {
                continue;
            }
            for &id in &program.node(node).leaving {
                let edge = program.edge(id);
                if let Op::Call { callee, .. } = edge.op {
                    found.insert(id.index());
                    open.extend(program.func(callee).body.map(|body| body.entry));
                }
                if !blocked.contains(edge.dst.index()) {
                    found.insert(id.index());
                    open.push(edge.dst);
                } else if targets.contains(edge.dst.index()) {
                    // The program may lose track of a valid pointer, and goes on from that target.
                    let next =
                        program.node(edge.dst).leaving.iter().map(|&it| program.edge(it).dst);
                    open.extend(next.filter(|next| !blocked.contains(next.index())));
                }
            }
        }
        Self(found)
    }

    /// Whether an execution may take the edge.
    pub fn contains(&self, edge: EdgeId) -> bool {
        self.0.contains(edge.index())
    }

    /// Whether an execution may reach the location.
    pub fn reaches(&self, program: &Program, node: NodeId) -> bool {
        self.0.contains(program.edges.len() + node.index())
    }
}
