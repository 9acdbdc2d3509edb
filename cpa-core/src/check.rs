// SPDX-License-Identifier: Apache-2.0
//! Checks: the individual proof obligations of a program.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use cfa::{Category, Edge, Fault, NodeId, Op, Program, Property, Span};
use cfa_analysis::CallGraph;

/// Identifies a check among those of one program.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct CheckId(pub u32);

impl fmt::Display for CheckId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "c{}", self.0)
    }
}

/// What a check forbids.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum CheckKind {
    /// Calling the named error function or assertion handler.
    Call(Arc<str>),
    /// Reaching the named label.
    Label(Arc<str>),
    /// A run-time error.
    Fault(Fault),
    /// Reaching the described construct, which cannot be checked for run-time errors.
    Unsupported(cfa::Construct),
}

impl CheckKind {
    /// The category; `None` for an unsupported construct.
    pub fn category(&self) -> Option<Category> {
        match self {
            CheckKind::Call(_) | CheckKind::Label(_) => Some(Category::Assertions),
            CheckKind::Fault(fault) => Some(fault.category()),
            CheckKind::Unsupported(_) => None,
        }
    }

    /// What is not supported, if reaching the target makes the check unknown instead of violated.
    pub fn limitation(&self) -> Option<cfa::Construct> {
        match self {
            CheckKind::Fault(fault) if !fault.is_conclusive() => Some(fault.description().into()),
            CheckKind::Unsupported(construct) => Some(construct.clone()),
            _ => None,
        }
    }
}

/// The obligation that no execution reaches one of `targets`.
///
/// Checks are independent: whether one holds does not depend on which others are decided with it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Check {
    /// Identifies the check in results.
    pub id: CheckId,
    /// What is forbidden.
    pub kind: CheckKind,
    /// The source text of the operation, call or labelled statement.
    pub span: Span,
    /// The locations that must be unreachable; none if constant folding has proved the check.
    pub targets: Vec<NodeId>,
    /// The locations at which the check is tested. If all are unreachable, it holds vacuously.
    pub tests: Vec<NodeId>,
}

impl Check {
    /// The checks of a property in the functions that the entry function may call, in source order.
    pub fn all(program: &Program, property: &Property) -> Vec<Check> {
        let called = CallGraph::new(program).reachable([program.main]);
        let mut sites: BTreeMap<_, [Vec<NodeId>; 2]> = BTreeMap::new();
        let mut add = |kind, span: Span, target: Option<NodeId>, tests: Vec<NodeId>| {
            if target.is_none_or(|node| called.contains(&program.node(node).func)) {
                let site = sites.entry((span.file, span.start, span.end, kind)).or_default();
                site[0].extend(target);
                site[1].extend(tests);
            }
        };
        let listed = |names: &[String], name: &str| names.iter().any(|listed| listed == name);
        let mut previous = None;
        for (name, node, span) in
            program.calls.iter().filter(|call| listed(&property.calls, &call.0))
        {
            // The failure that follows the call of a failure handler repeats its check.
            let is_failure = **name == *cfa::assertions::FAILURE;
            let is_handler =
                !is_failure && cfa::assertions::REPLACEABLE_HANDLERS.contains(&&**name);
            if std::mem::replace(&mut previous, is_handler.then_some(*span)) == Some(*span)
                && is_failure
            {
                continue;
            }
            // A call within an error function repeats the check of its callers.
            let func = program.node(*node).func;
            if func == program.main || !listed(&property.calls, &program.func(func).name) {
                add(
                    CheckKind::Call(name.clone()),
                    *span,
                    Some(*node),
                    branches_before(program, *node),
                );
            }
        }
        for (name, id) in program.labels.iter().filter(|label| listed(&property.labels, &label.0)) {
            let node = program.node(*id);
            let edge = node.leaving.first().or(node.entering.first());
            let span = edge.map_or(Span { file: 0, start: 0, end: 0 }, |&id| program.edge(id).span);
            add(CheckKind::Label(name.clone()), span, Some(*id), branches_before(program, *id));
        }
        for guard in program.guards.iter().filter(|guard| property.faults.contains(&guard.fault)) {
            add(
                CheckKind::Fault(guard.fault),
                guard.span,
                guard.target,
                Vec::from_iter(guard.node),
            );
        }
        if program.checks_run_time_errors() {
            for edge in &program.edges {
                if let Op::Unsupported { construct } = &edge.op {
                    add(
                        CheckKind::Unsupported(construct.clone()),
                        edge.span,
                        Some(edge.src),
                        vec![edge.src],
                    );
                }
            }
        }
        let check = |(id, ((file, start, end, kind), [targets, tests])): (_, (_, [_; 2]))| Check {
            id: CheckId(id),
            kind,
            span: Span { file, start, end },
            targets,
            tests,
        };
        (0..).zip(sites).map(check).collect()
    }
}

/// The branches of the condition that leads to a location, or else the entry of its function.
fn branches_before(program: &Program, target: NodeId) -> Vec<NodeId> {
    let line = |span: Span| (span.file, program.lines[span.file as usize].place(span.start).1);
    let contains = |outer: Span, inner: Span| outer.start <= inner.start && inner.end <= outer.end;
    // Each node has the operand of the condition whose evaluation starts at or before it.
    let (mut found, mut next) = (vec![(target, None::<Span>)], 0);
    let mut tests = vec![target];
    while let Some(&(node, operand)) = found.get(next) {
        next += 1;
        for edge in program.node(node).entering.iter().map(|&edge| program.edge(edge)) {
            let is_branch = matches!(edge.op, Op::Assume { .. });
            let is_inside = operand.is_some_and(|operand| contains(operand, edge.span));
            // The operands of one condition are on one line, with no statement between them.
            let continues = operand.is_none_or(|operand| {
                line(operand) == line(edge.span) && (is_branch || is_inside || edge.op == Op::Skip)
            });
            if found.len() >= 32
                || !continues
                || is_never_taken(program, edge)
                || found.iter().any(|known| known.0 == edge.src)
            {
                continue;
            }
            found.push((edge.src, if is_branch && !is_inside { Some(edge.span) } else { operand }));
            if is_branch || operand.is_none() {
                tests.push(edge.src);
            }
        }
    }
    tests
}

/// Whether a branch only keeps code in the graph: it tests a ghost variable that was just set to the
/// opposite.
fn is_never_taken(program: &Program, edge: &Edge) -> bool {
    if let Op::Assume { cond, truth } = edge.op
        && let [before] = program.node(edge.src).entering[..]
        && let Op::Assign { var, value } = program.edge(before).op
    {
        return program.vars[var.index()].ghost
            && program.exprs.converted_var(cond) == Some(var)
            && program.exprs.as_truth(value) == Some(!truth);
    }
    false
}
