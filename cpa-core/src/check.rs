// SPDX-License-Identifier: Apache-2.0
//! Checks: the individual proof obligations of a program.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use cfa::{
    Category, CheckedModule, Fault, Link, LinkKind, NodeId, Op, PointId, Program, Property, Span,
};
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
    /// Reaching the described construct, whose effects are unknown.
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

    /// Whether the target is reached whenever the operation is, and yet the memory domain may prove the check.
    pub fn is_for_memory_domain(&self) -> bool {
        matches!(self, CheckKind::Fault(fault) if fault.is_for_memory_domain())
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
    /// The points that must be unreachable; none if constant folding has proved the check.
    pub targets: Vec<PointId>,
    /// The points at which the check is tested. If all are unreachable, it holds vacuously.
    pub tests: Vec<PointId>,
}

impl Check {
    /// Like [`CheckKind::limitation`], but names the function of a call of missing code.
    pub fn limitation(&self, checked: &CheckedModule) -> Option<cfa::Construct> {
        if self.kind != CheckKind::Fault(cfa::Fault::MissingCode) {
            return self.kind.limitation();
        }
        // The call may be in a model of the library, as that of the routine of a thread is.
        let is_own = |target| self.targets.contains(&target);
        let mut guards = checked.guards.iter().filter(|guard| guard.target.is_some_and(is_own));
        match guards.find_map(|guard| checked.callee_without_body(checked.edge(guard.edge).span)) {
            Some(name) => Some(cfa::Construct::UndefinedCall(name.clone())),
            None => self.kind.limitation(),
        }
    }

    /// The checks of a property in the functions that the entry function may call, in source order.
    pub fn all(checked: &CheckedModule, property: &Property) -> Vec<Check> {
        let called = CallGraph::of_checked(checked).reachable([checked.module.main]);
        let mut sites: BTreeMap<_, [Vec<PointId>; 2]> = BTreeMap::new();
        let mut add = |kind, span: Span, target: Option<PointId>, tests: Vec<PointId>| {
            if target.is_none_or(|point| called.contains(&checked.flow.func(point))) {
                let site = sites.entry((span.file, span.start, span.end, kind)).or_default();
                site[0].extend(target);
                site[1].extend(tests);
            }
        };
        let listed = |names: &[String], name: &str| names.iter().any(|listed| listed == name);
        let mut previous = None;
        for (name, point, span) in
            checked.calls.iter().filter(|call| listed(&property.calls, &call.0))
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
            let func = checked.flow.func(*point);
            if func == checked.module.main || !listed(&property.calls, &checked.func(func).name) {
                add(
                    CheckKind::Call(name.clone()),
                    *span,
                    Some(*point),
                    branches_before(checked, *point),
                );
            }
        }
        for (name, point) in checked.labels.iter().filter(|it| listed(&property.labels, &it.0)) {
            let span = checked.span_at(*point).unwrap_or_default();
            add(
                CheckKind::Label(name.clone()),
                span,
                Some(*point),
                branches_before(checked, *point),
            );
        }
        for guard in checked.guards.iter().filter(|guard| property.faults.contains(&guard.fault)) {
            add(
                CheckKind::Fault(guard.fault),
                guard.span,
                guard.target,
                Vec::from_iter(guard.test),
            );
        }
        // Even if only assertions are checked: such a construct may lead to one that is not listed.
        for &(ref construct, point, span) in &checked.unsupported {
            add(CheckKind::Unsupported(construct.clone()), span, Some(point), vec![point]);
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

    /// The locations of the check's targets in the program of its module, or in a slice of the
    /// program.
    pub fn locations(&self, program: &Program) -> impl Iterator<Item = NodeId> {
        self.targets.iter().filter_map(|&target| program.locate(target))
    }

    /// Whether a location of the program is one of the check's targets.
    pub fn fails_at(&self, program: &Program, node: NodeId) -> bool {
        self.locations(program).any(|location| location == node)
    }
}

/// The points at which the check with this `target` counts as tested: the target and the branches
/// of the condition that leads to it, as in `if (a && b) reach_error();`. Without such a condition,
/// the points go back to the entry of the function.
fn branches_before(checked: &CheckedModule, target: PointId) -> Vec<PointId> {
    let line = |span: Span| (span.file, checked.lines[span.file as usize].place(span.start).1);
    let contains = |outer: Span, inner: Span| outer.start <= inner.start && inner.end <= outer.end;
    // Each point has the operand of the condition whose evaluation starts at or before it.
    let (mut found, mut next) = (vec![(target, None::<Span>)], 0);
    let mut tests = vec![target];
    while let Some(&(point, operand)) = found.get(next) {
        next += 1;
        for link in checked.flow.before_skips(point) {
            let (edge, is_branch) = (checked.edge(link.edge), link.kind == LinkKind::Branch);
            let is_inside = operand.is_some_and(|operand| contains(operand, edge.span));
            // The operands of one condition are on one line, with no statement between them.
            let continues = operand.is_none_or(|operand| {
                line(operand) == line(edge.span) && (is_branch || is_inside || edge.op == Op::Skip)
            });
            if found.len() >= 32
                || !continues
                || is_never_taken(checked, link)
                || found.iter().any(|known| known.0 == link.src)
            {
                continue;
            }
            found.push((link.src, if is_branch && !is_inside { Some(edge.span) } else { operand }));
            if is_branch || operand.is_none() {
                tests.push(link.src);
            }
        }
    }
    tests
}

/// Whether a branch only keeps code in the graph: it leads past a guard that always fails, or tests a ghost
/// variable that was just set to the opposite.
fn is_never_taken(checked: &CheckedModule, link: &Link) -> bool {
    if let Op::Assume { cond, truth } = checked.edge(link.edge).op
        && let [before] = checked.flow.before_skips(link.src)[..]
        && let Op::Assign { var, value } = checked.edge(before.edge).op
    {
        let exprs = &checked.module.exprs;
        return checked.var(var).ghost
            && exprs.converted_var(cond) == Some(var)
            && exprs.as_truth(value) == Some(!truth);
    }
    link.kind == LinkKind::Impassable
}
