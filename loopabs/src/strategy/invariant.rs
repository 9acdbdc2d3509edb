// SPDX-License-Identifier: Apache-2.0
//! Naive abstraction strengthened by a loop invariant I (section 3.1, "Observations"):
//! `if (C) { havoc(mod(B)); assume(I); assume(C); B; assume(!C); assume(I); }`.
//!
//! The final assumption is redundant but saves the solver from deriving it. It is valid only if
//! the state after the loop is a state at the head.

use cfa::{ExprId, ExprKind, SiteKind};

use crate::builder::{Builder, Term};
use crate::context::Site;
use crate::loops::Purpose;
use crate::modified::object_at;
use crate::strategy::{havoc_modified, if_entered, last_iteration};
use crate::summary::{Fidelity, Stmt, Summary};

pub(super) fn apply(site: &Site<'_>) -> Result<Summary, String> {
    let builder = Builder::new(site);
    let disjuncts: Option<Vec<Term<'_>>> = (site.invariants.at(site.graph.head).iter())
        .map(|conjuncts| conjuncts.iter().filter_map(|id| weaken(&builder, *id)).reduce(Term::and))
        .collect();
    let invariant = disjuncts
        .into_iter()
        .flatten()
        .reduce(Term::or)
        .ok_or("no invariant of the loop is known")?;
    if let Some(what) = &site.facts.missing_code {
        return Err(format!("the invariant may be broken by {what}"));
    }
    if site.facts.purpose == Purpose::Emission
        && let Some(assumption) =
            site.facts.assumption(site.statement.span, &site.facts.reachable([site.program.main]))
    {
        return Err(format!("the invariant assumes that {assumption}"));
    }
    let assume = Stmt::Assume(invariant.guard(), true);
    let mut block = havoc_modified(site)?;
    block.push(assume.clone());
    block.extend(last_iteration(site));
    if site.statement.kind != SiteKind::DoWhile
        && !site.breaks()
        && site.require_pure_condition().is_ok()
    {
        block.push(assume);
    }
    Ok(builder.finish(Fidelity::Over, if_entered(site, block)))
}

/// A consequence of a formula that C can express at the loop; `None` means true.
fn weaken<'b>(builder: &'b Builder<'_>, id: ExprId) -> Option<Term<'b>> {
    let exprs = &builder.site.invariants.exprs;
    let exact = || builder.import(exprs, id).filter(|_| !mentions_address(builder.site, id));
    match exprs.get(id).kind {
        ExprKind::And(a, b) => {
            [a, b].into_iter().filter_map(|id| weaken(builder, id)).reduce(Term::and)
        }
        ExprKind::Or(a, b) => Some(weaken(builder, a)?.or(weaken(builder, b)?)),
        ExprKind::Ite(_, a, b) => {
            exact().or_else(|| Some(weaken(builder, a)?.or(weaken(builder, b)?)))
        }
        _ => exact(),
    }
}

fn mentions_address(site: &Site<'_>, id: ExprId) -> bool {
    let exprs = &site.invariants.exprs;
    exprs.as_const(id).is_some_and(|value| object_at(site.program, value).is_some())
        || exprs.operands(id).any(|operand| mentions_address(site, operand))
}
