// SPDX-License-Identifier: Apache-2.0
//! A fast path for branches that compare a variable with a constant, which dominate reactive
//! systems. A flat table traverses long chains of them without touching edges or expressions.

use cfa::liveness::DeadVars;
use cfa::{CmpOp, EdgeId, ExprId, ExprKind, NodeId, Op, Program, VarId};
use numeric::Interval;

use super::state::State;

/// Sentinel successor: the step needs the general executor.
const SLOW: u32 = u32::MAX;

/// A location whose next step depends on whether a variable is within bounds.
#[derive(Clone, Copy)]
struct Test {
    low: i64,
    high: i64,
    var: u32,
    /// The next location if the value is within the bounds.
    inside: u32,
    /// The next location if it is not.
    outside: u32,
}

/// The test of each location.
pub(crate) struct BranchTable {
    tests: Vec<Test>,
}

impl BranchTable {
    pub(crate) fn new(program: &Program, dying: &DeadVars) -> Self {
        BranchTable { tests: program.node_ids().map(|node| test(program, dying, node)).collect() }
    }

    /// The successor location, if the table decides it.
    pub(crate) fn next(&self, state: &State) -> Option<NodeId> {
        let test = &self.tests[state.node.index()];
        if test.inside == test.outside {
            return (test.inside != SLOW).then(|| NodeId::new(test.inside as usize));
        }
        let Interval { low, high } = state.bounds(state.vars[test.var as usize])?;
        let next = if i128::from(test.low) <= low && high <= i128::from(test.high) {
            test.inside
        } else if high < i128::from(test.low) || i128::from(test.high) < low {
            test.outside
        } else {
            SLOW
        };
        (next != SLOW).then(|| NodeId::new(next as usize))
    }
}

fn test(program: &Program, dying: &DeadVars, node: NodeId) -> Test {
    let slow = Test { low: 0, high: 0, var: 0, inside: SLOW, outside: SLOW };
    let leaving = &program.node(node).leaving;
    // Edges that kill variables need the general executor.
    let successor = |edge: EdgeId| {
        if dying.after(edge).is_empty() { program.edge(edge).dst.index() as u32 } else { SLOW }
    };
    match (leaving.as_slice(), leaving.first().map(|&edge| &program.edge(edge).op)) {
        (&[edge], Some(Op::Skip)) => {
            Test { inside: successor(edge), outside: successor(edge), ..slow }
        }
        (&[first, second], Some(&Op::Assume { cond, truth })) => {
            let Some((var, low, high, within)) = bounds(program, cond) else { return slow };
            let (inside, outside) = if within == truth { (first, second) } else { (second, first) };
            let (inside, outside) = (successor(inside), successor(outside));
            // Equal successors encode an unconditional jump.
            if inside == outside {
                slow
            } else {
                Test { low, high, var: var.index() as u32, inside, outside }
            }
        }
        _ => slow,
    }
}

/// Returns `(var, low, high, within)` such that `cond` holds iff `(low <= var <= high) == within`.
/// Relies on the normal form of [`cfa::Exprs`].
fn bounds(program: &Program, cond: ExprId) -> Option<(VarId, i64, i64, bool)> {
    let exprs = &program.exprs;
    let number = |expr: ExprId| exprs.as_const(expr).and_then(|value| i64::try_from(value).ok());
    let (var, (low, high), within) = match exprs.get(cond).kind {
        ExprKind::Var(var) => (var, (0, 0), false),
        ExprKind::Not(arg) => {
            let (var, low, high, within) = bounds(program, arg)?;
            (var, (low, high), !within)
        }
        ExprKind::Cmp(op, left, right) => {
            let (var, value, on_left) = match (&exprs.get(left).kind, &exprs.get(right).kind) {
                (&ExprKind::Var(var), _) => (var, number(right)?, true),
                (_, &ExprKind::Var(var)) => (var, number(left)?, false),
                _ => return None,
            };
            let gap = i64::from(op == CmpOp::Lt);
            let bounds = match op {
                CmpOp::Eq | CmpOp::Ne => (value, value),
                CmpOp::Le | CmpOp::Lt if on_left => (i64::MIN, value.checked_sub(gap)?),
                CmpOp::Le | CmpOp::Lt => (value.checked_add(gap)?, i64::MAX),
            };
            (var, bounds, op != CmpOp::Ne)
        }
        _ => return None,
    };
    // A `u64` may exceed the bounds that represent infinity.
    let open = low == i64::MIN || high == i64::MAX;
    (!open || i64::try_from(program.var(var).ty.max()).is_ok()).then_some((var, low, high, within))
}
