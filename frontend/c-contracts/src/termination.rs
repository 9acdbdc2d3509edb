// SPDX-License-Identifier: Apache-2.0
//! The termination of the code that clauses run.
//!
//! A condition holds if its evaluation ends and is true. So one that is assumed may diverge, but one
//! that is checked must not, or the check would be skipped. The loops, jumps and recursive functions
//! that clauses may run count steps, and too many steps of a checked clause are unsupported.
//! This is a pass of its own over the sources, so that the copies of predicates count too.

use c_syntax::ast::{Expr, Stmt, Unary};
use c_syntax::error::LoadError;
use cfa::Source;

use crate::clauses::Kind;
use crate::reach::{self, Body, Reach};
use crate::region::Region;
use crate::tokens::{self, Tokens};
use crate::unit::{Insertion, Unit};
use crate::{Selection, functions};

/// Encloses statements that evaluate clauses and must terminate.
pub(crate) fn bounded(unit: &Unit<'_>, statements: String) -> String {
    if unit.counts_steps && !statements.is_empty() {
        format!("__cpa_clause_depth(1); {statements} __cpa_clause_depth(-1);")
    } else {
        statements
    }
}

/// The sources with code that counts steps; `None` if all clauses evidently terminate.
pub(crate) fn count_steps<'t>(
    units: &[Unit<'t>],
    selection: &Selection,
) -> Result<Option<Vec<Source>>, LoadError> {
    let groups = units.iter().flat_map(|unit| &unit.groups);
    let roots = Vec::from_iter(groups.flat_map(|group| &group.clauses).flat_map(reach::callees));
    let reach = Reach::of(units, &roots, None);
    let selected = functions::selected(units, selection)?;
    let replaced = Vec::from_iter(selected.iter().map(|(used, _)| used.function.as_str()));
    let mut all = Vec::new();
    for unit in units {
        let mut insertions = Vec::new();
        for clause in unit.groups.iter().flat_map(|group| &group.clauses) {
            insertions.extend(steps_of_loops(clause.operand(), None));
        }
        for body in reach.bodies.iter().filter(|body| std::ptr::eq(body.region.unit, unit)) {
            insertions.extend(guard_of_replaced_calls(units, body, &replaced));
            insertions.extend(steps_of_function(units, body));
            if selection.applies_loops {
                insertions.extend(refusals_of_loop_contracts(&body.region));
            }
        }
        all.push(insertions);
    }
    if all.iter().all(Vec::is_empty) {
        return Ok(None);
    }
    Ok(Some(units.iter().zip(all).map(|(unit, insertions)| unit.source_with(insertions)).collect()))
}

/// Steps of which a function takes infinitely many if it loops or recurses forever.
fn steps_of_function(units: &[Unit<'_>], body: &Body<'_, '_>) -> Vec<Insertion> {
    let region = &body.region;
    let named = Vec::from_iter(body.named.iter().map(String::as_str));
    let mut steps = Vec::new();
    if Reach::of(units, &named, None).bodies.iter().any(|callee| callee.name == body.name) {
        steps.push(at_entry(region, "__cpa_step();".into()));
    }
    steps.extend(steps_of_loops(region.unit.tokens_of(region.range), Some(region)));
    steps
}

/// A step for each iteration and each `goto` in a clause, or in the body of a `function`.
fn steps_of_loops(code: &Tokens<'_>, function: Option<&Region<'_, '_>>) -> Vec<Insertion> {
    let text_at = |at: usize| code.get(at).map(|token| token.text);
    // The statement that follows remains one statement, and keeps its `else`.
    let before_statement = |offset: usize, counter: &str| Insertion {
        offset,
        text: format!("if (__cpa_step({counter}), 0) {{}} else "),
    };
    let mut steps = Vec::new();
    for (at, token) in code.iter().enumerate() {
        if token.text == "goto" && (text_at(at + 1) == Some("*") || text_at(at + 2) == Some(";")) {
            steps.push(before_statement(token.start, ""));
        } else if ["for", "while"].contains(&token.text)
            && text_at(at + 1) == Some("(")
            && let Some(close) = tokens::closing(code, at + 1)
            && let Some(next) = code.get(close + 1)
            && tokens::text(&code[at + 2..close]) != "0"
        {
            if token.text == "while" && next.text == ";" {
                // This may be the end of a `do` statement.
                steps.push(Insertion { offset: code[at + 2].start, text: "__cpa_step(), ".into() });
            } else {
                let name = function.and_then(|function| counter(function, token.start));
                steps.push(before_statement(next.start, name.unwrap_or_default()));
            }
        }
    }
    steps
}

/// The local variable that the `for` statement at an offset increments or decrements in each
/// iteration, and that nothing else in the loop can change.
fn counter<'t>(function: &Region<'_, 't>, offset: usize) -> Option<&'t str> {
    let unit = function.unit;
    let ast = &unit.ast;
    let (cond, step, body) = ast.stmts.iter().find_map(|(stmt, range)| match *stmt {
        Stmt::For { cond, step, body, .. } if range.0 as usize == offset => {
            Some((cond, step?, body))
        }
        _ => None,
    })?;
    let Expr::Update { target, .. } = *ast.expr(step) else { return None };
    let Expr::Ident(name) = *ast.expr(target) else { return None };
    let mut parts = cond.map(|cond| ast.expr_range(cond)).into_iter().chain([ast.stmt_range(body)]);
    let is_assigned = parts.any(|range| Region { unit, range }.may_assign(name));
    let is_addressed = function.exprs().any(|expr| {
        matches!(*expr, Expr::Unary(Unary::AddrOf, operand) if ast.addressed_names(operand).contains(&name))
    });
    if is_assigned || is_addressed || !function.is_only_local(name) {
        return None;
    }
    Some(name)
}

/// The statement for a function that calls one of `replaced`, whose contract says nothing about
/// termination. The clauses of that contract may call the function again.
fn guard_of_replaced_calls(
    units: &[Unit<'_>],
    body: &Body<'_, '_>,
    replaced: &[&str],
) -> Option<Insertion> {
    let named = body.named.iter().map(String::as_str);
    let callees = Vec::from_iter(named.filter(|name| replaced.contains(name)));
    if callees.is_empty() {
        return None;
    }
    let reach = Reach::of(units, &callees, None);
    let may_diverge = callees.iter().any(|&name| reach.undefined.contains(name))
        || reach.bodies.iter().any(|callee| !steps_of_function(units, callee).is_empty());
    let statement = if may_diverge {
        refusal("checked clause with a replaced call that may not terminate")
    } else {
        "__cpa_step();".into()
    };
    Some(at_entry(&body.region, statement))
}

/// Refuses the loops of a function whose contracts do not show that they terminate.
fn refusals_of_loop_contracts(function: &Region<'_, '_>) -> Vec<Insertion> {
    let (unit, (start, end)) = (function.unit, function.range);
    let mut refusals = Vec::new();
    for group in &unit.groups {
        if (start as usize..end as usize).contains(&group.start())
            && group.of(Kind::Decreases).next().is_none()
            && let Some(body) = unit.tokens.get(unit.token_at(group.start()))
        {
            let text = refusal("checked clause that runs a loop whose contract has no decreases");
            refusals.push(Insertion { offset: body.start, text: text + " else " });
        }
    }
    refusals
}

/// A statement that is unsupported while a clause is checked.
fn refusal(what: &str) -> String {
    format!("if (__cpa_is_in_clause()) __cpa_unsupported(\"{what}\");")
}

/// A statement after the opening brace of a function.
fn at_entry(function: &Region<'_, '_>, text: String) -> Insertion {
    let brace = &function.unit.tokens[function.unit.token_at(function.range.0 as usize)];
    Insertion { offset: tokens::end(brace), text }
}
