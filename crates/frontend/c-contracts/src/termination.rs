// SPDX-License-Identifier: Apache-2.0
//! The termination of the code that clauses run.
//!
//! A condition holds if its evaluation ends and is true. So one that is assumed may diverge, but one
//! that is checked must not, or the check would be skipped. The loops, jumps and recursive functions
//! that clauses may run count steps, and too many steps of a checked clause are unsupported.

use c_syntax::ClauseKind;
use c_syntax::ast::{Expr, Stmt, StmtRef};

use crate::changes::{Guard, Guarded, UnitChanges};
use crate::code::marker;
use crate::loops;
use crate::reach::{self, Body, Reach};
use crate::region::Region;
use crate::unit::Unit;

const STEP: &str = "__cpa_step";

/// Wraps `statements`, which evaluate clauses and must terminate, in the intrinsic calls between
/// which loop iterations and recursive calls are counted. Returns the statements unchanged if the
/// unit counts no steps.
pub(crate) fn bounded(unit: &Unit<'_>, statements: String) -> String {
    if unit.counts_steps && !statements.is_empty() {
        format!("__cpa_clause_depth(1); {statements} __cpa_clause_depth(-1);")
    } else {
        statements
    }
}

/// Adds to `changes` a counting call at each loop, `goto` and recursive function that a clause may
/// run, since the evaluation of a clause must terminate. `replaced` names the functions whose calls
/// are replaced by contracts, and `applies_loops` says whether loops are replaced too.
pub(crate) fn count_steps(
    units: &[Unit<'_>],
    replaced: &[&str],
    applies_loops: bool,
    changes: &mut [UnitChanges],
) {
    let roots = units.iter().flat_map(|unit| reach::callees(unit, &unit.ast.clauses));
    let reach = Reach::of(units, &Vec::from_iter(roots), None);
    for (unit, changes) in units.iter().zip(changes) {
        for clause in &unit.ast.clauses {
            changes.guards.extend(steps_of_loops(unit.region(clause.range), None));
        }
        for body in reach.bodies.iter().filter(|body| std::ptr::eq(body.region.unit, unit)) {
            guard_replaced_calls(units, body, replaced, changes);
            changes.guards.extend(steps_of_function(units, body));
            if applies_loops {
                refuse_loop_contracts(body.region, changes);
            }
        }
    }
}

fn step(guarded: Guarded, start: u32, counter: Option<&str>) -> Guard {
    Guard { guarded, start, callee: STEP.into(), argument: counter.map(Into::into) }
}

/// The counting calls to insert into `body` so that a non-terminating execution makes infinitely
/// many: one for each loop and `goto`, and one at the entry if the function is recursive.
fn steps_of_function(units: &[Unit<'_>], body: &Body<'_, '_>) -> Vec<Guard> {
    let mut steps = steps_of_loops(body.region, Some(body.region));
    if Reach::of(units, &body.named, None).bodies.iter().any(|callee| callee.name == body.name) {
        steps.push(step(Guarded::Block, body.region.range.0, None));
    }
    steps
}

/// A counting call for each loop body and each `goto` in `code`, except for loops with the
/// condition `0`. `function` is the enclosing function body, or `None` if `code` is a clause.
fn steps_of_loops(code: Region<'_, '_>, function: Option<Region<'_, '_>>) -> Vec<Guard> {
    let ast = code.unit.ast;
    let mut steps = Vec::new();
    for at in code.stmts() {
        let start = ast.stmt_range(at).0;
        match *ast.stmt(at) {
            Stmt::While(condition, _) | Stmt::DoWhile(_, condition)
                if matches!(ast.expr(condition), Expr::Number("0")) => {}
            Stmt::While(..) | Stmt::DoWhile(..) | Stmt::For { .. } => {
                let counter = function.and_then(|function| counter(function, at));
                steps.push(step(Guarded::Iteration, start, counter));
            }
            Stmt::Goto(_) | Stmt::GotoValue(_) => steps.push(step(Guarded::Jump, start, None)),
            _ => {}
        }
    }
    steps
}

/// The local variable that a `for` statement increments or decrements in each iteration, and that
/// nothing else in the loop can change.
fn counter<'a>(function: Region<'_, 'a>, stmt: StmtRef) -> Option<&'a str> {
    let (unit, ast) = (function.unit, function.unit.ast);
    let Stmt::For { cond, step: Some(step), body, .. } = *ast.stmt(stmt) else { return None };
    let Expr::Update { target, .. } = *ast.expr(step) else { return None };
    let name = unit.local(target)?.name;
    let mut parts = cond.map(|cond| ast.expr_range(cond)).into_iter().chain([ast.stmt_range(body)]);
    let is_assigned = parts.any(|range| unit.region(range).may_assign(name));
    (!is_assigned && !function.may_address(name)).then_some(name)
}

/// Handles a function `body` that a clause may run and that calls one of the `replaced` functions,
/// whose contract says nothing about termination. If that callee may diverge, running `body` within
/// a checked clause becomes unsupported. Otherwise `body` counts a step, since the clauses of the
/// callee's contract may call it again.
fn guard_replaced_calls(
    units: &[Unit<'_>],
    body: &Body<'_, '_>,
    replaced: &[&str],
    changes: &mut UnitChanges,
) {
    let callees = Vec::from_iter(body.named.iter().copied().filter(|name| replaced.contains(name)));
    if callees.is_empty() {
        return;
    }
    let (reach, start) = (Reach::of(units, &callees, None), body.region.range.0);
    let may_diverge = callees.iter().any(|&name| reach.undefined.contains(name))
        || reach.bodies.iter().any(|callee| !steps_of_function(units, callee).is_empty());
    if may_diverge {
        let what = "checked clause with a replaced call that may not terminate";
        refuse(Guarded::Block, start, what, changes);
    } else {
        changes.guards.push(step(Guarded::Block, start, None));
    }
}

/// Makes each loop in `function` that has a contract without `decreases` unsupported while a clause
/// is being checked, since nothing shows that the loop terminates.
fn refuse_loop_contracts(function: Region<'_, '_>, changes: &mut UnitChanges) {
    for found in loops::find(function.unit) {
        let start = function.unit.ast.stmt_range(found.stmt).0;
        if function.contains(start) && !found.has(ClauseKind::Decreases) {
            let what = "checked clause that runs a loop whose contract has no decreases";
            refuse(Guarded::Iteration, start, what, changes);
        }
    }
}

/// Inserts a call at the statement at the offset `start` that reaches an unsupported operation,
/// described by `what`, if the statement runs while a clause is being checked.
fn refuse(guarded: Guarded, start: u32, what: &str, changes: &mut UnitChanges) {
    let (marker, callee) = (marker((start, start)), format!("__cpa_guard{}", changes.guards.len()));
    changes.definitions += &format!(
        "{marker}static void {callee}(void) {{ if (__cpa_is_in_clause()) __cpa_unsupported(\"{what}\"); }}"
    );
    changes.guards.push(Guard { guarded, start, callee, argument: None });
}
