// SPDX-License-Identifier: Apache-2.0
//! Naive abstraction strengthened by a loop invariant I (section 3.1, "Observations"):
//! `if (C) { havoc(mod(B)); assume(I); assume(C); B; assume(!C); assume(I); }`.
//!
//! The final assumption is redundant but saves the solver from deriving it. It is valid only if
//! the state after the loop is a state at the head.
//!
//! A proof by k-induction may rest on the assertions of earlier iterations, which I then lacks. So
//! an emitted summary of a safe program also assumes the assertions with which B begins. They keep
//! the form that they have in the program, so that a verifier can share their subterms with the
//! assertions after the loop; those are never taken from the program and remain to be proved.

use cfa::{ExprId, ExprKind, Exprs, SiteKind};

use crate::assertions::leading_assertions;
use crate::builder::{Builder, Term};
use crate::context::Site;
use crate::loops::Purpose;
use crate::modified::object_at;
use crate::strategy::{havoc_modified, if_entered, last_iteration};
use crate::summary::{Fidelity, Guard, Stmt, Summary};

pub(super) fn apply(site: &Site<'_>) -> Result<Summary, String> {
    let builder = Builder::new(site);
    let disjuncts: Option<Vec<Term<'_>>> = (site.invariants.at(site.graph.head).iter())
        .map(|conjuncts| conjuncts.iter().filter_map(|id| weaken(&builder, *id)).reduce(Term::and))
        .collect();
    let invariant = disjuncts.into_iter().flatten().reduce(Term::or);
    let assertions = proved_assertions(&builder);
    if invariant.is_none() && assertions.is_empty() {
        return Err("no invariant of the loop is known".to_owned());
    }
    if let Some(what) = &site.facts.missing_code {
        return Err(format!("the invariant may be broken by {what}"));
    }
    if site.facts.purpose == Purpose::Emission
        && let Some(assumption) =
            site.facts.assumption(site.statement.span, &site.facts.reachable([site.program.main]))
    {
        return Err(format!("the invariant assumes that {assumption}"));
    }
    let assume = invariant.map(|invariant| Stmt::Assume(invariant.guard(), true));
    let mut block = havoc_modified(site)?;
    if let Some(assume) = &assume {
        block.extend([Stmt::Comment("Proved by cpa-loopabs: a loop invariant."), assume.clone()]);
    }
    block.extend(last_iteration(site));
    let body = block.len() - 1;
    block.splice(body..body, assertions);
    if site.statement.kind != SiteKind::DoWhile
        && !site.breaks()
        && site.require_pure_condition().is_ok()
    {
        block.extend(assume);
    }
    Ok(builder.finish(Fidelity::Over, if_entered(site, block)))
}

/// Assumptions of the leading assertions that C can express at the loop, if they have been proved.
fn proved_assertions(builder: &Builder<'_>) -> Vec<Stmt> {
    let site = builder.site;
    if !site.facts.is_safe || site.facts.purpose != Purpose::Emission {
        return Vec::new();
    }
    let (exprs, conditions) = leading_assertions(site);
    let mut block: Vec<Stmt> = (conditions.into_iter())
        .filter_map(|id| express(builder, &exprs, id))
        .map(|condition| Stmt::Assume(Guard::AsWritten(condition.id), true))
        .collect();
    if !block.is_empty() {
        block.insert(0, Stmt::Comment("Proved by cpa-loopabs: the body's first assertions hold."));
    }
    block
}

/// A formula as a term, unless it is trivial or C cannot express it at the loop.
fn express<'b>(builder: &'b Builder<'_>, exprs: &Exprs, id: ExprId) -> Option<Term<'b>> {
    let is_true = exprs.as_const(id).is_some_and(|value| value != 0);
    if is_true || mentions_address(builder.site, exprs, id) {
        return None;
    }
    builder.import(exprs, id)
}

/// A consequence of a formula that C can express at the loop; `None` means true.
fn weaken<'b>(builder: &'b Builder<'_>, id: ExprId) -> Option<Term<'b>> {
    let exprs = &builder.site.invariants.exprs;
    let exact = || express(builder, exprs, id);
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

fn mentions_address(site: &Site<'_>, exprs: &Exprs, id: ExprId) -> bool {
    exprs.as_const(id).is_some_and(|value| object_at(site.program, value).is_some())
        || exprs.operands(id).any(|operand| mentions_address(site, exprs, operand))
}
